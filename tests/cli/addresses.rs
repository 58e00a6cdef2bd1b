//! The address of a store: where it comes from, and that its password stays hidden.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;

use testkit::places::Engine;

use crate::cli::program::{Cli, leasehold, run};

fn count(cli: &Cli, words: &[&str]) -> usize {
    cli.json(&[&["list", "--json"], words].concat()).as_array().unwrap().len()
}

#[test]
fn the_store_option_overrides_the_environment_which_overrides_the_default() {
    let cli = Cli::new(Engine::Sqlite);
    let flag = ["--store", "sqlite:flag.db"];
    for _ in 0..3 {
        cli.submit(&[&["agent"], &flag[..]].concat());
    }
    for _ in 0..2 {
        cli.submit(&["agent"]);
    }
    run(cli.command(["submit", "agent"]).env_remove("LEASEHOLD_STORE")).done();
    assert_eq!(count(&cli, &flag), 3);
    assert_eq!(count(&cli, &[]), 2);
    let default = run(cli.command(["list"]).env_remove("LEASEHOLD_STORE")).done();
    assert_eq!(default.lines().count(), 1 + 1);
    // `--store` may also stand before the verb.
    assert_eq!(cli.run(&["--store", "sqlite:flag.db", "list"]).done().lines().count(), 1 + 3);
}

#[test]
fn without_a_home_a_store_must_be_named() {
    for home in ["", "relative"] {
        let answer = run(leasehold().args(["submit", "agent"]).env("HOME", home));
        answer.refused(1, "set --store, LEASEHOLD_STORE or HOME");
    }
    run(leasehold().arg("list")).refused(1, "set --store, LEASEHOLD_STORE or HOME");
}

#[test]
fn malformed_store_addresses_are_refused() {
    let cli = Cli::new(Engine::Sqlite);
    for address in ["", "queue.db", "sqlite:", "sqlite::memory:", "mysql://h/d"] {
        cli.run(&["list", "--store", address]).refused(1, "use sqlite:PATH or postgres://");
    }
    assert_eq!(cli.place.dir.path().read_dir().unwrap().count(), 0);
}

#[test]
fn a_store_path_may_contain_unusual_characters() {
    let cli = Cli::new(Engine::Sqlite);
    let absolute = format!("/{}/x.db", cli.place.dir.path().display());
    for path in ["a b?c#d%25.db", "-x.db", "\u{1b}[2J.db", "é.db", &absolute] {
        let store = format!("sqlite:{path}");
        cli.submit(&["agent", "--store", &store]);
        assert_eq!(count(&cli, &["--store", &store]), 1);
        assert!(cli.place.dir.path().join(path).exists(), "{path}");
    }
    let path = OsStr::from_bytes(b"sqlite:\xff.db");
    run(cli.command(["submit", "agent"]).env("LEASEHOLD_STORE", path)).done();
    assert!(cli.place.dir.path().join(OsStr::from_bytes(b"\xff.db")).exists());
    let odd = OsStr::from_bytes(b"postgres://app:s3cret\xff@127.0.0.1:1/d");
    let line = run(cli.command(["list"]).env("LEASEHOLD_STORE", odd)).refused(1, "UTF-8");
    assert!(!line.contains("s3cret"), "{line}");
}

#[test]
fn a_password_is_never_shown() {
    let cli = Cli::new(Engine::Sqlite);
    for address in [
        "postgres://app:s3cret@127.0.0.1:1/d",
        "postgresql://app:s3cret@127.0.0.1:1/d?connect_timeout=1",
        "postgres://127.0.0.1:1/d?user=app&password=s3cret",
        "postgres://app:s3cret/x@127.0.0.1:1/d",
        "postgres://app:x/s3cret?y@127.0.0.1:1/d",
        "postgres://app:s3cret",
        "postgres://app:s3cret%zz@127.0.0.1:1/d",
        "postgres://app:s3cret@[::1/d",
        "postgres://app:s3cret@127.0.0.1:1/d?nonsense=s3cret",
        "postgre://app:s3cret@127.0.0.1/d",
        "app:s3cret@127.0.0.1/d",
        "host=127.0.0.1 password=s3cret",
    ] {
        for words in [&["submit", "agent"][..], &["list"], &["cancel", "x"]] {
            let by_flag = cli.run(&[words, &["--store", address]].concat());
            let line = by_flag.refused(1, "");
            assert!(!line.contains("s3cret"), "{line}");
            let by_variable = run(cli.command(words).env("LEASEHOLD_STORE", address));
            assert!(!by_variable.refused(1, "").contains("s3cret"));
        }
        let help = run(cli.command(["list", "--help"]).env("LEASEHOLD_STORE", address)).done();
        assert!(!help.contains("s3cret"), "{help}");
    }
}
