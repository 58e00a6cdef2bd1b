//! The merge queue: checks, conflicts, repairs and changes of the base.

use std::fs;

use testkit::bench::on_postgres;
use testkit::polling::{check, until};

use crate::worktrees::support::{
    COMMIT, MERGED, Repo, assert_has, exits, gate, in_repo, in_repo_on_engines,
};

pub(super) const KEEP_BOTH: &str =
    "git diff --name-only --diff-filter=U | xargs sed -i '/^[<=>]\\{7\\}/d'";

impl Repo<'_> {
    pub(super) fn merging_agent(&self, name: &str, options: &[&str], script: &str) {
        self.run(&[&["agent", "claude", "--merge", "-n", name, script], options].concat());
    }

    pub(super) fn repairs_with(&self, script: &str) {
        fs::write(self.bench.file("repair"), script).unwrap();
    }

    pub(super) fn agent_runs(&self) -> usize {
        fs::read_to_string(self.bench.file("directories")).unwrap().lines().count()
    }

    pub(super) fn work_in_order(&self) {
        exits(
            0,
            &mut self.program(&["worker", "--allow-command", "claude", "-j1", "--until-empty"]),
        );
    }
}

#[test]
fn each_merge_runs_the_distinct_checks_of_all_that_the_branch_holds() {
    in_repo(|repo| {
        let noting = "echo $PWD >>~/checks; test ! -e bad";
        repo.add("none", &["--merge"], "touch none");
        repo.work();
        assert_has(repo.run(&["report"]), "not checked");
        repo.add("x", &["--merge", "--check", noting], "touch x");
        repo.add("y", &["--merge", "--check", noting], "touch y");
        repo.add(
            "sub",
            &[
                "--merge",
                "--cwd",
                "sub",
                "--setup",
                "touch made.log",
                "--check",
                "test -e b -a -e made.log",
            ],
            "touch z",
        );
        repo.work_in_order();
        assert_eq!(repo.sh("wc -l <~/checks"), "5", "two tasks, and three merges");
        repo.add("breaks", &["--merge"], "rm sub/b");
        repo.work();
        assert_eq!(repo.changes(MERGED), "A none A sub/z A x A y");
        assert_has(exits(1, &mut repo.program(&["wait", "breaks"])).1, "fails together with");
        assert_has(repo.run(&["report"]), "4 ready, 1 needs you");
        repo.assert_tidy();
    });
}

#[test]
fn work_that_fails_alone_is_not_said_to_fail_with_other_work() {
    in_repo(|repo| {
        let checked = ["--merge", "--check", "test ! -e bad"];
        repo.add("broken", &checked[1..], "touch bad");
        for (options, other) in
            [(&checked[..1], "true"), (&checked[..1], "touch x"), (&checked, "touch y")]
        {
            repo.complete("other", options, other);
            repo.run(&["merge", "broken"]);
            repo.work();
            assert_has(repo.problem("broken"), "not merged: fails by itself (");
        }
    });
}

#[test]
fn tasks_that_change_one_line_are_each_repaired_once() {
    in_repo_on_engines(|repo| {
        repo.repairs_with(&format!("test $KEY = secret && {KEEP_BOTH}"));
        repo.merging_agent("t", &["--each", "n=1..4", "--env", "KEY=secret"], "echo {n} >>a");
        let _worker = repo.worker(&[]);
        repo.run(&["wait", "t"]);
        assert_eq!(repo.sh(&format!("git show {MERGED}:a | sort | xargs")), "1 2 3 4 a");
        assert_eq!(repo.agent_runs(), 4 + 3);
        assert_eq!(repo.sh(&format!("git rev-list --count --merges {MERGED}")), "1");
        assert_has(repo.run(&["report"]), ": 4 ready ·");
        repo.run(&["discard", "t", "--wait", "--env", "KEY=secret"]);
        assert_eq!(repo.changes(MERGED), "");
        repo.run(&["verify"]);
    });
}

