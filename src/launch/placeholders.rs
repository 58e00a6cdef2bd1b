//! Placeholders such as `{prompt}` in the command of a kind or of a retry.

use std::collections::BTreeSet;

use super::text::python_str;
use crate::domain::json::Map;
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
