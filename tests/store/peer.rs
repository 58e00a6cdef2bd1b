//! The real lionagi 0.36.0 on leasehold's stores and beside its workers.
//!
//! `LEASEHOLD_LIONAGI_PYTHON` names a Python with lionagi. Without it these tests are skipped with a message.

use std::collections::HashSet;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use leasehold::adr0071::WorkerCall;
use leasehold::client::HistoryFate;
use leasehold::internal::StateDbExt;
use leasehold::internal::clock::Clock;
use leasehold::internal::domain::allow::AllowList;
use leasehold::internal::domain::consistency::Fault;
use leasehold::internal::domain::ending::ExecuteError;
use leasehold::internal::domain::ending::Execution;
use leasehold::internal::domain::notification::{LATER, Notify};
use leasehold::internal::domain::pruning::Pruning;
use leasehold::internal::domain::redrive::NewTry;
use leasehold::internal::domain::run::ClaimedTask;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::store::ops::{
    START, Verify, due_notifications, list_notifications, list_tasks, next_notification,
    notification_of, task_history,
};
use leasehold::{Config, NewTask};
use serde_json::Value;
use testkit::places::{Db, Engine, Place};
use testkit::skips::skip;

use crate::store::kit::{assert_one_path, count, path, snapshot, tables, task};
use crate::store::original;
use crate::store::plans;

/// The Python interpreter. Without one, prints that the test is skipped.
fn python() -> Option<String> {
    let python = std::env::var("LEASEHOLD_LIONAGI_PYTHON").ok();
    if python.is_none() {
        skip("tests against lionagi: LEASEHOLD_LIONAGI_PYTHON is not set");
    }
    python
}

/// A command that starts lionagi on this store.
fn lionagi(python: &str, place: &Place, args: &[&str]) -> Command {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/store/peer/peer.py");
    let mut command = Command::new(python);
    command.arg(script).arg(args[0]).arg(path(place)).args(&args[1..]);
    command.env_clear().env("HOME", place.dir.path()).env("PYTHONDONTWRITEBYTECODE", "1");
    command.stderr(Stdio::piped()).stdout(Stdio::piped());
    command
}

/// lionagi submits two tasks, cancels one, and runs all queued tasks.
fn serve_with_lionagi(python: &str, place: &Place) -> Value {
    let done = lionagi(python, place, &["serve"]).output().unwrap();
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    let result: Value = serde_json::from_slice(&done.stdout).unwrap();
    assert_eq!(result["cancelled"], true);
    result
}

fn strings(value: &Value) -> Vec<String> {
    value.as_array().unwrap().iter().map(|id| id.as_str().unwrap().to_owned()).collect()
}

/// Makes one worker tick. Returns the ids of the tasks that ran.
fn tick(queue: &mut Db) -> Vec<String> {
    let mut call = WorkerCall::new("host:0000000a", &Config::adr0071());
    call.advertised_capabilities.push("gpu-exclusive".into());
    let mut executed = Vec::new();
    let mut execute = |task: &ClaimedTask| -> Result<Execution, ExecuteError> {
        executed.push(task.id.clone());
        Ok(Execution::OK)
    };
    let claimed = queue.worker_tick(&call, &mut execute).unwrap().claimed;
    assert_eq!(claimed, executed.len());
    executed
}

/// Makes ticks until one claims nothing. Returns the ids of all tasks that ran.
fn serve(queue: &mut Db) -> Vec<String> {
    let ticks = std::iter::repeat_with(|| tick(queue));
    ticks.take_while(|executed| !executed.is_empty()).flatten().collect()
}

/// The rows and the SQL definitions of leasehold's own tables.
fn ours(place: &Place) -> Vec<String> {
    let mut raw = place.raw();
    let mut ours: Vec<String> = snapshot(&mut raw);
    // Events also record the changes that lionagi makes.
    ours.retain(|row| {
        (row.starts_with("leasehold_") || row.starts_with("__diesel"))
            && !row.starts_with("leasehold_events:")
    });
    let parts = "SELECT sql AS value FROM sqlite_schema WHERE name LIKE 'leasehold%' AND sql IS NOT NULL ORDER BY name";
    ours.extend(raw.texts(parts).into_iter().flatten());
    ours
}

