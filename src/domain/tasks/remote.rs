//! How a task's code reaches a host without its submitter's checkout: the repository's remote, and git bundles.

use serde::{Deserialize, Serialize};

use crate::domain::text::secret::masked;

/// The largest bundle. A worker's other queries wait while it transfers one.
pub(crate) const MAX_BUNDLE_BYTES: usize = 32 << 20;
const SCHEMES: [&str; 6] = ["https", "http", "ssh", "git+ssh", "git", "file"];

/// The repository that a task was submitted from.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Source {
    /// The URL of its remote, without credentials.
    pub url: String,
    /// The root of the checkout, the task's directory in it, and the branch. A schedule's task has no other record of them.
    pub checkout: String,
    pub subdirectory: String,
    pub branch: String,
    pub identity: Identity,
    /// The submitter's name and email address in git.
    pub author: Option<(String, String)>,
    /// The project's setup command, for a task that borrows its dependencies wherever it has the checkout.
    pub setup: Option<Vec<String>>,
    /// For a reply, what the submitter has done to the imported branch.
    pub continuation: Option<Continuation>,
}

/// Where a session continues after its submitter has added to its branch or merged it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Continuation {
    /// The last commit of the session that the submitter had.
    pub after: String,
    pub base: String,
    pub head: String,
}

/// Tells a repository from other clones at its path. It is the same on all hosts that mount the repository.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Identity {
    pub inode: u64,
    /// When its configuration was last written. Two disks often have the same inode numbers.
    pub configured_at: String,
}

/// A git bundle that provides one commit.
#[derive(Clone)]
pub(crate) struct Bundle {
    pub commit: String,
    /// The commit that a result builds on. Other bundles build on the remote.
    pub base: Option<String>,
    pub data: Vec<u8>,
}

impl std::fmt::Debug for Bundle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Bundle({}, {} bytes)", self.commit, self.data.len())
    }
}

/// A URL in one of git's forms: `SCHEME://[USER@]HOST/PATH`, `[USER@]HOST:PATH` or `/PATH`.
struct Url<'a> {
    scheme: Option<&'a str>,
    user: Option<&'a str>,
    authority: &'a str,
    path: &'a str,
}

impl<'a> Url<'a> {
    fn parse(text: &'a str) -> Option<Url<'a>> {
        let (scheme, authority, path) = match text.split_once("://") {
            Some((scheme, rest)) => {
                let rest = rest.split(['?', '#']).next().filter(|_| SCHEMES.contains(&scheme))?;
                let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
                (Some(scheme), authority, path)
            }
            None if text.starts_with('/') => (None, "", text),
            None => {
                let (authority, path) = text.split_once(':')?;
                let is_host = !authority.is_empty() && !authority.contains('/');
                (is_host && !path.starts_with(':')).then_some((None, authority, path))?
            }
        };
        let (user, authority) =
            authority.rsplit_once('@').map_or((None, authority), |(user, host)| (Some(user), host));
        let url = Url { scheme, user, authority, path };
        // An unescaped password could otherwise pass for a port or a path.
        let port = authority[url.host().len()..].trim_start_matches(':');
        let is_valid = port.chars().all(|c| c.is_ascii_digit())
            && (authority.is_empty() || !path.contains('@'))
            && (!authority.is_empty() || scheme.is_none_or(|scheme| scheme == "file"))
            && !text.starts_with('-')
            && !authority.starts_with('-')
            && !text.contains(char::is_control);
        is_valid.then_some(url)
    }

    fn host(&self) -> &'a str {
        let end = self.authority.find(']').map(|end| end + 1).or_else(|| self.authority.find(':'));
        &self.authority[..end.unwrap_or(self.authority.len())]
    }

    /// The host and the path. They are the same over SSH and over HTTP, unlike the port and the user.
    fn location(&self) -> String {
        format!("{}/{}", self.host().to_ascii_lowercase(), self.path.trim_start_matches('/'))
    }

    fn without_credentials(&self) -> String {
        let Url { scheme, user, authority, path } = *self;
        // Over HTTP the user is often a token.
        let user = user.filter(|_| scheme.is_none_or(|scheme| scheme.ends_with("ssh")));
        let user = user.and_then(|user| user.split(':').next());
        let user = user.map(|user| format!("{user}@")).unwrap_or_default();
        match scheme {
            Some(scheme) => format!("{scheme}://{user}{authority}{path}"),
            None if authority.is_empty() => path.into(),
            None => format!("{user}{authority}:{path}"),
        }
    }
}

