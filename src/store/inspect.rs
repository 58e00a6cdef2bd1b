//! Inspects a database before anything is written to it.

use std::collections::{BTreeMap, BTreeSet};

use diesel::dsl::sql;
use diesel::sql_types::Text;

use super::engine::AnyConn;
use super::migrations;
use super::prelude::*;
use super::schema::{TABLES, schema_meta};

/// The newest version of lionagi's schema that this program knows.
pub(crate) const SCHEMA_VERSION: u32 = 4;
/// The lineage in `schema_meta`. Our stores have the same one, so that lionagi opens them.
pub(crate) const LINEAGE: &str = "lionagi";

/// The outbox. A store of lionagi may lack it. If it exists, it must be complete, or tasks could not finish.
const OUTBOX: &str = "dispatch_outbox";

/// The tables that leasehold shares with lionagi, and their columns.
fn shared_tables() -> [(&'static str, Vec<String>); 4] {
    ["schedule_runs", "status_transitions", "workers", OUTBOX].map(|table| (table, declared(table)))
}

fn declared(table: &str) -> Vec<String> {
    let found = TABLES.iter().filter(|(name, _)| *name == table);
    found.flat_map(|(_, columns)| *columns).map(|(name, _)| (*name).to_owned()).collect()
}

/// Whether the migrations create this table. In a new store none of them may exist.
fn is_ours(table: &str) -> bool {
    ["schedules", "invocations", migrations::APPLIED].contains(&table)
        || !declared(table).is_empty()
}

/// A table of every release. Without it, Diesel's table lists only the migrations of a host.
const META: &str = "leasehold_meta";
/// A table that only format 1 has.
const FORMAT_1_TABLE: &str = "leasehold_runs";
/// The last migration of format 1.
const FORMAT_1_COMPLETE: &str = "20261130000013";

/// The tables and versions of a database.
#[derive(Debug, Default, Clone)]
pub(crate) struct Inspection {
    /// The tables, each with its columns. Of a store, only those that decide whether it can be used.
    pub tables: BTreeMap<String, BTreeSet<String>>,
    /// The rows of `schema_meta`, if it exists.
    pub meta: Option<BTreeMap<String, String>>,
    /// The applied migrations.
    pub migrations: Vec<String>,
    /// Whether other programs may have tables here, as on a database server.
    pub is_shared: bool,
}

/// Whether a database can be used as a store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// There is no store yet.
    Fresh,
    /// The store is up to date.
    Ready,
    /// The store needs migrations. It comes from lionagi or from an older version.
    Behind,
    /// The store needs migrations, but readers can do without them.
    Readable,
    /// The store comes from release c796925. Writers convert it, and readers use stand-ins.
    Format1,
    /// The store cannot be written to now, since a program that is too old is still using it.
    InUse(String),
    /// The database belongs to another program.
    Foreign(String),
    /// The store comes from a newer version.
    TooNew(String),
}

impl Inspection {
    pub(crate) fn read(conn: &mut AnyConn) -> QueryResult<Inspection> {
        let mut inspection =
            Inspection { is_shared: !matches!(conn, AnyConn::Sqlite(_)), ..Inspection::default() };
        let shared = shared_tables().map(|(table, _)| table);
        let own =
            ["schema_meta", META, FORMAT_1_TABLE, migrations::APPLIED, migrations::DIESEL_TABLE];
        let decisive = [shared.as_slice(), &own].concat();
        for (table, column) in columns(conn, &decisive)? {
            inspection.tables.entry(table).or_default().insert(column);
        }
        let meta = inspection.tables.get("schema_meta");
        if meta.is_some_and(|columns| columns.contains("key") && columns.contains("value")) {
            let rows: Vec<(String, String)> = schema_meta::table.load(conn)?;
            inspection.meta = Some(rows.into_iter().collect());
        }
        if inspection.tables.contains_key(migrations::APPLIED) {
            inspection.migrations = migrations::listed_in(conn, migrations::APPLIED)?;
        } else if [META, migrations::DIESEL_TABLE]
            .iter()
            .all(|table| inspection.tables.contains_key(*table))
        {
            let known = migrations::known();
            inspection.migrations = migrations::listed_in(conn, migrations::DIESEL_TABLE)?;
            let is_format_1 = inspection.tables.contains_key(FORMAT_1_TABLE);
            // All other rows are the host's.
            inspection.migrations.retain(|version| {
                if is_format_1 { version == FORMAT_1_COMPLETE } else { known.contains(version) }
            });
        }
        Ok(inspection)
    }

