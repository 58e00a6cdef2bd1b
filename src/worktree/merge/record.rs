//! Reads and writes the series of a base.
//!
//! It is the file `series.json` in a commit under `refs/leasehold/series/`. So it moves together with the merged branch and reaches
//! a box, and that commit keeps alive what the steps need.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::sync::{Mutex, PoisonError};

use super::repository::{NEXT_SERIES, Repository, SERIES};
use super::trailers::is_id;
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::merged_branch;
use crate::domain::series::{Offer, Series, latest_versions};
use crate::domain::work::checked::Checked;
use crate::domain::work::ids::CommitId;
use crate::worktree::{Result, WorktreeError};

const FILE: &str = "series.json";
/// Begins the reflog's message for a tip. The result of its checks follows.
pub(super) const CHECKED: &str = "leasehold: ";

/// The record that was read last, with the id of its commit. A screen or a merge asks for the same one several times.
static LAST_READ: Mutex<Option<(String, Series)>> = Mutex::new(None);

/// A base branch and its merged branch, as they are now.
#[derive(Debug, Clone)]
pub(crate) struct Target {
    pub base_branch: String,
    pub(super) base: CommitId,
    /// The stored series, updated with the base's new commits and the user's own. The merged branch may lag behind it.
    pub(super) series: Series,
    /// The commit with the stored record.
    pub(super) record: Option<String>,
    /// The tip and the history that the merged branch has now.
    pub(super) tip: Option<CommitId>,
    pub(super) offer: Offer,
    /// If the base branch is gone, the same for its last commit.
    pub(super) gone_base: Option<Box<Target>>,
}

impl Target {
    /// The ids of the tasks whose results are offered.
    pub(super) fn task_ids(&self) -> Vec<String> {
        latest_versions(self.series.offered()).iter().map(|it| it.task.to_string()).collect()
    }

    /// The user's own commits that the branch has had to leave out, each with the time of that.
    pub(crate) fn left_out(&self) -> Vec<(f64, CommitId)> {
        let own = self.series.held().filter(|step| step.results.is_empty());
        own.filter_map(|step| Some((step.closed_at?, step.commit.clone()))).collect()
    }

    /// Whether the branch must be derived and checked before it can be taken. That is not so after a fast-forward to one of its own
    /// commits.
    pub(super) fn is_due(&self) -> bool {
        let Series { base, branch, checked, is_retry_due, .. } = &self.series;
        let rest = branch.links.iter().skip_while(|link| link.commit != self.base);
        let is_ahead = rest.clone().next().is_some() && rest.skip(1).all(|it| it.drops.is_empty());
        checked.is_none() || *is_retry_due || *base != self.base && !is_ahead
    }
}

/// A reference with slashes would be in the way of that of a later base, such as `fix` after `fix/login`.
pub(super) fn record_reference(base_branch: &str) -> String {
    format!("{SERIES}{}", base_branch.replace('%', "%25").replace('/', "%2F"))
}

fn next_reference(base_branch: &str) -> String {
    record_reference(base_branch).replacen(SERIES, NEXT_SERIES, 1)
}

/// Every id in a series. A task can write to the repository, and they become arguments of git.
fn ids_in(series: &Series) -> impl Iterator<Item = &str> {
    let of_steps = series.steps.iter().flat_map(|step| {
        let versions = step.results.iter().flat_map(|it| [&*it.base, &*it.head]);
        let spans = [&step.own, &step.placed].into_iter().flat_map(|it| [&*it.before, &*it.after]);
        let commits = [&step.from, &step.commit].into_iter().chain(step.uptake.commit());
        commits.map(|id| &**id).chain(versions).chain(spans)
    });
    let links = series.offers().flat_map(|offer| &offer.links);
    let ends = series.tip.iter().chain([&series.base]).map(|id| &**id);
    of_steps.chain(links.flat_map(|link| [&*link.commit, &*link.files])).chain(ends)
}

