//! Tasks as they are submitted, and the checks before they are stored (ADR-0071 D1).

mod json;
mod refusal;
#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

use crate::domain::text::json::{MAX_DEPTH, Map, Value, is_deeper, number_out_of_range};

pub use super::kinds::{ACTION_KINDS, COMMAND, PLAY_ALIAS, WORKFLOW};
pub use refusal::SubmitRefusal;

use super::allow::AllowList;
use super::capability::CapabilityClasses;
use super::idempotency_key::IdempotencyKey;
use super::kinds::{ARGUMENTS, launched, without_alias};
use super::workflow::{self, Place, Step};
use crate::domain::text::nearest::hint;
use crate::domain::text::quote::{quoted, quoted_list};

/// The execution targets of ADR-0071.
pub const EXECUTION_TARGETS: [&str; 5] =
    ["daytona", "host", "local_worktree", "process", "remote_agent"];

/// A task as ADR-0071 submits it. The submit validates it.
///
/// ```
/// use leasehold::adr0071::TaskApplication;
/// let mut app = TaskApplication::new("agent", "host");
/// app.args.insert("action_prompt".into(), serde_json::json!("say hi").into());
/// assert!(app.required_capabilities.is_empty());
/// ```
#[derive(Debug, Clone, Default, PartialEq)]
pub struct TaskApplication {
    /// The kind of action, or the alias `playbook`.
    pub action_kind: String,
    /// The arguments. Their content is checked when the task is launched.
    pub args: Map,
    /// One of `host`, `local_worktree`, `daytona`, `remote_agent` and `process`.
    pub execution_target: String,
    /// The capability tokens that a worker needs for the task. Duplicates are kept.
    pub required_capabilities: Vec<String>,
    /// Where the task's definition came from. Stored as given.
    pub library_ref: Option<String>,
    /// The hash of the task's definition. Stored as given.
    pub library_content_hash: Option<String>,
    /// A repeated submit with the same key returns the existing task. Refused unless [`SubmitRules::idempotency`] is
    /// on.
    pub idempotency_key: Option<String>,
}

impl TaskApplication {
    /// A task without arguments and required capabilities.
    pub fn new(action_kind: impl Into<String>, execution_target: impl Into<String>) -> Self {
        TaskApplication {
            action_kind: action_kind.into(),
            execution_target: execution_target.into(),
            ..TaskApplication::default()
        }
    }

    /// Checks the key, and that the kind, the target and the arguments are known.
    pub(crate) fn check_names(&self, rules: &SubmitRules) -> Result<(), SubmitRefusal> {
        self.idempotency_key.as_deref().map(IdempotencyKey::check).transpose()?;
        canonical_kind(&self.action_kind, rules)?;
        known_target(&self.execution_target)?;
        if rules.plans { known_arguments(&self.action_kind, &self.args) } else { Ok(()) }
    }

    /// Replaces the arguments by those of a command: a program and its arguments.
    pub(crate) fn set_command(&mut self, words: &[String]) {
        let mut words = words.iter().cloned().map(Value::String);
        self.args = Map::from_iter([
            ("action_command".to_owned(), words.next().unwrap_or_default()),
            ("action_command_args".to_owned(), Value::Array(words.collect())),
        ]);
    }
}

/// The rules that submitted tasks are checked against.
#[derive(Debug, Clone)]
pub struct SubmitRules {
    /// The host name in concurrency keys.
    pub key_host: String,
    /// What each capability token means.
    pub classes: CapabilityClasses,
    /// The commands that may be submitted.
    pub allow_commands: AllowList,
    /// Whether a task may have an idempotency key.
    pub idempotency: bool,
    /// Additional kinds, for which the embedding program has adapters.
    pub own_kinds: BTreeSet<String>,
    /// Whether the steps of a workflow and the names of arguments are checked. If not, a wrong step fails the task at its
    /// launch, and an unknown argument is ignored.
    pub plans: bool,
}

/// A checked task, which can be stored as it is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TaskSpec {
    /// The kind. The alias `playbook` is resolved.
    pub action_kind: String,
    /// The arguments.
    pub args: Map,
    /// One of [`EXECUTION_TARGETS`].
    pub execution_target: String,
    /// The capability tokens, in the given order. None is empty.
    pub required_capabilities: Vec<String>,
    /// Only one task with this key may run at a time.
    pub concurrency_key: Option<String>,
    /// Where the task's definition came from. Stored as given.
    pub library_ref: Option<String>,
    /// The hash of the task's definition. Stored as given.
    pub library_content_hash: Option<String>,
    /// A repeated submit with this key returns this task.
    #[serde(skip)]
    pub idempotency_key: Option<IdempotencyKey>,
}

