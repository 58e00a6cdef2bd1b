//! The project's own packages in an environment: editable installs, and copies that would hide an edit.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use percent_encoding::percent_decode_str;
use toml::Value;

use super::requirements::{distribution_of, manifest, project_name, select};
use super::{Environment, literal};
use crate::process::disk::is_real;
use crate::worktree::project::build::Build;
use crate::worktree::project::listing::below;
use crate::worktree::project::paths::paths_in;
use crate::worktree::project::{Project, files};
use crate::worktree::remove::walk;

/// The first `.pth` file. While it runs, the last entry of `sys.path` is its own directory.
const SOURCES: &str = "00-leasehold-1.pth";
const LAST: &str = "zzz-leasehold.pth";
const URL: &str = "direct_url.json";

/// A distribution that was built from this repository.
struct Install {
    /// Its `.dist-info`.
    metadata: PathBuf,
    /// Its directory in the repository.
    package: PathBuf,
    is_editable: bool,
}

impl Install {
    /// Its files, relative to the package directory of its environment.
    fn files(&self) -> Vec<PathBuf> {
        let record = files::text(&self.metadata.join("RECORD"));
        let paths = record.lines().filter_map(|line| line.rsplitn(3, ',').last());
        let paths = paths.map(|path| path.trim_matches('"'));
        let is_inside = |path: &&str| {
            !path.starts_with('/') && !path.contains("../") && !path.ends_with(".pyc")
        };
        paths.filter(is_inside).map(Into::into).collect()
    }

    /// The modules that are imported from elsewhere than the sources.
    fn copies(&self) -> Vec<PathBuf> {
        let mut paths = self.files();
        if self.is_editable {
            // A strict editable install has a directory of links below `build`.
            let site = files::parent(&self.metadata);
            for file in std::mem::take(&mut paths)
                .iter()
                .filter(|file| files::has_extension(file, &["pth"]))
            {
                let links = PathBuf::from(files::text(&site.join(file)).trim_end());
                if links.is_absolute() && files::name(&links).starts_with("__editable__.") {
                    walk(&links, &mut |path, _| {
                        paths.extend(path.strip_prefix(&links).ok().map(Into::into))
                    });
                }
            }
        }
        paths.retain(|path| files::has_extension(path, &["py", "so"]));
        paths
    }

    /// The directories of the tree that have all of the copied modules. Nothing if the build has generated or renamed some.
    fn source_roots(&self, project: &Project) -> Option<BTreeSet<PathBuf>> {
        let (mut roots, mut copies) = (BTreeSet::new(), self.copies());
        // A regular package hides the copy of a module that the task has deleted from it. A namespace package does not.
        let has = |root: &PathBuf, module: &Path| {
            let is_package =
                |outer: &Path| project.tree.join(root).join(outer).join("__init__.py").exists();
            project.tree.join(root).join(module).exists()
                || project.checkout.tracked.contains(&root.join(module))
                    && module.ancestors().any(is_package)
        };
        for module in &copies {
            if !roots.iter().any(|root| has(root, module)) {
                let sources = below(&project.checkout.tracked, &self.package)
                    .filter(|file| file.ends_with(module));
                let source = sources.min_by_key(|file| file.iter().count());
                roots.extend(
                    source
                        .and_then(|file| file.ancestors().nth(module.iter().count()))
                        .map(Into::into),
                );
            }
        }
        copies.retain(|module| !roots.iter().any(|root| has(root, module)));
        copies.is_empty().then(|| roots.iter().map(|root| project.tree.join(root)).collect())
    }

    /// Whether its finder uses a build directory in the checkout, as that of meson-python does.
    fn needs_checkout(&self, project: &Project) -> bool {
        let finders = self
            .files()
            .into_iter()
            .filter(|file| self.is_editable && files::has_extension(file, &["py"]));
        let mut paths = finders
            .flat_map(|file| paths_in(&files::text(&files::parent(&self.metadata).join(file))));
        paths.any(|path| project.inside(&path).is_some() && path.join("build.ninja").exists())
    }
}

