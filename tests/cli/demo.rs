//! `demo night`. `tests/web/demo.test.js` replies on its review page.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::symlink;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use regex_lite::Regex;
use rustix::process::{Pid, Signal, kill_process_group};
use tempfile::TempDir;
use testkit::polling::{check, until};
use testkit::processes::located;

use crate::cli::program::{Answer, leasehold, run};
use crate::cli::terminal::Terminal;

/// A machine with only these programs, and a user whose variables lead elsewhere.
struct Bare(TempDir);

impl Bare {
    fn with(programs: &[&str]) -> Bare {
        let bare = Bare(TempDir::new().unwrap());
        for directory in ["bin", "home", "my {tmp}"] {
            fs::create_dir(bare.path(directory)).unwrap();
        }
        for program in programs {
            symlink(located(program.as_ref()), bare.path("bin").join(program)).unwrap();
        }
        bare
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn demo(&self) -> Command {
        let mut demo = leasehold();
        demo.args(["demo", "night"]).current_dir(self.path("home"));
        demo.env("PATH", self.path("bin")).env("HOME", self.path("home"));
        demo.env("TMPDIR", self.path("my {tmp}"));
        demo.env("LEASEHOLD_STORE", "sqlite:own.db").env("GIT_DIR", self.path("home/.git"));
        demo.env("ANTHROPIC_API_KEY", "dummy");
        demo
    }

    #[track_caller]
    fn assert_nothing_is_left(&self) {
        for directory in ["home", "my {tmp}"] {
            let left = Vec::from_iter(fs::read_dir(self.path(directory)).unwrap());
            assert!(left.is_empty(), "{left:?}");
        }
        until(|| {
            let left = processes_of(self.0.path());
            check(left.is_empty(), format!("{left:?}"))
        });
    }
}

/// The processes whose environment names a directory.
fn processes_of(directory: &Path) -> Vec<PathBuf> {
    let names_it = |process: &PathBuf| {
        fs::read(process.join("environ"))
            .is_ok_and(|it| String::from_utf8_lossy(&it).contains(directory.to_str().unwrap()))
    };
    fs::read_dir("/proc").unwrap().flatten().map(|it| it.path()).filter(names_it).collect()
}

#[test]
fn a_night_needs_only_git_and_sh_and_leaves_nothing() {
    let bare = Bare::with(&["git", "sh"]);
    let mut screen = run(&mut bare.demo()).done();
    let masks = [
        (r"kill -9 \d+", "kill -9 PID"),
        (r"Since [^,]*: ", "Since TIME: "),
        (r"<?\d+ (ms|s)\b", "TIME"),
        (r"(?s)· in\s+/.*/shop", "· in SHOP"),
        // The three proven results are merged in any order.
        (r"✓ todo\.[145] .*  its", "✓ ITEM  its"),
        (r"  +", "  "),
    ];
    for (varying, name) in masks {
        screen = Regex::new(varying).unwrap().replace_all(&screen, name).into_owned();
    }
    insta::assert_snapshot!(screen);
    bare.assert_nothing_is_left();
}

#[test]
fn an_interrupted_night_leaves_nothing() {
    let moments =
        [("+ todo.5", Signal::INT), ("$ kill -9", Signal::TERM), ("● todo.1", Signal::HUP)];
    for (last_line, signal) in moments {
        let bare = Bare::with(&["git", "sh"]);
        let mut demo = bare.demo();
        demo.stdout(Stdio::piped()).stderr(Stdio::piped()).process_group(0);
        let mut demo = demo.spawn().unwrap();
        let mut lines = BufReader::new(demo.stdout.take().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap().starts_with(last_line)), "{last_line}");
        kill_process_group(Pid::from_child(&demo), signal).unwrap();
        Answer::of(demo.wait_with_output().unwrap()).refused(1, "the demo was interrupted");
        bare.assert_nothing_is_left();
    }
}

#[test]
fn a_terminal_is_offered_the_review_page() {
    let Some(terminal) = Terminal::open() else { return };
    terminal.type_in("TMPDIR=$HOME leasehold demo night; echo \"exit $?\"");
    terminal.shows("Open the review page");
    terminal.type_in("");
    terminal.shows("/sign-in/");
    terminal.type_in("\u{3}");
    terminal.shows("exit 0");
}

#[test]
fn a_night_without_git_says_so() {
    let bare = Bare::with(&["sh"]);
    run(&mut bare.demo()).refused(1, "the demo needs git");
    bare.assert_nothing_is_left();
}
