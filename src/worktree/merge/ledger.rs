//! Reads the list of merged tasks from the commit trailers of a merged branch.

use std::collections::HashSet;
use std::rc::Rc;

use super::repository::Repository;
use crate::domain::merge::{Checked, Work, merged_branch};
use crate::domain::stored_text::MERGE_SUBJECT;
use crate::domain::title::TASK_TRAILER;
use crate::domain::work::ids::{CommitId, TaskId, WorkId};
use crate::worktree::Result;
use crate::worktree::diff::fork_point;

/// A box does not have the laptop's reflog. Instead these references, named `COMMIT/BASE`, record what a base had before each rebase.
pub const REBASED: &str = "refs/leasehold/rebased/";

pub(super) const MERGE: &str = "Leasehold-Merge: ";
pub(super) const REVERT: &str = "Leasehold-Revert: ";
/// The last commit of the base branch that was taken in.
pub(super) const BASE: &str = "Leasehold-Base: ";
/// Marks a result whose check was replaced, so that later merges do not run it.
pub(super) const UNCHECKED: &str = "Leasehold-Check: replaced";
/// Begins the reflog's message for a tip. The result of its checks follows.
pub(super) const CHECKED: &str = "leasehold: ";

/// A base branch and its merged branch.
#[derive(Debug, Clone)]
pub(crate) struct Target {
    pub base_branch: String,
    pub(super) base: CommitId,
    /// The tip of the merged branch, unless it is missing or the base has all of its content.
    pub(super) tip: Option<CommitId>,
    /// The commit of the base branch that `tip` is built on, if `tip` must be rebuilt: the base has dropped that commit, or has
    /// taken work that `tip` reverts. After a squash of a part of the merged branch, it is the end of that part.
    pub(super) lost_base: Option<CommitId>,
    /// Oldest first. A session has an entry for each time that it was merged.
    pub(super) entries: Vec<Entry>,
    /// The trailers that a rebase or an amend of the merged branch has removed.
    pub(super) lost_trailers: String,
    /// If the base branch is gone, the same for its last commit.
    pub(super) gone_base: Option<Box<Target>>,
}

#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub work: Work,
    /// The commits before and after its change.
    pub change: [String; 2],
    /// The commit with its trailer, unless that was lost.
    pub commit: Option<String>,
    pub is_unchecked: bool,
    /// Whether a release before 0.8.0 created the commit.
    pub is_legacy: bool,
}

pub(super) fn trailer(Work { name, tree_id, task_id, base, head, .. }: &Work) -> String {
    format!("{MERGE}{tree_id} {task_id} {base} {head} {name}\n")
}

fn work_of(line: &str) -> Option<Work> {
    let parts: Vec<String> = line.strip_prefix(MERGE)?.split(' ').map(str::to_owned).collect();
    let [tree_id, task_id, base, head, name] = parts.try_into().ok()?;
    (is_id(&base) && is_id(&head)).then(|| Work {
        name,
        tree_id: WorkId::new(tree_id),
        task_id: TaskId::new(task_id),
        base: CommitId::new(base),
        head: CommitId::new(head),
        ..Work::default()
    })
}

impl Entry {
    /// For work that has no merge commit of its own.
    pub fn of(work: Work) -> Entry {
        Entry {
            change: [work.base.to_string(), work.head.to_string()],
            work,
            commit: None,
            is_unchecked: false,
            is_legacy: false,
        }
    }
}

/// The merged entries and the reverted ones in a log.
pub(super) fn entries_in(commits: &str) -> (Vec<Entry>, Vec<Entry>) {
    let (mut merged, mut reverted) = (Vec::<Entry>::new(), Vec::new());
    for (commit, message) in commits.split('\0').filter_map(|text| text.split_once('\n')) {
        for tree_id in message.lines().filter_map(|line| line.strip_prefix(REVERT)) {
            reverted.extend(merged.extract_if(.., |entry| *entry.work.tree_id == *tree_id));
        }
        let mut entries: Vec<Entry> = message.lines().filter_map(work_of).map(Entry::of).collect();
        entries.iter_mut().for_each(|entry| entry.commit = Some(commit.into()));
        let is_result = message.contains(TASK_TRAILER) || message.starts_with(MERGE_SUBJECT);
        if let ([only], true) = (&mut entries[..], is_result) {
            only.is_unchecked = message.contains(UNCHECKED);
            only.is_legacy = !message.contains(TASK_TRAILER);
            only.change = [format!("{commit}^"), commit.into()];
        }
        merged.extend(entries);
    }
    (merged, reverted)
}

