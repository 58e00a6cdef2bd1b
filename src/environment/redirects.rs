//! Undoes the changes that a worktree has made to a task's environment, when that task queues one with a worktree of its own.
//! Otherwise the child's check would test the parent's code.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};

use super::Variables;
use crate::domain::json;

/// A JSON object with the old and the new value of each changed variable.
const VARIABLE: &str = "LEASEHOLD_REDIRECTS";

/// Records in `new` how it differs from `old`.
pub(crate) fn record(old: &[(OsString, OsString)], mut new: Variables) -> Variables {
    let changed = new.iter().filter_map(|(name, value)| {
        let old =
            old.iter().find(|(other, _)| other == name).map_or(OsStr::new(""), |(_, old)| old);
        (old != value).then_some((name.to_str()?, (old.to_str()?, value.to_str()?)))
    });
    let text = json::dumps(&changed.collect::<BTreeMap<_, _>>());
    new.insert(VARIABLE.into(), text.into());
    new
}

/// Restores the old values in variables of this process. Directories that the task has added to a search path stay.
pub fn undo_redirects<T: Ord + From<String> + AsRef<OsStr>>(variables: &mut BTreeMap<T, T>) {
    let Ok(text) = std::env::var(VARIABLE) else { return };
    let changes: BTreeMap<String, (String, String)> =
        serde_json::from_str(&text).unwrap_or_default();
    for (name, (old, new)) in changes {
        let name = T::from(name);
        let value = variables.get(&name).and_then(|value| value.as_ref().to_str());
        let padded = format!(":{}:", value.unwrap_or_default());
        let Some((before, after)) = padded.split_once(&format!(":{new}:")) else { continue };
        let parts = [before.trim_start_matches(':'), &old, after.trim_end_matches(':')];
        match Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join(":") {
            empty if empty.is_empty() => variables.remove(&name),
            value => variables.insert(name, value.into()),
        };
    }
}
