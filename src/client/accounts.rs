//! Moves waiting tasks to another account.

use std::collections::HashMap;
use std::ffi::OsStr;

use super::reply::start_new_session;
use super::{NewTask, Queue};
use crate::agents::Agent;
use crate::domain::limit::{of_token, token};
use crate::domain::settings::SettingsRefusal;
use crate::environment::{Environment, Snapshot, Variables};
use crate::error::Error;
use crate::process::slot::state_dir_of;

/// Gives tasks the limit of another account, and the login and keys of the caller.
pub struct AccountMove<'a> {
    queue: &'a Queue,
    account: &'a str,
    caller: Variables,
    /// The new snapshots, by the path of the old one and the agent. The tasks of a batch share one.
    snapshots: HashMap<(String, &'static str), Snapshot>,
}

impl<'a> AccountMove<'a> {
    /// `account` is the name of a limit. `caller` includes the variables that the same edit sets.
    pub fn new(queue: &'a Queue, account: &'a str, caller: Variables) -> Self {
        AccountMove { queue, account, caller, snapshots: HashMap::new() }
    }

    /// Changes a task of this agent. Returns whether it got the caller's login: a task without a snapshot has its worker's.
    ///
    /// # Errors
    /// The task's own variables select an account, or the new snapshot cannot be saved.
    pub fn apply(&mut self, task: &mut NewTask, agent: &Agent) -> Result<bool, Error> {
        let NewTask { app, settings, .. } = task;
        let old = settings.account.replace(self.account.into());
        let is_account = |name: &str| match &old {
            Some(old) => name == old,
            None => name == app.action_kind || name == agent.name,
        };
        app.required_capabilities.retain(|token| !of_token(token).is_some_and(is_account));
        app.required_capabilities.push(token(self.account));
        // The session of a reply is stored with the old login.
        if settings.reply_to().is_some() {
            start_new_session(settings);
        }

        let is_of_old_account = |(name, value): &(&String, &String)| {
            agent.provider.selects_account(name.as_ref())
                && !value.is_empty()
                && self.caller.get(OsStr::new(name)).is_none_or(|own| own != value.as_str())
        };
        if let Some((name, _)) = settings.env.iter().find(is_of_old_account) {
            let given = format!("changed while the task's own {name} selects the old one");
            let rule = "give that variable a new value with --env, or an empty one";
            return Err(SettingsRefusal { setting: "account", given, rule }.into());
        }

        // Others could have written the path of a shared store, to make this process save its keys for them.
        let is_private = self.queue.url().check_private().is_ok();
        let Some(path) = settings.snapshot.clone().filter(|_| is_private) else { return Ok(false) };
        let (Some(state_dir), Ok(mut environment)) =
            (state_dir_of(path.as_ref()), Environment::load(&path))
        else {
            return Ok(false);
        };
        let key = (path.clone(), agent.name);
        if !self.snapshots.contains_key(&key) {
            environment.replace_account(&agent.provider, &self.caller);
            self.snapshots
                .insert(key.clone(), self.queue.save_environment(state_dir, environment)?);
        }
        settings.snapshot = self.snapshots.get(&key).map(Snapshot::path);
        Ok(true)
    }

    /// Call it once the tasks are stored.
    pub async fn finish(self) {
        self.queue.release(self.snapshots.into_values()).await;
    }
}
