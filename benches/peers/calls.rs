//! The system calls of one plain task, counted with `strace`.

use std::collections::{BTreeMap, HashSet};

use testkit::processes::STRETCH;

use crate::home::{Home, installed, silent_task, timed};
use crate::{Measured, Setup};

const TASKS: usize = 20;

/// The number of these calls depends on time and on the allocator.
const WAITING: &str = "!futex,epoll_wait,epoll_pwait,poll,ppoll,nanosleep,clock_nanosleep,sched_yield,getpid,\
    brk,mmap,munmap,mprotect,madvise";

/// Prints the calls of a usual task on SQLite, by name.
pub(crate) fn of_a_task(setup: &Setup) -> Measured<()> {
    let Some(strace) = installed("strace") else { return Ok(()) };
    println!("system calls of a plain task");
    for (suffix, program) in &setup.programs {
        let home = Home::new(setup, program, None)?;
        home.write_tasks(TASKS, silent_task)?;
        home.time("submit --from tasks")?;
        let mut traced = home.command(&strace);
        traced.args(format!("-f -qq -y -o trace -e signal=none -e trace={WAITING}").split(' '));
        traced.arg(program).args(["worker", "--until-empty", "-j", "1"]);
        timed(traced.env("PATH", "/usr/bin:/bin").envs([STRETCH]))?;

        let trace = std::fs::read_to_string(home.path.join("trace"))?;
        let mut tasks = calls_by_task(&trace);
        if tasks.len() != TASKS {
            return Err(format!("the trace has {} tasks, and not {TASKS}", tasks.len()).into());
        }
        // The worker's periodic work falls into some tasks.
        tasks.sort_by_key(|calls| calls.values().sum::<usize>());
        let usual = &tasks[TASKS / 3];
        println!("  leasehold{suffix}: {} {usual:?}", usual.values().sum::<usize>());
    }
    Ok(())
}

/// The calls of the worker and its helpers from the start of each task to that of the next, by name.
///
/// The task's own program is left out. So are the wake-ups of threads and the files of the store, which a worker also polls.
fn calls_by_task(trace: &str) -> Vec<BTreeMap<&str, usize>> {
    let mut tasks = Vec::new();
    let mut programs = HashSet::new();
    for line in trace.lines().filter(|line| !line.contains("resumed>")) {
        let Some((process, call)) = line.split_once(' ') else { continue };
        let Some((name, arguments)) = call.trim_start().split_once('(') else { continue };
        if name == "execve" && arguments.contains("/true\"") {
            programs.insert(process);
            tasks.push(BTreeMap::new());
        }
        let is_left_out = programs.contains(process)
            || ["queue.db", "[eventfd]", "inotify"].iter().any(|file| arguments.contains(file));
        if !is_left_out && let Some(calls) = tasks.last_mut() {
            *calls.entry(name).or_default() += 1;
        }
    }
    tasks
}
