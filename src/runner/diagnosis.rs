//! Finds out by experiment whether a failed check is the fault of the work, before an agent is paid to mend it.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::io::fcntl_dupfd_cloexec;
use rustix::stdio::{dup2_stderr, dup2_stdout, stderr, stdout};
use serde::{Deserialize, Serialize};

use super::checks::Failure;
use super::script::ScriptCheck;
use super::turns::excused;
use super::worktree::Unready;
use super::{Runner, say};
use crate::domain::check_progress::Fingerprint;
use crate::domain::diagnosis::Diagnosis;
use crate::domain::fnv::fnv;
use crate::domain::grounds::CommandEnd;
use crate::domain::isolation::Isolation;
use crate::domain::work::phase::Phase;
use crate::launch::merge_check::{Place, Rules};
use crate::process::disk::children;
use crate::process::file_users::server_in;
use crate::worktree::{Needs, Tree, WorktreeError};

/// The result of a base also depends on databases and installed packages, which change.
pub(super) const MEMORY: Duration = Duration::from_secs(3600);
/// The user is likely to end an outage soon.
pub(super) const RED_MEMORY: Duration = Duration::from_secs(300);
const BASE: &str = "base-";

/// What a check does on a commit without the work.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Base {
    Green,
    Red(Fingerprint),
    /// It passes only without `CI=1`.
    NeedsNoCi,
    /// The same, but probably because it then tests a server that is already running. That has a port if it is the checkout's.
    Server(Option<u16>),
}

/// What the further runs of a failed check have shown.
#[derive(Default)]
pub(super) struct Diagnosed {
    pub diagnosis: Option<Diagnosis>,
    /// How the check has failed again on the work, if it has.
    pub repeat: Option<Fingerprint>,
    /// How it has failed on the bases.
    pub on_bases: Vec<Fingerprint>,
}

/// Runs one check on several commits, each time in a fresh tree.
pub(super) struct Experiment<'a> {
    pub runner: &'a mut Runner,
    pub tree: &'a mut Tree,
    pub needs: &'a Needs,
    pub check: &'a ScriptCheck,
}

impl ScriptCheck {
    /// Begins the names of the files with its results.
    fn file_prefix(&self) -> String {
        format!("{BASE}{:08x}-", fnv(self.of.check.argv.join("\0").as_bytes()) as u32)
    }

    fn with(&self, change: impl FnOnce(&mut Rules)) -> ScriptCheck {
        let mut check = self.clone();
        change(&mut check.of.place.rules);
        check
    }

    pub(super) fn without_ci(&self) -> ScriptCheck {
        self.with(|rules| rules.sets_ci = false)
    }
}

impl Runner {
    /// The file with the result of a check on a base. It is another one once a server of the checkout starts or stops.
    pub(super) fn base_file(
        &self,
        tree: &Tree,
        check: &ScriptCheck,
        commit: &str,
    ) -> Option<PathBuf> {
        let place = Place { rules: Rules::default(), ..check.of.place.clone() };
        let is_given =
            |name: &_| name == "CI" || self.script.explicit.iter().any(|given| name == &**given);
        let given = Vec::from_iter(self.inherited.iter().filter(|(name, _)| is_given(name)));
        let server = server_in(tree.record.repository.as_ref());
        let parts = (
            commit,
            check.of.check.timeout,
            place,
            check.of.place.rules.isolation(),
            given,
            server,
        );
        let name =
            format!("{}{:016x}", check.file_prefix(), fnv(format!("{parts:?}").as_bytes()) as u64);
        Some(self.shared_directory(Some(tree))?.join(name))
    }

    /// The check without `CI=1`, if its base is known to need that.
    pub(super) fn known_without_ci(
        &self,
        tree: &Tree,
        check: &ScriptCheck,
        base: &str,
    ) -> Option<ScriptCheck> {
        let needs_it =
            || remembered(&self.base_file(tree, check, base)?).filter(|it| *it == Base::NeedsNoCi);
        (check.of.place.rules.sets_ci && needs_it().is_some()).then(|| check.without_ci())
    }

