//! The variables that libpq reads, for a process that runs in another directory.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// The variables that name a file or a directory.
const PATHS: [&str; 10] = [
    "PGPASSFILE",
    "PGSERVICEFILE",
    "PGSYSCONFDIR",
    "PGSSLCERT",
    "PGSSLKEY",
    "PGSSLROOTCERT",
    "PGSSLCRL",
    "PGSSLCRLDIR",
    // OpenSSL reads these for `sslrootcert=system`.
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
];

/// The variables of this process that configure a connection to PostgreSQL, sorted, and with absolute paths.
pub fn variables() -> Vec<(String, OsString)> {
    let named = std::env::vars_os().filter_map(|(name, value)| {
        let name = name.into_string().ok().filter(|name| is_read(name) && !value.is_empty())?;
        let value = anchored(&name, value);
        Some((name, value))
    });
    let mut variables: Vec<_> = named.collect();
    variables.sort();
    variables
}

/// The file or directory that a variable names.
pub fn path_in<'a>(name: &str, value: &'a OsStr) -> Option<&'a Path> {
    let is_other = match name {
        "PGSSLROOTCERT" => value == "system",
        // ENGINE:KEY, and a list of directories.
        "PGSSLKEY" | "SSL_CERT_DIR" => value.as_bytes().contains(&b':'),
        _ => false,
    };
    (PATHS.contains(&name) && !is_other).then(|| Path::new(value))
}

/// Makes the value of a variable absolute, if it is a path.
pub(crate) fn anchored(name: &str, value: OsString) -> OsString {
    let absolute = path_in(name, &value).and_then(|path| std::path::absolute(path).ok());
    absolute.map_or(value, OsString::from)
}

/// libpq's names have only letters, with one exception. Others, such as `PGP_PASSPHRASE`, are secrets of other programs.
fn is_read(name: &str) -> bool {
    name.starts_with("PG") && name.bytes().all(|byte| byte.is_ascii_uppercase())
        || name == "PGCONNECT_TIMEOUT"
        || PATHS.contains(&name)
}
