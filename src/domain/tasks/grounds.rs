//! Why a task got its status, as data. It is stored in the evidence of the transition, beside the summary that words it.
//!
//! Decide from this, never from the summary. `stored_text` reads the rows that lack it.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::diagnosis::{CheckProgress, Diagnosis};
use super::out_of_memory::OutOfMemory;
use super::reason::Reason;
use crate::domain::scheduling::outage::Outage;
use crate::domain::text::json::{self, Map, Value};
use crate::domain::text::secret::masked;
use crate::domain::work::evidence::TestEvidence;

/// The field of a piece of evidence that holds the grounds, and its kind if it has nothing else.
const FIELD: &str = "leasehold_grounds";

/// What a reason code leaves open.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Grounds {
    /// Why a completed task needs attention. Nothing looks inside an item.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub attention: Vec<String>,
    /// Whether it is a reply that has changed no file. That is no doubt about the earlier result.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub changed_nothing: bool,
    /// How it has missed its completion contract.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unmet: Option<Unmet>,
    /// Whether its agent is not paid for another attempt, whatever its retry policy.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_final: bool,
    /// Whether that is because its check does not start.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_hopeless: bool,
    /// Whether that is because a further attempt has changed no file.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_unchanged: bool,
    /// What more runs of its check have shown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub diagnosis: Option<Diagnosis>,
    /// What its tests prove.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tests: Option<Box<TestEvidence>>,
    /// What the attempt has done to its own check, if that also fails on the base.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub progress: Option<CheckProgress>,
    /// The failure after which it waits for a retry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// Why it never got to its work. Other start errors are the host's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start: Option<StartFault>,
    /// Whether a host has left it to the others.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_handed_over: bool,
    /// The limits that it has closed when it was parked.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub closed: Vec<String>,
    /// Present if a provider's quota has parked it: how many of its attempts in a row have found that quota still closed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused_probes: Option<u32>,
    /// Whether it is a reply whose session is gone.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_session_lost: bool,
    /// Present if its model has not answered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outage: Option<Outage>,
    /// Present if it may have been killed for lack of memory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_of_memory: Option<OutOfMemory>,
}

/// How a check or a setup command has failed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum CommandEnd {
    Failed(i32),
    Killed(i32),
    TimedOut,
    Unkillable,
    /// Its process could not be started, for this reason.
    Unstarted(String),
}

impl CommandEnd {
    /// `code` is `-N` for signal N.
    pub fn of_exit(code: i32) -> CommandEnd {
        if code < 0 { CommandEnd::Killed(-code) } else { CommandEnd::Failed(code) }
    }

    /// Whether it, or a command of its shell, got SIGKILL or SIGTERM. That says nothing about the code.
    pub fn is_interrupted(&self) -> bool {
        matches!(self, CommandEnd::Killed(9 | 15) | CommandEnd::Failed(137 | 143))
    }

    /// Whether it, or a command of its shell, could not be started.
    pub fn is_unstarted(&self) -> bool {
        matches!(self, CommandEnd::Unstarted(_) | CommandEnd::Failed(126 | 127))
    }
}

/// How a task has missed its completion contract.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Unmet {
    /// `name` is in quotes, and `timeout` in seconds.
    Check { name: String, timeout: f64, end: CommandEnd },
    /// A repair has left conflict markers in these files.
    Markers(String),
    /// A file, a document or leftover processes, in words.
    Other(String),
}

impl Unmet {
    pub fn check_end(&self) -> Option<&CommandEnd> {
        match self {
            Unmet::Check { end, .. } => Some(end),
            _ => None,
        }
    }

    /// For a sentence that has already said that a check failed.
    pub fn brief(&self) -> String {
        match self {
            Unmet::Check { name, timeout, end } => match end {
                CommandEnd::Failed(code) => format!("{name} ended with exit code {code}"),
                CommandEnd::Killed(signal) => format!("{name} was killed by signal {signal}"),
                CommandEnd::TimedOut => {
                    format!("{name} took longer than its {timeout} s and was stopped")
                }
                CommandEnd::Unkillable => format!("processes of the check {name} cannot be killed"),
                CommandEnd::Unstarted(why) => format!("{name} cannot be run: {why}"),
            },
            Unmet::Markers(files) => format!("conflict markers remain in {files}"),
            Unmet::Other(why) => why.clone(),
        }
    }
}

