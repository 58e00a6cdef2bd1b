//! What a submit records of its repository.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::bundle;
use crate::domain::erased::Sort;
use crate::domain::paths::normalized;
use crate::domain::remote::{Bundle, Identity, Source, repository_key, without_credentials};
use crate::domain::settings::TaskSettings;
use crate::domain::worktree::Origin;
use crate::worktree::git::{Git, fields, submodules};
use crate::worktree::origin::{TIMEOUT, checkout_of};
use crate::worktree::{Result, include, listed};

/// Ignored directories with installed dependencies.
const DEPENDENCIES: [&str; 3] = [".venv", "venv", "node_modules"];

fn git_at(checkout: &str) -> Git {
    Git::at(checkout).timeout(TIMEOUT)
}

/// Returns `None` if this user can read no repository there.
pub(crate) fn identity_of(checkout: &str) -> Option<Identity> {
    let directory = git_at(checkout).common_dir().ok()?;
    let config = directory.join("config").metadata().ok()?;
    let configured_at = format!("{}.{}", config.mtime(), config.mtime_nsec());
    Some(Identity { inode: directory.metadata().ok()?.ino(), configured_at })
}

/// The names of the remotes, each with its URL without credentials.
fn remotes(checkout: &str) -> Result<Vec<(String, String)>> {
    let git = git_at(checkout);
    let with_url = |name: &str| {
        let url = git.text(["remote", "get-url", "--", name]).ok()?;
        let is_relative = !url.contains(':') && !url.starts_with('/');
        let path = || normalized(&Path::new(checkout).join(&url)).to_string_lossy().into_owned();
        Some((name.to_owned(), without_credentials(&if is_relative { path() } else { url })?))
    };
    Ok(git.text(["remote"])?.lines().filter_map(with_url).collect())
}

/// Describes the repository once for each of its remotes, by name. That of the branch comes first, then `origin`.
pub(crate) fn sources_of(origin: &Origin) -> Result<Vec<(String, Source)>> {
    let (git, mut remotes) = (git_at(&origin.repository), remotes(&origin.repository)?);
    if remotes.is_empty() {
        return Ok(Vec::new());
    }
    let setting = |key: &str| git.text(["config", "--get", key]).ok();
    let upstream = setting(&format!("branch.{}.remote", origin.name));
    remotes.sort_on(|(name, _)| (Some(name) != upstream.as_ref(), name != "origin"));
    let source = Source {
        url: String::new(),
        setup: None,
        continuation: None,
        checkout: origin.repository.clone(),
        subdirectory: origin.subdirectory.clone(),
        branch: origin.name.clone(),
        identity: identity_of(&origin.repository).unwrap_or_default(),
        author: setting("user.name").filter(|name| !name.is_empty()).zip(setting("user.email")),
    };
    Ok(remotes.into_iter().map(|(name, url)| (name, Source { url, ..source.clone() })).collect())
}

/// Bundles the commits that the remote with this name is not known to have.
pub(crate) fn unpushed(checkout: &str, commit: &str, remote: &str) -> Result<Option<Bundle>> {
    let data = bundle::create(&git_at(checkout), commit, &format!("--remotes={remote}"))?;
    Ok(data.map(|data| Bundle { commit: commit.into(), base: None, data }))
}

/// The name of the checkout's remote with this URL.
pub(crate) fn remote_named(checkout: &str, url: &str) -> Option<String> {
    let is_same = |(_, other): &(String, String)| repository_key(other) == repository_key(url);
    Some(remotes(checkout).ok()?.into_iter().find(is_same)?.0)
}

/// The root of the checkout that `directory` is in, if that has a remote with this URL.
pub(crate) fn clone_of(url: &str, directory: &Path) -> Option<String> {
    let root = checkout_of(directory)?.0.to_str()?.to_owned();
    remote_named(&root, url).map(|_| root)
}

/// Says what a tree in a worker's clone will lack of the checkout.
pub(crate) fn left_behind(checkout: &str, settings: &TaskSettings) -> Result<Vec<String>> {
    let (git, mut notes) = (git_at(checkout), Vec::new());
    let list = ["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"];
    let ignored = git.run(list)?;
    let ignored: Vec<&Path> = fields(&ignored).map(Path::new).collect();
    let setup = settings.setup().map(|argv| argv.join(" "));
    let installed = ignored.iter().filter(|path| DEPENDENCIES.iter().any(|it| path.ends_with(it)));
    let is_borrowed = setup.is_none() && !settings.options().no_prepare;
    if let Some(names) = listed(installed.map(|path| path.display())).filter(|_| is_borrowed) {
        notes.push(format!(
            "your dependencies in {names} stay here, and the task has no setup command to install them; give one with --setup, or in a .leasehold.toml that `leasehold init` has approved"
        ));
    }
    let included = include::named(&git, checkout.as_ref(), true)?;
    let is_used = |path: &&&Path| path.file_name().is_some_and(|name| name == ".env");
    let mut files: Vec<&Path> = ignored.iter().filter(is_used).copied().collect();
    files.retain(|path| !included.iter().any(|it| it == path.as_os_str()));
    files.extend(included.iter().map(Path::new));
    notes.extend(listed(files.iter().map(|path| path.display())).map(|names| {
        format!("ignored files stay here, so the task lacks {names}; pass values with --env")
    }));
    let submodules = submodules(&git)?;
    let names = listed(submodules.iter().map(|(path, _)| path.display()));
    if let Some(names) = names.filter(|_| !setup.is_some_and(|it| it.contains("submodule"))) {
        notes.push(format!(
            "submodules stay here, so the task lacks {names}; add `git submodule update --init --recursive` to its setup command"
        ));
    }
    Ok(notes)
}
