//! Custom kinds: kinds of tasks that the host program adds to those of ADR-0071.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use regex_lite::Regex;
use tokio_util::sync::CancellationToken;

use super::agent::agent_command;
use super::failure;
use super::placeholders::{AttemptWords, filled, placeholders, unsafe_argument};
use crate::agents::Agent;
use crate::domain::capability::{BATCHES, OPTION_PREFIX};
use crate::domain::ending::{ExecuteError, Execution};
use crate::domain::json::{self, Map};
use crate::domain::kinds::name_problem;
use crate::domain::run::ClaimedTask;
use crate::domain::settings::TaskSettings;
use crate::domain::task::WORKFLOW;
use crate::domain::workflow;
use crate::error::InvalidArgument;
use crate::process::TempFile;

/// Runs tasks of one kind inside the worker's process.
///
/// Each task has its own thread and its own tokio runtime. Its future need not be `Send`, and may block. The worker
/// renews the lease meanwhile.
///
/// The token is cancelled at a cancel, a timeout, a shutdown, or when the lease is lost. The future is dropped when the
/// grace of the task is over.
///
/// A task in its own process is safer:
///
/// * Code that blocks cannot be stopped. It may still run when the next attempt starts. A resource can refuse the older
///   attempt by its number, `task.lease_attempts`.
/// * If the worker's process is frozen, its tasks are not killed at the kill deadline.
/// * If the worker's process dies, its tasks die too. That counts as a lost lease, and the third lost lease fails a
///   task.
///
/// If the adapter panics, only its task fails, with `run.failed.exception`.
///
/// ```
/// use leasehold::internal::launch::{Adapter, Adapters, AdapterTask};
/// use leasehold::{ExecuteError, Execution};
/// use tokio_util::sync::CancellationToken;
///
/// struct Greet;
///
/// impl Adapter for Greet {
///     async fn run(&self, task: AdapterTask, _: CancellationToken) -> Result<Execution, ExecuteError> {
///         println!("hello {}", task.task.action_args["name"]);
///         Ok(Execution::OK)
///     }
/// }
///
/// let mut adapters = Adapters::default();
/// adapters.in_process("greet", Greet).unwrap();
/// assert!(adapters.in_process("agent", Greet).is_err());
/// ```
pub trait Adapter: Send + Sync + 'static {
    /// Runs a task to its end.
    ///
    /// # Errors
    /// The task fails with exit code 1 and this error.
    fn run(
        &self,
        task: AdapterTask,
        cancelled: CancellationToken,
    ) -> impl Future<Output = Result<Execution, ExecuteError>>;
}

/// A task as an [`Adapter`] gets it.
#[derive(Debug, Clone)]
pub struct AdapterTask {
    /// The task, with its arguments and the number of this attempt.
    pub task: ClaimedTask,
    /// Its settings. The worker applies the timeout and the grace. The adapter applies the directory and the variables.
    pub settings: TaskSettings,
    /// Its standard input.
    pub stdin: Option<Vec<u8>>,
}

/// How each custom kind is run.
#[derive(Clone, Default)]
pub struct Adapters {
    methods: BTreeMap<String, RunMethod>,
    /// The commands of further attempts.
    retries: BTreeMap<String, Vec<String>>,
    usage_limits: BTreeMap<String, Regex>,
    formats: BTreeMap<String, &'static Agent>,
}

#[derive(Clone)]
enum RunMethod {
    Program(Vec<String>),
    Template(Vec<String>),
    InProcess(Arc<dyn AnyAdapter>),
}

/// The words of a command, and its standard input.
type Launch = (Vec<OsString>, Option<Vec<u8>>);

/// An [`Adapter`] as a trait object.
pub(crate) trait AnyAdapter: Send + Sync {
    fn run_any<'a>(&'a self, task: AdapterTask, cancelled: CancellationToken) -> AdapterFuture<'a>;
}

