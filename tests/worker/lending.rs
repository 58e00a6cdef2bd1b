//! Tasks that wait for other tasks on a full worker.

use testkit::bench::{on_engines, on_sqlite};
use testkit::polling::{check, until};

use crate::worker::background::{JOB, until_started};
use crate::worker::support::printed;

#[test]
fn only_the_awaited_tasks_and_their_dependencies_borrow_the_slot() {
    on_engines(|bench| {
        let (program, store) = (env!("CARGO_BIN_EXE_leasehold"), &bench.place.url);
        bench.submit_script(
            &[],
            &format!("'{program}' wait --store '{store}' child && echo parent >> order"),
        );
        bench.submit_script(&[], "echo other >> order");
        printed(
            bench,
            &["add", "--name", "rows", "--each", "n=1..2", "--", "sh", "-c", "echo {n} >> order"],
        );
        bench.submit_script(&["--name", "child", "--after-task", "rows"], "echo child >> order");
        bench.work(&["--until-empty", "-j", "1"]);
        assert_eq!(bench.lines("order"), ["1", "2", "child", "parent", "other"]);
    });
}

#[test]
fn why_names_a_full_worker() {
    on_sqlite(|bench| {
        let [_, second] = [JOB, "true"].map(|script| bench.submit_script(&[], script));
        let _worker = bench.worker(&["-j", "1"]);
        until_started(bench, 1);
        let why = printed(bench, &["why", &second]);
        assert!(why.contains("is waiting: no slot is free, 1 of 1 in use"), "{why}");
    });
}

#[test]
fn why_names_a_deadlock_between_a_task_and_its_child() {
    for (of_parent, of_child, cause) in [
        (["--gpus", "1"], ["--gpus", "1"], "holds the gpus"),
        (["--cpus", "1"], ["--cpus", "1"], "holds the resources"),
        (["--uses", "db"], ["--uses", "db"], "holds the limit"),
        (["--name", "parent"], ["--after-task", "parent"], "is also its dependency"),
    ] {
        on_sqlite(|bench| {
            printed(bench, &["limit", "set", "db", "1"]);
            let script = format!("'{}' wait child", env!("CARGO_BIN_EXE_leasehold"));
            bench.submit_script(&of_parent, &script);
            bench.submit_script(&[["--name", "child"], of_child].concat(), "true");
            let _worker = bench.worker(&["-j", "1", "--gpus", "0", "--cpus", "1"]);
            until(|| {
                let why = printed(bench, &["why", "child"]);
                check(why.contains(cause) && !why.contains("parallel"), &why)
            });
        });
    }
}

#[test]
fn a_child_can_run_in_the_empty_directory_of_its_parent() {
    on_sqlite(|bench| {
        let program = env!("CARGO_BIN_EXE_leasehold");
        bench.submit_script(&[], &format!("cd $LEASEHOLD_TASK_DIR && '{program}' add touch out"));
        for _ in 0..2 {
            bench.work(&["--once", "-j", "1"]);
        }
        assert_eq!(bench.statuses()["completed"], 2);
    });
}
