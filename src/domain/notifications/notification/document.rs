//! The JSON documents of notifications, each with a title and a text for people.

use serde::Serialize;

use super::text::{cut, is_plain_url, neutralized, shortened};
use super::{EndedTask, payload, timestamp};
use crate::domain::batch::{Batch, BatchCounts};
use crate::domain::scheduling::limit::Limit;
use crate::domain::stored_text::{attention, has_reopening};
use crate::domain::tasks::reason::ReasonCode;
use crate::domain::tasks::redrive::ended_in_words;
use crate::domain::tasks::status::Status;
use crate::domain::tasks::worktree::{DiffStat, Worktree};
use crate::domain::text::json::{self, Value};
use crate::domain::text::notation::length_in_words;
use crate::domain::text::secret::{self, masked};
use crate::domain::text::words::{plural, short_id};
use crate::domain::work::facts::Facts;
use crate::domain::work::released::notification_needs_attention;
use crate::domain::work::state::{Decision, WorkReason, WorkState, decide};
use crate::domain::work::tally::WorkTally;

const BATCH_ENDED: &str = "leasehold.batch_ended";
const DRAINED: &str = "leasehold.queue_drained";
const CLOSED: &str = "leasehold.limit_closed";
const TEST: &str = "leasehold.test";
/// The longest `text`. Chats that read this field of the document accept as much.
const TEXT_BYTES: usize = 16_000;
const REASON_CHARS: usize = 400;

/// What a notification says about a task besides [`EndedTask`].
#[derive(Debug, Clone, Default)]
pub(crate) struct TaskFacts {
    pub name: Option<String>,
    /// The title of a coding agent's work, and the price of all its turns.
    pub title: Option<String>,
    pub total_usd: Option<f64>,
    /// The summary of its last transition, which may quote its output.
    pub summary: String,
    /// When its last attempt started, in Unix seconds.
    pub started_at: Option<f64>,
    pub worktree: Option<Worktree>,
    pub work: Facts,
    /// Whether its title names the state of its work instead of its status.
    pub is_piece_of_work: bool,
}

/// The document about an ended task.
pub(crate) fn task_ended(event: &str, task: &EndedTask<'_>, facts: &TaskFacts) -> String {
    #[derive(Serialize)]
    struct Added<'a> {
        name: Option<&'a str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        title: Option<&'a str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        total_cost_usd: Option<f64>,
        needs_attention: bool,
        branch: Option<&'a str>,
        diffstat: Option<DiffStat>,
        work: Decision,
    }
    let released = payload(event, task);
    let Ok(Value::Object(mut fields)) = json::parse(&released) else { return released };
    let decision = decide(&facts.work);
    let end = match decision.reason {
        _ if !facts.is_piece_of_work => ended_in_words(task.status).to_string(),
        WorkReason::Merge => format!("{} for its merge", decision.state.as_predicate()),
        _ => decision.state.as_predicate(),
    };
    let work = facts.title.as_ref().map(|title| format!(" ({title})")).unwrap_or_default();
    let title = format!("{}{work} {end}", name_of(facts.name.as_deref(), task.task_id));
    let text = sentence(&title, task, facts);
    let worktree = facts.worktree.as_ref();
    let added = Value::of(&Added {
        name: facts.name.as_deref(),
        title: facts.title.as_deref(),
        total_cost_usd: facts.total_usd,
        needs_attention: notification_needs_attention(
            facts.work.turn,
            worktree.is_none_or(|tree| tree.is_committed),
        ),
        work: decision,
        branch: worktree.and_then(|tree| tree.branch.as_deref()),
        diffstat: worktree.map(|tree| tree.stat),
    });
    if let (Some(Value::Object(data)), Ok(Value::Object(added))) = (fields.get_mut("data"), added) {
        data.extend(added);
    }
    fields.insert("title".into(), Value::String(neutralized(&title)));
    fields.insert("text".into(), Value::String(neutralized(&text)));
    json::dumps(&fields)
}

