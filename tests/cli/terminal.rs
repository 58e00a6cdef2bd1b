//! The program in a real terminal: colours, the width, Ctrl-C, and a terminal that is closed.

use std::path::Path;
use std::process::{Command, Output};

use leasehold::client::NewBatch;
use leasehold::types::Parameters;
use tempfile::TempDir;
use testkit::places::{Engine, wait};
use testkit::polling::{check, until};
use testkit::skips::skip;

use crate::cli::program::{Cli, leasehold, run};

/// A terminal of 70 columns. It closes with the test.
pub(crate) struct Terminal {
    pub(crate) home: TempDir,
}

impl Terminal {
    /// Nothing if this machine has no tmux.
    pub(crate) fn open() -> Option<Terminal> {
        let terminal = Terminal { home: TempDir::new().unwrap() };
        if Command::new("tmux").arg("-V").output().is_err() {
            skip("the terminal: there is no tmux");
            return None;
        }
        let program = Path::new(env!("CARGO_BIN_EXE_leasehold")).parent().unwrap();
        let home = terminal.home.path().display();
        let shell = format!(
            "env -i TERM=xterm-256color PS1='$ ' HOME={home} LEASEHOLD_LOCK_DIR={home}/locks PATH={}:/usr/bin:/bin sh",
            program.display()
        );
        terminal.tmux(&[
            "new-session",
            "-d",
            "-x",
            "70",
            "-y",
            "40",
            "-c",
            &home.to_string(),
            &shell,
        ]);
        Some(terminal)
    }

    fn tmux(&self, words: &[&str]) -> Output {
        let socket = self.home.path().join("tmux");
        Command::new("tmux")
            // The user's login shell may be `nologin`.
            .env("SHELL", "/bin/sh")
            .arg("-S")
            .arg(socket)
            .args(["-f", "/dev/null"])
            .args(words)
            .output()
            .unwrap()
    }

    pub(crate) fn type_in(&self, line: &str) {
        self.tmux(&["send-keys", "-l", line]);
        self.tmux(&["send-keys", "Enter"]);
    }

    /// Waits until the screen has this text. Returns the screen, with its colours.
    #[track_caller]
    pub(crate) fn shows(&self, text: &str) -> String {
        until(|| {
            let screen = self.tmux(&["capture-pane", "-p"]).stdout;
            let screen = String::from_utf8_lossy(&screen).into_owned();
            check(screen.contains(text), format!("{text:?} is missing:\n{screen}"))
        });
        String::from_utf8(self.tmux(&["capture-pane", "-p", "-e"]).stdout).unwrap()
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.tmux(&["kill-server"]);
        let mut stop = Command::new(env!("CARGO_BIN_EXE_leasehold"));
        let home = self.home.path();
        stop.env_clear().env("HOME", home).args(["stop", "--now"]).output().unwrap();
    }
}

#[test]
fn the_program_feels_at_home_in_a_terminal() {
    let Some(terminal) = Terminal::open() else { return };
    terminal.type_in("leasehold add --name long 'echo working; sleep 600'");
    terminal.shows("start one with `leasehold start`");
    // The id is short for people.
    terminal.type_in("leasehold worker --log error");
    terminal.shows("Ctrl-C stops it");
    terminal.tmux(&["send-keys", "C-c"]);
    terminal.shows("Ctrl-C again to stop the running tasks");
    terminal.tmux(&["send-keys", "C-c"]);
    terminal.type_in("clear; leasehold start");
    terminal.shows("a worker is running in the background");
    terminal.type_in("clear; until leasehold | grep -q working; do sleep 0.1; done; leasehold");
    let screen = terminal.shows("1 running");
    assert!(screen.contains("\u{1b}[36m"), "no colour: {screen:?}");
    terminal.type_in("clear; leasehold list; echo end-$?");
    let list = terminal.shows("end-0");
    assert!(
        list.lines().filter(|line| line.contains("long")).count() == 1,
        "a line is too wide: {list}"
    );

    // The worker outlives its terminal.
    terminal.tmux(&["kill-server"]);
    let mut status = Command::new(env!("CARGO_BIN_EXE_leasehold"));
    status.env_clear().env("HOME", terminal.home.path());
    status.env("LEASEHOLD_LOCK_DIR", terminal.home.path().join("locks"));
    let status = String::from_utf8(status.output().unwrap().stdout).unwrap();
    assert!(status.starts_with("1 running\n"), "{status}");
}

#[test]
fn an_edit_says_that_the_task_is_still_waiting() {
    let Some(terminal) = Terminal::open() else { return };
    terminal
        .type_in("leasehold add --name later --after 1h true; leasehold edit later --timeout 1h");
    terminal.shows("later is still waiting: ");
}

