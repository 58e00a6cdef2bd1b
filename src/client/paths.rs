//! Tasks that name programs by path.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use super::Queue;
use crate::domain::allow::AllowList;
use crate::domain::json::{Map, Value};
use crate::domain::paths::{self, absolute, is_path};
use crate::domain::settings::TaskSettings;
use crate::domain::task::{COMMAND, SubmitRefusal, SubmitRules, TaskApplication, WORKFLOW};
use crate::domain::workflow;
use crate::error::Error;
use crate::launch::paths::admit;
use crate::store::ops::{count_ready, ready_classes};

/// The tasks of one class are counted up to this number.
const MAX_COUNTED: u32 = 10_000;

/// The absolute paths that have passed the check. The tasks of a batch mostly share theirs.
#[derive(Default)]
pub(super) struct Admitted(HashSet<String>);

impl Admitted {
    /// Checks the paths in a task, and adds them to `rules` as they are written. Returns the tokens that route the task.
    pub(super) fn admit(
        &mut self,
        app: &TaskApplication,
        settings: &TaskSettings,
        rules: &mut Cow<'_, SubmitRules>,
    ) -> Result<BTreeSet<String>, SubmitRefusal> {
        let (mut written, mut tokens) = (Vec::new(), BTreeSet::new());
        if settings.permitted || !rules.plans {
            return Ok(tokens);
        }
        let directory = settings.cwd.as_deref();
        visit(app, settings, |program| {
            let path = match absolute(program, directory).filter(|path| self.0.contains(path)) {
                Some(path) => path,
                None => admit(&rules.allow_commands, program, directory)?,
            };
            tokens.insert(paths::token(&path));
            self.0.insert(path);
            written.push(program.to_owned());
            Ok(())
        })?;
        if !written.is_empty() {
            let written = AllowList::of(written.iter().map(String::as_str));
            rules.to_mut().allow_commands = rules.allow_commands.union(&written);
        }
        Ok(tokens)
    }
}

/// Visits each program that a task names by path.
pub(super) fn visit(
    app: &TaskApplication,
    settings: &TaskSettings,
    mut each: impl FnMut(&str) -> Result<(), SubmitRefusal>,
) -> Result<(), SubmitRefusal> {
    fn path_in<'a>(kind: &str, args: &'a Map) -> Option<&'a str> {
        let program = args.get("action_command").and_then(Value::as_str);
        program.filter(|program| kind == COMMAND && is_path(program))
    }
    path_in(&app.action_kind, &app.args).map(&mut each).transpose()?;
    if app.action_kind == WORKFLOW {
        for (index, step) in workflow::plan(&app.args).unwrap_or_default().iter().enumerate() {
            let visited = path_in(&step.kind, &step.args).map(&mut each).transpose();
            visited.map_err(|refusal| refusal.in_step(index, step))?;
        }
    }
    settings.programs().filter(|program| is_path(program)).try_for_each(|program| each(&program))
}

impl Queue {
    /// Counts the queued tasks for each path that no live worker allows.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn tasks_lacking_paths(&self) -> Result<BTreeMap<String, usize>, Error> {
        let (workers, mut counts) = (self.live_workers().await?, BTreeMap::new());
        let mut next = (!workers.is_empty()).then(String::new);
        while let Some(after) = next {
            let page = self.read(ready_classes(after)).await?;
            next = page.next;
            for class in page.rows {
                let mut paths = paths::needed(class.needs().as_deref());
                paths.retain(|path| !workers.iter().any(|worker| worker.allows_path(path)));
                for path in paths {
                    let count = self.read(count_ready(class.clone(), MAX_COUNTED)).await?;
                    *counts.entry(path).or_default() += count;
                }
            }
        }
        Ok(counts)
    }
}
