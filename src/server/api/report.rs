//! The endpoint for the report.

use jiff::tz::TimeZone;
use leasehold::client::Report;
use leasehold::domain::notation::past_moment;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::server::Web;
use crate::server::endpoint::{Input, Nothing};
use crate::server::problem::{Answer, Problem};
use crate::view::times::now;

/// The period of a report.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Period {
    /// A duration such as 12h, or a time such as 22:00. The default is noon of the previous weekday.
    #[schemars(extend("examples" = ["12h"]))]
    pub since: Option<String>,
}

impl Web {
    pub(crate) async fn report(&self, since: Option<&str>) -> Answer<Report> {
        let since = match since {
            Some(text) => past_moment(text, now(), &TimeZone::system())
                .map_err(|why| Problem::invalid(format!("since is not valid: {why}")))?,
            None => self.queue.report_start().await?,
        };
        Ok(self.queue.report(since).await?)
    }
}

pub(super) async fn report(input: Input<Period, Nothing>) -> Answer<Report> {
    input.web.report(input.query.since.as_deref()).await
}
