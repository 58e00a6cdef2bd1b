//! Retries, cancels and removes many tasks: the confirmation, the action and its result.

use std::collections::HashSet;

use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::{
    HistoryFate, LeftOut, LeftOutReason, MOST_COUNTED, RetryOptions, Selection,
};
use leasehold::internal::domain::reason::ReasonCode;
use leasehold::internal::domain::redrive::RedriveRefusal;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::{plural, short_id};
use leasehold::internal::store::Run;
use leasehold::types::AgentOutcome;
use leasehold::{Error, Queue};
use maud::{Html, html};
use tokio::sync::Mutex;

use super::batches::Tab;
use super::costly::Price;
use super::lists::{Wanted, statuses_of, url};
use super::post::{Fields, Reply, receive};
use super::selecting::{Action, PATH};
use super::{Page, words};
use crate::server::access::Scope;
use crate::server::answers::Task;
use crate::server::problem::{Answer, Problem, without_advice};
use crate::server::{Web, actor};
use crate::view::harmless::harmless;
use crate::view::tasks::{command_of, has_failed};

/// How many tasks are named for one reason, and how many reasons are shown.
const MAX_NAMED: usize = 10;
const MAX_REASONS: usize = 20;
/// The fields that identify the list from which tasks were selected.
const LIST: [&str; 5] = ["batch", "status", "group", "find", "submitter"];

/// The second request of a double click must see the retries of the first.
static RETRYING: Mutex<()> = Mutex::const_new(());

/// The tasks that a form selects.
struct Chosen {
    /// Empty for a whole batch, which may have too many to list.
    ids: Vec<String>,
    whole_batch: Option<String>,
    /// The statuses of the list. A task that has left the list since is not touched.
    statuses: &'static [Status],
    is_all: bool,
    /// The URL of the list.
    back: String,
}

impl Chosen {
    async fn of(queue: &Queue, fields: &Fields) -> Answer<Chosen> {
        let is_all = fields.get("all").is_some();
        let ticked = fields.all(if fields.get("page").is_some() { "shown" } else { "id" });
        let mut ids: Vec<String> = ticked.map(str::to_owned).collect();
        if let Some(word) = fields.get("batch") {
            let (id, tab) = (queue.batch(word).await?.id, Tab::of(fields)?);
            let (statuses, back) = (tab.statuses, tab.url(&id));
            ids.retain(|_| !is_all);
            return Ok(Chosen { ids, whole_batch: is_all.then_some(id), statuses, is_all, back });
        }
        let filter = Wanted::of(fields)?.filter();
        if is_all {
            let tasks = queue.list(&filter, None, MOST_COUNTED).await?.tasks;
            ids = tasks.into_iter().map(|task| task.id).collect();
        }
        let back = url(&filter, None);
        let statuses = statuses_of(&filter);
        Ok(Chosen { ids, whole_batch: None, statuses, is_all, back })
    }

    fn selection(&self) -> Selection {
        let tasks = match &self.whole_batch {
            Some(id) => Selection::of([id]),
            None => Selection::of_ids(&self.ids),
        };
        tasks.statuses(self.statuses.iter().copied())
    }
}

/// The first tasks of a list, with their ids and labels, and how many there are.
#[derive(Default)]
struct Named {
    first: Vec<(String, String)>,
    count: usize,
}

impl Named {
    fn add(&mut self, id: &str, label: impl FnOnce() -> String) {
        self.count += 1;
        if self.first.len() < MAX_NAMED {
            self.first.push((id.to_owned(), label()));
        }
    }
}

/// The parts of a confirmation or a result.
#[derive(Default)]
struct Outcome {
    title: String,
    notes: Vec<String>,
    done: Vec<(&'static str, Named)>,
    left_out: Vec<(String, Named)>,
    /// The ids of all tasks that are accounted for.
    seen: HashSet<String>,
}

impl Outcome {
    fn list<'a>(
        &mut self,
        title: &'static str,
        tasks: impl IntoIterator<Item = (&'a String, &'a Option<String>)>,
    ) {
        let mut named = Named::default();
        for (id, name) in tasks {
            self.seen.insert(id.clone());
            named.add(id, || label(id, name.as_ref()));
        }
        self.done.extend((named.count > 0).then_some((title, named)));
    }

    fn leave_out(&mut self, id: &str, label: impl FnOnce() -> String, reason: &str) {
        self.seen.insert(id.to_owned());
        let reason = match self.left_out.iter().any(|(known, _)| known == reason) {
            false if self.left_out.len() >= MAX_REASONS => "other reasons",
            _ => reason,
        };
        if self.left_out.iter().all(|(known, _)| known != reason) {
            self.left_out.push((reason.to_owned(), Named::default()));
        }
        if let Some((_, named)) = self.left_out.iter_mut().find(|(known, _)| known == reason) {
            named.add(id, label);
        }
    }