type AdapterFuture<'a> = Pin<Box<dyn Future<Output = Result<Execution, ExecuteError>> + 'a>>;

impl<A: Adapter> AnyAdapter for A {
    fn run_any<'a>(&'a self, task: AdapterTask, cancelled: CancellationToken) -> AdapterFuture<'a> {
        Box::pin(self.run(task, cancelled))
    }
}

impl Adapters {
    /// Runs tasks of `kind` with a program, which reads the arguments of the task as a JSON object from standard input. A
    /// name without a slash is looked up in the `PATH` of the task.
    ///
    /// # Errors
    /// The kind already has an adapter or an invalid name, or `argv` names no program.
    pub fn program<W: Into<String>>(
        &mut self,
        kind: &str,
        argv: impl IntoIterator<Item = W>,
    ) -> Result<(), InvalidArgument> {
        self.add(kind, RunMethod::Program(checked(argv)?))
    }

    /// As [`Adapters::program`], but placeholders such as `{prompt}` in the words become arguments of the task. If there
    /// are any, nothing comes on standard input.
    ///
    /// # Errors
    /// As [`Adapters::program`].
    pub fn template<W: Into<String>>(
        &mut self,
        kind: &str,
        argv: impl IntoIterator<Item = W>,
    ) -> Result<(), InvalidArgument> {
        self.add(kind, RunMethod::Template(checked(argv)?))
    }

    /// Runs tasks of `kind` with `adapter`, inside this process.
    ///
    /// # Errors
    /// The kind already has an adapter, or an invalid name.
    pub fn in_process(&mut self, kind: &str, adapter: impl Adapter) -> Result<(), InvalidArgument> {
        self.add(kind, RunMethod::InProcess(Arc::new(adapter)))
    }

    /// Runs further attempts with another command, which can continue the work of an earlier attempt. `{session}` in this
    /// command becomes the session of Claude Code or Codex. If this command needs a session and none is known, the first
    /// command runs again.
    ///
    /// # Errors
    /// `argv` names no program.
    pub fn retry<W: Into<String>>(
        &mut self,
        kind: &str,
        argv: impl IntoIterator<Item = W>,
    ) -> Result<(), InvalidArgument> {
        self.retries.insert(kind.to_owned(), checked(argv)?);
        Ok(())
    }

    /// Recognizes a usage limit of a provider by what a failed attempt has written. The task then waits until the limit is over.
    /// The first group of the pattern says when, as in `try again (.*)`.
    ///
    /// # Errors
    /// `pattern` is no regular expression.
    pub fn usage_limit(&mut self, kind: &str, pattern: &str) -> Result<(), InvalidArgument> {
        let pattern = Regex::new(pattern).map_err(|error| InvalidArgument {
            what: "the pattern of a usage limit",
            given: format!("{pattern:?} ({error})"),
            rule: "give a regular expression, such as quota exceeded, resets (.*)",
        })?;
        self.usage_limits.insert(kind.to_owned(), pattern);
        Ok(())
    }

    /// Reads the output of `kind` as that of a coding agent: `claude`, `codex` or `gemini`. A kind with one of these names has
    /// that format by default.
    ///
    /// # Errors
    /// There is no such format.
    pub fn format(&mut self, kind: &str, format: &str) -> Result<(), InvalidArgument> {
        let agent = Agent::named(format).ok_or_else(|| InvalidArgument {
            what: "the format of a kind",
            given: format!("{format:?}"),
            rule: "give the name of a supported agent, such as claude",
        })?;
        self.formats.insert(kind.to_owned(), agent);
        Ok(())
    }

