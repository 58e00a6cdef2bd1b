//! The branch and the diff on the page of a task.

use std::hash::{DefaultHasher, Hash, Hasher};

use leasehold::client::TaskDetail;
use leasehold::domain::secret::masked;
use leasehold::domain::words::plural;
use leasehold::domain::worktree::Diff;
use maud::{Markup, html};

use crate::server::answers::WholeTask;
use crate::server::merges::GIT_TIMEOUT;
use crate::server::problem::Answer;
use crate::server::{ROOT, Web};
use crate::view::harmless::harmless;
use crate::view::patch::{self, File, Kind, Line, harmless_code};
use crate::view::results::grouped;
use crate::view::worktrees::{Stat, notes};

/// These keep the page light, since it is fetched again after each event.
const MAX_BYTES: usize = 256 << 10;
const MAX_FILES: usize = 300;
const MAX_LINES: usize = 3000;
/// A generated file must not crowd out the others.
const MAX_FILE_LINES: usize = 1000;
const MAX_LINE_CHARS: usize = 1000;
/// A longer file starts collapsed.
const MAX_OPEN_LINES: usize = 300;

/// The diff of a page, and what the reader must know about it.
#[derive(Default)]
pub(super) struct Shown {
    diff: Option<Diff>,
    notes: Vec<String>,
}

/// Committed work comes from the store. Only git knows the rest.
pub(super) async fn read(web: &Web, detail: &TaskDetail) -> Answer<Shown> {
    let Some(tree) = &detail.worktree else { return Ok(Shown::default()) };
    let mut missing = Vec::new();
    let live = web.changes(&detail.task, Some(MAX_BYTES));
    if let Ok(Ok(changes)) = tokio::time::timeout(GIT_TIMEOUT, live).await
        && (changes.git_error.is_none() || !tree.is_committed)
    {
        return Ok(Shown { notes: notes(&changes, &detail.task), diff: Some(changes.diff) });
    }
    if !tree.is_committed {
        missing.push(format!("uncommitted work in {} on {} is not shown", tree.path, tree.host));
    }
    Ok(Shown { diff: web.queue.diff(&tree.task_id).await?, notes: missing })
}

/// The branch, its base, and how to merge it.
pub(super) fn branch(detail: &TaskDetail, whole: &WholeTask, shown: &Shown) -> Markup {
    let Some(tree) = &whole.definition.worktree else { return html! {} };
    let has_ended = detail.task.has_ended();
    // No event announces the removal of a tree, so the script polls for it.
    let is_settling = has_ended && tree.state == "active";
    let stat = shown.diff.as_ref().map_or(tree.stat, |diff| diff.stat.into());
    html! {
        section.card.branch data-part="branch" data-settling[is_settling] {
            h2 {
                @match &tree.branch_in_words {
                    Some(branch) => { "Branch " code { (harmless(branch)) } },
                    None if tree.is_committed => "No changes",
                    None if has_ended => "No branch",
                    None => "No branch yet",
                }
                @if stat.files > 0 { (size(stat)) a href="#output" { "Output ↓" } }
            }
            @if let Some(diff) = shown.diff.as_ref().filter(|diff| diff.stat.files > 0) { (file_list(diff)) }
            dl {
                @if let Some(result) = &whole.result {
                    dt { "State" }
                    dd {
                        (harmless(&masked(&result.in_words())))
                        @if let Some(id) = result.merge_task.as_ref().filter(|id| **id != detail.task.id) { " · " a href={ "/tasks/" (id) } { "details" } }
                    }
                }
                dt { "Base" } dd { (harmless(&tree.base_in_words(detail))) }
                @if let Some(repository) = &tree.repository { dt { "Repository" } dd { code { (harmless(repository)) } } }
                @if let Some(import) = tree.import_command(detail) { dt { "Import" } dd { code.copy { (import) } " in your repository" } }
                @if let Some(merge) = tree.merge_command(whole.result.as_ref()) { dt { "Merge" } dd { code.copy { (harmless(&merge)) } } }
                @if let Some(setup) = tree.setup_in_words() { dt { "Setup" } dd { code { (harmless(&setup)) } } }
                @if let Some(path) = &tree.path { dt { "Worktree" } dd { code { (harmless(path)) } } }
                @if let Some(kept) = tree.kept_in_words() {
                    dt { "Kept" }
                    dd { (harmless(&kept)) div.soft { "Remove it and the task with " code.copy { "leasehold clean --worktrees " (detail.summary.short_id) } } }
                }
            }
        }
    }
}

