//! What needs attention, and what is running, waiting or has ended.

use std::collections::HashMap;

use actix_web::web::Data;
use actix_web::{HttpRequest, HttpResponse};
use jiff::tz::TimeZone;
use leasehold::client::{BatchState, MOST_COUNTED, TaskFilter, TaskGroup};
use leasehold::internal::domain::limit::used;
use leasehold::internal::domain::missed::MissedRuns;
use leasehold::internal::domain::pause::Pause;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::{Finding, TASK};
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::Run;
use leasehold::internal::{Board, BoardCounts, BoardList, BoardRow, Sort, board, of_limits};
use maud::{Html, html};

use super::costly::Backlog;
use super::{
    Page, Reader, answer, batches, counted, group_url, in_batches, length, pauses, plot,
    priced_button, report, row,
};
use crate::server::Web;
use crate::server::answers::{Limit, Task};
use crate::server::problem::{Problem, without_advice};
use crate::view::harmless::{cut, harmless};
use crate::view::outputs::last_line;
use crate::view::reasons::{LockLooks, needs_of, reasons};
use crate::view::tasks::{number, omitted, purpose_of, title_of};
use crate::view::times::{now, short_time};
use crate::view::worktrees::{left_by, worktrees_of};

/// How many unfinished tasks, and how many ended ones, a section shows.
const MAX_ROWS: usize = 30;
const MAX_ENDED: usize = 6;
/// How many tasks of a group are named, and how much of each name.
const MOST_NAMED: usize = 3;
const LONGEST: usize = 60;

pub(super) async fn page(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    let web = web.abridged();
    answer(&web, &request, async |reader| {
        let is_refresh = request.headers().contains_key("x-refresh");
        Ok(Page { title: "Now".into(), main: main(&web, reader, is_refresh).await? })
    })
    .await
}

/// Tasks that wait for the same.
struct Reason {
    count: usize,
    reason: String,
    detail: String,
    /// The closed limit that they wait for.
    limit: Option<String>,
    /// Those that are known: their ids and names.
    some: Vec<(String, String)>,
}

