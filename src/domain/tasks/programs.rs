//! The programs that a worker must have or allow to run a task.

use std::collections::BTreeSet;

use crate::domain::text::json::{Map, Value};

use super::allow::is_program_name;
use super::task::{COMMAND, WORKFLOW};
use super::workflow;

/// The kinds and commands of a task and of its steps.
///
/// ```
/// use leasehold::internal::domain::{json, programs::Programs};
/// let args = r#"{"steps": [{"kind": "command", "args": {"action_command": "make"}}]}"#;
/// let args = json::parse(args).unwrap();
/// let programs = Programs::of("workflow", args.as_object().unwrap());
/// assert!(programs.kinds.contains("command") && programs.commands.contains("make"));
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Programs {
    /// The kinds.
    pub kinds: BTreeSet<String>,
    /// The names of the commands. An invalid name is left out: any worker may claim such a task, and the task fails.
    pub commands: BTreeSet<String>,
}

impl Programs {
    /// The programs of a task with this kind and these arguments. If the steps of a workflow cannot be read, it has
    /// none.
    pub fn of(kind: &str, args: &Map) -> Programs {
        let mut programs = Programs::default();
        programs.add(kind, args);
        if kind == WORKFLOW {
            let steps = workflow::plan(args).unwrap_or_default();
            steps.iter().for_each(|step| programs.add(&step.kind, &step.args));
        }
        programs
    }

    fn add(&mut self, kind: &str, args: &Map) {
        self.kinds.insert(kind.to_owned());
        let command = args.get("action_command").and_then(Value::as_str);
        let command = command.filter(|name| kind == COMMAND && is_program_name(name));
        self.commands.extend(command.map(str::to_owned));
    }
}
