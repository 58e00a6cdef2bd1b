//! Programs that tasks name by path, and the `PATH` of those that they name by name.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::process::{Command, Output};

use serde_json::json;
use testkit::bench::{Bench, Worker, on_engines, on_postgres, on_sqlite};
use testkit::polling::until;

const JOBS: &str = "my jöbs";

/// Writes a script that appends its name and its arguments to the file `ran`.
fn script(bench: &Bench, name: &str) {
    let ran = bench.file("ran");
    write(bench, name, &format!("#!/bin/sh\necho '{name}' \"$@\" >>'{}'\n", ran.display()));
}

fn write(bench: &Bench, name: &str, text: &str) {
    let file = bench.file(name);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(&file, text).unwrap();
    fs::set_permissions(file, fs::Permissions::from_mode(0o755)).unwrap();
}

fn path(bench: &Bench, name: &str) -> String {
    bench.file(name).to_str().unwrap().to_owned()
}

fn program(bench: &Bench, allowed: &str, words: &[&str]) -> Command {
    let mut program = bench.program(words);
    program.env("LEASEHOLD_ALLOW_COMMANDS", allowed);
    program
}

#[track_caller]
fn done(program: &mut Command) -> String {
    let output = program.output().unwrap();
    assert!(output.status.success(), "{program:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

#[track_caller]
fn refused(program: &mut Command, part: &str) {
    let Output { status, stderr, .. } = program.output().unwrap();
    let said = String::from_utf8(stderr).unwrap();
    assert!(status.code() == Some(1) && said.contains(part), "{program:?}: {status}: {said}");
}

/// Runs a worker, one task at a time, until nothing is left for it.
fn work(bench: &Bench, allowed: &str) {
    let worker = program(bench, allowed, &["worker", "--until-empty", "--concurrency", "1"]);
    Worker::start(worker, bench.log_file()).leaves_with(0);
}

#[test]
fn add_runs_scripts_of_an_allowed_directory_on_a_shared_store() {
    on_postgres(|bench| {
        for name in ["train.sh", "sub/train.sh", "check.sh"] {
            script(bench, &format!("{JOBS}/{name}"));
        }
        let (allowed, whole) = (format!("~/{JOBS}/"), path(bench, &format!("{JOBS}/train.sh")));
        let run =
            |words: &[&str]| done(program(bench, &allowed, words).current_dir(bench.file(JOBS)));
        let first = run(&["add", "./train.sh", "relative"]);
        run(&["add", &whole, "absolute"]);
        run(&["add", "--cwd", "sub", "--check", "../check.sh", "./train.sh", "checked"]);
        run(&["add", "--each", "d=.,sub", "--", "{d}/train.sh", "each"]);
        let edited = run(&["add", "./train.sh"]);
        run(&["edit", &edited, "--", "sub/train.sh", "edited"]);
        work(bench, &allowed);
        // An unchanged task needs no list here.
        done(&mut program(bench, "", &["retry", &first]));
        work(bench, &allowed);
        let expected = [
            "train.sh relative",
            "train.sh absolute",
            "sub/train.sh checked",
            "check.sh",
            "train.sh each",
            "sub/train.sh each",
            "sub/train.sh edited",
            "train.sh relative",
        ];
        assert_eq!(bench.lines("ran"), expected.map(|line| format!("{JOBS}/{line}")));
        let advice = format!("LEASEHOLD_ALLOW_COMMANDS='make,{whole}'");
        refused(&mut program(bench, "make", &["add", &whole]), &advice);
    });
}

#[test]
fn a_submit_resolves_links_and_accepts_a_path_that_is_not_here() {
    on_sqlite(|bench| {
        script(bench, "jobs/run");
        script(bench, "jobs-evil/run");
        symlink("../jobs-evil/run", bench.file("jobs/out")).unwrap();
        let submit =
            |allowed: &str, path: &str| program(bench, allowed, &["submit", "command", "--", path]);
        let evil = path(bench, "jobs-evil/run");
        refused(&mut submit("~/jobs", "jobs-evil/run"), &format!("--allow-command {evil},"));
        refused(&mut submit("~/jobs", "jobs/../jobs-evil/run"), "is not allowed");
        refused(&mut submit("~/jobs", "jobs/out"), &format!("a link leads to '{evil}'"));
        refused(&mut submit("jobs/run", "jobs/run"), "warning: LEASEHOLD_ALLOW_COMMANDS: ignoring");
        let started = program(bench, "./run", &["start"]).output().unwrap();
        done(&mut bench.program(["stop"]));
        assert!(String::from_utf8(started.stderr).unwrap().contains("ignoring \"./run\""));
        refused(submit("~/jobs", "run").env("PATH", bench.file("jobs")), "is not allowed");
        done(&mut submit("/only/on/workers", "/only/on/workers/run"));
    });
}

#[test]
fn a_task_waits_for_a_worker_that_allows_what_its_path_leads_to() {
    on_engines(|bench| {
        // A class name holds 600 characters.
        let long = format!("other/{}/run", "ü".repeat(120));
        for name in ["jobs/run", "other/run", &long] {
            script(bench, name);
        }
        symlink("../other/run", bench.file("jobs/out")).unwrap();
        symlink("../jobs/run", bench.file("other/in")).unwrap();
        symlink("jobs", bench.file("current")).unwrap();
        let submit =
            |path: &str| done(&mut program(bench, "/", &["submit", "command", "--", path, path]));
        let left = ["other/run", "jobs/out", &long].map(submit);
        let allowed = ["jobs/run", "other/in"].map(submit);

        work(bench, "sh");
        assert_eq!(bench.lines("ran"), [""; 0]);
        let worker = program(bench, "~/current", &["worker"]);
        let mut worker = Worker::start(worker, bench.log_file());
        for id in &allowed {
            bench.until_status(id, "completed");
        }
        let says = |words: &[&str], part: &str| {
            until(|| {
                let said =
                    String::from_utf8(bench.program(words).output().unwrap().stdout).unwrap();
                said.contains(part).then_some(()).ok_or(said)
            });
        };
        let other = path(bench, "other/run");
        says(&["why", &left[0]], &format!("{other:?}: start one with --allow-command {other}"));
        says(&["why", &left[1]], "since a link leads it out of the allowed paths");
        says(&["doctor"], &format!("no worker allows {other:?}, so 1 queued task cannot start"));
        says(&["workers"], &path(bench, "current"));
        worker.end_at_once();
        assert!(left.iter().all(|id| bench.run(id).lease_attempts == 0));

        work(bench, "~/other");
        assert_eq!(bench.statuses(), [("completed".to_owned(), 5)].into());
    });
}

#[test]
fn each_step_is_checked_when_it_starts() {
    on_sqlite(|bench| {
        script(bench, "jobs/run");
        script(bench, "outside");
        write(bench, "jobs/build", "#!/bin/sh\nln -s run jobs/made; ln -s ../outside jobs/out\n");
        let step = |path: &str| json!({"kind": "command", "args": {"action_command": path}});
        let steps = json!({"steps": (["jobs/build", "jobs/made", "jobs/out"].map(step))});
        let words = ["submit", "workflow", "--args", &steps.to_string()];
        let id = done(&mut program(bench, "~/jobs", &words));
        work(bench, "~/jobs");
        assert_eq!(bench.lines("ran"), ["jobs/run"]);
        let detail = bench.run(&id).error_detail.unwrap();
        assert!(detail.contains("outside\" is not allowed on this worker"), "{detail}");
    });
}

#[test]
fn a_worktree_task_runs_the_script_of_the_checkout_in_the_worktree() {
    on_sqlite(|bench| {
        write(bench, "repo/run", "#!/bin/sh\nexit 9\n");
        let commit = "git init -q; git add .; git -c user.name=a -c user.email=a@b commit -qm a";
        done(bench.program_at("sh".as_ref(), ["-ec", commit]).current_dir(bench.file("repo")));
        write(bench, "repo/run", "#!/bin/sh\ngit branch --show-current >>~/ran\n");
        let words = ["submit", "command", "--name=t", "--worktree", "--setup=./run", "--", "./run"];
        done(program(bench, "~/repo", &words).current_dir(bench.file("repo")));
        work(bench, "~/repo");
        let ran = bench.lines("ran");
        assert!(ran.len() == 2 && ran.iter().all(|line| line.starts_with("leasehold/")), "{ran:?}");
    });
}

#[test]
fn the_directory_of_a_task_never_chooses_an_allowed_program() {
    let usual = std::env::var("PATH").unwrap();
    let paths = [format!(":{usual}"), format!(".:bin:{usual}"), String::new()];
    for (path_of_worker, supervision) in
        paths.iter().map(Some).chain([None]).zip(["guardians", "direct"].iter().cycle())
    {
        on_sqlite(|bench| {
            for name in ["true", "bin/true", "bash", "bin/bash", "only-here"] {
                script(bench, &format!("checkout/{name}"));
            }
            let text = "#!/usr/bin/env bash\n! only-here && test \"$LD_LIBRARY_PATH\" = /opt/lib\n";
            write(bench, "jobs/run", text);
            let (allowed, run) = ("true,~/jobs", path(bench, "jobs/run"));
            for rest in [&["--", "true"][..], &["--", &run], &["--check", "true", "--", &run]] {
                let words = [&["submit", "command", "--cwd", "checkout"], rest].concat();
                done(&mut program(bench, allowed, &words));
            }
            let words = ["submit", "command", "--notify", "command:true", "--", "true"];
            done(&mut program(bench, allowed, &words));
            let words = ["worker", "--until-empty", "--supervision", supervision];
            let mut worker = program(bench, allowed, &words);
            worker.current_dir(bench.file("checkout")).env("LD_LIBRARY_PATH", "/opt/lib:");
            worker.env_remove("PATH").envs(path_of_worker.map(|path| ("PATH", path)));
            Worker::start(worker, bench.log_file()).leaves_with(0);
            assert_eq!(bench.lines("ran"), [""; 0], "{path_of_worker:?}");
            assert_eq!(bench.statuses(), [("completed".to_owned(), 4)].into());
        });
    }
}

#[test]
fn only_on_a_private_store_add_keeps_the_relative_path_of_its_shell() {
    on_engines(|bench| {
        script(bench, "node_modules/.bin/true");
        let path = format!("node_modules/.bin:{}", std::env::var("PATH").unwrap());
        done(bench.program(["add", "true"]).env("PATH", path));
        work(bench, "true");
        assert_eq!(bench.statuses(), [("completed".to_owned(), 1)].into());
        assert_eq!(bench.lines("ran").len(), usize::from(bench.engine() == "sqlite"));
    });
}
