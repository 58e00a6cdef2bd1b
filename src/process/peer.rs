//! Identifies the other end of a TCP connection within this machine.

use std::fs;
use std::net::{IpAddr, SocketAddr};

use rustix::process::geteuid;

use super::children::{processes, stat_of};
use super::tag::{Tag, VARIABLES};

/// Whether the client is a program of this user that no task has started. False if `/proc` cannot prove it. This blocks.
pub fn is_users_own(client: SocketAddr, server: SocketAddr) -> bool {
    let Some(socket) = own_socket(client, server) else { return false };
    let holds_it = |pid: &i32| {
        let mut files = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
        files.any(|file| fs::read_link(file.path()).is_ok_and(|it| it.as_os_str() == &*socket))
    };
    let holders: Vec<i32> = processes().into_iter().flatten().filter(holds_it).collect();
    !holders.is_empty() && holders.into_iter().all(is_outside_tasks)
}

/// The client's socket as `/proc/PID/fd` names it, if this user has created it.
fn own_socket(client: SocketAddr, server: SocketAddr) -> Option<String> {
    let listed = |address: SocketAddr| match address.ip() {
        IpAddr::V4(ip) => {
            Some(format!("{:08X}:{:04X}", u32::from_ne_bytes(ip.octets()), address.port()))
        }
        IpAddr::V6(_) => None,
    };
    let wanted = [listed(client)?, listed(server)?, geteuid().as_raw().to_string()];
    fs::read_to_string("/proc/net/tcp").ok()?.lines().find_map(|line| {
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            [_, from, to, _, _, _, _, user, _, inode, ..] if wanted == [from, to, user] => {
                Some(format!("socket:[{inode}]"))
            }
            _ => None,
        }
    })
}

/// A sandboxed command can drop the task's variables and its tag, but the agent above it still has them.
fn is_outside_tasks(mut pid: i32) -> bool {
    let mark = format!("{}=", VARIABLES[0]);
    while pid > 1 {
        let variables = fs::read(format!("/proc/{pid}/environ")).unwrap_or_default();
        let is_task = variables.split(|byte| *byte == 0).any(|it| it.starts_with(mark.as_bytes()));
        match stat_of(pid) {
            Some(stat) if !is_task && Tag::of_process(pid).is_none() => pid = stat.parent,
            _ => return false,
        }
    }
    true
}
