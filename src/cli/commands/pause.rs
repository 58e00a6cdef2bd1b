//! `leasehold pause` and `leasehold resume`.

use std::process::ExitCode;

use futures_util::future::LocalBoxFuture;
use leasehold::client::{ChangeReport, Paused, Selection};
use leasehold::internal::domain::pause::{Pause as Stored, Scope, TaskPause};
use leasehold::internal::domain::words::plural;
use leasehold::types::HostName;
use leasehold::{Config, Error, Queue};
use serde::Serialize;

use crate::cli::args::allow::KindOption;
use crate::cli::args::operator::operator;
use crate::cli::args::selection::{self, SubmitterOption};
use crate::cli::args::settings::host_name;
use crate::cli::args::store::StoreOption;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::text::{self, Column};
use crate::cli::output::tracker::Tracker;
use crate::view::harmless::harmless;

const EXAMPLES: &str = "\
Examples:
  leasehold pause --reason 'the model is being replaced'
  leasehold pause sweep
  leasehold pause --kind play
  leasehold pause --host gpu1
  leasehold pause --list
  leasehold resume --kind play";

/// Further paused tasks are only in the list.
const MAX_NAMED: usize = 5;

/// Stop starting new tasks: in the whole queue, or of a batch, kind, target or host
///
/// Applies to every worker of the store until `resume`. Running tasks continue, and new tasks are accepted. Paused tasks keep
/// their place in the queue.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Pause {
    #[command(flatten)]
    scope: ScopeOptions,
    /// The reason, which `why` and --list show
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// List the pauses
    #[arg(long, conflicts_with_all = ["all", "kind", "target", "host", "reason", "tasks"])]
    list: bool,
    /// Print the list as a JSON array
    ///
    /// Times are in Unix seconds.
    #[arg(long, requires = "list")]
    json: bool,
}

/// Resume the queue, a task, a batch, a kind, a target or a host
///
/// What was paused separately stays paused when the whole queue resumes. A task of a paused batch can be resumed alone.
/// --host also resumes the tasks from `todo` that wait there after a broken sandbox.
#[derive(Debug, clap::Args)]
pub(crate) struct Resume {
    #[command(flatten)]
    scope: ScopeOptions,
}

#[derive(Debug, clap::Args)]
struct ScopeOptions {
    #[command(flatten)]
    which: WhichOptions,
    #[command(flatten)]
    submitter: SubmitterOption,
    #[command(flatten)]
    kinds: KindOption,
}

#[derive(Debug, clap::Args)]
#[group(multiple = false)]
struct WhichOptions {
    /// A waiting task or a batch: an id, an id prefix, a name, or a pattern such as 'plot-*'
    #[arg(value_name = "TASK")]
    tasks: Vec<String>,
    /// The whole queue (the default)
    #[arg(long)]
    all: bool,
    /// Tasks of this kind. A custom kind needs --accept-kind
    #[arg(long, value_name = "KIND")]
    kind: Option<String>,
    /// Tasks for this execution target
    #[arg(long, value_name = "TARGET")]
    target: Option<String>,
    /// The workers of this host. Other hosts keep starting tasks
    #[arg(long, value_name = "NAME", value_parser = host_name)]
    host: Option<HostName>,
}

impl ScopeOptions {
    async fn selection(&self, queue: &Queue) -> Selection {
        let tasks = self.submitter.narrow(Selection::of(&self.which.tasks), queue);
        selection::warn_of_names(queue, &tasks).await;
        tasks
    }

    fn read(&self) -> Result<Scope, Failure> {
        if self.submitter.is_given() && self.which.tasks.is_empty() {
            return Err(Failure::WrongWord(
                "a submitter narrows a TASK: give one, such as '*'".into(),
            ));
        }
        Ok(match (&self.which.kind, &self.which.target) {
            (Some(kind), _) if self.kinds.read()?.contains(kind) => Scope::Kind(kind.clone()),
            (Some(kind), _) => Scope::kind(kind)?,
            (None, Some(target)) => Scope::target(target)?,
            (None, None) => self.which.host.clone().map_or(Scope::Queue, Scope::Host),
        })
    }
}

impl Pause {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        if self.list {
            return self.list(store).await.map(|()| ExitCode::SUCCESS);
        }
        let scope = self.scope.read()?;
        let queue = store.write_existing(Config::default())?;
        if !self.scope.which.tasks.is_empty() {
            let tasks = self.scope.selection(&queue).await;
            let change = async {
                let tracker = Tracker::of_change("pausing", "paused");
                tracker.on(&queue).pause_many(&tasks, operator(), self.reason.clone()).await
            };
            return self.scope.apply(&queue, "paused", Box::pin(change)).await;
        }
        let answer = match queue.pause(scope.clone(), operator(), self.reason.clone()).await? {
            Paused::Before(pause) => format!("already paused: {}", told(&pause)),
            _ => format!("paused: {scope}"),
        };
        out::print(&(harmless(&answer) + "\n"))?;
        if let Scope::Host(name) = &scope {
            match queue.unknown_host(name).await? {
                Some(warning) => failure::warn(&warning),
                None if out::is_terminal() => failure::say(&format!(
                    "running tasks continue: see `leasehold list --host {name} --status running`"
                )),
                None => {}
            }
        }
        Ok(ExitCode::SUCCESS)
    }

    async fn list(&self, store: &StoreOption) -> Result<(), Failure> {
        let queue = store.read()?;
        let mut rows: Vec<Row> = queue.pauses().await?.into_iter().map(Row::from).collect();
        rows.extend(queue.task_pauses().await?.into_iter().map(Row::from));
        text::print_rows(self.json, &rows, COLUMNS)
    }
}

