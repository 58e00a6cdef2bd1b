//! What a task finds when it starts, and the memory that its guardian needs.

use std::os::fd::AsRawFd;
use std::time::{Duration, Instant};

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::domain::settings::TaskLimits;
use leasehold::internal::guardian::LogStream;
use leasehold::internal::process::End;
use testkit::polling::{check, until_async};

use super::support::*;

#[test]
fn a_guardian_needs_less_than_a_megabyte_of_its_own() {
    local(async {
        // Several guardians share the pages of the program, as on a real machine.
        let places: Vec<Place> = (0..6).map(|_| place()).collect();
        let script = "head -c 3000000 /dev/zero; touch $D/ready; exec sleep 300";
        let mut guardians = Vec::new();
        for place in &places {
            let mut spec = sh(place, script);
            // Large settings, input and output must not stay in the memory of the guardian.
            spec.command.env.push(("LONG".into(), "x".repeat(100_000).into()));
            spec.command.stdin = Some(vec![b'x'; 5_000_000]);
            guardians.push(start(place, &spec).await);
            written(&place.file("ready")).await;
        }
        let pid = guardian_pid(&guardians[0]);
        let logged = || std::fs::metadata(places[0].dir.path().join("out.log")).unwrap().len();
        until_async(|| check(logged() == 3_000_000, "the guardian is still copying output")).await;
        let private = memory_kib(pid, &PRIVATE);
        let program = program_kib(pid);
        println!(
            "private memory of a guardian: {private} KiB, {program} KiB of them from the program file"
        );
        for field in ["Private_Dirty", "Private_Clean", "Rss", "Pss"] {
            println!("  {field}: {} KiB", memory_kib(pid, &[field]));
        }
        for mut guardian in guardians {
            guardian.stop(Duration::ZERO, EndedBy::Stop).unwrap();
            guardian.exited().await;
        }
        // Memory that the guardian itself allocates.
        assert!(
            private - program < 300,
            "{private} KiB, {program} KiB of them from the program file"
        );
        // The loader writes addresses into the program's data. A debug build has many more of them.
        let most = if crate::is_release_build() { 1024 } else { 3 * 1024 };
        assert!(private < most, "{private} KiB");
    });
}

/// The private pages of a process that come from its program file, in KiB.
fn program_kib(pid: i32) -> u64 {
    let program = std::fs::read_link(format!("/proc/{pid}/exe")).unwrap();
    let maps = std::fs::read_to_string(format!("/proc/{pid}/smaps")).unwrap();
    let (mut is_program, mut sum) = (false, 0);
    for line in maps.lines() {
        let (name, value) = line.split_once(' ').unwrap();
        if !name.ends_with(':') {
            is_program = line.ends_with(program.to_str().unwrap());
        } else if is_program && name.starts_with("Private_") {
            sum += value.trim().trim_end_matches(" kB").parse::<u64>().unwrap();
        }
    }
    sum
}

#[test]
fn a_task_inherits_only_three_descriptors() {
    alone(|| {
        // Without close-on-exec, every child of this process inherits this descriptor.
        let leak = std::fs::File::open("/dev/null").unwrap();
        rustix::io::fcntl_setfd(&leak, rustix::io::FdFlags::empty()).unwrap();
        assert!(leak.as_raw_fd() > 2);
        local(async {
            let place = place();
            let mut spec =
                sh(&place, "for fd in /proc/$$/fd/*; do echo ${fd##*/} $(readlink $fd); done");
            let lock = std::fs::File::create(place.file("lock")).unwrap();
            spec.locks.push(lock.into());
            let mut guardian = start(&place, &spec).await;
            let record = record(guardian.exited().await);
            let seen = text(record.stdout.tail.bytes());
            // The shell needs a fourth descriptor to read the list.
            let numbers: Vec<&str> =
                seen.lines().filter_map(|line| line.split_once(' ')).map(|(fd, _)| fd).collect();
            assert!(numbers.starts_with(&["0", "1", "2"]) && numbers.len() <= 4, "{seen}");
            assert!(!seen.contains("lock") && !seen.contains("socket"), "{seen}");
            assert!(seen.starts_with("0 /dev/null\n1 pipe:"), "{seen}");
        });
    });
}

