//! Where a worktree starts.

use crate::PROGRAM;
use crate::worktrees::support::{COMMIT, assert_has, exits, in_repo, in_repo_on_engines};

#[test]
fn the_base_is_head_at_the_submit() {
    in_repo_on_engines(|repo| {
        let start = repo.sh("git rev-parse HEAD; echo dirty >>a");
        let add = ["add", "--worktree", "--key", "k", "--", "sh", "-c", "cat a >x"];
        let (id, warning) = exits(0, &mut repo.program(&add));
        assert_has(
            warning,
            &format!("starts from main ({start:.7}), without your uncommitted changes"),
        );
        repo.sh(&format!("{COMMIT} -am later"));
        assert_eq!(repo.run(&add), id, "another HEAD is still the same submit");
        repo.work();
        let tree = repo.worktree(&id);
        assert_eq!((&tree.base, &*tree.base_name), (&start, "main"));
        assert_eq!(repo.sh(&format!("git show leasehold/{id:.8}:x")), "a");
        let older = repo.complete("t", &["--base", "HEAD~1"], "true");
        assert_eq!((older.base, &*older.base_name), (start, "HEAD~1"));
    });
}

#[test]
fn a_task_runs_in_the_subdirectory_of_its_submit() {
    in_repo(|repo| {
        let add = [
            "add",
            "--worktree",
            "-n",
            "t",
            "--check",
            "test -f x && test -f b",
            "--expect-file",
            "x",
            "echo $PWD >x",
        ];
        let id = exits(0, repo.program(&add).current_dir(repo.root.join("sub"))).0;
        repo.sh(&format!("git switch -qc without; git rm -qr sub; {COMMIT} -m gone"));
        repo.work();
        assert_eq!(repo.bench.run(&id).status, "completed");
        assert_eq!(
            repo.sh("git show leasehold/t:sub/x"),
            format!("{}/sub", repo.worktree(&id).path)
        );
    });
}

#[test]
fn a_task_that_can_have_no_worktree_is_rejected() {
    in_repo(|repo| {
        repo.sh("mkdir untracked ~/plain; git init -q ~/empty");
        repo.run(&["add", "-n", "in-place", "true"]);
        for (options, message) in [
            (["--cwd", "../plain"], "it is not in a git repository"),
            (["--cwd", "../empty"], "the repository has no commits"),
            (["--cwd", "untracked"], "main does not contain this directory"),
            (["--base", "mian"], "no branch, tag or commit \"mian\""),
            (["--base", " "], "give a branch, a tag or a commit"),
            (["--base-task", "in-place"], "which has no worktree"),
        ] {
            assert_has(
                exits(
                    1,
                    &mut repo.program(&[&["add", "--worktree"], &options[..], &["true"]].concat()),
                )
                .1,
                message,
            );
        }
        assert_has(
            exits(1, &mut repo.program(&["agent", "claude", "--cwd", "../empty", "true"])).1,
            "--in-place",
        );
        assert_eq!(repo.bench.runs().len(), 1);
    });
}

#[test]
fn a_repository_that_has_gone_fails_its_task() {
    in_repo(|repo| {
        let id = repo.add("t", &[], "touch x");
        repo.sh("rm -r .git");
        repo.work();
        assert_has(repo.bench.run(&id).error_detail.unwrap(), "cannot create the worktree");
        assert!(!repo.root.join("x").exists());
        repo.until_no_trees();
    });
}

#[test]
fn a_task_builds_on_the_branch_of_its_base_task() {
    in_repo_on_engines(|repo| {
        repo.add("first", &[], "touch one");
        repo.add("idle", &["--base-task", "first"], "true");
        let last = repo.add("last", &["--base-task", "idle"], "cp one two");
        repo.work();
        assert_eq!(
            [repo.changes("leasehold/first"), repo.changes("leasehold/last")],
            ["A one", "A one A two"]
        );
        let tree = repo.worktree(&last);
        assert_eq!((&*tree.base_name, tree.stat.files), ("leasehold/first", 1));
    });
}

