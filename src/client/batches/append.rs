//! Adds to a batch only the rows that it lacks, so that the same list can be queued every day.

use std::collections::{BTreeMap, HashMap, HashSet};

use super::NewBatch;
use super::appended::{Appended, KnownRow};
use super::identity::Identity;
use super::moved::{Moved, is_gone};
use crate::client::directories::catch_up;
use crate::client::{Queue, TaskRef};
use crate::domain::batch::chain::{OldRow, chained};
use crate::domain::batch::{
    BatchRefusal, MAX_BATCH_TASKS, Parameters, RowKey, Rules, loosely, task_name,
};
use crate::domain::checkouts::{Checkouts, Home};
use crate::domain::notation::excerpt;
use crate::domain::secret::masked;
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::title::has_ticked_box;
use crate::domain::words::plural;
use crate::error::Error;
use crate::store::ops::{
    AppendBatch, BatchRow, ListUpdate, Member, PlacedBatch, SubmitBatch, batch_members, discarded,
    similar_batches,
};

/// How many earlier batches are searched for finished work.
const MAX_COMPARED: usize = 20;

/// What an append would store.
pub(super) struct Choice {
    pub appended: Appended,
    /// The place of each missing row among the given ones.
    pub places: Vec<usize>,
    pub update: ListUpdate,
    pub rules: Rules,
}

/// The batches that an append continues.
pub(super) struct Series {
    /// The batch that gets the new rows.
    pub earlier: Option<BatchRow>,
    /// Others of that name and template, whose rows are not queued again either.
    pub others: Vec<BatchRow>,
    /// The id of some batch of that name in the repository.
    any: Option<String>,
    /// The ids of all batches with that name.
    namesakes: Vec<String>,
    moved: Option<Moved>,
}

