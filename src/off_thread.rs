//! Runs blocking work on threads outside of tokio's pool.

use std::future::Future;
use std::io;
use std::sync::mpsc::{SyncSender, TrySendError, sync_channel};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::oneshot;
use tracing::Span;

use crate::domain::erased::{AnyValue, Typed};

type Work = Box<dyn FnOnce() + Send>;

/// How long an idle thread is kept.
const LINGER: Duration = Duration::from_secs(10);
/// The channels of the idle threads, each with its process: a fork copies the channels without the threads. The last one is used
/// first. The channel of an ended thread stays until it is tried.
static IDLE: Mutex<Vec<(u32, SyncSender<Work>)>> = Mutex::new(Vec::new());

/// Runs `body` on another thread, starting now. The future returns its result. Dropping the future changes nothing.
///
/// A tokio runtime waits for its own blocking threads when it ends. This thread may hang, so it is not one of them.
///
/// # Errors
/// When no thread could be started, or `body` panicked.
pub(crate) fn off_thread<T: Send + 'static>(
    body: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = io::Result<T>> {
    Typed::new(run(Box::new(move || Box::new(body()))))
}

/// Compiled once, for results of any type.
fn run(body: Box<dyn FnOnce() -> AnyValue + Send>) -> BoxFuture<'static, io::Result<AnyValue>> {
    let (send, answer) = oneshot::channel();
    let span = Span::current();
    let started = start(Box::new(move || {
        // The caller may have dropped the future.
        let _ = send.send(span.in_scope(body));
    }));
    Box::pin(async move {
        started?;
        answer.await.map_err(|_| io::Error::other("the thread has panicked"))
    })
}

fn start(mut work: Work) -> io::Result<()> {
    while let Some((process, thread)) = idle().pop() {
        if process != std::process::id() {
            continue;
        }
        match thread.try_send(work) {
            Ok(()) => return Ok(()),
            // The thread does not wait any more.
            Err(TrySendError::Full(unsent) | TrySendError::Disconnected(unsent)) => work = unsent,
        }
    }
    thread::Builder::new().name("leasehold-work".into()).spawn(|| serve(work)).map(drop)
}

/// Does this work, and then waits for more.
fn serve(first: Work) {
    let mut next = Some(first);
    while let Some(work) = next {
        work();
        // Without a buffer, sending succeeds only while this thread waits. So no work is lost when it stops waiting.
        let (sender, receiver) = sync_channel(0);
        idle().push((std::process::id(), sender));
        next = receiver.recv_timeout(LINGER).ok();
    }
}

fn idle() -> MutexGuard<'static, Vec<(u32, SyncSender<Work>)>> {
    IDLE.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use super::*;

    #[tokio::test]
    async fn threads_are_reused_while_another_one_hangs() {
        let id = || thread::current().id();
        let (free, hangs) = channel::<()>();
        let hung = off_thread(move || hangs.recv().is_ok());
        let mut seen = Vec::new();
        // Other tests can use an idle thread in between.
        while seen.iter().all(|other| seen.iter().filter(|id| *id == other).count() < 2) {
            seen.push(off_thread(id).await.unwrap());
        }
        free.send(()).unwrap();
        assert!(hung.await.unwrap());
    }

    #[tokio::test]
    async fn a_panic_is_an_error() {
        let panics = || -> () { std::panic::resume_unwind(Box::new("on purpose")) };
        assert!(off_thread(panics).await.is_err());
    }
}