async fn main(web: &Web, reader: &Reader, is_refresh: bool) -> Result<Html, Problem> {
    let slots = Slot::paths(&web.state_dir, &web.store_id).unwrap_or_default();
    let mut board = board(&web.impatient(), &slots, MAX_ROWS).await?;
    board.needs_you.rows.truncate(MAX_ENDED);
    board.ended.rows.truncate(MAX_ENDED);
    let limits = web.limits().await?;
    let paused = web.queue.pauses().await?;
    let is_holding = !paused.is_empty() || limits.iter().any(|limit| limit.is_closed);
    let backlog = Backlog::read(web, is_holding).await?;
    let missed = web.queue.missed_runs(now() - TaskGroup::WINDOW).await?;
    let over = board.needs_you.rows.iter().chain(&board.ended.rows);
    let over = Vec::from_iter(over.map(|row| row.task.clone()));
    let worktrees = worktrees_of(&web.queue, &over).await?;
    let mut lines = HashMap::new();
    for task in &over {
        let answer = web.queue.agent_result(&task.id).await?.answer;
        let answer = answer.map(|answer| masked(&report::excerpt(&answer, false)));
        lines.insert(&task.id, answer.or_else(|| last_line(&slots, task)));
    }
    let retries = super::retry::read(web, &over).await?;
    let shown = |it: &BoardRow| {
        let tree = worktrees.get(&it.task.id);
        let mut task = Task::of(&it.task, it.summary.clone(), it.work.clone(), None);
        task.purpose = purpose_of(&it.turn, &it.summary);
        let last = it.doing.as_deref().or_else(|| lines.get(&it.task.id)?.as_deref());
        let change = tree.and_then(|tree| left_by(&it.task, tree));
        row(&task.with_worktree(&it.task, tree), last, change, retries.get(&it.task.id), reader)
    };
    let card = |list: &BoardList, url: &str| {
        html! {
            div.card { @for row in &list.rows { (shown(row)) } }
            (more(url, omitted(list.total, list.rows.len())))
        }
    };
    let groups = groups(web, &board.waiting.rows, &limits);
    let attention = web.attention.count(&web.queue, is_refresh).await?;
    let warned = web.queue.count(&TaskFilter::Group(TaskGroup::Attention), MOST_COUNTED).await?;
    let plots = web.day.plots(&web.queue).await?;
    let last = |values: &[f64]| values.last().copied().unwrap_or(0.0);
    let (ended, waited) = (last(&plots.ended), last(&plots.waited));
    let Board { counts, needs_you, running, interrupted, waiting: queued, .. } = &board;
    let lists = [needs_you, running, interrupted, queued, &board.ended];
    let is_new = lists.iter().all(|list| list.total == 0) && board.batches.is_empty();
    Ok(html! {
        div.head {
            div data-part="head" data-settling[attention.is_reused] {
                h1 { (headline(counts)) }
                p.soft { (needs(&board, attention.value, &limits, &groups, &missed, &paused)) }
            }
            (pauses::form(&paused, reader))
        }
        (pauses::list(&paused, &backlog, reader))
        @if is_new {
            section.card.first data-part="first" {
                p { "Queue a command in a terminal. It runs in that directory, even after you close the terminal." }
                pre { code { "leasehold add -- ./train.sh --epochs 3" } }
            }
        } @else {
            @if !needs_you.rows.is_empty() {
                section data-part="problems" {
                    h2 { "Needs you " span {
                        "newest first"
                        @for (group, count, words) in [
                            (TaskGroup::Failed, counts.failed, "failed without a retry"),
                            (TaskGroup::Attention, warned, "with a warning"),
                        ] {
                            @if count > 0 { " · " a href=(group_url(group)) { (number(count)) " " (words) } }
                        }
                    } }
                    (card(needs_you, report::PATH))
                }
            }
            @if !running.rows.is_empty() {
                section data-part="running" {
                    h2 { "Running " span { (counted(running.total, "task")) " on " (counted(board.workers.len(), "worker")) } }
                    (card(running, &group_url(TaskGroup::Running)))
                }
            }
            @if !interrupted.rows.is_empty() {
                section data-part="interrupted" {
                    h2 { "Interrupted " span { (counted(interrupted.total, "task")) } }
                    (card(interrupted, &group_url(TaskGroup::Interrupted)))
                }
            }
            @if !groups.is_empty() {
                section data-part="waiting" {
                    h2 { "Waiting " span { (counted(queued.total, "task")) ", grouped by reason" (in_batches(counts.waiting.saturating_sub(queued.total))) } }
                    div.card { @for group in &groups { (waiting(group, &backlog, reader)) } }
                    (more(&group_url(TaskGroup::Waiting), omitted(queued.total, groups.iter().map(|group| group.count).sum())))
                }
            }
            @if !board.batches.is_empty() {
                section data-part="batches" {
                    h2 { "Batches" }
                    div.card { @for state in &board.batches { (batch(web, state, &limits)) } }
                    @if board.has_more_batches { p.more { a href="/batches" { "All batches" } } }
                }
            }
            @if !board.ended.rows.is_empty() {
                section data-part="ended" {
                    h2 { "Ended" }
                    (card(&board.ended, &group_url(TaskGroup::Ended)))
                    @if board.ended.total == board.ended.rows.len() { p.more { a href="/tasks" { "All tasks" } } }
                }
            }
            section.day data-part="day" {
                div.card {
                    p { span { "Tasks ended per hour" } strong.num { (ended.round()) " in the last hour" } }
                    (plot::area(&plots.ended, "good", &format!("tasks ended per hour in the last day, {ended:.0} in the last hour")))
                }
                div.card {
                    p { span { "Median time in the queue" } strong.num { (length(waited)) " in the last hour" } }
                    (plot::area(&plots.waited, "wait", &format!("median time in the queue in the last day, {} in the last hour", length(waited))))
                }
            }
        }
    })
}

