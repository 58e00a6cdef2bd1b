//! The configuration file, variables, options and other files, as people type and save them.

use std::fs;
use std::path::PathBuf;

use tempfile::TempDir;

use crate::cli::program::{Answer, leasehold, run};

const CONFIG: &str = ".config/leasehold/config.toml";

/// A home directory. Commands run in its directory `job`.
struct Home(TempDir);

impl Home {
    fn new() -> Home {
        let home = Home(TempDir::new().unwrap());
        fs::create_dir_all(home.path(".config/leasehold")).unwrap();
        fs::create_dir(home.path("job")).unwrap();
        home
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        fs::write(self.path(name), bytes).unwrap();
    }

    fn run_with(&self, variables: &[(&str, &str)], words: &[&str]) -> Answer {
        let mut command = leasehold();
        command
            .current_dir(self.path("job"))
            .env("HOME", self.0.path())
            .env("PATH", "/usr/bin:/bin");
        run(command.envs(variables.iter().copied()).args(words))
    }

    fn run(&self, words: &[&str]) -> Answer {
        self.run_with(&[], words)
    }

    /// Checks lines of `leasehold config`, in which HOME stands for this directory.
    #[track_caller]
    fn has_settings(&self, answer: Answer, lines: &[&str]) {
        let out = answer.done().replace(self.0.path().to_str().unwrap(), "HOME");
        for line in lines {
            assert!(out.lines().any(|shown| shown == *line), "{line} is not in\n{out}");
        }
    }
}

