//! Cargo: a target directory per tree, and the user's registry.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use regex_lite::Regex;

use super::changes::{Changes, Role};
use super::ecosystem::Ecosystem;
use super::listing::Listing;
use super::propose::{INSTALLED, Proposal, text};
use super::{Project, caches, files};
use crate::domain::paths::normalized;

const CONFIGS: [&str; 2] = ["config.toml", "config"];

fn is_used(checkout: &Listing) -> bool {
    checkout.named("Cargo.toml").next().is_some()
}

fn has_own_home(project: &Project) -> bool {
    project.has_own_stores() && is_used(&project.checkout)
}

/// The crates in a lock file that come from a registry, each with its version.
fn locked(file: &Path) -> BTreeSet<(String, String)> {
    let lock = files::text(file).parse::<toml::Table>().unwrap_or_default();
    let packages = lock.get("package").and_then(toml::Value::as_array).into_iter().flatten();
    let name = |package: &toml::Value| {
        package.get("checksum")?;
        Some((package.get("name")?.as_str()?.into(), package.get("version")?.as_str()?.into()))
    };
    packages.filter_map(name).collect()
}

/// Returns a test for whether the user or the task has downloaded a crate.
fn fetched(project: &Project) -> impl Fn(&(String, String)) -> bool {
    let homes = project.home("CARGO_HOME", ".cargo").into_iter().chain([project.data("cargo")]);
    let caches =
        Vec::from_iter(homes.flat_map(|home| files::children(&home.join("registry/cache"))));
    move |(name, version)| {
        caches.iter().any(|cache| cache.join(format!("{name}-{version}.crate")).exists())
    }
}

pub(super) struct Cargo;

impl Ecosystem for Cargo {
    fn propose(&self, directory: &Path) -> Option<Proposal> {
        let manifest = Some(text(directory, "Cargo.toml")).filter(|text| !text.is_empty())?;
        let is_workspace = manifest.contains("[workspace]");
        let all = if is_workspace { " --workspace" } else { "" };
        // Only Cargo knows which crates of the lock file this platform needs.
        let setup = format!(
            "test ${INSTALLED} && cargo tree{all} --offline >/dev/null 2>&1 || cargo fetch"
        );
        Some(Proposal {
            is_workspace,
            setup: Some(setup),
            ..Proposal::new("Rust project", &format!("cargo test{all}"), &["rs"])
        })
    }

    fn is_manifest(&self, file: &Path) -> bool {
        ["Cargo.toml", "Cargo.lock"].contains(&files::name(file))
    }

    fn outdated(&self, project: &Project) -> Vec<String> {
        let (root, mut names) = (&project.checkout.root, BTreeSet::new());
        // The lock file also has the crates of other platforms and features, which no build has fetched.
        for manifest in project.checkout.own("Cargo.toml") {
            let manifest =
                files::text(&root.join(manifest)).parse::<toml::Table>().unwrap_or_default();
            let listed =
                manifest.get("dependencies").and_then(toml::Value::as_table).into_iter().flatten();
            names.extend(
                listed
                    .filter(|(_, fields)| fields.get("optional").is_none())
                    .map(|(name, _)| name.clone()),
            );
        }
        let crates = Vec::from_iter(
            project.checkout.own("Cargo.lock").flat_map(|file| locked(&root.join(file))),
        );
        let is_fetched = fetched(project);
        names.retain(|name| {
            let mut versions = crates.iter().filter(|it| it.0 == *name).peekable();
            // Without isolation, Cargo downloads them by itself.
            project.needs.isolation.is_offline()
                && versions.peek().is_some()
                && !versions.any(&is_fetched)
        });
        names.into_iter().filter(|_| !root.join("vendor").exists()).collect()
    }

    fn unfetched(&self, project: &Project) -> Vec<String> {
        let new = Vec::from_iter(project.checkout.own("Cargo.lock").flat_map(|file| {
            &locked(&project.tree.join(file)) - &locked(&project.checkout.root.join(file))
        }));
        // A build fetches only the crates of this platform.
        let has_fetched = new.iter().any(fetched(project));
        new.into_iter()
            .filter(|_| !has_fetched)
            .map(|(name, version)| format!("{name}@{version}"))
            .collect()
    }

