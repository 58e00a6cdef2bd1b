//! Small plots, drawn by the server.

use indexmap::IndexSet;
use leasehold::internal::Sort;
use leasehold::internal::domain::results::number_in;
use leasehold::internal::domain::words::shortened;
use maud::{Html, html};

use crate::view::harmless::harmless;
use crate::view::results::significant;

const WIDTH: f64 = 520.0;
const HEIGHT: f64 = 74.0;
const MAX_TICKS: usize = 6;
const MAX_LABEL: usize = 12;
/// The length of the horizontal axis on a small phone, and the most that a character of a label takes, in pixels.
const NARROW_AXIS: f64 = 200.0;
const CHARACTER: f64 = 8.0;
/// The style sheet has a class for each row of labels.
const MAX_ROWS: usize = 4;
/// Positive values that differ by this factor get a logarithmic axis.
const LOGARITHMIC: f64 = 100.0;

/// A curve with the area below it.
pub(super) fn area(values: &[f64], colour: &str, about: &str) -> Html {
    let top = values.iter().copied().fold(0.0, f64::max).max(f64::MIN_POSITIVE);
    let step = WIDTH / (values.len().max(2) - 1) as f64;
    let point = |(index, value): (usize, &f64)| {
        format!("{:.1},{:.1}", index as f64 * step, HEIGHT - 4.0 - value / top * (HEIGHT - 14.0))
    };
    let line = values.iter().enumerate().map(point).collect::<Vec<_>>().join(" ");
    let colour = format!("var(--{colour})");
    html! {
        svg viewBox={ "0 0 " (WIDTH) " " (HEIGHT) } preserveAspectRatio="none" role="img" aria-label=(about) {
            polygon points={ "0," (HEIGHT) " " (line) " " (WIDTH) "," (HEIGHT) } fill=(colour) opacity=".13" {}
            polyline points=(line) fill="none" stroke=(colour) stroke-width="1.8" vector-effect="non-scaling-stroke" {}
        }
    }
}

/// A point that may lead to a page.
pub(super) struct Point<'a> {
    /// A number or a category.
    pub x: &'a str,
    pub y: f64,
    pub about: String,
    /// Absent if its task was pruned.
    pub link: Option<String>,
    pub is_hollow: bool,
}

/// The place of each value and of each label, from 0 to 1.
#[derive(Debug, PartialEq)]
struct Axis {
    places: Vec<f64>,
    ticks: Vec<(f64, String)>,
}

impl Axis {
    /// A few distinct values are their own labels, if `may_label_values` and they are far enough apart.
    fn of_numbers(values: &[f64], may_label_values: bool) -> Axis {
        let mut distinct = values.to_vec();
        distinct.sort_with(f64::total_cmp);
        distinct.dedup();
        let (low, high) =
            (distinct.first().map_or(0.0, |it| *it), distinct.last().map_or(0.0, |it| *it));
        let is_logarithmic = low > 0.0 && high / low >= LOGARITHMIC * 0.999;
        // Halves keep the difference finite.
        let scaled = |value: f64| if is_logarithmic { value.log10() } else { value / 2.0 };
        let span = scaled(high) - scaled(low);
        let place =
            |value: f64| if span > 0.0 { (scaled(value) - scaled(low)) / span } else { 0.5 };
        let are_apart = distinct.windows(2).all(|two| place(two[1]) - place(two[0]) > 0.12);
        let ticks = if distinct.len() == 1 || (may_label_values && are_apart) {
            distinct
        } else if is_logarithmic {
            let powers = (low.log10() - 1e-9).ceil() as i32..=(high.log10() + 1e-9).floor() as i32;
            powers.step_by((span as usize) / MAX_TICKS + 1).map(|power| 10f64.powi(power)).collect()
        } else {
            let rough = span / MAX_TICKS as f64 * 2.0;
            let unit = 10f64.powf(rough.log10().floor());
            let step =
                [1.0, 2.0, 5.0].into_iter().find(|it| it * unit > rough).unwrap_or(10.0) * unit;
            let steps = (0..=MAX_TICKS).map(|index| ((low / step).ceil() + index as f64) * step);
            steps.filter(|value| place(*value) < 1.001).collect()
        };
        Axis {
            places: values.iter().map(|value| place(*value)).collect(),
            ticks: ticks.into_iter().map(|value| (place(value), significant(value, 8))).collect(),
        }
    }

