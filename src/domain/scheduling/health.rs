//! Decides when a resource that tasks run on, such as a device, is set aside. [`obstacles`](super::obstacles) does so for hosts.
//!
//! A broken resource fails tasks faster than the others finish them, so it would get most of the queue. Broken tasks look the
//! same at first. So a resource is blamed only while a sibling of its tasks works on another one, and is probed from time to time.
//! It is not blamed for a [`Symptom`] that the siblings have on another one too.
//!
//! Resources, tasks and families of siblings are names, and times are Unix seconds.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::retry::Excuse;
use super::symptom::Symptom;
use crate::domain::tasks::describe::describe;
use crate::domain::tasks::payload::canonical_hash;
use crate::domain::text::json::Map;

/// A resource is set aside after this many quick failures in a row.
pub(super) const MAX_STREAK: u32 = 3;
/// An attempt that runs this long shows that its resources work. Loading a framework and its data can take a minute.
pub(crate) const LONG_RUN: f64 = 120.0;
/// The delay before the first probe, its growth and its cap. It grows fast, since each probe may cost a task.
const INITIAL_BACKOFF: f64 = 60.0;
const BACKOFF_FACTOR: f64 = 4.0;
const MAX_BACKOFF: f64 = 4.0 * 3600.0;
/// How long after a quick failure a task waits for another resource, although its own is free.
const RETRY_PATIENCE: f64 = 10.0;
/// How many failures are remembered.
const MAX_FAILURES: usize = 128;

/// What the attempts on some resources have shown about them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Health {
    resources: BTreeMap<String, Record>,
    running: Vec<Run>,
    /// Those of tasks that have not succeeded since, oldest first.
    failures: Vec<Failure>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Record {
    /// The quick failures in a row.
    streak: u32,
    /// How many of them are forgiven: all up to the last one whose error also occurred elsewhere.
    forgiven: u32,
    /// When the last of them started and ended.
    last_failure: (f64, f64),
    /// When an attempt last succeeded, or ended after a long run.
    worked_at: Option<f64>,
    /// The family of that attempt.
    worked_for: String,
    aside: Option<Aside>,
}

/// Why a resource is set aside, and until when.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Aside {
    pub since: f64,
    /// The quick failures in a row, including probes.
    pub failures: u32,
    /// The last error. Empty if the task printed none.
    pub error: String,
    /// The other resources of the last failed attempt. One of them may be the broken one.
    pub shared_with: Vec<String>,
    pub probe_at: f64,
    failed_probes: i32,
    /// Another resource has worked since this time, which is why this one is blamed.
    compared_since: f64,
}

/// An attempt whose end is not recorded yet.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Run {
    pub task: String,
    pub resources: Vec<String>,
    family: String,
    /// When its processes were first seen to be gone.
    pub gone_at: Option<f64>,
    started_at: f64,
    is_long: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Failure {
    task: String,
    resources: Vec<String>,
    family: String,
    symptom: Symptom,
    at: f64,
    is_quick: bool,
    /// Whether it counts towards the task's limit of failures.
    is_counted: bool,
}

/// How an attempt ended.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum End<'a> {
    Succeeded,
    /// It failed with this error.
    Failed(&'a str),
    /// It failed on a resource that is known to be down.
    Down,
    /// The end says nothing about the resources, like a cancel.
    Other,
}

/// The tasks of a batch are siblings, and so are others whose commands begin with the same two words, such as `python train.py`.
pub(crate) fn family_of(batch: Option<&str>, kind: &str, args: &Map) -> String {
    let start = || describe(kind, args).split_whitespace().take(2).collect::<Vec<_>>().join(" ");
    // A command may hold secrets.
    batch.map_or_else(|| canonical_hash(&start()), str::to_owned)
}

/// The seconds until the next probe of a resource that is set aside.
pub(super) fn probe_delay(failed_probes: i32) -> f64 {
    (INITIAL_BACKOFF * BACKOFF_FACTOR.powi(failed_probes)).min(MAX_BACKOFF)
}

impl Health {
    /// Records the start of an attempt. Tasks of one `family` are expected to work or fail alike.
    pub fn begin(&mut self, task: &str, family: &str, resources: Vec<String>, now: f64) {
        self.running.retain(|run| run.task != task);
        self.running.push(Run {
            task: task.into(),
            family: family.into(),
            resources,
            started_at: now,
            ..Run::default()
        });
    }

    /// The attempts whose end is not recorded yet.
    pub fn running(&self) -> &[Run] {
        &self.running
    }

    /// The resources that have had an attempt.
    pub fn resources(&self) -> impl Iterator<Item = &str> {
        self.resources
            .keys()
            .chain(self.running.iter().flat_map(|run| &run.resources))
            .map(String::as_str)
    }

    /// Drops the attempts that `keep` rejects, and clears the resources of those that have run for long.
    pub fn update(&mut self, now: f64, keep: impl FnMut(&mut Run) -> bool) {
        self.running.retain_mut(keep);
        for run in self.running.iter_mut().filter(|run| !run.is_long) {
            run.is_long = run.gone_at.unwrap_or(now) - run.started_at >= LONG_RUN;
            for name in run.resources.iter().filter(|_| run.is_long) {
                self.resources.insert(name.clone(), Record::working(&run.family, now));
            }
        }
    }

