//! Explains why hosts leave a task to others.

use super::{Finding, Findings, Surroundings, View, moment};
use crate::domain::erased::Sort;
use crate::domain::scheduling::obstacles::HostObstacle;
use crate::domain::tasks::status::Status;

/// The check for a host that cannot start a task.
pub const UNPREPARED: &str = "obstacle";

/// Gives the reason of each host that could otherwise run a queued task. They block it if no other host is left.
pub(crate) fn unprepared_hosts<'a>(
    view: &View,
    around: &Surroundings,
    obstacle_of: impl Fn(&str) -> Option<&'a HostObstacle>,
) -> Vec<Finding> {
    let able = Findings::default().workers(view, around).filter(|_| view.status == Status::Queued);
    let able = able.unwrap_or_default();
    let blocks = able.iter().all(|worker| obstacle_of(&worker.id).is_some());
    let mut blocked: Vec<_> = able
        .iter()
        .filter_map(|it| Some((it.host.as_ref().unwrap_or(&it.id), obstacle_of(&it.id)?)))
        .collect();
    blocked.sort_on(|(host, _)| *host);
    blocked.dedup_by_key(|(host, _)| *host);
    let finding = |(host, HostObstacle { reason, retry_at, .. }): (&String, &HostObstacle)| {
        let when = moment(*retry_at as f64, around.now);
        let what = format!(
            "on {host}: {reason}. It tries again {when}, or at once after `leasehold restart` there"
        );
        let short =
            format!("cannot start on {host}: {}", reason.split(';').next().unwrap_or(reason));
        Finding { check: UNPREPARED, blocks, what, short: short.into() }
    };
    blocked.into_iter().map(finding).collect()
}
