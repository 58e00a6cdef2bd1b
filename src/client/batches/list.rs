//! Makes a batch match a to-do list: gathers its rows, and turns the [plan](crate::domain::batch::todo::plan) into an append.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::NewBatch;
use super::append::{Choice, Series, columns_of, values_of};
use super::appended::{Appended, ItemChange, KnownRow, ListChanges, ListedItem};
use crate::client::Queue;
use crate::domain::batch::todo::{Plan, Progress, Removal, Row, TodoList, plan};
use crate::domain::batch::{LINE, task_name};
use crate::domain::status::Status;
use crate::domain::title::item_title;
use crate::domain::transition::Principal;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{BatchRow, ListUpdate, Member, Withdrawal, list_notes};

impl NewBatch {
    fn plan(&self, list: &TodoList, rows: &[Row], notes: &BTreeSet<u64>) -> Plan {
        let mut list = list.clone();
        list.items.iter_mut().for_each(|item| item.follows_previous |= self.is_in_order);
        plan(&list, rows, notes)
    }
}

impl Appended {
    /// Notes the new items of a plan, which come after `members`.
    fn add_items(&mut self, batch: &NewBatch, plan: &Plan, members: &[Member]) {
        let first = members.last().map_or(0, |last| last.number.unsigned_abs() as usize) + 1;
        self.added = first..first + plan.added.len();
        self.repeated = plan.repeated;
        self.list.passed_over = plan.notes.len();
        let follows: HashMap<i32, Option<i32>> = plan.order.iter().copied().collect();
        let numbers = members.last().map_or(0, |last| last.number) + 1..;
        for (place, number) in plan.added.iter().zip(numbers) {
            let previous = follows.get(&number).copied().flatten();
            self.list.items.push(ListedItem {
                name: task_name(&self.name, number),
                title: item_title(&batch.parameters.row(*place).concat()),
                change: ItemChange::Added,
                follows: previous.map(|number| task_name(&self.name, number)),
                is_ticked: false,
            });
        }
    }
}

/// The rows that have not started and get another place, each with the number that it then follows. A row that only loses
/// a completed or withdrawn predecessor has not moved.
fn moved(plan: &Plan, rows: &[Row], members: &[Member]) -> Vec<(usize, Option<i32>)> {
    let order: HashMap<i32, Option<i32>> = plan.order.iter().copied().collect();
    let members: HashMap<i32, &Member> = members.iter().map(|it| (it.number, it)).collect();
    let removed = plan.removed.iter().map(|(row, _)| &rows[*row]);
    let withdrawn = removed.filter(|row| row.progress == Progress::NotStarted);
    let withdrawn: HashSet<i32> = withdrawn.filter_map(|row| row.number).collect();
    let is_completed = |number: &i32| {
        members.get(number).is_some_and(|it| it.status == Status::Completed.as_str())
    };
    let new_place = |row: &usize| {
        let number = rows[*row].number.filter(|_| rows[*row].progress == Progress::NotStarted)?;
        let old = members.get(&number)?.follows;
        let new = *order.get(&number)?;
        let is_evident =
            old.is_some_and(|old| withdrawn.contains(&old) || new.is_none() && is_completed(&old));
        (old != new && !is_evident).then_some((*row, new))
    };
    plan.known.iter().filter_map(new_place).collect()
}

/// As [`Queue::preview_append`] of a list, where there is no store yet.
///
/// # Errors
/// [`Error::Template`] without a name.
pub fn preview_new_list(batch: &NewBatch) -> Result<Appended, Error> {
    let mut appended = Appended { name: batch.name_for_append()?, ..Appended::default() };
    if let Some(list) = &batch.list {
        appended.add_items(batch, &batch.plan(list, &[], &BTreeSet::new()), &[]);
    }
    Ok(appended)
}

impl Queue {
    /// Returns the kind of the last task in the batch that this one would be appended to, such as `claude`.
    ///
    /// # Errors
    /// [`Error::Template`] without a name, and [`Error::Store`] when the store cannot be read.
    pub async fn appended_kind(&self, batch: &NewBatch) -> Result<Option<String>, Error> {
        let series = self.series(batch, &self.scope_of(batch).await).await?;
        // Its tasks may be pruned, but its description begins with their kind.
        Ok(series.earlier.and_then(|row| row.description.split(' ').next().map(Into::into)))
    }

