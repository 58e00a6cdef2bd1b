//! Tasks with `--cpus` and `--mem`.

use std::fs;

use leasehold::NewTask;
use testkit::bench::{Bench, on_engines, on_sqlite, sh};
use testkit::machine;
use testkit::polling::{check, until};
use testkit::random::Chance;
use testkit::skips::skip;

use super::gpus::until_printed;
use crate::worker::support::{assert_says, done, printed, typed};

/// Queues a task that appends its name to `started`, and runs until the file `end-NAME` exists.
fn hold(bench: &Bench, name: &str, options: &str) {
    let script = format!("echo {name} >>started; until [ -e end-{name} ]; do sleep 0.1; done");
    done(bench, &format!("lh add --name {name} {options} '{script}'"));
}

fn end(bench: &Bench, name: &str) {
    fs::write(bench.file(&format!("end-{name}")), "").unwrap();
}

/// Waits for this many starts, and returns the names in alphabetical order.
#[track_caller]
fn started(bench: &Bench, count: usize) -> String {
    let mut names = until(|| {
        let names = bench.lines("started");
        check(names.len() >= count, format!("{names:?}")).map(|()| names)
    });
    names.sort();
    names.join(" ")
}

#[test]
fn the_reserved_total_never_exceeds_the_capacity_while_workers_are_killed() {
    const SCRIPT: &str =
        "echo $SIZE >>sizes; sleep 0.05; echo $SIZE | sed 's/[0-9][0-9]*/-&/g' >>sizes";
    on_engines(|bench| {
        let mut chance = Chance::new(78);
        let task = |_| {
            let sizes = [(1, 100), (1, 100), (1, 700), (2, 0), (0, 400), (3, 300), (4, 1000)];
            let (cpus, mib) = chance.one_of(&sizes).unwrap();
            let task = NewTask::from(sh(SCRIPT)).env("SIZE", format!("{cpus} {mib}"));
            task.cpus(cpus).mem(mib << 20)
        };
        bench.queue().submit_together(&(0..80).map(task).collect::<Vec<_>>()).unwrap();
        let start = || bench.worker(&["--cpus", "4", "--mem", "1000M", "-j", "8"]);
        let mut workers = [start(), start()];
        for goal in [5, 15, 30, 45, 60] {
            until(|| {
                let statuses = bench.statuses();
                check(statuses.get("completed") >= Some(&goal), format!("{statuses:?}"))
            });
            let which = goal % 2;
            machine::kill(workers[which].pid());
            workers[which].exit();
            workers[which] = start();
        }
        bench.until_all("completed");
        let (mut cpus, mut mib, mut running, mut most_running) = (0, 0, 0, 0);
        for line in bench.lines("sizes") {
            let (own_cpus, own_mib) = line.split_once(' ').unwrap();
            cpus += own_cpus.parse::<i32>().unwrap();
            mib += own_mib.parse::<i32>().unwrap();
            running += if line.starts_with('-') { -1 } else { 1 };
            most_running = running.max(most_running);
            assert!(cpus <= 4 && mib <= 1000, "{cpus} CPUs and {mib} MiB");
        }
        assert!(running == 0 && most_running > 1, "{running}, {most_running}");
        bench.assert_consistent();
    });
}

#[test]
fn a_large_task_is_not_starved_and_why_names_what_is_missing() {
    on_sqlite(|bench| {
        let options = ["--cpus", "4", "--mem", "4G", "-j", "8"];
        let first = bench.worker(&options);
        hold(bench, "a", "--cpus 1 --mem 1G");
        assert_eq!(started(bench, 1), "a");
        first.kill();
        hold(bench, "big", "--cpus 4");
        hold(bench, "small", "--cpus 1");
        hold(bench, "memory", "--mem 3G");
        hold(bench, "plain", "");
        let _second = bench.worker(&options);
        assert_eq!(started(bench, 3), "a memory plain");
        until_printed(bench, &["why", "big"], "big is waiting: it needs 4 CPUs, and ");
        assert!(printed(bench, &["why", "big"]).contains(" has 3 of 4 CPUs free"));
        assert!(printed(bench, &["list"]).contains("waiting for 4 CPUs"));
        until_printed(bench, &["why", "small"], "reserved for an older task");
        end(bench, "a");
        assert_eq!(started(bench, 4), "a big memory plain");
        end(bench, "big");
        assert_eq!(started(bench, 5), "a big memory plain small");
    });
}

#[test]
fn a_task_that_waits_for_a_gpu_leaves_the_cpus_to_others_and_then_gets_both() {
    on_sqlite(|bench| {
        hold(bench, "a", "--gpus 1 --cpus 1");
        hold(bench, "b", "--gpus 1 --cpus 3");
        hold(bench, "c", "--cpus 2");
        hold(bench, "d", "--gpus 1");
        let _worker = bench.worker(&["--cpus", "4", "--gpus", "0"]);
        assert_eq!(started(bench, 2), "a c");
        end(bench, "a");
        until_printed(bench, &["workers"], "reserved for the oldest waiting task");
        end(bench, "c");
        assert_eq!(started(bench, 3), "a b c");
    });
}

