//! Schedules: adding, pausing, firing by hand and removing them.

use std::time::Duration;

use jiff::tz::TimeZone;

use super::directories::catch_up;
use super::{Draft, NewTask, Queue};
use crate::domain::json;
use crate::domain::missed::{self, MissedRuns, Span};
use crate::domain::nearest::nearest;
use crate::domain::notation::excerpt;
use crate::domain::schedule::{CATCH_UP, Overlap, ScheduleRefusal, ScheduledTask, Times};
use crate::domain::settings::{When, is_name};
use crate::domain::task::TaskApplication;
use crate::error::Error;
use crate::store::ops::{
    AddSchedule, ChangeSchedule, EditSchedule, Fire, Fired, ScheduleChange, Submit, list_schedules,
    missed_spans,
};
use crate::store::{JsonText, Schedule};

/// When a schedule submits its task.
///
/// ```
/// use leasehold::{NewSchedule, NewTask, Queue};
///
/// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
/// # let dir = tempfile::tempdir()?;
/// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
/// let nightly = NewSchedule { zone: "Europe/Berlin".into(), ..NewSchedule::new("nightly", "0 2 * * *") };
/// queue.add_schedule(nightly, NewTask::agent("write the report")).await?;
/// assert_eq!(queue.schedules().await?[0].name, "nightly");
/// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
/// ```
#[derive(Debug, Clone, PartialEq)]
pub struct NewSchedule {
    /// Its name, which its tasks get too.
    pub name: String,
    /// The five fields of cron, or a word such as `@daily`.
    pub cron: String,
    /// The time zone. The default is that of this machine.
    pub zone: String,
    /// The last missed firing is made up for if it is at most this late.
    pub catch_up: Duration,
    /// Each task is delayed by a random time, at most this long.
    pub jitter: Duration,
    /// What happens if the last task has not ended.
    pub overlap: Overlap,
}

impl NewSchedule {
    /// A schedule that skips firings while its last task has not ended.
    pub fn new(name: impl Into<String>, cron: impl Into<String>) -> NewSchedule {
        NewSchedule {
            name: name.into(),
            cron: cron.into(),
            zone: zone_here(),
            catch_up: Duration::from_secs_f64(CATCH_UP),
            jitter: Duration::ZERO,
            overlap: Overlap::Skip,
        }
    }
}

/// The name of this machine's time zone. It is empty if only the rules of the zone are known.
fn zone_here() -> String {
    let zone = TimeZone::system();
    let is_utc = zone.is_unknown() || zone.to_fixed_offset().is_ok_and(|offset| offset.is_zero());
    zone.iana_name().unwrap_or(if is_utc { "UTC" } else { "" }).into()
}

/// Rejects what only a single task can have.
fn check_task(task: &NewTask) -> Result<(), ScheduleRefusal> {
    let When { not_before, expires, .. } = task.settings.when;
    let is_single = !task.after.is_empty()
        || task.settings.is_held()
        || task.settings.base_task().is_some()
        || not_before.or(expires).is_some()
        || task.app.idempotency_key.is_some()
        || task.settings.name.is_some();
    if is_single { Err(ScheduleRefusal::Task) } else { Ok(()) }
}

impl Queue {
    /// Stores a schedule. A worker submits its task each time.
    ///
    /// # Errors
    /// [`Error::Schedule`] if its name is taken or its times are not valid. Otherwise as [`Queue::submit`].
    pub async fn add_schedule(
        &self,
        schedule: NewSchedule,
        task: impl Into<NewTask>,
    ) -> Result<(), Error> {
        let task = task.into();
        check_task(&task)?;
        let mut task = self.with_base(task, &Default::default(), &mut Default::default()).await?;
        // Each run finds its own base.
        task.settings.worktree.iter_mut().for_each(|worktree| worktree.origin = None);
        self.resolve(&mut task, &Default::default(), &mut Default::default()).await?;
        let row = self.schedule_row(schedule, self.shared.checked(task)?)?;
        let name = row.name.clone();
        match self.write(AddSchedule(row)).await? {
            true => Ok(()),
            false => Err(ScheduleRefusal::Exists(name).into()),
        }
    }

