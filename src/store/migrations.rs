//! The migrations of both engines, and those that a store has had.

use diesel::connection::SimpleConnection;
use diesel::dsl::sql;
use diesel::migration::{Migration, MigrationSource};
use diesel::sql_types::Text;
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
/// The last migration whose indexes and functions the queries rely on.
pub(crate) const READABLE: &str = "20261224000006";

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
