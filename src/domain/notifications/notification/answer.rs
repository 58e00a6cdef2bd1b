//! Interprets the HTTP response to a notification.

use jiff::fmt::rfc2822;

use super::Failed;
use super::text::shortened;
use crate::domain::text::secret::{HIDDEN, masked};

/// How much of a response's body is read.
pub(crate) const BODY_BYTES: usize = 2048;
const QUOTED_CHARS: usize = 300;

/// A response.
#[derive(Debug, Clone, Default)]
pub(crate) struct Answer {
    pub status: u16,
    pub retry_after: Option<String>,
    /// The beginning of the body, if it was read.
    pub body: String,
}

impl Answer {
    /// As [`judge`], but quotes the body, where services explain a refusal. A body that echoes one of the `secrets` does not
    /// reveal it. Returns the answer in a few words.
    pub fn judge(&self, secrets: &[&str], now: f64) -> Result<String, Failed> {
        let secrets = secrets.iter().filter(|secret| secret.len() > 1);
        let body = secrets.fold(self.body.clone(), |body, secret| body.replace(secret, HIDDEN));
        let body = shortened(&masked(&body), QUOTED_CHARS);
        let quote = if body.is_empty() { body } else { format!(": {body}") };
        let Err(mut failed) = judge(self.status, self.retry_after.as_deref(), now) else {
            return Ok(format!("HTTP {}{quote}", self.status));
        };
        failed.error += &quote;
        if self.status == 429 && failed.wait.is_none() {
            // Discord has the delay in the body, too.
            let body: serde_json::Value = serde_json::from_str(&self.body).unwrap_or_default();
            failed.wait = body["retry_after"].as_f64();
        }
        Err(failed)
    }
}

/// Decides from the HTTP status whether the receiver has accepted the notification.
///
/// `retry_after` is the response's header of that name. `now` is in Unix seconds. Only 2xx is success. 3xx is final,
/// because redirects are not followed. 4xx is final too, except 408, 425 and 429. After all others, the notification is
/// sent again.
///
/// # Errors
/// The receiver has not accepted the notification.
///
/// ```
/// use leasehold::internal::domain::notification::judge;
/// assert!(judge(204, None, 0.0).is_ok());
/// assert!(judge(410, None, 0.0).unwrap_err().is_final);
/// assert_eq!(judge(503, Some("120"), 0.0).unwrap_err().wait, Some(120.0));
/// ```
pub fn judge(status: u16, retry_after: Option<&str>, now: f64) -> Result<(), Failed> {
    let mut failed = Failed::again(format!("the server returned HTTP {status}"));
    match status {
        200..=299 => return Ok(()),
        300..=399 => {
            failed.error += ", and redirects are not followed: use the final URL";
            failed.is_final = true;
        }
        408 | 425 | 429 | 500..=599 => {
            failed.wait = retry_after.and_then(|text| wait(text, now));
        }
        400..=499 => failed.is_final = true,
        _ => {}
    }
    Err(failed)
}

/// Reads a `Retry-After` header: a number of seconds, or a date.
fn wait(text: &str, now: f64) -> Option<f64> {
    let text = text.trim();
    if text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
        return text.parse().ok();
    }
    let until = rfc2822::parse(text).ok()?.timestamp().as_second();
    Some((until as f64 - now).max(0.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_some_errors_are_final() {
        let finality = |status| judge(status, None, 0.0).err().map(|failed| failed.is_final);
        for status in [200, 201, 202, 204, 299] {
            assert_eq!(finality(status), None, "{status}");
        }
        for status in [301, 302, 307, 308, 400, 401, 403, 404, 410, 422] {
            assert_eq!(finality(status), Some(true), "{status}");
        }
        for status in [101, 408, 425, 429, 500, 502, 503, 504, 599, 600, 999] {
            assert_eq!(finality(status), Some(false), "{status}");
        }
    }

    #[test]
    fn a_body_is_quoted_without_secrets_and_may_ask_for_a_wait() {
        let answer = |status, body: &str| {
            Answer { status, retry_after: None, body: body.into() }.judge(&["/", "/hunter2"], 0.0)
        };
        assert_eq!(answer(200, "ok\n"), Ok("HTTP 200: ok".into()));
        let refused = answer(404, "Cannot POST /hunter2\n\u{1b}a/b").unwrap_err();
        assert_eq!(refused.error, "the server returned HTTP 404: Cannot POST *** a/b");
        assert_eq!(answer(429, r#"{"retry_after": 1.5}"#).unwrap_err().wait, Some(1.5));
    }

    #[test]
    fn a_wait_is_seconds_or_a_date() {
        let wait = |text| judge(429, Some(text), 1_445_412_400.0).unwrap_err().wait;
        assert_eq!(wait(" 7 "), Some(7.0));
        assert_eq!(wait("0.25"), Some(0.25));
        assert_eq!(wait("Wed, 21 Oct 2015 07:28:00 GMT"), Some(80.0));
        assert_eq!(wait("Wed, 21 Oct 2015 07:26:00 GMT"), Some(0.0), "it has passed");
        for nonsense in ["soon", "-1", "1e3", "Wed, 99 Oct 2015 07:28:00 GMT"] {
            assert_eq!(wait(nonsense), None, "{nonsense}");
        }
        // The cap is applied later.
        assert_eq!(wait(&"9".repeat(400)), Some(f64::INFINITY));
        assert_eq!(judge(500, Some("5"), 0.0).unwrap_err().wait, Some(5.0));
        assert_eq!(judge(404, Some("5"), 0.0).unwrap_err().wait, None);
    }
}
