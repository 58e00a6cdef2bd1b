//! Runs one check: in its turn, with its isolation, and for a merge or a repeat in a fresh tree.

use std::time::{Duration, Instant};

use super::fingerprint::fingerprint_in;
use super::process::Limits;
use super::sandbox::Sandbox;
use super::script::{ScriptCheck, ScriptTree, line_of};
use super::setup::SETUP_TIMEOUT;
use super::worktree::{Unready, setup_failure};
use super::{Runner, failure_of, say};
use crate::domain::check_progress::{Fingerprint, KEPT_BYTES};
use crate::domain::grounds::{CommandEnd, Unmet};
use crate::process::End;
use crate::worktree::{BASE, Needs, Role, Tree, WorktreeError};

/// How a check, or the setup before it, has failed.
#[derive(Clone)]
pub(super) struct Failure {
    pub why: String,
    pub end: CommandEnd,
    pub is_of_setup: bool,
    /// The new dependencies that its tree lacked.
    pub lacking: Option<String>,
    /// Absent if the setup has failed.
    pub fingerprint: Option<Fingerprint>,
}

impl Failure {
    /// Whether a repeat is worth its time. After a timeout it would take as long again.
    pub fn may_be_flaky(&self) -> bool {
        !self.is_of_setup && self.end != CommandEnd::TimedOut
    }
}

impl Runner {
    /// Returns why the check has failed.
    pub(super) fn run_check(
        &mut self,
        check: &ScriptCheck,
        tree: Option<&Tree>,
    ) -> Result<Option<Unmet>, End> {
        let (rules, timeout) = (check.of.place.rules, check.of.check.timeout);
        let mut command = self.command(Role::Check, 0, &check.command, None);
        if rules.sets_ci && command.variable("CI").is_none() {
            command.env.push(("CI".into(), "1".into()));
        }
        command.env.extend(self.base.iter().map(|commit| (BASE.into(), commit.into())));
        let _turn = rules.turns.map(|count| self.take_turn(count, tree)).transpose()?;
        let until = Instant::now() + Duration::from_secs_f64(timeout);
        let limits = Limits {
            counts_bytes: self.script.has_results,
            kept_tails: if tree.is_some() { KEPT_BYTES } else { 0 },
            ..self.limits(Some(until), 0)
        };
        let sandbox = Sandbox { level: rules.isolation(), exposed: &check.of.place.exposed, tree };
        let mut result = self.run_isolated(command, &limits, sandbox);
        self.findings.check_bytes = result.as_ref().map_or([0; 2], |result| result.bytes);
        let tails = result.as_mut().map_or(Vec::new(), |result| std::mem::take(&mut result.tails));
        let failure = failure_of(result)?;
        self.fingerprint =
            failure.clone().zip(tree).map(|(end, tree)| fingerprint_in(tree, end, &tails));
        self.check_output = tails;
        tree.iter()
            .filter(|_| failure.is_none())
            .for_each(|tree| self.forget_red_bases(tree, check));
        Ok(failure.map(|end| Unmet::Check { name: check.of.check.name(), timeout, end }))
    }

    /// Replaces `tree` by a prepared one of `commit`, and runs a check there. The output of an earlier run could make it pass.
    pub(super) fn run_fresh(
        &mut self,
        tree: &mut Tree,
        needs: &Needs,
        check: &ScriptCheck,
        commit: &str,
    ) -> Result<Option<Failure>, Unready> {
        let (inherited, place) = (self.inherited.clone(), &check.of.place);
        self.inherited
            .retain(|(name, _)| name != "PWD" && !place.env.keys().any(|own| name == &**own));
        self.inherited.extend(place.env.iter().map(|(name, value)| (name.into(), value.into())));
        let directory = tree.path.join(&place.subdirectory);
        self.inherited.push(("PWD".into(), directory.components().as_path().into()));
        let result = self
            .prepare_fresh(tree, needs, check, commit)
            .and_then(|()| self.watch_check(tree, check));
        self.inherited = inherited;
        let (why, end, is_of_setup) = match result {
            Ok(Some(ref unmet @ Unmet::Check { ref end, .. })) => {
                (unmet.to_string(), end.clone(), false)
            }
            Ok(_) => return Ok(None),
            Err(Unready::Setup(end)) => (setup_failure(&end), end, true),
            Err(other) => return Err(other),
        };
        let lacking = tree.lacking(self.project.as_ref());
        let fingerprint = self.fingerprint.take().filter(|_| !is_of_setup);
        Ok(Some(Failure { why, end, is_of_setup, lacking, fingerprint }))
    }

    fn prepare_fresh(
        &mut self,
        tree: &mut Tree,
        needs: &Needs,
        check: &ScriptCheck,
        commit: &str,
    ) -> Result<(), Unready> {
        tree.recreate(commit, &check.of.place.subdirectory)?;
        std::env::set_current_dir(tree.directory()).map_err(WorktreeError::from)?;
        let needs = Needs {
            commands: check.setup.iter().chain([&check.command]).map(line_of).collect(),
            isolation: check.of.place.rules.isolation(),
            exposed: check.of.place.exposed.clone(),
            is_sandboxed: false,
            prefers_data: false,
            ..needs.clone()
        };
        let is_prepared = check.of.place.is_prepared;
        let wanted =
            ScriptTree { setup: check.setup.clone(), is_prepared, needs, ..ScriptTree::default() };
        self.prepare_tree(tree, &wanted, Some(Instant::now() + SETUP_TIMEOUT))
    }

    fn watch_check(
        &mut self,
        tree: &mut Tree,
        check: &ScriptCheck,
    ) -> Result<Option<Unmet>, Unready> {
        let watch = tree.watch_fresh(self.project.as_ref())?;
        let unmet = self.run_check(check, Some(tree)).map_err(Unready::Stopped)?;
        let doubts =
            tree.doubts_of_fresh(watch, self.project.as_ref(), &line_of(&check.command))?;
        doubts.iter().for_each(|doubt| say(doubt));
        Ok(unmet)
    }
}
