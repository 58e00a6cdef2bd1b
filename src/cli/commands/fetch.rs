//! `leasehold fetch`.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};

use leasehold::Queue;
use leasehold::client::Found;
use leasehold::domain::notation::size_in_words;
use leasehold::domain::words::plural;
use leasehold::internal::listed_names;
use leasehold::store::Run;

use crate::cli::args::store::StoreOption;
use crate::cli::args::tasks;
use crate::cli::link::forwarded::{Forwarded, forwarded};
use crate::cli::link::is_from_other_side;
use crate::cli::link::messages::Ask;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::remote::checkouts::{self, main_name};
use crate::cli::remote::mirror::contents::Contents;
use crate::cli::remote::outputs::{self, Fate, Output};
use crate::cli::user::User;
use crate::view::harmless::harmless;

const EXAMPLES: &str = "\
Examples:
  leasehold fetch sweep
  leasehold fetch sweep --path results --dry-run
  leasehold fetch                      all that is new in the box's checkout";

/// The times of files may be coarser than those of tasks.
const CLOCK_SLACK: f64 = 1.0;

/// Copy output files from the box into this clone
///
/// It copies the files that are new or changed in the box's checkout, ignored ones too, and prints their paths. With TASK it takes
/// only those written since that was queued. Of a task with a worktree it takes the files that are not on its branch, and each
/// such row of a batch gets a directory with its name. Caches, virtual environments and symbolic links stay on the box.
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
    /// The files of this checkout that were written since a time, in Unix seconds.
    Checkout { name: String, since: f64 },
    /// The files of a task's worktree, which go to `directory` in the clone.
    Worktree { path: PathBuf, directory: PathBuf },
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
            Failure::Refused(format!("run this in a repository that has queued tasks on {host}"))
        })?;
        let sources = match &self.task {
            Some(word) => sources_of(&store.read()?, word, &own).await?,
            None => vec![Source::Checkout { name: own, since: f64::NEG_INFINITY }],
        };
        let outputs = self.chosen(this, &sources)?;
        if outputs.is_empty() {
            return Err(Failure::NothingToDo(format!("{host} has no such files to copy")));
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
            let (root, directory, files) = source.files()?;
            for file in files {
                let path = directory.join(&file);
                let is_below = |it: &PathBuf| file.starts_with(it) || path.starts_with(it);
                if !wanted.is_empty() && !wanted.iter().any(is_below) {
                    continue;
                }
                match path.into_os_string().into_string() {
                    Ok(path) => outputs.push(Output { source: root.join(file), path }),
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
    /// Its root, its place in the clone, and its files.
    fn files(&self) -> io::Result<(PathBuf, PathBuf, Vec<PathBuf>)> {
        match self {
            Source::Worktree { path, directory } => {
                Ok((path.clone(), directory.clone(), Contents::of(path)?.files))
            }
            Source::Checkout { name, since } => {
                let root = checkouts::path(name)?;
                let mut files = Contents::of_checkout(name)?.files;
                files.retain(|file| written_at(&root.join(file)) >= Some(since - CLOCK_SLACK));
                Ok((root, PathBuf::new(), files))
            }
        }
    }
}

/// In Unix seconds. It goes by the inode, since a task may copy a file together with its old time.
fn written_at(file: &Path) -> Option<f64> {
    Some(file.metadata().ok()?.ctime() as f64)
}

/// Where the files of a task or a batch are. `own` is the checkout of the user's clone.
async fn sources_of(queue: &Queue, word: &str, own: &str) -> Result<Vec<Source>, Failure> {
    let (first, rows, since) = match tasks::lookup(queue, word).await? {
        Found::Task(task) => {
            (Some((*task).clone()), vec![(task.id, String::new())], task.created_at)
        }
        Found::Batch(batch) => {
            let rows = queue.batch_tasks(&batch, &[], 0, u32::MAX).await?;
            let first =
                queue.tasks_by_id(rows.iter().take(1).map(|it| it.task_id.clone()).collect());
            let first = first.await?.pop();
            let rows = rows.iter().map(|row| (row.task_id.clone(), row.name().replace('/', "-")));
            (first, rows.collect(), batch.created_at)
        }
    };
    let Some(first) = first else {
        return Ok(vec![Source::Checkout { name: own.into(), since }]);
    };
    let (name, has_worktree) = place_of(queue, &first).await?;
    let Some(name) = name.filter(|name| main_name(name) == main_name(own)) else {
        return Err(Failure::Refused(format!(
            "{word} did not run in the checkout of this clone; `leasehold show` gives its directory"
        )));
    };
    if !has_worktree {
        return Ok(vec![Source::Checkout { name, since }]);
    }
    let mut trees = queue.worktrees(rows.iter().map(|(id, _)| id.clone()).collect()).await?;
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
