//! The picture of the dependencies of a task or a batch.

use std::collections::BTreeMap;

use leasehold::client::{DependencyGraph, GraphNode};
use leasehold::internal::domain::harmless::cut;
use leasehold::internal::domain::status::Status;
use maud::{Html, html};

use super::{mark_of, words};
use crate::view::harmless::harmless;
use crate::view::tasks::number;

/// The size of a node, and the distances between nodes, in pixels.
const WIDTH: usize = 176;
const HEIGHT: usize = 48;
const COLUMN: usize = WIDTH + 44;
const ROW: usize = HEIGHT + 12;
/// The width of a label, in columns of its monospaced font.
const LABEL: usize = 17;

type Point = (usize, usize);

/// Neighbours of a node that are not drawn.
struct More {
    node: usize,
    count: usize,
    level: i32,
}

pub(super) fn picture(graph: &DependencyGraph) -> Html {
    let more: Vec<More> = (graph.nodes.iter().enumerate())
        .flat_map(|(node, of)| {
            [(of.more_dependencies, of.level - 1), (of.more_dependents, of.level + 1)]
                .map(|(count, level)| More { node, count, level })
        })
        .filter(|more| more.count > 0)
        .collect();
    let levels = graph.nodes.iter().map(|node| node.level);
    let (points, (width, height)) = layout(levels.chain(more.iter().map(|more| more.level)));
    let more = || more.iter().zip(points[graph.nodes.len()..].iter().copied());
    html! {
        section data-part="graph" hidden[graph.edges.is_empty()] {
            @if !graph.edges.is_empty() {
                h2 {
                    "Dependencies"
                    span { @if graph.edges.iter().any(|edge| !edge.must_complete) { "dashed: any outcome will do" } }
                }
                div.card.graph tabindex="0" role="group" aria-label="Dependencies" data-scroll {
                    svg width=(width) height=(height) viewBox={ "0 0 " (width) " " (height) } {
                        @for edge in &graph.edges {
                            (arrow(points[edge.dependency], points[edge.dependent], edge.must_complete))
                        }
                        @for (more, at) in more() {
                            @let node = points[more.node];
                            (arrow(node.min(at), node.max(at), true))
                            text.soft x=(at.0 + WIDTH / 2) y=(at.1 + HEIGHT / 2 + 4) text-anchor="middle" { "and " (number(more.count)) " more" }
                        }
                        @for (index, (of, at)) in graph.nodes.iter().zip(&points).enumerate() { (node(of, *at, index == 0)) }
                    }
                }
            }
        }
    }
}

/// Gives each level a column, centred vertically. Returns the upper left corners, and the size of the whole.
fn layout(levels: impl Iterator<Item = i32>) -> (Vec<Point>, Point) {
    let mut sizes: BTreeMap<i32, usize> = BTreeMap::new();
    let mut places = Vec::new();
    for level in levels {
        let size = sizes.entry(level).or_default();
        places.push((level, *size));
        *size += 1;
    }
    let rows = sizes.values().copied().max().unwrap_or(1);
    let point = |(level, row): (i32, usize)| {
        (
            2 + sizes.range(..level).count() * COLUMN,
            2 + row * ROW + (rows - sizes[&level]) * ROW / 2,
        )
    };
    let size = (4 + sizes.len().saturating_sub(1) * COLUMN + WIDTH, rows * ROW);
    (places.into_iter().map(point).collect(), size)
}

fn arrow(from: Point, to: Point, is_solid: bool) -> Html {
    let (x1, y1, x2, y2) = (from.0 + WIDTH, from.1 + HEIGHT / 2, to.0, to.1 + HEIGHT / 2);
    let (bend, end) = (x2.saturating_sub(24), x2.saturating_sub(6));
    let gap = COLUMN - WIDTH;
    // An arrow that skips a column runs between two rows, or it would hide the arrows on its way.
    let (start, y) = match x2 > x1 + gap {
        true => {
            let (lane, turn) = (y1 + ROW / 2, x1 + gap / 2);
            let out = format!("C{turn} {y1} {turn} {lane} {} {lane}", x1 + gap);
            (format!("{out}H{}", x2 - gap), lane)
        }
        false => (String::new(), y1),
    };
    html! {
        path.edge.dashed[!is_solid] d=(format!("M{x1} {y1}{start}C{bend} {y} {bend} {y2} {end} {y2}")) {}
        path.tip d=(format!("M{x2} {y2}l-7 -4v8z")) {}
    }
}

fn node(node: &GraphNode, (x, y): Point, is_own: bool) -> Html {
    let status = node.status.map_or("removed", Status::as_str);
    let status = if node.needs_attention { "attention" } else { status };
    let mark = if node.status.is_some() { mark_of(status) } else { "off" };
    let symbol = match mark {
        "run" => "▸",
        "good" => "✓",
        "attention" => "!",
        "bad" => "✗",
        "off" => "–",
        _ => "○",
    };
    let state = match node.batch {
        Some(counts) => format!("batch · {}/{}", counts.ended(), counts.total),
        None => words(status).to_owned(),
    };
    let label: String = harmless(&node.label).chars().take(200).collect();
    let about = format!("{label}: {}", words(status));
    let shape = html! {
        g.node.own[is_own].{ "is-" (mark) } transform={ "translate(" (x) " " (y) ")" } {
            title { (about) }
            rect width=(WIDTH) height=(HEIGHT) rx="8" {}
            text.symbol x="17" y="29" text-anchor="middle" { (symbol) }
            text.name x="32" y="21" { (cut(&label, LABEL)) }
            text.soft x="32" y="38" { (state) }
        }
    };
    let pages = if node.batch.is_some() { "/batches/" } else { "/tasks/" };
    html! {
        @if is_own || node.status.is_none() { (shape) }
        @else { a href={ (pages) (node.id) } { (shape) } }
    }
}
