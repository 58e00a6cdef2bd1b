//! Compares the packages that a Node project declares with those that are installed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;

use super::{MANIFEST, MODULES, SOURCES, dependencies, resolve};
use crate::agents::regex;
use crate::worktree::project::listing::{Listing, Work};
use crate::worktree::project::{Project, files};
use crate::worktree::remove::walk;

/// An install with pnpm or Yarn writes one of these.
const STATES: [&str; 3] =
    ["node_modules/.pnpm/lock.yaml", "node_modules/.yarn-integrity", ".yarn/install-state.gz"];
static IMPORT: LazyLock<Regex> =
    LazyLock::new(|| regex(r#"\b(?:require|import|from)[ (]*["']((?:@[\w.-]+/)?[\w.-]+)"#));

/// The dependencies that the tree asks for in another version than the checkout, and that nobody has installed.
pub(super) fn missing(project: &Project, tree: &Listing) -> Vec<String> {
    let mut missing = Vec::new();
    for manifest in tree.named(MANIFEST) {
        let package = files::parent(manifest);
        let [old, new] =
            [&project.checkout.root, &tree.root].map(|root| files::json(&root.join(manifest)));
        for (name, wanted) in
            dependencies(&new).filter(|new| dependencies(&old).all(|old| old != *new))
        {
            let version = |root: &Path| {
                Some(
                    files::json(&resolve(root, package, name)?.join(MANIFEST))["version"]
                        .to_string(),
                )
            };
            let is_installed = match version(&tree.root) {
                Some(found) => {
                    wanted.contains(found.trim_matches('"'))
                        || dependencies(&old).all(|(other, _)| other != name)
                        || Some(found) != version(&project.checkout.root)
                }
                None => package.ancestors().any(|outer| {
                    files::text(&tree.root.join(outer).join(".pnp.cjs"))
                        .contains(&format!("[\"{name}\","))
                }),
            };
            missing.extend((!is_installed).then(|| format!("{name}@{wanted}")));
        }
    }
    missing
}

/// Whether some manifest has dependencies, and none has an installation beside it.
pub(super) fn is_bare(checkout: &Listing) -> bool {
    let manifests = || checkout.own(MANIFEST).map(|file| checkout.root.join(file));
    let is_installed =
        |file: PathBuf| [MODULES, ".pnp.cjs"].iter().any(|it| file.with_file_name(it).exists());
    !manifests().any(is_installed)
        && manifests().any(|file| dependencies(&files::json(&file)).next().is_some())
}

/// The dependencies that a checkout lacks, or has in another version than npm has locked.
pub(super) fn outdated(checkout: &Listing) -> Vec<String> {
    let mut names = Vec::new();
    // Other manifests may belong to examples, which nobody installs.
    let roots = checkout
        .own(MANIFEST)
        .filter(|file| checkout.root.join(file).with_file_name(MODULES).is_dir());
    for root in roots.map(|file| files::parent(file)) {
        let lock = files::json(&checkout.root.join(root).join("package-lock.json"));
        let members = lock["packages"].as_object().into_iter().flatten().map(|(path, _)| path);
        let members = members.filter(|path| !path.is_empty() && !path.contains(MODULES));
        for package in members.map(|path| root.join(path)).chain([root.into()]) {
            let manifest = files::json(&checkout.root.join(&package).join(MANIFEST));
            let is_current = |name: &&str| {
                let Some(found) = resolve(&checkout.root, &package, name) else { return false };
                let path = found
                    .strip_prefix(checkout.root.join(root))
                    .unwrap_or(&found)
                    .to_string_lossy();
                let locked = lock["packages"][&*path].get("version");
                locked.is_none_or(|locked| *locked == files::json(&found.join(MANIFEST))["version"])
            };
            let has_pnp = checkout.root.join(root).join(".pnp.cjs").exists();
            names.extend(
                dependencies(&manifest)
                    .map(|(name, _)| name)
                    .filter(|name| !has_pnp && !is_current(name))
                    .map(String::from),
            );
        }
    }
    names
}

/// A lock file or a patch that differs from the checkout's, while the installed packages do not follow it.
pub(in crate::worktree::project) fn unapplied<'a>(
    project: &Project,
    tree: &'a Listing,
) -> Option<&'a PathBuf> {
    let both = |file: &Path| [&project.checkout.root, &tree.root].map(|root| root.join(file));
    // A copy keeps the time of its original.
    let is_unchanged = |file: &Path| {
        let [old, new] = both(file).map(|path| files::modified(&path));
        old.is_some() && old == new
    };
    tree.tracked.iter().find(|file| match files::name(file) {
        "package-lock.json" => {
            let [old, new] = both(file).map(|path| files::json(&path));
            new["packages"].as_object().into_iter().flatten().any(|(path, locked)| {
                let installed =
                    || files::json(&tree.root.join(file).with_file_name(path).join(MANIFEST));
                let wanted = &locked["version"];
                path.contains(MODULES)
                    && *wanted != old["packages"][path]["version"]
                    && installed().get("version").is_some_and(|found| found != wanted)
            })
        }
        "pnpm-lock.yaml" | "yarn.lock" => {
            let [old, new] = both(file).map(|path| files::text(&path));
            let old: BTreeSet<&str> = old.lines().collect();
            let is_hash = |line: &str| {
                ["integrity", "checksum:", "patch_hash"].iter().any(|word| line.contains(word))
            };
            new.lines().any(|line| is_hash(line) && !old.contains(line))
                && STATES.iter().any(|state| is_unchanged(&file.with_file_name(state)))
        }
        name if name.ends_with(".patch") => {
            let [old, new] = both(file).map(|path| files::text(&path));
            let patched = new
                .lines()
                .filter_map(|line| line.strip_prefix("+++ b/"))
                .filter(|path| path.starts_with(MODULES));
            let mut patched =
                patched.map(|path| files::parent(file).with_file_name(path)).peekable();
            old != new && patched.peek().is_some() && patched.all(|path| is_unchanged(&path))
        }
        _ => false,
    })
}

