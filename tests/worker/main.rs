//! Real worker processes beside each other, on every engine.
//!
//! Some tests reproduce bugs of comparable systems. A number such as #5 in a comment is the number of that bug report.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "a test may panic")]

mod adapters;
mod agents;
mod allowed_paths;
mod announcing;
mod background;
mod backups;
mod batch_templates;
mod batches;
#[path = "../support/bench.rs"]
mod bench;
#[path = "../support/chats.rs"]
mod chats;
mod chatting;
mod clocks;
mod continuing;
mod contracts;
mod copies;
mod damage;
#[path = "../support/dead_mount.rs"]
mod dead_mount;
mod draining;
mod dying;
mod executing;
mod following;
mod full_disk;
mod gpus;
mod hanging_up;
mod hazards;
mod idling;
mod keeping;
mod kernels;
mod keys;
mod leaving;
mod limits;
#[path = "../support/limits.rs"]
mod limits_used;
mod links;
mod logging;
mod looking;
#[path = "../support/machine.rs"]
mod machine;
mod machine_locks;
mod many;
mod mounts;
mod notifications;
mod ordering;
mod orphans;
mod outputs;
mod pausing;
#[path = "../support/mod.rs"]
mod places;
#[path = "../support/polling.rs"]
mod polling;
#[path = "../support/proxy.rs"]
mod proxy;
mod pruning;
#[path = "../support/random.rs"]
mod random;
mod reading;
#[path = "../support/receiver.rs"]
mod receiver;
mod restoring;
mod reusing;
mod schedules;
mod settings;
mod sharing;
mod shutting;
#[path = "../support/skips.rs"]
mod skips;
#[path = "../support/small_disk.rs"]
mod small_disk;
mod starting;
mod state_files;
mod stopping;
mod store_files;
mod studio;
mod supervising;
mod support;
mod trying;
mod waiting;
mod waking;
mod workflows;
