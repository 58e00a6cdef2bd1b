//! Guardians that serve one short task after another.

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;

use rustix::process::Signal;
use testkit::bench::{Bench, on_sqlite};
use testkit::machine;
use testkit::polling::{check, until};
use testkit::processes::unhurried;

use crate::worker::background::{JOB, assert_completes, kill_and_wait, until_started};
use crate::worker::support::{paths_below, printed, until_logged};

/// Everything that a task inherits, apart from the variables that identify it.
const INHERITED: &str = r#"umask; pwd; ls /proc/self/fd; ls -A "$LEASEHOLD_TASK_DIR"; env | grep -v '^LEASEHOLD_' | sort
cat - /proc/self/limits /proc/self/oom_score_adj /proc/self/coredump_filter | grep -v 'file locks'; nice; ionice
grep -E '^(Sig[PBI]|ShdPnd|NoNewPrivs|Cpus_allowed:)' /proc/self/status"#;

/// Queues a script that first notes its guardian.
fn submit(bench: &Bench, options: &[&str], script: &str) -> String {
    bench.submit_script(options, &format!("echo $PPID >> guardians; {script}"))
}

/// The guardians of the last tasks, the oldest first.
fn last_guardians<const N: usize>(bench: &Bench) -> [u32; N] {
    let all = bench.lines("guardians");
    std::array::from_fn(|place| all[all.len() - N + place].parse().unwrap())
}

fn run_all(bench: &Bench) {
    bench.work(&["--until-empty", "-j", "1"]);
}

fn files_of(bench: &Bench, id: &str) -> Vec<PathBuf> {
    let is_of_task = |path: &PathBuf| path.to_string_lossy().contains(id);
    paths_below(&bench.file("")).into_iter().filter(is_of_task).collect()
}

/// What a task inherits from a guardian of its own.
fn inherited_at_first(bench: &Bench) -> String {
    let id = submit(bench, &[], INHERITED);
    run_all(bench);
    printed(bench, &["log", &id])
}

#[test]
fn nothing_of_a_task_reaches_the_next_one_of_its_guardian() {
    unhurried(|| {
        on_sqlite(|bench| {
            let expected = inherited_at_first(bench);
            assert!(expected.contains("Max open files"), "{expected}");
            std::fs::write(bench.file("input"), "unread input").unwrap();
            let options = ["--env", "SECRET=1", "--nofile", "64", "--cpu", "9", "--stdin", "input"];
            let script = r#"umask 0777; trap '' TERM; exec 7</dev/null; : > "$LEASEHOLD_TASK_DIR/file"; cd /
            kill -s USR1 $PPID; echo 500 > /proc/self/oom_score_adj"#;
            submit(bench, &[], "true");
            let first = submit(bench, &options, script);
            let next = submit(bench, &[], INHERITED);
            run_all(bench);
            assert_eq!(bench.run(&first).status, "completed");
            assert_eq!(printed(bench, &["log", &next]), expected);
            let [before, first, next] = last_guardians(bench);
            assert!(before == first && first == next, "no guardian was reused");
        });
    });
}

#[test]
fn a_guardian_that_its_task_has_changed_starts_no_other() {
    unhurried(|| {
        on_sqlite(|bench| {
            let expected = inherited_at_first(bench);
            for change in [
                "renice -n 19 -p $PPID",
                "ionice -c 3 -p $PPID",
                "chrt --batch -p 0 $PPID",
                "prlimit --pid $PPID --nofile=99",
                "echo 500 > /proc/$PPID/oom_score_adj",
                "echo 1 > /proc/$PPID/coredump_filter",
                "setsid sleep 600 > /dev/null 2>&1 &",
            ] {
                submit(bench, &[], "true");
                let changing = submit(bench, &[], change);
                let next = submit(bench, &[], INHERITED);
                run_all(bench);
                assert_eq!(bench.run(&changing).status, "completed", "{change}");
                assert_eq!(printed(bench, &["log", &next]), expected, "{change}");
                let [before, changed, next] = last_guardians(bench);
                assert_ne!(changed, next, "{change}");
                assert!(before == changed, "no guardian was reused");
            }
        });
    });
}

