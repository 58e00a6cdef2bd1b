//! Validates a new task in three steps: normalize it, derive the capabilities that route it, and authorize its programs.

use std::borrow::Cow;
use std::collections::HashSet;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use super::paths::Admitted;
use super::{NewTask, Shared, sizes};
use crate::clock::Clock;
use crate::config::Config;
use crate::domain::allow::AllowList;
use crate::domain::capability::{
    AGENTS, BATCHES, BEHIND, DEFAULT_TARGET, FORMATS, OURS, PAUSED, PERMITTED, SNAPSHOTS,
    WORKTREES, are_ours, host_token, is_derived, studio_token,
};
use crate::domain::erased::Sort;
use crate::domain::json::Value;
use crate::domain::kinds::{ACTION_KINDS, without_alias};
use crate::domain::merge::MergeRequest;
use crate::domain::paths::absolute;
use crate::domain::programs::Programs;
use crate::domain::settings::{SettingsRefusal, TaskSettings};
use crate::domain::task::{COMMAND, SubmitRules, TaskSpec, WORKFLOW};
use crate::domain::{gpus, limit, worktree};
use crate::error::{Error, InvalidArgument};
use crate::ids::IdSource;
use crate::store::StoreUrl;
use crate::store::ops::Submit;

/// Caches whether the store is private, which takes longer to check than the rest of a task.
type Privacy = Arc<OnceLock<Result<(), String>>>;

/// What the checks of stored tasks share. Those of a batch usually have the same kinds and programs.
#[derive(Default)]
pub(super) struct Rechecks {
    privacy: Privacy,
    latest: Option<(Programs, Validator)>,
    /// For tasks that have been changed.
    strict: Option<Validator>,
    /// Ids for the next tasks. In order, they touch far fewer pages of the indexes than random ones.
    ids: std::vec::IntoIter<String>,
}

impl Rechecks {
    /// Makes sure that the next `count` tasks get ascending ids.
    pub fn reserve_ids(&mut self, count: usize, ids: &dyn IdSource) {
        if count > self.ids.len() {
            self.ids = ids.sorted_task_ids(count).into_iter();
        }
    }
}

/// Validates tasks. Reuse it for a batch, since it caches the checks of paths and of the store's permissions.
pub(crate) struct Validator {
    rules: SubmitRules,
    /// Without a store, as in a dry run, the privacy check is skipped.
    store: Option<(StoreUrl, Privacy)>,
    admitted: Admitted,
}

impl Validator {
    pub fn new(config: &Config) -> Validator {
        Validator { rules: config.submit_rules(), store: None, admitted: Admitted::default() }
    }

    /// Validates a task and generates its ids.
    pub fn one(
        &mut self,
        task: NewTask,
        clock: &dyn Clock,
        ids: &dyn IdSource,
    ) -> Result<Submit, Error> {
        let submit = self.validate(task, clock.now())?;
        Ok(Submit { id: ids.task_id(), transition_id: ids.transition_id(), ..submit })
    }

    /// Leaves the ids empty, so that a batch can generate them in bulk.
    pub(super) fn validate(&mut self, mut task: NewTask, at: f64) -> Result<Submit, Error> {
        let is_held = std::mem::take(&mut task.settings.notes.is_held);
        normalize(&mut task)?;
        task.settings.mark_equal(|name| std::env::var(name).ok());
        derive_capabilities(&mut task, &self.rules);
        let mut spec = self.authorize(&task)?;
        spec.required_capabilities.extend(is_held.then(|| PAUSED.to_owned()));
        let NewTask { settings, stdin, after, .. } = task;
        if settings.options.stack && follows_order(&spec, &settings) {
            spec.required_capabilities.push(BEHIND.into());
        }
        Ok(Submit {
            spec,
            settings,
            stdin,
            id: String::new(),
            at,
            transition_id: String::new(),
            after,
        })
    }

