//! The formats of chat and push services, and the request that each of them expects.
//!
//! The outbox always holds the JSON document. It is converted for each attempt.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;

use super::destination::{Destination, Format, HttpTarget};
use super::document::Message;
use super::text::{markdown_escaped, shortened};

/// Slack splits longer messages. Mattermost accepts this length in every version.
const SLACK_CHARS: usize = 4000;
const DISCORD_CHARS: usize = 2000;
/// From 4096 bytes on, ntfy turns a message into an attachment.
const NTFY_BYTES: usize = 4000;
const NTFY_TITLE_CHARS: usize = 120;
/// Discord's message flag that turns link previews off.
const SUPPRESS_EMBEDS: u32 = 1 << 2;
const JSON: &str = "application/json";

/// The parts of a request that depend on the format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Post {
    /// Path and query.
    pub path: String,
    pub headers: Vec<(&'static str, String)>,
    pub body: String,
}

impl Format {
    /// The format of a destination, from its prefix or else its host.
    pub fn of(to: &str) -> Format {
        match (Format::split(to).0, Destination::parse(to)) {
            (Some(format), _) => format,
            (None, Ok(Destination::Http(target))) => Format::of_host(&target),
            (None, _) => Format::Json,
        }
    }

    /// The format of a service's own host.
    pub fn of_host(target: &HttpTarget) -> Format {
        let host = target.host.trim_end_matches('.');
        let discord = host.trim_start_matches("ptb.").trim_start_matches("canary.");
        match host {
            // The triggers of Slack's workflows, and ntfy's templates, pick their fields from the document.
            "hooks.slack.com" | "hooks.slack-gov.com" if target.path.starts_with("/services/") => {
                Format::Slack
            }
            "ntfy.sh" if !has_parameter(&target.path, &["x-template", "template", "tpl"]) => {
                Format::Ntfy
            }
            _ if ["discord.com", "discordapp.com"].contains(&discord) => Format::Discord,
            _ => Format::Json,
        }
    }

    /// Converts a stored document for the receiver at `path`.
    pub fn post(self, path: &str, document: &str) -> Post {
        let post = |path: &str, body: String| Post {
            path: path.to_owned(),
            headers: vec![("content-type", JSON.into())],
            body,
        };
        let text = |max, escape: fn(&str) -> String| {
            // The services count UTF-16 units or characters, and no text has fewer of the first.
            Message::of(document).body(max, |text| text.encode_utf16().count(), escape)
        };
        match self {
            Format::Json => post(path, document.to_owned()),
            Format::Slack => {
                // The text has no angle brackets left.
                let text = text(SLACK_CHARS, |line| line.replace('&', "&amp;"));
                let body = json!({"text": text, "mrkdwn": false, "unfurl_links": false, "unfurl_media": false});
                post(path, body.to_string())
            }
            Format::Mattermost => {
                post(path, json!({"text": text(SLACK_CHARS, markdown_escaped)}).to_string())
            }
            Format::Discord => {
                let text = text(DISCORD_CHARS, markdown_escaped);
                let bare = path.split('?').next().unwrap_or_default();
                let body = match bare.trim_end_matches('/').ends_with("/slack") {
                    true => json!({"text": text}),
                    false => {
                        json!({"content": text, "allowed_mentions": {"parse": []}, "flags": SUPPRESS_EMBEDS})
                    }
                };
                // Without `wait`, Discord also confirms a message that it fails to save.
                let wait = match (has_parameter(path, &["wait"]), path.contains('?')) {
                    (true, _) => "",
                    (false, true) => "&wait=true",
                    (false, false) => "?wait=true",
                };
                post(&format!("{path}{wait}"), body.to_string())
            }
            Format::Ntfy => ntfy(path, &Message::of(document)),
        }
    }
}

