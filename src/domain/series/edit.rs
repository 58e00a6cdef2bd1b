//! The edits of a series. None of them changes the branch: [`derive`](super::derive) does that afterwards.

use super::{Hold, Offer, RECOVERABLE_SECONDS, Series, Step, StepId, Uptake, Wish};
use crate::domain::work::ids::{CommitId, WorkId};

/// Each new commit of the base may rewrite the branch, and the record must stay small.
const MAX_FORMER_OFFERS: usize = 20;

impl Series {
    /// Offers a step after all others.
    pub fn add(&mut self, step: Step) -> StepId {
        self.last_id += 1;
        self.steps.push(Step { id: self.last_id, ..step });
        self.last_id
    }

    pub fn set_wish(&mut self, ids: &[StepId], wish: &Wish, now: f64) {
        let is_closed = matches!(wish, Wish::Discarded | Wish::Replaced);
        for step in self.steps.iter_mut().filter(|step| ids.contains(&step.id)) {
            step.wish = wish.clone();
            if !step.is_taken() {
                step.closed_at = is_closed.then_some(now);
            }
        }
    }

    /// Takes these pieces of work out, as far as the base lacks them. Returns the other work that shares a step with them, and
    /// so cannot stay; nothing is changed then.
    pub fn discard(&mut self, works: &[WorkId], now: f64) -> Result<(), Vec<WorkId>> {
        let own = works.iter().flat_map(|work| self.steps_of(work));
        let own = Vec::from_iter(own.filter(|step| !step.is_taken()));
        let wanted = own.iter().filter(|step| step.wish != Wish::Discarded);
        let mut joined =
            Vec::from_iter(wanted.flat_map(|it| &it.results).map(|it| it.work.clone()));
        joined.retain(|work| !works.contains(work));
        if !joined.is_empty() {
            return Err(joined);
        }
        let ids = Vec::from_iter(own.iter().map(|step| step.id));
        self.set_wish(&ids, &Wish::Discarded, now);
        Ok(())
    }

    /// Offers held or discarded steps again, in their old places.
    pub fn restore(&mut self, ids: &[StepId]) {
        for step in self.steps.iter_mut().filter(|step| ids.contains(&step.id) && step.is_open()) {
            step.wish = Wish::Offered;
            step.closed_at = None;
        }
    }

    /// Leaves a step out, together with the other turns of its work. Half of a piece of work is never offered.
    pub fn hold(&mut self, id: StepId, why: &Hold) {
        let Some(cause) = self.step(id).cloned() else { return };
        for step in self.steps.iter_mut().filter(|it| it.is_offered() && it.shares_work(&cause)) {
            step.wish = Wish::Held(why.clone());
        }
    }

    /// Lets the next derivation try held steps again. A conflict costs nothing to try. A failed check is tried only if
    /// [`Series::is_retry_due`], and those steps then follow the work that has come back.
    pub fn retry_held(&mut self) {
        let is_due = std::mem::take(&mut self.is_retry_due);
        let is_tried = |step: &Step| match step.hold() {
            Some(Hold::Conflict(_)) => true,
            Some(Hold::Check(_)) => is_due,
            Some(Hold::Signed) | None => false,
        };
        let ids = Vec::from_iter(self.steps.iter().filter(|it| is_tried(it)).map(|it| it.id));
        if is_due {
            self.move_to_end(&ids);
        }
        self.restore(&ids);
    }

    pub fn move_to_end(&mut self, ids: &[StepId]) {
        self.steps.sort_by_key(|step| ids.contains(&step.id));
    }

    /// Forgets what these commits have taken, since a rewritten base has dropped them.
    pub fn forget_commits(&mut self, is_dropped: impl Fn(&CommitId) -> bool, now: f64) {
        let is_forgotten =
            |step: &Step| !step.is_expired(now) && step.uptake.commit().is_some_and(&is_dropped);
        let is_untaken =
            |step: &&Step| !step.is_taken() && !is_forgotten(step) && step.wish != Wish::Replaced;
        let untaken = Vec::from_iter(self.steps.iter().filter(is_untaken).cloned());
        for step in self.steps.iter_mut().filter(|step| is_forgotten(step)) {
            step.uptake = Uptake::Open;
            // It joins the other turns of its work, which may have been discarded or reverted meanwhile.
            if let Some(other) = untaken.iter().rfind(|other| other.shares_work(step))
                && step.wish != Wish::Replaced
            {
                step.wish = other.wish.clone();
                step.uptake = other.uptake.clone();
            }
            if matches!(step.wish, Wish::Offered | Wish::Held(_)) {
                step.closed_at = None;
            }
        }
    }

    /// Remembers the old history if this edit rewrote the branch, and drops expired entries.
    pub fn succeed(&mut self, old: &Offer, now: f64) {
        if !self.branch.links.starts_with(&old.links) {
            self.former.retain(|offer| !old.links.starts_with(&offer.links));
            self.former.push(Offer { links: old.links.clone(), ended_at: now });
        }
        self.former.retain(|offer| offer.ended_at + RECOVERABLE_SECONDS >= now);
        self.former.drain(..self.former.len().saturating_sub(MAX_FORMER_OFFERS));
        // No command discards a commit of the user, so one that is left out expires.
        for step in self.steps.iter_mut().filter(|it| it.hold().is_some() && it.results.is_empty())
        {
            step.closed_at.get_or_insert(now);
        }
        // A taken step stays, since its proof could not be found again. So does one that a pushed commit has.
        let in_branch = Vec::from_iter(self.branch.links.iter().flat_map(|link| &link.adds));
        self.steps.retain(|it| it.is_taken() || !it.is_expired(now) || in_branch.contains(&&it.id));
    }
}
