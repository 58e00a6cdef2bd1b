//! Finds the program of a command, and explains why it could not be executed.
//!
//! The standard library could search the task's `PATH` too. But then it forks instead of using
//! `posix_spawn`, and forking a large process is slow.

use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use rustix::fs::{Access, access};
use rustix::io::Errno;

use crate::process::SpawnFault;

/// What `execvp` searches when there is no `PATH`.
const DEFAULT_PATH: &str = "/bin:/usr/bin";

/// Returns the path to execute. A relative one starts at the task's directory. `program` must not be empty.
pub(crate) fn find(
    program: &OsStr,
    path: Option<&OsStr>,
    cwd: Option<&Path>,
) -> Result<PathBuf, (SpawnFault, Errno)> {
    if program.as_bytes().contains(&b'/') {
        return Ok(program.into());
    }
    let mut refused = None;
    for candidate in candidates(program, path) {
        let here = from(cwd, &candidate);
        let Ok(file) = here.metadata() else { continue };
        if file.is_dir() {
            refused.get_or_insert(SpawnFault::ProgramIsADirectory(candidate));
        } else if access(&here, Access::EXEC_OK).is_ok() {
            return Ok(candidate);
        } else {
            refused.get_or_insert(SpawnFault::ProgramNotExecutable(candidate));
        }
    }
    Err(match refused {
        Some(fault) => (fault, Errno::ACCESS),
        None => (SpawnFault::ProgramMissing(program.into()), Errno::NOENT),
    })
}

/// Checks that this user could start the program in the directory `cwd`. `path` is the task's `PATH`.
///
/// # Errors
/// Why not.
pub fn check_program(program: &OsStr, path: Option<&OsStr>, cwd: &Path) -> Result<(), SpawnFault> {
    if let Some((fault, _)) = cwd_fault(cwd) {
        return Err(fault);
    }
    let found = find(program, path, Some(cwd)).map_err(|(fault, _)| fault)?;
    // Without the "." of `./train.sh`.
    let here: PathBuf = cwd.join(&found).components().collect();
    match access(&here, Access::EXEC_OK) {
        _ if here.is_dir() => Err(SpawnFault::ProgramIsADirectory(here)),
        Ok(()) => Ok(()),
        Err(Errno::ACCESS) => Err(SpawnFault::ProgramNotExecutable(here)),
        Err(_) => Err(SpawnFault::ProgramMissing(here)),
    }
}

/// Returns the paths where a program is searched, in order. `path` is the task's `PATH`.
pub(crate) fn candidates<'a>(
    program: &'a OsStr,
    path: Option<&'a OsStr>,
) -> impl Iterator<Item = PathBuf> {
    let path = match program.as_bytes().contains(&b'/') {
        // A program with a slash is not searched. The "." changes nothing for it.
        true => OsStr::new("."),
        false => path.unwrap_or(OsStr::new(DEFAULT_PATH)),
    };
    path.as_bytes().split(|byte| *byte == b':').map(move |directory| {
        // An empty element means the current directory. The result needs a slash, or `execvp` would
        // search for it again.
        let directory = if directory.is_empty() { b"." } else { directory };
        Path::new(OsStr::from_bytes(directory)).join(program)
    })
}

/// Returns why a working directory cannot be used, or `None` if it can.
pub(crate) fn cwd_fault(cwd: &Path) -> Option<(SpawnFault, Errno)> {
    let errno = match std::fs::metadata(cwd) {
        Ok(metadata) if !metadata.is_dir() => Errno::NOTDIR,
        Ok(_) => access(cwd, Access::EXEC_OK).err()?,
        Err(error) => Errno::from_io_error(&error).unwrap_or(Errno::INVAL),
    };
    Some((cwd_errno_fault(cwd, errno), errno))
}

/// Returns the meaning of an error from entering the working directory.
pub(crate) fn cwd_errno_fault(cwd: &Path, errno: Errno) -> SpawnFault {
    match errno {
        Errno::NOENT => SpawnFault::CwdMissing(cwd.into()),
        Errno::NOTDIR => SpawnFault::CwdNotADirectory(cwd.into()),
        Errno::ACCESS | Errno::PERM => SpawnFault::CwdDenied(cwd.into()),
        _ => SpawnFault::Other,
    }
}

/// Returns the meaning of an error from executing the program.
///
/// A missing directory, program and interpreter all give the same error number. So this examines
/// them again.
pub(crate) fn exec_fault(
    program: &Path,
    cwd: Option<&Path>,
    sizes: (usize, usize),
    error: &io::Error,
) -> SpawnFault {
    if let Some((fault, _)) = cwd.and_then(cwd_fault) {
        return fault;
    }
    let path = || program.to_path_buf();
    let here = from(cwd, program);
    match Errno::from_io_error(error) {
        Some(Errno::NOENT) if here.exists() => SpawnFault::InterpreterMissing(path()),
        Some(Errno::NOENT | Errno::NOTDIR) => SpawnFault::ProgramMissing(path()),
        Some(Errno::ACCESS | Errno::ISDIR) if here.is_dir() => {
            SpawnFault::ProgramIsADirectory(path())
        }
        Some(Errno::ACCESS | Errno::PERM) => SpawnFault::ProgramNotExecutable(path()),
        Some(Errno::NOEXEC) => SpawnFault::ProgramFormat(path()),
        Some(Errno::TXTBSY) => SpawnFault::ProgramBusy(path()),
        Some(Errno::TOOBIG) => SpawnFault::ArgumentTooLong { longest: sizes.0, total: sizes.1 },
        _ => SpawnFault::Other,
    }
}

/// Returns `path` as this process must write it. A relative path starts at `cwd`.
pub(crate) fn from(cwd: Option<&Path>, path: &Path) -> PathBuf {
    cwd.map_or_else(|| path.to_path_buf(), |cwd| cwd.join(path))
}
