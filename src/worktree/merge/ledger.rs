//! Reads the list of merged tasks from the commit trailers of a merged branch.

use std::collections::HashSet;
use std::rc::Rc;

use super::repository::Repository;
use crate::domain::compat::stored_text::MERGE_SUBJECT;
use crate::domain::describe::quoted;
use crate::domain::merge::{Checked, Work, merged_branch};
use crate::domain::title::TASK_TRAILER;
use crate::domain::worktree::DiffStat;
use crate::worktree::Result;
use crate::worktree::diff::{between, fork_point};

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
    pub(super) base: String,
    /// The tip of the merged branch, unless it is missing or the base has all of its content.
    pub(super) tip: Option<String>,
    /// The commit of the base branch that `tip` is built on, if `tip` must be rebuilt: the base has dropped that commit, or has
    /// taken work that `tip` reverts. After a squash of a part of the merged branch, it is the end of that part.
    pub(super) lost_base: Option<String>,
    /// Oldest first. A session has an entry for each time that it was merged.
    pub(super) entries: Vec<Entry>,
    /// The trailers that a rebase or an amend of the merged branch has removed.
    pub(super) lost_trailers: String,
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
        tree_id,
        task_id,
        base,
        head,
        ..Work::default()
    })
}

impl Entry {
    /// For work that has no merge commit of its own.
    pub fn of(work: Work) -> Entry {
        Entry {
            change: [work.base.clone(), work.head.clone()],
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
            reverted.extend(merged.extract_if(.., |entry| entry.work.tree_id == tree_id));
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
    pub(super) fn held(&self, tree_id: &str) -> Option<&Work> {
        self.entries.iter().map(|entry| &entry.work).rfind(|work| work.tree_id == tree_id)
    }

    /// The latest merged work of each session.
    pub(super) fn works(&self) -> impl Iterator<Item = &Work> {
        let works = self.entries.iter().map(|entry| &entry.work);
        works.filter(|work| self.held(&work.tree_id) == Some(work))
    }

    pub(super) fn task_ids(&self) -> Vec<String> {
        self.works().map(|work| work.task_id.clone()).collect()
    }
}

impl Repository {
    /// Uses `HEAD` if the base is not a branch.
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
            lost_trailers: String::new(),
        };
        let Some(tip) = self.branches.get(&merged_branch(base_branch)).map(|it| &it.tip) else {
            return Ok(target);
        };
        let log = |tip: &str, start: &str| self.log(tip, [&base, start]);
        let mut commits = log(tip, &base)?;
        let built_on = commits.lines().rev().find_map(|line| line.strip_prefix(BASE));
        let built_on =
            built_on.filter(|it| is_id(it) && self.git.is_ancestor(it, tip).unwrap_or(false));
        let built_on = built_on.map(str::to_owned);
        if let Some(built_on) = &built_on
            && !self.git.is_ancestor(built_on, &base)?
            // The user may have merged the rewritten base into it.
            && (!self.git.is_ancestor(&base, tip)? || self.git.is_ancestor(&base, built_on)?)
        {
            commits = log(tip, built_on)?;
            target.lost_base = Some(built_on.clone());
        }
        let reverted;
        (target.entries, reverted) = entries_in(&commits);
        if reverted.iter().any(|it| self.git.is_ancestor(&it.work.head, &base).unwrap_or(false)) {
            target.lost_base = built_on;
        }
        if self.holds(&base, target.lost_base.as_deref(), tip)? {
            return Ok(Target { lost_base: None, entries: Vec::new(), ..target });
        }
        if let Some(part) = self.squashed_part(&target, tip, &commits)? {
            target.entries = entries_in(&log(tip, &part)?).0;
            target.lost_base = Some(part);
        }
        let own = self.checked_tips(base_branch)?.into_iter().next().map(|(own, _)| own);
        if let Some(own) = own.as_ref().filter(|own| *own != tip) {
            let mut lost = entries_in(&log(own, &base)?).0;
            lost.retain(|it| target.held(&it.work.tree_id).is_none() && !self.lacks(tip, &it.work));
            target.lost_trailers = lost.iter().map(|entry| trailer(&entry.work)).collect();
            target.entries.extend(lost.into_iter().map(|entry| Entry::of(entry.work)));
        }
        if target.lost_base.is_none()
            && target.entries.iter().any(|it| self.was_rebased(&target, it))
        {
            target.lost_base = Some(fork_point(&self.git, &base, tip)?);
        }
        // A later commit may have undone a result, such as a revert by hand.
        let history = self.history(&base, tip)?;
        let is_edited_again = |file: &String| history.get(file).is_none_or(|edits| edits.len() > 1);
        let undone = target.works().filter(|work| {
            self.changed(&work.base, &work.head, &[])
                .is_ok_and(|files| files.iter().all(is_edited_again))
                && self.lacks(tip, work)
        });
        let undone: Vec<String> = undone.map(|work| work.tree_id.clone()).collect();
        target.entries.retain(|entry| !undone.contains(&entry.work.tree_id));
        Ok(Target { tip: Some(tip.clone()), ..target })
    }

    /// The id and the message of each commit on the first-parent line of `tip` that `others` lack. Oldest first.
    pub(super) fn log(&self, tip: &str, others: [&str; 2]) -> Result<Rc<str>> {
        let log = ["log", "-z", "--first-parent", "--reverse", "--format=%H%n%B", tip, "--not"];
        self.ask(&[&log[..], &others, &["--"]].concat())
    }

