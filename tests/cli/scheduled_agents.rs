//! `schedule add --agent`.

use serde_json::json;

use crate::cli::desk::Desk;

#[test]
fn a_scheduled_prompt_is_the_task_that_agent_queues() {
    let desk = Desk::new();
    desk.sh(
        "echo 'Fix it' >prompt; leasehold init --no-try --check 'make test' --setup 'make deps'",
    );
    let stored = |name: &str| {
        let mut task = desk.json(&format!("leasehold show {name} --json"));
        task["settings"]["snapshot"].take();
        let setup = task["settings"]["worktree"].take()["setup"].take();
        (
            ["action_kind", "action_args", "execution_target", "needs", "settings"]
                .map(|it| task[it].take()),
            setup,
        )
    };
    let forms = [
        "'Fix it'",
        "--access read <prompt",
        "@prompt --backoff 2s --budget 2 --merge -- --max-turns 3",
    ];
    for (n, rest) in forms.iter().enumerate() {
        desk.sh(&format!(
            "leasehold agent claude -n a{n} {rest}
            leasehold schedule add s{n} @yearly --agent claude {rest}; leasehold schedule run s{n}"
        ));
        assert_eq!(stored(&format!("s{n}")), stored(&format!("a{n}")), "{rest}");
    }
    desk.sh(
        "leasehold cancel 'a*'; leasehold schedule run s0; leasehold start; leasehold wait 's*'",
    );
    assert_eq!(desk.sh("git branch --list 'leasehold/s0*'").lines().count(), 2);
    assert_eq!(desk.sh("git diff --name-only main leasehold-merged/main").lines().count(), 1);

    let next_at = desk.json("leasehold schedule list --json")[0]["next_at"].take();
    let next = desk.json("leasehold schedule next s0 -n 1 --json");
    assert_eq!(next, json!([{ "name": "s0", "at": next_at, "zone": next[0]["zone"] }]));
}

#[test]
fn nothing_is_read_as_something_else() {
    let desk = Desk::new();
    for (rest, code, words) in [
        ("--agent claude fix the tests", 2, "put the whole prompt in quotes"),
        ("'Fix it' --agent claude", 2, "move it before the prompt"),
        ("--agent claude Fix --modle x", 2, "did you mean --model?"),
        ("--agent claude '- a list'", 2, "put -- before"),
        ("--agent claud Fix", 2, "did you mean claude?"),
        ("--agent claude", 1, "the prompt is empty"),
        ("--model x -- true", 2, "--agent"),
    ] {
        desk.run(&format!("leasehold schedule add s @daily {rest}")).refused(code, words);
    }
    for (rest, command) in [
        ("echo --agent claude", "echo --agent claude"),
        ("--agent=claude -- '- a list'", "claude - a list"),
    ] {
        desk.sh(&format!("leasehold schedule add s @daily {rest}; leasehold schedule run s; leasehold schedule rm s"));
        assert_eq!(desk.json("leasehold show s --json")["command"], command);
    }
}
