//! The product's rules in the terms of the model.

use lease_model::rules::{Rules, Seen, Step};
use lease_model::{Row, Status};
use leasehold::internal::domain::adoption::{self, SeenGuardian, SeenTask};
use leasehold::internal::domain::kill_deadline::LeaseTimes;

pub const RULES: Rules = Rules { next_step, lifetime };

/// The seconds in one step of the model. Its lease then has the default length.
const STEP: f64 = 150.0;

fn next_step(row: &Row, is_lease_valid: bool, attempt: u8, seen: Seen) -> Step {
    let status = match row.status {
        Status::Queued => leasehold::Status::Queued,
        Status::Running => leasehold::Status::Running,
        Status::Completed => leasehold::Status::Completed,
        Status::Failed => leasehold::Status::Failed,
        Status::Cancelled => leasehold::Status::Cancelled,
    };
    let owner = row.owner.map(|_| String::new());
    let row = SeenTask { status, owner, attempt: row.attempt.into(), is_lease_valid };
    let guardian = match seen {
        Seen::Ended => SeenGuardian::Ended,
        Seen::Answers => SeenGuardian::Answers,
        Seen::Silent => SeenGuardian::Silent,
    };
    match adoption::next_step(Some(&row), attempt.into(), guardian) {
        adoption::Step::WriteEnd { .. } => Step::WriteEnd,
        adoption::Step::Adopt { .. } => Step::Adopt,
        adoption::Step::StopAndLookAgain => Step::Stop,
        adoption::Step::RequeueAsLost { .. } => Step::RequeueAsLost,
        adoption::Step::OnlyClean | adoption::Step::Done | adoption::Step::Leave => Step::Forget,
    }
}

/// A task that ignores SIGTERM lives to the end of the grace period. A second too long counts as a whole step.
fn lifetime(ttl: i8, margin: i8) -> i8 {
    let times =
        LeaseTimes { margin: f64::from(margin) * STEP, ..LeaseTimes::of(f64::from(ttl) * STEP) };
    ((times.time_to_deadline().as_secs_f64() + times.grace) / STEP).ceil() as i8
}
