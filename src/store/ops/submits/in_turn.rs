//! Inserts tasks while another connection inserts those before them.
//!
//! PostgreSQL gives a connection one core. The later transaction commits only after the earlier one, so workers see the tasks in
//! order, and a fault leaves no gap.

use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use diesel::result::Error::RollbackTransaction;

use super::{SubmitTasks, Submitted};
use crate::store::engine::{AnyConn, Evidence};
use crate::store::ops::Operation;
use crate::store::prelude::*;

/// How long the later transaction stays open. The earlier one may be waiting for its connection in a pool.
const PATIENCE: Duration = Duration::from_secs(1);

/// The permission to commit.
#[derive(Debug, Default)]
pub(crate) struct Turn {
    state: Mutex<State>,
    decided: Condvar,
}

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum State {
    #[default]
    Undecided,
    Refused,
    Given,
    Taken,
}

impl Turn {
    /// Call this once, when the earlier tasks are stored or have failed.
    pub(crate) fn decide(&self, is_given: bool) {
        *self.state() = if is_given { State::Given } else { State::Refused };
        self.decided.notify_all();
    }

    /// If not, the later transaction has certainly stored nothing.
    pub(crate) fn was_taken(&self) -> bool {
        *self.state() == State::Taken
    }

    fn take(&self) -> bool {
        let is_undecided = |state: &mut State| *state == State::Undecided;
        let waited = self.decided.wait_timeout_while(self.state(), PATIENCE, is_undecided);
        let (mut state, _) = waited.unwrap_or_else(PoisonError::into_inner);
        if *state == State::Given {
            *state = State::Taken;
        }
        *state == State::Taken
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Stores [plain](Operation::new_tasks) tasks, which lock nothing that others need. Fails unless it gets its turn.
#[derive(Debug, Clone)]
pub(crate) struct SubmitInTurn {
    pub tasks: SubmitTasks,
    pub turn: Arc<Turn>,
}

impl Operation for SubmitInTurn {
    const NAME: &'static str = SubmitTasks::NAME;
    type Output = Vec<Submitted>;

    fn subject(&self) -> Option<&str> {
        self.tasks.subject()
    }

    fn evidence(&self, output: &Vec<Submitted>) -> Option<Evidence<'_>> {
        self.tasks.evidence(output)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Vec<Submitted>> {
        let output = self.tasks.run(conn)?;
        if self.turn.take() { Ok(output) } else { Err(RollbackTransaction) }
    }
}
