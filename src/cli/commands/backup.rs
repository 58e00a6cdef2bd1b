//! `leasehold backup`.

use std::path::{Path, PathBuf};

use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::words::plural;
use leasehold::internal::store::StoreUrl;
use leasehold::internal::store::backup::back_up;
use serde_json::json;

use crate::cli::args::store::StoreOption;
use crate::cli::output::failure::Failure;
use crate::cli::output::tracker::Tracker;
use crate::cli::output::{out, text};
use crate::cli::user::user;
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
        let mut written = None;
        user().create(file, self.force, &path, &mut |to, may_replace| {
            written = Some(back_up(&path, to, may_replace)?);
            Ok(())
        })?;
        let backup = written.ok_or(Failure::Refused("no backup was written".into()))?;
        drop(tracker);
        if self.json {
            // On a box, the backup knows only its temporary name.
            let file = if user().box_host().is_some() { file } else { &backup.file };
            let file = file.to_string_lossy();
            let all = json!({ "file": file, "tasks": backup.tasks, "bytes": backup.bytes });
            return out::print(&text::json_object(&all)?);
        }
        let line = format!("backed up {} to {}", plural(backup.tasks, "task"), file.display());
        out::print(&(harmless(&line) + "\n"))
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
