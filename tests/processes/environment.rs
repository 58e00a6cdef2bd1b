//! What a task finds: variables, descriptors, a process group, a temporary file.

use std::process::Command;

use leasehold::internal::process::direct::Running;
use leasehold::internal::process::{SpawnFault, TempFile};

use super::support::*;

#[test]
fn a_task_gets_its_identity_and_no_secret_of_the_worker() {
    let wrap = |exe: &std::path::Path| {
        let mut process = Command::new(exe);
        process
            .env("LEASEHOLD_STORE", "s")
            .env("LEASEHOLD_HTTP_TOKEN", "s")
            .env("LEASEHOLD_X_SECRET_Y", "s");
        process
            .env("PGPASSWORD", "s")
            .env("PGHOST", "s")
            .env("Lionagi_State_DB_url", "s")
            .env("AGENT_KEY", "kept");
        process.env("LEASEHOLD_ATTEMPT", "99");
        process
    };
    alone_by(wrap, || {
        assert_eq!(std::env::var("PGHOST").unwrap(), "s");
        let mut command = sh("env | grep -E '^(LEASEHOLD|LIONAGI|PG|AGENT_KEY|EXTRA|PATH)|=s$'");
        command.env = vec![("EXTRA".into(), "more".into())];
        let detail = run(&command).detail();
        let lines: Vec<&str> = detail.lines().collect();
        for line in [
            "LEASEHOLD_TASK_ID=run-1",
            "LEASEHOLD_ATTEMPT=7",
            "LIONAGI_INVOCATION_ID=0123456789ab",
            "AGENT_KEY=kept",
            "EXTRA=more",
        ] {
            assert!(lines.contains(&line), "{line} in {lines:#?}");
        }
        assert!(lines.iter().all(|line| !line.ends_with("=s")), "{lines:#?}");
        assert!(lines.iter().any(|line| line.starts_with("PATH=")), "{lines:#?}");
    });
}

#[test]
fn standard_input_is_dev_null() {
    assert_eq!(
        run(&sh("readlink /proc/self/fd/0; cat; read x; exit $?")).detail(),
        "[stdout]\n/dev/null\n"
    );
}

#[test]
fn a_task_has_only_three_descriptors() {
    // A documented limit: descriptors that this process inherited without close-on-exec are passed on.
    let passed_on = |fd: &str| {
        let info = std::fs::read_to_string(format!("/proc/self/fdinfo/{fd}")).unwrap_or_default();
        let flags = info.lines().find_map(|line| line.strip_prefix("flags:\t"));
        flags.is_some_and(|flags| u32::from_str_radix(flags, 8).unwrap() & 0o2_000_000 == 0)
    };
    let _open = std::fs::File::open("/dev/null").unwrap();
    local(async {
        let mut others = Vec::new();
        for _ in 0..5 {
            others.push(Running::spawn(&sh("exec sleep 99"), Vec::new()).unwrap());
        }
        let mut running = Running::spawn(
            &sh("for fd in /proc/$$/fd/*; do [ -e $fd ] && echo ${fd##*/}; done"),
            Vec::new(),
        )
        .unwrap();
        let ending = running.wait().await;
        let seen = std::str::from_utf8(ending.stdout.bytes()).unwrap();
        let leaked: Vec<&str> = seen.lines().filter(|fd| !passed_on(fd)).collect();
        assert_eq!(leaked, Vec::<&str>::new(), "{seen}");
        assert!(seen.starts_with("0\n1\n"), "{seen}");
    });
}

#[test]
fn a_task_leads_its_own_process_group() {
    local(async {
        let mut running = Running::spawn(&sh("exec sleep 99"), Vec::new()).unwrap();
        let (_, parent, group) = stat(pid(&running)).unwrap();
        assert_eq!(group, pid(&running));
        assert_eq!(parent, i32::try_from(std::process::id()).unwrap());
        running.stopper().kill();
        running.wait().await;
    });
}

#[test]
fn a_task_starts_with_no_blocked_signal_and_the_default_sigpipe() {
    let detail = run(&sh("grep -E '^Sig(Blk|Ign)' /proc/self/status")).detail();
    assert!(detail.contains("SigBlk:\t0000000000000000"), "{detail}");
    let ignored = detail.lines().find_map(|line| line.strip_prefix("SigIgn:\t")).unwrap();
    assert_eq!(u64::from_str_radix(ignored, 16).unwrap() & 1 << 12, 0, "SIGPIPE is not ignored");
}

#[test]
fn arguments_are_never_interpreted_by_a_shell() {
    let mut command = command(["printf", "%s\\n", "$HOME `id`; exit", "--", "", "-n"]);
    command.argv.push(std::os::unix::ffi::OsStringExt::from_vec(vec![0xff, b'\n']));
    assert_eq!(run(&command).stdout.bytes(), b"$HOME `id`; exit\n--\n\n-n\n\xff\n\n");
}

