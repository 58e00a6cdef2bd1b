//! The report: what needs attention, and the results of a period.

use actix_web::web::{Data, Query};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::{
    HeldResult, Notice, NoticeSubject, Report, ReportCounts, ReportedTask, TaskGroup, Timeline,
    WorkState,
};
use leasehold::internal::domain::markdown::prose;
use maud::{Html, html};
use serde::Deserialize;

use super::round::{self, Round};
use super::timeline::timeline;
use super::{
    Page, answer, counted, drafts, group_url, in_batches, labelled_mark, look_of_state, mark,
    with_code, work_mark,
};
use crate::server::Web;
use crate::server::api::Period;
use crate::view::harmless::{cut, harmless, one_line};

pub(super) const PATH: &str = "/report";
const PERIODS: [(Option<&str>, &str); 4] = [
    (None, "Latest"),
    (Some("12h"), "12 hours"),
    (Some("24h"), "24 hours"),
    (Some("7d"), "7 days"),
];
/// The page of the task has the whole answer.
const MAX_ANSWER: usize = 280;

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
    answer(&web, &request, async |reader| {
        let period = Period { since: since.map(str::to_owned), ..Period::default() };
        let report = web.report(&period).await?;
        let main = main(
            &report,
            &web.queue.timeline(&report).await?,
            since,
            &drafts::reminder(reader).await?,
        );
        Ok(Page { title: "Report".into(), main })
    })
    .await
}

