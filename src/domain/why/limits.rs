//! Finds the limit that a finding is about, and explains what its quota does.

use std::borrow::Borrow;

use super::{Finding, SeenLimit, Short, Surroundings, View, moment};
use crate::domain::scheduling::limit::of_token;
use crate::domain::scheduling::quota::{Hold, Quota};

/// Pairs the limits that a task uses with its findings about them. There is one for each, in their order.
pub fn of_limits<'a, F: Borrow<Finding>>(
    names: impl Iterator<Item = &'a str>,
    found: impl IntoIterator<Item = F>,
) -> impl Iterator<Item = (&'a str, F)> {
    names.zip(found.into_iter().filter(|finding| finding.borrow().check == "limit"))
}

/// Replaces the findings about limits that have reached a bound, or whose weekly usage is unknown.
pub(crate) fn with_quotas(
    mut found: Vec<Finding>,
    view: &View,
    around: &Surroundings,
    quotas: &[Quota],
) -> Vec<Finding> {
    let names = view.needs.iter().flatten().filter_map(|token| of_token(token));
    for (name, finding) in of_limits(names, &mut found) {
        let quota = quotas.iter().find(|quota| quota.name == name);
        let seen = around.limits.iter().find(|seen| seen.limit.name == name);
        let Some((quota, SeenLimit { limit, used_by })) = quota.zip(seen) else { continue };
        let is_closing =
            |hold: &Hold| limit.closed_until == Some(hold.until) && limit.is_closed(around.now);
        if let Some(Hold { until, why, advice }) = quota.reached().filter(is_closing) {
            let opens = moment(until, around.now);
            finding.what =
                format!("the limit {name} is closed ({why}): it opens {opens}; {advice}");
            finding.short =
                Short { words: format!("limit {name} ({why}), closed until"), at: Some(until) };
        } else if quota.is_probing() && !finding.blocks && !used_by.is_empty() {
            finding.blocks = true;
            finding.short = format!("limit {name}, one at a time: weekly usage unknown").into();
            finding.what = format!(
                "the limit {name} is full: one task runs at a time until an agent reports the weekly usage, which an API key lacks; `leasehold limit set {name} --reserve none` removes the reserve"
            );
        }
    }
    found
}
