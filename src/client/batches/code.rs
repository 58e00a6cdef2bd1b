//! The code that the rows of batches have run.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use super::{BatchTask, NewBatch, pruned_rows};
use crate::client::Queue;
use crate::domain::results::versions::{IGNORE_FILE, Scope, Versions};
use crate::domain::results::{Code, Provenance};
use crate::domain::words::listed;
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::ops::{code_of_batches, find_batch_row, kept_run, provenance_of};
use crate::worktree::code::{Patches, Unrecorded, unrecorded, unrecorded_in_worktree, versions_of};

/// The label of a run whose code was not recorded, when that of other runs was.
pub(super) const UNKNOWN_CODE: &str = "unknown";

/// The versions of the code among some rows.
#[derive(Debug, Clone, Default)]
pub struct CodeSpread {
    names: BTreeSet<String>,
    /// The files in which they are known to differ.
    files: Vec<String>,
}

impl CodeSpread {
    pub(super) fn add(&mut self, run: &BatchTask) {
        self.names.extend(run.version().map(Into::into));
    }

    pub(super) fn retain(&mut self, is_kept: impl Fn(&str) -> bool) {
        self.names.retain(|name| is_kept(name));
    }

    pub(super) fn finish(self, versions: &Versions) -> CodeSpread {
        let files = versions.files_between(&Vec::from_iter(self.names.iter().cloned()));
        CodeSpread { files, ..self }
    }

    /// Whether some code was recorded.
    pub(super) fn is_known(&self) -> bool {
        self.names.iter().any(|name| name != UNKNOWN_CODE)
    }

    /// Whether the rows may have run different code.
    pub fn is_mixed(&self) -> bool {
        self.names.len() > 1
    }

    /// The warning to show with a ranking that mixes versions.
    pub fn warning(&self) -> Option<String> {
        let count = self.names.iter().filter(|name| *name != UNKNOWN_CODE).count();
        match listed(&self.files) {
            Some(files) => Some(format!(
                "these rows ran {count} versions of the code, which differ in {files}; a file that is not code belongs in {IGNORE_FILE}"
            )),
            None if count > 1 => Some(format!("these rows ran {count} versions of the code")),
            None => self.is_mixed().then(|| "the code of some rows was not recorded".into()),
        }
    }
}

impl BatchTask {
    /// Its [`code`](Self::code), or `unknown` if it has run without a record. A single task never has one.
    pub fn version(&self) -> Option<&str> {
        self.code.as_deref().or((self.has_outcome() && self.number > 0).then_some(UNKNOWN_CODE))
    }
}

/// The code that one task has run, and where to get it back.
#[derive(Debug, Clone)]
pub struct RanCode {
    /// The id of the task.
    pub task_id: String,
    /// Its commit, changes, program and GPUs.
    pub provenance: Provenance,
    /// The name of its version.
    pub version: Option<String>,
    code: Option<Code>,
}

impl RanCode {
    /// The root of the checkout, and the host that has it.
    pub fn checkout(&self) -> Option<(&str, &str)> {
        self.code.as_ref().map(|code| (&*code.repository, &*code.host))
    }

    /// Names the edited files that its patch lacks, if there are any.
    pub fn unsaved(&self) -> Option<String> {
        listed(&self.code.as_ref()?.unsaved)
    }
}

/// Finds the code of the task that `word` names, which may have been pruned. Returns nothing if it has no provenance.
///
/// # Errors
/// As [`Queue::find`].
pub async fn ran_code(queue: &Queue, word: &str) -> Result<Option<RanCode>, Error> {
    let (batch_id, task_id, provenance) = match queue.find(word).await {
        Ok(task) => {
            let settings = queue.settings_of(&task).await?.and_then(|stored| stored.settings.ok());
            let provenance =
                queue.read(provenance_of(vec![task.id.clone()])).await?.remove(&task.id);
            (settings.and_then(|settings| settings.batch), task.id, provenance)
        }
        Err(missing) if missing.is_not_found() => {
            if let [row] = &pruned_rows(queue, word).await?[..] {
                let run = row.compared().clone();
                (Some(run.batch_id), run.task_id, run.provenance)
            } else if word.len() >= crate::client::find::MIN_PREFIX
                && !word.contains('\0')
                && let Some((batch_id, run)) = queue.read(kept_run(word.into())).await?
            {
                (Some(batch_id), run.task_id, run.provenance)
            } else {
                return Err(missing);
            }
        }
        Err(error) => return Err(error),
    };
    let Some((batch_id, provenance)) = batch_id.zip(provenance) else { return Ok(None) };
    let states = queue.read(code_of_batches(vec![batch_id.clone()])).await?;
    let code = states.into_iter().find(|code| Some(code.id()) == provenance.code_id());
    let version = queue.versions(vec![batch_id], None).await?.name_of(&provenance);
    Ok(Some(RanCode { task_id, provenance, version, code }))
}

/// Reads the patch of a task's uncommitted changes. Returns nothing if this state directory lacks it.
///
/// # Errors
/// The patch cannot be read.
pub fn saved_patch(ran: &RanCode, state_dir: &Path) -> io::Result<Option<Vec<u8>>> {
    let Some(code) = &ran.code else { return Ok(None) };
    Patches::in_state_dir(state_dir).read(code)
}

/// Why the code of a new batch will not be recorded, if that is known here. This blocks.
pub fn unrecorded_code(batch: &NewBatch) -> Option<Unrecorded> {
    let settings = &batch.template.settings;
    if settings.agent.is_some() {
        return None;
    }
    let first = batch.tasks().ok()?.next()?.ok()?;
    let find = if settings.worktree.is_some() { unrecorded_in_worktree } else { unrecorded };
    // Only a note depends on it, and the directory may exist only on the workers.
    find(first.settings.cwd?.as_ref(), &words_of(&batch.description())).ok()?
}

/// The words of a command line, including those of a line in quotes.
fn words_of(command: &str) -> Vec<String> {
    let words = command.split(|c: char| c.is_whitespace() || "'\"=;<>".contains(c));
    words.filter(|word| !word.is_empty()).map(Into::into).collect()
}

impl Queue {
    /// The versions of the code that these batches have run. `next` is a state that they are about to run.
    pub(super) async fn versions(
        &self,
        batch_ids: Vec<String>,
        next: Option<Code>,
    ) -> Result<Versions, Error> {
        let mut states = self.read(code_of_batches(batch_ids.clone())).await?;
        states.extend(next);
        if states.is_empty() {
            return Ok(Versions::default());
        }
        let mut scope = Scope::default();
        for id in batch_ids {
            let Some(batch) = self.read(find_batch_row(id)).await? else { continue };
            scope.words.extend(words_of(&batch.description));
            scope.row_files.extend(batch.rules().row_files);
        }
        let shared = std::sync::Arc::clone(&self.shared);
        let versions = off_thread(move || versions_of(&states, scope, &shared.differences));
        // Without versions, each state of the code is named by its ids.
        Ok(versions.await.unwrap_or_default())
    }
}
