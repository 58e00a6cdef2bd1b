//! The dashboard. The server writes the pages; one style sheet and one small script come with them.

mod batches;
mod bulk;
mod changes;
mod conversation;
mod costly;
mod diff;
mod drafts;
mod evidence;
mod gpus;
mod graph;
mod life;
mod lists;
mod markdown;
mod merged;
mod new_task;
mod now;
mod output;
mod pauses;
mod plot;
mod post;
mod report;
mod retry;
mod review;
mod round;
mod selecting;
mod sent;
mod sign_in;
mod takeover;
mod task;
mod timeline;

use actix_web::http::{Method, header};
use actix_web::web::{self, Data, ServiceConfig};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::Queue;
use leasehold::client::{Found, TaskFilter, TaskGroup};
use leasehold::client::{Tone, WorkReason, WorkState, WorkSummary};
use leasehold::internal::domain::event::EventId;
use leasehold::internal::domain::words::plural;
use leasehold::types::SubmitterFilter;
use maud::{DOCTYPE, Html, html};
use serde_json::json;

use self::costly::Price;
use self::retry::Retry;
use super::access::{Caller, Scope};
use super::answers::{Task, Time};
use super::problem::Problem;
use super::{ROOT, Web, allowed};
use crate::view::harmless::harmless;
use crate::view::tasks::{AFTER_INTERRUPTION, number};
use crate::view::times;

const STYLE: &str =
    concat!(include_str!("../assets/style.css"), include_str!("../assets/diff.css"));
const SCRIPT: &str = concat!(
    include_str!("../assets/script.js"),
    include_str!("../assets/diff.js"),
    include_str!("../assets/draft.js"),
    include_str!("../assets/sent.js"),
    include_str!("../assets/recipients.js"),
    include_str!("../assets/comments.js"),
    include_str!("../assets/keys.js"),
);
const ICON: &str = include_str!("../assets/icon.svg");

const PAGES: [(&str, &str); 8] = [
    ("/", "Now"),
    (report::PATH, "Report"),
    ("/tasks", "Tasks"),
    ("/batches", "Batches"),
    ("/workers", "Workers"),
    ("/limits", "Limits"),
    ("/schedules", "Schedules"),
    ("/events", "Events"),
];

/// In seconds.
const DAY: f64 = 86400.0;

/// A page without the parts that all pages have.
pub(super) struct Page {
    title: String,
    main: Html,
}

/// Who looks at a page.
pub(super) struct Reader {
    scope: Scope,
    /// It acts as the reader, who has their own drafts and marks.
    queue: Queue,
}

impl Reader {
    fn of(web: &Web, request: &HttpRequest, needed: Scope) -> Result<Reader, Problem> {
        let Caller { scope, name } = allowed(web, request, needed)?;
        let queue =
            name.map_or_else(|| Ok(web.queue.clone()), |name| web.queue.acting_as(&name))?;
        Ok(Reader { scope, queue })
    }

    fn may_submit(&self) -> bool {
        self.scope >= Scope::Submit
    }

    fn may_operate(&self) -> bool {
        self.scope >= Scope::Operate
    }
}

