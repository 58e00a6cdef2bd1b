//! Reads the queue and claims tasks.

use std::collections::{BTreeSet, HashMap, HashSet};

use diesel::connection::DefaultLoadingMode;
use diesel::dsl::{exists, sql};
use diesel::sql_types::{Bool, Double, Nullable, Text};

use super::accounts::{admit_probes, begin_probe, next_probes};
use super::batches::due_batches;
use super::change::{AttemptNumber, Change, Made, PlainChange, PlainKind, swap};
use super::limits::{self, Room, empty_halted};
use super::pauses::{is_paused, paused_scopes};
use super::sandboxes::sandboxed_items;
use super::tasks::{StoredTask, find_settings, is_stored};
use super::waking::{has_expired, skip};
use super::{Operation, Page, Position, quotas};
use crate::domain::QueueTime;
use crate::domain::capability::is_elsewhere;
use crate::domain::claim_plan::{Offer, PAGE_ROWS};
use crate::domain::erased::Sort;
use crate::domain::json::Map;
use crate::domain::lease::DEFAULT_HEARTBEAT_TTL;
use crate::domain::limit::{Limit, UNTIL_OPENED, of_token, token};
use crate::domain::pause::Pauses;
use crate::domain::ready::{ReadyClass, may_claim};
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::QueuedTask;
use crate::domain::stagger;
use crate::domain::status::Status;
use crate::domain::task::WORKFLOW;
use crate::domain::transition::{Patch, Precondition, Principal};
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Evidence, Query, at_one_moment, on, query};
use crate::store::erased::is_bare;
use crate::store::fragments::{
    After, Class, Condition, Kept, NotPaused, QUEUED, SQLITE_CLASS, SQLITE_COMMAND,
};
#[cfg(feature = "postgres")]
use crate::store::fragments::{POSTGRES_CLASS, POSTGRES_COMMAND};
use crate::store::moment::Moment;
use crate::store::prelude::*;
use crate::store::schema::{
    leasehold_limits, leasehold_pauses, leasehold_tasks, leasehold_workers, schedule_runs, workers,
};

pub(super) const RUNNING_WITH_KEY: Condition =
    Condition("status = 'running' AND concurrency_key IS NOT NULL");
const RUNNING: &str = "status = 'running' AND schedule_id IS NULL";
pub(super) const WAITING: &str =
    "status IN ('waiting_dependency', 'retry_wait') AND schedule_id IS NULL";
/// Claimable tasks. Workflows are left out here, so that they do not count as scanned (ADR-0071 D4).
const TIMED: &str = "status = 'queued' AND schedule_id IS NULL AND action_kind <> 'workflow' AND queued_at IS NOT NULL";
/// Claimable tasks that another program queued without a time.
const UNTIMED: &str =
    "status = 'queued' AND schedule_id IS NULL AND action_kind <> 'workflow' AND queued_at IS NULL";

/// Classes in one page.
const PAGE_CLASSES: i64 = 1000;
/// The columns that order the queue.
const QUEUE_ORDER: &str = "(queued_at, id)";

/// Claims one task for one worker.
#[derive(Debug, Clone)]
pub struct Claim {
    /// The task.
    pub task_id: String,
    /// The task's concurrency key, which never changes while the task is queued.
    pub concurrency_key: Option<String>,
    /// The task's limits, such as `limit:claude`. A batch's stagger counts as one.
    pub limits: Vec<String>,
    /// The new owner.
    pub worker_id: String,
    /// The machine on which the key must be free, as the worker reports it. Without a machine the key must be free
    /// everywhere.
    pub machine: Option<String>,
    /// When the lease expires. Must be finite.
    pub lease_expires_at: Moment,
    /// The time of the claim, in Unix seconds.
    pub at: f64,
    /// The id of the transition.
    pub transition_id: String,
}

/// The result of a claim.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClaimOutcome {
    /// The worker has the task.
    Won {
        /// How often the task has been claimed, including this claim.
        attempt: i32,
    },
    /// The task is no longer queued.
    Lost,
    /// Another running task has the same key, and may be on the same machine.
    Busy,
    /// The task is paused.
    Paused,
    /// A limit that the task uses is full or closed.
    Limited,
    /// The task is reserved for another machine, which has its session.
    AtHomeElsewhere,
    /// The task had expired, so it was skipped.
    Expired,
}