    pub(crate) fn verdict(&self) -> Verdict {
        let Some(meta) = &self.meta else {
            // The file of a Diesel host is meant to be shared. Any other file was probably named by mistake.
            let is_shared = self.is_shared || self.tables.contains_key(migrations::DIESEL_TABLE);
            let is_conflict = |table: &&String| !is_shared || is_ours(table);
            return match self.tables.keys().find(is_conflict) {
                Some(table) => {
                    let why = format!("it has a table {table:?}, but no table schema_meta");
                    Verdict::Foreign(why)
                }
                None => Verdict::Fresh,
            };
        };
        if let Some(refusal) = check_meta(meta) {
            return refusal;
        }
        if self.tables.contains_key(FORMAT_1_TABLE) {
            return match self.migrations == [FORMAT_1_COMPLETE] {
                true => Verdict::Format1,
                false => Verdict::Foreign(
                    "it is older than the first release; write to it once with commit c796925"
                        .into(),
                ),
            };
        }
        let known = migrations::known();
        if let Some(later) = self.migrations.iter().find(|version| !known.contains(version)) {
            return Verdict::TooNew(format!("it has the migration {later}"));
        }
        for (table, columns) in shared_tables() {
            let found = self.tables.get(table);
            if table == OUTBOX && found.is_none() {
                continue;
            }
            let missing = |column: &&String| found.is_none_or(|names| !names.contains(*column));
            if let Some(column) = columns.iter().find(missing) {
                return Verdict::Foreign(format!("{table} has no column {column}"));
            }
        }
        if self.migrations.len() == known.len() && self.tables.contains_key(migrations::APPLIED) {
            Verdict::Ready
        } else if self.migrations.iter().any(|version| version == migrations::READABLE) {
            Verdict::Readable
        } else {
            Verdict::Behind
        }
    }
}

/// Returns a verdict if the lineage or the version cannot be used.
fn check_meta(meta: &BTreeMap<String, String>) -> Option<Verdict> {
    match meta.get("lineage").map(String::as_str) {
        Some(LINEAGE) => {}
        Some(other) => return Some(Verdict::Foreign(format!("its lineage is {other:?}"))),
        None => return Some(Verdict::Foreign("schema_meta has no lineage".into())),
    }
    match meta.get("version").map(|text| (text, text.parse::<u32>())) {
        Some((_, Ok(version))) if version <= SCHEMA_VERSION => None,
        Some((text, Ok(_))) => Some(Verdict::TooNew(format!(
            "its schema version is {text}, and {SCHEMA_VERSION} is the latest known"
        ))),
        Some((text, Err(_))) => Some(Verdict::Foreign(format!("its schema version is {text:?}"))),
        None => Some(Verdict::Foreign("schema_meta has no version".into())),
    }
}

/// Lists tables, each with each of its columns. Without a store these are all tables, otherwise only the decisive ones: each one
/// takes time.
pub(super) fn columns(conn: &mut AnyConn, decisive: &[&str]) -> QueryResult<Vec<(String, String)>> {
    #[cfg(feature = "postgres")]
    if let AnyConn::Postgres(_) = conn {
        let found = columns_on_postgres(conn, decisive)?;
        if found.iter().any(|(table, _)| table == "schema_meta") {
            return Ok(found);
        }
    }
    let (tables, columns) = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => (
            "SELECT relname::text AS name, oid AS id FROM pg_class
             WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())
               AND relkind IN ('r', 'p', 'v', 'f')",
            // The views of information_schema take 20 ms on a new connection.
            "SELECT t.name, c.attname::text FROM tables AS t JOIN pg_attribute AS c
             ON c.attrelid = t.id AND c.attnum > 0 AND NOT c.attisdropped",
        ),
        AnyConn::Sqlite(_) => (
            r"SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite\_%' ESCAPE '\'",
            "SELECT t.name, c.name FROM tables AS t, pragma_table_info(t.name) AS c",
        ),
    };
    let rows = sql::<(Text, Text)>(&format!(
        "WITH tables AS ({tables}) {columns}
         WHERE t.name IN ('{}') OR NOT EXISTS (SELECT 1 FROM tables WHERE name = 'schema_meta')",
        decisive.join("', '")
    ));
    rows.load(conn)
}

