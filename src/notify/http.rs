//! Posts a notification: one request on a new connection, without proxies and redirects.

use std::net::SocketAddr;
use std::time::Duration;

use http::Request;
use http::header::{AUTHORIZATION, CONNECTION, HOST, RETRY_AFTER, USER_AGENT};
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::Delivery;
use super::resolve::resolve;
use crate::domain::notification::{Answer, BODY_BYTES, Failed, Format, HttpTarget, Post};

/// How long to wait for a connection before the next address is tried.
const CONNECT: Duration = Duration::from_secs(3);
/// How long to wait for the body of a response. Its status counts without it.
const BODY: Duration = Duration::from_secs(1);
const AGENT: &str = concat!("leasehold/", env!("CARGO_PKG_VERSION"));

type Body = Full<Bytes>;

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
    let Delivery { sender, notification, receiver } = *delivery;
    let token = receiver.and_then(|receiver| receiver.token.as_deref());
    let post = format.post(&target.path, &notification.payload);
    let request = request(target, post, token, delivery, now)
        .map_err(|error| Failed::again(format!("cannot build the request: {error}")))?;
    // A submitter must not read the pages of the worker's network through the stored error.
    let may_quote = receiver.is_some() || Format::of_host(target) != Format::Json;
    let wants_body = |is_success: bool| sender.is_testing || may_quote && !is_success;
    let stream = connect(&resolve(target, delivery).await?).await?;
    let answer = match target.is_secure {
        true => exchange(sender.tls.connect(target, stream).await?, request, wants_body).await,
        false => exchange(stream, request, wants_body).await,
    };
    let answer = answer.map_err(|error| Failed::again(format!("no response: {error}")))?;
    let path = target.path.split('?').next().unwrap_or_default();
    answer.judge(&[&target.path, path, token.unwrap_or_default()], now)
}

fn request(
    target: &HttpTarget,
    post: Post,
    token: Option<&str>,
    Delivery { sender, notification, .. }: &Delivery<'_>,
    now: f64,
) -> http::Result<Request<Body>> {
    // The cast saturates. No real time is that large.
    let timestamp = now as i64;
    let mut request = Request::post(post.path)
        .header(HOST, &target.authority)
        .header(USER_AGENT, AGENT)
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
    request.body(Full::from(post.body))
}

/// Connects to the first address that answers.
async fn connect(addresses: &[SocketAddr]) -> Result<TcpStream, Failed> {
    let mut failed = Failed::again("no address to connect to");
    for address in addresses {
        failed = match timeout(CONNECT, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => Failed::again(format!("cannot connect to {address}: {error}")),
            Err(_) => Failed::again(format!("connecting to {address} timed out after {CONNECT:?}")),
        };
    }
    Err(failed)
}

/// `wants_body` is told whether the status is a success.
async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    request: Request<Body>,
    wants_body: impl Fn(bool) -> bool,
) -> hyper::Result<Answer> {
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    let answer = async {
        let (head, body) = sender.send_request(request).await?.into_parts();
        let mut bytes = Vec::new();
        if wants_body(head.status.is_success()) {
            let _ = timeout(BODY, read_start(body, &mut bytes)).await;
        }
        let retry_after = head.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        Ok(Answer {
            status: head.status.as_u16(),
            retry_after: retry_after.map(str::to_owned),
            body: String::from_utf8_lossy_owned(bytes),
        })
    };
    tokio::pin!(answer, connection);
    tokio::select! {
        biased;
        answer = &mut answer => answer,
        // The connection was closed, but the answer may have arrived before.
        _ = &mut connection => answer.await,
    }
}

async fn read_start(mut body: Incoming, bytes: &mut Vec<u8>) {
    while bytes.len() < BODY_BYTES
        && let Some(Ok(frame)) = body.frame().await
    {
        let data = frame.into_data().unwrap_or_default();
        bytes.extend(data.iter().take(BODY_BYTES - bytes.len()));
    }
}
