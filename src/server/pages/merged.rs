//! The page of a merged branch: its commits, its check, its whole diff, and the command that takes it.

mod recipients;

use std::sync::Arc;

use actix_web::web::{Data, Query};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::MergedBranch;
use leasehold::client::WorkState;
use leasehold::internal::{MergedCommit, MergedReview, Reviewed, merged_branches, merged_review};
use maud::{Html, html};
use serde::Deserialize;

pub(super) use self::recipients::Recipient;
use super::costly::Price;
use super::diff::{self, Listing, Shown, View};
use super::post::Fields;
use super::round::{MERGED_PATH, merged_url};
use super::{Page, Reader, answer, copyable, drafts, mark, report, review, sent, with_code};
use crate::server::Web;
use crate::server::access::Scope;
use crate::server::api::diffs::with_git;
use crate::server::problem::{Answer, Problem};
use crate::view::harmless::harmless;
use crate::view::merged_branch::{evidence_in_words, is_marked, progress, reviewed_in_words};
use crate::view::worktrees::Stat;

pub(super) const FILE_PATH: &str = "/merged/file";
pub(super) const AUTHOR_PATH: &str = "/merged/author";

/// Without either field, the page shows the first merged branch.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Which {
    repository: Option<String>,
    branch: Option<String>,
}

fn diff_url(repository: &str, branch: &str) -> String {
    merged_url(repository, branch).replacen(MERGED_PATH, FILE_PATH, 1)
}

/// Returns all merged branches, and the wanted one unless it has nothing to take.
async fn read(
    reader: &Reader,
    which: &Which,
) -> Answer<(Vec<MergedBranch>, Option<(MergedReview, Arc<Listing>)>)> {
    let queue = reader.queue.clone();
    let all = with_git(async move { merged_branches(&queue).await }).await??;
    let is = |wanted: &Option<String>, value: &String| wanted.as_ref().is_none_or(|it| it == value);
    let branch = all
        .iter()
        .find(|it| is(&which.repository, &it.repository) && is(&which.branch, &it.branch));
    let Some((queue, branch)) = branch.map(|it| (reader.queue.clone(), it.clone())) else {
        return Ok((all, None));
    };
    let review = with_git(async move { merged_review(&queue, branch).await }).await??;
    let review = review.map_err(|why| Problem::new(409, "no_diff", why))?;
    let listing = Listing::of(review.range.clone(), &review.branch.repository).await?;
    Ok((all, Some((review, listing))))
}

/// The lines of one file.
pub(super) async fn file(
    web: Data<Web>,
    request: HttpRequest,
    which: Query<Which>,
) -> HttpResponse {
    let [repository, branch] =
        [&which.repository, &which.branch].map(|it| it.as_deref().unwrap_or_default());
    answer(&web, &request, async |reader| {
        let list = async || Ok(read(reader, &which).await?.1.map(|(_, listing)| listing));
        diff::file::page(&request, &diff_url(repository, branch), list).await
    })
    .await
}

/// Tells the script which work has written some lines of a file.
pub(super) async fn author(
    web: Data<Web>,
    request: HttpRequest,
    which: Query<Which>,
) -> HttpResponse {
    let author = async {
        let reader = Reader::of(&web, &request, Scope::Operate)?;
        let query = Fields::parse(request.query_string())?;
        let lines = |name| query.all(name).map(str::parse).collect::<Result<Vec<usize>, _>>();
        let added = lines("added").map_err(Problem::invalid)?;
        let removed = lines("removed").map_err(Problem::invalid)?;
        let Some((review, listing)) = read(&reader, &which).await?.1 else {
            return Err(Problem::new(409, "no_diff", "this merged branch has nothing to take"));
        };
        let commits =
            listing.commits_of_lines(query.text("path"), query.text("blob"), added, removed);
        recipients::author(&web, &review, &commits.await?).await
    };
    match author.await {
        Ok(author) => HttpResponse::Ok().json(author),
        Err(problem) => problem.response(),
    }
}

