//! Tasks that cannot start. They are refused at submit, or fail with a clear reason, and leave no process.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use leasehold::internal::domain::settings::TaskSettings;
use serde_json::json;
use testkit::bench::{Bench, Worker, command, sh};
use testkit::processes::write_program;

use crate::crash::aftermath::{guardians, on_engines, task_processes};

/// All attempt directories.
fn attempt_dirs(dir: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
        if entry.path().join("run.json").exists() {
            found.push(entry.path());
        } else if entry.path().is_dir() {
            found.extend(attempt_dirs(&entry.path()));
        }
    }
    found
}

#[track_caller]
fn assert_nothing_is_left(bench: &Bench) {
    assert_eq!(attempt_dirs(&bench.file(".local")), Vec::<PathBuf>::new());
    assert!(task_processes(bench).is_empty() && guardians(bench).is_empty());
}

#[test]
fn a_task_that_can_never_start_is_refused_at_submit() {
    on_engines(|bench| {
        let _worker = bench.worker(&[]).ready();
        let written = |name: &str, argument: String| {
            let args = json!({ "action_command": "true", "action_command_args": [argument] });
            std::fs::write(bench.file(name), args.to_string()).unwrap();
            format!("@{name}")
        };
        let long = written("long.json", "x".repeat(131_072));
        let nul = written("nul.json", "a\0b".into());
        std::fs::write(bench.file("closed"), "").unwrap();
        let closed = bench.file("closed");
        std::fs::set_permissions(&closed, std::fs::Permissions::from_mode(0o000)).unwrap();
        let mut cases = vec![
            (vec!["--args", &long], "131072 bytes"),
            (vec!["--args", &nul], "NUL"),
            (vec!["--cwd", "not/here", "--", "true"], "no directory"),
            (vec!["--stdin", "missing", "--", "true"], "cannot read --stdin \"missing\""),
            (vec!["--stdin", ".", "--", "true"], "Is a directory"),
            (vec!["--", "./true"], "use one of"),
        ];
        if std::fs::File::open(&closed).is_err() {
            cases.push((vec!["--stdin", "closed", "--", "true"], "Permission denied"));
        }
        for (words, why) in cases {
            let words = [&["submit", "command"][..], &words].concat();
            let output = bench.program(&words).output().unwrap();
            let said = String::from_utf8_lossy(&output.stderr);
            assert_eq!(output.status.code(), Some(1), "{words:?}: {said}");
            assert!(said.contains(why) && output.stdout.is_empty(), "{words:?}: {said}");
        }
        assert_eq!(bench.runs(), []);
        assert_nothing_is_left(bench);
    });
}

/// Another program may have stored the task without these checks, or a file may have changed since the submit.
#[test]
fn a_task_that_cannot_start_fails_with_the_reason() {
    on_engines(|bench| {
        let bin = bench.file("bin");
        std::fs::create_dir(&bin).unwrap();
        std::fs::write(bin.join("cat"), "#!/bin/sh\n").unwrap();
        std::fs::set_permissions(bin.join("cat"), std::fs::Permissions::from_mode(0o644)).unwrap();
        write_program(&bin.join("true"), "#!/no/such/interpreter\n", 0o755);
        std::os::unix::fs::symlink("/bin/sh", bin.join("sh")).unwrap();
        std::fs::write(bench.file("a-file"), "").unwrap();
        let within = |dir: &Path| {
            let cwd = Some(dir.to_str().unwrap().to_owned());
            TaskSettings { cwd, ..TaskSettings::default() }
        };
        let gone = bench.file("gone");
        let plain = TaskSettings::default();
        let long = "x".repeat(131_072);
        let cases = [
            (
                command("sh", &["-c", "true", &long]),
                plain.clone(),
                "LaunchError: argument 3 has 131072 bytes",
            ),
            (
                command("sh", &["-c", "a\0b"]),
                plain.clone(),
                "LaunchError: argument 2 contains a NUL byte",
            ),
            (
                command("sh", &["LONGEST"]),
                plain.clone(),
                "arguments and variables are too long for the kernel",
            ),
            (sh("true"), within(&gone), "gone\" does not exist"),
            (sh("true"), within(&bench.file("a-file")), "a-file\" is not a directory"),
            (
                command("no-such-program", &[]),
                plain.clone(),
                "there is no program \"no-such-program\"",
            ),
            (command("cat", &[]), plain.clone(), "is not executable"),
            (command("true", &[]), plain, "the interpreter that"),
        ];
        let ids: Vec<_> = cases
            .iter()
            .map(|(app, settings, _)| {
                bench.queue().submit_task_with(app, settings.clone(), None).unwrap()
            })
            .collect();
        // A busy debug build can take longer to encode these than PostgreSQL lets a transaction be idle.
        let longest = vec![format!("\"{}\"", "x".repeat(131_071)); 40].join(", ");
        bench.place.raw().run(&format!(
            r#"UPDATE schedule_runs SET action_args = '{{"action_command": "sh", "action_command_args": [{longest}]}}'
               WHERE CAST(action_args AS TEXT) LIKE '%LONGEST%'"#
        ));
        let mut program = bench.program(["worker", "--until-empty"]);
        program.env("PATH", &bin);
        Worker::start(program, bench.log_file()).leaves_with(0);
        for (id, (.., reason)) in ids.iter().zip(&cases) {
            let task = bench.run(id);
            let detail = task.error_detail.clone().unwrap_or_default();
            println!("{reason}: {} {detail:.250}", task.status);
            assert_eq!((task.status.as_str(), task.exit_code), ("failed", Some(1)), "{task:?}");
            assert!(detail.contains(reason), "{reason}: {detail:.300}");
            assert_eq!(task.lease_attempts, 1);
        }
        assert_nothing_is_left(bench);
    });
}
