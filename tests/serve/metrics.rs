//! What the alert rules need from `/metrics`.

use std::collections::BTreeMap;

use testkit::bench::{on_engines, on_sqlite};
use testkit::polling::until;

use crate::serve::client::Server;

/// The value of each series.
fn samples(server: &Server) -> BTreeMap<String, f64> {
    let text = server.ask("GET", "/metrics", "").body;
    let lines = text.lines().filter_map(|line| line.strip_prefix("leasehold_")?.rsplit_once(' '));
    lines.map(|(series, value)| (series.to_owned(), value.parse().unwrap())).collect()
}

#[test]
fn counters_and_histograms_start_at_zero() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &[]);
        let before = samples(&server);
        let ended = ["completed", "failed", "timed_out", "retry_wait", "queued", "cancelled"]
            .map(|status| format!("attempts_ended_total{{status=\"{status}\"}}"));
        for series in ended.iter().map(String::as_str).chain([
            "attempts_started_total",
            "adoptions_total",
            "leases_lost_total",
            "notifications_total{result=\"sent\"}",
            "notifications_total{result=\"failed\"}",
            "run_seconds_count",
            "run_seconds_bucket{le=\"+Inf\"}",
            "lease_margin_seconds_bucket{le=\"15\"}",
        ]) {
            assert_eq!(before.get(series), Some(&0.0), "{series}: {before:?}");
        }
        server.ended(&server.submit("false"));
        let after = until(|| {
            let now = samples(&server);
            if now["run_seconds_count"] == 1.0 { Ok(now) } else { Err(format!("{now:?}")) }
        });
        let new: Vec<_> = after.keys().filter(|series| !before.contains_key(*series)).collect();
        assert_eq!(new, ["median_wait_seconds"]);
    });
}

#[test]
fn a_server_reports_the_failures_of_other_workers() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        for script in ["false", "false", "true"] {
            server.submit(script);
        }
        bench.work(&["--until-empty"]);
        let samples = samples(&server);
        let ended = |status| samples[&format!("recently_ended_tasks{{status=\"{status}\"}}")];
        assert_eq!(["failed", "completed", "timed_out"].map(ended), [2.0, 1.0, 0.0]);
    });
}

#[test]
fn a_lost_lease_is_counted() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--on-lease-loss", "kill", "--lease-ttl", "5s"]);
        let id = server.submit("sleep 600");
        bench.until_status(&id, "running");
        bench.texts("UPDATE schedule_runs SET leased_by = 'another', lease_attempts = 2 RETURNING id AS value");
        until(|| match samples(&server)["leases_lost_total"] {
            1.0.. => Ok(()),
            count => Err(count.to_string()),
        });
    });
}
