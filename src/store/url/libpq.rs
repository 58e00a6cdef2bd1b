//! The parameters that leasehold adds to a PostgreSQL URL before libpq gets it.

use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// Default timeouts for libpq. Only `tcp_user_timeout` is in milliseconds, the others are in seconds.
///
/// Without them, a worker would wait about 15 minutes for a server that was switched off, and would lose its leases.
const TIMEOUTS: &str = "connect_timeout=10&keepalives_idle=10&keepalives_interval=5\
                        &keepalives_count=3&tcp_user_timeout=25000";

/// Overrides `PGCLIENTENCODING` from the login on. Diesel only sets the encoding afterwards, and the login fails if the server
/// cannot convert to the user's choice.
const ENCODING: &str = "client_encoding=UTF8";

/// The built-in libpq looks for a server's socket in the first directory. Debian and Red Hat keep it in the second.
const LIBPQ_SOCKETS: &str = "/tmp";
const DISTRIBUTION_SOCKETS: &str = "/var/run/postgresql";

/// The libpq parameter that selects a server from a list of hosts.
const TARGET: &str = "target_session_attrs";

/// The [`TARGET`] of a server that accepts writes.
pub(crate) const READ_WRITE: &str = "read-write";

/// Adds the [`TIMEOUTS`], the [`ENCODING`] and `more` before the parameters of the URL. To libpq, the last value of a parameter counts.
pub(crate) fn with_defaults(url: &str, more: &str) -> String {
    let found = [default_user(url), default_host(url, LIBPQ_SOCKETS, DISTRIBUTION_SOCKETS)];
    let more = format!("{more}{}", found.into_iter().flatten().collect::<String>());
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
fn default_user(url: &str) -> Option<String> {
    let authority = url.split_once("://")?.1.split('/').next()?;
    let is_named = authority.contains('@') && !authority.starts_with([':', '@'])
        || chosen(url, "user", "PGUSER").or_else(|| chosen(url, "service", "PGSERVICE")).is_some();
    let name = (!is_named).then(crate::process::os::users::name_unknown_to_libpq)??;
    Some(format!("&user={}", encoded(name.as_bytes())))
}

/// The parameter with the `other` directory, if nothing names a host, that directory exists, and `usual` has no socket for the port.
fn default_host(url: &str, usual: &str, other: &str) -> Option<String> {
    let authority = url.split_once("://")?.1.split('/').next()?;
    let place = authority.rsplit('@').next()?.split('?').next()?;
    let (host, own_port) = place.split_once(':').unwrap_or((place, ""));
    let sources = [("host", "PGHOST"), ("hostaddr", "PGHOSTADDR"), ("service", "PGSERVICE")];
    if !host.is_empty()
        || sources.iter().any(|(name, variable)| chosen(url, name, variable).is_some())
    {
        return None;
    }
    let ports = [parameter(url, "port"), Some(own_port.into()), std::env::var("PGPORT").ok()];
    let port = ports.into_iter().flatten().find(|port| !port.is_empty()).unwrap_or("5432".into());
    let is_elsewhere = !Path::new(&format!("{usual}/.s.PGSQL.{port}")).exists();
    (is_elsewhere && Path::new(other).is_dir()).then(|| format!("&host={other}"))
}

/// The parameters that replace `sslrootcert=system`. The built-in OpenSSL does not know where this distribution keeps its roots.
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

fn encoded(value: &[u8]) -> impl std::fmt::Display {
    percent_encoding::percent_encode(value, percent_encoding::NON_ALPHANUMERIC)
}

/// The parameter for [`with_defaults`] that selects a server. Empty if the user has chosen, since a parameter would override
/// their environment variable.
pub(crate) fn default_target(url: &str, target: &str) -> String {
    chosen_target(url).map_or_else(|| format!("&{TARGET}={target}"), |_| String::new())
}

/// The URL with a [`TARGET`] that accepts a read-only server. Nothing for a list of hosts, or if the user has chosen.
pub(super) fn with_any_target(url: &str) -> Option<String> {
    let separator = if parameters(url).is_some() { '&' } else { '?' };
    (!url.contains(',') && chosen_target(url).is_none())
        .then(|| format!("{url}{separator}{TARGET}=any"))
}

/// The [`TARGET`] that the user has set, in the URL or in libpq's environment variable.
pub(crate) fn chosen_target(url: &str) -> Option<String> {
    chosen(url, TARGET, "PGTARGETSESSIONATTRS")
}

fn chosen(url: &str, name: &str, variable: &str) -> Option<String> {
    parameter(url, name).or_else(|| std::env::var(variable).ok())
}

fn parameter(url: &str, name: &str) -> Option<String> {
    let mut pairs = parameters(url).unwrap_or_default().rsplit('&');
    pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('=')).map(str::to_owned)
}

/// The text after the question mark.
fn parameters(url: &str) -> Option<&str> {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let authority = rest.split('/').next().unwrap_or_default();
    // A password may contain a question mark.
    let place = authority.rsplit_once('@').map_or(rest, |(before, _)| &rest[before.len() + 1..]);
    place.split_once('?').map(|(_, given)| given)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timeouts_come_before_the_parameters_of_the_address() {
        let parameters = "options=-ctcp_user_timeout%3D1&connect_timeout=2";
        for url in ["postgres://h/d", "postgres://%2Frun/d", "postgres://u:p?s@a:1,b/d"] {
            assert_eq!(with_defaults(url, ""), format!("{url}?{TIMEOUTS}&{ENCODING}"));
            let given = format!("{url}?{parameters}");
            assert_eq!(
                with_defaults(&given, "&a=b"),
                format!("{url}?{TIMEOUTS}&{ENCODING}&a=b&{parameters}")
            );
        }
    }

    #[test]
    fn a_url_without_a_host_finds_the_socket_of_the_distribution() {
        let directory = tempfile::tempdir().unwrap();
        let usual = directory.path().to_str().unwrap();
        std::fs::write(directory.path().join(".s.PGSQL.7"), "").unwrap();
        for url in ["postgres:///d?port=8", "postgres://u:p@:8/d", "postgres://:7?port=8"] {
            assert_eq!(default_host(url, usual, "/").as_deref(), Some("&host=/"), "{url}");
            assert_eq!(default_host(url, usual, "/missing"), None, "{url}");
        }
        for rest in ["h/d", "u@[::1]:8/d", "/d?host=/x", "/d?service=s", ":7/d", ":8/d?port=7"] {
            assert_eq!(default_host(&format!("postgres://{rest}"), usual, "/"), None, "{rest}");
        }
    }

    #[test]
    fn the_default_target_yields_to_that_of_the_user() {
        let default = |url| default_target(url, READ_WRITE);
        assert_eq!(default("postgres://a,b/d?user=u"), "&target_session_attrs=read-write");
        assert_ne!(default("postgres://u:?target_session_attrs=any@a,b/d"), "");
        let url = "postgres://a,b/d?target_session_attrs=primary&user=u&target_session_attrs=any";
        assert_eq!(default(url), "");
        assert_eq!(chosen_target(url).as_deref(), Some("any"));
    }
}
