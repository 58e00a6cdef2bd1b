//! npm, pnpm, Yarn and Bun: a copy of the installed packages, whose workspace links lead into the tree.

mod propose;
mod requirements;

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use regex_lite::{Captures, Regex};
use serde_json::Value;

pub(super) use requirements::{edited, unapplied};

use super::build::Build;
use super::changes::{Changes, Role};
use super::ecosystem::Ecosystem;
use super::listing::{Listing, Work};
use super::propose::Proposal;
use super::{Project, files};
use crate::domain::paths::normalized;
use crate::process::disk::{found, is_real};
use crate::worktree::remove::delete_all;

const MODULES: &str = "node_modules";
const MANIFEST: &str = "package.json";
const LOCKS: [&str; 5] =
    ["package-lock.json", "pnpm-lock.yaml", "yarn.lock", "bun.lock", "bun.lockb"];
const INSTALLED: [&str; 8] = [
    MODULES,
    ".pnp.cjs",
    ".pnp.data.json",
    ".pnp.loader.mjs",
    ".yarn/cache",
    ".yarn/install-state.gz",
    ".yarn/releases",
    ".yarn/unplugged",
];
const PNPM_STATE: &str = "node_modules/.modules.yaml";
const SOURCES: &[&str] = &["js", "jsx", "mjs", "cjs", "ts", "tsx", "mts", "cts", "vue", "svelte"];

fn is_installed(path: &Path) -> bool {
    INSTALLED.iter().any(|name| path.ends_with(name))
}

/// `npm ci` empties `node_modules` before it fails without the network. This makes room for a new copy.
pub(super) fn remove_emptied(project: &Project) -> io::Result<()> {
    let of_npm = project
        .provided
        .iter()
        .filter(|path| project.checkout.root.join(path).join(".package-lock.json").exists());
    let copies = of_npm.map(|path| project.tree.join(path)).filter(|path| is_real(path));
    copies.filter(|path| !files::has_file(path)).try_for_each(|path| delete_all(&path))
}

/// Plug'n'Play finds Yarn's global cache by relative paths. In a virtual package, a number counts the `..` instead.
fn rebased(project: &Project, directory: &Path, text: &str) -> String {
    let location =
        r#"("packageLocation": ?")(?:(\./\.yarn/__virtual__/[^/]+)/(\d+)/|((?:\.\./)+))([^"]*)"#;
    let Ok(location) = Regex::new(location) else { return text.into() };
    let rebase = |found: &Captures<'_>| {
        let (base, up) = match found.get(3).and_then(|count| count.as_str().parse::<u8>().ok()) {
            Some(count) => (directory.join(".yarn"), "../".repeat(count.into())),
            None => (directory.to_owned(), found.get(4)?.as_str().to_owned()),
        };
        let target = normalized(&project.checkout.root.join(&base).join(up + &found[5]));
        if target.starts_with(&project.checkout.root) {
            return None;
        }
        let base = project.tree.join(base);
        let mut outer = base.ancestors().enumerate();
        let (count, rest) =
            outer.find_map(|(count, outer)| Some((count, target.strip_prefix(outer).ok()?)))?;
        let up = found
            .get(2)
            .map_or_else(|| "../".repeat(count), |start| format!("{}/{count}/", start.as_str()));
        Some(format!("{}{up}{}/", &found[1], rest.display()))
    };
    location
        .replace_all(text, |found: &Captures<'_>| rebase(found).unwrap_or_else(|| found[0].into()))
        .into()
}

/// The state files of pnpm in the tree.
fn pnpm_states(project: &Project) -> impl Iterator<Item = PathBuf> {
    let states =
        project.checkout.named(MANIFEST).map(|manifest| manifest.with_file_name(PNPM_STATE));
    let states = states.map(|state| project.tree.join(state));
    states.filter(|state| is_real(state))
}

fn outputs(listing: &Listing) -> Vec<Build> {
    let mut builds: Vec<Build> = Vec::new();
    for manifest in listing.named(MANIFEST) {
        let (package, fields) =
            (files::parent(manifest), files::json(&listing.root.join(manifest)));
        let mut open =
            Vec::from(["main", "module", "types", "bin", "exports"].map(|name| &fields[name]));
        let mut entries = Vec::new();
        while let Some(value) = open.pop() {
            entries.extend(value.as_str().map(|entry| (entry, SOURCES)));
            open.extend(value.as_object().into_iter().flat_map(|inner| inner.values()));
            open.extend(value.as_array().into_iter().flatten());
        }
        if listing.tracked.contains(&package.join("binding.gyp")) {
            entries.push(("build", Build::NATIVE));
        }
        for (entry, sources) in entries {
            let entry = normalized(&package.join(entry));
            let output = entry.ancestors().find(|outer| listing.ignored.contains(*outer));
            let is_new = |output: &&Path| builds.iter().all(|build| build.output != **output);
            if let Some(output) = output.filter(|output| !is_installed(output)).filter(is_new) {
                builds.push(Build { output: output.into(), package: package.into(), sources });
            }
        }
    }
    builds
}

