//! Identifies the other end of a TCP connection within this machine.

use std::net::SocketAddr;

use rustix::process::geteuid;

use super::os::procfs::{Environment, open_files_of, processes, stat_of, tcp_socket};
use super::tag::{Tag, VARIABLES};

/// Whether the client is a program of this user that no task has started. False if `/proc` cannot prove it. This blocks.
pub fn is_users_own(client: SocketAddr, server: SocketAddr) -> bool {
    let Some(socket) = tcp_socket(client, server, geteuid().as_raw()) else { return false };
    let holds_it =
        |pid: &i32| open_files_of(*pid).is_ok_and(|mut all| all.any(|it| it.path == socket));
    let holders: Vec<i32> = processes().into_iter().flatten().filter(holds_it).collect();
    !holders.is_empty() && holders.into_iter().all(is_outside_tasks)
}

/// A sandboxed command can drop the task's variables and its tag, but the agent above it still has them.
fn is_outside_tasks(mut pid: i32) -> bool {
    while pid > 1 {
        let is_task = Environment::of(pid).is_ok_and(|it| it.get(VARIABLES[0]).is_some());
        match stat_of(pid) {
            Some(stat) if !is_task && Tag::of_process(pid).is_none() => pid = stat.parent,
            _ => return false,
        }
    }
    true
}
