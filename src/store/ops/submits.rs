//! Storing new tasks, and retries of ended tasks.

mod in_turn;
mod together;

pub(crate) use in_turn::{SubmitInTurn, Turn};
pub(super) use together::insert_retries;
pub(crate) use together::insert_together;

use super::batches::replace_tasks;
use super::dependencies::After;
use super::holding::{Held, hold_back};
use super::state_tokens::record_pauses;
use super::{Operation, conversations, merges};
use crate::domain::capability::PAUSED;
use crate::domain::merge::{self, MergeRequest};
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::task::TaskSpec;
use crate::domain::transition::Principal;
use crate::domain::{QueueTime, json, payload};
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Evidence, Upload, on};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_keys, leasehold_tasks, schedule_runs};
use std::collections::HashMap;
use std::sync::Arc;

/// Stores a new task.
#[derive(Debug, Clone)]
pub struct Submit {
    /// The task.
    pub spec: TaskSpec,
    /// The settings.
    pub settings: TaskSettings,
    /// The standard input of the task.
    pub stdin: Option<Vec<u8>>,
    /// The id of the task.
    pub id: String,
    /// When it is submitted, in Unix seconds.
    pub at: f64,
    /// The id of the transition, which is written if the task must wait.
    pub transition_id: String,
    /// The tasks that it waits for.
    pub after: Vec<After>,
}

/// The result of [`Submit`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Submitted {
    /// The task was stored under its id.
    New,
    /// The idempotency key belongs to this task, which has the same payload. Nothing was written.
    Again(String),
    /// The idempotency key belongs to this task, which has a different payload. Nothing was written.
    Taken(String),
}

impl Operation for Submit {
    const NAME: &'static str = "submit a task";
    type Output = Submitted;

    fn subject(&self) -> Option<&str> {
        Some(&self.id)
    }

