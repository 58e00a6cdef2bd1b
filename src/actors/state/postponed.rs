//! Tasks that cannot be started on this machine for now, such as one whose directory does not answer.

use std::collections::HashMap;
use std::time::{Duration, Instant};

/// How long this worker leaves such a task alone, at first and at last.
const PAUSES: (Duration, Duration) = (Duration::from_secs(60), Duration::from_secs(600));

/// What this worker does not claim for now. Other workers may.
#[derive(Debug, Default)]
pub(crate) struct Postponed(HashMap<String, Pause>);

#[derive(Debug)]
struct Pause {
    until: Instant,
    length: Duration,
}

impl Postponed {
    /// Postpones a task, each time for twice as long, and answers for how long.
    pub fn add(&mut self, task_id: String, now: Instant) -> Duration {
        // A task whose pause ended long ago gets the shortest pause again.
        self.0.retain(|_, pause| now < pause.until + PAUSES.1);
        let before = self.0.get(&task_id);
        let length = before.map_or(PAUSES.0, |pause| (pause.length * 2).min(PAUSES.1));
        self.0.insert(task_id, Pause { until: now + length, length });
        length
    }

    /// Whether a task is left alone.
    pub fn has(&self, task_id: &str, now: Instant) -> bool {
        self.0.get(task_id).is_some_and(|pause| now < pause.until)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_task_is_left_alone_for_longer_each_time() {
        let mut postponed = Postponed::default();
        let mut now = Instant::now();
        for seconds in [60, 120, 240, 480, 600, 600] {
            let length = postponed.add("a".into(), now);
            assert_eq!(length.as_secs(), seconds);
            assert!(postponed.has("a", now) && !postponed.has("b", now));
            now += length;
            assert!(!postponed.has("a", now));
        }
        now += PAUSES.1;
        assert_eq!(postponed.add("b".into(), now), PAUSES.0);
        assert_eq!(postponed.add("a".into(), now), PAUSES.0, "it had been started");
    }
}
