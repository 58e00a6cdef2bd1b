//! Creates the commits of a merged branch for [`derive`](crate::domain::series::derive), and verifies the outcome.

use super::repository::{Merged, Repository};
use super::trailers::{BASE, REVERT, merge_trailer};
use crate::domain::series::{
    Applied, Builder, History, NewCommit, Series, Span, Step, Version, latest_versions,
};
use crate::domain::title::{TASK_TRAILER, commit_message};
use crate::domain::words::at_most;
use crate::domain::work::ids::CommitId;
use crate::worktree::commit::with_identity;
use crate::worktree::{Result, WorktreeError, listed};

/// Arguments of `git rev-list` that select all references except our own.
pub const USERS_REFERENCES: [&str; 4] = [
    "--exclude=refs/heads/leasehold/*",
    "--exclude=refs/heads/leasehold-merged/*",
    "--exclude=refs/leasehold/*",
    "--glob=refs/*",
];

/// A box cannot see what the laptop has pushed. So the laptop sends a reference below this prefix for each merged branch, which
/// names its last published commit.
pub const PUBLISHED: &str = "refs/leasehold/published/";

impl From<Merged> for Applied {
    fn from(merged: Merged) -> Applied {
        if merged.is_clean {
            Applied::Clean(merged.files)
        } else {
            Applied::Conflict(merged.conflicts())
        }
    }
}

impl Builder for Repository {
    type Error = WorktreeError;

    fn files_of(&self, commit: &CommitId) -> Result<String> {
        Repository::files_of(self, commit)
    }

    fn apply(&self, files: &str, step: &Step) -> Result<Applied> {
        Ok(Repository::apply(self, files, &step.from, &step.commit)?.into())
    }

    fn merge(&self, commit: &CommitId, base: &CommitId) -> Result<Applied> {
        Ok(Repository::merge(self, None, [commit, base])?.into())
    }

    fn history(&self, series: &Series, base: &CommitId) -> Result<History> {
        let is_rewritten = !self.is_ancestor(&series.base, base)?;
        let links = &series.branch.links;
        let Some(tip) = links.last().map(|link| &*link.commit) else {
            return Ok(History { is_rewritten, ..History::default() });
        };
        let unlisted =
            |listed: &str| links.iter().filter(|it| !listed.contains(&*it.commit)).count();
        let range = format!("{base}..{tip}");
        let behind = unlisted(&self.ask(&["rev-list", "--ancestry-path", &range, "--"])?);
        Ok(History {
            // The user may have merged the rewritten base into the merged branch, or rebased on it.
            is_rewritten: is_rewritten
                && (behind == links.len()
                    || self.is_ancestor(&series.base, tip)?
                        && self.is_ancestor(base, &series.base)?),
            in_base: unlisted(&self.ask(&["rev-list", "--first-parent", &range, "--"])?),
            published: unlisted(&self.unpublished(tip)?),
            behind,
        })
    }

    fn commit(
        &self,
        commit: &NewCommit<'_>,
        files: &str,
        parent: &CommitId,
        base: &CommitId,
    ) -> Result<CommitId> {
        match commit {
            NewCommit::Step(step) => self.commit_step(step, files, parent),
            NewCommit::Merge => {
                let message = format!("Merge the new commits of the base\n\n{BASE}{base}");
                Repository::commit(self, files, &[parent, base], &message).map(CommitId::new)
            }
            NewCommit::Update { adds, drops } => {
                let message = self.update_message(adds, drops, base)?;
                Repository::commit(self, files, &[parent], &message).map(CommitId::new)
            }
        }
    }
}

impl Repository {
    /// Lists the commits on the first-parent line of `tip` that no reference of the user has, such as a branch that was pushed.
    pub(super) fn unpublished(&self, tip: &str) -> Result<String> {
        let of_laptop = format!("--glob={PUBLISHED}*");
        let list = ["rev-list", "--first-parent", tip, "--not", &of_laptop];
        self.git.text([&list[..], &USERS_REFERENCES, &["--"]].concat())
    }

    pub(super) fn span(&self, from: &str, to: &str) -> Result<Span> {
        Ok(Span { before: self.files_of(from)?, after: self.files_of(to)? })
    }

    /// A step from a commit to these files. `text` is its message, up to the trailers that name its results.
    pub(super) fn new_step(
        &self,
        results: Vec<Version>,
        from: &CommitId,
        files: &str,
        text: &str,
    ) -> Result<Step> {
        self.step_with(results, &[from], files, text)
    }

