//! `leasehold config`.

use clap::{Arg, Args, Command};
use serde::Serialize;

use super::notifications::shown;
use super::worker::Worker;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::config::{self, KIND_KEYS, Kind, VARIABLES};
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::text::{self, Colour, paint};
use crate::view::harmless::harmless;
use leasehold::internal::Sort;
use leasehold::types::Repositories;

/// Print every setting with its value and its origin
///
/// The file is ~/.config/leasehold/config.toml unless --config or LEASEHOLD_CONFIG names another one. Command-line options
/// override environment variables, which override the file.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Config {
    /// Print a JSON array of objects with key, value, origin and description
    #[arg(long)]
    json: bool,
    /// Print the definitions of all settings as JSON, for the reference in the docs
    #[arg(long, hide = true)]
    definitions: bool,
}

const EXAMPLES: &str = "\
Example of a file:
  store = \"postgres://queue@db/leasehold\"
  [worker]
  concurrency = 4
  allow = [\"claude\", \"make\"]
  [kind.fetch]   # leasehold submit fetch --arg remote=origin
  command = [\"git\", \"fetch\", \"{remote}\"]";

const ABOUT_LIMIT: &str =
    "How many tasks may use this limit at once. `leasehold limit` changes it later";
/// The variables that have no key in the file, each with its flag, its default and its description.
const WITHOUT_KEY: [[&str; 4]; 4] = [
    [config::VARIABLE, "--config", "~/.config/leasehold/config.toml", "The configuration file"],
    ["LEASEHOLD_ACCEPT_KINDS", "--accept-kind", "", "Custom kinds to accept, separated by commas"],
    [
        "LEASEHOLD_NOTIFY_SECRET",
        "",
        "",
        "The key that signs notifications, unless notify_key_file is set",
    ],
    [
        "LEASEHOLD_NOTIFY_TOKEN",
        "",
        "",
        "The access token of the default receiver, unless notify_token_file is set",
    ],
];

/// What a setting is. A field that does not apply is empty.
#[derive(Debug, Default, Serialize)]
struct Definition {
    key: String,
    flag: String,
    variable: &'static str,
    default: String,
    description: String,
}

/// What a setting is set to.
#[derive(Serialize)]
struct Setting<'a> {
    key: String,
    value: String,
    origin: &'a str,
    description: String,
}

impl Config {
    pub(crate) fn run(&self, store: &StoreOption, command: &Command) -> Result<(), Failure> {
        if self.definitions {
            return out::print(&format!("{}\n", serde_json::to_string(&definitions())?));
        }
        if self.json {
            return out::print(&text::json_array(&settings(store, command)?)?);
        }
        let mut answer = match config::path() {
            Some(path) if path.exists() => format!("file: {}\n", path.display()),
            Some(path) => format!("file: {} (not found)\n", path.display()),
            None => "file: none\n".into(),
        };
        for Setting { key, value, origin, description } in settings(store, command)? {
            let value = if value.is_empty() { text::NONE } else { &value };
            let (key, origin) =
                (paint(&key, Colour::Bold), paint(&format!("({origin})"), Colour::Dim));
            answer += &format!("\n{key} = {} {origin}\n    {description}\n", harmless(value));
        }
        out::print(&answer)
    }
}

fn settings(store: &StoreOption, command: &Command) -> Result<Vec<Setting<'static>>, Failure> {
    let origin = |is_in_file| if is_in_file { "file" } else { "default" };
    let mut settings = Vec::new();
    for variable in &VARIABLES {
        let key = variable.keys.join(".");
        let origin = match key.as_str() {
            "store" if store.given().is_some() => "--store",
            _ if config::is_in_environment(variable.name) => variable.name,
            _ => origin(config::is_in_file(variable.keys)),
        };
        let value = match (key.as_str(), config::variable(variable.name)) {
            ("store", _) => store.address()?.0.to_string(),
            ("state_dir", _) => StateOption::default().directory()?.display().to_string(),
            ("worker.notify", Some(to)) => shown(&to.to_string_lossy()),
            ("worker.repositories", Some(list)) => {
                let list = list.to_string_lossy();
                Repositories::parse(list.split(','))
                    .map_or_else(|why| why, |it| it.urls().join(","))
            }
            (_, Some(value)) => value.to_string_lossy().into_owned(),
            ("lock_dir", None) => String::new(),
            (_, None) => variable.default.into(),
        };
        settings.push(Setting { key, value, origin, description: variable.description.into() });
    }
    let worker = command.find_subcommand("worker").cloned().unwrap_or_default();
    // A changed default moves an option to the end.
    let mut options: Vec<_> = config::worker_settings(&worker).collect();
    options.sort_on(|(_, arg)| arg.get_display_order());
    for (name, arg) in options {
        settings.push(Setting {
            key: format!("worker.{name}"),
            value: default_values(arg),
            origin: origin(config::is_in_file(&["worker", &name])),
            description: arg.get_help().map(ToString::to_string).unwrap_or_default(),
        });
    }
    for (name, slots) in config::limits() {
        let (key, value) = (format!("limit.{name}"), slots.to_string());
        settings.push(Setting { key, value, origin: "file", description: ABOUT_LIMIT.into() });
    }
    for Kind { name, command, retry, uses, usage_limit, format, is_shipped } in config::kinds() {
        let values = [
            Some(command.join(" ")),
            retry.as_ref().map(|words| words.join(" ")),
            format.map(|agent| agent.name.into()),
            (!uses.is_empty()).then(|| uses.join(" ")),
            usage_limit.clone(),
        ];
        for ((key, description), value) in KIND_KEYS.into_iter().zip(values) {
            settings.extend(value.map(|value| Setting {
                key: format!("kind.{name}.{key}"),
                value,
                origin: origin(!is_shipped),
                description: description.into(),
            }));
        }
    }
    Ok(settings)
}

