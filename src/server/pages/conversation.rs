//! The turns of a conversation on the page of a task: each prompt, its answer, and the result of its check.

use leasehold::client::WorkReason;
use leasehold::client::{CheckResult, Turn};
use leasehold::domain::describe::quoted;
use maud::{Markup, html};

use super::{mark, markdown, with_code, words};
use crate::server::answers::Task;
use crate::view::harmless::{Terminal, harmless};
use crate::view::times::short_time;

/// A prompt with more bytes or lines starts collapsed.
const LONG_PROMPT: (usize, usize) = (600, 8);

/// The part exists while it is empty, so that a refresh can fill it.
pub(super) fn conversation(task: &Task, turns: &[Turn]) -> Markup {
    let has_words = turns.iter().any(|turn| turn.prompt.is_some() || turn.task.answer.is_some());
    let is_shown = has_words || turns.iter().any(|turn| turn.check.is_some());
    html! {
        section.card.result data-part="result" aria-label="Conversation" hidden[!is_shown] {
            @for turn in turns.iter().filter(|_| is_shown) {
                div.turn {
                    (prompt(task, turn))
                    @if has_words { (answer(task, turn)) }
                    (check(turn))
                }
            }
        }
    }
}

fn prompt(task: &Task, turn: &Turn) -> Markup {
    let Some(prompt) = &turn.prompt else { return html! {} };
    let text = Terminal::default().plain(prompt.trim().as_bytes());
    let is_long = text.len() > LONG_PROMPT.0 || text.lines().count() > LONG_PROMPT.1;
    let title = match (turn.is_repair, &turn.task.reply_to) {
        (true, _) => "Merge queue",
        (_, Some(_)) => "Reply",
        _ => "Prompt",
    };
    html! {
        div.prompt {
            p.who {
                b { (title) } " " (short_time(turn.submitted_at))
                @if turn.task.id != task.id { " · " a href={ "/tasks/" (turn.task.id) "#output" } { "its output" } }
            }
            @if is_long || turn.is_repair {
                details id={ "prompt-" (turn.task.id) } { summary { (text.lines().next().unwrap_or_default()) } p.answer { (text) } }
            } @else { p.answer { (text) } }
        }
    }
}

fn answer(page: &Task, Turn { task, has_ended, .. }: &Turn) -> Markup {
    let [duration, cost, _] = task.facts();
    // A turn shows how it has ended itself. The heading has the state of the whole work.
    let status = match task.work.reason {
        _ if task.needs_reply() => "question",
        WorkReason::Doubt => "attention",
        _ => &task.status,
    };
    let state = if task.needs_reply() { task.problem() } else { None };
    let facts = [state.unwrap_or_else(|| words(&task.status).into()), duration, cost];
    let facts: Vec<String> = facts.into_iter().filter(|fact| !fact.is_empty()).collect();
    let is_explained = task.needs_reply() || task.check == Some(CheckResult::Failed);
    html! {
        p.who { (mark(status)) b { (harmless(&page.kind)) } " " span.num { (facts.join(" · ")) } }
        @if let Some(answer) = &task.answer { (markdown::rendered(answer)) }
        @if let Some(problem) = task.problem().filter(|_| *has_ended && !is_explained) { p.cut { (with_code(&problem)) } }
        @else if !task.denied_tools.is_empty() { p.cut { "denied: " (harmless(&task.denied_tools.join(", "))) } }
    }
}

fn check(Turn { task, check, has_ended, .. }: &Turn) -> Markup {
    let command = check.as_deref().map(|argv| match argv {
        [_, option, line] if option == "-c" => line.clone(),
        argv => argv.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" "),
    });
    let (class, verdict) = match (task.check, &command) {
        _ if !has_ended => ("soft", "Check pending"),
        (Some(CheckResult::Passed), _) => ("plus", "Check passed"),
        (Some(_), _) => ("minus", "Check failed"),
        (None, Some(_)) => ("soft", "Check not completed"),
        (None, None) => ("soft", "No check"),
    };
    let has_failed = *has_ended && task.check == Some(CheckResult::Failed);
    html! {
        @if *has_ended || command.is_some() {
            p.check { b class=(class) { (verdict) } @if let Some(command) = command { " " code { (harmless(&command)) } } }
        }
        @if has_failed && !task.output.is_empty() { pre { (task.output.join("\n")) } }
        @else if let Some(reason) = task.reason.as_ref().filter(|_| has_failed && !task.needs_reply()) { p.soft { (harmless(reason)) } }
    }
}
