//! Which commands are allowed, which custom kinds of tasks are accepted, and which programs run them.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use leasehold::internal::domain::allow::AllowList;
use leasehold::internal::domain::json::{self, Value};
use leasehold::internal::domain::kinds::name_problem;
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::paths::is_path;
use leasehold::internal::launch::Adapters;

use super::store::names_in;
use crate::cli::config::{self, Kind};
use crate::cli::input::paths::expand_text;
use crate::cli::output::failure::{self, Failure};

const VARIABLE: &str = "LEASEHOLD_ACCEPT_KINDS";
/// The variables that allow commands, too. The second one is lionagi's.
const ALLOW_VARIABLES: [&str; 2] =
    ["LEASEHOLD_ALLOW_COMMANDS", "LIONAGI_SCHEDULER_COMMAND_ALLOWLIST"];

#[derive(Debug, Default, clap::Args)]
pub(crate) struct AllowOption {
    /// Allow a command by name, path or directory
    ///
    /// A name allows that program on PATH. An absolute path allows a program, or all programs below a directory, for tasks that
    /// name them by path; links are resolved first. Can be repeated, and commas separate several entries. Those in
    /// LEASEHOLD_ALLOW_COMMANDS and LIONAGI_SCHEDULER_COMMAND_ALLOWLIST are allowed, too. By default no command is allowed, and the
    /// kind command is off.
    #[arg(long, value_name = "NAME")]
    allow_command: Vec<String>,
}

impl AllowOption {
    /// Prints the warnings that a worker in the background cannot show.
    pub(crate) fn warn(&self) -> Result<(), Failure> {
        self.list().map(drop)
    }

    /// Explains `--allow-command ./x -- ./x` in one line, instead of a warning and a refusal.
    pub(crate) fn refuse_relative(&self, program: &str) -> Result<(), Failure> {
        match expanded(program) {
            Err(why) if self.allow_command.iter().any(|entry| entry == program) => {
                Err(Failure::Refused(format!(
                    "--allow-command {program:?} is not a program name, and {why}"
                )))
            }
            _ => Ok(()),
        }
    }

    /// Merges all lists.
    pub(crate) fn list(&self) -> Result<AllowList, Failure> {
        let mut lists = vec![("--allow-command", self.allow_command.join(","))];
        for name in ALLOW_VARIABLES {
            let source = if std::env::var_os(name).is_some_and(|list| !list.is_empty()) {
                name
            } else {
                "worker.allow"
            };
            lists.extend(names_in(name)?.map(|list| (source, list)));
        }
        let mut entries = Vec::new();
        for (source, list) in lists {
            for entry in AllowList::parse(&list).names() {
                match expanded(entry) {
                    Ok(entry) => entries.push(entry),
                    // Ignoring it allows less, and need not keep the worker from starting.
                    Err(why) => warn_once(format!("warning: {source}: ignoring {entry:?}: {why}")),
                }
            }
        }
        Ok(AllowList::of(entries.iter().map(String::as_str)))
    }
}

/// An entry of the allow-list, with the home directory expanded.
fn expanded(entry: &str) -> Result<String, String> {
    let entry = expand_text(entry)?;
    let is_relative = is_path(&entry) && !entry.starts_with('/') || [".", ".."].contains(&&*entry);
    if !is_relative {
        return Ok(entry);
    }
    let here = std::path::absolute(&entry).ok().filter(|path| path.exists());
    let example = here.map_or(String::new(), |path| format!(", such as {}", path.display()));
    Err(format!("a relative path allows nothing; give an absolute one{example}"))
}

/// A command may read its list several times.
fn warn_once(warning: String) {
    static SAID: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let mut said = SAID.lock().unwrap_or_else(PoisonError::into_inner);
    if !said.contains(&warning) {
        failure::say(&warning);
        said.insert(warning);
    }
}

#[derive(Debug, clap::Args)]
pub(crate) struct AdapterOption {
    /// Run tasks of a custom kind with a program. Can be repeated, once for each kind
    ///
    /// The program gets the task's arguments as a JSON object on its standard input. KIND:=JSON also gives the program
    /// a command line, as in thumbnail:=["convert","-"].
    #[arg(long, value_name = "KIND=PROGRAM|KIND:=JSON")]
    adapter: Vec<String>,
}

