//! What runs, what waits and why, what ended last, and whether anything needs somebody.

use actix_web::web::Data;
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::{MOST_COUNTED, Overview, Waiting};
use leasehold::domain::limit::used;
use leasehold::domain::secret::masked;
use leasehold::domain::why::{Finding, TASK};
use leasehold::process::slot::Slot;
use leasehold::store::Run;
use leasehold::store::ops::{Group, count_tasks, needing_attention};
use maud::{Markup, html};

use super::{DAY, Page, Reader, answer, button, counted, length, number, plot, row};
use crate::server::Web;
use crate::server::answers::{Limit, Task};
use crate::server::problem::{Problem, without_advice};
use crate::view::harmless::harmless;
use crate::view::outputs::last_line;
use crate::view::reasons::{LockLooks, needs_of, reasons};
use crate::view::tasks::{Labels, command_of};
use crate::view::times::{now, short_time};

/// How many running and ended tasks are shown.
const MOST_RUNNING: usize = 30;
const MOST_ENDED: u32 = 6;
/// How many tasks of a group are named, and how much of each name.
const MOST_NAMED: usize = 3;
const LONGEST: usize = 60;

pub(super) async fn page(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    answer(&web, &request, async |reader| {
        Ok(Page { title: "Now".into(), main: main(&web, reader).await? })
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
    status: String,
    /// Those that are known: their ids and names.
    some: Vec<(String, String)>,
}

async fn main(web: &Web, reader: &Reader) -> Result<Markup, Problem> {
    let seen = web.queue.overview(MOST_ENDED).await?;
    let limits = web.limits().await?;
    let running = &seen.running[..seen.running.len().min(MOST_RUNNING)];
    let interrupted = &seen.interrupted[..seen.interrupted.len().min(MOST_RUNNING)];
    let labels = Labels::of(
        &web.queue,
        running
            .iter()
            .chain(interrupted)
            .chain(&seen.ended)
            .chain(seen.waiting.iter().map(|waiting| &waiting.first)),
    )
    .await?;
    let slots = Slot::paths(&web.state_dir, &web.store_id).unwrap_or_default();
    let shown = |task: &Run| {
        let last = last_line(&slots, task);
        row(&Task::of(task, &labels, None), last.as_deref(), reader)
    };
    let groups = groups(web, &seen, &limits, &labels);
    let failed = web.queue.read(count_tasks(Group::LeftSince(now() - DAY), MOST_COUNTED)).await?;
    let attention = web.queue.read(needing_attention(now() - DAY, MOST_COUNTED)).await?.len();
    let plots = web.day.plots(&web.queue).await?;
    let last = |values: &[f64]| values.last().copied().unwrap_or(0.0);
    let (ended, waited) = (last(&plots.ended), last(&plots.waited));
    let is_new = seen.running.is_empty()
        && interrupted.is_empty()
        && seen.waiting.is_empty()
        && seen.ended.is_empty();
    Ok(html! {
        div data-part="head" {
            h1 { (headline(&seen)) }
            p.soft { (needs(&seen, failed, attention, &limits, &groups)) }
        }
        @if is_new {
            section.card.first data-part="first" {
                p { "Queue a command in a terminal. It runs in that directory, also after you have closed the terminal." }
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
            @if !running.is_empty() {
                section data-part="running" {
                    h2 { "Running " span { (counted(seen.running.len(), "task")) " on " (counted(seen.workers.len(), "worker")) } }
                    div.card { @for task in running { (shown(task)) } }
                    @if seen.running.len() > running.len() { p.more { a href="/tasks?status=running" { "All that run" } } }
                }
            }
            @if !interrupted.is_empty() {
                section data-part="interrupted" {
                    h2 { "Interrupted " span { (counted(seen.interrupted.len(), "task")) } }
                    div.card { @for task in interrupted { (shown(task)) } }
                }
            }
            @if !groups.is_empty() {
                section data-part="waiting" {
                    h2 { "Waiting " span { "grouped by reason" } }
                    div.card { @for group in &groups { (waiting(group, reader)) } }
                }
            }
            @if !seen.ended.is_empty() {
                section data-part="ended" {
                    h2 { "Ended " span { "newest first" } }
                    div.card { @for task in &seen.ended { (shown(task)) } }
                    p.more { a href="/tasks" { "All tasks" } }
                }
            }
        }
    })
}

fn headline(seen: &Overview) -> String {
    let (running, waiting, ended) = (seen.running.len(), seen.waiting_count, seen.ended_count);
    if running + waiting + ended + seen.interrupted.len() == 0 {
        return "Nothing is queued".into();
    }
    let runs = match running {
        0 => "Nothing runs".into(),
        1 => "1 task runs".into(),
        count => format!("{} tasks run", number(count)),
    };
    let waits = if waiting == 1 { "waits" } else { "wait" };
    format!("{runs}, {} {waits}, {} ended in 24 h", number(waiting), number(ended))
}

/// The answer to the only question at two in the morning.
fn needs(
    seen: &Overview,
    failed: usize,
    attention: usize,
    limits: &[Limit],
    groups: &[Reason],
) -> Markup {
    let mut needs: Vec<String> = Vec::new();
    if seen.workers.is_empty() && seen.waiting_count + seen.interrupted.len() > 0 {
        needs.push("No worker runs, so nothing starts.".into());
    }
    for worker in &seen.workers {
        needs.extend(
            worker.trouble.iter().map(|trouble| format!("A worker cannot start tasks: {trouble}.")),
        );
    }
    if attention > 0 {
        let verb = if attention == 1 { "needs" } else { "need" };
        needs.push(format!("{} {verb} attention.", counted(attention, "completed task")));
    }
    let stays_closed = |limit: &&Limit| limit.reason.is_some() && limit.opens_at.is_none();
    for limit in limits.iter().filter(stays_closed).filter(|_| seen.waiting_count > 0) {
        needs.push(format!("The limit {} is closed until you open it.", limit.name));
    }
    let opening = |group: &&Reason| {
        let limit = limits.iter().find(|limit| Some(&limit.name) == group.limit.as_ref())?;
        let at = limit.opens_at?.seconds();
        Some(format!(
            "The limit {} opens at {}, and {} then.",
            limit.name,
            short_time(at),
            match group.count {
                1 => "1 task goes on".into(),
                count => format!("{} go on", counted(count, "task")),
            }
        ))
    };
    let later = groups.iter().find_map(|group| opening(&group));
    html! {
        @if failed > 0 {
            a.bad href="/tasks?status=failed" { (counted(failed, "task")) " failed since yesterday" } ". "
        }
        @if !needs.is_empty() { strong { (harmless(&needs.join(" "))) } }
        @else if failed == 0 { "Nothing needs you." }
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
        let blocks = found.iter().find(|finding| finding.blocks);
        let mut group = group(waiting, blocks, &reason.unwrap_or_default(), limits);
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
    groups.sort_by_key(|group| std::cmp::Reverse(group.count));
    groups
}

fn group(waiting: &Waiting, blocks: Option<&Finding>, reason: &str, limits: &[Limit]) -> Reason {
    let needs = waiting.first.required_capabilities.as_ref().map_or("", |needs| needs.0.as_str());
    let what = blocks.map(|finding| masked(&without_advice(&finding.what))).unwrap_or_default();
    let of_limit = blocks.filter(|finding| finding.check == "limit").and_then(|_| {
        let mut used = used(needs);
        used.find_map(|name| Some((name, what.strip_prefix(&format!("the limit {name} is "))?)))
    });
    let (reason, detail) = match (of_limit, blocks) {
        (Some((name, detail)), _) => (format!("waiting for the limit {name}"), detail.to_owned()),
        // Places in the queue are all the same reason.
        (None, None) => ("waiting for a free slot of a worker".into(), String::new()),
        (None, Some(finding)) if finding.check == TASK || finding.short.at.is_some() => {
            let reason = reason.replace("not before ", "waiting until ");
            (reason.replace("after ", "waiting for "), String::new())
        }
        (None, Some(_)) => (reason.to_owned(), what.clone()),
    };
    let is_closed =
        |name: &&str| limits.iter().any(|limit| limit.name == **name && limit.is_closed);
    Reason {
        count: waiting.count,
        limit: of_limit.map(|(name, _)| name).filter(is_closed).map(str::to_owned),
        status: waiting.first.status.clone(),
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
                @let unnamed = group.count.saturating_sub(group.some.len());
                small { (named(first)) }
                @if !more.is_empty() {
                    details #{ "after-" (first[0].0) } {
                        summary { "and " (more.len()) " more" }
                        small { (named(more)) }
                    }
                }
                @if unnamed > 0 {
                    small { "and " a href={ "/tasks?status=" (group.status) } { (number(unnamed)) " more" } }
                }
            }
            @match &group.limit {
                Some(limit) if reader.may_operate() => (button("Open now", &format!("/limits/{limit}/open"), None)),
                _ => span {},
            }
        }
    }
}
