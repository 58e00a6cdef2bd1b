//! Stacked work: each turn starts from the newest code, rows follow each other, and the merged branch stays fit to take.

use leasehold::internal::QueueExt;
use std::fs;

use testkit::polling::{check, until};
use testkit::receiver::Receiver;

use super::merging::KEEP_BOTH;
use super::states::ends_with;
use super::support::{COMMIT, MERGED, Repo, assert_has, gate, in_repo, in_repo_on_engines};
use super::views::items;
use crate::serve::client::Server;

impl Repo<'_> {
    pub(super) fn stacked(&self, name: &str, options: &[&str], script: &str) {
        self.run(&[&["agent", "claude", "--stack", "-n", name, script], options].concat());
    }

    /// Appends these scripts to the ordered batch `rows`.
    fn in_order(&self, scripts: &[&str]) {
        fs::write(self.bench.file("rows"), scripts.join("\n")).unwrap();
        let words = "agent claude -n rows --in-order --append --each lines:../rows {line}";
        self.run(&Vec::from_iter(words.split(' ')));
    }

    /// The words of a file in the merged branch.
    pub(super) fn merged_file(&self, file: &str) -> String {
        self.sh(&format!("git show {MERGED}:{file} | xargs"))
    }

    /// The added and removed lines that `diff` shows.
    fn changed_lines(&self, arguments: &[&str]) -> String {
        let diff = self.run(&[&["diff"], arguments].concat());
        let is_change = |line: &&str| {
            line.starts_with(['+', '-']) && !line.starts_with("+++") && !line.starts_with("---")
        };
        Vec::from_iter(diff.lines().filter(is_change)).join(" ")
    }

    pub(super) fn replied(&self, name: &str, script: &str) {
        self.run(&["reply", name, script]);
        self.work();
    }

    fn last_prompt(&self) -> String {
        fs::read_to_string(self.bench.file("prompt")).unwrap()
    }

    pub(super) fn commit(&self, script: &str) {
        self.sh(&format!("{script}; git add -A; {COMMIT} -m user"));
    }
}

#[test]
fn a_turn_starts_from_the_base_and_the_merged_branch_as_they_are_then() {
    in_repo_on_engines(|repo| {
        repo.stacked("one", &[], "echo one >>a");
        repo.stacked("two", &["--after-task", "one"], "echo two >>a; cp late seen");
        repo.commit("echo late >late");
        repo.work();
        assert_eq!([repo.merged_file("a"), repo.merged_file("seen")], ["a one two", "late"]);
        assert_eq!(repo.agent_runs(), 2);

        repo.commit("touch later");
        repo.stacked("three", &[], "test -e later -a -e seen && touch three");
        repo.work();
        assert_eq!(repo.run(&["diff", "three", "--name-only"]), "three");
        assert_eq!(repo.sh(&format!("git show --format= --name-only {MERGED}")), "three");
        repo.assert_tidy();
    });
}

#[test]
fn an_awaited_task_without_a_merge_must_be_merged_first() {
    in_repo(|repo| {
        repo.agent("helper", &[], "touch helper");
        repo.run(&["add", "--name", "plain", "true"]);
        repo.stacked(
            "user",
            &["--after-task", "helper", "--after-task", "plain"],
            "cp helper user",
        );
        repo.work();
        assert_eq!(repo.agent_runs(), 1);
        repo.sh("git merge -q leasehold/helper");
        repo.work();
        assert_eq!(repo.changes(MERGED), "A user");
    });
}

#[test]
fn a_turn_waits_unclaimed_for_a_pending_merge() {
    in_repo(|repo| {
        // The first check is the task's own.
        let second_time =
            format!("if test -e ~/checked; then {}; fi; touch ~/checked", gate("merge"));
        repo.merging_agent("one", &["--check", &second_time], "echo one >>a");
        repo.commit("touch moved");
        let worker = repo.worker(&[]);
        repo.until_at("merge");
        repo.stacked("two", &[], "echo two >>a");
        repo.run(&["add", "--wait", "true"]);
        assert_eq!(repo.show("two")["status"], "queued");
        assert_has(repo.run(&["why", "two"]), "merge");

        repo.open("merge");
        repo.run(&["wait", "two"]);
        assert_eq!(repo.merged_file("a"), "a one two");
        assert_eq!(repo.agent_runs(), 2);
        drop(worker);
    });
}

