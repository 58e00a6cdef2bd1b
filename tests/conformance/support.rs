//! Reads the cases of a suite, and reports their results.

use std::fmt;
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use leasehold::internal::domain::json;
use serde_json::Value;

/// The directory of the suites.
pub(crate) fn directory() -> PathBuf {
    match std::env::var_os("LEASEHOLD_VECTORS") {
        Some(directory) => PathBuf::from(directory),
        None => Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/vectors"),
    }
}

/// One case of a suite, with `$float` and `$repeat` expanded.
#[derive(Debug)]
pub(crate) struct Case {
    /// Keeps the order of members and the digits of numbers.
    exact: json::Map,
    plain: serde_json::Map<String, Value>,
}

impl Case {
    pub(crate) fn id(&self) -> &str {
        self.get("id").as_str().unwrap_or("(a case without an id)")
    }

    /// A member of the case, or null.
    pub(crate) fn get(&self, key: &str) -> &Value {
        self.plain.get(key).unwrap_or(&Value::Null)
    }

    /// Like [`Case::get`], for input of the code under test.
    pub(crate) fn exact(&self, key: &str) -> &json::Value {
        self.exact.get(key).unwrap_or(&json::Value::Null)
    }

    /// A member that is true or false. Absent means false.
    pub(crate) fn flag(&self, key: &str) -> bool {
        self.get(key).as_bool().unwrap_or(false)
    }

    /// Whether the recorded answer is binding. Absent means true.
    pub(crate) fn is_normative(&self) -> bool {
        self.get("normative").as_bool().unwrap_or(true)
    }
}

/// Reads `directory/suite.json`.
pub(crate) fn load(directory: &Path, suite: &str) -> Result<Vec<Case>, String> {
    let file = directory.join(suite).with_extension("json");
    let problem = |what: &dyn fmt::Display| format!("{}: {what}", file.display());
    let text = fs::read_to_string(&file).map_err(|error| problem(&error))?;
    let suite = json::parse(&text).map_err(|error| problem(&error))?;
    let cases = suite.as_object().and_then(|suite| suite.get("cases")?.as_array());
    let case = |case: &json::Value| match expand(case.clone()) {
        json::Value::Object(exact) => {
            // A number such as infinity has no plain form.
            let plain = |value| serde_json::to_value(value).unwrap_or_default();
            let plain = exact.iter().map(|(key, value)| (key.clone(), plain(value))).collect();
            Ok(Case { exact, plain })
        }
        other => Err(problem(&format!("not a case: {other}"))),
    };
    cases.ok_or_else(|| problem(&"no list of cases"))?.iter().map(case).collect()
}

/// `{"$float": "nan"}` as that float, `{"$repeat": [s, n]}` as `s` repeated, at any depth.
fn expand(value: json::Value) -> json::Value {
    use json::Value::{Array, Object};
    match value {
        Array(items) => Array(items.into_iter().map(expand).collect()),
        Object(members) => special(&members).unwrap_or_else(|| {
            Object(members.into_iter().map(|(key, value)| (key, expand(value))).collect())
        }),
        other => other,
    }
}

fn special(members: &json::Map) -> Option<json::Value> {
    let (name, value) = members.first()?;
    match name.as_str() {
        "$float" => Some(value.as_str()?.parse::<f64>().ok()?.into()),
        "$repeat" => {
            let [text, count] = value.as_array()?.as_slice() else { return None };
            Some(json::Value::String(text.as_str()?.repeat(count.as_number()?)))
        }
        _ => None,
    }
}

/// The result of one case.
#[derive(Debug)]
pub(crate) enum Outcome {
    Passed,
    Failed { expected: String, got: String },
    Skipped { reason: String },
}

impl Outcome {
    pub(crate) fn failed(expected: impl fmt::Display, got: impl fmt::Display) -> Self {
        Self::Failed { expected: expected.to_string(), got: got.to_string() }
    }

    pub(crate) fn skipped(reason: impl Into<String>) -> Self {
        Self::Skipped { reason: reason.into() }
    }
}

/// The results of one suite on one engine: `sqlite`, `postgres`, or `pure` for a suite without a store.
#[derive(Debug)]
pub(crate) struct Report {
    suite: &'static str,
    engine: &'static str,
    passed: usize,
    failed: Vec<(String, String, String)>,
    skipped: Vec<(String, String)>,
}

impl Report {
    /// Runs every case of `directory/suite.json`. A panic fails its case.
    pub(crate) fn of(
        directory: &Path,
        suite: &'static str,
        engine: &'static str,
        run: impl Fn(&Case) -> Outcome,
    ) -> Self {
        let mut report = Self { suite, engine, passed: 0, failed: vec![], skipped: vec![] };
        match load(directory, suite) {
            Err(problem) => report.record("(suite)", Outcome::failed("a suite", problem)),
            Ok(cases) => {
                for case in &cases {
                    let run = std::panic::AssertUnwindSafe(|| run(case));
                    let outcome = std::panic::catch_unwind(run);
                    let outcome =
                        outcome.unwrap_or_else(|_| Outcome::failed("no panic", "a panic"));
                    report.record(case.id(), outcome);
                }
            }
        }
        report
    }

    fn record(&mut self, id: &str, outcome: Outcome) {
        match outcome {
            Outcome::Passed => self.passed += 1,
            Outcome::Failed { expected, got } => self.failed.push((id.to_owned(), expected, got)),
            Outcome::Skipped { reason } => self.skipped.push((id.to_owned(), reason)),
        }
    }

    /// Prints the report. Fails if a case failed, or if no case passed.
    pub(crate) fn assert_passed(&self) {
        // `println!` would show nothing, since the test harness hides the output of passing tests.
        let _ = writeln!(std::io::stdout(), "{self}");
        assert!(self.failed.is_empty() && self.passed > 0, "{self}");
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { suite, engine, passed, failed, skipped } = self;
        write!(
            f,
            "conformance {suite} {engine}: {passed} passed, {} failed, {} skipped",
            failed.len(),
            skipped.len()
        )?;
        for (id, expected, got) in failed {
            write!(
                f,
                "\n  failed {id}\n    expected {}\n    got      {}",
                cut(expected),
                cut(got)
            )?;
        }
        for (id, reason) in skipped {
            write!(f, "\n  skipped {id}: {reason}")?;
        }
        Ok(())
    }
}

/// Shortens a text for the report. Some cases contain a megabyte.
fn cut(text: &str) -> String {
    match text.char_indices().nth(2000) {
        Some((end, _)) => format!("{}… ({} bytes)", &text[..end], text.len()),
        None => text.to_owned(),
    }
}
