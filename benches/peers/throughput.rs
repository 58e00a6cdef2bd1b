//! Tasks per second.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use crate::home::{Home, Killed, installed, silent_task, timed};
use crate::{Contestant, Measured, Setup, floor};

/// Runs `true`, 8 at once, from the submit to the last end.
pub(crate) fn run(setup: &Setup) -> Measured<()> {
    let count = setup.size(2000);
    let script = |name: &str, script: String| -> Contestant<'_> {
        let measure = move || {
            let (seconds, said) = timed(Home::bare(setup)?.command("sh").args(["-ec", &script]))?;
            let own = said.split_once("seconds=").and_then(|(_, rest)| rest.trim().parse().ok());
            Ok(count as f64 / own.unwrap_or(seconds))
        };
        (name.into(), Box::new(measure))
    };
    let mut all = vec![script("xargs", format!("seq {count} | xargs -P8 -n1 true"))];
    for (suffix, program) in &setup.programs {
        for (engine, server) in &setup.engines {
            for supervision in ["guardians", "direct"] {
                let measure = move || {
                    let home = Home::new(setup, program, server.as_deref())?;
                    Ok(count as f64 / drain(&home, supervision, count)?)
                };
                all.push((format!("{engine}, {supervision}{suffix}"), Box::new(measure)));
            }
        }
    }
    for (engine, server) in &setup.engines {
        let measure = move || {
            let home = Home::new(setup, &setup.programs[0].1, server.as_deref())?;
            Ok(count as f64 / drain_by(&home, count, floor::work)?)
        };
        all.push((format!("{engine}, the floor"), Box::new(measure)));
    }
    if installed("tsp").is_some() {
        let queue = format!("for _ in $(seq {count}); do tsp true; done");
        all.push(script(
            "task-spooler",
            format!("export TS_SOCKET=ts; tsp -S 8; {queue}; tsp -w; tsp -K"),
        ));
    }
    if installed("parallel").is_some() {
        all.push(script(
            "GNU parallel",
            format!("seq {count} | parallel -j8 --joblog log /bin/true"),
        ));
    }
    if installed("pueued").is_some() {
        all.push(("pueue, 100 tasks".into(), Box::new(|| pueue(setup, setup.size(100)))));
    }
    if let Some((name, command)) = std::env::var("PEER").unwrap_or_default().split_once('=') {
        all.push(script(name, format!("{command} {count}")));
    }
    setup.compare(&format!("{count} × true, per second"), 5, &all)?;

    for (suffix, program) in &setup.programs {
        let home = Home::new(setup, program, None)?;
        drain(&home, "guardians", count)?;
        let entries = entries_below(&home.path.join("state"))? as f64 / count as f64;
        let megabytes = program.metadata()?.len() as f64 / 1e6;
        println!(
            "leasehold{suffix}: {entries:.1} entries kept per task; the program has {megabytes:.1} MB"
        );
    }
    Ok(())
}

/// The same for only this program and the earlier release, with enough rounds to show a difference of a few percent.
pub(crate) fn beside_baseline(setup: &Setup) -> Measured<()> {
    if setup.programs.len() < 2 {
        println!("BASELINE is not set, so there is no earlier release to compare with");
        return Ok(());
    }
    let count = setup.size(2000);
    for (engine, server) in &setup.engines {
        let mut both: Vec<Contestant<'_>> = Vec::new();
        for (suffix, program) in setup.programs.iter().rev() {
            let measure = move || {
                let home = Home::new(setup, program, server.as_deref())?;
                Ok(count as f64 / drain(&home, "guardians", count)?)
            };
            both.push((format!("{engine}{suffix}"), Box::new(measure)));
        }
        setup.compare(&format!("{count} × true on {engine}, per second"), 31, &both)?;
    }
    Ok(())
}

fn drain(home: &Home, supervision: &str, count: usize) -> Measured {
    let worker = format!("worker --until-empty -j 8 --log error --supervision {supervision}");
    drain_by(home, count, |home| home.time(&worker))
}

/// Submits tasks and runs them. Returns the seconds for both.
fn drain_by(home: &Home, count: usize, work: impl Fn(&Home) -> Measured) -> Measured {
    home.write_tasks(count, silent_task)?;
    home.time("limit set creates-the-store 1")?;
    home.time("limit remove creates-the-store")?;
    let seconds = home.time("submit --from tasks")? + work(home)?;
    home.check("completed", count).map(|()| seconds)
}

/// Measures pueue. It rewrites its whole state on every change, so keep `count` small.
fn pueue(setup: &Setup, count: usize) -> Measured {
    let home = Home::bare(setup)?;
    let _daemon = Killed(home.command("pueued").stdout(Stdio::null()).spawn()?);
    for _ in 0..100 {
        if timed(home.command("pueue").args(["parallel", "8"])).is_ok() {
            let script =
                format!("for _ in $(seq {count}); do pueue add true; done; pueue wait --quiet");
            return Ok(count as f64 / timed(home.command("sh").args(["-ec", &script]))?.0);
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    Err("pueued has not started".into())
}

fn entries_below(path: &Path) -> Measured<usize> {
    let mut count = 0;
    for entry in path.read_dir()? {
        let entry = entry?;
        count += 1 + if entry.file_type()?.is_dir() { entries_below(&entry.path())? } else { 0 };
    }
    Ok(count)
}

/// Submits many tasks at once.
pub(crate) fn bulk(setup: &Setup) -> Measured<()> {
    const GRAPHILE: &str = "(async () => {
      const [connectionString, count] = [process.argv[1], Number(process.argv[2])];
      const utils = await require('graphile-worker').makeWorkerUtils({ connectionString });
      await utils.migrate();
      const began = performance.now();
      for (let left = count; left > 0; left -= 2000) {
        await utils.addJobs(Array.from({ length: Math.min(left, 2000) }, () => ({ identifier: 'true', payload: {} })));
      }
      console.log(`seconds=${(performance.now() - began) / 1000}`);
      await utils.release();
    })()";
    let count = setup.size(40_000);
    let mut all: Vec<Contestant<'_>> = Vec::new();
    let server = setup.engines.iter().find_map(|(_, server)| server.as_deref());
    if let Some((directory, server)) = std::env::var_os("GRAPHILE_WORKER").zip(server) {
        let measure = move || {
            let home = Home::new(setup, &setup.programs[0].1, Some(server))?;
            let mut node = home.command("node");
            node.current_dir(&directory).args(["-e", GRAPHILE, &home.store, &count.to_string()]);
            let (_, said) = timed(&mut node)?;
            let (_, seconds) = said.split_once("seconds=").ok_or("graphile-worker gave no time")?;
            Ok(count as f64 / seconds.trim().parse::<f64>()?)
        };
        all.push(("graphile-worker".into(), Box::new(measure)));
    }
    for (suffix, program) in &setup.programs {
        for (engine, server) in &setup.engines {
            let measure = move || {
                let home = Home::new(setup, program, server.as_deref())?;
                home.write_tasks(count, silent_task)?;
                home.time("submit command -- true")?;
                Ok(count as f64 / home.time("submit --from tasks")?)
            };
            all.push((format!("{engine}{suffix}"), Box::new(measure)));
        }
    }
    setup.compare(&format!("submit {count} tasks, per second"), 11, &all)
}
