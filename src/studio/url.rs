//! Translates PostgreSQL URLs between libpq, which leasehold uses, and lionagi's SQLAlchemy with asyncpg.

use std::fmt;

use crate::domain::erased::Sort;

/// The scheme that names lionagi's driver.
pub const ASYNCPG: &str = "postgresql+asyncpg";
const DEFAULT_PORT: &str = "5432";

/// Parameters that both drivers read.
const COMMON: &[&str] = &[
    "gsslib",
    "host",
    "krbsrvname",
    "passfile",
    "password",
    "port",
    "service",
    "target_session_attrs",
    "user",
];
/// Parameters that only tune asyncpg, or only libpq. Leaving them out changes neither the database nor the security.
const OF_ASYNCPG: &[&str] = &[
    "async_fallback",
    "command_timeout",
    "max_cacheable_statement_size",
    "max_cached_statement_lifetime",
    "prepared_statement_cache_size",
    "statement_cache_size",
    "timeout",
];
const OF_LIBPQ: &[&str] = &[
    "application_name",
    "connect_timeout",
    "fallback_application_name",
    "keepalives",
    "keepalives_count",
    "keepalives_idle",
    "keepalives_interval",
    "load_balance_hosts",
    "tcp_user_timeout",
];

/// A parameter that lionagi cannot pass on, and that is not safe to leave out.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "lionagi does not support the parameter {0:?} in a database URL: remove it. Name certificate files with variables such as PGSSLROOTCERT, and set other options on the database role"
)]
pub struct Unsupported(String);

/// A URL in either dialect. Its parts stay percent-encoded.
struct Url<'a> {
    scheme: &'a str,
    user: Option<&'a str>,
    hosts: &'a str,
    database: &'a str,
    parameters: Vec<(&'a str, String)>,
}

impl<'a> Url<'a> {
    fn parse(text: &'a str) -> Url<'a> {
        let (scheme, rest) = text.split_once("://").unwrap_or(("postgresql", text));
        // A password may contain `/` and `?`, but an `@` in the parameters ends none.
        let is_user = |(before, after): &(&str, &str)| {
            let name = before.split(':').next().unwrap_or_default();
            let has_parameters = before.split_once('?').is_some_and(|(place, query)| {
                query.contains('=') && (place.contains('/') || !after.contains('/'))
            });
            !name.contains(['/', '?']) && !has_parameters
        };
        let splits = rest.rmatch_indices('@').map(|(at, _)| (&rest[..at], &rest[at + 1..]));
        let (user, rest) =
            { splits }.find(is_user).map_or((None, rest), |(user, rest)| (Some(user), rest));
        let (place, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (hosts, database) = place.split_once('/').unwrap_or((place, ""));
        let parameters = query
            .split('&')
            .filter(|pair| !pair.is_empty())
            .map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        let parameters = parameters.map(|(name, value)| (name, value.to_owned())).collect();
        Url { scheme, user, hosts, database, parameters }
    }

    /// Removes a parameter, and returns the items of all its values.
    fn take(&mut self, name: &str) -> Vec<String> {
        let values = self.parameters.extract_if(.., |(other, _)| *other == name);
        values.flat_map(|(_, value)| items(&value)).collect()
    }

    /// Writes the servers as `host=A,B&port=1,2`, the only form of a list that both drivers read.
    fn list_servers(&mut self) {
        let has_parameter = self.parameters.iter().any(|(name, _)| *name == "host");
        if !has_parameter && !self.hosts.contains([',', '%']) {
            return;
        }
        let in_front = items(std::mem::take(&mut self.hosts));
        let servers = if has_parameter { self.take("host") } else { in_front.clone() };
        let mut defaults = self.take("port");
        if let ([], [only]) = (&defaults[..], &in_front[..]) {
            defaults.extend(host_and_port(only).1.map(str::to_owned));
        }
        let (mut hosts, mut ports) = (Vec::new(), Vec::new());
        for (index, (host, port)) in servers.iter().map(|server| host_and_port(server)).enumerate()
        {
            let default = defaults.get(index).or(defaults.first()).filter(|port| !port.is_empty());
            hosts.push(host);
            // SQLAlchemy needs a port for each server of a list.
            ports.extend(
                port.or(default.map(String::as_str))
                    .or((servers.len() > 1).then_some(DEFAULT_PORT)),
            );
        }
        self.parameters.push(("host", hosts.join(",")));
        self.parameters.extend((!ports.is_empty()).then(|| ("port", ports.join(","))));
    }
}

fn items(list: &str) -> Vec<String> {
    let separators = [("%2C", ","), ("%2c", ","), ("%3A", ":"), ("%3a", ":")];
    let list =
        separators.iter().fold(list.to_owned(), |list, (code, text)| list.replace(code, text));
    list.split(',').map(str::to_owned).collect()
}

fn host_and_port(server: &str) -> (&str, Option<&str>) {
    let split =
        server.rsplit_once(':').filter(|(host, _)| host.ends_with(']') || !host.contains(':'));
    let (host, port) = split.unwrap_or((server, ""));
    (host.trim_matches(['[', ']']), Some(port).filter(|port| !port.is_empty()))
}

impl fmt::Display for Url<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://", self.scheme)?;
        if let Some(user) = self.user {
            // SQLAlchemy accepts characters here that libpq needs encoded.
            for (at, c) in user.char_indices() {
                let has_code = user
                    .get(at + 1..at + 3)
                    .is_some_and(|code| code.bytes().all(|byte| byte.is_ascii_hexdigit()));
                match "/?#@[] ".contains(c) || c == '%' && !has_code {
                    true => write!(f, "%{:02X}", u32::from(c))?,
                    false => write!(f, "{c}")?,
                }
            }
            f.write_str("@")?;
        }
        write!(f, "{}/{}", self.hosts, self.database)?;
        for (index, (name, value)) in self.parameters.iter().enumerate() {
            write!(f, "{}{name}={value}", if index == 0 { '?' } else { '&' })?;
        }
        Ok(())
    }
}

