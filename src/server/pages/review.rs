//! Reviewing one result after another: the bar with Reply, Merge, Discard, Reviewed and Next.

use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::{ResultState, Turn, WorkReason};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::worktree::Worktree;
use leasehold::internal::has_lost_session;
use leasehold::internal::{Reviewed, mark_reviewed, reviewed};
use maud::{Html, html};

use super::costly::Price;
use super::post::{Reply, receive};
use super::round::{PATH, Round, results};
use super::{Reader, answer, drafts, refusal, report, see_other, title, tooltip};
use crate::server::access::Scope;
use crate::server::answers::WholeTask;
use crate::server::api::Period;
use crate::server::problem::{Answer, Problem};
use crate::server::{ROOT, Web, allowed};
use crate::view::harmless::harmless;
use crate::view::merges::Decision;

/// Redirects to the first result that was not seen, and after the last one to the report.
pub(super) async fn next(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    let round = Round::of(&request);
    let url = async {
        allowed(&web, &request, Scope::Read)?;
        let since = Some(round.since.clone()).filter(|since| !since.is_empty());
        let report = web.report(&Period { since, ..Period::default() }).await?;
        let mut open = results(&report).filter(|task| !round.has_seen(task));
        Ok(match open.next() {
            Some(task) => Round { left: Some(open.count()), ..round.clone() }
                .url(&format!("/tasks/{}", task.id)),
            None => Round::since(Some(&round.since)).url(report::PATH) + "#reviewed",
        })
    };
    match url.await {
        Ok(url) => see_other(&url),
        Err(problem) => answer(&web, &request, async |_| Err(problem)).await,
    }
}

/// Sets or removes the mark of a result.
pub(super) async fn mark(web: Data<Web>, request: HttpRequest, body: Payload) -> HttpResponse {
    receive(&web, &request, body, Scope::Operate, async |fields| {
        let task = web.find(fields.text("task")).await?;
        let reader = Reader::of(&web, &request, Scope::Operate)?;
        mark_reviewed(&reader.queue, &task.id, fields.get("commit")).await?;
        Ok(Reply::Done)
    })
    .await
}

/// The button that marks a result as reviewed. It names the commit on the page, so a newer one is not marked unseen.
pub(super) fn toggle(task_id: &str, commit: &str, reviewed: Reviewed, key: Option<&str>) -> Html {
    html! {
        button type="button" data-review=(task_id) data-commit=(commit) aria-pressed=(reviewed == Reviewed::Yes) aria-keyshortcuts=[key] {
            @if reviewed != Reviewed::Yes && key.is_none() { "Mark reviewed" } @else { "Reviewed" }
        }
    }
}

/// A button for the result.
struct Choice {
    name: &'static str,
    verb: &'static str,
    /// The question that the first click asks.
    ask: Option<&'static str>,
    price: Price,
    refusal: Option<Problem>,
}

async fn choices(web: &Web, whole: &WholeTask, last: &Turn) -> Vec<Choice> {
    use ResultState::{Conflicting, Discarded, Merged, Merging, NotImported, Open, Unknown};
    let state = whole.result.as_ref().map(|result| result.state);
    if state == Some(Merging) {
        let is_revert = whole.result.iter().any(|result| result.is_being_discarded());
        let name = if is_revert { "Cancel the discard" } else { "Cancel the merge" };
        let ask = Some("Really cancel?");
        return vec![Choice { name, verb: "cancel", ask, price: Price::Free, refusal: None }];
    } else if !last.has_ended {
        return Vec::new();
    }
    let id = &last.task.id;
    let mut choices = Vec::new();
    let merge = match state {
        Some(Open | Unknown) if last.task.problem().is_none() => Some(("Merge", None)),
        Some(Open | Unknown | Conflicting | Discarded) => Some(("Merge", Some("Merge anyway?"))),
        // Merging it again withdraws the discard.
        _ if whole.task.work.reason == WorkReason::RevertFailed => Some(("Keep it", None)),
        _ => None,
    };
    if let Some((name, ask)) = merge {
        let refusal = web.decision_refusal(Decision::Merge, id).await;
        let price = Price::of_merge(&whole.task.kind);
        choices.push(Choice { name, verb: "merge", ask, price, refusal });
    }
    let ask = match state {
        Some(Merged) => "Really revert and discard?",
        Some(Open | Conflicting | Unknown | NotImported) => "Really discard?",
        None if !last.is_discarded && !whole.task.retried => "Really discard?",
        _ => return choices,
    };
    let refusal = web.decision_refusal(Decision::Discard, id).await;
    choices.push(Choice {
        name: "Discard",
        verb: "discard",
        ask: Some(ask),
        price: Price::Free,
        refusal,
    });
    choices
}

