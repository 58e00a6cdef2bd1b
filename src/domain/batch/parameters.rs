//! The parameters of a batch: one table, or the grid of several.

use std::collections::HashSet;

use super::{BatchRefusal, MAX_BATCH_TASKS};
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
    tables: Vec<Table>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Table {
    width: usize,
    /// Row after row.
    values: Vec<String>,
}

impl Table {
    fn height(&self) -> usize {
        self.values.len() / self.width
    }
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
    /// A name is invalid or repeated, a row has the wrong length, or there are no rows or too many.
    pub fn table(
        columns: Vec<String>,
        rows: impl IntoIterator<Item = Vec<String>>,
    ) -> Result<Parameters, BatchRefusal> {
        check_columns(&columns)?;
        let (width, mut values) = (columns.len(), Vec::new());
        let mut rows = rows.into_iter();
        for (number, row) in (1..=MAX_BATCH_TASKS).zip(rows.by_ref()) {
            if row.len() != width {
                let found = row.len();
                return invalid(format!("row {number} has {found} values for {width} columns"));
            }
            if row.iter().any(|value| value.contains('\0')) {
                return invalid(format!("row {number} has the character U+0000: remove it"));
            }
            values.extend(row);
        }
        if rows.next().is_some() {
            let unread = rows.size_hint().0 as u128;
            return Err(BatchRefusal::TooMany(MAX_BATCH_TASKS as u128 + 1 + unread));
        }
        if values.is_empty() {
            return invalid("there are no values, so the batch would have no tasks".into());
        }
        Ok(Parameters { columns, tables: vec![Table { width, values }] })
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

    /// The number of rows, which is at least 1.
    pub fn count(&self) -> usize {
        self.tables.iter().map(Table::height).product()
    }

    /// The size of each column's values in all rows together.
    pub(crate) fn column_bytes(&self) -> Vec<usize> {
        let of_table = |table: &Table| {
            let (mut bytes, repeats) = (vec![0_usize; table.width], self.count() / table.height());
            for (index, value) in table.values.iter().enumerate() {
                let sum = &mut bytes[index % table.width];
                *sum = sum.saturating_add(value.len().saturating_mul(repeats));
            }
            bytes
        };
        self.tables.iter().flat_map(of_table).collect()
    }

    /// The values of a row, counted from 0, in the order of the columns.
    pub fn row(&self, index: usize) -> Vec<&str> {
        let mut stride = self.count();
        let mut row = Vec::with_capacity(self.columns.len() + 1);
        for table in &self.tables {
            stride /= table.height();
            let start = index / stride % table.height() * table.width;
            row.extend(table.values[start..start + table.width].iter().map(String::as_str));
        }
        row
    }
}
