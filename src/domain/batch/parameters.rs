//! The parameters of a batch: one table, or the grid of several.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::Arc;

use super::{BatchRefusal, MAX_BATCH_TASKS, MAX_ROW_BYTES};
use crate::domain::text::json;
use crate::domain::text::notation::excerpt;

/// The values for the placeholders of a batch, with one row for each task. All values are text.
///
/// ```
/// use leasehold::types::Parameters;
///
/// let grid = Parameters::list("lr", ["0.1", "0.01"])?.times(Parameters::list("seed", 1..=3)?)?;
/// assert_eq!(grid.count(), 6);
/// assert_eq!(grid.row(1), ["0.1", "2"]);
/// # Ok::<_, leasehold::types::BatchRefusal>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Parameters {
    columns: Vec<String>,
    /// The grid is never stored, so a product that is too large costs nothing.
    tables: Vec<Arc<Table>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Table {
    /// The values of each row, with NUL between them. A string for each would take 50 times the size of a short value.
    rows: Vec<Box<str>>,
    /// The stored size of each column.
    bytes: Vec<usize>,
}

fn invalid<T>(why: String) -> Result<T, BatchRefusal> {
    Err(BatchRefusal::Parameters(why))
}

fn check_columns(columns: &[String]) -> Result<(), BatchRefusal> {
    let mut seen = HashSet::new();
    for name in columns {
        let shown = excerpt(name);
        if name.is_empty() || name.contains(|c: char| c.is_control() || matches!(c, '{' | '}')) {
            return invalid(format!("{shown:?} cannot name a column: give a name without braces"));
        }
        if !seen.insert(name) {
            return invalid(format!("two columns are named {shown:?}: rename one of them"));
        }
    }
    Ok(())
}

impl Parameters {
    /// One column with these values.
    ///
    /// # Errors
    /// As [`Parameters::table`].
    pub fn list(
        name: impl Into<String>,
        values: impl IntoIterator<Item = impl ToString>,
    ) -> Result<Parameters, BatchRefusal> {
        let rows = values.into_iter().map(|value| vec![value.to_string()]);
        Parameters::table(vec![name.into()], rows)
    }

    /// A table. At most one row more than [`MAX_BATCH_TASKS`] is read.
    ///
    /// # Errors
    /// A name is invalid or repeated, a row has the wrong length or more than 4 MiB, or there are no rows or too many.
    pub fn table(
        columns: Vec<String>,
        rows: impl IntoIterator<Item = Vec<String>>,
    ) -> Result<Parameters, BatchRefusal> {
        check_columns(&columns)?;
        let width = columns.len();
        let mut table = Table { rows: Vec::new(), bytes: vec![0; width] };
        let mut rows = rows.into_iter();
        for (number, row) in (1..=MAX_BATCH_TASKS).zip(rows.by_ref()) {
            if row.len() != width {
                let found = row.len();
                return invalid(format!("row {number} has {found} values for {width} columns"));
            }
            if row.iter().any(|value| value.contains('\0')) {
                return invalid(format!("row {number} has the character U+0000: remove it"));
            }
            if row.iter().map(String::len).sum::<usize>() > MAX_ROW_BYTES {
                let max = MAX_ROW_BYTES >> 20;
                return invalid(format!(
                    "row {number} has more than {max} MiB: move long texts into files"
                ));
            }
            table
                .bytes
                .iter_mut()
                .zip(&row)
                .for_each(|(sum, value)| *sum += json::escaped_len(value));
            table.rows.push(row.join("\0").into());
        }
        if rows.next().is_some() {
            let unread = rows.size_hint().0 as u128;
            return Err(BatchRefusal::TooMany(MAX_BATCH_TASKS as u128 + 1 + unread));
        }
        if table.rows.is_empty() || width == 0 {
            return invalid("there are no values, so the batch would have no tasks".into());
        }
        Ok(Parameters { columns, tables: vec![Arc::new(table)] })
    }

    /// One column without values, for a list that has no open items.
    pub(crate) fn empty(name: &str) -> Parameters {
        let table = Table { rows: Vec::new(), bytes: vec![0] };
        Parameters { columns: vec![name.into()], tables: vec![Arc::new(table)] }
    }

    /// Combines each row with each row of `other`, whose values change fastest.
    ///
    /// # Errors
    /// Both have a column with the same name, or the grid is too large.
    pub fn times(mut self, other: Parameters) -> Result<Parameters, BatchRefusal> {
        let count = self.count() as u128 * other.count() as u128;
        if count > MAX_BATCH_TASKS as u128 {
            return Err(BatchRefusal::TooMany(count));
        }
        self.columns.extend(other.columns);
        check_columns(&self.columns)?;
        self.tables.extend(other.tables);
        Ok(self)
    }

    /// The names of the columns.
    pub fn columns(&self) -> &[String] {
        &self.columns
    }

    /// The number of rows, which is at least 1 unless they are those of a to-do list.
    pub fn count(&self) -> usize {
        self.tables.iter().map(|table| table.rows.len()).product()
    }

    /// The stored size of each column's values in all rows together.
    pub(crate) fn column_bytes(&self) -> Vec<usize> {
        let count = self.count();
        let sizes = self.tables.iter().flat_map(|table| {
            let repeats = count.checked_div(table.rows.len()).unwrap_or(0);
            table.bytes.iter().map(move |bytes| bytes.saturating_mul(repeats))
        });
        sizes.collect()
    }

    /// The tables of the grid, each with the numbers of its columns and its rows. NUL separates the values of a row.
    pub(super) fn tables(&self) -> impl Iterator<Item = (Range<usize>, &[Box<str>])> {
        self.tables.iter().scan(0, |end, table| {
            *end += table.bytes.len();
            Some((*end - table.bytes.len()..*end, &table.rows[..]))
        })
    }

    /// The values of a row, counted from 0, in the order of the columns.
    pub fn row(&self, index: usize) -> Vec<&str> {
        let mut stride = self.count();
        let mut row = Vec::with_capacity(self.columns.len() + 1);
        for table in &self.tables {
            stride /= table.rows.len();
            row.extend(table.rows[index / stride % table.rows.len()].split('\0'));
        }
        row
    }
}
