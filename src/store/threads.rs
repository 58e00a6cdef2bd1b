//! Async access to a store: a queue for writes and a thread for reads.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use tokio::sync::oneshot;

use super::abridged::abridging;
use super::batch::{Job, Jobs, Pending};
use super::inspect::Verdict;
use super::process::Process;
use super::url::StoreUrl;
use super::{Operation, Pin, Query, Store, StoreError};
use crate::domain::erased::{AnyValue, Typed};

/// How long a write may wait for a lock that another program holds.
const LOCK_PATIENCE: Duration = Duration::from_secs(15);
/// The default limit of waiting writes. Above it, new tasks are refused.
pub const MOST_WAITING: usize = 1024;

/// A function that runs on the thread of a store.
type Call = Box<dyn FnOnce(&mut Store) + Send>;

/// The future of a query or a write. Nothing happens until it is polled.
type Answer<'a, T> = Typed<'a, T, StoreError>;
type AnyResult = Result<AnyValue, StoreError>;
type AnyQuery = Box<dyn FnOnce(&mut Store) -> AnyResult + Send>;
/// Makes the job of an operation, which sends its result here.
type AnyWrite = Box<dyn FnOnce(oneshot::Sender<AnyResult>) -> Box<dyn Job> + Send>;

/// How long a drop of [`Closed`] waits.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// On drop, waits until a thread has closed its connection.
///
/// SQLite merges its write-ahead log into the file when the last connection closes. The program must not exit before.
#[derive(Debug)]
struct Closed {
    closed: Mutex<mpsc::Receiver<()>>,
    process: Process,
}

/// Starts a thread that runs the calls which it receives. It closes the store when the sender is dropped.
///
/// A thread pool would wait for its threads when it ends, and a silent server may never answer.
fn start_thread(name: &str, mut store: Store) -> io::Result<(mpsc::Sender<Call>, Arc<Closed>)> {
    let (calls, received) = mpsc::channel::<Call>();
    let (open, closed) = mpsc::channel();
    thread::Builder::new().name(name.into()).spawn(move || {
        for call in received {
            // After a panic the store connects again.
            let _ = catch_unwind(AssertUnwindSafe(|| call(&mut store)));
        }
        drop(store);
        drop(open);
    })?;
    Ok((calls, Arc::new(Closed { closed: Mutex::new(closed), process: Process::this() })))
}

impl Drop for Closed {
    fn drop(&mut self) {
        if self.process.check().is_ok() {
            let closed = self.closed.get_mut().unwrap_or_else(PoisonError::into_inner);
            let _ = closed.recv_timeout(CLOSE_TIMEOUT);
        }
    }
}

/// A thread that runs queries. Clones share the thread, and it ends with the last clone.
#[derive(Debug, Clone)]
pub struct Reader {
    // Must be dropped before `closed`, so that the thread ends.
    calls: mpsc::Sender<Call>,
    closed: Arc<Closed>,
    pin: Option<Arc<Pin>>,
    verdict: Verdict,
    /// Whether its queries leave out [large values](super::abridged).
    is_abridged: bool,
}

impl Reader {
    /// Starts the thread.
    ///
    /// # Errors
    /// The system cannot start a thread.
    pub fn start(store: Store) -> io::Result<Reader> {
        let (pin, verdict) = (store.pin(), store.verdict.clone());
        let (calls, closed) = start_thread("leasehold-reader", store)?;
        Ok(Reader { calls, closed, pin, verdict, is_abridged: false })
    }

    /// The same thread, for queries that leave out [large values](super::abridged) or not. On SQLite they never do.
    pub(crate) fn abridged(&self, is_abridged: bool) -> Reader {
        Reader { is_abridged, ..self.clone() }
    }

    /// Another handle to this reader's store, which keeps its schema version and connects on first use.
    pub(crate) fn same_store(&self, url: StoreUrl) -> Store {
        let mut store = Store::known(url).pinned_to(self.pin());
        store.verdict = self.verdict.clone();
        store
    }

    /// See [`Store::pin`].
    pub(crate) fn pin(&self) -> Option<Arc<Pin>> {
        self.pin.clone()
    }

    /// Closes the connection, and waits for that. The next query connects again.
    pub(crate) fn disconnect(&self) {
        let (open, closed) = mpsc::channel::<()>();
        let _ = self.calls.send(Box::new(move |store| {
            store.disconnect();
            drop(open);
        }));
        let _ = closed.recv_timeout(CLOSE_TIMEOUT);
    }

    /// Fails in a forked process, where the thread does not exist.
    pub(crate) fn check_process(&self) -> Result<(), StoreError> {
        self.closed.process.check()
    }