#[test]
fn a_reply_takes_in_the_newest_code_and_gets_its_conflicts() {
    in_repo(|repo| {
        repo.stacked("asks", &[], &format!("echo asks >>a; {}", ends_with("question")));
        repo.work();
        repo.stacked("other", &[], "echo other >>a; touch helper");
        repo.work();

        repo.run(&["reply", "asks", &format!("{KEEP_BOTH}; cp helper user")]);
        repo.work();
        assert_has(repo.last_prompt(), "helper");
        assert_has(repo.last_prompt(), "conflict");
        assert_eq!(repo.sh(&format!("git show {MERGED}:a | sort | xargs")), "a asks other");
        assert_eq!(repo.run(&["diff", "asks", "--name-only"]), "a\nuser");
        assert_eq!(repo.agent_runs(), 3);

        repo.run(&["reply", "asks", "echo 'Only an answer' >&2"]);
        let tip = repo.sh(&format!("git rev-parse {MERGED}"));
        repo.work();
        assert_eq!(repo.sh(&format!("git rev-parse {MERGED}")), tip);
    });
}

#[test]
fn discarded_work_does_not_return_through_later_work() {
    in_repo(|repo| {
        repo.stacked("dump", &[], "echo secret | tee dump >>a; echo secret >>sub/b");
        repo.work();
        repo.stacked("asks", &[], &format!("echo asked >>a; {}", ends_with("question")));
        repo.stacked("runs", &[], &format!("echo ran >>sub/b; {}", gate("runs")));
        let worker = repo.worker(&[]);
        repo.until_at("runs");
        repo.says(1, &["wait", "asks"]);
        repo.run(&["discard", "dump", "--wait"]);
        repo.open("runs");
        repo.run(&["wait", "runs"]);
        repo.run(&["reply", "asks", "--wait", "test ! -e dump && touch answered"]);
        assert_eq!(repo.changes(MERGED), "M a A answered M sub/b");
        assert_eq!([repo.merged_file("a"), repo.merged_file("sub/b")], ["a asked", "b ran"]);
        assert_eq!(repo.sh(&format!("git log --oneline {MERGED} -- dump")), "");
        drop(worker);
    });
}

#[test]
fn rows_wait_behind_a_question_without_holding_anything_up() {
    in_repo_on_engines(|repo| {
        let asks = format!("echo 2 >>a; {}", ends_with("question"));
        let rows = ["echo 1 >>a", &asks, "echo 3 >>a", "echo 4 >>a"];
        repo.in_order(&rows[..3]);
        repo.in_order(&rows);
        repo.work();
        assert_eq!(repo.agent_runs(), 2);
        assert_has(repo.run(&["report"]), "2 items wait for this");
        assert_has(repo.run(&["why", "rows.4"]), "rows.2");
        assert_has(repo.says(1, &["wait", "rows"]), "rows.3, rows.4 wait until rows.2 is merged");
        assert_has(repo.says(5, &["wait", "rows.4"]), "rows.4 waits until rows.2");
        repo.says(5, &["wait", "--all"]);
        let server = Server::start(repo.bench, &[]);
        for path in ["/tasks/rows.4?wait=50", "/tasks/rows?wait=50"] {
            assert_eq!(server.get(path)["stuck_behind"], repo.show("rows.2")["id"], "{path}");
        }
        drop(server);

        repo.run(&["reply", "rows.2", "echo yes >>a"]);
        repo.work();
        assert_eq!(repo.merged_file("a"), "a 1 2 yes 3 4");
        assert_eq!(repo.agent_runs(), 5);
        repo.run(&["wait", "rows"]);
    });
}

