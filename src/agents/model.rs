//! Finds the model that a task asks its agent for.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};

use super::claude::settings::settings_files;
use super::{Agent, Surroundings};
use crate::domain::settings::TaskSettings;

/// Stands for the agent's own choice.
const DEFAULT: &str = "default";

impl Agent {
    /// The model as the task or the user's settings name it. An alias stays an alias, since only the agent can resolve it.
    /// `command` is that of the task's kind. This reads files.
    pub(crate) fn requested_model(
        &self,
        command: &[String],
        settings: &TaskSettings,
        variables: &BTreeMap<OsString, OsString>,
    ) -> String {
        let options = settings.agent.clone().unwrap_or_default();
        let of_settings = || (self.name == "claude").then(|| of_claude(settings, variables))?;
        let model = options.model.or_else(|| of_flags(&options.flags));
        let model = model.or_else(|| of_flags(command)).or_else(of_settings);
        model.unwrap_or_else(|| DEFAULT.into())
    }
}

fn of_flags(arguments: &[String]) -> Option<String> {
    let mut arguments = arguments.iter().take_while(|argument| *argument != "--");
    let mut model = None;
    while let Some(argument) = arguments.next() {
        if argument == "--model" || argument == "-m" {
            model = arguments.next().cloned();
        } else if let Some(name) = argument.strip_prefix("--model=") {
            model = Some(name.into());
        }
    }
    model
}

fn of_claude(settings: &TaskSettings, variables: &BTreeMap<OsString, OsString>) -> Option<String> {
    let variable =
        |name: &str| variables.get(OsStr::new(name)).filter(|it| !it.is_empty()).cloned();
    if let Some(model) = variable("ANTHROPIC_MODEL") {
        return Some(model.to_string_lossy().into_owned());
    }
    let here = Surroundings::new(settings.cwd.as_deref(), &variable);
    settings_files(&here).filter_map(|(_, file)| Some(file["model"].as_str()?.to_owned())).last()
}
