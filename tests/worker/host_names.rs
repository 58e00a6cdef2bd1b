//! `--host` of tasks, pauses and lists. Other hosts exist only as rows of the store.

use leasehold::host_name;
use leasehold::internal::store::ops::{Heartbeat, WorkerReport};
use leasehold::internal::store::{Mode, Store};
use serde_json::Value;
use testkit::bench::{Bench, on_engines, on_sqlite};

use crate::worker::support::{assert_says, done, now, typed};

/// Stores the heartbeat of a worker on another host.
fn report_worker(bench: &Bench, id: &str, host: &str, capabilities: &[&str]) {
    let heartbeat = Heartbeat {
        worker_id: id.into(),
        capabilities: capabilities.iter().map(|token| (*token).into()).collect(),
        targets: Vec::new(),
        report: Some(WorkerReport { host: Some(host.into()), ..WorkerReport::default() }),
        at: now(),
    };
    Store::open(&bench.place.store_url(), Mode::Write).unwrap().write(&heartbeat).unwrap();
}

fn json(bench: &Bench, line: &str) -> Value {
    serde_json::from_str(&done(bench, line)).unwrap()
}

fn listed(bench: &Bench, options: &str) -> String {
    let tasks = json(bench, &format!("lh list --json {options}"));
    let names = tasks.as_array().unwrap().iter().map(|task| task["name"].as_str().unwrap());
    names.collect::<Vec<_>>().join(" ")
}

#[test]
fn a_task_runs_only_on_its_host() {
    on_engines(|bench| {
        let here = host_name().to_uppercase();
        done(
            bench,
            &format!(
                "lh add -n here --host {here} 'exit 0' && lh add -n there --host gpu1 'exit 0'"
            ),
        );
        bench.work(&["--until-empty"]);
        assert_eq!(listed(bench, "--status completed"), "here");
        done(bench, "lh cancel there && lh retry there");
        bench.work(&["--until-empty"]);
        assert_eq!(listed(bench, "--status queued"), "there", "a retry keeps the host");
        done(bench, "lh edit there --host '*'");
        bench.work(&["--until-empty"]);
        assert_eq!(listed(bench, "--status completed"), "here there");
    });
}

#[test]
fn a_host_without_a_worker_gets_a_warning_and_a_list_is_refused() {
    on_sqlite(|bench| {
        report_worker(bench, "aaaaaaaa:1", "gpu1.example.org", &[]);
        let unknown = "warning: no known worker is on host gpu9; known hosts: gpu1.example.org";
        for line in [
            "lh add -n t --host gpu9 --after 1h 'exit 0'",
            "lh add --host gpu9 --each n=1..2 'exit {n}'",
            "lh submit command --host gpu9 -- sh",
            r#"echo '{"command": ["sh"], "on_host": "gpu9"}' | lh submit --from -"#,
            "lh schedule add s '0 3 * * *' --host gpu9 'exit 0'",
            "lh edit t --host gpu9",
            "lh list --host gpu9",
            "lh pause --host gpu9",
        ] {
            assert_says(bench, line, 0, unknown);
        }
        bench.place.raw().run("UPDATE leasehold_workers SET left_at = 1");
        assert_says(bench, "lh add --host gpu1 'exit 0'", 0, "no worker is running on host gpu1");
        for line in ["lh add --host a,b 'exit 0'", "lh list --host a,b", "lh pause --host a,b"] {
            assert_says(bench, line, 2, "give one host");
        }
        let (code, out, err) =
            typed(bench, r#"echo '{"command": ["sh"], "on_host": "a,b"}' | lh submit --from -"#);
        assert!(code != 0 && (out + &err).contains("give one host"), "{err}");
    });
}

#[test]
fn a_paused_host_finishes_its_tasks_and_starts_no_others() {
    on_engines(|bench| {
        let here = host_name().to_lowercase();
        done(bench, "lh pause --host another");
        let first = done(bench, "lh add 'until test -e end; do sleep 0.1; done'");
        let mut worker = bench.worker(&["-j", "1"]);
        bench.until_status(first.trim(), "running");
        done(bench, &format!("lh pause --host {here} --reason 'new disk'"));
        let second = done(bench, "lh add -n second 'exit 0' && touch end");
        bench.until_status(first.trim(), "completed");
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(second.trim()).status, "queued");

        let advice = format!("`leasehold resume --host {here}`");
        assert!(typed(bench, "lh why second").1.contains(&format!("new disk; run {advice}")));
        assert!(done(bench, "lh").contains(&format!("(new disk): run {advice}")));
        assert!(done(bench, "lh workers").contains("(paused)"));
        assert_says(bench, "lh wait --all --timeout 0", 5, &advice);
        assert_eq!(json(bench, "lh pause --list --json")[0]["scope"], "host");

        done(bench, &format!("lh resume --host {here}"));
        bench.until_status(second.trim(), "completed");
        worker.end_at_once();
    });
}

#[test]
fn lists_select_by_host_and_results_name_a_remote_one() {
    on_engines(|bench| {
        done(bench, "lh add -n local 'exit 0'");
        bench.work(&["--until-empty", "--supervision", "direct"]);
        let remote = done(bench, "LEASEHOLD_SUBMITTER=ada lh add -n remote 'exit 0'");
        bench.work(&["--until-empty"]);
        let results = || {
            ["list", "list --csv", "report", "wait remote 2>&1"]
                .map(|verb| done(bench, &format!("lh {verb}")))
        };
        let [list, csv, report, wait] = results();
        assert!(!list.contains("HOST") && !csv.contains(",host") && !report.contains(" on "));
        assert_eq!(wait, "");

        // The store has forgotten the worker that ran it, but knows a later one of that host.
        let worker = bench.run(remote.trim()).leased_by.unwrap();
        bench
            .place
            .raw()
            .run(&format!("DELETE FROM leasehold_workers WHERE worker_id = '{worker}'"));
        report_worker(bench, &format!("{worker}0"), "GPU1.example.org", &["leasehold:on:gpu1"]);
        for text in results() {
            assert!(text.contains("GPU1.example.org"), "{text}");
        }
        assert_eq!(json(bench, "lh show remote --json")["host"], "GPU1.example.org");
        assert_eq!(json(bench, "lh report --json")["done"][1]["host"], "GPU1.example.org");

        done(
            bench,
            "lh add -n short --host gpu1 'exit 0' && lh add -n long --host gpu1.example.org --after 1h 'exit 0'",
        );
        done(
            bench,
            "lh add -n other --host gpu10 'exit 0' && lh add -n never --host gpu1 'exit 0' && lh cancel never",
        );
        assert_eq!(listed(bench, "--host gpu1"), "remote short long");
        assert_eq!(listed(bench, "--host gpu1 --mine"), "short long");
        assert_eq!(listed(bench, "--host gpu1 --status queued"), "short");
        assert_eq!(listed(bench, "--host gpu1 --group ended"), "remote");
        assert_eq!(listed(bench, "--host gpu1 local remote"), "remote");
    });
}
