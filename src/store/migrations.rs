//! The migrations of both engines, and those that a store has had.

use diesel::migration::{Migration, MigrationSource};
use diesel::prelude::*;
use diesel_migrations::{EmbeddedMigrations, embed_migrations};

use super::engine::AnyConn;

const SQLITE: EmbeddedMigrations = embed_migrations!("migrations/sqlite");
#[cfg(feature = "postgres")]
const POSTGRES: EmbeddedMigrations = embed_migrations!("migrations/postgres");

/// The table that lists the applied migrations.
pub(crate) const APPLIED: &str = "__diesel_schema_migrations";
/// The migration that makes the tables of ADR-0071. A store of lionagi has them.
pub(crate) const CONTRACT: &str = "20261217000001";
/// The last migration that all queries rely on. Readers do not migrate, so a query of a later table asks [`has`] first.
pub(crate) const READABLE: &str = "20261224000006";
/// The migration for the results of coding agents.
pub(crate) const AGENTS: &str = "20261225000007";
/// The versions of all migrations, oldest first. Both engines have the same ones.
pub(crate) fn known() -> Vec<String> {
    let migrations: Result<Vec<Box<dyn Migration<diesel::sqlite::Sqlite>>>, _> =
        SQLITE.migrations();
    let mut versions: Vec<String> =
        migrations.unwrap_or_default().iter().map(|all| all.name().version().to_string()).collect();
    versions.sort();
    versions
}

/// The versions of the applied migrations.
pub(crate) fn applied(conn: &mut AnyConn) -> QueryResult<Vec<String>> {
    applied::table.select(applied::version).load(conn)
}

/// Whether the store has had this migration.
pub(crate) fn has(conn: &mut AnyConn, version: &str) -> QueryResult<bool> {
    Ok(applied(conn)?.iter().any(|applied| applied == version))
}

/// The migrations for the engine of `conn`.
pub(crate) fn source(conn: &AnyConn) -> EmbeddedMigrations {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => POSTGRES,
        AnyConn::Sqlite(_) => SQLITE,
    }
}

diesel::table! {
    #[sql_name = "__diesel_schema_migrations"]
    applied (version) {
        version -> Text,
    }
}
