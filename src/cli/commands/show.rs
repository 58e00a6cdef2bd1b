//! `leasehold show`.

mod batch;
mod files;
mod settings;

use leasehold::client::{
    Found, LinkedTask, ReportCost, TaskDetail, TaskResult, TaskUsage, WorkReason, WorkState,
    WorkSummary,
};
use leasehold::internal::domain::batch::is_batch_limit;
use leasehold::internal::domain::capability::OURS;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::ending::Usage;
use leasehold::internal::domain::json::{Map, Value};
use leasehold::internal::domain::limit;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::task::{COMMAND, WORKFLOW};
use leasehold::internal::store::{EndedAttempt, HistoryEntry, Notification, Run};
use leasehold::internal::{abridged, advice_for, outdated_check, proves, ran_code, result_of};
use leasehold::types::AgentOutcome;
use serde::Serialize;

use crate::cli::args::locks::LockOption;
use crate::cli::args::store::StoreOption;
use crate::cli::args::{environment, tasks};
use crate::cli::output::batch::PlaceJson;
use crate::cli::output::failure::Failure;
use crate::cli::output::outline::{has_parts, outline};
use crate::cli::output::shell::users_shell;
use crate::cli::output::work::name_for;
use crate::cli::output::{cost, out, text};
use crate::view::code;
use crate::view::comparison::origin_of_results;
use crate::view::harmless::{Terminal, harmless, last_redraw};
use crate::view::merges::has_check;
use crate::view::reasons::reasons;
use crate::view::results::{Definition, Reported, results_in_words};
use crate::view::takeover::takeover;
use crate::view::tasks::{
    AFTER_INTERRUPTION, INTERRUPTED, attention_of, command_of, duration_of, label_of, outcome_of,
    peak_memory_of,
};
use crate::view::times::now;
use crate::view::work::{in_words, shows_state};
use crate::view::worktrees::{NO_CHANGES, NOT_COMMITTED, TaskWorktree, directory_of};

/// Show one task: its result, settings, dependencies, attempts and latest transitions
///
/// For work that has ended, it prints the commands that check out the result, run its check and continue its agent's session.
/// For a batch, it shows the template, the progress and the first failures.
///
/// Values of variables, values that look secret and the path of a webhook URL are shown as ***.
#[derive(Debug, clap::Args)]
pub(crate) struct Show {
    /// The task or batch: its id, a prefix of its id, or its name
    #[arg(value_name = "TASK")]
    id: String,
    /// Print a JSON object with the columns of the table schedule_runs, the name and the result
    ///
    /// The columns are as stored, so action_args and error_detail may hold secrets. Times are in Unix seconds. The other
    /// fields are those of the HTTP API: name, submitter, host, work, command, settings, needs, answer, cost_usd, branch, worktree and so on.
    /// For the history, run `leasehold history TASK --json`.
    #[arg(long)]
    json: bool,
}

/// How many transitions are shown.
const LATEST: usize = 5;

/// The released columns are as stored. Everything else is masked.
#[derive(Serialize)]
struct Json<'a> {
    #[serde(flatten)]
    stored: &'a Run,
    #[serde(flatten)]
    reported: Reported,
    interrupted: bool,
    needs_attention: bool,
    agent_outcome: Option<AgentOutcome>,
    name: Option<&'a str>,
    title: Option<&'a str>,
    total_cost: Option<ReportCost>,
    #[serde(flatten)]
    usage: TaskUsage,
    submitter: Option<&'a str>,
    host: Option<&'a str>,
    command: String,
    retried: bool,
    branch: Option<&'a str>,
    result: Option<TaskResult>,
    work: WorkSummary,
    results: &'a Map,
    paused: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    batch: Option<PlaceJson<'a>>,
    #[serde(flatten)]
    definition: Definition,
}

