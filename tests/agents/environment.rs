//! A task gets the environment of the shell that queued it, and no secret outlives the task.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::process::Command;

use testkit::bench::{Bench, on_engines, on_postgres, on_sqlite};
use testkit::polling::{check, until};
use testkit::replay::{plan, program};

use crate::agents::support::{assert_has, configure, exits, refusal, run, work};

/// Runs the program with more variables, given as `A=1 B=2`.
#[track_caller]
fn with(bench: &Bench, variables: &str, words: &[&str]) -> (String, String) {
    exits(
        0,
        program(bench, words).envs(variables.split(' ').filter_map(|pair| pair.split_once('='))),
    )
}

fn snapshots(bench: &Bench) -> Vec<PathBuf> {
    let stores =
        fs::read_dir(bench.file(".local/state/leasehold/environments")).into_iter().flatten();
    stores
        .flat_map(|store| fs::read_dir(store.unwrap().path()).unwrap())
        .map(|file| file.unwrap().path())
        .collect()
}

fn is_saved(bench: &Bench, value: &str) -> bool {
    snapshots(bench)
        .iter()
        .any(|file| String::from_utf8_lossy(&fs::read(file).unwrap()).contains(value))
}

#[test]
fn the_environment_is_laid_over_the_workers_and_filtered_with_it() {
    for (config, expected) in [
        ("", "s,w,,e,\u{fffd}\n="),
        ("save_env = false", "w,w,w,e,"),
        ("worker.env_allow = ['B']", ",w,,e,"),
    ] {
        on_sqlite(|bench| {
            configure(bench, config);
            let line = r#"echo "$A,$B,$VIRTUAL_ENV,$C,$ODD""#;
            let tasks = [&[][..], &["--check", "true"]].map(|check| {
                let mut add = program(bench, &[&["add", "--env", "C=e"], check, &[line]].concat());
                exits(0, add.env("A", "s").env("C", "s").env("ODD", OsStr::from_bytes(b"\xff\n=")))
                    .0
            });
            with(bench, "A=w B=w VIRTUAL_ENV=w", &["worker", "--until-empty"]);
            assert_eq!(tasks.map(|id| run(bench, &["log", &id])), [expected; 2], "{config}");
        });
    }
}

#[test]
fn pwd_is_the_directory_of_the_task() {
    on_sqlite(|bench| {
        let allow = "PWD=/stale LEASEHOLD_ALLOW_COMMANDS=printenv";
        let tasks = [&["add"][..], &["submit", "command"]].map(|verb| {
            with(bench, allow, &[verb, &["--cwd", "/usr", "--", "printenv", "PWD"]].concat()).0
        });
        with(bench, allow, &["worker", "--until-empty"]);
        assert_eq!(tasks.map(|id| run(bench, &["log", &id])), ["/usr"; 2]);
    });
}

#[test]
fn secrets_are_private_and_erased_however_a_task_ends() {
    on_sqlite(|bench| {
        let add = |secret, words: &[&str]| {
            with(bench, &format!("A=plain-value MY_KEY={secret}"), &[&["add"], words].concat()).0
        };
        let failing = add("secret-1", &["false"]);
        add("secret-2", &["--after-task", &failing, "true"]);
        add("secret-3", &["--expires", "1ms", "true"]);
        let cancelled = add("secret-4", &["true"]);
        assert_eq!(
            Vec::from_iter(
                snapshots(bench).iter().map(|file| file.metadata().unwrap().mode() & 0o777)
            ),
            [0o600; 8]
        );
        exits(
            1,
            Command::new("grep")
                .args(["-rE", "--exclude-dir=environments", "secret-|plain-value"])
                .arg(bench.file("")),
        );
        run(bench, &["cancel", &cancelled]);
        assert!(!is_saved(bench, "secret-4") && is_saved(bench, "secret-3"));
        work(bench, &[]);
        assert!(!is_saved(bench, "secret-") && is_saved(bench, "plain-value"));
        run(bench, &["remove", &cancelled]);
        assert_eq!(snapshots(bench).len(), 3);
        let _worker = bench.worker(&["--keep-for", "1ms"]);
        until(|| check(snapshots(bench).is_empty(), "snapshots outlive the output"));
    });
}

