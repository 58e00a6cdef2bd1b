//! Selects the tasks of a host: those that run or last ran there, and those that wait for it.

use std::collections::HashSet;

use diesel::dsl::sql;
use diesel::sql_types::{Bool, Text};

use crate::domain::host_name::HostName;
use crate::domain::known_hosts::KnownHosts;
use crate::store::engine::{AnyConn, MultiBackend, Query, query};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_workers, schedule_runs};
use crate::store::sets::Ids;

type Tasks<'a, Columns> = schedule_runs::BoxedQuery<'a, MultiBackend, Columns>;

/// Reads the host of each worker that reports one.
pub(crate) fn known_hosts() -> impl Query<Output = KnownHosts> {
    query("read the hosts of workers", |conn| {
        use leasehold_workers::dsl;
        let rows: Vec<(String, Option<String>)> =
            dsl::leasehold_workers.select((dsl::worker_id, dsl::host)).load(conn)?;
        Ok(rows.into_iter().filter_map(|(id, host)| Some((id, host?))).collect())
    })
}

/// The values by which the rows of a host's tasks are recognized.
pub(super) struct OnHost {
    workers: Ids,
    host_ids: Ids,
    tokens: Vec<String>,
}

impl OnHost {
    pub fn read(conn: &mut AnyConn, name: &HostName) -> QueryResult<OnHost> {
        let known = known_hosts().run(conn)?;
        Ok(OnHost {
            workers: Ids::new(conn, known.workers_on(name)),
            host_ids: Ids::new(conn, known.ids_of(name).map(|id| format!("{id}:"))),
            tokens: known
                .aliases(name)
                .iter()
                .map(|name| format!("\"{}\"", name.token()))
                .collect(),
        })
    }

    /// Must be the first filter of `tasks`, since it adds alternatives.
    pub fn narrow<'a, Columns>(&'a self, tasks: Tasks<'a, Columns>) -> Tasks<'a, Columns> {
        // LIKE would take the underscore of a name for a wildcard.
        let waits_with = |token: &String| {
            sql::<Bool>(
                "(status IN ('queued', 'waiting_dependency', 'retry_wait')
                  AND CAST(required_capabilities AS TEXT) <> replace(CAST(required_capabilities AS TEXT), ",
            )
            .bind::<Text, _>(token.clone())
            .sql(", ''))")
        };
        let ran = tasks
            .filter(self.workers.have("leased_by"))
            .or_filter(self.host_ids.have("substr(leased_by, 1, 9)"));
        self.tokens.iter().fold(ran, |tasks, token| tasks.or_filter(waits_with(token)))
    }
}

/// Returns those of these ids whose tasks belong to a host.
pub(crate) fn on_host_among(
    name: HostName,
    ids: Vec<String>,
) -> impl Query<Output = HashSet<String>> {
    query("select the tasks of a host", move |conn| {
        let (host, ids) = (OnHost::read(conn, &name)?, Ids::new(conn, &ids));
        let tasks = host.narrow(schedule_runs::table.select(schedule_runs::id).into_boxed());
        Ok(tasks.filter(ids.have("id")).load::<String>(conn)?.into_iter().collect())
    })
}
