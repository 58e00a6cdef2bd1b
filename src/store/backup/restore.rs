//! Replaces a store with a backup.
//!
//! The backup is copied, checked, migrated and paused beside the store, and one rename puts it in place. So after a crash the
//! store is the old one or the new one. Only the log of a damaged store outlasts the rename. The new file is then not in WAL mode,
//! so admission refuses the pair until the restore is repeated.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use diesel::connection::SimpleConnection;
use rustix::fs::fsync;

use super::draft::{self, Draft};
use super::{BackupError, failed, is_open, resolve_apart};
use crate::domain::pause::Pause;
use crate::process::disk::{self, found};
use crate::process::file_users::{FileUser, users_of};
use crate::process::sqlite_file::{Locked, SqliteFile};
use crate::store::connection::open::{IMMUTABLE, connect_sqlite, read_verdict};
use crate::store::engine::LONGEST_WAIT;
use crate::store::files::admission::is_index_of_another;
use crate::store::files::header::Header;
use crate::store::files::{
    JOURNAL, SHM, WAL, beside, directory_of, has_data, resolve, sync_directory_of, take_turn,
};
use crate::store::inspect::Verdict;
use crate::store::ops::{StorePause, store_id};
use crate::store::{Mode, Query, Store, StoreError, StoreUrl, process};

/// How long a short command may keep the store open before the restore is refused.
const PATIENCE: Duration = Duration::from_secs(1);

/// A checked and paused copy of a backup, ready to replace the store. Dropping it changes nothing.
#[derive(Debug)]
pub struct Restore {
    /// Without symbolic links.
    store: PathBuf,
    draft: Draft,
    tasks: u64,
    store_ids: Vec<String>,
}

/// The result of a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Restored {
    /// How many tasks the store now holds, in any status.
    pub tasks: u64,
    /// Where the replaced store is, if there was one. A damaged one may have a `-wal` beside it.
    pub saved: Option<PathBuf>,
}

impl Restore {
    /// Prepares to replace the store at `store`, which may be damaged or missing, with `file`.
    ///
    /// # Errors
    /// `file` is no sound backup, or `store` belongs to another program. Neither is changed.
    pub fn prepare(store: &Path, file: &Path, pause: Pause) -> Result<Restore, BackupError> {
        process::check()?;
        let backup = resolve_apart(file, store, "read")?;
        let mut source = File::open(&backup).map_err(failed("read", file))?;
        let made = disk::make_directory(directory_of(store)).and_then(|()| resolve(store));
        let store = made.map_err(failed("write", store))?;
        if fs::metadata(&store).is_ok_and(|kind| !kind.is_file()) {
            return Err(BackupError::Name { file: store, problem: "is not a regular file" });
        }
        let unusable = |why: &str| BackupError::Unusable { file: file.into(), why: why.into() };
        if backup.is_file() && is_open(&backup) {
            return Err(unusable("it is in use, so copy it with `leasehold backup` first"));
        }
        // A wrong file may be huge, or a pipe that never ends, so it is refused before it is copied.
        let mut start = Vec::new();
        source.by_ref().take(100).read_to_end(&mut start).map_err(failed("read", file))?;
        let header = Header::parse(std::array::from_fn(|at| start.get(at).copied().unwrap_or(0)));
        if start.is_empty() {
            return Err(unusable("it is empty"));
        } else if !header.is_database {
            return Err(unusable("it is not a SQLite database (unpack a compressed backup)"));
        } else if !header.page_size.is_power_of_two() {
            return Err(unusable("it is damaged or truncated (its page size is invalid)"));
        }
        // A plain copy of a store is complete only with its log.
        let suffix = if header.is_wal { WAL } else { JOURNAL };
        let log = beside(&backup, suffix);
        if backup.is_file()
            && !has_data(&log)
            && let Some(why) = check_schema(&backup).err().as_ref().and_then(why_unusable)
        {
            return Err(unusable(&why));
        }
        let mut draft = Draft::create(&store, &store)?;
        io::copy(&mut start.chain(source), &mut draft.file)
            .map_err(failed("copy the backup to", &store))?;
        let length = draft.sync()?.len();
        if !length.is_multiple_of(header.page_size) {
            return Err(unusable("it is truncated"));
        }
        if let Some(mut source) = found(File::open(&log)).map_err(failed("read", &log))? {
            let copy = disk::write(&beside(draft.path(), suffix), &[]);
            let copied = copy.and_then(|mut copy| io::copy(&mut source, &mut copy));
            copied.map_err(failed("copy the backup to", &store))?;
        }
        let (tasks, id) = make_ready(draft.path(), pause).map_err(|error| {
            why_unusable(&error).map_or_else(|| draft.blame(error), |why| unusable(&why))
        })?;
        let store_ids = [id].into_iter().chain(id_of_replaced(&store)?).collect();
        Ok(Restore { store, draft, tasks, store_ids })
    }

