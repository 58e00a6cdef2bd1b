//! Decides which tasks a worker leaves to other hosts, and for how long.
//!
//! What keeps one task from working on a host holds for all tasks like it. So an obstacle applies to one of a task's [`Traits`], and
//! a host without a directory tries one task of a large batch, not each. Times are Unix seconds.

use std::collections::HashMap;

use serde::{Deserialize, Serialize};

use super::health::{LONG_RUN, MAX_STREAK, family_of, probe_delay};
use super::symptom::Symptom;
use crate::domain::erased::Sort;
use crate::domain::stored_text::{silent_exit, spawn_error, start_fault};
use crate::domain::tasks::describe::describe;
use crate::domain::tasks::ending::Ending;
use crate::domain::tasks::grounds::{CommandEnd, StartFault};
use crate::domain::tasks::kinds::COMMAND;
use crate::domain::tasks::reason::ReasonCode;
use crate::domain::tasks::settings::TaskSettings;
use crate::domain::text::cause::cause;
use crate::domain::text::fnv::fnv;
use crate::domain::text::json::Map;

/// The first and the longest delay before a start is tried again.
const BACKOFF: (f64, f64) = (60.0, 600.0);
/// After this many different obstacles in one batch, the host leaves all of it. Each row may have its own directory.
const MAX_REFUSALS: u32 = 20;
/// How long a streak or an obstacle is remembered after it has last mattered.
const MEMORY: f64 = 3600.0;
/// A host whose last attempt failed counts as working only when another attempt has run this much longer.
const DOUBT: f64 = 10.0;
/// Beside a quick failure, an attempt on the same host may just be slow to start.
const SLOW_START: f64 = 1.0;
/// How long a probe waits for a task that has not failed here yet.
const PROBE_PATIENCE: f64 = 60.0;

/// What a task has in common with others, as hashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Traits {
    pub task: u64,
    /// Its programs, its directory and its commit.
    pub start: u64,
    /// Its kind and its account.
    pub login: u64,
    /// Its batch, or else the beginning of its command.
    pub family: u64,
    pub is_of_batch: bool,
}

impl Traits {
    pub fn of(task_id: &str, kind: &str, args: &Map, settings: &TaskSettings) -> Traits {
        let hash = |text: String| {
            let hash = fnv(text.as_bytes());
            (hash ^ hash >> 64) as u64
        };
        let TaskSettings { cwd, env, shell, worktree, account, batch, .. } = settings;
        let line = if kind == COMMAND { describe(kind, args) } else { String::new() };
        let programs = (kind, first_program(&line), env.get("PATH").or(shell.get("PATH")));
        let options = &settings.options;
        let remote = settings.remote();
        let tree = (worktree, remote, settings.check_line(), settings.reply_to(), options.merge);
        // The prompts of an agent have nothing in common.
        let family = match batch {
            None if kind != COMMAND => kind.to_owned(),
            _ => family_of(batch.as_deref(), kind, args),
        };
        Traits {
            task: hash(format!("task {task_id}")),
            start: hash(format!("start {programs:?} {cwd:?} {tree:?}")),
            login: hash(format!("login {kind} {account:?} {:?}", env.keys())),
            family: hash(format!("family {family}")),
            is_of_batch: batch.is_some(),
        }
    }

    fn keys(self) -> [u64; 4] {
        [self.task, self.start, self.login, self.family]
    }

    /// The obstacle among these that holds the task back for longest.
    pub fn blocked_by(self, obstacles: &[HostObstacle]) -> Option<&HostObstacle> {
        let keys = self.keys().map(text_of);
        obstacles.iter().filter(|it| keys.contains(&it.key)).max_by_key(|it| it.retry_at)
    }
}

fn text_of(key: u64) -> String {
    format!("{key:016x}")
}

