//! The sessions that were signed out before they expired.
//!
//! Each is an empty file `signed-out/TOKEN/EXPIRY.SESSION` in the state directory, so all servers that share the tokens see it at
//! once.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};

use leasehold::internal::process::damage::aside;
use rustix::fs::fsync;
use tracing::warn;

use super::COOKIE_AGE;

/// The most records of one token. Beyond it the oldest are replaced by a cutoff, which ends the token's other sessions of that age
/// too. No ended session becomes valid again, and no other token is affected.
const MAX_RECORDS: usize = 1000;
/// The file with the latest expiry of a record that was dropped early.
const CUTOFF: &str = "cutoff";

/// Identifies a session without revealing its cookie or its token.
pub(super) struct Record {
    pub token: String,
    pub session: String,
    /// In seconds since 1970.
    pub expiry: i64,
}

impl Record {
    fn file_name(&self) -> String {
        format!("{}.{}", self.expiry, self.session)
    }
}

#[derive(Debug)]
pub(super) struct Ended {
    directory: PathBuf,
}

impl Ended {
    pub(super) fn new(state_dir: &Path) -> Ended {
        Ended { directory: state_dir.join("signed-out") }
    }

    /// If the records cannot be read, any session may have ended.
    pub(super) fn contains(&self, record: &Record) -> bool {
        let directory = self.directory.join(&record.token);
        let read = || -> io::Result<bool> {
            // In this order, since a record is removed only after the cutoff covers it.
            Ok(found(fs::metadata(directory.join(record.file_name())))?.is_some()
                || cutoff(&directory)?.is_some_and(|cutoff| record.expiry <= cutoff))
        };
        read().unwrap_or_else(|error| {
            warn!(path = %directory.display(), %error, "cannot read the sign-outs; rejecting the session");
            true
        })
    }

    /// Stores a record durably, and removes those that are no longer needed.
    pub(super) fn insert(&self, record: &Record, now: i64) -> io::Result<()> {
        let all = create_directory(&self.directory)?;
        all.lock()?;
        let directory = self.directory.join(&record.token);
        let own = create_directory(&directory)?;
        File::create(directory.join(record.file_name()))?;
        fsync(&own)?;
        for entry in fs::read_dir(&self.directory)?.flatten() {
            let path = entry.path();
            if let Err(error) = found(prune(&path, now)) {
                warn!(path = %path.display(), %error, "cannot remove old sign-outs");
            }
        }
        Ok(())
    }
}

fn found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(None)
        }
        result => result.map(Some),
    }
}

fn create_directory(path: &Path) -> io::Result<File> {
    if path.is_file() {
        fs::rename(path, aside(path))?;
    }
    if !path.is_dir() {
        DirBuilder::new().recursive(true).mode(0o700).create(path)?;
        fsync(File::open(path.join(".."))?)?;
    }
    File::open(path)
}

fn cutoff(directory: &Path) -> io::Result<Option<i64>> {
    let path = directory.join(CUTOFF);
    let Some(metadata) = found(fs::metadata(&path))? else { return Ok(None) };
    let stored = fs::read_to_string(&path).ok().and_then(|text| text.parse().ok());
    // A damaged file covers every session that existed when it was written.
    Ok(Some(stored.unwrap_or(metadata.mtime() + COOKIE_AGE + 1)))
}

/// Removes a token's expired and surplus records, and its directory with the last of them.
fn prune(directory: &Path, now: i64) -> io::Result<()> {
    let dated = |entry: fs::DirEntry| {
        let expiry: i64 = entry.file_name().to_str()?.split_once('.')?.0.parse().ok()?;
        Some((expiry, entry.path()))
    };
    let mut records: Vec<_> = fs::read_dir(directory)?.flatten().filter_map(dated).collect();
    records.sort();
    let expired = records.partition_point(|(expiry, _)| *expiry < now);
    let (dropped, kept) = records.split_at(expired.max(records.len().saturating_sub(MAX_RECORDS)));
    let old = cutoff(directory)?;
    let new = dropped.last().map(|(expiry, _)| *expiry).filter(|expiry| *expiry >= now);
    if let Some(new) = new.filter(|_| new > old) {
        let draft = directory.join(CUTOFF).with_extension("new");
        fs::write(&draft, new.to_string())?;
        fsync(File::open(&draft)?)?;
        fs::rename(draft, directory.join(CUTOFF))?;
        fsync(File::open(directory)?)?;
    }
    dropped.iter().try_for_each(|(_, path)| fs::remove_file(path))?;
    if kept.is_empty() && old.is_none_or(|cutoff| cutoff < now) {
        fs::remove_dir_all(directory)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(token: &str, session: &str, expiry: i64) -> Record {
        Record { token: token.into(), session: session.into(), expiry }
    }

    #[test]
    fn records_are_bounded_and_no_session_returns() {
        let dir = tempfile::tempdir().unwrap();
        let ended = Ended::new(dir.path());
        let count = |token: &str| fs::read_dir(ended.directory.join(token)).unwrap().count();
        ended.insert(&record("busy", "a", 100), 0).unwrap();
        for expiry in 200..1200 {
            let name = record("busy", "a", expiry).file_name();
            File::create(ended.directory.join("busy").join(name)).unwrap();
        }
        ended.insert(&record("busy", "a", 1200), 0).unwrap();
        assert_eq!(count("busy"), MAX_RECORDS + 1);
        assert!([100, 200, 201, 1200].iter().all(|at| ended.contains(&record("busy", "a", *at))));
        assert!(!ended.contains(&record("busy", "b", 201)));
        assert!(!ended.contains(&record("other", "a", 100)));

        fs::write(ended.directory.join("busy").join(CUTOFF), "\0").unwrap();
        assert!(ended.contains(&record("busy", "a", 100)));
        ended.insert(&record("other", "a", i64::MAX), i64::MAX).unwrap();
        assert_eq!((count(""), count("other")), (1, 1));
    }

    #[test]
    fn a_file_in_place_of_the_directory_is_moved_aside() {
        let dir = tempfile::tempdir().unwrap();
        let (ended, record) = (Ended::new(dir.path()), record("token", "a", 100));
        fs::write(&ended.directory, "garbage").unwrap();
        assert!(!ended.contains(&record));
        ended.insert(&record, 0).unwrap();
        assert!(ended.contains(&record));
    }
}
