//! `leasehold runs` lists running tasks and does not disturb them.

use leasehold::internal::StateDbExt;
use leasehold::internal::guardian::AttemptDir;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::ops::store_id;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use testkit::bench::{Bench, on_engines, on_sqlite, sh};
use testkit::machine;
use testkit::polling::until;

/// A task that starts a child, writes its own pid to `starts`, and exits with `code` when the file `go` exists.
fn waits(code: i32) -> leasehold::internal::domain::task::TaskApplication {
    let script = format!(
        "sleep 600 & echo $LEASEHOLD_TASK_ID $$ >>starts; until [ -e go ]; do sleep 0.1; done; exit {code}"
    );
    sh(script)
}

fn listed(bench: &Bench) -> Vec<Value> {
    let output = bench.program(["runs", "--json"]).output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

fn shown(bench: &Bench) -> String {
    let output = bench.program(["runs"]).output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Waits until so many tasks have started. Returns the id and the pid of each.
fn started(bench: &Bench, count: usize) -> Vec<(String, u32)> {
    let lines = until(|| {
        let lines = bench.lines("starts");
        if lines.len() == count { Ok(lines) } else { Err(format!("{lines:?}")) }
    });
    let parts = lines.iter().map(|line| line.split_once(' ').unwrap());
    parts.map(|(id, pid)| (id.to_owned(), pid.parse().unwrap())).collect()
}

/// Waits until each listed task has this state.
fn until_state(bench: &Bench, state: &str) -> Vec<Value> {
    until(|| {
        let rows = listed(bench);
        if rows.iter().all(|row| row["state"] == state) {
            Ok(rows)
        } else {
            Err(format!("{rows:?}"))
        }
    })
}

fn number(row: &Value, name: &str) -> u32 {
    row[name].as_u64().unwrap_or_else(|| panic!("{name}: {row}")).try_into().unwrap()
}

#[test]
fn running_tasks_are_listed_during_and_after_the_life_of_their_worker() {
    on_engines(|bench| {
        let mut first = bench.worker(&["--concurrency", "4"]).ready();
        let ids = bench.submit_all(&[waits(0), waits(7)]);
        let started = started(bench, 2);
        // On a busy machine a guardian may answer too late and be listed as silent for a moment.
        let rows = until_state(bench, "running");
        assert_eq!(rows.len(), 2, "{rows:?}");
        for (id, pid) in &started {
            let row = rows.iter().find(|row| row["task_id"] == **id).unwrap();
            assert_eq!(row["attempt"], 1);
            assert_eq!((&row["kind"], &row["status"]), (&"command".into(), &"running".into()));
            assert_eq!(row["owner"], bench.run(id).leased_by.unwrap());
            assert_eq!((&row["state"], &row["worker_lives"]), (&"running".into(), &true.into()));
            assert_eq!((number(row, "worker_pid"), number(row, "task_pid")), (first.pid(), *pid));
            assert!(machine::children(number(row, "guardian_pid")).contains(pid), "{row}");
            let kill_deadline = row["kill_deadline_left"].as_f64().unwrap();
            assert!(0.0 < kill_deadline && kill_deadline < 300.0, "{row}");
            // The shell and its child are always there.
            assert!(number(row, "processes") >= 2, "{row}");
            assert!(row["memory_bytes"].as_u64().unwrap() > 0, "{row}");
            assert!(row["age"].as_f64().unwrap() >= 0.0, "{row}");
        }
        let table = shown(bench);
        assert_eq!(table.lines().count(), 3, "{table}");

        first.signal(Signal::KILL);
        assert_eq!(first.exit().code(), None);
        // Many listings, also at the same time, do not disturb the guardians.
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| (0..5).for_each(|_| assert_eq!(listed(bench).len(), 2)));
            }
        });
        let dead = until_state(bench, "running");
        for row in &dead {
            assert_eq!((&row["worker_lives"], &row["worker_pid"]), (&false.into(), &Value::Null));
            let before = rows.iter().find(|other| other["task_id"] == row["task_id"]).unwrap();
            for same in ["owner", "status", "state", "guardian_pid", "task_pid"] {
                assert_eq!(row[same], before[same], "{same}");
            }
        }
        assert!(shown(bench).lines().skip(1).all(|line| line.contains("  dead  ")));

        let second = bench.worker(&["--concurrency", "4"]).ready();
        until(|| {
            let rows = listed(bench);
            let adopted =
                |row: &Value| row["worker_pid"] == second.pid() && row["owner"] != dead[0]["owner"];
            if rows.iter().all(adopted) { Ok(()) } else { Err(format!("{rows:?}")) }
        });
        std::fs::write(bench.file("go"), "").unwrap();
        for (id, code) in ids.iter().zip([0, 7]) {
            let status = if code == 0 { "completed" } else { "failed" };
            let run = bench.until_status(id, status);
            assert_eq!((run.exit_code, run.lease_attempts), (Some(code), 1));
        }
        assert_eq!(bench.lines("starts").len(), 2);
        until(|| match listed(bench) {
            rows if rows.is_empty() => Ok(()),
            rows => Err(format!("{rows:?}")),
        });
    });
}

