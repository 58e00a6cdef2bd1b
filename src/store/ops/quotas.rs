//! Stores the bounds of limits and the readings of their accounts. Spending has no counter: the attempts are added up.

use diesel::sql_types::{Double, Nullable, Text};

use super::Operation;
use crate::domain::limit::{Limit, used};
use crate::domain::quota::{DAY, Quota, QuotaChange, WeeklyUsage};
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::{Condition, Kept};
use crate::store::prelude::*;
use crate::store::schema::leasehold_limits;
use crate::store::schema::leasehold_quotas::dsl;

/// The text of the index `leasehold_bounded_quotas`.
pub(super) const BOUNDED: Condition = Condition("coalesce(reserve_percent, spend_usd) IS NOT NULL");

/// Changes the bounds of a limit. A missing limit is created without a maximum.
#[derive(Debug, Clone)]
pub(crate) struct SetQuota {
    pub name: String,
    pub change: QuotaChange,
}

impl Operation for SetQuota {
    const NAME: &'static str = "set the bounds of a limit";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let limit = leasehold_limits::name.eq(&self.name);
        on!(&mut *conn, c => diesel::insert_into(leasehold_limits::table).values(limit).on_conflict_do_nothing().execute(c))?;
        create(conn, &self.name)?;
        let update = || diesel::update(dsl::leasehold_quotas.find(&self.name));
        if let Some(percent) = self.change.reserve_percent {
            update().set(dsl::reserve_percent.eq(percent)).execute(conn)?;
        }
        if let Some(usd) = self.change.spend_usd {
            update().set(dsl::spend_usd.eq(usd)).execute(conn)?;
        }
        Ok(())
    }
}

/// Stores an attempt's reading for the limit of its account, and for its other limits that have a reserve.
#[derive(Debug, Clone)]
pub(crate) struct RecordUsage {
    /// Each name comes with whether the limit stands for the account.
    pub limits: Vec<(String, bool)>,
    pub usage: WeeklyUsage,
    pub started_at: f64,
    pub at: f64,
}

impl Operation for RecordUsage {
    const NAME: &'static str = "store the usage of an account";
    type Output = ();

    fn exclusive_keys(&self) -> Vec<&str> {
        vec![Self::NAME]
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        for (name, is_account) in &self.limits {
            let limit = leasehold_limits::table.find(name).select(leasehold_limits::name);
            if *is_account && limit.first::<String>(conn).optional()?.is_some() {
                create(conn, name)?;
            }
            let row = dsl::leasehold_quotas.find(name);
            let Some(stored) = row.first::<Row>(conn).optional()? else { continue };
            let stored = quota_of(stored).at(self.at);
            if (*is_account || stored.reserve_percent.is_some())
                && stored.is_older_than(self.usage, self.started_at)
            {
                let reading = (
                    dsl::used_percent.eq(self.usage.percent),
                    dsl::resets_at.eq(self.usage.resets_at),
                    dsl::read_at.eq(self.at),
                );
                diesel::update(row).set(reading).execute(conn)?;
            }
        }
        Ok(())
    }
}

fn create(conn: &mut AnyConn, name: &str) -> QueryResult<usize> {
    on!(conn, c => diesel::insert_into(dsl::leasehold_quotas).values(dsl::name.eq(name)).on_conflict_do_nothing().execute(c))
}

pub(super) fn remove(conn: &mut AnyConn, name: &str) -> QueryResult<usize> {
    diesel::delete(dsl::leasehold_quotas.find(name)).execute(conn)
}

/// Lists the limits that have a bound or a current reading, by name.
pub(crate) fn list_quotas(now: f64) -> impl Query<Output = Vec<Quota>> {
    query("read the quotas", move |conn| {
        let rows = dsl::leasehold_quotas.order(dsl::name.asc()).load(conn)?;
        let mut quotas = with_spending(conn, rows, now)?;
        quotas.retain(|quota| quota.is_bounded() || quota.used_percent.is_some());
        Ok(quotas)
    })
}

/// Applies their bounds to these limits.
///
/// Count the running tasks first. An attempt that ends in between then counts twice, and not never.
pub(super) fn restrict(
    conn: &mut AnyConn,
    limits: &mut [(Limit, usize)],
    now: f64,
) -> QueryResult<()> {
    if limits.is_empty() {
        return Ok(());
    }
    for quota in bounded(conn, now, |name| limits.iter().any(|(limit, _)| limit.name == name))? {
        if let Some((limit, _)) = limits.iter_mut().find(|(limit, _)| limit.name == quota.name) {
            quota.restrict(limit);
        }
    }
    Ok(())
}

/// Returns when each limit opens that its bounds have closed.
pub(super) fn openings(conn: &mut AnyConn, now: f64) -> QueryResult<Vec<f64>> {
    Ok(bounded(conn, now, |_| true)?.iter().filter_map(|quota| Some(quota.hold()?.0)).collect())
}

fn bounded(
    conn: &mut AnyConn,
    now: f64,
    is_wanted: impl Fn(&str) -> bool,
) -> QueryResult<Vec<Quota>> {
    let mut rows: Vec<Row> = Kept(dsl::leasehold_quotas.filter(BOUNDED)).load(conn)?;
    rows.retain(|(name, ..)| is_wanted(name));
    with_spending(conn, rows, now)
}

type Row = (String, Option<f64>, Option<f64>, Option<f64>, Option<f64>, Option<f64>);

fn quota_of((name, reserve_percent, spend_usd, used_percent, resets_at, read_at): Row) -> Quota {
    Quota { name, reserve_percent, spend_usd, used_percent, resets_at, read_at, ..Quota::default() }
}

#[derive(QueryableByName)]
struct Spending {
    #[diesel(sql_type = Double)]
    ended_at: f64,
    #[diesel(sql_type = Nullable<Double>)]
    cost_usd: Option<f64>,
    #[diesel(sql_type = Nullable<Text>)]
    needs: Option<String>,
}

/// One statement, so that a task counts once while it is being removed.
const SPENDING: &str = "
    SELECT ended_at, cost_usd, (SELECT CAST(required_capabilities AS TEXT) FROM schedule_runs WHERE id = task_id) AS needs
    FROM leasehold_attempts WHERE output_tokens IS NOT NULL AND ended_at > $1
    UNION ALL SELECT ended_at, cost_usd, needs
    FROM leasehold_removed_costs WHERE needs IS NOT NULL AND output_tokens IS NOT NULL AND ended_at > $1
    ORDER BY ended_at DESC";

fn with_spending(conn: &mut AnyConn, rows: Vec<Row>, now: f64) -> QueryResult<Vec<Quota>> {
    let mut quotas: Vec<Quota> = rows.into_iter().map(|row| quota_of(row).at(now)).collect();
    if quotas.iter().all(|quota| quota.spend_usd.is_none()) {
        return Ok(quotas);
    }
    let attempts: Vec<Spending> =
        on!(conn, c => diesel::sql_query(SPENDING).bind::<Double, _>(now - DAY).load(c))?;
    for quota in &mut quotas {
        let name = quota.name.clone();
        let own = attempts.iter().filter(|attempt| {
            used(attempt.needs.as_deref().unwrap_or_default()).any(|limit| limit == name)
        });
        quota.count(own.map(|attempt| (attempt.ended_at, attempt.cost_usd)));
    }
    Ok(quotas)
}