/// Translates a URL in either dialect for libpq.
pub fn for_libpq(text: &str) -> String {
    let mut url = Url { scheme: "postgresql", ..Url::parse(text) };
    url.list_servers();
    url.parameters.retain(|(name, _)| !OF_ASYNCPG.contains(name));
    for (name, value) in &mut url.parameters {
        match *name {
            "ssl" | "sslmode" => (*name, *value) = ("sslmode", ssl_mode(value)),
            "database" => *name = "dbname",
            _ => {}
        }
    }
    url.to_string()
}

fn ssl_mode(value: &str) -> String {
    match value.to_ascii_lowercase().as_str() {
        "true" => "require".into(),
        "false" => "disable".into(),
        mode => mode.replace('_', "-"),
    }
}

/// Translates a URL in either dialect for lionagi.
///
/// # Errors
/// The first parameter without a translation.
pub fn for_lionagi(text: &str) -> Result<String, Unsupported> {
    let mut url = Url::parse(text);
    url.list_servers();
    if url.user.is_none() && url.hosts.is_empty() {
        // lionagi loses the `//` of such a URL when it adds the driver itself.
        url.scheme = ASYNCPG;
    }
    url.parameters.retain(|(name, _)| !OF_LIBPQ.contains(name));
    for (name, value) in &mut url.parameters {
        match *name {
            "ssl" | "sslmode" => *value = ssl_mode(value),
            "dbname" | "database" => *name = "database",
            name if COMMON.contains(&name) || OF_ASYNCPG.contains(&name) => {}
            name => return Err(Unsupported(name.into())),
        }
    }
    // lionagi removes `sslmode` together with the character before it, so it must be the last.
    url.parameters.sort_on(|(name, _)| *name == "sslmode");
    Ok(url.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_drivers_get_the_same_servers_and_credentials() {
        for (given, translated) in [
            ("u:p@h:1/d", "u:p@h:1/d"),
            ("u@a:1,b/d", "u@/d?host=a,b&port=1,5432"),
            ("u@a,b/d?port=7", "u@/d?host=a,b&port=7,7"),
            ("u@[::1]:1,[::2]/d", "u@/d?host=::1,::2&port=1,5432"),
            ("u@/d?host=a:1&host=b%3A2", "u@/d?host=a,b&port=1,2"),
            (
                "u@a,b/d?target_session_attrs=primary",
                "u@/d?target_session_attrs=primary&host=a,b&port=5432,5432",
            ),
            ("u@%2Frun:7/d", "u@/d?host=%2Frun&port=7"),
            ("u@:7/d?host=/run", "u@/d?host=/run&port=7"),
            ("u@x:a/b?c#%%41@h/d", "u%40x:a%2Fb%3Fc%23%25%41@h/d"),
            ("h:1/d?user=a@b", "h:1/d?user=a@b"),
        ] {
            let (given, translated) =
                (format!("postgresql://{given}"), format!("postgresql://{translated}"));
            assert_eq!(for_libpq(&given), translated);
            assert_eq!(for_libpq(&translated), translated);
            assert_eq!(for_lionagi(&given), Ok(translated));
        }
    }

    #[test]
    fn each_driver_gets_its_own_parameters() {
        for (given, libpq, lionagi) in [
            ("ssl=verify_full", "sslmode=verify-full", "ssl=verify-full"),
            ("ssl=true", "sslmode=require", "ssl=require"),
            ("sslmode=require&dbname=x", "sslmode=require&dbname=x", "database=x&sslmode=require"),
            (
                "prepared_statement_cache_size=0&keepalives=1",
                "keepalives=1",
                "prepared_statement_cache_size=0",
            ),
        ] {
            let given = format!("{ASYNCPG}://h/d?{given}");
            assert_eq!(for_libpq(&given), format!("postgresql://h/d?{libpq}"));
            assert_eq!(for_lionagi(&given), Ok(format!("{ASYNCPG}://h/d?{lionagi}")));
        }
        assert_eq!(
            for_lionagi("postgres://h/d?sslrootcert=a"),
            Err(Unsupported("sslrootcert".into()))
        );
    }
}