#[test]
fn prune_asks_before_it_takes_a_bare_number_as_seconds() {
    let Some(terminal) = Terminal::open() else { return };
    terminal.type_in("leasehold add --name old true; leasehold cancel old");
    // The questions differ, since the first may still be on the screen.
    for (age, answer, result) in
        [("0.001", "", "nothing was removed"), ("0.002", "y", "1 task removed")]
    {
        terminal.type_in(&format!("clear; leasehold prune --older-than {age}"));
        terminal.shows(&format!("{age} seconds ago? [y/N]"));
        terminal.type_in(answer);
        terminal.shows(result);
    }
}

#[test]
fn the_progress_line_of_a_batch_is_redrawn_and_erased() {
    let Some(terminal) = Terminal::open() else { return };
    let store = format!("sqlite:{}", terminal.home.path().join("queue.db").display());
    let template = leasehold::NewTask::agent("say {n}").name("talk");
    let batch = NewBatch::new(template, Parameters::list("n", 1..=4).unwrap());
    let queue = leasehold::Queue::open(&store).unwrap();
    wait(queue.submit_batch(batch)).unwrap();
    let cancel = |task| {
        let mut cancel = leasehold();
        cancel.env("LEASEHOLD_STORE", &store).env("HOME", terminal.home.path());
        run(cancel.args(["cancel", task])).done()
    };
    terminal.type_in(&format!("export LEASEHOLD_STORE={store}; clear; leasehold wait talk"));
    terminal.shows("`leasehold start`\ntalk  ────────────────────  0/4\n");
    cancel("talk.1");
    terminal.shows("`leasehold start`\ntalk  ━━━━━───────────────  1/4 · 1 cancelled\n");
    terminal.tmux(&["send-keys", "C-c"]);
    terminal.shows("`leasehold start`\nleasehold: the wait was interrupted");
    terminal.type_in("clear; LANG=C leasehold wait talk; echo end-$?");
    terminal.shows("talk  =====---------------  1/4 | 1 cancelled\n");
    cancel("talk");
    let screen = terminal.shows("end-3");
    assert!(screen.contains("talk: 4 cancelled") && !screen.contains("/4"), "{screen}");
}

#[test]
fn a_slow_change_shows_its_progress_and_says_after_ctrl_c_what_is_unknown() {
    let Some(terminal) = Terminal::open() else { return };
    let cli = Cli::with_store(Engine::Sqlite);
    cli.submit(&["agent", "--name", "slow"]);
    let mut writer = cli.place.raw();
    writer.run("BEGIN IMMEDIATE");
    terminal.type_in(&format!("export LEASEHOLD_STORE={}; leasehold cancel slow", cli.place.url));
    terminal.shows("\ncancelling  ────────────────────  0/1 · ");
    terminal.tmux(&["send-keys", "C-c"]);
    let screen = terminal.shows("\nleasehold: interrupted before the store answered");
    assert!(!screen.contains("cancelling"), "{screen}");
    terminal.type_in("echo end-$?");
    terminal.shows("end-130");
}

#[test]
fn ctrl_c_leaves_a_followed_task_running() {
    let Some(terminal) = Terminal::open() else { return };
    terminal.type_in("leasehold start; leasehold add -fn long 'echo $((6 * 7)) done; sleep 600'");
    terminal.shows("42 done");
    terminal.tmux(&["send-keys", "C-c"]);
    terminal.shows("stopped following, but the work continues");
    terminal.type_in("echo end-$? $(leasehold show long | grep status:)");
    terminal.shows("end-5 status: running");
}

#[test]
fn the_live_overview_follows_the_store_and_restores_the_terminal() {
    let Some(terminal) = Terminal::open() else { return };
    let cli = Cli::new(Engine::Sqlite);
    terminal.type_in(&format!(
        "export LEASEHOLD_STORE={}; modes=$(stty -g); leasehold --watch",
        cli.place.url
    ));
    terminal.shows("no tasks yet");
    cli.submit(&["agent"]);
    terminal.shows("1 waiting");
    let (directory, moved) = (cli.place.dir.path(), terminal.home.path().join("moved"));
    std::fs::rename(directory, &moved).unwrap();
    terminal.shows("The store is unavailable");
    std::fs::rename(&moved, directory).unwrap();
    cli.submit(&["agent"]);
    assert!(!terminal.shows("2 waiting").contains("unavailable"));
    terminal.tmux(&["resize-window", "-x", "30", "-y", "6"]);
    terminal.shows("! No worker is running: start\n");
    terminal.tmux(&["resize-window", "-x", "70", "-y", "40"]);
    for (key, next) in [("C-z", "fg"), ("q", "leasehold status --watch"), ("C-c", "")] {
        terminal.shows("q quits");
        terminal.tmux(&["send-keys", key]);
        until(|| {
            let state =
                terminal.tmux(&["display", "-p", "#{alternate_on}#{cursor_flag}#{wrap_flag}"]);
            check(state.stdout == b"011\n", format!("{key}: {state:?}"))
        });
        terminal.type_in(&format!("[ $modes = $(stty -g) ]; echo {key}-$?"));
        terminal.shows(&format!("{key}-0"));
        terminal.type_in(next);
    }
}