    /// The agent whose output a task writes.
    pub(crate) fn agent_of(&self, kind: &str, args: &Map) -> Option<&'static Agent> {
        self.formats.get(kind).copied().or_else(|| Agent::of_task(kind, args))
    }

    /// The agent that is the program of a task. A wrapper around one may change its environment.
    pub(crate) fn direct_agent(&self, kind: &str, args: &Map) -> Option<&'static Agent> {
        match self.methods.get(kind) {
            Some(RunMethod::Template(command)) => {
                Agent::named(command.first()?.rsplit('/').next()?)
            }
            Some(_) => None,
            None => Agent::of_task(kind, args),
        }
    }

    /// The command of a task's kind with its placeholders, or else the arguments of its own command.
    pub(crate) fn words_of(&self, kind: &str, args: &Map) -> Vec<String> {
        if let Some(RunMethod::Template(command)) = self.methods.get(kind) {
            return command.clone();
        }
        let own = args.get("action_command_args").and_then(|words| words.as_array());
        own.into_iter().flatten().filter_map(|word| Some(word.as_str()?.to_owned())).collect()
    }

    /// Whether `kind` runs an agent with a command that options can be added to.
    pub(crate) fn is_agent(&self, kind: &str) -> bool {
        matches!(self.methods.get(kind), Some(RunMethod::Template(_)))
            && self.agent_of(kind, &Map::new()).is_some()
    }

    pub(crate) fn can_go_on(&self, kind: &str) -> bool {
        self.retries.contains_key(kind) || self.is_agent(kind)
    }

    pub(crate) fn usage_limit_of(&self, kind: &str) -> Option<&Regex> {
        self.usage_limits.get(kind)
    }

    fn add(&mut self, kind: &str, method: RunMethod) -> Result<(), InvalidArgument> {
        let is_taken = self.methods.contains_key(kind);
        let problem = is_taken.then_some("this kind already has an adapter: add only one");
        if let Some(rule) = problem.or_else(|| name_problem(kind)) {
            let given = format!("{kind:?}");
            return Err(InvalidArgument { what: "the kind of an adapter", given, rule });
        }
        self.methods.insert(kind.to_owned(), method);
        Ok(())
    }

    /// The kinds, sorted.
    pub fn kinds(&self) -> impl Iterator<Item = &str> {
        self.methods.keys().map(String::as_str)
    }

    pub(crate) fn has(&self, kind: &str) -> bool {
        self.methods.contains_key(kind)
    }

    /// Refuses a task of a batch if the command of its kind could execute a value. Only the worker knows that command.
    pub(crate) fn check_batch_values(&self, task: &ClaimedTask) -> Result<(), ExecuteError> {
        let needs = task.required_capabilities.as_deref().unwrap_or_default();
        if !needs.contains(BATCHES) || needs.contains(&format!("{OPTION_PREFIX}trust_values")) {
            return Ok(());
        }
        if task.action_kind == WORKFLOW
            && let Ok(steps) = workflow::plan(&task.action_args)
        {
            return steps.iter().try_for_each(|step| self.check_values(&step.kind, &step.args));
        }
        self.check_values(&task.action_kind, &task.action_args)
    }

    fn check_values(&self, kind: &str, args: &Map) -> Result<(), ExecuteError> {
        let Some(RunMethod::Template(first)) = self.methods.get(kind) else { return Ok(()) };
        let mut commands = [first].into_iter().chain(self.retries.get(kind));
        let Some(name) = commands.find_map(|words| unsafe_argument(words, args)) else {
            return Ok(());
        };
        let why = format!(
            "the kind {kind} pastes {{{name}}} into code, and this value could execute something: queue the batch with \
             --trust-values, or make it a separate argument, as in [\"sh\", \"-c\", 'run \"$1\"', \"sh\", \"{{{name}}}\"]"
        );
        Err(failure("ArgumentInvalid", &why))
    }

    /// The words of the command for such a task and its standard input, if the kind is one of these.
    pub(crate) fn command_of(
        &self,
        kind: &str,
        args: &Map,
        attempt: &AttemptWords,
    ) -> Option<Result<Launch, ExecuteError>> {
        let as_json = || Some(json::dumps(args).into_bytes());
        Some(match self.methods.get(kind)? {
            RunMethod::Program(words) => Ok((words.iter().map(Into::into).collect(), as_json())),
            RunMethod::Template(words) => {
                let is_argument =
                    |name: &String| !AttemptWords::is_name(name) || args.contains_key(name);
                // A command without placeholders for arguments gets them on standard input. The first command decides this for
                // all attempts.
                let takes_arguments = placeholders(words).iter().any(is_argument);
                let retry = self.retries.get(kind).map(Vec::as_slice);
                let mut values = attempt.values();
                values.extend(args.clone());
                let launch = match self.agent_of(kind, args) {
                    Some(agent) => agent_command(agent, words, retry, values, attempt),
                    None => {
                        let words = retry.filter(|retry| attempt.can_go_on(retry)).unwrap_or(words);
                        filled(words, &values).map(|filled| (filled, None))
                    }
                };
                launch.map_err(|why| failure("ArgumentInvalid", &why)).map(|(filled, stdin)| {
                    let stdin = if takes_arguments { stdin } else { as_json() };
                    (filled.into_iter().map(Into::into).collect(), stdin)
                })
            }
            RunMethod::InProcess(_) => {
                let why = format!(
                    "the kind {kind:?} runs inside the worker, and only as a task of its own"
                );
                Err(failure("NoProgram", &why))
            }
        })
    }

    /// Moves an agent's merged settings from its arguments into a file, if some came from one. Other users can see arguments.
    pub(crate) fn settings_file(
        &self,
        kind: &str,
        argv: &mut [OsString],
        attempt: &AttemptWords,
    ) -> Option<TempFile> {
        let RunMethod::Template(words) = self.methods.get(kind)? else { return None };
        let agent = self.agent_of(kind, &Map::new())?;
        let flag =
            agent.settings_flag.filter(|_| agent.has_settings_file(words, &attempt.briefing))?;
        let argv_index = argv.iter().position(|argument| argument == flag)? + 1;
        Some(TempFile {
            argv_index,
            contents: std::mem::take(argv.get_mut(argv_index)?).into_encoded_bytes(),
        })
    }

    pub(crate) fn in_process_of(&self, kind: &str) -> Option<Arc<dyn AnyAdapter>> {
        match self.methods.get(kind)? {
            RunMethod::Program(_) | RunMethod::Template(_) => None,
            RunMethod::InProcess(adapter) => Some(Arc::clone(adapter)),
        }
    }
}

