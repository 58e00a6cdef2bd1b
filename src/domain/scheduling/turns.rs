//! The order of a fair worker's claims: the submitter with the fewest running tasks is next, and among equals the one whose last
//! turn is longest ago. Each submitter's tasks keep their order.
//!
//! The order is decided claim by claim, since a task may end, or wait for a lock, after the candidates were read.

use std::collections::{HashMap, HashSet, VecDeque};

use crate::domain::tasks::run::QueuedTask;

/// Separates turns that the clock does not, in seconds.
const TICK: f64 = 1e-6;

/// The candidates of a pass, by submitter. Tasks without a recorded submitter share the empty name.
#[derive(Debug, Default)]
pub(crate) struct Turns {
    submitters: Vec<Submitter>,
    by_name: HashMap<String, usize>,
    /// The submitter of each task that this worker runs.
    own: HashMap<String, usize>,
    /// The submitter of the latest candidate.
    current: usize,
    /// The time of the latest turn, in Unix seconds.
    latest: f64,
    /// The last candidate of each submitter who may have further tasks in the queue.
    page_ends: HashSet<String>,
    /// Whether one of those was claimed, so that the next turn may belong to an unknown task.
    needs_read: bool,
}

#[derive(Debug, Default)]
struct Submitter {
    name: String,
    /// Each with its position among all candidates.
    candidates: VecDeque<(usize, QueuedTask)>,
    running_here: usize,
    running_elsewhere: usize,
    /// In Unix seconds, or 0 if no turn is known.
    last_turn: f64,
}

impl Turns {
    /// `last_turns` has the time of each submitter's last turn. All times are Unix seconds.
    pub fn new(now: f64, last_turns: &HashMap<String, f64>, page_ends: HashSet<String>) -> Turns {
        let mut turns = Turns { latest: now, page_ends, ..Turns::default() };
        for (name, at) in last_turns {
            turns.note_turn(name, *at);
        }
        turns
    }

    fn index(&mut self, name: &str) -> usize {
        if let Some(index) = self.by_name.get(name) {
            return *index;
        }
        self.by_name.insert(name.to_owned(), self.submitters.len());
        self.submitters.push(Submitter { name: name.to_owned(), ..Submitter::default() });
        self.submitters.len() - 1
    }

    fn note_turn(&mut self, name: &str, at: f64) -> &mut Submitter {
        self.latest = self.latest.max(at);
        let index = self.index(name);
        let submitter = &mut self.submitters[index];
        submitter.last_turn = submitter.last_turn.max(at);
        submitter
    }

    /// Counts a task that another worker has started at this time.
    pub fn add_running_elsewhere(&mut self, submitter: &str, since: f64) {
        self.note_turn(submitter, since).running_elsewhere += 1;
    }

    pub fn add_running_here(&mut self, submitter: &str, task_id: String) {
        let index = self.index(submitter);
        self.submitters[index].running_here += 1;
        self.own.insert(task_id, index);
    }

    pub(super) fn add_candidate(&mut self, submitter: &str, position: usize, task: QueuedTask) {
        let index = self.index(submitter);
        self.submitters[index].candidates.push_back((position, task));
    }

    /// Stops counting the tasks of this worker that are no longer `active`.
    pub fn keep_running(&mut self, active: &HashSet<String>) {
        for (_, index) in self.own.extract_if(|id, _| !active.contains(id)) {
            self.submitters[index].running_here -= 1;
        }
    }

    /// Takes the next task of the submitter whose turn it is. It uses up the turn only if it is [claimed](Turns::claimed).
    pub(super) fn next(&mut self) -> Option<QueuedTask> {
        if self.needs_read {
            return None;
        }
        let rank = |(index, it): (usize, &Submitter)| {
            let (position, _) = it.candidates.front()?;
            // The bits of positive numbers have their order.
            Some((it.running_here + it.running_elsewhere, it.last_turn.to_bits(), *position, index))
        };
        (.., self.current) = self.submitters.iter().enumerate().filter_map(rank).min()?;
        self.submitters[self.current].candidates.pop_front().map(|(_, task)| task)
    }

    /// Reports that the latest candidate is claimed.
    pub(super) fn claimed(&mut self, task: &QueuedTask) {
        self.latest += TICK;
        let submitter = &mut self.submitters[self.current];
        submitter.last_turn = self.latest;
        submitter.running_here += 1;
        self.own.insert(task.id.clone(), self.current);
        self.needs_read = self.page_ends.contains(&task.id);
    }

    /// The time of the last turn of each submitter that has had one.
    pub fn last_turns(&self) -> HashMap<String, f64> {
        let served = self.submitters.iter().filter(|it| it.last_turn > 0.0);
        served.map(|it| (it.name.clone(), it.last_turn)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first letter of an id is its submitter.
    fn with_candidates(mut turns: Turns, ids: &str) -> Turns {
        for (position, id) in ids.split(' ').enumerate() {
            let task = QueuedTask {
                id: id.into(),
                action_kind: "agent".into(),
                required_capabilities: None,
                execution_target: None,
                concurrency_key: None,
                queued_at: None,
            };
            turns.add_candidate(&id[..1], position, task);
        }
        turns
    }

    fn claim(turns: &mut Turns, count: usize) -> String {
        let one = || turns.next().inspect(|task| turns.claimed(task)).map(|task| task.id);
        std::iter::from_fn(one).take(count).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn the_submitter_with_the_fewest_running_tasks_is_next() {
        let mut turns = with_candidates(Turns::default(), "a1 a2 b1 b2 b3 c1 c2");
        turns.add_running_elsewhere("a", 5.0);
        turns.add_running_here("a", "a0".into());
        assert_eq!(claim(&mut turns, 9), "b1 c1 b2 c2 a1 b3 a2");
    }

    #[test]
    fn among_equals_the_longest_wait_for_a_turn_wins() {
        let last_turns = [("a".to_owned(), 20.0), ("b".to_owned(), 10.0)].into();
        let turns = Turns::new(30.0, &last_turns, HashSet::new());
        let mut turns = with_candidates(turns, "a1 a2 b1 b2 c1 c2");
        let mut alone = || {
            turns.keep_running(&HashSet::new());
            claim(&mut turns, 1)
        };
        assert_eq!([(); 6].map(|()| alone()), ["c1", "b1", "a1", "c2", "b2", "a2"]);
    }

    #[test]
    fn short_tasks_do_not_lose_their_slot_to_long_ones() {
        let mut turns = with_candidates(Turns::default(), "a1 a2 b1 b2 b3");
        assert_eq!(claim(&mut turns, 2), "a1 b1");
        for next in ["b2", "b3"] {
            turns.keep_running(&["a1".to_owned()].into());
            assert_eq!(claim(&mut turns, 1), next);
        }
    }

    #[test]
    fn a_task_that_cannot_start_uses_no_turn() {
        let mut turns = with_candidates(Turns::default(), "a1 a2 b1");
        assert_eq!(turns.next().unwrap().id, "a1");
        assert_eq!(claim(&mut turns, 9), "a2 b1");
    }

    #[test]
    fn claims_stop_where_a_submitter_may_have_unread_tasks() {
        let turns = Turns::new(0.0, &HashMap::new(), ["b1".to_owned()].into());
        assert_eq!(claim(&mut with_candidates(turns, "a1 a2 b1"), 9), "a1 b1");
    }
}
