//! Wrong usage, in one line that says what to type.

use clap::Command;
use clap::error::{ContextKind, ContextValue, Error, ErrorKind};

use super::guesses;
use crate::cli::input::position::Position;

/// The words of clap, without the usage and the colours that it adds.
pub(crate) fn sentence(error: &Error) -> String {
    let text = error.render().to_string();
    let lines = text.lines().map(str::trim);
    let of_problem = lines.take_while(|line| {
        !line.starts_with("Usage:") && !line.starts_with("tip:") && !line.starts_with("For more")
    });
    let words = of_problem.filter(|line| !line.is_empty()).collect::<Vec<_>>().join(" ");
    words.strip_prefix("error: ").unwrap_or(&words).to_owned()
}

/// Explains what is wrong with a command line, and what to type.
pub(crate) fn explain(error: &Error, words: &[String], command: &Command) -> String {
    let at = Position::after(command, words);
    let path = at.path();
    let text = |kind| match error.get(kind) {
        Some(ContextValue::String(word)) => word.as_str(),
        _ => "",
    };
    let advice = match (error.kind(), error.get(ContextKind::ValidValue)) {
        (ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand, _) => {
            let next: Vec<&str> = at.verb.get_subcommands().map(Command::get_name).collect();
            return format!("a subcommand is missing: `leasehold {path} {}`", next.join("|"));
        }
        (ErrorKind::InvalidSubcommand, _) => {
            guesses::verb(at.verb, &path, text(ContextKind::InvalidSubcommand))
        }
        (ErrorKind::UnknownArgument, _) => for_unknown(text(ContextKind::InvalidArg), &at),
        (ErrorKind::InvalidValue, Some(ContextValue::Strings(valid))) => {
            guesses::value(valid, text(ContextKind::InvalidValue))
        }
        _ => None,
    };
    format!("{}: {}", sentence(error), advice.unwrap_or_else(|| guesses::see_help(&path)))
}

fn for_unknown(word: &str, at: &Position<'_>) -> Option<String> {
    let path = at.path();
    let is_it = |arg: &clap::Arg| {
        arg.get_long().is_some_and(|long| word == format!("--{long}"))
            || arg.get_short().is_some_and(|short| word == format!("-{short}"))
    };
    if !word.starts_with('-') {
        guesses::argument(&path)
    } else if word.contains(' ') {
        Some("put -- before a text that begins with -".into())
    } else if !path.is_empty() && at.options().any(is_it) {
        Some(format!("put it right after `{path}`"))
    } else {
        guesses::flag(at.options(), &path, word)
    }
}
