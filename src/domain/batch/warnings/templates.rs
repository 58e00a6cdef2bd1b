//! Warns when a batch fills only part of a program's own template, such as `{epoch:02d}-{lr:.2e}`.

use super::Usage;
use crate::domain::batch::placeholder::{Placeholder, braced};
use crate::domain::text::placeholders::{Piece, pieces};

pub(super) fn find<'a>(usage: &'a Usage<'_>) -> impl Iterator<Item = String> + 'a {
    let before = [""].into_iter().chain(usage.texts.iter().map(String::as_str));
    before.zip(usage.texts).flat_map(move |(before, text)| {
        let is_line = before.starts_with('-') && before.ends_with('c');
        let arguments = is_line.then(|| shlex::split(text)).flatten();
        // Splitting removes the quotes that show an f-string.
        let outside: Vec<&str> =
            braced(text).filter(|it| !it.is_in_python).map(|it| it.text).collect();
        let arguments = arguments.unwrap_or_else(|| vec![text.clone()]);
        arguments.into_iter().filter_map(move |argument| {
            let texts = braced(&argument).map(|it| it.text).filter(|it| outside.contains(it));
            warning(usage, texts).or_else(|| of_doubled_braces(usage, &argument))
        })
    })
}

/// `texts` are what one argument has in braces.
fn warning<'a>(usage: &Usage<'_>, texts: impl Iterator<Item = &'a str>) -> Option<String> {
    let (mut filled, mut open) = (Vec::new(), None);
    for text in texts {
        match usage.columns.find(text, false) {
            Some(found) => filled.extend(found.format.map(|_| text)),
            None => open = open.or(is_formatted_name(text).then_some(text)),
        }
    }
    let (first, open) = filled.first().zip(open)?;
    let doubled: Vec<String> = filled.iter().map(|text| format!("{{{{{text}}}}}")).collect();
    Some(format!(
        "{{{first}}} is filled, but {{{open}}} in the same argument is not: if it is all the program's own template, write {}",
        doubled.join(" and ")
    ))
}

/// Only the braces of a column are escaped by doubling, unlike in Python.
fn of_doubled_braces(usage: &Usage<'_>, argument: &str) -> Option<String> {
    let doubled = pieces(argument).filter_map(|(piece, _)| match piece {
        Piece::Escaped(text) => Some(text),
        _ => None,
    });
    let (columns, others): (Vec<&str>, Vec<&str>) =
        doubled.partition(|text| usage.columns.find(text, false).is_some());
    let has_column = !columns.is_empty() || !usage.columns.placeholders_in(argument).is_empty();
    let other = others.into_iter().find(|text| has_column && is_formatted_name(text))?;
    Some(format!(
        "{{{{{other}}}}} keeps its double braces, since it is not a column: for single ones, write {{{other}}}"
    ))
}

fn is_formatted_name(text: &str) -> bool {
    let Some((name, rest)) = text.find(':').map(|at| text.split_at(at)) else { return false };
    name.starts_with(|c: char| c.is_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_alphanumeric() || "_-./".contains(c))
        && Placeholder::parse(0, text, rest).is_some()
}
