//! What the runner notes of a tree before its task and around its check.

use std::collections::HashSet;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use super::disposable::{is_cache, is_report};
use super::git::fields;
use super::project::{Project, Watch, mark_unread};
use super::remove::delete_all;
use super::review::review;
use super::stage::{Snapshot, update_index};
use super::tree::{Record, Tree};
use super::untracked::{Unsaved, Untracked};
use super::{Result, listed};
use crate::process::os::created_at;

/// The tree as its task has left it.
pub(crate) struct Inspection {
    snapshot: Snapshot,
    unsaved: Unsaved,
    watch: Option<Watch>,
    /// The ignored files of an agent whose access times were reset.
    ignored: Vec<PathBuf>,
    is_pristine: bool,
}

impl Inspection {
    /// The id of the tree object with the task's files.
    pub(crate) fn files(&self) -> &str {
        &self.snapshot.files
    }

    /// Whether the task has left nothing but these files: no ignored ones, no build and no empty directory.
    pub(crate) fn is_pristine(&self) -> bool {
        self.is_pristine
    }

    /// Prepares to learn which files the check reads. Nothing else may read the tree before the check.
    pub(crate) fn watch(&mut self, project: Option<&Project>, is_editing: bool) -> Result<()> {
        self.watch = project.map(|project| project.watch(&self.snapshot.git)).transpose()?;
        for file in self.unsaved.files().filter(|_| is_editing) {
            if file.extension().is_some_and(|end| end == "py") {
                // Python would read the bytecode instead.
                delete_all(&file.with_file_name("__pycache__"))?;
            }
            self.ignored.extend(mark_unread(file).is_ok().then(|| file.into()));
        }
        Ok(())
    }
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
    pub(crate) fn inspect(&self) -> Result<Inspection> {
        let snapshot = Snapshot::take(&self.path, &self.record)?;
        let untracked = Untracked::list(&snapshot.git)?;
        let unsaved = self.unsaved_among(&untracked)?;
        Ok(Inspection {
            is_pristine: unsaved.is_empty() && !self.has_leftovers(&untracked),
            unsaved,
            snapshot,
            watch: None,
            ignored: Vec::new(),
        })
    }

    /// As [`Inspection::watch`], for a tree that was just checked out, and is deleted after its check.
    pub(crate) fn watch_fresh(&self, project: Option<&Project>) -> Result<Option<Watch>> {
        project.map(|project| project.watch(&self.git()?)).transpose()
    }

    /// Notes and returns the doubts about the check of such a tree.
    pub(crate) fn doubts_of_fresh(
        &mut self,
        watch: Option<Watch>,
        project: Option<&Project>,
        check: &str,
    ) -> Result<Vec<String>> {
        let doubts = project.zip(watch).map(|(project, watch)| project.doubts(&watch, check));
        let doubts = doubts.unwrap_or_default();
        self.warn(doubts.clone()).map(|()| doubts)
    }

    /// Notes the agent's files. Puts new and resolved ones into the index, since tools such as pre-commit look only at those that
    /// git knows.
    pub(crate) fn begin_check(&mut self, inspection: &Inspection) -> Result<()> {
        self.record.in_check = Some(inspection.files().into());
        self.save()?;
        self.remove_stale_locks();
        let git = self.git()?;
        let changed =
            ["diff-index", "--cached", "-z", "--name-only", "--no-renames", "--diff-filter=DU"];
        let paths = git.run(changed.into_iter().chain([inspection.files()]))?;
        update_index(&git, "--add", fields(&paths))
    }

    /// A check that was cut short has not cleaned up. This deletes its ignored files, and [`Tree::undo_check`] does the rest.
    pub(crate) fn end_check(&mut self, inspection: &Inspection, is_cut_short: bool) -> Result<()> {
        if self.record.in_check.is_none() {
            return Ok(());
        }
        if !is_cut_short {
            self.record.in_check = None;
            return self.save();
        }
        let now = self.unsaved(&inspection.snapshot.git)?;
        let old: HashSet<&Path> = inspection.unsaved.files().collect();
        // A file of the preparation is listed too, once the check has changed it. The record was saved just before the check.
        let began = Record::file(&self.path).metadata()?.modified()?;
        let is_new = |file: &Path| created_at(file).is_some_and(|at| at >= began);
        for file in now.files().filter(|file| !old.contains(file) && is_new(file)) {
            let _ = fs::remove_file(file);
        }
        Ok(())
    }

