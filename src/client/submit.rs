//! Submitting tasks: one, many, or inside of a host's own transaction.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;

use super::directories::catch_up;
use super::validate::Validator;
use super::worktrees::Origins;
use super::{Found, NewTask, Queue, Shared, graph, sizes, sleep};
use crate::config::host_name;
use crate::domain::batch::is_batch_limit;
use crate::domain::settings::{SUBMIT_HOST, TaskSettings};
use crate::domain::status::Status;
use crate::domain::{limit, payload};
use crate::error::{Error, InvalidArgument};
use crate::store::ops::{
    After, FindLinks, FindOwnLinks, Missing, SetLimit, Submit, SubmitInTurn, SubmitTasks,
    Submitted, Turn, find_key, is_stored, missing_limit, store_id,
};
use crate::store::{Evidence, HostConnection, Operation, StoreError, write_in};

/// How often a write whose answer was lost is repeated, and the pause before.
const TRIES: u32 = 50;
const TRY_AGAIN: Duration = Duration::from_millis(100);
/// The most tasks that can be stored together or not at all. Their transaction holds up all other writers.
pub const MOST_TOGETHER: usize = 10_000;
/// The most tasks that share a transaction otherwise. In a worker the renewals of leases wait for it.
const SHARED: usize = 1000;
const SHARED_IN_WORKER: usize = 250;
/// The size of the first of several transactions. The store is idle while its tasks are checked.
const FIRST_SHARED: usize = 250;

/// The tasks of one transaction, or why each is refused.
type Checked = Vec<Result<Arc<Submit>, Error>>;

/// What the tasks of one call share, so that it is looked up only once.
struct Known {
    validator: Validator,
    limits: HashSet<String>,
    origins: Origins,
    /// Ids for the next tasks. They are sorted, so each transaction touches only a small part of the indexes.
    ids: std::vec::IntoIter<String>,
}

impl Known {
    fn new(shared: &Shared) -> Known {
        Known {
            validator: shared.validator(),
            limits: HashSet::new(),
            origins: Origins::default(),
            ids: Vec::new().into_iter(),
        }
    }
}

impl Queue {
    /// Stores a task and returns its id. If its idempotency key already belongs to the same task, nothing is stored and the
    /// answer is that task's id.
    ///
    /// # Errors
    /// [`Error::Submit`] and [`Error::Settings`] for a task that breaks a rule, [`Error::KeyTaken`] if its key belongs to
    /// another task. Nothing was stored then.
    pub async fn submit(&self, task: impl Into<NewTask>) -> Result<String, Error> {
        let (task, mut known) = (task.into().after_base(), Known::new(&self.shared));
        let submit = self.prepared(task, &HashSet::new(), &mut known).await?;
        catch_up([&submit.settings]).await?;
        self.store_one(&Arc::new(submit)).await
    }

    /// Stores tasks, each for itself. Returns the id of each, or why it has none, in the order of the tasks.
    ///
    /// If the store cannot be written, that is the answer for all remaining tasks.
    pub async fn submit_all(&self, tasks: Vec<NewTask>) -> Vec<Result<String, Error>> {
        let (mut answers, mut fault) = (Vec::with_capacity(tasks.len()), None::<StoreError>);
        let mut known = Known::new(&self.shared);
        let size = if self.shared.wake.is_some() { SHARED_IN_WORKER } else { SHARED };
        let names = awaited_names(&tasks);
        let mut first = size;
        if tasks.len() > size {
            known.ids = self.shared.ids.sorted_task_ids(tasks.len()).into_iter();
            first = FIRST_SHARED;
        }
        let mut second =
            if tasks.len() > 2 * size { self.kept_second_writer().await } else { None };
        let mut tasks = tasks.into_iter().map(NewTask::after_base);
        let mut checked =
            self.check_pair(&mut tasks, first, second.is_some(), &names, &mut known).await;
        while !checked.0.is_empty() {
            // The next tasks are checked while these are stored.
            let next = self.check_pair(&mut tasks, size, second.is_some(), &names, &mut known);
            let (stored, next) =
                join(self.store_pair(checked, &mut second, &mut fault), next).await;
            answers.extend(stored);
            checked = next;
        }
        answers
    }