#[test]
fn a_retry_refills_erased_values_from_its_caller() {
    on_sqlite(|bench| {
        let (id, _) = with(
            bench,
            "A=1 MY_KEY=1 GIVEN=erase-me",
            &["add", "--env", "GIVEN", "echo $A,$MY_KEY,$GIVEN"],
        );
        work(bench, &[]);
        assert!(!is_saved(bench, "erase-me"));
        assert_has(refusal(bench, &["retry", &id]), "--env GIVEN=VALUE");
        let (whole, note) = with(bench, "A=2 MY_KEY=2 GIVEN=2", &["retry", &id]);
        let (lacking, warning) = with(bench, "GIVEN=3", &["retry", &id]);
        assert_has(note, "taken from this shell: GIVEN, MY_KEY");
        assert_has(warning, "no value for MY_KEY");
        work(bench, &[]);
        assert_eq!([whole, lacking].map(|id| run(bench, &["log", &id])), ["1,2,2", "1,,3"]);
    });
}

#[test]
fn a_value_that_was_spelled_out_is_never_replaced_by_another() {
    on_engines(|bench| {
        let refused = |name, value| {
            run(bench, &["cancel", name]);
            let error = exits(1, program(bench, &["retry", name]).env("STAGE", value)).1;
            assert_has(error, "another value for STAGE");
        };
        run(bench, &["add", "-n", "t", "--env", "STAGE=staging", "true"]);
        refused("t", "production");
        assert_has(with(bench, "STAGE=staging", &["retry", "t"]).1, "from this shell: STAGE");
        refused("t", "production");
        with(bench, "STAGE=a", &["retry", "t", "--env", "STAGE"]);
        run(bench, &["edit", "t", "--timeout", "1h"]);
        run(bench, &["cancel", "t"]);
        with(bench, "STAGE=b", &["retry", "t"]);
        run(bench, &["edit", "t", "--env", "STAGE=c"]);
        refused("t", "b");
        run(bench, &["schedule", "add", "s", "@yearly", "--env", "STAGE=staging", "true"]);
        run(bench, &["schedule", "run", "s"]);
        refused("s", "production");
        run(bench, &["add", "-n", "b", "--each", "n=1,2", "--env", "STAGE=staging", "echo {n}"]);
        refused("b.2", "production");
        with(bench, "STAGE=staging", &["retry", "b.2"]);
    });
}

#[test]
fn a_value_that_equalled_the_shells_is_refilled_and_named_once() {
    on_engines(|bench| {
        let add = ["add", "-n", "b", "--each", "n=1..3", "--env", "TOKEN=old", "echo $TOKEN {n}"];
        with(bench, "TOKEN=old", &add);
        run(bench, &["cancel", "b"]);
        let retry = ["retry", "b", "--status", "cancelled"];
        let lacking = exits(1, &mut program(bench, &retry)).1;
        assert_eq!(lacking.matches("--env TOKEN=VALUE").count(), 1, "{lacking}");
        let note = with(bench, "TOKEN=new", &retry).1;
        assert_eq!(note.matches("TOKEN").count(), 1, "{note}");
        work(bench, &[]);
        assert_eq!(run(bench, &["log", "b.3"]), "new 3");
    });
}

#[test]
fn a_refill_that_changes_a_setting_names_the_tasks_that_had_another_value() {
    on_engines(|bench| {
        for model in ["small", "large"] {
            let variable = format!("MODEL={model}");
            let add = ["add", "-n", model, "--env", &variable, "--env", "TOKEN=old", "true"];
            with(bench, &format!("{variable} TOKEN=old"), &add);
        }
        with(bench, "MODEL=x", &["add", "-n", "b", "--each", "n=1,2", "--env", "MODEL=x", ": {n}"]);
        run(bench, &["edit", "small", "--timeout", "1h"]);
        let warnings = |shell: &str, tasks: &[&str]| {
            run(bench, &[&["cancel"][..], tasks].concat());
            let said = with(bench, shell, &[&["retry"][..], tasks].concat()).1;
            assert_eq!(said.matches("MODEL").count(), 1, "{said}");
            said.lines().filter(|line| line.contains("warning")).collect::<String>()
        };
        let said = warnings("MODEL=large TOKEN=new", &["small", "large"]);
        assert!(said.contains("small") && !said.contains("large"), "{said}");
        assert!(!said.contains("TOKEN"), "{said}");
        assert_eq!(warnings("MODEL=large TOKEN=newer", &["small", "large"]), "");
        assert_has(warnings("MODEL=huge TOKEN=newer", &["large"]), "large");
        assert_eq!(warnings("MODEL=x", &["b.1"]), "");
        assert_has(warnings("MODEL=y", &["b.1", "b.2"]), "b.1, b.2");
    });
}

