//! Rust programs of c796925, after the steps in docs/reference/early-builds.md.

#![expect(deprecated, reason = "these tests use the old names")]

use leasehold::db::diesel::{Connection, SqliteConnection};
use leasehold::domain::pause::Scope;
use leasehold::domain::settings::RunSettings;
use leasehold::domain::submission::Submission;
use leasehold::domain::task::TaskApplication;
use leasehold::domain::transition::Principal;
use leasehold::execute::{Adapter, AdapterTask};
use leasehold::queue::{Queue, WorkerCall};
use leasehold::runtime::{Cancelled, Ended};
use leasehold::{Config, Error, ExecuteError, Execution, Runtime, RuntimeConfig};
use testkit::places::{Engine, Place, wait};
use tokio_util::sync::CancellationToken;

struct ExitWithAttempt;

impl Adapter for ExitWithAttempt {
    async fn run(
        &self,
        task: AdapterTask,
        _: CancellationToken,
    ) -> Result<Execution, ExecuteError> {
        Ok(Execution { exit_code: task.run.lease_attempts, detail: String::new() })
    }
}

#[test]
fn a_handle_submits_and_follows() {
    let place = Place::new(Engine::Sqlite);
    let mut config = RuntimeConfig::new(leasehold::db::StoreUrl::parse(&place.url).unwrap());
    config.queue.max_lease_attempts = 7;
    assert_eq!(config.queue.max_lost_leases, 7);
    config.launch.adapters.in_process("count", ExitWithAttempt).unwrap();
    assert!(config.submit_rules().own_kinds.contains("count"));
    let runtime = Runtime::start(config).unwrap();
    let (handle, by) = (runtime.handle(), Principal::operator("test"));
    wait(async {
        let mut endings = handle.endings();
        let id = handle.submit(&TaskApplication::new("count", "host")).await.unwrap();
        let ended: Ended = endings.recv().await.unwrap();
        assert_eq!((&ended.run_id, ended.exit_code), (&id, Some(1)));
        assert_eq!(handle.follow(None).next().await.unwrap().run_id, id);
        assert_eq!(handle.find(&id).await.unwrap().unwrap().status, "failed");
        assert_eq!(handle.find("unknown").await.unwrap(), None);
        handle.pause(Scope::Queue, by.clone(), None).await.unwrap();
        let again = handle.retry(&id, &Default::default()).await.unwrap();
        assert!(matches!(handle.cancel(&again, by).await, Ok(Cancelled::Yes { .. })));
    });
}

#[test]
fn the_blocking_queue_needs_no_async_runtime() {
    let place = Place::new(Engine::Sqlite);
    let app = TaskApplication::new("agent", "host");
    let mut queue = Queue::open(&place.url, Config::daemon()).unwrap();
    let submitter = queue.submitter().unwrap();
    let mut conn = SqliteConnection::establish(place.url.strip_prefix("sqlite:").unwrap()).unwrap();
    let id = conn
        .immediate_transaction(|conn| {
            Ok::<_, Box<dyn std::error::Error>>(submitter.submit_task_in(conn, &app)?)
        })
        .unwrap();
    assert_eq!(queue.run(&id).unwrap().status, "queued");
    let settings = RunSettings { timeout: Some(-1.0), ..RunSettings::default() };
    let tasks = [app.clone().into(), Submission { app, settings, stdin: None }];
    assert!(matches!(queue.submit_tasks_atomic(&tasks), Err(Error::Batch { .. })));
    assert!(matches!(queue.submit_tasks(&tasks)[..], [Ok(_), Err(Error::Settings(_))]));
    assert_eq!(queue.events(None, 10).unwrap().len(), 2);
}

#[test]
fn the_async_queue_has_the_functions_of_the_adr() {
    let place = Place::new(Engine::Sqlite);
    let queue = leasehold::Queue::open(&place.url).unwrap();
    let id = queue.submit_task(&TaskApplication::new("agent", "host")).unwrap();
    let counts = queue.worker_tick(&WorkerCall::new("w", queue.config()), &mut |task| {
        assert_eq!(queue.run(&task.id).unwrap().status, "running");
        Ok(Execution::OK)
    });
    assert_eq!(counts.unwrap().claimed, 1);
    assert_eq!(queue.run(&id).unwrap().status, "completed");
}
