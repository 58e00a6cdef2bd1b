//! Turns a claimed task into a command, and checks that its files can be read.

use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tracing::warn;

use super::{LaunchFailure, Orders, TaskStart};
use crate::agents::{Surroundings, probe_path};
use crate::domain::agent_options::Access;
use crate::domain::allow::AllowList;
use crate::domain::contract::Contract;
use crate::domain::ending::{EndedBy, ExecuteError};
use crate::domain::gpus::VISIBLE_DEVICES;
use crate::domain::json::{Map, Value};
use crate::domain::kinds::need_li;
use crate::domain::resources::{TASK_CPUS, thread_variables};
use crate::domain::run::ClaimedTask;
use crate::domain::settings::TaskSettings;
use crate::domain::task::{COMMAND, WORKFLOW};
use crate::domain::{paths, workflow};
use crate::environment::vanished::replace_vanished;
use crate::environment::{ASSIGNED_GPUS, Environment, Variables, beside};
use crate::guardian::AttemptDir;
use crate::launch::command::command_in;
use crate::launch::paths::responsive;
use crate::launch::{AttemptWords, LaunchSettings, failure, is_state_url};
use crate::off_thread::off_thread;
use crate::process::{Inherit, ProbeError, Probes, TaskCommand, TaskIdentity, is_withheld};
use crate::runner::script::{check_isolation, needs_runner, runner_command, two_inputs};
use crate::store::StoreUrl;
use crate::studio::{RecordedCommand, continue_branch, wrap};
use crate::worktree::{data_directory, is_repository_variable};

/// So many attempts of a resumed task are searched for its session.
const RESUMED_ATTEMPTS: i64 = 100;

/// What a worker needs to turn tasks into commands.
#[derive(Debug, Clone)]
pub(crate) struct Commands {
    pub settings: LaunchSettings,
    /// Where runners store their steps. Absent if this program cannot start runners.
    pub runner_store: Option<StoreUrl>,
    pub probes: Arc<Probes>,
    /// The slot of the worker. Absent without guardians.
    pub slot: Option<PathBuf>,
    /// The directory with the records of Studio's runs. Absent without guardians.
    pub journal: Option<PathBuf>,
    /// Whether only this user can write to the store. Otherwise a task could name the snapshot of another store.
    pub is_private: bool,
}

/// Makes the command of a task, with notes about its environment. A file system that hangs delays only this task.
///
/// # Errors
/// The task cannot start, or was stopped first.
pub(super) async fn prepare(
    mut start: TaskStart,
    commands: Arc<Commands>,
    orders: &Orders,
) -> Result<(TaskStart, TaskCommand, Vec<String>), LaunchFailure> {
    let probes = Arc::clone(&commands.probes);
    let prepared = async move {
        if commands.needs_li(&start.task) {
            probes.search(commands.settings.li.places()).await?;
        }
        let allowed = commands.allowed_for(&start.task).await?;
        let reads_files = commands.reads_files(&start);
        let make = move || {
            let command = commands.recorded(&start.settings).and_then(|recorded| {
                let command = commands.command_for(&mut start, recorded.as_ref(), allowed)?;
                check_isolation(&start).map_err(LaunchFailure::Unprepared)?;
                let mut command = commands.with_environment(command, &start.settings, recorded)?;
                commands.add_unattended_variables(&mut command, &start);
                let notes = replace_vanished(&mut command, &start.settings.env);
                Ok::<_, LaunchFailure>((commands.confined(command, &start.settings), notes))
            });
            (start, command)
        };
        let (start, command) = match reads_files {
            true => off_thread(make).await.map_err(ProbeError::System)?,
            false => make(),
        };
        let (command, notes) = command?;
        notes.iter().for_each(|note| warn!("{note}"));
        probes.reach(&command).await?;
        // A runner that looks at a file on a dead mount could not be killed.
        for file in start.settings.contract.iter().flat_map(Contract::paths) {
            probes.touch(&command.cwd.as_deref().unwrap_or(Path::new("/")).join(file)).await?;
        }
        Ok((start, command, notes))
    };
    let mut stop = orders.stop.clone();
    let stopped = async {
        loop {
            // A timeout counts from the start of the task, and the task has not started.
            match stop.asked().await.ended_by {
                EndedBy::Timeout | EndedBy::Silence => {}
                ended_by => break ended_by,
            }
        }
    };
    tokio::select! {
        biased;
        ended_by = stopped => Err(LaunchFailure::Stopped(ended_by)),
        prepared = prepared => prepared,
    }
}

