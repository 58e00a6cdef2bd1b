//! Random sequences of operations, compared with the oracle: a reference model of the store in memory. At the end the
//! consistency check must find no fault.

mod after;
mod oracle;

use std::collections::HashSet;

use leasehold::internal::domain::capability::CapabilityClasses;
use leasehold::internal::domain::claim_plan::{Offer, in_queue_order};
use leasehold::internal::domain::dispatch::DispatchStatus;
use leasehold::internal::domain::ending::{EndedBy, Ending, Execution, Usage};
use leasehold::internal::domain::idempotency_key::IdempotencyKey;
use leasehold::internal::domain::notification::Notify;
use leasehold::internal::domain::pause::{Pause, Pauses, Scope};
use leasehold::internal::domain::reason::{Reason, ReasonCode};
use leasehold::internal::domain::retry::RetryPolicy;
use leasehold::internal::domain::run::Attempt;
use leasehold::internal::domain::settings::{TaskSettings, When};
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::task::TaskSpec;
use leasehold::internal::domain::transition::{
    Patch, Precondition, Principal, Transition, TransitionResult,
};
use leasehold::internal::store::ops::{
    Adopt, AttemptEnd, Cancel, Cancelled, ChangeStatus, Claim, ClaimOutcome, Counted, Finish, Loss,
    Outcome, PageStart, Paused, Reap, Rejected, RemoveEvents, Renew, Resume, START, StorePause,
    Submit, SubmitTasks, Submitted, Verify, WakeTask, claimable_tasks, due_tasks, expired_leases,
    find_task, list_pauses, ready_classes, ready_tasks, task_history,
};
use leasehold::internal::store::{Operation, Query, Store};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config as Cases, TestCaseError, TestRunner};
use testkit::places::{Engine, NOW, Place, engines};

use self::after::Sent;
use self::oracle::{AttemptOutcome, BACKOFF, MAX_LOST_LEASES, MAX_SENDS, Oracle, Task, agrees};
use crate::store::kit::{self, task};

/// How long a lease lasts.
const TTL: f64 = 10.0;

/// The options of a submitted task. Times are in seconds from now.
#[derive(Debug, Clone)]
struct TaskOptions {
    key: Option<u8>,
    payload: u8,
    after: Option<u8>,
    expires: Option<u8>,
    priority: i32,
    exclusive: bool,
    max_failures: u32,
    notify_within: Option<u8>,
}

#[derive(Debug, Clone)]
enum Action {
    Submit(TaskOptions),
    SubmitMany(Vec<TaskOptions>, bool),
    ClaimNext(u8),
    Claim(Chosen, u8),
    Finish(Chosen, Seen, AttemptOutcome, u32),
    Renew(u8, u8),
    Adopt(Chosen, u8, u8, Seen),
    Cancel(Chosen),
    Reap,
    Wake,
    Change { task: Chosen, from: Option<Status>, to: Status, attempt: Option<Seen> },
    Pause(usize),
    Resume(usize),
    RecordSteps(Chosen, Seen, i32),
    TakeNotification(Index, Seen, u8),
    SettleNotification(Index, Seen, Sent),
    ResendNotification(Index),
    ChangeNotification(Index, DispatchStatus),
    Retry(Chosen),
    Prune(u32, bool),
    RemoveEvents(u8),
    Sleep(u8),
    Reopen,
}

/// The scope of a pause. The last two pause no task, since all tasks have the kind `agent` and the target `host`.
fn scope(number: usize) -> Scope {
    let kind = |name| Scope::kind(name).unwrap();
    let target = |name| Scope::target(name).unwrap();
    [Scope::Queue, kind("agent"), target("host"), kind("flow"), target("daytona")][number].clone()
}

/// The choice of a task. Usually the task has the status that the action needs, so that most actions succeed.
#[derive(Debug, Clone)]
struct Chosen {
    among: Index,
    any: bool,
}

