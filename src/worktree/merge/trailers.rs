//! The trailers in the commits of a merged branch, and a reader for those commits.
//!
//! The record says what the branch holds. Trailers tell people, and identify the commits that no record knows.

use super::repository::Repository;
use crate::domain::series::Version;
use crate::domain::title::TASK_TRAILER;
use crate::domain::work::ids::{CommitId, TaskId, WorkId};
use crate::worktree::Result;

pub(super) const MERGE: &str = "Leasehold-Merge: ";
pub(super) const REVERT: &str = "Leasehold-Revert: ";
/// The commit of the base that was taken in.
pub(super) const BASE: &str = "Leasehold-Base: ";
/// The commit of a held step whose conflict a repair resolves too.
pub(super) const RESOLVES: &str = "Leasehold-Resolves: ";
/// Releases before 0.12.0 marked a result whose check was replaced.
const UNCHECKED: &str = "Leasehold-Check: replaced";

pub(super) fn merge_trailer(Version { work, task, base, head, name, .. }: &Version) -> String {
    format!("{MERGE}{work} {task} {base} {head} {name}\n")
}

/// Whether a text can only be the id of an object, and so no option of git.
pub(super) fn is_id(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[derive(Debug, Clone, Default)]
pub(super) struct Commit {
    pub id: CommitId,
    /// The id of its tree object.
    pub files: String,
    pub parents: Vec<CommitId>,
    pub is_signed: bool,
    pub message: String,
}

impl Commit {
    /// Parses one entry of `git rev-list --header`.
    fn parse(text: &str) -> Commit {
        let (header, message) = text.split_once("\n\n").unwrap_or((text, ""));
        let values = |key| header.lines().filter_map(move |line| line.strip_prefix(key));
        let message = message.lines().map(|line| line.strip_prefix("    ").unwrap_or(line));
        Commit {
            id: CommitId::new(header.lines().next().unwrap_or_default()),
            files: values("tree ").collect(),
            parents: values("parent ").map(CommitId::new).collect(),
            is_signed: values("gpgsig").next().is_some(),
            message: Vec::from_iter(message).join("\n"),
        }
    }

    /// The values of a trailer. git's message of a squash quotes them with an indentation.
    pub fn trailers(&self, key: &'static str) -> impl Iterator<Item = &str> {
        self.message.lines().filter_map(move |line| line.trim().strip_prefix(key))
    }

    pub fn task(&self) -> Option<&str> {
        self.trailers(TASK_TRAILER).last()
    }

    /// The results that it says it brings.
    pub fn versions(&self) -> Vec<Version> {
        let version = |value: &str| {
            let [work, task, base, head, name] = Vec::from_iter(value.split(' '))[..] else {
                return None;
            };
            (is_id(base) && is_id(head)).then(|| Version {
                work: WorkId::new(work),
                task: TaskId::new(task),
                name: name.into(),
                base: CommitId::new(base),
                head: CommitId::new(head),
                is_unchecked: self.message.contains(UNCHECKED),
            })
        };
        self.trailers(MERGE).filter_map(version).collect()
    }
}

impl Repository {
    /// The commits on the first-parent line of `tip` that `others` lack. Oldest first.
    pub(super) fn log(&self, tip: &str, others: &[&str]) -> Result<Vec<Commit>> {
        let list = ["rev-list", "--header", "--first-parent", "--reverse", "--ignore-missing"];
        let listed = self.ask(&[&list[..], &[tip, "--not"], others, &["--"]].concat())?;
        Ok(listed.split_terminator('\0').map(Commit::parse).collect())
    }

    /// The commits of a merged branch in the history of `start` that have brought turns of this work, each with that turn. Oldest
    /// first, and without those that `base` has or a later commit has taken out.
    pub(super) fn turns_in(
        &self,
        start: &str,
        base: &str,
        work: &WorkId,
    ) -> Result<Vec<(Commit, Version)>> {
        let mut turns = Vec::new();
        for commit in self.log(start, &[base])? {
            if commit.trailers(REVERT).any(|id| *id == **work) {
                turns.clear();
            }
            let own = commit.versions().into_iter().filter(|version| version.work == *work);
            turns.extend(own.map(|version| (commit.clone(), version)));
        }
        Ok(turns)
    }
}
