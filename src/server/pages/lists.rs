//! Lists: tasks, workers, limits, schedules and events.

use std::collections::HashMap;

use actix_web::web::{Data, Query};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::Error;
use leasehold::client::{MOST_COUNTED, TaskCursor, TaskFilter, TaskGroup};
use leasehold::internal::QueueExt;
use leasehold::internal::doings;
use leasehold::internal::domain::nearest::nearest;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::short_id;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::Run;
use leasehold::types::SubmitterFilter;
use maud::{Html, html};
use serde::Deserialize;

use super::costly::{Backlog, Price, run_question};
use super::post::Fields;
use super::{
    Page, Reader, answer, batches, button, counted, mark, moment, priced_button, row, selecting,
    words,
};
use crate::server::Web;
use crate::server::answers::{Schedule, Task, Time};
use crate::server::problem::Problem;
use crate::view::harmless::harmless;
use crate::view::tasks::command_of_schedule;
use crate::view::times::{length, now, time_of_schedule};

const PAGE: u32 = 50;
const EVENTS: u32 = 100;
/// A suggestion is among the names of this many tasks.
const NAMES: u32 = 1000;

const TABS: [(TaskFilter, &str); 8] = [
    (TaskFilter::All, "All"),
    (TaskFilter::Group(TaskGroup::Running), "Running"),
    (TaskFilter::Group(TaskGroup::Waiting), "Waiting"),
    (TaskFilter::Status(Status::Completed), "Completed"),
    (TaskFilter::Status(Status::Failed), "Failed"),
    (TaskFilter::Status(Status::TimedOut), "Timed out"),
    (TaskFilter::Status(Status::Cancelled), "Cancelled"),
    (TaskFilter::Status(Status::Skipped), "Skipped"),
];

#[derive(Debug, Default, Deserialize)]
pub(super) struct Wanted {
    status: Option<String>,
    group: Option<String>,
    cursor: Option<String>,
    find: Option<String>,
    submitter: Option<String>,
}

impl Wanted {
    /// Reads the list of a form. An unknown filter is an error, since it would select all tasks.
    pub(super) fn of(fields: &Fields) -> Result<Wanted, Problem> {
        let field = |name| fields.get(name).map(str::to_owned);
        let (status, group, find) = (field("status"), field("group"), field("find"));
        let is_narrowed = status.is_some() || group.is_some();
        let wanted = Wanted { status, group, find, submitter: field("submitter"), cursor: None };
        match is_narrowed && *split(&wanted.filter()).0 == TaskFilter::All {
            true => Err(Problem::invalid("unknown status or group: reload the list")),
            false => Ok(wanted),
        }
    }

    pub(super) fn filter(&self) -> TaskFilter {
        let text = self.find.as_deref().map(str::trim).filter(|text| !text.is_empty());
        let group = || self.group.as_deref().and_then(TaskGroup::parse).map(TaskFilter::Group);
        let status = || self.status.as_deref().and_then(Status::parse).map(TaskFilter::Status);
        let search = text.map(|text| TaskFilter::Text(text.to_owned()));
        let submitter = self.submitter.as_deref().filter(|name| !["", "*"].contains(name));
        let filter = search.or_else(group).or_else(status).unwrap_or(TaskFilter::All);
        filter.submitted_by(submitter.map(SubmitterFilter::new))
    }
}

/// A filter without its submitter, and the submitter.
fn split(filter: &TaskFilter) -> (&TaskFilter, Option<&SubmitterFilter>) {
    match filter {
        TaskFilter::Submitter(submitter, filter) => (filter, Some(submitter)),
        _ => (filter, None),
    }
}

/// The statuses that the tasks of a list can have. Empty for any.
pub(super) fn statuses_of(filter: &TaskFilter) -> &'static [Status] {
    use Status::{Cancelled, Completed, Failed, Running, Skipped, TimedOut};
    static ALL: [Status; 9] = Status::ALL;
    match split(filter).0 {
        TaskFilter::Status(status) => ALL.chunks(1).find(|one| one[0] == *status).unwrap_or(&[]),
        TaskFilter::Group(TaskGroup::Running | TaskGroup::Interrupted) => &[Running],
        TaskFilter::Group(TaskGroup::Waiting) => batches::WAITING,
        TaskFilter::Group(TaskGroup::Failed) => &[Failed, TimedOut],
        TaskFilter::Group(TaskGroup::Attention) => &[Completed],
        TaskFilter::Group(TaskGroup::Ended) => &[Completed, Failed, TimedOut, Cancelled, Skipped],
        _ => &[],
    }
}

