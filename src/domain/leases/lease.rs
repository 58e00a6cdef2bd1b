//! How long leases last, and when a worker is stale or alive (ADR-0071 D4).
//!
//! Times are Unix seconds. Durations are seconds.

/// How long a lease is valid by default, in seconds.
pub const DEFAULT_LEASE_TTL: f64 = 300.0;
/// A worker with an older heartbeat claims no tasks, in seconds. This allows three ticks of 30 s.
pub const DEFAULT_HEARTBEAT_TTL: f64 = 90.0;
/// A task fails by default when this many of its leases were lost.
pub const DEFAULT_MAX_LOST_LEASES: i32 = 3;

/// Whether a worker's last heartbeat is older than `ttl`.
///
/// A worker without heartbeats is not stale, so callers of the ADR-0071 functions need not register.
pub fn is_stale(last_heartbeat_at: Option<f64>, now: f64, ttl: f64) -> bool {
    last_heartbeat_at.is_some_and(|at| now - at > ttl)
}

/// Whether a worker is alive, by its heartbeat in the store.
///
/// A heartbeat far in the future does not count. It was written before the clock was set back, and a live worker soon writes
/// a new one.
///
/// ```
/// use leasehold::internal::domain::lease::is_live;
/// assert!(is_live(90.0, None, 100.0, 90.0));
/// assert!(!is_live(90.0, Some(95.0), 100.0, 90.0), "the worker has stopped");
/// assert!(!is_live(500.0, None, 100.0, 90.0));
/// ```
pub fn is_live(last_heartbeat_at: f64, left_at: Option<f64>, now: f64, ttl: f64) -> bool {
    left_at.is_none() && (now - last_heartbeat_at).abs() <= ttl
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_heartbeat_at_the_age_limit_is_fresh() {
        assert!(!is_stale(Some(10.0), 100.0, 90.0));
        assert!(is_stale(Some(9.9990234375), 100.0, 90.0));
        assert!(!is_stale(Some(500.0), 100.0, 90.0), "a heartbeat from the future is fresh");
        assert!(!is_stale(None, 100.0, 90.0));
    }
}
