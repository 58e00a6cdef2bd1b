//! A git repository beside a store.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use futures_executor::block_on;
use leasehold::Queue;
use leasehold::internal::isolation_problem;
use leasehold::types::{Diff, Isolation, Worktree};
use testkit::bench::{Bench, Worker, on_engines, on_sqlite};
use testkit::polling::{check, until};
use testkit::skips::skip;

/// For tasks that commit, since the user has no identity.
pub(crate) const COMMIT: &str = "git -c user.name=t -c user.email=t@example.com commit -q";

pub(crate) const MERGED: &str = "leasehold-merged/main";

/// Where the user has pushed the merged branch.
pub(crate) const PULL_REQUEST: &str = "refs/remotes/origin/night";

pub(crate) struct Repo<'a> {
    pub(crate) bench: &'a Bench,
    pub(crate) root: PathBuf,
}

/// Runs a test in a repository with the files `a` and `sub/b`, which ignores `.env`, `*.log` and `target`.
pub(crate) fn in_repo(test: impl Fn(&Repo<'_>) + Sync) {
    on_sqlite(|bench| test(&Repo::new(bench)));
}

/// As [`in_repo`], if bubblewrap works here.
pub(crate) fn in_isolating_repo(test: impl Fn(&Repo<'_>) + Sync) {
    match isolation_problem(Isolation::Full) {
        Some(why) => skip(&format!("the tests of isolation: {why}")),
        None => in_repo(test),
    }
}

pub(crate) fn in_repo_on_engines(test: impl Fn(&Repo<'_>) + Sync) {
    on_engines(|bench| test(&Repo::new(bench)));
}

/// The standard output and the standard error of a command that must exit with this code.
#[track_caller]
pub(crate) fn exits(code: i32, command: &mut Command) -> (String, String) {
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{command:?}: {output:?}");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end().to_owned();
    (text(&output.stdout), text(&output.stderr))
}

#[track_caller]
pub(crate) fn assert_has(text: impl AsRef<str>, part: &str) {
    assert!(text.as_ref().contains(part), "{part:?} is not in: {}", text.as_ref());
}

/// A command line that creates the file `name` in the home directory, and waits for `NAME.go`.
pub(crate) fn gate(name: &str) -> String {
    format!("touch ~/{name}; until test -e ~/{name}.go; do sleep 0.1; done")
}

impl<'a> Repo<'a> {
    pub(crate) fn new(bench: &'a Bench) -> Repo<'a> {
        Repo::named(bench, "repo")
    }

    pub(crate) fn named(bench: &'a Bench, name: &str) -> Repo<'a> {
        let repo = Repo { bench, root: bench.file(name) };
        fs::create_dir(&repo.root).unwrap();
        repo.sh(&format!(
            "git init -qb main; mkdir sub; echo a >a; echo b >sub/b; printf '.env\\n*.log\\ntarget\\n' >.gitignore
             git add .; {COMMIT} -m start"
        ));
        repo
    }

    /// Runs a script in the user's checkout.
    #[track_caller]
    pub(crate) fn sh(&self, script: &str) -> String {
        let mut shell = self.bench.program_at(Path::new("sh"), ["-ec", script]);
        exits(0, shell.current_dir(&self.root)).0
    }

    /// `leasehold` in the checkout, with a stand-in for Claude Code.
    pub(crate) fn program(&self, words: &[&str]) -> Command {
        let bin = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/worktrees/bin");
        let mut program = self.bench.program(words);
        program.env("PATH", format!("{bin}:{}", std::env::var("PATH").unwrap()));
        program.current_dir(&self.root);
        program
    }

    #[track_caller]
    pub(crate) fn run(&self, words: &[&str]) -> String {
        exits(0, &mut self.program(words)).0
    }

    /// The standard error of a command that exits with this code.
    #[track_caller]
    pub(crate) fn says(&self, code: i32, words: &[&str]) -> String {
        exits(code, &mut self.program(words)).1
    }

    /// Lets the user and tasks run any git command.
    pub(crate) fn with_identity(&self) {
        self.sh("git config user.name t; git config user.email t@example.com");
    }

    /// Queues a script with a worktree, and returns the id.
    #[track_caller]
    pub(crate) fn add(&self, name: &str, options: &[&str], script: &str) -> String {
        self.run(
            &[&["add", "--worktree", "--name", name], options, &["--", "sh", "-ec", script]]
                .concat(),
        )
    }

    /// As [`Repo::program`], from a shell that has read `~/profile`.
    pub(crate) fn in_profile(&self, words: &[&str]) -> Command {
        let program = self.program(words);
        let mut shell = self.bench.program_at(
            Path::new("sh"),
            ["-c", r#"test ! -e ~/profile || . ~/profile; exec "$0" "$@""#],
        );
        shell.envs(program.get_envs().filter_map(|(name, value)| Some((name, value?))));
        shell.arg(program.get_program()).args(program.get_args()).current_dir(&self.root);
        shell
    }

    /// Lets an agent run a script. Returns why its task failed or needs attention.
    #[track_caller]
    pub(crate) fn agent(&self, name: &str, options: &[&str], script: &str) -> String {
        exits(
            0,
            &mut self.in_profile(
                &[&["agent", "claude", "-n", name, "--backoff", "1ms", script], options].concat(),
            ),
        );
        self.work();
        self.attention(name)
    }

    pub(crate) fn show(&self, task: &str) -> serde_json::Value {
        serde_json::from_str(&self.run(&["show", task, "--json"])).unwrap()
    }

    /// Empty for a plain success.
    pub(crate) fn attention(&self, task: &str) -> String {
        let task = self.show(task);
        let reason =
            task["error_detail"].as_str().or(task["status_reason_summary"].as_str()).unwrap();
        reason.replace("exit code 0, but ", "").replace("task execution completed", "")
    }

    pub(crate) fn worker(&self, options: &[&str]) -> Worker {
        let words = [&["worker", "--allow-command", "claude", "-j", "4"], options].concat();
        let mut program = self.program(&words);
        program.current_dir(self.bench.file(""));
        Worker::start(program, self.bench.log_file())
    }

    #[track_caller]
    pub(crate) fn work(&self) {
        self.worker(&["--until-empty"]).leaves_with(0);
    }

    /// Runs one task to its end, and returns its worktree.
    #[track_caller]
    pub(crate) fn complete(&self, name: &str, options: &[&str], script: &str) -> Worktree {
        let id = self.add(name, options, script);
        self.work();
        let task = self.bench.run(&id);
        assert_eq!(task.status, "completed", "{:?}", task.error_detail);
        self.worktree(&id)
    }

    /// Makes the next merge run its check, also on files that have passed.
    pub(crate) fn forget_passes(&self) {
        self.sh("find ~ -path '*/checks/*/base-*' -delete");
    }

    /// The merge status of a task.
    pub(crate) fn state(&self, task: &str) -> String {
        self.show(task)["result"]["state"].as_str().unwrap().into()
    }

    /// Why it was not merged. Empty if there is no problem.
    pub(crate) fn problem(&self, task: &str) -> String {
        self.show(task)["result"]["problem"].as_str().unwrap_or_default().into()
    }

    pub(crate) fn queue(&self) -> Queue {
        Queue::open(&self.bench.place.url).unwrap()
    }

    #[track_caller]
    pub(crate) fn worktree(&self, id: &str) -> Worktree {
        block_on(self.queue().worktree(id)).unwrap().unwrap()
    }

    #[track_caller]
    pub(crate) fn diff(&self, id: &str) -> Diff {
        block_on(self.queue().diff(id)).unwrap().unwrap()
    }

    /// The names of the branches besides `main`.
    pub(crate) fn branches(&self) -> String {
        self.sh("git branch --format='%(refname:short)' | grep -vx main | xargs")
    }

    /// What a branch changes against `main`, such as `A new D old`.
    pub(crate) fn changes(&self, branch: &str) -> String {
        self.sh(&format!("git diff --no-renames --name-status main...{branch} | xargs"))
    }

    #[track_caller]
    pub(crate) fn until_at(&self, gate: &str) {
        until(|| check(self.bench.file(gate).exists(), format!("no task is at {gate}")));
    }

    pub(crate) fn open(&self, gate: &str) {
        fs::write(self.bench.file(&format!("{gate}.go")), "").unwrap();
    }

    /// Whether a tree, a record or git's note of a tree is left.
    fn check_no_trees(&self) -> Result<(), String> {
        let script = "find ~ -path '*/worktrees/*' -prune -print";
        let output = self.bench.program_at(Path::new("sh"), ["-c", script]).output().unwrap();
        check(output.status.success() && output.stdout.is_empty(), format!("{output:?}"))
    }

    #[track_caller]
    pub(crate) fn until_no_trees(&self) {
        until(|| self.check_no_trees());
    }

    /// No tree and no record is left, and the checkout is clean.
    #[track_caller]
    pub(crate) fn assert_tidy(&self) {
        self.check_no_trees().unwrap();
        assert_eq!(
            self.sh("git status --porcelain --branch; git fsck --no-dangling 2>&1"),
            "## main"
        );
    }
}
