//! Tasks and their logs as resources.

use leasehold::Error;
use leasehold::client::Found;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use rmcp::ErrorData;
use rmcp::model::{Resource, ResourceContents, ResourceTemplate};
use serde_json::json;

use super::{LISTED, Mcp, ReadLog, internal};
use crate::server::answers::{ShownBatch, Task};

const PREFIX: &str = "leasehold://tasks/";
/// What a client encodes when it expands a URI template (RFC 6570).
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

pub(super) fn templates() -> Vec<ResourceTemplate> {
    vec![
        ResourceTemplate::new(format!("{PREFIX}{{task}}"), "task")
            .with_mime_type("application/json"),
        ResourceTemplate::new(format!("{PREFIX}{{task}}/log"), "log").with_mime_type("text/plain"),
    ]
}

/// The names that a part of a URI may stand for: first decoded, then as written, since names such as `top%10` work unencoded.
fn names(part: &str) -> impl Iterator<Item = String> {
    let decoded = percent_decode_str(part).decode_utf8().ok().filter(|decoded| decoded != part);
    decoded.map(String::from).into_iter().chain([part.to_owned()])
}

impl Mcp {
    pub(super) async fn resources(&self) -> Result<Vec<Resource>, ErrorData> {
        let page = self
            .web
            .tasks((None, None), None, (None, None), None, LISTED)
            .await
            .map_err(internal)?;
        let resource = |task: &Task| {
            let uri = format!("{PREFIX}{}", utf8_percent_encode(&task.id, ENCODED));
            let name = task.name.clone().unwrap_or_else(|| task.short_id.clone());
            Resource::new(uri, name)
                .with_description(format!("{}: {:.200}", task.status, task.command))
        };
        Ok(page.tasks.iter().map(resource).collect())
    }

    pub(super) async fn resource(&self, uri: &str) -> Result<ResourceContents, ErrorData> {
        let unknown = || ErrorData::resource_not_found(format!("there is no resource {uri}"), None);
        let path = uri.strip_prefix(PREFIX).ok_or_else(unknown)?;
        // Before decoding, so that `build%2Flog` is a task and `build/log` a log.
        let (part, is_log) = path.strip_suffix("/log").map_or((path, false), |part| (part, true));
        for name in names(part) {
            let found = match self.web.queue.lookup(&name).await {
                Err(Error::NotFound { .. }) => continue,
                found => found.map_err(|error| internal(error.into()))?,
            };
            let text = match found {
                _ if is_log => {
                    let wanted = ReadLog {
                        task: name,
                        search: None,
                        bytes: None,
                        attempt: None,
                        raw: false,
                    };
                    self.log(wanted).await.map_err(internal)?
                }
                Found::Task(run) => {
                    json!(self.web.whole_task(&run).await.map_err(internal)?).to_string()
                }
                Found::Batch(batch) => {
                    json!(ShownBatch::from(self.web.tallied(*batch).await.map_err(internal)?))
                        .to_string()
                }
            };
            let media = if is_log { "text/plain" } else { "application/json" };
            return Ok(ResourceContents::text(text, uri).with_mime_type(media));
        }
        Err(unknown())
    }
}
