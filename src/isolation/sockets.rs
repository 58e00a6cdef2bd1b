//! Hides the Unix sockets of the machine, since a read-only mount does not keep a command from connecting.

use std::collections::BTreeSet;
use std::os::unix::fs::FileTypeExt;
use std::path::PathBuf;
use std::time::SystemTime;

use super::mounts::{Mounts, has_name, resolved};
use crate::domain::isolation::Isolation;
use crate::process::disk::children;
use crate::process::os::procfs::unix_sockets;

/// The beginnings of the names of sockets that count as the network.
const DATABASES: [&str; 5] = [".s.PGSQL.", "mysql", "mariadb", "redis", "mongodb-"];
/// Without this socket of SSSD, a user from a directory service has no name.
const USER_NAMES: &str = "nss";

/// `first_try` is when an earlier sandbox of this command has failed to start. Newer sockets are left alone, as are all that appear
/// while a command runs: a program that keeps creating and deleting one would otherwise fail every try.
pub(super) fn hide(mounts: &mut Mounts, level: Isolation, first_try: Option<SystemTime>) {
    let mut paths = BTreeSet::from_iter(unix_sockets().into_iter().map(PathBuf::from));
    // The kernel lists the name that a socket was bound to. ssh then gives its control sockets another, in the same directory.
    let vanished = paths.iter().filter(|path| !path.exists());
    let directories = BTreeSet::from_iter(vanished.filter_map(|path| resolved(path.parent()?)));
    for directory in directories.iter().filter(|directory| mounts.is_visible(directory)) {
        paths.extend(children(directory).into_iter().filter(|path| !path.is_symlink()));
    }
    for socket in &paths {
        // It may be gone, or belong to another mount namespace.
        let Ok(found) = socket.metadata() else { continue };
        let is_new = first_try.zip(found.modified().ok()).is_some_and(|(first, at)| at >= first);
        if !found.file_type().is_socket() || is_new {
            continue;
        }
        if socket.ends_with(USER_NAMES) || !level.is_offline() && has_name(socket, &DATABASES) {
            mounts.show(socket);
        } else {
            mounts.hide(socket);
        }
    }
}
