//! The runner: a process that runs the steps of a workflow and checks the completion contract of a task.
//!
//! Only workflows and tasks with a contract, a git worktree or an output file need a runner. The runner is this program, executed again. Its guardian
//! treats it like any other task, so leases, timeouts, cancels and adoption work as usual.
//!
//! The runner stores the start of a step before the step starts. It stores the end before the next step starts. It
//! stops as soon as the task is in another attempt.

pub(crate) mod artifact;
mod checks;
mod copies;
mod diagnosis;
mod fingerprint;
mod interruption;
mod judging;
mod merge;
pub(crate) mod passes;
mod phase;
mod process;
mod proof;
mod sandbox;
pub(crate) mod script;
mod setup;
mod turns;
mod worktree;

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, Instant};

use crate::agents::Turn;
use crate::clock::{Clock, SystemClock};
use crate::domain::check_progress::Fingerprint;
use crate::domain::contract::{CHECK, Contract, ExpectedFile, leftovers_in_words};
use crate::domain::grounds::{CommandEnd, StartFault, Unmet};
use crate::domain::json_schema::LONGEST_JSON;
use crate::domain::results;
use crate::domain::run::Attempt;
use crate::domain::stored_text::SPAWN_ERROR;
use crate::domain::work::phase::Phase;
use crate::domain::workflow::{self, BegunStep};
use crate::guardian::{Findings, TASK_DIR, TaskDir};
use crate::isolation::Bubblewrap;
use crate::process::{End, SpawnError, TaskCommand, os};
use crate::store::ops::{StepRecord, StoreSteps, list_steps};
use crate::store::{Store, StoreError};
use crate::worktree::{Project, Role, Tree};
use copies::OutputFile;
use process::{Limits, RunnerProcess, StepEnd, StepResult};
use script::{Script, ScriptStep};

use rustix::process::Signal;

/// The first and the longest pause before a store that does not answer is tried again.
const STORE_PAUSES: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));
/// The pause after the machine lacked the resources to start a step.
const RESOURCES_PAUSE: Duration = Duration::from_secs(1);
/// Begins the lines that the runner adds to the output of a task.
const PREFIX: &str = "leasehold: ";
/// The end of a runner that was stopped between two steps.
const STOPPED: End = End::Signalled { signal: Signal::TERM.as_raw(), core_dumped: false };
/// The end of a runner that cannot continue.
const FAILED: End = End::Exited(1);

/// Runs this process as a runner.
pub(crate) fn run() -> ! {
    let inherited = std::env::vars_os().collect();
    let (mut process, bytes) = match RunnerProcess::enter() {
        Ok(entered) => entered,
        Err(error) => {
            say(&format!("this machine cannot run a workflow: {error}"));
            std::process::exit(1)
        }
    };
    let (mut script, input) = match Script::read(&bytes) {
        Ok(read) => read,
        Err(problem) => {
            say(&format!("cannot run a workflow: {problem}"));
            process.leave_as(FAILED)
        }
    };
    drop(bytes);
    // Steps do not inherit these variables.
    for (name, value) in &script.variables {
        os::set_variable(name, value);
    }
    match script.output_file.as_deref().map(OutputFile::open).transpose() {
        Ok(file) => process.output_file = file,
        Err(problem) => {
            let _ = writeln!(io::stderr(), "{SPAWN_ERROR}: {problem}");
            pass_on(&Findings { start: Some(StartFault::Task), ..Findings::default() });
            process.leave_as(FAILED)
        }
    }
    let store = Store::known(script.store());
    let steps = std::mem::take(&mut script.steps);
    let mut runner = Runner {
        process,
        script,
        input,
        inherited,
        store,
        project: None,
        bubblewrap: None,
        findings: Findings::default(),
        fingerprint: None,
        check_output: Vec::new(),
        base: None,
        begun_proofs: 0,
        phase: None,
        is_silence_reported: false,
    };
    let until = runner.script.timeout.map(|timeout| runner.process.start_timeout(timeout));
    let result = runner.enter_worktree(until).and_then(|mut locked| {
        if let Some((tree, wanted)) = &mut locked
            && let Some(candidate) = tree.record.candidate.clone()
        {
            return runner.merge(tree, wanted, &candidate);
        }
        let outcome =
            runner.unchecked_work().map_or_else(|| runner.run_steps(&steps, until), Ok)?;
        let check = runner.script.check.as_ref();
        runner.set_phase(check.map(|check| Phase::Checking(check.of.check.name())));
        let result = match &mut locked {
            Some((tree, wanted)) => runner.check_in_tree(tree, wanted, &outcome, until),
            None => runner.check(&outcome, None),
        };
        result.inspect_err(|_| runner.note_unchecked_work(&outcome))
    });
    runner.set_phase(None);
    let end = result.err().unwrap_or(End::Exited(0));
    let warning = runner.process.output_file.take().and_then(|file| file.problem);
    pass_on(&Findings { warning, ..runner.findings });
    runner.process.leave_as(end)
}

