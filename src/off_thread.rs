//! Runs blocking work on threads outside of tokio's pool.

use std::future::Future;
use std::io;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::oneshot;
use tracing::Span;

use crate::domain::erased::{AnyValue, Typed};

type Work = Box<dyn FnOnce() + Send>;

/// How long an idle thread is kept.
const LINGER: Duration = Duration::from_secs(10);
/// The idle threads. The last one is used first, so that surplus ones end.
static IDLE: Mutex<Vec<Arc<Inbox>>> = Mutex::new(Vec::new());

/// Where an idle thread waits. A channel would spin and yield first, which costs more than most work.
struct Inbox {
    /// A fork copies the inboxes without their threads.
    process: u32,
    work: Mutex<Option<Work>>,
    filled: Condvar,
}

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

fn start(work: Work) -> io::Result<()> {
    let (process, mut idle) = (std::process::id(), locked(&IDLE));
    idle.retain(|inbox| inbox.process == process);
    let Some(inbox) = idle.pop() else {
        drop(idle);
        let thread = thread::Builder::new().name("leasehold-work".into());
        return thread.spawn(move || serve(work, process)).map(drop);
    };
    // Before the list is unlocked: a thread that is not in it must find its work.
    *locked(&inbox.work) = Some(work);
    drop(idle);
    inbox.filled.notify_one();
    Ok(())
}

/// Does this work, and then waits for more.
fn serve(first: Work, process: u32) {
    let inbox = Arc::new(Inbox { process, work: Mutex::new(None), filled: Condvar::new() });
    let mut next = Some(first);
    while let Some(work) = next {
        work();
        locked(&IDLE).push(Arc::clone(&inbox));
        let waited =
            inbox.filled.wait_timeout_while(locked(&inbox.work), LINGER, |it| it.is_none());
        next = waited.unwrap_or_else(PoisonError::into_inner).0.take();
        if next.is_none() {
            locked(&IDLE).retain(|other| !Arc::ptr_eq(other, &inbox));
            next = locked(&inbox.work).take();
        }
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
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
