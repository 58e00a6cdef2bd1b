//! Capability tokens: they decide which workers may run a task, and which tasks run one at a time (ADR-0071 D5).
//!
//! Tokens route tasks. They do not authorize anything.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use super::{merge, paths, worktree};
use crate::domain::scheduling::host_name::HostName;
use crate::domain::scheduling::model_limit::is_model_limit;
use crate::domain::scheduling::{gpus, limit, resources, stagger};

pub(crate) const OPTION_PREFIX: &str = "leasehold:option:";

/// Whether two workers are known to be on different machines.
///
/// Workers report `<machine>:<lock file>`. Serialization tokens exclude each other only on one machine.
///
/// ```
/// use leasehold::internal::domain::capability::is_elsewhere;
/// assert!(is_elsewhere(Some("one:locks"), Some("two:locks")));
/// assert!(!is_elsewhere(Some("one:locks"), Some("one:others")));
/// assert!(!is_elsewhere(Some("one:locks"), None), "lionagi workers do not report a machine");
/// ```
pub fn is_elsewhere(one: Option<&str>, other: Option<&str>) -> bool {
    let name = |machine: &str| machine.split(':').next().map(str::to_owned);
    one.zip(other).is_some_and(|(one, other)| name(one) != name(other))
}

/// The default execution target.
pub(crate) const DEFAULT_TARGET: &str = "host";

/// The token of tasks that lionagi's workers would run wrongly. Only leasehold's workers advertise it.
pub const OURS: &str = "leasehold";
/// The token of commands that need no allow-list. Workers of the submitter's own store advertise it.
///
/// The token alone permits nothing: see [`TaskSettings::permitted`](super::settings::TaskSettings::permitted).
pub const PERMITTED: &str = "leasehold:permitted";

/// The token of tasks with the options of a coding agent. Workers without guardians lack it, since they keep no output.
pub const AGENTS: &str = "leasehold:agents";

/// The token of tasks with an environment snapshot. Workers of a shared store lack it.
pub const SNAPSHOTS: &str = "leasehold:env";

/// The token of tasks with a git worktree. Workers without guardians lack it, since they cannot tell when the
/// last process of a task has gone.
pub const WORKTREES: &str = "leasehold:worktrees";

/// The token of tasks whose receiver names a format, as in `ntfy+https://…`.
pub const FORMATS: &str = "leasehold:formats";

/// The token of the tasks of a batch. A trigger in `migrations/` searches for this text.
pub const BATCHES: &str = "leasehold:batches";

/// The token of paused tasks. No worker advertises it, so those of every release and of lionagi leave them queued.
pub(crate) const PAUSED: &str = "leasehold:paused";

/// The token of stacked tasks that may have to wait for earlier work. No worker advertises it. One removes it when the task may
/// start. An index in `migrations/` searches for this text.
pub(crate) const BEHIND: &str = "leasehold:behind";

/// The token of tasks that a worker has not started because they would be billed. An edit removes it.
pub(crate) const BILLED: &str = "leasehold:billed";

/// The token of tasks whose next attempt only repeats an interrupted check.
pub(crate) const CHECK_ONLY: &str = "leasehold:check-only";

/// The token of tasks whose last attempt has closed the limit of their account.
pub(crate) const REJECTED: &str = "leasehold:rejected";

/// The token of the option `use_reserve`.
pub(crate) const USE_RESERVE: &str = "leasehold:option:use_reserve";

/// The token of `isolate = "strict"`.
pub(crate) const STRICT: &str = "leasehold:option:isolate=strict";

/// The token of workers whose allow-list has paths.
///
/// A task has a token for each of its [`paths`] instead, which such a worker serves if it allows the path.
pub const PATHS: &str = "leasehold:paths";

/// The token of workers that obey and measure the quotas of limits. Workers without guardians lack it.
pub(crate) const QUOTAS: &str = "leasehold:quotas";

/// The token of workers that extend the timeout of a running task after an edit. No task requires it.
pub(crate) const EXTENDS: &str = "leasehold:extends";

/// The token of workers that take turns between submitters. No task requires it.
pub(crate) const FAIR: &str = "leasehold:fair";

/// The token of replies whose session is on this host.
pub(crate) fn host_token(host: &str) -> String {
    format!("leasehold:host:{host}")
}

/// The token of runs that Studio has recorded on this host. Workers without guardians lack it.
pub(crate) fn studio_token(host: &str) -> String {
    format!("leasehold:studio:{host}")
}

/// The id of a worker's host. It belongs to the state directory, and survives a reboot.
pub(crate) fn host_of_worker(worker_id: &str) -> &str {
    worker_id.split(':').next().unwrap_or_default()
}

/// Whether a token follows from the settings or the state of its task, so that a submit cannot give it.
pub(crate) fn is_derived(token: &str) -> bool {
    [AGENTS, BATCHES, BEHIND, BILLED, CHECK_ONLY, FORMATS, PAUSED, REJECTED, SNAPSHOTS, WORKTREES]
        .contains(&token)
        || token.starts_with(&host_token(""))
        || token.starts_with(&studio_token(""))
        || limit::of_token(token).is_some_and(is_model_limit)
        || gpus::of_token(token).is_some()
        || resources::of_token(token).is_some()
        || stagger::of_token(token).is_some()
        || HostName::of_token(token).is_some()
        || option_of(token).is_some()
        || paths::of_token(token).is_some()
}

/// Whether these stored tokens include [`PERMITTED`].
pub fn are_permitted(needs: Option<&str>) -> bool {
    needs.is_some_and(|needs| needs.contains(PERMITTED))
}

/// Whether these stored tokens are those of a task with a `--metric`.
pub(crate) fn has_metric(needs: Option<&str>) -> bool {
    has_option(needs, "metric")
}

