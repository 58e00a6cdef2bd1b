//! The branch and the diff on the page of a task.

use std::sync::Arc;

use actix_web::web::{Data, Path};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::{Changes, ResultState, TaskDetail};
use leasehold::client::{WorkReason, WorkState, WorkSummary};
use leasehold::internal::domain::words::plural;
use leasehold::internal::domain::worktree::Worktree;
use leasehold::internal::{last_turn, range_of};
use maud::{Html, html};

use super::diff::{self, Listing, Shown, View};
use super::round::merged_url;
use super::{Reader, answer, copyable};
use crate::server::answers::WholeTask;
use crate::server::api::diffs::with_git;
use crate::server::merges::git_timeout;
use crate::server::problem::Answer;
use crate::server::{ROOT, Web};
use crate::view::harmless::harmless;
use crate::view::worktrees::{Stat, notes};

/// The diff of a task's page, with notes about its source.
#[derive(Default)]
pub(super) struct TaskChanges {
    /// The worktree with the commit that the diff ends at.
    pub tree: Option<Worktree>,
    /// The size of the whole diff.
    stat: Option<Stat>,
    pub listing: Option<Arc<Listing>>,
    /// How many files the last turn has changed, if earlier turns have changes too.
    last_turn: Option<usize>,
    /// Whether the listing has only those.
    is_last_turn: bool,
    /// Whether the reader has marked the work before the last turn as reviewed.
    was_reviewed: bool,
    notes: Vec<String>,
}

impl TaskChanges {
    pub(super) fn has_files(&self) -> bool {
        self.listing.as_ref().is_some_and(|listing| listing.count() > 0)
    }
}

/// Asks git, and falls back to the copy in the store.
pub(super) async fn read(
    web: &Web,
    detail: &TaskDetail,
    view: &View,
    reader: &Reader,
) -> Answer<TaskChanges> {
    let Some(tree) = &detail.worktree else { return Ok(TaskChanges::default()) };
    let changes = async {
        from_git(reader, detail, web.changes(&detail.task, Some(0)).await.ok()?, view).await
    };
    if let Ok(Some(changes)) = tokio::time::timeout(2 * git_timeout(), changes).await {
        return Ok(changes);
    }
    let stored = web.queue.diff(&tree.task_id).await?;
    let lack = format!("uncommitted work in {} on {} is not shown", tree.path, tree.host);
    let mut notes = Vec::from_iter((!tree.is_committed).then_some(lack));
    if stored.as_ref().is_some_and(|diff| diff.is_truncated) {
        notes.push(
            "git cannot show the diff on this host, and the copy in the store is incomplete".into(),
        );
    }
    Ok(TaskChanges {
        tree: Some(tree.clone()),
        stat: stored.as_ref().map(|diff| diff.stat.into()),
        listing: stored.map(Listing::stored),
        notes,
        ..TaskChanges::default()
    })
}

async fn from_git(
    reader: &Reader,
    detail: &TaskDetail,
    changes: Changes,
    view: &View,
) -> Option<TaskChanges> {
    let (whole, checkout) = (range_of(&changes)?, &changes.worktree.repository);
    let (queue, own) = (reader.queue.clone(), changes.clone());
    let (turn, was_reviewed) =
        match with_git(async move { last_turn(&queue, &own).await }).await.ok()?.ok()? {
            Some((range, was_reviewed)) => (Listing::of(range, checkout).await.ok(), was_reviewed),
            None => (None, false),
        };
    let last_turn = turn.as_ref().map(|turn| turn.count());
    let turn = turn.filter(|turn| !view.all_turns.unwrap_or(!was_reviewed) && turn.count() > 0);
    Some(TaskChanges {
        stat: Some(changes.diff.stat.into()),
        is_last_turn: turn.is_some(),
        listing: Some(match turn {
            Some(turn) => turn,
            None => Listing::of(whole, checkout).await.ok()?,
        }),
        last_turn,
        was_reviewed,
        notes: notes(&changes, &detail.task),
        tree: Some(changes.worktree),
    })
}

fn diff_url(id: &str, is_last_turn: bool) -> String {
    format!("/tasks/{id}/file?all_turns={}", !is_last_turn)
}

/// The lines of one file.
pub(super) async fn file(web: Data<Web>, request: HttpRequest, id: Path<String>) -> HttpResponse {
    let view = View::of(&request);
    answer(&web, &request, async |reader| {
        let list = async || {
            let detail = web.queue.detail(&web.find(&id).await?.id).await?;
            Ok(read(&web, &detail, &view, reader).await?.listing)
        };
        diff::file::page(&request, &diff_url(&id, view.all_turns == Some(false)), list).await
    })
    .await
}

