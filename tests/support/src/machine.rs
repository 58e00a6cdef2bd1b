//! Signals to other processes, and what `/proc` says about them.

use std::collections::BTreeSet;
use std::fs;

use rustix::process::{Pid, Signal, kill_process};

use crate::polling::{check, until};

/// The state letter of a process. `None` if the process does not exist.
pub fn state(pid: u32) -> Option<char> {
    fields(pid)?.first()?.chars().next()
}

/// The state letters of the threads of a process. Empty once it is reaped.
pub fn thread_states(pid: u32) -> Vec<char> {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let stats = threads.filter_map(|thread| fs::read_to_string(thread.path().join("stat")).ok());
    stats.filter_map(|stat| stat.rsplit_once(") ")?.1.chars().next()).collect()
}

/// Whether a process is alive. A zombie is not: its parent may reap it late.
pub fn is_alive(pid: u32) -> bool {
    state(pid).is_some_and(|state| !matches!(state, 'Z' | 'X'))
}

/// Sends a signal to a process, which must exist.
pub fn signal(pid: u32, signal: Signal) {
    kill_process(Pid::from_raw(pid.cast_signed()).unwrap(), signal).unwrap();
}

/// Pauses a process, and waits until all its threads have stopped. A thread in a system call finishes the call first,
/// and may take a lock there.
pub fn stop(pid: u32) {
    signal(pid, Signal::STOP);
    until(|| {
        let states = thread_states(pid);
        check(
            !states.is_empty() && states.iter().all(|state| *state == 'T'),
            format!("{pid}: {states:?}"),
        )
    });
}

/// Kills a process that may have exited already. Its pid must not be reused yet.
pub fn kill(pid: u32) {
    let _ = kill_process(Pid::from_raw(pid.cast_signed()).unwrap(), Signal::KILL);
}

/// The resident heap and stacks of a process. Mapped files are left out: their share depends on the size of the debug build
/// and on the page cache.
pub fn resident_kib(pid: u32) -> u64 {
    memory_field(pid, "RssAnon:")
}

/// The peak resident memory of a process, without the files that it has mapped now.
pub fn peak_kib(pid: u32) -> u64 {
    // In this order, pages that are mapped between the two reads can only lower the result.
    let peak = memory_field(pid, "VmHWM:");
    peak.saturating_sub(memory_field(pid, "RssFile:") + memory_field(pid, "RssShmem:"))
}

fn memory_field(pid: u32, name: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix(name)).unwrap();
    line.trim().trim_end_matches(" kB").parse().unwrap()
}

/// How many entries `/proc/PID/<name>` has: `fd` for descriptors, `task` for threads.
pub fn count(pid: u32, name: &str) -> usize {
    fs::read_dir(format!("/proc/{pid}/{name}")).unwrap().count()
}

/// The open files of a process, such as `/dev/null` or `socket:[123]`. Empty if the process has exited.
pub fn open(pid: u32) -> BTreeSet<String> {
    let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    let links = descriptors.filter_map(|entry| fs::read_link(entry.path()).ok());
    links.map(|link| link.to_string_lossy().into_owned()).collect()
}

/// The children of a process, including zombies.
pub fn children(pid: u32) -> Vec<u32> {
    let parent = pid.to_string();
    all().filter(|pid| fields(*pid).is_some_and(|fields| fields[1] == parent)).collect()
}

/// The parent of a process. `None` if the process has exited.
pub fn parent(pid: u32) -> Option<u32> {
    Some(fields(pid)?[1].parse().unwrap())
}

/// The children of a process, as the kernel lists them. This is faster than [`children`]. Empty if the process has
/// exited.
pub fn born_of(pid: u32) -> Vec<u32> {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let lists =
        threads.filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok());
    lists
        .flat_map(|list| list.split(' ').filter_map(|pid| pid.parse().ok()).collect::<Vec<_>>())
        .collect()
}

/// The pids of all processes.
pub fn all() -> impl Iterator<Item = u32> {
    let processes = fs::read_dir("/proc").unwrap().flatten();
    processes.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

/// The command line of a process. Empty for a zombie.
pub fn words(pid: u32) -> Vec<String> {
    texts(pid, "cmdline")
}

/// The environment with which a process was started. Empty for a zombie.
pub fn environment(pid: u32) -> Vec<String> {
    texts(pid, "environ")
}

fn texts(pid: u32, name: &str) -> Vec<String> {
    let bytes = fs::read(format!("/proc/{pid}/{name}")).unwrap_or_default();
    let texts = bytes.split(|byte| *byte == 0).map(|text| String::from_utf8_lossy(text).into());
    texts.filter(|text: &String| !text.is_empty()).collect()
}

/// The resident memory of a process, and the part of it that comes from no file, in KiB.
pub fn memory_kib(pid: u32) -> Option<(u64, u64)> {
    let rollup = fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).ok()?;
    let of = |field: &str| -> Option<u64> {
        let line = rollup.lines().find_map(|line| line.strip_prefix(field))?;
        line.trim().trim_end_matches(" kB").parse().ok()
    };
    Some((of("Rss:")?, of("Anonymous:")?))
}

/// The fields of `/proc/PID/stat` after the name. The name itself may contain spaces and brackets.
fn fields(pid: u32) -> Option<Vec<String>> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let (_, rest) = stat.rsplit_once(')')?;
    Some(rest.split_ascii_whitespace().map(str::to_owned).collect())
}

/// How often a thread has woken from a wait. The main thread has the id of its process.
pub fn thread_wakeups(thread: u32) -> u64 {
    let status = fs::read_to_string(format!("/proc/{thread}/status")).unwrap_or_default();
    let count = status.lines().find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"));
    count.map_or(0, |count| count.trim().parse().unwrap())
}

/// The sum of [`thread_wakeups`] over the live threads of a process.
pub fn wakeups(pid: u32) -> u64 {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    threads
        .map(|thread| thread_wakeups(thread.file_name().to_str().unwrap().parse().unwrap()))
        .sum()
}

/// Waits until a polling process has woken `times` more often, or has exited.
#[track_caller]
pub fn until_woken(pid: u32, count: fn(u32) -> u64, times: u64) {
    let wanted = count(pid) + times;
    until(|| check(!is_alive(pid) || count(pid) >= wanted, "the process is not polling"));
}
