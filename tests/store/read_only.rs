//! PostgreSQL sessions that cannot write, as during a failover.

use std::sync::mpsc;
use std::time::Instant;

use diesel::connection::SimpleConnection;
use diesel::result::QueryResult;
use leasehold::internal::store::ops::{Claim, StartTask, find_task};
use leasehold::internal::store::{
    AnyConn, Job, Mode, Moment, Operation, Pending, Query, Store, StoreError,
};
use testkit::polling::PATIENCE;

use crate::store::kit::{claim, count, open_url, store, submit, task};
use crate::store::opening_postgres::on_postgres;

/// Makes the connection read-only. New connections can write.
struct Demote;

impl Query for Demote {
    type Output = ();

    fn name(&self) -> &'static str {
        "demote"
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        conn.batch_execute("SET default_transaction_read_only = on")
    }
}

/// Runs the operations as the writer of a worker does. Each must succeed.
fn in_batches<O: Operation<Output: Send> + Send + 'static>(store: &mut Store, operations: [O; 2]) {
    let (send, answers) = mpsc::channel();
    let job = |operation| {
        let send = send.clone();
        let reply = move |result: Result<O::Output, _>| send.send(result.map(drop)).unwrap();
        Box::new(Pending::new(operation, Instant::now() + PATIENCE, reply)) as Box<dyn Job>
    };
    let mut jobs = Vec::from(operations.map(job));
    while !jobs.is_empty() {
        jobs = store.run_batch(jobs);
    }
    let answers: Result<Vec<()>, StoreError> = answers.try_iter().collect();
    assert_eq!(answers.unwrap().len(), 2);
}

#[test]
fn each_kind_of_write_is_repeated_on_a_new_connection() {
    on_postgres(|place| {
        let mut store = store(&place);
        store.read(&Demote).unwrap();
        store.write(&submit("a")).unwrap();
        store.read(&Demote).unwrap();
        in_batches(&mut store, [submit("b"), submit("c")]);
        store.read(&Demote).unwrap();
        let claims = ["a", "b"].map(|id| {
            let claim = claim(id, None, "w", &format!("claim-{id}"));
            StartTask(Claim { lease_expires_at: Moment::FromNow(60.0), ..claim })
        });
        assert!(claims.iter().all(|claim| claim.plain_change().is_some()));
        in_batches(&mut store, claims);
        let statuses =
            ["a", "b", "c"].map(|id| store.read(&find_task(id.into())).unwrap().unwrap().status);
        assert_eq!(statuses, ["running", "running", "queued"]);
        assert_eq!(count(&mut place.raw(), "leasehold_events"), 5);
    });
}

#[test]
fn a_read_only_server_serves_readers_and_asks_writers_to_wait() {
    on_postgres(|place| {
        let id = place.queue().submit_task(&task()).unwrap();
        let url = format!("{}%20-cdefault_transaction_read_only%3Don", place.url);
        assert_eq!(open_url(&url, Mode::Read).unwrap().run(&id).unwrap().status, "queued");
        let error = open_url(&url, Mode::Write).unwrap_err();
        assert!(matches!(error, StoreError::NoPrimary { .. }), "{error}");
        assert!(error.is_retryable() && error.to_string().contains("list the primary"), "{error}");
        let queue = leasehold::Queue::open(&url).unwrap();
        assert_eq!(futures_executor::block_on(queue.task(&id)).unwrap().status, "queued");
        // With a target of the user's, only the write fails.
        let mut queue = open_url(&format!("{url}&target_session_attrs=any"), Mode::Write).unwrap();
        assert_eq!(queue.run(&id).unwrap().status, "queued");
        let error = queue.submit_task(&task()).unwrap_err();
        assert!(error.is_retryable() && error.code() == "store_read_only", "{error}");
    });
}
