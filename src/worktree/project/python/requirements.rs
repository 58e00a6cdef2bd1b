//! What a Python project says that it needs, and whether that is installed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use regex_lite::Regex;
use toml::{Table, Value};

use crate::worktree::project::{Project, files};

/// The name at the beginning of a requirement, in the form that installers compare.
pub(super) fn name_of(requirement: &str) -> String {
    let name =
        requirement.trim().split(|c: char| !c.is_ascii_alphanumeric() && !"-_.".contains(c)).next();
    name.unwrap_or_default().to_lowercase().replace(['_', '.'], "-")
}

/// The name and the version of a `.dist-info` or an `.egg-info`.
pub(super) fn distribution_of(metadata: &Path) -> Option<(String, &str)> {
    let stem =
        metadata.file_stem().filter(|_| files::has_extension(metadata, &["dist-info", "egg-info"]));
    let mut parts = stem?.to_str()?.split('-');
    Some((name_of(parts.next()?), parts.next().unwrap_or_default()))
}

pub(super) fn manifest(file: &Path) -> Value {
    Value::Table(files::text(file).parse::<Table>().unwrap_or_default())
}

/// The values at a path of keys. `*` stands for every key.
pub(super) fn select<'a>(value: &'a Value, keys: &str) -> Vec<&'a Value> {
    keys.split('.').fold(vec![value], |values, key| {
        let entries = values.into_iter().filter_map(Value::as_table).flatten();
        entries.filter(|(name, _)| key == "*" || *name == key).map(|(_, value)| value).collect()
    })
}

fn strings(value: &Value, keys: &str) -> Vec<String> {
    let items = select(value, keys).into_iter().filter_map(Value::as_array).flatten();
    items.filter_map(Value::as_str).map(Into::into).collect()
}