impl Show {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let locks = LockOption::default_if_usable();
        let whole = store.read_with(locks.clone())?;
        let queue = if self.json { whole.clone() } else { abridged(&whole) };
        // Read before the detail, so that a terminal status in the JSON implies a complete result.
        let stored = match tasks::lookup(&queue, &self.id).await? {
            Found::Task(task) => *task,
            Found::Batch(batch) => return batch::show(&queue, &batch, locks, self.json).await,
        };
        let detail = whole.detail(&stored.id).await?;
        let (task, reported) = (&detail.task, Reported::from(detail.result.clone()));
        let work = queue.work_state(task).await?;
        let merge_status = result_of(task, &work).cloned();
        if self.json {
            return out::print(&text::json_object(&Json {
                stored: &stored,
                reported,
                interrupted: detail.summary.is_interrupted,
                needs_attention: attention_of(&stored).is_some(),
                agent_outcome: stored.agent_outcome(),
                name: detail.summary.name.as_deref(),
                title: detail.summary.title.as_deref(),
                total_cost: detail.summary.total_cost,
                usage: detail.summary.usage,
                submitter: detail.summary.submitter.as_deref(),
                host: detail.summary.host.as_deref(),
                command: command_of(task),
                retried: detail.summary.is_retried,
                branch: detail.worktree.as_ref().and_then(|tree| tree.branch.as_deref()),
                result: merge_status,
                work,
                results: &detail.results,
                paused: stored.is_paused(),
                batch: detail.batch.as_ref().map(PlaceJson::of),
                definition: Definition::from(&detail),
            })?);
        }
        let found = queue.why_each(std::slice::from_ref(task)).await?;
        let waits_for = reasons(locks, [task], found).pop().flatten().map(|why| masked(&why));
        let steps = queue.progress(&stored).await?.map(|progress| progress.words(now()));
        let name = name_for(&queue, &work).await?;
        let advice = advice_for(&queue, &work, &name, &environment::caller()).await?;
        let takeover = takeover(&queue, &work, &users_shell()).await?;
        // For a piece of work, the reason belongs to its state.
        let (reason_of_work, waits_for) =
            if shows_state(task, &work) { (waits_for, None) } else { (None, waits_for) };
        let is_of_batch = detail.settings.as_ref().is_some_and(|it| it.batch.is_some());
        let ran = if is_of_batch { ran_code(&queue, &task.id).await? } else { None };
        let fetch = files::can_be_fetched(&detail)
            .then(|| format!("`leasehold fetch {}` {}", quoted(&name), files::PURPOSE));
        let paragraphs = [
            head(&detail, &work, reason_of_work, &advice),
            lines(
                takeover.commands.into_iter().map(|(purpose, line)| (purpose.label(), Some(line))),
            ) + &lines([("note", takeover.note)]),
            block("answer", reported.answer.as_deref()),
            result(&detail, &reported),
            worktree(&detail, merge_status.as_ref()),
            facts(&detail, &work, waits_for, steps, fetch),
            lines(ran.iter().flat_map(code::facts_of)),
            outlines(&detail),
            block("error", task.error_detail.as_deref()),
            detail.attempts.iter().map(|it| attempt(it, &detail)).collect(),
            history(&detail, &queue.history(&task.id).await?),
        ];
        let paragraphs: Vec<String> =
            paragraphs.into_iter().filter(|paragraph| !paragraph.is_empty()).collect();
        out::print(&paragraphs.join("\n"))
    }
}

