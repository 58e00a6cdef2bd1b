//! The reports of workers about their GPUs.

use std::collections::{BTreeMap, HashMap};

use super::Operation;
use super::overview::names_of;
use crate::domain::gpus::{self, GpuState, WorkerGpus};
use crate::domain::json;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_workers, schedule_runs};

/// Stores the state of a worker's GPUs, after its heartbeat.
#[derive(Debug, Clone)]
pub(crate) struct ReportGpus {
    pub worker_id: String,
    pub gpus: Option<WorkerGpus>,
}

impl Operation for ReportGpus {
    const NAME: &'static str = "report GPUs";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        diesel::update(leasehold_workers::table.find(&self.worker_id))
            .set(leasehold_workers::gpus.eq(self.gpus.as_ref().map(json::dumps)))
            .execute(conn)
            .map(drop)
    }
}

/// Reads the GPUs of each worker that reports some, with the tasks that hold them.
pub(crate) fn list_gpus() -> impl Query<Output = BTreeMap<String, WorkerGpus>> {
    query("read the GPUs of workers", move |conn| {
        use leasehold_workers::dsl;
        type Row = (String, (Option<String>, Option<String>), Option<String>);
        let rows: Vec<Row> = dsl::leasehold_workers
            .select((dsl::worker_id, (dsl::machine, dsl::host), dsl::gpus))
            .filter(dsl::gpus.is_not_null())
            .load(conn)?;
        if rows.is_empty() {
            return Ok(BTreeMap::new());
        }
        // Reports lag behind claims, and a dead worker's tasks keep their devices. So the running tasks name the holders.
        let running: Vec<(String, Option<String>, Option<JsonText>)> = schedule_runs::table
            .select((
                schedule_runs::id,
                schedule_runs::leased_by,
                schedule_runs::status_evidence_refs,
            ))
            .filter(Condition("status = 'running'"))
            .order(schedule_runs::updated_at.asc())
            .load(conn)?;
        let mut holders = HashMap::new();
        for (task_id, owner, evidence) in running {
            let owner = rows.iter().find(|(worker_id, ..)| Some(worker_id) == owner.as_ref());
            let (Some((_, place, _)), Some(evidence)) = (owner, evidence) else { continue };
            for device in gpus::assigned(&evidence.0) {
                holders.insert((place, device), task_id.clone());
            }
        }
        let names = names_of(holders.values().cloned().collect()).run(conn)?;
        let report = |(worker_id, place, text): &Row| {
            let mut report: WorkerGpus = serde_json::from_str(text.as_deref()?).ok()?;
            for gpu in &mut report.devices {
                if let Some(task_id) = holders.get(&(place, gpu.id.clone())) {
                    (gpu.state, gpu.pids, gpu.processes) = (GpuState::Task, Vec::new(), Vec::new());
                    gpu.task_name = names.get(task_id).cloned();
                    gpu.task_id = Some(task_id.clone());
                }
            }
            Some((worker_id.clone(), report))
        };
        Ok(rows.iter().filter_map(report).collect())
    })
}