#[test]
fn a_task_has_only_its_own_usage_and_locks() {
    unhurried(|| {
        on_sqlite(|bench| {
            let memory = |id: &str| -> u64 {
                let sql = format!(
                    "SELECT max_rss_kib || '' AS value FROM leasehold_attempts WHERE task_id = '{id}'"
                );
                bench.texts(&sql)[0].parse().unwrap()
            };
            let large = submit(
                bench,
                &["--needs", "gpu-exclusive"],
                "dd if=/dev/zero of=/dev/null bs=128M count=1",
            );
            let small = submit(bench, &[], "ls -l /proc/$PPID/fd");
            bench.work(&["--until-empty", "-j", "1", "--advertise", "gpu-exclusive"]);
            assert!(memory(&large) > 128 << 10 && memory(&small) < 128 << 10);
            let open = printed(bench, &["log", &small]);
            assert!(open.contains(&small), "{open}");
            assert!(!open.contains(&large) && !open.contains("gpu-exclusive"), "{open}");
            let [large, small] = last_guardians(bench);
            assert!(large == small, "no guardian was reused");
        });
    });
}

#[test]
fn a_long_task_after_a_short_one_outlives_its_worker() {
    unhurried(|| {
        let bench = &Bench::new(testkit::places::Engine::Sqlite);
        submit(bench, &[], "true");
        let id = submit(bench, &[], JOB);
        let worker = bench.worker(&["-j", "1"]);
        until_started(bench, 1);
        worker.kill();
        let heir = bench.worker(&[]);
        until_logged(&heir, "adopted");
        let names = ["token", "guard.sock", "out.log", "err.log", "order"];
        let files = files_of(bench, &id);
        assert!(
            names.iter().all(|name| files.iter().any(|file| file.ends_with(name))),
            "{files:?}"
        );
        assert_completes(bench, &id, 1);
        assert!(!heir.log().contains("is missing"), "{}", heir.log());
        let [short, long] = last_guardians(bench);
        assert!(short == long, "no guardian was reused");
    });
}

#[test]
fn a_task_that_kills_its_reused_guardian_counts_as_begun() {
    unhurried(|| {
        on_sqlite(|bench| {
            let script = "[ $LEASEHOLD_ATTEMPT = 2 ] || { sleep 600 & echo $! > left; kill -9 $PPID; wait; }";
            submit(bench, &[], "true");
            let id = submit(bench, &[], script);
            run_all(bench);
            let reasons: Vec<_> =
                bench.history(&id).into_iter().map(|entry| entry.reason_code).collect();
            assert!(reasons.iter().any(|code| code.contains("guardian")), "{reasons:?}");
            assert_eq!(bench.run(&id).status, "completed");
            assert!(!machine::is_alive(bench.lines("left")[0].parse().unwrap()));
            let [short, killed, _] = last_guardians(bench);
            assert!(short == killed, "no guardian was reused");
        });
    });
}

#[test]
fn a_reused_guardian_reports_a_program_that_cannot_be_executed() {
    on_sqlite(|bench| {
        let program = bench.file("broken");
        std::fs::write(&program, "#!/no/such/interpreter\n").unwrap();
        std::fs::set_permissions(&program, PermissionsExt::from_mode(0o755)).unwrap();
        let program = program.to_str().unwrap();
        let words = ["submit", "command", "--allow-command", program, "--", program];
        let submit_both = |_| (submit(bench, &[], "true"), printed(bench, &words));
        let ids: Vec<_> = (0..5).map(submit_both).collect();
        bench.work(&["--until-empty", "-j", "1", "--allow-command", &format!("sh,{program}")]);
        for (short, broken) in ids {
            assert_eq!(bench.run(&short).status, "completed");
            let detail = bench.run(broken.trim()).error_detail.unwrap();
            assert!(detail.contains("interpreter"), "{detail}");
        }
    });
}

#[test]
fn an_idle_guardian_exits() {
    on_sqlite(|bench| {
        let _worker = bench.worker(&["-j", "1"]);
        bench.until_status(&submit(bench, &[], "true"), "completed");
        let [idle] = last_guardians(bench);
        until(|| check(!machine::is_alive(idle), "the guardian still waits"));
    });
}

