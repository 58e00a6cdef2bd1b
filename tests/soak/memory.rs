//! Whether the memory and the descriptors of a worker level off.
//!
//! Only anonymous memory counts: the rest is the program's code, which the kernel maps and drops as it likes. Growth is the
//! lowest late sample minus the highest early one, so a peak is no leak.

use std::fmt;

use testkit::machine;

/// What bounded caches may add to a warm worker: 2 MiB of pages for each connection to SQLite, and malloc's arenas.
const CACHES_KIB: u64 = 16 << 10;
/// The caches are full after half as many tasks. A shorter run can find only a large leak.
const LONG_RUN: usize = 6000;
/// One more page cache may still fill as the tables grow.
const SECOND_HALF_KIB: u64 = 3 << 10;
/// Connections are opened on demand, and a scheduled task may be running.
const SPARE_DESCRIPTORS: u64 = 12;

#[derive(Debug, Clone, Copy)]
struct Sample {
    tasks: usize,
    kib: u64,
    descriptors: u64,
}

/// Samples of an idle worker, one after each round.
#[derive(Debug, Default)]
pub(crate) struct Usage(Vec<Sample>);

impl Usage {
    /// `tasks` have ended so far.
    pub(crate) fn sample(&mut self, worker: u32, tasks: usize) {
        let (_, kib) = machine::memory_kib(worker).expect("the long-lived worker has died");
        self.0.push(Sample { tasks, kib, descriptors: machine::count(worker, "fd") as u64 });
    }

    /// The growth from the first `early` samples to the last tenth.
    fn growth(&self, early: usize, of: fn(&Sample) -> u64) -> u64 {
        let late = self.0[self.0.len() - self.0.len().div_ceil(10)..].iter().map(of).min();
        late.unwrap().saturating_sub(self.0[..early].iter().map(of).max().unwrap())
    }

    pub(crate) fn judge(&self) -> Result<(), String> {
        let Some(last) = self.0.last() else { return Ok(()) };
        let half = self.0.len().div_ceil(2);
        let (overall, late) = (self.growth(1, |it| it.kib), self.growth(half, |it| it.kib));
        let descriptors = self.growth(half, |it| it.descriptors);
        if overall > CACHES_KIB {
            Err(format!("the worker grew by {overall} KiB"))
        } else if last.tasks >= LONG_RUN && late > SECOND_HALF_KIB {
            Err(format!("the worker still grew by {late} KiB in the second half"))
        } else if descriptors > SPARE_DESCRIPTORS {
            Err(format!("the worker kept {descriptors} more descriptors in the second half"))
        } else {
            Ok(())
        }
    }
}

/// Shows the first sample, the last, and some between.
impl fmt::Display for Usage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shown = self.0.len().min(9);
        (0..shown).try_for_each(|step| {
            let index = step * (self.0.len() - 1) / (shown - 1).max(1);
            let Sample { tasks, kib, descriptors } = self.0[index];
            write!(f, "\n  after {tasks} tasks: {kib} KiB, {descriptors} descriptors")
        })
    }
}

#[test]
fn a_leak_is_told_from_a_cache_and_from_a_peak() {
    let levels_off = |total: usize, kib: fn(u64) -> u64, descriptors: fn(u64) -> u64| {
        let sample = |tasks: usize| Sample {
            tasks,
            kib: 8000 + kib(tasks as u64),
            descriptors: 20 + descriptors(tasks as u64),
        };
        Usage((0..=total).step_by(50).map(sample).collect()).judge().is_ok()
    };
    for total in [300, 18_000] {
        assert!(levels_off(total, |tasks| (3 * tasks).min(7000), |_| 0));
        assert!(!levels_off(total, |tasks| 64 * tasks, |_| 0));
        assert!(!levels_off(total, |_| 0, |tasks| tasks / 10));
    }
    assert!(levels_off(18_000, |tasks| if tasks == 18_000 { 50_000 } else { 0 }, |_| 0));
    assert!(!levels_off(18_000, |tasks| tasks / 2, |_| 0));
}
