//! Turns a request into an edit of the series, and derives the commit that it proposes for the merged branch.

use indexmap::IndexSet;

use super::locating::{conflict_in_words, in_files};
use super::pending::{Foundation, Pending};
use super::record::Target;
use super::repository::Repository;
use super::trailers::RESOLVES;
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::{Candidate, MergeRequest, Verdict, Work};
use crate::domain::series::{
    Hold, Series, Step, StepId, Uptake, Version, Wish, derive, latest_versions,
};
use crate::domain::title::{TASK_TRAILER, TRAILER, commit_message};
use crate::domain::words::short_id;
use crate::domain::work::ids::{CommitId, WorkId};
use crate::worktree::diff::fork_point;
use crate::worktree::{Result, listed};

/// One request, while it edits the series.
struct Edit<'a> {
    repository: &'a Repository,
    /// Its series has followed the base, and then gets the edit.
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
            // The user's commits may go too if they have only changed the work and undone it, so that nothing of them is lost.
            let old_tip = before.tip.as_ref().unwrap_or(&before.base);
            let lost = self.repository.changed(old_tip, &tip, &[])?;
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

    fn add(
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
        if matches!(repository.uptake(&self.target, work)?, Uptake::Taken(..)) {
            return Ok(Some(Verdict::Done(format!("already in {}", self.target.base_branch))));
        }
        let missing = repository.missing_foundations(&self.target, work, foundations)?;
        let discarded = missing.iter().find(|it| it.is_discarded).map(|it| (it, "was discarded"));
        let doubtful = missing.iter().find(|it| it.needs_attention).map(|it| (it, "has a warning"));
        if let Some((Foundation { work: Work { name, .. }, .. }, why)) = discarded.or(doubtful) {
            return Ok(Some(Verdict::Refused(format!(
                "it builds on {name}, which {why}; merge that first"
            ))));
        }

        let discarded = self.target.series.steps_of(&work.tree_id);
        let discarded =
            discarded.iter().filter(|step| step.wish == Wish::Discarded && !step.is_taken());
        let is_asked = |id: &WorkId| companions.iter().chain([&*work]).any(|it| it.tree_id == *id);
        let unasked = Vec::from_iter(
            discarded.flat_map(|step| &step.results).filter(|it| !is_asked(&it.work)),
        );
        if let Some(names) = listed(unasked.iter().map(|it| &it.name)) {
            let ids = Vec::from_iter(unasked.iter().map(|it| short_id(&it.task))).join(" ");
            return Ok(Some(Verdict::Refused(format!(
                "one repair has joined it with {names}, which was discarded; `leasehold merge {} {ids}` brings back all of them",
                short_id(&work.task_id)
            ))));
        }

        let before = self.target.clone();
        let mut offered = Vec::new();
        // The repair of the work has moved its base, and so its own change has those of its base tasks too.
        let mut joined = Vec::new();
        for Foundation { work: part, .. } in &missing {
            if repository.is_ancestor(&part.head, &work.base)? {
                offered.extend(self.offer(part, Vec::new(), squashes)?);
            } else {
                joined.push(Version::from(part));
            }
        }
        offered.extend(self.offer(work, joined, squashes)?);
        let was_discarded = |work: &Work| {
            let last = before.series.steps_of(&work.tree_id).pop();
            last.is_some_and(|step| {
                step.wish == Wish::Discarded
                    && step.version_of(&work.tree_id).is_some_and(|it| it.head == work.head)
            })
        };
        if self.request.has_new_check {
            let versions = self.target.series.steps.iter_mut().flat_map(|step| &mut step.results);
            versions.filter(|it| it.task == work.task_id).for_each(|it| it.is_unchecked = true);
        }
        let alone = self.target.series.clone();
        for companion in companions.iter().filter(|it| was_discarded(work) && was_discarded(it)) {
            let ids =
                Vec::from_iter(before.series.steps_of(&companion.tree_id).iter().map(|it| it.id));
            self.target.series.restore(&ids);
        }

        // Restored steps return to their places. If later work has taken those, they come last.
        let mut at_end = alone.clone();
        at_end.move_to_end(&offered);
        let mut tries = vec![self.target.series.clone(), alone, at_end];
        tries.dedup_by(|a, b| {
            a.steps
                .iter()
                .map(|it| (it.id, &it.wish))
                .eq(b.steps.iter().map(|it| (it.id, &it.wish)))
        });
        let mut conflicts = None;
        for series in tries {
            self.target.series = series;
            self.derive()?;
            let mut held = self.newly_held(&before.series);
            held.extend(self.target.series.held().filter(|it| offered.contains(&it.id)).cloned());
            conflicts = held.first().and_then(Step::hold).cloned();
            if conflicts.is_none() {
                break;
            }
        }
        if let Some(Hold::Conflict(files)) = &conflicts {
            let words = conflict_in_words(repository, &before, work, files)?;
            let is_free = self.request.accepted.is_none() && self.request.repairs == 0;
            return Ok(Some(if is_free && self.is_due_to_base(&before, work, files)? {
                Verdict::Refused(words)
            } else {
                Verdict::Conflict(words)
            }));
        }

        let series = &mut self.target.series;
        let was_out = before
            .series
            .steps_of(&work.tree_id)
            .iter()
            .any(|it| !it.is_offered() && !it.is_taken());
        series.is_retry_due |= was_out && series.held().next().is_some();
        let [start, tip] = [&before.series, &*series].map(|it| it.tip.as_ref().unwrap_or(&it.base));
        let markers = repository.new_markers(start, tip)?;
        let why = format!("has conflict markers{}", in_files(&markers));
        Ok((!markers.is_empty()).then_some(Verdict::Conflict(why)))
    }

    /// Whether the work conflicts with new commits of the base, or lacks work that those have pushed out. No agent is paid for that
    /// unless the user asks.
    fn is_due_to_base(
        &self,
        before: &Target,
        work: &Work,
        files: &std::collections::BTreeSet<String>,
    ) -> Result<bool> {
        let repository = self.repository;
        for step in before.series.held() {
            if !repository.changed(&step.from, &step.commit, &[])?.is_disjoint(files) {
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

    /// The message of a result's commit, up to our own trailers.
    fn message_of(&self, work: &Work, credits: &str) -> Result<String> {
        let subject = self.subject_of(work)?;
        let subject = subject.as_ref().unwrap_or(&work.description.title);
        Ok(commit_message(subject, &work.description.answer, credits))
    }

    /// The sign-offs and the co-authors in the work's own commits, as trailers. A project may reject a commit without them.
    fn credits(&self, work: &Work) -> Result<String> {
        let bases =
            IndexSet::<&str>::from_iter(work.earlier.iter().chain([work]).map(|it| &*it.base));
        let mut credits = IndexSet::new();
        for commit in self.log(&work.head, &Vec::from_iter(bases))? {
            let last = commit.message.trim_end().rsplit_once("\n\n").unwrap_or_default().1;
            let is_credit = |line: &&str| {
                let key = line.split_once(':').unwrap_or_default().0.to_lowercase();
                ["signed-off-by", "co-authored-by"].contains(&&*key) && !line.contains(TRAILER)
            };
            credits.extend(last.lines().filter(is_credit).map(|line| format!("{line}\n")));
        }
        Ok(credits.into_iter().collect())
    }

    /// The subject that its agent has proposed, or else that of the only commit in its first version, if the task made that itself.
    fn subject_of(&self, work: &Work) -> Result<Option<String>> {
        if work.description.subject.is_some() {
            return Ok(work.description.subject.clone());
        }
        let first = work.earlier.iter().find(|it| it.base != it.head).unwrap_or(work);
        Ok(match &self.log(&first.head, &[&first.base])?[..] {
            [only] if !only.message.contains(TASK_TRAILER) => {
                only.message.lines().next().map(Into::into)
            }
            _ => None,
        })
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
