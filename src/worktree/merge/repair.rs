//! Starts a merge in the tree of an agent, and keeps it off the task's branch until it is resolved.

use std::collections::{BTreeSet, HashSet};
use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

use super::catch_up::CatchUp;
use super::discard::draft_reference;
use super::repository::{Repository, path_of};
use crate::domain::merge::Work;
use crate::domain::title::TASK_TRAILER;
use crate::process::temp_file::OwnedFile;
use crate::worktree::open::Session;
use crate::worktree::stage::Snapshot;
use crate::worktree::tree::{Merging, Tree};
use crate::worktree::{Result, listed};

impl Tree {
    /// Finds what the attempt must merge: what an earlier one has left unresolved, or for a repair the merged branch.
    pub(in crate::worktree) fn plan_repair(
        &mut self,
        session: &Session,
        catch_up: Option<CatchUp>,
    ) -> Result<()> {
        let Session { work: earlier, base_branch, foundations, is_repair, .. } = session;
        let (git, reference) = (self.repository_git(), draft_reference(&self.record.tree_id));
        let is_current = git.resolve(&format!("{reference}^"))?.as_ref() == Some(&self.record.head);
        let drafted = git.resolve(&format!("{reference}^2"))?.filter(|_| is_current);
        if drafted.is_none() && !is_repair {
            return Ok(());
        }
        let repository = Repository::of(self)?;
        let mut target = repository.target(base_branch)?;
        let onto = match drafted.clone() {
            Some(onto) => onto,
            None => {
                let updated = repository.with_base(&mut target)?;
                updated.or(target.tip.as_deref().map(Into::into)).unwrap_or_default()
            }
        };
        let work = Work { earlier: earlier.earlier.clone(), branch: None, ..self.work() };
        let work = repository.remainder(&target, &work)?;
        let merged = repository.combine(&target, &onto, &work, foundations, true)?.merged;
        let mut conflicts = merged.conflicts();
        if drafted.is_some() {
            // The names of moved files differ in each merge.
            conflicts.extend(
                repository
                    .changed(&onto, &reference, &[])?
                    .into_iter()
                    .filter(|it| it.contains('~')),
            );
        }
        let mut works = Vec::new();
        for other in target.works().filter(|it| it.tree_id != work.tree_id) {
            // Work that was merged after the draft was saved must not count as removed.
            if drafted.is_none() || !repository.lacks(&onto, other)? {
                works.push(other.clone());
            }
        }
        works.push(work);
        let mut merging = Merging {
            works,
            onto,
            conflicts,
            files: merged.files,
            stages: merged.stages,
            keeps_base: catch_up == Some(CatchUp::Base),
            ..Merging::default()
        };
        if drafted.is_some() {
            merging.files = repository.files_of(&reference)?;
            let unresolved = self.markers(&merging, &merging.files)?;
            merging.stages.retain(|stage| unresolved.contains(&*path_of(stage).to_string_lossy()));
        }
        self.record.merging = Some(merging);
        self.save()
    }

    /// Whether [`Tree::start_repair`] leaves conflict markers.
    pub(crate) fn has_conflicts(&self) -> bool {
        self.record.merging.as_ref().is_some_and(|merging| !merging.conflicts.is_empty())
    }

    /// Leaves the tree as `git merge --no-commit` would, or at the commit of a finished merge. An agent's sandbox may not write to git's files.
    pub(crate) fn start_repair(&self) -> Result<()> {
        let Some(Merging { onto, files, stages, commit, .. }) = &self.record.merging else {
            return Ok(());
        };
        let (git, head) = (self.git()?, &self.record.head);
        // Otherwise the agent's own commit could put markers on the branch.
        git.run(["update-ref", "--no-deref", "HEAD", head])?;
        git.run(["read-tree", "--reset", "-u", files])?;
        // After the files, or a crash could leave a merge that drops the other side.
        if let Some(commit) = commit {
            return git.run(["update-ref", "--no-deref", "HEAD", commit]).map(drop);
        }
        if onto != &self.record.base {
            let git_dir = self.record.git_dir(&self.path);
            fs::write(git_dir.join("MERGE_HEAD"), format!("{onto}\n"))?;
            fs::write(git_dir.join("MERGE_MSG"), format!("{}\n", self.record.subject))?;
        }
        let removal = format!("0 {}\t", "0".repeat(onto.len()));
        let removals =
            stages.iter().flat_map(|it| [removal.as_bytes(), path_of(it).as_bytes(), b"\0"]);
        let entries = removals.chain(stages.iter().flat_map(|stage| [stage.as_bytes(), b"\0"]));
        let input = OwnedFile::create(&entries.collect::<Vec<_>>().concat())?;
        let input = Arc::new(File::open(input.path())?);
        git.holding(&input).run(["update-index", "-z", "--index-info"]).map(drop)
    }

