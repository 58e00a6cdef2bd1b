//! The commits of results, their diffs, and a merged branch that its base has left behind.

use super::merging::KEEP_BOTH;
use super::support::{MERGED, assert_has, in_repo};

fn answer(text: &str) -> String {
    format!("printf %s '{text}' >~/answer-$LEASEHOLD_TASK_ID")
}

#[test]
fn a_commit_has_the_agents_subject_or_the_title_and_squash_only_drops_a_parent() {
    for (flag, merges) in [("--squash", "0"), ("--no-squash", "3")] {
        in_repo(|repo| {
            repo.with_identity();
            let log = |format: &str, branch: &str| {
                repo.sh(&format!("git log --first-parent --format='{format}' main..{branch}"))
            };
            repo.sh(&format!("cat >~/ask <<'END'\n{}\nEND", answer(r"Which?\nOUTCOME: question")));
            repo.agent("asks", &["--merge", flag], ". ~/ask");
            repo.run(&["reply", "asks", &format!("touch x; {}", answer("Made x."))]);
            repo.agent("own", &[flag], "echo 1 >y; git add y; git commit -qm 'Add y'");
            let proposal = answer(r"COMMIT SUBJECT: Change y\n\nIt is 2.\nOUTCOME: done");
            repo.agent(
                "child",
                &["--merge", flag, "--base-task", "own"],
                &format!("echo 2 >y; {proposal}"),
            );
            assert_eq!(log("%s", MERGED), "Change y\nAdd y\n. ~/ask");
            assert_eq!(repo.sh(&format!("git rev-list --count --merges {MERGED}")), merges);
            assert_has(log("%B", MERGED), "Change y\n\nIt is 2.\n\nLeasehold-Task: ");
            assert_has(log("%B", "leasehold/asks"), ". ~/ask\n\nMade x.\n\nLeasehold-Task: ");
            assert_eq!(repo.show("child")["answer"], "It is 2.");
            repo.sh("git commit -q --amend -m reworded");
            repo.run(&["merge", "asks"]);
            repo.work();
            assert_eq!(log("%s", MERGED), "Change y\nAdd y\n. ~/ask");
        });
    }
}

#[test]
fn a_rebase_keeps_a_repair_and_a_restored_result() {
    in_repo(|repo| {
        repo.with_identity();
        repo.repairs_with("echo new >use");
        repo.complete("back", &["--merge"], "echo 1 >back");
        repo.complete("rename", &["--merge"], "echo new >a");
        repo.agent("use", &["--merge", "--check", "cmp a use"], "cp a use");
        for verb in ["discard", "merge"] {
            repo.run(&[verb, "back"]);
            repo.work();
        }
        repo.sh("echo 1 >sub/b; git commit -qam other");
        for branch in [MERGED, "leasehold/use"] {
            assert_eq!(repo.sh(&format!("git rebase -q main {branch}^0; cat back use")), "1\nnew");
        }
    });
}

#[test]
fn a_branch_that_conflicts_with_its_base_keeps_what_still_passes() {
    in_repo(|repo| {
        repo.with_identity();
        repo.merging_agent("clash", &[], "echo 1 >a");
        repo.merging_agent("needs", &["--check", "test -e sub/b"], "echo 1 >needs");
        repo.merging_agent("clean", &[], "echo 1 >clean");
        repo.work_in_order();
        repo.sh(&format!(
            "git switch -q {MERGED}; touch own; git add .; git commit -qm own; git switch -q main"
        ));
        repo.sh("echo 2 >a; git rm -q sub/b; git commit -qam other");
        repo.complete("next", &["--merge"], "touch next");
        repo.run(&["merge", "*"]);
        repo.work();
        assert_eq!((repo.changes(MERGED), repo.agent_runs()), ("A clean A next A own".into(), 3));
        assert_has(repo.problem("clash"), "it conflicts with main in a");
        assert_has(repo.problem("needs"), "left out of leasehold-merged/main: with main at");
        repo.repairs_with(KEEP_BOTH);
        repo.run(&["merge", "clash"]);
        repo.work();
        assert_eq!(repo.state("clash"), "merged");
    });
}