    fn leave_out_all<'a>(&mut self, tasks: impl IntoIterator<Item = &'a LeftOut>) {
        for LeftOut { task, reason, .. } in tasks {
            self.leave_out(&task.id, || label(&task.id, task.name.as_ref()), &in_words(reason));
        }
    }

    /// Gives a reason for each selected task that the library has passed over without one.
    async fn explain_rest(&mut self, queue: &Queue, chosen: &Chosen, action: Action) -> Answer<()> {
        let is_new = |id: &&String| !id.contains('\0') && self.seen.insert((*id).clone());
        let ids: Vec<String> = chosen.ids.iter().filter(is_new).cloned().collect();
        let (names, tasks) = (queue.names(&ids).await?, queue.tasks_by_id(ids.clone()).await?);
        for task in &tasks {
            let status = words(&task.status);
            let is_listed = task.state().is_some_and(|now| chosen.statuses.contains(&now));
            let reason = match action {
                Action::Cancel if task.has_ended() => format!("already ended ({status})"),
                Action::Retry | Action::Remove if !task.has_ended() => {
                    LeftOutReason::Unfinished.to_string()
                }
                _ if !(is_listed || chosen.statuses.is_empty()) => format!("{status} by now"),
                _ if task.schedule_id.is_some() => LeftOutReason::Scheduled.to_string(),
                Action::Retry => "already retried".into(),
                _ => format!("{status} by now"),
            };
            let name = || names.get(&task.id).cloned();
            let command = || command_of(task).chars().take(60).collect::<String>();
            self.leave_out(&task.id, || name().unwrap_or_else(command), &reason);
        }
        if ids.len() > tasks.len() {
            let count = plural(ids.len() - tasks.len(), "task");
            self.notes.push(format!("{count} had already been removed."));
        }
        Ok(())
    }

    fn page(self, buttons: &Html) -> Reply {
        let left_out: usize = self.left_out.iter().map(|(_, named)| named.count).sum();
        let main = html! {
            div {
                h1 { (self.title) }
                @for note in &self.notes { p.soft.after { (harmless(note)) } }
            }
            @if !self.done.is_empty() {
                section.card { @for (title, named) in &self.done { (group(title, named)) } }
            }
            @if left_out > 0 {
                section {
                    h2 { "Left out " span { (plural(left_out, "task")) } }
                    div.card { @for (reason, named) in &self.left_out { (group(reason, named)) } }
                }
            }
            (buttons)
        };
        Reply::Page(200, Page { title: self.title, main })
    }
}

fn label(id: &str, name: Option<&String>) -> String {
    name.cloned().unwrap_or_else(|| short_id(id))
}

fn in_words(reason: &LeftOutReason) -> String {
    match reason {
        LeftOutReason::NoFailure(status) => format!("{status}, not failed; select it to retry it"),
        LeftOutReason::Ended(Status::Completed) => "already completed".into(),
        LeftOutReason::Refused(Error::Retry(RedriveRefusal::VariablesRemoved {
            names, ..
        })) => {
            let names = names.join(", ");
            format!("the values of its variables were erased ({names}); retry it in a terminal")
        }
        LeftOutReason::Refused(error) => masked(&without_advice(&error.to_string())),
        reason => reason.to_string(),
    }
}

fn group(title: &str, named: &Named) -> Html {
    html! {
        div.why {
            span.n.num { (named.count) }
            div {
                (harmless(title))
                small {
                    @for (index, (id, label)) in named.first.iter().enumerate() {
                        @if index > 0 { ", " }
                        a href={ "/tasks/" (id) } { (harmless(label)) }
                    }
                    @if named.count > named.first.len() { " and " (named.count - named.first.len()) " more" }
                }
            }
        }
    }
}

