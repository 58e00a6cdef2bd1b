//! Sets `model` in the YAML text of a flow.
//!
//! The text is edited, not written again. `li` reads YAML 1.1, where `on` is a boolean and `0777` is
//! octal, so every scalar must keep its spelling.
//!
//! The model is added after any older one, because `li` uses the last value of a repeated key. The
//! right place depends on rare cases of the grammar. So several places are tried. Each result is
//! parsed, and the first one that changes only `model` is used.

mod document;

use document::Document;

use super::error::LaunchError;

/// Sets the top-level key `model`. A text that is not a single mapping is returned unchanged, and `li`
/// reports the problem.
///
/// # Errors
/// [`LaunchError::FlowYamlModel`] if no edit changes only the model.
pub(crate) fn with_model(text: &str, model: &str) -> Result<String, LaunchError> {
    let Some(document) = Document::read(text) else { return Ok(text.to_owned()) };
    // Without quotes, a model named `on` or `1e3` would not be a string.
    let entry = format!("model: \"{model}\"");
    let edits = match document.is_flow() {
        true => [", ", " ", ""].map(|comma| insert(text, document.end(), &[comma, &entry])),
        false => in_block(text, &document, &entry),
    };
    let mut edits = edits.into_iter();
    edits.find(|edited| document.is_with_model(edited, model)).ok_or(LaunchError::FlowYamlModel)
}

/// Adds an entry to a block mapping, in three ways:
///
/// * at the end of the text;
/// * before the end marker of the document;
/// * before the last entry, for a text whose last value would change if another line followed.
fn in_block(text: &str, document: &Document<'_>, entry: &str) -> [String; 3] {
    let indent = document.indent(text);
    let line_feed = if text.ends_with('\n') { "" } else { "\n" };
    // A byte order mark before the first line stays in front.
    let first_line = document.start() - indent.len();
    [
        insert(text, text.len(), &[line_feed, indent, entry, "\n"]),
        insert(text, line_start(text, document.end()), &[indent, entry, "\n"]),
        insert(text, line_start(text, document.last_key()).max(first_line), &[indent, entry, "\n"]),
    ]
}

fn line_start(text: &str, at: usize) -> usize {
    text[..at].rfind(['\n', '\r']).map_or(0, |line_end| line_end + 1)
}

fn insert(text: &str, at: usize, new: &[&str]) -> String {
    let (before, after) = text.split_at(at);
    [before, &new.concat(), after].concat()
}

#[cfg(test)]
mod tests;
