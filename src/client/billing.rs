//! Warns before a key wins over a login.

use super::{NewTask, Queue};
use crate::agents::Agent;
use crate::domain::limit::of_token;
use crate::domain::quota::refusing_bills;
use crate::domain::settings::TaskSettings;
use crate::environment::Variables;
use crate::launch::agent::bill;

/// Warns if a task of this agent would be billed although the user has a login, or has asked for a subscription with a reserve.
/// `inherited` are the variables that it gets from its worker.
pub async fn billing_warning(
    queue: &Queue,
    agent: &Agent,
    task: &NewTask,
    inherited: Variables,
) -> Option<String> {
    let bill = bill(agent, &task.settings, inherited);
    let billed = bill.in_words()?;
    let quotas = queue.quotas().await.unwrap_or_default();
    let limits = task.app.required_capabilities.iter().filter_map(|token| of_token(token));
    let limit = refusing_bills(&quotas, limits);
    let instead = if bill.has_login { " instead of using your login" } else { "" };
    let login = match bill.options_for_login() {
        Some(options) if bill.has_login => format!("give `{options}` when you queue or edit it"),
        Some(options) => format!("log in, and give `{options}` when you queue or edit it"),
        None if bill.is_fixed() => "cancel it, and queue it again without that setting".into(),
        None => "remove that setting".into(),
    };
    match limit {
        Some(limit) => Some(format!(
            "the task will wait: it would be {billed}{instead}, and the limit {limit} has only a reserve. To use a subscription, {login}. To allow the bill, run {}",
            agent.allowing_bills(limit)
        )),
        None => bill
            .has_login
            .then(|| format!("the task will be {billed}{instead}. To use the login, {login}")),
    }
}

/// How to log in, unless the agent has a login or a key with these variables.
pub fn missing_login(agent: &Agent, variables: &Variables) -> Option<&'static str> {
    agent
        .bill(variables, &TaskSettings::default(), &|_| None)
        .lacks_credentials()
        .then_some(agent.login)
}

/// If these variables or the agent's settings override its login, returns the problem and its fix.
pub fn overridden_login(agent: &Agent, variables: &Variables) -> Option<(String, String)> {
    let bill = Some(agent.bill(variables, &TaskSettings::default(), &|_| None))
        .filter(|bill| bill.has_login)?;
    let what = format!("{} is {} instead of using your login", agent.title, bill.in_words()?);
    let advice = match bill.options_for_login() {
        Some(options) => format!("to use the login, queue its tasks with `{options}`"),
        None => "to use the login, remove that setting".into(),
    };
    Some((what, advice))
}
