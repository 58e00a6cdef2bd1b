//! The default of `agent`, and replies.

use testkit::bench::on_postgres;

use crate::worktrees::support::{COMMIT, Repo, assert_has, exits, in_repo, in_repo_on_engines};

#[test]
fn only_an_agent_that_may_edit_a_repository_gets_a_worktree() {
    in_repo(|repo| {
        repo.sh("mkdir ~/plain");
        for (options, has_worktree) in [
            (&[][..], true),
            (&["--access", "full"], true),
            (&["--access", "read", "--worktree"], true),
            (&["--access", "read"], false),
            (&["--in-place"], false),
            (&["--cwd", "../plain"], false),
        ] {
            let id = repo.run(&[&["agent", "claude", "true"], options].concat());
            repo.work();
            let directory = repo.bench.lines("directories").pop().unwrap();
            assert_eq!(directory.contains("/worktrees/"), has_worktree, "{options:?}");
            assert_eq!(
                repo.bench.run(&id).execution_target.unwrap() == "local_worktree",
                has_worktree
            );
        }
    });
}

#[test]
fn a_key_from_before_the_default_still_matches() {
    in_repo(|repo| {
        let agent = ["agent", "claude", "--key", "k", "true"];
        assert_eq!(repo.run(&[&agent[..], &["--in-place"]].concat()), repo.run(&agent));
    });
}

#[test]
fn the_check_runs_in_the_tree_and_its_output_reaches_the_next_attempt() {
    in_repo_on_engines(|repo| {
        let check = "test -f 2 || { echo only $(ls [0-9]) exists; false; }";
        let id = repo.run(&[
            "agent",
            "claude",
            "-n",
            "t",
            "--backoff",
            "1ms",
            "--check",
            check,
            "touch $LEASEHOLD_ATTEMPT",
        ]);
        repo.work();
        assert_eq!(
            (repo.bench.run(&id).status, repo.changes("leasehold/t")),
            ("completed".into(), "A 1 A 2".into())
        );
        assert_has(repo.bench.lines("prompt").join("\n"), "only 1 exists");
    });
}

#[test]
fn replies_continue_the_branch_in_the_same_directory() {
    in_repo_on_engines(|repo| {
        repo.run(&["agent", "claude", "-n", "t", "--setup", "echo >>~/setups", "touch one"]);
        repo.run(&["reply", "t", "cp one two"]);
        repo.work();
        let last = repo.run(&["reply", "t", "--name", "other", "cp two three"]);
        repo.run(&["clean"]);
        repo.work();
        assert_eq!(
            (repo.branches(), repo.changes("leasehold/t")),
            ("leasehold/t".into(), "A one A three A two".into())
        );
        let tree = repo.worktree(&last);
        assert_eq!((repo.bench.lines("directories"), tree.stat.files), (vec![tree.path; 3], 3));
        assert_eq!(repo.bench.lines("setups").len(), 3);
        repo.assert_tidy();
    });
}

/// Runs an agent, lets the user do something, and replies. Returns the branch of the reply.
fn reply_after(repo: &Repo<'_>, first: &str, user: &str) -> String {
    repo.run(&["agent", "claude", "-n", "t", first]);
    repo.work();
    repo.sh(user);
    let reply = repo.run(&["reply", "t", "cp one two"]);
    repo.work();
    repo.worktree(&reply).branch.unwrap()
}

#[test]
fn a_reply_builds_on_the_users_commits() {
    // The second tree is kept.
    for first in ["touch one", "touch one x.log"] {
        in_repo(|repo| {
            let user = format!(
                "git switch -q leasehold/t; touch mine; git add mine; {COMMIT} -m mine; git switch -q main"
            );
            assert_eq!(reply_after(repo, first, &user), "leasehold/t");
            assert_eq!(repo.changes("leasehold/t"), "A mine A one A two");
            repo.run(&["clean", "--worktrees"]);
            repo.assert_tidy();
        });
    }
}

#[test]
fn a_reply_moves_no_branch_that_is_checked_out_or_not_its_own() {
    in_repo(|repo| {
        assert_eq!(reply_after(repo, "touch one", "git switch -q leasehold/t"), "leasehold/t-2");
        assert_eq!([repo.changes("HEAD"), repo.changes("leasehold/t-2")], ["A one", "A one A two"]);
        assert_eq!(repo.sh("git status --porcelain"), "");
    });
    in_repo(|repo| {
        assert_eq!(
            reply_after(repo, "touch one", "git branch -D leasehold/t; git branch leasehold/t"),
            "leasehold/t-2"
        );
        assert_eq!(repo.changes("leasehold/t"), "");
    });
}

