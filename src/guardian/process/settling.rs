//! What a guardian puts off until its task turns out to be a long one.
//!
//! Most files of an attempt serve only readers and later workers. A task that is over in a moment has neither, and creating
//! these files would cost as much as running it.

use std::os::fd::{AsFd, BorrowedFd};

use rustix::io::Errno;
use rustix::process::chdir;

use super::oom::machine_kills;
use super::output::{Order, Output, create, write_all};
use super::watch::Watch;
use super::{clock_now, opening};
use crate::guardian::protocol::files::{TOKEN, hex};
use crate::process::os;

/// A task that runs for longer than this is a long one, in nanoseconds.
pub(super) const SHORT_TASK: u64 = 100_000_000;
/// The pause before another try to create the files, in nanoseconds.
const RETRY_PAUSE: u64 = 1_000_000_000;

impl Watch {
    /// Prepares for a long task, or for another worker. From now on this guardian serves no other attempt.
    pub(crate) fn settle(&mut self) {
        if self.settles_at.take().is_none() {
            return;
        }
        self.heritage = None;
        self.earlier_oom_kills = self.earlier_oom_kills.or_else(|| machine_kills(&mut self.buffer));
        // Leaves the worker's directory, so that its file system can be unmounted.
        let _ = chdir("/");
        if self.listener.is_none() && self.make_deferred_files().is_err() {
            self.settles_at = Some(clock_now().saturating_add(RETRY_PAUSE));
        }
        os::give_memory_back();
    }

    fn make_deferred_files(&mut self) -> Result<(), Errno> {
        let directory = self.directory.as_fd();
        if let Some(cgroup) = &self.tree.cgroup {
            cgroup.link(directory);
        }
        // The first output tries again.
        let _ = make_logs(directory, &mut self.outputs, &mut self.order);
        // `run.json` has the token too. This copy counts if that file is damaged.
        if let Ok(file) = create(directory, TOKEN.as_bytes()) {
            write_all(file.as_fd(), hex(&self.terms.token).as_bytes(), 0);
        }
        self.listener = Some(opening::listener(directory)?);
        Ok(())
    }
}

/// Creates the logs and the file of their order, unless they exist.
pub(super) fn make_logs(
    directory: BorrowedFd<'_>,
    outputs: &mut [Output; 2],
    order: &mut Order,
) -> Result<(), Errno> {
    outputs.iter_mut().try_for_each(|output| output.make_file(directory))?;
    order.make_file(directory)
}
