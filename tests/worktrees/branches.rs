//! What reaches the branch of a task.

use leasehold::types::TreeState;

use crate::worktrees::support::{COMMIT, assert_has, exits, gate, in_repo, in_repo_on_engines};

#[test]
fn parallel_tasks_each_get_a_branch_with_only_their_change() {
    in_repo_on_engines(|repo| {
        let checkout = "cat .git/config .git/HEAD; cksum .git/index; git rev-parse main";
        let before = repo.sh(checkout);
        let ids: Vec<String> =
            (0..8).map(|n| repo.add("same", &[], &format!("echo {n} >>a"))).collect();
        let mut other = repo.worker(&["--until-empty"]);
        repo.work();
        other.leaves_with(0);
        for (n, id) in ids.iter().enumerate() {
            let tree = repo.worktree(id);
            assert_eq!(repo.sh(&format!("git show {}:a", tree.branch.unwrap())), format!("a\n{n}"));
            assert_eq!((tree.stat.insertions, tree.state), (1, TreeState::Removed));
            assert_eq!(repo.bench.run(id).execution_target.unwrap(), "local_worktree");
        }
        assert_eq!(repo.branches().split(' ').count(), 8);
        assert_eq!(repo.sh(checkout), before);
        repo.assert_tidy();
    });
}

#[test]
fn every_kind_of_change_is_committed() {
    in_repo(|repo| {
        repo.sh(&format!(
            "mkdir dir; echo 1 >dir/file; echo 2 >file; seq 50 >old; git add .; {COMMIT} -m more"
        ));
        let script = r#"chmod +x a; mv old new; rm file; mkdir file; echo 3 >file/inner; rm -r dir sub; echo 4 >dir
            ln -s /etc sub; : >empty; echo 5 >./-n; echo 6 >':(x)*'; echo 7 >"$(printf 'l\nb\377')"; printf '\0' >binary"#;
        let list = "find . -name .git -prune -o -printf '%p %y %l\\n' | sort | cksum";
        let tree = repo.complete("t", &[], &format!("{script}; {list} >~/expected"));
        assert_eq!(
            repo.sh(&format!("git switch -q leasehold/t; test -x a; {list}")),
            repo.bench.lines("expected")[0]
        );
        let files = repo.diff(&tree.task_id).files;
        assert!(
            files.iter().any(|file| file.path == "new" && file.old_path.as_deref() == Some("old"))
        );
        assert!(files.iter().any(|file| file.path == "binary" && file.insertions.is_none()));
    });
}

#[test]
fn a_large_change_is_whole_on_the_branch_and_truncated_in_the_store() {
    in_repo_on_engines(|repo| {
        let tree = repo.complete(
            "t",
            &[],
            "for n in $(seq 1100); do echo same >$(printf %0120d $n); done",
        );
        let diff = repo.diff(&tree.task_id);
        assert_eq!((tree.stat.files, diff.files.len(), diff.is_truncated), (1100, 1000, true));
        assert!(diff.patch.len() <= 256 << 10 && diff.patch.ends_with('\n'));
    });
}

#[test]
fn an_empty_branch_is_dropped() {
    in_repo(|repo| {
        assert!(
            repo.complete("t", &[], "test $(git branch --show-current) = leasehold/t")
                .has_no_changes()
        );
        assert_eq!(repo.branches(), "");
        repo.assert_tidy();
    });
}

#[test]
fn work_is_committed_after_a_failure_a_timeout_and_a_cancel() {
    in_repo_on_engines(|repo| {
        let failed = repo.add("failed", &[], "touch failed; exit 3");
        let cancelled = repo.add(
            "cancelled",
            &["--grace", "0.1"],
            &format!("trap '' TERM; touch cancelled; {}", gate("runs")),
        );
        let silent = repo.add("silent", &["--idle-timeout", "5"], "touch silent; echo; sleep 600");
        let _worker = repo.worker(&[]);
        repo.until_at("runs");
        repo.run(&["cancel", &cancelled]);
        for (id, status, name) in [
            (failed, "failed", "failed"),
            (cancelled, "cancelled", "cancelled"),
            (silent, "timed_out", "silent"),
        ] {
            repo.bench.until_status(&id, status);
            assert_eq!(repo.changes(&format!("leasehold/{name}")), format!("A {name}"));
        }
        repo.until_no_trees();
    });
}

#[test]
fn attempts_share_one_tree_until_the_final_status() {
    in_repo_on_engines(|repo| {
        let script = "pwd >>~/paths; git branch --show-current >>~/names; mkdir -p target; touch target/CACHEDIR.TAG; echo x >>target/n; cp target/n n; test $(wc -l <n) = 2";
        repo.complete(
            "t",
            &["--max-failures", "2", "--backoff", "1ms", "--setup", "echo >>~/setups"],
            script,
        );
        let paths = repo.bench.lines("paths");
        assert_eq!((&paths[0], repo.bench.lines("setups").len()), (&paths[1], 1));
        assert_eq!(repo.bench.lines("names"), ["leasehold/t"; 2]);
        assert_eq!(repo.sh("git rev-list --count main..leasehold/t"), "2");
        repo.assert_tidy();
    });
}