#[test]
fn a_reply_brings_back_a_merged_branch() {
    in_repo(|repo| {
        assert_eq!(
            reply_after(repo, "touch one", "git merge leasehold/t; git branch -d leasehold/t"),
            "leasehold/t"
        );
        assert_eq!(repo.changes("leasehold/t"), "A two");
    });
}

#[test]
fn the_mount_points_of_a_killed_sandbox_are_no_work() {
    in_repo(|repo| {
        assert!(
            repo.complete("t", &[], "touch .bashrc sub/.mcp.json; chmod 444 .bashrc sub/.mcp.json")
                .has_no_changes()
        );
        repo.assert_tidy();
    });
}

#[test]
fn a_task_waits_for_a_host_that_has_the_commit_of_its_base() {
    on_postgres(|bench| {
        let repo = Repo::new(bench);
        repo.sh("cp -r .git ~/clone.git");
        repo.complete("first", &[], "touch one");
        let second = repo.add("second", &["--base-task", "first"], "cp one two");
        let swap = "mv .git ~/swapped; mv ~/clone.git .git; mv ~/swapped ~/clone.git";
        repo.sh(swap);
        repo.worker(&["--once", "--state-dir", "other-host"]).leaves_with(0);
        assert_has(bench.run(&second).status_reason_summary.unwrap(), "has no commit");
        repo.sh(swap);
        repo.work();
        assert_eq!(repo.changes("leasehold/second"), "A one A two");
    });
}

#[test]
fn without_git_an_agent_is_rejected_only_in_a_repository() {
    in_repo(|repo| {
        repo.sh("mkdir -p ~/plain/.git");
        let agent = |code, cwd| {
            let mut program = repo.program(&["agent", "claude", "--cwd", cwd, "true"]);
            exits(
                code,
                program.env("PATH", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/worktrees/bin")),
            )
        };
        assert_has(agent(1, ".").1, "git is not installed");
        assert_eq!(repo.bench.run(&agent(0, "../plain").0).execution_target.unwrap(), "host");
    });
}

#[test]
fn each_line_of_a_todo_list_gets_its_own_branch() {
    in_repo(|repo| {
        repo.sh(r"printf 'Fix a, then b\n\nExplain $(x) and {y}\n' >~/todo.txt; git branch other");
        let agent = ["agent", "codex", "--name", "todo", "--each", "~/todo.txt", "{line}"];
        for dry_run in [&["--dry-run"][..], &[]] {
            let bases = ["--each", "base=other,absent", "--base", "{base}"];
            let (_, error) = exits(1, &mut repo.program(&[&agent, &bases[..], dry_run].concat()));
            assert_has(error, "row 2 (line=Fix a, then b, base=absent): ");
        }
        repo.run(&agent);
        repo.work();
        assert_eq!(repo.branches(), "leasehold/todo.1 leasehold/todo.2 other");
        assert_eq!(repo.sh("git show leasehold/todo.1:done"), "Fix a, then b");
        assert_eq!(repo.sh("git show leasehold/todo.2:done"), "Explain $(x) and {y}");
    });
}

#[test]
fn an_unknown_agent_is_answered_with_the_way_to_run_it() {
    in_repo(|repo| {
        repo.sh(r#"echo '- Fix it' >TODO.md; echo '{"agent": "opencode", "prompt": "Fix it"}' >~/tasks"#);
        let tasks = repo.bench.file("tasks");
        for (code, words) in [
            (2, &["agent", "opencode", "Fix it"][..]),
            (2, &["agent", "cline", "Fix it"]),
            (2, &["todo", "--agent", "opencode"]),
            (2, &["schedule", "add", "s", "@daily", "--agent", "opencode", "Fix it"]),
            (1, &["submit", "opencode", "--arg", "prompt=Fix it"]),
            (1, &["submit", "--from", tasks.to_str().unwrap()]),
        ] {
            assert_has(repo.says(code, words), "`leasehold add --merge --check CMD -- ");
        }
        repo.sh("echo 'agent = \"opencode\"' >.leasehold.toml");
        assert_has(repo.says(1, &["todo"]), "`leasehold add --merge --check CMD -- ");
    });
}
