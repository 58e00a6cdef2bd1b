//! Parses the configuration file, and finds the line of a setting for errors.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use leasehold::internal::domain::decode::{fence_advice, line_at, lookalike};
use leasehold::internal::domain::notation::{abridged, excerpt};
use toml::de::DeTable;
use toml::{Table, Value};

use crate::cli::input;
use crate::cli::output::failure::Failure;

#[derive(Debug, Default)]
pub(super) struct File {
    pub path: PathBuf,
    /// With all keys in their canonical spelling.
    pub settings: Table,
    pub text: String,
}

impl File {
    pub(super) fn missing(path: PathBuf) -> File {
        File { path, ..File::default() }
    }

    pub(super) fn read(path: PathBuf) -> Result<File, Failure> {
        let text = input::read_text(&path)?;
        File::of_text(path, text)
    }

    pub(super) fn of_text(path: PathBuf, text: String) -> Result<File, Failure> {
        // Parsing TOML can take a hundred times the size of the text.
        if text.len() > 1 << 20 {
            let path = path.display();
            return Err(Failure::Refused(format!(
                "cannot read {path}: a configuration file may have at most 1 MiB"
            )));
        }
        let mut file = File { path, text, settings: Table::new() };
        let settings = file.parse()?;
        file.settings = file.canonical(settings, &[])?;
        Ok(file)
    }

    /// Also accepts `True` and `FALSE`. Errors do not quote the line, which may hold a password.
    fn parse(&mut self) -> Result<Table, Failure> {
        loop {
            let error = match self.text.parse::<Table>() {
                Ok(settings) => return Ok(settings),
                Err(error) => error,
            };
            let span = error.span().unwrap_or_default();
            if let Some(word @ ("true" | "false")) =
                self.text.get(span.clone()).map(str::to_ascii_lowercase).as_deref()
                && self.text.get(span.clone()) != Some(word)
            {
                self.text.replace_range(span, word);
                continue;
            }
            let number =
                line_at(self.text.as_bytes(), span.start.min(self.text.len().saturating_sub(1)));
            let advice = syntax_advice(&self.text, number);
            let (path, problem) = (self.path.display(), abridged(error.message()));
            return Err(Failure::Refused(format!("{path}: line {number}: {problem}{advice}")));
        }
    }

    /// Respells the keys of settings. The names of limits and kinds are the user's.
    fn canonical(&self, table: Table, section: &[&str]) -> Result<Table, Failure> {
        let mut settings = Table::new();
        for (typed, value) in table {
            let is_name = matches!(section, ["limit" | "kind"]);
            let key = if is_name { typed.clone() } else { canonical_key(&typed) };
            let keys = [section, &[key.as_str()]].concat();
            let value = match value {
                Value::Table(inner) => Value::Table(self.canonical(inner, &keys)?),
                value => value,
            };
            if settings.insert(key.clone(), value).is_some() {
                return Err(
                    self.error(&keys, format!("{} is set twice: remove one", excerpt(&key)))
                );
            }
        }
        Ok(settings)
    }

    pub(super) fn get(&self, keys: &[&str]) -> Option<&Value> {
        let (first, rest) = keys.split_first()?;
        rest.iter().try_fold(self.settings.get(*first)?, |value, key| value.get(*key))
    }

    pub(super) fn section(&self, name: &str) -> Result<Option<&Table>, Failure> {
        let header = if name == "kind" { "kind.NAME" } else { name };
        let error = || self.error(&[name], format!("{name} is a section: write [{header}]"));
        self.settings.get(name).map(|value| value.as_table().ok_or_else(error)).transpose()
    }

    /// The value of a setting as command-line arguments. Empty if the setting is missing or blank.
    pub(super) fn words(&self, keys: &[&str]) -> Result<Vec<String>, Failure> {
        let Some(value) = self.get(keys) else { return Ok(Vec::new()) };
        let words = words_of(value).ok_or_else(|| {
            self.error(
                keys,
                format!("{} takes a string, a number or a list of strings", keys.join(".")),
            )
        })?;
        Ok(words
            .iter()
            .map(|word| word.trim())
            .filter(|word| !word.is_empty())
            .map(Into::into)
            .collect())
    }

    pub(super) fn directory(&self) -> &Path {
        self.path.parent().unwrap_or(Path::new("/"))
    }

    /// An error about a setting, with the file and the line.
    pub(super) fn error(&self, keys: &[&str], problem: impl Display) -> Failure {
        let line = self.line_of(keys).map(|line| format!("line {line}: ")).unwrap_or_default();
        Failure::Refused(format!(
            "{}: {line}{}",
            self.path.display(),
            abridged(&problem.to_string())
        ))
    }

    fn line_of(&self, keys: &[&str]) -> Option<usize> {
        let root = DeTable::parse(&self.text).ok()?;
        let (mut table, mut offset) = (Some(root.get_ref()), 0);
        for key in keys {
            let mut entries = table?.iter();
            let (name, value) =
                entries.find(|(name, _)| canonical_key(name.get_ref()) == canonical_key(key))?;
            (table, offset) = (value.get_ref().as_table(), name.span().start);
        }
        Some(line_at(self.text.as_bytes(), offset))
    }
}

fn canonical_key(key: &str) -> String {
    key.trim().to_lowercase().replace('-', "_")
}

/// A value or a list of values, as text.
pub(super) fn words_of(value: &Value) -> Option<Vec<String>> {
    let word = |value: &Value| match value {
        Value::String(text) => Some(text.clone()),
        Value::Integer(number) => Some(number.to_string()),
        Value::Float(number) => Some(number.to_string()),
        Value::Boolean(flag) => Some(flag.to_string()),
        _ => None,
    };
    match value {
        Value::Array(values) => values.iter().map(word).collect(),
        value => Some(vec![word(value)?]),
    }
}

/// The end of a message about a syntax error in this line of TOML.
pub(crate) fn syntax_advice(text: &str, number: usize) -> String {
    let line = text.lines().nth(number - 1).unwrap_or_default();
    // A string of several lines may have a fence on purpose.
    let has_long_string = text.contains("\"\"\"") || text.contains("'''");
    let advice = fence_advice(if has_long_string { line } else { text }).or(line_advice(line));
    advice.map(|advice| format!("; {advice}")).unwrap_or_default()
}

fn line_advice(line: &str) -> Option<&'static str> {
    let line = line.split(" #").next().unwrap_or_default();
    let value = line.split_once('=').map(|(_, value)| value.trim());
    lookalike(line).or(match value {
        _ if line.trim_start().starts_with([';', '/']) => Some("comments begin with #"),
        None if line.contains(": ") => Some("this file is TOML: write key = \"value\""),
        Some("") => Some("give a value, or remove the line"),
        Some(value) if value.starts_with('"') && value.contains('\\') => {
            Some("put text with backslashes in single quotes")
        }
        Some(value)
            if !value.starts_with(['"', '\'', '[', '{']) && value.parse::<f64>().is_err() =>
        {
            Some("put text in quotes, as in drain = \"30s\"")
        }
        _ => None,
    })
}
