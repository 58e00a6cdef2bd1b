//! Which version of a result the user has marked as reviewed.

use std::collections::HashMap;

use diesel::dsl::sql;
use diesel::sql_types::Bool;

use super::Operation;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::prelude::*;
use crate::store::schema::leasehold_meta::dsl;

/// A mark is a row of `leasehold_meta`. Its key ends with the id of the tree, and its value is the commit.
const PREFIX: &str = "reviewed:";

/// Marks a commit of a tree as reviewed, or without one removes the mark.
#[derive(Debug, Clone)]
pub(crate) struct MarkReviewed {
    pub tree_id: String,
    pub commit: Option<String>,
}

impl Operation for MarkReviewed {
    const NAME: &'static str = "mark a result as reviewed";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let key = format!("{PREFIX}{}", self.tree_id);
        // Cleaning does not know the marks, so those of removed tasks go here.
        let is_orphan = format!(
            "key LIKE '{PREFIX}%' AND key NOT IN (SELECT '{PREFIX}' || tree_id FROM leasehold_worktrees)"
        );
        let old = dsl::leasehold_meta.filter(dsl::key.eq(&key).or(sql::<Bool>(&is_orphan)));
        diesel::delete(old).execute(conn)?;
        if let Some(commit) = &self.commit {
            let row = (dsl::key.eq(&key), dsl::value.eq(commit));
            on!(&mut *conn, c => {
                diesel::insert_into(dsl::leasehold_meta).values(row).on_conflict_do_nothing().execute(c)
            })?;
        }
        Ok(())
    }
}

/// Reads the reviewed commit of each of these trees that has one.
pub(crate) fn reviewed_commits(
    tree_ids: Vec<String>,
) -> impl Query<Output = HashMap<String, String>> {
    query("read which results were reviewed", move |conn| {
        let keys = tree_ids.iter().map(|id| format!("{PREFIX}{id}"));
        let rows: Vec<(String, String)> =
            dsl::leasehold_meta.filter(dsl::key.eq_any(keys)).load(conn)?;
        Ok(rows.into_iter().map(|(key, commit)| (key[PREFIX.len()..].to_owned(), commit)).collect())
    })
}
