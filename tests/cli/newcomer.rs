//! The first hour: a new user in an empty home directory, with the default store.

use std::fs;
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use leasehold::diesel::connection::SimpleConnection;
use leasehold::diesel::{Connection, SqliteConnection};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;
use testkit::places::{engines, postgres};
use testkit::polling::{check, until};

use crate::cli::program::{Answer, Cli, leasehold};

/// A home directory. Its worker stops with the test.
struct Home(TempDir);

impl Home {
    fn new() -> Home {
        Home(TempDir::new().unwrap())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn command(&self, words: &[&str]) -> Command {
        let mut command = leasehold();
        command.current_dir(self.0.path()).env("HOME", self.0.path()).env("PATH", "/usr/bin:/bin");
        // With the usual machine locks, tests would wait for each other.
        command.env("LEASEHOLD_LOCK_DIR", self.path("locks")).args(words);
        command
    }

    fn run(&self, words: &[&str]) -> Answer {
        Answer::of(self.command(words).output().unwrap())
    }

    /// Writes a script that anyone may execute.
    fn script(&self, name: &str, text: &str) {
        let mut options = fs::OpenOptions::new();
        let mut file = options.write(true).create(true).mode(0o755).open(self.path(name)).unwrap();
        std::io::Write::write_all(&mut file, format!("#!/bin/sh\n{text}\n").as_bytes()).unwrap();
    }

    #[track_caller]
    fn add(&self, words: &[&str]) -> String {
        let answer = self.run(&[&["add"], words].concat());
        assert_eq!(answer.code, Some(0), "{}", answer.err);
        answer.out.trim().to_owned()
    }

    #[track_caller]
    fn start(&self, options: &[&str]) {
        let out = self.run(&[&["start"], options].concat()).done();
        assert!(out.starts_with("a worker is running in the background"), "{out}");
    }

    fn text(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_default()
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        self.run(&["stop", "--now"]);
    }
}

#[test]
fn the_first_command_runs_a_script_by_its_path_in_this_directory() {
    let home = Home::new();
    assert!(home.run(&[]).done().contains("leasehold add -- CMD"));
    home.script(
        "train.sh",
        "pwd; echo \"args $*\"; sleep 0.2; echo oops >&2; sleep 0.2; echo end; exit 3",
    );
    let added = home.run(&["add", "--", "./train.sh", "--epochs", "3"]);
    assert_eq!((added.code, added.out.trim().len()), (Some(0), 36), "{}", added.err);
    assert_eq!(added.err, "leasehold: no worker is running: start one with `leasehold start`\n");
    let id = added.out.trim();
    assert!(home.run(&[]).done().contains("no worker is running"));
    home.start(&[]);
    let waited = home.run(&["wait", &id[..6]]);
    assert_eq!(waited.code, Some(3), "{}", waited.err);
    assert!(waited.err.ends_with("failed: exit code 3: oops\n"), "{}", waited.err);
    // Both outputs, in the order in which they were written.
    let expected = format!("{}\nargs --epochs 3\noops\nend\n", home.0.path().display());
    assert_eq!(home.run(&["log", id]).done(), expected);
    assert_eq!(home.run(&["log", id, "--stderr"]).done(), "oops\n");
    let overview = home.run(&["status"]).done();
    assert!(
        overview.starts_with("No tasks running or waiting · 1 ended in 24 h, 1 failed\n"),
        "{overview}"
    );
    assert!(overview.contains("./train.sh --epochs 3") && overview.contains("exit code 3"));
}

#[test]
fn a_command_has_the_variables_of_its_shell() {
    let home = Home::new();
    fs::create_dir(home.path("venv")).unwrap();
    home.script("venv/tool", "echo \"$VIRTUAL_ENV $TOKEN $SECRET\"");
    home.start(&[]);
    let path = format!("{}:/bin:/usr/bin", home.path("venv").display());
    let mut add = home.command(&["add", "--name", "tool", "--env", "TOKEN", "--", "tool"]);
    add.env("PATH", path).env("VIRTUAL_ENV", "/venv").env("TOKEN", "t").env("SECRET", "s");
    let added = Answer::of(add.output().unwrap());
    assert_eq!((added.code, added.err.as_str()), (Some(0), ""));
    assert_eq!(home.run(&["wait", "tool"]).code, Some(0));
    assert_eq!(home.run(&["log", "tool"]).done(), "/venv t s\n");
    // A task that has ended keeps the path, but no secrets.
    home.run(&["retry", "tool"]).refused(1, "--env TOKEN=VALUE");
    home.add(&["--name", "line", "cd / && pwd"]);
    assert_eq!(home.run(&["wait", "line"]).code, Some(0));
    assert_eq!(home.run(&["log", "line"]).done(), "/\n", "a single text is a line for the shell");
    assert_eq!(home.run(&["retry", "line"]).code, Some(0));
}

#[test]
fn a_restart_leaves_tasks_running_and_a_stop_gives_them_back() {
    let home = Home::new();
    home.start(&["--concurrency", "1"]);
    assert!(home.run(&["start"]).done().contains("already"));
    let id = home.add(&[
        "--name",
        "long",
        "echo started >> starts; while [ ! -e go ]; do sleep 0.1; done",
    ]);
    until(|| check(home.text("starts") == "started\n", "it has not started"));
    let workers = || {
        let list = home.run(&["workers", "--json"]).done();
        let list: serde_json::Value = serde_json::from_str(&list).unwrap();
        let live = |worker: &&serde_json::Value| worker["left_at"].is_null();
        let id = |worker: &serde_json::Value| worker["worker_id"].as_str().unwrap().to_owned();
        list.as_array().unwrap().iter().filter(live).map(id).collect::<Vec<_>>()
    };
    let before = workers();
    // Refused while the old worker still runs.
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap().to_string();
    home.run(&["restart", "--listen", &address]).refused(1, "cannot listen on");
    assert_eq!(workers(), before);
    assert!(home.run(&["restart"]).done().starts_with("a worker is running"));
    let now = workers();
    assert!(before.len() == 1 && now.len() == 1 && before != now, "{before:?} {now:?}");
    // The options of the old worker hold for the new one.
    let second = home.add(&["--name", "second", "touch second"]);
    home.run(&["log", "second"]).refused(1, "has not started yet");
    assert_eq!(home.run(&["parallel", "2"]).done(), "the worker now runs up to 2 tasks at once\n");
    assert_eq!(home.run(&["wait", &second]).code, Some(0), "the changed worker has a free slot");
    // A worker that waits for the ends of its tasks can still leave them to the next one.
    for first in ["`leasehold restart` leaves them running", "already stopping"] {
        let mut stop = home.command(&["stop"]);
        let mut stop = stop.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let mut said = BufReader::new(stop.stderr.take().unwrap()).lines().map(Result::unwrap);
        assert!(said.next().unwrap().contains(first));
        kill_process(Pid::from_child(&stop), Signal::INT).unwrap();
        assert!(said.next().unwrap().contains("`leasehold start` keeps its tasks running"));
        assert_eq!(stop.wait().unwrap().code(), Some(1));
    }
    home.run(&["start", "--lease-ttl", "1s"]).refused(1, "the lease TTL");
    assert!(!home.run(&["start"]).done().contains("already"));
    fs::write(home.path("go"), "").unwrap();
    assert_eq!(home.run(&["wait", "long"]).code, Some(0));
    assert_eq!(home.text("starts"), "started\n", "it has run once");
    let task = home.run(&["show", &id, "--json"]).done();
    assert!(task.contains("\"lease_attempts\":1"), "{task}");

    fs::remove_file(home.path("go")).unwrap();
    let id = home.add(&["while [ ! -e go ]; do sleep 0.1; done"]);
    until(|| check(home.run(&["show", &id]).out.contains("status: running"), "it does not run"));
    let stopped = home.run(&["stop", "--now"]);
    assert_eq!((stopped.code, stopped.out.as_str()), (Some(0), "the worker has stopped\n"));
    assert!(home.run(&["show", &id]).done().contains("status: queued"));
    assert!(home.run(&["stop"]).done().starts_with("no background worker is running"));
}

#[test]
fn a_start_that_fails_says_why() {
    let home = Home::new();
    home.run(&["start", "--lease-ttl", "1s"]).refused(1, "the worker cannot start: the lease TTL");
    home.run(&["start", "--concurency", "1"]).refused(2, "did you mean --concurrency?");
    home.run(&["parallel", "2"]).refused(1, "the first submit creates it");
    home.add(&["true"]);
    home.run(&["parallel", "2"]).refused(1, "`leasehold start --concurrency 2`");
}

#[test]
fn log_follow_waits_for_the_start_and_goes_on_with_retries() {
    let home = Home::new();
    let script = "echo \"attempt $LEASEHOLD_ATTEMPT\"; [ $LEASEHOLD_ATTEMPT = 2 ]";
    home.add(&["--name", "twice", "--max-failures", "3", "--backoff", "10ms", script]);
    let mut log = home.command(&["log", "--follow", "twice"]);
    let mut log = log.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut said = BufReader::new(log.stderr.take().unwrap()).lines();
    assert_eq!(said.next().unwrap().unwrap(), "leasehold: the task has not started yet: waiting");
    home.start(&[]);
    let followed = Answer::of(log.wait_with_output().unwrap());
    assert_eq!((followed.code, followed.out.as_str()), (Some(0), "attempt 1\nattempt 2\n"));
    assert!(said.any(|line| line.unwrap() == "leasehold: attempt 2"));
}

#[test]
fn log_shows_the_newest_task_its_last_lines_and_its_end() {
    let home = Home::new();
    home.run(&["log"]).refused(1, "the first submit creates it");
    home.start(&[]);
    // Python is told not to keep its output back.
    let id = home.add(&["seq 5; echo $PYTHONUNBUFFERED; exit 3"]);
    assert_eq!(home.run(&["wait", &id]).code, Some(3));
    let log = home.run(&["log", "-f", "-n", "2"]);
    assert_eq!((log.code, log.out.as_str()), (Some(0), "5\n1\n"));
    assert!(log.err.contains(&format!("task {id} failed: exit code 3")), "{}", log.err);
    for (lines, text) in [("0", ""), ("1", "1\n"), ("99", "1\n2\n3\n4\n5\n1\n")] {
        assert_eq!(home.run(&["log", &id, "-n", lines]).done(), text);
    }
    for _ in 0..6 {
        home.add(&["--wait", "--", "true"]);
    }
    let empty = ["--wait", "--expect-filled", "report.md", "--", "touch", "report.md"];
    let failed = home.run(&[&["add"], &empty[..]].concat());
    assert_eq!(failed.code, Some(1));
    assert!(failed.err.contains("the file \"report.md\" is empty"), "{}", failed.err);
    let state = home.run(&[]).done();
    assert!(
        state.contains("8 ended in 24 h, 2 failed") && state.contains("exit code 3"),
        "{state}"
    );
}

#[test]
fn a_task_that_cannot_start_says_why_wherever_one_looks() {
    let home = Home::new();
    fs::create_dir(home.path("work")).unwrap();
    let work = home.path("work").display().to_string();
    home.add(&["--name", "once", "--cwd", &work, "--", "true"]);
    let retried =
        ["--name", "again", "--max-failures", "99", "--backoff", "2s", "--backoff-cap", "2s"];
    home.add(&[&retried[..], &["--cwd", &work, "--", "echo", "at last"]].concat());
    fs::remove_dir(&work).unwrap();
    let mut log = home.command(&["log", "--follow", "again"]);
    let mut log = log.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    home.start(&[]);
    let why = format!("cannot start: the working directory {work:?} does not exist");
    home.run(&["wait", "once"]).refused(1, &why);
    home.run(&["log", "once"]).refused(1, &why);
    for verb in [&[][..], &["list"]] {
        let shown = home.run(verb).done();
        assert!(shown.contains("cannot start: the working directory"), "{shown}");
    }
    let mut said = BufReader::new(log.stderr.take().unwrap()).lines();
    assert!(said.any(|line| line.unwrap().contains(" has no output")));
    fs::create_dir(&work).unwrap();
    let followed = Answer::of(log.wait_with_output().unwrap());
    assert_eq!((followed.code, followed.out.as_str()), (Some(0), "at last\n"));
}

#[test]
fn a_waiting_task_can_be_edited() {
    let home = Home::new();
    home.add(&["--name", "draft", "--", "false", "old"]);
    home.run(&["edit", "draft", "--name", "final", "--", "echo", "new"]).done();
    // The editor gets the command, the directory and the name.
    let mut edit = home.command(&["edit", "final"]);
    edit.env("EDITOR", "sed -i s/new/newest/");
    assert_eq!(Answer::of(edit.output().unwrap()).done(), "changed\n");
    let mut edit = home.command(&["edit", "final"]);
    assert_eq!(
        Answer::of(edit.env("EDITOR", "true").output().unwrap()).done(),
        "nothing has changed\n"
    );
    let mut edit = home.command(&["edit", "final"]);
    let edited = Answer::of(edit.env("EDITOR", "sed -i s/command/comand/").output().unwrap());
    edited.refused(1, "did you mean command?");
    home.run(&["edit", "final", "--cwd", "/nowhere"]).refused(1, "create it or name another");
    home.start(&[]);
    home.add(&["--name", "tonight", "--after", "1h", "--", "echo", "now"]);
    home.run(&["edit", "tonight", "--after", "0s"]).done();
    assert_eq!(home.run(&["wait", "tonight"]).code, Some(0));
    assert_eq!(home.run(&["wait", "final"]).code, Some(0));
    assert_eq!(home.run(&["log", "final"]).done(), "newest\n");
    home.run(&["edit", "final", "--priority", "3"]).refused(1, "only a task that has not started");
    // A line for the shell, as in `add`. What excludes other tasks stays, whoever edits.
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = cli.submit(&["agent", "--name", "draft", "--needs", "gpu-exclusive"]);
        cli.place.raw().run("UPDATE schedule_runs SET concurrency_key = 'elsewhere:gpu-exclusive'");
        cli.run(&["edit", "draft", "--timeout", "5m"]).done();
        let key = cli.place.raw().texts("SELECT concurrency_key AS value FROM schedule_runs");
        assert_eq!(key, [Some("elsewhere:gpu-exclusive".to_owned())], "{id}");
        // lionagi would ignore the timeout, so it must leave the task alone from now on.
        let needs = "SELECT CAST(required_capabilities AS TEXT) AS value FROM schedule_runs";
        let needs = cli.place.raw().texts(needs).remove(0).unwrap();
        assert!(needs.contains("\"leasehold\""), "{needs}");
    }
}

