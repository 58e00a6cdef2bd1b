//! The timeline of a report: running, waiting and parked periods, and the cumulative cost.

use std::collections::HashMap;

use super::{Queue, Report};
use crate::domain::erased::Sort;
use crate::domain::merge::KIND;
use crate::error::Error;
use crate::report::phrases::command_of;
use crate::store::ops::{batch_names, timeline};

const MAX_ROWS: usize = 60;
/// The resolution: more than a screen has pixels.
const STEPS: f64 = 2000.0;

/// The part of a report's period in which something happened. Times are in Unix seconds.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct Timeline {
    /// Its start.
    pub since: f64,
    /// Its end.
    pub until: f64,
    /// The rows, in the order of their first start.
    pub rows: Vec<TimelineRow>,
    /// How many rows are left out.
    pub omitted: usize,
    /// Times, each with the total cost by then: in dollars if the report has a price, and otherwise in tokens.
    pub cost: Vec<(f64, f64)>,
}

/// A batch, a task with its replies, or all merges.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct TimelineRow {
    /// The id of the batch, or of one of the tasks. Absent for the merges.
    pub id: Option<String>,
    /// Its name or command.
    pub label: String,
    /// Each period with its start and end, sorted by phase and time. The phases of a batch overlap.
    pub periods: Vec<(Phase, f64, f64)>,
}

/// What a task was doing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Phase {
    /// It waited for a worker, a limit, a time or a dependency.
    Waiting,
    /// It waited for a usage limit to end, or had parked itself.
    Parked,
    /// An attempt ran.
    Running,
}

impl Queue {
    /// Reads the timeline of a report's period, for the tasks of all submitters.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn timeline(&self, report: &Report) -> Result<Timeline, Error> {
        let mut lanes = self.read(timeline::lanes(report.since, MAX_ROWS)).await?;
        lanes.sort_with(|a, b| a.first_at.total_cmp(&b.first_at));
        let Some(first) = lanes.first() else { return Ok(Timeline::default()) };
        let since = first.first_at.max(report.since);
        let ends = lanes.iter().map(|lane| lane.last_at.unwrap_or(report.until));
        let until = ends.fold(since + 1.0, f64::max);
        let step = (until - since) / STEPS;

        let ids: Vec<String> = lanes.iter().map(|lane| lane.lane.clone()).collect();
        let mut spans = self.read(timeline::spans((since, until), step, ids.clone())).await?;
        spans.sort_on(|span| span.phase);
        let mut periods: HashMap<String, Vec<(Phase, f64, f64)>> = HashMap::new();
        for span in spans {
            let phase = match span.phase {
                0 => Phase::Waiting,
                1 => Phase::Parked,
                _ => Phase::Running,
            };
            let row = periods.entry(span.lane).or_default();
            match row.last_mut().filter(|last| last.0 == phase && span.start <= last.2 + step) {
                Some((.., stop)) => *stop = stop.max(span.stop),
                None => row.push((phase, span.start, span.stop)),
            }
        }

        let batches: HashMap<_, _> = self.read(batch_names(ids)).await?.into_iter().collect();
        let task_ids: Vec<String> = lanes.iter().map(|lane| lane.task_id.clone()).collect();
        let mut labels = self.names(&task_ids).await?;
        for task in self.tasks_by_id(task_ids).await? {
            labels.entry(task.id.clone()).or_insert_with(|| command_of(&task));
        }
        let omitted = usize::try_from(first.total).unwrap_or(0).saturating_sub(lanes.len());
        let row = |timeline::Lane { lane, task_id, .. }| {
            let periods = periods.remove(&lane).unwrap_or_default();
            let (label, id) = match batches.get(&lane) {
                Some(name) => (name.clone(), Some(lane)),
                None if lane == KIND => ("merges".into(), None),
                None => (labels.remove(&task_id).unwrap_or_default(), Some(task_id)),
            };
            TimelineRow { id, label, periods }
        };
        let mut rows: Vec<TimelineRow> = lanes.into_iter().map(row).collect();
        let start = |row: &TimelineRow| {
            let first = row.periods.iter().find(|(phase, ..)| *phase == Phase::Running);
            row.id.as_ref().map_or(f64::INFINITY, |_| first.map_or(until, |(_, at, _)| *at))
        };
        rows.sort_with(|a, b| start(a).total_cmp(&start(b)));

        let (mut cost, mut total) = (Vec::new(), 0.0);
        for payment in self.read(timeline::payments(report.since, step)).await? {
            total += report.cost.usd.map_or(payment.tokens, |_| payment.usd).unwrap_or(0.0);
            cost.push((payment.at.max(since).min(until), total));
        }
        Ok(Timeline { since, until, rows, omitted, cost })
    }
}
