//! Leases that a lock keeps instead of an expiry: `--on-lease-loss keep`.
//!
//! The evidence of the claim marks such a lease, and names the slot that has the attempt's directory. A trigger of the store
//! removes every expiry that is written for it, so no reaper of an earlier release or of lionagi sees it.

use std::path::{Path, PathBuf};

use crate::domain::text::json::{self, Map, Value};

/// The kind of the evidence. The trigger looks for this text.
const KIND: &str = "leasehold_slot";

/// The evidence of a kept claim by the worker that holds `slot`.
pub fn evidence(slot: &Path) -> Map {
    let text = |text: &str| Value::String(text.into());
    Map::from([("kind".into(), text(KIND)), ("path".into(), text(&slot.to_string_lossy()))])
}

/// Reads the slot from the stored evidence of a running task. Returns `None` if its lease is not kept.
///
/// ```
/// use std::path::Path;
/// use leasehold::internal::domain::{json, kept_lease};
/// let stored = json::dumps(&[kept_lease::evidence(Path::new("/state/0"))]);
/// assert_eq!(kept_lease::slot(&stored).unwrap(), Path::new("/state/0"));
/// assert_eq!(kept_lease::slot("[]"), None);
/// ```
pub fn slot(evidence: &str) -> Option<PathBuf> {
    let path = |one: &Value| {
        let fields = one.as_object()?;
        (fields.get("kind")?.as_str()? == KIND).then_some(())?;
        fields.get("path")?.as_str().map(PathBuf::from)
    };
    json::parse(evidence).ok()?.as_array()?.iter().find_map(path)
}
