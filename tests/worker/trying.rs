//! Retries, scheduled tasks, and tasks that expire in the queue.

use testkit::bench::{Worker, on_engines};

use crate::worker::support::now;

const QUICK: [&str; 4] = ["--backoff", "0.05", "--backoff-cap", "0.1"];

#[test]
fn a_task_is_retried_until_it_succeeds_or_reaches_max_failures() {
    on_engines(|bench| {
        let third = "echo x >>third; [ $(wc -l <third) -ge 3 ] || exit 75";
        let works = bench.submit_script(&[&["--max-failures", "5"], &QUICK[..]].concat(), third);
        let never = bench.submit_script(
            &[&["--max-failures", "3"], &QUICK[..]].concat(),
            "echo x >>never; exit 7",
        );
        bench.work(&["--until-empty", "--concurrency", "2"]);

        let run = bench.run(&works);
        assert_eq!((run.status.as_str(), run.lease_attempts), ("completed", 3), "{run:?}");
        assert_eq!(
            bench.steps(&works).join(", "),
            "queued>running run.started.ok, running>retry_wait run.retry_wait.backoff, \
             retry_wait>queued run.queued.retry_due, queued>running run.started.ok, \
             running>retry_wait run.retry_wait.backoff, retry_wait>queued run.queued.retry_due, \
             queued>running run.started.ok, running>completed run.completed.ok"
        );
        let run = bench.run(&never);
        assert_eq!(
            (run.status.as_str(), run.exit_code, run.lease_attempts),
            ("failed", Some(7), 3)
        );
        assert_eq!(bench.lines("never").len(), 3);
        // The store keeps the result of every attempt.
        let ends = "SELECT exit_code || ' in ' || attempt AS value FROM leasehold_attempts WHERE task_id = '{id}' ORDER BY attempt";
        assert_eq!(bench.texts(&ends.replace("{id}", &never)), ["7 in 1", "7 in 2", "7 in 3"]);
        assert_eq!(
            bench.texts("SELECT task_id AS value FROM leasehold_tasks WHERE wake_at IS NOT NULL"),
            [""; 0]
        );
        bench.assert_consistent();
    });
}

#[test]
fn only_the_chosen_outcomes_are_retried() {
    on_engines(|bench| {
        let policy = |more: &[&'static str]| [&["--max-failures", "2"], &QUICK[..], more].concat();
        let wanted = bench.submit_script(
            &policy(&["--retry-on", "75", "--retry-on", "SIGKILL"]),
            "echo x >>wanted; kill -KILL $$",
        );
        let rarer = bench.submit_script(
            &policy(&["--retry-on", "SIGUSR2", "--retry-on", "-14"]),
            "kill -USR2 $$",
        );
        let other = bench.submit_script(&policy(&["--retry-on", "75"]), "exit 1");
        let last = bench.submit_script(&policy(&["--final", "2"]), "exit 2");
        bench.work(&["--until-empty"]);
        let all = [&wanted, &rarer, &other, &last];
        assert_eq!(all.map(|id| bench.run(id).lease_attempts), [2, 2, 1, 1]);
        assert!(all.iter().all(|id| bench.run(id).status == "failed"));
    });
}

#[test]
fn an_attempt_stopped_by_a_shutdown_does_not_count_as_a_failure() {
    on_engines(|bench| {
        let script = "echo x >>starts; [ -e go ] || exec sleep 300; exit 9";
        let id = bench.submit_script(&[&["--max-failures", "2"], &QUICK[..]].concat(), script);
        for starts in 1..=3 {
            let mut worker = bench.worker(&["--drain", "0s"]).ready();
            bench.until_status(&id, "running");
            testkit::polling::until(|| match bench.lines("starts").len() {
                there if there == starts => Ok(()),
                there => Err(there.to_string()),
            });
            worker.end_at_once();
            bench.until_status(&id, "queued");
        }
        std::fs::write(bench.file("go"), "").unwrap();
        bench.work(&["--until-empty"]);
        let run = bench.run(&id);
        assert_eq!((run.status.as_str(), run.lease_attempts), ("failed", 5), "{run:?}");
    });
}

#[test]
fn a_cancel_during_the_backoff_ends_the_task() {
    on_engines(|bench| {
        let id = bench.submit_script(
            &["--max-failures", "9", "--backoff", "1h", "--backoff-cap", "1h"],
            "exit 1",
        );
        bench.work(&["--once"]);
        bench.until_status(&id, "retry_wait");
        let output = bench.program(["cancel", &id]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        assert_eq!(bench.run(&id).status, "cancelled");
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).lease_attempts, 1);
        bench.assert_consistent();
    });
}

