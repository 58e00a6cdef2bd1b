//! GPUs that are lost, or on which tasks keep failing.

use std::fs;

use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::gpus::{FAIL_ON_BAD_GPU, uuid, worker};
use testkit::polling::{check, until};

use super::gpus::until_printed;
use crate::worker::support::printed;

const SET_ASIDE: &str = "set aside: 3 attempts in a row failed quickly on it (CUDA error: device unavailable); check it with `nvidia-smi -i 2`; next probe in ";

fn touch(bench: &Bench, name: &str) {
    fs::write(bench.file(name), "").unwrap();
}

/// Queues the batch `s`. Its tasks append their devices to `started`, and run until the file `end` exists.
fn sweep(bench: &Bench, rows: u32, options: &[&str]) {
    let script = format!(
        "echo $CUDA_VISIBLE_DEVICES >> $HOME/started; {FAIL_ON_BAD_GPU}; until [ -e $HOME/end ]; do sleep 0.1; done"
    );
    fs::write(bench.file("train.sh"), script).unwrap();
    let (rows, file) = (format!("n=1..{rows}"), bench.file("train.sh"));
    let command = ["--", "sh", file.to_str().unwrap(), "{n}"];
    printed(
        bench,
        &[&["add", "--name=s", "--gpus=1", "--each", &rows], options, &command].concat(),
    );
}

#[track_caller]
fn until_counted(bench: &Bench, expected: &[(&str, usize)]) {
    until(|| {
        let counts = bench.statuses();
        let is_same =
            counts.iter().map(|(status, n)| (status.as_str(), *n)).eq(expected.iter().copied());
        check(is_same, format!("{counts:?}"))
    });
}

#[test]
fn a_bad_gpu_costs_three_rows_and_one_per_probe_and_is_named_everywhere() {
    on_sqlite(|bench| {
        touch(bench, "bad-2");
        sweep(bench, 12, &[]);
        let first = worker(bench, &[]);
        until_printed(bench, &["why", "s.12"], &format!("GPU 2 is {SET_ASIDE}"));
        until_counted(bench, &[("failed", 3), ("queued", 6), ("running", 3)]);
        assert!(printed(bench, &["why", "s.3"]).contains("it failed on GPU 2 of "));
        assert!(printed(bench, &["workers"]).contains(SET_ASIDE));
        let doctor = bench.program(["doctor"]).output().unwrap().stdout;
        assert!(String::from_utf8(doctor).unwrap().contains(SET_ASIDE));

        first.kill();
        let mut second = worker(bench, &[]);
        until_printed(bench, &["workers"], "4 attempts in a row");
        touch(bench, "end");
        until_counted(bench, &[("completed", 8), ("failed", 4)]);
        second.end_at_once();
        let report = printed(bench, &["report", "--markdown"]);
        assert_eq!(report.matches("set aside: 4 attempts in a row").count(), 1, "{report}");

        fs::remove_file(bench.file("bad-2")).unwrap();
        let _third = worker(bench, &[]);
        printed(bench, &["add", "--gpus=4", "true"]);
        until_counted(bench, &[("completed", 9), ("failed", 4)]);
        until(|| check(!printed(bench, &["report"]).contains("set aside"), "it is set aside"));
    });
}

#[test]
fn rows_with_retries_survive_a_bad_gpu_also_if_it_has_its_own_worker() {
    on_engines(|bench| {
        touch(bench, "bad-2");
        sweep(bench, 12, &["--max-failures=2", "--backoff=1ms"]);
        let _good = worker(bench, &["--gpus=0,1,3"]);
        until(|| check(bench.lines("started").len() == 3, "the good GPUs are not busy"));
        let _bad = worker(bench, &["--gpus=2"]);
        until_printed(bench, &["workers"], SET_ASIDE);
        touch(bench, "end");
        until_counted(bench, &[("completed", 12)]);
        let history = bench.runs().into_iter().flat_map(|task| bench.history(&task.id));
        let summaries: String = history.filter_map(|entry| entry.reason_summary).collect();
        assert!(summaries.contains("failure on GPU 2, not counted (exit code 1)"), "{summaries}");
        bench.assert_consistent();
    });
}

#[test]
fn a_task_that_needs_a_bad_gpu_lets_others_pass() {
    on_sqlite(|bench| {
        touch(bench, "bad-2");
        sweep(bench, 6, &[]);
        let _worker = worker(bench, &[]);
        until_printed(bench, &["workers"], SET_ASIDE);
        printed(bench, &["add", "--name=all", "--gpus=4", "true"]);
        printed(bench, &["add", "--gpus=3", "true"]);
        touch(bench, "end");
        until_counted(bench, &[("completed", 4), ("failed", 3), ("queued", 1)]);
        until_printed(
            bench,
            &["why", "all"],
            "3 of 4 available (GPU 0: free; GPU 1: free; GPU 2: set aside;",
        );
    });
}

#[test]
fn rows_that_fail_everywhere_end_and_leave_all_gpus_in_service() {
    for gpus in ["all", "2"] {
        on_sqlite(|bench| {
            (0..4).for_each(|index| touch(bench, &format!("bad-{index}")));
            sweep(bench, 12, &["--max-failures=2", "--backoff=1ms"]);
            let _worker = worker(bench, &["--gpus", gpus]);
            until_counted(bench, &[("failed", 12)]);
            until(|| {
                check(!printed(bench, &["workers"]).contains("set aside"), "one is set aside")
            });
        });
    }
}

#[test]
fn a_retry_gets_another_gpu() {
    on_sqlite(|bench| {
        (0..2).for_each(|index| touch(bench, &format!("bad-{index}")));
        touch(bench, "end");
        sweep(bench, 1, &["--max-failures=3", "--backoff=1ms"]);
        let _worker = worker(bench, &[]);
        until_counted(bench, &[("completed", 1)]);
        assert_eq!(bench.lines("started"), ["0", "1", "2"]);
    });
}

#[test]
fn a_gpu_that_is_lost_under_a_task_costs_no_failure_and_is_used_again_once_it_is_back() {
    on_sqlite(|bench| {
        let _worker = worker(bench, &[]);
        let script = "echo $CUDA_VISIBLE_DEVICES >> $HOME/started; [ -e $HOME/lost-0 ] || ! touch $HOME/lost-0";
        let id = printed(bench, &["add", "--gpus=1", "--max-failures=2", "--backoff=1ms", script]);
        bench.until_status(id.trim(), "completed");
        // CUDA would call GPU 1 by the index 0 now.
        assert_eq!(bench.lines("started"), ["0".to_owned(), uuid(1)]);
        assert!(printed(bench, &["history", id.trim()]).contains("failure on GPU 0, not counted"));

        let all = printed(bench, &["add", "--name=all", "--gpus=4", "true"]);
        let lost = "GPU 0 is set aside: nvidia-smi reports it as lost (Unable to determine";
        until_printed(bench, &["why", "all"], lost);
        assert_eq!(bench.run(all.trim()).status, "queued");
        fs::remove_file(bench.file("lost-0")).unwrap();
        bench.until_status(all.trim(), "completed");
    });
}
