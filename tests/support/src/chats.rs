//! Mocks of Slack, Discord and ntfy, which reject what the services reject, and what they would show wrongly.

use serde_json::Value;

use crate::receiver::{Receiver, Request};

/// The access token of the protected ntfy topic `private`.
pub const TOKEN: &str = "tk_0123456789";

pub fn answer(status: u16, body: &str) -> Option<String> {
    Some(format!("HTTP/1.1 {status} X\r\ncontent-length: {}\r\n\r\n{body}", body.len()))
}

/// Serves `/services/…` as Slack, `/api/webhooks/…` as Discord, and other paths as ntfy.
pub fn start() -> Receiver {
    Receiver::judging(|_, request| {
        let path = request.path.split('?').next().unwrap();
        match path {
            _ if path.starts_with("/services/") => slack(request),
            _ if path.starts_with("/api/webhooks/") => {
                discord(request, if path.ends_with("/slack") { "text" } else { "content" })
            }
            "/private" if request.header("authorization") != format!("Bearer {TOKEN}") => {
                answer(403, r#"{"code":40301,"http":403,"error":"forbidden"}"#)
            }
            _ => ntfy(request),
        }
    })
}

/// The text that a service shows.
pub fn shown(request: &Request) -> String {
    let text = field(request, "content").or_else(|| field(request, "text"));
    text.unwrap_or_else(|| String::from_utf8(request.body.clone()).unwrap())
}

fn field(request: &Request, name: &str) -> Option<String> {
    let body: Value = serde_json::from_slice(&request.body).ok()?;
    let text = body[name].as_str().filter(|_| request.header("content-type") == "application/json");
    text.filter(|text| !text.is_empty()).map(str::to_owned)
}

fn slack(request: &Request) -> Option<String> {
    match field(request, "text") {
        None => answer(400, "no_text"),
        Some(text) if text.chars().count() > 4000 => answer(400, "this would be split"),
        Some(_) => answer(200, "ok"),
    }
}

fn discord(request: &Request, name: &str) -> Option<String> {
    match field(request, name) {
        None => answer(400, r#"{"message": "Cannot send an empty message", "code": 50006}"#),
        Some(text) if text.chars().count() > 2000 => {
            answer(400, r#"{"message": "Invalid Form Body", "code": 50035}"#)
        }
        Some(_) => answer(200, "{}"),
    }
}

fn ntfy(request: &Request) -> Option<String> {
    let priorities = ["", "min", "low", "default", "high", "max", "urgent"];
    if !priorities.contains(&request.header("x-priority")) {
        answer(400, r#"{"code":40007,"http":400,"error":"invalid priority parameter"}"#)
    } else if request.body.len() >= 4096 || str::from_utf8(&request.body).is_err() {
        answer(400, r#"{"code":40014,"http":400,"error":"attachments not allowed"}"#)
    } else {
        answer(200, r#"{"event":"message"}"#)
    }
}
