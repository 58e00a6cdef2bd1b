//! What a task does, in one line for people.

use super::merge::{KIND, MergeRequest};
use super::task::{COMMAND, WORKFLOW};
use crate::domain::text::json::{Map, Value};
pub use crate::domain::text::quote::shell_word as quoted;
use crate::domain::text::words::plural;

/// Describes a task by its kind and its arguments.
///
/// ```
/// use leasehold::internal::domain::{describe::describe, json};
/// let args = json::parse(r#"{"action_command": "make", "action_command_args": ["all", "A=b c"]}"#).unwrap();
/// assert_eq!(describe("command", args.as_object().unwrap()), "make all 'A=b c'");
/// ```
pub fn describe(kind: &str, args: &Map) -> String {
    let text = |key: &str| args.get(key).and_then(Value::as_str).unwrap_or_default();
    let list = |key: &str| args.get(key).and_then(Value::as_array).map_or(&[][..], |list| list);
    match kind {
        COMMAND => match (text("action_command"), list("action_command_args")) {
            ("sh" | "bash", [Value::String(option), Value::String(script)]) if option == "-c" => {
                script.clone()
            }
            (program, words) => {
                let words = words
                    .iter()
                    .map(|word| word.as_str().map_or_else(|| word.to_string(), str::to_owned));
                let words = [program.to_owned()].into_iter().chain(words);
                words.map(|word| quoted(&word)).collect::<Vec<_>>().join(" ")
            }
        },
        KIND => MergeRequest::of(kind, args).unwrap_or_default().in_words(),
        WORKFLOW => format!("workflow of {}", plural(list("steps").len(), "step")),
        _ => {
            let named = ["action_playbook", "action_agent", "action_prompt", "prompt"].map(text);
            let words = [kind].into_iter().chain(named).filter(|word| !word.is_empty());
            words.collect::<Vec<_>>().join(" ")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::text::json::parse;

    #[test]
    fn a_description_is_what_its_submitter_wrote() {
        for (kind, args, expected) in [
            ("command", r#"{"action_command": "./train.sh"}"#, "./train.sh"),
            (
                "command",
                r#"{"action_command": "sh", "action_command_args": ["-c", "make && ./run"]}"#,
                "make && ./run",
            ),
            (
                "command",
                r#"{"action_command": "echo", "action_command_args": ["it's", ""]}"#,
                r"echo 'it'\''s' ''",
            ),
            ("command", "{}", "''"),
            ("agent", r#"{"action_prompt": "say hi"}"#, "agent say hi"),
            ("play", r#"{"action_playbook": "review", "action_prompt": "x"}"#, "play review x"),
            ("workflow", r#"{"steps": [{}, {}]}"#, "workflow of 2 steps"),
            ("thumbnail", r#"{"file": "a.png"}"#, "thumbnail"),
        ] {
            let args = parse(args).unwrap();
            assert_eq!(describe(kind, args.as_object().unwrap()), expected);
        }
    }
}
