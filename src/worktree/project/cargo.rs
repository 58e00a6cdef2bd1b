//! Cargo: a target directory per tree, and the user's registry.

use std::io;
use std::path::{Path, PathBuf};

use regex_lite::Regex;

use super::changes::{Changes, Role};
use super::listing::Listing;
use super::{Project, caches, files};
use crate::domain::paths::normalized;

const CONFIGS: [&str; 2] = ["config.toml", "config"];

fn is_used(checkout: &Listing) -> bool {
    checkout.named("Cargo.toml").next().is_some()
}

/// The ignored files that choose the toolchain and the sources of dependencies.
pub(super) fn generated(checkout: &Listing) -> Vec<PathBuf> {
    let names = ["rust-toolchain", "rust-toolchain.toml", ".cargo", ".cargo/config.toml", "vendor"];
    let packages = checkout.named("Cargo.toml").map(|manifest| files::parent(manifest));
    let paths = packages.flat_map(|package| names.map(|name| package.join(name)));
    let is_needed = |path: &PathBuf| {
        let real = checkout.root.join(path);
        match files::name(path) {
            // Otherwise it is Cargo's home.
            ".cargo" => !real.join("registry").exists(),
            "vendor" => files::text(&real.with_file_name(".cargo/config.toml")).contains("vendor"),
            _ => true,
        }
    };
    paths.filter(|path| checkout.ignored.contains(path)).filter(is_needed).collect()
}

fn has_own_home(project: &Project) -> bool {
    project.needs.is_sandboxed && project.needs.has_network && is_used(&project.checkout)
}

/// Gives an agent that may download crates a home for them, with links to those of the user.
pub(super) fn provide(project: &Project) -> io::Result<()> {
    let own = project.data("cargo");
    let users = project.home("CARGO_HOME", ".cargo");
    let Some(users) = users.filter(|_| has_own_home(project) && own.symlink_metadata().is_err())
    else {
        return Ok(());
    };
    for (part, depth) in [("registry/index", 5), ("registry/cache", 2), ("git/db", 1), ("bin", 1)] {
        caches::mirror(&users.join(part), &own.join(part), depth, usize::MAX)?;
    }
    let settings = CONFIGS.into_iter().chain(["credentials.toml"]);
    settings
        .filter(|name| users.join(name).exists())
        .try_for_each(|name| files::link(&users.join(name), &own.join(name)))
}

pub(super) fn set_variables(project: &Project, role: Role, changes: &mut Changes<'_>) {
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
        let set = names.iter().find_map(|name| project.variable(name)).map(|path| here.join(path));
        let set = set.or_else(|| configured(key)).map(|path| normalized(&path));
        if let Some(shared) = set.filter(|path| !path.starts_with(&project.tree)) {
            let inside = project.inside(&shared).filter(|path| project.checkout.is_ignored(path));
            changes.set(
                names[0],
                inside.map_or_else(|| project.data(key), |path| project.tree.join(path)),
            );
        }
    }
    if has_own_home(project) && role != Role::Setup {
        changes.set("CARGO_HOME", project.data("cargo"));
    } else if project.is_sandboxed(role) {
        changes.set("CARGO_NET_OFFLINE", "true");
    }
    // Its server is out of the sandbox's reach.
    let wrapper =
        project.variable("RUSTC_WRAPPER").map(Into::into).or_else(|| configured("rustc-wrapper"));
    if project.is_sandboxed(role) && wrapper.is_some_and(|wrapper| wrapper.ends_with("sccache")) {
        changes.set("RUSTC_WRAPPER", "");
    }
}

/// Warns of a dependency whose relative path leaves the repository.
pub(super) fn warning(checkout: &Listing) -> Option<String> {
    let pattern = Regex::new(r#"(?m)^[^#\n]*\bpath *= *"(\.\.[^"]*)""#).ok()?;
    checkout.named("Cargo.toml").find_map(|manifest| {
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