/// Whether the caller has seen the newest attempt.
#[derive(Debug, Clone, Copy)]
enum Seen {
    Newest,
    Previous,
}

impl Seen {
    fn of(self, number: i32) -> i32 {
        match self {
            Seen::Newest => number,
            Seen::Previous => number - 1,
        }
    }

    fn attempt(self, of: &Task) -> i32 {
        self.of(of.attempt)
    }
}

fn task_options() -> impl Strategy<Value = TaskOptions> {
    let moment = || prop::option::weighted(0.2, 0..20_u8);
    let options = (
        prop::option::weighted(0.3, 0..4_u8),
        0..2_u8,
        moment(),
        moment(),
        -1..2_i32,
        prop::bool::weighted(0.2),
        0..6_u32,
        prop::option::of(0..60_u8),
    );
    options.prop_map(
        |(key, payload, after, expires, priority, exclusive, max_failures, notify_within)| {
            TaskOptions {
                key,
                payload,
                after,
                expires,
                priority,
                exclusive,
                max_failures,
                notify_within,
            }
        },
    )
}

fn action() -> impl Strategy<Value = Action> {
    let seen = || prop_oneof![9 => Just(Seen::Newest), 1 => Just(Seen::Previous)];
    let outcome = prop_oneof![
        1 => Just(AttemptOutcome::Exited(0)),
        8 => Just(AttemptOutcome::Exited(7)),
        1 => Just(AttemptOutcome::Exited(-9)),
        2 => Just(AttemptOutcome::ContractUnmet),
        1 => Just(AttemptOutcome::Cancelled),
        1 => Just(AttemptOutcome::TimedOut),
        2 => Just(AttemptOutcome::Requeued),
        6 => Just(AttemptOutcome::GuardianLost),
    ];
    // These two statuses also need an owner or a start time, which a plain transition does not set.
    let to: Vec<_> = Status::ALL
        .into_iter()
        .filter(|to| ![Status::Running, Status::RetryWait].contains(to))
        .collect();
    let sent = prop_oneof![
        1 => Just(Sent::Delivered),
        2 => Just(Sent::FailedForNow),
        1 => Just(Sent::FailedForGood),
    ];
    let exit_code = prop_oneof![3 => Just(0), 1 => Just(7)];
    let task = || {
        (any::<Index>(), prop::bool::weighted(0.15)).prop_map(|(among, any)| Chosen { among, any })
    };
    prop_oneof![
        3 => task_options().prop_map(Action::Submit),
        1 => (prop::collection::vec(task_options(), 0..4), any::<bool>())
            .prop_map(|(list, atomic)| Action::SubmitMany(list, atomic)),
        10 => (0..3_u8).prop_map(Action::ClaimNext),
        2 => (task(), 0..3_u8).prop_map(|(task, worker)| Action::Claim(task, worker)),
        10 => (task(), seen(), outcome, any::<u32>())
            .prop_map(|(task, seen, outcome, fraction)| Action::Finish(task, seen, outcome, fraction)),
        2 => (0..3_u8, 2..20_u8).prop_map(|(by, seconds)| Action::Renew(by, seconds)),
        2 => (task(), 0..3_u8, 0..3_u8, seen())
            .prop_map(|(task, from, to, seen)| Action::Adopt(task, from, to, seen)),
        1 => task().prop_map(Action::Cancel),
        4 => Just(Action::Reap),
        4 => Just(Action::Wake),
        2 => (task(), prop::option::of(select(Status::ALL.to_vec())), select(to), prop::option::of(seen()))
            .prop_map(|(task, from, to, attempt)| Action::Change { task, from, to, attempt }),
        1 => (0..5_usize).prop_map(Action::Pause),
        4 => (0..5_usize).prop_map(Action::Resume),
        6 => (task(), seen(), exit_code).prop_map(|(task, seen, code)| Action::RecordSteps(task, seen, code)),
        3 => (any::<Index>(), seen(), 0..3_u8)
            .prop_map(|(among, seen, by)| Action::TakeNotification(among, seen, by)),
        3 => (any::<Index>(), seen(), sent)
            .prop_map(|(among, seen, sent)| Action::SettleNotification(among, seen, sent)),
        1 => any::<Index>().prop_map(Action::ResendNotification),
        1 => (any::<Index>(), select(DispatchStatus::ALL.to_vec()))
            .prop_map(|(among, to)| Action::ChangeNotification(among, to)),
        1 => task().prop_map(Action::Retry),
        1 => (any::<u32>(), any::<bool>())
            .prop_map(|(chosen, with_history)| Action::Prune(chosen, with_history)),
        1 => (0..40_u8).prop_map(Action::RemoveEvents),
        4 => (1..12_u8).prop_map(Action::Sleep),
        1 => Just(Action::Reopen),
    ]
}

