//! `leasehold diff --merged`.

use std::io::Write;
use std::path::Path;

use leasehold::Queue;
use leasehold::client::MergedBranch;
use leasehold::internal::QueueExt;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::mirror::users_branch;
use leasehold::internal::preview::checkout_of;
use leasehold::internal::{
    Git, MergedCommit, MergedReview, Reviewed, merged_branches, merged_review,
};
use serde_json::json;
use unicode_width::UnicodeWidthStr;

use super::{Diff, Printed};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::paging::Paging;
use crate::cli::output::text::{self, Colour, paint};
use crate::cli::user::user;
use crate::view::harmless::harmless;
use crate::view::merged_branch::{
    description, evidence_in_words, is_marked, progress, reviewed_in_words,
};
use crate::view::worktrees::{ChangedFile, Stat};

impl Diff {
    pub(super) async fn merged_branch(&self, queue: &Queue) -> Result<MergedBranch, Failure> {
        let branches = merged_branches(queue).await?;
        if branches.is_empty()
            && queue.recent_directories().await?.iter().any(|it| !Path::new(it).exists())
        {
            failure::say(
                "if this repository has moved, run `leasehold relocate --moved OLD NEW` to find its work",
            );
        }
        choose(branches, self.task.as_deref())
    }

    pub(super) async fn run_merged(
        &self,
        queue: &Queue,
        limit: Option<usize>,
        pager: Option<&Paging>,
    ) -> Result<(), Failure> {
        let branch = self.merged_branch(queue).await?;
        if self.verify && !branch.can_be_taken {
            return Err(Failure::Refused(format!(
                "{} cannot be taken: {}",
                branch.branch,
                branch.warning.unwrap_or_default()
            )));
        }
        let review = merged_review(queue, branch).await?.map_err(Failure::Refused)?;
        compare_with_upstream(&review.branch, self.description);
        if self.description {
            if !review.branch.is_sound() || !review.branch.earlier_versions.is_empty() {
                failure::warn(&format!("{}: {}", review.branch.branch, review.branch.in_words()));
            }
            return out::print(&description(&review));
        }
        let (diff, bytes) = review.range.read(limit).map_err(Failure::Refused)?;
        if self.json {
            let object = json!({
                "merged_branch": review.branch,
                "commits": Vec::from_iter(review.commits.iter().map(commit_json)),
                "stat": Stat::from(diff.stat),
                "files": Vec::from_iter(diff.files.into_iter().map(ChangedFile::from)),
                "patch": diff.patch,
            });
            return out::print(&text::json_object(&object)?);
        }
        let heading = &heading(&review);
        if self.is_piped_patch() {
            let _ = std::io::stderr().write_all(heading.as_bytes());
            return out::copy(&bytes).map(drop);
        }
        let arguments = format!("--merged {}", quoted(&review.branch.base_branch));
        self.print(&Printed { diff: &diff, heading, arguments, original: None }, pager)
    }
}

/// The output of git, if it succeeds.
fn git(directory: &str, arguments: &[&str]) -> Option<String> {
    Git::at(directory).text(arguments).ok().map(|text| text.trim().to_owned())
}

/// A pull request is compared with the remote's base, so it differs from this diff unless the local base equals that.
fn compare_with_upstream(
    MergedBranch { repository, base_branch: base, .. }: &MergedBranch,
    is_for_request: bool,
) {
    let (local, upstream) = (format!("refs/heads/{base}"), format!("{base}@{{upstream}}"));
    let lacks = |one: &str, other: &str| {
        git(repository, &["rev-list", "-1", &format!("{one}..{other}"), "--"])
            .is_some_and(|commit| !commit.is_empty())
    };
    if lacks(&local, &upstream) {
        failure::warn(&format!(
            "{base} is behind its upstream, so this may repeat work that is merged there; run `git pull`"
        ));
    }
    if is_for_request && lacks(&upstream, &local) {
        failure::warn(&format!(
            "{base} has unpushed commits, which the pull request would include; push {base} first"
        ));
    }
}

/// The branch with this name or base. Without a name it is the only one, or else that of the current branch.
fn choose(mut branches: Vec<MergedBranch>, name: Option<&str>) -> Result<MergedBranch, Failure> {
    let place = |it: &MergedBranch| user().path_for_user(it.repository.as_ref());
    let all: Vec<String> =
        branches.iter().map(|it| format!("{} in {}", it.branch, place(it).display())).collect();
    let wanted = match (name, checkout_of(".".as_ref())) {
        (None, Some((root, _))) if all.len() > 1 => users_branch(&Git::at(&root), &root)?,
        _ => name.map(str::to_owned),
    };
    branches.retain(|it| {
        wanted.as_ref().is_none_or(|name| [&it.branch, &it.base_branch].contains(&name))
    });
    match branches.pop() {
        Some(branch) if branches.is_empty() => Ok(branch),
        _ if all.is_empty() => Err(Failure::Refused(
            "no merged branch has work to take; `leasehold report` lists the open results, and those that were left out".into(),
        )),
        _ => Err(Failure::Refused(format!(
            "name one of the merged branches, from its repository: {}",
            all.join(", ")
        ))),
    }
}

fn commit_json(MergedCommit { id, subject, result, .. }: &MergedCommit) -> serde_json::Value {
    let result = result.as_ref();
    json!({
        "id": id,
        "subject": subject,
        "task_id": result.map(|it| &it.task_id),
        "name": result.map(|it| &it.name),
        "evidence": result.and_then(|it| it.evidence.as_ref()),
        "is_reviewed": result.is_some_and(|it| it.reviewed == Reviewed::Yes),
    })
}

fn heading(review: &MergedReview) -> String {
    let mut branch = review.branch.clone();
    branch.repository = user().path_for_user(branch.repository.as_ref()).to_string_lossy().into();
    let name = |commit: &MergedCommit| harmless(commit.result.as_ref().map_or("-", |it| &it.name));
    let width = review.commits.iter().map(|commit| name(commit).width()).max().unwrap_or(0);
    let line = |commit: &MergedCommit| {
        let (name, subject) = (name(commit), harmless(&commit.subject));
        let state = commit.result.as_ref().map(|it| {
            let colour = if it.reviewed == Reviewed::Yes { Colour::Green } else { Colour::Dim };
            paint(&format!("  ({})", reviewed_in_words(it.reviewed)), colour)
        });
        let evidence = commit.result.as_ref().and_then(|result| {
            let colour = if is_marked(result) { Colour::Yellow } else { Colour::Dim };
            let words = paint(&harmless(&evidence_in_words(result)?), colour);
            Some(format!("  {:7}  {:width$}  {words}\n", "", ""))
        });
        format!(
            "  {:.7}  {name}{}  {subject}{}\n{}",
            commit.id,
            " ".repeat(width - name.width()),
            state.unwrap_or_default(),
            evidence.unwrap_or_default()
        )
    };
    format!(
        "{}: {}\n\n{}\n{}. {}: {}\n\n",
        paint(&harmless(&branch.branch), Colour::Bold),
        harmless(&branch.in_words()),
        review.commits.iter().map(line).collect::<String>(),
        progress(review),
        if branch.can_be_taken { "Take it with" } else { "Before you take it" },
        harmless(&branch.command()),
    )
}