impl Operation for Claim {
    const NAME: &'static str = "claim a task";
    type Output = ClaimOutcome;

    fn subject(&self) -> Option<&str> {
        Some(&self.task_id)
    }

    fn exclusive_keys(&self) -> Vec<&str> {
        self.concurrency_key.iter().chain(&self.limits).map(String::as_str).collect()
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        let wrote = matches!(output, ClaimOutcome::Won { .. } | ClaimOutcome::Expired);
        wrote.then_some(Evidence::HistoryEntry(&self.transition_id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<ClaimOutcome> {
        self.run_with(conn, Vec::new())
    }
}

impl Claim {
    /// The claim of a queued task, whose key must be free on every machine.
    pub(crate) fn of(
        task: &QueuedTask,
        worker_id: &str,
        lease_expires_at: Moment,
        at: f64,
        transition_id: String,
    ) -> Claim {
        Claim {
            task_id: task.id.clone(),
            concurrency_key: task.concurrency_key.clone(),
            limits: task.limits().map(token).chain(task.stagger().map(stagger::token)).collect(),
            worker_id: worker_id.to_owned(),
            machine: None,
            lease_expires_at,
            at,
            transition_id,
        }
    }

    fn run_with(&self, conn: &mut AnyConn, evidence_refs: Vec<Map>) -> QueryResult<ClaimOutcome> {
        if let Some(key) = &self.concurrency_key
            && self.is_busy(conn, key)?
        {
            return Ok(ClaimOutcome::Busy);
        }
        let limits: Vec<_> = self.limits.iter().filter_map(|token| of_token(token)).collect();
        let Some(probed) = limits::admit(conn, &self.task_id, &limits, self.at)? else {
            return Ok(ClaimOutcome::Limited);
        };
        let summary = format!("claimed by host worker {}", self.worker_id);
        let change = Change {
            id: &self.task_id,
            from: Status::Queued,
            to: Status::Running,
            reason: &Reason { evidence_refs, ..Reason::new(ReasonCode::STARTED, summary) },
            principal: &Principal::system(self.worker_id.as_str()),
            precondition: &Precondition::default(),
            patch: &Patch { leased_by: Some(Some(self.worker_id.clone())), ..Patch::default() },
            attempt: AttemptNumber::Next(self.lease_expires_at),
            exit_code: None,
            error_detail: None,
            at: self.at,
            ended_at: None,
            transition_id: &self.transition_id,
            machine: self.machine.as_deref().unwrap_or_default(),
        };
        let mut attempt = swap(conn, &change)?;
        if attempt.is_none() {
            match self.is_kept_elsewhere(conn)? {
                Some(true) => return Ok(ClaimOutcome::AtHomeElsewhere),
                Some(false) => attempt = swap(conn, &change)?,
                None => {}
            }
        }
        if attempt.is_some() {
            begin_probe(conn, &probed, &self.task_id, self.at)?;
            if let Some(seconds) = self.limits.iter().find_map(|token| stagger::of_token(token)) {
                limits::stagger(conn, &limits, self.at + seconds)?;
            }
        }
        Ok(match attempt {
            Some(attempt) => ClaimOutcome::Won { attempt },
            None if is_paused(conn, &self.task_id)? => ClaimOutcome::Paused,
            None if self.skip_expired(conn)? => ClaimOutcome::Expired,
            None => match self.won_before(conn)? {
                Some(attempt) => ClaimOutcome::Won { attempt },
                None => ClaimOutcome::Lost,
            },
        })
    }

    fn is_busy(&self, conn: &mut AnyConn, key: &str) -> QueryResult<bool> {
        use schedule_runs::dsl;
        let running: Vec<KeyHolder> = dsl::schedule_runs
            .select((dsl::concurrency_key, dsl::leased_by))
            .filter(RUNNING_WITH_KEY)
            .filter(dsl::concurrency_key.eq(key))
            .load(conn)?;
        Ok(!holders_on(conn, running, self.machine.as_deref())?.is_empty())
    }

    /// The attempt, if this claim was committed before and its answer was lost.
    fn won_before(&self, conn: &mut AnyConn) -> QueryResult<Option<i32>> {
        use schedule_runs::dsl;
        let own = dsl::schedule_runs
            .find(&self.task_id)
            .filter(dsl::status.eq(Status::Running.as_str()))
            .filter(dsl::leased_by.eq(&self.worker_id))
            .select(dsl::lease_attempts);
        let attempt: Option<i32> = own.first(conn).optional()?;
        let claim = is_stored(Evidence::HistoryEntry(&self.transition_id));
        Ok(if attempt.is_some() && claim.run(conn)? { attempt } else { None })
    }

    /// Whether the task is reserved for another machine that has a live worker. Returns `None` if the task is not reserved for
    /// another machine. Without a live worker there, the reservation is removed.
    fn is_kept_elsewhere(&self, conn: &mut AnyConn) -> QueryResult<Option<bool>> {
        use leasehold_tasks::dsl;
        let task = dsl::leasehold_tasks.find(&self.task_id).filter(dsl::home_until.gt(self.at));
        let home: Option<Option<String>> = task.select(dsl::home).first(conn).optional()?;
        let Some(home) = home.flatten().filter(|home| Some(home) != self.machine.as_ref()) else {
            return Ok(None);
        };
        let worker: Option<String> = workers::table
            .inner_join(
                leasehold_workers::table.on(leasehold_workers::worker_id.eq(workers::worker_id)),
            )
            .filter(leasehold_workers::machine.eq(home))
            .filter(leasehold_workers::left_at.is_null())
            .filter(workers::last_heartbeat_at.gt(self.at - DEFAULT_HEARTBEAT_TTL))
            .select(workers::worker_id)
            .first(conn)
            .optional()?;
        if worker.is_none() {
            diesel::update(dsl::leasehold_tasks.find(&self.task_id))
                .set(dsl::home_until.eq(None::<f64>))
                .execute(conn)?;
        }
        Ok(Some(worker.is_some()))
    }

    /// The reaper skips expired tasks too, but a claim may come before it.
    fn skip_expired(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        Ok(has_expired(conn, &self.task_id, self.at)?
            && skip(conn, &self.task_id, self.at, &self.transition_id)?.is_some())
    }
}

/// Claims a task, and reads what its executor needs.
#[derive(Debug, Clone)]
pub struct StartTask<C = Claim>(pub C);

/// A claim, and the evidence for its transition: the slot of a kept lease, and the task's GPUs.
trait WithEvidence {
    /// Whether a large task comes without its arguments and settings. The actors read those while they renew its lease.
    const LEAVES_LARGE_TASKS: bool = false;

    fn claim(&self) -> &Claim;
    fn references(&self) -> &[Map] {
        &[]
    }
}

impl WithEvidence for Claim {
    fn claim(&self) -> &Claim {
        self
    }
}

impl WithEvidence for (Claim, Vec<Map>) {
    const LEAVES_LARGE_TASKS: bool = true;

    fn claim(&self) -> &Claim {
        &self.0
    }

    fn references(&self) -> &[Map] {
        &self.1
    }
}

impl<C: WithEvidence> Operation for StartTask<C> {
    const NAME: &'static str = Claim::NAME;

    /// The result of the claim. The task comes with it if the claim was won.
    type Output = (ClaimOutcome, StoredTask);

    fn subject(&self) -> Option<&str> {
        self.0.claim().subject()
    }

    fn exclusive_keys(&self) -> Vec<&str> {
        self.0.claim().exclusive_keys()
    }

    fn evidence(&self, (outcome, _): &Self::Output) -> Option<Evidence<'_>> {
        self.0.claim().evidence(outcome)
    }

    fn plain_change(&self) -> Option<PlainChange<'_>> {
        let claim = self.0.claim();
        let Moment::FromNow(lease) = claim.lease_expires_at else { return None };
        let machine = claim.machine.as_deref().unwrap_or_default();
        (claim.exclusive_keys().is_empty() && self.0.references().is_empty()).then_some(
            PlainChange {
                task_id: &claim.task_id,
                owner: &claim.worker_id,
                at: claim.at,
                transition_id: &claim.transition_id,
                kind: PlainKind::Claim { machine, lease },
                provenance: None,
            },
        )
    }

    fn after_plain_change(&self, made: Made) -> Option<Self::Output> {
        Some((ClaimOutcome::Won { attempt: made.attempt }, made.task))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        let outcome = self.0.claim().run_with(conn, self.0.references().to_vec())?;
        let ClaimOutcome::Won { .. } = outcome else { return Ok((outcome, StoredTask::default())) };
        let id = &self.0.claim().task_id;
        if C::LEAVES_LARGE_TASKS && is_large(conn, id)? {
            return Ok((outcome, StoredTask::default()));
        }
        Ok((outcome, stored_task(id.clone()).run(conn)?))
    }
}

/// Reads what the executor of a task needs.
pub(crate) fn stored_task(task_id: String) -> impl Query<Output = StoredTask> + Clone {
    query("read a claimed task", move |conn| {
        let args = find_args(task_id.clone()).run(conn)?;
        Ok(StoredTask { args, settings: find_settings(task_id.clone()).run(conn)? })
    })
}

/// Whether a task may take long to download.
fn is_large(conn: &mut AnyConn, task_id: &str) -> QueryResult<bool> {
    let task = schedule_runs::table.find(task_id);
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            Kept(task.select(sql::<Bool>(&super::change::is_large()))).get_result(c)
        }
        AnyConn::Sqlite(_) => {
            let _ = task;
            Ok(false)
        }
    }
}

