//! Decides which queued tasks a claim pass tries to claim, and in which order (ADR-0071 D4 and D5).
//!
//! A pass gives the queue to a [`ClaimPlan`], page by page, oldest tasks first. The plan keeps the tasks that this worker
//! may run, and says when it has enough. The query of a worker already skips tasks that the worker cannot run
//! ([`ready`](super::ready)). The functions of ADR-0071 read the whole queue.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap, HashSet};

use super::resources::Amounts;
use super::standing::Standing;
use super::turns::Turns;
use super::{gpus, limit};
use crate::domain::erased::Sort;
use crate::domain::tasks::allow::{AllowList, is_program_name};
use crate::domain::tasks::capability::{
    CapabilityClasses, PATHS, are_ours, are_permitted, serves_target,
};
use crate::domain::tasks::kinds::{Kinds, WORKFLOW};
use crate::domain::tasks::paths;
use crate::domain::tasks::programs::Programs;
use crate::domain::tasks::run::{QueuedTask, read_args};
use crate::domain::tasks::workflow::{self, PlanRefusal};
use crate::domain::text::json::{self, Map, Value};

/// Tasks per page.
pub const PAGE_ROWS: usize = 50;
/// A pass stops reading after this many tasks, so that a long queue of unsuitable tasks cannot block a tick.
pub const SCAN_ROWS: usize = 5000;
/// The default limit of claims per pass.
pub const DEFAULT_LIMIT: usize = 20;

/// The tasks that a worker can run.
#[derive(Debug, Clone)]
pub struct Offer {
    /// The capability tokens that it advertises.
    pub capabilities: HashSet<String>,
    /// Its execution targets.
    pub targets: HashSet<String>,
    /// The class of each capability token.
    pub classes: CapabilityClasses,
    /// The kinds of tasks that it has adapters for.
    pub kinds: Kinds,
    /// The commands that it allows. `None` allows all, which the functions of ADR-0071 need.
    pub commands: Option<AllowList>,
    /// The limits that are full or closed. `None` serves no task that uses a limit, as the functions of ADR-0071 do.
    pub full_limits: Option<HashSet<String>>,
}

impl Offer {
    /// An offer for tasks of all kinds. Without targets, the target is `host`.
    pub fn new(capabilities: &[String], targets: &[String], classes: CapabilityClasses) -> Offer {
        Offer {
            capabilities: capabilities.iter().cloned().collect(),
            targets: targets_or_host(targets).into_iter().collect(),
            classes,
            kinds: Kinds::Any,
            commands: None,
            full_limits: None,
        }
    }

    /// Whether this worker may claim a task with this command and these stored capabilities. Any worker may claim an
    /// invalid command, to fail the task. A path has a token, which [`Offer::serves`] checks.
    pub fn allows(&self, command: &str, needs: Option<&str>) -> bool {
        let is_allowed = |allowed: &AllowList| {
            allowed.allows(command) || !is_program_name(command) || are_permitted(needs)
        };
        self.commands.as_ref().is_none_or(is_allowed)
    }

    /// Whether this worker may claim tasks that run the program at this absolute path.
    fn allows_path(&self, path: &str) -> bool {
        self.capabilities.contains(PATHS)
            && self.commands.as_ref().is_some_and(|allowed| allowed.covers(path))
    }

    /// Whether this worker can start all these programs.
    pub fn can_start(&self, programs: &Programs) -> bool {
        programs.kinds.iter().all(|kind| self.kinds.have(kind))
            && programs.commands.iter().all(|command| self.allows(command, None))
    }

    /// Whether this worker can start a workflow with these stored arguments.
    pub(crate) fn can_start_workflow(&self, task: &QueuedTask, args: Option<&str>) -> bool {
        let plan = read_args(args).unwrap_or_default();
        let needs = task.required_capabilities.as_deref();
        lacking_plan(&task.action_kind, needs, &plan).is_none()
            && self.can_start(&Programs::of(&task.action_kind, &plan))
    }

    /// Returns the affinity score of a task, or `None` if this worker may not run it. No worker may run a task whose stored
    /// capabilities are unreadable.
    pub fn serves(
        &self,
        kind: &str,
        capabilities: Option<&str>,
        target: Option<&str>,
    ) -> Option<usize> {
        let mut required = required_tokens(capabilities)?;
        let target = target.unwrap_or_default();
        if !self.kinds.have(kind) || !serves_target(&self.targets, target, &required) {
            return None;
        }
        if let Some(full) = &self.full_limits {
            let standing = Standing::of(capabilities.unwrap_or_default());
            let is_full = |name: &str| full.contains(name) || full.contains(&standing.key(name));
            if required.iter().filter_map(|token| limit::of_token(token)).any(is_full) {
                return None;
            }
            required.retain(|token| limit::of_token(token).is_none());
        }
        required
            .retain(|token| !paths::of_token(token).is_some_and(|path| self.allows_path(&path)));
        let served = self.classes.can_serve(&required, &self.capabilities);
        served.then(|| self.classes.affinity_score(&required, &self.capabilities))
    }

