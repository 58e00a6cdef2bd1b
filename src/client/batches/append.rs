//! Adds to a batch only the rows that it lacks, so that the same list can be queued every day.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::Range;

use super::NewBatch;
use super::moved::{Moved, is_gone};
use crate::client::{Queue, TaskRef};
use crate::domain::batch::{BatchRefusal, MAX_BATCH_TASKS, Parameters, RowKey, loosely, task_name};
use crate::domain::checkouts::{Checkouts, Home};
use crate::domain::notation::excerpt;
use crate::domain::options::TaskOptions;
use crate::domain::secret::{is_secret, masked};
use crate::domain::status::Status;
use crate::domain::title::has_ticked_box;
use crate::domain::words::plural;
use crate::error::Error;
use crate::store::ops::{
    AppendBatch, BatchRow, Member, PlacedBatch, batch_members, discarded, settings_of,
    similar_batches,
};
use crate::worktree::listed;

/// How many earlier batches are searched for finished work.
const MAX_COMPARED: usize = 20;

/// What an append has done.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Appended {
    /// The id of the batch. Empty in the preview of a new one.
    pub id: String,
    /// Its name.
    pub name: String,
    /// The numbers of the new tasks.
    pub added: Range<usize>,
    /// The given rows that the batch had already.
    pub known: Vec<KnownRow>,
    /// How many rows were given more than once.
    pub repeated: usize,
    /// The earlier rows from which a new one differs only in notation, or in a column that the template does not use.
    pub lookalikes: Vec<TaskRef>,
    /// The names of the new tasks whose rows are ticked off. The CLI skips such items in a list, but other clients may send them.
    ticked: Vec<String>,
    /// With `--append-by`, each known row's identifying value, such as `number=12`, by the id of its task.
    keys: HashMap<String, String>,
    /// The known rows that the input now has with other values.
    edited: Vec<TaskRef>,
    is_of_agents: bool,
    /// The variables in which the new rows differ from the earlier ones.
    other_variables: Vec<String>,
    /// The files that have changed since earlier rows ran.
    edited_code: Vec<String>,
    moved: Option<Moved>,
}

/// A row that an append has not queued again.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct KnownRow {
    /// Its latest task, which may have been removed.
    pub task: TaskRef,
    /// Its status. `None` if only a later version knows it.
    pub status: Option<Status>,
    /// Whether its result was discarded.
    pub is_discarded: bool,
    /// Whether its agent is waiting for a reply.
    pub needs_reply: bool,
    /// Whether it did not complete, but its work is ready or taken all the same.
    is_accepted: bool,
}

impl Appended {
    /// Such as `todo: 3 added as todo.8 to todo.10; 7 were queued before`.
    pub fn in_words(&self) -> String {
        let (name, Range { start, end }) = (&self.name, &self.added);
        let added = match self.added.len() {
            0 => "nothing added".into(),
            1 => format!("1 added as {}", task_name(name, start)),
            count => format!(
                "{count} added as {} to {}",
                task_name(name, start),
                task_name(name, end - 1)
            ),
        };
        match self.known.len() {
            0 => format!("{name}: {added}"),
            1 => format!("{name}: {added}; 1 was queued before"),
            count => format!("{name}: {added}; {count} were queued before"),
        }
    }

    /// Adds the identifying values, since the number in a task's name is easily taken for that of its issue.
    fn list(&self, tasks: Vec<&TaskRef>) -> Option<String> {
        if self.keys.is_empty() {
            return TaskRef::list(tasks);
        }
        listed(
            tasks.iter().filter_map(|task| Some(format!("{task} ({})", self.keys.get(&task.id)?))),
        )
    }

