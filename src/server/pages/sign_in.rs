//! Signing in and out.

use actix_web::http::header;
use actix_web::web::{Data, Path, Payload};
use actix_web::{HttpRequest, HttpResponse};
use maud::html;
use serde::Deserialize;
use serde_json::json;

use super::{Page, whole};
use crate::server::access::{COOKIE_AGE, Scope, cookie_name};
use crate::server::endpoint::{leave_unread, read_body};
use crate::server::problem::Problem;
use crate::server::{Web, allowed};

pub(super) async fn page(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    sign_in_with(
        &web,
        &request,
        "Run this command on the server and open the link that it prints, or paste one of the server's tokens.",
    )
}

fn sign_in_with(web: &Web, request: &HttpRequest, words: &str) -> HttpResponse {
    if allowed(web, request, Scope::Read).is_ok() {
        return HttpResponse::SeeOther().insert_header((header::LOCATION, "/")).finish();
    }
    let main = html! {
        form.sign-in data-sign-in {
            h1 { "leasehold" }
            p.soft { (words) }
            pre { code { "leasehold serve --link" } }
            label { "Token" input type="password" name="token" autocomplete="current-password" required; }
            p.problem role="alert" {}
            button.main { "Sign in" }
        }
    };
    let text = whole(&Page { title: "Sign in".into(), main }, None).into_string();
    HttpResponse::Ok().content_type("text/html; charset=utf-8").body(text)
}

/// The longest request to sign in, in bytes.
const LONGEST_TOKEN: usize = 4096;

#[derive(Deserialize)]
struct Token {
    token: String,
}

fn cookie(request: &HttpRequest, value: &str, age: i64) -> String {
    format!("{}={value}; Path=/; Max-Age={age}; HttpOnly; SameSite=Strict", cookie_name(request))
}

pub(super) async fn post(
    web: Data<Web>,
    request: HttpRequest,
    mut payload: Payload,
) -> HttpResponse {
    let session = async {
        let body = read_body(&request, &mut payload, LONGEST_TOKEN).await?;
        let given: Token = serde_json::from_slice(&body).map_err(Problem::invalid)?;
        let wrong = || Problem::new(401, "wrong_token", "unknown token");
        web.access.exchange(given.token.trim()).ok_or_else(wrong)
    };
    let response = match session.await {
        Ok(session) => HttpResponse::Ok()
            .insert_header((header::SET_COOKIE, cookie(&request, &session, COOKIE_AGE)))
            .json(json!({ "signed_in": true })),
        Err(problem) => problem.response(),
    };
    leave_unread(payload, &response);
    response
}

/// A browser sends its strict cookie only from our own pages on, so the answer is a page that goes on by itself.
pub(super) async fn redeem(
    web: Data<Web>,
    request: HttpRequest,
    link: Path<String>,
) -> HttpResponse {
    let Some(session) = web.access.redeem(&link) else {
        return sign_in_with(
            &web,
            &request,
            "This link has expired or was already used. Run this command on the server for a new one.",
        );
    };
    let main = html! { div { h1 { "You are signed in" } p { a href="/" data-go { "Continue" } } } };
    let text = whole(&Page { title: "Signed in".into(), main }, None).into_string();
    HttpResponse::Ok()
        .insert_header((header::SET_COOKIE, cookie(&request, &session, COOKIE_AGE)))
        .content_type("text/html; charset=utf-8")
        .body(text)
}

pub(super) async fn sign_out(request: HttpRequest) -> HttpResponse {
    HttpResponse::Ok()
        .insert_header((header::SET_COOKIE, cookie(&request, "", 0)))
        .json(json!({ "signed_in": false }))
}
