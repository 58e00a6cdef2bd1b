//! The door to the rest of the library, for the `leasehold` program and the tests. Nothing here is part of the API: any commit may
//! change or remove it.

mod methods;

/// Re-exports the public items of private modules.
macro_rules! modules {
    ($($name:ident),*) => {
        $(pub mod $name { pub use crate::$name::*; })*
    };
}

modules!(
    agents,
    clock,
    domain,
    environment,
    guardian,
    ids,
    launch,
    notify,
    process,
    relocation,
    report,
    runtime,
    store,
    studio
);

pub use methods::*;

pub use crate::agents::li::message_in;
pub use crate::agents::sandbox::broken_sandbox;
pub use crate::client::accounts::AccountMove;
pub use crate::client::batches::{
    CodeSpread, Comparison, Configuration, Configurations, PrunedTask, RanCode, Statistic,
    changed_rows, code_spread, doubts_about, open_failures, preview_new_list, pruned_rows,
    pruned_task, ran_code, saved_patch, unrecorded_code, with_row_files,
};
pub use crate::client::billing::{billing_warning, missing_login, overridden_login};
pub use crate::client::board::{Board, BoardCounts, BoardList, BoardRow, board};
pub use crate::client::directories::{
    LeftWork, batch_directories, left_work, scheduled_directories, used_directories,
};
pub use crate::client::environment::SHELL_NAME;
pub use crate::client::isolated_reply::{isolation_of_reply, set_min_isolation};
pub use crate::client::logs::last_output;
pub use crate::client::merge::MergePlan;
pub use crate::client::merge::inbox::result_of;
pub use crate::client::pacer::Pacer;
pub use crate::client::progress::doings;
pub use crate::client::prune::{count_pruned_rows, forgettable, losing_results};
pub use crate::client::quotas::set_use_reserve;
pub use crate::client::reconnect::Reconnecting;
pub use crate::client::reply::start_new_session;
pub use crate::client::resources::size_warnings;
pub use crate::client::retry::base::take_in_base;
pub use crate::client::review::{
    MergedCommit, MergedResult, MergedReview, Reviewed, drafts, last_turn, mark_reviewed,
    merged_branches, merged_review, range_of, reviewed, save_draft, save_sent_comments,
    sent_comments, without_evidence,
};
pub use crate::client::selection::meeting;
pub use crate::client::studio::{
    account_variables, environment_of_run, probe_accounts_of_runs, refresh_keys_of_runs, submit_run,
};
pub use crate::client::takeover::{Account, Handover, Resumption, Site, handover};
pub use crate::client::travel::TravelNotes;
pub use crate::client::work_details::{FailedCheck, advice_for, failed_check, unfinished_task};
pub use crate::client::work_state::{is_piece_of_work, one_per_work};
pub use crate::domain::cause::cause_of_check;
pub use crate::domain::erased::Sort;
pub use crate::domain::isolated_reply::Unconfined;
pub use crate::domain::isolation::Exposed;
pub use crate::domain::resources::{OMP_THREADS, TASK_CPUS, memory_in_words};
pub use crate::domain::results::condition::Condition;
pub use crate::domain::sizes::{SIZE_FIELDS, parse_memory};
pub use crate::domain::title::{BODIES, TITLE};
pub use crate::domain::why::answer::Explanation;
pub use crate::domain::why::limits::of_limits;
pub use crate::domain::why::resources::SIZE;
pub use crate::environment::names::is_agents_variable;
pub use crate::process::inhibitor::{Inhibitor, SleepLock, has_system_bus};
pub use crate::process::login::lasting;
pub use crate::process::signals::of_program::{
    Deferral, die_of, with_terminal_signals_blocked, without_losing,
};
pub use crate::process::stretch::stretched;
pub use crate::report::phrases::outcome_of as ending_in_words;
pub use crate::report::text::wrapped;
pub use crate::report::work::{joint_advice, mark_of, outdated_check};
pub use crate::store::meter::{Meter, Reading, Stage};
pub use crate::store::ops::directories::DirectoryUse;
pub use crate::worktree::code::Unrecorded;
pub use crate::worktree::trial::{IsolatedTrial, SandboxStart, isolation_problem};
pub use crate::worktree::{
    CASE_MARK, Caveat, DiffFile, DiffRange, Fault, Git, INSTALLED, PUBLISHED, PatchOptions,
    Proposal, USERS_REFERENCES, WorktreeError, caveats, clash_by_case, displaced_branch,
    included_files, is_disposable, lacks_packages, mirror, preview,
};

/// Such as `a, b, c and 2 more`. Nothing without names.
pub fn listed_names(names: &[&String]) -> Option<String> {
    crate::domain::words::listed(names)
}

/// How a wait has ended.
pub mod waits {
    pub use crate::client::wait_outcome::{
        Obstacle, deciding_step, first_failure, first_failure_of_batch, outcome_of, take_stuck,
        unmerged,
    };
    pub use crate::domain::work::released::WaitOutcome;
}

/// The parts of `process/os/` that the program uses.
pub mod os {
    pub use crate::process::os::procfs::{
        Environment, OWN_PROGRAM, STDIN_PATHS, arguments_of, cgroups_of, first_child_of,
        own_cgroups, program_of,
    };
    pub use crate::process::os::users::user_name;
    pub use crate::process::os::{
        IS_CLIENT, Peer, address_without_file, close_when_stuck, is_foreground, named_pipe,
        peer_of, pseudo_terminal, sync_file,
    };
}

/// The same queue for showing tasks: on PostgreSQL it reads only the beginning of large arguments, and no standard input.
pub fn abridged(queue: &crate::Queue) -> crate::Queue {
    queue.abridged()
}

/// The same queue, for which the state of work is unknown if git takes longer than this.
pub fn impatient(queue: &crate::Queue, git_timeout: std::time::Duration) -> crate::Queue {
    queue.impatient(git_timeout)
}

/// The same queue, whose changes of many tasks report to this meter.
pub fn metered(queue: &crate::Queue, meter: &Meter) -> crate::Queue {
    queue.metered(meter)
}

/// Gives a task the check of its project file. Unlike the task's own check, that one is expected to pass on the base.
pub fn set_project_check(spec: &mut crate::Spec, check: Option<crate::types::Words>) {
    spec.has_project_check = check.is_some();
    spec.check = check;
}

/// Begins the name of each merged branch.
pub const MERGED_PREFIX: &str = crate::domain::merge::MERGED_PREFIX;

/// Whether experiments follow the passed check of a task with these settings.
pub fn proves(settings: &crate::types::TaskSettings) -> bool {
    settings.proves()
}

/// Whether this task is a reply that has found its agent's session gone.
pub fn has_lost_session(task: &crate::store::Run) -> bool {
    task.grounds().is_session_lost
}

/// Whether the message of this work ends with a doubt or a warning.
pub fn has_warnings(work: &crate::client::WorkSummary) -> bool {
    work.has_warnings
}