#[test]
fn killed_hanging_and_ended_guardians_are_told_apart() {
    on_sqlite(|bench| {
        let mut worker = bench.worker(&[]).ready();
        let id = bench.submit(&waits(3));
        started(bench, 1);
        worker.signal(Signal::KILL);
        assert_eq!(worker.exit().code(), None);
        let guardian = number(&until_state(bench, "running")[0], "guardian_pid");
        let signal = |signal| {
            let pid = Pid::from_raw(guardian.cast_signed()).unwrap();
            kill_process(pid, signal).unwrap();
        };
        signal(Signal::STOP);
        let row = until_state(bench, "silent").remove(0);
        assert_eq!(number(&row, "guardian_pid"), guardian);
        assert_eq!(row["kill_deadline_left"], Value::Null);
        signal(Signal::CONT);
        until_state(bench, "running");
        signal(Signal::KILL);
        let row = until_state(bench, "killed").remove(0);
        assert_eq!((&row["guardian_pid"], &row["processes"]), (&Value::Null, &Value::Null));
        assert_eq!((&row["task_id"], &row["status"]), (&id.as_str().into(), &"running".into()));
        // The listing changed nothing, so the next worker can still decide about the attempt.
        let _next = bench.worker(&["--target", "elsewhere"]).ready();
        bench.until_status(&id, "queued");

        std::fs::remove_file(bench.file("starts")).unwrap();
        let mut worker = bench.worker(&[]).ready();
        started(bench, 1);
        worker.signal(Signal::KILL);
        assert_eq!(worker.exit().code(), None);
        std::fs::write(bench.file("go"), "").unwrap();
        let row = until_state(bench, "ended").remove(0);
        assert_eq!((&row["attempt"], &row["status"]), (&2.into(), &"running".into()));
    });
}

#[test]
fn the_list_escapes_control_characters_and_shows_no_task_of_another_store() {
    on_sqlite(|bench| {
        let state = bench.file(".local/state/leasehold");
        let store_id = bench.queue().read(&store_id()).unwrap();
        assert_eq!(listed(bench).len(), 0);
        assert!(!state.exists(), "the listing creates no directory");
        let slot = Slot::take(&state, &store_id).unwrap();
        let id = bench.submit(&sh("exit 0"));
        bench.place.raw().run("UPDATE schedule_runs SET action_kind = 'k' || char(27) || '[2J', leased_by = 'o' || char(10)");
        let dir = AttemptDir::create(slot.path(), &id, 1, 4096).unwrap();
        AttemptDir::create(slot.path(), "un\u{1b}known\u{202e}", 1, 4096).unwrap();
        let other = Slot::take(&state, "another-store").unwrap();
        AttemptDir::create(other.path(), "elsewhere", 1, 4096).unwrap();
        let rows = listed(bench);
        assert_eq!(rows.len(), 2, "{rows:?}");
        assert!(rows.iter().all(|row| row["state"] == "starting"), "{rows:?}");
        let text = shown(bench);
        assert!(
            !text.contains(|c: char| (c.is_control() && c != '\n') || c == '\u{202e}'),
            "{text:?}"
        );
        assert!(text.contains(r"un\u{1b}k"), "{text}");
        assert!(!text.contains("elsewhere"), "{text}");
        drop(slot);
        until_state(bench, "not started");
        assert!(dir.path().join("guard.lock").exists(), "the listing removed a lock file");
    });
}

/// The state and the finding of one check of `doctor`.
fn examined(bench: &Bench, check: &str) -> (String, String) {
    let output = bench.program(["doctor", "--json"]).output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    let rows: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
    let row = rows.iter().find(|row| row["check"] == check).unwrap();
    (row["state"].as_str().unwrap().to_owned(), row["what"].as_str().unwrap().to_owned())
}

#[test]
fn the_doctor_reports_workers_and_leftovers_and_changes_nothing() {
    on_engines(|bench| {
        let until_seen = |state: &str, what: &str| {
            until(|| match examined(bench, "tasks") {
                (is, seen) if is == state && seen.contains(what) => Ok(()),
                seen => Err(format!("{seen:?}")),
            });
        };
        let mut worker = bench.worker(&[]).ready();
        let id = bench.submit(&waits(5));
        started(bench, 1);
        assert_eq!(examined(bench, "tasks").0, "ok");

        worker.signal(Signal::KILL);
        assert_eq!(worker.exit().code(), None);
        until_seen("warning", "1 running, 0 dead");
        std::fs::write(bench.file("go"), "").unwrap();
        until_seen("warning", "0 running, 1 dead");

        let _next = bench.worker(&[]).ready();
        assert_eq!(bench.until_status(&id, "failed").exit_code, Some(5));
        until_seen("ok", "");
        assert_eq!(bench.lines("starts").len(), 1);
    });
}
