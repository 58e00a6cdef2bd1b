//! Takes a result out of the history of the merged branch, so that a discard leaves no trace.
//!
//! ```text
//! before    A───W───D───X───U      D is discarded, and U is a commit of the user
//! after     A───W───X'──U'
//! ```
//!
//! The commits before it keep their ids, so a pull request that has those still fits.

use super::ledger::{BASE, Target};
use super::repository::Repository;
use crate::domain::work::ids::WorkId;
use crate::worktree::Result;
use crate::worktree::commit::with_identity;

/// Arguments of `git rev-list` that select all references except our own.
pub const USERS_REFERENCES: [&str; 4] = [
    "--exclude=refs/heads/leasehold/*",
    "--exclude=refs/heads/leasehold-merged/*",
    "--exclude=refs/leasehold/*",
    "--glob=refs/*",
];

/// A box has few of the laptop's references. For each merged branch, one below this prefix names the last commit that they have.
pub const PUBLISHED: &str = "refs/leasehold/published/";

/// A merged branch without the discarded work.
pub(super) struct Erased {
    pub tip: String,
    /// The oldest commit that it lacks.
    pub first: String,
}

impl Repository {
    /// Whether a reference of the user has this commit, such as a branch that was pushed.
    pub(super) fn is_published(&self, commit: &str) -> Result<bool> {
        let of_laptop = format!("--glob={PUBLISHED}*");
        let list =
            [&["rev-list", "-1", commit, "--not", &of_laptop], &USERS_REFERENCES[..], &["--"]];
        Ok(self.git.text(list.concat())?.is_empty())
    }

    /// Returns `None` if the work must be reverted instead: its commits are published, or a later one does not apply without them.
    pub(super) fn erase(
        &self,
        target: &Target,
        tip: &str,
        tree_ids: &[&WorkId],
    ) -> Result<Option<Erased>> {
        let entries = target.entries.iter().filter(|entry| tree_ids.contains(&&entry.work.tree_id));
        // A rebase or a rebuild may have left several results in one commit.
        let own =
            entries.map(|entry| entry.commit.clone().filter(|commit| *commit == entry.change[1]));
        let dropped: Vec<String> = own.collect::<Option<_>>().unwrap_or_default();
        let Some(first) = dropped.first() else { return Ok(None) };
        if !target.lost_trailers.is_empty() || self.is_published(first)? {
            return Ok(None);
        }

        let mut onto = self.git.text(["rev-parse", "--verify", &format!("{first}^")])?;
        let later = self.ask(&[
            "rev-list",
            "--first-parent",
            "--reverse",
            "--parents",
            tip,
            "--not",
            first,
            "--",
        ])?;
        for line in later.lines() {
            let [commit, parent, ref others @ ..] = Vec::from_iter(line.split(' '))[..] else {
                return Ok(None);
            };
            if dropped.iter().any(|it| it == commit) {
                continue;
            }
            for other in others {
                if self.is_ancestor(first, other)? {
                    return Ok(None);
                }
            }
            let merged = self.apply_closely(&onto, parent, commit)?;
            if !merged.is_clean {
                return Ok(None);
            }
            onto = self.copy(commit, &merged.files, &[&[onto.as_str()], others].concat())?;
        }

        let files = self.files_of(&onto)?;
        let settled = self.settle_shared(target, tip, tree_ids, files.clone())?;
        if settled != files {
            let base = self.merge_base(&target.base, &onto)?;
            let message = format!(
                "Keep the changes that other results share\n\n{BASE}{}",
                base.as_deref().unwrap_or(&target.base)
            );
            onto = self.commit(&settled, &[&onto], &message)?;
        }
        Ok(Some(Erased { tip: onto, first: first.clone() }))
    }

    /// Commits other files on other parents, with the author and the message of `commit`.
    fn copy(&self, commit: &str, files: &str, parents: &[&str]) -> Result<String> {
        let format = "--format=%an%n%ae%n%aI%n%B";
        let text = self.git.text(["log", "-1", format, commit, "--"])?;
        let mut parts = text.splitn(4, '\n');
        let [name, email, date, message] = [(); 4].map(|()| parts.next().unwrap_or_default());
        let git = with_identity(self.git.clone())
            .variable("GIT_AUTHOR_NAME", name)
            .variable("GIT_AUTHOR_EMAIL", email)
            .variable("GIT_AUTHOR_DATE", date);
        let parents = parents.iter().flat_map(|parent| ["-p", parent]);
        git.text(["commit-tree", "--no-gpg-sign", "-m", message, files].into_iter().chain(parents))
    }
}
