//! A small file in the lock directory, in which the workers of one user share some state.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::thread;
use std::time::{Duration, Instant};

use rustix::fs::{FlockOperation, Mode, OFlags, flock};
use rustix::process::geteuid;

use super::LockDir;
use crate::process::disk::lock;

/// Others hold the lock for microseconds, unless they are frozen.
const PATIENCE: Duration = Duration::from_millis(50);
const MAX_BYTES: u64 = 1 << 20;

/// The open file. It is locked until this is dropped.
#[derive(Debug)]
pub(crate) struct OwnFile(File);

impl LockDir {
    /// Opens and locks the file `NAME-UID.json`, which only this user can read. A missing one is created if wanted.
    pub(crate) fn own_file(&self, name: &str, create: bool) -> io::Result<OwnFile> {
        let (user, began) = (geteuid().as_raw(), Instant::now());
        let path = self.path.join(format!("{name}-{user}.json"));
        if !create {
            path.symlink_metadata()?;
        }
        let file = File::from(self.open_file(&path, OFlags::RDWR, Mode::RUSR | Mode::WUSR)?);
        // All users may create files in the directory.
        if file.metadata().map(|it| (it.uid(), it.nlink()))? != (user, 1) {
            return Err(io::Error::other("another user has created it"));
        }
        while !lock(&file)? {
            if began.elapsed() > PATIENCE {
                return Err(io::ErrorKind::TimedOut.into());
            }
            thread::sleep(Duration::from_millis(1));
        }
        Ok(OwnFile(file))
    }
}

impl OwnFile {
    pub fn read(&self) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        (&self.0).take(MAX_BYTES).read_to_end(&mut bytes).map(|_| bytes)
    }

    /// Replaces the contents. After a crash they may be damaged.
    pub fn write(&self, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all_at(bytes, 0)?;
        self.0.set_len(bytes.len() as u64)
    }
}

impl Drop for OwnFile {
    fn drop(&mut self) {
        // A process that was forked meanwhile has a copy of the descriptor.
        let _ = flock(&self.0, FlockOperation::Unlock);
    }
}
