//! Who submitted a task: `USER@HOST`, or the name of a token.

use std::fmt;

/// Room for a user and a fully qualified host name, in characters.
const MAX_CHARS: usize = 300;

/// Whether a submitter can have this name.
pub fn is_submitter(name: &str) -> bool {
    let is_visible = |c: char| !c.is_whitespace() && !c.is_control();
    (1..=MAX_CHARS).contains(&name.chars().count()) && name.chars().all(is_visible) && name != "*"
}

/// The name of a user on a host. Some directory services allow spaces in the names of users.
pub fn user_on_host(user: &str, host: &str) -> String {
    let visible = |c: char| if c.is_whitespace() || c.is_control() { '_' } else { c };
    user.chars().chain(['@']).chain(host.chars()).map(visible).take(MAX_CHARS).collect()
}

/// A submitter without its host.
pub fn user_of(submitter: &str) -> &str {
    submitter.rsplit_once('@').map_or(submitter, |(user, _)| user)
}

/// Selects tasks by their submitter. [`Queue::mine`](crate::Queue::mine) returns the filter for one's own.
///
/// ```
/// use leasehold::types::SubmitterFilter;
///
/// assert!(SubmitterFilter::new("ada").matches(Some("ada@gpu1")));
/// assert!(!SubmitterFilter::new("ada@laptop").matches(Some("ada@gpu1")));
/// assert!(!SubmitterFilter::new("ada").matches(Some("adam@gpu1")));
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SubmitterFilter {
    /// Matches alone and with any `@HOST`.
    pub(crate) name: String,
    /// Matches only alone.
    pub(crate) alias: String,
    /// Whether tasks without a recorded submitter match.
    pub(crate) with_unknown: bool,
}

impl SubmitterFilter {
    /// Matches `USER@HOST`, the name of a token, or `USER` on any host.
    pub fn new(name: &str) -> SubmitterFilter {
        // PostgreSQL rejects NUL, and no submitter has a space.
        let name = name.replace('\0', " ");
        SubmitterFilter { alias: name.clone(), name, with_unknown: false }
    }

    /// One's own tasks. On a shared store, the same account on another host may be another person, such as `ubuntu`. A
    /// private store has only one user, whose host name may change.
    pub(crate) fn own(identity: &str, is_private: bool) -> SubmitterFilter {
        let user = user_of(identity);
        let name = if is_private { user } else { identity };
        SubmitterFilter { name: name.into(), alias: user.into(), with_unknown: is_private }
    }

    /// The same user on any host.
    pub(crate) fn on_any_host(identity: &str) -> SubmitterFilter {
        SubmitterFilter::new(user_of(identity))
    }

    /// Whether a task with this submitter matches. `None` means that none was recorded.
    pub fn matches(&self, submitter: Option<&str>) -> bool {
        submitter.map_or(self.with_unknown, |submitter| {
            let rest = submitter.strip_prefix(&self.name);
            submitter == self.alias
                || rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('@'))
        })
    }

    /// The submitter or the user that it matches.
    pub fn name(&self) -> &str {
        &self.name
    }
}

impl fmt::Display for SubmitterFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SUBMITTERS: [Option<&str>; 6] =
        [Some("ada@a"), Some("ada@ab"), Some("ada"), Some("adam@a"), Some("Ada@a"), None];

    fn matching(filter: &SubmitterFilter) -> Vec<&'static str> {
        let matching = SUBMITTERS.into_iter().filter(|submitter| filter.matches(*submitter));
        matching.map(|submitter| submitter.unwrap_or("unknown")).collect()
    }

    #[test]
    fn own_tasks_depend_on_whether_the_store_is_shared() {
        assert_eq!(matching(&SubmitterFilter::own("ada@a", false)), ["ada@a", "ada"]);
        assert_eq!(matching(&SubmitterFilter::own("ada", false)), ["ada@a", "ada@ab", "ada"]);
        let private = SubmitterFilter::own("ada@a", true);
        assert_eq!(matching(&private), ["ada@a", "ada@ab", "ada", "unknown"]);
    }

    #[test]
    fn any_user_and_host_give_a_valid_submitter() {
        assert_eq!(user_on_host("CORP\\ada l", "h\n"), "CORP\\ada_l@h_");
        assert!(is_submitter(&user_on_host(&"é".repeat(400), "")));
        assert!(!["", "a b", "a\0", "*"].into_iter().any(is_submitter));
    }
}
