//! How many CPUs and how much memory this process and its children may use.

use std::fs::read_to_string;
use std::num::NonZero;
use std::path::Path;

use super::os::cgroup::{Version, memory_cgroup};
use super::os::procfs::installed_memory;
use crate::domain::resources::{Amounts, MAX_AMOUNT, MIB};

/// The capacity of this machine, within the affinity and the cgroup limits of this process.
pub(crate) fn detect() -> Amounts {
    // The standard library reads the affinity and the CPU quotas of both cgroup versions.
    let cpus = std::thread::available_parallelism().map_or(1, NonZero::get) as u64;
    let installed = installed_memory();
    let limit = memory_cgroup().and_then(|(own, version)| lowest_limit(&own, version));
    let bytes = installed.into_iter().chain(limit).min().unwrap_or(0);
    Amounts { cpus, mib: (bytes / MIB).min(MAX_AMOUNT) }
}

/// The limits of all ancestors apply too. A cgroup without one has the word `max`, or a huge number.
fn lowest_limit(cgroup: &Path, version: Version) -> Option<u64> {
    let limit =
        |dir: &Path| read_to_string(dir.join(version.memory_limit())).ok()?.trim().parse().ok();
    cgroup.ancestors().filter_map(limit).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_limit_above_the_process_counts() {
        let root = tempfile::tempdir().unwrap();
        let own = root.path().join("slice/job/step");
        std::fs::create_dir_all(&own).unwrap();
        assert_eq!(lowest_limit(&own, Version::Two), None);
        for (dir, limit) in own.ancestors().zip(["max\n", "2048\n", "4096\n"]) {
            std::fs::write(dir.join("memory.max"), limit).unwrap();
        }
        assert_eq!(lowest_limit(&own, Version::Two), Some(2048));
    }
}
