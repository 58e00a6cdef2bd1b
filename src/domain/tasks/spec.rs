//! The task spec: the one form in which every interface describes a task.
//!
//! The doc comments of the fields become the OpenAPI document, the MCP tools and `docs/reference/task-fields.md`.

mod parse;
mod patch;
mod refusal;
pub(super) mod values;

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use schemars::JsonSchema;
use serde::Deserialize;

pub use patch::Patch;
pub use refusal::{EditRefusal, NewTaskRefusal};
pub use values::{Bytes, Exit, Input, Seconds, Time, Words};

use super::agent_options::{Access, AgentOptions, DEFAULT_MAX_FAILURES};
use super::capability::DEFAULT_TARGET;
use super::contract::{CHECK_SECONDS, Check, Contract};
use super::isolation::{Exposed, Isolation};
use super::network::Network;
use super::options::TaskOptions;
use super::settings::{TaskLimits, TaskSettings, When, checked_priority};
use super::task::{COMMAND, TaskApplication};
use super::worktree::WorktreeOptions;
use crate::domain::notifications::notification::Notify;
use crate::domain::scheduling::limit;
use crate::domain::scheduling::retry::RetryPolicy;
use crate::domain::text::json::{Map, Value};
use refusal::{alone, conflict, invalid};

/// The default timeout of a coding agent's check, in seconds. It is usually a build with tests.
const AGENT_CHECK_SECONDS: f64 = 1800.0;

type Object = BTreeMap<String, serde_json::Value>;

