//! Makes every option tolerate how people type: `~` in paths, letter case, blanks, comma lists, `_` for `-`.

use std::any::TypeId;
use std::path::PathBuf;

use clap::builder::{
    NonEmptyStringValueParser, PathBufValueParser, StringValueParser, TypedValueParser,
};
use clap::error::{ContextKind, ContextValue, Error, ErrorKind};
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
        return arg;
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

/// Parses the arguments that follow the program's name. Also returns them as they were understood.
///
/// Only an argument that clap rejects is respelled, so the text of a command or a prompt never changes.
pub(crate) fn parse(
    command: &Command,
    words: &[String],
) -> Result<(ArgMatches, Vec<String>), Error> {
    let mut words = words.to_vec();
    loop {
        match command
            .clone()
            .no_binary_name(true)
            .bin_name("leasehold")
            .try_get_matches_from(&words)
        {
            Ok(matches) => return Ok((matches, words)),
            Err(error) => match respelled(command, &error, &words) {
                Some(better) => words = better,
                None => return Err(shortened(error)),
            },
        }
    }
}

fn context(error: &Error, kind: ContextKind) -> Option<&str> {
    match error.get(kind)? {
        ContextValue::String(text) => Some(text),
        _ => None,
    }
}

/// The arguments with the rejected one corrected, if another spelling of it is valid.
fn respelled(command: &Command, error: &Error, words: &[String]) -> Option<Vec<String>> {
    let long = context(error, ContextKind::InvalidArg)?.split([' ', '=']).next()?;
    let long = long.strip_prefix("--")?;
    let verb = words.iter().fold(command, |verb, word| verb.find_subcommand(word).unwrap_or(verb));
    let find = |long: &str| verb.get_arguments().find(|arg| arg.get_long() == Some(long));
    let mut words = words.to_vec();
    match error.kind() {
        ErrorKind::UnknownArgument => {
            let known = find(&long.to_lowercase().replace('_', "-"))?.get_long()?;
            let typed = format!("--{long}");
            let word = words.iter_mut().find(|word| word.split('=').next() == Some(&typed))?;
            word.replace_range(2..typed.len(), known);
            (known != long).then_some(words)
        }
        ErrorKind::InvalidValue | ErrorKind::ValueValidation => {
            let (arg, rejected) = (find(long)?, context(error, ContextKind::InvalidValue)?);
            let (range, given) = (0..words.len()).find_map(|index| {
                let (length, value) = value_at(arg, &words[index..])?;
                let is_it = value == rejected || value.split(',').any(|item| item == rejected);
                is_it.then_some((index..index + length, value))
            })?;
            let values = respelled_values(arg, given)?;
            words.splice(range, values.iter().map(|value| format!("--{long}={value}")));
            Some(words)
        }
        _ => None,
    }
}

/// If `words` begin with this option, returns how many of them it takes, and its value.
fn value_at<'a>(arg: &Arg, words: &'a [String]) -> Option<(usize, &'a str)> {
    let first = words.first()?;
    let long = first.strip_prefix("--").and_then(|rest| rest.strip_prefix(arg.get_long()?));
    let short = || first.strip_prefix('-')?.strip_prefix(arg.get_short()?);
    match (long, long.or_else(short)?) {
        (_, "") => Some((2, words.get(1)?)),
        (Some(_), rest) => Some((1, rest.strip_prefix('=')?)),
        (None, rest) => Some((1, rest.strip_prefix('=').unwrap_or(rest))),
    }
}

fn respelled_values(arg: &Arg, given: &str) -> Option<Vec<String>> {
    let choices = arg.get_possible_values();
    let is_list = matches!(arg.get_action(), clap::ArgAction::Append);
    let items: Vec<&str> = if is_list { given.split(',').collect() } else { vec![given] };
    let alone = Arg::new("value").long("value").value_parser(arg.get_value_parser().clone());
    let alone = Command::new("leasehold").no_binary_name(true).arg(alone);
    let is_valid =
        |value: &String| alone.clone().try_get_matches_from([format!("--value={value}")]).is_ok();
    let plain = |text: &str| text.to_lowercase().replace(['-', ' '], "_");
    let respell = |item: &str| {
        let choice = choices.iter().find(|choice| plain(choice.get_name()) == plain(item));
        // Case can matter beside a number: 1M is not 1m.
        let is_word = !item.contains(|c: char| c.is_ascii_digit());
        let spellings = [
            Some(item.to_owned()),
            choice.map(|choice| choice.get_name().to_owned()),
            is_word.then(|| item.to_lowercase()),
        ];
        spellings.into_iter().flatten().find(is_valid)
    };
    let items = items.into_iter().map(str::trim).filter(|item| !item.is_empty());
    let values: Vec<String> = items.map(respell).collect::<Option<_>>()?;
    (!values.is_empty() && values != [given]).then_some(values)
}

/// Keeps clap from echoing a huge argument.
fn shortened(mut error: Error) -> Error {
    for kind in [ContextKind::InvalidValue, ContextKind::InvalidArg, ContextKind::InvalidSubcommand]
    {
        if let Some(short) = context(&error, kind).map(excerpt) {
            error.insert(kind, ContextValue::String(short));
        }
    }
    error
}
