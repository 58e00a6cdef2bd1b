//! Workers whose terminal is closed.

use std::process::{Command, Stdio};

use testkit::bench::{Bench, on_engines, sh};
use testkit::polling::until;

use crate::PROGRAM;

/// Whether a process is alive. A zombie is not.
fn is_alive(pid: i32) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    stat.rsplit_once(") ").is_some_and(|(_, rest)| !rest.starts_with('Z'))
}

/// Starts a worker in a terminal, as the shell command `worker PIPE`. Closes the terminal while a task runs. Returns
/// the pid of the worker and the id of the task.
fn hung_up(bench: &Bench, pipe: &str) -> (i32, String) {
    let command = format!("sh -c 'echo $$ >pid; exec {PROGRAM} worker' {pipe}");
    let mut script = Command::new("script");
    script.args(["-qfc", &command, "/dev/null"]).current_dir(bench.place.dir.path()).env_clear();
    let worker = bench.program(["worker"]);
    script.envs(worker.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let screen = std::fs::File::create(bench.file("screen")).unwrap();
    let mut child =
        script.env("SHELL", "/bin/sh").stdin(Stdio::piped()).stdout(screen).spawn().unwrap();
    until(|| match bench.lines("screen").join("\n") {
        screen if screen.contains("ready") => Ok(()),
        screen => Err(screen),
    });
    let running = bench.submit(&sh("touch begun; until [ -e go ]; do sleep 0.1; done; exit 7"));
    until(|| {
        if bench.file("begun").exists() { Ok(()) } else { Err("the task has not started".into()) }
    });
    // `script` holds the other end of the terminal, so its death closes the terminal.
    child.kill().unwrap();
    child.wait().unwrap();
    (bench.lines("pid")[0].parse().unwrap(), running)
}

#[test]
fn a_worker_whose_terminal_is_closed_continues_and_logs_to_a_file() {
    on_engines(|bench| {
        // In the second round the log goes to `cat`, which dies with the terminal.
        for pipe in ["", "2>&1 | cat"] {
            for left in ["go", "begun"] {
                let _ = std::fs::remove_file(bench.file(left));
            }
            let (pid, running) = hung_up(bench, pipe);
            let log = || bench.lines(".local/state/leasehold/worker.log").join("\n");
            until(|| if log().contains("the worker keeps running") { Ok(()) } else { Err(log()) });
            std::fs::write(bench.file("go"), "").unwrap();
            assert_eq!(bench.until_status(&running, "failed").exit_code, Some(7));
            assert_eq!(bench.run(&running).lease_attempts, 1);
            let later = bench.submit(&sh("exit 0"));
            bench.until_status(&later, "completed");
            until(|| if log().contains(&later) { Ok(()) } else { Err(log()) });
            // It is the worker in the background now.
            let stopped = bench.program(["stop", "--now"]).output().unwrap();
            assert_eq!(stopped.stdout, b"the worker has stopped\n", "{stopped:?}");
            until(|| if is_alive(pid) { Err(log()) } else { Ok(()) });
            assert!(log().contains("the worker has stopped"), "{}", log());
            std::fs::remove_file(bench.file(".local/state/leasehold/worker.log")).unwrap();
        }
    });
}
