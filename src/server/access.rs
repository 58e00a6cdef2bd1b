//! Who sent a request, and what they may do.

mod browser;
mod sessions;
mod tokens;

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use actix_web::http::header;
use actix_web::{HttpMessage, HttpRequest};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use subtle::ConstantTimeEq;

pub(crate) use browser::{Browser, HasPassword};
use sessions::Sessions;
pub(crate) use sessions::{COOKIE_AGE, cookie_name, cookies};
use tokens::Tokens;
pub(crate) use tokens::{Token, TokenFile};

/// What a token allows. Each scope includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scope {
    /// See everything.
    Read,
    /// Submit tasks.
    Submit,
    /// Change tasks, limits and schedules.
    Operate,
}

impl Scope {
    const ALL: [Scope; 3] = [Scope::Operate, Scope::Submit, Scope::Read];

    pub(crate) fn parse(text: &str) -> Option<Scope> {
        Scope::ALL.into_iter().find(|scope| scope.as_str().eq_ignore_ascii_case(text))
    }

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Scope::Read => "read",
            Scope::Submit => "submit",
            Scope::Operate => "operate",
        }
    }
}

/// The sender of a request.
#[derive(Debug, Clone)]
pub(crate) struct Caller {
    pub scope: Scope,
    /// The name of the token. A token without a name acts as the user who runs the server.
    pub name: Option<String>,
}

/// The tokens and sessions of this server.
#[derive(Debug)]
pub(crate) struct Access {
    tokens: Tokens,
    sessions: Sessions,
    pub(super) browser: Option<Browser>,
}

impl Access {
    /// Reads the tokens from the state directory, or creates them.
    pub(crate) fn load(state_dir: &Path) -> io::Result<Access> {
        Ok(Access {
            tokens: Tokens::load(state_dir)?,
            sessions: Sessions::new(state_dir),
            browser: None,
        })
    }

    /// Accepts one new token, which is never written to a file.
    pub(crate) fn ephemeral(state_dir: &Path) -> io::Result<Access> {
        Ok(Access {
            tokens: Tokens::ephemeral()?,
            sessions: Sessions::new(state_dir),
            browser: None,
        })
    }

    /// Accepts only the browsers that `leasehold open` signs in.
    pub(crate) fn for_browser(state_dir: &Path, first_page: String) -> io::Result<Access> {
        Ok(Access { browser: Some(Browser::new(first_page)?), ..Access::ephemeral(state_dir)? })
    }

    pub(crate) fn file(state_dir: &Path) -> PathBuf {
        tokens::path(state_dir)
    }

    /// Creates the last part of a link that signs a browser in, once.
    pub(crate) fn link(&self) -> io::Result<String> {
        sessions::link(&self.strongest()?)
    }

    /// As [`Access::link`], for the token with this name, or for the default token of this scope.
    pub(crate) fn link_for(&self, label: &str) -> io::Result<String> {
        let tokens = self.tokens.current();
        let token = tokens.iter().find(|token| token.answers_to(label));
        sessions::link(token.ok_or_else(|| tokens::unknown(label, tokens.iter()))?)
    }

    /// Returns the value of the cookie for a link that was not used yet.
    pub(crate) fn redeem(&self, link: &str) -> Option<String> {
        self.sessions.redeem(&self.tokens.current(), link)
    }

    /// Returns the value of the cookie for a token.
    pub(crate) fn exchange(&self, secret: &str) -> Option<String> {
        known(&self.tokens.current(), secret).map(sessions::session)
    }

    pub(crate) fn is_session(&self, cookie: &str) -> bool {
        self.sessions.is_open(&self.tokens.current(), cookie)
    }

    /// Makes a cookie invalid. It blocks until that is on disk.
    pub(crate) fn sign_out(&self, cookie: &str) -> io::Result<()> {
        self.sessions.end(&self.tokens.current(), cookie)
    }

