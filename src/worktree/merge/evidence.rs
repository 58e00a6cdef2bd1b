//! Asks git for the evidence of what the user has done with a result. [`classify`] decides what that means.

use super::content::Fidelity;
use super::ledger::{Entry, Target};
use super::repository::{Merged, Repository};
use crate::domain::merge::Work;
use crate::domain::work::ids::WorkId;
use crate::domain::work::taken::{Evidence, Offer, Trace, Uptake, classify};
use crate::worktree::Result;

/// Whether the store says that the work has been discarded, which git may no longer show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Discarded {
    Yes,
    No,
}

impl Target {
    pub(super) fn offer(&self, work: &Work) -> Offer {
        match self.held(&work.tree_id) {
            Some(held) if held.head == work.head => Offer::ThisVersion,
            Some(_) => Offer::OtherVersion,
            None if work.merged_tip.is_some() => Offer::Formerly,
            None => Offer::Never,
        }
    }
}

impl Repository {
    /// What the user has done with this version of the work.
    pub(super) fn uptake(&self, target: &Target, work: &Work) -> Result<Uptake> {
        self.uptake_after(target, work, Discarded::No)
    }

    /// The same for work that the trailers of the merged branch name. Its own commits may be gone, and then it stays on offer.
    pub(super) fn uptake_of_held(&self, target: &Target, work: &Work) -> Result<Uptake> {
        let uptake = self.unless_gone(&[&work.base, &work.head], self.uptake(target, work))?;
        Ok(uptake.unwrap_or(Uptake::Untouched))
    }

    /// Whether the user had taken the work before its base branch was deleted or renamed.
    pub(super) fn is_in_gone_base(&self, target: &Target, work: &Work) -> Result<bool> {
        match &target.gone_base {
            Some(gone) => Ok(self.uptake_of_held(gone, work)? == Uptake::Taken),
            None => Ok(false),
        }
    }

    pub(super) fn uptake_after(
        &self,
        target: &Target,
        work: &Work,
        discarded: Discarded,
    ) -> Result<Uptake> {
        let mut evidence = self.evidence(target, &self.remainder(target, work)?, discarded)?;
        // This search reads whole patches, and could not change a result that is taken.
        if classify(&evidence) != Uptake::Taken && evidence.offer != Offer::OtherVersion {
            evidence.has_some_lines = self.has_part(target, work)?;
        }
        Ok(classify(&evidence))
    }

    /// A question that does not arise costs no call of git, and its answer stays false.
    fn evidence(&self, target: &Target, work: &Work, discarded: Discarded) -> Result<Evidence> {
        let offer = target.offer(work);
        let has_base_moved = target.base != work.base;
        let mut evidence = Evidence { offer, has_base_moved, ..Evidence::default() };
        let entries = match offer {
            Offer::OtherVersion => return Ok(evidence),
            Offer::ThisVersion => target.entries_of(&work.tree_id),
            Offer::Formerly => self.last_entries(work)?,
            Offer::Never => Vec::new(),
        };
        if let Some(last) = entries.last() {
            evidence.was_rebased = self.was_rebased(target, last)?;
        }
        if !has_base_moved {
            return Ok(evidence);
        }

        let base = &target.base;
        evidence.is_empty = self.changed(&work.base, &work.head, &[])?.is_empty();
        evidence.was_discarded =
            discarded == Discarded::Yes || self.revert_of(work, base)?.is_some();
        evidence.trace = self.trace(base, work)?;
        if let Some(Entry { change: [before, after], .. }) = entries.last()
            && offer == Offer::ThisVersion
        {
            // A rebuild gives the work other commits than those that the store knows.
            if evidence.trace.is_none() && self.has_corrected(base, &entries)? {
                evidence.trace = Some(Trace::CorrectedChange);
            }
            evidence.is_trace_outdated = evidence.trace.is_some()
                && self.trace(before, work)?.is_some()
                && !self.has_lines(base, before, after, Fidelity::Corrected)?;
        }
        if offer == Offer::ThisVersion || evidence.was_discarded {
            evidence.has_all_content = self.has_content(base, &work.base, &work.head)?;
        }
        let is_by_content =
            matches!(evidence.trace, Some(Trace::SameChange | Trace::CorrectedChange));
        if (is_by_content || evidence.has_all_content) && self.only_undoes_untaken(base, work)? {
            evidence.trace = evidence.trace.filter(|_| !is_by_content);
            evidence.has_all_content = false;
        }
        if evidence.trace.is_some() || evidence.was_rebased {
            evidence.has_no_content = self.lacks(base, work)?;
        }
        Ok(evidence)
    }

