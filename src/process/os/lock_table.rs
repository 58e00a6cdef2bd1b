//! Finds the holder of a lock in `/proc/locks`.
//!
//! Trying to take the lock would hold it for a moment, and a worker or guardian that starts just then would fail.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read};
use std::os::fd::{AsFd, AsRawFd};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use rustix::fs::OFlags;

use super::procfs::mounts;

/// How often the list is read again if it did not come in one piece.
const READS: usize = 4;

/// The locks of this machine at one moment, without those of other containers.
///
/// Reading them can take some milliseconds, so use one table for many lookups.
#[derive(Debug)]
pub struct LockTable {
    locks: String,
    mounts: String,
}

impl LockTable {
    /// Reads the table.
    ///
    /// # Errors
    /// When `/proc` does not show locks or mounts.
    pub fn read() -> io::Result<Self> {
        let mounts = mounts()?;
        let mut locks = String::new();
        for _ in 0..READS {
            if read_locks(&mut locks)? {
                break;
            }
        }
        Ok(Self { locks, mounts })
    }

    /// Returns a process that took a `flock` on the file. Nothing if there is none, or no such file.
    ///
    /// # Errors
    /// The file cannot be examined.
    pub fn holder(&self, path: &Path) -> io::Result<Option<u32>> {
        let mut options = OpenOptions::new();
        let flags = OFlags::NOFOLLOW | OFlags::NONBLOCK;
        options.read(true).custom_flags(flags.bits().cast_signed());
        match options.open(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            file => self.taker(file?),
        }
    }

    /// Returns a process that took a shared or exclusive `flock` on the open file.
    pub(crate) fn taker(&self, file: impl AsFd) -> io::Result<Option<u32>> {
        Ok(holder_in(&self.locks, &name_of(file, &self.mounts)?))
    }

    /// The processes that hold a POSIX lock on any part of the file.
    pub(crate) fn posix_holders(&self, file: impl AsFd) -> io::Result<Vec<i32>> {
        let name = name_of(file, &self.mounts)?;
        let holder = |line: &str| match line.split_ascii_whitespace().collect::<Vec<_>>()[..] {
            [_, "POSIX", _, _, pid, file, ..] if file == name => pid.parse().ok(),
            _ => None,
        };
        Ok(self.locks.lines().filter_map(holder).collect())
    }
}

/// Adds the kernel's list to `locks`. Returns whether the list came in one piece. If not, it may have changed between
/// two pieces, and an entry may be missing.
fn read_locks(locks: &mut String) -> io::Result<bool> {
    let mut list = File::open("/proc/locks")?;
    let mut piece = vec![0; 1 << 16];
    let mut pieces = 0;
    loop {
        match list.read(&mut piece) {
            Ok(0) => return Ok(pieces <= 1),
            // The kernel never splits a line.
            Ok(length) => locks.push_str(&String::from_utf8_lossy(&piece[..length])),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(error),
        }
        pieces += 1;
    }
}

/// Returns `<major>:<minor>:<inode>`, by which `/proc/locks` names a file. The device is in hex.
///
/// Does not use `stat`: on stacked file systems such as overlayfs, its numbers differ from those in `/proc/locks`.
fn name_of(file: impl AsFd, mounts: &str) -> io::Result<String> {
    let file = file.as_fd();
    let info = fs::read_to_string(format!("/proc/self/fdinfo/{}", file.as_raw_fd()))?;
    let device = field(&info, "mnt_id:").and_then(|mount| device_of(mounts, mount));
    let (major, minor) = device
        .ok_or_else(|| io::Error::other("the kernel does not report the device of the lock"))?;
    let inode = match field(&info, "ino:").and_then(|number| number.parse().ok()) {
        Some(inode) => inode,
        // Linux before 5.14 has no `ino:`.
        None => rustix::fs::fstat(file)?.st_ino,
    };
    Ok(format!("{major:02x}:{minor:02x}:{inode}"))
}