/// A batch that waits says why, unless some of its tasks are running.
fn batch(web: &Web, state: &BatchState, limits: &[Limit]) -> Html {
    let waiting = state
        .waiting
        .as_ref()
        .filter(|_| state.batch.counts.running == 0 && !state.batch.is_paused);
    let reason = waiting.map(|waiting| {
        let locks = LockLooks::new(web.locks.clone()).of(&needs_of(&waiting.first));
        let found = [waiting.found.clone(), locks].concat();
        group(&waiting.first, &found, limits).reason
    });
    batches::line(&state.batch, reason.as_deref())
}

/// The link to the tasks that a section leaves out.
fn more(url: &str, count: Option<String>) -> Html {
    html! { @if let Some(count) = count { p.more { a href=(url) { "and " (count) " more" } } } }
}

/// Each count links to what it counts.
fn headline(counts: &BoardCounts) -> Html {
    let is_idle = counts.running + counts.interrupted + counts.waiting == 0;
    let counts = [
        (group_url(TaskGroup::Running), counts.running, "running"),
        (group_url(TaskGroup::Interrupted), counts.interrupted, "interrupted"),
        (group_url(TaskGroup::Waiting), counts.waiting, "waiting"),
        (report::PATH.into(), counts.ready, "ready"),
        (group_url(TaskGroup::Ended), counts.ended, "ended in 24 h"),
    ];
    let counts = counts.into_iter().filter(|(_, count, _)| *count > 0);
    html! {
        @if is_idle { "No tasks running or waiting" }
        @for (index, (url, count, words)) in counts.enumerate() {
            @if is_idle || index > 0 { ", " }
            a href=(url) { (number(count)) " " (words) }
        }
    }
}

/// The answer to the only question at two in the morning.
fn needs(
    board: &Board,
    attention: Option<usize>,
    limits: &[Limit],
    groups: &[Reason],
    missed: &[MissedRuns],
    paused: &[Pause],
) -> Html {
    let mut needs: Vec<String> = Vec::new();
    if board.workers.is_empty() && board.counts.waiting + board.counts.interrupted > 0 {
        needs.push("No worker is running, so no task can start.".into());
    }
    needs.extend(
        paused.iter().map(|pause| format!("Resume {} to let its tasks start.", pause.scope)),
    );
    for worker in &board.workers {
        needs.extend(
            worker.trouble.iter().map(|trouble| format!("A worker cannot start tasks: {trouble}.")),
        );
    }
    let stays_closed = |limit: &&Limit| limit.reason.is_some() && limit.opens_at.is_none();
    for limit in limits.iter().filter(stays_closed).filter(|_| board.counts.waiting > 0) {
        needs.push(format!("The limit {} is closed until you open it.", limit.name));
    }
    let opening = |group: &&Reason| {
        let limit = limits.iter().find(|limit| Some(&limit.name) == group.limit.as_ref())?;
        let at = limit.opens_at?.seconds();
        let (at, tasks) = (short_time(at), counted(group.count, "task"));
        Some(format!("The limit {} opens at {at} for {tasks}.", limit.name))
    };
    let later = groups.iter().find_map(|group| opening(&group));
    html! {
        @match attention {
            Some(0) => {}
            Some(count) => { a.bad href=(report::PATH) { (count) (if count == 1 { " needs" } else { " need" }) " you" } ". " }
            None => { a href=(report::PATH) { "The report" } " lists what needs you. " }
        }
        @for runs in missed.iter().take(MOST_NAMED) {
            strong {
                "The schedule " a href="/schedules" { (harmless(&runs.schedule)) } " " (harmless(&runs.in_words(now(), &TimeZone::system())))
            } ". "
        }
        @if missed.len() > MOST_NAMED { a href="/report?since=24h" { "More schedules missed runs" } ". " }
        @if !needs.is_empty() { strong { (harmless(&needs.join(" "))) } }
        @else if attention == Some(0) && missed.is_empty() { "Nothing needs you." }
        @if let Some(later) = later { " " (harmless(&later)) }
    }
}

