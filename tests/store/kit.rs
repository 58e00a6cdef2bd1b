//! Helpers for the store tests: tasks, operations, watched connections, and snapshots of a whole store.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Barrier, Mutex};
use std::thread;

use diesel::connection::{Connection, InstrumentationEvent, SimpleConnection};
use diesel::{PgConnection, SqliteConnection};
use leasehold::Config;
use leasehold::internal::clock::SystemClock;
use leasehold::internal::domain::reason::{Reason, ReasonCode};
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::task::{SubmitRules, TaskApplication, TaskSpec};
use leasehold::internal::domain::transition::{Patch, Precondition, Principal, Transition};
use leasehold::internal::ids::RandomIds;
use leasehold::internal::store::ops;
use leasehold::internal::store::{AnyConn, Mode, Operation, Query, Store, StoreError, StoreUrl};
use testkit::places::{Db, Engine, Place, Raw, patiently};

pub fn rules() -> SubmitRules {
    Config { key_host: Some("here".into()), ..Config::adr0071() }.submit_rules()
}

/// A plain task.
pub fn task() -> TaskApplication {
    TaskApplication::new("agent", "host")
}

/// A submit of a plain task with `id`.
pub fn submit(id: &str) -> ops::Submit {
    submit_requiring(id, &[])
}

pub fn submit_requiring(id: &str, capabilities: &[&str]) -> ops::Submit {
    let mut app = task();
    app.required_capabilities = capabilities.iter().map(|token| token.to_string()).collect();
    let spec = TaskSpec::check(&app, &rules()).unwrap();
    let settings = TaskSettings::default();
    let transition_id = format!("waits-{id}");
    ops::Submit {
        spec,
        settings,
        stdin: None,
        id: id.into(),
        at: 1_000.0,
        transition_id,
        after: Vec::new(),
    }
}

pub fn claim(task_id: &str, key: Option<&str>, worker: &str, transition: &str) -> ops::Claim {
    ops::Claim {
        task_id: task_id.into(),
        concurrency_key: key.map(str::to_owned),
        limits: Vec::new(),
        worker_id: worker.into(),
        machine: None,
        lease_expires_at: 2_000.0.into(),
        at: 1_001.0,
        transition_id: transition.into(),
    }
}

pub fn change(
    task_id: &str,
    from: Option<Status>,
    to: Status,
    transition: &str,
) -> ops::ChangeStatus {
    ops::ChangeStatus {
        transition: Transition {
            id: task_id.into(),
            from: from.map(|status| status.as_str().into()),
            to,
            reason: Reason::new(ReasonCode::CANCELLED_ORCHESTRATOR, "because a test says so"),
            principal: Principal::operator("test"),
            guard: Precondition::default(),
            patch: Patch::default(),
            idempotency_key: None,
        },
        exit: None,
        key: None,
        asks_event: false,
        at: 1_002.0,
        transition_id: transition.into(),
    }
}

/// One action of a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// A statement began. The text has no values.
    Ran(String),
    /// A statement was prepared and cached.
    Prepared(String),
}

/// A connection that records its statements.
pub struct Watched {
    pub conn: AnyConn,
    events: Arc<Mutex<Vec<Event>>>,
}

impl Watched {
    pub fn new(place: &Place) -> Watched {
        let mut conn = match place.engine {
            Engine::Sqlite => {
                let path = place.url.strip_prefix("sqlite:").unwrap();
                AnyConn::Sqlite(SqliteConnection::establish(path).unwrap())
            }
            Engine::Postgres => AnyConn::Postgres(PgConnection::establish(&place.url).unwrap()),
        };
        let events = Arc::new(Mutex::new(Vec::new()));
        let recorded = events.clone();
        conn.set_instrumentation(move |event: InstrumentationEvent<'_>| {
            let action = match event {
                InstrumentationEvent::StartQuery { query, .. } => {
                    let text = query.to_string();
                    let end = text.rfind(" -- binds").unwrap_or(text.len());
                    if ["BEGIN", "COMMIT"].contains(&&text[..end]) {
                        return;
                    }
                    Event::Ran(text[..end].to_owned())
                }
                InstrumentationEvent::CacheQuery { sql, .. } => Event::Prepared(sql.to_owned()),
                _ => return,
            };
            recorded.lock().unwrap().push(action);
        });
        Watched { conn, events }
    }

    pub fn write<O: Operation>(&mut self, operation: &O) -> O::Output {
        operation.run(&mut self.conn).unwrap()
    }

    /// Writes in a transaction, for operations that ask for the id of their transaction.
    pub fn write_whole<O: Operation>(&mut self, operation: &O) -> O::Output {
        self.conn.batch_execute("BEGIN").unwrap();
        let output = self.write(operation);
        self.conn.batch_execute("COMMIT").unwrap();
        output
    }

    pub fn read<Q: Query>(&mut self, query: &Q) -> Q::Output {
        query.run(&mut self.conn).unwrap()
    }

    /// Forgets the statements that ran so far, and keeps the prepared ones.
    pub fn forget_ran(&mut self) {
        self.events.lock().unwrap().retain(|event| matches!(event, Event::Prepared(_)));
    }

    /// Returns the events since the last call.
    pub fn take(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events.lock().unwrap())
    }
}

