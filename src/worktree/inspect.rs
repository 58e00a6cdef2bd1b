//! What the runner notes of a tree before its task and around its check.

use std::collections::HashSet;
use std::fs;

use super::Result;
use super::disposable::is_cache;
use super::git::fields;
use super::project::{Project, Watch};
use super::review::review;
use super::stage::Snapshot;
use super::tree::Tree;
use super::untracked::Unsaved;

/// The tree as its task has left it.
pub(crate) struct Inspection {
    snapshot: Snapshot,
    unsaved: Unsaved,
    watch: Option<Watch>,
}

impl Tree {
    /// Notes what an agent starts from. The changes of the setup command are not its work.
    pub(crate) fn begin_editing(&mut self) -> Result<()> {
        if self.record.begun.as_ref().is_none_or(|(task_id, _)| *task_id != self.record.task_id) {
            let files = Snapshot::take(&self.path, &self.record)?.files;
            self.record.begun = Some((self.record.task_id.clone(), files));
        }
        self.record.stash = Some(self.stash());
        self.save()
    }

    /// Call it between the task and its check.
    pub(crate) fn inspect(&self, project: Option<&Project>) -> Result<Inspection> {
        let snapshot = Snapshot::take(&self.path, &self.record)?;
        // First, since it reads files that are watched.
        let unsaved = self.unsaved(&snapshot.git)?;
        let watch = project.map(|project| project.watch(&snapshot.git)).transpose()?;
        Ok(Inspection { unsaved, snapshot, watch })
    }

    /// Notes why the work of an editing agent needs attention.
    pub(crate) fn review(
        &mut self,
        inspection: &Inspection,
        check: Option<&str>,
        is_recheck: bool,
    ) -> Result<()> {
        let Snapshot { git, files, .. } = &inspection.snapshot;
        let mut warnings = review(git, &self.record, files, check)?;
        let has_work = is_recheck && self.record.head != self.record.base;
        if !has_work && self.record.begun.as_ref().is_some_and(|(_, begun)| begun == files) {
            warnings.insert(0, "the agent made no changes".into());
        }
        self.warn(warnings)
    }

    /// Sets the output of the check apart from the work. Notes and returns the doubts about its result.
    pub(crate) fn after_check(
        &mut self,
        Inspection { snapshot, unsaved, watch }: Inspection,
        project: Option<&Project>,
        check: &str,
        is_agent: bool,
    ) -> Result<Vec<String>> {
        let doubts = project.zip(watch).map(|(project, watch)| project.doubts(&watch, check));
        // Otherwise a project that does not ignore `__pycache__` would get it on the branch.
        let new = snapshot.git.run(["ls-files", "-z", "--others", "--exclude-standard"])?;
        let old: HashSet<_> = fields(&snapshot.untracked).collect();
        let mut new: Vec<_> =
            fields(&new).filter(|file| !old.contains(file)).map(std::path::Path::new).collect();
        new.retain(|file| {
            let mut parts = file.ancestors().filter(|part| part.file_name().is_some());
            !self.record.is_provided(file) && parts.any(|part| is_cache(&self.path.join(part)))
        });
        for file in new {
            let _ = fs::remove_file(self.path.join(file));
        }
        self.ignore_output(&snapshot.git, &unsaved, is_agent)?;
        let doubts = doubts.unwrap_or_default();
        self.warn(doubts.clone()).map(|()| doubts)
    }

    /// Leaves the worker reasons why the task needs attention, if it completes.
    pub(crate) fn warn(&mut self, warnings: Vec<String>) -> Result<()> {
        if warnings.is_empty() {
            return Ok(());
        }
        self.record.warnings.extend(warnings);
        self.save()
    }
}
