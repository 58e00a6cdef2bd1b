//! Finds the limit that a finding is about, and explains what its quota does.

use std::borrow::{Borrow, Cow};
use std::collections::HashMap;

use super::{Finding, SeenLimit, Short, Surroundings, View, explain, moment};
use crate::domain::scheduling::limit::{UNTIL_OPENED, of_token};
use crate::domain::scheduling::model_limit::is_model_limit;
use crate::domain::scheduling::quota::{Hold, Quota};
use crate::domain::scheduling::standing::Standing;
use crate::domain::tasks::capability::AGENTS;
use crate::domain::tasks::kinds::{COMMAND, need_li};
use crate::domain::tasks::merge::REPAIR_LIMIT;
use crate::domain::tasks::status::Status;
use crate::domain::text::words::short_id;

/// The check of a task that is not started because it would be billed.
pub(crate) const BILLING: &str = "billing";

/// Pairs the limits that a task uses with its findings about them. There is one for each, in their order.
pub fn of_limits<'a, F: Borrow<Finding>>(
    names: impl Iterator<Item = &'a str>,
    found: impl IntoIterator<Item = F>,
) -> impl Iterator<Item = (&'a str, F)> {
    names.zip(found.into_iter().filter(|finding| finding.borrow().check == "limit"))
}

/// As [`explain`], with the quotas that apply to this task and the next probes of closed accounts. A task that is stored has an id.
pub(crate) fn explain_with_quotas(
    view: &View,
    around: &Surroundings,
    (quotas, probes): &(Vec<Quota>, HashMap<String, f64>),
    task_id: Option<&str>,
) -> Vec<Finding> {
    let needs = view.needs.as_deref().unwrap_or_default();
    let (standing, mut around) = (Standing::of(&needs.join(" ")), Cow::Borrowed(around));
    let names = || needs.iter().filter_map(|token| of_token(token));
    let quota_of = |name: &str| quotas.iter().find(|quota| quota.name == name);
    let mut holds = HashMap::new();
    for quota in names().filter_map(quota_of).filter(|quota| quota.is_bounded()) {
        let seen = around.to_mut().limits.iter_mut().find(|seen| seen.limit.name == quota.name);
        let hold = seen.and_then(|seen| quota.close(&mut seen.limit, standing));
        holds.extend(hold.map(|hold| (quota.name.as_str(), hold)));
    }
    let (mut found, now) = (explain(view, &around), around.now);
    for (name, finding) in of_limits(names(), &mut found) {
        if let Some(&at) = probes.get(name).filter(|at| **at > now) {
            finding.what += &format!(". The next probe is {}", moment(at, now));
            let is_quota = around
                .limits
                .iter()
                .any(|it| it.limit.name == name && !it.limit.is_closed_for_good());
            finding.what.extend(task_id.filter(|_| is_quota).and_then(|id| move_advice(view, id)));
        }
        let seen = around.limits.iter().find(|seen| seen.limit.name == name);
        let Some((quota, SeenLimit { used_by, .. })) = quota_of(name).zip(seen) else { continue };
        if let Some(Hold { until, why, mut advice }) = holds.remove(name) {
            let would_pass = quota.reached(Standing { uses_reserve: true, ..standing }).is_none();
            if let Some(id) =
                task_id.filter(|_| would_pass && !names().any(|it| it.starts_with(REPAIR_LIMIT)))
            {
                advice += &format!(", or for this task alone `leasehold edit {id} --use-reserve`");
            }
            let at = Some(until).filter(|until| *until < UNTIL_OPENED);
            let opens = at.map(|at| format!("it opens {}; ", moment(at, now))).unwrap_or_default();
            finding.what = format!("the limit {name} is closed ({why}): {opens}{advice}");
            let closed = if at.is_some() { "closed until" } else { "closed" };
            finding.short = Short { words: format!("limit {name} ({why}), {closed}"), at };
        } else if quota.takes_turns(standing) && !finding.blocks && !used_by.is_empty() {
            finding.blocks = true;
            finding.short = format!("limit {name}, one at a time: weekly usage unknown").into();
            finding.what = format!(
                "the limit {name} is full: one task runs at a time until an agent reports the weekly usage; `leasehold limit set {name} --reserve none` removes the reserve"
            );
        }
    }
    if view.status == Status::Queued && names().filter_map(quota_of).any(|it| it.refuses(standing))
    {
        let what = view.reason.clone().unwrap_or_default();
        let short = "would be billed, and its limit has only a reserve".into();
        found.insert(0, Finding { check: BILLING, blocks: true, what, short });
    }
    found
}

/// How to start a task whose quota is closed. Only a coding agent's own task can get another model or account.
pub(crate) fn move_advice(view: &View, task_id: &str) -> Option<String> {
    let is_agent = view.needs.iter().flatten().any(|token| token == AGENTS)
        && !need_li(&view.kind)
        && view.kind != COMMAND;
    let mut limits = view.needs.iter().flatten().filter_map(|token| of_token(token));
    let flags = if limits.any(is_model_limit) { "--model or --account" } else { "--account" };
    is_agent.then(|| {
        format!(
            "; to start it now, run `leasehold edit {}` with another {flags}",
            short_id(task_id)
        )
    })
}
