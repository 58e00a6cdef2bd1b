//! The address of a store: `sqlite:PATH` or `postgres://...`.

#[cfg(feature = "postgres")]
pub(super) mod libpq;

use std::fmt;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use super::error::StoreError;
use super::error::advice::{HAS_TLS, get_tls};

/// The error for a PostgreSQL URL in a build without the feature `postgres`.
pub(super) const NO_POSTGRES: &str =
    "needs PostgreSQL, which this build does not support (it lacks the feature `postgres`)";

/// The address of a store. Its `Display` never shows a password.
///
/// ```
/// use leasehold::types::StoreUrl;
/// let url = StoreUrl::parse("postgres://app:secret@db.example/queue").unwrap();
/// assert_eq!(url.to_string(), "postgres://app@db.example/queue");
/// ```
#[derive(Clone, PartialEq, Eq)]
pub enum StoreUrl {
    /// A file on this machine.
    Sqlite(PathBuf),
    /// The whole URL of a PostgreSQL database, as libpq reads it.
    Postgres(String),
}

impl StoreUrl {
    /// Parses an address.
    ///
    /// # Errors
    /// [`StoreError::Url`] if the address cannot be used.
    pub fn parse(text: &str) -> Result<StoreUrl, StoreError> {
        let refused = |problem| StoreError::Url { given: redacted(text), problem };
        if text.contains('\0') {
            return Err(refused("contains the character U+0000"));
        }
        if text.starts_with("postgres://") || text.starts_with("postgresql://") {
            return match cfg!(feature = "postgres") {
                true => Ok(StoreUrl::Postgres(text.into())),
                false => Err(refused(NO_POSTGRES)),
            };
        }
        match text.strip_prefix("sqlite:") {
            Some("") => Err(refused("names no file")),
            Some(":memory:") => Err(refused("would keep the tasks only in memory")),
            Some(path) => Ok(StoreUrl::Sqlite(path.into())),
            None if !HAS_TLS && asks_for_tls(text) => {
                Err(refused(concat!("has an unknown format, and asks for TLS (", get_tls!(), ")")))
            }
            None => Err(refused("has an unknown format")),
        }
    }
}

/// Whether a text in libpq's `key=value` form has a setting that needs TLS.
fn asks_for_tls(text: &str) -> bool {
    let text = text.replace([' ', '\''], "");
    ["sslmode=require", "sslmode=verify-", "sslrootcert=system", "channel_binding=require"]
        .iter()
        .any(|setting| text.contains(setting))
}

impl fmt::Display for StoreUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StoreUrl::Sqlite(path) => write!(f, "sqlite:{}", path.display()),
            StoreUrl::Postgres(url) => f.write_str(&redacted(url)),
        }
    }
}

impl fmt::Debug for StoreUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "StoreUrl({self})")
    }
}

/// Removes the password, and the parameters, which may contain a password too.
///
/// To libpq, the user and the password end at the first `@`, unless a `/` comes before it. An unescaped character in
/// the password can move this place. In doubt, only the user is shown.
fn redacted(url: &str) -> String {
    // libpq's `password=...` form.
    if url.split(':').next().is_some_and(|start| start.contains('=')) {
        return "…".into();
    }
    let Some((scheme, rest)) = url.split_once("://") else {
        // This may be a URL without its scheme.
        return match url.contains(['@', '=']) {
            true => format!("{}…", &url[..url.find(':').unwrap_or(0)]),
            false => url.to_owned(),
        };
    };
    let authority = rest.split('/').next().unwrap_or_default();
    let user = rest.split([':', '/', '?', '@']).next().unwrap_or_default();
    let without_parameters = |text: &str| text.split('?').next().unwrap_or_default().to_owned();
    match authority.rsplit_once('@') {
        Some((credentials, _)) => {
            let place = without_parameters(&rest[credentials.len() + 1..]);
            let shown = if place.contains('@') { "…" } else { &place };
            format!("{scheme}://{user}@{shown}")
        }
        None if is_host_list(authority) => format!("{scheme}://{}", without_parameters(rest)),
        None => format!("{scheme}://{user}…"),
    }
}

