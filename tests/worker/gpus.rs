//! Tasks with `--gpus`, on a machine with a stand-in for `nvidia-smi`.

use std::fs;

use leasehold::NewTask;
use leasehold::internal::domain::task::TaskApplication;
use testkit::bench::{Bench, Worker, needing, on_engines, on_sqlite, sh};
use testkit::gpus::{program, uuid, worker};
use testkit::machine;
use testkit::polling::{check, until};
use testkit::random::Chance;

use crate::worker::support::printed;

/// Appends its name and devices to `started`, and runs until the file `end-NAME` exists.
fn held(name: &str) -> TaskApplication {
    sh(format!(
        "echo {name} $CUDA_VISIBLE_DEVICES >> started; until [ -e end-{name} ]; do sleep 0.1; done"
    ))
}

fn submit(bench: &Bench, name: &str, gpus: u32) -> String {
    bench.queue().submit(NewTask::from(held(name)).name(name).gpus(gpus)).unwrap()
}

fn end(bench: &Bench, name: &str) {
    fs::write(bench.file(&format!("end-{name}")), "").unwrap();
}

#[track_caller]
fn until_started(bench: &Bench, expected: &[&str]) {
    let mut started = until(|| {
        let lines = bench.lines("started");
        check(lines.len() >= expected.len(), format!("{lines:?}")).map(|()| lines)
    });
    started.sort();
    assert_eq!(started, expected);
}

#[track_caller]
pub(super) fn until_printed(bench: &Bench, words: &[&str], text: &str) {
    until(|| {
        let output = printed(bench, words);
        check(output.contains(text), output)
    });
}

