//! Who gets a comment on a merged branch: the work that wrote its lines.

use std::collections::BTreeSet;

use leasehold::internal::{MergedResult, MergedReview, has_lost_session};
use serde::Serialize;

use crate::server::Web;
use crate::server::problem::Answer;

/// The work of an agent in a merged branch.
#[derive(Debug, Serialize)]
pub(in crate::server::pages) struct Recipient {
    /// The first task of its conversation, which has the draft.
    pub id: String,
    pub name: String,
    /// The last one, which gets the reply.
    last_turn: String,
    new_session: bool,
    #[serde(skip)]
    merged_task: String,
}

pub(super) async fn of(web: &Web, review: &MergedReview) -> Answer<Vec<Recipient>> {
    let mut recipients: Vec<Recipient> = Vec::new();
    let results = review.commits.iter().filter_map(|commit| commit.result.as_ref());
    // Only the work of an agent has a title.
    for result in results.filter(|result| result.title.is_some()) {
        if recipients.iter().any(|known| known.merged_task == result.task_id) {
            continue;
        }
        let turns = web.queue.conversation(&result.task_id).await?;
        let Some((first, last)) = turns.first().zip(turns.last()) else { continue };
        recipients.push(Recipient {
            id: first.task.id.clone(),
            name: result.name.clone(),
            last_turn: last.task.id.clone(),
            new_session: has_lost_session(&web.queue.task(&last.task.id).await?),
            merged_task: result.task_id.clone(),
        });
    }
    Ok(recipients)
}

/// The answer for the script. Without a recipient, the reader chooses one.
#[derive(Debug, Serialize)]
pub(super) struct Author {
    recipient: Option<String>,
    note: String,
}

/// `commits` are those that git names for the lines of a comment.
pub(super) async fn author(
    web: &Web,
    review: &MergedReview,
    commits: &BTreeSet<String>,
) -> Answer<Author> {
    let mut results: Vec<&MergedResult> = Vec::new();
    for commit in review.commits.iter().filter(|commit| commits.contains(&commit.id)) {
        let new = commit.result.as_ref().filter(|result| !results.contains(result));
        results.extend(new);
    }
    let nobody = |note: String| Ok(Author { recipient: None, note });
    let result = match results[..] {
        [] => return nobody("No work in this branch changed these lines.".into()),
        [result] => result,
        _ => {
            let names = Vec::from_iter(results.iter().map(|result| result.name.as_str()));
            return nobody(format!(
                "Several pieces of work changed these lines: {}.",
                names.join(", ")
            ));
        }
    };
    let name = &result.name;
    let recipients = of(web, review).await?;
    let Some(recipient) = recipients.into_iter().find(|it| it.merged_task == result.task_id) else {
        return nobody(format!("{name} changed these lines, but has no agent to reply to."));
    };
    let note = match web.check_reply(&recipient.last_turn).await {
        Ok(()) => format!("{name} changed these lines."),
        Err(problem) => {
            format!("{name} changed these lines. Reply is unavailable: {}.", problem.detail)
        }
    };
    Ok(Author { recipient: Some(recipient.id), note })
}
