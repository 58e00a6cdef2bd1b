//! The code, program and GPUs that an attempt ran with.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::domain::text::json::{Map, Value};

/// The code, program and GPUs of a row, recorded when its attempt starts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct Provenance {
    /// The commit that was checked out. null outside git, and if git has failed.
    pub commit: Option<String>,
    /// A hash of the uncommitted changes to tracked files. null if there were none.
    pub changes: Option<String>,
    /// The program of its command, as `PATH` has resolved it.
    pub program: Option<String>,
    /// Its GPUs, as in `CUDA_VISIBLE_DEVICES`.
    pub gpus: Vec<String>,
}

impl Provenance {
    /// The [`Code::id`] of its code, if that was recorded.
    pub(crate) fn code_id(&self) -> Option<String> {
        Some(code_id(self.commit.as_ref()?, self.changes.as_deref()))
    }
}

/// One state of a checkout.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Code {
    /// The root of the checkout.
    pub repository: String,
    pub host: String,
    pub commit: String,
    /// A hash of `edits`, unless there are none.
    pub changes: Option<String>,
    /// The tracked files that differ from the commit, by their paths from the root.
    pub edits: BTreeMap<String, Edit>,
    /// The edited files that its patch lacks.
    pub unsaved: Vec<String>,
}

/// The ids of a file's contents before and after a change. A missing file has an empty id.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Edit {
    pub old: String,
    pub new: String,
}

impl Code {
    /// Equal ids mean equal tracked files.
    pub fn id(&self) -> String {
        code_id(&self.commit, self.changes.as_deref())
    }
}

fn code_id(commit: &str, changes: Option<&str>) -> String {
    match changes {
        Some(changes) => format!("{commit}+{changes}"),
        None => commit.to_owned(),
    }
}

/// The names to look up in `PATH` for the program of a command, best first.
///
/// For `sh -c 'python train.py'` that is `python`. A line that begins with `cd` or `source` names no program, so the shell follows.
pub(crate) fn program_in(args: &Map) -> Vec<String> {
    let rest = args.get("action_command_args").and_then(Value::as_array).into_iter().flatten();
    let words = args.get("action_command").into_iter().chain(rest);
    let words = Vec::from_iter(words.filter_map(Value::as_str));
    let inner = match words[..] {
        [shell, "-c", line, ..] if shell.ends_with("sh") => first_program(shlex::Shlex::new(line)),
        _ => first_program(words.iter().map(|word| (*word).to_owned())),
    };
    let mut names = Vec::from_iter(inner.into_iter().chain(words.first().map(|it| (*it).into())));
    names.dedup();
    names
}

/// Passes over `env`, `exec` and assignments. After an assignment to `PATH`, the task's own `PATH` would find the wrong program.
fn first_program(words: impl Iterator<Item = String>) -> Option<String> {
    for word in words {
        match word.split_once('=') {
            Some(("PATH", _)) => return None,
            Some(_) => {}
            None if word == "env" || word == "exec" => {}
            None => return Some(word).filter(|word| !word.is_empty()),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_program_is_the_first_word_that_does_the_work() {
        for (words, expected) in [
            (&["python", "train.py"][..], &["python"][..]),
            (&["env", "A=1", "python", "train.py"], &["python", "env"]),
            (&["sh", "-c", "A='a b' exec python train.py"], &["python", "sh"]),
            (&["bash", "-c", "PATH=/opt/bin python train.py"], &["bash"]),
            (&["sh", "train.sh"], &["sh"]),
        ] {
            let args = json!({ "action_command": words[0], "action_command_args": words[1..] });
            assert_eq!(program_in(Value::from(args).as_object().unwrap()), expected);
        }
    }
}