    /// Runs `query` on the thread.
    ///
    /// # Errors
    /// As [`Store::read`], and [`StoreError::Interrupted`] if the query panicked.
    pub fn read<Q>(&self, query: Q) -> impl Future<Output = Result<Q::Output, StoreError>>
    where
        Q: Query + Send + 'static,
        Q::Output: Send,
    {
        self.ask(query)
    }

    /// As [`Reader::read`], with a future that can be named.
    pub(crate) fn ask<Q>(&self, query: Q) -> Answer<'_, Q::Output>
    where
        Q: Query + Send + 'static,
        Q::Output: Send,
    {
        Answer::new(self.call(Box::new(move |store| boxed(store.read(&query)))))
    }

    fn call(&self, read: AnyQuery) -> BoxFuture<'_, AnyResult> {
        Box::pin(async move {
            self.check_process()?;
            let (send, answer) = oneshot::channel();
            let is_abridged = self.is_abridged;
            let read: Call = Box::new(move |store| {
                drop(send.send(match is_abridged && store.is_postgres() {
                    true => abridging(|| read(store)),
                    false => read(store),
                }));
            });
            self.calls.send(read).map_err(|_| StoreError::Interrupted)?;
            answer.await.map_err(|_| StoreError::Interrupted)?
        })
    }
}

/// Starts a thread that runs queries and writes one after the other, on one connection.
///
/// # Errors
/// The system cannot start a thread.
pub(crate) fn start_both(store: Store) -> io::Result<(Reader, Writer)> {
    let (pin, verdict) = (store.pin(), store.verdict.clone());
    let (calls, closed) = start_thread("leasehold-store", store)?;
    let reader = Reader {
        calls: calls.clone(),
        closed: Arc::clone(&closed),
        pin,
        verdict,
        is_abridged: false,
    };
    Ok((reader, Writer::on(calls, closed)))
}

/// The priority of a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// Writes that need a valid lease: renewals and outcomes. There are never more of them than running tasks.
    First,
    /// All other writes.
    Second,
}

/// A queue of writes. Clones share the queue.
///
/// The queue survives a restart of the actor that runs the writes.
#[derive(Debug, Clone)]
pub struct Writer {
    // Must be dropped before `_closed`, so that the thread ends.
    state: Arc<Mutex<State>>,
    /// The limit of waiting writes.
    most: usize,
    process: Process,
    _closed: Option<Arc<Closed>>,
}

#[derive(Default)]
struct State {
    first: Jobs,
    second: Jobs,
    /// Wakes the thread or actor that runs the writes.
    wake: Option<Box<dyn Fn() + Send>>,
    is_woken: bool,
    is_closed: bool,
}

impl Writer {
    /// Creates an empty queue. [`Writer::try_write`] refuses a write if `most` are waiting.
    pub fn new(most: usize) -> Writer {
        Writer { state: Arc::default(), most, process: Process::this(), _closed: None }
    }

    fn on(calls: mpsc::Sender<Call>, closed: Arc<Closed>) -> Writer {
        let writer = Writer { _closed: Some(closed), ..Writer::new(MOST_WAITING) };
        let state = Arc::downgrade(&writer.state);
        writer.served_by(move || {
            let state = state.clone();
            let _ = calls.send(Box::new(move |store| {
                if let Some(state) = state.upgrade() {
                    let process = Process::this();
                    Writer { state, most: MOST_WAITING, process, _closed: None }.run(store);
                }
            }));
        });
        writer
    }

    /// Sets the function that is called when writes are waiting. It must cause a call of [`Writer::run`].
    pub(crate) fn served_by(&self, wake: impl Fn() + Send + 'static) {
        let mut state = self.state();
        state.wake = Some(Box::new(wake));
        state.is_woken = false;
        state.wake_if_waiting();
    }

    /// Runs one batch of the waiting writes.
    pub(crate) fn run(&self, store: &mut Store) {
        let mut state = self.state();
        state.is_woken = false;
        let mut jobs = std::mem::take(&mut state.first);
        jobs.append(&mut state.second);
        drop(state);
        let rest = store.run_batch(jobs);
        let mut state = self.state();
        // The rest goes behind urgent writes that came meanwhile.
        state.second.splice(..0, rest);
        state.wake_if_waiting();
    }

    /// Runs `operation` and waits until it is committed.
    ///
    /// # Errors
    /// As [`Store::write`], and [`StoreError::Interrupted`] if the queue ended before it answered.
    pub fn write<O>(
        &self,
        operation: O,
        lane: Lane,
    ) -> impl Future<Output = Result<O::Output, StoreError>>
    where
        O: Operation + Send + 'static,
        O::Output: Send,
    {
        Answer::new(self.queue(job_of(operation), lane, Manner::AtOnce))
    }

