//! Where a notification is sent.

use http::Uri;

use crate::domain::tasks::allow::is_program_name;

/// Where a notification is sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Destination {
    /// A POST request to this address.
    Http(HttpTarget),
    /// The standard input of this program on the worker's machine.
    Command(String),
}

/// What a receiver expects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    /// The document as it is stored.
    Json,
    Slack,
    Mattermost,
    Discord,
    Ntfy,
}

impl Format {
    const PREFIXES: [(&str, Format); 5] = [
        ("json+", Format::Json),
        ("slack+", Format::Slack),
        ("mattermost+", Format::Mattermost),
        ("discord+", Format::Discord),
        ("ntfy+", Format::Ntfy),
    ];

    /// Splits `ntfy+https://…` into the format that it names and the URL.
    pub fn split(to: &str) -> (Option<Format>, &str) {
        let split = |(prefix, format): (&str, Format)| {
            let (start, url) = to.split_at_checked(prefix.len())?;
            start.eq_ignore_ascii_case(prefix).then_some((Some(format), url))
        };
        Format::PREFIXES.into_iter().find_map(split).unwrap_or((None, to))
    }
}

/// The parts of an HTTP address. Whether the worker may call the host is checked later, when the name is resolved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HttpTarget {
    /// Whether it is `https`.
    pub is_secure: bool,
    /// The host name in lower case, or the IP address without brackets.
    pub host: String,
    /// The port.
    pub port: u16,
    /// Host and port as they were given.
    pub authority: String,
    /// Path and query.
    pub path: String,
}

/// The longest address, in bytes.
const LONGEST: usize = 2048;
const FORM: &str = "give http://HOST/…, https://HOST/… or command:NAME";
const FORMATS: &str = "give slack+, discord+, mattermost+, ntfy+ or json+ before https://HOST/…";

impl Destination {
    /// Reads a destination. A URL may begin with a format, as in `ntfy+https://…`.
    ///
    /// # Errors
    /// What to give instead.
    ///
    /// ```
    /// use leasehold::internal::domain::notification::Destination;
    /// let Ok(Destination::Http(target)) = Destination::parse("https://Example.com/a?b=c") else {
    ///     panic!("an address is expected");
    /// };
    /// assert_eq!((target.host.as_str(), target.port), ("example.com", 443));
    /// assert_eq!(target.path, "/a?b=c");
    /// assert_eq!(Destination::parse("command:tell"), Ok(Destination::Command("tell".into())));
    /// assert!(Destination::parse("command:/bin/tell").is_err());
    /// ```
    pub fn parse(text: &str) -> Result<Destination, &'static str> {
        if let Some(name) = text.strip_prefix("command:") {
            return match is_program_name(name) && !name.starts_with('.') {
                true => Ok(Destination::Command(name.to_owned())),
                false => Err("give the name of a program that is looked up on the worker's PATH"),
            };
        }
        if text.len() > LONGEST {
            return Err("give a URL of at most 2048 bytes");
        }
        // The parser would drop the fragment silently.
        if text.contains('#') {
            return Err("remove the part after #, which is never sent to a server");
        }
        let address: Uri = Format::split(text).1.parse().map_err(|_| FORM)?;
        let is_secure = match address.scheme_str() {
            Some("http") => false,
            Some("https") => true,
            Some(scheme) if scheme.contains('+') => return Err(FORMATS),
            _ => return Err(FORM),
        };
        let authority = address.authority().ok_or(FORM)?.as_str();
        if authority.contains('@') {
            return Err(
                "remove the user and password: anyone who can read the store could see them",
            );
        }
        let host = address.host().ok_or(FORM)?.to_ascii_lowercase();
        if host.contains('%') {
            return Err("remove the zone after %: it differs between machines");
        }
        let bare = host.trim_start_matches('[').trim_end_matches(']');
        // `port_u16` returns nothing for an invalid port, too.
        let has_port = authority.len() > address.host().map_or(0, str::len);
        let port = match address.port_u16() {
            Some(port @ 1..) => port,
            None if !has_port && is_secure => 443,
            None if !has_port => 80,
            _ => return Err("give a port from 1 to 65535"),
        };
        if bare.is_empty() {
            return Err(FORM);
        }
        let path = address.path_and_query().map_or("/", |path| path.as_str());
        let path = if path.starts_with('?') { format!("/{path}") } else { path.to_owned() };
        Ok(Destination::Http(HttpTarget {
            is_secure,
            host: bare.to_owned(),
            port,
            authority: authority.to_owned(),
            path,
        }))
    }

    /// The destination without path and query, which often contain a secret.
    pub fn shown(&self) -> String {
        match self {
            Destination::Http(HttpTarget { is_secure, authority, .. }) => {
                let scheme = if *is_secure { "https" } else { "http" };
                format!("{scheme}://{authority}")
            }
            Destination::Command(name) => format!("command:{name}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn http(text: &str) -> HttpTarget {
        match Destination::parse(text) {
            Ok(Destination::Http(target)) => target,
            other => panic!("{text}: {other:?}"),
        }
    }

    #[test]
    fn addresses_are_split_into_parts() {
        let target = http("http://[::1]:8080?x=1");
        assert_eq!((target.host.as_str(), target.port), ("::1", 8080));
        assert_eq!((target.authority.as_str(), target.path.as_str()), ("[::1]:8080", "/?x=1"));
        let target = http("HTTPS://EXAMPLE.com");
        assert_eq!(
            (target.host.as_str(), target.port, target.is_secure),
            ("example.com", 443, true)
        );
        assert_eq!(target.path, "/");
        // Unusual spellings are accepted here, because the resolved address is checked later.
        for spelled in ["http://2130706433/", "http://0x7f.1/", "http://0177.0.0.1/"] {
            assert!(Destination::parse(spelled).is_ok(), "{spelled}");
        }
    }

    #[test]
    fn invalid_destinations_are_refused() {
        let long = format!("http://h/{}", "x".repeat(LONGEST));
        for text in [
            "",
            "h",
            "h/path",
            "/path",
            "ftp://h/",
            "file:///etc/passwd",
            "http://",
            "http:///path",
            "http://u:p@h/",
            "http://u@h/",
            "http://h:0/",
            "http://h:65536/",
            "http://h:port/",
            "http://h:/",
            "http://h/#part",
            "http://h/a b",
            "http://h/\u{0}",
            "http://hé/",
            "http://[fe80::1%25eth0]/",
            "http://h\\@evil/",
            "http://h/\r\nX: y",
            "command:",
            "command:a b",
            "command:../x",
            "command:/bin/sh",
            "command:-x",
            "command:x\n",
            &long,
        ] {
            assert!(Destination::parse(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn only_the_origin_is_shown() {
        let shown = |text| Destination::parse(text).unwrap().shown();
        assert_eq!(shown("https://hooks.example:444/T0/secret?k=v"), "https://hooks.example:444");
        assert_eq!(shown("command:tell"), "command:tell");
    }
}
