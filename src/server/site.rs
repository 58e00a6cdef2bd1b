//! The names and URLs under which browsers reach this server.

mod public_url;

use std::net::IpAddr;
use std::time::Duration;

use actix_web::HttpRequest;
use actix_web::http::Version;
use actix_web::http::header::{self, AsHeaderName};
use leasehold::host_name;
use leasehold::internal::domain::notation::excerpt;

use super::problem::Problem;
pub(crate) use public_url::PublicUrl;

/// Proxies give up on a response after 60 seconds by default.
const MAX_PROXIED_WAIT: Duration = Duration::from_secs(55);

#[derive(Debug, Clone, Default)]
pub(crate) struct Site {
    /// The origins under which browsers may reach this server, besides those of this machine.
    names: Vec<PublicUrl>,
    public: Option<PublicUrl>,
}

impl Site {
    pub(crate) fn new(names: Vec<PublicUrl>, public: Option<PublicUrl>) -> Site {
        Site { names, public }
    }

    pub(crate) fn public_url(&self) -> Option<&PublicUrl> {
        self.public.as_ref()
    }

    /// The path of the public URL without its final slash. Empty at the root.
    pub(super) fn prefix(&self) -> &str {
        self.public.as_ref().map_or("", |url| &url.prefix)
    }

    /// The public URL comes first.
    fn origins(&self) -> impl Iterator<Item = &PublicUrl> {
        self.public.iter().chain(&self.names)
    }

    /// Shortens a wait so that a proxy gets the response in time.
    pub(super) fn wait(&self, wanted: Duration) -> Duration {
        self.origins().next().map_or(wanted, |_| wanted.min(MAX_PROXIED_WAIT))
    }

    /// Rejects an unknown `Host` or a foreign `Origin`, which prevents DNS rebinding and cross-site request forgery.
    pub(super) fn check_origin(&self, request: &HttpRequest) -> Result<(), Problem> {
        let host = text(request, header::HOST).unwrap_or_default();
        if !self.knows(host) {
            let detail = format!(
                "unknown host name {:?}: the operator must add it to the server's option host-name, or set public-url",
                excerpt(host)
            );
            return Err(Problem::new(421, "unknown_host", detail));
        }
        if !request.headers().contains_key(header::ORIGIN) {
            return Ok(());
        }
        let detail = match origin(request) {
            Some(origin) if self.admits(&origin, request) => return Ok(()),
            Some(origin) => {
                let name = match origin.is_https {
                    true => format!(", or add {} to host-name", origin.authority()),
                    false => String::new(),
                };
                format!(
                    "requests from pages of {origin} are not allowed: if that is this server's proxy, \
                     the operator must set the option public-url to the dashboard's URL{name}"
                )
            }
            None => "cross-origin requests are not allowed".into(),
        };
        Err(Problem::new(403, "foreign_origin", detail))
    }

    fn admits(&self, origin: &PublicUrl, request: &HttpRequest) -> bool {
        // Another port may belong to another program, unless the browser says that it has sent the request there.
        let is_same_origin = text(request, "sec-fetch-site") == Some("same-origin");
        let is_named = |known: &PublicUrl| {
            known.has_origin_of(origin)
                || is_same_origin && origin.is_https && known.host == origin.host
        };
        // Anyone on the network can forge the plain HTTP pages of an HTTPS site.
        self.origins().any(is_named)
            || is_at_host(origin, request) && (origin.is_https || !self.came_by_https(request))
    }

    /// The attributes that confine a cookie to the place where the browser sees this server.
    pub(super) fn cookie_scope(&self, request: &HttpRequest) -> String {
        let origin = origin(request);
        let is_https =
            origin.as_ref().map_or_else(|| self.came_by_https(request), |origin| origin.is_https);
        let is_direct = origin.is_some_and(|origin| {
            !origin.is_https && !self.origins().any(|known| known.has_origin_of(&origin))
        });
        let prefix = if is_direct { "" } else { self.prefix() };
        format!("Path={prefix}/{}", if is_https { "; Secure" } else { "" })
    }

