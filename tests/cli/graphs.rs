//! Retry, cancel and clean on graphs of dependent tasks. The tests play the worker, one step at a time.

mod cleaning;

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use leasehold::client::{HistoryFate, LeftOutReason, RetryOptions, RetryReport, Selection};
use leasehold::internal::clock::Clock;
use leasehold::internal::domain::pruning::Pruning;
use leasehold::internal::domain::run::Attempt;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::ids::{IdSource, RandomIds};
use leasehold::internal::store::ops::{Claim, Due, Finish, Outcome, WakeTask, due_tasks};
use leasehold::internal::store::{Mode, Store};
use leasehold::{Config, Error, Execution, NewSchedule, NewTask, Queue, Run};
use testkit::places::{Engine, ManualClock, Place, engines, wait};

struct World {
    queue: Queue,
    store: Store,
    clock: Arc<ManualClock>,
    place: Place,
}

fn job(name: &str) -> NewTask {
    NewTask::agent("work").name(name)
}

fn status_of(task: &Run) -> Status {
    Status::parse(&task.status).unwrap()
}

fn left_out(report: &RetryReport) -> Vec<String> {
    report.left_out.iter().map(ToString::to_string).collect()
}

impl World {
    fn new(engine: Engine) -> World {
        let place = Place::new(engine);
        let (db, clock) = place.manual_queue(Config::default());
        let store = Store::open(&place.store_url(), Mode::Write).unwrap();
        World { queue: db.queue().unwrap(), store, clock, place }
    }

    fn submit(&self, task: NewTask) -> String {
        self.clock.advance(1.0);
        wait(self.queue.submit(task)).unwrap()
    }

    fn newest(&self, name: &str) -> Run {
        wait(self.queue.find(name)).unwrap()
    }

    fn status(&self, name: &str) -> Status {
        status_of(&self.newest(name))
    }

    fn select(&self, selection: Selection) -> Vec<Run> {
        wait(self.queue.select(&selection)).unwrap()
    }

    fn retry_with(
        &self,
        selection: Selection,
        options: &RetryOptions,
    ) -> Result<RetryReport, Error> {
        self.clock.advance(1.0);
        wait(self.queue.retry_many(&selection, options))
    }

    fn retry(&self, task: &str) -> RetryReport {
        self.retry_with(Selection::of([task]), &RetryOptions::default()).unwrap()
    }

    fn remove(&self, ids: &[&String]) {
        let mut removable = leasehold::client::Removable::default();
        removable.task_ids = ids.iter().copied().cloned().collect();
        wait(self.queue.prune_many(&removable, leasehold::client::HistoryFate::Keep)).unwrap();
    }

    fn due(&mut self) -> Vec<(String, Due)> {
        self.store.read(&due_tasks(self.clock.now().into())).unwrap().0
    }

    fn wake(&mut self, (task_id, due): (String, Due)) {
        let (at, transition_ids) = (self.clock.now(), [(); 2].map(|()| RandomIds.transition_id()));
        self.store.write(&WakeTask { task_id, due, now: at.into(), at, transition_ids }).unwrap();
    }

    /// Wakes the tasks that are due, but not those that become due by that. Returns whether there were any.
    fn tick(&mut self) -> bool {
        let due = self.due();
        due.iter().for_each(|due| self.wake(due.clone()));
        !due.is_empty()
    }

    fn settle(&mut self) {
        while self.tick() {}
    }

    fn start(&mut self, id: &str) {
        let at = self.clock.now();
        let claim = Claim {
            task_id: id.into(),
            concurrency_key: None,
            limits: Vec::new(),
            worker_id: "w".into(),
            machine: None,
            lease_expires_at: (at + 1e6).into(),
            at,
            transition_id: RandomIds.transition_id(),
        };
        self.store.write(&claim).unwrap();
    }

    fn finish(&mut self, id: &str, exit_code: i32) {
        let finish = Finish {
            attempt: Attempt { task_id: id.into(), attempt: 1 },
            owner: "w".into(),
            outcome: Outcome::Ended(Execution { exit_code, detail: String::new() }.into()),
            end: None,
            at: self.clock.now(),
            transition_id: RandomIds.transition_id(),
        };
        assert!(self.store.write(&finish).unwrap().is_some(), "{id} was not running");
    }

    /// Runs the newest task with this name, and returns its id.
    fn run(&mut self, name: &str, exit_code: i32) -> String {
        let id = self.newest(name).id;
        self.start(&id);
        self.finish(&id, exit_code);
        id
    }

