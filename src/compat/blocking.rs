//! The blocking `Queue`. `queue::Queue` has all of its methods, and the async `Queue` has those whose names were still free.

use std::sync::PoisonError;

use futures_executor::block_on;

use super::submission::Submission;
use super::{new_task, new_tasks};
use crate::adr0071::{Execute, StateDb, TickCounts, WorkerCall};
use crate::client::{HistoryFate, Queue, Submitter, WhatIf};
use crate::domain::dispatch::DispatchStatus;
use crate::domain::event::EventId;
use crate::domain::pause::{Pause, Scope};
use crate::domain::pruning::Pruning;
use crate::domain::redrive::NewTry;
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::task::TaskApplication;
use crate::domain::transition::{
    DispatchTransition, Patch, Precondition, Principal, Transition, TransitionRequest,
    TransitionResult,
};
use crate::domain::why::Finding;
use crate::domain::workflow::Progress;
use crate::error::Error;
use crate::store::ops::{Cancelled, Exit, Paused, Pruned, Resent};
use crate::store::{Event, Run, TestHook};

macro_rules! through_async_queue {
    ($($name:ident($($argument:ident: $type:ty),*) -> $output:ty = $method:ident $call:tt;)*) => {
        #[doc(hidden)]
        impl StateDb {$(
            #[deprecated(since = "0.2.0", note = "use the async `leasehold::Queue`")]
            pub fn $name(&mut self, $($argument: $type),*) -> Result<$output, Error> {
                block_on(self.queue()?.$method $call)
            }
        )*}
    };
}

through_async_queue! {
    submit_task_with(app: &TaskApplication, settings: TaskSettings, stdin: Option<Vec<u8>>) -> String = submit(new_task(app, settings, stdin));
    cancel(id: &str, by: &Principal) -> Cancelled = cancel(id, by);
    submit_tasks_atomic(tasks: &[Submission]) -> Vec<String> = submit_together(new_tasks(tasks));
    submitter() -> Submitter = submitter();
    retry(id: &str, new: &NewTry) -> String = retry(id, new);
    pause(scope: Scope, by: Principal, reason: Option<String>) -> Paused = pause(scope, by, reason);
    resume(scope: &Scope) -> Option<Pause> = resume(scope);
    pauses() -> Vec<Pause> = pauses();
    events(after: Option<EventId>, limit: u32) -> Vec<Event> = events(after, limit);
    newest_event() -> Option<EventId> = newest_event();
    remove_events(before: f64) -> usize = remove_events(before);
    retry_notice(id: &str, by: &Principal) -> Resent = retry_notification(id, by);
    check_retry(id: &str, new: &NewTry) -> () = check_retry(id, new);
    not_retried(statuses: &[Status], within: Option<f64>) -> Vec<String> = not_retried(statuses, within);
    prune(pruning: &Pruning, history: HistoryFate<'_>) -> Pruned = prune(pruning, history);
    count_prunable(pruning: &Pruning) -> usize = count_prunable(pruning);
    why(id: &str) -> Vec<Finding> = why(id);
    why_each(tasks: &[Run]) -> Vec<Vec<Finding>> = why_each(tasks);
    progress(task: &Run) -> Option<Progress> = progress(task);
    what_if(app: &TaskApplication, settings: &TaskSettings, stdin: Option<&[u8]>) -> WhatIf
        = what_if(new_task(app, settings.clone(), stdin.map(Vec::from)));
}

#[doc(hidden)]
impl StateDb {
    #[deprecated(since = "0.2.0", note = "use `Queue::submit_all`")]
    pub fn submit_tasks(&mut self, tasks: &[Submission]) -> Vec<Result<String, Error>> {
        match self.queue() {
            Ok(queue) => block_on(queue.submit_all(new_tasks(tasks))),
            // Errors cannot be cloned, so each task gets its own.
            Err(_) => {
                tasks.iter().map(|task| block_on(self.queue()?.submit(task.clone()))).collect()
            }
        }
    }

    #[deprecated(since = "0.2.0", note = "use `set_test_hook`")]
    pub fn set_seam(&mut self, hook: TestHook) {
        self.set_test_hook(hook);
    }

    #[deprecated(since = "0.2.0", note = "use `Queue::is_complete`")]
    pub fn is_complete(&self) -> bool {
        self.store.is_complete()
    }
}

macro_rules! through_state_db {
    ($($name:ident($($argument:ident: $type:ty),*) -> $output:ty;)*) => {
        #[doc(hidden)]
        impl Queue {$(
            #[deprecated(since = "0.2.0", note = "this call blocks; use the async methods, or `adr0071::StateDb`")]
            pub fn $name(&self, $($argument: $type),*) -> $output {
                self.with_state_db(|db| db.$name($($argument),*))
            }
        )*}
    };
}

through_state_db! {
    submit_task(app: &TaskApplication) -> Result<String, Error>;
    submit_task_with(app: &TaskApplication, settings: TaskSettings, stdin: Option<Vec<u8>>) -> Result<String, Error>;
    submit_tasks(tasks: &[Submission]) -> Vec<Result<String, Error>>;
    submit_tasks_atomic(tasks: &[Submission]) -> Result<Vec<String>, Error>;
    cancel_task(id: &str, by: &Principal) -> Result<bool, Error>;
    transition(request: &TransitionRequest, guard: Precondition, patch: Patch) -> Result<TransitionResult, Error>;
    change(transition: Transition, exit: Option<Exit>) -> Result<TransitionResult, Error>;
    change_dispatch(transition: DispatchTransition) -> Result<TransitionResult<DispatchStatus>, Error>;
    run(id: &str) -> Result<Run, Error>;
    claim_and_execute(call: &WorkerCall, execute: &mut Execute<'_>) -> Result<usize, Error>;
    register_heartbeat(call: &WorkerCall) -> Result<(), Error>;
    reap_expired_leases(now: Option<f64>) -> Result<TickCounts, Error>;
    worker_tick(call: &WorkerCall, execute: &mut Execute<'_>) -> Result<TickCounts, Error>;
    retry_notice(id: &str, by: &Principal) -> Result<Resent, Error>;
    set_seam(hook: TestHook) -> ();
}

impl Queue {
    /// The lock is not held during `call`, which may run a task that uses a clone of this queue.
    fn with_state_db<T>(&self, call: impl FnOnce(&mut StateDb) -> T) -> T {
        let shared = &self.shared;
        let cache = || shared.blocking_store.lock().unwrap_or_else(PoisonError::into_inner);
        let store = cache().take().unwrap_or_else(|| self.reader.same_store(shared.url.clone()));
        let mut db = StateDb {
            store,
            config: shared.config.clone(),
            clock: shared.clock.clone(),
            ids: shared.ids.clone(),
        };
        let result = call(&mut db);
        *cache() = Some(db.store);
        result
    }
}
