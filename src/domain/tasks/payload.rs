//! The hash that tells whether a repeated submit has the same task.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::json;
use sha2::{Digest, Sha256};

use super::capability::{DEFAULT_TARGET, OURS, is_derived};
use super::settings::TaskSettings;
use super::task::TaskSpec;
use super::worktree::WorktreeOptions;
use crate::domain::text::json::{self, Map, Value};

/// The version of the hashed form. If it changes, repeated submits no longer match their stored hashes.
const VERSION: u32 = 1;

/// The hash of a task, which is stored with its idempotency key.
///
/// The order of JSON members and white space do not change the hash. Everything else does: `1` and `1.0` differ.
pub fn hash(spec: &TaskSpec, settings: &TaskSettings, stdin: Option<&[u8]>) -> String {
    sorted_hash(fields(spec, settings, stdin))
}

/// The hash that a store of format 1 has for the same submit or retry. Its exponents are normalized, and the fields of a retry unsorted.
pub(crate) fn hash_of_format_1(
    spec: &TaskSpec,
    settings: &TaskSettings,
    stdin: Option<&[u8]>,
    retry_of: Option<&str>,
) -> String {
    let mut fields = fields(spec, settings, stdin);
    normalize_exponents(&mut fields);
    let task = sorted_hash(fields);
    let Some(id) = retry_of else { return task };
    hex(&Sha256::digest(format!(r#"{{"version":1,"task":"{task}","retry_of":{}}}"#, json!(id))))
}

/// Rewrites numbers such as `1E3` as `1e+3`, as in the hashes of format 1.
fn normalize_exponents(value: &mut Value) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(normalize_exponents),
        Value::Array(items) => items.iter_mut().for_each(normalize_exponents),
        Value::Number(number) => {
            let Some((digits, exponent)) = number.as_str().split_once(['e', 'E']) else { return };
            let sign = if exponent.starts_with(['+', '-']) { "" } else { "+" };
            *value = json::parse(&format!("{digits}e{sign}{exponent}")).unwrap_or_default();
        }
        _ => {}
    }
}

fn fields(spec: &TaskSpec, settings: &TaskSettings, stdin: Option<&[u8]>) -> Value {
    #[derive(Serialize)]
    struct Hashed<'a> {
        version: u32,
        kind: &'a str,
        args: &'a Map,
        target: &'a str,
        needs: Vec<&'a String>,
        library_ref: &'a Option<String>,
        library_hash: &'a Option<String>,
        settings: &'a TaskSettings,
        stdin: Option<String>,
    }
    // A repeated submit may come from another shell.
    let cwd = settings.cwd.clone().filter(|_| !settings.is_cwd_implied);
    // Stored hashes of the same submit lack the default worktree.
    let has_default_worktree = settings.worktree.as_ref().is_some_and(|options| options.is_default);
    let target = if has_default_worktree { DEFAULT_TARGET } else { &spec.execution_target };
    let mut settings = settings.clone();
    if settings.agent.is_some() {
        // Stored hashes of the same submit lack these.
        settings.notes.has_project_check = false;
        settings.options.has_max_failures = false;
    }
    if settings.worktree.is_some() {
        settings.options.source = None;
        settings.options.base_tip = None;
    }
    let settings = &TaskSettings {
        worktree: settings.worktree.as_ref().and_then(WorktreeOptions::as_requested),
        shell: BTreeMap::new(),
        snapshot: None,
        cwd,
        traceparent: None,
        ..settings
    };
    // These follow from the rest.
    let needs: Vec<_> = spec
        .required_capabilities
        .iter()
        .filter(|token| *token != OURS && !is_derived(token))
        .collect();
    Value::of(&Hashed {
        version: VERSION,
        kind: &spec.action_kind,
        args: &spec.args,
        target,
        needs,
        library_ref: &spec.library_ref,
        library_hash: &spec.library_content_hash,
        settings,
        stdin: stdin.map(|bytes| hex(&Sha256::digest(bytes))),
    })
    .unwrap_or_default()
}

/// The hash of a JSON value. The order of members does not matter.
pub(crate) fn canonical_hash(value: &impl Serialize) -> String {
    sorted_hash(Value::of(value).unwrap_or_default())
}

fn sorted_hash(mut value: Value) -> String {
    sort(&mut value);
    hex(&Sha256::digest(value.to_string()))
}

/// The hash of a task that retries the ended task `ended_id`.
///
/// It differs from the hashes of the ended task and of other retries, so their idempotency keys are refused here.
pub fn hash_of_retry(task: &str, ended_id: &str) -> String {
    canonical_hash(&json!({ "version": VERSION, "task": task, "retry_of": ended_id }))
}

/// Sorts the members of all objects by name.
fn sort(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.sort_unstable_keys();
            members.values_mut().for_each(sort);
        }
        Value::Array(items) => items.iter_mut().for_each(sort),
        _ => {}
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests;