    /// Whether the base branch had the commit of an entry until a rebase. Only its reflog tells a dropped commit from a new one.
    pub(super) fn was_rebased(
        &self,
        Target { base, base_branch, .. }: &Target,
        entry: &Entry,
    ) -> bool {
        let reference = format!("refs/heads/{base_branch}");
        let log = self
            .ask(&["log", "--walk-reflogs", "-100", "--format=%H %gs", &reference, "--"])
            .unwrap_or_default();
        let rebases =
            log.lines().zip(log.lines().skip(1)).filter(|(new, _)| new.contains(" (finish): "));
        let pattern = format!("{REBASED}*/{base_branch}");
        let mirrored =
            self.ask(&["for-each-ref", "--format=%(objectname)", &pattern]).unwrap_or_default();
        let tips = rebases.filter_map(|(_, old)| old.split(' ').next()).chain(mirrored.lines());
        let tips = Vec::from_iter(tips);
        let lost = || self.ask(&[&["rev-list"], &tips[..], &["--not", base, "--"]].concat());
        !tips.is_empty()
            && entry.commit.as_ref().is_some_and(|id| lost().is_ok_and(|lost| lost.contains(id)))
    }

    /// The entries that the work had in the last merged branch that held it.
    pub(super) fn last_entries(&self, work: &Work) -> Vec<Entry> {
        let mut entries = self.last_offered(work);
        entries.retain(|entry| entry.work.tree_id == work.tree_id);
        entries
    }

    /// As [`Repository::last_entries`], including the entries of other work.
    pub(super) fn last_offered(&self, Work { merged_tip, base, .. }: &Work) -> Vec<Entry> {
        let log = merged_tip
            .as_ref()
            .and_then(|tip| self.log(tip, [base, base]).ok())
            .unwrap_or_default();
        entries_in(&log).0
    }

    /// The latest commit of a merged branch whose content the base has got since it was last taken in.
    fn squashed_part(
        &self,
        Target { base, lost_base, .. }: &Target,
        tip: &str,
        commits: &str,
    ) -> Result<Option<String>> {
        if self.git.is_ancestor(base, tip)? {
            return Ok(None);
        }
        for (commit, message) in commits.rsplit('\0').filter_map(|text| text.split_once('\n')) {
            if message.contains(MERGE) && self.holds(base, lost_base.as_deref(), commit)? {
                return Ok(Some(commit.into()));
            }
        }
        Ok(None)
    }

    /// The commits to which merges have moved a merged branch, each with the result of its checks. Newest first.
    fn checked_tips(&self, base_branch: &str) -> Result<Vec<(String, Checked)>> {
        let reference = format!("refs/heads/{}", merged_branch(base_branch));
        let log = self.ask(&["log", "--walk-reflogs", "--format=%H %gs", &reference, "--"])?;
        let entries = log.lines().filter_map(|line| line.split_once(' '));
        Ok(entries
            .filter_map(|(id, text)| Some((id.into(), Checked::parse(text.strip_prefix(CHECKED)?))))
            .collect())
    }

    /// Whether the merged branch has a repair from before 0.8.0. Those exist only in merge commits, which a rebase drops.
    pub(super) fn has_legacy_repair(&self, target: &Target) -> bool {
        let legacy = target.entries.iter().filter(|entry| entry.is_legacy);
        legacy
            .map(|entry| &entry.change)
            .any(|[before, after]| self.has_edited_merge(before, after).unwrap_or(false))
    }

    /// Whether a discard has ever reverted the work. A merged branch that became empty has that only in its reflog.
    pub(super) fn was_taken_out(&self, target: &Target, work: &Work) -> bool {
        let reference = format!("refs/heads/{}", merged_branch(&target.base_branch));
        let trailer = format!("--grep={REVERT}{}", work.tree_id);
        self.ask(&["log", "--walk-reflogs", "-1", "--format=%H", &trailer, &reference, "--"])
            .is_ok_and(|found| !found.is_empty())
    }

    /// The result of the checks at the tip of a merged branch. `None` if somebody else has moved it there.
    pub(super) fn checked(&self, target: &Target) -> Result<Option<Checked>> {
        let Some(tip) = &target.tip else { return Ok(None) };
        let mut tips = self.checked_tips(&target.base_branch)?.into_iter();
        Ok(tips.find(|(id, _)| id == tip).map(|(_, checked)| checked))
    }

    /// The result of a merged branch's checks, its size, and a warning if the base has moved on.
    pub(crate) fn summary(
        &self,
        target: &Target,
    ) -> Result<(Option<Checked>, DiffStat, Option<String>)> {
        let Target { base, base_branch, .. } = target;
        let tip = target.tip.as_ref().unwrap_or(base);
        let rebuild = || {
            let open = target.works().filter(|work| !self.is_partly_taken(target, work)).last();
            let name = open.map_or("TASK".into(), |work| quoted(&work.name));
            format!("so rebuild it first with `leasehold merge {name}`")
        };
        let warning = if target.lost_base.is_some()
            || target.works().any(|work| self.is_partly_taken(target, work))
        {
            Some(format!("{base_branch} was rewritten or has a part of it, {}", rebuild()))
        } else if self.has_legacy_repair(target) {
            Some(format!("a rebase would drop a repair of an earlier release, {}", rebuild()))
        } else if self.git.is_ancestor(base, tip)? {
            None
        } else if self.can_merge && !self.merge(None, [base, tip])?.is_clean {
            Some(format!(
                "it conflicts with new commits of {base_branch}; discard what you have taken, and rebuild it with `leasehold merge TASK`"
            ))
        } else {
            Some(format!("it lacks new commits of {base_branch}"))
        };
        let stat = between(&self.git, base, tip, 0)?.decoded().stat;
        Ok((self.checked(target)?, stat, warning))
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
        let latest = log.split('\0').find(|text| text.contains(&work.tree_id));
        // The message of a squash may quote both.
        Ok(latest
            .filter(|text| !text.contains(MERGE))
            .and_then(|text| text.lines().next())
            .map(Into::into))
    }
}