fn worker(number: u8) -> String {
    format!("here:{number:08x}")
}

struct Sequence {
    place: Place,
    store: Store,
    oracle: Oracle,
    /// The offer of a worker that can run every task.
    offer: Offer,
    /// The ids of all tasks, in the order of their submits.
    ids: Vec<String>,
    task_count: u32,
    transition_count: u32,
}

type Checked = Result<(), TestCaseError>;

impl Sequence {
    fn new(engine: Engine) -> Sequence {
        let place = Place::with_store(engine);
        let store = kit::store(&place);
        if engine == Engine::Sqlite {
            // Other tests check what a power cut does.
            place.raw().run("PRAGMA synchronous = OFF");
        }
        let oracle = Oracle { now: NOW, ..Oracle::default() };
        let tokens = ["gpu-exclusive".to_owned()];
        let offer = Offer::new(&tokens, &[], CapabilityClasses::default());
        Sequence {
            place,
            store,
            oracle,
            offer,
            ids: Vec::new(),
            task_count: 0,
            transition_count: 0,
        }
    }

    fn write<O: Operation>(&mut self, operation: &O) -> O::Output {
        self.store.write(operation).unwrap()
    }

    fn read<Q: Query>(&mut self, query: &Q) -> Q::Output {
        self.store.read(query).unwrap()
    }

    /// A new id for a transition, with these last digits. The store derives the pause before a retry from them.
    fn transition_id(&mut self, last: u32) -> String {
        self.transition_count += 1;
        format!("{:024x}{last:08x}", self.transition_count)
    }

    fn new_id(&mut self) -> String {
        self.task_count += 1;
        format!("run-{:04}", self.task_count)
    }

    /// Chooses a task, usually one with this status.
    fn choose(&self, task: &Chosen, status: Status) -> Option<String> {
        self.choose_where(task, |of| of == status)
    }

    fn choose_where(&self, task: &Chosen, is_meant: impl Fn(Status) -> bool) -> Option<String> {
        let meant = |id: &&String| task.any || is_meant(self.oracle.tasks[*id].status);
        let meant: Vec<_> = self.ids.iter().filter(meant).collect();
        let ids = if meant.is_empty() { self.ids.iter().collect() } else { meant };
        (!ids.is_empty()).then(|| (*task.among.get(&ids)).clone())
    }