#[test]
fn a_guardian_inherits_no_descriptor_or_variable_of_its_worker() {
    alone(|| {
        let leak = std::fs::File::open("/proc/self/status").unwrap();
        rustix::io::fcntl_setfd(&leak, rustix::io::FdFlags::empty()).unwrap();
        local(async {
            let place = place();
            let mut guardian = start(&place, &sh(&place, "exec sleep 300")).await;
            let pid = guardian_pid(&guardian);
            let open: Vec<String> = std::fs::read_dir(format!("/proc/{pid}/fd"))
                .unwrap()
                .map(|fd| std::fs::read_link(fd.unwrap().path()).unwrap().display().to_string())
                .collect();
            assert!(!open.iter().any(|link| link.contains("status")), "{open:?}");
            let nulls = open.iter().filter(|link| *link == "/dev/null").count();
            assert_eq!(nulls, 3, "{open:?}");
            let environ = std::fs::read(format!("/proc/{pid}/environ")).unwrap();
            let unexpected = environ
                .split(|byte| *byte == 0)
                .find(|entry| !entry.is_empty() && !entry.starts_with(b"LD_"));
            assert_eq!(unexpected.map(text), None);
            let command_line = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap();
            assert_eq!(command_line, b"leasehold\0__guardian\0");
            assert_eq!(std::fs::read_link(format!("/proc/{pid}/cwd")).unwrap().as_os_str(), "/");
            guardian.stop(Duration::ZERO, EndedBy::Stop).unwrap();
            guardian.exited().await;
        });
    });
}

#[test]
fn signals_are_default_and_unblocked_under_nohup() {
    alone_by(by(&["nohup"]), || {
        local(async {
            let place = place();
            let record =
                run(&place, "grep ^Sig /proc/self/status; ps -o sid=,pgid= -p $$; echo $$").await;
            let seen = text(record.stdout.tail.bytes());
            for line in ["SigBlk:\t0000000000000000", "SigIgn:\t0000000000000000"] {
                assert!(seen.contains(line), "{seen}");
            }
            let mut last = seen.lines().rev();
            let pid = last.next().unwrap().trim();
            let ids: Vec<&str> = last.next().unwrap().split_ascii_whitespace().collect();
            assert_eq!(ids, [pid, pid], "the task leads its own session and group");
        });
    });
}

#[test]
fn a_task_gets_exactly_the_given_environment() {
    local(async {
        let place = place();
        let mut spec = sh(&place, "env");
        spec.inherited = [
            ("PATH", "/bin:/usr/bin"),
            ("KEEP", "1"),
            ("LEASEHOLD_STORE", "secret"),
            ("LEASEHOLD_TOKEN", "secret"),
            ("PGPASSWORD", "secret"),
        ]
        .map(|(name, value)| (name.into(), value.into()))
        .into();
        spec.command.env.push(("ADDED".into(), "2".into()));
        let mut guardian = start(&place, &spec).await;
        let record = record(guardian.exited().await);
        let mut names: Vec<String> = text(record.stdout.tail.bytes())
            .lines()
            .filter_map(|line| Some(line.split_once('=')?.0.to_owned()))
            .filter(|name| !["PWD", "SHLVL", "_", "OLDPWD"].contains(&name.as_str()))
            .collect();
        names.sort();
        let expected = [
            "ADDED",
            "D",
            "KEEP",
            "LEASEHOLD_ATTEMPT",
            "LEASEHOLD_TASK_ID",
            "LEASEHOLD_TASK_MARK",
            "LIONAGI_INVOCATION_ID",
            "PATH",
        ];
        assert_eq!(names, expected);
        let token = std::fs::read_to_string(place.dir.path().join("token")).unwrap();
        assert!(!text(record.stdout.tail.bytes()).contains(&token));
    });
}

#[test]
fn a_task_runs_in_the_given_directory_or_in_that_of_its_worker() {
    local(async {
        let place = place();
        let mut spec = sh(&place, "pwd");
        let record_of = async |spec| record(start(&place, spec).await.exited().await);
        spec.command.cwd = Some(place.slot.path().into());
        let seen = text(record_of(&spec).await.stdout.tail.bytes());
        assert_eq!(seen.trim_end(), place.slot.path().canonicalize().unwrap().to_str().unwrap());
        let other = super::support::place();
        let mut spec = sh(&other, "pwd");
        spec.command.cwd = None;
        let mut guardian = start(&other, &spec).await;
        let seen = text(record(guardian.exited().await).stdout.tail.bytes());
        assert_eq!(seen.trim_end(), std::env::current_dir().unwrap().to_str().unwrap());
    });
}