impl Commands {
    /// Whether the task needs `li`, so that its directories are searched.
    fn needs_li(&self, task: &ClaimedTask) -> bool {
        let uses_li = |kind: &str| need_li(kind) && !self.settings.adapters.has(kind);
        match task.action_kind.as_str() {
            WORKFLOW => workflow::plan(&task.action_args)
                .is_ok_and(|steps| steps.iter().any(|step| uses_li(&step.kind))),
            kind => uses_li(kind),
        }
    }

    /// Whether files may be read to make the command. Otherwise a thread would cost more than the work.
    fn reads_files(&self, TaskStart { task, settings, .. }: &TaskStart) -> bool {
        let program = task.action_args.get("action_command").and_then(Value::as_str);
        task.action_kind != COMMAND
            || self.settings.adapters.has(COMMAND)
            || program.is_none_or(paths::is_path)
            || needs_runner(COMMAND, settings)
            || settings.snapshot.is_some()
            || settings.studio.is_some()
            || settings.retry_command.is_some()
    }

    /// The allow-list for a task. If it has paths to resolve, their file systems have just answered.
    async fn allowed_for(&self, task: &ClaimedTask) -> Result<AllowList, ProbeError> {
        let paths = paths::needed(task.required_capabilities.as_deref());
        for path in &paths {
            self.probes.touch(path.as_ref()).await?;
        }
        Ok(match paths.is_empty() {
            true => self.settings.allow_commands.clone(),
            false => responsive(&self.settings.allow_commands, &self.probes).await,
        })
    }

    /// Whether the submitter could run anything here anyway.
    fn is_permitted(&self, settings: &TaskSettings) -> bool {
        self.settings.run_permitted && settings.permitted
    }

    /// Keeps the task's directory from choosing its programs. The steps of a runner inherit that.
    fn confined(&self, mut command: TaskCommand, settings: &TaskSettings) -> TaskCommand {
        if !self.is_permitted(settings) {
            if command.variable("PATH").is_none() {
                // A runner's `PATH` replaces that of its steps.
                let own = self.settings.env.iter().filter(|(name, _)| name == "PATH");
                command.env.extend(own.cloned());
            }
            command.confine_search();
        }
        command
    }

    /// Returns the values of the placeholders. Looks for earlier attempts on this machine only if the task has a retry command.
    fn attempt_words(&self, start: &TaskStart) -> AttemptWords {
        let TaskStart { task, settings, .. } = start;
        let resumed = settings.resumed_task();
        let mut words = AttemptWords {
            // The task may keep its files under this id.
            id: resumed.clone().unwrap_or_else(|| task.id.clone()),
            number: task.lease_attempts,
            briefing: start.briefing.clone(),
            ..AttemptWords::default()
        };
        let can_go_on =
            settings.retry_command.is_some() || self.settings.adapters.can_go_on(&task.action_kind);
        if let Some(slot) = self.slot.as_ref().filter(|_| can_go_on) {
            let earlier = AttemptDir::session_before(slot, &task.id, task.lease_attempts.into());
            let of_resumed = |id| AttemptDir::session_before(slot, id, RESUMED_ATTEMPTS).flatten();
            let earlier = earlier.or_else(|| resumed.as_deref().map(of_resumed));
            (words.has_begun, words.session) = (earlier.is_some(), earlier.flatten());
        }
        // An earlier attempt may have ended during the setup.
        words.has_begun &= words.session.is_some()
            || resumed.is_some()
            || start.worktree.as_ref().is_none_or(|tree| tree.is_reused);
        if let Some(session) = &start.briefing.session {
            (words.has_begun, words.session) = (true, Some(session.clone()));
        }
        words
    }

