//! The event feed: concurrent writes neither lose, repeat nor reorder the events of a task.

use std::collections::{BTreeMap, HashSet};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use diesel::result::QueryResult;
use leasehold::internal::StateDbExt;
use leasehold::internal::domain::event::{CursorRefusal, EventId};
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::transition::{
    Patch, Precondition, Principal, StateReason, TransitionRequest, TransitionResult,
};
use leasehold::internal::store::ops::{self, Cancelled, ClaimOutcome};
use leasehold::internal::store::{AnyConn, Event, Mode, Operation, Store};
use leasehold::{Config, Error};
use testkit::places::{Db, Engine, Place, Raw, engines};
use testkit::polling::{check, until};
use testkit::skips::skip;

use crate::store::kit::{at_once, change, claim, count, one, open, store, submit, task};
use crate::store::original;

/// Reads the feed page by page, as a subscriber does.
struct Follower {
    queue: Db,
    after: Option<EventId>,
    seen: Vec<Event>,
}

impl Follower {
    fn new(place: &Place) -> Follower {
        let queue = open(place, Mode::Read).unwrap();
        Follower { queue, after: None, seen: Vec::new() }
    }

    /// Reads the next page and returns its length. The odd page size splits the events of a transaction.
    fn read_page(&mut self) -> usize {
        let page = self.queue.events(self.after, 7).unwrap();
        self.after = page.last().map(|event| event.id).or(self.after);
        let count = page.len();
        self.seen.extend(page);
        count
    }

    /// Reads until at least `count` events have come.
    fn until(&mut self, count: usize) -> &[Event] {
        until(|| {
            while self.seen.len() < count && self.read_page() > 0 {}
            let (seen, last) = (self.seen.len(), self.seen.last());
            check(seen >= count, format!("{seen} of {count} events: {last:?}"))
        });
        &self.seen
    }

    /// The task, the previous status and the new status of each event.
    fn changes(&self) -> Vec<(&str, &str, &str)> {
        fn word(word: &Option<String>) -> &str {
            word.as_deref().unwrap_or("-")
        }
        self.seen
            .iter()
            .map(|event| {
                (event.task_id.as_str(), word(&event.previous_status), word(&event.status))
            })
            .collect()
    }
}

/// Each submit and each transition has exactly one event, and event ids ascend. The events of a task lead to its
/// current status without a gap.
fn assert_complete(events: &[Event], raw: &mut Raw) {
    assert!(events.windows(2).all(|pair| pair[0].id < pair[1].id), "event ids must ascend");
    let with_transition: HashSet<_> =
        events.iter().filter_map(|event| event.transition_id.as_deref()).collect();
    let stored: Vec<String> =
        raw.texts("SELECT id AS value FROM status_transitions").into_iter().flatten().collect();
    assert_eq!(with_transition.len(), stored.len(), "each stored transition has an event");
    assert!(stored.iter().all(|id| with_transition.contains(id.as_str())));
    let tasks = count(raw, "schedule_runs");
    assert_eq!(events.len(), stored.len() + tasks, "no event comes twice");
    let mut last: BTreeMap<&str, &str> = BTreeMap::new();
    for event in events {
        let before = last.insert(&event.task_id, event.status.as_deref().unwrap());
        assert_eq!(before, event.previous_status.as_deref(), "{event:?} is out of order");
    }
    for (task_id, status) in last {
        let now =
            one(raw, &format!("SELECT status AS value FROM schedule_runs WHERE id = '{task_id}'"));
        assert_eq!(now, status, "{task_id}");
    }
}