impl Queue {
    /// Adds the rows that one's own batch of this name lacks, in the repository of the template's directory. It creates the batch
    /// if there is none. A row is known by its values, or by the columns that `by` lists with commas. Bullets, ticks and spacing of a
    /// Markdown item do not count, and neither does a new column that no placeholder uses. The batch remembers removed rows until a year after its latest append.
    ///
    /// # Errors
    /// [`Error::Template`] without a name, with an idempotency key, and if the batch has another command, prompt or columns.
    /// Otherwise as [`Queue::submit_batch`].
    pub async fn append_batch(&self, batch: NewBatch, by: Option<&str>) -> Result<Appended, Error> {
        let scope = self.scope_of(&batch).await;
        // A round fails only if another append has succeeded.
        loop {
            let series = self.series(&batch, &scope).await?;
            let (choice, missing) = Box::pin(self.choose(&batch, by, &series)).await?;
            let Choice { mut appended, places, update, rules } = choice;
            if appended.id.is_empty() && missing.is_none() {
                return Ok(appended);
            }
            let withdrawn = Vec::from_iter(update.withdrawals.iter().map(|it| it.task_id.clone()));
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
                catch_up([&checked.first.settings]).await?;
                appended.id =
                    rows.insert(SubmitBatch { is_in_order: false, ..checked }).batch.id.clone();
            }
            let first = rows.as_ref().and_then(|rows| Some(rows.tasks.first()?.id.clone()));
            let at =
                rows.as_ref().map_or_else(|| self.shared.clock.now(), |rows| rows.batch.created_at);
            let id = appended.id.clone();
            let tasks = rows.as_ref().map_or(0, |rows| rows.tasks.len());
            let namesakes = series.namesakes;
            let append =
                AppendBatch { id, repository: scope.root(), rows, namesakes, update, rules, at };
            let first = first.as_deref();
            let new = |is_stored: &Option<bool>| if *is_stored == Some(false) { 0 } else { tasks };
            if self.meter.count(tasks, self.insert(append, first.as_slice()), new).await?
                != Some(false)
            {
                self.finish_withdrawals(withdrawn, &mut appended.list).await?;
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
        let series = self.series(batch, &self.scope_of(batch).await).await?;
        let (choice, missing) = Box::pin(self.choose(batch, by, &series)).await?;
        Ok((Appended { is_preview: true, ..choice.appended }, missing))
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

    pub(super) async fn series(
        &self,
        batch: &NewBatch,
        scope: &Checkouts,
    ) -> Result<Series, Error> {
        let mut similar = self.read(similar_batches(batch.name_for_append()?, None)).await?;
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
        let earlier = earlier.map(|it| it.row.clone());
        let is_other = |row: &&BatchRow| {
            earlier.as_ref().is_none_or(|it| it.id != row.id) && batch.has_template_of(row)
        };
        let others = batches.iter().map(|it| &it.row).filter(is_other).take(MAX_COMPARED);
        Ok(Series {
            others: others.cloned().collect(),
            any: batches.first().map(|it| it.row.id.clone()),
            namesakes: similar.iter().map(|it| it.row.id.clone()).collect(),
            earlier,
            moved,
        })
    }

    /// Also returns the rows to add.
    async fn choose(
        &self,
        batch: &NewBatch,
        by: Option<&str>,
        series: &Series,
    ) -> Result<(Choice, Option<NewBatch>), Error> {
        let earlier = series.earlier.as_ref();
        let appended = Appended {
            id: earlier.map(|row| row.id.clone()).unwrap_or_default(),
            name: batch.name_for_append()?,
            moved: series.moved.clone(),
            ..Appended::default()
        };
        let mut choice = match &batch.list {
            Some(list) => self.choose_items(batch, list, series, appended).await?,
            None => self.choose_rows(batch, by, series, appended).await?,
        };
        let Choice { appended, places, .. } = &mut choice;
        let offset = appended.added.start - 1;
        let total = offset + places.len();
        if total > MAX_BATCH_TASKS {
            return Err(BatchRefusal::TooMany(total as u128).into());
        }
        if total == 0 {
            appended.id.extend(series.any.as_deref());
        }
        let mut missing =
            (total > offset).then(|| batch.continuing(earlier, offset, places)).transpose()?;
        if let Some((earlier, missing)) = earlier.zip(missing.as_mut()) {
            let after = i32::try_from(offset).unwrap_or(i32::MAX) - 1;
            if let Some(last) = self.settings_of_row(&earlier.id, after).await? {
                missing.continue_stagger(&last, earlier);
                appended.departures = self.departures(&earlier.id, after, last, missing).await?;
            }
        }
        Ok((choice, missing))
    }

    async fn choose_rows(
        &self,
        batch: &NewBatch,
        by: Option<&str>,
        series: &Series,
        mut appended: Appended,
    ) -> Result<Choice, Error> {
        let given = &batch.parameters;
        let earlier = series.earlier.as_ref();
        let identity = batch.identity(earlier, by)?;
        let key = identity.key_in(given.columns())?;
        let members = self.members_of(earlier).await?;
        let known = match earlier {
            Some(row) => {
                self.keyed_rows(row, &members, &identity.key_in(&columns_of(row))?).await?
            }
            None => Vec::new(),
        };
        // Forgotten rows leave gaps.
        let offset = members.last().map_or(0, |last| last.number.unsigned_abs() as usize);
        drop(members);
        // By value, two rows may have one key. The later one counts, unless it was cancelled.
        let (cancelled, others): (Vec<_>, Vec<_>) =
            known.into_iter().partition(|(_, row)| row.status == Some(Status::Cancelled));
        let mut known: HashMap<_, _> = cancelled.into_iter().chain(others).collect();
        for row in &series.others {
            let Ok(key) = identity.key_of_all(&columns_of(row)) else { continue };
            for (key, other) in self.known_rows(row, &key).await? {
                if other.status != Some(Status::Cancelled)
                    && known.get(&key).is_none_or(|it| it.status == Some(Status::Cancelled))
                {
                    known.insert(key, other);
                }
            }
        }
        let mut seen = HashSet::new();
        let mut places = Vec::new();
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
        appended.added = offset + 1..total + 1;
        if let Some(earlier) = earlier.filter(|_| identity.is_chosen && !known_places.is_empty()) {
            let shown = |(id, place): (&String, &usize)| {
                let values = identity.columns.iter().zip(key.texts_of(&given.row(*place)));
                let pairs = Vec::from_iter(values.map(|(name, value)| format!("{name}={value}")));
                (id.clone(), excerpt(&masked(&pairs.join(" "))))
            };
            appended.keys = known_places.iter().map(shown).collect();
            appended.edited =
                self.edited_rows(batch, earlier, &identity.rules, &known_places).await?;
            appended.is_of_agents = batch.template.settings.agent.is_some();
        }
        for (place, number) in places.iter().zip(appended.added.clone()) {
            // Issue forms often begin a body with a ticked box, so only the columns that identify a row count.
            let mut values = given.columns().iter().zip(given.row(*place));
            if values.any(|(name, value)| identity.columns.contains(name) && has_ticked_box(value))
            {
                appended.ticked.push(task_name(&appended.name, number));
            }
        }
        if let Some(row) = earlier.filter(|_| total > offset) {
            appended.matching_flags = identity.looser_flags();
            for (index, old) in self.lookalikes(batch, &identity, &places, row, known).await? {
                appended.resembling.push(task_name(&appended.name, offset + index + 1));
                appended.lookalikes.push(old);
            }
        }
        let mut update = ListUpdate::default();
        if batch.is_in_order {
            update = self.continue_order(earlier, &known_places, &places).await?;
        }
        Ok(Choice { appended, places, update, rules: identity.rules })
    }

    /// Chains the rows in the order of the input. `known` has the places of the earlier ones there, by the ids of their tasks.
    async fn continue_order(
        &self,
        earlier: Option<&BatchRow>,
        known: &HashMap<String, usize>,
        new: &[usize],
    ) -> Result<ListUpdate, Error> {
        let members = self.members_of(earlier).await?;
        let mut today: BTreeMap<usize, i32> = BTreeMap::new();
        today.extend(members.iter().filter_map(|it| Some((*known.get(&it.task_id)?, it.number))));
        today.extend(new.iter().copied().zip(members.last().map_or(0, |it| it.number) + 1..));
        let old = Vec::from_iter(members.iter().map(|it| OldRow {
            number: it.number,
            follows: it.follows,
            has_ended: Status::parse(&it.status).is_none_or(Status::is_terminal),
        }));
        let numbers = chained(&old, &Vec::from_iter(today.into_values()));
        let previous = std::iter::once(None).chain(numbers.iter().copied().map(Some));
        Ok(ListUpdate::ordering(numbers.iter().copied().zip(previous).collect(), &members))
    }

    pub(super) async fn members_of(&self, batch: Option<&BatchRow>) -> Result<Vec<Member>, Error> {
        match batch {
            Some(batch) => {
                self.read(batch_members(batch.id.clone(), Vec::new(), 0, u32::MAX)).await
            }
            None => Ok(Vec::new()),
        }
    }

    /// Finds the rows that the input `lacks` now, and that a new row resembles. Each comes with the index of that among `places`.
    async fn lookalikes(
        &self,
        batch: &NewBatch,
        identity: &Identity,
        places: &[usize],
        earlier: &BatchRow,
        lacks: HashMap<Vec<String>, KnownRow>,
    ) -> Result<Vec<(usize, TaskRef)>, Error> {
        let given = &batch.parameters;
        let columns =
            if identity.is_chosen { identity.columns.clone() } else { batch.used_columns() };
        let Some((new, old)) = batch.keys_of(&columns, earlier) else { return Ok(Vec::new()) };
        let new: HashMap<_, usize> =
            places.iter().map(|place| loosely(&new.of(&given.row(*place)))).zip(0..).collect();
        let lacks: HashSet<_> = lacks.into_values().map(|row| row.task.id).collect();
        let rows = self.known_rows(earlier, &old).await?.into_iter();
        Ok(rows
            .filter(|(_, row)| lacks.contains(&row.task.id))
            .filter_map(|(key, row)| Some((*new.get(&loosely(&key))?, row.task)))
            .collect())
    }

    /// Names the rows whose values have changed in the input. `places` has the place of each known row there, by its task's id.
    async fn edited_rows(
        &self,
        batch: &NewBatch,
        earlier: &BatchRow,
        rules: &Rules,
        places: &HashMap<String, usize>,
    ) -> Result<Vec<TaskRef>, Error> {
        let given = &batch.parameters;
        // Other columns, such as a time of the last update, do not change a task.
        let Some(keys) = batch.keys_of(&batch.used_columns(), earlier) else {
            return Ok(Vec::new());
        };
        let [new, old] = <[RowKey; 2]>::from(keys).map(|key| key.under(rules));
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
        self.keyed_rows(batch, &self.members_of(Some(batch)).await?, key).await
    }

    async fn keyed_rows(
        &self,
        batch: &BatchRow,
        members: &[Member],
        key: &RowKey,
    ) -> Result<Vec<(Vec<String>, KnownRow)>, Error> {
        let rows = self.described_rows(batch, members).await?;
        let key_of = |member: &Member| key.of(&values_of(member));
        Ok(members.iter().map(key_of).zip(rows).collect())
    }

    pub(super) async fn described_rows(
        &self,
        batch: &BatchRow,
        members: &[Member],
    ) -> Result<Vec<KnownRow>, Error> {
        let discarded = self.read(discarded()).await?;
        let asking = self.awaiting_reply().await?;
        let is_failed = |it: &&Member| {
            Status::parse(&it.status).is_some_and(|it| it.is_terminal() && it != Status::Completed)
        };
        let failed = members.iter().filter(is_failed).map(|it| it.task_id.clone());
        let accepted = self.accepted_among(failed.collect()).await?;
        let known = |Member { number, task_id: id, status, discarded_id, .. }: &Member| KnownRow {
            status: Status::parse(status),
            is_discarded: discarded_id.as_ref() == Some(id) || discarded.contains(id),
            needs_reply: asking.contains(id),
            is_accepted: accepted.contains(id),
            task: TaskRef { id: id.clone(), name: Some(task_name(&batch.name, number)) },
        };
        Ok(members.iter().map(known).collect())
    }
}

pub(super) fn values_of(member: &Member) -> Vec<String> {
    serde_json::from_str(&member.parameters.0).unwrap_or_default()
}

fn is_in(batch: &PlacedBatch, scope: &Checkouts) -> bool {
    match &batch.home {
        Some(home @ Home::Root(_)) => scope.has(home),
        Some(home @ Home::Directory(_)) => !scope.excludes(home),
        None => scope.0.is_empty(),
    }
}

pub(super) fn columns_of(batch: &BatchRow) -> Vec<String> {
    serde_json::from_str(&batch.column_names.0).unwrap_or_default()
}

impl NewBatch {
    pub(super) fn name_for_append(&self) -> Result<String, BatchRefusal> {
        let why = match (&self.template.settings.name, &self.template.app.idempotency_key) {
            (Some(name), None) if !name.contains('\0') => return Ok(name.clone()),
            (_, None) => "an append needs the name of its batch: give one (--name)",
            (_, Some(_)) => {
                "an append adds each row only once, so it takes no idempotency key: leave the key out"
            }
        };
        Err(BatchRefusal::Parameters(why.into()))
    }

    /// The keys of given and of earlier rows by these columns.
    fn keys_of(&self, columns: &[String], earlier: &BatchRow) -> Option<(RowKey, RowKey)> {
        let given = RowKey::new(columns, self.parameters.columns(), true);
        given.zip(RowKey::new(columns, &columns_of(earlier), true)).filter(|_| !columns.is_empty())
    }

    /// Takes the stagger of the `last` row, while its batch is unfinished.
    fn continue_stagger(&mut self, last: &TaskSettings, earlier: &BatchRow) {
        let inherited = last.options.stagger.filter(|_| earlier.ended_at.is_none());
        let options = &mut self.template.settings.options;
        options.stagger = options.stagger.or(inherited);
    }

    fn has_template_of(&self, BatchRow { description, .. }: &BatchRow) -> bool {
        if self.commands.is_some() {
            return !description.contains("{command");
        }
        let own = self.description().replace('\0', "");
        // Another agent may continue a list. Its name is the first word.
        let skipped = usize::from(self.list.is_some() && self.template.settings.agent.is_some());
        let [old, new] = [description, &own].map(|text| text.trim_end().split(' ').skip(skipped));
        old.eq(new)
    }

    /// Refuses a batch with another template or other columns.
    pub(super) fn identity(
        &self,
        earlier: Option<&BatchRow>,
        by: Option<&str>,
    ) -> Result<Identity, BatchRefusal> {
        if let Some(BatchRow { name, description, .. }) =
            earlier.filter(|row| !self.has_template_of(row))
        {
            return Err(BatchRefusal::Parameters(format!(
                "{name} was queued as `{}`, and an append needs the same command or prompt: use that, or give another name and only the rows that should run",
                excerpt(&masked(description))
            )));
        }
        Identity::of(self, earlier.map(|row| (columns_of(row), row.rules())), by)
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
