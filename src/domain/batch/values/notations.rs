//! Recognizes the lists and ranges of other tools. Here they are text, which makes the wrong number of tasks.

use regex_lite::Regex;

use super::{Item, items, parse_values};
use crate::domain::tasks::describe::quoted;
use crate::domain::text::notation::excerpt;
use crate::domain::text::words::plural;

const AS_TEXT: &str = "double quotes around a value keep it as text";
/// A longer correction is not shown.
const MAX_SHOWN_BYTES: usize = 200;
/// Values beyond these are not searched.
const MAX_CHECKED: usize = 1000;

/// Says how the part after `NAME=` is read, and what to write instead, if it looks like another notation.
pub fn values_warning(name: &str, text: &str) -> Option<String> {
    let text = text.trim();
    let items = items(text).ok()?;
    let bare: Vec<&str> = items.iter().take(MAX_CHECKED).filter_map(Item::unquoted).collect();
    let argument = |values: &str| match values.len() {
        ..=MAX_SHOWN_BYTES => format!("--each {}", quoted(&format!("{name}={values}"))),
        _ => "the values with commas between them, or one on each line of a file".into(),
    };
    let is_whole = !text.starts_with('"');
    let advice = if let Some(call) = call(text, name, &argument).filter(|_| is_whole) {
        call
    } else if let Some(values) = expanded(text).filter(|_| is_whole) {
        format!("write {}; {AS_TEXT}", argument(&values))
    } else if let Some(groups) = groups(text).filter(|_| bare.iter().any(|it| depth(it) != 0)) {
        let one_each = format!("write {}", argument(&groups.join(",")));
        match (unbracketed(text), &groups[..]) {
            (Some(inner), [_]) => format!(
                "write {} for a task each, or {} for one value",
                argument(&inner.replace(", ", ",").replace('\'', "\"")),
                argument(&groups[0])
            ),
            _ => one_each,
        }
    } else if let Some(pattern) = bare.iter().find(|it| is_glob(it)) {
        format!(
            "for one task per file, write --each <(ls -d {}) and {{line}}; {AS_TEXT}",
            excerpt(pattern)
        )
    } else if let Some(values) = respelled(text, &bare, items.len()) {
        format!("write {}; {AS_TEXT}", argument(&values))
    } else if bare.iter().any(|it| ["...", "…"].contains(it)) || is_fractional_range(text) {
        format!(
            "list all values, or write a range of whole numbers, such as {}",
            argument("0..100..10")
        )
    } else if is_whole && (text.starts_with("$(") || text.starts_with('`')) {
        "for the lines that a command prints, write --each <(COMMAND) and {line}".into()
    } else if bare.iter().any(|it| it.contains([';', ' ']) && it.split([';', ' ']).all(is_number)) {
        format!(
            "separate all values with commas, and write decimal points, as in {}",
            argument("0.1,0.2")
        )
    } else if is_number(bare.first()?) && bare.iter().any(|it| it.contains('=')) {
        "give each parameter its own --each, as in --each a=1,2 --each b=3,4".into()
    } else if bare
        .windows(2)
        .any(|pair| pair[1] == "000" && is_number(pair[0]) && !pair[0].starts_with('0'))
    {
        "write numbers without commas, such as 1000".into()
    } else {
        return None;
    };
    let count = plural(items.iter().map(Item::count).sum::<u128>(), "value");
    Some(format!("{:?} is read as {count}: {advice}", excerpt(&text.replace('\n', " "))))
}

fn is_number(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_digit()) && text.parse::<f64>().is_ok()
}

/// As in `0:0.1:1` and `0.1-0.5`.
fn is_fractional_range(text: &str) -> bool {
    let has_numbers = |separator| text.contains(separator) && text.split(separator).all(is_number);
    text.contains('.') && (has_numbers(':') || has_numbers('-'))
}

