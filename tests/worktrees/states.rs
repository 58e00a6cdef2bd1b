//! Where a piece of work stands after each turn of events, and whether the advice for it works.

use std::fs;

use serde_json::{Value, json};

use super::support::{MERGED, Repo, assert_has, in_repo, in_repo_on_engines};
use super::views::{items, text};

/// A script with which an agent ends its turn with this outcome.
pub(super) fn ends_with(outcome: &str) -> String {
    format!("echo 'OUTCOME: {outcome}' >~/answer-$LEASEHOLD_TASK_ID")
}

impl Repo<'_> {
    fn next(&self, task: &str) -> Vec<String> {
        items(&self.show(task)["work"]["next"]).iter().map(|it| text(it).to_owned()).collect()
    }

    fn ready_names(&self) -> Vec<String> {
        self.ready(&self.json(&["report"])).into_iter().collect()
    }

    fn request(&self, words: &[&str]) {
        self.run(words);
        self.work();
    }
}

/// Brings the task `t` into the state with this reason.
pub(super) fn cause(repo: &Repo<'_>, reason: &str) {
    let agent = |options: &[&str], script: &str| drop(repo.agent("t", options, script));
    let merged = || agent(&["--merge", "--squash"], "seq -f t%g 6 >t; echo rest >rest");
    match reason {
        "question" | "blocked" => agent(&[], &format!("touch t; {}", ends_with(reason))),
        "red_base" => agent(&["--check", "false"], &format!("touch t; {}", ends_with("blocked"))),
        "check_failed" => agent(&["--check", "test ! -e t", "--max-failures", "1"], "touch t"),
        "failed" => repo.request(&["add", "--worktree", "-n", "t", "false"]),
        "doubt" => agent(&["--merge"], "printf '<<<<<<< a\\n' >t"),
        "conflict" => {
            agent(&[], "echo t >a");
            repo.sh("echo own >a; git commit -qam own");
        }
        "merge_failed" => {
            repo.repairs_with("true");
            repo.complete("other", &["--merge"], "echo other >a");
            agent(&["--merge"], "echo t >a");
        }
        "partly_taken" => {
            merged();
            repo.sh("git checkout leasehold/t t; git commit -qm part");
        }
        "reverted" => {
            merged();
            repo.sh(&format!("git merge -q {MERGED}; git revert --no-edit HEAD"));
        }
        "changed_since_merge" => {
            merged();
            repo.sh(&format!("git branch -D {MERGED}"));
        }
        "in_merged_branch" => {
            merged();
            repo.sh("git switch -qc other");
        }
        "on_own_branch" => agent(&[], "touch t"),
        "base_gone" => {
            merged();
            repo.sh("git branch -m trunk");
        }
        _ => unreachable!("{reason}"),
    }
}

#[test]
fn no_advised_command_refuses() {
    let stuck = "question blocked red_base check_failed failed doubt conflict merge_failed \
                 partly_taken reverted changed_since_merge";
    let stuck = stuck.split_whitespace().map(|reason| ("needs_you", reason));
    let ready = ["in_merged_branch", "on_own_branch", "base_gone"].map(|reason| ("ready", reason));
    for (state, reason) in stuck.chain(ready) {
        // A command that changes something gets the state anew.
        let followed = std::sync::Mutex::new((0, 1));
        while followed.lock().map(|it| it.0 < it.1).unwrap() {
            in_repo(|repo| {
                repo.with_identity();
                cause(repo, reason);
                assert_eq!(repo.stands("t"), format!("{state} {reason}"));
                let commands = repo.next("t");
                let (count, total) = &mut *followed.lock().unwrap();
                *total = commands.len();
                assert!(*count < *total, "{reason} has no advice");
                for command in &commands[*count..] {
                    repo.follow(command, "touch reply");
                    *count += 1;
                    if !command.starts_with("leasehold diff")
                        && !command.starts_with("leasehold log")
                    {
                        break;
                    }
                }
            });
        }
    }
}