    /// Records the end of an attempt. `usable` has the resources that its task could use, as for [`Health::set_aside`].
    pub fn end(&mut self, task: &str, end: End<'_>, usable: &[String], now: f64) -> Excuse {
        self.update(now, |_| true);
        let Some(index) = self.running.iter().position(|run| run.task == task) else {
            return Excuse::default();
        };
        let run = self.running.remove(index);
        if end == End::Succeeded || run.is_long && end != End::Down {
            let working = |name: &String| (name.clone(), Record::working(&run.family, now));
            self.resources.extend(run.resources.iter().map(working));
        }
        let symptom =
            if let End::Failed(error) = end { Symptom::of(error) } else { Symptom::default() };
        let is_suspect = match end {
            End::Other => return Excuse::default(),
            End::Succeeded => {
                self.failures.retain(|failure| failure.task != task);
                return Excuse::default();
            }
            End::Down => true,
            End::Failed(_) if run.is_long => false,
            End::Failed(error) => {
                self.acquit(&run, error);
                self.blame(&run, error, now)
            }
        };
        let aside = self.set_aside(usable);
        let is_aside = |resources: &[String]| resources.iter().any(|it| aside.contains_key(it));
        let mut excuse = Excuse { is_excused: is_aside(&run.resources), refunded: 0 };
        // With nowhere else to go, more attempts would not help the task.
        let is_other = |name: &String| !run.resources.contains(name) && !aside.contains_key(name);
        excuse.is_excused |= is_suspect && usable.iter().any(is_other);
        for earlier in self.failures.iter_mut().filter(|it| it.task == task && it.is_counted) {
            earlier.is_counted = !(earlier.is_quick && is_aside(&earlier.resources));
            excuse.refunded += u32::from(!earlier.is_counted);
        }
        let Run { task, resources, family, is_long, .. } = run;
        let (is_quick, is_counted) = (!is_long, !excuse.is_excused);
        self.failures.push(Failure {
            task,
            resources,
            family,
            symptom,
            at: now,
            is_quick,
            is_counted,
        });
        self.failures.drain(..self.failures.len().saturating_sub(MAX_FAILURES));
        excuse
    }

    /// Counts a quick failure against the resources of its attempt. Returns whether one of them keeps failing while others work.
    fn blame(&mut self, run: &Run, error: &str, now: f64) -> bool {
        // A failed probe says nothing about the resources that went with it.
        let is_probe = self.is_probe(run);
        let mut is_suspect = false;
        for name in &run.resources {
            let mut record = self.resources.get(name).cloned().unwrap_or_default();
            if is_probe && record.aside.is_none() {
                continue;
            }
            let (started_at, ended_at) = record.last_failure;
            (record.streak, record.last_failure) = (record.streak + 1, (run.started_at, now));
            let elsewhere = self.symptoms_beside(run, started_at.max(run.started_at - LONG_RUN));
            if Symptom::of(error).blames_tasks(record.streak, &elsewhere) {
                (record.forgiven, record.aside) = (record.streak, None);
            }
            let counted = record.streak.saturating_sub(record.forgiven);
            is_suspect |= counted > 1
                && self.working_since(ended_at, Some(run)).any(|other| other.streak == 0);
            // If all tasks are broken, no attempt elsewhere outlives two of them.
            let is_outlived = self.working_since(started_at, Some(run)).next().is_some();
            match &mut record.aside {
                Some(aside) => aside.failed_probes += i32::from(run.started_at >= aside.since),
                None if counted >= MAX_STREAK && is_outlived => {
                    record.aside =
                        Some(Aside { since: now, compared_since: started_at, ..Aside::default() });
                }
                None => {}
            }
            if let Some(aside) = &mut record.aside {
                aside.probe_at = now + probe_delay(aside.failed_probes);
                (aside.failures, aside.error) = (record.streak, error.into());
                aside.shared_with =
                    run.resources.iter().filter(|it| *it != name).cloned().collect();
            }
            self.resources.insert(name.clone(), record);
        }
        is_suspect
    }

    /// The errors with which siblings of an attempt have failed quickly on other resources, since this time.
    fn symptoms_beside(&self, run: &Run, time: f64) -> Vec<Symptom> {
        let recent = self.failures.iter().filter(|it| it.is_quick && it.at >= time);
        let is_beside = |it: &&Failure| {
            it.family == run.family && !run.resources.iter().any(|name| it.is_on(name))
        };
        recent.filter(is_beside).map(|failure| failure.symptom).collect()
    }