    /// Names the given rows that have no result, and were not queued again.
    pub fn warnings(&self) -> Vec<String> {
        const RETRY: &str = "`leasehold retry TASK` runs one again (add --update-base for today's commits); after a prune, queue it outside the batch";
        let mut groups: BTreeMap<_, Vec<&TaskRef>> = BTreeMap::new();
        for row in &self.known {
            let group = match row.status {
                _ if row.is_discarded => ("discarded", RETRY),
                _ if row.needs_reply => ("waiting for a reply", "see `leasehold report`"),
                _ if row.is_accepted => continue,
                Some(Status::Failed | Status::TimedOut) => ("failed", RETRY),
                Some(status @ (Status::Cancelled | Status::Skipped)) => (status.as_str(), RETRY),
                _ => continue,
            };
            groups.entry(group).or_default().push(&row.task);
        }
        let named = groups.into_iter().filter_map(|((how, advice), tasks)| {
            Some(format!("{how}, and not queued again: {}; {advice}", self.list(tasks)?))
        });
        let repeated = format!(
            "left out {} of the input, since each row runs once",
            plural(self.repeated, "repeated row")
        );
        let alike = TaskRef::list(&self.lookalikes).map(|names| format!(
            "some new rows differ from {names} only in notation or in an unused column; cancel them if they are the same, and see --append-by"
        ));
        let ticked = listed(&self.ticked)
            .map(|names| format!("queued although ticked: {names}; cancel what is done"));
        let advice = match self.is_of_agents {
            true => {
                "you can paste it into `leasehold reply TASK TEXT`, or before the start into `leasehold edit TASK --prompt TEXT`"
            }
            false => "`leasehold edit TASK` or `leasehold retry TASK` takes another command",
        };
        let edited = self.list(self.edited.iter().collect()).map(|names| {
            format!("edited in the input, and not queued again: {names}; the edit was ignored, but {advice}")
        });
        let variables = listed(&self.other_variables).map(|names| format!(
            "the new rows have another --env {names} than the earlier ones, but are compared with them; for another experiment, use another name"
        ));
        let code = listed(&self.edited_code).map(|names| format!(
            "{names} changed after earlier rows had run, but the new rows are compared with them; for another experiment, use another name"
        ));
        let others = [
            (self.repeated > 0).then_some(repeated),
            edited,
            alike,
            ticked,
            variables,
            code,
            self.moved.as_ref().map(Moved::warning),
        ];
        named.chain(others.into_iter().flatten()).collect()
    }
}

/// What an append would store.
struct Choice {
    appended: Appended,
    missing: Option<NewBatch>,
    /// The place of each missing row among the given ones.
    places: Vec<usize>,
    namesakes: Vec<String>,
}

impl Queue {
    /// Adds the rows that one's own batch of this name lacks, in the repository of the template's directory. It creates the batch
    /// if there is none. A row is known by its values, or by the column `by`. Bullets, ticks and spacing of a Markdown item do
    /// not count. The batch remembers removed rows until a year after its latest append.
    ///
    /// # Errors
    /// [`Error::Template`] without a name, with an idempotency key, and if the batch has another command, prompt or columns.
    /// Otherwise as [`Queue::submit_batch`].
    pub async fn append_batch(&self, batch: NewBatch, by: Option<&str>) -> Result<Appended, Error> {
        let scope = self.scope_of(&batch).await;
        // A round fails only if another append has succeeded.
        loop {
            let Choice { mut appended, missing, places, namesakes } =
                self.choose(&batch, by, &scope).await?;
            let mut rows = None;
            if let Some(missing) = missing {
                let id = Some(appended.id).filter(|id| !id.is_empty());
                let checked =
                    self.checked_batch(missing, id).await.map_err(|error| match error {
                        Error::Batch { refused, .. } => Error::Batch {
                            refused: refused
                                .into_iter()
                                .map(|(index, why)| (places[index], why))
                                .collect(),
                            of: batch.parameters.count(),
                        },
                        error => error,
                    })?;
                appended.id = rows.insert(checked).batch.id.clone();
            }
            let first = rows.as_ref().and_then(|rows| Some(rows.tasks.first()?.id.clone()));
            let at =
                rows.as_ref().map_or_else(|| self.shared.clock.now(), |rows| rows.batch.created_at);
            let id = appended.id.clone();
            let tasks = rows.as_ref().map_or(0, |rows| rows.tasks.len());
            let append = AppendBatch { id, repository: scope.root(), rows, namesakes, at };
            let first = first.as_deref();
            let new = |is_stored: &Option<bool>| if *is_stored == Some(false) { 0 } else { tasks };
            if self.meter.count(tasks, self.insert(append, first.as_slice()), new).await?
                != Some(false)
            {
                return Ok(appended);
            }
        }
    }

