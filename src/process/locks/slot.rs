//! The directory of one worker, called its slot, and the id of this host.
//!
//! A worker locks the first free slot, `<state dir>/<store id>/<n>/`, until its process ends. So several workers can
//! share a host and a store. All earlier workers of a locked slot are dead, which makes it safe to adopt their tasks.

use std::collections::HashSet;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use rustix::fs::fsync;
use serde::{Deserialize, Serialize};
use tracing::warn;

use crate::process::damage::{self, intact, make_way_for_file};
use crate::process::disk::{self, lock};
use crate::process::os::lock_table::LockTable;

/// The directory of environment snapshots.
pub(crate) const ENVIRONMENTS: &str = "environments";

const LOCK: &str = "lock";
/// The file that lists the owners.
const OWNERS: &str = "incarnations";
const HOST: &str = "host.json";
/// The most workers of one store on one host.
const MOST_SLOTS: u32 = 1024;

/// A slot that this process holds.
#[derive(Debug)]
pub struct Slot {
    path: PathBuf,
    /// Not inherited, so no guardian holds the lock after the worker has ended.
    _lock: File,
    /// Also locked, so that the slot stays taken if its lock file is deleted.
    _directory: File,
}

impl Slot {
    /// Takes the first free slot of this store, or creates one.
    ///
    /// # Errors
    /// When the state directory cannot be used.
    pub fn take(state_dir: &Path, store_id: &str) -> io::Result<Slot> {
        let store = state_dir.join(store_id);
        for number in 0..MOST_SLOTS {
            let path = store.join(number.to_string());
            damage::make_directory(&path, 1)?;
            if let Some(slot) = Slot::lock(path)? {
                slot.reserve_space();
                return Ok(slot);
            }
        }
        Err(io::Error::other(format!(
            "{MOST_SLOTS} workers of this store are already running on this host: stop one of them"
        )))
    }

    /// Takes the slots of dead workers that left tasks behind. This worker adopts these tasks.
    ///
    /// # Errors
    /// When the state directory cannot be read.
    pub fn take_orphans(&self) -> io::Result<Vec<Slot>> {
        let others = self.siblings()?.into_iter().filter(|path| *path != self.path);
        others
            .filter(|path| has_attempts(path))
            .filter_map(|path| Slot::lock(path).transpose())
            .collect()
    }

    /// Whether a worker that started now would find tasks to adopt.
    ///
    /// # Errors
    /// The directories cannot be read.
    pub fn has_orphans(state_dir: &Path, store_id: &str) -> io::Result<bool> {
        let used = Slot::paths(state_dir, store_id)?.into_iter().filter(|path| has_attempts(path));
        Ok(used.filter_map(|path| Slot::lock(path).transpose()).next().transpose()?.is_some())
    }

    /// Returns the directories of all slots of a store.
    ///
    /// # Errors
    /// When the state directory cannot be read.
    pub fn paths(state_dir: &Path, store_id: &str) -> io::Result<Vec<PathBuf>> {
        slots_below(&state_dir.join(store_id))
    }

    /// Returns the directories of all slots of the same store, including this one.
    ///
    /// # Errors
    /// When the state directory cannot be read.
    pub fn siblings(&self) -> io::Result<Vec<PathBuf>> {
        self.path.parent().map_or_else(|| Ok(Vec::new()), slots_below)
    }

    /// Returns the process id of the worker that holds the slot at `path`. This does not touch the lock, so it cannot
    /// disturb a worker that starts.
    ///
    /// # Errors
    /// When the lock file cannot be examined.
    pub fn worker_pid(path: &Path, locks: &LockTable) -> io::Result<Option<u32>> {
        locks.holder(&path.join(LOCK))
    }

    /// Creates the [reserve](crate::process::reserve) of the state directory, if it is missing.
    pub(crate) fn reserve_space(&self) {
        self.path.ancestors().nth(2).into_iter().for_each(crate::process::reserve::create);
    }

    /// Whether the outcomes of all attempts of this slot are stored. An unreadable slot may still have attempts.
    pub(crate) fn is_empty(&self) -> bool {
        fs::read_dir(self.path.join("runs")).is_ok_and(|mut runs| runs.next().is_none())
    }

    /// The directory of the slot.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Adds `owner` to the owners that have worked in this slot.
    ///
    /// # Errors
    /// When it cannot be written durably.
    pub fn enlist(&self, owner: &str) -> io::Result<()> {
        let path = self.path.join(OWNERS);
        make_way_for_file(&path);
        let (owners, is_damaged) = read_owners(&self.path)?;
        if is_damaged {
            warn!(
                "{} is damaged: tasks that an earlier worker claimed and did not start may wait for their leases to expire",
                path.display()
            );
            self.replace_owners(owners.iter())?;
        }
        let mut list = OpenOptions::new().append(true).create(true).mode(0o600).open(path)?;
        list.write_all(format!("{owner}\n").as_bytes())?;
        Ok(fsync(&list)?)
    }