    /// Whether the work only undoes other work that `base` has never got. The content of `base` then says nothing about it.
    ///
    /// ```text
    /// main     A              lacks the line, but has not taken W
    ///           \
    /// merged     X───W        X adds a line, and W removes it
    /// ```
    fn only_undoes_untaken(&self, base: &str, work: &Work) -> Result<bool> {
        let Some(fork) = self.merge_base(base, &work.base)? else { return Ok(false) };
        Ok(*fork != *work.base
            && !self.holds(base, None, &work.head)?
            && !self.holds(base, None, &work.base)?
            && self.has_content(&fork, &work.base, &work.head)?)
    }

    /// Searches the history of `tip` for the work, with the cheapest question first.
    pub(super) fn trace(&self, tip: &str, work: &Work) -> Result<Option<Trace>> {
        let fork = self.fork(tip, work)?;
        let has_commits = match &fork {
            Some(fork) => **fork == *work.head,
            None => self.is_ancestor(&work.head, tip)?,
        };
        if has_commits {
            return Ok(Some(Trace::Commits));
        }
        if self.version_in(work, tip)?.is_some_and(|named| named.head == work.head) {
            return Ok(Some(Trace::Trailer));
        }
        if let Some(merged) = &work.merged_tip
            && self.has(merged)?
            && self.holds(tip, None, merged)?
        {
            return Ok(Some(Trace::MergedBranch));
        }
        let has_same_change = match &fork {
            Some(fork) => self.was_applied(tip, None, fork, &work.head, Fidelity::Intact)?,
            None => {
                // The base was rewritten, so the merge base would add its old commits to the change.
                let from = self.is_ancestor(&work.base, &work.head)?.then_some(&*work.base);
                self.holds(tip, from, &work.head)?
            }
        };
        if has_same_change {
            return Ok(Some(Trace::SameChange));
        }
        let is_corrected = self.has_corrected(tip, &self.last_entries(work)?)?;
        Ok(is_corrected.then_some(Trace::CorrectedChange))
    }

    /// The part of the work after the last version that the user has squashed or rebased.
    ///
    /// ```text
    /// main      A───T'         the user has squashed the first turn
    ///            \
    /// branch      T───R        the reply R removes a file that T has added
    /// ```
    ///
    /// Measured from A, that removal would not be part of the work. Measured from T, it is.
    pub(super) fn remainder(&self, target: &Target, work: &Work) -> Result<Work> {
        if target.base == work.base {
            return Ok(work.clone());
        }
        for version in work.earlier.iter().rev() {
            let is_step = version.base == work.base
                && version.head != work.base
                && version.head != work.head
                && self.is_ancestor_if_present(&version.head, &work.head)?;
            if !is_step {
                continue;
            }
            if self.trace(&target.base, version)?.is_some()
                || self.uptake(target, version)? == Uptake::PartlyTaken
            {
                return Ok(Work { base: version.head.clone(), ..work.clone() });
            }
        }
        Ok(work.clone())
    }

    /// Merges the rest of partly taken work into the base. `None` for other work.
    pub(super) fn rest(&self, target: &Target, work: &Work) -> Result<Option<Merged>> {
        if self.uptake(target, work)? != Uptake::PartlyTaken {
            return Ok(None);
        }
        let from = self.remainder(target, work)?.base;
        self.merge(Some(&from), [&target.base, &work.head]).map(Some)
    }

    /// The work in a merged branch that the user has decided on, and that a rebuild must therefore leave out.
    pub(crate) fn picked(&self, target: &Target) -> Result<Vec<WorkId>> {
        let mut picked = Vec::new();
        for work in target.works() {
            if self.uptake_of_held(target, work)? != Uptake::Untouched {
                picked.push(work.tree_id.clone());
            }
        }
        Ok(picked)
    }
}
