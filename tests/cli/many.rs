//! `submit --from`: the tasks of a file, one per line.

use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use testkit::places::{Engine, engines};

use crate::cli::program::{Answer, Cli, run};

fn agent(prompt: &str) -> String {
    format!(r#"{{"action_kind": "agent", "args": {{"action_prompt": "{prompt}"}}}}"#)
}

fn keyed(key: &str) -> String {
    format!(r#"{{"action_kind": "agent", "args": {{}}, "idempotency_key": "{key}"}}"#)
}

fn from_stdin(cli: &Cli, words: &[&str], input: impl AsRef<[u8]>) -> Answer {
    cli.run_reading(&[&["submit", "--from", "-"], words].concat(), input.as_ref())
}

fn prompts(cli: &Cli, ids: &str) -> Vec<String> {
    let prompt = |id| cli.stored_args(id)["action_prompt"].as_str().unwrap().to_owned();
    ids.lines().map(prompt).collect()
}

#[test]
fn each_line_is_a_task_and_the_ids_are_printed_in_their_order() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let file = format!(
            "\u{feff}{}\r\n\n  \t\r\n  {}  \n{}",
            agent("one"),
            agent("two"),
            agent("the last, without an end")
        );
        std::fs::write(cli.place.dir.path().join("tasks.jsonl"), &file).unwrap();
        let ids = cli.run(&["submit", "--from", "tasks.jsonl"]).done();
        assert_eq!(prompts(&cli, &ids), ["one", "two", "the last, without an end"]);
        let ids = from_stdin(&cli, &["--json"], &file).done();
        let lines: Vec<Value> =
            ids.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let numbers: Vec<_> = lines.iter().map(|line| line["line"].clone()).collect();
        assert_eq!(numbers, [1, 4, 5]);
        assert!(lines.iter().all(|line| line["id"].as_str().unwrap().len() == 36), "{ids}");
        assert_eq!(cli.task_count(), 6);
    }
}

#[test]
fn arrays_and_pretty_printed_objects_are_read_in_any_encoding() {
    let cli = Cli::new(Engine::Sqlite);
    let texts = ["é } # [", "two // 🎉"];
    let [one, two] = texts.map(agent);
    let values = [&one, &two].map(|task| serde_json::from_str::<Value>(task).unwrap());
    let files = [
        format!("[\n{one},\n{two}\n]\n"),
        format!("# tonight\n[{one}, # first\n\n{two}]"),
        format!("[{one}]\n[{two}]"),
        format!("{:#}\n", json!(values)),
        format!("{:#}\n{:#}\n", values[0], values[1]),
        format!("# tonight\n{one} # first\n\n\u{feff}{two} # second\n"),
    ];
    for (file, ending) in files.iter().zip(["\n", "\r\n", "\r"].iter().cycle()) {
        let file = format!("\u{feff}{}", file.replace('\n', ending));
        let utf16: Vec<u8> = file.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [file.as_bytes(), &utf16] {
            assert_eq!(prompts(&cli, &from_stdin(&cli, &[], bytes).done()), texts, "{file}");
        }
    }
}

#[test]
fn a_file_with_a_mistake_queues_nothing_and_names_the_line() {
    let cli = Cli::new(Engine::Sqlite);
    let good = agent("good");
    for (file, error) in [
        (format!("[\n{good},\n\n{{}},\n{good}\n]"), "line 4, item 2: "),
        (format!("[\n{good}\n{good}\n]"), "line 3: it is not valid JSON: expected `,` or `]`"),
        (format!("[\n{good},\n{good},\n]"), "remove the comma before the closing bracket"),
        (format!("[\n{good},\n{good}\n"), "line 3: it is not valid JSON: EOF"),
        (format!("{{\"tasks\": [\n{good},\n{good}\n]}}"), "line 1: "),
        ("{\n  “action_kind”: 1\n}".into(), "typographic quotes"),
        (format!("```json\n[\n{good},\n{good}\n]\n```"), "remove the Markdown code fence"),
        (format!("```json\n{good}\n{good}\n```"), "remove the Markdown code fence"),
        (format!("{good},\n{good}\n"), "remove the comma"),
        (format!("[{good}]\n[\n{good}, // why\n{good}]"), "JSON has no comments"),
        ("{'action_kind': 'agent'}".into(), "double quotes"),
        (format!("// tonight\n{good}\n"), "line 1: expected a JSON object"),
        (format!("{good}\n/*\n{good}\n*/\n"), "line 2: expected a JSON object"),
        (format!("{good}\n{good},\n{good}\n"), "line 2: it is not valid JSON"),
    ] {
        std::fs::write(cli.place.dir.path().join("t.json"), &file).unwrap();
        let answer = cli.run(&["submit", "--from", "t.json"]);
        assert_eq!((answer.code, answer.out.as_str()), (Some(1), ""), "{file}");
        assert!(answer.err.starts_with("leasehold: t.json: line "), "{}", answer.err);
        assert!(answer.err.contains(error), "{file}\n{}", answer.err);
        assert!(answer.err.contains("1 task rejected; nothing was queued"), "{}", answer.err);
    }
    assert!(cli.is_untouched());
}

