//! Turns a request into an edit of the series, and derives the commit that it proposes for the merged branch.

mod adding;

use super::locating::in_files;
use super::pending::Foundation;
use super::record::Target;
use super::repository::Repository;
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::{Candidate, MergeRequest, Verdict, Work};
use crate::domain::series::{Hold, Series, Step, Wish, derive, latest_versions};
use crate::domain::words::short_id;
use crate::domain::work::ids::{CommitId, WorkId};
use crate::worktree::{Result, listed};

/// One request, while it edits the series.
struct Edit<'a> {
    repository: &'a Repository,
    /// A copy, whose series is edited.
    target: Target,
    request: &'a MergeRequest,
    now: f64,
}

impl Repository {
    /// `foundations` has the nearest first. `companions` wait for the same kind of request, and are discarded or restored in the
    /// same edit, since results may need each other.
    pub(crate) fn candidate(
        &self,
        request: MergeRequest,
        mut work: Work,
        foundations: &[Foundation],
        companions: &[Work],
        squashes: bool,
    ) -> Result<Candidate> {
        let found = self.target(&request.base_branch)?;
        let mut edit = Edit {
            repository: self,
            target: found.clone(),
            request: &request,
            now: SystemClock.now(),
        };
        let mut start = found.base.clone();
        let verdict = if let Some((why, advice)) = self.objection(&request.base_branch)? {
            Some(Verdict::Refused(format!("{why}; {advice}")))
        } else {
            if request.is_rebuild {
                edit.target.series.retry_held();
            }
            start = edit.derive()?;
            if request.is_rebuild {
                None
            } else if request.is_revert {
                edit.discard(&work, companions)?
            } else {
                edit.add(&mut work, foundations, companions, squashes)?
            }
        };
        let Edit { target, .. } = edit;
        let advice =
            if request.is_revert { way_through(&found.series, &work, None) } else { String::new() };
        let candidate = Candidate {
            request,
            work,
            start: start.to_string(),
            advice,
            verdict,
            ..Candidate::default()
        };
        self.propose(candidate, &found, target.series)
    }

    /// Completes a candidate with the series that it proposes in place of that of `found`.
    pub(super) fn propose(
        &self,
        mut candidate: Candidate,
        found: &Target,
        mut series: Series,
    ) -> Result<Candidate> {
        let name = candidate.request.merged_branch();
        let offered = latest_versions(series.offered());
        candidate.held = offered.iter().map(|it| it.task.to_string()).collect();
        // A new check runs once, in the merge that brings it.
        let MergeRequest { has_new_check, task, .. } = &candidate.request;
        let unchecked =
            offered.iter().filter(|it| it.is_unchecked && !(*has_new_check && *it.task == **task));
        candidate.unchecked = unchecked.map(|it| it.task.to_string()).collect();
        candidate.held_before = found.task_ids();
        candidate.commit = series.tip.as_ref().unwrap_or(&found.base).to_string();
        candidate.base = found.base.to_string();
        candidate.old = found.tip.as_ref().map(ToString::to_string);
        candidate.record.clone_from(&found.record);
        candidate.accepts_doubts = candidate.request.accepted.is_some()
            || candidate.request.is_rebuild
            || found.series.checked.as_ref().is_some_and(|it| it.is_doubted());
        if series.tip != found.tip || candidate.held != candidate.held_before {
            series.checked = None;
        }

        if candidate.verdict.is_none() {
            let is_new = |step: &Step| {
                found.series.step(step.id).is_none_or(|old| old.placed != step.placed)
            };
            let fault = self.fault_in(&series, is_new)?;
            let state = if candidate.request.is_rebuild { "rebuilt" } else { "already in" };
            candidate.verdict = match (fault, &series.checked) {
                (Some(fault), _) => {
                    Some(Verdict::Refused(format!("{name} stays as it is: {fault}")))
                }
                (_, Some(checked)) if series == found.series && found.record.is_some() => {
                    Some(Verdict::Done(format!("{state} {name}; {}", checked.text())))
                }
                _ => self.checked_out(&name).map(Verdict::CheckedOut),
            };
        }
        let dropped = found.offer.links.iter().find(|link| !series.branch.links.contains(link));
        if let Some(link) = dropped.filter(|_| candidate.request.is_revert)
            && self.unpublished(&link.commit)?.contains(&*link.commit)
        {
            candidate.erased = Some(link.commit.to_string());
        }
        series.succeed(&found.offer, SystemClock.now());
        candidate.series = series;
        Ok(candidate)
    }
}

