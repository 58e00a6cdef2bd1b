//! Stores the [limits of models](crate::domain::model_limit), and which task uses one.

use super::Operation;
use super::quotas::{RecordUsage, SetQuota};
use super::state_tokens::change_tokens;
use crate::domain::limit::{of_token, token};
use crate::domain::model_limit::{self, is_model_limit};
use crate::domain::quota::{QuotaChange, WeeklyUsage};
use crate::store::engine::AnyConn;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_limits, leasehold_quotas};

/// Makes a task use this limit of a model, and no other.
#[derive(Debug, Clone)]
pub(crate) struct SetModelLimit {
    pub task_id: String,
    pub name: Option<String>,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for SetModelLimit {
    const NAME: &'static str = "set the limit of a task's model";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_limits::dsl;
        for name in set_model_limit(conn, &self.task_id, self.name.as_deref())? {
            // The task now uses another model, so it cannot be this one's probe. The next task may.
            let probed = dsl::leasehold_limits.find(name).filter(dsl::probe_id.eq(&self.task_id));
            let due = (dsl::probe_at.eq(self.at), dsl::probe_id.eq(None::<String>));
            diesel::update(probed).set(due).execute(conn)?;
        }
        Ok(())
    }
}

/// Returns the limits of other models that the task has used until now.
pub(super) fn set_model_limit(
    conn: &mut AnyConn,
    task_id: &str,
    name: Option<&str>,
) -> QueryResult<Vec<String>> {
    let mut left = Vec::new();
    change_tokens(conn, &[task_id], |_, needs| {
        let old = needs.extract_if(.., |token| of_token(token).is_some_and(is_model_limit));
        left.extend(old.filter_map(|token| of_token(&token).map(str::to_owned)));
        // It goes first, because the indexes store only the beginning of the capabilities.
        needs.splice(..0, name.map(token));
        true
    })?;
    left.retain(|old| Some(old.as_str()) != name);
    Ok(left)
}

/// Stores a reading of a model's own quota, for those of the limits that have a reserve. The model's limit gets the same reserve.
#[derive(Debug, Clone)]
pub(crate) struct RecordModelUsage {
    pub limits: Vec<String>,
    pub model: String,
    pub usage: WeeklyUsage,
    pub started_at: f64,
    pub at: f64,
}

impl Operation for RecordModelUsage {
    const NAME: &'static str = "store the usage of a model";
    type Output = ();

    fn exclusive_keys(&self) -> Vec<&str> {
        vec![RecordUsage::NAME]
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let RecordModelUsage { usage, started_at, at, .. } = *self;
        for account in &self.limits {
            let Some(Some(reserve)) = reserve_of(conn, account)? else { continue };
            let name = model_limit::name(account, &self.model);
            // The user may have given an existing one another reserve.
            if reserve_of(conn, &name)?.is_none() {
                let change = QuotaChange { reserve_percent: Some(Some(reserve)), spend_usd: None };
                SetQuota { name: name.clone(), change }.run(conn)?;
            }
            RecordUsage { limits: vec![(name, true)], usage, started_at, at }.run(conn)?;
        }
        Ok(())
    }
}

/// The outer value is absent if the limit has no quota.
fn reserve_of(conn: &mut AnyConn, name: &str) -> QueryResult<Option<Option<f64>>> {
    let quota = leasehold_quotas::table.find(name);
    quota.select(leasehold_quotas::reserve_percent).first(conn).optional()
}
