//! One task: its result, its life, its output, and what can be done with it.

use actix_web::web::{Data, Path, Query};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::WorkReason;
use leasehold::client::{LinkedTask, TaskDetail, Turn};
use leasehold::internal::domain::limit;
use leasehold::internal::domain::reason::ReasonCode;
use leasehold::internal::domain::results::text_of;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::{Finding, STATUS};
use leasehold::internal::store::{HistoryEntry, Run};
use leasehold::internal::{Sort, without_evidence};
use maud::{Html, html};
use serde::Deserialize;

use super::conversation::Conversation;
use super::costly::Price;
use super::diff::View;
use super::retry::{self, Retry};
use super::review;
use super::round::Round;
use super::{
    DAY, Page, Reader, answer, button, changes, evidence, graph, length, life, mark_of,
    priced_button, refusal, sent, shown_status, takeover, task_mark, with_code, words,
};
use crate::server::Web;
use crate::server::answers::{Task, WholeTask};
use crate::server::logs::{LogPart, USUAL, Wanted};
use crate::server::problem::{Problem, without_advice};
use crate::view::comparison::origin_of_results;
use crate::view::harmless::{harmless, last_redraw, one_line};
use crate::view::merges::INTERNAL_OPTIONS;
use crate::view::tasks::{label_of, peak_memory_of};
use crate::view::times::{exact_clock, now, short_time, time};
use crate::view::worktrees::directory_of;

/// The latest changes that are shown.
const MOST: usize = 30;
/// A longer command is cut until somebody clicks on it.
const LONG: usize = 300;

#[derive(Debug, Default, Deserialize)]
pub(super) struct Which {
    /// The attempt whose output is shown instead of the latest.
    attempt: Option<i32>,
}

pub(super) async fn page(
    web: Data<Web>,
    request: HttpRequest,
    word: Path<String>,
    which: Option<Query<Which>>,
) -> HttpResponse {
    let attempt = which.and_then(|which| which.attempt);
    // A name may soon mean another task.
    if let Some(found) = super::found(&web, &request, &word).await {
        return found;
    }
    answer(&web, &request, async |reader| {
        let detail = web.queue.detail(&web.find(&word).await?.id).await?;
        let whole = web.described(&detail).await?;
        let title = whole
            .task
            .name
            .clone()
            .unwrap_or_else(|| whole.task.purpose.chars().take(60).collect());
        let main = main(&web, &detail, &whole, &title, attempt, &request, reader).await?;
        Ok(Page { main, title })
    })
    .await
}

