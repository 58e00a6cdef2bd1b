//! Reads and rewrites the paths in an SQLite store that has moved.

use std::collections::{BTreeMap, BTreeSet};

use diesel::dsl::sql;
use diesel::sql_types::{BigInt, Bool, Text};

use super::engine::{AnyConn, Query, query};
use super::fragments::{Kept, SNAPSHOT};
use super::ops::Operation;
use super::prelude::*;
use super::schema::leasehold_worktrees;
use crate::domain::json;
use crate::domain::moves::Moves;
use crate::domain::settings::TaskSettings;

const SCHEDULED_SNAPSHOT: &str =
    "CASE WHEN json_valid(task) THEN json_extract(task, '$.settings.snapshot') END";
const PAGE: usize = 500;

#[derive(Clone, Copy, PartialEq)]
enum Content {
    Path,
    /// JSON that no shell reads.
    Values,
    /// JSON that may have command lines.
    Task,
}

/// The table, the key and the name of each column with paths. Ended tasks are included, since a retry copies them.
const COLUMNS: [(&str, &str, &str, Content); 10] = [
    ("schedule_runs", "id", "action_args", Content::Task),
    ("schedule_runs", "id", "required_capabilities", Content::Values),
    ("leasehold_tasks", "task_id", "settings", Content::Task),
    ("leasehold_tasks", "task_id", "variables", Content::Values),
    ("leasehold_worktrees", "task_id", "repository", Content::Path),
    ("leasehold_conversations", "id", "directory", Content::Path),
    ("leasehold_batches", "id", "notify", Content::Values),
    ("leasehold_batches", "id", "repository", Content::Path),
    ("leasehold_schedules", "name", "task", Content::Task),
    ("leasehold_schedules", "name", "variables", Content::Values),
];

/// Reads the snapshots of tasks and schedules that are not in this directory. The index makes that quick if there are none.
pub(crate) fn snapshots_outside(directory: String) -> impl Query<Output = Vec<String>> {
    #[derive(QueryableByName)]
    struct Row {
        #[diesel(sql_type = Text)]
        path: String,
    }
    query("find the environment snapshots in other directories", move |conn| {
        let tasks = format!(
            "SELECT {SNAPSHOT} AS path FROM leasehold_tasks INDEXED BY leasehold_snapshots WHERE {SNAPSHOT}"
        );
        // `0` is the character after `/`.
        let all = format!(
            "{tasks} < ?1 || '/' UNION {tasks} > ?1 || '0'
             UNION SELECT {SCHEDULED_SNAPSHOT} AS path FROM leasehold_schedules WHERE instr(path, ?1 || '/') <> 1"
        );
        let rows: Vec<Row> = diesel::sql_query(all).bind::<Text, _>(&directory).load(conn)?;
        Ok(rows.into_iter().map(|row| row.path).collect())
    })
}

/// A schedule, or the unfinished tasks that have the same places.
pub(crate) struct Pending {
    /// Only the directory, the snapshot, the toolchain and the names of the variables.
    pub settings: TaskSettings,
    pub count: usize,
    pub is_schedule: bool,
}

pub(crate) fn pending() -> impl Query<Output = Vec<Pending>> {
    query("read the places of unfinished tasks", |conn| {
        let rows: Vec<(String, i64, bool)> = sql::<(Text, BigInt, Bool)>(
            "SELECT json_object('cwd', s ->> 'cwd', 'snapshot', s ->> 'snapshot', 'env', json(coalesce(s -> 'env', '{}')),
                 'shell', json(coalesce(s -> 'shell', '{}'))),
               count(*), is_schedule
             FROM (SELECT settings AS s, 0 AS is_schedule FROM leasehold_tasks JOIN schedule_runs ON id = task_id
                   WHERE status IN ('queued', 'running', 'waiting_dependency', 'retry_wait') AND json_valid(settings)
                   UNION ALL SELECT task -> 'settings', 1 FROM leasehold_schedules WHERE json_valid(task))
             GROUP BY 1, 3",
        )
        .load(conn)?;
        let read = |(text, count, is_schedule): (String, i64, bool)| {
            Some(Pending {
                settings: TaskSettings::parse(&text).ok()?,
                count: count.try_into().ok()?,
                is_schedule,
            })
        };
        Ok(rows.into_iter().filter_map(read).collect())
    })
}

/// Gives the tasks and schedules of each old snapshot the new one.
pub(crate) struct ReplaceSnapshots {
    pub paths: BTreeMap<String, String>,
    /// Directories to search after each task's own `PATH`.
    pub search: Option<String>,
}

