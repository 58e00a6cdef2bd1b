//! Copies of a migrated store. A copy costs a fraction of the migrations.

use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::LazyLock;

use leasehold::internal::store::{Mode, Store, StoreUrl};
use tempfile::TempDir;

use crate::places::{Raw, with_schema};

/// The name of the template's database, and of its schema.
const TEMPLATE: &str = "leasehold_template";

static FILE: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let dir = TempDir::new().unwrap();
    let path = dir.path().join("queue.db");
    let url = format!("sqlite:{}", path.display());
    migrate(&url);
    Raw::connect(&url).unwrap().run("PRAGMA wal_checkpoint(TRUNCATE)");
    fs::read(path).unwrap()
});

fn migrate(url: &str) {
    Store::open(&StoreUrl::parse(url).unwrap(), Mode::Write).unwrap();
}

/// Creates an SQLite store.
pub(crate) fn copy_file(path: &Path) {
    let file = File::options().write(true).create_new(true).mode(0o600).open(path);
    file.unwrap().write_all(&FILE).unwrap();
    Raw::connect(&format!("sqlite:{}", path.display())).unwrap().run(
        "UPDATE leasehold_meta SET value = lower(hex(randomblob(16))) WHERE key = 'store_id';
         UPDATE leasehold_meta SET value = unixepoch() WHERE key = 'created_at'",
    );
}

/// Whether the servers are in memory, and end with this run. Elsewhere a copy would wait for checkpoints, and its template could be
/// that of another commit.
pub(crate) fn can_copy_databases() -> bool {
    std::env::var_os("TEST_DISPOSABLE_SERVERS").is_some()
}

/// Creates a database of this name, with a store in a schema of the same name. Returns the URL of the store.
pub(crate) fn copy_database(server: &str, name: &str) -> String {
    let url_of = |name| format!("{}/{name}", server.rsplit_once('/').unwrap().0);
    let mut admin = Raw::connect(server).unwrap();
    // Tests in other processes use the same template.
    admin.run("SELECT pg_advisory_lock(0)");
    let existing = format!("SELECT '' AS value FROM pg_database WHERE datname = '{TEMPLATE}'");
    if admin.texts(&existing).is_empty() {
        admin.run(&format!("CREATE DATABASE {TEMPLATE}"));
        Raw::connect(&url_of(TEMPLATE)).unwrap().run(&format!("CREATE SCHEMA {TEMPLATE}"));
        migrate(&with_schema(&url_of(TEMPLATE), TEMPLATE));
    }
    admin.run("SELECT pg_advisory_unlock(0)");
    admin.run(&format!("CREATE DATABASE {name} TEMPLATE {TEMPLATE} STRATEGY FILE_COPY"));
    let url = with_schema(&url_of(name), name);
    Raw::connect(&url).unwrap().run(&format!(
        "ALTER SCHEMA {TEMPLATE} RENAME TO {name};
         UPDATE leasehold_meta SET value = replace(gen_random_uuid()::text, '-', '') WHERE key = 'store_id';
         UPDATE leasehold_meta SET value = extract(epoch FROM now())::bigint WHERE key = 'created_at'"
    ));
    url
}
