//! Gets a box's program from a release. It runs the install script, which already picks and verifies the archive.

use std::fs::{self, File};
use std::io::Seek;
use std::process::{Command, Stdio};

use leasehold::internal::domain::secret::masked;

use crate::cli::input::paths::home;
use crate::cli::output::failure::Failure;

const SCRIPT: &str = include_str!("../../../../contrib/install.sh");

/// The release from which the install script has installed this program.
pub(super) fn remembered() -> Option<String> {
    let record = home("XDG_DATA_HOME", ".local/share")?.join("leasehold/release");
    Some(fs::read_to_string(record).ok()?.trim_end().to_owned()).filter(|it| !it.is_empty())
}

/// The verified program of this version for `system`, as `uname -sm` names it.
pub(super) fn program(release: &str, system: &str) -> Result<File, Failure> {
    let mut file = tempfile::tempfile()?;
    let mut script = Command::new("/bin/sh");
    script.args(["-c", SCRIPT, "install.sh", "--version", env!("CARGO_PKG_VERSION")]);
    script.args(["--print-for", system, "--", release]);
    let ended = script.stdin(Stdio::null()).stdout(file.try_clone()?).output()?;
    if !ended.status.success() {
        let errors = String::from_utf8_lossy(&ended.stderr).replace("install.sh: ", "");
        let errors = Vec::from_iter(errors.lines()).join("; ");
        return Err(Failure::Refused(format!(
            "cannot get the program for {system}: {}; --release names another directory or URL",
            masked(&errors)
        )));
    }
    file.rewind()?;
    Ok(file)
}
