//! A dump that is restored into a new cluster, with the commands of docs/guides/postgresql.md.

use testkit::bench::Bench;
use testkit::places::Engine;
use testkit::polling::{check, until};

use crate::hosts::network::in_a_network;
use crate::hosts::server::Server;

/// As on a managed server, the owner is no superuser, and nobody may call the functions of the write-ahead log.
const PRIVILEGES: &str = "
    ALTER DEFAULT PRIVILEGES FOR ROLE queue GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO app;
    ALTER DEFAULT PRIVILEGES FOR ROLE queue GRANT SELECT ON TABLES TO viewer;
    DO $$ DECLARE f regprocedure; BEGIN
      FOR f IN SELECT oid FROM pg_proc WHERE proname ~ '^pg_.*wal' LOOP
        EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', f);
      END LOOP;
    END $$";

/// The program on one server.
struct Client<'a>(&'a Bench, u16);

impl Client<'_> {
    /// The output, or the error message.
    fn run(&self, role: &str, line: &str) -> Result<String, String> {
        let url = format!("postgres://{role}@127.0.0.1:{}/leasehold", self.1);
        let output = self.0.program(line.split(' ')).env("LEASEHOLD_STORE", url).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap().trim().to_owned();
        if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
    }

    /// Waits for so many events, which an open transaction may delay.
    fn events(&self, options: &str, count: usize) -> String {
        until(|| {
            let events = self.run("viewer", &format!("events{options}")).unwrap();
            check(events.lines().count() == count, &events).map(|()| events)
        })
    }
}

fn last_id(events: &str) -> &str {
    events.lines().last().unwrap().split(' ').next().unwrap()
}

#[test]
#[ignore = "needs its own servers: .ci/run hosts"]
fn as_root_a_dump_works_in_a_new_cluster() {
    let url = "postgres://postgres@127.0.0.1:5432/postgres";
    in_a_network(url, || {
        let old = Server::start();
        // A server that has been in use has far higher transaction ids than a new one.
        old.stop("fast");
        old.manage("pg_resetwal", &["--epoch=1", "data"]);
        old.resume();
        old.sql("CREATE USER queue; CREATE USER app; CREATE USER viewer; CREATE USER stranger");
        old.sql("CREATE DATABASE leasehold OWNER queue");
        old.sql_in("leasehold", PRIVILEGES);
        let bench = Bench::new(Engine::Postgres);
        let before = Client(&bench, 5432);
        let keyed = "submit command --key once -- true";
        let done = before.run("queue", keyed).unwrap();
        before.run("app", "worker --until-empty").unwrap();
        let first = before.run("app", "submit command -- true").unwrap();
        let second =
            before.run("app", &format!("submit command --after-task {first} -- true")).unwrap();
        let dumped = before.events("", 6);
        let (roles, dump) = ("../postgres-5432/roles.sql", "../postgres-5432/leasehold.dump");
        old.manage("pg_dumpall", &["--roles-only", "--file", roles]);
        old.manage("pg_dump", &["--format=custom", "--file", dump, "leasehold"]);
        before.run("app", "submit command -- true").unwrap();
        let lost = before.events("", 7);

        let new = Server::start_on(5433);
        new.manage("psql", &["--file", roles, "postgres"]);
        let restore = ["--create", "--exit-on-error", "--dbname=postgres", dump];
        new.manage("pg_restore", &restore);
        let after = Client(&bench, 5433);
        // Readers need no preparation.
        assert_eq!(after.events("", 6), dumped);
        after.run("viewer", "verify").unwrap();
        let error = after.run("stranger", "list").unwrap_err();
        assert!(error.contains("GRANT SELECT"), "{error}");

        let error = after.run("app", "submit command -- true").unwrap_err();
        assert!(error.contains("restored from a dump") && error.contains("role queue"), "{error}");
        new.sql_in("leasehold", &error[error.find("CREATE OR REPLACE").unwrap()..]);
        assert_eq!(after.run("app", keyed).unwrap(), done);
        let third = after.run("app", "submit command -- true").unwrap();
        let next = after.events(&format!(" --after {}", last_id(&dumped)), 1);
        assert!(next.contains(&third), "{next}");
        let error = after.run("viewer", &format!("events --after {}", last_id(&lost))).unwrap_err();
        assert!(error.contains("never had the event"), "{error}");

        // The triggers write events and wake dependents, and the sequence continues.
        after.run("app", "worker --until-empty").unwrap();
        let status = format!("SELECT status FROM schedule_runs WHERE id = '{second}'");
        assert_eq!(new.sql_in("leasehold", &status), "completed");
        let repeats = "SELECT count(*) - count(DISTINCT number) FROM leasehold_events";
        assert_eq!(new.sql_in("leasehold", repeats), "0");
        assert!(after.events("", 14).starts_with(&dumped));
        after.run("viewer", "verify").unwrap();
    });
}
