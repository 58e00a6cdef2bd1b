//! The kinds that run coding agents, and the checks of their tasks in every interface.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use leasehold::NewTask;
use leasehold::internal::agents::{AGENTS, Agent, MAX_PROMPT_ARGUMENT};
use leasehold::internal::domain::agent_options::Access;
use leasehold::internal::domain::json::Value;
use leasehold::internal::domain::kinds::{ACTION_KINDS, COMMAND};
use leasehold::internal::domain::nearest::hint;
use leasehold::internal::launch::{AttemptWords, placeholders};
use leasehold::internal::preview;
use leasehold::internal::process::check_program;
use leasehold::internal::{broken_sandbox, isolation_problem};
use leasehold::types::Network;

use crate::cli::config::project::{NAME, ProjectFile};
use crate::cli::config::{self, Kind};
use crate::cli::output::failure;
use crate::cli::output::once::Said;

/// `todo` submits tasks and then starts a worker, and one warning about the sandbox is enough.
static HAS_WARNED_OF_SANDBOX: AtomicBool = AtomicBool::new(false);

/// Ends each error about an agent that is not known.
pub(crate) const OTHER_AGENTS: &str = "any other coding agent runs as a command: `leasehold add --merge --check CMD -- PROGRAM PROMPT`";

pub(crate) fn all() -> impl Iterator<Item = (&'static Kind, &'static Agent)> + Clone {
    config::kinds().iter().filter_map(|kind| Some((kind, kind.format?)))
}

pub(crate) fn find(name: &str) -> Option<(&'static Kind, &'static Agent)> {
    all().find(|(kind, _)| kind.name == name)
}

/// The error for a name that [`find`] does not know.
pub(crate) fn unknown(name: &str) -> String {
    let known = all().map(|(kind, _)| kind.name.as_str());
    // A similar name may be another product, as cline is to claude, so a guess does not replace the advice.
    format!("there is no agent {name:?} ({}); {OTHER_AGENTS}", hint(name, known))
}

pub(crate) fn access(text: &str) -> Result<Access, &'static str> {
    Access::parse(&text.to_lowercase()).ok_or("give read, edit or full")
}

/// Rejects a task that lacks an argument of its kind, or has agent options that the kind cannot follow.
pub(crate) fn check(task: &NewTask) -> Result<(), String> {
    let name = &task.app.action_kind;
    if let Some(kind) = config::kinds().iter().find(|kind| kind.name == *name && !kind.is_shipped) {
        let mut values = AttemptWords::default().values();
        values.extend(task.app.args.clone());
        let missing = placeholders(&kind.command).into_iter().find(|key| !values.contains_key(key));
        if let Some(key) = missing {
            return Err(format!("the kind {name} needs the argument {key}"));
        }
    }
    let Some(options) = &task.settings.agent else { return Ok(()) };
    let is_other_kind = name == COMMAND
        || ACTION_KINDS.contains(&name.as_str())
        || config::kinds().iter().any(|kind| kind.name == *name);
    let (kind, agent) = match find(name) {
        Some(found) => found,
        None if is_other_kind => return Err(format!("the kind {name} is not a coding agent")),
        None => return Err(unknown(name)),
    };
    let prompt = task.app.args.get("prompt").and_then(Value::as_str).unwrap_or_default();
    if prompt.trim().is_empty() {
        return Err("the prompt is empty".into());
    }
    if prompt.contains('\0') {
        return Err("the prompt contains the character U+0000".into());
    }
    if prompt.len() > MAX_PROMPT_ARGUMENT && task.stdin.is_some() {
        return Err(
            "a prompt of this length goes to standard input, so the task cannot have another input"
                .into(),
        );
    }
    let refusal = agent.refusal(&kind.command, options);
    refusal.or_else(|| agent.access_refusal(&kind.command, &task.settings)).map_or(Ok(()), Err)
}

/// Warns of what would limit an agent here, or what it could reach. This blocks for some milliseconds.
pub(crate) fn warnings(task: &NewTask) -> Vec<String> {
    let access = access_caveat(task).map(|caveat| format!("warning: {caveat}"));
    obstacles(task).into_iter().chain(access).collect()
}

/// Prints those warnings. What the user's own settings allow is said only once.
pub(crate) fn warn(task: &NewTask, said: &Said) {
    obstacles(task).iter().for_each(|warning| failure::say(warning));
    access_caveat(task).iter().for_each(|caveat| said.warn_once(caveat));
}

fn obstacles(task: &NewTask) -> Vec<String> {
    let level = task.settings.options.isolate.filter(|_| task.settings.permitted);
    let isolation = level
        .and_then(isolation_problem)
        .map(|why| format!("warning: the task will wait, since {why}"));
    sandbox_warning(task).into_iter().chain(isolation).collect()
}

fn access_caveat(task: &NewTask) -> Option<String> {
    find(&task.app.action_kind)?.1.access_warning(&task.settings)
}

/// The same for a client of the server, with the doubts about its check.
pub(crate) fn client_warnings(task: &NewTask) -> Vec<String> {
    let settings = &task.settings;
    let may_edit = settings.access() >= Some(Access::Edit)
        || settings.agent.is_none() && settings.worktree.is_some();
    let is_unchecked = may_edit && settings.contract.is_none();
    let file = settings
        .cwd
        .as_ref()
        .filter(|_| is_unchecked)
        .and_then(|cwd| ProjectFile::locate(cwd.as_ref()));
    let unused = file
        .map(|_| format!("{NAME} does not apply to clients, so this task has no check: give one"));
    warnings(task).into_iter().chain(preview::warnings(settings)).chain(unused).collect()
}

/// Describes each installed agent whose sandbox would fail every command of a worker started from this shell.
pub(crate) fn broken_sandboxes() -> Vec<String> {
    if HAS_WARNED_OF_SANDBOX.load(Ordering::Relaxed) {
        return Vec::new();
    }
    let path = std::env::var_os("PATH");
    let is_installed =
        |name: &str| check_program(name.as_ref(), path.as_deref(), Path::new("/")).is_ok();
    let installed = AGENTS.iter().filter(|agent| is_installed(agent.name));
    let broken = installed.filter_map(|agent| broken_sandbox(agent));
    broken.map(|(what, remedy)| format!("{what}, so its commands fail; {remedy}")).collect()
}

/// Warns if the task relies on a sandbox that this machine lacks.
fn sandbox_warning(task: &NewTask) -> Option<String> {
    let settings = &task.settings;
    settings.agent.as_ref()?.access.filter(|access| *access != Access::Full)?;
    let path = settings.env.get("PATH").or(settings.shell.get("PATH")).map(Into::into);
    let path = path.or_else(|| std::env::var_os("PATH"));
    let (what, advice) = find(&task.app.action_kind)?.1.sandbox_problem(path.as_deref())?;
    HAS_WARNED_OF_SANDBOX.store(true, Ordering::Relaxed);
    let network = match settings.network() {
        Network::Off => "",
        _ => ", and --network limits no hosts and exposes the queue's API",
    };
    let place = if settings.permitted { "" } else { "on this machine, " };
    Some(format!("{place}{what}, so its commands may be denied or fail{network}; {advice}"))
}