    /// The serialization tokens of a task, without duplicates.
    pub fn serialization_tokens(&self, task: &QueuedTask) -> BTreeSet<String> {
        let required = required_tokens(task.required_capabilities.as_deref()).unwrap_or_default();
        self.classes.serialization_tokens(&required)
    }

    pub(crate) fn score(&self, task: &QueuedTask) -> Option<usize> {
        let (capabilities, target) = (&task.required_capabilities, &task.execution_target);
        self.serves(&task.action_kind, capabilities.as_deref(), target.as_deref())
    }
}

/// Whether stored capabilities, or the name of a class, ask for GPUs, CPUs or memory.
pub(crate) fn has_size(needs: &str) -> bool {
    gpus::are_mentioned(needs) || !Amounts::needed(needs).is_empty()
}

/// Returns `targets`, or `host` if there are none.
pub fn targets_or_host(targets: &[String]) -> Vec<String> {
    if targets.is_empty() { vec!["host".into()] } else { targets.to_vec() }
}

/// Why no worker claims a task with this kind and these stored capabilities and arguments.
///
/// lionagi stores workflows in forms of its own, and ADR-0071 D4 leaves them queued. We claim one only if it holds a plan. A task
/// that requires leasehold is ours in any case.
pub(crate) fn lacking_plan(kind: &str, needs: Option<&str>, args: &Map) -> Option<PlanRefusal> {
    if kind != WORKFLOW || required_tokens(needs).is_some_and(|needs| are_ours(needs.iter())) {
        return None;
    }
    workflow::plan(args).err()
}

/// Parses stored capability tokens. Missing, empty and `null` mean no tokens. Returns `None` if `text` is not a list of
/// strings.
pub fn required_tokens(text: Option<&str>) -> Option<Vec<String>> {
    match text.unwrap_or_default() {
        "" | "[]" => Some(Vec::new()),
        text => match json::parse(text).ok()? {
            Value::Null => Some(Vec::new()),
            Value::Array(items) => {
                items.into_iter().map(|item| item.as_str().map(str::to_owned)).collect()
            }
            _ => None,
        },
    }
}

/// Sorts tasks in the order of the queue: by time and then by id. Tasks without a time come first.
pub fn in_queue_order(tasks: &mut [QueuedTask]) {
    let time = |task: &QueuedTask| task.place().unwrap_or(f64::NEG_INFINITY);
    tasks.sort_with(|a, b| time(a).total_cmp(&time(b)).then_with(|| a.id.cmp(&b.id)));
}

/// Collects the tasks that one pass may claim.
#[derive(Debug)]
pub struct ClaimPlan<'a> {
    offer: &'a Offer,
    limit: usize,
    busy_keys: HashSet<String>,
    /// Each task with its affinity score, and whether it is a spare. Spares came after the limit was reached. They are
    /// tried last, in case the others cannot be claimed.
    candidates: Vec<(bool, usize, QueuedTask)>,
    candidate_keys: HashSet<String>,
    claimable: usize,
    scanned: usize,
    room: HashMap<String, usize>,
}

impl<'a> ClaimPlan<'a> {
    /// Plans at most `limit` claims. `busy_keys` are the concurrency keys of all running tasks.
    pub fn new(offer: &'a Offer, limit: usize, busy_keys: HashSet<String>) -> ClaimPlan<'a> {
        ClaimPlan {
            offer,
            limit,
            busy_keys,
            candidates: Vec::new(),
            candidate_keys: HashSet::new(),
            claimable: 0,
            scanned: 0,
            room: HashMap::new(),
        }
    }

    /// Claims at most so many tasks that use a limit. Limits without a number stop nobody.
    #[must_use]
    pub fn within(self, room: HashMap<String, usize>) -> ClaimPlan<'a> {
        ClaimPlan { room, ..self }
    }

    /// Whether the pass should read another page.
    pub fn wants_more(&self) -> bool {
        self.claimable < self.limit && self.scanned < SCAN_ROWS
    }

    /// Adds a page, always all of it.
    pub fn take_page(&mut self, page: Vec<QueuedTask>) {
        let is_spare = !self.wants_more();
        self.scanned += page.len();
        for task in page {
            if let Some(score) = self.offer.score(&task) {
                // Reservations go to the oldest task, so a preference must not move one ahead.
                let has_size = task.required_capabilities.as_deref().is_some_and(has_size);
                let score = if has_size { 0 } else { score };
                self.add(is_spare, score, task);
            }
        }
    }

