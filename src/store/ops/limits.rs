//! Limits: setting, closing and removing them, and counting who uses them.
//!
//! No counter is stored, so nothing can leak: the running tasks are counted. The transaction of a claim first locks the limits
//! of its task. So no two claims see the same free slot.

use std::collections::{HashMap, HashSet};

use diesel::dsl::sql;
use diesel::sql_types::{BigInt, Integer, Nullable, Text};

use super::accounts::{admit_probes, next_probes};
use super::batches::halted_limits;
use super::new_notification::forget_closing;
use super::{Operation, parked, quotas};
use crate::domain::batch::is_batch_limit;
use crate::domain::limit::{Limit, UNTIL_OPENED, used};
use crate::domain::standing::Standing;
use crate::store::columns::JsonText;
use crate::store::encoding::fit;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::Kept;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_limits, schedule_runs};

/// Each list length needs its own prepared statement, so the length is capped.
const NAMES_PER_STATEMENT: usize = 50;

/// Stores how many tasks may use a limit at once. A new limit is open.
#[derive(Debug, Clone)]
pub struct SetLimit {
    /// The name.
    pub name: String,
    /// The number. Absent means any.
    pub slots: Option<i32>,
    /// Whether an existing limit stays as it is.
    pub only_missing: bool,
}

impl Operation for SetLimit {
    const NAME: &'static str = "set a limit";
    type Output = ();

    fn subject(&self) -> Option<&str> {
        Some(&self.name)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_limits::dsl;
        let slots = dsl::slots.eq(self.slots);
        on!(conn, c => {
            let insert = diesel::insert_into(dsl::leasehold_limits).values((dsl::name.eq(&self.name), slots));
            match self.only_missing {
                true => insert.on_conflict_do_nothing().execute(c),
                false => insert.on_conflict(dsl::name).do_update().set(slots).execute(c),
            }
        })
        .map(drop)
    }
}

/// Closes a limit, or opens it.
#[derive(Debug, Clone)]
pub struct CloseLimit {
    /// The name.
    pub name: String,
    /// When it opens by itself, in Unix seconds. Nothing opens it now.
    pub until: Option<f64>,
    /// Why it is closed.
    pub reason: Option<String>,
}

impl Operation for CloseLimit {
    const NAME: &'static str = "close or open a limit";

    /// Whether there is such a limit.
    type Output = bool;

    fn subject(&self) -> Option<&str> {
        Some(&self.name)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        use leasehold_limits::dsl;
        let state = (
            dsl::closed_until.eq(self.until),
            dsl::reason.eq(&self.reason),
            dsl::probe_at.eq(None::<f64>),
            dsl::probe_id.eq(None::<String>),
        );
        if self.until.is_none() {
            let closed =
                dsl::leasehold_limits.find(&self.name).filter(dsl::closed_until.is_not_null());
            let count = dsl::openings.eq(sql::<Nullable<Integer>>("coalesce(openings, 0) + 1"));
            diesel::update(closed).set(count).execute(conn)?;
        }
        let changed =
            diesel::update(dsl::leasehold_limits.find(&self.name)).set(state).execute(conn)?;
        if self.until.is_none() {
            parked::wake_all(conn, &self.name)?;
            quotas::forget_bills(conn, &self.name)?;
            for name in quotas::models_of(conn, &self.name)? {
                CloseLimit { name, until: None, reason: None }.run(conn)?;
            }
        }
        if self.until.is_none_or(|until| until < UNTIL_OPENED) {
            forget_closing(conn, &self.name)?;
        }
        Ok(changed > 0)
    }
}

/// Removes a limit. Tasks that use it no longer wait for it.
#[derive(Debug, Clone)]
pub struct RemoveLimit {
    /// The name.
    pub name: String,
}

impl Operation for RemoveLimit {
    const NAME: &'static str = "remove a limit";

    /// Whether there was such a limit.
    type Output = bool;

