//! What a task takes from the process that submits it: its directory, toolchain and trace context.

use std::collections::BTreeMap;
use std::env;
use std::ffi::OsStr;
use std::path::Path;

use leasehold::internal::domain::allow::AllowList;
use leasehold::internal::domain::capability::OURS;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::paths::is_path;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::task::SubmitRefusal;
use leasehold::internal::domain::worktree::WorktreeOptions;
use leasehold::internal::guardian::TaskDir;
use leasehold::internal::lasting;
use leasehold::internal::launch::paths::admit;
use leasehold::internal::process::{SpawnFault, check_program};
use leasehold::internal::store::StoreUrl;
use leasehold::{Config, NewTask};

use super::store::StoreOption;
use crate::cli::output::failure::{self, Failure};
use crate::cli::user::user;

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

/// Which commands of this shell a store accepts.
pub(crate) struct Admission {
    pub url: StoreUrl,
    pub config: Config,
    trust: Trust,
}

enum Trust {
    Private,
    /// Opening the store reports the error.
    Unusable,
    /// With the reason why it is not private.
    Shared(String),
}

impl Admission {
    /// Creates the directory of the default store, which is then private. A dry run assumes that.
    pub(crate) fn new(
        store: &StoreOption,
        allow_commands: AllowList,
        is_dry_run: bool,
    ) -> Result<Admission, Failure> {
        let url = if is_dry_run { store.address()?.0 } else { store.url_for_writing()? };
        if env::var_os("LEASEHOLD_TASK_ID").is_some() && store.address()?.1 {
            failure::say(&format!(
                "warning: using the default store {url}, since a worker passes only a private store on to its tasks; name another with --store"
            ));
        }
        TaskDir::keep_for_children();
        let trust = match url.check_private() {
            Ok(()) => Trust::Private,
            Err(why) if !is_own(&url) => Trust::Shared(why),
            Err(_) if is_dry_run => Trust::Private,
            Err(_) => Trust::Unusable,
        };
        Ok(Admission { url, config: Config { allow_commands, ..Config::default() }, trust })
    }

    pub(crate) fn is_private(&self) -> bool {
        matches!(self.trust, Trust::Private)
    }

    pub(crate) fn check(&self, program: &str, settings: &TaskSettings) -> Result<(), Failure> {
        let why = match &self.trust {
            Trust::Private => return check(program, settings),
            Trust::Unusable => return Ok(()),
            Trust::Shared(why) => why,
        };
        let (allowed, url) = (&self.config.allow_commands, &self.url);
        let mut cause = format!("the store {url} {why}");
        let entry = if is_path(program) {
            match admit(allowed, program, settings.cwd.as_deref()) {
                Ok(_) => return Ok(()),
                Err(SubmitRefusal::PathNotAllowed { entry, target, .. }) => {
                    cause = target.map_or(cause, |target| format!("a link leads to {target}"));
                    entry.into()
                }
                Err(other) => return Err(Failure::Refused(other.to_string())),
            }
        } else if allowed.allows(program) {
            return Ok(());
        } else {
            program.to_owned()
        };
        // The variable replaces the list of the configuration file.
        let list = quoted(&allowed.names().chain([entry.as_str()]).collect::<Vec<_>>().join(","));
        let instead = match program == "sh" && allowed.has_paths() {
            true => "a quoted command line runs in sh, so leave out the quotes, or ",
            false => "",
        };
        Err(Failure::Refused(format!(
            "the command {program:?} is not allowed, since {cause}: {instead}set LEASEHOLD_ALLOW_COMMANDS={list} here and at the workers"
        )))
    }

    /// On a shared store a path may exist only on the workers. More often it is misspelt.
    pub(crate) fn warn_if_missing(&self, program: &str, settings: &TaskSettings) {
        if matches!(self.trust, Trust::Shared(_)) && is_path(program) {
            let path = Path::new(settings.cwd.as_deref().unwrap_or("/")).join(program);
            match check_program(path.as_os_str(), None, Path::new("/")) {
                Ok(()) => {}
                Err(SpawnFault::ProgramMissing(path)) => failure::say(&format!(
                    "warning: {} is not on this machine; the task fails unless its worker has it",
                    path.display()
                )),
                Err(fault) => failure::say(&format!("warning: on this machine, {fault}")),
            }
        }
    }

    /// Records in a task why it may run.
    pub(crate) fn mark(&self, mut task: NewTask) -> NewTask {
        task.settings.permitted |= self.is_private();
        if matches!(self.trust, Trust::Shared(_)) { task.needs(OURS) } else { task }
    }
}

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
    let value =
        |name: &str| Some((name.to_owned(), lasting(env::var_os(name)?).into_string().ok()?));
    SHELL.into_iter().filter_map(value).collect()
}

pub(crate) fn this_directory() -> Result<Option<String>, Failure> {
    let here = env::current_dir().map_err(|error| {
        Failure::Refused(format!("this directory cannot be used: {error}; give another with --cwd"))
    })?;
    directory_text(&here).map(Some)
}

/// The store keeps directories as text, so one with other bytes in its name can be used only through a link.
pub(crate) fn directory_text(path: &Path) -> Result<String, Failure> {
    let through_link = || {
        let (link, here) = (env::var("PWD").ok()?, env::current_dir().ok()?);
        let linked = Path::new(&link).join(path.strip_prefix(&here).ok()?);
        let is_valid = linked.is_absolute() && Path::new(&link).canonicalize().ok()? == here;
        Some(linked.to_str().filter(|_| is_valid)?.trim_end_matches('/').to_owned())
    };
    path.to_str().map(str::to_owned).or_else(through_link).ok_or_else(|| {
        Failure::Refused(format!(
            "the path of the directory {path:?} is not valid UTF-8: rename it, or enter it through a symbolic link"
        ))
    })
}

/// Lets the program of a kind run with the `PATH` of this shell, unless only the worker can find it.
pub(crate) fn with_shell(program: &str, settings: TaskSettings) -> TaskSettings {
    let mut here = TaskSettings { shell: shell(), ..settings.clone() };
    // The worker ignores relative elements.
    if let (Some(path), Some(cwd)) = (here.shell.get_mut("PATH"), &settings.cwd) {
        let anchored = env::split_paths(path).map(|element| Path::new(cwd).join(element));
        if let Ok(anchored) = env::join_paths(anchored) {
            *path = anchored.to_string_lossy().into_owned();
        }
    }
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
    if program.contains('/') && user().has_newer_file(&cwd.join(program)) {
        return Ok(());
    }
    let path = settings.env.get("PATH").or_else(|| settings.shell.get("PATH"));
    let checked = check_program(OsStr::new(program), path.map(OsStr::new), cwd);
    checked.map_err(|fault| match &fault {
        SpawnFault::ProgramIsADirectory(path) => Failure::Refused(format!(
            "{} is a directory: name a program, and the directory with --cwd",
            path.display()
        )),
        fault => match user().box_host() {
            Some(host) => Failure::Refused(format!(
                "on {host}, which lacks your uncommitted files and your shell's PATH, {fault}"
            )),
            None => Failure::Refused(fault.to_string()),
        },
    })
}
