//! JSON as lionagi reads and writes it.

use leasehold::internal::domain::json::{
    MAX_DEPTH, dumps, is_deeper, number_out_of_range, parse, parse_unique,
};

/// The parser agrees with `serde_json`, and both ways of writing keep values, digits and order.
pub fn check(input: &[u8]) {
    let Ok(text) = str::from_utf8(input) else { return };
    let reference = serde_json::from_str::<serde_json::Value>(text);
    // `serde_json` reads an object with such a key as something else.
    let is_comparable = !text.contains("serde_json");
    let Ok(value) = parse(text) else {
        assert!(reference.is_err() || !is_comparable, "valid JSON is refused");
        assert!(parse_unique(text).is_err());
        return;
    };
    assert!(!is_deeper(&value, MAX_DEPTH));
    assert!(parse_unique(text).ok().is_none_or(|unique| unique == value));

    let stored = dumps(&value);
    assert!(stored.bytes().all(|byte| (b' '..=b'~').contains(&byte)), "{stored}");
    for written in [&stored, &value.to_string()] {
        let again = parse_unique(written).expect("written JSON is accepted");
        assert_eq!(again, value);
        assert_eq!(dumps(&again), stored, "the order of keys is kept");
    }
    match reference {
        _ if !is_comparable => {}
        Ok(reference) => {
            assert_eq!(serde_json::from_str::<serde_json::Value>(&stored).unwrap(), reference);
        }
        Err(error) => assert!(error.to_string().contains("number out of range"), "{error}"),
    }
    assert!(number_out_of_range(&value).is_none_or(|number| !number.is_integer()));
}
