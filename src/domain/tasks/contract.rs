//! The completion contract: what a task must produce, besides exit code 0.
//!
//! The runner checks the contract after the task has ended and its leftover processes are gone. An unmet contract fails the
//! task, like any other failure.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::describe::describe;
use super::grounds::CommandEnd;
use super::json_schema as schema;
use super::kinds::COMMAND;
use crate::domain::text::harmless::cut;
use crate::domain::text::json::{self, Map};
use crate::domain::text::secret;

/// The kind of the step that reports an unmet contract.
pub const CHECK: &str = "check";
/// The default timeout of a check command, in seconds.
pub const CHECK_SECONDS: f64 = 60.0;
/// What the runner prints while a check waits for its turn.
pub(crate) const WAITS_FOR_TURN: &str = "waiting for the check of another task in this repository";
/// How tools report that the test runner or the script of a check is missing.
const NOT_INSTALLED: [&str; 12] = [
    ": No module named pytest",
    ": can't open file '",
    "sh: 0: cannot open ",
    "Failed to spawn: ",
    "Missing script: ",
    "Could not read package.json",
    "ERR_PNPM_NO_",
    "Command not found: ",
    "could not find `Cargo.toml`",
    "No rule to make target",
    "] Error 127",
    "error: no such command: ",
];
const MAX_NAME: usize = 80;
const MAX_FILES: usize = 100;
/// The kernel's limit for one program argument, including the final NUL.
const MAX_ARGUMENT: usize = 131_072;
/// File times can lag this many seconds behind the clock, because the kernel takes them from its last timer tick.
const FILE_TIME_LAG: f64 = 0.02;

/// The completion contract of a task. The default requires nothing.
///
/// ```
/// use leasehold::internal::domain::contract::{Contract, ExpectedFile};
/// let file = ExpectedFile { path: "out.json".into(), not_empty: true };
/// let contract = Contract { files: vec![file], ..Contract::default() };
/// assert!(contract.problem(true).is_none());
/// assert!(contract.problem(false).is_some(), "a relative path needs a directory");
/// ```
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Contract {
    /// Files that the task must write.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<ExpectedFile>,
    /// A JSON document that the task must write.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub json: Option<ExpectedJson>,
    /// A command that must succeed after the task has ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<Check>,
    /// The task must leave no processes running when its first process exits.
    #[serde(skip_serializing_if = "is_false")]
    pub no_leftovers: bool,
    /// Accept files that are older than the task.
    #[serde(skip_serializing_if = "is_false")]
    pub old_files: bool,
}

/// A regular file that a task must write, or a symbolic link to one.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ExpectedFile {
    /// The path, absolute or relative to the task's directory.
    pub path: String,
    /// The file must not be empty.
    #[serde(skip_serializing_if = "is_false")]
    pub not_empty: bool,
}

/// A JSON document that a task must write.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ExpectedJson {
    /// The file that holds the document. `None` means standard output.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// The JSON Schema of the document. `true` accepts any document.
    pub schema: Value,
}

impl Default for ExpectedJson {
    fn default() -> ExpectedJson {
        ExpectedJson { path: None, schema: Value::Bool(true) }
    }
}

/// A command that must exit with code 0. It runs in the task's directory and environment, without standard input.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Check {
    /// The program and its arguments. The worker must allow the program.
    pub argv: Vec<String>,
    /// The timeout, in seconds.
    pub timeout: f64,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde calls it so")]
fn is_false(flag: &bool) -> bool {
    !*flag
}

/// The regular file at the path of an expected file.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SeenFile {
    /// The size.
    pub bytes: u64,
    /// When its contents, name or permissions last changed, in Unix seconds.
    pub changed_at: f64,
}