#[test]
fn a_scheduled_task_starts_when_it_is_due_and_not_before() {
    on_engines(|bench| {
        let far = bench.submit_script(&["--after", "1h"], "true");
        assert_eq!(
            bench.steps(&far),
            ["queued>waiting_dependency run.waiting_dependency.not_before"]
        );
        bench.work(&["--once"]);
        assert_eq!(bench.run(&far).status, "waiting_dependency");
        let past = bench.submit_script(&["--after", "1990-01-01T00:00:00Z"], "true");
        assert_eq!(bench.run(&past).status, "queued");
        // The delay counts from the submit, even if the store is slow.
        let submitted_at = now();
        let soon = bench.submit_script(&["--after", "0.5"], "true");
        // With a tick of an hour, only the due time can wake the worker.
        let worker = bench.worker(&["--tick", "1h"]);
        bench.until_status(&soon, "completed");
        bench.until_status(&past, "completed");
        let started = bench
            .history(&soon)
            .iter()
            .find(|transition| transition.status == "running")
            .unwrap()
            .created_at;
        assert!(started - submitted_at >= 0.5, "{}", started - submitted_at);
        drop(worker);
        assert_eq!(bench.run(&far).status, "waiting_dependency");
        bench.assert_consistent();
    });
}

#[test]
fn a_task_that_expires_in_the_queue_is_skipped_and_a_running_one_is_not() {
    on_engines(|bench| {
        let unwanted =
            bench.submit_script(&["--needs", "nobody-has-it", "--expires", "0.3"], "true");
        let runs =
            bench.submit_script(&["--expires", "1h"], "while ! [ -e go ]; do sleep 0.1; done");
        let mut worker: Worker = bench.worker(&["--tick", "1h"]);
        bench.until_status(&runs, "running");
        let passes = "UPDATE leasehold_tasks SET expires_at = 1.5 WHERE task_id = '{id}'";
        bench.place.raw().run(&passes.replace("{id}", &runs));
        let run = bench.until_status(&unwanted, "skipped");
        assert_eq!(run.status_reason_code.as_deref(), Some("run.skipped.expired"));
        assert!(run.ended_at.is_some());
        testkit::polling::until(|| {
            let left = "SELECT task_id AS value FROM leasehold_tasks WHERE expires_at IS NOT NULL";
            match bench.texts(left) {
                left if left.is_empty() => Ok(()),
                left => Err(format!("{left:?}")),
            }
        });
        assert_eq!(bench.run(&runs).status, "running", "a running task does not expire");
        std::fs::write(bench.file("go"), "").unwrap();
        bench.until_status(&runs, "completed");
        worker.end_at_once();
        bench.assert_consistent();
    });
}

/// More tasks come due than the reaper reads at once. So the last ones have expired before the reaper queues them.
#[test]
fn a_worker_that_was_away_skips_tasks_that_expired_meanwhile() {
    on_engines(|bench| {
        let task = |needs: &str| {
            let args = r#"{"action_command": "true"}"#;
            format!(
                r#"{{"action_kind": "command", "args": {args}, "after": "1h", "expires": "2h", "required_capabilities": [{needs}]}}"#
            )
        };
        let backlog = vec![task(r#""nobody-has-it""#); 501];
        std::fs::write(bench.file("tasks"), [backlog, vec![task(""); 5]].concat().join("\n"))
            .unwrap();
        let submitted = bench.program(["submit", "--from", "tasks"]).output().unwrap();
        assert!(submitted.status.success(), "{submitted:?}");
        let ids = String::from_utf8(submitted.stdout).unwrap();
        let late: Vec<_> = ids.lines().skip(501).collect();
        // Time passes: the backlog is due, and the others have expired too.
        let mut raw = bench.place.raw();
        raw.run("UPDATE leasehold_tasks SET wake_at = 1");
        let late_ids = late.join("', '");
        raw.run(&format!(
            "UPDATE leasehold_tasks SET wake_at = 2, expires_at = 3 WHERE task_id IN ('{late_ids}')"
        ));
        bench.work(&["--until-empty"]);
        for id in late {
            let steps = bench.steps(id);
            let expected =
                ["waiting_dependency>queued run.queued.due", "queued>skipped run.skipped.expired"];
            assert_eq!(steps[1..], expected, "{id}");
        }
        bench.assert_consistent();
    });
}

#[test]
fn a_priority_counts_as_minutes_of_waiting() {
    on_engines(|bench| {
        let say = |word: &str| format!("echo {word} >>order");
        bench.submit_script(&["--priority", "-1"], &say("low"));
        bench.submit_script(&[], &say("first"));
        bench.submit_script(&[], &say("second"));
        bench.submit_script(&["--priority", "100"], &say("high"));
        bench.work(&["--until-empty", "--concurrency", "1"]);
        assert_eq!(bench.lines("order"), ["high", "first", "second", "low"]);
        for options in [
            &["--priority", "101"][..],
            &["--max-failures", "0"],
            &["--after", "soon"],
            &["--after", "1h", "--expires", "1m"],
            &["--backoff", "1s"],
            &["--max-failures", "2", "--retry-on", "0"],
        ] {
            let words = [&["submit", "command"], options, &["--", "true"]].concat();
            let output = bench.program(words).output().unwrap();
            assert!(
                !output.status.success() && output.stdout.is_empty(),
                "{options:?}: {output:?}"
            );
        }
    });
}
