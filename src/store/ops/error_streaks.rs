//! A circuit breaker for provider errors that leasehold does not recognize.
//!
//! When several tasks of an account get the same error in a row, the tasks are probably not the cause. The streak is a row of
//! `leasehold_meta`, so that all workers count together.

use serde::{Deserialize, Serialize};

use super::Operation;
use super::limits::close;
use crate::domain::fnv::fnv;
use crate::domain::json;
use crate::domain::words::shortened_to_bytes;
use crate::store::engine::{AnyConn, on};
use crate::store::prelude::*;
use crate::store::schema::leasehold_meta::dsl;

/// How many different tasks must get the error.
const THRESHOLD: usize = 3;
const MAX_TASKS: usize = 1000;
/// The limit closes for as long as the streak has lasted, within these bounds in seconds.
const MIN_DELAY: f64 = 300.0;
const MAX_DELAY: f64 = 3600.0;

#[derive(Debug, Default, Serialize, Deserialize)]
struct Streak {
    error: String,
    task_ids: Vec<String>,
    first_at: f64,
    last_at: f64,
}

/// Counts a task's error, and closes the limits of its account if the streak is long enough.
#[derive(Debug, Clone)]
pub(crate) struct CountProviderError {
    pub limits: Vec<String>,
    pub task_id: String,
    pub message: String,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for CountProviderError {
    const NAME: &'static str = "count a provider's error";

    /// Until when the task should be parked, and why. Nothing if the error is the task's own failure.
    type Output = Option<(f64, String)>;

    fn exclusive_keys(&self) -> Vec<&str> {
        vec![Self::NAME]
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        let (key, error) = (key(&self.limits), fingerprint(&self.message));
        let stored: Option<String> =
            dsl::leasehold_meta.find(&key).select(dsl::value).first(conn).optional()?;
        let mut streak = stored
            .and_then(|text| serde_json::from_str::<Streak>(&text).ok())
            .filter(|streak| streak.error == error && self.at - streak.last_at < 2.0 * MAX_DELAY)
            .unwrap_or(Streak { error, first_at: self.at, ..Streak::default() });
        let is_new = !streak.task_ids.contains(&self.task_id);
        if is_new && streak.task_ids.len() < MAX_TASKS {
            streak.task_ids.push(self.task_id.clone());
        }
        streak.last_at = self.at;
        let value = dsl::value.eq(json::dumps(&streak));
        on!(&mut *conn, c => {
            let insert = diesel::insert_into(dsl::leasehold_meta).values((dsl::key.eq(&key), value.clone()));
            insert.on_conflict(dsl::key).do_update().set(value).execute(c)
        })?;
        let count @ THRESHOLD.. = streak.task_ids.len() else { return Ok(None) };
        let until = self.at + (self.at - streak.first_at).clamp(MIN_DELAY, MAX_DELAY);
        let why = format!(
            "{count} tasks in a row got the same error: {}",
            shortened_to_bytes(&self.message, 200)
        );
        // If the tasks are the cause after all, they must not keep the healthy ones behind them from starting.
        if is_new {
            close(conn, &self.limits, until, &why)?;
        }
        Ok(Some((until, why)))
    }
}

pub(super) fn end_streak(conn: &mut AnyConn, limits: &[String]) -> QueryResult<()> {
    diesel::delete(dsl::leasehold_meta.find(key(limits))).execute(conn).map(drop)
}

fn key(limits: &[String]) -> String {
    format!("error_streak:{}", limits.join(","))
}

/// Ignores words with digits, since request ids and times differ from task to task.
fn fingerprint(message: &str) -> String {
    let words = message.split(|c: char| !c.is_alphanumeric() && !"-_".contains(c));
    fnv(words.filter(|word| !word.contains(char::is_numeric)).collect::<String>().as_bytes())
        .to_string()
}
