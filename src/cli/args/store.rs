//! Which store and which state directory, and how the store is opened.

use std::ffi::{OsStr, OsString};
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use leasehold::internal::process::machine_lock::LockDir;
use leasehold::internal::relocation::follow_before_change;
use leasehold::internal::store::{Mode, StoreError, StoreUrl};
use leasehold::internal::studio::url::{ASYNCPG, for_libpq};
use leasehold::{Config, Error, Queue};

use super::operator::connect;
use crate::cli::config;
pub(crate) use crate::cli::config::variable;
use crate::cli::input::expand_home;
pub(crate) use crate::cli::input::paths::home;
use crate::cli::input::paths::{sqlite_file, sqlite_url};
use crate::cli::output::failure::{self, Failure};

pub(crate) const VARIABLE: &str = "LEASEHOLD_STORE";
const STATE_VARIABLE: &str = "LEASEHOLD_STATE_DIR";

#[derive(Debug, clap::Args)]
pub(crate) struct StoreOption {
    /// The store: sqlite:PATH or postgres://USER@HOST/DATABASE
    ///
    /// A relative PATH starts at the working directory. Every user of the machine can see a
    /// command line: put a URL with a password into LEASEHOLD_STORE.
    ///
    /// [env: LEASEHOLD_STORE]
    /// [default: sqlite:$XDG_STATE_HOME/leasehold/queue.db, or ~/.local/state/leasehold/queue.db]
    #[arg(
        long = "store",
        value_name = "URL",
        global = true,
        display_order = 900,
        verbatim_doc_comment
    )]
    url: Option<String>,
    /// The configuration file; `leasehold config` shows its settings
    ///
    /// [env: LEASEHOLD_CONFIG]
    /// [default: $XDG_CONFIG_HOME/leasehold/config.toml, or ~/.config/leasehold/config.toml]
    #[arg(long, value_name = "FILE", global = true, display_order = 901, verbatim_doc_comment)]
    config: Option<PathBuf>,
    /// Use the queue on this host, over ssh; `leasehold init --remote HOST` makes that the default here
    #[arg(long, value_name = "HOST", global = true, display_order = 902, value_parser = host)]
    pub(crate) remote: Option<String>,
    /// Use the queue on this machine, although the repository has a remote host
    #[arg(long, global = true, display_order = 903)]
    pub(crate) local: bool,
}

/// Accepts only a plain host name. ssh would read a leading hyphen as an option, and a `ProxyCommand` puts the name into a shell line.
fn host(text: &str) -> Result<String, &'static str> {
    let host = text.trim();
    let is_plain = |c: char| c.is_alphanumeric() || "-._@:/%+[]".contains(c);
    match !host.is_empty()
        && !host.starts_with('-')
        && !host.contains("@-")
        && host.chars().all(is_plain)
    {
        true => Ok(host.into()),
        false => Err(
            "give a host as ssh takes it, such as box or ada@box; options belong in ~/.ssh/config",
        ),
    }
}

impl StoreOption {
    pub(crate) fn new(url: Option<&str>, config: Option<&str>) -> StoreOption {
        let (url, config) = (url.map(Into::into), config.map(Into::into));
        StoreOption { url, config, remote: None, local: false }
    }

    /// The address on the command line.
    pub(crate) fn given(&self) -> Option<&str> {
        self.url.as_deref()
    }

    /// The configuration file on the command line.
    pub(crate) fn config(&self) -> Option<&Path> {
        self.config.as_deref()
    }

    /// What the options and the environment say of the store and the configuration file, for a process that starts in
    /// another directory.
    pub(crate) fn environment(&self) -> Result<Vec<(&'static str, OsString)>, Failure> {
        let mut variables = Vec::new();
        if self.url.is_some() || config::is_in_environment(VARIABLE) {
            variables.push((VARIABLE, self.full_address()?));
        }
        if let Some(file) = config::named_file(self.config())? {
            variables.push((config::VARIABLE, std::path::absolute(file)?.into()));
        }
        Ok(variables)
    }

    /// The address, with its password and with a whole path.
    pub(crate) fn full_address(&self) -> Result<OsString, Failure> {
        Ok(match self.address()?.0 {
            StoreUrl::Sqlite(path) => sqlite_url(&std::path::absolute(path)?),
            StoreUrl::Postgres(url) => url.into(),
        })
    }

    /// Warns of a store on a network file system. The verb reports an unusable address.
    pub(crate) fn warn_of_network(&self) {
        if let Some(warning) = self.address().ok().and_then(|(url, _)| url.network_warning()) {
            failure::say(&format!("warning: {warning}"));
        }
    }

    /// Opens an existing store, and changes nothing.
    pub(crate) fn read(&self) -> Result<Queue, Failure> {
        self.read_with(None)
    }

    /// As [`StoreOption::read`]. With `locks` the queue also knows which workers of this machine live.
    pub(crate) fn read_with(&self, locks: Option<LockDir>) -> Result<Queue, Failure> {
        Ok(connect(&self.address()?.0, Mode::Read, Config::default(), locks)?)
    }