    /// Names the files that still have conflict markers.
    pub(crate) fn unresolved(&self) -> Result<Option<String>> {
        let Some(merging) = self.record.open_merge() else { return Ok(None) };
        let files = Snapshot::take(&self.path, &self.record)?.files;
        Ok(listed(self.markers(merging, &files)?))
    }

    fn markers(&self, merging: &Merging, files: &str) -> Result<BTreeSet<String>> {
        let repository = Repository::of(self)?;
        let mut paths = repository.new_markers(&merging.onto, files)?;
        // This line also underlines headings, so it counts only beyond those of both sides.
        for path in &merging.conflicts {
            let texts = repository.texts([files, &self.record.head, &merging.onto], path)?;
            let [now, ours, theirs] =
                texts.map(|text| text.lines().filter(|line| line.trim_end() == "=======").count());
            // git moves a file that is in the way of a directory to `NAME~COMMIT`.
            let is_moved =
                path.rsplit_once('~').is_some_and(|(_, id)| id.len() == merging.onto.len());
            let is_left = is_moved && repository.text(files, path)?.is_some();
            paths.extend((is_left || now > ours + theirs).then(|| path.clone()));
        }
        Ok(paths)
    }

    /// Ends the merge of an attempt whose files are in `commit`. Returns the new tip of the task's branch.
    pub(in crate::worktree) fn end_repair(&mut self, mut commit: String) -> Result<String> {
        let Some(merging) = self.record.merging.clone() else { return Ok(commit) };
        if merging.commit.is_some() {
            return self.end_catch_up(&merging, commit);
        }
        let (repository, head) = (Repository::of(self)?, self.record.head.clone());
        let (git, onto) = (self.git()?, &merging.onto);
        // The agent may have aborted the merge.
        let is_merged = git.is_ancestor(onto, &commit)?;
        let commit = if self.markers(&merging, &commit)?.is_empty() {
            if is_merged {
                let mut undone = Vec::new();
                for work in &merging.works {
                    undone.extend(repository.lacks(&commit, work)?.then_some(&work.name));
                }
                let undone = listed(undone).map(|it| format!("it removed the work of {it}"));
                let one_sided = self.one_sided(&repository, &merging, &commit)?;
                self.record.warnings.extend(one_sided.or(undone));
                if !merging.keeps_base {
                    self.record.base.clone_from(onto);
                }
            }
            if commit != head {
                self.drop_draft()?;
            }
            let files = repository.files_of(&commit)?;
            if is_merged
                && merging.conflicts.is_empty()
                && files != merging.files
                && !git.is_ancestor(onto, &head)?
            {
                // A rebase repeats a conflict, but would drop this repair with its merge commit.
                let message =
                    format!("Merge other results\n\n{TASK_TRAILER}{}", self.record.task_id);
                let merge = repository.commit(&merging.files, &[&head, onto], &message)?;
                commit = repository.commit(&files, &[&merge], &self.record.message(""))?;
                git.run(["update-ref", "--no-deref", "HEAD", &commit])?;
            }
            commit
        } else {
            if is_merged {
                let files = repository.files_of(&commit)?;
                let draft = repository.commit(&files, &[&head, onto], "Unresolved merge")?;
                git.run([
                    "update-ref",
                    "--no-deref",
                    &draft_reference(&self.record.tree_id),
                    &draft,
                ])?;
            }
            self.back_to_head()?
        };
        self.record.merging = None;
        Ok(commit)
    }

    /// Undoes a merge in the tree, and returns the commit that it had before.
    pub(super) fn back_to_head(&self) -> Result<String> {
        let git = self.git()?;
        let head = &self.record.head;
        // In this order, a crash cannot leave a merge that drops the other side.
        git.run(["update-ref", "--no-deref", "HEAD", head])?;
        git.run(["read-tree", "--reset", "-u", head])?;
        Ok(head.clone())
    }

    /// Warns of conflicts that were resolved by dropping a change. No check may notice, and its task would count as merged.
    fn one_sided(
        &self,
        repository: &Repository,
        merging: &Merging,
        commit: &str,
    ) -> Result<Option<String>> {
        let mut paths = Vec::new();
        for path in &merging.conflicts {
            let now = repository.text(commit, path)?;
            let ours = repository.text(&self.record.head, path)?;
            let theirs = repository.text(&merging.onto, path)?;
            let base = repository.text(&self.record.base, path)?;
            let known: HashSet<&str> =
                now.iter().chain(&base).flat_map(|text| text.lines()).collect();
            let is_lost = |side: &Option<String>| {
                side.as_ref().is_none_or(|text| text.lines().any(|line| !known.contains(line)))
            };
            if ours != theirs
                && (now == ours && is_lost(&theirs) || now == theirs && is_lost(&ours))
            {
                paths.push(path);
            }
        }
        Ok(listed(paths).map(|names| format!("it kept only one side of the conflict in {names}")))
    }

    pub(super) fn drop_draft(&self) -> Result<()> {
        let reference = draft_reference(&self.record.tree_id);
        self.repository_git().run(["update-ref", "--no-deref", "-d", &reference]).map(drop)
    }
}