/// The imported packages that the agent has removed from the manifests, or installed without adding them.
pub(super) fn undeclared(project: &Project, work: &Work) -> BTreeSet<String> {
    let (checkout, tree) = (&project.checkout, &work.tree);
    let [old, new] = [checkout, tree].map(|listing| {
        Vec::from_iter(listing.own(MANIFEST).map(|file| files::json(&listing.root.join(file))))
    });
    let is_declared = |name: &str| {
        let lists = ["dependencies", "devDependencies", "peerDependencies", "optionalDependencies"];
        new.iter().any(|manifest| {
            manifest["name"] == name || lists.iter().any(|list| manifest[list].get(name).is_some())
        })
    };
    let removed: BTreeSet<&str> = old
        .iter()
        .flat_map(dependencies)
        .map(|(name, _)| name)
        .filter(|name| !is_declared(name))
        .collect();
    let mut names = BTreeSet::new();
    for file in work.sources(SOURCES).filter(|file| !removed.is_empty() || work.is_new(file)) {
        let is_added = |name: &str| {
            resolve(&tree.root, file, name).is_some()
                && resolve(&checkout.root, file, name).is_none()
        };
        let text = files::text(&tree.root.join(file));
        let code = text.lines().filter(|line| !line.trim_start().starts_with(['/', '*']));
        let imported = code
            .flat_map(|line| IMPORT.captures_iter(line))
            .filter_map(|found| Some(found.get(1)?.as_str()));
        let packages = imported.filter(|name| !name.starts_with('.') && !is_declared(name));
        names.extend(
            packages.filter(|name| removed.contains(name) || is_added(name)).map(String::from),
        );
    }
    names
}

/// The code in the copies of `node_modules` that the agent has changed, other than by an install or a patch file.
pub(in crate::worktree::project) fn edited(project: &Project, work: &Work) -> BTreeSet<PathBuf> {
    let mut written = BTreeSet::new();
    for modules in project.provided.iter().filter(|path| path.ends_with(MODULES)) {
        walk(&project.tree.join(modules), &mut |path, found| {
            if files::has_extension(path, SOURCES)
                && found.modified().is_ok_and(|at| at > work.since)
            {
                written.extend(path.strip_prefix(&project.tree).ok().map(PathBuf::from));
            }
        });
    }
    let patches: String =
        work.sources(&["patch"]).map(|file| files::text(&project.tree.join(file))).collect();
    written.retain(|file| {
        let [old, new] = [&project.checkout.root, &project.tree].map(|root| root.join(file));
        package_of(file).is_some_and(|(package, name)| {
            !work.is_new(&package.join(MANIFEST))
                && !patches.contains(&format!("{MODULES}/{name}/"))
        }) && old.exists()
            && files::text(&old) != files::text(&new)
    });
    written
}

/// The directory and the name of the package that has this file. Hidden directories have caches and generated code.
fn package_of(file: &Path) -> Option<(&Path, &str)> {
    let modules = file.ancestors().find(|outer| outer.ends_with(MODULES))?;
    let named = file
        .ancestors()
        .filter_map(|outer| Some((outer, outer.strip_prefix(modules).ok()?.to_str()?)));
    let mut visible = named.filter(|(_, name)| !name.is_empty() && !name.starts_with('.'));
    visible.find(|(_, name)| name.matches('/').count() == usize::from(name.starts_with('@')))
}