impl Contract {
    /// Returns the first invalid setting, its value, and what is allowed. `has_cwd` is true if the task has its own directory.
    pub fn problem(&self, has_cwd: bool) -> Option<(&'static str, String, &'static str)> {
        if self.files.len() > MAX_FILES {
            let many = format!("{} files", self.files.len());
            return Some((
                "expect_file",
                many,
                "give at most 100, and check the rest with a command",
            ));
        }
        let in_json = self.json.iter().filter_map(|json| json.path.as_deref());
        let paths = self.files.iter().map(|file| ("expect_file", file.path.as_str()));
        for (setting, path) in paths.chain(in_json.map(|path| ("expect_json", path))) {
            if let Some(rule) = path_problem(path, has_cwd) {
                return Some((setting, format!("{path:?}"), rule));
            }
        }
        if let Some(why) = self.json.as_ref().and_then(|json| schema::problem(&json.schema)) {
            return Some(("schema", format!("used, since {why}"), "give a valid JSON Schema"));
        }
        self.check.as_ref().and_then(Check::problem)
    }

    /// The files that are looked at.
    pub(crate) fn paths(&self) -> impl Iterator<Item = &str> {
        let files = self.files.iter().map(|file| file.path.as_str());
        files.chain(self.json.iter().filter_map(|json| json.path.as_deref()))
    }

    /// Whether the task's standard output must be a JSON document.
    pub fn reads_stdout(&self) -> bool {
        self.json.as_ref().is_some_and(|json| json.path.is_none())
    }

    /// How many seconds all checks together may take.
    pub fn allowance(&self) -> f64 {
        const FILES_SECONDS: f64 = 60.0;
        FILES_SECONDS + self.check.as_ref().map_or(0.0, |check| check.timeout)
    }

    /// Checks a file of a task that started at `started_at`, in Unix seconds. `seen` is the file, or what is wrong with its
    /// path.
    ///
    /// # Errors
    /// Why the file does not meet the contract, in one sentence.
    pub fn judge_file(
        &self,
        file: &ExpectedFile,
        seen: Result<SeenFile, String>,
        started_at: f64,
    ) -> Result<(), String> {
        let is = |what: &str| Err(format!("the file {:?} {what}", file.path));
        match seen {
            Err(problem) => is(&problem),
            Ok(seen) if !self.old_files && seen.changed_at < started_at - FILE_TIME_LAG => {
                is("is older than the task's attempt; --expect-old accepts that")
            }
            Ok(SeenFile { bytes: 0, .. }) if file.not_empty => is("is empty"),
            Ok(_) => Ok(()),
        }
    }
}

impl ExpectedJson {
    /// Names the document in a message.
    pub fn subject(&self) -> String {
        match &self.path {
            Some(path) => format!("the file {path:?}"),
            None => "the standard output".into(),
        }
    }

    /// Checks the document.
    ///
    /// # Errors
    /// Why the document does not meet the contract, in one sentence. It never quotes the document's values.
    pub fn judge(&self, bytes: &[u8]) -> Result<(), String> {
        let unmet = |why: String| Err(format!("{} {why}", self.subject()));
        if bytes.len() > schema::LONGEST_JSON {
            return unmet(format!("has more than {} bytes", schema::LONGEST_JSON));
        }
        let document: Value = match serde_json::from_slice(bytes) {
            Ok(document) => document,
            Err(error) => return unmet(format!("is not valid JSON: {error}")),
        };
        schema::misfit(&self.schema, &document).map_or(Ok(()), unmet)
    }
}

/// The arguments of a task of kind `command` that runs this program with its arguments.
pub(crate) fn command_arguments(argv: &[String]) -> Map {
    Map::from_iter([
        (
            "action_command".to_owned(),
            json::Value::String(argv.first().cloned().unwrap_or_default()),
        ),
        ("action_command_args".to_owned(), Value::from(argv.get(1..).unwrap_or_default()).into()),
    ])
}

/// A command as its author would type it.
pub(crate) fn command_line(argv: &[String]) -> String {
    match argv {
        [shell, option, line] if shell.ends_with("sh") && option == "-c" => line.clone(),
        _ => describe(COMMAND, &command_arguments(argv)),
    }
}