#[test]
fn a_retry_keeps_its_old_base_with_a_warning_unless_that_is_updated() {
    in_repo(|repo| {
        repo.agent("t", &[], "cp a seen");
        repo.add("command", &[], "true");
        assert!(!repo.says(0, &["retry", "t"]).contains("--update-base"));
        repo.work();
        repo.sh(&format!("echo mended >a; {COMMIT} -am mend; git switch -qc other HEAD^"));
        assert_has(repo.says(0, &["retry", "command"]), "without the new commits of main");
        for (flags, seen) in [(&[][..], "a"), (&["--update-base"], "mended")] {
            let said = repo.says(0, &[&["retry", "t"], flags].concat());
            assert_eq!(said.contains("without the new commits of main"), flags.is_empty());
            repo.work();
            let branch = repo.show("t")["branch"].clone();
            assert_eq!(repo.sh(&format!("git show {branch}:seen")), seen);
        }
    });
}

#[test]
fn a_base_task_is_followed_through_its_retry_and_survives_clean() {
    in_repo_on_engines(|repo| {
        repo.add("first", &[], "test -e ~/fixed || { touch broken; false; }; touch one");
        repo.add("second", &["--base-task", "first"], "cp one two");
        repo.work();
        repo.sh("touch ~/fixed");
        repo.run(&["retry", "first"]);
        repo.worker(&["--once"]).leaves_with(0);
        repo.run(&["clean"]);
        repo.work();
        assert_eq!(repo.changes("leasehold/second"), "A one A two");
        repo.sh("git merge -q leasehold/second");
        repo.run(&["clean"]);
        assert_eq!(repo.bench.runs().len(), 0);
    });
}

#[test]
fn tasks_of_one_file_build_on_each_other() {
    in_repo(|repo| {
        let cwd = repo.root.to_str().unwrap();
        let tasks = [
            serde_json::json!({"name": "second", "cwd": cwd, "base_task": "first", "command": "cp one two"}),
            serde_json::json!({"name": "first", "cwd": cwd, "worktree": true, "command": "touch one"}),
        ];
        std::fs::write(repo.bench.file("tasks"), format!("{}\n{}\n", tasks[0], tasks[1])).unwrap();
        repo.run(&["submit", "--from", "../tasks", "--atomic"]);
        repo.work();
        assert_eq!(repo.changes("leasehold/second"), "A one A two");
    });
}

#[test]
fn each_run_of_a_schedule_starts_from_the_head_of_its_time() {
    in_repo(|repo| {
        repo.run(&["schedule", "add", "nightly", "@yearly", "--worktree", "cp a x"]);
        for (text, branch) in [("one", "nightly"), ("two", "nightly-2")] {
            repo.sh(&format!("echo {text} >a; {COMMIT} -am {text}"));
            repo.run(&["schedule", "run", "nightly"]);
            repo.work();
            assert_eq!(repo.sh(&format!("git show leasehold/{branch}:x")), text);
        }
    });
}

#[test]
fn a_submit_from_a_git_hook_leaves_the_checkout_alone() {
    in_repo(|repo| {
        let variables =
            [("GIT_DIR", ".git"), ("GIT_INDEX_FILE", ".git/index"), ("GIT_WORK_TREE", "")];
        let mut add = repo.program(&["add", "--worktree", "-n", "t", "touch x; git add x"]);
        exits(0, add.envs(variables.map(|(name, path)| (name, repo.root.join(path)))));
        repo.work();
        assert_eq!(repo.changes("leasehold/t"), "A x");
        repo.assert_tidy();
    });
}

#[test]
fn a_task_that_is_queued_from_a_worktree_outlives_it() {
    in_repo(|repo| {
        let store = &repo.bench.place.url;
        let script = format!(
            "touch one; git add one; {COMMIT} -m one; {PROGRAM} --store {store} add --worktree -n inner --after-task outer cp one two"
        );
        repo.complete("outer", &[], &script);
        assert_eq!(repo.changes("leasehold/inner"), "A one A two");
    });
}

#[test]
fn the_replies_of_a_base_task_survive_clean() {
    in_repo(|repo| {
        let first = repo.run(&["agent", "claude", "-n", "t", "touch one"]);
        repo.run(&["reply", "t", "touch two"]);
        repo.work();
        repo.add("next", &["--base-task", &first], "touch three");
        repo.run(&["clean"]);
        repo.work();
        assert_eq!(repo.changes("leasehold/next"), "A one A three A two");
    });
}
