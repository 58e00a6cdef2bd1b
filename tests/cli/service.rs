//! The systemd unit in `contrib`.

use std::collections::HashMap;
use std::fs::{self, Permissions};
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use testkit::places::{Engine, postgres};
use testkit::skips::skip;

use crate::cli::program::{Cli, run};

const PROGRAM: &str = "/usr/local/bin/leasehold";

fn unit() -> String {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("contrib/leasehold-worker.service");
    fs::read_to_string(file).unwrap()
}

/// The settings of the unit. If a setting appears twice, the last value counts.
fn settings(unit: &str) -> HashMap<&str, &str> {
    let lines = unit.lines().filter(|line| !line.starts_with('#'));
    lines.filter_map(|line| line.split_once('=')).collect()
}

fn seconds(length: &str) -> u64 {
    length.strip_suffix('s').unwrap().parse().unwrap()
}

#[test]
fn the_unit_stops_only_the_worker_and_gives_it_enough_time() {
    let unit = unit();
    let settings = settings(&unit);
    assert_eq!(settings["KillMode"], "process");
    assert_eq!(settings["Restart"], "on-failure");
    assert_eq!(settings["StateDirectory"], "leasehold");
    assert_eq!(settings["StateDirectoryMode"], "0700");
    assert!(seconds(settings["TimeoutStopSec"]) > 30 + 5 + 10, "more than --drain");
    for word in ["PrivateTmp", "PrivatePIDs", "ProcSubset"] {
        assert!(!settings.contains_key(word), "{word}");
    }
}

#[test]
fn the_program_accepts_the_command_line_of_the_unit() {
    let unit = unit();
    let mut words = settings(&unit)["ExecStart"].split(' ');
    assert_eq!(words.next(), Some(PROGRAM));
    // `$NAME` stands for options that a user may add.
    let words: Vec<&str> = words.filter(|word| !word.starts_with('$')).collect();
    let cli = Cli::new(Engine::Sqlite);
    for more in [&["--once"][..], &["--once", "--on-stop", "detach"]] {
        let answer = run(&mut cli.command(words.iter().chain(more)));
        assert_eq!(answer.code, Some(0), "{}", answer.err);
    }
    cli.run(&[&words[..], &["--no-such-option"]].concat()).wrong_usage("--no-such-option");
}

#[test]
fn systemd_accepts_the_unit() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("leasehold-worker.service");
    // systemd checks that the program exists.
    fs::write(&file, unit().replace(PROGRAM, env!("CARGO_BIN_EXE_leasehold"))).unwrap();
    let verified = Command::new("systemd-analyze").args(["verify", "--man=no"]).arg(&file).output();
    let output = match verified {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            skip("the unit file: there is no systemd-analyze");
            return;
        }
        output => output.unwrap(),
    };
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    // The output may also contain warnings about other units of the machine.
    // Before version 254, systemd ignores `DelegateSubgroup`.
    let is_ours = |line: &str| line.contains("leasehold") && !line.contains("'DelegateSubgroup'");
    assert!(!errors.lines().any(is_ours), "{errors}");
}

/// A stand-in for systemd, which starts nothing: it writes down what it is asked for, and fails to start while the file
/// `broken` exists.
const SYSTEMCTL: &str = r#"#!/bin/sh
echo "$*" >>"$HOME/asked"
case "$*" in
*" start "*) [ ! -e "$HOME/broken" ] ;;
*" StatusText "*) echo "the disk is gone" ;;
esac
"#;

/// `leasehold service` for a user with this home directory, and with the stand-in for systemd.
fn service_in(home: &Path, cli: &Cli, words: &[&str]) -> Command {
    for (name, text) in [("systemctl", SYSTEMCTL), ("loginctl", "#!/bin/sh\n")] {
        fs::write(home.join(name), text).unwrap();
        fs::set_permissions(home.join(name), Permissions::from_mode(0o755)).unwrap();
    }
    let path = format!("{}:{}", home.display(), std::env::var("PATH").unwrap());
    let mut command = cli.command([&["service"], words].concat());
    command.env("HOME", home).env("PATH", path);
    command
}

