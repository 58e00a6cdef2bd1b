# Alert rules for Prometheus 2 and 3. docs/reference/http-api.md explains how to install them.
# The servers of one store share a `job`.
groups:
  - name: leasehold
    rules:
      # A server that is down exports nothing, so no other rule can fire for it. The second half covers other job names.
      - alert: LeaseholdServerDown
        expr: >-
          up{job=~"leasehold.*"} == 0
          or (up == 0 and on (job, instance) last_over_time(leasehold_build_info[1d]))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: The server is down, cannot read its store (503), or rejects the token (401).
      - alert: LeaseholdNoServer
        expr: absent(leasehold_build_info) unless on () up{job=~"leasehold.*"}
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Prometheus is scraping no leasehold server
          description: Check the targets of the scrape job.
      - alert: LeaseholdNoWorker
        expr: >-
          max by (job) (leasehold_workers) == 0
          and on (job) (leasehold_waiting_tasks > 0 or leasehold_running_tasks > 0 or leasehold_interrupted_tasks > 0)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No worker is running, and tasks are unfinished
          description: "Start one with `leasehold start`."
      - alert: LeaseholdTasksWait
        expr: max by (job) (leasehold_oldest_waiting_seconds{status="queued"}) > 6 * 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A task has waited for more than six hours
          description: "`leasehold` shows what it is waiting for."
      # The store knows the tasks of all workers, also those that ended before the first scrape.
      - alert: LeaseholdTasksFail
        expr: >-
          max by (job) (sum without (status) (leasehold_recently_ended_tasks{status=~"failed|timed_out"})) > 5
          > 0.5 * max by (job) (sum without (status) (leasehold_recently_ended_tasks))
        labels: { severity: warning }
        annotations:
          summary: More than half of the tasks of the last hour have failed
          description: "`leasehold list --status failed` lists them."
      # Prometheus 3 stores the bound 15 as 15.0.
      - alert: LeaseholdLeasesNearlyLost
        expr: >-
          sum by (job, instance) (increase(leasehold_lease_margin_seconds_bucket{le=~"15(\\.0)?"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is renewing leases at the last moment"
          description: Its store is slow or unreachable. Tasks are killed when their leases end.
      # A renewal that never succeeds records no margin.
      - alert: LeaseholdLeasesLost
        expr: sum by (job, instance) (increase(leasehold_leases_lost_total[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has killed tasks because their leases were lost"
          description: Check its connection to the store.
      - alert: LeaseholdNotificationsFail
        expr: sum by (job) (increase(leasehold_notifications_total{result="failed"}[1h])) > 3
        labels: { severity: warning }
        annotations:
          summary: Notifications cannot be sent
          description: "`leasehold notifications` shows why."