    fn subject(&self) -> Option<&str> {
        Some(&self.name)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        let removed = diesel::delete(leasehold_limits::table.find(&self.name)).execute(conn)?;
        forget_closing(conn, &self.name)?;
        quotas::remove(conn, &self.name)?;
        for name in quotas::models_of(conn, &self.name)? {
            RemoveLimit { name }.run(conn)?;
        }
        Ok(removed > 0)
    }
}

/// Lists all limits by name, each with the number of running tasks that use it.
pub fn list_limits() -> impl Query<Output = Vec<(Limit, usize)>> {
    query("read the limits", move |conn| {
        let limits = all(conn)?;
        with_use(conn, limits)
    })
}

/// Returns the first of these names that no limit has.
pub(crate) fn missing_limit(names: Vec<String>) -> impl Query<Output = Option<String>> {
    query("look up limits", move |conn| {
        for name in &names {
            if named(conn, [name])?.is_empty() {
                return Ok(Some(name.clone()));
            }
        }
        Ok(None)
    })
}

/// Adds to each limit the number of running tasks that use it.
pub(super) fn with_use(conn: &mut AnyConn, limits: Vec<Limit>) -> QueryResult<Vec<(Limit, usize)>> {
    let running = if limits.is_empty() { HashMap::new() } else { running(conn)? };
    let with_use = |limit: Limit| {
        let used = running.get(&limit.name).copied().unwrap_or(0);
        (limit, used)
    };
    Ok(limits.into_iter().map(with_use).collect())
}

/// Whether a task with these limits may start, and if so which of them it probes. The caller must have locked the limits. A
/// limit that does not exist blocks no task.
pub(super) fn admit(
    conn: &mut AnyConn,
    task_id: &str,
    names: &[&str],
    now: f64,
) -> QueryResult<Option<Vec<String>>> {
    let (limits, _) = staggered(named_rows(conn, names)?, now);
    let mut limits = with_use(conn, limits)?;
    empty_halted(conn, limits.iter_mut().map(|(limit, _)| limit))?;
    let probed = admit_probes(conn, &mut limits, now)?;
    let Room { full, .. } = Room::of(conn, &limits, now)?;
    if full.is_empty() {
        return Ok(Some(probed));
    }
    let standing = Standing::of(&needs_of(conn, task_id)?);
    let is_full = |name: &&str| full.contains(*name) || full.contains(&standing.key(name));
    Ok((!names.iter().any(is_full)).then_some(probed))
}

/// The stored capabilities of a task.
pub(super) fn needs_of(conn: &mut AnyConn, task_id: &str) -> QueryResult<String> {
    let needs = schedule_runs::table.find(task_id).select(schedule_runs::required_capabilities);
    let needs: Option<Option<JsonText>> = needs.first(conn).optional()?;
    Ok(needs.flatten().map(|needs| needs.0).unwrap_or_default())
}

/// The free slots of limits, after applying their quotas.
#[derive(Debug, Default)]
pub(crate) struct Room {
    /// How many more tasks may use each limit.
    pub free: HashMap<String, usize>,
    /// The limits that admit no task, and the [keys](Standing::key) of those that hold only some.
    pub full: HashSet<String>,
    /// The limits whose next task probes their account.
    pub probed: Vec<String>,
    /// When the next task of a staggered batch may start, in Unix seconds.
    pub next_start: Option<f64>,
}

impl Room {
    /// Count the running tasks first. An attempt that ends in between then counts twice, and not never.
    pub(super) fn of(conn: &mut AnyConn, limits: &[(Limit, usize)], now: f64) -> QueryResult<Room> {
        let mut room = Room::default();
        if limits.is_empty() {
            return Ok(room);
        }
        let is_wanted = |name: &str| limits.iter().any(|(limit, _)| limit.name == name);
        let quotas = quotas::bounded(conn, now, is_wanted)?;
        for (limit, used) in limits {
            let mut free = limit.room(*used, now);
            room.full.extend((free == 0).then(|| limit.name.clone()));
            if let Some(quota) = quotas.iter().find(|quota| quota.name == limit.name) {
                let rooms = Standing::all().map(|it| (it, quota.room(it, *used, now)));
                let (held, open): (Vec<_>, Vec<_>) = rooms.partition(|(_, room)| *room == 0);
                room.full.extend(held.into_iter().map(|(standing, _)| standing.key(&limit.name)));
                free = free.min(open.first().map_or(0, |(_, room)| *room));
            }
            room.free.insert(limit.name.clone(), free);
        }
        Ok(room)
    }
}

