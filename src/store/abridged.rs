//! Reads tasks without their large values, for lists and reports.
//!
//! A prompt and a standard input may have 64 MiB each, which takes minutes on a slow link. Never build a new task from such a read.

use std::cell::Cell;

use diesel::backend::Backend;
use diesel::expression::{ValidGrouping, is_aggregate};
use diesel::query_builder::{AstPass, QueryFragment, QueryId};
use diesel::sql_types::{Binary, Json, Nullable};

use super::prelude::*;

/// Values above this size are large. It takes half a second at 1 Mbit/s.
pub(crate) const LARGE_BYTES: usize = 64 << 10;
/// Precedes the beginning of a JSON document that was cut. No whole one starts with it.
pub(super) const CUT: char = '!';

thread_local! {
    // Thread-local, because queries receive only a Diesel connection, which cannot carry extra state.
    static IS_ABRIDGED: Cell<bool> = const { Cell::new(false) };
}

/// Runs `read`, whose statements must be for PostgreSQL. They get the beginning of large arguments, and an empty standard input.
pub(super) fn abridging<T>(read: impl FnOnce() -> T) -> T {
    struct Restore;
    impl Drop for Restore {
        fn drop(&mut self) {
            IS_ABRIDGED.set(false);
        }
    }
    IS_ABRIDGED.set(true);
    let _restore = Restore;
    read()
}

/// Declares what stands for a column in a `SELECT`.
macro_rules! abridged_column {
    ($name:ident: $type:ty = $whole:literal or $abridged:expr) => {
        #[doc = concat!("The column `", $whole, "`.")]
        #[derive(Debug, Clone, Copy)]
        pub struct $name;

        impl<DB: Backend> QueryFragment<DB> for $name {
            fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
                match IS_ABRIDGED.get() {
                    true => out.push_sql($abridged),
                    false => out.push_sql($whole),
                }
                Ok(())
            }
        }

        impl Expression for $name {
            type SqlType = $type;
        }

        impl QueryId for $name {
            type QueryId = ();
            const HAS_STATIC_QUERY_ID: bool = false;
        }

        impl ValidGrouping<()> for $name {
            type IsAggregate = is_aggregate::No;
        }

        impl<Table> AppearsOnTable<Table> for $name {}
        impl<Table> SelectableExpression<Table> for $name {}
    };
}

// PostgreSQL's JSON functions fail for some valid texts, such as one with \u0000, so the bytes are cut.
abridged_column!(Args: Json = "schedule_runs.action_args" or &format!(
    "CASE WHEN octet_length(schedule_runs.action_args::text) > {LARGE_BYTES} THEN '{CUT}' ELSE '' END::bytea
     || substring(convert_to(schedule_runs.action_args::text, 'UTF8') FOR {LARGE_BYTES}) AS action_args"
));
abridged_column!(
    Stdin: Nullable<Binary> = "leasehold_tasks.stdin" or "substring(leasehold_tasks.stdin FOR 0) AS stdin"
);
abridged_column!(
    ScheduleStdin: Nullable<Binary> = "leasehold_schedules.stdin" or "substring(leasehold_schedules.stdin FOR 0) AS stdin"
);
