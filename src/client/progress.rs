//! What running tasks are doing.

use std::collections::HashMap;
use std::path::PathBuf;

use super::Queue;
use super::logs::{last_output_in, named_agent};
use crate::agents::Agent;
use crate::agents::action::{LastAction, last_action, tokens_so_far};
use crate::agents::said;
use crate::domain::ending::Cost;
use crate::domain::harmless::last_line;
use crate::domain::secret::masked;
use crate::error::Error;
use crate::guardian::{AttemptDir, LogStream};
use crate::store::Run;

/// How much of the end of an agent's output is searched for its last action.
const WINDOW: u64 = 256 << 10;
/// How much of it is read to count its tokens.
const TOKENS_WINDOW: u64 = 16 << 20;

/// How far a running attempt has come.
#[derive(Debug, Clone, Default)]
pub(crate) struct Progress {
    /// The phase that its runner has recorded, or else its agent's last action, or else its last line of output.
    pub words: Option<String>,
    /// Whether those words are the phase.
    pub is_phase: bool,
    /// What its agent has reported so far. The store gets that only when the attempt ends.
    pub cost: Option<Cost>,
}

impl Progress {
    /// This blocks.
    pub fn of(dir: &AttemptDir, agent: Option<&'static Agent>) -> Progress {
        let read = |agent| Some(last_action(agent, &dir.end_of(LogStream::Stdout, WINDOW).ok()?));
        let LastAction { words: action, cost } = agent.and_then(read).unwrap_or_default();
        let phase = dir.phase();
        let words = phase.as_ref().map(ToString::to_string).or(action).or_else(|| {
            let line = last_line(&last_output_in(dir, agent)?)?;
            Some(said(&line).unwrap_or(line))
        });
        Progress { words, is_phase: phase.is_some(), cost }
    }
}

impl Queue {
    /// Reads the progress of running tasks, by their ids. That of other hosts comes from the store, without a cost.
    pub(super) async fn progress_of(
        &self,
        slots: &[PathBuf],
        tasks: &[&Run],
    ) -> Result<HashMap<String, Progress>, Error> {
        let mut found = HashMap::new();
        let mut others = Vec::new();
        for task in tasks {
            match AttemptDir::locate(slots, &task.id, task.lease_attempts.into()) {
                Ok(Some(dir)) => {
                    let agent = dir.agent().or_else(|| named_agent(task));
                    let mut progress = Progress::of(&dir, agent);
                    progress.cost = progress.cost.or_else(|| {
                        tokens_so_far(agent?, &dir.end_of(LogStream::Stdout, TOKENS_WINDOW).ok()?)
                    });
                    found.insert(task.id.clone(), progress);
                }
                // Another user's directory cannot be read, but the store may have a copy.
                Ok(None) | Err(_) => others.push(*task),
            }
        }
        for (id, line) in self.stored_last_lines(&others).await? {
            found.insert(id, Progress { words: last_line(&line), ..Progress::default() });
        }
        for progress in found.values_mut() {
            progress.words = progress.words.as_deref().map(masked);
        }
        Ok(found)
    }
}

/// Says what each of these running tasks is doing, by its id. `slots` are those of this machine.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn doings(
    queue: &Queue,
    slots: &[PathBuf],
    tasks: &[&Run],
) -> Result<HashMap<String, String>, Error> {
    let progress = queue.progress_of(slots, tasks).await?.into_iter();
    Ok(progress.filter_map(|(id, progress)| Some((id, progress.words?))).collect())
}