/// One line above the diff: the folded list of files, the folded paths of the branch, and how to take it.
pub(super) fn branch(
    detail: &TaskDetail,
    whole: &WholeTask,
    changes: &TaskChanges,
    takeover: Html,
) -> Html {
    let Some(tree) = &whole.definition.worktree else { return html! {} };
    let has_ended = detail.task.has_ended();
    // No event announces the removal of a tree, so the script polls for it.
    let is_settling = has_ended && tree.state == "active";
    let result = whole.result.as_ref();
    let merged = result.filter(|result| result.state == ResultState::Merged);
    let merge_task = result.and_then(|result| result.merge_task.as_ref());
    let stat = changes.stat.unwrap_or(tree.stat);
    html! {
        section.folds data-part="branch" aria-label="Branch" data-settling[is_settling] {
            @if let Some(listing) = changes.listing.as_ref().filter(|_| stat.files > 0) {
                details #files {
                    summary { (diff::size(stat)) }
                    @if changes.is_last_turn { p.soft.caption { "Changed in the last turn:" } }
                    (diff::file_list(listing))
                }
            }
            details #branch.branch {
                summary {
                    @match &tree.branch_in_words {
                        Some(branch) => { "Branch " code { (harmless(branch)) } },
                        None if tree.is_committed => "No changes",
                        None if has_ended => "No branch",
                        None => "No branch yet",
                    }
                }
                dl {
                    dt { "Base" } dd { (harmless(&tree.base_in_words(detail))) }
                    @if let Some(repository) = &tree.repository { dt { "Repository" } dd { code { (harmless(repository)) } } }
                    @if let Some(id) = merge_task.filter(|id| **id != detail.task.id) { dt { "Merge" } dd { a href={ "/tasks/" (id) } { "its task and output" } } }
                    @if let Some(setup) = tree.setup_in_words() { dt { "Setup" } dd { code { (harmless(&setup)) } } }
                    @if let Some(path) = &tree.path { dt { "Worktree" } dd { code { (harmless(path)) } } }
                    @if let Some(kept) = tree.kept_in_words() {
                        dt { "Kept" }
                        dd { (harmless(&kept)) div.soft { "Remove it and the task with " code.copy { "leasehold prune --worktrees " (detail.summary.short_id) } } }
                    }
                }
            }
            (takeover)
            @if stat.files > 0 { a href="#output" { "Output ↓" } }
            p.next {
                @if let Some((result, repository)) = merged.zip(tree.repository.as_ref()) {
                    a href=(merged_url(repository, &result.merged_branch)) { "Review the merged branch" } " "
                }
                @if let Some(import) = tree.import_command(detail) { span { "Import it with " code.copy { (import) } " in your repository" } }
                @if let Some(command) = take_command(&whole.task.work) { span { (copyable(command)) } }
            }
        }
    }
}

/// The diff, file by file.
pub(super) async fn files(detail: &TaskDetail, changes: &TaskChanges, view: &View) -> Html {
    let (id, is_last_turn) = (&detail.task.id, changes.is_last_turn);
    let all = changes.stat.unwrap_or_default().files;
    let tab = |name: &str, files: String, all_turns: bool| {
        html! { a href=(view.with("all_turns", all_turns)) aria-current=[(all_turns != is_last_turn).then_some("true")] { (name) " " span.soft { (files) } } }
    };
    let tabs = html! {
        @match changes.last_turn {
            None => {},
            Some(0) => span.soft { (if detail.task.has_ended() { "The last turn changed no files." } else { "The last turn has changed no files so far." }) },
            Some(count) => nav.turns aria-label="Changes" data-hides-unreviewed[is_last_turn && !changes.was_reviewed] { (tab("Last turn", plural(count, "file"), false)) (tab("All turns", plural(all, "file"), true)) },
        }
    };
    let shown = Shown {
        listing: changes.listing.as_ref(),
        url: diff_url(id, is_last_turn),
        notes: &changes.notes,
        tabs,
        download: Some(format!("{ROOT}/tasks/{id}/diff/raw")),
        command: format!("leasehold diff {}", detail.summary.short_id),
    };
    shown.render(view).await
}

/// The command that takes work that is ready. The bar has the buttons for any other.
fn take_command(work: &WorkSummary) -> Option<&String> {
    work.next
        .first()
        .filter(|_| work.state == WorkState::Ready && work.reason != WorkReason::NotImported)
}
