//! The patches of uncommitted code, in `code/` of the state directory.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use crate::domain::batch::APPEND_MEMORY;
use crate::domain::erased::Sort;
use crate::domain::results::Code;
use crate::process::disk;

pub(super) const MAX_PATCH_BYTES: usize = 1 << 20;
const MAX_TOTAL_BYTES: u64 = 256 << 20;
const BLOCK_BYTES: u64 = 4096;

#[derive(Debug, Clone)]
pub(crate) struct Patches {
    directory: PathBuf,
    max_total_bytes: u64,
}

impl Patches {
    pub fn in_state_dir(state_dir: &Path) -> Patches {
        Patches { directory: state_dir.join("code"), max_total_bytes: MAX_TOTAL_BYTES }
    }

    /// Returns nothing if this machine does not have the patch.
    pub fn read(&self, code: &Code) -> io::Result<Option<Vec<u8>>> {
        disk::found(fs::read(self.path_of(code)))
    }

    pub(super) fn write(&self, code: &Code, patch: &[u8], now: SystemTime) -> io::Result<()> {
        disk::make_directory(&self.directory)?;
        self.make_room(patch.len() as u64, now)?;
        // Two workers may write the same patch, and a crash must not leave half of one.
        let draft =
            self.directory.join(format!("{:x}.draft", getrandom::u64().map_err(io::Error::other)?));
        rustix::fs::fsync(disk::write(&draft, patch)?)?;
        fs::rename(draft, self.path_of(code))
    }

    /// The id comes from the store, which others may write to.
    fn path_of(&self, code: &Code) -> PathBuf {
        let name = code.id().replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        self.directory.join(name + ".patch")
    }

    /// Deletes patches older than a year. If the rest is too big, the largest go first, since they are usually notebooks or logs.
    fn make_room(&self, bytes: u64, now: SystemTime) -> io::Result<()> {
        let oldest = now - Duration::from_secs_f64(APPEND_MEMORY);
        let mut files = Vec::new();
        for path in disk::children(&self.directory) {
            let Some(file) = disk::found(path.metadata())? else { continue };
            if file.modified()? < oldest {
                disk::found(fs::remove_file(path))?;
            } else {
                files.push((file.len().next_multiple_of(BLOCK_BYTES), path));
            }
        }
        files.sort_on(|(size, _)| *size);
        let mut total = bytes;
        for (size, path) in files {
            total += size;
            if total > self.max_total_bytes {
                disk::found(fs::remove_file(path))?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_and_large_patches_make_room_for_a_new_one() {
        let dir = tempfile::tempdir().unwrap();
        let patches =
            Patches { max_total_bytes: 4 * BLOCK_BYTES, ..Patches::in_state_dir(dir.path()) };
        let now = dir.path().metadata().unwrap().modified().unwrap();
        let code = |commit: &str| Code { commit: commit.into(), ..Code::default() };
        for (commit, bytes) in [("../small", 10), ("large", 10_000), ("new", 10)] {
            patches.write(&code(commit), &vec![0; bytes], now).unwrap();
        }
        let kept =
            ["../small", "large", "new"].map(|it| patches.read(&code(it)).unwrap().is_some());
        assert_eq!(kept, [true, false, true]);
        assert_eq!(disk::children(dir.path()), [dir.path().join("code")]);

        patches
            .write(&code("later"), b"", now + Duration::from_secs_f64(APPEND_MEMORY * 1.01))
            .unwrap();
        assert_eq!(disk::children(&patches.directory).len(), 1);
    }
}
