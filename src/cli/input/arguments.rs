//! Makes every option tolerate how people type: `~` in paths, letter case in choices, blanks in lists.

use std::any::TypeId;
use std::path::PathBuf;

use clap::builder::{
    NonEmptyStringValueParser, PathBufValueParser, StringValueParser, TypedValueParser,
};
use clap::error::{ContextKind, ContextValue, Error};
use clap::{Arg, ArgMatches, Command};
use leasehold::internal::domain::nearest::nearest;
use leasehold::internal::domain::notation::{self, excerpt};

use super::paths::{expand, expand_text};

const LOG_LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];

/// Chooses the parser of each argument by its type and value name, so that a new option needs no care.
pub(crate) fn tolerant(command: Command) -> Command {
    command.mut_args(with_parser).mut_subcommands(tolerant)
}

fn with_parser(arg: Arg) -> Arg {
    let of_value = arg.get_value_parser().type_id();
    let name = arg.get_value_names().and_then(<[_]>::first).map(ToString::to_string);
    let name = name.unwrap_or_default();
    if of_value == TypeId::of::<PathBuf>() {
        return arg.value_parser(PathBufValueParser::new().try_map(|path| expand(&path)));
    }
    if of_value == TypeId::of::<u64>() && arg.get_long() == Some("cpu") {
        return arg.value_parser(notation::whole_seconds);
    }
    if of_value != TypeId::of::<String>() {
        let is_choice = arg.get_action().takes_values() && !arg.get_possible_values().is_empty();
        return arg.ignore_case(is_choice);
    }
    match name.split('|').next() {
        Some("DIR" | "FILE" | "PATH") => arg.value_parser(expand_text),
        Some("PROGRAM") => {
            arg.value_parser(NonEmptyStringValueParser::new().try_map(|text| expand_text(&text)))
        }
        _ if arg.get_long() == Some("log") => arg.value_parser(log_filter),
        _ if arg.get_value_delimiter().is_some() => {
            arg.value_parser(StringValueParser::new().map(|text| text.trim().to_owned()))
        }
        _ => arg,
    }
}

/// A filter takes an unknown word for the name of a module, and then logs nothing.
fn log_filter(text: &str) -> Result<String, String> {
    let word = text.trim().to_lowercase();
    match word.as_str() {
        "warning" => Ok("warn".into()),
        _ if LOG_LEVELS.contains(&word.as_str()) => Ok(word),
        _ => match nearest(&word, LOG_LEVELS).filter(|_| word.chars().all(char::is_alphabetic)) {
            Some(level) => Err(format!("unknown log level; write {level}")),
            None => Ok(text.trim().to_owned()),
        },
    }
}

/// Parses the arguments that follow the program's name.
pub(crate) fn parse(command: &Command, words: &[String]) -> Result<ArgMatches, Error> {
    let command = command.clone().no_binary_name(true).bin_name("leasehold");
    command.try_get_matches_from(words).map_err(shortened)
}

/// Keeps clap from echoing a huge argument.
fn shortened(mut error: Error) -> Error {
    for kind in [ContextKind::InvalidValue, ContextKind::InvalidArg, ContextKind::InvalidSubcommand]
    {
        if let Some(ContextValue::String(text)) = error.get(kind) {
            error.insert(kind, ContextValue::String(excerpt(text)));
        }
    }
    error
}
