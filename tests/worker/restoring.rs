//! A store restored from a backup, beside a state directory that is newer than the backup.

use std::fs;

use leasehold::Config;
use leasehold::internal::StateDbExt;
use leasehold::internal::store::ops::task_history;
use testkit::bench::{Worker, on_sqlite, sh};
use testkit::places::Db;

#[test]
fn a_backup_can_be_restored_repeatedly() {
    on_sqlite(|bench| {
        let ids = bench.submit_all(&vec![sh("echo run >>ran; cat ran"); 3]);
        let backup = bench.file("backup.db");
        bench.place.raw().run(&format!("VACUUM INTO '{}'", backup.display()));
        for round in 1..=4 {
            // The copy has the same store id, so the worker finds the attempts of the earlier rounds.
            let restored = bench.file(&format!("restored-{round}.db"));
            fs::copy(&backup, &restored).unwrap();
            let url = format!("sqlite:{}", restored.display());
            let mut worker = bench.program(["worker", "--until-empty", "--concurrency", "1"]);
            worker.env("LEASEHOLD_STORE", &url);
            let mut worker = Worker::start(worker, bench.log_file());
            worker.leaves_with(0);
            let log = worker.log();
            assert!(!log.contains("not claiming tasks"), "round {round}: {log}");

            let mut queue = Db::open(&url, Config::adr0071()).unwrap();
            for id in &ids {
                let history = queue.read(&task_history(id.clone())).unwrap();
                let statuses: Vec<_> =
                    history.iter().map(|transition| transition.status.as_str()).collect();
                assert_eq!(statuses, ["running", "completed"], "round {round}");
            }
            // The outputs are those of the last attempt.
            let mut logs = bench.program(["logs", &ids[0]]);
            let logs = logs.env("LEASEHOLD_STORE", &url).output().unwrap();
            let lines = String::from_utf8(logs.stdout).unwrap().lines().count();
            assert!(lines > 3 * (round - 1), "round {round}: {lines} lines");
        }
    });
}
