//! Wrong usage, and help.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;

use leasehold::internal::domain::status::Status;
use testkit::places::Engine;

use crate::cli::program::{Cli, run};

#[test]
fn wrong_usage_exits_with_2() {
    let cli = Cli::new(Engine::Sqlite);
    for (words, message) in [
        (&["frobnicate"][..], "unrecognized subcommand"),
        (&["submit"], "<KIND>"),
        (&["submit", "agent", "--nope"], "--nope"),
        (&["submit", "agent", "extra"], "extra"),
        (&["submit", "agent", "--json"], "--json"),
        (&["show"], "<TASK>"),
        (&["list", "--limit", "-1"], "--limit"),
        (&["list", "--limit", "many"], "--limit"),
        (&["list", "--limit", "4294967296"], "--limit"),
        (&["list", "--status", "QUEUD"], "--status"),
        (&["workers", "a\u{1b}]52;c;eA==\u{7}\u{9b}"], "unexpected argument"),
    ] {
        cli.run(words).wrong_usage(message);
    }
    cli.run(&["submit", "agent", "--", "x"]).refused(2, "only the kind command takes arguments");
    assert!(cli.is_untouched());
}

#[test]
fn an_unknown_status_is_refused_with_a_list_of_the_valid_ones() {
    let answer = Cli::new(Engine::Sqlite).run(&["list", "--status", "done"]);
    let valid: Vec<&str> = Status::ALL.into_iter().map(Status::as_str).collect();
    answer.wrong_usage(&valid.join(", "));
}

#[test]
fn arguments_that_are_not_utf_8_are_named() {
    let cli = Cli::new(Engine::Sqlite);
    let bad = OsStr::from_bytes(b"p=\xff\x1b");
    for words in [
        &[OsStr::new("submit"), OsStr::new("agent"), OsStr::new("--arg"), bad][..],
        &[OsStr::new("submit"), bad],
        &[bad],
    ] {
        let line = run(&mut cli.command(words)).refused(2, "is not valid UTF-8");
        assert!(line.contains("\"p=\u{fffd}\\u{1b}\""), "{line}");
    }
    assert!(cli.is_untouched());
}

#[test]
fn help_and_version_exit_with_0() {
    let cli = Cli::new(Engine::Sqlite);
    let version = cli.run(&["--version"]).done();
    let pattern = format!(r"^leasehold {}( \([0-9a-f]{{7}}\))?\n$", env!("CARGO_PKG_VERSION"));
    assert!(regex_lite::Regex::new(&pattern).unwrap().is_match(&version), "{version}");
    let help = cli.run(&["--help"]).done();
    for verb in ["submit", "list", "show", "history", "cancel", "workers"] {
        assert!(help.contains(verb), "{help}");
        let own = cli.run(&[verb, "--help-all"]).done();
        for words in ["--store", "LEASEHOLD_STORE", "$XDG_STATE_HOME/leasehold/queue.db"] {
            assert!(own.contains(words), "{own}");
        }
    }
    let submit = cli.run(&["submit", "--help-all"]).done();
    for words in ["131072 bytes", "[default: host]", "LIONAGI_SCHEDULER_COMMAND_ALLOWLIST", "@FILE"]
    {
        assert!(submit.contains(words), "{submit}");
    }
}
