//! Request handling for `leasehold.local()` and `leasehold open`, where the client runs as the same user as the server.

use leasehold::client::NewBatch;
use leasehold::internal::environment::{Snapshot, Variables};
use leasehold::{Draft, NewTask, Patch, Queue, Spec};

use super::Web;
use super::problem::Answer;

/// Treats requests as the command line would. It replaces the operator's restrictions on clients.
pub(crate) trait Owner: Send + Sync {
    /// Builds and checks a task.
    fn task(&self, spec: Spec) -> Answer<NewTask>;

    /// Whether the project file of a directory has a check. Refuses a file that is not approved.
    fn has_check(&self, directory: &str) -> Answer<bool>;

    /// Whether the program of an agent can be found.
    fn is_installed(&self, agent: &str) -> bool;

    /// Fills in the defaults of a batch. Takes out its directory if that has a placeholder.
    fn template(&self, spec: &mut Spec) -> Answer<Option<String>>;

    /// Checks a batch with that directory. Also returns one task for each set of limits that the batch uses.
    fn batch(&self, batch: NewBatch, directory: Option<&str>) -> Answer<(NewBatch, Vec<NewTask>)>;

    /// Resolves the paths and the programs in the changes of an edit or a reply.
    fn resolve(&self, patch: &mut Patch) -> Answer<()>;

    /// Checks a task with those changes.
    fn check(&self, draft: &Draft) -> Answer<()>;

    /// Saves the environment for new tasks. The snapshots go to [`Queue::release`] once the tasks are stored.
    fn save_environment(&self, queue: &Queue, tasks: &mut [NewTask]) -> Answer<Vec<Snapshot>>;

    /// The variables from which a retry or a reply takes erased values.
    fn variables(&self) -> Variables;
}

impl Web {
    pub(super) fn new_task(&self, spec: Spec) -> Answer<NewTask> {
        match &self.owner {
            Some(owner) => owner.task(spec),
            None => Ok(spec.try_into()?),
        }
    }

    pub(super) fn apply(&self, draft: &mut Draft, patch: &Patch) -> Answer<()> {
        draft.apply(&self.resolved(patch)?)?;
        self.vet(draft)
    }

    pub(super) fn resolved(&self, patch: &Patch) -> Answer<Patch> {
        let mut patch = patch.clone();
        self.owner.iter().try_for_each(|owner| owner.resolve(&mut patch))?;
        Ok(patch)
    }

    /// Only the owner's changes keep a task's environment and its exemption from the allow-list.
    pub(super) fn vet(&self, draft: &mut Draft) -> Answer<()> {
        if let Some(owner) = &self.owner {
            return owner.check(draft);
        }
        draft.distrust();
        Ok(())
    }

    pub(super) fn save_environment(&self, tasks: &mut [NewTask]) -> Answer<Vec<Snapshot>> {
        self.owner
            .as_ref()
            .map_or(Ok(Vec::new()), |owner| owner.save_environment(&self.queue, tasks))
    }

    pub(super) fn caller_variables(&self) -> Option<Variables> {
        self.reviewer.as_deref().unwrap_or(self).owner.as_ref().map(|owner| owner.variables())
    }
}
