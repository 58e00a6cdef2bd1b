//! The columns of a table of parameters and results, and the order of its rows.

use std::cmp::Ordering;

use indexmap::IndexMap;

use super::{number_in, text_of};
use crate::domain::text::json::Map;

/// A table has at most this many results, however much its rows differ.
const MAX_COLUMNS: usize = 200;
/// The heading of a result that has the name of a parameter begins with this.
const PREFIX: &str = "result_";

/// A result in a table.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ResultColumn {
    /// The name of the result.
    pub name: String,
    /// The name, or `result_NAME` if a parameter has that name too. A sort order uses it.
    pub heading: String,
}

/// Collects the results of the rows of a table, in the order in which they first appear.
#[derive(Debug, Clone, Default)]
pub struct ResultColumns(IndexMap<String, Kind>);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// Many programs print their parameters again.
    Repeats,
    Own,
    Differs,
}

impl ResultColumns {
    /// Adds the results of a row.
    pub fn add(&mut self, parameters: &[(String, String)], results: &Map) {
        for (name, value) in results {
            let kind = match parameters.iter().find(|(other, _)| other == name) {
                None => Kind::Own,
                Some((_, given)) if is_same(given, &text_of(value)) => Kind::Repeats,
                Some(_) => Kind::Differs,
            };
            if let Some(known) = self.0.get_mut(name) {
                *known = kind.max(*known);
            } else if self.0.len() < MAX_COLUMNS {
                self.0.insert(name.clone(), kind);
            }
        }
    }

    /// The columns, without the results that only repeat a parameter.
    pub fn columns(&self) -> Vec<ResultColumn> {
        let column = |(name, kind): (&String, &Kind)| {
            let prefix = if *kind == Kind::Differs { PREFIX } else { "" };
            (*kind != Kind::Repeats)
                .then(|| ResultColumn { name: name.clone(), heading: format!("{prefix}{name}") })
        };
        self.0.iter().filter_map(column).collect()
    }
}

fn is_same(given: &str, reported: &str) -> bool {
    given.eq_ignore_ascii_case(reported)
        || number_in(given).is_some_and(|it| Some(it) == number_in(reported))
}

/// Headings to sort by, each with whether its largest value comes first.
#[derive(Debug, Clone, Default)]
pub(crate) struct SortOrder(Vec<(String, bool)>);

/// The first rank of the results of a run that has not worked.
const BEHIND: u8 = 2;

/// One value of a row, as it is compared.
#[derive(Debug, Clone)]
pub(crate) struct SortKey {
    /// Rows with a lower rank come first in both directions.
    rank: u8,
    number: f64,
    text: Box<str>,
}

impl SortKey {
    /// Whether the row comes after those that have worked and have this value.
    pub fn is_behind(&self) -> bool {
        self.rank >= BEHIND
    }
}

impl SortOrder {
    /// Reads a list such as `-acc,loss`.
    pub fn parse(text: &str) -> SortOrder {
        let key = |word: &str| match word.strip_prefix('-') {
            Some(heading) => (heading.to_owned(), true),
            None => (word.trim_start_matches('+').to_owned(), false),
        };
        SortOrder(text.split(',').map(str::trim).filter(|word| !word.is_empty()).map(key).collect())
    }

    pub fn headings(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(heading, _)| heading.as_str())
    }

    /// Numbers sort first, then texts, then missing and non-finite values. The result of a task that has not completed comes
    /// after those of completed tasks, so that a run which crashed cannot win.
    pub fn keys(
        &self,
        parameters: &[(String, String)],
        results: &Map,
        has_worked: bool,
    ) -> Vec<SortKey> {
        let key = |heading: &str| {
            let given = parameters.iter().find(|(name, _)| name == heading);
            let result =
                || results.get(heading).or_else(|| results.get(heading.strip_prefix(PREFIX)?));
            let text = given.map(|(_, value)| value.clone()).or_else(|| result().map(text_of));
            let text = text.unwrap_or_default();
            let behind = if given.is_some() || has_worked { 0 } else { BEHIND };
            match number_in(&text) {
                Some(number) => SortKey { rank: behind, number, text: Box::default() },
                None if text.is_empty() || text.parse::<f64>().is_ok() => {
                    SortKey { rank: u8::MAX, number: 0.0, text: Box::default() }
                }
                None => SortKey { rank: behind + 1, number: 0.0, text: text.into() },
            }
        };
        self.headings().map(key).collect()
    }

    pub fn compare(&self, a: &[SortKey], b: &[SortKey]) -> Ordering {
        let each = self.0.iter().zip(a.iter().zip(b)).map(|((_, is_descending), (a, b))| {
            let values = a.number.total_cmp(&b.number).then_with(|| a.text.cmp(&b.text));
            a.rank.cmp(&b.rank).then(if *is_descending { values.reverse() } else { values })
        });
        each.fold(Ordering::Equal, Ordering::then)
    }
}