    /// Finds out what the flags of an agent with an access level, and the isolation of a check, depend on.
    fn surroundings(&self, start: &TaskStart) -> Option<Surroundings> {
        let TaskStart { task, settings, .. } = start;
        let access = settings.access();
        if access.is_none() && !needs_runner(&task.action_kind, settings) {
            return None;
        }
        let agent = self.settings.adapters.agent_of(&task.action_kind, &task.action_args);
        let saved = settings
            .snapshot
            .as_ref()
            .filter(|_| self.is_private)
            .and_then(|path| Environment::load(path).ok());
        let variable = |name: &str| {
            let own = settings.env.get(name).or(settings.shell.get(name)).map(Into::into);
            own.or_else(|| Some(saved.as_ref()?.get(name)?.into()))
                .or_else(|| std::env::var_os(name))
        };
        let mut here = Surroundings::new(start.program_directory(), &variable);
        here.path = probe_path(settings, self.is_permitted(settings));
        here.has_sandbox =
            access == Some(Access::Edit) && agent.is_some_and(|it| it.has_sandbox(&here));
        if let Some(tree) = start.worktree.as_ref().filter(|_| !settings.options.no_prepare) {
            // From a package of a workspace, tools write to the root.
            let is_below = access == Some(Access::Edit)
                && settings.cwd.as_ref().is_some_and(|cwd| tree.path != Path::new(cwd));
            here.directories.extend(
                is_below.then(|| tree.path.clone()).into_iter().chain([data_directory(&tree.path)]),
            );
        }
        // The slots have the guardians' tokens, and Studio's journal has environments.
        let slots = self.slot.as_deref().and_then(Path::parent);
        here.secrets.extend(slots.map(Into::into).into_iter().chain(self.journal.clone()));
        let state_dir = slots.and_then(Path::parent);
        here.hide(state_dir, self.runner_store.as_ref(), settings);
        here.scripts = state_dir.filter(|_| variable("CLAUDE_ENV_FILE").is_none()).map(Into::into);
        here.state_dir = state_dir.and_then(|path| path.canonicalize().ok());
        Some(here)
    }

    /// Reads the command of a task that Studio has queued.
    fn recorded(&self, settings: &TaskSettings) -> Result<Option<RecordedCommand>, LaunchFailure> {
        let Some(run) = &settings.studio else { return Ok(None) };
        let journal = self
            .journal
            .as_ref()
            .ok_or_else(|| LaunchFailure::NotHere("Studio's runs need guardians".into()))?;
        let command =
            RecordedCommand::load(journal, &run.invocation).map_err(|error| {
                match error.kind() {
                    ErrorKind::NotFound => LaunchFailure::Final(
"Studio's record was removed; unless you have finished it by hand, start the run again in Studio".into()),
ErrorKind::InvalidData => {
                        LaunchFailure::Final(format!("{error}; start the run again in Studio"))
                    }
                    _ => LaunchFailure::NotHere(error.to_string()),
                }
            })?;
        let program = command.program();
        if command.kind == COMMAND && !self.settings.allow_commands.allows(program) {
            return Err(LaunchFailure::Final(format!("the command {program:?} is not allowed")));
        }
        Ok(Some(command))
    }

