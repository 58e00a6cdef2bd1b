//! Posts a notification: one request on a new connection, without proxies and redirects.

use std::io::{self, Read};
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use http::header::{AUTHORIZATION, CONNECTION, HOST, RETRY_AFTER};
use http::{Request, Response, Uri};
use ureq::config::Config;
use ureq::tls::{Certificate, TlsConfig};
use ureq::unversioned::resolver::{ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{DefaultConnector, NextTimeout};
use ureq::{Agent, Body, Error, Timeout};

use super::Delivery;
use super::resolve::resolve;
use crate::domain::notification::{Answer, BODY_BYTES, Failed, Format, HttpTarget, Post};
use crate::off_thread::off_thread;
use crate::process::os::trusted_certificates;

/// How long to wait for the body of a response. Its status counts without it.
const BODY: Duration = Duration::from_secs(1);
/// As many as `ResolvedSocketAddrs` holds.
const MAX_ADDRESSES: usize = 16;
const AGENT: &str = concat!("leasehold/", env!("CARGO_PKG_VERSION"));

/// The TLS settings. The certificate authorities are read when they are first needed.
#[derive(Debug, Default)]
pub(super) struct Tls(OnceLock<TlsConfig>);

impl Tls {
    async fn config(&self) -> io::Result<TlsConfig> {
        if let Some(config) = self.0.get() {
            return Ok(config.clone());
        }
        let roots = off_thread(trusted_certificates).await?;
        if roots.is_empty() {
            return Err(io::Error::other(
                "no CA certificates found: install ca-certificates, or name a file in SSL_CERT_FILE",
            ));
        }
        #[expect(deprecated, reason = "aws-lc-rs, which replaces it, is a much larger C library")]
        let provider = rustls::crypto::ring::default_provider();
        let config = TlsConfig::builder()
            .root_certs(roots.iter().map(|der| Certificate::from_der(der).to_owned()).into())
            .unversioned_rustls_crypto_provider(Arc::new(provider));
        Ok(self.0.get_or_init(|| config.build()).clone())
    }
}

/// Answers each lookup with the addresses that have passed the check.
#[derive(Debug)]
struct Checked(Vec<SocketAddr>);

impl Resolver for Checked {
    fn resolve(&self, _: &Uri, _: &Config, _: NextTimeout) -> Result<ResolvedSocketAddrs, Error> {
        let mut addresses = self.empty();
        self.0.iter().take(MAX_ADDRESSES).for_each(|address| addresses.push(*address));
        Ok(addresses)
    }
}

/// Posts a notification once.
///
/// # Errors
/// When there is no answer, or its status is not a success.
pub(super) async fn post(
    target: &HttpTarget,
    format: Format,
    delivery: &Delivery<'_>,
    now: f64,
) -> Result<String, Failed> {
    let started = Instant::now();
    let Delivery { sender, notification, receiver } = *delivery;
    let token = receiver.and_then(|receiver| receiver.token.as_deref());
    let post = format.post(&target.path, &notification.payload);
    let request = request(target, post, token, delivery, now)
        .map_err(|error| Failed::again(format!("cannot build the request: {error}")))?;
    // A submitter must not read the pages of the worker's network through the stored error.
    let may_quote = receiver.is_some() || Format::of_host(target) != Format::Json;
    let is_testing = sender.is_testing;
    let wants_body = move |is_success: bool| is_testing || may_quote && !is_success;
    let failed = |error: io::Error| {
        Failed::again(format!("the request to {} failed: {error}", target.authority))
    };
    let addresses = Checked(resolve(target, delivery).await?);
    let mut config = Config::builder()
        .proxy(None)
        .max_redirects(0)
        .http_status_as_error(false)
        .user_agent(AGENT)
        .timeout_recv_body(Some(BODY));
    if target.is_secure {
        config = config.tls_config(sender.tls.config().await.map_err(failed)?);
    }
    // The thread cannot be cancelled, so it gets the deadline of the attempt.
    let left = sender.config.timeout.saturating_sub(started.elapsed());
    let config = config.timeout_global(Some(left)).build();
    let agent = Agent::with_parts(config, DefaultConnector::default(), addresses);
    let answer = off_thread(move || agent.run(request).map(|it| answer_of(it, wants_body)));
    let answer = answer.await.map_err(failed)?.map_err(|error| match error {
        Error::Timeout(Timeout::Global) => sender.too_slow(),
        // Its text may quote the response.
        Error::Protocol(_) => failed(io::Error::other("the response is not valid HTTP")),
        error => failed(error.into_io()),
    })?;
    let path = target.path.split('?').next().unwrap_or_default();
    answer.judge(&[&target.path, path, token.unwrap_or_default()], now)
}

fn request(
    target: &HttpTarget,
    post: Post,
    token: Option<&str>,
    Delivery { sender, notification, .. }: &Delivery<'_>,
    now: f64,
) -> http::Result<Request<String>> {
    // The cast saturates. No real time is that large.
    let timestamp = now as i64;
    let scheme = if target.is_secure { "https" } else { "http" };
    let mut request = Request::post(format!("{scheme}://{}{}", target.authority, post.path))
        .header(HOST, &target.authority)
        .header(CONNECTION, "close")
        .header("leasehold-event", &notification.id)
        .header("leasehold-attempt", notification.attempt)
        .header("webhook-id", &notification.id)
        .header("webhook-timestamp", timestamp);
    for (name, value) in post.headers {
        request = request.header(name, value);
    }
    if let Some(token) = token {
        request = request.header(AUTHORIZATION, format!("Bearer {token}"));
    }
    if let Some(key) = &sender.config.key {
        let signature = key.sign(&notification.id, timestamp, post.body.as_bytes());
        request = request.header("webhook-signature", signature);
    }
    request.body(post.body)
}

/// `wants_body` is told whether the status is a success.
fn answer_of(response: Response<Body>, wants_body: impl Fn(bool) -> bool) -> Answer {
    let (head, body) = response.into_parts();
    let mut bytes = Vec::new();
    if wants_body(head.status.is_success()) {
        // The bytes before an error are kept.
        let _ = body.into_reader().take(BODY_BYTES as u64).read_to_end(&mut bytes);
    }
    let retry_after = head.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok());
    Answer {
        status: head.status.as_u16(),
        retry_after: retry_after.map(str::to_owned),
        body: String::from_utf8_lossy_owned(bytes),
    }
}