pub(super) fn routes(config: &mut ServiceConfig) {
    let file = |media: &'static str, text: &'static str| {
        web::get().to(move || async move {
            HttpResponse::Ok()
                .content_type(media)
                .insert_header((header::CACHE_CONTROL, "no-cache"))
                .body(text)
        })
    };
    config
        .route("/assets/style.css", file("text/css; charset=utf-8", STYLE))
        .route("/assets/script.js", file("text/javascript; charset=utf-8", SCRIPT))
        .route("/assets/icon.svg", file("image/svg+xml", ICON))
        .service(
            web::resource("/sign-in").get(sign_in::page).post(sign_in::post).put(sign_in::confirm),
        )
        .route("/sign-in/{link}", web::get().to(sign_in::redeem))
        .route("/open/{ticket}", web::get().to(sign_in::redeem_ticket))
        .route("/password", web::get().to(sign_in::challenge))
        .route("/sign-out", web::post().to(sign_in::sign_out))
        .route("/", web::get().to(now::page))
        .route(report::PATH, web::get().to(report::page))
        .route(round::PATH, web::get().to(review::next))
        .route("/tasks", web::get().to(lists::tasks))
        .route("/tasks/{task}", web::get().to(task::page))
        .route("/tasks/{task}/file", web::get().to(changes::file))
        .route(round::MERGED_PATH, web::get().to(merged::page))
        .route(merged::FILE_PATH, web::get().to(merged::file))
        .route(merged::AUTHOR_PATH, web::get().to(merged::author))
        .route("/sent", web::post().to(sent::save))
        .route("/draft", web::post().to(drafts::save))
        .route("/reviewed", web::post().to(review::mark))
        .route(
            "/assets/licenses.md",
            web::get().to(async || two_face::acknowledgement::listing().to_md()),
        )
        .route("/tasks/{task}/output", web::get().to(output::poll))
        .route("/batches", web::get().to(batches::list))
        .route("/batches/{batch}", web::get().to(batches::page))
        .route("/batches/{batch}/results.csv", web::get().to(batches::download::csv))
        .service(web::resource(new_task::PATH).get(new_task::page).post(new_task::post))
        .service(web::resource(selecting::PATH).get(async || see_other("/tasks")).post(bulk::post))
        .route("/pause", web::post().to(pauses::pause))
        .route("/resume", web::post().to(pauses::resume))
        .route("/workers", web::get().to(lists::workers))
        .route("/limits", web::get().to(lists::limits))
        .route("/schedules", web::get().to(lists::schedules))
        .route("/events", web::get().to(lists::events));
}

/// Answers with a page, or lets the reader sign in first.
async fn answer(
    web: &Web,
    request: &HttpRequest,
    page: impl AsyncFnOnce(&Reader) -> Result<Page, Problem>,
) -> HttpResponse {
    let Ok(reader) = Reader::of(web, request, Scope::Read) else {
        return sign_in::first(web, request);
    };
    // Read before the page, so that the script misses nothing that happens meanwhile.
    let newest = web.queue.newest_event().await.ok().flatten();
    let page = page(&reader).await;
    respond_with(web, request, &reader, page, newest).await
}

/// Responds with a page, or with one that explains the problem.
async fn respond_with(
    web: &Web,
    request: &HttpRequest,
    reader: &Reader,
    page: Result<Page, Problem>,
    newest: Option<EventId>,
) -> HttpResponse {
    let (status, page) = match page {
        Ok(page) => (200, page),
        Err(problem) => {
            let is_missing = problem.is_not_found();
            let main = html! {
                div {
                    h1 { (if is_missing { "Not found" } else { "Cannot load this page" }) }
                    p.soft { (harmless(&problem.detail)) }
                    p { a href="/" { "Now" } " · " a href="/tasks" { "All tasks" } }
                }
            };
            let status = if is_missing {
                404
            } else if problem.code == "invalid" {
                400
            } else {
                503
            };
            (status, Page { title: "Error".into(), main })
        }
    };
    respond(web, request, reader, status, &page, newest).await
}

fn see_other(url: &str) -> HttpResponse {
    HttpResponse::SeeOther().insert_header((header::LOCATION, url)).finish()
}

/// Responds with a page and its head.
async fn respond(
    web: &Web,
    request: &HttpRequest,
    reader: &Reader,
    status: u16,
    page: &Page,
    newest: Option<EventId>,
) -> HttpResponse {
    let workers = web.queue.live_workers().await.map(|workers| workers.len()).ok();
    let status = actix_web::http::StatusCode::from_u16(status).unwrap_or_default();
    let path = request.path();
    // A report is read at leisure, and counts all tasks. The response to a form cannot be fetched again.
    let is_live = path != report::PATH && request.method() == Method::GET;
    let session = sign_in::session_of(web, request);
    let (may_submit, is_opened) = (reader.may_submit(), web.access.browser.is_some());
    let place = Place { path, workers, newest, is_live, may_submit, is_opened, session };
    let text = whole(page, Some(place)).into_string();
    HttpResponse::build(status).content_type("text/html; charset=utf-8").body(text)
}