    /// Call it when a check has passed. Whatever made it fail on a base may be over.
    pub(super) fn forget_red_bases(&self, tree: &Tree, check: &ScriptCheck) {
        let files = self
            .shared_directory(Some(tree))
            .into_iter()
            .flat_map(|it| results_in(&it, check.file_prefix()));
        files
            .filter(|file| matches!(remembered(file), Some(Base::Red(_))))
            .for_each(|file| drop(fs::remove_file(file)));
    }

    /// Discards the output of `work`, so that the task's output ends with that of the failed check.
    pub(super) fn silently<T>(
        &mut self,
        work: impl FnOnce(&mut Runner) -> Result<T, Unready>,
    ) -> Result<T, Unready> {
        let (findings, file) =
            (std::mem::take(&mut self.findings), self.process.output_file.take());
        let result = without_output(|| excused(|| work(self)));
        (self.findings, self.process.output_file) = (findings, file);
        result.map_err(WorktreeError::from)?
    }
}

impl Experiment<'_> {
    /// `bases` are the commits without the work, and `name` is the first in words.
    pub(super) fn diagnose(
        &mut self,
        failure: &Failure,
        commit: &str,
        (bases, name): (&[String], &str),
        doubts: &[String],
    ) -> Result<Diagnosed, Unready> {
        self.runner.set_phase(Some(Phase::Diagnosing));
        let mut found = Diagnosed::default();
        if failure.end == CommandEnd::TimedOut {
            // A repeat would take as long again.
            found.repeat.clone_from(&failure.fingerprint);
        } else {
            let (repeat, seen) = self.doubts_of(|it| it.run(it.check, commit))?;
            // A fresh tree may pass on a stale build of the checkout.
            if repeat.is_none() && seen.iter().all(|doubt| doubts.contains(doubt)) {
                return Ok(Diagnosed { diagnosis: Some(Diagnosis::Flaky), ..found });
            }
            found.repeat = repeat.and_then(|failure| failure.fingerprint);
        }
        if let Some(packages) = failure.lacking.clone() {
            found.diagnosis = Some(Diagnosis::Missing {
                packages,
                has_setup: self.check.setup.is_some(),
                is_in_clone: self.tree.record.sent_from.is_some(),
            });
            return Ok(found);
        }
        let mut state = None;
        for base in bases {
            state = self.base(base)?;
            let Some(Base::Red(fingerprint)) = &state else { break };
            found.on_bases.push(fingerprint.clone());
        }
        found.diagnosis = match state {
            None | Some(Base::Green) => None,
            Some(Base::Red(_)) => Some(Diagnosis::RedBase(name.into())),
            Some(Base::NeedsNoCi) if !self.check.of.place.rules.sets_ci => None,
            Some(Base::NeedsNoCi) => {
                say("the base passes only without CI=1, so the check runs again without it");
                let failure = self.runner.run_fresh(
                    self.tree,
                    self.needs,
                    &self.check.without_ci(),
                    commit,
                )?;
                failure.is_none().then_some(Diagnosis::WithoutCi)
            }
            Some(Base::Server(port)) => Some(Diagnosis::Server(port)),
        };
        Ok(found)
    }

    /// The check without `CI=1`, if a run on the base shows that it needs that.
    pub(super) fn without_ci(&mut self, base: &str) -> Result<Option<ScriptCheck>, Unready> {
        let needs_it =
            self.check.of.place.rules.sets_ci && self.base(base)? == Some(Base::NeedsNoCi);
        Ok(needs_it.then(|| self.check.without_ci()))
    }

    /// What the check does on a commit, unless that cannot be found out. Tasks that fail together share one run.
    fn base(&mut self, commit: &str) -> Result<Option<Base>, Unready> {
        let path = self.runner.base_file(self.tree, self.check, commit);
        let lock = |runner: &mut Runner| {
            let file = path.clone().map(|path| runner.lock_any(&[path])).transpose();
            Ok(file.map_err(Unready::Stopped)?.flatten())
        };
        let file = self.runner.silently(lock)?;
        if let Some(known) = path.as_deref().and_then(remembered) {
            return Ok(Some(known));
        }
        let state = self.doubts_of(|it| it.try_base(commit))?.0;
        // Nothing shows when a server outside the checkout stops.
        if let Some(((mut file, path), state)) =
            file.zip(path).zip(state.as_ref().filter(|it| **it != Base::Server(None)))
        {
            // Without the note, the next task runs the check again.
            let _ = file.set_len(0).and_then(|()| file.write_all(&serde_json::to_vec(&state)?));
            remove_old_results(&path);
        }
        Ok(state)
    }

    fn try_base(&mut self, commit: &str) -> Result<Option<Base>, Unready> {
        let Some(failure) = self.run(self.check, commit)? else { return Ok(Some(Base::Green)) };
        if failure.is_of_setup || failure.end.is_interrupted() {
            return Ok(None);
        }
        let has_our_ci = self.check.of.place.rules.sets_ci
            && self.runner.inherited.iter().all(|(name, _)| name != "CI");
        if !has_our_ci
            || failure.end == CommandEnd::TimedOut
            || self.run(&self.check.without_ci(), commit)?.is_some()
        {
            return Ok(failure.fingerprint.map(Base::Red));
        }
        if let port @ Some(_) = server_in(self.tree.record.repository.as_ref()) {
            return Ok(Some(Base::Server(port)));
        }
        // If a network of its own is enough, a port was in the way.
        let alone =
            self.check.with(|rules| (rules.isolate, rules.turns) = (Some(Isolation::Full), None));
        let passes_alone =
            self.runner.bubblewrap(Isolation::Full).is_ok() && self.run(&alone, commit)?.is_none();
        Ok(Some(if passes_alone { Base::Server(None) } else { Base::NeedsNoCi }))
    }

    fn run(&mut self, check: &ScriptCheck, commit: &str) -> Result<Option<Failure>, Unready> {
        let Experiment { runner, tree, needs, .. } = self;
        runner.silently(|runner| runner.run_fresh(tree, needs, check, commit))
    }

    /// Keeps the doubts about the runs of `work` out of the tree's record, and returns them.
    fn doubts_of<T>(
        &mut self,
        work: impl FnOnce(&mut Self) -> Result<T, Unready>,
    ) -> Result<(T, Vec<String>), Unready> {
        let known = self.tree.record.warnings.len();
        Ok((work(self)?, self.tree.record.warnings.split_off(known)))
    }
}

