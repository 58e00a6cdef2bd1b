//! Facts about one process. It may end at any moment, and its id may be reused.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use super::machine::bytes_in;

/// Some fields of `/proc/PID/stat`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stat {
    /// Not a zombie.
    pub is_alive: bool,
    pub parent: i32,
    pub group: i32,
    /// The start time in clock ticks. Together with the process id it identifies one process, although ids are reused.
    pub started: u64,
}

/// Returns nothing if the process is gone.
pub(crate) fn stat_of(pid: i32) -> Option<Stat> {
    parse(&fs::read(format!("/proc/{pid}/stat")).ok()?)
}

/// Reads `pid (name) state parent group ...`. The name can contain any byte, even `)`.
fn parse(stat: &[u8]) -> Option<Stat> {
    let end = stat.iter().rposition(|byte| *byte == b')')?;
    let mut fields = std::str::from_utf8(&stat[end + 1..]).ok()?.split_ascii_whitespace();
    Some(Stat {
        is_alive: !matches!(fields.next()?, "Z" | "X"),
        parent: fields.next()?.parse().ok()?,
        group: fields.next()?.parse().ok()?,
        started: fields.nth(16)?.parse().ok()?,
    })
}

/// Returns the ids of all processes.
pub(crate) fn processes() -> io::Result<impl Iterator<Item = i32>> {
    let entries = fs::read_dir("/proc")?.flatten();
    Ok(entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()))
}

/// Returns the children of a process, including zombies. Empty if the kernel does not list them.
pub(crate) fn children_of(pid: i32) -> Vec<i32> {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let lists = threads.map(|thread| fs::read_to_string(thread.path().join("children")));
    // The kernel writes a blank after each number, so the lists can be joined.
    let children: String = lists.flatten().collect();
    children.split_ascii_whitespace().filter_map(|pid| pid.parse().ok()).collect()
}

/// The first child of its first thread.
///
/// # Errors
/// The process is gone, or the kernel does not list children.
pub fn first_child_of(pid: i32) -> io::Result<Option<i32>> {
    let children = fs::read_to_string(format!("/proc/{pid}/task/{pid}/children"))?;
    Ok(children.split(' ').next().and_then(|child| child.parse().ok()))
}

/// Its command line.
///
/// # Errors
/// The process is gone.
pub fn arguments_of(pid: i32) -> io::Result<Vec<String>> {
    let line = fs::read(format!("/proc/{pid}/cmdline"))?;
    Ok(String::from_utf8_lossy(&line).split_terminator('\0').map(str::to_owned).collect())
}

/// The variables that a process was started with.
#[derive(Debug, Default)]
pub struct Environment(Vec<u8>);

impl Environment {
    /// Reads them.
    ///
    /// # Errors
    /// The process is gone, or belongs to another user.
    pub fn of(pid: i32) -> io::Result<Environment> {
        fs::read(format!("/proc/{pid}/environ")).map(Environment)
    }

    /// Each name with its value.
    pub fn variables(&self) -> impl Iterator<Item = (&OsStr, &OsStr)> {
        self.0.split(|byte| *byte == 0).filter_map(|entry| {
            let mut parts = entry.splitn(2, |byte| *byte == b'=').map(OsStr::from_bytes);
            parts.next().zip(parts.next())
        })
    }

    /// The value of one variable.
    pub fn get(&self, name: &str) -> Option<&OsStr> {
        self.variables().find_map(|(own, value)| (own == name).then_some(value))
    }
}

/// The first 15 bytes of the name of its program.
pub(crate) fn name_of(pid: i32) -> Option<String> {
    let name = fs::read(format!("/proc/{pid}/comm")).ok()?;
    Some(String::from_utf8_lossy(&name).trim_end().to_owned())
}

/// The file of its program. If that was replaced since, the path does not exist.
pub fn program_of(pid: i32) -> Option<PathBuf> {
    fs::read_link(format!("/proc/{pid}/exe")).ok()
}

pub(crate) fn directory_of(pid: i32) -> Option<PathBuf> {
    fs::read_link(format!("/proc/{pid}/cwd")).ok()
}

/// An open descriptor of a process.
pub(crate) struct OpenFile {
    pid: i32,
    number: std::ffi::OsString,
    /// A deleted file has a suffix. Use only this name, since `stat` would block on a file of a dead mount.
    pub path: PathBuf,
}

