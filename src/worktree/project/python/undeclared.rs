//! Finds the packages that an agent's code uses, and that a fresh install of its branch would lack.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::requirements::{
    distribution_of, is_installed, is_manifest, name_of, project_name, requirements,
};
use crate::worktree::project::listing::Work;
use crate::worktree::project::{Project, files};

/// Plugins that an agent may install for its own test runs. Tests do not depend on them.
const TOOLS: [&str; 4] = ["pytest-cov", "pytest-xdist", "pytest-timeout", "anyio"];

/// The agent has removed these from the manifests, or installed them without a matching entry.
pub(super) fn undeclared(project: &Project, work: &Work) -> BTreeSet<String> {
    let [old, new] = [&project.checkout, &work.tree].map(|listing| {
        let manifests =
            listing.tracked.iter().filter(|file| is_manifest(file) && listing.is_own(file));
        Vec::from_iter(manifests.flat_map(|file| requirements(&listing.root.join(file))))
    });
    let removed: BTreeSet<String> =
        old.iter().filter(|line| !new.contains(line)).map(|line| name_of(line)).collect();
    let (imported, mentioned) =
        (LazyCell::new(|| imported(work)), LazyCell::new(|| mentioned(work)));
    let is_imported = |metadata: &Path| {
        let record = files::text(&metadata.join("RECORD"));
        record
            .lines()
            .filter_map(|line| line.split(['/', '.']).next())
            .any(|module| imported.contains(module))
    };
    // The project is not its own dependency, even if its docs pin an old release of it.
    let manifests = work.tree.tracked.iter().filter(|file| is_manifest(file));
    let own_packages: BTreeSet<String> =
        manifests.filter_map(|file| project_name(work.tree.root.join(file).parent()?)).collect();
    let mut names = BTreeSet::new();
    for env in &project.pythons {
        let users: Vec<PathBuf> = env.sites.iter().flat_map(|site| files::children(site)).collect();
        let known: BTreeSet<String> =
            users.iter().filter_map(|entry| Some(distribution_of(entry)?.0)).collect();
        let own = files::children(&env.own_site()).into_iter().filter(|entry| work.is_new(entry));
        for (entry, is_new) in
            own.map(|entry| (entry, true)).chain(users.into_iter().map(|entry| (entry, false)))
        {
            let foreign = distribution_of(&entry).filter(|(name, _)| !own_packages.contains(name));
            let Some((name, version)) = foreign else { continue };
            let is_plugin = || {
                is_new
                    && !TOOLS.contains(&&*name)
                    && files::text(&entry.join("entry_points.txt")).contains("[pytest11]")
            };
            let mut bounds = new.iter().filter(|line| name_of(line) == name).peekable();
            if is_new && bounds.peek().is_some() && !bounds.any(|line| is_installed(project, line))
            {
                names.insert(format!("{name} {version}"));
            } else if (removed.contains(&name) || !known.contains(&name))
                && !mentioned.contains(&name)
                && (is_imported(&entry) || is_plugin())
            {
                names.insert(name.clone());
            }
        }
    }
    names
}

/// The top-level modules in the import statements of the tree.
fn imported(work: &Work) -> BTreeSet<String> {
    let mut modules = BTreeSet::new();
    for file in work.sources(&["py"]) {
        for line in files::text(&work.tree.root.join(file)).lines() {
            let list = match line.trim().split_once(' ') {
                Some(("import", list)) => list,
                Some(("from", rest)) => rest.split(',').next().unwrap_or_default(),
                // Settings name modules in strings, as in Django's `MIDDLEWARE`.
                None if line.trim().starts_with(['"', '\'']) && line.contains('.') => {
                    &line.trim()[1..]
                }
                _ => continue,
            };
            modules.extend(
                list.split(',')
                    .filter_map(|name| name.trim().split([' ', '.']).next())
                    .map(String::from),
            );
        }
    }
    modules.remove("");
    modules
}

/// Every word that may name a package, in the manifests and in the lock files that the agent has updated.
fn mentioned(work: &Work) -> BTreeSet<String> {
    let is_list = |file: &&PathBuf| {
        is_manifest(file)
            || ["Pipfile", "environment.yml", "requirements.in"].contains(&files::name(file))
            || files::has_extension(file, &["lock"]) && work.is_new(file)
    };
    let texts: Vec<String> = work
        .tree
        .tracked
        .iter()
        .filter(is_list)
        .map(|file| files::text(&work.tree.root.join(file)))
        .collect();
    let code = texts
        .iter()
        .flat_map(|text| text.lines())
        .filter(|line| !line.trim_start().starts_with('#'));
    code.flat_map(|line| line.split(['"', '\'', ' '])).map(name_of).collect()
}
