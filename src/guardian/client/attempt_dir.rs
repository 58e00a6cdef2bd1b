//! An attempt's directory: everything that a later worker needs to find the attempt.

use std::fs::{DirBuilder, File};
use std::io::{self, Write};
use std::os::fd::OwnedFd;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use rustix::fs::{AtFlags, Mode, OFlags, fsync, open, openat, unlinkat};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};

use super::exit_record::ExitRecord;
use super::names::{attempt_in, directory_name, from_hex};
use super::spec::DEFAULT_LOG_CAP;
use crate::guardian::protocol::files::{
    CGROUP, LOCK, Layout, LogStream, RECORD, RECORD_DRAFT, SOCKET, STOPPING, TOKEN, hex,
};
use crate::guardian::protocol::messages::Token;
use crate::process::os::created_at;
use crate::process::os::lock_table::LockTable;
use crate::process::{damage, disk, tag};

/// The directory, below a slot, of attempts whose end is stored.
pub(crate) const KEPT: &str = "kept";
pub(super) const RUNS: &str = "runs";
pub(super) const IDENTITY: &str = "run.json";
/// This file exists if the task runs inside its worker, without a guardian.
const IN_PROCESS: &str = "in-process";
/// How many earlier attempts are looked at.
const MOST_EARLIER: usize = 100;
/// The extension of a directory that is still being made.
const UNFINISHED: &str = "new";

/// The directory of one attempt, `<slot>/runs/<task id>.<attempt>/`, mode 0700.
///
/// The directory is complete before the guardian is started. So its existence proves that this slot's worker claimed
/// the task. After a loss of power, its contents may be gone: see [`AttemptDirs::unreadable`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AttemptDir {
    path: PathBuf,
    identity: Identity,
    /// Whether release c796925 created the directory.
    is_format_1: bool,
    /// Whether [`IDENTITY`] is damaged, so that the identity comes from the other files.
    is_recovered: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Identity {
    #[serde(alias = "run_id")]
    task_id: String,
    #[serde(alias = "epoch")]
    attempt: i64,
    /// A random value in the environment of the attempt's processes. It identifies them, and grants no access.
    mark: String,
    log_cap: u64,
    /// Present if the guardian creates its files only when they are needed. The file of the token is one of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    token: Option<String>,
}

impl Identity {
    /// Whether this is an earlier user of a [spare](super::Spares) directory. After a loss of power, its file may have the old contents.
    fn is_stale_in(&self, path: &Path) -> bool {
        let named = path.file_name().and_then(|name| attempt_in(name.to_str()?));
        self.token.is_some()
            && named.is_some_and(|(id, attempt)| (&id, attempt) != (&self.task_id, self.attempt))
    }
}

/// The result of [`AttemptDir::list`].
#[derive(Clone, Debug, Default)]
pub struct AttemptDirs {
    /// The attempts.
    pub runs: Vec<AttemptDir>,
    /// Directories that do not say which attempt they belong to.
    ///
    /// Either they were never finished, and nothing was started there. Or they lost their contents, most likely in a
    /// loss of power.
    pub unreadable: Vec<PathBuf>,
}

/// Proof that no guardian of the attempt lives, and that none can ever start the task.
#[derive(Debug)]
pub struct GuardLock {
    _lock: Option<OwnedFd>,
}

impl AttemptDir {
    /// Makes the directory of an attempt. This blocks on the file system, so call it on a thread for blocking work.
    ///
    /// At most `log_cap` bytes of each output are kept: the first and the last ones.
    ///
    /// An old directory of the same attempt is replaced.
    ///
    /// # Errors
    /// `WouldBlock` if a guardian lives in the old directory. A directory that could not be finished is removed.
    pub fn create(slot: &Path, task_id: &str, attempt: i64, log_cap: u64) -> io::Result<Self> {
        Self::create_with(slot, task_id, attempt, log_cap, false, None)
    }

