//! The report's count of what needs attention, for a page that is refreshed after each event.

use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use leasehold::{Error, Queue};

use super::merges::git_timeout;

/// A report asks git about each open branch, so a count is reused for this many times as long as it took.
const REUSE: u32 = 5;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Count {
    /// Absent if the queue is too large to count, or git is too slow.
    pub value: Option<usize>,
    pub is_reused: bool,
}

/// The latest count, and until when it may be reused.
#[derive(Debug, Default)]
pub(crate) struct Attention(Mutex<Option<(Option<usize>, Instant)>>);

impl Attention {
    pub(crate) async fn count(&self, queue: &Queue, is_refresh: bool) -> Result<Count, Error> {
        let latest = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let began = Instant::now();
        if let Some((value, _)) = latest().filter(|(_, until)| is_refresh && began < *until) {
            return Ok(Count { value, is_reused: true });
        }
        let value = tokio::time::timeout(git_timeout(), queue.attention_count()).await;
        let value = value.unwrap_or(Ok(None))?;
        *latest() = Some((value, Instant::now() + began.elapsed() * REUSE));
        Ok(Count { value, is_reused: false })
    }
}