    /// Puts the submitter's environment and `PWD` below the variables that the command already has.
    fn with_environment(
        &self,
        mut command: TaskCommand,
        settings: &TaskSettings,
        recorded: Option<RecordedCommand>,
    ) -> Result<TaskCommand, LaunchFailure> {
        let (mut variables, mut threads) = (Variables::new(), Variables::new());
        let cpus = settings.options.cpus;
        let mut set_threads = |saved: Option<&Environment>| {
            threads = cpus.map(|cpus| thread_settings(cpus, settings, saved)).unwrap_or_default();
        };
        set_threads(None);
        if let Some(path) = settings.snapshot.as_ref().filter(|_| self.is_private) {
            let saved = Environment::load_for_launch(path).map_err(LaunchFailure::NotHere)?;
            set_threads(Some(&saved));
            // A run of Studio gets nothing from the worker, as it would not without the queue.
            let worker = Inherit::All.variables().filter(|_| recorded.is_none());
            variables = saved.over(worker.collect(), &settings.env);
            command.inherit = Inherit::Only(Vec::new());
        } else if let Some(recorded) = recorded {
            variables = recorded.variables();
            command.inherit = Inherit::Only(Vec::new());
        } else if let Some(inherited) = beside(&settings.env, &command.inherit) {
            variables = inherited;
            command.inherit = Inherit::Only(Vec::new());
        }
        if settings.worktree.is_some() {
            let inherited = command.inherit.variables().filter(|(name, _)| !is_withheld(name));
            variables = inherited.chain(variables).collect();
            variables.retain(|name, _| !is_repository_variable(name));
            command.inherit = Inherit::Only(Vec::new());
        }
        let directory = command.cwd.clone().or_else(|| std::env::current_dir().ok());
        variables.extend(directory.map(|directory| ("PWD".into(), directory.into())));
        variables.retain(|name, _| self.settings.inherit.admits(name));
        variables.extend(threads.into_iter().chain(self.for_nested_commands(settings)));
        command.env.splice(..0, variables);
        Ok(command)
    }

    fn add_unattended_variables(&self, command: &mut TaskCommand, start: &TaskStart) {
        let task = &start.task;
        let agent = self.settings.adapters.agent_of(&task.action_kind, &task.action_args);
        // A run of Studio has exactly the environment that it would have without the queue.
        let Some(agent) = agent.filter(|_| start.settings.studio.is_none()) else { return };
        for (name, value) in agent.unattended_variables {
            if command.variable(name).is_none() {
                command.env.push((name.into(), value.into()));
            }
        }
    }

    /// What a task's own `leasehold` needs to know. The URL of a shared store stays with the worker, since it grants access.
    fn for_nested_commands(&self, settings: &TaskSettings) -> Variables {
        let mut variables = Variables::new();
        let devices = settings.gpus.and(settings.env.get(VISIBLE_DEVICES));
        variables.extend(devices.map(|devices| (ASSIGNED_GPUS.into(), devices.into())));
        let absolute = |path: &Path| std::path::absolute(path).ok();
        let file = self.runner_store.as_ref().and_then(StoreUrl::file);
        // A run of Studio has exactly the environment that it would have without the queue.
        if let Some(file) =
            file.filter(|_| self.is_private && settings.studio.is_none()).and_then(absolute)
        {
            let url = OsString::from_iter(["sqlite:".as_ref(), file.as_os_str()]);
            variables.insert("LEASEHOLD_STORE".into(), url);
            let state_dir = self.slot.as_ref().and_then(|slot| absolute(slot.ancestors().nth(2)?));
            variables.extend(state_dir.map(|path| ("LEASEHOLD_STATE_DIR".into(), path.into())));
        }
        variables
    }