    /// The id of the backup, and that of the store if it can be read. No guardian of either should be running.
    pub fn store_ids(&self) -> &[String] {
        &self.store_ids
    }

    /// Replaces the store. The old one gets `.replaced-LABEL` appended to its name.
    ///
    /// # Errors
    /// [`BackupError::InUse`] while any program has the store open.
    pub fn finish(self, label: &str) -> Result<Restored, BackupError> {
        let Restore { store, draft, tasks, .. } = &self;
        let _turn = take_turn(store, LONGEST_WAIT);
        let _old = lock_merged(store)?;
        if let Ok(old) = fs::metadata(store) {
            // The store may belong to a service, or be shared with a group. Only root can give a file away.
            let _ = fchown(&draft.file, Some(old.uid()), Some(old.gid()));
            draft.file.set_permissions(old.permissions()).map_err(failed("write", store))?;
        }
        draft.sync()?;
        // Nobody may open the new file before the old log is gone.
        let new = SqliteFile::open(draft.path());
        let _ = new.as_ref().map(SqliteFile::lock_exclusive);
        let saved = save(store, label).map_err(failed("save a copy of", store))?;
        let remove = |suffix| found(fs::remove_file(beside(store, suffix))).map(drop);
        remove(JOURNAL).map_err(failed("replace", store))?;
        draft.publish(store, true)?;
        let removed = [WAL, SHM].into_iter().try_for_each(remove);
        removed.and_then(|()| sync_directory_of(store)).map_err(failed("replace", store))?;
        Ok(Restored { tasks: *tasks, saved })
    }
}

/// Explains why the backup is unusable. Returns `None` if the error is not about the backup.
fn why_unusable(error: &StoreError) -> Option<String> {
    Some(match error {
        StoreError::Missing { .. } => "it is not a leasehold store".into(),
        StoreError::Foreign { why, .. } => format!("it is not a leasehold store ({why})"),
        StoreError::Corrupt { detail, .. } | StoreError::NotADatabase { found: detail, .. } => {
            format!("it is damaged or truncated ({detail})")
        }
        StoreError::TooNew { why, .. } => {
            format!("it is newer than this program ({why}), so upgrade leasehold")
        }
        StoreError::UpgradeBlocked { why, .. } => why.clone(),
        _ => return None,
    })
}

/// Reads only a few pages, and creates no files beside the backup.
fn check_schema(backup: &Path) -> Result<(), StoreError> {
    const SHOWN: &str = "the backup";
    draft::check_schema(&mut connect_sqlite(backup, SHOWN, IMMUTABLE)?, SHOWN)
}

/// Checks, migrates and pauses the copy, and makes it one file. Returns the number of its tasks and its id.
fn make_ready(path: &Path, pause: Pause) -> Result<(u64, String), StoreError> {
    const SHOWN: &str = "the copy of the backup";
    let tasks = draft::check(&mut connect_sqlite(path, SHOWN, "rw")?, SHOWN)?;
    let mut store = Store::open(&StoreUrl::Sqlite(path.to_owned()), Mode::Write)?;
    store.write(&StorePause(pause))?;
    let id = store.read(&store_id())?;
    drop(store);
    // Closing merges the log too, but hides a failure.
    let merged = connect_sqlite(path, SHOWN, "rw")?.batch_execute("PRAGMA journal_mode = DELETE");
    merged.map_err(|error| StoreError::from_diesel(SHOWN, "merge the log", error))?;
    Ok((tasks, id))
}