/// Checks the words of a command.
fn checked<W: Into<String>>(
    argv: impl IntoIterator<Item = W>,
) -> Result<Vec<String>, InvalidArgument> {
    let argv: Vec<String> = argv.into_iter().map(Into::into).collect();
    if argv.first().is_none_or(String::is_empty) || argv.iter().any(|word| word.contains('\0')) {
        return Err(InvalidArgument {
            what: "the program of an adapter",
            given: format!("{argv:?}"),
            rule: "give the name or path of a program, without the character U+0000",
        });
    }
    Ok(argv)
}

impl fmt::Debug for Adapters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let methods = self.methods.iter().map(|(kind, method)| match method {
            RunMethod::Program(argv) | RunMethod::Template(argv) => {
                (kind, argv.first().map_or("", String::as_str))
            }
            RunMethod::InProcess(_) => (kind, "in this process"),
        });
        f.debug_map().entries(methods).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::json::{Value, json};

    #[test]
    fn an_argument_of_the_task_comes_before_what_is_known_of_the_attempt() {
        let mut adapters = Adapters::default();
        adapters.template("deploy", ["deploy", "{id}"]).unwrap();
        let attempt = AttemptWords { id: "t1".into(), ..AttemptWords::default() };
        let words = |args: Value| {
            let launch = adapters.command_of("deploy", args.as_object().unwrap(), &attempt);
            launch.unwrap().unwrap()
        };
        assert_eq!(words(json!({"id": "web1"})), (vec!["deploy".into(), "web1".into()], None));
        assert_eq!(words(json!({})).0[1], "t1");
    }
}