/// Absent without guardians.
fn task_dir() -> Option<TaskDir> {
    Some(TaskDir::of_this_task(std::env::var_os(TASK_DIR)?.into()))
}

fn pass_on(findings: &Findings) {
    if let Some(directory) = task_dir().filter(|_| *findings != Findings::default())
        && let Err(error) = directory.note_findings(findings)
    {
        say(&format!("cannot pass on the results: {error}"));
    }
}

/// Writes to the task's standard error. The last lines are stored if the task fails.
fn say(words: &str) {
    // Fails if nobody reads the output.
    let _ = writeln!(io::stderr(), "{PREFIX}{words}");
}

/// How a check or a setup command has failed, if it has. An error is the end of a runner that was stopped.
fn failure_of(result: Result<StepResult, SpawnError>) -> Result<Option<CommandEnd>, End> {
    Ok(Some(match result.map(|result| result.end) {
        Ok(StepEnd::Exited(End::Exited(0))) => return Ok(None),
        Ok(StepEnd::Stopped(end)) => return Err(end),
        Ok(StepEnd::Exited(end)) => CommandEnd::of_exit(end.code()),
        Ok(StepEnd::TooLong(_)) => CommandEnd::TimedOut,
        Ok(StepEnd::Unkillable) => CommandEnd::Unkillable,
        Err(error) => CommandEnd::Unstarted(error.to_string()),
    }))
}

/// The result of all steps, for the completion contract.
struct StepsOutcome {
    /// When the first step started, in Unix seconds. An earlier attempt may have run it.
    started_at: f64,
    /// The number of processes that the steps left running.
    leftovers: u64,
    /// The standard output of the last step, if the contract looks at it.
    stdout: Vec<u8>,
    /// Present if that step is an agent with a check.
    turn: Option<Turn>,
}

struct Runner {
    process: RunnerProcess,
    script: Script,
    /// The standard input of every step that has none of its own.
    input: Option<Vec<u8>>,
    inherited: Vec<(OsString, OsString)>,
    store: Store,
    /// Absent without a prepared worktree.
    project: Option<Project>,
    /// Found at its first use.
    bubblewrap: Option<Bubblewrap>,
    findings: Findings,
    /// How the latest check in a worktree has failed.
    fingerprint: Option<Fingerprint>,
    /// The ends of the outputs of that check.
    check_output: Vec<Vec<u8>>,
    /// The commit that the work is compared with.
    base: Option<String>,
    /// How many attempts have begun the experiments on this work.
    begun_proofs: u32,
    phase: Option<Phase>,
    /// Whether the standard error already says that the store does not answer.
    is_silence_reported: bool,
}

