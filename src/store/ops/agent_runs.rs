//! Stores an agent's report for each attempt, and combines the reports into the task's result.

use std::collections::BTreeMap;

use super::Operation;
use super::accounts::close_account;
use super::change::{Made, PlainChange};
use super::conversations::Conversation;
use super::outcomes::Finish;
use super::output_chunks::LastOutput;
use super::provenance::StoreProvenance;
use super::results::Sequel;
use super::state_tokens::add_limit;
use super::task_results::store_results;
use super::tasks::{AttemptCost, list_attempts, lost_leases};
use crate::domain::ending::Cost;
use crate::domain::payer::Payer;
use crate::domain::results::TaskResults;
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::encoding::{fit, fit_optional};
use crate::store::engine::{AnyConn, Evidence, Query, on, query};
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_agent_runs, leasehold_tasks, schedule_runs};

/// The stored result of one attempt.
#[derive(Debug, Clone, Queryable, Insertable)]
#[diesel(table_name = leasehold_agent_runs)]
pub(crate) struct AgentRun {
    pub task_id: String,
    pub attempt: i32,
    pub ended_at: f64,
    pub format: Option<String>,
    pub session: Option<String>,
    pub answer: Option<String>,
    pub denied: JsonText,
    pub check_output: Option<String>,
    /// Not 0 if the attempt has cost more than it has reported.
    pub is_cut_short: i32,
    /// What the agent proposes for its commit.
    pub subject: Option<String>,
    /// A [`Payer`].
    pub payer: Option<String>,
}

impl AgentRun {
    /// A value of `is_cut_short`: the next attempt either reports the missing cost, or is marked itself.
    pub const UNTIL_NEXT_REPORT: i32 = 2;
}

/// Agent data that is written together with the attempt's outcome.
#[derive(Debug, Clone)]
pub(crate) struct AgentReport {
    pub run: AgentRun,
    pub conversation: Option<Conversation>,
    /// The limits of an account that cannot be used, and why. They close until it works again.
    pub closes: Option<(Vec<String>, String)>,
    /// Whether the task is parked by its provider's quota, rather than at its own request.
    pub is_out_of_quota: bool,
}

/// [`Finish`] and everything else that is stored when an attempt ends, in one transaction.
#[derive(Debug, Clone)]
pub(crate) struct FinishWith {
    pub finish: Finish,
    /// When the attempt ended, if that was before its outcome is stored.
    pub ended_at: Option<f64>,
    pub report: Option<AgentReport>,
    /// For followers.
    pub last_output: Option<LastOutput>,
    /// The merge queue's next step.
    pub sequel: Option<Box<Sequel>>,
    pub results: Option<TaskResults>,
    /// Absent if it is stored already.
    pub provenance: Option<StoreProvenance>,
}

impl Operation for FinishWith {
    const NAME: &'static str = Finish::NAME;
    type Output = Option<Status>;

    fn subject(&self) -> Option<&str> {
        self.finish.subject()
    }

    fn exclusive_keys(&self) -> Vec<&str> {
        let conversation = self.report.iter().flat_map(|report| &report.conversation);
        let of_merge = self.sequel.iter().flat_map(|sequel| sequel.keys());
        conversation.map(|conversation| conversation.id.as_str()).chain(of_merge).collect()
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        self.finish.evidence(output)
    }

    fn plain_change(&self) -> Option<PlainChange<'_>> {
        let is_plain = matches!(
            self,
            FinishWith {
                ended_at: None,
                report: None,
                last_output: None,
                sequel: None,
                results: None,
                ..
            }
        );
        let change = self.finish.plain_change().filter(|_| is_plain)?;
        Some(PlainChange {
            provenance: self.provenance.as_ref().map(StoreProvenance::facts),
            ..change
        })
    }

    fn after_plain_change(&self, made: Made) -> Option<Self::Output> {
        self.finish.after_plain_change(made)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        let FinishWith { finish, .. } = self;
        let is_out_of_quota = self.report.as_ref().is_some_and(|report| report.is_out_of_quota);
        let status = finish.store(conn, self.ended_at.unwrap_or(finish.at), is_out_of_quota)?;
        if let (Some(_), Some(output)) = (status, &self.last_output) {
            output.store(conn, &finish.attempt)?;
        }
        if let (Some(_), Some(results)) = (status, &self.results) {
            store_results(conn, &finish.attempt.task_id, results)?;
        }
        if let (Some(_), Some(provenance)) = (status, &self.provenance) {
            provenance.run(conn)?;
        }
        if let (Some(status), Some(sequel)) = (status, &self.sequel) {
            sequel.store(conn, &finish.attempt.task_id, status)?;
        }
        let (Some(_), Some(report)) = (status, &self.report) else { return Ok(status) };
        let run = AgentRun {
            answer: fit_optional(conn, report.run.answer.as_deref())?,
            subject: fit_optional(conn, report.run.subject.as_deref())?,
            check_output: fit_optional(conn, report.run.check_output.as_deref())?,
            ..report.run.clone()
        };
        if run.attempt > 1 {
            use leasehold_agent_runs::dsl;
            diesel::update(dsl::leasehold_agent_runs.filter(dsl::task_id.eq(&run.task_id)))
                .filter(dsl::is_cut_short.eq(AgentRun::UNTIL_NEXT_REPORT))
                .set(dsl::is_cut_short.eq(0))
                .execute(conn)?;
        }
        on!(&mut *conn, c => diesel::insert_into(leasehold_agent_runs::table).values(&run).execute(c))?;
        if let Some(conversation) = &report.conversation {
            // A reply then needs its own directory, but this outcome and its answer are stored.
            let directory = fit(conn, &conversation.directory)?.into_owned();
            Conversation { directory, ..conversation.clone() }.store(conn)?;
        }
        if let Some((limits, why)) = &report.closes {
            close_account(conn, limits, why, &run.task_id, finish.at)?;
            // A step of a flow may use an account that its task does not name. Only the limit makes the task wait.
            for name in limits {
                add_limit(conn, std::slice::from_ref(&run.task_id), name)?;
            }
        }
        Ok(status)
    }
}

