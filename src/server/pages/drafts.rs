//! Unsent replies and comments. The store keeps them, because a browser's storage belongs to one port, and `open` changes its own.

use std::collections::BTreeSet;

use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::internal::domain::words::short_id;
use leasehold::internal::{drafts, save_draft};
use maud::{Html, html};
use serde_json::{Value, json};

use super::Reader;
use super::merged::Recipient;
use super::post::{Reply, receive};
use crate::server::Web;
use crate::server::access::Scope;
use crate::server::problem::{Answer, Problem};
use crate::view::harmless::harmless;

const MAX_NAME_BYTES: usize = 64;
/// The part for the reply box. Each other one is a comment.
const REPLY: &str = "reply";

/// Stores one part of a draft. Only the script reads its value.
pub(super) async fn save(web: Data<Web>, request: HttpRequest, body: Payload) -> HttpResponse {
    receive(&web, &request, body, Scope::Operate, async |fields| {
        let reader = Reader::of(&web, &request, Scope::Operate)?;
        let (task, part, value) =
            (web.find(fields.text("task")).await?, fields.text("part"), fields.get("value"));
        let is_name =
            part.len() <= MAX_NAME_BYTES && part.bytes().all(|it| it.is_ascii_alphanumeric());
        if !is_name || value.is_some_and(|value| value.contains('\0')) {
            return Err(Problem::invalid("the draft is not valid: reload the page"));
        }
        save_draft(&reader.queue, &task.id, part, value).await?;
        Ok(Reply::Done)
    })
    .await
}

/// Hands the script the draft of the conversation that begins with this task.
pub(super) async fn of_conversation(reader: &Reader, task_id: &str) -> Answer<Html> {
    let parts = parts(reader, |id, _| id == task_id).await?;
    Ok(html! {
        div hidden data-part="draft" data-task=(task_id) data-author=[reader.queue.identity()] data-parts=(parts) {}
    })
}

/// Hands the script the unsent comments for the work in a merged branch. Each belongs to the draft of its recipient.
pub(super) async fn of_recipients(reader: &Reader, recipients: &[Recipient]) -> Answer<Html> {
    let is_comment =
        |id: &str, part: &str| part != REPLY && recipients.iter().any(|it| it.id == id);
    let parts = parts(reader, is_comment).await?;
    Ok(html! {
        div hidden data-part="draft" data-recipients=(json!(recipients)) data-author=[reader.queue.identity()] data-parts=(parts) {}
    })
}

/// The task, the name and the value of each wanted part.
async fn parts(reader: &Reader, is_wanted: impl Fn(&str, &str) -> bool) -> Answer<Value> {
    let all = drafts(&reader.queue).await?.into_iter();
    let wanted = all.filter(|((id, part), _)| is_wanted(id, part));
    Ok(json!(BTreeSet::from_iter(wanted.map(|((id, part), value)| [id, part, value]))))
}

/// Links to the conversations in which the reader has an unsent draft.
pub(super) async fn reminder(reader: &Reader) -> Answer<Html> {
    if !reader.may_operate() {
        return Ok(html! {});
    }
    let ids: BTreeSet<String> =
        drafts(&reader.queue).await?.into_keys().map(|(id, _)| id).collect();
    let mut links = Vec::new();
    for id in &ids {
        // The task may have been removed or discarded since.
        let turns = reader.queue.conversation(id).await?;
        if let Some(last) = turns.last().filter(|last| !last.is_discarded) {
            let name = reader
                .queue
                .names(std::slice::from_ref(id))
                .await?
                .remove(id)
                .unwrap_or_else(|| short_id(id));
            links.push(html! { " " a href={ "/tasks/" (last.task.id) } { (harmless(&name)) } });
        }
    }
    Ok(
        html! { @if !links.is_empty() { p.cut { "You have an unsent reply or comments on:" @for link in links { (link) } } } },
    )
}
