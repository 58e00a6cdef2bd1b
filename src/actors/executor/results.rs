//! Collects the results of an ended attempt.

use std::path::PathBuf;

use tracing::warn;

use crate::actors::services::Services;
use crate::domain::json::Map;
use crate::domain::results::{self, Metric};
use crate::domain::run::Attempt;
use crate::domain::settings::TaskSettings;
use crate::guardian::{AttemptDir, Findings, LogStream, TaskDir};
use crate::off_thread::off_thread;
use crate::store::ops::{Outcome, find_settings};

/// The longest last line.
const END: u64 = 1 << 20;

/// Where a task reports something.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sources {
    None,
    /// Only in its last line, so its settings need not be read again.
    LastLine,
    /// Its settings tell.
    Settings,
}

impl Sources {
    pub fn of(settings: &TaskSettings) -> Sources {
        let options = settings.options();
        let has_contract = settings.batch.is_some() && settings.contract.is_some();
        if has_contract || !options.metric.is_empty() || options.output_file.is_some() {
            Sources::Settings
        } else if settings.batch.is_some() {
            Sources::LastLine
        } else {
            Sources::None
        }
    }
}

/// What to look for.
#[derive(Default)]
struct Search {
    metrics: Vec<Metric>,
    reads_last_line: bool,
}

/// Returns the results to store, if there are any to store or to replace. Adds the runner's warning to the outcome.
pub(super) async fn collect(
    services: &Services,
    attempt: &Attempt,
    sources: Sources,
    is_silent: bool,
    is_agent: bool,
    outcome: &mut Outcome,
) -> Option<Map> {
    let mut search = match sources {
        Sources::None => return None,
        Sources::LastLine if is_silent => return None,
        Sources::LastLine => Search { reads_last_line: true, ..Search::default() },
        Sources::Settings => {
            let stored = services.read(|| find_settings(attempt.task_id.clone())).await;
            let settings = stored?.settings.ok().filter(|it| Sources::of(it) != Sources::None)?;
            Search {
                metrics: settings
                    .options()
                    .metric
                    .iter()
                    .flat_map(|it| Metric::parse(it))
                    .collect(),
                reads_last_line: settings.has_results(),
            }
        }
    };
    // The last line of an agent is one of its events.
    search.reads_last_line &= !is_agent;
    let (slots, of) = (services.slot_paths(), attempt.clone());
    let Findings { results, warning, .. } =
        off_thread(move || search.run(&slots, &of)).await.ok()??;
    if let (Outcome::Ended(ending), Some(warning)) = (outcome, warning) {
        ending.add_attention(vec![warning]);
    }
    results.filter(|results| !results.is_empty() || attempt.attempt > 1)
}

impl Search {
    /// This blocks. Returns nothing if the attempt has no directory, and so never started.
    fn run(&self, slots: &[PathBuf], Attempt { task_id, attempt }: &Attempt) -> Option<Findings> {
        let find =
            |slot: &PathBuf| AttemptDir::find(slot, task_id, (*attempt).into()).ok().flatten();
        let (slot, dir) = slots.iter().find_map(|slot| Some((slot, find(slot)?)))?;
        let mut noted =
            TaskDir::of(slot, task_id).and_then(|dir| dir.findings()).unwrap_or_default();
        let of_check = noted.check_bytes[0];
        let last_line = || {
            let end = self
                .reads_last_line
                .then(|| dir.last_bytes(LogStream::Stdout, END + of_check as u64));
            let (stdout, _) = end?.ok()?;
            results::of_output(&String::from_utf8_lossy(
                &stdout[..stdout.len().saturating_sub(of_check)],
            ))
        };
        let matches = if self.metrics.is_empty() {
            Ok(Vec::new())
        } else {
            dir.metrics(&self.metrics, noted.check_bytes)
        };
        let matches =
            matches.inspect_err(|error| warn!(%error, "cannot search the output for metrics"));
        let fields = noted.results.take().or_else(last_line).unwrap_or_default();
        let results = results::bounded(matches.unwrap_or_default().into_iter().chain(fields));
        Some(Findings { results: Some(results), ..noted })
    }
}