    fn chain(&self, length: usize) {
        let link = |at: usize| match at {
            0 => job("t0"),
            _ => job(&format!("t{at}")).after_task(format!("t{}", at - 1)),
        };
        wait(self.queue.submit_together((0..length).map(link).collect())).unwrap();
    }
}

fn on_engines(test: impl Fn(&mut World)) {
    engines().into_iter().for_each(|engine| test(&mut World::new(engine)));
}

#[test]
fn a_chain_comes_back_whole_while_a_worker_is_cancelling_it() {
    on_engines(|world| {
        world.chain(60);
        world.run("t0", 1);
        (0..10).for_each(|_| assert!(world.tick()));
        let queue = world.queue.clone();
        world.clock.advance(1.0);
        let report = std::thread::scope(|scope| {
            let retry = scope
                .spawn(|| wait(queue.retry_many(&Selection::of(["t0"]), &RetryOptions::default())));
            world.settle();
            retry.join().unwrap().unwrap()
        });
        world.settle();
        assert!(report.dependents.len() >= 10 && report.left_out.is_empty(), "{report:?}");
        assert_eq!(report.dependents.len() + report.waiting.len(), 59);
        assert_eq!(world.select(Selection::all().status(Status::WaitingDependency)).len(), 59);
    });
}

#[test]
fn simultaneous_retries_bring_a_diamond_back_once() {
    on_engines(|world| {
        world.submit(job("left"));
        world.submit(job("right"));
        world.submit(job("join").after_task("left").after_task("right"));
        for round in 1..=3 {
            world.run("left", 1);
            world.run("right", 1);
            world.settle();
            let retry = |name: &'static str| {
                let queue = Queue::open(&world.place.url).unwrap();
                move || wait(queue.retry_many(&Selection::of([name]), &RetryOptions::default()))
            };
            let threads = ["left", "right", "left", "right"].map(retry).map(std::thread::spawn);
            let results = threads.map(|thread| thread.join().unwrap());
            let refused: Vec<&str> =
                results.iter().filter_map(|result| Some(result.as_ref().err()?.code())).collect();
            assert!(
                matches!(
                    refused[..],
                    ["not_ended" | "already_retried", "not_ended" | "already_retried"]
                ),
                "{results:?}"
            );
            assert_eq!(world.select(Selection::all()).len(), 3 + 3 * round);
            assert_eq!(world.status("join"), Status::WaitingDependency);
        }
    });
}

#[test]
fn a_retry_keeps_times_that_are_ahead_and_names_an_expired_dependent() {
    on_engines(|world| {
        let now = world.clock.now();
        let timed = |name: &str, not_before: Option<f64>, expires: Option<f64>| {
            let mut task = job(name).after_task("build");
            task.settings.when.not_before = not_before.map(|seconds| now + seconds);
            task.settings.when.expires = expires.map(|seconds| now + seconds);
            task
        };
        world.submit(job("build"));
        world.submit(timed("late", Some(500.0), Some(600.0)));
        world.submit(timed("stale", None, Some(50.0)));
        let edited = world.submit(timed("edited", Some(200.0), None));
        wait(world.queue.edit(&edited, timed("edited", Some(900.0), None), None)).unwrap();
        world.run("build", 1);
        world.clock.advance(100.0);
        world.settle();
        let report = world.retry("build");
        assert!(
            matches!(&report.left_out[..], [left] if matches!(left.reason, LeftOutReason::Expired))
        );
        world.run("build", 0);
        world.retry("stale");
        let mut after = |seconds| {
            world.clock.advance(seconds);
            world.settle();
            ["stale", "late", "edited"].map(|name| world.newest(name).status)
        };
        assert_eq!(after(200.0), ["queued", "waiting_dependency", "waiting_dependency"]);
        assert_eq!(after(250.0), ["queued", "queued", "waiting_dependency"]);
        assert_eq!(after(400.0), ["queued", "skipped", "queued"]);
    });
}

