//! Explains why a task is waiting, running or ended.

pub(crate) mod answer;
mod gpus;
mod hosts;
pub(crate) mod limits;
mod obstacles;
mod paths;
pub(crate) mod resources;
mod sandbox;
mod turns;
mod view;

pub(crate) use hosts::missing_host;
pub(crate) use limits::{BILLING, explain_with_quotas, move_advice};
pub use obstacles::UNPREPARED;
pub(crate) use obstacles::unprepared_hosts;
pub(crate) use sandbox::{SANDBOX, broken_sandboxes};
pub use view::{Key, SeenLimit, SeenWorker, Surroundings, View};

use std::fmt::Display;

use serde::Serialize;

use crate::domain::describe::quoted;
use crate::domain::scheduling::gpus::of_token as gpus_of;
use crate::domain::scheduling::host_name::HostName;
use crate::domain::scheduling::limit::{self, UNTIL_OPENED};
use crate::domain::scheduling::pause::{Pause, Scope, TaskPause};
use crate::domain::scheduling::resources::of_token as amount_of;
use crate::domain::scheduling::stagger;
use crate::domain::stored_text::{has_reopening, without_remedy};
use crate::domain::tasks::capability::{
    AGENTS, BATCHES, BEHIND, CapabilityClass, FORMATS, OURS, PAUSED, PERMITTED, SNAPSHOTS,
    WORKTREES, host_of_worker, host_token, is_derived, is_elsewhere, serves_target, studio_token,
};
use crate::domain::tasks::ending::start_failure;
use crate::domain::tasks::kinds::need_li;
use crate::domain::tasks::options::NEED_GUARDIANS;
use crate::domain::tasks::paths::of_token as path_of;
use crate::domain::tasks::status::Status;
use crate::domain::tasks::task::{COMMAND, WORKFLOW};
use crate::domain::tasks::transition::Principal;
use crate::domain::text::notation::length_in_words;
use crate::domain::text::words::short_id;

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Finding {
    /// The check's name.
    pub check: &'static str,
    /// Whether it keeps the task from starting or from succeeding.
    pub blocks: bool,
    /// The full explanation.
    pub what: String,
    /// A short explanation, for a column of a table.
    #[serde(skip)]
    pub short: Short,
}

/// A short explanation. The caller formats the time and puts it after the words.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Short {
    /// The words, such as `not before`.
    pub words: String,
    /// The time, in Unix seconds.
    pub at: Option<f64>,
}

impl<W: Into<String>> From<W> for Short {
    fn from(words: W) -> Short {
        Short { words: words.into(), at: None }
    }
}

/// The short form of the first finding that blocks the task, or else of its place in the queue. `None` if nothing is
/// wrong with a running or ended task.
pub fn short(found: &[Finding]) -> Option<&Short> {
    let first = found.iter().find(|finding| finding.blocks);
    let place = || found.iter().find(|finding| finding.check == PLACE);
    first.or_else(place).map(|finding| &finding.short)
}

/// The check for a running task's worker. It blocks if the worker is gone.
pub const OWNER: &str = "owner";
/// The check for a status in which a task cannot start.
pub const STATUS: &str = "status";
/// The check for another task that must end first.
pub const TASK: &str = "task";
/// The check for a worker on the host that a task names.
pub const HOST: &str = "named host";
/// The check for a free slot on a worker.
pub const SLOTS: &str = "slots";
/// The check for the time before which a task does not start.
pub(crate) const NOT_BEFORE: &str = "not before";
/// The check for a task's place in the queue.
const PLACE: &str = "place";
/// Stands for an awaited task of the same work, whose name would be that of the waiting task.
pub(crate) const EARLIER_TURN: &str = "its earlier turn";

/// Runs all checks that matter for the task's status.
pub fn explain(view: &View, around: &Surroundings) -> Vec<Finding> {
    let mut found = Findings::default();
    match view.status {
        Status::Queued => found.queued(view, around),
        Status::WaitingDependency | Status::RetryWait => found.waiting(view, around),
        Status::Running => found.running(view, around),
        _ => found.ended(view),
    }
    if let Some(progress) = &view.progress {
        found.say("step", progress.words(around.now));
    }
    found.0
}

