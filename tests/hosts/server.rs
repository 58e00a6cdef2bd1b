//! A PostgreSQL server of this test, with a standby or PgBouncer.

use std::env::{temp_dir, var_os};
use std::fs::{self, File, OpenOptions};
use std::io::Write;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;

use testkit::polling::{check, until};

use crate::hosts::network::{SERVER, run};

/// The store, as the hosts reach it directly.
pub(crate) const DIRECT: &str = "postgres://postgres@10.77.0.1:5432/postgres";
/// The store through PgBouncer.
pub(crate) const POOLED: &str = "postgres://postgres@10.77.0.1:6432/postgres";

pub(crate) struct Server {
    directory: PathBuf,
    port: u16,
}

impl Server {
    pub(crate) fn start() -> Server {
        Server::start_on(5432)
    }

    /// Starts a new cluster.
    pub(crate) fn start_on(port: u16) -> Server {
        let server = Server::without_data(port);
        server.manage(
            "initdb",
            &["--username=postgres", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync"],
        );
        let settings =
            format!("listen_addresses = '{SERVER},127.0.0.1'\nunix_socket_directories = ''\n");
        append(&server.data().join("postgresql.conf"), &settings);
        append(&server.data().join("pg_hba.conf"), "host all all samenet trust\n");
        server.resume();
        server
    }

    fn without_data(port: u16) -> Server {
        let directory = temp_dir().join(format!("postgres-{port}"));
        run("install", &["-d", "-o", "postgres", directory.to_str().unwrap()]);
        Server { directory, port }
    }

    /// Starts a streaming standby of this server.
    pub(crate) fn start_standby(&self, port: u16) -> Server {
        let standby = Server::without_data(port);
        let source = format!("--port={}", self.port);
        let options = ["--pgdata=data", "--write-recovery-conf", "--checkpoint=fast", "--no-sync"];
        standby.manage("pg_basebackup", &[&options[..], &[&source]].concat());
        standby.resume();
        standby
    }

    /// Waits until this standby has all commits of `primary`.
    pub(crate) fn catch_up_with(&self, primary: &Server) {
        let end = primary.sql("SELECT pg_current_wal_flush_lsn()");
        let has_all = format!("SELECT pg_last_wal_replay_lsn() >= '{end}'");
        until(|| check(self.sql(&has_all) == "t", "the standby is behind"));
    }

    pub(crate) fn promote(&self) {
        self.manage("pg_ctl", &["promote", "--wait"]);
    }

    pub(crate) fn stop(&self, mode: &str) {
        self.manage("pg_ctl", &["stop", "--wait", "--mode", mode]);
    }

    /// Starts the server with the data that it has.
    pub(crate) fn resume(&self) {
        self.manage("pg_ctl", &["start", "--wait", "--log", "log"]);
    }

    #[track_caller]
    pub(crate) fn sql(&self, statement: &str) -> String {
        self.sql_in("postgres", statement)
    }

    #[track_caller]
    pub(crate) fn sql_in(&self, database: &str, statement: &str) -> String {
        self.manage("psql", &["-XAtc", statement, database])
    }

    /// Ends all server processes at once, and starts the server again. It then recovers from its log.
    pub(crate) fn crash(&self) {
        self.manage("pg_ctl", &["restart", "--wait", "--mode=immediate", "--log", "log"]);
    }

    /// Starts PgBouncer in transaction mode, with few connections to the server.
    pub(crate) fn start_pgbouncer(&self, prepared_statements: u32) {
        let program = var_os("TEST_PGBOUNCER").expect("TEST_PGBOUNCER names the program");
        let settings = self.directory.join("pgbouncer.ini");
        // The tests name a schema in `options`. Here the database is theirs alone, and they use its first schema.
        let text = format!(
            "[databases]\n* = host={SERVER} port=5432 user=postgres\n\
             [pgbouncer]\nlisten_addr = {SERVER}\nlisten_port = 6432\nunix_socket_dir =\nauth_type = any\n\
             pool_mode = transaction\nmax_prepared_statements = {prepared_statements}\ndefault_pool_size = 6\n\
             server_login_retry = 1\nignore_startup_parameters = options\n"
        );
        fs::write(&settings, text).unwrap();
        let log = File::create(self.directory.join("pgbouncer.log")).unwrap();
        let mut pgbouncer = Command::new(program);
        // The namespace of the test ends this process.
        let started = pgbouncer.args(["-u", "postgres"]).arg(settings).stderr(log).spawn();
        drop(started.unwrap());
        until(|| TcpStream::connect((SERVER, 6432)).map(drop).map_err(|error| error.to_string()));
    }

    fn data(&self) -> PathBuf {
        self.directory.join("data")
    }

    /// Runs a program of the server, and returns its output. The server refuses to run as root.
    #[track_caller]
    pub(crate) fn manage(&self, program: &str, words: &[&str]) -> String {
        let programs =
            var_os("TEST_POSTGRES_BIN").expect("TEST_POSTGRES_BIN has initdb and pg_ctl");
        let mut command = Command::new("runuser");
        command.args(["-u", "postgres", "--"]).arg(Path::new(&programs).join(program)).args(words);
        command.current_dir(&self.directory).env("PGDATA", self.data());
        command.env("PGHOST", "127.0.0.1").env("PGPORT", self.port.to_string());
        // The server would keep a pipe open.
        let errors = File::create(self.directory.join("errors")).unwrap();
        let output = File::create(self.directory.join("output")).unwrap();
        let status = command.stdout(output).stderr(errors).status().unwrap();
        let said = |name| fs::read_to_string(self.directory.join(name)).unwrap_or_default();
        assert!(status.success(), "{program} {words:?}: {}\n{}", said("errors"), said("log"));
        said("output").trim().to_owned()
    }
}

fn append(file: &Path, text: &str) {
    OpenOptions::new().append(true).open(file).unwrap().write_all(text.as_bytes()).unwrap();
}