#[test]
fn a_new_check_replaces_one_that_the_base_has_removed() {
    in_repo(|repo| {
        repo.with_identity();
        repo.sh("touch old.sh; git add .; git commit -qm check");
        repo.add("late", &["--check", "sh old.sh"], "touch late");
        repo.add("x", &["--merge", "--check", "sh old.sh"], "touch x");
        repo.complete("bad", &["--merge", "--check", "sh old.sh"], "touch bad");
        repo.sh("git mv old.sh new.sh; echo 'test ! -e bad' >new.sh; git commit -qam rename");
        for name in ["y", "z"] {
            repo.complete(name, &["--merge", "--check", "sh new.sh"], &format!("touch {name}"));
        }
        assert_eq!(repo.changes(MERGED), "A x A y A z");
        repo.run(&["merge", "late"]);
        repo.work();
        assert_has(repo.problem("late"), "--check CMD");
        repo.run(&["merge", "late", "--check", "sh new.sh"]);
        repo.complete("last", &["--merge"], "touch last");
        assert_eq!(repo.changes(MERGED), "A last A late A x A y A z");
    });
}

#[test]
fn a_discard_that_later_work_blocks_names_the_commands_that_get_through() {
    in_repo(|repo| {
        repo.complete("x", &["--merge"], "echo x >a; touch x");
        repo.repairs_with("echo x y >a");
        repo.agent("y", &["--merge"], "echo y >a");
        repo.run(&["discard", "x"]);
        repo.work();
        assert_has(repo.run(&["report", "--json"]), "it still has x, which you asked to discard");
        repo.repairs_with("echo a y >a");
        for command in repo.problem("x").replace("TASK", "y").split('`').skip(1).step_by(2) {
            repo.run(&Vec::from_iter(command.split(' ').skip(1)));
            repo.work();
        }
        assert_eq!(["x", "y"].map(|name| repo.state(name)), ["discarded", "merged"]);
        assert_eq!(repo.changes(MERGED), "M a");
    });
}

#[test]
fn the_diff_of_open_work_is_what_a_merge_would_bring() {
    in_repo(|repo| {
        repo.with_identity();
        let files = || repo.run(&["diff", "t", "--name-only"]);
        repo.sh("echo 'def test_a(): pass' >test_a.py; git add .; git commit -qm test");
        repo.add("parent", &[], "echo 1 >parent");
        repo.agent("t", &["--base-task", "parent"], "echo 1 >t");
        repo.sh("git rm -q test_a.py; git commit -qm user");
        repo.run(&["reply", "t", "git merge -q --no-commit main"]);
        assert_eq!(files(), "t");
        repo.work();
        assert_eq!((files(), repo.attention("t")), ("t".into(), String::new()));
        repo.sh("git switch -q leasehold/t; echo 1 >hand; git add .; git commit -qm hand; git switch -q main");
        assert_eq!(files(), "hand\nt");
        assert_has(repo.run(&["report"]), "+2 −0");
        repo.sh("git merge -q leasehold/t");
        assert_eq!(files(), "t");
    });
}

/// Adds a module, notes and one line of `a`, and removes `sub/b`.
const FEATURE: &str =
    "seq -f tax%g 6 >tax; seq -f note%g 30 >notes; echo price >>a; git rm -q sub/b";

#[test]
fn the_rest_of_a_partly_taken_result_is_merged_only_on_request() {
    for (flag, edit, rest) in [
        ("--squash", "git checkout -q HEAD -- a", "a"),
        ("--no-squash", "git rm -qf tax", "tax"),
        (
            "--squash",
            "git reset -q --hard; git show leasehold/x:tax >vat; git add vat",
            "a, notes, sub/b and 1 more",
        ),
    ] {
        in_repo(|repo| {
            repo.with_identity();
            repo.complete("x", &["--merge", flag], FEATURE);
            repo.sh(&format!("git merge -q --squash {MERGED}; {edit}; git commit -qm own"));
            let problem = format!("main has some of its lines, and differs in {rest};");
            assert_has(repo.problem("x"), &problem);
            repo.run(&["discard", "--merged"]);
            repo.complete("next", &["--merge", flag], "touch next");
            assert_eq!(repo.changes(MERGED), "A next", "{edit}");
            assert_has(repo.problem("x"), &problem);
            let diff = repo.run(&["diff", "x", "--name-only"]);
            repo.run(&["merge", "x"]);
            repo.work();
            assert_eq!(repo.sh(&format!("git diff --name-only {MERGED}^ {MERGED}")), diff);
            repo.sh(&format!(
                "git merge -q {MERGED}; git diff --quiet leasehold/x -- a sub tax notes"
            ));
            assert_eq!(repo.state("x"), "taken");
        });
    }
}

