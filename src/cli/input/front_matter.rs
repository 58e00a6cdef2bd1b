//! The metadata with which a Markdown file may begin.

/// The YAML or TOML at the start of a text, with its delimiters. Empty if there is none.
pub(super) fn front_matter(text: &str) -> &str {
    let mut lines = text.split_inclusive('\n');
    let (ends, separator): (&[&str], _) = match lines.next().map(str::trim_end) {
        Some("---") => (&["---", "..."], ':'),
        Some("+++") => (&["+++"], '='),
        _ => return "",
    };
    // `---` is also a rule, which a list may follow.
    let first = lines.clone().map(str::trim).find(|it| !it.is_empty() && !it.starts_with('#'));
    let key = first.and_then(|line| line.split_once(separator)).map(|(key, _)| key.trim_end());
    let has_key =
        key.is_some_and(|key| key.starts_with(|c: char| c.is_alphabetic() || "_\"".contains(c)));
    match lines.find(|line| ends.contains(&line.trim_end())).filter(|_| has_key) {
        Some(last) => &text[..last.as_ptr().addr() - text.as_ptr().addr() + last.len()],
        None => "",
    }
}
