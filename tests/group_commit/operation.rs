//! An operation for tests: it writes one row, and then behaves as the test chooses.

use std::panic::panic_any;
use std::thread::sleep;
use std::time::Duration;

use diesel::QueryResult;
use diesel::connection::{Connection, SimpleConnection, TransactionManager};
use leasehold::internal::store::{AnyConn, Evidence, Operation};

/// Does not fit into a database that may not grow.
const TOO_MUCH: &str =
    "INSERT INTO leasehold_meta (key, value) VALUES ('too much', hex(zeroblob(500000)))";

/// What the operation does after it has written its row.
#[derive(Debug, Clone, PartialEq)]
pub enum Behaviour {
    Write,
    /// Writes nothing, and returns [`Outcome::Refused`].
    Refuse,
    Panic,
    /// Panics inside two savepoints.
    PanicInside,
    /// Begins a savepoint and never ends it.
    LeaveOpen,
    /// Executes a statement that the engine refuses.
    Fail,
    /// Like `Fail`, but ignores the error and reports success.
    HideFailure,
    /// Like `HideFailure`, inside two savepoints.
    HideFailureInside,
    /// Meets a full disk (only on SQLite).
    Full,
    /// Like `Full`, but ignores the error and reports success.
    HideFull,
    /// Like `HideFull`, inside a savepoint.
    HideFullInside,
    /// Sleeps for this many milliseconds.
    Sleep(u64),
    /// Has the server end the connection (only on PostgreSQL).
    Disconnect,
    /// Like `Disconnect`, but ignores the error and reports success.
    HideDisconnect,
    /// Executes this SQL.
    Run(String),
}

/// Writes a transition with the id `key`, and adds one to the row `tally`.
#[derive(Debug, Clone)]
pub struct Op {
    pub key: String,
    pub behaviour: Behaviour,
    pub lock: Option<String>,
    pub subject: Option<String>,
    pub has_evidence: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Done,
    Refused,
}

impl Op {
    pub fn new(key: impl Into<String>, behaviour: Behaviour) -> Op {
        Op { key: key.into(), behaviour, lock: None, subject: None, has_evidence: true }
    }

    pub fn write(key: impl Into<String>) -> Op {
        Op::new(key, Behaviour::Write)
    }

    fn write_row(&self, conn: &mut AnyConn) -> QueryResult<()> {
        conn.batch_execute(&format!(
            "INSERT INTO status_transitions
                 (id, entity_type, entity_id, status, reason_code, source, created_at)
             VALUES ('{}', 'test', 'test', 'x', 'x', 'x', 0)",
            self.key
        ))?;
        conn.batch_execute(
            "UPDATE leasehold_meta SET value = CAST(CAST(value AS INTEGER) + 1 AS TEXT)
             WHERE key = 'tally'",
        )
    }
}

impl Operation for Op {
    const NAME: &'static str = "test";

    type Output = Outcome;

    fn subject(&self) -> Option<&str> {
        self.subject.as_deref()
    }

    fn exclusive_keys(&self) -> Vec<&str> {
        self.lock.iter().map(String::as_str).collect()
    }

    fn evidence(&self, outcome: &Outcome) -> Option<Evidence<'_>> {
        (self.has_evidence && *outcome == Outcome::Done)
            .then_some(Evidence::HistoryEntry(&self.key))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Outcome> {
        if self.behaviour == Behaviour::Refuse {
            return Ok(Outcome::Refused);
        }
        self.write_row(conn)?;
        match &self.behaviour {
            Behaviour::Write | Behaviour::Refuse => {}
            Behaviour::Panic => panic_any("a test's panic"),
            Behaviour::PanicInside => {
                inside(conn, |conn| inside(conn, |_| panic_any("a test's panic")))?
            }
            Behaviour::LeaveOpen => {
                <AnyConn as Connection>::TransactionManager::begin_transaction(conn)?;
            }
            Behaviour::Fail => fail(conn)?,
            Behaviour::HideFailure => drop(fail(conn)),
            Behaviour::HideFailureInside => {
                let _ = inside(conn, |conn| inside(conn, fail));
            }
            Behaviour::Full => fill_up(conn)?,
            Behaviour::HideFull => drop(fill_up(conn)),
            Behaviour::HideFullInside => drop(inside(conn, fill_up)),
            Behaviour::Sleep(millis) => sleep(Duration::from_millis(*millis)),
            Behaviour::Disconnect => disconnect(conn)?,
            Behaviour::HideDisconnect => drop(disconnect(conn)),
            Behaviour::Run(sql) => conn.batch_execute(sql)?,
        }
        Ok(Outcome::Done)
    }
}

#[expect(clippy::disallowed_methods, reason = "the tests need operations that misbehave")]
fn inside(
    conn: &mut AnyConn,
    body: impl FnOnce(&mut AnyConn) -> QueryResult<()>,
) -> QueryResult<()> {
    conn.transaction(body)
}

fn fail(conn: &mut AnyConn) -> QueryResult<()> {
    conn.batch_execute("INSERT INTO leasehold_meta (key, value) VALUES ('no value', NULL)")
}

/// Simulates a full disk: the database may not grow for the time of one statement.
fn fill_up(conn: &mut AnyConn) -> QueryResult<()> {
    conn.batch_execute("PRAGMA max_page_count = 1")?;
    let full = conn.batch_execute(TOO_MUCH);
    full.and(conn.batch_execute("PRAGMA max_page_count = 1000000"))
}

fn disconnect(conn: &mut AnyConn) -> QueryResult<()> {
    conn.batch_execute("SELECT pg_terminate_backend(pg_backend_pid())")
}