fn installs(project: &Project, site: &Path) -> Vec<Install> {
    // A release of the project may have come from an index.
    let named = |package: &Path| {
        Some((project_name(&project.checkout.root.join(package))?, package.to_owned()))
    };
    let names: Vec<(String, PathBuf)> =
        project.subdirectory.ancestors().filter_map(named).collect();
    let install = |metadata: PathBuf| {
        let origin = files::json(&metadata.join(URL));
        let local = origin["url"].as_str().and_then(|url| {
            let path = PathBuf::from(
                &*percent_decode_str(url.strip_prefix("file://")?).decode_utf8().ok()?,
            );
            let package = path
                .strip_prefix(&project.tree)
                .ok()
                .map(Into::into)
                .or_else(|| project.inside(&path))?;
            (path.is_dir() && !project.checkout.is_ignored(&package)).then_some(package)
        });
        let by_name = || {
            let name = distribution_of(&metadata)?.0;
            names.iter().find(|(own, _)| *own == name).map(|(_, package)| package.clone())
        };
        let is_editable = origin["dir_info"]["editable"] == true;
        Some(Install { package: local.or_else(by_name)?, metadata, is_editable })
    };
    let entries = files::children(site).into_iter();
    entries.filter(|path| files::has_extension(path, &["dist-info"])).filter_map(install).collect()
}

/// The installs that a layer imports. One in the layer hides that of the user.
fn effective(project: &Project, env: &Environment) -> Vec<Install> {
    let (mut all, mut seen) = (installs(project, &env.own_site()), BTreeSet::new());
    all.extend(env.sites.iter().flat_map(|site| installs(project, site)));
    all.retain(|install| seen.insert(distribution_of(&install.metadata).map(|(name, _)| name)));
    all
}

/// Whether the checkout was installed as a copy. The system may have a release of the project that nobody tests with.
pub(super) fn has_copy(project: &Project, env: &Environment) -> bool {
    effective(project, env)
        .iter()
        .any(|install| install.metadata.join(URL).exists() && !install.copies().is_empty())
}

/// Copies the editable installs into a layer, so that an installer replaces them there.
pub(super) fn copy_editables(project: &Project, site: &Path, own: &Path) -> io::Result<()> {
    for install in installs(project, site).iter().filter(|install| install.is_editable) {
        for file in install.files() {
            let (from, to) = (site.join(&file), own.join(&file));
            if from.is_symlink() || !files::is_free(own, &file) {
                continue;
            }
            if files::has_extension(&file, &["py", "json"]) {
                files::write(&to, project.rewritten(&files::text(&from)), 0o644)?;
            } else if file.ends_with("RECORD") {
                // Uninstalling deletes every file in RECORD, so drop absolute paths: they point to the user's files.
                let record = files::text(&from);
                let relative =
                    record.split_inclusive('\n').filter(|line| !line.starts_with(['/', '"']));
                files::write(&to, relative.collect::<String>(), 0o644)?;
            } else {
                project.copy(&from, &to)?;
            }
        }
    }
    Ok(())
}

/// Puts the tree's sources before the installed copies of them.
pub(super) fn prefer_sources(project: &Project, env: &Environment) -> io::Result<()> {
    let own = env.own_site();
    if !is_real(&own) {
        return Ok(());
    }
    let is_hiding = installs(project, &own).iter().any(|install| install.is_editable)
        && env
            .sites
            .iter()
            .flat_map(|site| installs(project, site))
            .any(|install| !install.is_editable);
    if is_hiding {
        // The paths and finders of an editable install come last, after the user's copy.
        let sites: Vec<String> = env.sites.iter().map(|site| literal(site)).collect();
        let paths = format!("sys.path.sort(key=lambda path: path in [{}])", sites.join(", "));
        let finders = "sys.meta_path.sort(key=lambda finder: getattr(finder, '__name__', '') == 'PathFinder')";
        files::write(&own.join(LAST), format!("import sys; {paths}; {finders}\n"), 0o644)?;
    }
    let roots =
        effective(project, env).into_iter().filter_map(|install| install.source_roots(project));
    let line = |root: PathBuf| format!("import sys; sys.path.insert(-1, {})\n", literal(&root));
    files::write(&own.join(SOURCES), roots.flatten().map(line).collect::<String>(), 0o644)
}

