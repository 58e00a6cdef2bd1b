//! Opens stores of earlier formats.

pub(super) mod format1;
pub(super) mod in_use;
pub(super) mod stand_ins;

use diesel::connection::SimpleConnection;
use diesel::migration::CREATE_MIGRATIONS_TABLE;

use super::engine::AnyConn;
use super::migrations::DIESEL_TABLE;
use crate::store::prelude::*;

/// A version that no release knows. It sorts before a host's migrations, so `diesel migration revert` still finds the host's latest.
const MARKER: &str = "000-leasehold-0.2";

/// Makes releases before 0.2.0 refuse the store. They read only Diesel's table, and refuse a version that they do not know.
pub(super) fn lock_out_old_releases(conn: &mut AnyConn) -> QueryResult<()> {
    conn.batch_execute(CREATE_MIGRATIONS_TABLE)?;
    let insert =
        format!("INSERT INTO {DIESEL_TABLE} (version) VALUES ('{MARKER}') ON CONFLICT DO NOTHING");
    match conn {
        // The table may belong to a host's role. Its own rows then keep old releases out.
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => c.batch_execute(&format!(
            "DO $$ BEGIN {insert}; EXCEPTION WHEN insufficient_privilege THEN NULL; END $$"
        )),
        AnyConn::Sqlite(c) => c.batch_execute(&insert),
    }
}