#[test]
fn a_bad_first_line_does_not_block_the_others() {
    let cli = Cli::new(Engine::Sqlite);
    for first in ["{\"action_kind\": \"agent\"", "{\"action_ki", "Tasks:"] {
        let answer = from_stdin(&cli, &[], format!("{first}\n{}\n", agent("good")));
        assert_eq!(prompts(&cli, &answer.out), ["good"], "{first}");
        assert!(answer.err.starts_with("leasehold: line 1: "), "{}", answer.err);
    }
}

#[test]
fn other_formats_are_refused_briefly_with_an_example() {
    let cli = Cli::new(Engine::Sqlite);
    for file in ["echo a\n".repeat(50), "name,command\na,make\n".into(), "x".repeat(500_000)] {
        let answer = from_stdin(&cli, &[], file);
        assert_eq!(answer.code, Some(1));
        assert!(answer.err.contains(r#"one JSON object per line, such as {"command""#));
        assert!(answer.err.len() < 500, "{}", answer.err);
    }
    let huge = "x".repeat(500_000);
    for task in [
        format!(r#"{{"action_kind": "{huge}"}}"#),
        format!(r#"{{"action_kind": "agent", "timeout": "{huge}"}}"#),
        format!(r#"{{"{huge}": 1, "{huge}": 2}}"#),
    ] {
        let answer = from_stdin(&cli, &[], task);
        assert!(answer.code == Some(1) && answer.err.len() < 600, "{}", answer.err.len());
    }
    assert!(cli.is_untouched());
}

#[test]
fn a_json_line_can_say_everything_that_options_can() {
    let words = [
        "submit",
        "playbook",
        "--key",
        "k",
        "--args",
        r#"{"action_playbook_args": 1.0, "action_prompt": 18446744073709551616}"#,
        "--target",
        "process",
        "--needs",
        "a",
        "--needs",
        "b",
        "--library-ref",
        "r",
        "--library-hash",
        "h",
        "--timeout",
        "2h",
        "--grace",
        "1.5",
        "--cwd",
        "/tmp",
        "--env",
        "A=b",
        "--max-failures",
        "3",
        "--backoff",
        "2s",
        "--backoff-cap",
        "1m",
        "--retry-on",
        "75",
        "--retry-on",
        "SIGKILL",
        "--final",
        "TERM",
        "--nofile",
        "64",
        "--as",
        "4G",
        "--cpu",
        "600",
        "--stdin",
        "-",
        "--expect-filled",
        "out",
        "--expect-json",
        "stdout",
        "--check",
        r#"["true", "-x"]"#,
        "--check-timeout",
        "5s",
        "--expect-no-leftovers",
        "--allow-command",
        "true",
    ];
    let line = r#"{"contract": {"no_leftovers": true, "check": {"timeout": 5.0, "argv": ["true", "-x"]}, "json": {"schema": true},
        "files": [{"path": "out", "not_empty": true}]}, "stdin": "input\n", "cpu": 600, "as": "4G", "nofile": 64, "final": ["TERM"],
        "retry_on": [75, "SIGKILL"], "backoff_cap": 60, "backoff": "2s", "max_failures": 3, "env": {"A": "b"},
        "cwd": "/tmp", "grace": 1.5, "timeout": "2h", "library_content_hash": "h", "library_ref": "r",
        "required_capabilities": ["a", "b"], "execution_target": "process", "idempotency_key": "k",
        "args": {"action_prompt": 18446744073709551616, "action_playbook_args": 1.0}, "action_kind": "playbook"}"#;
    let line = line.replace('\n', " ");
    for engine in engines() {
        let cli = Cli::new(engine);
        // The same key with any difference would be refused, so an equal id proves that both tasks are equal.
        let id = cli.run_reading(&words, b"input\n").done();
        let allowed = ["--allow-command", "true"];
        assert_eq!(from_stdin(&cli, &allowed, &line).done(), id);
        let error = from_stdin(&cli, &[], &line).err;
        assert!(error.contains("line 1: ") && error.contains("--allow-command"), "{error}");
        let other = line.replace("600", "601");
        let error = from_stdin(&cli, &allowed, other).err;
        assert!(
            error.contains("line 1: the idempotency key \"k\" already belongs to the task"),
            "{error}"
        );

        // These fields say when a task starts. They are not compared, so they need a test of their own.
        let line = r#"{"action_kind": "agent", "after": "1h", "expires": "2100-01-01T00:00:00Z", "priority": 2}"#;
        let id = from_stdin(&cli, &[], line).done();
        let row = cli.json(&["show", id.trim(), "--json"]);
        assert_eq!(row["status"], "waiting_dependency");
        let (created, queued) = (row["created_at"].as_f64(), row["queued_at"].as_f64());
        assert_eq!((created.unwrap() - queued.unwrap()).round(), 120.0);
        let times = "SELECT CAST(wake_at AS TEXT) AS value FROM leasehold_tasks WHERE expires_at = 4102444800";
        let wakes: Vec<f64> = cli
            .place
            .raw()
            .texts(times)
            .into_iter()
            .flatten()
            .map(|t| t.parse().unwrap())
            .collect();
        assert!((wakes[0] - created.unwrap() - 3600.0).abs() < 60.0, "{wakes:?}");
    }
}

#[test]
fn a_bad_line_is_reported_and_the_others_are_stored() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let good = cli.submit(&["agent", "--key", "taken", "--arg", "action_prompt=1"]);
        let bad: [(&[u8], &str, &str); 13] = [
            (b"{\"action_kind\": \"poem\"}", "unknown action_kind 'poem'", "action_kind"),
            (b"{\"action_kind\": \"agent\"} {}", "trailing characters at byte 26", "not_json"),
            (
                b"{\"action_kind\": \"agent\", \"action_kind\": \"flow\"}",
                "appears twice",
                "not_json",
            ),
            (b"{\"action_kind\": \"agent\"", "EOF while parsing", "not_json"),
            (b"\xff\xfe{}", "not valid UTF-8 at byte 1", "unreadable"),
            (b"{\"action_kind\": \"a\0\"}", "a NUL byte, at byte 19", "unreadable"),
            (b"[]", "a task is a JSON object, not an array", "not_an_object"),
            (b"{\"action_kind\": \"agent\", \"nice\": 1}", "unknown field 'nice'", "unknown_field"),
            (
                b"{\"action_kind\": \"agent\", \"timeout\": \"x\"}",
                "timeout cannot be 'x'",
                "timeout",
            ),
            (
                b"{\"action_kind\": \"agent\", \"args\": {\"action_prompt\": 1e400}}",
                "the number 1e400",
                "args_not_json",
            ),
            (
                b"{\"action_kind\": \"command\", \"args\": {}}",
                "allow it with --allow-command",
                "command_not_allowlisted",
            ),
            (
                b"{\"action_kind\": \"agent\", \"args\": {\"action_prompt\": \"\\u0000\"}}",
                "no worker could start this task",
                "never_starts",
            ),
            (
                b"{\"action_kind\": \"agent\", \"idempotency_key\": \"taken\"}",
                &good,
                "idempotency_conflict",
            ),
        ];
        let mut file = Vec::new();
        for (line, _, _) in &bad {
            file.extend_from_slice(agent("good").as_bytes());
            file.push(b'\n');
            file.extend_from_slice(line);
            file.push(b'\n');
        }
        let answer = from_stdin(&cli, &["--json"], &file);
        assert_eq!(answer.code, Some(1));
        let errors: Vec<&str> = answer.err.lines().collect();
        let lines: Vec<Value> =
            answer.out.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        assert_eq!((errors.len(), lines.len()), (bad.len() + 1, 2 * bad.len()), "{errors:?}");
        for (place, (_, reason, code)) in bad.iter().enumerate() {
            let number = 2 * place + 2;
            assert!(
                errors[place].starts_with(&format!("leasehold: line {number}: ")),
                "{errors:?}"
            );
            assert!(errors[place].contains(reason), "{} does not say {reason}", errors[place]);
            let (good, bad) = (&lines[number - 2], &lines[number - 1]);
            assert_eq!(good["line"], number - 1);
            assert_eq!(cli.stored_args(good["id"].as_str().unwrap())["action_prompt"], "good");
            assert_eq!((&bad["line"], &bad["code"]), (&json!(number), &json!(code)));
            assert!(errors[place].ends_with(bad["error"].as_str().unwrap()), "{bad}");
        }
        let last = errors.last().unwrap();
        assert_eq!(*last, "leasehold: 13 of 26 tasks rejected; the others were queued");
        assert_eq!(cli.task_count(), 1 + bad.len());
        // Without --json, standard output has no line for a refused task.
        let answer = from_stdin(&cli, &[], &file);
        assert_eq!((answer.code, answer.out.lines().count()), (Some(1), bad.len()));
    }
}

#[test]
fn the_store_is_created_only_for_a_valid_task() {
    for engine in engines() {
        let cli = Cli::new(engine);
        for empty in ["", "\n\n", "\u{feff}", "  \r\n"] {
            assert_eq!(from_stdin(&cli, &[], empty).done(), "");
            assert_eq!(from_stdin(&cli, &["--atomic"], empty).done(), "");
        }
        assert_eq!(from_stdin(&cli, &[], "{}\n[]\n").code, Some(1));
        cli.run(&["submit", "--from", "no-such-file"]).refused(1, "cannot read --from");
        cli.run(&["submit", "--from", "."]).refused(1, "Is a directory");
        for words in [&["--from"][..], &["--atomic"], &["--json"], &["agent", "--atomic"]] {
            cli.run(&[&["submit"], words].concat()).wrong_usage("");
        }
        assert!(cli.is_untouched());
    }
}

#[test]
fn an_atomic_submit_stores_every_task_or_no_task() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let atomic = |lines: &[String]| from_stdin(&cli, &["--atomic"], lines.join("\n"));
        let refused = |lines: &[String], words: &str| {
            let answer = atomic(lines);
            assert_eq!((answer.code, answer.out.as_str()), (Some(1), ""), "{}", answer.err);
            assert!(answer.err.contains(words), "{}\ndoes not say: {words}", answer.err);
            assert!(
                answer.err.ends_with("1 task rejected; nothing was queued\n"),
                "{}",
                answer.err
            );
        };
        let (a, b) = (keyed("a"), keyed("b"));
        refused(&[a.clone(), String::new(), "{}".into()], "line 3: the task has nothing to run");
        assert!(cli.is_untouched(), "a malformed line is found before the store is created");
        let other_b = b.replace("{}", "{\"action_prompt\": 1}");
        let twice = "the idempotency key \"b\" already belongs to line 2";
        refused(&[a.clone(), b.clone(), other_b.clone()], twice);

        let ids = atomic(&[a.clone(), b.clone(), a.clone()]).done();
        let ids: Vec<&str> = ids.lines().collect();
        assert_eq!((ids.len(), ids[0]), (3, ids[2]));
        assert_eq!(cli.task_count(), 2);
        // One taken key refuses all lines. The keys of the other lines stay free.
        refused(
            &[keyed("c"), other_b.clone(), keyed("d")],
            &format!("already belongs to the task {}", ids[1]),
        );
        assert_eq!(cli.task_count(), 2);
        let next = atomic(&[keyed("c"), b.clone()]).done();
        assert_eq!(next.lines().nth(1), Some(ids[1]));
        assert_eq!(cli.task_count(), 3);

        let output =
            from_stdin(&cli, &["--atomic", "--json"], [keyed("e"), other_b].join("\n")).out;
        let lines: Vec<Value> =
            output.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let codes: Vec<_> = lines.iter().map(|line| line["code"].as_str().unwrap()).collect();
        assert_eq!(codes, ["batch_refused", "idempotency_conflict"]);
        assert_eq!(cli.task_count(), 3);
    }
}

