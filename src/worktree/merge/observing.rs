//! Reads the base's new commits for [`observe`], with the same few calls of git for any number of steps.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::repository::Repository;
use crate::domain::series::{
    BaseCommit, Delta, Deltas, Fit, Inquiry, Series, Span, Step, observe, parse_deltas,
};
use crate::domain::work::ids::CommitId;
use crate::worktree::{Result, WorktreeError};

/// More would not fit on a command line.
const MAX_PATHS: usize = 1000;

/// How many of the files that the base has added are compared with those of the steps.
const MAX_NEW_FILES: usize = 100;

/// The parents of some commits.
pub(super) struct Graph(HashMap<CommitId, Vec<CommitId>>);

impl Graph {
    pub fn parents(&self, commit: &CommitId) -> &[CommitId] {
        self.0.get(commit).map_or(&[], Vec::as_slice)
    }

    /// The commits on the first-parent line of `tip`, oldest first. Their changes are not read yet.
    pub fn line(&self, tip: &CommitId) -> Vec<BaseCommit> {
        let line = std::iter::successors(Some(tip), |commit| self.parents(commit).first());
        let line = Vec::from_iter(line.filter(|commit| self.0.contains_key(commit)));
        let mut seen = HashSet::new();
        let with_side = |id: &'_ CommitId| {
            let mut brings = HashSet::new();
            let mut next = vec![id.clone()];
            while let Some(commit) = next.pop() {
                if self.0.contains_key(&commit) && seen.insert(commit.clone()) {
                    next.extend_from_slice(self.parents(&commit));
                    brings.insert(commit);
                }
            }
            BaseCommit { id: id.clone(), brings, delta: Delta::default() }
        };
        line.into_iter().rev().map(with_side).collect()
    }
}

impl Repository {
    /// Notes what the base has taken since the branch was built.
    pub(super) fn observe(&self, series: &mut Series, base: &CommitId, now: f64) -> Result<()> {
        if series.base == *base || series.steps.iter().all(|step| step.is_expired(now)) {
            return Ok(());
        }
        let graph = self.graph(&[base], Some(&series.base))?;
        if !graph.0.values().flatten().any(|parent| *parent == series.base) {
            let dropped = self.graph(&[&series.base], Some(base))?;
            series.forget_commits(|commit| dropped.0.contains_key(commit), now);
        }

        let mut commits = graph.line(base);
        let mut deltas = Deltas::new();
        let links = series.offers().flat_map(|offer| &offer.links);
        let links = HashSet::<&CommitId>::from_iter(links.map(|link| &link.commit));
        if commits.iter().any(|commit| !links.contains(&commit.id)) {
            let steps = Vec::from_iter(series.steps.iter().filter(|step| !step.is_expired(now)));
            let found = self.deltas(&Vec::from_iter(steps.iter().map(|step| &step.placed)))?;
            deltas = steps.iter().map(|step| step.id).zip(found).collect();
            let mut paths = BTreeSet::from_iter(deltas.values().flat_map(Delta::paths));
            // The user may have given a new file another name.
            let mut added = BTreeSet::new();
            if steps.iter().any(|step| !step.is_taken() && deltas[&step.id].creates()) {
                let found = self.changed(&series.base, base, &["--no-renames", "--diff-filter=A"]);
                added = self.unless_partial(found)?.unwrap_or_default();
            }
            paths.extend(added.iter().take(MAX_NEW_FILES));
            self.read_changes(&mut commits, &graph, &paths)?;
        }
        observe(series, &Vec::from_iter(&commits), &deltas, self, now)
    }

    /// The commits of `tips` that `known` lacks.
    pub(super) fn graph(&self, tips: &[&str], known: Option<&str>) -> Result<Graph> {
        let mut input = String::from_iter(tips.iter().map(|tip| format!("{tip}\n")));
        input.extend(known.map(|known| format!("^{known}\n")));
        let listed = self.git.clone().feed(&["rev-list", "--parents", "--stdin"], &input)?;
        let entry = |line: &str| {
            let mut ids = line.split(' ').map(CommitId::new);
            Some((ids.next()?, ids.collect()))
        };
        Ok(Graph(listed.lines().filter_map(entry).collect()))
    }

