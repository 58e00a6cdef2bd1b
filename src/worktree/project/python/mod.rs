//! Python: each environment of the user gets a thin one on top of it, which imports the tree's code.

mod installs;
mod layer;
mod propose;
mod requirements;
mod undeclared;

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE;
use sha2::{Digest, Sha256};

pub(super) use installs::{foreign_packages, has_stale_entry_points};
pub(in crate::worktree) use layer::with_own_python;

use super::build::Build;
use super::changes::{Changes, Role};
use super::ecosystem::Ecosystem;
use super::listing::{Listing, Work, below};
use super::paths::paths_in;
use super::propose::Proposal;
use super::{Project, files};
use crate::domain::describe::quoted;
use crate::domain::fnv::fnv;
use crate::domain::paths::normalized;

const CONFIG: &str = "pyvenv.cfg";
const WRAPPERS: &str = "wrappers";
const MANIFESTS: [&str; 2] = ["pyproject.toml", "setup.py"];
const LOCKS: [&str; 5] = ["uv.lock", "poetry.lock", "pdm.lock", "Pipfile", "Pipfile.lock"];
/// Prints the interpreter, its version and its package directories.
const DESCRIBE: &str = "import site, sys; print(sys.executable, '%d.%d.%d' % sys.version_info[:3], \
                        site.getusersitepackages(), *site.getsitepackages(), sep='\\n')";

/// A virtual environment, a conda environment, or an interpreter into which the project was installed.
#[derive(Debug)]
pub(super) struct Environment {
    pub prefix: PathBuf,
    pub is_venv: bool,
    /// The directories with its programs.
    pub scripts: Vec<PathBuf>,
    /// The tree's environment on top of it.
    pub layer: PathBuf,
    interpreter: PathBuf,
    /// Its package directories, in the order of `sys.path`.
    sites: Vec<PathBuf>,
    /// Such as `python3.12`.
    name: String,
    /// The `pyvenv.cfg` of the layer.
    config: String,
    /// Whether no variable or directory leads to the layer, unless it is activated.
    needs_activation: bool,
}

impl Environment {
    fn venv(project: &Project, path: &Path) -> Option<Environment> {
        let config = Some(files::text(&path.join(CONFIG))).filter(|text| !text.is_empty())?;
        let prefix = path.canonicalize().ok()?;
        let mut libraries = files::children(&prefix.join("lib"));
        libraries.retain(|library| library.join("site-packages").is_dir());
        // An upgrade leaves the directory of the earlier version.
        let is_current =
            |library: &PathBuf| config.contains(&files::name(library).replace("python", "= "));
        let library = libraries.into_iter().max_by_key(is_current)?;
        let inside = project
            .inside(path)
            .filter(|path| below(&project.checkout.tracked, path).next().is_none());
        Some(Environment {
            layer: inside.map_or_else(|| outside(project, &prefix), |path| project.tree.join(path)),
            interpreter: prefix.join("bin/python").canonicalize().ok()?,
            scripts: vec![prefix.join("bin")],
            sites: vec![library.join("site-packages")],
            name: files::name(&library).into(),
            is_venv: true,
            needs_activation: false,
            prefix,
            config,
        })
    }

    /// Asks the interpreter, since it may be a shim of pyenv. With `-I -S` it imports nothing of the project.
    fn global(project: &Project, python: &Path) -> Option<Environment> {
        let here = project.here();
        let mut command = Command::new(python);
        command.args(["-I", "-S", "-B", "-c", DESCRIBE]).env_clear().envs(&project.variables);
        command.current_dir(if project.needs.is_trusted { &here } else { Path::new("/") });
        let output = String::from_utf8(command.stdin(Stdio::null()).output().ok()?.stdout).ok()?;
        let mut lines = output.lines();
        let (executable, version) = (Path::new(lines.next()?), lines.next()?);
        if let Some(venv) = Environment::venv(project, executable.parent()?.parent()?) {
            return Some(Environment { needs_activation: true, ..venv });
        }
        let interpreter = executable.canonicalize().ok()?;
        let (home, prefix) = (interpreter.parent()?, executable.parent()?.parent()?);
        let sites =
            lines.skip(project.variable("PYTHONNOUSERSITE").is_some().into()).map(PathBuf::from);
        let sites: Vec<PathBuf> = sites.filter(|site| site.is_dir()).collect();
        Some(Environment {
            layer: outside(project, prefix),
            scripts: sites.iter().map(|site| normalized(&site.join("../../../bin"))).collect(),
            name: format!("python{}", version.rsplit_once('.')?.0),
            config: format!(
                "home = {}\ninclude-system-site-packages = false\nversion = {version}\n",
                home.display()
            ),
            prefix: prefix.into(),
            is_venv: false,
            needs_activation: true,
            interpreter,
            sites,
        })
    }

