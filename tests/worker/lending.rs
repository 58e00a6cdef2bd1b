//! Tasks that wait for other tasks on a full worker.

use testkit::bench::{on_engines, on_sqlite};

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
        assert!(why.contains("! slots: no slot is free, 1 of 1 in use"), "{why}");
    });
}
