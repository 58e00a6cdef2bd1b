//! Decides what a client may run. Every submit, batch, schedule, edit and reply passes [`Web::authorize`]. A reply that it refuses
//! may still pass [`Web::authorize_isolated_reply`].
//!
//! It judges the task as it will be stored, so it does not matter which fields the client used to describe it.

use std::collections::BTreeSet;

use leasehold::NewTask;
use leasehold::internal::QueueExt;
use leasehold::internal::agents::contains_home;
use leasehold::internal::domain::agent_options::{Access, AgentOptions};
use leasehold::internal::domain::kinds::{need_li, without_alias};
use leasehold::internal::domain::programs::Programs;
use leasehold::internal::{isolation_of_reply, set_min_isolation};
use leasehold::types::{Isolation, Network};

use super::Web;
use super::problem::{Answer, Problem};

/// The operator's restrictions on agent tasks from clients.
pub(crate) struct AgentRules {
    /// All kinds that run one, also those that are not allowed.
    pub kinds: BTreeSet<String>,
    /// The highest access level.
    pub access: Option<Access>,
    /// The flags that may be passed through.
    pub flags: Vec<String>,
    /// Whether an agent's commands may get network access.
    pub network: bool,
    /// Whether work whose check is isolated takes replies without any other permission.
    pub reply_isolated: bool,
    /// Refuses options that the kind cannot follow.
    pub check: fn(&NewTask) -> Result<(), String>,
    pub warnings: fn(&NewTask) -> Vec<String>,
}

impl AgentRules {
    /// The highest access level, if it restricts anything.
    fn ceiling(&self) -> Option<Access> {
        self.access.filter(|access| *access < Access::Full)
    }

    /// The first argument that is neither an allowed flag, nor the one value after such a flag.
    fn forbidden<'a>(&self, arguments: &'a [String]) -> Option<&'a str> {
        let mut may_be_value = false;
        arguments.iter().find_map(|argument| {
            let (is_flag, name) =
                (argument.starts_with('-'), argument.split('=').next().unwrap_or_default());
            let is_allowed =
                if is_flag { self.flags.iter().any(|flag| flag == name) } else { may_be_value };
            may_be_value = is_flag && name == argument;
            (!is_allowed).then_some(name)
        })
    }
}

fn not_allowed(code: &str, what: &str, setting: &str) -> Problem {
    Problem::new(
        403,
        code,
        format!(
            "{what} is not allowed: the operator can allow it with {setting} in the configuration file"
        ),
    )
}

fn allow_access(access: Option<Access>, highest: Option<Access>) -> Answer<()> {
    match access {
        Some(access) if Some(access) > highest => {
            let what = format!("the access level {access}");
            Err(not_allowed("access_not_allowed", &what, "`worker.client_access`"))
        }
        _ => Ok(()),
    }
}