    /// A [second writer](Queue::second_writer) that later calls use too.
    async fn kept_second_writer(&self) -> Option<Queue> {
        let kept = &self.shared.second_writer;
        if kept.get().is_none() {
            let _ = kept.set(self.second_writer().await?.writer);
        }
        Some(Queue { writer: kept.get()?.clone(), ..self.clone() })
    }

    /// Stores tasks in two transactions, at the same time if there is a `second` connection. One that fails is given up.
    async fn store_pair(
        &self,
        (earlier, later): (Checked, Checked),
        second: &mut Option<Queue>,
        fault: &mut Option<StoreError>,
    ) -> Vec<Result<String, Error>> {
        let tasks = SubmitTasks { submits: valid(&later), atomic: false };
        let beside = second.take_if(|_| fault.is_none() && !tasks.new_tasks().is_empty());
        let turn = Arc::new(Turn::default());
        let store_earlier = async {
            let answers = self.store_each(earlier, None, fault).await;
            turn.decide(fault.is_none());
            answers
        };
        let store_later = async {
            let ids: Vec<&str> = later.iter().flatten().map(|submit| submit.id.as_str()).collect();
            let operation = SubmitInTurn { tasks, turn: Arc::clone(&turn) };
            let stored = beside.as_ref()?.insert(operation, &ids).await;
            turn.was_taken().then(|| stored.map(|_| vec![Submitted::New; ids.len()]))
        };
        let (mut answers, stored) = join(store_earlier, store_later).await;
        if let Some(Ok(_)) = stored {
            *second = beside;
        }
        answers.extend(self.store_each(later, stored, fault).await);
        answers
    }

    /// Checks the tasks of the next transaction, and with `is_paired` those of another one.
    async fn check_pair(
        &self,
        tasks: &mut impl ExactSizeIterator<Item = NewTask>,
        size: usize,
        is_paired: bool,
        names: &HashSet<String>,
        known: &mut Known,
    ) -> (Checked, Checked) {
        let half = size.min(tasks.len().div_ceil(2));
        let (earlier, later) = if is_paired { (half, half) } else { (size, 0) };
        let earlier = self.check_each(tasks.by_ref().take(earlier), names, known).await;
        (earlier, self.check_each(tasks.by_ref().take(later), names, known).await)
    }

    /// Checks tasks. `names` are those of tasks of the same call, for which no task can wait.
    async fn check_each(
        &self,
        tasks: impl Iterator<Item = NewTask>,
        names: &HashSet<String>,
        known: &mut Known,
    ) -> Checked {
        let (mut checked, has_sorted_ids) = (Vec::new(), known.ids.len() > 0);
        for task in tasks {
            let submit = match task.after.iter().find(|after| names.contains(&after.task_id)) {
                // An older task may have the same name.
                Some(After { task_id, .. }) => Err(InvalidArgument {
                    what: "a task",
                    given: format!("started after {task_id:?}, which is stored at the same time"),
                    rule: "submit all of them in one transaction, as --atomic does",
                }
                .into()),
                None => self.prepared(task, &HashSet::new(), known).await,
            };
            checked.push(match submit {
                Ok(submit) => catch_up([&submit.settings]).await.map(|()| submit),
                refused => refused,
            });
        }
        // With one time, the store records their submitter only once. Their ids keep them in order.
        if has_sorted_ids && checked.iter().flatten().all(Submit::is_bare) {
            let now = self.shared.clock.now();
            checked.iter_mut().flatten().for_each(|submit| submit.at = now);
        }
        checked.into_iter().map(|submit| submit.map(Arc::new)).collect()
    }

