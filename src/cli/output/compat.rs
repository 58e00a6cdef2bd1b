//! JSON fields and log targets under the names of earlier releases. Verbs and flags have clap aliases instead.

use std::sync::LazyLock;

use leasehold::internal::domain::json::{self, Value};
use leasehold::internal::domain::why::Finding;
use serde::Serialize;
use tracing_subscriber::filter::LevelFilter;

/// Each current name of a field, with its earlier name.
const RENAMED: [(&str, &str); 6] = [
    ("task_id", "run_id"),
    ("attempt", "epoch"),
    ("kill_deadline_left", "fence_left"),
    ("tasks", "runs"),
    ("transitions", "facts"),
    ("notifications", "notices"),
];

/// Modules whose log target omits their folder: the layer, the folder, and their names.
const MOVED: [(&str, &str, &[&str]); 10] = [
    ("actors", "claim", &["awaited"]),
    ("actors", "state", &["start_trouble"]),
    ("actors", "services", &["li", "paths", "patience"]),
    ("actors", "executor", &["agent", "outcome", "output", "sharing", "studio", "worktrees"]),
    ("actors", "outbox", &["announcer"]),
    ("actors", "reaper", &["schedules"]),
    ("actors", "recovery", &["abandoned", "adopt", "orphans", "ownerless"]),
    ("process", "spawning", &["direct", "leader", "temp_file"]),
    ("process", "locks", &["slot"]),
    ("process", "files", &["damage"]),
];

/// Serializes a value with each renamed field under both names, at any depth. It must not contain users' own JSON.
pub(crate) struct BothNames<T>(pub T);

impl<T: Serialize> Serialize for BothNames<T> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut value = Value::of(&self.0).map_err(serde::ser::Error::custom)?;
        add_names(&mut value, &RENAMED);
        value.serialize(serializer)
    }
}

pub(crate) fn with_both_names<T>(rows: &[T]) -> Vec<BothNames<&T>> {
    rows.iter().map(BothNames).collect()
}

/// The path of each moved module, with its log target.
static TARGETS: LazyLock<Vec<(String, String)>> = LazyLock::new(|| {
    let moved = MOVED.iter().flat_map(|(layer, folder, names)| {
        names.iter().map(move |name| {
            (format!("leasehold::{layer}::{folder}::{name}"), format!("leasehold::{layer}::{name}"))
        })
    });
    let split = ("leasehold::actors::executor::retention", "leasehold::actors::abandoned");
    moved.chain([(split.0.into(), split.1.into())]).collect()
});

/// Extends a log filter, so that each moved module has the level of its target and not that of its folder.
pub(crate) fn log_filter(filter: &str) -> String {
    let directives =
        filter.split(',').filter(|text| !text.is_empty() && !text.contains('[')).map(|text| {
            let is_level = text.parse::<LevelFilter>().is_ok();
            text.split_once('=').unwrap_or(if is_level { ("", text) } else { (text, "trace") })
        });
    TARGETS.iter().fold(filter.to_owned(), |all, (path, target)| {
        let matching =
            directives.clone().filter(|(prefix, _)| target.starts_with(prefix) || path == prefix);
        let level =
            matching.max_by_key(|(prefix, _)| prefix.len()).map_or("off", |(_, level)| level);
        format!("{all},{path}={level}")
    })
}

/// Adds the earlier field names to a line of a worker's JSON log.
pub(crate) fn log_line(line: &str) -> String {
    let Ok(Value::Object(mut fields)) = json::parse(line) else { return line.to_owned() };
    let target = fields.get("target").and_then(Value::as_str);
    let renamed: &[(&str, &str)] = match target {
        Some("leasehold::actors::outbox") => &[("id", "notice")],
        _ => &[("task_id", "run_id"), ("attempt", "epoch")],
    };
    if let Some((_, target)) = TARGETS.iter().find(|(path, _)| Some(&**path) == target) {
        fields.insert("target".into(), Value::String(target.clone()));
    }
    let mut value = Value::Object(fields);
    add_names(&mut value, renamed);
    value.to_string()
}

/// Adds the checks `adapter` and `target`, which `why` skips if no worker is running.
pub(crate) fn why_checks(mut found: Vec<Finding>) -> Vec<Finding> {
    let has_target = found.iter().any(|finding| finding.check == "target");
    let worker = found.iter().find(|finding| finding.check == "worker" && finding.blocks);
    if let Some(worker) = worker.filter(|_| !has_target).cloned() {
        found.extend(["adapter", "target"].map(|check| Finding { check, ..worker.clone() }));
    }
    found
}

fn add_names(value: &mut Value, renamed: &[(&str, &str)]) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| add_names(item, renamed)),
        Value::Object(fields) => {
            fields.values_mut().for_each(|field| add_names(field, renamed));
            for (current, earlier) in renamed {
                if let Some(field) = fields.get(*current).cloned() {
                    fields.insert((*earlier).into(), field);
                }
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moved_module_keeps_its_log_target() {
        let path = "leasehold::actors::executor::outcome";
        for (filter, level) in [
            ("info", "info"),
            ("leasehold::actors::outcome=debug,warn", "debug"),
            ("warn,leasehold::actors::executor=off", "warn"),
            ("leasehold::actors", "trace"),
            ("other=info", "off"),
        ] {
            assert!(log_filter(filter).contains(&format!("{path}={level},")), "{filter}");
        }
        let line = log_line(&format!(r#"{{"target": "{path}"}}"#));
        assert!(line.contains("leasehold::actors::outcome"), "{line}");
    }
}
