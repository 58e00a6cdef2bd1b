//! Makes a merged branch pass on today's base, by leaving out the results with which it fails. No agent is asked.

use std::collections::HashMap;

use super::{Merge, base_fails};
use crate::domain::merge::{Candidate, Verdict};
use crate::runner::checks::Failure;
use crate::runner::say;
use crate::runner::script::{ScriptCheck, line_of};
use crate::runner::worktree::Unready;
use crate::worktree::{Rebuild, Stage, listed};

/// How a check has failed, by its index and the files that it saw.
type Runs = HashMap<(usize, String), Option<Failure>>;

/// The first stage that fails, with the index of its check.
struct Culprit<'a> {
    stage: &'a Stage,
    check: usize,
    failure: Failure,
}

impl Merge<'_> {
    /// Ends a rebuild. Any other request must start again afterwards.
    pub(super) fn leave_out(&mut self, candidate: &Candidate) -> Result<Verdict, Unready> {
        let Candidate { request, base, .. } = candidate;
        let name = request.merged_branch();
        say(&format!("trying the results of {name} on {}", request.base_branch));
        let checks = &self.wanted.checks;
        let own = checks.iter().position(|check| check.of.task_ids.contains(&request.task));
        let mut rebuild = Rebuild::of(self.tree, candidate)?;
        let mut runs = Runs::new();
        self.tree.record.warnings.clear();
        let has_checks = loop {
            let stages = rebuild.stages()?;
            let Some(Culprit { stage, check: index, failure }) =
                self.first_failure(&rebuild, &stages, own, &mut runs)?
            else {
                break !due_checks(checks, &stages, own).is_empty();
            };
            let check = &checks[index];
            if let Some(old) = &candidate.old
                && let Some(verdict) = self.outage(candidate, check, &failure, old)?
            {
                return Ok(verdict);
            }
            let why = failure.why;
            let is_of_base = self.run_once(index, base, &mut runs, || Ok(base.clone()))?.is_some();
            if is_of_base && own == Some(index) && check.of.has_passed {
                return Ok(base_fails(candidate, &why));
            }
            let line = line_of(&check.command);
            let directory = &check.of.place.subdirectory;
            if is_of_base
                && own.is_some_and(|own| own != index)
                && let Some(result) = stage.results.first()
                && self
                    .tree
                    .edited_scripts(
                        [&self.tree.fork_point(&result.base, base)?, base],
                        &line,
                        directory,
                    )?
                    .is_some()
            {
                say(&format!("the check of {} replaces {}", request.name, check.of.check.name()));
                rebuild.replace_checks(&check.of.task_ids);
            } else {
                let names = listed(stage.results.iter().map(|it| &it.name));
                say(&format!("leaving out {}: {why}", names.as_deref().unwrap_or("your commit")));
                rebuild
                    .hold(stage.step, &format!("with {} at {base:.7}, {why}", request.base_branch));
            }
        };

        let rebuilt = rebuild.into_candidate(candidate)?;
        let verdict = match rebuilt.verdict.clone() {
            Some(verdict) => verdict,
            None => self.accept(&rebuilt, has_checks)?,
        };
        Ok(match verdict {
            Verdict::Done(_) if !request.is_rebuild => {
                Verdict::Moved(format!("{name} was rebuilt"))
            }
            verdict => {
                self.tree.record.candidate = Some(rebuilt);
                verdict
            }
        })
    }

    /// If the last stage fails, finds the one at which that begins by bisection.
    fn first_failure<'s>(
        &mut self,
        rebuild: &Rebuild,
        stages: &'s [Stage],
        own: Option<usize>,
        runs: &mut Runs,
    ) -> Result<Option<Culprit<'s>>, Unready> {
        let checks = &self.wanted.checks;
        let mut culprit_at = |count: usize| {
            for check in due_checks(checks, &stages[..count], own) {
                let stage = &stages[count - 1];
                if self.runner.has_passed(self.tree, &checks[check], &stage.files) {
                    continue;
                }
                let commit = || Ok(rebuild.commit(stage)?);
                if let Some(failure) = self.run_once(check, &stage.files, runs, commit)? {
                    return Ok(Some(Culprit { stage, check, failure }));
                }
            }
            Ok::<_, Unready>(None)
        };
        let Some(mut culprit) = culprit_at(stages.len())? else { return Ok(None) };
        let mut passing = 0;
        let mut failing = stages.len();
        while failing - passing > 1 {
            let middle = passing.midpoint(failing);
            match culprit_at(middle)? {
                Some(earlier) => (culprit, failing) = (earlier, middle),
                None => passing = middle,
            }
        }
        Ok(Some(culprit))
    }

    /// Runs a check on the commit with these `files`, unless it has before. A failure counts only if it repeats.
    fn run_once(
        &mut self,
        index: usize,
        files: &str,
        runs: &mut Runs,
        commit: impl FnOnce() -> Result<String, Unready>,
    ) -> Result<Option<Failure>, Unready> {
        let key = (index, files.to_owned());
        if let Some(known) = runs.get(&key) {
            return Ok(known.clone());
        }
        let check = &self.wanted.checks[index];
        let commit = commit()?;
        let doubts = self.tree.record.warnings.len();
        let mut failure = self.run_silently(check, &commit)?;
        if failure.as_ref().is_some_and(Failure::may_be_flaky) {
            let base = self.tree.record.candidate.as_ref().map(|it| it.base.clone());
            let without_ci = self.experiment(check).without_ci(&base.unwrap_or_default())?;
            failure = self.run_silently(without_ci.as_ref().unwrap_or(check), &commit)?;
        }
        if failure.is_some() {
            self.tree.record.warnings.truncate(doubts);
        }
        Ok(runs.entry(key).or_insert(failure).clone())
    }
}

/// The indexes of the checks that these stages must pass. `own` stands in for those that the base has removed.
fn due_checks(checks: &[ScriptCheck], stages: &[Stage], own: Option<usize>) -> Vec<usize> {
    let results = stages.iter().flat_map(|stage| &stage.results);
    let of_results = results.filter_map(|result| {
        let has_task =
            |check: &ScriptCheck| check.of.task_ids.iter().any(|id| **id == *result.task);
        if result.is_unchecked { own } else { checks.iter().position(has_task) }
    });
    Vec::from_iter(indexmap::IndexSet::<usize>::from_iter(of_results))
}
