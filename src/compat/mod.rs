//! The library's names of release c796925, as aliases and thin wrappers. `docs/guides/upgrading.md` lists those that could not be kept.

#![expect(deprecated, reason = "this module defines the deprecated names")]
#![expect(missing_docs, reason = "each deprecation note names the documented replacement")]

mod blocking;
mod fields;
mod handle;

use crate::client::{NewTask, Submitter};
use crate::config::{Config, RuntimeConfig};
use crate::domain::settings::TaskSettings;
use crate::domain::task::{SubmitRules, TaskApplication};
use crate::error::Error;
use crate::store::HostConnection;

pub mod db {
    pub use crate::store::*;

    #[deprecated(since = "0.2.0", note = "use `EndedAttempt`")]
    pub type Attempt = EndedAttempt;
    #[deprecated(since = "0.2.0", note = "use `HistoryEntry`")]
    pub type Fact = HistoryEntry;
    #[deprecated(since = "0.2.0", note = "use `Notification`")]
    pub type Notice = Notification;
    #[deprecated(since = "0.2.0", note = "use `TestHook`")]
    pub type Seam = TestHook;
}

pub mod execute {
    pub use crate::launch::{Adapter, AdapterTask, Adapters, LaunchSettings, spawn_failure};
}

pub mod guardian {
    pub use crate::domain::ending::EndedBy;
    pub use crate::guardian::*;
    pub use crate::process::GuardianProgram;

    #[deprecated(since = "0.2.0", note = "use `AttemptDir`")]
    pub type RunDir = AttemptDir;
    #[deprecated(since = "0.2.0", note = "use `AttemptDirs`")]
    pub type RunDirs = AttemptDirs;
    #[deprecated(since = "0.2.0", note = "use `GuardianSpec`")]
    pub type RunSpec = GuardianSpec;
}

pub mod queue {
    pub use crate::adr0071::{Execute, TickCounts, WorkerCall};
    pub use crate::client::WhatIf;
    pub use crate::store::ops::Paused;

    #[deprecated(since = "0.2.0", note = "use the async `leasehold::Queue`, or `adr0071::StateDb`")]
    pub type Queue = crate::adr0071::StateDb;
    #[deprecated(since = "0.2.0", note = "use `TickCounts`")]
    pub type ReapCounts = TickCounts;
    #[deprecated(since = "0.2.0", note = "use `HistoryFate`")]
    pub type FactsFate<'a> = crate::client::HistoryFate<'a>;
}

pub mod submit {
    pub use crate::client::{MOST_TOGETHER as MOST_ATOMIC, Submitter};
}

pub mod submission {
    use super::{NewTask, SubmitRules, TaskApplication, TaskSettings};
    pub use crate::client::NewTaskRefusal as SubmissionRefusal;

    // Not an alias: `NewTask` has another field, which old struct literals lack.
    #[deprecated(since = "0.2.0", note = "use `NewTask`")]
    #[derive(Debug, Clone, PartialEq)]
    pub struct Submission {
        pub app: TaskApplication,
        pub settings: TaskSettings,
        pub stdin: Option<Vec<u8>>,
    }

    impl Submission {
        pub fn from_json_text(
            text: &str,
            rules: &SubmitRules,
            now: f64,
        ) -> Result<Submission, SubmissionRefusal> {
            let NewTask { app, settings, stdin, after } =
                NewTask::from_json_text(text, rules, now)?;
            if !after.is_empty() {
                let rule = "use `NewTask` for dependencies".into();
                return Err(SubmissionRefusal::Field {
                    field: "after_task",
                    given: "set".into(),
                    rule,
                });
            }
            Ok(Submission { app, settings, stdin })
        }
    }

    impl From<TaskApplication> for Submission {
        fn from(app: TaskApplication) -> Submission {
            Submission { app, settings: TaskSettings::default(), stdin: None }
        }
    }

    impl From<Submission> for NewTask {
        fn from(Submission { app, settings, stdin }: Submission) -> NewTask {
            NewTask { settings, stdin, ..app.into() }
        }
    }
}

fn new_task(app: &TaskApplication, settings: TaskSettings, stdin: Option<Vec<u8>>) -> NewTask {
    NewTask { settings, stdin, ..app.clone().into() }
}

fn new_tasks(tasks: &[submission::Submission]) -> Vec<NewTask> {
    tasks.iter().cloned().map(NewTask::from).collect()
}

#[doc(hidden)]
impl Config {
    #[deprecated(since = "0.2.0", note = "use `Config::default`")]
    pub fn daemon() -> Config {
        Config::default()
    }
}

#[doc(hidden)]
impl RuntimeConfig {
    #[deprecated(since = "0.2.0", note = "use `runtime.queue().config().submit_rules()`")]
    pub fn submit_rules(&self) -> SubmitRules {
        let mut rules = self.queue.submit_rules();
        rules.own_kinds.extend(self.launch.adapters.kinds().map(str::to_owned));
        rules
    }
}

#[doc(hidden)]
impl Submitter {
    #[deprecated(since = "0.2.0", note = "use `submit_in`")]
    pub fn submit_task_in<C: HostConnection>(
        &self,
        conn: &mut C,
        app: &TaskApplication,
    ) -> Result<String, Error> {
        self.submit_in(conn, app.clone())
    }

    #[deprecated(since = "0.2.0", note = "use `submit_in`")]
    pub fn submit_task_in_with<C: HostConnection>(
        &self,
        conn: &mut C,
        app: &TaskApplication,
        settings: TaskSettings,
        stdin: Option<Vec<u8>>,
    ) -> Result<String, Error> {
        self.submit_in(conn, new_task(app, settings, stdin))
    }
}