impl Repository {
    /// Whether [`Repository::target`] has a commit to compare with.
    pub(super) fn has_base(&self, base_branch: &str) -> Result<bool> {
        Ok(self.branches.contains_key(base_branch) || self.has("HEAD")?)
    }

    /// Reads what the merged branch of a base holds. Uses `HEAD` if the base is not a branch.
    pub(crate) fn target(&self, base_branch: &str) -> Result<Target> {
        if let Some(branch) = self.branches.get(base_branch) {
            return self.target_at(base_branch, branch.tip.clone());
        }
        let head = CommitId::new(self.git.text(["rev-parse", "--verify", "HEAD"])?);
        let mut target = self.target_at(base_branch, head)?;
        if let Some(last) = self.last_checked_out(base_branch)? {
            target.gone_base = Some(Box::new(self.target_at(base_branch, last)?));
        }
        Ok(target)
    }

    /// The commit at which the checkout has last left a branch. Its own reflog is deleted with it, but that of `HEAD` stays.
    fn last_checked_out(&self, branch: &str) -> Result<Option<CommitId>> {
        let moves =
            self.ask(&["log", "--walk-reflogs", "-1000", "--format=%H %gs", "HEAD", "--"])?;
        let leaving = format!("checkout: moving from {branch} to ");
        let mut entries = moves.lines().filter_map(|line| line.split_once(' '));
        let before = entries.find(|(_, what)| what.starts_with(&leaving)).and(entries.next());
        Ok(before.map(|(commit, _)| CommitId::new(commit)))
    }

    fn target_at(&self, base_branch: &str, base: CommitId) -> Result<Target> {
        let now = SystemClock.now();
        let tip = self.branches.get(&merged_branch(base_branch)).map(|it| it.tip.clone());
        let mut series = match (self.stored_series(base_branch)?, &tip) {
            (Some(series), _) if series.tip == tip => series,
            (Some(series), _) => self.adopt(series, tip.as_ref(), &base, now)?,
            (None, Some(tip)) => self.import(base_branch, tip, &base, now)?,
            (None, None) => Series { base: base.clone(), ..Series::default() },
        };
        series.branch.links.iter().for_each(|link| self.note_files(&link.commit, &link.files));
        self.observe(&mut series, &base, now)?;
        Ok(Target {
            base_branch: base_branch.into(),
            record: self.records.get(&record_reference(base_branch)).cloned(),
            offer: series.branch.clone(),
            gone_base: None,
            base,
            series,
            tip,
        })
    }

    /// The series as it was last written.
    pub(super) fn stored_series(&self, base_branch: &str) -> Result<Option<Series>> {
        let tip = self.branches.get(&merged_branch(base_branch)).map(|branch| &branch.tip);
        let Some(stored) = self.read_record(&record_reference(base_branch))? else {
            return Ok(None);
        };
        if stored.tip.as_ref() == tip {
            return Ok(Some(stored));
        }
        let next = self.read_record(&next_reference(base_branch))?;
        Ok(Some(next.filter(|next| next.tip.as_ref() == tip).unwrap_or(stored)))
    }

