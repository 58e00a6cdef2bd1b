//! The script that a worker sends to a runner: the program of each step, the contract, and the address of the store.
//!
//! The runner reads the script from its standard input, because it contains secrets. No step inherits that input.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::agents::{Unchecked, may_share_proc};
use crate::domain::agent_options::Access;
use crate::domain::contract::{Contract, command_arguments, command_line};
use crate::domain::ending::ExecuteError;
use crate::domain::isolation::Isolation;
use crate::domain::merge;
use crate::domain::run::ClaimedTask;
use crate::domain::settings::{TaskLimits, TaskSettings};
use crate::domain::task::{COMMAND, WORKFLOW};
use crate::domain::workflow::{self, Place};
use crate::isolation::Isolator;
use crate::launch::command::program_for;
use crate::launch::merge_check::MergeCheck;
use crate::launch::paths::PathCheck;
use crate::launch::{AttemptWords, Invocation, LaunchSettings, TaskStart, failure};
use crate::process::os::procfs::OWN_PROGRAM;
use crate::process::{TaskCommand, TaskIdentity, connection_variables};
use crate::store::StoreUrl;
use crate::store::ops::StepRecord;
use crate::worktree::Needs;

/// The hidden command-line verb of a runner.
pub(crate) const VERB: &str = "__runner";
/// The worker and the runner must have the same version.
const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The number of bytes for the length of the script. The script follows, and then the standard input of the steps.
const LENGTH: usize = 8;

/// Everything that a runner needs to know.
#[derive(Serialize, Deserialize)]
pub(crate) struct Script {
    version: String,
    store: Address,
    /// The worker's environment variables for the connection to the store.
    pub variables: Vec<(OsString, OsString)>,
    pub task_id: String,
    pub attempt: i32,
    /// See [`ClaimedTask::request`].
    pub request: u64,
    /// Present if only the check has to run.
    pub unchecked: Option<Unchecked>,
    /// Whether the steps are stored. Then the next attempt continues at the first step that is not done.
    pub is_workflow: bool,
    pub limits: TaskLimits,
    /// How long all steps together may take. Absent if the guardian or the worker enforces the timeout.
    pub timeout: Option<Duration>,
    pub grace: Duration,
    pub steps: Vec<ScriptStep>,
    pub contract: Option<Contract>,
    /// The check command of the contract.
    pub check: Option<ScriptCheck>,
    pub isolator: Isolator,
    /// Absent without guardians.
    pub state_dir: Option<PathBuf>,
    /// The variables that the task sets itself.
    pub explicit: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub worktree: Option<ScriptTree>,
    /// Whether the fields of the contract's document are results.
    #[serde(default)]
    pub has_results: bool,
    /// The file to which all output is appended.
    pub output_file: Option<PathBuf>,
    /// The check of commands that are paths. Absent if the task needs no allow-list.
    pub paths: Option<PathCheck>,
}

/// The git worktree that the runner starts in.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct ScriptTree {
    pub path: PathBuf,
    pub setup: Option<TaskCommand>,
    /// The task's own command line, if it is a plain command.
    pub command: Option<String>,
    /// Whether it gets the checkout's dependencies.
    pub is_prepared: bool,
    pub is_agent: bool,
    /// Whether that agent was queued to change files.
    pub is_editing: bool,
    /// Whether the work that is already on its branch may be enough.
    pub is_recheck: bool,
    /// Whether the check was given for this task, and so may state its goal.
    #[serde(default)]
    pub has_own_check: bool,
    /// Whether experiments follow a check that has passed.
    pub proves: bool,
    pub needs: Needs,
    #[serde(default)]
    pub checks: Vec<ScriptCheck>,
}

/// A check with its programs.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct ScriptCheck {
    pub of: MergeCheck,
    pub setup: Option<TaskCommand>,
    pub command: TaskCommand,
}

/// One program to run.
#[derive(Serialize, Deserialize)]
pub(crate) struct ScriptStep {
    name: Option<String>,
    kind: String,
    pub is_agent: bool,
    pub command: TaskCommand,
}

/// A [`StoreUrl`] that can be serialized.
#[derive(Serialize, Deserialize)]
enum Address {
    Sqlite(OsString),
    Postgres(String),
}

/// Whether a task needs a runner.
pub(crate) fn needs_runner(kind: &str, settings: &TaskSettings) -> bool {
    kind == WORKFLOW
        || settings.contract.is_some()
        || settings.worktree.is_some()
        || settings.options.output_file.is_some()
}

