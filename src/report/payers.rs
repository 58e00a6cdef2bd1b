//! Breaks a report's cost down by payer.

use std::cmp::Reverse;

use schemars::JsonSchema;
use serde::Serialize;

use super::{Report, ReportCost};
use crate::domain::erased::Sort;
use crate::domain::payer::Payer;
use crate::store::ops::{Spent, SpentBy};

/// One payer's share of a report's cost.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct PayerCost {
    /// Absent if it is unknown.
    pub payer: Option<Payer>,
    /// The dollars of a subscription are notional.
    pub cost: ReportCost,
}

impl Report {
    pub(crate) fn set_costs(&mut self, rows: &[SpentBy]) {
        let mut total = Spent::default();
        for SpentBy { payer, spent } in rows {
            total.include(spent);
            let payer = payer.as_deref().and_then(Payer::parse);
            self.cost_by_payer.push(PayerCost { payer, cost: spent.into() });
        }
        self.cost_by_payer.sort_on(|part| Reverse(part.payer));
        self.cost = ReportCost::from(&total);
    }

    /// Such as `$1.20 billed to an API key, $3.10 notional`.
    pub(super) fn cost_in_words(&self) -> Option<String> {
        if self.cost_by_payer.iter().all(|part| part.payer.is_none()) {
            return self.cost.in_words();
        }
        let words = |PayerCost { payer, cost }: &PayerCost| {
            let amount = cost.in_words()?;
            Some(match payer {
                Some(Payer::Subscription) if cost.usd.is_some() => format!("{amount} notional"),
                Some(payer) if cost.input_tokens == 0 && cost.usd.is_none() => {
                    format!("an unknown cost {}", payer.in_words())
                }
                Some(payer) => format!("{amount} {}", payer.in_words()),
                // Such as an attempt that found its session gone.
                None if cost.input_tokens == 0 && cost.usd == Some(0.0) && !cost.is_partial => {
                    return None;
                }
                None => format!("{amount} (payer unknown)"),
            })
        };
        let parts = Vec::from_iter(self.cost_by_payer.iter().filter_map(words));
        (!parts.is_empty()).then(|| parts.join(", "))
    }
}
