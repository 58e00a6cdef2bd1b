//! What follows a task in its worktree: the review, the check, and the search for the cause if that fails.

use std::io;
use std::time::Instant;

use super::checks::Failure;
use super::diagnosis::{Diagnosed, Experiment};
use super::script::{ScriptTree, line_of};
use super::worktree::Unready;
use super::{FAILED, Runner, StepsOutcome, say, task_dir};
use crate::domain::check_progress::{FailedCheck, Fingerprint, progress};
use crate::domain::diagnosis::{CheckProgress, Diagnosis};
use crate::domain::grounds::{CommandEnd, Unmet};
use crate::process::End;
use crate::worktree::{Inspection, Tree, WorktreeError};

impl Runner {
    /// Checks the contract, and notes in the tree's record what needs attention.
    pub(super) fn check_in_tree(
        &mut self,
        tree: &mut Tree,
        wanted: &ScriptTree,
        outcome: &StepsOutcome,
        until: Option<Instant>,
    ) -> Result<(), End> {
        // If this cannot be read, the commit still keeps the markers off the branch.
        if let Some(unmet) = tree.unresolved().ok().flatten().map(Unmet::Markers) {
            say(&unmet.to_string());
            return self.fail_check(unmet);
        }
        let line = self.script.check.as_ref().map(|check| line_of(&check.command));
        if line.is_none() && !wanted.is_editing || !tree.is_ready() {
            return self.check(outcome, Some(tree));
        }
        let manifests = tree.record.manifests.clone();
        let setup_failure =
            line.as_ref().map(|_| self.repeat_setup(tree, wanted, until)).transpose()?.flatten();
        let has_new_manifests = tree.record.manifests != manifests;
        if line.is_some() {
            let base = tree.base_of_work();
            self.base =
                base.inspect_err(|error| say(&format!("cannot find its base: {error}"))).ok();
        }
        let inspection = self.inspect(tree, wanted, line.as_deref());
        let reviewed = tree.record.warnings.len();
        if let Some(why) = &setup_failure {
            // Then the agent gets the output of the setup. Otherwise the check decides.
            if let Some(packages) = tree.lacking(self.project.as_ref()).filter(|_| wanted.is_agent)
            {
                let is_in_clone = tree.record.sent_from.is_some();
                tree.record.diagnosis =
                    Some(Diagnosis::Missing { packages, has_setup: true, is_in_clone });
                tree.save().map_err(|_| FAILED)?;
                return self.fail_check(Unmet::Other(why.clone()));
            }
            say(why);
        }
        let base = &tree.bases().0[0];
        let without_ci =
            self.script.check.as_ref().and_then(|it| self.known_without_ci(tree, it, base));
        let mut diagnosis = without_ci.is_some().then_some(Diagnosis::WithoutCi);
        self.script.check = without_ci.or(self.script.check.take());
        let unmet = self.unmet(outcome, Some(tree));
        let files = inspection.as_ref().ok().map(|inspection| inspection.files().to_owned());
        let is_pristine = inspection.as_ref().is_ok_and(Inspection::is_pristine);
        let is_cut_short = unmet.as_ref().map_or(true, |unmet| {
            let end = unmet.as_ref().and_then(Unmet::check_end);
            end.is_some_and(|end| end.is_interrupted() || *end == CommandEnd::TimedOut)
        });
        let doubts = inspection.and_then(|inspection| match &line {
            Some(line) => {
                tree.end_check(&inspection, is_cut_short)?;
                tree.after_check(inspection, self.project.as_ref(), line, wanted.is_agent)
            }
            None => Ok(Vec::new()),
        });
        match doubts {
            // After a failed check, the agent and the user get the end of this output.
            Ok(doubts) => doubts.iter().for_each(|doubt| say(doubt)),
            Err(error) => {
                let warning = format!("its worktree could not be inspected: {error}");
                say(&warning);
                tree.warn(vec![warning]).map_err(|_| FAILED)?;
            }
        }
        let mut unmet = unmet?;
        // Otherwise it may have passed only thanks to what a fresh worktree would lack.
        if let (None, None, Some(check), Some(files)) =
            (&unmet, &setup_failure, &self.script.check, &files)
            && is_pristine
            && tree.record.warnings.is_empty()
            && !has_new_manifests
        {
            self.note_pass(tree, check, files);
        }
        match (setup_failure, &unmet, &files) {
            (Some(why), Some(_), _) => say(&format!("before the check, {why}")),
            (Some(_), None, Some(files)) => self.try_fresh_setup(tree, wanted, files)?,
            _ => {}
        }
        if let Some(failure) = &unmet {
            // An agent that asks or is blocked gets no retry, but its user must learn of a red base.
            let files = files.as_ref().filter(|_| wanted.is_agent);
            diagnosis = files
                .map(|files| self.diagnose(tree, wanted, failure, files))
                .transpose()?
                .flatten();
        }
        match diagnosis.as_ref().filter(|it| it.is_pass()) {
            Some(pass) => {
                say(&pass.in_words());
                unmet = None;
            }
            None if unmet.is_none() => return self.prove(tree, wanted, outcome, files.as_deref()),
            // A later merge finds its own doubts, but does not review the work again.
            None => tree.record.warnings.truncate(reviewed),
        }
        tree.record.diagnosis = diagnosis;
        tree.save().map_err(|_| FAILED)?;
        match unmet {
            Some(unmet) => self.fail_check(unmet),
            None => self.prove(tree, wanted, outcome, files.as_deref()),
        }
    }

