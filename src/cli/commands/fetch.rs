//! `leasehold fetch`.

use std::io;
use std::ops::RangeInclusive;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};

use leasehold::Queue;
use leasehold::client::Found;
use leasehold::internal::QueueExt;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::notation::size_in_words;
use leasehold::internal::domain::words::plural;
use leasehold::internal::store::Run;
use leasehold::internal::{abridged, listed_names};

use crate::cli::args::store::StoreOption;
use crate::cli::args::tasks;
use crate::cli::link::forwarded::{Forwarded, forwarded};
use crate::cli::link::is_from_other_side;
use crate::cli::link::messages::Ask;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::remote::checkouts::{self, main_name};
use crate::cli::remote::mirror::contents::{Contents, committed_versions};
use crate::cli::remote::outputs::{self, Fate, Output};
use crate::cli::user::User;
use crate::view::harmless::harmless;

const EXAMPLES: &str = "\
Examples:
  leasehold fetch sweep
  leasehold fetch sweep --path results --dry-run
  leasehold fetch                      all that is new in the box's checkout";

/// The times of files may be rounded down.
const CLOCK_SLACK: f64 = 1.0;

/// Copy output files from the box into this clone
///
/// It copies the files that are new or changed in the box's checkout, ignored ones too, and prints their paths. With TASK it takes
/// only those written after that was queued and before it ended. Of a task with a worktree it takes the files that are not on its
/// branch, and each such row of a batch gets a directory with its name. Caches, virtual environments and symbolic links stay on
/// the box.
///
/// A file that you have changed is not overwritten, and the command then exits with 1.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Fetch {
    /// A task or a batch: an id, an id prefix or a name
    task: Option<String>,
    /// Only this file or directory. Can be repeated
    #[arg(long = "path", value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Also overwrite files that differ here
    #[arg(long)]
    force: bool,
    /// Only list the files
    #[arg(long)]
    dry_run: bool,
}

/// A directory with output files.
enum Source {
    /// The files of this checkout that were last written in a period of Unix seconds.
    Checkout { name: String, period: RangeInclusive<f64> },
    /// The files of a task's worktree, which go to `directory` in the clone.
    Worktree { path: PathBuf, directory: PathBuf },
}

/// The output files of a [`Source`]. Their paths start at `root`.
#[derive(Default)]
struct Files {
    root: PathBuf,
    /// Their place in the clone.
    directory: PathBuf,
    paths: Vec<PathBuf>,
    /// Those that were written after its period.
    later: Vec<PathBuf>,
}

impl Fetch {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let Some(this) = forwarded() else {
            return Err(Failure::NothingToDo(
                "this queue is on this machine, so its tasks' files are already here".into(),
            ));
        };
        let host = &this.laptop.host;
        let own = checkouts::containing(&this.root)?.ok_or_else(|| {
            Failure::Refused(format!(
                "{host} has no checkout of this directory, and so no files for it"
            ))
        })?;
        let sources = match &self.task {
            Some(word) => sources_of(&store.read()?, word, &own).await?,
            None => vec![Source::Checkout { name: own, period: f64::MIN..=f64::MAX }],
        };
        let outputs = self.chosen(this, &sources)?;
        if outputs.is_empty() {
            return Err(match self.paths.first() {
                Some(path) => {
                    Failure::Refused(format!("{host} has no output at {}", path.display()))
                }
                None => Failure::NothingToDo(format!("{host} has no output files to copy")),
            });
        }
        let fates = outputs::send(&outputs, self.dry_run, &mut this.begin(Ask::Fetch)?);
        let fates = fates.map_err(|error| {
            let machine = if is_from_other_side(&error) { "this machine" } else { host };
            Failure::Refused(format!("on {machine}, {error}"))
        })?;
        self.report(host, &outputs, &fates)
    }

    fn chosen(&self, this: &Forwarded, sources: &[Source]) -> Result<Vec<Output>, Failure> {
        let mut wanted = Vec::new();
        for path in &self.paths {
            wanted.push(inside_clone(this, path)?);
        }
        let mut outputs = Vec::new();
        for source in sources {
            let Files { root, directory, mut paths, mut later } = source.files()?;
            let is_wanted = |file: &PathBuf| {
                let is_below =
                    |it: &PathBuf| file.starts_with(it) || directory.join(file).starts_with(it);
                wanted.is_empty() || wanted.iter().any(is_below)
            };
            paths.retain(is_wanted);
            later.retain(is_wanted);
            let later = Vec::from_iter(later.iter().map(|it| harmless(&it.to_string_lossy())));
            if let Some(names) = listed_names(&Vec::from_iter(&later)) {
                failure::say(&format!(
                    "leaving out what was written after the task ended: {names}; `leasehold fetch` without a task copies that too"
                ));
            }
            let mut bases = committed_versions(&root)?;
            for file in paths {
                let base = bases.remove(&file);
                match directory.join(&file).into_os_string().into_string() {
                    Ok(path) => outputs.push(Output { source: root.join(file), path, base }),
                    Err(name) => {
                        failure::warn(&format!("skipping {name:?}, whose name is not UTF-8"))
                    }
                }
            }
        }
        Ok(outputs)
    }

    fn report(&self, host: &str, outputs: &[Output], fates: &[Fate]) -> Result<(), Failure> {
        let with = |fate: Fate| {
            outputs.iter().zip(fates).filter(move |(_, own)| **own == fate).map(|(it, _)| it)
        };
        let names = |fate| listed_names(&Vec::from_iter(with(fate).map(|it| &it.path)));
        out::print(&String::from_iter(with(Fate::Copied).map(|it| harmless(&it.path) + "\n")))?;
        let sizes = with(Fate::Copied).filter_map(|it| it.source.metadata().ok());
        let verb = if self.dry_run { "would copy" } else { "copied" };
        let mut summary = format!(
            "{verb} {} ({}) from {host}",
            plural(with(Fate::Copied).count(), "file"),
            size_in_words(sizes.map(|it| it.len()).sum())
        );
        if let count @ 1.. = with(Fate::Identical).count() {
            summary += &format!("; you already have {count}");
        }
        failure::say(&summary);
        if let Some(names) = names(Fate::Unsafe) {
            failure::warn(&format!(
                "not copying {names}: here the path leads into .git, or to a link or another kind of file"
            ));
        }
        match names(Fate::Different) {
            Some(names) => Err(Failure::Refused(format!(
                "kept your own version of {names}; --force overwrites it"
            ))),
            None => Ok(()),
        }
    }
}