    /// Applies the allow-list, the rules of the kind and the size limits.
    fn authorize(&mut self, task: &NewTask) -> Result<TaskSpec, Error> {
        let NewTask { app, settings, stdin, .. } = task;
        let mut rules = Cow::Borrowed(&self.rules);
        if settings.permitted {
            if let Some((url, privacy)) = &self.store
                && let Err(why) = privacy.get_or_init(|| url.check_private())
            {
                let what = "a command without an allow-list";
                let given = format!("submitted here, since the store {why}");
                let rule = "or allow the command, such as LEASEHOLD_ALLOW_COMMANDS=make";
                return Err(InvalidArgument { what, given, rule }.into());
            }
            let command = app.args.get("action_command").and_then(Value::as_str);
            let others = settings.task_programs();
            let named = command.into_iter().chain(others.iter().map(String::as_str));
            rules.to_mut().allow_commands = rules.allow_commands.union(&AllowList::of(named));
            // A client may reply to isolated work without being allowed to queue its agent.
            if settings.options.min_isolation.is_some() && settings.reply_to().is_some() {
                rules.to_mut().own_kinds.insert(app.action_kind.clone());
            }
        }
        let paths = self.admitted.admit(app, settings, &mut rules)?;
        let mut spec = TaskSpec::check(app, &rules)?;
        spec.required_capabilities.extend(paths);
        let kind = &spec.action_kind;
        let refused = |setting, rule| {
            Err(SettingsRefusal { setting, given: format!("set for the kind {kind}"), rule }.into())
        };
        if settings.retry_command.is_some() && kind != COMMAND {
            return refused("retry_command", "set `retry` of the kind in the configuration file");
        }
        if settings.agent.is_some() && !rules.own_kinds.contains(kind) {
            let rule = "access, model, budget and flags need a coding agent, such as claude";
            return refused("agent", rule);
        }
        if settings.options.output_file.is_some() && !settings.permitted {
            let given = "set for a task that the allow-list applies to".into();
            let rule = "queue it with `leasehold add` on a private store, or redirect the output in the command";
            return Err(SettingsRefusal { setting: "output_file", given, rule }.into());
        }
        settings.check()?;
        settings.permit(&rules.allow_commands)?;
        if rules.plans {
            sizes::check(&spec, settings, stdin.as_deref(), &rules)?;
        }
        Ok(spec)
    }
}

/// Drops derived capabilities left over from a stored task, sorts the rest, and sets the execution target.
/// Whether a stacked task waits for the work before it. Steps that follow by themselves do not, since their cause has waited.
fn follows_order(spec: &TaskSpec, settings: &TaskSettings) -> bool {
    match MergeRequest::of(&spec.action_kind, &spec.args) {
        Some(merge) => merge.accepted.is_some() && merge.repairs == 0 && !merge.is_revert,
        None => settings.options.repair.is_none(),
    }
}

fn normalize(NewTask { app, settings, .. }: &mut NewTask) -> Result<(), SettingsRefusal> {
    settings.resolve_sizes()?;
    let mut limits = HashSet::new();
    // A limit that is named twice is used once.
    app.required_capabilities.retain(|token| {
        token != PERMITTED
            && !is_derived(token)
            && (limit::of_token(token).is_none() || limits.insert(token.clone()))
    });
    // The limits come first, because the indexes store only the beginning of this list.
    app.required_capabilities.sort_on(|token| limit::of_token(token).is_none());
    if settings.options.stack && settings.base_task().is_some() {
        let rule = "stacked work starts from the merged branch; to wait for a task, use after_task";
        return Err(SettingsRefusal {
            setting: "stack",
            given: "used with base_task".into(),
            rule,
        });
    }
    if settings.worktree.is_some() {
        if ![DEFAULT_TARGET, worktree::TARGET].contains(&app.execution_target.as_str()) {
            let given = format!("used with the target {}", app.execution_target);
            let rule = "leave the target out; a task with a worktree has the target local_worktree";
            return Err(SettingsRefusal { setting: "worktree", given, rule });
        }
        app.execution_target = worktree::TARGET.into();
    }
    // A worktree must not get the file.
    if let Some(path) = settings.options.output_file.as_mut().filter(|path| !path.starts_with('/'))
    {
        let Some(cwd) = &settings.cwd else {
            let (given, rule) = (format!("{path:?}"), "give an absolute path, or cwd too");
            return Err(SettingsRefusal { setting: "output_file", given, rule });
        };
        *path = Path::new(cwd).join(&*path).to_string_lossy().into_owned();
    }
    Ok(())
}

