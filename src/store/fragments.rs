//! Pieces of SQL that Diesel's query builder lacks, or that it would not keep prepared.

use diesel::backend::Backend;
use diesel::query_builder::{AstPass, Query, QueryFragment, QueryId};
use diesel::query_dsl::RunQueryDsl;
use diesel::result::QueryResult;
use diesel::serialize::ToSql;
#[cfg(feature = "postgres")]
use diesel::sql_types::BigInt;
use diesel::sql_types::{Bool, Double, HasSqlType, Text};

use super::engine::MultiBackend;
#[cfg(feature = "postgres")]
use crate::domain::event::EventId;
use crate::domain::pause::{Pauses, Scope};

/// The expression of SQLite's index `leasehold_snapshots`.
pub(super) const SNAPSHOT: &str =
    "CASE WHEN json_valid(settings) THEN json_extract(settings, '$.snapshot') END";

/// A condition as SQL text.
///
/// Both engines use a partial index only if its condition is in the text of the statement, not in a bound value. With
/// `diesel::dsl::sql` the statement would not be cached.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Condition(pub &'static str);

/// The chunk size for id lists, well below both engines' limits on bind parameters.
pub(super) const IDS_PER_STATEMENT: usize = 500;

pub(super) const SETTLED: Condition = Condition("status NOT IN ('queued', 'running')");

/// Hides Studio's own row for a scheduled run that also has a task, so that the run is listed once.
pub(super) const LISTED: &str = "coalesce(execution_target, '') <> 'leasehold'";

/// Conditions on the rows of `schedule_runs`.
pub(crate) const NOT_DISCARDED: &str = "NOT EXISTS (SELECT 1 FROM leasehold_results WHERE task_id = schedule_runs.id AND discarded_at IS NOT NULL)";
pub(crate) const NO_MERGE: &str = "NOT EXISTS (SELECT 1 FROM leasehold_results WHERE task_id = schedule_runs.id AND merge_limit IS NOT NULL)";

/// Appended to an id prefix, this sorts after every id with that prefix.
pub(super) const LAST: &str = "zz";

/// Tasks with a schedule belong to their scheduler.
pub(super) const QUEUED: Condition = Condition("status = 'queued' AND schedule_id IS NULL");

/// A condition as SQL text, for tasks that are not paused.
///
/// The statement does not read the pauses itself. The caller must know which pauses applied to each page of the queue.
#[derive(Debug, Clone)]
pub(crate) struct NotPaused<'a>(pub &'static str, pub &'a Pauses);

/// Rows after a position in a list. The text names the two columns that order the list, such as `(a, b)`. Both engines use
/// their index of these columns.
#[derive(Debug, Clone)]
pub(crate) struct After(pub &'static str, pub Position);

/// Rows before a position in a list, as [`After`].
#[derive(Debug, Clone)]
pub(crate) struct Before(pub &'static str, pub Position);

/// A position in a list that is ordered by a time and an id.
pub type Position = (f64, String);

/// The position before every row.
pub const START: Position = (f64::NEG_INFINITY, String::new());

macro_rules! sqlite_command {
    () => {
        "CASE WHEN action_kind = 'command' THEN ' ' || CASE WHEN json_valid(action_args) THEN replace(coalesce(json_extract(action_args, '$.action_command'), ''), char(31), '') ELSE '' END ELSE '' END"
    };
}
// A JSON operator would fail for some valid `json` texts, such as one with \\u0000. The search in the whole text is slow. It runs
// only if the name does not follow the first "action_command".
#[cfg(feature = "postgres")]
macro_rules! postgres_command {
    () => {
        r#"CASE WHEN action_kind = 'command' THEN ' ' || coalesce(
    split_part(substring(split_part(action_args::text, '"action_command"', 2) FROM '^\s*:\s*"[A-Za-z0-9_.-]+"'), '"', 2),
    substring(action_args::text FROM '"action_command"\s*:\s*"([A-Za-z0-9_.-]+)"'), '') ELSE '' END"#
    };
}

/// A space and the command of a task of kind `command`. Empty for other kinds.
pub(crate) const SQLITE_COMMAND: &str = sqlite_command!();
/// [`SQLITE_COMMAND`] for PostgreSQL.
#[cfg(feature = "postgres")]
pub(crate) const POSTGRES_COMMAND: &str = postgres_command!();
/// The class of a task. The text must be the same as in the index `leasehold_ready`.
pub(crate) const SQLITE_CLASS: &str = concat!(
    "substr(action_kind || ",
    sqlite_command!(),
    " || char(31) || coalesce(execution_target, '') || char(31) || coalesce(required_capabilities, '') || char(31) || coalesce(concurrency_key, ''), 1, 600)"
);
/// [`SQLITE_CLASS`] for PostgreSQL.
#[cfg(feature = "postgres")]
pub(crate) const POSTGRES_CLASS: &str = concat!(
    "(substr(action_kind || ",
    postgres_command!(),
    " || chr(31) || coalesce(execution_target, '') || chr(31) || coalesce(required_capabilities::text, '') || chr(31) || coalesce(concurrency_key, ''), 1, 600) COLLATE \"C\")"
);

/// The class of a task: [`SQLITE_CLASS`] or `POSTGRES_CLASS`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Class(pub &'static str);

/// The end time of a task. lionagi's worker stores no `ended_at`, so the last change counts instead.
#[derive(Debug, Clone, Copy)]
pub(crate) struct EndTime;

/// Events after a position in the feed. PostgreSQL uses its `(stamp, number)` index for this.
#[cfg(feature = "postgres")]
#[derive(Debug, Clone, Copy)]
pub(crate) struct AfterEvent(pub EventId);

/// Keeps a statement prepared.
///
/// Diesel prepares each UPDATE, upsert and IN again, because their texts may vary without limit. Ours have only a few
/// texts, and each preparation costs a round trip.
///
/// This works only for statements that return rows. Diesel executes the others through a reference, which hides this
/// type.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Kept<T>(pub T);

impl<DB: Backend, T: QueryFragment<DB>> QueryFragment<DB> for Kept<T> {
    fn walk_ast<'b>(&'b self, out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
        self.0.walk_ast(out)
    }

    fn is_safe_to_cache_prepared(&self, _: &DB) -> QueryResult<bool> {
        Ok(true)
    }
}

