//! The endpoints of the HTTP API. Each calls the library's client, which decides everything.

use std::sync::Arc;

use actix_web::HttpResponse;
use actix_web::http::Method;
use leasehold::NewTask;
use leasehold::client::{NewSchedule, Queued};
use leasehold::domain::event::EventId;
use leasehold::domain::json::{Map, Value};
use leasehold::domain::kinds::{need_li, without_alias};
use leasehold::domain::limit::of_token;
use leasehold::domain::programs::Programs;
use leasehold::domain::redrive::NewTry;
use leasehold::domain::schedule::Overlap;
use leasehold::domain::secret;
use leasehold::domain::settings::TaskSettings;
use leasehold::domain::status::Status;
use leasehold::domain::transition::Principal;
use leasehold::domain::why::Finding as Found;
use leasehold::environment::Environment;
use leasehold::store::Run;
use leasehold::store::ops::{
    Cancelled, Edited, dependencies_of, find_settings, list_attempts, list_children, task_history,
    task_page,
};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use super::Web;
use super::access::Scope::{Operate, Read, Submit};
use super::answers::*;
use super::endpoint::{Endpoint, Input, Nothing};
use super::forms::*;
use super::live;
use super::logs::{LogPart, LogQuery, whole};
use super::problem::Problem;
use crate::view::reasons::{LockLooks, needs_of, reasons};
use crate::view::tasks::Labels;
use crate::view::times::now;

/// The most tasks and events of one answer.
const MOST: u32 = 1000;

type Answer<T> = Result<T, Problem>;

/// All endpoints.
pub(crate) fn endpoints() -> Vec<Endpoint> {
    let (get, post, put) =
        (|path| (Method::GET, path), |path| (Method::POST, path), |path| (Method::PUT, path));
    let (patch, delete) = (|path| (Method::PATCH, path), |path| (Method::DELETE, path));
    vec![
        Endpoint::new(get("/health"), Read, "Tell whether the server can work", health).open(),
        Endpoint::new(get("/version"), Read, "Tell the version of the server", version).open(),
        Endpoint::new(post("/tasks"), Submit, "Submit a task", submit).keyed().creates(),
        Endpoint::new(post("/tasks/batch"), Submit, "Submit many tasks, all or none", submit_many)
            .keyed()
            .creates(),
        Endpoint::new(get("/tasks"), Read, "List tasks, the newest first", tasks),
        Endpoint::new(get("/tasks/{task}"), Read, "Get a task", task),
        Endpoint::new(patch("/tasks/{task}"), Operate, "Change a task that has not started", edit),
        Endpoint::new(
            post("/tasks/{task}/cancel"),
            Operate,
            "Cancel a task, or stop it if it runs",
            cancel,
        ),
        Endpoint::new(post("/tasks/{task}/retry"), Operate, "Submit an ended task again", retry)
            .keyed()
            .creates(),
        Endpoint::new(
            post("/tasks/{task}/reply"),
            Operate,
            "Queue a follow-up in the session of a coding agent",
            reply,
        )
        .keyed()
        .creates(),
        Endpoint::new(get("/tasks/{task}/why"), Read, "Explain why a task is where it is", why),
        Endpoint::new(
            get("/tasks/{task}/history"),
            Read,
            "List the changes of a task, oldest first",
            history,
        ),
        Endpoint::new(
            get("/tasks/{task}/attempts"),
            Read,
            "List the attempts that have ended, oldest first",
            attempts,
        ),
        Endpoint::new(
            get("/tasks/{task}/log"),
            Read,
            "Read a part of the output, or search it",
            log,
        ),
        Endpoint::raw(
            get("/tasks/{task}/log/raw"),
            Read,
            "Download the whole output as the task wrote it",
            "application/octet-stream",
            raw_log,
        ),
        Endpoint::raw(
            get("/tasks/{task}/log/live"),
            Read,
            "Follow the output until the task has ended (server-sent events)",
            "text/event-stream",
            live_log,
        ),
        Endpoint::new(get("/workers"), Read, "List the workers that live", workers),
        Endpoint::new(get("/limits"), Read, "List the limits", limits),
        Endpoint::new(put("/limits/{limit}"), Operate, "Make or change a limit", set_limit),
        Endpoint::new(delete("/limits/{limit}"), Operate, "Remove a limit", remove_limit),
        Endpoint::new(
            post("/limits/{limit}/close"),
            Operate,
            "Close a limit: no task that uses it starts",
            close_limit,
        ),
        Endpoint::new(post("/limits/{limit}/open"), Operate, "Open a limit", open_limit),
        Endpoint::new(get("/schedules"), Read, "List the schedules", schedules),
        Endpoint::new(post("/schedules"), Operate, "Add a schedule", add_schedule).creates(),
        Endpoint::new(
            delete("/schedules/{schedule}"),
            Operate,
            "Remove a schedule",
            remove_schedule,
        ),
        Endpoint::new(
            post("/schedules/{schedule}/pause"),
            Operate,
            "Pause a schedule",
            pause_schedule,
        ),
        Endpoint::new(
            post("/schedules/{schedule}/resume"),
            Operate,
            "Let a paused schedule go on",
            resume_schedule,
        ),
        Endpoint::new(
            post("/schedules/{schedule}/run"),
            Operate,
            "Submit the task of a schedule now",
            run_schedule,
        )
        .creates(),
        Endpoint::new(get("/events"), Read, "List what happened to tasks, oldest first", events),
        Endpoint::raw(
            get("/events/live"),
            Read,
            "Follow what happens to tasks (server-sent events)",
            "text/event-stream",
            live_events,
        ),
    ]
}