#[test]
fn a_task_runs_in_the_given_directory() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().canonicalize().unwrap();
    let mut command = command(["pwd"]);
    command.cwd = Some(path.clone());
    assert_eq!(run(&command).detail(), format!("[stdout]\n{}\n", path.display()));
}

#[test]
fn a_program_is_looked_up_in_the_path_of_its_task() {
    let directory = tempfile::tempdir().unwrap();
    let bin = directory.path().join("bin");
    let decoy = directory.path().join("decoy");
    std::fs::create_dir_all(decoy.join("tool")).unwrap();
    std::fs::create_dir(&bin).unwrap();
    write_script(&bin, "tool", "#!/bin/sh\necho \"$0\"\n", 0o755);
    write_script(directory.path(), "here", "#!/bin/sh\necho here\n", 0o755);

    let mut by_path = command(["tool"]);
    by_path.env = vec![(
        "PATH".into(),
        format!("/nowhere:{}:{}:/bin", decoy.display(), bin.display()).into(),
    )];
    assert_eq!(run(&by_path).detail(), format!("[stdout]\n{}\n", bin.join("tool").display()));

    by_path.env = vec![("PATH".into(), "bin".into())];
    by_path.cwd = Some(directory.path().into());
    assert_eq!(run(&by_path).detail(), "[stdout]\nbin/tool\n");

    let mut relative = command(["./here"]);
    relative.cwd = Some(directory.path().into());
    assert_eq!(run(&relative).detail(), "[stdout]\nhere\n");
    relative.argv = vec!["here".into()];
    relative.env = vec![("PATH".into(), "/bin:".into())];
    assert_eq!(run(&relative).detail(), "[stdout]\nhere\n");
}

#[test]
fn the_temporary_file_is_private_and_always_removed() {
    let directory = tempfile::tempdir().unwrap();
    let wrap = |exe: &std::path::Path| {
        let mut process = Command::new(exe);
        process.env("TMPDIR", directory.path());
        process
    };
    alone_by(wrap, || {
        let names = || {
            std::fs::read_dir(std::env::temp_dir()).unwrap().map(|entry| entry.unwrap().file_name())
        };
        let left =
            || names().filter(|name| name.to_string_lossy().starts_with("leasehold-")).count();
        let contents = b"prompt: \"a \0 b\"\n".to_vec();
        let mut command =
            command(["sh", "-c", "stat -c %a:%n \"$1\"; cat \"$1\"; exit 1", "sh", "{TMP}"]);
        command.temp_file = Some(TempFile { argv_index: 4, contents: contents.clone() });
        let ending = run(&command);
        let (first, rest) = ending
            .stdout
            .bytes()
            .split_at(ending.stdout.bytes().iter().position(|b| *b == b'\n').unwrap());
        let first = std::str::from_utf8(first).unwrap();
        assert_eq!(&rest[1..], contents);
        let name =
            first.strip_prefix(&format!("600:{}/leasehold-", std::env::temp_dir().display()));
        assert!(name.is_some_and(|name| name.ends_with(".yaml")), "{first}");
        assert_eq!(left(), 0);

        command.argv[0] = "/nowhere/program".into();
        let error = leasehold::internal::process::direct::run_to_end(&command).unwrap_err();
        assert_eq!(fault_name(&error), "ProgramMissing");
        assert_eq!(left(), 0, "after a failed start");

        command.argv = vec!["sleep".into(), "99".into(), "{TMP}".into()];
        command.temp_file = Some(TempFile { argv_index: 3, contents: contents.clone() });
        let error = leasehold::internal::process::direct::run_to_end(&command).unwrap_err();
        assert_eq!(*error.fault(), SpawnFault::NoPlaceholder { index: 3, len: 3 });

        command.argv = vec!["sh".into(), "-c".into(), "exec sleep 99".into(), "{TMP}".into()];
        local(async {
            for stop in ["kill", "terminate", "drop"] {
                let mut running = Running::spawn(&command, Vec::new()).unwrap();
                assert_eq!(left(), 1);
                match stop {
                    "kill" => assert!(running.stopper().kill()),
                    "terminate" => assert!(running.stopper().terminate(DEADLINE)),
                    _ => {
                        drop(running);
                        until_async(|| check(left() == 0, "the file still exists")).await;
                        continue;
                    }
                }
                running.wait().await;
                assert_eq!(left(), 0, "after {stop}");
            }
        });
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let _running = runtime.block_on(async { Running::spawn(&command, Vec::new()).unwrap() });
        assert_eq!(left(), 1);
        drop(runtime);
        assert_eq!(left(), 0, "after the runtime was dropped");
    });
}