    /// Only one task per concurrency key can be claimed, so only the first counts towards the limit. The others stay
    /// candidates, in case another worker claims the first.
    fn add(&mut self, is_spare: bool, score: usize, task: QueuedTask) {
        match &task.concurrency_key {
            Some(key) if self.busy_keys.contains(key) => return,
            Some(key) => self.claimable += usize::from(self.candidate_keys.insert(key.clone())),
            None => self.claimable += 1,
        }
        self.candidates.push((is_spare, score, task));
    }

    /// Starts the pass. Tasks with the highest affinity score come first, then the oldest.
    pub fn into_pass(mut self) -> ClaimPass {
        self.candidates.sort_on(|(is_spare, score, _)| (*is_spare, Reverse(*score)));
        let candidates: Vec<_> = self.candidates.into_iter().map(|(_, _, task)| task).collect();
        ClaimPass {
            candidates: candidates.into_iter(),
            claims_left: self.limit,
            claimed_keys: HashSet::new(),
            room: self.room,
            turns: None,
        }
    }
}

/// The candidates of a pass in the order in which they are tried. The pass claims at most one task per concurrency key,
/// even if that task has ended meanwhile.
#[derive(Debug)]
pub struct ClaimPass {
    candidates: std::vec::IntoIter<QueuedTask>,
    claims_left: usize,
    claimed_keys: HashSet<String>,
    /// How many more tasks may use each limit.
    room: HashMap<String, usize>,
    /// Has the candidates instead, if the worker is fair.
    turns: Option<Turns>,
}

impl ClaimPass {
    /// Lets the submitters take turns. `submitters` has that of each candidate, if it was recorded.
    pub(crate) fn in_turns(&mut self, mut turns: Turns, submitters: &HashMap<String, String>) {
        for (position, task) in self.candidates.by_ref().enumerate() {
            turns.add_candidate(
                submitters.get(&task.id).map_or("", String::as_str),
                position,
                task,
            );
        }
        self.turns = Some(turns);
    }

    pub(crate) fn turns(&mut self) -> Option<&mut Turns> {
        self.turns.as_mut()
    }

    /// Returns the next task to claim, until the limit is reached.
    pub fn next_candidate(&mut self) -> Option<QueuedTask> {
        if self.claims_left == 0 {
            return None;
        }
        let is_free = |task: &QueuedTask| {
            !task.concurrency_key.as_ref().is_some_and(|key| self.claimed_keys.contains(key))
                && task.limits().all(|name| self.room.get(name) != Some(&0))
        };
        let next = match &mut self.turns {
            Some(turns) => std::iter::from_fn(|| turns.next()).find(is_free)?,
            None => self.candidates.find(is_free)?,
        };
        self.claims_left -= 1;
        Some(next)
    }

    /// Claims up to `limit` more tasks.
    pub fn go_on(&mut self, limit: usize) {
        self.claims_left = limit;
    }

    /// Reports that the last task cannot be claimed now, because a machine lock is unavailable. The task does not count
    /// towards the limit, so tasks that wait for a lock never block the tasks behind them.
    pub fn put_off(&mut self) {
        self.claims_left += 1;
    }

