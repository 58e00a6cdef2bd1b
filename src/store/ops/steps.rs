//! The steps of a workflow. Each step has one row, which belongs to the last attempt that started it.

use super::Operation;
use super::tasks::is_running_in;
use crate::domain::erased::Sort;
use crate::domain::run::Attempt;
use crate::store::encoding::fit_optional;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::prelude::*;
use crate::store::rows::StepRow;
use crate::store::schema::leasehold_steps;

/// Stores steps that have started or ended.
///
/// Only the current attempt of a running task may write. The owner of the lease is not checked, since it can change
/// during an attempt.
#[derive(Debug, Clone)]
pub struct StoreSteps {
    /// The attempt that writes.
    pub attempt: Attempt,
    /// The steps.
    pub steps: Vec<StepRecord>,
}

/// One step as it is stored.
#[derive(Debug, Clone, PartialEq, Insertable, AsChangeset)]
#[diesel(table_name = leasehold_steps, treat_none_as_null = true)]
pub struct StepRecord {
    /// The number of the step, from 1.
    pub step: i32,
    /// The name, if the step has one.
    pub name: Option<String>,
    /// The kind, or `check` for a completion contract that is not met.
    pub kind: String,
    /// When the step started, in Unix seconds.
    pub begun_at: f64,
    /// When the step ended, in Unix seconds.
    pub ended_at: Option<f64>,
    /// The exit code; `-N` for signal N.
    pub exit_code: Option<i32>,
    /// Why the runner ended the attempt at this step, if not for the exit code.
    pub problem: Option<String>,
}

impl Operation for StoreSteps {
    const NAME: &'static str = "store the steps of a workflow";

    /// Whether this is still the current attempt. If not, nothing was written.
    type Output = bool;

    fn subject(&self) -> Option<&str> {
        Some(&self.attempt.task_id)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        use leasehold_steps::dsl;
        if !is_running_in(conn, &self.attempt)? {
            return Ok(false);
        }
        let Attempt { task_id, attempt } = &self.attempt;
        for step in &self.steps {
            let step = &StepRecord {
                name: fit_optional(conn, step.name.as_deref())?,
                problem: fit_optional(conn, step.problem.as_deref())?,
                ..step.clone()
            };
            let row = (dsl::task_id.eq(task_id), dsl::attempt.eq(attempt), step);
            on!(conn, c => {
                diesel::insert_into(dsl::leasehold_steps)
                    .values(row)
                    .on_conflict((dsl::task_id, dsl::step))
                    .do_update()
                    .set((dsl::attempt.eq(attempt), step))
                    .execute(c)
                    .map(drop)
            })?;
        }
        Ok(true)
    }
}

/// Lists the steps that have started, in order.
pub fn list_steps(task_id: String) -> impl Query<Output = Vec<StepRow>> {
    query("read the steps of a workflow", move |conn| {
        use leasehold_steps::dsl;
        let mut rows: Vec<StepRow> = dsl::leasehold_steps
            .select(StepRow::as_select())
            .filter(dsl::task_id.eq(&task_id))
            .load(conn)?;
        rows.sort_on(|row| row.step);
        Ok(rows)
    })
}

/// The step that made an attempt fail.
#[derive(Queryable)]
pub(crate) struct FailedStep {
    pub step: i32,
    pub name: Option<String>,
    pub kind: String,
    pub problem: Option<String>,
}

/// Returns the step that made this attempt fail. There is at most one, since it ends the attempt.
pub(crate) fn failed_step(
    conn: &mut AnyConn,
    attempt: &Attempt,
) -> QueryResult<Option<FailedStep>> {
    use leasehold_steps::dsl;
    dsl::leasehold_steps
        .select((dsl::step, dsl::name, dsl::kind, dsl::problem))
        .filter(dsl::task_id.eq(&attempt.task_id))
        .filter(dsl::attempt.eq(attempt.attempt))
        .filter(dsl::exit_code.ne(0).or(dsl::problem.is_not_null()))
        .first(conn)
        .optional()
}

/// As [`failed_step`], outside a transaction.
pub(crate) fn find_failed_step(attempt: Attempt) -> impl Query<Output = Option<FailedStep>> {
    query("read the step that has failed", move |conn| failed_step(conn, &attempt))
}

/// Makes a workflow start again at its first step.
pub(crate) fn forget_steps(conn: &mut AnyConn, task_id: &str) -> QueryResult<()> {
    use leasehold_steps::dsl;
    diesel::delete(dsl::leasehold_steps.filter(dsl::task_id.eq(task_id))).execute(conn).map(drop)
}
