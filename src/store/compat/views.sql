-- Presents format 1 to readers as the schema of the migration 20261224000006. Temporary views hide the tables of the same name.
-- {store} qualifies the real tables.

CREATE TEMP VIEW leasehold_tasks AS
SELECT *, run_id AS task_id, CASE WHEN CAST(settings AS TEXT) LIKE '%"env"%' THEN settings -> 'env' END AS variables,
  CAST(NULL AS TEXT) AS name, CAST(NULL AS FLOAT) AS named_at, CAST(NULL AS TEXT) AS home, CAST(NULL AS FLOAT) AS home_until
FROM {store}leasehold_runs;

CREATE TEMP VIEW leasehold_attempts AS
SELECT run_id AS task_id, epoch AS attempt, replace(ended_by, 'fence', 'lost_lease') AS ended_by, owner, ended_at, exit_code,
  signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, CAST(NULL AS BIGINT) AS input_tokens,
  CAST(NULL AS BIGINT) AS output_tokens, CAST(NULL AS FLOAT) AS cost_usd
FROM {store}leasehold_attempts;

CREATE TEMP VIEW leasehold_workers AS
SELECT *, CAST(NULL AS JSON) AS commands, CAST(NULL AS FLOAT) AS lease_ttl, CAST(NULL AS TEXT) AS machine,
  CAST(NULL AS TEXT) AS trouble, CAST(NULL AS FLOAT) AS left_at, CAST(NULL AS INTEGER) AS concurrency,
  CAST(NULL AS INTEGER) AS wanted_concurrency, CAST(NULL AS TEXT) AS host
FROM {store}leasehold_adapters;

CREATE TEMP VIEW leasehold_steps AS
SELECT *, run_id AS task_id, epoch AS attempt, CAST(NULL AS TEXT) AS problem
FROM {store}leasehold_steps;

CREATE TEMP VIEW leasehold_keys AS
SELECT *, run_id AS task_id
FROM {store}leasehold_keys;

CREATE TEMP VIEW leasehold_events AS
SELECT *, run_id AS task_id, fact_id AS transition_id
FROM {store}leasehold_events;

CREATE TEMP VIEW leasehold_transition_keys AS
SELECT *, run_id AS task_id, fact_id AS transition_id
FROM {store}leasehold_transition_keys;

CREATE TEMP VIEW leasehold_dispatch_keys AS
SELECT *, fact_id AS transition_id
FROM {store}leasehold_dispatch_keys;

CREATE TEMP VIEW leasehold_event_transitions AS
SELECT CAST(NULL AS TEXT) AS transition_id, CAST(NULL AS TEXT) AS previous_status, CAST(NULL AS TEXT) AS status,
  CAST(NULL AS TEXT) AS reason_code, CAST(NULL AS TEXT) AS source, CAST(NULL AS TEXT) AS actor, CAST(NULL AS FLOAT) AS created_at
WHERE FALSE;

CREATE TEMP VIEW leasehold_limits AS
SELECT CAST(NULL AS TEXT) AS name, CAST(NULL AS INTEGER) AS slots, CAST(NULL AS FLOAT) AS closed_until,
  CAST(NULL AS TEXT) AS reason
WHERE FALSE;

CREATE TEMP VIEW leasehold_dependencies AS
SELECT CAST(NULL AS TEXT) AS task_id, CAST(NULL AS TEXT) AS after_id, CAST(NULL AS INTEGER) AS must_complete,
  CAST(NULL AS TEXT) AS ended_as
WHERE FALSE;

CREATE TEMP VIEW leasehold_schedules AS
SELECT CAST(NULL AS TEXT) AS name, CAST(NULL AS TEXT) AS cron, CAST(NULL AS TEXT) AS zone, CAST(NULL AS FLOAT) AS catch_up,
  CAST(NULL AS FLOAT) AS jitter, CAST(NULL AS TEXT) AS overlap, CAST(NULL AS JSON) AS task, CAST(NULL AS JSON) AS variables,
  CAST(NULL AS BYTEA) AS stdin, CAST(NULL AS FLOAT) AS created_at, CAST(NULL AS FLOAT) AS next_at,
  CAST(NULL AS FLOAT) AS paused_at, CAST(NULL AS FLOAT) AS fired_at, CAST(NULL AS TEXT) AS last_task_id,
  CAST(NULL AS TEXT) AS note
WHERE FALSE;

CREATE TEMP VIEW leasehold_outputs AS
SELECT CAST(NULL AS TEXT) AS task_id, CAST(NULL AS INTEGER) AS attempt, CAST(NULL AS TEXT) AS host, CAST(NULL AS BYTEA) AS stdout,
  CAST(NULL AS BYTEA) AS stderr
WHERE FALSE;