    /// As [`Repository::new_step`]. With the head of its work as a second parent, it keeps the commits of that work.
    pub(super) fn step_with(
        &self,
        results: Vec<Version>,
        parents: &[&str],
        files: &str,
        text: &str,
    ) -> Result<Step> {
        let mut message = text.to_owned();
        message.extend(results.first().map(|first| format!("{TASK_TRAILER}{}\n", first.task)));
        message.extend(results.iter().map(merge_trailer));
        let commit = CommitId::new(self.commit(files, parents, message.trim_end())?);
        let own = self.span(parents[0], &commit)?;
        Ok(Step {
            from: CommitId::new(parents[0]),
            keeps_commits: parents.len() > 1,
            placed: own.clone(),
            results,
            commit,
            own,
            ..Step::default()
        })
    }

    fn commit_step(&self, step: &Step, files: &str, parent: &CommitId) -> Result<CommitId> {
        if *parent == step.from && files == step.own.after {
            return Ok(step.commit.clone());
        }
        let mut parents = vec![&**parent];
        // Keep the result's commits only if the branch contains their start. Otherwise they could bring back discarded work.
        if let Some(Version { head, .. }) = step.results.first().filter(|_| step.keeps_commits)
            && self.is_ancestor(&step.from, parent)?
            && !self.is_ancestor(head, parent)?
        {
            parents.push(head);
        }
        self.copy(&step.commit, files, &parents)
    }

    /// Commits other files on other parents, with the author and the message of `commit`.
    pub(super) fn copy(&self, commit: &str, files: &str, parents: &[&str]) -> Result<CommitId> {
        let text = self.ask(&["log", "-1", "--format=%an%n%ae%n%aI%n%B", commit, "--"])?;
        let mut parts = text.splitn(4, '\n');
        let [name, email, date, message] = [(); 4].map(|()| parts.next().unwrap_or_default());
        let git = with_identity(self.git.clone())?
            .variable("GIT_AUTHOR_NAME", name)
            .variable("GIT_AUTHOR_EMAIL", email)
            .variable("GIT_AUTHOR_DATE", date);
        self.commit_with(git, files, parents, message).map(CommitId::new)
    }

    fn update_message(&self, adds: &[&Step], drops: &[&Step], base: &str) -> Result<String> {
        let added = latest_versions(adds.iter().copied());
        let dropped = latest_versions(drops.iter().copied());
        let subject = match (adds, drops) {
            ([], [first, ..]) => format!("Revert \"{}\"", self.short_subject(first)?),
            ([first, ..], []) => format!("Reapply \"{}\"", self.short_subject(first)?),
            _ => "Update the merged results".into(),
        };
        let names = |versions: &[&Version]| listed(versions.iter().map(|it| &it.name));
        let mut body = String::new();
        body.extend(names(&dropped).map(|names| format!("This takes out {names}.\n")));
        body.extend(names(&added).map(|names| format!("This brings back {names}.\n")));
        let mut trailers =
            String::from_iter(dropped.iter().map(|it| format!("{REVERT}{}\n", it.work)));
        trailers.extend(added.into_iter().map(merge_trailer));
        Ok(commit_message(&subject, &body, &format!("{trailers}{BASE}{base}")))
    }

    fn short_subject(&self, step: &Step) -> Result<String> {
        Ok(at_most(&self.ask(&["log", "-1", "--format=%s", &step.commit, "--"])?, 62).to_string())
    }

    /// Verifies that the tip is the base plus the offered steps, and describes the first difference. For the steps that `is_new`
    /// selects, it also verifies that they change only their own lines.
    pub(super) fn fault_in(
        &self,
        series: &Series,
        is_new: impl Fn(&Step) -> bool,
    ) -> Result<Option<String>> {
        let Some(tip) = &series.tip else { return Ok(None) };
        if !self.is_ancestor(&series.base, tip)? {
            return Ok(Some(format!("it lacks the commit {:.10} of its base", series.base)));
        }
        let name = |step: &Step| {
            listed(step.results.iter().map(|it| &it.name))
                .unwrap_or_else(|| format!("{:.10}", step.commit))
        };
        let mut files = self.files_of(&series.base)?;
        for step in series.offered() {
            if step.placed.before != files {
                return Ok(Some(format!(
                    "it has changes before {} that no result has",
                    name(step)
                )));
            }
            files.clone_from(&step.placed.after);
        }
        if files != self.files_of(tip)? {
            let paths = listed(self.changed(&files, tip, &[])?).unwrap_or_default();
            return Ok(Some(format!("it has changes in {paths} that no result has")));
        }

        let moved = Vec::from_iter(series.offered().filter(|it| it.placed != it.own && is_new(it)));
        let deltas =
            self.deltas(&Vec::from_iter(moved.iter().flat_map(|it| [&it.placed, &it.own])))?;
        for (step, [placed, own]) in moved.iter().zip(deltas.as_chunks().0) {
            if let Some(paths) = listed(placed.excess_over(own)) {
                return Ok(Some(format!(
                    "{} would change lines in {paths} that are not its own",
                    name(step)
                )));
            }
        }
        Ok(None)
    }
}
