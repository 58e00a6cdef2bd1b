//! The program beside the floor of the same machine: the same work by hand, with nothing around it.
//!
//! Both take turns, so that both meet the same machine. Printed are the medians, and the ratio of the program to the floor with
//! its lowest and highest value. `cargo bench --bench floor -- submit start` chooses parts. PostgreSQL takes part if
//! `TEST_DATABASE_URL` names a server; the databases `leasehold_floor` and `leasehold_bench` are made anew there. The floor of
//! running tasks is in the benchmark `peers`.

use std::error::Error;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use leasehold::diesel::connection::SimpleConnection;
use leasehold::diesel::{
    Connection, PgConnection, QueryableByName, RunQueryDsl, SqliteConnection, sql_query,
};
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::allow::AllowList;
use leasehold::{Config, NewTask, Queue};

type Measured<T = f64> = Result<T, Box<dyn Error>>;

/// How many processes run at once.
const AT_ONCE: usize = 8;

fn main() -> Measured<()> {
    // `cargo bench` passes `--bench`. `cargo test` only checks that the benchmark runs.
    let measures = std::env::args().any(|word| word == "--bench");
    let wanted: Vec<String> =
        std::env::args().skip(1).filter(|word| !word.starts_with('-')).collect();
    let wants = |part: &str| wanted.is_empty() || wanted.iter().any(|word| word == part);
    let (many, few, rounds) = if measures { (50_000, 200, 7) } else { (100, 10, 1) };
    let place = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR"))?;
    println!("{:36} {:>9} {:>9}  ratio", "", "floor", "leasehold");
    for server in [None, std::env::var("TEST_DATABASE_URL").ok()] {
        let Some(engine) = Engine::new(place.path(), server)? else { continue };
        let name = engine.name();
        if wants("submit") {
            compare(&format!("{name}: submit {many}, per s"), rounds, || {
                Ok((insert_by_hand(&engine, many)?, submit_all(&engine, many)?))
            })?;
        }
        for who in ["direct", "guardians"] {
            if wants("start") {
                start(&engine, few, who)?;
            }
        }
    }
    Ok(())
}

/// Measures both in turn, and prints the medians and the ratio.
fn compare(what: &str, rounds: usize, both: impl Fn() -> Measured<(f64, f64)>) -> Measured<()> {
    let pairs = (0..rounds).map(|_| both()).collect::<Measured<Vec<_>>>()?;
    let floor = sorted(pairs.iter().map(|(floor, _)| *floor));
    let ours = sorted(pairs.iter().map(|(_, ours)| *ours));
    let ratio = sorted(pairs.iter().map(|(floor, ours)| ours / floor));
    println!(
        "{what:36} {:>9.0} {:>9.0}  {:.2} ({:.2} to {:.2})",
        at(&floor, 0.5),
        at(&ours, 0.5),
        at(&ratio, 0.5),
        at(&ratio, 0.0),
        at(&ratio, 1.0)
    );
    Ok(())
}

fn sorted(values: impl Iterator<Item = f64>) -> Vec<f64> {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values
}

fn at(sorted: &[f64], part: f64) -> f64 {
    sorted[((sorted.len() - 1) as f64 * part).round() as usize]
}

/// Where stores are made.
enum Engine {
    Sqlite(std::path::PathBuf),
    Postgres(String),
}

enum Conn {
    Sqlite(SqliteConnection),
    Postgres(PgConnection),
}

impl Conn {
    fn run(&mut self, sql: &str) -> Measured<()> {
        match self {
            Conn::Sqlite(conn) => conn.batch_execute(sql)?,
            Conn::Postgres(conn) => conn.batch_execute(sql)?,
        }
        Ok(())
    }
}

impl Engine {
    /// Nothing if there is no server.
    fn new(place: &Path, server: Option<String>) -> Measured<Option<Engine>> {
        static IS_SECOND: AtomicUsize = AtomicUsize::new(0);
        Ok(match (server, IS_SECOND.fetch_add(1, Ordering::Relaxed)) {
            (None, 0) => Some(Engine::Sqlite(place.to_owned())),
            (Some(url), _) => Some(Engine::Postgres(url)),
            (None, _) => None,
        })
    }

    fn name(&self) -> &'static str {
        match self {
            Engine::Sqlite(_) => "SQLite",
            Engine::Postgres(_) => "PostgreSQL",
        }
    }

    /// Makes an empty store and returns its address.
    fn store(&self, name: &str) -> Measured<String> {
        let url = match self {
            // Kept to the end: on ext4 a file that is made soon after many were removed is slow to make.
            Engine::Sqlite(place) => {
                let dir = tempfile::tempdir_in(place)?.keep();
                format!("sqlite:{}", dir.join(name).display())
            }
            Engine::Postgres(server) => {
                let mut conn = PgConnection::establish(server)?;
                sql_query(format!("DROP DATABASE IF EXISTS leasehold_{name} WITH (FORCE)"))
                    .execute(&mut conn)?;
                sql_query(format!("CREATE DATABASE leasehold_{name}")).execute(&mut conn)?;
                let (start, _) = server.rsplit_once('/').ok_or("the address has no database")?;
                format!("{start}/leasehold_{name}")
            }
        };
        Queue::open(&url)?;
        Ok(url)
    }

    /// A store with the tables and indexes of ADR-0071 alone.
    fn bare(&self) -> Measured<Conn> {
        #[derive(QueryableByName)]
        struct Text {
            #[diesel(sql_type = leasehold::diesel::sql_types::Text)]
            text: String,
        }
        let url = self.store("floor")?;
        let mut conn = match url.strip_prefix("sqlite:") {
            Some(path) => Conn::Sqlite(SqliteConnection::establish(path)?),
            None => Conn::Postgres(PgConnection::establish(&url)?),
        };
        let drops: Vec<Text> = match &mut conn {
            Conn::Sqlite(conn) => {
                conn.batch_execute("PRAGMA synchronous = FULL; PRAGMA busy_timeout = 5000")?;
                sql_query(
                    "SELECT 'DROP ' || type || ' ' || name AS text FROM sqlite_schema
                     WHERE type IN ('index', 'trigger') AND name LIKE 'leasehold%'",
                )
                .load(conn)?
            }
            Conn::Postgres(conn) => sql_query(
                "SELECT 'DROP INDEX ' || indexname AS text FROM pg_indexes
                 WHERE indexname LIKE 'leasehold%' AND indexname NOT LIKE '%pkey'
                 UNION SELECT DISTINCT 'DROP TRIGGER ' || tgname || ' ON ' || tgrelid::regclass FROM pg_trigger
                 WHERE tgname LIKE 'leasehold%'",
            )
            .load(conn)?,
        };
        drops.iter().try_for_each(|drop| conn.run(&drop.text))?;
        Ok(conn)
    }
}

