//! The cost of one command, and of a worker that has nothing to do.

use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use leasehold::internal::clock::{Clock, SystemClock};

use crate::home::{Home, Killed, installed, timed};
use crate::{Contestant, Measured, Setup};

const ROUNDS: usize = 100;
/// The time for a worker to finish what the last measurement began.
const REST: Duration = Duration::from_millis(30);

pub(crate) fn start(setup: &Setup) -> Measured<()> {
    let home = &Home::bare(setup)?;
    let pueue = installed("pueue").map(|path| ("pueue".to_owned(), path));
    let own =
        setup.programs.iter().map(|(suffix, path)| (format!("leasehold{suffix}"), path.clone()));
    let version = |(name, path)| -> Contestant<'_> {
        (name, Box::new(move || Ok(1e3 * timed(home.command(&path).arg("--version"))?.0)))
    };
    let all: Vec<_> = pueue.into_iter().chain(own).map(version).collect();
    setup.compare("--version, ms", ROUNDS, &all)?;

    for (engine, server) in &setup.engines {
        let mut homes = Vec::new();
        // The baseline comes first, so that the ratios refer to it.
        for (suffix, program) in setup.programs.iter().rev() {
            let home = Home::new(setup, program, server.as_deref())?;
            submit(&home)?;
            homes.push((format!("{engine}{suffix}"), home));
        }
        let each = |measure: fn(&Home) -> Measured| -> Vec<Contestant<'_>> {
            let names = homes.iter().map(|(name, _)| name.clone());
            let measures = homes.iter().map(|(_, home)| -> Box<dyn Fn() -> Measured + '_> {
                Box::new(move || Ok(1e3 * measure(home)?))
            });
            names.zip(measures).collect()
        };
        setup.compare("one submit without a worker, ms", ROUNDS, &each(submit))?;
        let _workers = homes.iter().map(|(_, home)| worker(home)).collect::<Measured<Vec<_>>>()?;
        setup.compare("one submit beside a worker, ms", ROUNDS, &each(submit))?;
        setup.compare("from the start of submit to the task, ms", ROUNDS, &each(until_started))?;
    }
    Ok(())
}

/// Submits a task that no worker can run, so that its start does not compete for the processors.
fn submit(home: &Home) -> Measured {
    sleep(REST);
    home.time("submit --needs nothing-has-this command -- true")
}

fn worker(home: &Home) -> Measured<Killed> {
    let worker = Killed(home.leasehold("worker --log error").spawn()?);
    home.time("submit --wait command -- true")?;
    Ok(worker)
}

/// Returns the seconds until the first instruction of a task.
fn until_started(home: &Home) -> Measured {
    let file = home.path.join("began");
    // The task is long enough to need a new guardian each time, as real ones are.
    let script = format!("echo $EPOCHREALTIME > {}; exec sleep 0.11", file.display());
    let began = SystemClock.now();
    timed(home.leasehold("submit command -- bash -c").arg(script))?;
    let started = time_in(&file)?;
    std::fs::remove_file(file)?;
    sleep(Duration::from_millis(110) + REST);
    Ok(started - began)
}

/// Waits until the file contains a timestamp, and returns it.
fn time_in(file: &Path) -> Measured {
    let began = Instant::now();
    while began.elapsed() < Duration::from_secs(60) {
        sleep(Duration::from_millis(20));
        if let Some(line) = std::fs::read_to_string(file).unwrap_or_default().strip_suffix('\n') {
            return Ok(line.replace(',', ".").parse()?);
        }
    }
    Err("the task has not started".into())
}

/// Measures idle workers side by side.
pub(crate) fn idle(setup: &Setup) -> Measured<()> {
    let mut workers = Vec::new();
    for (suffix, program) in &setup.programs {
        workers.push((suffix, worker(&Home::new(setup, program, None)?)?));
    }
    let seconds = setup.size(20) as u64;
    // Give idle threads time to exit.
    sleep(Duration::from_secs(seconds * 3 / 5));
    let before =
        workers.iter().map(|(_, worker)| cpu_seconds(worker)).collect::<Measured<Vec<_>>>()?;
    sleep(Duration::from_secs(seconds));
    for ((suffix, worker), before) in workers.iter().zip(before) {
        let percent = 100.0 * (cpu_seconds(worker)? - before) / seconds as f64;
        let status = std::fs::read_to_string(format!("/proc/{}/status", worker.0.id()))?;
        let resident =
            status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.strip_suffix("kB"));
        let mib = resident.ok_or("the worker has ended")?.trim().parse::<f64>()? / 1024.0;
        println!("an idle worker{suffix}: {percent:.2} % of a core, {mib:.1} MiB");
    }
    Ok(())
}

/// A worker with a long queue of which no task fits, either because the tasks are too large or because another has the memory.
pub(crate) fn unfit(setup: &Setup) -> Measured<()> {
    let (count, seconds) = (setup.size(100_000), setup.size(60) as u64);
    for (engine, server) in &setup.engines {
        for (case, capacity) in [("too large", "512M"), ("waiting for memory", "64G")] {
            let home = Home::new(setup, &setup.programs[0].1, server.as_deref())?;
            let worker =
                Killed(home.leasehold(&format!("worker --log error --mem {capacity}")).spawn()?);
            // The task ends with the worker.
            let script = format!("while kill -0 {}; do sleep 1; done 2>&-", worker.0.id());
            timed(home.leasehold(&format!("add --mem {capacity} -- bash -c")).arg(script))?;
            let rows = format!("--each gib=1..10 --each seed=1..{}", count / 10);
            home.time(&format!("add {rows} --mem {{gib}}G -- true {{seed}}"))?;
            sleep(Duration::from_secs(seconds / 10));
            let before = cpu_seconds(&worker)?;
            sleep(Duration::from_secs(seconds));
            let percent = 100.0 * (cpu_seconds(&worker)? - before) / seconds as f64;
            home.check("completed", 0)?;
            println!(
                "a worker on {engine} with {count} tasks {case}: {percent:.2} % of a core (goal: under 2)"
            );
        }
    }
    Ok(())
}

/// The processor time of the threads that the process has now.
fn cpu_seconds(process: &Killed) -> Measured {
    let mut nanoseconds = 0.0;
    for thread in std::fs::read_dir(format!("/proc/{}/task", process.0.id()))? {
        let figures = std::fs::read_to_string(thread?.path().join("schedstat")).unwrap_or_default();
        nanoseconds +=
            figures.split(' ').next().and_then(|first| first.parse().ok()).unwrap_or(0.0);
    }
    Ok(nanoseconds / 1e9)
}
