//! Reviewing results: the changes of the last turn, the user's marks and drafts, and a merged branch as a whole.

use std::collections::{BTreeMap, HashMap};

use super::{Changes, MergedBranch, Queue, WorkSummary};
use crate::domain::checkouts::Home;
use crate::domain::secret::masked;
use crate::domain::series::Version;
use crate::domain::work::evidence::TestEvidence;
use crate::domain::worktree::Worktree;
use crate::error::{Error, InvalidArgument};
use crate::off_thread::off_thread;
use crate::store::ops::{SetNote, notes, stored_results, stored_turns, work_items};
use crate::worktree::{DiffRange, Logged, Repository};

/// The name of a note of this kind. Each user of a store has their own.
fn own(queue: &Queue, kind: &str) -> String {
    format!("{kind} {} ", queue.identity().unwrap_or_default())
}

/// Begins the name of the note with the comments of a reply. All users see those.
const SENT: &str = "sent ";

/// The reviewed commit of each tree that has one.
async fn marks(queue: &Queue) -> Result<HashMap<String, String>, Error> {
    let marks = queue.read(notes(own(queue, "mark"))).await?;
    Ok(marks.into_iter().map(|((tree_id, _), commit)| (tree_id, commit)).collect())
}

/// Whether the user has reviewed a result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reviewed {
    /// It has no mark.
    No,
    /// Another version has the mark, such as the one before a reply or a repair.
    Outdated,
    /// This version has the mark.
    Yes,
}

impl Reviewed {
    fn of(marks: &HashMap<String, String>, tree_id: &str, head: &str) -> Reviewed {
        match marks.get(tree_id) {
            None => Reviewed::No,
            Some(commit) if commit == head => Reviewed::Yes,
            Some(_) => Reviewed::Outdated,
        }
    }
}

/// A merged branch with its commits.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct MergedReview {
    /// Its check and its size.
    pub branch: MergedBranch,
    /// Oldest first.
    pub commits: Vec<MergedCommit>,
    /// Its whole diff.
    pub range: DiffRange,
}

/// A commit of a merged branch.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct MergedCommit {
    /// The id of the commit.
    pub id: String,
    /// Its first line.
    pub subject: String,
    /// Absent for a revert, a reverted result and a commit by hand.
    pub result: Option<MergedResult>,
    /// Whether the user has committed it on the merged branch.
    pub is_by_hand: bool,
}

/// The result that a commit brings. After a reply, two commits have the same one.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct MergedResult {
    /// The id of its latest merged task.
    pub task_id: String,
    /// The name of its work.
    pub name: String,
    /// The title of its work, if an agent did it.
    pub title: Option<String>,
    /// The commit of its own branch that was merged.
    pub head: String,
    /// Whether that commit was reviewed.
    pub reviewed: Reviewed,
    /// What the tests prove about that commit.
    pub evidence: Option<TestEvidence>,
}

/// The ends of a task's diff. `None` for the copy in the store.
pub fn range_of(changes: &Changes) -> Option<DiffRange> {
    changes.range.clone()
}

/// The changes since the user's last reply, with the repairs that followed it, and whether the commit before them was reviewed.
/// `None` if the whole diff has nothing else, or git cannot tell.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn last_turn(
    queue: &Queue,
    changes: &Changes,
) -> Result<Option<(DiffRange, bool)>, Error> {
    let Worktree { task_id, tree_id, .. } = &changes.worktree;
    let Some(whole) = changes.range.clone().filter(|_| task_id != tree_id) else { return Ok(None) };
    let mut turns = queue.conversation(task_id).await?;
    turns.truncate(turns.iter().position(|turn| turn.task.id == *task_id).map_or(0, |at| at + 1));
    let reply = turns.iter().rposition(|turn| !turn.is_repair && turn.task.retry_of.is_none());
    let ids: Vec<String> = turns.into_iter().map(|turn| turn.task.id).collect();
    let before = &ids[..reply.unwrap_or(0)];
    let mut trees = queue.worktrees(before.to_vec()).await?;
    let Some(earlier) = before.iter().rev().find_map(|id| trees.remove(id)) else {
        return Ok(None);
    };
    let was_reviewed = reviewed(queue, &earlier).await? == Reviewed::Yes;
    let latest = changes.worktree.clone();
    let read =
        move || Repository::read(&latest.repository)?.changes_after(&earlier, &latest, &whole);
    Ok(off_thread(read)
        .await
        .ok()
        .and_then(Result::ok)
        .flatten()
        .map(|range| (range, was_reviewed)))
}

/// Whether the commit `head` of this worktree was reviewed.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn reviewed(queue: &Queue, tree: &Worktree) -> Result<Reviewed, Error> {
    Ok(Reviewed::of(&marks(queue).await?, &tree.tree_id, &tree.head))
}

