//! Endpoints for the output of tasks.

use actix_web::HttpResponse;
use leasehold::internal::domain::words::short_id;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::server::endpoint::{Input, Nothing};
use crate::server::forms::{AttemptNumber, Within};
use crate::server::live;
use crate::server::logs::{LogPart, LogQuery, cursor, whole};
use crate::server::problem::Answer;

pub(super) async fn log(input: Input<LogQuery, Nothing>) -> Answer<LogPart> {
    let task = input.web.find(&input.name).await?;
    input.web.log(&task, input.query.into()).await
}

/// Which attempt to read.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AttemptQuery {
    /// The attempt, counted from 1. The default is the latest.
    attempt: Option<AttemptNumber>,
}

pub(super) async fn raw_log(input: Input<AttemptQuery, Nothing>) -> Answer<HttpResponse> {
    let task = input.web.find(&input.name).await?;
    let output = whole(&input.web, &task, input.query.attempt.map(Within::get)).await?;
    let name = format!("attachment; filename=\"{}.log\"", short_id(&task.id));
    // Browsers would guess a type, and could run what a task has written.
    let mut response = HttpResponse::Ok();
    response.content_type("application/octet-stream").insert_header(("content-disposition", name));
    Ok(response.streaming(Box::pin(output)))
}

/// The start position and the output format.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LiveLogQuery {
    /// The id of the last event received. The Last-Event-ID header takes precedence.
    after: Option<String>,
    /// Send the output of a coding agent as a transcript.
    #[serde(default)]
    transcript: bool,
}

pub(super) async fn live_log(input: Input<LiveLogQuery, Nothing>) -> Answer<HttpResponse> {
    let task = input.web.find(&input.name).await?;
    let after = live::last_event_id(&input.headers).or(input.query.after.as_deref());
    let after = after.filter(|after| !after.is_empty()).map(cursor).transpose()?;
    live::log(&input.web, &task, after, input.query.transcript).await
}
