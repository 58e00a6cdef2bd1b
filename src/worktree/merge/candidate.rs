//! Builds the commit that a merge or a revert proposes for the merged branch.

use super::ledger::{BASE, Entry, REVERT, Target, trailer};
use super::repository::{Merged, Repository};
use super::standing::in_files;
use crate::domain::compat::stored_text::MERGE_SUBJECT;
use crate::domain::merge::{Candidate, Checked, MergeRequest, Verdict, Work, merged_branch};
use crate::worktree::Result;
use crate::worktree::diff::fork_point;

/// A task that the work builds on, through `--base-task`.
#[derive(Debug, Clone)]
pub(crate) struct Foundation {
    pub work: Work,
    pub is_discarded: bool,
    pub needs_attention: bool,
}

/// Work that is applied to a commit.
pub(super) struct Combined {
    pub merged: Merged,
    /// Whether its commits may join the history. Otherwise they would bring back what the user has dropped.
    has_history: bool,
    /// The foundations that come with it.
    brought: Vec<Foundation>,
}

impl Repository {
    /// `foundations` has the nearest first. With `is_idle`, commits after the task's own are the user's and count too.
    pub(crate) fn candidate(
        &self,
        request: MergeRequest,
        work: &Work,
        foundations: &[Foundation],
        is_idle: bool,
    ) -> Result<Candidate> {
        let mut target = self.target(&request.base_branch)?;
        let (name, checked) = (request.merged_branch(), self.checked(&target)?);
        let is_doubtful = matches!(checked, Some(Checked::Doubted(_)));
        let is_requested = request.accepted.is_some();
        let mut candidate = Candidate {
            commit: target.base.clone(),
            old: self.branches.get(&name).map(|branch| branch.tip.clone()),
            base: target.base.clone(),
            work: if is_requested && is_idle { self.extended(work)? } else { work.clone() },
            held_before: target.task_ids(),
            accepts_doubts: is_requested || is_doubtful,
            request,
            ..Candidate::default()
        };
        let verdict = match self.objection(&target.base_branch) {
            Some((why, advice)) => Some(Verdict::Refused(format!("{why}; {advice}"))),
            None if candidate.request.is_revert => self.take_out(&mut candidate, &mut target)?,
            None => self.put_in(&mut candidate, &mut target, foundations)?,
        };
        let is_unchanged = target.tip.as_ref() == Some(&candidate.commit);
        let done =
            checked.filter(|_| is_unchanged).map(|it| format!("already in {name}; {}", it.text()));
        candidate.verdict = verdict
            .or(done.map(Verdict::Done))
            .or_else(|| self.checked_out(&name).map(Verdict::CheckedOut));
        if candidate.verdict.is_none() || is_unchanged {
            candidate.held = target.task_ids();
        }
        Ok(candidate)
    }

    fn put_in(
        &self,
        candidate: &mut Candidate,
        target: &mut Target,
        foundations: &[Foundation],
    ) -> Result<Option<Verdict>> {
        if candidate.request.is_restored {
            candidate.work.head = self.restore(&candidate.work)?;
        }
        candidate.work = self.remainder(target, &candidate.work);
        let Candidate { request, work, .. } = &*candidate;
        let refused = |why| Ok(Some(Verdict::Refused(why)));
        if !self.has(&work.head)? {
            return refused(format!("the repository no longer has its commit {:.10}", work.head));
        }
        if self.is_taken(target, work, request.is_restored)? {
            return Ok(Some(Verdict::Done(format!("already in {}", target.base_branch))));
        }
        let start = match self.with_base(target)? {
            Ok(start) => start,
            Err(why) => return refused(why),
        };
        if target.held(&work.tree_id).is_some_and(|held| held.head == work.head) {
            (candidate.start, candidate.commit) = (start.clone(), start);
            return Ok(None);
        }
        let Combined { merged, has_history, brought } =
            self.combine(target, &start, work, foundations, false)?;
        let discarded = brought.iter().find(|it| it.is_discarded).map(|it| (it, "was discarded"));
        let doubtful =
            brought.iter().find(|it| it.needs_attention).map(|it| (it, "needs attention"));
        if let Some((Foundation { work: Work { name, .. }, .. }, why)) = discarded.or(doubtful) {
            return refused(format!("it builds on {name}, which {why}; merge that first"));
        }
        if !merged.is_clean {
            let words = self.conflict_in_words(target, work, &merged.conflicts())?;
            return Ok(Some(Verdict::Conflict(words)));
        }
        let markers = self.new_markers(&start, &merged.files)?;
        if !markers.is_empty() {
            return Ok(Some(Verdict::Conflict(format!(
                "has conflict markers{}",
                in_files(&markers)
            ))));
        }
        let works =
            Vec::from_iter(brought.into_iter().rev().map(|it| it.work).chain([work.clone()]));
        let trailers: String = works.iter().map(trailer).collect();
        let message = format!("{MERGE_SUBJECT}{}\n\n{trailers}{BASE}{}", work.name, target.base);
        let parents = [start.as_str(), &work.head];
        let parents = if has_history { &parents[..] } else { &parents[..1] };
        let commit = self.commit(&merged.files, parents, &message)?;
        let change = [start.clone(), commit.clone()];
        target.entries.extend(works.into_iter().map(|work| Entry { work, change: change.clone() }));
        (candidate.start, candidate.commit) = (start, commit);
        Ok(None)
    }

