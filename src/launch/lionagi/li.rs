//! Finding the executable `li`.
//!
//! Three places are searched, in this order:
//!
//! 1. the search path, for an executable file `li`;
//! 2. the directory of the Python interpreter, for an executable file `li`;
//! 3. the packages of that interpreter, for a console script `li`, which is run as a module.
//!
//! The path must be absolute (ADR-0071: "the absolute li prefix"). A relative path would depend on
//! the working directory.

mod entry_point;

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use rustix::fs::{Access, access};

use entry_point::find_module;

/// The search path if `PATH` is unset.
const DEFAULT_PATH: &str = "/bin:/usr/bin";

/// Where to look for `li`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LiSearch {
    /// The search path, as in `PATH`. `None` means `/bin:/usr/bin`.
    pub path: Option<OsString>,
    /// The Python interpreter that has lionagi installed.
    pub interpreter: Option<PathBuf>,
}

impl LiSearch {
    /// All paths that [`find_li`] reads.
    pub(crate) fn places(&self) -> Vec<PathBuf> {
        let mut places = self.files_on_path();
        if let Some(interpreter) = &self.interpreter {
            places.push(interpreter.with_file_name("li"));
            let prefix = interpreter.parent().and_then(Path::parent);
            places.extend(prefix.map(|prefix| prefix.join("lib")));
        }
        places
    }

    /// `li` in each directory of the search path. The files may not exist.
    fn files_on_path(&self) -> Vec<PathBuf> {
        let path = self.path.clone().unwrap_or_else(|| DEFAULT_PATH.into());
        std::env::split_paths(&path).map(|dir| dir.join("li")).collect()
    }
}

/// `li` was not found. The message says why each search failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "cannot resolve li executable: {}; install lionagi so that `li` is in an absolute directory of PATH, or name the Python interpreter that has it",
    .attempts.join("; ")
)]
pub struct LiNotFound {
    /// Why each search failed, in order.
    pub attempts: Vec<String>,
}

/// The words that start `li`, or the reason why this search failed.
type SearchResult = Result<Vec<String>, String>;

/// Finds the words that start `li`: `[path]`, or `[interpreter, "-m", module]`.
///
/// ```
/// use leasehold::internal::launch::{LiSearch, find_li};
///
/// let search = LiSearch { path: Some("/nonexistent".into()), interpreter: None };
/// let error = find_li(&search).unwrap_err();
/// assert_eq!(error.attempts.len(), 3);
/// ```
///
/// # Errors
/// [`LiNotFound`] with the reason of each search.
pub fn find_li(search: &LiSearch) -> Result<Vec<String>, LiNotFound> {
    let mut attempts = Vec::new();
    let searches: [fn(&LiSearch) -> SearchResult; 3] = [on_path, beside_interpreter, entry_point];
    for find in searches {
        match find(search) {
            Ok(prefix) => return Ok(prefix),
            Err(reason) => attempts.push(reason),
        }
    }
    Err(LiNotFound { attempts })
}

/// A relative `li` ends this search, because a shell would run that file.
fn on_path(search: &LiSearch) -> SearchResult {
    match search.files_on_path().into_iter().find(|file| is_program(file)) {
        None => Err("no executable `li` on PATH".to_owned()),
        Some(file) if file.is_absolute() => Ok(vec![utf8(&file)?]),
        Some(file) => Err(format!(
            "`li` on PATH is not absolute ({}) and would depend on the working directory",
            file.display()
        )),
    }
}

fn beside_interpreter(search: &LiSearch) -> SearchResult {
    let file = absolute_interpreter(search)?.with_file_name("li");
    match is_program(&file) {
        true => Ok(vec![utf8(&file)?]),
        false => Err(format!(
            "no executable `li` beside the interpreter (sys.executable): {}",
            file.display()
        )),
    }
}

fn entry_point(search: &LiSearch) -> SearchResult {
    let interpreter = absolute_interpreter(search)
        .map_err(|reason| format!("no console_scripts entry point read, since {reason}"))?;
    match find_module(interpreter, "li") {
        Some(module) => Ok(vec![utf8(interpreter)?, "-m".to_owned(), module]),
        None => Err(format!(
            "no `li` among the console_scripts entry points of {}",
            interpreter.display()
        )),
    }
}

fn absolute_interpreter(search: &LiSearch) -> Result<&Path, String> {
    match search.interpreter.as_deref() {
        None => Err("no interpreter (sys.executable) is known".to_owned()),
        Some(interpreter) if interpreter.is_absolute() => Ok(interpreter),
        Some(interpreter) => Err(format!(
            "the interpreter (sys.executable) is not an absolute path: {}",
            interpreter.display()
        )),
    }
}

fn is_program(file: &Path) -> bool {
    file.is_file() && access(file, Access::EXEC_OK).is_ok()
}

fn utf8(path: &Path) -> Result<String, String> {
    match path.to_str() {
        Some(text) => Ok(text.to_owned()),
        None => Err(format!("{} is not valid UTF-8", path.display())),
    }
}

#[cfg(test)]
mod tests;
