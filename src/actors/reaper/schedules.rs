//! Fires the schedules whose time has come.

use tracing::info;

use crate::actors::services::Services;
use crate::store::ops::{Fire, Fired, due_schedules};
use crate::store::{Lane, StoreError};

/// Fires each schedule that is due. Returns how many tasks were submitted. Other workers may do the same at this moment.
pub(super) async fn fire_due(services: &Services) -> Result<usize, StoreError> {
    let due = services.reader.abridged(false).read(due_schedules(services.lease_now())).await?;
    if due.is_empty() {
        return Ok(0);
    }
    let now = services.look_at_clock(|clock| clock.steady()).await?.wall;
    let mut submitted = 0;
    for schedule in due {
        let fire = Fire::due(&schedule, now, &*services.ids);
        let task_id = fire.task.as_ref().ok().map(|submit| submit.id.clone());
        let name = schedule.name;
        match services.writer.write(fire, Lane::Second).await? {
            Fired::Submitted => {
                submitted += 1;
                // The firing may have cancelled the previous task, and a worker is not woken by its own writes.
                services.due.lease_check.notify_one();
                info!(schedule = name, task_id, "the schedule fired");
            }
            Fired::Nothing(why) => info!(schedule = name, why, "the schedule submits nothing"),
            Fired::Lost => {}
        }
    }
    Ok(submitted)
}
