//! Notifications for the default receiver: failures, closed accounts and the drained queue.

use std::collections::BTreeSet;

use rustix::process::Signal;
use serde_json::Value;
use testkit::bench::{Bench, Worker, on_engines, on_sqlite, sh};
use testkit::chats::{self, shown};
use testkit::polling::{check, until};
use testkit::receiver::{Receiver, status};

const ALL: [&str; 2] = ["--notify-on", "failure,account,drained"];
const DRAINED: &str = "leasehold.queue_drained";
const CLOSED: &str = "leasehold.limit_closed";

#[track_caller]
fn run(bench: &Bench, words: &[&str]) {
    let output = bench.program(words).output().unwrap();
    assert!(output.status.success(), "{words:?}: {output:?}");
}

fn worker(bench: &Bench, receiver: &Receiver, options: &[&str]) -> Worker {
    bench.worker(&[&["--notify", &receiver.url("/hunter2")], options].concat())
}

/// Runs a worker that exits by itself. It has then stored and sent all that is due.
#[track_caller]
fn work(bench: &Bench, receiver: &Receiver, options: &[&str]) {
    worker(bench, receiver, options).leaves_with(0);
}

/// The documents that are stored for the default receiver, oldest first.
fn stored(bench: &Bench) -> Vec<Value> {
    let rows = "SELECT CAST(payload AS TEXT) AS value FROM dispatch_outbox WHERE deliver_to = 'default' ORDER BY created_at";
    bench.texts(rows).iter().map(|text| serde_json::from_str(text).unwrap()).collect()
}

fn types(bench: &Bench) -> Vec<String> {
    stored(bench).iter().map(|document| document["type"].as_str().unwrap().into()).collect()
}

fn done(document: &Value) -> &Value {
    &document["data"]["report"]["counts"]["done"]
}

#[test]
fn each_busy_period_gets_one_report_and_a_restart_gets_none() {
    on_engines(|bench| {
        let receiver = Receiver::start();
        bench.submit_script(&["--name", "before"], "exit 1");
        bench.work(&["--until-empty"]);
        work(bench, &receiver, &[&ALL[..], &["--until-empty"]].concat());
        assert!(stored(bench).is_empty(), "what ended before the receiver was set is no news");

        bench.submit_script(&["--name", "good"], "test -z \"$LEASEHOLD_NOTIFY\"");
        bench.submit_script(&["--name", "bad"], "echo @everyone TOKEN=hunter2 >&2; exit 1");
        let mut program = bench.program(["worker", "--until-empty", "--drain", "0s"]);
        program.env("LEASEHOLD_NOTIFY", receiver.url("/hunter2"));
        Worker::start(program, bench.log_file()).leaves_with(0);
        let requests = receiver.requests();
        let [request] = &requests[..] else { panic!("{requests:?}") };
        let (document, text) = (request.json(), shown(request));
        assert_eq!((&document["type"], done(&document)), (&DRAINED.into(), &1.into()), "{text}");
        assert!(text.find("bad").unwrap() < text.find("good").unwrap(), "{text}");
        assert!(!text.contains("before") && !text.contains("@everyone"), "{text}");
        assert!(!document.to_string().contains("hunter2"), "{document}");

        let unwanted = bench.submit_script(&[], "true");
        run(bench, &["cancel", &unwanted]);
        work(bench, &receiver, &["--until-empty"]);
        assert_eq!(types(bench), [DRAINED]);

        bench.submit_all(&[sh("true"), sh("true")]);
        let _running = worker(bench, &receiver, &[]);
        until(|| check(receiver.requests().len() == 2, "no second report"));
        assert_eq!(done(&receiver.requests()[1].json()), 2);
        bench.assert_consistent();
    });
}

#[test]
fn several_workers_that_are_killed_store_each_notification_once() {
    on_engines(|bench| {
        let receiver = Receiver::start();
        let task =
            |number| sh(format!("sleep 0.0{}; exit {}", number % 7, u8::from(number % 6 == 0)));
        bench.submit_all(&(0..24).map(task).collect::<Vec<_>>());
        let options =
            [&ALL[..], &["-j", "2", "--lease-ttl", "5s", "--notify-timeout", "1s"]].concat();
        let ended = "SELECT id AS value FROM schedule_runs WHERE ended_at IS NOT NULL";
        for count in [2, 11, 24] {
            let workers = [(); 2].map(|()| worker(bench, &receiver, &options));
            until(|| check(bench.texts(ended).len() >= count, format!("{:?}", bench.statuses())));
            workers.into_iter().for_each(Worker::kill);
        }
        let options = [&options[..], &["--until-empty"]].concat();
        for mut last in [(); 3].map(|()| worker(bench, &receiver, &options)) {
            last.leaves_with(0);
        }
        let (reports, failures): (Vec<_>, Vec<_>) =
            stored(bench).into_iter().partition(|document| document["type"] == DRAINED);
        assert_eq!((reports.len(), failures.len()), (1, bench.statuses()["failed"]));
        assert_eq!(done(&reports[0]), bench.statuses()["completed"]);
        let events: BTreeSet<String> =
            receiver.requests().iter().map(|request| request.header("webhook-id").into()).collect();
        assert_eq!(events.len(), 1 + failures.len());
        bench.assert_consistent();
    });
}