/// Reads [`busy_keys`] and [`list_limits`](super::list_limits) at once.
pub fn busy(
    machine: Option<String>,
) -> impl Query<Output = (HashSet<String>, Vec<(Limit, usize)>)> {
    let keys = busy_keys(machine);
    query("read what is busy", move |conn| {
        let limits = limits::all(conn)?;
        Ok((keys.run(conn)?, limits_in_use(conn, limits)?))
    })
}

/// Reads [`busy_keys`] and the free slots of the limits. With `names`, only those limits are read.
pub(crate) fn busy_among(
    machine: Option<String>,
    names: Option<BTreeSet<String>>,
    now: f64,
) -> impl Query<Output = (HashSet<String>, Room)> {
    let keys = busy_keys(machine);
    query("read what is busy", move |conn| {
        let rows = match &names {
            Some(names) => limits::named_rows(conn, names)?,
            None => limits::all_rows(conn)?,
        };
        let (limits, next_start) = limits::staggered(rows, now);
        let mut limits = limits_in_use(conn, limits)?;
        let probed = admit_probes(conn, &mut limits, now)?;
        let room = Room { probed, next_start, ..Room::of(conn, &limits, now)? };
        Ok((keys.run(conn)?, room))
    })
}

fn limits_in_use(conn: &mut AnyConn, limits: Vec<Limit>) -> QueryResult<Vec<(Limit, usize)>> {
    let mut limits = limits::with_use(conn, limits)?;
    empty_halted(conn, limits.iter_mut().map(|(limit, _)| limit))?;
    Ok(limits)
}