/// Every row of every table as text, to compare two states of a store.
pub fn snapshot(raw: &mut Raw) -> Vec<String> {
    let mut rows = Vec::new();
    for table in tables(raw) {
        let sql = match raw {
            Raw::Sqlite(_) => {
                let columns = raw.texts(&format!(
                    "SELECT 'quote(\"' || name || '\")' AS value FROM pragma_table_info('{table}')"
                ));
                let columns: Vec<String> = columns.into_iter().flatten().collect();
                format!(
                    "SELECT {} AS value FROM \"{table}\" ORDER BY 1",
                    columns.join(" || '|' || ")
                )
            }
            Raw::Postgres(_) => format!("SELECT t::text AS value FROM \"{table}\" AS t ORDER BY 1"),
        };
        rows.extend(raw.texts(&sql).into_iter().flatten().map(|row| format!("{table}: {row}")));
    }
    rows
}

/// The names of all tables, sorted.
pub fn tables(raw: &mut Raw) -> Vec<String> {
    let sql = match raw {
        Raw::Sqlite(_) => {
            "SELECT name AS value FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%' ORDER BY 1"
        }
        Raw::Postgres(_) => {
            "SELECT table_name::text AS value FROM information_schema.tables WHERE table_schema = current_schema() ORDER BY 1"
        }
    };
    raw.texts(sql).into_iter().flatten().collect()
}

/// The value of a statement that returns one row with one value.
pub fn one(raw: &mut Raw, sql: &str) -> String {
    raw.texts(sql).remove(0).unwrap_or_default()
}

/// Opens the store at `place` as a program does.
pub fn open(place: &Place, mode: Mode) -> Result<Db, StoreError> {
    open_url(&place.url, mode)
}

pub fn open_url(url: &str, mode: Mode) -> Result<Db, StoreError> {
    let url = StoreUrl::parse(url)?;
    let (clock, ids) = (Arc::new(SystemClock), Arc::new(RandomIds));
    Db::open_with(&url, mode, Config::adr0071(), clock, ids)
}

/// The store without a queue, for any operation.
pub fn store(place: &Place) -> Store {
    Store::open(&place.store_url(), Mode::Write).unwrap()
}

/// Writes, and retries after a timeout. SQLite's lock is not fair, so one of many writers may wait too long.
pub fn write<O: Operation>(store: &mut Store, operation: &O) -> O::Output {
    patiently(|| store.write(operation)).unwrap()
}

/// The ids of all tasks, oldest first.
pub fn task_ids(store: &mut Store) -> Vec<String> {
    store.read(&ops::list_tasks(vec![], 100)).unwrap().into_iter().map(|run| run.id).collect()
}

/// The path of a store on SQLite.
pub fn path(place: &Place) -> PathBuf {
    path_of(&place.url)
}

pub fn path_of(url: &str) -> PathBuf {
    PathBuf::from(url.strip_prefix("sqlite:").unwrap())
}

/// The name and content of each file in the store's directory.
pub fn files(place: &Place) -> BTreeMap<String, Vec<u8>> {
    std::fs::read_dir(place.dir.path())
        .unwrap()
        .map(|entry| entry.unwrap())
        .filter(|entry| entry.path().is_file())
        .map(|entry| {
            (entry.file_name().into_string().unwrap(), std::fs::read(entry.path()).unwrap())
        })
        .collect()
}

/// The history of a task is one path from `queued` to its current status.
pub fn assert_one_path(raw: &mut Raw, task_id: &str) {
    let mut edges: Vec<(String, String)> = raw
        .texts(&format!(
            "SELECT previous_status || ' ' || status AS value FROM status_transitions WHERE entity_id = '{task_id}'"
        ))
        .into_iter()
        .flatten()
        .map(|edge| edge.split_once(' ').map(|(a, b)| (a.into(), b.into())).unwrap())
        .collect();
    let status =
        one(raw, &format!("SELECT status AS value FROM schedule_runs WHERE id = '{task_id}'"));
    // Neither times nor ids order the transitions. They form one path if the task leaves each status as often as it
    // enters it. A separate cycle is impossible, because every cycle passes `queued`.
    edges.push((status.clone(), "(end)".into()));
    edges.push(("(begin)".into(), "queued".into()));
    for word in Status::ALL.map(Status::as_str) {
        let left = edges.iter().filter(|(from, _)| from == word).count();
        let entered = edges.iter().filter(|(_, to)| to == word).count();
        assert_eq!(left, entered, "{task_id}, {word}: {edges:?}");
    }
}

/// Calls `body` on `count` threads that begin at once. Each thread gets its number.
pub fn at_once<T: Send>(count: usize, body: impl Fn(usize) -> T + Sync) -> Vec<T> {
    let barrier = Barrier::new(count);
    let body = &|number| {
        barrier.wait();
        body(number)
    };
    thread::scope(|scope| {
        let threads: Vec<_> = (0..count).map(|number| scope.spawn(move || body(number))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    })
}

/// The number of rows in `table`, which may be followed by a WHERE clause.
pub fn count(raw: &mut Raw, table: &str) -> usize {
    one(raw, &format!("SELECT CAST(count(*) AS TEXT) AS value FROM {table}")).parse().unwrap()
}
