//! The credentials of `leasehold open`. They exist only in the memory of this process and of the browser.
//!
//! A browser sends its cookies to every port of a host, and writes cookies and web storage to files that a sandboxed agent can read.
//! It keeps an HTTP password in memory, and sends it to one origin. So the cookie only reads, and changes need the password too.

use std::io;
use std::sync::{Mutex, PoisonError};

use actix_web::http::header::HeaderValue;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use subtle::ConstantTimeEq;

use super::random;

/// Marks a request that came with the password.
pub(crate) struct HasPassword;

#[derive(Debug)]
pub(crate) struct Browser {
    /// Random, since Firefox would reuse the password that an earlier server on this port had for the same user.
    pub user: String,
    pub password: String,
    /// The path that a browser opens after it has signed in.
    pub first_page: String,
    /// It appears in process arguments, so it works only for a client that the kernel identifies as the user's own program.
    ticket: Mutex<Option<String>>,
}

impl Browser {
    pub(super) fn new(first_page: String) -> io::Result<Browser> {
        Ok(Browser { user: random()?, password: random()?, first_page, ticket: Mutex::default() })
    }

    pub(crate) fn accepts(&self, authorization: &HeaderValue) -> bool {
        let expected = STANDARD.encode(format!("{}:{}", self.user, self.password));
        authorization.as_bytes().ct_eq(format!("Basic {expected}").as_bytes()).into()
    }

    pub(crate) fn new_ticket(&self) -> io::Result<String> {
        Ok(self.ticket.lock().unwrap_or_else(PoisonError::into_inner).insert(random()?).clone())
    }

    pub(crate) fn has_ticket(&self) -> bool {
        self.ticket.lock().unwrap_or_else(PoisonError::into_inner).is_some()
    }

    /// Uses up the ticket, if this is it.
    pub(crate) fn take_ticket(&self, given: &str) -> bool {
        let mut ticket = self.ticket.lock().unwrap_or_else(PoisonError::into_inner);
        ticket.take_if(|ticket| ticket.as_bytes().ct_eq(given.as_bytes()).into()).is_some()
    }
}