    /// Reports that the pass claims this task, which blocks its concurrency key for the rest of the pass.
    pub fn claimed(&mut self, task: &QueuedTask) {
        if let Some(turns) = &mut self.turns {
            turns.claimed(task);
        }
        self.claimed_keys.extend(task.concurrency_key.clone());
        for name in task.limits() {
            if let Some(room) = self.room.get_mut(name) {
                *room = room.saturating_sub(1);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn task(id: usize, capabilities: &str, key: Option<&str>) -> QueuedTask {
        QueuedTask {
            id: format!("r{id:04}"),
            action_kind: "agent".into(),
            required_capabilities: Some(capabilities.into()),
            execution_target: Some("host".into()),
            concurrency_key: key.map(str::to_owned),
            queued_at: Some(id as f64),
        }
    }

    fn offer(capabilities: &[&str]) -> Offer {
        let capabilities: Vec<_> = capabilities.iter().map(|c| c.to_string()).collect();
        Offer::new(&capabilities, &[], CapabilityClasses::default())
    }

    fn order(mut pass: ClaimPass) -> Vec<String> {
        std::iter::from_fn(|| {
            let task = pass.next_candidate()?;
            pass.claimed(&task);
            Some(task.id)
        })
        .collect()
    }

    #[test]
    fn no_worker_runs_a_task_with_unreadable_capabilities() {
        let offer = offer(&["a"]);
        for text in ["not json", "5", "{\"a\":1}", "[1]"] {
            assert_eq!(offer.score(&task(1, text, None)), None, "{text}");
        }
        for text in ["", "[]", "null", "[\"a\"]"] {
            assert_eq!(offer.score(&task(1, text, None)), Some(0), "{text}");
        }
    }

    #[test]
    fn tasks_of_unknown_kinds_do_not_block_others() {
        let mut offer = offer(&[]);
        offer.kinds = Kinds::of(["agent"]);
        let mut plan = ClaimPlan::new(&offer, 20, HashSet::new());
        let of_kind =
            |id, kind: &str| QueuedTask { action_kind: kind.into(), ..task(id, "[]", None) };
        plan.take_page(vec![of_kind(1, "workflow"), of_kind(2, "other"), of_kind(3, "agent")]);
        assert_eq!(order(plan.into_pass()), ["r0003"]);
    }

    #[test]
    fn tasks_with_a_busy_key_do_not_block_others() {
        let offer = offer(&["gpu-exclusive"]);
        let mut plan = ClaimPlan::new(&offer, 20, HashSet::from(["k".to_owned()]));
        plan.take_page(
            (0..25).map(|id| task(id, "[]", Some("k"))).chain([task(99, "[]", None)]).collect(),
        );
        assert_eq!(order(plan.into_pass()), ["r0099"]);
    }

    #[test]
    fn tasks_that_share_a_key_count_once_towards_the_limit() {
        let offer = offer(&[]);
        let mut plan = ClaimPlan::new(&offer, 2, HashSet::new());
        plan.take_page((0..50).map(|id| task(id, "[]", Some("k"))).collect());
        assert!(plan.wants_more());
        plan.take_page(vec![task(60, "[]", None)]);
        assert_eq!(order(plan.into_pass()), ["r0000", "r0060"]);
    }

    #[test]
    fn tasks_that_wait_for_a_lock_do_not_block_others() {
        let offer = offer(&["gpu-exclusive"]);
        let mut plan = ClaimPlan::new(&offer, 1, HashSet::new());
        let gpu = |id: usize| task(id, "[\"gpu-exclusive\"]", Some(&format!("k{id}")));
        plan.take_page((0..50).map(gpu).collect());
        plan.take_page(vec![task(99, "[]", None), task(100, "[]", None)]);
        let mut pass = plan.into_pass();
        for _ in 0..50 {
            let next = pass.next_candidate().unwrap();
            assert_eq!(offer.serialization_tokens(&next).len(), 1);
            pass.put_off();
        }
        assert_eq!(order(pass), ["r0099"], "and the limit holds");
    }

    #[test]
    fn a_pass_claims_no_more_than_its_limits_have_room_for() {
        let mut offer = offer(&["gpu-exclusive"]);
        let uses = |id: usize, needs: &str| task(id, needs, None);
        let page = || {
            let both = r#"["limit:a", "limit:b"]"#;
            let tasks = (0..4).map(|id| uses(id, r#"["limit:a"]"#));
            tasks.chain([uses(5, both), uses(6, "[]"), uses(7, r#"["limit:c"]"#)]).collect()
        };
        let planned = |offer: &Offer, room: [(&str, usize); 2]| {
            let room = room.map(|(name, room)| (name.to_owned(), room)).into();
            let mut plan = ClaimPlan::new(offer, 20, HashSet::new()).within(room);
            plan.take_page(page());
            order(plan.into_pass())
        };
        assert_eq!(
            planned(&offer, [("a", 2), ("b", 1)]),
            ["r0006"],
            "the original knows no limits"
        );
        offer.full_limits = Some(HashSet::new());
        assert_eq!(planned(&offer, [("a", 2), ("b", 1)]), ["r0000", "r0001", "r0006", "r0007"]);
        assert_eq!(planned(&offer, [("a", 9), ("b", 0)])[4..], ["r0006", "r0007"]);
        offer.full_limits = Some(["a".to_owned()].into());
        assert_eq!(planned(&offer, [("a", 0), ("b", 1)]), ["r0006", "r0007"]);
    }

    #[test]
    fn serialization_tokens_have_no_duplicates() {
        let offer = offer(&["gpu-exclusive", "a"]);
        let tokens = |text| offer.serialization_tokens(&task(1, text, None));
        let text = r#"["gpu-exclusive", "a", "gpu-exclusive", "warmed-cache"]"#;
        assert_eq!(tokens(text), BTreeSet::from(["gpu-exclusive".into()]));
        assert!(tokens("[\"a\"]").is_empty() && tokens("no json").is_empty());
    }

    #[test]
    fn a_pass_reads_at_most_5000_tasks() {
        let offer = offer(&[]);
        let mut plan = ClaimPlan::new(&offer, 20, HashSet::new());
        let mut read = 0;
        while plan.wants_more() {
            plan.take_page((read..read + 50).map(|id| task(id, "[\"other\"]", None)).collect());
            read += 50;
        }
        assert_eq!(read, 5000);
    }
}