impl Web {
    /// Finds the task that a word names: its id, the beginning of its id, or its name.
    pub(crate) async fn find(&self, word: &str) -> Answer<Run> {
        Ok(self.queue.find(word).await?)
    }

    /// Describes tasks, each with the reason why it waits.
    pub(crate) async fn shown(&self, tasks: &[Run]) -> Answer<Vec<Task>> {
        let found = self.queue.why_each(tasks).await?;
        let reasons = reasons(self.locks.clone(), tasks, found);
        let labels = Labels::of(&self.queue, tasks).await?;
        Ok(tasks
            .iter()
            .zip(reasons)
            .map(|(task, reason)| Task::of(task, &labels, reason))
            .collect())
    }

    pub(crate) async fn shown_one(&self, id: &str) -> Answer<Task> {
        let task = self.queue.task(id).await?;
        let gone = || Problem::new(404, "not_found", "the task was removed a moment ago");
        self.shown(&[task]).await?.pop().ok_or_else(gone)
    }

    pub(crate) async fn shown_queued(&self, queued: Queued) -> Answer<Task> {
        Ok(Task { warnings: queued.warnings, ..self.shown_one(&queued.id).await? })
    }

    pub(crate) async fn why(&self, task: &Run) -> Answer<Vec<Found>> {
        let mut found = self.queue.why(&task.id).await?;
        found.extend(LockLooks::new(self.locks.clone()).of(&needs_of(task)));
        Ok(found)
    }

    /// Refuses variables that the operator has not named. With `PATH` or `LD_PRELOAD`, an allowed program runs anything.
    pub(super) fn allow_variables<'a>(
        &self,
        names: impl IntoIterator<Item = &'a String>,
    ) -> Answer<()> {
        match names.into_iter().find(|name| !self.variables.contains(name)) {
            Some(name) => Err(Problem::new(
                403,
                "variable_not_allowed",
                format!(
                    "the operator does not allow the variable {name:?}: `worker.client_env` of the configuration file has those that clients may set"
                ),
            )),
            None => Ok(()),
        }
    }

    /// Checks that the operator allows the variables and kinds of a task. Its commands are checked when it is submitted.
    fn allow(&self, task: &NewTask) -> Answer<()> {
        self.allow_variables(task.settings.env.keys())?;
        self.allow_agent(task)?;
        let programs = Programs::of(&task.app.action_kind, &task.app.args);
        let uses_li = programs.kinds.iter().any(|kind| need_li(without_alias(kind)));
        if uses_li && !self.allow.allows("li") {
            let detail = "tasks of this kind run `li`, which the operator must allow in `worker.allow` of the configuration file";
            return Err(Problem::new(403, "command_not_allowlisted", detail));
        }
        if task.settings.contract.as_ref().is_some_and(|contract| contract.old_files) {
            return Err(Problem::invalid(
                "old_files is not possible here: it could tell what is in any file",
            ));
        }
        Ok(())
    }

    /// Adds the limits of its kind to a task, and makes those that the configuration names.
    async fn prepared(&self, task: NewTask) -> Answer<NewTask> {
        self.allow(&task)?;
        let task = (self.prepare)(task);
        let used: Vec<&str> =
            task.app.required_capabilities.iter().filter_map(|token| of_token(token)).collect();
        for (name, slots) in self.limits.iter().filter(|(name, _)| used.contains(&name.as_str())) {
            self.queue.make_limit(name, *slots).await?;
        }
        Ok(task)
    }

    /// Submits a task with the limits of its kind.
    pub(crate) async fn submit(&self, task: NewTask) -> Answer<String> {
        let submitted = self.queue.submit(self.prepared(task).await?).await;
        submitted.map_err(|error| Problem::from(error).of_the_body())
    }

    /// Cancels a task, or lets its worker stop it.
    pub(crate) async fn cancel(&self, id: &str, by: &str) -> Answer<()> {
        match self.queue.cancel(id, &Principal::operator(by)).await? {
            Cancelled::Yes { .. } | Cancelled::Requested => Ok(()),
            Cancelled::TooLate(status) => {
                let detail =
                    format!("the task is {status}: a task that has ended cannot be cancelled");
                Err(Problem::new(409, "has_ended", detail))
            }
            _ => Err(Problem::new(404, "not_found", "the task was removed a moment ago")),
        }
    }
}

