//! Decides which buttons may pay an agent.

use leasehold::client::{TaskFilter, TaskGroup};
use leasehold::internal::agents::Agent;
use leasehold::internal::domain::batch::Batch;
use leasehold::internal::domain::kinds::{self, COMMAND};
use leasehold::internal::domain::limit;
use leasehold::internal::domain::pause::Scope;
use leasehold::internal::domain::schedule::ScheduledTask;
use leasehold::internal::domain::status::Status;
use leasehold::internal::store::{Run, Schedule};

use crate::server::Web;
use crate::server::answers::Task;
use crate::server::problem::Answer;
use crate::view::tasks::{command_of, command_of_schedule};

/// How many waiting tasks are read to learn whether agents are among them.
const MAX_WAITING: u32 = 500;
const MAX_GRAPHS: usize = 100;

/// Whether a button runs an agent. The button shows its [label](Price::label) in the attribute `data-pays`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Price {
    Free,
    Possible,
    Paid,
}

impl Price {
    pub(super) const OF_REPLY: Price = Price::Paid;

    /// Of starting a task. `command` is its command in one line.
    fn of_start(kind: &str, command: &str) -> Price {
        if kind == COMMAND {
            let program = command.split(' ').next().and_then(|path| path.rsplit('/').next());
            program.and_then(Agent::named).map_or(Price::Free, |_| Price::Paid)
        } else if Agent::named(kind).is_some() || kinds::launched().any(|it| it == kind) {
            Price::Paid
        } else {
            // A merge may end in a repair, and a workflow or a custom kind may run agents too.
            Price::Possible
        }
    }

    pub(super) fn of_task(task: &Task) -> Price {
        Price::of_start(&task.kind, &task.command)
    }

    pub(super) fn of_run(task: &Run) -> Price {
        Price::of_start(&task.action_kind, &command_of(task))
    }

    fn of_runs<'a>(tasks: impl IntoIterator<Item = &'a Run>) -> Price {
        tasks.into_iter().map(Price::of_run).max().unwrap_or(Price::Free)
    }

    /// Of merging the work of a task of this kind. A conflict or a failed check goes back to its agent for a repair.
    pub(super) fn of_merge(kind: &str) -> Price {
        Agent::named(kind).map_or(Price::Free, |_| Price::Possible)
    }

    /// Of the tasks that were cancelled because of this one. Its retry queues them again, and they start if it completes.
    pub(super) async fn of_dependents(web: &Web, task: &Run) -> Answer<Price> {
        if task.state() == Some(Status::Completed) {
            return Ok(Price::Free);
        }
        let mut price = Price::Free;
        let graph = web.queue.dependency_graph(&task.id).await?;
        for node in graph.nodes.iter().filter(|node| node.level > 0) {
            let own = match node.batch {
                Some(counts) if counts.cancelled > 0 => {
                    BatchPrices::read(web, &web.queue.batch(&node.id).await?).await?.start
                }
                None if node.status == Some(Status::Cancelled) => {
                    Price::of_run(&web.queue.task(&node.id).await?)
                }
                _ => Price::Free,
            };
            price = price.max(own);
        }
        Ok(price.min(Price::Possible))
    }

    /// Of retrying many tasks. Those of a long list are mostly of one batch and share their dependents, so only the first count.
    pub(super) async fn of_retries(web: &Web, tasks: &[Run]) -> Answer<Price> {
        let mut price = Price::of_runs(tasks);
        for task in tasks.iter().take(MAX_GRAPHS) {
            price = price.max(Price::of_dependents(web, task).await?);
        }
        Ok(price)
    }

    pub(super) fn of_schedule(schedule: &Schedule) -> Price {
        let task = serde_json::from_str::<ScheduledTask>(&schedule.task.0);
        let kind = task.map(|task| task.spec.action_kind).unwrap_or_default();
        Price::of_start(&kind, &command_of_schedule(schedule).unwrap_or_default())
    }

    /// Of a command that is still to be typed, and may run one of these programs.
    pub(super) fn of_programs<'a>(programs: impl Iterator<Item = &'a str>) -> Price {
        let highest = programs.map(|program| Price::of_start(COMMAND, program)).max();
        highest.unwrap_or(Price::Free).min(Price::Possible)
    }

    pub(super) fn label(self) -> Option<&'static str> {
        match self {
            Price::Free => None,
            Price::Possible => Some("may pay"),
            Price::Paid => Some("paid"),
        }
    }

    /// The tooltip, which is also what a screen reader says.
    pub(super) fn explanation(self) -> Option<&'static str> {
        match self {
            Price::Free => None,
            Price::Possible => Some("May lead to a paid run of an agent"),
            Price::Paid => Some("Pays for an agent"),
        }
    }
}

/// The prices of the buttons of a batch.
pub(super) struct BatchPrices {
    pub start: Price,
    pub merge: Price,
}

impl BatchPrices {
    /// Its tasks come from one template, so the first one stands for all.
    pub(super) async fn read(web: &Web, batch: &Batch) -> Answer<BatchPrices> {
        Ok(match web.first_of(batch, &[]).await? {
            Some(task) => BatchPrices {
                start: Price::of_run(&task),
                merge: Price::of_merge(&task.action_kind),
            },
            None => BatchPrices { start: Price::Possible, merge: Price::Possible },
        })
    }
}

/// The waiting tasks, which the end of a pause or the opening of a limit may start.
#[derive(Default)]
pub(super) struct Backlog {
    tasks: Vec<Run>,
    has_more: bool,
}

impl Backlog {
    /// Reads nothing unless a pause or a limit `is_holding` tasks.
    pub(super) async fn read(web: &Web, is_holding: bool) -> Answer<Backlog> {
        if !is_holding {
            return Ok(Backlog::default());
        }
        let waiting = TaskFilter::Group(TaskGroup::Waiting);
        let page = web.abridged().queue.list(&waiting, None, MAX_WAITING).await?;
        Ok(Backlog { has_more: page.next.is_some(), tasks: page.tasks })
    }

    pub(super) fn price_of_resuming(&self, pause: &Scope) -> Price {
        // Any task may start on a host.
        let is_of_host = matches!(pause, Scope::Host(_) | Scope::Todo(_));
        self.price(|task| {
            let target = task.execution_target.as_deref().unwrap_or_default();
            is_of_host || pause.has(&task.action_kind, target)
        })
    }

    pub(super) fn price_of_opening(&self, name: &str) -> Price {
        self.price(|task| {
            let needs = task.required_capabilities.as_ref().map_or("", |needs| &needs.0);
            limit::used(needs).any(|used| used == name)
        })
    }

    /// It is never certain, since something else may hold the tasks too.
    fn price(&self, is_held: impl Fn(&Run) -> bool) -> Price {
        if self.has_more {
            return Price::Possible;
        }
        Price::of_runs(self.tasks.iter().filter(|task| is_held(task))).min(Price::Possible)
    }
}

/// The question of a schedule's "Run now".
pub(super) fn run_question(price: Price) -> Option<&'static str> {
    match price {
        Price::Free => None,
        Price::Possible => Some("Start an extra run?"),
        Price::Paid => Some("Pay for an extra run?"),
    }
}
