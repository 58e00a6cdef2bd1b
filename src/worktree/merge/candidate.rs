//! Builds the commit that a merge proposes for the merged branch.

use indexmap::IndexSet;

use super::evidence::Discarded;
use super::ledger::{BASE, Entry, REVERT, Target, UNCHECKED, entries_in, trailer};
use super::locating::in_files;
use super::repository::{Merged, Repository};
use crate::domain::merge::{Candidate, Checked, MergeRequest, Neighbours, Verdict, Work};
use crate::domain::options::TaskOptions;
use crate::domain::title::{TASK_TRAILER, TRAILER, commit_message};
use crate::domain::work::ids::CommitId;
use crate::domain::work::taken::Uptake;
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
        options: &TaskOptions,
        neighbours: &Neighbours,
    ) -> Result<Candidate> {
        let mut target = self.target(&request.base_branch)?;
        let name = request.merged_branch();
        let checked = self.checked(&target)?;
        let is_doubtful = matches!(checked, Some(Checked::Doubted(_)));
        let is_requested = request.accepted.is_some();
        let mut candidate = Candidate {
            commit: target.base.to_string(),
            old: self.branches.get(&name).map(|branch| branch.tip.to_string()),
            base: target.base.to_string(),
            work: if is_requested && is_idle { self.extended(work)? } else { work.clone() },
            held_before: target.task_ids(),
            accepts_doubts: is_requested || is_doubtful || request.is_rebuild,
            request,
            ..Candidate::default()
        };
        candidate.work.description.subject = self.subject_of(work)?;
        let verdict = match self.objection(&target.base_branch) {
            Some((why, advice)) => Some(Verdict::Refused(format!("{why}; {advice}"))),
            None if candidate.request.is_revert => {
                self.take_out(&mut candidate, &mut target, neighbours)?
            }
            None if candidate.request.is_rebuild => self.rebuild(&mut candidate, &mut target)?,
            None => self.put_in(&mut candidate, &mut target, foundations, options)?,
        };
        let is_unchanged = target.tip.as_deref() == Some(&candidate.commit);
        let state = if candidate.request.is_rebuild { "rebuilt" } else { "already in" };
        let done =
            checked.filter(|_| is_unchanged).map(|it| format!("{state} {name}; {}", it.text()));
        candidate.verdict = verdict
            .or(done.map(Verdict::Done))
            .or_else(|| self.checked_out(&name).map(Verdict::CheckedOut));
        if candidate.verdict.is_none() || is_unchanged {
            candidate.held = target.task_ids();
            candidate.held.extend(candidate.is_stale.then(|| work.task_id.to_string()));
            let unchecked = target.entries.iter().filter(|entry| entry.is_unchecked);
            candidate.unchecked = unchecked.map(|entry| entry.work.task_id.to_string()).collect();
        }
        Ok(candidate)
    }

    /// Takes in the base's new commits, and no work.
    fn rebuild(&self, candidate: &mut Candidate, target: &mut Target) -> Result<Option<Verdict>> {
        if target.tip.is_none() {
            let name = candidate.request.merged_branch();
            return Ok(Some(Verdict::Done(format!("{name} has no work left"))));
        }
        match self.with_base(target)? {
            Some(commit) => {
                candidate.start.clone_from(&commit);
                candidate.commit = commit;
            }
            None => candidate.is_stale = true,
        }
        Ok(None)
    }

    fn put_in(
        &self,
        candidate: &mut Candidate,
        target: &mut Target,
        foundations: &[Foundation],
        options: &TaskOptions,
    ) -> Result<Option<Verdict>> {
        if candidate.request.is_restored {
            candidate.work.head = self.restore(&candidate.work)?;
        }
        let refused = |why| Ok(Some(Verdict::Refused(why)));
        let head = &candidate.work.head;
        if !self.has(head)? {
            return refused(format!("the repository no longer has its commit {head:.10}"));
        }
        candidate.work = self.remainder(target, &candidate.work)?;
        let Candidate { request, work, .. } = &*candidate;
        let discarded = if request.is_restored { Discarded::Yes } else { Discarded::No };
        if self.uptake_after(target, work, discarded)? == Uptake::Taken {
            return Ok(Some(Verdict::Done(format!("already in {}", target.base_branch))));
        }
        let rest = self.rest(target, work)?.filter(|it| it.is_clean && foundations.is_empty());
        let Some(start) = self.with_base(target)? else {
            candidate.is_stale = true;
            return Ok(None);
        };
        if target.held(&work.tree_id).is_some_and(|held| held.head == work.head) {
            (candidate.start, candidate.commit) = (start.clone(), start);
            return Ok(None);
        }
        let Combined { merged, has_history, brought } = match rest {
            // Apply only the rest. The part that is already in the base could conflict with later results.
            Some(rest) => Combined {
                merged: self.merge(Some(&target.base), [&start, &rest.files])?,
                has_history: false,
                brought: Vec::new(),
            },
            None => self.combine(target, &start, work, foundations, false)?,
        };
        let discarded = brought.iter().find(|it| it.is_discarded).map(|it| (it, "was discarded"));
        let doubtful = brought.iter().find(|it| it.needs_attention).map(|it| (it, "has a warning"));
        if let Some((Foundation { work: Work { name, .. }, .. }, why)) = discarded.or(doubtful) {
            return refused(format!("it builds on {name}, which {why}; merge that first"));
        }
        // It may have started from work that is discarded now. Conflict markers would bring those lines back.
        let merged = if options.stack { self.resolve_removals(merged)? } else { merged };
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
        let has_parent = has_history
            && !options.squash
            && request.repairs == 0
            && !self.has_edited_merge(&start, &work.head)?;
        let (mut commit, mut works) = (start.clone(), Vec::new());
        for Foundation { mut work, .. } in brought.into_iter().rev() {
            work.description.subject = self.subject_of(&work)?;
            let part = self.merge(Some(&work.base), [&commit, &work.head])?;
            works.push(work);
            // One that conflicts by itself shares the next commit.
            if part.is_clean && works.len() == 1 {
                commit = self.commit_result(
                    target,
                    &commit,
                    &part.files,
                    std::mem::take(&mut works),
                    has_parent,
                    false,
                )?;
            }
        }
        works.push(work.clone());
        let commit = self.commit_result(
            target,
            &commit,
            &merged.files,
            works,
            has_parent,
            request.has_new_check,
        )?;
        (candidate.start, candidate.commit) = (start, commit);
        Ok(None)
    }

    /// Commits a result on `onto`. Returns the commit.
    fn commit_result(
        &self,
        target: &mut Target,
        onto: &str,
        files: &str,
        works: Vec<Work>,
        has_parent: bool,
        is_unchecked: bool,
    ) -> Result<String> {
        let Some(work @ Work { description, task_id, .. }) = works.last() else {
            return Ok(onto.into());
        };
        let trailers: String = works.iter().map(trailer).collect();
        let credits = if has_parent { String::new() } else { self.credits(&works)? };
        let trailers = format!(
            "{credits}{TASK_TRAILER}{task_id}\n{trailers}{BASE}{}\n{}",
            target.base,
            if is_unchecked { UNCHECKED } else { "" }
        );
        let subject = description.subject.as_ref().unwrap_or(&description.title);
        let parents = [onto, &*work.head];
        let message = commit_message(subject, &description.answer, &trailers);
        let commit = self.commit(files, &parents[..=usize::from(has_parent)], &message)?;
        let change = [onto.to_owned(), commit.clone()];
        target.entries.extend(
            works.into_iter().map(|work| Entry { change: change.clone(), ..Entry::of(work) }),
        );
        Ok(commit)
    }

    /// The sign-offs and the co-authors in the work's own commits, as trailers. A project may reject a commit without them.
    fn credits(&self, works: &[Work]) -> Result<String> {
        let format = "--format=%(trailers:key=Signed-off-by,key=Co-authored-by,unfold)";
        let mut credits = IndexSet::new();
        for work in works {
            let bases = work.earlier.iter().chain([work]).map(|version| &*version.base);
            let log = [
                "log",
                "--first-parent",
                "--reverse",
                "--ignore-missing",
                format,
                &work.head,
                "--not",
            ];
            let log = self.ask(&Vec::from_iter(log.into_iter().chain(bases).chain(["--"])))?;
            let lines = log.lines().filter(|line| !line.is_empty() && !line.contains(TRAILER));
            credits.extend(lines.map(|line| format!("{line}\n")));
        }
        Ok(credits.into_iter().collect())
    }

    /// The subject that its agent has proposed, or else that of the only commit in its first version, if the task made that itself.
    fn subject_of(&self, work: &Work) -> Result<Option<String>> {
        if work.description.subject.is_some() {
            return Ok(work.description.subject.clone());
        }
        let Work { base, head, .. } =
            work.earlier.iter().find(|it| it.base != it.head).unwrap_or(work);
        let log =
            self.unless_gone(&[base, head], self.log(head, [base, base]))?.unwrap_or_default();
        let is_single = log.split_terminator('\0').count() == 1 && !log.contains(TASK_TRAILER);
        Ok(log.lines().nth(1).filter(|_| is_single).map(Into::into))
    }

    /// Whether a merge commit that `head` would bring has content of its own. A rebase would drop that.
    pub(super) fn has_edited_merge(&self, onto: &str, head: &str) -> Result<bool> {
        for line in
            self.ask(&["log", "--merges", "--format=%T %P", head, "--not", onto, "--"])?.lines()
        {
            let [files, ours, theirs] = Vec::from_iter(line.split(' '))[..] else {
                return Ok(true);
            };
            // git refuses to repeat a merge of unrelated histories.
            if self.merge_base(ours, theirs)?.is_none() {
                return Ok(true);
            }
            let repeated = self.merge(None, [ours, theirs])?;
            if !repeated.is_clean || repeated.files != files {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The changes that bring back reverted work. If the user has amended the revert, that is the work itself.
    fn undoing(&self, revert: &str, work: &Work) -> Result<Vec<[String; 2]>> {
        let before = format!("{revert}^");
        let message = self.ask(&["log", "-1", "--format=%B", revert, "--"])?;
        // Undoing such a revert would bring back the other work too.
        if message.lines().filter(|line| line.starts_with(REVERT)).count() > 1 {
            let start = &work.earlier.first().unwrap_or(work).base;
            let entries = entries_in(&self.log(&before, [start, start])?).0.into_iter();
            let own = entries.filter(|entry| entry.work.tree_id == work.tree_id);
            return Ok(own.map(|entry| entry.change).collect());
        }
        let mut others = self.changed(revert, &before, &[])?;
        for Work { base, head, .. } in work.earlier.iter().chain([work]) {
            let own = self.unless_gone(&[base, head], self.changed(base, head, &[]))?;
            others = &others - &own.unwrap_or_default();
        }
        Ok(if others.is_empty() {
            vec![[revert.into(), before]]
        } else {
            vec![[work.base.to_string(), work.head.to_string()]]
        })
    }

    /// The changes of earlier versions that a repair has built on, if `onto` has lost them since.
    fn lost_versions(&self, work: &Work, onto: &str) -> Result<Vec<[String; 2]>> {
        let mut entries = entries_in(&self.log(&work.base, [onto, onto])?).0;
        entries.retain(|entry| entry.work.tree_id == work.tree_id);
        let Some(Entry { work: last, .. }) = entries.last() else { return Ok(Vec::new()) };
        let trace = self.unless_gone(&[&last.base, &last.head], self.trace(onto, last))?;
        let is_lost = trace == Some(None);
        Ok(entries.into_iter().filter(|_| is_lost).map(|entry| entry.change).collect())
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
            // After both were taken out, the work comes back alone.
            if foundation.is_discarded
                && self.was_taken_out(target, &foundation.work)?
                && self.was_taken_out(target, work)?
            {
                break;
            }
            // It may have got replies and repairs since the work started.
            let head = fork_point(git, &foundation.work.head, &work.head)?;
            let base = fork_point(git, &foundation.work.base, &head)?;
            let part = Work {
                base: CommitId::new(base),
                head: CommitId::new(head),
                ..foundation.work.clone()
            };
            let held = target.held(&part.tree_id).map(|it| git.is_ancestor(&part.head, &it.head));
            if held.transpose()? == Some(true) || self.uptake(target, &part)? == Uptake::Taken {
                break;
            }
            if git.is_ancestor(&from, &part.head)? {
                from.clone_from(&part.base);
            }
            brought.push(Foundation { work: part, ..foundation.clone() });
        }
        // git would skip commits that are in the history, although their content was reverted.
        let revert = self.revert_of(work, onto)?;
        let mut restored =
            revert.as_ref().map(|it| self.undoing(it, work)).transpose()?.unwrap_or_default();
        let mut is_rewritten = false;
        if let Some(held) = target.held(&work.tree_id) {
            // After an amend, a merge would keep what the user has removed.
            is_rewritten = !git.is_ancestor(&held.head, &work.head)?;
            if git.is_ancestor(&from, &held.head)? {
                from.clone_from(&held.head);
            }
        } else if restored.iter().any(|[_, after]| **after == *work.head) {
            from.clone_from(&work.head);
        } else if let Some(earlier) = self.version_in(work, onto)? {
            if brought.is_empty()
                && self.is_ancestor_if_present(&from, &earlier.head)?
                && self.is_ancestor_if_present(&earlier.head, &work.head)?
                && (revert.is_some() || !self.lacks(onto, &earlier)?)
            {
                from = earlier.head;
            }
        } else if revert.is_none() && !work.earlier.is_empty() {
            restored = self.lost_versions(work, onto)?;
        }
        // A repair has moved its base, but its history still has the earlier ones.
        for earlier in work
            .earlier
            .iter()
            .map(|it| &it.base)
            .filter(|it| foundations.is_empty() && **it != work.base)
        {
            is_rewritten |= self.is_ancestor_if_present(earlier, &work.head)?
                && !git.is_ancestor(earlier, onto)?;
        }

        let has_history = match git.is_ancestor(&work.head, onto)? {
            _ if is_rewritten && !git.is_ancestor(onto, &work.head)? => false,
            true => revert.is_some(),
            false => {
                git.is_ancestor(&from, onto)?
                    // The user has rebased it, or merged `onto` into it.
                    || !git.is_ancestor(&from, &work.head)?
                    || git.is_ancestor(onto, &work.head)? && !git.is_ancestor(onto, &from)?
            }
        };
        let (mut onto, mut parts) = (onto.to_owned(), Vec::new());
        for [before, after] in &restored {
            let part = merge(Some(before), &onto, after)?;
            onto = self.commit(&part.files, &[&onto], "Restore")?;
            parts.push(part);
        }
        let mut merged = merge((!has_history).then_some(&*from), &onto, &work.head)?;
        for part in parts {
            merged.is_clean &= part.is_clean;
            merged.stages.extend(part.stages);
        }
        Ok(Combined {
            merged,
            has_history: has_history && !is_rewritten && restored.is_empty(),
            brought,
        })
    }
}
