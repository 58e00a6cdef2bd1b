//! Prints tasks instead of queueing them: a command as a POSIX shell would run it, or a prompt.

use leasehold::NewTask;
use leasehold::client::NewBatch;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::json::Value;
use leasehold::internal::domain::secret::{HIDDEN, is_secret};

use super::failure::Failure;
use super::out;
use crate::view::harmless::harmless;

const BUFFER: usize = 64 << 10;

pub(crate) fn print_task(task: &NewTask) -> Result<(), Failure> {
    out::print(&(Printer::new(task).line(task) + "\n"))
}

pub(crate) fn print_batch(batch: &NewBatch) -> Result<(), Failure> {
    let (printer, mut text) = (Printer::new(&batch.template), String::new());
    for task in batch.tasks()? {
        text += &printer.line(&task?);
        text.push('\n');
        if text.len() > BUFFER && out::copy(std::mem::take(&mut text).as_bytes())? {
            return Ok(());
        }
    }
    out::print(&text)
}

struct Printer<'a> {
    template: &'a NewTask,
    here: Option<String>,
}

impl<'a> Printer<'a> {
    fn new(template: &'a NewTask) -> Printer<'a> {
        let here = std::env::current_dir().ok().map(|here| here.to_string_lossy().into_owned());
        Printer { template, here }
    }

    fn line(&self, task: &NewTask) -> String {
        match task.app.args.get("prompt").and_then(Value::as_str) {
            Some(prompt) => self.prompt(task, prompt),
            None => self.command(task),
        }
    }

    fn directory<'t>(&self, task: &'t NewTask) -> Option<&'t String> {
        task.settings.cwd.as_ref().filter(|cwd| Some(*cwd) != self.here.as_ref())
    }

    /// Only variables with a placeholder are shown, since the others may be secrets.
    fn variables(&self, task: &NewTask) -> Vec<(String, String)> {
        let is_filled = |(name, value): &(&String, &String)| {
            self.template
                .settings
                .env
                .get(*name)
                .is_some_and(|text| text.contains('{') && text != *value)
        };
        let shown = |(name, value): (&String, &String)| {
            (name.clone(), if is_secret(name) { HIDDEN.to_owned() } else { value.clone() })
        };
        task.settings.env.iter().filter(is_filled).map(shown).collect()
    }

    fn command(&self, task: &NewTask) -> String {
        let program =
            task.app.args.get("action_command").and_then(Value::as_str).unwrap_or_default();
        let arguments = task.app.args.get("action_command_args").and_then(Value::as_array);
        let arguments: Vec<&str> =
            arguments.into_iter().flatten().filter_map(Value::as_str).collect();
        let (directory, variables) = (self.directory(task), self.variables(task));
        if let ("sh", ["-c", line], None, []) = (program, &arguments[..], directory, &variables[..])
            && harmless(line) == *line
        {
            return (*line).to_owned();
        }
        let mut words = Vec::new();
        if !variables.is_empty() {
            words.push("env".to_owned());
            words.extend(
                variables.iter().map(|(name, value)| format!("{}={}", word(name), word(value))),
            );
        }
        // Without quotes, the shell would read an assignment.
        let is_assignment = program.contains('=') && word(program) == program;
        words.push(if is_assignment { format!("'{program}'") } else { word(program) });
        words.extend(arguments.into_iter().map(word));
        match directory {
            Some(directory) => format!("(cd {} && {})", word(directory), words.join(" ")),
            None => words.join(" "),
        }
    }

    /// The prompt, and the options that differ from task to task.
    fn prompt(&self, task: &NewTask, prompt: &str) -> String {
        let options = |task: &NewTask| {
            let (agent, tree) = (task.settings.agent.as_ref(), task.settings.worktree.as_ref());
            [
                ("--model", agent.and_then(|agent| agent.model.clone())),
                ("--base", tree.and_then(|tree| tree.base.clone())),
                ("--", agent.map(|agent| agent.flags.join(" "))),
            ]
        };
        let mut shown: Vec<String> = Vec::new();
        shown.extend(self.directory(task).map(|directory| format!("--cwd {directory}")));
        shown.extend(
            self.variables(task).iter().map(|(name, value)| format!("--env {name}={value}")),
        );
        for ((flag, value), (_, text)) in options(task).into_iter().zip(options(self.template)) {
            if value != text {
                shown.extend(value.map(|value| format!("{flag} {value}")));
            }
        }
        harmless(&if shown.is_empty() {
            prompt.to_owned()
        } else {
            format!("{prompt}  [{}]", shown.join(" "))
        })
    }
}

/// Quotes a word for any POSIX shell. Control characters other than newlines and tabs are left to `printf`.
fn word(text: &str) -> String {
    let quoted = quoted(text);
    if harmless(text) == text {
        return quoted;
    }
    let mut word = String::new();
    for c in quoted.chars() {
        let character = c.to_string();
        if matches!(c, '\n' | '\t') || harmless(&character) == character {
            word.push(c);
        } else {
            word += "'\"$(printf '";
            word.extend(character.bytes().map(|byte| format!("\\{byte:03o}")));
            word += "')\"'";
        }
    }
    word
}