    fn apply(&mut self, action: &Action) -> Checked {
        match action {
            Action::Submit(options) => self.submit(options),
            Action::SubmitMany(list, atomic) => self.submit_many(list, *atomic),
            Action::ClaimNext(by) => self.claim_next(*by),
            Action::Claim(task, by) => match self.choose(task, Status::Queued) {
                Some(id) => self.claim(&id, *by),
                None => Ok(()),
            },
            Action::Finish(task, seen, outcome, fraction) => {
                match self.choose(task, Status::Running) {
                    Some(id) => self.finish(&id, *seen, *outcome, *fraction),
                    None => Ok(()),
                }
            }
            Action::Renew(by, seconds) => self.renew(*by, f64::from(*seconds)),
            Action::Adopt(task, from, to, seen) => match self.choose(task, Status::Running) {
                Some(id) => self.adopt(&id, worker(*from), worker(*to), *seen),
                None => Ok(()),
            },
            Action::Cancel(task) => match self.choose(task, Status::Running) {
                Some(id) => self.cancel(&id),
                None => Ok(()),
            },
            Action::Reap => self.reap(),
            Action::Wake => self.wake(),
            Action::Change { task, from, to, attempt } => {
                match self.choose(task, Status::WaitingDependency) {
                    Some(id) => self.change(&id, *from, *to, *attempt),
                    None => Ok(()),
                }
            }
            Action::Pause(number) => self.pause(*number),
            Action::Resume(number) => {
                let lifted = self.write(&Resume { scope: scope(*number) });
                let since = self.oracle.pauses.remove(&scope(*number));
                prop_assert_eq!(lifted.map(|pause| pause.since), since);
                Ok(())
            }
            Action::RecordSteps(task, seen, exit_code) => {
                match self.choose(task, Status::Running) {
                    Some(id) => self.record_steps(&id, *seen, *exit_code),
                    None => Ok(()),
                }
            }
            Action::TakeNotification(among, seen, by) => self.take_notification(among, *seen, *by),
            Action::SettleNotification(among, seen, sent) => {
                self.settle_notification(among, *seen, *sent)
            }
            Action::ResendNotification(among) => self.resend_notification(among),
            Action::ChangeNotification(among, to) => self.change_notification(among, *to),
            Action::Retry(task) => match self.choose_where(task, Status::is_terminal) {
                Some(id) => self.retry(&id),
                None => Ok(()),
            },
            Action::Prune(chosen, with_history) => self.prune(*chosen, *with_history),
            Action::RemoveEvents(age) => {
                // The consistency check verifies the events that remain.
                let before = self.oracle.now - f64::from(*age);
                self.write(&RemoveEvents { before });
                Ok(())
            }
            Action::Sleep(seconds) => {
                self.oracle.now += f64::from(*seconds);
                Ok(())
            }
            Action::Reopen => {
                self.store = kit::store(&self.place);
                Ok(())
            }
        }
    }

    /// Builds a submit for the store. For the oracle, also returns the idempotency key with its payload, and the task.
    fn build_submit(&mut self, options: &TaskOptions) -> (Submit, Option<(String, u8)>, Task) {
        let TaskOptions {
            key,
            payload,
            after,
            expires,
            priority,
            exclusive,
            max_failures,
            notify_within,
        } = options;
        let now = self.oracle.now;
        let mut app = task();
        app.args
            .insert("action_prompt".into(), serde_json::json!(format!("prompt {payload}")).into());
        if *exclusive {
            app.required_capabilities.push("gpu-exclusive".into());
        }
        let mut spec = TaskSpec::check(&app, &kit::rules()).unwrap();
        // A repeated submit must have the same settings. So with a key they depend on the payload alone.
        let max_failures = if key.is_some() { u32::from(*payload) } else { *max_failures };
        let notify_within =
            notify_within.filter(|_| key.is_none()).map(|within| 1.0 + f64::from(within));
        let key = key.map(|key| format!("key-{key}"));
        spec.idempotency_key = key.as_ref().map(|key| IdempotencyKey::check(key).unwrap());
        let retry = (max_failures > 0).then(|| RetryPolicy {
            max_failures,
            base: BACKOFF / 4.0,
            cap: BACKOFF,
            ..RetryPolicy::default()
        });
        let when = When {
            not_before: after.map(|seconds| now + f64::from(seconds)),
            expires: expires.map(|seconds| now + f64::from(seconds)),
            priority: *priority,
        };
        let concurrency_key = spec.concurrency_key.clone();
        let notify = notify_within.map(|within| Notify {
            attempts: MAX_SENDS as u32,
            within: Some(within),
            ..Notify::to("https://example.com/hook")
        });
        let id = self.new_id();
        let settings = TaskSettings { retry, when, notify, ..TaskSettings::default() };
        let transition_id = self.transition_id(0);
        let after = Vec::new();
        let submit =
            Submit { spec, settings, stdin: None, id: id.clone(), at: now, transition_id, after };
        // Capabilities are part of what a key compares, so exclusive tasks count as another payload.
        let payload = payload + if *exclusive { 100 } else { 0 };
        let mut task = Task {
            key: concurrency_key,
            wake_at: when.not_before.filter(|moment| *moment > now),
            expires_at: when.expires,
            max_failures,
            notify_within,
            ..Task::queued_at(now - 60.0 * f64::from(*priority))
        };
        if task.wake_at.is_some() {
            task.transition(Status::WaitingDependency, "run.waiting_dependency.not_before", now);
        }
        (submit, key.map(|key| (key, payload)), task)
    }

