//! `leasehold backup`.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use leasehold::domain::describe::quoted;
use leasehold::domain::words::plural;
use leasehold::store::StoreUrl;
use leasehold::store::backup::back_up;
use serde_json::json;

use crate::cli::args::store::StoreOption;
use crate::cli::link::Talk;
use crate::cli::link::forwarded::{Forwarded, forwarded};
use crate::cli::link::messages::{Ask, random_id};
use crate::cli::output::failure::Failure;
use crate::cli::output::tracker::Tracker;
use crate::cli::output::{out, text};
use crate::cli::private_file;
use crate::view::harmless::harmless;

const EXAMPLES: &str = "\
Examples:
  leasehold backup queue-$(date +%F).db
  leasehold backup --force nightly.db";

/// Copy the store to a file, also while workers are running
///
/// The copy is one consistent snapshot. It is checked before it gets its name, and only you can read it. The output of tasks and
/// their saved environments are in the state directory, and are not copied. For PostgreSQL this prints the pg_dump command to use,
/// and exits with 1.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Backup {
    /// The file to write
    file: PathBuf,
    /// Overwrite FILE if it exists
    #[arg(long)]
    force: bool,
    /// Print a JSON object: file, tasks, bytes
    #[arg(long)]
    json: bool,
}

impl Backup {
    pub(crate) fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let file = file_in(&self.file)?;
        let path = match store.address()?.0 {
            StoreUrl::Sqlite(path) => path,
            url @ StoreUrl::Postgres(_) => {
                let (file, url) = (quoted(&file.to_string_lossy()), quoted(&url.to_string()));
                return Err(Failure::Refused(format!(
                    "no backup was written, since the store is on PostgreSQL; run: pg_dump --format=custom --file={file} {url}"
                )));
            }
        };
        let tracker = Tracker::of_work("backing up");
        let backup = match forwarded() {
            Some(this) => {
                let copy = Passing::beside(&path)?;
                let mut backup = back_up(&path, &copy.0, false)?;
                copy.send(this, file, self.force).map_err(|error| {
                    Failure::Refused(format!("cannot write {}: {error}", file.display()))
                })?;
                backup.file = file.into();
                backup
            }
            None => back_up(&path, file, self.force)?,
        };
        drop(tracker);
        if self.json {
            let file = backup.file.to_string_lossy();
            let all = json!({ "file": file, "tasks": backup.tasks, "bytes": backup.bytes });
            return out::print(&text::json_object(&all)?);
        }
        let line = format!("backed up {} to {}", plural(backup.tasks, "task"), file.display());
        out::print(&(harmless(&line) + "\n"))
    }
}

/// A backup on its way between a box and a laptop. The file is removed when this is dropped.
pub(super) struct Passing(pub PathBuf);

impl Passing {
    fn beside(store: &Path) -> io::Result<Passing> {
        Ok(Passing(store.with_added_extension(format!("{:.8}", random_id()?))))
    }

    fn send(&self, this: &Forwarded, file: &Path, may_replace: bool) -> io::Result<()> {
        let mut laptop =
            this.begin(Ask::Write { path: file.to_string_lossy().into(), may_replace })?;
        laptop.result::<()>()?;
        laptop.send_file(File::open(&self.0))?;
        laptop.result()
    }

    /// Fetches a file of the laptop, if this is a box.
    pub(super) fn fetch(file: &Path, store: &Path) -> Result<Option<Passing>, Failure> {
        let fetch = |this: &Forwarded| {
            let copy = Passing::beside(store)?;
            DirBuilder::new().recursive(true).mode(0o700).create(store.with_file_name(""))?;
            let mut own = private_file::create(&copy.0)?;
            io::copy(&mut this.read(Some(file), false)?, &mut own).map(|_| copy)
        };
        let unreadable =
            |error| Failure::Refused(format!("cannot read {}: {error}", file.display()));
        forwarded().map(fetch).transpose().map_err(unreadable)
    }
}

impl Drop for Passing {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}

/// The path in a FILE argument, which may be written like the URL of a store.
pub(super) fn file_in(argument: &Path) -> Result<&Path, Failure> {
    let wrong = |why: &str| Err(Failure::WrongWord(why.into()));
    let text = argument.to_str().unwrap_or_default();
    match text.strip_prefix("sqlite:") {
        _ if text == "-" => wrong("FILE cannot be -: name a file"),
        _ if text.starts_with("~/") => wrong("the shell did not expand ~ in FILE: use $HOME"),
        None if text.contains("://") => wrong("FILE cannot be a URL: name a local file"),
        Some("") => wrong("FILE is empty: name a file"),
        Some(path) => Ok(Path::new(path)),
        None => Ok(argument),
    }
}
