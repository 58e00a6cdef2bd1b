//! The list of batches, and the page of one.

mod averages;
pub(super) mod download;
mod results;

use std::collections::HashMap;

use actix_web::web::{Data, Path};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::BatchTask;
use leasehold::client::WorkState;
use leasehold::internal::domain::batch::{Batch, BatchCounts};
use leasehold::internal::domain::results::{ResultColumn, text_of};
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::shortened;
use maud::{Html, html};

use results::{Results, View};

use super::costly::BatchPrices;
use super::post::Fields;
use super::selecting::{self, Action};
use super::{
    Page, Reader, answer, button, graph, labelled_mark, length, look_of_state, moment,
    priced_button, refusal, see_other, state_of, task_mark, words,
};
use crate::server::access::Scope;
use crate::server::answers::{Task, Time};
use crate::server::problem::{Answer, Problem};
use crate::server::{Web, allowed};
use crate::view::code;
use crate::view::comparison::{INFERRED, durations_of_runs, note_on};
use crate::view::harmless::harmless;
use crate::view::results::rounded;

const PAGE: u32 = 50;
const MAX_LISTED: u32 = 100;
const MAX_FLAGGED: u32 = 5;
/// A longer value is cut in the table, in characters. The task's page has all of it.
const MAX_VALUE: usize = 120;

/// The tasks of a batch that have one of some statuses.
pub(super) struct Tab {
    /// The value of `status` in a URL.
    pub key: &'static str,
    title: &'static str,
    /// Empty for all.
    pub statuses: &'static [Status],
    count: fn(&BatchCounts) -> usize,
}

pub(super) const WAITING: &[Status] = &Status::WAITING;

static TABS: [Tab; 7] = [
    Tab { key: "", title: "All", statuses: &[], count: |n| n.total },
    Tab { key: "running", title: "Running", statuses: &[Status::Running], count: |n| n.running },
    Tab { key: "waiting", title: "Waiting", statuses: WAITING, count: |n| n.waiting },
    Tab {
        key: "completed",
        title: "Completed",
        statuses: &[Status::Completed],
        count: |n| n.completed,
    },
    Tab {
        key: "failed",
        title: "Failed",
        statuses: &[Status::Failed, Status::TimedOut],
        count: |n| n.failed,
    },
    Tab {
        key: "cancelled",
        title: "Cancelled",
        statuses: &[Status::Cancelled],
        count: |n| n.cancelled,
    },
    Tab { key: "skipped", title: "Skipped", statuses: &[Status::Skipped], count: |n| n.skipped },
];

impl Tab {
    pub(super) fn of(fields: &Fields) -> Answer<&'static Tab> {
        let known = "running, waiting, completed, failed, cancelled or skipped";
        let tab = TABS.iter().find(|tab| tab.key == fields.text("status"));
        tab.ok_or_else(|| Problem::invalid(format!("unknown status: choose {known}")))
    }

    fn title(&self, counts: &BatchCounts) -> &'static str {
        if self.statuses.contains(&Status::Failed) && counts.open_failures() < counts.failed {
            return "Not completed";
        }
        match counts.questions {
            count if count == 0 || !self.statuses.contains(&Status::Failed) => self.title,
            count if count == counts.failed => "Questions",
            _ => "Failures and questions",
        }
    }

    pub(super) fn url(&self, batch_id: &str) -> String {
        View { status: self.key, ..View::default() }.url(batch_id)
    }
}

pub(super) async fn list(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    answer(&web, &request, async |_| {
        let mut batches = Vec::new();
        for batch in web.queue.batches(None, MAX_LISTED + 1).await? {
            batches.push(web.tallied(batch).await?);
        }
        let main = html! {
            h1 { "Batches" }
            section.card data-part="batches" {
                @if batches.is_empty() {
                    p.note { "No batches yet. Queue one with " code { "leasehold add --name sweep --each lr=0.1,0.2 -- ./train.sh {lr}" } "." }
                }
                @for batch in batches.iter().take(MAX_LISTED as usize) { (line(batch, None)) }
                @if batches.len() > MAX_LISTED as usize {
                    p.note.soft { "Only " (MAX_LISTED) " batches are listed. Search for a name to open another." }
                }
            }
        };
        Ok(Page { title: "Batches".into(), main })
    })
    .await
}

