//! The output of coding agents.

use jiff::tz::TimeZone;
use leasehold::internal::agents::{AGENTS, Summary, Transcript};

/// The size of reads does not matter, and a result is safe to store and to resume. The first byte chooses the agent, and the
/// second the size of reads.
pub fn check(input: &[u8]) {
    let Some(([agent, size], output)) = input.split_first_chunk() else { return };
    let agent = AGENTS.get(usize::from(*agent) % (AGENTS.len() + 1)).copied();
    let size = usize::from(*size) + 1;

    let summarize = |size| {
        let mut summary = Summary::new(agent);
        output.chunks(size).for_each(|chunk| summary.push(false, chunk));
        summary.finish()
    };
    let summary = summarize(usize::MAX);
    assert_eq!(format!("{summary:?}"), format!("{:?}", summarize(size)));
    assert!(!(summary.has_finished() && summary.has_failed()));
    assert_ne!(summary.answer(), Some(""));
    if let Some(session) = summary.session() {
        let is_plain = session.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
        assert!(is_plain && !session.starts_with('-'), "{session:?} becomes part of a command");
    }
    let costs = [summary.cost(None), summary.cost(summary.session_total())];
    for cost in costs.into_iter().flatten() {
        assert!(cost.input_tokens >= 0 && cost.output_tokens >= 0, "{cost:?}");
        assert!(cost.usd.is_none_or(|usd| usd.is_finite() && usd >= 0.0), "{cost:?}");
    }
    let limit = summary.usage_limit(true, 1.8e9, &TimeZone::UTC);
    if let Some(until) = limit.and_then(|limit| limit.until) {
        assert!(!until.is_nan(), "the worker clamps the time, which would keep NaN");
    }

    let Some(agent) = agent else { return };
    let render = |size| {
        let mut transcript = Transcript::new(agent);
        let text: String = output.chunks(size).map(|chunk| transcript.push(false, chunk)).collect();
        text + &transcript.finish()
    };
    let text = render(usize::MAX);
    assert_eq!(text, render(size));
    assert!(text.is_empty() || text.ends_with('\n'));
}
