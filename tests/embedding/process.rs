//! What happens to the process of a host: forks, a second SQLite, and the end of a runtime.

use std::time::Duration;

use leasehold::internal::process::GuardianProgram;
use leasehold::{Error, NewTask, Queue, Runtime, RuntimeConfig, Supervision};
use rustix::process::{Pid, WaitOptions, waitpid};
use testkit::places::{Engine, Place, engines, wait};
use testkit::polling::{check, until};

fn start(place: &Place, is_guarded: bool) -> Runtime {
    let mut config = RuntimeConfig::new(place.store_url());
    config.allow_commands(["sh"]);
    if is_guarded {
        config.supervision = Supervision::guardians(place.dir.path().join("state"));
        if let Supervision::Guardians { program, .. } = &mut config.supervision {
            *program = Some(GuardianProgram::at(env!("CARGO_BIN_EXE_leasehold")));
        }
    }
    Runtime::start(config).unwrap()
}

/// Whether nothing in a forked process waits for a thread that only its parent has.
fn all_refuse(runtime: &Runtime, place: &Place) -> bool {
    let is_forked = |error: Error| error.code() == "store_forked";
    let (queue, handle) = (runtime.queue(), runtime.handle());
    wait(async {
        handle.ended().await;
        handle.answers().await;
        queue.submit(NewTask::agent("hi")).await.is_err_and(is_forked)
            && queue.task("x").await.is_err_and(is_forked)
            && handle.tick().await.is_err_and(is_forked)
            && handle.idle().await.is_err_and(is_forked)
    }) && runtime.join(Duration::MAX).is_none()
        // A server does not care who connects. SQLite does.
        && Queue::open(&place.url).map_or_else(is_forked, |_| place.engine == Engine::Postgres)
}

#[test]
#[expect(unsafe_code, reason = "there is no safe fork")]
fn a_forked_process_gets_errors_and_its_parent_goes_on() {
    // In a process of its own, since the child would hold the file locks of other tests.
    if std::env::var_os("TEST_FORKS").is_none() {
        let mut alone = std::process::Command::new(std::env::current_exe().unwrap());
        alone.args(["--exact", &testkit::processes::test_name()]).env("TEST_FORKS", "1");
        let report = tempfile::NamedTempFile::new().unwrap();
        alone
            .stdout(report.reopen().unwrap())
            .stderr(std::process::Stdio::null())
            .status()
            .unwrap();
        let report = std::fs::read_to_string(report).unwrap();
        return assert!(report.contains("ok. 1 passed"), "{report}");
    }
    for engine in engines() {
        let place = Place::new(engine);
        let runtime = start(&place, false);
        // SAFETY: the new process ends without running anything of the test harness.
        let child = unsafe { libc::fork() };
        if child == 0 {
            let code = i32::from(!all_refuse(&runtime, &place));
            drop(runtime);
            // SAFETY: this only ends the process.
            unsafe { libc::_exit(code) };
        }
        let child = Pid::from_raw(child).expect("a child");
        let (_, status) =
            until(|| waitpid(Some(child), WaitOptions::NOHANG).unwrap().ok_or("it hangs".into()));
        assert_eq!(status.exit_status(), Some(0), "{engine:?}");
        wait(runtime.queue().submit(NewTask::command("true"))).unwrap_err();
        let id = wait(runtime.queue().submit(NewTask::command("sh").args(["-c", "true"]))).unwrap();
        assert_eq!(wait(runtime.queue().wait(&id)).unwrap().status, "completed");
    }
}

#[test]
fn a_process_with_a_second_sqlite_is_refused() {
    // The program has its own SQLite, and the linker loads that of the system beside it.
    let place = Place::new(Engine::Sqlite);
    let mut worker = place.command(env!("CARGO_BIN_EXE_leasehold"));
    let worker = worker.arg("worker").env("LD_PRELOAD", "libsqlite3.so.0").output().unwrap();
    let said = String::from_utf8(worker.stderr).unwrap();
    assert!(!worker.status.success() && said.contains("second SQLite, in /"), "{said}");
}

#[test]
fn a_dropped_runtime_stops_and_leaves_its_tasks_to_the_next_one() {
    for engine in engines() {
        let place = Place::new(engine);
        for (is_guarded, status, attempts) in [(false, "queued", 2), (true, "running", 1)] {
            let file = |name| place.dir.path().join(format!("{name}-{is_guarded}"));
            let (began, go) = (file("began"), file("go"));
            let script =
                format!("> {}; until [ -e {} ]; do sleep 0.1; done", began.display(), go.display());
            let runtime = start(&place, is_guarded);
            let task = NewTask::command("sh").args(["-c", &script]);
            let id = wait(runtime.queue().submit(task)).unwrap();
            let task = || wait(Queue::open(&place.url).unwrap().task(&id)).unwrap();
            until(|| check(began.exists(), "the task does not run"));
            drop(runtime);
            assert_eq!(task().status, status, "{engine:?}");

            let runtime = start(&place, is_guarded);
            std::fs::write(go, "").unwrap();
            let ended = wait(runtime.queue().wait(&id)).unwrap();
            assert_eq!(
                (&*ended.status, ended.lease_attempts),
                ("completed", attempts),
                "{engine:?}"
            );
        }
    }
}