#[test]
fn an_atomic_submit_takes_at_most_10000_tasks() {
    let cli = Cli::new(Engine::Sqlite);
    let most = "{\"action_kind\": \"agent\"}\n".repeat(10_000);
    let more = format!("{most}{{\"action_kind\": \"agent\"}}\n");
    from_stdin(&cli, &["--atomic"], more).refused(1, "has more than 10000 tasks");
    assert!(cli.is_untouched());
    assert_eq!(from_stdin(&cli, &["--atomic"], most).done().lines().count(), 10_000);
    assert_eq!(cli.task_count(), 10_000);
}

#[test]
fn lines_are_stored_before_the_input_ends() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let mut command = cli.command(["submit", "--from", "-"]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let (mut input, output) = (child.stdin.take().unwrap(), child.stdout.take().unwrap());
        let mut ids = BufReader::new(output).lines();
        for number in 1..=3 {
            // The first task is stored although the next line has already begun.
            input.write_all(format!("{}\n{{\"action", agent("x")).as_bytes()).unwrap();
            let id = ids.next().unwrap().unwrap();
            cli.run(&["show", &id]).done();
            input.write_all(b"_kind\": \"flow\"}\n").unwrap();
            ids.next().unwrap().unwrap();
            assert_eq!(cli.task_count(), 2 * number);
        }
        drop(input);
        assert!(child.wait().unwrap().success());
    }
}

