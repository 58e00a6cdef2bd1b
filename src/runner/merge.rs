//! Runs the checks of a merge, and moves the merged branch if they pass.

mod leaving_out;

use super::checks::Failure;
use super::diagnosis::Experiment;
use super::script::{ScriptCheck, ScriptTree, line_of};
use super::worktree::Unready;
use super::{FAILED, Runner, STOPPED, say};
use crate::domain::diagnosis::Diagnosis;
use crate::domain::merge::{Candidate, Verdict};
use crate::domain::work::checked::Checked;
use crate::domain::work::phase::Phase;
use crate::launch::merge_check::MergeCheck;
use crate::process::End;
use crate::worktree::Tree;

struct Merge<'a> {
    runner: &'a mut Runner,
    tree: &'a mut Tree,
    wanted: &'a ScriptTree,
}

impl Runner {
    /// Ends with 0 only if the merged branch is as requested.
    pub(super) fn merge(
        &mut self,
        tree: &mut Tree,
        wanted: &ScriptTree,
        candidate: &Candidate,
    ) -> Result<(), End> {
        say(&candidate.request.in_words());
        self.base = Some(candidate.start.clone());
        let mut merge = Merge { runner: self, tree, wanted };
        let verdict = candidate.verdict.clone().map_or_else(|| merge.decide(candidate), Ok);
        let verdict = verdict.map_err(|unready| unready.end(tree))?;
        say(verdict.words());
        let is_done = matches!(verdict, Verdict::Done(_));
        tree.decide(verdict).map_err(|error| Unready::from(error).end(tree))?;
        if is_done { Ok(()) } else { Err(FAILED) }
    }
}

