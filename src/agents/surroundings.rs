//! What the flags of an agent depend on, on the machine that runs it.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use crate::domain::settings::TaskSettings;
use crate::process::slot::state_dir_of;
use crate::store::StoreUrl;

/// The entries of a state directory that hold credentials.
const SECRETS: [&str; 2] = ["tokens", "environments"];

#[derive(Debug, Clone, Default)]
pub(crate) struct Surroundings {
    /// Whether the sandbox was seen to start.
    pub has_sandbox: bool,
    /// The directories besides its own that the agent works in.
    pub directories: Vec<PathBuf>,
    /// The files and directories that it must not read.
    pub secrets: Vec<PathBuf>,
    /// Where the relative paths of its flags start. That is never the worktree, which it can change.
    pub submitted_in: PathBuf,
    pub claude_home: Option<PathBuf>,
    /// Where a script for its shell can be written. Absent if the user has one.
    pub scripts: Option<PathBuf>,
    /// The worker's. Absent without guardians.
    pub state_dir: Option<PathBuf>,
    /// The `PATH` in which the programs of a sandbox are looked up.
    pub path: Option<OsString>,
}

impl Surroundings {
    /// `variable` reads the task's environment.
    pub fn new(
        submitted_in: Option<&str>,
        variable: &dyn Fn(&str) -> Option<OsString>,
    ) -> Surroundings {
        let home = |name, default| {
            let named = variable(name).filter(|path| !path.is_empty()).map(PathBuf::from);
            named.or_else(|| Some(Path::new(&variable("HOME")?).join(default)))
        };
        Surroundings {
            submitted_in: submitted_in.unwrap_or(".").into(),
            claude_home: home("CLAUDE_CONFIG_DIR", ".claude"),
            // The configuration may have the password of the store.
            secrets: home("XDG_CONFIG_HOME", ".config")
                .map(|home| home.join("leasehold"))
                .into_iter()
                .collect(),
            ..Surroundings::default()
        }
    }

    /// Those of this process.
    pub fn own() -> Surroundings {
        let (directory, path) =
            (std::env::current_dir().unwrap_or_default(), std::env::var_os("PATH"));
        Surroundings {
            path,
            ..Surroundings::new(directory.to_str(), &|name| std::env::var_os(name))
        }
    }

    /// Adds the queue's files to the secrets.
    pub fn hide(
        &mut self,
        state_dir: Option<&Path>,
        store: Option<&StoreUrl>,
        settings: &TaskSettings,
    ) {
        let of_submitter = settings.snapshot.as_ref().and_then(|path| state_dir_of(path.as_ref()));
        let state_dirs = state_dir.into_iter().chain(of_submitter);
        self.secrets
            .extend(state_dirs.flat_map(|directory| SECRETS.map(|name| directory.join(name))));
        if let Some(StoreUrl::Sqlite(file)) = store
            && let Ok(file) = file.canonicalize()
        {
            self.secrets
                .extend(["", "-wal", "-shm"].map(|end| format!("{}{end}", file.display()).into()));
        }
        for path in &mut self.secrets {
            *path = path.canonicalize().unwrap_or_else(|_| path.clone());
        }
        self.secrets.sort();
        self.secrets.dedup();
    }

    pub(super) fn directory_flags(&self) -> impl Iterator<Item = String> {
        self.directories
            .iter()
            .flat_map(|path| ["--add-dir".into(), path.to_string_lossy().into_owned()])
    }
}
