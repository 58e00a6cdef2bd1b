//! Asks git where the changes of results are. Each repository is opened once, and its answers are kept until a branch moves.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use crate::domain::merge::{Work, base_branch};
use crate::domain::work::advice::{Checkout, Destination};
use crate::domain::work::facts::{Location, Obscurity};
use crate::domain::work::ids::WorkId;
use crate::domain::worktree::DiffStat;
use crate::worktree::mirror::users_path;
use crate::worktree::{
    BranchFacts, BranchSummary, BuildsOn, Repository, Search, Seat, Target, WorktreeError,
};

/// Reflogs expire and commits are pruned without any branch moving.
const MAX_AGE: Duration = Duration::from_secs(60);

/// One result to look for.
pub(super) struct Question {
    pub work: Work,
    pub repository: String,
    pub base_branch: String,
    /// The branch or revision that its tree has started from.
    pub base_name: String,
    pub search: Search,
    /// Whether this host has the repository. Another one may have a clone at the same path, without the branch.
    pub is_here: bool,
    /// The checkout in which the reader runs git, and whether that takes `git -C`.
    pub seat: (String, bool),
}

/// What git says about one result.
#[derive(Debug, Clone, Default)]
pub(in crate::client) struct Answer {
    pub branch: BranchFacts,
    /// The size of work that was changed or partly taken by hand.
    pub stat: Option<DiffStat>,
    /// Why the location is unknown, if git has failed.
    pub error: Option<String>,
    pub destination: Option<Destination>,
    pub is_base_gone: bool,
    pub checkout: Option<Checkout>,
}

impl Answer {
    pub fn at(location: Location) -> Answer {
        Answer { branch: BranchFacts { location, ..BranchFacts::default() }, ..Answer::default() }
    }

    pub fn failed(error: &dyn std::fmt::Display) -> Answer {
        let unknown = Answer::at(Location::Unknown(Obscurity::GitFailed));
        Answer { error: Some(error.to_string()), ..unknown }
    }

    pub fn is_taken(&self) -> bool {
        self.branch.location == Location::BaseBranch
    }

    /// Whether the merged branch offers some version of all of it.
    pub fn is_on_offer(&self) -> bool {
        self.branch.rank.is_some()
            && !matches!(
                self.branch.location,
                Location::BaseBranch | Location::GoneBase | Location::PartlyTaken
            )
    }
}

/// What git says about one base branch.
#[derive(Debug, Default)]
pub(super) struct BaseAnswer {
    /// Present if its merged branch offers one of the results.
    pub merged: Option<BranchSummary>,
    /// The references of its earlier merged branches, each with the time at which it was set aside.
    pub set_aside: Vec<(f64, String)>,
}

#[derive(Debug, Default)]
pub(super) struct Answers {
    pub results: HashMap<WorkId, Answer>,
    /// By the repository and the base branch.
    pub bases: BTreeMap<(String, String), BaseAnswer>,
}

/// The earlier answers, by repository. Pages and `--watch` ask the same every second.
#[derive(Default)]
pub(crate) struct GitMemory(Mutex<HashMap<String, Known>>);

struct Known {
    /// The branches for which the answers hold.
    listing: String,
    since: Instant,
    results: HashMap<(String, Work, Search), (BranchFacts, Option<DiffStat>)>,
    merged: HashMap<String, BranchSummary>,
}

impl Known {
    fn empty(repository: &Repository) -> Known {
        Known {
            listing: repository.listing.clone(),
            since: Instant::now(),
            results: HashMap::new(),
            merged: HashMap::new(),
        }
    }
}

impl GitMemory {
    /// The lock is not held while git runs, since a dead mount must not block the questions about other repositories.
    fn take(&self, path: &str, repository: &Repository) -> Known {
        let known = self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(path);
        let holds = |it: &Known| it.listing == repository.listing && it.since.elapsed() < MAX_AGE;
        known.filter(holds).unwrap_or_else(|| Known::empty(repository))
    }

    fn keep(&self, path: &str, known: Known) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(path.into(), known);
    }
}

/// Answers every question, if only with "unknown". This blocks.
pub(super) fn ask_git(
    questions: &[Question],
    lists_set_aside: bool,
    memory: &GitMemory,
) -> Answers {
    let mut by_repository: BTreeMap<&str, BTreeMap<&str, Vec<&Question>>> = BTreeMap::new();
    for question in questions {
        let by_base = by_repository.entry(&question.repository).or_default();
        by_base.entry(&question.base_branch).or_default().push(question);
    }

    let mut answers = Answers::default();
    for (path, by_base) in by_repository {
        let repository = match Repository::read(path) {
            Ok(repository) => repository,
            Err(error) => {
                answers.fail(by_base.values().flatten().copied(), &error);
                continue;
            }
        };
        let mut known = memory.take(path, &repository);
        for (base_branch, questions) in by_base {
            // Such a base is compared with `HEAD`, which can move without any branch.
            let mut forgotten = Known::empty(&repository);
            let known =
                if repository.has_branch(base_branch) { &mut known } else { &mut forgotten };
            let mut base = Base { repository: &repository, base_branch, target: None, known };
            match base.answer_all(&questions, lists_set_aside) {
                Ok((results, about_base)) => {
                    answers.results.extend(results);
                    answers.bases.insert((path.into(), base_branch.into()), about_base);
                }
                Err(error) => answers.fail(questions, &error),
            }
        }
        memory.keep(path, known);
    }
    answers
}