/// One line for each fact that has a value.
fn lines(facts: impl IntoIterator<Item = (&'static str, Option<String>)>) -> String {
    let line = |(name, value): (&str, Option<String>)| {
        Some(format!("{name}: {}\n", harmless(&value.filter(|value| !value.is_empty())?)))
    };
    facts.into_iter().filter_map(line).collect()
}

/// Indented, so that no line of the text passes for a fact.
fn block(name: &str, text: Option<&str>) -> String {
    let text = Terminal::default().plain(text.unwrap_or_default().as_bytes());
    let indented = |line| format!("  {line}").trim_end().to_owned() + "\n";
    let lines: String = text.lines().map(last_redraw).map(indented).collect();
    if lines.is_empty() { lines } else { format!("{name}:\n{lines}") }
}

/// What the reader came for: the title, the state, the evidence and the next commands.
fn head(
    detail: &TaskDetail,
    work: &WorkSummary,
    waits_for: Option<String>,
    advice: &[(String, &str)],
) -> String {
    let task = &detail.task;
    let has_state = shows_state(task, work) || work.reason == WorkReason::Doubt;
    let is_asking = matches!(work.reason, WorkReason::Question | WorkReason::Blocked);
    let state = lines([
        ("title", detail.summary.title.clone()),
        ("state", has_state.then(|| in_words(work))),
        ("reason", waits_for),
        (INTERRUPTED, detail.summary.is_interrupted.then(|| AFTER_INTERRUPTION.into())),
        ("check", (is_asking && task.has_failed_check()).then(|| "failed".into())),
    ]);
    let next = advice.iter().filter(|_| has_state && task.has_ended());
    let next = next.map(|(command, purpose)| ("next", Some(format!("`{command}` {purpose}"))));
    state + &evidence(detail, work) + &lines(next)
}

/// What an agent has reported.
fn result(detail: &TaskDetail, reported: &Reported) -> String {
    let total = detail.summary.total_cost.filter(|_| detail.summary.is_later_turn);
    lines([
        ("denied", attention_of(&detail.task).is_none().then(|| reported.denied_tools.join(", "))),
        ("cost", reported.cost()),
        ("cost of all turns", total.and_then(|cost| cost.in_words())),
        ("session", reported.session_id.clone()),
    ])
}

/// What its tests prove. The JSON has more of the old tests' output.
fn evidence(detail: &TaskDetail, work: &WorkSummary) -> String {
    let Some(evidence) = &work.evidence else {
        let settings = detail.settings.as_ref().filter(|it| it.agent.is_some() && has_check(it));
        let is_off = settings.is_some_and(|settings| !proves(settings));
        let none = "none; with --prove, a result says what its tests prove";
        return lines([(
            "evidence",
            (is_off && work.state == WorkState::Ready).then(|| none.into()),
        )]);
    };
    let findings = evidence.findings().into_iter().chain(outdated_check(work).map(Into::into));
    let findings = findings.map(|finding| ("evidence", Some(finding)));
    lines(findings.chain([("old tests", evidence.old_failure.clone())]))
}

fn worktree(detail: &TaskDetail, result: Option<&TaskResult>) -> String {
    let Some(tree) = TaskWorktree::of(detail) else { return String::new() };
    let id = &detail.summary.short_id;
    let see = format!("see `leasehold diff {id}`");
    let changes = match tree.is_committed {
        true => tree.branch.as_ref().map(|_| format!("{}; {see}", tree.stat.words())),
        false => tree.path.as_ref().map(|_| match detail.task.has_ended() {
            true => format!("{NOT_COMMITTED}; {see}"),
            false => format!("{NOT_COMMITTED} yet; {see}"),
        }),
    };
    let removal =
        |kept| format!("{kept}; `leasehold prune --worktrees {id}` removes it and the task");
    lines([
        (
            "branch",
            tree.branch_in_words.clone().or_else(|| tree.is_committed.then(|| NO_CHANGES.into())),
        ),
        ("changes", changes),
        ("merge", result.and_then(|it| Some(format!("see task {:.8}", it.merge_task.as_ref()?)))),
        ("import", tree.import_command(detail).map(|it| format!("`{it}` in your repository"))),
        ("base", Some(tree.base_in_words(detail))),
        ("repository", tree.repository.clone()),
        ("remote", tree.remote.clone()),
        ("setup", tree.setup_in_words()),
        ("worktree", tree.path.clone()),
        ("kept", tree.kept_in_words().map(removal)),
    ])
}

fn facts(
    detail: &TaskDetail,
    work: &WorkSummary,
    waits_for: Option<String>,
    steps: Option<String>,
    fetch: Option<String>,
) -> String {
    let (task, summary) = (&detail.task, &detail.summary);
    let is_running = detail.status == Some(Status::Running);
    let outcome =
        || outcome_of(task).filter(|_| detail.status != Some(Status::Completed) || task.is_merge());
    let is_waiting_work = shows_state(task, work) && !task.has_ended();
    let duration = duration_of(task, summary).filter(|_| is_running || task.has_ended());
    let total = summary.usage.total_seconds.filter(|_| task.lease_attempts > 1);
    // A worktree implies its target.
    let has_worktree = detail.settings.as_ref().is_some_and(|settings| settings.worktree.is_some());
    let target = task.execution_target.clone().filter(|target| target != "host" && !has_worktree);
    let time = |at: Option<f64>| at.map(text::time);
    // The state has said how the work has ended. Only an earlier turn or a merge has an end of its own.
    let is_told = shows_state(task, work)
        && task.has_ended()
        && (task.id == work.task || work.state == WorkState::Dropped);
    lines([
        ("name", summary.name.clone()),
        ("status", (!is_told).then(|| task.status.clone())),
        ("reason", waits_for.or_else(outcome).filter(|_| !is_told && !is_waiting_work)),
        ("command", Some(command_of(task))),
        (
            "batch",
            detail.batch.as_ref().map(|place| format!("{}, task {}", place.batch, place.number)),
        ),
        ("parameters", parameters(detail)),
        ("changed", detail.batch.as_ref().and_then(|place| place.changed.clone())),
        ("results", (!has_nested_results(detail)).then(|| results_in_words(&detail.results))),
        ("results note", detail.batch.as_ref().and_then(origin_of_results)),
        ("directory", directory_of(detail)),
        ("files", fetch),
        ("id", Some(task.id.clone())),
        ("kind", Some(task.action_kind.clone()).filter(|kind| kind != COMMAND)),
        ("steps", steps),
        ("submitter", summary.submitter.clone()),
        ("submitted", time(Some(task.created_at))),
        ("started", time(summary.started_at)),
        ("ended", time(task.ended_at.or(task.updated_at).filter(|_| task.has_ended()))),
        ("duration", duration.map(text::length)),
        ("duration of all attempts", total.map(text::length)),
        ("CPU time", summary.usage.cpu_seconds.map(text::length)),
        ("peak memory", peak_memory_of(summary)),
        ("not before", time(detail.wake_at)),
        ("expires", time(detail.expires_at)),
        ("host", summary.host.clone()),
        ("worker", task.leased_by.clone().filter(|_| is_running)),
        ("after", Some(linked(&detail.dependencies))),
        ("retry of", Some(linked(detail.retry_of.as_slice()))),
        (
            "resumes",
            detail.settings.as_ref().and_then(|it| Some(format!("{:.8}", it.resumed_task()?))),
        ),
        ("retried as", Some(linked(&detail.retries))),
        ("limits", Some(chosen_limits(detail))),
        ("needs", Some(chosen_needs(detail))),
        (
            "devices",
            Some(detail.gpus.join(","))
                .filter(|ids| !ids.is_empty())
                .map(|ids| format!("GPU {ids}")),
        ),
        ("key", task.concurrency_key.clone()),
        ("target", target),
        ("library", task.library_ref.clone()),
        ("schedule", task.schedule_id.clone()),
        ("invocation", task.invocation_id.clone()),
        ("stdin", detail.stdin_bytes.map(|bytes| format!("{bytes} bytes"))),
        ("failures", (detail.failures > 0).then(|| detail.failures.to_string())),
        ("notification", detail.notification.as_ref().map(notification)),
    ])
}

/// The facts that have parts.
fn outlines(detail: &TaskDetail) -> String {
    let trigger = &detail.task.trigger_context;
    let facts = [
        ("results", has_nested_results(detail).then(|| Value::Object(detail.results.clone()))),
        ("arguments", arguments(&detail.task)),
        ("trigger", (trigger.0 != "{}").then(|| trigger.value())),
        ("settings", settings::of(detail)),
    ];
    facts.into_iter().filter_map(|(name, value)| Some(outline(name, &value?))).collect()
}

fn has_nested_results(detail: &TaskDetail) -> bool {
    detail.results.values().any(has_parts)
}

/// The capabilities that the user has asked for.
fn chosen_needs(detail: &TaskDetail) -> String {
    let is_chosen = |need: &&String| {
        let is_internal = need.split(':').next() == Some(OURS);
        !is_internal && limit::of_token(need).is_none()
    };
    detail.needs.iter().filter(is_chosen).map(String::as_str).collect::<Vec<_>>().join(", ")
}

/// The limits, without that of the task's batch.
fn chosen_limits(detail: &TaskDetail) -> String {
    let limits = detail.needs.iter().filter_map(|need| limit::of_token(need));
    limits.filter(|name| !is_batch_limit(name)).collect::<Vec<_>>().join(", ")
}

fn parameters(detail: &TaskDetail) -> Option<String> {
    let parameters = detail.batch.as_ref()?.parameters.iter();
    Some(
        parameters
            .map(|(name, value)| format!("{name}={}", quoted(value)))
            .collect::<Vec<_>>()
            .join(" "),
    )
}

/// The arguments, unless the command line shows them exactly.
fn arguments(task: &Run) -> Option<Value> {
    let in_command: &[&str] = match task.action_kind.as_str() {
        COMMAND => &["action_command", "action_command_args"],
        WORKFLOW => &[],
        _ if task.is_merge() => return None,
        _ => &["action_prompt", "prompt"],
    };
    let args = task.action_args.value();
    let is_in_command = |args: &Map| args.keys().all(|name| in_command.contains(&name.as_str()));
    // The command line collapses white space.
    let is_collapsed = ["\\n", "\\t", "  "].iter().any(|space| task.action_args.0.contains(space));
    let is_shown = args.as_object().is_some_and(is_in_command) && !is_collapsed;
    (!is_shown).then_some(args)
}

/// `build (7f3a01c2, failed)`. A retry has the name of its original, so the id is always there.
fn linked(tasks: &[LinkedTask]) -> String {
    let link = |task: &LinkedTask| {
        let status = task.status.map_or("removed", Status::as_str);
        let id = task.name.as_ref().map(|_| format!("{:.8}, ", task.id)).unwrap_or_default();
        format!("{} ({id}{status})", label_of(task))
    };
    tasks.iter().map(link).collect::<Vec<_>>().join(", ")
}

fn notification(notification: &Notification) -> String {
    let Notification { status, attempt, max_attempts, deliver_to, last_error, .. } = notification;
    let why = last_error.as_ref().map(|error| format!(": {error}")).unwrap_or_default();
    format!("{status}, attempt {attempt} of {max_attempts}, to {deliver_to}{why}")
}

fn attempt(attempt: &EndedAttempt, detail: &TaskDetail) -> String {
    let how = match (attempt.signal, attempt.exit_code) {
        (Some(signal), _) => format!("signal {signal}"),
        (None, Some(code)) => format!("exit code {code}"),
        (None, None) => "no exit code".to_owned(),
    };
    let leftovers = Usage { leftovers: attempt.leftovers, ..Usage::default() }.leftovers_in_words();
    let but = leftovers.map(|words| format!(", but {words}")).unwrap_or_default();
    let (number, at) = (attempt.attempt, text::time(attempt.ended_at));
    let tokens = attempt.input_tokens.zip(attempt.output_tokens);
    let cost = tokens.map_or(String::new(), |(input, output)| {
        let payer = detail.result.payers.get(&number).map(|it| format!(", {}", it.in_words()));
        format!("; {}{}", cost::words(input, output, attempt.cost_usd), payer.unwrap_or_default())
    });
    let (by, worker) = (&attempt.ended_by, &attempt.owner);
    harmless(&format!("attempt {number}: {at} {how}{but}, ended by {by}, on {worker}{cost}")) + "\n"
}

fn history(detail: &TaskDetail, history: &[HistoryEntry]) -> String {
    let (earlier, latest) = history.split_at(history.len().saturating_sub(LATEST));
    let heading = match earlier.len() {
        _ if latest.is_empty() => return String::new(),
        0 => "history:".to_owned(),
        count => {
            let id = &detail.summary.short_id;
            format!("history ({count} earlier: `leasehold history {id}`):")
        }
    };
    let line = |transition: &HistoryEntry| {
        let by = text::or_none(transition.actor.as_deref());
        format!("  {} by {} {by}", text::transition(transition), transition.source)
    };
    let lines = [heading].into_iter().chain(latest.iter().map(line));
    lines.map(|line| harmless(&line) + "\n").collect()
}
