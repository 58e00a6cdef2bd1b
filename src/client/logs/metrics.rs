//! Searches the kept log of an ended task for metrics, or for its last object.

use std::path::Path;

use super::{LogEntry, LogOptions};
use crate::client::Queue;
use crate::domain::harmless::uncoloured;
use crate::domain::json::{Map, Value};
use crate::domain::results::Metric;
use crate::error::Error;
use crate::off_thread::off_thread;

impl Queue {
    /// Returns the last object in the output of the task's latest attempt, if that output is on this machine.
    pub(in crate::client) async fn last_object_in_log(
        &self,
        id: &str,
        state_dir: &Path,
    ) -> Option<Map> {
        let location = self.logs(id, LogOptions::new(state_dir)).await.ok()?.location();
        off_thread(move || location.find().ok()??.last_object([0; 2]).ok()?).await.ok()?
    }

    /// Returns the last match of each metric in the output of the task's latest attempt, or `None` if that output is gone.
    pub(in crate::client) async fn search_log(
        &self,
        id: &str,
        metrics: &[Metric],
        state_dir: &Path,
    ) -> Result<Option<Vec<(String, Value)>>, Error> {
        let mut logs = match self.logs(id, LogOptions::new(state_dir)).await {
            Err(error) if error.is_not_found() => return Ok(None),
            logs => logs?,
        };
        if logs.task().lease_attempts == 0 {
            return Ok(Some(Vec::new()));
        }
        let (location, wanted) = (logs.location(), metrics.to_vec());
        let search = move || location.find()?.map(|dir| dir.metrics(&wanted, [0; 2])).transpose();
        if let Ok(Ok(Some(found))) = off_thread(search).await {
            return Ok(Some(found));
        }
        // A shared store has the recent output of an attempt on another host.
        let mut output = Vec::new();
        while let Some(chunk) = logs.next().await? {
            for entry in chunk.entries {
                match entry {
                    LogEntry::Output(_, bytes) => output.extend(bytes),
                    LogEntry::Note(_) => {}
                    // A match before a gap may not be the last one.
                    _ => output.clear(),
                }
            }
        }
        let text = uncoloured(&String::from_utf8_lossy(&output));
        let last = |metric: &Metric| {
            let value = text.rsplit(['\n', '\r']).find_map(|line| metric.find(line.trim()))?;
            Some((metric.name.clone(), value))
        };
        Ok((!text.is_empty()).then(|| metrics.iter().filter_map(last).collect()))
    }
}
