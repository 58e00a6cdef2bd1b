//! The outcome of the checks of a merged branch.

use serde::{Deserialize, Serialize};

use crate::domain::tasks::stored_text;

/// What the checks of a merge have shown.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Checked {
    /// None of its tasks has a check.
    Nothing,
    Passed,
    /// They have passed, but may not have seen this code. The text follows [`stored_text::PASSED`].
    Doubted(String),
}

impl Checked {
    /// The form in the reflog and in a report.
    pub fn text(&self) -> String {
        match self {
            Checked::Nothing => stored_text::NOT_CHECKED.into(),
            Checked::Passed => stored_text::PASSED.into(),
            Checked::Doubted(doubts) => format!("{}{doubts}", stored_text::PASSED),
        }
    }

    pub fn is_doubted(&self) -> bool {
        matches!(self, Checked::Doubted(_))
    }

    pub fn parse(text: &str) -> Checked {
        match text.strip_prefix(stored_text::PASSED) {
            None => Checked::Nothing,
            Some("") => Checked::Passed,
            Some(doubts) => Checked::Doubted(doubts.into()),
        }
    }
}