/// Why a check did not start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StartFailure {
    /// Its own program is not in `PATH`.
    UnknownProgram,
    /// A script of the project is missing, or a tool that the check calls.
    Other,
}

impl Check {
    /// The quoted command for a message, without secrets.
    pub(crate) fn name(&self) -> String {
        let line = secret::masked(&command_line(&self.argv));
        format!("\"{}\"", cut(&line.split_whitespace().collect::<Vec<_>>().join(" "), MAX_NAME))
    }

    /// Tells whether this failure shows that the check did not start.
    pub(crate) fn start_failure(&self, end: &CommandEnd, output: &str) -> Option<StartFailure> {
        let is_unknown = |program: &str| {
            let said = ["not found", "command not found"].map(|end| format!(": {program}: {end}"));
            !program.contains('/')
                && (matches!(end, CommandEnd::Unstarted(_))
                    || said.iter().any(|last| output.trim_end().ends_with(last)))
        };
        let is_unstarted = end.is_unstarted()
            || output
                .lines()
                .rev()
                .take(12)
                .any(|line| NOT_INSTALLED.iter().any(|sign| line.contains(sign)));
        is_unstarted.then(|| {
            if command_line(&self.argv).split(' ').next().is_some_and(is_unknown) {
                StartFailure::UnknownProgram
            } else {
                StartFailure::Other
            }
        })
    }

    /// The program.
    pub fn program(&self) -> &str {
        self.argv.first().map_or("", String::as_str)
    }

    /// The arguments of a task of kind `command` that runs this check.
    pub fn as_command(&self) -> Map {
        command_arguments(&self.argv)
    }

    fn problem(&self) -> Option<(&'static str, String, &'static str)> {
        if self.program().is_empty() {
            return Some(("check", "empty".into(), "give a program and its arguments"));
        }
        let is_invalid = |word: &String| word.len() >= MAX_ARGUMENT || word.contains('\0');
        if self.argv.iter().any(is_invalid) {
            let given = format!("{:?} with such an argument", self.program());
            return Some(("check", given, "an argument has at most 131071 bytes, and no U+0000"));
        }
        let fits = self.timeout.is_finite() && self.timeout > 0.0 && self.timeout <= 86_400.0;
        let given = format!("{} s", self.timeout);
        (!fits).then_some(("check_timeout", given, "give a positive duration, at most a day"))
    }
}

/// Says how many processes a task left running, if it left any.
pub fn leftovers_in_words(count: u64) -> Option<String> {
    match count {
        0 => None,
        1 => Some("one of its processes was still running and was killed".into()),
        many => Some(format!("{many} of its processes were still running and were killed")),
    }
}

/// Whether a line of output is [`WAITS_FOR_TURN`], which would read as the cause if the check fails afterwards.
pub(crate) fn is_wait_for_turn(line: &str) -> bool {
    line.trim_end().strip_prefix("leasehold: ") == Some(WAITS_FOR_TURN)
}