    /// As [`create`](Self::create). With `is_deferred`, the guardian will create files only when they are needed. Only such
    /// an attempt may get a [`spare`](super::Spares) directory.
    pub(crate) fn create_with(
        slot: &Path,
        task_id: &str,
        attempt: i64,
        log_cap: u64,
        is_deferred: bool,
        spare: Option<PathBuf>,
    ) -> io::Result<Self> {
        let (runs, name) = (slot.join(RUNS), directory_name(task_id, attempt));
        let (path, unfinished) = (runs.join(&name), runs.join(format!("{name}.{UNFINISHED}")));
        let (token, mark) = (hex(&random::<{ size_of::<Token>() }>()?), hex(&random::<16>()?));
        let (token, token_file) =
            if is_deferred { (Some(token), None) } else { (None, Some(token)) };
        let identity = Identity { task_id: task_id.to_owned(), attempt, mark, log_cap, token };
        let text = serde_json::to_vec(&identity)?;
        let dir = |path| Self { path, identity, is_format_1: false, is_recovered: false };
        if let Some(spare) = spare {
            match overwrite(&spare.join(IDENTITY), &text)
                .and_then(|()| std::fs::rename(&spare, &path))
            {
                Ok(()) => return Ok(dir(path)),
                Err(_) => drop(std::fs::remove_dir_all(&spare)),
            }
        }

        // Nothing is synced, since the directory is only needed until the next reboot. After a loss of power, the task is
        // requeued whether or not the directory can be read.
        let rename = || std::fs::rename(&unfinished, &path);
        let made = make_files(&unfinished, token_file, &text);
        let made = made.and_then(|()| match rename() {
            // After the store was restored from a backup, the same attempt begins again.
            Err(_) if path.exists() => Self::remove_at(&path).and_then(|()| rename()),
            renamed => renamed,
        });
        if made.is_err() {
            let _ = std::fs::remove_dir_all(&unfinished);
        }
        made.map(|()| dir(path))
    }

    /// Finds the directory of an attempt.
    ///
    /// # Errors
    /// The directory cannot be read, or belongs to another attempt.
    pub fn find(slot: &Path, task_id: &str, attempt: i64) -> io::Result<Option<Self>> {
        Self::find_below(&slot.join(RUNS), task_id, attempt)
    }

    /// Finds the directory of an ended attempt that was [kept](Self::keep).
    ///
    /// # Errors
    /// As for [`find`](Self::find).
    pub fn find_kept(slot: &Path, task_id: &str, attempt: i64) -> io::Result<Option<Self>> {
        Self::find_below(&slot.join(KEPT), task_id, attempt)
    }

    fn find_below(parent: &Path, task_id: &str, attempt: i64) -> io::Result<Option<Self>> {
        let path = parent.join(directory_name(task_id, attempt));
        let found = match Self::open(&path) {
            // The directory exists, so its task may be running.
            Err(error) if error.kind() == io::ErrorKind::InvalidData => return Err(error),
            opened => damage::intact(opened)?,
        };
        let Some(found) = found else { return Ok(None) };
        if (found.task_id(), found.attempt()) != (task_id, attempt) {
            return Err(io::Error::other("the directory belongs to another attempt"));
        }
        Ok(Some(found))
    }

