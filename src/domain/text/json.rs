//! JSON as lionagi treats it: objects keep the order of their members, and numbers keep their digits.
//!
//! `serde_json::Value` does so only with features that would also change the `serde_json` of the host program.

use std::fmt;
use std::io;

use indexmap::IndexMap;
use serde::de::{Error as _, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Error;
use serde_json::ser::Formatter;
use serde_json::value::RawValue;

/// The deepest nesting that this crate and lionagi can parse.
pub const MAX_DEPTH: usize = 127;

/// The members of a JSON object.
pub type Map = IndexMap<String, Value>;

/// A JSON value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Value {
    /// `null`.
    #[default]
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A number.
    Number(Number),
    /// A string.
    String(String),
    /// A list of values.
    Array(Vec<Value>),
    /// An object.
    Object(Map),
}

/// A JSON number as it was written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Number(String);

impl Number {
    /// The digits, such as `1.50`.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether the number is written as an integer. `1.0` and `1e3` are floats.
    pub fn is_integer(&self) -> bool {
        self.0.trim_start_matches('-').bytes().all(|digit| digit.is_ascii_digit())
    }
}

impl Serialize for Number {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let raw = RawValue::from_string(self.0.clone()).map_err(serde::ser::Error::custom)?;
        raw.serialize(serializer)
    }
}

impl Value {
    /// Converts a value that serializes as JSON.
    ///
    /// # Errors
    /// The value has a map whose keys are no strings.
    pub fn of(value: &impl Serialize) -> Result<Value, Error> {
        parse(&serde_json::to_string(value)?)
    }

    /// The text of a string.
    pub fn as_str(&self) -> Option<&str> {
        if let Value::String(text) = self { Some(text) } else { None }
    }

    /// The items of an array.
    pub fn as_array(&self) -> Option<&Vec<Value>> {
        if let Value::Array(items) = self { Some(items) } else { None }
    }

    /// The members of an object.
    pub fn as_object(&self) -> Option<&Map> {
        if let Value::Object(members) = self { Some(members) } else { None }
    }

    /// The number, if `T` can hold it.
    pub fn as_number<T: std::str::FromStr>(&self) -> Option<T> {
        if let Value::Number(number) = self { number.0.parse().ok() } else { None }
    }

    /// Turns a number such as `3.0` into `3`, and returns whether it was one. pandas writes counts so if a column has gaps.
    pub(crate) fn drop_zero_fraction(&mut self) -> bool {
        let Value::Number(Number(text)) = self else { return false };
        let Some((whole, fraction)) = text.split_once('.') else { return false };
        let is_whole = fraction.bytes().all(|digit| digit == b'0');
        if is_whole {
            text.truncate(whole.len());
        }
        is_whole
    }

    /// Whether the value is `null`.
    pub fn is_null(&self) -> bool {
        matches!(self, Value::Null)
    }
}

/// Writes compact JSON.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&serde_json::to_string(self).map_err(|_| fmt::Error)?)
    }
}

impl From<f64> for Value {
    fn from(number: f64) -> Value {
        Value::Number(Number(number.to_string()))
    }
}