#[test]
fn a_submit_that_is_killed_and_repeated_stores_every_keyed_task_once() {
    const TASKS: usize = 3000;
    for engine in engines() {
        let cli = Cli::new(engine);
        cli.submit(&["flow"]);
        let file: String = (0..TASKS).map(|n| keyed(&format!("k{n}")) + "\n").collect();
        std::fs::write(cli.place.dir.path().join("tasks.jsonl"), file).unwrap();
        let mut printed: Vec<String> = Vec::new();
        let mut longest = 0;
        for round in 1..=12 {
            let mut submit = cli.command(["submit", "--from", "tasks.jsonl"]);
            let mut child = submit.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
            std::thread::sleep(Duration::from_millis(round * 12));
            child.kill().unwrap();
            let mut out = String::new();
            child.stdout.take().unwrap().read_to_string(&mut out).unwrap();
            child.wait().unwrap();
            let whole = out.rfind('\n').map_or("", |end| &out[..end]);
            let ids: Vec<String> = whole.lines().map(str::to_owned).collect();
            let both = ids.len().min(printed.len());
            assert_eq!(ids[..both], printed[..both], "the same tasks have the same ids");
            longest = longest.max(ids.len());
            if ids.len() > printed.len() {
                printed = ids;
            }
        }
        let ids = cli.run(&["submit", "--from", "tasks.jsonl"]).done();
        let ids: Vec<&str> = ids.lines().collect();
        assert_eq!(ids.len(), TASKS);
        assert_eq!(ids[..printed.len()], printed);
        assert_eq!(cli.task_count(), 1 + TASKS);
        println!("{}: {longest} of {TASKS} ids were printed before a kill", engine.name());
    }
}

