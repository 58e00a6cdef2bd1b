//! Runs the checks of a merge, and moves the merged branch if they pass.

mod afresh;

use std::fs::File;
use std::io;
use std::time::{Duration, Instant};

use rustix::io::fcntl_dupfd_cloexec;
use rustix::stdio::{dup2_stderr, dup2_stdout, stderr, stdout};

use super::script::{ScriptCheck, ScriptTree, line_of};
use super::worktree::{Unready, setup_failure};
use super::{FAILED, Runner, STOPPED, say};
use crate::domain::contract::Contract;
use crate::domain::grounds::Unmet;
use crate::domain::merge::{Candidate, Checked, Verdict};
use crate::launch::merge_check::MergeCheck;
use crate::process::End;
use crate::worktree::{Needs, Tree, WorktreeError};

/// A setup command that hangs would hold up all merges of the branch.
const SETUP_TIMEOUT: Duration = Duration::from_secs(3600);

struct Merge<'a> {
    runner: &'a mut Runner,
    tree: &'a mut Tree,
    wanted: &'a ScriptTree,
}

impl From<WorktreeError> for Unready {
    fn from(error: WorktreeError) -> Unready {
        Unready::Failed(error.to_string())
    }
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
        if candidate.is_stale {
            return self.start_afresh(candidate);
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
            say(&format!("running the check {} of {}", check.of.check.name(), check.of.owner));
            if let Some(why) = self.run(check, &candidate.commit)? {
                return self.blame(candidate, check, &why);
            }
        }
        self.accept(candidate, !checks.is_empty(), |tree, checked| tree.advance(candidate, checked))
    }

    /// Moves the branch with `finish` after its checks have passed, unless there are doubts about them.
    fn accept(
        &mut self,
        candidate: &Candidate,
        has_checks: bool,
        finish: impl FnOnce(&Tree, &Checked) -> Result<Verdict, WorktreeError>,
    ) -> Result<Verdict, Unready> {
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
        Ok(finish(self.tree, &checked)?)
    }

    /// Finds out whether a check also fails without the work. These extra runs happen only after a failure.
    fn blame(
        &mut self,
        candidate: &Candidate,
        check: &ScriptCheck,
        why: &str,
    ) -> Result<Verdict, Unready> {
        let Candidate { request, commit, start, base, work, old, .. } = candidate;
        let name = request.merged_branch();
        if request.is_revert {
            return Ok(Verdict::Refused(format!("without it, {why}; {}", candidate.advice)));
        }
        let mut fails = |commit: &str| {
            say(&format!("repeating the check without {}, at {commit:.10}", work.name));
            let result = silently(|| self.run(check, commit)).map_err(WorktreeError::from)?;
            result.map(|why| why.is_some())
        };
        let is_innocent = match check.of.has_passed {
            true => commit == start || fails(start)?,
            // The check may need the work, such as a new test.
            false => *base != work.base && fails(base)? && !fails(&work.base)?,
        };
        let is_own = check.of.task_ids.contains(&request.task);
        Ok(if !is_innocent {
            Verdict::CheckFailed(format!("fails together with {name} ({why})"))
        } else if !check.of.has_passed
            && let Some(names) = self.tree.edited_scripts(
                [&work.base, base],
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
            self.start_afresh(candidate)?
        })
    }

    /// Runs a check in a prepared tree of `commit`. Returns why it has failed.
    fn run(&mut self, check: &ScriptCheck, commit: &str) -> Result<Option<String>, Unready> {
        let inherited = self.runner.inherited.clone();
        let variables = &mut self.runner.inherited;
        variables.retain(|(name, _)| {
            name != "PWD" && !check.of.place.env.keys().any(|own| name == &**own)
        });
        variables
            .extend(check.of.place.env.iter().map(|(name, value)| (name.into(), value.into())));
        let directory = self.tree.path.join(&check.of.place.subdirectory);
        variables.push(("PWD".into(), directory.components().as_path().into()));
        let result = self.prepare(check, commit).and_then(|()| self.check(check));
        self.runner.inherited = inherited;
        let (why, end) = match result {
            Ok(None) => return Ok(None),
            Ok(Some(unmet)) => (unmet.to_string(), unmet.check_end().cloned()),
            Err(Unready::Setup(end)) => (setup_failure(&end), Some(end)),
            Err(other) => return Err(other),
        };
        // The merge is retried.
        if end.is_some_and(|end| end.is_interrupted()) {
            say(&why);
            return Err(Unready::Stopped(FAILED));
        }
        Ok(Some(why))
    }

    /// Each run gets a new tree, since the output of one check could make another pass.
    fn prepare(&mut self, check: &ScriptCheck, commit: &str) -> Result<(), Unready> {
        self.tree.recreate(commit, &check.of.place.subdirectory)?;
        std::env::set_current_dir(self.tree.directory()).map_err(WorktreeError::from)?;
        let commands = check.setup.iter().chain([&check.command]).map(line_of).collect();
        let wanted = ScriptTree {
            setup: check.setup.clone(),
            is_prepared: check.of.place.is_prepared,
            needs: Needs { commands, prefers_data: false, ..self.wanted.needs.clone() },
            ..ScriptTree::default()
        };
        self.runner.project = None;
        self.runner.prepare_tree(self.tree, &wanted, Some(Instant::now() + SETUP_TIMEOUT))
    }

    fn check(&mut self, check: &ScriptCheck) -> Result<Option<Unmet>, Unready> {
        let Merge { runner, tree, .. } = self;
        let mut inspection = tree.inspect()?;
        inspection.watch(runner.project.as_ref(), false)?;
        runner.script.check = Some(check.command.clone());
        let contract = Contract { check: Some(check.of.check.clone()), ..Contract::default() };
        let why = runner.run_check(&contract).map_err(Unready::Stopped)?;
        let line = line_of(&check.command);
        let doubts = tree.after_check(inspection, runner.project.as_ref(), &line, false)?;
        doubts.iter().for_each(|doubt| say(doubt));
        Ok(why)
    }
}

fn base_fails(candidate: &Candidate, why: &str) -> Verdict {
    refusal(
        candidate,
        &format!("new commits of {} fail without this task: {why}", candidate.request.base_branch),
    )
}

fn refusal(candidate: &Candidate, why: &str) -> Verdict {
    Verdict::Refused(
        candidate.doubts.iter().fold(why.into(), |text, doubt| format!("{text}; {doubt}")),
    )
}

/// Discards the output of `work`, so that the task's output ends with that of the failed check.
fn silently<T>(work: impl FnOnce() -> T) -> io::Result<T> {
    let (out, err) = (fcntl_dupfd_cloexec(stdout(), 3)?, fcntl_dupfd_cloexec(stderr(), 3)?);
    let null = File::options().write(true).open("/dev/null")?;
    dup2_stdout(&null).and_then(|()| dup2_stderr(&null))?;
    let result = work();
    dup2_stdout(out).and_then(|()| dup2_stderr(err))?;
    Ok(result)
}
