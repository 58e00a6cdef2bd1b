//! The costs of removed tasks. Money that was spent stays in the totals.

use super::tasks::AttemptCost;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::schema::{
    leasehold_agent_runs, leasehold_attempts, leasehold_removed_costs, leasehold_tasks,
    schedule_runs,
};

/// The task, the attempt, its end, its tokens in and out, and its price.
type Row = (String, i32, f64, Option<i64>, Option<i64>, Option<f64>);

/// Copies the costs of tasks that are about to be removed.
pub(super) fn keep(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<()> {
    use leasehold_agent_runs::dsl as runs;
    use leasehold_attempts::dsl as attempts;
    use leasehold_removed_costs::dsl;
    let mut rows: Vec<Row> = attempts::leasehold_attempts
        .filter(attempts::task_id.eq_any(task_ids))
        .filter(attempts::output_tokens.is_not_null())
        .select((
            attempts::task_id,
            attempts::attempt,
            attempts::ended_at,
            attempts::input_tokens,
            attempts::output_tokens,
            attempts::cost_usd,
        ))
        .load(conn)?;
    let partial: Vec<(String, i32, f64)> = runs::leasehold_agent_runs
        .left_join(leasehold_tasks::table.on(leasehold_tasks::task_id.eq(runs::task_id)))
        .filter(runs::task_id.eq_any(task_ids))
        .filter(Condition("(is_cut_short <> 0 OR lease_expiries > 0)"))
        .select((runs::task_id, runs::attempt, runs::ended_at))
        .load(conn)?;
    // An attempt can have both kinds of rows, so these get negative numbers.
    rows.extend(partial.into_iter().map(|(id, attempt, at)| (id, -attempt, at, None, None, None)));
    for (task_id, number, ended_at, input_tokens, output_tokens, usd) in rows {
        let (kind, name, needs): (String, Option<String>, Option<JsonText>) = schedule_runs::table
            .left_join(leasehold_tasks::table.on(leasehold_tasks::task_id.eq(schedule_runs::id)))
            .filter(schedule_runs::id.eq(&task_id))
            .select((
                schedule_runs::action_kind,
                leasehold_tasks::name.nullable(),
                schedule_runs::required_capabilities,
            ))
            .first(conn)?;
        let run = runs::leasehold_agent_runs.find((&task_id, number.abs()));
        let payer: Option<Option<String>> = run.select(runs::payer).first(conn).optional()?;
        let row = (
            dsl::task_id.eq(&task_id),
            dsl::number.eq(number),
            dsl::ended_at.eq(ended_at),
            dsl::name.eq(name),
            dsl::kind.eq(kind),
            dsl::input_tokens.eq(input_tokens),
            dsl::output_tokens.eq(output_tokens),
            dsl::cost_usd.eq(usd),
            dsl::needs.eq(needs.map(|needs| needs.0)),
            dsl::payer.eq(payer.flatten()),
        );
        diesel::insert_into(dsl::leasehold_removed_costs).values(row).execute(conn)?;
    }
    Ok(())
}

/// Lists what the attempts of removed tasks have cost.
pub(crate) fn list_removed_costs() -> impl Query<Output = Vec<AttemptCost>> {
    query("read the costs of removed tasks", |conn| {
        use leasehold_removed_costs::dsl;
        let cost = (
            dsl::ended_at,
            dsl::name,
            dsl::kind,
            dsl::input_tokens,
            dsl::output_tokens,
            dsl::cost_usd,
        );
        dsl::leasehold_removed_costs.select(cost).load(conn)
    })
}
