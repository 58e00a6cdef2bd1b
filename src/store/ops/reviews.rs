//! The user's notes from a review: which commit of a result was reviewed, and the unsent parts of a reply.
//!
//! Each is a row of `leasehold_meta`, with the key `review:TASK NAME`. `TASK` is the id of the work's first task.

use std::collections::HashMap;

use diesel::dsl::sql;
use diesel::sql_types::Bool;

use super::Operation;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::prelude::*;
use crate::store::schema::leasehold_meta::dsl;

const PREFIX: &str = "review:";
/// Cleaning does not know the notes, so those of removed tasks go with the next write.
const IS_ORPHAN: &str = "(key LIKE 'review:%'
  AND NOT EXISTS (SELECT 1 FROM schedule_runs AS r WHERE r.id = substr(key, 8, 36))
  AND substr(key, 8, 36) NOT IN (SELECT tree_id FROM leasehold_worktrees))";

/// Stores a note, or without a value removes it.
#[derive(Debug, Clone)]
pub(crate) struct SetNote {
    pub task_id: String,
    pub name: String,
    pub value: Option<String>,
}

impl Operation for SetNote {
    const NAME: &'static str = "store a note of a review";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let key = format!("{PREFIX}{} {}", self.task_id, self.name);
        let old = dsl::leasehold_meta.filter(dsl::key.eq(&key).or(sql::<Bool>(IS_ORPHAN)));
        diesel::delete(old).execute(conn)?;
        if let Some(value) = &self.value {
            let row = (dsl::key.eq(&key), dsl::value.eq(value));
            on!(&mut *conn, c => {
                diesel::insert_into(dsl::leasehold_meta).values(row).on_conflict_do_nothing().execute(c)
            })?;
        }
        Ok(())
    }
}

/// Reads the notes whose names begin with `start`, by their task and the rest of their name.
pub(crate) fn notes(start: String) -> impl Query<Output = HashMap<(String, String), String>> {
    query("read the notes of reviews", move |conn| {
        let rows = dsl::leasehold_meta.filter(dsl::key.like(format!("{PREFIX}%")));
        let rows: Vec<(String, String)> = rows.load(conn)?;
        let note = |(key, value): (String, String)| {
            let (task_id, name) = key.strip_prefix(PREFIX)?.split_once(' ')?;
            Some(((task_id.to_owned(), name.strip_prefix(&start)?.to_owned()), value))
        };
        Ok(rows.into_iter().filter_map(note).collect())
    })
}
