//! Statements on many rows at once. Their text does not depend on the number of rows, so they stay prepared.

use diesel::backend::Backend;
use diesel::query_builder::{AstPass, QueryFragment};
use diesel::serialize::ToSql;
use diesel::sql_types::{Bool, Double, HasSqlType, Nullable, Text};

use super::engine::AnyConn;
use super::fragments::{Kept, expression};
use super::prelude::*;

/// How many tasks one transaction of a bulk operation changes. Other writers wait for it.
pub(crate) const TASKS_PER_TRANSACTION: usize = 2500;
/// More text is sent in several statements.
const MAX_STATEMENT_BYTES: usize = 4 << 20;

/// Ids as one parameter.
#[derive(Debug)]
pub(crate) struct Ids {
    json: String,
    is_for_sqlite: bool,
}

impl Ids {
    pub fn new<I: AsRef<str>>(conn: &AnyConn, ids: impl IntoIterator<Item = I>) -> Ids {
        let ids: Vec<I> = ids.into_iter().collect();
        let mut ids: Vec<&str> = ids.iter().map(AsRef::as_ref).collect();
        // No row has such an id, and PostgreSQL would refuse the statement.
        ids.retain(|id| !id.contains('\0'));
        let json = serde_json::to_string(&ids).unwrap_or_default();
        Ids { json, is_for_sqlite: matches!(conn, AnyConn::Sqlite(_)) }
    }

    /// The condition that a column has one of these ids.
    pub fn have<'a>(&'a self, column: &'static str) -> Among<'a> {
        Among(column, self)
    }
}

/// See [`Ids::have`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Among<'a>(&'static str, &'a Ids);

expression!(Bool: Among<'_>);

impl<DB> QueryFragment<DB> for Among<'_>
where
    DB: Backend + HasSqlType<Text>,
    String: ToSql<Text, DB>,
{
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
        let Among(column, Ids { json, is_for_sqlite }) = self;
        // Neither planner sees how many ids there are. Both expect few, and use the index of the column.
        let (before, after) = match is_for_sqlite {
            true => (" IN (SELECT value FROM json_each(", "))"),
            false => (" = ANY(ARRAY(SELECT json_array_elements_text(", "::json)))"),
        };
        out.push_sql(column);
        out.push_sql(before);
        out.push_bind_param::<Text, String>(json)?;
        out.push_sql(after);
        Ok(())
    }
}

/// A parameter that all rows share.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Shared<'a> {
    Text(&'a str),
    Time(Option<f64>),
}

/// A write with values for each of many rows.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bulk<'a, const N: usize> {
    /// The SQL for both engines. It reads the rows from `{rows}`, and the shared parameters from `$1`, `$2` and so on. It may
    /// return one column, named `id`.
    pub sql: &'static str,
    /// The name and the SQL type of each column of the rows.
    pub columns: [(&'static str, &'static str); N],
    pub shared: &'a [Shared<'a>],
}

#[derive(QueryableByName)]
struct Returned {
    #[diesel(sql_type = Text)]
    id: String,
}

impl<const N: usize> Bulk<'_, N> {
    /// Returns the ids that the statement returns.
    pub fn run<'r>(
        &self,
        conn: &mut AnyConn,
        rows: impl IntoIterator<Item = [Option<&'r str>; N]>,
    ) -> QueryResult<Vec<String>> {
        let cells: Vec<Option<&str>> = rows.into_iter().flatten().collect();
        let (mut rest, mut ids) = (&cells[..], Vec::new());
        while !rest.is_empty() {
            let mut bytes = 0;
            let fits = |row: &&[Option<&str>]| {
                let has_room = bytes < MAX_STATEMENT_BYTES;
                bytes += row.iter().flatten().map(|cell| cell.len()).sum::<usize>();
                has_room
            };
            let (now, later) = rest.split_at(N * rest.chunks(N).take_while(fits).count());
            let returned = run(conn, self.sql, &self.columns, self.shared, now)?;
            ids.extend(returned.into_iter().map(|row| row.id));
            rest = later;
        }
        Ok(ids)
    }
}

fn run(
    conn: &mut AnyConn,
    sql: &str,
    columns: &[(&str, &str)],
    shared: &[Shared<'_>],
    cells: &[Option<&str>],
) -> QueryResult<Vec<Returned>> {
    macro_rules! statement {
        ($sql:expr) => {
            shared.iter().fold(
                diesel::sql_query($sql).into_boxed(),
                |statement, value| match *value {
                    Shared::Text(text) => statement.bind::<Text, _>(text),
                    Shared::Time(time) => statement.bind::<Nullable<Double>, _>(time),
                },
            )
        };
    }
    let list = |item: &dyn Fn(usize, &str, &str) -> String| {
        let items = columns.iter().enumerate().map(|(at, (name, kind))| item(at, name, kind));
        items.collect::<Vec<_>>().join(", ")
    };
    let first = shared.len() + 1;
    match conn {
        // The subqueries hide the sizes of the arrays. For many rows, the planner would scan a whole table.
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            use super::engine::Upload;
            let rows = format!(
                "(SELECT {} FROM unnest({}) AS arrays ({})) AS new",
                list(&|_, name, kind| format!("{name}::{kind}")),
                list(&|at, _, _| format!("(SELECT ${}::text[])", first + at)),
                list(&|_, name, _| name.into()),
            );
            let mut statement = statement!(sql.replace("{rows}", &rows));
            for at in 0..columns.len() {
                let column: Vec<_> = cells[at..].iter().step_by(columns.len()).copied().collect();
                statement = statement.bind::<diesel::sql_types::Array<Nullable<Text>>, _>(column);
            }
            let bytes = cells.iter().flatten().map(|cell| cell.len()).sum();
            c.upload(bytes, |c| Kept(statement).load(c))
        }
        AnyConn::Sqlite(c) => {
            let columns_of_rows = list(&|at, name, kind| match kind {
                "TEXT" | "JSON" => format!("value ->> {at} AS {name}"),
                _ => format!("CAST(value ->> {at} AS {kind}) AS {name}"),
            });
            let rows = format!("(SELECT {columns_of_rows} FROM jsonb_each(?{first})) AS new");
            let json = serde_json::to_string(&cells.chunks(columns.len()).collect::<Vec<_>>())
                .map_err(|error| diesel::result::Error::SerializationError(error.into()))?;
            // SQLite would number `$2` by its first appearance.
            let statement = statement!(sql.replace('$', "?").replace("{rows}", &rows));
            Kept(statement.bind::<Text, _>(json)).load(c)
        }
    }
}
