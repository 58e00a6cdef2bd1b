//! The report: what needs attention, and the results of a period.

use actix_web::web::{Data, Query};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::{Notice, NoticeSubject, Report, ReportedTask, TaskGroup};
use maud::{Markup, html};
use serde::Deserialize;

use super::{Page, answer, group_url, mark, with_code};
use crate::server::Web;
use crate::server::api::Period;
use crate::view::harmless::{Terminal, cut, harmless};

pub(super) const PATH: &str = "/report";
const PERIODS: [(Option<&str>, &str); 4] = [
    (None, "Latest"),
    (Some("12h"), "12 hours"),
    (Some("24h"), "24 hours"),
    (Some("7d"), "7 days"),
];
/// The page of the task has the whole answer.
const MAX_ANSWER: usize = 600;

#[derive(Debug, Deserialize)]
pub(super) struct Wanted {
    since: Option<String>,
}

pub(super) async fn page(
    web: Data<Web>,
    request: HttpRequest,
    wanted: Query<Wanted>,
) -> HttpResponse {
    let since = wanted.since.as_deref().filter(|since| !since.is_empty());
    answer(&web, &request, async |_| {
        let period = Period { since: since.map(str::to_owned), ..Period::default() };
        Ok(Page { title: "Report".into(), main: main(&web.report(&period).await?, since) })
    })
    .await
}

fn main(report: &Report, since: Option<&str>) -> Markup {
    let (counts, notices) = (report.counts, report.notices());
    let more = |count: usize, url: &str| {
        html! {
            @if count > 0 { p.more { a href=(url) { "and " (count) " more" } } }
        }
    };
    let results = |title: &str, tasks: &[ReportedTask], omitted: usize, url: &str| {
        let tasks = report.unmerged(tasks);
        html! {
            @if !tasks.is_empty() {
                section {
                    h2 { (title) " " span { (tasks.len() + omitted) } }
                    div.card { @for task in tasks { (result(task)) } }
                    (more(omitted, url))
                }
            }
        }
    };
    // The others are among the notices.
    let batches: Vec<_> = report.batches.iter().filter(|it| it.counts.attention == 0).collect();
    let batched = report.batches.iter().map(|batch| batch.counts.running + batch.counts.waiting);
    let unfinished = (counts.running + counts.waiting).saturating_sub(batched.sum());
    html! {
        div {
            h1 { (report.headline) }
            @if report.attention_count() == 0 { p.soft { "Nothing needs your attention." } }
        }
        nav.tabs aria-label="Period" {
            @for (period, name) in PERIODS {
                a href={ (PATH) @if let Some(period) = period { "?since=" (period) } } aria-current=[(period == since).then_some("true")] { (name) }
            }
        }
        @if report.attention_count() > 0 {
            section {
                h2 { "Needs attention " span { (report.attention_count()) } }
                div.card {
                    @for task in &report.attention { (result(task)) }
                    @for each in &notices { (notice(each)) }
                }
                @if let Some(words) = report.omitted_attention() { p.more { a href="/tasks" { (words) } } }
            }
        }
        @for branch in &report.merged_branches {
            section {
                h2 { "Ready " span { (branch.task_ids.len()) } }
                div.card {
                    div.entry {
                        (mark(if branch.is_sound() { "completed" } else { "attention" }))
                        div { code { (harmless(&branch.command())) } p.soft { (harmless(&branch.in_words())) } }
                    }
                    @for task in report.tasks_of(branch) { (result(task)) }
                }
            }
        }
        @if !batches.is_empty() {
            section {
                h2 { "Batches " span { (batches.len()) } }
                div.card {
                    @for batch in batches {
                        (entry(&batch.status, &format!("/batches/{}", batch.id), &batch.name, html! { p.soft { (harmless(&batch.in_words())) } }))
                    }
                }
            }
        }
        (results("Done", &report.done, report.omitted_done(), "/tasks?status=completed"))
        (results("Still open", &report.still_open, report.omitted_open(), "/tasks?status=completed"))
        (results("Cancelled", &report.cancelled, report.omitted_cancelled(), "/tasks?status=cancelled"))
        @if unfinished > 0 {
            section {
                h2 { "Not finished " span { (unfinished) } }
                div.card {
                    @for task in &report.running {
                        (entry("running", &task_url(&task.id), &task.label, html! { p.soft { (task.in_words()) } }))
                    }
                    @for tasks in &report.waiting {
                        (entry("queued", &task_url(&tasks.task_id), &tasks.label, html! { p.soft { (harmless(&tasks.in_words())) } }))
                    }
                }
                (more(report.omitted_unfinished(), &group_url(TaskGroup::Waiting)))
            }
        }
        @for note in report.footnotes() { p.soft { (note.replace('`', "")) } }
    }
}

fn task_url(id: &str) -> String {
    format!("/tasks/{id}")
}

fn entry(status: &str, url: &str, label: &str, body: Markup) -> Markup {
    html! { div.entry { (mark(status)) div { a href=(url) { b { (harmless(label)) } } (body) } } }
}

fn result(task: &ReportedTask) -> Markup {
    let status = if task.needs_reply() {
        "question"
    } else if task.status == "completed" && task.problem().is_some() {
        "attention"
    } else {
        &task.status
    };
    let facts: Vec<String> = task.facts().into_iter().filter(|fact| !fact.is_empty()).collect();
    let output = task.further_output();
    let body = html! {
        " " span.soft.num { (facts.join(" · ")) }
        @if let Some(command) = task.unnamed_command() { p.soft { code { (harmless(command)) } } }
        @if let Some(problem) = task.problem() { p { (harmless(&problem)) } }
        @if !output.is_empty() { pre { (output.join("\n")) } }
        @if let Some(answer) = &task.answer {
            p.answer { (cut(&Terminal::default().plain(answer.trim().as_bytes()), if task.needs_reply() { usize::MAX } else { MAX_ANSWER })) }
        }
        @if let Some(tree) = &task.worktree {
            p.soft {
                @if let Some(branch) = &tree.branch { code { (harmless(branch)) } " " }
                span.num.change { (tree.change_in_words()) }
            }
        }
    };
    entry(status, &task_url(&task.id), &task.label, body)
}

fn notice(notice: &Notice) -> Markup {
    let url = match &notice.subject {
        NoticeSubject::Task(id) => task_url(id),
        NoticeSubject::Batch(id) => format!("/batches/{id}"),
        NoticeSubject::Gpu => "/workers".into(),
        NoticeSubject::Limit => "/limits".into(),
        NoticeSubject::Schedule => "/schedules".into(),
        _ => "/".into(),
    };
    entry("attention", &url, &notice.label, html! { p { (with_code(&notice.text)) } })
}
