//! The least time between two starts of a batch.
//!
//! A task carries it in a token, so that its claim can hold the batch's limit for that long without reading its settings.

use super::resources::number_after;

const PREFIX: &str = "leasehold:stagger:";

pub(crate) fn token(seconds: f64) -> String {
    format!("{PREFIX}{}", (seconds * 1000.0).ceil())
}

/// The seconds that a token stands for.
pub(crate) fn of_token(token: &str) -> Option<f64> {
    Some(token.strip_prefix(PREFIX)?.parse::<u64>().ok()? as f64 / 1000.0)
}

/// The seconds in the stored capabilities of a task.
pub(crate) fn needed(needs: &str) -> Option<f64> {
    Some(number_after(needs, PREFIX)? as f64 / 1000.0)
}