pub(super) async fn tasks(
    web: Data<Web>,
    request: HttpRequest,
    wanted: Query<Wanted>,
) -> HttpResponse {
    let filter = wanted.filter();
    // A redirect to the task with this exact name would hide the other matches. The page of a batch lists its tasks.
    if let TaskFilter::Text(text) = &filter
        && let Some(found) = super::found(&web, &request, text).await
        && (matches!(web.queue.find(text).await, Err(Error::IsBatch { .. }))
            || web.queue.count(&filter, 2).await.is_ok_and(|count| count < 2))
    {
        return found;
    }
    // A search looks at the whole text.
    let web = if matches!(filter, TaskFilter::Text(_)) { web } else { Data::new(web.abridged()) };
    answer(&web, &request, async |reader| {
        let main = task_list(&web, &filter, wanted.cursor.as_deref(), reader).await?;
        Ok(Page { title: "Tasks".into(), main })
    })
    .await
}

/// One page of a list.
struct Listed {
    tasks: Vec<Task>,
    /// The cursor of the next page, if that has tasks.
    next: Option<String>,
    count: usize,
    /// How many tasks a search has read, if it stopped early.
    stopped_after: Option<usize>,
}

async fn listed(web: &Web, filter: &TaskFilter, cursor: Option<&str>) -> Result<Listed, Problem> {
    if let TaskFilter::Text(text) = filter {
        let invalid = || Problem::invalid("invalid cursor: search again");
        let cursor = cursor.map(|text| TaskCursor::parse(text).ok_or_else(invalid)).transpose()?;
        let matches = web.queue.matches(text).await?;
        let page = web.queue.page_of_matches(&matches, cursor.as_ref(), PAGE).await?;
        let count = matches.ids().len();
        let (tasks, next) = (web.shown(&page.tasks).await?, page.next.map(|at| at.to_string()));
        return Ok(Listed { tasks, next, count, stopped_after: matches.stopped_after() });
    }
    let page = web.list(filter, cursor, PAGE).await?;
    let count = web.queue.count(filter, MOST_COUNTED).await?;
    // A full page has a cursor even if nothing follows.
    let has_next = match page.next.as_deref().and_then(TaskCursor::parse) {
        Some(next) => !web.queue.list(filter, Some(&next), 1).await?.tasks.is_empty(),
        None => false,
    };
    let next = page.next.filter(|_| has_next);
    Ok(Listed { tasks: page.tasks, next, count, stopped_after: None })
}

