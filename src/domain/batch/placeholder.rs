//! What the text in a pair of braces means in a batch: a column, or a value derived from one, as in `{file.stem}` and `{seed:02d}`.

mod format;
mod step;

use std::borrow::Cow;
use std::cell::LazyCell;
use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::sync::LazyLock;

use regex_lite::Regex;

use super::BatchRefusal;
use crate::domain::text::notation::excerpt;
use crate::domain::text::placeholders::{Piece, pieces};
use crate::domain::text::secret::{HIDDEN, is_secret, masked};
pub(super) use format::Format;

/// The placeholder for the number of a task, unless a column has this name.
pub(super) const INDEX: &str = "index";
/// Bounds the search for the end of a column's name.
const MAX_DERIVED_BYTES: usize = 500;

/// The names that placeholders may have.
pub(crate) struct Columns<'a> {
    pub(super) names: Vec<&'a str>,
    indexes: HashMap<&'a str, usize>,
}

impl<'a> Columns<'a> {
    /// These columns, followed by [`INDEX`].
    pub fn new(names: &'a [String]) -> Columns<'a> {
        let mut names: Vec<&str> = names.iter().map(String::as_str).collect();
        if !names.contains(&INDEX) {
            names.push(INDEX);
        }
        Columns { indexes: names.iter().copied().zip(0..).collect(), names }
    }

    /// Reads the text between two braces. The longest name of a column wins, so `optim.lr` may be one.
    pub(super) fn find(&self, text: &str, is_in_python: bool) -> Option<Placeholder> {
        let mut readings = readings(text).take(if is_in_python { 1 } else { usize::MAX });
        readings.find_map(|(name, rest)| Placeholder::parse(*self.indexes.get(name)?, text, rest))
    }

    /// The placeholders in a text.
    pub fn placeholders_in(&self, text: &str) -> Vec<Placeholder> {
        braced(text).filter_map(|it| self.find(it.text, it.is_in_python)).collect()
    }

    /// The positions of the columns that a text uses.
    pub fn used_in(&self, text: &str) -> BTreeSet<usize> {
        self.placeholders_in(text).iter().map(|placeholder| placeholder.column).collect()
    }

    /// The names that a column could have to fill more of the braces in a text. A column may replace [`INDEX`].
    pub fn missing_in<'t>(&self, text: &'t str) -> Vec<&'t str> {
        let is_filled = |found: Placeholder| self.names[found.column] != INDEX;
        let open =
            braced(text).filter(|it| !self.find(it.text, it.is_in_python).is_some_and(is_filled));
        let names = open.flat_map(|it| {
            let readings = readings(it.text).take(if it.is_in_python { 1 } else { usize::MAX });
            readings.filter(|(_, rest)| Placeholder::parse(0, "", rest).is_some())
        });
        names.map(|(name, _)| name).filter(|name| !name.is_empty()).collect()
    }
}

/// Each way to split a text into a name and what may derive a value from it, from the longest name.
pub(super) fn readings(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let ends = text.rmatch_indices(['.', '[', ':']).filter(|_| text.len() <= MAX_DERIVED_BYTES);
    [(text, "")].into_iter().chain(ends.map(|(end, _)| text.split_at(end)))
}

/// A column, and how to derive a value from it.
#[derive(Debug, Clone)]
pub(crate) struct Placeholder {
    pub(super) column: usize,
    /// The text between the braces.
    pub text: String,
    /// Fields, items and path parts.
    pub(super) steps: Vec<String>,
    pub(super) format: Option<Format>,
}

impl Placeholder {
    /// `rest` is what follows the name of the column in `text`.
    pub(super) fn parse(column: usize, text: &str, mut rest: &str) -> Option<Placeholder> {
        let mut steps = Vec::new();
        while let Some((key, after)) = step::parse(rest) {
            steps.push(key.to_owned());
            rest = after;
        }
        let format = match rest {
            "" => None,
            _ => Some(Format::parse(rest.strip_prefix(':')?)?),
        };
        Some(Placeholder { column, text: text.to_owned(), steps, format })
    }

    pub(super) fn is_plain(&self) -> bool {
        self.steps.is_empty() && self.format.is_none()
    }

    /// The text for this value of its column.
    ///
    /// # Errors
    /// The value lacks a field, or does not fit the format.
    pub(super) fn apply<'v>(&self, value: &'v str) -> Result<Cow<'v, str>, BatchRefusal> {
        let mut value = Cow::Borrowed(value);
        for key in &self.steps {
            value = step::apply(key, &value).map_err(|why| self.refusal(&value, &why))?.into();
        }
        if let Some(format) = &self.format {
            value = format.apply(&value).map_err(|why| self.refusal(&value, why))?.into();
        }
        Ok(value)
    }

    /// A value as a message may show it.
    pub(super) fn shown(&self, value: &str) -> String {
        let is_hidden = readings(&self.text).any(|(name, _)| is_secret(name));
        if is_hidden { HIDDEN.into() } else { excerpt(&masked(value)) }
    }

    fn refusal(&self, value: &str, why: &str) -> BatchRefusal {
        let value = self.shown(value);
        let quotes = if value.starts_with(['{', '[']) { "" } else { "\"" };
        let text = &self.text;
        BatchRefusal::Parameters(format!("cannot fill {{{text}}}: {quotes}{value}{quotes} {why}"))
    }
}

/// Python's f-strings, and strings before `.format(`.
static PYTHON_STRINGS: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let string = r#"(?:"""(?s:.)*?"""|'''(?s:.)*?'''|"[^"\n]*"|'[^'\n]*')"#;
    Regex::new(&format!(r#"(?:^|[\s(\[{{,=+:`"'])(?:r?f|fr)\\?{string}|{string}\.format\("#)).ok()
});

/// As [`pieces`], each with its offset and with whether it is a field of a Python string. There, only the exact name of a
/// column is ours.
pub(super) fn scan(text: &str) -> impl Iterator<Item = (Piece<'_>, Range<usize>, bool)> {
    let strings = LazyCell::new(move || match &*PYTHON_STRINGS {
        Some(pattern)
            if ["f\"", "f'", "f\\", "fr", ".format("].iter().any(|it| text.contains(it)) =>
        {
            pattern.find_iter(text).map(|found| found.range()).collect()
        }
        _ => Vec::new(),
    });
    let mut end = 0;
    pieces(text).map(move |(piece, written)| {
        let start = end;
        end += written.len();
        let is_in_python = piece != Piece::Text && {
            let next = strings.partition_point(|string: &Range<usize>| string.end <= start);
            strings.get(next).is_some_and(|string| string.start < start)
        };
        (piece, start..end, is_in_python)
    })
}

/// A text in single braces.
pub(super) struct Braced<'a> {
    pub text: &'a str,
    pub before: &'a str,
    pub after: &'a str,
    pub is_in_python: bool,
}

pub(super) fn braced(whole: &str) -> impl Iterator<Item = Braced<'_>> {
    scan(whole).filter_map(|(piece, Range { start, end }, is_in_python)| match piece {
        Piece::Placeholder(text) => {
            Some(Braced { text, before: &whole[..start], after: &whole[end..], is_in_python })
        }
        _ => None,
    })
}