    /// The directories outside the tree that its layer needs.
    pub fn foundations(&self) -> impl Iterator<Item = PathBuf> {
        let runtime = self.interpreter.ancestors().nth(2).map(Into::into);
        [self.prefix.clone()].into_iter().chain(runtime)
    }

    fn own_site(&self) -> PathBuf {
        self.layer.join("lib").join(&self.name).join("site-packages")
    }
}

fn outside(project: &Project, prefix: &Path) -> PathBuf {
    project.data(&format!("python-{:04x}", fnv(prefix.as_os_str().as_encoded_bytes()) % 0xffff))
}

fn is_used(checkout: &Listing) -> bool {
    let is_python =
        |file: &PathBuf| files::has_extension(file, &["py"]) || file.ends_with(MANIFESTS[0]);
    checkout.tracked.iter().any(is_python)
}

/// Finds the environments that the task's commands may use.
pub(super) fn find(project: &Project) -> Vec<Environment> {
    let (checkout, mut found) = (&project.checkout, Vec::new());
    let here = project.here();
    let mut paths: Vec<PathBuf> =
        checkout.untracked.iter().map(|path| checkout.root.join(path)).collect();
    let named = ["VIRTUAL_ENV", "UV_PROJECT_ENVIRONMENT"].map(|name| project.variable(name));
    paths.extend(named.into_iter().flatten().map(|path| here.join(path)));
    paths.extend(project.search_path().iter().map(|bin| files::parent(bin).to_owned()));
    paths.extend(project.needs.commands.iter().flat_map(|line| named_venvs(project, line)));
    // Such as `.tox/py/bin/pytest`.
    let words = project.needs.commands.iter().flat_map(|line| line.split_whitespace());
    let nested =
        words.filter_map(|word| Some(normalized(&here.join(word.rsplit_once("/bin/")?.0))));
    paths.extend(nested);
    found.extend(paths.iter().filter_map(|path| Environment::venv(project, path)));
    let python = ["python", "python3"].iter().find_map(|name| project.users_program(name.as_ref()));
    let python = python.filter(|python| !files::parent(python).with_file_name(CONFIG).exists());
    if let Some(python) = python.filter(|_| is_used(checkout)) {
        let managed = managed(project, &here).and_then(|path| Environment::venv(project, &path));
        let managed = managed.map(|venv| Environment { needs_activation: true, ..venv });
        // An active layer would hide the project's own environment from Poetry and PDM.
        let has_venv = found.iter().any(|venv: &Environment| venv.layer.starts_with(&project.tree));
        let global = || {
            let global = Environment::global(project, &python)?;
            (!has_venv || installs::has_copy(project, &global)).then_some(global)
        };
        found.extend(managed.filter(|_| !has_venv).or_else(global));
    }
    let mut seen = std::collections::HashSet::new();
    found.retain(|env| seen.insert(env.prefix.clone()));
    found
}

/// The virtual environments that a command line or its scripts name by an absolute path.
pub(super) fn named_venvs(project: &Project, line: &str) -> Vec<PathBuf> {
    let venv_of = |path: &PathBuf| {
        Some(path.ancestors().take(3).find(|outer| outer.join(CONFIG).exists())?.into())
    };
    paths_in(&project.with_home(&project.with_scripts(line))).iter().filter_map(venv_of).collect()
}

/// The tool in a command line that installs environments of its own.
pub(super) fn environment_manager(line: &str) -> Option<&str> {
    let mut programs = line.split_whitespace().map(|word| files::name(word.as_ref()));
    programs.find(|program| ["tox", "nox", "hatch"].contains(program))
}

