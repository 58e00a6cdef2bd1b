//! Presents an unmigrated store to readers in today's schema, so that no query has to know an older one.
//!
//! Each table that differs is hidden by a common table expression of the same name: a missing table is empty, and a missing
//! column is NULL. Unlike temporary views, these need no privilege, work on a standby and leave nothing in a pooler's session.

use super::format1;
use crate::store::engine::AnyConn;
use crate::store::erased::StandIns;
use crate::store::inspect::columns;
use crate::store::prelude::*;
use crate::store::schema::TABLES;

/// Compares the store with today's schema. Returns `None` if they agree.
pub(crate) fn find(conn: &mut AnyConn, is_bare: bool) -> QueryResult<Option<StandIns>> {
    let names = TABLES.iter().map(|(name, _)| *name).chain(format1::TABLES.map(|(_, old)| old));
    let found = columns(conn, &names.collect::<Vec<_>>())?;
    let columns_of = |table: &str| -> Vec<&str> {
        found.iter().filter(|(name, _)| name == table).map(|(_, column)| &**column).collect()
    };
    let is_format_1 = !columns_of(format1::TABLES[0].1).is_empty();
    // Without the schema, SQLite would take the expression for a recursive one.
    let schema = if matches!(conn, AnyConn::Sqlite(_)) { "main." } else { "" };
    let mut tables = Vec::new();
    for &(table, declared) in TABLES {
        let renamed = format1::TABLES.iter().find(|(new, _)| is_format_1 && *new == table);
        let source = renamed.map_or(table, |(_, old)| old);
        let present = columns_of(source);
        if declared.iter().all(|(name, _)| present.contains(name)) {
            continue;
        }
        let column = |&(name, kind): &(&str, &str)| {
            let mut old = format1::COLUMNS.iter().filter(|_| is_format_1);
            match old.find(|(new, old, _)| *new == name && present.contains(old)) {
                Some((.., expression)) => format!("{expression} AS {name}"),
                None if present.contains(&name) => name.to_owned(),
                None => format!("CAST(NULL AS {}) AS {name}", sql_type(kind)),
            }
        };
        let columns = declared.iter().map(column).collect::<Vec<_>>().join(", ");
        let rows =
            if present.is_empty() { "WHERE FALSE" } else { &format!("FROM {schema}{source}") };
        tables.push(format!("{table} AS NOT MATERIALIZED (SELECT {columns} {rows})"));
    }
    Ok((!tables.is_empty()).then(|| StandIns { tables: tables.join(", "), is_bare }))
}

fn sql_type(diesel_type: &str) -> &str {
    match diesel_type {
        "Double" => "FLOAT",
        "Binary" => "BYTEA",
        same => same,
    }
}
