//! The branch of a tree: its name, and when it may move.
//!
//! Here a branch is only created under a free name, fast-forwarded, or deleted while it holds no work. Each change is a compare-and-swap.

use std::collections::HashMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

use super::Result;
use super::git::Git;
use super::tree::Tree;
use crate::domain::worktree::{BranchPlace, Worktree, branch_stem};
use crate::process::disk::children;

const PREFIX: &str = "leasehold";
/// A file in a git directory. It says that the branches are copied to a disk that ignores case.
pub const CASE_MARK: &str = "leasehold-ignores-case";
/// A list must not wait for a dead mount.
const LOCATE_TIMEOUT: Duration = Duration::from_secs(3);

/// The commit of each branch, and whether it is checked out.
type Branches = HashMap<String, (String, bool)>;

/// A branch that this tree has created.
struct Own {
    name: String,
    tip: String,
    /// Moving a branch that is checked out would change the user's checkout.
    is_checked_out: bool,
}

impl Tree {
    /// Finds the tree's branch or creates one, for an attempt. The user may have merged, deleted or extended it since the last one.
    pub(super) fn resume_branch(&mut self) -> Result<()> {
        let taken = branches(&self.repository_git())?;
        match self.own_branch(&taken)? {
            Some(Own { name, tip, is_checked_out: false }) => {
                (self.record.branch, self.record.head) = (Some(name), tip);
                Ok(())
            }
            own => self
                .create_branch(&own.map_or_else(|| self.record.head.clone(), |own| own.tip), taken),
        }
    }

    /// Makes `commit` part of a branch, unless the base already contains it. The tree's `HEAD` must be detached.
    pub(super) fn publish(&mut self, commit: &str) -> Result<()> {
        let (git, base) = (self.repository_git(), self.record.base.clone());
        let is_empty = git.is_ancestor(commit, &base)?;
        let taken = branches(&git)?;
        if let Some(Own { name, tip, is_checked_out }) = self.own_branch(&taken)? {
            self.record.branch = Some(name.clone());
            let (reference, holds_work) =
                (format!("refs/heads/{name}"), !git.is_ancestor(&tip, &base)?);
            if holds_work && (is_empty || git.is_ancestor(commit, &tip)?) {
                self.record.head = tip;
                return Ok(());
            }
            if !is_checked_out && (!holds_work || git.is_ancestor(&tip, commit)?) {
                // A git that was killed leaves this file.
                let _ = fs::remove_file(self.record.common_dir.join(format!("{reference}.lock")));
                if !is_empty {
                    git.run(["update-ref", "-m", &self.marker(), &reference, commit, &tip])?;
                    self.record.head = commit.into();
                    return Ok(());
                }
                git.run(["update-ref", "-d", &reference, &tip])?;
            }
        }
        if is_empty {
            (self.record.branch, self.record.head) = (None, base);
            return Ok(());
        }
        self.create_branch(commit, taken)
    }

    /// Creates a branch at `commit` under the first free name.
    fn create_branch(&mut self, commit: &str, mut taken: Branches) -> Result<()> {
        let git = self.repository_git();
        // Here git sees no conflict between `fix` and `Fix`, so tasks that start together take turns.
        let case_mark = fs::File::open(self.record.common_dir.join(CASE_MARK)).ok();
        let _ = case_mark.as_ref().map(fs::File::lock);
        if case_mark.is_some() {
            taken = branches(&git)?;
        }
        let stem = first_name(&self.record.stem, &taken);
        let mut number = 0;
        let name = loop {
            number += 1;
            let name = numbered(&stem, number);
            let reference = format!("refs/heads/{name}");
            match taken.get(&name) {
                // A process died after it had created this one.
                Some((tip, false)) if tip == commit && self.owns(&name)? => break name,
                _ if !is_free(&name, &taken, case_mark.is_some()) => continue,
                _ => {}
            }
            let create =
                ["update-ref", "--create-reflog", "-m", &self.marker(), &reference, commit, ""];
            let Err(error) = git.run(create) else { break name };
            taken = branches(&git)?;
            if !taken.contains_key(&name)
                && !self.record.common_dir.join(format!("{reference}.lock")).exists()
            {
                return Err(error);
            }
        };
        (self.record.branch, self.record.head) = (Some(name), commit.into());
        Ok(())
    }

    fn own_branch(&self, branches: &Branches) -> Result<Option<Own>> {
        let name = match &self.record.branch {
            Some(name) => Some(name.clone()),
            // A process may have died between creating a branch and recording it.
            None if self.record.committed.is_none() => self.unrecorded_branch(branches)?,
            None => None,
        };
        let Some((name, (tip, is_checked_out))) =
            name.and_then(|name| branches.get(&name).cloned().map(|found| (name, found)))
        else {
            return Ok(None);
        };
        let is_checked_out =
            is_checked_out || rebased_branches(&self.record.common_dir).contains_key(&name);
        Ok(self.owns(&name)?.then_some(Own { name, tip, is_checked_out }))
    }

    fn unrecorded_branch(&self, branches: &Branches) -> Result<Option<String>> {
        for (name, (tip, _)) in branches {
            if *tip == self.record.head && name.contains(&self.record.stem) && self.owns(name)? {
                return Ok(Some(name.clone()));
            }
        }
        Ok(None)
    }

    fn owns(&self, name: &str) -> Result<bool> {
        owns(&self.repository_git(), name, &self.record.tree_id)
    }

    fn marker(&self) -> String {
        marker(&self.record.tree_id)
    }
}

