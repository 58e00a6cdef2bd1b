//! A host program submits tasks inside its own transactions.

use std::time::Duration;

use diesel::connection::{Connection, SimpleConnection};
use diesel::result::Error as DieselError;
use diesel::{PgConnection, SqliteConnection};
use leasehold::internal::domain::allow::AllowList;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::store::{HostConnection, HostRefusal};
use leasehold::{Config, Error, NewTask, Runtime, RuntimeConfig, Submitter};
use testkit::places::{Engine, Place, Raw, engines, wait};
use testkit::polling::{check, until};

fn config() -> Config {
    Config { allow_commands: AllowList::parse("true"), ..Config::default() }
}

fn task() -> TaskApplication {
    let mut app = TaskApplication::new("command", "host");
    app.args.insert("action_command".into(), serde_json::json!("true").into());
    app
}

fn keyed(key: &str) -> TaskApplication {
    TaskApplication { idempotency_key: Some(key.into()), ..task() }
}

/// Runs `$body` with a connection of the host to the store, whatever its engine. The host has a table `orders`.
macro_rules! with_host {
    ($place:expr, $conn:ident => $body:expr) => {
        match $place.raw() {
            Raw::Sqlite(mut $conn) => {
                $conn.batch_execute("CREATE TABLE IF NOT EXISTS orders (task TEXT)").unwrap();
                $body
            }
            Raw::Postgres(mut $conn) => {
                $conn.batch_execute("CREATE TABLE IF NOT EXISTS orders (task TEXT)").unwrap();
                $body
            }
        }
    };
}

/// Begins a transaction as a host does on this engine.
trait Host: HostConnection + Connection {
    fn begin<T>(
        &mut self,
        body: impl FnOnce(&mut Self) -> Result<T, DieselError>,
    ) -> Result<T, DieselError>;
}

impl Host for SqliteConnection {
    fn begin<T>(
        &mut self,
        body: impl FnOnce(&mut Self) -> Result<T, DieselError>,
    ) -> Result<T, DieselError> {
        self.immediate_transaction(body)
    }
}

impl Host for PgConnection {
    fn begin<T>(
        &mut self,
        body: impl FnOnce(&mut Self) -> Result<T, DieselError>,
    ) -> Result<T, DieselError> {
        self.build_transaction().run(body)
    }
}

fn order(conn: &mut impl Connection, task: &str) {
    conn.batch_execute(&format!("INSERT INTO orders (task) VALUES ('{task}')")).unwrap();
}

fn count(place: &Place, what: &str) -> String {
    let sql = format!("SELECT CAST(count(*) AS TEXT) AS value FROM {what}");
    place.raw().texts(&sql).remove(0).unwrap()
}

#[test]
fn a_task_submitted_in_a_transaction_exists_only_after_the_commit() {
    for engine in engines() {
        let place = Place::new(engine);
        let mut config_of_worker = RuntimeConfig::new(place.store_url());
        config_of_worker.queue = config();
        config_of_worker.tick = Duration::from_secs(3600);
        config_of_worker.launch.li.path = std::env::var_os("PATH");
        let runtime = Runtime::start(config_of_worker).unwrap();
        let submitter = wait(runtime.handle().queue().submitter()).unwrap();
        let (place, submitter) = (&place, &submitter);
        let id = with_host!(place, conn => conn.begin(|conn| {
            let id = submitter.submit_in(conn, task()).unwrap();
            order(conn, &id);
            assert_eq!(count(place, "schedule_runs"), "0", "others see the task before the commit");
            Ok(id)
        }))
        .unwrap();
        // The next tick is an hour away, so the worker must notice the commit itself.
        let mut queue = place.queue();
        until(|| {
            let task = queue.run(&id).unwrap();
            check(task.status == "completed", format!("{task:?}"))
        });
        assert_eq!(count(place, "orders"), "1");
        runtime.handle().shut_down(Duration::ZERO);
        assert_eq!(runtime.join(Duration::MAX).unwrap().code(), 0);
    }
}

#[test]
fn a_rollback_removes_the_task_and_frees_its_key() {
    for engine in engines() {
        let place = Place::new(engine);
        let mut queue = place.open(config());
        let submitter = queue.submitter().unwrap();
        let submitter = &submitter;
        with_host!(place, conn => {
            let settings = TaskSettings { timeout: Some(5.0), ..TaskSettings::default() };
            let undone = conn.begin(|conn| {
                let stdin = Some(b"input".to_vec());
                let id = submitter.submit_in(conn, NewTask { settings, stdin, ..keyed("k").into() }).unwrap();
                order(conn, &id);
                // Within the transaction, a repeated submit returns the same id.
                submitter.submit_in(conn, keyed("other")).unwrap();
                assert_eq!(
                    submitter.submit_in(conn, keyed("other")).unwrap(),
                    submitter.submit_in(conn, keyed("other")).unwrap()
                );
                Err::<(), _>(DieselError::RollbackTransaction)
            });
            assert_eq!(undone, Err(DieselError::RollbackTransaction));
            for table in ["schedule_runs", "leasehold_tasks", "leasehold_keys", "orders"] {
                assert_eq!(count(&place, table), "0", "{engine:?} {table}");
            }
            // The key is free again, so a different task can use it.
            let mut other = keyed("k");
            other.args.insert("n".into(), serde_json::json!(1).into());
            let id = conn.begin(|conn| Ok(submitter.submit_in(conn, other.clone()).unwrap())).unwrap();
            assert_eq!(queue.submit_task(&other).unwrap(), id);
        });
    }
}

