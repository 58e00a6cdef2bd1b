//! A repository in memory. Each file is one line, so two changes conflict if they change the same file.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::convert::Infallible;

use super::super::*;

pub type Files = BTreeMap<String, String>;

#[derive(Default)]
pub struct World {
    /// The files and the parents of each commit, whose id is its index.
    commits: RefCell<Vec<(Files, Vec<CommitId>)>>,
    pub base: CommitId,
    pub series: Series,
    /// The tip of an open pull request.
    pub pushed: Option<CommitId>,
}

/// `a=1 b=` sets the file `a`, and deletes `b`.
pub fn edited(mut files: Files, change: &str) -> Files {
    for (path, text) in change.split_whitespace().filter_map(|it| it.split_once('=')) {
        match text {
            "" => files.remove(path),
            text => files.insert(path.into(), text.into()),
        };
    }
    files
}

/// The id of a tree object is the change that creates its files.
pub fn id_of(files: &Files) -> String {
    Vec::from_iter(files.iter().map(|(path, text)| format!("{path}={text}"))).join(" ")
}

fn delta(before: &Files, after: &Files) -> Delta {
    let mut patch = "0".repeat(40) + "\n";
    for path in BTreeSet::from_iter(before.keys().chain(after.keys())) {
        let [old, new] = [before, after].map(|files| files.get(path));
        if old != new {
            patch += &format!("diff --git {path} {path}\n");
            patch += old.map_or("new file mode 100644\n", |_| "");
            patch += new.map_or("deleted file mode 100644\n", |_| "");
            patch += "@@\n";
            patch.extend(old.map(|text| format!("-{text}\n")));
            patch.extend(new.map(|text| format!("+{text}\n")));
        }
    }
    parse_deltas(patch.as_bytes()).remove(0).1
}

fn merge(common: &Files, ours: &Files, theirs: &Files) -> Applied {
    let mut files = Files::new();
    let mut conflicts = BTreeSet::new();
    for path in BTreeSet::from_iter(common.keys().chain(ours.keys()).chain(theirs.keys())) {
        let [old, ours, theirs] = [common, ours, theirs].map(|files| files.get(path));
        if ours != theirs && ours != old && theirs != old {
            conflicts.insert(path.clone());
        }
        let text = if ours == old { theirs } else { ours };
        files.extend(text.map(|text| (path.clone(), text.clone())));
    }
    if conflicts.is_empty() { Applied::Clean(id_of(&files)) } else { Applied::Conflict(conflicts) }
}

impl World {
    pub fn new(files: &str) -> World {
        let mut world = World::default();
        world.base = world.create(edited(Files::new(), files), &[]);
        world.series.base = world.base.clone();
        world
    }

    fn create(&self, files: Files, parents: &[&CommitId]) -> CommitId {
        let mut commits = self.commits.borrow_mut();
        commits.push((files, parents.iter().copied().cloned().collect()));
        CommitId::new((commits.len() - 1).to_string())
    }

    pub fn files(&self, commit: &CommitId) -> Files {
        self.commits.borrow()[commit.parse::<usize>().unwrap()].0.clone()
    }

    fn parents(&self, commit: &CommitId) -> Vec<CommitId> {
        self.commits.borrow()[commit.parse::<usize>().unwrap()].1.clone()
    }

    pub fn ancestors(&self, commit: &CommitId) -> HashSet<CommitId> {
        let mut all = HashSet::new();
        let mut next = vec![commit.clone()];
        while let Some(commit) = next.pop() {
            if all.insert(commit.clone()) {
                next.extend(self.parents(&commit));
            }
        }
        all
    }

    fn merged(&self, one: &CommitId, other: &CommitId) -> Applied {
        let shared = &self.ancestors(one) & &self.ancestors(other);
        let newest = shared.iter().max_by_key(|id| id.parse::<usize>().unwrap()).unwrap();
        merge(&self.files(newest), &self.files(one), &self.files(other))
    }

    pub fn tip(&self) -> CommitId {
        self.series.tip.clone().unwrap_or_else(|| self.base.clone())
    }

    /// The user commits a change on the base.
    pub fn change(&mut self, change: &str) {
        self.base = self.create(edited(self.files(&self.base), change), &[&self.base]);
    }

    /// The user merges a commit, or squashes it and then makes a change. Returns false if it conflicts.
    pub fn take(&mut self, commit: &CommitId, squash: Option<&str>) -> bool {
        let Applied::Clean(files) = self.merged(&self.base, commit) else { return false };
        let files = edited(Files::new(), &format!("{files} {}", squash.unwrap_or_default()));
        self.base = match squash {
            Some(_) => self.create(files, &[&self.base]),
            None if self.ancestors(commit).contains(&self.base) => commit.clone(),
            None => self.create(files, &[&self.base, commit]),
        };
        true
    }

