//! Conversations: a task of a coding agent and its replies, which share one session.
//!
//! A conversation has the id of its first task. A transaction locks that id before it changes the conversation.

use super::dependencies::After;
use crate::domain::capability::host_token;
use crate::domain::claim_plan::required_tokens;
use crate::domain::ending::Cost;
use crate::domain::json;
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, lock_keys, on, query};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_conversations, leasehold_replies, schedule_runs};

/// A conversation's session, its location, and the cost recorded so far.
#[derive(Debug, Clone, PartialEq, Queryable, Insertable, AsChangeset)]
#[diesel(table_name = leasehold_conversations)]
pub(crate) struct Conversation {
    pub id: String,
    pub session: String,
    /// The id of the host. Absent on SQLite, where all workers are on one.
    pub host: Option<String>,
    pub directory: String,
    pub input_tokens: i64,
    pub output_tokens: i64,
    pub cost_usd: f64,
}

impl Conversation {
    pub fn counted(&self) -> Cost {
        let Conversation { input_tokens, output_tokens, cost_usd, .. } = *self;
        Cost { input_tokens, output_tokens, usd: Some(cost_usd), is_of_session: true }
    }

    /// Stores it, and sends the replies that are already waiting to its host.
    pub(super) fn store(&self, conn: &mut AnyConn) -> QueryResult<()> {
        on!(&mut *conn, c => {
            let insert = diesel::insert_into(leasehold_conversations::table).values(self);
            insert.on_conflict(leasehold_conversations::id).do_update().set(self).execute(c)
        })?;
        let open = open_tasks(conn, &self.id)?;
        open.iter().filter(|id| **id != self.id).try_for_each(|id| self.pin(conn, id))
    }

    fn pin(&self, conn: &mut AnyConn, task_id: &str) -> QueryResult<()> {
        self.host.as_ref().map_or(Ok(()), |host| pin_to_host(conn, task_id, host))
    }
}

pub(super) fn pin_to_host(conn: &mut AnyConn, task_id: &str, host: &str) -> QueryResult<()> {
    let needs = schedule_runs::table.find(task_id).select(schedule_runs::required_capabilities);
    let needs: Option<JsonText> = needs.first(conn)?;
    let mut needs = required_tokens(needs.as_ref().map(|text| text.0.as_str())).unwrap_or_default();
    needs.retain(|token| !token.starts_with(&host_token("")));
    needs.push(host_token(host));
    let needs = schedule_runs::required_capabilities.eq(JsonText(json::dumps(&needs)));
    diesel::update(schedule_runs::table.find(task_id)).set(needs).execute(conn).map(drop)
}

/// Reads a conversation. It is stored when one of its attempts has ended with a session.
pub(crate) fn find_conversation(id: String) -> impl Query<Output = Option<Conversation>> {
    query("read a conversation", move |conn| {
        leasehold_conversations::table.find(&id).first(conn).optional()
    })
}

/// Lists the ids of the tasks that share a conversation with this one, including its own.
pub(crate) fn conversation_of(task_id: String) -> impl Query<Output = Vec<String>> {
    query("read the tasks of a conversation", move |conn| {
        let joined =
            leasehold_replies::table.find(&task_id).select(leasehold_replies::conversation);
        let id: Option<String> = joined.first(conn).optional()?;
        Ok(tasks(conn, id.as_ref().unwrap_or(&task_id))?.into_iter().map(|(id, _)| id).collect())
    })
}

/// Adds a new task to a conversation. Returns its dependencies: `after`, plus the conversation's unfinished tasks.
pub(super) fn join(
    conn: &mut AnyConn,
    id: &str,
    task_id: &str,
    after: &[After],
) -> QueryResult<Vec<After>> {
    lock_keys(conn, vec![id])?;
    let mut earlier = open_tasks(conn, id)?;
    earlier.retain(|earlier| after.iter().all(|after| after.task_id != *earlier));
    let row = (leasehold_replies::task_id.eq(task_id), leasehold_replies::conversation.eq(id));
    diesel::insert_into(leasehold_replies::table).values(row).execute(conn)?;
    pin(conn, id, task_id)?;
    let earlier = earlier.into_iter().map(|task_id| After { task_id, must_complete: false });
    Ok(earlier.chain(after.iter().cloned()).collect())
}

/// Lets only the host of a conversation claim this reply, if that host is known yet.
pub(super) fn pin(conn: &mut AnyConn, id: &str, task_id: &str) -> QueryResult<()> {
    find_conversation(id.to_owned()).run(conn)?.map_or(Ok(()), |found| found.pin(conn, task_id))
}

/// Removes the conversations that have no other tasks than these, which are about to be removed.
pub(super) fn forget(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<()> {
    let replies = leasehold_replies::table.filter(leasehold_replies::task_id.eq_any(task_ids));
    let mut ids: Vec<String> = replies.select(leasehold_replies::conversation).load(conn)?;
    let begun = leasehold_conversations::table.filter(leasehold_conversations::id.eq_any(task_ids));
    ids.extend(begun.select(leasehold_conversations::id).load::<String>(conn)?);
    for id in ids {
        if tasks(conn, &id)?.iter().all(|(task_id, _)| task_ids.contains(task_id)) {
            diesel::delete(leasehold_conversations::table.find(id)).execute(conn)?;
        }
    }
    Ok(())
}

fn open_tasks(conn: &mut AnyConn, id: &str) -> QueryResult<Vec<String>> {
    let is_open = |status: &str| !Status::parse(status).is_some_and(Status::is_terminal);
    Ok(tasks(conn, id)?
        .into_iter()
        .filter(|(_, status)| is_open(status))
        .map(|(id, _)| id)
        .collect())
}

/// The id and the status of each task.
fn tasks(conn: &mut AnyConn, id: &str) -> QueryResult<Vec<(String, String)>> {
    let replies = leasehold_replies::table.filter(leasehold_replies::conversation.eq(id));
    let mut ids: Vec<String> = replies.select(leasehold_replies::task_id).load(conn)?;
    ids.push(id.to_owned());
    let tasks = schedule_runs::table.filter(schedule_runs::id.eq_any(ids));
    tasks.select((schedule_runs::id, schedule_runs::status)).load(conn)
}