fn is_failure(status: &str) -> bool {
    matches!(Status::parse(status), Some(Status::Failed | Status::TimedOut))
}

pub(super) fn name_of(name: Option<&str>, task_id: &str) -> String {
    name.map_or_else(|| format!("Task {}", short_id(task_id)), |name| shortened(name, 100))
}

fn sentence(title: &str, task: &EndedTask<'_>, facts: &TaskFacts) -> String {
    let mut text = title.to_owned();
    // A task that was cancelled while it waited has not run since its last start.
    let has_just_run = task.exit_code.is_some() || task.status != Status::Cancelled.as_str();
    if let Some(start) = facts.started_at.filter(|_| has_just_run) {
        let is_completion = task.status == Status::Completed.as_str() && !facts.is_piece_of_work;
        let word = if is_completion { "in" } else { "after" };
        text += &format!(" {word} {}", length_in_words(task.ended_at - start));
    }
    if task.attempts > 1 {
        text += &format!(" (attempt {})", task.attempts);
    }
    if let Some(reason) = reason(task, &facts.summary) {
        text += &format!(": {}", shortened(&masked(&reason), REASON_CHARS));
    }
    if facts.work.has_red_base {
        text += ", and the check also fails on the base";
    }
    text.push('.');
    match facts.worktree.as_ref().map(|tree| (tree.is_committed, tree.branch_in_words(), tree.stat))
    {
        Some((false, ..)) => text += " Its work is not committed.",
        Some((true, None, _)) => text += " No changes.",
        Some((true, Some(branch), DiffStat { files, insertions, deletions })) => {
            let files = plural(files, "file");
            text += &format!(" Branch {branch}: {files}, +{insertions} −{deletions}.");
        }
        None => {}
    }
    text.extend(facts.total_usd.map(|usd| format!(" Cost so far: ${usd:.2}.")));
    text
}

/// Why a task ended. Summaries that may quote its command or its output are not used.
fn reason(task: &EndedTask<'_>, summary: &str) -> Option<String> {
    let is = |code: ReasonCode| task.reason_code == code.as_str();
    let own_words = [
        ReasonCode::DEADLINE,
        ReasonCode::AFTER_FAILED,
        ReasonCode::EXPIRED,
        ReasonCode::LEASE_ATTEMPTS_EXHAUSTED,
    ];
    Some(match task.exit_code {
        _ if own_words.into_iter().any(is) => summary.to_owned(),
        _ if is(ReasonCode::COMPLETED) => {
            // Commands are between backticks.
            attention(summary)?.split('`').step_by(2).collect::<Vec<_>>().join("…")
        }
        _ if is(ReasonCode::CONTRACT_UNMET) => "a check failed".into(),
        _ if is(ReasonCode::AGENT_QUESTION) => "the agent has a question".into(),
        _ if is(ReasonCode::AGENT_BLOCKED) => "the agent is blocked".into(),
        _ if is(ReasonCode::NOT_RETRYABLE) => "an error that a retry would not fix".into(),
        _ if is(ReasonCode::EXCEPTION) => "the worker could not run it".into(),
        _ if is(ReasonCode::UNKILLABLE) => "its process could not be killed".into(),
        Some(signal @ ..=-1) if is_failure(task.status) => {
            format!("killed by signal {}", signal.unsigned_abs())
        }
        Some(code @ 1..) if is_failure(task.status) => format!("exit code {code}"),
        _ => return None,
    })
}

