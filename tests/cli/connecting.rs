//! The advice after a failed connection to PostgreSQL.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::thread;

use leasehold::internal::store::{Mode, Store, StoreUrl};
use testkit::places::Engine;

use crate::cli::program::{Cli, run};

/// The URL of a server that refuses every login with this message.
fn refusing(message: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("postgres://app:hunter2@{}/queue", listener.local_addr().unwrap());
    let fields = format!("SFATAL\0C28000\0M{message}\0\0");
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            // A build with TLS first asks for it, in a packet of 8 bytes.
            while read_packet(&mut client) == 8 {
                client.write_all(b"N").unwrap();
            }
            let length = u32::try_from(fields.len() + 4).unwrap().to_be_bytes();
            client.write_all(&[b"E", &length[..], fields.as_bytes()].concat()).unwrap();
        }
    });
    url
}

fn read_packet(client: &mut impl Read) -> usize {
    let mut length = [0; 4];
    client.read_exact(&mut length).unwrap();
    let length = u32::from_be_bytes(length) as usize;
    client.read_exact(&mut vec![0; length - 4]).unwrap();
    length
}

#[test]
fn the_advice_fits_the_failure_and_only_outages_are_retried() {
    let down = |parameters| format!("postgres://app:hunter2@127.0.0.1:1/queue?{parameters}");
    for (url, advice, is_outage) in [
        (refusing("password authentication failed for user \"app\""), "PGPASSWORD", false),
        (refusing("database \"queue\" does not exist"), "create the missing one", false),
        (refusing("role \"app\" is not permitted to log in"), "LOGIN", false),
        (refusing("sorry, too many clients already"), "connection limit", true),
        (refusing("the database system is starting up"), "server is running", true),
        (down("sslmode=requier"), "correct the URL", false),
        (down("ssl_mode=require"), "correct the URL", false),
        (down("sslmode"), "correct the URL", false),
        (down("port=x"), "correct the URL", false),
        (down("gssencmode=require"), "correct the URL", false),
        ("postgres://app:hunter2%@127.0.0.1:1/queue".into(), "correct the URL", false),
        // Without a password there is nothing to hide.
        ("postgres://127.0.0.1:1/queue?sslmode=requier".into(), "\"requier\"", false),
    ] {
        let error = Store::open(&StoreUrl::parse(&url).unwrap(), Mode::Write).unwrap_err();
        let shown = format!("{error} {error:?}");
        assert!(shown.contains(advice) && !shown.contains("hunter2"), "{url}: {shown}");
        assert_eq!((error.code(), error.is_retryable()), ("store_unreachable", is_outage), "{url}");
    }
}

#[test]
fn a_password_in_the_key_value_form_is_not_shown() {
    let cli = Cli::new(Engine::Sqlite);
    let mut list = cli.command(["list"]);
    let line = run(list.env("LEASEHOLD_STORE", "password=hunter2 host=::1")).refused(1, "format");
    assert!(!line.contains("hunter2"), "{line}");
}

#[test]
#[cfg(not(feature = "postgres-tls"))]
fn every_request_for_tls_names_the_build_that_has_it() {
    const INSTALL: &str = "cargo install --locked --path . --features postgres-tls";
    assert!(include_str!("../../docs/guides/install.md").contains(INSTALL));
    assert!(include_str!("../../Cargo.toml").contains("\npostgres-tls = ["));
    assert!(include_str!("../../contrib/Containerfile").contains("--features postgres-tls"));
    assert!(include_str!("../../pyproject.toml").contains("features = [\"postgres-tls\"]"));

    let cli = Cli::new(Engine::Sqlite);
    let services = "[secure]\nsslmode=verify-full\n";
    std::fs::write(cli.place.dir.path().join(".pg_service.conf"), services).unwrap();
    let down = "postgres://app:hunter2@127.0.0.1:1/queue";
    let login = "for host \"127.0.0.1\", user \"app\", database \"queue\", no encryption";
    let parameters = "sslmode=require sslmode=verify-ca sslmode=verify-full ssl=true \
                      sslrootcert=system sslnegotiation=direct service=secure";
    let mut cases: Vec<_> = parameters.split(' ').map(|p| (format!("{down}?{p}"), None)).collect();
    cases.extend([
        (down.into(), Some(("PGSSLMODE", "require"))),
        (down.into(), Some(("PGSSLROOTCERT", "system"))),
        (down.into(), Some(("PGSERVICE", "secure"))),
        ("host=127.0.0.1 password=hunter2 sslmode=require".into(), None),
        (refusing(&format!("no pg_hba.conf entry {login}")), None),
        (refusing(&format!("pg_hba.conf rejects connection {login}")), None),
        (refusing("SSL required"), None),
    ]);
    if testkit::places::postgres().is_some() {
        let server = std::env::var("TEST_DATABASE_URL").unwrap();
        cases.push((server, Some(("PGCHANNELBINDING", "require"))));
    }
    for (url, variable) in cases {
        // `start` succeeds if it takes the failure for an outage.
        for verb in ["list", "start"] {
            let answer = run(cli.command([verb]).env("LEASEHOLD_STORE", &url).envs(variable));
            run(cli.command(["stop"]).env("LEASEHOLD_STORE", &url));
            let line = answer.refused(1, INSTALL);
            assert!(!line.contains("hunter2") && !line.contains("is running"), "{line}");
        }
    }
}