/// The first word of a command line that is no assignment.
pub(crate) fn first_program(line: &str) -> &str {
    let mut words = line.split(|c: char| c.is_whitespace() || ";&|<>".contains(c));
    words.find(|word| !word.is_empty() && !word.contains('=')).unwrap_or_default()
}

/// Why an attempt never got to its work, if another host might. `line` is its command, and `has_run` whether a process of the task
/// itself wrote the output.
pub(crate) fn start_problem(
    ending: &Ending,
    fault: Option<StartFault>,
    line: &str,
    has_run: bool,
) -> Option<String> {
    let detail = ending.error_detail.as_deref()?;
    let lines: Vec<&str> = detail.lines().filter(|line| !line.trim().is_empty()).collect();
    let (first, last) = (*lines.first()?, *lines.last()?);
    if ending.reason.code != ReasonCode::EXIT_NONZERO {
        return None;
    }
    if ending.exit_code == 127 {
        // A later command of the line may come after real work.
        let program = first_program(line);
        let is_missing = ["not found", "command not found", "No such file or directory"]
            .iter()
            .any(|why| first.ends_with(&format!(" {program}: {why}")));
        return (is_missing && lines.len() == 1)
            .then(|| format!("there is no program {program:?}"));
    }
    let why = spawn_error(first).or_else(|| spawn_error(last)).filter(|_| !has_run)?;
    match fault.or_else(|| start_fault(why)) {
        None | Some(StartFault::Setup(CommandEnd::Unstarted(_))) => Some(why.into()),
        Some(StartFault::Setup(end)) if end.is_unstarted() && lines.len() > 1 => {
            Some(format!("the setup command failed: {last}"))
        }
        Some(_) => None,
    }
}

/// The error of an attempt by which hosts are compared. `detail` is the end of its output.
pub(crate) fn error_of(detail: &str, exit_code: i32) -> String {
    cause(detail, exit_code).unwrap_or_else(|| silent_exit(exit_code))
}

/// Why a worker leaves some tasks to other hosts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct HostObstacle {
    /// The fault, with advice for its repair.
    pub reason: String,
    /// When the worker tries such a task again, in Unix seconds.
    pub retry_at: i64,
    /// A hash that identifies the affected tasks.
    pub(crate) key: String,
}

/// The latest attempts of a family on one host.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(crate) struct Siblings {
    pub is_here: bool,
    /// For how long the oldest running one has run.
    pub running_for: Option<f64>,
    /// Whether the last one that ended has succeeded.
    pub has_succeeded: Option<bool>,
    /// The error of the last one that failed, and how long ago that was.
    pub failure: Option<(Symptom, f64)>,
}

impl Siblings {
    /// Whether the family works there. If all its tasks are broken, no attempt outlives two failures of this duration.
    fn work(self, duration: f64) -> bool {
        let margin = match (self.is_here, self.has_succeeded) {
            (false, Some(true)) => return true,
            (false, Some(false)) => DOUBT,
            (false, None) => 0.0,
            (true, _) => SLOW_START,
        };
        self.running_for.is_some_and(|seconds| seconds > 2.0 * duration + margin)
    }
}

/// The errors on other hosts during about the last three failures of this duration.
fn symptoms_elsewhere(hosts: &[Siblings], duration: f64) -> Vec<Symptom> {
    let failures = hosts.iter().filter(|host| !host.is_here).filter_map(|host| host.failure);
    let recent = failures.filter(|(_, age)| *age <= f64::from(MAX_STREAK) * duration + DOUBT);
    recent.map(|(symptom, _)| symptom).collect()
}

#[derive(Debug)]
struct Obstacle {
    reason: String,
    until: f64,
    /// How many tries have failed since the first.
    retries: i32,
    /// Present if the host is set aside, where each try may cost a task.
    aside: Option<Aside>,
}

