//! What an agent's result says: questions, warnings, and checks that do not start.

use leasehold::internal::isolation_problem;
use leasehold::types::Isolation;

use crate::worktrees::support::{COMMIT, assert_has, in_repo, in_repo_on_engines};

#[test]
fn a_question_fails_once_halts_nothing_and_its_reply_brings_back_the_dependents() {
    in_repo_on_engines(|repo| {
        let long = "word ".repeat(2000);
        let ask = format!(
            r"printf %s '{long}\n\nWhich one?\nOUTCOME: question' >~/answer-$LEASEHOLD_TASK_ID"
        );
        let prompt = format!("if test {{n}} = 1; then {ask}; else touch two; fi");
        let batch = ["--each", "n=1,2", "--halt-after", "1", "--max-parallel", "1"];
        repo.run(&["add", "-n", "older", "false"]);
        repo.run(
            &[&["agent", "claude", "-n", "t", "--check", "test -e two", &prompt][..], &batch]
                .concat(),
        );
        repo.add("child", &["--base-task", "t.1"], "cp one copy");
        repo.run(&["add", "-n", "last", "--after-task", "t", "true"]);
        repo.work();
        let statuses =
            || ["t.1", "t.2", "child", "last"].map(|name| repo.show(name)["status"].clone());
        assert_eq!(statuses(), ["failed", "completed", "cancelled", "cancelled"]);
        let fields = ["agent_outcome", "status_reason_code", "status_reason_summary"];
        assert_eq!(
            fields.map(|name| repo.show("t.1")[name].clone()),
            ["question", "run.failed.agent_question", "asks: Which one?"]
        );
        assert_eq!(repo.agent_runs(), 2);
        let report = repo.run(&["report"]);
        assert_has(&report, "NEEDS YOU\n? t.1 ");
        assert_has(repo.reported(), "its check fails, and it also fails on main");
        let (_title, rest) = report.split_once("asks").unwrap();
        assert_eq!(rest.split("leasehold reply").next().unwrap().matches("word").count(), 2000);

        let answer =
            r"cp ready one; printf %s 'Did it.\nOUTCOME: done' >~/answer-$LEASEHOLD_TASK_ID";
        let reply = [
            "reply",
            "t.1",
            "--key",
            "k",
            "--setup",
            "touch ready",
            "--check",
            "test -e one",
            answer,
        ];
        assert_eq!(repo.run(&reply), repo.run(&reply));
        repo.work();
        assert_eq!(statuses(), ["completed"; 4]);
        assert_eq!(
            ["agent_outcome", "answer"].map(|name| repo.show("t.1")[name].clone()),
            ["done", "Did it."]
        );
        assert_eq!(repo.changes("leasehold/child"), "A copy A one A ready");
        assert_has(repo.bench.lines("prompt").concat(), "must pass: `test -e one`");
        repo.run(&["verify"]);
    });
}

#[test]
fn only_an_instructed_agent_can_be_blocked() {
    in_repo(|repo| {
        let prompt = "echo 'OUTCOME: blocked' >~/answer-$LEASEHOLD_TASK_ID";
        repo.run(&["agent", "claude", "-n", "instructed", "--in-place", prompt]);
        repo.run(&["submit", "claude", "-n", "plain", "--arg", &format!("prompt={prompt}")]);
        repo.work();
        assert_eq!(
            ["instructed", "plain"].map(|name| repo.show(name)["status_reason_code"].clone()),
            ["run.failed.agent_blocked", "run.completed.ok"]
        );
        assert_has(repo.run(&["clean"]), "1 task removed\n1 task kept, waiting for a reply");
        assert_eq!(repo.run(&["clean", "--status", "failed"]), "1 task removed");
    });
}

#[test]
fn work_in_a_nested_repository_is_named() {
    in_repo(|repo| {
        repo.sh(&format!(
            "git init -qb main ~/library; (cd ~/library; echo code >code; echo built >.gitignore; git add .; {COMMIT} -m start)
             git -c protocol.file.allow=always submodule -q add ~/library library
             echo own >.gitignore; git add .; {COMMIT} -m library"
        ));
        for (script, nested) in [
            ("git init -q inner; touch inner/work", Some("inner")),
            ("git worktree add -q --detach own/tree; touch x", Some("own/tree")),
            ("echo more >>library/code; touch x", Some("library")),
            ("touch library/new", Some("library")),
            ("git init -q own/download; touch x library/built", None),
        ] {
            let warning = nested.map(|name| {
                format!("its work in the nested repository {name} is not on the branch; to keep it, copy it from the kept worktree")
            });
            assert_eq!(repo.agent("t", &[], script), warning.unwrap_or_default());
        }
    });
}