#[test]
fn removing_tasks_does_not_change_a_later_retry() {
    on_engines(|world| {
        for name in ["a", "b", "c"] {
            world.submit(job(name));
        }
        world.submit(job("ab").after_task("a").after_task("b"));
        world.submit(job("bc").after_task("b").after_task("c"));
        let (first, _, c) = (world.run("a", 1), world.run("b", 1), world.run("c", 1));
        world.settle();
        assert_eq!(left_out(&world.retry("a")), ["ab: dependency b failed; retry that too"]);
        let second = world.run("a", 1);
        world.retry("a");
        let third = world.run("a", 0);
        world.remove(&[&third, &c]);
        world.remove(&[&second]);
        let failed = Selection::all().status(Status::Failed);
        assert_eq!(world.select(failed.clone().without_retried()), [world.newest("b")]);
        world.remove(&[&first]);
        let report = world.retry_with(failed, &RetryOptions::default()).unwrap();
        assert_eq!(
            left_out(&report),
            [format!("bc: dependency {c} was removed without having completed")]
        );
        world.run("b", 0);
        world.settle();
        assert_eq!(world.status("ab"), Status::Queued);
        let refused = world.retry_with(Selection::of(["bc"]), &RetryOptions::default());
        assert_eq!(refused.unwrap_err().code(), "other_failed");
    });
}

#[test]
fn the_links_of_retries_go_with_the_last_task_that_needs_them_in_any_order() {
    on_engines(|world| {
        for order in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
            world.submit(job("build"));
            let first = world.run("build", 1);
            world.retry("build");
            world.submit(job("deploy").after_task("build"));
            let second = world.run("build", 0);
            world.settle();
            let tasks = [first, second, world.run("deploy", 0)];
            order.iter().for_each(|at| world.remove(&[&tasks[*at]]));
            let links = world.place.raw().texts("SELECT task_id AS value FROM leasehold_lineage");
            assert!(links.is_empty(), "{order:?}: {links:?}");
        }
    });
}

