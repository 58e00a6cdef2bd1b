//! Stores the bounds of limits and the readings of their accounts. Spending has no counter: the attempts are added up.

use diesel::dsl::sql;
use diesel::sql_types::{Double, Nullable, Text};

use super::Operation;
use super::state_tokens::set_token;
use crate::domain::capability::BILLED;
use crate::domain::limit::{UNTIL_OPENED, used};
use crate::domain::model_limit::account_of;
use crate::domain::payer::Payer;
use crate::domain::quota::{DAY, Quota, QuotaChange, WeeklyUsage};
use crate::domain::standing::Standing;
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
            for model in models_of(conn, &self.name)? {
                let quota = dsl::leasehold_quotas.find(model);
                diesel::update(quota).set(dsl::reserve_percent.eq(percent)).execute(conn)?;
            }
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

/// Stores that further attempts under these limits would be billed.
#[derive(Debug, Clone)]
pub(crate) struct RecordBill {
    pub limits: Vec<String>,
    pub payer: Payer,
    /// In Unix seconds. If absent, the hold lasts until the user opens the limit.
    pub until: Option<f64>,
}

impl Operation for RecordBill {
    const NAME: &'static str = "store that an account is billed";
    type Output = ();

    fn exclusive_keys(&self) -> Vec<&str> {
        vec![RecordUsage::NAME]
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        for name in &self.limits {
            let row = dsl::leasehold_quotas.find(name);
            let stored = row.first::<Row>(conn).optional()?.map(quota_of);
            // Do not remember an allowed bill without an end: it would close the limit if `--spend` is removed later.
            if stored.is_some_and(|quota| quota.refuses_bills() || self.until.is_some()) {
                let bill =
                    (dsl::billed_to.eq(self.payer.as_str()), dsl::billed_until.eq(self.until));
                diesel::update(row).set(bill).execute(conn)?;
            }
        }
        Ok(())
    }
}

/// Clears the billing holds of a limit and its tasks, since the user may have removed the key. Workers then check again.
pub(super) fn forget_bills(conn: &mut AnyConn, name: &str) -> QueryResult<()> {
    let endless = dsl::leasehold_quotas.find(name).filter(dsl::billed_until.is_null());
    // Dropping the usage reading limits the next start to one task, so a key that is still there is billed only once.
    let billed = endless
        .filter(Condition("billed_to IS NOT NULL AND used_percent + reserve_percent <= 100"));
    diesel::update(billed).set(dsl::resets_at.eq(None::<f64>)).execute(conn)?;
    diesel::update(endless).set(dsl::billed_to.eq(None::<String>)).execute(conn)?;
    let marked = sql::<(Text, Text)>(&format!(
        "SELECT id, CAST(required_capabilities AS TEXT) FROM schedule_runs
         WHERE status = 'queued' AND CAST(required_capabilities AS TEXT) LIKE '%{BILLED}%'"
    ));
    let mut tasks: Vec<(String, String)> = marked.load(conn)?;
    tasks.retain(|(_, needs)| used(needs).any(|limit| limit == name));
    let ids = Vec::from_iter(tasks.into_iter().map(|(id, _)| id));
    set_token(conn, &ids, BILLED, false).map(drop)
}

/// The limits of this account's models.
pub(super) fn models_of(conn: &mut AnyConn, account: &str) -> QueryResult<Vec<String>> {
    let candidates = leasehold_limits::table.filter(leasehold_limits::name.like("model:%"));
    let mut names: Vec<String> = candidates.select(leasehold_limits::name).load(conn)?;
    names.retain(|name| account_of(name) == Some(account));
    Ok(names)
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

/// Returns when each bound that is reached lets tasks start again.
pub(super) fn openings(conn: &mut AnyConn, now: f64) -> QueryResult<Vec<f64>> {
    let quotas = bounded(conn, now, |_| true)?;
    let ends = quotas.iter().flat_map(|quota| Standing::all().flat_map(|it| quota.held_until(it)));
    Ok(ends.filter(|until| *until < UNTIL_OPENED).collect())
}

/// Returns the [keys](Standing::key) of the standings that are held at least until `horizon`.
pub(super) fn held(conn: &mut AnyConn, now: f64, horizon: f64) -> QueryResult<Vec<String>> {
    let mut keys = Vec::new();
    for quota in bounded(conn, now, |_| true)? {
        let held = Standing::all().filter(|it| quota.held_until(*it) >= Some(horizon));
        keys.extend(held.map(|standing| standing.key(&quota.name)));
    }
    Ok(keys)
}

pub(super) fn bounded(
    conn: &mut AnyConn,
    now: f64,
    is_wanted: impl Fn(&str) -> bool,
) -> QueryResult<Vec<Quota>> {
    let mut rows: Vec<Row> = Kept(dsl::leasehold_quotas.filter(BOUNDED)).load(conn)?;
    rows.retain(|row| is_wanted(&row.name));
    with_spending(conn, rows, now)
}

#[derive(Queryable)]
struct Row {
    name: String,
    reserve_percent: Option<f64>,
    spend_usd: Option<f64>,
    used_percent: Option<f64>,
    resets_at: Option<f64>,
    read_at: Option<f64>,
    billed_to: Option<String>,
    billed_until: Option<f64>,
}

fn quota_of(row: Row) -> Quota {
    Quota {
        name: row.name,
        reserve_percent: row.reserve_percent,
        spend_usd: row.spend_usd,
        used_percent: row.used_percent,
        resets_at: row.resets_at,
        read_at: row.read_at,
        billed_to: row.billed_to.as_deref().and_then(Payer::parse),
        billed_until: row.billed_until,
        ..Quota::default()
    }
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