#[test]
fn harmless_settings_outlast_their_task() {
    on_engines(|bench| {
        let flags = ["--env=OMP_NUM_THREADS=1", "--env=WANDB_MODE", "--env=RUST_LOG=app::db=debug"];
        let line = "echo $OMP_NUM_THREADS,$WANDB_MODE";
        with(
            bench,
            "OMP_NUM_THREADS=1 WANDB_MODE=offline",
            &[&["add", "-n", "t"], &flags[..], &[line]].concat(),
        );
        run(bench, &["cancel", "t"]);
        // Only a value that was asked for by name follows the shell.
        for (shell, seen) in
            [("A=1", "1,offline"), ("OMP_NUM_THREADS=8 WANDB_MODE=online", "1,online")]
        {
            with(bench, shell, &["retry", "t"]);
            work(bench, &[]);
            assert_eq!(run(bench, &["log", "t"]), seen);
        }
        assert!(!run(bench, &["show", "t", "--json"]).contains("online"));
        let long = format!("WANDB_MODE={}", "k".repeat(40));
        run(bench, &["add", "-n", "long", "--env", &long, "true"]);
        run(bench, &["cancel", "long"]);
        assert_has(refusal(bench, &["retry", "long"]), "--env WANDB_MODE=VALUE");
    });
}

#[test]
fn an_explicit_profile_displaces_the_workers_keys_without_a_snapshot() {
    on_sqlite(|bench| {
        let line = "echo $AWS_PROFILE,$AWS_ACCESS_KEY_ID,$PGPASSWORD,$A";
        let id = bench.submit_script(&["--env", "AWS_PROFILE=dev"], line);
        with(bench, "AWS_ACCESS_KEY_ID=w PGPASSWORD=w A=w", &["worker", "--until-empty"]);
        assert_eq!(run(bench, &["log", &id]), "dev,,,w");
    });
}

#[test]
fn a_task_queues_into_its_workers_store_and_keeps_its_gpu_to_itself() {
    on_sqlite(|bench| {
        let parent =
            ["add", "--gpus", "1", "--check", "true", "--", env!("CARGO_BIN_EXE_leasehold")];
        let child = ["add", "-n", "child", "echo $PGHOST,${CUDA_VISIBLE_DEVICES-unset}"];
        with(bench, "PGHOST=db", &[&parent[..], &child].concat());
        work(bench, &["--gpus", "0"]);
        assert_eq!(run(bench, &["log", "child"]), "db,unset");
    });
}

#[test]
fn a_directory_that_is_not_utf8_needs_a_link() {
    on_sqlite(|bench| {
        let (real, link) = (bench.file("").join(OsStr::from_bytes(b"caf\xe9")), bench.file("link"));
        fs::create_dir(&real).unwrap();
        std::os::unix::fs::symlink(&real, &link).unwrap();
        for words in [&["add", "echo a >>ran"][..], &["add", "--cwd", ".", "echo a >>ran"]] {
            assert_has(exits(1, program(bench, words).current_dir(&real)).1, "not valid UTF-8");
            exits(0, program(bench, words).current_dir(&link).env("PWD", &link));
        }
        work(bench, &[]);
        assert_eq!(bench.lines("link/ran").len(), 2);
    });
}

#[test]
fn the_environment_is_no_part_of_an_idempotency_key() {
    on_sqlite(|bench| {
        let ids = ["LEASEHOLD_SAVE_ENV=false", "A=1", "MY_KEY=2"]
            .map(|variables| with(bench, variables, &["add", "--key", "k", "true"]).0);
        assert_eq!([&ids[1], &ids[2]], [&ids[0]; 2]);
        assert!(snapshots(bench).is_empty());
    });
}

#[test]
fn agents_of_a_file_share_a_snapshot_and_run_in_the_directory_of_the_submitter() {
    on_sqlite(|bench| {
        let tasks = r#"{"action_kind": "claude", "args": {"prompt": "a"}}
                       {"agent": "codex", "prompt": "b", "required_capabilities": ["later"]}"#;
        fs::write(bench.file("tasks"), tasks).unwrap();
        fs::create_dir(bench.file("project")).unwrap();
        exits(
            0,
            program(bench, &["submit", "--from", "../tasks"])
                .current_dir(bench.file("project"))
                .env("MY_KEY", "shared"),
        );
        work(bench, &[]);
        assert_eq!(snapshots(bench).len(), 2, "one file and its secrets");
        work(bench, &["--advertise", "later"]);
        for file in ["project/env.1", "project/env.2"] {
            assert!(bench.lines(file).contains(&"MY_KEY=shared".into()));
        }
        assert!(!is_saved(bench, "MY_KEY="));
    });
}