fn utf16(text: &str) -> Vec<u8> {
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn the_file_is_read_however_it_is_spelled_and_saved() {
    let home = Home::new();
    let text = "\
Store = ' SQLite:~/q.db '
state-dir = \"$HOME/state\"
lock_dir = 'locks'
shell = ''
save_env = False
[Worker]
on-stop = 'Detach'
concurrency = ' 4 '
drain = ''
advertise = 'gpu, big'
gpus = [0, 2]
client_access = 'Read, EDIT'
log = 'WARNING'
notify_key_file = '~/key'
[limit]
my-api = '3'
[kind.own]
command = ['~/bin/own', '~']
format = 'Claude'
";
    for bytes in [text.into(), utf16(text), format!("\u{feff}{}", text.replace('\n', "\r")).into()]
    {
        home.write(CONFIG, bytes);
        let expected = [
            "store = sqlite:HOME/q.db (file)",
            "state_dir = HOME/state (file)",
            "lock_dir = HOME/.config/leasehold/locks (file)",
            "shell = sh (default)",
            "save_env = false (file)",
            "worker.on_stop = Detach (file)",
            "worker.concurrency = 4 (file)",
            "worker.drain = 30s (default)",
            "worker.advertise = gpu, big (file)",
            "worker.gpus = 0,2 (file)",
            "worker.client_access = Read, EDIT (file)",
            "worker.notify_key_file = HOME/key (file)",
            "limit.my-api = 3 (file)",
            "kind.own.command = HOME/bin/own ~ (file)",
            "kind.own.format = claude (file)",
        ];
        home.has_settings(home.run(&["config"]), &expected);
    }
}

#[test]
fn a_store_below_the_working_directory_is_still_found() {
    let home = Home::new();
    let id = home.run(&["--store", "sqlite:q.db", "submit", "agent"]).done();
    home.write(CONFIG, "store = 'sqlite:q.db'");
    let answer = home.run(&["list", "--json"]);
    assert!(
        answer.out.contains(id.trim()) && answer.err.contains("give the full path"),
        "{answer:?}"
    );
}

#[test]
fn a_mistake_in_the_file_has_its_line_and_its_cause() {
    let home = Home::new();
    let huge = format!("{} = 1", "x".repeat(100_000));
    for (text, line, cause) in [
        ("\nstate_dir = “~/lh”".as_bytes(), 2, "typographic quotes"),
        (b"\n\nstate_dir = ~/lh", 3, "put text in quotes"),
        (b"store: x", 1, "this file is TOML"),
        (b"\nstate_dir = '/scratch/$USER'", 2, "only ~ and a leading $HOME"),
        (b"lock_dir = '~bob/locks'", 1, "~USER"),
        (b"concurrency = 2", 1, "below [worker]"),
        (b"[worker]\nstate_dir = '/x'", 2, "above the first section"),
        (b"[worker]\n\ndrain = 'soon'", 3, "give a duration"),
        (b"[worker]\nlog = 'inof'", 2, "write info"),
        (b"state-dir = '/a'\nstate_dir = '/b'", 1, "set twice"),
        (b"[limit]\napi = 0", 2, "a number from 1"),
        (b"\n# caf\xe9", 2, "not valid UTF-8"),
        (b"store = \"postgres://u:hunter2@h/d", 1, "string"),
        (huge.as_bytes(), 1, "unknown setting"),
    ] {
        home.write(CONFIG, text);
        let error = home.run(&["config"]).refused(1, cause);
        assert!(
            error.contains("config.toml") && error.contains(&format!("line {line}")),
            "{error}"
        );
        assert!(error.len() < 400 && !error.contains("hunter2"), "{error}");
    }
    home.run(&["--config", ".", "config"]).refused(1, "Is a directory");
}

#[test]
fn variables_and_options_know_the_home_directory() {
    let home = Home::new();
    home.write("other.toml", "shell = 'bash'");
    let variables = [
        ("LEASEHOLD_STORE", "\"sqlite:///~/q.db\"\r"),
        ("LEASEHOLD_STATE_DIR", " ~ "),
        ("LEASEHOLD_LOCK_DIR", "${HOME}/locks"),
        ("LEASEHOLD_SHELL", " "),
        ("LEASEHOLD_CONFIG", "~/other.toml"),
    ];
    let expected = [
        "store = sqlite:HOME/q.db (LEASEHOLD_STORE)",
        "state_dir = HOME (LEASEHOLD_STATE_DIR)",
        "lock_dir = HOME/locks (LEASEHOLD_LOCK_DIR)",
        "shell = bash (file)",
    ];
    home.has_settings(home.run_with(&variables, &["config"]), &expected);

    home.write("args.json", utf16("{\n\"action_prompt\": \"é\"\n}"));
    let id = home
        .run(&["--store=sqlite:~/q.db", "submit", "agent", "--args=@~/args.json", "--cwd=~/job"])
        .done();
    let shown = home.run(&["--store=sqlite:~/q.db", "show", id.trim()]).done();
    assert!(shown.contains('é') && shown.contains("/job"), "{shown}");
    home.run(&["--store=sqlite:~/q.db", "backup", "~/copy.db"]);
    assert!(home.path("copy.db").exists());
    assert_eq!(fs::read_dir(home.path("job")).unwrap().count(), 0, "no directory named ~");
}

#[test]
fn options_take_any_case_and_lists_but_commands_stay_as_typed() {
    let home = Home::new();
    let words = [
        "add",
        "--max-failures",
        "2",
        "--retry-on=75,kill",
        "--cpu",
        "1H",
        "echo",
        "--max_failures",
        " 2",
    ];
    let added = home.run(&words);
    assert_eq!(added.code, Some(0), "{}", added.err);
    let id = added.out.trim();
    let task: serde_json::Value =
        serde_json::from_str(&home.run(&["show", id, "--json"]).done()).unwrap();
    assert_eq!(
        task["action_args"]["action_command_args"],
        serde_json::json!(["--max_failures", " 2"])
    );
    for status in [&["--status", "Queued"][..], &["--status=timed_out,QUEUED"], &["-sQUEUED"]] {
        assert!(
            home.run(&[&["list", "--json"], status].concat()).done().contains(id),
            "{status:?}"
        );
    }
    assert!(!home.run(&["list", "--json", "--status", "FAILED"]).done().contains(id));
    home.run(&["list", "--state_dir=x"]).wrong_usage("--state-dir");
    home.run(&["list", "--status", "queued,nope"]).wrong_usage("invalid value");
    home.run(&["add", "--timeout", "1M", "true"]).wrong_usage("minutes or months");
    let error =
        home.run(&["add", "--timeout", &"x".repeat(100_000), "true"]).refused(2, "duration");
    assert!(error.len() < 400, "{error}");
}

#[test]
fn a_bad_file_is_named_with_the_cause() {
    let home = Home::new();
    for (bytes, cause) in [
        (&b""[..], "it is empty"),
        (b"{\n\"a\": \"caf\xe9\"}", "not valid UTF-8 at line 2"),
        (b"{\n// why\n}", "line 2 column 1; JSON has no comments"),
        (b"{\"a\": True}", "true, false and null"),
        (b"{\"a\": NaN}", "JSON has no NaN"),
        (b"{\"a\": -Infinity}", "JSON has no NaN"),
        ("{\"a\":\u{a0}1}".as_bytes(), "no-break"),
    ] {
        home.write("job/f.json", bytes);
        for option in [&["--args"][..], &["--expect-json", "stdout", "--schema"]] {
            let error =
                home.run(&[&["submit", "agent"], option, &["@f.json"]].concat()).refused(1, cause);
            assert!(error.contains("f.json"), "{error}");
        }
    }
}
