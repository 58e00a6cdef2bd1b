//! Ends a connection to PostgreSQL that has gone silent, so that its store replaces it.
//!
//! A proxy can stop forwarding a connection and still acknowledge its packets. TCP's timeouts then never fire, and libpq waits for
//! ever. A fixed deadline would also end a migration or a slow download. So a thread watches each connection, and asks the server
//! over a new one whether an overdue statement is still running.

use std::os::fd::OwnedFd;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{io, thread};

use diesel::PgConnection;
use diesel::connection::{
    Connection, Instrumentation, InstrumentationEvent, SimpleConnection,
    get_default_instrumentation,
};
use diesel::dsl::sql;
use diesel::result::ConnectionResult;
use diesel::sql_types::Bool;
use rustix::net::{Shutdown, shutdown};
use tracing::{debug, warn};

use crate::process::os::{OpenSockets, bytes_carried};
use crate::process::stretch::stretched;
use crate::store::prelude::*;

const POLL: Duration = Duration::from_secs(1);
/// After this silence the server is asked. It is longer than a wait for a lock.
const OVERDUE: Duration = Duration::from_secs(6);
/// After this silence a server that cannot be asked counts as gone, as it does for TCP.
const GONE: Duration = Duration::from_secs(25);
/// A transfer may be on its way behind a proxy for as long as it takes at 128 kbit/s.
const SLOWEST_BYTES_PER_SECOND: u64 = 16 << 10;
/// How much the server's age of a statement may differ from ours.
const SLACK: Duration = Duration::from_secs(3);

/// Connects to this URL of libpq, and watches the connection until it is dropped.
pub(super) fn connect(url: &str) -> ConnectionResult<PgConnection> {
    connect_watched(url, Some(url.to_owned()))
}

/// Without a `server` to ask, only the silence counts.
fn connect_watched(url: &str, server: Option<String>) -> ConnectionResult<PgConnection> {
    // Diesel does not reveal the socket, so it is found among the new ones.
    let before = OpenSockets::now();
    let mut conn = PgConnection::establish(url)?;
    let round_trip = || conn.batch_execute("SELECT 1").map_err(io::Error::other);
    let socket = before.and_then(|before| before.find_new(round_trip));
    match socket.and_then(|socket| Reporter::start(socket, server)) {
        Ok(reporter) => conn.set_instrumentation(reporter),
        Err(error) => debug!(%error, "the statements of this connection have no deadline"),
    }
    Ok(conn)
}

/// The statement that is waiting for its answer.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Statement {
    began: Instant,
    /// When the socket last carried data.
    active_at: Instant,
    /// What the socket had carried at those two times. A Unix socket does not count.
    bytes: Option<(u64, u64)>,
}

struct Watched {
    socket: OwnedFd,
    statement: Mutex<Option<Statement>>,
}

/// Tells the watching thread of each statement. The thread ends when this is dropped.
struct Reporter {
    watched: Arc<Watched>,
    /// The one that the program has given to all its connections, and that this replaces.
    programs_own: Option<Box<dyn Instrumentation>>,
    _open: mpsc::Sender<()>,
}

impl Reporter {
    fn start(socket: OwnedFd, server: Option<String>) -> io::Result<Reporter> {
        let watched = Arc::new(Watched { socket, statement: Mutex::default() });
        let (open, closed) = mpsc::channel();
        let shared = Arc::clone(&watched);
        thread::Builder::new().name("leasehold-pg".into()).spawn(move || {
            while closed.recv_timeout(POLL) == Err(RecvTimeoutError::Timeout) {
                shared.check(server.as_deref());
            }
        })?;
        Ok(Reporter { watched, programs_own: get_default_instrumentation(), _open: open })
    }
}

impl Instrumentation for Reporter {
    fn on_connection_event(&mut self, event: InstrumentationEvent<'_>) {
        match &event {
            InstrumentationEvent::StartQuery { .. } => {
                let now = Instant::now();
                let bytes = bytes_carried(&self.watched.socket).map(|bytes| (bytes, bytes));
                *self.watched.statement() = Some(Statement { began: now, active_at: now, bytes });
            }
            InstrumentationEvent::FinishQuery { .. } => *self.watched.statement() = None,
            _ => {}
        }
        self.programs_own.on_connection_event(event);
    }
}

impl Watched {
    fn statement(&self) -> MutexGuard<'_, Option<Statement>> {
        self.statement.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The open statement, with the socket's latest progress.
    fn observe(&self) -> Option<Statement> {
        let mut open = self.statement();
        let statement = open.as_mut()?;
        if let Some(((_, last), now)) = statement.bytes.as_mut().zip(bytes_carried(&self.socket))
            && *last != now
        {
            *last = now;
            statement.active_at = Instant::now();
        }
        Some(*statement)
    }

    fn check(&self, server: Option<&str>) {
        let Some(statement) = self.observe() else { return };
        if statement.silence() < stretched(OVERDUE) {
            return;
        }
        let is_running = server.and_then(|server| is_running(server, &statement));
        // The answer may have come while the server was asked.
        if is_lost(statement.silence(), is_running) && self.observe() == Some(statement) {
            let seconds = statement.active_at.elapsed().as_secs();
            warn!(seconds, "a connection to PostgreSQL has gone silent, and is replaced");
            // If this fails, the connection has ended already.
            let _ = shutdown(&self.socket, Shutdown::Both);
        }
    }
}

impl Statement {
    /// How long nothing has moved, beyond the time that its data may need.
    fn silence(&self) -> Duration {
        let bytes = self.bytes.map_or(0, |(first, last)| last.saturating_sub(first));
        let in_transit = Duration::from_secs(bytes / SLOWEST_BYTES_PER_SECOND);
        self.active_at.elapsed().min(self.began.elapsed().saturating_sub(in_transit))
    }
}

/// Whether an overdue statement will get no answer. `is_running` is absent if the server could not be asked.
fn is_lost(silence: Duration, is_running: Option<bool>) -> bool {
    match is_running {
        Some(is_running) => !is_running,
        None => silence >= stretched(GONE),
    }
}

/// Asks the server whether it is working on the statement. A pooler hides the backend, so the statement is known by its age.
fn is_running(server: &str, statement: &Statement) -> Option<bool> {
    let mut conn = connect_watched(server, None).ok()?;
    let youngest = statement.silence().saturating_sub(SLACK).as_secs_f64();
    let oldest = (statement.began.elapsed() + SLACK).as_secs_f64();
    // Where we can count the bytes, we know that none are moving, so a server that waits for us would wait for ever.
    let at_work = if statement.bytes.is_some() {
        "wait_event_type IS DISTINCT FROM 'Client'"
    } else {
        "true"
    };
    let exists = format!(
        "EXISTS (SELECT FROM pg_stat_activity
         WHERE datname = current_database() AND usename = session_user AND state = 'active' AND {at_work}
         AND extract(epoch FROM clock_timestamp() - query_start) BETWEEN {youngest} AND {oldest})"
    );
    // A server that tracks no activity cannot tell, so its statements get all the time.
    let answer = format!("{exists} OR NOT current_setting('track_activities')::boolean");
    diesel::select(sql::<Bool>(&answer)).get_result(&mut conn).ok()
}
