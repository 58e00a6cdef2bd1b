//! Random cleaning of graphs with batches and worktrees. Whatever stays must still be able to finish.

use leasehold::client::NewBatch;
use leasehold::internal::QueueExt;
use leasehold::types::Parameters;
use serde_json::json;

use super::*;

/// A task or a batch.
#[derive(Debug, Default)]
struct Work {
    /// The names of its tasks.
    tasks: Vec<String>,
    after: Vec<usize>,
    has_worktree: bool,
    base: Option<usize>,
    /// The work in whose kept worktree it runs.
    inside: Option<usize>,
}

struct Trial<'a> {
    world: &'a mut World,
    works: Vec<Work>,
    /// Whether the latest run of each name succeeded.
    results: HashMap<String, bool>,
}

fn tree(work: usize) -> String {
    format!("/absent/worktrees/w{work}")
}

impl Trial<'_> {
    fn submit(&mut self, random: &mut Random) {
        let at = self.works.len();
        let (name, after) =
            (format!("w{at}"), (0..at).filter(|_| random.below(at + 1) < 2).collect());
        let mut work = Work { after, ..Work::default() };
        let with_tree = work.after.iter().copied().find(|other| self.works[*other].has_worktree);
        work.has_worktree = random.below(5) < 2;
        *(if work.has_worktree { &mut work.base } else { &mut work.inside }) = with_tree;
        let spec = json!({
            "action_kind": "agent",
            "args": { "action_prompt": "{n}" },
            "name": name,
            "cwd": work.inside.map_or("/absent".into(), tree),
            "worktree": work.has_worktree,
            "base_task": work.base.map(|base| format!("w{base}")),
        });
        let task: NewTask =
            leasehold::Spec::from_json(&spec.to_string()).unwrap().try_into().unwrap();
        let task = work.after.iter().fold(task, |task, other| task.after_task(format!("w{other}")));
        if work.has_worktree || random.below(3) == 0 {
            self.world.submit(task);
            work.tasks.push(name);
        } else {
            let batch = NewBatch::new(task, Parameters::list("n", 1..=3).unwrap());
            wait(
                self.world.queue.submit_batch(batch.halt_after((random.below(3) > 0).then_some(1))),
            )
            .unwrap();
            work.tasks.extend((1..=3).map(|n| format!("{name}.{n}")));
        }
        self.works.push(work);
    }

    fn is_done(&self, work: usize) -> bool {
        self.works[work].tasks.iter().all(|name| self.results.get(name) == Some(&true))
    }

    /// Runs a queued task, if there is one, after checking that it has all it needs.
    fn run(&mut self, random: &mut Random, succeeds: bool) -> Option<()> {
        let task = random.pick(self.world.select(Selection::all().status(Status::Queued)))?;
        let name = wait(self.world.queue.stored_task(&task)).unwrap().settings.name.unwrap();
        let at = self.works.iter().position(|work| work.tasks.contains(&name)).unwrap();
        let work = &self.works[at];
        assert!(work.after.iter().all(|other| self.is_done(*other)), "{name} is early");
        if let Some(base) = work.base {
            assert_eq!(self.world.status(&format!("w{base}")), Status::Completed);
        }
        if let Some(owner) = work.inside {
            let trees = wait(self.world.queue.kept_worktrees()).unwrap();
            assert!(
                trees.iter().any(|kept| kept.path == tree(owner)),
                "{name} has lost its directory"
            );
        }
        self.world.start(&task.id);
        self.world.finish(&task.id, (!succeeds).into());
        if work.has_worktree && succeeds {
            let (id, path) = (&task.id, tree(at));
            self.world.place.raw().run(&format!(
                "INSERT INTO leasehold_worktrees (task_id, attempt, tree_id, host_id, host, repository, path, base, base_name,
                   head, is_committed, files, insertions, deletions, state, updated_at)
                 VALUES ('{id}', 1, '{id}', '', '', '', '{path}', '', '', '', 1, 0, 0, 0, 'kept', 0)"
            ));
        }
        assert_ne!(self.results.insert(name, succeeds), Some(true), "finished work ran again");
        self.settle_batches();
        Some(())
    }

    /// Cancelling any batch halts and ends the batches that are due, as a worker's tick does.
    fn settle_batches(&self) {
        let batch =
            NewBatch::new(NewTask::agent("{n}").name("tick"), Parameters::list("n", [1]).unwrap());
        let id = wait(self.world.queue.submit_batch(batch)).unwrap();
        wait(self.world.queue.cancel_many(&Selection::of([&id]), &Principal::operator("test")))
            .unwrap();
        self.world.remove(&[&self.world.newest("tick.1").id]);
    }

    fn tick(&mut self) -> bool {
        self.world.tick().then(|| self.settle_batches()).is_some()
    }

    fn retry(&self, statuses: &[Status]) -> bool {
        let selection = Selection::all().statuses(statuses.to_vec());
        !self.world.retry_with(selection, &RetryOptions::default()).unwrap().retried.is_empty()
    }

    fn clean(&self, random: &mut Random) -> Vec<LeftOutReason> {
        let mut statuses = vec![Status::Completed, Status::Failed, Status::Cancelled];
        statuses.retain(|_| random.below(3) > 0);
        let (queue, older_than) = (&self.world.queue, [0.0, 0.0, 8.0][random.below(3)]);
        let selection = Selection::all().statuses(statuses.clone()).older_than(older_than);
        wait(queue.remove_worktrees(&selection)).unwrap();
        let found = match random.below(2) {
            0 => wait(queue.removable(&selection)).unwrap(),
            _ => {
                wait(queue.prunable(&Pruning { older_than, statuses, keep_failed: false })).unwrap()
            }
        };
        wait(queue.prune_many(&found, HistoryFate::Keep)).unwrap();
        found.skipped.into_iter().map(|left| left.reason).collect()
    }

    /// Retries and runs all that is left. Only failures that were removed, and their dependents, may stay undone.
    fn finish(&mut self, random: &mut Random) {
        while self.tick()
            || self.run(random, true).is_some()
            || self.retry(&[Status::Failed, Status::Cancelled])
        {}
        for task in self.world.select(Selection::all().without_retried()) {
            assert_eq!(task.status, "completed", "{task:?} is stranded in {:?}", self.works);
        }
        for work in
            self.works.iter().filter(|work| work.after.iter().all(|other| self.is_done(*other)))
        {
            assert!(
                work.tasks.iter().all(|name| self.results.contains_key(name)),
                "{work:?} never ran"
            );
        }
        let queue = &self.world.queue;
        wait(queue.remove_worktrees(&Selection::all())).unwrap();
        wait(
            queue.prune_many(&wait(queue.removable(&Selection::all())).unwrap(), HistoryFate::Drop),
        )
        .unwrap();
        assert_eq!(self.world.select(Selection::all()), [], "nothing is kept without a need");
    }
}

