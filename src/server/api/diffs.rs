//! Endpoints for the changes of tasks.

use std::time::Duration;

use actix_web::HttpResponse;
use leasehold::client::{Changes, NoDiff};
use leasehold::internal::store::Run;
use schemars::JsonSchema;
use serde::Deserialize;
use tokio::sync::Semaphore;

use crate::server::Web;
use crate::server::endpoint::{Input, Nothing};
use crate::server::forms::Within;
use crate::server::problem::{Answer, Problem};
use crate::view::worktrees::TaskDiff;

const DEFAULT_BYTES: usize = 256 << 10;
/// Clients give up on a call after a minute or more.
const TIMEOUT: Duration = Duration::from_secs(45);

/// Limits the runs of git, so that a flood of requests takes nothing from the tasks.
static GIT: Semaphore = Semaphore::const_new(4);

/// Runs something that calls git, when it is its turn.
pub(crate) async fn with_git<T: Send + 'static>(
    read: impl Future<Output = T> + Send + 'static,
) -> Answer<T> {
    let read = async {
        let permit = GIT.acquire().await;
        // git keeps running when the client has left, so the permit must outlive the request.
        let read = async move {
            let _permit = permit;
            read.await
        };
        tokio::spawn(read).await.ok()
    };
    let found = tokio::time::timeout(TIMEOUT, read).await.ok().flatten();
    found.ok_or_else(|| Problem::new(503, "no_diff", "git did not answer in time; try again"))
}

impl Web {
    /// Reads the changes of a task, with at most `limit` bytes of the patch.
    pub(crate) async fn changes(&self, task: &Run, limit: Option<usize>) -> Answer<Changes> {
        let (queue, id) = (self.queue.clone(), task.id.clone());
        let found = with_git(async move { queue.changes(&id, limit).await }).await??;
        found.map_err(|why| match why {
            NoDiff::NoWorktree => Problem::new(409, "no_worktree", why),
            _ => Problem::new(409, "no_diff", why),
        })
    }
}

/// How much of the patch to return.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DiffQuery {
    /// The maximum size of the patch. The default is 262144. With 0, only the files are listed.
    bytes: Option<Within<0, 8_388_608>>,
}

pub(super) async fn diff(input: Input<DiffQuery, Nothing>) -> Answer<TaskDiff> {
    let task = input.web.find(&input.name).await?;
    let limit = input.query.bytes.map_or(DEFAULT_BYTES, |bytes| bytes.count() as usize);
    Ok(TaskDiff::of(input.web.changes(&task, Some(limit)).await?, &task))
}

pub(super) async fn raw_diff(input: Input<Nothing, Nothing>) -> Answer<HttpResponse> {
    let task = input.web.find(&input.name).await?;
    let changes = input.web.changes(&task, None).await?;
    if changes.is_unsafe_to_apply() || changes.lacks_binary_files() || changes.lacks_uncommitted() {
        let why = changes.git_error.as_deref().unwrap_or("its worktree is not on this host");
        let detail = format!("only a part of the task's patch is available: {why}");
        return Err(Problem::new(409, "no_diff", detail));
    }
    let name = format!("attachment; filename=\"{:.8}.patch\"", task.id);
    // Browsers would guess a type, and could run what a task has written.
    let mut response = HttpResponse::Ok();
    response.content_type("application/octet-stream").insert_header(("content-disposition", name));
    Ok(response.body(changes.bytes))
}
