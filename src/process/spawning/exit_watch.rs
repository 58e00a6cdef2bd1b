//! Waits for a leader to exit without reaping it, and without a signal handler.

use std::os::fd::OwnedFd;
use std::time::Duration;

use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

use super::leader::Leader;
use crate::process::End;
use crate::process::os::hold_process;

/// The pause between two looks if there is no process descriptor.
const POLL: Duration = Duration::from_millis(20);

/// The process descriptor of a leader. Without one, the leader is polled.
pub(crate) struct ExitWatch(Option<AsyncFd<OwnedFd>>);

impl ExitWatch {
    /// Falls back to polling instead of failing, because the process already runs.
    pub(crate) fn new(leader: &Leader) -> Self {
        Self(hold_process(leader.pid).ok().and_then(watch))
    }

    /// Waits for the leader's end. Dropping the future loses nothing.
    pub(crate) async fn exited(&self, leader: &Leader) -> End {
        loop {
            if let Some(end) = leader.look() {
                return end;
            }
            if let Some(descriptor) = &self.0
                && let Ok(mut ready) = descriptor.readable().await
            {
                ready.clear_ready();
            } else {
                tokio::time::sleep(POLL).await;
            }
        }
    }
}

#[expect(
    unsafe_code,
    reason = "tokio has no safe way to watch a descriptor that is not a pipe or a socket"
)]
fn watch(descriptor: OwnedFd) -> Option<AsyncFd<OwnedFd>> {
    // SAFETY: the `AsyncFd` owns the descriptor and lends it out only by shared reference. So
    // nothing can close or replace the descriptor while it is registered.
    unsafe { AsyncFd::register_with_interest(descriptor, Interest::READABLE) }.ok()
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::CommandExt;
    use std::process::{Command, Stdio};

    use rustix::process::Pid;

    use super::*;

    #[tokio::test]
    async fn descriptor_and_polling_see_the_same_end() -> std::io::Result<()> {
        for poll in [false, true] {
            let mut child = Command::new("/bin/sh");
            child.args(["-c", "read line; exit 7"]).stdin(Stdio::piped()).process_group(0);
            let mut child = child.spawn()?;
            let leader = Leader::new(Pid::from_child(&child));
            let watch = if poll { ExitWatch(None) } else { ExitWatch::new(&leader) };
            assert_eq!(cfg!(target_os = "linux") && !poll, watch.0.is_some());
            let early = tokio::time::timeout(POLL * 2, watch.exited(&leader)).await;
            assert!(early.is_err(), "{early:?}");
            drop(child.stdin.take());
            assert_eq!(watch.exited(&leader).await, End::Exited(7));
            assert_eq!(watch.exited(&leader).await, End::Exited(7), "looking does not reap");
            leader.kill_and_reap();
            assert_eq!(watch.exited(&leader).await, End::Lost);
        }
        Ok(())
    }
}
