//! The names that Tab offers, from the store and the configuration file of the typed line.

use std::sync::mpsc;
use std::time::Duration;

use leasehold::internal::QueueExt;
use leasehold::internal::os::IS_CLIENT;

use crate::cli::args::store::StoreOption;
use crate::cli::args::{agent_kinds, limits};
use crate::cli::config;
use crate::cli::input::position::Position;
use crate::cli::output::failure::Failure;

/// The shell takes no keys meanwhile.
const TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Copy)]
pub(super) enum Noun {
    Task,
    TaskOrBatch,
    Limit,
    Schedule,
    Agent,
}

/// A store that is missing, broken or slow has no names.
pub(super) fn of(noun: Noun, start: &str, at: &Position<'_>) -> Vec<String> {
    let store = StoreOption::new(at.value_of("store"), at.value_of("config"));
    let (start, (sender, receiver)) = (start.to_owned(), mpsc::channel());
    let _ = std::thread::Builder::new().spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
        sender.send(runtime.block_on(read(noun, &start, &store)).ok()?).ok()
    });
    let mut names = receiver.recv_timeout(TIMEOUT).unwrap_or_default();
    names.sort();
    names.dedup();
    names
}

async fn read(noun: Noun, start: &str, store: &StoreOption) -> Result<Vec<String>, Failure> {
    config::load(store.config())?;
    Ok(match noun {
        Noun::Task | Noun::TaskOrBatch | Noun::Schedule | Noun::Limit if IS_CLIENT => Vec::new(),
        Noun::Task => store.read()?.names_beginning_with(start, false).await?,
        Noun::TaskOrBatch => store.read()?.names_beginning_with(start, true).await?,
        Noun::Schedule => store.read()?.schedules().await?.into_iter().map(|it| it.name).collect(),
        Noun::Agent => agent_kinds::all().map(|(kind, _)| kind.name.clone()).collect(),
        Noun::Limit => {
            let mut names: Vec<String> =
                limits::known().into_iter().map(|(name, _)| name).collect();
            if let Ok(queue) = store.read() {
                names.extend(queue.limits().await?.into_iter().map(|(limit, _)| limit.name));
            }
            names
        }
    })
}