/// Reads the concurrency keys that are busy on a machine. Scheduled tasks and tasks with an expired lease also hold their
/// keys. Without a machine, returns the keys of all machines.
pub fn busy_keys(machine: Option<String>) -> impl Query<Output = HashSet<String>> {
    query("read the busy concurrency keys", move |conn| {
        use schedule_runs::dsl;
        let running: Vec<KeyHolder> = dsl::schedule_runs
            .select((dsl::concurrency_key, dsl::leased_by))
            .filter(RUNNING_WITH_KEY)
            .load(conn)?;
        let here = holders_on(conn, running, machine.as_deref())?;
        Ok(here.into_iter().filter_map(|(key, _)| key).collect())
    })
}

/// What decides whether a worker may claim anything, and what else it must read before.
#[derive(Debug, Clone, PartialEq, Queryable)]
pub struct Conditions {
    /// The time of its last heartbeat, if there was one.
    pub last_heartbeat: Option<f64>,
    /// The clock of the store, in Unix seconds.
    pub clock: f64,
    /// Whether something is paused.
    pub has_pauses: bool,
    /// Whether there are limits.
    pub has_limits: bool,
    /// Whether running tasks have concurrency keys.
    pub has_busy_keys: bool,
}

/// Reads the [`Conditions`] of a worker.
pub fn conditions(worker_id: String) -> impl Query<Output = Conditions> {
    query("see whether to claim tasks", move |conn| {
        let heartbeat = workers::table.find(&worker_id).select(workers::last_heartbeat_at);
        let conditions = diesel::select((
            heartbeat.single_value(),
            Moment::FromNow(0.0).on(conn).assume_not_null(),
            exists(leasehold_pauses::table.select(leasehold_pauses::scope)),
            exists(leasehold_limits::table.select(leasehold_limits::name)),
            exists(schedule_runs::table.filter(RUNNING_WITH_KEY)),
        ));
        Kept(conditions).get_result(conn)
    })
}

