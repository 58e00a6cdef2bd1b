//! What a running agent did last, and what it has reported as its cost.

use super::event::Event;
use super::instruction::declared;
use super::lines::events;
use super::{Agent, claude};
use crate::domain::ending::Cost;
use crate::domain::markdown::prose;

/// The tools whose input is a path, as Claude Code, Codex and Gemini CLI name them.
const EDITING_TOOLS: [&str; 6] =
    ["Edit", "MultiEdit", "Write", "NotebookEdit", "replace", "write_file"];
const READING_TOOLS: [&str; 2] = ["Read", "read_file"];
const SHELL_TOOLS: [&str; 2] = ["Bash", "run_shell_command"];

#[derive(Debug, Default, PartialEq)]
pub(crate) struct LastAction {
    /// Such as `running pytest` or `editing src/a.py`.
    pub words: Option<String>,
    /// Agents report it only at the end of a turn.
    pub cost: Option<Cost>,
}

/// Searches the end of an agent's standard output backwards. Its first and its last line may be incomplete.
pub(crate) fn last_action(agent: &'static Agent, tail: &str) -> LastAction {
    let mut cost = None;
    let lines = tail.lines().rev().filter_map(|line| events(Some(agent), line));
    for event in lines.flat_map(|events| events.into_iter().rev()) {
        if let Event::Total(total) = event {
            cost = cost.or(Some(total));
        } else if let Some(words) = in_words(&event) {
            return LastAction { words: Some(words), cost };
        }
    }
    LastAction { words: None, cost }
}

/// The tokens of a turn that is still running, if its agent reports them. Only Claude Code does.
pub(crate) fn tokens_so_far(agent: &Agent, output: &str) -> Option<Cost> {
    (agent.name == claude::AGENT.name).then(|| claude::tokens_so_far(output))?
}

fn in_words(event: &Event) -> Option<String> {
    let text = match event {
        Event::Tool { name, input } => call_in_words(name, input),
        Event::Text(text) => prose(&declared(text).map_or_else(|| text.clone(), |(_, rest)| rest)),
        Event::TextDelta(_) => "writing its answer".into(),
        Event::Notice(text) => text.clone(),
        Event::Error(failure) => failure.message.clone(),
        _ => return None,
    };
    text.lines().map(str::trim).find(|line| !line.is_empty()).map(Into::into)
}

fn call_in_words(tool: &str, input: &str) -> String {
    if SHELL_TOOLS.contains(&tool) {
        format!("running {input}")
    } else if EDITING_TOOLS.contains(&tool) {
        format!("editing {}", file_names(input))
    } else if READING_TOOLS.contains(&tool) {
        format!("reading {}", file_names(input))
    } else {
        format!("{tool} {input}")
    }
}

/// Agents use absolute paths, and that of a worktree alone would fill the line.
fn file_names(paths: &str) -> String {
    let names = paths.split(", ").map(|path| path.rsplit('/').next().unwrap_or(path));
    Vec::from_iter(names).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(agent: &str, lines: &[&str]) -> Option<String> {
        last_action(Agent::named(agent).unwrap(), &lines.join("\n")).words
    }

    #[test]
    fn the_last_action_outlasts_results_heartbeats_and_a_line_that_is_being_written() {
        let edit = r#"{"type":"assistant","message":{"content":[{"type":"tool_use","name":"Edit","input":{"file_path":"/trees/t/src/a.py"}}]}}"#;
        let test = r#"{"type":"assistant","message":{"content":[{"type":"tool_use","name":"Bash","input":{"command":"pytest -q\necho done"}}]}}"#;
        let result =
            r#"{"type":"user","message":{"content":[{"type":"tool_result","content":"ok"}]}}"#;
        let rest = [result, r#"{"type":"tool_progress"}"#, r#"{"type":"assistant","mess"#];
        assert_eq!(words("claude", &[&[edit], &rest[..]].concat()).unwrap(), "editing a.py");
        assert_eq!(words("claude", &[edit, test, result]).unwrap(), "running pytest -q");
        assert_eq!(words("claude", &[&edit[20..], result]), None);
    }

    #[test]
    fn a_message_counts_once_however_many_blocks_it_has() {
        let block = |id| {
            let usage = r#"{"input_tokens":5,"cache_read_input_tokens":100,"output_tokens":2}"#;
            format!(r#"{{"type":"assistant","message":{{"id":"{id}","usage":{usage}}}}}"#)
        };
        let output = [block("a"), block("a"), block("b")].join("\n");
        let cost = tokens_so_far(&claude::AGENT, &output).unwrap();
        assert_eq!((cost.input_tokens, cost.output_tokens, cost.usd), (210, 4, None));
    }

    #[test]
    fn each_agent_has_the_same_words() {
        let codex = r#"{"type":"item.started","item":{"type":"file_change","changes":[{"path":"/t/a.py"},{"path":"/t/b.py"}]}}"#;
        assert_eq!(words("codex", &[codex]).unwrap(), "editing a.py, b.py");
        let gemini = r#"{"type":"tool_use","tool_name":"run_shell_command","parameters":{"command":"make"}}"#;
        assert_eq!(words("gemini", &[gemini]).unwrap(), "running make");
    }
}