    /// Returns what [`Queue::append_batch`] would do now, and the rows that it would add. Nothing is stored.
    ///
    /// # Errors
    /// As [`Queue::append_batch`], but the tasks are not checked.
    pub async fn preview_append(
        &self,
        batch: &NewBatch,
        by: Option<&str>,
    ) -> Result<(Appended, Option<NewBatch>), Error> {
        let choice = self.choose(batch, by, &self.scope_of(batch).await).await?;
        Ok((choice.appended, choice.missing))
    }

    /// Warns if a batch of agents repeats rows that have completed in its repository. `id` is its own, if it is stored.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn repeat_warning(
        &self,
        batch: &NewBatch,
        id: &str,
    ) -> Result<Option<String>, Error> {
        let (settings, columns, description) =
            (&batch.template.settings, batch.parameters.columns(), batch.description());
        let Some(key) = settings.agent.as_ref().and_then(|_| RowKey::new(columns, columns, true))
        else {
            return Ok(None);
        };
        let mut keys: HashSet<_> =
            (0..batch.parameters.count()).map(|at| key.of(&batch.parameters.row(at))).collect();
        let similar = similar_batches(
            settings.name.clone().unwrap_or_default(),
            Some(description.replace('\0', "")),
        );
        let (similar, scope, mut done) =
            (self.read(similar).await?, self.scope_of(batch).await, Vec::new());
        // The project may have moved, and the items of a list are the same work under a reworded prompt.
        let may_have_moved = |it: &PlacedBatch| it.home.as_ref().is_some_and(is_gone);
        let is_same = |it: &PlacedBatch| {
            it.row.id != id
                && (batch.has_template_of(&it.row) || columns == ["line"])
                && (is_in(it, &scope) || self.url().file().is_some() && may_have_moved(it))
        };
        for PlacedBatch { row, .. } in similar.into_iter().filter(is_same).take(MAX_COMPARED) {
            let Some(key) = RowKey::new(columns, &columns_of(&row), true) else { continue };
            let rows = self.known_rows(&row, &key).await?.into_iter();
            let finished = rows.filter(|(key, it)| {
                it.status == Some(Status::Completed) && !it.is_discarded && keys.remove(key)
            });
            done.extend(finished.map(|(_, it)| it.task));
        }
        Ok(TaskRef::list(&done).map(|names| format!(
            "an agent has already done {} of this batch, as {names}; `leasehold cancel {id:.8}` and `leasehold remove {id:.8}` undo the batch, and --append queues only new rows",
            plural(done.len(), "row")
        )))
    }

    async fn choose(
        &self,
        batch: &NewBatch,
        by: Option<&str>,
        scope: &Checkouts,
    ) -> Result<Choice, Error> {
        let (name, given) = (batch.name_for_append()?, &batch.parameters);
        let mut similar = self.read(similar_batches(name.clone(), None)).await?;
        let moved = Box::pin(self.follow_move(&mut similar, scope)).await?;
        let own = Vec::from_iter(self.preference().submitters.into_iter().flatten());
        let is_own = |it: &PlacedBatch| {
            own.is_empty() || own.iter().any(|own| own.matches(it.submitter.as_deref()))
        };
        // In a private store, a token belongs to the same person.
        let is_private = self.url().check_private().is_ok();
        let batches = Vec::from_iter(
            similar.iter().filter(|it| is_in(it, scope) && (is_private || is_own(it))),
        );
        // A day without the flag must not end the series.
        let earlier = batches
            .iter()
            .filter(|it| is_own(it))
            .min_by_key(|it| (!batch.has_template_of(&it.row), !it.is_appended));
        let (earlier, key) = (earlier.map(|it| &it.row), batch.key_in(given.columns(), by)?);
        let known = match earlier {
            Some(row) => self.known_rows(row, &batch.key_of_earlier(row, by)?).await?,
            None => Vec::new(),
        };
        let (offset, id) = (known.len(), earlier.map(|row| row.id.clone()).unwrap_or_default());
        let mut known: HashMap<_, _> = known.into_iter().collect();
        for PlacedBatch { row, .. } in batches
            .iter()
            .filter(|it| it.row.id != id && batch.has_template_of(&it.row))
            .take(MAX_COMPARED)
        {
            let Ok(key) = batch.key_in(&columns_of(row), by) else { continue };
            for (key, other) in self.known_rows(row, &key).await? {
                if other.status != Some(Status::Cancelled)
                    && known.get(&key).is_none_or(|it| it.status == Some(Status::Cancelled))
                {
                    known.insert(key, other);
                }
            }
        }
        let (mut appended, mut seen, mut places) =
            (Appended { id, name, moved, ..Appended::default() }, HashSet::new(), Vec::new());
        let mut known_places = HashMap::new();
        for place in 0..given.count() {
            let key = key.of(&given.row(place));
            match (known.remove(&key), seen.insert(key)) {
                (Some(row), _) => {
                    known_places.insert(row.task.id.clone(), place);
                    appended.known.push(row);
                }
                (None, true) => places.push(place),
                (None, false) => appended.repeated += 1,
            }
        }
        let total = offset + places.len();
        if total > MAX_BATCH_TASKS {
            return Err(BatchRefusal::TooMany(total as u128).into());
        }
        appended.added = offset + 1..total + 1;
        if let Some((earlier, by)) = earlier.zip(by).filter(|_| !known_places.is_empty()) {
            let shown = |(id, place): (&String, &usize)| {
                let value = key.of(&given.row(*place)).concat();
                (id.clone(), excerpt(&masked(&format!("{by}={value}"))))
            };
            appended.keys = known_places.iter().map(shown).collect();
            appended.edited = self.edited_rows(batch, earlier, &known_places).await?;
            appended.is_of_agents = batch.template.settings.agent.is_some();
        }
        for (place, number) in places.iter().zip(appended.added.clone()) {
            // Issue forms often begin a body with a ticked box, so only the columns that identify a row count.
            let mut values = given.columns().iter().zip(given.row(*place));
            if values.any(|(name, value)| by.is_none_or(|by| by == name) && has_ticked_box(value)) {
                appended.ticked.push(task_name(&appended.name, number));
            }
        }
        match earlier {
            Some(row) if by.is_none() && total > offset => {
                appended.lookalikes = self.lookalikes(batch, &places, row, known).await?
            }
            None if total == 0 => appended.id.extend(batches.first().map(|it| &*it.row.id)),
            _ => {}
        }
        let mut missing =
            (total > offset).then(|| batch.continuing(earlier, offset, &places)).transpose()?;
        if let Some((earlier, missing)) = earlier.zip(missing.as_mut()) {
            appended.other_variables = self.follow_last_row(earlier, offset, missing).await?;
            appended.edited_code = self.edited_code(&earlier.id, offset, missing).await?;
        }
        Ok(Choice {
            appended,
            missing,
            places,
            namesakes: similar.into_iter().map(|it| it.row.id).collect(),
        })
    }

    /// Gives new rows the stagger of an unfinished batch of `count` rows. Returns the variables in which they differ from its last row.
    async fn follow_last_row(
        &self,
        earlier: &BatchRow,
        count: usize,
        new: &mut NewBatch,
    ) -> Result<Vec<String>, Error> {
        let after = i32::try_from(count).unwrap_or(i32::MAX) - 1;
        let last = self.read(batch_members(earlier.id.clone(), Vec::new(), after, 1)).await?;
        let stored =
            self.read(settings_of(last.into_iter().map(|it| it.task_id).collect())).await?;
        let Some(Ok(old)) = stored.into_values().next().map(|it| it.settings) else {
            return Ok(Vec::new());
        };
        let settings = &mut new.template.settings;
        let stagger = settings
            .options()
            .stagger
            .or(old.options().stagger.filter(|_| earlier.ended_at.is_none()));
        settings.set_options(&TaskOptions { stagger, ..settings.options() });
        let of_row = old.row_variables();
        let changed = settings.env.iter().filter(|(name, value)| old.lacks_value(name, value));
        let dropped =
            old.env.keys().filter(|name| !settings.env.contains_key(*name) && !is_secret(name));
        let names =
            changed.map(|(name, _)| name).chain(dropped).filter(|name| !of_row.contains(name));
        // A changed row does not show what the batch was queued with, and agents have no results to compare.
        Ok(names.filter(|_| old.changes().is_none() && old.agent.is_none()).cloned().collect())
    }

    /// Finds the rows that the input `lacks` now, and that a new row at one of the `places` resembles.
    async fn lookalikes(
        &self,
        batch: &NewBatch,
        places: &[usize],
        earlier: &BatchRow,
        lacks: HashMap<Vec<String>, KnownRow>,
    ) -> Result<Vec<TaskRef>, Error> {
        let given = &batch.parameters;
        let Some((new, old)) = batch.keys_of_used_columns(earlier) else { return Ok(Vec::new()) };
        let new: HashSet<_> =
            places.iter().map(|place| loosely(&new.of(&given.row(*place)))).collect();
        let lacks: HashSet<_> = lacks.into_values().map(|row| row.task.id).collect();
        let rows = self.known_rows(earlier, &old).await?.into_iter();
        Ok(rows
            .filter(|(key, row)| lacks.contains(&row.task.id) && new.contains(&loosely(key)))
            .map(|(_, row)| row.task)
            .collect())
    }

    /// Names the rows whose values have changed in the input. `places` has the place of each known row there, by its task's id.
    async fn edited_rows(
        &self,
        batch: &NewBatch,
        earlier: &BatchRow,
        places: &HashMap<String, usize>,
    ) -> Result<Vec<TaskRef>, Error> {
        let given = &batch.parameters;
        let Some((new, old)) = batch.keys_of_used_columns(earlier) else { return Ok(Vec::new()) };
        let edited = |(stored, KnownRow { task, .. }): (Vec<String>, _)| {
            let row = given.row(*places.get(&task.id)?);
            (new.of(&row) != stored).then_some(task)
        };
        Ok(self.known_rows(earlier, &old).await?.into_iter().filter_map(edited).collect())
    }

    /// All rows of a batch in their order, each with its key.
    async fn known_rows(
        &self,
        batch: &BatchRow,
        key: &RowKey,
    ) -> Result<Vec<(Vec<String>, KnownRow)>, Error> {
        let members = self.read(batch_members(batch.id.clone(), Vec::new(), 0, u32::MAX)).await?;
        let (discarded, asking) = (self.read(discarded()).await?, self.awaiting_reply().await?);
        let is_failed = |it: &&Member| {
            Status::parse(&it.status).is_some_and(|it| it.is_terminal() && it != Status::Completed)
        };
        let failed = members.iter().filter(is_failed).map(|it| it.task_id.clone());
        let accepted = self.accepted_among(failed.collect()).await?;
        let known = |Member { number, task_id: id, status, parameters, discarded_id, .. }| {
            let values: Vec<String> = serde_json::from_str(&parameters.0).unwrap_or_default();
            let row = KnownRow {
                status: Status::parse(&status),
                is_discarded: discarded_id.as_ref() == Some(&id) || discarded.contains(&id),
                needs_reply: asking.contains(&id),
                is_accepted: accepted.contains(&id),
                task: TaskRef { id, name: Some(task_name(&batch.name, number)) },
            };
            (key.of(&values), row)
        };
        Ok(members.into_iter().map(known).collect())
    }
}

