//! Workers that exit by themselves, and arguments that a worker refuses.

use rustix::process::Signal;
use testkit::bench::{Bench, command, needing, on_engines, on_sqlite, sh};
use testkit::machine::{thread_wakeups, until_woken};
use testkit::places::Engine;
use testkit::polling::until;

use crate::worker::support::{printed, until_logged};

#[test]
fn once_makes_one_tick_and_waits_for_the_tasks_it_started() {
    on_engines(|bench| {
        let ids = bench.submit_all(&vec![sh("until [ -e go ]; do sleep 0.1; done; exit 3"); 5]);
        let mut worker = bench.worker(&["--once", "--concurrency", "2", "--log", "debug"]);
        until_logged(&worker, "claimed: 2");
        std::fs::write(bench.file("go"), "").unwrap();
        worker.leaves_with(0);
        let statuses: Vec<_> = ids.iter().map(|id| bench.run(id).status).collect();
        assert_eq!(statuses, ["failed", "failed", "queued", "queued", "queued"]);
        bench.work(&["--once", "--concurrency", "5"]);
        bench.until_all("failed");
    });
}

#[test]
fn once_exits_when_there_is_nothing_to_do() {
    on_engines(|bench| drop(bench.work(&["--once"])));
}

#[test]
fn once_fails_with_the_reason_when_its_tick_fails() {
    on_sqlite(|bench| {
        bench.submit(&command("true", &[]));
        bench.place.raw().run(
            "CREATE TRIGGER no_heartbeat BEFORE INSERT ON workers BEGIN SELECT RAISE(ABORT, 'no heartbeat today'); END",
        );
        let mut worker = bench.worker(&["--once"]);
        worker.leaves_with(1);
        let log = worker.log();
        let reason = log.lines().last().unwrap();
        assert!(
            reason.starts_with("leasehold: ") && reason.contains("no heartbeat today"),
            "{log}"
        );
        assert_eq!(bench.statuses().into_keys().collect::<Vec<_>>(), ["queued"]);
    });
}

#[test]
fn until_empty_does_not_wait_for_scheduled_tasks_or_tasks_no_worker_can_run() {
    on_engines(|bench| {
        let unserved = bench.submit(&needing("no-such-token", sh("true")));
        let mut app = sh("true");
        app.execution_target = "daytona".into();
        let elsewhere = bench.submit(&app);
        let scheduled = bench.submit(&sh("true"));
        let mut raw = bench.place.raw();
        raw.run("INSERT INTO schedules (id) VALUES ('s1')");
        raw.run(&format!("UPDATE schedule_runs SET schedule_id = 's1' WHERE id = '{scheduled}'"));
        let fails = bench.submit_all(&vec![sh("exit 1"); 20]);
        bench.work(&["--until-empty", "--concurrency", "4"]);
        for id in [unserved, elsewhere, scheduled] {
            assert_eq!(bench.run(&id).status, "queued");
        }
        fails.iter().for_each(|id| assert_eq!(bench.run(id).status, "failed"));
    });
}

#[test]
fn until_empty_waits_for_tasks_of_other_workers() {
    on_engines(|bench| {
        let other = bench.worker(&[]).ready();
        let id = bench.submit(&sh("until [ -e go ]; do sleep 0.1; done"));
        bench.until_status(&id, "running");
        let mut worker = bench.worker(&["--until-empty"]).ready();
        // Its main thread polls whether work is left.
        until_woken(worker.pid(), thread_wakeups, 30);
        assert!(!worker.has_left());
        std::fs::write(bench.file("go"), "").unwrap();
        worker.leaves_with(0);
        assert_eq!(bench.run(&id).status, "completed");
        drop(other);
    });
}

/// While the store does not answer, the worker cannot know whether work is left.
#[test]
fn until_empty_survives_a_store_that_is_unreadable_for_a_while() {
    on_sqlite(|bench| {
        let id = bench.submit(&needing("later", sh("true")));
        let mut raw = bench.place.raw();
        let blocker = bench.submit(&sh("until [ -e go ]; do sleep 0.1; done"));
        let mut worker = bench.worker(&["--until-empty"]).ready();
        bench.until_status(&blocker, "running");
        raw.run("ALTER TABLE schedule_runs RENAME TO hidden");
        until_logged(&worker, "cannot check for remaining tasks");
        raw.run("ALTER TABLE hidden RENAME TO schedule_runs");
        assert!(!worker.has_left());
        std::fs::write(bench.file("go"), "").unwrap();
        worker.leaves_with(0);
        assert_eq!(
            (bench.run(&blocker).status, bench.run(&id).status),
            ("completed".into(), "queued".into())
        );
    });
}

