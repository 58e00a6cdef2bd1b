//! Building a new task from a stored one.

use std::ffi::OsStr;

use super::quotas::set_use_reserve;
use super::{NewTask, Queue};
use crate::domain::claim_plan::required_tokens;
use crate::domain::redrive::{NewTry, RedriveRefusal};
use crate::domain::run::read_args;
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::task::TaskApplication;
use crate::environment::Variables;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{StoredSettings, find_settings};

impl Queue {
    /// Returns a task as it would be submitted.
    ///
    /// # Errors
    /// [`Error::Retry`] if the stored task cannot be read.
    pub(crate) async fn stored_task(&self, task: &Run) -> Result<NewTask, Error> {
        Ok(as_submitted(task.clone(), self.settings_of(task).await?)?.0)
    }

    pub(super) async fn settings_of(&self, task: &Run) -> Result<Option<StoredSettings>, Error> {
        self.read(find_settings(task.id.clone())).await
    }
}

/// Refuses a task that has not ended, or that belongs to a schedule of lionagi.
pub(super) fn check_retryable(task: &Run) -> Result<(), RedriveRefusal> {
    if !task.state().is_some_and(Status::is_terminal) {
        return Err(RedriveRefusal::NotEnded { id: task.id.clone(), status: task.status.clone() });
    }
    if task.schedule_id.is_some() {
        return Err(RedriveRefusal::Scheduled(task.id.clone()));
    }
    Ok(())
}

/// Builds a new task from a stored one. Erased values of its variables come from `new`, or else from `caller`.
pub(super) fn copy_of(
    task: Run,
    stored: Option<StoredSettings>,
    new: &NewTry,
    caller: Option<&Variables>,
) -> Result<NewTask, RedriveRefusal> {
    let id = task.id.clone();
    let (mut task, mut names) = as_submitted(task, stored)?;
    // Studio's record ended with its run, so the copy is an ordinary task.
    if task.settings.studio.take().is_some_and(|run| run.is_resume) {
        return Err(RedriveRefusal::StudioResume(id));
    }
    let (settings, mut differing) = (&mut task.settings, Vec::new());
    new.env.iter().for_each(|(name, value)| settings.set_variable(name, value));
    settings.when = new.when;
    settings.options.resumes = None;
    set_use_reserve(settings, false);
    // A harmless value that was copied from a shell is only a fallback.
    let is_outdated = |(name, kept): &(&String, &String)| {
        let value = caller.and_then(|caller| caller.get(OsStr::new(name)));
        settings.is_copied(name) && value.is_some_and(|value| value != kept.as_str())
    };
    names.extend(settings.kept_variables().filter(is_outdated).map(|(name, _)| name.clone()));
    names.retain(|name| !new.env.contains_key(name));
    names.retain(|name| {
        if let Some(value) = settings.notes.row_env.get(name) {
            settings.env.insert(name.clone(), value.clone());
            return false;
        }
        let value = caller.and_then(|caller| caller.get(OsStr::new(name))?.to_str());
        let Some(value) = value else { return true };
        let differs = !settings.refill(name, value);
        differing.extend(differs.then(|| name.clone()));
        differs
    });
    if !differing.is_empty() {
        return Err(RedriveRefusal::VariablesDiffer { id, differing, names });
    }
    if !names.is_empty() {
        return Err(RedriveRefusal::VariablesRemoved { id, names });
    }
    task.app.idempotency_key.clone_from(&new.key);
    Ok(task)
}