impl Runner {
    /// Runs the steps that are not done. An error is the end of the runner.
    fn run_steps(
        &mut self,
        steps: &[ScriptStep],
        until: Option<Instant>,
    ) -> Result<StepsOutcome, End> {
        let started_at = SystemClock.now();
        let mut outcome = StepsOutcome { started_at, leftovers: 0, stdout: Vec::new(), turn: None };
        let mut first = 0;
        if self.script.is_workflow {
            let query = list_steps(self.script.task_id.clone());
            let begun = self.ask(|store| store.read(&query))?;
            let begun: Vec<BegunStep> = begun.iter().map(BegunStep::from).collect();
            first = workflow::next_step(&begun);
            outcome.started_at = begun.iter().map(|step| step.begun_at).fold(started_at, f64::min);
        }
        let mut done = Vec::new();
        for (index, step) in steps.iter().enumerate().skip(first) {
            let mut record = step.record(workflow::number(index), SystemClock.now());
            if self.script.is_workflow {
                if self.process.is_stopped() {
                    self.store_steps(done)?;
                    return Err(STOPPED);
                }
                done.push(record.clone());
                self.store_steps(std::mem::take(&mut done))?;
            }
            let input = self.input.as_deref();
            let mut command = self.command(Role::Task, index, &step.command, input);
            if let Some(project) = self.project.as_ref().filter(|_| step.is_agent) {
                // An agent can write to the tree's environment, and must not replace itself there.
                command.executable = project.users_program(command.program());
            }
            let result = self.run_step(&command, step, until)?;
            let end = match result.end {
                StepEnd::Exited(end) => end,
                StepEnd::Stopped(end) => return Err(end),
                StepEnd::TooLong(end) => {
                    record.problem = Some("it took too long".into());
                    end
                }
                StepEnd::Unkillable => {
                    say("its leftover processes cannot be killed");
                    FAILED
                }
            };
            record.ended_at = Some(SystemClock.now());
            record.exit_code = Some(end.code());
            outcome.leftovers += result.leftovers;
            if let Some(directory) = task_dir().filter(|_| result.leftovers > 0) {
                // Without the note, the task only lacks its mark.
                let _ = directory.note_leftovers(outcome.leftovers);
            }
            (outcome.stdout, outcome.turn) = (result.stdout, result.turn);
            if end != End::Exited(0) || record.problem.is_some() {
                // The exit code is enough for a task that is not a workflow.
                if self.script.is_workflow || record.problem.is_some() {
                    let _ = self.store_steps(vec![record]);
                }
                return Err(if end == End::Exited(0) { FAILED } else { end });
            }
            done.push(record);
        }
        if self.script.is_workflow {
            self.store_steps(done)?;
        }
        Ok(outcome)
    }

    fn run_step(
        &mut self,
        command: &TaskCommand,
        step: &ScriptStep,
        until: Option<Instant>,
    ) -> Result<StepResult, End> {
        let reads_stdout = self.script.contract.as_ref().is_some_and(Contract::reads_stdout);
        let limits = Limits {
            reads_answer: step.is_agent && self.script.check.is_some(),
            ..self.limits(until, if reads_stdout { LONGEST_JSON + 1 } else { 0 })
        };
        loop {
            let result = match step.is_command() {
                true => self.allowed(command.clone()).and_then(|it| self.process.run(&it, &limits)),
                false => self.process.run(command, &limits),
            };
            match result {
                Ok(result) => return Ok(result),
                Err(error) if error.is_resource_exhausted() => {
                    if self.process.pause(RESOURCES_PAUSE) {
                        return Err(STOPPED);
                    }
                }
                Err(error) => {
                    let _ = writeln!(io::stderr(), "{SPAWN_ERROR}: {error}");
                    self.findings.start = error.is_of_task().then_some(StartFault::Task);
                    let end = StepEnd::Exited(FAILED);
                    return Ok(StepResult {
                        end,
                        leftovers: 0,
                        stdout: Vec::new(),
                        tails: Vec::new(),
                        bytes: [0; 2],
                        turn: None,
                    });
                }
            }
        }
    }

    /// Applies the allow-list to a program that the submitter has chosen.
    fn allowed(&self, mut command: TaskCommand) -> Result<TaskCommand, SpawnError> {
        if let Some(check) = &self.script.paths {
            check.pin(&mut command)?;
            if let Some(project) = &self.project {
                let allowed =
                    command.executable.take().or_else(|| project.users_program(command.program()));
                command.executable = allowed.map(|program| project.installed_program(program));
            }
        }
        Ok(command)
    }

    fn limits(&self, until: Option<Instant>, kept_stdout: usize) -> Limits {
        let Script { limits: resources, grace, .. } = self.script;
        Limits {
            resources,
            until,
            grace,
            kept_stdout,
            kept_tails: 0,
            is_stdout_diverted: false,
            counts_bytes: false,
            reads_answer: false,
        }
    }

