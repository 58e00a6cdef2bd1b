//! Signing in and out.

use std::io;

use actix_web::http::header::{self, HeaderName, HeaderValue};
use actix_web::http::{Method, StatusCode};
use actix_web::web::{self, Data, Path, Payload};
use actix_web::{HttpMessage, HttpRequest, HttpResponse};
use leasehold::internal::process::peer::is_users_own;
use maud::{Html, html};
use serde::Deserialize;
use serde_json::json;

use super::{Page, post, see_other, whole, with_code};
use crate::server::access::{COOKIE_AGE, Caller, HasPassword, Scope, cookie_name, cookies};
use crate::server::endpoint::{leave_unread, read_body};
use crate::server::problem::{Answer, Problem};
use crate::server::{Web, allowed};
use crate::view::harmless::harmless;

const ADVICE: &str = "Run this command on the server and open the link that it prints, or paste one of the server's tokens.";
pub(super) const NEW_LINK: &str =
    "For a new sign-in link, press Enter in the terminal of `leasehold open`, or start it again.";
/// In seconds. Each `leasehold open` has another port, and their cookies would pile up.
const OPENED_AGE: i64 = 3 * 86_400;
/// The longest request to sign in, in bytes.
const LONGEST_TOKEN: usize = 4096;

pub(super) async fn page(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    sign_in_with(&web, &request, ADVICE)
}

/// Answers a request for a page that has no valid cookie. Browsers omit a `SameSite=Strict` cookie after a click on another site,
/// such as on a notification in a chat, so a page of ours repeats that request.
pub(super) fn first(web: &Web, request: &HttpRequest) -> HttpResponse {
    let site = header_of(request, HeaderName::from_static("sec-fetch-site"));
    let is_task = request.method() == Method::GET && request.path().starts_with("/tasks/");
    if site != "cross-site" || !is_task || web.access.browser.is_some() {
        return see_other("/sign-in");
    }
    respond(
        StatusCode::OK,
        "Opening",
        html! { p { a href=(request.path()) data-go { "Continue" } } },
    )
}

fn sign_in_with(web: &Web, request: &HttpRequest, words: &str) -> HttpResponse {
    match allowed(web, request, Scope::Read) {
        Ok(_) => see_other("/"),
        Err(_) if web.access.browser.is_some() => {
            let main = html! { div.sign-in { h1 { "Not signed in" } p.soft { "Each link works once. " (with_code(NEW_LINK)) } } };
            respond(StatusCode::OK, "Sign in", main)
        }
        Err(_) => form(words, None),
    }
}

fn form(words: &str, problem: Option<&Problem>) -> HttpResponse {
    let main = html! {
        form.sign-in method="post" action="/sign-in" data-sign-in {
            h1 { "leasehold" }
            p.soft { (words) }
            pre { code { "leasehold serve --link" } }
            label { "Token" input type="password" name="token" autocomplete="current-password" required; }
            p.problem role="alert" { @if let Some(problem) = problem { (harmless(&problem.detail)) } }
            button.main { "Sign in" }
        }
    };
    let status = problem.map_or(StatusCode::OK, |problem| problem.response().status());
    respond(status, "Sign in", main)
}

fn respond(status: StatusCode, title: &str, main: Html) -> HttpResponse {
    let text = whole(&Page { title: title.into(), main }, None).into_string();
    HttpResponse::build(status).content_type("text/html; charset=utf-8").body(text)
}

/// Sets the cookie, or with an empty value removes it.
fn with_cookie(
    web: &Web,
    request: &HttpRequest,
    value: &str,
    mut response: HttpResponse,
) -> HttpResponse {
    let (name, scope) = (cookie_name(request), web.site.cookie_scope(request));
    let age = if web.access.browser.is_some() { OPENED_AGE } else { COOKIE_AGE };
    let age = if value.is_empty() { 0 } else { age };
    let cookie = format!("{name}={value}; {scope}; Max-Age={age}; HttpOnly; SameSite=Strict");
    if let Ok(cookie) = HeaderValue::try_from(cookie) {
        response.headers_mut().insert(header::SET_COOKIE, cookie);
    }
    response
}

