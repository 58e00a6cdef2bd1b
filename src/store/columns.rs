//! JSON columns: `TEXT` on SQLite, `json` on PostgreSQL. Both keep the exact text.

use diesel::backend::Backend;
use diesel::deserialize::{self, FromSql, FromSqlRow};
use diesel::expression::AsExpression;
#[cfg(feature = "postgres")]
use diesel::pg::Pg;
use diesel::result::Error::DeserializationError;
use diesel::result::QueryResult;
use diesel::serialize::{self, IsNull, Output, ToSql};
use diesel::sql_types::{HasSqlType, Json};
use diesel::sqlite::Sqlite;

use crate::domain::json::Value;
use serde::de::DeserializeOwned;
use serde::{Serialize, Serializer};

use super::engine::MultiBackend;
use crate::domain::json;

pub(crate) use diesel::sql_types::Json as JsonColumn;

/// A JSON document as its stored text.
///
/// The text is not parsed on the way. So key order and the spelling of numbers survive, and malformed text can be read.
#[derive(Debug, Clone, Default, PartialEq, Eq, AsExpression, FromSqlRow)]
#[diesel(sql_type = Json)]
pub struct JsonText(pub String);

impl JsonText {
    /// The parsed document. Malformed text becomes a JSON string.
    pub fn value(&self) -> Value {
        json::parse(&self.0).unwrap_or_else(|_| Value::String(self.0.clone()))
    }

    /// Reads a document that only leasehold writes.
    pub(crate) fn parse<T: DeserializeOwned>(&self) -> QueryResult<T> {
        serde_json::from_str(&self.0).map_err(|error| DeserializationError(error.into()))
    }
}

impl Serialize for JsonText {
    /// Writes the document itself, not a string that contains it.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value().serialize(serializer)
    }
}

impl HasSqlType<Json> for MultiBackend {
    fn metadata(lookup: &mut Self::MetadataLookup) -> Self::TypeMetadata {
        MultiBackend::lookup_sql_type::<Json>(lookup)
    }
}

impl ToSql<Json, Sqlite> for JsonText {
    fn to_sql<'b>(&'b self, out: &mut Output<'b, '_, Sqlite>) -> serialize::Result {
        out.set_value(self.0.as_str());
        Ok(IsNull::No)
    }
}

impl FromSql<Json, Sqlite> for JsonText {
    fn from_sql(mut value: <Sqlite as Backend>::RawValue<'_>) -> deserialize::Result<Self> {
        Ok(JsonText(value.read_text().to_owned()))
    }
}

#[cfg(feature = "postgres")]
impl ToSql<Json, Pg> for JsonText {
    fn to_sql<'b>(&'b self, out: &mut Output<'b, '_, Pg>) -> serialize::Result {
        std::io::Write::write_all(out, self.0.as_bytes())?;
        Ok(IsNull::No)
    }
}

#[cfg(feature = "postgres")]
impl FromSql<Json, Pg> for JsonText {
    fn from_sql(value: diesel::pg::PgValue<'_>) -> deserialize::Result<Self> {
        Ok(JsonText(match value.as_bytes().strip_prefix(&[super::abridged::CUT as u8]) {
            Some(beginning) => crate::domain::cut_json::closed(&String::from_utf8_lossy(beginning)),
            None => String::from_utf8(value.as_bytes().to_vec())?,
        }))
    }
}

impl ToSql<Json, MultiBackend> for JsonText {
    fn to_sql<'b>(&'b self, out: &mut Output<'b, '_, MultiBackend>) -> serialize::Result {
        out.set_value((Json, self));
        Ok(IsNull::No)
    }
}

impl FromSql<Json, MultiBackend> for JsonText {
    fn from_sql(value: <MultiBackend as Backend>::RawValue<'_>) -> deserialize::Result<Self> {
        value.from_sql::<JsonText, Json>()
    }
}