/// The principal in the history of changes that came by HTTP.
const HTTP: &str = "http";

async fn health(input: Input<Nothing, Nothing>) -> Answer<Health> {
    let workers = input.web.queue.live_workers().await?.len();
    Ok(Health { status: "ok", workers })
}

async fn version(_: Input<Nothing, Nothing>) -> Answer<Version> {
    Ok(Version { version: env!("CARGO_PKG_VERSION") })
}

/// The key of a request, which makes it harmless to repeat.
fn key<Q, B>(input: &Input<Q, B>) -> Answer<Option<String>> {
    let Some(key) = input.headers.get("idempotency-key") else { return Ok(None) };
    let key = key
        .to_str()
        .map_err(|_| Problem::invalid("an Idempotency-Key has only visible characters"))?;
    Ok(Some(key.to_owned()))
}

fn traced<Q, B>(task: NewTask, input: &Input<Q, B>) -> NewTask {
    match input.headers.get("traceparent").and_then(|context| context.to_str().ok()) {
        Some(context) => task.traceparent(context),
        None => task,
    }
}

async fn submit(input: Input<Nothing, TaskForm>) -> Answer<Task> {
    let task = keyed(input.body.0.clone(), key(&input)?.as_deref())?;
    let id = input.web.submit(traced(task, &input)).await?;
    match input.web.shown_one(&id).await {
        // A key outlives its task.
        Err(problem) if problem.is_not_found() => {
            let detail = format!(
                "the key belongs to the task {id}, which has ended and was removed: nothing is stored"
            );
            Err(Problem::new(410, "removed", detail))
        }
        task => Ok(Task { warnings: input.web.warnings(&input.body.0).await, ..task? }),
    }
}

async fn submit_many(input: Input<Nothing, ManyForm>) -> Answer<Submitted> {
    let key = key(&input)?;
    let mut tasks = Vec::with_capacity(input.body.tasks.len());
    for (index, TaskForm(task)) in input.body.tasks.iter().enumerate() {
        let key = key.as_ref().map(|key| format!("{key}/{index}"));
        tasks.push(input.web.prepared(traced(keyed(task.clone(), key.as_deref())?, &input)).await?);
    }
    let submitted = input.web.queue.submit_together(tasks).await;
    Ok(Submitted { ids: submitted.map_err(|error| Problem::from(error).of_the_body())? })
}

/// Which tasks to list.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TasksQuery {
    /// Only tasks with this status. Queued ones come in the order of the queue.
    #[serde(default, deserialize_with = "parsed")]
    #[schemars(
        with = "Option<String>",
        regex(
            pattern = "^(queued|running|waiting_dependency|retry_wait|completed|failed|timed_out|skipped|cancelled)$"
        )
    )]
    status: Option<Status>,
    /// At most so many. The default is 100.
    limit: Option<Within<1, 1000>>,
    /// The `next` of the last page.
    cursor: Option<String>,
}

fn parsed<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Status>, D::Error> {
    status(&String::deserialize(deserializer)?).map(Some).map_err(serde::de::Error::custom)
}

async fn tasks(input: Input<TasksQuery, Nothing>) -> Answer<Tasks> {
    let TasksQuery { status, limit, cursor } = input.query;
    input.web.page(status, cursor.as_deref(), limit.map_or(100, Within::count)).await
}