/// What bash makes of `run{1..3}` and `{a,b}.txt`.
fn expanded(text: &str) -> Option<String> {
    let (before, (inner, after)) =
        text.split_once('{').and_then(|(before, it)| Some((before, it.split_once('}')?)))?;
    let affixes = [before, after].concat();
    if affixes.is_empty()
        || affixes.contains(['{', ',', '$', '=', ' '])
        || inner.contains([':', '{', '"'])
    {
        return None;
    }
    let values =
        parse_values("x", inner).ok().filter(|it| (2..=MAX_CHECKED).contains(&it.count()))?;
    let values = (0..values.count()).map(|index| [before, values.row(index)[0], after].concat());
    Some(values.collect::<Vec<_>>().join(","))
}

/// The functions of Python, NumPy, Hydra and R.
fn call(text: &str, name: &str, argument: &dyn Fn(&str) -> String) -> Option<String> {
    let (function, inner) = text.strip_suffix(')')?.split_once('(')?;
    // Hydra nests its functions, but `choice(a),choice(b)` is a list.
    inner.split('(').next().filter(|start| !start.contains(')'))?;
    let arguments: Vec<&str> = inner.split(',').map(str::trim).collect();
    let function = function.rsplit('.').next()?;
    let numbers: Option<Vec<i64>> = arguments.iter().map(|it| it.parse().ok()).collect();
    let exclusive =
        |first: i64, end: i64, step: i64| range(first, end.checked_sub(step.signum())?, step);
    let values = match (function, numbers.as_deref()) {
        ("choice" | "c", _) => Some(arguments.join(",").replace('\'', "\"")),
        ("range" | "arange", Some(&[end])) => exclusive(0, end, 1),
        ("range" | "arange", Some(&[first, end])) => exclusive(first, end, 1),
        ("range" | "arange", Some(&[first, end, step])) => exclusive(first, end, step),
        ("seq", Some(&[first, last])) => range(first, last, 1),
        (
            "range" | "arange" | "seq" | "linspace" | "logspace" | "interval" | "uniform"
            | "loguniform" | "glob" | "tag" | "list",
            _,
        ) => None,
        _ => return None,
    };
    Some(match values {
        Some(values) => format!("write {}", argument(&values)),
        None => format!("list the values, as in --each {name}=0.1,0.2,0.5"),
    })
}

/// An inclusive range in our notation.
fn range(first: i64, last: i64, step: i64) -> Option<String> {
    let step = if step.unsigned_abs() == 1 { String::new() } else { format!("..{step}") };
    Some(format!("{first}..{last}{step}")).filter(|range| items(range).is_ok())
}

/// How many more brackets a text opens than it closes.
fn depth(text: &str) -> isize {
    text.chars().map(|c| isize::from("[({".contains(c)) - isize::from("])}".contains(c))).sum()
}

fn unbracketed(text: &str) -> Option<&str> {
    text.strip_prefix(['[', '(', '{'])?
        .strip_suffix([']', ')', '}'])
        .filter(|inner| !inner.contains(['[', '(', '{', ':']))
}

/// The values if commas inside brackets did not separate them, each in double quotes.
fn groups(text: &str) -> Option<Vec<String>> {
    let mut open = 0;
    let groups = text.split(|c: char| {
        open += if open < 0 { 0 } else { depth(c.encode_utf8(&mut [0; 4])) };
        c == ',' && open == 0
    });
    let groups = groups.map(|it| format!("\"{}\"", it.trim().replace('"', "\"\""))).collect();
    (open == 0).then_some(groups)
}

/// `2*3` and `.*` are not patterns for files.
fn is_glob(text: &str) -> bool {
    let is_other = text.contains(char::is_whitespace)
        || text.contains("://")
        || text.contains(".*") && !text.ends_with(".*")
        || text.starts_with(".*")
        || text.split('*').all(is_number);
    !is_other && (text.contains('*') || text.contains("?."))
}

