//! Changes the status of a notification.

use super::insert_transition;
use crate::domain::dispatch::DispatchStatus;
use crate::domain::reason::Reason;
use crate::domain::transition::{Entity, Principal};
use crate::store::encoding::fit_optional;
use crate::store::engine::AnyConn;
use crate::store::fragments::Kept;
use crate::store::moment::Moment;
use crate::store::prelude::*;
use crate::store::schema::dispatch_outbox;

/// A change of a notification's status. The caller has checked that the change is allowed. A column stays as it is where its
/// field is `None`.
#[derive(Debug)]
pub(crate) struct DispatchChange<'a> {
    pub id: &'a str,
    pub from: DispatchStatus,
    pub to: DispatchStatus,
    pub reason: &'a Reason,
    pub principal: &'a Principal,
    /// If present, the change applies only while the notification is still at this attempt.
    pub seen_attempt: Option<i32>,
    /// How many attempts to send it have begun.
    pub attempt: Option<i32>,
    /// When the next attempt is due, or when the lease of the current attempt expires.
    pub next: Option<Moment>,
    pub last_error: Option<Option<&'a str>>,
    /// In Unix seconds: the row's `updated_at` and the transition's `created_at`.
    pub at: f64,
    pub transition_id: &'a str,
}

/// Changes the notification and writes the transition, if the notification has the expected status and attempt.
/// Returns whether anything was written.
pub(crate) fn swap_dispatch(conn: &mut AnyConn, change: &DispatchChange<'_>) -> QueryResult<bool> {
    use dispatch_outbox::dsl;
    let error = fit_optional(conn, change.last_error.flatten())?;
    let columns = (
        dsl::status.eq(change.to.as_str()),
        dsl::updated_at.eq(change.at),
        change.attempt.map(|attempt| dsl::attempt.eq(attempt)),
        change.last_error.map(|_| dsl::last_error.eq(error.as_deref())),
    );
    let next = change.next.map(|next| dsl::next_attempt_at.eq(next.on(conn).assume_not_null()));
    let target = dsl::dispatch_outbox
        .filter(dsl::id.eq(change.id))
        .filter(dsl::status.eq(change.from.as_str()));
    let mut update = diesel::update(target).set((columns, next)).into_boxed();
    if let Some(attempt) = change.seen_attempt {
        update = update.filter(dsl::attempt.eq(attempt));
    }
    let changed: Option<String> = Kept(update.returning(dsl::id)).get_result(conn).optional()?;
    if changed.is_none() {
        return Ok(false);
    }
    insert_transition(
        conn,
        change.transition_id,
        (Entity::Dispatch, change.id),
        (change.from.as_str(), change.to.as_str()),
        change.reason,
        change.principal,
        change.at,
    )?;
    Ok(true)
}