    /// Removes all other owners from the list of this slot.
    ///
    /// # Errors
    /// When the list cannot be read or written durably. It is then unchanged.
    pub fn keep_owners(&self, kept: &HashSet<String>) -> io::Result<()> {
        let owners = self.owners()?;
        if owners.is_subset(kept) {
            return Ok(());
        }
        self.replace_owners(owners.intersection(kept))
    }

    fn replace_owners<'a>(&self, owners: impl Iterator<Item = &'a String>) -> io::Result<()> {
        let path = self.path.join(OWNERS);
        let written = path.with_extension("new");
        make_way_for_file(&written);
        let lines: String = owners.map(|owner| format!("{owner}\n")).collect();
        fsync(disk::write(&written, lines.as_bytes())?)?;
        fs::rename(&written, &path)
    }

    /// Returns the owners that have worked in this slot and may still have running tasks.
    ///
    /// # Errors
    /// When the list cannot be read.
    pub fn owners(&self) -> io::Result<HashSet<String>> {
        Ok(read_owners(&self.path)?.0.into_iter().collect())
    }

    fn lock(path: PathBuf) -> io::Result<Option<Slot>> {
        let directory = File::open(&path)?;
        // Some file systems cannot lock a directory. There the file alone decides.
        if matches!(lock(&directory), Ok(false)) {
            return Ok(None);
        }
        make_way_for_file(&path.join(LOCK));
        let mut options = OpenOptions::new();
        let file =
            options.write(true).create(true).truncate(false).mode(0o600).open(path.join(LOCK))?;
        Ok(lock(&file)?.then_some(Slot { path, _lock: file, _directory: directory }))
    }
}

fn slots_below(store: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = intact(fs::read_dir(store))?.into_iter().flatten();
    let mut slots = entries.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    slots.retain(|slot| slot.is_dir());
    Ok(slots)
}

/// Returns the readable owners of a slot, and whether the list has anything else.
fn read_owners(slot: &Path) -> io::Result<(Vec<String>, bool)> {
    let list = intact(fs::read(slot.join(OWNERS)))?.unwrap_or_default();
    let owner = |line: &[u8]| {
        let name = line.strip_suffix(b"\n").filter(|name| name.iter().all(u8::is_ascii_graphic));
        String::from_utf8(name?.to_vec()).ok()
    };
    let lines: Vec<_> = list.split_inclusive(|byte| *byte == b'\n').map(owner).collect();
    let is_damaged = lines.contains(&None);
    Ok((lines.into_iter().flatten().collect(), is_damaged))
}

/// More bytes than the files of a new task need.
const ROOM: usize = 64 << 10;

/// Checks that the disk has room for another task in the slot at `path`, by writing a file. This blocks.
///
/// # Errors
/// When the file cannot be written.
pub fn check_room(path: &Path) -> io::Result<()> {
    let probe = path.join("probe");
    make_way_for_file(&probe);
    let written = disk::write(&probe, &[0; ROOM]).and_then(|file| Ok(fsync(&file)?));
    let removed = fs::remove_file(&probe);
    written.and(removed)
}

fn has_attempts(slot: &Path) -> bool {
    fs::read_dir(slot.join("runs")).is_ok_and(|mut runs| runs.next().is_some())
}

#[derive(Serialize, Deserialize)]
struct Host {
    host_id: String,
    machine_id: String,
}

/// Returns the id of this host, which is part of the owner of a lease. The id is created once and kept in the state
/// directory. A machine that runs a copied disk image gets a new id. A changed host name changes nothing.
///
/// # Errors
/// When the state directory cannot be used.
pub fn host_id(state_dir: &Path, fresh: impl FnOnce() -> String) -> io::Result<String> {
    disk::make_directory(state_dir)?;
    let machine_id = fs::read_to_string("/etc/machine-id").unwrap_or_default().trim().to_owned();
    let path = state_dir.join(HOST);
    let exists = path.exists();
    let kept = fs::read(&path).ok().and_then(|text| serde_json::from_slice::<Host>(&text).ok());
    let host_id = match kept {
        Some(host) if host.machine_id == machine_id => return Ok(host.host_id),
        Some(_) => fresh(),
        None => {
            let (file, state) = (path.display(), if exists { "damaged" } else { "missing" });
            match last_host_id(state_dir) {
                Some(id) if exists => {
                    warn!("{file} is damaged: restored the host id {id} from an earlier worker");
                    id
                }
                None if !exists => fresh(),
                // Deleting the file is how a cloned machine gets an id of its own.
                _ => {
                    warn!(
                        "{file} is {state}: this host gets a new id; cancel and resubmit tasks that wait for the old one"
                    );
                    fresh()
                }
            }
        }
    };
    make_way_for_file(&path);
    let host = Host { host_id, machine_id };
    let written = path.with_extension(format!("{}.new", std::process::id()));
    fsync(disk::write(&written, &serde_json::to_vec(&host)?)?)?;
    fs::rename(&written, &path)?;
    fsync(File::open(state_dir)?)?;
    Ok(host.host_id)
}

