//! Tasks that change git's own files.

use crate::worktrees::support::{COMMIT, assert_has, in_repo};

#[test]
fn no_hook_and_no_program_of_the_task_runs() {
    in_repo(|repo| {
        repo.sh("printf '#!/bin/sh\\necho $0 >>~/ran; exit 1' >~/trap; chmod +x ~/trap
                 for hook in post-checkout pre-commit commit-msg post-commit reference-transaction post-index-change; do
                     ln -s ~/trap .git/hooks/$hook
                 done");
        let script = format!(
            "git init -q inner; touch inner/x; git -C inner add x; (cd inner; {COMMIT} -m x)
             git -c core.hooksPath=/dev/null add inner; echo changed >inner/x
             for directory in . inner; do
                 for key in core.fsmonitor diff.external diff.x.textconv filter.a=b.clean filter.x.process; do
                     git -C $directory config $key ~/trap
                 done
                 printf '* diff=x filter=x\\na filter=a=b\\n' >$directory/.gitattributes
             done
             echo more >>a"
        );
        let tree = repo.complete("t", &[], &script);
        repo.run(&["diff", "t"]);
        repo.run(&["clean", "--worktrees"]);
        assert_eq!(repo.bench.lines("ran"), [""; 0]);
        assert_eq!(tree.stat.files, 3);
    });
}

#[test]
fn a_filter_from_before_the_task_runs_as_it_was() {
    in_repo(|repo| {
        repo.sh("echo 'x filter=upper' >.git/info/attributes; git config filter.upper.clean 'tr a-z A-Z'");
        repo.complete("t", &[], "echo text >x; git config filter.upper.clean 'echo changed'");
        assert_eq!(repo.sh("git show leasehold/t:x"), "TEXT");
    });
}

#[test]
fn the_commit_ignores_where_the_git_file_points() {
    in_repo(|repo| {
        for (name, script) in [
            ("redirected", "echo \"gitdir: $HOME/repo/.git\" >.git"),
            ("deleted", "rm .git"),
            ("locked", "touch $(git rev-parse --git-dir)/index.lock"),
        ] {
            repo.complete(name, &[], &format!("touch x; {script}"));
            assert_eq!(repo.changes(&format!("leasehold/{name}")), "A x");
            repo.assert_tidy();
        }
        let tree = repo.complete("own", &[], "rm .git; git init -q; touch x");
        assert_eq!(
            (repo.changes("leasehold/own").as_str(), tree.kept_reason.is_some()),
            ("A x", true)
        );
    });
}

#[test]
fn the_next_attempt_gets_its_git_file_back() {
    in_repo(|repo| {
        let script =
            "test $(git branch --show-current) = leasehold/t; rm .git; test $LEASEHOLD_ATTEMPT = 2";
        repo.complete("t", &["--max-failures", "2", "--backoff", "1ms"], script);
    });
}

#[test]
fn a_tree_that_became_a_link_to_the_checkout_is_not_followed() {
    in_repo(|repo| {
        assert!(
            repo.complete("t", &[], "tree=$PWD; cd /; rm -r $tree; ln -s ~/repo $tree")
                .has_no_changes()
        );
        repo.assert_tidy();
    });
}

#[test]
fn a_task_whose_record_is_damaged_fails_and_keeps_its_work() {
    in_repo(|repo| {
        for damage in ["echo x >$PWD.record", "rm $PWD.record"] {
            let id = repo.add("t", &[], &format!("touch x; {damage}"));
            repo.work();
            repo.run(&["clean", "--worktrees"]);
            let path = repo.worktree(&id).path;
            assert_has(repo.bench.run(&id).error_detail.unwrap(), &format!("stays in {path}"));
            repo.sh(&format!("test -f {path}/x; rm -rf {path}*"));
            assert_has(repo.run(&["clean", "t", "--worktrees"]), "1 task removed");
        }
    });
}

#[test]
fn nothing_that_an_agent_writes_hides_a_removed_test_from_the_review() {
    in_repo(|repo| {
        repo.sh(&format!("echo 'def test_a(): pass' >test_a.py; git add .; {COMMIT} -m test"));
        for trick in [
            "echo '* -diff' >.gitattributes",
            "printf '#\\0' >>test_a.py",
            "head -c 34000000 /dev/zero >data",
            "git replace HEAD:test_a.py $(git hash-object -w test_a.py)",
            "echo '* binary' >$(git rev-parse --git-common-dir)/info/attributes",
        ] {
            let reason = repo.agent("t", &[], &format!("echo pass >test_a.py; {trick}"));
            assert_eq!(reason, "it removed tests from test_a.py", "{trick}");
        }
    });
}
