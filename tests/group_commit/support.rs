//! A store under test, with a second connection that sees the stored rows. Batches that collect their answers.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use leasehold::Runtime;
use leasehold::internal::store::{Job, Mode, Operation, Pending, Store, StoreError, StoreUrl};
use testkit::places::{Engine, Place, Raw, engines};

use crate::group_commit::operation::{Behaviour, Op, Outcome};

pub type Answer<T = Outcome> = Result<T, StoreError>;

/// Long enough for every operation that does not wait for a lock.
pub const OPERATION_TIMEOUT: Duration = Duration::from_secs(20);

pub fn open(url: &str) -> Store {
    let url = StoreUrl::parse(url).unwrap();
    Store::open(&url, Mode::Write).unwrap()
}

/// A store and its writer. `beside` is a second connection.
pub struct TestStore {
    pub place: Place,
    pub store: Store,
    pub beside: Raw,
}

impl TestStore {
    pub fn new(engine: Engine) -> TestStore {
        TestStore::at(Place::with_store(engine))
    }

    /// Nothing if these tests have no PostgreSQL server.
    pub fn on_postgres() -> Option<TestStore> {
        engines().contains(&Engine::Postgres).then(|| TestStore::new(Engine::Postgres))
    }

    pub fn at(place: Place) -> TestStore {
        let store = open(&place.url);
        let mut beside = place.raw();
        beside.run("INSERT INTO leasehold_meta (key, value) VALUES ('tally', '0')");
        TestStore { place, store, beside }
    }

    /// The keys of all stored operations.
    pub fn stored(&mut self) -> BTreeSet<String> {
        let sql = "SELECT id AS value FROM status_transitions";
        self.beside.texts(sql).into_iter().flatten().collect()
    }

    /// How often an operation was stored. Higher than the number of keys if one was stored twice.
    pub fn tally(&mut self) -> usize {
        let sql = "SELECT value FROM leasehold_meta WHERE key = 'tally'";
        self.beside.texts(sql)[0].as_ref().unwrap().parse().unwrap()
    }

    /// Runs `ops` until each is answered, and compares the answers with what is stored.
    pub fn run(&mut self, ops: &[Op]) -> Vec<Answer> {
        let answers = run_all(&mut self.store, ops, OPERATION_TIMEOUT);
        self.check(ops, &answers);
        answers
    }

    /// Like [`TestStore::run`], for operations that must share one batch.
    pub fn run_whole(&mut self, ops: &[Op]) -> Vec<Answer> {
        let answers = Batch::of(ops, OPERATION_TIMEOUT).finish_whole(&mut self.store);
        self.check(ops, &answers);
        answers
    }

    /// Checks that exactly the operations reported as done are stored, and each of them once.
    pub fn check(&mut self, ops: &[Op], answers: &[Answer]) {
        let stored = self.stored();
        for (op, answer) in ops.iter().zip(answers) {
            let done = matches!(answer, Ok(Outcome::Done));
            assert_eq!(stored.contains(&op.key), done, "{op:?} was answered {answer:?}");
        }
        assert_eq!(self.tally(), stored.len(), "{ops:?} were answered {answers:?}");
    }

    /// Checks that the store still accepts single writes and batches.
    pub fn assert_works(&mut self, round: &str) {
        let alone = self.store.write(&Op::write(format!("{round}-alone")));
        assert!(matches!(alone, Ok(Outcome::Done)), "{alone:?}");
        let ops = [Op::write(format!("{round}-one")), Op::write(format!("{round}-two"))];
        let answers = self.run(&ops);
        assert!(all_done(&answers), "{answers:?}");
        assert!(self.stored().contains(&format!("{round}-alone")));
    }
}

/// Five operations that write.
pub fn five_writes(name: &str) -> Vec<Op> {
    (0..5).map(|i| Op::write(format!("{name}-{i}"))).collect()
}

