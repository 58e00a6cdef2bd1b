//! Decides what a client may run. Every submit, batch, schedule, edit and reply passes [`Web::authorize`].
//!
//! It judges the task as it will be stored, so it does not matter which fields the client used to describe it.

use std::collections::BTreeSet;

use leasehold::NewTask;
use leasehold::agents::contains_home;
use leasehold::domain::agent_options::Access;
use leasehold::domain::kinds::{need_li, without_alias};
use leasehold::domain::programs::Programs;
use leasehold::types::Network;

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

    /// `kind` is that of the task, or of one of its steps.
    fn allow_agent(&self, kind: &str, task: &NewTask) -> Answer<()> {
        let rules = &self.agents;
        if !self.queue.config().own_kinds.contains(kind) {
            let setting = "`worker.client_agents` or `worker.allow`";
            return Err(not_allowed("agent_not_allowed", &format!("the agent {kind}"), setting));
        }
        let options = task.settings.agent.as_ref().filter(|_| kind == task.app.action_kind);
        match options.and_then(|options| options.access) {
            Some(access) if Some(access) > rules.access => {
                let what = format!("the access level {access}");
                return Err(not_allowed("access_not_allowed", &what, "`worker.client_access`"));
            }
            None if rules.ceiling().is_some() => {
                let what = format!(
                    "no access level applies to a workflow step or a task without a prompt, so {kind}"
                );
                return Err(not_allowed(
                    "access_not_allowed",
                    &what,
                    "`worker.client_access = \"full\"`",
                ));
            }
            _ => {}
        }
        if task.settings.network() != Network::Off && !rules.network {
            return Err(not_allowed(
                "network_not_allowed",
                "network access",
                "`worker.client_network`",
            ));
        }
        match options.and_then(|options| rules.forbidden(&options.flags)) {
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
