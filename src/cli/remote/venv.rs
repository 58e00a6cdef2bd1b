//! Gives a box a virtual environment like the laptop's. With plain pip, no file of the project says which packages it needs.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::words::plural;
use leasehold::internal::environment::Variables;
use percent_encoding::percent_decode_str;
use serde::Deserialize;

use super::checkouts;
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
    let projects = Vec::from_iter(projects.into_iter().flatten());
    let children =
        |path: PathBuf| fs::read_dir(path).into_iter().flatten().flatten().map(|it| it.path());
    let mut venv = Venv { is_active: active.as_ref() == Some(&path), ..Venv::default() };
    for entry in children(path.join("lib")).flat_map(|it| children(it.join("site-packages"))) {
        let stem = entry.file_name().and_then(|name| name.to_str()?.strip_suffix(".dist-info"));
        let Some((package, version)) = stem.and_then(|stem| stem.split_once('-')) else { continue };
        let origin = fs::read(entry.join("direct_url.json")).ok();
        match origin.and_then(|json| serde_json::from_slice::<Origin>(&json).ok()) {
            None if package == "pip" => {}
            None => venv.packages.push(format!("{package}=={version}")),
            Some(origin) => match origin.directory() {
                Some(directory) if projects.contains(&&*directory) => venv.has_project = true,
                Some(_) => venv.local_packages.push(package.into()),
                None => venv.packages.push(format!("{package} @ {}", origin.for_pip())),
            },
        }
    }
    Some(Venv { path: inside, ..venv })
}

/// Where a package came from, if not from an index. pip and uv record it as PEP 610 describes.
#[derive(Deserialize)]
struct Origin {
    url: String,
    vcs_info: Option<Revision>,
    subdirectory: Option<String>,
}

#[derive(Deserialize)]
struct Revision {
    vcs: String,
    commit_id: String,
}

impl Origin {
    /// The file or directory, if it is on this machine.
    fn directory(&self) -> Option<PathBuf> {
        let path = percent_decode_str(self.url.strip_prefix("file://")?);
        Some(OsString::from_vec(path.collect()).into())
    }

    /// The URL of exactly the installed version.
    fn for_pip(&self) -> String {
        let url = match &self.vcs_info {
            Some(Revision { vcs, commit_id }) => format!("{vcs}+{}@{commit_id}", self.url),
            None => self.url.clone(),
        };
        match &self.subdirectory {
            Some(subdirectory) => format!("{url}#subdirectory={subdirectory}"),
            None => url,
        }
    }
}

/// Whether leasehold has installed the packages of this directory, and so can install them again.
pub(crate) fn is_ours(directory: &Path) -> bool {
    directory.join(TRIED).exists()
}

/// The box's counterpart of the laptop's environment.
fn path_on_box(venv: &Venv, checkout: &str) -> io::Result<PathBuf> {
    match &venv.path {
        Some(path) => Ok(checkouts::path(checkout)?.canonicalize()?.join(path)),
        None => checkouts::outside_venv(checkout),
    }
}

/// Activates the box's environment if the laptop's is active.
pub(super) fn activate(venv: &Venv, checkout: &str, variables: &mut Variables) -> io::Result<()> {
    let path = path_on_box(venv, checkout)?;
    if venv.is_active && path.join("pyvenv.cfg").exists() {
        let mut search = path.join("bin").into_os_string();
        if let Some(old) = variables.get(OsStr::new("PATH")) {
            search.extend([OsStr::new(":"), old]);
        }
        variables.extend([("PATH".into(), search), ("VIRTUAL_ENV".into(), path.into())]);
    }
    Ok(())
}

/// Installs the packages on the box.
pub(super) struct Installer<'a> {
    venv: &'a Venv,
    host: &'a str,
    variables: &'a Variables,
    path: PathBuf,
    /// The directory that the environment is for.
    project: PathBuf,
}