#[test]
fn a_task_can_wait_for_another_one_of_the_transaction() {
    for engine in engines() {
        let place = Place::new(engine);
        let submitter = place.open(config()).submitter().unwrap();
        with_host!(place, conn => {
            let mut submit = |task: NewTask| conn.begin(|conn| Ok(submitter.submit_in(conn, task))).unwrap();
            let named = TaskSettings { name: Some("build".into()), ..TaskSettings::default() };
            let build = submit(NewTask { settings: named, ..task().into() }).unwrap();
            for other in ["build", &build] {
                let id = submit(NewTask::from(task()).after_task(other).after_end(&build)).unwrap();
                let sql = format!("SELECT after_id AS value FROM leasehold_dependencies WHERE task_id = '{id}'");
                assert_eq!(place.raw().texts(&sql), [Some(build.clone())]);
            }
            let refused = submit(NewTask::from(task()).after_task("nothing"));
            assert_eq!(refused.unwrap_err().code(), "not_found");
            assert_eq!(submit(NewTask::from(task()).uses("nothing")).unwrap_err().code(), "no_limit");
        });
        assert_eq!(count(&place, "schedule_runs"), "3");
    }
}

#[test]
fn a_submit_without_a_transaction_is_refused() {
    for engine in engines() {
        let place = Place::new(engine);
        let submitter = place.open(config()).submitter().unwrap();
        let refused = |answer: Result<String, Error>| {
            let error = answer.unwrap_err();
            assert!(matches!(error, Error::Host(HostRefusal::NoTransaction)), "{error}");
            assert_eq!(error.code(), "no_transaction");
        };
        with_host!(place, conn => {
            refused(submitter.submit_in(&mut conn, task()));
            let _ = conn.begin(|_| Ok(()));
            refused(submitter.submit_in(&mut conn, task()));
            // The refusals did not harm the connection.
            conn.begin(|conn| Ok(submitter.submit_in(conn, task()).unwrap())).unwrap();
        });
        assert_eq!(count(&place, "schedule_runs"), "1");
    }
}

/// SQLite can end a transaction by itself, and Diesel does not notice. Without a check the task
/// would be stored at once.
#[test]
fn a_submit_in_a_transaction_that_sqlite_rolled_back_is_refused() {
    let place = Place::new(Engine::Sqlite);
    let submitter = place.open(config()).submitter().unwrap();
    with_host!(place, conn => {
        let ended = conn.begin(|conn| {
            conn.batch_execute("ROLLBACK").unwrap();
            let error = submitter.submit_in(conn, task()).unwrap_err();
            assert_eq!(error.code(), "no_transaction");
            Ok(())
        });
        assert!(ended.is_err());
    });
    assert_eq!(count(&place, "schedule_runs"), "0");
}

#[test]
fn a_submit_on_a_connection_to_another_store_is_refused() {
    for engine in engines() {
        let (place, other, empty) = (Place::new(engine), Place::new(engine), Place::new(engine));
        let submitter = place.open(config()).submitter().unwrap();
        drop(other.open(config()));
        for elsewhere in [&other, &empty] {
            with_host!(elsewhere, conn => conn.begin(|conn| {
                order(conn, "before");
                let error = submitter.submit_in(conn, task()).unwrap_err();
                assert!(matches!(&error, Error::Host(HostRefusal::OtherStore { .. })), "{error}");
                assert!(error.to_string().contains("search_path"), "{error}");
                order(conn, "after");
                Ok(())
            }))
            .unwrap();
            assert_eq!(count(elsewhere, "orders"), "2");
        }
        assert_eq!(count(&other, "schedule_runs"), "0");
        assert_eq!(count(&place, "schedule_runs"), "0");
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "a host has transactions and savepoints of its own")]
fn a_refused_submit_leaves_the_transaction_unchanged() {
    for engine in engines() {
        let place = Place::new(engine);
        let mut queue = place.open(config());
        let existing = queue.submit_task(&keyed("taken")).unwrap();
        place.poison();
        let submitter: Submitter = queue.submitter().unwrap();
        let poisoned = |key: &str| {
            let mut app = keyed(key);
            app.args.insert("poison".into(), serde_json::json!(1).into());
            app
        };
        with_host!(place, conn => conn.begin(|conn| {
            order(conn, "1");
            let mut poem = task();
            poem.action_kind = "poem".into();
            let refused = [
                (poem, "action_kind"),
                (poisoned("taken"), "idempotency_conflict"),
                (poisoned("free"), "store_sql"),
            ];
            for (app, code) in refused {
                let error = submitter.submit_in(conn, app).unwrap_err();
                assert_eq!(error.code(), code, "{error}");
            }
            // The same holds inside a savepoint of the host, which is then rolled back alone.
            let inner = conn.transaction(|conn| {
                submitter.submit_in(conn, keyed("inner")).unwrap();
                assert_eq!(submitter.submit_in(conn, poisoned("free")).unwrap_err().code(), "store_sql");
                Err::<(), _>(DieselError::RollbackTransaction)
            });
            assert_eq!(inner, Err(DieselError::RollbackTransaction));
            assert_eq!(submitter.submit_in(conn, keyed("taken")).unwrap(), existing);
            submitter.submit_in(conn, task()).unwrap();
            order(conn, "2");
            Ok(())
        }))
        .unwrap();
        assert_eq!(count(&place, "orders"), "2", "{engine:?}");
        assert_eq!(count(&place, "schedule_runs"), "2");
        assert_eq!(count(&place, "leasehold_keys"), "1", "a refused or undone submit kept its key");
    }
}
