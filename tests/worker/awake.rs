//! The sleep inhibitor, with stand-ins for the tools of logind and GNOME.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use testkit::bench::{Bench, Worker, on_engines, on_sqlite};
use testkit::machine;
use testkit::polling::{check, until};

use crate::worker::background::{JOB, assert_completes, until_started};
use crate::worker::support::{done, typed, until_logged};

const LOGIND: &str = "systemd-inhibit";
const GNOME: &str = "gnome-session-inhibit";
/// Appends its process id to a file with its name, and becomes the command.
const TOOL: &str = r#"#!/bin/sh
[ "$1" = --help ] && exec echo --no-ask-password
[ -e "$HOME/refuse" ] && echo 'Failed to inhibit: Access denied' >&2 && exit 1
echo "$*" >"$0.arguments"
while [ "$1" != /bin/sh ]; do shift; done
echo $$ >>"$0.holders"
exec "$@"
"#;
/// The variables of a shell on a desktop. Only the existence of the system bus matters.
const DESKTOP: &str =
    "export PATH=$HOME:$PATH DBUS_SYSTEM_BUS_ADDRESS=unix:path=$HOME DBUS_SESSION_BUS_ADDRESS=none";

fn install(bench: &Bench) {
    for tool in [LOGIND, GNOME] {
        fs::write(bench.file("tool"), TOOL).unwrap();
        fs::set_permissions(bench.file("tool"), Permissions::from_mode(0o755)).unwrap();
        // A child of another test may have the written file open, which would keep it from being executed.
        done(bench, &format!("cp tool {tool}"));
    }
}

fn worker(bench: &Bench, options: &[&str]) -> Worker {
    install(bench);
    let (home, path) = (bench.file(""), std::env::var("PATH").unwrap());
    let mut program = bench.program(["worker", "--tick", "1s"].iter().chain(options));
    program.env("PATH", format!("{}:{path}", home.display()));
    program.env("DBUS_SYSTEM_BUS_ADDRESS", format!("unix:path={}", home.display()));
    program.env("DBUS_SESSION_BUS_ADDRESS", "none");
    Worker::start(program, bench.log_file()).ready()
}

fn holders(bench: &Bench, tool: &str) -> Vec<String> {
    bench.lines(&format!("{tool}.holders"))
}

#[track_caller]
fn until_held(bench: &Bench, is_held: bool, after: &str) {
    for tool in [LOGIND, GNOME] {
        let is_alive =
            || holders(bench, tool).iter().any(|pid| machine::is_alive(pid.parse().unwrap()));
        until(|| check(is_alive() == is_held, format!("{tool} after {after}")));
    }
}

#[test]
fn only_work_that_can_start_here_within_the_night_keeps_the_machine_awake() {
    on_engines(|bench| {
        let idle = "set -e; lh limit set shut 1; lh limit close shut; lh add --uses shut -- true
            lh limit set late 1; lh limit close late --until 13h; lh add --uses late --after 1h -- true
            lh add --name held -- true; lh pause held; lh add --after-task held -- true
            lh add --after 13h -- true; lh add --needs moon -- true; lh add --needs moon --after 1h -- true
            lh schedule add elsewhere '* * * * *' --needs moon -- true";
        done(bench, idle);
        let _worker = worker(bench, &[]);
        // Each release shows that none of those counts.
        for (due, undo) in [
            ("lh add --name soon --after 11h -- true", "lh pause soon"),
            ("lh limit close shut --until 11h", "lh limit close shut"),
            ("lh resume soon", "lh pause"),
            (
                "lh cancel soon; lh schedule add often '0 * * * *' -- true; lh resume",
                "lh schedule pause often",
            ),
        ] {
            done(bench, due);
            until_held(bench, true, due);
            done(bench, undo);
            until_held(bench, false, undo);
        }
    });
}

#[test]
fn tasks_share_one_lock_which_ends_with_the_worker() {
    on_sqlite(|bench| {
        let id = bench.submit_script(&[], JOB);
        let first = worker(bench, &["-j", "2"]);
        until_started(bench, 1);
        until_held(bench, true, "the start");
        bench.until_status(&bench.submit_script(&[], "true"), "completed");
        assert_eq!(holders(bench, LOGIND).len(), 1);
        let arguments = bench.lines(&format!("{LOGIND}.arguments"));
        assert!(arguments[0].starts_with("--no-ask-password --what=sleep --mode=block"));

        first.kill();
        until_held(bench, false, "the kill");
        let _second = worker(bench, &[]);
        until_held(bench, true, "the adoption");
        assert_completes(bench, &id, 1);
        until_held(bench, false, "the end");
    });
}

#[test]
fn a_refusal_is_a_warning_unless_the_setting_is_off() {
    on_sqlite(|bench| {
        fs::write(bench.file("refuse"), "").unwrap();
        done(bench, "lh add --after 1h -- true");
        let refused = worker(bench, &[]);
        until_logged(&refused, "Access denied");
        refused.kill();
        for (setting, warns) in [("true", true), ("false", false)] {
            let line = format!(
                "{DESKTOP}; lh start --keep-awake {setting}; lh doctor | grep sleep; lh stop"
            );
            let (_, out, err) = typed(bench, &line);
            assert_eq!(err.contains("Access denied); start the worker"), warns, "{err}");
            assert!(out.contains(if warns { "warning  sleep" } else { "ok       sleep" }), "{out}");
        }
    });
}
