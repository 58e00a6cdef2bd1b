//! Runs the examples of the help as they are written. A unit test parses all of them, also those that cannot run here.

use crate::cli::desk::Desk;

/// Examples with an invented id or host.
const INVENTED: [&str; 5] = ["7f3a", "8f3a", " ID", "db.example", "--remote box"];

/// Runs `before` and an example, for each example of this verb. Returns their outputs.
#[track_caller]
fn run_examples(desk: &Desk, verb: &str, before: &str) -> Vec<String> {
    let help = desk.sh(&format!("leasehold {verb} --help"));
    let lines = help.lines().filter(|line| line.starts_with("  leasehold"));
    let examples = lines.map(|line| line.trim().split("  ").next().unwrap());
    let real = examples.filter(|line| !INVENTED.iter().any(|word| line.contains(word)));
    let outputs: Vec<String> = real.map(|line| desk.sh(&format!("{before}\n{line}"))).collect();
    assert!(!outputs.is_empty(), "{help}");
    outputs
}

#[test]
fn the_first_screen_works_in_order() {
    let desk = Desk::new();
    desk.sh("echo '- Look' >TODO.md; echo 'agent = \"claude\"' >.leasehold.toml; leasehold init --trust");
    assert!(run_examples(&desk, "", "")[0].starts_with("+ todo.1  Look"));
    desk.sh("leasehold wait --all");
    assert_eq!(desk.sh("leasehold log train"), "epoch\n{\"acc\": 0.5}\n");
    assert_eq!(desk.json("leasehold show todo.1 --json")["status"], "completed");
}

#[test]
fn the_examples_for_commands_work() {
    let desk = Desk::new();
    desk.sh("leasehold start; leasehold add -n plot-1 true");
    for verb in ["add", "wait", "log", "list", "why", "report", "restart", "runs", "stop"] {
        let seeds = "leasehold add -wn sweep --each seed=1,2 -- ./train.sh --seed {seed}";
        run_examples(&desk, verb, if verb == "list" { seeds } else { "" });
    }
    let queue = "leasehold add -n train ./train.sh; leasehold add -n plot-1 false
        leasehold add -n sweep --each lr=1 false {lr}";
    run_examples(&desk, "edit", queue);
    run_examples(&desk, "cancel", queue);
    desk.sh("leasehold add -n login true; leasehold start");
    let fail =
        "leasehold add -wn train false || leasehold add -wn sweep --each lr=1 false {lr} || true";
    run_examples(&desk, "retry", fail);
    desk.sh("leasehold cancel train; leasehold wait --all || true");
    run_examples(&desk, "remove", fail);
    run_examples(&desk, "prune", "leasehold add -wn login true; leasehold add -wn sweep true");
}

#[test]
fn the_examples_for_agents_work() {
    let desk = Desk::new();
    desk.sh(
        "seq -f '- %g' 7 >TODO.md; echo Look | tee review.md >feedback.md; echo test: >Makefile
        mkdir docs; cp TODO.md docs/plan.md; git add .; git commit -qm more
        leasehold todo --agent claude; leasehold add --merge 'touch new'",
    );
    for verb in ["todo", "agent", "reply", "diff", "merge", "discard"] {
        run_examples(&desk, verb, "leasehold wait --all; git clean -qf");
    }
    // The first two are alternatives, and the third approves the file of the second.
    run_examples(
        &desk,
        "init",
        "grep -qs '^setup.*generate' .leasehold.toml || rm -f .leasehold.toml",
    );
}

#[test]
fn the_examples_for_the_queue_work() {
    let desk = Desk::new();
    run_examples(&desk, "schedule", "");
    desk.sh(r#"leasehold schedule rm nightly; leasehold schedule rm deps; leasehold add -n sweep --after 1h true
        echo '{"action_kind": "agent"}' >tasks.jsonl; mkdir ~/app"#);
    for verb in ["schedule add", "schedule edit", "limit", "pause", "submit", "backup", "relocate"]
    {
        run_examples(&desk, verb, "");
    }
    run_examples(&desk, "start", "leasehold stop || true");
    run_examples(&desk, "parallel", "");
    run_examples(&desk, "restore", "");
}
