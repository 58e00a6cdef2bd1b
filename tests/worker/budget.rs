//! What one plain task may cost. These tests count, and do not time.
//!
//! If a change needs more, find out with `cargo bench --bench peers -- run` what it costs before you raise a number.

use std::collections::{BTreeMap, HashSet};
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::time::Duration;

use diesel::connection::{InstrumentationEvent, set_default_instrumentation};
use leasehold::process::GuardianProgram;
use leasehold::{Runtime, RuntimeConfig, Supervision};
use testkit::bench::{Bench, command};
use testkit::places::{Engine, all_engines};
use testkit::polling::{check, until};
use testkit::processes::unhurried;
use testkit::skips::skip;

const SYSTEM_CALLS: usize = 127;
const SQLITE_STATEMENTS: usize = 13;
const POSTGRES_STATEMENTS: usize = 1;
const TASKS: usize = 20;

/// The number of these calls depends on time and on the allocator.
const WAITING: &str = "!futex,epoll_wait,epoll_pwait,poll,ppoll,nanosleep,clock_nanosleep,sched_yield,getpid,\
    brk,mmap,munmap,mprotect,madvise";

fn is_within(budget: usize, count: usize) -> bool {
    count * 10 <= budget * 11
}

fn submit_plain_tasks(bench: &Bench) {
    bench.submit_all(&vec![command("true", &[]); TASKS]);
}

/// The calls of the worker and its helpers from the start of each task to that of the next, by name.
///
/// The task's own program is left out. So are the wake-ups of threads and the files of the store, which a worker also polls.
fn calls_by_task<'t>(trace: &'t str, store: &str) -> Vec<BTreeMap<&'t str, usize>> {
    let (mut tasks, mut programs) = (Vec::new(), HashSet::new());
    for line in trace.lines().filter(|line| !line.contains("resumed>")) {
        let Some((process, call)) = line.split_once(' ') else { continue };
        let Some((name, arguments)) = call.trim_start().split_once('(') else { continue };
        if name == "execve" && arguments.contains("/true\"") {
            programs.insert(process);
            tasks.push(BTreeMap::new());
        }
        let is_left_out = [store, "[eventfd]", "inotify"].iter().any(|it| arguments.contains(it));
        if let Some(calls) =
            tasks.last_mut().filter(|_| !is_left_out && !programs.contains(process))
        {
            *calls.entry(name).or_default() += 1;
        }
    }
    tasks
}

#[test]
fn a_plain_task_keeps_its_budget_of_system_calls() {
    if Command::new("strace").arg("-V").output().is_err() {
        return skip("the budget of system calls: there is no strace");
    }
    unhurried(|| {
        let bench = Bench::new(Engine::Sqlite);
        submit_plain_tasks(&bench);
        let tracing = format!("-f -qq -y -o trace -e signal=none -e trace={WAITING}");
        let worker = [env!("CARGO_BIN_EXE_leasehold"), "worker", "--until-empty", "-j", "1"];
        let mut traced = bench.program_at(Path::new("strace"), tracing.split(' ').chain(worker));
        let output = traced.env("PATH", "/usr/bin:/bin").output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let trace = std::fs::read_to_string(bench.file("trace")).unwrap();
        let mut tasks = calls_by_task(&trace, bench.place.url.rsplit('/').next().unwrap());
        assert_eq!(tasks.len(), TASKS);
        tasks.sort_by_key(|calls| calls.values().sum::<usize>());
        let usual = &tasks[TASKS / 3];
        let count = usual.values().sum();
        println!("{count} system calls: {usual:?}");
        assert!(is_within(SYSTEM_CALLS, count), "{count} system calls: {usual:?}");
        assert!(count > SYSTEM_CALLS * 3 / 4, "lower the budget to {count}");
    });
}

static STATEMENTS: Mutex<Vec<String>> = Mutex::new(Vec::new());

fn record(event: InstrumentationEvent<'_>) {
    if let InstrumentationEvent::StartQuery { query, .. } = event {
        STATEMENTS.lock().unwrap().push(query.to_string());
    }
}

/// Runs the queued tasks. Returns the fewest statements from one outcome to the next, since others also fall between some.
fn statements_of_a_task(bench: &Bench) -> Vec<String> {
    let mut config = RuntimeConfig::new(bench.place.store_url());
    config.allow_commands(["true"]);
    config.concurrency = 1;
    config.supervision = Supervision::guardians(bench.file("guarded"));
    if let Supervision::Guardians { program, .. } = &mut config.supervision {
        *program = Some(GuardianProgram::at(env!("CARGO_BIN_EXE_leasehold")));
    }
    STATEMENTS.lock().unwrap().clear();
    let runtime = Runtime::start(config).unwrap();
    bench.until_all("completed");
    runtime.handle().shut_down_now();
    runtime.join(Duration::MAX).unwrap();
    let mut all = std::mem::take(&mut *STATEMENTS.lock().unwrap());
    // Polls depend on time.
    all.retain(|sql| !sql.contains("data_version"));
    let ends = all
        .iter()
        .enumerate()
        .filter(|(_, sql)| sql.contains("INSERT INTO") && sql.contains("leasehold_attempts"));
    let ends: Vec<usize> = ends.map(|(place, _)| place).collect();
    let tasks = ends.windows(2).map(|pair| &all[pair[0]..pair[1]]);
    tasks.min_by_key(|statements| statements.len()).unwrap().to_vec()
}

#[test]
fn a_plain_task_keeps_its_budget_of_statements() {
    unhurried(|| {
        // The test's own connections are older, so their statements do not count.
        let benches: Vec<Bench> = all_engines().into_iter().map(Bench::new).collect();
        set_default_instrumentation(|| Some(Box::new(record))).unwrap();
        for bench in &benches {
            let budget = match bench.place.engine {
                Engine::Sqlite => SQLITE_STATEMENTS,
                Engine::Postgres => POSTGRES_STATEMENTS,
            };
            // On a busy machine, what the worker knows of the queue may expire before each claim.
            until(|| {
                submit_plain_tasks(bench);
                let statements = statements_of_a_task(bench);
                println!("{}: {} statements", bench.engine(), statements.len());
                check(is_within(budget, statements.len()), format!("{statements:#?}"))
            });
        }
    });
}