/// A path of the command line, from the root of the clone.
fn inside_clone(this: &Forwarded, path: &Path) -> Result<PathBuf, Failure> {
    let start = this.root.join(&this.subdirectory);
    let mut absolute = PathBuf::new();
    for part in start.join(this.path_here(path)).components() {
        if part == Component::ParentDir {
            absolute.pop();
        } else {
            absolute.push(part);
        }
    }
    let inside = absolute.strip_prefix(&this.root).map(Path::to_owned);
    inside.map_err(|_| Failure::WrongWord(format!("{} is outside this clone", path.display())))
}

impl Source {
    fn files(&self) -> io::Result<Files> {
        match self {
            Source::Worktree { path, directory } => Ok(Files {
                root: path.clone(),
                directory: directory.clone(),
                paths: Contents::of(path)?.files,
                later: Vec::new(),
            }),
            Source::Checkout { name, period } => {
                let mut files = Files { root: checkouts::path(name)?, ..Files::default() };
                for path in Contents::of_checkout(name)?.files {
                    match written_at(&files.root.join(&path)) {
                        Some(time) if period.contains(&time) => files.paths.push(path),
                        Some(time) if time > *period.end() => files.later.push(path),
                        _ => {}
                    }
                }
                Ok(files)
            }
        }
    }
}

/// In Unix seconds. It goes by the inode, since a task may copy a file together with its old time.
fn written_at(file: &Path) -> Option<f64> {
    let file = file.metadata().ok()?;
    Some(file.ctime() as f64 + file.ctime_nsec() as f64 / 1e9)
}

/// Where the files of a task or a batch are. `own` is the checkout of the user's clone.
async fn sources_of(queue: &Queue, word: &str, own: &str) -> Result<Vec<Source>, Failure> {
    let (rows, queued_at) = match tasks::lookup(queue, word).await? {
        Found::Task(task) => (vec![(task.id, String::new())], task.created_at),
        Found::Batch(batch) => {
            let rows = queue.batch_tasks(&batch, &[], 0, u32::MAX).await?;
            let rows = rows.iter().map(|row| (row.task_id.clone(), row.name().replace('/', "-")));
            (rows.collect(), batch.created_at)
        }
    };
    let ids = Vec::from_iter(rows.iter().map(|(id, _)| id.clone()));
    let tasks = abridged(queue).tasks_by_id(ids.clone()).await?;
    let ends = tasks.iter().map(|it| it.ended_at.filter(|_| it.has_ended()).unwrap_or(f64::MAX));
    let period = queued_at - CLOCK_SLACK..=ends.reduce(f64::max).unwrap_or(f64::MAX);
    let Some(first) = tasks.first() else {
        return Ok(vec![Source::Checkout { name: own.into(), period }]);
    };
    let (name, has_worktree) = place_of(queue, &queue.task(&first.id).await?).await?;
    let Some(name) = name else {
        return Err(Failure::Refused(format!(
            "{word} did not run in a checkout; `leasehold show` gives its directory"
        )));
    };
    if main_name(&name) != main_name(own) {
        return Err(Failure::Refused(format!(
            "{word} belongs to another clone: fetch it there, or if it is of this project, run `leasehold init --adopt={}` first",
            quoted(main_name(&name))
        )));
    } else if !has_worktree {
        return Ok(vec![Source::Checkout { name, period }]);
    }
    let mut trees = queue.worktrees(ids).await?;
    let kept = rows.into_iter().filter_map(|(id, name)| {
        let path = PathBuf::from(trees.remove(&id)?.path);
        path.exists().then(|| Source::Worktree { path, directory: name.into() })
    });
    let sources = Vec::from_iter(kept);
    if sources.is_empty() {
        return Err(Failure::NothingToDo(format!(
            "{word} has left no files apart from its branch; `leasehold diff` shows that"
        )));
    }
    Ok(sources)
}

/// The checkout in which a task was queued, and whether it has a worktree.
async fn place_of(queue: &Queue, task: &Run) -> Result<(Option<String>, bool), Failure> {
    let settings = queue.stored_task(task).await?.settings;
    let name = settings.cwd.map(|cwd| checkouts::containing(cwd.as_ref())).transpose()?;
    Ok((name.flatten(), settings.worktree.is_some()))
}
