//! Writes JSON values as Python's `str()` does.
//!
//! lionagi launches the same tasks, so both must put the same words on the command line.

use unicode_general_category::get_general_category;

use crate::domain::json::{Number, Value};

/// The text of `str(value)` in Python.
///
/// ```
/// use leasehold::internal::launch::text::python_str;
/// use serde_json::json;
///
/// assert_eq!(python_str(&json!(true).into()), "True");
/// assert_eq!(python_str(&json!(1e16).into()), "1e+16");
/// assert_eq!(python_str(&json!(["x", 1]).into()), "['x', 1]");
/// ```
pub fn python_str(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => repr(other),
    }
}

/// Whether the value is true in Python. Null, false, zero, and empty strings, lists and objects are
/// not.
pub fn is_true(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Bool(truth) => *truth,
        // A tiny number such as `1e-400` is zero in Python.
        Value::Number(_) => value.as_number() != Some(0.0),
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(entries) => !entries.is_empty(),
    }
}

fn number_text(number: &Number) -> String {
    match number.as_str().parse() {
        Ok(float) if !number.is_integer() => float_text(float),
        _ if number.as_str() == "-0" => "0".to_owned(),
        _ => number.as_str().to_owned(),
    }
}

fn float_text(float: f64) -> String {
    if !float.is_finite() {
        return float.to_string().to_lowercase();
    }
    let scientific = shortest(float);
    let (mantissa, exponent) = scientific.split_once('e').unwrap_or((&scientific, "0"));
    let exponent: i32 = exponent.parse().unwrap_or(0);
    if (-4..16).contains(&exponent) {
        return plain(mantissa, exponent);
    }
    let sign = if exponent < 0 { '-' } else { '+' };
    format!("{mantissa}e{sign}{:02}", exponent.unsigned_abs())
}

/// The fewest digits that read back as the same float, in the form `-1.25e-7`.
///
/// If two such numbers are equally near, Python takes the one with an even last digit. `{:e}` takes
/// the greater one, so the number is formatted again with `{:.Ne}`, which rounds to even.
fn shortest(float: f64) -> String {
    let up = format!("{float:e}");
    let (mantissa, _) = up.split_once('e').unwrap_or((&up, ""));
    let decimals = mantissa.split_once('.').map_or(0, |(_, decimals)| decimals.len());
    let even = format!("{float:.decimals$e}");
    if even.parse() == Ok(float) { even } else { up }
}

/// Writes `1.25` with the exponent 2 as `125.0`, and with the exponent -2 as `0.0125`.
fn plain(mantissa: &str, exponent: i32) -> String {
    let (sign, mantissa) = match mantissa.strip_prefix('-') {
        Some(mantissa) => ("-", mantissa),
        None => ("", mantissa),
    };
    let digits = mantissa.replace('.', "");
    let shift = usize::try_from(exponent.unsigned_abs()).unwrap_or(0);
    if exponent < 0 {
        return format!("{sign}0.{}{digits}", "0".repeat(shift - 1));
    }
    let digits = format!("{digits:0<width$}", width = shift + 2);
    let (whole, fraction) = digits.split_at(shift + 1);
    format!("{sign}{whole}.{fraction}")
}

fn repr(value: &Value) -> String {
    match value {
        Value::Null => "None".to_owned(),
        Value::Bool(true) => "True".to_owned(),
        Value::Bool(false) => "False".to_owned(),
        Value::Number(number) => number_text(number),
        Value::String(text) => string_repr(text),
        Value::Array(items) => {
            let items: Vec<_> = items.iter().map(repr).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Object(entries) => {
            let entry =
                |(key, item): (&String, &Value)| format!("{}: {}", string_repr(key), repr(item));
            let entries: Vec<_> = entries.iter().map(entry).collect();
            format!("{{{}}}", entries.join(", "))
        }
    }
}

fn string_repr(text: &str) -> String {
    let quote = if text.contains('\'') && !text.contains('"') { '"' } else { '\'' };
    let mut out = String::from(quote);
    for c in text.chars() {
        match c {
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            _ if c == quote => out.extend(['\\', c]),
            _ if is_printable(c) => out.push(c),
            _ => match u32::from(c) {
                code @ ..=0xff => out.push_str(&format!("\\x{code:02x}")),
                code @ ..=0xffff => out.push_str(&format!("\\u{code:04x}")),
                code => out.push_str(&format!("\\U{code:08x}")),
            },
        }
    }
    out.push(quote);
    out
}

/// Python prints the space, and every character outside the Unicode categories "Other" and "Separator".
fn is_printable(c: char) -> bool {
    c == ' ' || !get_general_category(c).abbreviation().starts_with(['C', 'Z'])
}

#[cfg(test)]
mod tests {

    use super::*;

    fn str_of(json: &str) -> String {
        python_str(&serde_json::from_str(json).unwrap())
    }

    #[test]
    fn floats_are_written_as_python_writes_them() {
        let cases = [
            ("1.0", "1.0"),
            ("-0.0", "-0.0"),
            ("1e3", "1000.0"),
            ("1e15", "1000000000000000.0"),
            ("9999999999999998.0", "9999999999999998.0"),
            ("1e16", "1e+16"),
            ("1.5e300", "1.5e+300"),
            ("0.0001", "0.0001"),
            ("0.00001", "1e-05"),
            ("1e-7", "1e-07"),
            ("5e-324", "5e-324"),
            ("0.1", "0.1"),
            ("1.10", "1.1"),
            ("1978424944372472.25", "1978424944372472.2"),
            ("-1978424944372472.75", "-1978424944372472.8"),
            ("-0.00125", "-0.00125"),
            ("1e999", "inf"),
            ("-1e999", "-inf"),
        ];
        for (json, expected) in cases {
            assert_eq!(str_of(json), expected, "{json}");
        }
        assert_eq!(float_text(f64::NAN), "nan");
    }

    #[test]
    fn integers_keep_their_digits() {
        assert_eq!(str_of("123456789012345678901234567890"), "123456789012345678901234567890");
        assert_eq!(str_of("-5"), "-5");
        assert_eq!(str_of("-0"), "0");
    }

    #[test]
    fn lists_and_objects_are_python_literals() {
        let json = r#"{"a": [null, true, 1.0, "it's"], "b": {}, "c\n": "\"'"}"#;
        assert_eq!(str_of(json), r#"{'a': [None, True, 1.0, "it's"], 'b': {}, 'c\n': '"\''}"#);
    }

    #[test]
    fn unprintable_characters_are_escaped_inside_lists_only() {
        let json = r#"["\u0000\u007f\u00a0\u00ad\u2028\ue000\ud83d\ude80e\u0301\u0301"]"#;
        let expected = "['\\x00\\x7f\\xa0\\xad\\u2028\\ue000\u{1f680}e\u{301}\u{301}']";
        assert_eq!(str_of(json), expected);
        assert_eq!(str_of(r#""\u0000""#), "\0");
        assert_eq!(str_of(r#"["\u0301"]"#), "['\u{301}']");
    }

    #[test]
    fn values_are_true_as_in_python() {
        for json in ["null", "false", "0", "-0", "0.0", "-0.0", "0e5", "1e-400", "\"\"", "[]", "{}"]
        {
            assert!(!is_true(&serde_json::from_str(json).unwrap()), "{json}");
        }
        for json in ["true", "10", "-1", "0.1", "1e-300", "\" \"", "[0]", "{\"\": 0}"] {
            assert!(is_true(&serde_json::from_str(json).unwrap()), "{json}");
        }
    }
}
