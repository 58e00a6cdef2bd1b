//! Setting and reading the quotas of limits.

use std::collections::HashMap;

use super::Queue;
use crate::agents::Agent;
use crate::domain::capability::{OURS, QUOTAS};
use crate::domain::limit::{Limit, name_problem};
use crate::domain::quota::{Quota, QuotaChange};
use crate::domain::settings::TaskSettings;
use crate::error::{Error, InvalidArgument};
use crate::store::ops::{SetQuota, list_quotas, next_probes};

/// Sets whether a task may start although the reserve of a limit is reached.
pub fn set_use_reserve(settings: &mut TaskSettings, use_reserve: bool) {
    settings.options.use_reserve = use_reserve;
}

impl Queue {
    /// Lists the limits that have a bound or a known weekly usage, by name. Times are in Unix seconds.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn quotas(&self) -> Result<Vec<Quota>, Error> {
        self.read(list_quotas(self.shared.clock.now())).await
    }

    /// Returns the time of the next probe for each limit that a provider has closed, by the name of the limit. Times are in
    /// Unix seconds.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn next_probes(&self) -> Result<HashMap<String, f64>, Error> {
        self.read(next_probes(self.shared.clock.now())).await
    }

    /// Skips the queries that cannot apply to these limits.
    pub(super) async fn quotas_and_probes(
        &self,
        limits: &[(Limit, usize)],
    ) -> Result<(Vec<Quota>, HashMap<String, f64>), Error> {
        let quotas = if limits.is_empty() { Vec::new() } else { self.quotas().await? };
        let now = self.shared.clock.now();
        let has_probes = limits.iter().any(|(limit, _)| limit.is_closed(now));
        Ok((quotas, if has_probes { self.next_probes().await? } else { HashMap::new() }))
    }

    /// Changes the reserve or the spending bound of a limit. A missing limit is created without a maximum. Also check
    /// [`Queue::quota_warnings`].
    ///
    /// # Errors
    /// [`Error::Argument`] for an invalid name or value, and for a bound that the agent with this name cannot measure.
    pub async fn set_quota(&self, name: &str, change: QuotaChange) -> Result<(), Error> {
        let refuse = |what, given, rule| Err(InvalidArgument { what, given, rule }.into());
        if let Some(rule) = name_problem(name) {
            return refuse("the name of a limit", format!("{name:?}"), rule);
        }
        if let Some(percent) =
            change.reserve_percent.flatten().filter(|percent| !(1.0..=99.0).contains(percent))
        {
            return refuse(
                "the reserve",
                percent.to_string(),
                "give a percentage from 1 to 99, such as 20 for a fifth",
            );
        }
        if let Some(usd) = change.spend_usd.flatten().filter(|usd| !(0.01..=1e9).contains(usd)) {
            return refuse("the spending cap", usd.to_string(), "give 0.01 to a billion dollars");
        }
        if let Some(rule) = Agent::named(name).and_then(|agent| agent.quota_problem(change)) {
            return refuse("the limit with this bound", name.into(), rule);
        }
        Ok(self.write(SetQuota { name: name.into(), change }).await?)
    }

    /// Returns a warning for each live worker on which the bounds of limits do not hold.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn quota_warnings(&self) -> Result<Vec<String>, Error> {
        let mut workers = self.live_workers().await?;
        workers.retain(|worker| {
            worker.capabilities.contains(OURS) && !worker.capabilities.contains(QUOTAS)
        });
        let warnings = workers.into_iter().map(|worker| {
            let host = worker.host.unwrap_or(worker.id);
            format!("a worker on {host} can exceed the bounds, because it has no guardians; run `leasehold restart --supervision guardians` there")
        });
        Ok(warnings.collect())
    }
}
