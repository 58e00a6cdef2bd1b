//! Runs Diesel's statements through a trait object.
//!
//! Each statement has a type of its own. Diesel would compile its code for preparing, binding and caching again for each of them,
//! and for each engine.

use std::cell::RefCell;

use diesel::backend::Backend;
use diesel::connection::LoadConnection;
use diesel::deserialize::FromStaticSqlRow;
use diesel::dsl::Limit;
use diesel::query_builder::{AsQuery, AstPass, Query, QueryFragment, QueryId};
use diesel::query_dsl::methods::LimitDsl;
use diesel::result::{Error, QueryResult};
use diesel::sql_types::Text;

/// Replaces Diesel's trait of this name in the [`prelude`](super::prelude). The compiler still checks the types of the rows.
///
/// A row is read as a tuple of one. That accepts plain columns, `as_select` and `sql_query` alike, which otherwise takes a private
/// trait of Diesel.
pub(crate) trait RunQueryDsl<C: LoadConnection>: diesel::RunQueryDsl<C> {
    /// Returns the number of rows that were changed.
    fn execute(self, conn: &mut C) -> QueryResult<usize>
    where
        Self: QueryFragment<C::Backend>,
    {
        with_stand_ins(None, || conn.execute_returning_count(&Erased(&self)))
    }

    /// Returns all rows.
    fn load<U>(self, conn: &mut C) -> QueryResult<Vec<U>>
    where
        Self: AsQuery<Query: QueryFragment<C::Backend>>,
        (U,): FromStaticSqlRow<(Self::SqlType,), C::Backend>,
    {
        rows(conn, &self.as_query(), usize::MAX)
    }

    /// Returns the first row.
    fn get_result<U>(self, conn: &mut C) -> QueryResult<U>
    where
        Self: AsQuery<Query: QueryFragment<C::Backend>>,
        (U,): FromStaticSqlRow<(Self::SqlType,), C::Backend>,
    {
        rows(conn, &self.as_query(), 1)?.pop().ok_or(Error::NotFound)
    }

    /// Adds `LIMIT 1`, and returns the row.
    fn first<U>(self, conn: &mut C) -> QueryResult<U>
    where
        Self: LimitDsl,
        Limit<Self>: AsQuery<Query: QueryFragment<C::Backend>>,
        (U,): FromStaticSqlRow<(<Limit<Self> as AsQuery>::SqlType,), C::Backend>,
    {
        rows(conn, &self.limit(1).as_query(), 1)?.pop().ok_or(Error::NotFound)
    }
}

impl<C: LoadConnection, T: diesel::RunQueryDsl<C>> RunQueryDsl<C> for T {}

/// Reads at most so many rows. This is compiled once for each type of row.
fn rows<C: LoadConnection, SqlType, U>(
    conn: &mut C,
    statement: &dyn Statement<C::Backend>,
    most: usize,
) -> QueryResult<Vec<U>>
where
    (U,): FromStaticSqlRow<(SqlType,), C::Backend>,
{
    let mut rows = Vec::new();
    for row in LoadConnection::load(conn, Erased(statement))?.take(most) {
        let (row,) = <(U,)>::build_from_row(&row?).map_err(Error::DeserializationError)?;
        rows.push(row);
    }
    Ok(rows)
}

/// What [replaces](super::old_formats::stand_ins) the tables of an unmigrated store.
pub(crate) struct StandIns {
    /// The body of a `WITH` clause.
    pub tables: String,
    /// Whether our indexes and functions are missing too, as in a store of lionagi.
    pub is_bare: bool,
}

thread_local! {
    // Thread-local, because queries receive only a Diesel connection, which cannot carry extra state.
    static STAND_INS: RefCell<Option<StandIns>> = const { RefCell::new(None) };
}

/// Runs `work`, whose statements see these stand-ins. A `PRAGMA` needs `None`, since it cannot be a subquery.
pub(super) fn with_stand_ins<T>(stand_ins: Option<StandIns>, work: impl FnOnce() -> T) -> T {
    struct Restore(Option<StandIns>);
    impl Drop for Restore {
        fn drop(&mut self) {
            STAND_INS.set(self.0.take());
        }
    }
    let _restore = Restore(STAND_INS.replace(stand_ins));
    work()
}

/// Whether the current query reads a store without our indexes and functions.
pub(super) fn is_bare() -> bool {
    STAND_INS.with_borrow(|stand_ins| stand_ins.as_ref().is_some_and(|all| all.is_bare))
}

/// The methods of `QueryFragment` that are needed here. A trait object would have each of its others compiled for each statement.
trait Statement<DB: Backend> {
    fn walk<'b>(&'b self, out: AstPass<'_, 'b, DB>) -> QueryResult<()>;
    fn is_cached(&self, backend: &DB) -> QueryResult<bool>;
}

impl<DB: Backend, T: QueryFragment<DB>> Statement<DB> for T {
    fn walk<'b>(&'b self, out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
        self.walk_ast(out)
    }

    fn is_cached(&self, backend: &DB) -> QueryResult<bool> {
        self.is_safe_to_cache_prepared(backend)
    }
}

/// Any statement.
struct Erased<'a, DB>(&'a dyn Statement<DB>);

impl<DB: Backend> QueryFragment<DB> for Erased<'_, DB> {
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
        STAND_INS.with_borrow(|stand_ins| {
            let Some(StandIns { tables, .. }) = stand_ins else { return self.0.walk(out) };
            // The statement may have a `WITH` of its own. Both engines keep the order of a lone subquery.
            out.push_sql(&format!("WITH {tables} SELECT * FROM ("));
            self.0.walk(out.reborrow())?;
            out.push_sql(") AS statement");
            Ok(())
        })
    }

    // `Kept` overrides this.
    fn is_safe_to_cache_prepared(&self, backend: &DB) -> QueryResult<bool> {
        self.0.is_cached(backend)
    }
}

// Without a static id, Diesel caches a statement by its text.
impl<DB> QueryId for Erased<'_, DB> {
    type QueryId = ();
    const HAS_STATIC_QUERY_ID: bool = false;
}

// Neither engine uses this type: both describe their rows themselves.
impl<DB> Query for Erased<'_, DB> {
    type SqlType = Text;
}