/// Where a page begins. Tasks without a queue time come first on both engines, although PostgreSQL would sort them last.
#[derive(Debug, Clone, PartialEq)]
pub enum PageStart {
    /// Among the tasks without a time, after this id.
    Untimed(String),
    /// At the first task with a time.
    Timed,
    /// After this position.
    After(Position),
}

impl PageStart {
    /// Returns the head of the queue.
    pub fn head() -> PageStart {
        PageStart::Untimed(String::new())
    }
}

/// Reads one page of the claimable tasks that are not paused. Scheduled tasks are left out, because they belong to their
/// scheduler.
pub fn claimable_tasks(
    start: PageStart,
    pauses: Pauses,
) -> impl Query<Output = Page<QueuedTask, PageStart>> {
    query("read a page of the queue", move |conn| {
        use schedule_runs::dsl;
        let page = dsl::schedule_runs
            .select(Row::as_select())
            .order((dsl::queued_at.asc(), dsl::id.asc()))
            .limit(PAGE_ROWS as i64);
        let timed = NotPaused(TIMED, &pauses);
        let rows: Vec<Row> = match &start {
            PageStart::Untimed(id) => {
                page.filter(NotPaused(UNTIMED, &pauses)).filter(dsl::id.gt(id)).load(conn)
            }
            PageStart::Timed => page.filter(timed).load(conn),
            PageStart::After(position) => {
                page.filter(timed).filter(After(QUEUE_ORDER, position.clone())).load(conn)
            }
        }?;
        let tasks: Vec<QueuedTask> = rows.into_iter().map(QueuedTask::from).collect();
        let mut page = Page::new(tasks, PAGE_ROWS as i64, |last| {
            Some(match last.queued_at {
                Some(at) => PageStart::After((at, last.id.clone())),
                None => PageStart::Untimed(last.id.clone()),
            })
        });
        if page.next.is_none() && matches!(start, PageStart::Untimed(_)) {
            page.next = Some(PageStart::Timed);
        }
        Ok(page)
    })
}

/// Reads the arguments of a task, as stored JSON text. Returns `None` if the task does not exist.
pub fn find_args(task_id: String) -> impl Query<Output = Option<String>> + Clone {
    query("read the arguments of a task", move |conn| {
        let args = schedule_runs::table.find(&task_id).select(schedule_runs::action_args);
        Ok(on!(conn, c => args.get_result::<JsonText>(c).optional())?.map(|text| text.0))
    })
}

/// Reads one page of the classes that have queued tasks, ordered by name. `after` is the last name of the page before, or
/// empty.
pub fn ready_classes(after: String) -> impl Query<Output = Page<ReadyClass, String>> {
    query("read the classes of queued tasks", move |conn| {
        let rows: Vec<ClassName> = match conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(c) => {
                let sql = classes_sql(POSTGRES_CLASS, "", r#"$1::text COLLATE "C""#);
                Kept(diesel::sql_query(sql).bind::<Text, _>(&after)).load(c)
            }
            AnyConn::Sqlite(c) => {
                // Otherwise SQLite chooses another index and reads the whole queue.
                let sql = classes_sql(SQLITE_CLASS, "INDEXED BY leasehold_ready", "?");
                Kept(diesel::sql_query(sql).bind::<Text, _>(&after)).load(c)
            }
        }?;
        let class = |row: ClassName| {
            let class = ReadyClass::new(row.name);
            match row.id {
                Some(id) => class.beginning_with(id, row.queued_at),
                None => class,
            }
        };
        let classes: Vec<ReadyClass> = rows.into_iter().map(class).collect();
        Ok(Page::new(classes, PAGE_CLASSES, |last| Some(last.name().to_owned())))
    })
}

