//! Small file systems that a test may fill. `tests/support/runner` mounts them, so the test itself needs no root.

use std::fs::{File, read_dir, remove_file};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use crate::skips::skip;

pub struct SmallDisk(PathBuf);

impl SmallDisk {
    /// An unused disk of this size. `None`, with a message, if no disks are mounted.
    pub fn new(megabytes: u32) -> Option<SmallDisk> {
        static USED: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());
        let Some(disks) = std::env::var_os("TEST_SMALL_DISKS") else {
            skip("full disks: only root can mount them");
            return None;
        };
        let disks = read_dir(Path::new(&disks).join(megabytes.to_string())).unwrap();
        let mut used = USED.lock().unwrap();
        let free = disks.map(|disk| disk.unwrap().path()).find(|disk| !used.contains(disk));
        used.extend(free.clone());
        Some(SmallDisk(free.expect("all disks are used: mount more in tests/support/runner")))
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Fills the disk completely.
    pub fn fill(&self) {
        let mut file = File::create(self.path().join("filler")).unwrap();
        while file.write_all(&[0; 4096]).is_ok() {}
    }

    /// Removes what [`fill`](SmallDisk::fill) has written.
    pub fn clear(&self) {
        remove_file(self.path().join("filler")).unwrap();
    }
}