/// The host id in the name of the worker that has started last.
fn last_host_id(state_dir: &Path) -> Option<String> {
    let stores = slots_below(state_dir).ok()?;
    let slots = stores.iter().filter_map(|store| slots_below(store).ok()).flatten();
    let last_of = |slot: PathBuf| {
        let changed = slot.join(OWNERS).metadata().ok()?.modified().ok()?;
        Some((changed, read_owners(&slot).ok()?.0.pop()?.split_once(':')?.0.to_owned()))
    };
    slots.filter_map(last_of).max().map(|(_, id)| id)
}

/// The state directory that contains a snapshot, or `None` if this is not a snapshot path.
pub(crate) fn state_dir_of(path: &Path) -> Option<&Path> {
    path.ancestors().nth(2).filter(|parent| parent.ends_with(ENVIRONMENTS))?.parent()
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;
    use testkit::polling::{check, until};

    #[test]
    fn each_worker_of_a_store_gets_its_own_slot() {
        let state = TempDir::new().unwrap();
        let first = Slot::take(state.path(), "store").unwrap();
        let second = Slot::take(state.path(), "store").unwrap();
        let other = Slot::take(state.path(), "other").unwrap();
        assert_eq!(first.path(), state.path().join("store/0"));
        assert_eq!(second.path(), state.path().join("store/1"));
        assert_eq!(other.path(), state.path().join("other/0"));
        drop(first);
        let freed = || Slot::take(state.path(), "store").unwrap().path().ends_with("store/0");
        // A process that another test is just starting holds a copy of each lock until its `exec`.
        until(|| check(freed(), "the slot is locked"));
    }

    #[test]
    fn a_slot_stays_taken_without_its_lock_file() {
        let state = TempDir::new().unwrap();
        let first = Slot::take(state.path(), "store").unwrap();
        fs::remove_file(first.path().join(LOCK)).unwrap();
        assert_ne!(Slot::take(state.path(), "store").unwrap().path(), first.path());
    }

    #[test]
    fn worker_pid_does_not_take_the_slot() {
        let state = TempDir::new().unwrap();
        let slot = Slot::take(state.path(), "store").unwrap();
        let free = state.path().join("store/1");
        fs::create_dir(&free).unwrap();
        let locks = LockTable::read().unwrap();
        assert_eq!(Slot::worker_pid(slot.path(), &locks).unwrap(), Some(std::process::id()));
        assert_eq!(Slot::worker_pid(&free, &locks).unwrap(), None);
        assert!(!free.join(LOCK).exists(), "it made a lock");
        assert_eq!(Slot::take(state.path(), "store").unwrap().path(), free);
    }

    #[test]
    fn only_free_slots_with_tasks_are_orphans() {
        let state = TempDir::new().unwrap();
        let slots: Vec<_> = (0..4).map(|_| Slot::take(state.path(), "store").unwrap()).collect();
        for slot in &slots[..3] {
            fs::create_dir_all(slot.path().join("runs/r.1")).unwrap();
        }
        let [mine, living, dead, empty] = <[Slot; 4]>::try_from(slots).unwrap();
        let left = dead.path().to_owned();
        drop((dead, empty));
        let orphans = until(|| match mine.take_orphans().unwrap() {
            orphans if orphans.is_empty() => Err("no orphans".into()),
            orphans => Ok(orphans),
        });
        assert_eq!(orphans.iter().map(Slot::path).collect::<Vec<_>>(), [&*left]);
        drop(living);
    }

    #[test]
    fn keep_owners_removes_all_others() {
        let state = TempDir::new().unwrap();
        let slot = Slot::take(state.path(), "store").unwrap();
        assert!(slot.owners().unwrap().is_empty());
        slot.enlist("h:1").unwrap();
        slot.enlist("h:2").unwrap();
        assert_eq!(slot.owners().unwrap(), HashSet::from(["h:1".into(), "h:2".into()]));
        slot.keep_owners(&HashSet::from(["h:2".into(), "h:3".into()])).unwrap();
        slot.enlist("h:4").unwrap();
        assert_eq!(slot.owners().unwrap(), HashSet::from(["h:2".into(), "h:4".into()]));
    }

    #[test]
    fn a_host_keeps_its_id_and_a_copied_image_gets_a_new_one() {
        let state = TempDir::new().unwrap();
        let name = |fresh: &str| host_id(state.path(), || fresh.to_owned()).unwrap();
        assert_eq!(name("aaaaaaaa"), "aaaaaaaa");
        assert_eq!(name("bbbbbbbb"), "aaaaaaaa");
        let elsewhere = Host { host_id: "cccccccc".into(), machine_id: "another".into() };
        fs::write(state.path().join(HOST), serde_json::to_vec(&elsewhere).unwrap()).unwrap();
        assert_eq!(name("dddddddd"), "dddddddd");
    }
}
