//! Limits that are closed because a provider has rejected their account.
//!
//! Such a limit is closed indefinitely, like one that a user closed, but also stores when one task may probe the account.

use std::collections::HashMap;

use super::Operation;
use super::new_notification::forget_closing;
use crate::domain::limit::{Limit, UNTIL_OPENED};
use crate::store::encoding::fit;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::prelude::*;
use crate::store::schema::leasehold_limits::dsl;

/// The delays before the first probe and between later ones, in seconds.
const FIRST_PROBE: f64 = 300.0;
const LATER_PROBES: f64 = 3600.0;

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
        let until: Option<f64> = limit.select(dsl::closed_until).first(conn)?;
        let probe_at = (at + FIRST_PROBE).max(until.unwrap_or(0.0));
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

/// Reads when each closed account may be probed next, by the name of its limit.
pub(crate) fn next_probes() -> impl Query<Output = HashMap<String, f64>> {
    query("read when closed accounts are probed", |conn| {
        let closed = dsl::leasehold_limits.filter(dsl::closed_until.ge(UNTIL_OPENED));
        let rows: Vec<(String, Option<f64>)> =
            closed.select((dsl::name, dsl::probe_at)).load(conn)?;
        Ok(rows.into_iter().filter_map(|(name, at)| Some((name, at?))).collect())
    })
}

/// Gives one more slot to each of these limits whose probe is due. Returns their names.
pub(super) fn admit_probes(
    conn: &mut AnyConn,
    limits: &mut [(Limit, usize)],
    now: f64,
) -> QueryResult<Vec<String>> {
    if !limits.iter().any(|(limit, _)| limit.is_closed_for_good()) {
        return Ok(Vec::new());
    }
    let (probes, mut due) = (next_probes().run(conn)?, Vec::new());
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

/// Opens the limits whose probe is this task, since the provider has accepted it.
#[derive(Debug, Clone)]
pub(crate) struct AccountWorks {
    pub limits: Vec<String>,
    pub task_id: String,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for AccountWorks {
    const NAME: &'static str = "open the limit of an account";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let mut names = self.limits.clone();
        names.sort_unstable();
        for name in &names {
            let limit = dsl::leasehold_limits.find(name).filter(dsl::probe_id.eq(&self.task_id));
            let open = (
                dsl::closed_until.eq(self.at),
                dsl::probe_at.eq(None::<f64>),
                dsl::probe_id.eq(None::<String>),
            );
            if diesel::update(limit).set(open).execute(conn)? > 0 {
                forget_closing(conn, name)?;
            }
        }
        Ok(())
    }
}
