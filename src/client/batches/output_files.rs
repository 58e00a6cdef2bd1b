//! Keeps the tasks of a batch from sharing an output file.

use std::collections::HashSet;
use std::path::PathBuf;

use crate::domain::batch::BatchRefusal;
use crate::domain::notation::abridged;
use crate::domain::settings::TaskSettings;

/// The output files of the tasks so far.
#[derive(Default)]
pub(in crate::client) struct OutputFiles(HashSet<PathBuf>);

impl OutputFiles {
    /// Refuses a task whose file belongs to an earlier one.
    pub fn add(&mut self, settings: &TaskSettings) -> Result<(), BatchRefusal> {
        match settings.options.output_file.as_ref().and_then(|path| self.0.replace(path.into())) {
            Some(path) => Err(BatchRefusal::Parameters(format!(
                "several tasks would write their output to {}: put a placeholder in the path, as in logs/{{index}}.log",
                abridged(&path.to_string_lossy())
            ))),
            None => Ok(()),
        }
    }
}
