//! What `init --remote` does on the box before it tries the project.

use std::io::{IsTerminal, stdin};
use std::path::Path;
use std::process::{Command, Stdio};

use leasehold::agents::AGENTS;
use leasehold::domain::describe::quoted;
use leasehold::domain::words::plural;
use leasehold::internal::{included_files, missing_login};
use leasehold::process::check_program;

use super::Init;
use crate::cli::args::environment::caller;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::control::shortened;
use crate::cli::link::forwarded::Forwarded;
use crate::cli::link::messages::Ask;
use crate::cli::logind::logout_of;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::place::Place;
use crate::cli::remote::venv::Venv;
use crate::view::harmless::harmless;

pub(super) fn prepare(
    this: &Forwarded,
    store: &StoreOption,
    init: &Init,
    subdirectory: &Path,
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
    start_worker(store, &init.state)?;
    subdirectory.ancestors().try_for_each(|directory| copy_venv(this, directory, init.install))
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
    let run = |verb: &[&str]| {
        let mut command = Command::new(std::env::current_exe()?);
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
        Some(worker) if is_replaced(worker.as_raw_pid()) => run(&["restart"])?,
        Some(_) => return out::print("a worker is already running\n"),
        None => {
            let groups = std::fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
            logout_of(&groups).is_some() && run(&["service", "install"])? || run(&["start"])?
        }
    };
    is_started.then_some(()).ok_or(Failure::Refused("no worker was started".into()))
}

fn is_replaced(worker: i32) -> bool {
    std::fs::read_link(format!("/proc/{worker}/exe")).is_ok_and(|program| !program.exists())
}

/// Gives the box a virtual environment like the laptop's. With plain pip, no file of the project says what its tests need.
fn copy_venv(this: &Forwarded, directory: &Path, may_install: bool) -> Result<(), Failure> {
    let found: Option<Venv> = this.ask(Ask::FindVenv(directory.to_string_lossy().into()))?;
    let (host, directory) = (&this.laptop.host, this.root.join(directory));
    let is_locked =
        ["uv.lock", "poetry.lock", "pdm.lock"].iter().any(|it| directory.join(it).exists());
    let Some(Venv { name, packages, has_project }) = found.filter(|_| !is_locked) else {
        return Ok(());
    };
    let run = |program: &Path, arguments: &[&str]| {
        let output = Command::new(program).args(arguments).current_dir(&directory).output();
        output.is_ok_and(|output| output.status.success())
    };
    let (venv, python) = (directory.join(&name), directory.join(&name).join("bin/python"));
    if !venv.exists() && !run("python3".as_ref(), &["-m", "venv", &name]) {
        let _ = std::fs::remove_dir_all(&venv);
        failure::warn(&format!(
            "`python3 -m venv` fails on {host}; install python3-venv there, and run this again"
        ));
        return Ok(());
    }
    let install = |what: &[&str]| run(&python, &[&["-m", "pip", "install"], what].concat());
    let own = Venv::find(&directory).map(|own| own.packages).unwrap_or_default();
    let pins = Vec::from_iter(packages.iter().filter(|pin| !own.contains(pin)).map(String::as_str));
    if !pins.is_empty() {
        // The name of a private package may belong to a stranger in the index that the box uses.
        let what = format!(
            "{} of your {name} on {host}, from its package index",
            plural(pins.len(), "package")
        );
        if !(may_install || stdin().is_terminal() && failure::confirm(&format!("Install {what}?"))?)
        {
            failure::warn(&format!("add --install to install {what}"));
            return Ok(());
        }
        out::print(&format!("installing {what}\n"))?;
        if !install(&pins) {
            // Another system or version of Python may lack some.
            let is_missing =
                |pin: &&str| !install(&[pin]) && !install(&[pin.split('=').next().unwrap_or(pin)]);
            let missing = Vec::from_iter(pins.iter().copied().filter(is_missing)).join(", ");
            if !missing.is_empty() {
                failure::warn(&format!("pip cannot install {missing} on {host}"));
            }
        }
    }
    if has_project && !install(&["--no-deps", "--editable", "."]) {
        failure::warn(&format!("`pip install --editable .` fails on {host}"));
    }
    Ok(())
}