/// Answers with 404: a page for browsers, JSON for programs.
pub(super) async fn missing(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    let problem =
        Problem::new(404, "not_found", format!("no page or endpoint at {}", request.path()));
    let accepts = request.headers().get(header::ACCEPT).and_then(|value| value.to_str().ok());
    match accepts.is_some_and(|accepts| accepts.contains("text/html")) {
        true => answer(&web, &request, async |_| Err(problem)).await,
        false => problem.response(),
    }
}

/// Redirects from a name or the beginning of an id to the page with the whole id, and from a batch to its page.
async fn found(web: &Web, request: &HttpRequest, word: &str) -> Option<HttpResponse> {
    allowed(web, request, Scope::Read).ok()?;
    match web.queue.lookup(word).await.ok()? {
        Found::Task(task) => (task.id != word).then(|| see_other(&format!("/tasks/{}", task.id))),
        Found::Batch(batch) => Some(see_other(&format!("/batches/{}", batch.id))),
    }
}

/// What the head of a page tells.
struct Place<'a> {
    path: &'a str,
    workers: Option<usize>,
    newest: Option<EventId>,
    /// Whether the script reloads the page after each event.
    is_live: bool,
    may_submit: bool,
    /// Whether this is the server of `leasehold open`.
    is_opened: bool,
    session: Option<Caller>,
}

/// A page with its head. Without a place it is for people who are not signed in.
fn whole(page: &Page, place: Option<Place<'_>>) -> Html {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                // Under the header's `no-referrer`, a browser sends forms with the origin `null`, which is refused.
                meta name="referrer" content="same-origin";
                title { (harmless(&page.title)) " · leasehold" }
                link rel="stylesheet" href="/assets/style.css";
                link rel="icon" href="/assets/icon.svg";
                script src="/assets/script.js" defer {}
            }
            body data-after=[place.as_ref().and_then(|place| place.newest)] {
                @if let Some(Place { path, workers, is_live, may_submit, .. }) = place {
                    a.skip href="#main" { "Skip to content" }
                    header {
                        a.brand href="/" { "leasehold" }
                        nav aria-label="Pages" {
                            @for (address, name) in PAGES {
                                a href=(address) aria-current=[(path == address).then_some("page")] { (name) }
                            }
                        }
                        span.health.soft data-part=[is_live.then_some("health")] {
                            @match workers {
                                Some(0) => { i.dot.none {} "no worker" },
                                Some(1) => { i.dot {} "1 worker" },
                                Some(count) => { i.dot {} (count) " workers" },
                                None => { i.dot.none {} "store unavailable" },
                            }
                        }
                        @if may_submit { a.button href=(new_task::PATH) { "New task" } }
                        form action="/tasks" role="search" {
                            input type="search" name="find" aria-label="Find a task" placeholder="Name, command, error";
                        }
                    }
                }
                main #main {
                    @if let Some(Place { is_opened: true, may_submit: false, .. }) = place {
                        p.cut { "This browser can only read. " (with_code(sign_in::NEW_LINK)) }
                    }
                    (page.main)
                }
                @if let Some(Place { session: Some(caller), is_opened, .. }) = &place { (sign_in::footer(caller, *is_opened)) }
                div #notice role="status" aria-live="polite" {}
            }
        }
    }
}

/// A sentence whose commands are between backticks.
fn with_code(text: &str) -> Html {
    html! {
        @for (index, part) in harmless(text).split('`').enumerate() {
            @if index.is_multiple_of(2) { (part) } @else { code { (part) } }
        }
    }
}

