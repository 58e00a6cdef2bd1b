//! Metrics for Prometheus. Each worker counts its own work. The state of the queue is read at each request.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

use actix_web::web::Data;
use actix_web::{HttpRequest, HttpResponse};
use leasehold::client::{MOST_COUNTED, TaskFilter, TaskGroup};
use leasehold::internal::domain::status::Status;
use metrics::{Unit, counter, describe_counter, describe_histogram, histogram};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};

use super::access::Scope;
use super::day::last_hour;
use super::problem::Problem;
use super::{Web, allowed};
use crate::view::times::now;

/// The bounds of all histograms, in seconds.
const BOUNDS: [f64; 12] =
    [0.1, 1.0, 5.0, 15.0, 60.0, 150.0, 300.0, 900.0, 3600.0, 14400.0, 43200.0, 86400.0];
/// No more limits have metrics of their own.
const MOST_LIMITS: usize = 50;

/// Lets this process count. Call it before the worker starts.
pub(crate) fn record() -> Option<PrometheusHandle> {
    let builder = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".into()), &BOUNDS);
    let handle = builder.ok()?.install_recorder().ok()?;
    // Prometheus' `increase` misses the first value of a series, so each one starts at 0.
    for (name, about) in [
        ("leasehold_attempts_started_total", "Attempts that this worker has started"),
        ("leasehold_adoptions_total", "Running tasks that this worker has adopted"),
        (
            "leasehold_leases_lost_total",
            "Attempts of this worker that were killed because their lease was lost",
        ),
    ] {
        describe_counter!(name, about);
        counter!(name).increment(0);
    }
    let ended = "leasehold_attempts_ended_total";
    describe_counter!(
        ended,
        "Attempts of this worker that have ended, by the new status of their task"
    );
    for status in Status::Running.next() {
        counter!(ended, "status" => status.as_str()).increment(0);
    }
    let notifications = "leasehold_notifications_total";
    describe_counter!(notifications, "Notifications that this worker has sent or failed to send");
    for result in ["sent", "failed"] {
        counter!(notifications, "result" => result).increment(0);
    }
    for (name, about) in [
        ("leasehold_run_seconds", "How long this worker supervised an attempt"),
        ("leasehold_lease_margin_seconds", "The time left on a lease when it was renewed"),
    ] {
        describe_histogram!(name, Unit::Seconds, about);
        let _registered = histogram!(name);
    }
    Some(handle)
}

/// Sums up the recorded values regularly. Otherwise they would use more and more memory until somebody asks.
pub(crate) async fn keep_up(recorded: Option<PrometheusHandle>) {
    let Some(recorded) = recorded else { return };
    loop {
        tokio::time::sleep(Duration::from_secs(5)).await;
        recorded.run_upkeep();
    }
}

pub(super) async fn render(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    let rendered = async {
        allowed(&web, &request, Scope::Read)?;
        let recorded = web.metrics.as_ref().map(PrometheusHandle::render).unwrap_or_default();
        Ok::<_, Problem>(web.gauges().await? + &recorded)
    };
    match rendered.await {
        Ok(text) => {
            HttpResponse::Ok().content_type("text/plain; version=0.0.4; charset=utf-8").body(text)
        }
        Err(problem) => problem.response(),
    }
}

/// The samples of one metric: labels and values.
type Samples = Vec<(String, f64)>;

impl Web {
    /// The state of the queue. It is the same on all servers of a store.
    async fn gauges(&self) -> Result<String, Problem> {
        let now = now();
        let (mut waiting, mut oldest) = (Samples::new(), Samples::new());
        let mut of_limits: BTreeMap<String, (usize, f64)> = BTreeMap::new();
        for status in [Status::Queued, Status::WaitingDependency, Status::RetryWait] {
            let (backlog, label) =
                (self.queue.backlog(status).await?, format!("status=\"{status}\""));
            waiting.push((label.clone(), backlog.count as f64));
            oldest.push((label, backlog.since.map_or(0.0, |since| (now - since).max(0.0))));
            for (name, (users, since)) in backlog.limits {
                let (count, age) = of_limits.entry(name).or_default();
                (*count, *age) = (*count + users, age.max(now - since));
            }
        }
        let count = async |group| {
            let count = self.queue.count(&TaskFilter::Group(group), MOST_COUNTED).await;
            count.map(|count| vec![(String::new(), count as f64)])
        };
        let workers = self.queue.live_workers().await?.len();
        let (_, waited) = last_hour(&self.queue).await?;
        let mut ended = Samples::new();
        for status in [Status::Completed, Status::Failed, Status::TimedOut] {
            let count = self.queue.count_ended(status, now - 3600.0, now).await?;
            ended.push((format!("status=\"{status}\""), count as f64));
        }
        let limits = self.limits().await?;
        let limits = || limits.iter().take(MOST_LIMITS);
        // Names of limits have no characters that would need an escape.
        let of_limit = |value: &dyn Fn(&super::answers::Limit) -> Option<f64>| -> Samples {
            limits()
                .filter_map(|limit| Some((format!("limit=\"{}\"", limit.name), value(limit)?)))
                .collect()
        };
        let alone = |value: f64| vec![(String::new(), value)];
        let mut text = String::new();
        for (name, about, samples) in [
            ("running_tasks", "Running tasks, on all workers", count(TaskGroup::Running).await?),
            (
                "interrupted_tasks",
                "Tasks with the status running whose processes are gone",
                count(TaskGroup::Interrupted).await?,
            ),
            (
                "failed_tasks",
                "Tasks that failed or timed out in the last 24 hours and were not retried",
                count(TaskGroup::Failed).await?,
            ),
            (
                "recently_ended_tasks",
                "Tasks that ended in the last hour, on all workers. Counts stop at 5000",
                ended,
            ),
            ("waiting_tasks", "Waiting tasks. Counts stop at 10000", waiting),
            ("oldest_waiting_seconds", "How long the oldest waiting task has waited", oldest),
            (
                "median_wait_seconds",
                "Median time in the queue of the tasks that ended in the last hour",
                waited.map(alone).unwrap_or_default(),
            ),
            ("workers", "Live workers", alone(workers as f64)),
            (
                "limit_slots",
                "How many tasks may use a limit at once",
                of_limit(&|limit| limit.slots.map(f64::from)),
            ),
            (
                "limit_used",
                "How many running tasks use a limit",
                of_limit(&|limit| Some(limit.used as f64)),
            ),
            (
                "limit_closed",
                "Whether a limit is closed",
                of_limit(&|limit| Some(f64::from(u8::from(limit.is_closed)))),
            ),
            (
                "limit_waiting_tasks",
                "Waiting tasks that use a limit. Counts stop at 10000",
                of_limit(&|limit| {
                    Some(of_limits.get(&limit.name).map_or(0.0, |(count, _)| *count as f64))
                }),
            ),
            (
                "limit_oldest_waiting_seconds",
                "How long the oldest waiting task of a limit has waited",
                of_limit(&|limit| Some(of_limits.get(&limit.name).map_or(0.0, |(_, age)| *age))),
            ),
            (
                "build_info",
                "The version of this server",
                vec![(format!("version=\"{}\"", env!("CARGO_PKG_VERSION")), 1.0)],
            ),
        ] {
            let _ =
                writeln!(text, "# HELP leasehold_{name} {about}\n# TYPE leasehold_{name} gauge");
            for (labels, value) in samples {
                let labels = if labels.is_empty() { labels } else { format!("{{{labels}}}") };
                let _ = writeln!(text, "leasehold_{name}{labels} {value}");
            }
        }
        Ok(text + "\n")
    }
}