/// The list with our ranges, separators and quotes, if it has others.
fn respelled(text: &str, bare: &[&str], count: usize) -> Option<String> {
    if let ([only], 1) = (bare, count)
        && let Some(values) = alone(only)
    {
        return Some(values);
    }
    // Slurm writes `0-9:2%4`, where 4 tasks run at once.
    let dashed =
        Regex::new(r"^(\d{1,6})(?:-|–| - | to |\.\.)(\d{1,6})(?::(\d+))?(?:%\d+)?$").ok()?;
    let respell = |item: &str| {
        if let Some(found) =
            dashed.captures(item).filter(|_| !item.contains("..") || item.contains(':'))
        {
            let step = found.get(3).map(|step| format!("..{}", step.as_str())).unwrap_or_default();
            let (first, last): (u32, u32) = (found[1].parse().ok()?, found[2].parse().ok()?);
            let is_season = first > 1900 && last == first + 1;
            return (first < last && !is_season)
                .then(|| format!("{}..{}{step}", &found[1], &found[2]));
        }
        let inner =
            item.strip_prefix(['\'', '‘', '“']).and_then(|it| it.strip_suffix(['\'', '’', '”']));
        let has_lines = item.contains('\n') && item.lines().all(|line| !line.trim().contains(' '));
        inner
            .or(has_lines.then_some(item))
            .map(|it| it.lines().map(str::trim).collect::<Vec<_>>().join(","))
    };
    bare.iter().find_map(|item| respell(item))?;
    let all = text.split(',').map(|item| respell(item.trim()).unwrap_or_else(|| item.into()));
    Some(all.collect::<Vec<_>>().join(",")).filter(|values| items(values).is_ok())
}

/// Notations that are ordinary values in a longer list, such as `1:3` and `a b`.
fn alone(text: &str) -> Option<String> {
    let inner = unbracketed(text).unwrap_or(text);
    let parts: Vec<&str> = inner.split(':').collect();
    let whole = |part: &&str| part.parse::<i64>().ok().filter(|number| number.to_string() == *part);
    let is_time = parts.iter().all(|part| part.len() == 2 && *part < "60") && parts[0] < "24";
    match parts.iter().map(whole).collect::<Option<Vec<_>>>().as_deref() {
        _ if is_time && parts.len() > 1 => return None,
        Some(&[first, last]) if first < last => return range(first, last, 1),
        // MATLAB has the step in the middle.
        Some(&[first, a, b]) if first < a.max(b) => return range(first, a.max(b), a.min(b)),
        _ => {}
    }
    if let [first @ (b'a'..=b'z' | b'A'..=b'Z'), b'.', b'.', last] = *inner.as_bytes()
        && first < last
        && last.is_ascii_alphabetic()
    {
        return Some(
            (first..=last).map(|it| char::from(it).to_string()).collect::<Vec<_>>().join(","),
        );
    }
    if inner != text && matches!(items(inner).as_deref(), Ok([Item::Range { .. }])) {
        return Some(inner.into());
    }
    if inner != text && inner.contains('-') {
        return respelled(inner, &[inner], 1);
    }
    // Sentences, options, commands and times have spaces too.
    let words: Vec<&str> = match text.contains('\n') {
        true => text.lines().map(str::trim).collect(),
        false => {
            inner.split([' ', '\t', ';', '|', '，', '、']).filter(|word| !word.is_empty()).collect()
        }
    };
    let is_value = |word: &&str| {
        is_number(word)
            || word.starts_with(|c: char| c.is_alphanumeric() || "./".contains(c))
                && word.chars().all(|c| c.is_alphanumeric() || "_-./".contains(c))
                && !["the", "this", "to", "of", "is", "in", "and", "for"].contains(word)
    };
    let is_capital = |word: &&str| word.starts_with(char::is_uppercase);
    let is_sentence = words.first().is_some_and(is_capital) && !words.iter().all(is_capital);
    let is_list = text.contains('\n') || !is_sentence && words.iter().all(is_value);
    (words.len() > 1 && is_list).then(|| words.join(","))
}
