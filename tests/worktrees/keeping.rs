//! Trees that hold work which is on no branch.

use std::path::Path;
use std::process::Command;

use leasehold::types::TreeState;
use testkit::polling::{check, until};

use crate::worktrees::support::{
    COMMIT, Repo, assert_has, exits, gate, in_repo, in_repo_on_engines,
};

#[test]
fn new_ignored_files_keep_the_tree_until_clean_is_told() {
    in_repo_on_engines(|repo| {
        let tree = repo.complete("t", &[], "touch x; head -c 100000 /dev/urandom >sub/result.log");
        assert_eq!(tree.kept_reason.unwrap(), "files that are not committed: sub/result.log");
        assert!(tree.kept_bytes.unwrap() > 100_000);
        repo.sh("git switch -q leasehold/t; git switch -q main");
        for words in [
            &["clean"][..],
            &["remove", "t"],
            &["clean", "--worktrees", "--keep-failed", "--older-than", "1h"],
        ] {
            repo.run(words);
            assert!(Path::new(&tree.path).join("sub/result.log").exists());
            assert_eq!(repo.worktree(&tree.task_id).state, TreeState::Kept);
        }
        assert_has(exits(0, &mut repo.program(&["clean"])).1, &tree.path);
        assert_has(
            repo.run(&["clean", "--worktrees", "--dry-run"]),
            &format!("would delete {}", tree.path),
        );
        repo.sh(&format!("touch {}/later", tree.path));
        let (printed, said) = exits(0, &mut repo.program(&["clean", "--worktrees"]));
        assert!(printed.starts_with("deleted ") && !printed.contains("0 tasks"), "{printed}");
        assert_has(said, "t: still open");
        assert_eq!(repo.changes("leasehold/t"), "A later A x");
        repo.assert_tidy();
    });
}

#[test]
fn build_caches_keep_nothing_but_a_changed_copy_does() {
    in_repo(|repo| {
        repo.sh("echo secret >.env; echo .env >.worktreeinclude; printf '__pycache__\\ncache\\n' >.git/info/exclude");
        let caches = "mkdir -p target/ro sub/__pycache__ cache; touch target/CACHEDIR.TAG target/ro/x sub/__pycache__/x cache/CACHEDIR.TAG cache/x; chmod 500 target/ro";
        assert_eq!(repo.complete("t", &[], caches).state, TreeState::Removed);
        assert_has(repo.complete("t", &[], "echo more >>.env").kept_reason.unwrap(), ".env");
        assert_eq!(repo.sh("cat .env"), "secret");
    });
}

#[test]
fn a_tree_that_the_user_deletes_is_forgotten() {
    in_repo(|repo| {
        let tree = repo.complete("t", &[], "touch x x.log");
        repo.sh(&format!("rm -r {}; git branch -qD leasehold/t", tree.path));
        repo.work();
        assert_eq!(
            (repo.worktree(&tree.task_id).state, repo.branches().as_str()),
            (TreeState::Removed, "")
        );
        repo.assert_tidy();
    });
}

fn add_submodule(repo: &Repo<'_>) {
    repo.sh(&format!(
        "git init -qb main ~/library; (cd ~/library; echo code >code; mkdir target; touch target/source; git add .; {COMMIT} -m start)
         git -c protocol.file.allow=always submodule -q add ~/library library; {COMMIT} -m library; rm -r ~/library"
    ));
}

#[test]
fn submodules_are_checked_out_and_their_work_keeps_the_tree() {
    in_repo(|repo| {
        add_submodule(repo);
        let config = repo.sh("cat .git/config .git/modules/library/config");
        repo.complete(
            "reads",
            &[],
            "git status; git -C library status; git submodule update --init; cp library/code x",
        );
        assert_eq!(repo.changes("leasehold/reads"), "A x");
        repo.assert_tidy();
        for script in [
            "echo more >>library/code".into(),
            "touch library/new".into(),
            "echo more >library/target/source".into(),
            format!("cd library; {COMMIT} --allow-empty -m work"),
            format!(
                "cd library; git switch -qc side; {COMMIT} --allow-empty -m work; git switch -q --detach HEAD~1"
            ),
        ] {
            assert_eq!(
                repo.complete("t", &[], &script).kept_reason.unwrap(),
                "work in the submodule library"
            );
        }
        assert_eq!(repo.sh("cat .git/config .git/modules/library/config"), config);
    });
}

#[test]
fn a_submodule_that_the_checkout_lacks_stays_empty_and_unchanged() {
    in_repo(|repo| {
        add_submodule(repo);
        repo.sh("git submodule -q deinit library");
        repo.complete("t", &[], "test -z \"$(ls -A library)\"; touch x");
        assert_eq!(repo.changes("leasehold/t"), "A x");
        repo.assert_tidy();
        assert_eq!(repo.complete("written", &[], "touch library/x").state, TreeState::Kept);
    });
}

