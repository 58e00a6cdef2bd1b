//! The names under which browsers reach this server.

use std::net::IpAddr;

use actix_web::HttpRequest;
use actix_web::http::header;
use leasehold::domain::notation::excerpt;
use leasehold::host_name;

use super::problem::Problem;

#[derive(Debug, Clone, Default)]
pub(crate) struct Site {
    /// The names under which browsers may reach this server, besides those of this machine.
    hosts: Vec<String>,
}

impl Site {
    pub(crate) fn new(hosts: Vec<String>) -> Site {
        Site { hosts }
    }

    /// Refuses requests that reach this server under a foreign name, or that a page of another server has made. So no web site
    /// can use the browser of somebody who is signed in here.
    pub(crate) fn check_origin(&self, request: &HttpRequest) -> Result<(), Problem> {
        let text = |name| request.headers().get(name).and_then(|value| value.to_str().ok());
        let host = text(header::HOST).unwrap_or_default();
        if !self.knows(host) {
            let detail = format!(
                "unknown host name {:?}: ask the operator to allow it with --host-name",
                excerpt(host)
            );
            return Err(Problem::new(421, "unknown_host", detail));
        }
        let is_foreign = request.headers().contains_key(header::ORIGIN)
            && text(header::ORIGIN)
                .and_then(|origin| origin.split_once("://"))
                .map(|(_, host)| host)
                != Some(host);
        match is_foreign {
            true => {
                Err(Problem::new(403, "foreign_origin", "cross-origin requests are not allowed"))
            }
            false => Ok(()),
        }
    }

    /// Whether a `Host` can mean this server. A foreign name could be made to lead here by anybody. An address cannot.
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
            || self.hosts.iter().any(|known| known.eq_ignore_ascii_case(name))
    }
}

#[cfg(test)]
mod tests {
    use actix_web::test::TestRequest;

    use super::*;

    #[test]
    fn only_addresses_and_allowed_names_mean_this_server() {
        let site = Site::new(vec!["queue.example".into()]);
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
}
