//! Tab completion. The scripts pass the line up to the cursor, so they stay valid when verbs and flags change.
//!
//! The first line of the answer is `files`, `programs` or `words`. Each word follows on its own line.

mod line;
mod names;

use std::any::TypeId;
use std::path::PathBuf;

use clap::builder::StyledStr;
use clap::{Arg, Command};
use clap_complete::Shell;

use self::line::Line;
use self::names::Noun;
use super::input::position::Position;
use crate::view::harmless::harmless;

/// The first argument of a script's call. Installed scripts depend on it, and on the form of the answer.
pub(crate) const REQUEST: &str = "--complete-line";
/// The verbs whose `TASK` cannot be a batch.
const OF_ONE_TASK: [&str; 4] = ["diff", "reply", "history", "steps"];

enum Offer {
    Files,
    Programs,
    /// Each with its description.
    Words(Vec<(String, String)>),
}

/// The script for a shell that completes names.
pub(crate) fn script(shell: Shell) -> Option<&'static str> {
    match shell {
        Shell::Bash => Some(include_str!("completion/leasehold.bash")),
        Shell::Zsh => Some(include_str!("completion/leasehold.zsh")),
        Shell::Fish => Some(include_str!("completion/leasehold.fish")),
        _ => None,
    }
}

/// Completes `typed`. Bash quotes nothing and replaces only the end of a word, which it passes as `replaced`.
pub(crate) fn answer(program: &Command, typed: &str, replaced: Option<&str>) -> String {
    let line = Line::read(typed);
    let words = line.arguments();
    let words = words.strip_prefix(&["help".to_owned()]).unwrap_or(words);
    let offer = match line.is_redirection() {
        true => Offer::Files,
        false => offer(&Position::after(program, words), &line.current),
    };
    let mut words = match offer {
        Offer::Files => return "files\n".into(),
        Offer::Programs => return "programs\n".into(),
        Offer::Words(words) => words,
    };
    // Other programs may have written any name to the store.
    words.retain(|(word, _)| word.starts_with(&line.current) && harmless(word) == *word);
    let kept = replaced.map(|end| Line::read(typed.strip_suffix(end).unwrap_or(typed)));
    let lines = words.iter().filter_map(|(word, about)| match &kept {
        Some(kept) => Some(kept.continuation(word)? + "\n"),
        None => Some(format!("{word}\t{about}\n")),
    });
    format!("words\n{}", lines.collect::<String>())
}

fn offer(at: &Position<'_>, current: &str) -> Offer {
    if let Some(option) = at.pending {
        return values(at, option, "", current);
    }
    if current.starts_with('-') && !at.is_past_options {
        if let Some((option, Some(value))) = at.option_with_value(current) {
            return values(at, option, &current[..current.len() - value.len()], value);
        }
        let flag = |arg: &Arg| Some((format!("--{}", arg.get_long()?), first_line(arg.get_help())));
        return Offer::Words(
            at.options().filter(|arg| !arg.is_hide_set()).filter_map(flag).collect(),
        );
    }
    let mut offer =
        at.positional().map_or(Offer::Words(Vec::new()), |arg| values(at, arg, "", current));
    if let (Offer::Words(words), true) = (&mut offer, at.expects_verb()) {
        for verb in at.verb.get_subcommands().filter(|verb| !verb.is_hide_set()) {
            let mut names = verb.get_name_and_visible_aliases().into_iter();
            let name = names.find(|name| name.starts_with(current));
            words.extend(name.map(|name| (name.to_owned(), first_line(verb.get_about()))));
        }
    }
    offer
}

/// Chooses by the value name, so that a new option needs no care. `flag` precedes the value in the same word.
fn values(at: &Position<'_>, arg: &Arg, flag: &str, start: &str) -> Offer {
    let name = arg.get_value_names().and_then(<[_]>::first).map_or("", |name| name.as_str());
    let is = |kinds: &[&str]| name.split('|').any(|part| kinds.contains(&part));
    let takes_one = OF_ONE_TASK.contains(&at.path().as_str()) || arg.get_id() == "base_task";
    let words = match name {
        _ if is(&["TASK"]) && takes_one => names::of(Noun::Task, start, at),
        _ if is(&["TASK"]) => names::of(Noun::TaskOrBatch, start, at),
        "LIMIT" => names::of(Noun::Limit, start, at),
        "SCHEDULE" => names::of(Noun::Schedule, start, at),
        "AGENT" => names::of(Noun::Agent, start, at),
        "CMD" | "PROG ARG" | "PROGRAM" => {
            let is_program = !at.is_in_command && flag.is_empty() && !start.contains('/');
            return if is_program { Offer::Programs } else { Offer::Files };
        }
        _ if is(&["FILE", "DIR", "DIR|URL", "PATH"])
            || arg.get_value_parser().type_id() == TypeId::of::<PathBuf>() =>
        {
            return Offer::Files;
        }
        _ if arg.get_id().as_str().ends_with("access") => {
            ["read", "edit", "full"].map(Into::into).into()
        }
        _ => {
            let choices = arg.get_possible_values().into_iter().filter(|it| !it.is_hide_set());
            choices.map(|choice| choice.get_name().to_owned()).collect()
        }
    };
    Offer::Words(words.iter().map(|word| (format!("{flag}{word}"), String::new())).collect())
}

fn first_line(help: Option<&StyledStr>) -> String {
    help.map(ToString::to_string).unwrap_or_default().lines().next().unwrap_or_default().to_owned()
}