#[test]
fn random_cleaning_of_batches_and_worktrees_strands_nothing() {
    let mut reasons = Vec::new();
    for engine in engines() {
        let world = &mut World::new(engine);
        let graphs = if engine == Engine::Sqlite { 10 } else { 2 };
        for seed in
            0..std::env::var("PROPTEST_CASES").map_or(graphs, |cases| cases.parse().unwrap())
        {
            println!("seed {seed}");
            let random = &mut Random(seed);
            let mut trial = Trial { world, works: Vec::new(), results: HashMap::new() };
            (0..5).for_each(|_| trial.submit(random));
            for _ in 0..30 {
                trial.world.clock.advance(1.0);
                match random.below(10) {
                    roll @ 0..=2 => _ = trial.run(random, roll > 0),
                    3..=5 => _ = trial.tick(),
                    6 => _ = trial.retry(&[Status::Failed]),
                    _ => reasons.extend(trial.clean(random)),
                }
            }
            trial.finish(random);
        }
    }
    // The few graphs on PostgreSQL alone do not reach every case.
    if !engines().contains(&Engine::Sqlite) {
        return;
    }
    let reasons = format!("{reasons:?}");
    for reason in ["InRunningBatch", "InHaltedBatch", "NeededForRetry", "HasWorktree", "IsBase"] {
        assert!(reasons.contains(reason), "no task was kept as {reason}");
    }
}
