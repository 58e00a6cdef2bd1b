//! The records that pruned tasks leave with their rows. `prune/keeping.rs` writes them.

use std::collections::HashMap;

use super::batches::Member;
use crate::domain::results::RunRecord;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::LAST;
use crate::store::prelude::*;
use crate::store::schema::leasehold_kept_runs::dsl;

/// Reads the records of these rows, by the id of the batch and the number of the row. Those of rows in between may come too.
pub(super) fn kept_runs(
    conn: &mut AnyConn,
    members: &[Member],
) -> QueryResult<HashMap<(String, i32), Vec<RunRecord>>> {
    let mut ranges = HashMap::new();
    for Member { batch_id, number, .. } in members {
        let (first, last) = ranges.entry(batch_id).or_insert((number, number));
        *first = number.min(*first);
        *last = number.max(*last);
    }
    let mut kept = HashMap::<_, Vec<_>>::new();
    for (batch_id, (first, last)) in ranges {
        let rows: Vec<(i32, JsonText)> = dsl::leasehold_kept_runs
            .select((dsl::number, dsl::facts))
            .filter(dsl::batch_id.eq(batch_id))
            .filter(dsl::number.between(first, last))
            .load(conn)?;
        for (number, facts) in rows {
            kept.entry((batch_id.clone(), number)).or_default().push(facts.parse()?);
        }
    }
    Ok(kept)
}

/// Finds the only pruned task whose id begins with `start`. Returns the id of its batch, and its record.
pub(crate) fn kept_run(start: String) -> impl Query<Output = Option<(String, RunRecord)>> {
    query("find a pruned task", move |conn| {
        let found: Vec<(String, JsonText)> = dsl::leasehold_kept_runs
            .select((dsl::batch_id, dsl::facts))
            .filter(dsl::task_id.ge(&start))
            .filter(dsl::task_id.lt(format!("{start}{LAST}")))
            .limit(2)
            .load(conn)?;
        let [(batch_id, facts)] = &found[..] else { return Ok(None) };
        Ok(Some((batch_id.clone(), facts.parse()?)))
    })
}