/// The name that a tree tries first.
fn first_name(stem: &str, taken: &Branches) -> String {
    // git cannot have both the branch `leasehold` and branches below it.
    let separator = if taken.contains_key(PREFIX) { '-' } else { '/' };
    format!("{PREFIX}{separator}{stem}")
}

fn numbered(first: &str, number: u32) -> String {
    if number == 1 { first.into() } else { format!("{first}-{number}") }
}

fn is_free(name: &str, taken: &Branches, ignores_case: bool) -> bool {
    let folder = format!("{name}/");
    !taken.keys().any(|other| {
        other == name || other.starts_with(&folder) || ignores_case && clash_by_case(name, other)
    })
}

/// If other work has the branch name that a new task would get, returns that name and the next free one. This blocks.
pub fn displaced_branch(directory: &str, name: &str, task_id: Option<&str>) -> Option<[String; 2]> {
    let git = Git::at(directory).timeout(LOCATE_TIMEOUT);
    let taken = branches(&git).ok().filter(|taken| !taken.is_empty())?;
    let ignores_case = git.common_dir().ok()?.join(CASE_MARK).exists();
    let first = first_name(&branch_stem(Some(name), ""), &taken);
    // A worker may have created the task's own branch already, or even deleted it again.
    let is_own = |name: &str| {
        taken.contains_key(name) && task_id.is_some_and(|id| owns(&git, name, id).unwrap_or(true))
    };
    let mut names = (1..).map(|number| numbered(&first, number));
    let next = names.find(|name| is_free(name, &taken, ignores_case) || is_own(name))?;
    (next != first).then_some([first, next])
}

/// Whether two references would share a file or a directory that they spell differently, on a disk that ignores case.
pub fn clash_by_case(one: &str, other: &str) -> bool {
    let first_difference = one.split('/').zip(other.split('/')).find(|(a, b)| a != b);
    first_difference.is_some_and(|(a, b)| a.to_lowercase() == b.to_lowercase())
}

/// Notes which of these committed branches are gone. The commit replaces a name that other work has got since.
pub(crate) fn locate_branches<'a>(trees: impl Iterator<Item = &'a mut Worktree>) {
    let mut known = HashMap::new();
    for tree in trees {
        let git = Git::at(&tree.repository).timeout(LOCATE_TIMEOUT);
        let all = known.entry(tree.repository.clone()).or_insert_with(|| branches(&git));
        let (Ok(all), Some(name)) = (all, &tree.branch) else { continue };
        match all.get(name) {
            Some((tip, _))
                if *tip == tree.head || owns(&git, name, &tree.tree_id).unwrap_or(true) =>
            {
                continue;
            }
            Some(_) => tree.branch = Some(tree.head.clone()),
            None => {}
        }
        tree.place = BranchPlace::Gone;
    }
}

/// The reflog goes with a deleted branch, so a new branch of the same name lacks the marker.
pub(super) fn owns(git: &Git, name: &str, tree_id: &str) -> Result<bool> {
    let reference = format!("refs/heads/{name}");
    let log = ["log", "--walk-reflogs", "--no-show-signature", "--format=%gs", &reference, "--"];
    Ok(git.text(log)?.lines().any(|message| message == marker(tree_id)))
}

pub(super) fn marker(tree_id: &str) -> String {
    format!("leasehold: task {tree_id}")
}

/// The branches that a rebase or a bisection will return to, each with its checkout. git lists those as not checked out.
pub(super) fn rebased_branches(common_dir: &Path) -> HashMap<String, String> {
    let mut branches = HashMap::new();
    for git_dir in children(&common_dir.join("worktrees")).into_iter().chain([common_dir.into()]) {
        for file in ["rebase-merge/head-name", "rebase-apply/head-name", "BISECT_START"] {
            // Nearly always, the file does not exist.
            let Ok(name) = fs::read_to_string(git_dir.join(file)) else { continue };
            let link = fs::read_to_string(git_dir.join("gitdir"));
            let dot_git = link.map_or(git_dir.clone(), |link| git_dir.join(link.trim_end()));
            let checkout = dot_git.parent().unwrap_or(&dot_git).to_string_lossy().into_owned();
            branches.insert(name.trim_end().trim_start_matches("refs/heads/").into(), checkout);
        }
    }
    branches
}

/// The branches whose names begin with `leasehold`.
fn branches(git: &Git) -> Result<Branches> {
    let format = "--format=%(refname:lstrip=2) %(objectname) %(if)%(worktreepath)%(then)used%(end)";
    let patterns = [format!("refs/heads/{PREFIX}"), format!("refs/heads/{PREFIX}-*")];
    let listed = git.text(["for-each-ref", format, &patterns[0], &patterns[1]])?;
    let branch = |line: &str| {
        let mut parts = line.split(' ');
        Some((parts.next()?.to_owned(), (parts.next()?.to_owned(), parts.next() == Some("used"))))
    };
    Ok(listed.lines().filter_map(branch).collect())
}

#[cfg(test)]
mod tests {
    use super::clash_by_case;

    #[test]
    fn names_clash_if_they_first_differ_only_in_case() {
        for (one, other, clashes) in [
            ("a/fix", "a/Fix", true),
            ("a/été", "a/Été", true),
            ("a/Topic/one", "a/topic/two", true),
            ("a/fix", "a/fix", false),
            ("a/fix", "a/Fix-2", false),
            ("a/fix", "b/Fix", false),
        ] {
            assert_eq!(clash_by_case(one, other), clashes, "{one} {other}");
        }
    }
}
