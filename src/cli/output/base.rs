//! Says which code new tasks start from.

use std::path::PathBuf;

use leasehold::Queue;
use leasehold::internal::domain::words::plural;
use leasehold::internal::domain::worktree::Origin;
use leasehold::internal::{listed_names, merged_branches};

use super::once::{Fact, Said};
use super::{failure, out};
use crate::cli::uncommitted::Uncommitted;
use crate::cli::user::{LeftBehind, user};

/// The code in the worktrees of new tasks.
pub(crate) struct Base {
    origin: Origin,
    /// For stacked work, how many merged results the user has not taken.
    untaken: Option<usize>,
    /// Such as `your uncommitted changes to a.py`.
    missing: Option<String>,
}

impl Base {
    /// `inputs` are the files that the command has read, which need no commit.
    pub(crate) fn new(origin: Origin, inputs: &[PathBuf], said: &Said) -> Base {
        let missing = match user().left_behind() {
            Some(laptop) => left_on(&laptop, said),
            None if origin.has_uncommitted => {
                let files = Uncommitted::read(origin.repository.as_ref(), inputs);
                worth_naming(files.as_ref().ok(), said)
            }
            None => None,
        };
        Base { origin, untaken: None, missing }
    }

    /// Adds the results that these new stacked tasks build on.
    pub(crate) async fn stacked(self, queue: &Queue, new_ids: &[impl AsRef<str>]) -> Base {
        let branches = merged_branches(queue).await.unwrap_or_default();
        let own = branches.iter().find(|branch| branch.base_branch == self.origin.name);
        // A quick worker may have merged the new tasks already.
        let is_new = |id: &str| new_ids.iter().any(|new| new.as_ref() == id);
        let results = own.iter().flat_map(|branch| &branch.results);
        let untaken = results.filter(|result| !is_new(&result.task)).count();
        Base { untaken: Some(untaken), ..self }
    }

    /// Such as `main, with the 2 results that you have not taken`.
    pub(crate) fn in_words(&self) -> String {
        let Origin { name, commit, .. } = &self.origin;
        let code = match self.untaken {
            None => format!("{name} ({commit:.7})"),
            Some(0) => name.clone(),
            Some(1) => format!("{name}, with the result that you have not taken"),
            Some(count) => {
                format!("{name}, with the {} that you have not taken", plural(count, "result"))
            }
        };
        match (&self.missing, self.untaken) {
            (None, _) => code,
            (Some(missing), Some(1..)) => format!("{code}, but without {missing}"),
            (Some(missing), _) => format!("{code}, without {missing}"),
        }
    }

    /// Prints a line, unless the tasks simply start from the same branch as the last ones.
    pub(crate) fn say(&self, said: &Said) {
        let is_new_branch = out::is_terminal() && said.is_news(Fact::Base(&self.origin.name));
        let words = format!("the worktree starts from {}", self.in_words());
        if self.missing.is_some() {
            failure::warn(&words);
        } else if is_new_branch || self.untaken > Some(0) {
            failure::say(&words);
        }
    }
}

/// The changes that a box has not got, if they are worth a word.
pub(crate) fn left_on(laptop: &LeftBehind, said: &Said) -> Option<String> {
    if laptop.has_uncommitted { worth_naming(laptop.uncommitted.as_ref(), said) } else { None }
}

/// An edit is named every time, since the task would work on old code. Scratch files stay for weeks, so each is named once.
/// `files` is absent if git has failed, or a laptop has not sent the names.
fn worth_naming(files: Option<&Uncommitted>, said: &Said) -> Option<String> {
    let Some(files) = files else { return Some("your uncommitted changes".into()) };
    let untracked = said.news(&files.untracked, |path| Fact::Untracked(path));
    let names = listed_names(&Vec::from_iter(files.changed.iter().chain(untracked)))?;
    Some(format!("your uncommitted changes to {names}"))
}
