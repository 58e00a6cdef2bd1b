//! Checks whether any task is due soon, so that the worker knows when to keep the machine awake.

use super::accounts::admit_probes;
use super::claims::{Outstanding, WAITING, busy};
use super::pauses::list_pauses;
use super::quotas;
use crate::domain::capability::BEHIND;
use crate::domain::claim_plan::Offer;
use crate::domain::json::{self, Value};
use crate::domain::pause::Pauses;
use crate::domain::schedule::ScheduledTask;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, at_one_moment, query};
use crate::store::fragments::NotPaused;
use crate::store::prelude::*;
use crate::store::schema::leasehold_schedules;

/// Whether a worker with this offer could start a task within so many seconds.
///
/// Tasks that wait for a dependency are ignored. The dependency itself counts if it can run here.
pub(crate) fn has_work_within(offer: Offer, now: f64, seconds: f64) -> impl Query<Output = bool> {
    query("look for work that is due", move |conn| {
        // Otherwise a task that is woken between two reads would be missed by both.
        at_one_moment(conn, |conn| {
            let pauses: Pauses = list_pauses().run(conn)?.into_iter().map(|it| it.scope).collect();
            let (pauses, end) = (pauses.for_worker(&offer.capabilities), now + seconds);
            let (_, mut limits) = busy(None).run(conn)?;
            admit_probes(conn, &mut limits, end)?;
            let closed = limits.into_iter().filter(|(limit, _)| limit.room(0, end) == 0);
            let held = quotas::held(conn, now, end)?;
            let full_limits = Some(closed.map(|(limit, _)| limit.name).chain(held).collect());
            let open = Outstanding { offer: Offer { full_limits, ..offer.clone() } };
            Ok(open.any_queued(conn, &pauses)?
                || open.any(conn, NotPaused(WAITING, &pauses), Some(end))?
                || any_fires(conn, &open.offer, &pauses, end)?)
        })
    })
}

fn any_fires(conn: &mut AnyConn, offer: &Offer, pauses: &Pauses, end: f64) -> QueryResult<bool> {
    use leasehold_schedules::dsl;
    let due = dsl::leasehold_schedules.filter(dsl::paused_at.is_null().and(dsl::next_at.le(end)));
    let tasks: Vec<JsonText> = due.select(dsl::task).load(conn)?;
    let mut tasks = tasks.iter().filter_map(|task| ScheduledTask::read(&task.0, None).ok());
    Ok(tasks.any(|ScheduledTask { spec, .. }| {
        let (kind, target) = (&spec.action_kind, &spec.execution_target);
        let command = spec.args.get("action_command").and_then(Value::as_str).unwrap_or_default();
        let needs = Vec::from_iter(spec.required_capabilities.iter().filter(|it| *it != BEHIND));
        let needs = json::dumps(&needs);
        !pauses.hold(kind, target)
            && offer.allows(command, Some(&needs))
            && offer.serves(kind, Some(&needs), Some(target)).is_some()
    }))
}