#[test]
fn events_of_submits_and_transitions_come_in_order_with_their_details() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = Db::open(&place.url, Config::default()).unwrap();
        assert_eq!(
            (queue.newest_event().unwrap(), queue.events(None, 10).unwrap()),
            (None, vec![])
        );
        let (a, b) = (queue.submit_task(&task()).unwrap(), queue.submit_task(&task()).unwrap());
        let cancelled = queue.cancel(&a, &Principal::operator("ada")).unwrap();
        let mut follower = Follower::new(&place);
        let [first, second, third] = follower.until(3) else { panic!("{:?}", follower.seen) };
        for (event, id) in [(first, &a), (second, &b)] {
            assert_eq!((&event.task_id, event.status.as_deref()), (id, Some("queued")));
            let rest = (&event.previous_status, &event.reason_code, &event.transition_id);
            assert_eq!(rest, (&None, &None, &None));
            assert_eq!(event.created_at, queue.run(id).unwrap().created_at);
        }
        let transition = queue.read(&ops::task_history(a.clone())).unwrap().remove(0);
        let expected = Event {
            id: third.id,
            created_at: transition.created_at,
            task_id: a.clone(),
            previous_status: Some("queued".into()),
            status: Some("cancelled".into()),
            reason_code: Some("run.cancelled.orchestrator".into()),
            source: Some("operator".into()),
            actor: Some("ada".into()),
            transition_id: Some(transition.id.clone()),
        };
        assert_eq!(*third, expected);
        assert_eq!(cancelled, Cancelled::Yes { transition_id: transition.id, event_id: third.id });
        let third = third.id;
        assert_eq!(queue.newest_event().unwrap(), Some(third));
        assert_eq!(queue.events(None, 0).unwrap(), []);
        assert_eq!(queue.events(Some(third), 10).unwrap(), []);
        assert_complete(&follower.seen, &mut place.raw());
    }
}

#[test]
fn a_transition_returns_its_event_id_only_outside_adr0071() {
    for engine in engines() {
        let place = Place::with_store(engine);
        for config in [Config::adr0071(), Config::default()] {
            let is_keyed = config.idempotency;
            let mut queue = Db::open(&place.url, config).unwrap();
            let request = TransitionRequest {
                entity_type: "schedule_run".into(),
                entity_id: queue.submit_task(&task()).unwrap(),
                from_state: None,
                to_state: "cancelled".into(),
                reason: StateReason {
                    code: "run.cancelled.operator".into(),
                    ..StateReason::default()
                },
                actor: Principal::operator("ada"),
                idempotency_key: "k".into(),
            };
            let outcome =
                queue.transition(&request, Precondition::default(), Patch::default()).unwrap();
            let TransitionResult::Applied { transition_id, event_id, .. } = outcome else {
                panic!("{outcome:?}")
            };
            assert_eq!(event_id.is_some(), is_keyed);
            let Some(event_id) = event_id else { continue };
            let mut follower = Follower::new(&place);
            let event = follower.until(4).last().unwrap();
            assert_eq!((event.id, &event.transition_id), (event_id, &Some(transition_id)));
        }
    }
}

/// One operation of a [`Batch`].
enum Step {
    Claim(ops::Claim),
    Change(Box<ops::ChangeStatus>),
    Submit(Box<ops::Submit>),
}

/// Several operations in one transaction.
struct Batch(Vec<Step>);

impl Operation for Batch {
    const NAME: &'static str = "do several things";

    /// The number of transitions written.
    type Output = usize;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<usize> {
        let mut transitions = 0;
        for step in &self.0 {
            transitions += usize::from(match step {
                Step::Claim(claim) => matches!(claim.run(conn)?, ClaimOutcome::Won { .. }),
                Step::Change(change) => {
                    matches!(change.run(conn)?, Ok(outcome) if outcome.is_applied())
                }
                Step::Submit(submit) => {
                    submit.run(conn)?;
                    false
                }
            });
        }
        Ok(transitions)
    }
}

const TASKS: usize = 12;

/// The transaction `round` of a writer. All writers change the same tasks.
fn batch(writer: usize, round: usize) -> Batch {
    let mut steps: Vec<Step> = (0..5)
        .map(|part| {
            let mix = (writer * 7919 + round * 104_729 + part * 1_299_709) % 65_521;
            let (task_id, kind) = (format!("r{}", mix % TASKS), mix / TASKS % 10);
            let transition = format!("{writer}-{round}-{part}");
            match kind {
                0 if round % 10 == 9 => {
                    Step::Change(Box::new(change(&task_id, None, Status::Cancelled, &transition)))
                }
                0..5 => Step::Claim(claim(&task_id, None, "w", &transition)),
                _ => Step::Change(Box::new(change(
                    &task_id,
                    Some(Status::Running),
                    Status::Queued,
                    &transition,
                ))),
            }
        })
        .collect();
    if round % 8 == 7 {
        steps.push(Step::Submit(Box::new(submit(&format!("new-{writer}-{round}")))));
    }
    // All writers lock rows in the same order, so that there are no deadlocks.
    steps.sort_by(|one, other| task_id_of(one).cmp(task_id_of(other)));
    Batch(steps)
}

