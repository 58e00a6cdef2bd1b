//! The new output of a task, for the script on its page.
//!
//! A browser opens only six connections to a server, so the script polls instead of holding a stream. The reader is kept between
//! polls, because a cursor alone would lose a half-read character or an agent's unfinished line.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use actix_web::web::{Data, Path};
use actix_web::{HttpRequest, HttpResponse};
use serde::Serialize;

use super::post::Fields;
use crate::server::access::Scope;
use crate::server::logs::{LogPart, Reader, cursor};
use crate::server::problem::Answer;
use crate::server::{Web, allowed};

/// Bounds a response to about a megabyte of output.
const MAX_READS: usize = 16;
/// Readers may have files open. A page whose reader was dropped gets a new one at its cursor.
const MAX_KEPT: usize = 64;
const KEEP_FOR: Duration = Duration::from_secs(5);

static KEPT: Mutex<Vec<Kept>> = Mutex::new(Vec::new());

struct Kept {
    task_id: String,
    cursor: String,
    since: Instant,
    reader: Reader,
}

#[derive(Debug, Default, Serialize)]
struct Output {
    parts: Vec<LogPart>,
    /// The `after` of the next poll. It is empty until there is a cursor.
    next: String,
    is_caught_up: bool,
    /// Whether the task has ended, and these are its last parts.
    has_ended: bool,
}

pub(super) async fn poll(web: Data<Web>, request: HttpRequest, word: Path<String>) -> HttpResponse {
    match read(&web, &request, &word).await {
        Ok(output) => HttpResponse::Ok().json(output),
        Err(problem) => problem.response(),
    }
}

async fn read(web: &Web, request: &HttpRequest, word: &str) -> Answer<Output> {
    allowed(web, request, Scope::Read)?;
    let query = Fields::parse(request.query_string())?;
    let (task, after) = (web.find(word).await?, query.text("after"));
    let mut reader = match take(&task.id, after) {
        Some(reader) => reader,
        None => {
            Reader::following(web, &task, query.get("after").map(cursor).transpose()?, true).await?
        }
    };
    let mut output = Output { next: after.to_owned(), ..Output::default() };
    for _ in 0..MAX_READS {
        let Some((part, is_idle)) = reader.poll().await? else {
            return Ok(Output { has_ended: true, ..output });
        };
        output.next = part.next.clone().unwrap_or(output.next);
        output.parts.extend((!part.is_empty()).then_some(part));
        if is_idle {
            output.is_caught_up = true;
            break;
        }
    }
    keep(Kept { task_id: task.id, cursor: output.next.clone(), since: Instant::now(), reader });
    Ok(output)
}

fn kept() -> MutexGuard<'static, Vec<Kept>> {
    KEPT.lock().unwrap_or_else(PoisonError::into_inner)
}

fn take(task_id: &str, cursor: &str) -> Option<Reader> {
    let mut kept = kept();
    let index = kept.iter().position(|one| one.task_id == task_id && one.cursor == cursor)?;
    Some(kept.remove(index).reader)
}

fn keep(one: Kept) {
    let mut all = kept();
    if all.len() < MAX_KEPT {
        all.push(one);
        tokio::spawn(async {
            tokio::time::sleep(KEEP_FOR).await;
            kept().retain(|one| one.since.elapsed() < KEEP_FOR);
        });
    }
}
