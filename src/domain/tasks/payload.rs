//! The hash that tells whether a repeated submit has the same task.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::json;
use sha2::{Digest, Sha256};

use super::capability::{DEFAULT_TARGET, OURS, is_derived};
use super::options::TaskOptions;
use super::settings::TaskSettings;
use super::task::TaskSpec;
use super::worktree::WorktreeOptions;
use crate::domain::compat::normalize_exponents;
use crate::domain::text::json::{Map, Value};

/// The version of the hashed form. If it changes, repeated submits no longer match their stored hashes.
const VERSION: u32 = 1;

/// The hash of a task, which is stored with its idempotency key.
///
/// The order of JSON members and white space do not change the hash. Everything else does: `1` and `1.0` differ.
pub fn hash(spec: &TaskSpec, settings: &TaskSettings, stdin: Option<&[u8]>) -> String {
    sorted_hash(fields(spec, settings, stdin))
}

/// The hash that release c796925 stored for the same submit or retry. It normalized exponents, and did not sort the fields of a retry.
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
    // Releases without default worktrees have stored the hash of the same submit.
    let has_default_worktree = settings.worktree.as_ref().is_some_and(|options| options.is_default);
    let target = if has_default_worktree { DEFAULT_TARGET } else { &spec.execution_target };
    let mut settings = settings.clone();
    if settings.agent.is_some() {
        // Earlier releases have stored the hash of the same submit without these.
        settings.unmark_project_check();
        settings.set_options(&TaskOptions { has_max_failures: false, ..settings.options() });
    }
    if settings.worktree.is_some() {
        settings.set_options(&TaskOptions { source: None, base_tip: None, ..settings.options() });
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