fn task_id_of(step: &Step) -> &str {
    match step {
        Step::Claim(claim) => &claim.task_id,
        Step::Change(change) => &change.transition.id,
        Step::Submit(submit) => &submit.id,
    }
}

/// Retries a write that timed out, which happens on SQLite when the machine is busy.
fn write_until_stored(store: &mut Store, batch: &Batch) {
    while let Err(error) = store.write(batch) {
        assert!(error.is_retryable(), "{error}");
    }
}

/// Adds one to the counter when dropped.
struct CountOnDrop<'a>(&'a AtomicUsize);

impl Drop for CountOnDrop<'_> {
    fn drop(&mut self) {
        self.0.fetch_add(1, Ordering::SeqCst);
    }
}

/// Starts eight writers and two readers, and checks that both readers see all events. `disturb` runs at the same time.
/// Its argument tells whether the writers are done.
fn read_while_writing(place: &Place, disturb: impl Fn(&dyn Fn() -> bool) + Sync) {
    const WRITERS: usize = 8;
    const ROUNDS: usize = 60;
    let mut first = store(place);
    for number in 0..TASKS {
        first.write(&submit(&format!("r{number}"))).unwrap();
    }
    let done = AtomicUsize::new(0);
    let is_over = || done.load(Ordering::SeqCst) == WRITERS;
    let followers = at_once(WRITERS + 3, |number| {
        if number == WRITERS {
            disturb(&is_over);
            return None;
        }
        if number < WRITERS {
            // A writer that panics counts as done, too. Otherwise the readers would wait forever.
            let _done = CountOnDrop(&done);
            let mut store = store(place);
            for round in 0..ROUNDS {
                write_until_stored(&mut store, &batch(number, round));
            }
            return None;
        }
        let mut follower = Follower::new(place);
        while !is_over() {
            follower.read_page();
        }
        Some(follower)
    });
    let mut raw = place.raw();
    let all = count(&mut raw, "schedule_runs") + count(&mut raw, "status_transitions");
    assert!(all > TASKS + WRITERS * ROUNDS / 2, "{all} events");
    let mut seen: Vec<Follower> = followers.into_iter().flatten().collect();
    for follower in &mut seen {
        follower.until(all);
        assert_eq!(follower.read_page(), 0, "no event comes twice");
        assert_complete(&follower.seen, &mut raw);
    }
    assert_eq!(seen[0].seen, seen[1].seen, "all readers see the same order");
}

#[test]
fn readers_see_each_event_once_and_in_order_during_writes_on_sqlite() {
    read_while_writing(&Place::new(Engine::Sqlite), |_| {});
}

#[test]
fn readers_see_each_event_once_and_in_order_during_writes_on_postgres() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let place = Place::with_store(engine);
        // Another program keeps opening transactions. Each delays the feed, and every third one is rolled back.
        read_while_writing(&place, |is_over| {
            let mut raw = place.raw();
            for number in 0.. {
                raw.run(&format!("BEGIN; {}", insert_task(&format!("held-{number}"))));
                std::thread::sleep(Duration::from_millis(15));
                raw.run(if number % 3 == 0 { "ROLLBACK" } else { "COMMIT" });
                if is_over() {
                    return;
                }
            }
        });
    }
}

/// SQL that inserts a queued task.
fn insert_task(id: &str) -> String {
    format!(
        "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at)
         VALUES ('{id}', '{{}}', 'agent', '{{}}', 'queued', 1, 1)"
    )
}

/// SQL that changes the status of a task and inserts the transition.
fn change_task(task_id: &str, from: &str, to: &str, transition: &str) -> String {
    format!(
        "UPDATE schedule_runs SET status = '{to}' WHERE id = '{task_id}' AND status = '{from}';
         INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, source, created_at)
         VALUES ('{transition}', 'schedule_run', '{task_id}', '{from}', '{to}', 'run.started.ok', 'system', 1)"
    )
}

