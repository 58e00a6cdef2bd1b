//! Finds braces that were meant as a placeholder, but are passed on as text.

use super::Usage;
use crate::domain::batch::placeholder::{Braced, INDEX, Placeholder, braced, readings};
use crate::domain::text::nearest::nearest;
use crate::domain::text::placeholders::{Piece, pieces};

/// Each is compared with all columns, so their number and their length are bounded.
const MAX_CHECKED: usize = 200;
const MAX_BYTES: usize = 100;

/// Programs that replace `{.}` and the like.
const PARALLEL: &str = "parallel sem rush fd fdfind fzf";

pub(super) fn find<'a>(usage: &'a Usage<'_>) -> impl Iterator<Item = String> + 'a {
    let single = usage.texts.iter().flat_map(|text| braced(text)).filter(|it| {
        !it.is_in_python
            && it.text.len() <= MAX_BYTES
            && usage.columns.find(it.text, false).is_none()
    });
    let single = single.take(MAX_CHECKED).filter_map(|it| {
        let advice = of_parallel(usage, &it)
            .or_else(|| of_column(usage, it.text))
            .or_else(|| of_other_name(usage, it.text))?;
        Some(format!("{{{}}} is not a placeholder, and is passed as text: {advice}", it.text))
    });
    // Jinja, Argo and GitHub Actions double the braces.
    let double = usage.texts.iter().flat_map(|text| pieces(text)).filter_map(|(piece, written)| {
        let Piece::Escaped(text) = piece else { return None };
        let text = text.trim().trim_start_matches('.');
        let column = usage.columns.find(text, false)?.column;
        (!usage.used.contains(&column) && usage.columns.names[column] != INDEX).then(|| {
            format!("{written} is not a placeholder, and is passed as text: write {{{text}}}")
        })
    });
    single.chain(double.take(MAX_CHECKED))
}

/// The replacement strings of GNU parallel.
fn of_parallel(
    usage: &Usage<'_>,
    Braced { text, before, after, .. }: &Braced<'_>,
) -> Option<String> {
    let part = text.trim_start_matches(|c: char| c.is_ascii_digit());
    let (number, names) = (&text[..text.len() - part.len()], usage.parameters.columns());
    if usage.mentions(PARALLEL) || !["", ".", "/", "//", "/.", "#", "%"].contains(&part) {
        return None;
    }
    let name = match number.parse::<usize>() {
        // Python counts from 0.
        Ok(number) => names.get(number.saturating_sub(1))?,
        Err(_) => usage.likely_path(),
    };
    let has_extension =
        after.strip_prefix('.').is_some_and(|it| it.starts_with(char::is_alphabetic));
    let is_in_path = number.is_empty() && (before.ends_with('/') || has_extension);
    Some(match part {
        "." => format!("write {{{name}.parent}}/{{{name}.stem}}"),
        "/" => format!("write {{{name}.name}}"),
        "//" => format!("write {{{name}.parent}}"),
        "/." => format!("write {{{name}.stem}}"),
        "#" => format!("write {{{INDEX}}}"),
        "%" => {
            format!("write {{{INDEX}}} for a unique number, or give each task a GPU with --gpus 1")
        }
        // These are also empty JSON, and repetitions in a regular expression.
        _ if usage.mentions("find xargs") || usage.ignored_column().is_none() && !is_in_path => {
            return None;
        }
        _ => format!("write {{{name}}}"),
    })
}