impl Web {
    /// Lists a page of tasks.
    pub(crate) async fn page(
        &self,
        status: Option<Status>,
        cursor: Option<&str>,
        limit: u32,
    ) -> Answer<Tasks> {
        let place = |cursor: &str| {
            let (at, id) = cursor.split_once('-')?;
            let at = f64::from_bits(u64::from_str_radix(at, 16).ok()?);
            (at.is_finite() && !id.contains('\0')).then(|| (at, id.to_owned()))
        };
        let unknown = || Problem::invalid("the cursor is not valid: give the `next` of a page");
        let before = cursor.map(|cursor| place(cursor).ok_or_else(unknown)).transpose()?;
        let page = self.queue.read(task_page(status, before, limit.clamp(1, MOST))).await?;
        let next = page.next.map(|(at, id)| format!("{:x}-{id}", at.to_bits()));
        Ok(Tasks { tasks: self.shown(&page.rows).await?, next })
    }

    /// Describes a task with everything that it starts with.
    pub(crate) async fn whole_task(&self, run: &Run) -> Answer<WholeTask> {
        let task = self.shown_one(&run.id).await?;
        let mut args = run.action_args.value();
        secret::mask(&mut args);
        let (mut settings, mut after) = (TaskSettings::default(), Vec::new());
        if self.queue.is_complete() {
            let stored = self.queue.read(find_settings(run.id.clone())).await?;
            settings = stored.and_then(|stored| stored.settings.ok()).unwrap_or_default();
            // The path of a web hook is often its secret.
            if let Some(notify) = &mut settings.notify
                && let Some(path) = notify
                    .to
                    .find("://")
                    .and_then(|at| Some(at + 3 + notify.to[at + 3..].find('/')?))
            {
                notify.to.replace_range(path + 1.., secret::HIDDEN);
            }
            after = self.queue.read(dependencies_of(run.id.clone())).await?;
        }
        let mut settings =
            Value::of(&settings.without_values()).unwrap_or_else(|_| Value::Object(Map::new()));
        secret::mask(&mut settings);
        let needs = run.required_capabilities.as_ref().map(|needs| needs.value());
        let needs = needs.as_ref().and_then(Value::as_array).into_iter().flatten();
        Ok(WholeTask {
            task,
            reported: self.queue.agent_result(&run.id).await?.into(),
            args,
            settings,
            needs: needs.filter_map(Value::as_str).map(str::to_owned).collect(),
            after: after.into_iter().map(|after| after.task_id).collect(),
            retries: self.queue.read(list_children(run.id.clone())).await?,
        })
    }
}

/// How long to wait for a task.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TaskQuery {
    /// Answer when the task has ended, or after so many seconds.
    wait: Option<Within<0, 60>>,
}

async fn task(input: Input<TaskQuery, Nothing>) -> Answer<WholeTask> {
    let run = input.web.find(&input.name).await?;
    let patience =
        std::time::Duration::from_secs(input.query.wait.map_or(0, |wait| wait.count().into()));
    let run = input.web.wait(run, patience).await?;
    input.web.whole_task(&run).await
}

async fn edit(input: Input<Nothing, EditForm>) -> Answer<Task> {
    let run = input.web.find(&input.name).await?;
    let too_late = |status: &str| {
        let detail =
            format!("the task is {status}: only a task that has not started can be changed");
        Problem::new(409, "has_started", detail)
    };
    if Status::parse(&run.status)
        .is_none_or(|status| status == Status::Running || status.is_terminal())
    {
        return Err(too_late(&run.status));
    }
    let mut new = input.web.queue.stored_task(&run).await?;
    input.body.apply(&mut new)?;
    if input.body.runs_other() {
        input.web.allow_agent(&new)?;
    }
    match input.web.queue.edit(&run.id, new, input.body.priority.map(Within::get)).await? {
        Edited::Yes => input.web.shown_one(&run.id).await,
        Edited::TooLate(status) => Err(too_late(status.as_str())),
        Edited::WaitsForNoTime => Err(Problem::new(
            409,
            "no_start_time",
            "the task has no start time that could be changed: submit it again",
        )),
        Edited::NotFound => {
            Err(Problem::new(404, "not_found", "the task was removed a moment ago"))
        }
    }
}

async fn cancel(input: Input<Nothing, Nothing>) -> Answer<Task> {
    let id = input.web.find(&input.name).await?.id;
    input.web.cancel(&id, HTTP).await?;
    input.web.shown_one(&id).await
}

