//! The steps that `init` has only on a box.

use std::path::Path;
use std::process::{Command, Stdio};

use leasehold::internal::agents::AGENTS;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::os::{own_cgroups, program_of};
use leasehold::internal::process::check_program;
use leasehold::internal::{included_files, missing_login};

use super::plan::Plan;
use crate::cli::args::environment::caller;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::control::shortened;
use crate::cli::link::forwarded::{Forwarded, forwarded};
use crate::cli::logind::logout_of;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::place::Place;
use crate::cli::remote::queueing::install_packages;
use crate::view::harmless::harmless;

pub(super) fn prepare(
    this: &Forwarded,
    store: &StoreOption,
    state: &StateOption,
) -> Result<(), Failure> {
    let host = &this.laptop.host;
    out::print(&format!("its checkout is {}\n", harmless(&shortened(&this.root))))?;
    if let [first, others @ ..] = &included_files(&this.root)?[..] {
        let more =
            if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
        let first = harmless(&first.to_string_lossy());
        out::print(&format!("copied {first}{more}, which .worktreeinclude names\n"))?;
    }
    check_agents(host)?;
    start_worker(store, state)
}

fn check_agents(host: &str) -> Result<(), Failure> {
    let (variables, path) = (caller(), std::env::var_os("PATH"));
    let is_installed =
        |name: &str| check_program(name.as_ref(), path.as_deref(), "/".as_ref()).is_ok();
    let agents = Vec::from_iter(AGENTS.iter().filter(|agent| is_installed(agent.name)));
    if agents.is_empty() {
        failure::warn(&format!(
            "{host} has no coding agent in the PATH of its login shell; install one there to queue prompts"
        ));
    }
    for agent in agents {
        let title = agent.title;
        match missing_login(agent, &variables) {
            Some(how) => failure::warn(&format!(
                "found no login of {title} on {host}; unless it uses another provider, run `ssh {}` and {how}",
                quoted(host)
            )),
            None => out::print(&format!("{title} has a login or a key\n"))?,
        }
        if let Some((what, advice)) = agent.sandbox_problem(path.as_deref()) {
            failure::warn(&format!("on {host}, {what}; {advice}"));
        }
    }
    Ok(())
}

/// Starts a worker that outlives this login, or moves a running one to a program that was just installed.
fn start_worker(store: &StoreOption, state: &StateOption) -> Result<(), Failure> {
    let program = std::env::current_exe()?;
    let run = |verb: &[&str]| {
        let mut command = Command::new(&program);
        command
            .args(verb)
            .env_clear()
            .envs(caller())
            .envs(store.environment()?)
            .stdin(Stdio::null());
        if state.is_given() {
            command.arg("--state-dir").arg(state.directory()?);
        }
        Ok::<_, Failure>(command.status()?.success())
    };
    let is_started = match Place::of(&store.url_for_writing()?, state)?.worker()? {
        // A program that was replaced has the suffix " (deleted)".
        Some(worker) if program_of(worker.as_raw_pid()).is_some_and(|old| old != program) => {
            run(&["restart"])?
        }
        Some(_) => return out::print("a worker is already running\n"),
        None => {
            logout_of(&own_cgroups()).is_some() && run(&["service", "install"])? || run(&["start"])?
        }
    };
    is_started.then_some(()).ok_or(Failure::Refused("no worker was started".into()))
}

/// Installs the packages in the checkout too, for tasks without a worktree.
pub(super) fn set_up(plan: &Plan, directory: &Path) -> Result<(), Failure> {
    if let Some((this, setup)) = forwarded().zip(plan.commands()?.0) {
        install_packages(this, &setup, directory);
    }
    Ok(())
}
