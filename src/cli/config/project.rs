//! `.leasehold.toml`: a project's defaults for editing agents, and the user's approval of it.

use std::fs::{self, DirBuilder};
use std::io::Write;
use std::num::NonZeroU32;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use leasehold::Spec;
use leasehold::internal::TaskSettingsExt;
use leasehold::internal::domain::decode::lookalike;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::nearest::hint;
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::spec::Words;
use leasehold::internal::preview::checkout_of;
use leasehold::internal::{Exposed, set_project_check};
use leasehold::types::{Isolation, Network, TaskSettings};
use regex_lite::Regex;
use toml::Value;

use super::file::{File, words_of};
use crate::cli::args::isolation::expose;
use crate::cli::args::shell::ShellOption;
use crate::cli::args::store::StateOption;
use crate::cli::link::messages::digest;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::{Fact, Said};
use crate::cli::user::{ProjectVersion, user};
use crate::view::merges::has_check;

pub(crate) const NAME: &str = ".leasehold.toml";
const KEYS: [&str; 12] = [
    "check",
    "setup",
    "isolate",
    "check_paths",
    "check_env",
    "prove",
    "parallel_checks",
    "network",
    "merge",
    "squash",
    "stack",
    "agent",
];

pub(crate) struct ProjectFile {
    file: File,
    /// How many levels the task's directory is below that of the file.
    depth: usize,
}

/// What a project's file says about merging results.
#[derive(Clone, Copy, Default)]
pub(crate) struct Merging {
    pub merge: bool,
    pub stack: bool,
}

impl Merging {
    /// Fills the fields that a task with a worktree leaves open. Returns whether it has set any.
    pub(crate) fn add_to(self, spec: &mut Spec) -> bool {
        let merges = self.merge && spec.merge.is_none();
        let may_stack =
            spec.merge != Some(false) && spec.squash != Some(false) && spec.base_task.is_none();
        let stacks = self.stack && spec.stack.is_none() && may_stack;
        spec.merge = spec.merge.or(merges.then_some(true));
        spec.stack = spec.stack.or(stacks.then_some(true));
        merges || stacks
    }
}

impl ProjectFile {
    /// The nearest file at or above a directory, with its depth. It is always that of the user's checkout, since agents write to trees.
    pub(crate) fn locate(directory: &Path) -> Option<(usize, PathBuf)> {
        let (root, subdirectory) = checkout_of(directory)?;
        let mut files =
            subdirectory.ancestors().map(|outer| root.join(outer).join(NAME)).enumerate();
        files.find(|(_, file)| match user().project_file(file) {
            ProjectVersion::OnDisk => file.symlink_metadata().is_ok(),
            ProjectVersion::Absent => false,
            ProjectVersion::Text(_) => true,
        })
    }

    pub(crate) fn find(directory: &Path) -> Result<Option<ProjectFile>, Failure> {
        let Some((depth, path)) = ProjectFile::locate(directory) else { return Ok(None) };
        let file = match user().project_file(&path) {
            ProjectVersion::Text(text) => File::of_text(path, text)?,
            _ if path.is_file() => File::read(path)?,
            _ => {
                let path = path.display();
                return Err(Failure::Refused(format!("{path} is not a file: remove it")));
            }
        };
        match file.settings.keys().find(|key| !KEYS.contains(&key.as_str())) {
            Some(key) => Err(file.error(
                &[key],
                format!("there is no setting {}: {}", excerpt(key), hint(key, KEYS.into_iter())),
            )),
            None => Ok(Some(ProjectFile { file, depth })),
        }
    }

    /// The defaults for an editing agent in a directory. They are empty without a file.
    pub(crate) fn defaults(
        directory: &Path,
        state_dir: impl FnOnce() -> Result<PathBuf, Failure>,
        shell: &ShellOption,
    ) -> Result<Spec, Failure> {
        let Some(project) = ProjectFile::find(directory)? else { return Ok(Spec::default()) };
        let spec = project.spec(shell)?;
        project.require_approval(&state_dir()?)?;
        Ok(spec)
    }

    /// Gives a command with a worktree the file's `merge`, `stack`, `squash` and isolation. The others are for agents. Only
    /// merging and what the sandbox exposes need approval.
    pub(crate) fn add_merge(
        spec: &mut Spec,
        state_dir: impl Fn() -> Result<PathBuf, Failure>,
    ) -> Result<(), Failure> {
        let has_worktree = spec.worktree == Some(true)
            || spec.base.is_some()
            || spec.base_task.is_some()
            || spec.setup.is_some();
        if has_worktree
            && spec.merge.is_none()
            && let Some(project) = ProjectFile::find(spec.cwd.as_deref().unwrap_or(".").as_ref())?
            && project.merging()?.add_to(spec)
        {
            project.require_approval(&state_dir()?)?;
        }
        let merges = spec.merge == Some(true) || spec.stack == Some(true);
        if (has_worktree || merges)
            && let Ok(Some(project)) =
                ProjectFile::find(spec.cwd.as_deref().unwrap_or(".").as_ref())
        {
            if merges {
                project.merging().unwrap_or_default().add_to(spec);
            }
            spec.squash = spec.squash.or(project.is_on("squash")?.then_some(true));
            let has_check =
                spec.check.is_some() || spec.contract.as_ref().is_some_and(|it| it.check.is_some());
            let level = project.isolation()?.filter(|level| has_check && *level != Isolation::Off);
            spec.isolate = spec.isolate.or(level);
            let exposed = project.exposed()?;
            if level.is_some() && exposed != Exposed::default() {
                project.require_approval(&state_dir()?)?;
                expose(spec, exposed);
            }
        }
        Ok(())
    }

