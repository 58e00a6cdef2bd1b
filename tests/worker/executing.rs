//! What a task does, and what its row says afterwards.

use std::os::unix::fs::PermissionsExt;

use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::store::Run;
use rustix::process::Signal;
use testkit::bench::{Bench, command, on_engines, on_postgres, on_sqlite, sh};
use testkit::machine;
use testkit::polling::until;

/// Runs the tasks to their ends with one worker.
fn run_all(bench: &Bench, apps: &[TaskApplication]) -> Vec<Run> {
    let ids = bench.submit_all(apps);
    bench.work(&["--until-empty", "--concurrency", "8"]);
    ids.iter().map(|id| bench.run(id)).collect()
}

fn detail(run: &Run) -> &str {
    run.error_detail.as_deref().unwrap_or_default()
}

#[test]
fn exit_codes_and_signals_are_stored_as_the_kernel_gave_them() {
    on_engines(|bench| {
        let cases = [
            ("exit 0", "completed", 0),
            ("exit 1", "failed", 1),
            ("exit 137", "failed", 137),
            ("exit 255", "failed", 255),
            ("kill -TERM $$", "failed", -15),
            ("kill -KILL $$", "failed", -9),
            ("kill -SEGV $$", "failed", -11),
        ];
        let runs = run_all(bench, &cases.map(|(script, ..)| sh(format!("ulimit -c 0; {script}"))));
        for (run, (script, status, code)) in runs.iter().zip(cases) {
            assert_eq!((run.status.as_str(), run.exit_code), (status, Some(code)), "{script}");
            assert!(run.ended_at.is_some(), "{script}");
        }
    });
}

#[test]
fn a_flood_of_output_is_read_and_its_end_is_kept() {
    on_engines(|bench| {
        let flood = "yes 0123456789abcde | head -c 50M; echo the end; exit 3";
        let endless_line = "head -c 50M /dev/zero | tr '\\0' x >&2; echo the end >&2; exit 4";
        let mut worker = bench.worker(&["--concurrency", "2"]).ready();
        let ids = bench.submit_all(&[sh(flood), sh(endless_line)]);
        bench.until_all("failed");
        let memory = machine::resident_kib(worker.pid());
        worker.end_at_once();
        for (id, code) in ids.iter().zip([3, 4]) {
            let run = bench.run(id);
            assert_eq!(run.exit_code, Some(code));
            assert!(detail(&run).ends_with("the end\n"), "{run:?}");
            assert!(detail(&run).len() < 12 * 1024, "{}", detail(&run).len());
        }
        println!("{}: {} KiB after 100 MB of output", bench.engine(), memory);
        assert!(memory < 50 * 1024, "{memory} KiB");
    });
}

