//! The limit of one model of an account, such as `model:opus@claude`.
//!
//! A subscription has weekly quotas that only one model counts toward. Such a quota gets a limit of its own, so that the account's
//! other tasks keep running. No submit names that limit. A worker adds it to a task when the provider refuses the task's model, or
//! when the task is about to start while the limit is closed. Edits and retries drop it again.

const PREFIX: &str = "model:";
/// Stands for the model of a script or a flow, which may use any.
pub(crate) const UNKNOWN: &str = "unknown";
const MAX_MODEL_CHARS: usize = 40;

/// The name of the limit for this model, as a task names it.
pub(crate) fn name(account: &str, model: &str) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() || "._-".contains(c) { c } else { '-' };
    let model: String = model.chars().map(plain).take(MAX_MODEL_CHARS).collect();
    format!("{PREFIX}{}@{account}", model.trim_end_matches('-').to_ascii_lowercase())
}

/// The limit of the account, if this is the limit of one of its models.
pub(crate) fn account_of(limit: &str) -> Option<&str> {
    Some(limit.strip_prefix(PREFIX)?.split_once('@')?.1)
}

pub(crate) fn is_model_limit(limit: &str) -> bool {
    account_of(limit).is_some()
}

/// Whether this is the limit of a model that its tasks have asked for, so that an edit can give them another.
pub(crate) fn is_of_known_model(limit: &str) -> bool {
    account_of(limit).is_some_and(|account| limit != name(account, UNKNOWN))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_model_gives_a_name_that_leads_back_to_its_account() {
        for (account, model, expected) in [
            ("claude", "Opus", "model:opus@claude"),
            ("claude", "opus[1m]", "model:opus-1m@claude"),
            ("me@work", "claude-opus-4@2025\"", "model:claude-opus-4-2025@me@work"),
        ] {
            assert_eq!(name(account, model), expected);
            assert_eq!(account_of(expected), Some(account));
        }
        assert!(!is_model_limit("model:opus"));
    }
}
