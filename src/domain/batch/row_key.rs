//! What makes two rows of a batch the same.

use pulldown_cmark::{Event, Parser, Tag};
use unicode_normalization::UnicodeNormalization;

use super::Rules;
use crate::domain::tasks::title::without_bullet;
use crate::domain::text::by_value::canonical;

/// The column of plain lines and Markdown items.
pub(crate) const LINE: &str = "line";

/// The columns that identify a row.
pub(crate) struct RowKey {
    /// The place of each, with whether it holds prose.
    columns: Vec<(usize, bool)>,
    is_by_value: bool,
}

impl RowKey {
    /// Returns `None` if `columns` lacks one of the `wanted` ones.
    pub fn new(wanted: &[String], columns: &[String], is_prompt: bool) -> Option<RowKey> {
        let place = |name: &String| {
            Some((columns.iter().position(|it| it == name)?, is_prompt || name == LINE))
        };
        let columns = wanted.iter().map(place).collect::<Option<_>>()?;
        Some(RowKey { columns, is_by_value: false })
    }

    /// Compares numbers, booleans and dates by value, if the rules say so.
    pub fn under(self, rules: &Rules) -> RowKey {
        RowKey { is_by_value: rules.by_value, ..self }
    }

    pub fn of(&self, row: &[impl AsRef<str>]) -> Vec<String> {
        let texts = self.texts_of(row).into_iter();
        texts.map(|text| if self.is_by_value { canonical(&text) } else { text }).collect()
    }

    /// The values of the key as they are written.
    pub fn texts_of(&self, row: &[impl AsRef<str>]) -> Vec<String> {
        let part = |&(place, is_prose): &(usize, bool)| {
            let value = row.get(place).map_or("", AsRef::as_ref);
            if is_prose { words_of(value) } else { value.to_owned() }
        };
        self.columns.iter().map(part).collect()
    }
}

/// Normalizes whitespace and Unicode in a Markdown item. A plain line is only trimmed, since it may be a file name.
fn words_of(value: &str) -> String {
    if without_bullet(value) == value.trim() {
        return value.trim().to_owned();
    }
    let words = value.lines().map(without_bullet).flat_map(str::split_whitespace);
    Vec::from_iter(words).join(" ").nfc().collect()
}

/// What identifies an item of a to-do list: its words, without bullets, boxes, backticks, emphasis and full stops.
pub(crate) fn item_key(item: &str) -> String {
    let words = item.lines().map(without_bullet).flat_map(str::split_whitespace);
    let text = without_emphasis(&Vec::from_iter(words).join(" ").replace('`', ""));
    let words = text.split(' ').map(|word| {
        let stem = word.strip_suffix('.');
        // `..` and `a/.` are paths.
        stem.filter(|stem| !stem.is_empty() && !stem.ends_with(['.', '/'])).unwrap_or(word)
    });
    Vec::from_iter(words).join(" ").nfc().collect()
}

/// Removes the marks of Markdown's emphasis. Those in `*.py`, `a * b` and `_private` are none.
fn without_emphasis(text: &str) -> String {
    let mut is_mark = vec![false; text.len()];
    for (event, range) in Parser::new(text).into_offset_iter() {
        let width = match event {
            Event::Start(Tag::Emphasis) => 1,
            Event::Start(Tag::Strong) => 2,
            _ => continue,
        };
        is_mark[range.start..range.start + width].fill(true);
        is_mark[range.end - width..range.end].fill(true);
    }
    text.char_indices().filter(|(at, _)| !is_mark[*at]).map(|(_, c)| c).collect()
}

/// A key without what a spreadsheet or an editor may change: the form of numbers, dates and accents, punctuation and letter case.
pub(crate) fn loosely(key: &[String]) -> Vec<String> {
    let part = |value: &String| match canonical(value) {
        number if number.parse::<f64>().is_ok() => number,
        text => text.to_lowercase().nfc().filter(|c| c.is_alphanumeric()).collect(),
    };
    key.iter().map(part).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_and_a_full_stop_make_no_new_item() {
        for item in [
            "1. [x] Add `percent()` to `__init__.py`.",
            "* **Add** percent() to\n  __init__.py",
            "- _Add percent() to __init__.py._",
        ] {
            assert_eq!(item_key(item), item_key("Add percent() to __init__.py"), "{item}");
        }
        for (one, other) in [("Drop *.py", "Drop .py"), ("Test _a", "Test a"), ("cd ..", "cd .")] {
            assert_ne!(item_key(one), item_key(other));
        }
    }

    #[test]
    fn only_the_words_of_a_markdown_item_count() {
        let key = |column: &str, value| {
            RowKey::new(&[column.into()], &[column.into()], false).unwrap().of(&[value])
        };
        for item in
            ["* Add  a b ", "12. [x] Add\n    a b", "[\u{a0}] Add\u{a0}a\n  - [x] b", "Add a b"]
        {
            assert_eq!(key(LINE, item), key(LINE, "- [ ] Add a\r\n  - [ ] b"), "{item}");
        }
        assert_eq!(key(LINE, "- cafe\u{301}"), key(LINE, "* caf\u{e9}"));
        assert_eq!(loosely(&key("file", "cafe\u{301}")), loosely(&key("file", "Caf\u{e9}")));
        for (column, one, other) in
            [(LINE, "-1", "1"), (LINE, "a  b.txt", "a b.txt"), ("file", "1. a", "2. a")]
        {
            assert_ne!(key(column, one), key(column, other));
        }
    }
}
