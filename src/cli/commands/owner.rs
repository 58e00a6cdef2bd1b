//! Applies the rules of `add`, `agent` and `edit` to requests. The directory and the environment are those of this process.

use std::collections::BTreeSet;

use leasehold::client::NewBatch;
use leasehold::internal::domain::agent_options::Access;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::spec::Words;
use leasehold::internal::environment::{Environment, Snapshot, Variables};
use leasehold::internal::preview;
use leasehold::internal::process::machine_lock::LockDir;
use leasehold::{Config, Draft, NewTask, Patch, Queue, Spec};

use crate::cli::args::each::plan::{Plan, program_of};
use crate::cli::args::settings::absolute;
use crate::cli::args::shell::ShellOption;
use crate::cli::args::store::StateOption;
use crate::cli::args::submitter::{Admission, check, shell, this_directory, traced};
use crate::cli::args::{agent_kinds, editor, environment, limits};
use crate::cli::commands::agent;
use crate::cli::config::project::{NAME, ProjectFile};
use crate::cli::output::failure::Failure;
use crate::cli::web;
use crate::server::{self, AgentRules, Answer, Owner, Problem, Settings};

/// The settings of a server whose only client is the user who runs it.
pub(super) fn settings(
    admission: Admission,
    state: StateOption,
    locks: Option<LockDir>,
    own_kinds: BTreeSet<String>,
) -> Result<Settings, Failure> {
    let (state_dir, allow, clients) = (state.directory()?, Default::default(), Default::default());
    let access = server::Access::ephemeral(&state_dir)?;
    let usual = web::settings(&admission.url, state_dir, locks, &allow, &clients, access)?;
    Ok(Settings {
        queue: Config { own_kinds, ..admission.config.clone() },
        agents: AgentRules { access: Some(Access::Full), warnings, ..usual.agents },
        owner: Some(Box::new(CommandLine(admission, state))),
        ..usual
    })
}

struct CommandLine(Admission, StateOption);

impl Owner for CommandLine {
    fn task(&self, mut spec: Spec) -> Answer<NewTask> {
        complete(&mut spec)?;
        add_project_defaults(&mut spec, &self.1, false)?;
        let task = self.marked(spec.try_into()?);
        let (program, settings) = (program_of(&task), &task.settings);
        self.check(&task.app.action_kind, program, settings).map_err(invalid("command"))?;
        self.0.warn_if_missing(program, settings);
        Ok(task)
    }

    fn has_check(&self, directory: &str) -> Answer<bool> {
        let defaults = ProjectFile::defaults(
            directory.as_ref(),
            || self.1.directory(),
            &ShellOption::default(),
        );
        Ok(defaults.map_err(invalid("agent"))?.check.is_some())
    }

    fn is_installed(&self, agent: &str) -> bool {
        self.check(agent, "", &TaskSettings { shell: shell(), ..TaskSettings::default() }).is_ok()
    }

    fn template(&self, spec: &mut Spec) -> Answer<Option<String>> {
        let directory = spec.cwd.take_if(|cwd| cwd.contains('{'));
        complete(spec)?;
        if directory.is_none() {
            add_project_defaults(spec, &self.1, true)?;
        }
        Ok(directory)
    }

    fn batch(
        &self,
        mut batch: NewBatch,
        directory: Option<&str>,
    ) -> Answer<(NewBatch, Vec<NewTask>)> {
        batch.template = limits::of_kind(self.marked(batch.template));
        let kind = batch.template.app.action_kind.clone();
        let check = |program: &str, settings: &_| self.check(&kind, program, settings);
        let plan = Plan::of_batch(batch, directory, &check).map_err(invalid("command"))?;
        agent::check_batch(&plan, directory.is_some()).map_err(invalid("agent"))?;
        Ok((plan.batch, plan.limited))
    }

    fn resolve(&self, patch: &mut Patch) -> Answer<()> {
        resolve(patch)
    }

    fn check(&self, draft: &Draft) -> Answer<()> {
        editor::check_changes(draft).map_err(invalid("command"))
    }

    fn save_environment(&self, queue: &Queue, tasks: &mut [NewTask]) -> Answer<Vec<Snapshot>> {
        let mut saved: Vec<(Environment, Snapshot)> = Vec::new();
        for NewTask { settings, .. } in tasks {
            let captured = environment::capture(queue, settings).map_err(invalid("env"))?;
            let Some(captured) = captured else { continue };
            // Each snapshot holds a descriptor, so tasks share one where they can.
            let same = saved.iter().find(|(known, _)| *known == captured);
            settings.snapshot = same.map(|(_, snapshot)| snapshot.path());
            if settings.snapshot.is_none() {
                let snapshot = environment::attach(queue, &self.1, captured.clone(), settings);
                saved.push((captured, snapshot.map_err(invalid("env"))?));
            }
        }
        Ok(saved.into_iter().map(|(_, snapshot)| snapshot).collect())
    }

    fn variables(&self) -> Variables {
        environment::caller()
    }
}

impl CommandLine {
    fn marked(&self, mut task: NewTask) -> NewTask {
        task.settings.shell = shell();
        traced(self.0.mark(task))
    }

    /// Refuses a program that could not start. On a shared store the queue applies the allow-list instead.
    fn check(&self, kind: &str, program: &str, settings: &TaskSettings) -> Result<(), Failure> {
        let program = agent_kinds::find(kind).map_or(program, |(kind, _)| kind.command[0].as_str());
        if self.0.is_private() && !program.is_empty() { check(program, settings) } else { Ok(()) }
    }
}

fn warnings(task: &NewTask) -> Vec<String> {
    let unused = ProjectFile::unused_check(&task.settings)
        .map(|_| format!("the check in {NAME} applies only to agents, so this task has none"));
    agent::warnings(task)
        .into_iter()
        .chain(preview::warnings(&task.settings))
        .chain(unused)
        .collect()
}

/// Resolves a relative directory, and chooses the shell of command lines.
fn resolve(spec: &mut Spec) -> Answer<()> {
    let cwd = spec.cwd.as_deref().map(|cwd| absolute("cwd", cwd));
    spec.cwd = cwd.transpose().map_err(invalid("cwd"))?;
    for (field, command) in [
        ("command", &mut spec.command),
        ("retry_command", &mut spec.retry_command),
        ("check", &mut spec.check),
        ("setup", &mut spec.setup),
    ] {
        if let Some(Words::One(line)) = command
            && !line.trim().is_empty()
        {
            let argv = ShellOption::default().reader().read(line).map_err(invalid(field))?;
            *command = Some(Words::Many(argv));
        }
    }
    Ok(())
}

fn complete(spec: &mut Spec) -> Answer<()> {
    resolve(spec)?;
    if spec.cwd.is_none() {
        spec.cwd = this_directory().map_err(invalid("cwd"))?;
    }
    Ok(())
}

fn add_project_defaults(spec: &mut Spec, state: &StateOption, is_batch: bool) -> Answer<()> {
    if spec.agent.is_none() {
        return ProjectFile::add_merge(spec, || state.directory()).map_err(invalid("merge"));
    }
    spec.access.get_or_insert(Access::Edit);
    agent::add_defaults(spec, state, &ShellOption::default(), is_batch).map_err(invalid("agent"))
}

/// Keeps advice such as `leasehold init`, which this client can follow.
fn invalid(field: &'static str) -> impl Fn(Failure) -> Problem {
    move |failure| {
        let mut problem = Problem::invalid_task(field, "");
        problem.detail = failure.words();
        problem
    }
}
