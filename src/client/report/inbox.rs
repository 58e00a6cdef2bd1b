//! Turns a report into an inbox: git decides where a result is listed, and it stays until it is handled.

use std::collections::HashSet;

use crate::client::Queue;
use crate::client::merge::inbox::{Entry, Inbox};
use crate::domain::merge::ResultState;
use crate::domain::status::Status;
use crate::error::Error;
use crate::report::phrases::attention_of;
use crate::store::Run;
use crate::store::ops::{Section, retried_among, trees_with_open_replies, unanswered};

/// The tasks whose place in a report does not follow from their status and their time.
#[derive(Default)]
pub(in crate::client) struct Placement {
    /// Tasks of the period.
    pub moved: Vec<(String, Section)>,
    /// How many of the period's done tasks are in a merged branch.
    pub merged: usize,
    /// Tasks from before the period, oldest first.
    pub attention: Vec<Run>,
    pub open: Vec<Run>,
}

impl Queue {
    pub(in crate::client) async fn placement(
        &self,
        inbox: &Inbox,
        since: f64,
    ) -> Result<Placement, Error> {
        let ids = inbox.entries.iter().map(|entry| entry.stored.task.id.clone());
        let retried = self.read(retried_among(ids.collect())).await?;
        let replied = self.read(trees_with_open_replies()).await?;
        let mut questions: HashSet<String> = self.read(unanswered()).await?.into_iter().collect();
        let mut placement = Placement::default();
        for Entry { stored, result, standing } in &inbox.entries {
            use ResultState::{Conflicting, Merged, Merging, NotImported, Open, Taken};
            let (task, state) = (&stored.task, result.state);
            // Repairs are reported under their task.
            stored.repair_ids.iter().for_each(|id| _ = questions.remove(id));
            let is_completed = task.state() == Some(Status::Completed);
            let is_superseded = state != Merging && replied.contains(&stored.work.tree_id)
                || !is_completed && standing.rank.is_none() && retried.contains(&task.id);
            if !task.has_ended() || is_superseded || questions.contains(&task.id) {
                continue;
            }
            let is_cancelled = task.state() == Some(Status::Cancelled);
            // A reply that fails after the merge needs attention, although the earlier turns are merged.
            let is_failed_reply = !is_completed
                && !is_cancelled
                && !retried.contains(&task.id)
                && stored.last_merge.as_ref().is_none_or(|it| it.created_at < task.created_at);
            let section = match state {
                _ if result.problem.is_some() => Section::Attention,
                Merged if is_failed_reply => Section::Attention,
                Merged | Merging => Section::Done,
                Taken if is_completed || result.has_passed_merge => Section::Done,
                Open | NotImported if is_cancelled => Section::Cancelled,
                Open | NotImported if is_completed && attention_of(task).is_none() => Section::Done,
                Open | NotImported | Conflicting => Section::Attention,
                _ => continue,
            };
            if task.updated_at >= Some(since) {
                placement.moved.push((task.id.clone(), section));
                placement.merged += usize::from(state == Merged && section == Section::Done);
            } else if section == Section::Attention {
                placement.attention.push(task.clone());
            } else if state != Taken {
                placement.open.push(task.clone());
            }
        }
        let questions = self.tasks_by_id(questions.into_iter().collect()).await?;
        placement
            .attention
            .extend(questions.into_iter().filter(|task| task.updated_at < Some(since)));
        Ok(placement)
    }
}
