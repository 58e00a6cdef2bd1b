//! Commits what an attempt has left to the branch of its tree.

use std::fs;

use super::Result;
use super::diff::{MAX_READ_BYTES, compare, since};
use super::git::Git;
use super::links::make_relative;
use super::shared::remove_lock_in;
use super::stage::{Staged, stage};
use super::tree::{Record, Stage, Tree};
use crate::domain::title::{TASK_TRAILER, commit_message};
use crate::domain::worktree::Diff;
use crate::process::disk::found;

/// For a user who has not told git who they are.
const FALLBACK_IDENTITY: (&str, &str) = ("leasehold", "leasehold@localhost");

impl Tree {
    /// Commits all changes, and leaves the tree detached, so that the user can check the branch out. No process of the task may
    /// be left.
    pub(crate) fn commit(&mut self) -> Result<Diff> {
        if self.record.candidate.is_some() {
            self.record.stage = Stage::Creating;
            return self.save().and_then(|()| self.delete()).map(|()| Diff::default());
        }
        remove_lock_in(&self.record.common_dir);
        let (committed, branch) =
            (self.record.committed.take(), self.record.branch.clone().unwrap_or_default());
        let commit = match self.is_ready() {
            true => {
                let commit = self.commit_files()?;
                self.end_repair(commit)?
            }
            false => {
                if self.record.stage == Stage::Creating {
                    // It holds no work, and would keep its branch checked out.
                    self.delete()?;
                } else if self.record.stage == Stage::Ready {
                    self.unregister()?;
                }
                committed.clone().unwrap_or_else(|| self.record.head.clone())
            }
        };
        // Publishing it again would bring back a branch that the user has deleted.
        let mut range = None;
        if committed.as_ref() != Some(&commit) {
            let before = self.record.head.clone();
            let _repository = self.lock_repository();
            self.publish(&commit)?;
            // The work is on its branch by now, so an error must not fail the task. The diff then starts at the work's
            // base, so it may show code of others, or lack earlier turns.
            range = self.range_since(&before).unwrap_or_default();
            let ends_at_head = |[_, to]: &[String; 2]| *to == self.record.head;
            self.record.diff_base = range.clone().filter(ends_at_head).map(|[from, _]| from);
        }
        if let Some(stash) = self.record.stash.take() {
            let warnings = self
                .restore_stash(stash, &branch)
                .unwrap_or_else(|error| vec![format!("your stash has changed: {error}")]);
            self.record.warnings.extend(warnings);
        }
        let (git, record) = (self.repository_git(), &mut self.record);
        // The work is safe, also if its diff cannot be shown.
        let diff = match &range {
            Some([from, to]) => compare(&git, from, to, MAX_READ_BYTES),
            None => {
                since(&git, &record.base, record.diff_base.as_ref(), &record.head, MAX_READ_BYTES)
            }
        };
        let diff = diff
            .map_or_else(|_| Diff { is_truncated: true, ..Diff::default() }, |diff| diff.stored());
        (record.committed, record.stat) = (Some(commit), diff.stat);
        self.record.warnings.extend(self.overwritten());
        self.record.warnings.dedup();
        self.save()?;
        Ok(diff)
    }

    /// The ends of the stored diff, after an attempt that began at `before`. `None` means from the base of the work to its head.
    fn range_since(&self, before: &str) -> Result<Option<[String; 2]>> {
        let record = &self.record;
        let repository = self.repository_git();
        if record.sent_from.is_none() {
            return self.whole_change(&repository, before);
        }
        // Only the tree sees its base branch, and the submitter gets no commit outside the history of the work.
        let git = self.git().unwrap_or(repository.clone());
        match self.whole_change(&git, before)? {
            Some(range) if repository.is_ancestor(&range[0], &record.head)? => Ok(Some(range)),
            _ => Ok(None),
        }
    }

