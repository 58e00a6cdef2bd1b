//! Batches from their submit to their removal, with real workers.

use std::fs;
use std::time::{Duration, UNIX_EPOCH};

use leasehold::client::{HistoryFate, NewBatch, RetryOptions, RetryReport, Selection};
use leasehold::internal::domain::allow::AllowList;
use leasehold::internal::domain::status::Status;
use leasehold::types::{Batch, Parameters, Principal};
use leasehold::{Config, Error, NewTask, Queue};
use serde_json::json;
use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::places::wait;
use testkit::polling::{check, until};
use testkit::receiver::Receiver;

fn queue(bench: &Bench) -> Queue {
    let config = Config { allow_commands: AllowList::parse("sh,true"), ..Config::default() };
    bench.place.open(config).queue().unwrap()
}

fn script(name: &str, line: &str) -> NewTask {
    NewTask::command("sh").args(["-c", line]).name(name)
}

fn numbered(template: NewTask, count: usize) -> NewBatch {
    NewBatch::new(template, Parameters::list("n", 1..=count).unwrap())
}

fn submit(queue: &Queue, batch: NewBatch) -> String {
    wait(queue.submit_batch(batch)).unwrap()
}

fn batch(queue: &Queue, name: &str) -> Batch {
    wait(queue.batch(name)).unwrap()
}

fn status(queue: &Queue, name: &str) -> String {
    wait(queue.find(name)).unwrap().status
}

fn retry(queue: &Queue, selection: Selection) -> RetryReport {
    wait(queue.retry_many(&selection, &RetryOptions::default())).unwrap()
}

fn retried(report: &RetryReport) -> Vec<String> {
    report.retried.iter().chain(&report.dependents).map(|it| it.task.to_string()).collect()
}

fn cancel(queue: &Queue, word: &str) -> Vec<String> {
    let report =
        wait(queue.cancel_many(&Selection::of([word]), &Principal::operator("me"))).unwrap();
    report.cancelled.iter().chain(&report.dependents).map(ToString::to_string).collect()
}

fn drain(bench: &Bench) {
    bench.work(&["--until-empty", "-j", "1"]);
}

#[test]
fn tasks_run_in_order_with_their_own_values() {
    on_engines(|bench| {
        let queue = queue(bench);
        let template = script("grid", "echo {index} {word} \"$N\" $(cat) ${PWD##*/} >>../log")
            .env("N", "n{n}")
            .cwd(bench.file("{n}").to_str().unwrap())
            .stdin("in");
        ["1", "007"].iter().for_each(|name| fs::create_dir(bench.file(name)).unwrap());
        let words = Parameters::list("word", ["it's", "$(x) \"é\" \\\\"]).unwrap();
        let grid = words.times(Parameters::list("n", ["1", "007"]).unwrap()).unwrap();
        let id = submit(&queue, NewBatch::new(template, grid));
        assert_eq!(batch(&queue, &id[..8]).progress(), "0/4");
        drain(bench);
        assert_eq!(
            bench.lines("log"),
            [
                "1 it's n1 in 1",
                "2 it's n007 in 007",
                "3 $(x) \"é\" \\ n1 in 1",
                "4 $(x) \"é\" \\ n007 in 007"
            ]
        );
        let ended = batch(&queue, "grid");
        assert_eq!((ended.status(), ended.counts.completed), (Status::Completed, 4));
        assert!(ended.ended_at.is_some());
        let second =
            wait(queue.detail(&wait(queue.find("grid.2")).unwrap().id)).unwrap().batch.unwrap();
        assert_eq!(second.parameters, [("word".into(), "it's".into()), ("n".into(), "007".into())]);
        assert_eq!(wait(queue.find("grid")).unwrap_err().code(), "is_batch");
        bench.assert_consistent();
    });
}

