//! Why a batch is refused.

use thiserror::Error;

use super::MAX_BATCH_TASKS;
use crate::domain::text::notation::{abridged, excerpt};

/// A batch that is not valid. Nothing was stored.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum BatchRefusal {
    /// The parameters cannot be read or combined. The text says why, and what to change.
    #[error("{0}")]
    Parameters(String),
    /// It would have at least this many tasks, which is more than [`MAX_BATCH_TASKS`].
    #[error("a batch may have at most {MAX_BATCH_TASKS} tasks, not {0}: split it into several")]
    TooMany(u128),
    /// Its commands, prompts and inputs have more than this many bytes in total.
    #[error("the tasks of a batch may have at most {} MiB in total: split it into several, or move long texts into files", .0 >> 20)]
    TooLarge(usize),
    /// The template has a placeholder without a column.
    #[error(
        "unknown placeholder {{{name}}}: the columns are {}. For literal braces, write {{{{{name}}}}}",
        abridged(&columns.join(", "))
    )]
    UnknownPlaceholder {
        /// The name in the placeholder.
        name: String,
        /// The names that have values.
        columns: Vec<String>,
    },
    /// This value could execute something where its placeholder is. The task option `trust_values` accepts it.
    #[error(
        "the value {:?} cannot be quoted {place}, and could execute something there: add --trust-values if you trust these values",
        excerpt(value)
    )]
    Unquotable {
        /// The value.
        value: String,
        /// Where the placeholder is, such as `in an arithmetic expression`.
        place: &'static str,
    },
}

impl BatchRefusal {
    /// A stable name, for programs.
    pub fn code(&self) -> &'static str {
        match self {
            BatchRefusal::Parameters(_) | BatchRefusal::Unquotable { .. } => "parameters",
            BatchRefusal::TooMany(_) | BatchRefusal::TooLarge(_) => "too_large",
            BatchRefusal::UnknownPlaceholder { .. } => "unknown_placeholder",
        }
    }
}
