//! Paths that belong to a login or to one of its shells, and vanish with it.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// The directory for temporary files if no variable names one.
pub(crate) const DEFAULT_TEMP: &str = "/tmp";
/// Without `XDG_RUNTIME_DIR`, fnm keeps the links of its shells in the home directory, under this name.
const PER_SHELL: &str = "fnm_multishells";

/// Whether a path is inside a runtime or temporary directory. A home directory lasts, wherever it is.
fn is_transient(path: &Path) -> bool {
    let named = |name| env::var_os(name).map(PathBuf::from);
    let (home, own) = (named("HOME"), ["XDG_RUNTIME_DIR", "TMPDIR"].map(named));
    let is_root = |directory: &Path| {
        [DEFAULT_TEMP, "/run/user"].iter().any(|root| directory == Path::new(root))
            || own.iter().flatten().any(|root| directory == root)
            || directory.ends_with(PER_SHELL)
    };
    let above = path.ancestors().skip(1);
    path.is_absolute() && above.take_while(|it| Some(*it) != home.as_deref()).any(is_root)
}

/// Whether a path was transient, and has vanished. Other paths are not touched, since their file systems may hang.
pub(crate) fn is_gone(path: &Path) -> bool {
    is_transient(path) && matches!(path.try_exists(), Ok(false))
}

/// The directory for this process's temporary files. A worker or a task may outlive that of the shell that it came from.
pub(crate) fn temp_dir() -> PathBuf {
    Some(env::temp_dir()).filter(|own| own.is_dir()).unwrap_or_else(|| DEFAULT_TEMP.into())
}

/// Resolves the transient links in a variable's value, which may be a path or a list of them.
///
/// Only links to directories count. A program may depend on the name of its link, as the `python` of a virtual environment does.
pub fn lasting(value: OsString) -> OsString {
    let resolve = |path: &Path| {
        let is_link = |it: &&Path| is_transient(it) && it.is_symlink() && it.is_dir();
        let link = path.ancestors().find(is_link)?;
        let mut target = link.canonicalize().ok()?;
        target.extend(path.strip_prefix(link).ok()?);
        Some(target).filter(|target| target.to_str().is_some())
    };
    let paths = env::split_paths(&value).map(|path| resolve(&path).unwrap_or(path));
    env::join_paths(paths).unwrap_or(value)
}
