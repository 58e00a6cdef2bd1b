//! Starts runs through `python/leasehold/_studio/li`, which resumes earlier attempts and reports the result.

use std::fs;
use std::path::{Path, PathBuf};

use crate::process::TaskCommand;

/// The file in the journal that lists the interpreter and the script. Studio writes it at each start, so the runs that are
/// already queued follow an upgrade.
const WRAPPER: &str = "wrapper";

/// Leaves the command as it is unless Studio is installed for this store and host. This blocks.
pub(crate) fn wrap(command: &mut TaskCommand, kind: &str, journal: &Path) {
    let read =
        || serde_json::from_slice::<[PathBuf; 2]>(&fs::read(journal.join(WRAPPER)).ok()?).ok();
    let Some([python, script]) = read().filter(|paths| paths.iter().all(|path| path.exists()))
    else {
        return;
    };
    let prefix = [python.into(), script.into(), kind.into()];
    if let Some(file) = &mut command.temp_file {
        file.argv_index += prefix.len();
    }
    command.argv.splice(..0, prefix);
}

/// Makes a command of `li agent` continue this branch.
pub(crate) fn continue_branch(command: &mut TaskCommand, branch: String) {
    if let Some(at) = command.argv.iter().position(|word| word == "agent") {
        command.argv.splice(at + 1..at + 1, ["-r".into(), branch.into()]);
    }
}