pub(super) async fn page(
    web: Data<Web>,
    request: HttpRequest,
    which: Query<Which>,
) -> HttpResponse {
    answer(&web, &request, async |reader| {
        let (all, found) = read(reader, &which).await?;
        let branch = found.as_ref().map(|(review, _)| &review.branch);
        let shown = Shown {
            listing: found.as_ref().map(|(_, listing)| listing),
            url: branch.map(|it| diff_url(&it.repository, &it.branch)).unwrap_or_default(),
            notes: &[],
            tabs: html! {},
            download: None,
            command: "leasehold diff --merged".into(),
        };
        let recipients = match &found {
            Some((review, _)) => recipients::of(&web, review).await?,
            None => Vec::new(),
        };
        let conversations = Vec::from_iter(recipients.iter().map(|it| (&*it.id, Some(&*it.name))));
        let overview = html! {
            div.review data-part="merged" {
                @match &found {
                    Some((review, listing)) => (summary(review, listing, reader, &drafts::reminder(reader).await?)),
                    None => div.card.first {
                        h1 { "Nothing to take" }
                        p.soft { "This merged branch has no work that your own branch lacks. " a href=(report::PATH) { "Open the report" } }
                    },
                }
                @for other in all.iter().filter(|it| Some(*it) != branch) {
                    p.soft { "Also ready: " a href=(merged_url(&other.repository, &other.branch)) { (harmless(&other.branch)) " in " (harmless(&other.repository)) } }
                }
            }
        };
        let main = html! {
            div.review {
                (overview)
                (shown.render(&View::of(&request)).await)
                (sent::of_conversations(&web, &conversations, shown.listing).await?)
                @if let Some(branch) = branch.filter(|_| reader.may_operate() && !recipients.is_empty()) {
                    (drafts::of_recipients(reader, &recipients).await?)
                    (bar(branch))
                }
            }
        };
        Ok(Page { title: branch.map_or("Merged branch", |it| &it.branch).into(), main })
    })
    .await
}

/// The bar that sends the comments. It appears with the first one.
fn bar(branch: &MergedBranch) -> Html {
    let price = Price::OF_REPLY;
    html! {
        form.card.reply aria-label="Comments" data-send data-repository=(branch.repository) data-branch=(branch.branch) {
            p.pending role="status" {}
            button.main data-pays=[price.label()] title=[price.explanation()] { "Send" }
            p.problem role="alert" {}
        }
    }
}

fn summary(review: &MergedReview, listing: &Listing, reader: &Reader, reminder: &Html) -> Html {
    let branch = &review.branch;
    let stat =
        Stat { files: branch.files, insertions: branch.insertions, deletions: branch.deletions };
    let status = if branch.is_sound() { "completed" } else { "attention" };
    html! {
        div.head {
            div {
                h1 { (harmless(&branch.branch)) span.pill.{ "is-" (status) } { (mark(status)) (harmless(&branch.check)) } }
                p.soft { "For " code { (harmless(&branch.base_branch)) } " in " code { (harmless(&branch.repository)) } }
            }
        }
        @if let Some(warning) = &branch.warning { p.cut.remark { (with_code(warning)) } }
        @for name in &branch.earlier_versions { p.cut { "It has an earlier version of " (harmless(name)) "." } }
        @for held in branch.results.iter().filter(|it| it.state.is_some_and(|it| it != WorkState::Ready)) {
            p.cut { a href={ "/tasks/" (held.task) } { (harmless(&held.name)) } " is " (held.in_words()) "." }
        }
        (reminder)
        dl.card.take {
            dt { (if branch.can_be_taken { "Take it" } else { "Before you take it" }) } dd { (copyable(&branch.command())) }
            dt { "Describe it" } dd { (copyable("leasehold diff --merged --description")) span.soft { " for a pull request" } }
        }
        section.card.commits aria-label="Commits" {
            h2 { "Commits " span { (progress(review)) } }
            ol { @for each in &review.commits { (commit(each, reader)) } }
        }
        div.folds { details #files { summary { (diff::size(stat)) } (diff::file_list(listing)) } }
    }
}

fn commit(MergedCommit { id, subject, result, .. }: &MergedCommit, reader: &Reader) -> Html {
    html! {
        li {
            div {
                @match result {
                    Some(result) => a href={ "/tasks/" (result.task_id) "?all_turns=true" } { b { (harmless(subject)) } },
                    None => (harmless(subject)),
                }
                small.soft {
                    code { (format!("{id:.7}")) }
                    @if let Some(result) = result {
                        " · " (harmless(&result.name))
                        // The button shows whether it is reviewed.
                        @if result.reviewed == Reviewed::Outdated || !reader.may_operate() { " · " (reviewed_in_words(result.reviewed)) }
                        @if let Some(words) = evidence_in_words(result) { " · " span.asks[is_marked(result)] { (harmless(&words)) } }
                    }
                }
            }
            @if let Some(result) = result.as_ref().filter(|_| reader.may_operate()) {
                (review::toggle(&result.task_id, &result.head, result.reviewed, None))
            }
        }
    }
}
