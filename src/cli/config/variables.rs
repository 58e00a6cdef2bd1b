//! The settings that are also environment variables, and the cleaning of their values.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use leasehold::internal::domain::notation::excerpt;

use super::file::File;
use crate::cli::input::paths::{expand, sqlite_file, sqlite_url};
use crate::cli::output::failure::{self, Failure};

/// A setting that an environment variable overrides.
#[derive(Debug)]
pub(crate) struct Variable {
    /// The section, if any, and the key.
    pub keys: &'static [&'static str],
    pub name: &'static str,
    pub flag: Option<&'static str>,
    pub default: &'static str,
    pub description: &'static str,
    form: Form,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Form {
    Store,
    Directory,
    Program,
    Word,
    /// Words with commas between them, or an array.
    List,
    /// Taken as it is: a blank list must override the file, and allow nothing.
    AllowList,
}

pub(crate) static VARIABLES: [Variable; 12] = [
    Variable {
        keys: &["store"],
        name: "LEASEHOLD_STORE",
        flag: Some("--store"),
        default: "sqlite:~/.local/state/leasehold/queue.db",
        description: "The URL of the store: sqlite:PATH or postgres://USER@HOST/DATABASE",
        form: Form::Store,
    },
    Variable {
        keys: &["state_dir"],
        name: "LEASEHOLD_STATE_DIR",
        flag: Some("--state-dir"),
        default: "~/.local/state/leasehold",
        description: "The directory for this machine's running tasks and their output",
        form: Form::Directory,
    },
    Variable {
        keys: &["lock_dir"],
        name: "LEASEHOLD_LOCK_DIR",
        flag: Some("--lock-dir"),
        default: "/run/lock/leasehold if writable, else locks in the state directory",
        description: "The directory for this machine's locks",
        form: Form::Directory,
    },
    Variable {
        keys: &["shell"],
        name: "LEASEHOLD_SHELL",
        flag: Some("--shell"),
        default: "sh",
        description: "The shell for command lines",
        form: Form::Program,
    },
    Variable {
        keys: &["save_env"],
        name: "LEASEHOLD_SAVE_ENV",
        flag: None,
        default: "true",
        description: "Whether tasks get the environment of the shell that queued them",
        form: Form::Word,
    },
    Variable {
        keys: &["submitter"],
        name: "LEASEHOLD_SUBMITTER",
        flag: None,
        default: "USER@HOST",
        description: "The name under which your tasks and changes are recorded",
        form: Form::Word,
    },
    Variable {
        keys: &["worker", "allow"],
        name: "LEASEHOLD_ALLOW_COMMANDS",
        flag: Some("--allow-command"),
        default: "",
        description: "The commands that tasks may run: names, and absolute paths of programs or directories. On a private store, `leasehold add` needs none",
        form: Form::AllowList,
    },
    Variable {
        keys: &["worker", "repositories"],
        name: "LEASEHOLD_REPOSITORIES",
        flag: Some("--allow-repository"),
        default: "",
        description: "The git repositories that the worker may clone for tasks from other hosts: URLs, and prefixes that end with /",
        form: Form::List,
    },
    Variable {
        keys: &["worker", "gpus"],
        name: "LEASEHOLD_GPUS",
        flag: Some("--gpus"),
        default: "CUDA_VISIBLE_DEVICES, else all",
        description: "The GPUs that tasks get: indexes or UUIDs, all or none",
        form: Form::List,
    },
    Variable {
        keys: &["worker", "ignore_gpu_processes"],
        name: "LEASEHOLD_IGNORE_GPU_PROCESSES",
        flag: Some("--ignore-gpu-processes"),
        default: "512M",
        description: "Outside processes with less GPU memory do not keep tasks from their GPU: a size, all or none",
        form: Form::Word,
    },
    Variable {
        keys: &["worker", "notify"],
        name: "LEASEHOLD_NOTIFY",
        flag: Some("--notify"),
        default: "",
        description: "The default receiver of notifications: a URL or command:NAME",
        form: Form::Word,
    },
    Variable {
        keys: &["worker", "public_url"],
        name: "LEASEHOLD_PUBLIC_URL",
        flag: Some("--public-url"),
        default: "",
        description: "The URL of the dashboard behind a reverse proxy, with its path prefix",
        form: Form::Word,
    },
];