#[test]
fn no_device_is_assigned_twice_while_workers_are_killed() {
    // `mkdir` fails if another task has the device.
    const SCRIPT: &str = r#"set -- $(echo $CUDA_VISIBLE_DEVICES | tr , ' ')
        [ $# = $WANTED ] || echo "$# devices for $WANTED" >> faults
        for gpu; do mkdir gpu$gpu || echo "GPU $gpu twice" >> faults; done
        sleep 0.02
        for gpu; do rmdir gpu$gpu; done"#;
    on_engines(|bench| {
        let mut chance = Chance::new(29);
        let task = |_| {
            let count = chance.one_of(&[1, 1, 1, 1, 1, 2, 2, 4]).unwrap();
            NewTask::from(sh(SCRIPT)).env("WANTED", count.to_string()).gpus(count)
        };
        bench.queue().submit_together(&(0..200).map(task).collect::<Vec<_>>()).unwrap();
        let lists = ["all", "GPU-3a,GPU-2a,1,0"];
        let start = |which: usize| worker(bench, &["--gpus", lists[which]]);
        let mut workers = [start(0), start(1)];
        let mut goal = 0;
        while goal < 180 {
            goal += 5 + usize::try_from(chance.below(15)).unwrap();
            until(|| {
                let statuses = bench.statuses();
                check(statuses.get("completed") >= Some(&goal), format!("{statuses:?}"))
            });
            chance.wait(30);
            let which = usize::from(chance.below(2) == 0);
            machine::kill(workers[which].pid());
            workers[which].exit();
            workers[which] = start(which);
        }
        bench.until_all("completed");
        assert_eq!(bench.lines("faults"), [""; 0]);
        bench.assert_consistent();
    });
}

#[test]
fn devices_need_no_slots_and_outlive_their_worker() {
    on_engines(|bench| {
        let first = worker(bench, &[]);
        let ids = ["a", "b", "c"].map(|name| submit(bench, name, if name == "b" { 2 } else { 1 }));
        until_started(bench, &["a 0", "b 1,2", "c 3"]);
        bench.until_status(&bench.submit(&sh("true")), "completed");
        assert!(printed(bench, &["show", "b"]).contains("devices: GPU 1,2\n"));
        first.kill();

        let other = Bench::new(bench.place.engine);
        submit(&other, "d", 2);
        // Without nvidia-smi, this worker knows only indexes.
        let locks = bench.file("locks");
        let _second = other.worker(&["--gpus=0-3", "--lock-dir", locks.to_str().unwrap()]);
        let why = ["why", "d", "--lock-dir", locks.to_str().unwrap()];
        until_printed(&other, &why, "0 of 4 available (GPU 0: a task of another store;");
        let _third = worker(bench, &[]);
        until_printed(bench, &["workers"], "2    task b\n");
        end(bench, "b");
        until_started(&other, &["d 1,2"]);
        bench.until_status(&ids[1], "completed");
    });
}

#[test]
fn small_tasks_of_any_store_wait_for_an_older_large_one_until_it_is_cancelled() {
    on_sqlite(|bench| {
        let (other, locks) = (Bench::new(bench.place.engine), bench.file("locks"));
        let locks = ["--lock-dir", locks.to_str().unwrap()];
        let _workers = (worker(bench, &[]), worker(&other, &locks));
        submit(bench, "never", 5);
        submit(bench, "a", 1);
        until_started(bench, &["a 0"]);
        until_printed(
            bench,
            &["why", "never"],
            "ever fit it: it needs 5 GPUs, and the largest has 4",
        );
        submit(bench, "big", 4);
        until_printed(bench, &["why", "big"], "GPU 0: task a; GPU 1: reserved");
        submit(bench, "c", 1);
        submit(&other, "d", 1);
        for bench in [bench, &other] {
            bench.until_status(&bench.submit(&sh("true")), "completed");
        }
        end(bench, "a");
        until_started(bench, &["a 0", "big 0,1,2,3"]);
        assert_eq!(other.lines("started"), [""; 0]);
        end(bench, "big");
        until(|| check(bench.lines("started").len() + other.lines("started").len() == 4, ""));

        submit(bench, "huge", 4);
        until_printed(bench, &["why", "huge"], "reserved");
        let last = submit(&other, "e", 1);
        printed(bench, &["cancel", "huge"]);
        other.until_status(&last, "running");
    });
}

#[test]
fn devices_and_gpu_exclusive_take_turns() {
    on_sqlite(|bench| {
        let (other, locks) = (Bench::new(bench.place.engine), bench.file("locks"));
        let words = ["--advertise=gpu-exclusive", "--lock-dir", locks.to_str().unwrap()];
        let _workers = (worker(bench, &[]), other.worker(&words));
        submit(bench, "a", 1);
        until_started(bench, &["a 0"]);
        let whole = other.submit(&needing("gpu-exclusive", held("whole")));
        until_printed(bench, &["workers"], "reserved");
        submit(bench, "b", 1);
        let next = other.submit(&needing("gpu-exclusive", held("next")));
        assert_eq!(other.run(&whole).status, "queued");
        end(bench, "a");
        until_started(&other, &["whole"]);
        until_printed(bench, &["why", "b"], "GPU 0: locked by gpu-exclusive");
        end(&other, "whole");
        until_started(bench, &["a 0", "b 0"]);
        assert_eq!(other.run(&next).status, "queued");
        end(bench, "b");
        other.until_status(&next, "running");
    });
}

#[test]
fn a_gpu_with_an_outside_process_is_skipped_and_blocks_no_small_task() {
    on_sqlite(|bench| {
        let apps = format!(
            "{}, 4242424, 2048 MiB, /usr/bin/python\n{}, [N/A], [N/A], [N/A]\n",
            uuid(0),
            uuid(2)
        );
        fs::write(bench.file("apps"), apps).unwrap();
        submit(bench, "big", 4);
        submit(bench, "small", 2);
        let _worker = worker(bench, &[]);
        until_started(bench, &["small 1,3"]);
        let holders = "GPU 0: outside process 4242424 (python, 2.0 GiB); GPU 1: task small; GPU 2: outside process (memory unknown)";
        until_printed(bench, &["why", "big"], holders);
        until_printed(bench, &["why", "big"], "`leasehold restart --ignore-gpu-processes all`");
        fs::remove_file(bench.file("apps")).unwrap();
        end(bench, "small");
        until_started(bench, &["big 0,1,2,3", "small 1,3"]);
    });
}

#[test]
fn a_small_outside_process_is_ignored_unless_the_setting_says_otherwise() {
    on_sqlite(|bench| {
        fs::write(bench.file("apps"), format!("{}, 4242424, 160 MiB, /usr/bin/desktop\n", uuid(0)))
            .unwrap();
        submit(bench, "a", 1);
        let mut strict = program(bench, &["worker", "--gpus=0"]);
        strict.env("LEASEHOLD_IGNORE_GPU_PROCESSES", "100M");
        let mut strict = Worker::start(strict, bench.log_file());
        until_printed(bench, &["workers"], "outside process 4242424 (desktop, 160 MiB)");
        until_printed(bench, &["workers"], "--ignore-gpu-processes 1G");
        strict.end_at_once();
        let _worker = worker(bench, &["--gpus=0"]);
        until_started(bench, &["a 0"]);
    });
}

#[test]
fn a_hanging_nvidia_smi_blocks_nothing_and_ends_with_the_worker() {
    on_sqlite(|bench| {
        fs::write(bench.file("hang"), "").unwrap();
        let gpu = submit(bench, "a", 1);
        end(bench, "a");
        let mut worker = worker(bench, &["--gpus", "2"]);
        bench.until_status(&bench.submit(&sh("true")), "completed");
        bench.until_status(&gpu, "completed");
        until_printed(bench, &["workers"], "nvidia-smi is not responding");
        worker.end_at_once();
        let [call] = &bench.lines("smi-calls")[..] else { panic!("several calls") };
        let pid = call.split(' ').next().unwrap().parse().unwrap();
        until(|| check(!machine::is_alive(pid), "nvidia-smi is alive"));
    });
}

#[test]
fn the_task_and_its_check_get_the_devices_of_the_worker_and_not_of_the_submitter() {
    on_sqlite(|bench| {
        const ECHO: &str = "echo $CUDA_VISIBLE_DEVICES $CUDA_DEVICE_ORDER >> seen";
        fs::write(bench.file("no-apps"), "").unwrap();
        let mut add = bench.program(["add", "--gpus", "2", "--check", ECHO, ECHO]);
        assert!(add.env("CUDA_VISIBLE_DEVICES", "7").output().unwrap().status.success());
        let mut once = program(bench, &["worker", "--once"]);
        once.env("CUDA_VISIBLE_DEVICES", "3,GPU-1a,9,3,-1,0");
        Worker::start(once, bench.log_file()).leaves_with(0);
        assert_eq!(bench.lines("seen"), ["1,3 PCI_BUS_ID"; 2]);

        for (words, error) in [
            (&["add", "--gpus=1", "--env=CUDA_VISIBLE_DEVICES=", "true"][..], "the worker sets it"),
            (&["add", "--gpus=0,1", "true"], "give the number of GPUs"),
            (&["worker", "--gpus=0,0"], "GPU 0 is listed twice"),
            (&["worker", "--ignore-gpu-processes=512"], "give a size with its unit"),
        ] {
            let stderr = String::from_utf8(bench.program(words).output().unwrap().stderr).unwrap();
            assert!(stderr.contains(error), "{stderr}");
        }
    });
}

#[test]
fn a_given_concurrency_counts_tasks_with_gpus() {
    on_sqlite(|bench| {
        let second = ["a", "b"].map(|name| submit(bench, name, 1))[1].clone();
        let _worker = worker(bench, &["-j1"]);
        until_started(bench, &["a 0"]);
        until_printed(bench, &["why", "b"], "3 of 4 available (GPU 0: task a; GPU 1: free");
        assert_eq!(bench.run(&second).status, "queued");
        end(bench, "a");
        until_started(bench, &["a 0", "b 0"]);
    });
}
