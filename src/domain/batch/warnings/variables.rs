//! Finds variables that were meant as a placeholder: `$seed`, and the task numbers of other schedulers.

use indexmap::IndexSet;
use regex_lite::Regex;

use super::Usage;
use crate::domain::batch::placeholder::INDEX;

const MAX_CHECKED: usize = 1000;
const TASK_NUMBERS: [&str; 6] = [
    "SLURM_ARRAY_TASK_ID",
    "PBS_ARRAYID",
    "PBS_ARRAY_INDEX",
    "SGE_TASK_ID",
    "LSB_JOBINDEX",
    "PARALLEL_SEQ",
];
const SCHEDULERS: &str = "sbatch srun qsub bsub parallel";

pub(super) fn find(usage: &Usage<'_>, is_variable: &dyn Fn(&str) -> bool) -> Vec<String> {
    let expansions = usage.texts.iter().flat_map(|text| text.split('$').skip(1));
    let expansions: IndexSet<_> =
        expansions.take(MAX_CHECKED).filter_map(|rest| expansion(usage, rest)).collect();
    let warning = |(written, name, form): (&str, &str, &str)| {
        if TASK_NUMBERS.contains(&name) {
            let is_set =
                usage.mentions(SCHEDULERS) || is_assigned(usage, name) || is_variable(name);
            return (!is_set).then(|| format!("${written} is not set: write {{{INDEX}}}, which counts from 1, or the placeholder of a column"));
        }
        let ignored = || usage.ignored_column().filter(|it| it.eq_ignore_ascii_case(name));
        let column = usage.columns.names.iter().copied().find(|it| *it == name).or_else(ignored)?;
        // If the column has its placeholder too, this may belong to Hydra or to the shell.
        let is_other = || name.contains('.') || is_assigned(usage, name);
        let has_placeholder = usage.is_used(column) || column == INDEX;
        (!(is_variable(name) || has_placeholder && is_other())).then(|| {
            format!("${written} is not a placeholder, and columns are not variables: write {{{column}{form}}}")
        })
    };
    let mut warnings: Vec<_> = expansions.into_iter().filter_map(warning).collect();
    if !usage.mentions(SCHEDULERS) && !usage.mentions("date stat printf find strftime time") {
        let is_in_name = |text: &str, pattern: &str| {
            text.match_indices(pattern).any(|(at, _)| {
                text[..at].ends_with(['_', '-', '/', '.'])
                    && !text[at + 2..].starts_with(char::is_alphanumeric)
            })
        };
        let found =
            ["%a", "%j"].into_iter().find(|it| usage.texts.iter().any(|text| is_in_name(text, it)));
        warnings.extend(found.map(|it| {
            format!("{it} is not a placeholder, and is passed as text: write {{{INDEX}}}")
        }));
    }
    warnings
}

/// Reads what follows a `$`. Returns that part of it, the name, and what derives a value from it.
fn expansion<'a>(usage: &Usage<'_>, text: &'a str) -> Option<(&'a str, &'a str, &'a str)> {
    let name_at = |text: &'a str| text.split(|c: char| !c.is_alphanumeric() && c != '_').next();
    let Some(inside) = text.strip_prefix('{') else {
        return name_at(text).map(|name| (name, name, ""));
    };
    let inside = inside.split_once('}')?.0;
    let (written, name) = (&text[..inside.len() + 2], name_at(inside)?);
    // A default, as in `${seed:-1}`, shows that the variable may be missing.
    if inside[name.len()..].trim_start_matches(':').starts_with(['-', '=', '+', '?']) {
        return None;
    }
    match usage.columns.find(inside, false) {
        Some(found) if found.steps.is_empty() || !usage.used.contains(&found.column) => {
            let (name, form) = inside.split_at(usage.columns.names[found.column].len());
            Some((written, name, form))
        }
        _ => (!inside[name.len()..].starts_with(['.', ':'])).then_some((written, name, "")),
    }
}

/// Whether a shell, awk, jq or Hydra gets a value for this name.
fn is_assigned(usage: &Usage<'_>, name: &str) -> bool {
    let name = regex_lite::escape(name);
    let pattern = format!(
        r"(?:^|[^\w-]){name}\s*=(?:[^$]|\$[^{{\w])|\b(?:for|read|arg|argjson|as|my)\b[^;|&=]*[ $]{name}\b"
    );
    let text = usage.texts.join(" ");
    Regex::new(&pattern).is_ok_and(|pattern| pattern.is_match(&text))
}
