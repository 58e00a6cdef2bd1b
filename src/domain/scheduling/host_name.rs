//! The names by which users refer to hosts, and the capabilities that stand for them.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use crate::domain::text::notation::excerpt;

/// Workers advertise this prefix with each name of their host. The condition of a claim searches for this text.
const PREFIX: &str = "leasehold:on:";
/// The limit of DNS.
const MAX_CHARS: usize = 253;

/// The name of a host, in lower case. A name without a domain matches that host in any domain.
///
/// ```
/// use leasehold::types::HostName;
///
/// let name: HostName = "GPU1".parse()?;
/// assert!(name.matches("gpu1") && name.matches("gpu1.example.org"));
/// assert!(!name.matches("gpu10"));
/// # Ok::<_, leasehold::types::InvalidHostName>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct HostName(String);

/// Text that is not the name of one host.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{:?} is not a host name: {rule}", excerpt(given))]
#[non_exhaustive]
pub struct InvalidHostName {
    /// The text.
    pub given: String,
    /// What to give instead.
    pub rule: &'static str,
}

impl FromStr for HostName {
    type Err = InvalidHostName;

    fn from_str(text: &str) -> Result<HostName, InvalidHostName> {
        let is_label = |label: &str| {
            label.starts_with(|c: char| c.is_ascii_alphanumeric())
                && label.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
        };
        let name = text.trim();
        let rule = if name.contains('{') {
            "a host has no placeholders; queue one batch for each host"
        } else if name.contains([',', ' ']) {
            "give one host; to route tasks to several, start their workers with --advertise"
        } else if name.len() > MAX_CHARS || !name.split('.').all(is_label) {
            "give a name that `leasehold workers` lists, such as gpu1"
        } else {
            return Ok(HostName(name.to_ascii_lowercase()));
        };
        Err(InvalidHostName { given: text.to_owned(), rule })
    }
}

impl HostName {
    /// The name.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether this name refers to a host that reports this name.
    pub fn matches(&self, host: &str) -> bool {
        HostName::all_of(host).any(|name| name == *self)
    }

    /// The names that refer to a host: its own, and that without the domain.
    pub(crate) fn all_of(host: &str) -> impl Iterator<Item = HostName> {
        let short = host.split_once('.').map(|(short, _)| short);
        [host].into_iter().chain(short).filter_map(|name| name.parse().ok())
    }

    pub(crate) fn token(&self) -> String {
        format!("{PREFIX}{self}")
    }

    pub(crate) fn of_token(token: &str) -> Option<HostName> {
        token.strip_prefix(PREFIX)?.parse().ok()
    }
}

impl fmt::Display for HostName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_matches_in_any_letter_case_and_without_the_domain() {
        let matches = |name: &str, host| name.parse::<HostName>().unwrap().matches(host);
        assert!(matches("gpu1", "GPU1.Example.org"));
        assert!(matches(" GPU1.example.org", "gpu1.example.org"));
        assert!(!matches("gpu1.example.org", "gpu1.example.com"));
        assert!(!matches("gpu", "gpu1") && !matches("example", "gpu1.example.org"));
    }

    #[test]
    fn only_one_plain_name_is_accepted() {
        let rule = |text: &str| text.parse::<HostName>().unwrap_err().rule;
        assert!(rule("a,b").starts_with("give one host") && rule("a b") == rule("a,b"));
        assert!(rule("{host}").contains("placeholders"));
        for text in ["", "gpu*", "ada@gpu1", "gpu1:22", "a..b", "-a", "a\0", &"a".repeat(254)] {
            assert!(rule(text).contains("such as gpu1"), "{text:?}");
        }
    }
}