fn is_in(batch: &PlacedBatch, scope: &Checkouts) -> bool {
    match &batch.home {
        Some(home @ Home::Root(_)) => scope.has(home),
        Some(home @ Home::Directory(_)) => !scope.excludes(home),
        None => scope.0.is_empty(),
    }
}

fn columns_of(batch: &BatchRow) -> Vec<String> {
    serde_json::from_str(&batch.column_names.0).unwrap_or_default()
}

impl NewBatch {
    fn name_for_append(&self) -> Result<String, BatchRefusal> {
        let why = match (&self.template.settings.name, &self.template.app.idempotency_key) {
            (Some(name), None) if !name.contains('\0') => return Ok(name.clone()),
            (_, None) => "an append needs the name of its batch: give one (--name)",
            (_, Some(_)) => {
                "an append adds each row only once, so it takes no idempotency key: leave the key out"
            }
        };
        Err(BatchRefusal::Parameters(why.into()))
    }

    fn key_in(&self, columns: &[String], by: Option<&str>) -> Result<RowKey, BatchRefusal> {
        let wanted = by.map_or_else(|| self.parameters.columns().to_vec(), |by| vec![by.into()]);
        let key = RowKey::new(&wanted, columns, self.template.settings.agent.is_some());
        key.filter(|_| by.is_some() || wanted.len() == columns.len()).ok_or_else(|| {
            let [wanted, columns] = [&wanted, columns].map(|names| excerpt(&names.join(", ")));
            BatchRefusal::Parameters(format!(
                "rows cannot be compared by {wanted}, since the batch has the columns {columns}: compare by one of those (--append-by), or use another name"
            ))
        })
    }

