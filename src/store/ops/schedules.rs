//! Schedules: storing them, and firing each one once.

use std::collections::VecDeque;

use super::cancelling::Cancel;
use super::dependencies::{After, unended};
use super::missed_runs;
use super::submits::Submit;
use super::tasks::locked_status;
use super::{Operation, fraction};
use crate::domain::missed::Span;
use crate::domain::schedule::{Overlap, ScheduledTask, Times, WRONG_CLOCK};
use crate::domain::status::Status;
use crate::domain::stored_text::{self, NO_WORKER, UNREADABLE_SCHEDULE};
use crate::domain::transition::Principal;
use crate::ids::IdSource;
use crate::store::engine::{AnyConn, Evidence, Query, Upload, on, query};
use crate::store::fragments::Condition;
use crate::store::moment::Moment;
use crate::store::prelude::*;
use crate::store::rows::Schedule;
use crate::store::schema::leasehold_schedules::dsl;

/// How long a worker leaves a schedule alone if this version cannot read its times, in seconds.
const TRY_AGAIN: f64 = 3600.0;
/// A schedule submits nothing while so many of its tasks have not ended.
const MOST_OPEN: usize = 100;

/// Stores a new schedule.
#[derive(Debug, Clone)]
pub struct AddSchedule(pub Schedule);

impl Operation for AddSchedule {
    const NAME: &'static str = "store a schedule";

    /// Whether its name was free. Otherwise nothing was written.
    type Output = bool;

    fn subject(&self) -> Option<&str> {
        Some(&self.0.name)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        let insert = on!(conn, c => c.upload(bytes_of(&self.0), |c| {
            diesel::insert_into(dsl::leasehold_schedules).values(&self.0).on_conflict_do_nothing().execute(c)
        }));
        Ok(insert? > 0)
    }
}

/// Replaces the times and the task of a schedule. Its pause and its last task stay.
#[derive(Debug, Clone)]
pub(crate) struct EditSchedule(pub Schedule);

impl Operation for EditSchedule {
    const NAME: &'static str = "edit a schedule";

    /// Whether there is such a schedule.
    type Output = bool;

    fn subject(&self) -> Option<&str> {
        Some(&self.0.name)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        let new = &self.0;
        let schedule = dsl::leasehold_schedules.find(&new.name);
        // With unchanged times, a run that is due must not be skipped.
        let retimed = schedule.filter(dsl::cron.ne(&new.cron).or(dsl::zone.ne(&new.zone)));
        diesel::update(retimed)
            .set((dsl::next_at.eq(new.next_at), dsl::note.eq(None::<String>)))
            .execute(conn)?;
        let columns = (
            dsl::cron.eq(&new.cron),
            dsl::zone.eq(&new.zone),
            dsl::catch_up.eq(new.catch_up),
            dsl::jitter.eq(new.jitter),
            dsl::overlap.eq(&new.overlap),
            dsl::task.eq(&new.task),
            dsl::variables.eq(&new.variables),
            dsl::stdin.eq(&new.stdin),
        );
        let update = diesel::update(schedule).set(columns);
        Ok(on!(conn, c => c.upload(bytes_of(new), |c| update.execute(c)))? > 0)
    }
}

fn bytes_of(schedule: &Schedule) -> usize {
    schedule.task.0.len() + schedule.stdin.as_ref().map_or(0, Vec::len)
}

/// Pauses a schedule or lets it go on, or removes it.
#[derive(Debug, Clone)]
pub struct ChangeSchedule {
    /// The name.
    pub name: String,
    /// The change.
    pub to: ScheduleChange,
}

/// A change of a schedule.
#[derive(Debug, Clone, Copy)]
pub enum ScheduleChange {
    /// It stops firing at this time.
    Paused(f64),
    /// It fires again. This is the next time.
    Resumed(f64),
    /// It is removed.
    Removed,
}

impl Operation for ChangeSchedule {
    const NAME: &'static str = "change a schedule";

