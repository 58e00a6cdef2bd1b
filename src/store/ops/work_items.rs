//! A piece of work: a task with its replies and repairs, which are its *turns*. It has the id of its first turn.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::batches::members_among;
use super::grouped;
use super::overview::names_of;
use super::report::{Spent, task_facts};
use super::tasks::{find_task, tasks_with_ids};
use crate::domain::erased::Sort;
use crate::domain::merge::Description;
use crate::domain::status::Status;
use crate::domain::title::title;
use crate::domain::words::short_id;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::Kept;
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{leasehold_agent_runs as runs, leasehold_replies as replies};
use crate::store::sets::Ids;

const CHUNK: usize = 200;

#[derive(Debug, Default)]
pub(crate) struct WorkItem {
    pub id: String,
    pub title: String,
    /// Whether a coding agent does it.
    pub is_agent: bool,
    /// The turns that a user has asked for, oldest first.
    pub prompts: Vec<Run>,
    /// The cost of all turns.
    pub spent: Spent,
}

impl WorkItem {
    /// Whether this turn stands for the work: it was not dropped before its start, and no later reply has started.
    pub fn is_latest(&self, turn: &Run) -> bool {
        (turn.lease_attempts > 0 || !turn.has_ended())
            && self
                .prompts
                .iter()
                .all(|other| other.created_at <= turn.created_at || other.lease_attempts == 0)
    }
}

/// Which work each of some tasks belongs to.
pub(crate) struct Turns {
    work_ids: HashMap<String, String>,
    replies: HashMap<String, Vec<String>>,
}

impl Turns {
    pub fn work_id<'a>(&'a self, task_id: &'a String) -> &'a String {
        self.work_ids.get(task_id).unwrap_or(task_id)
    }

    /// The ids of all turns of a task's work. The first turn may have been removed.
    pub fn of<'a>(&'a self, task_id: &'a String) -> impl Iterator<Item = &'a String> {
        let id = self.work_id(task_id);
        [id].into_iter().chain(self.replies.get(id).into_iter().flatten())
    }
}

pub(crate) fn turns_of(task_ids: Vec<String>) -> impl Query<Output = Turns> {
    query("read the turns of work", move |conn| {
        let mut read = |column, ids: Vec<&String>| -> QueryResult<Vec<(String, String)>> {
            if ids.is_empty() {
                return Ok(Vec::new());
            }
            let (ids, rows) = (
                Ids::new(conn, ids),
                replies::table.select((replies::task_id, replies::conversation)),
            );
            Kept(rows.filter(ids.have(column))).load(conn)
        };
        let joined: HashMap<_, _> =
            read("task_id", task_ids.iter().collect())?.into_iter().collect();
        let rows =
            read("conversation", task_ids.iter().map(|id| joined.get(id).unwrap_or(id)).collect())?;
        let replies =
            grouped(rows.iter().cloned().map(|(id, work_id)| (work_id, id))).into_iter().collect();
        Ok(Turns { work_ids: rows.into_iter().collect(), replies })
    })
}

/// Reads the work of these tasks, by the id of each turn.
pub(crate) fn work_items(
    task_ids: Vec<String>,
) -> impl Query<Output = HashMap<String, Arc<WorkItem>>> {
    query("read the titles and costs of work", move |conn| {
        let mut items = HashMap::new();
        task_ids.chunks(CHUNK).try_for_each(|ids| add_items(conn, ids, &mut items))?;
        Ok(items)
    })
}

