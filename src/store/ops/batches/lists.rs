//! The order of a batch's rows, and the rows that its lists have withdrawn.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::reading::Member;
use crate::domain::capability::{BEHIND, has_option};
use crate::domain::json;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::status::Status;
use crate::domain::transition::Principal;
use crate::store::columns::JsonText;
use crate::store::encoding::fit_optional;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::Kept;
use crate::store::ops::Operation;
use crate::store::ops::change::{Change, swap};
use crate::store::ops::results::Discard;
use crate::store::ops::state_tokens::set_token;
use crate::store::ops::tasks::{find_task, locked_status};
use crate::store::prelude::*;
use crate::store::schema::{
    leasehold_batch_tasks as members, leasehold_batches as batches, schedule_runs,
};
use crate::store::sets::{Bulk, Ids, Shared};

/// For each list of a batch, the hashes of the bullets that it has passed over.
pub(crate) type ListNotes = BTreeMap<String, BTreeSet<u64>>;

pub(crate) fn list_notes(batch_id: String) -> impl Query<Output = ListNotes> {
    query("read the notes of a list", move |conn| {
        let notes = batches::table.find(&batch_id).select(batches::notes);
        let notes: Option<JsonText> = notes.first(conn).optional()?.flatten();
        Ok(notes.and_then(|text| serde_json::from_str(&text.0).ok()).unwrap_or_default())
    })
}

/// What a submit or an append changes besides adding rows.
#[derive(Debug, Clone, Default)]
pub(crate) struct ListUpdate {
    /// The number of each row, with that of the row that it follows.
    pub order: Vec<(i32, Option<i32>)>,
    /// The list that those rows have come from, unless they have one.
    pub source: Option<String>,
    /// The tasks of earlier rows that follow another row now.
    pub reordered: Vec<String>,
    pub withdrawals: Vec<Withdrawal>,
    /// The expired tasks that new rows replace.
    pub replaced: Vec<String>,
    pub notes: Option<ListNotes>,
}

/// Cancels the task of a row, unless it has started.
#[derive(Debug, Clone)]
pub(crate) struct Withdrawal {
    pub task_id: String,
    pub summary: String,
    pub by: Principal,
    pub transition_id: String,
}

impl ListUpdate {
    /// Gives rows this order. `earlier` are the rows that the batch has already.
    pub fn ordering(order: Vec<(i32, Option<i32>)>, earlier: &[Member]) -> ListUpdate {
        let follows: HashMap<i32, Option<i32>> = order.iter().copied().collect();
        let is_reordered = |row: &&Member| {
            follows.get(&row.number).is_some_and(|new| new.is_some() && *new != row.follows)
        };
        let reordered = earlier.iter().filter(is_reordered).map(|row| row.task_id.clone());
        ListUpdate { reordered: reordered.collect(), order, ..ListUpdate::default() }
    }

    /// `at` is in Unix seconds.
    pub(super) fn store(&self, conn: &mut AnyConn, batch_id: &str, at: f64) -> QueryResult<()> {
        self.store_order(conn, batch_id)?;
        self.wait_again(conn)?;
        for withdrawal in &self.withdrawals {
            withdrawal.store(conn, at)?;
        }
        Discard { task_ids: self.replaced.clone(), at }.run(conn)?;
        self.replaced.iter().try_for_each(|id| mark_withdrawn(conn, id))?;
        if let Some(notes) = &self.notes {
            let notes = batches::notes.eq(JsonText(json::dumps(notes)));
            diesel::update(batches::table.find(batch_id)).set(notes).execute(conn)?;
        }
        Ok(())
    }

    fn store_order(&self, conn: &mut AnyConn, batch_id: &str) -> QueryResult<()> {
        let source = fit_optional(conn, self.source.as_deref())?;
        let update = Bulk {
            sql: "UPDATE leasehold_batch_tasks SET follows = previous, source = coalesce(source, list)
                  FROM {rows} WHERE batch_id = $1 AND number = place",
            columns: [("place", "INTEGER"), ("previous", "INTEGER"), ("list", "TEXT")],
            shared: &[Shared::Text(batch_id)],
        };
        let text = |&(number, follows): &(i32, Option<i32>)| {
            (number.to_string(), follows.map(|it| it.to_string()))
        };
        let rows = Vec::from_iter(self.order.iter().map(text));
        let rows = rows
            .iter()
            .map(|(number, follows)| [Some(&**number), follows.as_deref(), source.as_deref()]);
        update.run(conn, rows).map(drop)
    }

    /// A worker may have found that these tasks can start, by the old order.
    fn wait_again(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use schedule_runs::dsl;
        if self.reordered.is_empty() {
            return Ok(());
        }
        let ids = Ids::new(conn, &self.reordered);
        let unstarted = dsl::schedule_runs
            .select((dsl::id, dsl::required_capabilities))
            .filter(ids.have("id"))
            .filter(dsl::lease_attempts.eq(0));
        let mut tasks: Vec<(String, Option<JsonText>)> = Kept(unstarted).load(conn)?;
        tasks.retain(|(_, needs)| has_option(needs.as_ref().map(|it| &*it.0), "stack"));
        let ids = Vec::from_iter(tasks.into_iter().map(|(id, _)| id));
        set_token(conn, &ids, BEHIND, true).map(drop)
    }
}

impl Withdrawal {
    fn store(&self, conn: &mut AnyConn, at: f64) -> QueryResult<()> {
        let id = &self.task_id;
        let Some(from @ (Status::Queued | Status::WaitingDependency)) = locked_status(conn, id)?
        else {
            return Ok(());
        };
        if find_task(id.clone()).run(conn)?.is_none_or(|task| task.lease_attempts > 0) {
            return Ok(());
        }
        let reason = Reason::new(ReasonCode::CANCELLED_ORCHESTRATOR, &self.summary);
        let edge = (from, Status::Cancelled);
        swap(conn, &Change::unleased(id, edge, &reason, &self.by, at, &self.transition_id))?;
        mark_withdrawn(conn, id)
    }
}

fn mark_withdrawn(conn: &mut AnyConn, task_id: &str) -> QueryResult<()> {
    let row = members::table.filter(members::task_id.eq(task_id));
    diesel::update(row).set(members::withdrawn_id.eq(task_id)).execute(conn).map(drop)
}
