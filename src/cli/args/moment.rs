//! The value of options such as `--until`: a time, or a duration from now.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use jiff::tz::TimeZone;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::notation;

use crate::cli::output::failure::{self, Failure};

#[derive(Debug, Clone, Copy)]
pub(crate) struct Moment {
    /// In Unix seconds.
    pub at: f64,
    /// How many seconds ahead it was when it was parsed. Checks use this, since a short duration may elapse before they run.
    pub ahead: f64,
}

impl Moment {
    pub(crate) fn parse(text: &str) -> Result<Moment, String> {
        let now = SystemClock.now();
        let at = notation::moment(text, now, &TimeZone::system())?;
        if let Some(warning) = notation::moment_warning(text) {
            warn_once(warning);
        }
        Ok(Moment { at, ahead: at - now })
    }

    /// The delay, if the text is a number of seconds without a unit and [`Moment::parse`] has not warned of it.
    pub(crate) fn bare_seconds(text: &str) -> Option<u64> {
        notation::bare_seconds(text).filter(|_| notation::moment_warning(text).is_none())
    }

    /// Returns the time of an `--until`, which must be in the future.
    pub(crate) fn until(self) -> Result<f64, Failure> {
        if self.ahead <= 0.0 {
            return Err(Failure::Refused("--until is in the past: give a later time".into()));
        }
        Ok(self.at)
    }
}

/// The command line is parsed more than once.
fn warn_once(warning: String) {
    static SHOWN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    if SHOWN.lock().unwrap_or_else(PoisonError::into_inner).insert(warning.clone()) {
        failure::say(&format!("warning: {warning}"));
    }
}