    /// Takes back the blame of other resources, if this quick failure shows that the tasks are at fault.
    fn acquit(&mut self, run: &Run, error: &str) {
        if self.is_probe(run) {
            return;
        }
        let has_just_worked = |name: &String| {
            self.resources.get(name).is_some_and(|it| it.streak == 0 && it.worked_at.is_some())
        };
        let is_on_good_resources = run.resources.iter().all(has_just_worked);
        let is_acquitted = |name: &String, aside: &Aside| {
            let is_telling = !error.is_empty() || self.failure_of(&run.task, name).is_some();
            // However long the streak, a resource that has just worked is unlikely to have the same fault.
            let streak = if is_on_good_resources { 0 } else { aside.failures };
            is_telling && Symptom::of(&aside.error).blames_tasks(streak, &[Symptom::of(error)])
                || self.working_since(aside.compared_since, None).next().is_none()
        };
        let names = self.resources.keys();
        let names = names.filter(|name| self.aside(name).is_some_and(|it| is_acquitted(name, it)));
        for name in names.cloned().collect::<Vec<_>>() {
            self.resources.remove(&name);
        }
    }

    /// The resources in service that have been running an attempt since this time, or on which one has worked since.
    /// With `beside`, only the siblings of that attempt count, on other resources.
    fn working_since(&self, time: f64, beside: Option<&Run>) -> impl Iterator<Item = Record> {
        let counts = move |family: &str| beside.is_none_or(|run| run.family == family);
        let running =
            self.running.iter().filter(move |run| run.started_at <= time && counts(&run.family));
        let worked = self
            .resources
            .iter()
            .filter(move |(_, it)| it.worked_at >= Some(time) && counts(&it.worked_for));
        let names = running.flat_map(|run| &run.resources).chain(worked.map(|(name, _)| name));
        let others =
            names.filter(move |name| beside.is_none_or(|run| !run.resources.contains(name)));
        others
            .map(|name| self.resources.get(name).cloned().unwrap_or_default())
            .filter(|it| it.aside.is_none())
    }

    fn is_probe(&self, run: &Run) -> bool {
        run.resources.iter().any(|name| self.aside(name).is_some())
    }

    fn aside(&self, resource: &str) -> Option<&Aside> {
        self.resources.get(resource)?.aside.as_ref()
    }

    fn failure_of(&self, task: &str, resource: &str) -> Option<&Failure> {
        self.failures.iter().rfind(|it| it.task == task && it.is_on(resource))
    }

    /// Those of the `usable` resources that are set aside. That is never all of them.
    pub fn set_aside(&self, usable: &[String]) -> BTreeMap<String, Aside> {
        let with_aside = |name: &String| Some((name.clone(), self.aside(name)?.clone()));
        let mut aside: BTreeMap<String, Aside> = usable.iter().filter_map(with_aside).collect();
        if usable.iter().all(|name| aside.contains_key(name))
            && let Some(last) =
                usable.iter().max_by(|a, b| aside[*a].since.total_cmp(&aside[*b].since))
        {
            aside.remove(last);
        }
        aside
    }

    /// Whether a resource that is set aside gets one task now.
    pub fn is_probe_due(&self, resource: &str, now: f64) -> bool {
        let is_busy = self.running.iter().any(|run| run.resources.iter().any(|it| it == resource));
        // After the clock was set back, the delay could be of any length.
        let is_due = |aside: &Aside| !(aside.probe_at - MAX_BACKOFF..aside.probe_at).contains(&now);
        !is_busy && self.aside(resource).is_some_and(is_due)
    }

    /// Makes the probes of these resources due, and resets their backoff.
    pub fn probe_soon(&mut self, resources: &[String], now: f64) {
        let records = self.resources.iter_mut().filter(|(name, _)| resources.contains(name));
        for aside in records.filter_map(|(_, record)| record.aside.as_mut()) {
            (aside.probe_at, aside.failed_probes) = (now, 0);
        }
    }

    /// Orders the free resources for a task. The lowest is the best.
    pub fn rank(&self, task: &str, resource: &str) -> impl Ord + use<> {
        let streak = self.resources.get(resource).map_or(0, |record| record.streak);
        (self.aside(resource).is_some(), self.failure_of(task, resource).is_some(), streak)
    }

    /// Whether a task had better wait for another resource. One that has failed anywhere would prove nothing as a probe.
    pub fn avoids(&self, task: &str, resource: &str, now: f64) -> bool {
        let is_probe = self.aside(resource).is_some();
        self.failures.iter().filter(|it| it.task == task && it.is_quick).any(|failure| {
            is_probe
                || failure.is_on(resource) && (0.0..RETRY_PATIENCE).contains(&(now - failure.at))
        })
    }

    /// The tasks that have failed on a resource since it last worked, newest first.
    pub fn failed_tasks(&self, resource: &str) -> impl Iterator<Item = &str> {
        let worked_at = self.resources.get(resource).and_then(|record| record.worked_at);
        let is_since = move |it: &&Failure| it.is_on(resource) && Some(it.at) > worked_at;
        self.failures.iter().rev().filter(is_since).map(|failure| failure.task.as_str())
    }
}

impl Record {
    fn working(family: &str, now: f64) -> Record {
        Record { worked_at: Some(now), worked_for: family.into(), ..Record::default() }
    }
}

impl Failure {
    fn is_on(&self, resource: &str) -> bool {
        self.resources.iter().any(|name| name == resource)
    }
}

#[cfg(test)]
mod tests;