#[test]
fn the_last_task_may_end_while_no_worker_runs() {
    on_engines(|bench| {
        let receiver = Receiver::start();
        let id = bench
            .submit_script(&[], "touch began; until [ -e go ]; do sleep 0.1; done; touch gone");
        let first = worker(bench, &receiver, &[]);
        until(|| check(bench.file("began").exists(), "not started"));
        first.kill();
        std::fs::write(bench.file("go"), "").unwrap();
        until(|| check(bench.file("gone").exists(), "not ended"));
        work(bench, &receiver, &["--until-empty"]);
        assert_eq!((bench.run(&id).lease_attempts, receiver.requests().len()), (1, 1));
    });
}

#[test]
fn a_worker_that_is_stopped_during_the_last_task_stores_the_report() {
    on_sqlite(|bench| {
        let receiver = Receiver::start();
        bench.submit_script(&[], ">started; until [ -e go ]; do sleep 0.1; done");
        let mut stopped = worker(bench, &receiver, &[]).ready();
        until(|| check(bench.file("started").exists(), "the task has not started"));
        stopped.signal(Signal::TERM);
        until(|| check(stopped.log().contains("shutting down"), stopped.log()));
        std::fs::write(bench.file("go"), "").unwrap();
        stopped.leaves_with(0);
        assert_eq!((types(bench), receiver.requests().len()), (vec![DRAINED.to_owned()], 1));
    });
}

#[test]
fn tasks_that_will_run_by_themselves_hold_the_report_back_until_they_are_cancelled() {
    on_engines(|bench| {
        let receiver = Receiver::start();
        run(bench, &["limit", "set", "quota", "1"]);
        run(bench, &["limit", "close", "quota", "--until", "2h"]);
        let backoff = ["--max-failures", "2", "--backoff", "10h", "--backoff-cap", "10h"];
        for (number, options) in
            [&backoff[..], &["--after", "30m"], &["--uses", "quota"]].iter().enumerate()
        {
            bench.submit_script(&[], "true");
            let waiting = bench.submit_script(options, "exit 1");
            work(bench, &receiver, &["--once", "-j", "2"]);
            assert_eq!(stored(bench).len(), number, "{options:?}");
            run(bench, &["cancel", &waiting]);
            work(bench, &receiver, &["--once"]);
            assert_eq!(receiver.requests().len(), number + 1, "{options:?}");
        }
    });
}

#[test]
fn tasks_that_cannot_run_or_start_much_later_do_not_hold_the_report_back() {
    on_engines(|bench| {
        let receiver = Receiver::start();
        let later = bench.submit_script(&["--after", "168h"], "true");
        let unserved = bench.submit_script(&["--needs", "gpu"], "true");
        run(bench, &["limit", "set", "week", "1", "--reserve", "20%"]);
        bench.place.raw().run("UPDATE leasehold_quotas SET used_percent = 90, resets_at = 4e9");
        bench.submit_script(&["--uses", "week"], "true");
        bench.submit_script(&["--after-task", &later, "--after-task", &unserved], "true");
        work(bench, &receiver, &["--once"]);
        assert!(stored(bench).is_empty(), "nothing has run");
        bench.submit_script(&[], "true");
        work(bench, &receiver, &["--once"]);
        assert_eq!(types(bench), [DRAINED]);
        assert_eq!(stored(bench)[0]["data"]["report"]["counts"]["waiting"], 4);
    });
}

#[test]
fn a_task_for_another_worker_holds_the_report_back_while_that_one_restarts() {
    on_engines(|bench| {
        let receiver = Receiver::start();
        let other = bench.worker(&["--advertise", "gpu"]);
        until(|| {
            check(bench.texts("SELECT worker_id AS value FROM workers").len() == 1, "no heartbeat")
        });
        other.kill();
        bench.submit_script(&[], "true");
        bench.submit_script(&["--needs", "gpu"], "true");
        work(bench, &receiver, &["--until-empty"]);
        assert!(stored(bench).is_empty());
        bench.work(&["--advertise", "gpu", "--until-empty"]);
        work(bench, &receiver, &["--until-empty"]);
        assert_eq!(stored(bench).iter().map(done).collect::<Vec<_>>(), [2]);
    });
}

