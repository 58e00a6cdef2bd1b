//! A stored task with changes that are not stored yet.

use jiff::tz::TimeZone;

use super::NewTask;
use crate::clock::{Clock, SystemClock};
use crate::domain::settings::{SettingsRefusal, TaskSettings, When};
use crate::domain::spec::{NewTaskRefusal, Patch, Spec};

/// A copy of a stored task that is being edited. [`Queue::draft_edit`](super::Queue::draft_edit) creates one.
#[derive(Debug, Clone)]
pub struct Draft {
    /// The task with its changes.
    pub task: NewTask,
    stored: NewTask,
    /// The store keeps a position in the queue instead of a priority, so only a new priority is known.
    pub(super) priority: Option<i32>,
    /// Whether a patch has set what runs, even to its old value. Otherwise a client could test guesses of hidden values.
    is_rewritten: bool,
}

impl Draft {
    pub(crate) fn of(task: NewTask) -> Draft {
        Draft { stored: task.clone(), task, priority: None, is_rewritten: false }
    }

    /// Applies the fields that the patch has.
    ///
    /// # Errors
    /// The first field that is not valid for this task. The draft is unchanged then.
    pub fn apply(&mut self, patch: &Patch) -> Result<(), NewTaskRefusal> {
        self.apply_at((**patch).clone(), SystemClock.now(), &TimeZone::system())
    }

    /// As [`Draft::apply`]. Relative times count from `now`, in Unix seconds.
    pub(super) fn apply_at(
        &mut self,
        mut changes: Spec,
        now: f64,
        zone: &TimeZone,
    ) -> Result<(), NewTaskRefusal> {
        (changes.agent, changes.account, changes.expires) = (None, None, None);
        (changes.worktree, changes.in_place, changes.hold) = (None, None, None);
        (changes.base, changes.base_task) = (None, None);
        let needs_tree = changes
            .setup
            .as_ref()
            .map(|_| "setup")
            .or(changes.merge.filter(|it| *it).map(|_| "merge"));
        if let Some(setting) = needs_tree.filter(|_| self.task.settings.worktree.is_none()) {
            let given = "set for a task without a worktree".into();
            let rule = "cancel the task and submit another one";
            return Err(SettingsRefusal { setting, given, rule }.into());
        }
        let mut task = self.task.clone();
        changes.apply_arguments(&mut task.app)?;
        changes.apply(&mut task.settings, now, zone)?;
        self.is_rewritten |= changes.command.is_some()
            || changes.args.is_some()
            || changes.cwd.is_some()
            || changes.env.is_some()
            || changes.stdin.is_some();
        self.priority = changes.rank()?.or(self.priority);
        task.stdin = changes.stdin.map(|input| input.0).or(task.stdin);
        self.task = task;
        Ok(())
    }

    /// Marks a task of a batch that no longer runs what its row did. `template` is the new command or prompt before it was filled.
    pub(super) fn record_changes(&mut self, template: Option<&str>) {
        self.task.record_changes(&self.stored, template);
    }

    /// Whether other code may run after the change. If not, the task needs no allow-list, since it was accepted before.
    pub fn changes_what_runs(&self) -> bool {
        self.is_rewritten || what_runs(&self.task) != what_runs(&self.stored)
    }

    /// Withdraws the submitter's permission and environment snapshot if other code may run. Call it for changes that come
    /// from anyone but the submitter.
    pub fn distrust(&mut self) {
        if self.changes_what_runs() {
            (self.task.settings.permitted, self.task.settings.snapshot) = (false, None);
        }
    }
}

/// The task without the settings that only label, time or limit it. A new setting counts until it is listed here.
fn what_runs(task: &NewTask) -> NewTask {
    let settings = task.settings.clone();
    let settings = TaskSettings {
        options: settings.options.what_runs(),
        name: None,
        when: When::default(),
        timeout: None,
        idle_timeout: None,
        grace: None,
        retry: None,
        limits: None,
        gpus: None,
        notify: settings.notify.filter(|notify| notify.command().is_some()),
        ..settings
    };
    NewTask { settings, ..task.clone() }
}
