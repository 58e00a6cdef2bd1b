//! Keeps the index of a fair worker current.
//!
//! Each pass reads the end of the queue, where new tasks arrive. Those that enter further ahead, after a dependency or with a
//! priority, are found by scanning the whole queue again. The event feed would not do: edits and pauses have no event, and on
//! PostgreSQL any long transaction holds it back.

use std::time::Instant;

use crate::actors::state::State;
use crate::domain::QueueTime;
use crate::domain::submitter_index::{Entry, SubmitterIndex};
use crate::store::StoreError;
use crate::store::ops::{Grouped, Position, grouped_tasks};

const TASKS_PER_READ: usize = 5000;
/// A queue of up to this many tasks is scanned in every pass.
const SHORT_QUEUE: usize = 500;
/// A longer queue is scanned again after this multiple of the time that its last scan took.
const TIME_BETWEEN_SCANS: u32 = 30;

pub(super) struct Scan {
    pub index: SubmitterIndex,
    /// For each of the two parts of the queue: the last position that was read, and where the part ends.
    parts: [(Position, f64); 2],
    task_count: usize,
    expires_at: Option<Instant>,
}

impl Default for Scan {
    fn default() -> Scan {
        let parts = [(f64::MIN, QueueTime::OURS), (QueueTime::OURS, f64::MAX)];
        Scan {
            index: SubmitterIndex::default(),
            parts: parts.map(|(start, end)| ((start, String::new()), end)),
            task_count: 0,
            expires_at: None,
        }
    }
}

impl Scan {
    pub async fn refresh(&mut self, state: &State) -> Result<(), StoreError> {
        let began = Instant::now();
        if self.task_count <= SHORT_QUEUE || self.expires_at.is_none_or(|at| at <= began) {
            *self = Scan::default();
        }
        for (cursor, end) in &mut self.parts {
            let mut has_more = true;
            while has_more && !state.is_stopping.get() {
                let read = grouped_tasks(cursor.clone(), *end, TASKS_PER_READ);
                let tasks = state.services.reader.read(read).await?;
                has_more = tasks.len() == TASKS_PER_READ;
                self.task_count += tasks.len();
                if let Some(Grouped { id, queued_at: Some(at), .. }) = tasks.last() {
                    *cursor = (*at, id.clone());
                }
                for Grouped { id, queued_at, class, submitter } in tasks {
                    self.index.insert(class, submitter, Entry::new(id, queued_at));
                }
            }
        }
        self.expires_at
            .get_or_insert_with(|| Instant::now() + began.elapsed() * TIME_BETWEEN_SCANS);
        Ok(())
    }
}