fn is_id(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

impl Target {
    /// The latest version of a session's work that the merged branch holds.
    pub(super) fn held(&self, tree_id: &WorkId) -> Option<&Work> {
        self.entries.iter().map(|entry| &entry.work).rfind(|work| work.tree_id == *tree_id)
    }

    /// The entries of all merged versions of a session's work.
    pub(super) fn entries_of(&self, tree_id: &WorkId) -> Vec<Entry> {
        self.entries.iter().filter(|entry| entry.work.tree_id == *tree_id).cloned().collect()
    }

    /// The latest merged work of each session.
    pub(super) fn works(&self) -> impl Iterator<Item = &Work> {
        let works = self.entries.iter().map(|entry| &entry.work);
        works.filter(|work| self.held(&work.tree_id) == Some(work))
    }

    pub(super) fn task_ids(&self) -> Vec<String> {
        self.works().map(|work| work.task_id.to_string()).collect()
    }
}

impl Repository {
    /// Whether [`Repository::target`] has a commit to compare with.
    pub(super) fn has_base(&self, base_branch: &str) -> Result<bool> {
        Ok(self.branches.contains_key(base_branch) || self.has("HEAD")?)
    }

    /// Reads what the merged branch of a base holds. Uses `HEAD` if the base is not a branch.
    pub(crate) fn target(&self, base_branch: &str) -> Result<Target> {
        if let Some(branch) = self.branches.get(base_branch) {
            return self.target_at(base_branch, branch.tip.clone());
        }
        let head = CommitId::new(self.git.text(["rev-parse", "--verify", "HEAD"])?);
        let mut target = self.target_at(base_branch, head)?;
        if let Some(last) = self.last_checked_out(base_branch)? {
            target.gone_base = Some(Box::new(self.target_at(base_branch, last)?));
        }
        Ok(target)
    }

    /// The commit at which the checkout has last left a branch. Its own reflog is deleted with it, but that of `HEAD` stays.
    fn last_checked_out(&self, branch: &str) -> Result<Option<CommitId>> {
        let moves =
            self.ask(&["log", "--walk-reflogs", "-1000", "--format=%H %gs", "HEAD", "--"])?;
        let leaving = format!("checkout: moving from {branch} to ");
        let mut entries = moves.lines().filter_map(|line| line.split_once(' '));
        let before = entries.find(|(_, what)| what.starts_with(&leaving)).and(entries.next());
        Ok(before.map(|(commit, _)| CommitId::new(commit)))
    }

    fn target_at(&self, base_branch: &str, base: CommitId) -> Result<Target> {
        let empty = Target {
            base_branch: base_branch.into(),
            base: base.clone(),
            tip: None,
            lost_base: None,
            entries: Vec::new(),
            lost_trailers: String::new(),
            gone_base: None,
        };
        let Some(tip) = self.branches.get(&merged_branch(base_branch)).map(|it| &it.tip) else {
            return Ok(empty);
        };
        let mut target = Target { tip: Some(tip.clone()), ..empty.clone() };

        let mut commits = self.log(tip, [&base, &base])?;
        let built_on = self.built_on(tip, &commits)?;
        if let Some(built_on) = &built_on
            && self.has_dropped(&base, built_on, tip)?
        {
            commits = self.log(tip, [&base, built_on])?;
            target.lost_base = Some(built_on.clone());
        }
        let (entries, reverted) = entries_in(&commits);
        target.entries = entries;
        for entry in reverted {
            // Its revert would now undo work that the user has taken.
            if self.is_ancestor_if_present(&entry.work.head, &base)? {
                target.lost_base.clone_from(&built_on);
            }
        }
        if self.holds(&base, target.lost_base.as_deref(), tip)? {
            return Ok(empty);
        }
        if let Some(part) = self.squashed_part(&target, tip, &commits)? {
            target.entries = entries_in(&self.log(tip, [&base, &part])?).0;
            target.lost_base = Some(part);
        }
        self.add_lost_entries(&mut target, tip)?;
        if target.lost_base.is_none() && self.has_rebased_entry(&target)? {
            target.lost_base = Some(CommitId::new(fork_point(&self.git, &base, tip)?));
        }
        self.remove_undone_entries(&mut target, tip)?;
        Ok(target)
    }

    /// The last commit of the base that the merged branch has taken in, by the trailers in its log.
    fn built_on(&self, tip: &str, commits: &str) -> Result<Option<CommitId>> {
        match commits.lines().rev().find_map(|line| line.strip_prefix(BASE)) {
            Some(id) if is_id(id) && self.is_ancestor_if_present(id, tip)? => {
                Ok(Some(CommitId::new(id)))
            }
            _ => Ok(None),
        }
    }

    /// Whether the base has dropped the commit that the merged branch is built on.
    ///
    /// ```text
    /// main     A───B'        B was amended, or dropped in a rebase
    ///           \
    /// merged     B───W       `git merge` would bring B back
    /// ```
    fn has_dropped(&self, base: &str, built_on: &str, tip: &str) -> Result<bool> {
        if self.is_ancestor(built_on, base)? {
            return Ok(false);
        }
        // The user may have merged the rewritten base into the merged branch.
        Ok(!self.is_ancestor(base, tip)? || self.is_ancestor(base, built_on)?)
    }

    /// Adds the results whose trailers a rebase or an amend of the merged branch has removed. Our last own tip still has them.
    fn add_lost_entries(&self, target: &mut Target, tip: &CommitId) -> Result<()> {
        let own = self.checked_tips(&target.base_branch)?.into_iter().next().map(|(own, _)| own);
        let Some(own) = own.filter(|own| own != tip) else { return Ok(()) };
        let mut lost = Vec::new();
        for Entry { work, .. } in entries_in(&self.log(&own, [&target.base, &target.base])?).0 {
            if target.held(&work.tree_id).is_none() && !self.lacks(tip, &work)? {
                lost.push(work);
            }
        }
        target.lost_trailers = lost.iter().map(trailer).collect();
        target.entries.extend(lost.into_iter().map(Entry::of));
        Ok(())
    }

    fn has_rebased_entry(&self, target: &Target) -> Result<bool> {
        for entry in &target.entries {
            if self.was_rebased(target, entry)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Removes the results that a later commit of the merged branch has undone, such as a revert by hand.
    fn remove_undone_entries(&self, target: &mut Target, tip: &str) -> Result<()> {
        let history = self.history(&target.base, tip)?;
        let is_edited_again = |file: &String| history.get(file).is_none_or(|edits| edits.len() > 1);
        let mut undone = Vec::new();
        for work @ Work { base, head, .. } in target.works() {
            let files = self.unless_gone(&[base, head], self.changed(base, head, &[]))?;
            if files.is_some_and(|files| files.iter().all(is_edited_again))
                && self.lacks(tip, work)?
            {
                undone.push(work.tree_id.clone());
            }
        }
        target.entries.retain(|entry| !undone.contains(&entry.work.tree_id));
        Ok(())
    }

    /// The id and the message of each commit on the first-parent line of `tip` that `others` lack. Oldest first.
    pub(super) fn log(&self, tip: &str, others: [&str; 2]) -> Result<Rc<str>> {
        let log = ["log", "-z", "--first-parent", "--reverse", "--format=%H%n%B", tip, "--not"];
        self.ask(&[&log[..], &others, &["--"]].concat())
    }

    /// Whether the base branch had the commit of an entry until a rebase. Only its reflog tells a dropped commit from a new one.
    pub(super) fn was_rebased(&self, target: &Target, entry: &Entry) -> Result<bool> {
        let Some(commit) = &entry.commit else { return Ok(false) };
        let log = self.reflog(&target.base_branch, &["-100", "--format=%H %gs"])?;
        let rebases =
            log.lines().zip(log.lines().skip(1)).filter(|(new, _)| new.contains(" (finish): "));
        let pattern = format!("{REBASED}*/{}", target.base_branch);
        let mirrored = self.ask(&["for-each-ref", "--format=%(objectname)", &pattern])?;
        let old_tips = rebases.filter_map(|(_, old)| old.split(' ').next()).chain(mirrored.lines());
        let old_tips = Vec::from_iter(old_tips);
        if old_tips.is_empty() {
            return Ok(false);
        }
        let list = ["rev-list", "--ignore-missing"];
        let lost = self.ask(&[&list, &old_tips[..], &["--not", &target.base, "--"]].concat())?;
        Ok(lost.contains(commit))
    }

    /// The reflog of a branch, newest first. It is empty if there is no such branch.
    fn reflog(&self, branch: &str, options: &[&str]) -> Result<Rc<str>> {
        if !self.branches.contains_key(branch) {
            return Ok(Rc::default());
        }
        let reference = format!("refs/heads/{branch}");
        self.ask(&[&["log", "--walk-reflogs"], options, &[&reference, "--"]].concat())
    }

    /// The entries that the work had in the last merged branch that held it.
    pub(super) fn last_entries(&self, work: &Work) -> Result<Vec<Entry>> {
        let mut entries = self.last_offered(work)?;
        entries.retain(|entry| entry.work.tree_id == work.tree_id);
        Ok(entries)
    }

    /// As [`Repository::last_entries`], including the entries of other work.
    pub(super) fn last_offered(&self, Work { merged_tip, base, .. }: &Work) -> Result<Vec<Entry>> {
        let Some(tip) = merged_tip else { return Ok(Vec::new()) };
        let log = self.unless_gone(&[tip, base], self.log(tip, [base, base]))?;
        Ok(entries_in(&log.unwrap_or_default()).0)
    }

    /// The latest commit of a merged branch whose content the base has got since it was last taken in.
    fn squashed_part(
        &self,
        Target { base, lost_base, .. }: &Target,
        tip: &str,
        commits: &str,
    ) -> Result<Option<CommitId>> {
        if self.is_ancestor(base, tip)? {
            return Ok(None);
        }
        for (commit, message) in commits.rsplit('\0').filter_map(|text| text.split_once('\n')) {
            if message.contains(MERGE) && self.holds(base, lost_base.as_deref(), commit)? {
                return Ok(Some(CommitId::new(commit)));
            }
        }
        Ok(None)
    }

    /// The commits to which merges have moved a merged branch, each with the result of its checks. Newest first.
    fn checked_tips(&self, base_branch: &str) -> Result<Vec<(CommitId, Checked)>> {
        let log = self.reflog(&merged_branch(base_branch), &["--format=%H %gs"])?;
        let tip = |line: &str| {
            let (id, text) = line.split_once(' ')?;
            Some((CommitId::new(id), Checked::parse(text.strip_prefix(CHECKED)?)))
        };
        Ok(log.lines().filter_map(tip).collect())
    }

    /// Whether the merged branch has a repair from before 0.8.0. Those exist only in merge commits, which a rebase drops.
    pub(super) fn has_legacy_repair(&self, target: &Target) -> Result<bool> {
        for Entry { change: [before, after], is_legacy, .. } in &target.entries {
            if *is_legacy && self.has_edited_merge(before, after)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether a discard has ever reverted the work. A merged branch that became empty has that only in its reflog.
    pub(super) fn was_taken_out(&self, target: &Target, work: &Work) -> Result<bool> {
        let trailer = format!("--grep={REVERT}{}", work.tree_id);
        let options = ["-1", "--format=%H", &trailer];
        Ok(!self.reflog(&merged_branch(&target.base_branch), &options)?.is_empty())
    }

    /// The result of the checks at the tip of a merged branch. `None` if somebody else has moved it there.
    pub(super) fn checked(&self, target: &Target) -> Result<Option<Checked>> {
        let Some(tip) = &target.tip else { return Ok(None) };
        let mut tips = self.checked_tips(&target.base_branch)?.into_iter();
        Ok(tips.find(|(id, _)| id == tip).map(|(_, checked)| checked))
    }

    /// The task ids in the trailers of all commits since this Unix time, on any branch.
    pub(crate) fn committed_tasks(&self, since: f64) -> Result<HashSet<String>> {
        let (since, grep) = (format!("--max-age={since:.0}"), format!("--grep={TASK_TRAILER}"));
        let log = self.ask(&["log", "--all", "--format=%B", &since, &grep, "--"])?;
        let ids = log.lines().filter_map(|line| line.trim().strip_prefix(TASK_TRAILER));
        Ok(ids.map(Into::into).collect())
    }

    /// The commits with our trailers that `commit` has got since the work began. Newest first.
    fn trailers_since(&self, work: &Work, commit: &str) -> Result<Rc<str>> {
        let log =
            ["log", "-z", "--topo-order", "--format=%H%n%B", "--grep", MERGE, "--grep", REVERT];
        self.ask(&[&log[..], &[&format!("{}..{commit}", work.base), "--"]].concat())
    }

    /// The latest version of the work that the history of `commit` names. Trailers survive a rebase and an amend, and git's
    /// message of a squash quotes them.
    pub(super) fn version_in(&self, work: &Work, commit: &str) -> Result<Option<Work>> {
        let log = self.trailers_since(work, commit)?;
        let own = |text: &str| {
            text.lines()
                .filter_map(|line| work_of(line.trim()))
                .find(|it| it.tree_id == work.tree_id)
        };
        let latest = log.split('\0').find_map(|text| Some((own(text)?, text)));
        // A squash that also quotes its revert may never have had it.
        Ok(latest
            .filter(|(_, text)| !text.contains(&format!("{REVERT}{}", work.tree_id)))
            .map(|(version, _)| version))
    }

    /// The commit that has taken work out of the history of `commit`, unless a later one has merged it again.
    pub(super) fn revert_of(&self, work: &Work, commit: &str) -> Result<Option<String>> {
        let log = self.trailers_since(work, commit)?;
        let latest = log.split('\0').find(|text| text.contains(&*work.tree_id));
        // The message of a squash may quote both.
        Ok(latest
            .filter(|text| !text.contains(MERGE))
            .and_then(|text| text.lines().next())
            .map(Into::into))
    }
}
