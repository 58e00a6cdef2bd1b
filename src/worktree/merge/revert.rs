//! Builds the commit that takes a result out of the merged branch.

use std::collections::BTreeSet;

use super::ledger::{Entry, REVERT, Target};
use super::repository::{Merged, Repository};
use crate::domain::merge::{Candidate, Neighbours, Verdict, Work};
use crate::domain::title::commit_message;
use crate::domain::words::{at_most, short_id};
use crate::domain::work::ids::WorkId;
use crate::domain::work::taken::Uptake;
use crate::worktree::diff::fork_point;
use crate::worktree::{Result, listed};

impl Repository {
    /// The base's new commits stay out, so that a discard can end a conflict with them.
    pub(super) fn take_out(
        &self,
        candidate: &mut Candidate,
        target: &mut Target,
        neighbours: &Neighbours,
    ) -> Result<Option<Verdict>> {
        let work = &candidate.work;
        let uptake = self.uptake_of_held(target, work)?;
        let tip = target.tip.as_ref().filter(|_| target.held(&work.tree_id).is_some());
        let Some(tip) = tip.map(ToString::to_string) else {
            return Ok(Some(if uptake == Uptake::Taken {
                Verdict::Refused(format!("{} has it by now; revert it there", target.base_branch))
            } else {
                Verdict::Done(format!("already out of {}", candidate.request.merged_branch()))
            }));
        };
        // Rebuild on the base instead of reverting, which could conflict with later results that the user has also taken.
        if uptake == Uptake::PartlyTaken {
            candidate.advice = self.way_through(target, work, None)?;
            match self.with_base(target)? {
                Some(commit) => (candidate.start, candidate.commit) = (tip, commit),
                None => candidate.is_stale = true,
            }
            return Ok(None);
        }
        for other in &neighbours.companions {
            if self.uptake_of_held(target, other)? == Uptake::Untouched {
                candidate.companions.push(other.clone());
            }
        }
        let tree_ids =
            Vec::from_iter(candidate.companions.iter().chain([work]).map(|it| &it.tree_id));
        let may_erase = self.offers_only(target, &neighbours.stacked)?;
        let erased = if may_erase { self.erase(target, &tip, &tree_ids)? } else { None };
        candidate.commit = match &erased {
            Some(erased) => erased.tip.clone(),
            None => {
                let merged = self.without(target, &tip, &tree_ids)?;
                if !merged.is_clean {
                    let words = self.conflict_in_words(target, work, &merged.conflicts())?;
                    let advice = self.way_through(target, work, Some(merged.conflicts()))?;
                    return Ok(Some(Verdict::Refused(format!("its revert {words}; {advice}"))));
                }
                let files = self.settle_shared(target, &tip, &tree_ids, merged.files)?;
                let message = revert_message(work, &candidate.companions);
                self.commit(&files, &[&self.with_trailers(target, &tip)?], &message)?
            }
        };
        candidate.advice = self.way_through(target, work, None)?;
        candidate.erased = erased.map(|erased| erased.first);
        candidate.start = tip;
        target.entries.retain(|entry| !tree_ids.contains(&&entry.work.tree_id));
        Ok(None)
    }

    /// Whether all work that the merged branch offers is of these tasks.
    fn offers_only(&self, target: &Target, task_ids: &[String]) -> Result<bool> {
        for work in target.works().filter(|work| task_ids.iter().all(|id| **id != *work.task_id)) {
            if self.uptake_of_held(target, work)? == Uptake::Untouched {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Reverts the work of these sessions, newest first, up to the first conflict.
    pub(super) fn without(
        &self,
        target: &Target,
        tip: &str,
        tree_ids: &[&WorkId],
    ) -> Result<Merged> {
        let mut merged = Merged { files: self.files_of(tip)?, is_clean: true, stages: Vec::new() };
        for Entry { work, change, .. } in target.entries.iter().rev() {
            if merged.is_clean && tree_ids.contains(&&work.tree_id) {
                let [before, after] = self.beyond_base(target, tip, [&change[0], &change[1]])?;
                merged = self.apply_closely(&merged.files, &after, &before)?;
            }
        }
        Ok(merged)
    }

    /// Merges the base into both sides of a change, so that reverting it keeps the lines that the user has also committed.
    fn beyond_base(&self, target: &Target, tip: &str, change: [&str; 2]) -> Result<[String; 2]> {
        let base = fork_point(&self.git, &target.base, tip)?;
        let [before, after] = change;
        let with_base = |side: &str| -> Result<Option<String>> {
            let merged = self.merge(None, [side, &base])?;
            let commit = || self.commit(&merged.files, &[side, &base], "With the base");
            merged.is_clean.then(commit).transpose()
        };
        let is_behind = !self.is_ancestor(&base, before)?
            && !self.is_ancestor(after, &base)?
            && self.merge_base(before, &base)?.is_some();
        if is_behind
            && let Some(before) = with_base(before)?
            && let Some(after) = with_base(after)?
        {
            return Ok([before, after]);
        }
        Ok(change.map(Into::into))
    }

    /// Corrects a revert for changes that several tasks have made. Only the first one's merge commit has them, and they must stay
    /// until the last one goes.
    pub(super) fn settle_shared(
        &self,
        target: &Target,
        tip: &str,
        tree_ids: &[&WorkId],
        mut files: String,
    ) -> Result<String> {
        let (own, others): (Vec<_>, Vec<_>) =
            target.works().partition(|it| tree_ids.contains(&&it.tree_id));
        let mut changes = Vec::new();
        for Work { base, head, .. } in own {
            let [base, head] = self.beyond_base(target, tip, [base, head])?;
            changes.push([head, base]);
        }
        for Work { base, head, .. } in others {
            if self.unless_gone(&[base, head], self.has_content(tip, base, head))? == Some(true) {
                changes.push([base.to_string(), head.to_string()]);
            }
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
                match later.iter_mut().find(|earlier| earlier.tree_id == work.tree_id) {
                    Some(earlier) => *earlier = work,
                    None => later.push(work),
                }
            }
        }
        let own = short_id(&work.task_id);
        let ids = Vec::from_iter(later.iter().map(|it| short_id(&it.task_id))).join(" ");
        Ok(match listed(later.iter().map(|it| &it.name)) {
            Some(names) => format!(
                "discard it together with the later work that needs it; `leasehold discard {own} {ids}` also takes out {names}, \
                 and `leasehold merge TASK` brings one of those back, which may pay for a repair"
            ),
            None => "undo the work on the merged branch yourself".into(),
        })
    }
}

fn revert_message(work: &Work, companions: &[Work]) -> String {
    let subject = work.description.subject.as_ref().unwrap_or(&work.description.title);
    let others = listed(companions.iter().map(|it| &it.name));
    let others = others.map(|names| format!(", together with {names}")).unwrap_or_default();
    let trailers =
        std::iter::once(work).chain(companions).map(|it| format!("{REVERT}{}", it.tree_id));
    commit_message(
        &format!("Revert \"{}\"", at_most(subject, 63)),
        &format!("{} was discarded{others}.", work.name),
        &Vec::from_iter(trailers).join("\n"),
    )
}
