//! `.worktreeinclude` and the setup command.

use crate::worktrees::support::{assert_has, exits, gate, in_repo, in_repo_on_engines};

#[test]
fn included_files_are_copied_and_never_committed() {
    in_repo(|repo| {
        repo.sh("echo secret >.env; echo x >sub/in.log; echo x >out.log; echo x >untracked; ln -s .env link.log
                 printf '\\357\\273\\277.env\\r\\n# comment\\r\\n./sub/*.log\\r\\nlink.log\\r\\nuntracked\\r\\n' >.worktreeinclude");
        let script = "cat .env link.log >copy; test -f sub/in.log -a ! -e out.log -a ! -e untracked -a ! -L link.log
                      rm .gitignore; git add -f .env";
        let tree = repo.complete("t", &[], script);
        assert_eq!(repo.changes("leasehold/t"), "D .gitignore A copy");
        assert_eq!(
            (repo.sh("git show leasehold/t:copy"), tree.kept_reason),
            ("secret\nsecret".into(), None)
        );
    });
}

#[test]
fn the_setup_runs_first_and_writes_to_the_standard_error() {
    in_repo_on_engines(|repo| {
        let tree = repo.complete(
            "t",
            &["--setup", "echo noise; echo x >made.log", "--expect-json", "stdout"],
            "test -f made.log; echo {}",
        );
        assert_eq!((tree.has_no_changes(), tree.kept_reason), (true, None));
        repo.assert_tidy();
    });
}

#[test]
fn a_failed_setup_is_repeated_in_a_fresh_tree_and_is_no_work() {
    in_repo_on_engines(|repo| {
        let options = [
            "--setup",
            "test ! -e half || exit 9; touch half; echo no network; exit 3",
            "--max-failures",
            "2",
            "--backoff",
            "1ms",
        ];
        let id = repo.run(&[&["agent", "claude", "touch ~/ran"], &options[..]].concat());
        repo.work();
        let task = repo.bench.run(&id);
        assert_eq!(task.lease_attempts, 2);
        assert_eq!(
            task.error_detail.unwrap(),
            "SpawnError: the setup command failed with exit code 3\nno network"
        );
        assert_eq!((repo.branches().as_str(), repo.bench.file("ran").exists()), ("", false));
        repo.assert_tidy();
    });
}

#[test]
fn the_first_command_runs_after_a_failed_setup() {
    in_repo(|repo| {
        let options = [
            "--setup",
            "test $LEASEHOLD_ATTEMPT = 2",
            "--max-failures",
            "2",
            "--backoff",
            "1ms",
            "--retry-command",
            "touch resumed",
        ];
        repo.complete("t", &options, "touch begun");
        assert_eq!(repo.changes("leasehold/t"), "A begun");
    });
}

#[test]
fn a_cancel_stops_the_setup() {
    in_repo(|repo| {
        let id = repo.add("t", &["--setup", &format!("touch half; {}", gate("setup"))], "touch x");
        let _worker = repo.worker(&[]);
        repo.until_at("setup");
        repo.run(&["cancel", &id]);
        repo.bench.until_status(&id, "cancelled");
        repo.until_no_trees();
        assert_eq!(repo.branches(), "");
    });
}

#[test]
fn the_setup_needs_the_allow_list_of_the_submitter_and_of_the_worker() {
    in_repo_on_engines(|repo| {
        let submit = ["submit", "command", "--setup", "pwd", "--", "true"];
        assert_has(exits(1, &mut repo.program(&submit)).1, "pwd");
        let id = exits(0, repo.program(&submit).env("LEASEHOLD_ALLOW_COMMANDS", "true,pwd")).0;
        repo.worker(&["--once"]).leaves_with(0);
        assert_has(
            repo.bench.run(&id).status_reason_summary.unwrap(),
            "does not allow the setup command",
        );
        repo.worker(&["--until-empty", "--allow-command", "pwd"]).leaves_with(0);
        assert_eq!(repo.bench.run(&id).status, "completed");
    });
}

#[test]
fn the_setup_may_create_the_program() {
    in_repo(|repo| {
        repo.run(&[
            "add",
            "-n",
            "t",
            "--setup",
            "mkdir target; ln -s $(command -v cp) target",
            "target/cp",
            "a",
            "x",
        ]);
        repo.work();
        assert_eq!(repo.changes("leasehold/t"), "A x");
    });
}