impl Edit<'_> {
    fn derive(&mut self) -> Result<CommitId> {
        derive(&mut self.target.series, &self.target.base, self.repository, self.now)
    }

    /// The steps that conflict now, and did not in `before`.
    fn newly_held(&self, before: &Series) -> Vec<Step> {
        let was_held = |step: &&Step| before.step(step.id).is_some_and(|old| old.hold().is_some());
        self.target.series.held().filter(|step| !was_held(step)).cloned().collect()
    }

    fn discard(&mut self, work: &Work, companions: &[Work]) -> Result<Option<Verdict>> {
        let before = self.target.series.clone();
        let steps = before.steps_of(&work.tree_id);
        if !steps.is_empty() && steps.iter().all(|step| step.is_taken()) {
            let base = &self.target.base_branch;
            return Ok(Some(Verdict::Refused(format!("{base} has it by now; revert it there"))));
        }
        if steps.iter().all(|step| step.is_taken() || step.wish == Wish::Discarded) {
            return Ok(Some(Verdict::Done(format!(
                "already out of {}",
                self.request.merged_branch()
            ))));
        }

        let works = Vec::from_iter(companions.iter().chain([work]).map(|it| it.tree_id.clone()));
        if let Err(joined) = self.target.series.discard(&works, self.now) {
            let others = latest_versions(before.steps.iter())
                .into_iter()
                .filter(|it| joined.contains(&it.work));
            let others = Vec::from_iter(others);
            let names = listed(others.iter().map(|it| &it.name)).unwrap_or_default();
            let ids = Vec::from_iter(others.iter().map(|it| short_id(&it.task))).join(" ");
            return Ok(Some(Verdict::Refused(format!(
                "one repair has joined its lines with those of {names}; `leasehold discard {} {ids}` discards all of them, or a reply can remove its part",
                short_id(&work.task_id)
            ))));
        }
        let tip = self.derive()?;
        let blocked = self.newly_held(&before);
        let Some(Hold::Conflict(files)) = blocked.first().and_then(Step::hold) else {
            return Ok(None);
        };
        if let Some(own) = blocked.iter().find(|step| step.results.is_empty()) {
            // If the user's commits cancel each other out, they can be dropped with the work, and nothing is lost.
            let lost = self.repository.changed(before.head(), &tip, &[])?;
            let mut is_lossless = true;
            for step in &blocked {
                is_lossless &= step.results.is_empty()
                    && self.repository.changed(&step.from, &step.commit, &[])?.is_disjoint(&lost);
            }
            if !is_lossless {
                return Ok(Some(Verdict::Refused(format!(
                    "your commit {:.10} builds on it{}; undo both on the merged branch, and discard it again",
                    own.commit,
                    in_files(files)
                ))));
            }
            let ids = Vec::from_iter(blocked.iter().map(|step| step.id));
            self.target.series.set_wish(&ids, &Wish::Discarded, self.now);
            self.derive()?;
            return Ok(None);
        }
        let later =
            Vec::from_iter(blocked.iter().flat_map(|it| &it.results).map(|it| it.work.clone()));
        let advice = way_through(&before, work, Some(&later));
        Ok(Some(Verdict::Refused(format!(
            "later work needs its lines{}; {advice}",
            in_files(files)
        ))))
    }
}

/// Says how to discard work together with the results that need it, or else with all later ones.
fn way_through(series: &Series, work: &Work, needing: Option<&[WorkId]>) -> String {
    let later = series.offered().skip_while(|step| step.version_of(&work.tree_id).is_none());
    let mut later = latest_versions(later);
    later.retain(|it| {
        it.work != work.tree_id && needing.is_none_or(|works| works.contains(&it.work))
    });
    let own = short_id(&work.task_id);
    let ids = Vec::from_iter(later.iter().map(|it| short_id(&it.task))).join(" ");
    match listed(later.iter().map(|it| &it.name)) {
        Some(names) => format!(
            "discard it together with the later work that needs it; `leasehold discard {own} {ids}` also takes out {names}, \
             and `leasehold merge TASK` brings one of those back, which may pay for a repair"
        ),
        None => "undo what needs it on the merged branch, and discard it again".into(),
    }
}