#[test]
fn doubtful_work_needs_attention_and_the_output_of_the_check_does_not() {
    in_repo(|repo| {
        repo.sh(&format!(
            "echo 'mkdir -p __pycache__; touch __pycache__/x junit.xml; echo $$ >test.log' >check.sh; echo 'def test_a(): pass' >test_a.py
             git add .; {COMMIT} -m tests"
        ));
        for (script, expected) in [
            ("echo new >a; echo failed >test.log", ""),
            ("true", "the agent made no changes"),
            (
                &format!("git rm -q test_a.py; {COMMIT} -m less"),
                "it deleted the tests in test_a.py",
            ),
            (
                "touch x; echo OUTCOME: partial >~/answer-$LEASEHOLD_TASK_ID",
                "the agent's outcome is `partial`",
            ),
            ("mv test_a.py off.py", "it deleted the tests in test_a.py"),
            ("echo >check.sh", "it edited the check's script check.sh"),
        ] {
            assert_eq!(
                repo.agent("t", &["--setup", "touch made", "--check", "sh check.sh"], script),
                expected
            );
        }
        assert_eq!(repo.changes("leasehold/t"), "M a A made");
        repo.assert_tidy();
    });
}

#[test]
fn a_check_that_does_not_start_buys_at_most_one_repair() {
    in_repo(|repo| {
        for (check, runs) in [
            ("absent", 1),
            ("absent --all", 1),
            ("./absent", 2),
            ("true && absent", 2),
            ("exit 1", 3),
        ] {
            repo.agent("t", &["--check", check, "--max-failures", "3"], "true");
            let task = repo.show("t");
            assert_eq!(task["lease_attempts"], runs, "{check}");
            assert_has(
                task["status_reason_summary"].as_str().unwrap(),
                &format!("the check \"{check}\""),
            );
        }
    });
}

#[test]
fn a_sandbox_that_cannot_start_on_the_worker_needs_attention() {
    in_repo(|repo| {
        repo.sh(r#"mkdir ~/bin; printf '#!/bin/sh\ncase "$*" in *--proc*) echo no proc >&2; exit 1; esac' | tee ~/bin/socat >~/bin/bwrap
                   chmod +x ~/bin/*; echo 'PATH=~/bin:$PATH' >~/profile"#);
        let script = "touch $LEASEHOLD_TASK_ID; echo Done >~/answer-$LEASEHOLD_TASK_ID";
        // Claude Code prefers a bubblewrap that the user cannot replace.
        if isolation_problem(Isolation::Full).is_none() && repo.sh("id -u") != "0" {
            assert_eq!(repo.agent("first", &[], script), "");
        }
        repo.sh("ln -s /usr/bin ~/system; echo 'PATH=~/bin:${PATH%%:*}:~/system' >~/profile");
        assert_has(repo.agent("t", &[], script), "could not start, so commands failed (no proc)");
    });
}

#[test]
fn a_reply_runs_its_new_setup_in_a_kept_tree() {
    in_repo(|repo| {
        repo.agent("t", &["--setup", "echo 1 >>~/setups"], "touch kept.log");
        repo.run(&["reply", "t", "true"]);
        repo.run(&["reply", "t", "--setup", "echo 2 >>~/setups", "true"]);
        repo.work();
        assert_eq!(repo.bench.lines("setups"), ["1", "2"]);
    });
}

#[test]
fn a_reply_that_only_repairs_the_check_completes_and_brings_back_the_dependents() {
    in_repo(|repo| {
        repo.run(&["agent", "claude", "-n", "t", "--check", "absent", "touch x"]);
        repo.run(&["add", "-n", "next", "--after-task", "t", "true"]);
        repo.work();
        repo.run(&["reply", "t", "--check", "test -e x", "true"]);
        repo.work();
        assert_eq!(["t", "next"].map(|name| repo.attention(name)), ["", ""]);
    });
}

#[test]
fn a_question_can_be_answered_again_after_a_cancelled_reply() {
    in_repo(|repo| {
        let id = repo.run(&[
            "agent",
            "claude",
            "-n",
            "t",
            "echo OUTCOME: question >~/answer-$LEASEHOLD_TASK_ID",
        ]);
        repo.run(&["add", "-n", "next", "--after-task", "t", "true"]);
        repo.work();
        repo.run(&["cancel", &repo.run(&["reply", &id, "a typo"])]);
        repo.run(&["reply", &id, "touch x"]);
        repo.work();
        assert_eq!(["t", "next"].map(|name| repo.show(name)["status"].clone()), ["completed"; 2]);
    });
}
