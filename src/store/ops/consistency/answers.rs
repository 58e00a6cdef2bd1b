//! Reads the stored answers to requests with an idempotency key.

use std::collections::HashMap;

use super::super::grouped;
use crate::domain::consistency::Answer;
use crate::store::engine::AnyConn;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_dispatch_keys, leasehold_transition_keys};

#[derive(Queryable)]
pub(crate) struct StoredAnswer {
    /// The task or the notification.
    entity_id: String,
    key: String,
    transition_id: String,
    previous_status: String,
    status: String,
}

/// The answers for each task or notification.
pub(crate) type Answers = HashMap<String, Vec<StoredAnswer>>;

pub(crate) fn of_tasks(conn: &mut AnyConn, ids: &[&str]) -> QueryResult<Answers> {
    use leasehold_transition_keys::dsl;
    dsl::leasehold_transition_keys
        .select((dsl::task_id, dsl::key, dsl::transition_id, dsl::previous_status, dsl::status))
        .filter(dsl::task_id.eq_any(ids))
        .load(conn)
        .map(by_entity)
}

pub(crate) fn of_notifications(conn: &mut AnyConn, ids: &[&str]) -> QueryResult<Answers> {
    use leasehold_dispatch_keys::dsl;
    dsl::leasehold_dispatch_keys
        .select((dsl::dispatch_id, dsl::key, dsl::transition_id, dsl::previous_status, dsl::status))
        .filter(dsl::dispatch_id.eq_any(ids))
        .load(conn)
        .map(by_entity)
}

/// Takes the answers of a task or a notification. `transition_ids` are the ids of its history.
pub(crate) fn take(answers: &mut Answers, id: &str, transition_ids: &[String]) -> Vec<Answer> {
    let stored = answers.remove(id).unwrap_or_default().into_iter();
    let answer = |stored: StoredAnswer| Answer {
        key: stored.key,
        transition: transition_ids.iter().position(|id| *id == stored.transition_id),
        change: (stored.previous_status, stored.status),
    };
    stored.map(answer).collect()
}

fn by_entity(answers: Vec<StoredAnswer>) -> Answers {
    grouped(answers.into_iter().map(|answer| (answer.entity_id.clone(), answer)))
}
