//! What coding agents have cost: `leasehold list --cost`.

use std::collections::BTreeMap;

use leasehold::Queue;
use leasehold::client::AttemptCost;
use leasehold::internal::domain::ending::rounded_usd;
use leasehold::internal::domain::task::COMMAND;
use serde::Serialize;

use super::failure::Failure;
use super::out;
use super::text::{self, Column};
use crate::view::results::{at_least, dollars, grouped, tokens};

/// The sum of one day for the tasks of one name. Agents without a name are summed up by their kind.
#[derive(Debug, Default, Serialize)]
struct Row {
    day: String,
    name: Option<String>,
    attempts: usize,
    input_tokens: i64,
    output_tokens: i64,
    /// Only of attempts whose agent knows the price.
    cost_usd: Option<f64>,
    /// Whether an attempt was killed before it reported its cost.
    is_cost_partial: bool,
}

const COLUMNS: &[Column<Row>] = &[
    ("DAY", |row| row.day.clone()),
    ("NAME", |row| text::or_none(row.name.as_ref())),
    ("ATTEMPTS", |row| row.attempts.to_string()),
    ("TOKENS IN", |row| {
        at_least(row.is_cost_partial && row.cost_usd.is_none(), grouped(row.input_tokens))
    }),
    ("TOKENS OUT", |row| grouped(row.output_tokens)),
    ("COST", |row| {
        text::or_none(row.cost_usd.map(|usd| at_least(row.is_cost_partial, dollars(usd))))
    }),
];

impl Row {
    fn add(&mut self, cost: &AttemptCost) {
        self.attempts += usize::from(cost.output_tokens.is_some());
        self.is_cost_partial |= cost.output_tokens.is_none();
        self.input_tokens += cost.input_tokens.unwrap_or(0);
        self.output_tokens += cost.output_tokens.unwrap_or(0);
        if let Some(usd) = cost.usd {
            self.cost_usd = Some(rounded_usd(self.cost_usd.unwrap_or(0.0) + usd));
        }
    }
}

/// Prints the newest sums, the newest last.
pub(crate) async fn list(queue: &Queue, limit: usize, as_json: bool) -> Result<(), Failure> {
    let mut sums: BTreeMap<(String, Option<String>), Row> = BTreeMap::new();
    for cost in queue.costs().await? {
        let kind = || cost.kind.clone().filter(|kind| kind != COMMAND);
        let (day, name) = (text::day(cost.ended_at), cost.name.clone().or_else(kind));
        let sum = sums.entry((day.clone(), name.clone()));
        sum.or_insert_with(|| Row { day, name, ..Row::default() }).add(&cost);
    }
    let rows: Vec<Row> = sums.into_values().collect();
    let rows = &rows[rows.len().saturating_sub(limit)..];
    if rows.is_empty() && !as_json {
        return out::print(
            "no costs recorded; Claude Code reports them with --output-format stream-json, Codex with --json\n",
        );
    }
    text::print_rows(as_json, rows, COLUMNS)
}

/// The cost of one attempt.
pub(crate) fn words(input_tokens: i64, output_tokens: i64, usd: Option<f64>) -> String {
    let price = usd.map_or(String::new(), |usd| format!(", {}", dollars(usd)));
    tokens(input_tokens, output_tokens) + &price
}
