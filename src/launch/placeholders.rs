//! Placeholders such as `{prompt}` in the command of a kind or of a retry.

use std::collections::BTreeSet;

use super::text::python_str;
use crate::agents::Briefing;
use crate::domain::batch::Tracer;
use crate::domain::json::{Map, Value};
use crate::domain::placeholders::{Piece, braced_in, pieces};

/// The names in the placeholders of a command, such as `prompt` in `-p {prompt}`.
pub fn placeholders(words: &[String]) -> BTreeSet<String> {
    words
        .iter()
        .flat_map(|word| braced_in(word))
        .filter(|name| is_name(name))
        .map(str::to_owned)
        .collect()
}

fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_lowercase())
        && text.chars().all(|c| matches!(c, 'a'..='z' | '0'..='9' | '_'))
}

/// Fills the placeholders that have a value. `is_reserved` tells which names need an escape.
pub(super) fn substituted(word: &str, values: &Map, is_reserved: fn(&str) -> bool) -> String {
    let filled = pieces(word).map(|(piece, written)| match piece {
        Piece::Placeholder(name)
            if let Some(value) = values.get(name).filter(|_| is_name(name)) =>
        {
            python_str(value)
        }
        Piece::Escaped(name) if is_name(name) && is_reserved(name) => format!("{{{name}}}"),
        _ => written.to_owned(),
    });
    filled.collect()
}

/// Fills the placeholders of a command with the arguments of a task. Placeholders inside of arguments stay.
///
/// # Errors
/// An argument is missing, or the program would take it for an option.
pub fn filled(words: &[String], args: &Map) -> Result<Vec<String>, String> {
    if let Some(name) = placeholders(words).iter().find(|name| !args.contains_key(*name)) {
        return Err(format!("the argument {name} is missing: add --arg {name}=VALUE"));
    }
    let mut only_values_follow = false;
    let mut fill = |word: &String| {
        let filled = substituted(word, args, |_| true);
        if filled.starts_with('-') && !word.starts_with('-') && !only_values_follow {
            return Err(format!(
                "{word} may not begin with '-', since the program would take it for an option: put \"--\" before \
                 \"{word}\" in the command of the kind"
            ));
        }
        only_values_follow |= word == "--";
        Ok(filled)
    };
    words.iter().map(&mut fill).collect()
}

/// The first argument that [`filled`] could turn into code.
pub(super) fn unsafe_argument<'a>(words: &'a [String], args: &Map) -> Option<&'a str> {
    // A kind such as `sh -c {script}` exists to run its argument.
    if matches!(words, [_, flag, script] if flag == "-c" && pieces(script).count() == 1) {
        return None;
    }
    let (mut tracer, mut names) = (Tracer::default(), Vec::new());
    tracer.add_command(words.iter().map(|word| {
        let (mut parts, mut start, mut end) = (Vec::new(), 0, 0);
        for (piece, written) in pieces(word) {
            if let Piece::Placeholder(name) = piece
                && args.contains_key(name)
            {
                parts.push(&word[start..end]);
                names.push(name);
                start = end + written.len();
            }
            end += written.len();
        }
        parts.push(&word[start..]);
        parts
    }));
    let mut quotings = names.into_iter().zip(tracer.finish());
    quotings
        .find(|(name, quoting)| quoting.could_execute_unquoted(&python_str(&args[*name])))
        .map(|(name, _)| name)
}

/// The values of `{id}`, `{attempt}` and `{session}` in a command.
#[derive(Debug, Clone, Default)]
pub struct AttemptWords {
    /// The id under which the task keeps its files.
    pub id: String,
    /// The number of the attempt, counted from 1.
    pub number: i32,
    /// Whether an earlier attempt has begun on this machine.
    pub has_begun: bool,
    /// The session of an earlier attempt, if its output names one.
    pub session: Option<String>,
    /// The options and retry context for a coding agent.
    pub briefing: Briefing,
}

impl AttemptWords {
    /// Whether the attempt provides this placeholder. A task argument with the same name takes precedence.
    pub fn is_name(name: &str) -> bool {
        ["id", "attempt", "session"].contains(&name)
    }

    /// The value of each placeholder.
    pub fn values(&self) -> Map {
        let session = self.session.as_deref().unwrap_or_default();
        let values =
            [("id", &*self.id), ("attempt", &self.number.to_string()), ("session", session)];
        values.into_iter().map(|(name, value)| (name.into(), Value::String(value.into()))).collect()
    }

    /// Whether the retry command can resume the previous attempt.
    pub fn can_go_on(&self, retry: &[String]) -> bool {
        self.has_begun && (self.session.is_some() || !placeholders(retry).contains("session"))
    }

    /// Fills the placeholders in one argument.
    pub fn fill(&self, word: &str) -> String {
        substituted(word, &self.values(), AttemptWords::is_name)
    }
}
