//! Kernel features that guardians need, and what happens without them.

use rustix::process::getpid;

use crate::process::os;

/// A kernel feature. An old kernel may lack it, or a seccomp filter may forbid it.
#[derive(Debug)]
pub struct Facility {
    /// The name of the feature.
    pub name: &'static str,
    /// Whether guardians cannot start tasks without this feature.
    pub is_needed: bool,
    /// What happens without this feature, in one sentence.
    pub without: &'static str,
    /// How to make the feature available, or how to do without.
    pub remedy: &'static str,
    is_available: fn() -> bool,
}

const UPGRADE: &str = "use Linux 5.3 or later and allow the system call in the container's seccomp filter, or run the worker with --supervision direct";

const ALL: [Facility; 6] = [
    Facility {
        name: "pidfd",
        is_needed: true,
        without: "the kernel does not provide pidfd_open: no task can be started under a guardian",
        remedy: UPGRADE,
        is_available: || os::hold_process(getpid()).is_ok(),
    },
    Facility {
        name: "children-files",
        is_needed: true,
        without: "the kernel does not list child processes (/proc/<pid>/task/<tid>/children): no task can be started under a guardian",
        remedy: "mount /proc and use a kernel with CONFIG_PROC_CHILDREN, or run the worker with --supervision direct",
        is_available: || os::procfs::open_children().is_ok(),
    },
    Facility {
        name: "close-range",
        is_needed: false,
        without: "the kernel does not provide close_range: tasks start more slowly, and inherit open descriptors beyond the first 65536",
        remedy: "use Linux 5.11 or later, or allow the system call in the container's seccomp filter",
        is_available: os::has_close_range,
    },
    Facility {
        name: "subreaper",
        is_needed: true,
        without: "the kernel cannot make a guardian the parent of orphaned processes (PR_SET_CHILD_SUBREAPER): no task can be started under a guardian",
        remedy: UPGRADE,
        is_available: os::can_adopt_orphans,
    },
    Facility {
        name: "signalfd",
        is_needed: true,
        without: "the kernel does not provide signalfd: no task can be started under a guardian",
        remedy: UPGRADE,
        is_available: || os::child_signals().is_ok(),
    },
    Facility {
        name: "boot-timer",
        is_needed: true,
        without: "the kernel has no timer that keeps running while the machine sleeps (timerfd on CLOCK_BOOTTIME): no task can be started under a guardian",
        remedy: UPGRADE,
        is_available: || os::boot_timer().is_ok(),
    },
];

impl Facility {
    /// The features that this process cannot use.
    pub fn missing() -> Vec<Facility> {
        ALL.into_iter().filter(|facility| !(facility.is_available)()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_and_needed_features_say_so() {
        for facility in ALL {
            let same = ALL.iter().filter(|other| other.name == facility.name);
            assert_eq!(same.count(), 1);
            let says = facility.without.contains("no task can be started");
            assert_eq!(says, facility.is_needed, "{facility:?}");
        }
    }

    #[test]
    fn the_test_machine_has_every_feature() {
        assert!(Facility::missing().is_empty());
    }
}
