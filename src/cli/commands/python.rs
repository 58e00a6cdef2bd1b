//! `leasehold python-bridge`: the calls of the Python module. Paths are printed as bytes, since they need not be UTF-8.

use std::collections::BTreeMap;

use clap::Subcommand;
use leasehold::internal::process::machine_lock::LockDir;
use serde_json::json;

use crate::cli::args::allow::{AllowOption, KindOption};
use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::Admission;
use crate::cli::config;
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::signals::{Signals, end_with_parent};
use crate::server::{Server, Socket, Web};

/// Called by the Python module. Prints JSON
#[derive(Debug, clap::Args)]
pub(crate) struct PythonBridge {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Print the state directory
    StateDir,
    /// Serve the HTTP API to the parent process with the rules of `add`, until standard input is closed
    Serve(KindOption),
}

impl PythonBridge {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        match &self.verb {
            Verb::StateDir => {
                let directory = StateOption::default().directory()?;
                out::print(&format!("{}\n", json!(directory.as_os_str().as_encoded_bytes())))
            }
            Verb::Serve(kinds) => serve(store, kinds).await,
        }
    }
}

async fn serve(store: &StoreOption, kinds: &KindOption) -> Result<(), Failure> {
    end_with_parent()?;
    let admission = Admission::new(store, AllowOption::default().list()?, false)?;
    let (state, is_private) = (StateOption::default(), admission.is_private());
    let state_dir = state.directory()?;
    let named_locks = <LockOption as Default>::default().named()?;
    let lock_dir = named_locks.clone().map_or_else(|| LockOption::default(&state), Ok)?;
    // With these variables, a process in any directory finds the same queue.
    let place = [
        ("LEASEHOLD_STORE", store.full_address()?),
        ("LEASEHOLD_STATE_DIR", state_dir.into()),
        ("LEASEHOLD_LOCK_DIR", named_locks.unwrap_or_default().into()),
        (config::VARIABLE, "".into()),
    ];
    let place = place.into_iter().chain(store.environment()?);
    let place: BTreeMap<_, _> =
        place.map(|(name, value)| (name, value.into_encoded_bytes())).collect();
    // Created now, so that the death of a worker that starts later is noticed at once.
    let locks = LockDir::open(&lock_dir).ok();
    let settings = super::owner::settings(admission, state, locks, kinds.read()?)?;
    let (socket, name) = Socket::private()?;
    let server = Server::start(socket, Web::open(settings).await?.in_this_directory()).await?;
    let mut signals = Signals::new(None, false)?;
    let ready = json!({
        "socket": name,
        "token": server.token()?,
        "is_private": is_private,
        "place": place,
        "config": config::path().map(|path| path.as_os_str().as_encoded_bytes()).unwrap_or_default(),
    });
    out::print(&format!("{ready}\n"))?;
    signals.next().await;
    server.stop().await;
    Ok(())
}
