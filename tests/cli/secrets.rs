//! Only `show` prints the arguments of a task. Nothing prints the values of its variables.

use serde_json::json;
use testkit::places::{Engine, engines};

use crate::cli::program::{Cli, run};

const SECRET: &str = "hunter2-is-a-secret";

#[test]
fn why_list_runs_and_doctor_show_no_secret_of_a_task() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let env = format!("TOKEN={SECRET}");
        let steps = json!([{ "kind": "agent", "args": { "action_prompt": SECRET } }]);
        let steps = format!("steps:={steps}");
        std::fs::write(cli.place.dir.path().join("input"), SECRET).unwrap();
        let given = ["--env", &env, "--stdin", "input"];
        let task = ["workflow", "--arg", &steps];
        let command = ["command", "--allow-command", "sh"];
        let script = format!("echo {SECRET}; cat >&2; exit 3");
        let words = ["--", "sh", "-c", &script];
        let workflow = cli.submit(&[&task[..], &given].concat());
        let fails = cli.submit(&[&command[..], &given, &words].concat());
        let later = cli.submit(&[&command[..], &given, &["--after", "1h"], &words].concat());

        let mut outputs = Vec::new();
        let mut collect = |when: &str| {
            let mut verbs: Vec<Vec<&str>> =
                [&workflow, &fails, &later].iter().map(|id| vec!["why", id.as_str()]).collect();
            verbs.push(vec!["steps", &workflow]);
            verbs.push([&["why", "--what-if"], &task[..], &given].concat());
            verbs.push([&["why", "--what-if"], &command[..], &given, &words].concat());
            verbs.extend([vec!["workers"], vec!["pause", "--list"]]);
            verbs.extend([vec!["runs"], vec!["doctor"], vec!["verify"]]);
            for verb in verbs {
                outputs.push((when.to_owned(), format!("{verb:?}"), run(&mut cli.command(&verb))));
                let mut json = verb.clone();
                json.insert(1, "--json");
                outputs.push((when.to_owned(), format!("{json:?}"), run(&mut cli.command(&json))));
            }
            // People see the command in a list. Programs get it from `show`.
            let list = run(&mut cli.command(["list", "--json"]));
            outputs.push((when.to_owned(), "list --json".into(), list));
        };
        collect("before");
        let mut worker =
            cli.command(["worker", "--once", "--log", "trace", "--allow-command", "sh"]);
        worker.env("PATH", std::env::var_os("PATH").unwrap());
        let worker = run(&mut worker);
        assert_eq!(worker.code, Some(0), "{}", worker.err);
        assert!(worker.err.contains("ended"), "{}", worker.err);
        assert_eq!(cli.json(&["show", &fails, "--json"])["exit_code"], 3);
        collect("after");
        outputs.push(("meanwhile".into(), "the log of the worker".into(), worker));
        for (when, what, answer) in outputs {
            // `doctor` exits with 1 when it finds a problem of the machine.
            assert!(matches!(answer.code, Some(0 | 1)), "{what} {when}: {}", answer.err);
            let bytes = answer.out.len() + answer.err.len();
            assert!(bytes > 1, "{what} {when} prints nothing");
            for text in [answer.out, answer.err] {
                assert!(!text.contains(SECRET), "{what} {when}: {text}");
            }
        }
        // `show` prints the arguments.
        assert!(cli.run(&["show", &workflow]).done().contains(SECRET));
    }
}

#[test]
fn webhook_paths_and_secret_arguments_are_masked() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        for hook in ["https://example.com/hooks/hunter2", "https://example.com?k=hunter2"] {
            let command = ["--", "sh", "--token", "hunter3"];
            let options = ["command", "--allow-command", "sh", "--notify", hook];
            let id = cli.submit(&[&options[..], &command].concat());
            cli.run(&["cancel", &id]).done();
            cli.place.raw().run(
                "UPDATE status_transitions SET reason_summary = 'API_KEY=hunter4';
                 UPDATE schedule_runs SET error_detail = 'API_KEY=hunter4'",
            );
            for verb in ["show", "history", "why", "list", "notifications"] {
                let text = cli.run(&[verb, &id]).done();
                assert!(!text.contains("hunter"), "{verb}: {text}");
            }
            let shown = cli.json(&["show", &id, "--json"]);
            assert_eq!(shown["settings"]["notify"]["to"], "https://example.com/***");
            assert_eq!(shown["command"], "sh --token ***");
            assert_eq!(shown["action_args"]["action_command_args"][1], "hunter3", "as stored");
        }
    }
}

