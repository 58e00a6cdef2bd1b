//! The settings of the program: from the command line, else from the environment, else from the configuration file.
//!
//! The settings of `[worker]` are the options of `leasehold worker`, so each has one name, one check and one description.

pub(crate) mod file;
mod kinds;
pub(crate) mod project;
mod variables;

use std::any::TypeId;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use clap::{Arg, ArgAction, Command};
use leasehold::internal::domain::limit;
use leasehold::internal::domain::nearest::hint;
use leasehold::internal::domain::notation::excerpt;
use toml::Value;

use crate::cli::input::paths::home;
use crate::cli::input::{arguments, expand_home};
use crate::cli::output::failure::Failure;
use crate::cli::output::usage;
use file::File;
pub(crate) use kinds::{KIND_KEYS, Kind};
pub(crate) use variables::VARIABLES;
use variables::{Resolved, from_environment, setting_path};

pub(crate) const VARIABLE: &str = "LEASEHOLD_CONFIG";
/// Options of `worker` that say what one start does, or whose setting has another name.
const NOT_SETTINGS: [&str; 5] =
    ["once", "until_empty", "background", "allow_command", "allow_repository"];
const SECTIONS: [&str; 3] = ["worker", "limit", "kind"];

static SETTINGS: OnceLock<Settings> = OnceLock::new();

#[derive(Debug)]
struct Settings {
    file: File,
    /// By the name of the variable.
    values: BTreeMap<&'static str, Resolved>,
    limits: Vec<(String, u32)>,
    kinds: Vec<Kind>,
}

/// The file that `--config` or the environment names.
pub(crate) fn named_file(given: Option<&Path>) -> Result<Option<PathBuf>, Failure> {
    let named = given.map(Path::to_owned).or_else(|| from_environment(VARIABLE).map(PathBuf::from));
    named.map(expand_home).transpose()
}

/// Reads the environment and the file. Only the default file may be missing.
pub(crate) fn load(given: Option<&Path>) -> Result<(), Failure> {
    let default =
        || home("XDG_CONFIG_HOME", ".config").map(|home| home.join("leasehold/config.toml"));
    let is_missing = |path: &Path| matches!(path.try_exists(), Ok(false));
    let file = match (named_file(given)?, default()) {
        (Some(path), _) if is_missing(&path) => {
            let path = path.display();
            return Err(Failure::Refused(format!(
                "{path} does not exist: name another file with --config"
            )));
        }
        (None, Some(path)) if is_missing(&path) => File::missing(path),
        (Some(path), _) | (None, Some(path)) => File::read(path)?,
        (None, None) => File::default(),
    };
    let mut values = BTreeMap::new();
    for variable in &VARIABLES {
        values.extend(variable.resolve(&file)?.map(|value| (variable.name, value)));
    }
    let (limits, kinds) = (read_limits(&file)?, kinds::with_built_in(kinds::of_file(&file)?));
    let _ = SETTINGS.set(Settings { file, values, limits, kinds });
    Ok(())
}

fn read_limits(file: &File) -> Result<Vec<(String, u32)>, Failure> {
    let read = |name: &String| {
        let (keys, shown) = (["limit", name.as_str()], excerpt(name));
        if let Some(problem) = limit::name_problem(name) {
            return Err(file.error(&keys, format!("the limit {shown:?}: {problem}")));
        }
        match file.words(&keys)?.join(",").parse() {
            Ok(slots @ 1..=1_000_000) => Ok((name.clone(), slots)),
            _ => Err(file.error(
                &keys,
                format!("the limit {shown} takes a number from 1, as in {shown} = 3"),
            )),
        }
    };
    file.section("limit")?.into_iter().flatten().map(|(name, _)| read(name)).collect()
}

/// An environment variable, unless it is empty. For those of [`VARIABLES`], the value of the setting.
pub(crate) fn variable(name: &str) -> Option<OsString> {
    match SETTINGS.get().filter(|_| VARIABLES.iter().any(|variable| variable.name == name)) {
        Some(settings) => settings.values.get(name).map(|resolved| resolved.value.clone()),
        None => std::env::var_os(name).filter(|value| !value.is_empty()),
    }
}

/// Whether one of [`VARIABLES`] has its value from the environment.
pub(crate) fn is_in_environment(name: &str) -> bool {
    let resolved = SETTINGS.get().and_then(|settings| settings.values.get(name));
    resolved.is_some_and(|resolved| resolved.is_from_environment)
}

/// Adds the file and the line to an error about one of [`VARIABLES`], if its value is from the file.
pub(crate) fn blamed(name: &str, why: Failure) -> Failure {
    let variable = VARIABLES.iter().find(|variable| variable.name == name);
    match SETTINGS.get().zip(variable).filter(|_| !is_in_environment(name)) {
        Some((settings, variable)) => settings.file.error(variable.keys, why.words()),
        None => why,
    }
}

/// The path of the file, which may not exist.
pub(crate) fn path() -> Option<&'static Path> {
    Some(SETTINGS.get()?.file.path.as_path()).filter(|path| !path.as_os_str().is_empty())
}

/// Whether the file has no settings, or does not exist.
pub(crate) fn is_empty() -> bool {
    SETTINGS.get().is_none_or(|settings| settings.file.settings.is_empty())
}

/// Whether the file gives this setting a value.
pub(crate) fn is_in_file(keys: &[&str]) -> bool {
    SETTINGS
        .get()
        .is_some_and(|settings| settings.file.words(keys).is_ok_and(|words| !words.is_empty()))
}

/// The section `[worker]` of the file.
pub(crate) fn worker_section() -> Option<&'static Value> {
    SETTINGS.get()?.file.get(&["worker"])
}

