//! Ends long responses whose session was signed out, or whose token was revoked, after they began.

use std::task::Poll;
use std::time::Duration;

use actix_web::body::{BodySize, BodyStream, BoxBody, MessageBody};
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::Method;
use actix_web::http::header::CONTENT_TYPE;
use actix_web::middleware::Next;
use actix_web::web::Data;
use futures_util::stream;
use tokio::time::{Instant, MissedTickBehavior, interval_at};

use super::access::Scope;
use super::{Web, allowed};

const INTERVAL: Duration = Duration::from_secs(1);

pub(super) async fn apply(
    web: Data<Web>,
    request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<BoxBody>, actix_web::Error> {
    // Only these wait or stream. The result of a change is always reported.
    let may_last = request.method() == Method::GET || request.path() == "/mcp";
    let is_watched = may_last && web.access.caller(request.request()).is_some();
    let due = Instant::now() + INTERVAL;
    let response = next.call(request).await?.map_into_boxed_body();
    if !is_watched {
        return Ok(response);
    }
    if Instant::now() >= due
        && let Err(problem) = allowed(&web, response.request(), Scope::Read)
    {
        return Ok(response.into_response(problem.response()));
    }
    if response.response().body().size() != BodySize::Stream {
        return Ok(response);
    }
    let request = response.request().clone();
    let has_events =
        response.headers().get(CONTENT_TYPE).is_some_and(|media| media == "text/event-stream");
    let mut checks = interval_at(due, INTERVAL);
    checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    Ok(response.map_body(|_, mut body| {
        BoxBody::new(BodyStream::new(stream::poll_fn(move |context| {
            while checks.poll_tick(context).is_ready() {
                if web.access.caller(&request).is_none() {
                    // A download that was cut off must not look complete.
                    let error = || Err("the session or the token is no longer valid".into());
                    return Poll::Ready((!has_events).then(error));
                }
            }
            body.as_pin_mut().poll_next(context)
        })))
    }))
}