async fn task_list(
    web: &Web,
    filter: &TaskFilter,
    cursor: Option<&str>,
    reader: &Reader,
) -> Result<Html, Problem> {
    let page = listed(web, filter, cursor).await?;
    let count = page.count;
    let (unnarrowed, submitter) = split(filter);
    let has_foreign = page.tasks.iter().any(|task| task.is_foreign);
    let own = web.queue.identity().filter(|_| has_foreign).map(SubmitterFilter::new);
    let search = if let TaskFilter::Text(text) = unnarrowed { Some(text) } else { None };
    let names = match search.is_some() && count == 0 {
        true => web.queue.newest_names(NAMES).await?,
        false => Vec::new(),
    };
    let near = search.and_then(|text| nearest(text, names.iter().map(String::as_str)));
    let slots = Slot::paths(&web.state_dir, &web.store_id).unwrap_or_default();
    let run =
        |task: &Task| Run { id: task.id.clone(), lease_attempts: task.attempts, ..Run::default() };
    let running: Vec<Run> = page.tasks.iter().filter(|task| task.is_running()).map(run).collect();
    let lines = doings(&web.queue, &slots, &Vec::from_iter(&running)).await?;
    let last = |task: &Task| lines.get(&task.id).or(task.left.as_ref()).cloned();
    let ended = page.tasks.iter().filter(|task| task.is_over()).map(|task| task.id.clone());
    let ended = web.queue.tasks_by_id(ended.collect()).await?;
    let retries = super::retry::read(web, &ended).await?;
    // A merge that has simply passed is part of its work, whose row says so.
    let is_routine_merge = |task: &&Task| {
        let has_passed = task.state == Some(Status::Completed) && !task.needs_attention;
        search.is_none()
            && has_passed
            && ended.iter().any(|run| run.id == task.id && run.is_merge())
    };
    let (merges, others): (Vec<&Task>, Vec<&Task>) = page.tasks.iter().partition(is_routine_merge);
    let is_queue = matches!(
        filter,
        TaskFilter::Status(Status::Queued) | TaskFilter::Group(TaskGroup::Waiting)
    );
    let pick = |task: &Task| {
        html! {
            div.pick {
                @if reader.may_operate() { (selecting::checkbox(task)) }
                (row(task, last(task).as_deref(), None, retries.get(&task.id), reader))
            }
        }
    };
    let rows = html! {
        div.card {
            @for task in others { (pick(task)) }
            @if !merges.is_empty() {
                details #merges.routine {
                    summary { (counted(merges.len(), "completed merge")) }
                    @for task in merges { (pick(task)) }
                }
            }
        }
    };
    Ok(html! {
        h1 { "Tasks" }
        @if search.is_none() {
            nav.tabs aria-label="Status" {
                @for (tab, name) in TABS {
                    a href=(url(&tab.clone().submitted_by(submitter.cloned()), None)) aria-current=[(tab == *unnarrowed).then_some("page")] { (name) }
                }
            }
        }
        div data-part="tasks" {
            p.count.soft {
                (harmless(&caption(unnarrowed, count)))
                @if let Some(submitter) = submitter { ", submitted by " (harmless(submitter.name())) }
                @if count > page.tasks.len() { ", " (page.tasks.len()) " on this page" }
                @if submitter.is_some() { " · " a href=(url(unnarrowed, None)) { "All submitters" } }
                @else if own.is_some() { " · " a href=(url(&filter.clone().submitted_by(own), None)) { "Only mine" } }
                @if let Some(near) = near {
                    ". Did you mean " a href=(url(&TaskFilter::Text(near.to_string()), None)) { (harmless(near)) } "?"
                }
            }
            @if let Some(searched) = page.stopped_after {
                p.count.cut { "The search stopped early: it covers all names and ids, but only the commands and errors of the newest " (searched) " tasks." }
            }
            @if !page.tasks.is_empty() {
                (selecting::form(&fields_of(filter), &page.tasks, count, statuses_of(filter), &rows, reader))
            }
            @if page.next.is_some() {
                p.more { a rel="next" href=(url(filter, page.next.as_deref())) { (if is_queue { "Later tasks" } else { "Older tasks" }) } }
            }
        }
    })
}

/// How many tasks a list has, and which.
fn caption(filter: &TaskFilter, count: usize) -> String {
    let tasks = if count == 0 { "No tasks".into() } else { counted(count, "task") };
    match filter {
        TaskFilter::Text(text) if count == 0 => format!("No task matches \"{text}\""),
        TaskFilter::Text(text) if count == 1 => format!("{tasks} matches \"{text}\""),
        TaskFilter::Text(text) => format!("{tasks} match \"{text}\""),
        TaskFilter::Status(Status::WaitingDependency) => {
            format!("{tasks} waiting for a start time or a dependency")
        }
        TaskFilter::Status(status) => format!("{tasks} {}", words(status.as_str())),
        TaskFilter::Group(TaskGroup::Ended) => format!("{tasks} ended in the last 24 hours"),
        TaskFilter::Group(TaskGroup::Failed) => {
            format!("{tasks} failed or timed out in the last 24 hours without a retry")
        }
        TaskFilter::Group(TaskGroup::Attention) => {
            format!("{tasks} of the last 24 hours needing attention")
        }
        TaskFilter::Group(group) => format!("{tasks} {group}"),
        _ => tasks,
    }
}

/// A filter as the fields of a URL or a form.
fn fields_of(filter: &TaskFilter) -> Vec<(&str, &str)> {
    match filter {
        TaskFilter::Status(status) => vec![("status", status.as_str())],
        TaskFilter::Group(group) => vec![("group", group.as_str())],
        TaskFilter::Text(text) => vec![("find", text.as_str())],
        TaskFilter::Submitter(submitter, filter) => {
            [fields_of(filter), vec![("submitter", submitter.name())]].concat()
        }
        _ => Vec::new(),
    }
}