    /// Copies a schedule and its task, for [`Queue::edit_schedule`].
    ///
    /// # Errors
    /// [`Error::Schedule`] if there is none with this name, or its task cannot be read.
    pub async fn draft_schedule(&self, name: &str) -> Result<(NewSchedule, Draft), Error> {
        let row = self.schedule(name).await?;
        let ScheduledTask { spec, mut settings, .. } =
            ScheduledTask::read(&row.task.0, row.variables.as_ref().map(|text| text.0.as_str()))
                .map_err(ScheduleRefusal::Unreadable)?;
        settings.name = None;
        let app = TaskApplication {
            action_kind: spec.action_kind,
            args: spec.args,
            execution_target: spec.execution_target,
            required_capabilities: spec.required_capabilities,
            library_ref: spec.library_ref,
            library_content_hash: spec.library_content_hash,
            idempotency_key: None,
        };
        let duration = |seconds| Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX);
        let schedule = NewSchedule {
            name: row.name,
            cron: row.cron,
            zone: row.zone,
            catch_up: duration(row.catch_up),
            jitter: duration(row.jitter),
            overlap: Overlap::parse(&row.overlap).unwrap_or(Overlap::Skip),
        };
        Ok((schedule, Draft::of(NewTask { settings, stdin: row.stdin, ..app.into() })))
    }

    /// Replaces the times and the task of the schedule with this name. A paused schedule stays paused, and tasks that it has
    /// already submitted do not change.
    ///
    /// # Errors
    /// As [`Queue::add_schedule`] and [`Queue::schedule`].
    pub async fn edit_schedule(&self, schedule: NewSchedule, task: Draft) -> Result<(), Error> {
        check_task(&task.task)?;
        let old = self.schedule(&schedule.name).await?;
        let row = self.schedule_row(schedule, self.checked_draft(task)?)?;
        if !self.write(EditSchedule(row)).await? {
            return Err(ScheduleRefusal::Missing { name: old.name, near: None }.into());
        }
        self.release_paths(Vec::from_iter(ScheduledTask::snapshot_in(&old.task.0))).await;
        Ok(())
    }

    fn schedule_row(&self, schedule: NewSchedule, submit: Submit) -> Result<Schedule, Error> {
        let NewSchedule { name, cron, zone, catch_up, jitter, overlap } = schedule;
        if !is_name(&name) {
            return Err(ScheduleRefusal::Name(excerpt(&name)).into());
        }
        let times = Times::parse(&cron, &zone).map_err(ScheduleRefusal::Times)?;
        let settings = submit.settings;
        let task = ScheduledTask {
            spec: submit.spec,
            name: name.clone(),
            priority: settings.when.priority,
            submitter: settings.submitter.clone(),
            settings: settings.without_values(),
        };
        let now = self.shared.clock.now();
        Ok(Schedule {
            next_at: times.next(now).ok_or(ScheduleRefusal::Never)?,
            cron,
            zone,
            catch_up: catch_up.as_secs_f64(),
            jitter: jitter.as_secs_f64(),
            overlap: overlap.as_str().into(),
            task: JsonText(json::dumps(&task)),
            variables: (!settings.env.is_empty()).then(|| JsonText(json::dumps(&settings.env))),
            stdin: submit.stdin,
            created_at: now,
            paused_at: None,
            fired_at: None,
            last_task_id: None,
            note: None,
            name,
        })
    }

    /// Lists all schedules by name.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn schedules(&self) -> Result<Vec<Schedule>, Error> {
        self.read(list_schedules()).await
    }

    /// Lists the scheduled times that got no task since a time in Unix seconds, with one entry for each schedule and cause.
    /// A schedule that is overdue now is listed with all of its times.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn missed_runs(&self, since: f64) -> Result<Vec<MissedRuns>, Error> {
        let schedules = self.schedules().await?;
        if schedules.is_empty() {
            return Ok(Vec::new());
        }
        let (mut spans, now) = (self.read(missed_spans(since)).await?, self.shared.clock.now());
        for schedule in schedules {
            let span = |at, reason| Span {
                schedule: schedule.name.clone(),
                first_at: at,
                last_at: at,
                cron: schedule.cron.clone(),
                zone: schedule.zone.clone(),
                reason,
            };
            // Older stores have only this note.
            if let Some((note, at)) = schedule.note.clone().zip(schedule.fired_at)
                && !spans.iter().any(|span| span.schedule == schedule.name && span.last_at >= at)
            {
                spans.push(span(at, note));
            }
            if schedule.paused_at.is_none() {
                spans.extend(span(schedule.next_at, String::new()).overdue(now));
            }
        }
        Ok(missed::summarize(spans, since))
    }

    /// Returns one schedule.
    ///
    /// # Errors
    /// [`Error::Schedule`] when there is none with this name.
    pub async fn schedule(&self, name: &str) -> Result<Schedule, Error> {
        let mut all = self.schedules().await?;
        if let Some(at) = all.iter().position(|schedule| schedule.name == name) {
            return Ok(all.swap_remove(at));
        }
        let near = nearest(name, all.iter().map(|schedule| schedule.name.as_str()));
        Err(ScheduleRefusal::Missing { name: name.into(), near: near.map(str::to_owned) }.into())
    }

    /// Pauses a schedule.
    ///
    /// # Errors
    /// As [`Queue::schedule`].
    pub async fn pause_schedule(&self, name: &str) -> Result<(), Error> {
        let now = self.shared.clock.now();
        self.change_schedule(name, ScheduleChange::Paused(now)).await
    }

    /// Resumes a paused schedule. Missed runs are skipped. Returns its next time in Unix seconds.
    ///
    /// # Errors
    /// As [`Queue::schedule`].
    pub async fn resume_schedule(&self, name: &str) -> Result<f64, Error> {
        let schedule = self.schedule(name).await?;
        if schedule.paused_at.is_none() {
            return Ok(schedule.next_at);
        }
        let times = Times::parse(&schedule.cron, &schedule.zone).map_err(ScheduleRefusal::Times)?;
        let next = times.next(self.shared.clock.now()).ok_or(ScheduleRefusal::Never)?;
        self.change_schedule(name, ScheduleChange::Resumed(next)).await?;
        Ok(next)
    }

    /// Removes a schedule. Its tasks stay.
    ///
    /// # Errors
    /// As [`Queue::schedule`].
    pub async fn remove_schedule(&self, name: &str) -> Result<(), Error> {
        self.change_schedule(name, ScheduleChange::Removed).await
    }

    async fn change_schedule(&self, name: &str, to: ScheduleChange) -> Result<(), Error> {
        let schedule = self.schedule(name).await?;
        self.write(ChangeSchedule { name: name.to_owned(), to }).await?;
        self.release_paths(Vec::from_iter(ScheduledTask::snapshot_in(&schedule.task.0))).await;
        Ok(())
    }

    /// Submits the task of a schedule now, even if it is paused or the last task has not ended. Returns the task's id.
    ///
    /// # Errors
    /// As [`Queue::schedule`].
    pub async fn run_schedule(&self, name: &str) -> Result<String, Error> {
        loop {
            let schedule = self.schedule(name).await?;
            let now = self.shared.clock.now();
            let (id, fire) = Fire::by_hand(&schedule, now, &*self.shared.ids)
                .map_err(ScheduleRefusal::Unreadable)?;
            catch_up(fire.task.as_ref().ok().map(|submit| &submit.settings)).await?;
            // It may fire by itself at this moment, and is then read again.
            if self.insert(fire, &[&id]).await? != Some(Fired::Lost) {
                return Ok(id);
            }
        }
    }
}
