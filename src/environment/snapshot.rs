//! Saved environments: files in `<state directory>/environments/<store>/`.
//!
//! The file `ID` has entries `NAME=VALUE`, each ended by NUL. Of a secret it has only `NAME`, and `ID.secrets` has the whole
//! entry. So erasing the secrets is one `unlink`, which also works on a full disk.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use rustix::fs::fsync;

use super::Environment;
use super::names::{OF_LOADERS, matches};
use crate::domain::fnv::fnv;
use crate::process::slot::{ENVIRONMENTS, state_dir_of};
use crate::process::{damage, disk};
use crate::store::StoreUrl;

/// The start of a file `ID` that was saved with a file `ID.secrets`.
const HAS_SECRETS: &[u8] = b"\0secrets\n";
/// The end of each file, which shows that it is whole.
const END: &[u8] = b"\0end\n";
/// Begins the entry with the server of a secret URL.
const SERVER_OF: &[u8] = b"LEASEHOLD_SERVER_OF_";

/// The directory for the snapshots of a store. Only an SQLite store that exists has one.
pub(crate) fn directory(state_dir: &Path, store: &StoreUrl) -> Option<PathBuf> {
    let StoreUrl::Sqlite(file) = store else { return None };
    // Not by the id of the store: a worker on a copy would remove the snapshots that only the original knows.
    let name = fnv(fs::canonicalize(file).ok()?.as_os_str().as_bytes());
    // Tasks are found by the path of their snapshot, so each file must have only one.
    Some(fs::canonicalize(state_dir).ok()?.join(ENVIRONMENTS).join(format!("{name:032x}")))
}

/// Returns the SQLite store's directory if it is a state directory, and otherwise `.leasehold` inside it.
pub(crate) fn state_dir_beside(store: &StoreUrl) -> Option<PathBuf> {
    let parent = fs::canonicalize(store.file()?).ok()?.parent()?.to_owned();
    let is_state_dir = parent.ends_with("state/leasehold")
        || parent.join("host.json").exists()
        || parent.join(ENVIRONMENTS).is_dir();
    Some(if is_state_dir { parent } else { parent.join(".leasehold") })
}

/// A snapshot whose tasks are being submitted. It is locked, so that nobody removes it as unused.
#[derive(Debug)]
pub struct Snapshot {
    path: String,
    lock: File,
}

impl Snapshot {
    /// Writes the files and syncs them to disk.
    pub(crate) fn create(
        directory: &Path,
        id: &str,
        mut environment: Environment,
    ) -> io::Result<Snapshot> {
        let is_first = !directory.exists();
        damage::make_directory(directory, 1)?;
        let path = directory.join(id).into_os_string().into_string();
        let path = path.map_err(|_| io::Error::other("the path is not valid UTF-8"))?;
        let secrets =
            Environment { variables: environment.take_secrets(), ..Environment::default() };
        let start = if secrets.variables.is_empty() { &[] } else { HAS_SECRETS };
        let lock = disk::write(path.as_ref(), &[start, &environment.to_bytes()].concat())?;
        lock.lock()?;
        if !secrets.variables.is_empty() {
            fsync(disk::write(&secrets_of(&path), &secrets.to_bytes())?)?;
        }
        fsync(&lock)?;
        for directory in directory.ancestors().take(if is_first { 3 } else { 1 }) {
            fsync(File::open(directory)?)?;
        }
        Ok(Snapshot { path, lock })
    }

    /// The path to store in the task's settings.
    pub fn path(&self) -> String {
        self.path.clone()
    }
}

impl Drop for Snapshot {
    fn drop(&mut self) {
        // A child that is being started has a copy of the descriptor, so closing it is not enough.
        let _ = self.lock.unlock();
    }
}

pub(super) fn is_locked(path: &str) -> bool {
    File::open(path).is_ok_and(|file| file.try_lock_shared().is_err())
}

pub(super) fn secrets_of(path: &str) -> PathBuf {
    format!("{path}.secrets").into()
}

impl Environment {
    /// Reads a snapshot, with its secrets unless they were erased.
    ///
    /// # Errors
    /// The snapshot is missing or damaged.
    pub fn load(path: &str) -> io::Result<Environment> {
        Environment::read(path, false)
    }

    fn read(path: &str, needs_secrets: bool) -> io::Result<Environment> {
        state_dir_of(path.as_ref()).ok_or(io::ErrorKind::InvalidFilename)?;
        let bytes = fs::read(path)?;
        let Some(bytes) = bytes.strip_prefix(HAS_SECRETS) else {
            return Environment::parse(&bytes);
        };
        let mut environment = Environment::parse(bytes)?;
        match fs::read(secrets_of(path)).and_then(|bytes| Environment::parse(&bytes)) {
            Ok(secrets) => environment.fill(&secrets.variables),
            // Damaged secrets count as erased, so the other variables can still be used.
            Err(error) if damage::is_damage(&error) && !needs_secrets => {}
            Err(error) => return Err(error),
        }
        Ok(environment)
    }

    /// As [`Environment::load`], for a task that has not ended. The error says why the task has to wait.
    pub(crate) fn load_for_launch(path: &str) -> Result<Environment, String> {
        Environment::read(path, true).map_err(|error| {
            let file = if Environment::load(path).is_ok() { secrets_of(path) } else { path.into() };
            let file = file.display();
            match error.kind() {
                io::ErrorKind::NotFound => format!("its environment snapshot {file} is missing"),
                _ => format!("its environment snapshot {file} cannot be read ({error})"),
            }
        })
    }

    fn to_bytes(&self) -> Vec<u8> {
        let set = self
            .variables
            .iter()
            .flat_map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes(), b"\0"]);
        let erased = self.erased.iter().flat_map(|name| [name.as_bytes(), b"\0"]);
        let servers = self
            .servers
            .iter()
            .flat_map(|(name, hash)| [SERVER_OF, name.as_bytes(), b"=", hash.as_bytes(), b"\0"]);
        set.chain(erased).chain(servers).chain([END]).flatten().copied().collect()
    }

    fn parse(bytes: &[u8]) -> io::Result<Environment> {
        let damaged = || io::Error::new(io::ErrorKind::InvalidData, "the file is damaged");
        let bytes = bytes.strip_suffix(END).ok_or_else(damaged)?;
        let text = |bytes| OsStr::from_bytes(bytes).to_owned();
        let mut environment = Environment::default();
        for entry in bytes.split(|byte| *byte == 0).filter(|entry| !entry.is_empty()) {
            match entry.iter().position(|byte| *byte == b'=') {
                Some(at) if let Some(name) = entry[..at].strip_prefix(SERVER_OF) => {
                    environment.servers.insert(text(name), text(&entry[at + 1..]));
                }
                Some(at) => {
                    drop(environment.variables.insert(text(&entry[..at]), text(&entry[at + 1..])))
                }
                None => drop(environment.erased.insert(text(entry))),
            }
        }
        // Earlier releases saved these, and a retry must not copy them.
        environment.variables.retain(|name, _| !matches(OF_LOADERS, name));
        Ok(environment)
    }
}
