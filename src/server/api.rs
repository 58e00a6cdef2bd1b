//! The endpoints of the HTTP API. Each calls the library's client, which decides everything.

mod actions;
mod batches;
pub(super) mod diffs;
mod logs;
mod report;
mod schedules;
mod steering;
mod submits;
mod tasks;

use std::sync::Arc;

use actix_web::HttpResponse;
use actix_web::http::Method;
use leasehold::internal::domain::event::EventId;
use leasehold::types::{Quota, QuotaChange};
use schemars::JsonSchema;
use serde::Deserialize;

use super::Web;
use super::access::Scope::{Operate, Read, Submit};
use super::answers::*;
use super::endpoint::{Endpoint, Input, Nothing};
use super::forms::*;
use super::live;
use super::problem::{Answer, Problem};
use crate::view::times::now;
pub(super) use actions::resume_hint;
use actions::{
    cancel, cancel_batch, discard, discard_batch, merge, merge_batch, reply, retry, retry_batch,
};
use batches::{batch, batch_results, batch_tasks, batches, submit_batch};
use diffs::{diff, raw_diff};
use logs::{live_log, log, raw_log};
pub(crate) use report::Period;
use report::report;
use schedules::{
    add_schedule, edit_schedule, pause_schedule, remove_schedule, resume_schedule, run_schedule,
    schedules,
};
use steering::{edit, edit_batch, pause, pause_batch, resume, resume_batch};
pub(super) use submits::base_warning;
use submits::{submit, submit_many};
use tasks::{attempts, history, task, tasks, why};

