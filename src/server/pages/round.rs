//! The order in which results are reviewed, and how far a review has come.

use std::collections::HashSet;

use actix_web::HttpRequest;
use actix_web::web::Query;
use leasehold::client::{Report, ReportedTask, ResultState, Turn};
use leasehold::internal::domain::words::short_id;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;

pub(super) const PATH: &str = "/review";
pub(super) const MERGED_PATH: &str = "/merged";

/// The page of a merged branch, where a review ends.
pub(super) fn merged_url(repository: &str, branch: &str) -> String {
    let [repository, branch] =
        [repository, branch].map(|it| utf8_percent_encode(it, NON_ALPHANUMERIC));
    format!("{MERGED_PATH}?repository={repository}&branch={branch}")
}

/// Each decision reorders the report, so this tracks the visited tasks instead of a position.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Round {
    pub since: String,
    /// Short ids, separated by dots.
    pub seen: String,
    /// How many results follow this one.
    pub left: Option<usize>,
}

impl Round {
    pub(super) fn since(since: Option<&str>) -> Round {
        Round { since: since.unwrap_or_default().into(), ..Round::default() }
    }

    pub(super) fn of(request: &HttpRequest) -> Round {
        Query::from_query(request.query_string()).map(Query::into_inner).unwrap_or_default()
    }

    pub(super) fn url(&self, path: &str) -> String {
        let left = self.left.map(|left| left.to_string()).unwrap_or_default();
        let fields = [("since", &self.since), ("seen", &self.seen), ("left", &left)];
        fields.iter().filter(|(_, value)| !value.is_empty()).fold(
            path.into(),
            |url, (name, value)| {
                let value =
                    utf8_percent_encode(value, NON_ALPHANUMERIC).to_string().replace("%2E", ".");
                format!("{url}{}{name}={value}", if url.contains('?') { '&' } else { '?' })
            },
        )
    }

    pub(super) fn has_seen(&self, task: &ReportedTask) -> bool {
        self.seen.split('.').any(|id| id == short_id(&task.id))
    }

    /// An unfinished turn does not count, so that its result comes up later.
    pub(super) fn after(&self, turns: &[Turn]) -> Round {
        let new = turns.iter().filter(|turn| turn.has_ended && !self.has_seen(&turn.task));
        let seen = new.fold(self.seen.clone(), |seen, turn| seen + &short_id(&turn.task.id) + ".");
        Round { seen, left: None, ..self.clone() }
    }
}

/// What needs attention, and then the answers and the branches that the user has not taken, the marked ones first. Each
/// conversation counts once.
pub(super) fn results(report: &Report) -> impl Iterator<Item = &ReportedTask> {
    let is_open = |task: &&ReportedTask| match &task.result {
        Some(result) => !matches!(result.state, ResultState::Taken | ResultState::Deleted),
        None => task.answer.is_some(),
    };
    let mut conversations = HashSet::new();
    let open = report.done.iter().chain(&report.still_open).filter(is_open);
    let (marked, others): (Vec<_>, Vec<_>) = open.partition(|task| task.work.is_marked());
    let all = report.attention.iter().chain(marked).chain(others);
    all.filter(move |task| conversations.insert(task.reply_to.as_ref().unwrap_or(&task.id)))
}
