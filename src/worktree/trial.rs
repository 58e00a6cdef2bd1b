//! The tree in which `init` tries a check.

mod breaking;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::disposable::is_disposable;
use super::git::fields;
use super::origin::find_origin;
use super::project::{Caveat, Needs, Project, Proposal, Role, own_variables};
use super::proof::faults::Fault;
use super::stage::Snapshot;
use super::tree::{Tree, Trees};
use super::{BASE, Request, Result, Start, WorktreeError, listed};
use crate::agents::{Surroundings, may_share_proc};
use crate::domain::contract::command_line;
use crate::domain::isolation::{Exposed, Isolation};
use crate::domain::run::Attempt;
use crate::isolation::{Bubblewrap, Isolated, Isolator, Tries};
use breaking::Broken;

/// A prepared tree in which a check can be tried. It is deleted with its branch when it is dropped.
pub struct Trial {
    tree: Option<Tree>,
    directory: PathBuf,
    project: Option<Project>,
}

impl Trial {
    /// Checks out `HEAD` of the repository of `directory`, for these command lines.
    fn open(
        state_dir: &Path,
        directory: &Path,
        commands: [&str; 2],
        isolation: Isolation,
        exposed: Exposed,
    ) -> Result<Trial, String> {
        let origin = find_origin(directory, None, None).map_err(|error| error.to_string())?;
        let request = Request {
            base_branch: String::new(),
            candidate: None,
            session: None,
            attempt: Attempt { task_id: String::new(), attempt: 0 },
            // So the next trial replaces the tree of one that was killed.
            tree_id: format!("init {}", origin.repository),
            host_id: String::new(),
            host: String::new(),
            stem: "init".into(),
            subject: String::new(),
            path: None,
            catch_up: None,
            has_base_task: false,
            start: Start {
                origin,
                earlier: None,
                may_start_over: true,
                sent_from: None,
                base_tip: None,
            },
        };
        let create = || {
            crate::process::disk::make_directory(state_dir)?;
            let trees = Trees::new(state_dir, "init");
            if let Ok(Some(old)) = Tree::wait_for(&trees.path(&request.tree_id)) {
                discard(old);
            }
            let tree = trees.open(request)?;
            let mut trial = Trial { directory: tree.directory(), tree: None, project: None };
            let tree = trial.tree.insert(tree);
            tree.populate(true, true)?;
            let needs = Needs {
                is_trusted: true,
                is_sandboxed: true,
                isolation,
                exposed,
                commands: commands.map(Into::into).into(),
                ..Needs::default()
            };
            let project = trial.project.insert(tree.project(own_variables(), needs, None)?);
            tree.furnish(project, false)?;
            project.is_installed = project.lends_packages();
            Ok::<_, WorktreeError>(trial)
        };
        create().map_err(|error| error.to_string())
    }

    /// The check, with the directory and the environment that it would have in a task, and the doubts about it.
    ///
    /// # Errors
    /// The dependencies cannot be copied.
    pub fn check(&mut self, argv: &[String]) -> Result<(Command, Vec<String>), String> {
        self.provide(None)?;
        let caveats = self.project.iter().flat_map(|it| it.caveats(Some(&command_line(argv)), ""));
        Ok((self.command(Role::Check, argv), caveats.map(Caveat::into_text).collect()))
    }

    fn provide(&mut self, setup: Option<&str>) -> Result<(), String> {
        let mut parts = self.tree.iter_mut().zip(&mut self.project);
        parts
            .try_for_each(|(tree, project)| tree.provide(project, setup))
            .map_err(|error| error.to_string())
    }

    fn command(&self, role: Role, argv: &[String]) -> Command {
        let variables =
            self.project.iter().flat_map(|project| project.variables(role, &command_line(argv)));
        let mut command = Command::new(argv.first().map_or("", String::as_str));
        command.args(argv.iter().skip(1)).current_dir(&self.directory);
        command.env_clear().envs(variables).env("PWD", &self.directory);
        let base = self.tree.iter().filter(|_| role == Role::Check);
        command.envs(base.map(|tree| (BASE, &tree.record.base)));
        command
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        self.tree.take().into_iter().for_each(discard);
    }
}

/// The tree was never marked as ready, so its commit only deletes it and its empty branch.
fn discard(mut tree: Tree) {
    if tree.commit().is_ok() {
        tree.remove(true);
        tree.forget_if_removed();
    }
}

/// Why checks cannot be isolated on this machine, with the remedy.
pub fn isolation_problem(level: Isolation) -> Option<String> {
    (level != Isolation::Off).then(|| isolator(Vec::new()).probe(level).err())?
}

fn isolator(queue: Vec<PathBuf>) -> Isolator {
    let here = Surroundings::own();
    Isolator { may_share_proc: may_share_proc(&here), path: here.path, queue }
}

/// A prepared tree whose commands are isolated as those of a merge would be, and whose code can be broken.
pub struct IsolatedTrial {
    /// The command that was returned last.
    isolated: Option<Isolated>,
    bubblewrap: Option<Bubblewrap>,
    /// That of the next check. It may change between the levels that are on.
    pub level: Isolation,
    exposed: Exposed,
    tries: Tries,
    broken: Broken,
    trial: Trial,
}

