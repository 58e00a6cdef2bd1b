//! The spec of a task: encoded by the worker, decoded by the guardian.
//!
//! Strings end with a NUL. New fields go to the end, where older guardians do not look.

use std::ffi::{CStr, OsStr};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use super::messages::Token;
use crate::domain::settings::TaskLimits;
use crate::process::spawn::Prepared;

/// The maximum size of a spec. No kernel accepts arguments and an environment of this size.
pub(crate) const MAX_SPEC_BYTES: u64 = 64 * 1024 * 1024;

const NONE: u64 = u64::MAX;

/// The fixed-size part of a spec. Times are in nanoseconds. The kill deadline counts on the boot clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Terms {
    pub token: Token,
    pub kill_deadline: u64,
    pub grace: u64,
    pub lease_grace: u64,
    pub timeout: Option<u64>,
    pub limits: TaskLimits,
    pub no_new_privileges: bool,
    pub forwards_term: bool,
    /// The maximum number of bytes to keep of each output.
    pub log_cap: u64,
}

/// How a guardian serves a series of short tasks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reuse {
    /// Whether it may stay for another attempt, if this one is short.
    pub may_stay: bool,
    /// Whether it creates the logs, the socket and the token only when they are needed.
    pub defers_files: bool,
}

/// Writes a spec to the contained bytes.
pub(crate) struct Encoder(pub(crate) Vec<u8>);

impl Encoder {
    pub(crate) fn new(terms: &Terms) -> Self {
        let mut encoder = Self(Vec::with_capacity(1024));
        encoder.0.extend_from_slice(&terms.token);
        for number in [
            terms.kill_deadline,
            terms.grace,
            terms.lease_grace,
            terms.timeout.unwrap_or(NONE),
            terms.limits.open_files.unwrap_or(NONE),
            terms.limits.address_space.unwrap_or(NONE),
            terms.limits.cpu_seconds.unwrap_or(NONE),
            terms.no_new_privileges.into(),
            terms.forwards_term.into(),
            terms.log_cap,
        ] {
            encoder.number(number);
        }
        encoder
    }

    pub(crate) fn number(&mut self, number: u64) {
        self.0.extend_from_slice(&number.to_le_bytes());
    }

    /// Writes the parts as one string. No part may contain a NUL.
    pub(crate) fn string(&mut self, parts: &[&[u8]]) {
        let length: usize = parts.iter().map(|part| part.len()).sum();
        self.number(length as u64 + 1);
        for part in parts {
            self.0.extend_from_slice(part);
        }
        self.0.push(0);
    }

    pub(crate) fn reuse(&mut self, reuse: Reuse) {
        self.number(reuse.may_stay.into());
        self.number(reuse.defers_files.into());
    }

    pub(crate) fn command(&mut self, cwd: Option<&Path>, prepared: &Prepared) {
        self.string(&[cwd.map_or(OsStr::new(""), Path::as_os_str).as_bytes()]);
        self.string(&[prepared.program.as_os_str().as_bytes()]);
        self.number(prepared.argv.len() as u64);
        for argument in &prepared.argv {
            self.string(&[argument.as_bytes()]);
        }
        self.number(prepared.env.len() as u64);
        for (name, value) in &prepared.env {
            self.string(&[name.as_bytes(), b"=", value.as_bytes()]);
        }
    }
}

/// Reads a spec. Each method returns `None` if the bytes are invalid.
pub(crate) struct Decoder<'a>(pub(crate) &'a [u8]);

impl<'a> Decoder<'a> {
    pub(crate) fn terms(&mut self) -> Option<Terms> {
        let token = self.take(32)?.try_into().ok()?;
        Some(Terms {
            token,
            kill_deadline: self.number()?,
            grace: self.number()?,
            lease_grace: self.number()?,
            timeout: self.optional()?,
            limits: TaskLimits {
                open_files: self.optional()?,
                address_space: self.optional()?,
                cpu_seconds: self.optional()?,
            },
            no_new_privileges: self.number()? != 0,
            forwards_term: self.number()? != 0,
            log_cap: self.number()?,
        })
    }

    pub(crate) fn string(&mut self) -> Option<&'a CStr> {
        let length = self.number()?.try_into().ok()?;
        CStr::from_bytes_with_nul(self.take(length)?).ok()
    }

    pub(crate) fn strings(&mut self) -> Option<Vec<&'a CStr>> {
        let count = self.number()?;
        (0..count).map(|_| self.string()).collect()
    }

    pub(crate) fn reuse(&mut self) -> Option<Reuse> {
        Some(Reuse { may_stay: self.number()? != 0, defers_files: self.number()? != 0 })
    }

    pub(crate) fn number(&mut self) -> Option<u64> {
        Some(u64::from_le_bytes(self.take(8)?.try_into().ok()?))
    }

    fn optional(&mut self) -> Option<Option<u64>> {
        Some(Some(self.number()?).filter(|number| *number != NONE))
    }

    fn take(&mut self, length: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(length)?;
        self.0 = rest;
        Some(taken)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_spec_survives_encoding_and_a_truncated_one_is_refused() {
        let terms = Terms {
            token: [7; 32],
            kill_deadline: 1,
            grace: 2,
            lease_grace: 6,
            timeout: None,
            limits: TaskLimits { open_files: Some(3), address_space: None, cpu_seconds: Some(4) },
            no_new_privileges: true,
            forwards_term: true,
            log_cap: 5,
        };
        let mut encoder = Encoder::new(&terms);
        encoder.string(&[b"/bin/sh"]);
        encoder.number(2);
        encoder.string(&[b"A", b"=", b"\xff"]);
        encoder.string(&[]);
        let bytes = encoder.0;
        let read = |bytes| {
            let mut decoder = Decoder(bytes);
            Some((decoder.terms()?, decoder.string()?, decoder.strings()?))
        };
        assert_eq!(read(&bytes), Some((terms, c"/bin/sh", vec![c"A=\xff", c""])));
        for end in 0..bytes.len() {
            assert_eq!(read(&bytes[..end]), None, "{end}");
        }
    }
}
