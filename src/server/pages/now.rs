//! Running, waiting and recently ended tasks, and whether anything needs attention.

use actix_web::web::Data;
use actix_web::{HttpRequest, HttpResponse};
use jiff::tz::TimeZone;
use leasehold::client::{
    BatchOverview, BatchState, MOST_COUNTED, Overview, TaskFilter, TaskGroup, Waiting,
};
use leasehold::domain::limit::used;
use leasehold::domain::missed::MissedRuns;
use leasehold::domain::pause::Pause;
use leasehold::domain::secret::masked;
use leasehold::domain::status::Status;
use leasehold::domain::why::{Finding, TASK};
use leasehold::internal::Sort;
use leasehold::internal::of_limits;
use leasehold::process::slot::Slot;
use leasehold::store::Run;
use maud::{Markup, html};

use super::{
    Page, Reader, answer, batches, button, counted, group_url, in_batches, length, pauses, plot,
    report, row,
};
use crate::server::Web;
use crate::server::answers::{Limit, Task};
use crate::server::problem::{Problem, without_advice};
use crate::view::harmless::harmless;
use crate::view::outputs::{last_line, last_lines};
use crate::view::reasons::{LockLooks, needs_of, reasons};
use crate::view::tasks::{Labels, command_of, number, omitted, omitted_ended, omitted_waiting};
use crate::view::times::{now, short_time};
use crate::view::worktrees::{left_by, worktrees_of};

/// How many running and ended tasks are shown.
const MOST_RUNNING: usize = 30;
const MOST_ENDED: u32 = 6;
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

async fn main(web: &Web, reader: &Reader, is_refresh: bool) -> Result<Markup, Problem> {
    let all = web.impatient().overview_with_batches(MOST_ENDED).await?;
    let seen = &all.tasks;
    let limits = web.limits().await?;
    let paused = web.queue.pauses().await?;
    let running = &seen.running[..seen.running.len().min(MOST_RUNNING)];
    let interrupted = &seen.interrupted[..seen.interrupted.len().min(MOST_RUNNING)];
    let labels = Labels::of(
        &web.impatient(),
        running
            .iter()
            .chain(interrupted)
            .chain(&seen.ended)
            .chain(seen.waiting.iter().map(|waiting| &waiting.first)),
    )
    .await?;
    let slots = Slot::paths(&web.state_dir, &web.store_id).unwrap_or_default();
    let worktrees = worktrees_of(&web.queue, &seen.ended).await?;
    let missed = web.queue.missed_runs(now() - TaskGroup::WINDOW).await?;
    let mut lines = last_lines(&web.queue, &slots, running).await;
    for task in &seen.ended {
        if let Some(answer) = web.queue.agent_result(&task.id).await?.answer {
            lines.insert(task.id.clone(), masked(&report::excerpt(&answer, false)));
        }
    }
    let no_retry = web.retry_refusals(&seen.ended).await;
    let shown = |task: &Run| {
        let last = lines.get(&task.id).cloned().or_else(|| last_line(&slots, task));
        let change = worktrees.get(&task.id).and_then(|tree| left_by(task, tree));
        row(
            &Task::of(task, labels.summary(task), labels.work(task), None)
                .with_worktree(task, worktrees.get(&task.id)),
            last.as_deref(),
            change,
            no_retry.get(&task.id),
            reader,
        )
    };
    let groups = groups(web, seen, &limits, &labels);
    let attention = web.attention.count(&web.queue, is_refresh).await?;
    let warned = web.queue.count(&TaskFilter::Group(TaskGroup::Attention), MOST_COUNTED).await?;
    let [(_, omitted_ended), _] = omitted_ended(seen, &labels);
    let plots = web.day.plots(&web.queue).await?;
    let last = |values: &[f64]| values.last().copied().unwrap_or(0.0);
    let (ended, waited) = (last(&plots.ended), last(&plots.waited));
    let is_new = seen.running.is_empty()
        && interrupted.is_empty()
        && seen.waiting.is_empty()
        && all.batches.is_empty()
        && seen.ended.is_empty();
    Ok(html! {
        div.head {
            div data-part="head" data-settling[attention.is_reused] {
                h1 { (headline(&all)) }
                p.soft { (needs(&all, attention.value, &limits, &groups, &missed, &paused)) }
            }
            (pauses::form(&paused, reader))
        }
        (pauses::list(&paused, reader))
        @if is_new {
            section.card.first data-part="first" {
                p { "Queue a command in a terminal. It runs in that directory, even after you close the terminal." }
                pre { code { "leasehold add -- ./train.sh --epochs 3" } }
            }
        } @else {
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
            @if !all.batches.is_empty() {
                section data-part="batches" {
                    h2 { "Batches" }
                    div.card { @for state in &all.batches { (batch(web, state, &limits)) } }
                    @if all.has_more_batches { p.more { a href="/batches" { "All batches" } } }
                }
            }
            @if !running.is_empty() {
                section data-part="running" {
                    h2 { "Running " span { (counted(seen.running.len(), "task")) " on " (counted(seen.workers.len(), "worker")) (in_batches(all.running_count.saturating_sub(seen.running.len()))) } }
                    div.card { @for task in running { (shown(task)) } }
                    (more(TaskGroup::Running, omitted(seen.running.len(), running.len())))
                }
            }
            @if !interrupted.is_empty() {
                section data-part="interrupted" {
                    h2 { "Interrupted " span { (counted(seen.interrupted.len(), "task")) } }
                    div.card { @for task in interrupted { (shown(task)) } }
                    (more(TaskGroup::Interrupted, omitted(seen.interrupted.len(), interrupted.len())))
                }
            }
            @if !groups.is_empty() {
                section data-part="waiting" {
                    h2 { "Waiting " span { (counted(seen.waiting_count, "task")) ", grouped by reason" (in_batches(all.waiting_count.saturating_sub(seen.waiting_count))) } }
                    div.card { @for group in &groups { (waiting(group, reader)) } }
                    (more(TaskGroup::Waiting, omitted_waiting(seen)))
                }
            }
            @if !seen.ended.is_empty() {
                section data-part="ended" {
                    h2 { "Ended " span {
                        "newest first"
                        @for (group, count, words) in [
                            (TaskGroup::Failed, all.plain_failed_count, "failed without a retry"),
                            (TaskGroup::Attention, warned, "with a warning"),
                        ] {
                            @if count > 0 { " · " a href=(group_url(group)) { (number(count)) " " (words) } }
                        }
                    } }
                    div.card { @for task in &seen.ended { (shown(task)) } }
                    @if omitted_ended.is_some() { (more(TaskGroup::Ended, omitted_ended)) }
                    @else { p.more { a href="/tasks" { "All tasks" } } }
                }
            }
        }
    })
}