impl Resume {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let scope = self.scope.read()?;
        let queue = store.write_existing(Config::default())?;
        if !self.scope.which.tasks.is_empty() {
            let tasks = self.scope.selection(&queue).await;
            let change = async {
                let tracker = Tracker::of_change("resuming", "resumed");
                tracker.on(&queue).resume_many(&tasks).await
            };
            let code = self.scope.apply(&queue, "resumed", Box::pin(change)).await?;
            for pause in queue.pauses().await? {
                let words = pause.of_todo_in_words();
                failure::say(&words.unwrap_or_else(|| format!("still paused: {}", pause.scope)));
            }
            return Ok(code);
        }
        let mut scopes = vec![scope.clone()];
        if let Scope::Host(name) = &scope {
            let is_there =
                |it: &Scope| matches!(it, Scope::Todo(host) if name.matches(host.as_str()));
            scopes.extend(queue.pauses().await?.into_iter().map(|it| it.scope).filter(is_there));
        }
        let mut lifted = Vec::new();
        for scope in &scopes {
            lifted.extend(queue.resume(scope).await?.map(|pause| match pause.scope {
                // Its reason is the advice that the user has just followed.
                Scope::Todo(_) => pause.scope.to_string(),
                _ => told(&pause),
            }));
        }
        let mut answer = if lifted.is_empty() {
            format!("not paused: {scope}")
        } else {
            format!("resumed: {}", lifted.join("; "))
        };
        let name_of = |pause: Stored| match &pause.scope {
            Scope::Todo(host) => format!("{} (run `leasehold resume --host {host}`)", pause.scope),
            scope => scope.to_string(),
        };
        let mut left: Vec<String> = queue.pauses().await?.into_iter().map(name_of).collect();
        let of_tasks = queue.task_pauses().await?;
        left.extend(of_tasks.iter().take(MAX_NAMED).map(TaskPause::to_string));
        left.extend(
            (of_tasks.len() > MAX_NAMED).then(|| "more: see `leasehold pause --list`".into()),
        );
        if !left.is_empty() {
            answer += &format!("; still paused: {}", left.join(", "));
        }
        out::print(&(harmless(&answer) + "\n")).map(|()| ExitCode::SUCCESS)
    }
}

impl ScopeOptions {
    /// Makes the change, prints its report with the verb `done`, and returns the exit code.
    async fn apply(
        &self,
        queue: &Queue,
        done: &str,
        change: LocalBoxFuture<'_, Result<ChangeReport, Error>>,
    ) -> Result<ExitCode, Failure> {
        // The batches are read first, since a short one can end right after its resume.
        let batches = self.submitter.batches(queue, &self.which.tasks).await;
        let report = selection::explained(queue, change.await).await?;
        out::print(&format!("{} {done}\n", plural(report.changed.len(), "task")))?;
        let mut code = selection::report(done, &report.skipped, &report.left_out);
        for batch in batches? {
            if batch.has_ended() {
                failure::say(&format!(
                    "not {done}: {}: already ended ({})",
                    batch.name,
                    batch.counts.outcomes()
                ));
                code = ExitCode::FAILURE;
            }
        }
        Ok(code)
    }
}

fn told(Stored { scope, since, by, reason }: &Stored) -> String {
    let reason = reason.as_deref().map_or(String::new(), |reason| format!(": {reason}"));
    let since = text::time(*since);
    format!("{scope}, since {since} by {} {}{reason}", by.kind.as_str(), by.id)
}

/// A pause with the column names of the table `leasehold_pauses`.
#[derive(Serialize)]
struct Row {
    scope: &'static str,
    value: String,
    since: f64,
    source: &'static str,
    actor: String,
    reason: Option<String>,
}

const COLUMNS: &[Column<Row>] = &[
    ("SCOPE", |row| row.scope.to_owned()),
    ("VALUE", |row| text::or_none(Some(&row.value).filter(|value| !value.is_empty()))),
    ("SINCE", |row| text::time(row.since)),
    ("BY", |row| format!("{} {}", row.source, row.actor)),
    ("REASON", |row| text::or_none(row.reason.as_ref())),
];

impl From<Stored> for Row {
    fn from(Stored { scope, since, by, reason }: Stored) -> Row {
        let (source, value) = (by.kind.as_str(), scope.value().to_owned());
        Row { scope: scope.word(), value, since, source, actor: by.id, reason }
    }
}

impl From<TaskPause> for Row {
    fn from(pause: TaskPause) -> Row {
        let (scope, value) = (pause.noun(), pause.label().to_owned());
        let TaskPause { since, by, reason, .. } = pause;
        Row { scope, value, since, source: by.kind.as_str(), actor: by.id, reason }
    }
}
