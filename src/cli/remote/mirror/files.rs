//! The files that travel apart from commits: project files, and the ignored ones that `.worktreeinclude` names.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;
use std::time::{Duration, SystemTime};

use leasehold::internal::included_files;

use super::Step;
use super::git::Git;
use crate::cli::config::project::NAME;
use crate::cli::link::messages::digest;
use crate::cli::link::{Channel, Talk};

/// A larger file is compared by its size and time.
const MAX_HASHED: u64 = 1 << 20;

/// Absent unless it is a file.
pub(super) fn fingerprint(path: &Path) -> Option<String> {
    let file = path.metadata().ok().filter(fs::Metadata::is_file)?;
    match file.len() > MAX_HASHED {
        true => Some(format!("{} {}", file.len(), file.mtime())),
        false => fs::read(path).ok().map(digest),
    }
}

/// The laptop's files, with their fingerprints.
pub(super) fn offered(
    git: &Git,
    subdirectory: &Path,
) -> io::Result<BTreeMap<String, Option<String>>> {
    let patterns = [&format!(":(glob)**/{NAME}"), ".worktreeinclude"];
    let list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard", "--"];
    let mut paths = git.list(&[&list[..], &patterns].concat())?;
    // The user may keep these out of git.
    let ignored = subdirectory.ancestors().map(|outer| outer.join(NAME));
    let ignored = ignored.chain([".worktreeinclude".into()]).chain(included_files(&git.0)?);
    let ignored = ignored.filter(|path| git.0.join(path).is_file());
    paths.extend(ignored.filter_map(|path| path.into_os_string().into_string().ok()));
    Ok(paths.into_iter().map(|path| (path.clone(), fingerprint(&git.0.join(path)))).collect())
}

pub(super) fn send(path: &Path, channel: &mut Channel) -> io::Result<()> {
    channel.answer(&path.metadata().map(|file| (file.mode(), file.mtime())))?;
    channel.send_file(File::open(path))
}

/// The box's copies, each with the fingerprint that it had when it was written.
pub(super) struct Copies<'a> {
    pub git: &'a Git,
    pub written: &'a mut BTreeMap<String, String>,
}

impl Copies<'_> {
    /// Removes the copies that would keep git from checking out this commit.
    pub fn make_way(&self, commit: &str) {
        let blob = |commit: &str, path: &str| {
            self.git.ask(&["rev-parse", "--quiet", "--verify", &format!("{commit}:{path}")])
        };
        for (path, written) in self.written.iter() {
            let file = self.git.0.join(path);
            if blob("HEAD", path) != blob(commit, path)
                && fingerprint(&file).as_ref() == Some(written)
            {
                let _ = fs::remove_file(file);
            }
        }
    }

    /// Makes the copies equal the laptop's files. Returns the paths that stay different, since somebody has changed them here.
    pub fn update(
        &mut self,
        offered: &BTreeMap<String, Option<String>>,
        channel: &mut Channel,
    ) -> io::Result<Vec<String>> {
        let dropped = self.written.keys().filter(|path| !offered.contains_key(*path));
        let dropped: Vec<_> = dropped.map(|path| (path.clone(), None)).collect();
        let mut kept = Vec::new();
        for (path, wanted) in offered.clone().into_iter().chain(dropped) {
            let file = self.git.0.join(&path);
            let (own, written) = (fingerprint(&file), self.written.get(&path));
            let is_committed = || {
                let status = ["status", "--porcelain", "--ignored", "--untracked-files=all", "--"];
                let status = self.git.ask(&[&status[..], &[&format!(":(literal){path}")]].concat());
                status.is_some_and(|changes| changes.is_empty())
            };
            if own == wanted || !offered.contains_key(&path) && is_committed() {
                // The file is already right.
            } else if own.is_some() && own.as_ref() != written && !is_committed() {
                kept.extend((wanted.is_some() && wanted.as_ref() != written).then_some(path));
                continue;
            } else if wanted.is_some() {
                fetch(&path, &file, channel)?;
            } else {
                fs::remove_file(&file)?;
            }
            match wanted {
                Some(fingerprint) => self.written.insert(path, fingerprint),
                None => self.written.remove(&path),
            };
        }
        Ok(kept)
    }
}

fn fetch(path: &str, to: &Path, channel: &mut Channel) -> io::Result<()> {
    let (mode, modified): (u32, i64) = channel.ask(&Step::File(path.into()))?;
    let new = to.with_added_extension("leasehold-new");
    fs::create_dir_all(to.parent().unwrap_or(to))?;
    let mut file = File::create(&new)?;
    let mut write = || {
        file.set_permissions(Permissions::from_mode(mode & 0o777))?;
        channel.receive_file(&mut file)?;
        file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(modified.unsigned_abs()))?;
        fs::rename(&new, to)
    };
    write().inspect_err(|_| drop(fs::remove_file(&new)))
}
