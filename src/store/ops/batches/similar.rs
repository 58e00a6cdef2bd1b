//! The batches that share a name or a template, and the repositories that they belong to.

use diesel::dsl::sql;
use diesel::sql_types::{Nullable, Text};

use super::reading::BatchRow;
use crate::domain::checkouts::Home;
use crate::domain::erased::Sort;
use crate::domain::settings::TaskSettings;
use crate::store::engine::{Query, query};
use crate::store::prelude::*;
use crate::store::schema::leasehold_batches as batches;

/// From the last task, since the first ones are removed first.
const SETTINGS: &str = "(SELECT CAST(t.settings AS TEXT) FROM leasehold_batch_tasks AS m JOIN leasehold_tasks AS t USING (task_id)
  WHERE m.batch_id = leasehold_batches.id ORDER BY m.number DESC LIMIT 1)";

#[derive(Debug)]
pub(crate) struct PlacedBatch {
    pub row: BatchRow,
    pub submitter: Option<String>,
    /// Absent if it was queued outside a repository.
    pub home: Option<Home>,
    /// Whether its name belongs to that repository: it has agents or worktrees, or was appended to.
    pub is_work: bool,
    pub is_appended: bool,
    /// The time of its submit, or of its latest append.
    pub named_at: f64,
}

/// Lists the batches with this name or this description, newest first.
pub(crate) fn similar_batches(
    name: String,
    description: Option<String>,
) -> impl Query<Output = Vec<PlacedBatch>> {
    type Row = (BatchRow, Option<String>, Option<String>, Option<f64>, Option<String>);
    query("list the batches with one name", move |conn| {
        let columns = (
            BatchRow::as_select(),
            batches::submitter,
            batches::repository,
            batches::appended_at,
            sql::<Nullable<Text>>(SETTINGS),
        );
        let mut rows = batches::table.select(columns).filter(batches::name.eq(&name)).into_boxed();
        if let Some(description) = &description {
            rows = rows.or_filter(batches::description.eq(description));
        }
        let placed = |(row, submitter, repository, appended_at, settings): Row| {
            let settings =
                settings.and_then(|text| TaskSettings::parse(&text).ok()).unwrap_or_default();
            let of_task = Home::of(&settings);
            let is_work = appended_at.is_some() || of_task.is_some();
            let home = match repository {
                Some(root) => Some(root).filter(|root| !root.is_empty()).map(Home::Root),
                // Earlier releases did not store it.
                None => of_task.or(settings.cwd.map(Home::Directory)),
            };
            PlacedBatch {
                is_appended: appended_at.is_some(),
                named_at: appended_at.unwrap_or(row.created_at),
                row,
                submitter,
                home,
                is_work,
            }
        };
        let mut found = Vec::from_iter(rows.load::<Row>(conn)?.into_iter().map(placed));
        found.sort_with(|a, b| b.named_at.total_cmp(&a.named_at));
        Ok(found)
    })
}
