//! Builds the commit that takes a result out of the merged branch.

use std::collections::BTreeSet;

use super::ledger::{Entry, REVERT, Target};
use super::repository::{Merged, Repository};
use crate::domain::merge::{Candidate, Verdict, Work};
use crate::domain::title::commit_message;
use crate::domain::words::{at_most, short_id};
use crate::worktree::diff::fork_point;
use crate::worktree::{Result, listed};

impl Repository {
    /// The base's new commits stay out, so that a discard can end a conflict with them.
    pub(super) fn take_out(
        &self,
        candidate: &mut Candidate,
        target: &mut Target,
    ) -> Result<Option<Verdict>> {
        let (work, name) = (&candidate.work, candidate.request.merged_branch());
        let Some(tip) = target.tip.clone().filter(|_| target.held(&work.tree_id).is_some()) else {
            let taken = format!("{} has it by now; revert it there", target.base_branch);
            return Ok(Some(match self.is_taken(target, work, false)? {
                true => Verdict::Refused(taken),
                false => Verdict::Done(format!("not in {name}")),
            }));
        };
        // Rebuild on the base instead of reverting, which could conflict with later results that the user has also taken.
        if self.is_partly_taken(target, work) {
            candidate.advice = self.way_through(target, work, None)?;
            match self.with_base(target)? {
                Some(commit) => (candidate.start, candidate.commit) = (tip, commit),
                None => candidate.is_stale = true,
            }
            return Ok(None);
        }
        let merged = self.without(target, &tip, &[&work.tree_id])?;
        if !merged.is_clean {
            let words = self.conflict_in_words(target, work, &merged.conflicts())?;
            let advice = self.way_through(target, work, Some(merged.conflicts()))?;
            return Ok(Some(Verdict::Refused(format!("its revert {words}; {advice}"))));
        }
        candidate.advice = self.way_through(target, work, None)?;
        let subject = work.description.subject.as_ref().unwrap_or(&work.description.title);
        let message = commit_message(
            &format!("Revert \"{}\"", at_most(subject, 63)),
            &format!("{} was discarded.", work.name),
            &format!("{REVERT}{}", work.tree_id),
        );
        let files = self.settle_shared(target, &tip, &work.tree_id, merged.files)?;
        let commit = self.commit(&files, &[&self.with_trailers(target, &tip)?], &message)?;
        target.entries.retain(|entry| entry.work.tree_id != work.tree_id);
        (candidate.start, candidate.commit) = (tip, commit);
        Ok(None)
    }

    /// Reverts the work of these sessions, newest first, up to the first conflict.
    pub(super) fn without(
        &self,
        target: &Target,
        tip: &str,
        tree_ids: &[&String],
    ) -> Result<Merged> {
        let mut merged = Merged { files: self.files_of(tip)?, is_clean: true, stages: Vec::new() };
        for Entry { work, change, .. } in target.entries.iter().rev() {
            if merged.is_clean && tree_ids.contains(&&work.tree_id) {
                let [before, after] = self.beyond_base(target, tip, change.each_ref())?;
                merged = self.apply_closely(&merged.files, &after, &before)?;
            }
        }
        Ok(merged)
    }

    /// Merges the base into both sides of a change, so that reverting it keeps the lines that the user has also committed.
    fn beyond_base(&self, target: &Target, tip: &str, change: [&String; 2]) -> Result<[String; 2]> {
        let (base, [before, after]) = (fork_point(&self.git, &target.base, tip)?, change);
        let with_base = |side: &str| {
            let merged = self.merge(None, [side, &base]).ok().filter(|it| it.is_clean)?;
            self.commit(&merged.files, &[side, &base], "With the base").ok()
        };
        let is_behind =
            !self.git.is_ancestor(&base, before)? && !self.git.is_ancestor(after, &base)?;
        let sides = is_behind.then(|| with_base(before).zip(with_base(after))).flatten();
        Ok(sides.map_or_else(|| change.map(Clone::clone), Into::into))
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
        let mut changes = Vec::new();
        for Work { base, head, .. } in own {
            let [base, head] = self.beyond_base(target, tip, [base, head])?;
            changes.push([head, base]);
        }
        for Work { base, head, .. } in others {
            let is_held = self.has_content(tip, base, head).unwrap_or(false);
            changes.extend(is_held.then(|| [base.clone(), head.clone()]));
        }
        for [from, to] in changes {
            let merged = self.apply(&files, &from, &to)?;
            if merged.is_clean {
                files = merged.files;
            }
        }
        Ok(files)
    }

    /// Says how to discard work together with the later results that have changed these files, or else with all later ones.
    fn way_through(
        &self,
        target: &Target,
        work: &Work,
        mut files: Option<BTreeSet<String>>,
    ) -> Result<String> {
        let is_other = |entry: &&Entry| entry.work.tree_id != work.tree_id;
        let mut later: Vec<&Work> = Vec::new();
        for Entry { work, change: [before, after], .. } in
            target.entries.iter().skip_while(is_other).filter(is_other)
        {
            let changed = self.changed(before, after, &[])?;
            if files.as_ref().is_none_or(|files| !files.is_disjoint(&changed)) {
                files.iter_mut().for_each(|files| files.extend(changed.clone()));
                later.retain(|earlier| earlier.tree_id != work.tree_id);
                later.push(work);
            }
        }
        let ids = Vec::from_iter(later.iter().map(|it| short_id(&it.task_id))).join(" ");
        Ok(match listed(later.iter().map(|it| &it.name)) {
            Some(names) => format!(
                "take out {names} too with `leasehold discard {:.8} {ids}` and `leasehold wait {ids}`, and then bring that back with `leasehold merge {ids}`",
                work.task_id
            ),
            None => "undo the work on the merged branch yourself".into(),
        })
    }
}
