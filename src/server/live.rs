//! Events and output as they happen, by server-sent events. A listener that comes back goes on where it was.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use actix_web::HttpResponse;
use actix_web::http::header::{self, HeaderMap};
use actix_web::web::Bytes;
use futures_util::stream;
use leasehold::Queue;
use leasehold::client::LogCursor;
use leasehold::internal::Pacer;
use leasehold::internal::domain::event::EventId;
use leasehold::internal::store::Run;
use serde::Serialize;
use serde_json::json;
use tokio::sync::{OwnedSemaphorePermit, watch};
use tokio::time::sleep;

use super::Web;
use super::answers::Event;
use super::logs::Reader;
use super::problem::Problem;

/// How many listeners there can be. Others are told to come back.
pub(crate) const MOST_LISTENERS: usize = 64;
/// How often the store and the log files are asked. One question serves all listeners of events.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// A comment shows both sides that the connection still works.
const PING_EVERY: Duration = Duration::from_secs(15);
const PING: &[u8] = b": still here\n\n";
const PAGE: u32 = 256;

/// Looks for new events while there are listeners.
pub(crate) async fn watch(queue: Queue, newest: watch::Sender<Option<EventId>>) {
    let mut pacer = None;
    loop {
        sleep(LOOK_EVERY).await;
        if newest.receiver_count() == 0 {
            pacer = None;
        } else if pacer.get_or_insert_with(|| Pacer::new(&queue)).is_due().await
            && let Ok(found) = queue.newest_event().await
        {
            newest.send_if_modified(|known| std::mem::replace(known, found) != found);
        }
    }
}

fn permit(web: &Web) -> Result<OwnedSemaphorePermit, Problem> {
    Arc::clone(&web.listeners).try_acquire_owned().map_err(|_| {
        Problem::new(
            503,
            "too_many_listeners",
            format!("too many listeners (the limit is {MOST_LISTENERS}); retry later"),
        )
    })
}

/// Where a listener was when it lost its connection.
pub(crate) fn last_event_id(headers: &HeaderMap) -> Option<&str> {
    headers.get("last-event-id").and_then(|id| id.to_str().ok()).filter(|id| !id.is_empty())
}

fn message(name: &str, id: Option<&str>, data: &impl Serialize) -> Vec<u8> {
    // JSON has no line breaks.
    let data = serde_json::to_string(data).unwrap_or_default();
    let id = id.map_or(String::new(), |id| format!("id: {id}\n"));
    format!("event: {name}\n{id}data: {data}\n\n").into_bytes()
}

fn respond<S: 'static>(
    begin: S,
    next: impl AsyncFnMut(S) -> Option<(Vec<u8>, S)> + Clone + 'static,
) -> HttpResponse {
    let stream = stream::unfold(begin, move |state| {
        let mut next = next.clone();
        async move {
            let (bytes, state) = next(state).await?;
            Some((Ok::<_, actix_web::Error>(Bytes::from(bytes)), state))
        }
    });
    HttpResponse::Ok()
        .content_type("text/event-stream")
        .insert_header((header::CACHE_CONTROL, "no-store"))
        .insert_header(("x-accel-buffering", "no"))
        .streaming(Box::pin(stream))
}

struct Listener {
    web: Arc<Web>,
    after: Option<EventId>,
    read: VecDeque<Event>,
    newest: watch::Receiver<Option<EventId>>,
    _permit: OwnedSemaphorePermit,
}

/// Sends all events after this one, and then each as it happens.
pub(crate) async fn events(web: Arc<Web>, after: Option<EventId>) -> Result<HttpResponse, Problem> {
    let permit = permit(&web)?;
    let newest = web.newest.subscribe();
    // A place that is too old is refused before anything is sent.
    let read: VecDeque<Event> =
        web.queue.events(after, PAGE).await?.into_iter().map(Event::from).collect();
    let listener = Listener { web, after, read, newest, _permit: permit };
    Ok(respond(listener, async |mut listener: Listener| {
        loop {
            if let Some(event) = listener.read.pop_front() {
                listener.after = Some(event.id);
                return Some((message("task", Some(&event.id.to_string()), &event), listener));
            }
            listener.newest.mark_unchanged();
            let events = listener.web.queue.events(listener.after, PAGE).await.ok()?;
            listener.read = events.into_iter().map(Event::from).collect();
            if listener.read.is_empty() {
                match tokio::time::timeout(PING_EVERY, listener.newest.changed()).await {
                    Ok(changed) => changed.ok()?,
                    Err(_) => return Some((PING.to_vec(), listener)),
                }
            }
        }
    }))
}

/// Streams the output of a task until the task has ended.
pub(crate) async fn log(
    web: &Web,
    task: &Run,
    after: Option<LogCursor>,
    as_transcript: bool,
) -> Result<HttpResponse, Problem> {
    let permit = permit(web)?;
    let state = Some((Reader::following(web, task, after, as_transcript).await?, permit));
    Ok(respond(state, async |state| {
        let (mut reader, permit) = state?;
        let began = Instant::now();
        let message = loop {
            match reader.poll().await {
                Ok(Some((part, _))) if !part.is_empty() => {
                    break message("log", part.next.as_deref(), &part);
                }
                Ok(Some(_)) if began.elapsed() >= PING_EVERY => break PING.to_vec(),
                Ok(Some((_, true))) => sleep(LOOK_EVERY * 2).await,
                Ok(Some((_, false))) => {}
                Ok(None) => return Some((message("end", None, &json!({})), None)),
                Err(problem) => return Some((message("problem", None, &problem), None)),
            }
        };
        Some((message, Some((reader, permit))))
    }))
}
