//! One file of a diff: its card on a page, and the lines that the page loads later.

use std::sync::Arc;

use actix_web::HttpRequest;
use actix_web::web::Query;
use leasehold::internal::{DiffFile, PatchOptions};
use maud::{Html, html};
use serde::Deserialize;

use super::code::Code;
use super::listing::{
    Listing, Read, blocking, changed_lines, id_of, labels, section_of, version_of,
};
use crate::server::pages::Page;
use crate::server::problem::{Answer, Problem};
use crate::view::harmless::harmless;
use crate::view::patch::{self, Line};

/// The query of a request for a file's lines. Its other fields select the diff.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Wanted {
    file: String,
    version: String,
    /// The lines of a gap.
    from: usize,
    to: Option<usize>,
    all: bool,
    /// Leaves out the colours, which take longer than everything else.
    plain: bool,
    hide_whitespace: bool,
}

pub(super) fn url(diff_url: &str, file: &DiffFile, hides_whitespace: bool) -> String {
    let whitespace = if hides_whitespace { "&hide_whitespace=true" } else { "" };
    let joint = if diff_url.contains('?') { '&' } else { '?' };
    format!("{diff_url}{joint}file={}&version={}{whitespace}", id_of(file), version_of(file))
}

pub(super) fn counts(insertions: u64, deletions: u64) -> Html {
    html! { span.counts.num { b.plus { "+" (insertions) } " " b.minus { "−" (deletions) } } }
}

pub(super) fn about(file: &DiffFile) -> Html {
    let lines = file.change.insertions.zip(file.change.deletions).filter(|lines| *lines != (0, 0));
    html! {
        span.about {
            @for label in labels(file) { span.soft { (harmless(&label)) } " " }
            @if let Some((insertions, deletions)) = lines { (counts(insertions, deletions)) }
        }
    }
}

/// The card of a file. The script replaces its `code`, or the link in place of that, by the coloured lines at `url`.
pub(super) fn card(file: &DiffFile, url: &str, code: Option<Html>, is_open: bool) -> Html {
    let (change, path) = (&file.change, harmless(&file.change.path));
    html! {
        details.card.file id=(id_of(file)) open[is_open] data-key=(url) data-version=(version_of(file)) data-blob=(format!("{:.7}", file.blobs[1])) data-path=(path) {
            summary {
                code.path {
                    @if let Some(old) = &change.old_path { bdi.soft { (harmless(old)) } " → " }
                    bdi { (path) }
                }
                (about(file))
            }
            @if changed_lines(file) == 0 {
                p.note.soft { (if change.insertions.is_none() { "Binary files are not shown." } else { "No lines changed." }) }
            } @else {
                a.load href=(url) hidden[code.is_some()] data-lines=(changed_lines(file)) { "Show the changes" }
                @if let Some(code) = code { div.code.mono tabindex="0" role="group" aria-label={ "Changes of " (path) } { (code) } }
            }
        }
    }
}

pub(super) fn has_all_changes(lines: &[Line<'_>], file: &DiffFile) -> bool {
    lines.iter().filter(|line| line.is_change()).count() >= changed_lines(file)
}

/// The page with the lines of one file. `list` finds the diff again if the server no longer remembers that version of the file.
pub(in crate::server::pages) async fn page(
    request: &HttpRequest,
    diff_url: &str,
    list: impl AsyncFnOnce() -> Answer<Option<Arc<Listing>>>,
) -> Answer<Page> {
    let wanted =
        Query::<Wanted>::from_query(request.query_string()).map_err(Problem::invalid)?.into_inner();
    let find = |listing: Arc<Listing>| {
        let file = listing
            .files
            .iter()
            .find(|file| id_of(file) == wanted.file && version_of(file) == wanted.version);
        file.cloned().map(|file| (listing, file))
    };
    let found = match Listing::remembered(diff_url).and_then(find) {
        Some(found) => Some(found),
        None => list().await?.inspect(|listing| listing.remember(diff_url)).and_then(find),
    };
    // The files of a running task change all the time, so this is no error.
    let Some((listing, file)) = found else {
        let main = html! { h1 data-outdated { "This file has changed since its page was loaded" } };
        return Ok(Page { title: "Changed".into(), main });
    };
    let (title, url) = (file.change.path.clone(), url(diff_url, &file, wanted.hide_whitespace));
    let mut options = PatchOptions::default();
    // A submodule has no lines around its change, and a file that becomes a symlink has two patches.
    options.is_whole =
        file.modes.iter().all(|mode| mode.starts_with("10") || mode == patch::NO_FILE);
    options.ignores_whitespace = wanted.hide_whitespace;
    let (source, own) = (Arc::clone(&listing), file.clone());
    let read = blocking(move || source.read(&[&own], options, None)).await?;
    let render =
        move || card(&file, &url, Some(lines(&listing, &file, &read, &wanted, &url)), true);
    let card = tokio::task::spawn_blocking(render)
        .await
        .map_err(|error| Problem::new(503, "no_diff", error))?;
    Ok(Page { main: html! { h1 { (harmless(&title)) } (card) }, title })
}

fn lines(listing: &Listing, file: &DiffFile, read: &Read, wanted: &Wanted, url: &str) -> Html {
    let sections = patch::sections(&read.patch);
    let hunks = section_of(&sections, file).map_or(&[][..], |section| &section.hunks);
    // The whole file is one hunk, whose header says nothing.
    let lines = hunks.get(usize::from(read.is_whole)..).unwrap_or_default();
    let coloured = (!wanted.plain && !file.is_generated).then_some(file.change.path.as_str());
    let gap = wanted.to.map(|to| wanted.from..to);
    let ignores_whitespace = wanted.hide_whitespace && !listing.is_stored();
    let note = match () {
        () if gap.is_some() => None,
        () if read.is_cut => Some("This file is too large to show all of its changes. The patch has the rest."),
        () if ignores_whitespace => lines.is_empty().then_some("Only whitespace has changed."),
        () => (!has_all_changes(lines, file)).then_some("The copy in the store lacks some changes of this file. Review them where the repository is."),
    };
    html! {
        @if let Some(note) = note { p.note { (note) } }
        (Code { lines, gap, shows_all: wanted.all, coloured, url }.render())
    }
}
