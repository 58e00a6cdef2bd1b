//! Settings of a task, from the options of `submit` to what the task itself sees.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use leasehold::internal::store::Run;
use testkit::bench::{Bench, Worker, on_engines};

use crate::worker::support::printed;

/// The error with which `submit` refuses these options.
fn refusal(bench: &Bench, options: &[&str]) -> String {
    let words = [&["submit", "command"], options, &["--", "true"]].concat();
    let output = bench.program(words).output().unwrap();
    assert!(matches!(output.status.code(), Some(1 | 2)), "{options:?}: {output:?}");
    assert_eq!(output.stdout, b"", "{options:?}");
    String::from_utf8(output.stderr).unwrap()
}

/// Runs all tasks with a worker that has variables of its own.
fn work(bench: &Bench, words: &[&str]) {
    let mut program = bench.program(["worker", "--until-empty"].iter().chain(words));
    program.env("OF_THE_WORKER", "seen").env("OF_THE_OTHERS", "seen").env("LC_ALL", "C");
    Worker::start(program, bench.log_file()).leaves_with(0);
}

fn detail(run: &Run) -> &str {
    run.error_detail.as_deref().unwrap_or_default()
}

#[test]
fn directory_variables_input_and_limits_reach_the_task() {
    on_engines(|bench| {
        let directory = bench.file("a directory");
        fs::create_dir(&directory).unwrap();
        let input = bench.file("input");
        fs::write(&input, b"a\0b\n").unwrap();
        let cwd = directory.to_str().unwrap();
        let options = ["--cwd", cwd, "--env", "MODE=fast=1", "--env", "EMPTY=", "--stdin"];
        let limits = ["--nofile", "77", "--as", "2G", "--cpu", "300"];
        let options = [&options[..], &[input.to_str().unwrap()], &limits].concat();
        let script = "pwd >seen; echo \"$MODE/${EMPTY-unset}/$OF_THE_WORKER\" >>seen; cat >input; \
                      ulimit -n >>seen; ulimit -v >>seen; ulimit -t >>seen; ulimit -Ht >>seen";
        let id = bench.submit_script(&options, script);
        let shown = printed(bench, &["show", &id]);
        let stored = "  nofile: 77\n  address space: 2.0 GiB\n  cpu: 5 min\n";
        assert!(shown.contains(stored), "{shown}");
        assert!(shown.contains("stdin: 4 bytes\n"), "{shown}");

        work(bench, &[]);
        assert_eq!(bench.run(&id).status, "completed", "{:?}", bench.run(&id));
        let seen = fs::read_to_string(directory.join("seen")).unwrap();
        let expected = format!("{cwd}\nfast=1//seen\n77\n2097152\n300\n305\n");
        assert_eq!(seen, expected);
        assert_eq!(fs::read(directory.join("input")).unwrap(), b"a\0b\n");
    });
}

#[test]
fn settings_of_a_later_version_fail_the_task_and_stay_secret() {
    on_engines(|bench| {
        let id = bench.submit_script(&["--env", "TOKEN=hush-hush"], "true");
        bench.place.raw().run(
            r#"UPDATE leasehold_tasks SET settings = '{"env": {"TOKEN": "hush-hush"}, "later": "hush-hush"}'"#,
        );
        work(bench, &[]);
        let run = bench.run(&id);
        assert_eq!(run.status, "failed", "a worker must not ignore settings that it does not know");
        assert!(detail(&run).contains("later version of leasehold"), "{run:?}");
        assert!(!format!("{run:?}").contains("hush"), "{run:?}");
    });
}

