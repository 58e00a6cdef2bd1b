//! Work with several turns, and other results between them.

use super::merging::KEEP_BOTH;
use super::support::{MERGED, Repo, assert_has, in_repo};

impl Repo<'_> {
    /// Runs a command, and the work that it queues.
    fn carry_out(&self, words: &[&str]) {
        self.run(words);
        self.work();
    }

    /// Merges a turn of `x` that adds `one`, then `y`, and then a turn of `x` that adds `two`.
    fn interleave(&self, options: &[&str]) {
        self.stacked("x", options, "seq 9 >one; echo x >>a");
        self.work();
        self.stacked("y", options, "touch y");
        self.work();
        self.carry_out(&["reply", "x", "touch two"]);
    }
}

#[test]
fn a_resolution_keeps_every_turn() {
    for resolution in [&["merge", "x"][..], &["reply", "x", KEEP_BOTH]] {
        in_repo(|repo| {
            repo.repairs_with(KEEP_BOTH);
            repo.interleave(&[]);
            repo.commit("echo user >>a");
            repo.work();
            repo.carry_out(resolution);
            assert_eq!(repo.changes(MERGED), "M a A one A two A y");
            assert_eq!(repo.run(&["diff", "x", "--name-only"]), "a\none\ntwo");
            assert_eq!(repo.agent_runs(), 4);
        });
    }
}

#[test]
fn only_the_work_that_fails_is_left_out_and_its_repair_keeps_every_turn() {
    in_repo(|repo| {
        repo.repairs_with("rm veto");
        repo.interleave(&["--check", "test ! -e veto -o ! -e one"]);
        repo.commit("touch veto");
        repo.work();
        assert_eq!(repo.changes(MERGED), "A y");
        repo.carry_out(&["merge", "x"]);
        assert_eq!(repo.changes(MERGED), "M a A one A two D veto A y");
    });
}

#[test]
fn a_repair_on_a_branch_that_has_lost_other_work_leaves_that_out() {
    in_repo(|repo| {
        repo.repairs_with("touch fixed");
        repo.interleave(&[]);
        repo.carry_out(&["discard", "x", "y"]);
        repo.carry_out(&["merge", "x", "--check", "test -e fixed -o ! -e one"]);
        assert_eq!(repo.changes(MERGED), "M a A fixed A one A two");
    });
}

#[test]
fn a_restore_leaves_a_failed_reply_out() {
    in_repo(|repo| {
        repo.stacked("x", &["--check", "test ! -e bad", "--max-failures", "1"], "touch x");
        repo.work();
        repo.carry_out(&["reply", "x", "touch bad"]);
        repo.carry_out(&["discard", "x"]);
        repo.carry_out(&["merge", "x"]);
        assert_eq!((repo.changes(MERGED), repo.agent_runs()), ("A x".into(), 2));
        assert_eq!(repo.show("x")["work"]["reason"], "check_failed");
    });
}

#[test]
fn a_turn_that_was_squashed_leaves_the_diff_and_outlasts_a_discard() {
    for options in ["--merge", "--stack"] {
        in_repo(|repo| {
            repo.with_identity();
            repo.carry_out(&[
                "agent",
                "claude",
                options,
                "-n",
                "x",
                "seq 9 >one; seq 20 29 >debug",
            ]);
            repo.sh(&format!("git update-ref refs/remotes/origin/night {MERGED}"));
            repo.carry_out(&["reply", "x", "rm debug"]);
            repo.sh(
                "git merge -q --squash origin/night; touch user; git add .; git commit -qm night",
            );
            repo.work();
            assert_eq!(repo.run(&["diff", "x", "--name-only"]), "debug");

            repo.carry_out(&["reply", "x", "--update-base", "test ! -e debug && cp user seen"]);
            assert_eq!(repo.changes(MERGED), "D debug A seen");
            assert_eq!(repo.run(&["diff", "x", "--name-only"]), "debug\nseen");

            assert_has(repo.says(0, &["discard", "x"]), "main has a part of x, which stays there");
            repo.work();
            assert_has(repo.run(&["why", "x"]), "main keeps the part that you took");
        });
    }
}

#[test]
fn work_that_only_lacks_an_earlier_result_names_that() {
    in_repo(|repo| {
        repo.complete("x", &["--stack"], "echo x >>a; seq 9 >new");
        repo.complete("y", &["--stack"], "echo y >>new");
        repo.commit("echo user >>a");
        repo.work();
        assert_has(repo.problem("y"), "in new, where x had to be left out before it");
    });
}