impl fmt::Display for Unmet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.check_end() {
            None | Some(CommandEnd::Unkillable) => f.write_str(&self.brief()),
            Some(_) => write!(f, "the check {}", self.brief()),
        }
    }
}

/// Why an attempt never got to its work.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StartFault {
    /// No host could start it.
    Task,
    Setup(CommandEnd),
}

impl Grounds {
    /// Everything that the user should hear about a completed task, in one line.
    pub fn warnings(&self) -> Option<String> {
        let unchanged = self.changed_nothing.then_some("the reply changed nothing");
        let all =
            Vec::from_iter(unchanged.into_iter().chain(self.attention.iter().map(|it| &**it)));
        (!all.is_empty()).then(|| all.join("; "))
    }

    /// Follows the words of `unmet`.
    pub fn advice(&self) -> String {
        match &self.diagnosis {
            _ if self.is_hopeless => {
                "; it does not start, so fix it or reply with --check or --setup".into()
            }
            Some(diagnosis) if self.progress == Some(CheckProgress::Stalled) => {
                format!(
                    "; {}, and shows no progress (--max-failures allows more attempts)",
                    diagnosis.in_words()
                )
            }
            Some(diagnosis) if !diagnosis.is_pass() => format!("; {}", diagnosis.in_words()),
            _ if self.is_unchanged => "; its last attempt changed nothing".into(),
            _ => String::new(),
        }
    }

    /// Reads stored evidence. Returns `None` if it has no grounds, or those of a later version.
    pub fn of_evidence(stored: &str) -> Option<Grounds> {
        // Screens call this for each task, so the rest of the evidence is skipped.
        #[derive(Deserialize)]
        struct Evidence {
            leasehold_grounds: Option<Grounds>,
        }
        let all: Vec<Evidence> = serde_json::from_str(stored).ok()?;
        all.into_iter().find_map(|it| it.leasehold_grounds)
    }

    /// The rest of stored evidence, if it has grounds. They are internal, so JSON output omits them.
    pub fn removed_from(stored: &str) -> Option<Vec<Map>> {
        let mut all = stored.contains(FIELD).then(|| serde_json::from_str(stored).ok())??;
        remove(&mut all);
        Some(all)
    }

    /// Those that may quote the task.
    fn texts(&mut self) -> impl Iterator<Item = &mut String> {
        let unmet = match &mut self.unmet {
            Some(Unmet::Markers(text) | Unmet::Other(text)) => Some(text),
            _ => None,
        };
        self.attention.iter_mut().chain(&mut self.failure).chain(unmet)
    }

    fn among(evidence: &[Map]) -> Option<Grounds> {
        serde_json::from_str(&json::dumps(evidence.iter().find_map(|it| it.get(FIELD))?)).ok()
    }
}

fn remove(evidence: &mut Vec<Map>) {
    evidence.retain(|it| it.get("kind").and_then(Value::as_str) != Some(FIELD));
    evidence.iter_mut().for_each(|it| drop(it.shift_remove(FIELD)));
}

impl Reason {
    pub(crate) fn grounds(&self) -> Grounds {
        Grounds::among(&self.evidence_refs).unwrap_or_default()
    }

    /// Replaces the grounds. They share the first piece of evidence, if there is one.
    pub(crate) fn set_grounds(&mut self, grounds: &Grounds) {
        remove(&mut self.evidence_refs);
        // Not every reader masks the evidence.
        let mut grounds = grounds.clone();
        grounds.texts().for_each(|text| *text = masked(text));
        let Some(value) = Value::of(&grounds).ok().filter(|_| grounds != Grounds::default()) else {
            return;
        };
        match self.evidence_refs.first_mut() {
            Some(first) => drop(first.insert(FIELD.into(), value)),
            None => {
                let kind = Value::String(FIELD.into());
                self.evidence_refs.push(Map::from([("kind".into(), kind), (FIELD.into(), value)]))
            }
        }
    }

    #[must_use]
    pub(crate) fn with_grounds(mut self, grounds: &Grounds) -> Reason {
        self.set_grounds(grounds);
        self
    }
}
