//! `leasehold limit`.

use clap::Subcommand;
use leasehold::clock::{Clock, SystemClock};
use leasehold::domain::limit::{Limit as Stored, UNTIL_OPENED};
use leasehold::domain::words::plural;
use leasehold::{Config, Queue};
use serde::Serialize;

use crate::cli::args::allow::AllowOption;
use crate::cli::args::environment;
use crate::cli::args::moment::Moment;
use crate::cli::args::store::StoreOption;
use crate::cli::config;
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::text::{self, Column};

const EXAMPLES: &str = "\
Examples:
  leasehold limit set claude 3               at most 3 tasks use it at once, on all workers
  leasehold add --uses claude -- claude -p 'review the diff'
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
    /// Create or change a limit
    Set {
        /// Its name, such as claude or repo:shop
        name: String,
        /// How many tasks may use it at once, or `any` for no maximum
        #[arg(value_parser = slots)]
        slots: Slots,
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
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        if let Verb::List { json } = &self.verb {
            return list(&store.read()?, *json).await;
        }
        if let Verb::Set { name, slots: Slots(slots) } = &self.verb {
            let queue = store.write(Config::default())?;
            queue.set_limit(name, *slots).await?;
            let answer = slots.map_or("any number of tasks".into(), |count| plural(count, "task"));
            return out::print(&format!("{name}: {answer} at a time\n"));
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
                let mut answer = format!("{name} is open");
                if *refresh_keys {
                    let count = queue.refresh_keys(name, &environment::caller()).await?;
                    answer += &format!("; {} got the keys of this shell", plural(count, "task"));
                }
                queue.open_limit(name).await?;
                answer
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

#[derive(Serialize)]
struct Row {
    name: String,
    slots: Option<i32>,
    used: usize,
    closed_until: Option<f64>,
    reason: Option<String>,
}

const COLUMNS: &[Column<Row>] = &[
    ("NAME", |row| row.name.clone()),
    ("IN USE", |row| match row.slots {
        Some(slots) => format!("{} of {slots}", row.used),
        None => row.used.to_string(),
    }),
    ("CLOSED", |row| match row.closed_until {
        Some(until) if until >= UNTIL_OPENED => "until opened".into(),
        until => text::or_none(until.map(|until| format!("until {}", text::short_time(until)))),
    }),
    ("REASON", |row| text::or_none(row.reason.as_ref())),
];

async fn list(queue: &Queue, as_json: bool) -> Result<(), Failure> {
    let now = SystemClock.now();
    let row = |(limit, used): (Stored, usize)| {
        let is_closed = limit.is_closed(now);
        let Stored { name, slots, closed_until, reason } = limit;
        // An open limit still has the time and the reason of its last closing.
        let (closed_until, reason) = if is_closed { (closed_until, reason) } else { (None, None) };
        Row { name, slots, used, closed_until, reason }
    };
    let rows: Vec<Row> = queue.limits().await?.into_iter().map(row).collect();
    if rows.is_empty() && !as_json {
        return out::print("no limits; create one with `leasehold limit set NAME 3`\n");
    }
    text::print_rows(as_json, &rows, COLUMNS)
}
