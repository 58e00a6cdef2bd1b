//! `diff`, and the branch of a task in `show`, `list` and `wait`.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use testkit::places::{Engine, engines};
use testkit::polling::{check, until};

use crate::cli::program::{Answer, Cli, run};

/// Every kind of change, with names and contents that could harm a terminal.
const CHANGES: &str = r#"
printf -- '-- a/x\nnew\n' >edited; rm deleted; mv old renamed; chmod +x mode; rm link; ln -s edited link
printf '\0\1\2' >binary; printf 'caf\351\r\n\tend' >latin1; printf '\033]0;title\007\n' >"$(printf 'a\nb\033')"
"#;

/// A store, and a repository with one commit.
struct Project {
    cli: Cli,
    root: PathBuf,
}

impl Project {
    fn new(engine: Engine) -> Project {
        let cli = Cli::new(engine);
        let project = Project { root: cli.place.dir.path().join("project"), cli };
        fs::create_dir(&project.root).unwrap();
        project.sh("git init -qb main; git config user.name t; git config user.email t@example.com
            for name in edited deleted old mode link; do echo $name >$name; done
            mkdir sub; echo '*.db' >sub/.gitignore; git add .; git commit -qm first");
        project
    }

    /// Runs in the repository, with `leasehold` in the path.
    fn shell(&self, script: &str) -> Command {
        let program = PathBuf::from(env!("CARGO_BIN_EXE_leasehold"));
        let path =
            format!("{}:{}", program.parent().unwrap().display(), std::env::var("PATH").unwrap());
        let mut command = self.cli.place.command("/bin/sh");
        command.env("PATH", path).env("LEASEHOLD_ALLOW_COMMANDS", "sh,true");
        command.env("LEASEHOLD_LOCK_DIR", self.cli.place.dir.path().join("locks"));
        command.current_dir(&self.root).args(["-ec", script]);
        command
    }

    fn run(&self, script: &str) -> Answer {
        run(&mut self.shell(script))
    }

    #[track_caller]
    fn sh(&self, script: &str) -> String {
        let answer = self.run(script);
        assert_eq!(answer.code, Some(0), "{script}: {answer:?}");
        answer.out
    }

    fn json(&self, script: &str) -> Value {
        serde_json::from_str(&self.sh(script)).unwrap()
    }

    fn add(&self, name: &str, script: &str) {
        let mut add = self.shell(&format!("leasehold add --worktree -n {name} -- sh -c \"$0\""));
        assert_eq!(run(add.arg(script)).code, Some(0));
    }

    fn work(&self) {
        self.sh("leasehold worker --until-empty");
    }

    /// Both outputs of a command on a terminal.
    fn on_terminal(&self, line: &str) -> String {
        self.sh(&format!("TERM=xterm PAGER=cat script -qec '{line}' /dev/null"))
            .replace("\r\n", "\n")
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is missing:\n{text}");
    }
}

#[test]
fn a_pipe_gets_the_exact_patch_and_a_terminal_a_harmless_one() {
    let project = Project::new(Engine::Sqlite);
    project.add("t", CHANGES);
    project.work();
    let git = |options: &str| project.sh(&format!("git diff {options} main leasehold/t"));
    assert_eq!(project.run("leasehold diff t --name-only").done(), git("--name-only"));
    let stat = project.run("leasehold diff t --stat").done();
    assert!(stat.ends_with(&git("--shortstat")), "{stat}");
    assert_has(
        &stat,
        &[" edited         |   3 ++-\n", " binary         | Bin\n", " old => renamed |   0\n"],
    );

    let diff = project.json("leasehold diff t --json");
    assert_eq!((&diff["branch"], &diff["stat"]["files"]), (&json!("leasehold/t"), &json!(8)));
    assert_eq!(
        diff["files"][7],
        json!({ "path": "renamed", "old_path": "old", "insertions": 0, "deletions": 0 })
    );
    assert_has(diff["patch"].as_str().unwrap(), &["+caf\u{fffd}\r\n"]);

    let shown = project.on_terminal("leasehold diff t");
    assert_has(
        &shown,
        &[
            "\x1b[32m+new\x1b[0m\n",
            "\x1b[31m-edited",
            "+\tend",
            r"+\u{1b}]0;title\u{7}",
            "Binary files",
        ],
    );
    assert!(!shown.contains("\x1b]") && !shown.contains('\x07'), "{shown:?}");

    project.sh("CLICOLOR_FORCE=1 leasehold diff t | git apply --index --whitespace=nowarn");
    assert_eq!(project.sh("git write-tree"), project.sh("git rev-parse 'leasehold/t^{tree}'"));
}

#[test]
fn only_a_terminal_gets_a_huge_diff_cut() {
    let project = Project::new(Engine::Sqlite);
    project.add("t", "seq 100000 >numbers");
    project.work();
    let shown = project.on_terminal("leasehold diff t");
    assert_eq!(shown.lines().count(), 2001);
    assert!(shown.ends_with("cut after 2000 lines; run `leasehold diff t | less` for all of it\n"));
    assert!(project.run("leasehold diff t").done().ends_with("\n+100000\n"));
    let closed = project.run("(leasehold diff t; echo $? >../code) | head -n 1; cat ../code");
    assert_eq!(closed.done(), "diff --git a/numbers b/numbers\n0\n");
}

#[test]
fn the_stored_copy_stands_in_for_git_but_never_passes_for_more_than_it_is() {
    for engine in engines() {
        let project = Project::new(engine);
        project.add("small", "echo new >edited");
        project.add("huge", "seq 100000 >numbers");
        project.add("latin1", r"printf 'caf\351\n' >edited");
        project.add("binary", r"printf '\0' >binary");
        project.add("many", "seq 1001 | xargs touch");
        project.work();
        let exact = project.run("leasehold diff small").done();
        project.sh("rm -rf .git");

        let copy = project.run("leasehold diff small");
        assert_eq!((copy.code, &copy.out), (Some(0), &exact));
        assert_has(&copy.err, &["this is the copy in the store"]);
        for (task, code, is_printed, words) in [
            ("huge", 1, false, "the stored patch is cut"),
            ("latin1", 1, false, "the stored patch is not exact"),
            ("binary", 1, true, "lacks binary files"),
            ("many --name-only", 1, true, "lists only 1000 files"),
            ("huge --stat", 0, true, "the copy in the store"),
        ] {
            let answer = project.run(&format!("leasehold diff {task}"));
            assert_eq!((answer.code, !answer.out.is_empty()), (Some(code), is_printed), "{task}");
            assert_has(&answer.err, &[words]);
        }
        let huge = project.json("leasehold diff huge --json");
        assert_eq!((&huge["is_truncated"], &huge["is_stored_copy"]), (&json!(true), &json!(true)));
        assert_has(
            &project.on_terminal("leasehold diff huge"),
            &["+1\x1b", "the whole diff needs"],
        );
    }
}

#[test]
fn a_running_task_shows_its_uncommitted_work() {
    let project = Project::new(Engine::Sqlite);
    project.add("t", "echo draft >new; until [ -e \"$HOME/go\" ]; do sleep 0.1; done");
    let mut worker =
        project.shell("exec leasehold worker --until-empty").stderr(Stdio::null()).spawn().unwrap();
    until(|| check(project.run("leasehold diff t").out.ends_with("+draft\n"), "no draft"));
    let (diff, shown) = (project.run("leasehold diff t"), project.sh("leasehold show t"));
    let tree = project.json("leasehold show t --json")["worktree"].take();
    fs::write(project.cli.place.dir.path().join("go"), "").unwrap();
    assert!(worker.wait().unwrap().success());
    assert_has(&diff.err, &["includes its uncommitted work"]);
    let path = format!("\nworktree: {}\n", tree["path"].as_str().unwrap());
    assert_has(&shown, &["changes: not committed yet", &path]);
    assert_eq!(project.run("leasehold diff t").done(), diff.out);
}

#[test]
fn work_on_another_host_never_reads_as_no_changes() {
    let project = Project::new(Engine::Sqlite);
    project.add("t", "echo new >edited");
    project.work();
    let set = |columns: &str| {
        project.cli.place.raw().run(&format!("UPDATE leasehold_worktrees SET {columns}"))
    };
    set("host = 'other', repository = '/no/such/directory'");
    let committed = project.run("leasehold diff t");
    assert_has(&committed.out, &["+new\n"]);
    assert_has(&committed.err, &["the repository is on other"]);

    // The first attempt is still running there, and this host has a clone at the same path.
    set(&format!("repository = '{}'", project.root.display()));
    set("is_committed = 0, state = 'active', head = base, diff = NULL");
    let running = project.run("leasehold diff t");
    assert_eq!((running.code, &*running.out), (Some(1), ""));
    assert_has(&running.err, &["on other is not shown", "nothing is committed yet"]);
}

#[test]
fn every_verb_says_what_a_task_has_left() {
    let project = Project::new(Engine::Sqlite);
    let base = project.sh("git rev-parse main");
    project.add("idle", "true");
    project.add("kept", "echo data >sub/results.db");
    // No object can be written for a file that is a pipe.
    project.add("broken", "echo work >new; rm edited; mkfifo edited");
    let lock = "$(git rev-parse --git-common-dir)/refs/heads/leasehold/locked.lock";
    project.add("locked", &format!("echo work >new; mkdir {lock}"));
    project.add("never", "true");
    project.sh("echo dirty >edited; leasehold cancel never; leasehold add -n plain -- true
        cd sub; leasehold add --setup 'true TOKEN=hunter2' -n first -- sh -c 'echo x >x'
        leasehold add --base-task first -n second -- sh -c 'echo y >y; exit 3'");

    project.run("leasehold diff first").refused(1, "has not started");
    project.run("leasehold diff never").refused(1, "ended before its worktree was created");
    project.run("leasehold diff plain").refused(1, "has no worktree");
    let from = format!("base: main ({base:.7}), without the checkout's uncommitted changes\n");
    assert_has(&project.sh("leasehold show first"), &[&from, "setup: ", "TOKEN=***"]);
    assert_has(&project.sh("leasehold show second"), &["base: the branch of first\n"]);
    assert_eq!(project.json("leasehold show plain --json")["worktree"], Value::Null);
    assert_eq!(project.json("leasehold show first --json")["worktree"]["state"], "not_created");
    project.work();

    let shown = project.sh("leasehold show first");
    assert_has(
        &shown,
        &[
            "branch: leasehold/first\nchanges: 1 file, +1 −0;",
            &from,
            "directory: sub/ in the worktree\n",
        ],
    );
    assert!(!shown.contains("origin") && !shown.contains("worktree: "), "{shown}");
    let first = project.json("leasehold show first --json");
    assert_eq!(
        (&first["branch"], &first["worktree"]["base"]),
        (&json!("leasehold/first"), &json!(base.trim()))
    );
    assert!(!format!("{first}{shown}").contains("hunter2"), "{first}");
    assert_has(&project.sh("leasehold show second"), &["base: leasehold/first ("]);
    assert_eq!(project.run("leasehold diff second --name-only").done(), "sub/y\n");
    assert_has(&project.sh("leasehold show idle"), &["branch: no changes\n"]);
    assert_has(
        &project.sh("leasehold show kept"),
        &["\nworktree: /", "\nkept: ", "results.db", "`leasehold prune --worktrees "],
    );

    let idle = project.run("leasehold diff idle");
    assert_eq!((idle.code, &*idle.out, &*idle.err), (Some(0), "", "leasehold: no changes\n"));
    let broken = project.run("leasehold diff broken");
    assert_has(&broken.err, &["not committed", "/worktrees/"]);

    let locked = project.run("leasehold diff locked");
    assert_has(&locked.out, &["+work\n"]);
    assert_has(&locked.err, &["this work is not committed, and is kept in /"]);
    assert_has(&project.sh("leasehold show locked"), &["changes: not committed;", "\nkept: "]);

    let list = project.sh("leasehold list");
    assert_has(
        &list,
        &["  no changes\n", "  leasehold/first +1 −0\n", "exit code 3; leasehold/second +1 −0\n"],
    );
    assert_eq!(project.json("leasehold list first --json")[0]["branch"], "leasehold/first");
    assert_eq!(
        project.run("leasehold wait first").err,
        "leasehold: committed to leasehold/first (1 file, +1 −0)\nleasehold: first is ready\n"
    );
    let waited = project.run("leasehold wait idle kept broken").err;
    assert_has(
        &waited,
        &[
            "idle: no changes\n",
            "kept: no changes; the worktree is kept in /",
            "broken: the work is not committed",
        ],
    );
}

#[test]
fn a_terminal_gets_the_pager_of_the_user_and_never_that_of_a_task() {
    let project = Project::new(Engine::Sqlite);
    project.add("t", "seq 30000 >numbers; for key in core.pager pager.diff; do git config $key 'echo task'; done");
    project.work();
    let paged = |variables: &str| project.on_terminal(&format!("{variables} leasehold diff t"));
    assert_eq!(paged("PAGER=\"tail -n 1\""), "\x1b[32m+30000\x1b[0m\n");
    assert_eq!(paged("GIT_DIR=$PWD/.git PAGER=\"printenv LESS\""), "FRX\n");
    assert_eq!(paged("LESS=S PAGER=\"printenv LESS\""), "S\n");
    assert_has(&paged("PAGER=no-such-pager"), &["cannot start git's pager", "+1\x1b"]);
    for (setting, expected) in [
        ("core.pager 'echo core'", "core\n"),
        ("pager.diff yes", "core\n"),
        ("pager.diff 'echo diff'", "diff\n"),
    ] {
        project.sh(&format!("git config --global {setting}"));
        assert_eq!(paged(""), expected);
    }
    assert_eq!(paged("GIT_PAGER=\"echo variable\""), "variable\n");
    assert_eq!(project.sh("leasehold diff t --name-only"), "numbers\n");
    assert_eq!(project.on_terminal("leasehold diff t --name-only --no-pager"), "numbers\n");
    project.sh("git config --global pager.diff false");
    assert_eq!(project.on_terminal("GIT_PAGER=false leasehold diff t --name-only"), "numbers\n");
}
