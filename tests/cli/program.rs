//! Runs the program and checks its answers.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fmt;
use std::io::Write;
use std::process::{Command, Output, Stdio};

use serde_json::Value;
use testkit::places::{Engine, Place, patiently};

const PROGRAM: &str = env!("CARGO_BIN_EXE_leasehold");

/// The program with an empty environment.
pub(crate) fn leasehold() -> Command {
    let mut command = Command::new(PROGRAM);
    command.env_clear().stdin(Stdio::null());
    command
}

/// The exit code and the output of the program.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) code: Option<i32>,
    pub(crate) out: String,
    pub(crate) err: String,
}

/// Runs a command. Repeats it while other tests keep the store busy.
pub(crate) fn run(command: &mut Command) -> Answer {
    patiently(|| Answer::of(command.output().unwrap()).unless_busy()).unwrap_or_else(|busy| busy)
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.err)
    }
}

impl Answer {
    pub(crate) fn of(output: Output) -> Answer {
        Answer {
            code: output.status.code(),
            out: String::from_utf8(output.stdout).unwrap(),
            err: String::from_utf8(output.stderr).unwrap(),
        }
    }

    /// `Err` if the program gave up because others held the store for too long.
    fn unless_busy(self) -> Result<Answer, Answer> {
        if self.code == Some(0) || !self.err.contains(" is busy: ") { Ok(self) } else { Err(self) }
    }

    /// Checks that the program succeeded without messages. Returns its output.
    #[track_caller]
    pub(crate) fn done(self) -> String {
        // Each use of --env on PostgreSQL gets this warning, which has a test of its own.
        let is_usual = |line: &&str| line.contains("can read the values of --env");
        let err: String = self.err.split_inclusive('\n').filter(|line| !is_usual(line)).collect();
        assert_eq!((self.code, err.as_str()), (Some(0), ""), "{}", self.out);
        self.out
    }

    /// Checks for this exit code and one error line that contains `words` and no control characters. Returns the line.
    #[track_caller]
    pub(crate) fn refused(self, code: i32, words: &str) -> String {
        assert_eq!((self.code, self.out.as_str()), (Some(code), ""), "{}", self.err);
        let line = self.err.strip_suffix('\n').expect("a complete line");
        assert!(line.starts_with("leasehold: ") && !line.contains(char::is_control), "{line:?}");
        assert!(line.contains(words), "{line}\ndoes not say: {words}");
        line.to_owned()
    }

    /// Checks that clap refused the arguments with a message that contains `words`.
    #[track_caller]
    pub(crate) fn wrong_usage(self, words: &str) {
        assert_eq!((self.code, self.out.as_str()), (Some(2), ""), "{}", self.err);
        assert!(self.err.contains(words), "{}\ndoes not say: {words}", self.err);
        assert!(!self.err.contains(|c: char| c.is_control() && c != '\n'), "{:?}", self.err);
    }
}

/// The command line, with its own store.
pub(crate) struct Cli {
    pub(crate) place: Place,
}

impl Cli {
    pub(crate) fn new(engine: Engine) -> Cli {
        Cli { place: Place::new(engine) }
    }

    pub(crate) fn with_store(engine: Engine) -> Cli {
        Cli { place: Place::with_store(engine) }
    }

    /// The program with these arguments, on this store.
    pub(crate) fn command<S: AsRef<OsStr>>(&self, words: impl IntoIterator<Item = S>) -> Command {
        let mut command = self.place.command(PROGRAM);
        command.args(words);
        command
    }

    pub(crate) fn run(&self, words: &[&str]) -> Answer {
        run(&mut self.command(words))
    }

    /// Like `run`, with this standard input.
    pub(crate) fn run_reading(&self, words: &[&str], input: &[u8]) -> Answer {
        let mut command = self.command(words);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        child.stdin.take().unwrap().write_all(input).unwrap();
        Answer::of(child.wait_with_output().unwrap())
    }

    /// Submits a task. Returns its id.
    #[track_caller]
    pub(crate) fn submit(&self, words: &[&str]) -> String {
        let words: Vec<&str> = ["submit"].iter().chain(words).copied().collect();
        let out = self.run(&words).done();
        let id = out.strip_suffix('\n').expect("a complete line");
        assert_eq!(id.len(), 36, "{out:?} is more than an id");
        id.to_owned()
    }

    #[track_caller]
    pub(crate) fn json(&self, words: &[&str]) -> Value {
        serde_json::from_str(&self.run(words).done()).unwrap()
    }

    /// The stored arguments of a task.
    #[track_caller]
    pub(crate) fn stored_args(&self, id: &str) -> Value {
        self.json(&["show", id, "--json"])["action_args"].clone()
    }

    /// The number of tasks in the store.
    pub(crate) fn task_count(&self) -> usize {
        let sql = "SELECT CAST(count(*) AS TEXT) AS value FROM schedule_runs";
        self.place.raw().texts(sql)[0].as_ref().unwrap().parse().unwrap()
    }

    /// The current time in SQL, as seconds since 1970.
    pub(crate) fn sql_now(&self) -> &'static str {
        match self.place.engine {
            Engine::Sqlite => "unixepoch('subsec')",
            Engine::Postgres => "extract(epoch from clock_timestamp())",
        }
    }

    /// Adds a worker for the target `host` that was last seen this many seconds ago.
    pub(crate) fn add_worker(&self, id: &str, capabilities: &str, seconds_ago: u32) {
        let now = self.sql_now();
        self.place.raw().run(&format!(
            "INSERT INTO workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at)
             VALUES ('{id}', '{capabilities}', '[\"host\"]', {now} - {seconds_ago})"
        ));
    }

    /// The names of a table's columns, sorted.
    pub(crate) fn columns_of(&self, table: &str) -> BTreeSet<String> {
        let sql = match self.place.engine {
            Engine::Sqlite => {
                format!("SELECT name AS value FROM pragma_table_info('{table}')")
            }
            Engine::Postgres => format!(
                "SELECT column_name::text AS value FROM information_schema.columns
                 WHERE table_schema = current_schema() AND table_name = '{table}'"
            ),
        };
        self.place.raw().texts(&sql).into_iter().flatten().collect()
    }

    /// Whether the store does not exist yet.
    pub(crate) fn is_untouched(&self) -> bool {
        match self.place.engine {
            Engine::Sqlite => !std::path::Path::new(self.file()).exists(),
            Engine::Postgres => self.columns_of("schedule_runs").is_empty(),
        }
    }

    /// The path of the SQLite file.
    pub(crate) fn file(&self) -> &str {
        self.place.url.strip_prefix("sqlite:").unwrap()
    }
}

/// The keys of an object, sorted.
pub(crate) fn keys(row: &Value) -> BTreeSet<String> {
    row.as_object().unwrap().keys().cloned().collect()
}
