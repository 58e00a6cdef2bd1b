//! The timeline of a report.

use futures_executor::block_on;
use leasehold::Queue;
use leasehold::client::Phase::{Parked, Running, Waiting};
use leasehold::internal::domain::reason::ReasonCode;
use testkit::bench::on_engines;

#[test]
fn a_session_and_a_batch_have_one_row_each() {
    on_engines(|bench| {
        let sweep = ["add", "--name", "sweep", "--each", "n=1,2", "--", "true", "{n}"];
        assert!(bench.program(sweep).output().unwrap().status.success());
        for name in ["old", "fix", "reply"] {
            bench.submit_script(&["--name", name], "true");
        }
        let (mut raw, parked) = (bench.place.raw(), ReasonCode::PARKED.as_str());
        let id = |name| format!("(SELECT task_id FROM leasehold_tasks WHERE name = '{name}')");
        let run = |start, end| vec![(start, "running", ""), (end, "completed", "")];
        let limit = vec![(110, "running", ""), (200, "retry_wait", parked), (500, "queued", "")];
        for (name, submitted, changes, usd) in [
            ("old", 10, run(20, 30), 8),
            ("fix", 50, [limit, run(500, 600)].concat(), 1),
            ("reply", 700, run(700, 900), 2),
            ("sweep.1", 150, run(160, 300), 0),
            ("sweep.2", 150, run(250, 400), 0),
        ] {
            let (id, end, mut previous) = (id(name), changes.last().unwrap().0, "queued");
            raw.run(&format!(
                "UPDATE schedule_runs SET status = 'completed', created_at = {submitted}, updated_at = {end} WHERE id = {id};
                 INSERT INTO leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, input_tokens, output_tokens, cost_usd)
                 SELECT {id}, 1, 'w', {end}, 'task', 1, 1, {usd} WHERE {usd} > 0"
            ));
            for (index, (at, status, code)) in changes.into_iter().enumerate() {
                raw.run(&format!(
                    "INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, source, created_at)
                     VALUES ('{name}{index}', 'schedule_run', {id}, '{previous}', '{status}', '{code}', 'system', {at})"
                ));
                previous = status;
            }
        }
        raw.run(&format!("INSERT INTO leasehold_replies VALUES ({}, {})", id("reply"), id("fix")));

        let queue = Queue::open(&bench.place.url).unwrap();
        let report = block_on(queue.report(100.0)).unwrap();
        let timeline = block_on(queue.timeline(&report)).unwrap();
        let [session, batch] = &timeline.rows[..] else { panic!("{timeline:?}") };
        assert_eq!((timeline.since, timeline.until), (100.0, 900.0));
        assert_eq!([&session.label, &batch.label], ["fix", "sweep"]);
        assert_eq!(
            session.periods,
            [
                (Waiting, 100.0, 110.0),
                (Parked, 200.0, 500.0),
                (Running, 110.0, 200.0),
                (Running, 500.0, 600.0),
                (Running, 700.0, 900.0)
            ]
        );
        assert_eq!(batch.periods, [(Waiting, 150.0, 250.0), (Running, 160.0, 400.0)]);
        assert_eq!((timeline.cost, report.cost.usd), (vec![(600.0, 1.0), (900.0, 3.0)], Some(3.0)));
    });
}