/// A task. It needs `command`, `agent` with `prompt`, or `action_kind` with `args`. A field that is null counts as absent.
#[derive(Debug, Clone, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewTask", extend("examples" = [{ "command": ["make", "report"], "timeout": "2h", "max_failures": 3 }]))]
#[non_exhaustive]
pub struct Spec {
    /// The program and its arguments, or one line for sh. The operator must allow the program.
    pub command: Option<Words>,
    /// A coding agent: claude, codex or gemini. By default it has the access level edit and is retried.
    pub agent: Option<String>,
    /// The prompt for the agent.
    #[schemars(extend("writeOnly" = true))]
    pub prompt: Option<String>,
    /// The agent's access level: read, edit or full. The operator must allow the level.
    #[serde(default, deserialize_with = "values::access")]
    #[schemars(with = "Option<String>", extend("examples" = ["read", "edit", "full"]))]
    pub access: Option<Access>,
    /// The agent's model.
    pub model: Option<String>,
    /// The most that the agent may cost across all attempts, in US dollars.
    pub budget: Option<f64>,
    /// More flags for the agent. The operator must allow each.
    pub flags: Option<Words>,
    /// Let the agent's commands use the network: true, or a list of hosts. The operator must allow it.
    pub network: Option<Network>,
    /// The limit that stands for the agent's account, instead of the limit of its kind.
    pub account: Option<String>,
    /// The kind of the task, such as workflow, agent or a custom kind.
    pub action_kind: Option<String>,
    /// The arguments of the kind, such as {"prompt": "review the diff"}.
    #[schemars(with = "Option<Object>")]
    pub args: Option<Map>,
    /// Routes the task to the workers that serve this execution target. The default is host.
    pub target: Option<String>,
    /// The same as target.
    pub execution_target: Option<String>,
    /// Capabilities that the worker must advertise, such as gpu-exclusive.
    pub needs: Option<Words>,
    /// The same as needs.
    pub required_capabilities: Option<Vec<String>>,
    /// Run only on the host with this name, such as gpu1. In an edit, * allows any host again.
    pub on_host: Option<String>,
    /// The limits that the task uses.
    pub uses: Option<Words>,
    /// How many whole GPUs the task needs. It gets their indexes in CUDA_VISIBLE_DEVICES.
    #[schemars(range(max = 64))]
    pub gpus: Option<u32>,
    /// How many CPUs the task reserves. It also sets thread variables such as OMP_NUM_THREADS. 0 reserves none.
    pub cpus: Option<u32>,
    /// How much memory the task reserves: bytes, or a size such as 16G. A worker with a memory cgroup enforces it. 0 reserves none.
    pub mem: Option<Bytes>,
    /// The values of `cpus`, `gpus` and `mem` that have placeholders.
    #[serde(skip)]
    pub(crate) size_texts: BTreeMap<String, String>,
    /// Whether `check` comes from the project file.
    #[serde(skip)]
    pub(crate) has_project_check: bool,
    /// An idempotency key. Submitting the same task with the same key again returns the existing task.
    pub key: Option<String>,
    /// The same as key.
    pub idempotency_key: Option<String>,
    /// Where the task's definition came from. Stored as given.
    pub library_ref: Option<String>,
    /// The hash of that definition. Stored as given.
    pub library_content_hash: Option<String>,
    /// A name. It refers to your newest task that has it.
    pub name: Option<String>,
    /// The working directory, as an absolute path.
    pub cwd: Option<String>,
    /// Run in a new git worktree of the repository at cwd, and commit the changes to the branch leasehold/NAME. This is the default for an agent that may edit files in a repository.
    pub worktree: Option<bool>,
    /// Run an agent in cwd itself, without a worktree.
    pub in_place: Option<bool>,
    /// The branch, tag or commit that the worktree starts from. The default is HEAD at the submit.
    pub base: Option<String>,
    /// Wait for this task to complete, and start the worktree from its branch: an id or a name.
    pub base_task: Option<String>,
    /// A command that prepares a new worktree. The operator must allow the program.
    pub setup: Option<Words>,
    /// Give the worktree only the committed files, without the checkout's dependencies.
    pub no_prepare: Option<bool>,
    /// Merge the worktree's result into the branch leasehold-merged/BASE, if the checks pass there.
    pub merge: Option<bool>,
    /// Merge it as one ordinary commit, without the commits of its own branch.
    pub squash: Option<bool>,
    /// Start each turn from the newest code: the base's tip with its merged branch. It implies merge and squash, and after_task then waits for that task's merge.
    pub stack: Option<bool>,
    /// Run the check in a sandbox: "strict" for an empty home, true, "files" to keep the machine's network, or false.
    pub isolate: Option<Isolation>,
    /// Further paths that an isolated check may read. Each begins with / or ~/. An edit adds to them.
    pub check_paths: Option<Words>,
    /// The names of further variables that an isolated check gets. An edit adds to them.
    pub check_env: Option<Words>,
    /// Find out what the tests prove, with up to three more runs of a check that has passed. By default only for an agent with strict isolation.
    pub prove: Option<bool>,
    /// How many checks of agents may use the machine's network at once in this repository. The default is 1.
    #[schemars(range(min = 1, max = 100))]
    pub parallel_checks: Option<u32>,
    /// Environment variables. Their values are never shown, and all but a few harmless ones are erased when the task ends.
    pub env: Option<BTreeMap<String, String>>,
    /// The standard input of the task.
    #[schemars(with = "Option<String>")]
    pub stdin: Option<Input>,
    /// How long an attempt may run.
    pub timeout: Option<Seconds>,
    /// Stop the task when it has written nothing for this long.
    pub idle_timeout: Option<Seconds>,
    /// The time between SIGTERM and SIGKILL when the task is stopped. The default is 5s.
    pub grace: Option<Seconds>,
    /// Start no earlier than this: a time, or a duration from now.
    #[schemars(with = "Option<String>")]
    pub after: Option<Time>,
    /// Skip the task if it has not started by then: a time, or a duration from now.
    #[schemars(with = "Option<String>")]
    pub expires: Option<Time>,
    /// Each point counts as one minute of waiting in the queue. The default is 0.
    #[schemars(range(min = -100, max = 100), extend("writeOnly" = true))]
    pub priority: Option<i32>,
    /// Start before all tasks that are waiting now, however old they are.
    #[schemars(extend("writeOnly" = true))]
    pub next: Option<bool>,
    /// Queue the task or the batch paused, so that it starts only after a resume. The hold survives the retry of a dependency.
    #[schemars(extend("writeOnly" = true))]
    pub hold: Option<bool>,
    /// Start when these tasks have completed: ids or names. In a batch they may have placeholders, as in train.{index}.
    pub after_task: Option<Words>,
    /// Start when these tasks have ended with any status.
    pub after_end: Option<Words>,
    /// Give up after this many failures. The default is 1, or 5 for an agent.
    #[schemars(range(min = 1, max = 1000))]
    pub max_failures: Option<u32>,
    /// Give up when a further attempt fails without changing a file of its worktree.
    pub stop_unchanged: Option<bool>,
    /// The longest delay after the first failure. It doubles with each failure. The default is 1s, or 15s for an agent.
    pub backoff: Option<Seconds>,
    /// The longest delay after any failure. The default is 5m.
    pub backoff_cap: Option<Seconds>,
    /// Retry only after these exit codes and signals.
    pub retry_on: Option<Vec<Exit>>,
    /// Never retry after these exit codes and signals.
    #[serde(rename = "final")]
    pub never: Option<Vec<Exit>>,
    /// The command of further attempts, which can resume the work of the first.
    pub retry_command: Option<Words>,
    /// How many file descriptors each process may have open.
    #[schemars(range(min = 1))]
    pub nofile: Option<u64>,
    /// How much address space each process may use: bytes, or a size such as 4G.
    #[serde(rename = "as")]
    pub address_space: Option<Bytes>,
    /// How much CPU time each process may use, in seconds.
    #[serde(default, deserialize_with = "values::whole_seconds")]
    #[schemars(range(min = 1), extend("type" = ["integer", "string", "null"]))]
    pub cpu: Option<u64>,
    /// A command that must succeed after the task. The operator must allow the program.
    pub check: Option<Words>,
    /// How long the check may run. The default is 60s, or 30m for an agent.
    pub check_timeout: Option<Seconds>,
    /// What the task must produce to count as completed: files, json, check (with argv and timeout), no_leftovers and old_files.
    #[serde(default, deserialize_with = "values::contract")]
    #[schemars(with = "Option<Object>")]
    pub contract: Option<Contract>,
    /// Results to take from the output, each as NAME=REGEX. The first group of the last match is the value.
    pub metric: Option<Words>,
    /// Append the complete output to this file too. Only for tasks that need no allow-list, and never for remote clients.
    pub output_file: Option<String>,
    /// In a batch, accept values that could execute something where they are parsed again, as by ssh, make or python -c.
    pub trust_values: Option<bool>,
    /// Who is notified when the task ends: a URL, or command:NAME.
    pub notify: Option<String>,
    /// How often the notification is attempted. The default is 12.
    #[schemars(range(min = 1, max = 1000))]
    pub notify_attempts: Option<u32>,
    /// Give up the notification this long after the task has ended.
    pub notify_within: Option<Seconds>,
    #[cfg(test)]
    pub(crate) sample: Option<Words>,
}

