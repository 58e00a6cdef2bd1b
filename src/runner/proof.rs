//! Runs a passed check again in fresh trees, to find out [what its tests prove](crate::domain::work::evidence).
//!
//! Nothing here can fail the task. If the worker stops, the next attempt resumes the experiments without rerunning the agent.

use std::fs;
use std::io::Write;
use std::path::Path;

use super::checks::Failure;
use super::diagnosis::{MEMORY, RED_MEMORY, is_recent, remove_old_results};
use super::script::{ScriptCheck, ScriptTree, line_of};
use super::worktree::Unready;
use super::{PREFIX, Runner, STOPPED, StepsOutcome, say};
use crate::domain::cause::{failed_test, lacks_only_coverage};
use crate::domain::diagnosis::Diagnosis;
use crate::domain::ending::storable;
use crate::domain::grounds::CommandEnd;
use crate::domain::harmless::{Terminal, cut, last_redraw};
use crate::domain::secret::masked;
use crate::domain::work::evidence::{
    CANNOT_FAIL, FailedTrial, PlantedTest, TestEvidence, Trial, Trials, Uncertainty, conclude,
};
use crate::domain::work::phase::Phase;
use crate::process::End;
use crate::worktree::{Experiments, Needs, PLANTED_MESSAGE, Tree};

const KEPT_LINES: usize = 30;
const MAX_LINE: usize = 200;
/// After this many attempts have died during the experiments, skip them: they may be the cause.
const MAX_LOST_PROOFS: u32 = 2;

/// Runs one check on the files of each experiment.
struct Laboratory<'a> {
    runner: &'a mut Runner,
    twin: &'a mut Tree,
    experiments: &'a Experiments,
    needs: &'a Needs,
    check: &'a ScriptCheck,
    /// The warnings of the work's own check. An experiment that adds another is inconclusive.
    doubts: &'a [String],
}

impl Runner {
    /// Notes the evidence in the tree's record. `files` is the tree object on which the check has passed.
    pub(super) fn prove(
        &mut self,
        tree: &mut Tree,
        wanted: &ScriptTree,
        outcome: &StepsOutcome,
        files: Option<&str>,
    ) -> Result<(), End> {
        let Some(check) = self.script.check.clone().filter(|_| wanted.proves) else {
            return Ok(());
        };
        self.begun_proofs += 1;
        self.note_proof(outcome);
        let found = match files.zip(self.base.clone()) {
            _ if self.begun_proofs > MAX_LOST_PROOFS => {
                Ok(TestEvidence::not_known(Uncertainty::Interrupted))
            }
            Some((files, base)) => self.experiment(tree, &wanted.needs, check, &base, files),
            None => Ok(TestEvidence::not_known(Uncertainty::NotRun)),
        };
        let evidence = match found {
            Ok(evidence) => evidence,
            Err(Unready::Stopped(end)) => {
                // A shutdown does not count towards `MAX_LOST_PROOFS`.
                self.begun_proofs = 1;
                return Err(end);
            }
            Err(Unready::Failed(why)) => {
                self.say_after_check(&format!("cannot run the experiments: {why}"));
                TestEvidence::not_known(Uncertainty::NotRun)
            }
            Err(Unready::Setup(_)) => TestEvidence::not_known(Uncertainty::SetupFailed),
        };
        evidence.in_words().iter().for_each(|words| self.say_after_check(words));
        if evidence.planted_test == PlantedTest::Passes {
            tree.record.warnings.push(CANNOT_FAIL.into());
        }
        tree.record.evidence = Some(evidence);
        if let Err(error) = tree.save() {
            say(&format!("cannot record what its tests prove: {error}"));
        }
        self.forget_proof();
        Ok(())
    }

    fn experiment(
        &mut self,
        tree: &Tree,
        needs: &Needs,
        check: ScriptCheck,
        base: &str,
        files: &str,
    ) -> Result<TestEvidence, Unready> {
        let diagnosis = &tree.record.diagnosis;
        let check =
            if *diagnosis == Some(Diagnosis::WithoutCi) { check.without_ci() } else { check };
        let experiments = tree.experiments(base, files)?;
        let mut trials = Trials::default();
        if !experiments.touched.is_only_documentation() {
            self.say_after_check("the check passed; finding out what its tests prove");
            let doubts = &tree.record.warnings;
            trials = tree.with_twin(|twin| {
                self.silently(|runner| {
                    let experiments = &experiments;
                    Laboratory { runner, twin, experiments, needs, check: &check, doubts }.trials()
                })
            })??;
        }
        Ok(conclude(experiments.touched, trials, *diagnosis == Some(Diagnosis::Flaky)))
    }

    /// Prints a line and counts it as output of the check, so that it is not searched for the task's results.
    fn say_after_check(&mut self, words: &str) {
        say(words);
        if self.script.has_results {
            self.findings.check_bytes[1] += PREFIX.len() + words.len() + 1;
        }
    }
}

