//! Promises must hold in every state. Possibilities must be reached in some state.

use stateright::Property;

use super::keeping::Others;
use super::protocol::Protocol;
use super::world::{
    End, Guardian, Life, MAX_ATTEMPTS, Machine, Phase, Status, Story, Worker, World,
};

/// Promises start with "P". The protocol keeps them in every state.
pub fn promises() -> Vec<Property<Protocol>> {
    vec![
        Property::always("P1 at most one attempt runs at a time", |_, w: &World| {
            w.guardians().filter(|g| runs(g)).count() <= 1
        }),
        Property::always("P2 no task outlives its lease", |_, w: &World| {
            w.guardians().all(|g| !runs(g) || !w.row.runs(g.attempt) || w.now <= w.row.expires)
        }),
        Property::always(
            "P3 a task leaves the status running only after its processes are dead",
            |_, w: &World| w.guardians().all(|g| !runs(g) || w.row.runs(g.attempt)),
        ),
        Property::always("P4 a terminal status never changes", |_, w: &World| {
            !w.broken.terminal_changed
        }),
        Property::always("P5 an outcome comes from the current attempt", |_, w: &World| {
            !w.broken.foreign_result
        }),
        Property::always("P6 only a task that exited by itself is completed", |_, w: &World| {
            !w.broken.false_result
        }),
        Property::always("P7 the reaper never takes a valid lease", |_, w: &World| {
            !w.broken.live_lease_reaped
        }),
        Property::always("P8 the result of the current attempt is never lost", |_, w: &World| {
            !w.broken.result_lost
        }),
        Property::always("P9 the number of attempts is limited", |_, w: &World| {
            w.row.attempt <= MAX_ATTEMPTS
        }),
        Property::always(
            "P10 a renewal extends only the lease of its own attempt",
            |_, w: &World| !w.broken.foreign_extension,
        ),
        Property::always(
            "P11 an expired lease is never adopted while the task runs",
            |_, w: &World| !w.broken.revived,
        ),
        Property::always("P12 no claim follows a requested cancel", |_, w: &World| {
            !w.broken.claimed_after_cancel
        }),
        Property::always("P13 a task with a valid lease is not killed as lost", |_, w: &World| {
            !w.broken.killed_needlessly
        }),
        Property::always(
            "P14 no task starts beside leftover processes on its machine",
            |_, w: &World| !w.broken.started_beside_leftover,
        ),
        Property::always("P15 a draining worker starts no task", |_, w: &World| {
            !w.broken.started_while_draining
        }),
        Property::always(
            "P16 while a worker is up, no attempt directory is forgotten",
            |_, w: &World| {
                let is_up = |&i: &Worker| w.state(i).life == Life::Up;
                let handled =
                    |g: &Guardian| Worker::ON_A.iter().any(|&i| w.held(i, g.attempt).is_some());
                !Worker::ON_A.iter().any(is_up)
                    || w.guardians().filter(|g| g.machine() == Machine::A).all(handled)
            },
        ),
        Property::always(
            "P17 no contract check outlives its lease or its attempt",
            |_, w: &World| {
                let lasts = |g: &Guardian| w.row.runs(g.attempt) && w.now <= w.row.expires;
                w.guardians().all(|g| g.check.is_none() || lasts(g))
            },
        ),
        Property::always("P18 a kept task is never killed for its lease", |_, w: &World| {
            w.guardians().all(|g| !g.kept || g.phase != Phase::Ended(End::KillDeadline))
        }),
        Property::always("P19 no attempt runs beside leftovers of a kept one", |_, w: &World| {
            !w.guardians().any(|g| g.kept && g.leftover) || !w.guardians().any(runs)
        }),
        // The store would reject the write, and the worker would retry it forever.
        Property::always("P20 adoption sends no write that the row rules out", |_, w: &World| {
            !w.broken.futile_write
        }),
    ]
}

/// Possibilities start with "S", and a known hole with "H". They prove that the protocol does something: an idle
/// protocol would keep every promise.
pub fn possibilities(keep: Option<Others>) -> Vec<Property<Protocol>> {
    let mut all = usual_possibilities();
    if keep.is_some() {
        // There is no kill deadline, and P19 closes the hole.
        all.retain(|one| !one.name.starts_with("S1 ") && !one.name.starts_with("H1 "));
    }
    if keep == Some(Others::Current) {
        all.push(Property::sometimes(
            "S11 kept, reaped after its processes died, and completed",
            |_, w: &World| w.kept_reaped && w.row.status == Status::Completed,
        ));
    }
    all
}

fn usual_possibilities() -> Vec<Property<Protocol>> {
    vec![
        Property::sometimes(
            "S1 adopted, and completed after the old kill deadline",
            |_, w: &World| matches!(w.story, Story::Adopted { after_old_deadline: true, .. }),
        ),
        Property::sometimes("S2 adopted twice, and completed", |_, w: &World| {
            matches!(w.story, Story::Adopted { third_worker: true, .. })
        }),
        Property::sometimes(
            "S3 exited while no worker was alive, and completed",
            |protocol, w: &World| {
                // The worker must adopt the task before it can check the contract.
                let checked = Story::Adopted { after_old_deadline: false, third_worker: false };
                w.story == Story::StoredForOldOwner || protocol.contract && w.story == checked
            },
        ),
        Property::sometimes(
            "S4 cancel requested while no worker was alive, and cancelled",
            |_, w: &World| w.cancelled_while_down && w.row.status == Status::Cancelled,
        ),
        Property::sometimes("S5 completed despite a requested cancel", |_, w: &World| {
            w.row.cancel_requested && w.row.status == Status::Completed
        }),
        Property::sometimes("S6 completed in the second attempt", |_, w: &World| {
            w.row.attempt == 2 && w.row.status == Status::Completed
        }),
        Property::sometimes("S7 failed after the last attempt", |_, w: &World| {
            w.row.status == Status::Failed
        }),
        // At time 0 and after one fault, only the drain can have requeued the task.
        Property::sometimes("S8 requeued at once by a drain", |protocol, w: &World| {
            w.row.status == Status::Queued
                && w.row.attempt > 0
                && w.now == 0
                && w.budget.faults + 1 == protocol.bounds.faults
                && w.state(Worker::A1).life == Life::Down
        }),
        Property::sometimes(
            "S9 never started, and requeued before the lease expired",
            |_, w: &World| w.unstarted_requeued && w.row.status == Status::Queued,
        ),
        Property::sometimes(
            "S10 contract checked after the lease had expired",
            |protocol, w: &World| {
                !protocol.contract || w.checked_late && w.row.status == Status::Completed
            },
        ),
        // A known hole. Both the worker and the guardian were killed, and some processes of the task survived. They
        // live until a worker starts on that machine. Other machines do not know about them.
        Property::sometimes(
            "H1 (known hole) leftovers on A beside the next attempt on B",
            |_, w: &World| {
                w.guardians().any(|g| g.leftover)
                    && w.guardians().any(|g| runs(g) && g.machine() == Machine::B)
            },
        ),
    ]
}

fn runs(g: &Guardian) -> bool {
    g.phase == Phase::Running
}
