//! Rejects tasks that are too large to store or that no worker could start.

use crate::domain::allow::AllowList;
use crate::domain::json::{Map, Value};
use crate::domain::settings::TaskSettings;
use crate::domain::task::{COMMAND, SubmitRefusal, SubmitRules, TaskSpec, WORKFLOW};
use crate::domain::workflow;
use crate::launch::command::{literal_command, permitted_command};
use crate::launch::{LaunchContext, LaunchError, build_command, check_exec};

/// A limit on the size of a part of a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct SizeLimit {
    /// The part of the task.
    pub what: &'static str,
    /// The most bytes that it may have.
    pub bytes: usize,
}

// Linux sets the first three: MAX_ARG_STRLEN, ARG_MAX with the default stack size, and PATH_MAX.
const ARGUMENT: SizeLimit =
    SizeLimit { what: "one argument or NAME=VALUE variable", bytes: 131_071 };
const COMMAND_LINE: SizeLimit =
    SizeLimit { what: "a command line with its variables", bytes: 2 << 20 };
const DIRECTORY: SizeLimit = SizeLimit { what: "cwd", bytes: 4095 };
const ARGS: SizeLimit =
    SizeLimit { what: "args, or the prompt of a coding agent", bytes: 64 << 20 };
const STDIN: SizeLimit = SizeLimit { what: "stdin", bytes: 64 << 20 };
const LABEL: SizeLimit = SizeLimit {
    what: "a capability, library_ref, library_content_hash or notify",
    bytes: 64 << 10,
};

/// The limits that every submit enforces.
pub const SIZE_LIMITS: &[SizeLimit] = &[ARGUMENT, COMMAND_LINE, DIRECTORY, ARGS, STDIN, LABEL];

impl SizeLimit {
    fn check(self, sizes: impl IntoIterator<Item = usize>) -> Result<(), SubmitRefusal> {
        match sizes.into_iter().find(|bytes| *bytes > self.bytes) {
            Some(bytes) => Err(SubmitRefusal::TooLarge { what: self.what, bytes, max: self.bytes }),
            None => Ok(()),
        }
    }
}

pub(super) fn check(
    spec: &TaskSpec,
    settings: &TaskSettings,
    stdin: Option<&[u8]>,
    rules: &SubmitRules,
) -> Result<(), SubmitRefusal> {
    STDIN.check(stdin.map(<[u8]>::len))?;
    ARGS.check([spec.args.values().map(text_size).sum()])?;
    DIRECTORY.check(settings.cwd.as_ref().map(String::len))?;
    let labels = spec.required_capabilities.iter().chain(&spec.library_ref);
    let labels = labels.chain(&spec.library_content_hash);
    check_labels(labels.chain(settings.notify.iter().map(|notify| &notify.to)))?;

    let agent = settings.agent.iter().flat_map(|agent| agent.flags.iter().chain(&agent.model));
    let variables = settings.env.iter().map(|(name, value)| name.len() + 1 + value.len());
    let mut options = settings.options.clone();
    let plain = options.texts().plain.into_iter().map(|text| text.len());
    let sizes: Vec<usize> = agent.map(String::len).chain(plain).chain(variables).collect();
    let mut commands: Vec<Vec<usize>> = Vec::new();
    settings.each_command(|argv| commands.push(argv.iter().map(String::len).collect()));
    ARGUMENT.check(sizes.iter().chain(commands.iter().flatten()).copied())?;
    // Studio has recorded its own command line.
    let line = match settings.studio {
        Some(_) => 0,
        None => longest_command_line(spec, settings, rules)?,
    };
    let lines = commands.iter().map(|words| words.iter().sum()).chain([line]);
    COMMAND_LINE.check(lines.map(|line| line + sizes.iter().sum::<usize>()))
}

pub(super) fn check_labels<'a>(
    labels: impl IntoIterator<Item = &'a String>,
) -> Result<(), SubmitRefusal> {
    LABEL.check(labels.into_iter().map(String::len))
}

/// The bytes of all strings in a value.
fn text_size(value: &Value) -> usize {
    match value {
        Value::String(text) => text.len(),
        Value::Array(items) => items.iter().map(text_size).sum(),
        Value::Object(fields) => {
            fields.iter().map(|(name, item)| name.len() + text_size(item)).sum()
        }
        _ => 0,
    }
}

fn longest_command_line(
    spec: &TaskSpec,
    settings: &TaskSettings,
    rules: &SubmitRules,
) -> Result<usize, SubmitRefusal> {
    let size = |kind: &str, args, is_permitted| match rules.own_kinds.contains(kind) {
        true => Ok(0),
        false => command_line(kind, args, is_permitted, &rules.allow_commands),
    };
    if spec.action_kind != WORKFLOW {
        return size(&spec.action_kind, &spec.args, settings.permitted);
    }
    let steps = workflow::plan(&spec.args)?;
    steps.iter().enumerate().try_fold(0, |longest, (index, step)| {
        let size = size(&step.kind, &step.args, false);
        Ok(longest.max(size.map_err(|refusal| refusal.in_step(index, step))?))
    })
}

/// Builds the command line as a worker would, and returns its size. A command is fully known here, so all its mistakes are
/// rejected. Other mistakes of other kinds, such as a missing prompt, fail at the launch (ADR-0071).
fn command_line(
    kind: &str,
    args: &Map,
    is_permitted: bool,
    allow_commands: &AllowList,
) -> Result<usize, SubmitRefusal> {
    let executable_prefix = &["li".to_owned()];
    let context = LaunchContext { executable_prefix, allow_commands, trigger: &Map::new() };
    let command = match kind {
        COMMAND if is_permitted => Ok(permitted_command(args)),
        COMMAND => literal_command(args, allow_commands),
        _ => build_command(kind, args, &context),
    };
    match command.and_then(|command| check_exec(&command).map(|()| command)) {
        Ok(command) => Ok(command.argv.iter().map(|word| word.len() + 1).sum()),
        Err(
            error @ (LaunchError::ArgTooLong { .. }
            | LaunchError::ArgHasNul(_)
            | LaunchError::PromptTooLong(_)),
        ) => Err(SubmitRefusal::NeverStarts(format!("no worker could start this task: {error}"))),
        Err(error) if kind == COMMAND => Err(SubmitRefusal::NeverStarts(error.to_string())),
        Err(_) => Ok(0),
    }
}
