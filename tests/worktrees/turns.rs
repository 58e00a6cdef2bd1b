//! Work with several turns, and other results between them.

mod random;

use super::merging::KEEP_BOTH;
use super::support::{MERGED, PULL_REQUEST, Repo, assert_has, in_repo};

impl Repo<'_> {
    /// Runs a command, and the work that it queues.
    fn carry_out(&self, words: &[&str]) {
        self.run(words);
        self.work();
    }

    fn files_in_diff(&self, task: &str) -> String {
        self.run(&["diff", task, "--name-only"]).replace('\n', " ")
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
            assert_eq!(repo.files_in_diff("x"), "a one two");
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
            repo.sh(&format!("git update-ref {PULL_REQUEST} {MERGED}"));
            repo.carry_out(&["reply", "x", "rm debug"]);
            repo.sh(
                "git merge -q --squash origin/night; touch user; git add .; git commit -qm night",
            );
            repo.work();
            assert_eq!(repo.files_in_diff("x"), "debug");

            repo.carry_out(&["reply", "x", "--update-base", "test ! -e debug && cp user seen"]);
            assert_eq!(repo.changes(MERGED), "D debug A seen");
            assert_eq!(repo.files_in_diff("x"), "debug seen");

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

#[test]
fn a_reply_keeps_every_turn_after_a_restore_or_a_reset() {
    in_repo(|repo| {
        repo.with_identity();
        repo.interleave(&[]);
        repo.sh(&format!("git update-ref {PULL_REQUEST} {MERGED}"));
        repo.carry_out(&["discard", "x"]);
        repo.carry_out(&["merge", "x"]);
        repo.carry_out(&["reply", "x", "touch three"]);
        assert_eq!(repo.changes(MERGED), "M a A one A three A two A y");

        repo.sh(&format!("git merge -q --squash {MERGED}; git commit -qm night"));
        repo.carry_out(&["reply", "x", "touch four"]);
        repo.sh("git reset -q --hard HEAD^");
        repo.carry_out(&["reply", "x", "touch five"]);
        assert_eq!(repo.changes(MERGED), "M a A five A four A one A three A two A y");
        assert_eq!(repo.files_in_diff("x"), "a five four one three two");
    });
}

#[test]
fn a_resolution_brings_back_no_line_of_other_work() {
    for requests in [&[&["discard", "x"][..], &["merge", "y"]][..], &[&["reply", "y", KEEP_BOTH]]] {
        in_repo(|repo| {
            repo.repairs_with(KEEP_BOTH);
            for name in ["x", "y"] {
                repo.stacked(name, &[], &format!("echo {name} >>a"));
                repo.work();
            }
            repo.commit("echo user >>a");
            repo.work();
            requests.iter().for_each(|words| repo.carry_out(words));
            assert_eq!(repo.merged_file("a"), "a y user");
        });
    }
}

#[test]
fn a_diff_follows_the_steps_of_its_work() {
    in_repo(|repo| {
        repo.with_identity();
        repo.repairs_with(KEEP_BOTH);
        for (name, first) in [("x", 10), ("y", 20)] {
            repo.stacked(name, &[], &format!("echo {name} >>a; seq {first} {} >{name}", first + 9));
            repo.work();
        }
        repo.commit("echo user >>a");
        repo.work();
        repo.carry_out(&["merge", "x"]);
        repo.carry_out(&["reply", "x", "seq 30 39 >later"]);
        assert_eq!(repo.files_in_diff("x"), "a later x");

        repo.sh(&format!("git cherry-pick {MERGED}"));
        assert_eq!(repo.files_in_diff("x"), "a x");
    });
}

#[test]
fn reverted_work_returns_whole_and_for_free() {
    for request in [&["merge", "x"][..], &["reply", "x", "--update-base", "touch more"]] {
        in_repo(|repo| {
            repo.with_identity();
            repo.carry_out(&["agent", "claude", "--merge", "-n", "x", "seq 9 >one"]);
            repo.sh(&format!("git update-ref {PULL_REQUEST} {MERGED}"));
            repo.carry_out(&["reply", "x", "sed -i s/9/nine/ one"]);
            repo.sh("git merge -q --squash origin/night; git commit -qm night; git revert HEAD --no-edit");
            repo.commit("touch user");
            repo.carry_out(&["reply", "x", "echo why"]);
            assert_eq!(repo.show("x")["work"]["reason"], "reverted");
            assert_eq!(repo.changes(MERGED), "");
            repo.carry_out(request);
            assert_eq!(repo.merged_file("one"), "1 2 3 4 5 6 7 8 nine");
            assert_eq!(repo.agent_runs(), 3 + usize::from(request[0] == "reply"));
        });
    }
}

#[test]
fn a_discarded_turn_returns_after_the_reverted_one_that_it_edits() {
    in_repo(|repo| {
        repo.with_identity();
        repo.carry_out(&["agent", "claude", "--merge", "-n", "x", "seq 9 >one"]);
        repo.sh(&format!("git merge -q --squash {MERGED}; git commit -qm night"));
        repo.carry_out(&["reply", "x", "sed -i s/9/nine/ one; touch two"]);
        repo.carry_out(&["discard", "x"]);
        repo.sh("git revert --no-edit HEAD");
        repo.carry_out(&["merge", "x"]);
        assert_eq!(repo.merged_file("one"), "1 2 3 4 5 6 7 8 nine");
        assert_eq!((&*repo.files_in_diff("x"), repo.agent_runs()), ("one two", 2));

        repo.carry_out(&["reply", "x", "--update-base", "touch three"]);
        assert_eq!(repo.changes(MERGED), "A one A three A two");
    });
}

#[test]
fn held_work_keeps_no_later_conflict_from_its_repair() {
    in_repo(|repo| {
        repo.repairs_with(KEEP_BOTH);
        let append = |name: &str| {
            repo.carry_out(&[
                "agent",
                "claude",
                "--merge",
                "-n",
                name,
                &format!("echo {name} >>a"),
            ]);
        };
        append("held");
        repo.commit("echo user >>a");
        append("x");
        append("y");
        assert_eq!(repo.merged_file("a"), "a user y x");
    });
}

#[test]
fn an_update_after_a_shared_repair_absorbs_no_other_work() {
    in_repo(|repo| {
        repo.repairs_with(KEEP_BOTH);
        for name in ["x", "y"] {
            let script = format!("echo {name} >>a; touch {name}");
            repo.carry_out(&["agent", "claude", "--merge", "-n", name, &script]);
        }
        repo.commit("echo one >>a");
        repo.work();
        repo.carry_out(&["merge", "x"]);
        repo.carry_out(&["discard", "y"]);
        repo.commit("sed -i 1atwo a");
        repo.carry_out(&["reply", "x", "--update-base", KEEP_BOTH]);
        assert_eq!([repo.changes(MERGED), repo.merged_file("a")], ["M a A x", "a x two one"]);
    });
}