/// All endpoints.
pub(crate) fn endpoints() -> Vec<Endpoint> {
    let (get, post, put) =
        (|path| (Method::GET, path), |path| (Method::POST, path), |path| (Method::PUT, path));
    let (patch, delete) = (|path| (Method::PATCH, path), |path| (Method::DELETE, path));
    vec![
        Endpoint::new(get("/health"), Read, "Check the health of the server", health).open(),
        Endpoint::new(get("/version"), Read, "Get the version of the server", version).open(),
        Endpoint::new(post("/tasks"), Submit, "Submit a task", submit).keyed().creates(),
        Endpoint::new(post("/tasks/batch"), Submit, "Submit many tasks, all or none", submit_many)
            .keyed()
            .creates(),
        Endpoint::new(get("/tasks"), Read, "List tasks, newest first", tasks),
        Endpoint::new(get("/tasks/{task}"), Read, "Get a task or a batch", task),
        Endpoint::new(
            patch("/tasks/{task}"),
            Operate,
            "Change a task that has not started, or the waiting tasks of a batch",
            edit,
        ),
        Endpoint::new(
            post("/tasks/{task}/pause"),
            Operate,
            "Keep a waiting task or a batch from starting",
            pause,
        ),
        Endpoint::new(
            post("/tasks/{task}/resume"),
            Operate,
            "Resume a paused task or batch",
            resume,
        ),
        Endpoint::new(
            post("/tasks/{task}/cancel"),
            Operate,
            "Cancel a task or the unfinished tasks of a batch. Running tasks are stopped",
            cancel,
        ),
        Endpoint::new(
            post("/tasks/{task}/retry"),
            Operate,
            "Retry an ended task, or the failures of a batch",
            retry,
        )
        .keyed()
        .creates(),
        Endpoint::new(
            post("/tasks/{task}/reply"),
            Operate,
            "Queue a follow-up in the session of a coding agent",
            reply,
        )
        .keyed()
        .creates(),
        Endpoint::new(
            post("/tasks/{task}/merge"),
            Operate,
            "Queue the merge of a task's result into the merged branch",
            merge,
        ),
        Endpoint::new(
            post("/tasks/{task}/discard"),
            Operate,
            "Discard a task's result and delete its branch. Merged work is reverted first",
            discard,
        ),
        Endpoint::new(
            get("/tasks/{task}/why"),
            Read,
            "Explain the status of a task or a batch",
            why,
        ),
        Endpoint::new(
            get("/tasks/{task}/history"),
            Read,
            "List the transitions of a task, oldest first",
            history,
        ),
        Endpoint::new(
            get("/tasks/{task}/attempts"),
            Read,
            "List the attempts that have ended, oldest first",
            attempts,
        ),
        Endpoint::new(
            get("/tasks/{task}/log"),
            Read,
            "Read a part of the output, or search it",
            log,
        ),
        Endpoint::raw(
            get("/tasks/{task}/log/raw"),
            Read,
            "Download the whole output as the task wrote it",
            "application/octet-stream",
            raw_log,
        ),
        Endpoint::raw(
            get("/tasks/{task}/log/live"),
            Read,
            "Follow the output until the task has ended (server-sent events)",
            "text/event-stream",
            live_log,
        ),
        Endpoint::new(
            get("/tasks/{task}/diff"),
            Read,
            "Get the changes in a task's worktree",
            diff,
        ),
        Endpoint::raw(
            get("/tasks/{task}/diff/raw"),
            Read,
            "Download the whole patch, as git apply takes it",
            "application/octet-stream",
            raw_diff,
        ),
        Endpoint::new(
            post("/batches"),
            Submit,
            "Submit a batch: one task for each set of parameters",
            submit_batch,
        )
        .keyed()
        .creates(),
        Endpoint::new(
            get("/batches"),
            Read,
            "List the unfinished batches, and then the ended ones, newest first",
            batches,
        ),
        Endpoint::new(get("/batches/{batch}"), Read, "Get a batch", batch),
        Endpoint::new(
            patch("/batches/{batch}"),
            Operate,
            "Change the waiting tasks of a batch",
            edit_batch,
        ),
        Endpoint::new(
            post("/batches/{batch}/pause"),
            Operate,
            "Keep the tasks of a batch from starting",
            pause_batch,
        ),
        Endpoint::new(
            post("/batches/{batch}/resume"),
            Operate,
            "Resume a paused batch",
            resume_batch,
        ),
        Endpoint::new(
            get("/batches/{batch}/tasks"),
            Read,
            "List the tasks of a batch with their results, by their numbers or sorted",
            batch_tasks,
        ),
        Endpoint::new(
            get("/batches/{batch}/results"),
            Read,
            "Average the results of one or more batches over some parameters",
            batch_results,
        ),
        Endpoint::new(
            post("/batches/{batch}/cancel"),
            Operate,
            "Cancel the unfinished tasks of a batch",
            cancel_batch,
        ),
        Endpoint::new(
            post("/batches/{batch}/retry"),
            Operate,
            "Retry the failures of a batch",
            retry_batch,
        )
        .creates(),
        Endpoint::new(
            post("/batches/{batch}/merge"),
            Operate,
            "Queue the merges of a batch's results",
            merge_batch,
        ),
        Endpoint::new(
            post("/batches/{batch}/discard"),
            Operate,
            "Discard the results of a batch",
            discard_batch,
        ),
        Endpoint::new(
            get("/report"),
            Read,
            "Report what needs you, and the results of a period",
            report,
        ),
        Endpoint::new(get("/workers"), Read, "List the running workers", workers),
        Endpoint::new(get("/limits"), Read, "List the limits", limits),
        Endpoint::new(put("/limits/{limit}"), Operate, "Create or change a limit", set_limit),
        Endpoint::new(delete("/limits/{limit}"), Operate, "Remove a limit", remove_limit),
        Endpoint::new(
            post("/limits/{limit}/close"),
            Operate,
            "Close a limit: no task that uses it starts",
            close_limit,
        ),
        Endpoint::new(post("/limits/{limit}/open"), Operate, "Open a limit", open_limit),
        Endpoint::new(get("/schedules"), Read, "List the schedules", schedules),
        Endpoint::new(post("/schedules"), Operate, "Add a schedule", add_schedule).creates(),
        Endpoint::new(patch("/schedules/{schedule}"), Operate, "Change a schedule", edit_schedule),
        Endpoint::new(
            delete("/schedules/{schedule}"),
            Operate,
            "Remove a schedule",
            remove_schedule,
        ),
        Endpoint::new(
            post("/schedules/{schedule}/pause"),
            Operate,
            "Pause a schedule",
            pause_schedule,
        ),
        Endpoint::new(
            post("/schedules/{schedule}/resume"),
            Operate,
            "Resume a paused schedule",
            resume_schedule,
        ),
        Endpoint::new(
            post("/schedules/{schedule}/run"),
            Operate,
            "Submit the task of a schedule now",
            run_schedule,
        )
        .creates(),
        Endpoint::new(get("/events"), Read, "List task events, oldest first", events),
        Endpoint::raw(
            get("/events/live"),
            Read,
            "Follow task events (server-sent events)",
            "text/event-stream",
            live_events,
        ),
    ]
}