    /// Reviews the work, and prepares the tree for its check.
    fn inspect(
        &mut self,
        tree: &mut Tree,
        wanted: &ScriptTree,
        check: Option<&str>,
    ) -> Result<Inspection, WorktreeError> {
        self.provide(tree, None)?;
        let mut inspection = tree.inspect()?;
        if wanted.is_editing {
            tree.review(&inspection, self.project.as_ref(), check, wanted.is_recheck)?;
        }
        if check.is_some() {
            if wanted.is_agent {
                tree.begin_check(&inspection)?;
            }
            inspection.watch(self.project.as_ref(), wanted.is_editing)?;
        }
        Ok(inspection)
    }

    /// Warns if the setup also fails in a fresh tree of `files`. Otherwise it only cannot run twice.
    fn try_fresh_setup(
        &mut self,
        tree: &mut Tree,
        wanted: &ScriptTree,
        files: &str,
    ) -> Result<(), End> {
        let Some(check) = self.script.check.clone() else { return Ok(()) };
        let result = tree.with_twin(|twin| {
            let commit = tree.draft_of(files)?;
            self.silently(|runner| runner.run_fresh(twin, &wanted.needs, &check, &commit))
        });
        let warning = match result.map_err(Unready::from).flatten() {
            Ok(Some(Failure { why, is_of_setup: true, .. })) => {
                format!("with this work, {why}, also in a fresh worktree")
            }
            Ok(_) => return Ok(()),
            Err(Unready::Stopped(end)) => return Err(end),
            Err(_) => "with this work, the setup command failed".into(),
        };
        say(&warning);
        tree.warn(vec![warning]).map_err(|_| FAILED)
    }

    /// Runs an agent's failed check again, on the tree object `files` and on the base. A problem with that leaves the failure as it is.
    fn diagnose(
        &mut self,
        tree: &Tree,
        wanted: &ScriptTree,
        unmet: &Unmet,
        files: &str,
    ) -> Result<Option<Diagnosis>, End> {
        let end = unmet.check_end().filter(|end| **end != CommandEnd::Unkillable);
        let Some((end, check)) = end.cloned().zip(self.script.check.clone()) else {
            return Ok(None);
        };
        let lacking = tree.lacking(self.project.as_ref());
        let fingerprint = self.fingerprint.take();
        let failure =
            Failure { why: unmet.to_string(), end, is_of_setup: false, lacking, fingerprint };
        let (bases, name) = tree.bases();
        let result = tree.with_twin(|twin| {
            let commit = tree.draft_of(files)?;
            let mut experiment =
                Experiment { runner: self, tree: twin, needs: &wanted.needs, check: &check };
            let found =
                experiment.diagnose(&failure, &commit, (&bases, &name), &tree.record.warnings)?;
            // Only a pass without `CI=1` can have new doubts.
            Ok((found, std::mem::take(&mut twin.record.warnings)))
        });
        match result.map_err(Unready::from).flatten() {
            Ok((found, doubts)) => {
                if doubts.iter().any(|doubt| !tree.record.warnings.contains(doubt)) {
                    return Ok(None);
                }
                if let Some(first) = failure.fingerprint.filter(|_| wanted.has_own_check) {
                    match compare_with_earlier(files, &first, &found) {
                        Ok(progress) => self.findings.progress = progress,
                        Err(error) => say(&format!("cannot compare the failed checks: {error}")),
                    }
                }
                Ok(found.diagnosis)
            }
            Err(Unready::Stopped(end)) => Err(end),
            Err(Unready::Failed(why)) => {
                say(&format!("cannot repeat the check: {why}"));
                Ok(None)
            }
            Err(Unready::Setup(_)) => Ok(None),
        }
    }
}

/// Returns the progress on a check that also fails on the base, and notes its failure for the next attempt.
fn compare_with_earlier(
    files: &str,
    first: &Fingerprint,
    found: &Diagnosed,
) -> io::Result<Option<CheckProgress>> {
    let (Some(Diagnosis::RedBase(_)), Some(repeat), Some(directory)) =
        (&found.diagnosis, &found.repeat, task_dir())
    else {
        return Ok(None);
    };
    let attempt = FailedCheck { files: files.into(), fingerprint: repeat.clone() };
    // The new note also replaces one that cannot be read.
    let last = directory.failed_check();
    directory.note_failed_check(&attempt)?;
    Ok(Some(progress(&attempt, first, &found.on_bases, last?.as_ref())))
}
