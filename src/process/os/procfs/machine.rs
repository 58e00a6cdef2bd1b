//! Facts about this machine.

use std::fs;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

/// The machine's counters of memory events, one `NAME COUNT` on each line.
pub(crate) const MEMORY_EVENTS: &str = "/proc/vmstat";
/// Where the kernel lists the processes.
pub(crate) const PROCESSES: &str = "/proc";
/// Where the kernel describes the hardware.
pub(crate) const HARDWARE: &str = "/sys";

/// Identifies this boot of the machine.
pub(crate) fn boot_id() -> io::Result<String> {
    Ok(fs::read_to_string("/proc/sys/kernel/random/boot_id")?.trim().to_owned())
}

pub(crate) fn installed_memory() -> Option<u64> {
    bytes_in(&fs::read_to_string("/proc/meminfo").ok()?, "MemTotal:")
}

/// Reads a line such as `MemTotal: 16 kB`.
pub(super) fn bytes_in(text: &str, name: &str) -> Option<u64> {
    let line = text.lines().find_map(|line| line.strip_prefix(name))?;
    line.split_whitespace().next()?.parse::<u64>().ok()?.checked_mul(1024)
}

/// Whether AppArmor keeps ordinary users from creating namespaces, as on Ubuntu.
pub(crate) fn restricts_namespaces() -> bool {
    let rule = fs::read("/proc/sys/kernel/apparmor_restrict_unprivileged_userns");
    rule.is_ok_and(|rule| rule.starts_with(b"1"))
}

/// The paths to which Unix sockets were bound.
pub(crate) fn unix_sockets() -> Vec<String> {
    let table = fs::read("/proc/net/unix").unwrap_or_default();
    let table = String::from_utf8_lossy(&table);
    table.lines().filter_map(|line| Some(line[line.find(" /")? + 1..].to_owned())).collect()
}

/// The TCP sockets that listen, each with its port. They have the names that open files have.
pub(crate) fn tcp_listeners() -> Vec<(PathBuf, u16)> {
    const LISTENING: &str = "0A";
    let tables = ["tcp", "tcp6"]
        .map(|name| fs::read_to_string(format!("/proc/net/{name}")).unwrap_or_default());
    let listener = |line: &str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let port = u16::from_str_radix(fields.get(1)?.rsplit(':').next()?, 16).ok()?;
        let socket = socket_name(fields.get(9)?);
        (fields[3] == LISTENING).then_some((socket, port))
    };
    tables.iter().flat_map(|table| table.lines()).filter_map(listener).collect()
}

/// The socket of this user that connects these IPv4 addresses, with the name that it has as an open file.
pub(crate) fn tcp_socket(from: SocketAddr, to: SocketAddr, user: u32) -> Option<PathBuf> {
    let listed = |address: SocketAddr| match address.ip() {
        IpAddr::V4(ip) => {
            Some(format!("{:08X}:{:04X}", u32::from_ne_bytes(ip.octets()), address.port()))
        }
        IpAddr::V6(_) => None,
    };
    let wanted = [listed(from)?, listed(to)?, user.to_string()];
    fs::read_to_string("/proc/net/tcp").ok()?.lines().find_map(|line| {
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            [_, from, to, _, _, _, _, user, _, inode, ..] if wanted == [from, to, user] => {
                Some(socket_name(inode))
            }
            _ => None,
        }
    })
}

fn socket_name(inode: &str) -> PathBuf {
    format!("socket:[{inode}]").into()
}
