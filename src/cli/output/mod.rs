//! What the program prints: results, errors, help and logs.

pub(crate) mod base;
pub(crate) mod batch;
pub(crate) mod cost;
pub(crate) mod dry_run;
pub(crate) mod failure;
pub(crate) mod guesses;
pub(crate) mod help;
pub(crate) mod line;
pub(crate) mod logging;
pub(crate) mod once;
pub(crate) mod out;
pub(crate) mod outline;
pub(crate) mod pager;
pub(crate) mod paging;
pub(crate) mod progress;
pub(crate) mod queued;
pub(crate) mod screen;
pub(crate) mod shell;
pub(crate) mod spreadsheet;
pub(crate) mod systemd;
pub(crate) mod text;
pub(crate) mod tracker;
pub(crate) mod usage;
pub(crate) mod work;
