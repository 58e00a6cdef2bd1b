//! Why a task could not be started.

use std::fmt;
use std::io;
use std::path::PathBuf;

use rustix::io::Errno;

/// The error of a task that could not be started. No process and no file of it is left.
///
/// The `Display` form is one line that says what is wrong and what to do. It never shows arguments
/// or variables, because they can be secret.
#[derive(Debug, thiserror::Error)]
pub struct SpawnError {
    fault: SpawnFault,
    source: Option<io::Error>,
}

/// The reason why a task could not be started.
// Paths use their `Debug` form, because a name can contain newlines or escape sequences.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SpawnFault {
    /// `argv` or its first element is empty.
    #[error("the command is empty; give a program to run")]
    NoProgram,
    /// The allow-list has neither this file nor a directory above it.
    #[error("the program {0:?} is not allowed on this worker; allow it with --allow-command")]
    ProgramNotAllowed(PathBuf),
    /// `argv` has no element for the path of the temporary file.
    #[error("the temporary file is to be argument {index} of {len}; reserve an argument for it")]
    NoPlaceholder {
        /// The requested index.
        index: usize,
        /// The length of `argv`.
        len: usize,
    },
    /// An argument, a variable or a path contains a NUL byte.
    #[error("there is a NUL byte in {place}; remove it")]
    NulByte {
        /// Where the byte is.
        place: String,
    },
    /// The name of a variable is empty or contains `=`.
    #[error("the name of a variable is empty or contains '='; correct the additional variables")]
    VariableName,
    /// The temporary file could not be written.
    #[error("the temporary file could not be written; check the directory that TMPDIR names")]
    TempFile,
    /// The working directory does not exist.
    #[error("the working directory {0:?} does not exist; create it or name another")]
    CwdMissing(PathBuf),
    /// The working directory is not a directory.
    #[error("the working directory {0:?} is not a directory; name a directory")]
    CwdNotADirectory(PathBuf),
    /// The working directory may not be entered.
    #[error("the working directory {0:?} cannot be entered; grant search permission on it")]
    CwdDenied(PathBuf),
    /// The program does not exist.
    #[error("there is no program {0:?}; install it, correct PATH, or give its full path")]
    ProgramMissing(PathBuf),
    /// The program is a directory.
    #[error("the program {0:?} is a directory; name the file in it")]
    ProgramIsADirectory(PathBuf),
    /// The program may not be executed.
    #[error("the program {0:?} is not executable; check its mode (chmod +x) and its mount")]
    ProgramNotExecutable(PathBuf),
    /// The program is neither a binary for this machine nor a script with a `#!` line.
    #[error(
        "the program {0:?} is neither a binary for this machine nor a script; begin it with a #! line"
    )]
    ProgramFormat(PathBuf),
    /// The interpreter in the program's `#!` line does not exist.
    #[error("the interpreter that {0:?} needs does not exist; correct its #! line or install it")]
    InterpreterMissing(PathBuf),
    /// The program was open for writing at each of four tries.
    #[error("the program {0:?} is open for writing; try again when it has been installed")]
    ProgramBusy(PathBuf),
    /// The kernel does not accept so many bytes of arguments and variables.
    #[error(
        "the arguments and variables are too long for the kernel ({total} bytes, the longest argument {longest}); pass long text in a file"
    )]
    ArgumentTooLong {
        /// Bytes of the longest argument.
        longest: usize,
        /// Bytes of all arguments and variables.
        total: usize,
    },
    /// No descriptors, processes, memory or disk space are left.
    #[error(
        "the machine is out of file descriptors, processes, memory or disk space; raise the limit or run fewer tasks at once"
    )]
    ResourcesExhausted,
    /// The process of the task could not be prepared.
    #[error("the process failed to start while {step}; see the cause")]
    Setup {
        /// What was being done.
        step: &'static str,
    },
    /// Any other error of the system. `source` has the cause.
    #[error("a system call failed; see the cause")]
    Other,
}

impl SpawnError {
    /// If the machine lacked something, the fault is [`SpawnFault::ResourcesExhausted`] instead.
    pub(crate) fn new(fault: SpawnFault, source: Option<io::Error>) -> Self {
        const LACKING: [Errno; 6] =
            [Errno::MFILE, Errno::NFILE, Errno::AGAIN, Errno::NOMEM, Errno::NOSPC, Errno::DQUOT];
        let errno = source.as_ref().and_then(Errno::from_io_error);
        let is_exhausted = errno.is_some_and(|errno| LACKING.contains(&errno));
        let fault = if is_exhausted { SpawnFault::ResourcesExhausted } else { fault };
        Self { fault, source }
    }

    /// The reason why the task could not be started.
    pub fn fault(&self) -> &SpawnFault {
        &self.fault
    }

    /// The error number of the kernel, if a system call failed.
    pub fn errno(&self) -> Option<i32> {
        self.source.as_ref().and_then(io::Error::raw_os_error)
    }

    /// Whether the machine lacked descriptors, processes, memory or disk space. Then the task is not
    /// at fault, and a later try can succeed.
    pub fn is_resource_exhausted(&self) -> bool {
        self.fault == SpawnFault::ResourcesExhausted
    }

    /// Whether the task would fail like this on any host.
    pub(crate) fn is_of_task(&self) -> bool {
        use SpawnFault::{ArgumentTooLong, NoProgram, NulByte, VariableName};
        matches!(self.fault, NoProgram | NulByte { .. } | VariableName | ArgumentTooLong { .. })
    }
}

impl fmt::Display for SpawnError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.errno() {
            Some(errno) => write!(f, "{} (errno {errno})", self.fault),
            None => write!(f, "{}", self.fault),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lack_of_resources_is_recognized() {
        for errno in [Errno::MFILE, Errno::NFILE, Errno::AGAIN, Errno::NOMEM] {
            let error = SpawnError::new(SpawnFault::Other, Some(errno.into()));
            assert!(error.is_resource_exhausted(), "{errno}");
            assert_eq!(error.errno(), Some(errno.raw_os_error()));
        }
        assert!(
            !SpawnError::new(SpawnFault::TempFile, Some(Errno::ACCESS.into()))
                .is_resource_exhausted()
        );
    }

    #[test]
    fn a_message_is_one_line_whatever_the_name() {
        let fault = SpawnFault::ProgramMissing("a\nb\u{1b}[31m".into());
        let text = SpawnError::new(fault, Some(Errno::NOENT.into())).to_string();
        assert!(!text.chars().any(char::is_control), "{text:?}");
    }
}
