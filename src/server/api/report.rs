//! The endpoint for the report.

use jiff::tz::TimeZone;
use leasehold::client::Report;
use leasehold::internal::domain::notation::past_moment;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::server::Web;
use crate::server::endpoint::{Input, Nothing};
use crate::server::problem::{Answer, Problem};
use crate::view::times::now;

/// The period and the submitter of a report.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Period {
    /// A duration such as 12h, or a time such as 22:00. The default is noon of the previous weekday.
    #[schemars(extend("examples" = ["12h"]))]
    pub since: Option<String>,
    /// Only the tasks of this USER, USER@HOST or token.
    pub submitter: Option<String>,
    /// Only the tasks of the caller.
    pub mine: Option<bool>,
}

impl Web {
    pub(crate) async fn report(&self, wanted: &Period) -> Answer<Report> {
        let submitter = self.submitter(wanted.submitter.as_deref(), wanted.mine == Some(true))?;
        let since = match &wanted.since {
            Some(text) => past_moment(text, now(), &TimeZone::system())
                .map_err(|why| Problem::invalid(format!("since is not valid: {why}")))?,
            None => self.queue.report_start().await?,
        };
        Ok(self.queue.report_for(since, submitter.as_ref()).await?)
    }
}

pub(super) async fn report(input: Input<Period, Nothing>) -> Answer<Report> {
    input.web.report(&input.query).await
}
