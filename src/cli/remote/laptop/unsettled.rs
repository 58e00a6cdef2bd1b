//! Tracks commands that were started on the box and whose outcome the laptop has not received.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::PathBuf;

use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::secret::masked;
use serde::{Deserialize, Serialize};

use crate::cli::link::messages::{Receipt, Request, digest};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::remote::clones::{create_private, directory};

/// The same command within this time counts as a retry. A later one, such as from cron, is a new command.
const RETRY_WINDOW: std::time::Duration = std::time::Duration::from_secs(3600);

#[derive(Serialize, Deserialize)]
struct Entry {
    /// The beginning of the command line.
    shown: String,
    /// The digest of the whole command line and its directory.
    key: String,
    /// Whether it waits for its task. Otherwise the exit codes 1 and 2 mean that it was refused.
    waits: bool,
    /// Present once the outcome has been reported. The record then only serves to recognize a retry.
    receipt: Option<Receipt>,
}

/// The record of one such command. It is locked while a process is running or settling that command.
pub(super) struct Unsettled {
    pub id: String,
    path: PathBuf,
    file: File,
    entry: Entry,
}

fn directory_of(host: &str) -> io::Result<PathBuf> {
    Ok(directory()?.join("unsettled").join(&digest(host)[..12]))
}

fn entry_of(request: &Request) -> Entry {
    let Request { arguments, checkout, subdirectory, .. } = request;
    let line = Vec::from_iter(arguments.iter().map(|word| quoted(word))).join(" ");
    Entry {
        shown: excerpt(&masked(&line)),
        key: digest(format!("{checkout:?} {subdirectory:?} {line}")),
        waits: request.conduct.waits,
        receipt: None,
    }
}

impl Unsettled {
    pub fn create(id: &str, request: &Request) -> io::Result<Unsettled> {
        let directory = directory_of(&request.laptop.host)?;
        create_private(&directory)?;
        let path = directory.join(id);
        let mut file = File::create(&path)?;
        let _ = file.lock();
        let entry = entry_of(request);
        file.write_all(&serde_json::to_vec(&entry)?)?;
        Ok(Unsettled { id: id.into(), path, file, entry })
    }

    /// Locks and returns the records whose process has exited, and that are unreported or that `request` repeats.
    pub fn left_for(request: &Request) -> Vec<Unsettled> {
        let files = directory_of(&request.laptop.host).and_then(fs::read_dir).into_iter().flatten();
        let take = |found: fs::DirEntry| {
            let (path, id) = (found.path(), found.file_name().into_string().ok()?);
            let file = File::open(&path).ok()?;
            // One that is just being created is still empty.
            let entry: Entry = serde_json::from_slice(&fs::read(&path).ok()?).ok()?;
            let is_needed = entry.receipt.is_none() || entry.key == entry_of(request).key;
            let left = Unsettled { id, path, file, entry };
            if left.entry.receipt.is_some() && !left.is_recent() {
                left.remove();
                return None;
            }
            (is_needed && left.file.try_lock().is_ok() && left.path.exists()).then_some(left)
        };
        files.flatten().filter_map(take).collect()
    }

    fn is_recent(&self) -> bool {
        let written = self.file.metadata().and_then(|file| file.modified());
        written.is_ok_and(|time| time.elapsed().is_ok_and(|age| age < RETRY_WINDOW))
    }

    pub fn remove(self) {
        let _ = fs::remove_file(self.path);
    }

    /// Prints the outcome of the interrupted command. If `request` is a retry of it, returns the result to exit with, so that it
    /// does not run twice.
    pub fn settle(
        self,
        receipt: Option<Receipt>,
        request: &Request,
    ) -> Option<Result<u8, Failure>> {
        let earlier = format!("the interrupted `leasehold {}`", self.entry.shown);
        let Some(receipt) = self.entry.receipt.clone().or(receipt) else {
            self.remove();
            failure::say(&format!("{earlier} had changed nothing"));
            return None;
        };
        let Receipt { code, output: [output, errors], had_input } = receipt.clone();
        failure::say(&match code {
            Some(0) => format!("{earlier} had succeeded"),
            Some(code) => format!("{earlier} had run, and ended with exit code {code}"),
            None => {
                format!("{earlier} was cut short on the box; `leasehold list` shows what is queued")
            }
        });
        let may_be_retried = self.is_recent() && (self.entry.waits || !matches!(code, Some(1 | 2)));
        let is_retry = may_be_retried && self.entry.key == entry_of(request).key;
        if may_be_retried && !is_retry {
            let entry = Entry { receipt: Some(receipt), ..self.entry };
            let _ = serde_json::to_vec(&entry).map(|json| fs::write(&self.path, json));
        } else {
            self.remove();
        }
        let is_replayed = is_retry && code == Some(0) && !had_input;
        let quoted_lines = errors.lines().chain(output.lines().filter(|_| !is_replayed));
        for line in quoted_lines.take(10) {
            failure::say(&format!("  {}", line.trim_start_matches("leasehold: ")));
        }
        let repeat = "it was not repeated; to do that, run it once more";
        is_retry.then(|| match is_replayed {
            true => out::print(&output).map(|()| failure::say(repeat)).map(|()| 0),
            false => Err(Failure::Refused(repeat.into())),
        })
    }
}
