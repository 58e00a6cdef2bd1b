//! Bulk commands that are stopped half way.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::ExitStatusExt;
use std::process::Stdio;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::future::{Either, select};
use leasehold::client::{NewBatch, RetryOptions, Selection};
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::{Meter, metered};
use leasehold::types::Parameters;
use leasehold::{NewTask, Patch, Queue};
use rustix::process::{Pid, Signal, kill_process};
use testkit::places::{Engine, Place, engines, wait};
use tokio::sync::Notify;

use crate::cli::program::Cli;

fn batch(name: &str, tasks: u32) -> NewBatch {
    NewBatch::new(NewTask::agent("say {n}").name(name), Parameters::list("n", 1..=tasks).unwrap())
}

#[test]
fn an_interrupted_submit_says_where_to_continue_and_dies_of_the_signal() {
    for signal in [Signal::INT, Signal::TERM] {
        let cli = Cli::with_store(Engine::Sqlite);
        let mut submit = cli.command(["submit", "--from", "-"]);
        submit.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = submit.spawn().unwrap();
        let (mut input, task) = (child.stdin.take().unwrap(), r#"{"action_kind": "agent"}"#);
        input.write_all(format!("{task}\n\n{task}\n").as_bytes()).unwrap();
        assert_eq!(BufReader::new(child.stdout.as_mut().unwrap()).lines().take(2).count(), 2);
        kill_process(Pid::from_child(&child), signal).unwrap();
        let output = child.wait_with_output().unwrap();
        assert_eq!(
            String::from_utf8(output.stderr).unwrap(),
            "leasehold: interrupted: 2 tasks were queued; submit the rest after line 3, as `tail -n +4` prints it\n"
        );
        assert_eq!((output.status.signal(), cli.task_count()), (Some(signal.as_raw()), 2));
    }
}

#[test]
fn a_stop_rolls_back_the_one_transaction_of_a_change() {
    static LOOKS: AtomicUsize = AtomicUsize::new(0);
    for engine in engines() {
        let place = Place::with_store(engine);
        let queue = Queue::open(&place.url).unwrap();
        wait(queue.submit_batch(batch("old", 3))).unwrap();
        let (old, stored) = (Selection::of(["old"]), wait(queue.batch("old")).unwrap());
        let before = wait(queue.select(&Selection::all())).unwrap();
        let patch = Patch::from_json(r#"{"args": {"prompt": "shout {n}"}}"#).unwrap();
        for change in 0..4 {
            // Each write looks once before it begins, and again in its transaction.
            let meter = Meter::new(|| LOOKS.fetch_add(1, Ordering::SeqCst) % 2 == 1);
            let stopped = metered(&queue, &meter);
            assert!(match change {
                0 => wait(stopped.submit_batch(batch("new", 3))).is_err(),
                1 => wait(stopped.update_many(&old, &patch)).is_err(),
                2 => wait(stopped.pause_many(&old, Principal::operator("ada"), None)).is_err(),
                _ => wait(stopped.set_max_parallel(&stored, 2)).is_err(),
            });
            let seen = meter.reading();
            let seen = (seen.total, seen.stored, seen.open_writes, seen.has_failed);
            assert_eq!(seen, (3, 0, 0, false), "{change}");
            assert_eq!(wait(queue.select(&Selection::all())).unwrap(), before, "{change}");
            assert_eq!(wait(queue.batches(None, 9)).unwrap(), std::slice::from_ref(&stored));
        }
    }
}

#[test]
fn the_advice_after_a_retry_warns_if_a_repeat_may_select_the_new_tasks() {
    let place = Place::with_store(Engine::Sqlite);
    let queue = Queue::open(&place.url).unwrap();
    wait(queue.submit_batch(batch("sweep", 2))).unwrap();
    let sweep = || Selection::of(["sweep"]);
    let cancelled = || sweep().status(Status::Cancelled);
    for (selection, warns) in
        [(sweep(), true), (cancelled().status(Status::Failed), true), (cancelled(), false)]
    {
        wait(queue.cancel_many(&sweep(), &Principal::operator("ada"))).unwrap();
        let meter = Meter::new(|| false);
        wait(metered(&queue, &meter).retry_many(&selection, &RetryOptions::default())).unwrap();
        let advice = meter.reading().advice.unwrap_or_default();
        assert_eq!(advice.contains("a second time"), warns, "{selection:?}");
    }
}

#[test]
fn a_stopped_cancel_has_counted_its_transactions_and_the_same_call_finishes_it() {
    static LOOKS: AtomicUsize = AtomicUsize::new(0);
    static STOPPED: Notify = Notify::const_new();
    let place = Place::with_store(Engine::Sqlite);
    let queue = Queue::open(&place.url).unwrap();
    wait(queue.submit_batch(batch("sweep", 2510))).unwrap();
    let meter = Meter::new(|| {
        (LOOKS.fetch_add(1, Ordering::SeqCst) > 0).then(|| STOPPED.notify_one()).is_some()
    });
    let (stopped, sweep, by) =
        (metered(&queue, &meter), Selection::of(["sweep"]), Principal::operator("ada"));
    let cancel = Box::pin(stopped.cancel_many(&sweep, &by));
    assert!(matches!(wait(select(cancel, Box::pin(STOPPED.notified()))), Either::Right(_)));
    let seen = meter.reading();
    assert_eq!((seen.stored, seen.passed, seen.total, seen.open_writes), (2500, 2500, 2510, 0));
    assert!(seen.advice.unwrap().contains("will not start"));
    let left = wait(queue.select(&Selection::all().status(Status::Queued))).unwrap();
    assert_eq!(wait(queue.why(&left[0].id)).unwrap()[0].check, "cancel");
    assert_eq!(wait(queue.cancel_many(&sweep, &by)).unwrap().cancelled.len(), 10);
}
