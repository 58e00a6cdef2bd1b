//! The least that a worker on this store must do, by hand: no guardian, no lease and no settings.
//!
//! A claim is committed before its task starts. The task gets a directory and two pipes, and leaves an exit record. All outcomes and
//! claims that are waiting share a commit.

use std::path::Path;
use std::process::Command;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Instant;
use std::{fs, io, thread};

use leasehold::diesel::connection::SimpleConnection;
use leasehold::diesel::dsl::sql;
use leasehold::diesel::sql_types::Text;
use leasehold::diesel::{Connection, PgConnection, RunQueryDsl, SqliteConnection};

use crate::Measured;
use crate::home::Home;

const AT_ONCE: usize = 8;

/// The task that has ended, and where to send the next one.
type Request = (Option<String>, Sender<String>);

/// Runs the queued tasks. Returns the seconds.
pub(crate) fn work(home: &Home) -> Measured {
    let began = Instant::now();
    let queued = || sql::<Text>("SELECT id FROM schedule_runs ORDER BY queued_at, id");
    let (ids, mut conn): (_, Box<dyn SimpleConnection>) = match home.store.strip_prefix("sqlite:") {
        Some(path) => {
            let mut conn = SqliteConnection::establish(path)?;
            conn.batch_execute("PRAGMA synchronous = FULL")?;
            (queued().load(&mut conn)?, Box::new(conn))
        }
        None => {
            let mut conn = PgConnection::establish(&home.store)?;
            (queued().load(&mut conn)?, Box::new(conn))
        }
    };
    let (send, requests) = channel();
    let start = |send: Sender<Request>| {
        let path = home.path.clone();
        thread::spawn(move || run_tasks(&path, &send))
    };
    let threads: Vec<_> = vec![send; AT_ONCE].into_iter().map(start).collect();
    commit_all(&mut *conn, ids, &requests)?;
    for thread in threads {
        thread.join().map_err(|_| "a thread has panicked")??;
    }
    Ok(began.elapsed().as_secs_f64())
}

fn run_tasks(home: &Path, requests: &Sender<Request>) -> io::Result<()> {
    let mut ended = None;
    loop {
        let (send, next) = channel();
        requests.send((ended, send)).map_err(io::Error::other)?;
        let Ok(id) = next.recv() else { return Ok(()) };
        let directory = home.join(&id);
        fs::create_dir(&directory)?;
        let output = Command::new("/bin/true").output()?;
        fs::write(directory.join("exit"), output.status.to_string())?;
        ended = Some(id);
    }
}

fn commit_all(
    conn: &mut dyn SimpleConnection,
    ids: Vec<String>,
    requests: &Receiver<Request>,
) -> Measured<()> {
    let mut ids = ids.into_iter();
    while let Ok(first) = requests.recv() {
        let (ended, free): (Vec<_>, Vec<_>) =
            [first].into_iter().chain(requests.try_iter()).unzip();
        let ended: Vec<String> = ended.into_iter().flatten().collect();
        let claimed: Vec<String> = ids.by_ref().take(free.len()).collect();
        let changes =
            [change(&ended, "running", "completed"), change(&claimed, "queued", "running")];
        conn.batch_execute(&format!("BEGIN; {} COMMIT", changes.concat()))?;
        free.into_iter().zip(claimed).try_for_each(|(send, id)| send.send(id))?;
    }
    Ok(())
}

fn change(ids: &[String], from: &str, to: &str) -> String {
    if ids.is_empty() {
        return String::new();
    }
    let ids = ids.join("', '");
    format!(
        "UPDATE schedule_runs SET status = '{to}' WHERE id IN ('{ids}');
         INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, source, created_at)
         SELECT id || '{to}', 'schedule_run', id, '{from}', '{to}', 'floor', 'system', 1 FROM schedule_runs WHERE id IN ('{ids}');"
    )
}