    /// The base's new commits stay out, so that a discard can end a conflict with them.
    fn take_out(&self, candidate: &mut Candidate, target: &mut Target) -> Result<Option<Verdict>> {
        let (work, name) = (&candidate.work, candidate.request.merged_branch());
        let Some(tip) = target.tip.clone().filter(|_| target.held(&work.tree_id).is_some()) else {
            let taken = format!("{} has it by now; revert it there", target.base_branch);
            return Ok(Some(match self.is_taken(target, work, false)? {
                true => Verdict::Refused(taken),
                false => Verdict::Done(format!("not in {name}")),
            }));
        };
        let merged = self.without(target, &tip, &[&work.tree_id])?;
        if !merged.is_clean {
            let words = self.conflict_in_words(target, work, &merged.conflicts())?;
            return Ok(Some(Verdict::Refused(format!(
                "its revert {words}; discard that first, or undo the work on {name} yourself"
            ))));
        }
        let message = format!("Revert {}\n\n{REVERT}{}", work.name, work.tree_id);
        let files = self.settle_shared(target, &tip, &work.tree_id, merged.files)?;
        let commit = self.commit(&files, &[&self.with_trailers(target, &tip)?], &message)?;
        target.entries.retain(|entry| entry.work.tree_id != work.tree_id);
        (candidate.start, candidate.commit) = (tip, commit);
        Ok(None)
    }

    /// Reverts the work of these sessions, newest first, up to the first conflict.
    fn without(&self, target: &Target, tip: &str, tree_ids: &[&String]) -> Result<Merged> {
        let mut merged = Merged { files: self.files_of(tip)?, is_clean: true, stages: Vec::new() };
        for Entry { work, change: [before, after] } in target.entries.iter().rev() {
            if merged.is_clean && tree_ids.contains(&&work.tree_id) {
                merged = self.apply(&merged.files, after, before)?;
            }
        }
        Ok(merged)
    }

    /// Corrects a revert for changes that several tasks have made. Only the first one's merge commit has them, and they must stay
    /// until the last one goes.
    fn settle_shared(
        &self,
        target: &Target,
        tip: &str,
        tree_id: &str,
        mut files: String,
    ) -> Result<String> {
        let (own, others): (Vec<_>, Vec<_>) = target.works().partition(|it| it.tree_id == tree_id);
        let mut changes: Vec<_> = own.iter().map(|work| [&work.head, &work.base]).collect();
        for Work { base, head, .. } in others {
            changes
                .extend(self.has_content(tip, base, head).unwrap_or(false).then_some([base, head]));
        }
        for [from, to] in changes {
            let merged = self.apply(&files, from, to)?;
            if merged.is_clean {
                files = merged.files;
            }
        }
        Ok(files)
    }

    fn with_trailers(&self, target: &Target, tip: &str) -> Result<String> {
        match &*target.lost_trailers {
            "" => Ok(tip.into()),
            lost => self.commit(
                &self.files_of(tip)?,
                &[tip],
                &format!("List the merged tasks\n\n{lost}"),
            ),
        }
    }