/// One batch of a list, with the reason why it is waiting.
pub(super) fn line(batch: &Batch, reason: Option<&str>) -> Html {
    html! {
        div.batch {
            (labelled_mark(look_of_batch(batch), words(batch.status_in_words())))
            div.what {
                a href={ "/batches/" (batch.id) } { b { (harmless(&batch.name)) } } " "
                code.soft { (harmless(&shortened(&batch.description, MAX_VALUE))) }
            }
            (bar(batch))
            small.num {
                (batch.progress())
                @if let Some(at) = batch.ended_at { " · ended " (moment(Time::of(at), at)) }
                @if let Some(reason) = reason { " · " (harmless(reason)) }
            }
        }
    }
}

/// The status whose colour and sign a batch has.
fn look_of_batch(batch: &Batch) -> &'static str {
    let counts = &batch.counts;
    match (&batch.work, batch.status()) {
        (Some(work), _) => look_of_state(work.state()),
        (None, Status::Failed) if counts.open_failures() > counts.questions => "failed",
        (None, Status::Failed) if counts.open_failures() > 0 => "question",
        (None, Status::Failed) if counts.discarded == counts.total => "cancelled",
        (None, Status::Failed) => batch.status_in_words(),
        (None, status) => status.as_str(),
    }
}

fn bar(batch: &Batch) -> Html {
    use WorkState::{Done, Dropped, NeedsYou, Ready, Running, Taken, Unknown};
    let counts = &batch.counts;
    let [good, bad, asks, off, run] = match &batch.work {
        Some(work) => {
            let sum = |states: &[WorkState]| states.iter().map(|it| work.count(*it)).sum();
            [
                sum(&[Ready, Taken, Done]),
                0,
                sum(&[NeedsYou]),
                sum(&[Dropped, Unknown]),
                sum(&[Running]),
            ]
        }
        None => [
            counts.completed,
            counts.open_failures().saturating_sub(counts.questions),
            counts.questions,
            counts.cancelled + counts.skipped + counts.discarded,
            counts.running,
        ],
    };
    let parts = [("good", good), ("bad", bad), ("asks", asks), ("off", off), ("run", run)];
    let starts = parts.iter().scan(0, |end, (_, count)| Some(std::mem::replace(end, *end + count)));
    html! {
        svg.progress viewBox={ "0 0 " (counts.total.max(1)) " 1" } preserveAspectRatio="none" role="progressbar" aria-label="Ended tasks"
            aria-valuemin="0" aria-valuemax=(counts.total) aria-valuenow=(counts.ended()) aria-valuetext=(batch.outcomes()) {
            @for ((class, count), start) in parts.iter().zip(starts) { rect class=(class) x=(start) width=(count) height="1" {} }
        }
    }
}