    /// Whether there is such a schedule.
    type Output = bool;

    fn subject(&self) -> Option<&str> {
        Some(&self.name)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        let schedule = dsl::leasehold_schedules.find(&self.name);
        let changed = match self.to {
            ScheduleChange::Paused(at) => {
                diesel::update(schedule).set(dsl::paused_at.eq(at)).execute(conn)
            }
            ScheduleChange::Resumed(next_at) => diesel::update(schedule)
                .set((dsl::paused_at.eq(None::<f64>), dsl::next_at.eq(next_at)))
                .execute(conn),
            ScheduleChange::Removed => diesel::delete(schedule).execute(conn),
        };
        Ok(changed? > 0)
    }
}

/// Lists all schedules by name.
pub fn list_schedules() -> impl Query<Output = Vec<Schedule>> {
    query("read the schedules", move |conn| {
        dsl::leasehold_schedules.select(Schedule::as_select()).order(dsl::name.asc()).load(conn)
    })
}

/// Lists the schedules that are due. Also lists those whose last firing is far in the future, because a clock was wrong, and
/// those that an older worker has postponed.
pub fn due_schedules(now: Moment) -> impl Query<Output = Vec<Schedule>> {
    query("read which schedules fire now", move |conn| {
        let (due, wrong) = (now.of_read(conn), now.later(WRONG_CLOCK).of_read(conn));
        let active = dsl::leasehold_schedules
            .select(Schedule::as_select())
            .filter(dsl::paused_at.is_null())
            .order((dsl::next_at.asc(), dsl::name.asc()));
        let mut schedules: Vec<Schedule> = active
            .filter(dsl::next_at.nullable().le(due).or(dsl::fired_at.gt(wrong)))
            .load(conn)?;
        let noted: Vec<Schedule> = active.filter(Condition(UNREADABLE_SCHEDULE)).load(conn)?;
        for schedule in noted.into_iter().filter(is_postponed) {
            if schedules.iter().all(|due| due.name != schedule.name) {
                schedules.push(schedule);
            }
        }
        Ok(schedules)
    })
}

/// Whether a worker that cannot read this cron expression found it due, and moved it by [`TRY_AGAIN`] without firing it.
fn is_postponed(schedule: &Schedule) -> bool {
    let is_off_schedule =
        |times: Times| times.next(schedule.next_at - 1.0) != Some(schedule.next_at);
    schedule.note.as_deref().is_some_and(stored_text::is_unreadable_schedule)
        && Times::parse(&schedule.cron, &schedule.zone).is_ok_and(is_off_schedule)
}

/// Fires a schedule: moves it on to its next time, and submits its task. Both happen or neither.
#[derive(Debug, Clone)]
pub struct Fire {
    /// The name of the schedule.
    pub name: String,
    /// The firing time that this worker read. If the stored time differs, another worker was faster.
    pub seen: f64,
    /// The next time.
    pub next_at: f64,
    /// The time of this firing.
    pub fired_at: Option<f64>,
    /// The task, or why there is none.
    pub task: Result<Submit, String>,
    /// What to do if the task of the last firing has not ended. Nothing for a firing by hand.
    pub overlap: Option<Overlap>,
    /// The id of the transition with which the last task is cancelled.
    pub cancel_id: String,
    /// Now, in Unix seconds.
    pub at: f64,
}

/// The result of [`Fire`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fired {
    /// The task was submitted.
    Submitted,
    /// Nothing was submitted, for this reason.
    Nothing(String),
    /// The schedule was fired, changed or removed by somebody else. Nothing was written.
    Lost,
}

