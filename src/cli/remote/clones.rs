//! What a laptop remembers about each of its clones: its host, and the name of its checkout there.
//!
//! The record is in the state directory, where no task and no `git pull` can change the host. The clone has only the record's id,
//! so it keeps its host when it is moved. No git runs here, since every command looks for a record.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use leasehold::internal::os::sync_file;
use serde::{Deserialize, Serialize};

use crate::cli::input::paths::home;
use crate::cli::link::messages::{digest, random_id};
use crate::cli::output::failure::Failure;

/// The file in the git directory that has the id.
const MARKER: &str = "leasehold-clone";

#[derive(Debug, Clone)]
pub(crate) struct Repository {
    pub root: PathBuf,
    /// The git directory that all its worktrees share.
    pub common_dir: PathBuf,
    /// Its name, if it is a linked worktree.
    pub worktree: Option<String>,
    /// The working directory, relative to the root.
    pub subdirectory: PathBuf,
}

#[derive(Debug, Serialize, Deserialize)]
struct Record {
    common_dir: PathBuf,
    host: Option<String>,
    checkout: String,
    /// Whether another clone has created that checkout.
    #[serde(default)]
    is_adopted: bool,
}

/// A clone or one of its worktrees, with its checkout on a box.
#[derive(Debug, Clone)]
pub(super) struct Linked {
    /// For a linked worktree it is `CLONE.NAME`.
    pub checkout: String,
    /// The id by which the box knows the clone, if that has adopted the checkout.
    pub adopter: Option<String>,
    pub repository: Repository,
}

impl Linked {
    fn new(file: &Path, record: &Record, repository: Repository) -> Linked {
        let checkout = match &repository.worktree {
            Some(name) => format!("{}.{name}", record.checkout),
            None => record.checkout.clone(),
        };
        let id = file.file_name().unwrap_or_default().as_encoded_bytes();
        let adopter = record.is_adopted.then(|| format!("{:.12}", digest(id)));
        Linked { checkout, adopter, repository }
    }

    /// The linked worktrees of a clone.
    pub fn worktrees(&self) -> Vec<Linked> {
        let common_dir = &self.repository.common_dir;
        let linked = |entry: fs::DirEntry| {
            let name = entry.file_name().into_string().ok()?;
            let file = fs::read_to_string(entry.path().join("gitdir")).ok()?;
            let root = entry.path().join(file.trim_end()).parent()?.canonicalize().ok()?;
            let checkout = format!("{}.{name}", self.checkout);
            let repository = Repository { root, worktree: Some(name), ..self.repository.clone() };
            Some(Linked { checkout, repository, adopter: self.adopter.clone() })
        };
        let entries = fs::read_dir(common_dir.join("worktrees")).into_iter().flatten();
        entries.flatten().filter_map(linked).collect()
    }
}

/// The laptop's directory for everything about boxes.
pub(crate) fn directory() -> io::Result<PathBuf> {
    let state = home("XDG_STATE_HOME", ".local/state");
    let state = state.ok_or_else(|| io::Error::other("HOME names no directory: set HOME"))?;
    Ok(state.join("leasehold/remote"))
}

pub(super) fn has_any() -> bool {
    directory().is_ok_and(|directory| directory.exists())
}

/// The clones that use this host.
pub(super) fn on_host(host: &str) -> impl Iterator<Item = Linked> {
    let files = directory().and_then(|it| fs::read_dir(it.join("clones"))).into_iter().flatten();
    files.flatten().filter_map(move |file| {
        let record: Record = serde_json::from_slice(&fs::read(file.path()).ok()?).ok()?;
        let common_dir = record.common_dir.clone();
        let id = fs::read_to_string(common_dir.join(MARKER)).ok()?;
        let root = common_dir.parent()?.to_owned();
        let is_there = record.host.as_deref() == Some(host)
            && file.file_name() == *id
            && common_dir.ends_with(".git");
        let repository =
            Repository { root, common_dir, worktree: None, subdirectory: PathBuf::new() };
        is_there.then(|| Linked::new(&file.path(), &record, repository))
    })
}

pub(super) fn create_private(directory: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(directory)
}

/// Replaces a file in one step.
pub(super) fn save(path: &Path, value: &impl Serialize) -> io::Result<()> {
    create_private(path.parent().unwrap_or(path))?;
    let new = path.with_extension(format!("new-{}", std::process::id()));
    fs::write(&new, serde_json::to_vec(value)?)?;
    sync_file(&fs::File::open(&new)?)?;
    fs::rename(new, path)
}