#[test]
fn dropped_work_is_no_failure_on_any_screen_but_keeps_its_status_and_exit_code() {
    in_repo_on_engines(|repo| {
        let list = format!("touch bad\n{}\ntouch good\n", ends_with("question"));
        fs::write(repo.bench.file("list"), list).unwrap();
        let options = "agent claude -n todo --merge --max-failures 1 --each ../list {line} --check";
        repo.request(&[&Vec::from_iter(options.split(' '))[..], &["test ! -e bad"]].concat());
        assert_has(repo.run(&["show", "todo"]), "tasks: 1 ready, 2 need you");
        repo.run(&["discard", "todo.1", "todo.2"]);

        let mut screens = Vec::from(
            [&[][..], &["report"], &["list"], &["list", "--batches"], &["list", "todo"]]
                .map(|words| repo.run(words)),
        );
        for verb in ["show", "why"] {
            let heads = ["todo", "todo.1", "todo.2"].map(|name| repo.run(&[verb, name]));
            screens.extend(heads.map(|it| it.split("\nerror:").next().unwrap().to_owned()));
        }
        screens.extend(["todo", "todo.*", "todo.2"].map(|name| repo.says(1, &["wait", name])));
        for screen in screens {
            let screen =
                screen.split("\nsettings:").next().unwrap().replace("OUTCOME: question", "");
            for word in ["failed", "question", "✗", "leasehold retry", "needs you"] {
                assert!(!screen.contains(word), "{word}: {screen}");
            }
        }
        let batch = repo.show("todo");
        assert_eq!(batch["work"], json!({"ready": 1, "dropped": 2}));
        let released =
            [&batch["status"], &batch["counts"]["failed"], &repo.show("todo.2")["status"]];
        assert_eq!(released, [&json!("failed"), &json!(2), &json!("failed")]);
    });
}

#[test]
fn a_discarded_command_is_no_failure_of_its_batch() {
    in_repo(|repo| {
        repo.request(&["add", "-n", "s", "--each", "n=0,1", "--", "sh", "-c", "exit {n}"]);
        repo.run(&["discard", "s.2"]);
        for screen in [repo.run(&[]), repo.run(&["show", "s"]), repo.says(1, &["wait", "s"])] {
            assert_has(&screen, "1 dropped");
            assert!(!screen.contains("failed") && !screen.contains("retry"), "{screen}");
        }
    });
}

#[test]
fn a_blocked_agent_on_a_red_base_is_merged_for_free_and_then_waits_for_nothing() {
    in_repo(|repo| {
        repo.with_identity();
        let script = format!("touch t; {}", ends_with("blocked"));
        repo.agent("t", &["--merge", "--check", "test -e green"], &script);
        let report = repo.run(&["report"]).split_whitespace().collect::<Vec<_>>().join(" ");
        assert_has(&report, "also fails on main");
        assert_has(&report, "$ leasehold merge t");
        repo.sh("touch green; git add .; git commit -qm green");
        repo.request(&["merge", "t"]);
        assert_eq!(repo.stands("t"), "ready in_merged_branch");
        assert_eq!(repo.agent_runs(), 1);
        repo.sh(&format!("git merge -q {MERGED}"));
        repo.run(&["discard", "--merged"]);
        assert_eq!(repo.stands("t"), "taken in_base_branch");
        assert_eq!(repo.json(&["report"])["attention"], json!([]));
        repo.run(&["prune"]);
        assert_eq!(repo.json(&["list"]), json!([]));
    });
}

#[test]
fn ready_lists_all_that_the_merged_branch_holds() {
    in_repo(|repo| {
        for name in ["blocked", "good", "replying"] {
            repo.agent(name, &["--merge"], &format!("touch {name}"));
        }
        repo.agent("open", &[], "touch open");
        repo.request(&["reply", "blocked", &ends_with("blocked")]);
        repo.run(&["reply", "replying", "touch more"]);
        assert_eq!(repo.stands("blocked"), "needs_you blocked");
        assert_eq!(repo.stands("replying"), "waiting reply");
        assert_eq!(repo.ready_names(), ["blocked", "good", "replying"]);

        let report = repo.run(&["report"]);
        let section = report.split("\n\n").find(|section| section.starts_with("READY")).unwrap();
        let rows = section.lines().skip(2).filter(|line| !line.starts_with(' '));
        let names = Vec::from_iter(rows.map(|line| line.split_whitespace().nth(1).unwrap()));
        assert_eq!(names, ["blocked", "good", "replying"], "{report}");
    });
}