/// Whether these stored tokens are those of a task with this option.
pub(crate) fn has_option(needs: Option<&str>, name: &str) -> bool {
    needs.is_some_and(|needs| needs.contains(&format!("\"{OPTION_PREFIX}{name}\"")))
}

/// Whether these stored tokens include [`BEHIND`].
pub(crate) fn is_behind(needs: Option<&str>) -> bool {
    needs.is_some_and(|needs| needs.contains(&format!("\"{BEHIND}\"")))
}

/// Whether a task of this kind with these stored tokens lets the pending merges of its branch finish first. Merges and
/// repairs are those themselves.
pub(crate) fn is_stacked_turn(kind: &str, needs: Option<&str>) -> bool {
    has_option(needs, "stack") && kind != merge::KIND && !has_option(needs, "repair")
}

/// Whether these stored tokens include [`PAUSED`].
pub(crate) fn is_paused(needs: Option<&str>) -> bool {
    needs.is_some_and(|needs| needs.contains(&format!("\"{PAUSED}\"")))
}

/// Whether only leasehold's workers serve tasks with these tokens.
pub fn are_ours<'a>(mut tokens: impl Iterator<Item = &'a String>) -> bool {
    tokens.any(|token| {
        [OURS, PERMITTED].contains(&token.as_str()) || limit::of_token(token).is_some()
    })
}

/// Whether a worker with these targets serves a task with this target and these tokens.
///
/// A task's own worktree is on the host. A task that names `local_worktree` only for routing still needs a worker with that target.
pub(crate) fn serves_target(targets: &HashSet<String>, target: &str, needs: &[String]) -> bool {
    let has_worktree =
        || target == worktree::TARGET && needs.iter().any(|token| token == WORKTREES);
    target.is_empty()
        || targets.contains(target)
        || has_worktree() && targets.contains(DEFAULT_TARGET)
}

/// What a token does. A token without a class is an eligibility token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CapabilityClass {
    /// A worker must advertise it.
    Eligibility,
    /// A worker must advertise it. Tasks that need it run one at a time on each host.
    Serialization,
    /// A worker that advertises it is preferred, but other workers may run the task.
    Affinity,
}

/// The class of each token.
///
/// ```
/// use leasehold::types::{CapabilityClass, CapabilityClasses};
/// let classes = CapabilityClasses::default();
/// assert_eq!(classes.class_of("gpu-exclusive"), CapabilityClass::Serialization);
/// assert_eq!(classes.class_of("anything-else"), CapabilityClass::Eligibility);
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CapabilityClasses(BTreeMap<String, CapabilityClass>);

impl Default for CapabilityClasses {
    fn default() -> Self {
        CapabilityClasses(BTreeMap::from([
            ("gpu-exclusive".into(), CapabilityClass::Serialization),
            ("warmed-cache".into(), CapabilityClass::Affinity),
        ]))
    }
}

impl CapabilityClasses {
    /// Adds a token with its class.
    #[must_use]
    pub fn with(mut self, token: impl Into<String>, class: CapabilityClass) -> Self {
        self.0.insert(token.into(), class);
        self
    }

    /// The class of `token`, which is case-sensitive.
    pub fn class_of(&self, token: &str) -> CapabilityClass {
        self.0.get(token).copied().unwrap_or(CapabilityClass::Eligibility)
    }

    /// The tokens that a worker must advertise, which are all but affinity tokens. Keeps order and duplicates.
    pub fn matching_tokens<'a>(&self, tokens: &'a [String]) -> Vec<&'a str> {
        let is_needed = |token: &&str| self.class_of(token) != CapabilityClass::Affinity;
        tokens.iter().map(String::as_str).filter(is_needed).collect()
    }

    /// Whether `advertised` has every required token except affinity tokens.
    pub fn can_serve(&self, required: &[String], advertised: &HashSet<String>) -> bool {
        let is_served = |token| {
            advertised.contains(token)
                || resources::is_within(token, advertised)
                // The token of the option keeps such a task from workers that do not stagger.
                || stagger::of_token(token).is_some()
        };
        self.matching_tokens(required).into_iter().all(is_served)
    }

    fn of_class<'a>(
        &self,
        class: CapabilityClass,
        tokens: &'a [String],
    ) -> impl Iterator<Item = &'a String> {
        tokens.iter().filter(move |token| self.class_of(token) == class)
    }

    /// Counts the required affinity tokens that are advertised. A token that is required twice counts twice.
    pub fn affinity_score(&self, required: &[String], advertised: &HashSet<String>) -> usize {
        let preferred = self.of_class(CapabilityClass::Affinity, required);
        preferred.filter(|token| advertised.contains(*token)).count()
    }

    /// The required serialization tokens, without duplicates.
    pub fn serialization_tokens(&self, required: &[String]) -> BTreeSet<String> {
        self.of_class(CapabilityClass::Serialization, required).cloned().collect()
    }

    /// Builds the key `<host>:<token+token...>` from the sorted serialization tokens, if there are any.
    ///
    /// Keeps duplicates: the key must equal the one that lionagi writes into a shared store.
    pub fn concurrency_key(&self, host: &str, required: &[String]) -> Option<String> {
        let tokens = self.of_class(CapabilityClass::Serialization, required);
        let mut tokens: Vec<&str> = tokens.map(String::as_str).collect();
        tokens.sort_unstable();
        (!tokens.is_empty()).then(|| format!("{host}:{}", tokens.join("+")))
    }
}

/// The name of the option that a capability stands for.
pub(crate) fn option_of(token: &str) -> Option<&str> {
    token.strip_prefix(OPTION_PREFIX)
}