impl Repository {
    /// The repository of the working directory. A submodule counts as a part of the one around it.
    pub(super) fn here() -> io::Result<Option<Repository>> {
        let Ok(here) = std::env::current_dir() else { return Ok(None) };
        let mut found = None;
        for root in here.ancestors() {
            let git = root.join(".git");
            let named = fs::read_to_string(&git).ok();
            let own = named.and_then(|it| Some(root.join(it.strip_prefix("gitdir: ")?.trim_end())));
            let own = own.unwrap_or(git);
            if !own.join("HEAD").exists() {
                continue;
            }
            let shared = fs::read_to_string(own.join("commondir")).unwrap_or_default();
            let common_dir = own.join(shared.trim_end()).canonicalize()?;
            let is_submodule = common_dir.iter().any(|part| part == "modules")
                && root.join(".git").is_file()
                && !common_dir.ends_with(".git");
            let subdirectory = here.strip_prefix(root).unwrap_or(&here).into();
            let worktree = own
                .file_name()
                .filter(|_| !shared.is_empty())
                .map(|it| it.to_string_lossy().into());
            found = Some(Repository { root: root.into(), common_dir, worktree, subdirectory });
            if !is_submodule {
                break;
            }
        }
        Ok(found)
    }

    pub(super) fn remembered_host(&self) -> Result<Option<String>, Failure> {
        Ok(self.read()?.and_then(|(_, record)| record.host))
    }

    /// Makes later commands go to this host, or stay on this machine.
    pub(crate) fn remember(&self, host: Option<&str>) -> Result<(), Failure> {
        let (path, record) = self.record()?;
        Ok(save(&path, &Record { host: host.map(Into::into), ..record })?)
    }

    /// Stops sending this repository's commands to its host, and returns that.
    pub(crate) fn forget_here() -> Result<Option<String>, Failure> {
        let Some(repository) = Repository::here()? else { return Ok(None) };
        let Some(host) = repository.remembered_host()? else { return Ok(None) };
        repository.remember(None).map(|()| Some(host))
    }

    pub(super) fn linked(&self) -> Result<Linked, Failure> {
        let (path, record) = self.record()?;
        Ok(Linked::new(&path, &record, self.clone()))
    }

    /// Makes this clone use the checkout of another one.
    pub(super) fn adopt(&self, checkout: &str) -> Result<(), Failure> {
        let (path, record) = self.record()?;
        Ok(save(&path, &Record { checkout: checkout.into(), is_adopted: true, ..record })?)
    }

    /// The name of the current branch, or `HEAD` if that is detached. Absent if git keeps it in a table instead of a file.
    pub(super) fn branch(&self) -> Option<String> {
        let linked =
            self.worktree.as_ref().map(|name| self.common_dir.join("worktrees").join(name));
        let head =
            fs::read_to_string(linked.as_ref().unwrap_or(&self.common_dir).join("HEAD")).ok()?;
        let branch = head.trim_end().strip_prefix("ref: refs/heads/").unwrap_or("HEAD");
        (branch != ".invalid").then(|| branch.into())
    }

    fn read(&self) -> Result<Option<(PathBuf, Record)>, Failure> {
        let id = fs::read_to_string(self.common_dir.join(MARKER)).unwrap_or_default();
        if id.is_empty() || !id.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Ok(None);
        }
        let path = directory()?.join("clones").join(id);
        let record = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            bytes => bytes.and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)),
        };
        let record = record.map_err(|error| {
            let path = path.display();
            Failure::Refused(format!(
                "cannot read {path}: {error}; remove it, and run `leasehold init --remote HOST`"
            ))
        })?;
        Ok(Some((path, record)))
    }

    /// Finds or creates the record of this clone. A copied clone gets a new record with the same host.
    fn record(&self) -> Result<(PathBuf, Record), Failure> {
        if let Some(found) = self.read()?.filter(|(_, it)| it.common_dir == self.common_dir) {
            return Ok(found);
        }
        // Without the lock, two concurrent first commands would create two records.
        let lock = fs::File::open(&self.common_dir)?;
        let _ = lock.lock();
        let (marker, common_dir) = (self.common_dir.join(MARKER), self.common_dir.clone());
        let host = match self.read()? {
            Some(found) if found.1.common_dir == common_dir => return Ok(found),
            Some((path, old))
                if fs::read(old.common_dir.join(MARKER)).ok() != fs::read(&marker).ok() =>
            {
                let moved = Record { common_dir, ..old };
                save(&path, &moved)?;
                return Ok((path, moved));
            }
            copied => copied.and_then(|(_, original)| original.host),
        };
        let id = random_id()?;
        let name = self.root.file_name().unwrap_or_default().to_string_lossy();
        let name = name.replace(|c: char| !c.is_ascii_alphanumeric() && c != '_', "-");
        let checkout = format!("{:.40}-{id:.8}", name.trim_start_matches('-'));
        let path = directory()?.join("clones").join(&id);
        let record = Record { common_dir, host, checkout, is_adopted: false };
        save(&path, &record)?;
        fs::write(marker, id)?;
        Ok((path, record))
    }
}