/// The environment that Poetry or Pipenv keeps for a directory. They find it by a hash of the path, which differs in the tree.
fn managed(project: &Project, here: &Path) -> Option<PathBuf> {
    let manifests = ["pyproject.toml", "Pipfile"];
    let package =
        here.ancestors().find(|outer| manifests.iter().any(|name| outer.join(name).exists()))?;
    let hash = URL_SAFE.encode(Sha256::digest(package.as_os_str().as_encoded_bytes()));
    let homes = [
        project.variable("POETRY_VIRTUALENVS_PATH").map(Into::into),
        project.home("XDG_CACHE_HOME", ".cache").map(|cache| cache.join("pypoetry/virtualenvs")),
        project.home("WORKON_HOME", ".local/share/virtualenvs"),
    ];
    let venvs = homes.into_iter().flatten().flat_map(|home| files::children(&home));
    let is_own = |venv: &PathBuf| {
        files::name(venv).contains(&format!("-{hash:.8}-py"))
            || Path::new(files::text(&venv.join(".project")).trim_end()) == package
    };
    venvs
        .filter(is_own)
        .max_by_key(|venv| venv.join("bin").metadata().and_then(|bin| bin.modified()).ok())
}

/// `UV_NO_SYNC` is meant for `uv run`, but would also keep `uv add` from installing.
fn wrap_uv(project: &Project) -> io::Result<()> {
    let may_install = project.needs.has_network || !project.needs.is_sandboxed;
    let is_needed = may_install && project.variable("UV_NO_SYNC").is_none();
    let Some(uv) = project.users_program("uv".as_ref()).filter(|_| is_needed) else {
        return Ok(());
    };
    let [uv, own] = [uv, project.protected(WRAPPERS)].map(|path| quoted(&path.to_string_lossy()));
    // The wrapper leaves `PATH`, since a shim of pyenv would find it there again.
    let script = format!(
        r#"#!/bin/sh
case " $* " in *' run '*) ;; *) unset UV_NO_SYNC; esac
case $PATH in *{own}:*) PATH=${{PATH%%{own}:*}}${{PATH#*{own}:}}; esac
exec {uv} "$@"
"#
    );
    files::write(&project.protected(WRAPPERS).join("uv"), script, 0o755)
}

/// A path as a string of Python.
fn literal(path: &Path) -> String {
    serde_json::Value::from(path.to_string_lossy()).to_string()
}

/// Whether such a file is written by a build, unlike a `local_settings.py`.
pub(super) fn is_built(path: &Path) -> bool {
    [".so", "_version.py", "_pb2.py"].iter().any(|end| files::name(path).ends_with(end))
}

fn is_extension(path: &Path) -> bool {
    files::has_extension(path, &["so"])
        && [".cpython-", ".abi3.", ".pypy"].iter().any(|tag| files::name(path).contains(tag))
}

pub(super) struct Python;

impl Ecosystem for Python {
    fn propose(&self, directory: &Path) -> Option<Proposal> {
        // Test runners search the folders.
        Some(Proposal { is_workspace: true, ..propose::propose(directory)? })
    }

    fn alternatives(&self, directory: &Path) -> Vec<Proposal> {
        let usual = propose::propose(directory).map(|proposal| proposal.check);
        propose::managed(directory)
            .filter(|it| Some(&it.check) != usual.as_ref())
            .into_iter()
            .chain(propose::nox_tests(directory))
            .collect()
    }

    fn is_manifest(&self, file: &Path) -> bool {
        requirements::is_manifest(file)
            || files::name(file).starts_with("requirements")
            || LOCKS.contains(&files::name(file))
    }

    fn installed(&self, project: &Project) -> Vec<PathBuf> {
        let layers =
            project.pythons.iter().filter_map(|env| env.layer.strip_prefix(&project.tree).ok());
        layers.map(Into::into).collect()
    }

    /// Creates the layers that are missing.
    fn provide(&self, project: &Project, new: &[PathBuf], setup: &str) -> io::Result<()> {
        for env in &project.pythons {
            let is_new = match env.layer.strip_prefix(&project.tree) {
                Ok(inside) => new.iter().any(|path| path == inside),
                Err(_) => env.layer.symlink_metadata().is_err(),
            };
            if is_new {
                layer::create(project, env)?;
                if !env.is_venv && setup.contains("--user") {
                    // Otherwise pip refuses that option.
                    files::write(
                        &env.layer.join(CONFIG),
                        env.config.replace("= false", "= true"),
                        0o644,
                    )?;
                }
            }
            installs::prefer_sources(project, env)?;
        }
        if is_used(&project.checkout) {
            let roots =
                [&project.checkout.root, &project.tree].map(|root| literal(root)).join(", ");
            let untracked =
                project.checkout.untracked.iter().filter(|path| !path.ends_with("__pycache__"));
            let untracked =
                untracked.map(|path| project.checkout.root.join(path)).filter(|path| path.is_dir());
            let untracked: String = untracked.map(|path| literal(&path.join("")) + ", ").collect();
            let venvs = project.pythons.iter().filter(|env| env.is_venv);
            let layers: String = venvs
                .map(|env| format!("{}: {}, ", literal(&env.prefix), literal(&env.layer)))
                .collect();
            let calls =
                format!("enter_layer({{{layers}}})\nredirect({roots}, [{untracked}])\nrun_next()");
            let hook = format!("{}\n\n{calls}\n", include_str!("sitecustomize.py"));
            files::write(&project.protected("python/sitecustomize.py"), hook, 0o644)?;
            wrap_uv(project)?;
        }
        Ok(())
    }

