//! Endpoints for schedules.

use std::time::Duration;

use leasehold::internal::domain::schedule::Overlap;
use leasehold::internal::domain::spec::Seconds;
use leasehold::{NewSchedule, Patch, Spec};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::server::Web;
use crate::server::answers::{Removed, Schedule, Task};
use crate::server::endpoint::{Input, Nothing};
use crate::server::forms::Unparsed;
use crate::server::problem::{Answer, Problem};

/// A schedule and its task.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ScheduleForm {
    name: String,
    /// The five fields of cron, or a macro such as @daily.
    #[schemars(extend("examples" = ["0 2 * * *"]))]
    cron: String,
    /// A time zone such as Europe/Berlin. The default is that of the server.
    zone: Option<String>,
    /// skip, queue or replace: what happens if the previous task has not ended.
    #[schemars(regex(pattern = "^(skip|queue|replace)$"))]
    overlap: Option<String>,
    /// How late a missed run may still be submitted. The default is 1h.
    catch_up: Option<Seconds>,
    /// The longest random delay of each task.
    jitter: Option<Seconds>,
    /// The task, without a name, a key or a start time.
    task: Unparsed<Spec>,
}

/// Changes to a schedule. Only the fields that are given change.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SchedulePatch {
    /// The five fields of cron, or a macro such as @daily.
    cron: Option<String>,
    /// A time zone such as Europe/Berlin.
    zone: Option<String>,
    /// skip, queue or replace: what happens if the previous task has not ended.
    #[schemars(regex(pattern = "^(skip|queue|replace)$"))]
    overlap: Option<String>,
    /// How late a missed run may still be submitted.
    catch_up: Option<Seconds>,
    /// The longest random delay of each task.
    jitter: Option<Seconds>,
    /// Changes to the task.
    task: Option<Unparsed<Patch>>,
}

impl SchedulePatch {
    fn applied_to(self, old: NewSchedule) -> Answer<NewSchedule> {
        let overlap = self.overlap.map(|word| {
            Overlap::parse(&word)
                .ok_or_else(|| Problem::invalid("overlap is skip, queue or replace"))
        });
        let duration = |given: Option<Seconds>| Duration::try_from_secs_f64(given?.0).ok();
        Ok(NewSchedule {
            name: old.name,
            cron: self.cron.unwrap_or(old.cron),
            zone: self.zone.unwrap_or(old.zone),
            overlap: overlap.transpose()?.unwrap_or(old.overlap),
            catch_up: duration(self.catch_up).unwrap_or(old.catch_up),
            jitter: duration(self.jitter).unwrap_or(old.jitter),
        })
    }
}

impl Web {
    async fn schedule(&self, name: &str) -> Answer<Schedule> {
        Ok(self.queue.schedule(name).await?.into())
    }
}

pub(super) async fn schedules(input: Input<Nothing, Nothing>) -> Answer<Vec<Schedule>> {
    Ok(input.web.queue.schedules().await?.into_iter().map(Schedule::from).collect())
}

pub(super) async fn add_schedule(input: Input<Nothing, ScheduleForm>) -> Answer<Schedule> {
    let ScheduleForm { name, cron, zone, overlap, catch_up, jitter, task } = input.body;
    let options = SchedulePatch { zone, overlap, catch_up, jitter, ..SchedulePatch::default() };
    let schedule = options.applied_to(NewSchedule::new(&name, cron))?;
    let task = input.web.prepared(input.web.new_task(task.spec()?)?).await?;
    let added = input.web.queue.add_schedule(schedule, task).await;
    added.map_err(|error| Problem::from(error).of_the_body())?;
    input.web.schedule(&name).await
}

pub(super) async fn edit_schedule(input: Input<Nothing, SchedulePatch>) -> Answer<Schedule> {
    let (schedule, mut draft) = input.web.queue.draft_schedule(&input.name).await?;
    if let Some(task) = &input.body.task {
        input.web.patch(&mut draft, &task.patch()?)?;
    }
    input.web.queue.edit_schedule(input.body.applied_to(schedule)?, draft).await?;
    input.web.schedule(&input.name).await
}

pub(super) async fn remove_schedule(input: Input<Nothing, Nothing>) -> Answer<Removed> {
    input.web.queue.remove_schedule(&input.name).await?;
    Ok(Removed { removed: input.name })
}

pub(super) async fn pause_schedule(input: Input<Nothing, Nothing>) -> Answer<Schedule> {
    input.web.queue.pause_schedule(&input.name).await?;
    input.web.schedule(&input.name).await
}

pub(super) async fn resume_schedule(input: Input<Nothing, Nothing>) -> Answer<Schedule> {
    input.web.queue.resume_schedule(&input.name).await?;
    input.web.schedule(&input.name).await
}

pub(super) async fn run_schedule(input: Input<Nothing, Nothing>) -> Answer<Task> {
    let id = input.web.queue.run_schedule(&input.name).await?;
    input.web.shown_one(&id).await
}
