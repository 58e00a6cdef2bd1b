//! The files that travel apart from commits: project files, and the ignored ones that `.worktreeinclude` names.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;
use std::time::{Duration, SystemTime};

use leasehold::internal::included_files;

use super::Step;
use super::memory::Memory;
use super::repo::Repo;
use crate::cli::config::project::NAME;
use crate::cli::input::decoded;
use crate::cli::link::messages::digest;
use crate::cli::link::{Channel, Talk};

/// A larger file is compared by its size and time.
const MAX_HASHED: u64 = 1 << 20;

/// By path. A deleted file has none.
type Fingerprints = BTreeMap<String, Option<String>>;

/// Absent unless it is a file.
pub(crate) fn fingerprint(path: &Path) -> Option<String> {
    let file = path.metadata().ok().filter(fs::Metadata::is_file)?;
    match file.len() > MAX_HASHED {
        true => Some(format!("{} {}", file.len(), file.mtime())),
        false => fs::read(path).ok().map(digest),
    }
}

/// The laptop's files, with their fingerprints.
pub(super) fn offered(git: &Repo, subdirectory: &Path) -> io::Result<Fingerprints> {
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

pub(crate) fn send(path: &Path, channel: &mut impl Talk) -> io::Result<()> {
    channel.answer(&path.metadata().map(|file| (file.mode(), file.mtime())))?;
    channel.send_file(File::open(path))
}

/// The files of a checkout that came apart from commits.
pub(super) struct Copies<'a> {
    git: &'a Repo,
    /// Each with the fingerprint that it had when it was written.
    pub written: BTreeMap<String, String>,
    /// Those that this laptop has ever offered. It may remove only these, since the others are another laptop's.
    own: BTreeSet<String>,
}

impl<'a> Copies<'a> {
    pub fn new(git: &'a Repo, memory: &Memory, checkout: &str, clone: &str) -> Copies<'a> {
        let written = memory.written.get(checkout).cloned().unwrap_or_default();
        let own = memory.clones.get(clone).map(|seen| seen.files.clone()).unwrap_or_default();
        Copies { git, written, own }
    }

    /// The laptop's files, and those that it no longer has.
    fn wanted(&self, offered: &Fingerprints) -> Fingerprints {
        let own = self.written.keys().filter(|path| self.own.contains(*path));
        own.map(|path| (path.clone(), None)).chain(offered.clone()).collect()
    }

    /// The files that have changed on the laptop since they were copied, except project files.
    pub fn outdated(&self, offered: &Fingerprints) -> Vec<String> {
        let is_outdated = |(path, wanted): &(String, Option<String>)| {
            !is_project_file(path)
                && wanted.as_ref() != self.written.get(path)
                && *wanted != fingerprint(&self.git.0.join(path))
        };
        self.wanted(offered).into_iter().filter(is_outdated).map(|(path, _)| path).collect()
    }

    /// The laptop's project files that differ from the checkout's, except the `kept` ones. `None` is one that it lacks.
    pub fn differing_project_files(
        &self,
        offered: &Fingerprints,
        kept: &[String],
        channel: &mut Channel,
    ) -> io::Result<BTreeMap<String, Option<String>>> {
        let mut differing = BTreeMap::new();
        for path in BTreeSet::from_iter(offered.keys().chain(self.written.keys())) {
            let wanted = offered.get(path).cloned().flatten();
            if !is_project_file(path)
                || kept.contains(path)
                || wanted == fingerprint(&self.git.0.join(path))
            {
                continue;
            }
            let text = wanted.map(|_| fetch_text(path, channel)).transpose()?;
            differing.insert(path.clone(), text);
        }
        Ok(differing)
    }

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
        offered: &Fingerprints,
        channel: &mut Channel,
    ) -> io::Result<Vec<String>> {
        let mut kept = Vec::new();
        for (path, wanted) in self.wanted(offered) {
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

fn is_project_file(path: &str) -> bool {
    Path::new(path).ends_with(NAME)
}

fn fetch_text(path: &str, channel: &mut Channel) -> io::Result<String> {
    let (_mode, _modified): (u32, i64) = channel.ask(&Step::File(path.into()))?;
    let mut bytes = Vec::new();
    channel.receive_file(&mut bytes)?;
    decoded(path, &bytes).map_err(|failure| io::Error::other(failure.words()))
}

fn fetch(path: &str, to: &Path, channel: &mut Channel) -> io::Result<()> {
    channel.send(&Step::File(path.into()))?;
    receive(to, channel)
}

/// Stores what [`send`] has sent. The file gets its name only when it is complete.
pub(crate) fn receive(to: &Path, channel: &mut Channel) -> io::Result<()> {
    let (mode, modified): (u32, i64) = channel.result()?;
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