#[test]
fn a_merge_or_a_discard_lets_the_rows_continue() {
    for (verb, expected) in [("merge", "a 1 2"), ("discard", "a 2")] {
        in_repo(|repo| {
            repo.in_order(&[&format!("echo 1 >>a; {}", ends_with("blocked")), "echo 2 >>a"]);
            let receiver = Receiver::start();
            let worker = repo.worker(&["--notify", &receiver.url("/")]);
            let stored = "SELECT CAST(payload AS TEXT) AS value FROM dispatch_outbox";
            until(|| {
                check(repo.bench.texts(stored).concat().contains("1 item waits"), "not drained")
            });
            assert_eq!(repo.agent_runs(), 1);
            repo.run(&[verb, "rows.1"]);
            repo.run(&["wait", "rows.2"]);
            assert_eq!(repo.merged_file("a"), expected);
            drop(worker);
        });
    }
}

#[test]
fn the_worker_rebuilds_a_branch_that_conflicts_and_pays_nothing() {
    in_repo(|repo| {
        repo.in_order(&["echo agent >a", "touch fits"]);
        repo.work();
        repo.run(&["diff", "--merged", "--verify"]);
        repo.commit("echo user >a");
        for words in [&["diff", "--merged", "--stat"][..], &["report"], &["show", "rows.2"], &[]] {
            let text = repo.run(words);
            assert!(!text.contains("git merge"), "{text}");
        }

        let worker = repo.worker(&[]);
        until(|| {
            let branches = repo.json(&["report"])["merged_branches"].clone();
            check(
                items(&branches).iter().any(|it| it["can_be_taken"] == true),
                format!("{branches}"),
            )
        });
        repo.run(&["wait", "--all"]);
        assert_eq!(repo.changes(MERGED), "A fits");
        assert_eq!(repo.show("rows.1")["work"]["state"], "needs_you");
        assert_eq!(repo.agent_runs(), 2);
        drop(worker);
    });
}

