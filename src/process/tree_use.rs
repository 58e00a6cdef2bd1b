//! The number and the memory of all descendants of a process, for people to read.

use std::collections::{BTreeMap, HashSet};

use super::os::procfs::{children_of, name_of, resident_bytes_of, stat_of};

/// The resource use of all descendants of a process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TreeUse {
    /// The number of descendants, without zombies.
    pub processes: usize,
    /// The sum of their resident memory, in bytes. Shared pages are counted for each process.
    pub resident_bytes: u64,
}

impl TreeUse {
    /// Examines all descendants of the process `root`. Do not base decisions on the result: the tree can change
    /// meanwhile, and the kernel can reuse the process id.
    pub fn below(root: u32) -> Self {
        let mut sum = Self::default();
        for pid in descendants(root) {
            // Zombies and ended processes have no memory.
            if let Some(bytes) = resident_bytes_of(pid) {
                sum.processes += 1;
                sum.resident_bytes += bytes;
            }
        }
        sum
    }
}

/// The names of all programs that run below the process `root`, each with the number of its processes. Others may have begun or
/// ended meanwhile.
pub fn programs_below(root: u32) -> BTreeMap<String, usize> {
    let mut programs = BTreeMap::new();
    for pid in descendants(root).into_iter().filter(|pid| stat_of(*pid).is_some_and(|s| s.is_alive))
    {
        if let Some(name) = name_of(pid) {
            *programs.entry(name).or_default() += 1;
        }
    }
    programs
}

fn descendants(root: u32) -> HashSet<i32> {
    let mut seen = HashSet::new();
    let mut open: Vec<i32> = i32::try_from(root).into_iter().collect();
    while let Some(parent) = open.pop() {
        open.extend(children_of(parent).into_iter().filter(|child| seen.insert(*child)));
    }
    seen
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::process::{Command, Stdio};

    use super::*;
    use testkit::polling::{check, until};

    #[test]
    fn a_tree_is_counted_without_its_root() {
        // The shell writes a line when both children run.
        let mut shell = Command::new("sh")
            .args(["-c", "sleep 60 & sleep 60 & echo both; wait"])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut said = [0; 5];
        let mut out = shell.stdout.take().unwrap();
        out.read_exact(&mut said).unwrap();
        let below = TreeUse::below(shell.id());
        let children: Vec<i32> = children_of(i32::try_from(shell.id()).unwrap());
        assert_eq!(children.len(), 2);
        // A child has the name of the shell until it has executed its program.
        until(|| {
            let programs = programs_below(shell.id());
            let expected = BTreeMap::from([("sleep".to_owned(), 2)]);
            check(programs == expected, format!("{programs:?}"))
        });
        for pid in children {
            let pid = rustix::process::Pid::from_raw(pid).unwrap();
            rustix::process::kill_process(pid, rustix::process::Signal::KILL).unwrap();
        }
        shell.wait().unwrap();
        assert_eq!(below.processes, 2);
        assert!(below.resident_bytes > 0);
    }
}
