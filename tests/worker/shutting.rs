//! Shutdowns while tasks end.
//!
//! #3: in a comparable system, the result of such a task was sent into a closed channel and caused a panic.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use leasehold::internal::RuntimeExt;
use leasehold::internal::StateDbExt;
use leasehold::internal::domain::ending::{EndedBy, Execution};
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::runtime::{Launched, Launcher, Orders, Outside, TaskEnd, TaskStart};
use leasehold::internal::store::ops::list_tasks;
use leasehold::{Runtime, RuntimeConfig};
use testkit::bench::on_sqlite;
use testkit::polling::until;
use tokio::sync::watch;

const TASKS: usize = 32;

/// Tasks that all end at the same moment, when the test says so. They ignore a stop.
#[derive(Debug)]
struct AtOnce {
    started: AtomicUsize,
    go: watch::Receiver<bool>,
}

impl Launcher for AtOnce {
    fn launch(&self, _: TaskStart, _: Orders) -> Launched {
        self.started.fetch_add(1, Ordering::SeqCst);
        let mut go = self.go.clone();
        Box::pin(async move {
            go.wait_for(|go| *go).await.unwrap();
            let execution = Execution { exit_code: 7, detail: String::new() };
            Ok(TaskEnd::new(execution, EndedBy::Task))
        })
    }
}

#[test]
fn a_shutdown_while_many_tasks_end_loses_no_outcome() {
    on_sqlite(|bench| {
        let app = TaskApplication::new("agent", "host");
        let rounds = testkit::repeats(40);
        for round in 0..rounds {
            bench.submit_all(&vec![app.clone(); TASKS]);
            let (tell, go) = watch::channel(false);
            let launcher = Arc::new(AtOnce { started: AtomicUsize::new(0), go });
            let mut config = RuntimeConfig::new(bench.place.store_url());
            config.concurrency = TASKS;
            config.limit = TASKS;
            let outside = Outside { launcher: Some(launcher.clone()), ..Outside::default() };
            let runtime = Runtime::start_with(config, outside).unwrap();
            until(|| match launcher.started.load(Ordering::SeqCst) {
                TASKS => Ok(()),
                started => Err(format!("{started} started")),
            });
            let handle = runtime.handle();
            // The rounds alternate: the tasks end first, the shutdown begins first, or both happen at once.
            match round % 3 {
                0 => {
                    tell.send(true).unwrap();
                    handle.shut_down(Duration::from_secs(30));
                }
                1 => {
                    handle.shut_down(Duration::from_secs(30));
                    tell.send(true).unwrap();
                }
                _ => std::thread::scope(|scope| {
                    scope.spawn(|| tell.send(true).unwrap());
                    scope.spawn(|| handle.shut_down(Duration::from_secs(30)));
                }),
            }
            assert_eq!(runtime.join(Duration::MAX).unwrap().code(), 0);
        }
        let runs = bench.queue().read(&list_tasks(Vec::new(), u32::MAX)).unwrap();
        assert_eq!(runs.len(), TASKS * rounds);
        assert!(runs.iter().all(|run| run.status == "failed" && run.exit_code == Some(7)));
    });
}
