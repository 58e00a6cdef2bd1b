//! What a task takes from the process that submits it: its directory, toolchain and trace context.

use std::collections::BTreeMap;
use std::env;
use std::ffi::OsStr;
use std::path::Path;

use leasehold::NewTask;
use leasehold::domain::settings::TaskSettings;
use leasehold::domain::worktree::WorktreeOptions;
use leasehold::process::{SpawnFault, check_program};
use leasehold::store::StoreUrl;

use crate::cli::output::failure::Failure;

/// The variables of the shell that a command needs to run as it would there.
const SHELL: [&str; 10] = [
    "PATH",
    "VIRTUAL_ENV",
    "CONDA_PREFIX",
    "LANG",
    "LANGUAGE",
    "LC_ALL",
    "LC_CTYPE",
    "LC_MESSAGES",
    "LC_NUMERIC",
    "LC_TIME",
];

/// Hands the trace context of this process on to the task.
pub(crate) fn traced(task: NewTask) -> NewTask {
    match env::var("TRACEPARENT") {
        Ok(context) => task.traceparent(&context),
        Err(_) => task,
    }
}

/// Whether only this user can write to the store. One that does not exist yet will be the user's own.
pub(crate) fn is_own(url: &StoreUrl) -> bool {
    url.check_private().is_ok() || matches!(url, StoreUrl::Sqlite(file) if !in_directory(file))
}

/// Whether the directory of a file exists.
pub(crate) fn in_directory(file: &Path) -> bool {
    file.parent().is_none_or(|directory| directory.as_os_str().is_empty() || directory.is_dir())
}

/// What a command needs of this shell to run as it would here.
pub(crate) fn shell() -> BTreeMap<String, String> {
    let value = |name: &str| Some((name.to_owned(), env::var(name).ok()?));
    SHELL.into_iter().filter_map(value).collect()
}

pub(crate) fn this_directory() -> Result<Option<String>, Failure> {
    let here = env::current_dir().map_err(|error| {
        Failure::Refused(format!("this directory cannot be used: {error}; give another with --cwd"))
    })?;
    Ok(Some(here.to_string_lossy().into_owned()))
}

/// Lets the program of a kind run with the `PATH` of this shell, unless only the worker can find it.
pub(crate) fn with_shell(program: &str, settings: TaskSettings) -> TaskSettings {
    let here = TaskSettings { shell: shell(), ..settings.clone() };
    if check(program, &here).is_ok() { here } else { settings }
}

/// Refuses a command that could not start, while its author is still there.
pub(crate) fn check(program: &str, settings: &TaskSettings) -> Result<(), Failure> {
    // The worktree may have a program that this checkout lacks.
    let differs = |tree: &WorktreeOptions| {
        tree.setup.is_some() || tree.base.is_some() || tree.base_task.is_some()
    };
    if settings.worktree.as_ref().is_some_and(differs)
        && program.contains('/')
        && !program.starts_with('/')
    {
        return Ok(());
    }
    let cwd = Path::new(settings.cwd.as_deref().unwrap_or("/"));
    let path = settings.env.get("PATH").or_else(|| settings.shell.get("PATH"));
    let checked = check_program(OsStr::new(program), path.map(OsStr::new), cwd);
    checked.map_err(|fault| match &fault {
        SpawnFault::ProgramIsADirectory(path) => Failure::Refused(format!(
            "{} is a directory: name a program, and the directory with --cwd",
            path.display()
        )),
        fault => Failure::Refused(fault.to_string()),
    })
}
