//! Lists of tasks by outcome, name or id, and the facts that lists show beside each task.

use std::collections::{BTreeSet, HashMap, HashSet};

use diesel::dsl::sql;
use diesel::sql_types::{Bool, Text};

use super::Page;
use super::agent_runs::{AgentResult, agent_result};
use super::lineage::NOT_RETRIED;
use crate::domain::erased::Sort;
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::{MultiBackend, Query, query};
use crate::store::fragments::{
    Before, Condition, IDS_PER_STATEMENT, LAST, LISTED, NOT_DISCARDED, Position, QUEUED, SETTLED,
};
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{leasehold_agent_runs, leasehold_attempts, schedule_runs};

const END: Position = (f64::INFINITY, String::new());

/// Tasks that are neither queued nor running.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Settled {
    pub statuses: &'static [Status],
    /// The earliest time of their last change, in Unix seconds.
    pub since: f64,
    pub without_retried: bool,
}

/// Lists a page of settled tasks by their last change, newest first.
pub(crate) fn settled_page(
    tasks: Settled,
    before: Option<Position>,
    limit: u32,
) -> impl Query<Output = Page<Run>> {
    query("list a page of tasks", move |conn| {
        use schedule_runs::dsl;
        let mut rows: Vec<Run> = Vec::new();
        // The index is ordered within each status, so one statement for all of them would sort every row.
        for status in tasks.statuses {
            let mut list = dsl::schedule_runs
                .select(Run::as_select())
                .filter(Condition(LISTED))
                .filter(SETTLED)
                .filter(dsl::status.eq(status.as_str()))
                .filter(dsl::updated_at.ge(tasks.since))
                .filter(Before("(updated_at, id)", before.clone().unwrap_or(END)))
                .order((dsl::updated_at.desc(), dsl::id.desc()))
                .limit(limit.into())
                .into_boxed();
            if tasks.without_retried {
                list = list.filter(Condition(NOT_RETRIED)).filter(Condition(NOT_DISCARDED));
            }
            rows.extend(list.load::<Run>(conn)?);
        }
        let changed_at = |task: &Run| task.updated_at.unwrap_or(0.0);
        rows.sort_with(|a, b| {
            changed_at(b).total_cmp(&changed_at(a)).then_with(|| b.id.cmp(&a.id))
        });
        rows.truncate(limit as usize);
        Ok(Page::new(rows, limit.into(), |last| Some((changed_at(last), last.id.clone()))))
    })
}

/// Tasks whose name contains a text in any letter case, or whose id starts with a prefix.
#[derive(Debug, Clone)]
pub(crate) struct Search {
    pub text: String,
    pub id_prefix: Option<String>,
}

impl Search {
    fn tasks(&self) -> schedule_runs::BoxedQuery<'static, MultiBackend> {
        let lower = |c: char| c.to_lowercase().next().unwrap_or(c);
        // `lower` of SQLite folds only ASCII, so the other letters of the text are folded one by one. A letter needs no quoting.
        let letters: BTreeSet<char> = self.text.chars().filter(|c| !c.is_ascii()).collect();
        let cases = letters.into_iter().flat_map(|c| c.to_uppercase().take(1).chain([c]));
        let capitals: BTreeSet<char> = cases.filter(|c| !c.is_ascii() && lower(*c) != *c).collect();
        let name = capitals.into_iter().fold("name".to_owned(), |name, capital| {
            format!("replace({name}, '{capital}', '{}')", lower(capital))
        });
        let text: String = self.text.chars().map(lower).collect();
        let prefix = self.id_prefix.clone().unwrap_or_default();
        let end = self.id_prefix.as_ref().map(|prefix| format!("{prefix}{LAST}"));
        let matches = sql::<Bool>(&format!(
            "id IN (SELECT task_id FROM leasehold_tasks WHERE name IS NOT NULL AND lower({name}) LIKE "
        ))
        .bind::<Text, _>(format!("%{}%", like_literal(&text)))
        .sql(" ESCAPE '!' UNION ALL SELECT id FROM schedule_runs WHERE id LIKE ")
        .bind::<Text, _>(format!("{}%", like_literal(&prefix)))
        .sql(" ESCAPE '!' AND id >= ")
        .bind::<Text, _>(prefix)
        .sql(" AND id < ")
        .bind::<Text, _>(end.unwrap_or_default())
        .sql(")");
        schedule_runs::table.filter(Condition(LISTED)).into_boxed().filter(matches)
    }
}

