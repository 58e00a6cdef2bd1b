//! The soak test: real workers run a seeded mix of tasks under a seeded mix of faults, on all engines at once.
//!
//! Each engine has two queues. One gets every fault. The other gets only those that its worker survives, so that this worker
//! lives for the whole test and its memory can be judged. CONTRIBUTING.md lists the settings.

mod database;
mod faults;
mod journal;
mod memory;
mod queue;
mod run;
mod workload;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{panic, thread};

use run::{Role, Soak};

fn setting(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name} must be a number, not {text:?}")))
}

#[test]
fn nothing_is_lost_doubled_or_stuck() {
    let seed = setting("SOAK_SEED").unwrap_or(1);
    // Each fault is injected once, however short the time.
    let seconds = setting("SOAK_SECONDS").unwrap_or(if testkit::is_full() { 60 } else { 0 });
    println!("SOAK_SEED={seed} SOAK_SECONDS={seconds}");
    let end = Instant::now() + Duration::from_secs(seconds);
    let has_failed = &AtomicBool::new(false);
    let engines = testkit::places::engines().into_iter();
    let queues = engines.flat_map(|engine| [(engine, Role::Crashing), (engine, Role::LongLived)]);
    thread::scope(|scope| {
        for ((engine, role), number) in queues.zip(0..) {
            // Xorshift needs a seed that is not 0, and begins alike for similar seeds.
            let seed = (seed << 2 | number).wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
            let run = move || {
                let soak = || Soak::new(engine, role, seed).run(end, has_failed);
                if let Err(failure) = panic::catch_unwind(soak) {
                    has_failed.store(true, Ordering::Relaxed);
                    panic::resume_unwind(failure);
                }
            };
            let name = format!("{} {role:?}", engine.name());
            thread::Builder::new().name(name).spawn_scoped(scope, run).unwrap();
        }
    });
}
