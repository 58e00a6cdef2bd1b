//! Adds a piece of work to the series, or brings a discarded one back.

use std::collections::BTreeSet;

use super::Edit;
use crate::domain::merge::{Verdict, Work};
use crate::domain::series::{Fit, Hold, Inquiry, Series, Step, StepId, Uptake, Version, Wish};
use crate::domain::words::short_id;
use crate::domain::work::ids::WorkId;
use crate::worktree::diff::fork_point;
use crate::worktree::merge::locating::{conflict_in_words, in_files};
use crate::worktree::merge::pending::{Foundation, Pending};
use crate::worktree::merge::record::Target;
use crate::worktree::merge::repository::Repository;
use crate::worktree::merge::trailers::RESOLVES;
use crate::worktree::{Result, listed};

impl Edit<'_> {
    /// Returns a verdict if the work cannot be added, or need not be.
    pub(super) fn add(
        &mut self,
        work: &mut Work,
        foundations: &[Foundation],
        companions: &[Work],
        squashes: bool,
    ) -> Result<Option<Verdict>> {
        let repository = self.repository;
        if self.request.is_restored
            || self.request.accepted.is_some() && repository.branch_of(work)?.is_none()
        {
            work.head = repository.restore(work)?;
        }
        if !repository.has(&work.head)? {
            let why = format!("the repository no longer has its commit {:.10}", work.head);
            return Ok(Some(Verdict::Refused(why)));
        }
        let base = &self.target.base_branch;
        let is_automatic = self.request.accepted.is_none() && self.request.repairs == 0;
        match repository.uptake(&self.target, work)? {
            Uptake::Taken(..) => return Ok(Some(Verdict::Done(format!("already in {base}")))),
            // A reply has changed nothing, as after a mere question.
            Uptake::Part(_) | Uptake::Reverted(_) if is_automatic => {
                return Ok(Some(Verdict::Done("it stays out, since it has not changed".into())));
            }
            _ => {}
        }
        let missing = repository.missing_foundations(&self.target, work, foundations)?;
        let refusal = unwanted_foundation(&missing)
            .or_else(|| unwanted_partners(&self.target.series, work, companions));
        if let Some(why) = refusal {
            return Ok(Some(Verdict::Refused(why)));
        }

        let before = self.target.clone();
        let mut offered = Vec::new();
        let mut joined = Vec::new();
        for Foundation { work: part, .. } in &missing {
            if repository.is_ancestor(&part.head, &work.base)? {
                offered.extend(self.offer(part, Vec::new(), squashes)?);
            } else {
                // A repair has moved the work's base, so the work's own change now includes this task.
                joined.push(Version::from(part));
            }
        }
        let own = Vec::from_iter(before.series.steps_of(&work.tree_id).iter().map(|it| it.id));
        let only_restores = self.request.only_restores
            && self.request.repairs == 0
            && work.earlier.iter().any(|turn| is_discarded(&before.series, turn));
        if only_restores {
            self.target.series.restore(&own);
            offered.extend(own);
        } else {
            offered.extend(self.offer(work, joined, squashes)?);
        }
        if self.request.has_new_check {
            let versions = self.target.series.steps.iter_mut().flat_map(|step| &mut step.results);
            versions.filter(|it| it.task == work.task_id).for_each(|it| it.is_unchecked = true);
        }

        let mut restored = Vec::new();
        if only_restores || is_discarded(&before.series, work) {
            for companion in companions.iter().filter(|it| is_discarded(&before.series, it)) {
                restored.extend(before.series.steps_of(&companion.tree_id).iter().map(|it| it.id));
            }
        }
        if let Some(Hold::Conflict(files)) = &self.arrange(&before.series, &offered, &restored)? {
            let words = conflict_in_words(repository, &before, work, files)?;
            return Ok(Some(if is_automatic && self.is_due_to_base(&before, work, files)? {
                Verdict::Refused(words)
            } else {
                Verdict::Conflict(words)
            }));
        }

        let series = &mut self.target.series;
        let old_steps = before.series.steps_of(&work.tree_id);
        let was_out = old_steps.iter().any(|it| !it.is_offered() && !it.is_taken());
        series.is_retry_due |= was_out && series.held().next().is_some();
        let markers = repository.new_markers(before.series.head(), series.head())?;
        let why = format!("has conflict markers{}", in_files(&markers));
        Ok((!markers.is_empty()).then_some(Verdict::Conflict(why)))
    }

    /// Derives the branch in the first arrangement that has no conflict: with the `companions` restored too, without them, or
    /// with the `offered` steps at the end. If none works, returns what holds up the last one.
    fn arrange(
        &mut self,
        before: &Series,
        offered: &[StepId],
        companions: &[StepId],
    ) -> Result<Option<Hold>> {
        let alone = self.target.series.clone();
        let mut together = alone.clone();
        together.restore(companions);
        let mut at_end = alone.clone();
        at_end.move_to_end(offered);
        let mut arrangements = vec![together, alone, at_end];
        arrangements.dedup();

        let mut obstacle = None;
        for series in arrangements {
            self.target.series = series;
            self.derive()?;
            let mut held = self.newly_held(before);
            held.extend(self.target.series.held().filter(|it| offered.contains(&it.id)).cloned());
            obstacle = held.first().and_then(Step::hold).cloned();
            if obstacle.is_none() {
                break;
            }
        }
        Ok(obstacle)
    }

    /// Whether the base's new commits cause this conflict, either directly or because they have pushed work that it builds on
    /// out of the branch. Such a conflict is repaired only when the user asks.
    fn is_due_to_base(
        &self,
        before: &Target,
        work: &Work,
        files: &BTreeSet<String>,
    ) -> Result<bool> {
        let repository = self.repository;
        for step in before.series.held() {
            let is_needed = step.version_of(&work.tree_id).is_some()
                || repository.fit(step, &work.base)? == Fit::Nothing;
            if is_needed && !repository.changed(&step.from, &step.commit, &[])?.is_disjoint(files) {
                return Ok(true);
            }
        }
        let fork = fork_point(&repository.git, &before.base, &work.head)?;
        Ok(repository.changers(before, work, files)?.is_empty()
            && !repository.changed(&fork, &before.base, &[])?.is_disjoint(files))
    }

    /// Edits the series so that it offers this version. Returns the steps that it has restored or added.
    fn offer(&mut self, work: &Work, joined: Vec<Version>, squashes: bool) -> Result<Vec<StepId>> {
        let repository = self.repository;
        let Pending { restored, replaced, joined: inherited, again, own, .. } =
            repository.pending(&self.target, work)?;
        let Target { series, base, .. } = &mut self.target;
        series.set_wish(&replaced, &Wish::Replaced, self.now);
        series.restore(&restored);
        let mut ids = restored;
        if again.is_empty() && own.is_none() {
            return Ok(ids);
        }

        let mut results = vec![Version::from(work)];
        for version in joined.into_iter().chain(inherited.into_iter().rev()) {
            if results.iter().all(|known| known.work != version.work) {
                results.push(version);
            }
        }
        let squashed = repository.message_of(work, &repository.credits(work)?)?;
        if !again.is_empty() {
            // Only the rest is offered. The part that the base has could conflict with later results.
            let rest = repository.apply_all(base, &again)?;
            let changes = if rest.is_clean {
                vec![(base.clone(), rest.files)]
            } else {
                let whole =
                    again.into_iter().map(|[from, to]| Ok((from, repository.files_of(&to)?)));
                whole.collect::<Result<_>>()?
            };
            for (from, files) in changes {
                ids.push(series.add(repository.new_step(
                    results.clone(),
                    &from,
                    &files,
                    &squashed,
                )?));
            }
        }
        let Some([from, head]) = own else { return Ok(ids) };
        let files = repository.files_of(&head)?;
        // A resolution would otherwise exist only in a merge commit, which a rebase drops.
        let step = if !squashes
            && self.request.repairs == 0
            && from != head
            && repository.is_ancestor(&from, &head)?
            && !repository.has_edited_merge(&from, &head)?
        {
            repository.step_with(
                results,
                &[&from, &head],
                &files,
                &repository.message_of(work, "")?,
            )?
        } else {
            repository.new_step(results, &from, &files, &squashed)?
        };
        let members = repository.resolved_by(series, work, base)?;
        if members.is_empty() {
            ids.push(series.add(step));
        } else {
            ids.extend(repository.split(series, step, &members, &squashed, self.now)?);
        }
        Ok(ids)
    }
}

