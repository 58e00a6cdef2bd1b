//! `leasehold limit`.

use clap::Subcommand;
use leasehold::internal::QueueExt;
use leasehold::internal::agents::AGENTS;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::limit::{Limit as Stored, UNTIL_OPENED};
use leasehold::internal::domain::words::plural;
use leasehold::internal::overridden_login;
use leasehold::types::{Quota, QuotaChange};
use leasehold::{Config, Error, Queue};
use serde::{Serialize, Serializer};

use crate::cli::args::allow::AllowOption;
use crate::cli::args::moment::Moment;
use crate::cli::args::quota::QuotaOptions;
use crate::cli::args::store::StoreOption;
use crate::cli::args::{environment, limits};
use crate::cli::config;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::text::{self, Column};
use crate::view::harmless::harmless;

const EXAMPLES: &str = "\
Examples:
  leasehold limit set claude 3               at most 3 tasks at once
  leasehold limit set claude --reserve 20%   keep a fifth of the weekly quota
  leasehold limit set db 1 && leasehold add --uses db -- make migrate
  leasehold limit close claude --until 05:00
  leasehold limit list";

/// Limit how many tasks may use something at once
///
/// A limit applies across all workers of the store. Tasks name it with --uses. A full or closed limit delays only its own
/// tasks.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Limit {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Create or change a limit. Settings that you omit stay as they are
    Set {
        /// Its name, such as claude or repo:shop
        #[arg(value_name = "LIMIT")]
        name: String,
        /// How many tasks may use it at once, or `any` for no maximum
        #[arg(value_parser = slots, required_unless_present_any = ["reserve", "spend"])]
        slots: Option<Slots>,
        #[command(flatten)]
        quota: QuotaOptions,
    },
    /// List the limits, their usage, and when closed ones reopen
    #[command(visible_alias = "ls")]
    List {
        /// Print a JSON array. Times are in Unix seconds
        #[arg(long)]
        json: bool,
    },
    /// Close a limit, so that no more of its tasks start
    Close {
        /// Its name
        #[arg(value_name = "LIMIT")]
        name: String,
        /// When it opens by itself: a time, or a duration from now. By default it stays closed
        #[arg(long, value_name = "TIME|DURATION", value_parser = Moment::parse)]
        until: Option<Moment>,
        /// The reason, which `why` and `list` show
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Open a closed limit
    Open {
        /// Its name
        #[arg(value_name = "LIMIT")]
        name: String,
        /// First give its waiting tasks the provider keys and URLs of this shell
        ///
        /// Otherwise they keep those of the shell that queued them.
        #[arg(long)]
        refresh_keys: bool,
    },
    /// Remove a limit. Tasks that use it no longer wait for it
    #[command(name = "rm", visible_alias = "remove")]
    Remove {
        /// Its name
        #[arg(value_name = "LIMIT")]
        name: String,
    },
}

#[derive(Debug, Clone, Copy)]
struct Slots(Option<u32>);

fn slots(text: &str) -> Result<Slots, &'static str> {
    match text.trim().to_lowercase().as_str() {
        "any" => Ok(Slots(None)),
        text => match text.parse() {
            Ok(count @ 1..=1_000_000) => Ok(Slots(Some(count))),
            _ => {
                Err("give a number from 1, or `any`; to start nothing, use `leasehold limit close`")
            }
        },
    }
}

impl Limit {
    pub(crate) fn only_reads(&self) -> bool {
        matches!(self.verb, Verb::List { .. })
    }

    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        if let Verb::List { json } = &self.verb {
            return list(&store.read()?, *json).await;
        }
        if let Verb::Set { name, slots, quota } = &self.verb {
            let change = quota.change(name).map_err(Failure::Refused)?;
            return set(&store.write(Config::default())?, name, *slots, change).await;
        }
        let queue = store.write_existing(Config {
            own_kinds: config::kind_names(),
            allow_commands: AllowOption::default().list()?,
            ..Config::default()
        })?;
        let answer = match &self.verb {
            Verb::Close { name, until, reason } => {
                let until = until.map(Moment::until).transpose()?;
                queue.close_limit(name, until, reason.clone()).await?;
                match until {
                    Some(until) => format!("{name} is closed until {}", text::short_time(until)),
                    None => format!("{name} is closed until `leasehold limit open {name}`"),
                }
            }
            Verb::Open { name, refresh_keys } => {
                let mut refreshed = String::new();
                if *refresh_keys {
                    let count = queue.refresh_keys(name, &environment::caller()).await?;
                    refreshed = format!("; {} got the keys of this shell", plural(count, "task"));
                    let bills =
                        AGENTS.iter().filter_map(|it| overridden_login(it, &environment::caller()));
                    bills.for_each(|(what, _)| failure::warn(&format!("with these keys, {what}")));
                }
                queue.open_limit(name).await?;
                match quota_of(&queue, name).await?.hold() {
                    Some(hold) => format!("{name} stays {}{refreshed}", closed(hold)),
                    None => format!("{name} is open{refreshed}"),
                }
            }
            Verb::Remove { name } => {
                queue.remove_limit(name).await?;
                format!("{name} is removed: its tasks no longer wait for it")
            }
            Verb::Set { .. } | Verb::List { .. } => return Ok(()),
        };
        out::print(&(answer + "\n"))
    }
}

