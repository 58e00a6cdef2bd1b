//! Starts the task's process.

use std::ffi::CString;
use std::os::fd::{AsFd, OwnedFd};

use rustix::io::Errno;
use rustix::process::{Pid, getpid};

use super::cgroup::Cgroup;
use super::memory_limit::MemoryLimit;
use crate::guardian::protocol::spec::{Decoder, Reuse, Terms};
use crate::process::launch::Launch;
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
    /// Ends without data once the program runs. Otherwise it holds the failed step and the errno.
    pub(crate) exec_result: OwnedFd,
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
            // A worker that is older than this guardian sends neither.
            cgroup: decoder.string().unwrap_or_default().into(),
            reuse: decoder.reuse().unwrap_or_default(),
            memory: decoder.string().map(CString::from).zip(decoder.number()),
        })
    }

    /// Starts the task's process with this standard input, output and error.
    pub(crate) fn start(
        self,
        [stdin, stdout, stderr]: [OwnedFd; 3],
        cgroup: Option<&Cgroup>,
    ) -> Result<Started, Errno> {
        let (exec_result, report) = os::pipe(false)?;
        let (descriptors, guardian) = ([stdin, stdout, stderr, report], getpid());
        let memory_limit =
            self.memory.as_ref().and_then(|(path, bytes)| MemoryLimit::create(path, *bytes));
        match cgroup.map_or_else(os::fork, Cgroup::fork)? {
            Some(pid) => Ok(Started { pid, exec_result, memory_limit }),
            None => {
                memory_limit.iter().for_each(MemoryLimit::enter);
                self.launch.run(descriptors.each_ref().map(AsFd::as_fd), guardian)
            }
        }
    }
}
