//! Moves waiting tasks to another account.

use std::collections::HashMap;
use std::ffi::OsStr;

use super::billing::billing_warning;
use super::reply::start_new_session;
use super::{NewTask, Queue};
use crate::agents::Agent;
use crate::domain::limit::{of_token, token};
use crate::domain::model_limit::account_of;
use crate::domain::quota::QuotaChange;
use crate::domain::settings::SettingsRefusal;
use crate::environment::{Environment, Snapshot, Variables};
use crate::error::Error;
use crate::process::slot::state_dir_of;
use crate::store::ops::ProbeNow;

/// Gives tasks the limit of another account, and the login and keys of the caller.
pub struct AccountMove<'a> {
    queue: &'a Queue,
    account: &'a str,
    caller: Variables,
    /// The new snapshots, by the path of the old one and the agent. The tasks of a batch share one.
    snapshots: HashMap<(String, &'static str), Snapshot>,
    /// The first moved task, with its agent and whether its login changed. The warnings are based on it.
    first: Option<(NewTask, &'static Agent, Login)>,
}

/// Whether a move changed the variables that select a task's login.
#[derive(Clone, Copy)]
enum Login {
    Changed,
    /// The caller has the same ones.
    Same,
    /// The task has no saved environment, and gets those of its worker.
    OfWorker,
}

impl<'a> AccountMove<'a> {
    /// `account` is the name of a limit. `caller` includes the variables that the same edit sets.
    pub fn new(queue: &'a Queue, account: &'a str, caller: Variables) -> Self {
        AccountMove { queue, account, caller, snapshots: HashMap::new(), first: None }
    }

    /// Creates a missing limit with the slots and bounds of this task's account, since the moved tasks would otherwise all
    /// start at once, and spend without a bound. Returns the name of the limit that was copied.
    ///
    /// # Errors
    /// The name is not valid, or the store fails.
    pub async fn create_limit_like(
        &self,
        task: &NewTask,
        agent: &Agent,
    ) -> Result<Option<String>, Error> {
        let limits = self.queue.limits().await?;
        if limits.iter().any(|(limit, _)| limit.name == self.account) {
            return Ok(None);
        }
        let uses = task.app.required_capabilities.iter().filter_map(|token| of_token(token));
        let old = uses.filter(|name| is_account(name, task, agent)).find_map(|name| {
            limits.iter().map(|(limit, _)| limit).find(|limit| limit.name == name)
        });
        let slots = old.and_then(|limit| limit.slots).map(i32::unsigned_abs);
        self.queue.make_limit(self.account, slots).await?;
        let Some(old) = old else { return Ok(None) };
        let quotas = self.queue.quotas().await?;
        if let Some(quota) = quotas.iter().find(|it| it.name == old.name && it.is_bounded()) {
            let bounds = QuotaChange {
                reserve_percent: Some(quota.reserve_percent),
                spend_usd: Some(quota.spend_usd),
            };
            self.queue.set_quota(self.account, bounds).await?;
        }
        Ok(Some(old.name.clone()))
    }

    /// Changes a task of this agent.
    ///
    /// # Errors
    /// The task's own variables select an account, or the new snapshot cannot be saved.
    pub fn apply(&mut self, task: &mut NewTask, agent: &'static Agent) -> Result<(), Error> {
        let is_of_old_account = |(name, value): &(&String, &String)| {
            agent.provider.selects_account(name.as_ref())
                && !value.is_empty()
                && self.caller.get(OsStr::new(name)).is_none_or(|own| own != value.as_str())
        };
        if let Some((name, _)) = task.settings.env.iter().find(is_of_old_account) {
            let given = format!("changed while the task's own {name} selects the old one");
            let rule = "give that variable a new value with --env, or an empty one";
            return Err(SettingsRefusal { setting: "account", given, rule }.into());
        }

        let mut needs = std::mem::take(&mut task.app.required_capabilities);
        needs.retain(|token| !of_token(token).is_some_and(|name| is_account(name, task, agent)));
        needs.push(token(self.account));
        task.app.required_capabilities = needs;
        task.settings.account = Some(self.account.into());
        // The session of a reply is stored with the old login.
        if task.settings.reply_to().is_some() {
            start_new_session(&mut task.settings);
        }

        let login = self.replace_login(task, agent)?;
        self.first.get_or_insert_with(|| (task.clone(), agent, login));
        Ok(())
    }

    fn replace_login(&mut self, task: &mut NewTask, agent: &'static Agent) -> Result<Login, Error> {
        // Others could have written the path in a shared store, to make this process save its keys for them.
        let is_private = self.queue.url().check_private().is_ok();
        let Some(path) = task.settings.snapshot.clone().filter(|_| is_private) else {
            return Ok(Login::OfWorker);
        };
        let (Some(state_dir), Ok(old)) = (state_dir_of(path.as_ref()), Environment::load(&path))
        else {
            return Ok(Login::OfWorker);
        };
        let mut new = old.clone();
        new.replace_account(&agent.provider, &self.caller);
        if new == old {
            return Ok(Login::Same);
        }
        let key = (path.clone(), agent.name);
        if !self.snapshots.contains_key(&key) {
            self.snapshots.insert(key.clone(), self.queue.save_environment(state_dir, new)?);
        }
        task.settings.snapshot = self.snapshots.get(&key).map(Snapshot::path);
        Ok(Login::Changed)
    }

    /// Call it once the tasks are stored. Returns warnings about their login. If the account is closed, it is probed at once,
    /// since another login may have closed it.
    ///
    /// # Errors
    /// The store fails.
    pub async fn finish(self) -> Result<Vec<String>, Error> {
        let AccountMove { queue, account, caller, snapshots, first } = self;
        queue.release(snapshots.into_values()).await;
        let Some((task, agent, login)) = first else { return Ok(Vec::new()) };

        let closed = queue.next_probes().await?.into_keys();
        let limits = closed.filter(|name| name == account || account_of(name) == Some(account));
        let at = queue.shared.clock.now();
        queue.write(ProbeNow { limits: limits.collect(), includes_quotas: true, at }).await?;

        let mut own = task.settings.env.keys();
        let warning = match login {
            _ if own.any(|name| agent.provider.selects_account(name.as_ref())) => None,
            Login::Changed => None,
            Login::Same => Some(
                "only the limit has changed, since this shell selects the same login; \
                 to use another, repeat this with a variable such as CLAUDE_CONFIG_DIR",
            ),
            Login::OfWorker => Some(
                "only the limit has changed, since a task without a saved environment has its worker's login; \
                 to use another, add a variable such as --env CLAUDE_CONFIG_DIR=DIR",
            ),
        };
        let bill = billing_warning(queue, agent, &task, caller).await;
        Ok(warning.map(str::to_owned).into_iter().chain(bill).collect())
    }
}

/// Whether the limit with this name stands for the account of a task.
fn is_account(limit: &str, task: &NewTask, agent: &Agent) -> bool {
    match &task.settings.account {
        Some(account) => limit == account,
        None => limit == task.app.action_kind || limit == agent.name,
    }
}