pub(super) fn project_name(package: &Path) -> Option<String> {
    let manifest = manifest(&package.join("pyproject.toml"));
    let declared = ["project.name", "tool.poetry.name"]
        .iter()
        .find_map(|keys| select(&manifest, keys).pop()?.as_str());
    declared.map(name_of).or_else(|| {
        let text =
            files::text(&package.join("setup.cfg")) + &files::text(&package.join("setup.py"));
        Some(name_of(
            &Regex::new(r#"(?m)(?:^name *= *|\bname *= *["'])([\w.-]+)"#).ok()?.captures(&text)?[1],
        ))
    })
}

pub(super) fn is_manifest(file: &Path) -> bool {
    ["pyproject.toml", "setup.py", "setup.cfg"].contains(&files::name(file))
        || files::has_extension(file, &["txt"]) && file.to_string_lossy().contains("requirements")
}

pub(super) fn requirements(file: &Path) -> Vec<String> {
    let text = files::text(file);
    let list = text.split_once("install_requires").map_or("", |(_, rest)| rest);
    let mut found: Vec<String> = match files::name(file) {
        "pyproject.toml" => {
            let manifest = manifest(file);
            let lists =
                ["project.dependencies", "project.optional-dependencies.*", "dependency-groups.*"];
            let tables = ["tool.poetry.dependencies", "tool.poetry.group.*.dependencies"];
            let tables =
                tables.iter().flat_map(|keys| select(&manifest, keys)).filter_map(Value::as_table);
            let of_poetry = tables.flatten().filter(|(name, _)| *name != "python");
            let of_poetry = of_poetry
                .map(|(name, version)| format!("{name} {}", version.as_str().unwrap_or_default()));
            lists.iter().flat_map(|keys| strings(&manifest, keys)).chain(of_poetry).collect()
        }
        "setup.py" => {
            let parts: Vec<&str> = list.split(['"', '\'']).collect();
            let (pairs, _) = parts.as_chunks();
            let listed = pairs.iter().take_while(|[before, _]| !before.contains([']', ')']));
            listed.map(|&[_, quoted]| quoted.into()).collect()
        }
        "setup.cfg" => list
            .lines()
            .skip(1)
            .take_while(|line| line.starts_with([' ', '\t']))
            .map(|line| line.trim().into())
            .collect(),
        _ => text
            .lines()
            .filter_map(|line| line.split(['#', '\\']).next())
            .map(|line| line.trim().into())
            .collect(),
    };
    // A marker may exclude this platform.
    found.retain(|line| {
        line.starts_with(|c: char| c.is_ascii_alphanumeric()) && !line.contains(';')
    });
    found
}

/// The dependencies in a lock file, as `name==version`.
fn pins(file: &Path) -> BTreeSet<String> {
    let lock = manifest(file);
    let packages = select(&lock, "package").into_iter().filter_map(Value::as_array).flatten();
    let pin = |package: &Value| {
        Some(format!("{}=={}", package.get("name")?.as_str()?, package.get("version")?.as_str()?))
    };
    packages
        .filter(|package| select(package, "source.editable").is_empty())
        .filter_map(pin)
        .collect()
}

fn numbers(version: &str) -> Vec<u64> {
    version.trim().split('.').map_while(|part| part.parse().ok()).collect()
}

/// Whether an environment has the package, in a version that no bound clearly excludes.
pub(super) fn is_installed(project: &Project, requirement: &str) -> bool {
    let name = name_of(requirement);
    let fits = |version: &str| {
        requirement.split(',').all(|bound| {
            let Some(start) = bound.find(['<', '>', '=', '~', '^', '!']) else { return true };
            let wanted = numbers(bound[start..].trim_start_matches(|c: char| !c.is_ascii_digit()));
            let mut found = numbers(version);
            found.resize(wanted.len(), 0);
            match bound.as_bytes()[start..] {
                [b'=', ..] => found == wanted,
                [b'<', b'=', ..] => found <= wanted,
                [b'<', ..] => found < wanted,
                [b'!', ..] => true,
                _ => found >= wanted,
            }
        })
    };
    project.pythons.iter().any(|env| {
        let sites = [env.own_site()].into_iter().chain(env.sites.iter().cloned());
        let mut entries = sites.flat_map(|site| files::children(&site));
        let first = entries.find_map(|entry| {
            distribution_of(&entry).filter(|found| found.0 == name).map(|found| fits(found.1))
        });
        first == Some(true)
    })
}

/// The requirements of the checkout that its virtual environment lacks. Optional ones do not count.
pub(super) fn outdated(project: &Project) -> Vec<String> {
    let venvs = project
        .pythons
        .iter()
        .filter(|env| env.is_venv && !env.config.contains("system-site-packages = true"));
    let packages = venvs.map(|env| match project.inside(&env.prefix) {
        Some(_) => files::parent(&env.prefix).to_owned(),
        None => project.here(),
    });
    lacking(project, packages)
}

/// Whether the project has no virtual environment, although it has a lock file or the machine's Python lacks a requirement.
pub(super) fn is_bare(project: &Project) -> bool {
    let locks = ["uv.lock", "poetry.lock", "pdm.lock", "Pipfile"];
    let is_locked = locks.iter().any(|name| project.checkout.own(name).next().is_some());
    !project.pythons.iter().any(|env| env.is_venv)
        && (is_locked || !lacking(project, [project.here()].into_iter()).is_empty())
}

/// The requirements of the packages in these directories that are not installed.
fn lacking(project: &Project, packages: impl Iterator<Item = PathBuf>) -> Vec<String> {
    let required = |package: PathBuf| {
        let manifest = manifest(&package.join("pyproject.toml"));
        let lists =
            ["project.dependencies", "dependency-groups.dev"].map(|keys| strings(&manifest, keys));
        let is_locked = package.join("uv.lock").exists();
        let declared = lists.into_iter().take(if is_locked { 2 } else { 1 }).flatten();
        Vec::from_iter(declared.chain(requirements(&package.join("requirements.txt"))))
    };
    let lines = packages.flat_map(required).filter(|line| !line.contains([';', ':', '/']));
    lines.filter(|line| !is_installed(project, line)).collect()
}

/// The requirements that the tree has and the checkout lacks, and that nobody has installed.
pub(super) fn missing(project: &Project) -> BTreeSet<String> {
    let mut missing = BTreeSet::new();
    let added = project.subdirectory.join("requirements.txt");
    let is_own = |file: &&PathBuf| is_manifest(file) && project.checkout.is_own(file);
    for file in project.checkout.tracked.iter().filter(is_own).chain([&added]) {
        let [old, new] =
            [&project.checkout.root, &project.tree].map(|root| requirements(&root.join(file)));
        missing.extend(
            new.into_iter().filter(|new| !old.contains(new) && !is_installed(project, new)),
        );
    }
    for file in
        ["uv.lock", "poetry.lock", "pdm.lock"].iter().flat_map(|name| project.checkout.own(name))
    {
        let [old, new] = [&project.checkout.root, &project.tree].map(|root| pins(&root.join(file)));
        // A lock file also has packages and versions for other platforms.
        let is_outdated = |name: &str| {
            is_installed(project, name)
                && !new.iter().any(|pin| name_of(pin) == name && is_installed(project, pin))
        };
        missing.extend(new.difference(&old).filter(|pin| is_outdated(&name_of(pin))).cloned());
    }
    // A command may have created an environment of its own.
    let own =
        super::Environment::venv(project, &project.tree.join(&project.subdirectory).join(".venv"));
    let own = own.filter(|own| project.pythons.iter().all(|env| env.layer != own.prefix));
    for entry in own.iter().flat_map(|own| &own.sites).flat_map(|site| files::children(site)) {
        missing.retain(|requirement| {
            distribution_of(&entry).is_none_or(|found| found.0 != name_of(requirement))
        });
    }
    missing
}

/// Whether the tree is locked or built differently from the checkout. Only a sync shows whether uv can still install it.
pub(super) fn has_new_packaging(project: &Project, command: &str) -> bool {
    let is_locked = project.with_scripts(command).contains("--locked")
        || project.variable("UV_LOCKED").is_some();
    let installed = [
        "build-system",
        "tool.uv",
        "tool.hatch.build",
        "tool.setuptools",
        "project.name",
        "project.requires-python",
    ];
    let locked = ["project", "dependency-groups"].iter().filter(|_| is_locked);
    project.checkout.own("pyproject.toml").any(|file| {
        let paths = [&project.checkout.root, &project.tree].map(|root| root.join(file));
        let [old, new] = paths.each_ref().map(|path| manifest(path));
        let [old_lock, new_lock] = paths.map(|path| files::text(&path.with_file_name("uv.lock")));
        // The checkout's lock file may not be committed.
        !new_lock.is_empty() && old_lock != new_lock
            || installed
                .iter()
                .chain(locked.clone())
                .any(|keys| select(&old, keys) != select(&new, keys))
    })
}

/// Whether a command asks uv for an extra or a group that is not installed.
pub(super) fn lacks_group(project: &Project, command: &str) -> bool {
    let words: Vec<&str> = command.split([' ', '=']).chain([""]).collect();
    let keys = words.windows(2).filter_map(|pair| match pair[0] {
        "--extra" => Some(format!("project.optional-dependencies.{}", pair[1])),
        "--all-extras" => Some("project.optional-dependencies.*".into()),
        "--group" | "--only-group" => Some(format!("dependency-groups.{}", pair[1])),
        "--all-groups" => Some("dependency-groups.*".into()),
        _ => None,
    });
    let manifests = || {
        project
            .subdirectory
            .ancestors()
            .map(|outer| project.tree.join(outer).join("pyproject.toml"))
    };
    let mut wanted =
        keys.flat_map(|keys| manifests().flat_map(move |file| strings(&manifest(&file), &keys)));
    wanted.any(|requirement| !requirement.contains(';') && !is_installed(project, &requirement))
}