pub(super) async fn page(web: Data<Web>, request: HttpRequest, word: Path<String>) -> HttpResponse {
    let batch = match allowed(&web, &request, Scope::Read) {
        Ok(_) => web.queue.batch(&word).await.map_err(Problem::from),
        Err(problem) => Err(problem),
    };
    // A name may soon mean another batch.
    if let Some(batch) = batch.as_ref().ok().filter(|batch| batch.id != *word) {
        let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
        return see_other(&format!("/batches/{}{query}", batch.id));
    }
    let web = web.abridged();
    answer(&web, &request, async |reader| {
        let batch = web.tallied(batch?).await?;
        let query = Fields::parse(request.query_string())?;
        let after = query.get("after").map_or(Ok(0), str::parse);
        let after = after.map_err(|_| Problem::invalid("invalid `after`: give a task's number"))?;
        let tab = Tab::of(&query)?;
        let view = View { status: tab.key, after, ..View::of(&query) };
        let (places, next) = web.members(std::slice::from_ref(&batch), tab.statuses, view.sort, after, PAGE).await?;
        let results = Results::read(&web, &batch, &places).await?;
        let has_branches = batch.counts.completed > 0 && web.has_worktrees(&batch).await?;
        let has_merge = has_branches && reader.may_operate();
        let no_merge = if has_merge { web.batch_merge_refusal(&batch).await } else { None };
        let main = html! {
            (head(&batch, has_branches, no_merge.as_ref(), &BatchPrices::read(&web, &batch).await?, reader))
            (attention(&web, &batch, reader).await?)
            (results.plot(&batch, &view))
            (averages::section(&web, &batch, &view, !results.columns.is_empty()).await?)
            nav.tabs aria-label="Status" data-part="tabs" data-scroll {
                @for other in TABS.iter().filter(|other| other.key == tab.key || (other.count)(&batch.counts) > 0) {
                    a href=(View { status: other.key, after: 0, ..view }.url(&batch.id)) aria-current=[(other.key == tab.key).then_some("page")] {
                        (other.title(&batch.counts)) " " span.num { ((other.count)(&batch.counts)) }
                    }
                }
                a.export href=(View { over: None, ..view }.csv_url(&batch.id)) download { "CSV" }
            }
            div data-part="tasks" { 
                (tasks(&web, &batch, (tab, &view), &places, &results, reader).await?)
                @if after > 0 || next.is_some() {
                    p.more {
                        @if after > 0 { a href=(View { after: 0, ..view }.url(&batch.id)) { "First page" } }
                        @if after > 0 && next.is_some() { " · " }
                        @if let Some(after) = next { a rel="next" href=(View { after, ..view }.url(&batch.id)) { "Next page" } }
                    }
                }
            }
            (graph::picture(&web.queue.dependency_graph(&batch.id).await?))
        };
        Ok(Page { title: batch.name, main })
    })
    .await
}

fn head(
    batch: &Batch,
    has_branches: bool,
    no_merge: Option<&Problem>,
    prices: &BatchPrices,
    reader: &Reader,
) -> Html {
    let counts = &batch.counts;
    let status = words(batch.status_in_words());
    let look = look_of_batch(batch);
    let has_failures = counts.open_failures() > counts.questions
        && batch.work.as_ref().is_none_or(|work| work.count(WorkState::NeedsYou) > 0);
    html! {
        div.head data-part="head" {
            div {
                h1 { (harmless(&batch.name)) span.pill.{ "is-" (look) } { (labelled_mark(look, status)) (status) } }
                details #command { summary { code { (harmless(&batch.description)) } } }
                (refusal("Merge", no_merge))
            }
            @if reader.may_operate() {
                form.buttons method="post" action=(selecting::PATH) {
                    input type="hidden" name="ask" value="1";
                    input type="hidden" name="batch" value=(batch.id);
                    input type="hidden" name="all" value="1";
                    @if batch.is_paused { (priced_button("Resume", &format!("/batches/{}/resume", batch.id), None, prices.start, None)) }
                    @else if counts.waiting > 0 { (button("Pause", &format!("/batches/{}/pause", batch.id), None)) }
                    @if has_branches { (priced_button("Merge", &format!("/batches/{}/merge", batch.id), Some("Merge all its branches?"), prices.merge, no_merge)) }
                    @if has_failures || batch.is_halted { (Action::Retry.button("Retry failures")) }
                    @if batch.has_ended() { (Action::Remove.button("Remove the batch")) }
                    @else { (Action::Cancel.button("Cancel the rest")) }
                }
            }
        }
        section.card.summary data-part="progress" {
            p.num { (batch.progress()) }
            (bar(batch))
            p.soft {
                "Submitted " (moment(Time::of(batch.created_at), batch.created_at))
                @if let Some(by) = &batch.submitter { " by " (super::submitter_link(by)) }
                @if let Some(at) = batch.ended_at { " · ended " (moment(Time::of(at), at)) }
                @if let Some(tasks) = batch.max_parallel { " · at most " (tasks) " at once" }
                @if let Some(failures) = batch.halt_after { " · halts after " (super::counted(failures as usize, "failure")) }
            }
        }
    }
}

