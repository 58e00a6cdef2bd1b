//! How a task tells its worker that it is waiting for other tasks.
//!
//! Each wait locks a file in the task's directory, with one id of a task or a batch on each line. The Python module writes
//! the same files.

use std::collections::{HashMap, HashSet};
use std::fs::{self, File};
use std::io::Write;
use std::path::PathBuf;

use super::task_dir::{TaskDir, VARIABLE, WAITS};
use crate::process::os::procfs::{Environment, processes};
use crate::process::tag::Tag;

/// A wait of the task that this process belongs to. It ends when this is dropped.
#[derive(Debug)]
pub(crate) struct WaitFile {
    path: PathBuf,
    _lock: File,
}

impl WaitFile {
    /// Returns nothing outside a task, or if the task cannot write to its directory.
    pub fn create<'a>(ids: impl IntoIterator<Item = &'a str>) -> Option<WaitFile> {
        let task_dir = std::env::var_os(VARIABLE).filter(|path| !path.is_empty())?;
        let directory = PathBuf::from(task_dir).join(WAITS);
        let _ = fs::create_dir(&directory);
        let path = directory.join(format!("{:x}", getrandom::u64().ok()?));
        let mut file = File::create_new(&path).ok()?;
        file.lock().ok()?;
        file.write_all(Vec::from_iter(ids).join("\n").as_bytes()).ok()?;
        Some(WaitFile { path, _lock: file })
    }

    /// The awaited ids of each of this user's waiting tasks. Their processes reveal the directories, which the store lacks. This blocks.
    pub fn on_this_machine() -> HashMap<String, Vec<String>> {
        let directory_of = |pid: i32| {
            Tag::of_process(pid)?;
            Environment::of(pid).ok()?.get(VARIABLE).map(PathBuf::from)
        };
        let directories: HashSet<_> =
            processes().into_iter().flatten().filter_map(directory_of).collect();
        let waits = |path: PathBuf| {
            Some((
                path.file_name()?.to_str()?.to_owned(),
                TaskDir::of_this_task(path).awaited_ids(),
            ))
        };
        directories.into_iter().filter_map(waits).filter(|(_, ids)| !ids.is_empty()).collect()
    }
}

impl Drop for WaitFile {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.path);
    }
}

impl TaskDir {
    /// The files of the task's current waits, with their sizes.
    pub(crate) fn wait_files(&self) -> Vec<(PathBuf, u64)> {
        let locked = |entry: fs::DirEntry| {
            let size = entry.metadata().ok().filter(fs::Metadata::is_file)?.len();
            File::open(entry.path()).ok()?.try_lock_shared().is_err().then(|| (entry.path(), size))
        };
        let entries = fs::read_dir(self.path().join(WAITS)).into_iter().flatten().flatten();
        entries.filter_map(locked).collect()
    }

    /// The ids of the tasks and batches that the task is waiting for.
    pub(crate) fn awaited_ids(&self) -> Vec<String> {
        let texts = self.wait_files().into_iter().flat_map(|(path, _)| fs::read_to_string(path));
        texts.flat_map(|text| Vec::from_iter(text.lines().map(str::to_owned))).collect()
    }
}