#[test]
fn a_replacement_is_checked_like_a_new_task_and_gets_the_dependents() {
    on_engines(|world| {
        world.submit(job("build").priority(7));
        world.submit(job("ship").after_task("build"));
        world.run("build", 1);
        world.settle();
        let mut options = RetryOptions::default();
        let mut draft = wait(world.queue.draft_retry(&world.newest("build"), &options)).unwrap();
        let mut other = draft.clone();
        other.task = NewTask::command("make");
        options.replacement = Some(other);
        assert!(world.retry_with(Selection::of(["build"]), &options).unwrap_err().is_invalid());
        draft.apply(&leasehold::Patch::from_json(r#"{"prompt": "try harder"}"#).unwrap()).unwrap();
        options.replacement = Some(draft);
        assert_eq!(world.retry_with(Selection::all(), &options).unwrap_err().code(), "argument");
        assert_eq!(
            world.retry_with(Selection::of(["build"]), &options).unwrap().dependents.len(),
            1
        );
        let new = world.newest("build");
        assert!(new.action_args.0.contains("try harder"));
        assert_eq!((new.created_at - new.queued_at.unwrap()).round(), 7.0 * 60.0);
        world.run("build", 0);
        world.settle();
        assert_eq!(world.status("ship"), Status::Queued);
    });
}

#[test]
fn the_retry_of_a_firing_does_not_overlap_with_the_other_firings() {
    on_engines(|world| {
        let mut schedule = NewSchedule::new("nightly", "* * * * *");
        schedule.overlap = leasehold::internal::domain::schedule::Overlap::Queue;
        wait(world.queue.add_schedule(schedule, NewTask::agent("work"))).unwrap();
        let first = wait(world.queue.run_schedule("nightly")).unwrap();
        world.run(&first, 1);
        let second = wait(world.queue.run_schedule("nightly")).unwrap();
        let retry = world.retry(&first).retried.remove(0).new_id;
        assert_eq!(world.status(&retry), Status::WaitingDependency);
        assert_eq!(
            wait(world.queue.schedule("nightly")).unwrap().last_task_id,
            Some(retry.clone())
        );
        world.run(&second, 1);
        world.settle();
        assert_eq!(world.status(&retry), Status::Queued);
    });
}

#[test]
fn the_retry_of_a_reply_and_a_later_reply_do_not_wait_for_each_other() {
    on_engines(|world| {
        let config = Config { own_kinds: ["claude".to_owned()].into(), ..Config::default() };
        let agents = Queue::open_with(&world.place.url, config).unwrap();
        let first = wait(agents.submit(NewTask::new("claude"))).unwrap();
        for name in ["one", "two"] {
            let mut reply = NewTask::new("claude").name(name);
            reply.settings.agent.get_or_insert_default().reply_to = Some(first.clone());
            wait(agents.submit(reply)).unwrap();
        }
        world.run(&first, 0);
        world.settle();
        world.run("one", 1);
        let retry = world.retry("one").retried.remove(0).new_id;
        world.settle();
        world.run("two", 0);
        world.settle();
        assert_eq!(world.status(&retry), Status::Queued);
    });
}

/// Starts a task when the client first asks for the id of a transition: after it has selected, and before it writes.
#[derive(Debug)]
struct StartsMeanwhile(std::sync::Mutex<Option<String>>);

impl IdSource for StartsMeanwhile {
    fn transition_id(&self) -> String {
        if let Some(url) = self.0.lock().unwrap().take() {
            let start = "UPDATE schedule_runs SET status = 'running' WHERE id IN
                (SELECT task_id FROM leasehold_tasks WHERE name = 'fast')";
            let mut raw = match url.strip_prefix("sqlite:") {
                Some(path) => {
                    testkit::places::Raw::Sqlite(diesel::Connection::establish(path).unwrap())
                }
                None => {
                    testkit::places::Raw::Postgres(diesel::Connection::establish(&url).unwrap())
                }
            };
            raw.run(start);
        }
        RandomIds.transition_id()
    }

    fn task_id(&self) -> String {
        RandomIds.task_id()
    }

    fn incarnation(&self) -> String {
        RandomIds.incarnation()
    }

    fn invocation_id(&self) -> String {
        RandomIds.invocation_id()
    }
}

#[test]
fn a_cancel_of_queued_tasks_spares_one_that_has_just_started() {
    on_engines(|world| {
        for name in ["fast", "slow"] {
            world.submit(job(name));
            world.submit(job(&format!("after-{name}")).after_task(name));
        }
        let ids = Arc::new(StartsMeanwhile(Some(world.place.url.clone()).into()));
        let queue =
            world.place.queue_with(Config::default(), world.clock.clone(), ids).queue().unwrap();
        let queued = Selection::all().status(Status::Queued);
        let report = wait(queue.cancel_many(&queued, &Principal::operator("test"))).unwrap();
        assert_eq!((report.cancelled.len(), report.stopping.len()), (1, 0));
        assert_eq!(
            report.skipped[0].to_string(),
            "fast: outside the selected status or time (running)"
        );
        assert_eq!(report.warning().unwrap(), "dependents that will be cancelled too: after-slow");
        let requests =
            "SELECT task_id AS value FROM leasehold_tasks WHERE cancel_requested_at IS NOT NULL";
        assert!(world.place.raw().texts(requests).is_empty());
    });
}

#[test]
fn a_selection_takes_names_before_patterns_and_refuses_what_matches_nothing() {
    on_engines(|world| {
        let names = ["run.1", "run.2", "run.10", "run.?", "rün.a", "r[1]"];
        let ids = names.map(|name| world.submit(job(name)));
        let selected = |selection: Selection| -> Vec<usize> {
            let index = |task: Run| ids.iter().position(|id| *id == task.id).unwrap();
            world.select(selection).into_iter().map(index).collect()
        };
        for (words, expected) in [
            (&["run.*"][..], &[0, 1, 2, 3][..]),
            (&["run.?"], &[3]),
            (&["r?n.[!1-2]"], &[3, 4]),
            (&["*.*0", "run.[12]", "run.1"], &[2, 0, 1]),
            (&["r[1]"], &[5]),
            (&["r[[]**"], &[5]),
            (&["run.[^1-2]"], &[3]),
            (&["*[]]"], &[5]),
            (&[], &[]),
        ] {
            assert_eq!(selected(Selection::of(words.iter().copied())), expected, "{words:?}");
        }
        assert_eq!(selected(Selection::all().since(1.5)), [4, 5]);
        assert_eq!(selected(Selection::of(["run*"]).older_than(3.5)), [0, 1]);
        assert!(selected(Selection::of(["run*"]).status(Status::Failed)).is_empty());
        for word in ["walk*", "run", "", "run.[", "*\0"] {
            assert!(
                wait(world.queue.select(&Selection::of(["run.1", word])))
                    .unwrap_err()
                    .is_not_found()
            );
        }
    });
}

/// A piece of work as the user set it up, and its latest task, which may have been removed.
struct Job {
    /// The index of each dependency, and whether it must complete.
    after: Vec<(usize, bool)>,
    not_before: Option<f64>,
    priority: i32,
    latest: Run,
    is_removed: bool,
}

impl Job {
    fn status(&self) -> Status {
        status_of(&self.latest)
    }

    fn has_failed(&self) -> bool {
        self.status().is_terminal() && self.status() != Status::Completed
    }

    fn needs(&self) -> impl Iterator<Item = usize> {
        self.after.iter().filter(|(_, must)| *must).map(|(other, _)| *other)
    }

    fn was_cancelled_for_a_dependency(&self) -> bool {
        self.latest.status_reason_code.as_deref() == Some("run.cancelled.dependency")
    }
}

struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }

    fn pick<T>(&mut self, mut all: Vec<T>) -> Option<T> {
        (!all.is_empty()).then(|| all.swap_remove(self.below(all.len())))
    }
}