/// Reports that every worker that could run a queued task is full. `slots_of` gives the concurrency of a worker.
pub(crate) fn full_workers(
    view: &View,
    around: &Surroundings,
    slots_of: impl Fn(&str) -> Option<usize>,
) -> Option<Finding> {
    let able =
        Findings::default().workers(view, around).filter(|_| view.status == Status::Queued)?;
    let full = |worker: &&SeenWorker| slots_of(&worker.id).filter(|slots| worker.running >= *slots);
    let slots = able.iter().map(full).sum::<Option<usize>>().filter(|slots| *slots > 0)?;
    let what =
        format!("no slot is free, {slots} of {slots} in use; add more with `leasehold parallel N`");
    Some(Finding { check: SLOTS, blocks: true, what, short: "waiting for a slot".into() })
}

/// Reports that a task is paused, by itself or with its batch. `word` is the name or the id that resumes it.
pub(crate) fn paused(word: &str, pause: Option<&TaskPause>, now: f64) -> Finding {
    let what = match pause {
        Some(pause @ TaskPause { since, by, reason, .. }) => {
            pause_in_words(now - since, by, pause, reason.as_deref())
        }
        None => "it is paused".into(),
    };
    let what = format!("{what}; run `leasehold resume {}`", quoted(word));
    Finding { check: "pause", blocks: true, what, short: "paused".into() }
}

/// Reports that a stacked task waits for the work of `earlier`. `stuck` names the work that needs its user first.
pub(crate) fn behind(earlier: &str, stuck: Option<&str>) -> Finding {
    let what = match stuck {
        None => format!("it starts when {earlier} is merged"),
        Some(stuck) => format!(
            "it starts when {earlier} is merged, but {stuck} needs you; see `leasehold why {}`",
            quoted(stuck)
        ),
    };
    Finding { check: TASK, blocks: true, what, short: format!("after {earlier}").into() }
}

/// Reports that a stacked task lets a merge or a repair finish first.
pub(crate) fn behind_merge(merge: &str) -> Finding {
    let what = format!("it lets {merge} finish first, to start from its result");
    Finding { check: TASK, blocks: true, what, short: format!("after {merge}").into() }
}

fn pause_in_words(
    seconds: f64,
    by: &Principal,
    scope: &dyn Display,
    reason: Option<&str>,
) -> String {
    let since = length_in_words(seconds.max(0.0).round());
    let reason = reason.map_or(String::new(), |reason| format!(": {reason}"));
    format!("paused {since} ago by {} {}: {scope}{reason}", by.kind.as_str(), by.id)
}

#[derive(Default)]
struct Findings(Vec<Finding>);

impl Findings {
    fn say(&mut self, check: &'static str, what: String) {
        self.block_if(false, check, what, "");
    }

    fn block(&mut self, check: &'static str, what: String, short: impl Into<Short>) {
        self.block_if(true, check, what, short);
    }

    fn block_if(
        &mut self,
        blocks: bool,
        check: &'static str,
        what: String,
        short: impl Into<Short>,
    ) {
        self.0.push(Finding { check, blocks, what, short: short.into() });
    }

    fn queued(&mut self, view: &View, around: &Surroundings) {
        if view.is_cancel_requested {
            self.block("cancel", "its cancellation was requested".into(), "cancel requested");
        }
        self.others(view);
        self.pauses(view, around);
        self.host(view, around);
        if view.is_scheduled {
            let what = "it belongs to a schedule, so no worker starts it";
            self.block("schedule", what.into(), "its schedule starts it");
        }
        if let Some(at) = view.wake_at.filter(|at| *at > around.now) {
            let what = format!("it can start {}", moment(at, around.now));
            self.block("not before", what, Short { words: "not before".into(), at: Some(at) });
        }
        let Some(able) = self.workers(view, around) else { return };
        if let Some(key) = &view.key {
            self.key(key, &able, around);
        }
        for name in view.needs.iter().flatten().filter_map(|token| limit::of_token(token)) {
            self.limit(name, around);
        }
        if let Some(needed) = view.needs.iter().flatten().find_map(|token| gpus_of(token)) {
            self.gpus(needed, view.ahead, &able, around);
        }
        if let Some(seconds) =
            view.needs.iter().flatten().find_map(|token| stagger::of_token(token))
        {
            self.say(
                "stagger",
                format!("its batch starts at most one task every {}", length_in_words(seconds)),
            );
        }
        // Workers do not start the tasks of schedules, so these have no place in the queue.
        if !view.is_scheduled && !self.turns(&able) {
            self.place(view.ahead);
        }
        if let Some(at) = view.expires_at {
            let what = format!("it is skipped if it is not started {}", moment(at, around.now));
            self.block_if(at <= around.now, "expiry", what, "expired");
        }
    }