fn field<'a>(info: &'a str, name: &str) -> Option<&'a str> {
    info.lines().find_map(|line| line.strip_prefix(name)).map(str::trim)
}

/// The device of a mount: `<mount> <parent> <major>:<minor> ...`.
fn device_of(mounts: &str, mount: &str) -> Option<(u32, u32)> {
    let mut fields = mounts.lines().map(str::split_ascii_whitespace);
    let device = fields
        .find_map(|mut fields| (fields.next() == Some(mount)).then(|| fields.nth(1)).flatten())?;
    let (major, minor) = device.split_once(':')?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}

/// `<n>: FLOCK ADVISORY WRITE <pid> <file> 0 EOF`. Who waits has an arrow.
fn holder_in(locks: &str, name: &str) -> Option<u32> {
    locks.lines().find_map(|line| {
        let fields: Vec<&str> = line.split_ascii_whitespace().collect();
        match fields[..] {
            [_, "FLOCK", _, _, pid, file, ..] if file == name => pid.parse().ok(),
            _ => None,
        }
    })
}

#[cfg(test)]
mod tests {
    use rustix::fs::{FlockOperation, flock};

    use super::*;

    const LOCKS: &str = "\
1: POSIX  ADVISORY  WRITE 700 fe:00:41 0 EOF
2: FLOCK  ADVISORY  WRITE 701 fe:01:42 0 EOF
3: FLOCK  ADVISORY  WRITE 702 fe:00:42 0 EOF
3: -> FLOCK  ADVISORY  WRITE 703 fe:00:42 0 EOF
4: FLOCK  ADVISORY  READ 704 fe:00:43 0 EOF
5: FLOCK  ADVISORY  WRITE -1 fe:00:44 0 EOF
nonsense
";

    #[test]
    fn only_a_granted_flock_on_this_file_counts() {
        let at = |inode| format!("fe:00:{inode}");
        assert_eq!(holder_in(LOCKS, &at(42)), Some(702));
        assert_eq!(holder_in(LOCKS, &at(41)), None);
        assert_eq!(holder_in(LOCKS, &at(43)), Some(704), "a shared lock counts too");
        assert_eq!(holder_in(LOCKS, &at(4)), None);
        assert_eq!(holder_in(LOCKS, &at(44)), None, "of another container");
    }

    #[test]
    fn the_device_of_a_mount_is_decimal() {
        let mounts = "25 1 254:0 / / rw - ext4 /dev/vda rw\n31 25 0:26 / /run rw - tmpfs run rw\n";
        assert_eq!(device_of(mounts, "31"), Some((0, 26)));
        assert_eq!(device_of(mounts, "2"), None);
    }

    fn holder_now(path: &Path) -> Option<u32> {
        LockTable::read().unwrap().holder(path).unwrap()
    }

    #[test]
    fn a_holder_is_found_in_a_long_list() {
        let dir = tempfile::tempdir().unwrap();
        let locked = |name: String| {
            let lock = File::create(dir.path().join(name)).unwrap();
            flock(&lock, FlockOperation::NonBlockingLockExclusive).unwrap();
            lock
        };
        let _locks: Vec<_> = (0..200).map(|number| locked(number.to_string())).collect();
        let table = LockTable::read().unwrap();
        for number in 0..200 {
            let path = dir.path().join(number.to_string());
            assert_eq!(table.holder(&path).unwrap(), Some(std::process::id()), "{number}");
        }
    }

    #[test]
    fn looking_at_a_lock_does_not_take_it() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("lock");
        assert_eq!(holder_now(&path), None);
        let lock = File::create(&path).unwrap();
        for _ in 0..3 {
            assert_eq!(holder_now(&path), None);
            flock(&lock, FlockOperation::NonBlockingLockExclusive).unwrap();
            assert_eq!(holder_now(&path), Some(std::process::id()));
            flock(&lock, FlockOperation::Unlock).unwrap();
        }
    }
}
