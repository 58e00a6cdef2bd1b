//! Keeps a migration from locking out the other roles that use a PostgreSQL store.

use diesel::connection::SimpleConnection;
use diesel::dsl::sql;
use diesel::sql_types::Text;

use super::engine::AnyConn;
use super::prelude::*;

/// Lists our tables, quoted. The list is empty on SQLite, which has no roles.
pub(super) fn tables(conn: &mut AnyConn) -> QueryResult<Vec<String>> {
    if matches!(conn, AnyConn::Sqlite(_)) {
        return Ok(Vec::new());
    }
    sql::<Text>(
        "SELECT quote_ident(tablename) FROM pg_tables WHERE schemaname = current_schema() AND starts_with(tablename, 'leasehold_')",
    )
    .load(conn)
}

/// Gives each role the privileges that it has on `leasehold_tasks` on the tables that did not exist `before`.
pub(super) fn extend_to_new_tables(conn: &mut AnyConn, before: &[String]) -> QueryResult<()> {
    let mut new = tables(conn)?;
    new.retain(|table| !before.contains(table));
    if before.is_empty() || new.is_empty() {
        return Ok(());
    }
    let grants: Vec<(String, String)> = sql::<(Text, Text)>(
        "SELECT string_agg(privilege_type, ', '), CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
         FROM pg_class, aclexplode(coalesce(relacl, acldefault('r', relowner)))
         WHERE oid = 'leasehold_tasks'::regclass GROUP BY grantee",
    )
    .load(conn)?;
    let new = new.join(", ");
    grants.iter().try_for_each(|(privileges, role)| {
        conn.batch_execute(&format!("GRANT {privileges} ON {new} TO {role}"))
    })
}
