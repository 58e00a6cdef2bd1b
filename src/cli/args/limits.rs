//! The limits that kinds and the configuration file give to tasks.

use std::collections::BTreeSet;

use leasehold::internal::domain::json::Value;
use leasehold::internal::domain::limit::of_token;
use leasehold::internal::domain::task::COMMAND;
use leasehold::{NewTask, Queue};

use super::agent_kinds;
use crate::cli::config::{self, Kind};
use crate::cli::output::failure::Failure;

/// Adds the limits that all tasks of its kind use. A command such as `claude -p …` counts as one of the kind `claude`.
pub(crate) fn of_kind(task: NewTask) -> NewTask {
    let program = task.app.args.get("action_command").and_then(Value::as_str);
    let name = match program.filter(|_| task.app.action_kind == COMMAND) {
        Some(program) => program.rsplit('/').next().unwrap_or_default(),
        None => &task.app.action_kind,
    };
    // Shipping one more kind must not change how a command is stored: its idempotency key would no longer match.
    let is_counted = |kind: &&Kind| {
        !kind.is_shipped || task.app.action_kind != COMMAND || matches!(name, "claude" | "codex")
    };
    let Some(kind) = config::kinds().iter().find(|kind| kind.name == name).filter(is_counted)
    else {
        return task;
    };
    let mut limits = kind.uses.clone();
    if task.settings.account.is_some() {
        let is_account = |limit: &String| {
            *limit == kind.name || kind.format.is_some_and(|agent| agent.name == limit)
        };
        limits.retain(|limit| kind.uses.iter().any(is_account) && !is_account(limit));
    } else if limits.is_empty() && task.settings.agent.is_some() {
        limits.push(kind.name.clone());
    }
    limits.retain(|limit| {
        task.app.required_capabilities.iter().all(|token| of_token(token) != Some(limit))
    });
    limits.iter().fold(task, |task, name| task.uses(name))
}

/// Makes the limits of the configuration file that the store lacks. Others stay as they are.
pub(crate) async fn make_those_of_the_file(queue: &Queue) -> Result<(), Failure> {
    for (name, slots) in config::limits() {
        queue.make_limit(&name, Some(slots)).await?;
    }
    Ok(())
}

/// Makes the limits of these tasks that the store lacks, if the configuration file or a kind names them, or they are accounts.
pub(crate) async fn make_missing(queue: &Queue, tasks: &[NewTask]) -> Result<(), Failure> {
    let tokens = tasks.iter().flat_map(|task| &task.app.required_capabilities);
    let used: BTreeSet<&str> = tokens.filter_map(|token| of_token(token)).collect();
    if used.is_empty() {
        return Ok(());
    }
    let accounts: BTreeSet<_> =
        tasks.iter().filter_map(|task| task.settings.account.clone()).collect();
    let known = known().into_iter().chain(accounts.into_iter().map(|name| (name, None)));
    for (name, slots) in known.filter(|(name, _)| used.contains(name.as_str())) {
        queue.make_limit(&name, slots).await?;
    }
    Ok(())
}

/// The limits that the configuration file and the kinds name, with their slots.
pub(crate) fn known() -> Vec<(String, Option<u32>)> {
    let agents = agent_kinds::all().map(|(kind, _)| &kind.name);
    let of_kinds: BTreeSet<&String> =
        config::kinds().iter().flat_map(|kind| &kind.uses).chain(agents).collect();
    let of_kinds = of_kinds.into_iter().map(|name| (name.clone(), None));
    let in_file = config::limits().into_iter().map(|(name, slots)| (name, Some(slots)));
    in_file.chain(of_kinds).collect()
}