/// The document about a batch whose last task has ended. `failures` are the names of its first failed tasks,
/// `open_failures` those of the first that need their user, and `works` the latest work of its agents.
pub(crate) fn batch_ended(
    event: &str,
    at: f64,
    batch: &Batch,
    failures: &[String],
    open_failures: &[String],
    works: &[TaskFacts],
) -> String {
    #[derive(Serialize)]
    struct Data<'a> {
        batch_id: &'a str,
        name: &'a str,
        status: &'a str,
        counts: BatchCounts,
        #[serde(skip_serializing_if = "Option::is_none")]
        work: Option<&'a WorkTally>,
        halted: bool,
        failures: &'a [String],
        needs_attention: bool,
    }
    let counts = batch.counts;
    let status = batch.status();
    let title = format!("Batch {} {}", batch.name, end_of(batch));
    let length = length_in_words(at - batch.created_at);
    let mut text = format!("{title} after {length}: {}.", batch.outcomes());
    if !open_failures.is_empty() {
        let (what, count) = match &batch.work {
            Some(work) => ("See", work.count(WorkState::NeedsYou)),
            None if counts.open_questions() > 0 => ("See", counts.open_failures()),
            None => ("Failed:", counts.open_failures()),
        };
        let more = count.saturating_sub(open_failures.len());
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        text += &format!(" {what} {}{more}.", open_failures.join(", "));
    }
    for TaskFacts { name, title, total_usd, .. } in works {
        let parts =
            name.iter().chain(title).cloned().chain(total_usd.map(|usd| format!("${usd:.2}")));
        text += &format!("\n{}", Vec::from_iter(parts).join(" · "));
    }
    let data = Data {
        batch_id: &batch.id,
        name: &batch.name,
        status: status.as_str(),
        counts,
        work: batch.work.as_ref(),
        halted: batch.is_halted,
        failures,
        needs_attention: counts.open_failures() > 0,
    };
    document(BATCH_ENDED, event, at, &title, &text, &data)
}

/// How a batch has ended, after its name.
fn end_of(batch: &Batch) -> String {
    let counts = batch.counts;
    let end = match (&batch.work, batch.status()) {
        _ if batch.is_halted => "halted",
        (Some(work), _) if work.count(WorkState::NeedsYou) > 0 => "needs you",
        // Its own tasks have ended, so only merges and replies are left.
        (Some(work), _) if matches!(work.state(), WorkState::Waiting | WorkState::Running) => {
            "is not merged yet"
        }
        (Some(work), _) => return work.state().as_predicate(),
        (None, Status::Failed) if counts.open_failures() == 0 => "ended",
        (None, Status::Failed) if counts.open_questions() == counts.open_failures() => "needs you",
        (None, Status::Failed) => "ended with failures",
        (None, Status::Completed) => "completed",
        (None, _) => "ended",
    };
    end.into()
}

/// The document about a limit that stays closed until somebody opens it.
pub(crate) fn limit_closed(event: &str, at: f64, limit: &Limit) -> String {
    #[derive(Serialize)]
    struct Data<'a> {
        limit: &'a str,
        reason: Option<&'a str>,
        needs_attention: bool,
    }
    let name = &limit.name;
    let reason = limit.reason.as_deref().map(|reason| shortened(&masked(reason), REASON_CHARS));
    let title = format!("Limit {name} is closed");
    let mut text = format!("{title}, and its tasks are waiting");
    text.extend(reason.iter().map(|reason| format!(": {}", reason.trim_end_matches('.'))));
    text.push('.');
    if !has_reopening(&text) {
        text += &format!(" Run `leasehold limit open {name}` to start them.");
    }
    let data = Data { limit: name, reason: reason.as_deref(), needs_attention: true };
    document(CLOSED, event, at, &title, &text, &data)
}

/// The document about a drained queue. `text` is the report for people, with what needs attention first.
pub(crate) fn queue_drained(
    event: &str,
    at: f64,
    text: &str,
    report: &impl Serialize,
    needs_attention: bool,
) -> String {
    #[derive(Serialize)]
    struct Data {
        needs_attention: bool,
        report: Value,
    }
    // Agents write their answers freely, and these leave the machine.
    let mut report = Value::of(report).unwrap_or_default();
    secret::mask(&mut report);
    let text =
        text.lines().map(|line| masked(&without_columns(line))).collect::<Vec<_>>().join("\n");
    let text = format!("The queue has drained. {text}");
    document(DRAINED, event, at, "Queue drained", &text, &Data { needs_attention, report })
}