#[test]
fn an_open_transaction_delays_later_events_and_loses_none_on_postgres() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        store.write(&submit("before")).unwrap();
        let mut follower = Follower::new(&place);
        follower.until(1);
        // This transaction takes its event number first and commits last.
        let mut held = place.raw();
        held.run(&format!("BEGIN; {}", insert_task("held")));
        store.write(&submit("after")).unwrap();
        store.write(&claim("after", None, "w", "f")).unwrap();
        for _ in 0..5 {
            assert_eq!(follower.read_page(), 0, "{:?}", follower.changes());
        }
        held.run("COMMIT");
        follower.until(4);
        let order = [
            ("before", "-", "queued"),
            ("held", "-", "queued"),
            ("after", "-", "queued"),
            ("after", "queued", "running"),
        ];
        assert_eq!(follower.changes(), order);
        // A transaction that is rolled back leaves a gap in the numbers. Readers do not wait for the missing event.
        held.run(&format!("BEGIN; {}", insert_task("undone")));
        store.write(&submit("last")).unwrap();
        assert_eq!(follower.read_page(), 0);
        held.run("ROLLBACK");
        follower.until(5);
        assert_eq!(follower.changes()[4], ("last", "-", "queued"));
    }
}

/// Transaction ids do not order the events of a task: an older transaction may change the task later.
#[test]
fn events_of_one_task_come_in_the_order_of_its_transitions_on_postgres() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        store.write(&submit("r")).unwrap();
        let mut older = place.raw();
        older.run(&format!("BEGIN; {}", insert_task("first of the older")));
        store.write(&claim("r", None, "w", "of the younger")).unwrap();
        older.run(&change_task("r", "running", "queued", "of the older"));
        older.run("COMMIT");
        let mut follower = Follower::new(&place);
        follower.until(4);
        let of_task: Vec<_> =
            follower.changes().into_iter().filter(|(id, ..)| *id == "r").collect();
        let order = [("r", "-", "queued"), ("r", "queued", "running"), ("r", "running", "queued")];
        assert_eq!(of_task, order);
        assert_complete(&follower.seen, &mut place.raw());
    }
}

#[test]
fn the_feed_has_task_changes_by_other_programs_and_no_other_entities() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut raw = place.raw();
        raw.run(&insert_task("theirs"));
        raw.run(&change_task("theirs", "queued", "running", "f1"));
        raw.run(
            "INSERT INTO status_transitions (id, entity_type, entity_id, status, reason_code, source, created_at)
             VALUES ('f2', 'session', 'theirs', 'running', 'run.started.ok', 'system', 1)",
        );
        store(&place).write(&submit("ours")).unwrap();
        let mut follower = Follower::new(&place);
        follower.until(3);
        let order =
            [("theirs", "-", "queued"), ("theirs", "queued", "running"), ("ours", "-", "queued")];
        assert_eq!(follower.changes(), order);
    }
}

#[test]
fn a_migrated_store_has_events_only_from_its_migration_on() {
    let place = Place::new(Engine::Sqlite);
    original::copy_to(&place);
    let reader = open(&place, Mode::Read).unwrap();
    assert_eq!((reader.newest_event().unwrap(), reader.events(None, 10).unwrap()), (None, vec![]));
    let mut queue = place.queue();
    assert_eq!(queue.events(None, 10).unwrap(), []);
    let id = queue.submit_task(&task()).unwrap();
    let events = queue.events(None, 10).unwrap();
    assert_eq!(events.iter().map(|event| &event.task_id).collect::<Vec<_>>(), [&id]);
}

