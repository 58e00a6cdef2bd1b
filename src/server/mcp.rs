//! Tools for coding agents, by the Model Context Protocol.
//!
//! A call of `run` becomes a task of the protocol's Tasks extension. It has the id of the queue's task, so it survives restarts
//! of this server, of the agent and of the machine.

mod batches;
mod deadline;
mod resources;
mod schemas;

use std::sync::{Arc, LazyLock};

use actix_web::http::Method;
use actix_web::web::{self, Bytes, Data, Payload, ServiceConfig};
use actix_web::{HttpRequest, HttpResponse};
use futures_util::StreamExt;
use http_body_util::{BodyDataStream, Full};
use leasehold::client::{Found, TextStyle};
use leasehold::internal::domain::agent_options::Access;
use leasehold::internal::domain::redrive::NewTry;
use leasehold::internal::domain::spec::Seconds;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::{Finding, short};
use leasehold::internal::store::Run;
use leasehold::types::{Network, Words};
use leasehold::{NewTask, Spec};
use rmcp::model::*;
use rmcp::service::{RequestContext, RoleServer};
use rmcp::transport::streamable_http_server::session::never::NeverSessionManager;
use rmcp::transport::streamable_http_server::{StreamableHttpServerConfig, StreamableHttpService};
use rmcp::{ErrorData, ServerHandler, ServiceExt};
use schemars::{JsonSchema, Schema};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::access::Scope;
use super::answers::{OrBatch, Task as Shown, Time};
use super::api::Period;
use super::endpoint::{MOST_BYTES, leave_unread, read_body};
use super::forms::MergeForm;
use super::forms::{AttemptNumber, RetryForm, Within, status};
use super::live::watch;
use super::logs::Wanted;
use super::problem::{Problem, without_advice};
use super::{Web, allowed, merges};
use crate::view::harmless::{Terminal, harmless, last_line};
use crate::view::merges::Decision;
use crate::view::patch::harmless_code;
use crate::view::results::{Reported, results_in_words};
use crate::view::work::{advice_in_words, in_words};
use crate::view::worktrees::{NO_CHANGES, Stat, TaskWorktree, notes};
use batches::changed;
use deadline::{Deadline, stuck, unfinished};
use leasehold::client::WorkState;
use leasehold::internal::domain::words::short_id;
use leasehold::internal::waits::{self, deciding_step};
use schemas::input_schema;

/// A log has about 4,000 tokens unless more is asked for.
const LOG: usize = 12_000;
/// The log that comes with the end of a task.
const LAST: usize = 4_000;
/// How much of an agent's answer comes in addition.
const MAX_ANSWER: usize = 50_000;
/// The size of a patch unless more is asked for, and the most files that are listed beside one that is cut.
const PATCH: usize = 24_000;
const LISTED_FILES: usize = 200;
/// How often a client should ask for a task.
const POLL: u64 = 2_000;
const LISTED: u32 = 20;
/// A model needs no wrapping, and wider lines have more of each answer.
const REPORT_WIDTH: usize = 200;
const MAX_REPORT: usize = 2 * LOG;
/// The checks that fail when no worker can take a task.
const LACKS: [&str; 5] = ["worker", "adapter", "command", "capability", "target"];

const INSTRUCTIONS: &str = "\
A durable queue. Give it anything that takes longer than a minute: builds, test suites, training, other agents. A task keeps running if you, \
the terminal or the queue's worker exit. `run` starts a command and returns its result; if it takes long, you get the task's id, \
and `wait` or `status` report its progress. Refer to a task by id, id prefix or name. `submit_batch` queues one command \
for many parameters.";

/// A task or a batch.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Named {
    /// Its id, id prefix or name.
    task: String,
}