    /// Gives a command with a worktree the setup of an approved file, in case its worker has no checkout to borrow from.
    pub(crate) fn set_up_clones(
        settings: &mut TaskSettings,
        state: &StateOption,
        shell: &ShellOption,
    ) {
        let find = |cwd: &String| {
            let project = ProjectFile::find(cwd.as_ref()).ok()??;
            project
                .is_approved(&state.directory().ok()?)
                .then(|| project.command("setup", shell).ok())??
        };
        let lacks_setup = settings.worktree.as_ref().is_some_and(|tree| tree.setup.is_none());
        let is_prepared = !settings.options.no_prepare;
        if let Some(setup) =
            settings.cwd.as_ref().filter(|_| lacks_setup && is_prepared).and_then(find)
        {
            settings.set_up_clones_with(setup.to_vec());
        }
    }

    /// The file of a directory, if it has a setup command.
    pub(crate) fn with_setup(directory: &Path) -> Option<ProjectFile> {
        ProjectFile::find(directory).ok()?.filter(|it| it.file.settings.contains_key("setup"))
    }

    /// If a worktree command lacks the project's check, returns the `--check` value to suggest.
    pub(crate) fn unused_check(settings: &TaskSettings) -> Option<String> {
        let applies =
            settings.worktree.is_some() && settings.agent.is_none() && !has_check(settings);
        let cwd = settings.cwd.as_ref().filter(|_| applies)?;
        let project = ProjectFile::find(cwd.as_ref()).ok()??;
        Some(match project.file.get(&["check"])? {
            Value::String(line) if project.depth == 0 && !line.trim().contains('\n') => {
                quoted(line.trim())
            }
            _ => "CMD".into(),
        })
    }

    pub(crate) fn merging(&self) -> Result<Merging, Failure> {
        let stack = self.is_on("stack")?;
        for key in ["merge", "squash"] {
            if stack && self.file.get(&[key]).is_some() && !self.is_on(key)? {
                return Err(self
                    .file
                    .error(&[key], format!("stack needs {key}: remove one of them")));
            }
        }
        Ok(Merging { merge: self.is_on("merge")?, stack })
    }

    /// The agent that `todo` uses.
    pub(crate) fn agent(&self) -> Result<Option<String>, Failure> {
        self.value("agent", "the name of an agent")
    }

    fn is_on(&self, key: &str) -> Result<bool, Failure> {
        match self.file.words(&[key])?.join(",").to_lowercase().as_str() {
            "true" | "yes" | "on" | "1" => Ok(true),
            "false" | "no" | "off" | "0" | "" => Ok(false),
            _ => Err(self.file.error(&[key], format!("{key} takes true or false"))),
        }
    }

    fn require_approval(&self, state_dir: &Path) -> Result<(), Failure> {
        if !self.is_approved(state_dir) {
            return Err(Failure::Refused(format!(
                "{} is new or has changed, and its commands would run outside the sandbox: review and approve it with `leasehold init`",
                user().path_for_user(self.path()).display()
            )));
        }
        Ok(())
    }

    pub(crate) fn path(&self) -> &Path {
        &self.file.path
    }

    pub(crate) fn text(&self) -> &str {
        &self.file.text
    }

    pub(crate) fn spec(&self, shell: &ShellOption) -> Result<Spec, Failure> {
        let mut spec = Spec::default();
        set_project_check(&mut spec, self.command("check", shell)?);
        spec.setup = self.command("setup", shell)?;
        let hosts =
            Some(self.file.words(&["network"])?.join(",")).filter(|hosts| !hosts.is_empty());
        let network =
            hosts.map(|hosts| hosts.parse().map_err(|why| self.file.error(&["network"], why)));
        spec.network = network.transpose()?.filter(|network| *network != Network::Off);
        spec.isolate = self.isolation()?;
        expose(&mut spec, self.exposed()?);
        spec.prove = self.file.get(&["prove"]).map(|_| self.is_on("prove")).transpose()?;
        spec.parallel_checks =
            self.value::<NonZeroU32>("parallel_checks", "a number from 1")?.map(NonZeroU32::get);
        self.merging()?.add_to(&mut spec);
        spec.squash = self.is_on("squash")?.then_some(true);
        Ok(spec)
    }

