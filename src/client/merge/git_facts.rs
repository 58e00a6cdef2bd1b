//! Asks git where the changes of results are. Each repository is opened once.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;

use crate::domain::merge::Work;
use crate::domain::merge::base_branch;
use crate::domain::work::advice::{Checkout, Destination};
use crate::domain::work::facts::{Location, Obscurity};
use crate::domain::work::ids::{CommitId, WorkId};
use crate::domain::worktree::DiffStat;
use crate::worktree::mirror::users_path;
use crate::worktree::{
    BranchFacts, BranchSummary, BuildsOn, Repository, Search, Seat, Sought, WorktreeError,
};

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

/// What a screen shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shown {
    Results,
    /// Also their merged branches. The size of those takes a diff of all results.
    Branches,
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
    /// The size of that branch, for [`Shown::Branches`].
    pub stat: Option<DiffStat>,
    /// The user's own commits that it has had to leave out, each with the time of that.
    pub left_out: Vec<(f64, CommitId)>,
}

#[derive(Debug, Default)]
pub(super) struct Answers {
    pub results: HashMap<WorkId, Answer>,
    /// By the repository and the base branch.
    pub bases: BTreeMap<(String, String), BaseAnswer>,
}

/// Answers every question, if only with "unknown". This blocks.
pub(super) fn ask_git(questions: &[Question], shown: Shown) -> Answers {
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
        for (base_branch, questions) in by_base {
            match answer_all(&repository, base_branch, &questions, shown) {
                Ok((results, about_base)) => {
                    answers.results.extend(results);
                    answers.bases.insert((path.into(), base_branch.into()), about_base);
                }
                Err(error) => answers.fail(questions, &error),
            }
        }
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

/// Answers the questions about one base branch.
fn answer_all(
    repository: &Repository,
    base: &str,
    questions: &[&Question],
    shown: Shown,
) -> Result<(Vec<(WorkId, Answer)>, BaseAnswer), WorktreeError> {
    let is_base_gone = repository.is_base_gone(base)?;
    let target = repository.target(base)?;
    let sought = Vec::from_iter(questions.iter().map(|question| Sought {
        work: question.work.clone(),
        builds_on: if base_branch(&question.base_name) == base {
            BuildsOn::Base
        } else {
            BuildsOn::OtherBranch
        },
        search: question.search,
    }));
    let mut results = Vec::new();
    for (question, branch) in questions.iter().zip(repository.locate(&target, &sought)?) {
        let mut answer = Answer::at(Location::Unknown(Obscurity::OtherHost));
        if branch.location != Location::Deleted || question.is_here {
            let mut stat = None;
            if branch.location == Location::PartlyTaken
                || branch.location.is_open() && branch.is_extended
            {
                let diff = repository.open_diff(&target, &question.work, &question.base_name, 0)?;
                stat = diff.map(|(diff, _)| diff.decoded().stat);
            }
            let (root, is_elsewhere) = &question.seat;
            let destination =
                Some(repository.destination(base, Seat { root, is_elsewhere: *is_elsewhere }));
            let checkout = branch.checkout.as_ref().and_then(|path| {
                if !is_elsewhere && Path::new(path) == Path::new(root) {
                    return Some(Checkout::Readers);
                }
                users_path(path).map(Checkout::Other)
            });
            answer = Answer { branch, stat, error: None, destination, is_base_gone, checkout };
        }
        results.push((question.work.tree_id.clone(), answer));
    }

    let is_on_offer = results.iter().any(|(_, answer)| answer.is_on_offer());
    let merged = is_on_offer.then(|| repository.summary(&target)).transpose()?;
    let has_stat = is_on_offer && shown == Shown::Branches;
    let stat = has_stat.then(|| repository.merged_stat(&target)).transpose()?;
    Ok((results, BaseAnswer { merged, stat, left_out: target.left_out() }))
}