    /// In how many rows the labels must take turns, so that they do not collide on a phone.
    fn rows(&self) -> usize {
        let width = |label: &str| (label.chars().count() + 1) as f64 * CHARACTER;
        let fit = |rows: &usize| {
            let mut neighbours = self.ticks.iter().zip(self.ticks.iter().skip(*rows));
            neighbours.all(|((left, one), (right, other))| {
                (right - left) * NARROW_AXIS >= f64::midpoint(width(one), width(other))
            })
        };
        (1..MAX_ROWS).find(fit).unwrap_or(MAX_ROWS)
    }

    fn of_texts(values: &[&str]) -> Axis {
        if let Some(numbers) = values.iter().map(|it| number_in(it)).collect::<Option<Vec<_>>>() {
            return Axis::of_numbers(&numbers, true);
        }
        let distinct: IndexSet<&str> = values.iter().copied().collect();
        let place = |index: usize| (index as f64 + 0.5) / distinct.len() as f64;
        let labelled = distinct.iter().enumerate().step_by(distinct.len().div_ceil(MAX_TICKS));
        Axis {
            places: values.iter().filter_map(|it| distinct.get_index_of(it)).map(place).collect(),
            ticks: labelled.map(|(index, it)| (place(index), shortened(it, MAX_LABEL))).collect(),
        }
    }
}

/// Percentages keep the labels at their size on any screen.
pub(super) fn scatter(points: &[Point<'_>], about: &str) -> Html {
    let x = Axis::of_texts(&points.iter().map(|point| point.x).collect::<Vec<_>>());
    let y = Axis::of_numbers(&points.iter().map(|point| point.y).collect::<Vec<_>>(), false);
    let (across, up) = (
        |at: f64| format!("{:.2}%", 4.0 + at * 92.0),
        |at: f64| format!("{:.2}%", 95.0 - at * 90.0),
    );
    let rows = x.rows();
    html! {
        svg class={ "rows-" (rows) } role="group" aria-label=(harmless(about)) {
            @for (at, label) in &y.ticks {
                line x1="0" x2="100%" y1=(up(*at)) y2=(up(*at)) {}
                text x="-8" y=(up(*at)) dy="4" text-anchor="end" { (label) }
            }
            @for (index, (at, label)) in x.ticks.iter().enumerate() {
                text class={ "row-" (index % rows + 1) } x=(across(*at)) y="100%" dy="16" text-anchor="middle" { (harmless(label)) }
            }
            @for ((point, x), y) in points.iter().zip(x.places).zip(y.places) {
                a href=[&point.link] tabindex="-1" { circle.hollow[point.is_hollow] cx=(across(x)) cy=(up(y)) r="5" { title { (harmless(&point.about)) } } }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn labels(axis: &Axis) -> Vec<&str> {
        axis.ticks.iter().map(|(_, label)| label.as_str()).collect()
    }

    #[test]
    fn an_axis_suits_its_values() {
        let rates = Axis::of_texts(&["1e-3", "0.1", "0.01"]);
        assert_eq!(
            (labels(&rates), &rates.places[..]),
            (vec!["0.001", "0.01", "0.1"], &[0.0, 1.0, 0.5][..])
        );
        assert_eq!(
            labels(&Axis::of_numbers(&[0.71, 0.93, 0.8], false)),
            ["0.75", "0.8", "0.85", "0.9"]
        );
        let names = Axis::of_texts(&["adam", "2", "adam"]);
        assert_eq!(
            (labels(&names), &names.places[..]),
            (vec!["adam", "2"], &[0.25, 0.75, 0.25][..])
        );
        for values in [
            &[3.0][..],
            &[f64::MIN, f64::MAX],
            &[5e-324, 1e308],
            &[0.0, 5e-324],
            &[1.0, 1.0 + f64::EPSILON],
        ] {
            let axis = Axis::of_numbers(values, false);
            assert!(axis.places.iter().all(|at| (0.0..=1.0).contains(at)), "{axis:?}");
            assert!(axis.ticks.len() <= MAX_TICKS + 1, "{axis:?}");
        }
    }
}