impl From<serde_json::Value> for Value {
    fn from(value: serde_json::Value) -> Value {
        match value {
            serde_json::Value::Null => Value::Null,
            serde_json::Value::Bool(truth) => Value::Bool(truth),
            serde_json::Value::Number(number) => Value::Number(Number(number.to_string())),
            serde_json::Value::String(text) => Value::String(text),
            serde_json::Value::Array(items) => {
                Value::Array(items.into_iter().map(Value::from).collect())
            }
            serde_json::Value::Object(members) => {
                let members = members.into_iter().map(|(name, value)| (name, value.into()));
                Value::Object(members.collect())
            }
        }
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Value, D::Error> {
        let raw = Box::<RawValue>::deserialize(deserializer)?;
        parse(raw.get()).map_err(D::Error::custom)
    }
}

/// Parses JSON text. If an object has two members of the same name, the last one counts, as in Python.
///
/// # Errors
/// The text is not valid JSON.
pub fn parse(text: &str) -> Result<Value, Error> {
    read(serde_json::from_str(text)?, MAX_DEPTH, false)
}

/// Parses JSON text, and refuses objects with two members of the same name.
///
/// # Errors
/// The text has such an object or too many values, or is not valid JSON.
///
/// ```
/// use leasehold::internal::domain::json::parse_unique;
/// assert!(parse_unique(r#"{"a": {"b": 1}, "b": 1}"#).is_ok());
/// assert!(parse_unique(r#"{"a": {"b": 1, "\u0062": 1}}"#).is_err());
/// ```
pub fn parse_unique(text: &str) -> Result<Value, Error> {
    check_values(text, MAX_VALUES)?;
    read(serde_json::from_str(text)?, MAX_DEPTH, true)
}

/// The most values in one input. Each takes about 100 bytes once it is parsed, but only two as text.
pub const MAX_VALUES: usize = 1_000_000;

/// Counts the values in a text without parsing it. An array or an object costs as much as three values.
///
/// # Errors
/// There are more than `max`.
pub fn check_values(text: &str, max: usize) -> Result<(), Error> {
    let (mut bytes, mut is_in_string, mut count) = (text.bytes(), false, 0);
    while text.len() > max / 3
        && let Some(byte) = bytes.next()
    {
        match byte {
            b'"' => is_in_string = !is_in_string,
            b'\\' => _ = bytes.next(),
            b',' if !is_in_string => count += 1,
            b'[' | b'{' if !is_in_string => count += 3,
            _ => {}
        }
        if count > max {
            return Err(Error::custom(format!(
                "it has too many values (the limit is {max}, and an array or object counts as 3): split it, or move the data into a file"
            )));
        }
    }
    Ok(())
}

/// Each level scans its text again. That is cheap, because `depth` limits the levels.
fn read(raw: &RawValue, depth: usize, unique: bool) -> Result<Value, Error> {
    let text = raw.get();
    let inner = || depth.checked_sub(1).ok_or_else(|| Error::custom("it is nested too deeply"));
    Ok(match text.as_bytes().first() {
        Some(b'n') => Value::Null,
        Some(b't' | b'f') => Value::Bool(text == "true"),
        // The only fault left is half of a surrogate pair. Its place would be counted from the start of the string.
        Some(b'"') => Value::String(
            serde_json::from_str(text)
                .map_err(|_| Error::custom("a string is not valid Unicode"))?,
        ),
        Some(b'[') => {
            let (inner, items) = (inner()?, serde_json::from_str::<Vec<&RawValue>>(text)?);
            let items = items.into_iter().map(|item| read(item, inner, unique));
            Value::Array(items.collect::<Result<_, _>>()?)
        }
        Some(b'{') => {
            let (inner, mut members) = (inner()?, Map::new());
            for (name, value) in serde_json::from_str::<Members>(text)?.0 {
                if unique && members.contains_key(&name) {
                    return Err(Error::custom(format!("the field {name:?} appears twice")));
                }
                members.insert(name, read(value, inner, unique)?);
            }
            Value::Object(members)
        }
        _ => Value::Number(Number(text.to_owned())),
    })
}

/// The members of an object, also those that have the same name.
struct Members<'a>(Vec<(String, &'a RawValue)>);

impl<'de> Deserialize<'de> for Members<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Members(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Members<'de> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<Self, A::Error> {
        while let Some(member) = members.next_entry()? {
            self.0.push(member);
        }
        Ok(self)
    }
}

/// Returns the first number in `value` that does not fit a double, such as `1e400`. Integers may have any size.
///
/// lionagi would read such a number as infinity, which it refuses.
pub fn number_out_of_range(value: &Value) -> Option<&Number> {
    match value {
        Value::Number(number) => {
            let is_finite = number.0.parse().is_ok_and(f64::is_finite);
            (!is_finite && !number.is_integer()).then_some(number)
        }
        Value::Array(items) => items.iter().find_map(number_out_of_range),
        Value::Object(members) => members.values().find_map(number_out_of_range),
        Value::Null | Value::Bool(_) | Value::String(_) => None,
    }
}

/// Whether `value` has more than `depth` levels of arrays and objects.
pub fn is_deeper(value: &Value, depth: usize) -> bool {
    match value {
        Value::Array(items) => depth == 0 || items.iter().any(|item| is_deeper(item, depth - 1)),
        Value::Object(members) => {
            depth == 0 || members.values().any(|member| is_deeper(member, depth - 1))
        }
        _ => false,
    }
}

/// Writes JSON exactly like Python's `json.dumps`, because lionagi may share the store: with `", "` and `": "`, and with all
/// characters outside ASCII escaped.
///
/// ```
/// use leasehold::internal::domain::json::{dumps, parse};
/// let value = parse(r#"{"b":[1.50,"é"],"a":null}"#).unwrap();
/// assert_eq!(dumps(&value), r#"{"b": [1.50, "\u00e9"], "a": null}"#);
/// ```
pub fn dumps<T: Serialize + ?Sized>(value: &T) -> String {
    let mut out = Vec::new();
    let mut serializer = serde_json::Serializer::with_formatter(&mut out, PythonStyle);
    let written = value.serialize(&mut serializer);
    assert!(written.is_ok(), "what is stored always serializes into memory");
    // The formatter writes ASCII only, so nothing is lost here.
    String::from_utf8_lossy_owned(out)
}