    /// Makes the command and takes the standard input out of `start`. A runner applies the limits to its steps, so they
    /// are also taken out.
    fn command_for(
        &self,
        start: &mut TaskStart,
        recorded: Option<&RecordedCommand>,
        allow_commands: AllowList,
    ) -> Result<TaskCommand, ExecuteError> {
        // A task that names its own store must not write to this one.
        if start.settings.env.keys().any(|name| is_state_url(name.as_ref())) {
            start.invocation = None;
        }
        if let Some(surroundings) = self.surroundings(start) {
            start.briefing.surroundings = surroundings;
        }
        let attempt = self.attempt_words(start);
        if let Some(retry) = &start.settings.retry_command {
            fill_command(&mut start.task.action_args, retry, &attempt);
        }
        let settings = LaunchSettings {
            allow_commands,
            run_permitted: self.is_permitted(&start.settings),
            ..self.settings.clone()
        };
        let mut command = if let Some((recorded, run)) =
            recorded.zip(start.settings.studio.as_ref())
        {
            let identity = TaskIdentity {
                task_id: start.task.id.clone(),
                attempt: start.task.lease_attempts.into(),
                invocation_id: run.invocation.clone(),
            };
            TaskCommand { stdin: start.stdin.take(), ..recorded.attempt(identity) }
        } else if needs_runner(&start.task.action_kind, &start.settings) {
            let store = self.runner_store.as_ref().ok_or_else(|| {
                let why = "this worker cannot run workflows or check contracts: its main does not \
                           begin with leasehold::guardian_entry()";
                failure("NoAdapter", &why)
            })?;
            let command = runner_command(start, &settings, &attempt, store)?;
            start.stdin = None;
            start.settings.limits = None;
            command
        } else {
            let (directory, invocation) = (start.program_directory(), start.invocation.as_ref());
            let mut command = command_in(directory, &start.task, invocation, &settings, &attempt)?;
            if command.stdin.is_some() && start.stdin.is_some() {
                return Err(two_inputs(&start.task.action_kind));
            }
            command.stdin = command.stdin.or(start.stdin.take());
            if let Some(branch) = start.settings.options.li_branch.clone() {
                continue_branch(&mut command, branch);
            }
            command
        };
        let kind = &start.task.action_kind;
        let is_li = self.needs_li(&start.task) && !needs_runner(kind, &start.settings);
        if let Some(journal) = self.journal.as_ref().filter(|_| is_li || recorded.is_some()) {
            wrap(&mut command, kind, journal);
        }
        command.cwd = start.settings.cwd.as_ref().map(Into::into);
        // Otherwise Python holds its output back, and nobody can follow it.
        command.env.push(("PYTHONUNBUFFERED".into(), "1".into()));
        let trace = start.settings.traceparent.iter();
        command.env.extend(trace.map(|trace| ("TRACEPARENT".into(), trace.into())));
        let env = start.settings.shell.iter().chain(&start.settings.env);
        let env = env.map(|(name, value)| (name.into(), value.into()));
        command.env.extend(env);
        Ok(command)
    }
}

/// The thread variables of a task with this many CPUs. Those of its submitter stay, while those of the worker are replaced.
fn thread_settings(cpus: u32, settings: &TaskSettings, saved: Option<&Environment>) -> Variables {
    let is_set = |name: &str| {
        settings.env.contains_key(name) || saved.is_some_and(|saved| saved.get(name).is_some())
    };
    let names = thread_variables(is_set).into_iter().chain([TASK_CPUS]);
    names.map(|name| (name.into(), cpus.to_string().into())).collect()
}

/// Chooses the first command or the retry command, and fills in its placeholders.
fn fill_command(args: &mut Map, retry: &[String], attempt: &AttemptWords) {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let words: Vec<String> = match attempt.can_go_on(retry) {
        true => retry.to_vec(),
        false => {
            let rest = args.get("action_command_args").and_then(Value::as_array);
            args.get("action_command")
                .into_iter()
                .chain(rest.into_iter().flatten())
                .map(text)
                .collect()
        }
    };
    let mut words = words.iter().map(|word| Value::String(attempt.fill(word)));
    args.insert("action_command".into(), words.next().unwrap_or_default());
    args.insert("action_command_args".into(), Value::Array(words.collect()));
}

impl From<ProbeError> for LaunchFailure {
    fn from(error: ProbeError) -> LaunchFailure {
        match error {
            ProbeError::NoAnswer(_) => LaunchFailure::NotHere(error.to_string()),
            ProbeError::System(_) => LaunchFailure::NoResources(error.to_string()),
        }
    }
}
