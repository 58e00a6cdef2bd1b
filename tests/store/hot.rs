//! The operations that workers and clients call often, and the indexes that their statements must use.

use leasehold::internal::domain::dispatch::DispatchStatus;
use leasehold::internal::domain::ending::{EndedBy, Execution, Usage};
use leasehold::internal::domain::idempotency_key::IdempotencyKey;
use leasehold::internal::domain::notification::{Backoff, Failed, Notify};
use leasehold::internal::domain::pause::{Pause, Pauses, Scope};
use leasehold::internal::domain::reason::{Reason, ReasonCode};
use leasehold::internal::domain::run::Attempt;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::store::{Moment, ops};
use testkit::polling::{check, until};

use crate::store::kit::{Watched, change, claim, submit, submit_requiring};

pub const RUNS_KEY: &str = "the key of schedule_runs";
pub const BESIDE_KEY: &str = "the key of leasehold_tasks";
pub const WORKERS_KEY: &str = "the key of workers";
pub const STEPS: &str = "the key of leasehold_steps";
pub const FACTS_KEY: &str = "the key of status_transitions";
pub const EVENTS_KEY: &str = "the key of leasehold_events";
pub const REQUESTS_KEY: &str = "the key of leasehold_transition_keys";
pub const BATCH_KEY: &str = "the key of leasehold_batch_tasks";
const QUEUE: &str = "leasehold_queue";
const READY: &str = "leasehold_ready";
const LEASES: &str = "leasehold_leases";
const WAKES: &str = "leasehold_wakes";
const EXPIRIES: &str = "leasehold_expiries";
const BATCH_STATUSES: &str = "leasehold_batch_statuses";
const LISTING: &str = "leasehold_listing";
pub const OUTBOX_KEY: &str = "the key of dispatch_outbox";
const NOTIFICATIONS_DUE: &str = "leasehold_outbox_due";
const NOTIFICATIONS: &str = "leasehold_outbox";

pub struct Hot {
    pub name: &'static str,
    /// The index of each statement, in order. A plain insert needs no index.
    pub indexes: &'static [&'static str],
    /// Calls the operation on new tasks, whose ids begin with the given text.
    pub run: fn(&mut Watched, &str),
}

/// Reads three pages: tasks without a queue time, the first page of tasks with one, and a later page.
fn pages(on: &mut Watched, tag: &str, pauses: &Pauses) {
    let later = ops::PageStart::After((1_000.0, id(tag, 4)));
    for start in [ops::PageStart::head(), ops::PageStart::Timed, later] {
        on.read(&ops::claimable_tasks(start, pauses.clone()));
    }
}