    /// Stores tasks in one transaction, unless that was `tried` already. After a `fault` of the store nothing is tried any more.
    async fn store_each(
        &self,
        checked: Checked,
        tried: Option<Result<Vec<Submitted>, StoreError>>,
        fault: &mut Option<StoreError>,
    ) -> Vec<Result<String, Error>> {
        let stored = match fault.take().map(Err).or(tried) {
            Some(stored) => stored,
            None => self.store(&valid(&checked), false).await,
        };
        let mut stored = stored.map(Vec::into_iter);
        let mut answers = Vec::with_capacity(checked.len());
        for submit in checked {
            answers.push(match (submit, &mut stored) {
                (Err(refused), _) => Err(refused),
                (Ok(submit), Ok(stored)) => {
                    Error::or_id(stored.next().unwrap_or(Submitted::New), &submit)
                }
                (Ok(_), Err(error)) if error.is_of_the_store() => Err(error.clone().into()),
                // One task may be the reason, so each is tried alone.
                (Ok(submit), Err(_)) => self.store_one(&submit).await,
            });
        }
        *fault = stored.err().filter(StoreError::is_of_the_store);
        answers
    }

    /// Stores all tasks in one transaction, or none. Returns their ids. At most 10000 tasks. A task can wait for another task
    /// of the batch, which it refers to by name.
    ///
    /// # Errors
    /// [`Error::Batch`] with each refused task, [`Error::Argument`] for too many, [`Error::Store`] if the store cannot be
    /// written.
    pub async fn submit_together(&self, tasks: Vec<NewTask>) -> Result<Vec<String>, Error> {
        let of = tasks.len();
        if of > MOST_TOGETHER {
            let given = format!("{of} tasks");
            let rule = "give at most 10000 that are to be stored together or not at all";
            return Err(InvalidArgument { what: "a batch", given, rule }.into());
        }
        let (mut submits, mut refused) = (Vec::with_capacity(of), Vec::new());
        let (mut keys, mut known) = (HashMap::new(), Known::new(&self.shared));
        let names: Vec<Option<String>> =
            tasks.iter().map(|task| task.settings.name.clone()).collect();
        let named = names.iter().flatten().cloned().collect();
        for (place, task) in tasks.into_iter().enumerate() {
            let submit = self.prepared(task.after_base(), &named, &mut known).await;
            match submit.and_then(|submit| not_twice(&mut keys, place, submit)) {
                Ok(submit) => submits.push(submit),
                Err(error) => refused.push((place, error)),
            }
        }
        if !refused.is_empty() {
            return Err(Error::Batch { refused, of });
        }
        let order = graph::linked(&mut submits, &names)
            .map_err(|(place, error)| Error::Batch { refused: vec![(place, error)], of })?;
        catch_up(Vec::from_iter(submits.iter().map(|submit| &submit.settings))).await?;
        let submits: Vec<_> = submits.into_iter().map(Arc::new).collect();
        // A task is stored after those that it waits for.
        let in_order: Vec<_> = order.iter().map(|place| Arc::clone(&submits[*place])).collect();
        let stored = self.store(&in_order, true).await?;
        let mut submitted = vec![Submitted::New; of];
        for (place, answer) in order.into_iter().zip(stored) {
            submitted[place] = answer;
        }
        let mut ids = Vec::with_capacity(of);
        for (place, (submit, submitted)) in submits.iter().zip(submitted).enumerate() {
            match Error::or_id(submitted, submit) {
                Ok(id) => ids.push(id),
                Err(error) => refused.push((place, error)),
            }
        }
        if refused.is_empty() { Ok(ids) } else { Err(Error::Batch { refused, of }) }
    }

