//! The command of a task.

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::environment::TaskIdentity;
use crate::process::Inherit;

/// The command of a task that is not started yet.
///
/// There is no `Debug` form: arguments can hold prompts, and variables can hold keys.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct TaskCommand {
    /// The program and its arguments. A program without a slash is looked up in the task's own
    /// `PATH`. A relative path starts at [`cwd`](Self::cwd).
    pub argv: Vec<OsString>,
    /// The path to execute instead of the program in `argv`. It is not looked up.
    pub executable: Option<PathBuf>,
    /// A file that is written for this task. `argv` gets its path.
    pub temp_file: Option<TempFile>,
    /// Which variables of this process the task inherits.
    pub inherit: Inherit,
    /// Additional variables. They replace inherited ones, but not those of `identity`.
    pub env: Vec<(OsString, OsString)>,
    /// The standard input; absent means empty.
    pub stdin: Option<Vec<u8>>,
    /// The working directory; absent means that of this process.
    pub cwd: Option<PathBuf>,
    /// The task and the attempt.
    pub identity: TaskIdentity,
}

/// A file `leasehold-*.yaml`, mode 0600, in the system's directory for temporary files.
///
/// It is removed when the task has ended or could not be started.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TempFile {
    /// The index in `argv` that gets the path of the file.
    pub argv_index: usize,
    /// The contents of the file.
    pub contents: Vec<u8>,
}

impl TaskCommand {
    /// Creates a command with these arguments, and defaults for the rest.
    ///
    /// ```
    /// use leasehold::internal::process::{TaskIdentity, TaskCommand};
    ///
    /// let identity =
    ///     TaskIdentity { task_id: "r1".into(), attempt: 1, invocation_id: "0123456789ab".into() };
    /// let command = TaskCommand::new(["echo", "hello"], identity);
    /// assert_eq!(command.argv, ["echo", "hello"]);
    /// ```
    pub fn new<A>(argv: impl IntoIterator<Item = A>, identity: TaskIdentity) -> Self
    where
        A: Into<OsString>,
    {
        let argv = argv.into_iter().map(Into::into).collect();
        Self { argv, identity, ..Self::default() }
    }

    pub(crate) fn program(&self) -> &OsStr {
        self.argv.first().map_or(OsStr::new(""), OsString::as_os_str)
    }
}
