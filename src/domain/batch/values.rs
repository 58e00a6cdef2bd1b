//! Parses the values of one parameter: `a,b,c`, `1..60`, or both.

mod notations;

use super::{BatchRefusal, MAX_BATCH_TASKS, Parameters};
use crate::domain::text::notation::excerpt;
pub use notations::values_warning;

const AS_TEXT: &str = "to keep it as text, put it in double quotes";

/// Parses the part after `NAME=`: values and inclusive ranges, separated by commas. Spaces around an item are dropped. An item
/// in double quotes, as in CSV, is always one value. A comma may follow the last item.
///
/// # Errors
/// An item is empty or is an invalid range, a quote is not closed, or there are too many values.
pub fn parse_values(name: &str, text: &str) -> Result<Parameters, BatchRefusal> {
    let items = items(text).map_err(BatchRefusal::Parameters)?;
    let count = items.iter().map(Item::count).sum();
    if count > MAX_BATCH_TASKS as u128 {
        return Err(BatchRefusal::TooMany(count));
    }
    let mut values = Vec::new();
    for item in items {
        let count = item.count() as i128;
        match item {
            Item::Text(text) | Item::Quoted(text) => values.push(text),
            Item::Range { first, step, width, .. } => {
                values.extend((0..count).map(|index| first + index * step).map(|number| {
                    let sign = if number < 0 { "-" } else { "" };
                    format!("{sign}{:0width$}", number.abs())
                }));
            }
        }
    }
    Parameters::list(name, values)
}

enum Item {
    Text(String),
    Quoted(String),
    Range { first: i128, last: i128, step: i128, width: usize },
}

impl Item {
    fn unquoted(&self) -> Option<&str> {
        if let Item::Text(text) = self { Some(text) } else { None }
    }

    fn count(&self) -> u128 {
        match self {
            Item::Text(_) | Item::Quoted(_) => 1,
            Item::Range { first, last, step, .. } => ((last - first) / step).unsigned_abs() + 1,
        }
    }
}

fn items(mut rest: &str) -> Result<Vec<Item>, String> {
    let mut items = Vec::new();
    loop {
        let (item, after) = match rest.trim_start().strip_prefix('"') {
            Some(inside) => quoted(inside)?,
            None => {
                let (text, after) = rest.split_at(rest.find(',').unwrap_or(rest.len()));
                if text.trim().is_empty() {
                    let number = items.len() + 1;
                    return Err(format!(
                        "value {number} is missing: give one, or write \"\" for an empty value"
                    ));
                }
                (unquoted(text.trim())?, after)
            }
        };
        items.push(item);
        match after.trim_start().strip_prefix(',') {
            Some(next) if next.trim().is_empty() => return Ok(items),
            Some(next) => rest = next,
            None if after.trim().is_empty() => return Ok(items),
            None => {
                return Err(format!(
                    "{:?} follows a closing quote: quote the whole value, and double the quotes inside it",
                    excerpt(after)
                ));
            }
        }
    }
}

/// Reads up to the closing quote, and returns what follows it.
fn quoted(mut rest: &str) -> Result<(Item, &str), String> {
    let mut value = String::new();
    while let Some((text, after)) = rest.split_once('"') {
        value.push_str(text);
        let Some(after) = after.strip_prefix('"') else { return Ok((Item::Quoted(value), after)) };
        value.push('"');
        rest = after;
    }
    Err("a double quote is not closed: close it, and double the quotes inside a value".into())
}

fn unquoted(text: &str) -> Result<Item, String> {
    let is_numeric = |part: &str| {
        let part = part.trim_matches([' ', '.', '=', '<']);
        part.is_empty()
            || part.contains(|c: char| c.is_ascii_digit()) && part.parse::<f64>().is_ok()
    };
    let has_digit = text.contains(|c: char| c.is_ascii_digit());
    if !(text.contains("..") && has_digit && text.split("..").all(is_numeric)) {
        return Ok(Item::Text(text.to_owned()));
    }
    range(text).map_err(|rule| format!("{:?} is not a range: {rule}; {AS_TEXT}", excerpt(text)))
}

fn range(text: &str) -> Result<Item, &'static str> {
    const FORM: &str = "write FIRST..LAST or FIRST..LAST..STEP, such as 1..5";
    let parts: Vec<&str> = text.split("..").map(str::trim).collect();
    let number = |part: &str| match part.parse::<i64>() {
        Ok(number) => Ok(i128::from(number)),
        Err(_) if part.starts_with('.') || part.parse::<f64>().is_err() => Err(FORM),
        Err(_) if part.contains(['.', 'e', 'E']) => {
            Err("a range has whole numbers, so list fractions, such as 0.1,0.2,0.3")
        }
        Err(_) => Err("a number is too large"),
    };
    let (first, last, step) = match parts[..] {
        [first, last] => (number(first)?, number(last)?, 1),
        [first, last, step] => (number(first)?, number(last)?, number(step)?),
        _ => return Err(FORM),
    };
    if step == 0 || step < 0 && first < last {
        return Err("its step never reaches the last number");
    }
    // In MATLAB and seq, the step is in the middle.
    if first != last && step.abs() > (last - first).abs() {
        return Err("its step is larger than the range, so write FIRST..LAST..STEP");
    }
    let bounds = [parts[0], parts[1]].map(|part| part.trim_start_matches(['-', '+']));
    let is_padded = bounds.iter().any(|digits| digits.len() > 1 && digits.starts_with('0'));
    let width = if is_padded { bounds[0].len().max(bounds[1].len()) } else { 0 };
    if width > 20 {
        return Err("a number has more than 20 digits");
    }
    Ok(Item::Range {
        first,
        last,
        step: if first > last { -step.abs() } else { step.abs() },
        width,
    })
}
