//! The timeline of a report: a row for each task or batch, and the cost below them.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use leasehold::client::{Phase, Report, Timeline, TimelineRow};
use maud::{Html, html};

use super::{counted, length};
use crate::view::harmless::{cut, harmless};
use crate::view::times::{formatted, short_time};

const PHASES: [(Phase, &str); 3] =
    [(Phase::Running, "running"), (Phase::Parked, "parked"), (Phase::Waiting, "waiting")];
/// The distances between labels, in seconds. Longer ones are whole days.
/// None is three times the one before it, which could leave a phone with a single label.
const STEPS: [i32; 17] =
    [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200];
const DAY: f64 = 86_400.0;
/// A phone has room for every second one.
const MAX_TICKS: f64 = 9.0;
/// A short run stays visible, in percent of the width.
const MIN_WIDTH: f64 = 0.4;
const MAX_LABEL: usize = 60;

/// The position of a time, in percent.
fn place(timeline: &Timeline, at: f64) -> f64 {
    (100.0 * (at - timeline.since) / (timeline.until - timeline.since)).clamp(0.0, 100.0)
}

/// The distance between the labels of a timeline of this duration, in seconds.
fn step_for(duration: f64) -> f64 {
    let least = duration / MAX_TICKS;
    let step = STEPS.map(f64::from).into_iter().find(|step| *step >= least);
    step.unwrap_or((least / DAY).ceil() * DAY)
}

/// Round local times, with their positions.
fn ticks(timeline: &Timeline) -> Vec<(String, String)> {
    let step = step_for(timeline.until - timeline.since);
    let format = match step {
        ..60.0 => "%H:%M:%S",
        ..43_200.0 => "%H:%M",
        ..DAY => "%a %Hh",
        _ => "%-d %b",
    };
    let start = Timestamp::from_second(timeline.since as i64).unwrap_or_default();
    let offset = f64::from(TimeZone::system().to_offset(start).seconds());
    let first = ((timeline.since + offset) / step).ceil() * step - offset;
    let times = (0..=MAX_TICKS as u8).map(|index| first + f64::from(index) * step);
    let tick = |at| (format!("{:.2}%", place(timeline, at)), formatted(at, format));
    times.filter(|at| *at <= timeline.until).map(tick).collect()
}

pub(super) fn timeline(report: &Report, timeline: &Timeline) -> Html {
    if timeline.rows.is_empty() {
        return html! {};
    }
    let ticks = ticks(timeline);
    let grid = html! { @for (x, _) in &ticks { line x1=(x) x2=(x) y2="100%" {} } };
    html! {
        section {
            h2 { "Timeline " span { (short_time(timeline.since)) " to " (short_time(timeline.until)) } }
            div.card.night {
                svg.axis aria-hidden="true" { @for (x, label) in &ticks { text x=(x) y="14" { (label) } } }
                @for one in &timeline.rows { (row(timeline, one, &grid)) }
                @if let Some(total) = report.cost.in_words() { (cost(timeline, &total, &grid)) }
                p.legend {
                    @for (_, name) in PHASES { span { i class=(name) {} (name) } }
                    @if timeline.omitted > 0 { a href="/tasks" { "and " (counted(timeline.omitted, "more row")) } }
                }
            }
        }
    }
}

fn row(timeline: &Timeline, row: &TimelineRow, grid: &Html) -> Html {
    let periods = |phase| row.periods.iter().filter(move |(other, ..)| *other == phase);
    let total = |phase| periods(phase).map(|(_, from, to)| to - from).reduce(|a, b| a + b);
    let about = PHASES
        .iter()
        .filter_map(|(phase, name)| Some(format!("{name} {}", length(total(*phase)?))));
    let label = harmless(&cut(&row.label, MAX_LABEL));
    html! {
        @match &row.id {
            Some(id) => a.name href={ "/tasks/" (id) } title=(label) { (label) },
            None => span.name.soft { (label) },
        }
        svg role="img" aria-label={ (label) ": " (about.collect::<Vec<_>>().join(", ")) } {
            (grid)
            @for (phase, name) in PHASES.iter().rev() {
                @let height = match phase { Phase::Running => 14, Phase::Parked => 8, _ => 2 };
                @for (_, from, to) in periods(*phase) {
                    @let x = place(timeline, *from).min(100.0 - MIN_WIDTH);
                    @let width = (place(timeline, *to) - x).max(MIN_WIDTH);
                    rect class=(name) x=(format!("{x:.2}%")) width=(format!("{width:.2}%")) y=(13 - height / 2) height=(height) rx="2" {
                        title { (name) " from " (short_time(*from)) " to " (short_time(*to)) " (" (length(to - from)) ")" }
                    }
                }
            }
        }
        span.total.soft.num { @if let Some(seconds) = total(Phase::Running) { (length(seconds)) } }
    }
}

/// It rises in steps, since an agent reports its cost when an attempt ends.
fn cost(timeline: &Timeline, total: &str, grid: &Html) -> Html {
    let Some((_, top)) = timeline.cost.last().filter(|(_, top)| *top > 0.0) else {
        return html! {};
    };
    let line = timeline.cost.iter().fold("M0 100".to_owned(), |line, (at, sum)| {
        format!("{line}H{:.2}V{:.1}", place(timeline, *at), 100.0 - 85.0 * sum / top)
    });
    html! {
        span.name.spent { span.soft { "cost " } b.num { (total) } }
        svg.cost role="img" aria-label={ "the cost over time, " (total) " in all" } {
            (grid)
            svg viewBox="0 0 100 100" preserveAspectRatio="none" {
                path.area d={ (line) "H100V100Z" } {}
                path d={ (line) "H100" } vector-effect="non-scaling-stroke" {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timeline_of_seconds_or_months_has_at_least_three_labels() {
        let mut duration = 3.0;
        while duration < 365.0 * DAY {
            let labels = duration / step_for(duration);
            assert!((3.0..=MAX_TICKS).contains(&labels), "{labels} labels in {duration} s");
            duration *= 1.01;
        }
    }
}
