//! Comments that were sent with a reply. The prompt has them only as text, so they are also kept with their lines.

use std::sync::Arc;

use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::internal::domain::secret::masked;
use leasehold::internal::{save_sent_comments, sent_comments};
use maud::{Html, html};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::diff::Listing;
use super::post::{Reply, receive};
use crate::server::Web;
use crate::server::access::Scope;
use crate::server::problem::{Answer, Problem};

/// A comment as the script has it.
#[derive(Debug, Serialize, Deserialize)]
struct Comment {
    path: String,
    /// The start of the id of the file's contents at the time.
    blob: String,
    rows: Vec<Row>,
    text: String,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Row {
    n: usize,
    /// With the sign of a patch in front.
    text: String,
    #[serde(default)]
    is_after_gap: bool,
}

/// Stores the comments of a reply that was just queued.
pub(super) async fn save(web: Data<Web>, request: HttpRequest, body: Payload) -> HttpResponse {
    receive(&web, &request, body, Scope::Operate, async |fields| {
        let reply = web.find(fields.text("task")).await?;
        let mut comments: Vec<Comment> =
            serde_json::from_str(fields.text("comments")).map_err(Problem::invalid)?;
        for comment in &mut comments {
            if comment.rows.is_empty() || !comment.blob.bytes().all(|it| it.is_ascii_hexdigit()) {
                return Err(Problem::invalid("the comments are not valid: reload the page"));
            }
            // Every reader gets them, as with the prompt.
            comment.text = masked(&comment.text);
        }
        save_sent_comments(&web.queue, &reply.id, json!(comments).to_string()).await?;
        Ok(Reply::Done)
    })
    .await
}

/// Hands the script the comments that were sent in some conversations, each given by its first task and its name.
pub(super) async fn of_conversations(
    web: &Web,
    conversations: &[(&str, Option<&str>)],
    listing: Option<&Arc<Listing>>,
) -> Answer<Html> {
    let mut shown = Vec::new();
    if let Some(listing) = listing {
        for (first_id, stored) in sent_comments(&web.queue).await? {
            let Some((_, name)) = conversations.iter().find(|(id, _)| *id == first_id) else {
                continue;
            };
            let comments: Vec<Comment> = serde_json::from_str(&stored).map_err(Problem::invalid)?;
            for comment in comments {
                let line = line_now(listing, &comment).await;
                shown.push(json!({ "saved": comment, "line": line, "to": name }));
            }
        }
    }
    Ok(html! { div hidden data-part="sent" data-sent=(json!(shown)) {} })
}

/// Where the last line of a comment is by now. If that is unknown, the script shows the comment below its file, with a quote.
async fn line_now(listing: &Arc<Listing>, comment: &Comment) -> Option<usize> {
    let last = comment.rows.iter().rfind(|row| !row.text.starts_with('-'))?;
    listing.follow_line(&comment.path, &comment.blob, last.n).await.ok().flatten()
}