#[test]
fn lionagi_can_serve_our_store_and_hand_it_back() {
    let Some(python) = python() else { return };
    let place = Place::new(Engine::Sqlite);
    let mut queue = place.queue();
    let first = queue.submit_task(&task()).unwrap();
    let cancelled = queue.submit_task(&task()).unwrap();
    assert!(queue.cancel_task(&cancelled, &Principal::operator("test")).unwrap());
    drop(queue);
    let before = ours(&place);

    let served = serve_with_lionagi(&python, &place);
    let kept = served["kept"].as_str().unwrap();
    assert_eq!(strings(&served["executed"]), [first.as_str(), kept]);
    assert_eq!(ours(&place), before);
    assert!(tables(&mut place.raw()).len() > 30, "lionagi adds its own tables");

    let mut queue = place.queue();
    assert_eq!(ours(&place), before);
    let mine = queue.submit_task(&task()).unwrap();
    assert_eq!(serve(&mut queue), [mine.as_str()]);
    for task in queue.read(&list_tasks(vec![], 10_000)).unwrap() {
        let history = if task.status == "cancelled" { 1 } else { 2 };
        assert_eq!(queue.read(&task_history(task.id.clone())).unwrap().len(), history);
        assert_one_path(&mut place.raw(), &task.id);
    }
    let events = queue.events(None, 1_000).unwrap();
    assert_eq!(events.iter().filter(|event| event.transition_id.is_none()).count(), 5);
    let begun = events.iter().find(|event| event.task_id == kept).unwrap();
    assert_eq!((begun.status.as_deref(), &begun.transition_id), (Some("queued"), &None));
    let history = count(&mut place.raw(), "status_transitions");
    assert_eq!(events.iter().filter(|event| event.reason_code.is_some()).count(), history);
    let args = queue.run(kept).unwrap().action_args.value();
    assert_eq!(args.as_object().unwrap()["n"].to_string(), "1180591620717411303424");
    // lionagi has added indexes. Our statements must still use the expected ones.
    plans::check(&place, "p", "opened by lionagi", false);
}

/// lionagi reads no more than the first 5000 tasks of the queue.
#[test]
fn lionagi_leaves_our_tasks_alone_and_finds_its_own_behind_them() {
    let Some(python) = python() else { return };
    let place = Place::new(Engine::Sqlite);
    let allow_commands = AllowList::parse("true");
    let queue = place.open(Config { allow_commands, ..Config::default() });
    place.raw().run("INSERT INTO leasehold_limits (name) VALUES ('claude')");
    let of_each = [
        NewTask::agent("with a limit").uses("claude"),
        NewTask::agent("with a timeout").timeout(Duration::from_secs(60)),
        NewTask::command("true"),
        NewTask::new("workflow")
            .argument("steps", serde_json::json!([{"kind": "agent", "args": {}}])),
    ];
    let ours: Vec<NewTask> = of_each.iter().cycle().take(5_600).cloned().collect();
    assert!(queue.submit_all(&ours).iter().all(Result::is_ok));
    let harmless = queue.submit(NewTask::agent("say hi")).unwrap();
    let served = serve_with_lionagi(&python, &place);
    assert_eq!(strings(&served["executed"]), [&harmless, served["kept"].as_str().unwrap()]);
}

#[test]
fn lionagi_can_still_open_a_migrated_store() {
    let Some(python) = python() else { return };
    let place = Place::new(Engine::Sqlite);
    original::copy_to(&place);
    let mut queue = place.queue();
    assert!(!serve(&mut queue).is_empty());
    drop(queue);
    let before = ours(&place);
    let served = serve_with_lionagi(&python, &place);
    assert_eq!(strings(&served["executed"]), [served["kept"].as_str().unwrap()]);
    assert_eq!(ours(&place), before);
    place.queue().submit_task(&task()).unwrap();
}

#[test]
fn tasks_of_lionagi_can_be_pruned_and_retried() {
    let Some(python) = python() else { return };
    let place = Place::new(Engine::Sqlite);
    let mut queue = place.queue();
    let served = serve_with_lionagi(&python, &place);
    let (kept, dropped) = (served["kept"].as_str().unwrap(), served["dropped"].as_str().unwrap());
    // lionagi stores no end time.
    assert_eq!(
        (queue.run(kept).unwrap().ended_at, queue.run(dropped).unwrap().ended_at),
        (None, None)
    );
    let again = queue.retry(kept, &NewTry::default()).unwrap();
    assert_eq!(queue.run(&again).unwrap().action_args, queue.run(kept).unwrap().action_args);
    let mut raw = place.raw();
    raw.run(&format!(
        "INSERT INTO dispatch_outbox (id, kind, deliver_to, payload, next_attempt_at, created_at, schedule_run_id)
         VALUES ('d', 'k', 'x', '{{}}', 0, 0, '{kept}')"
    ));
    let all = Pruning { older_than: 0.0, statuses: vec![], keep_failed: false };
    let removed = queue.prune(&all, HistoryFate::Drop).unwrap();
    assert_eq!((removed.tasks, removed.history), (2, 3));
    assert_eq!(raw.texts("SELECT schedule_run_id AS value FROM dispatch_outbox"), [None]);
    let left = queue.run(&again).unwrap();
    assert_eq!((left.chain_parent_id, left.chain_depth), (None, 1));

    let served = serve_with_lionagi(&python, &place);
    assert_eq!(strings(&served["executed"]), [again.as_str(), served["kept"].as_str().unwrap()]);
    assert_eq!(queue.run(&again).unwrap().status, "completed");
}