/// The limits of the file, each with its slots.
pub(crate) fn limits() -> Vec<(String, u32)> {
    SETTINGS.get().map_or_else(Vec::new, |settings| settings.limits.clone())
}

/// The kinds of the file, and the built-in ones.
pub(crate) fn kinds() -> &'static [Kind] {
    static BUILT_IN: OnceLock<Vec<Kind>> = OnceLock::new();
    match SETTINGS.get() {
        Some(settings) => &settings.kinds,
        None => BUILT_IN.get_or_init(|| kinds::with_built_in(Vec::new())),
    }
}

pub(crate) fn kind_names() -> BTreeSet<String> {
    kinds().iter().map(|kind| kind.name.clone()).collect()
}

/// Refuses unknown settings, and makes those of `[worker]` the defaults of the command line. It must have the verb `worker`.
pub(crate) fn apply(mut command: Command) -> Result<Command, Failure> {
    let Some(Settings { file, .. }) = SETTINGS.get() else { return Ok(command) };
    let worker = command.find_subcommand("worker").cloned().unwrap_or_default();
    let known: Vec<(String, &Arg)> = worker_settings(&worker).collect();
    let of_variables = VARIABLES.iter().filter_map(|variable| match variable.keys {
        ["worker", name] => Some(*name),
        _ => None,
    });
    refuse_unknown(
        file,
        known.iter().map(|(name, _)| name.as_str()).chain(of_variables).collect(),
    )?;
    for (name, arg) in &known {
        let values = worker_values(file, &worker, name, arg)?;
        if values.is_empty() {
            continue;
        }
        let with_defaults =
            |verb: Command| verb.mut_arg(arg.get_id(), |arg| arg.default_values(values.clone()));
        let test =
            command.find_subcommand("notifications").and_then(|it| it.find_subcommand("test"));
        if test.is_some_and(|test| test.get_arguments().any(|own| own.get_id() == arg.get_id())) {
            command = command
                .mut_subcommand("notifications", |verb| verb.mut_subcommand("test", with_defaults));
        }
        let is_of_mcp = name.starts_with("client_");
        for verb in
            ["worker", "start", "restart", "serve"].into_iter().chain(is_of_mcp.then_some("mcp"))
        {
            if command.find_subcommand(verb).is_some() {
                command = command.mut_subcommand(verb, with_defaults);
            }
        }
    }
    Ok(command)
}

fn refuse_unknown(file: &File, of_worker: Vec<&str>) -> Result<(), Failure> {
    let top = VARIABLES.iter().filter(|variable| variable.keys.len() == 1);
    let top: Vec<&str> = top.map(|variable| variable.keys[0]).chain(SECTIONS).collect();
    if let Some(name) = file.settings.keys().find(|name| !top.contains(&name.as_str())) {
        let advice = match of_worker.contains(&name.as_str()) {
            true => "put it below [worker]".into(),
            false => hint(name, top),
        };
        return Err(file.error(&[name], format!("unknown setting {}: {advice}", excerpt(name))));
    }
    let mut names = file.section("worker")?.into_iter().flatten().map(|(name, _)| name.as_str());
    let Some(name) = names.find(|name| !of_worker.contains(name)) else { return Ok(()) };
    let advice = match top.contains(&name) {
        true => "move it above the first section".into(),
        false => hint(name, of_worker),
    };
    Err(file.error(
        &["worker", name],
        format!("unknown setting {} in [worker]: {advice}", excerpt(name)),
    ))
}

/// The values of a setting of `[worker]`, checked by its option.
fn worker_values(
    file: &File,
    worker: &Command,
    name: &str,
    arg: &Arg,
) -> Result<Vec<String>, Failure> {
    let keys = ["worker", name];
    let mut values = file.words(&keys)?;
    if values.is_empty() {
        return Ok(values);
    }
    let is_list = matches!(arg.get_action(), ArgAction::Append);
    // An adapter is a command, and in `agent=1,5h` the comma belongs to the duration.
    if let (true, Some(Value::String(list))) = (is_list && name != "adapter", file.get(&keys)) {
        let items = list.split(',').map(str::trim).filter(|item| !item.is_empty());
        if items.clone().all(|item| item.contains('=') == list.contains('=')) {
            values = items.map(Into::into).collect();
        }
    }
    if !is_list && values.len() > 1 {
        return Err(file.error(&keys, format!("{name} takes one value")));
    }
    if arg.get_value_parser().type_id() == TypeId::of::<PathBuf>() {
        for value in &mut values {
            let path = setting_path(Path::new(value), Some(file));
            *value = path.map_err(|problem| file.error(&keys, problem))?.to_string_lossy().into();
        }
    }
    let option = format!("--{}=", arg.get_long().unwrap_or_default());
    let words: Vec<String> = values.iter().map(|value| format!("{option}{value}")).collect();
    arguments::parse(worker, &words).map_err(|error| file.error(&keys, usage::sentence(&error)))?;
    Ok(values)
}

/// The options of `worker` that are settings, each with its key.
pub(crate) fn worker_settings(worker: &Command) -> impl Iterator<Item = (String, &Arg)> {
    let is_setting = |arg: &&Arg| {
        let id = arg.get_id().as_str();
        matches!(arg.get_action(), ArgAction::Set | ArgAction::Append)
            && !NOT_SETTINGS.contains(&id)
            && !VARIABLES.iter().any(|variable| variable.keys.last() == Some(&id))
    };
    let named = |arg: &'_ Arg| Some(arg.get_long()?.replace('-', "_"));
    worker.get_arguments().filter(is_setting).filter_map(move |arg| Some((named(arg)?, arg)))
}