/// Whether the URL may contain a password or another secret, also one with unescaped characters.
#[cfg(feature = "postgres")]
pub(crate) fn may_have_secret(url: &str) -> bool {
    let (start, parameters) = url.split_once('?').unwrap_or((url, ""));
    redacted(url) != start
        || ["@", "password", "secret", "scram"].iter().any(|part| parameters.contains(part))
}

/// Whether the text is a list of hosts and ports. Otherwise it may be a user and a password without an `@`.
fn is_host_list(authority: &str) -> bool {
    let hosts = authority.split('?').next().unwrap_or_default();
    hosts.split(',').all(|host| match host.rsplit_once(':') {
        Some((_, port)) => port.ends_with(']') || port.bytes().all(|byte| byte.is_ascii_digit()),
        None => true,
    })
}

impl StoreUrl {
    /// The same server, also if it is read-only. Nothing for a list of hosts, which must lead to the primary.
    pub(crate) fn even_if_read_only(&self) -> Option<StoreUrl> {
        match self {
            #[cfg(feature = "postgres")]
            StoreUrl::Postgres(url) => libpq::with_any_target(url).map(StoreUrl::Postgres),
            _ => None,
        }
    }
}

/// The URI with which SQLite opens any `path`. `mode` is `ro`, `rw` or `rwc`.
///
/// Without the prefix, SQLite would read the `a` in `//a/b` as a host name.
pub(crate) fn sqlite_uri(path: &Path, mode: &str) -> String {
    let mut uri = String::from(if path.is_absolute() { "file://" } else { "file:./" });
    for &byte in path.as_os_str().as_bytes() {
        match byte {
            b'A'..=b'Z' | b'a'..=b'z' | b'0'..=b'9' | b'/' | b'.' | b'-' | b'_' => {
                uri.push(char::from(byte));
            }
            _ => uri.push_str(&format!("%{byte:02X}")),
        }
    }
    uri + "?mode=" + mode
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_and_parameters_are_never_shown() {
        for (url, shown) in [
            ("postgres://u:p@h:5432/d?password=x", "postgres://u@h:5432/d"),
            ("postgresql://h/d", "postgresql://h/d"),
            ("postgres://u:p@ss@h/d", "postgres://u@h/d"),
            ("postgres://u:p?s@h/d", "postgres://u@h/d"),
            ("postgres://u:p/s@h/d", "postgres://u…"),
            ("postgres://u:p/s?t@h/d", "postgres://u…"),
            ("postgres://u:p@s/t@h/d", "postgres://u@…"),
            ("postgres://u:secret", "postgres://u…"),
            ("postgres://h/d?password=x@y", "postgres://h/d"),
            ("postgres://h1:1,h2:2/d?user=x", "postgres://h1:1,h2:2/d"),
            ("postgres://primary,standby/d", "postgres://primary,standby/d"),
            ("postgres://u:p@a:1,[::1]:2,c/d?password=x", "postgres://u@a:1,[::1]:2,c/d"),
            ("postgres://u:p@[::1]:5432/d", "postgres://u@[::1]:5432/d"),
            ("postgres:///d?host=/run", "postgres:///d"),
            ("postgres://[::1]/d", "postgres://[::1]/d"),
            ("u:p@h/d", "u…"),
            ("host=h password=p", "…"),
            ("password=p host=::1", "…"),
            ("password=p://q", "…"),
            ("queue.db", "queue.db"),
        ] {
            assert_eq!(redacted(url), shown);
        }
    }

    #[test]
    fn special_characters_in_a_path_are_escaped() {
        let path = Path::new("/tmp/a b?c#d%é");
        assert_eq!(sqlite_uri(path, "rw"), "file:///tmp/a%20b%3Fc%23d%25%C3%A9?mode=rw");
        assert_eq!(sqlite_uri(Path::new("//tmp/a"), "ro"), "file:////tmp/a?mode=ro");
        assert_eq!(sqlite_uri(Path::new(":memory:"), "ro"), "file:./%3Amemory%3A?mode=ro");
    }

    #[test]
    fn unusable_addresses_are_refused() {
        for text in ["", "queue.db", "sqlite:", "sqlite::memory:", "mysql://x", "sqlite:a\0b"] {
            assert!(StoreUrl::parse(text).is_err(), "{text:?}");
        }
    }
}