impl Obstacle {
    /// When it stops holding back a task, or all tasks. One that has failed here would prove nothing as a probe.
    fn end(&self, task: Option<u64>) -> f64 {
        let has_failed = |it: &Aside| task.is_none_or(|task| it.failed.contains(&task));
        let waits = self.aside.as_ref().is_some_and(|it| it.probe.is_none() && has_failed(it));
        self.until + if waits { PROBE_PATIENCE } else { 0.0 }
    }
}

#[derive(Debug)]
struct Aside {
    /// How long the last failure took, and its error.
    duration: f64,
    symptom: Symptom,
    /// The number of failures in a row, and the latest of their tasks.
    streak: u32,
    failed: Vec<u64>,
    /// The task that is running as a probe.
    probe: Option<u64>,
}

/// What a family has met on this host since its last success.
#[derive(Debug, Default)]
struct Streak {
    /// The latest tasks that failed quickly and are not forgiven, by their ids and hashes.
    failed: Vec<(String, u64)>,
    /// The number of all quick failures.
    length: u32,
    refusals: u32,
    at: f64,
}

/// The obstacles of one worker.
#[derive(Debug, Default)]
pub(crate) struct Obstacles {
    all: HashMap<u64, Obstacle>,
    streaks: HashMap<u64, Streak>,
}

impl Obstacles {
    pub fn are_active(&self, now: f64) -> bool {
        self.all.values().any(|obstacle| now < obstacle.end(None))
    }

    /// Why the worker must not claim this task now.
    pub fn reason_for(&self, traits: Traits, now: f64) -> Option<&str> {
        let active = |key| self.all.get(&key).filter(|it| now < it.end(Some(traits.task)));
        traits.keys().into_iter().find_map(active).map(|obstacle| obstacle.reason.as_str())
    }

    /// Lets a claimed task start, or returns why not. On a host that is set aside, it becomes the only probe.
    pub fn admit(&mut self, traits: Traits, now: f64) -> Result<(), String> {
        self.forget(now);
        if let Some(reason) = self.reason_for(traits, now) {
            return Err(reason.into());
        }
        if let Some(Obstacle { aside: Some(aside), until, .. }) = self.all.get_mut(&traits.family) {
            (aside.probe, *until) = (Some(traits.task), now + LONG_RUN);
        }
        Ok(())
    }

    /// Records that tasks with this one of their traits cannot start here.
    pub fn raise(&mut self, key: u64, reason: &str, now: f64) {
        let before = self.all.get(&key);
        // Tasks that were claimed together fail together.
        if before.is_none_or(|obstacle| obstacle.until <= now) {
            let retries = before.map_or(0, |obstacle| obstacle.retries + 1);
            let until = now + (BACKOFF.0 * 2f64.powi(retries)).min(BACKOFF.1);
            self.all.insert(key, Obstacle { reason: reason.into(), until, retries, aside: None });
        }
    }

    /// Records that a task lacks a program, a directory or a commit here.
    pub fn refuse(&mut self, traits: Traits, reason: &str, now: f64) {
        if traits.is_of_batch && self.reason_for(traits, now).is_none() {
            let streak = self.streaks.entry(traits.family).or_default();
            (streak.refusals, streak.at) = (streak.refusals + 1, now);
            if streak.refusals >= MAX_REFUSALS {
                streak.refusals = 0;
                let reason = format!("{MAX_REFUSALS} tasks of the batch could not start: {reason}");
                self.raise(traits.family, &reason, now);
            }
        }
        self.raise(traits.start, reason, now);
    }

    /// Records a success or a long run. Returns whether that ends an obstacle.
    pub fn worked(&mut self, traits: Traits) -> bool {
        self.streaks.remove(&traits.family);
        traits.keys().iter().filter(|key| self.all.remove(key).is_some()).count() > 0
    }

    /// Records a quick failure. Returns whether there were enough in a row to compare this host with the others.
    pub fn failed(&mut self, traits: Traits, task_id: &str, now: f64) -> bool {
        let Streak { failed, length, at, .. } = self.streaks.entry(traits.family).or_default();
        failed.push((task_id.into(), traits.task));
        failed.drain(..failed.len().saturating_sub(MAX_STREAK as usize));
        (*length, *at) = (length.saturating_add(1), now);
        failed.len() == MAX_STREAK as usize
    }