/// The bar that stays at the bottom of the window. It acts on the last turn.
pub(super) async fn bar(
    web: &Web,
    whole: &WholeTask,
    tree: Option<&Worktree>,
    turns: &[Turn],
    round: &Round,
    reader: &Reader,
) -> Answer<Html> {
    let is_agent = web.agents.kinds.contains(&whole.task.kind);
    let is_result = is_agent || whole.definition.worktree.is_some() || round.left.is_some();
    let Some(last) = turns.last().filter(|_| is_result) else { return Ok(html! {}) };
    let choices = if reader.may_operate() { choices(web, whole, last).await } else { Vec::new() };
    let has_reply = is_agent && reader.may_operate();
    let no_reply = if has_reply { web.check_reply(&last.task.id).await.err() } else { None };
    let is_new_session = has_reply && has_lost_session(&web.queue.task(&last.task.id).await?);
    let is_merging = choices.iter().any(|choice| choice.verb == "cancel");
    let is_stuck = (is_merging || !last.has_ended) && web.queue.live_workers().await?.is_empty();
    let changed_key = match web.caller_variables().filter(|_| has_reply) {
        Some(caller) => web.queue.changed_key(&last.task.id, &caller).await,
        None => None,
    };
    let is_reviewable =
        |tree: &&Worktree| last.has_ended && tree.branch.is_some() && reader.may_operate();
    let toggle = match tree.filter(is_reviewable) {
        Some(tree) => {
            toggle(&tree.task_id, &tree.head, reviewed(&reader.queue, tree).await?, Some("v"))
        }
        None => html! {},
    };
    let path = format!("{ROOT}/tasks/{}", last.task.id);
    Ok(html! {
        div.refusals data-part="refusals" {
            (refusal("Reply", no_reply.as_ref()))
            @for choice in &choices { (refusal(choice.name, choice.refusal.as_ref())) }
        }
        section.card.reply aria-label="Review" {
            p.cut data-part="account" {
                @if let Some(name) = changed_key {
                    code { "leasehold open" } " lacks this task's value of " (harmless(&name)) ", so a reply, repair or retry may use "
                    strong { "another account" } ". To avoid that, start it in the shell that queued the task."
                }
            }
            @if has_reply { (drafts::of_conversation(reader, &turns[0].task.id).await?) }
            p.pending role="status" {}
            @if has_reply { (reply(web, &path, is_new_session, no_reply.as_ref())) }
            div.buttons data-part="decide" {
                @if is_stuck { span.soft { "No worker is running: run " code { "leasehold start" } } }
                @if last.is_discarded && !is_merging { span.soft { "Discarded" } }
                @for Choice { name, verb, ask, price, refusal } in &choices {
                    button type="button" data-post={ (path) "/" (verb) } data-ask=[ask] disabled[refusal.is_some()]
                        data-pays=[price.label()] title=[title(*price, refusal.as_ref())]
                        aria-keyshortcuts=[(*verb != "cancel").then(|| &verb[..1])] { (name) }
                }
                (toggle)
                a.button href=(round.after(turns).url(PATH)) aria-keyshortcuts="n" {
                    "Next" @if let Some(left @ 1..) = round.left { span.soft.num { " (" (left) " left)" } }
                }
            }
        }
    })
}

fn reply(web: &Web, path: &str, is_new_session: bool, refusal: Option<&Problem>) -> Html {
    let is_refused = refusal.is_some();
    let label = if is_new_session { "Reply in a new session" } else { "Reply in the same session" };
    html! {
        form data-reply={ (path) "/reply" } data-part="reply" data-new-session[is_new_session] {
            label {
                textarea name="text" rows="1" disabled[is_refused] data-draft aria-keyshortcuts="r"
                    title=[refusal.map(tooltip)]
                    aria-label=(label) placeholder=(if is_refused { "Reply is unavailable" } else { label }) {}
            }
            button.main disabled[is_refused] data-pays=[Price::OF_REPLY.label()] title=[title(Price::OF_REPLY, refusal)] { "Reply" }
            @if !web.variables.is_empty() {
                details #variables {
                    summary { "Variables" }
                    @for name in &web.variables {
                        label { (harmless(name)) input type="password" data-variable=(name) autocomplete="off"; }
                    }
                }
            }
            p.problem role="alert" {}
        }
    }
}
