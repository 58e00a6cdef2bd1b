//! Adds up the calls of coding agents inside `li`, from the events that `python/leasehold/_studio/li/events.py` has logged.
//!
//! Each call is read by a [`Summary`], like the output of `leasehold agent`.

use std::collections::{HashMap, HashSet};
use std::io::BufRead;

use crate::agents::summary::MissingCost;
use crate::agents::{AccountState, Agent, Summary};
use crate::domain::ending::Cost;
use crate::domain::run::Attempt;

/// One process of a coding agent.
struct Call {
    task_id: String,
    attempt: i32,
    agent: &'static Agent,
    summary: Summary,
}

/// What the calls of one task have reported, in all of its attempts so far.
#[derive(Debug, Default)]
pub(super) struct Calls {
    pub count: usize,
    pub cost: Option<Cost>,
    pub missing_cost: Option<MissingCost>,
    pub denied: Vec<String>,
    pub has_empty_answer: bool,
    /// This field and the following ones describe only the latest attempt.
    pub has_answered: bool,
    pub claude_account: AccountState,
    pub codex_session: Option<String>,
}

impl Calls {
    /// The log also has the calls of earlier tasks of the same run. Their denials count if their results are `reused`.
    pub fn read(log: impl BufRead, attempt: &Attempt, reused: &[String]) -> Calls {
        let mut calls = Calls::default();
        // For each session, its total so far and whether its last call has reported that.
        let mut sessions: HashMap<String, (Cost, bool)> = HashMap::new();
        let (mut unreported, mut has_price) = (HashSet::new(), HashSet::new());
        for Call { task_id, attempt: number, agent, summary } in parse(log) {
            let session = summary.session().unwrap_or_default().to_owned();
            let before = sessions.get(&session).copied();
            // Between two calls, the user may have continued the session in a terminal, which is not this task's cost.
            let counted = before.filter(|(_, is_whole)| !is_whole || !summary.has_own_cost());
            let cost = summary.cost(counted.map(|(total, _)| total));
            let total = summary.session_total().or(before.map(|(total, _)| total));
            sessions.insert(session.clone(), (total.unwrap_or_default(), cost.is_some()));
            if task_id == attempt.task_id || reused.contains(&task_id) {
                calls.denied.extend_from_slice(summary.denied());
            }
            if task_id != attempt.task_id {
                continue;
            }
            calls.count += 1;
            // A refused call reports zeros, which would show as a cost without a payer.
            let spent = cost.filter(|it| it.input_tokens > 0 || it.usd > Some(0.0));
            calls.cost = calls.cost.into_iter().chain(spent).reduce(Cost::plus);
            calls.has_empty_answer |= summary.has_empty_answer();
            has_price.extend(cost.filter(|it| it.output_tokens > 0).map(|it| it.usd.is_some()));
            match summary.missing_cost(cost) {
                Some(MissingCost::UntilNextReport) => drop(unreported.insert(session.clone())),
                Some(missing) => calls.missing_cost = Some(missing),
                None if cost.is_some() => drop(unreported.remove(&session)),
                None => {}
            }
            if number == attempt.attempt {
                calls.add_account(agent, session, &summary);
            }
        }
        // The dollars of a flow with Claude Code and Codex are only a part of its cost.
        if has_price.len() > 1 {
            calls.missing_cost = Some(MissingCost::ForGood);
        } else if !unreported.is_empty() {
            calls.missing_cost.get_or_insert(MissingCost::UntilNextReport);
        }
        calls
    }

    fn add_account(&mut self, agent: &Agent, session: String, summary: &Summary) {
        self.has_answered |= summary.has_answered();
        if agent.name == "codex" {
            self.codex_session = Some(session).filter(|id| !id.is_empty());
            return;
        }
        let (old, new) = (self.claude_account, summary.account);
        self.claude_account = AccountState {
            weekly_usage: new.weekly_usage.or(old.weekly_usage),
            // The steps of a flow may use different models.
            model_usage: None,
            payer: new.payer.max(old.payer),
            exhausted_until: new.exhausted_until.or(old.exhausted_until),
        };
    }
}