#[test]
fn a_reply_that_changes_nothing_leaves_the_earlier_result_as_it_was() {
    in_repo(|repo| {
        repo.with_identity();
        repo.agent("merged", &["--merge"], "touch merged");
        repo.agent("open", &[], "touch open");
        repo.agent("asked", &["--merge"], &format!("touch asked; {}", ends_with("question")));
        repo.agent("idle", &["--merge"], "true");
        for (name, expected) in [
            ("merged", "ready in_merged_branch"),
            ("open", "ready on_own_branch"),
            ("asked", "ready in_merged_branch"),
            ("idle", "needs_you doubt"),
        ] {
            repo.request(&["reply", name, "true"]);
            assert_eq!(repo.stands(name), expected);
            assert_has(repo.says(0, &["wait", name]), "the reply changed nothing");
            assert_eq!(repo.show(name)["needs_attention"], true);
        }
        assert_eq!(repo.ready_names(), ["asked", "merged"]);
        assert_eq!(repo.run(&["report"]).matches("changed nothing").count(), 4);
    });
}

#[test]
fn the_advice_names_the_base_and_outlives_it() {
    for ending in [
        "git merge -q --squash feature; git commit -qm feature; git branch -qD feature",
        "git merge -q feature; git branch -qd feature",
        "git switch -q feature; git branch -qM main",
    ] {
        in_repo(|repo| {
            repo.with_identity();
            repo.sh("git switch -qc feature; echo 1 >wip; git add .; git commit -qm wip");
            repo.agent("merged", &["--merge"], "touch merged");
            repo.agent("open", &[], "touch open");
            assert_eq!(repo.next("merged"), ["git merge leasehold-merged/feature"]);
            repo.sh("git switch -q main");
            assert_has(
                repo.run(&["report"]),
                "READY  git switch feature && git merge leasehold-merged/feature",
            );
            assert_eq!(repo.next("open"), ["git switch feature && git merge leasehold/open"]);

            repo.sh(ending);
            assert_eq!(repo.stands("merged"), "ready base_gone");
            assert_has(repo.says(1, &["merge", "open"]), "`leasehold merge open --into main`");
            let report = repo.run(&["report"]);
            let heading = report.lines().find_map(|line| line.strip_prefix("READY  ")).unwrap();
            for command in [heading, &repo.next("open")[0]] {
                repo.follow(command, "");
                repo.work();
            }
            repo.request(&["reply", "merged", "touch more"]);
            assert_eq!(repo.changes(MERGED), "A merged A more A open");
            assert_eq!(
                repo.sh(&format!("git log --format=%s main..{MERGED} | grep -c wip || :")),
                "0"
            );
            assert_eq!(repo.ready_names(), ["merged", "open"]);
        });
    }
}

#[test]
fn work_stays_taken_when_its_base_is_polished_squashed_and_deleted() {
    in_repo(|repo| {
        repo.with_identity();
        repo.sh("git switch -qc feature; echo 1 >wip; git add .; git commit -qm wip");
        repo.agent("polished", &["--merge", "--squash"], "echo rough >polished");
        repo.agent("kept", &["--merge", "--squash"], "echo kept >kept");
        repo.sh("git merge -q leasehold-merged/feature; echo fine >polished; git commit -qam fine");
        repo.sh("git switch -q main; git merge -q --squash feature; git commit -qm feature");
        repo.sh("git branch -qD feature");
        assert_eq!(repo.stands("polished"), "taken in_gone_base");
        assert_eq!(repo.stands("kept"), "taken in_base_branch");
        assert!(!repo.run(&["report"]).contains("READY"));

        repo.run(&["discard", "--merged"]);
        assert_has(repo.branches(), "leasehold/polished");
        assert!(!repo.says(0, &["prune"]).contains("skipped"));
    });
}

