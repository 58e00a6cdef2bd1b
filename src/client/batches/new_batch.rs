//! A batch to submit, and how its template becomes tasks.

mod advice;

use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use crate::client::NewTask;
use crate::domain::batch::todo::TodoList;
use crate::domain::batch::{
    BatchRefusal, Columns, LINE, Parameters, Role, Rules, Template, Templates, task_name,
};
use crate::domain::describe::describe;
use crate::domain::json::{Map, Value};
use crate::domain::placeholders::braced_in;
use crate::domain::secret::{is_secret, masked};
use crate::domain::settings::TaskSettings;

/// The maximum total size of a batch's commands, prompts, settings, parameters and inputs, in bytes.
pub const MAX_BATCH_BYTES: usize = 256 << 20;

/// A batch to submit: one task for each row of parameters.
///
/// `{column}` is replaced in the command or the prompt, and in the directory, the variables, the check, the expected files, the
/// retry command, the model, the flags, the base, the setup, the output file, the dependencies, and the `cpus`, `mem` and `gpus` of a
/// [`Spec`](crate::Spec). `{index}` is the number of the task. `{seed:02d}` formats a
/// value, `{author.login}` takes a field of JSON, and `{file.stem}` a part of a path. In the line of `sh -c`,
/// values are quoted. Where they are parsed again, such as after `ssh` or `eval`, one that could execute something needs
/// the option `trust_values`. The name, the key and the notification of the template belong to the whole batch.
///
/// ```
/// use leasehold::NewTask;
/// use leasehold::client::NewBatch;
/// use leasehold::types::Parameters;
///
/// let template = NewTask::command("python").args(["train.py", "--lr", "{lr}"]).name("sweep");
/// let sweep = NewBatch::new(template, Parameters::list("lr", ["0.1", "0.01"])?).max_parallel(4);
/// assert_eq!(sweep.tasks()?.count(), 2);
/// # Ok::<_, leasehold::types::BatchRefusal>(())
/// ```
#[derive(Debug, Clone)]
#[must_use]
pub struct NewBatch {
    /// The task whose placeholders each row fills.
    pub template: NewTask,
    pub(super) parameters: Parameters,
    /// Whole commands, one for each row. The template's own is not used then.
    pub(super) commands: Option<Arc<[Vec<String>]>>,
    /// How many rows of an appended batch come before these.
    pub(super) offset: usize,
    pub(super) max_parallel: Option<u32>,
    pub(super) halt_after: Option<u32>,
    pub(super) is_in_order: bool,
    /// The list whose unticked items are the rows.
    pub(super) list: Option<Arc<TodoList>>,
    pub(super) rules: Rules,
    finish: Option<Finish>,
}

#[derive(Clone)]
struct Finish(Arc<dyn Fn(NewTask) -> NewTask + Send + Sync>);

impl fmt::Debug for Finish {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Finish")
    }
}

impl NewBatch {
    /// A batch that fills the template with each row.
    pub fn new(template: NewTask, parameters: Parameters) -> NewBatch {
        NewBatch {
            template,
            parameters,
            commands: None,
            offset: 0,
            max_parallel: None,
            halt_after: None,
            is_in_order: false,
            list: None,
            rules: Rules::default(),
            finish: None,
        }
    }

    /// A batch with one task for each command, and the settings of `template`. Braces in the commands are no placeholders.
    ///
    /// # Errors
    /// There are no commands or too many, or one of them is empty.
    pub fn of_commands(
        mut template: NewTask,
        commands: Vec<Vec<String>>,
    ) -> Result<NewBatch, BatchRefusal> {
        if let Some(index) = commands.iter().position(Vec::is_empty) {
            return Err(BatchRefusal::Parameters(format!("command {} is empty", index + 1)));
        }
        let mut line = |words: &Vec<String>| {
            template.app.set_command(words);
            describe(&template.app.action_kind, &template.app.args)
        };
        let parameters = Parameters::list("command", commands.iter().map(&mut line))?;
        template.app.args.clear();
        Ok(NewBatch { commands: Some(commands.into()), ..NewBatch::new(template, parameters) })
    }