    fn place(&mut self, ahead: usize) {
        let more = if ahead >= MOST_AHEAD { " or more" } else { "" };
        let what = format!("tasks ahead of it in the queue: {ahead}{more}");
        let short = match ahead {
            0 => "next".into(),
            MOST_AHEAD.. => format!("after {MOST_AHEAD} others"),
            ahead => format!("{} in line", ordinal(ahead + 1)),
        };
        self.block_if(false, PLACE, what, short);
    }

    fn pauses(&mut self, view: &View, around: &Surroundings) {
        let holds = |pause: &&Pause| pause.scope.has(&view.kind, &view.target);
        for Pause { scope, since, by, reason } in around.pauses.iter().filter(holds) {
            let what = pause_in_words(around.now - since, by, scope, reason.as_deref());
            let flag = match scope {
                Scope::Queue => String::new(),
                _ => format!(" --{} {}", scope.word(), quoted(scope.value())),
            };
            self.block("pause", format!("{what}; run `leasehold resume{flag}`"), "paused");
        }
    }

    /// Returns the workers that can run the task, or `None` if its required capabilities cannot be read.
    fn workers<'a>(
        &mut self,
        view: &View,
        around: &'a Surroundings,
    ) -> Option<Vec<&'a SeenWorker>> {
        let not_stopped =
            around.workers.iter().filter(|worker| worker.left_at.is_none() && !worker.has_died);
        let (live, dead): (Vec<_>, Vec<_>) = not_stopped.partition(|worker| worker.is_live(around));
        let stale = match dead.len() {
            0 => String::new(),
            count => format!(" ({count} stale)"),
        };
        if live.is_empty() {
            let what = format!("no worker is running{stale}: run `leasehold start`");
            self.block("worker", what, "no worker is running");
            return Some(live);
        }
        let of_live = |count: usize| format!("{count} of {} live workers{stale}", live.len());
        for kind in &view.programs.kinds {
            let count = live.iter().filter(|worker| worker.has_adapter(kind)).count();
            let (what, short) = match count {
                0 if need_li(kind) => (
                    format!(
                        "no live worker has li, which runs tasks of the kind {kind:?}: install lionagi on the machine of a worker"
                    ),
                    "no worker has li",
                ),
                0 => {
                    let advice = match [COMMAND, WORKFLOW].contains(&kind.as_str()) {
                        true => "run `leasehold start`",
                        false => "run `leasehold restart` to reload the configuration file",
                    };
                    let what = format!("no live worker runs the kind {kind:?}: {advice}");
                    (what, "no worker runs its kind")
                }
                _ => (format!("an adapter for the kind {kind:?} is on {}", of_live(count)), ""),
            };
            self.block_if(count == 0, "adapter", what, short);
        }
        for command in &view.programs.commands {
            let count = live.iter().filter(|worker| worker.allows(command)).count();
            let what = match count {
                0 => format!(
                    "no live worker allows the command {command:?}: start one with --allow-command {command}"
                ),
                count => format!("the command {command:?} is allowed by {}", of_live(count)),
            };
            let short = format!("no worker allows {command}");
            self.block_if(count == 0, "command", what, short);
        }
        let Some(needs) = &view.needs else {
            let what = "its required capabilities cannot be read, so no worker claims it";
            self.block("capabilities", what.into(), "unreadable capabilities");
            return None;
        };
        let paths: Vec<String> = needs.iter().filter_map(|token| path_of(token)).collect();
        for path in &paths {
            self.path(path, &live, of_live);
        }
        let is_advertised = |token: &&String| {
            limit::of_token(token).is_none()
                && path_of(token).is_none()
                && stagger::of_token(token).is_none()
                && ![PAUSED, BEHIND].contains(&token.as_str())
        };
        let needs: Vec<String> = needs.iter().filter(is_advertised).cloned().collect();
        let mut tokens: Vec<&String> = needs.iter().collect();
        tokens.dedup();
        for token in tokens {
            let count = live.iter().filter(|worker| worker.capabilities.contains(token)).count();
            // Every worker has these, unless something is wrong.
            if count > 0 && [OURS, PERMITTED].contains(&token.as_str()) {
                continue;
            }
            if let Some((resource, needed)) = amount_of(token) {
                self.size(resource, needed, &live);
                continue;
            }
            if is_derived(token) {
                match gpus_of(token) {
                    _ if count > 0 || HostName::of_token(token).is_some() => {}
                    Some(needed) => self.too_few_gpus(needed, &live, around),
                    None => self.lacking(token, around),
                }
                continue;
            }
            if token == PERMITTED {
                let what = "its command is not allowed by name, and others can write to the store: make the store private, or allow the command and submit it again";
                self.block("command", what.into(), "others can write to the store");
                continue;
            }
            let is_preference = around.classes.class_of(token) == CapabilityClass::Affinity;
            let what = format!("{token:?} is advertised by {}", of_live(count));
            let what = if is_preference { format!("{what}; it is a preference") } else { what };
            let short = format!("no worker has {token}");
            self.block_if(count == 0 && !is_preference, "capability", what, short);
        }
        let serves_target =
            |worker: &&&SeenWorker| serves_target(&worker.targets, &view.target, &needs);
        let count = live.iter().filter(serves_target).count();
        let what = format!("the target {:?} is served by {}", view.target, of_live(count));
        let short = format!("no worker serves {}", view.target);
        self.block_if(count == 0, "target", what, short);
        let is_able = |worker: &&&SeenWorker| {
            worker.can_start(&view.programs)
                && paths.iter().all(|path| worker.allows_path(path))
                && serves_target(worker)
                && around.classes.can_serve(&needs, &worker.capabilities)
        };
        let able: Vec<&SeenWorker> = live.iter().filter(is_able).copied().collect();
        let mut what = format!("all requirements are met by {}", of_live(able.len()));
        for (index, worker) in able.iter().take(MAX_NAMED_WORKERS).enumerate() {
            what += if index == 0 { ": " } else { ", " };
            what += &format!("{} ({} running)", worker.id, worker.running);
        }
        if able.len() > MAX_NAMED_WORKERS {
            what += &format!(" and {} more", able.len() - MAX_NAMED_WORKERS);
        }
        self.block_if(able.is_empty(), "worker", what, "no worker meets all requirements");
        let able = self.paused_hosts(able, around);
        let can_any_start = able.iter().any(|worker| worker.trouble.is_none());
        let troubles =
            able.iter().filter_map(|worker| Some((&worker.id, worker.trouble.as_ref()?)));
        for (id, trouble) in troubles.take(MAX_NAMED_WORKERS) {
            let what = format!("worker {id} cannot start tasks: {trouble}");
            self.block_if(!can_any_start, "trouble", what, "its worker cannot start tasks");
        }
        Some(able)
    }

    /// Explains a token that the user has not asked for, and that no live worker advertises.
    fn lacking(&mut self, token: &str, around: &Surroundings) {
        let (what, short) = match token {
            AGENTS | WORKTREES => {
                let what = "its options need a worker with guardians, and none is running: run `leasehold restart --supervision guardians`";
                (what.into(), "needs a worker with guardians")
            }
            BATCHES | FORMATS => {
                let what = "no running worker supports its options: run `leasehold start`";
                (what.into(), "no worker supports it")
            }
            SNAPSHOTS => {
                let what = "no running worker uses its environment snapshot, since others can write to the store: make the store private, and run `leasehold restart`";
                (what.into(), "others can write to the store")
            }
            _ if let Some(option) = super::capability::option_of(token) => {
                let or =
                    if NEED_GUARDIANS.contains(&option) { ", or have no guardians" } else { "" };
                let what = format!(
                    "the running workers are too old for its option {option}{or}: run `leasehold restart`"
                );
                (what, "needs a newer worker")
            }
            _ if token.starts_with(&studio_token("")) => {
                let what = "it runs only on the host of the Studio that queued it: run `leasehold-studio` there";
                (what.into(), "its Studio is not running")
            }
            _ => {
                let there = around
                    .workers
                    .iter()
                    .find(|worker| host_token(host_of_worker(&worker.id)) == token);
                let host =
                    there.and_then(|worker| worker.host.as_deref()).unwrap_or("another host");
                let what =
                    format!("its session or checkpoint is on {host}, where no worker is running");
                (what, "no worker on the host of its session")
            }
        };
        self.block("capability", what, short);
    }

    fn limit(&mut self, name: &str, around: &Surroundings) {
        let Some(SeenLimit { limit, used_by }) =
            around.limits.iter().find(|l| l.limit.name == name)
        else {
            return self
                .say("limit", format!("the limit {name} was removed, so it no longer applies"));
        };
        let reason = limit.reason.as_deref().map_or(String::new(), |reason| format!(" ({reason})"));
        if limit.is_closed(around.now) {
            let until = limit.closed_until.filter(|until| *until < UNTIL_OPENED);
            let opens =
                until.map_or(String::new(), |at| format!("it opens {}; ", moment(at, around.now)));
            // The reason of an account problem has its own advice.
            if let Some(why) = limit.reason.as_ref().filter(|why| has_reopening(why)) {
                let short = format!("limit {name} is closed: {}", without_remedy(why));
                return self.block("limit", format!("the limit {name} is closed: {why}"), short);
            }
            let what = format!(
                "the limit {name} is closed{reason}: {opens}`leasehold limit open {name}` opens it now"
            );
            let words = match until {
                Some(_) => format!("limit {name}{reason}, closed until"),
                None => format!("limit {name}{reason}, closed"),
            };
            return self.block("limit", what, Short { words, at: until });
        }
        let (used, slots) = (used_by.len(), limit.slots.unwrap_or(i32::MAX));
        let by: Vec<&str> = used_by.iter().take(MAX_NAMED_WORKERS).map(String::as_str).collect();
        let by = if by.is_empty() { String::new() } else { format!(": {}", by.join(", ")) };
        if limit.room(used, around.now) > 0 {
            let of = limit.slots.map_or(String::new(), |slots| format!(" of {slots}"));
            return self.say("limit", format!("the limit {name} has room, {used}{of} in use{by}"));
        }
        match usize::try_from(slots).is_ok_and(|slots| used < slots) {
            true => {
                let what = format!(
                    "the limit {name} has just opened, so tasks are starting one at a time"
                );
                self.block("limit", what, format!("limit {name}, which has just opened"));
            }
            false => {
                let what = format!("the limit {name} is full, {used} of {slots} in use{by}");
                self.block("limit", what, format!("limit {name}, {used} of {slots} in use{by}"));
            }
        }
    }

    fn key(&mut self, key: &Key, able: &[&SeenWorker], around: &Surroundings) {
        let Some((task, owner, since)) = key.held_by.first() else {
            return self.say("key", format!("no running task holds its key {:?}", key.key));
        };
        let machine = |owner: &Option<String>| {
            let worker = around.workers.iter().find(|worker| Some(&worker.id) == owner.as_ref());
            worker.and_then(|worker| worker.machine.as_deref())
        };
        let is_free = |worker: &&&SeenWorker| {
            let here = worker.machine.as_deref();
            key.held_by.iter().all(|(_, owner, _)| is_elsewhere(here, machine(owner)))
        };
        let since = since.map_or(String::new(), |since| {
            format!(" for {}", length_in_words((around.now - since).round()))
        });
        let owner = owner.as_deref().unwrap_or("nobody");
        let what = format!("its key {:?} is held by task {task} of {owner}{since}", key.key);
        match able.iter().find(is_free) {
            Some(worker) => {
                self.say(
                    "key",
                    format!("{what}, on a different machine from worker {}", worker.id),
                );
            }
            None => {
                let id = short_id(task);
                self.block("key", what, format!("waiting for key {} held by {id}", key.key));
            }
        }
    }

    fn others(&mut self, view: &View) {
        for (task, status) in &view.after {
            let status = match status.as_str() {
                "waiting_dependency" | "retry_wait" => "waiting",
                status => status,
            };
            let noun = if task == EARLIER_TURN { "" } else { "dependency " };
            let what = format!("waiting for {noun}{task}, which is {status}");
            self.block(TASK, what, format!("after {task}"));
        }
    }

    fn waiting(&mut self, view: &View, around: &Surroundings) {
        self.others(view);
        // A task that may go on at once has the time 0.
        let (wake_at, is_due) = (view.wake_at.filter(|at| *at > 0.0), view.wake_at == Some(0.0));
        let word = match (view.status, wake_at) {
            (_, None) if is_due => "waiting for a worker",
            (_, None) => "waiting",
            _ if view.is_parked => "parked until",
            (Status::RetryWait, _) => "retry at",
            _ => "not before",
        };
        let short = Short { words: word.into(), at: wake_at };
        self.block(STATUS, view.status_text(), short.clone());
        match wake_at {
            Some(at) => {
                let does = match view.status {
                    Status::RetryWait => "is requeued",
                    _ => "can start",
                };
                let what = format!("it {does} {}", moment(at, around.now));
                self.block_if(at > around.now, NOT_BEFORE, what, short);
            }
            None if is_due || !view.after.is_empty() => {}
            None => self.block("not before", "it has no start time".into(), short),
        }
        self.pauses(view, around);
        self.host(view, around);
    }

    fn running(&mut self, view: &View, around: &Surroundings) {
        let now = around.now;
        let owner = view.owner.as_deref().unwrap_or("nobody");
        let (gone, seen) = match around.workers.iter().find(|worker| worker.id == owner) {
            Some(worker) => (!worker.is_live(around), worker.last_seen(now)),
            None => (true, "which has sent no heartbeat".into()),
        };
        let what = format!("its worker is {owner}, {seen}");
        self.block_if(gone, OWNER, what, "its worker is gone");
        match view.lease_expires_at {
            Some(at) if at < now => {
                let ago = length_in_words((now - at).round());
                let what =
                    format!("its lease expired {ago} ago: the next tick of any worker recovers it");
                self.block("lease", what, "its lease expired");
            }
            Some(at) => {
                let when = moment(at, now);
                self.say("lease", format!("its lease expires {when}, unless it is renewed"));
            }
            None if view.is_kept => {
                self.say("lease", "a lock keeps its lease while its guardian is alive".into());
            }
            None => self.say("lease", "it has no lease, so no worker recovers it".into()),
        }
        if view.is_interrupted {
            let what = "none is running; the next worker stores its outcome or restarts it";
            self.block("processes", what.into(), "its processes are gone");
        }
        if view.is_cancel_requested {
            let what = "its cancellation was requested: its worker, or the one that recovers it, will stop it";
            self.block("cancel", what.into(), "cancel requested");
        }
    }

    /// The output of a failed task is not shown, because it may contain the arguments.
    fn ended(&mut self, view: &View) {
        let why = view.reason.as_deref().and_then(start_failure);
        let what = match view.exit_code {
            Some(_) if why.is_some() => {
                format!("it {}: {}", view.status_phrase(), why.unwrap_or_default())
            }
            Some(0) if view.status == Status::Failed => {
                "it failed although its own process succeeded; run `leasehold show TASK` for the reason"
                    .into()
            }
            Some(code) if view.status == Status::Failed => {
                format!(
                    "it failed with exit code {code}; run `leasehold show TASK` for its host and last output"
                )
            }
            _ => view.status_text(),
        };
        self.say("ended", what);
    }
}