    fn set_variables(
        &self,
        project: &Project,
        role: Role,
        command: &str,
        changes: &mut Changes<'_>,
    ) {
        for env in &project.pythons {
            if env.needs_activation {
                changes.set("VIRTUAL_ENV", &env.layer);
                changes.prepend("PATH", env.layer.join("bin"));
            }
            if env.prefix.join("share/jupyter").is_dir() {
                changes.append("JUPYTER_PATH", env.prefix.join("share/jupyter"));
            }
        }
        if !is_used(&project.checkout) {
            return;
        }
        changes.append("PYTHONPATH", project.protected("python"));
        if project.needs.commands.iter().any(|line| environment_manager(line) == Some("hatch")) {
            // Otherwise each tree would leave an environment in the user's home.
            changes.set("HATCH_DATA_DIR", project.data("hatch"));
        }
        // By default uv would create hard links to the user's cache.
        changes.set("UV_LINK_MODE", "copy");
        changes.set("UV_VENV_CLEAR", "1");
        // uv does not see the packages below a layer, and would download them all.
        let here = project.tree.join(&project.subdirectory);
        let is_of_uv = |env: &Environment| {
            env.layer.ends_with(".venv")
                && (here.starts_with(files::parent(&env.layer)) || env.layer.starts_with(&here))
                || env.is_venv && project.variable("UV_PROJECT_ENVIRONMENT").is_some()
        };
        let must_install = || match role {
            Role::Setup | Role::Install => true,
            Role::Check if requirements::has_new_packaging(project, command) => true,
            _ if project.is_sandboxed(role) => false,
            _ => {
                requirements::lacks_group(project, command)
                    || !requirements::missing(project).is_empty()
            }
        };
        if project.pythons.iter().any(is_of_uv) && !must_install() {
            changes.set("UV_NO_SYNC", "1");
            if role == Role::Task {
                changes.prepend("PATH", project.protected(WRAPPERS));
            }
        }
    }

    /// The ignored files without which a package cannot be imported, such as `_version.py` and extension modules.
    fn generated(&self, checkout: &Listing) -> Vec<PathBuf> {
        let is_package = |path: &Path| checkout.root.join(path).join("__init__.py").exists();
        let is_generated = |path: &&PathBuf| {
            let is_module = files::has_extension(path, &["py", "pyi", "so"]) || is_package(path);
            is_module && is_package(files::parent(path))
                || is_extension(path)
                || files::has_extension(path, &["egg-info"])
                || path.ends_with(".python-version")
        };
        checkout.ignored.iter().filter(is_generated).cloned().collect()
    }

    /// The extension modules and compiled protocol buffers, which do not follow their sources by themselves.
    fn builds(&self, project: &Project, listing: &Listing) -> Vec<Build> {
        let package_of = |file: &Path| {
            let has_manifest = |outer: &&Path| {
                MANIFESTS.iter().any(|name| listing.tracked.contains(&outer.join(name)))
            };
            file.ancestors().find(has_manifest).unwrap_or("".as_ref()).to_owned()
        };
        let in_place = self.generated(listing).into_iter().filter_map(|output| {
            let sources = match files::name(&output) {
                name if name.ends_with(".so") => Build::NATIVE,
                name if name.ends_with("_pb2.py") => &["proto"],
                _ => return None,
            };
            Some(Build { package: package_of(&output), output, sources })
        });
        in_place.chain(installs::extensions(project)).collect()
    }

    fn outdated(&self, project: &Project) -> Vec<String> {
        requirements::outdated(project)
    }

    fn is_bare(&self, project: &Project) -> bool {
        requirements::is_bare(project)
    }

    fn missing(&self, project: &Project, _: &Listing) -> Vec<String> {
        requirements::missing(project).into_iter().collect()
    }

    fn undeclared(&self, project: &Project, work: &Work) -> BTreeSet<String> {
        undeclared::undeclared(project, work)
    }
}
