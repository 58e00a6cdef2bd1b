//! A text with placeholders such as `{lr}`.

use super::BatchRefusal;
use super::shell::{Quoting, Shell};
use crate::domain::text::placeholders::{Piece, pieces};

/// The placeholder for the number of a task, unless a column has this name.
pub(crate) const INDEX: &str = "index";
/// The placeholders that a worker fills in the commands of a task with a `retry_command`.
const OF_ATTEMPT: [&str; 3] = ["id", "attempt", "session"];

/// How a text is read after it is filled.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Syntax {
    /// The shell for which it is a command line.
    pub shell: Option<Shell>,
    /// Whether the worker fills its own placeholders in it.
    pub is_filled_again: bool,
}

/// A parsed text.
#[derive(Debug, Clone)]
pub(crate) struct Template {
    /// The text before each placeholder, and its column.
    parts: Vec<(String, usize)>,
    end: String,
    quoting: Option<Quoting>,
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
    pub fn parse(text: &str, columns: &[String], syntax: Syntax) -> Result<Template, BatchRefusal> {
        let column = |name: &str| columns.iter().position(|column| column == name);
        let is_of_attempt = |name: &str| syntax.is_filled_again && OF_ATTEMPT.contains(&name);
        let (mut parts, mut literal) = (Vec::new(), String::new());
        for (piece, written) in pieces(text) {
            match piece {
                Piece::Placeholder(name) if let Some(column) = column(name) => {
                    parts.push((std::mem::take(&mut literal), column));
                }
                Piece::Placeholder(name) | Piece::Escaped(name) if is_of_attempt(name) => {
                    literal += written
                }
                Piece::Placeholder(name) if is_name(name) => {
                    let (name, columns) = (name.to_owned(), columns.to_vec());
                    return Err(BatchRefusal::UnknownPlaceholder { name, columns });
                }
                Piece::Escaped(name) if is_name(name) || column(name).is_some() => {
                    literal.extend(["{", name, "}"])
                }
                _ => literal += written,
            }
        }
        let texts = parts.iter().map(|(text, _)| text.as_str()).chain([literal.as_str()]);
        let quoting = syntax.shell.map(|shell| Quoting::of(shell, &texts.collect::<Vec<_>>()));
        Ok(Template { parts, end: literal, quoting, is_filled_again: syntax.is_filled_again })
    }

    pub fn has_placeholders(&self) -> bool {
        !self.parts.is_empty()
    }

    /// The column of each placeholder.
    pub fn columns(&self) -> impl Iterator<Item = usize> {
        self.parts.iter().map(|(_, column)| *column)
    }

    /// # Errors
    /// A value would not stay text in a shell line.
    pub fn fill(&self, row: &[&str]) -> Result<String, BatchRefusal> {
        let (mut assignments, mut text) = (String::new(), String::new());
        for (index, (before, column)) in self.parts.iter().enumerate() {
            text.push_str(before);
            let protected = self.is_filled_again.then(|| protected(row[*column]));
            let value = protected.as_deref().unwrap_or(row[*column]);
            match &self.quoting {
                Some(quoting) => quoting.write(index, value, &mut text, &mut assignments)?,
                None => text.push_str(value),
            }
        }
        text.push_str(&self.end);
        Ok(if assignments.is_empty() { text } else { assignments + &text })
    }
}

/// Escapes the worker's placeholders in a value.
fn protected(value: &str) -> String {
    let escape =
        |value: String, name| value.replace(&format!("{{{name}}}"), &format!("{{{{{name}}}}}"));
    OF_ATTEMPT.into_iter().fold(value.to_owned(), escape)
}
