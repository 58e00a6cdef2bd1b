//! Brings a merged branch up to date with its base: by a merge, or by replaying its results there.

use super::ledger::{BASE, Entry, MERGE, Target, UNCHECKED, trailer};
use super::repository::Repository;
use crate::domain::merge::{Work, merged_branch};
use crate::domain::stored_text::MERGE_SUBJECT;
use crate::domain::title::{TASK_TRAILER, TRAILER};
use crate::domain::work::ids::{CommitId, WorkId};
use crate::worktree::Result;
use crate::worktree::diff::fork_point;

/// What a replay leaves out.
#[derive(Debug, Default)]
pub(crate) struct Omitted {
    /// See [`Replayed::key`].
    pub keys: Vec<String>,
    /// The ids of the tasks that are replayed without their check.
    pub checks: Vec<String>,
}

/// A commit of a replay.
#[derive(Debug)]
pub(crate) struct Replayed {
    /// The id of its work, or of the commit that the user had made.
    pub key: String,
    pub work: Option<Work>,
    pub commit: String,
    /// The id of its tree object.
    pub files: String,
}

impl Repository {
    /// Returns the merged branch with the base's new commits. `None` if they conflict.
    pub(super) fn with_base(&self, target: &mut Target) -> Result<Option<String>> {
        let Target { base, base_branch, mut lost_base, tip, .. } = target.clone();
        let Some(tip) = tip else { return Ok(Some(base.to_string())) };
        let tip = self.with_trailers(target, &tip)?;
        let name = merged_branch(&base_branch);
        if lost_base.is_none() && self.has_legacy_repair(target)? {
            lost_base = Some(CommitId::new(fork_point(&self.git, &base, &tip)?));
        }
        if lost_base.is_none() && self.git.is_ancestor(&base, &tip)? {
            return Ok(Some(tip));
        }
        let mut merged = self.merge(lost_base.as_deref(), [&tip, &base])?;
        // The user may have picked a result, and edited, moved or reverted it since.
        let picked = self.picked(target)?;
        let mut copied = Vec::new();
        for work in target.works().filter(|work| picked.contains(&work.tree_id)) {
            let is_shared = self.is_ancestor_if_present(&work.head, &base)?
                && self.is_ancestor_if_present(&work.head, &tip)?;
            if !is_shared {
                copied.push(&work.tree_id);
            }
        }
        if !copied.is_empty() {
            let rest = self.without(target, &tip, &copied)?;
            let fork = lost_base.get_or_insert(CommitId::new(fork_point(&self.git, &base, &tip)?));
            merged = self.merge(Some(fork), [&rest.files, &base])?;
            merged.is_clean &= rest.is_clean;
        }
        if !merged.is_clean {
            return Ok(None);
        }
        if lost_base.is_none() {
            let message = format!("{MERGE_SUBJECT}{base_branch} into {name}\n\n{BASE}{base}");
            return self.commit(&merged.files, &[&tip, &base], &message).map(Some);
        }
        target.entries.retain(|entry| !picked.contains(&entry.work.tree_id));
        let mut omitted = Omitted::default();
        let last =
            self.replay(target, &mut omitted)?.pop().map_or(base.to_string(), |last| last.commit);
        // The branch may merge as a whole although a result does not by itself.
        let rest = target
            .entries
            .iter()
            .filter(|entry| omitted.keys.contains(&entry.work.tree_id.to_string()));
        let trailers: String = rest.map(|entry| trailer(&entry.work)).collect();
        if trailers.is_empty() && self.files_of(&last)? == merged.files {
            return Ok(Some(last));
        }
        let message = format!("Rebuild {name} on {base_branch}\n\n{trailers}{BASE}{base}");
        self.commit(&merged.files, &[&last], &message).map(Some)
    }

    pub(super) fn with_trailers(&self, target: &Target, tip: &str) -> Result<String> {
        match &*target.lost_trailers {
            "" => Ok(tip.into()),
            lost => self.commit(
                &self.files_of(tip)?,
                &[tip],
                &format!("List the merged tasks\n\n{lost}"),
            ),
        }
    }

    /// Commits the results of a merged branch, and the user's commits there, on its base. What conflicts is added to `omitted`.
    pub(crate) fn replay(&self, target: &Target, omitted: &mut Omitted) -> Result<Vec<Replayed>> {
        let Target { base, tip: Some(tip), lost_base, entries, .. } = target else {
            return Ok(Vec::new());
        };
        let log = self.log(tip, [base, lost_base.as_ref().unwrap_or(base)])?;
        let of_commit = |id: Option<&str>, message: &str| -> Vec<_> {
            let entries = entries.iter().filter(|entry| entry.commit.as_deref() == id);
            let step = |it: &Entry| {
                (
                    it.work.tree_id.to_string(),
                    it.change.clone(),
                    replayed_message(it, message, base, omitted),
                )
            };
            entries.map(step).collect()
        };
        let mut steps = of_commit(None, "");
        for (id, message) in log.split('\0').filter_map(|text| text.split_once('\n')) {
            let parent = format!("{id}^");
            let is_own = !message.contains(TRAILER)
                && self.has(&parent)?
                && !self.has(&format!("{id}^2"))?;
            if is_own && !self.holds(base, Some(&parent), id)? {
                steps.push((id.into(), [parent, id.into()], message.into()));
            }
            steps.extend(of_commit(Some(id), message));
        }
        let mut done: Vec<Replayed> = Vec::new();
        for (key, [before, after], message) in steps {
            if omitted.keys.contains(&key) {
                continue;
            }
            let onto = done.last().map_or(&**base, |last| &last.commit);
            let work = target.held(&WorkId::new(&key)).cloned();
            let merged = self.apply_closely(onto, &before, &after)?;
            if !merged.is_clean {
                let has_earlier_version = done.iter().any(|step| step.key == key);
                omitted.keys.push(key);
                if has_earlier_version {
                    return self.replay(target, omitted);
                }
            } else if work.is_some() || merged.files != self.files_of(onto)? {
                let commit = self.commit(&merged.files, &[onto], &message)?;
                done.push(Replayed { key, work, commit, files: merged.files });
            }
        }
        Ok(done)
    }
}

/// The message of an entry with new trailers. `old` is that of its commit, which may list other work too.
fn replayed_message(entry: &Entry, old: &str, base: &str, omitted: &Omitted) -> String {
    let Entry { work, is_unchecked, .. } = entry;
    let own = old.split_once(TASK_TRAILER).filter(|_| old.matches(MERGE).count() == 1);
    let text =
        own.map_or_else(|| format!("{MERGE_SUBJECT}{}\n\n", work.name), |(text, _)| text.into());
    let mark = if *is_unchecked || omitted.checks.contains(&work.task_id.to_string()) {
        UNCHECKED
    } else {
        ""
    };
    format!("{text}{TASK_TRAILER}{}\n{}{BASE}{base}\n{mark}", work.task_id, trailer(work))
}
