//! Finds rows that differ in the parameters, but not in the filled template. Their tasks repeat work, or overwrite one file.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use super::Usage;
use crate::domain::batch::placeholder::Placeholder;
use crate::domain::text::notation::excerpt;

/// Each costs a pass over the rows.
const MAX_CHECKED: usize = 20;

pub(super) fn of_unused_columns(usage: &Usage<'_>) -> Option<String> {
    if usage.used.is_empty() {
        let column = excerpt(usage.columns.names[0]);
        return Some(format!(
            "all tasks are the same, since no placeholder such as {{{column}}} is used"
        ));
    }
    let column =
        usage.parameters.tables().find_map(|(columns, rows)| unused_in(usage, columns, rows))?;
    let column = excerpt(usage.columns.names[column]);
    Some(format!(
        "several tasks are the same, since the column {column} is not used: write {{{column}}} where its value belongs"
    ))
}

/// An unused column that is the only difference between two rows.
fn unused_in(usage: &Usage<'_>, columns: Range<usize>, rows: &[Box<str>]) -> Option<usize> {
    let is_used: Vec<bool> = columns.clone().map(|column| usage.used.contains(&column)).collect();
    if !is_used.contains(&false) {
        return None;
    }
    let mut seen = HashMap::new();
    rows.iter().find_map(|row| {
        let used = row.split('\0').zip(&is_used).filter(|(_, is_used)| **is_used);
        let first = *seen.entry(used.map(|(value, _)| value).collect::<Vec<_>>()).or_insert(row);
        let at = first.split('\0').zip(row.split('\0')).position(|(a, b)| a != b)?;
        Some(columns.start + at)
    })
}

/// Rounding and the name of a file lose a part of the value. Other parts, such as a directory, are meant to repeat.
pub(super) fn of_derived_values<'a>(
    usage: &'a Usage<'_>,
    is_numbered: bool,
) -> impl Iterator<Item = String> + 'a {
    let has_step =
        |it: &Placeholder, steps: &[&str]| it.steps.iter().any(|step| steps.contains(&&**step));
    let has_directory =
        usage.placeholders.iter().any(|it| has_step(it, &["parent", "parents", "parts"]));
    let is_lossy = move |it: &&Placeholder| {
        it.format.as_ref().is_some_and(|format| format.precision.is_some())
            || !is_numbered
                && !has_directory
                && it.steps.len() == 1
                && has_step(it, &["stem", "name"])
    };
    let mut seen = HashSet::new();
    let lossy = usage.placeholders.iter().filter(is_lossy).filter(move |it| seen.insert(&it.text));
    lossy.take(MAX_CHECKED).filter_map(|placeholder| collision(usage, placeholder))
}

fn collision(usage: &Usage<'_>, placeholder: &Placeholder) -> Option<String> {
    let Placeholder { column, text, format, .. } = placeholder;
    let (columns, rows) =
        usage.parameters.tables().find(|(columns, _)| columns.contains(column))?;
    // Another column of the table may tell two files with one name apart.
    if format.is_none() && columns.clone().any(|it| it != *column && usage.used.contains(&it)) {
        return None;
    }
    let values = rows.iter().filter_map(|row| row.split('\0').nth(column - columns.start));
    let mut seen = HashMap::new();
    for value in values.take_while(|value| !value.starts_with(['{', '['])) {
        // Padding may make each value thousands of times longer.
        let derived = placeholder.apply(value).ok().filter(|it| it.len() <= value.len() + 100)?;
        let first = *seen.entry(derived.clone()).or_insert(value);
        if first != value {
            let advice = if format.is_some() { "raise the precision" } else { "add {index} to it" };
            let [derived, first, value] = [&*derived, first, value].map(|it| placeholder.shown(it));
            return Some(format!(
                "{{{text}}} is {derived} for both {first} and {value}: if it must differ, {advice}"
            ));
        }
    }
    None
}
