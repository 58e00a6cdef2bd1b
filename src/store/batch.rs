//! Group commit: waiting writes share one transaction, and so one disk sync.
//!
//! Each caller gets its answer after the commit. If a job fails or panics, the whole batch is rolled back. The jobs up
//! to the failed one then run again, each in its own transaction. The others go to the next batch.
//!
//! Savepoints would be wrong here. SQLite rolls everything back when the disk is full. The next savepoint would then
//! commit by itself, although its caller is told that it failed.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use diesel::result::QueryResult;

use super::connection::Store;
use super::engine::{AnyConn, Evidence, TxError, check_transaction, lock_keys};
use super::error::{StoreError, is_busy, is_connection_lost};
use super::ops::{BEATS, Made, Operation, PlainChange, Submit, insert_together, is_announced};
#[cfg(feature = "postgres")]
use crate::domain::erased::Sort;
use crate::process::stretch::stretched;

/// The most jobs in a batch.
const MAX_JOBS: usize = 256;
/// At most so many new tasks are inserted together. Renewals of leases may wait for them.
const MAX_NEW_TASKS: usize = 500;
/// A batch takes no further job after this time.
const MAX_TIME: Duration = Duration::from_millis(50);

/// An [`Operation`] whose caller waits for the answer.
pub trait Job: Send {
    /// See [`Operation::NAME`].
    fn name(&self) -> &'static str;
    /// See [`Operation::subject`].
    fn subject(&self) -> Option<&str>;
    /// See [`Operation::exclusive_keys`].
    fn exclusive_keys(&self) -> Vec<&str>;
    /// See [`Operation::plain_change`].
    fn plain_change(&self) -> Option<PlainChange<'_>>;
    /// Keeps the output after the plain change was made.
    fn after_plain_change(&mut self, made: Made);
    /// See [`Operation::new_tasks`].
    fn new_tasks(&self) -> &[Arc<Submit>];
    /// Keeps the output after the tasks were inserted.
    fn after_insert(&mut self);
    /// See [`Operation::evidence`]. This is about the last call of `run`.
    fn evidence(&self) -> Option<Evidence<'_>>;
    /// When the job stops waiting for locks.
    fn deadline(&self) -> Instant;
    /// Runs the operation and keeps its output.
    ///
    /// # Errors
    /// An error of the database.
    fn run(&mut self, conn: &mut AnyConn) -> QueryResult<()>;
    /// Sends the kept output or the error to the caller.
    fn answer(self: Box<Self>, result: Result<(), StoreError>);
    /// Runs the operation in its own transaction, and sends the result to the caller.
    fn run_alone(self: Box<Self>, store: &mut Store);
}

/// A [`Job`] that passes its answer to a function.
pub struct Pending<O: Operation, F> {
    operation: O,
    deadline: Instant,
    output: Option<O::Output>,
    reply: F,
}

impl<O: Operation, F> Pending<O, F> {
    /// Creates a job that calls `reply` with its answer, and waits for locks until `deadline`.
    pub fn new(operation: O, deadline: Instant, reply: F) -> Self {
        Pending { operation, deadline, output: None, reply }
    }
}

impl<O, F> Job for Pending<O, F>
where
    O: Operation + Send,
    O::Output: Send,
    F: FnOnce(Result<O::Output, StoreError>) + Send,
{
    fn name(&self) -> &'static str {
        O::NAME
    }

    fn subject(&self) -> Option<&str> {
        self.operation.subject()
    }

    fn exclusive_keys(&self) -> Vec<&str> {
        self.operation.exclusive_keys()
    }

    fn plain_change(&self) -> Option<PlainChange<'_>> {
        self.operation.plain_change()
    }

    fn after_plain_change(&mut self, made: Made) {
        self.output = self.operation.after_plain_change(made);
    }

    fn new_tasks(&self) -> &[Arc<Submit>] {
        self.operation.new_tasks()
    }

    fn after_insert(&mut self) {
        self.output = self.operation.after_insert();
    }

    fn evidence(&self) -> Option<Evidence<'_>> {
        self.operation.evidence(self.output.as_ref()?)
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn run(&mut self, conn: &mut AnyConn) -> QueryResult<()> {
        self.output = None;
        self.output = Some(self.operation.run(conn)?);
        Ok(())
    }

    fn answer(self: Box<Self>, result: Result<(), StoreError>) {
        let Pending { output, reply, .. } = *self;
        match (result, output) {
            (Ok(()), Some(output)) => reply(Ok(output)),
            (Err(error), _) => reply(Err(error)),
            // Impossible: a job that has not run never gets `Ok`.
            (Ok(()), None) => {}
        }
    }

    fn run_alone(self: Box<Self>, store: &mut Store) {
        store.run_alone(self);
    }
}

pub(super) type Jobs = Vec<Box<dyn Job>>;

