//! Checks clients' permissions for coding agents, and queues their replies.

use std::collections::BTreeSet;

use leasehold::domain::agent_options::Access;
use leasehold::domain::redrive::NewTry;
use leasehold::store::Run;
use leasehold::types::{Network, Words};
use leasehold::{Draft, NewTask, Patch};

use super::Web;
use super::answers::Task;
use super::problem::Problem;

/// The check, the setup command and the network access that a reply replaces.
pub(super) type ReplyChanges = (Option<Words>, Option<Words>, Option<Network>);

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
    /// Checks the kind, the access level and the flags of a coding agent's task.
    pub(super) fn allow_agent(&self, task: &NewTask) -> Result<(), Problem> {
        let (kind, rules) = (&task.app.action_kind, &self.agents);
        if rules.kinds.contains(kind) && !self.queue.config().own_kinds.contains(kind) {
            let setting = "`worker.client_agents` or `worker.allow`";
            return Err(not_allowed("agent_not_allowed", &format!("the agent {kind}"), setting));
        }
        // Last, since it may read a file that a flag names.
        let check = || (rules.check)(task).map_err(|reason| Problem::invalid_task("agent", reason));
        let Some(options) = task.settings.agent.as_ref().filter(|_| rules.kinds.contains(kind))
        else {
            return check();
        };
        if let Some(access) = options.access.filter(|access| Some(*access) > rules.access) {
            return Err(not_allowed(
                "access_not_allowed",
                &format!("the access level {access}"),
                "`worker.client_access`",
            ));
        }
        if task.settings.network() != Network::Off && !rules.network {
            return Err(not_allowed(
                "network_not_allowed",
                "network access",
                "`worker.client_network`",
            ));
        }
        match rules.forbidden(&options.flags) {
            Some(flag) => Err(not_allowed(
                "flag_not_allowed",
                &format!("the flag {flag:?}"),
                "`worker.client_flags`",
            )),
            None => check(),
        }
    }

    /// Warns of what would limit the agent or its check on this machine.
    pub(super) async fn warnings(&self, task: &NewTask) -> Vec<String> {
        if task.settings.agent.is_none() {
            return Vec::new();
        }
        let (task, warning) = (task.clone(), self.agents.warnings);
        tokio::task::spawn_blocking(move || warning(&task)).await.into_iter().flatten().collect()
    }

    /// Queues a follow-up in the session of a task.
    pub(super) async fn reply(
        &self,
        to: &Run,
        text: &str,
        new: &NewTry,
        changes: ReplyChanges,
    ) -> Result<Task, Problem> {
        if !self.agents.kinds.contains(&to.action_kind) {
            let detail = format!("a task of the kind {} takes no replies", to.action_kind);
            return Err(Problem::new(409, "not_an_agent", detail));
        }
        self.allow_variables(new.env.keys())?;
        let mut draft = Draft::of(self.queue.draft_reply(to, text, new, None).await?);
        let mut patch = Patch::default();
        (patch.check, patch.setup, patch.network) = changes;
        draft.apply(&patch)?;
        draft.distrust();
        self.allow_agent(&draft.task)?;
        let warnings =
            if draft.changes_what_runs() { self.warnings(&draft.task).await } else { Vec::new() };
        let mut queued = self.queue.submit_reply_to(to, draft.task, new, None).await?;
        queued.warnings.extend(warnings);
        self.shown_queued(queued).await
    }
}