    /// The ignored files that choose the toolchain and the sources of dependencies.
    fn generated(&self, checkout: &Listing) -> Vec<PathBuf> {
        let names =
            ["rust-toolchain", "rust-toolchain.toml", ".cargo", ".cargo/config.toml", "vendor"];
        let packages = checkout.named("Cargo.toml").map(|manifest| files::parent(manifest));
        let paths = packages.flat_map(|package| names.map(|name| package.join(name)));
        let is_needed = |path: &PathBuf| {
            let real = checkout.root.join(path);
            match files::name(path) {
                // Otherwise it is Cargo's home.
                ".cargo" => !real.join("registry").exists(),
                "vendor" => {
                    files::text(&real.with_file_name(".cargo/config.toml")).contains("vendor")
                }
                _ => true,
            }
        };
        paths.filter(|path| checkout.ignored.contains(path)).filter(is_needed).collect()
    }

    /// Gives commands that may download crates a home for them, with links to those of the user.
    fn provide_caches(&self, project: &Project) -> io::Result<()> {
        let own = project.data("cargo");
        let users = project.home("CARGO_HOME", ".cargo");
        let Some(users) =
            users.filter(|_| has_own_home(project) && own.symlink_metadata().is_err())
        else {
            return Ok(());
        };
        for (part, depth) in
            [("registry/index", 5), ("registry/cache", 2), ("git/db", 1), ("bin", 1)]
        {
            caches::mirror(&users.join(part), &own.join(part), depth, usize::MAX)?;
        }
        let settings = CONFIGS.into_iter().chain(["credentials.toml"]);
        settings
            .filter(|name| users.join(name).exists())
            .try_for_each(|name| files::link(&users.join(name), &own.join(name)))
    }

    fn set_variables(&self, project: &Project, role: Role, _: &str, changes: &mut Changes<'_>) {
        if !is_used(&project.checkout) {
            return;
        }
        let here = project.tree.join(&project.subdirectory);
        let directories = here.ancestors().map(|directory| directory.join(".cargo"));
        let directories: Vec<_> = directories.chain(project.home("CARGO_HOME", ".cargo")).collect();
        let configured = |key: &str| {
            let mut configs =
                directories.iter().flat_map(|directory| CONFIGS.map(|name| directory.join(name)));
            configs.find_map(|file| {
                let table = files::text(&file).parse::<toml::Table>().ok()?;
                Some(file.parent()?.parent()?.join(table.get("build")?.get(key)?.as_str()?))
            })
        };
        // Cargo tells trees apart only by the times of their files. In a shared directory it would test another tree's build.
        for (names, key) in [
            (&["CARGO_TARGET_DIR", "CARGO_BUILD_TARGET_DIR"][..], "target-dir"),
            (&["CARGO_BUILD_BUILD_DIR"], "build-dir"),
        ] {
            let set =
                names.iter().find_map(|name| project.variable(name)).map(|path| here.join(path));
            let set = set.or_else(|| configured(key)).map(|path| normalized(&path));
            if let Some(shared) = set.filter(|path| !path.starts_with(&project.tree)) {
                let inside =
                    project.inside(&shared).filter(|path| project.checkout.is_ignored(path));
                changes.set(
                    names[0],
                    inside.map_or_else(|| project.data(key), |path| project.tree.join(path)),
                );
            }
        }
        if has_own_home(project) && role != Role::Setup {
            changes.set("CARGO_HOME", project.data("cargo"));
        }
        if project.is_offline(role) {
            changes.set("CARGO_NET_OFFLINE", "true");
        }
        // Its server is out of the sandbox's reach.
        let wrapper = project
            .variable("RUSTC_WRAPPER")
            .map(Into::into)
            .or_else(|| configured("rustc-wrapper"));
        if project.is_confined(role) && wrapper.is_some_and(|wrapper| wrapper.ends_with("sccache"))
        {
            changes.set("RUSTC_WRAPPER", "");
        }
    }

    /// Warns of a dependency whose relative path leaves the repository.
    fn warning(&self, checkout: &Listing) -> Option<String> {
        let pattern = Regex::new(r#"(?m)^[^#\n]*\bpath *= *"(\.\.[^"]*)""#).ok()?;
        checkout.own("Cargo.toml").find_map(|manifest| {
        let file = checkout.root.join(manifest);
        let leaves = |path: &Path| path.exists() && !path.starts_with(&checkout.root);
        let text = files::text(&file);
        let mut paths = pattern.captures_iter(&text).map(|found| found[1].to_owned());
        let path = paths.find(|path| leaves(&normalized(&files::parent(&file).join(path))))?;
        Some(format!(
            "{} depends on {path}, which a worktree lacks; make the path absolute, or use --in-place",
            manifest.display()
        ))
    })
    }
}
