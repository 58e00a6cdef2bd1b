//! `leasehold events`.

use std::time::Duration;

use leasehold::internal::Pacer;
use leasehold::internal::domain::event::EventId;
use leasehold::internal::store::Event;

use crate::cli::args::store::StoreOption;
use crate::cli::output::failure::Failure;
use crate::cli::output::{out, text};
use crate::cli::watch::Watch;
use crate::view::harmless::harmless;

/// How often the store is asked at most.
const LOOK_EVERY: Duration = Duration::from_millis(40);
/// Events that are read at a time.
const PAGE: u32 = 256;

/// List submits and transitions in order, or stream them with --follow
///
/// Every submit and every change of a status is one line: the event's id, the time (UTC), the task, the statuses, the
/// reason, and who made the change. Give the last id to --after to resume without missing or repeating any.
#[derive(Debug, clap::Args)]
pub(crate) struct Events {
    /// Start after this event; `newest` starts with the next event that happens
    ///
    /// By default the list starts with the oldest event that is kept.
    #[arg(long, value_name = "ID", value_parser = after)]
    after: Option<After>,
    /// Stop after N events [default: 100, or no limit with --follow]
    #[arg(long, value_name = "N")]
    limit: Option<u32>,
    /// Wait for more events until interrupted, also while the store is unavailable
    #[arg(short, long)]
    follow: bool,
    /// Print a JSON array of events; with --follow one JSON object per line
    ///
    /// Times are in Unix seconds. An event without a transition_id is a task that was submitted.
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Clone, Copy)]
enum After {
    Newest,
    Event(EventId),
}

fn after(word: &str) -> Result<After, String> {
    match word {
        "newest" => Ok(After::Newest),
        id => id.parse().map(After::Event).map_err(|error| format!("{error}")),
    }
}

impl Events {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let queue = store.read()?;
        let mut after = match self.after {
            None => None,
            Some(After::Event(id)) => Some(id),
            Some(After::Newest) => queue.newest_event().await?,
        };
        if !self.follow {
            let events = queue.events(after, self.limit.unwrap_or(100)).await?;
            return match self.json {
                true => out::print(&text::json_array(&events)?),
                false => out::print(&events.iter().map(line).collect::<String>()),
            };
        }
        let mut left = self.limit;
        let (mut pacer, mut watch) = (Pacer::new(&queue), Watch::new(queue));
        'pages: while left != Some(0) {
            let page = left.map_or(PAGE, |left| left.min(PAGE));
            let events = watch.read(async |queue| queue.events(after, page).await).await?;
            let Some(last) = events.last() else {
                loop {
                    if out::is_closed() {
                        return Ok(());
                    }
                    tokio::time::sleep(LOOK_EVERY).await;
                    if pacer.is_due().await {
                        continue 'pages;
                    }
                }
            };
            after = Some(last.id);
            left =
                left.map(|left| left.saturating_sub(u32::try_from(events.len()).unwrap_or(left)));
            let lines: Vec<String> = match self.json {
                true => events.iter().map(text::json_object).collect::<Result<_, _>>()?,
                false => events.iter().map(line).collect(),
            };
            if out::copy(lines.concat().as_bytes())? {
                break;
            }
        }
        Ok(())
    }
}

fn line(event: &Event) -> String {
    let who = match (event.source.as_deref(), event.actor.as_deref()) {
        (Some(source), Some(actor)) if !actor.is_empty() => format!("{source} {actor}"),
        (source, _) => text::or_none(source),
    };
    let words = [
        &event.id.to_string(),
        &text::exact_time(event.created_at),
        event.task_id.as_str(),
        &text::or_none(event.previous_status.as_deref()),
        ">",
        &text::or_none(event.status.as_deref()),
        &text::or_none(event.reason_code.as_deref()),
        &who,
    ];
    harmless(&words.join(" ")) + "\n"
}