async fn retry(input: Input<Nothing, RetryForm>) -> Answer<Task> {
    let run = input.web.find(&input.name).await?;
    let old = input.web.queue.stored_task(&run).await?;
    input.web.allow_variables(input.body.env.keys())?;
    let saved = old.settings.snapshot.as_deref().and_then(|path| Environment::load(path).ok());
    let erased = saved.unwrap_or_default().erased();
    let is_unknown =
        |name: &&String| !old.settings.env.contains_key(*name) && !erased.contains(name);
    if let Some(name) = input.body.env.keys().find(is_unknown) {
        return Err(Problem::invalid(format!(
            "the task has no variable {name:?}: submit a new task instead"
        )));
    }
    let id = run.id;
    let new = NewTry { key: key(&input)?, env: input.body.env, ..NewTry::default() };
    input.web.shown_queued(input.web.queue.retry_from(&id, &new, None).await?).await
}

async fn reply(input: Input<Nothing, ReplyForm>) -> Answer<Task> {
    let to = input.web.find(&input.name).await?;
    let new = NewTry { key: key(&input)?, env: input.body.env, ..NewTry::default() };
    input.web.reply(&to, &input.body.text, &new).await
}

async fn why(input: Input<Nothing, Nothing>) -> Answer<Vec<Finding>> {
    let task = input.web.find(&input.name).await?;
    Ok(input.web.why(&task).await?.into_iter().map(Finding::from).collect())
}

async fn history(input: Input<Nothing, Nothing>) -> Answer<Vec<Change>> {
    let id = input.web.find(&input.name).await?.id;
    let history = input.web.queue.read(task_history(id)).await?;
    Ok(history.into_iter().map(Change::from).collect())
}

async fn attempts(input: Input<Nothing, Nothing>) -> Answer<Vec<Attempt>> {
    let id = input.web.find(&input.name).await?.id;
    if !input.web.queue.is_complete() {
        return Ok(Vec::new());
    }
    let attempts = input.web.queue.read(list_attempts(id)).await?;
    Ok(attempts.into_iter().map(Attempt::from).collect())
}

async fn log(input: Input<LogQuery, Nothing>) -> Answer<LogPart> {
    let task = input.web.find(&input.name).await?;
    input.web.log(&task, input.query.into()).await
}

/// Which attempt.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AttemptQuery {
    /// The attempt, counted from 1. The default is the latest.
    attempt: Option<AttemptNumber>,
}

async fn raw_log(input: Input<AttemptQuery, Nothing>) -> Answer<HttpResponse> {
    let task = input.web.find(&input.name).await?;
    let output = whole(&input.web, &task, input.query.attempt.map(Within::get)).await?;
    let name =
        format!("attachment; filename=\"{}.log\"", task.id.chars().take(8).collect::<String>());
    // Browsers would guess a type, and could run what a task has written.
    let mut response = HttpResponse::Ok();
    response.content_type("application/octet-stream").insert_header(("content-disposition", name));
    Ok(response.streaming(Box::pin(output)))
}

/// The start position and the output format.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LiveLogQuery {
    /// The id of the last event that was seen. The header Last-Event-ID comes first.
    after: Option<String>,
    /// Send the output of a coding agent as a transcript.
    #[serde(default)]
    transcript: bool,
}

async fn live_log(input: Input<LiveLogQuery, Nothing>) -> Answer<HttpResponse> {
    let task = input.web.find(&input.name).await?;
    let after = live::last_event_id(&input.headers).or(input.query.after.as_deref());
    let after = after.filter(|place| !place.is_empty()).map(str::parse).transpose()?;
    live::log(Arc::clone(&input.web), &task, after, input.query.transcript)
}

async fn workers(input: Input<Nothing, Nothing>) -> Answer<Vec<Worker>> {
    Ok(input.web.queue.live_workers().await?.into_iter().map(Worker::from).collect())
}

impl Web {
    pub(crate) async fn limits(&self) -> Answer<Vec<Limit>> {
        let limits = self.queue.limits().await?;
        Ok(limits.into_iter().map(|limit| Limit::of(limit, now())).collect())
    }

    async fn limit(&self, name: &str) -> Answer<Limit> {
        let limit = self.limits().await?.into_iter().find(|limit| limit.name == name);
        limit.ok_or_else(|| Problem::new(404, "no_limit", format!("there is no limit {name:?}")))
    }

