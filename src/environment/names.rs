//! Classes of environment variables. In a list of names, `*` ends a prefix.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;

use super::services::SERVICES;
use crate::agents::AGENTS;
use crate::domain::secret::{is_secret, masked};
use crate::process::is_withheld;

/// These describe the submitter's terminal or process, which the task does not have.
const OF_SESSION: &[&str] = &[
    "_",
    "ALACRITTY_*",
    "COLORFGBG",
    "COLORTERM",
    "COLUMNS",
    "GNOME_TERMINAL_*",
    "GPG_TTY",
    "INVOCATION_ID",
    "ITERM_*",
    "JOURNAL_STREAM",
    "KITTY_*",
    "KONSOLE_*",
    "LEASEHOLD_*",
    "LINES",
    "OLDPWD",
    "PROMPT_COMMAND",
    "PS1",
    "PS2",
    "PWD",
    "SHLVL",
    "SSH_CLIENT",
    "SSH_CONNECTION",
    "SSH_TTY",
    "STY",
    "SUDO_COMMAND",
    "TERM",
    "TERMCAP",
    "TERM_*",
    "TMUX",
    "TMUX_PANE",
    "TRACEPARENT",
    "VTE_VERSION",
    "WEZTERM_*",
    "WINDOWID",
    "WT_SESSION",
    "ZELLIJ*",
];

/// Tools that load an environment keep an encoded copy of it here, secrets included, to undo their changes at the next prompt.
pub(super) const OF_LOADERS: &[&str] = &[
    "DIRENV_DIFF",
    "DIRENV_DIR",
    "DIRENV_FILE",
    "DIRENV_WATCHES",
    "__MISE_*",
    "__RTX_*",
    "__shadowenv_data",
];

/// These select a toolchain, so the worker's values would contradict the submitter's `PATH`.
pub(super) const TOOLCHAIN: &[&str] = &[
    "ASDF_*",
    "CARGO_HOME",
    "CC",
    "CONDA_*",
    "CUDA_HOME",
    "CUDA_PATH",
    "CXX",
    "GEM_HOME",
    "GEM_PATH",
    "GOPATH",
    "GOROOT",
    "GOTOOLCHAIN",
    "JAVA_HOME",
    "LD_LIBRARY_PATH",
    "NODE_PATH",
    "NVM_*",
    "PYENV_*",
    "PYTHONHOME",
    "PYTHONPATH",
    "RBENV_*",
    "RUSTUP_HOME",
    "RUSTUP_TOOLCHAIN",
    "UV_PROJECT_ENVIRONMENT",
    "UV_PYTHON",
    "VIRTUAL_ENV*",
];

const WELL_KNOWN: &[&str] = &[
    "AWS_ACCESS_KEY_ID",
    "AWS_PROFILE",
    "AWS_SECRET_ACCESS_KEY",
    "CUDA_VISIBLE_DEVICES",
    "GH_TOKEN",
    "GITHUB_TOKEN",
    "HF_HOME",
    "HF_TOKEN",
    "HIP_VISIBLE_DEVICES",
    "LD_LIBRARY_PATH",
    "OMP_NUM_THREADS",
    "PGDATABASE",
    "PGHOST",
    "PGSERVICE",
    "PYTHONPATH",
    "RUSTUP_TOOLCHAIN",
    "WANDB_API_KEY",
];

/// Parts of a name, between underscores, that [`is_secret`] does not know.
const SECRET_PARTS: &[&str] = &["COOKIE", "DSN", "KEY", "KEYS", "PASS", "PAT", "PWD", "WEBHOOK"];

/// Variables that carry credentials inside a larger value.
const SECRET_NAMES: &[&str] =
    &["COMPOSER_AUTH", "DOCKER_AUTH_CONFIG", "OTEL_EXPORTER_OTLP_HEADERS"];

pub(crate) fn matches(names: &[&str], name: &OsStr) -> bool {
    names.iter().any(|pattern| match pattern.as_bytes() {
        [prefix @ .., b'*'] => name.as_bytes().starts_with(prefix),
        whole => name.as_bytes() == whole,
    })
}

pub(super) fn is_of_calling_agent(name: &OsStr) -> bool {
    AGENTS.iter().any(|agent| matches(agent.child_variables, name))
}

pub(super) fn is_saved(name: &OsStr) -> bool {
    let is_valid = !name.is_empty() && !name.as_bytes().contains(&b'=');
    // Only SQLite stores have snapshots, so the variables of libpq are meant for the task.
    let is_ours = is_withheld(name) && !matches(&["PG*"], name);
    is_valid
        && !is_ours
        && !matches(OF_SESSION, name)
        && !matches(OF_LOADERS, name)
        && !is_of_calling_agent(name)
}

/// Whether a task probably behaves differently without this variable.
pub fn is_well_known(name: &OsStr) -> bool {
    is_agents_variable(name) || matches(WELL_KNOWN, name)
}

/// Whether a variable selects the account of a coding agent.
pub fn is_agents_variable(name: &OsStr) -> bool {
    let mut lists = AGENTS.iter().flat_map(|agent| [agent.provider.keys, agent.provider.endpoints]);
    lists.any(|names| matches(names, name))
}

/// Whether a variable holds the key of a coding agent's account.
pub(crate) fn is_agents_key(name: &OsStr) -> bool {
    AGENTS.iter().any(|agent| matches(agent.provider.keys, name))
}

/// Whether it holds the key of a cloud or a code host. The password of a database does not count, since tests need it.
pub(crate) fn is_services_key(name: &OsStr) -> bool {
    SERVICES.iter().any(|service| matches(service.keys, name))
        && !matches(&["PGPASSWORD", "MYSQL_PWD"], name)
}

pub(crate) fn looks_secret(name: &OsStr, value: &OsStr) -> bool {
    let (upper, value) = (name.to_string_lossy().to_ascii_uppercase(), value.to_string_lossy());
    // The path of a file with credentials says which account is meant, and is no secret itself.
    if value.starts_with('/') && SERVICES.iter().any(|service| matches(service.endpoints, name)) {
        return false;
    }
    let has_secret_name = upper.split('_').any(|part| SECRET_PARTS.contains(&part))
        || is_secret(&upper)
        || matches(SECRET_NAMES, name)
        || SERVICES.iter().any(|service| matches(service.keys, name))
        || is_agents_key(name);
    has_secret_name && !value.is_empty()
        || value.to_ascii_lowercase().contains("password=")
        || value.contains("://") && value.contains(['@', '=']) && masked(&value) != value
}
