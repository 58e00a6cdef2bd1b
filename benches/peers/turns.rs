//! What `--fair` costs with a long queue. The goal is 0.8 times the throughput of the default order.

use std::time::{Duration, Instant};

use leasehold::diesel::dsl::sql;
use leasehold::diesel::sql_types::BigInt;
use leasehold::diesel::{Connection, PgConnection, RunQueryDsl, SqliteConnection};

use crate::home::{Home, Killed, silent_task, timed};
use crate::{Contestant, Measured, Setup};

const SUBMITTERS: usize = 20;
/// The second condition is that of a partial index.
const COMPLETED: &str = "SELECT count(*) FROM schedule_runs WHERE status = 'completed' AND status NOT IN ('queued', 'running')";

pub(crate) fn all(setup: &Setup) -> Measured<()> {
    let (queued, measured) = (setup.size(100_000), setup.size(10_000));
    for (engine, server) in &setup.engines {
        let contestant = |(name, option): (&str, &'static str)| -> Contestant<'_> {
            let measure = move || {
                let home = Home::new(setup, &setup.programs[0].1, server.as_deref())?;
                fill(&home, queued)?;
                rate(&home, option, measured)
            };
            (name.into(), Box::new(measure))
        };
        let title = format!(
            "{engine}, the first {measured} of {queued} tasks from {SUBMITTERS} submitters, per second (goal: 0.8)"
        );
        setup.compare(&title, 3, &[("oldest first", ""), ("--fair", " --fair")].map(contestant))?;
    }
    Ok(())
}

/// Queues the tasks of one submitter after those of the other, so that most of them begin far from the head.
fn fill(home: &Home, count: usize) -> Measured<()> {
    home.write_tasks(count / SUBMITTERS, silent_task)?;
    (0..SUBMITTERS).try_for_each(|number| {
        let mut submit = home.leasehold("submit --from tasks");
        timed(submit.env("LEASEHOLD_SUBMITTER", format!("user{number}"))).map(drop)
    })
}

/// Returns the tasks per second until `count` have completed. The time includes the start of the worker and its first scan.
fn rate(home: &Home, option: &str, count: usize) -> Measured {
    let query = || sql::<BigInt>(COMPLETED);
    let mut completed: Box<dyn FnMut() -> Measured<i64>> = match home.store.strip_prefix("sqlite:")
    {
        Some(file) => {
            let mut conn = SqliteConnection::establish(file)?;
            sql::<BigInt>("PRAGMA busy_timeout = 5000").get_result::<i64>(&mut conn)?;
            Box::new(move || Ok(query().get_result(&mut conn)?))
        }
        None => {
            let mut conn = PgConnection::establish(&home.store)?;
            // Otherwise the plans would depend on when autovacuum arrives.
            leasehold::diesel::sql_query("ANALYZE").execute(&mut conn)?;
            Box::new(move || Ok(query().get_result(&mut conn)?))
        }
    };
    let began = Instant::now();
    let mut worker = Killed(home.leasehold(&format!("worker -j 8 --log error{option}")).spawn()?);
    loop {
        std::thread::sleep(Duration::from_millis(250));
        let done = completed()?;
        if done >= i64::try_from(count)? {
            return Ok(done as f64 / began.elapsed().as_secs_f64());
        }
        if let Some(status) = worker.0.try_wait()? {
            return Err(format!("the worker has ended early: {status}").into());
        }
    }
}
