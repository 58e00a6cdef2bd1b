//! Temporary stores on both engines, and raw SQL on them.

use std::ffi::OsStr;
use std::fmt::Display;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use diesel::connection::{Connection, SimpleConnection};
use diesel::{PgConnection, SqliteConnection};
use leasehold::adr0071::StateDb;
use leasehold::client::HistoryFate;
use leasehold::internal::StateDbExt;
use leasehold::internal::clock::Clock;
use leasehold::internal::domain::event::EventId;
use leasehold::internal::domain::pause::{Pause, Scope};
use leasehold::internal::domain::pruning::Pruning;
use leasehold::internal::domain::redrive::NewTry;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::domain::why::Finding;
use leasehold::internal::ids::IdSource;
use leasehold::internal::store::ops::{Cancelled, Paused, Pruned, Resent};
use leasehold::internal::store::{Event, Mode, Run, StoreError, StoreUrl};
use leasehold::{Config, Error, NewTask, Queue, Submitter};
use tempfile::TempDir;

pub use crate::manual::{CountedIds, ManualClock};
use crate::processes::{STRETCH, located};
use crate::skips::skip;
use crate::templates;

/// The first time of a manual clock.
pub const NOW: f64 = 1_700_000_000.25;
/// Hides this machine's logind, whose answers would change what `start` and `doctor` print.
pub const NO_LOGIND: (&str, &str) = ("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/dev/null/none");

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Engine {
    Sqlite,
    Postgres,
}

impl Engine {
    pub fn name(self) -> &'static str {
        match self {
            Engine::Sqlite => "sqlite",
            Engine::Postgres => "postgres",
        }
    }
}

/// The engines to repeat a test on. If its name begins with a word of `TEST_ONE_ENGINE`, that is only the first.
pub fn engines() -> Vec<Engine> {
    let mut engines = all_engines();
    let (thread, areas) = (std::thread::current(), std::env::var("TEST_ONE_ENGINE"));
    if let (Some(name), Ok(areas)) = (thread.name(), areas)
        && areas.split_whitespace().any(|area| name.starts_with(area))
    {
        engines.truncate(1);
    }
    engines
}

/// For a test of something that only PostgreSQL has.
pub fn postgres() -> Option<Engine> {
    all_engines().into_iter().find(|engine| *engine == Engine::Postgres)
}

/// Without `TEST_DATABASE_URL`, PostgreSQL is skipped with a message. `TEST_ONLY_POSTGRES` is for a second run on another
/// version of the server.
pub fn all_engines() -> Vec<Engine> {
    match std::env::var("TEST_DATABASE_URL") {
        Ok(_) if std::env::var_os("TEST_ONLY_POSTGRES").is_some() => vec![Engine::Postgres],
        Ok(_) => vec![Engine::Sqlite, Engine::Postgres],
        Err(_) => {
            skip("all tests on PostgreSQL: TEST_DATABASE_URL is not set");
            vec![Engine::Sqlite]
        }
    }
}

/// Repeats a call that failed because the store was busy for the whole waiting time. A slow machine can cause that. An
/// earlier refusal is returned.
pub fn patiently<T, E: Display>(mut call: impl FnMut() -> Result<T, E>) -> Result<T, E> {
    let first = Instant::now();
    loop {
        let began = Instant::now();
        match call() {
            Err(error)
                if error.to_string().contains(" is busy: ")
                    && began.elapsed() > Duration::from_millis(4_500)
                    && first.elapsed() < Duration::from_secs(120) => {}
            result => return result,
        }
    }
}

/// A place for one store: a directory, and on PostgreSQL also a schema. Both are removed when this is dropped.
pub struct Place {
    pub engine: Engine,
    pub url: String,
    pub dir: TempDir,
    /// The URL of its server, and the statement that removes it there.
    removal: Option<(String, String)>,
}

fn unique_name() -> String {
    static PLACES: AtomicU32 = AtomicU32::new(0);
    format!("t{}_{}", std::process::id(), PLACES.fetch_add(1, Ordering::Relaxed))
}

pub(crate) fn with_schema(url: &str, schema: &str) -> String {
    let joint = if url.contains('?') { '&' } else { '?' };
    format!("{url}{joint}options=-csearch_path%3D{schema}")
}

impl Place {
    /// A place without a store.
    pub fn new(engine: Engine) -> Place {
        if engine == Engine::Postgres {
            return Place::in_new_schema(server());
        }
        let dir = TempDir::new().unwrap();
        let url = format!("sqlite:{}", dir.path().join("queue.db").display());
        Place { engine, url, dir, removal: None }
    }

    /// A place with an empty store.
    pub fn with_store(engine: Engine) -> Place {
        if engine == Engine::Postgres {
            return Place::with_store_on(server());
        }
        let place = Place::new(engine);
        templates::copy_file(&place.dir.path().join("queue.db"));
        place
    }