impl Merge<'_> {
    fn decide(&mut self, candidate: &Candidate) -> Result<Verdict, Unready> {
        // Only the record changes.
        if let Some(checked) = &candidate.series.checked {
            return Ok(self.tree.advance(candidate, Some(checked.clone()))?);
        }
        let checks = &self.wanted.checks;
        for check in checks.iter().filter(|it| it.of.has_passed && candidate.is_unreviewed) {
            let (line, MergeCheck { place, owner, .. }) = (line_of(&check.command), &check.of);
            if let Some(names) = self.tree.edited_scripts(
                [&candidate.start, &candidate.commit],
                &line,
                &place.subdirectory,
            )? {
                let why = format!(
                    "it edits {names}, which the check of {owner} runs, so it is merged only on request"
                );
                return Ok(Verdict::Refused(why));
            }
        }
        for check in checks {
            // A failure may have been a flake.
            if candidate.request.accepted.is_some() || candidate.request.is_rebuild {
                self.runner.forget_red_bases(self.tree, check);
            }
            say(&format!("running the check {} of {}", check.of.check.name(), check.of.owner));
            self.runner.set_phase(Some(Phase::Checking(check.of.check.name())));
            let without_ci = self.runner.known_without_ci(self.tree, check, &candidate.base);
            let check = without_ci.as_ref().unwrap_or(check);
            let Some(failure) = self.run(check, &candidate.commit)? else { continue };
            match self.diagnose(candidate, check, &failure)? {
                Some(diagnosis) if diagnosis.is_pass() => {
                    say(&diagnosis.in_words());
                    self.tree.record.diagnosis = Some(diagnosis);
                }
                cause @ (Some(Diagnosis::RedBase(_)) | None) => {
                    let proven = candidate.old.as_deref().filter(|_| check.of.has_passed);
                    let proven = proven.unwrap_or(&candidate.work.base);
                    if let Some(verdict) = self.outage(candidate, check, &failure, proven)? {
                        return Ok(verdict);
                    }
                    // Only a new dependency may need the registry.
                    let why = match failure.is_of_setup {
                        true => format!("{}; {}", failure.why, outage_advice(candidate)),
                        false => failure.why,
                    };
                    return self.blame(candidate, check, &why, cause.is_some());
                }
                Some(diagnosis) => {
                    return Ok(refusal(
                        candidate,
                        &format!("{}; {}", failure.why, diagnosis.in_words()),
                    ));
                }
            }
        }
        self.accept(candidate, !checks.is_empty())
    }

    /// Moves the branch after its checks have passed, unless there are doubts about them.
    fn accept(&mut self, candidate: &Candidate, has_checks: bool) -> Result<Verdict, Unready> {
        let doubts = &mut self.tree.record.warnings;
        doubts.extend_from_slice(&candidate.doubts);
        doubts.sort();
        doubts.dedup();
        let checked = match &doubts[..] {
            _ if !has_checks => Checked::Nothing,
            [] => Checked::Passed,
            doubts => Checked::Doubted(format!(", but {}", doubts.join("; "))),
        };
        if matches!(checked, Checked::Doubted(_)) && !candidate.accepts_doubts {
            let why = format!("{}, so it is merged only on request", checked.text());
            return Ok(Verdict::Refused(why));
        }
        if self.runner.process.is_stopped() {
            return Err(Unready::Stopped(STOPPED));
        }
        Ok(self.tree.advance(candidate, Some(checked))?)
    }

    /// Looks for a cause that no repair can mend, if the work or the check is an agent's.
    fn diagnose(
        &mut self,
        candidate: &Candidate,
        check: &ScriptCheck,
        failure: &Failure,
    ) -> Result<Option<Diagnosis>, Unready> {
        if !candidate.is_of_agent && !check.of.place.rules.sets_ci {
            let passes =
                failure.may_be_flaky() && self.run_silently(check, &candidate.commit)?.is_none();
            return Ok(passes.then_some(Diagnosis::Flaky));
        }
        let (bases, doubts) =
            (std::slice::from_ref(&candidate.base), self.tree.record.warnings.clone());
        let mut experiment = self.experiment(check);
        Ok(experiment.diagnose(failure, &candidate.commit, (bases, ""), &doubts)?.diagnosis)
    }

    fn experiment<'a>(&'a mut self, check: &'a ScriptCheck) -> Experiment<'a> {
        Experiment { runner: self.runner, tree: self.tree, needs: &self.wanted.needs, check }
    }

    /// Refuses the request if a setup now also fails on `proven`, a commit where it has worked. The machine or a registry is at fault then.
    fn outage(
        &mut self,
        candidate: &Candidate,
        check: &ScriptCheck,
        failure: &Failure,
        proven: &str,
    ) -> Result<Option<Verdict>, Unready> {
        if !failure.is_of_setup
            || !self.run_silently(check, proven)?.is_some_and(|it| it.is_of_setup)
        {
            return Ok(None);
        }
        let (scope, otherwise) = match candidate.old.as_deref() == Some(proven) {
            true => (
                "for the work that is already merged",
                "; otherwise discard the task that needs this setup",
            ),
            false => ("without this task", ""),
        };
        let why = format!("{}, also {scope}; {}{otherwise}", failure.why, outage_advice(candidate));
        Ok(Some(refusal(candidate, &why)))
    }

    /// Finds out whether a check also fails without the work. These extra runs happen only after a failure.
    fn blame(
        &mut self,
        candidate: &Candidate,
        check: &ScriptCheck,
        why: &str,
        is_base_red: bool,
    ) -> Result<Verdict, Unready> {
        let Candidate { request, commit, start, base, work, old, .. } = candidate;
        let name = request.merged_branch();
        if request.is_revert {
            // A red base must not keep unwanted work in the branch. The next rebuild checks the rest.
            if old.as_ref() != Some(start) && self.run_silently(check, start)?.is_some() {
                return Ok(self.tree.advance(candidate, None)?);
            }
            return Ok(Verdict::Refused(format!("without it, {why}; {}", candidate.advice)));
        }
        let is_own = check.of.task_ids.contains(&request.task);
        if request.is_rebuild && old.as_ref() != Some(commit) {
            if is_own
                && check.of.has_passed
                && (is_base_red || self.run_silently(check, base)?.is_some())
            {
                return Ok(base_fails(candidate, why));
            }
            return self.leave_out(candidate);
        }
        let mut fails = |commit: &str| {
            say(&format!("repeating the check without {}, at {commit:.10}", work.name));
            self.run_silently(check, commit).map(|why| why.is_some())
        };
        let is_innocent = match check.of.has_passed {
            true => commit == start || fails(start)?,
            // The check may need the work, such as a new test.
            false => **base != *work.base && fails(base)? && !fails(&work.base)?,
        };
        let fails_alone = !is_innocent
            && (**start == *work.base
                || (is_own || !check.of.has_passed)
                    && self.run_silently(check, &work.head)?.is_some());
        // If the base fails too, no change to the merge can help.
        if fails_alone && is_base_red && !check.of.has_passed {
            return Ok(refusal(
                candidate,
                &format!("{why}, and also fails on {} without this task", request.base_branch),
            ));
        }
        Ok(if fails_alone {
            Verdict::CheckFailed(format!("fails by itself ({why})"))
        } else if !is_innocent {
            Verdict::CheckFailed(format!("fails together with {name} ({why})"))
        } else if !check.of.has_passed
            && let Some(names) = self.tree.edited_scripts(
                [&self.tree.fork_point(&work.base, base)?, base],
                &line_of(&check.command),
                &check.of.place.subdirectory,
            )?
        {
            let advice = format!(
                "if the check is another one now, run `leasehold merge {:.8} --check CMD`",
                request.task
            );
            base_fails(candidate, &format!("{why}; they have changed {names}, so {advice}"))
        } else if !check.of.has_passed || start == base {
            base_fails(candidate, why)
        } else if old.as_ref() == Some(start) && (is_own || !candidate.doubts.is_empty()) {
            refusal(candidate, &format!("{name} now fails by itself: {why}"))
        } else {
            self.leave_out(candidate)?
        })
    }

    /// Runs a check in a fresh tree of `commit`, unless it has passed on the same files.
    fn run(&mut self, check: &ScriptCheck, commit: &str) -> Result<Option<Failure>, Unready> {
        if self.runner.has_passed(self.tree, check, &self.tree.files_of(commit)?) {
            say("it has passed on the same files before");
            return Ok(None);
        }
        let Merge { runner, tree, wanted } = self;
        unless_interrupted(runner.run_and_note(tree, &wanted.needs, check, commit)?)
    }

    /// Runs it without its output, and in any case: an earlier pass does not show that the machine is still in order.
    fn run_silently(
        &mut self,
        check: &ScriptCheck,
        commit: &str,
    ) -> Result<Option<Failure>, Unready> {
        let Merge { runner, tree, wanted } = self;
        unless_interrupted(
            runner.silently(|runner| runner.run_and_note(tree, &wanted.needs, check, commit))?,
        )
    }
}

/// The merge is retried if its check was killed.
fn unless_interrupted(failure: Option<Failure>) -> Result<Option<Failure>, Unready> {
    match failure {
        Some(failure) if failure.end.is_interrupted() => {
            say(&failure.why);
            Err(Unready::Stopped(FAILED))
        }
        other => Ok(other),
    }
}

fn outage_advice(Candidate { request, .. }: &Candidate) -> String {
    let command = if request.is_revert { "discard" } else { "merge" };
    format!("if its registry was down, `leasehold {command} {:.8}` tries again", request.task)
}

fn base_fails(candidate: &Candidate, why: &str) -> Verdict {
    let base = &candidate.request.base_branch;
    if candidate.request.is_rebuild {
        return refusal(candidate, &format!("{base} fails by itself: {why}"));
    }
    refusal(candidate, &format!("new commits of {base} fail without this task: {why}"))
}

fn refusal(candidate: &Candidate, why: &str) -> Verdict {
    Verdict::Refused(
        candidate.doubts.iter().fold(why.into(), |text, doubt| format!("{text}; {doubt}")),
    )
}
