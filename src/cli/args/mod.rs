//! Arguments and options that several verbs share.

pub(crate) mod agent_kinds;
pub(crate) mod allow;
pub(crate) mod contract;
pub(crate) mod each;
pub(crate) mod editor;
pub(crate) mod environment;
pub(crate) mod habits;
pub(crate) mod kinds;
pub(crate) mod limits;
pub(crate) mod locks;
pub(crate) mod moment;
pub(crate) mod notify;
pub(crate) mod operator;
pub(crate) mod order;
pub(crate) mod prompt;
pub(crate) mod quota;
pub(crate) mod selection;
pub(crate) mod settings;
pub(crate) mod shell;
pub(crate) mod store;
pub(crate) mod submitter;
pub(crate) mod task_args;
pub(crate) mod tasks;
pub(crate) mod web;
pub(crate) mod worker;
pub(crate) mod worktree;
