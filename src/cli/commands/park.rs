//! `leasehold park`.

use std::path::PathBuf;

use leasehold::internal::domain::limit::LONGEST_PAUSE;
use leasehold::internal::guardian::{TASK_DIR, TaskDir};

use crate::cli::args::moment::Moment;
use crate::cli::output::failure::Failure;
use crate::cli::output::{out, text};

const EXAMPLES: &str = "\
Example of a script that runs as a task:
  ./review.sh || { leasehold park --until 05:00 --reason 'no quota'; exit 1; }";

/// Called by a task: retry it later, without counting a failure
///
/// A task calls this before it exits. Its next attempt starts at the given time, and this one does not count as a failure,
/// whatever its exit code. The limits that it uses stay closed until then.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Park {
    /// When to retry: a time, or a duration from now. At most 8 days
    #[arg(long, value_name = "TIME|DURATION", value_parser = Moment::parse)]
    until: Moment,
    /// The reason, which `why` and `list` show
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
}

impl Park {
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let Some(directory) = std::env::var_os(TASK_DIR).map(PathBuf::from) else {
            return Err(Failure::Refused(
                "only a running task can park itself: to delay other tasks, use `leasehold pause` or `leasehold limit close`"
                    .into(),
            ));
        };
        let until = self.until.until()?;
        if self.until.ahead > LONGEST_PAUSE {
            return Err(Failure::Refused(
                "a task can be parked for 8 days at most: give an earlier --until".into(),
            ));
        }
        let parked = TaskDir::of_this_task(directory.clone()).park(until, self.reason.clone());
        parked.map_err(|error| Failure::Refused(format!("{}: {error}", directory.display())))?;
        out::print(&format!(
            "when this attempt ends, the task will wait until {}\n",
            text::short_time(until)
        ))
    }
}