    /// Brings back the agent's files if their check was cut short. If that fails, they stay as they are.
    pub(super) fn undo_check(&mut self) {
        if let Some(files) = self.record.in_check.take().filter(|_| self.is_ready())
            && let Ok(now) = Snapshot::take(&self.path, &self.record)
        {
            let _ = now.git.run(["read-tree", "--reset", "-u", "--no-recurse-submodules", &files]);
        }
    }

    /// Notes why the work of an editing agent needs attention.
    pub(crate) fn review(
        &mut self,
        inspection: &Inspection,
        project: Option<&Project>,
        check: Option<&str>,
        is_recheck: bool,
    ) -> Result<()> {
        let Snapshot { git, files, .. } = &inspection.snapshot;
        let mut warnings = review(git, &self.record, files, check)?;
        let is_recheck = is_recheck || self.record.open_merge().is_some();
        let has_work = is_recheck && self.record.head != self.record.base;
        let is_unchanged =
            !has_work && self.record.begun.as_ref().is_some_and(|(_, begun)| begun == files);
        let is_reply =
            self.record.task_id != self.record.tree_id && self.record.open_merge().is_none();
        let nested = self.nested_work(&inspection.unsaved, &inspection.snapshot.untracked)?;
        let is_unchanged = is_unchanged && nested.is_none();
        warnings.extend(nested.map(|names| {
            format!("its work in the nested repository {names} is not on the branch; to keep it, copy it from the kept worktree")
        }));
        self.record.is_unchanged_reply = is_unchanged && is_reply;
        if self.record.is_unchanged_reply {
            self.save()?;
        } else if is_unchanged {
            warnings.insert(0, "the agent made no changes".into());
        }
        let drift =
            project.map(|project| project.settle_drift(git)).transpose()?.unwrap_or_default();
        self.record.edited_dependencies = listed(drift.edited.iter().map(|file| file.display()));
        warnings.extend(
            self.record
                .edited_dependencies
                .iter()
                .map(|names| format!("it edited {names}, which is not on the branch")),
        );
        warnings.extend(
            listed(drift.undeclared)
                .map(|names| format!("its code uses {names}, which the branch does not declare")),
        );
        self.warn(warnings)
    }

    /// Sets the output of the check apart from the work. Notes and returns the doubts about its result.
    pub(crate) fn after_check(
        &mut self,
        Inspection { snapshot, unsaved, watch, mut ignored, .. }: Inspection,
        project: Option<&Project>,
        check: &str,
        is_agent: bool,
    ) -> Result<Vec<String>> {
        // On a `noatime` mount, nothing shows which files were read.
        let is_known = watch.as_ref().is_none_or(|watch| watch.records_reads);
        ignored.retain(|file| !is_known || file.metadata().is_ok_and(|found| found.atime() != 0));
        let read = if is_known { "read" } else { "may have read" };
        let doubts = project.zip(watch).map(|(project, watch)| project.doubts(&watch, check));
        // Otherwise a project that does not ignore `__pycache__` would get it on the branch.
        let new = snapshot.git.run(["ls-files", "-z", "--others", "--exclude-standard"])?;
        let old: HashSet<_> = fields(&snapshot.untracked).collect();
        let mut new: Vec<_> =
            fields(&new).filter(|file| !old.contains(file)).map(Path::new).collect();
        new.retain(|file| {
            let mut parts = file.ancestors().filter(|part| part.file_name().is_some());
            !self.record.is_provided(file)
                && (is_agent && is_report(file)
                    || parts.any(|part| is_cache(&self.path.join(part))))
        });
        for file in new {
            let _ = fs::remove_file(self.path.join(file));
        }
        self.ignore_output(&snapshot.git, &unsaved, is_agent)?;
        let mut doubts = doubts.unwrap_or_default();
        doubts.extend(self.ignored_inputs(&unsaved, &ignored).map(|names| {
            format!("the check {read} {names}, which git ignores, so the branch lacks it")
        }));
        self.warn(doubts.clone()).map(|()| doubts)
    }

    /// Runs a setup command after the task. The ignored files that it writes are no work.
    pub(crate) fn ignoring_output<T>(&mut self, setup: impl FnOnce(&mut Tree) -> T) -> Result<T> {
        let git = self.git()?;
        let before = self.unsaved(&git)?;
        let result = setup(self);
        self.ignore_output(&git, &before, true).map(|()| result)
    }

    /// The new dependencies whose absence may have failed a check.
    pub(crate) fn lacking(&self, project: Option<&Project>) -> Option<String> {
        project?.lacking(&self.git().ok()?).ok()?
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