    /// Returns the merged branch with the base's new commits, or describes their conflict.
    pub(super) fn with_base(&self, target: &mut Target) -> Result<Result<String, String>> {
        let Target { base, base_branch, mut lost_base, tip, .. } = target.clone();
        let Some(tip) = tip else { return Ok(Ok(base)) };
        let (tip, name) = (self.with_trailers(target, &tip)?, merged_branch(&base_branch));
        if lost_base.is_none() && self.git.is_ancestor(&base, &tip)? {
            return Ok(Ok(tip));
        }
        let mut merged = self.merge(lost_base.as_deref(), [&tip, &base])?;
        let conflicts = merged.conflicts();
        // The user may have picked a result, and edited, moved or reverted it since.
        let is_picked = |work: &&Work| {
            self.holds_work(&base, work).unwrap_or(false)
                && self.git.is_ancestor(&work.head, &base).is_ok_and(|is_merged| !is_merged)
                && !(merged.is_clean
                    && self.has_content(&base, &work.base, &work.head).unwrap_or(true))
        };
        let picked: Vec<String> =
            target.works().filter(is_picked).map(|it| it.tree_id.clone()).collect();
        let rest = self.without(target, &tip, &Vec::from_iter(&picked))?;
        if rest.is_clean && !picked.is_empty() {
            let fork = lost_base.get_or_insert(fork_point(&self.git, &base, &tip)?);
            merged = self.merge(Some(fork), [&rest.files, &base])?;
            target.entries.retain(|it| !(merged.is_clean && picked.contains(&it.work.tree_id)));
        }
        if !merged.is_clean {
            let words = self.conflict_in_words(target, &Work::default(), &conflicts)?;
            return Ok(Err(format!(
                "a new commit of {base_branch} {words}; merge {name} yourself, or delete it if you have done so, or discard that work"
            )));
        }
        let trailers: String = target.entries.iter().map(|entry| trailer(&entry.work)).collect();
        let (parents, message): (&[&str], _) = match lost_base {
            Some(_) => (&[&base], format!("Rebuild {name} on {base_branch}\n\n{trailers}")),
            None => (&[&tip, &base], format!("{MERGE_SUBJECT}{base_branch} into {name}\n\n")),
        };
        self.commit(&merged.files, parents, &format!("{message}{BASE}{base}")).map(Ok)
    }

    /// Applies work to `onto`. For its agent, the work is the first side of a conflict.
    pub(super) fn combine(
        &self,
        target: &Target,
        onto: &str,
        work: &Work,
        foundations: &[Foundation],
        is_for_agent: bool,
    ) -> Result<Combined> {
        let git = &self.git;
        let merge = |base: Option<&str>, onto: &str, change: &str| {
            self.merge(base, if is_for_agent { [change, onto] } else { [onto, change] })
        };
        let (mut from, mut brought) = (work.base.clone(), Vec::new());
        for foundation in foundations.iter().filter(|it| it.work.branch.is_some()) {
            // It may have got replies and repairs since the work started.
            let head = fork_point(git, &foundation.work.head, &work.head)?;
            let base = fork_point(git, &foundation.work.base, &head)?;
            let part = Work { base, head, ..foundation.work.clone() };
            let held = target.held(&part.tree_id).map(|it| git.is_ancestor(&part.head, &it.head));
            if held.transpose()? == Some(true) || self.is_taken(target, &part, false)? {
                break;
            }
            if git.is_ancestor(&from, &part.head)? {
                from.clone_from(&part.base);
            }
            brought.push(Foundation { work: part, ..foundation.clone() });
        }
        let mut is_rewritten = false;
        if let Some(held) = target.held(&work.tree_id) {
            // After an amend, a merge would keep what the user has removed.
            is_rewritten = !git.is_ancestor(&held.head, &work.head)?;
            if git.is_ancestor(&from, &held.head)? {
                from.clone_from(&held.head);
            }
        }
        // A repair has moved its base, but its history still has the earlier ones.
        for earlier in work
            .earlier
            .iter()
            .map(|it| &it.base)
            .filter(|it| foundations.is_empty() && **it != work.base)
        {
            is_rewritten |= git.is_ancestor(earlier, &work.head).unwrap_or(false)
                && !git.is_ancestor(earlier, onto)?;
        }
        // git would skip commits that are in the history, although their content was reverted.
        let revert = self.revert_of(work, onto)?;
        let restored = revert.map(|it| merge(Some(&it), onto, &format!("{it}^"))).transpose()?;
        let has_history = match git.is_ancestor(&work.head, onto)? {
            _ if is_rewritten && !git.is_ancestor(onto, &work.head)? => false,
            true => restored.is_some(),
            false => {
                git.is_ancestor(&from, onto)?
                    // The user has rebased it, or merged `onto` into it.
                    || !git.is_ancestor(&from, &work.head)?
                    || git.is_ancestor(onto, &work.head)? && !git.is_ancestor(onto, &from)?
            }
        };
        let onto = match &restored {
            Some(restored) => self.commit(&restored.files, &[onto], "Restore")?,
            None => onto.into(),
        };
        let mut merged = merge((!has_history).then_some(&from), &onto, &work.head)?;
        if let Some(restored) = restored {
            merged.is_clean &= restored.is_clean;
            merged.stages.extend(restored.stages);
        }
        Ok(Combined { merged, has_history: has_history && !is_rewritten, brought })
    }
}