#[test]
fn a_batch_is_stored_whole_or_not_at_all() {
    on_engines(|bench| {
        let queue = queue(bench);
        let programs = Parameters::list("program", ["true", "sh", "rm"]).unwrap();
        let refused =
            wait(queue.submit_batch(NewBatch::new(NewTask::command("{program}"), programs)));
        assert!(
            matches!(&refused, Err(Error::Batch { refused, of: 3 }) if refused[0].0 == 2),
            "{refused:?}"
        );

        // The database refuses a task of the second statement.
        bench.place.poison();
        let values = (0..1500).map(|n| if n == 1400 { "poison" } else { "fine" });
        let poisoned =
            NewBatch::new(script("s", ": {x}").key("k"), Parameters::list("x", values).unwrap());
        assert!(matches!(wait(queue.submit_batch(poisoned.max_parallel(1))), Err(Error::Store(_))));
        for table in ["batches", "batch_tasks", "tasks", "keys", "limits"] {
            let count = format!("SELECT CAST(count(*) AS TEXT) AS value FROM leasehold_{table}");
            assert_eq!(bench.texts(&count), ["0"], "{table}");
        }

        submit(&queue, numbered(script("long", ": {n}"), 2001));
        let last = wait(queue.find("long.2001")).unwrap();
        assert!(last.action_args.0.contains(": 2001"), "{last:?}");
        assert_eq!(wait(queue.select(&Selection::of(["long"]))).unwrap().pop(), Some(last));
    });
}

#[test]
fn a_repeated_key_returns_the_batch() {
    on_engines(|bench| {
        let queue = queue(bench);
        let keyed =
            |count| numbered(NewTask::command("true").arg("{n}").key("k"), count).max_parallel(2);
        let id = submit(&queue, keyed(3));
        assert_eq!(submit(&queue, keyed(3)), id);
        for other in [keyed(4), keyed(3).halt_after(1)] {
            assert_eq!(wait(queue.submit_batch(other)).unwrap_err().code(), "idempotency_conflict");
        }
        assert_eq!(bench.runs().len(), 3);
        assert_eq!(batch(&queue, &id).name, format!("batch-{id:.6}"));
    });
}

#[test]
fn a_name_selects_only_the_newest_batch_and_a_retry_only_its_failures() {
    on_engines(|bench| {
        let queue = queue(bench);
        let older = submit(&queue, numbered(script("s", "true").needs("absent"), 5));
        wait(queue.submit(script("s.other", "true").needs("absent"))).unwrap();
        submit(&queue, numbered(script("s", "test {n} = 1 -o -e fixed"), 4));
        assert_eq!(cancel(&queue, "s.4"), ["s.4"]);
        drain(bench);
        assert_eq!(batch(&queue, "s").progress(), "4/4 · 2 failed · 1 cancelled");

        let report = retry(&queue, Selection::of(["s"]));
        assert_eq!(retried(&report), ["s.2", "s.3"]);
        assert_eq!(report.skipped[0].task.to_string(), "s.4");
        assert_eq!(cancel(&queue, "s"), ["s.2", "s.3"]);
        assert_eq!(
            (batch(&queue, &older).counts.waiting, &*status(&queue, "s.other")),
            (5, "queued")
        );

        fs::write(bench.file("fixed"), "").unwrap();
        let report = retry(&queue, Selection::of(["s"]).status(Status::Cancelled));
        assert_eq!(retried(&report), ["s.4", "s.2", "s.3"], "oldest first");
        drain(bench);
        assert_eq!(batch(&queue, "s").counts.outcomes(), "4 completed");

        // Removed tasks still count, until the last one goes.
        let remove = |word| {
            let tasks = wait(queue.removable(&Selection::of([word]))).unwrap();
            wait(queue.prune_many(&tasks, HistoryFate::Keep)).unwrap().tasks
        };
        assert_eq!((remove("s.1"), batch(&queue, "s").counts.completed), (1, 4));
        assert_eq!(remove("s"), 8);
        assert_eq!(batch(&queue, "s").id, older);
        bench.assert_consistent();
    });
}

