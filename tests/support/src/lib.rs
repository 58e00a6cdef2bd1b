//! What the tests of leasehold share: temporary stores, real workers, mocks and polling.

pub mod bench;
pub mod chats;
pub mod dead_mount;
pub mod gpus;
pub mod hosts;
pub mod limits_used;
pub mod machine;
mod manual;
pub mod places;
pub mod polling;
pub mod pooler;
pub mod processes;
pub mod proxy;
pub mod random;
pub mod receiver;
pub mod replay;
pub mod skips;
pub mod small_disk;
mod templates;

// `manual` is also compiled into the library's unit tests, where these traits have other paths.
use leasehold::internal::clock::Clock;
use leasehold::internal::ids::IdSource;

/// Whether tests take their long forms, as in `.ci/stress`.
pub fn is_full() -> bool {
    std::env::var_os("TEST_FULL").is_some()
}

/// How often a stress test repeats its work: a quarter of `full`, unless `TEST_FULL` is set.
pub fn repeats(full: usize) -> usize {
    if is_full() { full } else { full.div_ceil(4) }
}