#[test]
fn a_worker_obeys_signals_while_its_store_is_unreadable() {
    on_sqlite(|bench| {
        bench.submit(&needing("later", sh("true")));
        bench.submit(&sh("exec sleep 600"));
        let mut worker = bench.worker(&["--until-empty", "--drain", "0"]).ready();
        until(|| if bench.statuses().contains_key("running") { Ok(()) } else { Err(worker.log()) });
        let mut raw = bench.place.raw();
        raw.run("ALTER TABLE workers RENAME TO hidden");
        raw.run("ALTER TABLE schedule_runs RENAME TO hidden_runs");
        until_logged(&worker, "cannot check for remaining tasks");
        worker.signal(Signal::TERM);
        until_logged(&worker, "shutting down");
        raw.run("ALTER TABLE hidden_runs RENAME TO schedule_runs");
        worker.leaves_with(0);
        assert_eq!(bench.statuses().into_keys().collect::<Vec<_>>(), ["queued"]);
    });
}

#[test]
fn wrong_arguments_are_usage_errors() {
    let bench = Bench::new(Engine::Sqlite);
    for (words, said) in [
        (&["--once", "--until-empty"][..], "cannot be used with"),
        (&["--tick", "soon"], "give a duration such as"),
        (&["--concurrency=-1"], "--concurrency"),
        (&["--limit", "many"], "--limit"),
        (&["--no-such-option"], "--no-such-option"),
        (&["a-word"], "a-word"),
        (&["--log", "leasehold=loud"], "is not a log level or filter"),
        (&["--log-format", "xml"], "--log-format"),
    ] {
        let mut worker = bench.worker(words);
        worker.leaves_with(2);
        assert!(worker.log().contains(said), "{words:?}: {}", worker.log());
    }
}

#[test]
fn unsafe_settings_are_refused_and_the_error_names_their_values() {
    let bench = Bench::new(Engine::Sqlite);
    for (words, said) in [
        (["--lease-ttl", "4.9s"], "4.9 s"),
        (["--lease-ttl", "1s"], "5 s"),
        (["--lease-ttl", "0"], "0 s"),
        (["--heartbeat-ttl", "0"], "the heartbeat TTL"),
        (["--concurrency", "0"], "the concurrency cannot be 0"),
        (["--limit", "0"], "the limit cannot be 0"),
        (["--tick", "0"], "the tick"),
        (["--advertise", ""], "a capability or target"),
    ] {
        let mut worker = bench.worker(&words);
        worker.leaves_with(1);
        assert!(worker.log().contains(said), "{words:?}: {}", worker.log());
    }
}

/// People write a large number to say "never".
#[test]
fn extreme_durations_and_numbers_work() {
    on_engines(|bench| {
        bench.submit(&command("true", &[]));
        let most = "18446744073709551615";
        let ages = "10000000000000000000";
        let words = [
            "--until-empty",
            "--concurrency",
            most,
            "--limit",
            most,
            "--tick",
            ages,
            "--drain",
            ages,
            "--lease-ttl",
            ages,
            "--heartbeat-ttl",
            ages,
        ];
        bench.work(&words);
        bench.until_all("completed");
    });
}

#[test]
fn an_exited_worker_is_never_shown_as_live() {
    on_engines(|bench| {
        let mut worker = bench.worker(&[]).ready();
        let done = bench.submit(&sh("true"));
        bench.until_status(&done, "completed");
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        let id = bench.submit(&sh("true"));
        for words in [&["why", &id][..], &["why", "--what-if", "command", "--", "true"]] {
            let why = printed(bench, words);
            assert!(why.contains("no worker is running"), "{why}");
        }
        let list = printed(bench, &["list"]);
        assert!(list.contains("no worker is running"), "{list}");
        let workers: serde_json::Value =
            serde_json::from_str(&printed(bench, &["workers", "--json"])).unwrap();
        assert!(workers[0]["left_at"].is_number(), "{workers}");
    });
}

#[test]
fn a_cancel_says_when_no_live_worker_can_stop_the_task() {
    on_engines(|bench| {
        let script = "echo >>started; until [ -e go ]; do sleep 0.1; done";
        let (left, killed) = (bench.submit(&sh(script)), bench.submit(&sh(script)));
        let mut worker = bench.worker(&["--on-stop", "detach"]).ready();
        until(|| match bench.lines("started").len() {
            2 => Ok(()),
            started => Err(format!("{started} have started")),
        });
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        let answer = printed(bench, &["cancel", &left]);
        assert!(answer.contains("Cancelling") && answer.contains("which stopped"), "{answer}");
        // The next worker adopts both tasks and stops one of them. Then the test kills that worker.
        let owner = bench.run(&killed).leased_by;
        let worker = bench.worker(&[]).ready();
        bench.until_status(&left, "cancelled");
        until(|| match bench.run(&killed).leased_by {
            new if new == owner => Err(format!("{new:?} still owns the task")),
            _ => Ok(()),
        });
        // A claim shows that the worker has stored its first heartbeat.
        let last = bench.submit(&sh("true"));
        bench.until_status(&last, "completed");
        worker.kill();
        let why = printed(bench, &["why", "--what-if", "command", "--", "true"]);
        assert!(why.contains("no worker is running"), "{why}");
        let answer = printed(bench, &["cancel", &killed]);
        assert!(answer.contains("Cancelling") && answer.contains("which has died"), "{answer}");
        let _worker = bench.worker(&[]).ready();
        bench.until_status(&killed, "cancelled");
    });
}