#[test]
#[ignore = "a very large input: .ci/run stress"]
fn endless_lines_and_files_are_read_in_bounded_memory() {
    let cli = Cli::new(Engine::Sqlite);
    let program = env!("CARGO_BIN_EXE_leasehold");
    // The input is one line of 60 MB and 40 MB of valid lines. The program may use 30 MB for data.
    let filler = "x".repeat(100_000);
    let task = format!(
        r#"{{"action_kind": "flow_yaml", "args": {{"action_flow_yaml": "{filler}"}}, "idempotency_key": "k"}}"#
    );
    std::fs::write(cli.place.dir.path().join("task"), task).unwrap();
    let script = format!(
        r#"{{ head -c 60000000 /dev/zero | tr '\0' x; echo; yes "$(cat task)" | head -n 400; }} |
           {{ ulimit -d 30000; exec {program} submit --from - 2>err; }} | sort -u"#
    );
    let mut shell = Command::new("sh");
    shell.args(["-c", &script]).env("LEASEHOLD_STORE", &cli.place.url);
    let answer = run(shell.current_dir(cli.place.dir.path()));
    let errors = std::fs::read_to_string(cli.place.dir.path().join("err")).unwrap();
    assert_eq!(
        errors,
        "leasehold: line 1: it has more than 16 MiB: shorten it\n\
         leasehold: 1 of 401 tasks rejected; the others were queued\n"
    );
    assert_eq!(answer.out.lines().count(), 1, "{answer:?}");
    assert_eq!(cli.task_count(), 1);
}
