//! Every request is answered within 55 seconds, since many clients give up after 60.

use std::time::Duration;

use rmcp::ErrorData;
use tokio::time::{Instant, timeout_at};

use crate::server::problem::{Answer, Problem};

/// How long `wait` and `run` wait by default.
const DEFAULT_WAIT: Duration = Duration::from_secs(45);
/// The limits count from the start of the request. The first leaves time to read the task's output after a wait, and the second
/// to name the task if that read is slow.
const WAIT_LIMIT: Duration = Duration::from_secs(50);
const RESULT_LIMIT: Duration = Duration::from_secs(52);
const REQUEST_LIMIT: Duration = Duration::from_secs(53);

/// The time limits of one request.
#[derive(Debug, Clone, Copy)]
pub(super) struct Deadline {
    start: Instant,
}

impl Deadline {
    pub(super) fn start() -> Deadline {
        Deadline { start: Instant::now() }
    }

    /// How long to wait for a task, if the caller asks for this many seconds.
    pub(super) fn wait(self, seconds: Option<u64>) -> Duration {
        let left = WAIT_LIMIT.saturating_sub(self.start.elapsed());
        seconds.map_or(DEFAULT_WAIT, Duration::from_secs).min(left)
    }

    /// Limits a wait for `task` together with the reading of its result.
    pub(super) async fn result<T>(
        self,
        task: &str,
        result: impl Future<Output = Answer<T>>,
    ) -> Answer<T> {
        timeout_at(self.start + RESULT_LIMIT, result).await.unwrap_or_else(|_| {
            Err(too_slow(&format!("the task is not affected. {}", keep_waiting(task))))
        })
    }

    /// Limits the call of a tool. A late call that changes something keeps running, so that it is not left half done.
    pub(super) async fn call<T: Send + 'static>(
        self,
        is_read_only: bool,
        call: impl Future<Output = Answer<T>> + Send + 'static,
    ) -> Answer<T> {
        let mut call = Box::pin(call);
        match timeout_at(self.start + REQUEST_LIMIT, &mut call).await {
            Ok(answer) => answer,
            Err(_) if is_read_only => Err(too_slow("try again")),
            Err(_) => {
                tokio::spawn(call);
                Err(too_slow(
                    "the call is still in progress and may take effect. Call list before you repeat it",
                ))
            }
        }
    }

    /// Limits any other request. All of those can be repeated.
    pub(super) async fn request<T>(
        self,
        request: impl Future<Output = Result<T, ErrorData>>,
    ) -> Result<T, ErrorData> {
        timeout_at(self.start + REQUEST_LIMIT, request)
            .await
            .unwrap_or_else(|_| Err(ErrorData::internal_error(too_slow("try again").detail, None)))
    }
}

fn too_slow(advice: &str) -> Problem {
    Problem::new(503, "too_slow", format!("the server did not finish in time; {advice}"))
}

fn keep_waiting(task: &str) -> String {
    format!("To keep waiting, call wait with the task {task:?}")
}

/// The end of the answer to a wait that has timed out. It has the id, since a name may pass to a newer task.
pub(super) fn unfinished(id: &str, is_running: bool) -> String {
    let state = if is_running { "running" } else { "waiting to start" };
    format!(
        "\n\nIt has not ended, and is still {state}. {}, or continue with other work.",
        keep_waiting(id)
    )
}

/// Says that waiting longer does not help.
pub(super) fn stuck(earlier: &str) -> String {
    format!(
        "\n\nIt cannot continue until the task {earlier:.8} is merged or discarded. That task needs a reply or a decision."
    )
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::sync::oneshot;

    use super::*;

    fn started_before(seconds: u64) -> Deadline {
        Deadline { start: Instant::now() - Duration::from_secs(seconds) }
    }

    #[test]
    fn a_wait_gets_only_the_time_that_the_call_has_left() {
        assert_eq!(started_before(0).wait(Some(3)), Duration::from_secs(3));
        for seconds in [None, Some(50), Some(60), Some(u64::MAX)] {
            for elapsed in [0, 20, 49] {
                assert!(started_before(elapsed).wait(seconds).as_secs() + elapsed <= 50);
            }
            assert_eq!(started_before(51).wait(seconds), Duration::ZERO);
        }
    }

    #[tokio::test]
    async fn a_late_request_is_answered_with_advice() {
        let late = started_before(55);
        let problem = late.result::<()>("train", pending()).await.unwrap_err();
        assert!(problem.detail.ends_with("call wait with the task \"train\""), "{problem:?}");
        let problem = late.call::<()>(true, pending()).await.unwrap_err();
        assert!(problem.detail.ends_with("try again"), "{problem:?}");
        let error = late.request::<()>(pending()).await.unwrap_err();
        assert!(error.message.ends_with("try again"), "{error:?}");
    }

    #[tokio::test]
    async fn a_late_change_is_completed() {
        let ((resume, resumed), (finish, finished)) = (oneshot::channel(), oneshot::channel());
        let change = async {
            finish.send(resumed.await.unwrap()).unwrap();
            Ok(())
        };
        let problem = started_before(55).call(false, change).await.unwrap_err();
        assert!(problem.detail.contains("still in progress"), "{problem:?}");
        resume.send("stored").unwrap();
        assert_eq!(finished.await, Ok("stored"));
    }
}
