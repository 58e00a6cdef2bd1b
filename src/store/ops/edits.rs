//! Changing tasks that have not started.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use diesel::sqlite::Sqlite;

use super::holding::{Held, hold_back};
use super::tasks::load_locked;
use super::{Operation, conversations, parked};
use crate::domain::QueueTime;
use crate::domain::capability::{BEHIND, PAUSED, is_behind, is_paused};
use crate::domain::json::{self, Map};
use crate::domain::merge::{self, MergeRequest};
use crate::domain::settings::{TaskSettings, When};
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Upload, on, with_large_cache};
use crate::store::fragments::Kept;
use crate::store::meter::Meter;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_batches, leasehold_tasks, schedule_runs};
use crate::store::sets::{Bulk, Ids, TASKS_PER_TRANSACTION};
use crate::store::words::known_status;

/// Replaces what a waiting task will do. Its expiry and its idempotency key stay.
#[derive(Debug, Clone)]
pub struct Edit {
    /// The task.
    pub task_id: String,
    /// The new arguments.
    pub args: Map,
    /// The capabilities that a worker needs. New settings may add `leasehold`.
    pub needs: Vec<String>,
    /// The new settings. Without a start time the old one stays.
    pub settings: TaskSettings,
    /// The new standard input.
    pub stdin: Option<Vec<u8>>,
    /// The new priority, if it changes.
    pub priority: Option<i32>,
}

/// The result of [`Edit`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Edited {
    /// The task was changed.
    Yes,
    /// The task does not wait for a time, and a time was given. Nothing was written.
    WaitsForNoTime,
    /// The task does not wait any more. Nothing was written.
    TooLate(Status),
    /// There is no such task. Nothing was written.
    NotFound,
}

impl Operation for Edit {
    const NAME: &'static str = "change a task";
    type Output = Edited;

    fn subject(&self) -> Option<&str> {
        Some(&self.task_id)
    }

    fn exclusive_keys(&self) -> Vec<&str> {
        self.settings.reply_to().into_iter().collect()
    }

    /// A queued task gets no start time, since that needs a transition.
    fn run(&self, conn: &mut AnyConn) -> QueryResult<Edited> {
        Ok(apply(conn, &[self.clone().packed(None)], None, 0)?.pop().unwrap_or(Edited::NotFound))
    }
}

/// An [`Edit`] as it is stored, in a tenth of the memory.
#[derive(Debug, Clone)]
pub(crate) struct PackedEdit {
    task_id: Box<str>,
    name: Option<Box<str>>,
    args: Box<str>,
    variables: Option<Box<str>>,
    /// How its settings differ from the common ones. A new command gives each task its own hash of the old one.
    settings: Difference,
    common: Arc<Common>,
}

/// The values that the tasks of a batch usually share.
#[derive(Debug, PartialEq)]
struct Common {
    needs: Vec<String>,
    settings: Arc<str>,
    stdin: Option<Vec<u8>>,
    priority: Option<i32>,
    start: Option<f64>,
    reply_to: Option<String>,
}

/// A text as a replacement of one part of a similar one.
#[derive(Debug, Clone)]
struct Difference {
    replaced: Range<usize>,
    by: Box<str>,
}

impl Difference {
    fn between(base: &str, text: &str) -> Difference {
        let same = base.bytes().zip(text.bytes()).take_while(|(a, b)| a == b).count();
        let start = text.floor_char_boundary(same);
        let ends = base[start..].bytes().rev().zip(text[start..].bytes().rev());
        let end = text.ceil_char_boundary(text.len() - ends.take_while(|(a, b)| a == b).count());
        Difference { replaced: start..base.len() - (text.len() - end), by: text[start..end].into() }
    }

    fn applied_to(&self, base: &str) -> String {
        [&base[..self.replaced.start], &self.by, &base[self.replaced.end..]].concat()
    }
}

impl Edit {
    /// Packs this edit. To save memory, it reuses the values that it has in common with the `previous` one.
    pub(crate) fn packed(self, previous: Option<&PackedEdit>) -> PackedEdit {
        let Edit { task_id, args, needs, settings, stdin, priority } = self;
        let text = settings.sealed_text(&task_id);
        let base =
            previous.map_or_else(|| text.as_str().into(), |it| Arc::clone(&it.common.settings));
        let common = Common {
            needs,
            settings: base,
            stdin,
            priority,
            start: settings.when.not_before,
            reply_to: settings.reply_to().map(str::to_owned),
        };
        let same = previous.map(|edit| &edit.common).filter(|other| ***other == common);
        PackedEdit {
            task_id: task_id.into(),
            args: json::dumps(&args).as_str().into(),
            variables: (!settings.env.is_empty())
                .then(|| json::dumps(&settings.env).as_str().into()),
            settings: Difference::between(&common.settings, &text),
            name: settings.name.map(Into::into),
            common: same.cloned().unwrap_or_else(|| Arc::new(common)),
        }
    }
}