/// Takes the slots from the limits of halted batches.
pub(super) fn empty_halted<'a>(
    conn: &mut AnyConn,
    limits: impl Iterator<Item = &'a mut Limit>,
) -> QueryResult<()> {
    let of_batches: Vec<_> = limits.filter(|limit| is_batch_limit(&limit.name)).collect();
    if !of_batches.is_empty() {
        let halted = halted_limits(conn)?;
        for limit in of_batches.into_iter().filter(|limit| halted.contains(&limit.name)) {
            limit.slots = Some(0);
        }
    }
    Ok(())
}

/// Closes limits until a time, unless they are closed for longer. A missing one is made.
pub(super) fn close(
    conn: &mut AnyConn,
    names: &[String],
    until: f64,
    reason: &str,
) -> QueryResult<()> {
    use leasehold_limits::dsl;
    let reason = &*fit(conn, reason)?;
    let mut names = names.to_vec();
    // Every transaction locks the limits in the same order, which prevents deadlocks.
    names.sort_unstable();
    for name in names {
        SetLimit { name: name.clone(), slots: None, only_missing: true }.run(conn)?;
        let is_open = dsl::closed_until.is_null().or(dsl::closed_until.lt(until));
        diesel::update(dsl::leasehold_limits.find(&name))
            .filter(is_open)
            .set((
                dsl::closed_until.eq(until),
                dsl::reason.eq(reason),
                dsl::probe_at.eq(None::<f64>),
                dsl::probe_id.eq(None::<String>),
            ))
            .execute(conn)?;
    }
    Ok(())
}

/// Reads the running tasks that use limits, each with its capabilities.
pub(super) fn users_of_limits(conn: &mut AnyConn) -> QueryResult<Vec<(String, String)>> {
    let using = sql::<(Text, Text)>(match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => {
            r#"SELECT id, required_capabilities::text FROM schedule_runs
               WHERE status = 'running' AND strpos(required_capabilities::text, '"limit:') > 0 ORDER BY updated_at"#
        }
        AnyConn::Sqlite(_) => {
            r#"SELECT id, required_capabilities FROM schedule_runs INDEXED BY leasehold_limits_in_use
               WHERE status = 'running' AND instr(required_capabilities, '"limit:') > 0 ORDER BY updated_at"#
        }
    });
    using.load(conn)
}

/// Returns when a limit may let more tasks start, although no task has ended.
pub fn next_opening(now: f64) -> impl Query<Output = Option<f64>> {
    query("read when the next limit opens", move |conn| {
        let openings =
            closed_after(conn, 0.0)?.into_iter().filter_map(|limit| limit.next_change(now));
        let probes = next_probes(now).run(conn)?.into_values().filter(|at| *at > now);
        Ok(openings.chain(probes).chain(quotas::openings(conn, now)?).min_by(f64::total_cmp))
    })
}

/// A [`Limit`] lacks the last three columns.
pub(super) type Row =
    (String, Option<i32>, Option<f64>, Option<String>, Option<f64>, Option<String>, Option<i32>);

fn limit_of((name, slots, closed_until, reason, ..): Row) -> Limit {
    Limit { name, slots, closed_until, reason }
}

pub(super) fn all(conn: &mut AnyConn) -> QueryResult<Vec<Limit>> {
    Ok(all_rows(conn)?.into_iter().map(limit_of).collect())
}

pub(super) fn all_rows(conn: &mut AnyConn) -> QueryResult<Vec<Row>> {
    leasehold_limits::table.order(leasehold_limits::name.asc()).load(conn)
}