#[test]
fn each_closing_of_an_account_is_announced_once() {
    on_engines(|bench| {
        let receiver = Receiver::start();
        let rejected =
            concat!(env!("CARGO_MANIFEST_DIR"), "/tests/agents/recordings/claude/401.stdout");
        let kind = format!(
            "[kind.work]\ncommand = ['sh', '-c', 'cat {rejected}; exit 1']\nformat = 'claude'\n"
        );
        std::fs::create_dir_all(bench.file(".config/leasehold")).unwrap();
        std::fs::write(bench.file(".config/leasehold/config.toml"), kind).unwrap();
        run(bench, &["submit", "work"]);
        run(bench, &["submit", "work"]);
        for _ in 0..2 {
            work(bench, &receiver, &["--until-empty", "-j", "2"]);
            assert_eq!(types(bench), [CLOSED]);
        }
        let text = shown(&receiver.requests()[0]);
        assert!(text.starts_with("Limit work is closed"), "{text}");
        assert_eq!(text.matches("`leasehold limit open work`").count(), 1, "{text}");
        run(bench, &["limit", "open", "work"]);
        run(bench, &["limit", "close", "work"]);
        work(bench, &receiver, &["--until-empty"]);
        assert_eq!(types(bench), [CLOSED, CLOSED]);
        bench.assert_consistent();
    });
}

#[test]
fn a_failure_is_announced_after_the_last_attempt_and_not_twice_to_one_receiver() {
    on_engines(|bench| {
        let receiver = Receiver::start();
        bench.submit_script(
            &["--name", "flaky", "--max-failures", "2", "--backoff", "1ms"],
            "exit 3",
        );
        bench.submit_script(&["--name", "own", "--notify", &receiver.url("/hunter2")], "exit 1");
        bench.submit_script(&[], "true");
        work(bench, &receiver, &["--until-empty", "--notify-on", "failure"]);
        let stored = stored(bench);
        let [document] = &stored[..] else { panic!("{stored:?}") };
        let text = document["text"].as_str().unwrap();
        assert!(
            text.starts_with("flaky failed") && text.ends_with("(attempt 2): exit code 3."),
            "{text}"
        );
        // The operator's choice does not open the address for tasks.
        assert_eq!(receiver.requests().len(), 1);
        bench.assert_consistent();
    });
}

#[test]
fn only_a_worker_with_a_default_receiver_sends_its_notifications() {
    on_engines(|bench| {
        let (wrong, right) = (Receiver::answering(|_| status(404)), Receiver::start());
        bench.submit_script(&[], "true");
        work(bench, &wrong, &["--until-empty"]);
        run(bench, &["notifications", "retry", stored(bench)[0]["event"].as_str().unwrap()]);
        bench.work(&["--once"]);
        let rows = "SELECT status || attempt AS value FROM dispatch_outbox";
        assert_eq!(bench.texts(rows), ["pending0"]);
        work(bench, &right, &["--until-empty"]);
        assert_eq!(bench.texts(rows), ["delivered1"]);

        bench.place.raw().run("UPDATE dispatch_outbox SET created_at = created_at - 31 * 86400");
        bench.submit_script(&[], "true");
        work(bench, &right, &["--until-empty"]);
        assert_eq!((right.requests().len(), stored(bench).len()), (2, 1), "the old one is removed");
        bench.assert_consistent();
    });
}

#[test]
fn a_long_report_is_cut_to_the_limit_with_the_failures_first() {
    on_sqlite(|bench| {
        let chats = chats::start();
        let mut tasks = vec![sh(format!("true {}", "long ".repeat(20))); 30];
        tasks.push(sh("echo the last one >&2; exit 1"));
        bench.submit_all(&tasks);
        let to = format!("discord+{}", chats.url("/api/webhooks/1/x"));
        bench.work(&["--until-empty", "--notify", &to]);
        assert_eq!(bench.texts("SELECT status AS value FROM dispatch_outbox"), ["delivered"]);
        let text = shown(&chats.requests()[0]);
        assert!(text.contains("30 done") && text.contains("the last one"), "{text}");
        assert!(text.ends_with("Run leasehold report for the rest."), "{text}");
    });
}