fn add_items(
    conn: &mut AnyConn,
    task_ids: &[String],
    items: &mut HashMap<String, Arc<WorkItem>>,
) -> QueryResult<()> {
    let turns = turns_of(task_ids.to_vec()).run(conn)?;
    let ids = Vec::from_iter(
        task_ids.iter().flat_map(|id| turns.of(id)).cloned().collect::<HashSet<_>>(),
    );
    let (facts, (members, batches)) =
        (task_facts(ids.clone(), 0).run(conn)?, members_among(ids.clone()).run(conn)?);
    let mut tasks = tasks_with_ids(ids).run(conn)?;
    tasks.sort_with(|a, b| a.created_at.total_cmp(&b.created_at));
    for (id, tasks) in
        grouped(tasks.into_iter().map(|task| (turns.work_id(&task.id).clone(), task)))
    {
        let row = members.iter().find(|member| *turns.work_id(&member.task_id) == id);
        let values: Option<Vec<String>> =
            row.and_then(|row| serde_json::from_str(&row.parameters.0).ok());
        let columns: Option<Vec<String>> = row
            .and_then(|row| serde_json::from_str(&batches.get(&row.batch_id)?.column_names.0).ok());
        let first = tasks.iter().find(|task| task.id == id).and_then(|task| {
            Some(title(
                &task.action_kind,
                task.action_args.value().as_object()?,
                &columns.unwrap_or_default(),
                &values.unwrap_or_default(),
            ))
        });
        let title = match first {
            Some(title) => title,
            None => {
                let names = names_of(turns.of(&id).cloned().collect()).run(conn)?;
                names.into_values().min().unwrap_or_else(|| short_id(&id))
            }
        };
        let mut item = WorkItem { id: id.clone(), title, ..WorkItem::default() };
        for (facts, task) in tasks.into_iter().filter_map(|task| Some((facts.get(&task.id)?, task)))
        {
            item.spent.include(&facts.spent);
            item.is_agent |= facts.settings.agent.is_some();
            item.prompts.extend(facts.settings.options.repair.is_none().then_some(task));
        }
        let item = Arc::new(item);
        items.extend(turns.of(&id).map(|turn| (turn.clone(), Arc::clone(&item))));
    }
    Ok(())
}

/// Adds up the cost of each of these tasks that resumes an unfinished run, and of the earlier tasks of that run.
pub(crate) fn resumed_totals(task_ids: Vec<String>) -> impl Query<Output = HashMap<String, Spent>> {
    query("read the costs of resumed runs", move |conn| {
        let mut totals = HashMap::new();
        for id in &task_ids {
            let (mut total, mut count) = (Spent::default(), 0);
            let mut next = find_task(id.clone()).run(conn)?;
            while let Some(task) = next.take()
                && let Some(facts) =
                    task_facts(vec![task.id.clone()], 0).run(conn)?.remove(&task.id)
            {
                total.include(&facts.spent);
                count += 1;
                if let Some(parent) =
                    facts.settings.options.resumes.as_ref().and(task.chain_parent_id)
                {
                    next = find_task(parent).run(conn)?;
                    // The report lists a task that has simply completed on its own line.
                    next = next.filter(|parent| {
                        parent.state() != Some(Status::Completed)
                            || !parent.grounds().attention.is_empty()
                    });
                }
            }
            totals.extend((count > 1).then(|| (id.clone(), total)));
        }
        Ok(totals)
    })
}

/// Reads what the commit of a task's work says. It leaves out the turns up to `merged_id`, which have their commit.
pub(crate) fn description_of(
    task_id: String,
    merged_id: Option<String>,
) -> impl Query<Output = Description> {
    query("read the description of work", move |conn| {
        let item =
            work_items(vec![task_id.clone()]).run(conn)?.remove(&task_id).unwrap_or_default();
        let bounds =
            tasks_with_ids(merged_id.iter().chain([&task_id]).cloned().collect()).run(conn)?;
        let time =
            |id: Option<&String>| Some(bounds.iter().find(|task| Some(&task.id) == id)?.created_at);
        let (after, until) = (time(merged_id.as_ref()), time(Some(&task_id)));
        let (mut subject, mut answers) = (None, Vec::new());
        let turns = item.prompts.iter().filter(|turn| Some(turn.created_at) <= until);
        for (age, turn) in turns.rev().enumerate() {
            if age == 0 || Some(turn.created_at) > after && turn.state() == Some(Status::Completed)
            {
                let said =
                    runs::table.filter(runs::task_id.eq(&turn.id)).order(runs::attempt.desc());
                let said: Vec<(Option<String>, Option<String>)> =
                    said.select((runs::subject, runs::answer)).load(conn)?;
                // The earliest wins, since a reply is often a small correction.
                subject = said.iter().find_map(|(subject, _)| subject.clone()).or(subject);
                answers.splice(..0, said.into_iter().find_map(|(_, answer)| answer));
            }
        }
        answers.dedup();
        Ok(Description { title: item.title.clone(), subject, answer: answers.join("\n\n") })
    })
}