/// The name of a column, with syntax that placeholders do not have.
fn of_column(usage: &Usage<'_>, text: &str) -> Option<String> {
    let is_valid = |text: &str| usage.columns.find(text, false).is_some();
    let inner = text.trim().trim_matches(['"', '\'']);
    if is_valid(inner) {
        return Some(format!("write {{{inner}}}"));
    }
    // Code has these.
    if text.contains(['$', ';', '\n']) {
        return None;
    }
    let mut ends = inner.rmatch_indices(|c: char| !c.is_alphanumeric() && c != '_');
    let (name, rest) =
        ends.find_map(|(end, _)| is_valid(&inner[..end]).then(|| inner.split_at(end)))?;
    let (operator, operand) = rest.trim_start().split_at_checked(1)?;
    let has_digit = operand.contains(|c: char| c.is_ascii_digit());
    let formats = || {
        format!(
            "write a format as in Python, such as {{{name}:03d}}, {{{name}:.2f}} or {{{name}:>8}}"
        )
    };
    match operator {
        ":" => {
            // As in printf, or with spaces.
            let format = operand.trim().trim_start_matches('%');
            let repaired = format!("{name}:{format}");
            match format.parse::<f64>() {
                Ok(width) => (width >= 2.0 && !operand.starts_with(' ')).then(formats),
                _ if has_digit && is_valid(&repaired) => Some(format!("write {{{repaired}}}")),
                _ => {
                    let first = operand.trim_start_matches('.');
                    let is_format =
                        first.starts_with(|c: char| c.is_ascii_digit() || "%<>^".contains(c));
                    (is_format && !operand.contains([',', ' '])).then(formats)
                }
            }
        }
        "!" | "=" | "|"
            if operand.is_empty() || operator != "=" && !operand.contains(['=', '.']) =>
        {
            Some(format!("write {{{name}}}; values are quoted for you, and there are no filters"))
        }
        "+" | "-" | "*" | "/" | "%" if operand.trim().parse::<f64>().is_ok() => Some(format!(
            "placeholders have no arithmetic; in a command line, write $(({{{name}}} {operator} {}))",
            operand.trim()
        )),
        "(" => {
            let (name, _) = name.rsplit_once('.')?;
            Some(format!("placeholders have no methods; write {{{name}}}"))
        }
        "%" | "#" | "/" | "[" if !operand.contains('=') => Some(format!(
            "write {{{name}}}, a part of a path such as {{{name}.stem}}, or the start of the text, as in {{{name}:.8s}}"
        )),
        _ => None,
    }
}

/// The syntax of a placeholder, with a name that no column has.
fn of_other_name(usage: &Usage<'_>, text: &str) -> Option<String> {
    let is_name = |name: &str| {
        name.starts_with(char::is_alphabetic)
            && !text.contains("..")
            && name.chars().all(|c| c.is_alphanumeric() || "_-. ".contains(c))
    };
    let parsed = |(name, rest)| Some((name, rest, Placeholder::parse(0, text, rest)?));
    let shapes: Vec<_> =
        readings(text).filter(|(name, _)| is_name(name)).filter_map(parsed).collect();
    let (root, rest, placeholder) = shapes.last()?;
    if *root == "wildcards" && usage.mentions("snakemake") {
        return None;
    }
    let letters = |name: &str| name.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "");
    let near = |name: &str| {
        let (names, typed) = (usage.columns.names.iter().copied(), letters(name));
        let column =
            names.clone().find(|it| letters(it) == typed).or_else(|| nearest(name, names))?;
        let typos = strsim::osa_distance(&letters(column), &typed);
        (typos <= (typed.len() + 5) / 8).then_some(column)
    };
    let misspelt = shapes.iter().find_map(|(name, rest, _)| Some(format!("{}{rest}", near(name)?)));
    // As in `{wildcards.sample}` and `{row['lr']:.2f}`.
    let inner = || {
        let column =
            placeholder.steps.last().filter(|it| usage.columns.find(it, true).is_some())?;
        Some(format!(
            "{column}{}",
            placeholder.format.as_ref().and(text.rfind(':')).map_or("", |at| &text[at..])
        ))
    };
    if let Some(meant) = misspelt.or_else(inner) {
        return Some(format!("write {{{meant}}}"));
    }
    let is_path =
        placeholder.steps.iter().any(|step| ["stem", "suffix", "parent"].contains(&&**step));
    let column = usage.ignored_column().filter(|_| !rest.is_empty());
    let column = column.or((is_path || *root == "wildcards").then(|| usage.likely_path()))?;
    let rest = if is_path || placeholder.steps.is_empty() { rest } else { "" };
    Some(format!("there is no column {root}; write a column's name, as in {{{column}{rest}}}"))
}
