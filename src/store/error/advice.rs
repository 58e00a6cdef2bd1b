//! What to do about a failed connection to PostgreSQL. libpq gives only a text, and no SQLSTATE. If the server has translated
//! its part, it counts as down.

/// How to get a build with TLS.
macro_rules! get_tls {
    () => {
        "this build has no TLS, so reinstall it from the source tree with `cargo install --locked --path . --features postgres-tls`, or use the wheel, archive or container image"
    };
}
pub(in crate::store) use get_tls;

pub(in crate::store) const HAS_TLS: bool = cfg!(feature = "postgres-tls");

/// libpq's words for a setting that needs TLS, whether it comes from the URL, a variable or a service file.
pub(in crate::store) const NOT_COMPILED: &str = "SSL support is not compiled in";

/// Parts of the messages about a TLS connection that failed.
const TLS_FAILURE: [&str; 5] = [
    "certificate file",
    "certificate verify failed",
    "server certificate",
    "private key file",
    "server does not support SSL",
];

/// Parts of the messages about a setting that libpq or the server cannot use.
const WRONG_SETTING: [&str; 16] = [
    "in URI",
    "URI query parameter",
    "key/value separator",
    "looking for matching",
    "percent-encoded",
    "unexpected character",
    "unexpected spaces",
    "invalid port number",
    "invalid integer value",
    "could not match",
    "weak sslmode",
    "gssencmode value",
    "definition of service",
    "service file",
    "unrecognized configuration parameter",
    "invalid value for parameter",
];

/// What to do about a failure.
#[derive(Debug)]
pub(super) struct Advice {
    pub text: &'static str,
    /// Whether waiting cannot help.
    pub is_final: bool,
}

/// The advice for libpq's message.
pub(super) fn advice(message: &str) -> Advice {
    advice_for_build(message, HAS_TLS)
}

fn advice_for_build(message: &str, has_tls: bool) -> Advice {
    let says = |parts: &[&str]| parts.iter().any(|part| message.contains(part));
    let fix = |text| Advice { text, is_final: true };
    let wait = |text| Advice { text, is_final: false };
    // Poolers and managed servers have their own words.
    let demands_tls =
        says(&["SSL required", "SSL connection is required", "connection is insecure"]);
    // The server does not reveal whether it would admit the same login with TLS.
    let may_demand_tls = says(&["pg_hba.conf"]) && says(&["no encryption", "SSL off"]);
    if !has_tls && (demands_tls || says(&[NOT_COMPILED, "channel binding"])) {
        fix(get_tls!())
    } else if !has_tls && may_demand_tls {
        fix(concat!(
            "either pg_hba.conf must allow this user and host, or the server requires TLS and ",
            get_tls!()
        ))
    } else if demands_tls {
        fix("add sslmode=require to the URL")
    } else if says(&["no pg_hba.conf entry"]) {
        fix("allow this user and host in the server's pg_hba.conf, and check sslmode")
    } else if says(&["channel binding"]) {
        fix("channel_binding=require needs TLS and a SCRAM password")
    } else if says(&["authentication failed", "no password supplied"]) {
        fix("check the user, and the password in the URL, PGPASSWORD or ~/.pgpass (mode 0600)")
    } else if says(&TLS_FAILURE) {
        let text = "check sslmode, sslrootcert and the certificates";
        Advice { text, is_final: says(&["does not exist"]) }
    } else if says(&["does not exist"]) {
        fix("check the user and the database in the URL, or create the missing one")
    } else if says(&["is not permitted to log in", "permission denied for database"]) {
        fix("give the role LOGIN, and CONNECT on the database")
    } else if says(&["MULE_INTERNAL is not supported"]) {
        fix("use a database with the encoding UTF8")
    } else if says(&WRONG_SETTING) || (message.starts_with("invalid ") && says(&[" value"])) {
        fix("correct the URL, the PG* variables or the service file")
    } else if says(&["too many clients", "too many connections", "remaining connection slots"]) {
        wait("try again later, or raise the server's connection limit")
    } else {
        wait("check that the server is running and the URL is correct")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_build_without_tls_names_the_feature() {
        for message in [
            "FATAL: no pg_hba.conf entry for host \"::1\", user \"u\", database \"d\", no encryption",
            "FATAL: SSL required",
            "channel binding required, but SSL not in use",
        ] {
            for has_tls in [false, true] {
                let Advice { text, is_final } = advice_for_build(message, has_tls);
                assert_eq!((text.contains("postgres-tls"), is_final), (!has_tls, true), "{text}");
            }
        }
    }
}