async fn health(input: Input<Nothing, Nothing>) -> Answer<Health> {
    let workers = input.web.queue.live_workers().await?.len();
    Ok(Health { status: "ok", workers })
}

async fn version(_: Input<Nothing, Nothing>) -> Answer<Version> {
    Ok(Version { version: env!("CARGO_PKG_VERSION") })
}

async fn workers(input: Input<Nothing, Nothing>) -> Answer<Vec<Worker>> {
    let (queue, mut workers) = (&input.web.queue, Vec::new());
    let (mut gpus, pauses) = (queue.gpus().await?, queue.pauses().await?);
    for worker in queue.live_workers().await? {
        let gpus = gpus.remove(&worker.id);
        workers.push(Worker::of(worker, gpus, &pauses));
    }
    Ok(workers)
}

impl Web {
    pub(crate) async fn limits(&self) -> Answer<Vec<Limit>> {
        let (limits, quotas) = (self.queue.limits().await?, self.queue.quotas().await?);
        let warnings = match quotas.iter().any(Quota::is_bounded) {
            true => self.queue.quota_warnings().await?,
            false => Vec::new(),
        };
        Ok(limits.into_iter().map(|limit| Limit::of(limit, &quotas, &warnings, now())).collect())
    }

    async fn limit(&self, name: &str) -> Answer<Limit> {
        let limit = self.limits().await?.into_iter().find(|limit| limit.name == name);
        limit.ok_or_else(|| Problem::new(404, "no_limit", format!("there is no limit {name:?}")))
    }
}

async fn limits(input: Input<Nothing, Nothing>) -> Answer<Vec<Limit>> {
    input.web.limits().await
}

async fn set_limit(input: Input<Nothing, LimitForm>) -> Answer<Limit> {
    let LimitForm { slots, reserve_percent, spend_usd } = input.body;
    let mut change = QuotaChange::default();
    (change.reserve_percent, change.spend_usd) = (reserve_percent, spend_usd);
    let has_bounds = change != QuotaChange::default();
    if has_bounds {
        input.web.queue.set_quota(&input.name, change).await?;
    }
    if slots.is_some() || !has_bounds {
        input.web.queue.set_limit(&input.name, slots.flatten().map(Within::count)).await?;
    }
    input.web.limit(&input.name).await
}

async fn remove_limit(input: Input<Nothing, Nothing>) -> Answer<Removed> {
    input.web.queue.remove_limit(&input.name).await?;
    Ok(Removed { removed: input.name })
}

async fn close_limit(input: Input<Nothing, CloseForm>) -> Answer<Limit> {
    let until = input.body.until.as_deref().map(moment).transpose()?;
    input.web.queue.close_limit(&input.name, until, input.body.reason).await?;
    input.web.limit(&input.name).await
}

async fn open_limit(input: Input<Nothing, Nothing>) -> Answer<Limit> {
    input.web.queue.open_limit(&input.name).await?;
    input.web.limit(&input.name).await
}

/// Which events.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EventsQuery {
    /// Begin after this event, or with `newest` after the last one. The default is the oldest that is kept.
    after: Option<String>,
    /// The maximum number of events. The default is 100.
    limit: Option<Within<1, 1000>>,
}

impl Web {
    async fn event_id(&self, word: Option<&str>) -> Answer<Option<EventId>> {
        match word {
            None => Ok(None),
            Some("newest") => Ok(self.queue.newest_event().await?),
            Some(id) => id.parse().map(Some).map_err(Problem::invalid),
        }
    }
}

async fn events(input: Input<EventsQuery, Nothing>) -> Answer<Events> {
    let after = input.web.event_id(input.query.after.as_deref()).await?;
    let events =
        input.web.queue.events(after, input.query.limit.map_or(100, Within::count)).await?;
    let next = events.last().map(|event| event.id).or(after).map(|id| id.to_string());
    Ok(Events { events: events.into_iter().map(Event::from).collect(), next })
}

/// Where to begin.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AfterQuery {
    /// The id of the last event that was seen. The header Last-Event-ID comes first.
    after: Option<String>,
}

async fn live_events(input: Input<AfterQuery, Nothing>) -> Answer<HttpResponse> {
    let after = live::last_event_id(&input.headers).or(input.query.after.as_deref());
    live::events(Arc::clone(&input.web), input.web.event_id(after).await?).await
}
