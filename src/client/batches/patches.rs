//! An edit of tasks in batches: its placeholders are filled from each task's row.

use std::collections::HashMap;

use jiff::tz::TimeZone;

use super::new_batch::{Visitor, is_parameter_variable, visit_arguments, visit_command};
use crate::client::Draft;
use crate::domain::batch::{
    BatchRefusal, Columns, Parameters, Role, Template, Templates, warnings,
};
use crate::domain::describe::describe;
use crate::domain::settings::TaskSettings;
use crate::domain::spec::{Patch, Spec, Words};
use crate::domain::task::{COMMAND, TaskApplication};
use crate::error::Error;
use crate::store::ops::{BatchRow, Member};

pub(in crate::client) const BYPASSED: &str = "the next attempt runs the retry command, not the new command; change that too with --retry-command";

/// Applies one patch to many tasks.
pub(in crate::client) struct Patches {
    spec: Spec,
    /// Relative times count from here, in Unix seconds.
    now: f64,
    zone: TimeZone,
    template: Option<String>,
    has_braces: bool,
    /// Whether some of the braces hold a name.
    has_placeholders: bool,
    /// By the id of the batch, and by whether the task has a retry command.
    parsed: HashMap<(String, bool), Parsed>,
}

struct Parsed {
    /// In the order of [`visit`].
    fields: Result<Vec<Template>, BatchRefusal>,
    mentions_column: bool,
    /// The variables that keep their values when the task ends.
    kept: Vec<String>,
}

impl Patches {
    pub fn new(patch: &Patch, now: f64) -> Patches {
        let (spec, mut has_braces, mut has_placeholders) = ((**patch).clone(), false, false);
        let is_plain = |text: &str| {
            Template::parse(text, &Columns::new(&[]), true).is_ok_and(|it| !it.has_placeholders())
        };
        visit(&mut spec.clone(), false, &mut |texts, _| {
            has_placeholders |= !texts.iter().all(|text| is_plain(text));
            has_braces |= texts.iter().any(|text| text.contains('{'));
        });
        let zone = if spec.needs_zone() { TimeZone::system() } else { TimeZone::UTC };
        let template = Patches::description(patch);
        Patches { spec, now, zone, template, has_braces, has_placeholders, parsed: HashMap::new() }
    }

    /// Whether [`Patches::apply`] needs the rows.
    pub fn has_braces(&self) -> bool {
        self.has_braces
    }

    /// Whether a task will run its old retry command instead of the new command.
    pub fn is_bypassed(&self, settings: &TaskSettings, has_begun: bool) -> bool {
        self.spec.command.is_some()
            && self.spec.retry_command.is_none()
            && settings.retry_command.is_some()
            && (has_begun || settings.resumed_task().is_some())
    }

    /// The warnings that a new batch with these rows would get about the texts of the patch.
    pub fn warnings<'a>(
        &self,
        columns: &[String],
        members: impl IntoIterator<Item = &'a Member>,
    ) -> Vec<String> {
        let rows = members.into_iter().filter_map(|it| serde_json::from_str(&it.parameters.0).ok());
        let Ok(parameters) = Parameters::table(columns.to_vec(), rows) else { return Vec::new() };
        let mut texts = Vec::new();
        visit(&mut self.spec.clone(), false, &mut |all, _| {
            texts.extend(all.iter().map(|it| it.to_string()))
        });
        if self.spec.command.is_none() && self.spec.prompt.is_none() {
            // The command still uses them.
            texts.extend(columns.iter().map(|name| format!("{{{name}}}")));
        }
        let mut all = warnings(&texts, &parameters, &|name| {
            self.spec.env.as_ref().is_some_and(|env| env.contains_key(name))
        });
        let fields = Parsed::of(&self.spec, columns, false).fields;
        let fields = fields.ok().filter(|_| self.spec.trust_values != Some(true));
        all.extend(Template::warnings(&fields.unwrap_or_default(), &parameters));
        all
    }

    /// The new command or prompt, as a batch shows it.
    pub fn template(&self) -> Option<&str> {
        self.template.as_deref()
    }

    fn description(patch: &Patch) -> Option<String> {
        let mut app = TaskApplication::default();
        app.set_command(&patch.command.as_ref().map(Words::shell_line).unwrap_or_default());
        let command = patch.command.as_ref().map(|_| describe(COMMAND, &app.args));
        // PostgreSQL stores no NUL.
        Some(patch.prompt.clone().or(command)?.replace('\0', ""))
    }

    /// For a task that `is_named`, braces are literal unless some name a column. One that `is_of_batch` leaves the notification
    /// to its batch.
    pub fn apply(
        &mut self,
        mut draft: Draft,
        row: Option<(&Member, &BatchRow)>,
        is_named: bool,
        is_of_batch: bool,
    ) -> Result<Draft, Error> {
        let (mut spec, mut kept) = (self.spec.clone(), &[][..]);
        if is_of_batch {
            (spec.notify, spec.notify_attempts, spec.notify_within) = (None, None, None);
        }
        if let Some((member, batch)) = row {
            let again = spec.retry_command.is_some() || draft.task.settings.retry_command.is_some();
            let parsed = self.parsed.entry((batch.id.clone(), again));
            let parsed = parsed.or_insert_with(|| {
                let names: Vec<String> =
                    serde_json::from_str(&batch.column_names.0).unwrap_or_default();
                Parsed::of(&self.spec, &names, again)
            });
            if parsed.mentions_column || !is_named {
                let is_trusted =
                    spec.trust_values.unwrap_or(draft.task.settings.options.trust_values);
                fill(&mut spec, parsed.fields.as_ref().map_err(Clone::clone)?, member, is_trusted)?;
                kept = &parsed.kept;
            }
        } else if self.has_placeholders && !is_named {
            let why =
                "the change has placeholders, and this task is in no batch: edit it by its name";
            return Err(BatchRefusal::Parameters(why.into()).into());
        }
        draft.apply_at(spec, self.now, &self.zone)?;
        draft.task.settings.keep_variables(kept);
        Ok(draft)
    }
}