/// Overwrites `setting` if the spec has a value for it.
fn set<T: Clone + Into<S>, S>(setting: &mut S, given: &Option<T>) {
    if let Some(given) = given {
        *setting = given.clone().into();
    }
}

/// The value of a field that has two names.
fn either(
    (name, value): (&'static str, &Option<String>),
    (alias, other): (&str, &Option<String>),
) -> Result<Option<String>, NewTaskRefusal> {
    match (value, other) {
        (Some(value), Some(other)) if value != other => Err(conflict(name, alias)),
        _ => Ok(value.clone().or_else(|| other.clone())),
    }
}

impl Spec {
    /// Applies the settings that this spec has, and leaves the others alone. Relative times count from `now`, in Unix seconds.
    ///
    /// # Errors
    /// The first field that is not valid.
    pub fn apply(
        &self,
        settings: &mut TaskSettings,
        now: f64,
        zone: &TimeZone,
    ) -> Result<(), NewTaskRefusal> {
        set(&mut settings.name, &self.name);
        if let Some(worktree) = &mut settings.worktree
            && self.cwd.as_ref().is_some_and(|cwd| settings.cwd.as_ref() != Some(cwd))
        {
            worktree.origin = None;
            settings.options.source = None;
        }
        set(&mut settings.cwd, &self.cwd);
        set(&mut settings.account, &self.account);
        settings.gpus = self.gpus.or(settings.gpus).filter(|count| *count > 0);
        set(&mut settings.timeout, &self.timeout.map(f64::from));
        set(&mut settings.idle_timeout, &self.idle_timeout.map(f64::from));
        set(&mut settings.grace, &self.grace.map(f64::from));
        let retry_command = self.retry_command.as_ref().filter(|words| !words.is_empty());
        set(&mut settings.retry_command, &retry_command.map(Words::argv));
        self.env.iter().flatten().for_each(|(name, value)| settings.set_variable(name, value));
        settings.options = std::mem::take(&mut settings.options).with(self);
        if let Some(count) = self.max_failures {
            let is_agent =
                self.agent.is_some() || self.access.is_some() || settings.agent.is_some();
            settings.options.has_max_failures = is_agent && count == DEFAULT_MAX_FAILURES;
        }

        let at = |field, time: &Option<Time>| {
            time.as_ref().map(|time| time.resolve(field, now, zone)).transpose()
        };
        set(&mut settings.when.not_before, &at("after", &self.after)?);
        set(&mut settings.when.expires, &at("expires", &self.expires)?);
        set(&mut settings.when.priority, &self.rank()?);
        if self.hold == Some(true) {
            settings.notes.is_held = true;
        }

        let mut limits = settings.limits.unwrap_or_default();
        set(&mut limits.open_files, &self.nofile);
        set(&mut limits.address_space, &self.address_space.map(|bytes| bytes.0));
        set(&mut limits.cpu_seconds, &self.cpu);
        settings.limits = (limits != TaskLimits::default()).then_some(limits);

        self.apply_agent(settings);
        self.apply_worktree(settings)?;
        self.apply_retries(&mut settings.retry)?;
        self.apply_contract(settings)?;
        self.apply_notify(&mut settings.notify)?;
        Ok(settings.check()?)
    }

    /// The value for [`When::priority`], if `priority` or `next` is given.
    pub(crate) fn rank(&self) -> Result<Option<i32>, NewTaskRefusal> {
        match (self.next == Some(true), self.priority) {
            (true, Some(_)) => Err(conflict("next", "priority")),
            (true, None) => Ok(Some(When::NEXT)),
            (false, priority) => Ok(priority.map(checked_priority).transpose()?),
        }
    }

    /// Whether [`apply`](Self::apply) uses its time zone. Looking up the system's zone takes a millisecond.
    pub(crate) fn needs_zone(&self) -> bool {
        self.after.is_some() || self.expires.is_some()
    }

    fn apply_agent(&self, settings: &mut TaskSettings) {
        if self.agent.is_some() {
            settings.set_agent_defaults();
        }
        let mut options = settings.agent.clone().unwrap_or_default();
        set(&mut options.access, &self.access);
        set(&mut options.model, &self.model);
        set(&mut options.budget, &self.budget);
        set(&mut options.flags, &self.flags.as_ref().map(Words::to_vec));
        if settings.agent.is_some() || options != AgentOptions::default() {
            settings.agent = Some(options);
        }
    }

    fn apply_worktree(&self, settings: &mut TaskSettings) -> Result<(), NewTaskRefusal> {
        if self.stack == Some(true) {
            let others = [
                ("merge false", self.merge == Some(false)),
                ("squash false", self.squash == Some(false)),
            ];
            if let Some((other, _)) = others.into_iter().find(|(_, is_given)| *is_given) {
                return Err(conflict("stack", other));
            }
        }
        let requests = [
            ("stack", self.stack == Some(true)),
            ("worktree", self.worktree == Some(true)),
            ("base", self.base.is_some()),
            ("base_task", self.base_task.is_some()),
            ("setup", self.setup.is_some()),
            ("merge", self.merge == Some(true)),
        ];
        let request = requests.into_iter().find_map(|(field, is_given)| is_given.then_some(field));
        let is_in_place = self.in_place == Some(true) || self.worktree == Some(false);
        if is_in_place && self.prove == Some(true) {
            return Err(conflict("prove", "in_place"));
        }
        if let Some(field) = request {
            if is_in_place {
                return Err(conflict(field, "in_place"));
            }
            if settings.worktree.is_none() && settings.reply_to().is_some() {
                return Err(invalid(
                    field,
                    "set for a session without a worktree",
                    "queue a new task",
                ));
            }
            let options = settings.worktree.get_or_insert_default();
            options.is_default = false;
            set(&mut options.base, &self.base);
            set(&mut options.base_task, &self.base_task);
            set(&mut options.setup, &self.setup.as_ref().map(Words::argv));
            return Ok(());
        }
        let may_write = self.agent.is_some() && self.access != Some(Access::Read);
        let is_routed =
            self.target.iter().chain(&self.execution_target).any(|to| to != DEFAULT_TARGET);
        if may_write && !is_in_place && !is_routed && settings.cwd.is_some() {
            settings.worktree = Some(WorktreeOptions::of_agent());
        }
        Ok(())
    }

    fn apply_retries(&self, retry: &mut Option<RetryPolicy>) -> Result<(), NewTaskRefusal> {
        if self.max_failures.is_none() && retry.is_none() {
            let given = [
                ("backoff", self.backoff.is_some()),
                ("backoff_cap", self.backoff_cap.is_some()),
                ("retry_on", self.retry_on.is_some()),
                ("final", self.never.is_some()),
            ];
            return alone(given, "max_failures");
        }
        let codes = |exits: &Vec<Exit>| exits.iter().map(|exit| exit.0).collect::<Vec<_>>();
        let policy = retry.get_or_insert_default();
        set(&mut policy.max_failures, &self.max_failures);
        set(&mut policy.base, &self.backoff);
        set(&mut policy.cap, &self.backoff_cap);
        set(&mut policy.only, &self.retry_on.as_ref().map(codes));
        set(&mut policy.never, &self.never.as_ref().map(codes));
        Ok(())
    }

    fn apply_contract(&self, settings: &mut TaskSettings) -> Result<(), NewTaskRefusal> {
        let old = settings.contract.take().unwrap_or_default();
        let new = self.contract.clone().unwrap_or_default();
        let argv = self.check.as_ref().map(Words::argv);
        if argv.is_some() && new.check.is_some() {
            return Err(conflict("check", "contract.check"));
        }
        let default = if settings.agent.is_some() { AGENT_CHECK_SECONDS } else { CHECK_SECONDS };
        let timeout = old.check.as_ref().map_or(default, |check| check.timeout);
        let given = argv.as_ref().or(new.check.as_ref().map(|check| &check.argv));
        if given.is_some() && self.has_project_check {
            settings.notes.has_project_check = true;
        } else if given.is_some_and(|argv| old.check.as_ref().is_none_or(|it| it.argv != *argv)) {
            settings.notes.has_project_check = false;
        }
        let mut contract = Contract {
            files: if new.files.is_empty() { old.files } else { new.files },
            json: new.json.or(old.json),
            check: argv.map(|argv| Check { argv, timeout }).or(new.check).or(old.check),
            no_leftovers: new.no_leftovers || old.no_leftovers,
            old_files: new.old_files || old.old_files,
        };
        match &mut contract.check {
            Some(check) => set(&mut check.timeout, &self.check_timeout),
            None => alone([("check_timeout", self.check_timeout.is_some())], "check")?,
        }
        settings.contract = (contract != Contract::default()).then_some(contract);
        Ok(())
    }

    fn apply_notify(&self, notify: &mut Option<Notify>) -> Result<(), NewTaskRefusal> {
        if let Some(to) = &self.notify {
            notify.get_or_insert_with(|| Notify::to(to)).to.clone_from(to);
        }
        let Some(notify) = notify else {
            let given = [
                ("notify_attempts", self.notify_attempts.is_some()),
                ("notify_within", self.notify_within.is_some()),
            ];
            return alone(given, "notify");
        };
        set(&mut notify.attempts, &self.notify_attempts);
        set(&mut notify.within, &self.notify_within.map(f64::from));
        Ok(())
    }

    /// The columns that ADR-0071 defines.
    pub(crate) fn application(&self) -> Result<TaskApplication, NewTaskRefusal> {
        let kind = match (&self.agent, &self.command, &self.action_kind) {
            (Some(_), Some(_), _) => return Err(conflict("agent", "command")),
            (Some(_), _, Some(_)) => return Err(conflict("agent", "action_kind")),
            (Some(agent), ..) => {
                alone([("agent", self.prompt.is_none())], "prompt")?;
                agent
            }
            _ if self.prompt.is_some() => {
                return Err(invalid("prompt", "used alone", "give agent too"));
            }
            (_, Some(command), Some(_)) if !command.is_empty() => {
                return Err(conflict("command", "action_kind"));
            }
            (.., Some(kind)) => kind,
            (_, Some(command), _) if !command.is_empty() => COMMAND,
            _ => return Err(NewTaskRefusal::NothingToRun),
        };
        let target = either(("execution_target", &self.execution_target), ("target", &self.target));
        let key = either(("idempotency_key", &self.idempotency_key), ("key", &self.key));
        let mut needs = self.required_capabilities.clone().unwrap_or_default();
        needs.extend(self.needs.iter().flat_map(Words::to_vec));
        let uses = self.uses.iter().flat_map(Words::to_vec).chain(self.account.clone());
        needs.extend(uses.map(|name| limit::token(&name)));
        let mut app = TaskApplication {
            action_kind: kind.to_owned(),
            args: Map::new(),
            execution_target: target?.unwrap_or_else(|| DEFAULT_TARGET.into()),
            required_capabilities: needs,
            library_ref: self.library_ref.clone(),
            library_content_hash: self.library_content_hash.clone(),
            idempotency_key: key?,
        };
        self.apply_arguments(&mut app)?;
        Ok(app)
    }

    /// Applies `command`, `prompt` or `args`.
    pub(crate) fn apply_arguments(&self, app: &mut TaskApplication) -> Result<(), NewTaskRefusal> {
        let command = self.command.as_ref().filter(|command| !command.is_empty());
        let is_command = app.action_kind == COMMAND;
        let other_kind = |field| {
            let given = format!("set for the kind {}", app.action_kind);
            Err(invalid(field, given, "cancel the task and submit another one"))
        };
        match (command, &self.prompt, &self.args) {
            (Some(_), _, Some(_)) => return Err(conflict("command", "args")),
            (Some(_), Some(_), _) => return Err(conflict("command", "prompt")),
            (_, Some(_), Some(_)) => return Err(conflict("prompt", "args")),
            (Some(_), ..) if !is_command => return other_kind("command"),
            (Some(command), ..) => {
                let words = command.shell_line();
                if command.to_vec()[0].trim().is_empty() {
                    return Err(invalid("command", "empty", "give a program to run"));
                }
                app.set_command(&words);
            }
            (_, Some(prompt), _) => {
                let name = prompt_name(&app.args);
                if name.is_none() && self.agent.is_none() {
                    return other_kind("prompt");
                }
                app.args.insert(name.unwrap_or("prompt").into(), Value::String(prompt.clone()));
            }
            (.., args) => set(&mut app.args, args),
        }
        Ok(())
    }
}

/// The argument that holds the prompt of a task, if it has one.
pub fn prompt_name(args: &Map) -> Option<&'static str> {
    ["prompt", "action_prompt"].into_iter().find(|name| args.contains_key(*name))
}

