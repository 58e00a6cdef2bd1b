//! Removes old directories of ended attempts.

use std::collections::HashMap;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use super::AttemptDir;
use super::attempt_dir::KEPT;
use super::names::attempt_in;
use crate::domain::erased::Sort;
use crate::process::damage::intact;
use crate::process::disk::DirectoryLock;

/// How long a scan waits for another one, whose worker may be stalled.
const TURN_WAIT: Duration = Duration::from_secs(10);

/// How much is kept of ended attempts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Retention {
    /// How long a directory is kept.
    pub age: Duration,
    /// How much disk space the kept directories of all slots of a store may use. The oldest are removed first.
    pub bytes: u64,
}

impl Default for Retention {
    /// A week, and 1 GiB.
    fn default() -> Self {
        Retention { age: Duration::from_secs(7 * 24 * 3600), bytes: 1 << 30 }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Kept {
    path: PathBuf,
    ended: SystemTime,
    bytes: u64,
}

impl Retention {
    /// How many bytes of new logs may be written before [`apply`](Self::apply) is due again. `apply` leaves room for
    /// four times as many, since several workers may write.
    pub fn step(&self) -> u64 {
        self.bytes / 32
    }

    /// Removes directories that are too old or use too much space, and returns their number. A directory in which a
    /// guardian lives stays. Ages count up to `now`. This blocks.
    ///
    /// No lock of a slot is needed, since these attempts have ended.
    ///
    /// # Errors
    /// A slot cannot be read, and nothing was removed. Directories that cannot be removed are tried again the next
    /// time.
    pub fn apply(&self, slots: &[PathBuf], now: SystemTime) -> io::Result<usize> {
        self.apply_with_step(slots, now).map(|(removed, _)| removed)
    }

    /// As [`apply`](Self::apply). Also returns the next [`step`](Self::step), which is longer while there is more room.
    pub(crate) fn apply_with_step(
        &self,
        slots: &[PathBuf],
        now: SystemTime,
    ) -> io::Result<(usize, u64)> {
        // A directory that another scan is emptying looks new, and would push out one that should stay.
        let store = slots.first().and_then(|slot| slot.parent());
        let _turn = store.and_then(|store| DirectoryLock::take(store, TURN_WAIT));
        let mut all = Vec::new();
        for slot in slots {
            all.extend(list(&slot.join(KEPT))?);
        }
        let most = self.bytes - 4 * self.step();
        let used = all.iter().fold(0u64, |sum, kept| sum.saturating_add(kept.bytes)).min(most);
        let removed = self
            .surplus(all, most, now)
            .into_iter()
            .filter(|kept| AttemptDir::remove_at(&kept.path).is_ok());
        Ok((removed.count(), (self.bytes - used) / 4))
    }

    fn surplus(&self, mut all: Vec<Kept>, most: u64, now: SystemTime) -> Vec<Kept> {
        all.sort_with(|a, b| b.ended.cmp(&a.ended).then_with(|| a.path.cmp(&b.path)));
        let mut total = 0u64;
        all.retain(|kept| {
            total = total.saturating_add(kept.bytes);
            // After the clock was set back, an end can lie in the future. Its size still counts.
            let age = now.duration_since(kept.ended).unwrap_or_default();
            total > most || age > self.age
        });
        all
    }
}

impl AttemptDir {
    /// Lists the kept directories of these slots by the ids of their tasks. This reads no file, so damage hides none.
    ///
    /// # Errors
    /// A slot cannot be read.
    pub fn kept_by_task(slots: &[PathBuf]) -> io::Result<HashMap<String, Vec<PathBuf>>> {
        let mut all: HashMap<String, Vec<PathBuf>> = HashMap::new();
        for slot in slots {
            for entry in intact(slot.join(KEPT).read_dir())?.into_iter().flatten() {
                let entry = entry?;
                if let Some((task_id, _)) = entry.file_name().to_str().and_then(attempt_in) {
                    all.entry(task_id).or_default().push(entry.path());
                }
            }
        }
        Ok(all)
    }
}

fn list(kept: &Path) -> io::Result<Vec<Kept>> {
    let mut all = Vec::new();
    for entry in intact(kept.read_dir())?.into_iter().flatten() {
        let path = entry?.path();
        // Another worker may be removing it.
        if let Ok(ended) = path.metadata().and_then(|metadata| metadata.modified())
            && let Ok(bytes) = disk_bytes(&path)
        {
            all.push(Kept { path, ended, bytes });
        }
    }
    Ok(all)
}

/// Returns the disk space of a directory without subdirectories, in bytes.
pub(super) fn disk_bytes(path: &Path) -> io::Result<u64> {
    let mut blocks = path.metadata()?.blocks();
    for entry in path.read_dir()? {
        blocks += entry?.metadata()?.blocks();
    }
    Ok(blocks * 512)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(name: &str, seconds: u64, bytes: u64) -> Kept {
        let ended = SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
        Kept { path: name.into(), ended, bytes }
    }

    fn surplus(age: u64, bytes: u64, all: &[Kept]) -> Vec<String> {
        let retention = Retention { age: Duration::from_secs(age), bytes };
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1000);
        let surplus = retention.surplus(all.to_vec(), bytes, now);
        surplus.into_iter().map(|kept| kept.path.display().to_string()).collect()
    }

    #[test]
    fn concurrent_scans_remove_no_more_than_one_scan() {
        let store = tempfile::tempdir().unwrap();
        let slots = [store.path().join("0")];
        let (kept, now) = (slots[0].join(KEPT), SystemTime::UNIX_EPOCH + Duration::from_secs(1000));
        for number in 0..40 {
            let dir = kept.join(format!("a.{number}"));
            std::fs::create_dir_all(&dir).unwrap();
            for name in 0..20 {
                std::fs::write(dir.join(name.to_string()), "x").unwrap();
            }
            let ended = now - Duration::from_secs(100 + number);
            std::fs::File::open(dir).unwrap().set_modified(ended).unwrap();
        }
        // `apply` fills seven eighths.
        let bytes = 8 * disk_bytes(&kept.join("a.0")).unwrap();
        let retention = Retention { bytes, ..Retention::default() };
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    (0..10).map(|_| retention.apply(&slots, now).unwrap()).sum::<usize>()
                });
            }
        });
        assert_eq!(kept.read_dir().unwrap().count(), 7);
    }

    #[test]
    fn scans_are_rarer_while_there_is_more_room() {
        let store = tempfile::tempdir().unwrap();
        let (slots, now) = ([store.path().join("0")], SystemTime::UNIX_EPOCH);
        let dir = slots[0].join(KEPT).join("a.1");
        std::fs::create_dir_all(&dir).unwrap();
        std::fs::write(dir.join("out.log"), "x").unwrap();
        let used = disk_bytes(&dir).unwrap();
        let after = |bytes| {
            Retention { bytes, ..Retention::default() }.apply_with_step(&slots, now).unwrap()
        };
        assert_eq!(after(9 * used), (0, 2 * used));
        assert_eq!(after(used), (1, used / 32));
    }

    #[test]
    fn old_directories_are_removed_and_then_the_oldest_until_the_rest_fits() {
        let all = [kept("b", 900, 10), kept("a", 800, 10), kept("c", 950, 10), kept("d", 2000, 10)];
        assert_eq!(surplus(1000, 40, &all), [""; 0]);
        assert_eq!(surplus(100, 40, &all), ["a"]);
        assert_eq!(surplus(1000, 39, &all), ["a"]);
        assert_eq!(surplus(1000, 20, &all), ["b", "a"]);
        assert_eq!(surplus(0, 0, &all), ["d", "c", "b", "a"]);
        assert_eq!(surplus(0, 0, &[]), [""; 0]);
    }
}
