//! Checks that a worker can run unattended, for `start`, `service install` and `doctor`.

use clap::Command;
use leasehold::internal::agents::{AGENTS, Agent};
use leasehold::internal::os::cgroups_of;
use leasehold::internal::{Inhibitor, has_system_bus, overridden_login};
use rustix::process::{Pid, getpid};

use super::args::agent_kinds;
use super::args::environment::caller;
use super::args::worker::{REPOSITORIES, WorkerOptions};
use super::control::{options_of, variable_of, variables_of};
use super::logind::{Logout, logout_of};
use super::output::failure;

/// The result of a check: a status line if it passed, or the problem and its fix.
pub(crate) type Verdict = Result<String, (String, String)>;

pub(crate) const LOGOUT: &str = "logout";
pub(crate) const BILLING: &str = "billing";

/// Runs the checks for this worker, or for one started from this shell if `worker` is `None`.
pub(crate) fn checks(command: &Command, worker: Option<Pid>) -> Vec<(&'static str, Verdict)> {
    // A program that embeds a worker has options of its own.
    let given = worker.and_then(|pid| WorkerOptions::parse(command, options_of(pid).ok()?).ok());
    let options = given.or_else(|| WorkerOptions::parse(command, Vec::new()).ok());
    let Some(options) = options else { return Vec::new() };
    let process = worker.unwrap_or_else(getpid);
    let all = [
        ("sleep", sleep(&options)),
        (LOGOUT, has_system_bus().then(|| logout(process))),
        ("ssh-agent", ssh_agent(&options, process)),
    ];
    let bills = AGENTS.iter().map(|agent| (BILLING, billing(agent, process)));
    all.into_iter().chain(bills).filter_map(|(name, verdict)| Some((name, verdict?))).collect()
}

/// Checks both this shell and the worker, since a task inherits keys from either.
fn billing(agent: &Agent, worker: Pid) -> Option<Verdict> {
    let of_worker = || {
        let (what, todo) = overridden_login(agent, &variables_of(worker))?;
        Some((format!("in the worker, {what}"), todo))
    };
    overridden_login(agent, &caller()).or_else(of_worker).map(Err)
}

/// Describes the checks that have failed, and the sandboxes that are broken. `doctor` has its own lines for those.
pub(crate) fn problems(checks: Vec<(&str, Verdict)>) -> Vec<String> {
    let failed = checks.into_iter().filter_map(|(_, verdict)| verdict.err());
    let failed = failed.map(|(what, todo)| format!("{what}; {todo}"));
    failed.chain(agent_kinds::broken_sandboxes()).collect()
}

/// Prints the [`problems`].
pub(crate) fn warn(checks: Vec<(&str, Verdict)>) {
    problems(checks).iter().for_each(|problem| failure::warn(problem));
}

fn sleep(options: &WorkerOptions) -> Option<Verdict> {
    let inhibitor = Inhibitor::logind()?;
    if !options.keep_awake {
        return Some(Ok("keep_awake is off, so the machine may sleep while tasks are due".into()));
    }
    Some(match inhibitor.take() {
        Ok(_) => Ok("logind lets this session keep the machine awake".into()),
        Err(why) => Err((
            format!(
                "the machine may sleep while tasks are due, since logind refuses an inhibitor ({why})"
            ),
            "start the worker from a local login, or allow org.freedesktop.login1.inhibit-block-sleep in polkit; \
             if the machine never sleeps, set keep_awake = false in [worker]".into(),
        )),
    })
}

fn logout(process: Pid) -> Verdict {
    let ends = |why| format!("logging out ends the worker and its tasks, since {why}");
    match logout_of(&cgroups_of(process.as_raw_pid())) {
        None => Ok("the worker outlives a logout".into()),
        Some(Logout::KillsSession) => Err((
            ends("logind has KillUserProcesses=yes"),
            "run `leasehold service install`".into(),
        )),
        Some(Logout::StopsManager) => {
            Err((ends("lingering is off"), "run `loginctl enable-linger`".into()))
        }
    }
}

/// Only a worker that fetches over SSH is known to need the agent.
fn ssh_agent(options: &WorkerOptions, process: Pid) -> Option<Verdict> {
    let variable = |name| variable_of(process, name).map(|(_, value)| value);
    let socket = variable("SSH_AUTH_SOCK").filter(|socket| !socket.is_empty())?;
    // An agent of this machine sets its process id, or is a service with a socket in the runtime directory.
    let is_local = variable("SSH_AGENT_PID").is_some() || socket.starts_with("/run/user/");
    let mut urls = options.repositories().map(|all| all.urls()).unwrap_or_default();
    urls.extend(variable(REPOSITORIES).iter().flat_map(|list| list.split(',')).map(Into::into));
    let is_ssh = |url: &String| match url.split_once("://") {
        Some((scheme, _)) => scheme.contains("ssh"),
        None => !url.starts_with('/') && url.contains(':'),
    };
    (variable("SSH_CONNECTION").is_some() && !is_local && urls.iter().any(is_ssh)).then(|| {
        Err((
            "the worker has a forwarded SSH agent, so it may be unable to fetch its repositories after you log out".into(),
            "give this machine its own key, and run `env -u SSH_AUTH_SOCK leasehold restart`".into(),
        ))
    })
}
