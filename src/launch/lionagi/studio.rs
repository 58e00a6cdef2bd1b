//! Connects the sessions of `li` with their task in lionagi's Studio.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;

use crate::store::StoreUrl;
use crate::studio::url::for_lionagi;

/// Names lionagi's own store. `li` needs it, and an allow-listed command must not see it.
pub(crate) const STATE_URL: &str = "LIONAGI_STATE_DB_URL";

/// The row of one attempt in lionagi's table `invocations`.
#[derive(Debug, Clone)]
pub struct Invocation {
    /// The id, passed to `li` as `LIONAGI_INVOCATION_ID`.
    pub id: String,
    /// The store that has the row.
    pub store: StoreUrl,
}

impl Invocation {
    /// The address of the store in the form that `li` understands. `li` opens stores with SQLAlchemy. `env` has the
    /// variables that the worker passes to `li`. Returns `None` if `li` cannot open this store.
    pub(crate) fn address(&self, env: &[(OsString, OsString)]) -> Option<OsString> {
        match &self.store {
            StoreUrl::Sqlite(path) => {
                let path = std::path::absolute(path).ok()?;
                let path = path.as_os_str();
                // SQLAlchemy cuts the path at a question mark.
                let is_cut = path.as_bytes().contains(&b'?');
                let mut address = OsString::from("sqlite:///");
                address.push(path);
                (!is_cut).then_some(address)
            }
            StoreUrl::Postgres(url) => {
                let is_server = |url: &&OsString| url.as_bytes().starts_with(b"postgres");
                let own = env.iter().find(|(name, _)| is_state_url(name)).map(|(_, url)| url);
                match own.filter(is_server) {
                    // The operator wrote this address for the driver of `li`, so it keeps its servers and credentials.
                    Some(own) => {
                        let own_url = String::from_utf8_lossy(own.as_bytes());
                        let own =
                            for_lionagi(&own_url).map_or_else(|_| own.clone(), OsString::from);
                        (database_of(&own_url) == database_of(url)).then_some(own)
                    }
                    None => for_lionagi(url).ok().map(OsString::from),
                }
            }
        }
    }
}

/// The database name in an address. Host names are not compared, because a server can have several.
fn database_of(url: &str) -> &str {
    let place = url.split('?').next().unwrap_or_default();
    place.rsplit('/').next().unwrap_or_default()
}

/// Whether this variable names the store of `li`. `li` ignores the case of the name.
pub(crate) fn is_state_url(name: &OsStr) -> bool {
    name.eq_ignore_ascii_case(STATE_URL)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(store: &str, state_url: &str) -> Option<String> {
        let invocation =
            Invocation { id: "0123456789ab".into(), store: StoreUrl::parse(store).unwrap() };
        let env = [("LIONAGI_STATE_DB_URL".into(), state_url.into())];
        invocation.address(&env).map(|address| address.into_string().unwrap())
    }

    #[test]
    fn sqlite_addresses_have_an_absolute_path() {
        assert_eq!(address("sqlite:/a b/c.db", "x").unwrap(), "sqlite:////a b/c.db");
        assert!(address("sqlite:c.db", "x").unwrap().starts_with("sqlite:////"));
        assert_eq!(address("sqlite:/a?b", "x"), None);
    }

    #[test]
    #[cfg(feature = "postgres")]
    fn postgres_addresses_have_only_parameters_that_asyncpg_reads() {
        for (store, seen) in [
            ("postgres://u:p@h/d", Some("postgres://u:p@h/d")),
            ("postgres://h/d?connect_timeout=3&keepalives=1", Some("postgres://h/d")),
            (
                "postgres:///d?sslmode=require&host=/run&port=1",
                Some("postgresql+asyncpg:///d?host=/run&port=1&sslmode=require"),
            ),
            ("postgres://u@a,b:1/d", Some("postgres://u@/d?host=a,b&port=5432,1")),
            ("postgres://h/d?options=-csearch_path%3Dx", None),
        ] {
            assert_eq!(address(store, "sqlite:///x").as_deref(), seen, "{store}");
        }
        assert_eq!(address("postgres://h/d", "postgresql://h/other"), None, "another store");
        let own = "postgresql+asyncpg://h/d";
        assert_eq!(address("postgres://h/d?options=x", own).as_deref(), Some(own));
    }
}
