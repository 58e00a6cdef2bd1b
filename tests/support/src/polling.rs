//! Waits for conditions. A test that waits too long fails, and says what it was still waiting for.

use std::time::{Duration, Instant};

/// The longest that a test waits. Nothing takes so long without a fault, even on a busy machine.
pub const PATIENCE: Duration = Duration::from_secs(150);

/// Calls `look` until it returns `Ok`. If that takes too long, the test fails with the last `Err`.
#[track_caller]
pub fn until<T>(mut look: impl FnMut() -> Result<T, String>) -> T {
    let began = Instant::now();
    loop {
        let looked = Instant::now();
        match look() {
            Ok(value) => return value,
            Err(seen) => std::thread::sleep(pause(began, looked, &seen)),
        }
    }
}

/// Like [`until`], for an async test, whose only thread must not block.
pub async fn until_async<T>(mut look: impl FnMut() -> Result<T, String>) -> T {
    let began = Instant::now();
    loop {
        let looked = Instant::now();
        match look() {
            Ok(value) => return value,
            Err(seen) => tokio::time::sleep(pause(began, looked, &seen)).await,
        }
    }
}

/// `Ok` if the condition holds, else `seen`.
pub fn check(condition: bool, seen: impl Into<String>) -> Result<(), String> {
    if condition { Ok(()) } else { Err(seen.into()) }
}

/// The delay before the next poll. It backs off to save CPU time, and has a higher cap for slow polls, such as those that start
/// a program.
#[track_caller]
fn pause(began: Instant, looked: Instant, seen: &str) -> Duration {
    let waited = began.elapsed();
    assert!(waited < PATIENCE, "too late; last seen: {seen}");
    let longest =
        (looked.elapsed() * 4).clamp(Duration::from_millis(50), Duration::from_millis(500));
    (waited / 4).clamp(Duration::from_millis(1), longest)
}