impl TaskSpec {
    /// Checks a task in the order of ADR-0071 D1: key, kind, target, capabilities, arguments.
    ///
    /// # Errors
    /// The first rule that the task breaks.
    pub fn check(app: &TaskApplication, rules: &SubmitRules) -> Result<TaskSpec, SubmitRefusal> {
        let idempotency_key = match &app.idempotency_key {
            None => None,
            Some(_) if !rules.idempotency => return Err(SubmitRefusal::IdempotencyKey),
            Some(key) => Some(IdempotencyKey::check(key)?),
        };
        let action_kind = canonical_kind(&app.action_kind, rules)?;
        known_target(&app.execution_target)?;
        if app.required_capabilities.iter().any(String::is_empty) {
            let given = quoted_list(app.required_capabilities.iter().map(String::as_str));
            return Err(SubmitRefusal::RequiredCapabilities(format!("[{given}]")));
        }
        // The arguments themselves are the first level.
        if app.args.values().any(|value| is_deeper(value, MAX_DEPTH - 1)) {
            return Err(SubmitRefusal::TooDeep);
        }
        if let Some(number) = app.args.values().find_map(number_out_of_range) {
            return Err(SubmitRefusal::NumberOutOfRange(number.as_str().into()));
        }
        if action_kind == COMMAND {
            permitted_command(&app.args, &rules.allow_commands)?;
        }
        if action_kind == WORKFLOW && rules.plans {
            for (index, step) in workflow::plan(&app.args)?.iter().enumerate() {
                check_step(step, rules).map_err(|refusal| refusal.in_step(index, step))?;
            }
        }
        refuse_nul(app)?;
        Ok(TaskSpec {
            concurrency_key: rules
                .classes
                .concurrency_key(&rules.key_host, &app.required_capabilities),
            action_kind: action_kind.to_owned(),
            execution_target: app.execution_target.clone(),
            args: app.args.clone(),
            required_capabilities: app.required_capabilities.clone(),
            library_ref: app.library_ref.clone(),
            library_content_hash: app.library_content_hash.clone(),
            idempotency_key,
        })
    }
}

fn canonical_kind<'a>(kind: &'a str, rules: &SubmitRules) -> Result<&'a str, SubmitRefusal> {
    let kind = without_alias(kind);
    let is_known = ACTION_KINDS.contains(&kind)
        || rules.own_kinds.contains(kind)
        // ADR-0071 has no kind `command`. Beyond it, the allow-list rejects the program by name.
        || kind == COMMAND && (rules.plans || !rules.allow_commands.is_empty());
    if is_known { Ok(kind) } else { Err(SubmitRefusal::kind(quoted(kind), Some(rules))) }
}

/// Applies the rules for a task of the step's kind.
fn check_step(step: &Step, rules: &SubmitRules) -> Result<(), SubmitRefusal> {
    match canonical_kind(&step.kind, rules)? {
        COMMAND => permitted_command(&step.args, &rules.allow_commands),
        _ => Ok(()),
    }
}

/// Refuses arguments that no built-in kind knows, also in the steps of a workflow. Most are misspelt.
fn known_arguments(kind: &str, args: &Map) -> Result<(), SubmitRefusal> {
    if kind == WORKFLOW {
        let steps = workflow::plan(args).unwrap_or_default();
        return steps.iter().enumerate().try_for_each(|(index, step)| {
            known_arguments(&step.kind, &step.args).map_err(|refusal| refusal.in_step(index, step))
        });
    }
    let is_unknown = |key: &&String| !ARGUMENTS.contains(&key.as_str());
    match args.keys().find(is_unknown).filter(|_| launched().any(|launched| launched == kind)) {
        Some(key) => {
            Err(SubmitRefusal::UnknownArgument { key: quoted(key), hint: hint(key, ARGUMENTS) })
        }
        None => Ok(()),
    }
}

fn known_target(target: &str) -> Result<(), SubmitRefusal> {
    match EXECUTION_TARGETS.contains(&target) {
        true => Ok(()),
        false => Err(SubmitRefusal::ExecutionTarget(quoted(target))),
    }
}

fn permitted_command(args: &Map, allow: &AllowList) -> Result<(), SubmitRefusal> {
    let name = args.get("action_command").and_then(Value::as_str).unwrap_or_default();
    if allow.allows(name) { Ok(()) } else { Err(SubmitRefusal::command(name, allow)) }
}

/// PostgreSQL's `text` cannot hold U+0000. In the arguments it is allowed, because JSON escapes it.
fn refuse_nul(app: &TaskApplication) -> Result<(), SubmitRefusal> {
    let fields = app
        .required_capabilities
        .iter()
        .map(|token| ("required_capabilities", token))
        .chain(app.library_ref.iter().map(|text| ("library_ref", text)))
        .chain(app.library_content_hash.iter().map(|text| ("library_content_hash", text)));
    match fields.into_iter().find(|(_, text)| text.contains('\0')) {
        Some((field, _)) => Err(SubmitRefusal::Nul(field)),
        None => Ok(()),
    }
}