#[test]
fn values_of_variables_are_never_shown_and_leave_the_store_when_a_task_ends() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let submit = |words: &[&str]| {
            let task = ["command", "--allow-command", "sh", "--env", &format!("TOKEN={SECRET}")];
            let script = ["--", "sh", "-c", "echo ${#TOKEN} >>lengths; exit 3"];
            cli.submit(&[&task[..], words, &script].concat())
        };
        let work = || {
            let mut worker = cli.command(["worker", "--once", "--allow-command", "sh"]);
            worker.env("PATH", std::env::var_os("PATH").unwrap());
            assert_eq!(run(&mut worker).code, Some(0));
        };
        let stored = |id: &str| {
            let sql = format!(
                "SELECT CAST(settings AS TEXT) || coalesce(CAST(variables AS TEXT), '') AS value
                 FROM leasehold_tasks WHERE task_id = '{id}'"
            );
            cli.place.raw().texts(&sql).into_iter().flatten().collect::<String>()
        };
        let failed = submit(&["--cwd", cli.place.dir.path().to_str().unwrap()]);
        assert!(stored(&failed).contains(SECRET), "the task needs the value to start");
        let shown = cli.run(&["show", &failed]).done();
        assert!(shown.contains("  env:\n    TOKEN: ***\n") && !shown.contains(SECRET), "{shown}");
        work();
        let cancelled = submit(&["--after", "1h"]);
        cli.run(&["cancel", &cancelled]).done();
        let reaped = submit(&["--after", "1h"]);
        // The reaper of lionagi changes only the status.
        cli.place
            .raw()
            .run(&format!("UPDATE schedule_runs SET status = 'failed' WHERE id = '{reaped}'"));
        for id in [&failed, &cancelled, &reaped] {
            assert!(stored(id).contains("TOKEN") && !stored(id).contains(SECRET), "{}", stored(id));
            for verb in ["show", "why", "history"] {
                for form in [&[verb, id][..], &[verb, id, "--json"]] {
                    let answer = run(&mut cli.command(form));
                    assert!(!format!("{answer:?}").contains(SECRET), "{form:?}: {answer:?}");
                }
            }
        }
        if engine == Engine::Sqlite {
            for file in std::fs::read_dir(cli.place.dir.path()).unwrap() {
                let path = file.unwrap().path();
                let bytes = std::fs::read(&path).unwrap_or_default();
                let has_secret = bytes.windows(SECRET.len()).any(|part| part == SECRET.as_bytes());
                assert!(!has_secret, "{}", path.display());
            }
        }

        // A retry needs the value again.
        let words = ["retry", &failed, "--allow-command", "sh"];
        cli.run(&words).refused(1, "--env TOKEN=VALUE");
        let mut retry = cli.command([&words[..], &["--env", "TOKEN"]].concat());
        let again = run(retry.env("TOKEN", "four")).done();
        work();
        assert_eq!(cli.json(&["show", again.trim(), "--json"])["exit_code"], 3);
        let lengths = std::fs::read_to_string(cli.place.dir.path().join("lengths")).unwrap();
        assert_eq!(lengths, format!("{}\n4\n", SECRET.len()));

        // lionagi can queue an ended task again. Without its variables the task must fail and not start.
        cli.place.raw().run(match engine {
            Engine::Sqlite => "DROP TRIGGER leasehold_terminal_runs_stay",
            Engine::Postgres => "DROP TRIGGER leasehold_terminal_runs_stay ON schedule_runs",
        });
        cli.place.raw().run(&format!(
            "UPDATE schedule_runs SET status = 'queued', leased_by = NULL WHERE id = '{failed}'"
        ));
        work();
        let run = cli.json(&["show", &failed, "--json"]);
        assert!(run["error_detail"].as_str().unwrap().contains("leasehold retry"), "{run}");
    }
}
