//! What an unattended agent is told, and how its answer names the outcome.

use std::sync::LazyLock;

use regex_lite::Regex;

use super::{Briefing, regex};
use crate::domain::agent_options::Access;
use crate::domain::agent_outcome::AgentOutcome;
use crate::domain::isolation::Isolation;
use crate::domain::network::Network;

const UNATTENDED: &str = "You are running unattended, as a queued task. Nobody is watching, so nobody can answer or approve \
                          anything before you end. Make reasonable assumptions, and state them.";
const SUBJECT: &str = "If you are done, begin your final message with the line `COMMIT SUBJECT: ` and at most 72 characters \
                       that describe your whole change. The rest of the message becomes the body of the commit.";
const ENDING: &str = "End your final message with a line of its own: `OUTCOME: done` if you did what was asked, \
                      `OUTCOME: question` if you cannot continue without an answer, or `OUTCOME: blocked` if you could not do it. \
                      Put the question or the obstacle just before that line. The user can reply later, in this session. \
                      If a hook makes you continue after that message, end by repeating the whole message, brought up to date.";

impl Briefing {
    /// Nothing for a task without an access level, which gets only its prompt.
    pub(super) fn instruction(&self) -> Option<String> {
        let mut parts = vec![UNATTENDED.to_owned()];
        if self.options.access? >= Access::Edit {
            if self.has_worktree {
                parts.push("You are in a git worktree, whose changes are committed for you. Create no other worktree, and no links to files outside it.".into());
                parts.push(SUBJECT.into());
            }
            if self.is_prepared {
                parts.push("It has the dependencies of the user's checkout. Reinstalling them, as `npm ci` and `uv sync` do, fails without the network.".into());
            }
            parts.push(
                "Never use `git stash`: the stash is the user's. Leave no server running.".into(),
            );
        }
        Some(
            parts
                .into_iter()
                .chain(self.conditions())
                .chain([ENDING.into()])
                .collect::<Vec<_>>()
                .join(" "),
        )
    }

    /// The part of the instruction that a reply can change.
    pub(super) fn conditions(&self) -> Vec<String> {
        let network = match &self.network {
            Network::Off => None,
            Network::Any => Some("the network".to_owned()),
            Network::Hosts(hosts) => Some(format!("only {}", hosts.join(", "))),
        };
        let network = network.map(|reach| {
            format!("Your commands can reach {reach}. Install any dependency that this branch adds, also if you did so in an earlier turn.")
        });
        let check = self.check.iter().map(|check| {
            let place = match self.isolation {
                Isolation::Off | Isolation::Files => "",
                Isolation::Full => ", without the network",
                Isolation::Strict => ", without the network, and without the user's files and variables unless they were named for it",
            };
            format!("After you end, this check must pass{place}: `{check}`. Do not remove or skip tests, or weaken the check, to make it pass.")
        });
        check.chain(network).collect()
    }
}

/// Finds the outcome in an answer, and returns it with the rest of the answer. The last one counts.
pub(super) fn declared(answer: &str) -> Option<(AgentOutcome, String)> {
    // Models decorate the line, put their reason behind it, or append it to their last sentence.
    static MARKER: LazyLock<Regex> = LazyLock::new(|| {
        regex(concat!(
            r#"(?m)^[-*_`# \t]*(?i:outcome)[*_` ]*[:\r\n][*_`"\s]*((?i:done|question|blocked))[*_`".!]*(?:[ \t\r]*$| *[-–—:,.] *)"#,
            r#"|^[-*_`# \t]*OUTCOME[*_` ]*:[*_`" ]*(question|blocked)\b[*_`" ]*"#,
            r"| [*_]*OUTCOME: (done|question|blocked)[*_.\s]*\z",
        ))
    });
    let found = MARKER.captures_iter(answer).last()?;
    let outcome =
        AgentOutcome::parse(&found.iter().skip(1).flatten().next()?.as_str().to_lowercase())?;
    let marker = found.get(0)?;
    Some((outcome, [&answer[..marker.start()], &answer[marker.end()..]].concat().trim().into()))
}

/// Splits an answer into the commit subject that it proposes, and the rest.
pub(crate) fn without_subject(answer: &str) -> (Option<String>, String) {
    static LINE: LazyLock<Regex> =
        LazyLock::new(|| regex(r"(?m)^[-*_`# \t]*(?i:commit subject)[*_` ]*:(?:[*_]+|` )?(.*)\n?"));
    let Some(found) = LINE.captures(answer) else { return (None, answer.into()) };
    let line = found[1].trim().trim_end_matches("**");
    let quoted = ['`', '"'].into_iter().find_map(|quote| {
        Some(line.trim_start_matches(quote).strip_suffix(quote)?)
            .filter(|inner| !inner.contains(quote))
    });
    let subject = Some(quoted.unwrap_or(line).to_owned()).filter(|subject| !subject.is_empty());
    let rest = Some(LINE.replace(answer, "").trim().to_owned()).filter(|rest| !rest.is_empty());
    (subject.clone(), rest.or(subject).unwrap_or_default())
}

/// An outcome that the instruction does not offer, such as `failed` or `partial`.
pub(super) fn unknown_outcome(answer: &str) -> Option<&str> {
    static MARKER: LazyLock<Regex> =
        LazyLock::new(|| regex(r"(?m)^[-*_`# \t]*OUTCOME[*_` ]*:[*_` ]*([^\r\n*`]{1,60})"));
    let named = MARKER.captures_iter(answer).last()?.get(1)?.as_str().trim();
    declared(answer).is_none().then_some(named)
}

/// Whether a message names any outcome.
pub(super) fn names_outcome(message: &str) -> bool {
    // Most messages lack the word, and the patterns are slow on long texts.
    let has_word = message.as_bytes().windows(7).any(|word| word.eq_ignore_ascii_case(b"outcome"));
    has_word && (declared(message).is_some() || unknown_outcome(message).is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_subject_is_found_as_models_write_it() {
        for (line, expected) in [
            ("COMMIT SUBJECT: Add `--json`", "Add `--json`"),
            ("**Commit subject:** `Add it`\r", "Add it"),
            ("`COMMIT SUBJECT: Add it`", "Add it"),
            ("**COMMIT SUBJECT: Add it**", "Add it"),
        ] {
            assert_eq!(
                without_subject(&format!("{line}\n\nDone.")),
                (Some(expected.into()), "Done.".into())
            );
        }
        assert_eq!(without_subject("Subject: Hello\n"), (None, "Subject: Hello\n".into()));
    }

    #[test]
    fn the_outcome_is_found_as_models_write_it() {
        for (answer, expected) in [
            ("Fixed.\n\nOUTCOME: done\n", "done Fixed."),
            ("Which one?\r\n**Outcome:** Question.\r\n", "question Which one?"),
            ("`OUTCOME: blocked` — no key", "blocked no key"),
            ("No key.\n## Outcome\nblocked", "blocked No key."),
            ("OUTCOME: blocked (no key)", "blocked (no key)"),
            ("OUTCOME: question\nWhich one?", "question Which one?"),
            ("Which one? OUTCOME: question", "question Which one?"),
            ("OUTCOME: blocked\nOUTCOME: done", "done OUTCOME: blocked"),
            ("Outcome: blocked requests now get a 403.", ""),
            ("I was not blocked, and have no question.", ""),
            (ENDING, ""),
        ] {
            let found = declared(answer).map(|(outcome, rest)| format!("{outcome} {rest}"));
            assert_eq!(found.unwrap_or_default(), expected, "{answer}");
        }
    }
}