#[test]
fn an_unknown_task_names_the_store_and_a_close_match() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let one = cli.submit(&["agent", "--name", "review-auth"]);
        let two = cli.submit(&["agent", "--name", "review-auth"]);
        let shown = |word: &str| cli.json(&["show", word, "--json"])["id"].clone();
        assert_eq!(shown("review-auth"), two.as_str(), "the newest has the name");
        let length = one.chars().zip(two.chars()).take_while(|(a, b)| a == b).count();
        assert_eq!(shown(&one[..=length.max(3)]), one.as_str());
        if length > 3 {
            cli.run(&["show", &one[..length]]).refused(1, "give more of the id");
        }
        let line = cli.run(&["cancel", "revew-auth"]).refused(1, "did you mean review-auth?");
        let place = cli.place.url.split('/').next_back().unwrap().split('?').next().unwrap();
        assert!(line.contains(place), "{line} does not name {place}");
        cli.run(&["log", "xyz"]).refused(1, "see `leasehold list`");
        // As the number of a task in pueue.
        cli.run(&["show", &one[..3]]).refused(1, "no task matches");
        cli.run(&["cancel", &one, "nothing"]).refused(1, "no task matches \"nothing\"");
        assert_eq!(
            cli.json(&["show", &one, "--json"])["status"],
            "queued",
            "nothing was cancelled"
        );
        let like_an_id = cli.submit(&["agent", "--name", &one[..8]]);
        let line = cli.run(&["cancel", &one[..8]]).refused(1, "matches several tasks");
        assert!(line.contains(&one) && line.contains(&like_an_id), "{line}");
        cli.run(&["cancel", &one, "review-auth"]).done();
        assert_eq!(cli.json(&["show", &two, "--json"])["status"], "cancelled");
    }
}