    /// Sets this host aside for a failing family that works elsewhere. Returns the latest failed tasks if it is set aside.
    pub fn blame(
        &mut self,
        traits: Traits,
        (error, duration): (&str, f64),
        hosts: &[Siblings],
        now: f64,
    ) -> Option<Vec<String>> {
        let (streak, symptom) = (self.streaks.get_mut(&traits.family)?, Symptom::of(error));
        if symptom.blames_tasks(streak.length, &symptoms_elsewhere(hosts, duration)) {
            streak.failed.clear();
            self.all.retain(|key, it| *key != traits.family || it.aside.is_none());
            return None;
        }
        let (ids, failed) = streak.failed.iter().cloned().unzip();
        let aside = Aside { duration, symptom, streak: streak.length, failed, probe: None };
        let works = |here| hosts.iter().any(|host| host.is_here == here && host.work(duration));
        let before = self.all.get(&traits.family).and_then(|it| Some((it, it.aside.as_ref()?)));
        let retries = match before {
            Some((it, aside)) if aside.probe == Some(traits.task) => Some(it.retries + 1),
            Some(_) => None,
            // With a working sibling on this host, the fault is that of the tasks or of one device.
            None => Some((works(false) && !works(true)).then_some(0)?),
        };
        if let Some(retries) = retries {
            let reason = format!(
                "it is set aside, since such tasks keep failing there but work on another host: {error}"
            );
            let until = now + probe_delay(retries);
            self.all.insert(traits.family, Obstacle { reason, until, retries, aside: Some(aside) });
        }
        Some(ids)
    }

    /// The families for which this host is set aside.
    pub fn set_aside(&self) -> Vec<u64> {
        self.all.iter().filter(|(_, it)| it.aside.is_some()).map(|(family, _)| *family).collect()
    }

    /// Takes the blame back if the family now fails on the other hosts too, or with the same error on one.
    pub fn review(&mut self, family: u64, hosts: &[Siblings]) {
        let Some(Obstacle { aside: Some(aside), .. }) = self.all.get(&family) else { return };
        let others = || hosts.iter().filter(|host| !host.is_here);
        let fails_everywhere = others().any(|host| host.has_succeeded == Some(false))
            && !others().any(|host| host.work(aside.duration));
        let elsewhere = symptoms_elsewhere(hosts, aside.duration);
        if fails_everywhere || aside.symptom.blames_tasks(aside.streak, &elsewhere) {
            self.all.remove(&family);
            self.streaks.entry(family).and_modify(|streak| streak.failed.clear());
        }
    }

    /// Drops what no longer matters. A probe that has run for long without failing clears its host.
    pub fn forget(&mut self, now: f64) {
        self.streaks.retain(|_, streak| now < streak.at + MEMORY);
        self.all.retain(|_, obstacle| {
            let has_probe = obstacle.aside.as_ref().is_some_and(|aside| aside.probe.is_some());
            now < obstacle.until + if has_probe { 0.0 } else { MEMORY }
        });
    }

    /// The active obstacles, those that last longest first.
    pub fn report(&self, now: f64) -> Vec<HostObstacle> {
        let active = self.all.iter().filter(|(_, obstacle)| now < obstacle.until);
        let described = |(key, obstacle): (&u64, &Obstacle)| HostObstacle {
            reason: obstacle.reason.clone(),
            retry_at: obstacle.until.ceil() as i64,
            key: text_of(*key),
        };
        let mut all: Vec<HostObstacle> = active.map(described).collect();
        all.sort_with(|a, b| (b.retry_at, &b.key).cmp(&(a.retry_at, &a.key)));
        all
    }
}

#[cfg(test)]
mod tests;
