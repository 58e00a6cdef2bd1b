//! Collects the results of an ended attempt.

use std::path::PathBuf;

use tracing::warn;

use crate::actors::services::Services;
use crate::domain::results::{self, Metric, TaskResults};
use crate::domain::run::Attempt;
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::guardian::{AttemptDir, LogStream, TaskDir};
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
        let options = &settings.options;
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
    /// Whether any object near the end of the output counts, if nothing else is found.
    may_infer: bool,
}

/// Returns the results to store, if there are any to store or to replace. Adds the runner's warning to the outcome.
pub(super) async fn collect(
    services: &Services,
    attempt: &Attempt,
    sources: Sources,
    is_silent: bool,
    is_agent: bool,
    outcome: &mut Outcome,
) -> Option<TaskResults> {
    let mut search = match sources {
        Sources::None => return None,
        Sources::LastLine if is_silent => return None,
        Sources::LastLine => Search { reads_last_line: true, may_infer: true, ..Search::default() },
        Sources::Settings => {
            let stored = services.read(|| find_settings(attempt.task_id.clone())).await;
            let settings = stored?.settings.ok().filter(|it| Sources::of(it) != Sources::None)?;
            Search {
                metrics: settings.options.metric.iter().flat_map(|it| Metric::parse(it)).collect(),
                reads_last_line: settings.has_results(),
                may_infer: settings.batch.is_some()
                    && settings.contract.as_ref().is_none_or(|contract| contract.json.is_none()),
            }
        }
    };
    // A run that has not printed its metric has no result. Anything else in its log would be ranked against the others' metrics.
    search.may_infer &= search.metrics.is_empty();
    // The last line of an agent is one of its events.
    search.reads_last_line &= !is_agent;
    // The last object of a failed task is usually its configuration or part of an error message.
    search.may_infer &= !is_agent
        && matches!(outcome, Outcome::Ended(ending) if ending.status == Status::Completed);
    let (slots, of) = (services.slot_paths(), attempt.clone());
    let (results, warning) = off_thread(move || search.run(&slots, &of)).await.ok()??;
    if let (Outcome::Ended(ending), Some(warning)) = (outcome, warning) {
        ending.add_attention(vec![warning]);
    }
    Some(results).filter(|results| !results.fields.is_empty() || attempt.attempt > 1)
}

impl Search {
    /// This blocks. Returns the results and the runner's warning, or nothing if the attempt never started.
    fn run(
        &self,
        slots: &[PathBuf],
        Attempt { task_id, attempt }: &Attempt,
    ) -> Option<(TaskResults, Option<String>)> {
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
        let fields = results::bounded(matches.unwrap_or_default().into_iter().chain(fields));
        let inferred = (self.may_infer && fields.is_empty())
            .then(|| dir.last_object(noted.check_bytes).ok().flatten())
            .flatten();
        let is_inferred = inferred.is_some();
        Some((TaskResults { fields: inferred.unwrap_or(fields), is_inferred }, noted.warning))
    }
}
