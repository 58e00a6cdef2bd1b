//! The Retry button of a task: its price, its question, and why it may be refused.

use std::collections::BTreeMap;

use leasehold::internal::domain::status::Status;
use leasehold::internal::store::Run;
use maud::Html;

use super::costly::Price;
use super::priced_button;
use crate::server::Web;
use crate::server::answers::Task;
use crate::server::problem::{Answer, Problem};

pub(super) struct Retry {
    pub refusal: Option<Problem>,
    /// The price of the cancelled tasks that come back with it.
    of_dependents: Price,
}

/// For each of these tasks that has ended, by its id.
pub(super) async fn read(web: &Web, tasks: &[Run]) -> Answer<BTreeMap<String, Retry>> {
    let mut refusals = web.retry_refusals(tasks).await;
    let mut retries = BTreeMap::new();
    for task in tasks.iter().filter(|task| task.has_ended()) {
        let of_dependents = Price::of_dependents(web, task).await?;
        retries
            .insert(task.id.clone(), Retry { refusal: refusals.remove(&task.id), of_dependents });
    }
    Ok(retries)
}

impl Retry {
    pub(super) fn button(&self, task: &Task) -> Html {
        let path = format!("/tasks/{}/retry", task.id);
        let price = Price::of_task(task).max(self.of_dependents);
        priced_button("Retry", &path, self.question(task), price, self.refusal.as_ref())
    }

    /// Only a plain command that did not complete, left no work and brings back no agent is retried without a question.
    pub(super) fn question(&self, task: &Task) -> Option<&'static str> {
        let price = Price::of_task(task);
        if task.state == Some(Status::Completed) {
            Some("Run finished work again?")
        } else if task.retried {
            Some("Already retried. Run again?")
        } else if price == Price::Paid {
            Some("Pay for the agent again?")
        } else if task.branch.is_some() {
            // The branch of a failed task may have been merged anyway.
            Some("Redo committed work?")
        } else if price == Price::Possible {
            Some("Run all of it again?")
        } else {
            (self.of_dependents != Price::Free).then_some("With the tasks after it?")
        }
    }
}
