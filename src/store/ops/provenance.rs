//! The provenance of attempts, and the states of the code that batches have run.

use std::collections::HashMap;

use super::Operation;
use crate::domain::json;
use crate::domain::results::{Code, Provenance};
use crate::domain::run::Attempt;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::Kept;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_code, leasehold_provenance, schedule_runs};
use crate::store::sets::Ids;

/// Stores the provenance of an attempt.
#[derive(Debug, Clone)]
pub(crate) struct StoreProvenance {
    attempt: Attempt,
    facts: String,
}

impl StoreProvenance {
    pub fn new(attempt: Attempt, provenance: &Provenance) -> StoreProvenance {
        StoreProvenance { attempt, facts: json::dumps(provenance) }
    }

    pub(super) fn facts(&self) -> &str {
        &self.facts
    }
}

impl Operation for StoreProvenance {
    const NAME: &'static str = "store the provenance of an attempt";
    type Output = ();

    fn subject(&self) -> Option<&str> {
        Some(&self.attempt.task_id)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_provenance::dsl;
        let row = (
            dsl::task_id.eq(&self.attempt.task_id),
            dsl::attempt.eq(self.attempt.attempt),
            dsl::facts.eq(JsonText(self.facts.clone())),
        );
        on!(conn, c => {
            let insert = diesel::insert_into(dsl::leasehold_provenance).values(row);
            Kept(insert.on_conflict_do_nothing()).execute(c).map(drop)
        })
    }
}

/// Notes that a batch runs this code. A state that it has run before keeps its time.
#[derive(Debug, Clone)]
pub(crate) struct StoreCode {
    pub batch_id: String,
    pub code: Code,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for StoreCode {
    const NAME: &'static str = "store the code of a batch";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_code::dsl;
        let row = (
            dsl::batch_id.eq(&self.batch_id),
            dsl::id.eq(self.code.id()),
            dsl::seen_at.eq(self.at),
            dsl::facts.eq(JsonText(json::dumps(&self.code))),
        );
        on!(conn, c => {
            let insert = diesel::insert_into(dsl::leasehold_code).values(row);
            insert.on_conflict_do_nothing().execute(c).map(drop)
        })
    }
}

/// Reads the provenance of the latest attempt of these tasks. An earlier attempt's may be that of other code, so it is no substitute.
pub(crate) fn provenance_of(
    task_ids: Vec<String>,
) -> impl Query<Output = HashMap<String, Provenance>> {
    query("read the provenance of tasks", move |conn| {
        use leasehold_provenance::dsl;
        let ids = Ids::new(conn, &task_ids);
        let latest = schedule_runs::table
            .filter(schedule_runs::id.eq(dsl::task_id))
            .select(schedule_runs::lease_attempts)
            .single_value();
        let rows = dsl::leasehold_provenance
            .select((dsl::task_id, dsl::facts))
            .filter(ids.have("task_id"))
            .filter(dsl::attempt.nullable().eq(latest));
        let rows: Vec<(String, JsonText)> = Kept(rows).load(conn)?;
        rows.into_iter().map(|(id, facts)| Ok((id, facts.parse()?))).collect()
    })
}

/// Lists the states of the code that these batches have run, oldest first.
pub(crate) fn code_of_batches(batch_ids: Vec<String>) -> impl Query<Output = Vec<Code>> {
    query("read the code of batches", move |conn| {
        use leasehold_code::dsl;
        let ids = Ids::new(conn, &batch_ids);
        let rows = dsl::leasehold_code.select(dsl::facts).filter(ids.have("batch_id"));
        let rows: Vec<JsonText> = Kept(rows.order((dsl::seen_at, dsl::id))).load(conn)?;
        rows.iter().map(JsonText::parse).collect()
    })
}