    fn submit(&mut self, options: &TaskOptions) -> Checked {
        let (submit, key, task) = self.build_submit(options);
        let expected = self.oracle.submit(&submit.id, key, task);
        prop_assert_eq!(&self.write(&submit), &expected);
        if expected == Submitted::New {
            self.ids.push(submit.id);
        }
        Ok(())
    }

    /// Submits several tasks. If `atomic` is set and one key is taken, no task is stored.
    fn submit_many(&mut self, list: &[TaskOptions], atomic: bool) -> Checked {
        let mut after = self.oracle.clone();
        let (mut submits, mut expected) = (Vec::new(), Vec::new());
        for options in list {
            let (submit, key, task) = self.build_submit(options);
            expected.push(after.submit(&submit.id, key, task));
            submits.push(submit);
        }
        let ids: Vec<_> = submits.iter().map(|submit| submit.id.clone()).collect();
        let submits = submits.into_iter().map(std::sync::Arc::new).collect();
        prop_assert_eq!(&self.write(&SubmitTasks { submits, atomic }), &expected);
        let is_taken = |submitted: &Submitted| matches!(submitted, Submitted::Taken(_));
        if atomic && expected.iter().any(is_taken) {
            return Ok(());
        }
        self.oracle = after;
        let new = ids.into_iter().zip(expected).filter(|(_, result)| *result == Submitted::New);
        self.ids.extend(new.map(|(id, _)| id));
        Ok(())
    }

    fn pause(&mut self, number: usize) -> Checked {
        let (scope, now) = (scope(number), self.oracle.now);
        let pause = Pause::new(scope.clone(), now, Principal::operator("ada"), None).unwrap();
        let result = self.write(&StorePause(pause));
        let before = self.oracle.pauses.get(&scope).copied();
        let result = match result {
            Paused::Before(pause) => Some(pause.since),
            _ => None,
        };
        prop_assert_eq!(result, before);
        self.oracle.pauses.entry(scope).or_insert(now);
        Ok(())
    }

    /// Reads the queue in both ways, and claims its first task.
    fn claim_next(&mut self, by: u8) -> Checked {
        let pauses: Pauses =
            self.read(&list_pauses()).into_iter().map(|pause| pause.scope).collect();
        let mut by_class = Vec::new();
        for class in self.read(&ready_classes(String::new())).rows {
            if class.is_claimable(&self.offer, &HashSet::new(), &pauses) {
                by_class.extend(self.read(&ready_tasks(class, None)).rows);
            }
        }
        in_queue_order(&mut by_class);
        let mut seen = Vec::new();
        let mut next = Some(PageStart::head());
        while let Some(start) = next {
            let page = self.read(&claimable_tasks(start, pauses.clone()));
            next = page.next;
            seen.extend(page.rows.into_iter().map(|task| task.id));
        }
        prop_assert_eq!(&seen, &self.oracle.queue());
        let by_class: Vec<_> = by_class.into_iter().map(|task| task.id).collect();
        prop_assert_eq!(&by_class, &seen);
        match seen.first() {
            Some(id) => self.claim(&id.clone(), by),
            None => Ok(()),
        }
    }

