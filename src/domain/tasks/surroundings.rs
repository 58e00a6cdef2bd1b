//! The settings that shape the result of a command, besides its words.

use super::settings::TaskSettings;
use crate::domain::scheduling::resources::memory_in_words;
use crate::domain::text::notation::length_in_words;
use crate::domain::text::secret::is_secret;

/// A setting as its user knows it, with how to read its value.
type Setting = (&'static str, fn(&TaskSettings) -> Option<String>);

const SETTINGS: [Setting; 11] = [
    ("--gpus", |it| it.gpus.filter(|count| *count > 0).map(|count| count.to_string())),
    ("--cpus", |it| it.options.cpus.map(|count| count.to_string())),
    ("--mem", |it| it.options.mem.map(memory_in_words)),
    ("--timeout", |it| it.timeout.map(length_in_words)),
    ("--host", |it| it.options.on_host.clone()),
    ("--worktree", |it| it.worktree.as_ref().map(|_| "on".into())),
    ("--metric", |it| Some(it.options.metric.join(" ")).filter(|all| !all.is_empty())),
    ("--expect-json", |it| it.contract.as_ref()?.json.as_ref().map(|_| "on".into())),
    ("directory", |it| it.cwd.clone()),
    ("virtual environment", |it| variable(it, "VIRTUAL_ENV")),
    ("conda environment", |it| variable(it, "CONDA_PREFIX")),
];

/// A variable of the task or of its shell. The value of the task's own is erased at its end, and so is not known here.
fn variable(settings: &TaskSettings, name: &str) -> Option<String> {
    settings.shell.get(name).filter(|_| !settings.env.contains_key(name)).cloned()
}

/// Something that new rows of a batch do differently than its last row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Departure {
    Setting {
        name: &'static str,
        old: Option<String>,
        new: Option<String>,
    },
    /// A variable of `--env`. Its values are not shown, since they may be secret.
    Variable(String),
    /// A variable of the submitter's shell.
    Exported(String),
    /// The files that have changed, as far as they are known.
    Code(Vec<String>),
}

/// Compares the stored settings of the `last` row with those of the `new` one. A setting that the new rows fill in their
/// `template` is a parameter, and so is meant to differ.
pub(crate) fn departures(
    last: &TaskSettings,
    new: &TaskSettings,
    template: &TaskSettings,
) -> Vec<Departure> {
    let fixed = SETTINGS.iter().filter(|(_, value)| value(template) == value(new));
    let differing = fixed.filter(|(_, value)| value(last) != value(new));
    let mut found = Vec::from_iter(differing.map(|(name, value)| Departure::Setting {
        name,
        old: value(last),
        new: value(new),
    }));
    // A changed row does not show which variables the batch was queued with.
    if last.changes().is_none() {
        let of_row = last.row_variables();
        let changed = template.env.iter().filter(|(name, value)| last.lacks_value(name, value));
        let dropped =
            last.env.keys().filter(|name| !template.env.contains_key(*name) && !is_secret(name));
        let names = changed.map(|(name, _)| name).chain(dropped);
        found.extend(names.filter(|name| !of_row.contains(name)).cloned().map(Departure::Variable));
    }
    found
}

/// Whether a variable of a shell is known to change what a numerical program computes. Most others differ between terminals.
pub(crate) fn shapes_results(name: &str) -> bool {
    const NAMES: [&str; 4] =
        ["CUDA_VISIBLE_DEVICES", "LD_LIBRARY_PATH", "PYTHONHASHSEED", "PYTHONPATH"];
    NAMES.contains(&name) || name.ends_with("_NUM_THREADS")
}