impl Operation for ReplaceSnapshots {
    const NAME: &'static str = "replace environment snapshots";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        for (table, column, root, snapshot) in [
            ("leasehold_tasks", "settings", "$", SNAPSHOT),
            ("leasehold_schedules", "task", "$.settings", SCHEDULED_SNAPSHOT),
        ] {
            let path = format!("({column} ->> '{root}.shell.PATH')");
            let update = format!(
                "UPDATE {table} SET {column} = json_replace({column}, '{root}.snapshot', ?2, '{root}.shell.PATH',
                   {path} || iif(instr({path}, ?3), '', ':' || ?3))
                 WHERE {snapshot} = ?1"
            );
            for (old, new) in &self.paths {
                let update = diesel::sql_query(&update).bind::<Text, _>(old).bind::<Text, _>(new);
                Kept(update.bind::<Text, _>(self.search.as_deref().unwrap_or_default()))
                    .execute(conn)?;
            }
        }
        Ok(())
    }
}

/// Records the new directory of a task's worktree. This also works on PostgreSQL.
pub(crate) struct MoveTree<'a> {
    pub task_id: &'a str,
    pub path: &'a str,
}

impl Operation for MoveTree<'_> {
    const NAME: &'static str = "record the move of a worktree";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let row = leasehold_worktrees::table.find(self.task_id);
        diesel::update(row).set(leasehold_worktrees::path.eq(self.path)).execute(conn).map(drop)
    }
}

/// Applies moves to all tasks and schedules, and assigns all worktrees to this host.
pub(crate) struct MovePaths<'a> {
    pub moves: &'a Moves,
    pub host: &'a str,
    pub is_dry_run: bool,
}

/// Ids of tasks, and names of schedules.
#[derive(Default)]
pub(crate) struct MovedPaths {
    pub tasks: BTreeSet<String>,
    pub schedules: BTreeSet<String>,
    /// The tasks and schedules whose command still has an old path.
    pub unquotable: BTreeSet<String>,
    /// The tasks with an old path in their standard input. It is not rewritten, since it may be binary.
    pub with_old_input: BTreeSet<String>,
}

impl Operation for MovePaths<'_> {
    const NAME: &'static str = "replace the paths of tasks";
    type Output = MovedPaths;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<MovedPaths> {
        let mut moved = MovedPaths::default();
        for (table, key, column, content) in COLUMNS {
            let select = format!(
                "SELECT {key}, {column} FROM {table} WHERE {column} LIKE '%/%' AND {key} > "
            );
            let update = format!("UPDATE {table} SET {column} = ? WHERE {key} = ?");
            let mut cursor = self.moves.pairs().first().map(|_| String::new());
            while let Some(after) = cursor {
                let page = sql::<(Text, Text)>(&select).bind::<Text, _>(after);
                let rows: Vec<(String, String)> =
                    page.sql(&format!(" ORDER BY 1 LIMIT {PAGE}")).load(conn)?;
                cursor = rows.last().map(|(id, _)| id.clone());
                for (id, old) in rows {
                    let (new, is_whole) = self.moved(&old, content);
                    moved.unquotable.extend((!is_whole).then(|| id.clone()));
                    let Some(new) = new else { continue };
                    if !self.is_dry_run {
                        Kept(diesel::sql_query(&update).bind::<Text, _>(new).bind::<Text, _>(&id))
                            .execute(conn)?;
                    }
                    match table {
                        "leasehold_schedules" => _ = moved.schedules.insert(id),
                        "leasehold_tasks" | "schedule_runs" => _ = moved.tasks.insert(id),
                        _ => {}
                    }
                }
            }
        }
        for (old, _) in self.moves.pairs() {
            let select =
                sql::<Text>("SELECT task_id FROM leasehold_tasks WHERE instr(stdin, CAST(");
            let select = select.bind::<Text, _>(old).sql(" AS BLOB))");
            moved.with_old_input.extend(select.load::<String>(conn)?);
        }
        if !self.is_dry_run {
            let elsewhere =
                leasehold_worktrees::table.filter(leasehold_worktrees::host.ne(self.host));
            diesel::update(elsewhere).set(leasehold_worktrees::host.eq(self.host)).execute(conn)?;
        }
        Ok(moved)
    }
}

impl MovePaths<'_> {
    /// The new text if it differs, and whether all its paths were replaced.
    fn moved(&self, text: &str, content: Content) -> (Option<String>, bool) {
        if content == Content::Path {
            return (Some(self.moves.apply(text)).filter(|new| new != text), true);
        }
        let old = json::parse(text).unwrap_or_default();
        let mut new = old.clone();
        let is_whole = self.moves.apply_to_json(&mut new, content == Content::Values);
        ((new != old).then(|| json::dumps(&new)), is_whole)
    }
}
