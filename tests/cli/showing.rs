//! `show` is prose, and the listings have JSON.

use serde_json::json;

use crate::cli::desk::Desk;

#[test]
fn show_prints_no_json() {
    let desk = Desk::new();
    desk.sh(r#"leasehold start
        leasehold agent claude -wn agent --merge --budget 2.5 --check 'make test' 'One
status: forged' -- --max-turns 3
        leasehold add -wn batch --each n=1 ./train.sh {n}; leasehold stop
        leasehold add -n command --timeout 90 --expect-filled 'a b' --expect-json stdout --schema '{"required": ["a"]}' true
        leasehold submit own -n custom --accept-kind own --args '{"size": {"w": 1}, "rows": [[1, 2], {}], "\u001b": null}'
        leasehold submit workflow -n flow --allow-command make \
            --args '{"steps": [{"kind": "command", "args": {"action_command": "make", "action_command_args": ["a b"]}}]}'"#);
    for (name, part) in [
        ("agent", "arguments:\n  prompt:\n    One\n    status: forged\n"),
        ("agent", "  check: make test\n  check timeout: 30 min\n"),
        ("agent", "  access: edit\n  budget: $2.50\n  flags: --max-turns 3\n"),
        ("batch.1", "results: acc=0.5\n"),
        (
            "command",
            "  timeout: 90 s\n  expect filled: 'a b'\n  expect json: stdout\n  schema:\n    required: a\n",
        ),
        ("custom", "  size:\n    w: 1\n  rows:\n    1: 1 2\n    2: -\n  \\u{1b}: -\n"),
        ("flow", " command: make 'a b'\n"),
    ] {
        let shown = desk.sh(&format!("leasehold show {name}"));
        assert!(shown.contains(part), "{part}\n{shown}");
    }
    let tasks = desk.json("leasehold list --json");
    for task in
        tasks.as_array().unwrap().iter().map(|task| task["id"].as_str().unwrap()).chain(["batch"])
    {
        let shown = desk.sh(&format!("leasehold show {task}"));
        assert!(!["{\"", "[\"", "\":"].iter().any(|mark| shown.contains(mark)), "{shown}");
    }
}

#[test]
fn the_overview_and_the_settings_have_json() {
    let desk = Desk::new();
    assert_eq!(desk.json("leasehold --json")["waiting"], json!([]));
    desk.sh("leasehold add -n a echo TOKEN=hunter2; leasehold add -n b --each n=1,2 echo {n}");
    for line in
        ["leasehold --json", "leasehold status --json", "leasehold --watch --json | head -n 1"]
    {
        let seen = desk.json(line);
        assert_eq!(
            (&seen["counts"]["waiting"], &seen["batches"][0]["name"]),
            (&json!(3), &json!("b"))
        );
        assert!(
            seen["waiting"][0]["name"] == "a" && !seen.to_string().contains("hunter2"),
            "{seen}"
        );
    }
    let piped = desk.sh("leasehold status --watch | { grep -q '3 waiting'; leasehold cancel a >&2; grep -m 1 ended; }");
    assert_eq!(piped, "2 waiting · 1 ended in 24 h\n");
    let store = desk.json("leasehold --store sqlite:/q.db config --json")[0].take();
    assert_eq!(
        [&store["key"], &store["value"], &store["origin"]],
        ["store", "sqlite:/q.db", "--store"]
    );
}

#[test]
fn a_verb_for_one_task_says_what_to_type_for_a_batch() {
    let desk = Desk::new();
    desk.sh("leasehold add -n b --worktree --each n=1,2 echo {n}");
    for line in [
        "diff b",
        "reply b More",
        "history b",
        "steps b",
        "retry --edit b",
        "add --base-task b true",
    ] {
        desk.run(&format!("leasehold {line}"))
            .refused(1, "b is a batch: name one of its tasks, such as b.1");
    }
}
