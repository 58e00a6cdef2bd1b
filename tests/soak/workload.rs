//! The tasks that are submitted, and how each must end.

use serde_json::{Value, json};
use testkit::random::Chance;

use crate::soak::journal::{Journal, MAX_FAILURES};
use crate::soak::queue::{Queue, Row};

/// A limit with as many seats as `task.sh` has.
pub(crate) const LIMIT: [&str; 2] = ["seats", "2"];

/// A task whose id the program has printed.
#[derive(Debug, Clone)]
pub(crate) struct Task {
    pub(crate) id: String,
    /// Its final status, unless a dependency cancels it.
    pub(crate) expected: &'static str,
    /// The task that it waits for, and whether that one must complete.
    pub(crate) after: Option<(String, bool)>,
}

/// Adds a task that runs until the gate opens, so that every fault meets a healthy job.
pub(crate) fn add_gated(queue: &Queue, expected: &'static str) -> Task {
    let id = queue.run(&["add", "--", "sh", "task.sh", "gated"]).trim().to_owned();
    Task { id, expected, after: None }
}

/// Adds a task with a worktree, and a batch. The first task commits a file whose name is its id.
pub(crate) fn add_tree_and_batch(queue: &Queue) -> Vec<Task> {
    let script = queue.path("task.sh");
    let tree = queue.run(&[
        "add",
        "--worktree",
        "--cwd",
        "repo",
        "--",
        "sh",
        script.to_str().unwrap(),
        "tree",
    ]);
    let batch = queue.run(&["add", "--each", "n=1..2", "--", "sh", "task.sh", "sleep", "0.{n}"]);
    let ids = [tree.trim().to_owned()].into_iter().chain(queue.tasks_of(batch.trim()));
    ids.map(|id| Task { id, expected: "completed", after: None }).collect()
}

/// Submits one of each kind of task, and `filler` short ones. `wave` makes their names unique.
pub(crate) fn submit_wave(
    queue: &Queue,
    chance: &mut Chance,
    wave: &str,
    filler: u64,
) -> Vec<Task> {
    let retried = json!({"max_failures": MAX_FAILURES, "backoff": "300ms"});
    let limited = ("limited", "completed", json!({"uses": [LIMIT[0]]}));
    let name = |index: usize| format!("w{wave}-{index}");
    // The arguments of `task.sh`, the final status, and the settings.
    let mut plans = vec![
        ("flaky", "completed", retried.clone()),
        ("broken", "failed", retried),
        ("sleep 0.1", "completed", json!({"after_task": [name(0)]})),
        ("quick", "completed", json!({"after_task": [name(1)]})),
        ("quick", "completed", json!({"after_end": [name(1)]})),
        ("quick", "completed", json!({"after_task": [name(2 + chance.below(2) as usize)]})),
        ("quick", "completed", json!({"after": format!("{}ms", 1 + chance.below(1500))})),
        ("sleep 600", "timed_out", json!({"timeout": "1s"})),
    ];
    plans.extend(vec![limited; 3]);
    plans.extend((0..filler).map(|_| ("quick", "completed", json!({"priority": chance.below(3)}))));

    let line = |(index, (arguments, _, settings)): (usize, &(&str, &str, Value))| {
        let arguments: Vec<&str> = ["task.sh"].into_iter().chain(arguments.split(' ')).collect();
        let mut line = settings.clone();
        line["action_kind"] = "command".into();
        line["args"] = json!({"action_command": "sh", "action_command_args": arguments});
        line["cwd"] = json!(queue.place.dir.path());
        line["name"] = name(index).into();
        format!("{line}\n")
    };
    let lines: String = plans.iter().enumerate().map(line).collect();
    std::fs::write(queue.path("wave.jsonl"), lines).unwrap();
    let printed = queue.run(&["submit", "--from", "wave.jsonl"]);
    let ids: Vec<&str> = printed.lines().collect();
    assert_eq!(ids.len(), plans.len(), "{printed}");

    let task = |(id, (_, expected, settings)): (&&str, &(&str, &'static str, Value))| {
        let after = |field: &str| {
            let index = (0..ids.len()).find(|index| settings[field][0] == name(*index))?;
            Some((ids[index].to_owned(), field == "after_task"))
        };
        Task {
            id: (*id).into(),
            expected,
            after: after("after_task").or_else(|| after("after_end")),
        }
    };
    ids.iter().zip(&plans).map(task).collect()
}

impl Task {
    /// Compares the stored outcome with the plan and the journal. `parent` is the row of the task that it waits for.
    pub(crate) fn judge(
        &self,
        row: &Row,
        parent: Option<&Row>,
        journal: &Journal,
    ) -> Result<(), String> {
        let record = journal.of(&self.id);
        let mut expected = self.expected;
        if let Some((id, must_complete)) = &self.after {
            let is_blocked = *must_complete && parent.unwrap().status != "completed";
            if record.first_line > 0 && (is_blocked || record.first_line < journal.of(id).last_line)
            {
                return Err(format!("it started before its dependency {id} allowed it"));
            }
            if is_blocked {
                expected = "cancelled";
            }
        }
        let agrees = match expected {
            "completed" => record.code == Some(0),
            "failed" => record.code == Some(3) && record.failures >= MAX_FAILURES,
            _ => record.code.is_none(),
        };
        match row.status == expected && agrees {
            true => Ok(()),
            false => Err(format!("expected {expected}, found {row:?} and {record:?}")),
        }
    }
}