pub(super) async fn post(web: Data<Web>, request: HttpRequest, body: Payload) -> HttpResponse {
    receive(&web, &request, body, Scope::Operate, async |fields| {
        let action = Action::ALL.into_iter().find(|action| action.key() == fields.text("verb"));
        let unknown = || Problem::invalid("unknown action: choose retry, cancel or remove");
        let (action, queue) = (action.ok_or_else(unknown)?, &web.queue);
        let mut chosen = Chosen::of(queue, &fields).await?;
        let mut outcome = match action {
            _ if chosen.ids.is_empty() && chosen.whole_batch.is_none() => {
                Outcome { title: "No tasks selected".into(), ..Outcome::default() }
            }
            // Only our pages send `ask`. A script that posts a retry expects it to happen.
            Action::Retry if fields.get("ask").is_none() => retry(queue, &chosen).await?,
            _ if fields.get("confirmed").is_none() && !is_cheap(&web, &chosen, action).await? => {
                return confirm(&web, &chosen, action, &fields).await;
            }
            Action::Retry => retry(queue, &chosen).await?,
            Action::Cancel => cancel(queue, &chosen).await?,
            Action::Remove => remove(queue, &chosen).await?,
        };
        outcome.explain_rest(queue, &chosen, action).await?;
        // A batch goes with its last task.
        if let Some(batch) = fields.get("batch")
            && queue.batch(batch).await.is_err()
        {
            chosen.back = "/batches".into();
        }
        Ok(outcome.page(&html! { p { a.button href=(chosen.back) { "Back to the list" } } }))
    })
    .await
}

/// Whether this retries only ticked tasks whose own buttons would not ask either.
async fn is_cheap(web: &Web, chosen: &Chosen, action: Action) -> Answer<bool> {
    if action != Action::Retry || chosen.is_all {
        return Ok(false);
    }
    let tasks = to_retry(&web.queue, chosen, &mut Outcome::default()).await?;
    let retries = super::retry::read(web, &tasks).await?;
    let question = |task: &Task| retries.get(&task.id)?.question(task);
    Ok(web.shown(&tasks).await?.iter().all(|task| question(task).is_none()))
}

/// The tasks that [`retry`] would select. The library has no dry run, and may still refuse some of them.
async fn to_retry(queue: &Queue, chosen: &Chosen, outcome: &mut Outcome) -> Answer<Vec<Run>> {
    let mut tasks = queue.select(&chosen.selection().without_retried()).await?;
    tasks.retain(|task| task.has_ended() && task.schedule_id.is_none());
    if !chosen.is_all || !chosen.statuses.is_empty() {
        return Ok(tasks);
    }
    let asks = |task: &Run| task.agent_outcome() == Some(AgentOutcome::Question);
    if chosen.whole_batch.is_some() {
        let codes = [ReasonCode::HALTED, ReasonCode::AFTER_FAILED];
        let is_victim = |task: &Run| {
            codes.iter().any(|code| task.status_reason_code.as_deref() == Some(code.as_str()))
        };
        tasks.retain(|task| (has_failed(task) || is_victim(task)) && !asks(task));
        return Ok(tasks);
    }
    let names = queue.names(&chosen.ids).await?;
    tasks.retain(|task| {
        let reason = match task.state() {
            Some(Status::Completed) => LeftOutReason::Ended(Status::Completed),
            _ if asks(task) => LeftOutReason::AwaitsReply,
            _ => return true,
        };
        outcome.leave_out(&task.id, || label(&task.id, names.get(&task.id)), &in_words(&reason));
        false
    });
    Ok(tasks)
}

/// Describes the cost of retrying these tasks.
fn retry_note(tasks: &[Run]) -> String {
    let completed = tasks.iter().filter(|task| task.state() == Some(Status::Completed)).count();
    let agents = tasks.iter().filter(|task| Price::of_run(task) == Price::Paid).count();
    let mut note = String::new();
    if completed > 0 {
        note += &format!("This runs the finished work of {} again. ", plural(completed, "task"));
    }
    if agents > 0 {
        note += &format!("This pays for {}. ", plural(agents, "more agent run"));
    }
    note + "Tasks that were cancelled because of these will be queued again too."
}