#[test]
fn a_command_needs_the_list_where_others_can_write() {
    let home = Home::new();
    let shared = home.path("shared");
    fs::create_dir(&shared).unwrap();
    fs::set_permissions(&shared, fs::Permissions::from_mode(0o777)).unwrap();
    let store = format!("sqlite:{}/queue.db", shared.display());
    let refused = home.run(&["--store", &store, "add", "--", "echo", "hi"]);
    refused.refused(1, "LEASEHOLD_ALLOW_COMMANDS=echo");
    assert!(!shared.join("queue.db").exists(), "a refused task makes no store");
    let mut add = home.command(&["--store", &store, "add", "--", "echo", "hi"]);
    add.env("LEASEHOLD_ALLOW_COMMANDS", "echo");
    assert_eq!(Answer::of(add.output().unwrap()).code, Some(0));
    if let Some(engine) = postgres() {
        let cli = Cli::with_store(engine);
        cli.run(&["add", "--", "echo"]).refused(1, "is on a server");
        let mut add = cli.command(["add", "--", "echo"]);
        let added = Answer::of(add.env("LEASEHOLD_ALLOW_COMMANDS", "echo").output().unwrap());
        // lionagi's worker knows neither the directory nor the variables.
        let task = cli.json(&["show", added.out.trim(), "--json"]);
        assert_eq!(task["required_capabilities"], serde_json::json!(["leasehold"]));
    }
}

