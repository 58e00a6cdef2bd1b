//! Remembers which standing facts the user has been told, so that each is said once for a repository.
//!
//! A warning that prevents a loss, a needless payment or a false success of the task at hand does not belong here.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use leasehold::internal::preview::checkout_of;
use leasehold::types::TaskSettings;
use serde::Serialize;

use super::failure;
use crate::cli::args::store::StateOption;
use crate::cli::link::messages::digest;

/// Something that stays true from one command to the next. With other values it is another fact, which is said too.
#[derive(Serialize)]
pub(crate) enum Fact<'a> {
    /// A coding agent is queued as a plain command.
    AgentAsCommand,
    /// The branch that worktrees start from.
    Base(&'a str),
    /// A limit of the project, of an agent's settings or of this machine, in the words of whoever has found it.
    Caveat(&'a str),
    /// The rows of batches do not record their code outside git.
    CodeNotRecorded,
    /// Whether merged results have a check.
    Merging { is_checked: bool },
    /// A check runs outside a sandbox.
    NotIsolated,
    /// A list has at least this many bullets that are notes.
    Notes { batch: &'a str, count: usize },
    /// The Python tasks of a batch have no size.
    PythonThreads,
    /// A file is in no commit, and so in no worktree.
    Untracked(&'a str),
    /// A variable stays on the laptop.
    Variable(&'a str),
}

impl Fact<'_> {
    /// Facts with one subject replace each other, so a return to an earlier one is news again.
    fn subject(&self) -> String {
        match self {
            Fact::Base(_) => "base".into(),
            Fact::Merging { .. } => "merging".into(),
            _ => self.value(),
        }
    }

    fn value(&self) -> String {
        format!("{:.16}", digest(serde_json::json!(self).to_string()))
    }
}

/// The facts that we have already printed for a repository. Outside git, they are kept per directory.
pub(crate) struct Said {
    /// Without one, every fact is news.
    state_dir: Option<PathBuf>,
    directory: PathBuf,
    /// Git finds the repository, and most commands have no fact to look up.
    file: OnceLock<PathBuf>,
    is_dry_run: bool,
}

impl Said {
    pub(crate) fn at(state_dir: Option<PathBuf>, directory: &Path) -> Said {
        Said { state_dir, directory: directory.into(), file: OnceLock::new(), is_dry_run: false }
    }

    /// For the repository of a task.
    pub(crate) fn of(state: &StateOption, settings: &TaskSettings) -> Said {
        Said::at(state.directory().ok(), settings.cwd.as_deref().unwrap_or(".").as_ref())
    }

    /// A dry run shows the news, and leaves it for the real run.
    pub(crate) fn in_dry_run(self, is_dry_run: bool) -> Said {
        Said { is_dry_run, ..self }
    }

    /// Whether the caller has to say this fact. From now on it counts as said.
    pub(crate) fn is_news(&self, fact: Fact<'_>) -> bool {
        self.record(&[fact]).contains(&true)
    }

    /// Notes facts that the caller has said in its own way.
    pub(crate) fn remember<'a>(&self, facts: impl IntoIterator<Item = Fact<'a>>) {
        self.record(&Vec::from_iter(facts));
    }

    /// Prints a [`Fact::Caveat`] if it is news.
    pub(crate) fn warn_once(&self, caveat: &str) {
        if self.is_news(Fact::Caveat(caveat)) {
            failure::warn(caveat);
        }
    }

    /// As [`Said::is_news`], for the facts of several items. Returns the items that are news.
    pub(crate) fn news<'a, T>(
        &self,
        items: &'a [T],
        fact_of: impl Fn(&'a T) -> Fact<'a>,
    ) -> Vec<&'a T> {
        let are_news = self.record(&Vec::from_iter(items.iter().map(fact_of)));
        items.iter().zip(are_news).filter(|(_, is_news)| *is_news).map(|(item, _)| item).collect()
    }

    /// Returns for each fact whether it is news. A file that cannot be read or written only makes us repeat ourselves.
    fn record(&self, facts: &[Fact<'_>]) -> Vec<bool> {
        let Some(state_dir) = &self.state_dir else { return vec![true; facts.len()] };
        let file = self.file.get_or_init(|| {
            let root =
                checkout_of(&self.directory).map_or(self.directory.clone(), |(root, _)| root);
            state_dir.join("said").join(digest(root.as_os_str().as_encoded_bytes()))
        });
        let mut known = read(file).unwrap_or_default();
        let mut are_news = Vec::new();
        for fact in facts {
            let before = known.insert(fact.subject(), fact.value());
            are_news.push(before != Some(fact.value()));
        }
        if are_news.contains(&true) && !self.is_dry_run {
            let _ = write(file, &known);
        }
        are_news
    }
}

fn read(file: &Path) -> io::Result<BTreeMap<String, String>> {
    Ok(serde_json::from_slice(&fs::read(file)?)?)
}

fn write(file: &Path, known: &BTreeMap<String, String>) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(file.with_file_name(""))?;
    fs::write(file, serde_json::to_vec(known)?)
}