/// The length of a string in [`dumps`], without its quotes.
pub(crate) fn escaped_len(text: &str) -> usize {
    let mut length = 0;
    for byte in text.as_bytes() {
        length += match byte {
            b'"' | b'\\' | 8..=10 | 12 | 13 => 2,
            b' '..=b'~' => 1,
            0x80..0xc0 => 0,
            0xf0.. => 12,
            _ => 6,
        };
    }
    length
}

struct PythonStyle;

impl Formatter for PythonStyle {
    fn begin_array_value<W: ?Sized + io::Write>(
        &mut self,
        w: &mut W,
        first: bool,
    ) -> io::Result<()> {
        if first { Ok(()) } else { w.write_all(b", ") }
    }

    fn begin_object_key<W: ?Sized + io::Write>(
        &mut self,
        w: &mut W,
        first: bool,
    ) -> io::Result<()> {
        self.begin_array_value(w, first)
    }

    fn begin_object_value<W: ?Sized + io::Write>(&mut self, w: &mut W) -> io::Result<()> {
        w.write_all(b": ")
    }

    fn write_string_fragment<W: ?Sized + io::Write>(
        &mut self,
        w: &mut W,
        text: &str,
    ) -> io::Result<()> {
        if text.is_ascii() && !text.contains('\u{7f}') {
            return w.write_all(text.as_bytes());
        }
        let mut units = [0u16; 2];
        for c in text.chars() {
            // Python also escapes DEL.
            if c.is_ascii() && c != '\u{7f}' {
                w.write_all(&[c as u8])?;
                continue;
            }
            for unit in c.encode_utf16(&mut units) {
                write!(w, "\\u{unit:04x}")?;
            }
        }
        Ok(())
    }
}

/// Like `serde_json::json!`, but sorts the members of objects.
#[cfg(test)]
macro_rules! json {
    ($($json:tt)+) => { $crate::domain::json::Value::from(serde_json::json!($($json)+)) };
}
#[cfg(test)]
pub(crate) use json;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_equals_that_of_python() {
        let given = r#"{"z":1.0,"s":"a\"b\\c/d\n\t\u0001\u007f\u2028é日🚀","n":1180591620717411303424,"e":[],"o":{},"f":-0.0,"t":true}"#;
        let expected = r#"{"z": 1.0, "s": "a\"b\\c/d\n\t\u0001\u007f\u2028\u00e9\u65e5\ud83d\ude80", "n": 1180591620717411303424, "e": [], "o": {}, "f": -0.0, "t": true}"#;
        assert_eq!(dumps(&parse(given).unwrap()), expected);
    }

    #[test]
    fn sizes_are_known_in_advance() {
        let text: String = ('\0'..='é').chain(['日', '🚀']).collect();
        assert_eq!(escaped_len(&text) + 2, dumps(&text).len());
        let text = r#"[1, "\",[{", {}]"#;
        assert!(check_values(text, 8).is_ok() && check_values(text, 7).is_err());
    }

    #[test]
    fn numbers_keep_their_digits() {
        for number in ["1e+16", "1E5", "1.50", "1e-07", "5e-324", "-9223372036854775809", "-0.0"] {
            let value = parse(&format!(" {number} ")).unwrap();
            assert_eq!((dumps(&value), value.to_string()), (number.into(), number.into()));
        }
    }

    #[test]
    fn only_floats_that_overflow_are_out_of_range() {
        let value = parse(r#"{"a":[1e308,{"b":1e400}]}"#).unwrap();
        assert_eq!(number_out_of_range(&value).unwrap().as_str(), "1e400");
        let digits = "9".repeat(400);
        assert_eq!(number_out_of_range(&parse(&digits).unwrap()), None);
    }

    #[test]
    fn values_are_read_down_to_the_greatest_depth() {
        let nested = |depth| "[".repeat(depth) + &"]".repeat(depth);
        let deepest = parse(&nested(MAX_DEPTH)).unwrap();
        assert!(!is_deeper(&deepest, MAX_DEPTH) && is_deeper(&deepest, MAX_DEPTH - 1));
        for depth in [MAX_DEPTH + 1, 1_000_000] {
            assert!(parse(&nested(depth)).is_err());
        }
    }

    #[test]
    fn wrong_text_is_refused() {
        for text in ["", "{", "[1,]", "01", "1 2", "nul", r#""\ud800""#, r#"{"a": "\x"}"#, "NaN"] {
            assert!(parse(text).is_err(), "{text}");
        }
        assert_eq!(parse(r#"{"a": 1, "b": 2, "a": 3}"#).unwrap().to_string(), r#"{"a":3,"b":2}"#);
    }
}
