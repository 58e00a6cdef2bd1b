//! Carries a background worker's options and variables over a restart.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::Command;
use clap::parser::ValueSource;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::gpus::VISIBLE_DEVICES;
use leasehold::internal::domain::secret::masked;
use rustix::process::Pid;

use super::args::store::StoreOption;
use super::args::web::PUBLIC_URL;
use super::config;
use super::control::variable_of;
use super::input::arguments;
use super::output::failure::Failure;
use super::output::usage;

/// The settings of a worker that are variables.
pub(crate) const VARIABLES: [&str; 11] = [
    "LEASEHOLD_ALLOW_COMMANDS",
    "LIONAGI_SCHEDULER_COMMAND_ALLOWLIST",
    "LEASEHOLD_ACCEPT_KINDS",
    "LEASEHOLD_NOTIFY",
    "LEASEHOLD_NOTIFY_SECRET",
    "LEASEHOLD_NOTIFY_TOKEN",
    "LEASEHOLD_LOCK_DIR",
    "LEASEHOLD_GPUS",
    "LEASEHOLD_IGNORE_GPU_PROCESSES",
    "LEASEHOLD_PUBLIC_URL",
    "LEASEHOLD_REPOSITORIES",
];

/// The options on a worker's command line, by their long names. Each is spelled `--NAME=VALUE`, however it was typed.
pub(crate) struct GivenOptions(BTreeMap<String, Vec<String>>);

impl GivenOptions {
    /// Reads the arguments of `leasehold worker`. `command` is the whole program.
    pub(crate) fn read(command: &Command, mut words: Vec<String>) -> Result<GivenOptions, Failure> {
        words.insert(0, "worker".into());
        let matches = arguments::parse(command, &words)
            .map_err(|error| Failure::WrongWord(usage::explain(&error, &words, command)))?;
        let matches = matches.subcommand_matches("worker").unwrap_or(&matches);
        let mut options = BTreeMap::new();
        for arg in command.find_subcommand("worker").into_iter().flat_map(Command::get_arguments) {
            let id = arg.get_id().as_str();
            let is_given = matches.value_source(id) == Some(ValueSource::CommandLine);
            let Some(long) = arg.get_long().filter(|_| is_given) else { continue };
            let words = if !arg.get_action().takes_values() {
                vec![format!("--{long}")]
            } else if let Ok(Some(path)) = matches.try_get_one::<PathBuf>(id)
                && matches.get_raw(id).is_some_and(|values| values.len() == 1)
                && let Some(path) = std::path::absolute(path)?.to_str()
            {
                // The next restart may be in another directory.
                vec![format!("--{long}={path}")]
            } else {
                let values = matches.get_raw(id).into_iter().flatten();
                values.map(|value| format!("--{long}={}", value.display())).collect()
            };
            options.insert(long.to_owned(), words);
        }
        Ok(GivenOptions(options))
    }

    /// The state directory does not count, since it only says which worker is meant.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.keys().all(|name| name == "state-dir")
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    pub(crate) fn words(&self) -> Vec<String> {
        self.0.values().flatten().cloned().collect()
    }

    /// The names of the options of `old` that these lack.
    pub(crate) fn dropped(&self, old: &GivenOptions) -> Vec<String> {
        let names = old.0.keys().filter(|name| !self.has(name) && *name != "state-dir");
        names.map(|name| format!("--{name}")).collect()
    }

    /// These options, and the others of `old`.
    pub(crate) fn over(&self, old: &GivenOptions) -> GivenOptions {
        GivenOptions(old.0.clone().into_iter().chain(self.0.clone()).collect())
    }

    /// Lines that say what became of the options and the variables of the old worker.
    pub(crate) fn notes(&self, old: &GivenOptions, variables: &[(&str, String)]) -> Vec<String> {
        let (mut kept, mut replaced, own) = (Vec::new(), Vec::new(), self.words());
        for (name, words) in &old.0 {
            // The path of a webhook is its password.
            let shown = |word: &String| match name.as_str() {
                "notify" => "--notify".into(),
                _ => quoted(&masked(word)),
            };
            let list = if self.has(name) { &mut replaced } else { &mut kept };
            list.extend(words.iter().filter(|word| !own.contains(word)).map(shown));
        }
        kept.extend(variables.iter().map(|(name, _)| format!("${name}")));
        let lists = [("replaced", replaced, ""), ("kept", kept, "; --reset starts afresh")];
        let lists = lists.into_iter().filter(|(_, words, _)| !words.is_empty());
        lists.map(|(verb, words, hint)| format!("{verb} {}{hint}", words.join(" "))).collect()
    }
}

/// The settings in a worker's environment that neither this shell nor the configuration file has.
pub(crate) fn variables(worker: Pid, store: &StoreOption) -> Vec<(&'static str, String)> {
    let file = store.config().is_none().then_some(config::VARIABLE);
    let names = VARIABLES.into_iter().chain([VISIBLE_DEVICES]).chain(file);
    names
        // An empty value clears a setting, but losing the public URL would lock out every browser behind the proxy.
        .filter(|name| *name == PUBLIC_URL || std::env::var_os(name).is_none())
        .filter(|name| config::variable(name).is_none())
        .filter_map(|name| variable_of(worker, name))
        .filter(|(name, value)| *name != config::VARIABLE || Path::new(value).exists())
        .collect()
}