    /// Returns the commit that has the tree's files. Its parent is the tree's `HEAD`, on whichever branch the task left it.
    /// A merge that the task has begun gets its other parents too.
    fn commit_files(&mut self) -> Result<String> {
        self.remove_stale_locks();
        self.undo_check();
        let git = self.git()?;
        let Staged { mount_points, links, changes, .. } = stage(&git, &self.path, &self.record)?;
        for mount_point in mount_points {
            fs::remove_file(self.path.join(mount_point))?;
        }
        self.note_links(links)?;
        make_relative(&git, &self.path, &changes)?;
        let files = git.text(["write-tree"])?;
        let parent = git.resolve("HEAD^{commit}")?.unwrap_or_else(|| self.record.head.clone());
        let mut undone = self.uncommit_links(&git, &parent)?;
        let mut parent = if undone.is_some() { self.record.head.clone() } else { parent };
        let git_dir = self.record.git_dir(&self.path);
        let mut merged = found(fs::read_to_string(git_dir.join("MERGE_HEAD")))?.unwrap_or_default();
        if let Some(parents) = self.true_parents(&parent, &files)?.filter(|_| merged.is_empty()) {
            undone = Some(self.uncommit(&git, &parent)?);
            parent.clone_from(&parents[0]);
            merged = parents[1..].join("\n");
        }
        // The commit that a repair has merged stays a parent in any case, since it marks where the work's new base came in.
        let is_new = |id: &&str| {
            self.record.merging.as_ref().is_some_and(|merging| merging.onto == *id)
                || git.is_ancestor(id, &parent).is_ok_and(|is_merged| !is_merged)
        };
        let others: Vec<&str> = merged.lines().filter(is_new).flat_map(|id| ["-p", id]).collect();
        let start =
            self.record.merging.as_ref().map_or(&self.record.head, |merging| &merging.files);
        let [of_parent, of_start] = [&parent, start].map(|commit| format!("{commit}^{{tree}}"));
        let known = git.text(["rev-parse", &of_parent, &of_start])?;
        let is_unchanged = known.starts_with(&files);
        self.record.is_unchanged_attempt = known.ends_with(&files);
        let commit = if is_unchanged && others.is_empty() {
            parent
        } else {
            let message = self.record.message(&undone.unwrap_or_default());
            // Nobody is there to unlock a signing key.
            let commit = ["commit-tree", "--no-gpg-sign", "-p", &parent, "-m", &message, &files];
            with_identity(git.clone())?.text(commit.into_iter().chain(others))?
        };
        git.run(["update-ref", "--no-deref", "HEAD", &commit])?;
        for name in ["MERGE_HEAD", "MERGE_MSG", "MERGE_MODE"] {
            found(fs::remove_file(git_dir.join(name)))?;
        }
        Ok(commit)
    }

    /// Moves the task's branch back from its own commit `head`. Returns that commit's message.
    fn uncommit(&self, git: &Git, head: &str) -> Result<String> {
        let branch = format!("refs/heads/{}", self.record.branch.as_deref().unwrap_or_default());
        if git.resolve(&branch)?.as_deref() == Some(head) {
            git.run(["update-ref", &branch, &self.record.head, head])?;
        }
        git.text(["log", "--no-show-signature", "-1", "--format=%B", head, "--"])
    }

    /// A git that was killed leaves these files. Every git of this tree has ended, since its lock is held.
    pub(super) fn remove_stale_locks(&self) {
        for name in ["index.lock", "HEAD.lock"] {
            let _ = fs::remove_file(self.record.git_dir(&self.path).join(name));
        }
    }
}

impl Record {
    /// The message of an attempt's commit. `undone` has those of the task's own commits that it replaces.
    pub(super) fn message(&self, undone: &str) -> String {
        let Record { subject, answer, task_id, attempt, .. } = self;
        let trailers = format!("{TASK_TRAILER}{task_id}\nLeasehold-Attempt: {attempt}");
        commit_message(subject, &format!("{answer}\n\n{undone}"), &trailers)
    }
}

/// Gives git a name and an address where the user has configured none. git would make one up from the host's name.
pub(super) fn with_identity(mut git: Git) -> Result<Git> {
    let settings = git.settings()?;
    for role in ["author", "committer"] {
        let variable = |part: &str| format!("GIT_{role}_{part}").to_uppercase();
        let is_known = |part: &str| {
            let keys = [format!("user.{part}"), format!("{role}.{part}")];
            git.value_of(&variable(part)).is_some_and(|value| !value.is_empty())
                || settings
                    .iter()
                    .any(|(key, value)| keys.iter().any(|it| key == &**it) && !value.is_empty())
        };
        if !is_known("name") || !is_known("email") {
            let (name, email) = FALLBACK_IDENTITY;
            git = git.variable(variable("name"), name).variable(variable("email"), email);
        }
    }
    Ok(git)
}