fn header_of(request: &HttpRequest, name: HeaderName) -> &str {
    request.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// Whether a browser has sent a form. The script and programs get JSON.
fn is_form(request: &HttpRequest) -> bool {
    header_of(request, header::CONTENT_TYPE).starts_with("application/x-www-form-urlencoded")
        && request.headers().contains_key(header::ORIGIN)
}

fn signed_in(is_signed_in: bool) -> HttpResponse {
    HttpResponse::Ok().json(json!({ "signed_in": is_signed_in }))
}

async fn read_token(request: &HttpRequest, payload: &mut Payload) -> Answer<String> {
    #[derive(Deserialize)]
    struct Given {
        token: String,
    }

    let length = header_of(request, header::CONTENT_LENGTH).parse::<usize>();
    if is_form(request) && length.is_ok_and(|length| length <= LONGEST_TOKEN) {
        return Ok(post::read(request, payload).await?.text("token").to_owned());
    }
    let body = read_body(request, payload, LONGEST_TOKEN).await?;
    Ok(serde_json::from_slice::<Given>(&body).map_err(Problem::invalid)?.token)
}

pub(super) async fn post(
    web: Data<Web>,
    request: HttpRequest,
    mut payload: Payload,
) -> HttpResponse {
    let wrong = || Problem::new(401, "wrong_token", "unknown token");
    let token = read_token(&request, &mut payload).await;
    let session = token.and_then(|token| web.access.exchange(token.trim()).ok_or_else(wrong));
    let response = match (session, is_form(&request)) {
        (Ok(session), true) => with_cookie(&web, &request, &session, see_other("/")),
        (Ok(session), false) => with_cookie(&web, &request, &session, signed_in(true)),
        (Err(problem), true) => form(ADVICE, Some(&problem)),
        (Err(problem), false) => problem.response(),
    };
    leave_unread(payload, &response);
    response
}

/// Browsers omit a `SameSite=Strict` cookie on a redirect that began at another site, so a page performs the redirect.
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
    let browser = web.access.browser.as_ref();
    let main = html! {
        div {
            h1 { "You are signed in" }
            p { a href=(browser.map_or("/", |it| &it.first_page)) data-go data-user=[browser.map(|it| &it.user)]
                data-password=[browser.map(|it| &it.password)] { "Continue" } }
        }
    };
    with_cookie(&web, &request, &session, respond(StatusCode::OK, "Signed in", main))
}

/// Gives a link to the browser that `leasehold open` has started.
pub(super) async fn redeem_ticket(
    web: Data<Web>,
    request: HttpRequest,
    ticket: Path<String>,
) -> HttpResponse {
    let server = request.app_config().local_addr();
    if let Some((browser, client)) = web.access.browser.as_ref().zip(request.peer_addr())
        && browser.has_ticket()
        && web::block(move || is_users_own(client, server)).await.unwrap_or(false)
        && browser.take_ticket(&ticket)
        && let Ok(link) = web.access.link()
    {
        return see_other(&format!("/sign-in/{link}"));
    }
    see_other("/sign-in")
}

/// A browser remembers the password that the script gives it only after a challenge.
pub(super) async fn challenge(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    if web.access.browser.is_none() || request.extensions().contains::<HasPassword>() {
        return HttpResponse::NoContent().finish();
    }
    let challenge = (header::WWW_AUTHENTICATE, "Basic realm=\"leasehold\"");
    HttpResponse::Unauthorized().insert_header(challenge).finish()
}

/// Sets the cookie of a link again. A link is opened without an `Origin`, so behind some proxies only this request reveals HTTPS.
pub(super) async fn confirm(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    let session = cookies(&request).find(|cookie| web.access.is_session(cookie));
    session.map_or_else(
        || signed_in(false),
        |session| with_cookie(&web, &request, session, signed_in(true)),
    )
}

pub(super) async fn sign_out(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    let (shared, sessions) =
        (web.clone(), cookies(&request).map(str::to_owned).collect::<Vec<_>>());
    let end = move || sessions.iter().try_for_each(|cookie| shared.access.sign_out(cookie));
    let ended = web::block(end).await.unwrap_or_else(|error| Err(io::Error::other(error)));
    let ended = ended.map_err(|error| {
        let detail = format!(
            "cannot store the sign-out in the server's state directory: {error}. \
             The cookie was removed, but a copy of it is valid until the operator revokes your token"
        );
        Problem::new(500, "sign_out_failed", detail)
    });
    let wants_page = is_form(&request) || header_of(&request, header::ACCEPT).contains("text/html");
    let response = match (ended, wants_page) {
        (Ok(()), true) => see_other("/sign-in"),
        (Ok(()), false) => signed_in(false),
        (Err(problem), true) => form(ADVICE, Some(&problem)),
        (Err(problem), false) => problem.response(),
    };
    with_cookie(&web, &request, "", response)
}

/// The owner of the request's session. A request with a token has none, and cannot sign out.
pub(super) fn session_of(web: &Web, request: &HttpRequest) -> Option<Caller> {
    web.access.caller(request).filter(|_| !request.headers().contains_key(header::AUTHORIZATION))
}

pub(super) fn footer(caller: &Caller, is_opened: bool) -> Html {
    html! {
        footer {
            span.soft {
                "Signed in "
                @if let Some(name) = &caller.name { "as " b { (harmless(name)) } " " }
                @if is_opened { "while " code { "leasehold open" } " is running" } @else { "with the scope " (caller.scope.as_str()) }
            }
            form method="post" action="/sign-out" { button { "Sign out" } }
        }
    }
}
