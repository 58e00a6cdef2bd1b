//! The URL under which a reverse proxy offers this server.

use std::fmt::{self, Display};
use std::str::FromStr;

use actix_web::http::Uri;

const FORM: &str = "give a URL such as https://example.com/queue/";

/// A URL without query, in the spelling of browsers. It is displayed without a final slash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PublicUrl {
    pub(super) is_https: bool,
    /// In lower case.
    pub(super) host: String,
    /// Nothing for the default port of the scheme.
    port: Option<u16>,
    /// Empty, or a path such as `/queue`. It needs no escaping in pages and headers.
    pub(super) prefix: String,
}

impl PublicUrl {
    /// Reads `NAME` or `NAME:PORT` as its HTTPS origin.
    pub(crate) fn of_host_name(name: &str) -> Option<PublicUrl> {
        let url =
            if name.contains("://") { name.into() } else { format!("https://{}", name.trim()) };
        url.parse().ok().filter(|url: &PublicUrl| url.prefix.is_empty())
    }

    /// The host and the port, as in a `Host` header.
    pub(super) fn authority(&self) -> String {
        self.port.map_or_else(|| self.host.clone(), |port| format!("{}:{port}", self.host))
    }

    pub(super) fn has_origin_of(&self, other: &PublicUrl) -> bool {
        (self.is_https, &self.host, self.port) == (other.is_https, &other.host, other.port)
    }
}

impl FromStr for PublicUrl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<PublicUrl, &'static str> {
        if text.contains(['?', '#']) {
            return Err("remove the part from ? or # on");
        }
        if !text.trim().is_ascii() {
            return Err("use only ASCII, and the xn-- form of an international host name");
        }
        let uri: Uri = text.trim().parse().map_err(|_| FORM)?;
        let (is_https, default_port) = match uri.scheme_str() {
            Some("https") => (true, 443),
            Some("http") => (false, 80),
            _ => return Err(FORM),
        };
        let (authority, host) = uri.authority().zip(uri.host()).ok_or(FORM)?;
        if authority.as_str().contains('@') {
            return Err("remove the user and the password");
        }
        if host.is_empty() || !is_plain(host, "-._[:]") {
            return Err(FORM);
        }
        let port = match uri.port_u16() {
            Some(port @ 1..) => Some(port).filter(|port| *port != default_port),
            None if authority.as_str() == host => None,
            _ => return Err("give a port from 1 to 65535"),
        };
        let prefix = uri.path().trim_end_matches('/');
        let is_segment = |part: &str| !["", ".", ".."].contains(&part) && is_plain(part, "-._~");
        if !prefix.split('/').skip(1).all(is_segment) {
            return Err("use only letters, digits and - . _ ~ between the slashes of the path");
        }
        Ok(PublicUrl { is_https, host: host.to_ascii_lowercase(), port, prefix: prefix.into() })
    }
}

fn is_plain(text: &str, others: &str) -> bool {
    text.chars().all(|c| c.is_ascii_alphanumeric() || others.contains(c))
}

impl Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.is_https { "https" } else { "http" };
        write!(f, "{scheme}://{}{}", self.authority(), self.prefix)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_normalized_or_rejected() {
        for (text, normal) in [
            ("https://example.com", "https://example.com"),
            (" HTTPS://Example.com:443/Team/queue// ", "https://example.com/Team/queue"),
            ("http://example.com:443/", "http://example.com:443"),
            ("https://[::1]:8443/~me", "https://[::1]:8443/~me"),
        ] {
            assert_eq!(text.parse::<PublicUrl>().unwrap().to_string(), normal);
        }
        for text in [
            "",
            "example.com",
            "/queue",
            "ftp://example.com",
            "https://",
            "https://a,b",
            "https://me:secret@example.com",
            "https://example.com:0",
            "https://example.com:65536",
            "https://example.com//queue",
            "https://example.com/a/../b",
            "https://example.com/a;b",
            "https://example.com/a\"b",
            "https://example.com/?a",
            "https://example.com/#a",
            "https://bücher.example",
        ] {
            assert!(text.parse::<PublicUrl>().is_err(), "{text}");
        }
    }
}