    fn evidence(&self, output: &Submitted) -> Option<Evidence<'_>> {
        (*output == Submitted::New).then_some(Evidence::Run(&self.id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Submitted> {
        self.submit(conn, None, &self.after)
    }
}

/// Stores several tasks, in order. A later task sees the keys of earlier ones.
#[derive(Debug, Clone)]
pub struct SubmitTasks {
    /// The tasks.
    pub submits: Vec<Arc<Submit>>,
    /// Whether all tasks are refused if one key belongs to a task with a different payload.
    pub atomic: bool,
}

impl Operation for SubmitTasks {
    const NAME: &'static str = "submit tasks";

    fn new_tasks(&self) -> &[Arc<Submit>] {
        let is_plain = |submit: &Arc<Submit>| {
            submit.spec.idempotency_key.is_none() && !submit.is_stored_alone()
        };
        if self.submits.iter().all(is_plain) { &self.submits } else { &[] }
    }

    fn after_insert(&self) -> Option<Vec<Submitted>> {
        Some(vec![Submitted::New; self.submits.len()])
    }

    /// One result for each task. If `atomic` is set and one result is [`Submitted::Taken`], nothing was written.
    type Output = Vec<Submitted>;

    fn subject(&self) -> Option<&str> {
        match self.submits.as_slice() {
            [submit] => Some(&submit.id),
            _ => None,
        }
    }

    fn evidence(&self, output: &Vec<Submitted>) -> Option<Evidence<'_>> {
        if self.is_refused(output) {
            return None;
        }
        let mut results = self.submits.iter().zip(output);
        let (submit, _) = results.find(|(_, submitted)| **submitted == Submitted::New)?;
        Some(Evidence::Run(&submit.id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Vec<Submitted>> {
        // Only a key can refuse a task. With all keys reserved first, a refusal has nothing but keys to undo.
        let output: Vec<Submitted> = self
            .submits
            .iter()
            .map(|submit| submit.reserve_key(conn, None))
            .collect::<QueryResult<_>>()?;
        let results = || self.submits.iter().zip(&output);
        let new = results().filter(|(_, submitted)| **submitted == Submitted::New);
        let new: Vec<&Submit> = new.map(|(submit, _)| &**submit).collect();
        if self.is_refused(&output) {
            new.iter().try_for_each(|submit| submit.release_key(conn))?;
            return Ok(output);
        }
        let (waiting, others): (Vec<_>, Vec<_>) =
            new.into_iter().partition(|submit| submit.is_stored_alone());
        insert_together(conn, &others)?;
        // A task of the batch may be stored already, under another id.
        let stored: HashMap<&str, &String> = results()
            .filter_map(|(submit, submitted)| match submitted {
                Submitted::Again(id) => Some((submit.id.as_str(), id)),
                _ => None,
            })
            .collect();
        for submit in waiting {
            let mut after = submit.after.clone();
            for After { task_id, .. } in &mut after {
                if let Some(id) = stored.get(task_id.as_str()) {
                    task_id.clone_from(id);
                }
            }
            submit.insert(conn, None, &after)?;
        }
        Ok(output)
    }
}

impl Submit {
    pub(crate) fn queued_at(&self) -> f64 {
        QueueTime::new(self.settings.when.place(self.at), &self.spec.required_capabilities).0
    }

    /// Stores the task as a child of an ended one, whose row the caller has locked.
    pub(super) fn retry_of(
        &self,
        conn: &mut AnyConn,
        ended_id: &str,
        after: &[After],
    ) -> QueryResult<Submitted> {
        let depth = schedule_runs::table.find(ended_id).select(schedule_runs::chain_depth);
        let parent = Parent { id: ended_id, depth: depth.first(conn)? };
        self.submit(conn, Some(parent), after)
    }

    fn submit(
        &self,
        conn: &mut AnyConn,
        parent: Option<Parent<'_>>,
        after: &[After],
    ) -> QueryResult<Submitted> {
        match self.reserve_key(conn, parent)? {
            Submitted::New => self.insert(conn, parent, after).map(|()| Submitted::New),
            taken => Ok(taken),
        }
    }

    /// Writes the rows of the task, which waits for the tasks in `after`. Its key must be reserved already.
    fn insert(
        &self,
        conn: &mut AnyConn,
        parent: Option<Parent<'_>>,
        after: &[After],
    ) -> QueryResult<()> {
        use schedule_runs::dsl;
        let spec = &self.spec;
        let when = self.settings.when;
        if let Some(parent) = parent.filter(|_| self.settings.batch.is_some()) {
            replace_tasks(conn, &[(parent.id, &self.id)])?;
        }
        let args = json::dumps(&spec.args);
        let bytes = args.len();
        let task = (
            dsl::id.eq(&self.id),
            dsl::trigger_context.eq(JsonText("{}".into())),
            dsl::action_kind.eq(&spec.action_kind),
            dsl::action_args.eq(JsonText(args)),
            dsl::status.eq(Status::Queued.as_str()),
            dsl::chain_parent_id.eq(parent.map(|parent| parent.id)),
            dsl::chain_depth.eq(parent.map_or(0, |parent| parent.depth.saturating_add(1))),
            dsl::fired_at.eq(self.at),
            dsl::created_at.eq(self.at),
            dsl::queued_at.eq(self.queued_at()),
            dsl::concurrency_key.eq(&spec.concurrency_key),
            dsl::required_capabilities.eq(JsonText(json::dumps(&spec.required_capabilities))),
            dsl::execution_target.eq(&spec.execution_target),
            dsl::library_ref.eq(&spec.library_ref),
            dsl::library_content_hash.eq(&spec.library_content_hash),
        );
        let insert = diesel::insert_into(dsl::schedule_runs).values(task);
        on!(&mut *conn, c => c.upload(bytes, |c| insert.execute(c)))?;
        self.record_hold(conn, &[&self.id])?;
        let after = match self.settings.reply_to() {
            Some(first) => {
                let mut after = conversations::join(conn, first, &self.id, after)?;
                if let Some((request, parent)) =
                    self.settings.options.repair.as_deref().cloned().zip(parent)
                {
                    merges::join_repair(conn, &self.id, parent.id, &request, &mut after)?;
                }
                &{ after }
            }
            None => after,
        };
        if let Some(request) = MergeRequest::of(&spec.action_kind, &spec.args) {
            merges::join_merge(conn, &self.id, &request, self.at)?;
        }
        if !self.has_settings() && after.is_empty() {
            return Ok(());
        }
        let variables = self.variables().map(JsonText);
        let more = (
            leasehold_tasks::task_id.eq(&self.id),
            leasehold_tasks::settings.eq(JsonText(self.stored_settings())),
            leasehold_tasks::variables.eq(variables),
            leasehold_tasks::stdin.eq(self.stdin.as_deref()),
            leasehold_tasks::lease_expiries.eq(0),
            leasehold_tasks::expires_at.eq(when.expires),
            leasehold_tasks::not_before.eq(self.start_time()),
            leasehold_tasks::not_after.eq(when.expires),
            leasehold_tasks::failures.eq(0),
            leasehold_tasks::name.eq(&self.settings.name),
            leasehold_tasks::named_at.eq(self.settings.name.as_ref().map(|_| self.at)),
            leasehold_tasks::submitter.eq(&self.settings.submitter),
        );
        let insert = diesel::insert_into(leasehold_tasks::table).values(more);
        on!(&mut *conn, c => c.upload(self.input_bytes(), |c| insert.execute(c)))?;
        hold_back(conn, &[self.held(after)], self.at)
    }

    pub(super) fn input_bytes(&self) -> usize {
        self.stdin.as_ref().map_or(0, Vec::len)
    }

    /// Whether it waits for its time or for other tasks.
    pub(crate) fn waits(&self) -> bool {
        !self.after.is_empty() || self.settings.reply_to().is_some() || self.start_time().is_some()
    }

    pub(crate) fn is_paused(&self) -> bool {
        self.spec.required_capabilities.iter().any(|token| token == PAUSED)
    }

    /// Whether it needs rows that [`insert_together`] does not write.
    fn is_stored_alone(&self) -> bool {
        self.waits() || self.is_paused()
    }

    /// Records a pause for these tasks or batches, if this task was submitted with `hold`.
    pub(super) fn record_hold(&self, conn: &mut AnyConn, ids: &[&str]) -> QueryResult<()> {
        if !self.is_paused() {
            return Ok(());
        }
        record_pauses(conn, ids, &Principal::operator(self.operator()), self.at, None)
    }

    fn operator(&self) -> &str {
        self.settings.submitter.as_deref().unwrap_or("submit")
    }

    /// The start time, if it is still ahead.
    pub(super) fn start_time(&self) -> Option<f64> {
        self.settings.when.not_before.filter(|start| *start > self.at)
    }

    /// Whether only its submitter needs a row in `leasehold_tasks`.
    pub(crate) fn is_bare(&self) -> bool {
        let submitter = self.settings.submitter.clone();
        self.stdin.is_none()
            && self.after.is_empty()
            && self.settings == TaskSettings { submitter, ..TaskSettings::default() }
    }

    /// Whether it has a row in `leasehold_tasks`.
    fn has_settings(&self) -> bool {
        !self.settings.is_empty() || self.stdin.is_some() || !self.after.is_empty()
    }

    /// The settings without the values of variables, which have their own column.
    fn stored_settings(&self) -> String {
        self.settings.sealed_text(&self.id)
    }

    pub(crate) fn variables(&self) -> Option<String> {
        let env = &self.settings.env;
        (!env.is_empty()).then(|| json::dumps(env))
    }

    pub(super) fn held<'a>(&'a self, after: &'a [After]) -> Held<'a> {
        Held {
            id: &self.id,
            transition_id: &self.transition_id,
            after,
            start: self.start_time(),
            by: self.operator(),
        }
    }

    /// Whether [`insert_retries`] can store it. The others have a key, an input, or rows in further tables.
    pub(super) fn is_ordinary(&self) -> bool {
        self.spec.idempotency_key.is_none()
            && self.stdin.is_none()
            && !self.is_paused()
            && self.settings.reply_to().is_none()
            && self.spec.action_kind != merge::KIND
    }

    /// Reserves the idempotency key for this task, or returns the task that has the key. Waits for any open
    /// transaction that reserves the same key.
    fn reserve_key(
        &self,
        conn: &mut AnyConn,
        parent: Option<Parent<'_>>,
    ) -> QueryResult<Submitted> {
        let Some(key) = &self.spec.idempotency_key else { return Ok(Submitted::New) };
        let hash = payload::hash(&self.spec, &self.settings, self.stdin.as_deref());
        let hash = parent.map_or(hash.clone(), |parent| payload::hash_of_retry(&hash, parent.id));
        let Some((stored, task_id)) = reserve(conn, key.as_str(), &hash, &self.id, self.at)? else {
            return Ok(Submitted::New);
        };
        let retry_of = parent.map(|parent| parent.id);
        let old_hash = || {
            payload::hash_of_format_1(&self.spec, &self.settings, self.stdin.as_deref(), retry_of)
        };
        Ok(match stored == hash || stored == old_hash() {
            true => Submitted::Again(task_id),
            false => Submitted::Taken(task_id),
        })
    }

    /// Frees the key, if this task reserved it.
    fn release_key(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_keys::dsl;
        let Some(key) = &self.spec.idempotency_key else { return Ok(()) };
        let own = dsl::leasehold_keys.find(key.as_str()).filter(dsl::task_id.eq(&self.id));
        diesel::delete(own).execute(conn).map(drop)
    }
}

/// Reserves an idempotency key for a task or a batch. If it is taken, returns the stored hash and id.
pub(super) fn reserve(
    conn: &mut AnyConn,
    key: &str,
    hash: &str,
    id: &str,
    at: f64,
) -> QueryResult<Option<(String, String)>> {
    use leasehold_keys::dsl;
    let row =
        (dsl::key.eq(key), dsl::payload_hash.eq(hash), dsl::task_id.eq(id), dsl::created_at.eq(at));
    let inserted = on!(&mut *conn, c => {
        diesel::insert_into(dsl::leasehold_keys).values(row).on_conflict_do_nothing().execute(c)
    })?;
    if inserted == 1 {
        return Ok(None);
    }
    dsl::leasehold_keys.find(key).select((dsl::payload_hash, dsl::task_id)).first(conn).map(Some)
}

impl SubmitTasks {
    fn is_refused(&self, output: &[Submitted]) -> bool {
        self.atomic && output.iter().any(|submitted| matches!(submitted, Submitted::Taken(_)))
    }
}

/// The ended task that a retry is made from.
#[derive(Debug, Clone, Copy)]
struct Parent<'a> {
    id: &'a str,
    /// The number of tasks before it in its chain.
    depth: i32,
}
