//! Placeholders in prompts and command arguments.

use unicode_general_category::get_general_category;

use super::text::python_str;
use crate::domain::json::Map;

/// Replaces each `{{name}}` by its value in `trigger`. A name has only Unicode word characters.
/// Placeholders inside values are not replaced.
///
/// The value is `trigger["github_events"][0][name]`, or `trigger[name]` if the event has none. It is
/// written as in Python ([`python_str`]). A placeholder without a value stays.
///
/// ```
/// use leasehold::internal::launch::template::render;
/// use leasehold::types::Map;
///
/// let trigger = Map::from_iter([("pr".to_owned(), serde_json::json!(42).into())]);
/// assert_eq!(render("review {{pr}} of {{ pr }}, {{who}}", &trigger), "review 42 of {{ pr }}, {{who}}");
/// ```
pub fn render(template: &str, trigger: &Map) -> String {
    let mut out = String::with_capacity(template.len());
    let mut rest = template;
    while let Some((before, name, after)) = next_placeholder(rest) {
        out.push_str(before);
        match value_of(name, trigger) {
            Some(value) => out.push_str(&value),
            None => out.extend(["{{", name, "}}"]),
        }
        rest = after;
    }
    out.push_str(rest);
    out
}

/// Whether the text has a placeholder.
pub fn has_placeholder(template: &str) -> bool {
    next_placeholder(template).is_some()
}

/// Returns the text before the next placeholder, its name, and the text after it.
fn next_placeholder(text: &str) -> Option<(&str, &str, &str)> {
    let mut from = 0;
    while let Some(offset) = text[from..].find("{{") {
        let open = from + offset;
        let inner = &text[open + 2..];
        let end = inner.find(|c| !is_word(c)).unwrap_or(inner.len());
        let (name, close) = inner.split_at(end);
        if let (false, Some(after)) = (name.is_empty(), close.strip_prefix("}}")) {
            return Some((&text[..open], name, after));
        }
        // The second brace may open the placeholder: `{{{name}}`.
        from = open + 1;
    }
    None
}

/// Whether `\w` in a Python pattern matches the character: an underscore, a letter or a number.
fn is_word(c: char) -> bool {
    c == '_' || get_general_category(c).abbreviation().starts_with(['L', 'N'])
}

fn value_of(name: &str, trigger: &Map) -> Option<String> {
    let event = trigger.get("github_events").and_then(|events| events.as_array()?.first());
    let from_event =
        event.and_then(|event| event.as_object()?.get(name)).filter(|value| !value.is_null());
    from_event.or_else(|| trigger.get(name)).map(python_str)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::json::{Value, json};

    fn rendered(template: &str, trigger: Value) -> String {
        render(template, trigger.as_object().unwrap())
    }

    #[test]
    fn braces_around_a_placeholder_stay() {
        assert_eq!(rendered("{{{a}}}", json!({"a": "1"})), "{1}");
        assert_eq!(rendered("{{{{a}}}}", json!({"a": "1"})), "{{1}}");
        assert_eq!(rendered("{{a}", json!({"a": "1"})), "{{a}");
        assert_eq!(rendered("{{}}{{a}}", json!({"a": "1"})), "{{}}1");
        assert_eq!(rendered("{{a}}}}{{", json!({"a": "1"})), "1}}{{");
        assert_eq!(rendered("{{a{{a}}", json!({"a": "1"})), "{{a1");
    }

    #[test]
    fn names_are_unicode_words() {
        assert_eq!(rendered("{{é_1}}{{日}}", json!({"é_1": "x", "日": "y"})), "xy");
        assert_eq!(rendered("{{a-b}}{{a.b}}", json!({"a-b": 1, "a.b": 1})), "{{a-b}}{{a.b}}");
        assert_eq!(rendered("{{a\n}}", json!({"a": 1})), "{{a\n}}");
    }

    #[test]
    fn letters_and_numbers_of_any_script_are_words() {
        for c in "aZ09_\u{e9}\u{65e5}\u{430}\u{661}\u{bd}\u{2160}\u{aa}\u{905}\u{1f100}".chars() {
            assert!(is_word(c), "{c:?}");
        }
    }

    #[test]
    fn marks_symbols_and_punctuation_are_not_words() {
        let marks = "\u{301}\u{345}\u{93e}\u{903}\u{e31}\u{24b6}\u{24e9}\u{1f130}";
        for c in "- .{}\n\u{2028}\u{1f680}".chars().chain(marks.chars()) {
            assert!(!is_word(c), "{c:?}");
        }
    }

    #[test]
    fn values_are_not_rendered_again() {
        let trigger = json!({"a": "{{b}}", "b": "x", "c": "{{"});
        assert_eq!(rendered("{{a}}", trigger.clone()), "{{b}}");
        assert_eq!(rendered("{{c}}b}}", trigger), "{{b}}");
    }

    #[test]
    fn the_first_event_comes_before_the_trigger() {
        let trigger = json!({"github_events": [{"a": 0, "n": null}], "a": 1, "n": 2, "o": 3});
        assert_eq!(rendered("{{a}}{{n}}{{o}}", trigger), "023");
        assert_eq!(rendered("{{a}}", json!({"github_events": {"0": {"a": 0}}, "a": 1})), "1");
        assert_eq!(rendered("{{a}}", json!({"github_events": [], "a": null})), "None");
    }
}