/// Reads the first page of the whole queue, in its order. Each task comes as its class, with the task as the head. Returns
/// nothing if a task has no queue time.
pub(crate) fn queue_head() -> impl Query<Output = Vec<ReadyClass>> {
    query("read the head of the queue", move |conn| {
        let (class, hint) = match conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(_) => (POSTGRES_CLASS, ""),
            AnyConn::Sqlite(_) => (SQLITE_CLASS, "INDEXED BY leasehold_queue"),
        };
        let ours = QueueTime::OURS;
        let parts = ["IS NULL".to_owned(), format!("< {ours}"), format!(">= {ours}")].map(|time| {
            format!(
                "SELECT * FROM (SELECT {class} AS name, id, queued_at FROM schedule_runs {hint}
                 WHERE {} AND queued_at {time} ORDER BY queued_at, id LIMIT {PAGE_ROWS}) AS part",
                QUEUED.0
            )
        });
        let sql = parts.join(" UNION ALL ");
        let rows: Vec<ClassName> = on!(conn, c => Kept(diesel::sql_query(&sql)).load(c))?;
        let timed = |row: ClassName| Some((row.queued_at?, row.id?, row.name));
        let mut rows = rows.into_iter().map(timed).collect::<Option<Vec<_>>>().unwrap_or_default();
        rows.sort_with(|a, b| {
            QueueTime(a.0).place().total_cmp(&QueueTime(b.0).place()).then_with(|| a.1.cmp(&b.1))
        });
        let class = |(at, id, name)| ReadyClass::new(name).beginning_with(id, Some(at));
        Ok(rows.into_iter().take(PAGE_ROWS).map(class).collect())
    })
}

/// Reads one page of the queued tasks of a class, in queue order. Tasks without a queue time come first.
pub fn ready_tasks(
    class: ReadyClass,
    after: Option<Position>,
) -> impl Query<Output = Page<QueuedTask>> {
    query("read a page of the queue", move |conn| {
        use schedule_runs::dsl;
        macro_rules! page {
            ($conn:expr, $class:expr, $time:expr, $columns:expr) => {{
                let page = dsl::schedule_runs
                    .select($columns)
                    .filter(QUEUED)
                    .filter(Class($class).eq(class.name()))
                    .order(($time, dsl::id.asc()))
                    .limit(PAGE_ROWS as i64);
                match after.clone() {
                    Some(after) => page.filter(After(QUEUE_ORDER, after)).load($conn),
                    None => page.load($conn),
                }
            }};
        }
        // Macros, because Diesel's types differ for each engine and each choice of columns.
        macro_rules! rows {
            ($columns:expr) => {
                match conn {
                    #[cfg(feature = "postgres")]
                    AnyConn::Postgres(c) => {
                        page!(c, POSTGRES_CLASS, dsl::queued_at.asc().nulls_first(), $columns)
                    }
                    AnyConn::Sqlite(c) => page!(c, SQLITE_CLASS, dsl::queued_at.asc(), $columns),
                }
            };
        }
        let tasks: Vec<QueuedTask> = if class.is_cut() {
            let rows: Vec<Row> = rows!(Row::as_select())?;
            rows.into_iter().map(QueuedTask::from).collect()
        } else {
            // The index has these two columns. For any other column SQLite would also read the task's arguments.
            let rows: Vec<(String, Option<f64>)> = rows!((dsl::id, dsl::queued_at))?;
            rows.into_iter().map(|(id, queued_at)| class.task(id, queued_at)).collect()
        };
        Ok(Page::new(tasks, PAGE_ROWS as i64, |last| Some((last.queued_at?, last.id.clone()))))
    })
}

/// Counts the queued tasks of a class, up to `most`.
pub fn count_ready(class: ReadyClass, most: u32) -> impl Query<Output = usize> {
    query("count a part of the queue", move |conn| {
        use schedule_runs::dsl;
        let text = match conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(_) => POSTGRES_CLASS,
            AnyConn::Sqlite(_) => SQLITE_CLASS,
        };
        let tasks = dsl::schedule_runs
            .select(dsl::id)
            .filter(QUEUED)
            .filter(Class(text).eq(class.name()))
            .limit(most.into());
        Ok(tasks.load::<String>(conn)?.len())
    })
}