/// A command with a button that copies it.
fn copyable(command: &str) -> Html {
    html! { code.copy { (harmless(command)) } " " button.small type="button" data-copy { "Copy" } }
}

/// The sign of a status. Its shape says the same as its colour.
fn mark(status: &str) -> Html {
    labelled_mark(status, words(status))
}

fn task_mark(task: &Task) -> Html {
    labelled_mark(shown_status(task), &state_of(task))
}

fn work_mark(work: &WorkSummary) -> Html {
    labelled_mark(look_of(work), work.state.as_str())
}

fn labelled_mark(status: &str, label: &str) -> Html {
    html! { i class={ "mark " (mark_of(status)) } role="img" aria-label=(label) {} }
}

/// The status in words, or the state that replaces it.
fn state_of(task: &Task) -> String {
    if task.interrupted {
        "interrupted".into()
    } else if task.shows_state || task.needs_attention {
        task.work.state.to_string()
    } else {
        words(&task.status).into()
    }
}

/// The status whose colour and sign a task has. A green mark means that the work was done.
fn shown_status(task: &Task) -> &str {
    if task.interrupted {
        "attention"
    } else if task.is_over() && (task.shows_state || task.needs_attention) {
        look_of(&task.work)
    } else {
        &task.status
    }
}

/// The status that looks as the sign of this work does in a terminal.
fn look_of(work: &WorkSummary) -> &'static str {
    match work.mark() {
        _ if matches!(work.reason, WorkReason::Question | WorkReason::Blocked) => "question",
        _ if work.state == WorkState::Waiting => "queued",
        (_, tone) => look_of_tone(tone),
    }
}

fn look_of_tone(tone: Tone) -> &'static str {
    match tone {
        Tone::Good => "completed",
        Tone::Bad => "failed",
        Tone::Active => "running",
        Tone::Warning => "attention",
        _ => "cancelled",
    }
}

/// The same for a state without its reason.
fn look_of_state(state: WorkState) -> &'static str {
    match state {
        WorkState::Waiting => "queued",
        state => look_of_tone(leasehold::internal::mark_of(state).1),
    }
}

fn mark_of(status: &str) -> &'static str {
    match status {
        "running" => "run",
        "completed" => "good",
        "attention" | "interrupted" => "attention",
        "question" => "question",
        "failed" | "timed_out" => "bad",
        "cancelled" | "skipped" => "off",
        _ => "wait",
    }
}

/// A status as people say it.
fn words(status: &str) -> &str {
    match status {
        "waiting_dependency" => "waiting",
        "retry_wait" => "waiting to retry",
        "timed_out" => "timed out",
        "attention" | "question" => WorkState::NeedsYou.as_str(),
        status => status,
    }
}

/// A length of time, in few words.
fn length(seconds: f64) -> String {
    if seconds < 1.0 {
        return "under 1 s".into();
    }
    times::length(if seconds < 10.0 { (seconds * 10.0).round() / 10.0 } else { seconds.round() })
}

/// A moment, with the exact time for those who point at it.
fn moment(at: Option<Time>, seconds: f64) -> Html {
    let exact = at.map(|at| json!(at).as_str().unwrap_or_default().to_owned());
    html! { time datetime=[exact.clone()] title=(times::time(seconds)) { (times::short_time(seconds)) } }
}

fn seconds_of(time: Option<Time>) -> Option<f64> {
    time.map(Time::seconds)
}