    pub(crate) fn with_store_on(server: String) -> Place {
        if !templates::can_copy_databases() {
            let place = Place::in_new_schema(server);
            drop(place.queue());
            return place;
        }
        let name = unique_name();
        let url = templates::copy_database(&server, &name);
        let removal = Some((server, format!("DROP DATABASE {name} WITH (FORCE)")));
        Place { engine: Engine::Postgres, url, dir: TempDir::new().unwrap(), removal }
    }

    fn in_new_schema(server: String) -> Place {
        let name = unique_name();
        let drop = format!("DROP SCHEMA IF EXISTS {name} CASCADE");
        Raw::connect(&server).unwrap().run(&format!("{drop}; CREATE SCHEMA {name}"));
        let (url, dir) = (with_schema(&server, &name), TempDir::new().unwrap());
        Place { engine: Engine::Postgres, url, dir, removal: Some((server, drop)) }
    }

    /// A command whose environment contains only this store and a home directory.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(located(program.as_ref()));
        command.env_clear().env("LEASEHOLD_STORE", &self.url).env("HOME", self.dir.path());
        command.envs([NO_LOGIND]);
        command.envs(std::env::vars_os().filter(|(name, _)| name == STRETCH.0));
        command.current_dir(self.dir.path()).stdin(Stdio::null());
        command
    }

    pub fn store_url(&self) -> StoreUrl {
        StoreUrl::parse(&self.url).unwrap()
    }

    /// A queue with the real clock and random ids.
    pub fn queue(&self) -> Db {
        self.open(Config::adr0071())
    }

    /// Like [`Place::queue`], with these settings.
    pub fn open(&self, config: Config) -> Db {
        Db::open(&self.url, config).unwrap()
    }

    /// A queue with a manual clock and counted ids.
    pub fn manual_queue(&self, config: Config) -> (Db, Arc<ManualClock>) {
        let clock = Arc::new(ManualClock::at(NOW));
        (self.queue_with(config, clock.clone(), Arc::new(CountedIds::default())), clock)
    }

    pub fn queue_with(&self, config: Config, clock: Arc<dyn Clock>, ids: Arc<dyn IdSource>) -> Db {
        Db::open_with(&self.store_url(), Mode::Write, config, clock, ids).unwrap()
    }

    /// An address of this store under which the clock of the server is this many seconds ahead. Functions of the same
    /// name come before those of the server in the search path.
    pub fn with_a_clock_ahead_by(&self, seconds: f64) -> String {
        for clock in ["clock_timestamp", "statement_timestamp"] {
            self.raw().run(&format!(
                "CREATE OR REPLACE FUNCTION {clock}() RETURNS timestamptz LANGUAGE sql STABLE
                 AS $$ SELECT pg_catalog.{clock}() + {seconds} * interval '1 second' $$"
            ));
        }
        assert!(self.url.contains("search_path%3D"), "{}", self.url);
        format!("{}%2Cpg_catalog", self.url)
    }

    /// Makes the database refuse each task whose arguments contain `poison`.
    pub fn poison(&self) {
        self.raw().run(match self.engine {
            Engine::Sqlite => {
                "CREATE TRIGGER poison BEFORE INSERT ON schedule_runs WHEN NEW.action_args LIKE '%poison%'
                 BEGIN SELECT RAISE(ABORT, 'poison'); END"
            }
            Engine::Postgres => {
                "CREATE FUNCTION poison() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                   IF NEW.action_args::text LIKE '%poison%' THEN RAISE EXCEPTION 'poison'; END IF;
                   RETURN NEW; END $$;
                 CREATE TRIGGER poison BEFORE INSERT ON schedule_runs FOR EACH ROW EXECUTE FUNCTION poison()"
            }
        });
    }

    /// A connection for raw SQL.
    pub fn raw(&self) -> Raw {
        self.try_raw().unwrap()
    }

    pub fn try_raw(&self) -> diesel::ConnectionResult<Raw> {
        Raw::connect(&self.url)
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        if let Some((server, statement)) = &self.removal
            && let Ok(mut raw) = Raw::connect(server)
        {
            let _ = raw.try_run(statement);
        }
    }
}

pub(crate) fn server() -> String {
    std::env::var("TEST_DATABASE_URL").expect("TEST_DATABASE_URL was set a moment ago")
}

/// The functions of ADR-0071 and of the client, as blocking calls.
#[derive(Debug)]
pub struct Db(StateDb);

impl std::ops::Deref for Db {
    type Target = StateDb;

    fn deref(&self) -> &StateDb {
        &self.0
    }
}

impl std::ops::DerefMut for Db {
    fn deref_mut(&mut self) -> &mut StateDb {
        &mut self.0
    }
}

/// Waits for a future, without an async runtime around.
pub fn wait<F: Future>(future: F) -> F::Output {
    tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap().block_on(future)
}