#[test]
fn the_child_of_a_waiting_task_passes_a_reservation() {
    on_sqlite(|bench| {
        let script = format!("'{}' wait child", env!("CARGO_BIN_EXE_leasehold"));
        bench.submit_script(&["--cpus", "1"], &script);
        bench.submit_script(&["--cpus", "2"], "true");
        bench.submit_script(&["--cpus", "1", "--name", "child"], "true");
        let _worker = bench.worker(&["--cpus", "2"]);
        bench.until_all("completed");
    });
}

#[test]
fn a_size_that_no_worker_has_is_named_at_the_submit() {
    on_sqlite(|bench| {
        assert_says(bench, "lh add --mem 60T true", 0, "no worker can ever fit the task");
        let _worker = bench.worker(&["--cpus", "2", "--mem", "1G"]).ready();
        until_printed(bench, &["workers"], "1 GiB");
        let advice = "it needs 3 CPUs, and the largest worker has 2 CPUs; lower it with";
        assert_says(bench, "lh add --name big --cpus 3 true", 0, advice);
        assert!(printed(bench, &["why", "big"]).contains(advice));
        assert_says(bench, "lh edit big --cpus 9", 0, "it needs 9 CPUs");
        let rows = "lh add --each m=1,2,3 --mem {m}G true";
        assert_says(bench, rows, 0, "no worker can ever fit 2 of the tasks");
        done(bench, "lh edit big --cpus 0 && lh wait big");
    });
}

#[test]
fn sizes_take_placeholders_and_set_the_threads() {
    on_sqlite(|bench| {
        fs::write(bench.file("rows.csv"), "cpus,mem,gpus\n2,100M,1\n3,,0\n").unwrap();
        let show = "'echo $OMP_NUM_THREADS,$MKL_NUM_THREADS,$CUDA_VISIBLE_DEVICES >>seen'";
        let sizes = "--cpus {cpus} --mem {mem} --gpus {gpus}";
        done(bench, &format!("lh add --name s --each rows.csv {sizes} {show}"));
        assert!(printed(bench, &["show", "s.1"]).contains("100 MiB"));
        done(bench, &format!("lh add --cpus 2 --env OMP_NUM_THREADS=1 {show}"));
        let exported = format!("OMP_NUM_THREADS=7 lh add --cpus 2 {show}");
        assert_says(bench, &exported, 0, "keeps this shell's OMP_NUM_THREADS=7");
        done(bench, &format!("lh add {show}"));
        done(bench, &format!("lh add --name e --each n=4 {show} && lh edit e --cpus {{n}}"));
        bench.work(&["--until-empty", "-j", "1", "--cpus", "4", "--gpus", "0"]);
        assert_eq!(bench.lines("seen"), ["2,2,0", "3,3,", "1,,", "7,,", ",,", "4,4,"]);

        assert_says(bench, "lh add --cpus {n} true", 1, "placeholders need a batch");
        assert_says(bench, "lh add --each n=1,x --cpus {n} true", 1, "row 2 (n=x)");
        assert_says(bench, "lh add --mem 16000 true", 2, "such as 512M or 16G");
    });
}

/// Runs a task that exceeds its memory. Returns whether the worker claims to enforce the limit.
fn check_memory_limit(bench: &Bench) -> bool {
    const HOG: &str = "--wait 'head -c 200M /dev/zero | tail -n 1 >/dev/null'";
    let _worker = bench.worker(&[]).ready();
    until_printed(bench, &["workers", "--json"], "enforces_mem");
    let workers: serde_json::Value =
        serde_json::from_str(&printed(bench, &["workers", "--json"])).unwrap();
    let is_enforced = workers[0]["enforces_mem"] == true;
    let (code, _, notes) = typed(bench, &format!("lh add --name hog --mem 30M {HOG}"));
    assert_eq!(code != 0, is_enforced, "{notes}");
    assert_eq!(notes.contains("out of memory"), is_enforced, "{notes}");
    assert_eq!(notes.contains("--mem is only counted"), !is_enforced, "{notes}");
    done(bench, "lh retry hog --mem 400M && lh wait hog");
    is_enforced
}

#[test]
fn memory_is_either_enforced_or_said_to_be_only_counted() {
    on_sqlite(|bench| {
        check_memory_limit(bench);
    });
}

#[test]
fn as_root_memory_is_enforced() {
    on_sqlite(|bench| {
        if !check_memory_limit(bench) {
            skip("enforcing --mem: this user cannot create a memory cgroup");
        }
    });
}

#[test]
fn only_a_batch_of_python_programs_without_a_size_gets_advice() {
    on_sqlite(|bench| {
        for (options, command, is_advised) in [
            ("--each n=1,2", "'python3 -m train {n}'", true),
            ("--each n=1,2", "'uv run train.py {n}'", true),
            ("--each n=1,2", "'echo {n}'", false),
            ("--each n=1,2 --cpus {n}", "'python3 train.py'", false),
            ("--each n=1,2 --max-parallel 1", "'python3 train.py {n}'", false),
            ("", "'python3 train.py'", false),
        ] {
            let (code, _, notes) = typed(bench, &format!("lh add --dry-run {options} {command}"));
            assert_eq!((code, notes.contains("--cpus N")), (0, is_advised), "{command}: {notes}");
        }
    });
}
