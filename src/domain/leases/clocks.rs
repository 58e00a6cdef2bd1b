//! Keeps leases safe when the wall clock jumps forward or back (promise I32).

use std::collections::HashMap;

/// The longest wait for an expired lease after a clock jump, in seconds. Equals the default TTL of a lease.
pub const LONGEST_WAIT: f64 = super::lease::DEFAULT_LEASE_TTL;

/// A reading of a wall clock, in seconds. The wall clock may be that of another host.
///
/// This host's steady clock is read before and after. Nobody can set the steady clock, and it counts sleep. Only differences
/// between its readings have a meaning.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Look {
    /// The wall clock.
    pub wall: f64,
    /// The steady clock before.
    pub before: f64,
    /// The steady clock after.
    pub after: f64,
}

/// Returns by how many seconds two clocks differ at least. The result is positive if `wall` is ahead.
///
/// Here, `before` and `after` are readings of the other clock.
///
/// ```
/// use leasehold::internal::domain::clocks::{Look, offset};
/// assert_eq!(offset(Look { wall: 105.0, before: 100.0, after: 102.0 }), 3.0);
/// assert_eq!(offset(Look { wall: 101.0, before: 100.0, after: 102.0 }), 0.0);
/// assert_eq!(offset(Look { wall: 99.0, before: 100.0, after: 102.0 }), -1.0);
/// ```
pub fn offset(look: Look) -> f64 {
    (look.wall - look.after).max(0.0) + (look.wall - look.before).min(0.0)
}

/// How long an owner may still renew a lease that looks expired, in seconds. The owner may not have noticed a clock jump yet.
pub const RENEWAL_WAIT: f64 = 10.0;

/// Keeps the reaper from taking the lease of a live owner after the wall clock has jumped.
///
/// Each renewal changes the expiry of a lease. So a lease is over when its expiry has not changed for long enough on the
/// steady clock. How long depends on the owner, and on whether the clock has jumped.
#[derive(Debug)]
pub struct JumpGuard {
    margin: f64,
    /// When this worker started, on the steady clock. The worker cannot know of earlier jumps.
    started: f64,
    last: Option<Look>,
    /// When the last jump stops to matter, on the steady clock.
    jump_matters_until: Option<f64>,
    /// When each lease of the latest pass was first seen. The key is task, attempt and expiry.
    first_seen: HashMap<(String, i32, u64), f64>,
}

/// A lease that the reaper wants to take back.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SeenLease<'a> {
    /// The task.
    pub task_id: &'a str,
    /// The attempt.
    pub attempt: i32,
    /// When the lease expires.
    pub expires_at: f64,
    /// The longest TTL that the lease can have, in seconds.
    pub ttl: f64,
    /// The state of its owner.
    pub owner: Owner,
    /// Whether the lease has expired by the wall clock. Otherwise its expiry is too far ahead, because the clock was set back.
    pub is_expired: bool,
}

/// What the reaper knows about the owner of a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Owner {
    /// The owner was on this machine and is dead.
    Dead,
    /// The owner is alive on this machine.
    Alive,
    /// The owner may be on another machine.
    Unknown,
}

impl JumpGuard {
    /// For a worker that starts at `started` on the steady clock.
    ///
    /// Ignores jumps of up to `margin` seconds, because kill deadlines leave room for these.
    pub fn new(margin: f64, started: f64) -> JumpGuard {
        JumpGuard {
            margin,
            started,
            last: None,
            jump_matters_until: None,
            first_seen: HashMap::new(),
        }
    }

    /// Compares a reading with the last one. Returns by how many seconds the wall clock has jumped, if it has.
    pub fn look(&mut self, look: Look) -> Option<f64> {
        if self.jump_matters_until.is_some_and(|until| look.before >= until) {
            self.jump_matters_until = None;
        }
        let last = self.last.replace(look)?;
        // Each reading gives a lower and an upper bound for the difference between the two clocks.
        let forward = (look.wall - look.after) - (last.wall - last.before);
        let backward = (look.wall - look.before) - (last.wall - last.after);
        let jump = forward.max(0.0) + backward.min(0.0);
        if jump.abs() <= self.margin {
            return None;
        }
        self.jump_matters_until = Some(look.after + LONGEST_WAIT);
        self.first_seen.clear();
        Some(jump)
    }