/// Returns `None` if this is no URL of a repository.
pub(crate) fn without_credentials(url: &str) -> Option<String> {
    Some(Url::parse(url)?.without_credentials())
}

/// The destination that git passes to ssh for this URL: `[USER@]HOST`. Returns `None` for other protocols.
pub(crate) fn ssh_destination(url: &str) -> Option<String> {
    let url = Url::parse(url).filter(|url| !url.authority.is_empty())?;
    let user = url.user.map(|user| format!("{user}@")).unwrap_or_default();
    let is_ssh = url.scheme.is_none_or(|scheme| scheme.ends_with("ssh")) && !user.starts_with('-');
    is_ssh.then(|| format!("{user}{}", url.host()))
}

/// The same URL on another host.
pub(crate) fn with_host(url: &str, host: &str) -> Option<String> {
    let url = Url::parse(url)?;
    let host = if host.contains(':') { format!("[{host}]") } else { host.into() };
    let authority = &format!("{host}{}", &url.authority[url.host().len()..]);
    Some(Url { authority, ..url }.without_credentials())
}

/// The same text for all URLs of one repository.
pub(crate) fn repository_key(url: &str) -> Option<String> {
    let location = Url::parse(url)?.location();
    let location = location.trim_end_matches('/');
    Some(location.strip_suffix(".git").unwrap_or(location).trim_end_matches('/').into())
}

/// The git repositories that a worker may clone. By default there are none.
///
/// ```
/// use leasehold::types::Repositories;
/// let allowed = Repositories::parse(["https://git.example/team/"])?;
/// assert!(allowed.allows("git@git.example:team/shop.git"));
/// assert!(!allowed.allows("https://git.example/other/shop.git"));
/// # Ok::<_, String>(())
/// ```
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Repositories(Vec<String>);

impl Repositories {
    /// Each entry is the URL of a repository, or ends with `/` and allows all repositories below it.
    ///
    /// # Errors
    /// The first entry that is neither.
    pub fn parse<'a>(entries: impl IntoIterator<Item = &'a str>) -> Result<Repositories, String> {
        let entries = entries.into_iter().map(str::trim).filter(|entry| !entry.is_empty());
        let checked = |entry: &str| {
            let rule = match Url::parse(entry) {
                _ if entry.contains('*') => "end it with / to allow all repositories below it",
                Some(url) if !url.authority.is_empty() && entry.contains(char::is_whitespace) => {
                    "separate several URLs with commas"
                }
                Some(url) if url.path.is_empty() && url.scheme.is_some() => {
                    "end it with / to allow all repositories of the host"
                }
                Some(_) if !entry.contains(['?', '#']) => return Ok(entry.to_owned()),
                _ => "give one such as https://git.example/team/ or git@git.example:team/shop.git",
            };
            let shown = without_credentials(entry).unwrap_or_else(|| masked(entry));
            Err(format!("{shown:?} is not the URL of a repository: {rule}"))
        };
        entries.map(checked).collect::<Result<_, _>>().map(Repositories)
    }

    /// Whether the repository at this URL is allowed. The scheme, the user and the port need not match.
    pub fn allows(&self, url: &str) -> bool {
        self.fetch_url(url).is_some()
    }

    /// The worker's own URL for the repository. It is built from the entry, so a task cannot choose a protocol, a port or a user.
    pub(crate) fn fetch_url(&self, url: &str) -> Option<String> {
        let (location, key) = (Url::parse(url)?.location(), repository_key(url));
        let is_plain = |part: &str| {
            !["", ".", ".."].contains(&part)
                && !part.starts_with('-')
                && !part.replace("%20", " ").contains(['%', '\\', '?', '#', ':'])
        };
        self.0.iter().find_map(|entry| {
            if repository_key(entry) == key {
                return Some(entry.clone());
            }
            let prefix = Url::parse(entry)?.location();
            let rest = location.strip_prefix(&prefix).filter(|_| prefix.ends_with('/'))?;
            rest.trim_end_matches('/').split('/').all(is_plain).then(|| format!("{entry}{rest}"))
        })
    }

    /// The entries without their credentials.
    pub fn urls(&self) -> Vec<String> {
        self.0.iter().filter_map(|entry| without_credentials(entry)).collect()
    }
}

impl std::fmt::Debug for Repositories {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.urls()).finish()
    }
}

#[cfg(test)]
mod tests;