    fn claim(&mut self, id: &str, by: u8) -> Checked {
        let now = self.oracle.now;
        let key = self.oracle.tasks[id].key.clone();
        let claim = Claim {
            task_id: id.into(),
            concurrency_key: key.clone(),
            limits: Vec::new(),
            worker_id: worker(by),
            machine: None,
            lease_expires_at: (now + TTL).into(),
            at: now,
            transition_id: self.transition_id(0),
        };
        let result = self.write(&claim);
        let (busy, paused) = (self.oracle.is_busy(key.as_ref()), self.oracle.is_paused());
        let Some(task) = self.oracle.tasks.get_mut(id) else { return Ok(()) };
        let expected = match task.status {
            _ if busy => ClaimOutcome::Busy,
            Status::Queued if paused => ClaimOutcome::Paused,
            Status::Queued if task.expires_at.is_some_and(|at| at <= now) => {
                task.transition(Status::Skipped, "run.skipped.expired", now);
                ClaimOutcome::Expired
            }
            Status::Queued => {
                task.transition(Status::Running, "run.started.ok", now);
                task.attempt += 1;
                (task.owner, task.lease) = (Some(worker(by)), Some(now + TTL));
                ClaimOutcome::Won { attempt: task.attempt }
            }
            _ => ClaimOutcome::Lost,
        };
        prop_assert_eq!(result, expected);
        Ok(())
    }

    fn finish(&mut self, id: &str, seen: Seen, outcome: AttemptOutcome, last: u32) -> Checked {
        let now = self.oracle.now;
        let task = &self.oracle.tasks[id];
        let attempt = seen.attempt(task);
        let execution = |exit_code| Execution { exit_code, detail: String::new() };
        let finish = Finish {
            attempt: Attempt { task_id: id.into(), attempt },
            owner: task.owner.clone().unwrap_or_else(|| worker(0)),
            outcome: match outcome {
                AttemptOutcome::Exited(code) => Outcome::Ended(Ending::from(execution(code))),
                AttemptOutcome::ContractUnmet => {
                    Outcome::Ended(Ending::unmet("there is no report", ""))
                }
                AttemptOutcome::Cancelled => Outcome::Cancelled,
                AttemptOutcome::TimedOut => Outcome::TimedOut,
                AttemptOutcome::Requeued => {
                    Outcome::Requeued(Reason::new(ReasonCode::SHUTDOWN, "a test says so"))
                }
                AttemptOutcome::GuardianLost => {
                    Outcome::Lost { loss: Loss::Guardian, max: MAX_LOST_LEASES }
                }
            },
            end: Some(AttemptEnd {
                ended_by: EndedBy::Task,
                exit_code: 0,
                usage: Usage::default(),
                output: None,
            }),
            at: now,
            transition_id: self.transition_id(last),
        };
        let result = self.write(&finish);
        let Some(task) = self.oracle.tasks.get_mut(id) else { return Ok(()) };
        let is_current = task.status == Status::Running && attempt == task.attempt;
        if is_current {
            task.finish(outcome, f64::from(last) / f64::from(u32::MAX), now);
            task.attempts.push(attempt);
        }
        prop_assert_eq!(result, is_current.then_some(task.status));
        Ok(())
    }

    fn renew(&mut self, by: u8, seconds: f64) -> Checked {
        let new = self.oracle.now + seconds;
        let tasks = self.oracle.tasks.iter();
        let attempts: Vec<_> = tasks
            .map(|(id, task)| Attempt { task_id: id.clone(), attempt: task.attempt })
            .collect();
        let renew = Renew { owner: worker(by), attempts, lease_expires_at: new.into() };
        let result = self.write(&renew);
        for (id, task) in &mut self.oracle.tasks {
            let is_owner = task.status == Status::Running && task.owner == Some(worker(by));
            let attempt = Attempt { task_id: id.clone(), attempt: task.attempt };
            prop_assert_eq!(result.contains(&attempt), is_owner);
            if is_owner {
                task.lease = task.lease.map(|lease| lease.max(new));
            }
        }
        Ok(())
    }

