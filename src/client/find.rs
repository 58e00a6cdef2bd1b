//! Finding tasks as people name them, and changing workers.

use super::Queue;
use crate::domain::batch::Batch;
use crate::domain::erased::Sort;
use crate::domain::status::Status;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{
    BatchName, Called, NamesOf, Preference, SetConcurrency, are_unique, batch_beginning_with,
    called, ids_beginning_with, names_beginning_with, names_of, newest_tasks,
};

/// The shortest prefix of an id that names a task.
pub(super) const MIN_PREFIX: usize = 4;
/// How many characters of an id are shown, if that is enough. A whole id has 36.
const SHORT: [usize; 5] = [MIN_PREFIX, 6, 8, 13, 36];
/// The most ids that an error names.
const NAMED: u32 = 5;
const SUGGESTED_BATCHES: u32 = 20;
const COMPLETED_IDS: u32 = 100;

/// What a name or an id refers to.
#[derive(Debug, Clone)]
pub enum Found {
    /// A task.
    Task(Box<Run>),
    /// A batch.
    Batch(Box<Batch>),
}

/// As [`Found`], without the cost of counting the tasks of a batch.
pub(super) enum Named {
    Task(Box<Run>),
    Batch(BatchName),
}

impl Queue {
    /// Returns the task that a person means: by its id, its name, or four or more characters that begin its id. If several
    /// tasks have the name, it is one's own newest (see [`Queue::acting_as`]), and otherwise the newest of all. Work
    /// [in the current repository](Queue::in_directory) comes before work in other ones.
    ///
    /// # Errors
    /// [`Error::NotFound`] when there is none. [`Error::Ambiguous`] when several ids begin so, or when it is the name of one
    /// task and the short id of another. [`Error::IsBatch`] when it refers to a batch.
    pub async fn find(&self, word: &str) -> Result<Run, Error> {
        match self.named(word).await? {
            Named::Task(task) => Ok(*task),
            Named::Batch(batch) => Err(Error::IsBatch { name: batch.name }),
        }
    }

    /// As [`Queue::find`], for a task or a batch. If both have the name, it is the newer.
    ///
    /// # Errors
    /// [`Error::NotFound`] and [`Error::Ambiguous`] as in [`Queue::find`].
    pub async fn lookup(&self, word: &str) -> Result<Found, Error> {
        Ok(match self.named(word).await? {
            Named::Task(task) => Found::Task(task),
            Named::Batch(batch) => Found::Batch(Box::new(self.batch_with_id(batch.id).await?)),
        })
    }

    pub(super) async fn named(&self, word: &str) -> Result<Named, Error> {
        self.named_among(word, || self.preference()).await
    }

    /// `preference` is called only for a name, since it may read the permissions of the store.
    pub(super) async fn named_among(
        &self,
        word: &str,
        preference: impl FnOnce() -> Preference,
    ) -> Result<Named, Error> {
        let missing = match self.task(word).await {
            Err(missing) if missing.is_not_found() => missing,
            found => return Ok(Named::Task(Box::new(found?))),
        };
        if word.is_empty() || word.contains('\0') {
            return Err(missing);
        }
        let named = self.read(called(word.to_owned(), preference())).await?;
        let named = match named {
            Some(Called::Batch(batch)) => return Ok(Named::Batch(batch)),
            Some(Called::Task(id)) => Some(id),
            None => None,
        };
        // A number from another queue must not name a task by chance.
        let is_prefix = word.len() >= MIN_PREFIX;
        let mut ids = match is_prefix {
            true => self.read(ids_beginning_with(word.to_owned(), NAMED)).await?,
            false => Vec::new(),
        };
        if let Some(named) = named {
            // Lists show an id so short only if no other begins so.
            if ids.len() != 1 || ids[0] == named {
                ids.clear();
            }
            ids.push(named);
        }
        match &ids[..] {
            [] if is_prefix => {
                let batch = self.read(batch_beginning_with(word.to_owned())).await?;
                batch.map(Named::Batch).ok_or(missing)
            }
            [] => Err(missing),
            [id] if !id.starts_with(word) => {
                Ok(Named::Task(Box::new(self.current_turn(id).await?)))
            }
            [id] => Ok(Named::Task(Box::new(self.task(id).await?))),
            _ => Err(Error::Ambiguous { start: word.to_owned(), ids }),
        }
    }

    /// Returns how many characters of these ids are enough to name each of them.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn short_length(&self, ids: &[String]) -> Result<usize, Error> {
        for length in SHORT {
            if self.read(are_unique(ids.to_vec(), length)).await? {
                return Ok(length);
            }
        }
        Ok(usize::MAX)
    }

    /// Lists the newest tasks with one of these statuses, newest first. Without statuses, all running tasks come first,
    /// and then the newest others.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn newest(&self, statuses: &[Status], limit: u32) -> Result<Vec<Run>, Error> {
        let mut tasks = Vec::new();
        let wanted = if statuses.is_empty() { &[Status::Running] } else { statuses };
        for status in Status::ALL.into_iter().filter(|status| wanted.contains(status)) {
            tasks.extend(self.read(newest_tasks(Some(status), limit)).await?);
        }
        if statuses.is_empty() {
            let running: Vec<String> = tasks.iter().map(|task| task.id.clone()).collect();
            let newest = self.read(newest_tasks(None, limit)).await?;
            tasks.extend(newest.into_iter().filter(|task| !running.contains(&task.id)));
        } else {
            tasks.sort_with(|a, b| b.created_at.total_cmp(&a.created_at).then(b.id.cmp(&a.id)));
        }
        tasks.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
        Ok(tasks)
    }

    /// Returns the names of the newest tasks and batches, for a suggestion.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn newest_names(&self, limit: u32) -> Result<Vec<String>, Error> {
        let tasks = self.read(newest_tasks(None, limit)).await?;
        let names = self.read(names_of(tasks.into_iter().map(|task| task.id).collect())).await?;
        let batches = self.batches(None, SUGGESTED_BATCHES).await?;
        Ok(names.into_values().chain(batches.into_iter().map(|batch| batch.name)).collect())
    }

    /// Returns the names that complete `start`, or else the ids. With `batches`, a batch stands for its tasks while there
    /// are other names to choose from.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn names_beginning_with(
        &self,
        start: &str,
        batches: bool,
    ) -> Result<Vec<String>, Error> {
        let read = |of| self.read(names_beginning_with(start.to_owned(), of));
        let mut names = read(NamesOf::OtherTasks).await?;
        if batches {
            names.extend(read(NamesOf::Batches).await?);
        }
        if !batches || names.len() <= 1 || start.contains('.') {
            names.extend(read(NamesOf::TasksInBatches).await?);
        }
        if names.is_empty() && !start.is_empty() {
            names = self.read(ids_beginning_with(start.to_owned(), COMPLETED_IDS)).await?;
            // A part of the ids would share a longer prefix than all do.
            if names.len() == COMPLETED_IDS as usize {
                names.clear();
            }
        }
        Ok(names)
    }

    /// Tells a running worker how many tasks to run at once. It obeys at once, and ends no task for it. Returns false for a
    /// worker of another program, which cannot be told.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be written.
    pub(crate) async fn set_concurrency(
        &self,
        worker_id: &str,
        concurrency: i32,
    ) -> Result<bool, Error> {
        let worker_id = worker_id.to_owned();
        Ok(self.write(SetConcurrency { worker_id, concurrency }).await?)
    }
}
