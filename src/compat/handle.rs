//! The methods that moved from `Handle` to `Handle::queue`.

use super::submission::Submission;
use super::{new_task, new_tasks};
use crate::client::{EventReader, Submitter};
use crate::domain::event::EventId;
use crate::domain::pause::{Pause, Scope};
use crate::domain::redrive::NewTry;
use crate::domain::settings::TaskSettings;
use crate::domain::task::TaskApplication;
use crate::domain::transition::Principal;
use crate::error::Error;
use crate::runtime::Handle;
use crate::store::ops::{Cancelled, Paused};
use crate::store::{Event, Query, Run};

macro_rules! forward {
    ($($name:ident($($argument:ident: $type:ty),*) -> $output:ty = $method:ident $call:tt;)*) => {
        #[doc(hidden)]
        impl Handle {$(
            #[deprecated(since = "0.2.0", note = "use `handle.queue()`")]
            pub async fn $name(&self, $($argument: $type),*) -> Result<$output, Error> {
                self.queue().$method $call.await
            }
        )*}
    };
}

forward! {
    submit(app: &TaskApplication) -> String = submit(app.clone());
    submit_with(app: &TaskApplication, settings: TaskSettings, stdin: Option<Vec<u8>>) -> String = submit(new_task(app, settings, stdin));
    cancel(id: &str, by: Principal) -> Cancelled = cancel(id, &by);
    submit_tasks_atomic(tasks: &[Submission]) -> Vec<String> = submit_together(new_tasks(tasks));
    submitter() -> Submitter = submitter();
    retry(id: &str, new: &NewTry) -> String = retry(id, new);
    pause(scope: Scope, by: Principal, reason: Option<String>) -> Paused = pause(scope, by, reason);
    resume(scope: &Scope) -> Option<Pause> = resume(scope);
    pauses() -> Vec<Pause> = pauses();
    events(after: Option<EventId>, limit: u32) -> Vec<Event> = events(after, limit);
    newest_event() -> Option<EventId> = newest_event();
}

#[doc(hidden)]
impl Handle {
    #[deprecated(since = "0.2.0", note = "use `handle.queue().submit_all`")]
    pub async fn submit_tasks(&self, tasks: &[Submission]) -> Vec<Result<String, Error>> {
        self.queue().submit_all(new_tasks(tasks)).await
    }

    #[deprecated(since = "0.2.0", note = "use `handle.queue().task`")]
    pub async fn find(&self, id: &str) -> Result<Option<Run>, Error> {
        match self.queue().task(id).await {
            Err(error) if error.is_not_found() => Ok(None),
            found => found.map(Some),
        }
    }

    #[deprecated(since = "0.2.0", note = "use `handle.queue().read`")]
    pub async fn read<Q: Query<Output: Send> + Send + 'static>(
        &self,
        query: Q,
    ) -> Result<Q::Output, Error> {
        self.queue().read(query).await
    }

    #[deprecated(since = "0.2.0", note = "use `handle.queue().follow`")]
    pub fn follow(&self, after: Option<EventId>) -> EventReader {
        self.queue().follow(after)
    }
}