fn random_graph(world: &World, random: &mut Random) -> Vec<Job> {
    let mut jobs: Vec<Job> = Vec::new();
    for at in 0..4 + random.below(5) {
        let others: Vec<usize> = (0..at).filter(|_| random.below(at + 1) < 2).collect();
        let after: Vec<(usize, bool)> =
            others.into_iter().map(|other| (other, random.below(4) > 0)).collect();
        let not_before =
            (random.below(3) == 0).then(|| world.clock.now() + random.below(300) as f64);
        let priority = random.below(5) as i32 - 2;
        let mut task = job(&format!("j{at}")).priority(priority);
        task.settings.when.not_before = not_before;
        for (other, must) in &after {
            let id = &jobs[*other].latest.id;
            task = if *must { task.after_task(id) } else { task.after_end(id) };
        }
        let latest = world.newest(&world.submit(task));
        jobs.push(Job { after, not_before, priority, latest, is_removed: false });
    }
    jobs
}

/// Reads the latest task of each job, and checks each change.
fn observe(world: &World, jobs: &mut [Job]) {
    let tasks: HashMap<String, Run> =
        world.select(Selection::all()).into_iter().map(|task| (task.id.clone(), task)).collect();
    let mut changed = Vec::new();
    for (at, job) in jobs.iter_mut().enumerate() {
        let task = tasks.get(&job.latest.id);
        job.is_removed = task.is_none();
        if let Some(task) = task.filter(|task| **task != job.latest) {
            job.latest = task.clone();
            changed.push(at);
        }
    }
    let open = tasks.values().filter(|task| !status_of(task).is_terminal());
    assert_eq!(
        open.count(),
        jobs.iter().filter(|job| !job.status().is_terminal()).count(),
        "a job runs twice"
    );
    for (at, job) in changed.into_iter().map(|at| (at, &jobs[at])) {
        let lead = job.latest.created_at - job.latest.queued_at.unwrap();
        assert_eq!((lead / 60.0).round() as i32, job.priority, "j{at} lost its priority");
        if job.status() == Status::Queued {
            assert!(
                job.not_before.is_none_or(|start| start <= world.clock.now()),
                "j{at} is early"
            );
            for (other, must) in &job.after {
                let status = jobs[*other].status();
                let is_met = if *must { status == Status::Completed } else { status.is_terminal() };
                assert!(is_met, "j{at} is queued while j{other} is {status}");
            }
        }
        if job.was_cancelled_for_a_dependency() {
            assert!(
                job.needs().any(|other| jobs[other].has_failed()),
                "j{at} was cancelled for nothing"
            );
        }
    }
}

/// Checks that each selected job and each of their dependents is back, or is named and has a reason.
fn check_retry(jobs: &mut [Job], selected: &BTreeSet<usize>, report: &RetryReport) {
    let index = |jobs: &[Job], id: &String| {
        jobs.iter()
            .position(|job| job.latest.id == *id)
            .expect("only the latest task of a job is reported")
    };
    let mut expected = selected.clone();
    for (at, job) in jobs.iter().enumerate() {
        let follows =
            job.status() == Status::WaitingDependency || job.was_cancelled_for_a_dependency();
        if follows && !job.is_removed && job.needs().any(|other| expected.contains(&other)) {
            expected.insert(at);
        }
    }
    let left: BTreeSet<usize> =
        report.left_out.iter().map(|left| index(jobs, &left.task.id)).collect();
    let mut back: BTreeSet<usize> =
        report.waiting.iter().map(|task| index(jobs, &task.id)).collect();
    for retried in report.retried.iter().chain(&report.dependents) {
        let at = index(jobs, &retried.task.id);
        assert!(jobs[at].has_failed(), "j{at} is rerun although it is {}", jobs[at].status());
        jobs[at].latest =
            Run { id: retried.new_id.clone(), status: "queued".into(), ..Run::default() };
        back.insert(at);
    }
    assert_eq!(&back | &left, expected, "{report:?}");
    for at in expected {
        let is_blocked =
            jobs[at].needs().any(|other| jobs[other].has_failed() || left.contains(&other));
        assert_eq!(left.contains(&at), is_blocked, "j{at}: {report:?}");
    }
}