/// Whether a command has got past the start of its sandbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum SandboxStart {
    /// It has, or it had no sandbox.
    Started,
    /// The cause may be gone by now.
    TryAgain,
    /// The sandbox keeps failing.
    Failed,
}

impl IsolatedTrial {
    /// As [`Trial::new`].
    ///
    /// # Errors
    /// Why there can be no tree.
    pub fn new(
        state_dir: &Path,
        directory: &Path,
        commands: [&str; 2],
        level: Isolation,
        exposed: Exposed,
    ) -> Result<IsolatedTrial, String> {
        let mut trial = Trial::open(state_dir, directory, commands, level, exposed.clone())?;
        trial.provide(Some(commands[0]))?;
        let bubblewrap =
            (level != Isolation::Off).then(|| isolator(vec![state_dir.into()]).probe(level));
        Ok(IsolatedTrial {
            isolated: None,
            bubblewrap: bubblewrap.transpose()?,
            level,
            exposed,
            tries: Tries::default(),
            broken: Broken::default(),
            trial,
        })
    }

    /// As [`Trial::setup`].
    ///
    /// # Errors
    /// It cannot be isolated.
    pub fn setup(&mut self, argv: &[String]) -> Result<Command, String> {
        let role = if self.bubblewrap.is_some() { Role::Install } else { Role::Setup };
        self.isolate(self.trial.command(role, argv), Isolation::Files)
            .map_err(|error| error.to_string())
    }

    /// As [`Trial::check`].
    ///
    /// # Errors
    /// It cannot be isolated, or the dependencies cannot be copied.
    pub fn check(&mut self, argv: &[String]) -> Result<(Command, Vec<String>), String> {
        let (command, mut warnings) = self.trial.check(argv)?;
        // Without it, tests may pass on other settings, such as SQLite instead of the real database.
        let lacks_env = |tree: &Tree| {
            let file = Path::new(&tree.record.subdirectory).join(".env");
            tree.checkout().join(&file).is_file() && !tree.path.join(file).exists()
        };
        if self.trial.tree.as_ref().is_some_and(lacks_env) {
            warnings.push("a worktree lacks your .env; if the tests read it, list it in .worktreeinclude before you run `leasehold init`".into());
        }
        Ok((self.isolate(command, self.level).map_err(|error| error.to_string())?, warnings))
    }

    fn isolate(&mut self, plain: Command, level: Isolation) -> Result<Command> {
        let Trial { tree: Some(tree), project: Some(project), directory } = &self.trial else {
            return Ok(plain);
        };
        let Some(bubblewrap) = &self.bubblewrap else { return Ok(plain) };
        project.provide_caches()?;
        let argv = [plain.get_program()].into_iter().chain(plain.get_args()).map(OsString::from);
        let variables =
            plain.get_envs().filter_map(|(name, value)| Some((name.into(), value?.into())));
        let mut view = tree.view(Some(project))?;
        view.expose(&self.exposed, &own_variables());
        let isolated = bubblewrap.wrap(level, &view, argv, variables.collect(), &self.tries)?;
        let Isolated { argv, variables, .. } = self.isolated.insert(isolated);
        let mut command = Command::new(&argv[0]);
        command.args(&argv[1..]).env_clear().envs(&*variables).current_dir(directory);
        Ok(command)
    }

    /// Whether the sandbox of the last command has started. Call it when that has ended.
    ///
    /// # Errors
    /// That cannot be found out.
    pub fn start_of_sandbox(&mut self) -> Result<SandboxStart, String> {
        let has_started = self.isolated.as_ref().map_or(Ok(true), Isolated::has_started);
        if has_started.map_err(|error| error.to_string())? {
            self.tries = Tries::default();
            return Ok(SandboxStart::Started);
        }
        Ok(if self.tries.repeat() { SandboxStart::TryAgain } else { SandboxStart::Failed })
    }

    /// Names the files that the commands have left, and that each result would commit.
    pub fn leftovers(&self) -> Option<String> {
        let tree = self.trial.tree.as_ref()?;
        let new = Snapshot::take(&tree.path, &tree.record).ok()?;
        let added = new
            .git
            .run(["diff-index", "--cached", "-z", "--name-only", "--diff-filter=A", "HEAD"])
            .ok()?;
        let is_kept = |file: &&Path| {
            !file
                .ancestors()
                .any(|part| part.file_name().is_some() && is_disposable(&tree.path.join(part)))
        };
        listed(fields(&added).map(Path::new).filter(is_kept).map(Path::display))
    }

    /// Replaces the last fault by this one, in the code that a proposal tests. Returns one of its files, if any can take the fault.
    ///
    /// # Errors
    /// A file cannot be read or written.
    pub fn break_code(&mut self, of: &Proposal, fault: Fault) -> Result<Option<PathBuf>, String> {
        let Some(tree) = &self.trial.tree else { return Ok(None) };
        let directory = self.trial.directory.join(&of.directory);
        self.broken.plant(tree, &directory, of, fault).map_err(|error| error.to_string())
    }
}
