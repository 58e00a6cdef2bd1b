//! What speaks for a result: its check, and what its tests prove.

use leasehold::client::{CheckResult, Turn, WorkSummary};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::outdated_check;
use maud::{Html, html};

use crate::view::harmless::harmless;

/// The card for the last turn, without the findings that the head of the page has `said`. The part exists while it is empty, so
/// that a refresh can fill it.
pub(super) fn card(work: &WorkSummary, turns: &[Turn], said: &str) -> Html {
    let mut findings = work.evidence.as_ref().map(|it| it.findings()).unwrap_or_default();
    findings.retain(|finding| !said.contains(finding));
    let output = work.evidence.iter().flat_map(|it| &it.old_output);
    let output = Vec::from_iter(output.map(|line| harmless(&line.replace('\t', "  "))));
    // Only of an agent is the lack of a check worth a word.
    let last = turns.last().filter(|it| it.check.is_some() || it.has_ended && it.prompt.is_some());
    let outdated = outdated_check(work).filter(|_| last.is_some_and(|it| it.check.is_some()));
    html! {
        section.card.evidence data-part="evidence" aria-label="Evidence" hidden[findings.is_empty() && last.is_none()] {
            @if let Some(last) = last { (check(last)) }
            @if let Some(words) = outdated { p { b { (capitalized(words)) } } }
            @if let Some((first, rest)) = findings.split_first() {
                h2.marked[work.evidence.as_ref().is_some_and(|it| it.is_marked())] { (harmless(&capitalized(first))) }
                @for finding in rest { p.soft { (harmless(&capitalized(finding))) } }
            }
            @if !output.is_empty() {
                details #old-tests {
                    summary {
                        "The old tests fail"
                        @if let Some(line) = work.evidence.as_ref().and_then(|it| it.old_failure.as_ref()) { ": " code { (harmless(line)) } }
                    }
                    pre { (output.join("\n")) }
                }
            }
        }
    }
}

fn capitalized(words: &str) -> String {
    let mut letters = words.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// The result of the check of a turn, with the output of a failure.
pub(super) fn check(Turn { task, check, has_ended, .. }: &Turn) -> Html {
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
        @if has_failed && !task.output.is_empty() {
            pre tabindex="0" role="group" aria-label="Output of the check" data-scroll { (task.output.join("\n")) }
        } @else if let Some(reason) = task.reason.as_ref().filter(|_| has_failed && !task.needs_reply()) { p.soft { (harmless(reason)) } }
    }
}