fn main(report: &Report, night: &Timeline, since: Option<&str>, reminder: &Html) -> Html {
    let (counts, notices) = (report.counts, report.notices());
    let more = |count: usize, url: &str| {
        html! {
            @if count > 0 { p.more { a href=(url) { "and " (count) " more" } } }
        }
    };
    let results =
        |title: &str, tasks: &[&ReportedTask], omitted: usize, batched: usize, url: &str| {
            html! {
                @if !tasks.is_empty() {
                    section {
                        h2 { (title) " " span { (tasks.len() + omitted) (in_batches(batched)) } }
                        div.card { @for task in tasks { (result(task)) } }
                        (more(omitted, url))
                    }
                }
            }
        };
    // The others are among the notices.
    let batches: Vec<_> = report.batches.iter().filter(|it| it.counts.attention == 0).collect();
    let batched = |count: fn(&ReportCounts) -> usize| -> usize {
        report.batches.iter().map(|batch| count(&batch.counts)).sum()
    };
    let unfinished_batched = batched(|counts| counts.running + counts.waiting);
    let unfinished = (counts.running + counts.waiting).saturating_sub(unfinished_batched);
    let (headline, usage) = report.headline.split_once(" · ").unwrap_or((&report.headline, ""));
    html! {
        div.head {
            div {
                h1 { (headline) }
                @if !usage.is_empty() { p.soft { (harmless(usage)) } }
                @if report.attention_count() == 0 { p.soft { "Nothing needs you." } }
                (reminder)
                p #reviewed {
                    "You have seen every result that is listed here. "
                    @if let Some(branch) = report.merged_branches.first() { a href=(round::merged_url(&branch.repository, &branch.branch)) { "Take the merged work" } }
                }
            }
            @if let count @ 1.. = round::results(report).count() {
                a.button.main href=(Round::since(since).url(round::PATH)) aria-keyshortcuts="n" { "Review " (counted(count, "result")) }
            }
        }
        nav.tabs aria-label="Period" {
            @for (period, name) in PERIODS {
                a href={ (PATH) @if let Some(period) = period { "?since=" (period) } } aria-current=[(period == since).then_some("true")] { (name) }
            }
        }
        @if report.attention_count() > 0 {
            section {
                h2 { "Needs you " span { (report.attention_count()) } }
                div.card {
                    @for task in &report.attention { (result(task)) }
                    @for each in &notices { (notice(each)) }
                }
                @if let Some(words) = report.omitted_attention() { p.more { a href="/tasks" { (words) } } }
            }
        }
        @for (index, branch) in report.merged_branches.iter().enumerate() {
            section id=[(index == 0).then_some("ready")] {
                h2 { (branch.heading()) " " span { (branch.results.len()) } }
                div.card {
                    div.entry {
                        (mark(if branch.is_sound() { "completed" } else { "attention" }))
                        div { code.copy { (harmless(&branch.command())) } p.soft { (harmless(&branch.in_words())) " · " a href=(round::merged_url(&branch.repository, &branch.branch)) { "Review the merged branch" } } }
                    }
                    @for (held, task) in report.contents_of(branch) {
                        @if let Some(task) = task { (result(task)) } @else { (held_result(held)) }
                    }
                }
            }
        }
        @for group in report.result_groups() {
            @let batched = if group.state == WorkState::Done { batched(|counts| counts.done) } else { 0 };
            (results(group.title, &group.tasks, group.omitted, batched, "/tasks?status=completed"))
        }
        @if !batches.is_empty() {
            section {
                h2 { "Batches " span { (batches.len()) } }
                div.card {
                    @for batch in batches {
                        (entry(if batch.status == "failed" && !batch.has_open_failures() { "completed" } else { &batch.status }, &format!("/batches/{}", batch.id), &batch.name, html! { p.soft { (harmless(&batch.in_words())) } }))
                    }
                }
            }
        }
        (results("Cancelled", &report.cancelled_work(), report.omitted_cancelled(), batched(|counts| counts.cancelled), "/tasks?status=cancelled"))
        @if unfinished > 0 || !report.unfinished_results().is_empty() {
            section {
                h2 { "Not finished " span { (unfinished) (in_batches(unfinished_batched)) } }
                div.card {
                    @for task in report.unfinished_results() { (result(task)) }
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
        (timeline(report, night))
        @for note in report.footnotes() { p.soft { (with_code(&note)) } }
    }
}

fn task_url(id: &str) -> String {
    format!("/tasks/{id}")
}

fn entry(status: &str, url: &str, label: &str, body: Html) -> Html {
    marked_entry(mark(status), url, label, body)
}

fn marked_entry(mark: Html, url: &str, label: &str, body: Html) -> Html {
    html! { div.entry { (mark) div { a href=(url) { b { (harmless(label)) } } (body) } } }
}

fn held_result(held: &HeldResult) -> Html {
    let words = html! { " " span.soft { (held.in_words()) } };
    match held.state {
        Some(state) => {
            let mark = labelled_mark(look_of_state(state), state.as_str());
            marked_entry(mark, &task_url(&held.task), &held.name, words)
        }
        None => {
            html! { div.entry { (labelled_mark("cancelled", "not listed")) div { b { (harmless(&held.name)) } (words) } } }
        }
    }
}

/// The start of an answer. Of a question it is the last paragraphs, where the agent was told to put it.
pub(super) fn excerpt(answer: &str, is_question: bool) -> String {
    let text = prose(answer);
    if !is_question {
        return cut(&one_line(&text), MAX_ANSWER);
    }
    let mut rest = text.as_str();
    while let Some((_, later)) = rest.split_once("\n\n")
        && rest.len() > MAX_ANSWER
        && later.contains('?') == rest.contains('?')
    {
        rest = later;
    }
    [if rest.len() < text.len() { "… " } else { "" }, &rest.replace("\n\n", "\n")].concat()
}

fn result(task: &ReportedTask) -> Html {
    let facts: Vec<String> = task.facts().into_iter().filter(|fact| !fact.is_empty()).collect();
    let (output, mut problem) = (task.further_output(), task.problem());
    let is_only_asking = task.needs_reply()
        && task.red_base.is_none()
        && task.result.iter().all(|it| it.problem.is_none());
    let body = html! {
        @if let Some(title) = &task.title { " " (harmless(title)) }
        @if let Some(verb) = problem.take_if(|_| is_only_asking) { " " span.asks { (verb) } }
        " " span.facts.soft.num { (facts.join(" · ")) }
        @if let Some(command) = task.unnamed_command() { p.soft { code { (harmless(command)) } } }
        @if let Some(problem) = problem { p { (with_code(&problem)) } }
        @if !output.is_empty() { pre { (output.join("\n")) } }
        @if let Some(line) = task.old_failure() { p.soft { "Old tests: " code { (harmless(line)) } } }
        @if let Some(answer) = &task.answer { p.answer.question[task.needs_reply()] { (excerpt(answer, task.needs_reply())) } }
        @if let Some(followers) = task.followers_in_words() { p.soft { (followers) } }
        @for (command, condition) in task.advice().into_iter().filter(|(_, condition)| condition.is_some() || task.work.state == WorkState::Ready) {
            p.soft { code.copy { (harmless(&command)) } @if let Some(words) = condition { " " (words) } }
        }
        @if let Some(tree) = &task.worktree {
            p.soft {
                @if let Some(branch) = tree.branch_in_words() { code { (harmless(branch)) } " " }
                span.num.change { (tree.change_in_words()) }
            }
        }
    };
    marked_entry(work_mark(&task.work), &task_url(&task.id), &task.label, body)
}

fn notice(notice: &Notice) -> Html {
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