/// Returns the command that starts a runner for a claimed task. This already looks up the programs of all steps.
///
/// # Errors
/// When the arguments are not a valid plan, or a step has no program.
pub(crate) fn runner_command(
    start: &TaskStart,
    launch: &LaunchSettings,
    attempt: &AttemptWords,
    store: &StoreUrl,
) -> Result<TaskCommand, ExecuteError> {
    let TaskStart { task, settings, .. } = start;
    let invocation = start.invocation.as_ref();
    launch.adapters.check_batch_values(task)?;
    let is_workflow = task.action_kind == WORKFLOW;
    let steps = match is_workflow {
        true => workflow_steps(task, invocation, launch, attempt)?,
        false if task.action_kind == merge::KIND => Vec::new(),
        false => {
            let kind = &task.action_kind;
            let command = program_for(kind, &task.action_args, invocation, launch, attempt)?;
            if command.stdin.is_some() && start.stdin.is_some() {
                return Err(two_inputs(kind));
            }
            vec![ScriptStep {
                name: None,
                kind: kind.clone(),
                is_agent: launch.adapters.is_agent(kind),
                command,
            }]
        }
    };
    let contract = settings.contract.as_ref();
    let program =
        |argv: &[String]| program_for(COMMAND, &command_arguments(argv), None, launch, attempt);
    let setup = settings.setup().map(program).transpose()?;
    let options = settings.options.clone();
    if options.output_file.is_some() && !launch.run_permitted {
        let why = "this worker writes an output file only for tasks that need no allow-list";
        return Err(failure("OutputFileNotAllowed", &why));
    }
    let with_programs = |of: MergeCheck| {
        let setup = of.place.setup.as_deref().map(program).transpose()?;
        Ok::<_, ExecuteError>(ScriptCheck { command: program(&of.check.argv)?, setup, of })
    };
    let checks = start.worktree.iter().flat_map(|tree| tree.checks.clone());
    let checks = checks.map(with_programs).collect::<Result<_, _>>()?;
    let root = start.worktree.as_ref().map(|tree| tree.path.to_string_lossy()).unwrap_or_default();
    let check = MergeCheck::of(settings, &root, String::new(), false).map(with_programs);
    let worktree = start.worktree.as_ref().map(|tree| ScriptTree {
        path: tree.path.clone(),
        setup,
        command: steps.first().filter(|step| step.is_command()).map(|step| line_of(&step.command)),
        is_prepared: !options.no_prepare,
        is_agent: launch.adapters.agent_of(&task.action_kind, &task.action_args).is_some(),
        is_editing: settings.access() >= Some(Access::Edit),
        is_recheck: start.briefing.follows_failed_check,
        has_own_check: !settings.notes.has_project_check,
        proves: settings.proves(),
        needs: Needs::of(settings, launch.run_permitted),
        checks,
    });
    let script = Script {
        version: VERSION.into(),
        store: Address::of(store)?,
        variables: connection_variables().collect(),
        task_id: task.id.clone(),
        attempt: task.lease_attempts,
        request: task.request(),
        unchecked: start.briefing.unchecked.clone(),
        is_workflow,
        limits: settings.limits.unwrap_or_default(),
        // With a contract, the runner enforces the timeout. So the time for the checks does not count.
        timeout: settings.timeout.filter(|_| contract.is_some()).map(Duration::from_secs_f64),
        grace: start.grace,
        steps,
        contract: contract.cloned(),
        check: check.transpose()?,
        isolator: isolator(start),
        state_dir: start.briefing.surroundings.state_dir.clone(),
        explicit: settings.env.keys().cloned().collect(),
        worktree,
        has_results: settings.has_results(),
        output_file: options.output_file.map(Into::into),
        paths: (!launch.run_permitted)
            .then(|| PathCheck::new(&launch.allow_commands, start.program_directory())),
    };
    let identity = TaskIdentity {
        task_id: task.id.clone(),
        attempt: i64::from(task.lease_attempts),
        invocation_id: String::new(),
    };
    let mut command = TaskCommand::new(["leasehold", VERB], identity);
    // The guardian or worker resolves this path, so the runner has its version.
    command.executable = Some(OWN_PROGRAM.into());
    command.inherit.clone_from(&launch.inherit);
    command.stdin = Some(script.to_bytes(start.stdin.as_deref())?);
    Ok(command)
}

fn isolator(start: &TaskStart) -> Isolator {
    let here = &start.briefing.surroundings;
    let queue = here.state_dir.iter().chain(&here.secrets).cloned().collect();
    Isolator { path: here.path.clone(), may_share_proc: may_share_proc(here), queue }
}

/// Keeps a task from starting if a check or a setup of it could not be isolated. An error has the remedy. This blocks.
pub(crate) fn check_isolation(start: &TaskStart) -> Result<(), String> {
    let own = (!start.settings.tree_commands().is_empty()).then(|| start.settings.isolation());
    let of_merge =
        start.worktree.iter().flat_map(|tree| &tree.checks).map(|it| it.place.rules.isolation());
    match of_merge.chain(own).max() {
        None | Some(Isolation::Off) => Ok(()),
        Some(level) => isolator(start).probe(level).map(drop),
    }
}

