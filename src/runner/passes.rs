//! Remembers on which files a check has passed, so that no merge and no experiment runs it there again.

use std::fs;
use std::path::PathBuf;

use super::Runner;
use super::checks::Failure;
use super::diagnosis::{MEMORY, is_recent, remove_old_results};
use super::script::{ScriptCheck, line_of};
use super::worktree::Unready;
use crate::worktree::{BASE, Needs, Tree};

impl Runner {
    /// `files` is the id of a tree object.
    pub(super) fn has_passed(&self, tree: &Tree, check: &ScriptCheck, files: &str) -> bool {
        self.pass_file(tree, check, files).is_some_and(|file| is_recent(&file, MEMORY))
    }

    /// Call it only for a pass without doubts.
    pub(super) fn note_pass(&self, tree: &Tree, check: &ScriptCheck, files: &str) {
        // If this write fails, the check runs again.
        if let Some(file) =
            self.pass_file(tree, check, files).filter(|it| fs::write(it, "").is_ok())
        {
            remove_old_results(&file);
        }
    }

    /// As [`Runner::run_fresh`], and notes a pass.
    pub(super) fn run_and_note(
        &mut self,
        tree: &mut Tree,
        needs: &Needs,
        check: &ScriptCheck,
        commit: &str,
    ) -> Result<Option<Failure>, Unready> {
        let doubts = tree.record.warnings.len();
        let failure = self.run_fresh(tree, needs, check, commit)?;
        let files = tree.files_of(commit)?;
        if failure.is_none() && tree.record.warnings.len() == doubts {
            self.note_pass(tree, check, &files);
        } else if let Some(file) = self.pass_file(tree, check, &files) {
            // Usually there is none.
            let _ = fs::remove_file(file);
        }
        Ok(failure)
    }

    fn pass_file(&self, tree: &Tree, check: &ScriptCheck, files: &str) -> Option<PathBuf> {
        let base = self.base.as_ref().filter(|_| line_of(&check.command).contains(BASE));
        self.base_file(
            tree,
            check,
            &format!("pass {files} {} {base:?}", check.of.place.rules.sets_ci),
        )
    }
}