/// A task or a batch to merge.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Merge {
    /// Its id, id prefix or name.
    task: String,
    /// A local branch that replaces its base, such as one that was deleted or renamed.
    into: Option<String>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Retry {
    /// Its id, id prefix or name.
    task: String,
    /// For a batch: retry its tasks with these statuses, such as cancelled, instead of its failures.
    #[serde(default)]
    statuses: Vec<String>,
    /// Continue from the checkpoint in the task directory.
    #[serde(default)]
    resume: bool,
    /// Start the worktree from the current tip of its base branch.
    #[serde(default)]
    update_base: bool,
    /// A new timeout.
    timeout: Option<Seconds>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Reply {
    /// The task of the agent: its id, id prefix or name.
    task: String,
    /// The follow-up prompt.
    text: String,
    /// Another check. The operator must allow the program.
    check: Option<Words>,
    /// Another setup command. The operator must allow the program.
    setup: Option<Words>,
    /// Other network access. The operator must allow it.
    network: Option<Network>,
    /// Whether to merge the result. The default is that of the task.
    merge: Option<bool>,
    /// Merge the new commits of the base branch first. A reply to stacked work always does.
    update_base: Option<bool>,
    /// Continue in a new session, which is told the conversation so far. Use it when the old one is lost or full.
    new_session: Option<bool>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Wait {
    /// Its id, id prefix or name.
    task: String,
    /// How long to wait at most. The default is 45, and a value above 50 counts as 50.
    seconds: Option<u64>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ReadLog {
    /// Its id, id prefix or name.
    task: String,
    /// Only lines that contain this text.
    search: Option<String>,
    /// How much of the end to read, at most 200000. The default is 12000.
    bytes: Option<Within<1, 200_000>>,
    /// The attempt. The default is the latest.
    attempt: Option<AttemptNumber>,
    /// The events of a coding agent, instead of its transcript.
    #[serde(default)]
    raw: bool,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ReadDiff {
    /// Its id, id prefix or name.
    task: String,
    /// How much of the patch to read, at most 200000. The default is 24000. With 0, only the files are listed.
    bytes: Option<Within<0, 200_000>>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct List {
    /// queued, running, failed and so on. The default is all.
    status: Option<String>,
    /// Only the tasks of these batches (a,b or a*), with their parameters and results.
    batch: Option<String>,
    /// Sort that batch by a result or a parameter, such as -acc for the largest first.
    sort: Option<String>,
    /// Average its results over these parameters, such as seed.
    over: Option<String>,
    /// Only the tasks of this USER, USER@HOST or token.
    submitter: Option<String>,
    /// Only your own tasks.
    #[serde(default)]
    mine: bool,
    /// Only the tasks that run, ran or wait to run on this host.
    host: Option<String>,
    /// The maximum number of tasks. The default is 20.
    limit: Option<u32>,
}

/// The tools of one client.
#[derive(Clone)]
pub(crate) struct Mcp {
    web: Arc<Web>,
    scope: Scope,
    /// Where tasks run that name no directory.
    cwd: Option<String>,
}

type Told = Result<String, Problem>;

impl Mcp {
    fn need(&self, scope: Scope) -> Result<(), Problem> {
        match self.scope >= scope {
            true => Ok(()),
            false => Err(Problem::new(
                403,
                "scope",
                format!("this client may only {}", self.scope.as_str()),
            )),
        }
    }

    async fn submit(
        &self,
        arguments: &Value,
        context: &RequestContext<RoleServer>,
    ) -> Result<Shown, Problem> {
        self.need(Scope::Submit)?;
        let (spec, mut warnings) = (Spec::from_json(&arguments.to_string())?, Vec::new());
        let mut shown = self.web.submit(self.task(spec, trace_of(context), &mut warnings)?).await?;
        shown.warnings.extend(warnings);
        Ok(shown)
    }

    /// Builds a task or a template with the defaults of this client.
    fn task(
        &self,
        mut spec: Spec,
        trace: Option<String>,
        warnings: &mut Vec<String>,
    ) -> Result<NewTask, Problem> {
        let is_cwd_implied = spec.cwd.is_none();
        spec.cwd = spec.cwd.or_else(|| self.cwd.clone());
        warnings.extend(self.default_access(&mut spec).map(str::to_owned));
        let mut task = NewTask::try_from(spec)?;
        task.settings.is_cwd_implied = is_cwd_implied && task.settings.cwd.is_some();
        Ok(trace.iter().fold(task, |task, trace| task.traceparent(trace.as_str())))
    }

    /// Gives an agent without an access level the highest that the operator allows, up to edit. May return a warning.
    fn default_access(&self, spec: &mut Spec) -> Option<&'static str> {
        let (kind, prompt) = (spec.agent.as_ref()?, spec.prompt.as_ref()?);
        let has_kind = spec.command.is_some() || spec.action_kind.is_some() || spec.args.is_some();
        if spec.access.is_some() || has_kind {
            return None;
        }
        let is_agent = self.web.agents.kinds.contains(kind);
        if let Some(highest) = self.web.agents.access.filter(|_| is_agent) {
            spec.access = Some(highest.min(Access::Edit));
            return None;
        }
        // Such calls were released before access levels, and keep the permissions of the kind.
        spec.args = Some([("prompt".to_owned(), json!(prompt).into())].into());
        (spec.action_kind, spec.prompt) = (spec.agent.take(), None);
        is_agent.then_some(
            "the agent has only the permissions of its own settings; `worker.client_access` allows more",
        )
    }

    /// Waits for a task, and tells how it is.
    async fn wait(
        &self,
        task: &str,
        seconds: Option<u64>,
        deadline: Deadline,
    ) -> Result<CallToolResult, Problem> {
        let result = async {
            match self.web.queue.lookup(task).await? {
                Found::Task(task) => {
                    self.result(&self.web.wait(*task, deadline.wait(seconds)).await?).await
                }
                Found::Batch(batch) => self.wait_batch(*batch, deadline.wait(seconds)).await,
            }
        };
        deadline.result(task, result).await
    }

    /// How a task is, with the end of its output. The failure of a task or of its merge is an error of the tool.
    async fn result(&self, task: &Run) -> Result<CallToolResult, Problem> {
        let step = deciding_step(&self.web.queue, task).await?;
        let mut text = self.headline(task).await?;
        let work = self.web.impatient().work_state(task).await?;
        if let Some((merge, outcome)) = step.as_ref().filter(|_| work.state != WorkState::Dropped) {
            text += &format!("\n{}", harmless(&merges::in_words(merge, *outcome)));
        }
        let reported = Reported::from(self.web.queue.agent_result(&task.id).await?);
        text.extend(reported.cost().map(|cost| format!("\ncost: {cost}")));
        let answer =
            Terminal::default().plain(reported.answer.unwrap_or_default().trim().as_bytes());
        let bytes = LAST + answer.len().min(MAX_ANSWER);
        let part = self.web.log(task, Wanted::last(bytes)).await.unwrap_or_default();
        let mut log = part.text();
        // The log may be gone, or on another host.
        if !log.contains(&answer) {
            log += &answer;
        }
        if !log.trim().is_empty() {
            let log = bounded(&log, bytes);
            text += &format!("\n\n{}", if part.pieces.is_empty() { log } else { part.noted(log) });
        }
        let (last, outcome) = step.unwrap_or_else(|| (task.clone(), waits::outcome_of(task)));
        let is_over = last.has_ended();
        let waiting = waits::take_stuck(&self.web.impatient(), &mut vec![last.clone()]).await?;
        if let Some(own) = waiting.first() {
            text += &stuck(&own.behind.id);
        } else if !is_over {
            text += &unfinished(&task.id, last.state() == Some(Status::Running));
            text += &self.lack(&last).await?;
        }
        let content = vec![ContentBlock::text(text)];
        Ok(match is_over && !outcome.is_success() {
            true => CallToolResult::error(content),
            false => CallToolResult::success(content),
        })
    }

    /// A task in one line, and its worktree.
    async fn headline(&self, task: &Run) -> Told {
        let detail = self.web.queue.detail(&task.id).await?;
        let shown = self.web.described(&detail).await?.task;
        let mut text = line(&shown);
        if shown.shows_state && shown.is_over() {
            // The line of an earlier turn or of a merge says how that task has ended.
            text.extend(
                (shown.id != shown.work.task)
                    .then(|| format!("\nwork: {}", harmless(&in_words(&shown.work)))),
            );
            let advice = advice_in_words(&shown.work, &short_id(&shown.work.task));
            text.extend(advice.iter().map(|advice| format!("\nnext: {}", harmless(advice))));
        }
        let Some(tree) = TaskWorktree::of(&detail) else { return Ok(text) };
        let branch = |name| format!("{name}; call diff for its changes");
        let facts = [
            ("branch", tree.branch_in_words.as_ref().map(branch)),
            ("base", Some(tree.base_in_words(&detail))),
            ("worktree", tree.path.clone()),
            ("kept", tree.kept_in_words()),
        ];
        for (name, value) in facts {
            text.extend(value.map(|value| format!("\n{name}: {}", harmless(&value))));
        }
        Ok(text)
    }

    async fn lack(&self, task: &Run) -> Told {
        let mut text = lack_in(&self.web.why(task).await?);
        if task.is_paused() {
            text += &format!("\nIt is paused until your user runs `leasehold resume {}`.", task.id);
        }
        Ok(text)
    }

    async fn call(
        &self,
        name: &str,
        arguments: Value,
        context: &RequestContext<RoleServer>,
        deadline: Deadline,
    ) -> Result<CallToolResponse, Problem> {
        let told = match name {
            "run" => {
                let Shown { id, warnings, .. } = self.submit(&arguments, context).await?;
                let knows_tasks =
                    context.client_capabilities().is_some_and(|client| client.supports_tasks());
                if knows_tasks {
                    let task = self.web.queue.task(&id).await?;
                    return Ok(CallToolResponse::Task(CreateTaskResult::new(
                        self.state(&task).await?,
                    )));
                }
                // Without the id, the agent would run the command again.
                let queued = |problem: Problem| problem.at(format_args!("queued as {id}"));
                let mut result = self.wait(&id, None, deadline).await.map_err(queued)?;
                result.content.extend(
                    warnings
                        .iter()
                        .map(|warning| ContentBlock::text(format!("warning: {warning}"))),
                );
                return Ok(result.into());
            }
            "wait" => {
                let Wait { task, seconds } = read(arguments)?;
                return Ok(self.wait(&task, seconds, deadline).await?.into());
            }
            "submit" => {
                let shown = self.submit(&arguments, context).await?;
                line(&shown) + &self.lack(&self.web.queue.task(&shown.id).await?).await?
            }
            "submit_batch" => self.submit_batch(&arguments, trace_of(context)).await?,
            "status" => self.status(read(arguments)?).await?,
            "log" => self.log(read(arguments)?).await?,
            "diff" => self.diff(read(arguments)?).await?,
            "list" => self.list(read(arguments)?).await?,
            "report" => self.report(read(arguments)?).await?,
            "cancel" => {
                self.need(Scope::Operate)?;
                match self.web.cancel_named(&read::<Named>(arguments)?.task).await? {
                    OrBatch::Task(task) => line(&task),
                    OrBatch::Batch(batch) => changed("cancelled", &batch),
                }
            }
            "retry" => {
                self.need(Scope::Operate)?;
                let Retry { task, statuses, resume, update_base, timeout } = read(arguments)?;
                let form = RetryForm {
                    cpus: None,
                    mem: None,
                    statuses,
                    env: Default::default(),
                    resume,
                    update_base,
                    timeout,
                    next: false,
                };
                match self.web.retry(&task, None, form).await? {
                    OrBatch::Task(task) => line(&task),
                    OrBatch::Batch(batch) => changed("retried", &batch),
                }
            }
            "reply" => {
                self.need(Scope::Operate)?;
                let Reply { task, text, check, setup, network, merge, update_base, new_session } =
                    read(arguments)?;
                let changes = super::agents::ReplyChanges {
                    check,
                    setup,
                    network,
                    merge,
                    update_base,
                    new_session,
                };
                line(&self.web.reply(&task, &text, &NewTry::default(), changes).await?)
            }
            "merge" => self.decide(Decision::Merge, read(arguments)?).await?,
            "discard" => {
                let Named { task } = read(arguments)?;
                self.decide(Decision::Discard, Merge { task, into: None }).await?
            }
            other => return Err(Problem::invalid(format!("there is no tool {other:?}"))),
        };
        Ok(CallToolResult::success(vec![ContentBlock::text(told)]).into())
    }

    async fn decide(&self, decision: Decision, named: Merge) -> Told {
        self.need(Scope::Operate)?;
        let form = MergeForm { into: named.into, ..MergeForm::default() };
        let done = self.web.decide(decision, &named.task, form).await?;
        let skipped = done.skipped.iter().map(|skipped| &skipped.message);
        let mut lines: Vec<_> = done.changes().chain(skipped).map(|line| harmless(line)).collect();
        lines.extend(done.warnings.iter().map(|warning| format!("warning: {warning}")));
        if !done.queued.is_empty() {
            lines.push(format!("Call wait with {:?} for the outcome.", named.task));
        }
        Ok(if lines.is_empty() { "no results".into() } else { bounded(&lines.join("\n"), LOG) })
    }

    async fn status(&self, named: Named) -> Told {
        let text = match self.web.queue.lookup(&named.task).await? {
            Found::Task(task) => {
                let found = self.web.why(&task).await?;
                self.headline(&task).await? + &findings(&found) + &lack_in(&found)
            }
            Found::Batch(batch) => self.batch_status(&batch).await?,
        };
        Ok(bounded(&text, LOG))
    }

    async fn log(&self, wanted: ReadLog) -> Told {
        let task = self.web.find(&wanted.task).await?;
        let bytes = wanted.bytes.map_or(LOG, |bytes| bytes.count() as usize);
        let attempt = wanted.attempt.map(Within::get);
        let query =
            Wanted { attempt, from: None, bytes, search: wanted.search, transcript: !wanted.raw };
        let part = self.web.log(&task, query).await?;
        let text = bounded(&part.text(), bytes);
        Ok(match part.note {
            None if part.matches == Some(0) => "[no line matches]".into(),
            None if text.is_empty() => "[nothing was written]".into(),
            _ => part.noted(text),
        })
    }

    async fn diff(&self, wanted: ReadDiff) -> Told {
        let task = self.web.find(&wanted.task).await?;
        let bytes = wanted.bytes.map_or(PATCH, |bytes| bytes.count() as usize);
        let changes = self.web.changes(&task, Some(bytes)).await?;
        let (tree, diff) = (&changes.worktree, &changes.diff);
        let mut lines: Vec<String> =
            notes(&changes, &task).iter().map(|note| format!("[{note}]")).collect();
        lines.push(match tree.branch_in_words() {
            Some(branch) if diff.stat.files > 0 || diff.is_truncated => {
                format!("[{branch}, from {}: {}]", tree.base_name, Stat::from(diff.stat).words())
            }
            _ if changes.lacks_uncommitted() => "[nothing is committed yet]".into(),
            _ => format!("[{NO_CHANGES}]"),
        });
        if diff.is_truncated {
            for file in diff.files.iter().take(LISTED_FILES) {
                let counts = file.insertions.zip(file.deletions);
                let counts =
                    counts.map_or("binary".into(), |(plus, minus)| format!("+{plus} −{minus}"));
                lines.push(format!("{} {counts}", file.path));
            }
            let unlisted = diff.stat.files.saturating_sub(LISTED_FILES as u64);
            lines.extend((unlisted > 0).then(|| format!("[and {unlisted} more files]")));
            let cut = diff.patch.len();
            lines.push(format!(
                "[the patch is cut after {cut} bytes: raise bytes, or read the branch with git]"
            ));
        }
        lines.extend(diff.patch.split_terminator('\n').map(str::to_owned));
        Ok(lines.iter().map(|line| harmless_code(line) + "\n").collect())
    }

    async fn list(&self, wanted: List) -> Told {
        let status = wanted.status.as_deref().map(status).transpose().map_err(Problem::invalid)?;
        let limit = wanted.limit.unwrap_or(LISTED).min(200);
        let submitter = self.web.submitter(wanted.submitter.as_deref(), wanted.mine)?;
        if let Some(over) = &wanted.over {
            let batch =
                wanted.batch.as_deref().filter(|_| submitter.is_none() && wanted.host.is_none());
            let batch = batch.ok_or_else(|| {
                Problem::invalid("over needs a batch, without a submitter or a host")
            })?;
            return self.averages((batch, wanted.sort.as_deref()), status, over, limit).await;
        }
        let page = self
            .web
            .tasks(
                (wanted.batch.as_deref(), wanted.sort.as_deref()),
                status,
                (submitter, wanted.host.as_deref()),
                None,
                limit,
            )
            .await?;
        let (mut lines, mut bytes) = (Vec::new(), 0);
        for line in page.tasks.iter().map(line) {
            bytes += line.len() + 1;
            if bytes > LOG && !lines.is_empty() {
                break;
            }
            lines.push(line);
        }
        if page.next.is_some() || lines.len() < page.tasks.len() {
            let shown = lines.len();
            lines.push(format!("[only the first {shown} tasks: raise limit, or filter by status]"));
        }
        lines.extend(page.warnings.iter().map(|warning| format!("warning: {warning}")));
        Ok(if lines.is_empty() { "no tasks".into() } else { lines.join("\n") })
    }

    async fn report(&self, period: Period) -> Told {
        let report = self.web.report(&period).await?;
        let mut text = report.to_text(&TextStyle::default().width(REPORT_WIDTH));
        // What needs attention comes first, so the end is cut.
        if let Some((end, _)) = text.match_indices('\n').find(|(at, _)| *at > MAX_REPORT) {
            text.replace_range(
                end..,
                "\n[the rest is left out: give a shorter period, or call list]",
            );
        }
        Ok(text)
    }

    /// The state of a task in the words of the protocol.
    async fn state(&self, run: &Run) -> Result<Task, Problem> {
        let time = |at: Option<f64>| {
            at.and_then(Time::of).map(|time| json!(time).as_str().unwrap_or_default().to_owned())
        };
        let created = time(Some(run.created_at)).unwrap_or_default();
        let id = run.id.clone();
        let step = deciding_step(&self.web.queue, run).await?;
        let run = step.as_ref().map_or(run, |(merge, _)| merge);
        let changed = time(run.updated_at).unwrap_or_else(|| created.clone());
        let status = match run.state() {
            Some(Status::Cancelled) => TaskStatus::Cancelled,
            Some(status) if status.is_terminal() => TaskStatus::Completed,
            _ => TaskStatus::Working,
        };
        let mut task = Task::new(id, status, created, changed).with_poll_interval_ms(POLL);
        if status == TaskStatus::Working {
            let message = match run.status.as_str() {
                "running" => {
                    let log = self.web.log(run, Wanted::last(LAST)).await;
                    log.ok()
                        .and_then(|part| last_line(&part.text()))
                        .unwrap_or_else(|| "running".into())
                }
                _ => {
                    let found = self.web.why(run).await?;
                    short(&found).map_or_else(|| run.status.clone(), |short| short.words.clone())
                }
            };
            task = task.with_status_message(bounded(&message, 300));
        }
        Ok(task)
    }
}

fn trace_of(context: &RequestContext<RoleServer>) -> Option<String> {
    context.meta.get_traceparent().map(str::to_owned)
}

/// Each finding on a new line.
fn findings(found: &[Finding]) -> String {
    let line = |finding: &Finding| {
        let mark = if finding.blocks { "!" } else { "-" };
        format!("\n{mark} {}", without_advice(&finding.what))
    };
    found.iter().map(line).collect()
}

/// What a person has to do before the task can start. Waiting longer does not help.
fn lack_in(found: &[Finding]) -> String {
    let lack = found.iter().find(|finding| finding.blocks && LACKS.contains(&finding.check));
    let tell = |lack: &Finding| {
        format!("\nNo worker can take it, so tell your user: {}.", without_advice(&lack.what))
    };
    lack.map(tell).unwrap_or_default()
}

/// The end of a text, cut between characters.
fn bounded(text: &str, bytes: usize) -> String {
    if text.len() <= bytes {
        return text.to_owned();
    }
    format!("[…]{}", &text[text.ceil_char_boundary(text.len() - bytes)..])
}

/// A task in one line.
fn line(task: &Shown) -> String {
    let name = task.name.as_deref().map_or(String::new(), |name| format!(" {name}"));
    let name = name + &task.foreign_submitter().map_or(String::new(), |by| format!(" (by {by})"));
    let took = task.seconds.map_or(String::new(), |seconds| {
        format!(", {}", crate::view::times::length(seconds.round()))
    });
    let host = task.remote_host().map_or(String::new(), |host| format!(" on {}", harmless(host)));
    let reason = task.note.as_deref().map_or(String::new(), |reason| format!(": {reason}"));
    let left = task.left.as_deref().map_or(String::new(), |left| format!(" ({left})"));
    let mut command: String = task.purpose.chars().take(200).collect();
    if let Some(place) = &task.batch {
        let pairs: Vec<_> =
            place.parameters.iter().map(|(name, value)| format!("{name}={value}")).collect();
        command += &format!(" | {:.200}", harmless(&pairs.join(" ")));
    }
    if !task.results.is_empty() {
        command += &format!(" | {:.400}", harmless(&results_in_words(&task.results)));
    }
    command.extend(task.batch.iter().map(|place| batches::caveats_in_words(&place.caveats)));
    let warnings: String =
        task.warnings.iter().map(|warning| format!("\nwarning: {warning}")).collect();
    format!(
        "{}{name} {}{host}{took}{reason}{left} | {command}{warnings}",
        task.short_id, task.status_in_words
    )
}

fn read<T: DeserializeOwned>(arguments: Value) -> Result<T, Problem> {
    serde_json::from_value(arguments).map_err(Problem::invalid)
}

fn tool<T: JsonSchema + 'static>(
    name: &'static str,
    about: &'static str,
    annotations: ToolAnnotations,
) -> Tool {
    tool_with_schema(name, about, annotations, input_schema::<T>())
}

fn tool_with_schema(
    name: &'static str,
    about: &'static str,
    annotations: ToolAnnotations,
    schema: Schema,
) -> Tool {
    let mut schema = schema.to_value();
    if let Some(members) = schema.as_object_mut() {
        members.remove("$schema");
        members.remove("title");
        members.remove("description");
        members.remove("examples");
    }
    let schema = schema.as_object().cloned().unwrap_or_default();
    Tool::new(name, about, Arc::new(schema)).with_annotations(annotations)
}

static TOOLS: LazyLock<Vec<Tool>> = LazyLock::new(tools);

fn tools() -> Vec<Tool> {
    let reads = || ToolAnnotations::new().read_only(true).open_world(false);
    // A command can delete files and reach the network.
    let runs = || ToolAnnotations::new().read_only(false).destructive(true).open_world(true);
    vec![
        // Codex drops the descriptions of fields from a large schema, so this one has the essentials.
        tool::<Spec>(
            "run",
            "Run a command or an agent through the queue, and get its result. Use it for anything that may take longer than a minute. \
Give command as a list, such as [\"make\", \"test\"]: a string is a line for sh. A duration is a string such as \"1m30s\".",
            runs(),
        ),
        tool::<Spec>(
            "submit",
            "Queue a command or an agent without waiting, with the fields of run. Returns the id of the task.",
            runs(),
        ),
        batches::submit_tool(runs()),
        tool::<Wait>(
            "wait",
            "Wait until a task or a batch has ended. Returns a task's outcome and the end of its output, or a batch's counts and first failures.",
            reads(),
        ),
        tool::<Named>(
            "status",
            "Show the status of a task or a batch, and why it is waiting.",
            reads(),
        ),
        tool::<ReadLog>("log", "Read the end of a task's output, or search it.", reads()),
        tool::<ReadDiff>(
            "diff",
            "Read what a task has changed in its git worktree, as a patch.",
            reads(),
        ),
        tool::<Named>(
            "cancel",
            "Cancel a task, or the unfinished tasks of a batch. Whole process trees are stopped.",
            ToolAnnotations::new().read_only(false).destructive(true).open_world(false),
        ),
        tool::<Retry>(
            "retry",
            "Retry an ended task and its dependents, and get the id of the new task. For a batch, retry its failures.",
            runs(),
        ),
        tool::<Reply>(
            "reply",
            "Queue a follow-up in the session of an agent's task. Returns the id of the new task.",
            runs(),
        ),
        tool::<Merge>(
            "merge",
            "Queue the merge of a task's or a batch's results into the branch leasehold-merged/BASE, which advances only if the checks pass.",
            runs(),
        ),
        tool::<Named>(
            "discard",
            "Discard the results of a task or a batch, and delete their branches. Merged work is reverted first.",
            runs(),
        ),
        tool::<List>("list", "List tasks, newest first.", reads()),
        tool::<Period>(
            "report",
            "Summarize a period: what needs your user, and each result with its branch and cost.",
            reads(),
        ),
    ]
}

fn internal(problem: Problem) -> ErrorData {
    match problem.is_not_found() || problem.code == "is_batch" {
        true => ErrorData::invalid_params(problem.detail, None),
        false => ErrorData::internal_error(problem.detail, None),
    }
}

impl ServerHandler for Mcp {
    fn get_info(&self) -> ServerConfig {
        let capabilities =
            ServerCapabilities::builder().enable_tools().enable_resources().enable_tasks().build();
        let program = Implementation::new("leasehold", env!("CARGO_PKG_VERSION"));
        ServerConfig::new(capabilities).with_server_info(program).with_instructions(INSTRUCTIONS)
    }

    async fn list_tools(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListToolsResult, ErrorData> {
        Ok(ListToolsResult::with_all_items(TOOLS.clone()))
    }

    async fn call_tool(
        &self,
        request: CallToolRequestParams,
        context: RequestContext<RoleServer>,
    ) -> Result<CallToolResponse, ErrorData> {
        let deadline = Deadline::start();
        let Some(tool) = TOOLS.iter().find(|tool| tool.name == request.name) else {
            return Err(ErrorData::invalid_params(
                format!("there is no tool {:?}", request.name),
                None,
            ));
        };
        let is_read_only =
            tool.annotations.as_ref().is_some_and(|hints| hints.read_only_hint == Some(true));
        let arguments = Value::Object(request.arguments.unwrap_or_default());
        // The agent reads why, and can do better.
        let refused = |problem: Problem| {
            CallToolResult::error(vec![ContentBlock::text(problem.detail)]).into()
        };
        if !is_read_only {
            self.web.prepare_for_change().await;
        }
        let mcp = self.clone();
        let call =
            async move { Box::pin(mcp.call(&request.name, arguments, &context, deadline)).await };
        Ok(deadline.call(is_read_only, call).await.unwrap_or_else(refused))
    }

    async fn get_task(
        &self,
        request: GetTaskParams,
        _: RequestContext<RoleServer>,
    ) -> Result<GetTaskResult, ErrorData> {
        let get = async {
            let run = self
                .web
                .queue
                .task(&request.task_id)
                .await
                .map_err(|error| internal(error.into()))?;
            let task = self.state(&run).await.map_err(internal)?;
            let payload = match task.status {
                TaskStatus::Completed => {
                    let result = json!(self.result(&run).await.map_err(internal)?);
                    TaskPayload::Completed {
                        result: result.as_object().cloned().unwrap_or_default(),
                    }
                }
                TaskStatus::Cancelled => TaskPayload::Cancelled,
                _ => TaskPayload::Working,
            };
            Ok(GetTaskResult::new(DetailedTask::new(task, payload)))
        };
        Deadline::start().request(get).await
    }

    async fn update_task(
        &self,
        request: UpdateTaskParams,
        _: RequestContext<RoleServer>,
    ) -> Result<(), ErrorData> {
        // No task asks its client for anything.
        let check = async {
            let task = self.web.queue.task(&request.task_id).await;
            task.map(drop).map_err(|error| internal(error.into()))
        };
        Deadline::start().request(check).await
    }

    async fn cancel_task(
        &self,
        request: CancelTaskParams,
        _: RequestContext<RoleServer>,
    ) -> Result<(), ErrorData> {
        self.need(Scope::Operate).map_err(internal)?;
        let cancel = async {
            match self.web.cancel(&request.task_id).await {
                // A task that has just ended needs no cancel.
                Err(problem) if problem.code != "has_ended" => Err(internal(problem)),
                _ => Ok(()),
            }
        };
        Deadline::start().request(cancel).await
    }

    async fn list_resources(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListResourcesResult, ErrorData> {
        Ok(ListResourcesResult::with_all_items(Deadline::start().request(self.resources()).await?))
    }

    async fn list_resource_templates(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListResourceTemplatesResult, ErrorData> {
        Ok(ListResourceTemplatesResult::with_all_items(resources::templates()))
    }

    async fn read_resource(
        &self,
        request: ReadResourceRequestParams,
        _: RequestContext<RoleServer>,
    ) -> Result<ReadResourceResponse, ErrorData> {
        let contents = Deadline::start().request(self.resource(&request.uri)).await?;
        Ok(ReadResourceResult::new(vec![contents]).into())
    }
}

/// Serves one client on standard input and output, until it leaves.
pub(crate) async fn on_stdio(web: Web, cwd: Option<String>) -> Result<(), String> {
    tokio::spawn(watch(web.queue.clone(), web.newest.clone()));
    let mcp = Mcp { web: Arc::new(web), scope: Scope::Operate, cwd };
    let service = mcp.serve(rmcp::transport::stdio()).await.map_err(|error| error.to_string())?;
    service.waiting().await.map(drop).map_err(|error| error.to_string())
}

type Service = StreamableHttpService<Mcp, NeverSessionManager>;

/// The service for one request. No client has a session here, so that none is lost in a restart.
fn service(web: Arc<Web>, scope: Scope) -> Service {
    let mcp = move || Ok(Mcp { web: Arc::clone(&web), scope, cwd: None });
    // This server has checked the host and the origin already.
    let config = StreamableHttpServerConfig::default()
        .with_legacy_session_mode(false)
        .with_json_response(true)
        .with_max_request_body_bytes(MOST_BYTES)
        .disable_allowed_hosts();
    Service::new(mcp, Arc::default(), config)
}

pub(super) fn routes(config: &mut ServiceConfig) {
    let handler = async |web: Data<Web>, request: HttpRequest, mut payload: Payload| {
        let served = async {
            let scope = allowed(&web, &request, Scope::Read)?.scope;
            forward(&service(web.into_inner(), scope), &request, &mut payload).await
        };
        let response = served.await.unwrap_or_else(|problem: Problem| problem.response());
        leave_unread(payload, &response);
        response
    };
    config.service(web::resource("/mcp").to(handler));
}

/// Hands a request to the protocol's own service. Both libraries have types of their own for the same things.
async fn forward(
    service: &Service,
    request: &HttpRequest,
    payload: &mut Payload,
) -> Result<HttpResponse, Problem> {
    let body = match *request.method() {
        Method::POST => read_body(request, payload, MOST_BYTES).await?,
        _ => Bytes::new(),
    };
    let mut forwarded =
        http::Request::builder().method(request.method().as_str()).uri(request.uri().to_string());
    for (name, value) in request.headers() {
        forwarded = forwarded.header(name.as_str(), value.as_bytes());
    }
    let forwarded = forwarded.body(Full::new(body)).map_err(Problem::invalid)?;
    let (parts, body) = service.handle(forwarded).await.into_parts();
    let status = actix_web::http::StatusCode::from_u16(parts.status.as_u16());
    let mut response = HttpResponse::build(status.map_err(Problem::invalid)?);
    for (name, value) in &parts.headers {
        response.append_header((name.as_str(), value.as_bytes()));
    }
    Ok(response
        .streaming(BodyDataStream::new(body).map(|piece| piece.map_err(|never| match never {}))))
}
