//! Plurals and truncation. To fit a terminal's width, use [`cut`](super::harmless::cut).

/// A number with its noun: `1 task`, `2 tasks`.
pub fn plural(count: impl ToString, noun: &str) -> String {
    let count = count.to_string();
    format!("{count} {noun}{}", if count == "1" { "" } else { "s" })
}

/// The first `max` characters.
pub(crate) fn prefix(text: &str, max: usize) -> &str {
    text.char_indices().nth(max).map_or(text, |(end, _)| &text[..end])
}

/// The first `max` characters, and `…` if there are more.
///
/// ```
/// use leasehold::internal::domain::words::shortened;
/// assert_eq!([shortened("größe", 3), shortened("größe", 5)], ["grö…", "größe"]);
/// ```
pub fn shortened(text: &str, max: usize) -> String {
    shortened_to_bytes(text, prefix(text, max).len())
}

/// As [`shortened`], but the `…` counts towards `max`.
///
/// A text of exactly `max` characters stays whole.
pub(crate) fn at_most(text: &str, max: usize) -> String {
    shortened(text, if prefix(text, max) == text { max } else { max.saturating_sub(1) })
}

/// As [`shortened`], with a limit in bytes.
pub(crate) fn shortened_to_bytes(text: &str, bytes: usize) -> String {
    [&text[..text.floor_char_boundary(bytes)], if bytes < text.len() { "…" } else { "" }].concat()
}

/// The start of an id, which stands for a task without a name.
pub fn short_id(id: &str) -> String {
    prefix(id, 8).to_owned()
}

/// Such as `a, b, c and 2 more`. Nothing without items.
pub(crate) fn listed(items: impl IntoIterator<Item: ToString>) -> Option<String> {
    const MAX_NAMED: usize = 3;
    let mut names = items.into_iter().map(|item| item.to_string());
    let named = names.by_ref().take(MAX_NAMED).collect::<Vec<_>>().join(", ");
    (!named.is_empty()).then(|| match names.count() {
        0 => named,
        more => format!("{named} and {more} more"),
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_text_that_just_fits_stays_whole() {
        assert_eq!([5, 4].map(|max| super::at_most("größe", max)), ["größe", "grö…"]);
    }
}
