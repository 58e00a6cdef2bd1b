//! Gives a box a virtual environment like the laptop's. With plain pip, no file of the project says which packages it needs.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use leasehold::domain::words::plural;
use leasehold::environment::Variables;

use super::clones::Repository;
use crate::cli::link::messages::Venv;

/// A file in the box's virtual environment that lists the packages already tried.
const TRIED: &str = "leasehold-packages";
/// A project with one of these files gets its packages from its setup command instead.
const LOCK_FILES: [&str; 3] = ["uv.lock", "poetry.lock", "pdm.lock"];

/// The active environment, or else the nearest with a usual name.
pub(super) fn find(Repository { root, common_dir, subdirectory, .. }: &Repository) -> Option<Venv> {
    let active =
        std::env::var_os("VIRTUAL_ENV").and_then(|path| Path::new(&path).canonicalize().ok());
    let usual = subdirectory
        .ancestors()
        .flat_map(|it| [".venv", "venv", "env"].map(|name| root.join(it).join(name)));
    let path = active.clone().into_iter().chain(usual).find(|it| it.join("pyvenv.cfg").exists())?;
    let inside = path.strip_prefix(root).ok().and_then(Path::to_str).map(Into::into);
    let projects =
        if inside.is_some() { [path.parent(), None] } else { [Some(&**root), common_dir.parent()] };
    let own =
        Vec::from_iter(projects.iter().flatten().map(|it| format!("file://{}\"", it.display())));
    let children =
        |path: PathBuf| fs::read_dir(path).into_iter().flatten().flatten().map(|it| it.path());
    let mut venv = Venv { is_active: active.as_ref() == Some(&path), ..Venv::default() };
    for entry in children(path.join("lib")).flat_map(|it| children(it.join("site-packages"))) {
        let stem = entry.file_name().and_then(|name| name.to_str()?.strip_suffix(".dist-info"));
        let Some((package, version)) = stem.and_then(|stem| stem.split_once('-')) else { continue };
        match fs::read_to_string(entry.join("direct_url.json")) {
            Ok(origin) => venv.has_project |= own.iter().any(|url| origin.contains(url)),
            Err(_) if package == "pip" => {}
            Err(_) => venv.packages.push(format!("{package}=={version}")),
        }
    }
    Some(Venv { path: inside, ..venv })
}

/// Installs the packages on the box.
pub(super) struct Installer<'a> {
    pub root: &'a Path,
    pub host: &'a str,
    /// The directory for an environment that the laptop keeps outside its clone.
    pub outside: PathBuf,
    /// Asks whether it may install this. The name of a private package may belong to a stranger in the box's index.
    pub agrees: &'a dyn Fn(&str) -> bool,
    pub say: &'a dyn Fn(String),
}

impl Installer<'_> {
    /// Installs the packages that are new on the laptop, and activates the environment if the laptop's is active.
    pub fn follow(&self, venv: &Venv, variables: &mut Variables) {
        let path = self.path(venv);
        let project = if venv.path.is_some() { path.with_file_name("") } else { self.root.into() };
        if !LOCK_FILES.iter().any(|name| project.join(name).exists()) {
            self.install(venv, &path, &project, variables);
        }
        if venv.is_active && path.join("pyvenv.cfg").exists() {
            let mut search = path.join("bin").into_os_string();
            search.extend(
                variables.get(OsStr::new("PATH")).iter().flat_map(|old| [OsStr::new(":"), old]),
            );
            variables.extend([("PATH".into(), search), ("VIRTUAL_ENV".into(), path.into())]);
        }
    }

    fn path(&self, venv: &Venv) -> PathBuf {
        venv.path.as_ref().map_or(self.outside.clone(), |path| self.root.join(path))
    }

    fn install(&self, venv: &Venv, path: &Path, project: &Path, variables: &Variables) {
        let (Installer { host, say, .. }, python) = (self, path.join("bin/python"));
        let name = venv.path.as_deref().unwrap_or("virtual environment");
        // A concurrent submit must also wait until the packages are installed.
        let _lock = File::open(project).inspect(|lock| drop(lock.lock()));
        let tried = fs::read_to_string(path.join(TRIED)).ok();
        let known = BTreeSet::from_iter(tried.iter().flat_map(|tried| tried.lines()));
        let pins = venv.packages.iter().map(String::as_str);
        let pins = Vec::from_iter(pins.filter(|pin| !known.contains(pin)));
        let what = format!("{} of your {name} on {host}", plural(pins.len(), "package"));
        if pins.is_empty() && path.exists() || !pins.is_empty() && !(self.agrees)(&what) {
            return;
        }
        let run = |program: &Path, arguments: &[&str]| {
            let mut command = Command::new(program);
            command.args(arguments).current_dir(project).env_clear().envs(variables);
            command.stdin(Stdio::null()).output().is_ok_and(|output| output.status.success())
        };
        if !path.exists() && !run("python3".as_ref(), &["-m", "venv", &path.to_string_lossy()]) {
            let _ = fs::remove_dir_all(path);
            return say(format!(
                "warning: `python3 -m venv` fails on {host}; install python3-venv there"
            ));
        }
        let install = |what: &[&str]| run(&python, &[&["-m", "pip", "install"], what].concat());
        if !pins.is_empty() {
            say(format!("installing {what}"));
            // Another system or version of Python may lack some.
            let fails =
                |pin: &&str| !install(&[pin]) && !install(&[pin.split('=').next().unwrap_or(pin)]);
            let missing = if install(&pins) {
                Vec::new()
            } else {
                pins.iter().copied().filter(fails).collect()
            };
            if !missing.is_empty() {
                let (missing, init) =
                    (missing.join(", "), format!("leasehold init --remote {host} --install"));
                say(format!(
                    "warning: pip cannot install {missing} on {host}; `{init}` tries again"
                ));
            }
            let _ = fs::write(path.join(TRIED), venv.packages.join("\n"));
        }
        if venv.has_project && known.is_empty() && !install(&["--no-deps", "--editable", "."]) {
            say(format!("warning: `pip install --editable .` fails on {host}"));
        }
    }

    /// Makes the next [`Installer::follow`] try every package again.
    pub fn forget(&self, venv: &Venv) {
        let _ = fs::remove_file(self.path(venv).join(TRIED));
    }
}