    /// The keys of given and of earlier rows by the columns that the template uses. Others, such as a time of the last update,
    /// do not change a task.
    fn keys_of_used_columns(&self, earlier: &BatchRow) -> Option<(RowKey, RowKey)> {
        let (given, mut used) =
            (self.parameters.columns(), NewBatch::missing_columns(&self.template, &[]));
        used.retain(|name| given.contains(name));
        let keys =
            RowKey::new(&used, given, true).zip(RowKey::new(&used, &columns_of(earlier), true));
        keys.filter(|_| !used.is_empty())
    }

    fn has_template_of(&self, BatchRow { description, .. }: &BatchRow) -> bool {
        match self.commands {
            Some(_) => !description.contains("{command"),
            None => description.trim_end() == self.description().replace('\0', "").trim_end(),
        }
    }

    /// Refuses a batch with another template.
    fn key_of_earlier(&self, earlier: &BatchRow, by: Option<&str>) -> Result<RowKey, BatchRefusal> {
        let BatchRow { name, description, .. } = earlier;
        if !self.has_template_of(earlier) {
            return Err(BatchRefusal::Parameters(format!(
                "{name} was queued as `{}`, and an append needs the same command or prompt: use that, or give another name and only the rows that should run",
                excerpt(&masked(description))
            )));
        }
        self.key_in(&columns_of(earlier), by)
    }

