//! The names of tasks and batches that begin with some text.

use diesel::sql_types::Text;

use crate::store::engine::{Query, on, query};
use crate::store::prelude::*;

const MAX_NAMES: u32 = 1000;

/// Whose names are read.
#[derive(Debug, Clone, Copy)]
pub(crate) enum NamesOf {
    Batches,
    TasksInBatches,
    OtherTasks,
}

#[derive(QueryableByName)]
struct Row {
    #[diesel(sql_type = Text)]
    name: String,
}

/// Of too many names, it lists the shortest: a shell inserts the prefix that all share, and the newest would share too much.
pub(crate) fn names_beginning_with(start: String, of: NamesOf) -> impl Query<Output = Vec<String>> {
    query("list names", move |conn| {
        let is_in_batch =
            "EXISTS (SELECT 1 FROM leasehold_batch_tasks AS m WHERE m.task_id = t.task_id)";
        let rows = match of {
            NamesOf::Batches => "leasehold_batches WHERE".to_owned(),
            NamesOf::TasksInBatches => format!("leasehold_tasks AS t WHERE {is_in_batch} AND"),
            NamesOf::OtherTasks => format!("leasehold_tasks AS t WHERE NOT {is_in_batch} AND"),
        };
        let sql = format!(
            "SELECT name FROM {rows} name >= $1 AND substr(name, 1, length($1)) = $1
             GROUP BY name ORDER BY length(name), name LIMIT {MAX_NAMES}"
        );
        let rows: Vec<Row> =
            on!(conn, c => diesel::sql_query(&sql).bind::<Text, _>(&start).load(c))?;
        Ok(rows.into_iter().map(|row| row.name).collect())
    })
}
