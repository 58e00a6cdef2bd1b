//! The settings of a task, under the names of their flags. One that is not listed here appears as it is stored.

use leasehold::client::TaskDetail;
use leasehold::internal::domain::json::{Map, Value};
use leasehold::internal::domain::notation::size_in_words;

use crate::cli::output::outline::command_line;
use crate::view::merges::INTERNAL_OPTIONS;
use crate::view::results::Definition;

/// Settings that have a line of their own, or that the user has not chosen.
const UNLISTED: [&str; 7] =
    ["batch", "cwd", "shell", "permitted", "snapshot", "traceparent", "worktree"];
/// Each field of these objects has its own flag.
const GROUPS: [&str; 7] =
    ["agent", "retry", "limits", "notify", "contract", "contract.check", "contract.json"];

pub(super) fn of(detail: &TaskDetail) -> Option<Value> {
    if detail.settings.is_none() {
        return Some(Value::String("written by a later version".into()));
    }
    let mut shown = Map::new();
    for (name, value) in Definition::from(detail).settings.as_object()? {
        if !UNLISTED.iter().chain(&INTERNAL_OPTIONS).any(|unlisted| unlisted == name) {
            add(&mut shown, name, value);
        }
    }
    (!shown.is_empty()).then_some(Value::Object(shown))
}

fn add(shown: &mut Map, path: &str, value: &Value) {
    match (path, value) {
        (_, Value::Object(fields)) if GROUPS.contains(&path) => {
            if path == "contract.json" {
                shown.insert("expect json".into(), Value::String("stdout".into()));
            }
            fields.iter().for_each(|(name, value)| add(shown, &format!("{path}.{name}"), value));
        }
        ("contract.json.schema", Value::Bool(true)) => {}
        ("contract.files", Value::Array(files)) => {
            for file in files.iter().filter_map(Value::as_object) {
                let name =
                    if file.contains_key("not_empty") { "expect filled" } else { "expect file" };
                if let Value::Array(paths) =
                    shown.entry(name.into()).or_insert(Value::Array(Vec::new()))
                {
                    paths.extend(file.get("path").cloned());
                }
            }
        }
        _ => {
            shown.insert(
                label(path),
                in_words(path, value).map_or_else(|| value.clone(), Value::String),
            );
        }
    }
}

fn label(path: &str) -> String {
    let name = match path {
        "retry.base" => "backoff",
        "retry.cap" => "backoff cap",
        "retry.only" => "retry on",
        "limits.as" => "address space",
        "notify.to" => "notify",
        "notify.attempts" | "notify.within" => path,
        "contract.check.argv" => "check",
        "contract.check.timeout" => "check timeout",
        "contract.json.path" => "expect json",
        "contract.no_leftovers" => "expect no leftovers",
        "contract.old_files" => "expect old",
        _ => path.rsplit('.').next().unwrap_or(path),
    };
    name.replace(['.', '_'], " ")
}

fn in_words(path: &str, value: &Value) -> Option<String> {
    match path {
        "timeout"
        | "idle_timeout"
        | "grace"
        | "stagger"
        | "retry.base"
        | "retry.cap"
        | "limits.cpu"
        | "notify.within"
        | "contract.check.timeout" => value.as_number().map(exact_duration),
        "limits.as" | "mem" => value.as_number().map(size_in_words),
        "agent.budget" => value.as_number().map(|dollars: f64| {
            let cents = format!("{dollars:.2}");
            if cents.parse() == Ok(dollars) { format!("${cents}") } else { format!("${dollars}") }
        }),
        "retry_command" | "contract.check.argv" => {
            value.as_array()?.split_first().map(|(program, rest)| command_line(program, rest))
        }
        _ => None,
    }
}

/// In the largest unit that needs no rounding.
fn exact_duration(seconds: f64) -> String {
    let mut units = [(86_400.0, "d"), (3600.0, "h"), (60.0, "min")].into_iter();
    let (size, unit) =
        units.find(|(size, _)| seconds > 0.0 && seconds % size == 0.0).unwrap_or((1.0, "s"));
    format!("{} {unit}", seconds / size)
}