    pub(super) async fn choose_items(
        &self,
        batch: &NewBatch,
        list: &TodoList,
        series: &Series,
        mut appended: Appended,
    ) -> Result<Choice, Error> {
        let earlier = series.earlier.as_ref();
        let rules = batch.identity(earlier, None)?.rules;
        let members = self.members_of(earlier).await?;
        // Of two rows with the same text, the later counts.
        let mut stored = self.rows_of_others(&series.others).await?;
        if let Some(earlier) = earlier {
            stored.extend(self.list_rows(earlier, &members).await?);
        }
        let (rows, known): (Vec<Row>, Vec<KnownRow>) = stored.into_iter().unzip();
        let mut notes = self.read(list_notes(appended.id.clone())).await?;
        let plan = batch.plan(list, &rows, &notes.remove(&list.source).unwrap_or_default());

        appended.add_items(batch, &plan, &members);
        appended.known = plan.known.iter().map(|row| known[*row].clone()).collect();
        for &(number, row) in &plan.lookalikes {
            appended.resembling.push(task_name(&appended.name, number));
            appended.lookalikes.push(known[row].task.clone());
        }

        let item = |row: usize, change| ListedItem {
            name: known[row].task.name.clone().unwrap_or_default(),
            title: item_title(&rows[row].text),
            change,
            follows: None,
            is_ticked: false,
        };
        appended.list.items.extend(plan.amended.iter().map(|row| item(*row, ItemChange::Amended)));
        for (row, previous) in moved(&plan, &rows, &members) {
            let follows = previous.map(|number| task_name(&appended.name, number));
            appended.list.items.push(ListedItem { follows, ..item(row, ItemChange::Moved) });
        }

        let mut update = ListUpdate::ordering(plan.order, &members);
        for (row, removal) in plan.removed {
            let has_started = rows[row].progress != Progress::NotStarted;
            if !has_started {
                update.withdrawals.push(self.withdrawal(&known[row].task.id, removal));
            }
            let change = if has_started { ItemChange::Kept } else { ItemChange::Withdrawn };
            let is_ticked = removal == Removal::Ticked;
            appended.list.items.push(ListedItem { is_ticked, ..item(row, change) });
        }
        update.replaced = plan.replaced.iter().map(|row| known[*row].task.id.clone()).collect();
        notes.extend((!plan.notes.is_empty()).then(|| (list.source.clone(), plan.notes)));
        update.notes = Some(notes);
        update.source = Some(list.source.clone());
        Ok(Choice { appended, places: plan.added, update, rules })
    }

    fn withdrawal(&self, task_id: &str, removal: Removal) -> Withdrawal {
        let summary = match removal {
            Removal::Ticked => "withdrawn, since it was ticked in its list",
            Removal::Unlisted => "withdrawn, since it is no longer in its list",
        };
        Withdrawal {
            task_id: task_id.into(),
            summary: summary.into(),
            by: Principal::operator(self.identity().unwrap_or("todo")),
            transition_id: self.shared.ids.transition_id(),
        }
    }

    /// Erases the secrets of the tasks that an append was to withdraw, and corrects its report for those that have started first.
    pub(super) async fn finish_withdrawals(
        &self,
        task_ids: Vec<String>,
        changes: &mut ListChanges,
    ) -> Result<(), Error> {
        if task_ids.is_empty() {
            return Ok(());
        }
        let tasks = self.abridged().tasks_by_id(task_ids.clone()).await?;
        let started: HashSet<String> =
            tasks.into_iter().filter(|task| task.lease_attempts > 0).map(|task| task.id).collect();
        let withdrawn = changes.items.iter_mut().filter(|it| it.change == ItemChange::Withdrawn);
        for (item, _) in withdrawn.zip(&task_ids).filter(|(_, id)| started.contains(*id)) {
            item.change = ItemChange::Kept;
        }
        self.release_paths(self.snapshots(task_ids).await?).await;
        Ok(())
    }

    /// The rows of other batches that count as queued.
    async fn rows_of_others(&self, others: &[BatchRow]) -> Result<Vec<(Row, KnownRow)>, Error> {
        let mut all = Vec::new();
        for batch in others.iter().filter(|batch| columns_of(batch) == [LINE]) {
            let rows =
                self.list_rows(batch, &self.members_of(Some(batch)).await?).await?.into_iter();
            let queued = rows.filter(|(_, known)| known.status != Some(Status::Cancelled));
            all.extend(queued.map(|(row, known)| (Row { number: None, ..row }, known)));
        }
        Ok(all)
    }

    async fn list_rows(
        &self,
        batch: &BatchRow,
        members: &[Member],
    ) -> Result<Vec<(Row, KnownRow)>, Error> {
        let is_open =
            |member: &&Member| !Status::parse(&member.status).is_none_or(Status::is_terminal);
        let open = members.iter().filter(is_open).map(|member| member.task_id.clone()).collect();
        let open = self.abridged().tasks_by_id(open).await?;
        // A retry or a reply takes the place of its row's task.
        let is_first = |task: &&Run| task.lease_attempts == 0 && task.chain_parent_id.is_none();
        let unstarted: HashSet<&String> =
            open.iter().filter(is_first).map(|task| &task.id).collect();
        let row = |member: &Member| Row {
            number: Some(member.number),
            text: values_of(member).concat(),
            source: member.source.clone(),
            progress: match Status::parse(&member.status) {
                _ if member.is_withdrawn() => Progress::Withdrawn,
                Some(Status::Skipped) if member.discarded_id.is_none() => Progress::Expired,
                Some(Status::Cancelled) => Progress::Dropped,
                _ if member.discarded_id.is_some() => Progress::Dropped,
                _ if !is_open(&member) => Progress::Ended,
                _ if unstarted.contains(&member.task_id) => Progress::NotStarted,
                _ => Progress::Started,
            },
        };
        Ok(members.iter().map(row).zip(self.described_rows(batch, members).await?).collect())
    }
}