fn workflow_steps(
    task: &ClaimedTask,
    invocation: Option<&Invocation>,
    launch: &LaunchSettings,
    attempt: &AttemptWords,
) -> Result<Vec<ScriptStep>, ExecuteError> {
    let plan = workflow::plan(&task.action_args).map_err(|error| failure("PlanError", &error))?;
    let step = |(index, step): (usize, workflow::Step)| {
        let command = program_for(&step.kind, &step.args, invocation, launch, attempt);
        let command = command.map_err(|error| {
            let name = step.name.as_deref();
            let place = Place { step: workflow::number(index), of: None, name };
            ExecuteError { message: format!("{place}: {}", error.message), kind: error.kind }
        })?;
        let is_agent = launch.adapters.is_agent(&step.kind);
        Ok(ScriptStep { name: step.name, kind: step.kind, is_agent, command })
    };
    plan.into_iter().enumerate().map(step).collect()
}

/// The error for a task whose standard input is already taken by its arguments.
pub(crate) fn two_inputs(kind: &str) -> ExecuteError {
    let why = format!("a task of kind {kind:?} reads its arguments: submit it without --stdin");
    failure("TwoInputs", &why)
}

impl Address {
    /// Makes the path absolute, because the runner may start in another directory.
    fn of(url: &StoreUrl) -> Result<Address, ExecuteError> {
        match url {
            StoreUrl::Sqlite(path) => {
                let path = std::path::absolute(path);
                let path = path.map_err(|error| failure("StoreAddress", &error))?;
                Ok(Address::Sqlite(path.into()))
            }
            StoreUrl::Postgres(url) => Ok(Address::Postgres(url.clone())),
        }
    }
}

impl Script {
    fn to_bytes(&self, input: Option<&[u8]>) -> Result<Vec<u8>, ExecuteError> {
        let script = serde_json::to_vec(self).map_err(|error| failure("ScriptError", &error))?;
        let mut bytes = (script.len() as u64).to_le_bytes().to_vec();
        bytes.extend(script);
        // An empty input differs from none.
        bytes.push(input.is_some().into());
        bytes.extend(input.unwrap_or_default());
        Ok(bytes)
    }

    /// Reads a script and the standard input of its steps. An error is a text for people.
    pub fn read(bytes: &[u8]) -> Result<(Script, Option<Vec<u8>>), String> {
        #[derive(Deserialize)]
        struct Head {
            version: String,
        }
        let cut = || "the script is truncated".to_owned();
        let (length, rest) = bytes.split_first_chunk::<LENGTH>().ok_or_else(cut)?;
        let length = usize::try_from(u64::from_le_bytes(*length)).map_err(|_| cut())?;
        let (script, rest) = rest.split_at_checked(length).ok_or_else(cut)?;
        let head: Head = serde_json::from_slice(script).map_err(|error| error.to_string())?;
        if head.version != VERSION {
            let theirs = head.version;
            return Err(format!(
                "the worker has version {theirs:?} and the runner {VERSION:?}: install one version"
            ));
        }
        let script = serde_json::from_slice(script).map_err(|error| error.to_string())?;
        let (has_input, input) = rest.split_first().ok_or_else(cut)?;
        Ok((script, (*has_input != 0).then(|| input.to_vec())))
    }

    pub fn store(&self) -> StoreUrl {
        match &self.store {
            Address::Sqlite(path) => StoreUrl::Sqlite(path.into()),
            Address::Postgres(url) => StoreUrl::Postgres(url.clone()),
        }
    }

    /// Completes the command of the step at `index`. Its environment is `inherited` and the step's own variables.
    pub fn command(
        &self,
        index: usize,
        step: &TaskCommand,
        inherited: &[(OsString, OsString)],
        input: Option<&[u8]>,
    ) -> TaskCommand {
        let mut command = step.clone();
        command.identity.task_id.clone_from(&self.task_id);
        command.identity.attempt = i64::from(self.attempt);
        // The runner has the variables of the task. They replace those that the worker gave to the step.
        command.env.extend_from_slice(inherited);
        if self.is_workflow {
            let number = workflow::number(index).to_string();
            command.env.push(("LEASEHOLD_STEP".into(), number.into()));
        }
        command.stdin = command.stdin.or_else(|| input.map(<[u8]>::to_vec));
        command
    }
}

impl ScriptStep {
    pub fn is_command(&self) -> bool {
        self.kind == COMMAND
    }

    /// Returns the database row for the start of this step.
    pub fn record(&self, step: i32, begun_at: f64) -> StepRecord {
        StepRecord {
            step,
            name: self.name.clone(),
            kind: self.kind.clone(),
            begun_at,
            ended_at: None,
            exit_code: None,
            problem: None,
        }
    }
}

pub(super) fn line_of(command: &TaskCommand) -> String {
    command_line(
        &command.argv.iter().map(|word| word.to_string_lossy().into_owned()).collect::<Vec<_>>(),
    )
}
