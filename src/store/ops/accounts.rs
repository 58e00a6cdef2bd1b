//! Limits that a provider has closed, and their probes.
//!
//! The limit of a rejected account is closed indefinitely, and that of an exhausted quota until its reset. Unlike a limit that a
//! user has closed, it also stores when one task may probe whether the provider accepts requests again.

use std::collections::HashMap;

use super::new_notification::forget_closing;
use super::{Operation, parked};
use crate::domain::limit::{Limit, UNTIL_OPENED};
use crate::store::encoding::fit;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::prelude::*;
use crate::store::schema::leasehold_limits::dsl;

/// The delays before the first probe and between later ones, in seconds.
const FIRST_PROBE: f64 = 300.0;
const LATER_PROBES: f64 = 3600.0;
/// Each probe of a quota repeats the prompt in its task's session, so their delay doubles this often.
const MAX_DOUBLINGS: u32 = 3;

/// Closes the limits of an account that has rejected a task. A limit is not probed while the user keeps it closed.
pub(super) fn close_account(
    conn: &mut AnyConn,
    names: &[String],
    reason: &str,
    task_id: &str,
    at: f64,
) -> QueryResult<()> {
    let reason = &*fit(conn, reason)?;
    let mut names = names.to_vec();
    // Every transaction locks the limits in the same order, which prevents deadlocks.
    names.sort_unstable();
    for name in names {
        let new = dsl::name.eq(&name);
        on!(&mut *conn, c => diesel::insert_into(dsl::leasehold_limits).values(new).on_conflict_do_nothing().execute(c))?;
        let limit = dsl::leasehold_limits.find(&name);
        let probe_at = (at + FIRST_PROBE).max(Closing::of(conn, &name)?.by_user_until());
        diesel::update(limit)
            .filter(dsl::closed_until.is_null().or(dsl::closed_until.lt(UNTIL_OPENED)))
            .set((
                dsl::closed_until.eq(UNTIL_OPENED),
                dsl::reason.eq(reason),
                dsl::probe_at.eq(probe_at),
                dsl::probe_id.eq(None::<String>),
            ))
            .execute(conn)?;
        diesel::update(limit)
            .filter(dsl::probe_id.eq(task_id))
            .set(dsl::reason.eq(reason))
            .execute(conn)?;
    }
    Ok(())
}

/// Whether and why a limit is closed.
#[derive(Debug, Default, Queryable)]
pub(super) struct Closing {
    until: Option<f64>,
    probe_at: Option<f64>,
    probe_id: Option<String>,
}

impl Closing {
    /// A missing limit is open.
    pub fn of(conn: &mut AnyConn, name: &str) -> QueryResult<Closing> {
        let columns = (dsl::closed_until, dsl::probe_at, dsl::probe_id);
        let closing = dsl::leasehold_limits.find(name).select(columns).first(conn).optional()?;
        Ok(closing.unwrap_or_default())
    }

    pub fn is_by_provider(&self, now: f64) -> bool {
        self.probe_at.is_some() && self.until > Some(now)
    }

    /// No probe may run before this time.
    fn by_user_until(&self) -> f64 {
        self.until.filter(|_| self.probe_at.is_none()).unwrap_or(0.0)
    }
}

/// Sets the next probe of a limit whose quota has just refused a task. `before` is the limit's state before that.
pub(super) fn schedule_quota_probe(
    conn: &mut AnyConn,
    name: &str,
    before: &Closing,
    task_id: &str,
    refused_probes: u32,
    at: f64,
) -> QueryResult<()> {
    if before.until >= Some(UNTIL_OPENED) {
        return Ok(());
    }
    let is_probe = before.probe_id.as_deref() == Some(task_id) || before.probe_at <= Some(at);
    let probe_at = if before.is_by_provider(at) && !is_probe {
        // The task was already running when another one closed the limit.
        before.probe_at
    } else {
        let delay = LATER_PROBES * f64::from(1 << refused_probes.min(MAX_DOUBLINGS));
        Some((at + delay).max(before.by_user_until()))
    };
    let probe = (dsl::probe_at.eq(probe_at), dsl::probe_id.eq(None::<String>));
    diesel::update(dsl::leasehold_limits.find(name)).set(probe).execute(conn).map(drop)
}

