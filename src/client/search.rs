//! Searching tasks by their command and error, besides their name and id.
//!
//! The text is compared with the masked command and error, and never with stored values. Otherwise a search would confirm
//! guesses of a secret.

use super::Queue;
use super::listing::{MOST_COUNTED, TaskCursor, TaskPage};
use crate::domain::erased::Sort;
use crate::domain::secret::{masked, may_have_secret};
use crate::error::Error;
use crate::report::phrases::{command_of, outcome_of};
use crate::store::Run;
use crate::store::ops::{Position, matching_positions, task_page};

const TASKS_PER_READ: u32 = 200;
/// A search stops after this many bytes of arguments and errors.
const MAX_BYTES: usize = 32 << 20;
/// A byte that goes through the patterns of secrets counts as this many.
const MASKING_COST: usize = 32;

/// The tasks that match a [`TaskFilter::Text`](super::TaskFilter::Text), newest first, up to [`MOST_COUNTED`].
#[derive(Debug, Clone, Default)]
pub struct Matches {
    positions: Vec<Position>,
    stopped_after: Option<usize>,
}

impl Matches {
    /// Their ids.
    pub fn ids(&self) -> impl ExactSizeIterator<Item = &str> {
        self.positions.iter().map(|(_, id)| id.as_str())
    }

    /// If the store was too large: how many of the newest tasks had their command and error searched.
    pub fn stopped_after(&self) -> Option<usize> {
        self.stopped_after
    }
}

impl Queue {
    /// Searches the names and ids of all tasks, and the commands and errors of the newest [`MOST_COUNTED`], or fewer if
    /// they are very long.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn matches(&self, text: &str) -> Result<Matches, Error> {
        let mut found = Matches::default();
        if let Some(search) = self.search(text) {
            found.positions = self.read(matching_positions(search, MOST_COUNTED)).await?;
        }
        let text = folded(text);
        let (mut before, mut searched, mut bytes) = (None, 0, 0);
        'scan: loop {
            let page = self.read(task_page(None, before, TASKS_PER_READ)).await?;
            for task in page.rows {
                if searched >= MOST_COUNTED as usize || bytes >= MAX_BYTES {
                    found.stopped_after = Some(searched);
                    break 'scan;
                }
                (searched, bytes) = (searched + 1, bytes + cost(&task));
                if shows(&task, &text) {
                    found.positions.push((task.created_at, task.id));
                }
            }
            before = page.next;
            if before.is_none() {
                break;
            }
        }
        found.positions.sort_with(|a, b| b.0.total_cmp(&a.0).then_with(|| b.1.cmp(&a.1)));
        found.positions.dedup();
        found.positions.truncate(MOST_COUNTED as usize);
        Ok(found)
    }

    /// Returns up to `limit` of the matching tasks after `cursor`. The last page has no cursor.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn page_of_matches(
        &self,
        matches: &Matches,
        cursor: Option<&TaskCursor>,
        limit: u32,
    ) -> Result<TaskPage, Error> {
        let is_past = |position: &&Position| cursor.is_none_or(|at| **position < at.position);
        let mut rest = matches.positions.iter().filter(is_past);
        let page: Vec<&Position> = rest.by_ref().take(limit as usize).collect();
        let last = page.last().filter(|_| rest.next().is_some());
        let next = last.map(|last| TaskCursor { position: (*last).clone(), is_past_queue: false });
        let ids = page.into_iter().map(|(_, id)| id.clone()).collect();
        Ok(TaskPage { tasks: self.tasks_by_id(ids).await?, next })
    }
}

fn cost(task: &Run) -> usize {
    let texts = [task.action_args.0.as_str(), task.error_detail.as_deref().unwrap_or_default()];
    let cost = |text: &str| text.len() * if may_have_secret(text) { MASKING_COST } else { 1 };
    texts.into_iter().map(cost).sum()
}

/// In lower case, and with single spaces.
fn folded(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase()
}

/// Whether the command or the error of a task contains a text that is [`folded`].
fn shows(task: &Run, text: &str) -> bool {
    let has = |shown: &str| folded(shown).contains(text);
    let command = command_of(task);
    // The URL of a webhook is a secret that no pattern recognises.
    let without_urls = |error: &str| {
        let error = masked(error);
        error.split_whitespace().filter(|word| !word.contains("://")).collect::<Vec<_>>().join(" ")
    };
    has(&command)
        // The quoting of the shown command may differ from the user's.
        || shlex::split(&command).is_some_and(|words| has(&words.join(" ")))
        || task.has_ended() && outcome_of(task).is_some_and(|outcome| has(&outcome))
        || task.error_detail.as_deref().is_some_and(|error| has(&without_urls(error)))
}