#[test]
fn a_task_without_its_snapshot_waits_and_says_why() {
    let damages: [fn(&PathBuf) -> std::io::Result<()>; 3] = [
        |file| fs::remove_file(file),
        |file| fs::write(file, ""),
        |file| fs::remove_file(file.with_extension("secrets")),
    ];
    for damage in damages {
        on_sqlite(|bench| {
            let (id, _) = with(bench, "MY_KEY=old", &["add", "echo $MY_KEY"]);
            damage(&snapshots(bench)[0].with_extension("")).unwrap();
            bench.work(&["--once"]);
            assert_eq!(bench.run(&id).status, "queued");
            assert_has(run(bench, &["why", &id]), "is waiting: its environment snapshot");
            with(bench, "MY_KEY=new", &["edit", &id, "--refresh-env"]);
            work(bench, &[]);
            assert_eq!(run(bench, &["log", &id]), "new");
        });
    }
}

#[test]
fn a_rejected_key_is_replaced_when_the_limit_opens() {
    on_sqlite(|bench| {
        plan(bench, &["401"]);
        with(
            bench,
            "A=old ANTHROPIC_API_KEY=bad ANTHROPIC_BASE_URL=old",
            &["agent", "claude", "hi"],
        );
        work(bench, &[]);
        with(bench, "A=new ANTHROPIC_API_KEY=good", &["limit", "open", "claude", "--refresh-keys"]);
        assert!(!is_saved(bench, "KEY=bad"));
        work(bench, &[]);
        let mut seen = bench.lines("env.2");
        seen.retain(|line| line.starts_with('A'));
        seen.sort();
        assert_eq!(seen, ["A=old", "ANTHROPIC_API_KEY=good"]);
    });
}

#[test]
fn a_schedule_saves_secrets_only_on_request() {
    on_sqlite(|bench| {
        for (options, expected) in [(&[][..], "1,"), (&["--save-secrets"], "1,2")] {
            let words =
                [&["schedule", "add", "s", "@yearly"], options, &["echo $A,$MY_KEY"]].concat();
            assert_eq!(
                with(bench, "A=1 MY_KEY=2", &words).1.contains("MY_KEY"),
                options.is_empty()
            );
            for _ in 0..2 {
                let id = run(bench, &["schedule", "run", "s"]);
                work(bench, &[]);
                assert_eq!(run(bench, &["log", &id]), expected);
            }
            run(bench, &["schedule", "rm", "s"]);
            assert!(!is_saved(bench, "MY_KEY="));
        }
    });
}

#[test]
fn a_shared_store_names_what_is_left_behind() {
    on_postgres(|bench| {
        let (_, warning) = with(
            bench,
            "CUDA_VISIBLE_DEVICES=1 HF_TOKEN=t A=1",
            &["add", "--env", "HF_TOKEN", "true"],
        );
        assert_has(warning, "does not get your CUDA_VISIBLE_DEVICES; pass a variable with --env");
        assert!(snapshots(bench).is_empty());
    });
}

#[test]
fn repeating_an_erased_value_does_not_change_the_dependents() {
    on_sqlite(|bench| {
        run(bench, &["add", "-n", "t", "--env", "STAGE=a", "test -e ok"]);
        for (name, env) in [("same", "STAGE=a"), ("other", "STAGE=b"), ("none", "X=1")] {
            run(bench, &["add", "-n", name, "--after-task", "t", "--env", env, "echo :$STAGE"]);
        }
        work(bench, &[]);
        fs::write(bench.file("ok"), "").unwrap();
        with(bench, "STAGE=b X=1", &["retry", "t", "--env", "STAGE=a"]);
        work(bench, &[]);
        assert_eq!(
            ["same", "other", "none"].map(|name| run(bench, &["log", name])),
            [":a", ":b", ":"]
        );
        let note = with(bench, "X=1", &["retry", "same", "other", "--env", "STAGE=a"]).1;
        assert_has(note, "STAGE also replaces another value");
    });
}

#[test]
fn a_retry_refuses_the_url_of_another_server() {
    on_sqlite(|bench| {
        with(bench, "DB=pg://me:pw@staging/x", &["add", "-n", "t", "true"]);
        run(bench, &["cancel", "t"]);
        assert_has(
            with(bench, "DB=pg://me:pw@live/x", &["retry", "t"]).1,
            "DB is for another server",
        );
    });
}