    /// A stacked batch with one task for each open item of a to-do list, which fills `{line}`.
    ///
    /// [Appending](crate::Queue::append_batch) it makes the batch match the list. That also withdraws the items that have not
    /// started, if they were ticked, reworded or deleted.
    ///
    /// # Errors
    /// The list is too long, or an item has the character U+0000.
    pub fn of_list(template: NewTask, list: TodoList) -> Result<NewBatch, BatchRefusal> {
        let parameters = match list.unticked().next() {
            Some(_) => Parameters::list(LINE, list.unticked().map(|item| &item.text))?,
            None => Parameters::empty(LINE),
        };
        Ok(NewBatch { list: Some(Arc::new(list)), ..NewBatch::new(template.stack(), parameters) })
    }

    /// [Stacks](NewTask::stack) its tasks, and starts each when the one before is merged or taken. An append continues the order.
    pub fn in_order(self) -> NewBatch {
        NewBatch { template: self.template.stack(), is_in_order: true, ..self }
    }

    /// Compares numbers, booleans and unambiguous dates by value, so that `1e-3` is the same parameter as `0.001`. The batch
    /// remembers that for later appends and for averages.
    pub fn by_value(mut self) -> NewBatch {
        self.rules.by_value = true;
        self
    }

    /// Runs at most this many of its tasks at once, on all workers together.
    pub fn max_parallel(self, tasks: impl Into<Option<u32>>) -> NewBatch {
        NewBatch { max_parallel: tasks.into(), ..self }
    }

    /// Cancels its waiting tasks once this many have failed or timed out. Running tasks finish.
    pub fn halt_after(self, failures: impl Into<Option<u32>>) -> NewBatch {
        NewBatch { halt_after: failures.into(), ..self }
    }

    /// Starts its tasks at least this far apart, on all workers together. Retries count as starts too.
    pub fn stagger(mut self, between: impl Into<Option<Duration>>) -> NewBatch {
        let stagger = between.into().filter(|it| !it.is_zero()).map(|it| it.as_secs_f64());
        self.template.settings.options.stagger = stagger;
        self
    }

    /// Changes each task after its placeholders are filled. Limits that `finish` adds must exist.
    pub(crate) fn finishing(
        self,
        finish: impl Fn(NewTask) -> NewTask + Send + Sync + 'static,
    ) -> NewBatch {
        NewBatch { finish: Some(Finish(Arc::new(finish))), ..self }
    }

    /// The texts in braces for which a template may expect a column. They help to find the header of a file.
    pub(crate) fn names_in(template: &NewTask) -> Vec<String> {
        let mut names = Vec::new();
        visit(&mut template.clone(), &mut |texts, _| {
            names.extend(texts.iter().flat_map(|text| braced_in(text)).map(str::to_owned))
        });
        names.sort_unstable();
        names.dedup();
        names
    }

    /// The parameters.
    pub fn parameters(&self) -> &Parameters {
        &self.parameters
    }

    /// Whether all tasks would do the same, because the template has no placeholder.
    pub fn is_uniform(&self) -> bool {
        let is_fixed = |fields: Vec<Template>| !fields.iter().any(Template::has_placeholders);
        self.commands.is_none() && self.fields().is_ok_and(is_fixed)
    }