/// Escapes the wildcards of LIKE with `!`.
fn like_literal(text: &str) -> String {
    text.replace('!', "!!").replace('%', "!%").replace('_', "!_")
}

/// Lists a page of matching tasks by their submit, newest first.
pub(crate) fn search_page(
    search: Search,
    before: Option<Position>,
    limit: u32,
) -> impl Query<Output = Page<Run>> {
    query("search the tasks", move |conn| {
        use schedule_runs::dsl;
        let rows: Vec<Run> = search
            .tasks()
            .select(Run::as_select())
            .filter(Before("(created_at, id)", before.clone().unwrap_or(END)))
            .order((dsl::created_at.desc(), dsl::id.desc()))
            .limit(limit.into())
            .load(conn)?;
        Ok(Page::new(rows, limit.into(), |last| Some((last.created_at, last.id.clone()))))
    })
}

/// Counts matching tasks, up to `max`.
pub(crate) fn count_matches(search: Search, max: u32) -> impl Query<Output = usize> {
    query("count the matching tasks", move |conn| {
        Ok(search.tasks().select(schedule_runs::id).limit(max.into()).load::<String>(conn)?.len())
    })
}

/// Lists the submit times and ids of the newest matching tasks.
pub(crate) fn matching_positions(search: Search, max: u32) -> impl Query<Output = Vec<Position>> {
    query("search the names and ids of tasks", move |conn| {
        use schedule_runs::dsl;
        let tasks = search.tasks().select((dsl::created_at, dsl::id));
        tasks.order((dsl::created_at.desc(), dsl::id.desc())).limit(max.into()).load(conn)
    })
}

/// Reads the result of each of these tasks that has one.
pub(crate) fn agent_results(ids: Vec<String>) -> impl Query<Output = HashMap<String, AgentResult>> {
    query("read the results of agents", move |conn| {
        let mut agents = HashSet::new();
        for ids in ids.chunks(IDS_PER_STATEMENT) {
            let with_cost = leasehold_attempts::table
                .select(leasehold_attempts::task_id)
                .filter(leasehold_attempts::task_id.eq_any(ids))
                .filter(leasehold_attempts::output_tokens.is_not_null());
            agents.extend(with_cost.load::<String>(conn)?);
            let with_report = leasehold_agent_runs::table
                .select(leasehold_agent_runs::task_id)
                .filter(leasehold_agent_runs::task_id.eq_any(ids));
            agents.extend(with_report.load::<String>(conn)?);
        }
        agents.into_iter().map(|id| Ok((id.clone(), agent_result(id).run(conn)?))).collect()
    })
}

/// Reads the capabilities of the first waiting tasks of a status, and since when each has waited in Unix seconds.
pub(crate) fn waiting_needs(
    status: Status,
    limit: u32,
) -> impl Query<Output = Vec<(Option<JsonText>, f64)>> {
    query("read what the waiting tasks need", move |conn| {
        use schedule_runs::dsl;
        let list = dsl::schedule_runs
            .select((dsl::required_capabilities, dsl::updated_at, dsl::created_at))
            .filter(Condition(LISTED))
            .limit(limit.into())
            .into_boxed();
        let list = match status {
            Status::Queued => list.filter(QUEUED).order((dsl::queued_at.asc(), dsl::id.asc())),
            _ => list
                .filter(SETTLED)
                .filter(dsl::status.eq(status.as_str()))
                .order((dsl::updated_at.asc(), dsl::id.asc())),
        };
        let rows: Vec<(Option<JsonText>, Option<f64>, f64)> = list.load(conn)?;
        Ok(rows
            .into_iter()
            .map(|(needs, changed, made)| (needs, changed.unwrap_or(made)))
            .collect())
    })
}
