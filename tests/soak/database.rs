//! A PostgreSQL database for one queue, since faults that hit a whole database must not reach other tests.

use std::sync::atomic::{AtomicU32, Ordering};

use diesel::{Connection, PgConnection};
use testkit::places::Raw;
use testkit::proxy::Proxy;

pub(crate) struct Database {
    name: String,
    /// The URL that bypasses the proxy.
    pub(crate) url: String,
    pub(crate) proxy: Proxy,
}

fn server() -> String {
    std::env::var("TEST_DATABASE_URL").unwrap()
}

fn admin() -> Raw {
    Raw::Postgres(PgConnection::establish(&server()).unwrap())
}

impl Database {
    pub(crate) fn create() -> Database {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let name = format!("soak_{}_{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        admin().run(&format!("CREATE DATABASE {name} TEMPLATE template0"));
        let server = server();
        let (path, query) = server.split_at(server.find('?').unwrap_or(server.len()));
        let url = format!("{}/{name}{query}", path.rsplit_once('/').unwrap().0);
        Database { name, proxy: Proxy::to(&url), url }
    }

    pub(crate) fn terminate_connections(&self) {
        admin().run(&format!(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
             WHERE datname = '{}' AND backend_type = 'client backend'",
            self.name
        ));
    }

    /// Affects only new connections.
    pub(crate) fn set_read_only(&self, is_read_only: bool) {
        let name = &self.name;
        admin().run(&format!(
            "ALTER DATABASE {name} SET default_transaction_read_only = {is_read_only}"
        ));
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        let _ = admin().try_run(&format!("DROP DATABASE {} WITH (FORCE)", self.name));
    }
}
