//! Tab completion.

use std::fs;
use std::process::Command;

use testkit::places::{Engine, engines};
use testkit::polling::{check, until};
use testkit::skips::skip;

use crate::cli::program::{Cli, run};
use crate::cli::terminal::Terminal;

/// Polls, since a busy machine may take longer than Tab waits.
#[track_caller]
fn offers(cli: &Cli, line: &str, expected: &str) {
    until(|| {
        let answer = cli.run(&["--complete-line", &format!("leasehold {line}")]).done();
        let words =
            answer.trim_start_matches("words\n").lines().map(|it| it.split('\t').next().unwrap());
        check(words.collect::<Vec<_>>().join(" ") == expected, format!("{line}: {answer}"))
    });
}

#[test]
fn each_argument_gets_its_own_names() {
    for engine in engines() {
        let cli = Cli::new(engine);
        offers(&cli, "log ", "");
        assert!(cli.is_untouched());
        for line in [
            "add -n train true",
            "add -n sweep --each n=1,2 true {n}",
            "limit set repo:shop 1",
            "schedule add nightly @daily true",
        ] {
            let mut command = cli.command(line.split(' '));
            command.env("PATH", "/usr/bin:/bin").env("LEASEHOLD_ALLOW_COMMANDS", "true");
            assert_eq!(run(&mut command).code, Some(0), "{line}");
        }
        let verbs =
            "show log logs list wait why cancel retry edit merge discard prune rm pause resume";
        for verb in verbs.split(' ').chain([
            "wait a b",
            "log -fn 3",
            "add --after-end",
            "notifications retry",
        ]) {
            offers(&cli, &format!("{verb} "), "sweep train");
        }
        for verb in ["diff", "reply", "history", "steps", "agent claude --base-task"] {
            offers(&cli, &format!("{verb} "), "sweep.1 sweep.2 train");
        }
        for verb in ["edit", "next", "pause", "resume", "run", "rm"] {
            offers(&cli, &format!("schedule {verb} "), "nightly");
        }
        for verb in
            ["limit set", "limit open", "limit close", "limit rm", "add --uses", "agent --account"]
        {
            offers(&cli, &format!("{verb} r"), "repo:shop");
        }
        let id = cli.submit(&["agent"]);
        for (line, expected) in [
            ("log sw", "sweep sweep.1 sweep.2"),
            (&format!("log {id:.6}"), &*id),
            ("log %", ""),
            ("add --after-task=t", "--after-task=train"),
            ("--store sqlite:other.db log ", ""),
            ("log --store=nonsense ", ""),
            ("log --store \"$LEASEHOLD_STORE\" t", "train"),
            ("schedule add a b --agent c", "claude codex"),
            ("list -s f", "failed"),
            ("reply train ", ""),
            ("stu", ""),
            ("--wa", "--watch"),
            ("add ", "programs"),
            ("add make --uses ", "files"),
            ("edit train -- make ", "files"),
            ("diff train > ", "files"),
        ] {
            offers(&cli, line, expected);
        }
    }
}

#[test]
fn a_store_that_does_not_answer_has_no_names() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let store = format!("postgres://me@{}/queue?connect_timeout=600", silent.local_addr().unwrap());
    offers(&Cli::new(Engine::Sqlite), &format!("--store {store} log "), "");
}

/// Types each line with its Tab, and checks the arguments that the shell then passes.
fn completes_in(shell: &str, setup: &str) {
    const ODD: &str = "odd$(>made);*'\"\\&:=!é";
    if Command::new(shell.split(' ').next().unwrap()).arg("--version").output().is_err() {
        return skip(&format!("completion: there is no {shell}"));
    }
    let Some(terminal) = Terminal::open() else { return };
    let cli = Cli::new(Engine::Sqlite);
    for name in [ODD, "train", "two"] {
        cli.submit(&["agent", "--name", name]);
    }
    cli.place.raw().run("UPDATE leasehold_tasks SET name = 'two words' WHERE name = 'two'");
    cli.run(&["limit", "set", "repo:shop", "1"]).done();
    fs::write(terminal.home.path().join("rows.csv"), "").unwrap();
    // With this directory, fish does not start to read all manual pages.
    fs::create_dir_all(terminal.home.path().join(".local/share/fish/generated_completions"))
        .unwrap();
    terminal.type_in(&format!("LANG=C.UTF-8 exec {shell}"));
    terminal.type_in(&format!("{setup}; printf 'is %s\\n' ready"));
    terminal.shows("is ready");
    for (n, (line, word)) in [
        ("log tr", "train"),
        ("log od", ODD),
        ("log odd\\$", ODD),
        ("log 'od", ODD),
        ("log \"tw", "two words"),
        ("log two\\ ", "two words"),
        ("limit open repo:", "repo:shop"),
        ("add --uses=repo:s", "--uses=repo:shop"),
        ("add --each ro", "rows.csv"),
        ("add --each=ro", "--each=rows.csv"),
        ("add printen", "printenv"),
        ("sched", "schedule"),
        ("diff --no-p", "--no-pager"),
    ]
    .into_iter()
    .enumerate()
    {
        // Ctrl-A goes to the start of the line.
        terminal.type_in(&format!(
            "leasehold --store {} {line}\t\x01printf '{n}<%s>\\n' ",
            cli.place.url
        ));
        terminal.shows(&format!("\n{n}<{word}>\n"));
    }
    assert!(!terminal.home.path().join("made").exists());
}

#[test]
fn bash_completes() {
    completes_in("bash --norc", "source <(leasehold completions bash)");
}

#[test]
fn zsh_completes() {
    let init = "autoload compinit; compinit -u -D";
    completes_in("zsh -f", &format!("{init}; source <(leasehold completions zsh)"));
    completes_in("zsh -f", &format!("leasehold completions zsh >_leasehold; fpath+=~; {init}"));
}

#[test]
fn fish_completes() {
    completes_in("fish", "leasehold completions fish | source");
}
