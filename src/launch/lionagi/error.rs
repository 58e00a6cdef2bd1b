//! Why a task cannot be launched.

use crate::domain::words::prefix;

/// Why a task cannot be launched. The message is one line, and never contains a value from a trigger.
/// Given values are cut after 80 characters.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LaunchError {
    /// This kind has no command line. A `workflow` is run by other means.
    #[error("unknown action kind {0}: use agent, command, engine, fanout, flow, flow_yaml or play")]
    UnknownKind(String),
    /// `action_model` has this value, which is not a model name.
    #[error(
        "action_model {0} is not a model name: use only letters, digits and _ . / : @ -, with no leading '-'"
    )]
    ModelInvalid(String),
    /// `action_agent`, `action_project` or `action_playbook` is not an identifier.
    #[error(
        "{field} {value} is not an identifier: use only letters, digits and _ . / : @ -, with no leading '-'"
    )]
    IdentifierInvalid {
        /// The field's key in `action_args`.
        field: &'static str,
        /// The value, shortened.
        value: String,
    },
    /// `li play` would read this word as a subcommand.
    #[error("{0} is a subcommand of `li play`, not a playbook: name a playbook in action_playbook")]
    PlaySubcommand(String),
    /// This element of `action_extra_args` would be read as an option.
    #[error(
        "action_extra_args element {0} starts with '-' and would be read as an option: pass positional words only"
    )]
    ExtraArgsFlag(String),
    /// `action_playbook_args` cannot be passed as options of the playbook, because of this problem.
    #[error("action_playbook_args: {0}")]
    PlaybookArgsInvalid(String),
    /// A play prompt would be read as an option, since `li play` has no `--`.
    #[error(
        "action_prompt of a play starts with '-' and would be read as an option: begin it with another character"
    )]
    PlayPromptDash,
    /// `action_engine_options` has this problem: an unknown option or an invalid value.
    #[error("action_engine_options: {0}")]
    EngineOptionsInvalid(String),
    /// Without a model, `li` would read the prompt as the model.
    #[error(
        "action_extra_args without action_model would make the prompt the model: set action_model, or drop the extra words"
    )]
    AgentExtraWithoutModel,
    /// A flow file takes no extra arguments.
    #[error("a flow_yaml task takes no action_extra_args: put them into the YAML text")]
    FlowYamlExtraArgs,
    /// An engine task names no engine.
    #[error("an engine task needs action_agent: name the engine, for example research")]
    EngineMissingAgent,
    /// An engine task has no specification, or an empty one after rendering.
    #[error("an engine task needs action_prompt: give the engine its specification")]
    EngineMissingPrompt,
    /// The engine `coding` has no test command.
    #[error(
        "the engine coding needs a test command: set action_engine_options.test_cmd to a non-blank command"
    )]
    EngineCodingNeedsTestCmd,
    /// `action_command` has this value, which is not the name of a program.
    #[error(
        "action_command {0} is not a program name: use only letters, digits and _ . -, no path and no leading '-'"
    )]
    CommandInvalid(String),
    /// The operator has not allowed the command.
    #[error(
        "action_command {command} is not allowed here (allowed: {allowed}): add it to the allow-list of the process that launches tasks"
    )]
    CommandNotAllowlisted {
        /// The command, shortened.
        command: String,
        /// The names that are allowed, or `none`.
        allowed: String,
    },
    /// A command takes its arguments from `action_command_args`.
    #[error("a command task takes no action_extra_args: use action_command_args")]
    CommandExtraArgs,
    /// `action_command_args` is not a list.
    #[error("action_command_args must be a list of strings")]
    CommandArgsType,
    /// This command argument has a placeholder, and rendered to an unsafe value. The message omits the
    /// rendered value, because an outsider may have written it.
    #[error(
        "action_command_args element {0} rendered to a value that starts with '-', is empty or leaves letters, digits and _ . / : @ - + = space: check the trigger's value"
    )]
    CommandArgRenderedInvalid(String),
    /// The rendered prompt has this many Unicode code points. At most 262,144 are allowed.
    #[error("the prompt has {0} characters, at most 262144 are allowed: shorten it")]
    PromptTooLong(usize),
    /// The rendered prompt is exactly `--`.
    #[error(
        "the prompt '--' would be taken for the end of the options: use any other text as action_prompt"
    )]
    PromptSentinel,
    /// A field has the wrong type.
    #[error("{field} must be a string, not {found}")]
    WrongType {
        /// The field's key in `action_args`.
        field: &'static str,
        /// The JSON type found.
        found: &'static str,
    },
    /// `model` cannot be set in the flow file without changing the rest of the file.
    #[error(
        "action_model cannot be set in this YAML text: put `model` into action_flow_yaml and leave action_model out"
    )]
    FlowYamlModel,
    /// The kind runs `li`, and `executable_prefix` is empty.
    #[error("no executable for `li` was given: find it first, or name it in the configuration")]
    ExecutableMissing,
    /// An argument is longer than the kernel accepts.
    #[error("argument {index} has {bytes} bytes, at most 131071 can be passed: shorten it")]
    ArgTooLong {
        /// Its index, the program being 0.
        index: usize,
        /// Its length.
        bytes: usize,
    },
    /// The argument with this index contains a NUL byte. The program has the index 0.
    #[error("argument {0} contains a NUL byte and cannot be passed: remove it")]
    ArgHasNul(usize),
}

/// Quotes a value for a message, on one line and cut after 80 characters.
pub(crate) fn shown(value: &str) -> String {
    let start = prefix(value, 80);
    format!("{start:?}{}", if start == value { "" } else { "…" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shown_value_is_quoted_on_one_line_and_short() {
        assert_eq!(shown("a\nb"), r#""a\nb""#);
        assert_eq!(shown(&"é".repeat(80)), format!("\"{}\"", "é".repeat(80)));
        assert_eq!(shown(&"é".repeat(81)), format!("\"{}\"…", "é".repeat(80)));
    }
}
