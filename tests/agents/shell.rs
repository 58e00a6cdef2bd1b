//! Command lines: their shell, their placeholders, and the hint at `agent`.

use std::process::Command;

use testkit::bench::on_sqlite;
use testkit::replay::program;

use crate::agents::support::{assert_has, configure, exits, refusal, run, work};

#[test]
fn bash_syntax_runs_in_bash_or_is_refused() {
    on_sqlite(|bench| {
        let line = "echo {1..3}";
        let mut tasks = vec![run(bench, &["add", "--shell", "bash", line])];
        if exits(0, Command::new("sh").args(["-c", line])).0 == "1 2 3" {
            tasks.push(run(bench, &["add", line]));
        } else {
            for words in [
                &["add", line][..],
                &["add", "--check", line, "true"],
                &["add", "--max-failures", "2", "--retry-command", line, "true"],
                &["edit", &tasks[0], "--", line],
                &["schedule", "add", "s", "@daily", line],
            ] {
                assert_has(refusal(bench, words), "add --shell bash");
            }
        }
        configure(bench, "shell = ''");
        tasks.push(run(bench, &["add", "echo 1 2 3"]));
        configure(bench, "shell = 'bash'");
        tasks.push(run(bench, &["add", line]));
        work(bench, &[]);
        for id in tasks {
            assert_eq!(run(bench, &["log", &id]), "1 2 3");
        }
    });
}

#[test]
fn placeholders_leave_variables_alone_and_can_be_escaped() {
    on_sqlite(|bench| {
        configure(bench, "[kind.k]\ncommand = ['echo', '${home} {{name}} {name}']");
        let retry = "id=7 session=a; echo ${id}${session} {{session}} {{other}} {attempt}";
        let tasks = [
            run(bench, &["add", "--max-failures", "2", "--retry-command", retry, "false"]),
            run(bench, &["submit", "k", "--arg", "name={id}"]),
        ];
        work(bench, &[]);
        assert_eq!(
            tasks.map(|id| run(bench, &["log", &id])),
            ["7a {session} {{other}} 2", "${home} {name} {id}"]
        );
    });
}

#[test]
fn an_agent_as_a_command_gets_a_hint_once() {
    for words in [&["add", "--", "claude", "-p", "hi"][..], &["add", "claude -p hi | tee out"]] {
        on_sqlite(|bench| {
            let hint = "`leasehold agent claude PROMPT`";
            assert_has(exits(0, &mut program(bench, words)).1, hint);
            assert!(!exits(0, &mut program(bench, words)).1.contains(hint));
        });
    }
}
