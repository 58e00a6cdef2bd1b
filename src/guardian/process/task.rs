//! Starts the task's process.

use std::ffi::CString;
use std::os::fd::{AsFd, OwnedFd};

use rustix::io::Errno;
use rustix::process::Pid;

use super::cgroup::Cgroup;
use super::memory_limit::MemoryLimit;
use crate::guardian::protocol::spec::{Decoder, Reuse, Terms};
use crate::process::launch::{Birth, Launch, Loading};
use crate::process::os::{self, Pointers};
use crate::process::tag::Tag;

/// A decoded spec.
pub(crate) struct Plan {
    pub(crate) terms: Terms,
    launch: Launch,
    /// The path of the cgroup to make for the task. Empty means none.
    pub(crate) cgroup: CString,
    pub(crate) reuse: Reuse,
    /// The path of a memory cgroup, and its limit in bytes.
    memory: Option<(CString, u64)>,
}

/// The first process of a task.
pub(crate) struct Started {
    pub(crate) pid: Pid,
    pub(crate) loading: Loading,
    pub(super) memory_limit: Option<MemoryLimit>,
}

impl Plan {
    pub(crate) fn read(body: &[u8]) -> Option<Self> {
        let mut decoder = Decoder(body);
        let terms = decoder.terms()?;
        let (cwd, program) = (decoder.string()?.into(), decoder.string()?.into());
        let (argv, env) = (decoder.strings()?, decoder.strings()?);
        Some(Self {
            terms,
            launch: Launch {
                cwd,
                program,
                argv: Pointers::new(&argv),
                env: Pointers::new(&env),
                tag: Tag::from_environment(&env),
                limits: terms.limits,
                no_new_privileges: terms.no_new_privileges,
                busy_pauses: crate::process::spawn::busy_pauses(),
            },
            // A runner sends none of these for its steps.
            cgroup: decoder.string().unwrap_or_default().into(),
            reuse: decoder.reuse().unwrap_or_default(),
            memory: decoder.string().map(CString::from).zip(decoder.number()),
        })
    }

    /// Starts the task's process with this standard input, output and error. With `may_lend`, the caller must do nothing but
    /// wait until the program runs or is late: a preloaded library may allocate in the process, and nothing locks the heap.
    pub(crate) fn start(
        self,
        standard: [OwnedFd; 3],
        cgroup: Option<&Cgroup>,
        may_lend: bool,
    ) -> Result<Started, Errno> {
        let memory_limit =
            self.memory.as_ref().and_then(|(path, bytes)| MemoryLimit::create(path, *bytes));
        let directory = cgroup.map(Cgroup::open).transpose();
        let birth = match &directory {
            // The OOM killer of a small limit would also kill the guardian.
            Ok(directory) if may_lend && memory_limit.is_none() => {
                Birth::Borrowing(directory.as_ref().map(AsFd::as_fd))
            }
            _ => Birth::Forked,
        };
        let fork = || {
            let forked = cgroup.map_or_else(os::fork, Cgroup::fork)?;
            memory_limit.iter().filter(|_| forked.is_none()).for_each(MemoryLimit::enter);
            Ok(forked)
        };
        let (pid, loading) = self.launch.start(standard, birth, fork)?;
        Ok(Started { pid, loading, memory_limit })
    }
}