/// Reads when each limit that a provider has closed may be probed next, by its name.
pub(crate) fn next_probes(now: f64) -> impl Query<Output = HashMap<String, f64>> {
    query("read when closed limits are probed", move |conn| {
        let closed = dsl::leasehold_limits
            .filter(dsl::closed_until.gt(now))
            .filter(dsl::probe_at.lt(dsl::closed_until));
        let rows: Vec<(String, Option<f64>)> =
            closed.select((dsl::name, dsl::probe_at)).load(conn)?;
        Ok(rows.into_iter().filter_map(|(name, at)| Some((name, at?))).collect())
    })
}

/// The ids of the parked tasks whose limit is due for a probe.
fn parked_probes(conn: &mut AnyConn, now: f64) -> QueryResult<Vec<String>> {
    let mut ids = Vec::new();
    for (name, at) in next_probes(now).run(conn)? {
        if at <= now {
            ids.extend(parked::by_quota(conn, &name)?);
        }
    }
    Ok(ids)
}

/// Reads whether [`WakeForProbes`] has something to do.
pub(crate) fn has_parked_probes(now: f64) -> impl Query<Output = bool> {
    query("look for parked probes", move |conn| Ok(!parked_probes(conn, now)?.is_empty()))
}

/// Wakes the parked tasks whose limit is due for a probe. The limit admits one of them, and the others wait in the queue.
#[derive(Debug, Clone)]
pub(crate) struct WakeForProbes {
    /// In Unix seconds.
    pub now: f64,
}

impl Operation for WakeForProbes {
    const NAME: &'static str = "wake the probes of closed quotas";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        parked_probes(conn, self.now)?.iter().try_for_each(|id| parked::wake(conn, id))
    }
}

/// Gives one more slot to each of these limits whose probe is due. Returns their names.
pub(super) fn admit_probes(
    conn: &mut AnyConn,
    limits: &mut [(Limit, usize)],
    now: f64,
) -> QueryResult<Vec<String>> {
    if !limits.iter().any(|(limit, _)| limit.is_closed(now)) {
        return Ok(Vec::new());
    }
    let probes = next_probes(now).run(conn)?;
    let mut due = Vec::new();
    for (limit, used) in limits {
        if probes.get(&limit.name).is_some_and(|at| *at <= now) {
            let slots = i32::try_from(*used + 1).unwrap_or(i32::MAX);
            limit.slots = Some(limit.slots.map_or(slots, |own| own.min(slots)));
            limit.closed_until = None;
            due.push(limit.name.clone());
        }
    }
    Ok(due)
}

/// Makes a claimed task the probe of these limits. Setting the next time now also covers a probe that is lost.
pub(super) fn begin_probe(
    conn: &mut AnyConn,
    names: &[String],
    task_id: &str,
    at: f64,
) -> QueryResult<()> {
    for name in names {
        // The user may just have closed or opened it.
        let limit = dsl::leasehold_limits.find(name).filter(dsl::probe_at.is_not_null());
        let probe = (dsl::probe_at.eq(at + LATER_PROBES), dsl::probe_id.eq(task_id));
        diesel::update(limit).set(probe).execute(conn)?;
    }
    Ok(())
}

/// Makes the probe of this task due again, since its attempt has sent no request.
pub(super) fn repeat_probe(conn: &mut AnyConn, task_id: &str, at: f64) -> QueryResult<()> {
    let probed = dsl::leasehold_limits.filter(dsl::probe_id.eq(task_id));
    let due = (dsl::probe_at.eq(at), dsl::probe_id.eq(None::<String>));
    diesel::update(probed).set(due).execute(conn).map(drop)
}

/// Opens the limits whose probe is this task, since the provider has accepted it.
#[derive(Debug, Clone)]
pub(crate) struct AccountWorks {
    pub limits: Vec<String>,
    pub task_id: String,
    /// False if a usage limit has refused the task. That shows that the login works, but opens no closed quota.
    pub has_quota: bool,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for AccountWorks {
    const NAME: &'static str = "open the limit of an account";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let mut names = self.limits.clone();
        names.sort_unstable();
        let closed_until = if self.has_quota { self.at } else { UNTIL_OPENED };
        for name in &names {
            let limit = dsl::leasehold_limits
                .find(name)
                .filter(dsl::probe_id.eq(&self.task_id))
                .filter(dsl::closed_until.ge(closed_until));
            let open = (
                dsl::closed_until.eq(self.at),
                dsl::probe_at.eq(None::<f64>),
                dsl::probe_id.eq(None::<String>),
            );
            if diesel::update(limit).set(open).execute(conn)? > 0 {
                forget_closing(conn, name)?;
                for id in parked::by_quota(conn, name)? {
                    parked::wake(conn, &id)?;
                }
            }
        }
        Ok(())
    }
}