    fn isolation(&self) -> Result<Option<Isolation>, Failure> {
        self.value("isolate", "\"strict\", true, \"files\" or false")
    }

    /// The paths and the variables that are added to the level of isolation.
    pub(crate) fn exposed(&self) -> Result<Exposed, Failure> {
        let paths = self.file.words(&["check_paths"])?;
        let exposed = Exposed { paths, variables: self.file.words(&["check_env"])? };
        exposed.check().map_err(|why| self.file.error(&[why.setting], why.to_string()))?;
        Ok(exposed)
    }

    fn value<T: FromStr>(&self, key: &str, allowed: &str) -> Result<Option<T>, Failure> {
        let text = self.file.get(&[key]).map(|_| self.file.words(&[key])).transpose()?;
        let invalid = |_| self.file.error(&[key], format!("{key} takes {allowed}"));
        text.map(|words| words.join(",").parse().map_err(invalid)).transpose()
    }

    /// A command that runs in the directory of the file.
    fn command(&self, key: &str, shell: &ShellOption) -> Result<Option<Words>, Failure> {
        let invalid = || {
            self.file.error(
                &[key],
                format!("{key} takes one command line, such as \"make lint && make test\""),
            )
        };
        let line = match self.file.get(&[key]) {
            None => return Ok(None),
            Some(Value::String(line)) => line.trim().to_owned(),
            Some(list @ Value::Array(_)) => {
                // With a space in the program, a list of commands was meant.
                let words = words_of(list)
                    .filter(|words| words.first().is_some_and(|first| !first.contains(' ')));
                words
                    .ok_or_else(invalid)?
                    .iter()
                    .map(|word| quoted(word))
                    .collect::<Vec<_>>()
                    .join(" ")
            }
            Some(_) => return Err(invalid()),
        };
        if line.is_empty() {
            return Err(invalid());
        }
        let mut unquoted = line.split(['"', '\'']).step_by(2);
        if let Some(advice) = unquoted.find_map(lookalike) {
            let why = format!(
                "{key} has a character that the shell takes literally: {advice}, or quote it"
            );
            failure::say(&format!("warning: {}", self.file.error(&[key], why).words()));
        }
        // Otherwise only the last line could fail the command.
        let strict = if line.contains('\n') { "set -e; " } else { "" };
        let up = if self.depth > 0 {
            format!("cd {}; ", vec![".."; self.depth].join("/"))
        } else {
            String::new()
        };
        let argv = shell.command_line(&[format!("{strict}{up}{line}")]);
        Ok(Some(Words::Many(argv.map_err(|why| self.file.error(&[key], why.words()))?)))
    }

    /// The name of an approval stands for the place and the contents.
    fn approval(&self, state_dir: &Path) -> PathBuf {
        let path = self.path().as_os_str().as_encoded_bytes();
        state_dir.join("approved").join(digest([path, b"\0", self.text().as_bytes()].concat()))
    }

    pub(crate) fn is_approved(&self, state_dir: &Path) -> bool {
        user().has_approved(self.text(), &self.approval(state_dir))
    }

    /// Writes a new file, and approves it.
    pub(crate) fn create(directory: &Path, text: &str, state_dir: &Path) -> Result<(), Failure> {
        let path = directory.join(NAME);
        fs::File::create_new(&path).and_then(|mut file| file.write_all(text.as_bytes())).map_err(
            |error| Failure::Refused(format!("cannot write {}: {error}", path.display())),
        )?;
        ProjectFile::find(directory)?.iter().try_for_each(|written| written.approve(state_dir))
    }

    pub(crate) fn approve(&self, state_dir: &Path) -> Result<(), Failure> {
        let file = self.approval(state_dir);
        let created = DirBuilder::new().recursive(true).mode(0o700).create(file.with_file_name(""));
        created
            .and_then(|()| fs::write(&file, format!("{}\n", self.path().display())))
            .map_err(|error| Failure::Refused(format!("cannot write {}: {error}", file.display())))
    }
}

/// Says once for each repository that the checks of its agents could be isolated.
pub(crate) fn note_not_isolated(said: &Said) {
    if said.is_news(Fact::NotIsolated) {
        failure::say(&format!(
            "note: the check runs the agent's code with your privileges; to prevent that, use --isolate, or `isolate = \"strict\"` in {NAME}"
        ));
    }
}

/// Keeps a batch from taking the braces of a command for placeholders.
pub(crate) fn without_placeholders(command: Words) -> Words {
    let Ok(name) = Regex::new(r"(^|[^$])(\{[A-Za-z_][\w-]*\})") else { return command };
    Words::Many(
        command.to_vec().iter().map(|word| name.replace_all(word, "${1}{${2}}").into()).collect(),
    )
}
