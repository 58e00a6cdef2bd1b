//! What to type instead of a verb, a flag or a value that does not exist.
//!
//! Meaning comes first. Spelling only corrects a slip of the fingers, and never towards something that loses work: people
//! type a suggestion without reading its help.

mod known;

use clap::{Arg, Command};

use self::known::{ARGUMENTS, FLAG_ADVICE, FLAGS, HARMFUL, VALUES, VERBS};

fn has(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|item| item == word)
}

/// Whether `path`, such as `schedule add`, is one of these verbs or below one.
fn is_among(verbs: &str, path: &str) -> bool {
    verbs == "*" || has(verbs, path.split(' ').next().unwrap_or_default()) || verbs == path
}

pub(crate) fn see_help(path: &str) -> String {
    format!("see `{} --help`", format!("leasehold {path}").trim_end())
}

/// For an unknown verb below `parent`, whose own words are `path`.
pub(crate) fn verb(parent: &Command, path: &str, typed: &str) -> Option<String> {
    let typed = typed.to_lowercase();
    let meant = VERBS.iter().find(|(of, words, _)| *of == path && has(words, &typed));
    meant.map(|(.., advice)| (*advice).to_owned()).or_else(|| {
        let verbs = parent.get_subcommands().filter(|verb| !verb.is_hide_set());
        let names = verbs.flat_map(Command::get_name_and_visible_aliases);
        Some(format!("did you mean {}?", misspelt(&typed, names)?))
    })
}

/// For an unknown flag of the verb with these `options`.
pub(crate) fn flag<'a>(
    options: impl Iterator<Item = &'a Arg>,
    path: &str,
    typed: &str,
) -> Option<String> {
    let typed = typed.split('=').next().unwrap_or(typed);
    let options: Vec<&Arg> = options.filter(|arg| !arg.is_hide_set()).collect();
    // A value may be attached, as in -j4.
    let known =
        if typed.starts_with("--") { typed } else { typed.trim_end_matches(char::is_numeric) };
    let advice = |is_general: bool| {
        let mut rows = FLAG_ADVICE.iter().filter(|(verbs, ..)| (*verbs == "*") == is_general);
        let row = rows.find(|(verbs, words, _)| is_among(verbs, path) && has(words, known));
        row.map(|(.., advice)| (*advice).to_owned())
    };
    let synonym = || {
        let mut longs = FLAGS
            .iter()
            .filter(|(words, _)| has(words, known))
            .flat_map(|(_, ours)| ours.split(' '));
        longs.find_map(|long| {
            let arg = options.iter().find(|arg| arg.get_long() == Some(long))?;
            let value = arg.get_value_names().and_then(<[_]>::first);
            let value =
                value.filter(|_| arg.get_action().takes_values() && !arg.is_require_equals_set());
            Some(format!(
                "use --{long}{}",
                value.map(|name| format!(" {name}")).unwrap_or_default()
            ))
        })
    };
    advice(false).or_else(synonym).or_else(|| advice(true)).or_else(|| {
        let longs: Vec<String> =
            options.iter().filter_map(|arg| Some(format!("--{}", arg.get_long()?))).collect();
        Some(format!("did you mean {}?", misspelt(typed, longs.iter().map(String::as_str))?))
    })
}

/// For a value that is none of the `valid` ones.
pub(crate) fn value(valid: &[String], typed: &str) -> Option<String> {
    let typed = typed.to_lowercase();
    let meant =
        VALUES.iter().find(|(words, ours)| has(words, &typed) && valid.iter().any(|it| it == ours));
    let meant = meant
        .map(|(_, ours)| *ours)
        .or_else(|| misspelt(&typed, valid.iter().map(String::as_str)))?;
    Some(format!("did you mean {meant}?"))
}

/// For an argument too many, such as a task after a verb that takes none.
pub(crate) fn argument(path: &str) -> Option<String> {
    ARGUMENTS.iter().find(|(verbs, _)| has(verbs, path)).map(|(_, advice)| (*advice).to_owned())
}

/// The name that `typed` begins, or misses by a letter or two. If that one is harmful, the second best would only mislead.
fn misspelt<'a>(typed: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let typed = typed.trim_start_matches('-').to_lowercase();
    let max_edits = match typed.len() {
        3..=6 => 1,
        7..=40 => 2,
        _ => return None,
    };
    let ranked = names.filter_map(|name| {
        let bare = name.trim_start_matches('-');
        let edits = strsim::osa_distance(&typed, bare);
        (edits <= max_edits || bare.starts_with(&typed)).then_some((edits, name))
    });
    let (_, name) = ranked.min_by_key(|(edits, name)| (*edits, has(HARMFUL, name)))?;
    (!has(HARMFUL, name)).then_some(name)
}

/// All advice, so that a test can check the commands in it.
#[cfg(test)]
pub(crate) fn all_advice() -> impl Iterator<Item = &'static str> {
    VERBS.iter().chain(FLAG_ADVICE).map(|row| row.2).chain(ARGUMENTS.iter().map(|row| row.1))
}