async fn set(
    queue: &Queue,
    name: &str,
    slots: Option<Slots>,
    change: QuotaChange,
) -> Result<(), Failure> {
    if slots.is_none() {
        // Without slots, an unknown name is most likely misspelt.
        match limits::known().into_iter().find(|(known, _)| known == name) {
            Some((_, slots)) => queue.make_limit(name, slots).await?,
            None if slots_of(queue, name).await?.is_some() => {}
            None => return Err(Error::NoLimit { name: name.into(), near: None }.into()),
        }
    }
    // The bounds come first, so that no task starts in a new slot without them.
    if change != QuotaChange::default() {
        queue.set_quota(name, change).await?;
    }
    if let Some(Slots(slots)) = slots {
        queue.set_limit(name, slots).await?;
    }
    let (slots, quota) = (slots_of(queue, name).await?.flatten(), quota_of(queue, name).await?);
    let tasks =
        slots.map_or("any number of tasks".into(), |count| plural(count.unsigned_abs(), "task"));
    let mut answer = format!("{name}: {tasks} at a time");
    answer
        .extend(quota.reserve_percent.map(|percent| format!(", {percent}% of the week reserved")));
    answer.extend(quota.spend_usd.map(|usd| format!(", up to ${usd:.2} in 24 h")));
    answer.extend(notes(&quota, slots).map(|note| format!("\n  {note}")));
    out::print(&(answer + "\n"))?;
    warn_of_workers(queue, &[quota]).await
}

async fn slots_of(queue: &Queue, name: &str) -> Result<Option<Option<i32>>, Failure> {
    Ok(queue
        .limits()
        .await?
        .iter()
        .find(|(limit, _)| limit.name == name)
        .map(|(limit, _)| limit.slots))
}

async fn quota_of(queue: &Queue, name: &str) -> Result<Quota, Failure> {
    Ok(queue.quotas().await?.into_iter().find(|quota| quota.name == name).unwrap_or_default())
}

fn notes(quota: &Quota, slots: Option<i32>) -> impl Iterator<Item = String> {
    quota.hold().map(closed).into_iter().chain(quota.caveats(slots))
}

pub(super) fn closed((until, why): (f64, String)) -> String {
    match until < UNTIL_OPENED {
        true => format!("closed until {}: {why}", text::short_time(until)),
        false => format!("closed: {why}"),
    }
}

async fn warn_of_workers(queue: &Queue, quotas: &[Quota]) -> Result<(), Failure> {
    if quotas.iter().any(Quota::is_bounded) {
        for warning in queue.quota_warnings().await? {
            failure::say(&harmless(&warning));
        }
    }
    Ok(())
}

#[derive(Serialize)]
struct Row {
    name: String,
    slots: Option<i32>,
    used: usize,
    closed_until: Option<f64>,
    reason: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    probe_at: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "with_unix_times")]
    quota: Option<Quota>,
}

fn with_unix_times<S: Serializer>(quota: &Option<Quota>, serializer: S) -> Result<S::Ok, S::Error> {
    let mut json = serde_json::to_value(quota).map_err(serde::ser::Error::custom)?;
    if let Some(quota) = quota {
        json["resets_at"] = quota.resets_at.into();
        json["read_at"] = quota.read_at.into();
        json["billed_until"] = quota.billed_until.into();
    }
    json.serialize(serializer)
}

const COLUMNS: &[Column<Row>] = &[
    ("NAME", |row| row.name.clone()),
    ("IN USE", |row| match row.slots {
        Some(slots) => format!("{} of {slots}", row.used),
        None => row.used.to_string(),
    }),
    ("USAGE", |row| text::or_none(row.quota.as_ref().map(Quota::in_words))),
    ("AS OF", |row| {
        text::or_none(row.quota.as_ref().and_then(|quota| quota.read_at).map(text::short_time))
    }),
    ("RESERVE", |row| {
        text::or_none(
            row.quota.as_ref().and_then(|quota| Some(format!("{}%", quota.reserve_percent?))),
        )
    }),
    ("CLOSED", |row| {
        let probe = row.probe_at.map(|at| format!("next probe {}", text::short_time(at)));
        let Some(until) = row.closed_until else { return text::or_none(probe) };
        if until >= UNTIL_OPENED {
            return probe.unwrap_or_else(|| "until opened".into());
        }
        let probe = probe.map(|probe| format!(", {probe}")).unwrap_or_default();
        format!("until {}{probe}", text::short_time(until))
    }),
    ("REASON", |row| {
        // The reason of a quota is too long for a column, and follows the table.
        let of_quota = row.quota.as_ref().and_then(Quota::hold).map(|(_, why)| why);
        text::or_none(row.reason.as_ref().filter(|_| row.reason != of_quota))
    }),
];

async fn list(queue: &Queue, as_json: bool) -> Result<(), Failure> {
    let (now, quotas) = (SystemClock.now(), queue.quotas().await?);
    let probes = queue.next_probes().await?;
    let row = |(limit, used): (Stored, usize)| {
        let is_closed = limit.is_closed(now);
        let Stored { name, slots, closed_until, reason } = limit;
        // An open limit still has the time and the reason of its last closing.
        let (closed_until, reason) = if is_closed { (closed_until, reason) } else { (None, None) };
        let quota = quotas.iter().find(|quota| quota.name == name).cloned();
        let probe_at = probes.get(&name).copied();
        Row { name, slots, used, closed_until, reason, probe_at, quota }
    };
    let rows: Vec<Row> = queue.limits().await?.into_iter().map(row).collect();
    if rows.is_empty() && !as_json {
        return out::print("no limits; create one with `leasehold limit set NAME 3`\n");
    }
    text::print_rows(as_json, &rows, COLUMNS)?;
    for Row { name, slots, quota, .. } in rows.iter().filter(|_| !as_json) {
        let notes: Vec<_> = quota.iter().flat_map(|quota| notes(quota, *slots)).collect();
        if !notes.is_empty() {
            out::print(&format!("\n{}:\n  {}\n", harmless(name), notes.join("\n  ")))?;
        }
    }
    warn_of_workers(queue, &quotas).await
}