/// Replaces the padding between columns, which do not line up in a chat's font.
fn without_columns(line: &str) -> String {
    let cells: Vec<&str> =
        line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect();
    format!("{}{}", if line.starts_with(' ') { "   " } else { "" }, cells.join(" · "))
}

/// The document of `leasehold notifications test`.
pub(crate) fn test(event: &str, at: f64) -> String {
    #[derive(Serialize)]
    struct Data {
        needs_attention: bool,
    }
    let text = "This is a test notification from leasehold.";
    document(TEST, event, at, "Test notification", text, &Data { needs_attention: false })
}

fn document<D: Serialize>(
    r#type: &str,
    event: &str,
    at: f64,
    title: &str,
    text: &str,
    data: &D,
) -> String {
    linked_document(r#type, event, at, title, text, None, data)
}

/// A document whose text ends with a link of ours. All other links in a text are broken, since a task may have written them.
pub(super) fn linked_document<D: Serialize>(
    r#type: &str,
    event: &str,
    at: f64,
    title: &str,
    text: &str,
    link: Option<&str>,
    data: &D,
) -> String {
    #[derive(Serialize)]
    struct Document<'a, D> {
        r#type: &'a str,
        event: &'a str,
        timestamp: String,
        data: &'a D,
        title: String,
        text: String,
    }
    let mut text = cut(&neutralized(text), TEXT_BYTES, str::len, str::to_owned);
    text.extend(link.map(|link| format!("\n{link}")));
    let (timestamp, title) = (timestamp(at), neutralized(title));
    json::dumps(&Document { r#type, event, timestamp, data, title, text })
}

/// What a chat shows of a document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Message {
    pub title: String,
    /// Without the link.
    pub text: String,
    pub link: Option<String>,
    pub needs_attention: bool,
    pub is_success: bool,
}

impl Message {
    /// The escaped text and the link, within the size `max`. Only the text is cut.
    pub fn body(&self, max: usize, size: fn(&str) -> usize, escape: fn(&str) -> String) -> String {
        let link = self.link.as_ref().map(|link| format!("\n{link}")).unwrap_or_default();
        cut(&self.text, max.saturating_sub(size(&link)), size, escape) + &link
    }

    /// Reads a stored document. That of an earlier release has only the task's id and status.
    pub fn of(document: &str) -> Message {
        let document: serde_json::Value = serde_json::from_str(document).unwrap_or_default();
        let data = &document["data"];
        let status = data["status"].as_str();
        let id = data["task_id"].as_str().unwrap_or_default();
        let fallback =
            format!("{} {}", name_of(None, id), ended_in_words(status.unwrap_or_default()));
        let sentence = format!("{fallback}.");
        let text = document["text"].as_str().unwrap_or(&sentence);
        let link = data["url"].as_str().filter(|url| is_plain_url(url));
        let before_link = link.and_then(|link| text.strip_suffix(link)?.strip_suffix('\n'));
        Message {
            title: neutralized(document["title"].as_str().unwrap_or(&fallback)),
            text: neutralized(before_link.unwrap_or(text)),
            link: link.map(str::to_owned),
            needs_attention: data["needs_attention"] == true || status.is_some_and(is_failure),
            is_success: status.is_none_or(|status| status == Status::Completed.as_str()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::tasks::worktree::TreeState;
    use crate::domain::work::facts::TurnOutcome;

    fn said(status: &str, code: ReasonCode, exit_code: Option<i32>, facts: &TaskFacts) -> Message {
        let task = EndedTask {
            task_id: "bafca2ca-e59b",
            kind: "command",
            status,
            reason_code: code.as_str(),
            exit_code,
            attempts: 1,
            created_at: 0.0,
            ended_at: 1400.0,
        };
        let document = task_ended("e", &task, facts);
        assert!(!document.contains("hunter2"), "{document}");
        Message::of(&document)
    }

    fn login(summary: &str) -> TaskFacts {
        let (name, summary) = (Some("login".into()), summary.into());
        TaskFacts { name, summary, started_at: Some(20.0), ..TaskFacts::default() }
    }

    #[test]
    fn the_sentence_has_the_reason_but_no_output() {
        let (exit, unmet) = (ReasonCode::EXIT_NONZERO, ReasonCode::CONTRACT_UNMET);
        let (done, late) = (ReasonCode::COMPLETED, ReasonCode::DEADLINE);
        let (denied, slow) = ("exit code 0, but denied: WebFetch", "it wrote nothing for 5 min");
        for (status, code, exit_code, summary, text, needs_attention) in [
            ("completed", done, Some(0), "hunter2", "completed in 23 min", false),
            ("completed", done, Some(0), denied, "completed in 23 min: denied: WebFetch", true),
            ("failed", exit, Some(7), "hunter2", "failed after 23 min: exit code 7", true),
            ("failed", exit, Some(-9), "hunter2", "failed after 23 min: killed by signal 9", true),
            ("failed", unmet, Some(0), "hunter2", "failed after 23 min: a check failed", true),
            ("timed_out", late, None, slow, &format!("timed out after 23 min: {slow}"), true),
            ("cancelled", ReasonCode::CANCELLED_OPERATOR, None, "hunter2", "was cancelled", false),
        ] {
            let turn = match status {
                "completed" if summary == denied => TurnOutcome::Doubted,
                "completed" => TurnOutcome::Completed,
                "cancelled" => TurnOutcome::Cancelled,
                _ => TurnOutcome::Failed,
            };
            let facts = TaskFacts { work: Facts { turn, ..Facts::default() }, ..login(summary) };
            let message = said(status, code, exit_code, &facts);
            assert_eq!(message.text, format!("login {text}."));
            assert_eq!(message.needs_attention, needs_attention, "{text}");
        }
        let unnamed = said("failed", exit, Some(1), &TaskFacts::default());
        assert_eq!(unnamed.text, "Task bafca2ca failed: exit code 1.");
    }

    #[test]
    fn the_sentence_says_where_the_work_is() {
        let text = |is_committed, branch: Option<&str>| {
            let worktree = Worktree {
                task_id: String::new(),
                host: String::new(),
                repository: "/hunter2".into(),
                path: "/hunter2".into(),
                base: String::new(),
                base_name: String::new(),
                branch: branch.map(Into::into),
                head: String::new(),
                is_committed,
                stat: DiffStat { files: 2, insertions: 14, deletions: 3 },
                state: TreeState::Removed,
                kept_reason: None,
                kept_bytes: None,
                remote: None,
                imported: None,
                diff_base: None,
                place: crate::domain::tasks::worktree::BranchPlace::Here,
                attempt: 1,
                tree_id: String::new(),
                host_id: String::new(),
            };
            let facts = TaskFacts { worktree: Some(worktree), ..login("") };
            said("completed", ReasonCode::COMPLETED, Some(0), &facts).text
        };
        let done = "login completed in 23 min.";
        let branch = "Branch leasehold/login: 2 files, +14 −3.";
        assert_eq!(text(true, Some("leasehold/login")), format!("{done} {branch}"));
        assert_eq!(text(true, None), format!("{done} No changes."));
        assert_eq!(text(false, None), format!("{done} Its work is not committed."));
    }

    #[test]
    fn secrets_in_reasons_and_reports_are_masked() {
        let reason = Some("bad API_KEY=hunter2".into());
        let limit = Limit { name: "work".into(), slots: None, closed_until: None, reason };
        let closed = limit_closed("e", 0.0, &limit);
        assert_eq!(
            Message::of(&closed).text,
            "Limit work is closed, and its tasks are waiting: bad API_KEY=***. Run `leasehold limit open work` to start them."
        );
        let drained = queue_drained("e", 0.0, "TOKEN=hunter2 @here", &["TOKEN=hunter2"], false);
        assert!(!closed.contains("hunter2") && !drained.contains("hunter2"), "{closed} {drained}");
        assert!(!drained.contains("@here"), "{drained}");
    }
}
