//! Why tasks wait, with the machine locks that only this machine knows.

use std::collections::BTreeMap;

use leasehold::Config;
use leasehold::internal::domain::capability::CapabilityClasses;
use leasehold::internal::domain::claim_plan::required_tokens;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::{Finding, Short, short};
use leasehold::internal::process::machine_lock::{LockDir, LockState};
use leasehold::internal::store::Run;

use super::times::short_time;

/// Explains in a few words why each task is not running.
pub(crate) fn reasons<'a>(
    locks: Option<LockDir>,
    tasks: impl IntoIterator<Item = &'a Run>,
    found: Vec<Vec<Finding>>,
) -> Vec<Option<String>> {
    // A list without the state of locks is still useful.
    let mut looks = LockLooks::new(locks);
    let reason = |(task, mut found): (&Run, Vec<Finding>)| {
        found.extend(looks.of(&needs_of(task)));
        let Short { words, at } = short(&found)?;
        Some(at.map_or_else(|| words.clone(), |at| format!("{words} {}", short_time(at))))
    };
    tasks.into_iter().zip(found).map(reason).collect()
}

/// The tokens that a queued task needs. Other tasks wait for no lock.
pub(crate) fn needs_of(task: &Run) -> Vec<String> {
    let needs = task.required_capabilities.as_ref().map(|text| text.0.as_str());
    match task.state() {
        Some(Status::Queued) => required_tokens(needs).unwrap_or_default(),
        _ => Vec::new(),
    }
}

/// Looks at each lock once.
pub(crate) struct LockLooks {
    classes: CapabilityClasses,
    dir: Option<LockDir>,
    seen: BTreeMap<String, LockState>,
}

impl LockLooks {
    pub(crate) fn new(dir: Option<LockDir>) -> LockLooks {
        LockLooks { classes: Config::default().classes, dir, seen: BTreeMap::new() }
    }

    /// The locks that a task with these tokens needs.
    pub(crate) fn of(&mut self, needs: &[String]) -> Vec<Finding> {
        let Some(dir) = &self.dir else { return Vec::new() };
        let tokens = self.classes.serialization_tokens(needs).into_iter();
        tokens
            .map(|token| {
                let state =
                    self.seen.entry(token.clone()).or_insert_with(|| dir.look(&token, None));
                Finding {
                    check: "machine lock",
                    blocks: !matches!(state, LockState::Free),
                    what: format!("{token:?}: {state}"),
                    short: format!("waiting for lock {token}").into(),
                }
            })
            .collect()
    }
}
