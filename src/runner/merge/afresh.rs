//! Starts a merged branch afresh when its base has left it behind, with the results that still pass there. No agent is asked.

use std::collections::HashMap;

use super::{Merge, base_fails};
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::{Candidate, Verdict};
use crate::runner::checks::Failure;
use crate::runner::say;
use crate::runner::script::{ScriptCheck, line_of};
use crate::runner::worktree::Unready;
use crate::worktree::{Omitted, Replayed, Repository};

/// Why a check has failed, by its index and the files that it saw.
type Runs = HashMap<(usize, String), Option<Failure>>;

impl Merge<'_> {
    pub(super) fn start_afresh(&mut self, candidate: &Candidate) -> Result<Verdict, Unready> {
        let Candidate { request, base, .. } = candidate;
        say(&format!(
            "trying the results of {} on {}",
            request.merged_branch(),
            request.base_branch
        ));
        let (repository, checks) = (Repository::of(self.tree)?, &self.wanted.checks);
        let target = repository.target(&request.base_branch)?;
        let picked = repository.picked(&target)?.iter().map(ToString::to_string).collect();
        let mut omitted = Omitted { keys: picked, checks: candidate.unchecked.clone() };
        let own = checks.iter().position(|check| check.of.task_ids.contains(&request.task));
        let mut runs = Runs::new();
        self.tree.record.warnings.clear();
        loop {
            let steps = repository.replay(&target, &mut omitted)?;
            let due = |count: usize| due_checks(checks, &steps[..count], &omitted, own);
            let Some((step, index, failure)) = self.first_failure(&steps, &due, &mut runs)? else {
                let commit = steps.last().map(|last| last.commit.as_str());
                return self.accept(candidate, !due(steps.len()).is_empty(), |tree, checked| {
                    tree.start_afresh(candidate, commit, checked, SystemClock.now())
                });
            };
            let check = &checks[index];
            if let Some(old) = &candidate.old
                && let Some(verdict) = self.outage(candidate, check, &failure, old)?
            {
                return Ok(verdict);
            }
            let why = failure.why;
            let is_of_base = self.run_once(index, base, base, &mut runs)?.is_some();
            if is_of_base && own == Some(index) && check.of.has_passed {
                return Ok(base_fails(candidate, &why));
            }
            let (line, directory) = (line_of(&check.command), &check.of.place.subdirectory);
            if let Some(work) =
                step.work.as_ref().filter(|_| is_of_base && own.is_some_and(|own| own != index))
                && self.tree.edited_scripts([&work.base, base], &line, directory)?.is_some()
            {
                say(&format!("the check of {} replaces {}", request.name, check.of.check.name()));
                omitted.checks.extend_from_slice(&check.of.task_ids);
            } else {
                let name = step.work.as_ref().map_or(&step.key, |work| &work.name);
                say(&format!("leaving out {name}: {why}"));
                omitted.keys.push(step.key.clone());
            }
        }
    }

    /// If the last commit fails, returns the first that does, with the index of the check and the reason.
    fn first_failure<'s>(
        &mut self,
        steps: &'s [Replayed],
        due: &dyn Fn(usize) -> Vec<usize>,
        runs: &mut Runs,
    ) -> Result<Option<(&'s Replayed, usize, Failure)>, Unready> {
        let mut failure = |count: usize| {
            for index in due(count) {
                let step = &steps[count - 1];
                if let Some(why) = self.run_once(index, &step.commit, &step.files, runs)? {
                    return Ok(Some((step, index, why)));
                }
            }
            Ok(None)
        };
        match failure(steps.len())? {
            Some(_) => (1..=steps.len()).find_map(|count| failure(count).transpose()).transpose(),
            None => Ok(None),
        }
    }

    fn run_once(
        &mut self,
        index: usize,
        commit: &str,
        files: &str,
        runs: &mut Runs,
    ) -> Result<Option<Failure>, Unready> {
        let (key, check) = ((index, files.to_owned()), &self.wanted.checks[index]);
        if let Some(known) = runs.get(&key) {
            return Ok(known.clone());
        }
        let doubts = self.tree.record.warnings.len();
        let mut why = self.run_silently(check, commit)?;
        let base =
            self.tree.record.candidate.as_ref().map(|it| it.base.clone()).unwrap_or_default();
        if why.is_some()
            && let Some(check) = self.experiment(check).without_ci(&base)?
        {
            why = self.run_silently(&check, commit)?;
        }
        if why.is_some() {
            self.tree.record.warnings.truncate(doubts);
        }
        Ok(runs.entry(key).or_insert(why).clone())
    }
}

/// The indexes of the checks that these results must pass. `own` stands in for those that the base has removed.
fn due_checks(
    checks: &[ScriptCheck],
    steps: &[Replayed],
    omitted: &Omitted,
    own: Option<usize>,
) -> Vec<usize> {
    let check_of = |id: &String| match omitted.checks.contains(id) {
        true => own,
        false => checks.iter().position(|check| check.of.task_ids.contains(id)),
    };
    steps.iter().filter_map(|step| check_of(&step.work.as_ref()?.task_id.to_string())).collect()
}
