//! Receives the forms that work without the script.

use std::time::Duration;

use actix_web::http::header;
use actix_web::web::{Payload, Query};
use actix_web::{HttpRequest, HttpResponse};
use futures_util::StreamExt;
use maud::html;

use super::{Page, Reader, respond, see_other};
use crate::server::access::Scope;
use crate::server::endpoint::leave_unread;
use crate::server::problem::{Answer, Problem};
use crate::server::{Web, allowed};
use crate::view::harmless::harmless;

/// Enough for the ids of the largest selection.
const MAX_BYTES: usize = 1 << 20;
const PATIENCE: Duration = Duration::from_secs(30);

/// The fields of a form or of a query. A name may be repeated.
#[derive(Debug, Default)]
pub(super) struct Fields(Vec<(String, String)>);

impl Fields {
    pub(super) fn parse(text: &str) -> Answer<Fields> {
        Ok(Fields(Query::<Vec<_>>::from_query(text).map_err(Problem::invalid)?.into_inner()))
    }

    pub(super) fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.0.iter().filter(move |(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    /// The value as it was typed. Empty if the field is missing.
    pub(super) fn text(&self, name: &str) -> &str {
        let field = self.0.iter().find(|(other, _)| other == name);
        field.map_or("", |(_, value)| value.as_str())
    }

    /// The trimmed value, unless it is empty.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        Some(self.text(name).trim()).filter(|value| !value.is_empty())
    }
}

/// The response to a form.
pub(super) enum Reply {
    /// A page with its HTTP status.
    Page(u16, Page),
    Redirect(String),
    /// Nothing to show, for a form that the script has sent.
    Done,
}

/// Checks the sender of a form, reads it, and responds.
pub(super) async fn receive(
    web: &Web,
    request: &HttpRequest,
    mut payload: Payload,
    needed: Scope,
    handle: impl AsyncFnOnce(Fields) -> Answer<Reply>,
) -> HttpResponse {
    let reader = Reader::of(web, request, Scope::Read);
    let reply = async {
        allowed(web, request, needed)?;
        handle(read(request, &mut payload).await?).await
    };
    let response = match (reply.await, reader) {
        (_, Err(_)) => see_other("/sign-in"),
        (Ok(Reply::Redirect(url)), _) => see_other(&url),
        (Ok(Reply::Done), _) => HttpResponse::NoContent().finish(),
        (Ok(Reply::Page(status, page)), Ok(reader)) => {
            respond(web, request, &reader, status, &page, None).await
        }
        (Err(problem), Ok(reader)) => {
            let main = html! {
                div {
                    h1 { "The request failed" }
                    p.problem role="alert" { (harmless(&problem.detail)) }
                    p { a href="/" { "Now" } " · " a href="/tasks" { "All tasks" } }
                }
            };
            let page = Page { title: "Error".into(), main };
            respond(web, request, &reader, status_of(&problem), &page, None).await
        }
    };
    leave_unread(payload, &response);
    response
}

pub(super) fn status_of(problem: &Problem) -> u16 {
    problem.response().status().as_u16()
}

pub(super) async fn read(request: &HttpRequest, payload: &mut Payload) -> Answer<Fields> {
    // Any site can make a browser send a form with its cookie. The origin was checked if there is one, so there must be one.
    let has = |name| request.headers().contains_key(name);
    if !has(header::ORIGIN) && !has(header::AUTHORIZATION) {
        let detail = "the form came without an Origin header: send it from a page of this server";
        return Err(Problem::new(403, "foreign_origin", detail));
    }
    let read = async {
        let mut body = Vec::new();
        while let Some(piece) = payload.next().await {
            body.extend_from_slice(&piece.map_err(Problem::invalid)?);
            if body.len() > MAX_BYTES {
                let detail = "the form is larger than 1 MiB: send less at once";
                return Err(Problem::new(413, "too_long", detail));
            }
        }
        Fields::parse(&String::from_utf8_lossy(&body))
    };
    let late = |_| Problem::new(408, "too_slow", "the form did not arrive in time: send it again");
    tokio::time::timeout(PATIENCE, read).await.map_err(late)?
}