fn dependencies(manifest: &Value) -> impl Iterator<Item = (&str, &str)> {
    let lists = ["dependencies", "devDependencies"]
        .into_iter()
        .filter_map(|list| manifest[list].as_object());
    lists.flatten().filter_map(|(name, version)| Some((name.as_str(), version.as_str()?)))
}

/// The directory from which `package` imports `name`.
fn resolve(root: &Path, package: &Path, name: &str) -> Option<PathBuf> {
    package
        .ancestors()
        .find_map(|outer| root.join(outer).join(MODULES).join(name).canonicalize().ok())
}

/// A workspace package that the tree would import from the checkout, since a command has linked `node_modules`.
pub(super) fn foreign_package(project: &Project, tree: &Listing) -> Option<String> {
    tree.named(MANIFEST).find_map(|manifest| {
        let name = files::json(&tree.root.join(manifest))["name"].as_str()?.to_owned();
        let users = project.checkout.root.join(files::parent(manifest));
        let mut linked = tree.untracked.iter().filter(|path| path.ends_with(MODULES));
        linked
            .any(|modules| {
                resolve(&tree.root, files::parent(modules), &name) == Some(users.clone())
            })
            .then_some(name)
    })
}

pub(super) struct Node;

impl Ecosystem for Node {
    fn propose(&self, directory: &Path) -> Option<Proposal> {
        propose::propose(directory)
    }

    fn alternatives(&self, directory: &Path) -> Vec<Proposal> {
        propose::alternatives(directory)
    }

    fn is_manifest(&self, file: &Path) -> bool {
        [MANIFEST, "pnpm-workspace.yaml"].contains(&files::name(file))
            || LOCKS.contains(&files::name(file))
    }

    /// The ignored files through which packages are imported, such as `dist`.
    fn generated(&self, checkout: &Listing) -> Vec<PathBuf> {
        outputs(checkout).into_iter().map(|build| build.output).collect()
    }

    /// What the package manager has installed in the checkout, for the packages that the tree has.
    fn installed(&self, project: &Project) -> Vec<PathBuf> {
        let paths = project
            .checkout
            .untracked
            .iter()
            .filter(|path| is_installed(path) || path.ends_with(".yarn"));
        // The rest of `.yarn`, such as patches, is work.
        let parts = |path: &PathBuf| match path.ends_with(".yarn") {
            true => files::children(&project.checkout.root.join(path))
                .iter()
                .map(|part| path.join(files::name(part)))
                .collect(),
            false => vec![path.clone()],
        };
        paths
            .filter(|path| project.tree.join(files::parent(path)).is_dir())
            .flat_map(parts)
            .filter(|path| is_installed(path))
            .collect()
    }

    fn provide(&self, project: &Project, new: &[PathBuf], _: &str) -> io::Result<()> {
        for path in new.iter().filter(|path| is_installed(path)) {
            let (from, to) = (project.checkout.root.join(path), project.tree.join(path));
            // A copy that was cut short must not pass for a whole one.
            let draft = project.protected("draft");
            delete_all(&draft)?;
            project.copy(&from, &draft)?;
            if files::name(path).starts_with(".pnp.") {
                files::write(
                    &draft,
                    rebased(project, files::parent(path), &files::text(&from)),
                    0o755,
                )?;
            }
            // pnpm's scripts and its state have absolute paths.
            let state = files::children(&draft)
                .into_iter()
                .filter(|file| files::name(file).starts_with(".pnpm-"));
            let bins = [".bin", ".pnpm/node_modules/.bin"].map(|bin| draft.join(bin));
            let scripts =
                bins.iter().filter(|bin| !bin.is_symlink()).flat_map(|bin| files::children(bin));
            for file in state.chain(scripts).filter(|file| !file.is_symlink()) {
                let old = files::text(&file);
                let new = project.rewritten(&old);
                if new != old {
                    files::write(&file, new, 0o755)?;
                }
            }
            fs::create_dir_all(files::parent(&to))?;
            found(fs::rename(draft, to))?;
        }
        Ok(())
    }

    /// npm names a project after its directory if the manifest has no name.
    fn after_install(&self, project: &Project) -> io::Result<()> {
        let [own, users] = [&project.tree, &project.checkout.root].map(|root| root.join(LOCKS[0]));
        let field = |name: &str| format!("\"name\": {}", Value::from(name));
        let (text, wrong) = (files::text(&own), field(files::name(&project.tree)));
        if own.is_symlink() || !text.contains(&wrong) {
            return Ok(());
        }
        let lock = files::json(&users);
        let name = lock["name"].as_str().unwrap_or(files::name(&project.checkout.root));
        files::write(&own, text.replace(&wrong, &field(name)), 0o644)
    }