/// Lists the columns of these tables. A new connection plans this in half the time of a join with `pg_class`.
#[cfg(feature = "postgres")]
fn columns_on_postgres(conn: &mut AnyConn, tables: &[&str]) -> QueryResult<Vec<(String, String)>> {
    let id = |table| format!("to_regclass(quote_ident(current_schema()) || '.{table}')");
    let ids: Vec<String> = tables.iter().map(id).collect();
    let rows: Vec<(String, String)> = sql::<(Text, Text)>(&format!(
        "SELECT attrelid::regclass::text, attname::text FROM pg_attribute
         WHERE attrelid = ANY (ARRAY[{}]::oid[]) AND attnum > 0 AND NOT attisdropped",
        ids.join(", ")
    ))
    .load(conn)?;
    // A temporary table of the same name makes the server add the schema.
    let bare = |table: &str| table.rsplit('.').next().unwrap_or(table).to_owned();
    Ok(rows.into_iter().map(|(table, column)| (bare(&table), column)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lionagi_store() -> Inspection {
        let tables = shared_tables().into_iter().filter(|(table, _)| *table != OUTBOX);
        let tables = tables.map(|(table, columns)| (table.into(), columns.into_iter().collect()));
        let meta =
            [("version", "4"), ("lineage", "lionagi")].map(|(k, v)| (k.to_string(), v.to_string()));
        Inspection { tables: tables.collect(), meta: Some(meta.into()), ..Inspection::default() }
    }

    fn verdict_with_meta(key: &str, value: Option<&str>) -> Verdict {
        let mut inspection = lionagi_store();
        let meta = inspection.meta.as_mut().unwrap();
        match value {
            Some(value) => meta.insert(key.into(), value.into()),
            None => meta.remove(key),
        };
        inspection.verdict()
    }

    #[test]
    fn other_tables_are_allowed_only_on_a_server() {
        assert_eq!(Inspection::default().verdict(), Verdict::Fresh);
        let other = BTreeMap::from([("users".to_string(), BTreeSet::new())]);
        let file = Inspection { tables: other.clone(), ..Inspection::default() };
        assert!(matches!(file.verdict(), Verdict::Foreign(_)));
        let server = Inspection { tables: other, is_shared: true, ..Inspection::default() };
        assert_eq!(server.verdict(), Verdict::Fresh);
    }

    #[test]
    fn a_lionagi_store_needs_migrations() {
        assert_eq!(lionagi_store().verdict(), Verdict::Behind);
        assert_eq!(verdict_with_meta("version", Some("3")), Verdict::Behind);
        let mut ours = Inspection { migrations: migrations::known(), ..lionagi_store() };
        assert_eq!(ours.verdict(), Verdict::Readable);
        ours.tables.insert(migrations::APPLIED.into(), BTreeSet::new());
        assert_eq!(ours.verdict(), Verdict::Ready);
    }

    #[test]
    fn unknown_versions_and_lineages_are_refused() {
        assert!(matches!(verdict_with_meta("version", Some("5")), Verdict::TooNew(_)));
        for (key, value) in
            [("version", Some("x")), ("version", None), ("lineage", Some("y")), ("lineage", None)]
        {
            assert!(
                matches!(verdict_with_meta(key, value), Verdict::Foreign(_)),
                "{key} {value:?}"
            );
        }
        let mut versions = migrations::known();
        versions.push("20990101000000".into());
        let later = Inspection { migrations: versions, ..lionagi_store() };
        assert!(matches!(later.verdict(), Verdict::TooNew(_)));
    }

    #[test]
    fn queue_tables_without_schema_meta_are_foreign() {
        for is_shared in [false, true] {
            let inspection = Inspection { meta: None, is_shared, ..lionagi_store() };
            assert!(matches!(inspection.verdict(), Verdict::Foreign(_)));
        }
    }

    #[test]
    fn a_missing_column_is_named() {
        let mut inspection = lionagi_store();
        inspection.tables.get_mut("workers").unwrap().remove("leased_run_id");
        assert_eq!(
            inspection.verdict(),
            Verdict::Foreign("workers has no column leased_run_id".into())
        );
        let mut inspection = lionagi_store();
        let columns = declared(OUTBOX).into_iter().skip(1).collect();
        inspection.tables.insert(OUTBOX.into(), columns);
        assert_eq!(
            inspection.verdict(),
            Verdict::Foreign("dispatch_outbox has no column id".into())
        );
    }
}