// Without a static id, Diesel caches a statement by its text.
impl<T> QueryId for Kept<T> {
    type QueryId = ();
    const HAS_STATIC_QUERY_ID: bool = false;
}

impl<T: Query> Query for Kept<T> {
    type SqlType = T::SqlType;
}

impl<T, Conn> RunQueryDsl<Conn> for Kept<T> {}

/// Two writes as one statement of PostgreSQL. It returns the rows of the first.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Both<A, B>(pub A, pub B);

impl<DB: Backend, A: QueryFragment<DB>, B: QueryFragment<DB>> QueryFragment<DB> for Both<A, B> {
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
        out.push_sql("WITH second AS (");
        self.1.walk_ast(out.reborrow())?;
        out.push_sql(") ");
        self.0.walk_ast(out)
    }
}

impl<A: Query, B> Query for Both<A, B> {
    type SqlType = A::SqlType;
}

impl<DB: Backend> QueryFragment<DB> for Condition {
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
        out.push_sql(self.0);
        Ok(())
    }
}

impl QueryFragment<MultiBackend> for NotPaused<'_> {
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, MultiBackend>) -> QueryResult<()> {
        out.push_sql(self.0);
        for scope in self.1.scopes() {
            // These must be columns of schedule_runs. SQLite would read an unknown name as a string.
            out.push_sql(match scope {
                Scope::Queue => " AND 1 = 0",
                Scope::Kind(_) => " AND action_kind <> ",
                Scope::Target(_) => " AND coalesce(execution_target, '') <> ",
                Scope::Host(_) | Scope::Todo(_) => "",
            });
            if let Scope::Kind(value) | Scope::Target(value) = scope {
                out.push_bind_param::<Text, String>(value)?;
            }
        }
        Ok(())
    }
}

/// Compares the two columns that order a list with a position.
macro_rules! compares {
    ($name:ident, $operator:literal) => {
        impl<DB> QueryFragment<DB> for $name
        where
            DB: Backend + HasSqlType<Double> + HasSqlType<Text>,
            f64: ToSql<Double, DB>,
            String: ToSql<Text, DB>,
        {
            fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
                let $name(columns, (at, id)) = self;
                out.push_sql(columns);
                out.push_sql($operator);
                out.push_bind_param::<Double, f64>(at)?;
                out.push_sql(", ");
                out.push_bind_param::<Text, String>(id)?;
                out.push_sql(")");
                Ok(())
            }
        }
    };
}

compares!(After, " > (");
compares!(Before, " < (");

impl<DB: Backend> QueryFragment<DB> for Class {
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
        out.push_sql(self.0);
        Ok(())
    }
}

impl<DB: Backend> QueryFragment<DB> for EndTime {
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
        out.push_sql(
            "coalesce(schedule_runs.ended_at, schedule_runs.updated_at, schedule_runs.created_at)",
        );
        Ok(())
    }
}

#[cfg(feature = "postgres")]
impl QueryFragment<diesel::pg::Pg> for AfterEvent {
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, diesel::pg::Pg>) -> QueryResult<()> {
        out.push_sql("(stamp, number) > (");
        out.push_bind_param::<BigInt, i64>(&self.0.stamp)?;
        out.push_sql(", ");
        out.push_bind_param::<BigInt, i64>(&self.0.number)?;
        out.push_sql(")");
        Ok(())
    }
}

/// Lets Diesel use the types as expressions of an SQL type.
macro_rules! expression {
    ($sql_type:ty: $($name:ty),*) => { $(
        impl diesel::Expression for $name {
            type SqlType = $sql_type;
        }
        impl<Table> diesel::SelectableExpression<Table> for $name {}
        impl<Table> diesel::AppearsOnTable<Table> for $name {}
        impl<Group> diesel::expression::ValidGrouping<Group> for $name {
            type IsAggregate = diesel::expression::is_aggregate::Never;
        }
        // Without a static id, Diesel caches a statement by its text.
        impl diesel::query_builder::QueryId for $name {
            type QueryId = ();
            const HAS_STATIC_QUERY_ID: bool = false;
        }
    )* };
}

pub(super) use expression;

expression!(Bool: Condition, NotPaused<'_>, After, Before);
expression!(Text: Class);
expression!(Double: EndTime);
#[cfg(feature = "postgres")]
expression!(Bool: AfterEvent);