impl OpenFile {
    /// Whether the descriptor holds a `flock` on this inode.
    pub fn has_lock(&self, inode: u64) -> bool {
        let info = format!("/proc/{}/fdinfo/{}", self.pid, self.number.display());
        fs::read_to_string(info).is_ok_and(|info| shows_lock(&info, inode))
    }
}

fn shows_lock(info: &str, inode: u64) -> bool {
    let file = format!(":{inode}");
    info.lines().filter_map(|line| line.strip_prefix("lock:")).any(|lock| {
        let mut fields = lock.split_ascii_whitespace();
        fields.any(|field| field == "FLOCK") && fields.any(|field| field.ends_with(&file))
    })
}

/// Fails if the process cannot be examined.
pub(crate) fn open_files_of(pid: i32) -> io::Result<impl Iterator<Item = OpenFile>> {
    let entries = fs::read_dir(format!("/proc/{pid}/fd"))?.flatten();
    Ok(entries.filter_map(move |entry| {
        Some(OpenFile { pid, number: entry.file_name(), path: fs::read_link(entry.path()).ok()? })
    }))
}

/// Its cgroups, one `ID:CONTROLLERS:PATH` on each line. Empty if the process is gone.
pub fn cgroups_of(pid: i32) -> String {
    fs::read_to_string(format!("/proc/{pid}/cgroup")).unwrap_or_default()
}

/// Zombies have no memory.
pub(crate) fn resident_bytes_of(pid: i32) -> Option<u64> {
    bytes_in(&fs::read_to_string(format!("/proc/{pid}/status")).ok()?, "VmRSS:")
}

/// The number of `set_tag`. A zombie still has it.
pub(crate) fn tag_of(pid: i32) -> Option<u64> {
    let limits = fs::read_to_string(format!("/proc/{pid}/limits")).ok()?;
    let values = limits.lines().find_map(|line| line.strip_prefix("Max file locks"))?;
    values.split_ascii_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stat_shows_parent_group_and_start_time() {
        let mut child = std::process::Command::new("sleep").arg("60").spawn().unwrap();
        let stat = stat_of(child.id().cast_signed()).unwrap();
        assert_eq!(stat.parent, std::process::id().cast_signed());
        assert_eq!(stat.group, rustix::process::Pid::as_raw(crate::process::os::group_of(None)));
        let ours = stat_of(std::process::id().cast_signed()).unwrap();
        assert!(0 < ours.started && ours.started <= stat.started, "{ours:?} {stat:?}");
        child.kill().unwrap();
        child.wait().unwrap();
    }

    #[test]
    fn a_process_name_cannot_fake_the_other_fields() {
        let rest = "9 0 -1 0 0 0 0 0 0 0 0 0 0 0 0 0 5";
        let is_member = |stat: &str| {
            parse(format!("{stat} {rest}").as_bytes())
                .is_some_and(|stat| stat.is_alive && stat.group == 6)
        };
        assert!(is_member("7 (sh) S 1 6"));
        assert!(is_member("7 (a) Z 1 0 (b)) R 1 6"));
        assert!(!is_member("7 (sh) Z 1 6"));
        assert!(!is_member("7 (x) S 1 6 9 0) S 1 0"));
        assert!(!is_member(""));
    }

    #[test]
    fn memory_is_in_kib_and_zombies_have_none() {
        assert_eq!(bytes_in("Name:\tsh\nVmRSS:\t    1234 kB\n", "VmRSS:"), Some(1_263_616));
        assert_eq!(bytes_in("Name:\tsh\nState:\tZ (zombie)\n", "VmRSS:"), None);
        assert_eq!(bytes_in("MemTotal:     16 kB\nMemFree: 1 kB\n", "MemTotal:"), Some(16_384));
    }

    #[test]
    fn fdinfo_shows_the_lock() {
        let info = "pos:\t0\nflags:\t0100001\nmnt_id:\t27\nino:\t77\n";
        let lock = "lock:\t1: FLOCK  ADVISORY  WRITE 27526 fe:00:77 0 EOF\n";
        assert!(!shows_lock(info, 77));
        assert!(shows_lock(&format!("{info}{lock}"), 77));
        assert!(!shows_lock(&format!("{info}{lock}"), 7));
        let other = lock.replace("FLOCK", "POSIX");
        assert!(!shows_lock(&format!("{info}{other}"), 77));
    }
}
