//! The fork server process, which starts guardians by forking itself.
//!
//! Forking a guardian costs a third of executing one, since nothing has to be loaded and linked again. Guardians
//! inherit the blocked signals and the standard descriptors that are set up here.
//!
//! A worker has many threads, so it cannot fork safely. The fork server is this program, executed once, with one thread.

use std::os::fd::OwnedFd;

use rustix::io::write;
use rustix::process::setsid;

use super::program::run;
use crate::guardian::protocol::messages::FORK_BYTE;
use crate::process::os;

/// The argument that turns the program into a fork server.
pub(crate) const VERB: &str = "__guardian";

/// Runs the fork server until the worker closes the socket on standard input.
pub(crate) fn serve() -> ! {
    os::close_all_others();
    os::hold_back_signals();
    // Guardians are not waited for here. The worker hears of their end through their sockets.
    os::leave_children_to_the_kernel();
    // A new session keeps signals to the worker's process group away.
    let _ = setsid();
    let Ok(socket) = os::leave_standard_input() else { os::exit(1) };
    if write(&socket, &[FORK_BYTE]) != Ok(1) {
        os::exit(0);
    }
    while let Some(conversation) = receive_socket(&socket) {
        // If the fork fails, the worker sees that the socket is closed.
        let is_new_process = os::fork() == Ok(None);
        if is_new_process {
            drop(socket);
            os::keep_children();
            run(&conversation.into());
        }
    }
    os::exit(0)
}

fn receive_socket(socket: &OwnedFd) -> Option<OwnedFd> {
    let mut sockets = Vec::new();
    // Without a free descriptor the kernel drops the socket, and the worker sees that it is closed.
    while sockets.is_empty() {
        os::receive_descriptors(socket, &mut [0], &mut sockets)?;
    }
    sockets.pop()
}