fn path_problem(path: &str, has_cwd: bool) -> Option<&'static str> {
    if path.is_empty() || path.contains('\0') || path.len() > 4000 {
        return Some("give a path of 1 to 4000 bytes without the character U+0000");
    }
    if path.split('/').any(|part| part == "..") {
        return Some("write the path without \"..\"");
    }
    if path.ends_with('/') {
        return Some("give the path of a file, not of a directory");
    }
    (!has_cwd && !path.starts_with('/')).then_some(
        "give an absolute path, or a directory with --cwd, since a worker may run anywhere",
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    fn file(path: &str) -> Contract {
        let file = ExpectedFile { path: path.into(), not_empty: false };
        Contract { files: vec![file], ..Contract::default() }
    }

    fn check(argv: &[&str], timeout: f64) -> Contract {
        let argv = argv.iter().map(|word| (*word).to_owned()).collect();
        Contract { check: Some(Check { argv, timeout }), ..Contract::default() }
    }

    #[test]
    fn invalid_settings_are_refused() {
        let refused = |contract: &Contract| contract.problem(true).map(|(setting, ..)| setting);
        for path in ["", "..", "a/../b", "/../etc", "a/", "a\0b", "x".repeat(4001).as_str()] {
            assert_eq!(refused(&file(path)), Some("expect_file"), "{path:?}");
        }
        for path in ["a", "a/b", "/a", "..a", "a..", "a/...", "é"] {
            assert_eq!(refused(&file(path)), None, "{path:?}");
        }
        let many = Contract { files: vec![ExpectedFile::default(); 101], ..Contract::default() };
        assert_eq!(refused(&many), Some("expect_file"));
        let json = |path: Option<&str>, schema| Contract {
            json: Some(ExpectedJson { path: path.map(str::to_owned), schema }),
            ..Contract::default()
        };
        assert_eq!(refused(&json(Some(".."), json!(true))), Some("expect_json"));
        assert_eq!(refused(&json(None, json!({"bogus": 1}))), Some("schema"));
        assert_eq!(refused(&json(None, json!({"type": "object"}))), None);
        for bad in [check(&[], 1.0), check(&[""], 1.0), check(&["a", "\0"], 1.0)] {
            assert_eq!(refused(&bad), Some("check"));
        }
        for timeout in [0.0, -1.0, f64::NAN, f64::INFINITY, 86_401.0] {
            assert_eq!(refused(&check(&["a"], timeout)), Some("check_timeout"), "{timeout}");
        }
    }

    #[test]
    fn a_file_must_have_changed_since_the_task_started() {
        let plain = file("a");
        let regular = |bytes, changed_at| Ok(SeenFile { bytes, changed_at });
        let judge = |contract: &Contract, seen: Result<SeenFile, String>| {
            contract.judge_file(&contract.files[0], seen, 100.0)
        };
        assert_eq!(judge(&plain, regular(0, 100.0)), Ok(()));
        assert_eq!(judge(&plain, regular(0, 99.99)), Ok(()), "file times lag behind the clock");
        let old = judge(&plain, regular(5, 99.0)).unwrap_err();
        assert_eq!(
            old,
            "the file \"a\" is older than the task's attempt; --expect-old accepts that"
        );
        let lenient = Contract { old_files: true, ..plain.clone() };
        assert_eq!(judge(&lenient, regular(5, 1.0)), Ok(()));
        let mut filled = plain.clone();
        filled.files[0].not_empty = true;
        assert_eq!(judge(&filled, regular(0, 100.0)).unwrap_err(), "the file \"a\" is empty");
        assert_eq!(judge(&filled, regular(1, 100.0)), Ok(()));
        let missing = judge(&lenient, Err("does not exist".into())).unwrap_err();
        assert_eq!(missing, "the file \"a\" does not exist");
    }

    #[test]
    fn messages_never_quote_the_document() {
        let schema = json!({"type": "object", "required": ["n"]});
        let expected = ExpectedJson { path: Some("r.json".into()), schema };
        let judge = |bytes: &[u8]| expected.judge(bytes);
        assert_eq!(judge(b" {\"n\": 1}\n"), Ok(()));
        let said = judge(b"{}").unwrap_err();
        assert!(said.starts_with("the file \"r.json\" does not fit its schema at /: "), "{said}");
        for bad in [&b""[..], b"{\"n\": 1} x", b"\xff\xfe", "[".repeat(9000).as_bytes()] {
            let said = judge(bad).unwrap_err();
            assert!(said.starts_with("the file \"r.json\" is not valid JSON"), "{said}");
        }
        assert!(judge(&vec![b' '; schema::LONGEST_JSON + 1]).unwrap_err().contains("more than"));
    }

    proptest! {
        #[test]
        fn any_json_document_meets_the_default(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            let judged = ExpectedJson::default().judge(&bytes);
            let is_json = serde_json::from_slice::<Value>(&bytes).is_ok();
            prop_assert_eq!(judged.is_ok(), is_json);
        }
    }
}