impl AdapterOption {
    /// `allows` tells whether tasks may run a program of a kind that comes with this one.
    pub(crate) fn read(&self, allows: impl Fn(&str) -> bool) -> Result<Adapters, Failure> {
        let mut adapters = Adapters::default();
        let is_replaced = |kind: &Kind| {
            self.adapter.iter().any(|word| word.split([':', '=']).next() == Some(&kind.name))
        };
        for kind in config::kinds() {
            if kind.is_shipped && (is_replaced(kind) || !allows(&kind.command[0])) {
                continue;
            }
            let name = &kind.name;
            let refused = |error| Failure::Refused(format!("[kind.{name}]: {error}"));
            adapters.template(name, kind.command.clone()).map_err(refused)?;
            if let Some(agent) = kind.format {
                adapters.format(name, agent.name).map_err(refused)?;
            }
            if let Some(retry) = kind.retry.clone() {
                adapters.retry(name, retry).map_err(refused)?;
            }
            if let Some(pattern) = &kind.usage_limit {
                adapters.usage_limit(name, pattern).map_err(refused)?;
            }
        }
        for word in &self.adapter {
            let refused = |problem: &str| {
                Failure::Refused(format!("--adapter {:?}: {problem}", excerpt(word)))
            };
            let (kind, mut argv) = parsed(word).map_err(|problem| refused(&problem))?;
            if let Some(program) = argv.first_mut() {
                *program = expand_text(program).map_err(|problem| refused(&problem))?;
            }
            adapters.program(&kind, argv).map_err(|error| refused(&error.to_string()))?;
        }
        Ok(adapters)
    }
}

fn parsed(word: &str) -> Result<(String, Vec<String>), String> {
    let form = "give KIND=PROGRAM, or KIND:=[\"PROGRAM\",\"ARGUMENT\"]";
    let (kind, program) = word.split_once('=').ok_or(form)?;
    let Some(kind) = kind.strip_suffix(':') else {
        return Ok((kind.to_owned(), vec![program.to_owned()]));
    };
    let words = match json::parse(program) {
        Ok(Value::Array(words)) => words,
        Ok(_) => return Err(form.into()),
        Err(error) => return Err(format!("{form} ({error})")),
    };
    let words = words.iter().map(|word| word.as_str().map(str::to_owned));
    Ok((kind.to_owned(), words.collect::<Option<_>>().ok_or(form)?))
}

#[derive(Debug, clap::Args)]
pub(crate) struct KindOption {
    /// Accept a custom kind, for which a worker has an adapter. Can be repeated, or take a comma list
    ///
    /// The kinds in LEASEHOLD_ACCEPT_KINDS, separated by commas, are accepted as well.
    #[arg(long, value_name = "KIND")]
    accept_kind: Vec<String>,
}

impl KindOption {
    pub(crate) fn read(&self) -> Result<BTreeSet<String>, Failure> {
        Ok(&config::kind_names() | &self.accepted()?)
    }

    /// The kinds that the flag and the variable name.
    pub(crate) fn accepted(&self) -> Result<BTreeSet<String>, Failure> {
        let mut kinds = BTreeSet::new();
        let from_environment = names_in(VARIABLE)?;
        let lists = self.accept_kind.iter().map(|list| ("--accept-kind", list));
        let lists = lists.chain(from_environment.iter().map(|list| (VARIABLE, list)));
        for (source, list) in lists {
            for kind in list.split(',').map(str::trim).filter(|kind| !kind.is_empty()) {
                if let Some(problem) = name_problem(kind) {
                    return Err(Failure::Refused(format!(
                        "{source}: the kind {:?}: {problem}",
                        excerpt(kind)
                    )));
                }
                kinds.insert(kind.to_owned());
            }
        }
        Ok(kinds)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_adapter_is_a_program_or_words() {
        assert_eq!(parsed("a=/bin/x"), Ok(("a".into(), vec!["/bin/x".into()])));
        assert_eq!(parsed(r#"a:=["x","y=z"]"#), Ok(("a".into(), vec!["x".into(), "y=z".into()])));
        for word in ["a", "a:={}", "a:=[1]", "a:=x"] {
            assert!(parsed(word).unwrap_err().starts_with("give KIND=PROGRAM"), "{word}");
        }
        for adapters in [&["agent=x"][..], &["a="], &["a:=[]"], &["a=x", "a=y"], &["A=x"]] {
            let adapter = adapters.iter().map(|word| (*word).to_owned()).collect();
            assert!(AdapterOption { adapter }.read(|_| true).is_err(), "{adapters:?}");
        }
    }
}