    /// As [`Writer::write`], but first lets the other ready tasks of this runtime queue their writes. An outcome and the claim
    /// for its slot then share a commit. Otherwise the claim would wait for two disk syncs.
    pub(crate) fn write_grouped<O>(&self, operation: O, lane: Lane) -> Answer<'_, O::Output>
    where
        O: Operation + Send + 'static,
        O::Output: Send,
    {
        Answer::new(self.queue(job_of(operation), lane, Manner::Grouped))
    }

    fn queue(&self, write: AnyWrite, lane: Lane, manner: Manner) -> BoxFuture<'_, AnyResult> {
        Box::pin(async move {
            self.process.check()?;
            if manner == Manner::UnlessFull && self.state().second.len() >= self.most {
                return Err(StoreError::Overloaded);
            }
            let (send, answer) = oneshot::channel();
            let wake = self.push(write(send), lane)?;
            if manner == Manner::Grouped {
                tokio::task::yield_now().await;
            }
            drop(wake);
            answer.await.map_err(|_| StoreError::Interrupted)?
        })
    }

    fn push(&self, job: Box<dyn Job>, lane: Lane) -> Result<WakeOnDrop<'_>, StoreError> {
        let mut state = self.state();
        if state.is_closed {
            return Err(StoreError::Interrupted);
        }
        match lane {
            Lane::First => state.first.push(job),
            Lane::Second => state.second.push(job),
        }
        Ok(WakeOnDrop(self))
    }

    /// As [`Writer::write`], but fails at once if too many writes are waiting.
    ///
    /// # Errors
    /// As [`Writer::write`], and [`StoreError::Overloaded`] if the write was refused.
    pub fn try_write<O>(&self, operation: O) -> impl Future<Output = Result<O::Output, StoreError>>
    where
        O: Operation + Send + 'static,
        O::Output: Send,
    {
        Answer::new(self.queue(job_of(operation), Lane::Second, Manner::UnlessFull))
    }

    /// Whether later writes are refused.
    pub(crate) fn is_closed(&self) -> bool {
        // After a fork, the mutex may stay locked for ever. The next write reports the fork.
        self.process.check().is_ok() && self.state().is_closed
    }

    /// Refuses all waiting and later writes.
    pub(crate) fn close(&self) {
        let mut state = self.state();
        *state = State { is_closed: true, ..State::default() };
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Starts the queued writes, even if their caller is cancelled.
struct WakeOnDrop<'a>(&'a Writer);

impl Drop for WakeOnDrop<'_> {
    fn drop(&mut self) {
        self.0.state().wake_if_waiting();
    }
}

fn boxed<T: Send + 'static>(result: Result<T, StoreError>) -> AnyResult {
    Ok(Box::new(result?))
}

#[derive(Clone, Copy, PartialEq)]
enum Manner {
    AtOnce,
    Grouped,
    UnlessFull,
}

fn job_of<O>(operation: O) -> AnyWrite
where
    O: Operation + Send + 'static,
    O::Output: Send,
{
    Box::new(|send| {
        let reply = move |result| drop(send.send(boxed(result)));
        Box::new(Pending::new(operation, Instant::now() + LOCK_PATIENCE, reply))
    })
}

impl State {
    fn wake_if_waiting(&mut self) {
        let is_waiting = !self.first.is_empty() || !self.second.is_empty();
        if is_waiting
            && !self.is_woken
            && let Some(wake) = &self.wake
        {
            self.is_woken = true;
            wake();
        }
    }
}

impl std::fmt::Debug for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let waiting = self.first.len() + self.second.len();
        f.debug_struct("State").field("waiting", &waiting).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;
    use crate::store::ops::ForgetWorkers;

    const WRITE: ForgetWorkers = ForgetWorkers { unseen_since: 0.0 };

    fn watched_writer() -> (Writer, mpsc::Receiver<()>) {
        let (writer, (wake, wakes)) = (Writer::new(MOST_WAITING), mpsc::channel());
        writer.served_by(move || wake.send(()).unwrap());
        (writer, wakes)
    }

    #[test]
    fn grouped_writes_are_all_queued_before_the_writer_wakes() {
        let (writer, wakes) = watched_writer();
        let mut writes =
            [Lane::First, Lane::Second].map(|lane| Box::pin(writer.write_grouped(WRITE, lane)));
        for expected in [0, 1] {
            assert!(writes.iter_mut().all(|write| write.now_or_never().is_none()));
            let state = writer.state();
            assert_eq!((state.first.len(), state.second.len()), (1, 1));
            assert_eq!(wakes.try_iter().count(), expected);
        }
    }

    #[test]
    fn a_grouped_write_wakes_the_writer_even_if_it_is_dropped() {
        let (writer, wakes) = watched_writer();
        assert!(writer.write_grouped(WRITE, Lane::First).now_or_never().is_none());
        assert_eq!(wakes.try_iter().count(), 1);
    }
}
