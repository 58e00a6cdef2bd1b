//! The private methods of public types that the program and the tests call. Importing a trait makes its methods callable.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::Path;
use std::sync::Arc;

use tokio::sync::watch;

use crate::adr0071::StateDb;
use crate::client::merge::MergePlan;
use crate::client::travel::TravelNotes;
use crate::client::{
    ChangeReport, Draft, MergeOptions, MergeReport, MergedBranch, NewBatch, NewTask, Queue, Queued,
    Selection, WaitOptions,
};
use crate::clock::Clock;
use crate::config::{Config, RuntimeConfig};
use crate::domain::batch::Batch;
use crate::domain::event::EventId;
use crate::domain::pruning::Pruning;
use crate::domain::redrive::NewTry;
use crate::domain::settings::TaskSettings;
use crate::domain::spec::{NewTaskRefusal, Patch, Spec};
use crate::domain::status::Status;
use crate::domain::task::{SubmitRules, TaskSpec};
use crate::environment::{Environment, Snapshot, Variables};
use crate::error::Error;
use crate::ids::IdSource;
use crate::process::machine_lock::LockDir;
use crate::runtime::{Outside, Runtime};
use crate::store::{Mode, Query, Run, StoreError, StoreUrl, TestHook};

/// Defines a trait whose methods call the type's own methods of the same names. Generic parameters stand in square brackets.
macro_rules! expose {
    ($trait:ident for $type:ty {
        $(fn $name:ident $([$($generic:tt)*])? ($($argument:ident: $input:ty),*) -> $output:ty;)*
    }) => {
        #[doc = concat!("Private methods of `", stringify!($type), "`.")]
        pub trait $trait: Sized {
            $(fn $name $(<$($generic)*>)? ($($argument: $input),*) -> $output;)*
        }

        impl $trait for $type {
            $(fn $name $(<$($generic)*>)? ($($argument: $input),*) -> $output {
                <$type>::$name($($argument),*)
            })*
        }
    };
}

/// A future that may fail.
pub trait Later<T>: Future<Output = Result<T, Error>> {}

impl<T, F: Future<Output = Result<T, Error>>> Later<T> for F {}

