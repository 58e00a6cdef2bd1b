//! Sign-in links and the sessions of browsers. Each is signed by a token, and ends with it.

mod ended;

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use actix_web::HttpRequest;
use actix_web::http::header;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use leasehold::internal::clock::{Clock, SystemClock};
use sha2::Sha256;
use subtle::ConstantTimeEq;

use super::random;
use super::tokens::Token;
use ended::{Ended, Record};

/// How long a link to sign in works, and how long a browser stays signed in, in seconds.
const LINK: f64 = 600.0;
const SESSION: f64 = 30.0 * 86400.0;

/// How long browsers keep the cookie, in seconds.
pub(crate) const COOKIE_AGE: i64 = SESSION as i64;

#[derive(Debug)]
pub(super) struct Sessions {
    /// Links from before the start do not work, since nobody knows whether they were used.
    pub started_at: f64,
    /// The links that were used, with the times until which they would work.
    used: Mutex<BTreeMap<String, f64>>,
    ended: Ended,
}

impl Sessions {
    pub(super) fn new(state_dir: &Path) -> Sessions {
        Sessions {
            started_at: SystemClock.now(),
            used: Mutex::default(),
            ended: Ended::new(state_dir),
        }
    }

    /// Returns the value of the cookie for a link that was not used yet.
    pub(super) fn redeem(&self, tokens: &[Token], link: &str) -> Option<String> {
        let (words, signer) = verified(tokens, "link", link)?;
        let made_at: f64 = words.split_once('.')?.1.rsplit_once('.')?.0.parse().ok()?;
        let now = SystemClock.now();
        // The clock of a link has fewer digits than that of the start.
        if made_at < self.started_at - 0.001 || now > made_at + LINK {
            return None;
        }
        let mut used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        used.retain(|_, until| *until > now);
        used.insert(link.to_owned(), made_at + LINK).is_none().then(|| session(signer))
    }

    /// The token that has signed the cookie of this request.
    pub(super) fn signer<'a>(
        &self,
        tokens: &'a [Token],
        request: &HttpRequest,
    ) -> Option<&'a Token> {
        cookies(request).find_map(|cookie| self.open(tokens, cookie)).map(|(signer, _)| signer)
    }

    pub(super) fn is_open(&self, tokens: &[Token], cookie: &str) -> bool {
        self.open(tokens, cookie).is_some()
    }

    /// Ends the session of a cookie, for every server of this state directory.
    pub(super) fn end(&self, tokens: &[Token], cookie: &str) -> io::Result<()> {
        let Some((_, record)) = self.open(tokens, cookie) else { return Ok(()) };
        self.ended.insert(&record, SystemClock.now() as i64)
    }

    /// Checks a cookie, `SCOPE.EXPIRY.NONCE.SIGNATURE`. Those of earlier releases have no nonce.
    fn open<'a>(&self, tokens: &'a [Token], cookie: &str) -> Option<(&'a Token, Record)> {
        let (words, signer) = verified(tokens, "session", cookie)?;
        let record = Record {
            token: sign(&signer.secret, "token id", ""),
            session: sign(&signer.secret, "session id", words),
            expiry: words.split('.').nth(1)?.parse().ok()?,
        };
        let is_open = (SystemClock.now() as i64) < record.expiry && !self.ended.contains(&record);
        is_open.then_some((signer, record))
    }
}

/// Creates the last part of a link that signs a browser in, once.
pub(super) fn link(token: &Token) -> io::Result<String> {
    let words = format!("{}.{:.3}.{}", token.scope.as_str(), SystemClock.now(), random()?);
    Ok(format!("{words}.{}", sign(&token.secret, "link", &words)))
}

/// The value of a cookie, which is valid as long as its token.
pub(super) fn session(token: &Token) -> String {
    // The nonce lets one browser sign out without the others.
    let (expiry, nonce) = (SystemClock.now() + SESSION, random().unwrap_or_default());
    let words = format!("{}.{expiry:.0}.{nonce}", token.scope.as_str());
    format!("{words}.{}", sign(&token.secret, "session", &words))
}

/// Browsers send the cookies of all ports of a machine to each of them.
pub(crate) fn cookie_name(request: &HttpRequest) -> String {
    let port = request.app_config().local_addr().port();
    format!("leasehold-{port}")
}

/// The values of this server's cookies. A browser has one for each path at which it has signed in.
pub(crate) fn cookies(request: &HttpRequest) -> impl Iterator<Item = &str> {
    let name = cookie_name(request);
    let headers = request.headers().get_all(header::COOKIE);
    // The cookies of other programs on this host may have any bytes.
    let pairs = headers.flat_map(|value| value.as_bytes().split(|byte| *byte == b';'));
    let pairs = pairs.filter_map(|pair| str::from_utf8(pair).ok()?.trim().split_once('='));
    pairs.filter(move |(other, _)| *other == name).map(|(_, value)| value)
}

/// Checks a signature. Returns the signed words and the token that signed them.
fn verified<'a, 'b>(
    tokens: &'b [Token],
    purpose: &str,
    signed: &'a str,
) -> Option<(&'a str, &'b Token)> {
    let (words, signature) = signed.rsplit_once('.')?;
    let scope = words.split('.').next()?;
    let is_right = |token: &&Token| {
        let expected = sign(&token.secret, purpose, words);
        token.scope.as_str() == scope && bool::from(expected.as_bytes().ct_eq(signature.as_bytes()))
    };
    tokens.iter().find(is_right).map(|signer| (words, signer))
}

fn sign(token: &str, purpose: &str, words: &str) -> String {
    let Ok(mut mac) = Hmac::<Sha256>::new_from_slice(token.as_bytes()) else {
        return random().unwrap_or_default();
    };
    mac.update(purpose.as_bytes());
    mac.update(b" ");
    mac.update(words.as_bytes());
    URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes())
}