#[test]
fn the_temporary_file_of_a_task_is_removed_with_it() {
    local(async {
        let place = place();
        let mut command = command(["/bin/sh", "-c", "cat \"$1\"; echo \"$1\"", "sh", ""]);
        command.temp_file = Some(leasehold::internal::process::TempFile {
            argv_index: 4,
            contents: b"flow\n".to_vec(),
        });
        let mut guardian = start(&place, &spec(command)).await;
        let record = record(guardian.exited().await);
        let seen = text(record.stdout.tail.bytes());
        let path = seen.strip_prefix("flow\n").unwrap().trim_end();
        assert!(path.starts_with(place.dir.path().to_str().unwrap()), "{path}");
        assert!(!std::path::Path::new(path).exists());
    });
}

#[test]
fn stdin_holds_the_given_input_and_then_ends() {
    local(async {
        for size in [0, 1, 100_000, 5_000_000] {
            let place = place();
            let mut spec = sh(&place, "md5sum; head -c 1 | wc -c");
            let bytes: Vec<u8> = (0..size).map(|at| (at % 251) as u8).collect();
            spec.command.stdin = Some(bytes.clone());
            let mut guardian = start(&place, &spec).await;
            let seen = record(guardian.exited().await).stdout.tail;
            std::fs::write(place.file("expected"), &bytes).unwrap();
            let sum = std::process::Command::new("md5sum").arg(place.file("expected")).output();
            let sum = text(&sum.unwrap().stdout);
            let seen = text(seen.bytes());
            assert_eq!(seen[..32], sum[..32], "{size}");
            assert!(seen.ends_with("0\n"), "{seen}");
        }
    });
}

#[test]
fn a_task_that_never_reads_its_stdin_ends_normally() {
    local(async {
        for script in ["exit 3", "exec <&-; exit 3", "read x; exit 3"] {
            let place = place();
            let mut spec = sh(&place, script);
            // `read` takes a line byte by byte.
            spec.command.stdin = Some(b"x\n".repeat(2_500_000));
            let begin = Instant::now();
            let mut guardian = start(&place, &spec).await;
            assert_eq!(record(guardian.exited().await).end, End::Exited(3));
            assert!(begin.elapsed() < DEADLINE);
            assert!(!place.dir.path().join("stdin.tmp").exists());
        }
    });
}

#[test]
fn a_task_has_no_terminal() {
    local(async {
        let place = place();
        let record =
            run(&place, "read x || echo eof; (exec 3</dev/tty) 2>/dev/null || echo notty").await;
        assert_eq!(record.stdout.tail.bytes(), b"eof\nnotty\n");
    });
}

#[test]
fn resource_limits_apply_to_the_task_and_not_to_its_guardian() {
    local(async {
        let place = place();
        let mut spec = sh(&place, "ulimit -n; ulimit -v; ulimit -t; ulimit -Ht");
        spec.limits =
            TaskLimits { open_files: Some(77), address_space: Some(1 << 30), cpu_seconds: Some(9) };
        let mut guardian = start(&place, &spec).await;
        let seen = text(record(guardian.exited().await).stdout.tail.bytes());
        assert_eq!(seen, "77\n1048576\n9\n14\n");
    });
}

#[test]
fn the_cpu_time_limit_ends_a_task() {
    local(async {
        let place = place();
        let mut spec = sh(&place, "while :; do :; done");
        spec.limits.cpu_seconds = Some(1);
        let mut guardian = start(&place, &spec).await;
        let record = record(guardian.exited().await);
        assert!(matches!(record.end, End::Signalled { signal: 24, .. }), "{:?}", record.end);
        assert_eq!(record.ended_by, EndedBy::Task);
        assert!(record.user_seconds > 0.5, "{record:?}");
    });
}

#[test]
fn a_task_can_be_kept_from_gaining_privileges() {
    local(async {
        for (is_forbidden, expected) in [(false, "NoNewPrivs:\t0\n"), (true, "NoNewPrivs:\t1\n")] {
            let place = place();
            let mut spec = sh(&place, "grep NoNewPrivs /proc/self/status");
            spec.no_new_privileges = is_forbidden;
            let mut guardian = start(&place, &spec).await;
            let seen = text(record(guardian.exited().await).stdout.tail.bytes());
            assert_eq!(seen, expected);
            assert_eq!(whole_log(&place.dir, LogStream::Stdout), expected.as_bytes());
        }
    });
}
