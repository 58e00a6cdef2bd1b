//! A text with placeholders such as `{lr}`.

use std::collections::HashSet;
use std::mem::discriminant;

use super::placeholder::{Columns, Placeholder, scan};
use super::shell::{Change, Quoting, Tracer};
use super::{BatchRefusal, MAX_ROW_BYTES, Parameters};
use crate::domain::text::json;
use crate::domain::text::placeholders::Piece;

/// The placeholders that a worker fills in the commands of a task with a `retry_command`.
const OF_ATTEMPT: [&str; 3] = ["id", "attempt", "session"];

/// Tracing takes about 1 KiB for each.
const MAX_PLACEHOLDERS: usize = 20_000;
/// How much its values may add to one task, with their repeats and quotes.
const MAX_FILLED_BYTES: usize = 2 * MAX_ROW_BYTES;

/// How texts are read after they are filled.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Role<'a> {
    Text,
    /// The value of this environment variable.
    Variable(&'a str),
    /// A program and its arguments, in which the worker may fill its own placeholders.
    Command {
        is_filled_again: bool,
    },
}

/// Parses the texts of a task together, since a command may evaluate a variable.
#[derive(Default)]
pub(crate) struct Templates {
    /// Each with whether the tracer has seen it.
    parsed: Vec<(Template, bool)>,
    placeholders: usize,
    tracer: Tracer,
}

impl Templates {
    /// # Errors
    /// A placeholder is unknown, or there are too many.
    pub fn add(
        &mut self,
        texts: &[impl AsRef<str>],
        role: Role<'_>,
        columns: &Columns<'_>,
    ) -> Result<(), BatchRefusal> {
        let first = self.parsed.len();
        for text in texts {
            let is_filled_again = matches!(role, Role::Command { is_filled_again: true });
            let template = Template::parse(text.as_ref(), columns, is_filled_again)?;
            self.placeholders += template.parts.len();
            if self.placeholders > MAX_PLACEHOLDERS {
                let why = format!(
                    "a template may have at most {MAX_PLACEHOLDERS} placeholders: use fewer"
                );
                return Err(BatchRefusal::Parameters(why));
            }
            self.parsed.push((template, !matches!(role, Role::Text)));
        }
        let words = self.parsed[first..].iter().map(|(template, _)| template.literals());
        match role {
            Role::Text => {}
            Role::Variable(name) => words.for_each(|parts| self.tracer.add_variable(name, &parts)),
            Role::Command { .. } => self.tracer.add_command(words),
        }
        Ok(())
    }

    pub fn finish(self) -> Vec<Template> {
        let mut quotings = self.tracer.finish().into_iter();
        let quoted = |(template, is_traced): (Template, bool)| {
            let count = if is_traced { template.parts.len() } else { 0 };
            Template { quotings: quotings.by_ref().take(count).collect(), ..template }
        };
        self.parsed.into_iter().map(quoted).collect()
    }
}

/// A parsed text.
#[derive(Debug, Clone)]
pub(crate) struct Template {
    /// The text before each placeholder, and the placeholder.
    parts: Vec<(String, Placeholder)>,
    end: String,
    /// One for each placeholder, unless it is plain text.
    quotings: Vec<Quoting>,
    is_filled_again: bool,
}

/// Whether text in braces was meant as a placeholder. `{}`, `{3}`, `{a,b}` and `{print $1}` belong to other programs.
fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_alphabetic() || c == '_')
        && text.chars().all(|c| c.is_alphanumeric() || matches!(c, '_' | '-'))
}

impl Template {
    /// # Errors
    /// A placeholder is not in `columns`.
    pub fn parse(
        text: &str,
        columns: &Columns<'_>,
        is_filled_again: bool,
    ) -> Result<Template, BatchRefusal> {
        let is_of_attempt = |name: &str| is_filled_again && OF_ATTEMPT.contains(&name);
        let (mut parts, mut literal) = (Vec::new(), String::new());
        for (piece, range, is_in_python) in scan(text) {
            let (written, find) = (&text[range], |name| columns.find(name, is_in_python));
            match piece {
                Piece::Placeholder(name) if let Some(placeholder) = find(name) => {
                    parts.push((std::mem::take(&mut literal), placeholder));
                }
                Piece::Placeholder(name) | Piece::Escaped(name) if is_of_attempt(name) => {
                    literal += written
                }
                Piece::Placeholder(name) if is_name(name) => {
                    let columns = columns.names.iter().map(|name| (*name).into()).collect();
                    return Err(BatchRefusal::UnknownPlaceholder { name: name.into(), columns });
                }
                Piece::Escaped(name) if is_name(name) || find(name).is_some() => {
                    literal.extend(["{", name, "}"])
                }
                _ => literal += written,
            }
        }
        Ok(Template { parts, end: literal, quotings: Vec::new(), is_filled_again })
    }

