//! How an agent is started, and what people see of its result.

use std::fs;

use serde_json::json;
use testkit::bench::{on_engines, on_sqlite};
use testkit::replay::{ANSWER, call, plan, program};

use crate::agents::support::{
    agent, assert_has, configure, exits, recording, refusal, run, show, work,
};

#[test]
fn the_result_is_stored_and_the_log_keeps_its_bytes() {
    on_engines(|bench| {
        let id = agent(
            bench,
            "claude",
            &["--model", "opus", "--", "--append-system-prompt", "{id} ${x}"],
        );
        work(bench, &[]);
        assert_has(call(bench, 1), "--permission-mode acceptEdits --settings {");
        assert_has(call(bench, 1), "--append-system-prompt {id} ${x} --model opus");
        let task = show(bench, &id);
        assert_eq!(
            json!([task["answer"], task["cost_usd"], task["needs_attention"]]),
            json!([ANSWER, 0.018, false])
        );
        assert_has(run(bench, &["show", &id]), "\nanswer:\n  The work is done.");
        assert_eq!(run(bench, &["log", &id]), recording("claude/work.stdout").trim_end());
        assert_eq!(run(bench, &["log", &id, "--transcript", "-n", "1"]), "- second finding");
        if bench.engine() == "postgres" {
            assert_has(
                run(bench, &["log", &id, "--transcript", "--state-dir", "other"]),
                "● Write a.txt\n",
            );
        }
    });
}

#[test]
fn denied_tools_and_killed_leftovers_need_attention() {
    on_engines(|bench| {
        plan(
            bench,
            &["denied", "work cat; sleep 600 &", "work cat; sleep 600 &", "work head -c 500"],
        );
        let tasks = [
            (
                run(bench, &["submit", "claude", "--arg", "prompt=hi"]),
                "denied: Write `a.txt`, Bash `python3",
            ),
            (agent(bench, "claude", &[]), "was killed"),
            (agent(bench, "claude", &["--check", "true"]), "was killed"),
            (agent(bench, "claude", &[]), "no result"),
        ];
        work(bench, &[]);
        assert_eq!(call(bench, 1), "-p --output-format stream-json --verbose -- hi");
        for (id, why) in tasks {
            assert_eq!(show(bench, &id)["needs_attention"], true);
            assert_has(exits(0, &mut program(bench, &["wait", &id])).1, why);
        }
        assert_eq!(run(bench, &[]).matches("\n! ").count(), 4);
    });
}

#[test]
fn an_empty_answer_needs_attention_unless_the_agent_has_changed_a_file() {
    on_sqlite(|bench| {
        let silent = r#"work sed 's/"The work is done[^"]*"/" "/'"#;
        let failing = r#"sed 's/"type":"tool_result"/&,"is_error":true/'"#;
        plan(
            bench,
            &[silent, &format!("{silent} | grep -v Write"), &format!("{silent} | {failing}")],
        );
        let [writing, idle, failed] = [(); 3].map(|()| agent(bench, "claude", &[]));
        work(bench, &[]);
        assert_eq!(show(bench, &writing)["needs_attention"], false);
        for id in [idle, failed] {
            assert_has(exits(0, &mut program(bench, &["wait", &id])).1, "gave an empty answer");
        }
    });
}

#[test]
fn a_custom_kind_selects_a_format_and_an_access_level_replaces_its_permissions() {
    on_sqlite(|bench| {
        let command =
            r#"["codex", "exec", "--profile", "mine", "--sandbox=danger-full-access", "{prompt}"]"#;
        configure(bench, &format!("[kind.mine]\nformat = 'codex'\ncommand = {command}"));
        let id = agent(bench, "mine", &["--access", "read"]);
        work(bench, &[]);
        assert_has(call(bench, 1), "exec --profile mine -s read-only --skip-git-repo-check ");
        assert_has(call(bench, 1), " --json Fix it  --- ");
        assert!(!call(bench, 1).contains("danger"));
        assert_eq!(show(bench, &id)["answer"], ANSWER);
        assert_has(run(bench, &["log", &id, "--transcript"]), "● Edit");
        configure(
            bench,
            "[kind.mine]\nformat = 'codex'\ncommand = ['sh', '-c', 'codex exec \"$0\"', '{prompt}']",
        );
        assert_has(refusal(bench, &["agent", "mine", "hi"]), "would drop the agent's flags");
    });
}

#[test]
fn a_prompt_is_text_from_an_argument_a_file_or_a_pipe() {
    on_sqlite(|bench| {
        let prompt = "- Grüße {id} {{x}}\n- $(b)";
        let windows = format!("\u{feff}{prompt}\n").replace('\n', "\r\n");
        fs::write(bench.file("utf8"), &windows).unwrap();
        fs::write(
            bench.file("utf16"),
            Vec::from_iter(windows.encode_utf16().flat_map(u16::to_le_bytes)),
        )
        .unwrap();
        for source in [prompt, "@utf8", "@utf16", "-"] {
            exits(
                0,
                program(bench, &["agent", "codex", source])
                    .stdin(fs::File::open(bench.file("utf8")).unwrap()),
            );
        }
        work(bench, &[]);
        for number in 1..=4 {
            assert_has(call(bench, number), " -- - Grüße {id} {{x}} - $(b)  --- ");
        }
    });
}

#[test]
fn what_cannot_work_is_refused_at_submit() {
    on_sqlite(|bench| {
        for (words, why) in [
            (&["codex", "hi", "--budget", "1"][..], "reports no price"),
            (&["claude", "hi", "--budget", "0"], "positive amount"),
            (&["claude", "hi", "--budget", "NaN"], "positive amount"),
            (&["claude", "hi", "--model=--yolo"], "name of a model"),
            (&["claude", " "], "empty"),
            (&["claude", "@missing"], "missing"),
        ] {
            assert_has(refusal(bench, &[&["agent"], words].concat()), why);
        }
        assert_eq!(bench.runs(), []);
    });
}

#[test]
fn a_missing_sandbox_is_reported_at_submit_and_by_doctor() {
    on_sqlite(|bench| {
        for words in [&["agent", "claude", "hi"][..], &["doctor"]] {
            let output = program(bench, words).env("PATH", bench.file("bin")).output().unwrap();
            let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
            assert_has(text, "sandbox of Claude Code is unavailable (bwrap and socat not found)");
        }
    });
}

#[test]
fn a_store_of_the_previous_format_is_read_without_a_migration() {
    on_engines(|bench| {
        run(bench, &["submit", "claude", "--name", "old", "--arg", "prompt=hi"]);
        work(bench, &[]);
        for migration in
            ["2027-01-02-000024_accounts", "2027-01-01-000023_work", "2026-12-25-000007_agents"]
        {
            let down = format!(
                "{}/migrations/{}/{migration}/down.sql",
                env!("CARGO_MANIFEST_DIR"),
                bench.engine()
            );
            let version = String::from_iter(migration.chars().filter(char::is_ascii_digit));
            let forget = format!("DELETE FROM leasehold_migrations WHERE version = '{version}'");
            bench.place.raw().run(&(fs::read_to_string(down).unwrap() + &forget));
        }
        assert_eq!(show(bench, "old")["cost_usd"], 0.018);
        assert_has(run(bench, &["list", "--cost"]), "$0.018");
        assert_has(run(bench, &[]), " old ");
        let new = agent(bench, "claude", &[]);
        work(bench, &[]);
        assert_eq!(show(bench, &new)["answer"], ANSWER);
    });
}