expose!(QueueExt for Queue {
    fn connect(url: &StoreUrl, mode: Mode, config: Config, locks: Option<LockDir>) -> Result<Queue, Error>;
    fn reading_apart(self: Self) -> Result<Queue, Error>;
    fn is_complete(self: &Self) -> bool;
    fn request_rebuild(self: &Self, branch: &MergedBranch) -> impl Later<Option<(String, bool)>>;
    fn read[Q: Query<Output: Send> + Send + 'static](self: &Self, query: Q) -> impl Later<Q::Output>;
    fn set_concurrency(self: &Self, worker_id: &str, concurrency: i32) -> impl Later<bool>;

    fn newest(self: &Self, statuses: &[Status], limit: u32) -> impl Later<Vec<Run>>;
    fn newest_names(self: &Self, limit: u32) -> impl Later<Vec<String>>;
    fn names_beginning_with(self: &Self, start: &str, batches: bool) -> impl Later<Vec<String>>;
    fn short_length(self: &Self, ids: &[String]) -> impl Later<usize>;
    fn first_tasks(self: &Self, batch: &Batch, statuses: &[Status], limit: u32) -> impl Later<(Vec<Run>, usize)>;
    fn interrupted['a](self: &Self, tasks: impl IntoIterator<Item = &'a Run>) -> impl Later<HashSet<String>>;
    fn stored_task(self: &Self, task: &Run) -> impl Later<NewTask>;
    fn tasks_lacking_paths(self: &Self) -> impl Later<BTreeMap<String, usize>>;
    fn recent_directories(self: &Self) -> impl Later<Vec<String>>;

    fn base_task_warning(self: &Self, base: &str) -> impl Later<Option<String>>;
    fn chain_warning(self: &Self, batch: &Batch) -> impl Later<Option<String>>;
    fn checkout_warning(self: &Self, task: &Run) -> impl Later<Option<String>>;
    fn travel_notes(self: &Self, task: &NewTask) -> impl Later<TravelNotes>;

    fn save_environment(self: &Self, state_dir: &Path, environment: Environment) -> Result<Snapshot, Error>;
    fn release(self: &Self, snapshots: impl IntoIterator<Item = Snapshot>) -> impl Future<Output = ()>;
    fn changed_key(self: &Self, id: &str, caller: &Variables) -> impl Future<Output = Option<String>>;
    fn refresh_keys(self: &Self, limit: &str, caller: &Variables) -> impl Later<usize>;

    fn check_allow_list(self: &Self, task: &NewTask) -> Result<(), Error>;
    fn draft_reply(self: &Self, to: &Run, text: &str, new: &NewTry, caller: Option<&Variables>) -> impl Later<NewTask>;
    fn submit_reply_to(self: &Self, to: &Run, task: NewTask, new: &NewTry, caller: Option<&Variables>) -> impl Later<Queued>;
    fn update_many_with[E: From<Error>](
        self: &Self, selection: &Selection, patch: &Patch, finish: impl FnMut(&mut Draft) -> Result<(), E>
    ) -> impl Future<Output = Result<ChangeReport, E>>;

    fn plan_merge(self: &Self, selection: &Selection, options: &MergeOptions) -> impl Later<MergePlan>;
    fn plan_discard(self: &Self, selection: &Selection, options: &MergeOptions) -> impl Later<MergePlan>;
    fn apply_plan(self: &Self, plan: MergePlan) -> impl Later<MergeReport>;

    fn spared(self: &Self, pruning: &Pruning) -> impl Later<BTreeSet<String>>;
    fn output_id(self: &Self) -> impl Later<String>;
});

expose!(NewTaskExt for NewTask {
    fn from_json_text(text: &str, rules: &SubmitRules, now: f64) -> Result<NewTask, NewTaskRefusal>;
    fn check(self: &Self, rules: &SubmitRules) -> Result<TaskSpec, NewTaskRefusal>;
    fn dry_run(self: Self, config: &Config) -> impl Later<()>;
    fn paths(self: &Self) -> Vec<String>;
});

expose!(NewBatchExt for NewBatch {
    fn names_in(template: &NewTask) -> Vec<String>;
    fn missing_columns(template: &NewTask, columns: &[String]) -> Vec<String>;
    fn placeholder_in(self: &Self, text: &str) -> Option<String>;
    fn warnings_with(self: &Self, is_inherited: fn(&str) -> bool) -> Vec<String>;
    fn finishing(self: Self, finish: impl Fn(NewTask) -> NewTask + Send + Sync + 'static) -> NewBatch;
    fn dry_run(self: Self, config: &Config) -> impl Later<()>;
});

expose!(TaskSettingsExt for TaskSettings {
    fn mark_copied(self: &mut Self, names: impl IntoIterator<Item: AsRef<str>>) -> ();
    fn remote(self: &Self) -> Option<String>;
    fn set_up_clones_with(self: &mut Self, argv: Vec<String>) -> ();
});

expose!(DraftExt for Draft {
    fn of(task: NewTask) -> Draft;
});

expose!(SpecExt for Spec {
    fn needs_zone(self: &Self) -> bool;
});

expose!(RunExt for Run {
    fn kept_in(self: &Self) -> Option<std::path::PathBuf>;
});

expose!(WaitOptionsExt for WaitOptions {
    fn woken_by(self: Self, newest_event: watch::Receiver<Option<EventId>>) -> WaitOptions;
});

expose!(RuntimeExt for Runtime {
    fn start_with(config: RuntimeConfig, outside: Outside) -> Result<Runtime, Error>;
});

expose!(StateDbExt for StateDb {
    fn open_with(
        url: &StoreUrl, mode: Mode, config: Config, clock: Arc<dyn Clock>, ids: Arc<dyn IdSource>
    ) -> Result<StateDb, StoreError>;
    fn set_test_hook(self: &mut Self, test_hook: TestHook) -> ();
    fn read[Q: Query](self: &mut Self, query: &Q) -> Result<Q::Output, Error>;
});