fn ntfy(path: &str, message: &Message) -> Post {
    let (priority, tag) = match message.needs_attention {
        true => ("high", "warning"),
        false if message.is_success => ("default", "white_check_mark"),
        false => ("default", "information_source"),
    };
    let title = header_value(&shortened(&message.title, NTFY_TITLE_CHARS));
    let mut settings: Vec<(&[&'static str], String)> = vec![
        (&["x-title", "title", "t"], title),
        (&["x-priority", "priority", "prio", "p"], priority.into()),
        (&["x-tags", "tags", "tag", "ta"], tag.into()),
    ];
    if let Some(link) = &message.link {
        settings.push((&["x-click", "click"], link.clone()));
    }
    // A header would override what the user has put in the URL.
    let unset = settings.into_iter().filter(|(names, _)| !has_parameter(path, names));
    let mut headers = vec![("content-type", "text/plain; charset=utf-8".to_owned())];
    headers.extend(unset.map(|(names, value)| (names[0], value)));
    let body = message.body(NTFY_BYTES, str::len, str::to_owned);
    Post { path: path.to_owned(), headers, body }
}

/// Encodes a text as in RFC 2047, unless it is plain ASCII that does not look encoded.
fn header_value(text: &str) -> String {
    match text.bytes().all(|byte| (b' '..=b'~').contains(&byte)) && !text.contains("=?") {
        true => text.to_owned(),
        false => format!("=?UTF-8?B?{}?=", STANDARD.encode(text)),
    }
}

fn has_parameter(path: &str, names: &[&str]) -> bool {
    let query = path.split_once('?').map_or("", |(_, query)| query);
    query.split('&').any(|pair| names.contains(&pair.split('=').next().unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn document(title: &str, text: &str) -> String {
        json!({"title": title, "text": text, "data": {"needs_attention": true}}).to_string()
    }

    fn body(format: Format, path: &str, text: &str) -> Value {
        serde_json::from_str(&format.post(path, &document("t", text)).body).unwrap()
    }

    #[test]
    fn a_format_is_named_or_follows_from_the_host() {
        for (to, format) in [
            ("https://hooks.slack.com/services/T/B/x", Format::Slack),
            ("https://HOOKS.slack.com./services/T/B/x", Format::Slack),
            ("https://hooks.slack.com/triggers/T/1/x", Format::Json),
            ("https://hooks.slack.com.example.com/services/T/B/x", Format::Json),
            ("https://discord.com/api/webhooks/1/x", Format::Discord),
            ("https://canary.discordapp.com/api/v10/webhooks/1/x/slack", Format::Discord),
            ("https://notdiscord.com/api/webhooks/1/x", Format::Json),
            ("https://ntfy.sh/topic?auth=x", Format::Ntfy),
            ("https://ntfy.sh/topic?tpl=yes&m=x", Format::Json),
            ("json+https://ntfy.sh/topic", Format::Json),
            ("NTFY+http://push.example.com:8080/topic", Format::Ntfy),
            ("mattermost+https://chat.example.com/hooks/x", Format::Mattermost),
            ("https://example.com/ntfy.sh", Format::Json),
            ("command:ntfy.sh", Format::Json),
        ] {
            assert_eq!(Format::of(to), format, "{to}");
            assert!(Destination::parse(to).is_ok(), "{to}");
        }
        for to in ["ntfy+command:x", "ntfy+", "teams+https://h/", "ntfy+ntfy+https://h/", "ntfyé"]
        {
            assert!(Destination::parse(to).is_err(), "{to}");
        }
    }

    #[test]
    fn each_service_gets_its_own_escapes() {
        let text = "a & *b* <!channel>\n- c";
        let slack = body(Format::Slack, "/", text);
        assert_eq!(slack["text"], "a &amp; *b* ‹!channel›\n- c");
        assert_eq!([&slack["mrkdwn"], &slack["unfurl_links"]], [false, false]);
        let markdown = "a & \\*b\\* ‹!channel›\n\\- c";
        let discord = json!({"content": markdown, "allowed_mentions": {"parse": []}, "flags": 4});
        assert_eq!(body(Format::Discord, "/x", text), discord);
        assert_eq!(body(Format::Discord, "/x/slack?thread_id=1", text), json!({"text": markdown}));
        assert_eq!(body(Format::Mattermost, "/", text), json!({"text": markdown}));
    }

    #[test]
    fn discord_is_asked_to_confirm() {
        for (given, sent) in [
            ("/x", "/x?wait=true"),
            ("/x?thread_id=1", "/x?thread_id=1&wait=true"),
            ("/x?wait=false", "/x?wait=false"),
        ] {
            assert_eq!(Format::Discord.post(given, &document("t", "x")).path, sent);
        }
    }

    #[test]
    fn the_limits_hold_after_escaping() {
        for line in ["&*😀".repeat(20) + "\n", "&*😀".into()] {
            let text = format!("first\n{}", line.repeat(3000));
            let units = |body: &Value| body.as_str().unwrap().encode_utf16().count();
            assert!(units(&body(Format::Slack, "/", &text)["text"]) <= 4000);
            assert!(units(&body(Format::Discord, "/", &text)["content"]) <= 2000);
            assert!(units(&body(Format::Discord, "/slack", &text)["text"]) <= 2000);
            let ntfy = Format::Ntfy.post("/", &document("t", &text)).body;
            assert!(ntfy.len() < 4096 && ntfy.starts_with("first\n"), "{ntfy}");
        }
    }

    #[test]
    fn ntfy_gets_ascii_headers_unless_the_url_has_the_setting() {
        let headers = |path, title| Format::Ntfy.post(path, &document(title, "x")).headers;
        let plain = headers("/t", "a failed");
        assert_eq!(
            plain[1..],
            [("x-title", "a failed"), ("x-priority", "high"), ("x-tags", "warning")]
                .map(|(name, value)| (name, value.to_owned()))
        );
        assert_eq!(headers("/t", "é\r\nX: y")[1].1, "=?UTF-8?B?w6kgWDogeQ==?=");
        assert_eq!(headers("/t", "=?x")[1].1, "=?UTF-8?B?PT94?=");
        assert_eq!(headers("/t?auth=x&p=1&tags=a", "a failed"), plain[..2]);
    }

    #[test]
    fn a_document_of_an_earlier_release_gets_a_text() {
        let old = json!({"data": {"task_id": "bafca2ca-e59b", "status": "timed_out"}}).to_string();
        let post = Format::Ntfy.post("/t", &old);
        assert_eq!(post.body, "Task bafca2ca timed out.");
        assert_eq!(post.headers[2].1, "high");
    }
}