/// Builds a task from its rows. Also returns the names of the variables whose values were removed.
pub(super) fn as_submitted(
    task: Run,
    stored: Option<StoredSettings>,
) -> Result<(NewTask, Vec<String>), RedriveRefusal> {
    let id = task.id;
    let unreadable = |what| RedriveRefusal::Unreadable { id: id.clone(), what };
    let args = read_args(Some(&task.action_args.0))
        .map_err(|_| unreadable("its stored arguments are not a JSON object"))?;
    let capabilities = task.required_capabilities.as_ref().map(|text| text.0.as_str());
    let required_capabilities = required_tokens(capabilities)
        .ok_or_else(|| unreadable("its required capabilities cannot be read"))?;
    let execution_target = task
        .execution_target
        .filter(|target| !target.is_empty())
        .ok_or_else(|| unreadable("it has no execution target"))?;
    let (settings, names, stdin) = match stored {
        Some(stored) => (stored.settings, stored.removed_variables, stored.stdin),
        None => (Ok(TaskSettings::default()), Vec::new(), None),
    };
    let settings = settings
        .map_err(|_| unreadable("its settings were written by a later version of leasehold"))?;
    let app = TaskApplication {
        action_kind: task.action_kind,
        args,
        execution_target,
        required_capabilities,
        library_ref: task.library_ref,
        library_content_hash: task.library_content_hash,
        idempotency_key: None,
    };
    Ok((NewTask { app, settings, stdin, after: Vec::new() }, names))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::json;
    use crate::domain::settings::When;
    use crate::store::JsonText;

    fn again(
        task: Run,
        stored: Option<StoredSettings>,
        new: &NewTry,
        caller: Option<&Variables>,
    ) -> Result<NewTask, RedriveRefusal> {
        check_retryable(&task)?;
        copy_of(task, stored, new, caller)
    }

    fn ended() -> Run {
        Run {
            id: "r1".into(),
            status: "failed".into(),
            action_kind: "agent".into(),
            action_args: JsonText(r#"{"b": 1.50, "a": "x"}"#.into()),
            execution_target: Some("host".into()),
            required_capabilities: Some(JsonText(r#"["t", "t"]"#.into())),
            library_ref: Some("ref".into()),
            library_content_hash: Some("hash".into()),
            ..Run::default()
        }
    }

    fn stored(settings: Result<TaskSettings, String>) -> Option<StoredSettings> {
        Some(StoredSettings {
            settings,
            removed_variables: Vec::new(),
            stdin: Some(b"in".to_vec()),
            wake_at: None,
            expires_at: None,
            failures: 1,
            is_cancel_requested: false,
        })
    }

    #[test]
    fn the_new_task_is_a_copy_with_another_key_and_time() {
        let when = When { expires: Some(9.0), priority: 3, ..When::default() };
        let new = NewTry { key: Some("k".into()), when, ..NewTry::default() };
        let settings = TaskSettings { timeout: Some(5.0), ..TaskSettings::default() };
        let task = again(ended(), stored(Ok(settings.clone())), &new, None).unwrap();
        let app = task.app;
        assert_eq!(json::dumps(&app.args), ended().action_args.0);
        assert_eq!(app.required_capabilities, ["t", "t"], "duplicates too");
        assert_eq!((app.action_kind.as_str(), app.execution_target.as_str()), ("agent", "host"));
        let origin = (app.library_ref.as_deref(), app.library_content_hash.as_deref());
        assert_eq!(origin, (Some("ref"), Some("hash")));
        assert_eq!(app.idempotency_key.as_deref(), Some("k"));
        assert_eq!(task.settings, TaskSettings { when, ..settings });
        assert_eq!(task.stdin.as_deref(), Some(&b"in"[..]));
    }

    #[test]
    fn running_scheduled_and_unreadable_tasks_are_refused() {
        for status in Status::ALL {
            let task = Run { status: status.as_str().into(), ..ended() };
            let done = again(task, None, &NewTry::default(), None);
            assert_eq!(done.is_ok(), status.is_terminal(), "{status}");
        }
        let code = |task, stored| match again(task, stored, &NewTry::default(), None) {
            Ok(_) => "ok",
            Err(refusal) => Error::from(refusal).code(),
        };
        assert_eq!(code(Run { status: "asleep".into(), ..ended() }, None), "not_ended");
        assert_eq!(code(Run { schedule_id: Some("s".into()), ..ended() }, None), "scheduled");
        for unreadable in [
            Run { action_args: JsonText("[]".into()), ..ended() },
            Run { action_args: JsonText("{".into()), ..ended() },
            Run { required_capabilities: Some(JsonText("3".into())), ..ended() },
            Run { execution_target: None, ..ended() },
        ] {
            assert_eq!(code(unreadable.clone(), None), "unreadable", "{unreadable:?}");
        }
        assert_eq!(code(ended(), stored(Err("{}".into()))), "unreadable");
    }
}