impl Fire {
    /// Decides what a due schedule does.
    pub(crate) fn due(schedule: &Schedule, now: f64, ids: &dyn IdSource) -> Fire {
        let mut fire = Fire::nothing(schedule, now, ids);
        let times = match Times::parse(&schedule.cron, &schedule.zone) {
            Ok(times) => times,
            Err(why) => {
                let task = Err(stored_text::unreadable_schedule(why));
                return Fire { next_at: now + TRY_AGAIN, task, ..fire };
            }
        };
        if schedule.fired_at.is_some_and(|at| at > now + WRONG_CLOCK) {
            let next_at = times.next(now).unwrap_or(schedule.next_at);
            let task = Err("the clock was wrong when it fired last".into());
            return Fire { next_at, fired_at: None, task, ..fire };
        }
        // A postponed firing counts from its own time, so that the catch-up rule applies to it.
        let due = if is_postponed(schedule) { f64::MIN } else { schedule.next_at };
        let Some(turn) = times.turn(due, now, schedule.catch_up) else {
            let task = Err("it never fires again".into());
            return Fire { next_at: f64::MAX, task, ..fire };
        };
        fire.next_at = turn.next_at;
        fire.fired_at = Some(turn.fired_at);
        fire.task = match turn.is_missed {
            true => Err(format!("{NO_WORKER} at {}", times.shown(turn.fired_at))),
            false => submit(schedule, now, ids).map(|mut submit| {
                if schedule.jitter > 0.0 {
                    let later = schedule.jitter * fraction(&submit.transition_id);
                    submit.settings.when.not_before = Some(now + later);
                }
                submit
            }),
        };
        fire
    }

    /// Builds a firing that a user requested. The times of the schedule do not change. Also returns the id of the task.
    pub(crate) fn by_hand(
        schedule: &Schedule,
        now: f64,
        ids: &dyn IdSource,
    ) -> Result<(String, Fire), String> {
        let submit = submit(schedule, now, ids)?;
        let id = submit.id.clone();
        let fire = Fire::nothing(schedule, now, ids);
        Ok((id, Fire { task: Ok(submit), overlap: None, ..fire }))
    }

    fn nothing(schedule: &Schedule, at: f64, ids: &dyn IdSource) -> Fire {
        Fire {
            name: schedule.name.clone(),
            seen: schedule.next_at,
            next_at: schedule.next_at,
            fired_at: schedule.fired_at,
            task: Err(String::new()),
            overlap: Some(Overlap::parse(&schedule.overlap).unwrap_or(Overlap::Skip)),
            cancel_id: ids.transition_id(),
            at,
        }
    }
}

/// The task of a schedule, as it is submitted now.
fn submit(schedule: &Schedule, at: f64, ids: &dyn IdSource) -> Result<Submit, String> {
    let variables = schedule.variables.as_ref().map(|text| text.0.as_str());
    let ScheduledTask { spec, settings, .. } = ScheduledTask::read(&schedule.task.0, variables)?;
    let (id, transition_id) = (ids.task_id(), ids.transition_id());
    let stdin = schedule.stdin.clone();
    Ok(Submit { spec, settings, stdin, id, at, transition_id, after: Vec::new() })
}

impl Operation for Fire {
    const NAME: &'static str = "fire a schedule";
    type Output = Fired;

    fn subject(&self) -> Option<&str> {
        Some(&self.name)
    }