#[test]
fn a_cancel_during_the_backoff_removes_the_tree() {
    in_repo_on_engines(|repo| {
        let id = repo.add(
            "t",
            &["--max-failures", "2", "--backoff", "1000d", "--backoff-cap", "1000d"],
            "touch x; false",
        );
        let _worker = repo.worker(&[]);
        repo.bench.until_status(&id, "retry_wait");
        assert!(std::path::Path::new(&repo.worktree(&id).path).join("x").exists());
        repo.run(&["cancel", &id]);
        repo.until_no_trees();
        assert_eq!(
            (repo.worktree(&id).state, repo.changes("leasehold/t")),
            (TreeState::Removed, "A x".into())
        );
    });
}

#[test]
fn a_taken_name_gets_a_suffix() {
    in_repo(|repo| {
        repo.sh("git branch leasehold/t; git branch leasehold/t-2/below");
        assert_eq!(repo.complete("t", &[], "touch x").branch.unwrap(), "leasehold/t-3");
        repo.complete("t", &[], "true");
        assert_eq!(repo.branches(), "leasehold/t leasehold/t-2/below leasehold/t-3");
        assert_eq!(repo.changes("leasehold/t"), "");
    });
    in_repo(|repo| {
        repo.sh("git branch leasehold");
        assert_eq!(repo.complete("a/b..c", &[], "touch x").branch.unwrap(), "leasehold-a-b.c");
    });
}

#[test]
fn a_task_that_switches_branch_still_delivers_to_its_own() {
    in_repo(|repo| {
        repo.sh(&format!(
            "git switch -qc other; touch theirs; git add .; {COMMIT} -m other; git switch -q main"
        ));
        let other = repo.sh("git rev-parse other");
        for (name, script, changes) in [
            (
                "new",
                format!("git switch -qc feature; touch x; git add x; {COMMIT} -m x; touch y"),
                "A x A y",
            ),
            ("detached", "git switch -q --detach; touch x".into(), "A x"),
            ("existing", "git switch -q other; touch x".into(), "A theirs A x"),
            ("renamed", "git branch -m mine; touch x".into(), "A x"),
            ("orphan", "git checkout -q --orphan fresh; touch x".into(), "A x"),
            (
                "back",
                format!("touch x; git add x; {COMMIT} -m x; git switch -q --detach main"),
                "A x",
            ),
        ] {
            let branch = repo.complete(name, &[], &script).branch.unwrap();
            assert_eq!(
                (branch.as_str(), repo.changes(&branch).as_str()),
                (&*format!("leasehold/{name}"), changes)
            );
        }
        assert_eq!(
            (repo.sh("git rev-parse other"), repo.changes("feature")),
            (other, "A x".into())
        );
        let script =
            format!("touch x; git add x; {COMMIT} -m x; git switch -q --detach main; touch y");
        assert_eq!(repo.complete("split", &[], &script).branch.unwrap(), "leasehold/split-2");
        assert_eq!(
            [repo.changes("leasehold/split"), repo.changes("leasehold/split-2")],
            ["A x", "A y"]
        );
        repo.assert_tidy();
    });
}

#[test]
fn the_commit_has_the_users_identity_and_no_signature() {
    in_repo(|repo| {
        let author =
            |branch| repo.sh(&format!("git log -1 --format='%an %ae %cn %G?' leasehold/{branch}"));
        repo.sh("git config commit.gpgSign true; git config gpg.program false");
        repo.complete("nobody", &[], "touch x");
        assert_eq!(author("nobody"), "leasehold leasehold@localhost leasehold N");
        repo.sh(
            "git config --global user.name user; git config --global user.email user@example.com",
        );
        repo.complete("user", &["--env", "GIT_COMMITTER_NAME=shell"], "TOKEN=secret touch x");
        assert_eq!(author("user"), "user user@example.com shell N");
        assert_has(repo.sh("git log -1 --format=%s leasehold/user"), "TOKEN=***");
    });
}

#[test]
fn the_target_alone_only_routes() {
    in_repo(|repo| {
        let routed = repo.run(&["submit", "command", "--target", "local_worktree", "--", "true"]);
        repo.complete("t", &[], "true");
        assert_eq!(repo.bench.run(&routed).status, "queued");
        let own = repo.add("t", &[], "true");
        repo.worker(&["--until-empty", "--target", "daytona"]).leaves_with(0);
        assert_eq!(repo.bench.run(&own).status, "queued");
        repo.worker(&["--until-empty", "--target", "local_worktree"]).leaves_with(0);
        assert_eq!([routed, own].map(|id| repo.bench.run(&id).status), ["completed"; 2]);
        let refused = exits(
            1,
            &mut repo.program(&[
                "submit",
                "command",
                "--worktree",
                "--target",
                "daytona",
                "--",
                "true",
            ]),
        );
        assert_has(refused.1, "worktree cannot be used with the target daytona");
    });
}
