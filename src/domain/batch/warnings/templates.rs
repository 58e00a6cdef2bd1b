//! Finds a program's own template, such as `{epoch:02d}-{lr:.2e}`, of which a batch fills a part.

use super::Usage;
use crate::domain::batch::placeholder::{Placeholder, braced};

pub(super) fn find<'a>(usage: &'a Usage<'_>) -> impl Iterator<Item = String> + 'a {
    let before = [""].into_iter().chain(usage.texts.iter().map(String::as_str));
    let arguments = before.zip(usage.texts).flat_map(|(before, text)| {
        let is_line = before.starts_with('-') && before.ends_with('c');
        is_line.then(|| shlex::split(text)).flatten().unwrap_or_else(|| vec![text.clone()])
    });
    arguments.filter_map(|argument| {
        let (mut filled, mut open) = (None, None);
        for it in braced(&argument).filter(|it| !it.is_in_python) {
            match usage.columns.find(it.text, false) {
                Some(found) => filled = filled.or(found.format.map(|_| it.text)),
                None => open = open.or(Some(it.text).filter(|text| is_formatted_name(text))),
            }
        }
        let (filled, open) = filled.zip(open)?;
        Some(format!(
            "{{{filled}}} is filled, but {{{open}}} in the same argument is not: if both belong to the program's own template, \
             write {{{{{filled}}}}}"
        ))
    })
}

fn is_formatted_name(text: &str) -> bool {
    let Some((name, rest)) = text.find(':').map(|at| text.split_at(at)) else { return false };
    name.starts_with(|c: char| c.is_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_alphanumeric() || "_-./".contains(c))
        && Placeholder::parse(0, text, rest).is_some()
}