#[test]
fn an_event_outlives_its_task_and_keeps_its_details() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        store.write(&submit("r")).unwrap();
        store.write(&claim("r", None, "w", "f")).unwrap();
        place.raw().run("DELETE FROM status_transitions; DELETE FROM schedule_runs");
        store.write(&submit("next")).unwrap();
        let mut follower = Follower::new(&place);
        follower.until(3);
        let order = [("r", "-", "queued"), ("r", "queued", "running"), ("next", "-", "queued")];
        assert_eq!(follower.changes(), order);
        assert_eq!(follower.seen[1].transition_id.as_deref(), Some("f"));
        // The copy of the transition is removed together with the event.
        let copies = "SELECT transition_id AS value FROM leasehold_event_transitions";
        assert_eq!(place.raw().texts(copies), [Some("f".to_owned())]);
        place.raw().run(
            "UPDATE leasehold_event_transitions SET created_at = 1;
             UPDATE leasehold_events SET created_at = CASE task_id WHEN 'r' THEN 1 ELSE 1000000 END",
        );
        assert_eq!(place.queue().remove_events(2.0).unwrap(), 2);
        assert_eq!(place.raw().texts(copies), []);
    }
}

#[test]
fn event_numbers_are_never_reused_and_a_reader_learns_of_removed_events() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let queue = place.queue();
        let mut store = store(&place);
        for (number, id) in ["a", "b", "c"].into_iter().enumerate() {
            let at = 1_000.0 + number as f64;
            store.write(&ops::Submit { at, ..submit(id) }).unwrap();
        }
        let mut follower = Follower::new(&place);
        let ids: Vec<EventId> = follower.until(3).iter().map(|event| event.id).collect();
        assert_eq!(queue.remove_events(1_002.0).unwrap(), 2);
        assert_eq!(queue.remove_events(1_002.0).unwrap(), 0);
        // A reader that has seen the removed events continues. A new reader gets the remaining events.
        for after in [None, Some(ids[1])] {
            let events = queue.events(after, 10).unwrap();
            assert_eq!(events.iter().map(|event| event.id).collect::<Vec<_>>(), ids[2..]);
        }
        let error = queue.events(Some(ids[0]), 10).unwrap_err();
        let removed = CursorRefusal::Removed { after: ids[0], removed: ids[1] };
        assert!(matches!(&error, Error::Cursor(refusal) if *refusal == removed), "{error}");
        assert_eq!(error.code(), "cursor_removed");
        // The newest event always stays, so that its number is never reused.
        assert_eq!(queue.remove_events(f64::MAX).unwrap(), 0);
        assert_eq!(queue.events(Some(ids[1]), 10).unwrap().len(), 1);
        if engine == Engine::Sqlite {
            let error = place.raw().try_run("DELETE FROM leasehold_events").unwrap_err();
            assert!(error.to_string().contains("the newest event stays"), "{error}");
        }
        store.write(&submit("d")).unwrap();
        follower.until(4);
        assert!(follower.seen[3].id > ids[2]);
        assert_eq!(follower.changes()[3], ("d", "-", "queued"));
    }
}

#[test]
fn many_events_are_removed_a_few_hundred_at_a_time() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let rows: Vec<String> = (0..1_300).map(|n| insert_task(&format!("r{n}"))).collect();
        place.raw().run(&rows.join(";"));
        Follower::new(&place).until(1_300);
        assert_eq!(place.queue().remove_events(2.0).unwrap(), 1_299, "{engine:?}");
        let kept = place.queue().events(None, 10).unwrap();
        assert_eq!(kept.iter().map(|event| event.task_id.as_str()).collect::<Vec<_>>(), ["r1299"]);
    }
}

#[test]
fn a_cursor_of_another_store_is_refused() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = place.queue();
        queue.submit_task(&task()).unwrap();
        let mut follower = Follower::new(&place);
        let newest = follower.until(1)[0].id;
        let of_the_other_engine = match engine {
            Engine::Sqlite => EventId { stamp: 700, ..newest },
            Engine::Postgres => EventId { stamp: 0, ..newest },
        };
        // An event id from before the store was restored from a backup.
        let later = match engine {
            Engine::Sqlite => EventId { number: newest.number + 1, ..newest },
            Engine::Postgres => EventId { stamp: newest.stamp + 1_000_000_000, ..newest },
        };
        for after in [of_the_other_engine, later] {
            let error = queue.events(Some(after), 10).unwrap_err();
            assert_eq!(error.code(), "cursor_unknown", "{error}");
            assert!(error.to_string().contains(&after.to_string()), "{error}");
        }
    }
}

