//! Replaces variables that point to paths removed at logout, such as a nix-shell's `TMPDIR`.

use std::collections::BTreeMap;
use std::env;
use std::ffi::OsStr;
use std::path::Path;

use crate::process::login::{DEFAULT_TEMP, is_gone};
use crate::process::{Inherit, TaskCommand, is_withheld};

/// These get a default, since a script would read `$TMPDIR/x` as `/x` without one.
const TEMPORARY: [&str; 5] = ["TMPDIR", "TMP", "TEMP", "TEMPDIR", "NIX_BUILD_TOP"];
/// Any other variable with a missing path may name a file that the task is going to create.
const OF_LOGIN: [&str; 5] =
    [SSH_AGENT, "XDG_RUNTIME_DIR", "DBUS_SESSION_BUS_ADDRESS", "XAUTHORITY", "KRB5CCNAME"];
const SSH_AGENT: &str = "SSH_AUTH_SOCK";

/// Replaces each stale variable with the worker's value or a default, unless it is in `explicit`.
/// Returns a note for each replacement, and for each missing directory in `PATH`.
pub(crate) fn replace_vanished(
    command: &mut TaskCommand,
    explicit: &BTreeMap<String, String>,
) -> Vec<String> {
    let mut notes = Vec::new();
    for name in TEMPORARY.into_iter().chain(OF_LOGIN).filter(|name| !explicit.contains_key(*name)) {
        let Some(old) = command.variable(name).filter(|old| has_vanished(name, old)) else {
            continue;
        };
        let own = env::var_os(name).filter(|own| !has_vanished(name, own));
        let new = own.or_else(|| TEMPORARY.contains(&name).then(|| DEFAULT_TEMP.into()));
        let instead = new.as_ref().map_or("no value".into(), |new| new.display().to_string());
        notes.push(format!("{name}={} is gone, so the task got {instead}", old.display()));
        // An inherited variable cannot be unset.
        let inherit = std::mem::replace(&mut command.inherit, Inherit::Only(Vec::new()));
        command.env.splice(..0, inherit.variables().filter(|(name, _)| !is_withheld(name)));
        command.env.retain(|(other, _)| other != name);
        command.env.extend(new.map(|new| (name.into(), new)));
    }
    let path = command.variable("PATH").filter(|_| !explicit.contains_key("PATH"));
    notes.extend(path.iter().flat_map(env::split_paths).filter(|it| is_gone(it)).map(|gone| {
        let gone = gone.display();
        format!("{gone} in PATH is gone, so the task may get other programs than your shell had")
    }));
    notes
}

fn has_vanished(name: &str, value: &OsStr) -> bool {
    let Some(value) = value.to_str() else { return false };
    let address = value.strip_prefix("unix:path=").and_then(|rest| rest.split(',').next());
    let path = Path::new(address.or(value.strip_prefix("FILE:")).unwrap_or(value));
    // OpenSSH may keep a forwarded agent in the home directory.
    is_gone(path) || name == SSH_AGENT && path.is_absolute() && !path.exists()
}