impl Store {
    /// Runs one batch of `jobs` and answers them. Returns the jobs that are left for the next batch.
    pub fn run_batch(&mut self, mut jobs: Jobs) -> Jobs {
        let mut later = jobs.split_off(jobs.len().min(MAX_JOBS));
        jobs.iter().for_each(|job| self.call_test_hook(job.name(), job.subject()));
        #[cfg(feature = "postgres")]
        if self.is_postgres() {
            jobs = self.make_plain_changes(jobs);
            // Two batches then lock the same rows in the same order, and avoid a deadlock. New tasks come first.
            jobs.sort_on_cached(|job| {
                (job.new_tasks().is_empty(), job.subject().map(str::to_owned))
            });
        }
        while jobs.len() > 1 {
            // If the batch fails before its first job, any job may be at fault.
            let mut ran = jobs.len();
            let result = catch_unwind(AssertUnwindSafe(|| self.try_batch(&mut jobs, &mut ran)));
            if let Ok(Err(TxError::NotBegun(error))) = &result {
                if is_busy(error) {
                    let now = Instant::now();
                    for job in jobs.extract_if(.., |job| job.deadline() <= now) {
                        job.answer(Err(StoreError::Busy { store: self.url().to_string() }));
                    }
                    continue;
                }
                // The connection is probably lost. The first job runs alone and connects again.
                ran = 1;
            }
            let mut rest = jobs.split_off(ran);
            match result {
                Ok(Ok(())) => jobs.into_iter().for_each(|job| job.answer(Ok(()))),
                Ok(Err(TxError::AtCommit(error, ()))) if is_connection_lost(&error) => {
                    // The jobs were committed together, so one row shows the outcome of all.
                    let result = self.settle(jobs.iter().find_map(|job| job.evidence()));
                    jobs.into_iter().for_each(|job| job.answer(result.clone()));
                }
                // Alone, each job would wait for the connection timeout, and the lease renewals would wait for them all.
                Ok(Err(TxError::NoConnection(
                    error @ (StoreError::Unreachable { .. } | StoreError::NoPrimary { .. }),
                ))) => jobs.into_iter().for_each(|job| job.answer(Err(error.clone()))),
                _ => jobs.into_iter().for_each(|job| job.run_alone(self)),
            }
            rest.append(&mut later);
            return rest;
        }
        jobs.into_iter().for_each(|job| job.run_alone(self));
        later
    }

    fn run_alone(&mut self, mut job: Box<dyn Job + '_>) {
        if BEATS.contains(&job.name()) && self.try_statement(|conn| job.run(conn)).is_some() {
            return job.answer(Ok(()));
        }
        let result = loop {
            let patience = job.deadline().saturating_duration_since(Instant::now());
            let write = AssertUnwindSafe(|| {
                let result = self.in_transaction(patience, is_announced(job.name()), &mut |conn| {
                    lock_keys(conn, job.exclusive_keys())?;
                    job.run(conn)
                });
                self.conclude(result, job.evidence(), job.name())
            });
            match catch_unwind(write) {
                Ok(Err(StoreError::Busy { .. })) if Instant::now() < job.deadline() => {}
                Ok(result) => break result,
                Err(_) => {
                    let (store, doing) = (self.url().to_string(), job.name());
                    break Err(StoreError::Panicked { store, doing });
                }
            }
        };
        job.answer(result);
    }

    /// Makes the plain changes by one statement and answers their jobs. Returns the other jobs, which then run as usual.
    /// After an error these are all jobs. If the changes were stored and only the answer was lost, the jobs notice that.
    #[cfg(feature = "postgres")]
    fn make_plain_changes(&mut self, jobs: Jobs) -> Jobs {
        let changes: Vec<_> = jobs.iter().filter_map(|job| job.plain_change()).collect();
        if changes.is_empty() {
            return jobs;
        }
        let made = catch_unwind(AssertUnwindSafe(|| self.try_plain_changes(&changes)));
        let mut made = made.unwrap_or_default();
        let mut others = Vec::new();
        for mut job in jobs {
            let change = job.plain_change().map(|change| change.transition_id);
            match change.and_then(|id| made.remove(id)) {
                Some(made) => {
                    job.after_plain_change(made);
                    job.answer(Ok(()));
                }
                None => others.push(job),
            }
        }
        others
    }

    /// Runs the jobs in one transaction. Sets `ran` to the number of jobs that have run.
    fn try_batch(&mut self, jobs: &mut Jobs, ran: &mut usize) -> Result<(), TxError<()>> {
        let now = Instant::now();
        let patience = jobs.iter().map(|job| job.deadline().saturating_duration_since(now)).min();
        let is_announced = jobs.iter().any(|job| is_announced(job.name()));
        self.try_transaction(patience.unwrap_or_default(), is_announced, |conn| {
            lock_keys(conn, jobs.iter().flat_map(|job| job.exclusive_keys()).collect())?;
            // The wait for these locks does not count towards MAX_TIME.
            let began = Instant::now();
            let inserted = insert_new_tasks(conn, jobs)?;
            *ran = inserted;
            for (place, job) in jobs.iter_mut().enumerate().skip(inserted) {
                *ran = place + 1;
                job.run(conn)?;
                check_transaction(conn)?;
                if began.elapsed() > stretched(MAX_TIME) {
                    break;
                }
            }
            Ok(())
        })
    }
}

/// Inserts the new tasks of the first jobs together. Returns how many jobs are done with that.
fn insert_new_tasks(conn: &mut AnyConn, jobs: &mut Jobs) -> QueryResult<usize> {
    let (mut new, mut done) = (Vec::new(), 0);
    for tasks in jobs.iter().map(|job| job.new_tasks()) {
        if tasks.is_empty() || new.len() + tasks.len() > MAX_NEW_TASKS {
            break;
        }
        new.extend(tasks.iter().map(|task| &**task));
        done += 1;
    }
    insert_together(conn, &new)?;
    jobs[..done].iter_mut().for_each(|job| job.after_insert());
    Ok(done)
}