    /// The texts around the placeholders.
    fn literals(&self) -> Vec<&str> {
        self.parts.iter().map(|(text, _)| text.as_str()).chain([self.end.as_str()]).collect()
    }

    pub fn has_placeholders(&self) -> bool {
        !self.parts.is_empty()
    }

    /// The least size of this text in `count` stored tasks, if the columns have these total sizes.
    pub fn stored_bytes(&self, count: usize, columns: &[usize]) -> usize {
        let literal: usize = self.literals().into_iter().map(json::escaped_len).sum();
        let plain = self.parts.iter().filter(|(_, placeholder)| placeholder.is_plain());
        let values = plain.filter_map(|(_, placeholder)| columns.get(placeholder.column).copied());
        values.fold(literal.saturating_mul(count), usize::saturating_add)
    }

    /// Warns of values that are accepted, but may not arrive as they are: the first for each kind of change.
    pub fn warnings(templates: &[Template], parameters: &Parameters) -> Vec<String> {
        let parts = templates.iter().flat_map(|it| it.parts.iter().zip(&it.quotings));
        let exposed: Vec<_> = parts.filter(|(_, quoting)| quoting.is_exposed()).collect();
        let (mut warnings, mut seen) = (Vec::new(), HashSet::new());
        for index in (0..parameters.count()).take_while(|_| !exposed.is_empty()) {
            let row = parameters.row(index);
            warnings.extend(exposed.iter().filter_map(|((_, placeholder), quoting)| {
                let value = placeholder.apply(row.get(placeholder.column)?).ok()?;
                let change = quoting.change(&value).filter(|it| seen.insert(discriminant(it)))?;
                Some(warning(change, &placeholder.shown(&value)))
            }));
        }
        warnings
    }

    /// `added` counts the bytes that values have added to the task.
    ///
    /// # Errors
    /// A value cannot be derived, could execute something although it is not trusted, or makes the task too large.
    pub fn fill(
        &self,
        row: &[&str],
        is_trusted: bool,
        added: &mut usize,
    ) -> Result<String, BatchRefusal> {
        let (mut assignments, mut text) = (String::new(), String::new());
        for (index, (before, placeholder)) in self.parts.iter().enumerate() {
            text.push_str(before);
            let value = placeholder.apply(row[placeholder.column])?;
            let protected = self.is_filled_again.then(|| protected(&value));
            let value = protected.as_deref().unwrap_or(&value);
            let length = text.len() + assignments.len();
            match self.quotings.get(index) {
                Some(quoting) => {
                    text += &quoting.write(index, value, is_trusted, &mut assignments)?
                }
                None => text += value,
            }
            *added += text.len() + assignments.len() - length;
            if *added > MAX_FILLED_BYTES {
                return Err(BatchRefusal::Parameters(format!(
                    "its values add more than {} MiB to one task: move long texts into files",
                    MAX_FILLED_BYTES >> 20
                )));
            }
        }
        text.push_str(&self.end);
        Ok(if assignments.is_empty() { text } else { assignments + &text })
    }
}

fn warning(change: Change, value: &str) -> String {
    match change {
        Change::Split(place) => format!(
            "the value \"{value}\" cannot be quoted {place}, so it may be split or expanded: if it must arrive whole, add quotes there"
        ),
        Change::ExpandedByMake => format!(
            "make may expand the $ in the value \"{value}\": write $$ to pass it on to the recipe's shell"
        ),
        Change::RunByMake => format!(
            "make may run a part of the value \"{value}\" as a command, unless it is only in the environment, and the recipe reads it as \"$$NAME\" rather than $(NAME)"
        ),
    }
}

/// Escapes the worker's placeholders in a value.
fn protected(value: &str) -> String {
    let escape =
        |value: String, name| value.replace(&format!("{{{name}}}"), &format!("{{{{{name}}}}}"));
    OF_ATTEMPT.into_iter().fold(value.to_owned(), escape)
}