#[test]
fn max_parallel_holds_across_workers_and_retries() {
    on_engines(|bench| {
        let queue = queue(bench);
        let line = "mkdir slot.a && slot=a || { mkdir slot.b && slot=b; } || echo {n} >>crowded
            until test -e go; do sleep 0.1; done; rmdir slot.$slot; test -e fixed";
        submit(&queue, numbered(script("s", line), 6).max_parallel(2));
        let _workers = [bench.worker(&["-j", "4"]).ready(), bench.worker(&["-j", "4"]).ready()];
        for ended in ["6 failed", "6 completed"] {
            until(|| check(batch(&queue, "s").counts.running == 2, "not two at once"));
            let other = wait(queue.submit(NewTask::command("true"))).unwrap();
            bench.until_status(&other, "completed");
            assert_eq!(batch(&queue, "s").counts.outcomes(), "2 running, 4 waiting");
            fs::write(bench.file("go"), "").unwrap();
            let limits = || bench.texts("SELECT name AS value FROM leasehold_limits");
            until(|| check(limits().is_empty(), "the batch still has its limit"));
            assert_eq!(batch(&queue, "s").counts.outcomes(), ended);
            fs::rename(bench.file("go"), bench.file("fixed")).unwrap();
            retry(&queue, Selection::of(["s"]));
        }
        assert_eq!(bench.lines("crowded"), [""; 0]);
    });
}

#[test]
fn no_task_starts_after_a_halt_and_a_retry_resumes_the_batch() {
    on_engines(|bench| {
        let queue = queue(bench);
        let line = "echo {n} >>log; test {n} = 2 -o -e fixed";
        submit(&queue, numbered(script("s", line), 7).halt_after(2));
        drain(bench);
        assert_eq!(bench.lines("log"), ["1", "2", "3"]);
        assert_eq!(batch(&queue, "s").progress(), "7/7 · 2 failed · 4 cancelled · halted");
        let reason = wait(queue.find("s.7")).unwrap().status_reason_summary;
        assert_eq!(reason.unwrap(), "batch s halted after 2 failures");

        // The two old failures do not halt it again.
        fs::write(bench.file("fixed"), "").unwrap();
        retry(&queue, Selection::of(["s.4"]));
        drain(bench);
        assert_eq!(status(&queue, "s.4"), "completed");
        assert_eq!(
            retried(&retry(&queue, Selection::of(["s"]))),
            ["s.1", "s.3", "s.5", "s.6", "s.7"]
        );
        drain(bench);
        assert_eq!(batch(&queue, "s").progress(), "7/7");
        bench.assert_consistent();
    });
}

#[test]
fn dependents_wait_for_the_whole_batch_and_return_with_its_retry() {
    on_engines(|bench| {
        let queue = queue(bench);
        submit(&queue, numbered(script("a", "test {n} = 3 -o -e fixed && echo a >>log"), 3));
        submit(&queue, numbered(script("b", "echo b >>log").after_task("a").priority(100), 2));
        let last = wait(queue.submit(script("c", "echo c >>log").after_task("b"))).unwrap();
        wait(queue.submit(script("always", "echo always >>log").after_end("a").priority(100)))
            .unwrap();
        let why = wait(queue.why(&last)).unwrap();
        assert!(why.iter().any(|found| found.blocks && found.what.contains(" b")), "{why:?}");
        drain(bench);
        assert_eq!(bench.lines("log"), ["a", "always"]);
        assert_eq!(bench.run(&last).status_reason_summary.unwrap(), "dependency b was cancelled");
        assert!(wait(queue.submit(script("late", "true").after_task("a"))).is_err());

        fs::write(bench.file("fixed"), "").unwrap();
        let report = retry(&queue, Selection::of(["a.1"]));
        assert_eq!(retried(&report), ["a.1"]);
        assert_eq!(report.left_out[0].to_string(), "b.1: dependency a failed; retry that too");
        assert_eq!(retried(&retry(&queue, Selection::of(["a"]))), ["a.2", "b.1", "b.2", "c"]);
        drain(bench);
        assert_eq!(bench.lines("log")[2..], ["a", "a", "b", "b", "c"]);
        bench.assert_consistent();
    });
}

#[test]
fn a_dependent_that_no_worker_has_cancelled_yet_waits_for_the_retry() {
    on_engines(|bench| {
        let queue = queue(bench);
        submit(&queue, numbered(script("a", "true"), 2));
        let start = UNIX_EPOCH + Duration::from_secs(4_000_000_000);
        let next = wait(queue.submit(script("next", "true").after_task("a"))).unwrap();
        submit(&queue, numbered(script("later", "true").after_task("a").not_before(start), 1));
        let mut cancelled = cancel(&queue, "a");
        cancelled.sort();
        assert_eq!(cancelled, ["a.1", "a.2", "later.1", "next"]);
        retry(&queue, Selection::of(["a"]).status(Status::Cancelled));
        let _worker = bench.worker(&[]);
        bench.until_status(&next, "completed");
        let later = wait(queue.detail(&wait(queue.find("later.1")).unwrap().id)).unwrap();
        assert_eq!((later.status, later.wake_at), (Some(Status::WaitingDependency), Some(4e9)));
    });
}

