//! What becomes of tasks when the sandbox of their agent is broken. `tests/agents/test_sandbox.py` has the real fault.

use std::fs;

use serde_json::json;

use super::support::{MERGED, Repo, assert_has, exits, in_repo, in_repo_on_engines};

const ERROR: &str = "apply-seccomp: unshare(CLONE_NEWUSER): Operation not permitted";

/// Writes `~/try`, after which the stand-in reports a command that its sandbox has failed, until `~/repaired` exists. The probe of
/// the worker does not see this fault.
fn break_sandbox(repo: &Repo<'_>) {
    let call = json!({"type": "tool_use", "name": "Bash", "input": {"command": "make"}});
    let error = json!({"type": "tool_result", "is_error": true, "content": format!("Exit code 1\n{ERROR}")});
    let call = json!({"type": "assistant", "message": {"content": [call]}});
    let error = json!({"type": "user", "message": {"content": [error]}});
    fs::write(repo.bench.file("call"), format!("{call}\n")).unwrap();
    fs::write(repo.bench.file("error"), format!("{error}\n")).unwrap();
    let script =
        "echo Done >~/answer-$LEASEHOLD_TASK_ID; cat ~/call; test -e ~/repaired || cat ~/error";
    fs::write(repo.bench.file("try"), script).unwrap();
}

fn host() -> String {
    leasehold::host_name().to_lowercase()
}

/// Queues a list whose items run one at a time. No worker is left running.
fn queue_list(repo: &Repo<'_>, list: &str) {
    let worker = repo.paused_worker();
    repo.todo(list, &["--max-parallel=1"]);
    drop(worker);
    repo.run(&["resume", "--all"]);
}

#[test]
fn the_tasks_from_todo_wait_after_the_first_fault_until_they_are_resumed() {
    in_repo_on_engines(|repo| {
        break_sandbox(repo);
        queue_list(repo, "* ; . ~/try; touch x\n* ; . ~/try; touch y\n");
        repo.work();
        assert_eq!(repo.agent_runs(), 1);
        let first = repo.show("todo.1");
        assert_eq!(first["status"], "queued");
        assert_eq!(first["status_reason_code"], "run.queued.sandbox");

        // A new worker keeps the pause, and runs other tasks as before.
        assert_has(repo.agent("own", &[], ". ~/try; touch z"), "the sandbox could not start");
        assert_eq!(repo.agent_runs(), 2);

        let command = format!("`leasehold resume --host {}`", host());
        let is_explained = |words: &[&str]| {
            let output = repo.program(words).output().unwrap();
            let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
            let text = Vec::from_iter(text.split_whitespace()).join(" ");
            assert!(text.contains(ERROR) && text.contains(&command), "{words:?}: {text}");
        };
        is_explained(&["report"]);
        is_explained(&["worker", "--until-empty", "--allow-command=claude"]);
        let _worker = repo.worker(&[]);
        repo.run(&["add", "--wait", "true"]);
        for words in [
            &[][..],
            &["why", "todo.2"],
            &["report"],
            &["doctor"],
            &["todo"],
            &["resume", "todo"],
            &["wait", "todo", "--timeout=4s"],
        ] {
            is_explained(words);
        }
        assert_eq!(repo.agent_runs(), 2);

        repo.sh("touch ~/repaired");
        assert_has(repo.run(&["resume", "--host", &host()]), "resumed: the tasks from todo");
        repo.run(&["wait", "todo"]);
        assert_eq!(repo.changes(MERGED), "A x A y");
    });
}

#[test]
fn the_pause_of_another_host_stops_nothing_here() {
    in_repo_on_engines(|repo| {
        queue_list(repo, "* ; touch x\n");
        let scope = leasehold::internal::domain::pause::Scope::Todo("elsewhere".parse().unwrap());
        let by = leasehold::internal::domain::transition::Principal::system("worker");
        futures_executor::block_on(repo.queue().pause(scope, by, None)).unwrap();
        repo.work();
        assert_eq!(repo.changes(MERGED), "A x");
    });
}

#[test]
fn a_fault_pauses_nothing_if_another_command_has_run_or_no_list_is_waiting() {
    in_repo(|repo| {
        break_sandbox(repo);
        assert_has(repo.agent("own", &[], ". ~/try; touch z"), "the sandbox could not start");
        queue_list(repo, "* ; cat ~/call; . ~/try; touch x\n");
        repo.work();
        assert_has(repo.attention("todo.1"), "the sandbox could not start");
        assert_eq!(repo.run(&["pause", "--list", "--json"]), "[]");
    });
}

#[test]
fn the_fault_of_another_task_pauses_the_items_that_need_a_sandbox() {
    in_repo(|repo| {
        break_sandbox(repo);
        queue_list(repo, "* ; touch x\n");
        repo.run(&["pause", "todo"]);
        repo.agent("own", &[], ". ~/try; touch z");
        repo.run(&["resume", "todo"]);

        let _worker = repo.worker(&[]);
        repo.run(&["add", "--wait", "true"]);
        repo.todo("* ; touch x\n* ; touch y\n", &["--access=full"]);
        exits(0, &mut repo.program(&["wait", "todo.2"]));
        assert_eq!(repo.show("todo.1")["lease_attempts"], 0);
    });
}
