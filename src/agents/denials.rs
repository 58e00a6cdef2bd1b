//! Says which tools an agent was denied, and how to allow them.

use serde::{Deserialize, Serialize};

use crate::domain::agent_options::Access;
use crate::domain::network::Network;
use crate::domain::secret::masked;
use crate::domain::settings::TaskSettings;
use crate::domain::words::shortened_to_bytes;

/// How many commands, and how many files, are named.
const MAX_NAMED: usize = 3;
const WEB_TOOLS: [&str; 2] = ["WebFetch", "WebSearch"];

/// What an attempt's denied tools were called for. The field names are stored with a finished turn.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct DeniedCalls {
    denied_commands: Vec<String>,
    /// Each with its tool.
    denied_files: Vec<(String, String)>,
    pub is_denied_by_rule: bool,
}

impl DeniedCalls {
    pub fn add_command(&mut self, command: &str) {
        if self.denied_commands.len() < MAX_NAMED {
            self.denied_commands.push(one_line(command, 100));
        }
    }

    pub fn add_file(&mut self, tool: &str, path: &str) {
        let file = (one_line(tool, 100), one_line(path, 500));
        if self.denied_files.len() < MAX_NAMED && !self.denied_files.contains(&file) {
            self.denied_files.push(file);
        }
    }

    /// The warning about these denied tools.
    pub fn warning(&self, mut tools: Vec<String>, settings: &TaskSettings) -> Option<String> {
        // The sandbox blocks an unlisted host for a command too, and that needs no attention.
        if matches!(settings.network(), Network::Hosts(_)) {
            tools.retain(|tool| tool != "WebFetch");
        }
        if tools.is_empty() {
            return None;
        }
        let calls: Vec<String> = tools.iter().map(|tool| self.calls_of(tool)).collect();
        Some(format!("denied: {}; {}", calls.join(", "), self.remedy(&tools, settings.access())))
    }

    fn calls_of(&self, tool: &str) -> String {
        let commands = self.denied_commands.iter().filter(|_| tool == "Bash").map(String::as_str);
        let files = self
            .denied_files
            .iter()
            .filter(|(other, _)| other == tool)
            .map(|(_, path)| path.as_str());
        commands.chain(files).fold(tool.to_owned(), |words, it| format!("{words} `{it}`"))
    }

    fn remedy(&self, tools: &[String], access: Option<Access>) -> &'static str {
        let is_web = tools.iter().all(|tool| WEB_TOOLS.contains(&tool.as_str()));
        match access {
            Some(Access::Edit) if is_web => "to allow it, reply with `--network`",
            _ if self.is_denied_by_rule => {
                "a permission rule or hook forbids it, so do that step yourself or change the rule"
            }
            Some(Access::Read) => "to allow it, reply with `--access edit`",
            Some(Access::Edit) => {
                "do that step yourself, or reply with `--access full`, which removes the sandbox for later replies too"
            }
            Some(Access::Full) | None => "allow it in the agent's own settings",
        }
    }
}

fn one_line(text: &str, max_bytes: usize) -> String {
    shortened_to_bytes(&masked(text), max_bytes).replace('\n', " ").replace('`', "'")
}