/// Keeps further tasks of a batch from starting before this Unix time.
///
/// The column `probe_at` holds it. Accounts and models use that column too, but only while their limit is closed.
pub(super) fn stagger(conn: &mut AnyConn, names: &[&str], until: f64) -> QueryResult<()> {
    for name in names.iter().filter(|name| is_batch_limit(name)) {
        let limit = leasehold_limits::table.find(name);
        diesel::update(limit).set(leasehold_limits::probe_at.eq(until)).execute(conn)?;
    }
    Ok(())
}

/// Takes the slots from the batches whose last start is too recent. Also returns when the first of them may start a task.
pub(super) fn staggered(rows: Vec<Row>, now: f64) -> (Vec<Limit>, Option<f64>) {
    let mut starts = Vec::new();
    let limit = |mut row: Row| {
        let (name, slots, _, _, next_start, ..) = &mut row;
        if let Some(at) = next_start.filter(|at| *at > now && is_batch_limit(name)) {
            *slots = Some(0);
            starts.push(at);
        }
        limit_of(row)
    };
    let limits = rows.into_iter().map(limit).collect();
    (limits, starts.into_iter().min_by(f64::total_cmp))
}

/// Reads the limits with these names. Unknown names are skipped.
pub(super) fn named(
    conn: &mut AnyConn,
    names: impl IntoIterator<Item = impl AsRef<str>>,
) -> QueryResult<Vec<Limit>> {
    Ok(named_rows(conn, names)?.into_iter().map(limit_of).collect())
}

pub(super) fn named_rows(
    conn: &mut AnyConn,
    names: impl IntoIterator<Item = impl AsRef<str>>,
) -> QueryResult<Vec<Row>> {
    let mut names: Vec<String> = names.into_iter().map(|name| name.as_ref().to_owned()).collect();
    // No limit has such a name, and PostgreSQL would refuse the statement.
    names.retain(|name| !name.contains('\0'));
    let mut rows: Vec<Row> = Vec::new();
    for names in names.chunks(NAMES_PER_STATEMENT) {
        let limits = leasehold_limits::table.filter(leasehold_limits::name.eq_any(names));
        rows.extend(Kept(limits).load::<Row>(conn)?);
    }
    Ok(rows)
}

/// Reads the limits whose `closed_until` is at or after `time`.
fn closed_after(conn: &mut AnyConn, time: f64) -> QueryResult<Vec<Limit>> {
    let closed = leasehold_limits::table.filter(leasehold_limits::closed_until.ge(time));
    Ok(closed.load::<Row>(conn)?.into_iter().map(limit_of).collect())
}

/// Reads the names of the limits that stay closed until they are opened.
pub(super) fn closed_for_good(conn: &mut AnyConn) -> QueryResult<HashSet<String>> {
    Ok(closed_after(conn, UNTIL_OPENED)?.into_iter().map(|limit| limit.name).collect())
}

#[derive(QueryableByName)]
struct InUse {
    #[diesel(sql_type = Text)]
    needs: String,
    #[diesel(sql_type = BigInt)]
    count: i64,
}

/// Counts the running tasks of each limit. The query reads only an index, which contains just the running tasks with limits.
fn running(conn: &mut AnyConn) -> QueryResult<HashMap<String, usize>> {
    let rows: Vec<InUse> = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => Kept(diesel::sql_query(
            r#"SELECT substr(required_capabilities::text, 1, 600) AS needs, count(*) AS count FROM schedule_runs
               WHERE status = 'running' AND strpos(required_capabilities::text, '"limit:') > 0 GROUP BY 1"#,
        ))
        .load(c),
        AnyConn::Sqlite(c) => Kept(diesel::sql_query(
            r#"SELECT substr(required_capabilities, 1, 600) AS needs, count(*) AS count
               FROM schedule_runs INDEXED BY leasehold_limits_in_use
               WHERE status = 'running' AND instr(required_capabilities, '"limit:') > 0 GROUP BY 1"#,
        ))
        .load(c),
    }?;
    let mut running = HashMap::new();
    for InUse { needs, count } in rows {
        for name in used(&needs) {
            *running.entry(name.to_owned()).or_default() += usize::try_from(count).unwrap_or(0);
        }
    }
    Ok(running)
}
