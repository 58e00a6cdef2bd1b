//! A worker with `--fair`.

use std::fs;

use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::gpus;
use testkit::polling::{check, until};

use crate::worker::support::done;

/// Queues a batch whose tasks each append the submitter and their number to the file `ran`.
fn queue(bench: &Bench, submitter: &str, count: usize, options: &str) {
    let add = format!("lh add {options} --each n=1..{count} 'echo {submitter}{{n}} >>ran'");
    done(bench, &format!("export LEASEHOLD_SUBMITTER={submitter}; {add}"));
}

/// Runs what can run, one task at a time, and returns the lines that it added to the file `ran`.
fn ran(bench: &Bench, options: &[&str]) -> String {
    fs::write(bench.file("ran"), "").unwrap();
    bench.work(&[&["-j", "1"], options].concat());
    bench.lines("ran").join(" ")
}

#[test]
fn submitters_take_turns_only_on_a_fair_worker() {
    on_engines(|bench| {
        let fill =
            || [("a", 3), ("b", 1), ("c", 2)].map(|(name, count)| queue(bench, name, count, ""));
        fill();
        assert_eq!(ran(bench, &["--until-empty", "--fair"]), "a1 b1 c1 a2 c2 a3");
        fill();
        assert_eq!(ran(bench, &["--until-empty"]), "a1 a2 a3 b1 c1 c2");
    });
}

#[test]
fn the_configuration_file_makes_a_worker_fair_and_turns_outlive_it() {
    on_sqlite(|bench| {
        let file = bench.file("config.toml");
        fs::write(&file, "[worker]\nfair = true\n").unwrap();
        queue(bench, "a", 3, "");
        queue(bench, "b", 3, "");
        let first = || ran(bench, &["--once", "--limit", "1", "--config", file.to_str().unwrap()]);
        assert_eq!([first(), first(), first()], ["a1", "b1", "a2"]);
    });
}

#[test]
fn tasks_on_other_workers_count() {
    on_engines(|bench| {
        let id =
            done(bench, "LEASEHOLD_SUBMITTER=a lh add 'until test -e end; do sleep 0.1; done'");
        let mut other = bench.worker(&["-j", "1", "--once"]);
        bench.until_status(id.trim(), "running");
        queue(bench, "a", 1, "");
        queue(bench, "b", 2, "");
        done(bench, "LEASEHOLD_SUBMITTER=a lh add 'touch end'");
        assert_eq!(ran(bench, &["--until-empty", "--fair"]), "b1 b2 a1");
        other.leaves_with(0);
    });
}

#[test]
fn tasks_that_cannot_run_here_block_nobody() {
    on_engines(|bench| {
        done(bench, "lh limit set closed 1 && lh limit close closed");
        queue(bench, "x", 60, "--host elsewhere");
        queue(bench, "y", 60, "--uses closed");
        queue(bench, "b", 60, "--name held");
        done(bench, "lh pause held");
        queue(bench, "a", 2, "");
        queue(bench, "b", 2, "");
        assert_eq!(ran(bench, &["--until-empty", "--fair"]), "a1 b1 a2 b2");
    });
}

/// The queue is too long to be scanned in every pass, and its tasks share a row for their submitter.
#[test]
fn a_newcomer_passes_a_long_backlog_unless_its_task_has_changed() {
    on_engines(|bench| {
        let submit = |submitter: &str, script: &str, count: usize| {
            let line = format!("{{\"command\": [\"sh\", \"-c\", \"{script}\"]}}\n");
            fs::write(bench.file("tasks"), line.repeat(count)).unwrap();
            done(bench, &format!("LEASEHOLD_SUBMITTER={submitter} lh submit --from tasks"))
        };
        let here = bench.file("").display().to_string();
        submit("a", &format!("cd {here}; echo a >>ran; until test -e go; do sleep 0.1; done"), 600);
        let changed = submit("c", &format!("echo c >>{here}/ran"), 1);
        let mut worker = bench.worker(&["-j", "1", "--fair"]);
        until(|| check(bench.lines("ran") == ["a"], "the first task has not started"));
        done(bench, &format!("lh pause {}", changed.trim()));
        let id = submit("b", &format!("echo b >>{here}/ran"), 1);
        let why = done(bench, &format!("lh why {}", id.trim()));
        assert!(why.contains("--fair") && !why.contains("ahead of it"), "{why}");
        fs::write(bench.file("go"), "").unwrap();
        until(|| check(bench.lines("ran").len() >= 4, "too few tasks have run"));
        worker.end_at_once();
        assert_eq!(bench.lines("ran")[..4], ["a", "b", "a", "a"]);
    });
}

#[test]
fn a_gpu_and_the_room_of_a_limit_also_go_by_turns() {
    for needs in ["--gpus 1", "--uses one"] {
        on_sqlite(|bench| {
            done(bench, "lh limit set one 1");
            queue(bench, "a", 3, needs);
            queue(bench, "b", 2, needs);
            let options = ["--fair", "--gpus", "0", "-j", "4", "--until-empty"];
            gpus::worker(bench, &options).leaves_with(0);
            assert_eq!(bench.lines("ran").join(" "), "a1 b1 a2 b2 a3", "{needs}");
        });
    }
}