fn groups(web: &Web, rows: &[BoardRow], limits: &[Limit]) -> Vec<Reason> {
    let mut looks = LockLooks::new(web.locks.clone());
    let mut groups: Vec<Reason> = Vec::new();
    for row in rows {
        let found = [row.found.clone(), looks.of(&needs_of(&row.task))].concat();
        let mut group = Reason { count: row.count, ..group(&row.task, &found, limits) };
        if row.task.is_merge() && group.limit.is_none() {
            group.reason = row.work.message.clone();
            group.detail.clear();
        }
        let name = match (&row.summary.name, &row.summary.title) {
            (Some(name), Some(title)) => format!("{name} {title}"),
            (Some(name), None) => name.clone(),
            (None, _) => title_of(&row.turn, &row.summary),
        };
        group.some.push((row.turn.id.clone(), cut(&name, LONGEST)));
        match groups.iter_mut().find(|other| other.reason == group.reason) {
            Some(same) => {
                same.count += group.count;
                same.some.append(&mut group.some);
            }
            None => groups.push(group),
        }
    }
    groups.sort_on(|group| std::cmp::Reverse(group.count));
    groups
}

/// Why one task is waiting.
fn group(task: &Run, found: &[Finding], limits: &[Limit]) -> Reason {
    let reason = reasons(None, [task], vec![found.to_vec()]).pop().flatten();
    let reason = masked(&reason.unwrap_or_default());
    let needs = task.required_capabilities.as_ref().map_or("", |needs| needs.0.as_str());
    let blocks = found.iter().find(|finding| finding.blocks);
    let what = blocks.map(|finding| masked(&without_advice(&finding.what))).unwrap_or_default();
    let of_limit = of_limits(used(needs), found).find(|(_, finding)| Some(*finding) == blocks);
    let is_retried = task.state() == Some(Status::RetryWait);
    let (reason, detail) = match (of_limit, blocks) {
        (Some((name, _)), _) => (format!("waiting for the limit {name}"), what),
        // Places in the queue are all the same reason.
        (None, None) => ("waiting for a free worker slot".into(), String::new()),
        (None, Some(finding)) => match finding.short.at {
            _ if finding.check == TASK => (what, String::new()),
            Some(_) if is_retried => (reason, String::new()),
            Some(at) => (format!("waiting until {}", short_time(at)), String::new()),
            None => (reason, what),
        },
    };
    let is_closed = |name: &&str| {
        limits.iter().any(|limit| limit.name == **name && limit.is_closed && !limit.is_held())
    };
    Reason {
        count: 1,
        limit: of_limit.map(|(name, _)| name).filter(is_closed).map(str::to_owned),
        some: Vec::new(),
        reason,
        detail,
    }
}

/// Links to tasks.
fn named(tasks: &[(String, String)]) -> Html {
    html! {
        @for (index, (id, name)) in tasks.iter().enumerate() {
            @if index > 0 { ", " }
            a href={ "/tasks/" (id) } { (harmless(name)) }
        }
    }
}

fn waiting(group: &Reason, backlog: &Backlog, reader: &Reader) -> Html {
    html! {
        div.why {
            span.n.num { (number(group.count)) }
            div {
                (harmless(&group.reason))
                @if !group.detail.is_empty() { small { (harmless(&group.detail)) } }
                @let (first, more) = group.some.split_at(group.some.len().min(MOST_NAMED));
                small { (named(first)) }
                @if !more.is_empty() {
                    details #{ "after-" (first[0].0) } {
                        summary { "and " (more.len()) " more" }
                        small { (named(more)) }
                    }
                }
                @if let Some(unnamed) = omitted(group.count, group.some.len()) {
                    small { "and " (unnamed) " more: " a href=(group_url(TaskGroup::Waiting)) { "all waiting tasks" } }
                }
            }
            @match &group.limit {
                Some(limit) if reader.may_operate() => (priced_button("Open now", &format!("/limits/{limit}/open"), None, backlog.price_of_opening(limit), None)),
                _ => span {},
            }
        }
    }
}
