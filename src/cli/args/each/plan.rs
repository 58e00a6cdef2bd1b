//! A batch from the command line, with the checks that only the submitter's shell can make.

use std::collections::HashSet;
use std::hash::{BuildHasher, RandomState};
use std::path::{Path, PathBuf};

use leasehold::client::{NewBatch, TodoList};
use leasehold::internal::NewBatchExt;
use leasehold::internal::domain::gpus::VISIBLE_DEVICES;
use leasehold::internal::domain::json::Value;
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::secret::{HIDDEN, is_secret, masked};
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::spec::Words;
use leasehold::internal::with_row_files;
use leasehold::types::{BatchRefusal, Parameters};
use leasehold::{Error, NewTask};

use super::BatchOptions;
use super::command_list::{self, CommandList, program_in_line};
use crate::cli::args::settings::SettingsOptions;
use crate::cli::args::{devices, limits};
use crate::cli::input::rows::LINE;
use crate::cli::input::source::shown;
use crate::cli::output::failure::{self, Failure};

const PROGRAM: &str = "action_command";

/// A checked batch.
pub(crate) struct Plan {
    pub batch: NewBatch,
    /// One task for each set of limits that the programs of the batch use.
    pub limited: Vec<NewTask>,
    pub labels: Labels,
}

/// Names a task in an error as its author knows it.
pub(crate) enum Labels {
    Rows(Parameters),
    Lines { file: String, lines: Vec<usize> },
}

impl Labels {
    fn of(&self, index: usize) -> String {
        match self {
            Labels::Lines { file, lines } => format!("{file}: line {}", lines[index]),
            Labels::Rows(parameters) => {
                let pair = |(name, value): (&String, &str)| {
                    format!(
                        "{name}={}",
                        if is_secret(name) { HIDDEN.into() } else { masked(value) }
                    )
                };
                let pairs: Vec<_> =
                    parameters.columns().iter().zip(parameters.row(index)).map(pair).collect();
                format!("row {} ({})", index + 1, excerpt(&pairs.join(", ")))
            }
        }
    }

    fn refusal(&self, index: usize, why: &str) -> Failure {
        Failure::Refused(format!("{}: {why}; nothing was queued", self.of(index)))
    }

    /// Explains an error of the library.
    pub(crate) fn explain(&self, error: Error) -> Failure {
        match &error {
            Error::Batch { refused, .. } if let Some((index, why)) = refused.first() => {
                self.refusal(*index, &why.to_string())
            }
            _ => error.into(),
        }
    }
}

/// Checks a program with the settings of its task.
pub(crate) type ProgramCheck<'a> = &'a dyn Fn(&str, &TaskSettings) -> Result<(), Failure>;

impl Plan {
    /// The batch of `--each`. `check` gets each distinct program, which is empty for an agent.
    pub(crate) fn of_each(
        mut template: NewTask,
        options: &BatchOptions,
        settings: &SettingsOptions,
        check: ProgramCheck<'_>,
    ) -> Result<Plan, Failure> {
        let context = Context::take(&mut template, settings);
        let parameters = options.parameters(&template)?;
        let batch = options.limited(NewBatch::new(template, parameters));
        let plan = Plan::of_rows(batch, context, check)?;
        let warnings = plan.batch.warnings_with(|name| std::env::var_os(name).is_some());
        warnings.iter().for_each(|warning| failure::warn(warning));
        Ok(plan)
    }

    /// The batch of `todo`.
    pub(crate) fn of_list(
        mut template: NewTask,
        list: TodoList,
        options: &BatchOptions,
        settings: &SettingsOptions,
        check: ProgramCheck<'_>,
    ) -> Result<Plan, Failure> {
        let context = Context::take(&mut template, settings);
        Plan::of_rows(options.limited(NewBatch::of_list(template, list)?), context, check)
    }

    /// Plans a batch whose parameters are known. `directory` has a placeholder, and is relative to the template's `cwd`.
    pub(crate) fn of_batch(
        mut batch: NewBatch,
        directory: Option<&str>,
        check: ProgramCheck<'_>,
    ) -> Result<Plan, Failure> {
        let context = Context::take_directory(&mut batch.template, directory);
        Plan::of_rows(batch, context, check)
    }

    fn of_rows(
        batch: NewBatch,
        mut context: Context,
        check: ProgramCheck<'_>,
    ) -> Result<Plan, Failure> {
        context.has_programs = program_of(&batch.template).contains('{');
        let parameters = batch.parameters().clone();
        refuse_command_lines(&batch.template, &parameters)?;
        refuse_varying_needs(&batch)?;
        let mut plan = Plan {
            batch: context.attach(batch),
            limited: Vec::new(),
            labels: Labels::Rows(parameters),
        };
        plan.check_programs(&context, context.has_programs, check)?;
        plan.warn_of_devices();
        Ok(plan)
    }

