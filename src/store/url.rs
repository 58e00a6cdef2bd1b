//! The address of a store: `sqlite:PATH` or `postgres://...`.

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
/// use leasehold::store::StoreUrl;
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

/// Default timeouts for libpq. Only `tcp_user_timeout` is in milliseconds, the others are in seconds.
///
/// Without them, a worker would wait about 15 minutes for a server that was switched off, and would lose its leases.
#[cfg(feature = "postgres")]
const TIMEOUTS: &str = "connect_timeout=10&keepalives_idle=10&keepalives_interval=5\
                        &keepalives_count=3&tcp_user_timeout=25000";

/// Overrides `PGCLIENTENCODING` from the login on. Diesel only sets the encoding afterwards, and the login fails if the server
/// cannot convert to the user's choice.
#[cfg(feature = "postgres")]
const ENCODING: &str = "client_encoding=UTF8";

impl StoreUrl {
    /// The same server, also if it is read-only. Nothing for a list of hosts, which must lead to the primary.
    pub(crate) fn even_if_read_only(&self) -> Option<StoreUrl> {
        match self {
            #[cfg(feature = "postgres")]
            StoreUrl::Postgres(url) if !url.contains(',') && chosen_target(url).is_none() => {
                let separator = if parameters(url).is_some() { '&' } else { '?' };
                Some(StoreUrl::Postgres(format!("{url}{separator}{TARGET}=any")))
            }
            _ => None,
        }
    }
}

/// The libpq parameter that selects a server from a list of hosts.
#[cfg(feature = "postgres")]
const TARGET: &str = "target_session_attrs";

/// The [`TARGET`] of a server that accepts writes.
#[cfg(feature = "postgres")]
pub(crate) const READ_WRITE: &str = "read-write";

/// Adds the [`TIMEOUTS`], the [`ENCODING`] and `more` before the parameters of the URL. To libpq, the last value of a parameter counts.
#[cfg(feature = "postgres")]
pub(crate) fn with_defaults(url: &str, more: &str) -> String {
    let more = format!("{more}{}", default_user(url).unwrap_or_default());
    let whole = match parameters(url) {
        Some(given) => {
            format!("{}{TIMEOUTS}&{ENCODING}{more}&{given}", &url[..url.len() - given.len()])
        }
        None => format!("{url}?{TIMEOUTS}&{ENCODING}{more}"),
    };
    match system_roots(url) {
        Some(roots) => format!("{}{roots}", whole.trim_end_matches('&')),
        None => whole,
    }
}

/// The parameter with this user's name, if nothing names a user and libpq would fail to find it, as with LDAP in a static program.
#[cfg(feature = "postgres")]
fn default_user(url: &str) -> Option<String> {
    let authority = url.split_once("://")?.1.split('/').next()?;
    let is_named = authority.contains('@') && !authority.starts_with([':', '@'])
        || chosen(url, "user", "PGUSER").or_else(|| chosen(url, "service", "PGSERVICE")).is_some();
    let name = (!is_named).then(crate::process::os::users::name_unknown_to_libpq)??;
    Some(format!("&user={}", encoded(name.as_bytes())))
}

/// The parameters that replace `sslrootcert=system`. The built-in OpenSSL does not know where this distribution keeps its roots.
#[cfg(feature = "postgres")]
fn system_roots(url: &str) -> Option<String> {
    let is_asked = cfg!(feature = "postgres-tls")
        && chosen(url, "sslrootcert", "PGSSLROOTCERT")? == "system"
        // libpq refuses any other mode with these roots.
        && chosen(url, "sslmode", "PGSSLMODE").is_none_or(|mode| mode == "verify-full");
    let has_own = || {
        ["SSL_CERT_FILE", "SSL_CERT_DIR"].iter().any(|name| std::env::var_os(name).is_some())
            || ["cert.pem", "certs"]
                .iter()
                .any(|name| Path::new("/usr/local/ssl").join(name).exists())
    };
    let file = (is_asked && !has_own()).then(openssl_probe::probe)?.cert_file?;
    Some(format!("&sslmode=verify-full&sslrootcert={}", encoded(file.as_os_str().as_bytes())))
}

#[cfg(feature = "postgres")]
fn encoded(value: &[u8]) -> impl std::fmt::Display {
    percent_encoding::percent_encode(value, percent_encoding::NON_ALPHANUMERIC)
}

/// The parameter for [`with_defaults`] that selects a server. Empty if the user has chosen, since a parameter would override
/// their environment variable.
#[cfg(feature = "postgres")]
pub(crate) fn default_target(url: &str, target: &str) -> String {
    chosen_target(url).map_or_else(|| format!("&{TARGET}={target}"), |_| String::new())
}

/// The [`TARGET`] that the user has set, in the URL or in libpq's environment variable.
#[cfg(feature = "postgres")]
pub(crate) fn chosen_target(url: &str) -> Option<String> {
    chosen(url, TARGET, "PGTARGETSESSIONATTRS")
}

#[cfg(feature = "postgres")]
fn chosen(url: &str, parameter: &str, variable: &str) -> Option<String> {
    let mut pairs = parameters(url).unwrap_or_default().rsplit('&');
    let given = pairs.find_map(|pair| pair.strip_prefix(parameter)?.strip_prefix('='));
    given.map(str::to_owned).or_else(|| std::env::var(variable).ok())
}

/// The text after the question mark.
#[cfg(feature = "postgres")]
fn parameters(url: &str) -> Option<&str> {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let authority = rest.split('/').next().unwrap_or_default();
    // A password may contain a question mark.
    let place = authority.rsplit_once('@').map_or(rest, |(before, _)| &rest[before.len() + 1..]);
    place.split_once('?').map(|(_, given)| given)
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
    #[cfg(feature = "postgres")]
    fn timeouts_come_before_the_parameters_of_the_address() {
        let parameters = "options=-ctcp_user_timeout%3D1&connect_timeout=2";
        for url in ["postgres://h/d", "postgres:///d", "postgres://u:p?s@a:1,b/d"] {
            assert_eq!(with_defaults(url, ""), format!("{url}?{TIMEOUTS}&{ENCODING}"));
            let given = format!("{url}?{parameters}");
            assert_eq!(
                with_defaults(&given, "&a=b"),
                format!("{url}?{TIMEOUTS}&{ENCODING}&a=b&{parameters}")
            );
        }
    }

    #[test]
    #[cfg(feature = "postgres")]
    fn the_default_target_yields_to_that_of_the_user() {
        let default = |url| default_target(url, READ_WRITE);
        assert_eq!(default("postgres://a,b/d?user=u"), "&target_session_attrs=read-write");
        assert_ne!(default("postgres://u:?target_session_attrs=any@a,b/d"), "");
        let url = "postgres://a,b/d?target_session_attrs=primary&user=u&target_session_attrs=any";
        assert_eq!(default(url), "");
        assert_eq!(chosen_target(url).as_deref(), Some("any"));
    }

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
