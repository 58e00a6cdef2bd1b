//! The commands that a laptop has let its box start, and whose end it has not seen.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::PathBuf;

use leasehold::domain::describe::quoted;
use leasehold::domain::notation::excerpt;
use leasehold::domain::secret::masked;
use serde::{Deserialize, Serialize};

use crate::cli::link::messages::{Receipt, Request, digest};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::remote::clones::{create_private, directory};

/// The same command within this time is taken for a second try. Later it is probably meant, as by cron.
const RETRY_WINDOW: std::time::Duration = std::time::Duration::from_secs(3600);

#[derive(Serialize, Deserialize)]
struct Entry {
    /// The beginning of the command line.
    shown: String,
    /// The digest of the whole command line and its directory.
    key: String,
}

/// A file whose lock shows that some process is still dealing with its session.
pub(super) struct Unsettled {
    pub id: String,
    path: PathBuf,
    file: File,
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
    }
}

impl Unsettled {
    pub fn create(id: &str, request: &Request) -> io::Result<Unsettled> {
        let directory = directory_of(&request.laptop.host)?;
        create_private(&directory)?;
        let path = directory.join(id);
        let mut file = File::create(&path)?;
        let _ = file.lock();
        file.write_all(&serde_json::to_vec(&entry_of(request))?)?;
        Ok(Unsettled { id: id.into(), path, file })
    }

    /// Takes over those whose process has exited.
    pub fn left_for(host: &str) -> Vec<Unsettled> {
        let entries = directory_of(host).and_then(fs::read_dir).into_iter().flatten().flatten();
        let take = |entry: fs::DirEntry| {
            // An empty one is just being created.
            entry.metadata().ok().filter(|it| it.len() > 0)?;
            let file = File::open(entry.path()).ok()?;
            file.try_lock().ok().filter(|()| entry.path().exists())?;
            Some(Unsettled { id: entry.file_name().into_string().ok()?, path: entry.path(), file })
        };
        entries.filter_map(take).collect()
    }

    pub fn remove(self) {
        let _ = fs::remove_file(self.path);
    }

    /// Reports what has become of the command. If `request` would repeat it, returns how that ends instead.
    pub fn settle(
        self,
        receipt: Option<Receipt>,
        request: &Request,
    ) -> Option<Result<u8, Failure>> {
        let entry: Option<Entry> = serde_json::from_reader(&self.file).ok();
        let age =
            self.file.metadata().and_then(|it| it.modified()).ok().and_then(|it| it.elapsed().ok());
        self.remove();
        let Entry { shown, key } = entry?;
        let earlier = format!("the interrupted `leasehold {shown}`");
        let Some(Receipt { code, output: [output, errors], had_input }) = receipt else {
            failure::say(&format!("{earlier} had changed nothing"));
            return None;
        };
        failure::say(&match code {
            Some(0) => format!("{earlier} had succeeded"),
            Some(code) => format!("{earlier} had run, and ended with exit code {code}"),
            None => {
                format!("{earlier} was cut short on the box; `leasehold list` shows what is queued")
            }
        });
        let was_refused = matches!(code, Some(1 | 2)) && !request.conduct.waits;
        let is_retry = key == entry_of(request).key
            && age.is_some_and(|age| age < RETRY_WINDOW)
            && !was_refused;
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