fn id(number: usize) -> String {
    // Spread like random ids, as those of real tasks are.
    format!("{:016x}-{number}", (number as u64 + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15))
}

/// Inserts rows in transactions of 1000, with one statement each.
fn insert_by_hand(engine: &Engine, count: usize) -> Measured {
    let mut conn = engine.bare()?;
    let began = Instant::now();
    for first in (0..count).step_by(1000) {
        let rows: Vec<String> =
            (first..count.min(first + 1000)).map(|number| row(&id(number))).collect();
        conn.run(&format!("BEGIN; {} {}; COMMIT", INSERT, rows.join(", ")))?;
    }
    Ok(count as f64 / began.elapsed().as_secs_f64())
}

const INSERT: &str =
    "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, chain_depth,
    fired_at, created_at, queued_at, required_capabilities, execution_target) VALUES";

fn row(id: &str) -> String {
    format!(
        r#"('{id}', '{{}}', 'command', '{{"action_command": "true", "action_command_args": []}}', 'queued', 0, 1, 1, 1, '[]', 'host')"#
    )
}

fn submit_all(engine: &Engine, count: usize) -> Measured {
    let url = engine.store("bench")?;
    let began = Instant::now();
    fill(&url, count)?;
    Ok(count as f64 / began.elapsed().as_secs_f64())
}

fn fill(url: &str, count: usize) -> Measured<()> {
    let config = Config { allow_commands: AllowList::parse("true,bash"), ..Config::default() };
    let queue = Queue::open_with(url, config)?;
    let tasks = vec![NewTask::command("true"); count];
    let waiting = tokio::runtime::Builder::new_current_thread().build()?;
    let submitted = waiting.block_on(queue.submit_all(tasks));
    submitted.into_iter().collect::<Result<Vec<_>, _>>()?;
    Ok(())
}

fn worker(url: &str, who: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_leasehold"));
    let state = std::env::temp_dir().join(format!("leasehold-bench-{}", std::process::id()));
    command
        .args(["worker", "--allow-command", "true,bash", "--log", "error", "--supervision", who])
        .args(["--concurrency", &AT_ONCE.to_string(), "--state-dir"])
        .arg(state)
        .env("LEASEHOLD_STORE", url)
        .stdin(Stdio::null());
    command
}

/// A worker that is killed in the end.
struct Killed(Child);

impl Drop for Killed {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Measures how long it takes until the first instruction of a task runs, on an idle worker.
fn start(engine: &Engine, count: usize, who: &str) -> Measured<()> {
    let url = engine.store("bench")?;
    let _worker = Killed(worker(&url, who).spawn()?);
    thread::sleep(Duration::from_secs(1));
    let dir = tempfile::tempdir()?;
    let (mut spawned, mut whole, mut after) = (Vec::new(), Vec::new(), Vec::new());
    for number in 0..count {
        let file = dir.path().join(number.to_string());
        let script = format!("echo $EPOCHREALTIME > {0}.new; mv {0}.new {0}", file.display());
        let began = SystemClock.now();
        Command::new("bash").args(["-c", &script]).status()?;
        spawned.push(stamp(&file)? - began);
        std::fs::remove_file(&file)?;
        let began = SystemClock.now();
        let status = Command::new(env!("CARGO_BIN_EXE_leasehold"))
            .args(["submit", "--allow-command", "bash", "command", "--", "bash", "-c", &script])
            .env("LEASEHOLD_STORE", &url)
            .stdout(Stdio::null())
            .status()?;
        let submitted = SystemClock.now();
        assert!(status.success());
        let stamp = stamp(&file)?;
        whole.push(stamp - began);
        after.push(stamp - submitted);
    }
    let [spawned, whole, after] = [spawned, whole, after].map(|times| sorted(times.into_iter()));
    for (what, times) in [("submitting included", whole), ("after submit", after)] {
        let what = format!("{}: start, {who}, {what}, ms", engine.name());
        let (floor, median) = (1e3 * at(&spawned, 0.5), 1e3 * at(&times, 0.5));
        println!("{what:50} {floor:.1} {median:.1} (99 %: {:.1})", 1e3 * at(&times, 0.99));
    }
    Ok(())
}

/// Waits for the file, and reads the time in it.
fn stamp(file: &Path) -> Measured {
    let began = Instant::now();
    loop {
        match std::fs::read_to_string(file) {
            Ok(text) => return Ok(text.trim().parse()?),
            Err(error) if began.elapsed() > Duration::from_secs(60) => return Err(error.into()),
            Err(_) => thread::sleep(Duration::from_millis(1)),
        }
    }
}
