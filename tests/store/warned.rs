//! Where SQL repeats a rule about the state of work, it agrees with the function that has that rule.

use std::collections::BTreeSet;

use leasehold::Queue;
use leasehold::client::{TaskFilter, TaskGroup, WorkReason, WorkState};
use testkit::bench::on_engines;
use testkit::places::wait;

#[test]
fn lists_and_reports_select_what_the_state_says() {
    on_engines(|bench| {
        let run = |words: &[&str]| {
            let output = bench.program(words).output().unwrap();
            assert!(output.status.success(), "{output:?}");
        };
        let add = |name: &str, options: &[&str], script: &str| {
            run(&[&["add", "--name", name], options, &["--", "sh", "-c", script]].concat());
        };
        for name in ["reworded", "old", "warned", "warned-discarded", "warned-retried"] {
            add(name, &[], "sleep 60 & true");
        }
        for name in ["failed", "failed-discarded", "failed-retried"] {
            add(name, &[], "false");
        }
        add("plain", &[], "true");
        add("unmet", &["--check", "false"], "true");
        add("slow", &["--timeout", "10ms"], "sleep 60");
        add("expired", &["--expires", "1ms"], "true");
        add("dependent", &["--after-task", "failed"], "true");
        add("cancelled", &[], "true");
        run(&["cancel", "cancelled"]);
        bench.work(&["--until-empty"]);
        run(&["discard", "warned-discarded", "failed-discarded"]);
        run(&["retry", "warned-retried", "failed-retried"]);
        let set = |name: &str, columns: &str| {
            bench.place.raw().run(&format!(
                "UPDATE schedule_runs SET {columns} WHERE id IN (SELECT task_id FROM leasehold_tasks WHERE name = '{name}')"
            ));
        };
        // A new row is found without the prefix, and that of an earlier release by it.
        set("reworded", "status_reason_summary = 'other words'");
        set("old", "status_evidence_refs = '[]'");
        bench.place.raw().run(
            "DELETE FROM leasehold_results WHERE task_id IN (SELECT task_id FROM leasehold_tasks WHERE name = 'old')",
        );

        let queue = Queue::open(&bench.place.url).unwrap();
        let tasks = Vec::from_iter(bench.runs().into_iter().filter(|task| task.has_ended()));
        let states = wait(queue.work_states(&tasks)).unwrap();
        let ids = Vec::from_iter(states.keys().cloned());
        let names = wait(queue.names(&ids)).unwrap();
        let named = |ids: &mut dyn Iterator<Item = &String>| {
            BTreeSet::from_iter(ids.map(|id| names[id].as_str()))
        };
        let whose = |is_wanted: &dyn Fn(WorkState, WorkReason) -> bool| {
            named(&mut ids.iter().filter(|id| is_wanted(states[*id].state, states[*id].reason)))
        };

        let group = TaskFilter::Group(TaskGroup::Attention);
        let listed = wait(queue.list(&group, None, 100)).unwrap().tasks;
        let warned = BTreeSet::from(["old", "reworded", "warned", "warned-retried"]);
        assert_eq!(named(&mut listed.iter().map(|task| &task.id)), warned);
        let doubted = whose(&|_, reason| reason == WorkReason::Doubt);
        assert_eq!(doubted, &warned - &BTreeSet::from(["warned-retried"]));

        let report = wait(queue.report(0.0)).unwrap();
        let [attention, done, cancelled] = [&report.attention, &report.done, &report.cancelled]
            .map(|tasks| named(&mut tasks.iter().map(|task| &task.id)));
        assert_eq!(attention, whose(&|state, _| state == WorkState::NeedsYou));
        assert_eq!(attention.len(), 8);
        assert_eq!(done, whose(&|state, _| state == WorkState::Done));
        assert_eq!(cancelled, whose(&|_, reason| reason == WorkReason::Cancelled));
        assert_eq!(report.counts.superseded, whose(&|_, it| it == WorkReason::Retried).len());
    });
}
