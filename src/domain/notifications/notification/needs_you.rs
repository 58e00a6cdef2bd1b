//! The notification about a piece of work that needs its user.

use serde::Serialize;

use super::document::{linked_document, name_of};
use super::receiver::DefaultReceiver;
use crate::domain::text::markdown::prose;
use crate::domain::text::secret::masked;
use crate::domain::work::state::{Decision, WorkReason, WorkState};

const TYPE: &str = "leasehold.work_needs_you";
/// With its title and its link, a question of this length fits into a message of every chat.
const QUESTION_CHARS: usize = 1000;

/// One time that a piece of work has come to rest. It is announced at most once, even if the reason changes while it rests:
/// failed work that later conflicts with its base is no news.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Occasion {
    /// The turn or the repair that stands for the work.
    pub task_id: String,
    /// The last merge, revert or repair of the work.
    pub merge_id: Option<String>,
}

impl Occasion {
    /// The key of its notification in the outbox.
    pub fn key(&self) -> String {
        let merge_id = self.merge_id.as_deref().unwrap_or_default();
        format!("leasehold.needs_you:{}:{merge_id}", self.task_id)
    }
}

/// A piece of work that needs its user.
#[derive(Debug, Clone)]
pub(crate) struct StuckWork {
    pub occasion: Occasion,
    pub reason: WorkReason,
    /// The status of the occasion's task.
    pub status: String,
    pub name: Option<String>,
    /// Only an agent's work has one here, since the title of a command is its command line.
    pub title: Option<String>,
    /// The last answer of an agent that waits for a reply, in Markdown.
    pub answer: Option<String>,
}

/// The document about work that needs its user.
pub(crate) fn work_needs_you(
    event: &str,
    at: f64,
    work: &StuckWork,
    receiver: &DefaultReceiver,
) -> String {
    #[derive(Serialize)]
    struct Data<'a> {
        task_id: &'a str,
        status: &'a str,
        name: Option<&'a str>,
        title: Option<&'a str>,
        work: Decision,
        question: Option<&'a str>,
        url: Option<&'a str>,
        needs_attention: bool,
    }
    let task_id = &work.occasion.task_id;
    let name = name_of(work.name.as_deref(), task_id);
    let title = match &work.title {
        Some(title) => format!("{name} ({title}) needs you"),
        None => format!("{name} needs you"),
    };
    let question = work.answer.as_deref().filter(|_| receiver.gets_questions).and_then(question_in);
    let mut text = format!("{title}: {}.", in_words(work.reason));
    text.extend(question.iter().map(|question| format!("\n{question}")));
    let link = receiver.link_to(task_id);
    let data = Data {
        task_id,
        status: &work.status,
        name: work.name.as_deref(),
        title: work.title.as_deref(),
        work: Decision { state: WorkState::NeedsYou, reason: work.reason },
        question: question.as_deref(),
        url: link.as_deref(),
        needs_attention: true,
    };
    linked_document(TYPE, event, at, &title, &text, link.as_deref(), &data)
}

/// The end of an answer, which is where an agent asks.
fn question_in(answer: &str) -> Option<String> {
    // A secret that the cut has split could no longer be recognized.
    let text = masked(prose(answer).trim());
    if text.is_empty() {
        return None;
    }
    let excess = text.chars().count().saturating_sub(QUESTION_CHARS);
    if excess == 0 {
        return Some(text);
    }
    let end: String = text.chars().skip(excess).collect();
    let from_word = end.split_once(char::is_whitespace).map_or(&*end, |(_, rest)| rest);
    Some(format!("… {}", from_word.trim_start()))
}

