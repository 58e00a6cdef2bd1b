//! Whether all code that a reply asks for runs in a sandbox. If so, the operator can let clients send it without the allow-list.
//!
//! | what runs that code | what confines it |
//! |---|---|
//! | the agent, also in a repair | its own sandbox, at the access level `read` or `edit` |
//! | the check, also in experiments and in the merge | `isolate` |
//! | the setup command | `isolate`, but with the network |
//! | a task that starts from the result, or whose retry would | the same three, by its own settings |
//! | the checks of other tasks, in this merge and in later ones | the option `min_isolation`, which the worker enforces |

use std::collections::{BTreeMap, HashSet};

use super::isolation::Isolation;
use super::merge::base_branch;
use super::network::Network;
use super::settings::TaskSettings;

/// Why a reply is not confined.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Unconfined {
    /// Nobody who could run its commands anyway has approved them.
    #[error("the owner of a private store has not queued this work")]
    NotApproved,
    /// Its agent edits the user's own files.
    #[error("this work has no worktree")]
    NoWorktree,
    /// Its agent has no sandbox.
    #[error("its agent does not have the access level read or edit")]
    Agent,
    /// It has no check, or one that runs with the user's privileges.
    #[error("this work has no isolated check")]
    Check,
    /// The task with this name runs the result outside a sandbox.
    #[error("{0} is not isolated, and would start from this work if it ran or were retried")]
    Follower(String),
}

/// Returns the weakest isolation at which the code of a reply runs. `followers` are the tasks that start from its result,
/// each with its name.
pub(crate) fn confinement(
    reply: &TaskSettings,
    followers: &[(String, TaskSettings)],
) -> Result<Isolation, Unconfined> {
    if !reply.permitted {
        return Err(Unconfined::NotApproved);
    }
    if reply.worktree.is_none() {
        return Err(Unconfined::NoWorktree);
    }
    if !reply.uses_sandbox() {
        return Err(Unconfined::Agent);
    }
    if reply.check_line().is_none() || reply.isolation() == Isolation::Off {
        return Err(Unconfined::Check);
    }
    let mut weakest = weakest_isolation(reply);
    for (name, settings) in followers {
        weakest = weakest.min(weakest_isolation(settings));
        if weakest == Isolation::Off {
            return Err(Unconfined::Follower(name.clone()));
        }
    }
    Ok(weakest)
}

/// Picks the tasks that would start from the result of a reply. `own` has the id of its work, and those of earlier tries. Settings
/// are absent if a later version has written them. Such a task could run anything, so it counts as a follower without a sandbox.
pub(crate) fn followers_among(
    reply: &TaskSettings,
    mut own: HashSet<String>,
    mut tasks: BTreeMap<String, Option<TaskSettings>>,
) -> BTreeMap<String, TaskSettings> {
    let mut followers = BTreeMap::new();
    let mut is_merged = reply.options.merge;
    loop {
        let follows = |task: &TaskSettings| {
            task.reply_to().or(task.base_task()).is_some_and(|id| own.contains(id))
                || is_merged && task.options.stack && may_share_base(task, reply)
        };
        let found = tasks.extract_if(.., |_, settings| settings.as_ref().is_none_or(follows));
        let found = Vec::from_iter(found);
        if found.is_empty() {
            return followers;
        }
        for (id, settings) in found {
            let settings = settings.unwrap_or_default();
            is_merged |= settings.options.merge;
            own.insert(id.clone());
            followers.insert(id, settings);
        }
    }
}

/// A task that builds on another one, or that a schedule has queued, finds its base only when it starts.
fn may_share_base(a: &TaskSettings, b: &TaskSettings) -> bool {
    fn base(settings: &TaskSettings) -> Option<(&str, &str)> {
        let origin = settings.worktree.as_ref()?.origin.as_ref()?;
        Some((&origin.repository, base_branch(&origin.name)))
    }
    base(a).zip(base(b)).is_none_or(|(a, b)| a == b)
}

/// The weakest isolation of anything that a task runs. An agent's sandbox with network access counts as `files`.
fn weakest_isolation(settings: &TaskSettings) -> Isolation {
    let of_command = if !settings.uses_sandbox() {
        Isolation::Off
    } else if settings.network() == Network::Off {
        Isolation::Strict
    } else {
        Isolation::Files
    };
    let of_check = settings.check_line().map(|_| settings.isolation());
    let of_setup = settings.setup().map(|_| settings.isolation().of_setup());
    of_check.into_iter().chain(of_setup).fold(of_command, Isolation::min)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// The settings of isolated work, with these changes.
    fn work(changes: Value) -> TaskSettings {
        let mut fields = json!({
            "permitted": true,
            "agent": {"access": "edit"},
            "worktree": {},
            "contract": {"check": {"argv": ["sh", "-c", "make test"], "timeout": 60.0}},
            "isolate": "strict",
        });
        for (name, value) in changes.as_object().unwrap() {
            fields[name] = value.clone();
        }
        TaskSettings::parse(&fields.to_string()).unwrap()
    }

    #[test]
    fn a_reply_is_as_confined_as_the_weakest_thing_that_it_runs() {
        for (changes, expected) in [
            (json!({}), Ok(Isolation::Strict)),
            (json!({"agent": {"access": "read"}, "isolate": true}), Ok(Isolation::Full)),
            (json!({"isolate": "files"}), Ok(Isolation::Files)),
            (json!({"worktree": {"setup": ["make"]}}), Ok(Isolation::Files)),
            (json!({"network": true}), Ok(Isolation::Files)),
            (json!({"permitted": false}), Err(Unconfined::NotApproved)),
            (json!({"worktree": null}), Err(Unconfined::NoWorktree)),
            (json!({"agent": {"access": "full"}}), Err(Unconfined::Agent)),
            (json!({"agent": {}}), Err(Unconfined::Agent)),
            (json!({"contract": null}), Err(Unconfined::Check)),
            (json!({"isolate": false}), Err(Unconfined::Check)),
            (json!({"isolate": null}), Err(Unconfined::Check)),
        ] {
            assert_eq!(confinement(&work(changes.clone()), &[]), expected, "{changes}");
        }
    }

    #[test]
    fn the_tasks_that_build_on_it_count_too() {
        let refused = || Err(Unconfined::Follower("next".into()));
        for (changes, expected) in [
            (json!({"contract": null, "isolate": null}), Ok(Isolation::Strict)),
            (json!({"isolate": "files"}), Ok(Isolation::Files)),
            (json!({"isolate": null}), refused()),
            (json!({"agent": null}), refused()),
            (
                json!({"contract": null, "isolate": null, "worktree": {"setup": ["make"]}}),
                refused(),
            ),
        ] {
            let followers = [("next".into(), work(changes.clone()))];
            assert_eq!(confinement(&work(json!({})), &followers), expected, "{changes}");
        }
    }
}