    /// Prepares [`Submitter::submit_in`], which stores tasks in a host's own transactions.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn submitter(&self) -> Result<Submitter, Error> {
        Ok(Submitter { queue: self.clone(), store_id: self.read(store_id()).await? })
    }

    /// Looks up everything that a new task refers to, checks it and gives it an id. `names` are those of the tasks in the same
    /// batch.
    async fn prepared(
        &self,
        mut task: NewTask,
        names: &HashSet<String>,
        known: &mut Known,
    ) -> Result<Submit, Error> {
        if task.settings.worktree.is_some() {
            task = Box::pin(self.with_base(task, names, &mut known.origins)).await?;
        }
        self.resolve(&mut task, names, &mut known.limits).await?;
        let Shared { clock, ids, .. } = &*self.shared;
        let mut submit = known.validator.validate(task, clock.now())?;
        submit.id = known.ids.next().unwrap_or_else(|| ids.task_id());
        // Only a task that waits begins with a transition. An id costs a system call.
        if submit.waits() {
            submit.transition_id = ids.transition_id();
        }
        Ok(submit)
    }

    /// Adds the submitter, replaces the names of dependencies by their ids, and checks that the limits exist. Names of tasks
    /// in the same batch, listed in `names`, do not change. `known` collects the limits that were found.
    pub(super) async fn resolve(
        &self,
        task: &mut NewTask,
        names: &HashSet<String>,
        known: &mut HashSet<String>,
    ) -> Result<(), Error> {
        sizes::check_labels(&task.app.required_capabilities)?;
        self.sign(task);
        for after in &mut task.after {
            if names.contains(&after.task_id) {
                continue;
            }
            match self.awaited(after).await {
                Ok((id, _)) => after.task_id = id,
                Err(error) => match &task.app.idempotency_key {
                    // The same task was submitted before, when the other one had not failed yet.
                    Some(key) if self.read(find_key(key.clone())).await?.is_some() => {}
                    _ => return Err(error),
                },
            }
        }
        task.after = each_once(std::mem::take(&mut task.after));
        let uses: Vec<&str> = task
            .app
            .required_capabilities
            .iter()
            .filter_map(|token| limit::of_token(token))
            // A retry creates the limit of its batch again.
            .filter(|name| task.settings.batch.is_none() || !is_batch_limit(name))
            .collect();
        if uses.iter().any(|name| !known.contains(*name)) {
            if let Some(name) = task.agent_limit()
                && self.read(missing_limit(vec![name.into()])).await?.is_some()
            {
                // Only for an agent that this queue accepts.
                task.app.check_names(&self.config().submit_rules())?;
                self.make_limit(name, None).await?;
            }
            self.check_limits(&uses).await?;
            known.extend(uses.into_iter().map(str::to_owned));
        }
        Ok(())
    }

    /// Records this identity as the submitter, and this host as the origin of its shell's variables, unless the task has them.
    fn sign(&self, task: &mut NewTask) {
        let TaskSettings { shell, permitted, .. } = &mut task.settings;
        if !shell.is_empty() && !*permitted {
            shell.entry(SUBMIT_HOST.into()).or_insert_with(host_name);
        }
        let submitter = &mut task.settings.submitter;
        *submitter = submitter.take().or_else(|| self.identity().map(str::to_owned));
    }

    /// Returns the id and the status of a task or a batch that a task is to wait for.
    pub(super) async fn awaited(&self, after: &After) -> Result<(String, Option<Status>), Error> {
        let After { task_id, must_complete } = after;
        let (status, id) = match self.lookup(task_id).await? {
            Found::Task(task) => (task.state(), task.id),
            Found::Batch(batch) => (Some(batch.status()), batch.id),
        };
        let failure = status.filter(|status| status.is_terminal() && *status != Status::Completed);
        if let Some(status) = failure.filter(|_| *must_complete) {
            let given = format!("queued after {task_id:?}, whose status is {status}");
            let rule = "retry that task first, or depend on it with after_end (--after-end)";
            return Err(InvalidArgument { what: "a task", given, rule }.into());
        }
        Ok((id, status))
    }

    async fn store_one(&self, submit: &Arc<Submit>) -> Result<String, Error> {
        let submitted = self.store(std::slice::from_ref(submit), false).await?.pop();
        Error::or_id(submitted.unwrap_or(Submitted::New), submit)
    }

    /// Stores tasks in one transaction, and tells what became of each.
    async fn store(
        &self,
        submits: &[Arc<Submit>],
        atomic: bool,
    ) -> Result<Vec<Submitted>, StoreError> {
        let mut submitted = vec![Submitted::New; submits.len()];
        let mut left: Vec<usize> = (0..submits.len()).collect();
        while !left.is_empty() {
            let these: Vec<_> = left.iter().map(|place| Arc::clone(&submits[*place])).collect();
            let ids: Vec<&str> = left.iter().map(|place| submits[*place].id.as_str()).collect();
            match self.insert(SubmitTasks { submits: these, atomic }, &ids).await? {
                Some(outputs) => {
                    for (place, output) in left.drain(..).zip(outputs) {
                        submitted[place] = output;
                    }
                }
                // The transaction is stored. A task that is missing has a taken key, and another try says which.
                None => {
                    let mut again = Vec::new();
                    for place in left {
                        if !self.is_any_stored(&[&submits[place].id]).await? {
                            again.push(place);
                        }
                    }
                    left = again;
                }
            }
        }
        Ok(submitted)
    }

    /// Runs an operation that inserts tasks with some of these ids. Returns nothing if the answer was lost and at least one
    /// of the tasks is stored.
    pub(super) async fn insert<O>(
        &self,
        operation: O,
        ids: &[&str],
    ) -> Result<Option<O::Output>, StoreError>
    where
        O: Operation + Clone + Send + 'static,
        O::Output: Send,
    {
        for tried in 0..TRIES {
            if self.writer.is_closed() {
                break;
            }
            match self.write(operation.clone()).await {
                Ok(done) => return Ok(Some(done)),
                // The ids are ours, so the store can tell whether the operation arrived.
                Err(StoreError::Interrupted | StoreError::OutcomeUnknown { .. }) => {
                    if self.is_any_stored(ids).await? {
                        return Ok(None);
                    }
                    sleep(TRY_AGAIN).await;
                }
                // The lost operation did arrive, and is in the way of this one.
                Err(_) if tried > 0 && self.is_any_stored(ids).await? => return Ok(None),
                Err(error) => return Err(error),
            }
        }
        Err(StoreError::Interrupted)
    }

    async fn is_any_stored(&self, ids: &[&str]) -> Result<bool, StoreError> {
        for id in ids {
            if self.reader.read(is_stored(Evidence::Run(id))).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn valid(checked: &Checked) -> Vec<Arc<Submit>> {
    checked.iter().flatten().cloned().collect()
}

/// The names of those tasks for which another one of them waits.
fn awaited_names(tasks: &[NewTask]) -> HashSet<String> {
    let after = tasks.iter().flat_map(|task| &task.after).map(|after| after.task_id.as_str());
    let bases = tasks.iter().filter_map(|task| task.settings.base_task());
    let awaited: HashSet<&str> = after.chain(bases).collect();
    let names = tasks.iter().filter_map(|task| task.settings.name.as_deref());
    names.filter(|name| awaited.contains(name)).map(str::to_owned).collect()
}

/// Merges entries that name the same task.
pub(super) fn each_once(all: Vec<After>) -> Vec<After> {
    let (mut after, mut places) = (Vec::<After>::new(), HashMap::<String, usize>::new());
    for one in all {
        match places.get(&one.task_id) {
            Some(place) => after[*place].must_complete |= one.must_complete,
            None => {
                places.insert(one.task_id.clone(), after.len());
                after.push(one);
            }
        }
    }
    after
}

/// Refuses a task whose key belongs to another task of the batch: that one's id would never be stored.
fn not_twice(
    keys: &mut HashMap<String, (usize, String)>,
    place: usize,
    submit: Submit,
) -> Result<Submit, Error> {
    let Some(key) = &submit.spec.idempotency_key else { return Ok(submit) };
    let hash = payload::hash(&submit.spec, &submit.settings, submit.stdin.as_deref());
    let key = key.as_str().to_owned();
    let (first, of_first) = keys.entry(key.clone()).or_insert_with(|| (place, hash.clone()));
    if *of_first == hash { Ok(submit) } else { Err(Error::KeyTwice { key, first: *first }) }
}

/// Stores tasks in transactions of a host that keeps its own data in the same database. A task exists if and only if the
/// host's transaction is committed.
///
/// [`Queue::submitter`] makes it. The host brings a Diesel connection of its own:
///
/// * It leads to the same store: the same file, or the same database with the same `search_path`. On SQLite, open the queue
///   first and make the host's tables after that.
/// * A transaction is open on it. On SQLite begin it with `immediate_transaction`.
/// * On SQLite set `busy_timeout` to some seconds, `foreign_keys = ON` and `synchronous = FULL`. Keep the transaction short:
///   no worker can claim or renew anything while it is open.
///
/// ```
/// use leasehold::{NewTask, Queue};
/// use leasehold::diesel::{self, Connection, SqliteConnection, connection::SimpleConnection};
///
/// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
/// # let dir = tempfile::tempdir()?;
/// # let file = dir.path().join("app.db").display().to_string();
/// let submitter = Queue::open(&format!("sqlite:{file}"))?.submitter().await?;
/// let mut conn = SqliteConnection::establish(&file)?;
/// conn.batch_execute("PRAGMA busy_timeout = 5000; PRAGMA foreign_keys = ON; PRAGMA synchronous = FULL")?;
/// conn.batch_execute("CREATE TABLE orders (number INTEGER, task TEXT)")?;
/// conn.immediate_transaction(|conn| {
///     let id = submitter.submit_in(conn, NewTask::agent("write the invoice"))?;
///     conn.batch_execute(&format!("INSERT INTO orders VALUES (7, '{id}')"))?;
///     Ok::<_, Box<dyn std::error::Error>>(())
/// })?;
/// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
/// ```
#[derive(Debug, Clone)]
pub struct Submitter {
    queue: Queue,
    store_id: String,
}

impl Submitter {
    /// Stores a task in the open transaction of `conn` and returns its id. This blocks.
    ///
    /// # Errors
    /// As [`Queue::submit`], and [`Error::Host`] if no transaction is open or the connection leads to another store. The
    /// transaction may then go on without the task.
    pub fn submit_in<C: HostConnection>(
        &self,
        conn: &mut C,
        task: impl Into<NewTask>,
    ) -> Result<String, Error> {
        let shared = &self.queue.shared;
        let mut task = task.into().after_base();
        self.queue.sign(&mut task);
        let agent_limit = task.agent_limit();
        let mut submit = shared.checked(task)?;
        if let Some(name) = agent_limit {
            let create = SetLimit { name: name.into(), slots: None, only_missing: true };
            let created: Result<_, Error> = write_in(conn, &shared.url, &self.store_id, &create);
            created?;
        }
        let limits = submit.spec.required_capabilities.iter();
        let limits: Vec<String> =
            limits.filter_map(|token| limit::of_token(token)).map(str::to_owned).collect();
        if !submit.after.is_empty() || !limits.is_empty() {
            // Only this connection sees what the host's transaction has written.
            let links =
                FindOwnLinks(FindLinks { after: submit.after, limits }, self.queue.preference());
            let found: Result<_, Error> = write_in(conn, &shared.url, &self.store_id, &links);
            let found = found?.map_err(|missing| match missing {
                Missing::Task(id) => Error::NotFound { entity: "task", id },
                Missing::Limit(name) => Error::NoLimit { name, near: None },
            })?;
            // `after_base` has put the base last.
            if let Some(base) =
                submit.settings.worktree.as_mut().and_then(|tree| tree.base_task.as_mut())
                && let Some(last) = found.last()
            {
                base.clone_from(&last.task_id);
            }
            submit.after = each_once(found);
        }
        // The host's connection would write to a deleted file without an error.
        self.queue.reader.pin().map(|pin| pin.check()).transpose()?;
        write_in(conn, &shared.url, &self.store_id, &submit)
            .and_then(|submitted| Error::or_id(submitted, &submit))
    }
}
