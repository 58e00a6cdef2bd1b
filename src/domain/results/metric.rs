//! A metric: `NAME=REGEX`, which takes a result from the output of a program that prints no JSON.

use std::sync::LazyLock;

use regex_lite::{Regex, RegexBuilder};

use super::{MAX_NAME_CHARS, NOT_FINITE};
use crate::domain::text::json::{self, Value};

const MAX_METRICS: usize = 32;
/// The memory of a compiled pattern, which also bounds the time for each byte of output.
const MAX_PATTERN_BYTES: usize = 64 << 10;

static WORD: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(r"(?i)\b(?:nan|inf)\b").ok());
static GROUPED: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"^-?[1-9]\d{0,2}(?:,\d{3})+(?:\.\d+)?$").ok());

#[derive(Debug, Clone)]
pub(crate) struct Metric {
    pub name: String,
    pattern: Regex,
}

/// The rejected input, and advice on how to correct it.
type Problem = (String, &'static str);

impl Metric {
    pub fn parse(text: &str) -> Result<Metric, Problem> {
        let is_name = |name: &str| {
            name.starts_with(|c: char| c.is_alphanumeric() || c == '_')
                && name.chars().all(|c| c.is_alphanumeric() || "_-./@".contains(c))
                && name.chars().count() <= MAX_NAME_CHARS
        };
        let refused = |rule| Err((format!("'{text}'"), rule));
        let Some((name, pattern)) = text.split_once('=').filter(|(name, _)| is_name(name)) else {
            return refused(r"give NAME=REGEX, such as 'acc=accuracy: (\S+)'");
        };
        let pattern = RegexBuilder::new(pattern).size_limit(MAX_PATTERN_BYTES).build();
        let pattern = pattern.map_err(|error| {
            (format!("'{text}' ({error})"), "give a regular expression without look-around")
        })?;
        if pattern.is_match("") {
            return refused(
                r"it matches every line: include the text before the value, as in 'acc=acc=(\S+)'",
            );
        }
        Ok(Metric { name: name.into(), pattern })
    }

    /// Returns the value of the last match in a line: its first group that took part, or else the whole match.
    pub fn find(&self, line: &str) -> Option<Value> {
        let last = |line| {
            let groups = self.pattern.captures_iter(line).last()?;
            groups.iter().skip(1).flatten().next().or(groups.get(0))
        };
        // A pattern for digits would pass over NaN, and a run that diverged would keep its last good value.
        let disguised = WORD.as_ref().map_or(line.into(), |word| word.replace_all(line, "0.0"));
        let found = last(line);
        if disguised != line
            && let Some(later) =
                last(&disguised).filter(|it| found.is_none_or(|found| found.start() < it.start()))
            && let Some(word) = line.get(later.range()).filter(|word| *word != later.as_str())
            && word.parse::<f64>().is_ok()
        {
            return Some(value_of(word));
        }
        let found = found?;
        // A pattern such as `[\d.]+` would read 1e-05 as 1.
        let end = found.end() + exponent_length(&line[found.end()..]);
        let whole = Some(line[found.start()..end].trim()).filter(|it| it.parse::<f64>().is_ok());
        Some(value_of(whole.unwrap_or(found.as_str().trim())))
    }
}

/// The length of the exponent with which a text begins, or 0.
fn exponent_length(text: &str) -> usize {
    let Some(signed) = text.strip_prefix(['e', 'E']) else { return 0 };
    let digits = signed.strip_prefix(['+', '-']).unwrap_or(signed);
    let rest = digits.trim_start_matches(|c: char| c.is_ascii_digit());
    if rest.len() < digits.len() { text.len() - rest.len() } else { 0 }
}

pub(super) fn value_of(text: &str) -> Value {
    // The punctuation of a sentence or a Python dictionary.
    let digits = text.trim_end_matches(['.', ',', ';', ')', ']', '}']);
    let is_grouped = GROUPED.as_ref().is_some_and(|it| it.is_match(digits));
    let digits = &if is_grouped { digits.replace(',', "") } else { digits.into() };
    let [nan, infinity, negative_infinity] = NOT_FINITE.map(|word| Value::String(word.into()));
    match digits.parse::<f64>() {
        Ok(number) if number.is_finite() => json::parse(digits).unwrap_or_else(|_| number.into()),
        Ok(number) if number.is_nan() => nan,
        Ok(number) if number > 0.0 => infinity,
        Ok(_) => negative_infinity,
        Err(_) => Value::String(text.into()),
    }
}

pub(crate) fn check_metrics(texts: &[String]) -> Result<(), Problem> {
    if texts.len() > MAX_METRICS {
        return Err((format!("given {} times", texts.len()), "give at most 32"));
    }
    let mut names = Vec::new();
    for text in texts {
        let Metric { name, .. } = Metric::parse(text)?;
        if names.contains(&name) {
            return Err((format!("given twice for {name}"), "give each metric a name of its own"));
        }
        names.push(name);
    }
    Ok(())
}
