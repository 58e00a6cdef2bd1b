//! What `leasehold open` adds for the owner of a private store: replies, merges, discards and new agents without configuration.
//!
//! These four run with the rules of the command line, within the bounds below. Every other request has the rules of a client.

use std::path::PathBuf;

use leasehold::internal::QueueExt;
use leasehold::internal::domain::agent_options::Access;
use leasehold::internal::preview::checkout_of;
use leasehold::{NewTask, Spec};

use super::Web;
use super::answers::Task;
use super::problem::{Answer, Problem};

const MAX_REPOSITORIES: usize = 12;

/// A directory in which the owner can queue an agent.
pub(super) struct Repository {
    pub path: String,
    /// Whether an editing agent gets a check there, or why it cannot be queued.
    pub has_check: Answer<bool>,
}

fn out_of_bounds(code: &str, what: &str, verb: &str) -> Problem {
    Problem::new(403, code, what).with_advice(&format!("use `leasehold {verb}` in a terminal"))
}

impl Web {
    /// The server whose rules apply to a reply, a merge or a discard.
    pub(super) fn for_follow_up(&self, has_overrides: bool, verb: &str) -> Answer<&Web> {
        match &self.reviewer {
            Some(_) if has_overrides => {
                let what =
                    "the dashboard cannot set variables, checks, setup commands or network access";
                Err(out_of_bounds("scope", what, verb))
            }
            reviewer => Ok(reviewer.as_deref().unwrap_or(self)),
        }
    }

    /// A prompt for an agent without a sandbox could run anything.
    pub(super) fn require_sandbox(&self, task: &NewTask, verb: &str) -> Answer<()> {
        let is_confined = matches!(task.settings.access(), Some(Access::Read | Access::Edit));
        if is_confined || self.reviewer.is_none() {
            return Ok(());
        }
        let what = "the dashboard sends prompts only to agents with the access level read or edit";
        Err(out_of_bounds("access_not_allowed", what, verb))
    }

    /// The repository in which the dashboard was opened, and those of the owner's recent tasks.
    pub(super) async fn repositories(&self) -> Answer<Vec<Repository>> {
        let Some(reviewer) = self.reviewer.clone() else { return Ok(Vec::new()) };
        let recent = self.queue.recent_directories().await?.into_iter().map(PathBuf::from);
        let directories = std::env::current_dir().into_iter().chain(recent);
        let find = move || {
            let mut found: Vec<Repository> = Vec::new();
            let checkouts = directories.filter(|it| it.is_dir()).filter_map(|it| checkout_of(&it));
            for (root, below) in checkouts.take(MAX_REPOSITORIES) {
                let path: PathBuf = root.join(below).components().collect();
                if let Some((path, owner)) = path.to_str().zip(reviewer.owner.as_ref())
                    && found.iter().all(|known| known.path != path)
                {
                    found.push(Repository { path: path.into(), has_check: owner.has_check(path) });
                }
            }
            found
        };
        Ok(tokio::task::spawn_blocking(find).await.unwrap_or_default())
    }

    /// Queues the agent of the form for a new task, which has no field for a check, a setup command, the network or flags.
    pub(super) async fn submit_own_agent(&self, spec: Spec) -> Answer<Task> {
        let web = self.for_follow_up(spec.env.iter().any(|env| !env.is_empty()), "agent")?;
        if self.repositories().await?.iter().all(|known| Some(&known.path) != spec.cwd.as_ref()) {
            let what = "the dashboard queues agents only in recently used repositories";
            return Err(out_of_bounds("scope", what, "agent"));
        }
        let task = web.new_task(spec)?;
        self.require_sandbox(&task, "agent")?;
        web.submit(task).await
    }
}