/// The message that screens show quotes output, paths and the agent. These words leave the machine, so they quote nothing.
fn in_words(reason: WorkReason) -> &'static str {
    match reason {
        WorkReason::Question => "the agent has a question",
        WorkReason::Blocked => "the agent is blocked",
        WorkReason::RedBase => "its check fails, and also fails on the base",
        WorkReason::CheckFailed => "its check failed",
        WorkReason::Failed => "it failed",
        WorkReason::Expired => "it was not started in time",
        WorkReason::DependencyFailed => "a dependency did not complete",
        WorkReason::Doubt => "it completed with a warning",
        WorkReason::Conflict => "it has a merge conflict",
        WorkReason::MergeFailed => "its merge failed",
        WorkReason::PartlyTaken => "your branch has only a part of it",
        WorkReason::Reverted => "your branch no longer has it",
        WorkReason::SetAside => "it was left out when the merged branch was rebuilt",
        WorkReason::ChangedSinceMerge => {
            "it has changed since its merge, or left the merged branch"
        }
        WorkReason::RevertFailed => "it could not be taken out of the merged branch",
        _ => "it goes no further by itself",
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::super::Format;
    use super::*;

    const LINK: &str = "https://example.com/my_queue/tasks/t1";

    fn asking(answer: &str) -> StuckWork {
        StuckWork {
            occasion: Occasion { task_id: "t1".into(), merge_id: None },
            reason: WorkReason::Question,
            status: "failed".into(),
            name: Some("dates".into()),
            title: Some("Use ISO dates".into()),
            answer: Some(answer.into()),
        }
    }

    fn receiver() -> DefaultReceiver {
        DefaultReceiver::new("command:tell").unwrap()
    }

    fn document(answer: &str) -> String {
        let receiver = receiver().with_public_url("https://example.com/my_queue/").unwrap();
        work_needs_you("e", 0.0, &asking(answer), &receiver.with_questions())
    }

    #[test]
    fn the_question_and_the_link_are_sent_only_on_request() {
        let bare = work_needs_you("e", 0.0, &asking("Keep the **old** format?"), &receiver());
        assert!(!bare.contains("format?") && !bare.contains("tasks/"), "{bare}");

        let whole: Value = serde_json::from_str(&document("Keep the **old** format?")).unwrap();
        let sentence = "dates (Use ISO dates) needs you: the agent has a question.";
        assert_eq!(whole["text"], format!("{sentence}\nKeep the old format?\n{LINK}"));
        assert_eq!(whole["data"]["question"], "Keep the old format?");
        assert_eq!(whole["data"]["url"], LINK);
    }

    #[test]
    fn every_format_ends_with_our_link_and_has_no_other() {
        let noise = "😀_ ".repeat(2000);
        let document = document(&format!("{noise}\n\n@here TOKEN=hunter2 https://e.example/x ?"));
        assert!(!document.contains("hunter2"), "{document}");
        let field = |format: Format, name: &str| {
            let body: Value = serde_json::from_str(&format.post("/", &document).body).unwrap();
            body[name].as_str().unwrap().to_owned()
        };
        let ntfy = Format::Ntfy.post("/t", &document);
        for (text, max) in [
            (field(Format::Json, "text"), 16_000),
            (field(Format::Slack, "text"), 4000),
            (field(Format::Mattermost, "text"), 4000),
            (field(Format::Discord, "content"), 2000),
            (ntfy.body, 4000),
        ] {
            assert!(text.ends_with(&format!("\n{LINK}")), "{text}");
            assert_eq!(text.matches("://").count(), 1, "{text}");
            assert!(!text.contains("@here") && text.encode_utf16().count() <= max, "{text}");
        }
        assert_eq!(ntfy.headers.last(), Some(&("x-click", LINK.to_owned())));
        let own_click = Format::Ntfy.post("/t?click=x", &document);
        assert!(own_click.headers.iter().all(|(name, _)| *name != "x-click"));
    }

    #[test]
    fn a_long_answer_keeps_its_end() {
        let question = question_in(&format!("{}\n\nWhich one?", "word ".repeat(500))).unwrap();
        assert!(question.starts_with("… word") && question.ends_with("\n\nWhich one?"));
        assert!(question.chars().count() <= QUESTION_CHARS + 2);
        assert_eq!(question_in(" \n"), None);
    }

    #[test]
    fn a_public_url_must_need_no_escaping() {
        for url in
            ["example.com", "https://", "https://a b", "https://a/\r\nx: y", "https://a/<@b>"]
        {
            assert!(receiver().with_public_url(url).is_err(), "{url:?}");
        }
    }
}