    /// The change of each span.
    pub(super) fn deltas(&self, spans: &[&Span]) -> Result<Vec<Delta>> {
        let lines = spans.iter().map(|Span { before, after }| format!("{before} {after}\n"));
        let found = self.patches(&String::from_iter(lines), &[])?;
        if found.len() != spans.len() {
            return Err(WorktreeError::Failed(
                "the repository has lost the files of a result".into(),
            ));
        }
        Ok(found.into_iter().map(|(_, delta)| delta).collect())
    }

    /// Reads what these commits change in these files.
    pub(super) fn read_changes(
        &self,
        commits: &mut [BaseCommit],
        graph: &Graph,
        paths: &BTreeSet<&String>,
    ) -> Result<()> {
        let mut paths = Vec::from_iter(paths.iter().map(|path| path.as_str()));
        let (Some(first), Some(last), false) = (commits.first(), commits.last(), paths.is_empty())
        else {
            return Ok(());
        };
        let is_garbled = |path: &&str| path.starts_with('"') || path.contains('\u{fffd}');
        if paths.len() > MAX_PATHS || paths.iter().any(is_garbled) {
            paths.clear();
        }
        let change = |commit: &CommitId, since: &CommitId| match graph.parents(since).first() {
            Some(parent) => format!("{commit} {parent}\n"),
            None => format!("{commit}\n"),
        };
        let each = String::from_iter(commits.iter().map(|it| change(&it.id, &it.id)));
        let found = match self.unless_partial(self.patches(&each, &paths))? {
            Some(found) => found,
            None => self.patches(&change(&last.id, &first.id), &paths)?,
        };
        let mut found = HashMap::<String, Delta>::from_iter(found);
        for commit in commits {
            commit.delta = found.remove(&*commit.id).unwrap_or_default();
        }
        Ok(())
    }

    /// Whether one of the files of `change` has got another name between two commits or tree objects.
    pub(super) fn renames_between(&self, from: &str, to: &str, change: &Delta) -> Result<bool> {
        let diff = ["diff-tree", "-r", "-z", "--name-status", "--find-renames", "--diff-filter=R"];
        Ok(self
            .ask(&[&diff[..], &[from, to]].concat())?
            .split('\0')
            .any(|path| change.touches(path)))
    }

    /// Compares the two tree objects on each line, or a commit with its parent.
    fn patches(&self, lines: &str, paths: &[&str]) -> Result<Vec<(String, Delta)>> {
        if lines.is_empty() {
            return Ok(Vec::new());
        }
        let diff = ["diff-tree", "--stdin", "--root", "-r", "--unified=0", "--full-index"];
        let plain = ["--no-renames", "--no-prefix", "--no-ext-diff", "--no-textconv", "--"];
        let git = self.git.clone().variable("GIT_LITERAL_PATHSPECS", "1");
        // A larger file is compared as a whole.
        let git = git.setting("core.bigFileThreshold", "4m");
        Ok(parse_deltas(git.feed(&[&diff[..], &plain, paths].concat(), lines)?.as_bytes()))
    }
}

impl Inquiry for Repository {
    type Error = WorktreeError;

    fn fit(&self, step: &Step, commit: &CommitId) -> Result<Fit> {
        let fit = || {
            if !self.can_merge()? {
                return Ok(Fit::OnlyConflicts);
            }
            let merged = self.merge_exactly(&step.from, [commit, &step.commit])?;
            let changed = self.changed(commit, &merged.files, &[])?;
            Ok(if merged.is_clean && changed.is_empty() {
                Fit::Nothing
            } else if changed.is_subset(&merged.conflicts()) {
                Fit::OnlyConflicts
            } else {
                Fit::More
            })
        };
        Ok(self.unless_partial(fit())?.unwrap_or(Fit::OnlyConflicts))
    }

    fn may_rename(&self, commit: &CommitId, change: &Delta) -> Result<bool> {
        let renames = self.renames_between(&format!("{commit}^"), commit, change);
        Ok(self.unless_partial(renames)?.unwrap_or(true))
    }
}