/// A batch that waits says why, unless some of its tasks are running.
fn batch(web: &Web, state: &BatchState, limits: &[Limit]) -> Markup {
    let waiting = state
        .waiting
        .as_ref()
        .filter(|_| state.batch.counts.running == 0 && !state.batch.is_paused);
    let reason = waiting.map(|waiting| {
        let locks = LockLooks::new(web.locks.clone()).of(&needs_of(&waiting.first));
        let found = [waiting.found.clone(), locks].concat();
        let reason = reasons(None, [&waiting.first], vec![found.clone()]).pop().flatten();
        group(waiting, &found, &masked(&reason.unwrap_or_default()), limits).reason
    });
    batches::line(&state.batch, reason.as_deref())
}

/// The link to the tasks that a section leaves out.
fn more(group: TaskGroup, count: Option<String>) -> Markup {
    html! { @if let Some(count) = count { p.more { a href=(group_url(group)) { "and " (count) " more" } } } }
}

/// Each count links to the tasks that it counts.
fn headline(all: &BatchOverview) -> Markup {
    let seen = &all.tasks;
    let counts = [
        (TaskGroup::Running, all.running_count, "running"),
        (TaskGroup::Interrupted, seen.interrupted.len(), "interrupted"),
        (TaskGroup::Waiting, all.waiting_count, "waiting"),
        (TaskGroup::Ended, all.ended_count, "ended in 24 h"),
    ];
    let is_idle = all.running_count + seen.interrupted.len() + all.waiting_count == 0;
    let counts = counts.into_iter().filter(|(_, count, _)| *count > 0);
    html! {
        @if is_idle { "No tasks running or waiting" }
        @for (index, (group, count, words)) in counts.enumerate() {
            @if is_idle || index > 0 { ", " }
            a href=(group_url(group)) { (number(count)) " " (words) }
        }
    }
}

