//! The variables of a service. They are in a file of mode 0600, since some are passwords and everybody may read a unit.

use std::env;
use std::ffi::OsString;

use leasehold::internal::domain::gpus::VISIBLE_DEVICES;
use leasehold::internal::lasting;
use leasehold::internal::process::libpq;
use leasehold::internal::store::StoreUrl;

use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::carry_over::VARIABLES;
use crate::cli::output::failure::Failure;

/// What the worker of a user has from the shell that installs it, besides the settings.
const SHELL: [&str; 4] = ["PATH", "VIRTUAL_ENV", "XDG_STATE_HOME", "XDG_CONFIG_HOME"];
/// The variables of libpq with which one URL can lead to different stores.
const DATABASE: [&str; 5] = ["PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGSERVICE"];

/// The environment of the worker. Not its options, since everybody can see a command line.
pub(super) fn variables(
    is_system: bool,
    store: &StoreOption,
    state: &StateOption,
) -> Result<Vec<(String, OsString)>, Failure> {
    let value = |name| Some((name, env::var_os(name).filter(|value| !value.is_empty())?));
    let of_shell = if is_system { &[][..] } else { &SHELL };
    let mut own: Vec<_> = VARIABLES.into_iter().filter_map(value).collect();
    own.extend(of_shell.iter().copied().filter_map(value).map(|(name, it)| (name, lasting(it))));
    // An empty value counts too: it hides all GPUs.
    let visible = env::var_os(VISIBLE_DEVICES).filter(|_| !is_system);
    own.extend(visible.map(|devices| (VISIBLE_DEVICES, devices)));
    let named = store.environment()?;
    let is_store_named = named.iter().any(|(name, _)| *name == "LEASEHOLD_STORE");
    own.extend(named);
    // A user's service keeps its store, whatever a shell or a file says later.
    if !is_system && !is_store_named {
        own.push(("LEASEHOLD_STORE", store.full_address()?));
    }
    if !is_system || state.is_given() {
        own.push(("LEASEHOLD_STATE_DIR", state.directory()?.into()));
    }
    let mut all: Vec<_> = own.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    if let (StoreUrl::Postgres(_), _) = store.address()? {
        all.extend(libpq::variables());
    }
    match all.iter().find(|(_, value)| value.to_str().is_none()) {
        Some((name, _)) => Err(Failure::Refused(format!(
            "{name} is not valid UTF-8, which systemd requires: change or unset it"
        ))),
        None => Ok(all),
    }
}

/// Variables in a file for systemd.
pub(super) fn settings(variables: &[(String, OsString)]) -> String {
    let line = |(name, value): &(String, OsString)| {
        format!("{name}={}\n", quoted(&value.to_string_lossy()))
    };
    variables.iter().map(line).collect()
}

/// The lines that say where the tasks are.
pub(super) fn places_in(environment: &str) -> Vec<&str> {
    let names = ["LEASEHOLD_STORE=", "LEASEHOLD_STATE_DIR=", "LEASEHOLD_CONFIG="];
    environment.lines().filter(|line| names.iter().any(|name| line.starts_with(name))).collect()
}

/// A variable that selects the database of the `old` service, and that is different or missing in the `new` one.
pub(super) fn other_database<'a>(old: &'a str, new: &str) -> Option<&'a str> {
    let changed = old.lines().filter(|line| !new.lines().any(|other| other == *line));
    changed.filter_map(|line| Some(line.split_once('=')?.0)).find(|name| DATABASE.contains(name))
}

/// A text as systemd reads it.
pub(super) fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', r"\\").replace('"', "\\\""))
}