    /// pnpm adds packages only from the store that it has used before, and the sandbox cannot write to the user's.
    fn provide_caches(&self, project: &Project) -> io::Result<()> {
        let store =
            Regex::new(r#"(?m)^( *"?storeDir"?: ).*/(v\d+)['"]?"#).map_err(io::Error::other)?;
        let moved = |found: &Captures<'_>| {
            format!(
                "{}{}",
                &found[1],
                Value::from(project.data("pnpm").join(&found[2]).to_string_lossy())
            )
        };
        pnpm_states(project).filter(|_| project.has_own_stores()).try_for_each(|state| {
            files::write(&state, &*store.replace(&files::text(&state), moved), 0o644)
        })
    }

    fn set_variables(&self, project: &Project, role: Role, _: &str, changes: &mut Changes<'_>) {
        // Turborepo shares the checkout's cache with all worktrees, and replays the results of tests from it.
        if ["turbo.json", "turbo.jsonc"]
            .iter()
            .any(|name| project.checkout.named(name).next().is_some())
        {
            changes.set("TURBO_CACHE_DIR", project.data("turbo"));
        }
        if project.checkout.named("nx.json").next().is_some() {
            changes.set("NX_CACHE_DIRECTORY", project.data("nx/cache"));
            changes.set("NX_WORKSPACE_DATA_DIRECTORY", project.data("nx/workspace"));
            if project.is_confined(role) {
                // Both need Unix sockets, and Nx hangs without them.
                changes.set("NX_DAEMON", "false");
                changes.set("NX_ISOLATE_PLUGINS", "false");
            }
        }
        // npm warns of settings that only pnpm knows.
        if pnpm_states(project).next().is_some()
            || project.checkout.named("pnpm-lock.yaml").next().is_some()
        {
            for prefix in ["npm_config", "pnpm_config"] {
                // By default it would create hard links to the user's store.
                changes.set(&format!("{prefix}_package_import_method"), "clone-or-copy");
                if project.has_own_stores() && role != Role::Setup {
                    changes.set(&format!("{prefix}_store_dir"), project.data("pnpm"));
                }
            }
            changes.set("pnpm_config_verify_deps_before_run", "false");
        }
        if project.is_confined(role) {
            // Its notice would end the output of each command, since it cannot remember that it has shown it.
            changes.set("npm_config_update_notifier", "false");
        }
        if project.is_confined(role) && !project.is_offline(role) {
            changes.set("npm_config_cache", project.data("npm"));
            changes.set("BUN_INSTALL_CACHE_DIR", project.data("bun"));
        }
        // Plug'n'Play reads the packages from that folder, so it moves only if something may be installed.
        let has_installs = project.needs.is_sandboxed && project.needs.has_network
            || role == Role::Install && project.is_confined(role);
        if has_installs
            && role != Role::Setup
            && project.checkout.named("yarn.lock").next().is_some()
        {
            changes.set("YARN_GLOBAL_FOLDER", project.data("yarn"));
        }
    }

    /// What does not follow the sources by itself: compiled packages, and those that were installed as copies.
    fn builds(&self, _: &Project, listing: &Listing) -> Vec<Build> {
        let mut builds = outputs(listing);
        let manifests = listing
            .named(MANIFEST)
            .map(|file| (files::parent(file), files::json(&listing.root.join(file))));
        let manifests: Vec<(&Path, Value)> = manifests.collect();
        for (package, fields) in &manifests {
            for (name, version) in dependencies(fields) {
                let source = match version.split_once(':') {
                    Some(("file", path)) => Some(normalized(&package.join(path))),
                    Some(("workspace", _)) => manifests
                        .iter()
                        .find(|(_, other)| other["name"] == name)
                        .map(|(path, _)| path.into()),
                    _ => None,
                };
                if let Some(source) = source
                    && let Some(copy) = resolve(&listing.root, package, name)
                    && let Ok(copy) = copy.strip_prefix(&listing.root)
                    && copy.iter().any(|part| part == MODULES)
                {
                    builds.push(Build { output: copy.into(), package: source, sources: SOURCES });
                }
            }
        }
        builds
    }

    fn outdated(&self, project: &Project) -> Vec<String> {
        requirements::outdated(&project.checkout)
    }

    fn is_bare(&self, project: &Project) -> bool {
        requirements::is_bare(&project.checkout)
    }

    fn missing(&self, project: &Project, tree: &Listing) -> Vec<String> {
        requirements::missing(project, tree)
    }

    fn undeclared(&self, project: &Project, work: &Work) -> BTreeSet<String> {
        requirements::undeclared(project, work)
    }
}