/// The answer to the only question at two in the morning.
fn needs(
    all: &BatchOverview,
    attention: Option<usize>,
    limits: &[Limit],
    groups: &[Reason],
    missed: &[MissedRuns],
    paused: &[Pause],
) -> Markup {
    let seen = &all.tasks;
    let mut needs: Vec<String> = Vec::new();
    if seen.workers.is_empty() && all.waiting_count + seen.interrupted.len() > 0 {
        needs.push("No worker is running, so no task can start.".into());
    }
    needs.extend(
        paused.iter().map(|pause| format!("Resume {} to let its tasks start.", pause.scope)),
    );
    for worker in &seen.workers {
        needs.extend(
            worker.trouble.iter().map(|trouble| format!("A worker cannot start tasks: {trouble}.")),
        );
    }
    let stays_closed = |limit: &&Limit| limit.reason.is_some() && limit.opens_at.is_none();
    for limit in limits.iter().filter(stays_closed).filter(|_| all.waiting_count > 0) {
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

fn groups(web: &Web, seen: &Overview, limits: &[Limit], labels: &Labels) -> Vec<Reason> {
    let mut looks = LockLooks::new(web.locks.clone());
    let mut found =
        |waiting: &Waiting| [waiting.found.clone(), looks.of(&needs_of(&waiting.first))].concat();
    let found: Vec<Vec<Finding>> = seen.waiting.iter().map(&mut found).collect();
    let firsts = seen.waiting.iter().map(|waiting| &waiting.first);
    let reasons = reasons(None, firsts, found.clone());
    let mut groups: Vec<Reason> = Vec::new();
    for ((waiting, found), reason) in seen.waiting.iter().zip(&found).zip(reasons) {
        let mut group = group(waiting, found, &masked(&reason.unwrap_or_default()), limits);
        let task = &waiting.first;
        let name = labels.name(task).map_or_else(|| command_of(task), str::to_owned);
        group.some.push((task.id.clone(), name.chars().take(LONGEST).collect()));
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

fn group(waiting: &Waiting, found: &[Finding], reason: &str, limits: &[Limit]) -> Reason {
    let needs = waiting.first.required_capabilities.as_ref().map_or("", |needs| needs.0.as_str());
    let blocks = found.iter().find(|finding| finding.blocks);
    let what = blocks.map(|finding| masked(&without_advice(&finding.what))).unwrap_or_default();
    let of_limit = of_limits(used(needs), found).find(|(_, finding)| Some(*finding) == blocks);
    let is_retried = waiting.first.state() == Some(Status::RetryWait);
    let (reason, detail) = match (of_limit, blocks) {
        (Some((name, _)), _) => (format!("waiting for the limit {name}"), what),
        // Places in the queue are all the same reason.
        (None, None) => ("waiting for a free worker slot".into(), String::new()),
        (None, Some(finding)) => match finding.short.at {
            _ if finding.check == TASK => (what, String::new()),
            Some(_) if is_retried => (reason.to_owned(), String::new()),
            Some(at) => (format!("waiting until {}", short_time(at)), String::new()),
            None => (reason.to_owned(), what),
        },
    };
    let is_closed = |name: &&str| {
        limits.iter().any(|limit| limit.name == **name && limit.is_closed && !limit.is_held())
    };
    Reason {
        count: waiting.count,
        limit: of_limit.map(|(name, _)| name).filter(is_closed).map(str::to_owned),
        some: Vec::new(),
        reason,
        detail,
    }
}

/// Links to tasks.
fn named(tasks: &[(String, String)]) -> Markup {
    html! {
        @for (index, (id, name)) in tasks.iter().enumerate() {
            @if index > 0 { ", " }
            a href={ "/tasks/" (id) } { (harmless(name)) }
        }
    }
}

fn waiting(group: &Reason, reader: &Reader) -> Markup {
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
                Some(limit) if reader.may_operate() => (button("Open now", &format!("/limits/{limit}/open"), None)),
                _ => span {},
            }
        }
    }
}
