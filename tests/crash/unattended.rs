//! Tasks whose worker was killed, while no other worker runs.

use std::time::Instant;

use testkit::bench::sh;
use testkit::machine;
use testkit::polling::until;

use crate::crash::aftermath::{guardians, on_engines, task_processes, until_none_is_left};
use crate::crash::count;
use crate::crash::tasks::STARTS;

/// The first attempt has seven processes. Some ignore SIGTERM, are stopped, or are in another session. Later attempts
/// end at once.
const STUBBORN: &str = "[ $LEASEHOLD_ATTEMPT -eq 1 ] || exit 0
    sleep 600 &
    setsid sleep 600 &
    (setsid sh -c 'trap \"\" TERM; sleep 600; :' &)
    sh -c 'kill -STOP $$; sleep 600' &
    trap '' TERM
    sleep 600; :";
const PROCESSES: usize = 7;

#[test]
fn without_a_next_worker_every_process_is_gone_at_the_kill_deadline() {
    on_engines(|bench| {
        let tasks = count(20, 50);
        let concurrency = tasks.to_string();
        let words = ["--tick", "1s", "--concurrency", &concurrency];
        let first = bench.worker(&[&words[..], &["--lease-ttl", "10s"]].concat()).ready();
        let ids = bench.submit_all(&vec![sh(format!("{STARTS}; {STUBBORN}")); tasks]);
        until(|| {
            let processes = task_processes(bench);
            let stopped =
                processes.iter().filter(|one| machine::state(one.pid) == Some('T')).count();
            match (processes.len(), stopped) {
                (all, stopped) if all == PROCESSES * tasks && stopped == tasks => Ok(()),
                seen => Err(format!("{seen:?}")),
            }
        });
        assert_eq!(guardians(bench).len(), tasks);
        first.kill();
        let killed = Instant::now();
        until_none_is_left(bench);
        println!(
            "{}: {} processes gone {:.1?} after the kill",
            bench.engine(),
            PROCESSES * tasks,
            killed.elapsed()
        );
        assert!(
            ids.iter().all(|id| bench.run(id).status == "running"),
            "a status changed without a worker"
        );

        let _later = bench.worker(&words).ready();
        bench.until_all("completed");
        for id in &ids {
            let steps = bench.steps(id);
            assert_eq!(
                [&steps[0], &steps[2], &steps[3]],
                [
                    "queued>running run.started.ok",
                    "queued>running run.started.ok",
                    "running>completed run.completed.ok"
                ]
            );
            assert!(steps[1].starts_with("running>queued "), "{steps:?}");
            assert_eq!((steps.len(), bench.run(id).lease_attempts), (4, 2), "{steps:?}");
        }
        assert_eq!(bench.lines("starts").len(), 2 * tasks);
        println!("{}: {:?}", bench.engine(), bench.changes());
    });
}
