//! Explains a task that waits because the weekly usage is unknown. A reached bound shows as a closed limit.

use super::{Finding, Surroundings};
use crate::domain::scheduling::quota::Quota;

/// Replaces the finding that such a limit has room.
pub(crate) fn with_quotas(
    mut found: Vec<Finding>,
    around: &Surroundings,
    quotas: &[Quota],
) -> Vec<Finding> {
    for Quota { name, .. } in quotas.iter().filter(|quota| quota.is_probing()) {
        let is_in_use =
            around.limits.iter().any(|seen| seen.limit.name == *name && !seen.used_by.is_empty());
        let has_room = format!("the limit {name} has room");
        if is_in_use
            && let Some(finding) =
                found.iter_mut().find(|finding| finding.what.starts_with(&has_room))
        {
            finding.blocks = true;
            finding.short = format!("limit {name}, one at a time: weekly usage unknown").into();
            finding.what = format!(
                "the limit {name} is full: one task runs at a time until an agent reports the weekly usage, which an API key lacks; `leasehold limit set {name} --reserve none` removes the reserve"
            );
        }
    }
    found
}