#[test]
fn a_reply_keeps_what_was_not_taken() {
    for (taking, offered) in [
        ("git merge -q --squash $0; git rm -qf rest; git commit -qm own", "A rest M tax"),
        ("git merge -q $0; git revert --no-edit HEAD", "A rest A tax"),
    ] {
        in_repo(|repo| {
            repo.with_identity();
            repo.agent("x", &["--merge", "--squash"], "seq -f tax%g 6 >tax; echo rest >rest");
            repo.sh(&taking.replace("$0", MERGED));
            repo.run(&["reply", "x", "echo more >>tax"]);
            repo.work();
            assert_eq!((&*repo.changes(MERGED), repo.agent_runs()), (offered, 2), "{taking}");
            assert_eq!(repo.merged_file("tax"), "tax1 tax2 tax3 tax4 tax5 tax6 more");
        });
    }
}

#[test]
fn a_repair_keeps_the_rest_that_the_user_has_asked_for() {
    in_repo(|repo| {
        repo.with_identity();
        repo.agent("x", &["--merge"], "seq -f tax%g 6 >tax; echo rest >rest");
        repo.sh("git checkout leasehold/x tax; sed -i 6s/tax/vat/ tax; git commit -qam own");
        repo.repairs_with(KEEP_BOTH);
        repo.run(&["merge", "x"]);
        repo.work();
        assert_eq!(
            (repo.state("x"), repo.changes(MERGED)),
            ("merged".into(), "A rest M tax".into())
        );
    });
}

#[test]
fn the_rest_is_discarded_or_merged_beside_other_results_without_a_repair() {
    for (verb, changes) in [("discard", "M a A y"), ("merge", "M a A junk A y")] {
        in_repo(|repo| {
            repo.with_identity();
            repo.complete("x", &["--merge"], "seq -f x%g 4 >x; echo junk >junk; echo fixed >>a");
            repo.sh("git checkout -q leasehold/x x a; git commit -qm own");
            assert_has(repo.problem("x"), "differs in junk;");
            let later = || repo.complete("y", &["--merge"], "touch y; echo added >>a");
            if verb == "merge" {
                later();
            }
            repo.run(&[verb, "x"]);
            repo.work();
            if verb == "discard" {
                assert_eq!(
                    (repo.changes(MERGED), repo.state("x")),
                    (String::new(), "discarded".into())
                );
                later();
            }
            assert_eq!(repo.changes(MERGED), changes);
        });
    }
}

#[test]
fn similar_work_on_the_base_takes_no_result() {
    in_repo(|repo| {
        repo.with_identity();
        repo.sh("seq -f license%g 20 >header; git add .; git commit -qm header");
        let results = [
            ("header", "(cat header; seq -f x%g 4) >x"),
            ("imports", "(seq -f import%g 3; seq -f test%g 2) >test_a"),
            ("lock", "seq -f package%g 30 >uv.lock; echo fetch >fetch"),
            ("ignored", "seq -f cache%g 2 >>.gitignore; seq -f option%g 2 >rc"),
            ("sibling", "seq -f shared%g 5 >z"),
        ];
        for (name, work) in results {
            repo.add(name, &["--merge"], work);
        }
        repo.work();
        repo.complete("picked", &["--merge", "--squash"], "seq -f shared%g 4 >y");
        repo.sh(&format!(
            "cp header own; (seq -f import%g 3; echo other) >test_b; seq -f package%g 30 >uv.lock; seq -f cache%g 2 >>.gitignore
             git add .; git commit -qm own; git cherry-pick {MERGED}"
        ));
        assert_eq!(results.map(|(name, _)| repo.state(name)), ["merged"; 5]);
        assert_eq!(repo.state("picked"), "taken");
    });
}

#[test]
fn a_discard_leaves_the_lines_that_the_base_has_too() {
    in_repo(|repo| {
        repo.with_identity();
        repo.complete("x", &["--merge"], "seq -f x%g 4 >x; echo requests >>a");
        repo.sh("echo requests >>a; git commit -qam own");
        repo.complete("next", &["--merge"], "touch next");
        assert_eq!(repo.changes(MERGED), "A next A x");
        repo.run(&["discard", "x"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "A next");
    });
}

#[test]
fn work_comes_back_without_the_base_task_that_was_discarded_with_it() {
    for flag in ["--squash", "--no-squash"] {
        in_repo(|repo| {
            repo.complete("x", &["--merge", flag], "echo x >x");
            repo.complete("y", &["--merge", flag, "--base-task", "x"], "echo y >y");
            for words in [&["discard", "x", "y"][..], &["merge", "y"]] {
                repo.run(words);
                repo.work();
            }
            assert_eq!(repo.changes(MERGED), "A y");
        });
    }
}