/// Reads lines `TASK ATTEMPT CALL AGENT EVENT`, and returns the calls in the order of their starts.
fn parse(log: impl BufRead) -> Vec<Call> {
    let (mut calls, mut indexes) = (Vec::<Call>::new(), HashMap::new());
    let mut add = |line: &str| {
        let [task_id, attempt, call, agent, event] = line.splitn(5, ' ').collect::<Vec<_>>()[..]
        else {
            return None;
        };
        let (attempt, agent) = (attempt.parse().ok()?, Agent::named(agent)?);
        let index = *indexes.entry(format!("{task_id} {attempt} {call}")).or_insert(calls.len());
        if index == calls.len() {
            let (task_id, summary) = (task_id.to_owned(), Summary::new(Some(agent)));
            calls.push(Call { task_id, attempt, agent, summary });
        }
        calls.get_mut(index).map(|call| call.summary.line(event))
    };
    for line in log.split(b'\n').map_while(Result::ok) {
        add(&String::from_utf8_lossy(&line));
    }
    calls
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Each call is `TASK SESSION END`, where the end is `killed`, `failed` without a cost, or the session's total in
    /// dollars. That may be followed by `/` and the call's own share, and by `!` for a failure.
    fn read(calls: &str) -> (Option<f64>, Option<MissingCost>) {
        let models = |usd: &str| {
            let usd: f64 = usd.parse().unwrap();
            let tokens = (usd * 100.0) as i64;
            json!({"m": {"inputTokens": tokens, "outputTokens": tokens, "costUSD": usd}})
        };
        let mut log = String::from("new 1 0 claude {\"type\": \"resu\n");
        for (number, call) in calls.split(", ").enumerate() {
            let [task, session, end] = call.split(' ').collect::<Vec<_>>()[..] else { panic!() };
            let mut result = json!({"type": "result", "session_id": session, "result": "done"});
            result["is_error"] = json!(end == "failed" || end.ends_with('!'));
            let mut amounts = end.trim_end_matches('!').split('/');
            if let Some(total) = amounts.next().filter(|it| it.parse::<f64>().is_ok()) {
                result["total_cost_usd"] = json!(total.parse::<f64>().unwrap());
                result["modelUsage"] = models(total);
                result["model_usage_since_last_result"] = amounts.next().map(models).into();
            }
            let events = [
                json!({"type": "system", "subtype": "init", "session_id": session}),
                json!({"type": "assistant", "message": {"content": [{"text": "working"}]}}),
                result,
            ];
            for event in &events[..if end == "killed" { 2 } else { 3 }] {
                log += &format!("{task} 1 {} claude {event}\n", number + 1);
            }
        }
        let calls =
            Calls::read(log.as_bytes(), &Attempt { task_id: "new".into(), attempt: 1 }, &[]);
        (calls.cost.and_then(|cost| cost.usd), calls.missing_cost)
    }

    #[test]
    fn each_dollar_that_an_agent_reports_is_counted_once() {
        let (for_good, for_now) = (Some(MissingCost::ForGood), Some(MissingCost::UntilNextReport));
        for (calls, usd, missing) in [
            ("new a 0.5, new b 1.5!", Some(2.0), None),
            ("new a 0.5!, new a 2", Some(2.0), None),
            ("new a 0.5/0.5!, new a 2/1.5", Some(2.0), None),
            ("old a 0.5!, old b 9, new a 2", Some(1.5), None),
            ("old a 0.5/0.5, new a 9/1", Some(1.0), None),
            ("old a killed, new a 2/1", Some(2.0), None),
            ("new a 0.5, new b killed", Some(0.5), for_good),
            ("new a 0.5, new b failed", Some(0.5), for_now),
            ("new a failed, new a 2/1", Some(2.0), None),
            ("old a 1", None, None),
        ] {
            assert_eq!(read(calls), (usd, missing), "{calls}");
        }
    }
}