pub const ALL: [Hot; 34] = [
    Hot {
        name: "submit",
        indexes: &[],
        run: |on, tag| drop(on.write(&submit_requiring(&id(tag, 1), &["gpu-exclusive"]))),
    },
    Hot {
        name: "claim with a key",
        indexes: &["leasehold_busy_keys", RUNS_KEY, BESIDE_KEY],
        run: |on, tag| {
            let key = format!("{tag}:gpu-exclusive");
            let won = on.write(&claim(&id(tag, 1), Some(&key), "w", &id(tag, 90)));
            assert_eq!(won, ops::ClaimOutcome::Won { attempt: 1 });
        },
    },
    Hot {
        name: "submit and claim without a key",
        indexes: &[RUNS_KEY, BESIDE_KEY],
        run: |on, tag| {
            on.write(&submit(&id(tag, 2)));
            let won = on.write(&claim(&id(tag, 2), None, "w", &id(tag, 91)));
            assert_eq!(won, ops::ClaimOutcome::Won { attempt: 1 });
        },
    },
    Hot {
        name: "fail a task, with owner and expiry as precondition",
        indexes: &[RUNS_KEY, BESIDE_KEY],
        run: |on, tag| {
            let mut end = change(&id(tag, 1), Some(Status::Running), Status::Failed, &id(tag, 92));
            end.transition.guard.leased_by = Some("w".into());
            end.transition.guard.lease_expires_at = Some(2_000.0);
            end.exit = Some(ops::Exit { code: 1, error_detail: Some("no".into()) });
            assert!(on.write(&end).unwrap().is_applied());
        },
    },
    Hot {
        name: "complete a task, with owner and attempt as precondition",
        indexes: &[RUNS_KEY, BESIDE_KEY],
        run: |on, tag| {
            let to = Status::Completed;
            let mut end = change(&id(tag, 2), Some(Status::Running), to, &id(tag, 93));
            end.transition.guard.leased_by = Some("w".into());
            end.transition.guard.lease_attempts = Some(1);
            end.exit = Some(ops::Exit { code: 0, error_detail: None });
            assert!(on.write(&end).unwrap().is_applied());
        },
    },
    Hot {
        name: "change a task from any status",
        indexes: &[RUNS_KEY, RUNS_KEY, BESIDE_KEY],
        run: |on, tag| {
            on.write(&submit(&id(tag, 3)));
            let cancel = change(&id(tag, 3), None, Status::Cancelled, &id(tag, 94));
            assert!(on.write(&cancel).unwrap().is_applied());
        },
    },
    Hot {
        name: "reap an expired lease",
        indexes: &[RUNS_KEY, BESIDE_KEY, BESIDE_KEY, RUNS_KEY],
        run: |on, tag| {
            on.write(&submit(&id(tag, 4)));
            on.write(&claim(&id(tag, 4), None, "w", &id(tag, 95)));
            let reap = ops::Reap {
                counted: ops::Counted::Attempts,
                seen: expired(&id(tag, 4)),
                max_attempts: 3,
                at: 3_000.0,
                transition_id: id(tag, 96),
            };
            assert!(on.write(&reap).is_some());
        },
    },
    Hot {
        name: "read the settings of a task, and requested cancels",
        indexes: &[BESIDE_KEY, RUNS_KEY, BESIDE_KEY],
        run: |on, tag| {
            on.read(&ops::find_settings(id(tag, 5)));
            on.read(&ops::leased_attempts("w".into(), vec![id(tag, 5)]));
        },
    },
    Hot {
        name: "renew a lease, by either clock",
        indexes: &[RUNS_KEY, BESIDE_KEY, RUNS_KEY, RUNS_KEY],
        run: |on, tag| {
            on.write(&submit(&id(tag, 5)));
            on.write(&claim(&id(tag, 5), None, "w", &id(tag, 80)));
            for lease_expires_at in [Moment::At(3_000.0), Moment::FromNow(30.0)] {
                let attempts = vec![attempt(&id(tag, 5))];
                let renew = ops::Renew { owner: "w".into(), attempts, lease_expires_at };
                assert_eq!(on.write(&renew).len(), 1);
            }
        },
    },
    Hot {
        name: "finish a task that exited 0",
        indexes: &[RUNS_KEY, BESIDE_KEY],
        run: |on, tag| {
            let outcome = ops::Outcome::Ended(Execution::OK.into());
            let (ended_by, usage) = (EndedBy::Task, Usage::default());
            let attempt = ops::AttemptEnd { ended_by, exit_code: 0, usage, output: None };
            let end = finish(&id(tag, 5), outcome, Some(attempt), id(tag, 81));
            assert_eq!(on.write(&end), Some(Status::Completed));
        },
    },
    Hot {
        name: "requeue a task",
        indexes: &[RUNS_KEY, BESIDE_KEY, BESIDE_KEY, RUNS_KEY],
        run: |on, tag| {
            on.write(&submit(&id(tag, 6)));
            on.write(&claim(&id(tag, 6), None, "w", &id(tag, 82)));
            let outcome = ops::Outcome::Requeued(Reason::new(ReasonCode::SHUTDOWN, ""));
            let requeue = finish(&id(tag, 6), outcome, None, id(tag, 83));
            assert_eq!(on.write(&requeue), Some(Status::Queued));
        },
    },
    Hot {
        name: "the classes of ready tasks, the first page of a class, and a later one",
        indexes: &[READY, READY, READY, READY, READY],
        run: |on, tag| {
            on.write(&submit(&id(tag, 98)));
            let classes = on.read(&ops::ready_classes(String::new())).rows;
            let class = classes[0].clone();
            on.read(&ops::ready_tasks(class.clone(), None));
            on.read(&ops::ready_tasks(class, Some((1_000.0, id(tag, 4)))));
        },
    },
    Hot {
        name: "pages of claimable tasks",
        indexes: &[QUEUE, QUEUE, QUEUE],
        run: |on, tag| pages(on, tag, &Pauses::default()),
    },
    Hot {
        name: "pages of claimable tasks while two kinds and a target are paused",
        indexes: &[QUEUE, QUEUE, QUEUE],
        run: |on, tag| {
            let scopes = [Scope::kind("flow"), Scope::kind("play"), Scope::target("daytona")];
            let pauses: Pauses = scopes.into_iter().map(Result::unwrap).collect();
            pages(on, tag, &pauses);
        },
    },
    Hot {
        name: "list pauses, and claim a paused task",
        indexes: &[RUNS_KEY, BESIDE_KEY, BESIDE_KEY, RUNS_KEY],
        run: |on, tag| {
            let flows = Scope::kind("flow").unwrap();
            let pause = Pause::new(flows, 1.0, Principal::operator("test"), None).unwrap();
            on.write(&ops::StorePause(pause));
            let mut flow = submit(&id(tag, 9));
            flow.spec.action_kind = "flow".into();
            on.write(&flow);
            // Only the statements after this line are checked.
            on.take();
            on.read(&ops::list_pauses());
            let outcome = on.write(&claim(&id(tag, 9), None, "w", &id(tag, 86)));
            assert_eq!(outcome, ops::ClaimOutcome::Paused);
        },
    },
    Hot {
        name: "finish a task that exited 1",
        indexes: &[
            RUNS_KEY, BESIDE_KEY, STEPS, RUNS_KEY, RUNS_KEY, BESIDE_KEY, BESIDE_KEY, RUNS_KEY,
            BESIDE_KEY,
        ],
        run: |on, tag| {
            on.write(&submit(&id(tag, 7)));
            on.write(&claim(&id(tag, 7), None, "w", &id(tag, 84)));
            let failed = Execution { exit_code: 1, detail: String::new() };
            let end = finish(&id(tag, 7), ops::Outcome::Ended(failed.into()), None, id(tag, 85));
            assert_eq!(on.write(&end), Some(Status::Failed));
        },
    },
    Hot {
        name: "the steps of a workflow",
        indexes: &[STEPS],
        run: |on, tag| drop(on.read(&ops::list_steps(id(tag, 7)))),
    },
    Hot {
        name: "busy keys",
        indexes: &["leasehold_busy_keys"],
        run: |on, _| drop(on.read(&ops::busy_keys(None))),
    },
    Hot {
        name: "write a heartbeat and read it",
        indexes: &[WORKERS_KEY],
        run: |on, tag| {
            let worker_id = id(tag, 1);
            let beat = ops::Heartbeat {
                worker_id,
                capabilities: vec![],
                targets: vec![],
                report: Some(ops::WorkerReport::default()),
                at: 1.0,
            };
            on.write(&beat);
            on.read(&ops::last_heartbeat(beat.worker_id));
        },
    },
    Hot {
        name: "pages of expired leases, by either clock",
        indexes: &[LEASES, LEASES, LEASES, LEASES],
        run: |on, tag| {
            for now in [Moment::At(5_000.0), Moment::FromNow(0.0)] {
                for after in [ops::START, (2_000.0, id(tag, 4))] {
                    on.read(&ops::expired_leases(now, after));
                }
            }
        },
    },
    Hot {
        name: "tasks that are due, by either clock, and the time of the next one",
        indexes: &[WAKES, EXPIRIES, WAKES, EXPIRIES, WAKES, EXPIRIES],
        run: |on, _| {
            for now in [Moment::At(5_000.0), Moment::FromNow(0.0)] {
                on.read(&ops::due_tasks(now));
            }
            on.read(&ops::next_due(0.0));
        },
    },
    Hot {
        name: "what a tick looks at first",
        indexes: &[
            WORKERS_KEY,
            "leasehold_busy_keys",
            LEASES,
            LEASES,
            WAKES,
            EXPIRIES,
            "leasehold_batch_ends",
            BATCH_STATUSES,
            BATCH_STATUSES,
            RUNS_KEY,
            BATCH_KEY,
            BATCH_STATUSES,
            "leasehold_behind",
            "leasehold_watched",
            QUEUE,
            NOTIFICATIONS_DUE,
        ],
        run: |on, tag| {
            on.read(&ops::conditions(id(tag, 1)));
            on.read(&ops::glance(id(tag, 1)));
        },
    },
    Hot {
        name: "find a task",
        indexes: &[RUNS_KEY],
        run: |on, tag| assert!(on.read(&ops::find_task(id(tag, 1))).is_some()),
    },
    Hot {
        name: "the children of a task",
        indexes: &["leasehold_children"],
        run: |on, tag| assert!(on.read(&ops::list_children(id(tag, 1))).is_empty()),
    },
    Hot {
        name: "the history of a task",
        indexes: &["idx_status_transitions_entity"],
        run: |on, tag| assert_eq!(on.read(&ops::task_history(id(tag, 1))).len(), 2),
    },
    Hot {
        name: "a change with an idempotency key, and its repetition",
        indexes: &[
            RUNS_KEY,
            REQUESTS_KEY,
            RUNS_KEY,
            BESIDE_KEY,
            EVENTS_KEY,
            RUNS_KEY,
            REQUESTS_KEY,
        ],
        run: |on, tag| {
            let from = Some(Status::Queued);
            let mut keyed = change(&id(tag, 6), from, Status::Cancelled, &id(tag, 77));
            keyed.key = Some(IdempotencyKey::check("k").unwrap());
            let first = on.write_whole(&keyed);
            keyed.transition_id = id(tag, 78);
            assert_eq!(on.write_whole(&keyed), first);
        },
    },
    Hot {
        name: "events after a given one, with their transitions",
        indexes: &[EVENTS_KEY, FACTS_KEY, EVENTS_KEY],
        run: |on, _| {
            let mut before = None;
            // Any open transaction on the server may delay the event.
            until(|| {
                before = Some(on.read(&ops::event_before(1)).ok_or("no event")?);
                let event = on.read(&ops::list_events(before, 1)).unwrap().remove(0);
                check(event.transition_id.is_some(), format!("{event:?}"))
            });
            on.forget_ran();
            assert_eq!(on.read(&ops::list_events(before, 1)).unwrap().len(), 1);
            assert!(on.read(&ops::list_events(None, 1)).unwrap()[0].status.is_some());
        },
    },
    Hot {
        name: "the newest event",
        indexes: &[EVENTS_KEY],
        run: |on, _| assert!(on.read(&ops::newest_event()).is_some()),
    },
    Hot {
        name: "list all tasks, those with one status, and those with two",
        indexes: &[LISTING, LISTING, LISTING],
        run: |on, _| {
            for statuses in [vec![], vec![Status::Failed], vec![Status::Failed, Status::Queued]] {
                on.read(&ops::list_tasks(statuses, 50));
            }
        },
    },
    Hot {
        name: "store a notification, take it, and store its result",
        indexes: &[
            RUNS_KEY, BESIDE_KEY, RUNS_KEY, BESIDE_KEY, OUTBOX_KEY, OUTBOX_KEY, OUTBOX_KEY,
            OUTBOX_KEY, OUTBOX_KEY, OUTBOX_KEY, OUTBOX_KEY,
        ],
        run: |on, tag| {
            let mut notifying = submit(&id(tag, 8));
            notifying.settings.notify = Some(Notify::to("https://example.com/hook"));
            on.write(&notifying);
            let queued = Some(Status::Queued);
            let end = change(&id(tag, 8), queued, Status::Cancelled, &id(tag, 70));
            assert!(on.write(&end).unwrap().is_applied());
            for (attempt, result) in [(0, Err(Failed::again("no"))), (1, Ok(()))] {
                let take = ops::TakeNotification {
                    id: id(tag, 70),
                    from: DispatchStatus::Pending,
                    attempt,
                    worker_id: "w".into(),
                    lease: 1.0,
                    at: 1_003.0,
                    transition_id: id(tag, 71 + 2 * attempt as u32),
                };
                assert!(matches!(on.write(&take), ops::Taken::Won(_)));
                let settle = ops::SettleNotification {
                    id: id(tag, 70),
                    attempt: attempt + 1,
                    worker_id: "w".into(),
                    result,
                    backoff: Backoff::default(),
                    at: 1_004.0,
                    transition_id: id(tag, 72 + 2 * attempt as u32),
                };
                assert!(on.write(&settle).is_some());
            }
        },
    },
    Hot {
        name: "pages of due notifications, by either clock, and the time of the next one",
        indexes: &[NOTIFICATIONS_DUE; 7],
        run: |on, _| {
            on.read(&ops::next_notification(None));
            for now in [Moment::At(5_000.0), Moment::FromNow(0.0)] {
                for after in [ops::START, (3_000.0, "n".into())] {
                    on.read(&ops::due_notifications(now, after));
                }
                on.read(&ops::next_notification(Some(now)));
            }
        },
    },
    Hot {
        name: "the newest tasks of all, and of each kind of status",
        indexes: &[LISTING, LEASES, QUEUE, QUEUE, QUEUE, "leasehold_settled"],
        run: |on, _| {
            for status in [None, Some(Status::Running), Some(Status::Queued), Some(Status::Failed)]
            {
                on.read(&ops::newest_tasks(status, 50));
            }
        },
    },
    Hot {
        name: "find a task by the beginning of its id",
        indexes: &[RUNS_KEY],
        run: |on, tag| {
            on.read(&ops::ids_beginning_with(tag.into(), 5));
        },
    },
    Hot {
        name: "find a notification, list all, and list those with one status",
        indexes: &[OUTBOX_KEY, NOTIFICATIONS, NOTIFICATIONS],
        run: |on, tag| {
            assert!(on.read(&ops::find_notification(id(tag, 70))).is_some());
            for status in [None, Some(DispatchStatus::Delivered)] {
                on.read(&ops::list_notifications(status, 50));
            }
        },
    },
];

fn id(tag: &str, number: u32) -> String {
    format!("{tag}-{number:02}")
}

fn attempt(task_id: &str) -> Attempt {
    Attempt { task_id: task_id.into(), attempt: 1 }
}

fn finish(
    task_id: &str,
    outcome: ops::Outcome,
    end: Option<ops::AttemptEnd>,
    transition_id: String,
) -> ops::Finish {
    ops::Finish {
        attempt: attempt(task_id),
        owner: "w".into(),
        outcome,
        end,
        at: 1_500.0,
        transition_id,
    }
}

fn expired(task_id: &str) -> ops::ExpiredLease {
    ops::ExpiredLease {
        task_id: task_id.into(),
        lease_expires_at: 2_000.0,
        lease_attempts: 1,
        claimed_at: None,
        leased_by: None,
    }
}