    /// The batch of `add --from`. `is_local` says that its programs must exist on this machine.
    pub(crate) fn of_file(
        mut template: NewTask,
        file: &str,
        options: &BatchOptions,
        settings: &SettingsOptions,
        check: ProgramCheck<'_>,
        is_local: bool,
    ) -> Result<Plan, Failure> {
        let mut context = Context::take(&mut template, settings);
        let CommandList { commands, lines } = command_list::read(file, &settings.shell)?;
        context.has_programs = commands.iter().any(|words| words.len() == 1);
        let (mut seen, mut programs) = (HashSet::new(), Vec::new());
        for (index, words) in commands.iter().enumerate() {
            let in_line = program_in_line(words).filter(|_| is_local);
            let own = words.first().map(|program| (program.as_str(), true));
            for (program, is_own) in own.into_iter().chain(in_line.map(|program| (program, false)))
            {
                if seen.insert((program, is_own)) {
                    programs.push((index, program.to_owned(), is_own));
                }
            }
        }
        let batch = context.attach(options.limited(NewBatch::of_commands(template, commands)?));
        let batch = with_row_files(batch, Path::new(file).canonicalize().ok().as_slice());
        let mut plan =
            Plan { batch, limited: Vec::new(), labels: Labels::Lines { file: shown(file), lines } };
        plan.warn_of_devices();
        if Context::has_places(&plan.batch.template) {
            plan.check_programs(&context, true, check)?;
            return Ok(plan);
        }
        let first = plan.batch.tasks()?.next().transpose()?;
        let Some(first) = first else { return Ok(plan) };
        for (index, program, is_own) in programs {
            check(&program, &first.settings)
                .map_err(|why| plan.labels.refusal(index, &why.words()))?;
            if is_own {
                let task = limits::of_kind(first.clone().argument(PROGRAM, program));
                keep_limits(&mut plan.limited, task);
            }
        }
        Ok(plan)
    }

    /// Builds only the first task, unless the program or the place where it is searched has a placeholder.
    fn check_programs(
        &mut self,
        context: &Context,
        has_programs: bool,
        check: ProgramCheck<'_>,
    ) -> Result<(), Failure> {
        let varies = has_programs || Context::has_places(&self.batch.template);
        let tasks = self.batch.tasks().map_err(|refusal| self.advised(&refusal))?;
        // Only hashes, since each task may have its own long directory and `PATH`.
        let (mut seen, hasher) = (HashSet::new(), RandomState::new());
        for (index, task) in tasks.take(if varies { usize::MAX } else { 1 }).enumerate() {
            let task = task.map_err(|why| self.labels.refusal(index, &why.to_string()))?;
            let (program, settings) = (program_of(&task), &task.settings);
            if !seen.insert(hasher.hash_one((program, &settings.cwd, settings.env.get("PATH")))) {
                continue;
            }
            let checked = context.check_directory(settings).and_then(|()| check(program, settings));
            checked.map_err(
                |why| if varies { self.labels.refusal(index, &why.words()) } else { why },
            )?;
            keep_limits(&mut self.limited, task);
        }
        Ok(())
    }

    /// Names the first task that overrides its GPUs. Tasks are only built if the template or their values have the variable.
    fn warn_of_devices(&self) {
        let (parameters, args) = (self.batch.parameters(), &self.batch.template.app.args);
        let in_row = |index| parameters.row(index).iter().any(|it| it.contains(VISIBLE_DEVICES));
        let in_template = args.values().any(|it| it.to_string().contains(VISIBLE_DEVICES));
        if (in_template || (0..parameters.count()).any(in_row))
            && let Ok(mut tasks) = self.batch.tasks()
            && let Some(index) =
                tasks.position(|it| it.is_ok_and(|it| devices::are_overridden(&it)))
        {
            failure::warn(&format!("{}: {}", self.labels.of(index), devices::OVERRIDDEN));
        }
    }

    /// Checks the first task, or all of them.
    pub(crate) fn check_tasks(
        &self,
        all: bool,
        check: fn(&NewTask) -> Result<(), String>,
    ) -> Result<(), Failure> {
        for (index, task) in self.batch.tasks()?.take(if all { usize::MAX } else { 1 }).enumerate()
        {
            let checked = task.map_err(|why| why.to_string()).and_then(|task| check(&task));
            checked.map_err(|why| {
                if all { self.labels.refusal(index, &why) } else { Failure::Refused(why) }
            })?;
        }
        Ok(())
    }

    fn advised(&self, refusal: &BatchRefusal) -> Failure {
        let used = NewBatch::missing_columns(&self.batch.template, &[]);
        let columns = self.batch.parameters().columns();
        let advice = match refusal {
            BatchRefusal::UnknownPlaceholder { name, .. } if name == LINE => {
                "; to read a file as plain lines, write --each lines:FILE"
            }
            _ if !columns.iter().any(|column| used.contains(column)) => {
                "; a file needs a header that names its columns, or {line} for whole lines"
            }
            _ => "",
        };
        let is_unknown = matches!(refusal, BatchRefusal::UnknownPlaceholder { .. });
        Failure::Refused(format!("{refusal}{}", if is_unknown { advice } else { "" }))
    }
}

