//! The pause of a host's tasks from `todo`, after the sandbox of an agent has failed there.
//!
//! If a probe has seen the fault too, the row `sandbox:HOST` of `leasehold_meta` says how to repeat that probe.

use std::collections::HashSet;

use diesel::dsl::exists;
use serde::{Deserialize, Serialize};

use super::Operation;
use super::batches::members_among;
use super::pauses::{Paused, Resume, StorePause, list_pauses};
use super::task_pauses::wake_workers;
use super::tasks::settings_of;
use crate::domain::host_name::HostName;
use crate::domain::json;
use crate::domain::pause::{Pause, Scope};
use crate::domain::status::Status;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_batch_tasks as members, leasehold_meta as meta};

/// A probe that has failed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct FailedProbe {
    pub agent: String,
    /// The task whose `PATH` and settings it has used.
    pub task_id: String,
    /// When its pause began, in whole milliseconds. The row outlives a pause that the user lifts, and says nothing about the next.
    pub paused_at: i64,
}

impl FailedProbe {
    pub fn new(agent: &str, task_id: &str, pause: &Pause) -> FailedProbe {
        FailedProbe { agent: agent.into(), task_id: task_id.into(), paused_at: began(pause) }
    }
}

fn began(pause: &Pause) -> i64 {
    (pause.since * 1000.0) as i64
}

fn key(host: &str) -> String {
    format!("sandbox:{host}")
}

/// Stores the pause, unless the host has one already.
#[derive(Debug, Clone)]
pub(crate) struct PauseTodo {
    pub pause: Pause,
    pub probe: Option<FailedProbe>,
}

impl Operation for PauseTodo {
    const NAME: &'static str = "pause the tasks from todo";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        if StorePause(self.pause.clone()).run(conn)? != Paused::Now {
            return Ok(());
        }
        let key = key(self.pause.scope.value());
        diesel::delete(meta::table.find(&key)).execute(conn)?;
        if let Some(probe) = &self.probe {
            let row = (meta::key.eq(&key), meta::value.eq(json::dumps(probe)));
            diesel::insert_into(meta::table).values(row).execute(conn)?;
        }
        Ok(())
    }
}

/// Lifts the pause that a probe belongs to. Returns whether it was still in force.
#[derive(Debug, Clone)]
pub(crate) struct ResumeTodo {
    pub host: HostName,
    pub probe: FailedProbe,
}

impl Operation for ResumeTodo {
    const NAME: &'static str = "resume the tasks from todo";
    type Output = bool;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        if failed_probe(self.host.clone()).run(conn)?.as_ref() != Some(&self.probe) {
            return Ok(false);
        }
        Resume { scope: Scope::Todo(self.host.clone()) }.run(conn)?;
        diesel::delete(meta::table.find(key(self.host.as_str()))).execute(conn)?;
        wake_workers(conn)?;
        Ok(true)
    }
}

/// Reads the probe that may lift the current pause of a host, if there are both.
pub(crate) fn failed_probe(host: HostName) -> impl Query<Output = Option<FailedProbe>> {
    query("read the fault of a sandbox", move |conn| {
        let scope = Scope::Todo(host.clone());
        let Some(pause) = list_pauses().run(conn)?.into_iter().find(|it| it.scope == scope) else {
            return Ok(None);
        };
        let row = meta::table.find(key(host.as_str())).select(meta::value);
        let text: Option<String> = row.first(conn).optional()?;
        // A probe that a later release has written is left to that release, or to the user.
        let probe = text.and_then(|text| serde_json::from_str::<FailedProbe>(&text).ok());
        Ok(probe.filter(|probe| probe.paused_at == began(&pause)))
    })
}

/// Finds those of the tasks that such a pause applies to: the items of a list whose agent runs in its sandbox.
pub(crate) fn sandboxed_items(ids: Vec<String>) -> impl Query<Output = HashSet<String>> {
    query("find the tasks from todo", move |conn| {
        let (members, _) = members_among(ids.clone()).run(conn)?;
        let items = members.into_iter().filter(|member| member.source.is_some());
        let mut stored = settings_of(items.map(|member| member.task_id).collect()).run(conn)?;
        stored.retain(|_, stored| match &stored.settings {
            Ok(settings) => settings.uses_sandbox(),
            // Its launch reports that, and pays nothing.
            Err(_) => false,
        });
        Ok(stored.into_keys().collect())
    })
}

/// Whether any item of any list is waiting.
pub(crate) fn has_waiting_items() -> impl Query<Output = bool> {
    query("look for tasks from todo", move |conn| {
        let is_waiting = members::status.eq_any(Status::WAITING.map(Status::as_str));
        let items = members::table.filter(members::source.is_not_null().and(is_waiting));
        diesel::select(exists(items.select(members::number))).get_result(conn)
    })
}