impl PackedEdit {
    pub(crate) fn has_start(&self) -> bool {
        self.common.start.is_some()
    }
}

/// The parts of an edit that belong to a whole batch.
#[derive(Debug, Clone)]
pub(crate) struct BatchEdit {
    pub id: String,
    pub description: String,
    pub notify: Option<JsonText>,
}

/// Changes many tasks. Any waiting task can get a start time. Those that move to the front keep the order of the edits.
#[derive(Debug, Clone)]
pub(crate) struct EditTasks {
    pub edits: Vec<PackedEdit>,
    /// One for each edit, if some have a start time.
    pub transition_ids: Vec<String>,
    pub batches: Vec<BatchEdit>,
    /// The operator in the history.
    pub by: String,
    /// When, in Unix seconds.
    pub at: f64,
    pub meter: Meter,
}

impl Operation for EditTasks {
    const NAME: &'static str = Edit::NAME;
    type Output = Vec<Edited>;

    fn exclusive_keys(&self) -> Vec<&str> {
        self.edits.iter().filter_map(|edit| edit.common.reply_to.as_deref()).collect()
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Vec<Edited>> {
        use leasehold_batches::dsl;
        for BatchEdit { id, description, notify } in &self.batches {
            let new = (dsl::description.eq(description), dsl::notify.eq(notify));
            on!(&mut *conn, c => diesel::update(dsl::leasehold_batches.find(id)).set(new).execute(c))?;
        }
        with_large_cache(conn, |conn| {
            let mut results = Vec::with_capacity(self.edits.len());
            for edits in self.edits.chunks(TASKS_PER_TRANSACTION) {
                self.meter.reach_in_transaction(results.len(), self.edits.len())?;
                results.extend(apply(conn, edits, Some(self), results.len())?);
            }
            Ok(results)
        })
    }
}

#[derive(Queryable, Selectable)]
#[diesel(table_name = schedule_runs)]
struct Row {
    id: String,
    status: String,
    action_kind: String,
    action_args: JsonText,
    required_capabilities: Option<JsonText>,
    created_at: f64,
    queued_at: Option<f64>,
}

/// The first of the `edits` has this `offset` among `all`.
fn apply(
    conn: &mut AnyConn,
    edits: &[PackedEdit],
    all: Option<&EditTasks>,
    offset: usize,
) -> QueryResult<Vec<Edited>> {
    let ids = Ids::new(conn, edits.iter().map(|edit| &edit.task_id));
    let rows = schedule_runs::table.select(<Row as Selectable<Sqlite>>::construct_selection());
    // The locks keep workers from claiming the tasks meanwhile.
    let rows: Vec<Row> = load_locked!(conn, rows.filter(ids.have("id")))?;
    let rows: HashMap<&str, &Row> = rows.iter().map(|row| (row.id.as_str(), row)).collect();
    let (mut results, mut changes, mut delayed) = (Vec::new(), Vec::new(), Vec::new());
    for (index, edit) in edits.iter().enumerate() {
        let Some(&row) = rows.get(&*edit.task_id) else {
            results.push(Edited::NotFound);
            continue;
        };
        let (status, start) = (known_status(&row.status)?, edit.common.start);
        if !Status::WAITING.contains(&status) {
            results.push(Edited::TooLate(status));
            continue;
        }
        match all.filter(|_| start.is_some() && status == Status::Queued) {
            Some(all) => {
                delayed.extend(all.transition_ids.get(offset + index).map(|transition_id| Held {
                    id: &row.id,
                    transition_id,
                    after: &[],
                    start: start.filter(|start| *start > all.at),
                    by: &all.by,
                }))
            }
            None if start.is_some() && status == Status::Queued => {
                results.push(Edited::WaitsForNoTime);
                continue;
            }
            None => {}
        }
        changes.push((edit, row));
        results.push(Edited::Yes);
    }
    let may_be_parked = changes.iter().filter(|(edit, row)| {
        row.status == Status::RetryWait.as_str() && edit.common.start.is_none()
    });
    let new_needs = may_be_parked.map(|(edit, row)| (row.id.as_str(), &edit.common.needs[..]));
    parked::wake_moved(conn, &Vec::from_iter(new_needs))?;
    store_runs(conn, &changes, all.map(|all| (all.at, all.edits.len() - offset)))?;
    store_settings(conn, &changes)?;
    hold_back(conn, &delayed, all.map_or(0.0, |all| all.at))?;
    for (edit, row) in changes {
        if let Some(first) = &edit.common.reply_to {
            conversations::pin(conn, first, &row.id)?;
        }
        if row.action_kind == merge::KIND {
            let request: MergeRequest = serde_json::from_str(&edit.args).unwrap_or_default();
            super::merges::pin(conn, &row.id, &request)?;
        }
    }
    Ok(results)
}

/// Writes only the rows of `schedule_runs` that differ, since their indexes are costly.
/// `front` has the time and the highest rank for tasks that run next.
fn store_runs(
    conn: &mut AnyConn,
    changes: &[(&PackedEdit, &Row)],
    front: Option<(f64, usize)>,
) -> QueryResult<()> {
    let changed = changes.iter().enumerate().filter_map(|(index, (edit, row))| {
        let old_needs = row.required_capabilities.as_ref().map(|text| text.0.as_str());
        let mut needs = edit.common.needs.clone();
        needs.retain(|token| token != BEHIND);
        needs.extend(is_behind(old_needs).then(|| BEHIND.to_owned()));
        needs.extend(is_paused(old_needs).then(|| PAUSED.to_owned()));
        let place = match edit.common.priority {
            Some(When::NEXT) => {
                let (now, rank) = front.unwrap_or((row.created_at, 0));
                Some(QueueTime::next(now, rank.saturating_sub(index)))
            }
            Some(priority) => Some(QueueTime::place_of(row.created_at, priority)),
            None => row.queued_at.map(|at| QueueTime(at).place()),
        };
        let queued_at = place.map(|place| QueueTime::new(place, &edit.common.needs).0);
        let (args, needs) = (&*edit.args, json::dumps(&needs));
        let is_same =
            (args, Some(&*needs), queued_at) == (&*row.action_args.0, old_needs, row.queued_at);
        (!is_same).then(|| (row.id.as_str(), args, needs, queued_at.map(|at| at.to_string())))
    });
    let changed: Vec<_> = changed.collect();
    let update = Bulk {
        sql: "UPDATE schedule_runs SET action_args = args, required_capabilities = needs, queued_at = place
              FROM {rows} WHERE id = task_id",
        columns: [("task_id", "TEXT"), ("args", "JSON"), ("needs", "JSON"), ("place", "FLOAT")],
        shared: &[],
    };
    let rows = changed
        .iter()
        .map(|(id, args, needs, place)| [Some(*id), Some(*args), Some(needs), place.as_deref()]);
    update.run(conn, rows).map(drop)
}

fn store_settings(conn: &mut AnyConn, changes: &[(&PackedEdit, &Row)]) -> QueryResult<()> {
    // A queued task gets its wake time together with its transition.
    const UPSERT: Bulk<'_, 7> = Bulk {
        sql: "INSERT INTO leasehold_tasks (task_id, name, settings, variables, named_at, not_before, wake_at)
SELECT * FROM {rows} WHERE TRUE ON CONFLICT (task_id) DO UPDATE SET name = excluded.name, settings = excluded.settings,
  variables = excluded.variables, named_at = excluded.named_at, stdin = NULL,
  not_before = coalesce(excluded.not_before, leasehold_tasks.not_before),
  wake_at = coalesce(excluded.wake_at, leasehold_tasks.wake_at)",
        columns: [
            ("id", "TEXT"),
            ("name", "TEXT"),
            ("settings", "JSON"),
            ("variables", "JSON"),
            ("named_at", "FLOAT"),
            ("not_before", "FLOAT"),
            ("wake_at", "FLOAT"),
        ],
        shared: &[],
    };
    let texts = changes.iter().map(|(PackedEdit { name, settings, common, .. }, row)| {
        let (named_at, start) = (name.as_ref().map(|_| row.created_at), common.start);
        let times = [named_at, start, start.filter(|_| row.status != Status::Queued.as_str())];
        (settings.applied_to(&common.settings), times.map(|at| Some(at?.to_string())))
    });
    let texts: Vec<_> = texts.collect();
    let rows = changes.iter().zip(&texts).map(|((edit, row), (settings, times))| {
        let [named_at, start, wake_at] = times.each_ref().map(Option::as_deref);
        let (name, variables) = (edit.name.as_deref(), edit.variables.as_deref());
        [Some(row.id.as_str()), name, Some(settings), variables, named_at, start, wake_at]
    });
    UPSERT.run(conn, rows)?;
    for (edit, row) in changes {
        let Some(stdin) = &edit.common.stdin else { continue };
        let update = diesel::update(leasehold_tasks::table.find(&row.id))
            .set(leasehold_tasks::stdin.eq(stdin));
        on!(&mut *conn, c => c.upload(stdin.len(), |c| update.execute(c)))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::Difference;

    proptest! {
        #[test]
        fn a_difference_restores_its_text(base in "[aäéĩ€₭]{0,5}", text in "[aäéĩ€₭]{0,5}") {
            prop_assert_eq!(Difference::between(&base, &text).applied_to(&base), text);
        }
    }
}
