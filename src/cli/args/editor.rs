//! Changes to a stored task, from flags or from the user's editor.

use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;

use clap::Arg;
use clap::builder::Resettable;
use leasehold::internal::domain::json::Value;
use leasehold::internal::domain::notation::abridged;
use leasehold::internal::domain::spec::{Words, prompt_name};
use leasehold::internal::domain::task::COMMAND;
use leasehold::{Draft, NewTask, Patch};
use toml::{Table, Value as Toml};

use super::agent_kinds;
use super::settings::{AgentOptions, SettingsOptions, absolute};
use super::shell::ShellOption;
use super::submitter::check;
use crate::cli::config::file::syntax_advice;
use crate::cli::input;
use crate::cli::output::failure::Failure;
use crate::cli::private_file;
use crate::cli::user::user;

const HEADER: &str = "\
# Save the file and exit to apply your changes.
# You can add other task fields, such as timeout = \"2h\".
";

/// The flags that change a task.
#[derive(Debug, clap::Args)]
#[command(mut_args(without_requirements))]
pub(crate) struct Changes {
    /// The new prompt of a coding agent
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    prompt: Option<String>,
    #[command(flatten)]
    agent: AgentOptions,
    #[command(flatten)]
    pub(crate) settings: SettingsOptions,
    /// The new command and its arguments, after --
    #[arg(last = true, value_name = "CMD")]
    words: Vec<String>,
}

/// The stored task may already have what a flag depends on.
fn without_requirements(arg: Arg) -> Arg {
    match arg.get_id().as_str() {
        "backoff" | "backoff_cap" | "retry_on" | "never" | "retry_command" | "notify_attempts"
        | "notify_within" | "check_timeout" => arg.requires(Resettable::Reset),
        "expires" | "worktree" | "in_place" | "base" | "base_task" => arg.hide(true),
        _ => arg,
    }
}

impl Changes {
    /// Returns the patch, or `None` if no flag was given.
    pub(crate) fn patch(&self) -> Result<Option<Patch>, Failure> {
        let mut spec = self.settings.patch_spec()?;
        if spec.expires.is_some() {
            return Err(Failure::WrongWord(
                "the expiry of a task cannot be changed: cancel the task and add it again".into(),
            ));
        }
        if spec.worktree.or(spec.in_place).is_some()
            || spec.base.is_some()
            || spec.base_task.is_some()
        {
            return Err(Failure::WrongWord(
                "the worktree and the base of a task cannot be changed: queue a new task".into(),
            ));
        }
        self.agent.add_to(&mut spec);
        spec.prompt.clone_from(&self.prompt);
        if !self.words.is_empty() {
            spec.command = Some(Words::Many(self.settings.shell.command_line(&self.words)?));
        }
        Ok((spec != Default::default()).then(|| spec.into()))
    }
}

/// Applies a patch, and rejects a change that could not start while its author is still there.
pub(crate) fn apply(draft: &mut Draft, patch: &Patch) -> Result<(), Failure> {
    draft.apply(patch)?;
    check_changes(draft)
}

pub(crate) fn check_changes(draft: &Draft) -> Result<(), Failure> {
    let NewTask { app, settings, .. } = &draft.task;
    if draft.changes_what_runs() {
        agent_kinds::check(&draft.task).map_err(Failure::Refused)?;
        let program = app.args.get("action_command").and_then(Value::as_str);
        program.filter(|_| settings.permitted).map(|name| check(name, settings)).transpose()?;
    }
    Ok(())
}

/// Runs [`check_changes`] for many tasks. A command is looked up again only if its program or directory differs.
#[derive(Default)]
pub(crate) struct Checks(Option<(Value, Option<String>)>);

impl Checks {
    pub(crate) fn run(&mut self, draft: &Draft) -> Result<(), Failure> {
        let NewTask { app, settings, .. } = &draft.task;
        let key = app.args.get("action_command").map(|name| (name.clone(), settings.cwd.clone()));
        if key.is_none() || key != self.0 {
            check_changes(draft)?;
            self.0 = key;
        }
        Ok(())
    }
}

/// A file that the user has saved. It stays until the changes are stored, so that an error costs no typing.
pub(crate) struct Saved {
    path: PathBuf,
    /// The fields that differ from what the editor was given.
    changed: Table,
}