/// Refuses the database of another program: the address is most likely wrong. Anything unreadable may be a damaged store.
fn id_of_replaced(store: &Path) -> Result<Option<String>, StoreError> {
    let shown = &StoreUrl::Sqlite(store.to_owned()).to_string();
    // A normal connection could write the log into a damaged file.
    let Ok(mut conn) = connect_sqlite(store, shown, IMMUTABLE) else { return Ok(None) };
    match read_verdict(&mut conn, shown) {
        Ok(Verdict::Foreign(why)) if !has_data(&beside(store, WAL)) => {
            Err(StoreError::Foreign { store: shown.into(), why })
        }
        _ => Ok(store_id().run(&mut conn).ok()),
    }
}

/// Locks out all other programs. The log of a sound store is merged first, so that the rename replaces all of it.
fn lock_merged(store: &Path) -> Result<Option<SqliteFile>, BackupError> {
    let file = lock(store)?;
    let is_wal = file.as_ref().and_then(Header::of).is_some_and(|header| header.is_wal);
    if !is_wal || !has_data(&beside(store, WAL)) {
        return Ok(file);
    }
    drop(file);
    let shown = &StoreUrl::Sqlite(store.to_owned()).to_string();
    let check = |mut conn| draft::check_pages(&mut conn, shown);
    if connect_sqlite(store, shown, "ro").and_then(check).is_ok() {
        // If this fails, the log is saved like that of a damaged store.
        let _ =
            connect_sqlite(store, shown, "rw")?.batch_execute("PRAGMA wal_checkpoint(TRUNCATE)");
    }
    lock(store)
}

/// Nothing if the store is missing.
fn lock(store: &Path) -> Result<Option<SqliteFile>, BackupError> {
    let began = Instant::now();
    loop {
        let file = SqliteFile::open(store);
        match file.as_ref().map(SqliteFile::lock_exclusive) {
            None if !store.exists() && !is_index_of_another(store) => return Ok(None),
            Some(Locked::Yes) if !is_index_of_another(store) => return Ok(file),
            None | Some(Locked::Unsupported) if store.exists() => {
                let store = StoreUrl::Sqlite(store.to_owned()).to_string();
                return Err(StoreError::ReadOnly { store }.into());
            }
            _ => drop(file),
        }
        if began.elapsed() > PATIENCE {
            return Err(BackupError::InUse { file: store.into(), users: users(store) });
        }
        thread::sleep(PATIENCE / 50);
    }
}

/// Such as `process 7 (sqlite3) is`.
fn users(store: &Path) -> String {
    let users = [store.to_owned(), beside(store, SHM)].into_iter().flat_map(|file| users_of(&file));
    let name = |user: FileUser| {
        // Further arguments may hold secrets.
        let program = Path::new(user.arguments.first()?).file_name()?;
        Some(format!("process {} ({})", user.pid?, program.display()))
    };
    let names: BTreeSet<String> = users.filter_map(name).collect();
    match Vec::from_iter(names).as_slice() {
        [] => "another program is".into(),
        [one] => format!("{one} is"),
        many => format!("{} are", many.join(", ")),
    }
}

/// Gives the files of the store a second name. This needs no disk space.
fn save(store: &Path, label: &str) -> io::Result<Option<PathBuf>> {
    let present = Vec::from_iter(
        ["", WAL, JOURNAL].into_iter().filter(|suffix| has_data(&beside(store, suffix))),
    );
    let is_free =
        |name: &PathBuf| ["", WAL, JOURNAL].iter().all(|suffix| !beside(name, suffix).exists());
    let mut names = (1..u32::MAX).map(|number| match number {
        1 => beside(store, &format!(".replaced-{label}")),
        _ => beside(store, &format!(".replaced-{label}-{number}")),
    });
    let saved = names.find(is_free).ok_or(ErrorKind::AlreadyExists)?;
    for suffix in &present {
        let (from, to) = (beside(store, suffix), beside(&saved, suffix));
        if fs::hard_link(&from, &to).is_err() {
            // The file system has no links.
            let mut source = File::open(&from)?;
            let mut copy = disk::write(&to, &[])?;
            let copied = io::copy(&mut source, &mut copy).and_then(|_| Ok(fsync(&copy)?));
            // Closing it would release the lock on the store.
            std::mem::forget(source);
            copied.inspect_err(|_| drop(fs::remove_file(&to)))?;
        }
    }
    sync_directory_of(store)?;
    Ok(present.first().map(|suffix| beside(&saved, suffix)))
}
