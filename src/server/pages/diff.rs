//! A diff to review, of a task or of a merged branch.
//!
//! A page is fetched again after each event, so it has only the list of files and the plain lines of the first small ones. The
//! script loads each file as it comes into view, with its colours and its expandable context.

mod code;
pub(super) mod file;
mod listing;
mod syntax;
mod words;

use std::collections::HashMap;
use std::sync::Arc;

use actix_web::HttpRequest;
use actix_web::web::Query;
use leasehold::internal::domain::words::plural;
use leasehold::internal::{DiffFile, PatchOptions};
use maud::{Html, html};
use serde::Deserialize;

use self::code::Code;
pub(super) use self::listing::Listing;
use self::listing::{blocking, changed_lines, id_of, is_folded, section_of};
use crate::view::harmless::harmless;
use crate::view::patch;
use crate::view::results::grouped;
use crate::view::worktrees::Stat;

/// The changed lines that come with the page, of one file and of all. Each file counts its context too.
const MAX_INLINE_FILE_LINES: usize = 300;
const MAX_INLINE_LINES: usize = 600;
const CONTEXT_LINES: usize = 10;
const MAX_INLINE_BYTES: usize = 256 << 10;

/// How the reader has asked to see a diff.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct View {
    /// Without it, the page leaves out earlier turns only if the reader has reviewed them.
    pub all_turns: Option<bool>,
    hide_whitespace: bool,
    /// The path and the query of the page.
    #[serde(skip)]
    page: (String, String),
}

impl View {
    pub(super) fn of(request: &HttpRequest) -> View {
        let view = Query::from_query(request.query_string()).map(Query::into_inner);
        View {
            page: (request.path().into(), request.query_string().into()),
            ..view.unwrap_or_default()
        }
    }

    /// The URL of the same page's diff, with one flag changed.
    pub(super) fn with(&self, flag: &str, is_set: bool) -> String {
        let (path, query) = &self.page;
        let set = format!("{flag}={is_set}");
        let others = query
            .split('&')
            .filter(|field| !field.is_empty() && field.split('=').next() != Some(flag));
        format!("{path}?{}#diff", Vec::from_iter(others.chain([&*set])).join("&"))
    }
}

pub(super) fn size(stat: Stat) -> Html {
    html! { span { (plural(stat.files, "file")) " " (file::counts(stat.insertions, stat.deletions)) } }
}

pub(super) fn file_list(listing: &Listing) -> Html {
    html! {
        @if !listing.files.is_empty() {
            nav.files aria-label="Changed files" data-scroll {
                @for each in &listing.files {
                    a href={ "#" (id_of(each)) } { code { bdi { (harmless(&each.change.path)) } } (file::about(each)) }
                }
            }
        }
    }
}

/// The diff on a page.
pub(super) struct Shown<'a> {
    pub listing: Option<&'a Arc<Listing>>,
    /// Where its files are loaded from.
    pub url: String,
    pub notes: &'a [String],
    /// The links to other diffs of the page.
    pub tabs: Html,
    pub download: Option<String>,
    /// The command that shows all of it.
    pub command: String,
}

impl Shown<'_> {
    /// The part exists while it is empty, so that a refresh can fill it.
    pub(super) async fn render(&self, view: &View) -> Html {
        let (files, unlisted) = self.listing.map_or((&[][..], 0), |it| (&it.files, it.unlisted));
        let from_git = self.listing.is_some_and(|listing| !listing.is_stored());
        let hides_whitespace = view.hide_whitespace && from_git;
        let mut inline = HashMap::new();
        if let Some(listing) = self.listing.map(Arc::clone) {
            listing.remember(&self.url);
            let url = self.url.clone();
            inline = blocking(move || first_lines(&listing, &url, hides_whitespace))
                .await
                .unwrap_or_default();
        }
        html! {
            section #diff.diff data-part="diff" aria-label="Diff" hidden[files.is_empty() && unlisted == 0 && self.notes.is_empty()] {
                @for note in self.notes { p.soft.remark { (harmless(note)) } }
                @if !files.is_empty() {
                    div.tools {
                        (self.tabs)
                        span.hint.soft {
                            span.by-mouse { "Click or drag line numbers to comment. " }
                            span.by-touch { "Tap a line to comment." }
                            span.by-key { kbd { "j" } kbd { "k" } " lines " kbd { "[" } kbd { "]" } " files " span.by-mouse { kbd { "c" } " comment " } kbd { "x" } " viewed" }
                        }
                        @if from_git {
                            a.button href=(view.with("hide_whitespace", !hides_whitespace)) aria-keyshortcuts="w" {
                                (if hides_whitespace { "Show whitespace" } else { "Hide whitespace" })
                            }
                        }
                    }
                }
                @for (index, each) in files.iter().enumerate() {
                    (file::card(each, &file::url(&self.url, each, hides_whitespace), inline.remove(&index), !is_folded(each)))
                }
                @if unlisted > 0 {
                    p.cut { "… and " (plural(grouped(unlisted as i64), "more file")) ". Run " code.copy { (harmless(&self.command)) } " for all of them." }
                }
                @if let Some(url) = self.download.as_ref().filter(|_| !files.is_empty()) { p.more.soft { a href=(url) { "Download the patch" } } }
            }
        }
    }
}

/// The lines of the first small files, by the index of the file. This blocks.
fn first_lines(
    listing: &Listing,
    url: &str,
    hides_whitespace: bool,
) -> Result<HashMap<usize, Html>, String> {
    let mut room = MAX_INLINE_LINES;
    let small = listing
        .files
        .iter()
        .enumerate()
        .filter(|(_, it)| !is_folded(it) && changed_lines(it) <= MAX_INLINE_FILE_LINES);
    let fits = |(_, it): &(usize, &DiffFile)| {
        room.checked_sub(changed_lines(it) + CONTEXT_LINES).map(|left| room = left).is_some()
    };
    let (indexes, files): (Vec<usize>, Vec<&DiffFile>) = small.take_while(fits).unzip();
    if files.is_empty() {
        return Ok(HashMap::new());
    }
    let mut options = PatchOptions::default();
    options.ignores_whitespace = hides_whitespace;
    let read = listing.read(&files, options, Some(MAX_INLINE_BYTES))?;
    let sections = patch::sections(&read.patch);
    let render = |(index, each): (usize, &DiffFile)| {
        let is_complete = |lines: &&Vec<_>| {
            file::has_all_changes(lines, each) || hides_whitespace && !read.is_cut
        };
        let lines =
            section_of(&sections, each).map(|section| &section.hunks).filter(is_complete)?;
        let url = &file::url(url, each, hides_whitespace);
        let code = Code { lines, gap: None, shows_all: true, coloured: None, url };
        (lines.len() <= MAX_INLINE_LINES).then(|| (index, code.render()))
    };
    Ok(indexes.into_iter().zip(files).filter_map(render).collect())
}