/// Removes the results beside this one that no runner can still be working on.
pub(super) fn remove_old_results(file: &Path) {
    let results = results_in(&file.with_file_name(""), BASE.into());
    results.filter(|it| !is_recent(it, 24 * MEMORY)).for_each(|old| drop(fs::remove_file(old)));
}

pub(super) fn is_recent(file: &Path, limit: Duration) -> bool {
    let modified = file.metadata().and_then(|found| found.modified());
    modified.is_ok_and(|at| at.elapsed().is_ok_and(|age| age < limit))
}

fn remembered(file: &Path) -> Option<Base> {
    let state = serde_json::from_slice(&fs::read(file).ok()?).ok()?;
    is_recent(file, if matches!(state, Base::Red(_)) { RED_MEMORY } else { MEMORY })
        .then_some(state)
}

fn results_in(directory: &Path, prefix: String) -> impl Iterator<Item = PathBuf> + use<> {
    let has_prefix = move |name: &OsStr| name.to_string_lossy().starts_with(&prefix);
    children(directory).into_iter().filter(move |path| path.file_name().is_some_and(&has_prefix))
}

fn without_output<T>(work: impl FnOnce() -> T) -> io::Result<T> {
    let (out, err) = (fcntl_dupfd_cloexec(stdout(), 3)?, fcntl_dupfd_cloexec(stderr(), 3)?);
    let null = File::options().write(true).open("/dev/null")?;
    dup2_stdout(&null).and_then(|()| dup2_stderr(&null))?;
    let result = work();
    dup2_stdout(out).and_then(|()| dup2_stderr(err))?;
    Ok(result)
}
