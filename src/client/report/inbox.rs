//! Turns a report into an inbox: the state of a piece of work decides where it is listed, and it stays until it is handled.

use std::collections::HashSet;

use crate::client::Queue;
use crate::client::merge::inbox::{Entry, Inbox};
use crate::domain::merge::ResultState;
use crate::domain::work::released::{Section, outlasts_period, section};
use crate::domain::work::state::WorkState;
use crate::domain::work::tally::WorkTally;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::unanswered;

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
    /// The states of `open`, and of the period's done tasks that have a branch.
    pub states: WorkTally,
}

impl Queue {
    pub(in crate::client) async fn placement(
        &self,
        inbox: &Inbox,
        since: f64,
    ) -> Result<Placement, Error> {
        let mut questions: HashSet<String> = self.read(unanswered()).await?.into_iter().collect();
        let mut placement = Placement::default();
        for Entry { stored, piece, result, .. } in &inbox.entries {
            // Its own state decides about its questions, including those of repairs.
            for id in stored.task_ids.iter().chain([&piece.turn.id]) {
                questions.remove(id);
            }
            if !stored.task.has_ended() {
                continue;
            }
            // A reply may have failed before it got the worktree.
            let is_later = piece.turn.has_ended() && piece.turn.created_at > stored.task.created_at;
            let task = if is_later { &piece.turn } else { &stored.task };
            if is_later {
                placement.moved.push((stored.task.id.clone(), Section::Superseded));
            }

            let state = piece.decision.state;
            if task.updated_at >= Some(since) {
                let section = section(&piece.facts, piece.decision);
                placement.moved.push((task.id.clone(), section));
                if section == Section::Done && state != WorkState::Done {
                    placement.merged += usize::from(result.state == ResultState::Merged);
                    placement.states.add(state, 1);
                }
            } else if outlasts_period(&piece.facts, piece.decision) {
                if state == WorkState::NeedsYou {
                    placement.attention.push(task.clone());
                } else {
                    placement.open.push(task.clone());
                    placement.states.add(state, 1);
                }
            }
        }
        let questions = self.tasks_by_id(questions.into_iter().collect()).await?;
        placement
            .attention
            .extend(questions.into_iter().filter(|task| task.updated_at < Some(since)));
        Ok(placement)
    }
}