/// Five operations. The one at `position` behaves as given, and the others write.
pub fn five_with(name: &str, position: usize, behaviour: &Behaviour) -> Vec<Op> {
    let mut ops = five_writes(&format!("{name}-{position}"));
    ops[position].behaviour = behaviour.clone();
    ops
}

pub fn shut_down(runtime: Runtime) {
    runtime.handle().shut_down(Duration::ZERO);
    assert_eq!(runtime.join(Duration::MAX).unwrap().code(), 0);
}

pub fn all_done(answers: &[Answer]) -> bool {
    answers.iter().all(|answer| matches!(answer, Ok(Outcome::Done)))
}

/// Jobs for one or more batches. Collects their answers.
pub struct Batch<T> {
    pub jobs: Vec<Box<dyn Job>>,
    answers: Arc<Mutex<Vec<Vec<Answer<T>>>>>,
}

impl<T: Send + 'static> Batch<T> {
    pub fn new() -> Batch<T> {
        Batch { jobs: Vec::new(), answers: Arc::default() }
    }

    pub fn of<O>(ops: &[O], timeout: Duration) -> Batch<T>
    where
        O: Operation<Output = T> + Clone + Send + 'static,
    {
        let mut batch = Batch::new();
        ops.iter().for_each(|op| batch.add(op.clone(), timeout));
        batch
    }

    pub fn add<O>(&mut self, op: O, timeout: Duration)
    where
        O: Operation<Output = T> + Send + 'static,
    {
        self.add_as(op, timeout, |output| output);
    }

    /// Like [`Batch::add`], for a batch with operations of different types.
    pub fn add_as<O>(
        &mut self,
        op: O,
        timeout: Duration,
        convert: impl FnOnce(O::Output) -> T + Send + 'static,
    ) where
        O: Operation + Send + 'static,
        O::Output: Send,
    {
        let place = self.jobs.len();
        self.answers.lock().unwrap().push(Vec::new());
        let answers = Arc::clone(&self.answers);
        let reply = move |answer: Result<O::Output, StoreError>| {
            answers.lock().unwrap()[place].push(answer.map(convert));
        };
        self.jobs.push(Box::new(Pending::new(op, Instant::now() + timeout, reply)));
    }

    /// Runs one batch. Returns how many jobs are left for the next one.
    pub fn run_once(&mut self, store: &mut Store) -> usize {
        self.jobs = store.run_batch(std::mem::take(&mut self.jobs));
        self.jobs.len()
    }

    pub fn answered(&self) -> usize {
        self.watch()()
    }

    /// A function that counts the answers, for another thread.
    pub fn watch(&self) -> impl Fn() -> usize + Send + use<T> {
        let answers = Arc::clone(&self.answers);
        move || answers.lock().unwrap().iter().filter(|answers| !answers.is_empty()).count()
    }

    /// Like [`Batch::finish`], for jobs that must share one batch. It ends after 50 ms, unless the test is `unhurried`.
    pub fn finish_whole(mut self, store: &mut Store) -> Vec<Answer<T>> {
        assert_eq!(self.run_once(store), 0, "the batch was cut short");
        self.finish(store)
    }

    /// Runs all remaining jobs. Checks that each job has exactly one answer, and returns the answers.
    pub fn finish(mut self, store: &mut Store) -> Vec<Answer<T>> {
        while !self.jobs.is_empty() {
            self.run_once(store);
        }
        let answers = std::mem::take(&mut *self.answers.lock().unwrap());
        let only = |mut answers: Vec<Answer<T>>| {
            assert_eq!(answers.len(), 1, "each job has exactly one answer");
            answers.remove(0)
        };
        answers.into_iter().map(only).collect()
    }
}

pub fn run_all<O>(store: &mut Store, ops: &[O], timeout: Duration) -> Vec<Answer<O::Output>>
where
    O: Operation + Clone + Send + 'static,
    O::Output: Send + 'static,
{
    Batch::of(ops, timeout).finish(store)
}
