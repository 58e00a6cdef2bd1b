//! Finds work that will start without anybody's help.

use diesel::connection::DefaultLoadingMode;
use diesel::dsl::sql;
use diesel::sql_types::Text;

use super::claims::{Outstanding, busy_among};
use super::pauses::list_pauses;
use crate::domain::claim_plan::Offer;
use crate::domain::json::{self, Value};
use crate::domain::pause::Pauses;
use crate::domain::schedule::ScheduledTask;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, at_one_moment, query};
#[cfg(feature = "postgres")]
use crate::store::fragments::POSTGRES_COMMAND;
use crate::store::fragments::{Condition, NotPaused, SQLITE_COMMAND};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_schedules, leasehold_tasks, schedule_runs};

const WAITING: &str = "status IN ('waiting_dependency', 'retry_wait') AND schedule_id IS NULL";

/// Whether a worker with this offer could start a task within so many seconds.
///
/// A task that waits for another does not count: the other one does, if it can run here.
pub(crate) fn has_work_within(offer: Offer, now: f64, seconds: f64) -> impl Query<Output = bool> {
    query("look for work that is due", move |conn| {
        // Otherwise a task that is woken between two reads would be missed by both.
        at_one_moment(conn, |conn| {
            let pauses: Pauses = list_pauses().run(conn)?.into_iter().map(|it| it.scope).collect();
            let (pauses, end) = (pauses.for_worker(&offer.capabilities), now + seconds);
            let (_, limits) = busy_among(None, None, Some(now)).run(conn)?;
            let closed = limits.into_iter().filter(|(limit, _)| limit.room(0, end) == 0);
            let full_limits = Some(closed.map(|(limit, _)| limit.name).collect());
            let open = Outstanding { offer: Offer { full_limits, ..offer.clone() } };
            Ok(open.any_queued(conn, &pauses)?
                || any_wakes(conn, &open.offer, &pauses, end)?
                || any_fires(conn, &open.offer, &pauses, end)?)
        })
    })
}

fn any_wakes(conn: &mut AnyConn, offer: &Offer, pauses: &Pauses, end: f64) -> QueryResult<bool> {
    use schedule_runs::dsl;
    type Columns = (String, String, Option<JsonText>, Option<String>);
    let command = sql::<Text>(match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => POSTGRES_COMMAND,
        AnyConn::Sqlite(_) => SQLITE_COMMAND,
    });
    let due = leasehold_tasks::table
        .select(leasehold_tasks::task_id)
        .filter(Condition("wake_at IS NOT NULL"))
        .filter(leasehold_tasks::wake_at.le(end));
    let tasks = dsl::schedule_runs
        .select((dsl::action_kind, command, dsl::required_capabilities, dsl::execution_target))
        .filter(NotPaused(WAITING, pauses))
        .filter(dsl::id.eq_any(due));
    for row in diesel::RunQueryDsl::load_iter::<Columns, DefaultLoadingMode>(tasks, conn)? {
        let (kind, command, needs, target) = row?;
        let needs = needs.as_ref().map(|text| text.0.as_str());
        if can_run(offer, &kind, command.trim_start(), needs, target.as_deref()) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn any_fires(conn: &mut AnyConn, offer: &Offer, pauses: &Pauses, end: f64) -> QueryResult<bool> {
    use leasehold_schedules::dsl;
    let due = dsl::leasehold_schedules.filter(dsl::paused_at.is_null().and(dsl::next_at.le(end)));
    let tasks: Vec<JsonText> = due.select(dsl::task).load(conn)?;
    let mut tasks = tasks.iter().filter_map(|task| ScheduledTask::read(&task.0, None).ok());
    Ok(tasks.any(|ScheduledTask { spec, .. }| {
        let (kind, target) = (&spec.action_kind, &spec.execution_target);
        let command = spec.args.get("action_command").and_then(Value::as_str).unwrap_or_default();
        let needs = json::dumps(&spec.required_capabilities);
        !pauses.hold(kind, target) && can_run(offer, kind, command, Some(&needs), Some(target))
    }))
}

fn can_run(
    offer: &Offer,
    kind: &str,
    command: &str,
    needs: Option<&str>,
    target: Option<&str>,
) -> bool {
    offer.allows(command, needs) && offer.serves(kind, needs, target).is_some()
}
