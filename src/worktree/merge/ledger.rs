//! What a merged branch holds, according to the trailers of its own commits.

use super::repository::Repository;
use crate::domain::merge::{NOT_CHECKED, Work, merged_branch};
use crate::domain::worktree::DiffStat;
use crate::worktree::Result;
use crate::worktree::diff::between;

const MERGE: &str = "Leasehold-Merge: ";
pub(super) const REVERT: &str = "Leasehold-Revert: ";
/// The last commit of the base branch that was taken in.
pub(super) const BASE: &str = "Leasehold-Base: ";
/// Begins the reflog's message for a tip. The result of its checks follows.
pub(super) const CHECKED: &str = "leasehold: ";

/// A base branch and its merged branch.
#[derive(Debug, Clone)]
pub(crate) struct Target {
    pub base_branch: String,
    pub(super) base: String,
    /// The tip of the merged branch, unless it is missing or the base has all of its content.
    pub(super) tip: Option<String>,
    /// The commit of the base branch that `tip` is built on, if a rebase or a reset has dropped it.
    pub(super) lost_base: Option<String>,
    /// Oldest first. A session has an entry for each time that it was merged.
    pub(super) entries: Vec<Entry>,
}

#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub work: Work,
    /// The commits before and after its change.
    pub change: [String; 2],
}

pub(super) fn trailer(Work { name, tree_id, task_id, base, head, .. }: &Work) -> String {
    format!("{MERGE}{tree_id} {task_id} {base} {head} {name}\n")
}

fn work_of(line: &str) -> Option<Work> {
    let parts: Vec<String> = line.strip_prefix(MERGE)?.split(' ').map(str::to_owned).collect();
    let [tree_id, task_id, base, head, name] = parts.try_into().ok()?;
    (is_id(&base) && is_id(&head)).then(|| Work {
        name,
        tree_id,
        task_id,
        base,
        head,
        ..Work::default()
    })
}

fn is_id(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

impl Target {
    /// The latest version of a session's work that the merged branch holds.
    pub(super) fn held(&self, tree_id: &str) -> Option<&Work> {
        self.entries.iter().map(|entry| &entry.work).rfind(|work| work.tree_id == tree_id)
    }

    /// The id of the latest merged task of each session.
    pub(super) fn task_ids(&self) -> Vec<String> {
        let works = self.entries.iter().map(|entry| &entry.work);
        let latest = works.filter(|work| self.held(&work.tree_id) == Some(work));
        latest.map(|work| work.task_id.clone()).collect()
    }
}

impl Repository {
    /// `HEAD` stands in for a base that is no branch.
    pub(crate) fn target(&self, base_branch: &str) -> Result<Target> {
        let base = match self.branches.get(base_branch) {
            Some(branch) => branch.tip.clone(),
            None => self.git.text(["rev-parse", "--verify", "HEAD"])?,
        };
        let mut target = Target {
            base_branch: base_branch.into(),
            base: base.clone(),
            tip: None,
            lost_base: None,
            entries: Vec::new(),
        };
        let Some(tip) = self.branches.get(&merged_branch(base_branch)).map(|it| &it.tip) else {
            return Ok(target);
        };
        let log = |start: &str| {
            let log = ["log", "-z", "--first-parent", "--reverse", "--format=%H%n%B"];
            self.git.text(log.into_iter().chain([tip, "--not", &base, start, "--"]))
        };
        let mut commits = log(&base)?;
        let built_on = commits.lines().rev().find_map(|line| line.strip_prefix(BASE));
        if let Some(built_on) = built_on.filter(|it| is_id(it)).map(str::to_owned)
            && !self.git.is_ancestor(&built_on, &base)?
            // The user may have merged the rewritten base into it.
            && (!self.git.is_ancestor(&base, tip)? || self.git.is_ancestor(&base, &built_on)?)
        {
            commits = log(&built_on)?;
            target.lost_base = Some(built_on);
        }
        if self.holds(&base, target.lost_base.as_deref(), tip)? {
            return Ok(Target { lost_base: None, ..target });
        }
        for (commit, message) in commits.split('\0').filter_map(|text| text.split_once('\n')) {
            for tree_id in message.lines().filter_map(|line| line.strip_prefix(REVERT)) {
                target.entries.retain(|entry| entry.work.tree_id != tree_id);
            }
            let works: Vec<Work> = message.lines().filter_map(work_of).collect();
            let whole = (works.len() == 1).then(|| [format!("{commit}^"), commit.into()]);
            target.entries.extend(works.into_iter().map(|work| {
                let change =
                    whole.clone().unwrap_or_else(|| [work.base.clone(), work.head.clone()]);
                Entry { work, change }
            }));
        }
        Ok(Target { tip: Some(tip.clone()), ..target })
    }

    /// The result of the checks at the tip of a merged branch. `None` if somebody else has moved it there.
    pub(super) fn checked(&self, target: &Target) -> Result<Option<String>> {
        let Some(tip) = &target.tip else { return Ok(None) };
        let reference = format!("refs/heads/{}", merged_branch(&target.base_branch));
        let log = self.git.text(["log", "--walk-reflogs", "--format=%H %gs", &reference, "--"])?;
        let start = format!("{tip} {CHECKED}");
        Ok(log.lines().find_map(|line| line.strip_prefix(&start)).map(Into::into))
    }

    /// The result of a merged branch's checks, its size, and a warning if the base has moved on.
    pub(crate) fn summary(&self, target: &Target) -> Result<(String, DiffStat, Option<String>)> {
        let Target { base, base_branch, .. } = target;
        let tip = target.tip.as_ref().unwrap_or(base);
        let by_hand = || format!("{NOT_CHECKED} since it was changed by hand");
        let warning = if target.lost_base.is_some() {
            Some(format!("it has commits that {base_branch} has dropped"))
        } else if self.git.is_ancestor(base, tip)? {
            None
        } else if self.can_merge && !self.merge(None, [base, tip])?.is_clean {
            Some(format!("it conflicts with new commits of {base_branch}"))
        } else {
            Some(format!("it lacks new commits of {base_branch}"))
        };
        let stat = between(&self.git, base, tip, 0)?.decoded().stat;
        Ok((self.checked(target)?.unwrap_or_else(by_hand), stat, warning))
    }

    /// The commit that has taken work out of the history of `commit`, unless a later one has merged it again.
    pub(super) fn revert_of(&self, work: &Work, commit: &str) -> Result<Option<String>> {
        let range = format!("{}..{commit}", work.base);
        let log = self.ask(&[
            "log",
            "-z",
            "--topo-order",
            "--format=%H%n%B",
            "--grep",
            MERGE,
            "--grep",
            REVERT,
            &range,
            "--",
        ])?;
        let latest = log.split('\0').find(|text| text.contains(&work.tree_id));
        // The message of a squash may quote both.
        Ok(latest
            .filter(|text| !text.contains(MERGE))
            .and_then(|text| text.lines().next())
            .map(Into::into))
    }
}