    fn read_record(&self, reference: &str) -> Result<Option<Series>> {
        let Some(record) = self.records.get(reference) else { return Ok(None) };
        let last_read = || LAST_READ.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, series)) = last_read().as_ref().filter(|(id, _)| id == record) {
            return Ok(Some(series.clone()));
        }
        let text = self.ask(&["cat-file", "blob", &format!("{record}:{FILE}")])?;
        let damaged = |why: &dyn std::fmt::Display| {
            WorktreeError::Failed(format!(
                "{reference} is damaged, or from a later version ({why}); after `git update-ref -d {reference}`, it is made again from the merged branch"
            ))
        };
        let series: Series = serde_json::from_str(&text).map_err(|error| damaged(&error))?;
        if !ids_in(&series).all(is_id) {
            return Err(damaged(&"an id is not valid"));
        }
        *last_read() = Some((record.clone(), series.clone()));
        Ok(Some(series))
    }

    /// Stores a series, and moves the merged branch to its tip. Fails if either has changed since this repository was opened.
    ///
    /// git moves one reference after the other. So the record is first named under [`NEXT_SERIES`], where a reader finds it if only
    /// the branch has moved. The caller must hold the repository's lock.
    pub(super) fn store(&self, base_branch: &str, series: &Series, now: f64) -> Result<()> {
        self.write(base_branch, series, series.tip.as_deref(), now)
    }

    /// As [`Repository::store`], but the branch stays where it is.
    pub(super) fn store_record(&self, base_branch: &str, series: &Series, now: f64) -> Result<()> {
        self.write(base_branch, series, None, now)
    }

    fn write(&self, base_branch: &str, series: &Series, tip: Option<&str>, now: f64) -> Result<()> {
        let record = self.record_of(base_branch, series, now)?;
        let name = merged_branch(base_branch);
        let old_tip = self.branches.get(&name).map(|branch| &*branch.tip);
        let reference = record_reference(base_branch);
        let old_record = self.records.get(&reference).map(String::as_str);
        let next = next_reference(base_branch);
        let old_next = self.records.get(&next).map(String::as_str);
        let mut commands = String::new();
        for (reference, new, old) in [
            (next, Some(&*record), old_next),
            (format!("refs/heads/{name}"), tip, old_tip),
            (reference, Some(&*record), old_record),
        ] {
            // A git that was killed leaves this file.
            let _ = fs::remove_file(self.common_dir.join(format!("{reference}.lock")));
            commands += &match (new, old) {
                (Some(new), Some(old)) if new != old => format!("update {reference} {new} {old}\n"),
                (Some(new), None) => format!("create {reference} {new}\n"),
                (_, old) => format!("verify {reference} {}\n", old.unwrap_or_default()),
            };
        }
        let checked = series.checked.as_ref().unwrap_or(&Checked::Nothing).text();
        let update = ["update-ref", "--no-deref", "-m", &format!("{CHECKED}{checked}"), "--stdin"];
        // The record gets no reflog, which would keep expired steps alive.
        let git = self.git.clone().setting("core.logAllRefUpdates", "true");
        git.feed(&update, &commands).map(drop)
    }

    /// Writes the commit with a series. Its parents and subdirectories keep git from pruning the objects of the steps.
    fn record_of(&self, base_branch: &str, series: &Series, now: f64) -> Result<String> {
        let links = || series.offers().flat_map(|offer| &offer.links);
        let steps = || series.steps.iter().filter(|step| !step.is_expired(now));
        let linked = BTreeSet::from_iter(links().map(|link| &*link.commit));
        let tips = series.offers().filter_map(|offer| offer.links.last()).map(|it| &*it.commit);
        let own = steps().map(|step| &*step.commit).filter(|commit| !linked.contains(commit));
        let parents = BTreeSet::from_iter(tips.chain(own).chain([&*series.base]));

        let mut placed =
            BTreeSet::from_iter(steps().flat_map(|it| [&it.placed.before, &it.placed.after]));
        let own = steps().flat_map(|step| [&step.own.before, &step.own.after]);
        for files in own.chain(links().map(|link| &link.files)) {
            placed.remove(files);
        }
        let blob = self.git.store(&serde_json::to_vec(series).map_err(io::Error::from)?)?;
        let mut entries = format!("100644 blob {blob}\t{FILE}\n");
        entries.extend(placed.iter().map(|files| format!("040000 tree {files}\t{files}\n")));
        let files = self.git.clone().feed(&["mktree", "--missing"], &entries)?;
        let message = format!("Record what {} holds", merged_branch(base_branch));
        self.commit(&files, &Vec::from_iter(parents), &message)
    }
}
