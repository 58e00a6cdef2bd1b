//! Copies the files that tasks have written from the box into the laptop's clone, for `leasehold fetch`.
//!
//! The box lists its files. The laptop decides what becomes of each, and the box sends those that it wants.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::net::UnixStream;
use std::path::{Component, Path, PathBuf};

use leasehold::internal::Git;
use serde::{Deserialize, Serialize};

use super::clones::{Repository, save};
use super::mirror::files::{self, fingerprint};
use crate::cli::link::{Channel, Talk};

/// In the git directory: the fingerprints of the files that were fetched, by their absolute paths.
const RECORD: &str = "leasehold-fetched";

/// A file of the box.
pub(crate) struct Output {
    pub source: PathBuf,
    /// Its place in the clone.
    pub path: String,
    /// The id of the committed version that a task has changed.
    pub base: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Listed {
    path: String,
    fingerprint: Option<String>,
    base: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Listing {
    files: Vec<Listed>,
    is_dry_run: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Fate {
    Copied,
    /// The laptop has the same file.
    Identical,
    /// The laptop has another file of this name, which stays.
    Different,
    /// Its path leads into git's files, or through something other than a directory.
    Unsafe,
}

/// `own` is the laptop's file, and `fetched` that file as an earlier fetch has left it.
fn fate(
    offered: Option<&String>,
    own: Option<&String>,
    fetched: Option<&String>,
    may_replace: bool,
) -> Fate {
    match own {
        None => Fate::Copied,
        own if own == offered => Fate::Identical,
        own if own == fetched || may_replace => Fate::Copied,
        Some(_) => Fate::Different,
    }
}

/// The box's side. Returns what became of each file.
pub(crate) fn send(
    outputs: &[Output],
    is_dry_run: bool,
    laptop: &mut UnixStream,
) -> io::Result<Vec<Fate>> {
    let listed = |Output { source, path, base }: &Output| Listed {
        path: path.clone(),
        fingerprint: fingerprint(source),
        base: base.clone(),
    };
    let files = outputs.iter().map(listed).collect();
    let fates: Vec<Fate> = laptop.ask(&Listing { files, is_dry_run })?;
    let wanted =
        outputs.iter().zip(&fates).filter(|(_, fate)| **fate == Fate::Copied && !is_dry_run);
    for (output, _) in wanted {
        if let Err(error) = files::send(&output.source, laptop) {
            // The laptop stops reading after a failure, and says why.
            let is_laptops =
                matches!(error.kind(), ErrorKind::BrokenPipe | ErrorKind::ConnectionReset);
            let cause = if is_laptops { laptop.result::<()>().err() } else { None };
            return Err(cause.unwrap_or_else(|| {
                io::Error::other(format!("cannot send {}: {error}", output.source.display()))
            }));
        }
    }
    laptop.result().map(|()| fates)
}

/// The laptop's side.
pub(super) fn receive(
    clone: &Repository,
    may_replace: bool,
    channel: &mut Channel,
) -> io::Result<()> {
    let Listing { files, is_dry_run } = channel.receive()?;
    let record = clone.common_dir.join(RECORD);
    // Without a record, nothing is replaced.
    let known = fs::read(&record).ok().and_then(|json| serde_json::from_slice(&json).ok());
    let mut fetched: BTreeMap<String, String> = known.unwrap_or_default();
    let key = |path: &str| clone.root.join(path).to_string_lossy().into_owned();
    let decide = |Listed { path, fingerprint: offered, base }: &Listed| {
        if !is_safe(&clone.root, path.as_ref()) {
            return Ok(Fate::Unsafe);
        }
        let own = fingerprint(&clone.root.join(path));
        // The box has only changed what this clone has, so nothing of the user's is lost.
        let is_base = own.is_some() && base.is_some() && *base == Some(blob_id(&clone.root, path)?);
        Ok(fate(offered.as_ref(), own.as_ref(), fetched.get(&key(path)), may_replace || is_base))
    };
    let fates = match files.iter().map(decide).collect::<io::Result<Vec<Fate>>>() {
        Ok(fates) => fates,
        Err(error) => return channel.answer(&Err::<(), _>(error)),
    };
    channel.answer(&Ok(&fates))?;
    if is_dry_run {
        return channel.answer(&Ok(()));
    }
    let mut copy = |(Listed { path, .. }, fate): (&Listed, Fate)| {
        let file = clone.root.join(path);
        match fate {
            Fate::Copied => files::receive(&file, channel)
                .map_err(|error| io::Error::other(format!("cannot write {path}: {error}")))?,
            Fate::Identical => {}
            Fate::Different | Fate::Unsafe => return Ok(()),
        }
        fetched.extend(fingerprint(&file).map(|own| (key(path), own)));
        Ok(())
    };
    let copied = files.iter().zip(fates).try_for_each(&mut copy);
    let recorded = save(&record, &fetched);
    channel.answer(&copied.and(recorded))
}

/// The id that git would give the contents of this file.
fn blob_id(root: &Path, path: &str) -> io::Result<String> {
    Ok(Git::at(root).text(["hash-object", "--", path])?)
}

/// Whether a file at this path would be an ordinary one inside the clone. Unattended tasks choose the names.
fn is_safe(root: &Path, path: &Path) -> bool {
    let is_plain = |part: Component<'_>| match part {
        // macOS ignores case, and some invisible characters.
        Component::Normal(name) => {
            let visible = String::from_iter(name.to_string_lossy().chars().filter(char::is_ascii));
            !visible.eq_ignore_ascii_case(".git")
        }
        _ => false,
    };
    let fits = |part: &Path| match root.join(part).symlink_metadata() {
        Ok(found) if part == path => found.is_file(),
        Ok(found) => found.is_dir(),
        Err(error) => error.kind() == ErrorKind::NotFound,
    };
    path.components().all(is_plain) && path.ancestors().all(fits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_box_writes_only_ordinary_files_inside_the_clone() {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join("results")).unwrap();
        std::os::unix::fs::symlink("/", root.path().join("link")).unwrap();
        let is_safe = |path: &str| is_safe(root.path(), path.as_ref());
        assert!(is_safe("results/a.txt") && is_safe("new/deep/a.txt"));
        for path in ["", "/a", "../a", "results", "link", "link/a", ".git/config", "a/.GIT/hooks/b"]
        {
            assert!(!is_safe(path), "{path}");
        }
    }

    #[test]
    fn only_an_unchanged_copy_is_replaced() {
        let [new, old, edited] = ["new", "old", "edited"].map(String::from);
        let of = |own, may_replace| fate(Some(&new), own, Some(&old), may_replace);
        assert_eq!(of(None, false), Fate::Copied);
        assert_eq!(of(Some(&new), false), Fate::Identical);
        assert_eq!(of(Some(&old), false), Fate::Copied);
        assert_eq!(of(Some(&edited), false), Fate::Different);
        assert_eq!(of(Some(&edited), true), Fate::Copied);
    }
}