#[test]
fn the_death_of_an_idle_guardian_costs_no_attempt() {
    unhurried(|| {
        on_sqlite(|bench| {
            let _worker = bench.worker(&["-j", "1"]);
            let run =
                || bench.until_status(&submit(bench, &[], "true"), "completed").lease_attempts;
            run();
            let [idle] = last_guardians(bench);
            assert!(machine::is_alive(idle), "no guardian has stayed");
            kill_and_wait(idle);
            assert_eq!(run(), 1);
        });
    });
}

#[test]
fn a_signal_to_an_idle_guardian_does_not_stop_its_next_task() {
    unhurried(|| {
        on_sqlite(|bench| {
            let _worker = bench.worker(&["-j", "1"]);
            let run =
                || bench.until_status(&submit(bench, &[], "true"), "completed").lease_attempts;
            run();
            let [idle] = last_guardians(bench);
            assert!(machine::is_alive(idle), "no guardian has stayed");
            machine::signal(idle, Signal::TERM);
            assert_eq!(run(), 1);
            assert!(last_guardians(bench) == [idle, idle], "no guardian was reused");
        });
    });
}

#[test]
fn a_silent_task_of_a_reused_guardian_can_park_itself() {
    unhurried(|| {
        on_sqlite(|bench| {
            let wish = r#"echo '{"until": 0}' > "$LEASEHOLD_TASK_DIR/leasehold-park.json""#;
            submit(bench, &[], "true");
            let id = submit(bench, &[], &format!("[ $LEASEHOLD_ATTEMPT = 2 ] || {wish}"));
            run_all(bench);
            assert_eq!(bench.run(&id).lease_attempts, 2);
            let [short, parked, _] = last_guardians(bench);
            assert!(short == parked, "no guardian was reused");
        });
    });
}

#[test]
fn of_a_task_without_output_only_the_exit_record_is_kept() {
    on_sqlite(|bench| {
        let silent =
            ["true", "true", "sleep 0.2", "exit 3"].map(|script| submit(bench, &[], script));
        let talking = [(); 2].map(|()| submit(bench, &[], "echo out"));
        run_all(bench);
        for id in &silent {
            let files = files_of(bench, id);
            assert!(
                files.len() <= 2 && files.iter().any(|file| file.ends_with("exit.json")),
                "{files:?}"
            );
        }
        for (id, expected) in
            silent.iter().map(|id| (id, "")).chain(talking.iter().map(|id| (id, "out\n")))
        {
            let output = bench.program(["log", id]).output().unwrap();
            let said = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.success() && !said.contains("missing"), "{said}");
            assert_eq!(output.stdout, expected.as_bytes());
        }
        let report = bench.program(["doctor"]).output().unwrap().stdout;
        assert!(!String::from_utf8_lossy(&report).contains("is missing"));
    });
}

#[test]
fn silent_tasks_share_the_files_of_an_attempt_and_no_directory_of_their_own() {
    unhurried(|| {
        on_sqlite(|bench| {
            let note = r#"stat -c '%i %a' "$LEASEHOLD_TASK_DIR" >> directories
            stat -Lc '%i %w' $(ls -l /proc/$PPID/fd | grep -o '/.*guard.lock') >> lock-files"#;
            let ids = [(); 8].map(|()| submit(bench, &[], note));
            let changing = submit(bench, &[], r#"chmod 755 "$LEASEHOLD_TASK_DIR""#);
            let writing = submit(bench, &[], r#"echo 1 > "$LEASEHOLD_TASK_DIR/checkpoint""#);
            run_all(bench);
            let distinct =
                |name, skipped| BTreeSet::from_iter(bench.lines(name).split_off(skipped)).len();
            // The first task has a new guardian. An attempt may begin before the one before it is put away.
            assert_eq!(distinct("directories", 1), ids.len() - 1);
            assert!(distinct("lock-files", 1) < ids.len() - 1);
            for id in ids.iter().chain([&changing]) {
                let files = files_of(bench, id);
                assert!(
                    files.iter().all(|file| file.to_string_lossy().contains("/kept/")),
                    "{files:?}"
                );
                let record = files.iter().find(|file| file.ends_with("exit.json")).unwrap();
                let mode = record.parent().unwrap().metadata().unwrap().permissions().mode();
                assert_eq!(mode & 0o777, 0o700);
            }
            let is_checkpoint = |file: &PathBuf| file.ends_with(format!("{writing}/checkpoint"));
            assert!(files_of(bench, &writing).iter().any(is_checkpoint));
        });
    });
}