/// Adds the capabilities that a worker needs to support the task's settings.
fn derive_capabilities(NewTask { app, settings, stdin, .. }: &mut NewTask, rules: &SubmitRules) {
    let (needs, kind) = (&mut app.required_capabilities, app.action_kind.as_str());
    let is_our_kind = rules.own_kinds.contains(kind) || [COMMAND, WORKFLOW].contains(&kind);
    if settings.permitted {
        needs.insert(0, PERMITTED.into());
    } else if !are_ours(needs.iter())
        && rules.plans
        && (is_our_kind || stdin.is_some() || settings.need_leasehold())
    {
        // lionagi would claim the task and fail it.
        needs.insert(0, OURS.into());
    }
    let token = |is_needed: bool, token: &str| is_needed.then(|| token.to_owned());
    needs.extend(token(settings.agent.is_some() || settings.account.is_some(), AGENTS));
    needs.extend(token(settings.notify.iter().any(|notify| notify.names_format()), FORMATS));
    needs.extend(token(settings.batch.is_some(), BATCHES));
    needs.extend(settings.gpus.map(gpus::token));
    let options = &settings.options;
    needs.extend(options.tokens());
    needs.extend(
        options.resumes.as_ref().and_then(|earlier| Some(host_token(earlier.host.as_ref()?))),
    );
    needs.extend(token(settings.snapshot.is_some(), SNAPSHOTS));
    needs.extend(token(settings.worktree.is_some(), WORKTREES));
    needs.extend(settings.studio.iter().map(|run| studio_token(&run.host)));
}

impl Shared {
    pub(super) fn validator(&self) -> Validator {
        let store = Some((self.url.clone(), Privacy::default()));
        Validator { store, ..Validator::new(&self.config) }
    }

    pub(super) fn checked(&self, task: NewTask) -> Result<Submit, Error> {
        self.validator().one(task, &*self.clock, &*self.ids)
    }

    /// Checks a task that the store has accepted before. Its kinds and programs need no allow-list here; workers apply theirs.
    pub(super) fn rechecked(&self, task: NewTask, known: &mut Rechecks) -> Result<Submit, Error> {
        self.revalidated(task, known).map(|submit| self.with_ids(submit, known))
    }

    /// As [`Shared::checked`], for one of many tasks.
    pub(super) fn checked_among(
        &self,
        task: NewTask,
        known: &mut Rechecks,
    ) -> Result<Submit, Error> {
        let submit = known
            .strict
            .get_or_insert_with(|| self.validator())
            .validate(task, self.clock.now())?;
        Ok(self.with_ids(submit, known))
    }

    fn with_ids(&self, submit: Submit, known: &mut Rechecks) -> Submit {
        let id = known.ids.next().unwrap_or_else(|| self.ids.task_id());
        Submit { id, transition_id: self.ids.transition_id(), ..submit }
    }

    /// As [`Shared::rechecked`], without ids.
    pub(super) fn revalidated(&self, task: NewTask, known: &mut Rechecks) -> Result<Submit, Error> {
        let mut programs = Programs::of(&task.app.action_kind, &task.app.args);
        programs
            .kinds
            .retain(|kind| kind != COMMAND && !ACTION_KINDS.contains(&without_alias(kind)));
        let cwd = task.settings.cwd.as_deref();
        let paths = task.paths().into_iter().filter_map(|program| absolute(&program, cwd));
        programs.commands.extend(task.settings.programs().chain(paths));
        let validator = match &mut known.latest {
            Some((latest, validator)) if *latest == programs => validator,
            latest => {
                let mut config = self.config.clone();
                config.own_kinds.extend(programs.kinds.iter().cloned());
                config.allow_commands = AllowList::of(programs.commands.iter().map(String::as_str));
                let store = Some((self.url.clone(), Arc::clone(&known.privacy)));
                &mut latest.insert((programs, Validator { store, ..Validator::new(&config) })).1
            }
        };
        validator.validate(task, self.clock.now())
    }
}
