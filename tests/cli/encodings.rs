//! PostgreSQL databases and clients with another encoding than UTF8.

use std::fs;

use serde_json::{Value, json};
use testkit::places::{Engine, Place, postgres};

use crate::cli::program::{Cli, run};

/// The tables of a store that lionagi has created.
const CONTRACT: &str = include_str!("../../migrations/postgres/2026-12-17-000001_contract/up.sql");
const WORDS: &str = "é € 語 ✗ 😀 broke";

/// A database of its own.
struct Database {
    cli: Cli,
    server: Place,
    name: String,
}

impl Database {
    fn new(test: &str, encoding: &str) -> Option<Database> {
        let server = Place::new(postgres()?);
        let name = format!("{test}_{}_{}", encoding.to_lowercase(), std::process::id());
        server.raw().run(&format!(
            "CREATE DATABASE {name} TEMPLATE template0 ENCODING '{encoding}' LC_COLLATE 'C' LC_CTYPE 'C'"
        ));
        let mut cli = Cli::new(Engine::Postgres);
        cli.place.url = format!("{}%2Cpublic&dbname={name}", cli.place.url);
        Some(Database { cli, server, name })
    }

    /// Runs all tasks, and returns the worker's log.
    fn work(&self) -> String {
        let mut worker = self.cli.command(["worker", "--until-empty", "--log", "warn"]);
        let worked = run(worker.env("LEASEHOLD_ALLOW_COMMANDS", "sh").env("PATH", "/usr/bin:/bin"));
        assert_eq!(worked.code, Some(0), "{worked}");
        worked.err
    }

    fn submit(&self, words: &[&str]) -> String {
        let mut submit = self.cli.command([&["submit"], words].concat());
        run(submit.env("LEASEHOLD_ALLOW_COMMANDS", "sh")).done().trim().to_owned()
    }

    fn stored(&self, query: &str) -> String {
        self.cli.place.raw().texts(query).remove(0).unwrap()
    }

    fn finding(&self, check: &str) -> Value {
        let rows: Vec<Value> =
            serde_json::from_str(&self.cli.run(&["doctor", "--json"]).out).unwrap();
        rows.into_iter().find(|row| row["check"] == check).unwrap_or_default()
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        for suffix in ["", "_utf8"] {
            let drop = format!("DROP DATABASE IF EXISTS {}{suffix} WITH (FORCE)", self.name);
            let _ = self.server.raw().try_run(&drop);
        }
    }
}

#[test]
fn a_new_store_is_refused_with_a_statement_that_works() {
    let Some(mut database) = Database::new("refused", "LATIN1") else { return };
    let line = database.cli.run(&["submit", "agent"]).refused(1, "its encoding LATIN1");
    assert!(database.cli.is_untouched());
    assert_eq!(database.finding("store")["state"], "problem");

    database.server.raw().run(line.split('`').nth(1).unwrap());
    database.cli.place.url += "_utf8";
    database.cli.submit(&["agent", "--name", "語"]);
    assert_eq!(database.finding("encoding"), Value::Null);
}

#[test]
fn an_existing_store_keeps_every_character_that_it_can() {
    for (encoding, kept) in [
        ("LATIN1", "é <U+20AC> <U+8A9E> <U+2717> <U+1F600> broke"),
        ("WIN1252", "é € <U+8A9E> <U+2717> <U+1F600> broke"),
        ("EUC_JP", "é <U+20AC> 語 <U+2717> <U+1F600> broke"),
    ] {
        let Some(database) = Database::new("existing", encoding) else { return };
        database.cli.place.raw().run(CONTRACT);
        let script = format!("echo {WORDS} >&2; exit 3");
        let failing = database.submit(&["command", "--", "sh", "-c", &script]);
        let agent = submit_agent(&database, WORDS);
        let args = json!({"action_command": "sh", "action_command_args": ["-c", "true"]});
        let steps = json!({"steps": [{"name": "✗", "kind": "command", "args": args}]});
        let workflow = database.submit(&["workflow", "--args", &steps.to_string()]);

        let log = database.work();
        assert!(log.contains(encoding) && log.contains("pg_dump"), "{log}");
        assert!(!log.contains("cannot store"), "{log}");
        let shown = database.cli.json(&["show", &failing, "--json"]);
        assert_eq!((&shown["status"], &shown["exit_code"]), (&json!("failed"), &json!(3)));
        assert_eq!(shown["error_detail"].as_str().unwrap().trim(), kept);
        let tail = format!(
            "SELECT encode(stderr, 'hex') AS value FROM leasehold_outputs WHERE task_id = '{failing}'"
        );
        let hex: String = format!("{WORDS}\n").bytes().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(database.stored(&tail), hex);
        assert_eq!(database.stored("SELECT answer AS value FROM leasehold_agent_runs"), kept);
        for id in [agent, workflow] {
            assert_eq!(database.cli.json(&["show", &id, "--json"])["status"], "completed");
        }
        database.cli.run(&["verify"]).done();

        let finding = database.finding("encoding");
        assert_eq!(finding["state"], "warning");
        assert!(finding["todo"].as_str().unwrap().contains("CREATE DATABASE"), "{finding}");
        database.cli.run(&["submit", "agent", "--key", "é✗"]).refused(1, "lacks '✗' (U+2717)");
        assert_eq!(database.cli.task_count(), 3);
    }
}

/// Submits a command that prints this answer as Claude Code does.
fn submit_agent(database: &Database, answer: &str) -> String {
    let result = json!({"type": "result", "subtype": "success", "is_error": false, "session_id": "s", "result": answer});
    let file = database.cli.place.dir.path().join("events");
    fs::write(&file, format!("{result}\n")).unwrap();
    let script = format!("cat {}", file.display());
    database.submit(&["command", "--", "sh", "-c", &script])
}

#[test]
fn sql_ascii_stores_every_character() {
    let Some(database) = Database::new("bytes", "SQL_ASCII") else { return };
    // A report shortens it, and a cut after so many bytes would split a character.
    let answer = "語".repeat(5000);
    submit_agent(&database, &answer);
    assert!(!database.work().contains("SQL_ASCII"));
    assert_eq!(database.stored("SELECT answer AS value FROM leasehold_agent_runs"), answer);
    assert!(database.cli.run(&["report", "--json"]).done().contains(&"語".repeat(4000)));
    assert_eq!(database.finding("encoding"), Value::Null);
}

#[test]
fn the_encoding_of_the_client_is_ignored() {
    if let Some(engine) = postgres() {
        let cli = Cli::new(engine);
        let of_session = format!("{}%20-cclient_encoding%3DLATIN1", cli.place.url);
        for (name, value) in [
            ("PGCLIENTENCODING", "LATIN1"),
            ("PGCLIENTENCODING", "MULE_INTERNAL"),
            ("LEASEHOLD_STORE", &of_session),
        ] {
            run(cli.command(["submit", "agent", "--name", "é語"]).env(name, value)).done();
            assert!(run(cli.command(["list"]).env(name, value)).done().contains("é語"));
        }
        let names = cli.place.raw().texts("SELECT DISTINCT name AS value FROM leasehold_tasks");
        assert_eq!(names, [Some("é語".to_owned())]);
    }
}
