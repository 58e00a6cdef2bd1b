//! Writes the commit message of a result on the merged branch.

use indexmap::IndexSet;

use super::repository::Repository;
use crate::domain::merge::Work;
use crate::domain::title::{TASK_TRAILER, TRAILER, commit_message};
use crate::worktree::Result;

impl Repository {
    /// The message of a result's commit, up to our own trailers.
    pub(super) fn message_of(&self, work: &Work, credits: &str) -> Result<String> {
        let subject = self.subject_of(work)?;
        let subject = subject.as_ref().unwrap_or(&work.description.title);
        Ok(commit_message(subject, &work.description.answer, credits))
    }

    /// The sign-offs and the co-authors in the work's own commits, as trailers. A project may reject a commit without them.
    pub(super) fn credits(&self, work: &Work) -> Result<String> {
        let bases =
            IndexSet::<&str>::from_iter(work.earlier.iter().chain([work]).map(|it| &*it.base));
        let mut credits = IndexSet::new();
        for commit in self.log(&work.head, &Vec::from_iter(bases))? {
            let last = commit.message.trim_end().rsplit_once("\n\n").unwrap_or_default().1;
            let is_credit = |line: &&str| {
                let key = line.split_once(':').unwrap_or_default().0.to_lowercase();
                ["signed-off-by", "co-authored-by"].contains(&&*key) && !line.contains(TRAILER)
            };
            credits.extend(last.lines().filter(is_credit).map(|line| format!("{line}\n")));
        }
        Ok(credits.into_iter().collect())
    }

    /// The subject that its agent has proposed, or else that of the only commit in its first version, if the task made that itself.
    fn subject_of(&self, work: &Work) -> Result<Option<String>> {
        if work.description.subject.is_some() {
            return Ok(work.description.subject.clone());
        }
        let first = work.earlier.iter().find(|it| it.base != it.head).unwrap_or(work);
        Ok(match &self.log(&first.head, &[&first.base])?[..] {
            [only] if !only.message.contains(TASK_TRAILER) => {
                only.message.lines().next().map(Into::into)
            }
            _ => None,
        })
    }
}
