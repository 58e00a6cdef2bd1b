//! The account state that an attempt reports, and the provider errors that would fail every task of the account.
//!
//! All agents share the patterns, since a gateway can put any provider behind any agent.

use std::sync::LazyLock;

use regex_lite::Regex;

use super::event::Cause;
use super::regex;
use super::reset::is_usage_limit;
use crate::domain::payer::Payer;
use crate::domain::quota::WeeklyUsage;

/// The account state that an attempt has reported.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(crate) struct AccountState {
    pub weekly_usage: Option<WeeklyUsage>,
    /// That of the attempt's model, if it has a weekly quota of its own.
    pub model_usage: Option<WeeklyUsage>,
    pub payer: Option<Payer>,
    /// When a quota that is used up resets, in Unix seconds.
    pub exhausted_until: Option<f64>,
}

const NO_CREDIT: &[&str] = &[
    "spend(ing)? (limit|cap)",
    "specified (workspace )?API usage limit",
    "out of (extra usage|usage|credits)",
    "requires usage credits",
    "credit balance (is too low|exhausted)",
    "insufficient (quota|credits)",
    "billing hard limit",
    "organization usage limit",
    r"usage limit is set to \$0",
];
const NO_ACCESS: &[&str] = &[
    "(organization|account|workspace|project|usage allocation) (has been |is |was )?(disabled|deactivated|suspended|archived|on hold|not active)",
    "(disabled|deactivated) (organization|workspace|for your org)",
    "organization has disabled",
    "(organization|account) does not have access to Claude",
    "(plan|subscription) has (ended|expired)",
    "seat type doesn.t include",
    "with your ChatGPT plan, upgrade",
    "access (was )?terminated",
    "billing (not active|disabled)",
    "consumer suspended",
    "country,? region,? (or )?territory",
];

/// Classifies an error message. Do not pass the model's own text, which may use the same words.
pub(super) fn problem(message: &str) -> Option<Cause> {
    static PATTERNS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
        // Error codes have the same words, with underscores.
        [NO_CREDIT, NO_ACCESS, &[r"\bresets |try again (at|in) |regain access on "]]
            .map(|phrases| regex(&format!("(?i){}", phrases.join("|").replace(' ', "[ _]"))))
    });
    let [no_credit, no_access, resets] = &*PATTERNS;
    let cause = [(no_credit, Cause::Credit), (no_access, Cause::Account)]
        .into_iter()
        .find_map(|(pattern, cause)| pattern.is_match(message).then_some(cause));
    match cause {
        // A subscription without extra usage works again when its own quota resets.
        Some(Cause::Credit) if resets.is_match(message) => Some(Cause::UsageLimit),
        _ => cause.or_else(|| is_usage_limit(message).then_some(Cause::UsageLimit)),
    }
}