#[test]
fn each_end_of_a_batch_is_notified_once_although_workers_are_killed() {
    on_engines(|bench| {
        let (queue, receiver) = (queue(bench), Receiver::start());
        let template = script("s", "test $(({n} % 10)) != 0 -o -e fixed").notify(receiver.url("/"));
        submit(&queue, numbered(template, 20));
        let options = ["--notify-allow", "127.0.0.1", "--notify-timeout", "1s", "-j", "2"];
        let (first, _second) = (bench.worker(&options), bench.worker(&options));
        until(|| check(batch(&queue, "s").counts.ended() > 2, "too few have ended"));
        first.kill();
        let _third = bench.worker(&options);
        let stored = || bench.texts("SELECT id AS value FROM dispatch_outbox").len();
        until(|| check(!receiver.requests().is_empty(), "no notification"));
        let document = receiver.requests()[0].json();
        assert_eq!((stored(), &document["type"]), (1, &json!("leasehold.batch_ended")));
        assert_eq!(document["data"]["counts"]["completed"], 18);
        let text = document["text"].as_str().unwrap();
        assert!(text.ends_with(": 18 completed, 2 failed. Failed: s.10, s.20."), "{text}");

        fs::write(bench.file("fixed"), "").unwrap();
        retry(&queue, Selection::of(["s"]));
        let title = || receiver.requests().pop().unwrap().json()["title"].clone();
        until(|| check(title() == "Batch s completed", "no second notification"));
        assert_eq!(stored(), 2);
        bench.assert_consistent();
    });
}

#[test]
fn the_default_receiver_gets_only_the_first_failure_of_a_batch() {
    on_sqlite(|bench| {
        let (queue, receiver) = (queue(bench), Receiver::start());
        submit(&queue, numbered(script("s", "exit 1"), 5));
        bench.work(&["--until-empty", "--notify", &receiver.url("/"), "--notify-on", "failure"]);
        assert_eq!(receiver.requests().len(), 1);
    });
}

#[test]
fn the_time_left_follows_from_the_ended_tasks() {
    on_engines(|bench| {
        let queue = queue(bench);
        submit(&queue, numbered(script("s", "test {n} = 1 || sleep 1000"), 8));
        let _worker = bench.worker(&["-j", "2"]);
        until(|| check(batch(&queue, "s").counts.waiting == 5, "not three have started"));
        // The third can start before the outcome of the first is stored.
        until(|| check(batch(&queue, "s").counts.completed == 1, "the first has not completed"));
        let earlier = "UPDATE status_transitions SET created_at = created_at - 3600
            WHERE entity_id = (SELECT id FROM schedule_runs WHERE status = 'completed') AND status = 'running'";
        bench.place.raw().run(earlier);
        // Two at a time, seven tasks of an hour need four rounds.
        assert_eq!((batch(&queue, "s").seconds_left.unwrap() / 3600.0).round(), 4.0);
    });
}

#[test]
fn a_retry_keeps_the_variables_that_come_from_parameters() {
    on_engines(|bench| {
        let queue = queue(bench);
        let template = script("s", "echo $LR $API_KEY >>log; false")
            .env("LR", "0.{n}")
            .env("API_KEY", "hunter{n}");
        submit(&queue, numbered(template, 2));
        drain(bench);
        let stored = bench.texts("SELECT CAST(settings AS TEXT) AS value FROM leasehold_tasks");
        assert!(!stored.concat().contains("hunter"), "{stored:?}");
        let mut options = RetryOptions::default();
        options.caller = Some(
            [("LR", "9"), ("API_KEY", "hunter2")]
                .map(|(name, value)| (name.into(), value.into()))
                .into(),
        );
        wait(queue.retry_many(&Selection::of(["s"]), &options)).unwrap();
        drain(bench);
        assert_eq!(bench.lines("log"), ["0.1 hunter1", "0.2 hunter2", "0.2 hunter2"]);
    });
}
