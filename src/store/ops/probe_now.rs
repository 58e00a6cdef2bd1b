//! Brings the probe of a closed account forward, since the user may just have repaired the account.

use std::collections::BTreeSet;

use super::Operation;
use crate::domain::limit::UNTIL_OPENED;
use crate::store::engine::AnyConn;
use crate::store::prelude::*;
use crate::store::schema::leasehold_limits::dsl;

/// Makes the probes of these limits due. A limit that the user has closed has no probe, and stays as it is.
#[derive(Debug, Clone)]
pub(crate) struct ProbeNow {
    /// Sorted, since every transaction must lock the limits in the same order.
    pub limits: BTreeSet<String>,
    /// Whether that also goes for a quota that is used up, as after a change of the login.
    pub includes_quotas: bool,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for ProbeNow {
    const NAME: &'static str = "probe an account";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let closed_until = if self.includes_quotas { self.at } else { UNTIL_OPENED };
        for name in &self.limits {
            diesel::update(dsl::leasehold_limits.find(name))
                .filter(dsl::closed_until.ge(closed_until))
                .filter(dsl::probe_at.gt(self.at))
                .set(dsl::probe_at.eq(self.at))
                .execute(conn)?;
        }
        Ok(())
    }
}