/// Returns whether any queued, waiting or running task could be served with `offer`, whoever owns the task. Paused tasks
/// and those of a closed limit count only while they run, because nobody knows how long that lasts. A probe that is due counts.
#[derive(Debug, Clone)]
pub struct Outstanding {
    /// What the worker can serve.
    pub offer: Offer,
}

impl Query for Outstanding {
    type Output = bool;

    fn name(&self) -> &'static str {
        "look for unfinished tasks"
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        // Otherwise a task that changes its status between two reads could be missed by both.
        at_one_moment(conn, |conn| {
            // The end of a batch may still have to send its notification.
            if self.any(conn, NotPaused(RUNNING, &Pauses::default()), None)?
                || !due_batches().run(conn)?.is_empty()
            {
                return Ok(true);
            }
            let pauses = paused_scopes().run(conn)?;
            let pauses = pauses.for_worker(&self.offer.capabilities);
            let mut closed = limits::closed_for_good(conn)?;
            if !closed.is_empty() {
                let clock = diesel::select(Moment::FromNow(0.0).on(conn).assume_not_null());
                let now: f64 = clock.get_result(conn)?;
                let probes = next_probes(now).run(conn)?;
                closed.retain(|name| probes.get(name).is_none_or(|at| *at > now));
            }
            // Only holds without an end matter here, and those do not depend on the time.
            closed.extend(quotas::held(conn, UNTIL_OPENED, UNTIL_OPENED)?);
            let offer = Offer { full_limits: Some(closed), ..self.offer.clone() };
            let open = Outstanding { offer };
            Ok(open.any_queued(conn, &pauses)?
                || open.any(conn, NotPaused(WAITING, &pauses), None)?)
        })
    }
}