    /// Checks the completion contract. A violation is stored as a failed last step.
    fn check(&mut self, outcome: &StepsOutcome, tree: Option<&Tree>) -> Result<(), End> {
        self.unmet(outcome, tree)?.map_or(Ok(()), |unmet| self.fail_check(unmet))
    }

    fn unmet(&mut self, outcome: &StepsOutcome, tree: Option<&Tree>) -> Result<Option<Unmet>, End> {
        let Some(contract) = self.script.contract.take() else { return Ok(None) };
        match (self.check_files(&contract, outcome), self.script.check.clone()) {
            (Err(why), _) => Ok(Some(Unmet::Other(why))),
            (Ok(()), Some(check)) => self.run_check(&check, tree),
            (Ok(()), None) => Ok(None),
        }
    }

    /// Checks the files and the JSON output that the contract demands. The runner is in the task's directory, so relative
    /// paths start there.
    fn check_files(&mut self, contract: &Contract, outcome: &StepsOutcome) -> Result<(), String> {
        if contract.no_leftovers
            && let Some(why) = leftovers_in_words(outcome.leftovers)
        {
            return Err(why);
        }
        for file in &contract.files {
            contract.judge_file(file, artifact::look(Path::new(&file.path)), outcome.started_at)?;
        }
        let Some(json) = &contract.json else { return Ok(()) };
        let bytes = match &json.path {
            None => &outcome.stdout,
            Some(path) => {
                let expected = ExpectedFile { path: path.clone(), not_empty: false };
                contract.judge_file(
                    &expected,
                    artifact::look(Path::new(path)),
                    outcome.started_at,
                )?;
                &artifact::read(Path::new(path), LONGEST_JSON)
                    .map_err(|error| format!("{} cannot be read: {error}", json.subject()))?
            }
        };
        // PowerShell and Python's utf-8-sig begin a file with a byte order mark.
        let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
        let Some(text) = str::from_utf8(bytes).ok().filter(|_| self.script.has_results) else {
            return json.judge(bytes);
        };
        self.findings.results = Some(results::of_document(text).unwrap_or_default());
        json.judge(results::with_quoted_nan(text).as_bytes())
    }

    fn fail_check(&mut self, unmet: Unmet) -> Result<(), End> {
        let (now, problem) = (SystemClock.now(), unmet.to_string());
        self.findings.unmet = Some(unmet);
        self.store_steps(vec![StepRecord {
            step: workflow::number(workflow::MOST_STEPS),
            name: None,
            kind: CHECK.into(),
            begun_at: now,
            ended_at: Some(now),
            exit_code: Some(1),
            problem: Some(problem),
        }])?;
        Err(FAILED)
    }

    /// Stores steps. Fails if the task is already in another attempt.
    fn store_steps(&mut self, steps: Vec<StepRecord>) -> Result<(), End> {
        if steps.is_empty() {
            return Ok(());
        }
        let Script { task_id, attempt, .. } = &self.script;
        let attempt = Attempt { task_id: task_id.clone(), attempt: *attempt };
        let store = StoreSteps { attempt, steps };
        if self.ask(|open| open.write(&store))? {
            return Ok(());
        }
        say("the task is no longer in this attempt: the workflow ends here");
        Err(FAILED)
    }

    /// Asks the store until it answers. A stop of the task ends this too.
    fn ask<T>(
        &mut self,
        mut question: impl FnMut(&mut Store) -> Result<T, StoreError>,
    ) -> Result<T, End> {
        let mut pause = STORE_PAUSES.0;
        loop {
            // Connect anew each time, because a step may take hours.
            let error = match question(&mut self.store.another()) {
                Ok(answer) => {
                    self.is_silence_reported = false;
                    return Ok(answer);
                }
                Err(error) => error,
            };
            if let StoreError::Sql { .. }
            | StoreError::Corrupt { .. }
            | StoreError::NotADatabase { .. } = error
            {
                say(&error.to_string());
                return Err(FAILED);
            }
            if !std::mem::replace(&mut self.is_silence_reported, true) {
                say(&format!("cannot store the steps of the workflow yet: {error}"));
            }
            if self.process.pause(pause) {
                return Err(STOPPED);
            }
            pause = (pause * 2).min(STORE_PAUSES.1);
        }
    }
}
