//! The completion contract of a task.

use leasehold::Spec;
use leasehold::internal::domain::contract::{Contract, ExpectedFile, ExpectedJson};
use leasehold::internal::domain::notation::{abridged, seconds};
use leasehold::internal::domain::spec::{Seconds, Words};
use serde_json::Value;

use super::isolation::IsolationOptions;
use super::shell::ShellOption;
use super::task_args;
use crate::cli::output::failure::Failure;

#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Completion contract: what a task must do besides exiting with 0")]
pub(crate) struct ContractOptions {
    /// A file that the task must create or change. Can be repeated
    ///
    /// A relative path starts at --cwd. The file must be a regular file, or a symbolic link to one. The contract is
    /// checked when the last process of the task has ended. If a part of it is not met, the task fails with
    /// run.failed.contract_unmet, and the reason names that part.
    #[arg(long = "expect-file", value_name = "PATH")]
    files: Vec<String>,
    /// Like --expect-file, but the file must not be empty. Can be repeated
    #[arg(long = "expect-filled", value_name = "PATH")]
    filled: Vec<String>,
    /// Accept files that existed before and did not change
    #[arg(long = "expect-old")]
    old_files: bool,
    /// A file that must hold one JSON document of at most 1 MiB, or stdout for the standard output of the task
    ///
    /// The standard output must then contain nothing else.
    #[arg(long = "expect-json", value_name = "PATH|stdout")]
    document: Option<String>,
    /// The JSON Schema that the document must match: the text itself, or @FILE
    ///
    /// All keywords of draft 2020-12 work except unevaluated... and $dynamic... . References must stay within the
    /// schema, and patterns cannot use look-around.
    #[arg(long, value_name = "JSON|@FILE", requires = "document")]
    schema: Option<String>,
    /// A command that must succeed after the task
    ///
    /// Give a command line, or a JSON array of the program and its arguments. With `submit` or a shared store,
    /// --allow-command must allow the program. It runs in the task's directory and environment, without input.
    /// Processes that it leaves behind are killed.
    #[arg(long, value_name = "CMD")]
    check: Option<String>,
    /// How long the check may take [default: 60s]
    #[arg(long, value_name = "DURATION", value_parser = seconds, requires = "check")]
    check_timeout: Option<f64>,
    #[command(flatten)]
    isolation: IsolationOptions,
    /// Fail the task if other processes of it are left when its first process exits
    ///
    /// They are killed in any case, and `show` and `history` report how many there were. This needs a worker with
    /// guardians.
    #[arg(long = "expect-no-leftovers")]
    no_leftovers: bool,
}

impl ContractOptions {
    pub(crate) fn add_to(&self, spec: &mut Spec, shell: &ShellOption) -> Result<(), Failure> {
        let file = |not_empty| move |path: &String| ExpectedFile { path: path.clone(), not_empty };
        let files = self.files.iter().map(file(false)).chain(self.filled.iter().map(file(true)));
        let contract = Contract {
            files: files.collect(),
            json: self.json()?,
            check: None,
            no_leftovers: self.no_leftovers,
            old_files: self.old_files,
        };
        spec.check = self.check.as_ref().map(|text| check_command(text, shell)).transpose()?;
        spec.check_timeout = self.check_timeout.map(Seconds);
        self.isolation.add_to(spec);
        let demands_nothing = Contract { old_files: self.old_files, ..Contract::default() };
        if self.old_files && contract == demands_nothing && spec.check.is_none() {
            return Err(Failure::WrongWord(
                "--expect-old requires --expect-file, --expect-filled or --expect-json".into(),
            ));
        }
        spec.contract = (contract != Contract::default()).then_some(contract);
        Ok(())
    }

    fn json(&self) -> Result<Option<ExpectedJson>, Failure> {
        let Some(source) = &self.document else { return Ok(None) };
        let path = (source != "stdout").then(|| source.clone());
        let schema = match &self.schema {
            Some(source) => task_args::json_of("--schema", source)?,
            None => Value::Bool(true),
        };
        Ok(Some(ExpectedJson { path, schema }))
    }
}

/// Reads the value of `--check`.
pub(crate) fn check_command(text: &String, shell: &ShellOption) -> Result<Words, Failure> {
    let argv = match serde_json::from_str(text) {
        Ok(argv) => argv,
        // `[ -s out ]` and `[[ -s out ]]` are command lines.
        Err(error) if text.starts_with('[') && !text.trim_start_matches('[').starts_with(' ') => {
            let error = abridged(&error.to_string());
            return Err(Failure::Refused(format!(
                "--check is not a JSON array of strings ({error}): write --check '[\"test\", \"-s\", \"out\"]'"
            )));
        }
        Err(_) => shell.command_line(std::slice::from_ref(text))?,
    };
    Ok(Words::Many(argv))
}