#[test]
fn accepted_failures_and_a_cancelled_reply_leave_no_trace_in_a_batch() {
    in_repo(|repo| {
        repo.with_identity();
        let prompt = format!("touch {{n}}; test {{n}} = 1 || {}", ends_with("question"));
        let check = ["--max-failures=1", "--check", "test ! -e ~/red"];
        let batch = ["agent", "claude", "-n", "t", "--append", "--each", "n=1,2", &prompt];
        let evening = [&batch[..], &check].concat();
        repo.sh("touch ~/red");
        repo.request(&evening);
        repo.sh("rm ~/red");
        repo.request(&["merge", "t.1", "t.2"]);
        repo.run(&["reply", "t.1", "true"]);
        repo.run(&["cancel", "t.1"]);
        assert!(!repo.run(&["report"]).to_lowercase().contains("cancelled"));

        repo.sh(&format!("git merge -q {MERGED}"));
        assert!(!repo.says(0, &evening).contains("not queued again"));
        let retried = repo.program(&["retry", "t"]).output().unwrap();
        assert!(!String::from_utf8_lossy(&retried.stderr).contains("waiting for a reply"));
        repo.work();
        assert_eq!(repo.agent_runs(), 2);
    });
}

#[test]
fn the_notification_of_a_batch_has_the_states_of_its_work() {
    in_repo(|repo| {
        let prompt = format!("touch {{n}}; test {{n}} = 1 || {}", ends_with("question"));
        let notify = "--notify=command:cat";
        repo.request(&["agent", "claude", "-n", "t", "--each", "n=1,2", notify, &prompt]);
        let sent = repo.bench.texts("SELECT CAST(payload AS TEXT) AS value FROM dispatch_outbox");
        let sent: serde_json::Value = serde_json::from_str(&sent[0]).unwrap();
        assert_eq!(sent["title"], "Batch t needs you");
        assert_has(text(&sent["text"]), ": 1 ready, 1 needs you. See t.2.");
        assert_eq!(sent["data"]["work"], serde_json::json!({"ready": 1, "needs_you": 1}));
    });
}

#[test]
fn after_a_rebase_the_advice_brings_no_old_commit_back() {
    in_repo(|repo| {
        repo.with_identity();
        repo.sh("echo 1 >wip; git add .; git commit -qm wip");
        repo.agent("t", &["--squash"], "touch t");
        repo.sh("git commit -q --amend -m reworded");
        for _ in ["merge", "take"] {
            repo.follow(&repo.next("t")[0], "");
            repo.work();
        }
        assert_eq!(repo.stands("t"), "taken in_base_branch");
        assert!(!repo.sh("git log --format=%s main").contains("wip"));
    });
}

#[test]
fn a_base_in_another_checkout_is_merged_there() {
    in_repo(|repo| {
        repo.with_identity();
        repo.agent("t", &["--merge"], "touch t");
        repo.sh("git switch -qc other; git worktree add -q ../trunk main");
        repo.follow(&repo.next("t")[0], "");
        assert_eq!(repo.stands("t"), "taken in_base_branch");
    });
}

#[test]
fn a_retry_of_a_batch_skips_a_failure_that_the_user_has_taken() {
    in_repo(|repo| {
        repo.request(&["add", "--worktree", "-n", "s", "--each", "n=1,2", "touch f{n}; false"]);
        repo.sh("git merge -q leasehold/s.1");
        assert_has(repo.says(0, &["retry", "s"]), "skipped s.1");
        assert_eq!(repo.show("s")["work"], json!({"taken": 1, "waiting": 1}));
    });
}

#[test]
fn a_notification_has_the_state_of_the_work() {
    in_repo(|repo| {
        let receiver = testkit::receiver::Receiver::start();
        let url = receiver.url("/");
        for (name, script) in [("good", "touch t"), ("asks", &ends_with("question"))] {
            repo.run(&["agent", "claude", "-n", name, "--notify", &url, script]);
            repo.worker(&["--until-empty", "--notify-allow", "127.0.0.1"]).leaves_with(0);
            let sent: Value = serde_json::from_str(
                &repo.bench.texts(&format!(
                    "SELECT payload AS value FROM dispatch_outbox WHERE schedule_run_id = '{}'",
                    text(&repo.show(name)["id"])
                ))[0],
            )
            .unwrap();
            let work = &sent["data"]["work"];
            assert_eq!(
                format!("{} {}", text(&work["state"]), text(&work["reason"])),
                repo.stands(name)
            );
            assert!(
                text(&sent["title"]).ends_with(&text(&work["state"]).replace('_', " ")),
                "{sent}"
            );
        }
    });
}
