//! The syntax of placeholders such as `{prompt}`, in batches, custom kinds and retry commands. Each decides which names it knows.

/// A part of a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Piece<'a> {
    /// `{name}`.
    Placeholder(&'a str),
    /// `{{name}}`, which stands for the text `{name}`.
    Escaped(&'a str),
    /// Anything else. That includes `${name}`, which belongs to the shell.
    Text,
}

/// Splits the text into pieces, each with its source text.
pub(crate) fn pieces(text: &str) -> impl Iterator<Item = (Piece<'_>, &str)> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let (before, rest) = text.split_at(at);
        let inside = |open: &str, close: &str| {
            let inside = rest.strip_prefix(open)?;
            let (name, after) = inside.split_at(inside.find(['{', '}'])?);
            after.starts_with(close).then_some(name)
        };
        let first = rest.chars().next()?.len_utf8();
        let (piece, length) = match (inside("{{", "}}"), inside("{", "}")) {
            (Some(name), _) => (Piece::Escaped(name), name.len() + 4),
            (_, Some(name)) if !before.ends_with('$') => (Piece::Placeholder(name), name.len() + 2),
            _ => (Piece::Text, rest[first..].find('{').map_or(rest.len(), |end| first + end)),
        };
        at += length;
        Some((piece, &rest[..length]))
    })
}

/// The texts in single braces.
pub(crate) fn braced_in(text: &str) -> impl Iterator<Item = &str> {
    pieces(text).filter_map(|(piece, _)| match piece {
        Piece::Placeholder(name) if !name.is_empty() => Some(name),
        _ => None,
    })
}