#[test]
fn after_a_rebuild_no_agent_runs_without_the_work_that_it_follows() {
    in_repo_on_engines(|repo| {
        repo.repairs_with(KEEP_BOTH);
        let asks = ends_with("question");
        repo.in_order(&["echo 1 >>a; touch one", "echo 2 >>a; cp one two", &asks, "cp three four"]);
        repo.work();
        repo.commit("sed -i 1s/.*/user/ a");
        assert_has(repo.run(&["report"]), "NOT READY  leasehold diff --merged main --verify");
        repo.run(&["reply", "rows.3", "cp two three"]);
        repo.work();
        assert_has(repo.says(0, &["merge", "rows.2"]), "waits until rows.1 is merged");
        repo.work();
        assert_eq!(repo.agent_runs(), 3);
        assert_has(repo.says(5, &["wait", "rows.2"]), "merge:rows.2 waits until rows.1 is merged");
        assert_has(repo.says(5, &["wait", "rows"]), "until rows.1 is merged");

        repo.run(&["merge", "rows.1"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "M a A four A one A three A two");
        assert!(repo.agent_runs() <= 7, "one repair each at most, the reply and the last row");
    });
}

#[test]
fn a_reply_to_a_stuck_row_holds_up_no_wait() {
    in_repo(|repo| {
        repo.in_order(&[&ends_with("question"), "echo 2 >>a"]);
        repo.work();
        repo.run(&["reply", "rows.2", "echo more >>a"]);
        repo.says(5, &["wait", "--all"]);
        repo.run(&["discard", "rows.1"]);
        repo.work();
        assert_eq!(repo.merged_file("a"), "a 2 more");
    });
}

#[test]
fn a_discard_leaves_no_trace_unless_the_commit_is_shared() {
    let unstacked = "leasehold agent claude --merge 'touch plain'";
    for (script, commits) in [(unstacked, 0), ("git branch pushed leasehold-merged/main", 2)] {
        in_repo(|repo| {
            repo.with_identity();
            repo.in_order(&["touch first", "echo secret >dump", "touch last"]);
            repo.work();
            repo.sh(&format!("git switch -q {MERGED}"));
            repo.commit("touch own");
            repo.sh("git switch -q main");
            repo.follow(script, "");
            repo.work();

            repo.run(&["discard", "rows.2"]);
            repo.work();
            let history = repo.sh(&format!("git log --oneline {MERGED} -- dump"));
            assert_eq!(history.lines().count(), commits, "{script}");
            assert_eq!(repo.changes(MERGED).replace(" A plain", ""), "A first A last A own");

            repo.run(&["merge", "rows.2"]);
            repo.work();
            assert_eq!(repo.merged_file("dump"), "secret");
        });
    }
}

#[test]
fn without_stack_only_update_base_brings_new_commits_to_a_reply() {
    in_repo(|repo| {
        repo.agent("task", &[], "touch first");
        repo.commit("touch helper");
        let count = "ls helper | wc -l >>count";
        repo.run(&["reply", "task", count]);
        repo.work();
        repo.run(&["retry", "task", "--update-base"]);
        repo.work();
        assert_eq!(repo.sh("git show leasehold/task:count | tail -n 1"), "1");

        repo.commit("touch another");
        repo.run(&["reply", "task", "ls another | wc -l >count"]);
        repo.run(&["reply", "task", "--update-base", "ls another | wc -l >>count"]);
        repo.work();
        assert_eq!(repo.sh("git show leasehold/task:count | xargs"), "0 1");
        assert_eq!(repo.run(&["diff", "task", "--name-only"]), "count\nfirst");
    });
}

#[test]
fn a_turn_that_only_takes_in_the_base_does_not_make_the_work_taken() {
    in_repo(|repo| {
        repo.agent("task", &[], "echo 1 >first");
        repo.commit("echo 2 >helper");
        repo.run(&["reply", "task", "--update-base", "true"]);
        repo.work();
        repo.run(&["reply", "task", "echo 3 >second"]);
        repo.work();
        repo.run(&["merge", "task"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "A first A second");
    });
}

#[test]
fn an_agent_that_will_lack_the_code_of_an_awaited_task_is_warned_of() {
    in_repo(|repo| {
        repo.merging_agent("model", &[], "touch model");
        let says = |options: &[&str]| {
            let words = ["agent", "claude", "--hold", "true", "--after-task", "model"];
            repo.says(0, &[&words, options].concat()).contains("--base-task model")
        };
        assert_eq!([says(&[]), says(&["--access=read"]), says(&["--stack"])], [true, true, false]);
        let worker = repo.worker(&[]);
        repo.run(&["wait", "model"]);
        assert!(says(&[]));
        repo.sh(&format!("git merge -q {MERGED}"));
        assert!(!says(&[]));
        drop(worker);
    });
}

#[test]
fn a_squash_keeps_the_credits_of_the_agents_commits() {
    in_repo(|repo| {
        let credit = "Co-authored-by: Agent <agent@example.com>";
        let script =
            format!("for f in x y; do touch $f; git add $f; {COMMIT} -s -m $f -m '{credit}'; done");
        repo.merging_agent("signed", &["--squash"], &script);
        repo.work();
        let format = "%(trailers:key=Signed-off-by,key=Co-authored-by)";
        let trailers = repo.sh(&format!("git log -1 --format='{format}' {MERGED} | sort | grep ."));
        assert_eq!(trailers, format!("{credit}\nSigned-off-by: t <t@example.com>"));
    });
}

#[test]
fn the_project_file_stacks_what_does_not_say_otherwise() {
    in_repo(|repo| {
        repo.sh("echo 'stack = true' >.leasehold.toml");
        repo.run(&["init", "--trust"]);
        let is_stacked = |words: &[&str]| {
            let id = repo.run(words);
            let task = futures_executor::block_on(async {
                let queue = repo.queue();
                queue.stored_task(&queue.task(&id).await?).await
            });
            task.unwrap().settings.options.stack
        };
        fs::write(repo.bench.file("task"), r#"{"agent": "claude", "prompt": "true"}"#).unwrap();
        assert!(is_stacked(&["agent", "claude", "true"]));
        assert!(is_stacked(&["agent", "claude", "--merge", "true"]));
        assert!(is_stacked(&["add", "--worktree", "true"]));
        assert!(is_stacked(&["submit", "--from", "../task"]));
        for flag in ["--no-stack", "--no-merge", "--no-squash", "--in-place"] {
            assert!(!is_stacked(&["agent", "claude", flag, "true"]), "{flag}");
        }
        assert!(!is_stacked(&["add", "true"]));
    });
}

#[test]
fn the_last_turn_has_only_the_changes_of_the_reply() {
    in_repo(|repo| {
        let last_turn = || repo.changed_lines(&["own", "--last-turn"]);
        let after_other_work = |other: &str, reply: &str| {
            repo.stacked("other", &[], other);
            repo.work();
            repo.replied("own", reply);
            last_turn()
        };
        let options = ["--check", "test ! -e red", "--max-failures", "1"];
        repo.stacked("own", &options, "echo 1 >line; echo first >first");
        repo.work();
        assert_eq!(after_other_work("echo x >>a", "echo 2 >line"), "-1 +2");
        assert_eq!(after_other_work("echo y >>a", "echo 3 >line"), "-2 +3");
        repo.replied("own", "echo 4 >line");
        assert_eq!(last_turn(), "-3 +4");
        // Other work has rewritten its line.
        assert_eq!(after_other_work("echo 5 >line", "echo 6 >line"), "-5 +6");
        assert_eq!(after_other_work("echo z >>a", "echo 7 >line"), "-6 +7");

        repo.sh(&format!("git merge -q --squash {MERGED}; {COMMIT} -m night"));
        assert_eq!(after_other_work("echo 8 >line", "echo 9 >line"), "-8 +9");

        // A result that is not merged has its diff worked out anew.
        assert_eq!(after_other_work("echo w >>a", "echo red >red"), "+red");
        assert_eq!(repo.show("own")["work"]["reason"], "check_failed");
    });
}

#[test]
fn a_diff_has_its_own_lines_also_if_later_work_has_rewritten_them() {
    in_repo(|repo| {
        let diffs =
            |name| [repo.changed_lines(&[name]), repo.changed_lines(&[name, "--last-turn"])];
        repo.in_order(&[
            "echo price >>a; seq 3 >new; echo old >gone; head -c 9 /dev/zero >binary",
            "echo tax >>a; sed -i s/2/two/ new; echo new >gone; head -c 8 /dev/zero >binary",
            "echo total >>a; rm gone",
        ]);
        repo.work();
        repo.replied("rows.1", "echo one >other");
        assert_eq!(diffs("rows.1"), ["+price +old +1 +2 +3 +one", "+one"]);
        repo.replied("rows.2", "sed -i s/tax/vat/ a");
        assert_eq!(diffs("rows.2"), ["+vat -old +new -2 +two", "-tax +vat"]);
        repo.replied("rows.1", "sed -i s/price/cost/ a");
        assert_eq!(diffs("rows.1"), ["+cost +old +1 +2 +3 +one", "-price +cost"]);
        repo.replied("rows.2", "echo more >more");
        assert_eq!(diffs("rows.2"), ["+vat -old +new +more -2 +two", "+more"]);
    });
}

#[test]
fn unmerged_work_conflicts_only_where_its_merge_would() {
    in_repo(|repo| {
        repo.stacked("one", &[], "echo 1 >shared");
        repo.work();
        repo.stacked(
            "held",
            &["--check", "test ! -e own", "--max-failures", "1"],
            "echo held >own",
        );
        repo.work();
        repo.run(&["reply", "one", "echo 2 >shared"]);
        repo.work();
        repo.sh(&format!("git merge -q --squash {MERGED}; {COMMIT} -m night"));
        assert_eq!(repo.state("held"), "open");

        repo.commit("echo mine >own");
        assert_eq!(repo.state("held"), "conflicting");
        assert!(!repo.run(&["show", "held"]).contains("shared"));
    });
}