#[test]
fn a_service_keeps_the_variables_of_libpq_where_only_its_owner_can_read_them() {
    let (cli, home) = (Cli::new(Engine::Sqlite), tempfile::tempdir().unwrap());
    let install = |changed: &[(&str, &str)]| {
        let mut command = service_in(home.path(), &cli, &["install"]);
        command.envs([
            ("LEASEHOLD_STORE", "postgres:///queue"),
            ("PGHOST", "127.0.0.1"),
            ("PGPORT", "1"),
            ("PGCONNECT_TIMEOUT", "3"),
            ("PGPASSWORD", r#"hunter2 "$x" %h \"#),
            ("PGPASSFILE", "keys/pgpass"),
            ("PGSSLROOTCERT", "system"),
            ("PGP_PASSPHRASE", "of another program"),
        ]);
        run(command.envs(changed.iter().copied()))
    };
    let unit = home.path().join(".config/systemd/user/leasehold-worker.service");
    let file = unit.with_extension("env");
    let of_libpq = || -> Vec<String> {
        let all = fs::read_to_string(&file).unwrap();
        all.lines().filter(|line| line.starts_with("PG")).map(str::to_owned).collect()
    };

    let printed = install(&[]).done();
    let passfile = cli.place.dir.path().canonicalize().unwrap().join("keys/pgpass");
    let expected = [
        r#"PGCONNECT_TIMEOUT="3""#,
        r#"PGHOST="127.0.0.1""#,
        &format!("PGPASSFILE={passfile:?}"),
        r#"PGPASSWORD="hunter2 \"$x\" %h \\""#,
        r#"PGPORT="1""#,
        r#"PGSSLROOTCERT="system""#,
    ];
    assert_eq!(of_libpq(), expected);
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    assert!(!(printed + &fs::read_to_string(&unit).unwrap()).contains("hunter2"));

    install(&[("PGHOST", "")]).refused(1, "set PGHOST as before");
    install(&[("PGPORT", "2")]).refused(1, "set PGPORT as before");
    assert_eq!(of_libpq(), expected);
    install(&[("PGPASSWORD", "rotated")]).done();
    assert_eq!(of_libpq()[3], r#"PGPASSWORD="rotated""#);

    run(&mut service_in(home.path(), &cli, &["uninstall"])).done();
    install(&[("LEASEHOLD_STORE", &cli.place.url)]).done();
    assert!(of_libpq().is_empty());
}

#[test]
fn a_relative_path_for_libpq_works_in_the_background_and_in_a_workflow() {
    if let Some(engine) = postgres() {
        let cli = Cli::new(engine);
        // The worker moves to the home directory, and a workflow to that of its task.
        let here = tempfile::tempdir().unwrap();
        fs::write(here.path().join("services"), "[queue]\nkeepalives=1\n").unwrap();
        let leasehold = |words: &[&str]| {
            let mut command = cli.command(words);
            command.current_dir(here.path()).envs([
                ("PGSERVICE", "queue"),
                ("PGSERVICEFILE", "services"),
                ("LEASEHOLD_ALLOW_COMMANDS", "env"),
                ("PATH", "/usr/bin:/bin"),
            ]);
            run(&mut command)
        };
        let steps = r#"{"steps": [{"kind": "command", "args": {"action_command": "env"}}]}"#;
        for verb in [&["worker", "--until-empty"][..], &["start"]] {
            let id = leasehold(&["submit", "workflow", "--cwd", "/", "--args", steps]).done();
            let worker = leasehold(verb);
            assert_eq!(worker.code, Some(0), "{worker}");
            let waited = leasehold(&["wait", id.trim()]);
            leasehold(&["stop"]).done();
            assert_eq!(waited.code, Some(0), "{waited}");
            let inherited = leasehold(&["log", id.trim()]).out;
            assert!(inherited.contains("PATH=") && !inherited.contains("PGSERVICE"), "{inherited}");
        }
    }
}

#[test]
fn a_service_that_does_not_start_leaves_what_was_there() {
    let cli = Cli::new(Engine::Sqlite);
    let home = tempfile::tempdir().unwrap();
    let file = |name: &str| home.path().join(name);
    let service = |words: &[&str]| run(&mut service_in(home.path(), &cli, words));
    let unit = file(".config/systemd/user/leasehold-worker.service");
    let environment = unit.with_extension("env");

    fs::write(file("broken"), "").unwrap();
    let line = service(&["install"]).refused(1, "the worker failed to start: the disk is gone");
    assert!(line.ends_with("; nothing has changed"), "{line}");
    assert!(!unit.exists() && !environment.exists());

    fs::remove_file(file("broken")).unwrap();
    let said = service(&["install", "--concurrency", "3", "--drain", "2m"]).done();
    assert!(said.contains("the worker is running"), "{said}");
    let written = fs::read_to_string(&unit).unwrap();
    assert!(written.contains(" worker --concurrency 3 --drain 2m\n"), "{written}");
    assert!(written.contains("TimeoutStopSec=150s\n"), "{written}");
    let variables = fs::read_to_string(&environment).unwrap();
    assert!(variables.contains("LEASEHOLD_STORE=\"sqlite:/"), "{variables}");
    assert_eq!(fs::metadata(&environment).unwrap().permissions().mode() & 0o777, 0o600);

    let other = home.path().join("other").display().to_string();
    service(&["install", "--state-dir", &other]).refused(1, "`leasehold service uninstall`");
    fs::write(file("broken"), "").unwrap();
    service(&["install", "--concurrency", "4"]).refused(1, "failed to start");
    assert_eq!(fs::read_to_string(&unit).unwrap(), written);

    fs::remove_file(file("broken")).unwrap();
    service(&["uninstall"]).done();
    assert!(!unit.exists() && !environment.exists());
    service(&["uninstall"]).refused(1, "nothing to remove");
}