#[test]
fn a_merge_after_failed_repairs_warns_that_the_agent_may_run_again() {
    in_repo(|repo| {
        repo.repairs_with("true");
        repo.add("first", &["--merge"], "echo 1 >a");
        repo.merging_agent("t", &["--each", "n=2"], "echo {n} >a");
        repo.work_in_order();
        assert_has(
            repo.run(&["show", "t"]),
            "t.1  needs you: not merged: still conflicts with first",
        );
        assert_has(repo.run(&["report"]), "$ leasehold reply t.1 TEXT");
        assert_has(
            repo.says(0, &["merge", "t.1"]),
            "t.1 has had 2 repairs; if this merge fails too",
        );
    });
}

#[test]
fn a_batch_says_that_its_unmerged_result_was_discarded() {
    in_repo(|repo| {
        repo.add("t", &["--merge", "--each", "n=1,2"], "echo {n} >a");
        repo.work_in_order();
        assert!(!repo.run(&["show", "t"]).contains("discarded"));
        repo.run(&["discard", "t.2"]);
        assert_has(repo.run(&["show", "t"]), "t.2  dropped: discarded");
        assert_has(exits(1, &mut repo.program(&["wait", "t"])).1, "1 ready, 1 dropped");
    });
}

#[test]
fn markers_reach_no_branch_and_a_reply_continues_the_last_repair() {
    in_repo(|repo| {
        repo.repairs_with(&format!(
            "sed -i '/^[<>]/d' a; echo try >>tries; git add .; {COMMIT} -m done"
        ));
        repo.add("first", &["--merge"], "echo 1 >a");
        repo.merging_agent("t", &[], "echo 2 >a");
        repo.work_in_order();
        assert_eq!(repo.agent_runs(), 3);
        assert_eq!(
            repo.problem("t"),
            "not merged: still conflicts with first in a after 2 repairs"
        );
        assert_eq!(repo.sh(&format!("git show {MERGED}:a leasehold/t:a | xargs")), "1 2");
        repo.complete("meanwhile", &["--merge"], "echo 1 >meanwhile");
        repo.run(&["clean"]);
        repo.run(&["reply", "t", "sed -i /==/d a"]);
        repo.work();
        assert_eq!(repo.sh(&format!("git show {MERGED}:a {MERGED}:tries | xargs")), "2 1 try try");
        repo.add("marked", &["--merge"], "echo '<<<<<<< ours' >new");
        repo.work();
        assert_eq!(repo.problem("marked"), "not merged: has conflict markers in new");
    });
}

#[test]
fn a_failed_check_goes_back_with_its_output_at_most_twice() {
    in_repo(|repo| {
        let options =
            ["--check", "test $(cat n* | wc -l) -lt 2 || { echo too $((1+1)) many; false; }"];
        repo.merging_agent("first", &options, "echo >n1");
        repo.merging_agent("fixed", &options, "echo >n2");
        repo.merging_agent("never", &options, "echo >n3");
        repo.repairs_with("grep -q 'too 2 many' ~/prompt && test -e n1 && mv n2 other");
        repo.work_in_order();
        assert_eq!(repo.changes(MERGED), "A n1 A other");
        assert_eq!(repo.agent_runs(), 3 + 1 + 2);
        assert_has(repo.problem("never"), "exit code 1: too 2 many) after 2 repairs");
    });
}

