//! Reads Studio's journal, which has one private file for each unfinished run.
//!
//! A task only names its record. So Studio's environment stays out of the store, and nobody can change the command through
//! the store. `python/leasehold/_studio/journal.py` writes and removes the files.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use base64::prelude::{BASE64_STANDARD, Engine};
use serde::de::Error;
use serde::{Deserialize, Deserializer};

use crate::environment::Variables;
use crate::process::{TaskCommand, TaskIdentity, TempFile, is_withheld};

/// The directory with the records of a store.
pub fn journal(state_dir: &Path, store_id: &str) -> PathBuf {
    state_dir.join("studio").join(store_id)
}

/// The process that Studio would have started. There is no `Debug` form, since it has secrets.
#[derive(Deserialize)]
pub struct RecordedCommand {
    /// The name of the task.
    pub name: String,
    /// The kind of the task.
    pub kind: String,
    /// The arguments of an equivalent task, as JSON text. They are displayed, and used by `retry`.
    pub args: String,
    /// Whether it resumes a session, so that there is no equivalent task.
    pub is_resume: bool,
    /// The coding agent whose account it uses, if that is known.
    pub agent: Option<String>,
    /// The limit that replaces Studio's own cap.
    pub limit: String,
    /// The slots of that limit, if it has to be created.
    pub slots: Option<u32>,
    /// The working directory.
    pub cwd: String,
    /// Studio's deadline, in seconds.
    pub timeout: f64,
    /// The task that must end first, since it uses the same session.
    #[serde(default)]
    pub after: Option<String>,
    /// The ended task whose run it resumes.
    #[serde(default)]
    pub(crate) continues: Option<String>,
    /// The branch of lionagi that gets a new instruction.
    #[serde(default)]
    pub(crate) branch: Option<String>,
    argv: Vec<String>,
    /// The index of the argument that names Studio's temporary file, and the contents of that file.
    file: Option<(usize, String)>,
    #[serde(deserialize_with = "variables")]
    environment: Variables,
    /// The store in which `li` saves its session.
    state_url: Option<String>,
}

/// Reads entries `NAME=VALUE`, separated by NUL. They are in base64, since they need not be UTF-8.
fn variables<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Variables, D::Error> {
    let bytes =
        BASE64_STANDARD.decode(String::deserialize(deserializer)?).map_err(Error::custom)?;
    let variable = |entry: &[u8]| {
        let at = entry.iter().position(|byte| *byte == b'=').filter(|at| *at > 0)?;
        Some((OsStr::from_bytes(&entry[..at]).into(), OsStr::from_bytes(&entry[at + 1..]).into()))
    };
    Ok(bytes.split(|byte| *byte == 0).filter_map(variable).collect())
}

impl RecordedCommand {
    /// Reads the command of an invocation.
    ///
    /// # Errors
    /// `NotFound` or `InvalidData` if the record is lost. Other errors may be temporary.
    pub fn load(journal: &Path, invocation: &str) -> io::Result<RecordedCommand> {
        #[derive(Deserialize)]
        struct Record {
            command: RecordedCommand,
        }
        let invalid = |why| io::Error::new(io::ErrorKind::InvalidData, why);
        if !invocation.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            return Err(invalid(format!("{invocation:?} is not an invocation id")));
        }
        let path = journal.join(format!("{invocation}.json"));
        let what = format!("Studio's record {}", path.display());
        let bytes = fs::read(&path).map_err(|error| {
            io::Error::new(error.kind(), format!("{what} cannot be read: {error}"))
        })?;
        // The parser's message could quote a secret.
        let record: Record =
            serde_json::from_slice(&bytes).map_err(|_| invalid(format!("{what} is damaged")))?;
        Ok(record.command)
    }

    /// The program that it starts.
    pub fn program(&self) -> &str {
        self.argv.first().map_or("", String::as_str)
    }

    /// The command of one attempt, without [`RecordedCommand::variables`].
    pub(crate) fn attempt(&self, identity: TaskIdentity) -> TaskCommand {
        let file =
            |(argv_index, text): (usize, String)| TempFile { argv_index, contents: text.into() };
        TaskCommand {
            temp_file: self.file.clone().map(file),
            env: self
                .state_url
                .iter()
                .map(|url| ("LIONAGI_STATE_DB_URL".into(), url.into()))
                .collect(),
            ..TaskCommand::new(&self.argv, identity)
        }
    }

    pub(crate) fn environment(&self) -> &Variables {
        &self.environment
    }

    /// The environment of a task without a snapshot. Unlike other tasks, it keeps `PG*`: `li` may need these to reach the store.
    pub(crate) fn variables(mut self) -> Variables {
        self.environment.retain(|name, _| name.as_bytes().starts_with(b"PG") || !is_withheld(name));
        self.environment
    }
}
