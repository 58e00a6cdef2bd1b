//! Splits output into lines and translates them, in bounded memory.

use std::sync::LazyLock;

use regex_lite::Regex;
use serde_json::Value;

use super::event::Event;
use super::{AGENTS, Agent, regex};

/// A longer line is skipped.
const MAX_LINE: usize = 8 << 20;
/// So is a line with more JSON values. Parsed, a small object takes a hundred times its length.
const MAX_VALUES: usize = 20_000;

/// The unfinished line of one output.
#[derive(Debug, Default)]
pub(super) struct Lines {
    pending: Vec<u8>,
    is_skipping: bool,
}

impl Lines {
    /// Calls `each` with every line that these bytes complete.
    pub fn push(&mut self, bytes: &[u8], mut each: impl FnMut(&str)) {
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            if self.pending.len() + part.len() > MAX_LINE {
                self.skip();
            }
            if !self.is_skipping {
                self.pending.extend_from_slice(part);
            }
            if part.ends_with(b"\n") {
                self.flush(&mut each);
            }
        }
    }

    /// Ends the current line.
    pub fn flush(&mut self, mut each: impl FnMut(&str)) {
        let Lines { pending, .. } = std::mem::take(self);
        if !pending.is_empty() {
            each(String::from_utf8_lossy(&pending).trim_start_matches('\u{feff}').trim_end());
        }
    }

    /// Drops the current line, up to its end.
    pub fn skip(&mut self) {
        *self = Lines { pending: Vec::new(), is_skipping: true };
    }

    pub fn is_skipping(&self) -> bool {
        self.is_skipping
    }

    pub fn pending(&self) -> usize {
        self.pending.len()
    }
}

/// The agents that may have written an output.
pub(super) fn candidates(agent: Option<&'static Agent>) -> impl Iterator<Item = &'static Agent> {
    AGENTS.iter().copied().filter(move |other| agent.is_none_or(|agent| agent.name == other.name))
}

/// Translates a line. Unknown and malformed events give nothing, and plain text gives `None`.
pub(super) fn events(agent: Option<&'static Agent>, line: &str) -> Option<Vec<Event>> {
    // Claude Code 2.1.74 wrote this event into the middle of another one.
    const INTERLEAVED: &str = "{\"type\":\"rate_limit_event\"";
    if !line.starts_with('{') || !line.contains("\"type\"") {
        let mut noise = candidates(agent).flat_map(|agent| agent.noise);
        return noise.any(|noise| line.contains(noise)).then(Vec::new);
    }
    let value = json(line).or_else(|| json(&line[line.find(INTERLEAVED)?..]));
    let events = value.and_then(|value| candidates(agent).find_map(|agent| (agent.parse)(&value)));
    Some(events.unwrap_or_default())
}

/// Whether a line only shows that an agent is alive.
pub(crate) fn is_heartbeat(line: &str) -> bool {
    events(None, line).is_some_and(|events| events == [Event::Heartbeat])
}

/// Whether a plain line is what the common argument parsers print for a wrong command line.
pub(super) fn is_usage_error(line: &str) -> bool {
    static USAGE: LazyLock<Regex> = LazyLock::new(|| {
        regex(concat!(
            r"(?i)^\s*usage: |--help\b|requires (an argument|--)",
            r"|\b(unknown|unrecognized|unexpected|invalid|illegal|no such|missing( required)?|too many)",
            r" (option|flag|argument|command|subcommand)s?\b",
        ))
    });
    USAGE.is_match(line)
}

fn json(line: &str) -> Option<Value> {
    // JavaScript can cut a string between the halves of a character, and then escapes the half that is left.
    static SURROGATE: LazyLock<Regex> = LazyLock::new(|| regex(r"\\ud[89a-f][0-9a-f]{2}"));
    if line.len() > MAX_VALUES && count_values(line) > MAX_VALUES {
        return None;
    }
    let parse = |text: &str| serde_json::Deserializer::from_str(text).into_iter().next()?.ok();
    parse(line).or_else(|| {
        line.contains(r"\ud").then(|| parse(&SURROGATE.replace_all(line, r"\ufffd")))?
    })
}

fn count_values(json: &str) -> usize {
    let (mut count, mut is_in_string, mut bytes) = (0, false, json.bytes());
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => drop(bytes.next()),
            b'"' => is_in_string = !is_in_string,
            b',' | b'[' | b'{' if !is_in_string => count += 1,
            _ => {}
        }
    }
    count
}
