//! `--remote`: runs a command on a box, over the user's ssh.
//!
//! The box decides everything. Its `relay/` runs the ordinary program with the user's arguments, in a checkout that `mirror/` keeps
//! in step with the laptop's. The `laptop/` only shows the output, and lends its files, editor, pager and browser. The command keeps
//! running when the connection drops, and the laptop resumes it.

pub(crate) mod checkouts;
pub(crate) mod clones;
mod conduct;
pub(crate) mod laptop;
pub(crate) mod mirror;
pub(crate) mod outputs;
pub(crate) mod queueing;
pub(crate) mod relay;
pub(crate) mod survey;
pub(crate) mod venv;

use leasehold::internal::os::IS_CLIENT;

use super::args::store::{StoreOption, VARIABLE};
use super::config;
use super::link::forwarded::forwarded;
use super::output::failure::{self, Failure};
use clones::Repository;
pub(crate) use conduct::Call;

/// With these variables, the startup files of a shell believe that they already run in tmux, screen or zellij.
const IN_MULTIPLEXER: [(&str, &str); 5] = [
    ("TMUX", "/dev/null/tmux,0,0"),
    ("STY", "0.leasehold"),
    ("ZELLIJ", "0"),
    ("TERM", "screen"),
    ("TERM_PROGRAM", "tmux"),
];

/// Where a command goes.
pub(crate) struct Target {
    pub host: String,
    /// The repository of the working directory.
    pub repository: Option<Repository>,
}

/// The box that this command line is for. `None` means this machine.
pub(crate) fn target(store: &StoreOption, call: Call<'_>) -> Result<Option<Target>, Failure> {
    if forwarded().is_some() {
        return Ok(None);
    }
    if let Some(host) = &store.remote {
        if store.local {
            return Err(Failure::WrongWord("give either --remote or --local".into()));
        }
        return Ok(Some(Target { host: host.clone(), repository: Repository::here()? }));
    }
    if names_store(store)? || std::env::var_os("LEASEHOLD_TASK_ID").is_some() || !clones::has_any()
    {
        return Ok(None);
    }
    let Some(repository) = Repository::here()? else { return Ok(None) };
    let Some(host) = repository.remembered_host()? else { return Ok(None) };
    if store.local || call.profile.needs_named_host {
        if !store.local && call.shows_queue() && !IS_CLIENT {
            failure::say(&format!("queue on this machine, not on {host}"));
        }
        return Ok(None);
    }
    Ok(Some(Target { host, repository: Some(repository) }))
}

fn names_store(store: &StoreOption) -> Result<bool, Failure> {
    Ok(store.given().is_some()
        || config::is_in_environment(VARIABLE)
        || config::named_file(store.config())?.is_some() && config::is_in_file(&["store"]))
}

/// Why a client cannot run a command by itself, with the way out.
pub(crate) fn needs_box(store: &StoreOption) -> Result<Failure, Failure> {
    let host = Repository::here()?.map(|it| it.remembered_host()).transpose()?.flatten();
    let advice = match host {
        Some(host) if names_store(store)? => {
            format!("to use the queue on {host}, name no store with --store, --config or {VARIABLE}")
        }
        Some(host) if store.local => format!("leave out --local to use the queue on {host}"),
        Some(host) => format!("add --remote {host} to run this there"),
        None => "use a Linux machine or virtual machine that you reach by ssh. Run `leasehold init --remote HOST` in your repository, or add --remote HOST".into(),
    };
    Ok(Failure::Refused(format!(
        "the queue and its worker need Linux, and this program is only their client; {advice}"
    )))
}