    fn evidence(&self, fired: &Fired) -> Option<Evidence<'_>> {
        let submit = self.task.as_ref().ok().filter(|_| *fired == Fired::Submitted);
        submit.map(|submit| Evidence::Run(&submit.id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Fired> {
        // The row stays locked until the end of the transaction.
        let mine = dsl::leasehold_schedules.find(&self.name).filter(dsl::next_at.eq(self.seen));
        let moved = diesel::update(mine)
            .set((dsl::next_at.eq(self.next_at), dsl::fired_at.eq(self.fired_at)))
            .execute(conn)?;
        if moved == 0 {
            return Ok(Fired::Lost);
        }
        let schedule = dsl::leasehold_schedules.find(&self.name);
        let (last, cron, zone): (Option<String>, String, String) =
            schedule.select((dsl::last_task_id, dsl::cron, dsl::zone)).first(conn)?;
        // If an older task still runs, a firing by hand keeps `last_task_id`. Otherwise the overlap rule would miss the older
        // task.
        let is_beside = self.overlap.is_none() && !open_tasks(conn, last.clone())?.is_empty();
        let fired = self.submit(conn, last)?;
        missed_runs::record(conn, self.missed(&fired, &cron, &zone))?;
        match (&fired, &self.task) {
            (Fired::Submitted, _) if is_beside => 0,
            (Fired::Submitted, Ok(submit)) => diesel::update(schedule)
                .set((dsl::last_task_id.eq(&submit.id), dsl::note.eq(None::<String>)))
                .execute(conn)?,
            (Fired::Nothing(why), _) => {
                diesel::update(schedule).set(dsl::note.eq(why)).execute(conn)?
            }
            _ => 0,
        };
        Ok(fired)
    }
}

/// Lists the task of the last firing and the earlier tasks that it waits for, newest first. Ended tasks are left out.
pub(super) fn open_tasks(
    conn: &mut AnyConn,
    last: Option<String>,
) -> QueryResult<Vec<(String, Status)>> {
    let mut open: Vec<(String, Status)> = Vec::new();
    let mut left: VecDeque<String> = last.into_iter().collect();
    while let Some(id) = left.pop_front() {
        if open.iter().any(|(seen, _)| *seen == id) {
            continue;
        }
        // A cancelled task may have waited for an older task that still runs.
        left.extend(unended(conn, &id)?);
        let status = locked_status(conn, &id)?.filter(|status| !status.is_terminal());
        open.extend(status.map(|status| (id, status)));
    }
    Ok(open)
}

impl Fire {
    /// The times that were due and got no task.
    fn missed(&self, fired: &Fired, cron: &str, zone: &str) -> Vec<Span> {
        // Neither a firing by hand nor the repair after a wrong clock was due.
        if self.overlap.is_none() || self.seen > self.at {
            return Vec::new();
        }
        let span = |first_at, last_at, reason: &str| Span {
            schedule: self.name.clone(),
            first_at,
            last_at,
            cron: cron.into(),
            zone: zone.into(),
            reason: reason.into(),
        };
        // If the times cannot be read, `fired_at` is still that of an earlier firing.
        let due = self.fired_at.map_or(self.seen, |at| at.max(self.seen));
        // Only the last time is made up for.
        let previous = Times::parse(cron, zone).ok().and_then(|times| times.latest(due - 1.0));
        let earlier = previous.filter(|at| *at >= self.seen);
        let mut spans = Vec::from_iter(earlier.map(|at| span(self.seen, at, NO_WORKER)));
        if let Fired::Nothing(why) = fired {
            spans.push(span(due, due, why));
        }
        spans
    }

    fn submit(&self, conn: &mut AnyConn, last: Option<String>) -> QueryResult<Fired> {
        let mut submit = match &self.task {
            Ok(submit) => submit.clone(),
            Err(why) => return Ok(Fired::Nothing(why.clone())),
        };
        let Some(overlap) = self.overlap else {
            return submit.run(conn).map(|_| Fired::Submitted);
        };
        let open = open_tasks(conn, last)?;
        if open.len() >= MOST_OPEN {
            return Ok(Fired::Nothing(stored_text::backlog(MOST_OPEN)));
        }
        for (place, (id, status)) in open.into_iter().enumerate() {
            if overlap == Overlap::Skip {
                return Ok(Fired::Nothing(stored_text::overlap(&id, status.as_str())));
            }
            // Those that wait behind the newest were cancelled before.
            if overlap == Overlap::Replace && (place == 0 || status == Status::Running) {
                let by = Principal::system(format!("schedule {}", self.name));
                let (task_id, transition_id) = (id.clone(), self.cancel_id.clone());
                Cancel { task_id, by, at: self.at, transition_id }.run(conn)?;
            }
            submit.after.push(After { task_id: id, must_complete: false });
        }
        submit.run(conn).map(|_| Fired::Submitted)
    }
}