fn default_values(arg: &Arg) -> String {
    let defaults = arg.get_default_values().iter().map(|value| value.to_string_lossy());
    defaults.collect::<Vec<_>>().join(", ")
}

fn definitions() -> Vec<Definition> {
    let variables = VARIABLES.iter().map(|variable| Definition {
        key: variable.keys.join("."),
        flag: variable.flag.unwrap_or_default().into(),
        variable: variable.name,
        default: variable.default.into(),
        description: variable.description.into(),
    });
    // The running command has the defaults of the user's file.
    let worker = Worker::augment_args(Command::new("worker"));
    let options = config::worker_settings(&worker).map(|(name, arg)| of_option(&name, arg));
    let plain = |key, description: &str| Definition {
        key,
        description: description.into(),
        ..Definition::default()
    };
    let of_kinds =
        KIND_KEYS.map(|(key, description)| plain(format!("kind.NAME.{key}"), description));
    let others = WITHOUT_KEY.map(|[variable, flag, default, description]| Definition {
        flag: flag.into(),
        variable,
        default: default.into(),
        ..plain(String::new(), description)
    });
    let limit = plain("limit.NAME".into(), ABOUT_LIMIT);
    variables.chain(options).chain([limit]).chain(of_kinds).chain(others).collect()
}

/// A default that clap does not know stands in the help, as `[default: CPUs]`.
fn of_option(name: &str, arg: &Arg) -> Definition {
    let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
    let long_help = arg.get_long_help().map_or_else(|| help.clone(), ToString::to_string);
    let described = long_help.split_once("[default: ").and_then(|(_, rest)| rest.split_once(']'));
    let mut description = help.split(" [default: ").next().unwrap_or_default().to_owned();
    let choices = arg.get_possible_values();
    if !choices.is_empty() {
        let names: Vec<&str> = choices.iter().map(|choice| choice.get_name()).collect();
        description += &format!(": {}", names.join(" or "));
    }
    let value = arg.get_value_names().and_then(<[_]>::first).map(ToString::to_string);
    Definition {
        key: format!("worker.{name}"),
        flag: format!("--{} {}", arg.get_long().unwrap_or_default(), value.unwrap_or_default()),
        variable: "",
        default: described.map_or_else(|| default_values(arg), |(default, _)| default.into()),
        description,
    }
}