impl Web {
    /// Refuses variables that the operator has not named. With `PATH` or `LD_PRELOAD`, an allowed program runs anything.
    pub(crate) fn allow_variables<'a>(
        &self,
        names: impl IntoIterator<Item = &'a String>,
    ) -> Answer<()> {
        match names.into_iter().find(|name| self.owner.is_none() && !self.variables.contains(name))
        {
            Some(name) => Err(Problem::new(
                403,
                "variable_not_allowed",
                format!(
                    "the operator does not allow the variable {name:?}: `worker.client_env` of the configuration file has those that clients may set"
                ),
            )),
            None => Ok(()),
        }
    }

    /// Gives an agent without an access level the operator's. It would otherwise run with its own settings, which may allow anything.
    pub(super) fn normalize(&self, task: &mut NewTask) {
        if let Some(ceiling) = self.agents.ceiling()
            && self.agents.kinds.contains(&task.app.action_kind)
            && task.app.args.contains_key("prompt")
        {
            task.settings.agent.get_or_insert_default().access.get_or_insert(ceiling);
        }
    }

    /// As [`Web::authorize`], for a task whose variables all come from the client.
    pub(super) fn authorize_new(&self, task: &NewTask) -> Answer<()> {
        self.allow_variables(task.settings.env.keys())?;
        self.authorize(task)
    }

    /// Checks a normalized task against the operator's settings. The queue applies the allow-list when it stores the task.
    pub(super) fn authorize(&self, task: &NewTask) -> Answer<()> {
        let check =
            || (self.agents.check)(task).map_err(|reason| Problem::invalid_task("agent", reason));
        if self.owner.is_some() {
            return check();
        }
        let kinds = Programs::of(&task.app.action_kind, &task.app.args).kinds;
        let mut agents = kinds.intersection(&self.agents.kinds);
        agents.clone().try_for_each(|kind| self.allow_agent(kind, task))?;
        if kinds.iter().any(|kind| need_li(without_alias(kind))) && !self.allow.allows("li") {
            let detail = "tasks of this kind run `li`, which the operator must allow in `worker.allow` of the configuration file";
            return Err(Problem::new(403, "command_not_allowlisted", detail));
        }
        if task.settings.contract.as_ref().is_some_and(|contract| contract.old_files) {
            return Err(Problem::invalid(
                "old_files is not allowed for clients, since it could reveal the contents of any file",
            ));
        }
        // A reply inherits the submitter's exemption from the allow-list. But its check runs outside the sandbox, on code that the
        // client has asked for.
        if task.settings.permitted {
            self.queue.check_allow_list(task)?;
        }
        // After the permissions, since it may read a file that a flag names.
        check()?;
        agents.next().map_or(Ok(()), |_| self.require_directory(task))
    }

    /// Allows a reply that [`Web::authorize`] has refused, if the operator allows replies to isolated work. Otherwise it returns the
    /// `refusal`, with what the setting would change. `is_changed` says whether the client has changed how the work runs.
    pub(super) async fn authorize_isolated_reply(
        &self,
        reply: &mut NewTask,
        is_changed: bool,
        mut refusal: Problem,
    ) -> Answer<()> {
        const SETTING: &str = "`worker.client_reply_isolated`";
        let rules = &self.agents;
        let despite_setting = |refusal: Problem, why: &str| {
            if rules.reply_isolated {
                refusal.with_advice(&format!("{SETTING} does not apply, since {why}"))
            } else {
                refusal
            }
        };
        if !refusal.is_forbidden() {
            return Err(refusal);
        }
        if is_changed {
            return Err(despite_setting(refusal, "this reply changes how the work runs"));
        }
        let isolation = match isolation_of_reply(&self.queue, &reply.settings).await? {
            Ok(isolation) => isolation,
            Err(why) => return Err(despite_setting(refusal, &why.to_string())),
        };
        let lacks_network = !isolation.is_offline() && !rules.network;
        if !rules.reply_isolated {
            let network = if lacks_network { " and `worker.client_network`" } else { "" };
            let what = "a reply to this work, whose check is isolated,";
            refusal.detail = not_allowed("", what, &format!("{SETTING}{network}")).detail;
            return Err(refusal);
        }
        // The operator's other bounds still hold.
        if let Some(ceiling) = rules.access {
            allow_access(reply.settings.access(), Some(ceiling))?;
        }
        if lacks_network {
            let what =
                "a reply whose code gets the network from an agent, a check or a setup command";
            return Err(not_allowed("network_not_allowed", what, "`worker.client_network`"));
        }
        self.allow_flags(reply.settings.agent.as_ref())?;
        (rules.check)(reply).map_err(|reason| Problem::invalid_task("agent", reason))?;
        let min_isolation = if rules.network { Isolation::Files } else { Isolation::Full };
        set_min_isolation(&mut reply.settings, min_isolation);
        Ok(())
    }

    /// `kind` is that of the task, or of one of its steps.
    fn allow_agent(&self, kind: &str, task: &NewTask) -> Answer<()> {
        let rules = &self.agents;
        if !self.queue.config().own_kinds.contains(kind) {
            let setting = "`worker.client_agents` or `worker.allow`";
            return Err(not_allowed("agent_not_allowed", &format!("the agent {kind}"), setting));
        }
        let options = task.settings.agent.as_ref().filter(|_| kind == task.app.action_kind);
        let access = options.and_then(|options| options.access);
        allow_access(access, rules.access)?;
        if access.is_none() && rules.ceiling().is_some() {
            let what = format!(
                "no access level applies to a workflow step or a task without a prompt, so {kind}"
            );
            let setting = "`worker.client_access = \"full\"`";
            return Err(not_allowed("access_not_allowed", &what, setting));
        }
        if task.settings.network() != Network::Off && !rules.network {
            return Err(not_allowed(
                "network_not_allowed",
                "network access",
                "`worker.client_network`",
            ));
        }
        self.allow_flags(options)
    }

    fn allow_flags(&self, options: Option<&AgentOptions>) -> Answer<()> {
        match options.and_then(|options| self.agents.forbidden(&options.flags)) {
            Some(flag) => Err(not_allowed(
                "flag_not_allowed",
                &format!("the flag {flag:?}"),
                "`worker.client_flags`",
            )),
            None => Ok(()),
        }
    }

    /// Without a directory, an agent would edit that of the worker, which is usually the user's home.
    fn require_directory(&self, NewTask { settings, .. }: &NewTask) -> Answer<()> {
        let has_directory = match &settings.cwd {
            Some(cwd) => !(settings.is_cwd_implied && contains_home(cwd)),
            // A reply runs in the directory of its session.
            None => settings.reply_to().is_some(),
        };
        if has_directory || settings.access().or(self.agents.access) < Some(Access::Edit) {
            return Ok(());
        }
        let detail = "an agent that may edit files needs a directory: give the absolute path of the project as cwd, or use the access level read";
        Err(Problem::invalid_task("cwd", detail))
    }
}