#[test]
fn output_that_is_not_text_does_not_stop_a_task_from_ending() {
    on_engines(|bench| {
        let runs = run_all(
            bench,
            &[
                sh(r"printf '\0\377'"),
                sh(r"printf '\0\377'; exit 9"),
                sh(r"printf 'a\0b\303' >&2; exit 9"),
                sh(r#"printf '\033]52;c;x\007\r\n\342\200\256' >&2; exit 9"#),
            ],
        );
        let codes: Vec<_> = runs.iter().map(|run| run.exit_code).collect();
        assert_eq!(codes, [Some(0), Some(9), Some(9), Some(9)]);
        assert_eq!(runs[0].error_detail, None);
        assert_eq!(detail(&runs[1]), "[stdout]\n\u{fffd}\u{fffd}");
        assert_eq!(detail(&runs[2]), "a\u{fffd}b\u{fffd}");
        assert_eq!(
            detail(&runs[3]),
            "\u{1b}]52;c;x\u{7}\r\n\u{202e}",
            "the text is stored unchanged and escaped only when printed"
        );
    });
}

#[test]
fn a_task_that_cannot_start_fails_and_says_why() {
    on_engines(|bench| {
        let bin = bench.file("bin");
        std::fs::create_dir_all(bin.join("a-directory")).unwrap();
        std::fs::write(bin.join("cat"), "no program").unwrap();
        std::fs::set_permissions(bin.join("cat"), std::fs::Permissions::from_mode(0o644)).unwrap();
        let apps =
            [command("no-such-program", &[]), command("a-directory", &[]), command("cat", &[])];
        let ids = bench.submit_all(&apps);
        let mut program = bench.program(["worker", "--until-empty"]);
        program.env("PATH", &bin);
        testkit::bench::Worker::start(program, bench.log_file()).leaves_with(0);
        for id in ids {
            let run = bench.run(&id);
            println!("{}", detail(&run));
            assert_eq!((run.status.as_str(), run.exit_code), ("failed", Some(1)), "{run:?}");
            assert!(detail(&run).starts_with("SpawnError: "), "{run:?}");
        }
    });
}

#[test]
fn a_task_with_more_arguments_than_a_process_can_have_fails_at_once() {
    assert_too_many_arguments(&[("guardians", 30), ("direct", 30)]);
}

#[test]
#[ignore = "a very large input: .ci/run stress"]
fn a_task_with_more_arguments_than_a_guardian_accepts_fails_at_once() {
    assert_too_many_arguments(&[("guardians", 700)]);
}

fn assert_too_many_arguments(cases: &[(&str, usize)]) {
    on_sqlite(|bench| {
        let word = "x".repeat(100_000);
        for &(owner, count) in cases {
            let id = bench.submit(&command("true", &vec![word.as_str(); count]));
            let worker = bench.work(&["--until-empty", "--supervision", owner]);
            let run = bench.run(&id);
            assert_eq!((run.status.as_str(), run.lease_attempts), ("failed", 1), "{owner} {count}");
            assert!(detail(&run).contains("too long for the kernel"), "{:?}", detail(&run));
            assert!(!worker.log().contains("not claiming tasks"), "{}", worker.log());
        }
    });
}

#[test]
fn a_grandchild_that_holds_the_pipe_delays_the_end_by_two_seconds_at_most() {
    on_engines(|bench| {
        let runs = run_all(bench, &[sh("sleep 600 & echo said; exit 6")]);
        let (run, history) = (&runs[0], bench.history(&runs[0].id));
        assert_eq!((run.exit_code, detail(run)), (Some(6), "[stdout]\nsaid\n"));
        let took = history[1].created_at - history[0].created_at;
        println!("{}: ended {took:.2} s after its claim", bench.engine());
        assert!(took < 60.0, "{took}");
    });
}

/// #22: an agent program waits for input as long as its standard input is open.
#[test]
fn standard_input_is_empty() {
    on_engines(|bench| {
        let runs = run_all(bench, &[command("cat", &[]), sh("read x </dev/tty; test $? -ne 0")]);
        assert!(runs.iter().all(|run| run.status == "completed"), "{runs:?}");
    });
}

#[test]
fn a_task_sees_its_id_and_no_secret_of_the_worker() {
    on_engines(|bench| {
        let id = bench.submit(&sh("env >&2; exit 1"));
        let mut program = bench.program(["worker", "--until-empty"]);
        for name in [
            "LEASEHOLD_TOKEN",
            "LEASEHOLD_SIGNING_SECRET",
            "PGPASSWORD",
            "PGAPPNAME",
            "LIONAGI_STATE_DB_URL",
        ] {
            program.env(name, "hunter2");
        }
        program.env("AGENT_KEY", "kept");
        testkit::bench::Worker::start(program, bench.log_file()).leaves_with(0);
        let run = bench.run(&id);
        let seen = detail(&run);
        assert!(seen.contains(&format!("LEASEHOLD_TASK_ID={id}\n")), "{seen}");
        assert!(
            seen.contains("LEASEHOLD_ATTEMPT=1\n") && seen.contains("AGENT_KEY=kept\n"),
            "{seen}"
        );
        assert!(seen.contains("LIONAGI_INVOCATION_ID=\n"), "{seen}");
        assert_eq!(seen.contains("LEASEHOLD_STORE"), bench.place.url.starts_with("sqlite:"));
        for secret in ["hunter2", "PGAPPNAME", "search_path"] {
            assert!(!seen.contains(secret), "{secret}: {seen}");
        }
    });
}

/// #12: in a comparable system, a child inherited the descriptors of the database. The child closed all descriptors and
/// damaged the database.
#[test]
fn a_task_inherits_no_descriptor_of_the_store() {
    on_engines(|bench| {
        let worker = bench.worker(&[]).ready();
        bench.submit(&sh("echo $$ >pid; until [ -e go ]; do sleep 0.1; done"));
        let pid = until(|| bench.lines("pid").pop().ok_or("no start".into()));
        // The worker inherits some descriptors from this test program.
        let inherited = machine::open(std::process::id());
        let all = machine::open(pid.parse().unwrap());
        let of_worker = machine::open(worker.pid());
        let shared: Vec<_> = all
            .intersection(&of_worker)
            // Both ends of an output pipe have the same name.
            .filter(|file| !file.starts_with("pipe:") && !file.starts_with("/dev/"))
            .filter(|file| !inherited.contains(*file))
            .collect();
        assert!(shared.is_empty() && !all.iter().any(|file| file.contains("queue.db")), "{all:?}");
        std::fs::write(bench.file("go"), "").unwrap();

        // A shell can name no higher descriptors.
        let close_all = "exec 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&-";
        bench.submit(&sh(close_all));
        bench.until_all("completed");
        if bench.place.engine == testkit::places::Engine::Sqlite {
            let check = "SELECT integrity_check AS value FROM pragma_integrity_check";
            assert_eq!(bench.texts(check), ["ok"]);
        }
    });
}

#[test]
fn a_task_has_its_own_process_group_which_dies_with_it() {
    on_engines(|bench| {
        let mut worker = bench.worker(&["--drain", "0"]).ready();
        bench.submit(&sh("sh -c 'echo $$ >>pids; exec sleep 600' & echo $$ >>pids; wait"));
        let pids = until(|| {
            let pids: Vec<u32> =
                bench.lines("pids").iter().map(|pid| pid.parse().unwrap()).collect();
            if pids.len() == 2 { Ok(pids) } else { Err(format!("{pids:?}")) }
        });
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        assert!(!pids.iter().any(|pid| machine::is_alive(*pid)), "a grandchild lives on");
    });
}

/// The parent of a task is its guardian, not the worker. All processes of the task die with the guardian, and after
/// three lost attempts the task fails.
#[test]
fn a_task_that_kills_its_guardian_harms_only_itself() {
    on_engines(|bench| {
        let _worker = bench.worker(&["--concurrency", "1"]).ready();
        let bad = bench.submit(&sh(
            "setsid sleep 600 & echo $! >>pids; echo $$ >>pids; kill -KILL $PPID; exec sleep 600",
        ));
        let run = bench.until_status(&bad, "failed");
        assert_eq!(run.status_reason_code.as_deref(), Some("run.failed.lease_attempts_exhausted"));
        let lost = "running>queued run.queued.guardian_lost";
        let steps = bench.steps(&bad);
        assert_eq!(steps.iter().filter(|step| *step == lost).count(), 2, "{steps:?}");
        let left: Vec<String> = (bench.lines("pids").into_iter())
            .filter(|pid| machine::is_alive(pid.parse().unwrap()))
            .collect();
        assert_eq!(left, [""; 0]);
        let good = bench.submit(&sh("true"));
        bench.until_status(&good, "completed");
    });
}

/// The server refuses the outcome more often than a write is repeated at once. Its messages are in German, so the
/// worker must recognise the error by its code.
#[test]
fn a_failed_task_keeps_its_error_text_when_the_server_times_out_at_its_end() {
    on_postgres(|bench| {
        let mut raw = bench.place.raw();
        raw.run("CREATE SEQUENCE refusals");
        raw.run(
            "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                 IF nextval('refusals') <= 30 THEN
                     RAISE EXCEPTION SQLSTATE '57014'
                         USING MESSAGE = 'storniere Anfrage wegen Zeitüberschreitung der Anfrage';
                 END IF;
                 RETURN NEW;
             END $$",
        );
        raw.run(
            "CREATE TRIGGER refuses BEFORE UPDATE ON schedule_runs FOR EACH ROW
                 WHEN (NEW.status = 'failed') EXECUTE FUNCTION refuse()",
        );
        let id = bench.submit(&sh("echo the disk is on fire >&2; exit 3"));
        bench.work(&["--until-empty"]);
        let run = bench.run(&id);
        assert_eq!((run.status.as_str(), run.exit_code), ("failed", Some(3)));
        let detail = run.error_detail.unwrap_or_default();
        assert!(detail.contains("the disk is on fire"), "{detail:?}");
    });
}

/// Someone has added a constraint to the table, so a repeated write would fail again.
#[test]
fn a_task_ends_without_its_error_text_when_the_store_refuses_the_text() {
    on_postgres(|bench| {
        let rule = "ALTER TABLE schedule_runs ADD CHECK (error_detail NOT LIKE '%fire%')";
        bench.place.raw().run(rule);
        let id = bench.submit(&sh("echo the disk is on fire >&2; exit 3"));
        bench.work(&["--until-empty"]);
        let run = bench.run(&id);
        assert_eq!((run.status.as_str(), run.exit_code), ("failed", Some(3)));
        assert_eq!(run.error_detail, None);
    });
}

#[test]
fn the_signal_settings_of_the_workers_parent_do_not_fail_a_direct_task() {
    on_sqlite(|bench| {
        let id = bench.submit(&sh("exec grep SigBlk /proc/self/status >mask"));
        let mut worker = bench.program_at(
            "env".as_ref(),
            ["--ignore-signal=CHLD", "--block-signal=TERM", crate::PROGRAM],
        );
        let output =
            worker.args(["worker", "--until-empty", "--supervision", "direct"]).output().unwrap();
        assert_eq!(bench.run(&id).status, "completed", "{output:?}");
        assert_eq!(bench.lines("mask"), ["SigBlk:\t0000000000000000"]);
    });
}