/// Marks the commit that the user has read of a task's work as reviewed. Without a commit, removes the mark.
///
/// # Errors
/// [`Error::Argument`] when the task has no worktree, [`Error::Store`] when the store cannot be written.
pub async fn mark_reviewed(
    queue: &Queue,
    task_id: &str,
    commit: Option<&str>,
) -> Result<(), Error> {
    let is_id =
        |id: &str| matches!(id.len(), 40 | 64) && id.bytes().all(|it| it.is_ascii_hexdigit());
    let Some(tree) = queue.worktree(task_id).await?.filter(|_| commit.is_none_or(is_id)) else {
        let rule = "name a task with a worktree, and a commit of its branch";
        return Err(
            InvalidArgument { what: "a review", given: "without a result".into(), rule }.into()
        );
    };
    Ok(queue
        .write(SetNote {
            task_id: tree.tree_id,
            name: own(queue, "mark"),
            value: commit.map(Into::into),
        })
        .await?)
}

/// Reads the unsent parts of the user's replies, by the id of the conversation's first task and the name of the part.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn drafts(queue: &Queue) -> Result<HashMap<(String, String), String>, Error> {
    queue.read(notes(own(queue, "draft"))).await
}

/// Stores one part of a draft, or without a value removes it.
///
/// # Errors
/// [`Error::Store`] when the store cannot be written.
pub async fn save_draft(
    queue: &Queue,
    task_id: &str,
    part: &str,
    value: Option<&str>,
) -> Result<(), Error> {
    let name = own(queue, "draft") + part;
    Ok(queue.write(SetNote { task_id: task_id.into(), name, value: value.map(Into::into) }).await?)
}

/// Stores the comments on lines that a reply has sent.
///
/// # Errors
/// [`Error::Store`] when the store cannot be written.
pub async fn save_sent_comments(
    queue: &Queue,
    reply_id: &str,
    comments: String,
) -> Result<(), Error> {
    let turns = queue.conversation(reply_id).await?;
    let task_id = turns.first().map_or(reply_id, |first| &first.task.id).to_owned();
    // The number keeps the notes of a conversation in order.
    let name = format!("{SENT}{:06} {reply_id}", turns.len());
    Ok(queue.write(SetNote { task_id, name, value: Some(comments) }).await?)
}

/// Reads the comments of each reply, with the id of its conversation's first task. Those of a conversation are in order.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn sent_comments(queue: &Queue) -> Result<Vec<(String, String)>, Error> {
    let sorted = BTreeMap::from_iter(queue.read(notes(SENT.into())).await?);
    Ok(sorted.into_iter().map(|((first_id, _), comments)| (first_id, comments)).collect())
}

/// The message of work that is [marked](WorkSummary::is_marked), for a screen that shows its evidence in another place.
pub fn without_evidence(work: &WorkSummary) -> &str {
    &work.brief
}

/// Reads the merged branches with work that the user has not taken. If the queue's directory is in a repository, only those of
/// that repository.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn merged_branches(queue: &Queue) -> Result<Vec<MergedBranch>, Error> {
    let (queue, here) = (queue.abridged(), queue.checkouts());
    let mut results = queue.read(stored_results(None)).await?;
    results.retain(|it| !here.excludes(&Home::Root(it.tree.repository.clone())));
    Ok(queue.inbox(results, f64::INFINITY).await?.branches)
}

/// Reads the commits of a merged branch. The inner error says why git cannot show them.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn merged_review(
    queue: &Queue,
    branch: MergedBranch,
) -> Result<Result<MergedReview, String>, Error> {
    let (path, base) = (branch.repository.clone(), branch.base_branch.clone());
    let read = move || {
        let repository = Repository::read(&path)?;
        repository.merged_commits(&repository.target(&base)?)
    };
    let (logged, range) = match off_thread(read).await.unwrap_or_else(|error| Err(error.into())) {
        Ok(found) => found,
        Err(error) => return Ok(Err(error.to_string())),
    };
    let works = || logged.iter().filter_map(|commit| commit.result.as_ref());
    let marks = marks(queue).await?;
    let items = queue.read(work_items(works().map(|it| it.task.to_string()).collect())).await?;
    let turns = queue.read(stored_turns(works().map(|it| it.work.to_string()).collect())).await?;
    let result = |Version { name, work: tree_id, task: task_id, head, .. }: Version| MergedResult {
        title: items.get(&*task_id).filter(|item| item.is_agent).map(|item| item.title.clone()),
        reviewed: Reviewed::of(&marks, &tree_id, &head),
        evidence: turns.get(&*tree_id).and_then(|turns| turns.evidence_of(&head)),
        task_id: task_id.to_string(),
        name,
        head: head.to_string(),
    };
    let commit = |Logged { id, subject, result: version, is_by_hand }: Logged| {
        let result = version.map(result);
        let title = || result.as_ref().map(|it| it.title.as_ref().unwrap_or(&it.name).clone());
        MergedCommit {
            id,
            subject: masked(&subject.or_else(title).unwrap_or_default()),
            result,
            is_by_hand,
        }
    };
    Ok(Ok(MergedReview { branch, commits: logged.into_iter().map(commit).collect(), range }))
}
