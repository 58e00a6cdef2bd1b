//! Tests of private parts of the store. The others are in `tests/store`.

use diesel::connection::{Connection, SimpleConnection};
use diesel::result::Error as DieselError;
use diesel::{QueryResult, RunQueryDsl, SqliteConnection};

use super::engine::{
    AnyConn, LONGEST_WAIT, TxError, begin, is_engine_in_transaction, is_idle, write_tx,
};
use super::inspect::{Inspection, Verdict};
use super::migrate::migrate;

/// Runs any SQL on the SQLite file at `path`, which may be open elsewhere.
pub(crate) fn write_sql(path: &str, sql: &str) {
    let mut conn = SqliteConnection::establish(path).unwrap();
    let sql = format!("PRAGMA busy_timeout = 5000; BEGIN IMMEDIATE; {sql}; COMMIT");
    conn.batch_execute(&sql).unwrap();
}

fn memory() -> AnyConn {
    AnyConn::Sqlite(SqliteConnection::establish(":memory:").unwrap())
}

#[test]
fn migrations_are_applied_together_or_not_at_all() {
    let mut conn = memory();
    let interrupted: Result<(), TxError<()>> = write_tx(&mut conn, LONGEST_WAIT, |conn| {
        assert_eq!(migrate(conn)?, Verdict::Ready);
        assert_eq!(Inspection::read(conn)?.verdict(), Verdict::Ready);
        Err(DieselError::RollbackTransaction)
    });
    assert!(matches!(interrupted, Err(TxError::Undone(DieselError::RollbackTransaction))));
    assert_eq!(Inspection::read(&mut conn).unwrap().verdict(), Verdict::Fresh);
    write_tx(&mut conn, LONGEST_WAIT, migrate).unwrap();
    assert_eq!(Inspection::read(&mut conn).unwrap().verdict(), Verdict::Ready);
    // A second migration changes nothing.
    let changes = |conn: &mut AnyConn| -> QueryResult<usize> {
        diesel::sql_query("UPDATE leasehold_meta SET value = value WHERE value <> ''").execute(conn)
    };
    let rows = changes(&mut conn).unwrap();
    write_tx(&mut conn, LONGEST_WAIT, migrate).unwrap();
    assert_eq!(changes(&mut conn).unwrap(), rows);
}

#[test]
fn the_body_does_not_run_without_a_transaction() {
    let mut conn = memory();
    conn.batch_execute("BEGIN").unwrap();
    let ran = std::cell::Cell::new(false);
    let result = write_tx(&mut conn, LONGEST_WAIT, |_| {
        ran.set(true);
        Ok(())
    });
    assert!(matches!(result, Err(TxError::NotBegun(_))), "{result:?}");
    assert!(!ran.get());
}

#[test]
fn a_transaction_that_a_failed_statement_has_ended_is_not_open() {
    let mut conn = memory();
    conn.batch_execute("CREATE TABLE t (x UNIQUE)").unwrap();
    begin(&mut conn, LONGEST_WAIT).unwrap();
    conn.batch_execute("INSERT INTO t VALUES (1), (1)").unwrap_err();
    assert_eq!(is_engine_in_transaction(&mut conn), Ok(true));
    conn.batch_execute("INSERT OR ROLLBACK INTO t VALUES (1), (1)").unwrap_err();
    assert_eq!(is_engine_in_transaction(&mut conn), Ok(false));
}

/// SQLite rolls back by itself when the disk is full. This must never count as a commit.
#[test]
fn a_rollback_by_sqlite_is_an_error_and_the_connection_stays_usable() {
    let mut conn = memory();
    conn.batch_execute("CREATE TABLE t (x)").unwrap();
    let gone = |conn: &mut AnyConn| conn.batch_execute("INSERT INTO t VALUES (1); ROLLBACK");
    let result = write_tx(&mut conn, LONGEST_WAIT, gone);
    assert!(matches!(result, Err(TxError::Undone(DieselError::NotInTransaction))));
    let gone_and_failed = |conn: &mut AnyConn| -> QueryResult<()> {
        gone(conn)?;
        Err(DieselError::NotFound)
    };
    let result = write_tx(&mut conn, LONGEST_WAIT, gone_and_failed);
    assert!(matches!(result, Err(TxError::Undone(DieselError::NotFound))));
    assert!(is_idle(&mut conn));
    write_tx(&mut conn, LONGEST_WAIT, |conn| conn.batch_execute("INSERT INTO t VALUES (2)"))
        .unwrap();
    assert!(is_idle(&mut conn));
    let rows = diesel::sql_query("UPDATE t SET x = x").execute(&mut conn).unwrap();
    assert_eq!(rows, 1);
}