#[test]
fn an_allow_list_keeps_the_other_variables_of_the_worker_from_tasks() {
    on_engines(|bench| {
        let id = bench.submit_script(&["--env", "OWN=1"], "env | cut -d= -f1 | sort >names");
        work(
            bench,
            &["--env-allow", "PATH", "--env-allow", "LC_*", "--env-allow", "OF_THE_WORKER"],
        );
        assert_eq!(bench.run(&id).status, "completed");
        let names: Vec<_> = bench.lines("names");
        let ignored = ["PWD", "OLDPWD", "SHLVL", "_", "LEASEHOLD_STATE_DIR", "LEASEHOLD_STORE"];
        let names: Vec<_> = names.iter().filter(|name| !ignored.contains(&name.as_str())).collect();
        let ours =
            ["ATTEMPT", "TASK_DIR", "TASK_ID", "TASK_MARK"].map(|name| format!("LEASEHOLD_{name}"));
        let ours = ours.each_ref().map(String::as_str);
        let rest = ["LIONAGI_INVOCATION_ID", "OF_THE_WORKER", "OWN", "PATH", "PYTHONUNBUFFERED"];
        assert_eq!(names, [&["LC_ALL"], &ours[..], &rest].concat());

        // Even `*` does not pass on the variables that only the worker may see.
        let id = bench.submit_script(&[], "echo \"${LEASEHOLD_STORE-none}\" >store");
        work(bench, &["--env-allow", "PATH", "--env-allow", "*"]);
        assert_eq!(bench.run(&id).status, "completed");
        let private = Some(bench.place.url.as_str()).filter(|url| url.starts_with("sqlite:"));
        assert_eq!(bench.lines("store"), [private.unwrap_or("none")]);

        for word in ["", "A=B", "A*B"] {
            let output = bench.program(["worker", "--once", "--env-allow", word]).output().unwrap();
            assert_eq!(output.status.code(), Some(1), "{word:?}");
            let said = String::from_utf8(output.stderr).unwrap();
            assert!(said.contains("--env-allow") && said.contains("give a name"), "{said}");
        }
    });
}

#[test]
fn a_task_beyond_its_limit_ends_and_a_limit_that_cannot_be_set_is_named() {
    on_engines(|bench| {
        let spinning = bench.submit_script(&["--cpu", "1"], "ulimit -c 0; while :; do :; done");
        // No kernel allows so many open files.
        let impossible = bench.submit_script(&["--nofile", "99999999999"], "touch started");
        work(bench, &["--concurrency", "2"]);
        let run = bench.run(&spinning);
        // -24 is SIGXCPU.
        assert_eq!((run.status.as_str(), run.exit_code), ("failed", Some(-24)));
        let run = bench.run(&impossible);
        assert_eq!(run.status, "failed", "{run:?}");
        assert!(detail(&run).contains("setting its limits"), "{run:?}");
        assert!(!bench.file("started").exists());
    });
}

#[test]
fn without_guardians_a_task_with_resource_limits_fails_and_does_not_start() {
    on_engines(|bench| {
        let limited = bench.submit_script(&["--nofile", "50"], "touch started");
        let directory = bench.file("of its own");
        fs::create_dir(&directory).unwrap();
        let free = bench.submit_script(&["--cwd", directory.to_str().unwrap()], "touch there");
        work(bench, &["--supervision", "direct"]);
        let run = bench.run(&limited);
        assert_eq!(run.status, "failed");
        assert!(detail(&run).contains("run it on a worker with guardians"), "{run:?}");
        assert!(!bench.file("started").exists());
        assert_eq!(bench.run(&free).status, "completed");
        assert!(directory.join("there").exists());
    });
}

#[test]
fn settings_that_no_worker_can_apply_are_refused_at_submit() {
    on_engines(|bench| {
        let closed = bench.file("closed");
        fs::write(&closed, "").unwrap();
        fs::set_permissions(&closed, fs::Permissions::from_mode(0o000)).unwrap();
        let missing = bench.file("missing");
        let cases: [(&[&str], &str); 9] = [
            (&["--cwd", "relative"], "no directory"),
            (&["--env", "NOVALUE"], "is not set"),
            (&["--env", "A=1", "--env", "A=2"], "twice"),
            (&["--env", "=1"], "not empty"),
            (&["--nofile", "0"], "from 1"),
            (&["--as", "2GiG"], "1.5G"),
            (&["--cpu", "1.5"], "--cpu"),
            (&["--timeout", "0"], "positive"),
            (&["--stdin", missing.to_str().unwrap()], "cannot read --stdin"),
        ];
        for (options, said) in cases {
            let sentence = refusal(bench, options);
            assert!(sentence.contains(said), "{options:?}: {sentence}");
        }
        assert_eq!(bench.runs(), []);
    });
}

#[test]
fn a_task_without_a_timeout_gets_the_timeout_of_its_kind() {
    on_engines(|bench| {
        let patient = bench.submit_script(&["--timeout", "1h"], "sleep 0.5");
        let silent = bench.submit_script(&[], "trap '' TERM; sleep 300");
        work(bench, &["--concurrency", "2", "--timeout", "command=0.2", "--grace", "command=0.1"]);
        assert_eq!(bench.run(&silent).status, "timed_out");
        assert_eq!(bench.run(&patient).status, "completed");
        let output = bench.program(["worker", "--timeout", "command=0"]).output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
    });
}