    /// Returns how long the reaper must wait before it takes each lease, in seconds.
    ///
    /// `leases` must have all leases of the pass. `now` is a reading of the steady clock.
    pub fn waits(&mut self, leases: &[SeenLease<'_>], now: f64) -> Vec<f64> {
        let earlier = std::mem::take(&mut self.first_seen);
        let mut wait = |lease: &SeenLease<'_>| {
            let key = (lease.task_id.to_owned(), lease.attempt, lease.expires_at.to_bits());
            let since = earlier.get(&key).copied().unwrap_or(now);
            self.first_seen.insert(key, since);
            let unchanged_for = match lease.owner {
                Owner::Dead => return 0.0,
                _ if !lease.is_expired => lease.ttl,
                _ if self.jump_matters_until.is_some() => lease.ttl.min(LONGEST_WAIT),
                // The owner may be storing the outcome of its task at this moment.
                Owner::Alive => RENEWAL_WAIT,
                Owner::Unknown => 0.0,
            };
            let wait_after_start = self.started + RENEWAL_WAIT - now;
            (since + unchanged_for - now).max(wait_after_start).max(0.0)
        };
        leases.iter().map(&mut wait).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn look(wall: f64, steady: f64) -> Look {
        Look { wall, before: steady, after: steady }
    }

    fn lease(expires_at: f64) -> SeenLease<'static> {
        SeenLease {
            task_id: "r",
            attempt: 1,
            expires_at,
            ttl: 30.0,
            owner: Owner::Unknown,
            is_expired: true,
        }
    }

    /// For a worker that started long ago.
    fn guard() -> JumpGuard {
        JumpGuard::new(2.0, -1000.0)
    }

    fn wait(guard: &mut JumpGuard, lease: SeenLease<'_>, now: f64) -> f64 {
        guard.waits(&[lease], now)[0]
    }

    #[test]
    fn without_a_jump_nobody_waits() {
        let mut guard = guard();
        assert_eq!(guard.look(look(1000.0, 10.0)), None);
        // A slew below the margin, then a sleep of the machine, which both clocks count.
        assert_eq!(guard.look(look(1031.5, 40.0)), None);
        assert_eq!(guard.look(look(9031.5, 8040.0)), None);
        assert_eq!(wait(&mut guard, lease(999.0), 8040.0), 0.0);
    }

    #[test]
    fn a_slow_reading_is_no_jump() {
        let mut guard = guard();
        assert_eq!(guard.look(Look { wall: 1000.0, before: 10.0, after: 70.0 }), None);
        assert_eq!(guard.look(look(1005.0, 71.0)), None);
        let jump = guard.look(look(1106.0, 72.0));
        assert_eq!(jump, Some(100.0));
    }

    #[test]
    fn after_a_jump_a_lease_is_taken_once_it_is_unchanged_for_its_ttl() {
        let mut guard = guard();
        guard.look(look(1000.0, 0.0));
        assert_eq!(guard.look(look(4601.0, 1.0)), Some(3600.0));
        assert_eq!(wait(&mut guard, lease(1020.0), 1.0), 30.0);
        assert_eq!(wait(&mut guard, lease(1020.0), 30.5), 0.5);
        // A renewal starts the wait again.
        assert_eq!(wait(&mut guard, lease(1050.0), 31.0), 30.0);
        assert_eq!(wait(&mut guard, lease(1050.0), 61.0), 0.0);
        // So does another attempt.
        assert_eq!(wait(&mut guard, SeenLease { attempt: 2, ..lease(1050.0) }, 61.0), 30.0);
        // After the longest wait the jump no longer matters.
        assert_eq!(guard.look(look(4600.0 + 301.0, 301.0)), None);
        assert_eq!(wait(&mut guard, SeenLease { attempt: 3, ..lease(1050.0) }, 301.0), 0.0);
    }

    #[test]
    fn a_jump_back_counts_and_the_wait_is_bounded() {
        let mut guard = guard();
        guard.look(look(1000.0, 0.0));
        assert_eq!(guard.look(look(0.0, 0.0)), Some(-1000.0));
        let endless = SeenLease { ttl: f64::MAX, ..lease(-5.0) };
        assert_eq!(wait(&mut guard, endless, 0.0), LONGEST_WAIT);
        assert_eq!(wait(&mut guard, endless, LONGEST_WAIT), 0.0);
    }

    #[test]
    fn a_new_worker_gives_live_owners_time_to_renew() {
        let mut guard = JumpGuard::new(2.0, 100.0);
        assert_eq!(wait(&mut guard, lease(1.0), 103.0), 7.0);
        let dead = SeenLease { owner: Owner::Dead, ..lease(1.0) };
        assert_eq!(wait(&mut guard, dead, 103.0), 0.0);
        assert_eq!(wait(&mut guard, lease(1.0), 110.0), 0.0);
    }

    #[test]
    fn a_live_owner_always_has_time_to_renew() {
        let mut guard = guard();
        let alive = |expires_at| SeenLease { owner: Owner::Alive, ..lease(expires_at) };
        assert_eq!(wait(&mut guard, alive(1.0), 0.0), RENEWAL_WAIT);
        assert_eq!(wait(&mut guard, alive(2.0), 9.0), RENEWAL_WAIT, "it has renewed the lease");
        assert_eq!(wait(&mut guard, alive(2.0), 19.0), 0.0);
    }

    #[test]
    fn an_expiry_too_far_ahead_is_ignored() {
        let mut guard = guard();
        let far = SeenLease { is_expired: false, ttl: 400.0, ..lease(9e9) };
        assert_eq!(wait(&mut guard, far, 0.0), 400.0);
        assert_eq!(wait(&mut guard, far, 399.0), 1.0);
        assert_eq!(wait(&mut guard, far, 400.0), 0.0);
    }
}