/// The first pieces of work that need their user, or the first plain commands with a warning.
async fn attention(web: &Web, batch: &Batch, reader: &Reader) -> Answer<Html> {
    let (tasks, total) = if batch.work.is_some() {
        web.needing_user(batch, MAX_FLAGGED).await?
    } else {
        let places = web.queue.batch_attention(batch).await?;
        let ids = places.iter().take(MAX_FLAGGED as usize).map(|place| place.task_id.clone());
        (web.shown(&web.queue.tasks_by_id(ids.collect()).await?).await?, places.len())
    };
    let runs = web.queue.tasks_by_id(tasks.iter().map(|task| task.id.clone()).collect()).await?;
    let retries = super::retry::read(web, &runs).await?;
    Ok(html! {
        section.card data-part="attention" aria-label="Needs you" hidden[tasks.is_empty()] {
            @for task in &tasks { (super::row(task, None, None, retries.get(&task.id), reader)) }
            @if total > tasks.len() { p.note.soft { "and " (total - tasks.len()) " more" } }
        }
    })
}

async fn tasks(
    web: &Web,
    batch: &Batch,
    (tab, view): (&Tab, &View<'_>),
    places: &[BatchTask],
    results: &Results,
    reader: &Reader,
) -> Answer<Html> {
    let provenance = results.provenance(places);
    let results = &results.columns;
    let ids = places.iter().map(|place| place.task_id.clone()).collect();
    let shown = web.shown(&web.queue.tasks_by_id(ids).await?).await?;
    let by_id: HashMap<&String, &Task> = shown.iter().map(|task| (&task.id, task)).collect();
    let compared = Vec::from_iter(places.iter().map(BatchTask::compared));
    let seconds = durations_of_runs(&web.queue, &compared).await?;
    let table = html! {
        div.card.table tabindex="0" role="group" aria-label="Tasks of the batch" data-scroll {
            table {
                thead { tr {
                    @if reader.may_operate() { td {} }
                    th scope="col" { "Task" }
                    th scope="col" { "Status" }
                    @for column in &batch.columns { (view.heading(batch, column, false)) }
                    @for column in results { (view.heading(batch, &column.heading, true)) }
                    @for (heading, _) in &provenance { th scope="col" { (averages::label(heading)) } }
                    th.end scope="col" { "Duration" }
                } }
                tbody { @for place in places { (row(place, results, &provenance, by_id.get(&place.task_id).copied(), seconds.get(&place.compared().task_id), reader)) } }
            }
        }
    };
    let list = [("batch", batch.id.as_str()), ("status", tab.key)];
    Ok(html! {
        @if places.is_empty() { p.count.soft { "No tasks" } }
        @else { (selecting::form(&list, &shown, (tab.count)(&batch.counts), tab.statuses, &table, reader)) }
    })
}

/// `task` is missing if it was removed.
fn row(
    place: &BatchTask,
    results: &[ResultColumn],
    provenance: &[code::Column],
    task: Option<&Task>,
    seconds: Option<&f64>,
    reader: &Reader,
) -> Html {
    let name = harmless(&task.and_then(|task| task.name.clone()).unwrap_or_else(|| place.name()));
    html! {
        tr {
            @if reader.may_operate() { td.tick { @if let Some(task) = task { (selecting::checkbox(task)) } } }
            @if let Some(task) = task {
                th scope="row" { a href={ "/tasks/" (task.id) } { (name) } }
                td.status {
                    span.state { (task_mark(task)) (state_of(task)) }
                    @if let Some(reason) = task.note.as_ref().filter(|_| task.is_over()) { small { (harmless(&shortened(reason, MAX_VALUE))) } }
                    @if let Some(note) = note_on(place) { small title=[place.compared().is_inferred.then_some(INFERRED)] { (harmless(&note)) } }
                }
            } @else {
                th.soft scope="row" { (name) }
                td.status.soft { (words(place.status.map_or("unknown", Status::as_str))) ", removed" }
            }
            @for (name, value) in &place.parameters { td data-label=(harmless(name)) { code { (harmless(&shortened(value, MAX_VALUE))) } } }
            @for column in results {
                @let value = place.compared().results.get(&column.name);
                td.num.end.measured data-label=(harmless(&column.heading)) title=[value.map(|it| harmless(&text_of(it)))] { (harmless(&shortened(&value.map(rounded).unwrap_or_default(), MAX_VALUE))) }
            }
            @for (heading, value) in provenance {
                td data-label=(averages::label(heading)) { @if let Some(value) = value(place.compared()) { code { (harmless(&shortened(&value, MAX_VALUE))) } } }
            }
            td.num.end.duration { @if let Some(seconds) = seconds { (length(*seconds)) } }
        }
    }
}