    fn adopt(&mut self, id: &str, from: String, to: String, seen: Seen) -> Checked {
        let now = self.oracle.now;
        let attempt = seen.attempt(&self.oracle.tasks[id]);
        let adopt = Adopt {
            attempt: Attempt { task_id: id.into(), attempt },
            from: from.clone(),
            to: to.clone(),
            now: Some(now.into()),
            lease_expires_at: (now + TTL).into(),
        };
        let result = self.write(&adopt);
        let Some(task) = self.oracle.tasks.get_mut(id) else { return Ok(()) };
        let lasts = task.lease.is_some_and(|lease| lease > now);
        let is_owner = task.status == Status::Running && task.owner == Some(from);
        let is_adopted = is_owner && lasts && attempt == task.attempt;
        prop_assert_eq!(result, is_adopted);
        if is_adopted {
            task.owner = Some(to);
            task.lease = task.lease.map(|lease| lease.max(now + TTL));
        }
        Ok(())
    }

    fn cancel(&mut self, id: &str) -> Checked {
        let (now, transition_id) = (self.oracle.now, self.transition_id(0));
        let cancel = Cancel::new(id, Principal::operator("test"), now, transition_id).unwrap();
        let result = self.write(&cancel);
        let Some(task) = self.oracle.tasks.get_mut(id) else { return Ok(()) };
        let expected = match task.status {
            Status::Running => {
                task.cancel_requested = true;
                Cancelled::Requested
            }
            status if status.is_terminal() => Cancelled::TooLate(status),
            _ => {
                task.transition(Status::Cancelled, "run.cancelled.orchestrator", now);
                let is_this = matches!(&result, Cancelled::Yes { transition_id, .. } if *transition_id == cancel.transition_id);
                prop_assert!(is_this, "{:?}", result);
                return Ok(());
            }
        };
        prop_assert_eq!(result, expected);
        Ok(())
    }

    fn reap(&mut self) -> Checked {
        let now = self.oracle.now;
        let page = self.read(&expired_leases(now.into(), START)).rows;
        let mut ids: Vec<_> = page.iter().map(|lease| lease.task_id.clone()).collect();
        ids.sort();
        prop_assert_eq!(ids, self.oracle.expired());
        for seen in page {
            let id = seen.task_id.clone();
            let transition_id = self.transition_id(0);
            let counted = Counted::Expiries;
            let reap =
                Reap { seen, counted, max_attempts: MAX_LOST_LEASES, at: now, transition_id };
            let result = self.write(&reap);
            let Some(task) = self.oracle.tasks.get_mut(&id) else { continue };
            task.lose_lease("run.queued.lease_expired", now);
            prop_assert_eq!(result, Some(task.status));
        }
        Ok(())
    }

    fn wake(&mut self) -> Checked {
        let now = self.oracle.now;
        let mut result = std::collections::BTreeMap::new();
        for (task_id, due) in self.read(&due_tasks(now.into())).0 {
            let transition_ids = [self.transition_id(0), self.transition_id(0)];
            let wake = WakeTask {
                task_id: task_id.clone(),
                due,
                now: now.into(),
                at: now,
                transition_ids,
            };
            if let Some(status) = self.write(&wake) {
                result.insert(task_id, status);
            }
        }
        prop_assert_eq!(result, self.oracle.wake());
        Ok(())
    }

