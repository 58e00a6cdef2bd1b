//! Reservations of CPUs and memory, as byte locks in the file `ids`.
//!
//! Each resource has a region of lanes. A task locks as many bytes of one lane as it reserves units, so the sum of all lengths is
//! the reserved total. The guardian holds the lock, so it survives a dead worker and is released when the task ends.

use std::io;
use std::os::fd::{AsFd, OwnedFd};

use super::{LockDir, id_lock};
use crate::domain::resources::{Amounts, MAX_AMOUNT, Resource};

const LANE: i64 = MAX_AMOUNT as i64 + 1;
const LANES: i64 = 1 << 14;

/// The locks of ids use the whole file. One id in two million hashes into a region, and is then counted as one unit.
fn region(resource: Resource) -> (i64, i64) {
    let start = match resource {
        Resource::Cpus => 1 << 61,
        Resource::Memory => (1 << 61) + LANES * LANE,
    };
    (start, start + LANES * LANE)
}

impl LockDir {
    /// The total reserved by this machine's running tasks.
    pub(crate) fn reserved(&self) -> io::Result<Amounts> {
        let file = self.ids()?;
        Ok(Amounts { cpus: total(&file, Resource::Cpus)?, mib: total(&file, Resource::Memory)? })
    }

    /// Reserves these amounts until the descriptor is closed. Returns nothing if the total would exceed the capacity.
    ///
    /// It locks first and counts afterwards. If two workers reserve at once, at least one of them sees the other's lock.
    pub(crate) fn reserve(
        &self,
        wanted: Amounts,
        capacity: Amounts,
    ) -> io::Result<Option<OwnedFd>> {
        let file = self.ids()?;
        for (resource, amount) in wanted.each() {
            if !take_lane(&file, resource, amount)?
                || total(&file, resource)? + amount > capacity.of(resource)
            {
                return Ok(None);
            }
        }
        Ok(Some(file))
    }
}

fn take_lane(file: &OwnedFd, resource: Resource, amount: u64) -> io::Result<bool> {
    let (first, _) = region(resource);
    for lane in 0..LANES {
        if id_lock::take_range(file.as_fd(), first + lane * LANE, amount.min(MAX_AMOUNT) as i64)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Sums the locks of other descriptors. The kernel names any one lock of a range, so both sides of it are searched next.
fn total(file: &OwnedFd, resource: Resource) -> io::Result<u64> {
    let (mut ranges, mut sum) = (vec![region(resource)], 0);
    while let Some((start, end)) = ranges.pop() {
        if start < end
            && let Some((from, to)) = id_lock::held_range(file.as_fd(), start, end)?
        {
            sum += (to - from).unsigned_abs();
            ranges.extend([(start, from), (to, end)]);
        }
    }
    Ok(sum)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reservations_add_up_to_the_capacity_and_end_with_their_descriptors() {
        let temporary = tempfile::tempdir().unwrap();
        let dir = LockDir::open(temporary.path()).unwrap();
        let reserve =
            |cpus, mib| dir.reserve(Amounts { cpus, mib }, Amounts { cpus: 6, mib: 1000 }).unwrap();
        let mut held =
            Vec::from([(1, 100), (3, 0), (2, 800)].map(|(cpus, mib)| reserve(cpus, mib)));
        assert_eq!(dir.reserved().unwrap(), Amounts { cpus: 6, mib: 900 });
        assert!(reserve(1, 0).is_none() && reserve(0, 101).is_none());
        held.remove(1);
        assert!(reserve(4, 0).is_none() && reserve(3, 101).is_none());
        held.push(reserve(3, 100));
        assert_eq!(dir.reserved().unwrap(), Amounts { cpus: 6, mib: 1000 });
        held.clear();
        assert!(dir.reserved().unwrap().is_empty());
    }
}