    /// The rows at `places`, to follow those of an earlier batch.
    fn continuing(
        &self,
        earlier: Option<&BatchRow>,
        offset: usize,
        places: &[usize],
    ) -> Result<NewBatch, BatchRefusal> {
        // An unknown placeholder must not be filled from a column that only earlier rows have.
        drop(self.tasks()?);
        let given = self.parameters.columns();
        let columns: indexmap::IndexSet<String> =
            earlier.into_iter().flat_map(columns_of).chain(given.to_vec()).collect();
        let sources =
            Vec::from_iter(columns.iter().map(|name| given.iter().position(|it| it == name)));
        let rows = places.iter().map(|place| {
            let row = self.parameters.row(*place);
            sources.iter().map(|source| source.map_or("", |at| row[at]).to_owned()).collect()
        });
        let mut batch = self.clone();
        (batch.parameters, batch.offset) =
            (Parameters::table(columns.into_iter().collect(), rows)?, offset);
        batch.commands =
            batch.commands.map(|all| places.iter().map(|place| all[*place].clone()).collect());
        // Its unfinished rows still rely on these.
        if let Some(open) = earlier.filter(|row| row.ended_at.is_none()) {
            batch.max_parallel = batch.max_parallel.or(open.max_parallel.map(i32::unsigned_abs));
            batch.halt_after = batch.halt_after.or(open.halt_after.map(i32::unsigned_abs));
        }
        Ok(batch)
    }
}