/// The packages of the project that are imported from elsewhere than the tree, and were not installed `since`.
pub(in crate::worktree::project) fn foreign_packages(
    project: &Project,
    check: &str,
    since: Option<SystemTime>,
) -> BTreeSet<String> {
    let is_named = |env: &&Environment| {
        let name = format!("{}/bin/", files::name(&env.layer));
        env.layer.starts_with(&project.tree)
            && (check.contains(&name) || name == ".venv/bin/" && check.contains("uv run"))
    };
    // Otherwise the environment of another project would count, if it is active in the user's shell.
    let named: Vec<&Environment> = project.pythons.iter().filter(is_named).collect();
    let mut names = BTreeSet::new();
    for env in if named.is_empty() { project.pythons.iter().collect() } else { named } {
        // A command may have replaced a layer by a link to the user's environment.
        let is_linked = project.tree != project.checkout.root && !is_real(&env.own_site());
        for install in effective(project, env) {
            let origin = files::json(&install.metadata.join(URL));
            let url =
                percent_decode_str(origin["url"].as_str().unwrap_or_default()).decode_utf8_lossy();
            let source = Path::new(url.trim_start_matches("file://"));
            let is_of_other_clone = install.is_editable
                && !source.starts_with(&project.tree)
                && project.inside(source).is_none();
            let is_fresh = install
                .metadata
                .metadata()
                .and_then(|found| found.modified())
                .is_ok_and(|at| since.is_some_and(|since| at > since));
            let is_copy =
                install.source_roots(project).is_none_or(|roots| is_linked && !roots.is_empty());
            if !is_fresh && (is_copy || is_of_other_clone || install.needs_checkout(project)) {
                let name = distribution_of(&install.metadata).map(|(name, _)| name);
                names.extend(name.map(|name| format!("{name} of {}", env.prefix.display())));
            }
        }
    }
    names
}

/// The extension modules that editable installs keep in the environment.
pub(super) fn extensions(project: &Project) -> Vec<Build> {
    let mut builds = Vec::new();
    let all = project.pythons.iter().flat_map(|env| effective(project, env));
    for install in all.filter(|install| install.is_editable) {
        let modules =
            install.files().into_iter().filter(|file| files::has_extension(file, &["so"]));
        builds.extend(modules.map(|module| Build {
            output: files::parent(&install.metadata).join(module),
            package: install.package.clone(),
            sources: Build::NATIVE,
        }));
    }
    builds
}

/// The `entry_points.txt` of each install.
fn entry_points(project: &Project, env: &Environment) -> Vec<String> {
    effective(project, env)
        .iter()
        .map(|install| files::text(&install.metadata.join("entry_points.txt")))
        .collect()
}

/// Whether the tree has changed or removed an entry point that an environment still has.
pub(in crate::worktree::project) fn has_stale_entry_points(project: &Project) -> bool {
    project.checkout.own("pyproject.toml").any(|file| {
        let [old, new] = [&project.checkout.root, &project.tree].map(|root| {
            let manifest = manifest(&root.join(file));
            let tables = ["project.scripts", "project.entry-points.*", "tool.poetry.scripts"];
            let entries = tables
                .iter()
                .flat_map(|keys| select(&manifest, keys))
                .filter_map(Value::as_table)
                .flatten();
            entries
                .filter_map(|(name, target)| Some(format!("{name}={}", target.as_str()?)))
                .collect::<BTreeSet<_>>()
        });
        old.difference(&new).any(|entry| {
            let mut installed = project.pythons.iter().flat_map(|env| entry_points(project, env));
            installed.any(|list| list.replace(' ', "").lines().any(|line| line == entry))
        })
    })
}
