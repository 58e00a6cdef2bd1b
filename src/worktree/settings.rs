//! The place and the configuration of a repository, which nearly every use of git must know first.
//!
//! A task may change it at any time. So an answer is reused only while the repository's own files have the same content.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use super::Result;
use super::git::{Git, fields};

/// The user's own files are not compared. An edit of those counts after this time.
const MAX_AGE: Duration = Duration::from_secs(10);
/// These choose git, and the user's own files.
const VARIABLES: [&str; 6] = [
    "PATH",
    "HOME",
    "XDG_CONFIG_HOME",
    "GIT_CONFIG_GLOBAL",
    "GIT_CONFIG_SYSTEM",
    "GIT_CONFIG_NOSYSTEM",
];

/// Keys and values, in git's order.
pub(super) type Settings = Vec<(OsString, OsString)>;

/// What a configuration depends on.
#[derive(PartialEq)]
struct Sources {
    common_dir: OsString,
    variables: [Option<OsString>; VARIABLES.len()],
    text: Vec<u8>,
}

static KNOWN: Mutex<Vec<(Sources, Instant, Arc<Settings>)>> = Mutex::new(Vec::new());

/// The checkouts whose `.git` git has recently accepted as their repository.
static ACCEPTED: Mutex<Vec<(PathBuf, Instant)>> = Mutex::new(Vec::new());

impl Git {
    /// The git directory that all worktrees of the repository share.
    pub fn common_dir(&self) -> Result<PathBuf> {
        let own = self.directory().join(".git");
        let mut accepted = ACCEPTED.lock().unwrap_or_else(PoisonError::into_inner);
        accepted.retain(|(_, at)| at.elapsed() < MAX_AGE);
        let is_accepted =
            self.own_value("GIT_DIR").is_none() && accepted.iter().any(|(it, _)| *it == own);
        drop(accepted);
        if is_accepted && own.join("HEAD").exists() {
            return Ok(own);
        }
        let found = self.find_common_dir()?;
        if found == own {
            ACCEPTED.lock().unwrap_or_else(PoisonError::into_inner).push((own, Instant::now()));
        }
        Ok(found)
    }

    /// The repository's configuration, without the [settings](Git::setting) of this value.
    pub(super) fn settings(&self) -> Result<Arc<Settings>> {
        let sources = sources_of(self);
        let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
        known.retain(|(_, at, _)| at.elapsed() < MAX_AGE);
        if let Some((.., settings)) = known.iter().find(|(it, ..)| Some(it) == sources.as_ref()) {
            return Ok(Arc::clone(settings));
        }
        // A dead mount must not block the questions about other repositories.
        drop(known);
        let setting = |entry: &OsStr| {
            let mut parts =
                entry.as_bytes().splitn(2, |byte| *byte == b'\n').map(OsStr::from_bytes);
            (
                parts.next().unwrap_or_default().into(),
                parts.next().unwrap_or("true".as_ref()).into(),
            )
        };
        let settings = Arc::new(Settings::from_iter(fields(&self.list_settings()?).map(setting)));
        // Those lead to further files, which may lie in the repository or depend on the worktree.
        let has_more_files = settings.iter().any(|(key, _)| {
            key.as_bytes().starts_with(b"include") || key == "extensions.worktreeconfig"
        });
        if let Some(sources) = sources.filter(|_| !has_more_files) {
            let entry = (sources, Instant::now(), Arc::clone(&settings));
            KNOWN.lock().unwrap_or_else(PoisonError::into_inner).push(entry);
        }
        Ok(settings)
    }
}

/// `None` if only git can find the repository, or its file cannot be read.
fn sources_of(git: &Git) -> Option<Sources> {
    let common_dir = git.own_value("GIT_COMMON_DIR").or_else(|| git.own_value("GIT_DIR"))?;
    let text = fs::read(Path::new(&common_dir).join("config")).ok()?;
    Some(Sources { common_dir, variables: VARIABLES.map(|name| git.value_of(name)), text })
}