#[test]
fn what_needs_attention_is_merged_only_by_name() {
    in_repo(|repo| {
        repo.sh(&format!("echo 'def test_a(): pass' >test_a.py; git add .; {COMMIT} -m test"));
        repo.add("first", &["--merge"], "echo 1 >a");
        repo.merging_agent("deletes", &[], "rm test_a.py; echo 2 >a");
        repo.add("child", &["--merge", "--base-task", "deletes"], "touch child");
        repo.work_in_order();
        assert_has(repo.problem("child"), "builds on deletes, which has a warning");
        assert_has(
            exits(1, &mut repo.program(&["wait", "deletes"])).1,
            "deletes needs you: not merged",
        );
        let report = repo.program(&["report"]).output().unwrap();
        assert_has(String::from_utf8_lossy(&report.stdout), "leasehold diff deletes");
        let output = repo.program(&["merge", "del*"]).output().unwrap();
        assert_has(String::from_utf8_lossy(&output.stderr), "name it to merge it anyway");
        repo.repairs_with(KEEP_BOTH);
        for name in ["deletes", "child"] {
            repo.run(&["merge", name]);
            repo.work();
        }
        assert_eq!(repo.changes(MERGED), "M a A child D test_a.py");

        repo.repairs_with("git checkout --ours a");
        repo.merging_agent("drops", &[], "echo 3 >a");
        repo.work();
        assert_eq!(
            repo.problem("drops"),
            "not merged: its repair is in doubt: it kept only one side of the conflict in a"
        );
        exits(1, &mut repo.program(&["wait", "drops"]));
    });
}

#[test]
fn no_agent_is_blamed_for_the_base_or_the_machine() {
    in_repo(|repo| {
        let problem = |name: &str, change: &str| {
            repo.run(&[
                "agent",
                "claude",
                "-n",
                name,
                "--check",
                "test ! -e bad -a ! -e ~/down",
                &format!("echo 1 >{name}"),
            ]);
            repo.work();
            repo.sh(&format!("{change}; git add .; git diff --quiet HEAD || {COMMIT} -m change"));
            repo.run(&["merge", name]);
            repo.work();
            let problem = repo.problem(name);
            repo.sh("rm -f ~/down; git reset -q --hard start");
            problem
        };
        repo.sh("git tag start");
        assert_has(problem("early", "touch bad"), "new commits of main fail without this task");
        assert_eq!(problem("a", "true"), "");
        assert_has(problem("late", "touch bad"), "new commits of main fail without this task");

        assert_has(problem("down", "touch ~/down"), "now fails by itself");
        assert_eq!((repo.changes(MERGED), repo.agent_runs()), ("M a".into(), 4));
        assert_eq!(problem("other", "echo 2 >a"), "");
        assert_eq!(repo.agent_runs(), 5);
    });
}

#[test]
fn the_branch_follows_its_base_and_restarts_when_the_user_has_taken_it() {
    in_repo(|repo| {
        let files = || repo.sh(&format!("git ls-tree --name-only {MERGED} | xargs"));
        repo.complete("x", &["--merge", "--check", "test ! -e ~/old"], "echo 1 >x");
        repo.sh(&format!("touch key; git add .; {COMMIT} -m leak"));
        repo.complete("y", &["--merge"], "touch y");
        repo.add("z", &["--merge"], "touch z");
        repo.sh(&format!("git mv key safe; {COMMIT} --amend -m amended"));
        repo.work();
        assert_eq!(files(), ".gitignore a safe sub x y z");
        assert_eq!(repo.sh(&format!("git log --grep leak {MERGED}")), "");
        assert_eq!(["x", "y", "z"].map(|name| repo.state(name)), ["merged"; 3]);

        repo.sh(&format!("git merge -q --squash {MERGED}; {COMMIT} -m all; echo 2 >x; {COMMIT} -am later; touch ~/old"));
        repo.complete("next", &["--merge"], "touch next");
        assert_eq!(repo.sh(&format!("git rev-parse {MERGED}^")), repo.sh("git rev-parse main"));
        assert_eq!(["x", "y", "z"].map(|name| repo.state(name)), ["taken"; 3]);
    });
}