    fn change(
        &mut self,
        id: &str,
        from: Option<Status>,
        to: Status,
        attempt: Option<Seen>,
    ) -> Checked {
        let now = self.oracle.now;
        let attempt = attempt.map(|seen| seen.attempt(&self.oracle.tasks[id]));
        let code = ReasonCode::CANCELLED_ORCHESTRATOR;
        let change = ChangeStatus {
            transition: Transition {
                id: id.into(),
                from: from.map(|status| status.as_str().into()),
                to,
                reason: Reason::new(code, "because a test says so"),
                principal: Principal::operator("test"),
                guard: Precondition { lease_attempts: attempt, ..Precondition::default() },
                patch: Patch::default(),
                idempotency_key: None,
            },
            exit: None,
            key: IdempotencyKey::check(&self.transition_id(0)).ok(),
            asks_event: true,
            at: now,
            transition_id: self.transition_id(0),
        };
        let result = self.write(&change);
        // The repeated request gets the same answer and writes nothing.
        let again = ChangeStatus { transition_id: self.transition_id(0), ..change };
        prop_assert_eq!(&self.write(&again), &result);
        let Some(task) = self.oracle.tasks.get_mut(id) else { return Ok(()) };
        let found = task.status;
        match result {
            Ok(TransitionResult::Applied { previous, current, .. }) => {
                prop_assert_eq!((previous, current), (found, to));
                prop_assert!(from.is_none_or(|from| from == found));
                prop_assert!(attempt.is_none_or(|attempt| attempt == task.attempt));
                prop_assert!(found.may_become(to));
                task.transition(to, code.as_str(), now);
            }
            Ok(TransitionResult::Conflict { found: reported }) => {
                prop_assert_eq!(reported, found);
                let is_another = from.is_some_and(|from| from != found);
                prop_assert!(is_another || attempt.is_some_and(|attempt| attempt != task.attempt));
            }
            Err(Rejected::Refused(_)) => prop_assert!(!found.may_become(to)),
            Err(rejected) => prop_assert!(false, "{}: {:?}", id, rejected),
        }
        Ok(())
    }

    /// Asserts that each stored task equals the oracle's.
    fn compare(&mut self) -> Checked {
        for id in self.ids.clone() {
            let row = self.read(&find_task(id.clone()));
            let Some(row) = row else {
                return Err(TestCaseError::fail(format!("{id} is not stored")));
            };
            agrees(&self.oracle.tasks[&id], &row).map_err(TestCaseError::fail)?;
        }
        Ok(())
    }

    /// Compares the histories, steps and notifications, and runs the consistency check.
    fn compare_at_end(&mut self) -> Checked {
        for id in self.ids.clone() {
            let history = self.read(&task_history(id.clone()));
            let codes: Vec<_> =
                history.iter().map(|transition| transition.reason_code.as_str()).collect();
            prop_assert_eq!(&codes, &self.oracle.tasks[&id].history, "{}", id);
        }
        for (id, left) in self.oracle.removed.clone() {
            prop_assert_eq!(self.read(&find_task(id.clone())), None);
            let history = self.read(&task_history(id));
            let codes: Vec<_> =
                history.iter().map(|transition| transition.reason_code.as_str()).collect();
            prop_assert_eq!(codes, left);
        }
        self.compare_steps_and_notifications()?;
        let verify = Verify { most_expiries: MAX_LOST_LEASES, is_complete: true };
        let verified = self.read(&verify);
        prop_assert_eq!(&verified.faults, &[]);
        prop_assert_eq!(verified.tasks, self.ids.len());
        Ok(())
    }
}

fn check_sequence(engine: Engine, actions: &[Action]) -> Checked {
    let mut bench = Sequence::new(engine);
    for action in actions {
        bench.apply(action)?;
        bench.compare()?;
    }
    bench.compare_at_end()
}

fn check(engine: Engine, cases: usize) {
    let cases = testkit::repeats(cases) as u32;
    let cases = Cases { cases, failure_persistence: None, ..Cases::default() };
    let sequences = prop::collection::vec(action(), 1..120);
    let result = TestRunner::new(cases).run(&sequences, |actions| check_sequence(engine, &actions));
    result.unwrap_or_else(|error| panic!("{engine:?}: {error}"));
}

#[test]
fn any_sequence_of_operations_matches_the_reference_model_sqlite() {
    check(Engine::Sqlite, 60);
}

#[test]
fn any_sequence_of_operations_matches_the_reference_model_postgres() {
    if engines().contains(&Engine::Postgres) {
        check(Engine::Postgres, 20);
    }
}
