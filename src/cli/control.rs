//! Starts, inspects and stops the process of the background worker.

use std::env;
use std::ffi::OsStr;
use std::io::Read;
use std::path::Path;
use std::process::{Command, Stdio};

use leasehold::internal::environment::Variables;
use leasehold::internal::os::{Environment, arguments_of, first_child_of};
use leasehold::internal::process::libpq;
use rustix::process::{Pid, Signal, kill_process};

use super::place::{LOOK_EVERY, Place, READY};
use super::supervisor::{BACKGROUND, SUPERVISED, WAITING};
use crate::cli::args::environment::caller;
use crate::cli::args::store::{StoreOption, home};
use crate::cli::args::web::ADDRESS;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;

/// Ends the worker, if one runs, and leaves its tasks to the next one. Returns the options of the worker.
pub(crate) fn hand_over(place: &Place) -> Result<Option<Vec<String>>, Failure> {
    let Some(pid) = place.worker()? else { return Ok(None) };
    let options = options_of(pid)?;
    detach(place, pid)?;
    Ok(Some(options))
}

/// Ends a worker, and leaves its tasks to the next one.
pub(crate) fn detach(place: &Place, worker: Pid) -> Result<(), Failure> {
    if place.worker()? == Some(worker) {
        kill_process(worker, Signal::USR1)?;
    }
    wait_for_end(place, worker, None)
}

/// Waits until a worker is gone. Repeats the signal, if there is one.
pub(crate) fn wait_for_end(
    place: &Place,
    worker: Pid,
    repeated: Option<Signal>,
) -> Result<(), Failure> {
    let mut looks = 0;
    while place.worker()? == Some(worker) {
        if let Some(signal) = repeated.filter(|_| looks % 10 == 0) {
            kill_process(worker, signal)?;
        }
        looks += 1;
        std::thread::sleep(LOOK_EVERY);
    }
    Ok(())
}

/// The options for a worker on this command line, behind its verb. The store and the configuration file are left out:
/// everybody can see a command line, so they go into the environment.
pub(crate) fn worker_options(verb: &str) -> Vec<String> {
    let mut options = without(after(env::args(), verb), &["--store", "--config", "--remote"]);
    options.retain(|word| word != "--local");
    options
}

/// The options that a worker was started with, by `leasehold worker` or `leasehold serve`.
pub(crate) fn options_of(worker: Pid) -> Result<Vec<String>, Failure> {
    let words = words_of(worker)?;
    if words.iter().any(|word| word == "worker") {
        return Ok(after(words.into_iter(), "worker"));
    }
    let mut options = after(words.into_iter(), "serve");
    if !options.iter().any(|option| option.starts_with("--listen")) {
        options.push(format!("--listen={ADDRESS}"));
    }
    Ok(options)
}

/// A variable that a worker was started with, and its value.
pub(crate) fn variable_of(worker: Pid, name: &str) -> Option<(&str, String)> {
    Some((name, variables_of(worker).get(OsStr::new(name))?.to_string_lossy().into_owned()))
}

/// Empty if they cannot be read.
pub(crate) fn variables_of(worker: Pid) -> Variables {
    let environment = Environment::of(worker.as_raw_pid()).unwrap_or_default();
    environment.variables().map(|(name, value)| (name.into(), value.into())).collect()
}

/// Whether systemd has started this worker.
pub(crate) fn is_of_systemd(worker: Pid) -> Result<bool, Failure> {
    let is_told = Environment::of(worker.as_raw_pid())?.get("NOTIFY_SOCKET").is_some();
    Ok(is_told && !words_of(worker)?.iter().any(|word| word == BACKGROUND || word == SUPERVISED))
}

/// The worker behind the process that takes the orders. Nothing while a supervisor has none.
pub(crate) fn worker_of(process: Pid) -> Result<Option<i32>, Failure> {
    let pid = process.as_raw_nonzero().get();
    if !words_of(process)?.iter().any(|word| word == BACKGROUND) {
        return Ok(Some(pid));
    }
    Ok(first_child_of(pid).unwrap_or(Some(pid)))
}

/// The command line of a process.
fn words_of(process: Pid) -> Result<Vec<String>, Failure> {
    Ok(arguments_of(process.as_raw_pid())?)
}

fn after(words: impl Iterator<Item = String>, verb: &str) -> Vec<String> {
    let options = words.skip(1).skip_while(|word| word != verb).skip(1);
    options.filter(|word| word != BACKGROUND && word != SUPERVISED).collect()
}

/// Leaves out these options with their values.
pub(crate) fn without(words: Vec<String>, options: &[&str]) -> Vec<String> {
    let mut words = words.into_iter();
    let mut left = Vec::new();
    while let Some(word) = words.next() {
        let name = word.split('=').next().unwrap_or_default();
        if !options.contains(&name) {
            left.push(word);
        } else if name == word {
            words.next();
        }
    }
    left
}

/// A new worker in the background.
pub(crate) enum Started {
    /// With the id of its process.
    Running(String),
    /// With the reason why the store is not available.
    Waiting(String),
}

impl Started {
    pub(crate) fn print(&self, place: &Place) -> Result<(), Failure> {
        let log = shortened(&place.log);
        match self {
            Started::Running(pid) => out::print(&format!(
                "a worker is running in the background (process {pid}); its log is {log}\n"
            )),
            Started::Waiting(why) => {
                failure::say(why);
                out::print(&format!(
                    "the worker starts when the store is available, unless you run `leasehold stop`; its log is {log}\n"
                ))
            }
        }
    }
}

/// Starts a worker. `variables` are those that this shell lacks.
pub(crate) fn start(
    store: &StoreOption,
    options: Vec<String>,
    variables: Vec<(&str, String)>,
) -> Result<Started, Failure> {
    let mut worker = Command::new(env::current_exe()?);
    worker.env_clear().envs(caller()).envs(variables);
    worker.arg("worker").arg(BACKGROUND).args(options);
    worker.envs(store.environment()?).envs(libpq::variables());
    let mut supervisor =
        worker.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
    let mut answer = Vec::new();
    if let Some(mut stderr) = supervisor.stderr.take() {
        stderr.read_to_end(&mut answer)?;
    }
    let answer = String::from_utf8_lossy(&answer);
    match answer.split_once(' ') {
        Some((READY, pid)) => Ok(Started::Running(pid.into())),
        Some((WAITING, why)) => Ok(Started::Waiting(why.into())),
        _ => {
            supervisor.wait()?;
            let why = answer.trim_start_matches("leasehold: ").trim_end();
            let why = if why.is_empty() { "it exited immediately" } else { why };
            Err(Failure::Refused(format!("the worker cannot start: {why}")))
        }
    }
}

/// A path as people write it.
pub(crate) fn shortened(path: &Path) -> String {
    let home = home("HOME", "").and_then(|home| path.strip_prefix(home).ok().map(Path::to_owned));
    home.map_or_else(|| path.display().to_string(), |rest| format!("~/{}", rest.display()))
}