/// The URL of one page of a list.
pub(super) fn url(filter: &TaskFilter, cursor: Option<&str>) -> String {
    let filter = fields_of(filter);
    let encoded = |byte: u8| match byte.is_ascii_alphanumeric() || b"-._".contains(&byte) {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    let mut url = "/tasks".to_owned();
    let fields = filter.into_iter().chain(cursor.map(|cursor| ("cursor", cursor)));
    for (separator, (name, value)) in ['?', '&', '&'].into_iter().zip(fields) {
        url += &format!("{separator}{name}={}", value.bytes().map(encoded).collect::<String>());
    }
    url
}

pub(super) async fn workers(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    answer(&web, &request, async |_| {
        let workers = web.queue.live_workers().await?;
        let pauses = web.queue.pauses().await?;
        let (gpus, lacking) = (web.queue.gpus().await?, web.queue.tasks_lacking_gpus().await?);
        let main = html! {
            h1 { "Workers" }
            section.card data-part="workers" {
                @if workers.is_empty() {
                    p.note { "No worker is running, so no task can start. Start one with " code { "leasehold start" } "." }
                } @else { (super::gpus::unfit(&lacking)) }
                @for worker in &workers {
                    div.line {
                        @let is_paused = worker.is_paused(&pauses);
                        @let (mark, label) = match worker.trouble {
                            Some(_) => ("bad", "cannot start tasks"),
                            None if is_paused => ("wait", "paused"),
                            None => ("good", "healthy"),
                        };
                        i.mark.(mark) role="img" aria-label=(label) {}
                        div {
                            b { (harmless(worker.host.as_deref().unwrap_or("a worker"))) } " " code.soft { (harmless(&worker.id)) }
                            small {
                                @match &worker.trouble {
                                    Some(trouble) => { "Cannot start tasks: " (harmless(trouble)) },
                                    None => { "Last seen " (length((now() - worker.seen_at).max(0.0).round())) " ago" },
                                }
                            }
                            @if is_paused { small { "Its host is paused. Resume it on the " a href="/" { "Now page" } "." } }
                            @if let Some(gpus) = gpus.get(&worker.id) { (super::gpus::devices(gpus)) }
                        }
                        span.num { "running " (counted(worker.running, "task")) }
                    }
                }
            }
        };
        Ok(Page { title: "Workers".into(), main })
    })
    .await
}

const BOUND: &str = r"none|\d{1,9}(\.\d+)?";

pub(super) async fn limits(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    answer(&web, &request, async |reader| {
        let limits = web.limits().await?;
        let backlog = Backlog::read(&web, !limits.is_empty()).await?;
        let price_of_saving = limits.iter().map(|it| backlog.price_of_opening(&it.name)).max();
        let price_of_saving = price_of_saving.unwrap_or(Price::Free);
        let main = html! {
            div {
                h1 { "Limits" }
                p.soft { "How many tasks may use a resource at once, across all workers." }
            }
            section.card data-part="limits" {
                @if limits.is_empty() { p.note.soft { "No limits yet." } }
                @for limit in &limits {
                    div.line {
                        i.mark.{ (if limit.is_closed { "wait" } else { "good" }) } role="img"
                            aria-label=(if limit.is_closed { "closed" } else { "open" }) {}
                        div {
                            b { (harmless(&limit.name)) }
                            small {
                                @if limit.is_closed {
                                    "Closed" @if let Some(at) = limit.opens_at { " until " (moment(Some(at), at.seconds())) }
                                    @if let Some(reason) = &limit.reason { ": " (harmless(reason)) }
                                } @else {
                                    (limit.used) @if let Some(slots) = limit.slots { " of " (slots) } " in use"
                                }
                            }
                            @if let Some(quota) = &limit.quota {
                                small {
                                    (quota.in_words())
                                    @if let Some(percent) = quota.reserve_percent { " · " (percent) "% reserved" }
                                }
                            }
                            @for caveat in &limit.caveats { small { (harmless(caveat)) } }
                        }
                        @if let Some(slots) = limit.slots {
                            meter min="0" max=(slots) value=(limit.used) aria-label={ "Slots of " (limit.name) " in use" } {}
                        } @else { span {} }
                        @if reader.may_operate() {
                            div.buttons {
                                @let path = format!("/limits/{}", limit.name);
                                @if limit.is_held() {}
                                @else if limit.is_closed { (priced_button("Open", &format!("{path}/open"), None, backlog.price_of_opening(&limit.name), None)) }
                                @else { (button("Close", &format!("{path}/close"), Some("Really close?"))) }
                            }
                        }
                    }
                }
            }
            @if reader.may_operate() {
                form.card.add data-limit={ (crate::server::ROOT) "/limits/" } {
                    label { "Name" input name="name" required placeholder="claude" autocomplete="off"; }
                    label { "Tasks at once" input name="slots" type="number" min="1" max="1000000" required value="1"; }
                    label { "Weekly reserve, %" input name="reserve_percent" pattern=(BOUND) placeholder="unchanged" title="1 to 99, or none"; }
                    label { "Dollars in 24 h" input name="spend_usd" pattern=(BOUND) placeholder="unchanged" title="A number, or none"; }
                    button.main data-pays=[price_of_saving.label()] title=[price_of_saving.explanation()] { "Save" }
                }
            }
        };
        Ok(Page { title: "Limits".into(), main })
    })
    .await
}

pub(super) async fn schedules(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    answer(&web, &request, async |reader| {
        let schedules = web.abridged().queue.schedules().await?;
        let mut last = HashMap::new();
        for id in schedules.iter().filter_map(|schedule| schedule.last_task_id.as_ref()) {
            last.extend(web.queue.task(id).await.ok().map(|task| (task.id, task.status)));
        }
        let main = html! {
            h1 { "Schedules" }
            section.card data-part="schedules" {
                @if schedules.is_empty() {
                    p.note { "No schedules yet. Add one with " code { "leasehold schedule add nightly '0 2 * * *' -- make report" } "." }
                }
                @for stored in schedules {
                    @let next = time_of_schedule(&stored, stored.next_at);
                    @let command = command_of_schedule(&stored);
                    @let price = Price::of_schedule(&stored);
                    @let schedule = Schedule::from(stored);
                    @let path = format!("/schedules/{}", schedule.name);
                    div.line {
                        i.mark.{ (if schedule.is_paused { "off" } else { "good" }) } role="img"
                            aria-label=(if schedule.is_paused { "paused" } else { "active" }) {}
                        div {
                            b { (harmless(&schedule.name)) } " " code.soft { (harmless(&schedule.cron)) " " (harmless(&schedule.zone)) }
                            small {
                                @match schedule.next_at {
                                    Some(_) => { "Next run at " (next) },
                                    None => "Paused",
                                }
                                @if let Some((id, status)) = schedule.last_task.as_ref().and_then(|id| last.get_key_value(id)) {
                                    " · " a href={ "/tasks/" (id) } { "last task: " (words(status)) }
                                }
                                @if let Some(note) = &schedule.note { " · " (harmless(note)) }
                            }
                            @if let Some(command) = command { small { code { (harmless(&command)) } } }
                        }
                        span {}
                        @if reader.may_operate() {
                            div.buttons {
                                (priced_button("Run now", &format!("{path}/run"), run_question(price), price, None))
                                @if schedule.is_paused { (priced_button("Resume", &format!("{path}/resume"), None, price, None)) }
                                @else { (button("Pause", &format!("{path}/pause"), None)) }
                            }
                        }
                    }
                }
            }
        };
        Ok(Page { title: "Schedules".into(), main })
    })
    .await
}

pub(super) async fn events(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    answer(&web, &request, async |_| {
        let mut events = web.queue.latest_events(EVENTS + 1).await?;
        let is_cut = events.len() > EVENTS as usize;
        events.reverse();
        events.truncate(EVENTS as usize);
        let ids: Vec<String> = events.iter().map(|event| event.task_id.clone()).collect();
        let names = web.queue.names(&ids).await?;
        let main = html! {
            h1 { "Events" }
            section.card data-part="events" {
                @if events.is_empty() { p.note.soft { "No events yet." } }
                @for event in &events {
                    @let status = event.status.as_deref().unwrap_or_default();
                    @let name = names.get(&event.task_id).cloned().unwrap_or_else(|| short_id(&event.task_id));
                    div.line.event {
                        (mark(status))
                        div {
                            a href={ "/tasks/" (event.task_id) } { b { (harmless(&name)) } } " "
                            @match &event.previous_status {
                                None => "was submitted",
                                Some(previous) => { span.soft { (words(previous)) " → " } (words(status)) },
                            }
                        }
                        span.soft.num { (moment(Time::of(event.created_at), event.created_at)) }
                    }
                }
                @if is_cut { p.note.soft { "These are the latest " (EVENTS) " events. Run " code { "leasehold events" } " for earlier ones." } }
            }
        };
        Ok(Page { title: "Events".into(), main })
    })
    .await
}
