//! Typical mistakes. Each gets one line that says what to type, and nothing is written.

use testkit::places::Engine;
use testkit::small_disk::SmallDisk;

use crate::cli::program::{Answer, Cli, run};

#[test]
fn a_typical_mistake_gets_one_line_that_says_what_to_type() {
    let cli = Cli::new(Engine::Sqlite);
    let file = |name: &str| cli.place.dir.path().join(name);
    std::fs::write(file("plain.txt"), "no program").unwrap();
    let foreign = file("foreign.db");
    std::fs::write(&foreign, "this is no database, but a text of some length\n".repeat(20))
        .unwrap();
    let foreign = format!("sqlite:{}", foreign.display());
    cli.submit(&["agent", "--name", "report"]);
    let before = cli.task_count();
    for (words, code, hint) in [
        // wrong verb, and the verb of another program
        (&["lst"][..], 2, "did you mean list?"),
        (&["sumbit", "agent"], 2, "did you mean submit?"),
        // misspelt option, kind, argument and status
        (&["add", "--naem", "x", "--", "true"], 2, "did you mean --name?"),
        (&["submit", "agnet"], 1, "did you mean agent?"),
        (&["submit", "agent", "--arg", "action_promt=hi"], 1, "did you mean action_prompt?"),
        (&["list", "--status", "faild"], 2, "did you mean failed?"),
        // nothing to run, and what cannot run
        (&["add"], 2, "see `leasehold add --help`"),
        (&["add", "--", "no-such-program"], 1, "correct PATH, or give its full path"),
        (&["add", "--", "./plain.txt"], 1, "chmod +x"),
        (&["add", "--cwd", "missing", "--", "true"], 1, "create it or name another"),
        // wrong time and number
        (&["add", "--after", "soon", "--", "true"], 2, "give a duration such as 10m"),
        (&["add", "--priority", "1000", "--", "true"], 1, "give a number from -100 to 100"),
        // unknown task, and one that has not started
        (&["add", " "], 2, "give a program to run"),
        // what pueue would take
        (&["follow", "report"], 2, "use `leasehold log -f TASK`"),
        (&["add", "-i", "--", "true"], 2, "use --next"),
        (&["top"], 2, "`leasehold` alone shows"),
        (&["service"], 2, "`leasehold service install|uninstall`"),
        (&["restart", "report"], 2, "`leasehold retry TASK`"),
        (&["cancel", "0"], 1, "no task matches"),
        (&["show", "reprot"], 1, "did you mean report?"),
        (&["log", "report"], 1, "`leasehold log -f report` waits for it"),
        // no permission, foreign store, wrong address, no store yet
        (&["submit", "command", "--", "true"], 1, "allow it with --allow-command"),
        (&["--store", &foreign, "list"], 1, "another"),
        (&["--store", "mysql://h/d", "list"], 1, "sqlite:PATH"),
        (&["--store", "sqlite:nowhere.db", "list"], 1, "the first submit creates it"),
        (&["parallel", "many"], 2, "invalid"),
    ] {
        let mut command = cli.command(words);
        let line = run(command.env("PATH", "/usr/bin:/bin")).refused(code, hint);
        assert!(line.len() < 420, "{line}");
    }
    assert_eq!(cli.task_count(), before);
}

#[test]
fn a_full_disk_is_named() {
    let Some(disk) = SmallDisk::new(4) else { return };
    let cli = Cli::new(Engine::Sqlite);
    let store = format!("sqlite:{}", disk.path().join("queue.db").display());
    let add = |words: &[&str]| {
        let mut command = cli.command([&["--store", &store, "add"], words].concat());
        Answer::of(command.env("PATH", "/usr/bin:/bin").output().unwrap())
    };
    assert_eq!(add(&["true"]).code, Some(0));
    // What is left of the disk.
    let _ = std::fs::write(disk.path().join("filler"), vec![0; 8 << 20]);
    let mut answer = add(&["true"]);
    for _ in 0..200 {
        if answer.code != Some(0) {
            break;
        }
        answer = add(&["true"]);
    }
    let line = answer.refused(1, "full");
    assert!(line.contains("disk"), "{line}");
}

#[test]
fn a_guess_is_answered_by_its_meaning_and_never_with_harm_by_its_spelling() {
    let cli = Cli::new(Engine::Sqlite);
    for (line, advice) in [
        ("rerun t", "use `leasehold retry TASK`"),
        ("--store list inspect stop", "use `leasehold show TASK`"),
        ("dashboard", "use `leasehold open`"),
        ("scancel 7", "use `leasehold cancel TASK`"),
        ("schedule disable n", "use `leasehold schedule pause NAME`"),
        ("limit add n 2", "use `leasehold limit set NAME N`"),
        ("log --tail 5", "use --lines N"),
        ("add --time=10 true", "use --timeout DURATION"),
        ("agent claude --retries 2 x", "use --max-failures N"),
        ("add -j4 true", "or `leasehold parallel N`"),
        ("add --cores 4 true", "--cpus"),
        ("start --jobs 4", "use --concurrency N"),
        ("list --watch", "use `leasehold --watch`"),
        ("list --status done", "did you mean completed?"),
        ("status t", "use `leasehold show TASK`"),
        ("--no-pager diff t", "put it right after `diff`"),
        ("--json list", "put it after the subcommand"),
        ("schedule lsit", "did you mean list?"),
        ("prone", "see `leasehold --help`"),
        ("remote", "see `leasehold --help`"),
        ("discord", "see `leasehold --help`"),
        ("studio", "see `leasehold --help`"),
        ("limit clone", "see `leasehold limit --help`"),
        ("stop --no", "see `leasehold stop --help`"),
        ("stop --new", "see `leasehold stop --help`"),
        ("backup --forc f", "see `leasehold backup --help`"),
        ("prune --worktree", "see `leasehold prune --help`"),
        ("prune --history crop", "see `leasehold prune --help`"),
        ("config --definition", "see `leasehold config --help`"),
    ] {
        cli.run(&line.split(' ').collect::<Vec<_>>()).refused(2, advice);
    }
    assert!(cli.is_untouched());
}