    /// Opens an existing directory.
    ///
    /// # Errors
    /// The directory does not say which attempt it belongs to.
    pub fn open(path: &Path) -> io::Result<Self> {
        let file = path.join(IDENTITY);
        let mut was_read = false;
        let read = std::fs::read(&file).and_then(|bytes| {
            was_read = true;
            let identity = serde_json::from_slice::<Identity>(&bytes).ok();
            let identity =
                identity.filter(|identity| !identity.is_stale_in(path)).ok_or_else(|| {
                    io::Error::new(
                        io::ErrorKind::InvalidData,
                        format!("{} is damaged", file.display()),
                    )
                })?;
            let is_format_1 = bytes.starts_with(br#"{"run_id""#);
            Ok(Self { path: path.to_owned(), identity, is_format_1, is_recovered: false })
        });
        // The file may have passed to another attempt while it was read.
        let read =
            read.map_err(|error| file.metadata().err().filter(|_| was_read).unwrap_or(error));
        read.or_else(|error| match damage::is_damage(&error) {
            true => Self::recover(path).ok_or(error),
            false => Err(error),
        })
    }

    /// Opens the directory of a started task without [`IDENTITY`]. Without a cgroup the mark is lost, by which the
    /// processes of a killed guardian are found.
    fn recover(path: &Path) -> Option<Self> {
        let (task_id, attempt) = attempt_in(path.file_name()?.to_str()?)?;
        let cgroup = std::fs::read_link(path.join(CGROUP)).unwrap_or_default();
        let mark = cgroup.extension().and_then(|mark| mark.to_str()).unwrap_or("lost").to_owned();
        let identity = Identity { task_id, attempt, mark, log_cap: DEFAULT_LOG_CAP, token: None };
        let mut dir =
            Self { path: path.to_owned(), identity, is_format_1: false, is_recovered: true };
        let head = match dir.exit_record() {
            Ok(Some(record)) => Some(record.stdout.head.max(record.stderr.head)),
            _ if !dir.has_begun().ok()? => return None,
            // The head is full once a segment exists.
            _ => [LogStream::Stdout, LogStream::Stderr].into_iter().find_map(|stream| {
                let logs = dir.logs(Some(stream)).ok().filter(|logs| logs.len() > 1)?;
                logs.iter().find(|(.., path)| path.ends_with(stream.file())).map(|log| log.1)
            }),
        };
        dir.identity.log_cap = head.map_or(DEFAULT_LOG_CAP, Layout::cap_with_head);
        Some(dir)
    }

    pub(super) fn is_recovered(&self) -> bool {
        self.is_recovered
    }

    /// Whether the guardian creates files only when they are needed.
    pub(crate) fn is_deferred(&self) -> bool {
        self.identity.token.is_some()
    }

    /// Whether the guardian has not created its deferred files. Damage to one of them does not look like this.
    pub(super) fn is_unsettled(&self) -> bool {
        self.is_deferred() && [TOKEN, SOCKET].iter().all(|name| !self.path.join(name).exists())
    }

    /// Whether the end of the attempt is stored.
    pub(super) fn is_kept(&self) -> bool {
        self.path.parent().is_some_and(|parent| parent.ends_with(KEPT))
    }

    /// Whether release c796925 started this attempt.
    pub(crate) fn is_format_1(&self) -> bool {
        self.is_format_1
    }

    /// Lists all attempts of a slot, in no order.
    ///
    /// # Errors
    /// The slot cannot be read.
    pub fn list(slot: &Path) -> io::Result<AttemptDirs> {
        let mut found = AttemptDirs::default();
        for entry in damage::intact(std::fs::read_dir(slot.join(RUNS)))?.into_iter().flatten() {
            let path = entry?.path();
            match Self::open(&path) {
                Ok(run) if path.extension() != Some(UNFINISHED.as_ref()) => found.runs.push(run),
                _ => found.unreadable.push(path),
            }
        }
        Ok(found)
    }

    /// Lists the attempts of a task before this number that have begun on this machine, latest first.
    pub(crate) fn before(
        slot: &Path,
        task_id: &str,
        attempt: i64,
    ) -> impl Iterator<Item = AttemptDir> {
        let slots = slot.parent().and_then(|store| std::fs::read_dir(store).ok());
        let slots: Vec<PathBuf> =
            slots.into_iter().flatten().flatten().map(|slot| slot.path()).collect();
        let task_id = task_id.to_owned();
        let find = move |attempt: i64| {
            let find = |slot: &PathBuf| {
                let kept = Self::find_kept(slot, &task_id, attempt).ok().flatten();
                kept.or_else(|| Self::find(slot, &task_id, attempt).ok().flatten())
            };
            slots.iter().find_map(find).filter(|dir| dir.has_begun().unwrap_or(false))
        };
        (1..attempt).rev().take(MOST_EARLIER).filter_map(find)
    }

    /// The path of the directory.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The id of the task.
    pub fn task_id(&self) -> &str {
        &self.identity.task_id
    }

    /// The number of the attempt.
    pub fn attempt(&self) -> i64 {
        self.identity.attempt
    }

    /// How many bytes are kept of each output.
    pub fn log_cap(&self) -> u64 {
        self.identity.log_cap
    }

    /// Reads the exit record, if the guardian has written one.
    ///
    /// # Errors
    /// The record cannot be read.
    pub fn exit_record(&self) -> io::Result<Option<ExitRecord>> {
        let bytes = disk::found(std::fs::read(self.path.join(RECORD)))?;
        bytes.map(|bytes| ExitRecord::parse(&bytes)).transpose()
    }

    /// Takes the guardian's lock for good. Returns `None` if a guardian holds the lock, which means that it lives.
    ///
    /// Afterwards no guardian can start the task here, even after the returned lock is dropped. That includes a
    /// guardian that was started earlier and is slow.
    ///
    /// # Errors
    /// The lock cannot be opened or removed.
    pub fn try_lock_guard(&self) -> io::Result<Option<GuardLock>> {
        try_lock_guard(&self.path)
    }

    /// When the directory was made, by the wall clock.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn made_at(&self) -> io::Result<SystemTime> {
        if self.is_recovered {
            return created_at(&self.path).map_or_else(|| self.path.metadata()?.modified(), Ok);
        }
        std::fs::metadata(self.path.join(IDENTITY))?.modified()
    }