#[test]
fn a_merge_waits_for_a_checkout_and_never_overwrites_a_commit() {
    in_repo(|repo| {
        repo.complete("first", &["--merge"], "touch first");
        repo.add(
            "t",
            &["--merge", "--check", &format!("test -e first || exit 0; {}", gate("check"))],
            "touch t",
        );
        repo.sh(&format!("git switch -q {MERGED}"));
        let _worker = repo.worker(&[]);
        until(|| {
            check(
                repo.run(&["report"]).contains("checked out"),
                "the merge is not waiting".to_owned(),
            )
        });
        assert_has(repo.run(&["why", "merge:t"]), "checked out");
        repo.sh("git switch -q main");
        repo.until_at("check");
        repo.sh(&format!(
            "git switch -q {MERGED}; touch own; git add .; {COMMIT} -m own; git switch -q main"
        ));
        assert_has(repo.run(&["report"]), "it has changed since its last check");
        repo.open("check");
        repo.run(&["wait", "--all"]);
        assert_eq!(repo.changes(MERGED), "A first A own A t");
    });
}

#[test]
fn a_base_needs_a_merged_branch_and_a_base_task_passes_its_own_on() {
    in_repo(|repo| {
        let refusal = |base| {
            let output =
                repo.program(&["add", "--merge", "--base", base, "true"]).output().unwrap();
            assert!(!output.status.success());
            String::from_utf8(output.stderr).unwrap()
        };
        repo.sh("git tag v1; git branch dev; git branch leasehold-merged/main/x");
        assert_has(refusal("v1"), "the base v1 is not a branch");
        assert_has(refusal("main"), "while the branch leasehold-merged/main/x exists");
        repo.add("parent", &["--base", "dev", "--check", "test ! -e bad"], "touch parent");
        repo.complete("child", &["--merge", "--base-task", "parent"], "touch child");
        repo.complete("bad", &["--merge", "--base", "dev"], "touch bad");
        assert_eq!(repo.changes("leasehold-merged/dev"), "A child A parent");
        assert_eq!(repo.state("parent"), "merged");
    });
}

#[test]
fn a_merge_follows_attributes_but_runs_no_configured_driver() {
    in_repo(|repo| {
        repo.sh(&format!("printf 'a merge=union\\nb merge=own\\n' >.gitattributes; git add .; {COMMIT} -m attributes"));
        repo.add(
            "x",
            &["--merge"],
            "echo x >>a; echo x >sub/b; git config merge.own.driver 'touch ~/ran'",
        );
        repo.add("y", &["--merge"], "echo y >>a");
        repo.add("z", &["--merge"], "echo z >sub/b");
        repo.work_in_order();
        assert_eq!(repo.sh(&format!("git show {MERGED}:a | xargs")), "a x y");
        assert_eq!(repo.problem("z"), "not merged: conflicts with x in sub/b");
        repo.run(&["discard", "x"]);
        assert_has(repo.run(&["show", "x"]), "being discarded");
        repo.work();
        assert_eq!(repo.sh(&format!("git show {MERGED}:a | xargs")), "a y");
        assert!(!repo.bench.file("ran").exists());
    });
}

#[test]
fn a_merge_that_a_task_has_resolved_keeps_both_parents() {
    in_repo(|repo| {
        let merge = COMMIT.replace("commit", "merge");
        repo.add("t", &[], &format!("echo 1 >a; {COMMIT} -am own; {merge} main || echo 1 >a"));
        repo.sh(&format!("echo 2 >a; {COMMIT} -am new"));
        repo.work();
        assert_eq!(repo.sh("git rev-parse leasehold/t^2"), repo.sh("git rev-parse main"));
    });
}

