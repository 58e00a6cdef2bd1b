//! The migrations of both engines, and those that a store has had.

use diesel::connection::SimpleConnection;
use diesel::dsl::sql;
use diesel::migration::{Migration, MigrationSource};
use diesel::sql_types::{Bool, Text};
use diesel_migrations::{EmbeddedMigrations, embed_migrations};

use super::engine::AnyConn;
use super::prelude::*;

const SQLITE: EmbeddedMigrations = embed_migrations!("migrations/sqlite");
#[cfg(feature = "postgres")]
const POSTGRES: EmbeddedMigrations = embed_migrations!("migrations/postgres");

/// The table that lists the applied migrations.
pub(crate) const APPLIED: &str = "leasehold_migrations";
/// Diesel's table of migrations, which belongs to the host. Releases before 0.2.0 listed their migrations there.
pub(crate) const DIESEL_TABLE: &str = "__diesel_schema_migrations";
/// The migration that makes the tables of ADR-0071. A store of lionagi has them.
pub(crate) const CONTRACT: &str = "20261217000001";
/// The last migration that all queries rely on. Readers do not migrate, so a query of a later table asks [`has`] first.
pub(crate) const READABLE: &str = "20261224000006";
/// The migration for the results of coding agents.
pub(crate) const AGENTS: &str = "20261225000007";
/// The migration for the versions of workers.
pub(crate) const VERSIONS: &str = "20261225000008";
/// The migration for git worktrees.
pub(crate) const WORKTREES: &str = "20261226000011";
/// The migration for the GPUs of workers.
pub(crate) const GPUS: &str = "20261226000015";
/// The migration for the submitters of tasks and batches.
pub(crate) const SUBMITTERS: &str = "20261226000016";

/// The versions of all migrations, oldest first. Both engines have the same ones.
pub(crate) fn known() -> Vec<String> {
    let migrations: Result<Vec<Box<dyn Migration<diesel::sqlite::Sqlite>>>, _> =
        SQLITE.migrations();
    let mut versions: Vec<String> =
        migrations.unwrap_or_default().iter().map(|all| all.name().version().to_string()).collect();
    versions.sort();
    versions
}

/// The versions that [`APPLIED`] or [`DIESEL_TABLE`] lists.
pub(crate) fn listed_in(conn: &mut AnyConn, table: &str) -> QueryResult<Vec<String>> {
    sql::<Text>(&format!("SELECT version FROM {table}")).load(conn)
}

/// Whether the store has had this migration.
pub(crate) fn has(conn: &mut AnyConn, version: &str) -> QueryResult<bool> {
    let table = if has_table(conn, APPLIED)? { APPLIED } else { DIESEL_TABLE };
    Ok(listed_in(conn, table)?.iter().any(|applied| applied == version))
}

/// Whether the store has this table. Unlike [`has`], this also works on a store of lionagi.
pub(crate) fn has_table(conn: &mut AnyConn, table: &str) -> QueryResult<bool> {
    let exists = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => {
            format!("SELECT to_regclass(quote_ident(current_schema()) || '.{table}') IS NOT NULL")
        }
        AnyConn::Sqlite(_) => {
            format!("SELECT count(*) > 0 FROM sqlite_schema WHERE name = '{table}'")
        }
    };
    sql::<Bool>(&exists).get_result(conn)
}

/// Creates [`APPLIED`].
pub(crate) fn create_table(conn: &mut AnyConn) -> QueryResult<()> {
    conn.batch_execute(&format!(
        "CREATE TABLE {APPLIED} (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP)"
    ))
}

/// Lists a migration as applied.
pub(crate) fn record(conn: &mut AnyConn, version: &str) -> QueryResult<()> {
    conn.batch_execute(&format!(
        "INSERT INTO {APPLIED} (version) VALUES ('{version}') ON CONFLICT DO NOTHING"
    ))
}

/// The migrations for the engine of `conn`.
pub(crate) fn source(conn: &AnyConn) -> EmbeddedMigrations {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => POSTGRES,
        AnyConn::Sqlite(_) => SQLITE,
    }
}
