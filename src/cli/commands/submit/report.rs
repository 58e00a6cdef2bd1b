//! Reports on many tasks: ids on standard output, and refusals on standard error.

use std::fmt;

use leasehold::client::NewTaskRefusal;
use leasehold::internal::domain::kinds::{ACTION_KINDS, COMMAND};
use leasehold::internal::domain::nearest::nearest;
use leasehold::internal::domain::notation::abridged;
use leasehold::internal::domain::task::SubmitRefusal;
use serde::Serialize;

use crate::cli::args::agent_kinds::OTHER_AGENTS;
use crate::cli::config;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::{line, out};
use crate::view::harmless::harmless_json;

/// How many lines in a row that are not JSON are reported one by one. A CSV would otherwise fill the screen.
const MAX_OTHER_FORMAT: u64 = 3;
const FORMAT: &str = r#"--from reads one JSON object per line, such as {"command": ["echo", "hello"]}, or a JSON array of them"#;

/// Where a task stands in the input.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(crate) struct Position {
    pub line: u64,
    /// Its number in an array, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}", self.line)?;
        self.item.map_or(Ok(()), |item| write!(f, ", item {item}"))
    }
}

/// Why the task of a line is not stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Refused {
    /// A stable name, for programs.
    pub code: &'static str,
    pub reason: String,
    /// Whether the line does not even begin like JSON.
    pub is_other_format: bool,
}

impl Refused {
    pub(crate) fn new(code: &'static str, reason: impl ToString) -> Refused {
        Refused { code, reason: abridged(&reason.to_string()), is_other_format: false }
    }

    /// The reason for a valid task of a batch in which another task is refused.
    pub(crate) fn withheld() -> Refused {
        Refused::new("batch_refused", "not queued, because another task was rejected")
    }
}

impl From<NewTaskRefusal> for Refused {
    fn from(refusal: NewTaskRefusal) -> Refused {
        match refusal {
            NewTaskRefusal::Task(refusal) => Refused::new(refusal.check(), explained(&refusal)),
            other => Refused::new(other.code(), other),
        }
    }
}

#[derive(Serialize)]
struct Stored<'a> {
    #[serde(flatten)]
    position: Position,
    id: &'a str,
}

#[derive(Serialize)]
struct NotStored<'a> {
    #[serde(flatten)]
    position: Position,
    error: &'a str,
    code: &'a str,
}

#[derive(Debug)]
pub(crate) struct Report {
    as_json: bool,
    /// The name of the file and a colon. Empty for standard input.
    prefix: String,
    /// Output that has not been written yet.
    text: String,
    pub(super) stored: usize,
    refused: usize,
    /// How many lines in a row, up to now, are not JSON.
    other_format: u64,
    needs_format: bool,
}

impl Report {
    pub(crate) fn new(source: &str, as_json: bool) -> Report {
        Report {
            as_json,
            prefix: if source == "-" { String::new() } else { format!("{source}: ") },
            other_format: 0,
            needs_format: false,
            text: String::new(),
            stored: 0,
            refused: 0,
        }
    }

    /// Reports the id of a stored task, or why the task of a line is not stored.
    pub(crate) fn answer(&mut self, position: Position, answer: &Result<String, Refused>) {
        match answer {
            Err(refused) if refused.is_other_format => self.other_format += 1,
            _ => self.report_omitted(),
        }
        match answer {
            Ok(id) => {
                self.stored += 1;
                match self.as_json {
                    true => self.json(&Stored { position, id }),
                    false => self.text.extend([id.as_str(), "\n"]),
                }
            }
            Err(refused) => {
                if *refused != Refused::withheld() {
                    self.refused += 1;
                    self.needs_format |= refused.is_other_format;
                    if self.other_format <= MAX_OTHER_FORMAT {
                        self.say(&format!("{position}: {}", refused.reason));
                    }
                }
                if self.as_json {
                    self.json(&NotStored { position, error: &refused.reason, code: refused.code });
                }
            }
        }
    }

    fn report_omitted(&mut self) {
        match std::mem::take(&mut self.other_format).saturating_sub(MAX_OTHER_FORMAT) {
            0 => {}
            1 => self.say("the next line is not JSON either"),
            lines => self.say(&format!("the next {lines} lines are not JSON either")),
        }
    }

    fn say(&self, message: &str) {
        failure::say(&format!("{}{message}", self.prefix));
    }

    fn json(&mut self, line: &impl Serialize) {
        // Numbers and strings always serialize.
        let json = serde_json::to_string(line).unwrap_or_default();
        self.text.extend([harmless_json(&json).as_str(), "\n"]);
    }

    /// Writes the collected answers.
    pub(crate) fn write(&mut self) -> Result<(), Failure> {
        let text = std::mem::take(&mut self.text);
        let _erased = out::is_terminal().then(line::erase);
        out::write(&text).map_err(|error| {
            Failure::Refused(format!(
                "tasks were queued, but their ids cannot be written: {error}; nothing after them was submitted"
            ))
        })
    }

    /// Writes the remaining answers, and fails if a task was refused.
    pub(crate) fn end(mut self) -> Result<(), Failure> {
        self.report_omitted();
        self.write()?;
        let summary = match (self.refused, self.stored) {
            // An empty pipe is normal for a script that found no work.
            (0, 0) if !self.prefix.is_empty() => {
                self.say("the file has no tasks; nothing was queued");
                return Ok(());
            }
            (0, _) => return Ok(()),
            (1, 0) => "1 task rejected; nothing was queued".into(),
            (refused, 0) => format!("{refused} tasks rejected; nothing was queued"),
            (refused, 1) => {
                format!("{refused} of {} tasks rejected; the other was queued", refused + 1)
            }
            (refused, stored) => {
                format!("{refused} of {} tasks rejected; the others were queued", refused + stored)
            }
        };
        Err(Failure::Refused(match self.needs_format {
            true => format!("{summary}; {FORMAT}"),
            false => summary,
        }))
    }
}

/// Says what an unknown kind may mean.
pub(super) fn explained(refusal: &SubmitRefusal) -> String {
    let SubmitRefusal::ActionKind { given, .. } = refusal else { return refusal.to_string() };
    let kind = given.trim_matches('\'');
    if std::path::Path::new(kind).is_file() {
        return format!("{kind:?} is a file: submit its tasks with --from {kind}");
    }
    let own = config::kinds();
    let own = own.iter().map(|kind| kind.name.as_str());
    match nearest(kind, ACTION_KINDS.into_iter().chain([COMMAND]).chain(own)) {
        Some(near) => format!("there is no kind {kind}: did you mean {near}?"),
        None => format!(
            "{refusal}; define a custom kind as [kind.{kind}] in the configuration file; {OTHER_AGENTS}"
        ),
    }
}