impl Repository {
    /// The steps of other work whose conflicts a repair of this work has resolved too.
    fn resolved_by(&self, series: &Series, work: &Work, base: &str) -> Result<Vec<StepId>> {
        if work.earlier.is_empty() {
            return Ok(Vec::new());
        }
        let grep = format!("--grep={RESOLVES}");
        let log = self.ask(&["log", "--format=%B", &grep, &work.head, "--not", base, "--"])?;
        let commits = Vec::from_iter(log.lines().filter_map(|line| line.strip_prefix(RESOLVES)));
        let is_member = |step: &&Step| {
            step.is_open() && step.wish != Wish::Replaced && commits.contains(&&*step.commit)
        };
        Ok(series.steps.iter().filter(is_member).map(|step| step.id).collect())
    }

    /// Whether a merge commit that `head` would bring has content of its own.
    fn has_edited_merge(&self, from: &str, head: &str) -> Result<bool> {
        for commit in self.log(head, &[from])? {
            let is_edited = match &commit.parents[..] {
                [] | [_] => false,
                // git refuses to repeat a merge of unrelated histories.
                [ours, theirs] if self.merge_base(ours, theirs)?.is_some() => {
                    let repeated = self.merge(None, [ours, theirs])?;
                    !repeated.is_clean || repeated.files != commit.files
                }
                _ => true,
            };
            if is_edited {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Whether exactly this version of the work was discarded.
fn is_discarded(series: &Series, work: &Work) -> bool {
    series.steps_of(&work.tree_id).pop().is_some_and(|step| {
        step.wish == Wish::Discarded
            && step.version_of(&work.tree_id).is_some_and(|it| it.head == work.head)
    })
}

/// Refuses work that would bring in a base task which the user has not accepted.
fn unwanted_foundation(missing: &[Foundation]) -> Option<String> {
    let discarded = missing.iter().find(|it| it.is_discarded).map(|it| (it, "was discarded"));
    let doubtful = missing.iter().find(|it| it.needs_attention).map(|it| (it, "has a warning"));
    let (foundation, why) = discarded.or(doubtful)?;
    Some(format!("it builds on {}, which {why}; merge that first", foundation.work.name))
}

/// Refuses work that shares a discarded step with results that the user has not asked for.
fn unwanted_partners(series: &Series, work: &Work, companions: &[Work]) -> Option<String> {
    let steps = series.steps_of(&work.tree_id);
    let discarded = steps.iter().filter(|step| step.wish == Wish::Discarded && !step.is_taken());
    let is_asked = |id: &WorkId| companions.iter().chain([work]).any(|it| it.tree_id == *id);
    let unasked =
        Vec::from_iter(discarded.flat_map(|step| &step.results).filter(|it| !is_asked(&it.work)));
    let names = listed(unasked.iter().map(|it| &it.name))?;
    let ids = Vec::from_iter(unasked.iter().map(|it| short_id(&it.task))).join(" ");
    Some(format!(
        "one repair has joined it with {names}, which was discarded; `leasehold merge {} {ids}` brings back all of them",
        short_id(&work.task_id)
    ))
}