impl Outstanding {
    /// With `wakes_by`, only considers tasks that wake by that time.
    pub(super) fn any(
        &self,
        conn: &mut AnyConn,
        condition: NotPaused<'_>,
        wakes_by: Option<f64>,
    ) -> QueryResult<bool> {
        use schedule_runs::dsl;
        type Columns = (String, String, Option<JsonText>, Option<String>);
        let command = sql::<Text>(match conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(_) => POSTGRES_COMMAND,
            AnyConn::Sqlite(_) => SQLITE_COMMAND,
        });
        let tasks = dsl::schedule_runs
            .select((dsl::action_kind, command, dsl::required_capabilities, dsl::execution_target))
            .filter(condition)
            .filter(sql::<Bool>(&wakes_by.map_or("TRUE".into(), |end| {
                format!("id IN (SELECT task_id FROM leasehold_tasks WHERE wake_at IS NOT NULL AND wake_at <= {end})")
            })));
        for row in diesel::RunQueryDsl::load_iter::<Columns, DefaultLoadingMode>(tasks, conn)? {
            let (kind, command, capabilities, target) = row?;
            let capabilities = capabilities.as_ref().map(|text| text.0.as_str());
            if !self.offer.allows(command.trim_start(), capabilities) {
                continue;
            }
            if self.offer.serves(&kind, capabilities, target.as_deref()).is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Looks at classes first, so that a long queue of tasks for other workers costs little.
    pub(super) fn any_queued(&self, conn: &mut AnyConn, pauses: &Pauses) -> QueryResult<bool> {
        let mut next = Some(String::new());
        while let Some(after) = next {
            let page = ready_classes(after).run(conn)?;
            next = page.next;
            for class in page.rows {
                // Busy keys are ignored, because they become free.
                let is_claimable = class.is_claimable(&self.offer, &HashSet::new(), pauses);
                // Truncated names can collide, and workflows of one class can need different programs.
                let are_all_claimable = !class.is_cut()
                    && class.kind() != WORKFLOW
                    && !pauses.hold_todo(&self.offer.capabilities);
                if is_claimable && (are_all_claimable || self.any_in(conn, &class, pauses)?) {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    fn any_in(&self, conn: &mut AnyConn, class: &ReadyClass, pauses: &Pauses) -> QueryResult<bool> {
        let mut after = None;
        loop {
            let mut page = ready_tasks(class.clone(), after).run(conn)?;
            if pauses.hold_todo(&self.offer.capabilities) {
                let ids = page.rows.iter().map(|task| task.id.clone()).collect();
                let paused = sandboxed_items(ids).run(conn)?;
                page.rows.retain(|task| !paused.contains(&task.id));
            }
            for task in page.rows.iter().filter(|task| may_claim(task, &self.offer, pauses)) {
                if task.action_kind != WORKFLOW || self.can_start(conn, task)? {
                    return Ok(true);
                }
            }
            after = page.next;
            if after.is_none() {
                return Ok(false);
            }
        }
    }

    fn can_start(&self, conn: &mut AnyConn, task: &QueuedTask) -> QueryResult<bool> {
        let args = find_args(task.id.clone()).run(conn)?;
        Ok(self.offer.can_start_workflow(task, args.as_deref()))
    }
}

/// Returns the machine of each worker that reports one.
pub(super) fn machines(conn: &mut AnyConn) -> QueryResult<HashMap<String, String>> {
    use leasehold_workers::dsl;
    let rows: Vec<(String, Option<String>)> =
        dsl::leasehold_workers.select((dsl::worker_id, dsl::machine)).load(conn)?;
    Ok(rows.into_iter().filter_map(|(worker, machine)| Some((worker, machine?))).collect())
}

/// The concurrency key and the owner of a running task.
type KeyHolder = (Option<String>, Option<String>);

/// Leaves out the holders that are known to be on another machine.
fn holders_on(
    conn: &mut AnyConn,
    mut holders: Vec<KeyHolder>,
    machine: Option<&str>,
) -> QueryResult<Vec<KeyHolder>> {
    if machine.is_some() && !holders.is_empty() {
        let machines = machines(conn)?;
        holders.retain(|(_, owner)| {
            let owners_machine = owner.as_ref().and_then(|owner| machines.get(owner));
            !is_elsewhere(machine, owners_machine.map(String::as_str))
        });
    }
    Ok(holders)
}

#[derive(Queryable, Selectable)]
#[diesel(table_name = schedule_runs)]
pub(super) struct Row {
    id: String,
    action_kind: String,
    required_capabilities: Option<JsonText>,
    execution_target: Option<String>,
    concurrency_key: Option<String>,
    queued_at: Option<f64>,
}

impl From<Row> for QueuedTask {
    fn from(row: Row) -> QueuedTask {
        QueuedTask {
            id: row.id,
            action_kind: row.action_kind,
            required_capabilities: row.required_capabilities.map(|text| text.0),
            execution_target: row.execution_target,
            concurrency_key: row.concurrency_key,
            queued_at: row.queued_at,
        }
    }
}

#[derive(QueryableByName)]
struct ClassName {
    #[diesel(sql_type = Text)]
    name: String,
    #[diesel(sql_type = Nullable<Text>)]
    id: Option<String>,
    #[diesel(sql_type = Nullable<Double>)]
    queued_at: Option<f64>,
}

/// Finds all class names, each with its first task. Each name costs one index search. With `DISTINCT`, both engines would read
/// the whole index.
fn classes_sql(name: &str, index: &str, after: &str) -> String {
    let Condition(queued) = QUEUED;
    if is_bare() {
        return format!(
            "SELECT name, id, queued_at FROM (
               SELECT {name} AS name, id, queued_at, row_number() OVER (PARTITION BY {name} ORDER BY queued_at NULLS FIRST, id) AS place
               FROM schedule_runs WHERE {queued}
             ) AS queue WHERE place = 1 AND name > {after} ORDER BY name LIMIT {PAGE_CLASSES}"
        );
    }
    let nulls = if index.is_empty() { "NULLS FIRST" } else { "" };
    let first = |column: &str| {
        format!(
            "(SELECT {column} FROM schedule_runs {index} WHERE {queued} AND {name} = class.name
              ORDER BY queued_at {nulls}, id LIMIT 1) AS {column}"
        )
    };
    let (id, queued_at) = (first("id"), first("queued_at"));
    format!(
        "WITH RECURSIVE class(name) AS (
           SELECT {after}
           UNION ALL
           SELECT (SELECT {name} FROM schedule_runs {index}
                   WHERE {queued} AND {name} > class.name ORDER BY 1 LIMIT 1)
           FROM class WHERE class.name IS NOT NULL
         )
         SELECT name, {id}, {queued_at} FROM class WHERE name IS NOT NULL LIMIT {PAGE_CLASSES} OFFSET 1"
    )
}