#[test]
fn a_nested_repository_keeps_the_tree() {
    in_repo(|repo| {
        let tree = repo.complete("t", &[], "git init -q nested; touch nested/work x");
        assert_eq!(tree.kept_reason.unwrap(), "work in the nested repository nested");
        assert_eq!(repo.changes("leasehold/t"), "A x");
    });
}

#[test]
fn a_failed_commit_fails_the_task_and_keeps_the_tree() {
    in_repo_on_engines(|repo| {
        repo.sh("echo 'x filter=broken' >.git/info/attributes
                 git config filter.broken.clean 'test -e ~/fixed && cat'; git config filter.broken.required true");
        let id = repo.add("t", &[], "echo work >x");
        repo.work();
        let (task, tree) = (repo.bench.run(&id), repo.worktree(&id));
        assert_eq!(
            (&*task.status, tree.is_committed, tree.state),
            ("failed", false, TreeState::Kept)
        );
        assert_has(
            task.status_reason_summary.unwrap(),
            &format!("cannot commit the work, which stays in {}", tree.path),
        );
        assert_has(exits(0, &mut repo.program(&["clean", "--worktrees"])).1, "the commit failed");
        assert!(Path::new(&tree.path).join("x").exists());
        repo.bench.assert_consistent();
        repo.sh("touch ~/fixed");
        repo.run(&["clean", "--worktrees"]);
        assert_eq!(repo.changes("leasehold/t"), "A x");
        repo.assert_tidy();
    });
}

#[test]
fn the_commit_follows_the_last_process_of_the_task() {
    in_repo(|repo| {
        let child =
            "trap 'echo last >late; exit' TERM; touch ~/child; while :; do sleep 0.02; done";
        repo.complete(
            "t",
            &[],
            &format!("setsid sh -c \"{child}\" & until test -e ~/child; do sleep 0.02; done"),
        );
        assert_eq!(repo.changes("leasehold/t"), "A late");
        repo.assert_tidy();
    });
}

#[test]
fn a_tree_stays_while_another_process_is_in_it() {
    in_repo(|repo| {
        let id = repo.add("t", &[], &format!("touch x; {}", gate("runs")));
        let _worker = repo.worker(&[]);
        repo.until_at("runs");
        let path = repo.worktree(&id).path;
        let mut visitor = Command::new("sleep").arg("600").current_dir(&path).spawn().unwrap();
        repo.open("runs");
        repo.bench.until_status(&id, "completed");
        let reason = repo.worktree(&id).kept_reason;
        repo.sh(&format!("touch {path}/later"));
        visitor.kill().unwrap();
        visitor.wait().unwrap();
        assert_eq!(reason.unwrap(), format!("process {} is using it", visitor.id()));
        until(|| check(repo.worktree(&id).state == TreeState::Removed, "the tree is kept"));
        assert_eq!(repo.changes("leasehold/t"), "A later A x");
    });
}

#[test]
fn a_tree_stays_until_the_task_that_was_queued_in_it_has_run() {
    in_repo_on_engines(|repo| {
        let parent = repo.add("parent", &[], &gate("parent"));
        let _worker = repo.worker(&[]);
        repo.until_at("parent");
        let directory = format!("{}/sub", repo.worktree(&parent).path);
        let child =
            repo.run(&["add", "-n", "child", "--after", "1h", "--cwd", &directory, "test -e b"]);
        repo.open("parent");
        repo.bench.until_status(&parent, "completed");
        assert_has(exits(0, &mut repo.program(&["clean", "--worktrees"])).1, "task child needs it");
        repo.run(&["edit", "child", "--after", "0s"]);
        repo.bench.until_status(&child, "completed");
        repo.until_no_trees();
    });
}

#[test]
fn clean_leaves_the_tree_of_a_queued_reply_or_a_schedule() {
    in_repo(|repo| {
        repo.agent("t", &[], "touch x.log");
        let reply = repo.run(&["reply", "t", "cp x.log copy"]);
        let clean = || exits(0, &mut repo.program(&["clean", "--worktrees"])).1;
        assert_has(clean(), "reply needs it");
        repo.work();
        assert_eq!(repo.changes("leasehold/t"), "A copy");
        repo.run(&[
            "schedule",
            "add",
            "nightly",
            "@daily",
            "--cwd",
            &repo.worktree(&reply).path,
            "--",
            "true",
        ]);
        assert_has(clean(), "the schedule nightly needs it");
    });
}

#[test]
fn clean_leaves_a_tree_that_a_variable_or_a_check_names() {
    in_repo_on_engines(|repo| {
        let id = repo.add("kept", &[], "touch x.log");
        repo.work();
        let file = format!("{}/x.log", repo.worktree(&id).path);
        let clean = || exits(0, &mut repo.program(&["clean", "--worktrees"])).1;
        for options in [["--env", &format!("M={file}")], ["--check", &format!("test -e {file}")]] {
            let user = repo.add("user", &options, "true");
            assert_has(clean(), "task user needs it");
            repo.run(&["cancel", &user]);
        }
        if repo.bench.engine() == "sqlite" {
            exits(0, repo.program(&["add", "true"]).env("M", &file));
            assert_has(clean(), "names it in $M");
        }
    });
}
