//! A host's own Diesel migrations share the database with ours.

use std::fs;

use diesel::backend::Backend;
use diesel_migrations::{FileBasedMigrations, MigrationHarness};
use testkit::places::{Place, Raw, engines};

use crate::releases::fixture::{on_all, texts};

/// Runs two migrations of a host, one older and one newer than ours, and reverts and repeats the last.
fn migrate_host(place: &Place) {
    fn run<DB: Backend>(conn: &mut impl MigrationHarness<DB>, source: &FileBasedMigrations) {
        assert_eq!(conn.run_pending_migrations(source.clone()).unwrap().len(), 2);
        conn.revert_last_migration(source.clone()).unwrap();
        assert_eq!(conn.run_pending_migrations(source.clone()).unwrap().len(), 1);
    }
    let root = place.dir.path().join("migrations");
    for (year, table) in [(2025, "orders"), (2099, "invoices")] {
        let directory = root.join(format!("{year}-01-01-000000_{table}"));
        fs::create_dir_all(&directory).unwrap();
        fs::write(directory.join("up.sql"), format!("CREATE TABLE {table} (n INTEGER)")).unwrap();
        fs::write(directory.join("down.sql"), format!("DROP TABLE {table}")).unwrap();
    }
    let source = FileBasedMigrations::from_path(root).unwrap();
    match place.raw() {
        Raw::Sqlite(mut conn) => run(&mut conn, &source),
        Raw::Postgres(mut conn) => run(&mut conn, &source),
    }
}

#[test]
fn a_host_may_migrate_before_or_after_us() {
    for engine in engines() {
        for is_host_first in [true, false] {
            let place = Place::new(engine);
            if !is_host_first {
                drop(place.queue());
            }
            migrate_host(&place);
            place.queue().submit(leasehold::NewTask::agent("hello")).unwrap();
            let versions =
                texts(&place, "SELECT version AS value FROM __diesel_schema_migrations ORDER BY 1");
            assert_eq!(versions, ["000-leasehold-0.2", "20250101000000", "20990101000000"]);
        }
    }
}

#[test]
fn an_old_store_with_migrations_of_a_host_opens() {
    on_all(|store| {
        migrate_host(&store.place);
        let before = store.json(&["verify"]);
        drop(store.place.queue());
        assert_eq!(store.json(&["verify"]), before);
    });
}