/// Summarizes the findings for a task that is not submitted yet: who could claim it now, or what it would wait for.
pub fn start(found: &[Finding]) -> Finding {
    let first = found.iter().find(|finding| finding.blocks);
    let what = match first {
        Some(Finding { check, what, .. }) => format!("it would wait; {check}: {what}"),
        None => {
            let by = found.iter().filter(|finding| ["worker", PLACE].contains(&finding.check));
            let by: Vec<&str> = by.map(|finding| finding.what.as_str()).collect();
            format!("it could be claimed now; {}", by.join("; "))
        }
    };
    let short = first.map_or_else(Short::default, |finding| finding.short.clone());
    Finding { check: "start", blocks: first.is_some(), what, short }
}

/// The place of a task in the queue is counted up to this number.
pub const MOST_AHEAD: usize = 10_000;
/// The explanation names at most this many workers.
const MAX_NAMED_WORKERS: usize = 5;

impl View {
    fn status_text(&self) -> String {
        let reason = self.reason.as_deref().unwrap_or("no reason is stored");
        format!("it {}: {reason}", self.status_phrase())
    }

    fn status_phrase(&self) -> &'static str {
        match self.status {
            Status::Queued => "is queued",
            Status::WaitingDependency => "is waiting",
            Status::RetryWait => "is waiting to retry",
            Status::Running => "is running",
            Status::Completed => "completed",
            Status::Failed => "failed",
            Status::TimedOut => "timed out",
            Status::Skipped => "was skipped",
            Status::Cancelled => "was cancelled",
        }
    }
}

fn moment(at: f64, now: f64) -> String {
    // In whole minutes, if there are any.
    let unit = if at - now < 60.0 { 1.0 } else { 60.0 };
    let left = ((at - now) / unit).round() * unit;
    if at > now { format!("in {}", length_in_words(left)) } else { "now".into() }
}

/// `1st`, `2nd`, `3rd`, `4th`.
fn ordinal(number: usize) -> String {
    let ending = match (number % 10, number % 100) {
        (1, rest) if rest != 11 => "st",
        (2, rest) if rest != 12 => "nd",
        (3, rest) if rest != 13 => "rd",
        _ => "th",
    };
    format!("{number}{ending}")
}

#[cfg(test)]
mod tests;
