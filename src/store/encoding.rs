//! PostgreSQL databases whose encoding lacks most of Unicode, such as LATIN1.
//!
//! No store is created in one, but earlier releases and lionagi have created some. There a request with a missing character
//! fails, and text that a task or a worker produces goes through [`fit`]. JSON columns and stored output need neither: they are
//! ASCII and bytes. SQL_ASCII counts as complete, because the server then stores UTF-8 unchanged.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;

use diesel::connection::SimpleConnection;
use diesel::dsl::sql;
use diesel::sql_types::Text;

use super::engine::{AnyConn, Query, query};
use super::prelude::*;

/// The encoding of a PostgreSQL database that cannot store every character.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LimitedEncoding {
    /// Its name, such as `LATIN1`.
    pub name: String,
    /// The SQL statement that creates a suitable database on the same server.
    pub create_database: String,
}

impl LimitedEncoding {
    /// How to move an existing store.
    pub fn remedy(&self) -> String {
        format!(
            "to move the store, stop everything that uses it, run `{}` in psql and `pg_dump OLD_URL | psql NEW_URL` in a shell, then use the new URL",
            self.create_database
        )
    }
}

impl fmt::Display for LimitedEncoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the database has the encoding {} instead of UTF8, so characters that it lacks are rejected in names, and stored as <U+XXXX> in errors and answers",
            self.name
        )
    }
}

/// Reads the encoding of the database, if it is limited.
pub(crate) fn limited_encoding() -> impl Query<Output = Option<LimitedEncoding>> {
    // The server's default locale may not admit UTF8. The locale C admits every encoding.
    const LIMITED: &str = "SELECT current_setting('server_encoding'),
        format('CREATE DATABASE %I OWNER %I TEMPLATE template0 ENCODING UTF8 LC_COLLATE ''C'' LC_CTYPE ''C''',
               current_database() || '_utf8', current_user)
        WHERE current_setting('server_encoding') NOT IN ('UTF8', 'SQL_ASCII')";
    query("read the encoding of the database", |conn| {
        if matches!(conn, AnyConn::Sqlite(_)) {
            return Ok(None);
        }
        let row = sql::<(Text, Text)>(LIMITED).get_result::<(String, String)>(conn).optional()?;
        Ok(row.map(|(name, create_database)| LimitedEncoding { name, create_database }))
    })
}

/// Replaces each character that the database lacks by its code point, as in `<U+2717>`. Needs an open transaction.
pub(super) fn fit<'a>(conn: &mut AnyConn, text: &'a str) -> QueryResult<Cow<'a, str>> {
    if text.is_ascii() || limited_encoding().run(conn)?.is_none() {
        return Ok(text.into());
    }
    let lacking = lacking(conn, text.chars().filter(|c| !c.is_ascii()).collect())?;
    let mut fitted = String::with_capacity(text.len());
    for c in text.chars() {
        match lacking.contains(&c) {
            true => fitted.push_str(&format!("<U+{:04X}>", u32::from(c))),
            false => fitted.push(c),
        }
    }
    Ok(fitted.into())
}

/// [`fit`] for a column that may be NULL.
pub(super) fn fit_optional(conn: &mut AnyConn, text: Option<&str>) -> QueryResult<Option<String>> {
    text.map(|text| fit(conn, text).map(Cow::into_owned)).transpose()
}

/// Asks the server which characters it cannot convert. A loop on the server tries them all in one round trip, and catches the
/// errors that would abort the transaction.
fn lacking(conn: &mut AnyConn, characters: BTreeSet<char>) -> QueryResult<BTreeSet<char>> {
    let hex = |c: &char| c.to_string().bytes().map(|byte| format!("{byte:02x}")).collect();
    let candidates = characters.iter().map(hex).collect::<Vec<String>>().join(",");
    conn.batch_execute(&format!(
        "DO $$ DECLARE candidate text; fits boolean[] := '{{}}'; BEGIN
           FOREACH candidate IN ARRAY string_to_array('{candidates}', ',') LOOP
             BEGIN
               PERFORM convert_to(convert_from(decode(candidate, 'hex'), 'UTF8'), 'UTF8');
               fits := array_append(fits, true);
             EXCEPTION WHEN data_exception THEN
               fits := array_append(fits, false);
             END;
           END LOOP;
           PERFORM set_config('leasehold.fits', array_to_string(fits, ''), true);
         END $$"
    ))?;
    let fits: String = sql::<Text>("SELECT current_setting('leasehold.fits')").get_result(conn)?;
    let answers = characters.into_iter().zip(fits.chars());
    Ok(answers.filter(|(_, fits)| *fits == 'f').map(|(c, _)| c).collect())
}