    /// The sender of this request, if it has a valid token or cookie.
    pub(crate) fn caller(&self, request: &HttpRequest) -> Option<Caller> {
        let tokens = self.tokens.current();
        let token = match request.headers().get(header::AUTHORIZATION) {
            Some(given) => {
                let (scheme, secret) = given.to_str().ok()?.split_once(' ')?;
                known(&tokens, secret.trim()).filter(|_| scheme.eq_ignore_ascii_case("bearer"))?
            }
            None => self.sessions.signer(&tokens, request)?,
        };
        let lacks_password =
            self.browser.is_some() && !request.extensions().contains::<HasPassword>();
        let scope = if lacks_password { Scope::Read } else { token.scope };
        Some(Caller { scope, name: token.name.clone() })
    }

    /// The secret of the unnamed token with the widest scope.
    pub(crate) fn strongest_secret(&self) -> io::Result<String> {
        Ok(self.strongest()?.secret)
    }

    /// A named token is the last resort, since the user who runs the server would act under its name.
    fn strongest(&self) -> io::Result<Token> {
        let rank = |token: &&Token| (token.name.is_none(), token.scope);
        let best = self.tokens.current().iter().max_by_key(rank).cloned();
        best.ok_or_else(|| io::Error::new(ErrorKind::NotFound, "the server has no token"))
    }
}

fn known<'a>(tokens: &'a [Token], secret: &str) -> Option<&'a Token> {
    let is_same = |token: &&Token| bool::from(token.secret.as_bytes().ct_eq(secret.as_bytes()));
    tokens.iter().filter(is_same).max_by_key(|token| token.scope)
}

pub(super) fn random() -> io::Result<String> {
    let mut bytes = [0; 24];
    getrandom::fill(&mut bytes).map_err(io::Error::other)?;
    Ok(URL_SAFE_NO_PAD.encode(bytes))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    use actix_web::test::TestRequest;

    use super::*;

    fn scope(access: &Access, name: header::HeaderName, value: &str) -> Option<Scope> {
        let request = TestRequest::default().insert_header((name, value)).to_http_request();
        access.caller(&request).map(|caller| caller.scope)
    }

    #[test]
    fn tokens_links_and_cookies_allow_what_they_say() {
        let dir = tempfile::tempdir().unwrap();
        let access = Access::load(dir.path()).unwrap();
        let file = Access::file(dir.path());
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
        let text = fs::read_to_string(&file).unwrap();
        for wanted in Scope::ALL {
            let line = text.lines().find(|line| line.starts_with(wanted.as_str())).unwrap();
            let token = line.split_once(' ').unwrap().1;
            let bearer = format!("Bearer {token}");
            assert_eq!(scope(&access, header::AUTHORIZATION, &bearer), Some(wanted));
            assert_eq!(scope(&access, header::AUTHORIZATION, &bearer[..bearer.len() - 1]), None);
            let cookie = format!("a=b; leasehold-8080={}", access.exchange(token).unwrap());
            assert_eq!(scope(&access, header::COOKIE, &cookie), Some(wanted), "{cookie}");
            let stronger = cookie.replace(wanted.as_str(), "operate");
            assert_eq!(
                scope(&access, header::COOKIE, &stronger).is_some(),
                wanted == Scope::Operate
            );
        }
        // Another process of the same user can make a link, which works once.
        let link = Access::load(dir.path()).unwrap().link().unwrap();
        assert!(access.redeem(&link).is_some());
        assert!(access.redeem(&link).is_none());
        let old = access.link().unwrap();
        let mut later = Access::load(dir.path()).unwrap();
        later.sessions.started_at += 60.0;
        assert!(later.redeem(&old).is_none(), "a restart forgets which links were used");
        let session =
            access.exchange(text.lines().last().unwrap().split_once(' ').unwrap().1).unwrap();
        assert!(access.redeem(&session).is_none());

        fs::set_permissions(&file, fs::Permissions::from_mode(0o644)).unwrap();
        assert!(Access::load(dir.path()).unwrap_err().to_string().contains("chmod 600"));
    }
}
