//! Completes JSON that was cut off.

/// Turns the beginning of a JSON object or array into a valid document. A string value keeps its beginning, and the rest is dropped.
pub(crate) fn closed(beginning: &str) -> String {
    let (bytes, mut closers) = (beginning.as_bytes(), Vec::new());
    // The last place where the text can end, and whether that is inside a string.
    let (mut end, mut needs_quote) = (0, false);
    let (mut at, mut is_in_string, mut is_key) = (0, false, false);
    while let Some(byte) = bytes.get(at) {
        if is_in_string && !is_key && beginning.is_char_boundary(at) {
            (end, needs_quote) = (at, true);
        }
        match (byte, is_in_string) {
            (b'"', _) => is_in_string = !is_in_string,
            (b'\\', true) => {
                at += match &bytes[at + 1..] {
                    // A surrogate pair.
                    [b'u', b'd' | b'D', b'8' | b'9' | b'a' | b'b' | b'A' | b'B', ..] => 11,
                    [b'u', ..] => 5,
                    _ => 1,
                };
            }
            (b'{' | b'[', false) => {
                is_key = *byte == b'{';
                closers.push(if is_key { '}' } else { ']' });
                (end, needs_quote) = (at + 1, false);
            }
            (b'}' | b']', false) => {
                closers.pop();
                (end, needs_quote) = (at + 1, false);
            }
            (b',', false) => (end, needs_quote, is_key) = (at, false, closers.last() == Some(&'}')),
            (b':', false) => is_key = false,
            _ => {}
        }
        at += 1;
    }
    let ending = needs_quote.then_some('"').into_iter().chain(closers.into_iter().rev());
    beginning[..end].chars().chain(ending).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::json::parse;

    #[test]
    fn every_beginning_becomes_valid() {
        let whole =
            r#"{"a": "é\n\"\\u\u00e9\ud83d\ude00{", "b": [1.5, {"c,": null}, [], "x"], "d": true}"#;
        for end in (1..=whole.len()).filter(|end| whole.is_char_boundary(*end)) {
            let closed = closed(&whole[..end]);
            assert!(parse(&closed).is_ok(), "{closed}");
        }
        assert_eq!(closed(whole), whole);
        assert_eq!(
            closed(r#"{"n": 1, "words": ["Fix the lo"#),
            r#"{"n": 1, "words": ["Fix the l"]}"#
        );
    }
}
