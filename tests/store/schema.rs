//! `schema.rs` is written by hand. These tests compare it with the migrations of each engine.

use testkit::places::{Engine, Place, Raw, engines};

use crate::store::kit::path;
use crate::store::original;

/// A column: its table, its name, its type in `schema.rs`, whether it may be NULL.
type Column = (String, String, String, bool);

/// The columns that `schema.rs` declares, in order.
fn declared() -> Vec<Column> {
    let text = include_str!("../../src/store/schema.rs");
    let mut columns = Vec::new();
    let mut table = String::new();
    for line in text.lines().skip_while(|line| *line != "tables! {").map(str::trim) {
        if let Some((name, _)) = line.split_once(" (").filter(|_| line.ends_with('{')) {
            table = name.to_owned();
        } else if let Some((name, kind)) = line.split_once(" -> ") {
            let kind = kind.trim_end_matches(',');
            let bare = kind.trim_start_matches("Nullable<").trim_end_matches('>');
            columns.push((table.clone(), name.to_owned(), bare.to_owned(), bare != kind));
        }
    }
    assert!(columns.len() > 100, "this test does not understand schema.rs: {columns:?}");
    columns
}

/// The columns of a store, in order.
fn stored(raw: &mut Raw) -> Vec<Column> {
    let sql = match raw {
        Raw::Sqlite(_) => {
            // In SQLite an INTEGER primary key has 64 bits, as a BIGINT has.
            r#"SELECT s.name || ' ' || c.name || ' ' || iif(c.pk = 1 AND c.type = 'INTEGER', 'BIGINT', upper(c.type))
                 || ' ' || (c."notnull" = 0) AS value
               FROM sqlite_schema AS s, pragma_table_info(s.name) AS c WHERE s.type = 'table' ORDER BY s.name, c.cid"#
        }
        Raw::Postgres(_) => {
            "SELECT table_name || ' ' || column_name || ' ' || upper(replace(data_type, ' ', '_')) || ' ' || (is_nullable = 'YES')::int AS value
             FROM information_schema.columns WHERE table_schema = current_schema() ORDER BY table_name, ordinal_position"
        }
    };
    raw.texts(sql)
        .into_iter()
        .flatten()
        .map(|row| {
            let words: Vec<&str> = row.split(' ').collect();
            let kind = match words[2] {
                "TEXT" => "Text",
                "JSON" => "Json",
                "INTEGER" => "Integer",
                "BIGINT" => "BigInt",
                "BLOB" | "BYTEA" => "Binary",
                "REAL" | "FLOAT" | "DOUBLE_PRECISION" => "Double",
                other => other,
            };
            (words[0].to_owned(), words[1].to_owned(), kind.to_owned(), words[3] == "1")
        })
        .collect()
}

#[test]
fn schema_rs_matches_the_migrations() {
    for engine in engines() {
        let place = Place::new(engine);
        drop(place.queue());
        let mut stored = stored(&mut place.raw());
        let mut declared = declared();
        let tables: Vec<&String> = declared.iter().map(|(table, ..)| table).collect();
        stored.retain(|(table, ..)| tables.contains(&table));
        let by_table = |column: &Column| column.0.clone();
        declared.sort_by_key(by_table);
        stored.sort_by_key(by_table);
        assert_eq!(stored, declared, "{engine:?}");
    }
}

/// Tables that lionagi created have more columns.
#[test]
fn a_migrated_store_has_every_column_of_schema_rs() {
    let place = Place::new(Engine::Sqlite);
    original::copy_to(&place);
    drop(place.queue());
    assert!(path(&place).exists());
    let stored = stored(&mut place.raw());
    for column in declared() {
        assert!(stored.contains(&column), "{column:?}");
    }
}