/// The stamp of an event is a transaction id. A restored event may have a higher one than the new server has reached.
#[test]
fn a_store_restored_on_a_younger_server_appends_after_its_old_events() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let place = Place::with_store(engine);
        store(&place).write(&submit("a")).unwrap();
        Follower::new(&place).until(1);
        place.raw().run("UPDATE leasehold_events SET stamp = stamp + 1000000000");
        let newest = one(
            &mut place.raw(),
            "SELECT stamp::text || ' ' || number AS value FROM leasehold_events",
        );
        let (stamp, number) = newest.split_once(' ').unwrap();
        let newest = EventId { stamp: stamp.parse().unwrap(), number: number.parse().unwrap() };
        // Readers cannot raise the offset, and see the old events without it.
        assert_eq!(Follower::new(&place).until(1)[0].id, newest);
        assert_eq!(open(&place, Mode::Read).unwrap().newest_event().unwrap(), Some(newest));
        assert!(open(&place, Mode::Read).unwrap().read(&ops::check_feed()).unwrap().is_none());
        // A reader that has seen the old event gets only the new one.
        store(&place).write(&submit("b")).unwrap();
        let mut follower = Follower::new(&place);
        follower.after = Some(newest);
        follower.until(1);
        assert_eq!(follower.changes(), [("b", "-", "queued")]);
        let mut all = Follower::new(&place);
        all.until(2);
        assert_eq!(all.changes(), [("a", "-", "queued"), ("b", "-", "queued")]);
        // The offset is set once. Later opens keep it.
        let offset = "SELECT leasehold_event_offset()::text AS value";
        let before = one(&mut place.raw(), offset);
        store(&place).write(&submit("c")).unwrap();
        assert_eq!(one(&mut place.raw(), offset), before);
        follower.until(2);
    }
}

/// A worker that is left running connects again, and does not open the store again.
#[test]
fn a_writer_that_reconnects_notices_a_restore_and_lost_cursors_are_refused() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let place = Place::with_store(engine);
        let mut writer = store(&place);
        writer.write(&submit("kept")).unwrap();
        writer.write(&submit("lost")).unwrap();
        place.raw().run("UPDATE leasehold_events SET stamp = stamp + 1000000000");
        let lost = Follower::new(&place).until(2)[1].id;
        place.raw().run("DELETE FROM leasehold_events WHERE task_id = 'lost'");
        writer.another().write(&submit("new")).unwrap();
        let mut all = Follower::new(&place);
        assert!(all.until(2)[1].id > lost);
        assert_eq!(all.changes(), [("kept", "-", "queued"), ("new", "-", "queued")]);
        assert_eq!(all.queue.events(Some(lost), 10).unwrap_err().code(), "cursor_unknown");
    }
}

/// A worker reads the queue when the mark changes. If it changed too early, nothing would wake the worker again.
#[test]
fn the_change_mark_differs_once_a_slow_commit_is_visible() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let place = Place::with_store(engine);
        let (mut store, mut reader, mut writer) = (store(&place), place.raw(), place.raw());
        // The server waits 100 ms between logging a commit and making it visible.
        if writer.try_run("SET commit_siblings = 0; SET commit_delay = 100000").is_err() {
            return skip("slow commits: the user of TEST_DATABASE_URL cannot set commit_delay");
        }
        let mut mark = || store.read(&ops::change_mark()).unwrap();
        for visible in 0..3 {
            let mut stale = mark();
            std::thread::scope(|scope| {
                let insert = format!("INSERT INTO leasehold_limits (name) VALUES ('l{visible}')");
                let writer = &mut writer;
                scope.spawn(move || writer.run(&insert));
                until(|| {
                    let seen = mark();
                    if count(&mut reader, "leasehold_limits") > visible {
                        return Ok(());
                    }
                    stale = seen;
                    Err("the commit is not visible".into())
                });
            });
            assert_ne!(mark(), stale);
        }
        // A commit that is overtaken by a younger transaction leaves the snapshot's `xmax` as it is.
        writer.run("BEGIN; INSERT INTO leasehold_limits (name) VALUES ('older')");
        reader.run("INSERT INTO leasehold_limits (name) VALUES ('younger')");
        let stale = mark();
        writer.run("COMMIT");
        assert_ne!(mark(), stale);
    }
}