async fn main(
    web: &Web,
    detail: &TaskDetail,
    whole: &WholeTask,
    title: &str,
    attempt: Option<i32>,
    request: &HttpRequest,
    reader: &Reader,
) -> Result<Html, Problem> {
    let (task, run, round) = (&whole.task, &detail.task, &Round::of(request));
    let history = web.queue.history(&run.id).await?;
    let mut found = if task.is_over() { Vec::new() } else { web.why(run).await? };
    // The head says the status already.
    found.retain(|finding| finding.check != STATUS);
    found.sort_on(|finding| !finding.blocks);
    let attempt = attempt.filter(|attempt| (1..run.lease_attempts).contains(attempt));
    let log = web.log(run, Wanted { attempt, ..Wanted::last(USUAL) }).await.unwrap_or_default();
    let waits = !task.is_over() && !task.is_running();
    let turns = web.queue.conversation(&run.id).await?;
    let has_prompt = turns.iter().any(|turn| turn.prompt.is_some());
    let retry = retry::read(web, std::slice::from_ref(run)).await?.remove(&run.id);
    Ok(html! {
        div.head.of-task data-part="head" {
            div {
                h1 {
                    span.name[task.title.is_none() && task.name.is_some()] { (harmless(task.title.as_deref().unwrap_or(title))) }
                    span.pill.{ "is-" (shown_status(task)) }.asks[asks(task)] { (task_mark(task)) (state(task, run)) }
                }
                (subtitle(task))
                @if let Some(last) = turns.last().filter(|last| last.task.id != run.id) {
                    p.soft { "This status is that of an earlier turn. " a href=(round.url(&format!("/tasks/{}", last.task.id))) { "Open the latest" } }
                }
                @if task.command.len() > LONG {
                    details #command hidden[has_prompt] { summary { code { (harmless(&task.command)) } } }
                } @else { p hidden[has_prompt] { code { (harmless(&task.command)) } } }
                @if reader.may_operate() { (refusal("Retry", retry.as_ref().and_then(|retry| retry.refusal.as_ref()))) }
            }
            @if reader.may_operate() { (actions(task, waits, retry.as_ref())) }
        }
        (result(web, detail, whole, &turns, round, &View::of(request), reader).await?)
        section.card.life data-part="life" tabindex="0" aria-label="Timeline" { (life::line(run, &history, &detail.attempts)) }
        @if (waits || task.interrupted) && !found.is_empty() { (why(&found)) }
        div.two {
            (output(task, &log, attempt))
            aside {
                // Those of a command are its results. An agent's results are above.
                section.card data-part="facts" { details #facts open[!has_prompt] { summary { h2 { "Details" } } (facts(detail, whole)) } }
                section.card data-part="history" { details #history open[!has_prompt] { summary { h2 { "History" } } (transitions(task, &history)) } }
            }
        }
        (graph::picture(&web.queue.dependency_graph(&run.id).await?))
        @if reader.may_operate() && !task.is_over() { (edit(detail)) }
    })
}

/// The conversation with its latest work, which is what Merge and Discard act on.
async fn result(
    web: &Web,
    own: &TaskDetail,
    own_whole: &WholeTask,
    turns: &[Turn],
    round: &Round,
    view: &View,
    reader: &Reader,
) -> Result<Html, Problem> {
    let task = &own_whole.task;
    let trees =
        web.queue.worktrees(turns.iter().map(|turn| turn.task.id.clone()).collect()).await?;
    let mut latest = None;
    let last_with_tree = turns.iter().map(|turn| &turn.task.id).rfind(|id| trees.contains_key(*id));
    if let Some(id) = last_with_tree.filter(|id| **id != task.id) {
        let detail = web.queue.detail(id).await?;
        let whole = web.described(&detail).await?;
        latest = Some((detail, whole));
    }
    let (detail, whole) =
        latest.as_ref().map_or((own, own_whole), |(detail, whole)| (detail, whole));
    let changes = changes::read(web, detail, view, reader).await?;
    let said = note(task).unwrap_or_default();
    let problem = whole.result.as_ref().and_then(|result| result.problem.as_deref());
    let conversation = Conversation { page: task, turns, said, is_above_diff: changes.has_files() };
    let takeover = takeover::fold(web, &whole.task.work, reader).await?;
    let first_turn = turns.first().map_or(&task.id, |turn| &turn.task.id);
    Ok(html! {
        div.review {
            p.cut data-part="unmerged" {
                @if let Some(problem) = problem.filter(|problem| !said.contains(problem)) { strong { (with_code(problem)) } }
            }
            div.outcome { (evidence::card(&whole.task.work, turns, said)) (conversation.render()) }
            @if whole.definition.worktree.is_some() {
                (changes::branch(detail, whole, &changes, takeover))
                (changes::files(detail, &changes, view).await)
                (sent::of_conversations(web, &[(first_turn, None)], changes.listing.as_ref()).await?)
            } @else {
                section.folds data-part="takeover" { (takeover) }
            }
            (review::bar(web, whole, changes.tree.as_ref(), turns, round, reader).await?)
        }
    })
}

/// What the head says about the state. The evidence has its own card, and a question is in the conversation.
fn note(task: &Task) -> Option<&str> {
    if task.is_running() || asks(task) {
        None
    } else if task.work.is_marked() {
        Some(without_evidence(&task.work))
    } else {
        task.note.as_deref()
    }
}

/// The line below the title.
fn subtitle(task: &Task) -> Html {
    let name = task.name.as_ref().filter(|_| task.title.is_some());
    let cost = task.total_cost.and_then(|cost| cost.in_words());
    let is_problem = mark_of(&task.status) == "bad";
    let parts = [
        name.map(|name| html! { b.name { (harmless(name)) } }),
        cost.map(|cost| html! { (cost) }),
        note(task).map(|note| html! { span.problem[is_problem] { (harmless(note)) } }),
    ];
    let parts = Vec::from_iter(parts.into_iter().flatten());
    html! {
        @if let Some((first, rest)) = parts.split_first() { p.soft { (first) @for part in rest { " · " (part) } } }
    }
}

/// Its status is failed, but only because its agent has a question or is blocked.
fn asks(task: &Task) -> bool {
    matches!(task.work.reason, WorkReason::Question | WorkReason::Blocked)
}

fn state(task: &Task, run: &Run) -> String {
    let is_parked = run.status_reason_code.as_deref() == Some(ReasonCode::PARKED.as_str());
    match (task.status.as_str(), task.seconds) {
        _ if task.interrupted => "interrupted".into(),
        _ if task.shows_state && task.is_over() => task.work.state.to_string(),
        ("retry_wait", _) if is_parked => "parked".into(),
        ("running", Some(seconds)) => format!("running for {}", length(seconds)),
        (status, _) if task.is_over() && task.attempts > 1 => {
            format!("{} after {} attempts", words(status), task.attempts)
        }
        (status, Some(seconds)) if task.is_over() => {
            format!("{} after {}", words(status), length(seconds))
        }
        (status, _) => words(status).to_owned(),
    }
}

fn actions(task: &Task, waits: bool, retry: Option<&Retry>) -> Html {
    let path = |verb: &str| format!("/tasks/{}/{verb}", task.id);
    html! {
        div.buttons {
            @if waits { button type="button" data-open="edit" { "Edit" } }
            @if task.paused { (priced_button("Resume", &path("resume"), None, Price::of_task(task), None)) }
            @else if waits { (button("Pause", &path("pause"), None)) }
            @if let Some(retry) = retry { (retry.button(task)) }
            @else { (button("Cancel", &path("cancel"), Some("Really cancel?"))) }
        }
    }
}

fn why(found: &[Finding]) -> Html {
    html! {
        section data-part="why" {
            h2 { "Why it is waiting" }
            ul.card.found {
                // Checks that passed are listed only if none failed.
                @for finding in found.iter().filter(|finding| finding.blocks || !found[0].blocks) {
                    li class=[finding.blocks.then_some("blocks")] { (harmless(&without_advice(&finding.what))) }
                }
            }
        }
    }
}

/// The end of the output. The script goes on from there, unless it is that of an earlier attempt.
fn output(task: &Task, log: &LogPart, earlier: Option<i32>) -> Html {
    let base = format!("{}/tasks/{}/log", crate::server::ROOT, task.id);
    let query = earlier.map(|attempt| format!("?attempt={attempt}")).unwrap_or_default();
    let is_live = !task.is_over() && earlier.is_none();
    let is_open = log.pieces.last().is_some_and(|piece| !piece.text.ends_with('\n'));
    // Older ones are in the API.
    let attempts = (task.attempts - 9).max(1)..=task.attempts;
    html! {
        section #output.card.log data-log=(base) data-query=(query) data-place=[&log.next] data-live=[is_live.then_some("")] {
            div.bar {
                h2 { "Output" }
                input type="search" aria-label="Search the output" placeholder="Search";
                nav aria-label="Attempts" data-part="attempts" {
                    @if task.attempts > 1 {
                        "Attempt"
                        @for attempt in attempts {
                            a href={ "/tasks/" (task.id) @if attempt < task.attempts { "?attempt=" (attempt) } }
                                aria-current=[(attempt == log.attempt).then_some("true")]
                                aria-label={ "Attempt " (attempt) } { (attempt) }
                        }
                    }
                }
                span data-following { @if is_live { "following" } @else { "ended" } }
                a href={ (base) "/raw" (query) } { "Download" }
            }
            p.note { @if let Some(note) = &log.note { (harmless(note)) } }
            // The script goes on in an open line.
            pre tabindex="0" role="group" aria-label="Output" data-open=[is_open.then_some("")] {
                @for piece in &log.pieces {
                    @for line in piece.text.split_inclusive('\n') {
                        span class=[(piece.output == "stderr").then_some("err")] { (last_redraw(line)) }
                    }
                }
            }
        }
    }
}

fn facts(detail: &TaskDetail, whole: &WholeTask) -> Html {
    let (task, settings) = (&whole.task, detail.settings.as_ref());
    let timeout = settings.and_then(|settings| settings.timeout);
    let stops = timeout.zip(detail.summary.started_at).map(|(timeout, at)| at + timeout);
    let stops = stops.filter(|at| task.is_running() && *at > now());
    let limits: Vec<&str> = detail.needs.iter().filter_map(|need| limit::of_token(need)).collect();
    let link = |other: &LinkedTask| {
        let status = words(other.status.map_or("removed", Status::as_str));
        html! { div { a href={ "/tasks/" (other.id) } { (harmless(&label_of(other))) } " " span.soft { (status) } } }
    };
    html! {
        dl {
            dt { "Id" } dd { code { (task.short_id) } }
            @if let Some(place) = &detail.batch {
                dt { "Batch" } dd { a href={ "/batches/" (place.batch_id) } { (harmless(&place.batch)) } ", task " (place.number) }
                dt { "Parameters" }
                dd { @for (column, value) in &place.parameters { div { code { (harmless(column)) " = " (harmless(value)) } } } }
                @if let Some(change) = &place.changed { dt { "Changed" } dd { code { (harmless(change)) } } }
                @if let Some(version) = &place.code { dt { "Code" } dd { code { (harmless(version)) } } }
                @if let Some(program) = place.provenance.as_ref().and_then(|it| it.program.as_ref()) { dt { "Program" } dd { code { (harmless(program)) } } }
            } @else if let Some(batch) = settings.and_then(|settings| settings.batch.as_ref()) {
                dt { "Batch" } dd { a href={ "/batches/" (batch) } { "before a retry" } }
            }
            @if !detail.results.is_empty() {
                dt { "Results" }
                dd { @for (name, value) in &detail.results { div { code { (harmless(name)) " = " (harmless(&text_of(value))) } } } }
            }
            @if let Some(origin) = detail.batch.as_ref().and_then(origin_of_results) { dt { "Results note" } dd { (harmless(&origin)) } }
            @if let Some(by) = &task.submitter { dt { "Submitter" } dd { (super::submitter_link(by)) } }
            dt { "Kind" } dd { (harmless(&task.kind)) }
            @if let Some(host) = &task.host { dt { "Host" } dd { (harmless(host)) } }
            @if let Some(cwd) = directory_of(detail) { dt { "Directory" } dd { code { (harmless(&cwd)) } } }
            @if !limits.is_empty() { dt { "Limits" } dd { (harmless(&limits.join(", "))) } }
            @if !detail.gpus.is_empty() { dt { "GPUs" } dd { (harmless(&detail.gpus.join(", "))) } }
            @if !detail.dependencies.is_empty() { dt { "After" } dd { @for other in &detail.dependencies { (link(other)) } } }
            @if let Some(old) = &detail.retry_of { dt { "Retry of" } dd { (link(old)) } }
            @if !detail.retries.is_empty() { dt { "Retried as" } dd { @for retry in &detail.retries { (link(retry)) } } }
            @if task.attempts > 1 { dt { "Attempts" } dd.num { (task.attempts) @if let Some(total) = task.usage.total_seconds { ", " (length(total)) " in total" } } }
            @if let Some(timeout) = timeout {
                dt { "Timeout" } dd.num { (length(timeout)) @if let Some(at) = stops { ", at " (short_time(at)) } }
            }
            @for (name, value) in settings.iter().flat_map(|settings| settings.options.given()).filter(|(name, _)| !INTERNAL_OPTIONS.contains(&name.as_str())) {
                dt { (name) } dd { code { (harmless(&value.to_string())) } }
            }
            @if let Some(seconds) = task.usage.cpu_seconds { dt { "CPU time" } dd.num { (length(seconds)) } }
            @if let Some(memory) = peak_memory_of(&detail.summary) { dt { "Peak memory" } dd.num { (memory) } }
            @if let Some(cost) = whole.reported.cost() { dt { "Cost" } dd { (cost) } }
            @if let Some(session) = &whole.reported.session_id { dt { "Session" } dd { code { (harmless(session)) } } }
            @if let Some(notification) = &detail.notification {
                dt { "Notification" } dd { (harmless(&format!("{}, to {}", notification.status.replace('_', " "), notification.deliver_to))) }
            }
        }
    }
}

fn transitions(task: &Task, history: &[HistoryEntry]) -> Html {
    html! {
        @if history.is_empty() { p.note.soft { "No transitions yet." } }
        dl {
            @for change in history.iter().rev().take(MOST) {
                dt.num title=(time(change.created_at)) {
                    (if now() - change.created_at < DAY { exact_clock(change.created_at) } else { short_time(change.created_at) })
                }
                dd {
                    (words(&change.status))
                    // The host is shown above already.
                    @if let Some(reason) = change.reason_summary.as_ref().filter(|_| change.status != "running") {
                        div.soft { (one_line(reason)) }
                    }
                }
            }
        }
        @if history.len() > MOST {
            p.note.soft { a href={ (crate::server::ROOT) "/tasks/" (task.id) "/history" } { "and " (history.len() - MOST) " earlier" } }
        }
    }
}

/// The form that changes a waiting task. Empty fields change nothing.
fn edit(detail: &TaskDetail) -> Html {
    // An earlier start time can start it at once.
    let price = Price::of_run(&detail.task).min(Price::Possible);
    let timeout = detail.settings.as_ref().and_then(|settings| settings.timeout);
    let timeout = timeout.map(|seconds| format!("{seconds}s"));
    html! {
        dialog #edit aria-labelledby="edit-title" {
            form data-patch={ (crate::server::ROOT) "/tasks/" (detail.task.id) } {
                h2 #edit-title { "Edit task" }
                label { "Name" input name="name" value=[detail.summary.name.as_deref()] autocomplete="off"; }
                label { "Priority, from -100 to 100" input name="priority" type="number" min="-100" max="100" placeholder="unchanged"; }
                label { "Timeout, such as 2h" input name="timeout" value=[timeout] autocomplete="off"; }
                label { "Start" input name="after" placeholder="unchanged; 22:00 or 10m" autocomplete="off"; }
                label.option { input name="next" type="checkbox"; "Start before all other waiting tasks" }
                p.problem role="alert" {}
                div.buttons { button type="button" data-close { "Close" } button.main data-pays=[price.label()] title=[price.explanation()] { "Save" } }
            }
        }
    }
}
