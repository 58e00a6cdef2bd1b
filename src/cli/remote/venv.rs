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

/// In the box's environment: the laptop's packages that it has tried to install. It exists once the user has agreed to that.
const TRIED: &str = "leasehold-packages";
/// With these, the project's setup knows the packages.
const LOCK_FILES: [&str; 3] = ["uv.lock", "poetry.lock", "pdm.lock"];

/// The active environment if it is in the clone, or else the nearest with a usual name.
pub(super) fn find(Repository { root, subdirectory, .. }: &Repository) -> Option<Venv> {
    let active =
        std::env::var_os("VIRTUAL_ENV").and_then(|path| Path::new(&path).canonicalize().ok());
    let usual = subdirectory
        .ancestors()
        .flat_map(|it| [".venv", "venv", "env"].map(|name| root.join(it).join(name)));
    let mut candidates = active.clone().into_iter().chain(usual);
    let path = candidates.find(|it| it.starts_with(root) && it.join("pyvenv.cfg").exists())?;
    let own = format!("file://{}\"", path.parent()?.display());
    let children =
        |path: PathBuf| fs::read_dir(path).into_iter().flatten().flatten().map(|it| it.path());
    let mut venv = Venv { is_active: active.as_ref() == Some(&path), ..Venv::default() };
    for entry in children(path.join("lib")).flat_map(|it| children(it.join("site-packages"))) {
        let stem = entry.file_name().and_then(|name| name.to_str()?.strip_suffix(".dist-info"));
        let Some((package, version)) = stem.and_then(|stem| stem.split_once('-')) else { continue };
        match fs::read_to_string(entry.join("direct_url.json")) {
            Ok(origin) => venv.has_project |= origin.contains(&own),
            Err(_) if package == "pip" => {}
            Err(_) => venv.packages.push(format!("{package}=={version}")),
        }
    }
    Some(Venv { path: path.strip_prefix(root).ok()?.to_str()?.into(), ..venv })
}

/// The box's side.
pub(super) struct Installer<'a> {
    pub root: &'a Path,
    pub host: &'a str,
    /// Asks whether it may install this. The name of a private package may belong to a stranger in the box's index.
    pub agrees: &'a dyn Fn(&str) -> bool,
    pub say: &'a dyn Fn(String),
}

impl Installer<'_> {
    /// Installs the packages that are new on the laptop, and activates the environment if the laptop's is active.
    pub fn follow(&self, venv: &Venv, variables: &mut Variables) {
        let path = self.root.join(&venv.path);
        if !LOCK_FILES.iter().any(|name| path.with_file_name(name).exists()) {
            self.install(venv, &path, variables);
        }
        if venv.is_active && path.join("pyvenv.cfg").exists() {
            let mut search = path.join("bin").into_os_string();
            search.extend(
                variables.get(OsStr::new("PATH")).iter().flat_map(|old| [OsStr::new(":"), old]),
            );
            variables.extend([("PATH".into(), search), ("VIRTUAL_ENV".into(), path.into())]);
        }
    }

    fn install(&self, venv: &Venv, path: &Path, variables: &Variables) {
        let (Installer { host, say, .. }, name) = (self, &venv.path);
        let (project, python) = (path.with_file_name(""), path.join("bin/python"));
        // The second of two submits must wait for the packages too.
        let _lock = File::open(&project).inspect(|lock| drop(lock.lock()));
        let tried = fs::read_to_string(path.join(TRIED)).ok();
        let known = BTreeSet::from_iter(tried.iter().flat_map(|tried| tried.lines()));
        let pins = venv.packages.iter().map(String::as_str);
        let pins = Vec::from_iter(pins.filter(|pin| !known.contains(pin)));
        let what = format!("{} of your {name} on {host}", plural(pins.len(), "package"));
        if pins.is_empty() && path.exists()
            || tried.is_none() && !pins.is_empty() && !(self.agrees)(&what)
        {
            return;
        }
        let run = |program: &Path, arguments: &[&str]| {
            let mut command = Command::new(program);
            command.args(arguments).current_dir(&project).env_clear().envs(variables);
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

    /// Makes the next [`Installer::follow`] try every package again, without asking.
    pub fn forget(&self, venv: &Venv) {
        let file = self.root.join(&venv.path).join(TRIED);
        let _ = file.exists().then(|| fs::write(file, ""));
    }
}
