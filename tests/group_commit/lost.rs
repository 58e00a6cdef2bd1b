//! The connection is lost before the commit. Nothing is stored, so the batch is repeated.

use leasehold::internal::store::StoreError;

use crate::group_commit::operation::{Behaviour, Op};
use crate::group_commit::support::{Answer, TestStore, all_done, five_with, five_writes};

/// Ends the writer's connection, as a restart of the server would. [`mark_writer`] must have marked it.
fn disconnect_writer(bench: &mut TestStore) {
    let schema = &bench.beside.texts("SELECT current_schema()::text AS value")[0];
    // The connection holds an advisory lock, which tells it from the connections of other tests.
    let sql = format!(
        "SELECT pg_terminate_backend(pid, 60000)::text AS value FROM pg_locks
         WHERE locktype = 'advisory' AND pid <> pg_backend_pid()
           AND (classid::bigint << 32 | objid::bigint) = hashtextextended('{}', 0)",
        schema.as_ref().unwrap()
    );
    let ended = bench.beside.texts(&sql);
    assert_eq!(ended, [Some("true".to_owned())]);
}

/// Marks the writer's connection for [`disconnect_writer`].
fn mark_writer(bench: &mut TestStore, name: &str) {
    let sql = "SELECT pg_advisory_lock(hashtextextended(current_schema()::text, 0))";
    bench.store.write(&Op::new(format!("mark-{name}"), Behaviour::Run(sql.into()))).unwrap();
}

#[test]
fn a_connection_lost_before_a_batch_is_replaced() {
    let Some(mut bench) = TestStore::on_postgres() else { return };
    for count in [5, 1] {
        mark_writer(&mut bench, &count.to_string());
        disconnect_writer(&mut bench);
        let ops = &five_writes(&format!("before-{count}"))[..count];
        let answers = bench.run(ops);
        assert!(all_done(&answers), "{count}: {answers:?}");
    }
    mark_writer(&mut bench, "write");
    disconnect_writer(&mut bench);
    bench.assert_works("after");
}

#[test]
fn a_connection_lost_once_within_an_operation_is_replaced_and_the_batch_is_repeated() {
    let Some(mut bench) = TestStore::on_postgres() else { return };
    bench.beside.run("CREATE SEQUENCE once");
    // A rollback does not reset a sequence, so only the first execution loses the connection.
    let once =
        "SELECT pg_terminate_backend(pg_backend_pid()) FROM nextval('once') AS n WHERE n = 1";
    for position in 0..5 {
        bench.beside.run("ALTER SEQUENCE once RESTART");
        let ops = five_with("once", position, &Behaviour::Run(once.into()));
        let answers = bench.run(&ops);
        assert!(all_done(&answers), "at {position}: {answers:?}");
    }
    bench.beside.run("ALTER SEQUENCE once RESTART");
    let answers = bench.run(&[Op::new("alone", Behaviour::Run(once.into()))]);
    assert!(all_done(&answers), "alone: {answers:?}");
    bench.assert_works("after");
}

#[test]
fn an_operation_that_always_loses_the_connection_fails_alone() {
    let Some(mut bench) = TestStore::on_postgres() else { return };
    let unreachable = |answer: &Answer| matches!(answer, Err(StoreError::Unreachable { .. }));
    for behaviour in [Behaviour::Disconnect, Behaviour::HideDisconnect] {
        for position in 0..5 {
            let mut answers =
                bench.run(&five_with(&format!("{behaviour:?}"), position, &behaviour));
            let failed = answers.remove(position);
            assert!(unreachable(&failed), "{behaviour:?} at {position}: {failed:?}");
            assert!(all_done(&answers), "{behaviour:?} at {position}: {answers:?}");
        }
        bench.assert_works(&format!("after-{behaviour:?}"));
    }
}