    /// Builds the tasks one by one. They are checked when the batch is submitted.
    ///
    /// # Errors
    /// The template has an unknown placeholder, or the values are too large. An item is an error if a value of its row cannot
    /// be quoted.
    pub fn tasks(
        &self,
    ) -> Result<impl Iterator<Item = Result<NewTask, BatchRefusal>>, BatchRefusal> {
        let fields = self.fields()?;
        if self.least_bytes(&fields) > MAX_BATCH_BYTES {
            return Err(BatchRefusal::TooLarge(MAX_BATCH_BYTES));
        }
        let kept = self.parameter_variables();
        let is_trusted = self.template.settings.options.trust_values;
        Ok((0..self.parameters.count()).map(move |index| {
            let mut task = self.task(&fields, index, is_trusted)?;
            task.settings.keep_variables(&kept);
            Ok(task)
        }))
    }

    /// A lower bound for the stored size, which refuses most large batches before any task is built.
    fn least_bytes(&self, fields: &[Template]) -> usize {
        let (count, columns) = (self.parameters.count(), self.parameters.column_bytes());
        // Each parameter is stored with quotes and a separator.
        let fixed = 4 * columns.len() + self.template.stdin.as_ref().map_or(0, |bytes| bytes.len());
        let texts = fields.iter().map(|field| field.stored_bytes(count, &columns));
        texts
            .chain(columns.iter().copied())
            .fold(fixed.saturating_mul(count), usize::saturating_add)
    }

    /// The names of the variables that are filled from parameters, and do not look secret.
    fn parameter_variables(&self) -> Vec<String> {
        let columns = Columns::new(self.parameters.columns());
        let is_kept =
            |(name, value): &(&String, &String)| is_parameter_variable(name, value, &columns);
        self.template.settings.env.iter().filter(is_kept).map(|(name, _)| name.clone()).collect()
    }

    /// The columns that a placeholder uses.
    pub(super) fn used_columns(&self) -> Vec<String> {
        let names = self.parameters.columns();
        if self.commands.is_some() {
            return names.to_vec();
        }
        let columns = Columns::new(names);
        let mut used = BTreeSet::new();
        visit(&mut self.template.clone(), &mut |texts, _| {
            used.extend(texts.iter().flat_map(|text| columns.used_in(text)));
        });
        used.into_iter().filter_map(|at| names.get(at).cloned()).collect()
    }

    /// The rules that a new batch of these rows gets.
    pub(super) fn own_rules(&self) -> Rules {
        let used = self.used_columns();
        let mut rules = self.rules.clone();
        // A command that uses no column probably reads the table itself, by {index}.
        if !used.is_empty() {
            let unused = self.parameters.columns().iter().filter(|name| !used.contains(name));
            rules.unused_columns = unused.cloned().collect();
        }
        rules
    }

    pub(super) fn description(&self) -> String {
        match &self.commands {
            Some(commands) if self.offset + commands.len() > 1 => {
                format!("{} commands", self.offset + commands.len())
            }
            Some(_) => self.parameters.row(0).concat(),
            None => describe(&self.template.app.action_kind, &self.template.app.args),
        }
    }

    /// Parses the texts of the template, in the order of [`visit`].
    fn fields(&self) -> Result<Vec<Template>, BatchRefusal> {
        let columns = Columns::new(self.parameters.columns());
        let name = self.template.settings.name.as_deref().unwrap_or_default();
        if Template::parse(name, &columns, false)?.has_placeholders() {
            let why = "the name of a batch has no placeholders: its tasks are named NAME.1, NAME.2 and so on";
            return Err(BatchRefusal::Parameters(why.into()));
        }
        let (mut templates, mut result) = (Templates::default(), Ok(()));
        visit(&mut self.template.clone(), &mut |texts, role| {
            if result.is_ok() {
                result = templates.add(texts, role, &columns);
            }
        });
        result.map(|()| templates.finish())
    }