/// Asks first. The form has the ids that were counted, so a task that joins the list meanwhile is safe.
async fn confirm(web: &Web, chosen: &Chosen, action: Action, fields: &Fields) -> Answer<Reply> {
    let mut outcome = Outcome::default();
    let mut price = Price::Free;
    let queue = &web.queue;
    let (ids, note) = if action == Action::Remove {
        let removable = queue.removable(&chosen.selection()).await?;
        outcome.leave_out_all(&removable.skipped);
        (removable.task_ids, "This cannot be undone. Their history and costs stay.".to_owned())
    } else if action == Action::Retry {
        let tasks = to_retry(queue, chosen, &mut outcome).await?;
        let note = retry_note(&tasks);
        price = Price::of_retries(web, &tasks).await?;
        (tasks.into_iter().map(|task| task.id).collect(), note)
    } else {
        let selection = chosen.selection();
        let selection = if chosen.statuses.is_empty() { selection.unfinished() } else { selection };
        let mut tasks = queue.select(&selection).await?;
        tasks.retain(|task| !task.has_ended());
        let running = tasks.iter().filter(|task| task.state() == Some(Status::Running)).count();
        let stopped = match running {
            0 => String::new(),
            _ => format!("{running} running will be stopped. "),
        };
        let note = format!("{stopped}Tasks that need them to complete will be cancelled too.");
        (tasks.into_iter().map(|task| task.id).collect(), note)
    };
    let question = format!("{} {}", action.verb(), plural(ids.len(), "task"));
    if ids.is_empty() {
        outcome.title = format!("Nothing to {}", action.key());
    } else {
        outcome.title = format!("{question}?");
        outcome.notes.push(note);
    }
    let names = queue.names(&ids[..ids.len().min(MAX_NAMED)]).await?;
    let mut named = Named::default();
    ids.iter().for_each(|id| named.add(id, || label(id, names.get(id))));
    let title = match action {
        Action::Retry => "will be queued again",
        Action::Cancel => "will be cancelled",
        Action::Remove => "will be removed",
    };
    outcome.done.extend((!ids.is_empty()).then_some((title, named)));
    outcome.seen.extend(ids.iter().cloned());
    outcome.explain_rest(queue, chosen, action).await?;
    Ok(outcome.page(&html! {
        form.confirm method="post" action=(PATH) {
            @if !ids.is_empty() {
                @for name in LIST { input type="hidden" name=(name) value=(fields.text(name)); }
                @if chosen.whole_batch.is_some() { input type="hidden" name="all" value="1"; }
                @else { @for id in &ids { input type="hidden" name="id" value=(id); } }
                input type="hidden" name="confirmed" value="1";
                button.main name="verb" value=(action.key()) data-pays=[price.label()] title=[price.explanation()] { (question) }
            }
            a.button href=(chosen.back) { "Back to the list" }
        }
    }))
}

async fn retry(queue: &Queue, chosen: &Chosen) -> Answer<Outcome> {
    let mut selection = chosen.selection();
    // A completed task runs again only if it was ticked, or the list has no others.
    if !chosen.is_all && chosen.statuses.is_empty() {
        selection = selection.statuses(Status::ALL.into_iter().filter(|it| it.is_terminal()));
    }
    let _alone = RETRYING.lock().await;
    // No caller: the server's own environment must not refill a client's variables.
    let report = queue.retry_many(&selection, &RetryOptions::default()).await?;
    let title = format!("Retried {}", plural(report.retried.len(), "task"));
    let mut outcome = Outcome { title, ..Outcome::default() };
    for (title, tasks) in
        [("queued again", &report.retried), ("dependents queued again", &report.dependents)]
    {
        outcome.list(title, tasks.iter().map(|one| (&one.new_id, &one.task.name)));
        outcome.seen.extend(tasks.iter().map(|one| one.task.id.clone()));
    }
    let waiting = report.waiting.iter().map(|task| (&task.id, &task.name));
    outcome.list("dependents now waiting for the retries", waiting);
    outcome.leave_out_all(report.left_out.iter().chain(&report.skipped));
    outcome.notes.extend(report.warnings.iter().take(MAX_REASONS).cloned());
    Ok(outcome)
}

async fn cancel(queue: &Queue, chosen: &Chosen) -> Answer<Outcome> {
    let report = queue.cancel_many(&chosen.selection(), &actor(queue)).await?;
    let count = report.cancelled.len() + report.stopping.len();
    let verb = if report.stopping.is_empty() { "Cancelled" } else { "Cancelling" };
    let title = format!("{verb} {}", plural(count, "task"));
    let foreign = |(by, tasks): (&String, &Vec<_>)| {
        format!("{} submitted by {by}", plural(tasks.len(), "task"))
    };
    let notes = report.foreign.iter().take(MAX_REASONS).map(foreign).collect();
    let mut outcome = Outcome { title, notes, ..Outcome::default() };
    for (title, tasks) in [
        ("cancelled", &report.cancelled),
        ("running; waiting for them to exit", &report.stopping),
        ("dependents that will be cancelled too", &report.dependents),
    ] {
        outcome.list(title, tasks.iter().map(|task| (&task.id, &task.name)));
    }
    outcome.leave_out_all(report.left_out.iter().chain(&report.skipped));
    Ok(outcome)
}

async fn remove(queue: &Queue, chosen: &Chosen) -> Answer<Outcome> {
    let removable = queue.removable(&chosen.selection()).await?;
    let removed = queue.prune_many(&removable, HistoryFate::Keep).await?.tasks;
    let title = format!("Removed {}", plural(removed, "task"));
    let mut outcome = Outcome { title, ..Outcome::default() };
    outcome.leave_out_all(&removable.skipped);
    outcome.seen.extend(removable.task_ids);
    Ok(outcome)
}
