//! The git bundles that carry commits between hosts, and the record of imported results.

use std::collections::HashMap;

use diesel::upsert::excluded;

use super::Operation;
use super::tasks::settings_of;
use crate::domain::options::TaskOptions;
use crate::domain::remote::Bundle;
use crate::domain::worktree::TARGET;
use crate::store::encoding::fit;
use crate::store::engine::{AnyConn, Query, Upload, on, query};
use crate::store::fragments::IDS_PER_STATEMENT;
use crate::store::prelude::*;
use crate::store::schema::leasehold_bundles::dsl;
use crate::store::schema::{leasehold_worktrees, schedule_runs};

/// A submit stores its bundle before its tasks, so a new one stays for this many seconds without any.
const GRACE: f64 = 600.0;

/// Stores a bundle.
#[derive(Debug, Clone)]
pub(crate) struct StoreBundle {
    pub bundle: Bundle,
    pub at: f64,
}

impl Operation for StoreBundle {
    const NAME: &'static str = "store a git bundle";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        store_bundle(conn, &self.bundle, self.at)
    }
}

/// A submit replaces an earlier bundle of its commit, which may build on commits that the remote has dropped since.
///
/// Call this before any other write of a transaction. It then holds no lock, and delays no event, while the bundle is on its way.
pub(super) fn store_bundle(conn: &mut AnyConn, bundle: &Bundle, at: f64) -> QueryResult<()> {
    let Bundle { commit, base, data } = bundle;
    let row =
        (dsl::commit_id.eq(commit), dsl::base.eq(base), dsl::stored_at.eq(at), dsl::data.eq(data));
    let insert = diesel::insert_into(dsl::leasehold_bundles).values(row);
    let new = (dsl::base.eq(base), dsl::stored_at.eq(at), dsl::data.eq(excluded(dsl::data)));
    on!(conn, c => c.upload(data.len(), |c| match base {
        Some(_) => insert.on_conflict_do_nothing().execute(c),
        None => insert.on_conflict(dsl::commit_id).do_update().set(new).execute(c),
    }))
    .map(drop)
}

/// Reads the bundle that provides a commit.
pub(crate) fn find_bundle(commit: String) -> impl Query<Output = Option<Bundle>> + Clone {
    query("read a git bundle", move |conn| {
        let row = dsl::leasehold_bundles.find(&commit).select((dsl::base, dsl::data));
        let row: Option<(Option<String>, Vec<u8>)> = row.first(conn).optional()?;
        Ok(row.map(|(base, data)| Bundle { commit: commit.clone(), base, data }))
    })
}

/// Finds the bundles that no stored task starts from or has left.
pub(crate) fn unused_bundles(now: f64) -> impl Query<Output = RemoveBundles> {
    query("find unused git bundles", move |conn| {
        let stored_before = now - GRACE;
        let rows: Vec<(String, Option<String>, f64)> = dsl::leasehold_bundles
            .select((dsl::commit_id, dsl::base, dsl::stored_at))
            .load(conn)?;
        let new = rows.iter().filter(|(_, base, at)| base.is_none() && *at >= stored_before);
        let mut needed: Vec<String> = new.map(|(commit, ..)| commit.clone()).collect();
        let mut unused: HashMap<_, _> = rows.into_iter().map(|(id, base, _)| (id, base)).collect();
        if !unused.is_empty() {
            needed.extend(commits_of_tasks(conn)?);
        }
        while let Some(commit) = needed.pop() {
            needed.extend(unused.remove(&commit).flatten());
        }
        Ok(RemoveBundles { commits: unused.into_keys().collect(), stored_before })
    })
}

fn commits_of_tasks(conn: &mut AnyConn) -> QueryResult<Vec<String>> {
    use leasehold_worktrees::dsl as trees;
    let trees: Vec<(String, String)> =
        trees::leasehold_worktrees.select((trees::base, trees::head)).load(conn)?;
    let mut commits: Vec<String> = trees.into_iter().flat_map(<[String; 2]>::from).collect();
    let tasks = schedule_runs::table.filter(schedule_runs::execution_target.eq(TARGET));
    let ids: Vec<String> = tasks.select(schedule_runs::id).load(conn)?;
    for ids in ids.chunks(IDS_PER_STATEMENT) {
        for settings in
            settings_of(ids.to_vec()).run(conn)?.into_values().flat_map(|it| it.settings)
        {
            let TaskOptions { source, base_tip, .. } = settings.options;
            commits.extend(source.and_then(|it| Some(it.continuation?.head)));
            commits.extend(base_tip);
            commits.extend(settings.worktree.and_then(|it| Some(it.origin?.commit)));
        }
    }
    Ok(commits)
}

/// Removes bundles, except those that a submit has stored again meanwhile.
#[derive(Debug, Clone)]
pub(crate) struct RemoveBundles {
    pub commits: Vec<String>,
    stored_before: f64,
}

impl Operation for RemoveBundles {
    const NAME: &'static str = "remove git bundles";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        self.commits.chunks(IDS_PER_STATEMENT).try_for_each(|commits| {
            let is_old = dsl::base.is_not_null().or(dsl::stored_at.lt(self.stored_before));
            let rows = dsl::leasehold_bundles.filter(dsl::commit_id.eq_any(commits)).filter(is_old);
            diesel::delete(rows).execute(conn).map(drop)
        })
    }
}

/// Records that a branch in the submitter's repository holds the work of these tasks.
#[derive(Debug, Clone)]
pub(crate) struct RecordImport {
    /// Each task with its commit.
    pub heads: Vec<(String, String)>,
    pub branch: String,
    pub host: String,
    pub repository: String,
}

impl Operation for RecordImport {
    const NAME: &'static str = "record the import of a branch";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_worktrees::dsl;
        let branch = fit(conn, &self.branch)?.into_owned();
        self.heads.iter().try_for_each(|(task_id, head)| {
            let row = (
                dsl::imported_head.eq(head),
                dsl::imported_branch.eq(&branch),
                dsl::imported_host.eq(&self.host),
                dsl::imported_to.eq(&self.repository),
            );
            diesel::update(dsl::leasehold_worktrees.find(task_id)).set(row).execute(conn).map(drop)
        })
    }
}
