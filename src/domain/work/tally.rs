//! Pieces of work, counted by their states.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

use super::state::WorkState;

/// How many pieces of work have each state. A state that none has is absent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct WorkTally(#[schemars(with = "BTreeMap<String, usize>")] BTreeMap<WorkState, usize>);

impl WorkTally {
    /// How many have this state.
    pub fn count(&self, state: WorkState) -> usize {
        self.0.get(&state).copied().unwrap_or(0)
    }

    /// The state of the whole. Work that is in progress comes first, and dropped work last.
    pub fn state(&self) -> WorkState {
        use WorkState::{Done, Dropped, NeedsYou, Ready, Running, Taken, Unknown, Waiting};
        let by_urgency = [Running, Waiting, NeedsYou, Unknown, Ready, Taken, Done, Dropped];
        by_urgency.into_iter().find(|state| self.count(*state) > 0).unwrap_or(Done)
    }

    pub(crate) fn total(&self) -> usize {
        self.0.values().sum()
    }

    pub(crate) fn add(&mut self, state: WorkState, count: usize) {
        if count > 0 {
            *self.0.entry(state).or_default() += count;
        }
    }

    pub(crate) fn remove(&mut self, state: WorkState) {
        self.0.remove(&state);
    }

    /// Such as `3 ready` and `1 needs you`.
    pub fn in_words(&self) -> Vec<String> {
        self.0.iter().map(|(state, count)| state.counted(*count)).collect()
    }
}

impl FromIterator<WorkState> for WorkTally {
    fn from_iter<I: IntoIterator<Item = WorkState>>(states: I) -> WorkTally {
        let mut tally = WorkTally::default();
        states.into_iter().for_each(|state| tally.add(state, 1));
        tally
    }
}
