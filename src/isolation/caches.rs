//! Lets tools write to their caches and create their settings, without changing the user's.

use std::path::{Path, PathBuf};

use super::View;
use super::mounts::{Mount, Mounts, home_in, path_in, resolved};
use super::strict::TOOL_CACHES;
use crate::environment::Variables;
use crate::process::disk::children;

/// The caches in the home directory, besides `XDG_CACHE_HOME`.
#[rustfmt::skip]
const IN_HOME: &[&str] = &[
    ".cache", ".bun/install", ".cabal", ".cargo/git", ".cargo/registry", ".ccache", ".gem", ".gradle", ".ivy2", ".local/share/hatch",
    ".local/share/pnpm", ".local/share/uv", ".local/share/virtualenv", ".m2", ".npm", ".nuget/packages", ".pub-cache", ".rustup",
    ".sbt", ".stack", ".yarn", "go/pkg",
];
/// The strict level shows only these subdirectories of `.m2`, `.gradle` and `.ivy2`.
const PARTS: [&str; 5] =
    [".m2/repository", ".m2/wrapper", ".gradle/caches", ".gradle/wrapper", ".ivy2/cache"];
/// Without overlays these caches start empty: their tools change existing files, and can rebuild them offline.
const DISPOSABLE: [&str; 3] = ["virtualenv", ".ccache", "ccache"];
/// Many tools create a directory in these at their first start. Each has its variable and its default in the home directory.
const OWN: [(&str, &str); 2] = [("XDG_CONFIG_HOME", ".config"), ("XDG_CACHE_HOME", ".cache")];

/// Puts an overlay on each of the user's caches that the command sees.
pub(super) fn lend(
    mounts: &mut Mounts,
    view: &View,
    variables: &Variables,
    can_overlay: &dyn Fn(&[PathBuf]) -> bool,
) {
    let caches = visible_caches(mounts, view, variables);
    let is_all_possible = caches.is_empty() || can_overlay(&caches);
    for cache in caches {
        if is_all_possible || can_overlay(std::slice::from_ref(&cache)) {
            mounts.put(&cache, Mount::Overlay);
        } else {
            open_top(mounts, &cache);
        }
    }
}

fn visible_caches(mounts: &Mounts, view: &View, variables: &Variables) -> Vec<PathBuf> {
    let home = path_in(variables, "HOME").and_then(resolved);
    let mut paths = Vec::from_iter(view.users_cache.clone());
    paths.extend(
        home.iter().flat_map(|home| IN_HOME.iter().chain(&PARTS).map(|name| home.join(name))),
    );
    // The strict level also hides `~/.cache`, and shows only the caches of known tools in it.
    let parts = paths.iter().filter(|path| !mounts.is_visible(path));
    let parts = Vec::from_iter(parts.flat_map(|path| TOOL_CACHES.iter().map(|it| path.join(it))));
    let mut caches = Vec::from_iter(paths.iter().chain(&parts).filter_map(|path| resolved(path)));
    caches.retain(|cache| {
        cache.is_dir()
            && mounts.is_visible(cache)
            && !home.as_ref().is_some_and(|home| home.starts_with(cache))
            && !view.writable.iter().any(|outer| cache.starts_with(outer))
    });
    caches.sort();
    caches.dedup_by(|inner, outer| inner.starts_with(outer));
    caches
}

/// Without overlays, a tool can add entries to a cache, but cannot change those of the user.
fn open_top(mounts: &mut Mounts, cache: &Path) {
    let is_disposable = |path: &Path| DISPOSABLE.iter().any(|name| path.ends_with(name));
    mounts.put(cache, Mount::Private);
    for entry in children(cache).iter().filter(|_| !is_disposable(cache)) {
        if is_disposable(entry) {
            mounts.put(entry, Mount::Private);
        } else {
            mounts.show(entry);
        }
    }
}

/// Gives the command temporary directories, and writable ones with links to the user's settings and caches.
pub(super) fn add_own_directories(mounts: &mut Mounts, view: &View, variables: &mut Variables) {
    for name in ["TMPDIR", "TMP", "TEMP"] {
        variables.entry(name.into()).and_modify(|value| *value = "/tmp".into());
    }
    for (name, default) in OWN {
        let users = home_in(variables, name, default).unwrap_or_default();
        if view.writable.iter().any(|outer| users.starts_with(outer)) {
            continue;
        }
        let own = Path::new("/tmp/.leasehold").join(default);
        for entry in children(&users) {
            if let Some(name) = entry.file_name()
                && resolved(&entry).is_some_and(|real| mounts.is_visible(&real))
            {
                mounts.put(&own.join(name), Mount::Link(entry.clone()));
            }
        }
        mounts.put(&own, Mount::Private);
        variables.insert(name.into(), own.into());
    }
}
