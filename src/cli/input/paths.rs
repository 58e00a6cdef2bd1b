//! The home directory in paths that no shell has expanded: in files, in variables and after `=`.

use std::env;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use leasehold::internal::domain::notation::excerpt;

use crate::cli::output::failure::Failure;

/// Replaces a leading `~`, `$HOME` or `${HOME}` with the home directory.
pub(crate) fn expand_home(path: impl AsRef<Path>) -> Result<PathBuf, Failure> {
    expand(path.as_ref()).map_err(Failure::Refused)
}

/// As [`expand_home`], for callers that add the source to the error.
pub(crate) fn expand(path: &Path) -> Result<PathBuf, String> {
    let shown = || excerpt(&path.to_string_lossy());
    let Some(rest) = ["~", "$HOME", "${HOME}"].iter().find_map(|home| path.strip_prefix(home).ok())
    else {
        let names_user = path.as_os_str().as_bytes().starts_with(b"~")
            && path.iter().nth(1).is_some()
            && path.iter().next().is_some_and(|first| !Path::new(first).exists());
        return match names_user {
            true => Err(format!(
                "cannot expand {}: ~USER is not supported; give the full path",
                shown()
            )),
            false => Ok(path.to_owned()),
        };
    };
    let mut home = absolute_variable("HOME")
        .ok_or_else(|| format!("cannot expand {}: set HOME, or give the full path", shown()))?;
    home.extend(rest);
    Ok(home)
}

/// Expands a program name or another path that is kept as text.
pub(crate) fn expand_text(text: &str) -> Result<String, String> {
    let path = expand(Path::new(text))?;
    path.into_os_string()
        .into_string()
        .map_err(|_| "HOME is not valid UTF-8: give the full path".into())
}

/// The file of a `sqlite:` URL. Slashes before `~`, which other tools require, are dropped.
pub(crate) fn sqlite_file(url: &OsStr) -> Option<&Path> {
    let (scheme, file) = url.as_bytes().split_at_checked("sqlite:".len())?;
    let slashes = file.iter().take_while(|byte| **byte == b'/').count();
    let file =
        if slashes > 1 && file[slashes..].starts_with(b"~/") { &file[slashes..] } else { file };
    let is_file = scheme.eq_ignore_ascii_case(b"sqlite:") && !matches!(file, b"" | b":memory:");
    is_file.then(|| Path::new(OsStr::from_bytes(file)))
}

pub(crate) fn sqlite_url(file: &Path) -> OsString {
    let mut url = OsString::from("sqlite:");
    url.push(file);
    url
}

/// A directory of the XDG specification: the one that the variable names, or the default below HOME.
pub(crate) fn home(name: &str, default: &str) -> Option<PathBuf> {
    absolute_variable(name).or_else(|| absolute_variable("HOME").map(|home| home.join(default)))
}

/// The XDG specification says that a relative path is to be ignored.
fn absolute_variable(name: &str) -> Option<PathBuf> {
    env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute())
}