/// Takes one random step. Returns the report, if it was a retry.
fn step(world: &mut World, jobs: &mut [Job], random: &mut Random) -> Option<RetryReport> {
    let those = |is_wanted: &dyn Fn(&Job) -> bool| -> Vec<usize> {
        (0..jobs.len()).filter(|at| !jobs[*at].is_removed && is_wanted(&jobs[*at])).collect()
    };
    let (by, options) = (Principal::operator("test"), RetryOptions::default());
    world.clock.advance(random.below(10) as f64 + 1.0);
    match random.below(20) {
        0..=5 => {
            let due = random.pick(world.due())?;
            world.wake(due);
        }
        6..=11 => {
            let is_active = |job: &Job| matches!(job.status(), Status::Queued | Status::Running);
            let job = &jobs[random.pick(those(&is_active))?];
            if job.status() == Status::Queued {
                world.start(&job.latest.id);
            }
            if random.below(4) > 0 {
                world.finish(&job.latest.id, random.below(2) as i32);
            }
        }
        12 => {
            let job = &jobs[random.pick(those(&|job| !job.status().is_terminal()))?];
            let selection = match random.below(3) {
                0 => Selection::all().status(Status::Queued),
                _ => Selection::of([&job.latest.id]),
            };
            assert!(wait(world.queue.cancel_many(&selection, &by)).unwrap().left_out.is_empty());
        }
        13..=15 => {
            let at = random.pick(those(&Job::has_failed))?;
            let result = world.retry_with(Selection::of([&jobs[at].latest.id]), &options);
            let is_blocked = jobs[at].needs().any(|other| jobs[other].has_failed());
            assert_eq!(
                result.as_ref().err().map(Error::code),
                is_blocked.then_some("other_failed")
            );
            return result.ok().inspect(|report| check_retry(jobs, &[at].into(), report));
        }
        16 | 17 => {
            let statuses = &[Status::Failed, Status::Cancelled][..=random.below(2)];
            let selected = those(&|job| statuses.contains(&job.status())).into_iter().collect();
            let report =
                world.retry_with(Selection::all().statuses(statuses.to_vec()), &options).unwrap();
            check_retry(jobs, &selected, &report);
            return Some(report);
        }
        18 => {
            let statuses =
                vec![[Status::Completed, Status::Completed, Status::Failed][random.below(3)]];
            let pruning = Pruning { older_than: 0.0, statuses, keep_failed: false };
            wait(world.queue.prune(&pruning, HistoryFate::Keep)).unwrap();
        }
        _ => world.remove(&[&random.pick(world.select(Selection::all()))?.id]),
    }
    None
}

#[test]
fn random_operations_on_random_graphs_lose_nothing_and_start_nothing_early() {
    let mut reports = Vec::new();
    for engine in engines() {
        let world = &mut World::new(engine);
        let graphs = if engine == Engine::Sqlite { 16 } else { 3 };
        let graphs = std::env::var("PROPTEST_CASES").map_or(graphs, |cases| cases.parse().unwrap());
        for seed in 0..graphs {
            println!("seed {seed}");
            let mut random = Random(seed);
            let mut jobs = random_graph(world, &mut random);
            for _ in 0..60 {
                reports.extend(step(world, &mut jobs, &mut random));
                observe(world, &mut jobs);
            }
            wait(world.queue.cancel_many(&Selection::all(), &Principal::operator("test"))).unwrap();
            for task in world.select(Selection::all().unfinished()) {
                world.finish(&task.id, 0);
            }
            let all = wait(world.queue.removable(&Selection::all())).unwrap();
            wait(world.queue.prune_many(&all, HistoryFate::Drop)).unwrap();
        }
    }
    assert!(reports.iter().any(|report| !report.dependents.is_empty()));
    assert!(reports.iter().any(|report| !report.waiting.is_empty()));
    assert!(reports.iter().any(|report| !report.left_out.is_empty()));
}