    /// Whether the task may have been started.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn has_begun(&self) -> io::Result<bool> {
        // The draft is made before the process of the task, and becomes the record. Any of these may be lost.
        for name in [LogStream::Stdout.file(), LogStream::Stderr.file(), RECORD_DRAFT, RECORD] {
            if self.path.join(name).try_exists()? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the guardian had begun to stop the task for a shutdown.
    pub(crate) fn was_stopping(&self) -> bool {
        self.path.join(STOPPING).exists()
    }

    /// Marks the attempt as one that runs inside this worker, without a guardian.
    ///
    /// # Errors
    /// The mark cannot be written.
    pub(crate) fn mark_in_process(&self) -> io::Result<()> {
        File::create_new(self.path.join(IN_PROCESS)).map(drop)
    }

    /// Whether the task runs, or ran, inside its worker. Such a task has no guardian.
    pub fn is_in_process(&self) -> bool {
        self.path.join(IN_PROCESS).exists()
    }

    /// The process id of the living guardian, for people to read. This does not take the lock.
    ///
    /// # Errors
    /// The holder of the lock cannot be found out.
    pub fn guardian_pid(&self, locks: &LockTable) -> io::Result<Option<u32>> {
        locks.holder(&self.path.join(LOCK))
    }

    /// Syncs the exit record to disk, if there is one. The guardian does so itself if no worker was connected at the
    /// end.
    ///
    /// # Errors
    /// The record cannot be synced.
    pub fn sync_record(slot: &Path, task_id: &str, attempt: i64) -> io::Result<()> {
        let path = slot.join(RUNS).join(directory_name(task_id, attempt));
        let Some(record) = disk::found(File::open(path.join(RECORD)))? else { return Ok(()) };
        fsync(&record)?;
        // Nobody else has synced the directories above the record.
        for directory in [path.as_path(), &slot.join(RUNS), slot] {
            fsync(File::open(directory)?)?;
        }
        Ok(())
    }

    /// Removes the directory and its contents. This blocks, for milliseconds if files are large.
    ///
    /// # Errors
    /// `WouldBlock` if a guardian lives in the directory. Then nothing is removed.
    pub fn remove(self) -> io::Result<()> {
        Self::remove_at(&self.path)
    }

    /// Removes a directory that may be [unreadable](AttemptDirs::unreadable).
    ///
    /// # Errors
    /// As for [`remove`](Self::remove).
    pub fn remove_at(path: &Path) -> io::Result<()> {
        if path.is_file() {
            return std::fs::remove_file(path);
        }
        let Some(_lock) = try_lock_guard(path)? else {
            return Err(io::ErrorKind::WouldBlock.into());
        };
        std::fs::remove_dir_all(path)
    }

    /// Whether `path` has the name of this attempt's directory.
    pub fn is_place_of(path: &Path, task_id: &str, attempt: i64) -> bool {
        path.file_name().is_some_and(|name| name == directory_name(task_id, attempt).as_str())
    }

    /// The environment variables that identify the processes of the attempt.
    pub(crate) fn process_marks(&self) -> [(&'static str, String); 3] {
        let [task_id, attempt, mark] = tag::VARIABLES;
        [
            (task_id, self.task_id().to_owned()),
            (attempt, self.attempt().to_string()),
            (mark, self.identity.mark.clone()),
        ]
    }

    /// The name of the cgroup for the attempt. It is unique on this machine.
    pub(crate) fn cgroup_name(&self) -> String {
        format!("leasehold.{}", self.identity.mark)
    }

    pub(crate) fn token(&self) -> io::Result<Token> {
        let own = self.identity.token.as_deref().and_then(from_hex);
        own.map_or_else(|| self.token_in_file(), Ok)
    }

    pub(super) fn token_in_file(&self) -> io::Result<Token> {
        let text = std::fs::read_to_string(self.path.join(TOKEN))?;
        from_hex(&text).ok_or_else(|| io::Error::other("the token of the attempt is damaged"))
    }
}

fn make_files(path: &Path, token: Option<String>, identity: &[u8]) -> io::Result<()> {
    let make = || DirBuilder::new().mode(0o700).create(path);
    make().or_else(|_| {
        path.parent().map(|runs| damage::make_directory(runs, 0)).transpose()?;
        // A worker may have died while it made this directory.
        disk::found(std::fs::remove_dir_all(path))?;
        make()
    })?;
    disk::write(&path.join(LOCK), b"")?;
    token.map(|token| disk::write(&path.join(TOKEN), token.as_bytes())).transpose()?;
    disk::write(&path.join(IDENTITY), identity).map(drop)
}

/// Replaces the JSON in a file. After a truncation, ext4 would write the file to the disk at once.
fn overwrite(path: &Path, text: &[u8]) -> io::Result<()> {
    let mut file = File::options().write(true).open(path)?;
    let mut padded = text.to_vec();
    padded.resize(text.len().max(file.metadata()?.len() as usize), b' ');
    file.write_all(&padded)
}

fn try_lock_guard(path: &Path) -> io::Result<Option<GuardLock>> {
    let directory = descriptor(path)?;
    let flags = OFlags::RDWR | OFlags::CLOEXEC | OFlags::NOFOLLOW;
    let lock = match openat(&directory, LOCK, flags, Mode::empty()) {
        // No guardian can lock a directory in the place of the file.
        Err(Errno::NOENT | Errno::ISDIR) => return Ok(Some(GuardLock { _lock: None })),
        lock => lock?,
    };
    if !disk::lock(&lock)? {
        return Ok(None);
    }
    // A guardian that takes the lock later sees that the file is gone, and starts nothing.
    match unlinkat(&directory, LOCK, AtFlags::empty()) {
        Ok(()) | Err(Errno::NOENT) => {}
        Err(errno) => return Err(errno.into()),
    }
    Ok(Some(GuardLock { _lock: Some(lock) }))
}

pub(crate) fn descriptor(path: &Path) -> io::Result<OwnedFd> {
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
    Ok(open(path, flags, Mode::empty())?)
}

fn random<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(io::Error::other)?;
    Ok(bytes)
}