/// Whoever writes a row cannot give it the permission of `add`.
#[test]
fn a_row_that_only_claims_to_be_permitted_does_not_run() {
    let home = Home::new();
    home.add(&["--name", "real", "true"]);
    let file = home.path(".local/state/leasehold/queue.db");
    let mut raw = SqliteConnection::establish(file.to_str().unwrap()).unwrap();
    raw.batch_execute(
        "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at, queued_at,
           required_capabilities, execution_target)
         SELECT 'forged', '{}', 'command', '{\"action_command\": \"touch\", \"action_command_args\": [\"forged\"]}', 'queued',
           created_at, created_at, created_at, required_capabilities, 'host' FROM schedule_runs",
    )
    .unwrap();
    drop(raw);
    // While others can write to the store, no task has the permission.
    let directory = file.parent().unwrap();
    fs::set_permissions(directory, fs::Permissions::from_mode(0o777)).unwrap();
    home.run(&["worker", "--once", "--log", "error"]).done();
    assert!(home.run(&["show", "real"]).done().contains("status: queued"));
    fs::set_permissions(directory, fs::Permissions::from_mode(0o700)).unwrap();
    home.start(&[]);
    assert_eq!(home.run(&["wait", "real"]).code, Some(0));
    let forged = home.run(&["wait", "forged"]);
    assert_eq!(forged.code, Some(1));
    assert!(forged.err.contains("is not allowed here"), "{}", forged.err);
    assert!(!home.path("forged").exists() && !Path::new("/forged").exists());
}