impl Parsed {
    fn of(spec: &Spec, names: &[String], is_filled_again: bool) -> Parsed {
        let columns = Columns::new(names);
        let (mut templates, mut result, mut mentions_column) =
            (Templates::default(), Ok(()), false);
        visit(&mut spec.clone(), is_filled_again, &mut |texts, role| {
            mentions_column |= texts.iter().any(|text| !columns.placeholders_in(text).is_empty());
            if result.is_ok() {
                result = templates.add(texts, role, &columns);
            }
        });
        let env = spec.env.iter().flatten();
        let kept = env.filter(|(name, value)| is_parameter_variable(name, value, &columns));
        let kept = kept.map(|(name, _)| name.clone()).collect();
        Parsed { fields: result.map(|()| templates.finish()), mentions_column, kept }
    }
}

fn fill(
    spec: &mut Spec,
    fields: &[Template],
    member: &Member,
    is_trusted: bool,
) -> Result<(), BatchRefusal> {
    let mut values: Vec<String> = serde_json::from_str(&member.parameters.0).unwrap_or_default();
    values.push(member.number.to_string());
    let (row, mut added): (Vec<&str>, _) = (values.iter().map(String::as_str).collect(), 0);
    let texts = fields.iter().map(|field| field.fill(&row, is_trusted, &mut added));
    let mut texts = texts.collect::<Result<Vec<_>, _>>()?.into_iter();
    visit(spec, false, &mut |places, _| {
        places.iter_mut().zip(&mut texts).for_each(|(place, text)| **place = text);
    });
    Ok(())
}

/// Visits the texts of a patch that may have placeholders: those that a new batch fills.
fn visit(spec: &mut Spec, is_filled_again: bool, each: &mut Visitor<'_>) {
    spec.args.iter_mut().for_each(|args| visit_arguments(args, is_filled_again, each));
    let mut command = |words: &mut Option<Words>, argv: fn(&Words) -> Vec<String>, again| {
        let Some(mut argv) = words.as_ref().map(argv) else { return };
        visit_command(argv.iter_mut().collect(), again, each);
        *words = Some(Words::Many(argv));
    };
    command(&mut spec.command, Words::shell_line, is_filled_again);
    command(&mut spec.retry_command, Words::argv, true);
    command(&mut spec.check, Words::argv, false);
    command(&mut spec.setup, Words::argv, false);
    spec.env
        .iter_mut()
        .flatten()
        .for_each(|(name, value)| each(&mut [value], Role::Variable(name)));
    let Spec { prompt, cwd, model, output_file, flags, contract, size_texts, .. } = spec;
    let mut texts: Vec<&mut String> = [prompt, cwd, model, output_file]
        .into_iter()
        .flatten()
        .chain(size_texts.values_mut())
        .collect();
    match flags {
        Some(Words::One(flag)) => texts.push(flag),
        Some(Words::Many(flags)) => texts.extend(flags),
        None => {}
    }
    if let Some(contract) = contract {
        contract
            .check
            .iter_mut()
            .for_each(|it| visit_command(it.argv.iter_mut().collect(), false, each));
        texts.extend(contract.files.iter_mut().map(|file| &mut file.path));
        texts.extend(contract.json.iter_mut().flat_map(|json| &mut json.path));
    }
    each(&mut texts, Role::Text);
}
