//! Controls a running worker.

use std::sync::Arc;
use std::time::Duration;

use actix::Addr;
use tokio::sync::broadcast;

use crate::actors::ActorName;
use crate::actors::outbox::announcer;
use crate::actors::sandbox::resume_if_repaired;
use crate::actors::services::Services;
use crate::actors::state::{TaskEnded, Ticked};
use crate::actors::supervisor::crash::{Crash, Crashed};
use crate::actors::supervisor::{
    AreYouThere, Shutdown, SupervisorActor, TickNow, WhenGone, WhenIdle,
};
use crate::client::{Queue, sleep};
use crate::error::{Error, InvalidArgument};
use crate::store::StoreError;
use crate::store::ops::Outstanding;

/// The longest time between `SIGTERM` and `SIGKILL` when the worker stops at once.
const SHORT_GRACE: Duration = Duration::from_secs(2);
/// How often a call is repeated while an actor restarts, and the pause before.
const TRIES: u32 = 50;
const TRY_AGAIN: Duration = Duration::from_millis(100);

/// Controls a running worker. Cloning is cheap, and any async executor can run the futures.
#[derive(Debug, Clone)]
pub struct Handle {
    supervisor: Addr<SupervisorActor>,
    services: Arc<Services>,
    queue: Queue,
    endings: broadcast::Sender<TaskEnded>,
}

impl Handle {
    pub(crate) fn new(
        supervisor: Addr<SupervisorActor>,
        services: Arc<Services>,
        endings: broadcast::Sender<TaskEnded>,
    ) -> Handle {
        let queue = services.queue();
        Handle { supervisor, services, queue, endings }
    }

    /// The queue that this worker serves. New tasks wake the worker at once.
    pub fn queue(&self) -> &Queue {
        &self.queue
    }

    /// The name of the worker in the store.
    pub fn worker_id(&self) -> &str {
        &self.services.worker_id
    }

    /// Listens to tasks that this worker finishes from now on. A slow listener misses some:
    /// [`Queue::follow`] does not.
    pub fn endings(&self) -> broadcast::Receiver<TaskEnded> {
        self.endings.subscribe()
    }

    /// Sends WorkerActor a `Tick`: a heartbeat, a reaping pass, and claims from the whole queue. Returns when all possible claims
    /// are done. The claimed tasks are still running then.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be used.
    pub async fn tick(&self) -> Result<Ticked, Error> {
        self.services.reader.check_process()?;
        for _ in 0..TRIES {
            match self.supervisor.send(TickNow).await.map_err(StoreError::from)? {
                Some(ticked) => return Ok(ticked?),
                None => sleep(TRY_AGAIN).await,
            }
        }
        Err(StoreError::Interrupted.into())
    }

    /// Makes an actor panic, and returns when SupervisorActor has restarted it. This is for testing a host.
    ///
    /// Running tasks do not notice. The exception is a task without a [guardian](crate::Supervision::guardians), which fails
    /// when its own executor dies. A crash counts like any other towards [`restarts`](crate::RuntimeConfig::restarts), and a task
    /// whose executors keep dying fails too.
    ///
    /// # Errors
    /// [`Error::Argument`] in these cases:
    /// * This worker has not claimed the executor's task, so [tick](Handle::tick) first.
    /// * The worker has ended, perhaps because this crash was one too many.
    /// * The program was built with `panic = "abort"`.
    pub async fn crash(&self, actor: ActorName) -> Result<(), Error> {
        self.services.reader.check_process()?;
        let refusal = |rule| InvalidArgument {
            what: "the actor to crash",
            given: format!("{actor:?}"),
            rule,
        };
        if cfg!(panic = "abort") {
            return Err(refusal("with panic = \"abort\", that would end the program").into());
        }
        loop {
            match self.supervisor.send(Crash(actor.clone())).await {
                Ok(Crashed::Restarted) => return Ok(()),
                Ok(Crashed::NotYet) => sleep(TRY_AGAIN).await,
                Err(_) => {
                    let rule = "the worker has ended, as it does after more crashes than `RuntimeConfig::restarts` allows";
                    return Err(refusal(rule).into());
                }
                Ok(Crashed::NotRunning) => {
                    let rule = "it is not running on this worker; a task has an executor from its claim to its end";
                    return Err(refusal(rule).into());
                }
            }
        }
    }

    /// Returns once the actors have answered. It waits for ever if they hang, which a watchdog can notice.
    pub async fn answers(&self) {
        if self.is_here() {
            let _ = self.supervisor.send(AreYouThere).await;
        }
    }

    /// Waits until this worker runs no task and sends no notification.
    ///
    /// # Errors
    /// [`Error::Store`] when the worker has ended.
    pub async fn idle(&self) -> Result<(), Error> {
        self.services.reader.check_process()?;
        Ok(self.supervisor.send(WhenIdle).await.map_err(StoreError::from)?)
    }

    /// Whether any task that this worker could run waits or runs, here or on another worker. Paused tasks do not count,
    /// and neither do those that are [stuck](crate::client::StuckTask).
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn is_work_left(&self) -> Result<bool, Error> {
        let outstanding = || self.queue.read(Outstanding { offer: self.services.current_offer() });
        if outstanding().await? {
            return Ok(true);
        }
        // The first tick may not have probed the sandbox yet.
        Box::pin(resume_if_repaired(&self.services)).await?;
        // The last merge may have made way for a stacked task.
        Box::pin(self.queue.tend_stacks()).await?;
        outstanding().await
    }

    /// Sends the [default receiver](super::Runtime::start_notifying) what is due, such as the report of a drained queue. Call
    /// this before stopping a worker that has finished its work.
    ///
    /// Waits about twice the timeout of a notification at most. Returns false if something is left for the next worker.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be used.
    pub async fn flush_notifications(&self) -> Result<bool, Error> {
        announcer::flush(&self.services, &self.queue).await
    }

    /// Stops the worker. Running tasks have the time of `drain` to end. The others get `SIGTERM` and their grace
    /// period, and are requeued.
    ///
    /// [`Runtime::join`](super::Runtime::join) waits for the end.
    pub fn shut_down(&self, drain: Duration) {
        self.supervisor.do_send(Shutdown { drain, max_grace: Duration::MAX, detach: false });
    }

    /// Stops the worker at once. Running tasks get `SIGTERM`, `SIGKILL` within 2 s, and are requeued.
    pub fn shut_down_now(&self) {
        let (drain, max_grace) = (Duration::ZERO, SHORT_GRACE);
        self.supervisor.do_send(Shutdown { drain, max_grace, detach: false });
    }

    /// Stops the worker and leaves running tasks to their guardians. The next worker on this machine adopts the tasks.
    ///
    /// Without guardians this is [`Handle::shut_down`] without a drain.
    pub fn detach(&self) {
        self.supervisor.do_send(Shutdown {
            drain: Duration::ZERO,
            max_grace: Duration::MAX,
            detach: true,
        });
    }

    /// Waits until the worker has ended, for whatever reason.
    pub async fn ended(&self) {
        if self.is_here() {
            let _ = self.supervisor.send(WhenGone).await;
        }
    }

    /// Whether this process has the worker. One that was forked from it has not.
    pub(super) fn is_here(&self) -> bool {
        self.services.reader.check_process().is_ok()
    }
}
