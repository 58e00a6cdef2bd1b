//! Counts the tasks of each checkout.
//!
//! The relay needs the numbers, but only the login shell and the command line say which store has them. So it runs this program
//! with both, and with a variable that makes it print the numbers instead of running the command.

use std::collections::BTreeMap;
use std::io;
use std::process::{Command, Stdio};

use leasehold::internal::environment::Variables;
use leasehold::internal::used_directories;
use leasehold::{Config, Queue};
use serde::{Deserialize, Serialize};

use super::checkouts;
use crate::cli::args::store::StoreOption;
use crate::cli::output::failure::Failure;
use crate::cli::output::out;

const VARIABLE: &str = "_LEASEHOLD_SURVEY";

/// Which tasks are counted.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Extent {
    Unfinished,
    All,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Usage {
    pub tasks: usize,
    pub unfinished: usize,
    /// The unfinished tasks that run in the checkout itself.
    pub in_place: usize,
    /// When the last task ended, in Unix seconds.
    pub last_ended_at: Option<f64>,
}

/// By the names of the checkouts that have tasks.
pub(crate) type Survey = BTreeMap<String, Usage>;

pub(crate) async fn of(queue: &Queue, extent: Extent) -> Result<Survey, Failure> {
    let mut survey = Survey::new();
    for found in used_directories(queue, extent == Extent::All).await? {
        let Some(name) = checkouts::containing(found.directory.as_ref())? else { continue };
        let usage = survey.entry(name).or_default();
        usage.tasks += found.tasks;
        usage.unfinished += found.unfinished;
        usage.in_place += found.in_place;
        if found.last_ended_at > usage.last_ended_at {
            usage.last_ended_at = found.last_ended_at;
        }
    }
    Ok(survey)
}

/// Surveys the store that a command with these arguments and variables would use.
pub(super) fn run(
    extent: Extent,
    arguments: &[String],
    variables: &Variables,
) -> io::Result<Survey> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(arguments).env_clear().envs(variables).stdin(Stdio::null());
    let output = command.env(VARIABLE, serde_json::to_string(&extent)?).output()?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        return Err(io::Error::other(errors.trim().trim_start_matches("leasehold: ")));
    }
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// Present if [`run`] has started this process.
pub(crate) fn requested() -> Option<Extent> {
    serde_json::from_str(&std::env::var(VARIABLE).ok()?).ok()
}

pub(crate) async fn answer(store: &StoreOption, extent: Extent) -> Result<(), Failure> {
    let survey = match store.read_if_there(Config::default(), None)? {
        Some(queue) => of(&queue, extent).await?,
        None => Survey::new(),
    };
    out::print(&serde_json::to_string(&survey)?)
}
