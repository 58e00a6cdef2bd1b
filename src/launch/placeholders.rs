//! Placeholders such as `{prompt}` in the command of a kind or of a retry.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex_lite::{Captures, Regex};

use super::text::python_str;
use crate::domain::json::Map;

/// The names in the placeholders of a command, such as `prompt` in `-p {prompt}`.
pub fn placeholders(words: &[String]) -> BTreeSet<String> {
    let names = words.iter().flat_map(|word| PLACEHOLDER.captures_iter(word));
    names.filter_map(|found| Some(found.name("name")?.as_str().to_owned())).collect()
}

/// `${name}` belongs to the shell, and `{{name}}` is the text `{name}`.
static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"\$\{\w+\}|\{\{(?<escaped>[a-z][a-z0-9_]*)\}\}|\{(?<name>[a-z][a-z0-9_]*)\}";
    Regex::new(pattern).unwrap_or_else(|_| unreachable!())
});

/// Fills the placeholders that have a value. `is_reserved` tells which names need an escape.
pub(super) fn substituted(word: &str, values: &Map, is_reserved: fn(&str) -> bool) -> String {
    let value = |found: &Captures<'_>| {
        let escaped = found.name("escaped").filter(|name| is_reserved(name.as_str()));
        let value = found.name("name").and_then(|name| values.get(name.as_str())).map(python_str);
        value
            .or(escaped.map(|name| format!("{{{}}}", name.as_str())))
            .unwrap_or_else(|| found[0].to_owned())
    };
    PLACEHOLDER.replace_all(word, value).into_owned()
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
