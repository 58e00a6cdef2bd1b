//! `leasehold report`: problems first, then results.

use jiff::tz::TimeZone;
use leasehold::client::{Report as Reported, TextStyle, Tone};
use leasehold::internal::domain::notation;

use crate::cli::args::locks::LockOption;
use crate::cli::args::selection::SubmitterOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::text;
use crate::cli::user::user;
use crate::view::times::now;

const EXAMPLES: &str = "\
Examples:
  leasehold report
  leasehold report --since 12h
  leasehold report --mine
  leasehold report --since 'fri 18:00' --markdown";

/// Show what needs you, and the results of last night
///
/// First come questions, failures, warnings, closed limits, missed schedules and kept worktrees. Then the results follow with their
/// evidence. Work that was retried or replied to is listed once, and notional dollars are covered by a subscription.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Report {
    /// Start of the period, such as 12h or 22:00 [default: noon of the previous weekday]
    ///
    /// If no task has ended since that noon, the default is the noon before the latest one did.
    #[arg(long, value_name = "TIME", value_parser = since)]
    since: Option<Since>,
    #[command(flatten)]
    submitter: SubmitterOption,
    /// Print Markdown, with the answer and the cost of each result
    #[arg(long, conflicts_with = "json")]
    markdown: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    locks: LockOption,
    #[command(flatten)]
    state: StateOption,
}

#[derive(Debug, Clone)]
struct Since {
    /// In Unix seconds.
    at: f64,
    warning: Option<String>,
}

fn since(text: &str) -> Result<Since, String> {
    let at = notation::past_moment(text, now(), &TimeZone::system())?;
    Ok(Since { at, warning: notation::moment_warning(text) })
}

impl Report {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        if let Some(Since { warning: Some(warning), .. }) = &self.since {
            failure::say(&format!("warning: {warning}"));
        }
        let queue = store.read_if_there(Default::default(), self.locks.if_usable(&self.state))?;
        let mut report = match (queue, self.since.as_ref().map(|since| since.at)) {
            (Some(queue), since) => {
                let since = match since {
                    Some(since) => since,
                    None => queue.report_start().await?,
                };
                queue.report_for(since, self.submitter.filter(&queue).as_ref()).await?
            }
            (None, since) => {
                // A mistyped store must not pass for a quiet night.
                failure::say(&format!("no tasks yet in {}", store.address()?.0));
                Reported::empty(since, now())
            }
        };
        // The user merges on the laptop.
        for merged in &mut report.merged_branches {
            merged.repository =
                user().path_for_user(merged.repository.as_ref()).to_string_lossy().into();
        }
        out::print(&if self.json {
            text::json_object(&report)?
        } else if self.markdown {
            report.to_markdown()
        } else {
            let style = TextStyle::default().paint(paint);
            report.to_text(&text::width().map_or(style, |width| style.width(width)))
        })
    }
}

fn paint(text: &str, tone: Tone) -> String {
    text::paint(text, tone.into())
}