impl Answers {
    fn fail<'a>(
        &mut self,
        questions: impl IntoIterator<Item = &'a Question>,
        error: &dyn std::fmt::Display,
    ) {
        for question in questions {
            self.results.insert(question.work.tree_id.clone(), question.unanswered(error));
        }
    }
}

impl Question {
    fn unanswered(&self, error: &dyn std::fmt::Display) -> Answer {
        if !self.is_here {
            Answer::at(Location::Unknown(Obscurity::OtherHost))
        } else if is_gone(Path::new(&self.repository)) {
            Answer::at(Location::Unknown(Obscurity::RepositoryGone))
        } else {
            Answer::failed(error)
        }
    }
}

/// Whether there is certainly no checkout and no bare repository at this path.
fn is_gone(repository: &Path) -> bool {
    [".git", "HEAD"].iter().all(|name| matches!(repository.join(name).try_exists(), Ok(false)))
}

/// The questions about one base branch.
struct Base<'a> {
    repository: &'a Repository,
    base_branch: &'a str,
    /// It is read when the first answer is not known yet.
    target: Option<Target>,
    known: &'a mut Known,
}

impl Base<'_> {
    /// An error about the base makes all of its results unknown, and one about a result only that.
    fn answer_all(
        &mut self,
        questions: &[&Question],
        lists_set_aside: bool,
    ) -> Result<(Vec<(WorkId, Answer)>, BaseAnswer), WorktreeError> {
        let is_base_gone = self.repository.is_base_gone(self.base_branch)?;
        let mut results = Vec::new();
        for question in questions {
            let key = (question.base_branch.clone(), question.work.clone(), question.search);
            let found = match self.known.results.get(&key) {
                Some(known) => Ok(known.clone()),
                None => locate(self.repository, self.target()?, question),
            };
            let answer = match found {
                Ok((branch, _)) if branch.location == Location::Deleted && !question.is_here => {
                    Answer::at(Location::Unknown(Obscurity::OtherHost))
                }
                Ok((branch, stat)) => {
                    self.known.results.insert(key, (branch.clone(), stat));
                    let (root, is_elsewhere) = &question.seat;
                    let seat = Seat { root, is_elsewhere: *is_elsewhere };
                    let destination = Some(self.repository.destination(self.base_branch, seat));
                    let checkout = branch.checkout.as_ref().and_then(|path| {
                        if !is_elsewhere && Path::new(path) == Path::new(root) {
                            return Some(Checkout::Readers);
                        }
                        users_path(path).map(Checkout::Other)
                    });
                    Answer { branch, stat, error: None, destination, is_base_gone, checkout }
                }
                Err(error) => question.unanswered(&error),
            };
            results.push((question.work.tree_id.clone(), answer));
        }

        let mut about_base = BaseAnswer::default();
        if results.iter().any(|(_, answer)| answer.is_on_offer()) {
            about_base.merged = Some(self.merged_branch()?);
        }
        if lists_set_aside {
            about_base.set_aside = self.repository.set_aside(self.base_branch, None)?;
        }
        Ok((results, about_base))
    }

    fn merged_branch(&mut self) -> Result<BranchSummary, WorktreeError> {
        if let Some(known) = self.known.merged.get(self.base_branch) {
            return Ok(known.clone());
        }
        let summary = self.repository.summary(self.target()?)?;
        self.known.merged.insert(self.base_branch.into(), summary.clone());
        Ok(summary)
    }

    fn target(&mut self) -> Result<&Target, WorktreeError> {
        let target = match self.target.take() {
            Some(target) => target,
            None => self.repository.target(self.base_branch)?,
        };
        Ok(self.target.insert(target))
    }
}

fn locate(
    repository: &Repository,
    target: &Target,
    question: &Question,
) -> Result<(BranchFacts, Option<DiffStat>), WorktreeError> {
    let is_on_base = base_branch(&question.base_name) == question.base_branch;
    let builds_on = if is_on_base { BuildsOn::Base } else { BuildsOn::OtherBranch };
    let facts = repository.locate(target, &question.work, builds_on, question.search)?;
    let is_resized =
        facts.location == Location::PartlyTaken || facts.location.is_open() && facts.is_extended;
    if !is_resized {
        return Ok((facts, None));
    }
    let (diff, _) = repository.open_diff(target, &question.work, &question.base_name, 0)?;
    Ok((facts, Some(diff.decoded().stat)))
}