    fn task(
        &self,
        fields: &[Template],
        index: usize,
        is_trusted: bool,
    ) -> Result<NewTask, BatchRefusal> {
        let (mut task, number) = (self.template.clone(), (self.offset + index + 1).to_string());
        let mut row = self.parameters.row(index);
        row.push(&number);
        let mut added = 0;
        let texts: Vec<String> = fields
            .iter()
            .map(|field| field.fill(&row, is_trusted, &mut added))
            .collect::<Result<_, _>>()?;
        let mut texts = texts.into_iter();
        visit(&mut task, &mut |places, _| {
            places.iter_mut().zip(&mut texts).for_each(|(place, text)| **place = text);
        });
        if let Some(commands) = &self.commands {
            task.app.set_command(&commands[index]);
        }
        // The submit refuses a size that is not valid, and names its row.
        let _ = task.settings.resolve_sizes();
        task.settings.name = task.settings.name.map(|name| task_name(&name, &number));
        Ok(match &self.finish {
            Some(Finish(finish)) => finish(task),
            None => task,
        })
    }
}

/// Notes the files that the rows of a batch have come from, as absolute paths. They do not count as its code.
pub fn with_row_files(mut batch: NewBatch, files: &[PathBuf]) -> NewBatch {
    batch.rules.row_files.extend(files.iter().map(|file| file.to_string_lossy().into_owned()));
    batch
}

pub(super) type Visitor<'a> = dyn FnMut(&mut [&mut String], Role<'_>) + 'a;

/// Visits each text of a task that may have placeholders, always in the same order.
fn visit(task: &mut NewTask, each: &mut Visitor<'_>) {
    visit_arguments(&mut task.app.args, task.settings.retry_command.is_some(), each);
    task.settings
        .edit_commands(|argv, again| visit_command(argv.iter_mut().collect(), again, each));
    let TaskSettings { cwd, env, contract, agent, worktree, options, .. } = &mut task.settings;
    env.iter_mut().for_each(|(name, value)| each(&mut [value], Role::Variable(name)));
    let mut texts: Vec<&mut String> = cwd.iter_mut().collect();
    if let Some(contract) = contract {
        texts.extend(contract.files.iter_mut().map(|file| &mut file.path));
        texts.extend(contract.json.iter_mut().flat_map(|json| &mut json.path));
    }
    texts.extend(worktree.iter_mut().flat_map(|tree| &mut tree.base));
    if let Some(agent) = agent {
        texts.extend(agent.model.iter_mut().chain(&mut agent.flags));
    }
    texts.extend(options.texts().plain);
    texts.extend(task.after.iter_mut().map(|after| &mut after.task_id));
    each(&mut texts, Role::Text);
}

pub(super) fn visit_command(
    mut words: Vec<&mut String>,
    is_filled_again: bool,
    each: &mut Visitor<'_>,
) {
    each(&mut words, Role::Command { is_filled_again });
}

/// The steps of a workflow have commands too, at any depth.
pub(super) fn visit_arguments(args: &mut Map, is_filled_again: bool, each: &mut Visitor<'_>) {
    let (mut program, mut words) = (None, Vec::new());
    for (name, value) in args.iter_mut() {
        match (name.as_str(), value) {
            ("action_command", Value::String(word)) => program = Some(word),
            ("action_command_args", Value::Array(items)) => {
                words.extend(items.iter_mut().filter_map(text_of));
            }
            (_, value) => visit_value(value, each),
        }
    }
    visit_command(program.into_iter().chain(words).collect(), is_filled_again, each);
}

fn text_of(value: &mut Value) -> Option<&mut String> {
    if let Value::String(text) = value { Some(text) } else { None }
}

fn visit_value(value: &mut Value, each: &mut Visitor<'_>) {
    match value {
        Value::String(text) => each(&mut [text], Role::Text),
        Value::Array(items) => items.iter_mut().for_each(|item| visit_value(item, each)),
        Value::Object(args) => visit_arguments(args, false, each),
        _ => {}
    }
}

/// Whether a variable is filled from parameters, and does not look secret.
pub(super) fn is_parameter_variable(name: &str, value: &str, columns: &Columns<'_>) -> bool {
    !columns.placeholders_in(value).is_empty() && !is_secret(name) && masked(value) == value
}