pub(crate) fn program_of(task: &NewTask) -> &str {
    task.app.args.get(PROGRAM).and_then(Value::as_str).unwrap_or_default()
}

fn keep_limits(kept: &mut Vec<NewTask>, task: NewTask) {
    if kept.iter().all(|other| other.app.required_capabilities != task.app.required_capabilities) {
        kept.push(task);
    }
}

/// Such a task would wait for ever, for a worker that advertises the braces.
fn refuse_varying_needs(batch: &NewBatch) -> Result<(), Failure> {
    match batch.template.app.required_capabilities.iter().find_map(|it| batch.placeholder_in(it)) {
        Some(placeholder) => Err(Failure::Refused(format!(
            "--needs, --uses and --account have no placeholders: queue one batch for each value of {{{placeholder}}}"
        ))),
        None => Ok(()),
    }
}

/// A value is never parsed, so a whole command line in one would be taken for the name of a program.
fn refuse_command_lines(template: &NewTask, parameters: &Parameters) -> Result<(), Failure> {
    let arguments = template.app.args.get("action_command_args").and_then(Value::as_array);
    let whole = match arguments.map_or(&[][..], Vec::as_slice) {
        [] => program_of(template),
        [Value::String(flag), Value::String(line)]
            if flag == "-c" && program_of(template).ends_with("sh") =>
        {
            line.as_str()
        }
        _ => return Ok(()),
    };
    let name = whole.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
    let Some(column) = parameters.columns().iter().position(|column| Some(column.as_str()) == name)
    else {
        return Ok(());
    };
    let mut values = (0..parameters.count()).map(|index| parameters.row(index)[column]);
    match values.find(|value| Words::needs_shell(value) && !Path::new(value).exists()) {
        Some(value) => Err(Failure::Refused(format!(
            "{whole} stays one word, so {:?} would name a program: queue a list of commands with `leasehold add --from FILE`",
            excerpt(&masked(value))
        ))),
        None => Ok(()),
    }
}

/// What each task takes from this shell after its placeholders are filled. Braces in these texts are no placeholders.
#[derive(Clone, Default)]
struct Context {
    /// Where a relative directory starts.
    directory: Option<PathBuf>,
    has_relative_directory: bool,
    variables: Vec<(String, String)>,
    /// Whether the programs differ, and with them the limits of their kinds.
    has_programs: bool,
}

impl Context {
    fn take_directory(template: &mut NewTask, given: Option<&str>) -> Context {
        let (cwd, mut context) = (&mut template.settings.cwd, Context::default());
        if given.is_some() || cwd.as_ref().is_some_and(|cwd| cwd.contains('{')) {
            context.directory = cwd.replace(given.unwrap_or(".").to_owned()).map(PathBuf::from);
            context.has_relative_directory = given.is_some_and(|given| !given.starts_with('/'));
        }
        context
    }

    fn take(template: &mut NewTask, options: &SettingsOptions) -> Context {
        let mut context = Context::take_directory(template, options.directory_template());
        let env = &mut template.settings.env;
        for name in options.copied_variables() {
            if let Some(value) = env.get_mut(name).filter(|value| value.contains('{')) {
                context.variables.push((name.to_owned(), std::mem::take(value)));
            }
        }
        context
    }

    /// Whether a program is searched in different places for different tasks.
    fn has_places(template: &NewTask) -> bool {
        let TaskSettings { cwd, env, .. } = &template.settings;
        cwd.iter().chain(env.get("PATH")).any(|text| text.contains('{'))
    }

    fn attach(&self, batch: NewBatch) -> NewBatch {
        let context = self.clone();
        batch.finishing(move |mut task| {
            if let (Some(start), Some(cwd)) = (&context.directory, &mut task.settings.cwd)
                && !cwd.is_empty()
            {
                *cwd = start
                    .join(&*cwd)
                    .components()
                    .collect::<PathBuf>()
                    .to_string_lossy()
                    .into_owned();
            }
            task.settings.env.extend(context.variables.iter().cloned());
            if context.has_programs { limits::of_kind(task) } else { task }
        })
    }

    /// A relative directory must exist here, also on a shared store.
    fn check_directory(&self, settings: &TaskSettings) -> Result<(), Failure> {
        let (Some(start), Some(cwd)) = (&self.directory, &settings.cwd) else { return Ok(()) };
        let path = Path::new(cwd);
        if cwd.is_empty() {
            return Err(Failure::Refused("--cwd is empty: give a directory, such as .".into()));
        }
        match self.has_relative_directory && path.starts_with(start) && !path.is_dir() {
            true => Err(Failure::Refused(format!(
                "--cwd: no directory {}: create it or name another",
                excerpt(cwd)
            ))),
            false => Ok(()),
        }
    }
}