impl<'a> Installer<'a> {
    pub fn new(
        venv: &'a Venv,
        checkout: &str,
        host: &'a str,
        variables: &'a Variables,
    ) -> io::Result<Installer<'a>> {
        let path = path_on_box(venv, checkout)?;
        let project =
            if venv.path.is_some() { path.with_file_name("") } else { checkouts::path(checkout)? };
        Ok(Installer { venv, host, variables, path, project })
    }

    pub fn name(&self) -> &str {
        self.venv.path.as_deref().unwrap_or("virtual environment")
    }

    /// Those of these packages that were not dealt with before.
    fn untried(&self, packages: &'a [String]) -> Vec<&'a str> {
        let tried = fs::read_to_string(self.path.join(TRIED)).unwrap_or_default();
        let tried = BTreeSet::from_iter(tried.lines());
        packages.iter().map(String::as_str).filter(|it| !tried.contains(it)).collect()
    }

    /// Whether the laptop has packages that are new to the box.
    pub fn is_due(&self) -> bool {
        let Venv { packages, local_packages, .. } = self.venv;
        let has_new =
            !self.untried(packages).is_empty() || !self.untried(local_packages).is_empty();
        !LOCK_FILES.iter().any(|name| self.project.join(name).exists())
            && (has_new || !self.path.exists())
    }

    /// Installs the packages that are new on the laptop, if the user `agrees`. The name of a private package may belong to a
    /// stranger in the box's index.
    pub fn follow(&self, agrees: &dyn Fn(&str) -> bool, say: &dyn Fn(String)) {
        let host = self.host;
        let count = self.untried(&self.venv.packages).len();
        let what = format!("{} of your {} on {host}", plural(count, "package"), self.name());
        // The question comes before the lock, since the laptop may vanish without an answer.
        if !self.is_due() || count > 0 && !agrees(&what) {
            return;
        }
        // A concurrent submit must also wait until the packages are installed.
        let _lock = File::open(&self.project).inspect(|lock| drop(lock.lock()));
        if !self.is_due() {
            return;
        }
        let is_first = !is_ours(&self.path);
        let create = ["-m", "venv", &self.path.to_string_lossy()];
        if !self.path.exists() && self.run("python3".as_ref(), &create).is_err() {
            let _ = fs::remove_dir_all(&self.path);
            return say(format!(
                "warning: `python3 -m venv` fails on {host}; install python3-venv there"
            ));
        }
        let pins = self.untried(&self.venv.packages);
        if !pins.is_empty() {
            say(format!("installing {what}"));
            let missing = self.install(&pins);
            if let Some((_, why)) = missing.first() {
                let pins = Vec::from_iter(missing.iter().map(|(pin, _)| *pin)).join(", ");
                say(masked(&format!(
                    "warning: pip cannot install {pins} on {host} ({why}); `leasehold init --remote {host} --install` tries again"
                )));
            }
        }
        if let local @ [_, ..] = &self.untried(&self.venv.local_packages)[..] {
            say(format!(
                "warning: {host} lacks {}, which you have installed from your own files; install from a URL instead, or in the project's setup command",
                local.join(", ")
            ));
        }
        let tried = [&self.venv.packages[..], &self.venv.local_packages].concat();
        // Without the record, the next submit only tries them again.
        let _ = fs::write(self.path.join(TRIED), tried.join("\n"));
        if self.venv.has_project
            && is_first
            && let Err(why) = self.pip(&["--no-deps", "--editable", "."])
        {
            say(format!("warning: `pip install --editable .` fails on {host}: {}", masked(&why)));
        }
    }

    /// Returns those that pip cannot install, each with the reason.
    fn install<'p>(&self, pins: &[&'p str]) -> Vec<(&'p str, String)> {
        if self.pip(pins).is_ok() {
            return Vec::new();
        }
        let install_one = |pin: &str| match (self.pip(&[pin]), pin.split_once("==")) {
            // Another system or version of Python may lack a version. A package from a URL must never come from the index instead.
            (Err(_), Some((name, _))) if !pin.contains(" @ ") => self.pip(&[name]),
            (result, _) => result,
        };
        pins.iter().filter_map(|pin| install_one(pin).err().map(|why| (*pin, why))).collect()
    }

    fn pip(&self, arguments: &[&str]) -> Result<(), String> {
        self.run(&self.path.join("bin/python"), &[&["-m", "pip", "install"], arguments].concat())
    }

    fn run(&self, program: &Path, arguments: &[&str]) -> Result<(), String> {
        let mut command = Command::new(program);
        command.args(arguments).current_dir(&self.project).env_clear().envs(self.variables);
        let output = command.stdin(Stdio::null()).output().map_err(|error| error.to_string())?;
        if output.status.success() {
            return Ok(());
        }
        // pip passes on what git has printed, and its own summary follows.
        let errors = String::from_utf8_lossy(&output.stderr);
        let is_cause = |line: &&str| !line.is_empty() && !line.starts_with("Running command");
        let cause = errors.lines().map(str::trim).find(is_cause);
        Err(cause.map_or_else(|| output.status.to_string(), Into::into))
    }

    /// Makes the next [`Installer::follow`] try every package again.
    pub fn forget(&self) {
        let _ = fs::remove_file(self.path.join(TRIED));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_package_from_a_url_keeps_its_commit_and_a_local_one_its_path() {
        let origin = |json| serde_json::from_str::<Origin>(json).unwrap();
        let git = origin(
            r#"{"url": "https://example.com/a.git", "subdirectory": "py",
                "vcs_info": {"vcs": "git", "commit_id": "3f2a", "requested_revision": "main"}}"#,
        );
        assert_eq!(git.for_pip(), "git+https://example.com/a.git@3f2a#subdirectory=py");
        assert_eq!(git.directory(), None);
        let local = origin(r#"{"url": "file:///srv/my%20app", "dir_info": {"editable": true}}"#);
        assert_eq!(local.directory(), Some("/srv/my app".into()));
    }
}
