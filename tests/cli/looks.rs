//! Holds how each verb looks: its help, its output and its exit code, on a wide and on a narrow terminal, without colour.
//!
//! After a wanted change run `INSTA_UPDATE=always cargo test --test suite looks`, and read the difference.

use testkit::places::Engine;

use crate::cli::program::{Answer, Cli};

/// The columns of a usual terminal, and of a narrow one.
const WIDTHS: [u32; 2] = [80, 60];

fn ask(cli: &Cli, columns: u32, line: &str) -> String {
    let mut command = cli.command(line.split(' ').filter(|word| !word.is_empty()));
    // The width of a column must not depend on the name of this machine.
    command.env("LEASEHOLD_SUBMITTER", "me@host");
    let answer = Answer::of(command.env("COLUMNS", columns.to_string()).output().unwrap());
    let code = answer.code.filter(|code| *code != 0).map(|code| format!("[exit code {code}]\n"));
    format!("$ leasehold {line}\n{}{}{}\n", answer.out, answer.err, code.unwrap_or_default())
}

fn verbs(cli: &Cli) -> Vec<String> {
    let all = cli.run(&["--help-all"]).done();
    let verbs = all.split("\nCommands:\n").nth(1).unwrap().split("\n\n").next().unwrap();
    let named = verbs.lines().filter(|line| line.starts_with("  ") && !line.starts_with("   "));
    named.map(|line| line.split_whitespace().next().unwrap().to_owned()).collect()
}

#[test]
fn help_fits_on_one_screen() {
    let cli = Cli::new(Engine::Sqlite);
    let verbs = verbs(&cli);
    assert!(verbs.len() >= 30, "{verbs:?}");
    for columns in WIDTHS {
        let mut shown = ask(&cli, columns, "--help");
        for verb in &verbs {
            let help = ask(&cli, columns, &format!("{verb} --help"));
            assert!(columns < 80 || help.lines().count() <= 40, "{help}");
            shown += &help;
        }
        insta::assert_snapshot!(format!("help_at_{columns}"), shown);
    }
}

/// Fixed ids and times, except for what is shown as a length of time.
const TASKS: &str = "
INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, exit_code, fired_at, created_at, updated_at,
  queued_at, leased_by, lease_expires_at, lease_attempts, execution_target, required_capabilities, error_detail,
  status_reason_code, status_reason_summary)
VALUES
  ('7f3a0000-0000-4000-8000-000000000001', '{}', 'command', '{\"action_command\": \"claude\", \"action_command_args\": [\"-p\", \"review the diff\"]}',
   'running', NULL, 1, 1700000001, NOW - 4350, 1, 'w:1', NOW + 250, 1, 'host', '[]', NULL, 'run.started.ok', 'claimed'),
  ('b04e0000-0000-4000-8000-000000000002', '{}', 'command', '{\"action_command\": \"./train.sh\", \"action_command_args\": [\"--epochs\", \"30\"]}',
   'queued', NULL, 1, 1700000002, NULL, 2, NULL, NULL, 0, 'host', '[\"gpu\"]', NULL, NULL, NULL),
  ('5d210000-0000-4000-8000-000000000003', '{}', 'agent', '{\"action_prompt\": \"tidy up\"}',
   'queued', NULL, 1, 1700000003, NULL, 3, NULL, NULL, 0, 'host', '[]', NULL, NULL, NULL),
  ('91c00000-0000-4000-8000-000000000004', '{}', 'command', '{\"action_command\": \"./check-links.sh\", \"action_command_args\": []}',
   'failed', 2, 1, 1700000004, NOW - 7350, 4, NULL, NULL, 1, 'host', '[]', 'dead link in docs/install.md', 'run.failed.exit_nonzero', 'exit code 2'),
  ('4f2a0000-0000-4000-8000-000000000005', '{}', 'workflow', '{\"steps\": [{\"kind\": \"agent\", \"name\": \"ask\"}]}',
   'completed', 0, 1, 1700000005, NOW - 11150, 5, NULL, NULL, 1, 'host', '[]', NULL, 'run.completed.ok', 'task execution completed');
INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, source, actor, created_at)
  SELECT 't' || id, 'schedule_run', id, 'queued', 'running', 'run.started.ok', 'claimed', 'system', 'w:1', updated_at - CASE status WHEN 'running' THEN 0 ELSE 750 END
  FROM schedule_runs WHERE lease_attempts = 1;
INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, source, actor, created_at)
  VALUES ('t', 'schedule_run', 'b04e0000-0000-4000-8000-000000000002', 'retry_wait', 'queued', 'run.retry.due', 'try again', 'system', 'w:1', 1700000002);
INSERT INTO leasehold_tasks (task_id, name, named_at, settings) VALUES
  ('7f3a0000-0000-4000-8000-000000000001', 'review', 1, '{}'),
  ('b04e0000-0000-4000-8000-000000000002', 'train', 1, '{\"permitted\": true}');
";

#[test]
fn each_verb_answers_as_before() {
    for columns in WIDTHS {
        let cli = Cli::new(Engine::Sqlite);
        let mut shown = ask(&cli, columns, "") + &ask(&cli, columns, "list");
        cli.submit(&["agent"]);
        let mut raw = cli.place.raw();
        raw.run("DELETE FROM schedule_runs");
        raw.run(&TASKS.replace("NOW", cli.sql_now()));
        cli.add_worker("w:1", "[]", 1);
        for line in [
            "",
            "list",
            "list --status failed",
            "show train",
            "history train",
            "steps 4f2a",
            "why train",
            "why review",
            "log train",
            "wait 91c0 4f2a",
            "workers",
            "runs",
            "pause --kind agent --reason upgrade",
            "pause --list",
            "resume --kind agent",
            "edit train --priority 5",
            "edit 91c0 --priority 5",
            "cancel train 5d21",
            "cancel 91c0",
            "parallel 2",
            "stop",
            "prune --older-than 90d --dry-run",
            "remove",
            "remove review",
            "remove 91c0",
            "notifications",
            "events --limit 1",
            "verify",
            "config",
        ] {
            shown += &ask(&cli, columns, line);
        }
        let filters = [
            (r"sqlite:\S+queue\.db", "STORE"),
            (r"(/[\w.-]+)+/\.tmp\w+", "DIR"),
            (r"[0-9a-f]+-[0-9a-f]+ 20\d\d-\S+Z [0-9a-f-]{36}", "EVENT TIME ID"),
            (r"\d+ [A-Z][a-z]{2} \d\d:\d\d:\d\d", "TIME"),
            // Columns of such times are wider on some days.
            (r"(LAST SEEN|SINCE|TIME) +", "$1 "),
            (r"\b(\d) s (ago|in)\b", "SECONDS"),
            (r"operator \S+", "operator USER"),
        ];
        insta::with_settings!({ filters => filters }, {
            insta::assert_snapshot!(format!("answers_at_{columns}"), shown);
        });
    }
}
