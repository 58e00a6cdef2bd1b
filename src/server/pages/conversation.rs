//! The turns of a conversation on the page of a task: each prompt and its answer, and the checks of earlier turns.

use leasehold::client::{CheckResult, Turn, WorkReason};
use maud::{Html, html};

use super::report::excerpt;
use super::{evidence, mark, markdown, with_code, words};
use crate::server::answers::Task;
use crate::view::harmless::{Terminal, harmless};
use crate::view::times::short_time;

/// The most text that starts unfolded.
struct Room {
    bytes: usize,
    lines: usize,
}

const PROMPT: Room = Room { bytes: 600, lines: 8 };
const ANSWER_ABOVE_DIFF: Room = Room { bytes: 280, lines: 4 };

impl Room {
    fn holds(&self, text: &str) -> bool {
        text.len() <= self.bytes && text.lines().count() <= self.lines
    }
}

pub(super) struct Conversation<'a> {
    /// The task of the page.
    pub page: &'a Task,
    pub turns: &'a [Turn],
    /// What the head of the page has said, and is not repeated.
    pub said: &'a str,
    /// If so, only the start of the last answer is unfolded, so that the diff is on the first screen.
    pub is_above_diff: bool,
}

impl Conversation<'_> {
    /// The part exists while it is empty, so that a refresh can fill it.
    pub(super) fn render(&self) -> Html {
        let has_words = self.turns.iter().any(|it| it.prompt.is_some() || it.task.answer.is_some());
        html! {
            section.card.result data-part="result" aria-label="Conversation" hidden[!has_words] {
                @if let Some((last, earlier)) = self.turns.split_last().filter(|_| has_words) {
                    @if self.is_above_diff {
                        details #earlier.earlier {
                            summary { @if earlier.is_empty() { "Prompt" } @else { "All " (self.turns.len()) " turns of the conversation" } }
                            (self.earlier(earlier))
                            div.turn { (self.prompt(last)) }
                        }
                        div.turn { (self.answer(last, Some(&ANSWER_ABOVE_DIFF))) }
                    } @else {
                        (self.earlier(earlier))
                        div.turn { (self.prompt(last)) (self.answer(last, None)) }
                    }
                }
            }
        }
    }

    fn earlier(&self, turns: &[Turn]) -> Html {
        html! { @for turn in turns { div.turn { (self.prompt(turn)) (self.answer(turn, None)) (evidence::check(turn)) } } }
    }

    fn prompt(&self, turn: &Turn) -> Html {
        let Some(prompt) = &turn.prompt else { return html! {} };
        let text = Terminal::default().plain(prompt.trim().as_bytes());
        html! {
            div.prompt {
                p.who {
                    b { (title_of(turn)) } " " (short_time(turn.submitted_at))
                    @if turn.task.id != self.page.id { " · " a href={ "/tasks/" (turn.task.id) "#output" } { "its output" } }
                }
                @if turn.is_repair || !PROMPT.holds(&text) {
                    details id={ "prompt-" (turn.task.id) } { summary { (text.lines().next().unwrap_or_default()) } p.answer { (text) } }
                } @else { p.answer { (text) } }
            }
        }
    }

    fn answer(&self, Turn { task, has_ended, .. }: &Turn, room: Option<&Room>) -> Html {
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
            p.who { (mark(status)) b { (harmless(&self.page.kind)) } " " span.num { (facts.join(" · ")) } }
            @match &task.answer {
                Some(answer) if room.is_some_and(|room| !room.holds(answer)) => {
                    details.long id={ "answer-" (task.id) } {
                        summary { span.answer.question[task.needs_reply()] { (excerpt(answer, task.needs_reply())) } " " span.toggle { "Whole answer" } }
                        (markdown::rendered(answer))
                    }
                },
                Some(answer) => (markdown::rendered(answer)),
                None => {},
            }
            @if let Some(problem) = task.problem().filter(|_| *has_ended && !is_explained) {
                @if !self.said.contains(&problem) { p.cut { (with_code(&problem)) } }
            } @else if !task.denied_tools.is_empty() { p.cut { "denied: " (harmless(&task.denied_tools.join(", "))) } }
        }
    }
}

fn title_of(turn: &Turn) -> &'static str {
    if turn.is_repair {
        "Merge queue"
    } else if turn.task.reply_to.is_some() {
        "Reply"
    } else {
        "Prompt"
    }
}
