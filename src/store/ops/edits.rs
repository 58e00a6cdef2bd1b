//! Changing a task that has not started.

use super::tasks::locked_status;
use super::{Operation, conversations};
use crate::domain::QueueTime;
use crate::domain::json::{self, Map};
use crate::domain::merge::MergeRequest;
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Upload, on};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_tasks, schedule_runs};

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

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Edited> {
        use schedule_runs::dsl;
        // This locks the row, so that no worker claims the task meanwhile.
        let Some(status) = locked_status(conn, &self.task_id)? else { return Ok(Edited::NotFound) };
        if status == Status::Running || status.is_terminal() {
            return Ok(Edited::TooLate(status));
        }
        if let Some(start) = self.settings.when.not_before {
            use leasehold_tasks::dsl;
            let waiting =
                dsl::leasehold_tasks.find(&self.task_id).filter(dsl::wake_at.is_not_null());
            let times = (dsl::wake_at.eq(start), dsl::not_before.eq(start));
            if diesel::update(waiting).set(times).execute(conn)? == 0 {
                return Ok(Edited::WaitsForNoTime);
            }
        }
        let task = dsl::schedule_runs.find(&self.task_id);
        let (created_at, queued_at): (f64, Option<f64>) =
            task.select((dsl::created_at, dsl::queued_at)).first(conn)?;
        let place = match self.priority {
            Some(priority) => Some(QueueTime::place_of(created_at, priority)),
            None => queued_at.map(|at| QueueTime(at).place()),
        };
        let args = json::dumps(&self.args);
        let bytes = args.len();
        let new = (
            dsl::action_args.eq(JsonText(args)),
            dsl::required_capabilities.eq(JsonText(json::dumps(&self.needs))),
            dsl::queued_at.eq(place.map(|place| QueueTime::new(place, &self.needs).0)),
        );
        on!(&mut *conn, c => c.upload(bytes, |c| diesel::update(task).set(new).execute(c)))?;
        if let Some(first) = self.settings.reply_to() {
            conversations::pin(conn, first, &self.task_id)?;
        }
        if self.settings.options().merge
            && let Some(request) =
                MergeRequest::of(&task.select(dsl::action_kind).first::<String>(conn)?, &self.args)
        {
            super::merges::pin(conn, &self.task_id, &request)?;
        }
        let env = &self.settings.env;
        let more = (
            leasehold_tasks::settings.eq(JsonText(self.settings.sealed_text(&self.task_id))),
            leasehold_tasks::variables.eq((!env.is_empty()).then(|| JsonText(json::dumps(env)))),
            leasehold_tasks::stdin.eq(self.stdin.as_deref()),
            leasehold_tasks::name.eq(&self.settings.name),
            leasehold_tasks::named_at.eq(self.settings.name.as_ref().map(|_| created_at)),
        );
        // The upsert sends stdin twice.
        let bytes = 2 * self.stdin.as_ref().map_or(0, Vec::len);
        on!(conn, c => c.upload(bytes, |c| {
            diesel::insert_into(leasehold_tasks::table)
                .values((leasehold_tasks::task_id.eq(&self.task_id), more.clone()))
                .on_conflict(leasehold_tasks::task_id)
                .do_update()
                .set(more)
                .execute(c)
                .map(|_| Edited::Yes)
        }))
    }
}