impl Laboratory<'_> {
    /// Runs the check up to three times on the work's files, and up to twice on the base.
    fn trials(&mut self) -> Result<Trials, Unready> {
        let experiments = self.experiments;
        let mut trials = Trials::default();
        if experiments.touched.may_affect_old_tests() {
            trials.old_tests = Some(self.trial(Phase::OldTests, &experiments.old_tests()?)?);
        }
        if experiments.touched.has_tests_for_code() {
            trials.new_tests = Some(self.trial(Phase::NewTests, &experiments.new_tests()?)?);
        }
        if let Some([work, base]) = experiments.planted(&line_of(&self.check.command))? {
            trials.planted = Some(self.trial(Phase::PlantedTest, &experiments.write(&work)?)?);
            if trials.planted == Some(Trial::Passed) {
                trials.planted_on_base =
                    Some(self.trial(Phase::PlantedTest, &experiments.write(&base)?)?);
            }
        }
        if trials.need_base() {
            trials.base = Some(self.trial(Phase::BaseTests, experiments.base())?);
        }
        Ok(trials)
    }

    /// Runs the check on a tree object, unless the result is cached. Other tasks and later attempts share the cache.
    fn trial(&mut self, phase: Phase, files: &str) -> Result<Trial, Unready> {
        self.runner.set_phase(Some(phase));
        if self.runner.has_passed(self.twin, self.check, files) {
            return Ok(Trial::Passed);
        }
        let key = format!("files {files} {}", self.check.of.place.rules.sets_ci);
        let Some(path) = self.runner.base_file(self.twin, self.check, &key) else {
            return self.run(files);
        };
        let lock = self.runner.lock_any(std::slice::from_ref(&path)).map_err(Unready::Stopped)?;
        if let Some(known) = remembered(&path) {
            return Ok(known);
        }
        let trial = self.run(files)?;
        if let Some(mut file) = lock.filter(|_| !matches!(trial, Trial::Inconclusive(_))) {
            // If this write fails, the next task runs the check again.
            let _ = file.set_len(0).and_then(|()| file.write_all(&serde_json::to_vec(&trial)?));
            remove_old_results(&path);
        }
        Ok(trial)
    }

    fn run(&mut self, files: &str) -> Result<Trial, Unready> {
        let commit = self.experiments.commit(files)?;
        let failure = match self.runner.run_fresh(self.twin, self.needs, self.check, &commit) {
            Ok(failure) => failure,
            // A shutdown also kills git.
            Err(Unready::Failed(_)) if !self.runner.process.is_stopped() => {
                return Ok(Trial::Inconclusive(Uncertainty::NotRun));
            }
            Err(Unready::Failed(_)) => return Err(Unready::Stopped(STOPPED)),
            Err(other) => return Err(other),
        };
        let seen = std::mem::take(&mut self.twin.record.warnings);
        let has_new_doubt = seen.iter().any(|doubt| !self.doubts.contains(doubt));
        Ok(match failure {
            Some(Failure { is_of_setup: true, .. }) => {
                Trial::Inconclusive(Uncertainty::SetupFailed)
            }
            _ if has_new_doubt => Trial::Inconclusive(Uncertainty::OtherCode),
            None => Trial::Passed,
            Some(Failure { end, .. }) => match end {
                CommandEnd::TimedOut => Trial::Inconclusive(Uncertainty::TimedOut),
                _ if end.is_interrupted() => Trial::Inconclusive(Uncertainty::Interrupted),
                _ if end.is_unstarted() => Trial::Inconclusive(Uncertainty::NotRun),
                _ => read_failure(&self.runner.check_output, &self.twin.path),
            },
        })
    }
}

fn read_failure(outputs: &[Vec<u8>], tree: &Path) -> Trial {
    let output = Terminal::default().plain(&outputs.join(&b'\n'));
    if lacks_only_coverage(&output) {
        return Trial::Inconclusive(Uncertainty::Coverage);
    }
    // Make the paths relative, since this temporary worktree is deleted after the experiments.
    let output = output.replace(&format!("{}/", tree.display()), "");
    let short = |line: &str| storable(&cut(&masked(last_redraw(line).trim_end()), MAX_LINE));
    let cause = failed_test(&output);
    let lines = Vec::from_iter(output.lines().filter(|line| !line.trim().is_empty()));
    // A table of coverage may follow the failure.
    let at =
        cause.as_ref().and_then(|cause| lines.iter().rposition(|it| it.contains(cause.trim())));
    let end = at.map_or(lines.len(), |at| lines.len().min(at + KEPT_LINES / 2));
    Trial::Failed(FailedTrial {
        cause: cause.map(|line| short(line.trim())),
        excerpt: lines[end.saturating_sub(KEPT_LINES)..end].iter().copied().map(short).collect(),
        shows_planted_test: output.contains(PLANTED_MESSAGE),
    })
}

/// Reads a cached result. A failure expires sooner, since an outage of a database or a registry may have caused it.
fn remembered(file: &Path) -> Option<Trial> {
    let trial = serde_json::from_slice(&fs::read(file).ok()?).ok()?;
    let may_be_outage = matches!(&trial, Trial::Failed(failure) if !failure.shows_planted_test);
    is_recent(file, if may_be_outage { RED_MEMORY } else { MEMORY }).then_some(trial)
}
