//! Go: a warm build cache for commands that cannot write to the user's, and a module cache if they may download.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::changes::{Changes, Role};
use super::ecosystem::Ecosystem;
use super::propose::Proposal;
use super::{Project, files};
use crate::domain::isolation::Isolation;
use crate::worktree::remove::walk;

const MANIFEST: &str = "go.mod";
const BUILDS: &str = "cache/go-build";
const DOWNLOADS: &str = "cache/download";
const OWN_MODULES: &str = "go/pkg/mod";

pub(super) struct Go;

fn is_used(project: &Project) -> bool {
    project.checkout.named(MANIFEST).next().is_some()
}

fn users_builds(project: &Project) -> Option<PathBuf> {
    let default = || Some(project.home("XDG_CACHE_HOME", ".cache")?.join("go-build"));
    project.variable("GOCACHE").map(Into::into).or_else(default)
}

fn users_modules(project: &Project) -> Option<PathBuf> {
    let default =
        || Some(std::env::split_paths(&project.home("GOPATH", "go")?).next()?.join("pkg/mod"));
    project.variable("GOMODCACHE").map(Into::into).or_else(default)
}

/// The modules that the manifests below `root` require, each with its version.
fn required(project: &Project, root: &Path) -> BTreeSet<(String, String)> {
    let texts = project.checkout.own(MANIFEST).map(|file| files::text(&root.join(file)) + "\n");
    let text: String = texts.collect();
    let is_replaced =
        |path: &str| text.lines().any(|line| line.contains("=>") && line.contains(path));
    let module = |line: &str| {
        let mut words = line.split_whitespace().skip_while(|word| *word == "require");
        Some((words.next()?.to_owned(), words.next()?.to_owned())).filter(|(path, version)| {
            path.contains('.') && version.starts_with('v') && !is_replaced(path)
        })
    };
    text.lines().filter_map(module).collect()
}

/// Those of them that are neither vendored nor in one of these module caches, as `PATH@VERSION`.
fn absent(project: &Project, root: &Path, caches: &[PathBuf]) -> Vec<String> {
    let is_vendored = project
        .checkout
        .named(MANIFEST)
        .any(|file| root.join(file).with_file_name("vendor").exists());
    let is_fetched = |(path, version): &(String, String)| {
        // The cache spells `A` as `!a`.
        let escaped = |c: char| {
            if c.is_ascii_uppercase() { format!("!{}", c.to_ascii_lowercase()) } else { c.into() }
        };
        let file: String = format!("{path}/@v/{version}.mod").chars().map(escaped).collect();
        caches.iter().any(|cache| cache.join(DOWNLOADS).join(&file).exists())
    };
    let modules =
        required(project, root).into_iter().filter(|module| !is_vendored && !is_fetched(module));
    modules.map(|(path, version)| format!("{path}@{version}")).collect()
}

/// The build cache has the paths of modules in its keys, so the user's module cache is used for as long as it is enough.
fn has_own_modules(project: &Project, role: Role) -> bool {
    project.is_confined(role)
        && if role == Role::Task {
            project.needs.has_network
        } else {
            !absent(project, &project.tree, users_modules(project).as_slice()).is_empty()
        }
}

/// Fills a new directory with links to the files that Go never changes.
fn link_files(from: Option<PathBuf>, to: &Path, is_immutable: fn(&Path) -> bool) -> io::Result<()> {
    let Some(from) = from.filter(|_| files::children(to).is_empty()) else { return Ok(()) };
    let mut result = Ok(());
    walk(&from.join(""), &mut |path, found| {
        let own = to.join(path.strip_prefix(&from).unwrap_or(path));
        match result {
            Ok(()) if found.is_dir() => result = fs::create_dir_all(own),
            Ok(()) if is_immutable(path) => result = files::link(path, &own),
            _ => {}
        }
    });
    result
}

impl Ecosystem for Go {
    fn propose(&self, directory: &Path) -> Option<Proposal> {
        let proposal = Proposal::new("Go project", "go test ./...", &["go"]);
        directory.join(MANIFEST).exists().then(|| proposal.installed_by("go mod download"))
    }

    /// The modules are in a cache, and downloading them again costs nothing.
    fn is_bare(&self, project: &Project) -> bool {
        project.checkout.own(MANIFEST).next().is_some()
    }

    fn is_manifest(&self, file: &Path) -> bool {
        [MANIFEST, "go.sum", "go.work"].contains(&files::name(file))
    }

    fn provide_caches(&self, project: &Project) -> io::Result<()> {
        if !is_used(project) || !project.has_own_caches() {
            return Ok(());
        }
        let is_entry = |file: &Path| !files::has_extension(file, &["txt"]);
        link_files(users_builds(project), &project.data(BUILDS), is_entry)?;
        if [Role::Task, Role::Check].into_iter().any(|role| has_own_modules(project, role)) {
            let is_download =
                |file: &Path| !files::has_extension(file, &["lock"]) && !file.ends_with("list");
            let users = users_modules(project).map(|modules| modules.join(DOWNLOADS));
            link_files(users, &project.data(OWN_MODULES).join(DOWNLOADS), is_download)?;
        }
        Ok(())
    }

    fn set_variables(&self, project: &Project, role: Role, _: &str, changes: &mut Changes<'_>) {
        if !is_used(project) || !project.has_own_caches() {
            return;
        }
        let builds = if project.is_confined(role) {
            Some(project.data(BUILDS))
        } else {
            users_builds(project)
        };
        builds.into_iter().for_each(|builds| changes.set("GOCACHE", builds));
        if has_own_modules(project, role) {
            changes.set("GOPATH", project.data("go"));
            changes.set("GOMODCACHE", project.data(OWN_MODULES));
        }
    }

    fn outdated(&self, project: &Project) -> Vec<String> {
        // Otherwise Go downloads them by itself.
        match project.needs.isolation {
            Isolation::Off => Vec::new(),
            _ => absent(project, &project.checkout.root, users_modules(project).as_slice()),
        }
    }

    fn unfetched(&self, project: &Project) -> Vec<String> {
        let caches =
            Vec::from_iter(users_modules(project).into_iter().chain([project.data(OWN_MODULES)]));
        let old = absent(project, &project.checkout.root, &caches);
        absent(project, &project.tree, &caches)
            .into_iter()
            .filter(|module| !old.contains(module))
            .collect()
    }
}
