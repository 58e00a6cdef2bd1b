//! Tasks that a worker cannot start stay queued for a worker that can.

use leasehold::internal::domain::task::TaskApplication;
use serde_json::json;
use testkit::bench::{Bench, Worker, command, on_engines};
use testkit::polling::until;
use testkit::small_disk::SmallDisk;

use crate::worker::support::until_logged_times;

fn answer(bench: &Bench, words: &[&str]) -> String {
    let answer = bench.program(words).output().unwrap();
    assert!(answer.stderr.is_empty(), "{answer:?}");
    String::from_utf8(answer.stdout).unwrap()
}

#[test]
fn a_worker_with_a_full_disk_reports_the_problem_and_leaves_its_tasks_to_others() {
    on_engines(|bench| {
        let Some(disk) = SmallDisk::new(2) else { return };
        let state_dir = disk.path().to_str().unwrap();
        let full = bench.worker(&["--concurrency", "4", "--state-dir", state_dir]).ready();
        disk.fill();
        let ids = bench.submit_all(&vec![command("true", &[]); 8]);
        until_logged_times(&full, "cannot start tasks", 3);
        // The worker claimed the first four tasks at once. After that it checks its disk and claims nothing.
        let claims = |id: &String| bench.run(id).lease_attempts;
        let claimed: i32 = ids.iter().map(claims).sum();
        assert!(claimed <= 4, "{claimed} claims: {}", full.log());

        let why = answer(bench, &["why", &ids[7], "--all"]);
        let blocked = why.lines().find(|line| line.starts_with("! trouble: worker "));
        let blocked = blocked.unwrap_or_else(|| panic!("{why}"));
        assert!(blocked.contains("cannot start tasks: ") && blocked.contains("No space"), "{why}");
        assert!(answer(bench, &["list"]).contains("its worker cannot start tasks"));
        assert!(answer(bench, &["workers"]).contains("No space left"));
        let doctor = answer(bench, &["doctor", "--state-dir", state_dir]);
        assert!(doctor.contains("problem  workers "), "{doctor}");

        // With another state directory, this worker stands for a worker on another machine.
        let other = bench.worker(&["--state-dir", bench.file("other").to_str().unwrap()]);
        bench.until_all("completed");
        drop(other);
        disk.clear();
        let last = bench.submit(&command("true", &[]));
        bench.until_status(&last, "completed");
        until(|| {
            let workers = answer(bench, &["workers"]);
            if workers.contains("No space") { Err(workers) } else { Ok(()) }
        });
        bench.assert_consistent();
    });
}

#[test]
fn a_task_that_needs_too_many_resources_blocks_no_other() {
    on_engines(|bench| {
        let Some(disk) = SmallDisk::new(2) else { return };
        let input = bench.file("input");
        std::fs::write(&input, vec![b'x'; 4 << 20]).unwrap();
        let large = bench.submit_script(&["--stdin", input.to_str().unwrap()], "true");
        let small = bench.submit(&command("true", &[]));
        let state_dir = disk.path().to_str().unwrap();
        let _worker = bench.worker(&["--concurrency", "1", "--state-dir", state_dir]).ready();
        bench.until_status(&small, "completed");
        assert_eq!(bench.run(&large).exit_code, None);
    });
}

/// Starts a worker that allows only these commands.
fn allowing(bench: &Bench, commands: &str, words: &[&str]) -> Worker {
    let words = [&["worker", "--allow-command", commands], words].concat();
    let mut program = bench.program(words);
    program.env_remove("LEASEHOLD_ALLOW_COMMANDS");
    Worker::start(program, bench.log_file())
}

fn workflow(steps: serde_json::Value) -> TaskApplication {
    let mut app = TaskApplication::new("workflow", "host");
    app.args.insert("steps".into(), steps.into());
    app
}

#[test]
fn a_command_waits_for_a_worker_that_allows_it_and_blocks_no_other() {
    on_engines(|bench| {
        let step = |name: &str| json!({"kind": "command", "args": {"action_command": name}});
        let mut waiting = bench.submit_all(&vec![command("cat", &[]); 60]);
        let flow = workflow(json!([step("true"), step("cat")]));
        waiting.extend(bench.submit_all(&vec![flow; 60]));
        let mine = [
            bench.submit(&command("true", &[])),
            bench.submit(&workflow(json!([step("true"), step("true")]))),
        ];
        // The worker exits because it may run none of the remaining tasks.
        allowing(bench, "true", &["--until-empty"]).leaves_with(0);
        assert!(mine.iter().all(|id| bench.run(id).status == "completed"));

        let _other = allowing(bench, "true", &[]).ready();
        let wanted = "is waiting: no live worker allows the command \"cat\": start one with --allow-command cat\n";
        for id in [&waiting[0], &waiting[119]] {
            until(|| {
                let why = answer(bench, &["why", id]);
                if why.contains(wanted) { Ok(()) } else { Err(why) }
            });
        }
        assert!(answer(bench, &["list"]).contains("no worker allows cat"));
        assert!(waiting.iter().all(|id| bench.run(id).lease_attempts == 0));

        allowing(bench, "true,cat", &["--until-empty"]).leaves_with(0);
        bench.until_all("completed");
    });
}

#[test]
fn an_agent_task_waits_for_a_worker_with_li() {
    on_engines(|bench| {
        let bin = bench.file("bin");
        std::fs::create_dir(&bin).unwrap();
        let mut agent = TaskApplication::new("agent", "host");
        agent.args.insert("action_prompt".into(), json!("hi").into());
        let args = json!({"action_prompt": "hi"});
        let flow = workflow(json!([{"kind": "agent", "args": args}]));
        let ids = [bench.submit(&agent), bench.submit(&flow)];
        // A worker looks for `li` with each heartbeat, which comes three times in this period.
        let mut program = bench.program(["worker", "--heartbeat-ttl", "3s"]);
        program.env("PATH", format!("{}:/usr/bin:/bin", bin.display()));
        let _worker = Worker::start(program, bench.log_file()).ready();
        let last = bench.submit(&command("true", &[]));
        bench.until_status(&last, "completed");
        for id in &ids {
            until(|| {
                let why = answer(bench, &["why", id]);
                if why.contains("is waiting: no live worker has li") { Ok(()) } else { Err(why) }
            });
            assert_eq!(bench.run(id).lease_attempts, 0);
        }
        // A shell writes the program. If this process wrote it, a child started meanwhile could hold the file open, and
        // the program could not be executed.
        let install = "printf '#!/bin/sh\n' >new && chmod 755 new && mv new li";
        let mut shell = std::process::Command::new("sh");
        assert!(shell.args(["-c", install]).current_dir(&bin).status().unwrap().success());
        bench.until_all("completed");
    });
}