    /// Whether the client used HTTPS, as far as the proxy reveals it. A client that lies affects only itself.
    fn came_by_https(&self, request: &HttpRequest) -> bool {
        let headers = request.headers();
        if headers.contains_key("x-forwarded-proto") || headers.contains_key(header::FORWARDED) {
            return request.connection_info().scheme().eq_ignore_ascii_case("https");
        }
        if let Some(public) = self.public.as_ref().filter(|url| is_at_host(url, request)) {
            return public.is_https;
        }
        // By default nginx sends only the address of this server, but in HTTP/1.0, which no browser does.
        let own_port = format!(":{}", request.app_config().local_addr().port());
        request.version() == Version::HTTP_10
            && text(request, header::HOST).is_some_and(|host| host.ends_with(&own_port))
            && self.origins().next().is_some_and(|url| url.is_https)
    }

    /// Whether this `Host` is allowed. IP addresses always are, since DNS rebinding needs a name.
    fn knows(&self, host: &str) -> bool {
        let is_port = |port: &str| port.bytes().all(|digit| digit.is_ascii_digit());
        let name = match host.rsplit_once(':') {
            Some((name, port)) if is_port(port) && !name.ends_with(':') => name,
            _ => host,
        };
        let address = name.trim_start_matches('[').trim_end_matches(']');
        address.parse::<IpAddr>().is_ok()
            || name.eq_ignore_ascii_case("localhost")
            || name.eq_ignore_ascii_case(&host_name())
            || self.origins().any(|known| known.host.eq_ignore_ascii_case(name))
    }
}

fn text(request: &HttpRequest, name: impl AsHeaderName) -> Option<&str> {
    request.headers().get(name)?.to_str().ok()
}

fn origin(request: &HttpRequest) -> Option<PublicUrl> {
    text(request, header::ORIGIN)?.parse().ok().filter(|url: &PublicUrl| url.prefix.is_empty())
}

/// Whether the request's `Host` is that of the URL. Some proxies add the default port.
fn is_at_host(url: &PublicUrl, request: &HttpRequest) -> bool {
    let host = text(request, header::HOST).unwrap_or_default();
    let default_port = if url.is_https { ":443" } else { ":80" };
    host.strip_suffix(default_port).unwrap_or(host).eq_ignore_ascii_case(&url.authority())
}

#[cfg(test)]
mod tests {
    use actix_web::test::TestRequest;

    use super::*;

    fn site() -> Site {
        Site::new(PublicUrl::of_host_name("queue.example").into_iter().collect(), None)
    }

    #[test]
    fn only_addresses_and_allowed_names_mean_this_server() {
        let site = site();
        for host in ["127.0.0.1:7420", "localhost:1", "[::1]:7420", "10.0.0.5", "Queue.example:443"]
        {
            assert!(site.knows(host), "{host}");
        }
        for host in
            ["", "evil.example", "localhost.evil.example:7420", "127.0.0.1.evil.example", "a:b"]
        {
            assert!(!site.knows(host), "{host}");
        }
        let from = |origin: &str| {
            let request = TestRequest::default()
                .insert_header((header::HOST, "localhost:7420"))
                .insert_header((header::ORIGIN, origin));
            site.check_origin(&request.to_http_request()).is_ok()
        };
        assert!(from("http://localhost:7420"));
        assert!(!["http://localhost:8000", "https://evil.example", "null"].into_iter().any(from));
    }

    #[test]
    fn only_a_proxy_shortens_the_longest_wait() {
        let seconds = |site: Site, wanted| site.wait(Duration::from_secs(wanted)).as_secs();
        assert_eq!([seconds(site(), 30), seconds(site(), 60)], [30, 55]);
        assert_eq!(seconds(Site::default(), 60), 60);
    }
}