    async fn schedule(&self, name: &str) -> Answer<Schedule> {
        Ok(self.queue.schedule(name).await?.into())
    }
}

async fn limits(input: Input<Nothing, Nothing>) -> Answer<Vec<Limit>> {
    input.web.limits().await
}

async fn set_limit(input: Input<Nothing, LimitForm>) -> Answer<Limit> {
    input.web.queue.set_limit(&input.name, input.body.slots.map(Within::count)).await?;
    input.web.limit(&input.name).await
}

/// The name of what was removed.
#[derive(Debug, serde::Serialize, JsonSchema)]
pub(crate) struct Removed {
    removed: String,
}

async fn remove_limit(input: Input<Nothing, Nothing>) -> Answer<Removed> {
    input.web.queue.remove_limit(&input.name).await?;
    Ok(Removed { removed: input.name })
}

async fn close_limit(input: Input<Nothing, CloseForm>) -> Answer<Limit> {
    let until = input.body.until.as_deref().map(moment).transpose()?;
    input.web.queue.close_limit(&input.name, until, input.body.reason).await?;
    input.web.limit(&input.name).await
}

async fn open_limit(input: Input<Nothing, Nothing>) -> Answer<Limit> {
    input.web.queue.open_limit(&input.name).await?;
    input.web.limit(&input.name).await
}

async fn schedules(input: Input<Nothing, Nothing>) -> Answer<Vec<Schedule>> {
    Ok(input.web.queue.schedules().await?.into_iter().map(Schedule::from).collect())
}

async fn add_schedule(input: Input<Nothing, ScheduleForm>) -> Answer<Schedule> {
    let ScheduleForm { name, cron, zone, overlap, task: TaskForm(task) } = input.body;
    let mut schedule = NewSchedule::new(name.clone(), cron);
    schedule.zone = zone.unwrap_or(schedule.zone);
    if let Some(word) = overlap {
        let unknown = || Problem::invalid("overlap is skip, queue or replace");
        schedule.overlap = Overlap::parse(&word).ok_or_else(unknown)?;
    }
    let added = input.web.queue.add_schedule(schedule, input.web.prepared(task).await?).await;
    added.map_err(|error| Problem::from(error).of_the_body())?;
    input.web.schedule(&name).await
}

async fn remove_schedule(input: Input<Nothing, Nothing>) -> Answer<Removed> {
    input.web.queue.remove_schedule(&input.name).await?;
    Ok(Removed { removed: input.name })
}

async fn pause_schedule(input: Input<Nothing, Nothing>) -> Answer<Schedule> {
    input.web.queue.pause_schedule(&input.name).await?;
    input.web.schedule(&input.name).await
}

async fn resume_schedule(input: Input<Nothing, Nothing>) -> Answer<Schedule> {
    input.web.queue.resume_schedule(&input.name).await?;
    input.web.schedule(&input.name).await
}

async fn run_schedule(input: Input<Nothing, Nothing>) -> Answer<Task> {
    let id = input.web.queue.run_schedule(&input.name).await?;
    input.web.shown_one(&id).await
}

/// Which events.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EventsQuery {
    /// Begin after this event, or with `newest` after the last one. The default is the oldest that is kept.
    after: Option<String>,
    /// At most so many. The default is 100.
    limit: Option<Within<1, 1000>>,
}

impl Web {
    async fn event_id(&self, word: Option<&str>) -> Answer<Option<EventId>> {
        match word {
            None => Ok(None),
            Some("newest") => Ok(self.queue.newest_event().await?),
            Some(id) => id.parse().map(Some).map_err(Problem::invalid),
        }
    }
}

async fn events(input: Input<EventsQuery, Nothing>) -> Answer<Events> {
    let after = input.web.event_id(input.query.after.as_deref()).await?;
    let events =
        input.web.queue.events(after, input.query.limit.map_or(100, Within::count)).await?;
    let next = events.last().map(|event| event.id).or(after).map(|id| id.to_string());
    Ok(Events { events: events.into_iter().map(Event::from).collect(), next })
}

/// Where to begin.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AfterQuery {
    /// The id of the last event that was seen. The header Last-Event-ID comes first.
    after: Option<String>,
}

async fn live_events(input: Input<AfterQuery, Nothing>) -> Answer<HttpResponse> {
    let after = live::last_event_id(&input.headers).or(input.query.after.as_deref());
    live::events(Arc::clone(&input.web), input.web.event_id(after).await?).await
}