fn file_list(diff: &Diff) -> Markup {
    html! {
        nav.files aria-label="Changed files" data-scroll {
            @for file in patch::files(diff).iter().take(MAX_FILES) {
                a href={ "#" (id_of(file)) } { code { bdi { (harmless(&file.change.path)) } } (about(file)) }
            }
        }
    }
}

/// It stays the same after a refresh, also when other files have come before this one.
fn id_of(file: &File<'_>) -> String {
    let mut id = DefaultHasher::new();
    file.change.path.hash(&mut id);
    format!("file-{:x}", id.finish())
}

fn about(file: &File<'_>) -> Markup {
    let lines = file.change.insertions.zip(file.change.deletions).filter(|lines| *lines != (0, 0));
    html! {
        span.about {
            @for label in file.labels() { span.soft { (harmless(&label)) } " " }
            @if let Some((insertions, deletions)) = lines { (counts(insertions, deletions)) }
        }
    }
}

fn size(stat: Stat) -> Markup {
    html! { span { (plural(stat.files, "file")) " " (counts(stat.insertions, stat.deletions)) } }
}

fn counts(insertions: u64, deletions: u64) -> Markup {
    html! { span.counts.num { b.plus { "+" (insertions) } " " b.minus { "−" (deletions) } } }
}

/// The diff, file by file. The part exists while it is empty, so that a refresh can fill it.
pub(super) fn diff(detail: &TaskDetail, shown: &Shown) -> Markup {
    let empty = Diff::default();
    let diff = shown.diff.as_ref().unwrap_or(&empty);
    let mut room = MAX_LINES;
    let mut is_cut = diff.is_truncated;
    let mut files = Vec::new();
    for part in patch::files(diff).iter().take(MAX_FILES) {
        let lines = part.hunks.len().min(MAX_FILE_LINES).min(room);
        room -= lines;
        is_cut |= lines < part.hunks.len() || part.hunks.iter().any(|line| excess(line).is_some());
        files.push(file(part, lines));
    }
    let unlisted = diff.stat.files.saturating_sub(files.len() as u64);
    let is_cut = is_cut || unlisted > 0;
    let has_patch = is_cut || !files.is_empty();
    let download = format!("{ROOT}/tasks/{}/diff/raw", detail.task.id);
    html! {
        section.diff data-part="diff" aria-label="Diff" hidden[!has_patch && shown.notes.is_empty()] {
            @for note in &shown.notes { p.soft.remark { (harmless(note)) } }
            @if is_cut {
                p.cut {
                    "This diff is too large to show in full. " a href=(download) { "Download the patch" } ", or run "
                    code.copy { "leasehold diff " (detail.summary.short_id) } "."
                }
            }
            @for file in &files { (file) }
            @if unlisted > 0 { p.cut { "… and " (plural(grouped(unlisted.cast_signed()), "more file")) } }
            @if has_patch && !is_cut { p.more.soft { a href=(download) { "Download the patch" } } }
        }
    }
}

/// One file, with its first `count` lines.
fn file(file: &File<'_>, count: usize) -> Markup {
    let change = file.change;
    let is_open = count > 0 && file.hunks.len() <= MAX_OPEN_LINES && !file.is_deleted();
    html! {
        details.card.file id=(id_of(file)) open[is_open] {
            summary {
                code.path {
                    @if let Some(old) = &change.old_path { bdi.soft { (harmless(old)) } " → " }
                    bdi { (harmless(&change.path)) }
                }
                (about(file))
            }
            @if count > 0 { div.code.mono { @for shown in &file.hunks[..count] { (line(shown)) } } }
            @if file.is_cut || count < file.hunks.len() {
                p.note.soft { (if count == 0 { "Not shown: the diff is too large." } else { "The rest of this file is not shown." }) }
            } @else if count == 0 {
                p.note.soft { (if change.insertions.is_none() { "Binary files are not shown." } else { "No lines changed." }) }
            }
        }
    }
}

/// Where a line is cut, if it is too long.
fn excess(line: &Line<'_>) -> Option<usize> {
    line.text.char_indices().nth(MAX_LINE_CHARS).map(|(end, _)| end)
}

fn line(line: &Line<'_>) -> Markup {
    let (start, rest) = line.text.split_at(excess(line).unwrap_or(line.text.len()));
    let text = html! {
        (harmless_code(start))
        @if !rest.is_empty() { i { " … " (rest.chars().count()) " more characters" } }
    };
    html! {
        @match line.kind {
            Kind::Added => ins data-n=[line.number] { (text) },
            Kind::Removed => del data-n=[line.number] { (text) },
            Kind::Context => div data-n=[line.number] { (text) },
            Kind::Header | Kind::Hunk | Kind::Remark => div.hunk { (text) },
        }
    }
}