/// The result of a coding agent's task, across all ended attempts. For other tasks it is empty.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct AgentResult {
    /// The name of the agent's format.
    pub format: Option<String>,
    /// The final answer of the latest attempt that gave one.
    pub answer: Option<String>,
    /// The id of the agent's session.
    pub session: Option<String>,
    /// The tools that the agent was not permitted to use.
    pub denied: Vec<String>,
    /// The sum of the reported costs.
    pub cost: Option<Cost>,
    /// Whether an attempt ended before it could report its cost.
    pub is_cost_partial: bool,
    /// Who pays, by the number of each attempt for which that is known.
    pub payers: BTreeMap<i32, Payer>,
    /// The end of the output of the latest check that failed.
    pub(crate) check_output: Option<String>,
}

/// Reads the [`AgentResult`] of a task.
pub fn agent_result(task_id: String) -> impl Query<Output = AgentResult> {
    query("read the result of an agent", move |conn| {
        use leasehold_agent_runs::dsl;
        let attempts = list_attempts(task_id.clone()).run(conn)?;
        let costs = attempts.iter().filter_map(|attempt| {
            let (input_tokens, output_tokens) = attempt.input_tokens.zip(attempt.output_tokens)?;
            Some(Cost { input_tokens, output_tokens, usd: attempt.cost_usd, is_of_session: false })
        });
        let mut result = AgentResult { cost: costs.reduce(Cost::plus), ..AgentResult::default() };
        let runs = dsl::leasehold_agent_runs.filter(dsl::task_id.eq(&task_id));
        let runs: Vec<AgentRun> = runs.order(dsl::attempt.asc()).load(conn)?;
        // An attempt on a host that died has no row.
        result.is_cost_partial = !runs.is_empty() && lost_leases(conn, &task_id)? > 0;
        for run in runs {
            result.format = run.format;
            let payer = run.payer.as_deref().and_then(Payer::parse);
            result.payers.extend(payer.map(|payer| (run.attempt, payer)));
            result.answer = run.answer.or(result.answer);
            result.session = run.session.or(result.session);
            result.check_output = run.check_output.or(result.check_output);
            result.is_cost_partial |= run.is_cut_short != 0;
            let mut denied: Vec<String> = serde_json::from_str(&run.denied.0).unwrap_or_default();
            denied.retain(|tool| !result.denied.contains(tool));
            result.denied.extend(denied);
        }
        Ok(result)
    })
}

/// Lists attempts whose task has cost more than was reported. They have no numbers here.
pub fn list_partial_costs() -> impl Query<Output = Vec<AttemptCost>> {
    query("read which costs are incomplete", move |conn| {
        use leasehold_agent_runs::dsl;
        let rows: Vec<(f64, Option<String>, Option<String>)> = dsl::leasehold_agent_runs
            .left_join(leasehold_tasks::table.on(leasehold_tasks::task_id.eq(dsl::task_id)))
            .left_join(schedule_runs::table.on(schedule_runs::id.eq(dsl::task_id)))
            .filter(Condition("(is_cut_short <> 0 OR lease_expiries > 0)"))
            .select((
                dsl::ended_at,
                leasehold_tasks::name.nullable(),
                schedule_runs::action_kind.nullable(),
            ))
            .load(conn)?;
        let cost = |(ended_at, name, kind)| AttemptCost {
            ended_at,
            name,
            kind,
            input_tokens: None,
            output_tokens: None,
            usd: None,
        };
        Ok(rows.into_iter().map(cost).collect())
    })
}
