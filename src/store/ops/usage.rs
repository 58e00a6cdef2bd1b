//! Reads the duration, CPU time and peak memory of attempts.

use std::collections::HashMap;

use crate::domain::status::Status;
use crate::domain::transition::Entity;
use crate::store::engine::{Query, query};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_attempts, status_transitions};

/// The attempts of one task. Times are Unix seconds.
#[derive(Debug, Default)]
pub(crate) struct Attempts {
    /// When the latest one started.
    pub started_at: Option<f64>,
    /// When it ended, unless it is running.
    pub stopped_at: Option<f64>,
    /// How long those that have ended ran, in seconds.
    pub seconds: Option<f64>,
    pub cpu_seconds: Option<f64>,
    pub max_rss_kib: Option<i64>,
    ends: Vec<f64>,
}

type AttemptRow = (String, f64, Option<f64>, Option<f64>, Option<i64>);

/// Reads the attempts of these tasks, by their ids.
pub(crate) fn attempts_of(ids: Vec<String>) -> impl Query<Output = HashMap<String, Attempts>> {
    query("read how long tasks ran", move |conn| {
        use leasehold_attempts::dsl as ended;
        use status_transitions::dsl;
        let mut all: HashMap<String, Attempts> = HashMap::new();
        for ids in ids.chunks(500) {
            let transitions: Vec<(String, String, f64)> = dsl::status_transitions
                .select((dsl::entity_id, dsl::status, dsl::created_at))
                .filter(dsl::entity_type.eq(Entity::ScheduleRun.as_str()))
                .filter(dsl::entity_id.eq_any(ids))
                .order((dsl::created_at.asc(), dsl::id.asc()))
                .load(conn)?;
            let rows: Vec<AttemptRow> = ended::leasehold_attempts
                .select((
                    ended::task_id,
                    ended::ended_at,
                    ended::user_seconds,
                    ended::system_seconds,
                    ended::max_rss_kib,
                ))
                .filter(ended::task_id.eq_any(ids))
                .load(conn)?;
            for (id, ended_at, user, system, max_rss_kib) in rows {
                let task = all.entry(id).or_default();
                task.ends.push(ended_at);
                task.max_rss_kib = task.max_rss_kib.max(max_rss_kib);
                task.cpu_seconds =
                    [task.cpu_seconds, user, system].into_iter().flatten().reduce(|a, b| a + b);
            }
            for (id, status, at) in transitions {
                all.entry(id).or_default().add_transition(&status, at);
            }
        }
        Ok(all)
    })
}

impl Attempts {
    fn add_transition(&mut self, status: &str, at: f64) {
        if status == Status::Running.as_str() {
            (self.started_at, self.stopped_at) = (Some(at), None);
        } else if let (Some(start), None) = (self.started_at, self.stopped_at) {
            // A transition has the time at which a worker stored it, which may be hours after the attempt has ended.
            let stop = self.ends.iter().copied().filter(|end| *end > start).fold(at, f64::min);
            self.stopped_at = Some(stop);
            *self.seconds.get_or_insert(0.0) += stop - start;
        }
    }
}