#[test]
fn a_repair_cannot_pass_by_removing_work_or_a_check() {
    in_repo(|repo| {
        repo.complete("x", &["--merge", "--check", "sh t.sh"], "touch t.sh");
        repo.complete(
            "strict",
            &["--merge", "--base-task", "x"],
            "echo 'test ! -e y' >t.sh; touch d",
        );
        for (name, script, repair, problem) in [
            ("own", "echo 1 >y", "rm y", "removed the work of this task"),
            ("other", "echo 1 >y", ": >t.sh; rm d", "removed the work of strict"),
            ("script", "echo 1 >y", "echo true >t.sh", "edits t.sh, which the check of x runs"),
            ("directory", "mkdir d; touch d/e", "true", "after 2 repairs"),
        ] {
            repo.repairs_with(repair);
            repo.merging_agent(name, &[], script);
            repo.work();
            assert_has(repo.problem(name), problem);
        }
        repo.run(&["retry", "x"]);
        repo.work();
        assert_has(repo.problem("x"), "is a retry of");
    });
}

#[test]
fn a_repair_whose_account_is_closed_holds_up_no_other() {
    in_repo(|repo| {
        repo.repairs_with(KEEP_BOTH);
        repo.run(&["limit", "set", "spent", "1"]);
        repo.add("first", &["--merge"], "echo 1 >a");
        repo.agent("held", &["--account", "spent"], "echo 2 >a");
        repo.agent("free", &[], "echo 3 >a");
        repo.run(&["limit", "close", "spent"]);
        repo.run(&["merge", "held", "free"]);
        let _worker = repo.worker(&[]);
        repo.run(&["wait", "free", "--timeout", "2m"]);
        assert_eq!(repo.state("held"), "merging");
        repo.sh("git merge -q leasehold/held");
        repo.run(&["limit", "open", "spent"]);
        repo.run(&["wait", "held"]);
        assert_eq!(repo.agent_runs(), 3, "work that the user has merged needs no repair");
    });
}

#[test]
fn the_merged_branch_keeps_track_when_the_user_edits_history() {
    in_repo(|repo| {
        let after = |script: &str, words: &[&str]| {
            repo.sh(&format!("{script}; git switch -q main"));
            repo.run(words);
            repo.work();
            repo.changes(MERGED)
        };
        repo.sh("git config user.name t; git config user.email t@example.com");
        repo.add("x", &["--merge", "--check", "test ! -e bad"], "echo x >x; echo key >key");
        repo.add("y", &["--merge"], "echo y >y");
        repo.add("z", &["--merge"], "echo z >z");
        repo.complete("bad", &[], "touch bad");
        let rebase = format!("echo 1 >a; git commit -qam new; git rebase -q main {MERGED}");
        assert_eq!(after(&rebase, &["merge", "bad"]), "A key A x A y A z");
        let amend = "git switch -q leasehold/x; git rm -q key; git commit -q --amend -m x";
        assert_eq!(after(amend, &["merge", "x"]), "A x A y A z");
        let pick = "git cherry-pick leasehold/y; echo edited >y; git commit -qam edit";
        assert_eq!(after(pick, &["merge", "x"]), "A x A z");
        repo.complete("twin", &["--merge"], "echo z >z");
        assert_eq!(after("true", &["discard", "z"]), "A x A z");
        assert_eq!(after("true", &["discard", "twin"]), "A x");
        repo.complete("gone", &["--merge"], "echo gone >gone");
        after(&format!("git switch -q {MERGED}; git revert --no-edit -m1 HEAD"), &["report"]);
        assert_has(repo.problem("gone"), "no longer in");
        repo.complete("back", &["--merge"], "echo back >back");
        after("git branch saved leasehold/back", &["discard", "back"]);
        assert_eq!(after("git merge -q saved", &["merge", "x"]), "A x");
    });
}

#[test]
fn a_worker_with_another_clone_leaves_the_task_waiting() {
    on_postgres(|bench| {
        let repo = Repo::new(bench);
        repo.add("t", &["--merge"], "touch t");
        repo.sh("mv .git ~/own; cp -r ~/own .git");
        repo.worker(&["--once"]).leaves_with(0);
        assert_has(repo.run(&["why", "t"]), "is another one here");
        repo.sh("rm -rf .git; mv ~/own .git");
        repo.work();
        assert_eq!(repo.changes(MERGED), "A t");
    });
}