/// Opens a task in the editor, below the fields in `first`. Returns `None` if nothing was changed.
pub(crate) fn open(task: &NewTask, first: &[(&str, &str)]) -> Result<Option<Saved>, Failure> {
    let before = text_of(task, first);
    let mut file = private_file::temporary(".toml")?;
    file.write_all(before.as_bytes())?;
    let path = file.into_temp_path();
    user().edit(&path)?;
    let mut saved = Saved { path: path.keep().map_err(io::Error::from)?, changed: Table::new() };
    match changed_fields(&before, &saved.path) {
        Ok(changed) if !changed.is_empty() => saved.changed = changed,
        unchanged => return saved.close(unchanged.map(|_| None)),
    }
    Ok(Some(saved))
}

impl Saved {
    /// Takes out one of the fields that do not belong to the task.
    pub(crate) fn take(&mut self, field: &str) -> Option<String> {
        let value = self.changed.remove(field)?;
        Some(value.as_str().map(str::to_owned).unwrap_or_default())
    }

    pub(crate) fn apply(&self, draft: &mut Draft, shell: &ShellOption) -> Result<(), Failure> {
        let mut patch = Patch::from_json(&serde_json::to_string(&self.changed)?)?;
        let settings = &mut draft.task.settings;
        if patch.name.take_if(|name| name.is_empty()).is_some() {
            settings.name = None;
        }
        if patch.cwd.take_if(|cwd| cwd.is_empty()).is_some() {
            settings.cwd = None;
        }
        patch.cwd = patch.cwd.as_deref().map(|cwd| absolute("cwd", cwd)).transpose()?;
        if let Some(command) = &patch.command {
            // An empty list must not count as an unchanged command.
            let mut words = shell.command_line(&command.to_vec())?;
            words.resize(words.len().max(1), String::new());
            patch.command = Some(Words::Many(words));
        }
        apply(draft, &patch)
    }

    /// Removes the file after a success, and names it after a failure.
    pub(crate) fn close<T>(self, result: Result<T, Failure>) -> Result<T, Failure> {
        let value = result.map_err(|failure| {
            let (error, path) = (failure.words(), self.path.display());
            Failure::Refused(format!("{error} (nothing was changed; your edit is in {path})"))
        })?;
        let _ = fs::remove_file(&self.path);
        Ok(value)
    }
}

fn text_of(task: &NewTask, first: &[(&str, &str)]) -> String {
    let NewTask { app, settings, .. } = task;
    let mut fields: Vec<_> = first.iter().map(|(name, value)| (*name, string(value))).collect();
    let text = |value: &Value| string(value.as_str().unwrap_or_default());
    if app.action_kind == COMMAND {
        let rest = app.args.get("action_command_args").and_then(Value::as_array);
        let words = app.args.get("action_command").into_iter().chain(rest.into_iter().flatten());
        fields.push(("command", format!("[{}]", words.map(text).collect::<Vec<_>>().join(", "))));
    } else if let Some(name) = prompt_name(&app.args) {
        fields.push(("prompt", text(&app.args[name])));
    }
    fields.push(("cwd", string(settings.cwd.as_deref().unwrap_or_default())));
    // The tasks of a schedule have its name.
    if first.is_empty() {
        fields.push(("name", string(settings.name.as_deref().unwrap_or_default())));
    }
    fields
        .iter()
        .fold(HEADER.to_owned(), |text, (name, value)| text + &format!("{name} = {value}\n"))
}

/// A TOML string. Several lines, quotes and backslashes stay readable where TOML allows it.
fn string(text: &str) -> String {
    let is_plain = !text.contains(|c: char| c.is_control() && c != '\n' && c != '\t');
    if is_plain && text.contains('\n') && !text.contains("'''") {
        return format!("'''\n{text}'''");
    }
    if is_plain && text.contains(['"', '\\']) && !text.contains(['\'', '\n']) {
        return format!("'{text}'");
    }
    // Apart from DEL, a JSON string is a TOML string.
    serde_json::Value::from(text).to_string().replace('\u{7f}', "\\u007f")
}

fn changed_fields(before: &str, path: &std::path::Path) -> Result<Table, Failure> {
    let after = input::read_text(path)?;
    let mut fields: Table = after.parse().map_err(|error: toml::de::Error| {
        let start = error.span().map_or(0, |span| span.start);
        let line = after.bytes().take(start).filter(|byte| *byte == b'\n').count() + 1;
        Failure::Refused(format!(
            "line {line}: {}{}",
            abridged(error.message()),
            syntax_advice(&after, line)
        ))
    })?;
    let before: Table = before.parse()?;
    fields.retain(|name, value| before.get(name) != Some(value));
    for (_, value) in &mut fields {
        if let Toml::Datetime(time) = value {
            *value = Toml::String(time.to_string());
        }
    }
    Ok(fields)
}
