//! The merge status of branches, and `discard`.

use futures_executor::block_on;

use crate::worktrees::support::{COMMIT, MERGED, assert_has, exits, in_repo, in_repo_on_engines};

#[test]
fn git_says_where_a_result_stands_and_open_ones_outlast_their_period() {
    in_repo_on_engines(|repo| {
        let names = ["open", "conflicting", "merged", "deleted", "plain", "squashed", "picked"];
        for name in names {
            repo.add(
                name,
                if name == "merged" { &["--merge"] } else { &[] },
                &format!("echo {name} >{name}"),
            );
        }
        repo.agent("asks", &[], "echo 'OUTCOME: question' >~/answer-$LEASEHOLD_TASK_ID");
        repo.sh(&format!(
            "git config user.name t; git config user.email t@example.com
             git merge -q leasehold/plain; git cherry-pick leasehold/picked; git branch -D leasehold/deleted
             git merge -q --no-edit leasehold/open; git revert --no-edit -m1 HEAD
             git merge -q --squash leasehold/squashed; echo 1 >conflicting; git add .; {COMMIT} -m both
             echo 2 >squashed; {COMMIT} -am later"
        ));
        let objects = repo.sh("git count-objects");
        let states = ["open", "conflicting", "merged", "deleted", "taken", "taken", "taken"];
        assert_eq!(names.map(|name| repo.state(name)), states);
        let later = || {
            let report = block_on(repo.queue().report(4e9)).unwrap();
            [report.attention, report.still_open].map(|tasks| {
                let mut labels: Vec<_> = tasks.into_iter().map(|task| task.label).collect();
                labels.sort();
                labels.join(" ")
            })
        };
        assert_eq!(later(), ["asks conflicting", "merged open"]);
        assert_eq!(repo.sh("git count-objects"), objects);

        repo.run(&["discard", "--merged"]);
        assert_eq!(
            repo.branches(),
            format!("{MERGED} leasehold/conflicting leasehold/merged leasehold/open")
        );
        repo.run(&["discard", "conflicting", "open"]);
        let kept = exits(0, &mut repo.program(&["clean"])).1;
        assert_has(&kept, "merged: it is in leasehold-merged/main");
        assert_has(&kept, "asks: waiting for a reply");
        repo.run(&["discard", "asks"]);
        assert!(!repo.run(&["list", "--group", "failed"]).contains("asks"));
        assert_eq!(later(), ["", "merged"]);
        repo.sh(&format!("git branch -D {MERGED}"));
        assert_eq!(repo.state("merged"), "open");
    });
}

#[test]
fn a_discard_needs_a_revert_that_passes_and_a_merge_brings_the_content_back() {
    in_repo(|repo| {
        let request = |words: &[&str]| {
            repo.run(words);
            repo.work();
            repo.changes(MERGED)
        };
        repo.complete("x", &["--merge", "--check", "test -e x"], "touch x");
        repo.complete("y", &["--merge", "--check", "test -e x -o ! -e ~/needed"], "touch y");
        repo.sh("touch ~/needed");
        assert_eq!(request(&["discard", "x"]), "A x A y");
        assert_has(repo.problem("x"), "not discarded: without it, the check");
        assert_has(repo.run(&["why", "x"]), "`leasehold merge x` keeps it");
        assert_eq!((&*request(&["merge", "x"]), &*repo.state("x")), ("A x A y", "merged"));
        assert_eq!(repo.show("x")["work"]["state"], "ready");
        assert_eq!(request(&["discard", "x"]), "A x A y");
        repo.sh("rm ~/needed; git rev-parse leasehold/x");
        assert_eq!(request(&["discard", "x"]), "A y");
        assert_eq!(
            (repo.state("x"), repo.branches()),
            ("discarded".into(), format!("{MERGED} leasehold/y"))
        );
        assert_eq!(request(&["merge", "x"]), "A x A y");
        assert_eq!(request(&["discard", "x"]), "A y");
        repo.sh(&format!("git merge -q {MERGED}"));
        assert_eq!(request(&["merge", "x"]), "A x");
        assert_eq!(repo.state("x"), "merged");
        repo.assert_tidy();
    });
}

#[test]
fn a_discarded_commit_is_kept_for_30_days_and_other_branches_stay() {
    in_repo(|repo| {
        let head = repo.complete("t", &[], "touch t").head;
        repo.complete("reused", &[], "touch reused");
        repo.sh("git branch -D leasehold/reused; git branch leasehold/reused; git switch -q leasehold/t
                 for days in 29 31; do git update-ref refs/leasehold/discarded/$(date -d -${days}days +%s)/d$days main; done");
        assert!(!repo.program(&["discard", "t"]).output().unwrap().status.success());
        repo.sh("git switch -q main");
        repo.run(&["discard", "t", "reused"]);
        repo.sh(&format!(
            "git reflog expire --expire=now --all; git gc -q --prune=now; git show {head}:t"
        ));
        assert_eq!(repo.branches(), "leasehold/reused");
        assert_eq!(repo.sh("git for-each-ref | grep -o '/d..$'"), "/d29");
    });
}

#[test]
fn a_reply_to_work_that_the_user_has_taken_starts_from_the_current_base() {
    in_repo(|repo| {
        repo.agent("t", &[], "echo 1 >>a");
        for cleanup in ["true", "git branch -D leasehold/t"] {
            repo.sh(&format!("git merge -q --squash leasehold/t; {COMMIT} -m squash; {cleanup}"));
            repo.run(&["reply", "t", "echo more >>a"]);
            repo.work();
            assert_eq!(repo.sh("git rev-parse leasehold/t^"), repo.sh("git rev-parse main"));
        }
    });
}

#[test]
fn a_squash_of_earlier_work_becomes_the_base_of_the_rest() {
    in_repo(|repo| {
        let squash = |what: &str| {
            format!("git -c user.name=t -c user.email=t@example.com merge -q --squash {what}")
        };
        repo.agent("t", &["--merge"], "echo 1 >>a; echo debug >debug; echo old >old");
        repo.run(&["reply", "t", "--no-merge", "rm debug"]);
        repo.complete("next", &["--merge", "--base", MERGED], "echo 2 >>a");
        repo.sh(&format!(
            "{}; {COMMIT} -m part; git mv old new; {COMMIT} -m move",
            squash(&format!("{MERGED}^"))
        ));
        assert_eq!(repo.state("t"), "open");
        repo.run(&["merge", "t"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "M a D debug");

        let resolve = "sed -i '/^[<=>]/d' a";
        repo.sh(&format!(
            "echo own >>a; {COMMIT} -am own; {} || {resolve}; {COMMIT} -am rest",
            squash(MERGED)
        ));
        assert_eq!(["t", "next"].map(|name| repo.state(name)), ["taken"; 2]);
    });
}

#[test]
fn a_branch_that_a_reply_has_broken_loses_its_check_mark() {
    in_repo_on_engines(|repo| {
        repo.agent("t", &["--check", "test ! -e bad", "--max-failures", "1"], "touch good");
        repo.run(&["reply", "t", "touch bad"]);
        repo.work();
        assert_has(repo.run(&["report"]), ": 1 needs you");
    });
}
