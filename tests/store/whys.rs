//! Why tasks do not run: asking about one task or about many gives the same answers.

use std::collections::HashSet;

use leasehold::Config;
use leasehold::internal::StateDbExt;
use leasehold::internal::domain::pause::Scope;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::domain::why::{Short, short};
use leasehold::internal::store::ops::{SeeCircumstances, list_tasks};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use testkit::places::{NOW, Place, engines};

use crate::store::kit::{Event, Watched};

/// A task: its row in `schedule_runs`, and perhaps one in `leasehold_tasks`.
#[derive(Debug, Clone)]
struct Row {
    status: Status,
    kind: &'static str,
    target: Option<&'static str>,
    needs: &'static str,
    key: Option<&'static str>,
    /// Seconds before now. The range is small, so some tasks have the same time.
    queued: Option<u8>,
    owner: Option<&'static str>,
    lease: Option<i8>,
    is_scheduled: bool,
    /// Start time and expiry in seconds from now, and whether a cancel was requested.
    extra: Option<(Option<i8>, Option<i8>, bool)>,
}

fn row() -> impl Strategy<Value = Row> {
    let status = prop_oneof![
        6 => Just(Status::Queued),
        2 => Just(Status::Running),
        1 => Just(Status::RetryWait),
        1 => Just(Status::WaitingDependency),
        1 => proptest::sample::select(Status::ALL.to_vec()),
    ];
    let extra = proptest::option::of((any::<Option<i8>>(), any::<Option<i8>>(), any::<bool>()));
    (
        (status, proptest::sample::select(vec!["agent", "flow", "workflow"])),
        proptest::sample::select(vec![None, Some(""), Some("host"), Some("daytona")]),
        proptest::sample::select(vec!["[]", r#"["gpu"]"#, r#"["gpu-exclusive", "gpu"]"#, "[1]"]),
        proptest::sample::select(vec![None, None, Some("vm:a"), Some("vm:b")]),
        proptest::option::weighted(0.9, 0_u8..5),
        proptest::sample::select(vec![None, Some("w0"), Some("w1")]),
        any::<Option<i8>>(),
        proptest::bool::weighted(0.1),
        extra,
    )
        .prop_map(
            |((status, kind), target, needs, key, queued, owner, lease, is_scheduled, extra)| Row {
                status,
                kind,
                target,
                needs,
                key,
                queued,
                owner,
                lease,
                is_scheduled,
                extra,
            },
        )
}

#[derive(Debug, Clone)]
struct World {
    rows: Vec<Row>,
    /// The capabilities of each worker, and the age of its last heartbeat in seconds.
    workers: Vec<(&'static str, u8)>,
    pauses: HashSet<u8>,
}

fn world() -> impl Strategy<Value = World> {
    let capabilities =
        proptest::sample::select(vec!["[]", r#"["gpu"]"#, r#"["gpu", "gpu-exclusive"]"#]);
    (
        proptest::collection::vec(row(), 1..30),
        proptest::collection::vec((capabilities, 0_u8..200), 0..4),
        proptest::collection::hash_set(0_u8..8, 0..2),
    )
        .prop_map(|(rows, workers, pauses)| World { rows, workers, pauses })
}

fn or_null<T: ToString>(value: Option<T>) -> String {
    value.map_or("NULL".into(), |value| value.to_string())
}

fn quoted(text: Option<&str>) -> String {
    or_null(text.map(|text| format!("'{text}'")))
}

/// Replaces the content of the store.
fn fill(place: &Place, world: &World) {
    let mut raw = place.raw();
    raw.run("DELETE FROM schedule_runs; DELETE FROM workers; DELETE FROM leasehold_pauses");
    for (number, row) in world.rows.iter().enumerate() {
        let id = format!("r{:03}", (number * 7) % 101);
        let at = |seconds: i8| NOW + f64::from(seconds);
        let queued = row.queued.map(|seconds| NOW - f64::from(seconds));
        raw.run(&format!(
            "INSERT INTO schedule_runs (id, schedule_id, trigger_context, action_kind, action_args, status, chain_depth,
                fired_at, created_at, queued_at, concurrency_key, leased_by, lease_expires_at, lease_attempts,
                required_capabilities, execution_target)
             VALUES ('{id}', {}, '{{}}', '{}', '{{}}', '{}', 0, 1, {number}, {}, {}, {}, {}, 1, '{}', {})",
            quoted(row.is_scheduled.then_some("s1")),
            row.kind,
            row.status,
            or_null(queued),
            quoted(row.key),
            quoted(row.owner),
            or_null(row.lease.map(at)),
            row.needs,
            quoted(row.target),
        ));
        if let Some((wake, expires, cancel)) = row.extra {
            raw.run(&format!(
                "INSERT INTO leasehold_tasks (task_id, wake_at, expires_at, cancel_requested_at) VALUES ('{id}', {}, {}, {})",
                or_null(wake.map(at)),
                or_null(expires.map(at)),
                or_null(cancel.then_some(1.0)),
            ));
        }
    }
    for (number, (capabilities, age)) in world.workers.iter().enumerate() {
        raw.run(&format!(
            "INSERT INTO workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at)
             VALUES ('w{number}', '{capabilities}', '[\"host\"]', {})",
            NOW - f64::from(*age)
        ));
    }
    let (queue, _clock) = place.manual_queue(Config::adr0071());
    for pause in &world.pauses {
        let scope = match pause {
            0 => Scope::Queue,
            1..=3 => Scope::kind("flow").unwrap(),
            _ => Scope::target("daytona").unwrap(),
        };
        queue.pause(scope, Principal::operator("ada"), None).unwrap();
    }
}

/// A second implementation of `short`: the first finding that blocks, or else the place in the queue.
fn expected_short(found: &[leasehold::internal::domain::why::Finding]) -> Option<Short> {
    for finding in found {
        if finding.blocks {
            return Some(finding.short.clone());
        }
    }
    found.iter().find(|finding| finding.check == "place").map(|finding| finding.short.clone())
}

#[test]
fn list_and_why_never_disagree() {
    for engine in engines() {
        let place = Place::with_store(engine);
        place.raw().run("INSERT INTO schedules (id) VALUES ('s1')");
        let (mut queue, _clock) = place.manual_queue(Config::adr0071());
        let mut runner = TestRunner::deterministic();
        // The random stores must cover all these answers.
        let mut unseen: HashSet<_> =
            "paused no unreadable waiting next retry not its cancel".split(' ').collect();
        for round in 0..60 {
            if round >= testkit::repeats(60) && unseen.is_empty() {
                break;
            }
            let world = world().new_tree(&mut runner).unwrap().current();
            fill(&place, &world);
            let tasks = queue.read(&list_tasks(vec![], 100)).unwrap();
            assert_eq!(tasks.len(), world.rows.len());
            let together = queue.why_each(&tasks).unwrap();
            for (task, found) in tasks.iter().zip(together) {
                let alone = queue.why(&task.id).unwrap();
                assert_eq!(found, alone, "{task:?}");
                assert_eq!(short(&found).cloned(), expected_short(&alone), "{task:?}");
                if let Some(words) = short(&found) {
                    unseen.remove(words.words.split(' ').next().unwrap());
                }
            }
        }
        assert!(unseen.is_empty(), "{unseen:?}");
    }
}

#[test]
fn explaining_a_page_of_tasks_takes_as_many_statements_as_one_task() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut on = Watched::new(&place);
        let mut statements = |tasks: usize| {
            let ids: Vec<String> = (0..tasks).map(|number| format!("r{number}")).collect();
            let see = SeeCircumstances {
                keys: ids.iter().map(|id| format!("k{id}")).collect(),
                places: ids.iter().map(|id| (1.0, id.clone())).collect(),
                workflows: ids.clone(),
                task_ids: ids,
            };
            on.take();
            on.read(&see);
            on.take().into_iter().filter(|event| matches!(event, Event::Ran(_))).count()
        };
        assert_eq!((statements(1), statements(100), statements(500)), (12, 12, 12), "{engine:?}");
    }
}
