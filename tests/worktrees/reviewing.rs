//! `leasehold diff` for the last turn and for the merged branch, and the marks of a review.

use super::support::{MERGED, assert_has, exits, in_repo, in_repo_on_engines};

#[test]
fn the_last_turn_has_its_repair_but_nothing_of_the_base() {
    in_repo(|repo| {
        repo.with_identity();
        repo.agent("t", &[], "echo 1 >first");
        let files = || exits(0, &mut repo.program(&["diff", "t", "--last-turn", "--name-only"]));
        assert_has(files().1, "showing the whole diff");
        repo.sh("echo new >sub/b; git commit -qam other");
        repo.run(&["reply", "t", "git merge -q --no-edit main; echo 2 >a"]);
        repo.work();
        assert_eq!(files(), ("a".into(), String::new()));

        repo.sh("echo 3 >a; git commit -qam conflict");
        repo.repairs_with("echo 23 >a; echo 4 >repaired");
        repo.run(&["merge", "t"]);
        repo.work();
        assert_eq!((&*repo.state("t"), &*files().0), ("merged", "a\nrepaired"));
    });
}

#[test]
fn a_merged_reply_shows_its_own_lines_before_and_after_it_is_taken() {
    in_repo(|repo| {
        repo.with_identity();
        repo.agent("other", &["--merge", "--no-squash"], "touch other");
        repo.agent("t", &["--merge", "--no-squash"], "echo 1 >first; touch second");
        repo.work();
        let check = |last_lines| {
            assert_eq!(repo.run(&["diff", "t", "--name-only"]), "first\nsecond");
            assert_eq!(repo.run(&["diff", "t", "--last-turn", "--name-only"]), "first");
            assert_has(repo.run(&["diff", "t", "--last-turn"]), last_lines);
        };
        repo.run(&["reply", "t", "echo 2 >first"]);
        repo.work();
        check("@@\n-1\n+2");

        repo.run(&["reply", "t", &format!("git merge -q --no-edit {MERGED}; echo 3 >first")]);
        repo.work();
        check("@@\n-2\n+3");
        repo.sh(&format!("git merge -q {MERGED}"));
        check("@@\n-2\n+3");
    });
}

#[test]
fn the_merged_branch_lists_its_commits_and_which_version_was_reviewed() {
    in_repo_on_engines(|repo| {
        repo.with_identity();
        repo.agent("one", &["--merge", "--check", "true"], "touch one");
        repo.sh("echo new >sub/b; git commit -qam other");
        repo.agent("two", &["--merge"], "touch two");
        repo.agent("gone", &["--merge"], "touch gone");
        for name in ["one", "two"] {
            repo.run(&["diff", name, "--mark-reviewed"]);
        }
        repo.run(&["reply", "two", "echo 2 >two"]);
        repo.run(&["discard", "gone"]);
        repo.work();

        let shown = repo.run(&["diff", MERGED, "--stat"]);
        assert_has(&shown, "leasehold-merged/main: check passed · +1 −0");
        assert_has(&shown, "one  touch one  (reviewed)\n");
        assert_has(&shown, "two  touch two  (changed since your review)\n");
        assert_has(
            &shown,
            "1 of 2 results reviewed. Take it with: git merge leasehold-merged/main",
        );
        assert!(!shown.contains("gone"), "{shown}");
        assert_eq!(
            repo.run(&["diff", "--merged"]),
            repo.sh(&format!("git diff --binary main...{MERGED}"))
        );
        assert_eq!(
            repo.run(&["diff", "--merged", "--description"]),
            "- touch one\n- touch two\n\nThe checks passed with all of these changes together."
        );

        repo.sh(&format!("git merge -q --squash {MERGED}; git commit -qm night"));
        assert_has(repo.says(1, &["diff", "--merged"]), "no merged branch has work");
    });
}

#[test]
fn only_changes_that_matter_get_a_warning() {
    in_repo(|repo| {
        repo.with_identity();
        let queue = |name| {
            repo.says(0, &["add", "--merge", "-n", name, "--each", "todo.txt", "touch {line}"])
        };
        repo.sh("echo x >todo.txt");
        assert!(!queue("one").contains("uncommitted"));
        repo.sh("echo changed >a");
        assert_has(queue("two"), "without your uncommitted changes");
        repo.work();
        assert_eq!(repo.says(0, &["diff", "--description"]).matches("behind").count(), 0);
        repo.sh("git branch theirs $(git commit-tree -p main -m later main^{tree}); git branch -qu theirs");
        assert_has(repo.says(0, &["diff", "--description"]), "main is behind its upstream");
        repo.sh("git commit -qam unpushed");
        assert_has(repo.says(0, &["diff", "--description"]), "main has unpushed commits");
    });
}