/// One task of a list, with its last line, the branch that it has left, and its `retry` if it has ended.
fn row(
    task: &Task,
    last: Option<&str>,
    change: Option<String>,
    retry: Option<&Retry>,
    reader: &Reader,
) -> Html {
    let is_over = task.is_over();
    // The reason of a failure says more than its last line.
    let last = task.note.as_deref().filter(|_| !task.is_running()).or(last);
    let last = if task.interrupted { Some(AFTER_INTERRUPTION) } else { last };
    let last = last.map(str::to_owned);
    let cost = task.total_cost.and_then(|cost| cost.in_words());
    let last = change.into_iter().chain(cost).chain(last).collect::<Vec<_>>().join(" · ");
    let changed_at = task.ended_at.or(task.changed_at);
    let changed = seconds_of(changed_at.or(task.submitted_at));
    html! {
        div.row {
            (task_mark(task))
            div.what {
                a href={ "/tasks/" (task.id) } {
                    @match &task.name {
                        Some(name) => b { (harmless(name)) },
                        None => code.title { (harmless(&task.purpose)) },
                    }
                }
                @if let Some(by) = task.foreign_submitter() { span.by { (submitter_link(by)) } }
                @match &task.title {
                    _ if task.name.is_none() => {},
                    Some(title) => span.title { (harmless(title)) },
                    None => code { (harmless(&task.purpose)) },
                }
                span.last { (harmless(&last)) }
            }
            span.soft.where {
                @if let Some(host) = task.host.as_ref().filter(|_| !is_over) { (harmless(host)) }
                @else if let Some(at) = changed { (if is_over { "ended " } else { "since " }) (moment(changed_at, at)) }
                @if let Some(host) = task.remote_host().filter(|_| is_over) { " on " (harmless(host)) }
            }
            span.num { @if let Some(seconds) = task.usage.total_seconds { (length(seconds)) } }
            @if !reader.may_operate() { span {} }
            @else if let Some(retry) = retry { (retry.button(task)) }
            @else { (button("Cancel", &format!("/tasks/{}/cancel", task.id), Some("Really cancel?"))) }
        }
    }
}

/// A button that calls the API, and cannot pay an agent. With `ask`, the first click only changes its text to this question.
fn button(name: &str, path: &str, ask: Option<&str>) -> Html {
    priced_button(name, path, ask, Price::Free, None)
}

/// As [`button`], but it shows its price, or is disabled if the server would refuse it.
fn priced_button(
    name: &str,
    path: &str,
    ask: Option<&str>,
    price: Price,
    refusal: Option<&Problem>,
) -> Html {
    html! {
        button type="button" data-post={ (ROOT) (path) } data-ask=[ask] disabled[refusal.is_some()]
            data-pays=[price.label()] title=[title(price, refusal)] { (name) }
    }
}

/// The tooltip of a button.
fn title(price: Price, refusal: Option<&Problem>) -> Option<String> {
    refusal.map(tooltip).or_else(|| price.explanation().map(Into::into))
}

fn tooltip(problem: &Problem) -> String {
    harmless(&problem.detail.replace('`', "\""))
}

/// Says why the control with this name is disabled, if it is.
fn refusal(name: &str, problem: Option<&Problem>) -> Html {
    html! {
        @if let Some(Problem { detail, code, .. }) = problem {
            p.refusal {
                b { (name) " is unavailable: " } (with_code(detail)) "."
                @if !detail.contains("`leasehold") && (code.ends_with("_not_allowed") || code.starts_with("variables")) {
                    " Use " code { "leasehold " (name.to_lowercase()) } " in a terminal"
                    @if code == "agent_not_allowed" { ", or " code { "leasehold open" } " on a private store" } "."
                }
            }
        }
    }
}

/// `1 task`, or how many.
fn counted(count: usize, one: &str) -> String {
    plural(number(count), one)
}

/// Makes the count of a section add up to that of the headline.
fn in_batches(count: usize) -> Html {
    html! { @if count > 0 { ", and " (number(count)) " in batches" } }
}

/// The page that lists the tasks of a group.
fn group_url(group: TaskGroup) -> String {
    format!("/tasks?group={group}")
}

/// A link to the tasks of a submitter.
fn submitter_link(name: &str) -> Html {
    let filter = TaskFilter::All.submitted_by(Some(SubmitterFilter::new(name)));
    html! { a href=(lists::url(&filter, None)) { (harmless(name)) } }
}