    /// Observes the base, and derives the branch.
    pub fn follow(&mut self) {
        let mut series = self.series.clone();
        let [known, all] = [&series.base, &self.base].map(|commit| self.ancestors(commit));
        series.forget_commits(|commit| !all.contains(commit), 0.0);
        let line =
            std::iter::successors(Some(self.base.clone()), |it| self.parents(it).first().cloned());
        let read = |id: CommitId| {
            let parent = &self.parents(&id)[0];
            BaseCommit {
                brings: &(&self.ancestors(&id) - &self.ancestors(parent)) - &known,
                delta: delta(&self.files(parent), &self.files(&id)),
                id,
            }
        };
        let commits = Vec::from_iter(line.take_while(|it| !known.contains(it)).map(read));
        let of_step = |step: &Step| {
            let [before, after] =
                [&step.placed.before, &step.placed.after].map(|it| edited(Files::new(), it));
            (step.id, delta(&before, &after))
        };
        let deltas = series.steps.iter().map(of_step).collect();
        let Ok(()) =
            observe(&mut series, &Vec::from_iter(commits.iter().rev()), &deltas, self, 0.0);
        series.retry_held();
        self.series = series;
        self.edit(|_| ());
    }

    pub fn edit(&mut self, edit: impl FnOnce(&mut Series)) {
        let mut series = self.series.clone();
        edit(&mut series);
        let Ok(_) = derive(&mut series, &self.base, self, 0.0);
        series.succeed(&self.series.branch, 0.0);
        self.series = series;
    }

    /// Merges work that has started from the merged branch.
    pub fn add(&mut self, name: &str, change: &str) -> StepId {
        self.follow();
        let from = self.tip();
        let commit = self.create(edited(self.files(&from), change), &[&from]);
        let own = Span { before: id_of(&self.files(&from)), after: id_of(&self.files(&commit)) };
        let version = Version {
            work: WorkId::new(name),
            name: name.into(),
            head: commit.clone(),
            ..Version::default()
        };
        let step = Step {
            results: vec![version],
            from,
            commit,
            placed: own.clone(),
            own,
            ..Step::default()
        };
        self.edit(|series| _ = series.add(step));
        self.series.last_id
    }

    pub fn discard(&mut self, name: &str) {
        self.follow();
        self.edit(|series| series.discard(&[WorkId::new(name)], 0.0).unwrap());
    }

    /// Such as `a:taken b:offered`.
    pub fn standings(&mut self) -> String {
        self.follow();
        let standing = |step: &Step| {
            let word = match (&step.uptake, &step.wish) {
                (Uptake::Taken(..), _) => "taken",
                (Uptake::Part(_), _) => "part",
                (Uptake::Reverted(_), _) => "reverted",
                (_, Wish::Offered) => "offered",
                (_, Wish::Held(_)) => "held",
                (_, Wish::Discarded | Wish::Replaced) => "out",
            };
            format!("{}:{word}", step.results.first().map_or("user", |it| &it.name))
        };
        Vec::from_iter(self.series.steps.iter().map(standing)).join(" ")
    }
}

impl Builder for World {
    type Error = Infallible;

    fn files_of(&self, commit: &CommitId) -> Result<String, Infallible> {
        Ok(id_of(&self.files(commit)))
    }

    fn apply(&self, files: &str, step: &Step) -> Result<Applied, Infallible> {
        Ok(merge(&self.files(&step.from), &edited(Files::new(), files), &self.files(&step.commit)))
    }

    fn merge(&self, commit: &CommitId, base: &CommitId) -> Result<Applied, Infallible> {
        Ok(self.merged(commit, base))
    }

    fn history(&self, series: &Series, base: &CommitId) -> Result<History, Infallible> {
        let count = |test: &dyn Fn(&CommitId) -> bool| {
            series.branch.links.iter().filter(|it| test(&it.commit)).count()
        };
        let in_base = self.ancestors(base);
        let pushed = self.pushed.as_ref().map(|tip| self.ancestors(tip)).unwrap_or_default();
        Ok(History {
            is_rewritten: !in_base.contains(&series.base),
            in_base: count(&|commit| in_base.contains(commit)),
            behind: count(&|commit| commit == base || !self.ancestors(commit).contains(base)),
            published: count(&|commit| pushed.contains(commit) || in_base.contains(commit)),
        })
    }

    fn commit(
        &self,
        commit: &NewCommit<'_>,
        files: &str,
        parent: &CommitId,
        base: &CommitId,
    ) -> Result<CommitId, Infallible> {
        let count = if matches!(commit, NewCommit::Merge) { 2 } else { 1 };
        Ok(self.create(edited(Files::new(), files), &[parent, base][..count]))
    }
}

impl Inquiry for World {
    type Error = Infallible;

    fn fit(&self, step: &Step, commit: &CommitId) -> Result<Fit, Infallible> {
        let files = id_of(&self.files(commit));
        Ok(match self.apply(&files, step)? {
            Applied::Clean(after) if after == files => Fit::Nothing,
            Applied::Clean(_) => Fit::More,
            Applied::Conflict(_) => Fit::OnlyConflicts,
        })
    }

    fn may_rename(&self, _: &CommitId, _: &Delta) -> Result<bool, Infallible> {
        Ok(false)
    }
}
