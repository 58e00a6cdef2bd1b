//! Lets a queue continue in another state directory, or on another machine.
//!
//! The store names snapshots, worktrees and the user's directories by absolute paths. So the paths are rewritten:
//!
//! * `follow.rs` does it for the files that came along with the state directory. That needs no decision, so it is automatic.
//! * `repair.rs` changes what tasks run with, so only `leasehold relocate` does it.
//!
//! Each step can be repeated after a crash. All functions here block.

mod follow;
mod repair;

use std::io;
use std::path::Path;

pub use follow::follow_before_change;
pub(crate) use follow::follow_state_dir;
pub use repair::{Count, Relocated, Relocation, lost_environments};

use crate::environment::Environment;
use crate::error::{Error, InvalidArgument};

/// The actor of the pause that holds tasks whose home directory has moved.
const ACTOR: &str = "relocate";

/// A directory that we cannot enter, such as another user's home, also counts as gone.
fn is_gone(directory: impl AsRef<Path>) -> bool {
    !directory.as_ref().join(".").is_dir()
}

/// The home directory of the shell that saved a snapshot. For a lost one, the default state directory gives it away.
fn home_of(snapshot: &str) -> Option<String> {
    match Environment::load(snapshot) {
        Ok(saved) => Some(saved.get("HOME")?.to_str()?.to_owned()),
        Err(_) => Some(snapshot.split_once("/.local/state/leasehold/")?.0.to_owned()),
    }
}

fn unwritable(state_dir: &Path) -> impl Fn(io::Error) -> Error {
    move |error| {
        let given = format!("saved in {} ({error})", state_dir.display());
        InvalidArgument {
            what: "the environments",
            given,
            rule: "fix that, and run `leasehold relocate`",
        }
        .into()
    }
}
