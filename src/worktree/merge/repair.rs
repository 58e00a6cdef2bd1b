//! Starts a merge in the tree of an agent, and keeps it off the task's branch until it is resolved.

use std::collections::{BTreeSet, HashSet};
use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

use super::catch_up::{CatchUp, as_work};
use super::discard::draft_reference;
use super::repository::{Repository, path_of};
use super::trailers::RESOLVES;
use crate::domain::merge::Work;
use crate::domain::series::{Hold, Span, Step};
use crate::domain::title::TASK_TRAILER;
use crate::process::temp_file::OwnedFile;
use crate::worktree::open::Session;
use crate::worktree::stage::Snapshot;
use crate::worktree::tree::{Merging, Tree};
use crate::worktree::{Result, listed};
use indexmap::IndexSet;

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
        let tip = repository.follow(&mut target)?;
        let work = Work { earlier: earlier.earlier.clone(), branch: None, ..self.work() };
        let mut pending = repository.pending(&target, &work)?;
        let mut changes = Vec::new();
        for foundation in repository.missing_foundations(&target, &work, foundations)? {
            changes.extend(repository.pending(&target, &foundation.work)?.changes);
        }
        pending.changes.splice(..0, changes);

        // One repair resolves the conflict of all held steps with the base.
        let is_conflicting = |step: &&Step| matches!(step.hold(), Some(Hold::Conflict(_)));
        let mut held = Vec::from_iter(target.series.held().filter(is_conflicting));
        if pending.own.is_none() && held.iter().any(|step| pending.restored.contains(&step.id)) {
            pending.changes = held.iter().map(|it| [it.from.clone(), it.commit.clone()]).collect();
            held.retain(|step| !pending.restored.contains(&step.id));
        } else {
            held.clear();
        }
        let onto = match drafted.clone() {
            Some(onto) => onto,
            None if held.is_empty() => tip,
            None => {
                let trailers =
                    String::from_iter(held.iter().map(|it| format!("{RESOLVES}{}\n", it.commit)));
                let message = format!("Resolve the conflicts with {base_branch}\n\n{trailers}");
                repository.commit(&repository.files_of(&tip)?, &[&tip], &message)?
            }
        };
        let merged = repository.apply_pending(&target, &onto, &pending)?;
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
        let others = target.series.offered().filter(|it| it.version_of(&work.tree_id).is_none());
        let own = pending.changes.iter().filter(|[_, to]| held.iter().all(|it| it.commit != *to));
        let own =
            own.map(|[from, to]| Work { base: from.clone(), head: to.clone(), ..self.work() });
        let works = others.chain(held.iter().copied()).filter_map(as_work).chain(own).collect();
        // The draft may be that of a merge with other results, whatever this attempt asks for.
        let keeps_base = catch_up == Some(CatchUp::Base)
            && (target.series.steps_of(&work.tree_id).is_empty()
                || repository.is_ancestor(&onto, &target.base)?);
        let mut merging = Merging {
            works,
            onto,
            conflicts,
            files: merged.files,
            stages: merged.stages,
            keeps_base,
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
            fs::write(git_dir.join("MERGE_MODE"), "no-ff")?;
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
                let undone = repository.undone(&merging, &commit)?;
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

impl Repository {
    /// Names the work of which the agent of a merge has left nothing in `commit`.
    fn undone<'a>(&self, merging: &'a Merging, commit: &str) -> Result<IndexSet<&'a String>> {
        self.learn_files(merging.works.iter().flat_map(|it| [&*it.base, &*it.head]))?;
        let mut spans = vec![Span { before: merging.files.clone(), after: self.files_of(commit)? }];
        let mut names = Vec::new();
        for work in &merging.works {
            if let Some((before, after)) =
                self.known_files(&work.base).zip(self.known_files(&work.head))
            {
                spans.push(Span { before, after });
                names.push(&work.name);
            }
        }
        let deltas = self.deltas(&Vec::from_iter(&spans))?;
        let mut undone = IndexSet::new();
        for (name, own) in names.into_iter().zip(&deltas[1..]) {
            if own.is_undone_by(&deltas[0]) && !self.renames_between(&merging.files, commit, own)? {
                undone.insert(name);
            }
        }
        Ok(undone)
    }
}
