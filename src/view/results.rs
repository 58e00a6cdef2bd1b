//! The JSON fields that `show --json` and the HTTP API share: a task's definition, and the result of a coding agent.

use std::collections::BTreeSet;

use leasehold::AgentResult;
use leasehold::client::{LinkedTask, TaskDetail};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::json::{Map, Value};
use leasehold::internal::domain::results::text_of;
pub(crate) use leasehold::internal::report::phrases::{at_least, dollars, grouped, tokens};
use leasehold::types::Payer;
use schemars::JsonSchema;
use serde::Serialize;

use super::worktrees::TaskWorktree;

/// The settings of a task and its links to other tasks.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Definition {
    /// Its directory, time limits, retries and so on. Values of variables and the path of a webhook URL are masked.
    #[schemars(with = "serde_json::Value")]
    pub settings: Value,
    /// The capabilities and limits that it needs.
    pub needs: Vec<String>,
    /// The GPUs of its latest attempt, as in CUDA_VISIBLE_DEVICES.
    pub devices: Vec<String>,
    /// The ids of its dependencies that have not completed.
    pub after: Vec<String>,
    /// The ids of the retries of this task.
    pub retries: Vec<String>,
    /// Its git worktree, with the base and the branch. null if it runs without one.
    pub worktree: Option<TaskWorktree>,
}

impl From<&TaskDetail> for Definition {
    fn from(detail: &TaskDetail) -> Definition {
        let ids = |tasks: &[LinkedTask]| tasks.iter().map(|task| task.id.clone()).collect();
        let settings = detail.settings.as_ref().and_then(|settings| Value::of(settings).ok());
        Definition {
            settings: settings.unwrap_or_else(|| Value::Object(Map::new())),
            needs: detail.needs.clone(),
            devices: detail.gpus.clone(),
            after: ids(&detail.dependencies),
            retries: ids(&detail.retries),
            worktree: TaskWorktree::of(detail),
        }
    }
}

/// A result for people. A fraction keeps six significant digits.
pub(crate) fn rounded(result: &Value) -> String {
    let text = text_of(result);
    let is_long_fraction = text.len() > 8 && text.contains(['.', 'e', 'E']);
    let number = result.as_number::<f64>().filter(|number| is_long_fraction && number.is_finite());
    number.map_or(text, |number| significant(number, 6))
}

/// Very large and very small numbers get an exponent.
pub(crate) fn significant(number: f64, digits: usize) -> String {
    let number: f64 = format!("{number:.*e}", digits - 1).parse().unwrap_or(number);
    match number == 0.0 || (1e-4..1e9).contains(&number.abs()) {
        true => number.to_string(),
        false => format!("{number:e}"),
    }
}

/// Such as `acc=0.931 loss=0.21`.
pub(crate) fn results_in_words(results: &Map) -> String {
    let pairs = results.iter().map(|(name, value)| format!("{name}={}", quoted(&rounded(value))));
    pairs.collect::<Vec<_>>().join(" ")
}

/// The result of a coding agent's task, across all ended attempts.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub(crate) struct Reported {
    /// The final answer of a coding agent.
    pub answer: Option<String>,
    /// The id of its session.
    pub session_id: Option<String>,
    /// The tools that it was not permitted to use.
    pub denied_tools: Vec<String>,
    /// The tokens that it read, in all attempts.
    pub input_tokens: Option<i64>,
    /// The tokens that it wrote, in all attempts.
    pub output_tokens: Option<i64>,
    /// The cost of all attempts, if the agent reports a price.
    pub cost_usd: Option<f64>,
    /// Whether an attempt ended before it reported its cost, so that the numbers are a lower bound.
    pub is_cost_partial: bool,
    /// Who pays for its attempts, as far as that is known. Each is listed once.
    pub payers: BTreeSet<Payer>,
}

impl From<AgentResult> for Reported {
    fn from(result: AgentResult) -> Reported {
        Reported {
            answer: result.answer,
            session_id: result.session,
            denied_tools: result.denied,
            input_tokens: result.cost.map(|cost| cost.input_tokens),
            output_tokens: result.cost.map(|cost| cost.output_tokens),
            cost_usd: result.cost.and_then(|cost| cost.usd),
            is_cost_partial: result.is_cost_partial,
            payers: result.payers.into_values().collect(),
        }
    }
}

impl Reported {
    /// Such as `at least $0.84 (12 000 tokens in, 300 out)`.
    pub(crate) fn cost(&self) -> Option<String> {
        let Some((input, output)) = self.input_tokens.zip(self.output_tokens) else {
            return self
                .is_cost_partial
                .then(|| "unknown: the agent exited before reporting it".into());
        };
        let tokens = tokens(input, output);
        let cost =
            self.cost_usd.map_or(tokens.clone(), |usd| format!("{} ({tokens})", dollars(usd)));
        let partly = if self.payers.len() > 1 { ", partly " } else { ", " };
        let payers = self.payers.iter().flat_map(|payer| [partly, payer.in_words()]);
        Some(at_least(self.is_cost_partial, cost) + &String::from_iter(payers))
    }
}
