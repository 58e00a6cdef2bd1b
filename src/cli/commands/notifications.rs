//! `leasehold notifications`.

use std::fmt::Write;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use leasehold::client::{DispatchStatus, Notification, Resent};
use leasehold::internal::domain::notification::{DEFAULT_RECEIVER, Destination};
use leasehold::internal::notify::{Tested, send_test};
use leasehold::{Config, Queue};

use crate::cli::args::allow::AllowOption;
use crate::cli::args::notify::SendingOptions;
use crate::cli::args::operator::operator;
use crate::cli::args::store::StoreOption;
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::text::{self, Column};
use crate::view::harmless::harmless;

const EXAMPLES: &str = "\
Examples:
  leasehold notifications --status dead_letter
  leasehold notifications ID
  leasehold notifications retry ID
  leasehold notifications test";

/// List notifications, oldest first, show one with its history, or send a test
///
/// A task or a batch with --notify creates a notification when it ends. A worker with a default receiver creates some about the whole
/// queue. The list shows only the host of a URL, since the rest may be secret.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, args_conflicts_with_subcommands = true)]
pub(crate) struct Notifications {
    /// One notification: its id, its task or its batch
    #[arg(value_name = "ID|TASK")]
    id: Option<String>,
    /// Only notifications with this status
    #[arg(long, value_name = "STATUS", value_parser = status(), conflicts_with = "id")]
    status: Option<DispatchStatus>,
    /// List at most COUNT notifications
    #[arg(
        long,
        value_name = "COUNT",
        default_value_t = 100,
        allow_negative_numbers = true,
        conflicts_with = "id"
    )]
    limit: u32,
    /// Print a JSON array of rows, or one object, with the column names of the table dispatch_outbox
    ///
    /// Times are in Unix seconds.
    #[arg(long)]
    json: bool,
    #[command(subcommand)]
    verb: Option<Verb>,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// Resend a notification that failed or expired
    ///
    /// It gets all its attempts again, and does not expire.
    Retry {
        /// The notification: its id, its task or its batch
        #[arg(value_name = "ID|TASK")]
        notification: String,
    },
    Test(Test),
}

/// Send a test notification, and print the receiver's answer
///
/// It is sent once, from this process, with the notification settings of [worker] in the configuration file.
#[derive(Debug, clap::Args)]
struct Test {
    /// A receiver as in the --notify of a task [default: the default receiver]
    #[arg(value_name = "URL|command:NAME")]
    to: Option<String>,
    #[command(flatten)]
    sending: SendingOptions,
    #[command(flatten)]
    allow: AllowOption,
}

impl Test {
    async fn run(&self) -> Result<(), Failure> {
        let (to, tested) = match (&self.to, self.sending.receiver(None)?) {
            (given, Some(receiver)) if given.as_ref().is_none_or(|to| receiver.is_at(to)) => {
                (receiver.shown(), Tested::Default(receiver))
            }
            (Some(to), _) => {
                let invalid = |rule| Failure::Refused(format!("the receiver is not valid: {rule}"));
                let destination = Destination::parse(to).map_err(invalid)?;
                (destination.shown(), Tested::OfTask(to.clone(), self.allow.list()?))
            }
            (None, _) => return Err(Failure::Refused(
                "no default receiver is set: give a URL, or set notify = \"URL\" below [worker] in the configuration file".into(),
            )),
        };
        match send_test(self.sending.read()?, tested).await {
            Ok(answer) => out::print(&format!("Delivered to {to} ({})\n", harmless(&answer))),
            Err(failed) => {
                Err(Failure::Refused(format!("cannot notify {to}: {}", harmless(&failed.error))))
            }
        }
    }
}

const COLUMNS: &[Column<Notification>] = &[
    ("ID", |notification| notification.id.clone()),
    ("TASK", |notification| text::or_none(notification.schedule_run_id.as_ref())),
    ("STATUS", |notification| notification.status.clone()),
    ("ATTEMPTS", |notification| format!("{}/{}", notification.attempt, notification.max_attempts)),
    ("TO", |notification| shown(&notification.deliver_to)),
    ("CREATED", |notification| text::time(notification.created_at)),
    ("ERROR", |notification| text::or_none(notification.last_error.as_ref())),
];

fn status() -> impl TypedValueParser<Value = DispatchStatus> {
    PossibleValuesParser::new(DispatchStatus::ALL.map(DispatchStatus::as_str))
        .try_map(|name| DispatchStatus::parse(&name.to_lowercase()).ok_or("no such status"))
}

impl Notifications {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        match (&self.verb, &self.id) {
            (Some(Verb::Retry { notification }), _) => retry(store, notification).await,
            (Some(Verb::Test(test)), _) => test.run().await,
            (None, Some(id)) => self.show(store, id).await,
            (None, None) => self.list(store).await,
        }
    }

    async fn list(&self, store: &StoreOption) -> Result<(), Failure> {
        let notifications = store.read()?.notifications(self.status, self.limit).await?;
        text::print_rows(self.json, &notifications, COLUMNS)
    }

    async fn show(&self, store: &StoreOption, id: &str) -> Result<(), Failure> {
        let queue = store.read()?;
        let notification = find(&queue, id).await?;
        if self.json {
            return out::print(&text::json_object(&notification)?);
        }
        let deliver_to = shown(&notification.deliver_to);
        let mut lines = text::columns(&Notification { deliver_to, ..notification.clone() })?;
        for transition in queue.notification_history(&notification).await? {
            let summary = text::or_none(transition.reason_summary.as_deref());
            let line = format!("{}: {summary}", text::transition(&transition));
            writeln!(lines, "  {}", harmless(&line))?;
        }
        out::print(&lines)
    }
}

/// A destination without its secret parts.
pub(crate) fn shown(deliver_to: &str) -> String {
    if deliver_to == DEFAULT_RECEIVER {
        return deliver_to.to_owned();
    }
    Destination::parse(deliver_to).map_or_else(|_| text::NONE.to_owned(), |to| to.shown())
}

async fn find(queue: &Queue, id: &str) -> Result<Notification, Failure> {
    let mut found = queue.find_notification(id).await?;
    if found.is_none()
        && let Ok(task) = queue.find(id).await
    {
        found = queue.find_notification(&task.id).await?;
    }
    found.ok_or_else(|| {
        Failure::Refused(format!(
            "there is no notification with the id or task {id:?}: list them with `leasehold notifications`"
        ))
    })
}

async fn retry(store: &StoreOption, id: &str) -> Result<(), Failure> {
    let queue = store.write_existing(Config::default())?;
    let notification = find(&queue, id).await?;
    match queue.retry_notification(&notification.id, &operator()).await? {
        Resent::Yes => out::print("pending: a worker will send it\n"),
        Resent::NotGivenUp(status) => Err(Failure::Refused(format!(
            "the notification {:?} is {status}: only a dead_letter or expired one can be resent",
            notification.id
        ))),
        _ => Err(Failure::Refused(format!(
            "the notification {:?} has just been removed",
            notification.id
        ))),
    }
}
