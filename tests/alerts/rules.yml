# Tests of contrib/alerts.yml, for `promtool test rules`.
rule_files: [../../contrib/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a healthy server that restarts, beside an unrelated target that is down
    interval: 1m
    input_series:
      - { series: 'up{job="leasehold",instance="a"}', values: 1x9 0 1x30 }
      - { series: 'up{job="node",instance="a"}', values: 0x40 }
      - { series: 'leasehold_build_info{job="leasehold",instance="a"}', values: 1x9 stale 1x30 }
      - { series: 'leasehold_workers{job="leasehold",instance="a"}', values: 1x9 stale 0 1x29 }
      - { series: 'leasehold_waiting_tasks{job="leasehold",instance="a",status="queued"}', values: 9x40 }
      - { series: 'leasehold_oldest_waiting_seconds{job="leasehold",instance="a",status="queued"}', values: 0+60x40 }
      - { series: 'leasehold_oldest_waiting_seconds{job="leasehold",instance="a",status="waiting_dependency"}', values: 90000x40 }
      - { series: 'leasehold_recently_ended_tasks{job="leasehold",instance="a",status="failed"}', values: 10x40 }
      - { series: 'leasehold_recently_ended_tasks{job="leasehold",instance="a",status="completed"}', values: 90x40 }
      - { series: 'leasehold_lease_margin_seconds_bucket{job="leasehold",instance="a",le="15.0"}', values: 0x40 }
      - { series: 'leasehold_lease_margin_seconds_bucket{job="leasehold",instance="a",le="150.0"}', values: 0+1x40 }
      - { series: 'leasehold_leases_lost_total{job="leasehold",instance="a"}', values: 2x9 stale 0x30 }
      - { series: 'leasehold_notifications_total{job="leasehold",instance="a",result="sent"}', values: 0+1x40 }
      - { series: 'leasehold_notifications_total{job="leasehold",instance="a",result="failed"}', values: 0x20 1x19 }
    alert_rule_test:
      - { eval_time: 10m, alertname: LeaseholdServerDown }
      - { eval_time: 40m, alertname: LeaseholdNoServer }
      - { eval_time: 11m, alertname: LeaseholdNoWorker }
      - { eval_time: 40m, alertname: LeaseholdTasksWait }
      - { eval_time: 40m, alertname: LeaseholdTasksFail }
      - { eval_time: 40m, alertname: LeaseholdLeasesNearlyLost }
      - { eval_time: 40m, alertname: LeaseholdLeasesLost }
      - { eval_time: 40m, alertname: LeaseholdNotificationsFail }
    promql_expr_test:
      - { eval_time: 40m, expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])' }

  - name: the only server dies, and stays dead for more than a day
    interval: 2m
    input_series:
      - { series: 'up{job="leasehold",instance="a"}', values: 1x4 0x800 }
      - { series: 'leasehold_build_info{job="leasehold",instance="a"}', values: 1x4 stale }
    alert_rule_test:
      - eval_time: 12m
        alertname: LeaseholdServerDown
        exp_alerts: &down
          - exp_labels: { job: leasehold, instance: a, severity: critical }
            exp_annotations: &down_text
              summary: a cannot be scraped
              description: The server is down, cannot read its store (503), or rejects the token (401).
      - { eval_time: 26h, alertname: LeaseholdServerDown, exp_alerts: *down }
      - { eval_time: 30m, alertname: LeaseholdNoServer }

  - name: one of two servers was never scraped
    interval: 1m
    input_series:
      - { series: 'up{job="leasehold",instance="a"}', values: 0x10 }
      - { series: 'up{job="leasehold",instance="b"}', values: 1x10 }
      - { series: 'leasehold_build_info{job="leasehold",instance="b"}', values: 1x10 }
    alert_rule_test:
      - { eval_time: 10m, alertname: LeaseholdServerDown, exp_alerts: *down }

  - name: a job with another name is healthy, then down
    interval: 1m
    input_series:
      - { series: 'up{job="queue",instance="a"}', values: 1x19 0x10 }
      - { series: 'leasehold_build_info{job="queue",instance="a"}', values: 1x19 stale }
    alert_rule_test:
      - { eval_time: 19m, alertname: LeaseholdNoServer }
      - { eval_time: 19m, alertname: LeaseholdServerDown }
      - eval_time: 22m
        alertname: LeaseholdServerDown
        exp_alerts:
          - { exp_labels: { job: queue, instance: a, severity: critical }, exp_annotations: *down_text }

  - name: the target vanishes
    interval: 1m
    input_series:
      - { series: 'up{job="leasehold",instance="a"}', values: 1x9 stale }
      - { series: 'up{job="node",instance="a"}', values: 1x20 }
      - { series: 'leasehold_build_info{job="leasehold",instance="a"}', values: 1x9 stale }
    alert_rule_test:
      - eval_time: 15m
        alertname: LeaseholdNoServer
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: Prometheus is scraping no leasehold server
              description: Check the targets of the scrape job.

  - name: a store has no worker while tasks are waiting, running or interrupted, and another store has one
    interval: 1m
    input_series:
      - { series: 'leasehold_workers{job="leasehold",instance="a"}', values: 0x40 }
      - { series: 'leasehold_workers{job="leasehold",instance="b"}', values: 0x40 }
      - { series: 'leasehold_workers{job="leasehold-other",instance="c"}', values: 1x40 }
      - { series: 'leasehold_waiting_tasks{job="leasehold-other",instance="c",status="queued"}', values: 1x40 }
      - { series: 'leasehold_waiting_tasks{job="leasehold",instance="a",status="queued"}', values: 0x9 1x9 0x20 }
      - { series: 'leasehold_running_tasks{job="leasehold",instance="a"}', values: 0x19 1x9 0x10 }
      - { series: 'leasehold_interrupted_tasks{job="leasehold",instance="a"}', values: 0x29 1x10 }
    alert_rule_test:
      - { eval_time: 9m, alertname: LeaseholdNoWorker }
      - eval_time: 15m
        alertname: LeaseholdNoWorker
        exp_alerts: &no_worker
          - exp_labels: { job: leasehold, severity: critical }
            exp_annotations:
              summary: No worker is running, and tasks are unfinished
              description: Start one with `leasehold start`.
      - { eval_time: 25m, alertname: LeaseholdNoWorker, exp_alerts: *no_worker }
      - { eval_time: 35m, alertname: LeaseholdNoWorker, exp_alerts: *no_worker }

  - name: a task waits for six hours
    interval: 1m
    input_series:
      - { series: 'leasehold_oldest_waiting_seconds{job="leasehold",instance="a",status="queued"}', values: 21600+60x20 }
      - { series: 'leasehold_oldest_waiting_seconds{job="leasehold",instance="b",status="queued"}', values: 21600+60x20 }
    alert_rule_test:
      - eval_time: 11m
        alertname: LeaseholdTasksWait
        exp_alerts:
          - exp_labels: { job: leasehold, severity: warning }
            exp_annotations:
              summary: A task has waited for more than six hours
              description: "`leasehold` shows what it is waiting for."

  - name: tasks fail before the first scrape, or on workers that are not scraped
    interval: 1m
    input_series:
      - { series: 'leasehold_recently_ended_tasks{job="leasehold",instance="a",status="failed"}', values: 3x10 }
      - { series: 'leasehold_recently_ended_tasks{job="leasehold",instance="a",status="timed_out"}', values: 3x10 }
      - { series: 'leasehold_recently_ended_tasks{job="leasehold",instance="a",status="completed"}', values: 5x4 6x5 }
      - { series: 'leasehold_attempts_ended_total{job="leasehold",instance="a",status="failed"}', values: 3x10 }
    alert_rule_test:
      - eval_time: 1m
        alertname: LeaseholdTasksFail
        exp_alerts:
          - exp_labels: { job: leasehold, severity: warning }
            exp_annotations:
              summary: More than half of the tasks of the last hour have failed
              description: "`leasehold list --status failed` lists them."
      - { eval_time: 10m, alertname: LeaseholdTasksFail }

  - name: two servers report the same four failures
    interval: 1m
    input_series:
      - { series: 'leasehold_recently_ended_tasks{job="leasehold",instance="a",status="failed"}', values: 4x5 }
      - { series: 'leasehold_recently_ended_tasks{job="leasehold",instance="b",status="failed"}', values: 4x5 }
    alert_rule_test:
      - { eval_time: 5m, alertname: LeaseholdTasksFail }

  - name: the scraped worker had the few failures of a healthy store
    interval: 1m
    input_series:
      - { series: 'leasehold_attempts_ended_total{job="leasehold",instance="a",status="failed"}', values: 0x4 8x5 }
      - { series: 'leasehold_recently_ended_tasks{job="leasehold",instance="a",status="failed"}', values: 0x4 8x5 }
      - { series: 'leasehold_recently_ended_tasks{job="leasehold",instance="a",status="completed"}', values: 100x10 }
    alert_rule_test:
      - { eval_time: 10m, alertname: LeaseholdTasksFail }

  - name: a late renewal, as Prometheus 2 and then 3 stores it
    interval: 1m
    input_series:
      - { series: 'leasehold_lease_margin_seconds_bucket{job="leasehold",instance="a",le="15"}', values: 0x4 1x15 stale }
      - { series: 'leasehold_lease_margin_seconds_bucket{job="leasehold",instance="a",le="15.0"}', values: _x21 1x9 2x5 }
    alert_rule_test:
      - eval_time: 5m
        alertname: LeaseholdLeasesNearlyLost
        exp_alerts: &late
          - exp_labels: { job: leasehold, instance: a, severity: warning }
            exp_annotations:
              summary: a is renewing leases at the last moment
              description: Its store is slow or unreachable. Tasks are killed when their leases end.
      - { eval_time: 25m, alertname: LeaseholdLeasesNearlyLost }
      - { eval_time: 35m, alertname: LeaseholdLeasesNearlyLost, exp_alerts: *late }

  - name: a lease is lost while the store, and so the scrape, fails for twenty minutes
    interval: 1m
    input_series:
      - { series: 'leasehold_leases_lost_total{job="leasehold",instance="a"}', values: 0x4 stale _x19 1x5 }
    alert_rule_test:
      - eval_time: 26m
        alertname: LeaseholdLeasesLost
        exp_alerts:
          - exp_labels: { job: leasehold, instance: a, severity: warning }
            exp_annotations:
              summary: a has killed tasks because their leases were lost
              description: Check its connection to the store.

  - name: notifications fail before and after a restart
    interval: 1m
    input_series:
      - { series: 'leasehold_notifications_total{job="leasehold",instance="a",result="failed"}', values: 0x4 2x4 0 2x4 }
    alert_rule_test:
      - { eval_time: 9m, alertname: LeaseholdNotificationsFail }
      - eval_time: 15m
        alertname: LeaseholdNotificationsFail
        exp_alerts:
          - exp_labels: { job: leasehold, severity: warning }
            exp_annotations:
              summary: Notifications cannot be sent
              description: "`leasehold notifications` shows why."
