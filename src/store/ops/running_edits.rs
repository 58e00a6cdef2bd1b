//! The two edits that reach running tasks: a longer timeout, and the cap of a batch.

use super::Operation;
use super::batches::{locked_batch, member_ids};
use super::limits::SetLimit;
use super::state_tokens::add_limit;
use super::task_pauses::wake_workers;
use super::tasks::locked_statuses;
use crate::domain::batch::limit_name;
use crate::domain::json::{self, Value};
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, on, with_large_cache};
use crate::store::meter::Meter;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_batches, leasehold_tasks};
use crate::store::sets::TASKS_PER_TRANSACTION;

/// Stores a new timeout for the tasks that are still running. Their workers pass it on.
#[derive(Debug, Clone)]
pub(crate) struct ExtendTimeouts {
    pub task_ids: Vec<String>,
    pub seconds: f64,
}

impl Operation for ExtendTimeouts {
    const NAME: &'static str = "extend timeouts";
    /// The tasks that were changed.
    type Output = Vec<String>;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Vec<String>> {
        let mut changed = Vec::new();
        for (id, status) in locked_statuses(conn, &self.task_ids)? {
            let task = leasehold_tasks::table.find(&id);
            let text: Option<JsonText> =
                task.select(leasehold_tasks::settings).first(conn).optional()?.flatten();
            // Only this field changes, since the others hold sealed variables.
            let (Status::Running, Some(Value::Object(mut settings))) =
                (status, text.map(|it| it.value()))
            else {
                continue;
            };
            settings.insert(
                "timeout".into(),
                json::parse(&json::dumps(&self.seconds)).unwrap_or_default(),
            );
            let update = diesel::update(task)
                .set(leasehold_tasks::settings.eq(JsonText(json::dumps(&settings))));
            on!(&mut *conn, c => update.execute(c))?;
            changed.push(id);
        }
        wake_workers(conn)?;
        Ok(changed)
    }
}

/// Sets how many tasks of a batch may run at once. A batch without a limit gets one.
#[derive(Debug, Clone)]
pub(crate) struct SetMaxParallel {
    pub batch_id: String,
    pub tasks: i32,
    pub meter: Meter,
}

impl Operation for SetMaxParallel {
    const NAME: &'static str = "set the cap of a batch";
    /// Whether the batch exists.
    type Output = bool;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        use leasehold_batches::dsl;
        let Some(row) = locked_batch(conn, &self.batch_id)? else { return Ok(false) };
        let name = row.limit_name.unwrap_or_else(|| limit_name(&row.name, &row.id));
        let cap = (dsl::limit_name.eq(&name), dsl::max_parallel.eq(self.tasks));
        diesel::update(dsl::leasehold_batches.find(&row.id)).set(cap).execute(conn)?;
        // An ended batch gets its limit back when it is reopened.
        if row.ended_at.is_none() {
            SetLimit { name: name.clone(), slots: Some(self.tasks), only_missing: false }
                .run(conn)?;
        }
        // Ended tasks need the limit too, since a retry copies it from them.
        let ids = member_ids(row.id, Vec::new()).run(conn)?;
        for (number, chunk) in ids.chunks(TASKS_PER_TRANSACTION).enumerate() {
            self.meter.reach_in_transaction(number * TASKS_PER_TRANSACTION, ids.len())?;
            with_large_cache(conn, |conn| add_limit(conn, chunk, &name))?;
        }
        wake_workers(conn).map(|()| true)
    }
}