#[test]
fn settings_come_from_the_command_line_then_the_environment_then_the_file() {
    let home = Home::new();
    fs::create_dir_all(home.path(".config/leasehold")).unwrap();
    let file = home.path(".config/leasehold/config.toml");
    let write = |text: &str| fs::write(&file, text).unwrap();
    write(&format!(
        "store = \"sqlite:{0}/file.db\"\n[worker]\nconcurrency = 3\nallow = [\"echo\"]\nadvertise = [\"gpu\", \"big\"]\n\
         [kind.greet]\ncommand = [\"echo\", \"hello {{name}}\"]\n[kind.say]\ncommand = [\"echo\", \"{{text}}\"]\n",
        home.0.path().display()
    ));
    let line = |name: &str, out: &str| {
        out.lines().find(|line| line.starts_with(name)).unwrap_or_default().to_owned()
    };
    let config = home.run(&["config"]).done();
    assert!(line("store", &config).ends_with("file.db (file)"), "{config}");
    assert_eq!(line("worker.concurrency", &config), "worker.concurrency = 3 (file)");
    assert_eq!(line("worker.drain", &config), "worker.drain = 30s (default)");
    let mut config = home.command(&["config"]);
    let config =
        Answer::of(config.env("LEASEHOLD_STORE", "sqlite:/x/env.db").output().unwrap()).done();
    assert_eq!(line("store", &config), "store = sqlite:/x/env.db (LEASEHOLD_STORE)");
    let config = home.run(&["--store", "sqlite:/x/line.db", "config"]).done();
    assert_eq!(line("store", &config), "store = sqlite:/x/line.db (--store)");

    home.start(&[]);
    assert!(home.path("file.db").exists());
    let workers = home.run(&["workers"]).done();
    assert!(workers.contains("gpu") && workers.contains("big"), "{workers}");
    let greeted =
        home.run(&["submit", "greet", "--name", "greeting", "--arg", "name=Ada", "--wait"]);
    assert_eq!(greeted.code, Some(0), "{}", greeted.err);
    assert_eq!(home.run(&["log", "greeting"]).done(), "hello Ada\n");
    home.run(&["submit", "greet", "--arg", "nmae=Ada"]).refused(1, "did you mean name?");
    home.run(&["submit", "say", "--arg", "text=-n"]).refused(1, "would take it for an option");
    // What belongs to the command is not read.
    home.add(&["echo", "--config", "missing.toml"]);
    // A worker that cannot start does not replace the one that runs.
    home.run(&["restart", "--env-allow", "A=B"]).refused(1, "--env-allow");
    assert!(home.run(&["start"]).done().contains("already"));
    home.run(&["restart", "--state-dir", home.path(".local/state/leasehold").to_str().unwrap()]);
    let workers = home.run(&["workers"]).done();
    assert!(workers.contains("gpu"), "{workers}");

    home.run(&["stop", "--now"]);
    for (text, hint) in [
        ("stroe = \"x\"", "did you mean store?"),
        ("[worker]\nconcurency = 1", "did you mean concurrency?"),
        ("[worker]\nconcurrency = \"many\"", "--concurrency"),
        ("store = ", "line 1:"),
        ("[kind.agent]\ncommand = [\"x\"]", "built-in kind"),
        ("[kind.own]\ncomand = [\"x\"]", "did you mean command?"),
    ] {
        write(text);
        home.run(&["list"]).refused(1, hint);
    }
    fs::remove_file(&file).unwrap();
    home.run(&["--config", "missing.toml", "list"]).refused(1, "name another file with --config");
}