#[test]
fn lionagi_and_leasehold_side_by_side_run_each_task_once() {
    let Some(python) = python() else {
        return;
    };
    const TASKS: usize = 200;
    let place = Place::new(Engine::Sqlite);
    let mut queue = place.queue();
    let submitted: HashSet<String> =
        (0..TASKS).map(|_| queue.submit_task(&task()).unwrap()).collect();
    let mut command = lionagi(&python, &place, &["compete", &TASKS.to_string()]);
    let mut child = command.stdin(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    assert_eq!(lines.next().unwrap().unwrap(), "in the middle");

    // lionagi waits until its input is closed. By then both have run some tasks.
    let mut mine = tick(&mut queue);
    drop(child.stdin.take());
    mine.extend(serve(&mut queue));
    let theirs: Value = serde_json::from_str(&lines.next().unwrap().unwrap()).unwrap();
    assert!(child.wait().unwrap().success());
    let theirs = strings(&theirs["executed"]);
    // This worker may have finished first. Now that lionagi has finished too, no task may be left.
    assert!(serve(&mut queue).is_empty());
    assert!(!mine.is_empty() && !theirs.is_empty(), "{} and {}", mine.len(), theirs.len());
    mine.extend(theirs);
    assert_eq!(mine.len(), TASKS, "a task ran twice or never");
    assert_eq!(mine.into_iter().collect::<HashSet<_>>(), submitted);
    let mut raw = place.raw();
    assert_eq!(count(&mut raw, "status_transitions"), 2 * TASKS);
    assert_eq!(
        count(&mut raw, "schedule_runs WHERE status = 'completed' AND lease_attempts = 1"),
        TASKS
    );
    for id in &submitted {
        assert_one_path(&mut raw, id);
    }
}

/// lionagi sends every notification that is due, also those of other programs. Ours must not look due to lionagi.
#[test]
fn lionagi_and_leasehold_ignore_each_others_notifications() {
    let Some(python) = python() else {
        return;
    };
    for is_migrated in [false, true] {
        let place = Place::new(Engine::Sqlite);
        if is_migrated {
            original::copy_to(&place);
        }
        let mut queue = place.queue();
        let settings =
            TaskSettings { notify: Some(Notify::to("http://[::1]:1/")), ..TaskSettings::default() };
        let task_id = queue.submit_task_with(&task(), settings, None).unwrap();
        assert!(queue.cancel_task(&task_id, &Principal::operator("test")).unwrap());
        let ours = queue.read(&notification_of(task_id.clone())).unwrap().unwrap();

        let ask = |words: &[&str]| -> Value {
            let done = lionagi(&python, &place, words).output().unwrap();
            assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
            serde_json::from_slice(&done.stdout).unwrap()
        };
        let sent = ask(&["dispatch"]);
        assert_eq!(
            (&sent["counts"]["attempted"], &sent["counts"]["delivered"]),
            (&1.into(), &1.into())
        );
        let stored = queue.read(&notification_of(task_id.clone())).unwrap().unwrap();
        assert_eq!(stored, ours, "lionagi has changed our notification");
        let listed = queue.read(&list_notifications(None, 9)).unwrap();
        assert_eq!(listed.as_slice(), std::slice::from_ref(&ours));
        assert_eq!(queue.read(&next_notification(None)).unwrap().map(|at| at >= LATER), Some(true));
        assert_eq!(verified(&mut queue), []);
        // After a retry with lionagi's own program, our notification is due here.
        place.raw().run(&format!(
            "UPDATE dispatch_outbox SET status = 'dead_letter' WHERE id = '{0}';
             INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, source, created_at)
             VALUES ('a', 'dispatch', '{0}', 'pending', 'delivering', 'x', 'system', 0),
                    ('b', 'dispatch', '{0}', 'delivering', 'dead_letter', 'x', 'system', 0)",
            ours.id
        ));
        assert_eq!(ask(&["retry", &ours.id])["retried"], true);
        let now = leasehold::internal::clock::SystemClock.now().into();
        let due = queue.read(&due_notifications(now, START)).unwrap().rows;
        assert_eq!((due.len(), due[0].id.as_str(), due[0].attempt), (1, ours.id.as_str(), 0));
        assert_eq!(verified(&mut queue), []);
    }
}

fn verified(queue: &mut Db) -> Vec<(String, Fault)> {
    queue.read(&Verify { most_expiries: 3, is_complete: true }).unwrap().faults
}