/// The value of a [`Variable`].
#[derive(Debug)]
pub(super) struct Resolved {
    pub value: OsString,
    pub is_from_environment: bool,
}

impl Variable {
    pub(super) fn resolve(&self, file: &File) -> Result<Option<Resolved>, Failure> {
        let words = file.words(self.keys)?;
        if words.len() > 1 && ![Form::AllowList, Form::List].contains(&self.form) {
            return Err(file.error(self.keys, format!("{} takes one value", self.keys.join("."))));
        }
        let in_environment = match self.form {
            Form::AllowList => std::env::var_os(self.name).filter(|value| !value.is_empty()),
            _ => from_environment(self.name),
        };
        let is_from_environment = in_environment.is_some();
        let value = match in_environment {
            Some(value) => self
                .expanded(value, None)
                .map_err(|problem| Failure::Refused(format!("{}: {problem}", self.name)))?,
            None if words.is_empty() => return Ok(None),
            None => self.expanded(words.join(",").into(), Some(file)).map_err(|problem| {
                file.error(self.keys, format!("{}: {problem}", self.keys.join(".")))
            })?,
        };
        Ok(Some(Resolved { value, is_from_environment }))
    }

    fn expanded(&self, value: OsString, file: Option<&File>) -> Result<OsString, String> {
        if value.to_string_lossy().starts_with(['“', '”', '„', '‘', '’', '«']) {
            return Err("remove the typographic quotes around the value".into());
        }
        match self.form {
            Form::Store => match sqlite_file(&value) {
                Some(store) => Ok(sqlite_url(&setting_path(store, file)?)),
                None => Ok(value),
            },
            // A bare name is looked up on PATH.
            Form::Program if !value.as_bytes().contains(&b'/') => Ok(value),
            Form::Directory | Form::Program => Ok(setting_path(Path::new(&value), file)?.into()),
            Form::Word | Form::List | Form::AllowList => Ok(value),
        }
    }
}

/// A variable without the blanks and quotes that files of variables leave around it. An empty one is unset.
pub(super) fn from_environment(name: &str) -> Option<OsString> {
    let value = std::env::var_os(name)?;
    let value = match value.as_bytes().trim_ascii() {
        [b'"', inner @ .., b'"'] | [b'\'', inner @ .., b'\''] => inner,
        value => value,
    };
    (!value.is_empty()).then(|| OsStr::from_bytes(value).to_owned())
}

/// Expands the home directory. A relative path from `file` starts at its directory, so that it means the same everywhere.
pub(super) fn setting_path(given: &Path, file: Option<&File>) -> Result<PathBuf, String> {
    let path = expand(given)?;
    let text = path.to_string_lossy();
    let is_name = |c: char| c.is_ascii_alphabetic() || c == '{' || c == '_';
    let has_variable = text.split('$').skip(1).any(|rest| rest.starts_with(is_name));
    if has_variable && !path.exists() {
        return Err(format!(
            "cannot expand {}: only ~ and a leading $HOME are expanded; give the full path",
            excerpt(&text)
        ));
    }
    let Some(file) = file.filter(|_| path.is_relative()) else { return Ok(path) };
    let beside =
        std::path::absolute(file.directory().join(&path)).map_err(|error| error.to_string())?;
    // Version 0.2 started at the working directory, and the data that it left there must not seem lost.
    if path.exists() && !beside.exists() {
        failure::say(&format!(
            "warning: {}: using {text} of the working directory, since {} does not exist; give the full path",
            file.path.display(),
            beside.display()
        ));
        return Ok(path);
    }
    Ok(beside)
}
