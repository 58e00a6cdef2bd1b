//! Takes a part of a value: a field or an item of JSON, or a part of a path.

use indexmap::IndexMap;
use serde_json::value::RawValue;

use crate::domain::text::json;
use crate::domain::text::nearest::hint;
use crate::domain::text::notation::excerpt;

const PATH_PARTS: &str = "name, stem, suffix, suffixes, parent, parents or parts";

/// Reads `.key`, `[key]` or `["any key"]`, and returns the key and the rest.
pub(super) fn parse(text: &str) -> Option<(&str, &str)> {
    let is_of_key = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-');
    let (key, rest) = match text.as_bytes() {
        [b'[', b'"', ..] => return text[2..].split_once("\"]"),
        [b'[', b'\'', ..] => return text[2..].split_once("']"),
        [b'[', ..] => text[1..].split_once(']')?,
        [b'.', ..] => {
            text[1..].split_at(text[1..].find(|c| !is_of_key(c)).unwrap_or(text.len() - 1))
        }
        _ => return None,
    };
    (!key.is_empty() && key.chars().all(is_of_key)).then_some((key, rest))
}

/// An error continues a sentence that begins with the value.
pub(super) fn apply(key: &str, value: &str) -> Result<String, String> {
    let found = if let Ok(fields) = serde_json::from_str::<IndexMap<String, &RawValue>>(value) {
        *fields.get(key).ok_or_else(|| match fields.is_empty() {
            true => format!("has no field {key}: add it"),
            false => {
                format!(
                    "has no field {key}: {}",
                    excerpt(&hint(key, fields.keys().map(|it| &**it)))
                )
            }
        })?
    } else if let Ok(items) = serde_json::from_str::<Vec<&RawValue>>(value) {
        let number: isize =
            key.parse().map_err(|_| "is an array: select an item, such as [0] or [-1]")?;
        let at = (if number < 0 { items.len() } else { 0 }).checked_add_signed(number);
        *at.and_then(|at| items.get(at))
            .ok_or_else(|| format!("has no item {key}: the first is [0], and the last is [-1]"))?
    } else if value.is_empty() {
        return Err(format!("is empty, so it has no {key}: give it a value, or remove the row"));
    } else {
        return path_part(key, value).ok_or_else(|| {
            format!("is not JSON, and a path has no {key}: use {PATH_PARTS}, or double the braces to keep them")
        });
    };
    match found.get() {
        "null" => Ok(String::new()),
        text if text.starts_with('"') => serde_json::from_str(text)
            .ok()
            .filter(|text: &String| !text.contains('\0'))
            .ok_or_else(|| format!("has U+0000 or invalid Unicode in {key}: remove it")),
        text => Ok(text.to_owned()),
    }
}

/// As in Python's pathlib, except that a URL keeps its `//`. Lists are JSON, so that a further step selects an item.
fn path_part(key: &str, path: &str) -> Option<String> {
    let scheme = path.find("://").filter(|end| !path[..*end].contains('/')).map(|end| end + 3);
    let (root, rest) = path.split_at(scheme.unwrap_or(usize::from(path.starts_with('/'))));
    let parts: Vec<&str> = rest.split('/').filter(|part| !matches!(*part, "" | ".")).collect();
    let name = parts.last().copied().unwrap_or_default();
    let dot = name.rfind('.').filter(|at| (1..name.len() - 1).contains(at));
    let (stem, suffix) = name.split_at(dot.unwrap_or(name.len()));
    let ancestor = |count: usize| match (root, count) {
        ("", 0) => ".".to_owned(),
        _ => root.to_owned() + &parts[..count].join("/"),
    };
    let list = |items: &mut dyn Iterator<Item = String>| json::dumps(&items.collect::<Vec<_>>());
    Some(match key {
        "name" => name.into(),
        "stem" => stem.into(),
        "suffix" => suffix.into(),
        "parent" => ancestor(parts.len().saturating_sub(1)),
        // All of them would take quadratic space.
        "parents" => list(&mut (0..parts.len()).rev().take(64).map(ancestor)),
        "parts" => list(
            &mut [root].iter().chain(&parts).filter(|it| !it.is_empty()).map(|it| (*it).into()),
        ),
        "suffixes" => {
            let suffixes = name.trim_start_matches('.').split('.').skip(1);
            list(&mut suffixes.filter(|_| dot.is_some()).map(|suffix| format!(".{suffix}")))
        }
        _ => return None,
    })
}