/// A new metric replaces the old one with its name.
fn with_metrics(mut old: Vec<String>, new: Vec<String>) -> Vec<String> {
    old.retain(|it| !new.iter().any(|other| other.split('=').next() == it.split('=').next()));
    [old, new].concat()
}

impl TaskOptions {
    /// Overrides the options that `spec` sets, and keeps the rest.
    fn with(self, spec: &Spec) -> TaskOptions {
        let words = |list: &Option<Words>| list.iter().flat_map(Words::to_vec).collect();
        let may_stack = spec.merge != Some(false) && spec.squash != Some(false);
        let stack = spec.stack.unwrap_or(self.stack) && may_stack;
        TaskOptions {
            network: spec.network.as_ref().map(Network::normalized).or(self.network),
            no_prepare: spec.no_prepare.unwrap_or(self.no_prepare),
            merge: stack || spec.merge.unwrap_or(self.merge),
            squash: stack || spec.squash.unwrap_or(self.squash),
            stack,
            stop_unchanged: spec.stop_unchanged.unwrap_or(self.stop_unchanged),
            update_base: self.update_base,
            new_session: self.new_session,
            metric: with_metrics(self.metric, spec.metric.iter().flat_map(Words::to_vec).collect()),
            on_host: spec.on_host.clone().or(self.on_host).filter(|name| name != "*"),
            output_file: spec.output_file.clone().or(self.output_file),
            trust_values: spec.trust_values.unwrap_or(self.trust_values),
            isolate: spec.isolate.or(self.isolate),
            check_paths: self.check_paths,
            check_env: self.check_env,
            prove: spec.prove.or(self.prove),
            parallel_checks: spec.parallel_checks.or(self.parallel_checks),
            cpus: spec.cpus.or(self.cpus).filter(|count| *count > 0),
            mem: spec.mem.map(|size| size.0).or(self.mem).filter(|size| *size > 0),
            stagger: self.stagger,
            size_texts: self.size_texts.into_iter().chain(spec.size_texts.clone()).collect(),
            has_max_failures: self.has_max_failures,
            use_reserve: self.use_reserve,
            resumes: self.resumes,
            li_branch: self.li_branch,
            merge_repository: self.merge_repository,
            repair: self.repair,
            source: self.source,
            base_tip: self.base_tip,
            min_isolation: self.min_isolation,
            #[cfg(test)]
            sample: spec.sample.as_ref().map(|words| words.argv()).or(self.sample),
        }
        .exposing(Exposed { paths: words(&spec.check_paths), variables: words(&spec.check_env) })
    }
}