    /// Opens a store that may be missing.
    pub(crate) fn read_if_there(
        &self,
        config: Config,
        locks: Option<LockDir>,
    ) -> Result<Option<Queue>, Failure> {
        match connect(&self.address()?.0, Mode::Read, config, locks) {
            Err(Error::Store(StoreError::Missing { .. })) => Ok(None),
            opened => Ok(Some(opened?)),
        }
    }

    /// Opens the store for writing, and makes it if it does not exist.
    pub(crate) fn write(&self, config: Config) -> Result<Queue, Failure> {
        Ok(connect(&self.url_for_writing()?, Mode::Write, config, None)?)
    }

    /// Opens an existing store for writing. A missing store is most likely a wrong address.
    pub(crate) fn write_existing(&self, config: Config) -> Result<Queue, Failure> {
        drop(self.read()?);
        let queue = self.write(config)?;
        // `clean` must also work on a full disk. The next worker tries again, and logs the error.
        let _ =
            follow_before_change(queue.url(), StateOption::default().directory().ok().as_deref());
        Ok(queue)
    }

    /// The address of a store that may be made.
    pub(crate) fn url_for_writing(&self) -> Result<StoreUrl, Failure> {
        let (url, is_default) = self.address()?;
        if let (StoreUrl::Sqlite(file), true) = (&url, is_default) {
            make_directory(file)?;
        }
        Ok(url)
    }

    /// The address, and whether it is the default one. An empty variable is none.
    pub(crate) fn address(&self) -> Result<(StoreUrl, bool), Failure> {
        let given = self.url.clone().map(OsString::from);
        match given.or_else(|| variable(VARIABLE)) {
            Some(text) => match parse(&text) {
                Err(why) if self.url.is_none() => Err(config::blamed(VARIABLE, why)),
                parsed => Ok((parsed?, false)),
            },
            None => Ok((StoreUrl::Sqlite(state_home()?.join("leasehold/queue.db")), true)),
        }
    }
}

#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct StateOption {
    /// The directory for this machine's running tasks and their output; on a local file system
    ///
    /// [env: LEASEHOLD_STATE_DIR]
    /// [default: $XDG_STATE_HOME/leasehold, or ~/.local/state/leasehold]
    #[arg(long, value_name = "DIR", verbatim_doc_comment)]
    state_dir: Option<PathBuf>,
}

impl StateOption {
    /// Whether the command line or the environment names the directory.
    pub(crate) fn is_given(&self) -> bool {
        self.state_dir.is_some() || config::is_in_environment(STATE_VARIABLE)
    }

    /// The directory, absolute.
    pub(crate) fn directory(&self) -> Result<PathBuf, Failure> {
        let named = self.state_dir.clone().or_else(|| variable(STATE_VARIABLE).map(PathBuf::from));
        match named {
            Some(directory) => Ok(std::path::absolute(directory)?),
            None => Ok(state_home()?.join("leasehold")),
        }
    }
}

/// A variable that lists names.
pub(crate) fn names_in(name: &str) -> Result<Option<String>, Failure> {
    variable(name).map(OsString::into_string).transpose().map_err(|_| {
        Failure::Refused(format!("{name} is not valid UTF-8: give the names in plain text"))
    })
}

/// Opens an existing store, and changes nothing.
pub(crate) fn open_for_reading(url: &StoreUrl) -> Result<Queue, Error> {
    connect(url, Mode::Read, Config::default(), None)
}

/// A path from the environment may hold any bytes.
fn parse(url: &OsStr) -> Result<StoreUrl, Failure> {
    let url = url.to_str().map_or(url, |text| OsStr::new(text.trim()));
    if let Some(file) = sqlite_file(url) {
        return Ok(StoreUrl::Sqlite(expand_home(file)?));
    }
    let text = url.to_str().ok_or_else(|| {
        Failure::Refused(format!(
            "{VARIABLE} is not valid UTF-8: only the path of a sqlite: URL may hold other bytes"
        ))
    })?;
    let text = match text.split_once("://") {
        Some((scheme, rest)) => format!("{}://{rest}", scheme.to_ascii_lowercase()),
        None => text.to_owned(),
    };
    let translated = text.starts_with(&format!("{ASYNCPG}://")).then(|| for_libpq(&text));
    Ok(StoreUrl::parse(&translated.unwrap_or(text))?)
}

/// Where programs keep their state.
fn state_home() -> Result<PathBuf, Failure> {
    home("XDG_STATE_HOME", ".local/state").ok_or_else(|| {
        Failure::Refused(format!(
            "cannot locate the default store, because HOME is not an absolute path: set --store, {VARIABLE} or HOME"
        ))
    })
}

fn make_directory(file: &Path) -> Result<(), Failure> {
    let Some(directory) = file.parent() else { return Ok(()) };
    DirBuilder::new().recursive(true).mode(0o700).create(directory).map_err(|error| {
        let directory = directory.display();
        Failure::Refused(format!(
            "cannot create {directory}: {error}; create it yourself, or name another store with --store"
        ))
    })
}