impl Db {
    pub fn open(url: &str, config: Config) -> Result<Db, Error> {
        StateDb::open(url, config).map(Db)
    }

    pub fn open_with(
        url: &StoreUrl,
        mode: Mode,
        config: Config,
        clock: Arc<dyn Clock>,
        ids: Arc<dyn IdSource>,
    ) -> Result<Db, StoreError> {
        StateDb::open_with(url, mode, config, clock, ids).map(Db)
    }

    fn client(&self) -> Queue {
        self.0.queue().unwrap()
    }

    pub fn submit(&self, task: impl Into<NewTask>) -> Result<String, Error> {
        wait(self.client().submit(task))
    }

    pub fn submit_task_with(
        &self,
        app: &TaskApplication,
        settings: TaskSettings,
        stdin: Option<Vec<u8>>,
    ) -> Result<String, Error> {
        self.submit(NewTask { settings, stdin, ..app.clone().into() })
    }

    pub fn submit_all(&self, tasks: &[NewTask]) -> Vec<Result<String, Error>> {
        wait(self.client().submit_all(tasks.to_vec()))
    }

    pub fn submit_together(&self, tasks: &[NewTask]) -> Result<Vec<String>, Error> {
        wait(self.client().submit_together(tasks.to_vec()))
    }

    pub fn submitter(&self) -> Result<Submitter, Error> {
        wait(self.client().submitter())
    }

    pub fn cancel(&self, id: &str, by: &Principal) -> Result<Cancelled, Error> {
        wait(self.client().cancel(id, by))
    }

    pub fn retry(&self, id: &str, new: &NewTry) -> Result<String, Error> {
        wait(self.client().retry(id, new))
    }

    pub fn retry_notification(&self, id: &str, by: &Principal) -> Result<Resent, Error> {
        wait(self.client().retry_notification(id, by))
    }

    pub fn pause(
        &self,
        scope: Scope,
        by: Principal,
        reason: Option<String>,
    ) -> Result<Paused, Error> {
        wait(self.client().pause(scope, by, reason))
    }

    pub fn resume(&self, scope: &Scope) -> Result<Option<Pause>, Error> {
        wait(self.client().resume(scope))
    }

    pub fn pauses(&self) -> Result<Vec<Pause>, Error> {
        wait(self.client().pauses())
    }

    pub fn events(&self, after: Option<EventId>, limit: u32) -> Result<Vec<Event>, Error> {
        wait(self.client().events(after, limit))
    }

    pub fn newest_event(&self) -> Result<Option<EventId>, Error> {
        wait(self.client().newest_event())
    }

    pub fn remove_events(&self, before: f64) -> Result<usize, Error> {
        wait(self.client().remove_events(before))
    }

    pub fn prune(&self, pruning: &Pruning, history: HistoryFate<'_>) -> Result<Pruned, Error> {
        wait(self.client().prune(pruning, history))
    }

    pub fn why(&self, id: &str) -> Result<Vec<Finding>, Error> {
        wait(self.client().why(id))
    }

    pub fn why_each(&self, tasks: &[Run]) -> Result<Vec<Vec<Finding>>, Error> {
        wait(self.client().why_each(tasks))
    }
}

/// Raw SQL on either engine.
pub enum Raw {
    Sqlite(SqliteConnection),
    Postgres(PgConnection),
}

impl Raw {
    pub(crate) fn connect(url: &str) -> diesel::ConnectionResult<Raw> {
        let Some(path) = url.strip_prefix("sqlite:") else {
            return PgConnection::establish(url).map(Raw::Postgres);
        };
        let mut conn = SqliteConnection::establish(path)?;
        conn.batch_execute("PRAGMA busy_timeout = 60000; PRAGMA foreign_keys = ON").unwrap();
        Ok(Raw::Sqlite(conn))
    }

    pub fn run(&mut self, sql: &str) {
        self.try_run(sql).unwrap_or_else(|error| panic!("{error}: {sql}"));
    }

    pub fn try_run(&mut self, sql: &str) -> diesel::QueryResult<()> {
        match self {
            Raw::Sqlite(conn) => conn.batch_execute(sql),
            Raw::Postgres(conn) => conn.batch_execute(sql),
        }
    }

    /// The column `value` of every row. The statement must cast it to text.
    pub fn texts(&mut self, sql: &str) -> Vec<Option<String>> {
        use diesel::RunQueryDsl;
        #[derive(diesel::QueryableByName)]
        struct Row {
            #[diesel(sql_type = diesel::sql_types::Nullable<diesel::sql_types::Text>)]
            value: Option<String>,
        }
        let rows: Vec<Row> = match self {
            Raw::Sqlite(conn) => diesel::sql_query(sql).load(conn),
            Raw::Postgres(conn) => diesel::sql_query(sql).load(conn),
        }
        .unwrap_or_else(|error| panic!("{error}: {sql}"));
        rows.into_iter().map(|row| row.value).collect()
    }
}
