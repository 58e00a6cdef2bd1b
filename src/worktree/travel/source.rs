//! What a submit records of its repository.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::aliases::{for_strangers, without_alias};
use super::bundle;
use crate::domain::erased::Sort;
use crate::domain::paths::normalized;
use crate::domain::remote::{
    Bundle, Identity, Repositories, Source, repository_key, without_credentials,
};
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

/// The names of the remotes, each with a URL without credentials. The URLs that git uses come first, and then those in the
/// configuration that `insteadOf` rewrites.
fn remotes(checkout: &str, first: Option<&str>) -> Result<Vec<(String, String)>> {
    let git = git_at(checkout);
    let listed = git.text(["remote"])?;
    let mut names: Vec<&str> = listed.lines().collect();
    names.sort_on(|name| (Some(*name) != first, *name != "origin"));
    let used = names.iter().map(|name| (name, git.text(["remote", "get-url", "--", name])));
    let written = names
        .iter()
        .map(|name| (name, git.text(["config", "--get", &format!("remote.{name}.url")])));
    let mut remotes = Vec::new();
    for (name, url) in used.chain(written) {
        let Ok(url) = url else { continue };
        let is_relative = !url.contains(':') && !url.starts_with('/');
        let path = || normalized(&Path::new(checkout).join(&url)).to_string_lossy().into_owned();
        let url = without_credentials(&if is_relative { path() } else { url });
        remotes.extend(url.map(|url| (name.to_string(), url)).filter(|it| !remotes.contains(it)));
    }
    Ok(remotes)
}

/// The first remote with a matching URL. ssh is asked about aliases only if no URL matches as it is.
fn find_remote(
    git: &Git,
    remotes: &[(String, String)],
    matches: impl Fn(&str) -> bool,
) -> Option<(String, String)> {
    let resolved = |(name, url): &(String, String)| Some((name.clone(), without_alias(git, url)?));
    remotes.iter().cloned().chain(remotes.iter().filter_map(resolved)).find(|(_, url)| matches(url))
}

/// Describes the repository with one of its remotes, and names that. One that a worker may clone is preferred, which in a fork is
/// often not `origin`. Then comes that of the branch, and then `origin`.
pub(crate) fn source_of(
    origin: &Origin,
    allowed: &Repositories,
) -> Result<Option<(String, Source)>> {
    let git = git_at(&origin.repository);
    let setting = |key: &str| git.text(["config", "--get", key]).ok();
    let upstream = setting(&format!("branch.{}.remote", origin.name));
    let remotes = remotes(&origin.repository, upstream.as_deref())?;
    let found = find_remote(&git, &remotes, |url| allowed.allows(url));
    let first = || remotes.first().map(|(name, url)| (name.clone(), for_strangers(&git, url)));
    let Some((name, url)) = found.or_else(first) else { return Ok(None) };
    let source = Source {
        url,
        setup: None,
        continuation: None,
        checkout: origin.repository.clone(),
        subdirectory: origin.subdirectory.clone(),
        branch: origin.name.clone(),
        identity: identity_of(&origin.repository).unwrap_or_default(),
        author: setting("user.name").filter(|name| !name.is_empty()).zip(setting("user.email")),
    };
    Ok(Some((name, source)))
}

/// The commit that a branch of the checkout, or of one of its remotes, has now.
pub(crate) fn branch_tip(checkout: &str, branch: &str) -> Option<String> {
    let tip = |kind| git_at(checkout).resolve(&format!("refs/{kind}/{branch}")).ok().flatten();
    tip("heads").or_else(|| tip("remotes"))
}

/// Bundles the commits that the remote with this name is not known to have.
pub(crate) fn unpushed(checkout: &str, commit: &str, remote: &str) -> Result<Option<Bundle>> {
    let data = bundle::create(&git_at(checkout), commit, &format!("--remotes={remote}"))?;
    Ok(data.map(|data| Bundle { commit: commit.into(), base: None, data }))
}

/// The name of the checkout's remote with this URL.
pub(crate) fn remote_named(checkout: &str, url: &str) -> Option<String> {
    let is_same = |other: &str| repository_key(other) == repository_key(url);
    Some(find_remote(&git_at(checkout), &remotes(checkout, None).ok()?, is_same)?.0)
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
    let is_borrowed = setup.is_none() && !settings.options.no_prepare;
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
