-- Follows common.sql. The next migrations rebuild the index leasehold_ready.

CREATE TABLE leasehold_workers (
  worker_id TEXT COLLATE "C" NOT NULL PRIMARY KEY,
  kinds     JSON,
  commands  JSON,
  lease_ttl DOUBLE PRECISION,
  machine   TEXT,
  trouble   TEXT,
  left_at   DOUBLE PRECISION
);
-- The conversion begins only after these workers have stopped.
INSERT INTO leasehold_workers (worker_id, kinds, left_at)
SELECT worker_id, kinds, last_heartbeat_at FROM leasehold_adapters LEFT JOIN workers USING (worker_id);
DROP TABLE leasehold_adapters;

UPDATE dispatch_outbox SET payload = regexp_replace(payload::text, '"run_id": ("(?:[^"\\]|\\.)*")', '"task_id": \1, \&')::json
WHERE kind = 'leasehold.task_ended';

ALTER TABLE leasehold_pauses ALTER COLUMN value TYPE TEXT;
ALTER INDEX leasehold_runs_pkey RENAME TO leasehold_tasks_pkey;
ALTER INDEX leasehold_notices_due RENAME TO leasehold_notifications_due;
ALTER INDEX leasehold_notices RENAME TO leasehold_notifications;
ALTER INDEX leasehold_notice_runs RENAME TO leasehold_notifications_of_tasks;
ALTER TABLE leasehold_tasks RENAME CONSTRAINT leasehold_runs_run_id_fkey TO leasehold_tasks_task_id_fkey;
ALTER TABLE leasehold_attempts RENAME CONSTRAINT leasehold_attempts_run_id_fkey TO leasehold_attempts_task_id_fkey;
ALTER TABLE leasehold_steps RENAME CONSTRAINT leasehold_steps_run_id_fkey TO leasehold_steps_task_id_fkey;
ALTER TABLE leasehold_transition_keys RENAME CONSTRAINT leasehold_transition_keys_run_id_fkey TO leasehold_transition_keys_task_id_fkey;

CREATE TABLE leasehold_event_transitions (
  transition_id   TEXT COLLATE "C" NOT NULL PRIMARY KEY,
  previous_status TEXT,
  status          TEXT NOT NULL,
  reason_code     TEXT NOT NULL,
  source          TEXT NOT NULL,
  actor           TEXT,
  created_at      DOUBLE PRECISION NOT NULL
);

CREATE INDEX leasehold_event_transitions_by_age ON leasehold_event_transitions (created_at);

DROP TRIGGER leasehold_events_of_runs ON schedule_runs;
DROP TRIGGER leasehold_events_of_changes ON status_transitions;
DROP FUNCTION leasehold_add_event_of_run();
DROP FUNCTION leasehold_add_event_of_change();

CREATE FUNCTION leasehold_event_stamp() RETURNS BIGINT LANGUAGE sql VOLATILE AS $$
  SELECT greatest(pg_current_xact_id()::text::bigint, pg_snapshot_xmax(pg_current_snapshot())::text::bigint - 1)
    + leasehold_event_offset()
$$;

CREATE FUNCTION leasehold_add_event_of_task() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO leasehold_events (stamp, created_at, task_id, status)
  VALUES (leasehold_event_stamp(), NEW.created_at, NEW.id, NEW.status);
  RETURN NULL;
END
$$;
CREATE TRIGGER leasehold_events_of_tasks AFTER INSERT ON schedule_runs
FOR EACH ROW EXECUTE FUNCTION leasehold_add_event_of_task();

CREATE FUNCTION leasehold_add_event_of_transition() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO leasehold_events (stamp, created_at, task_id, transition_id)
  VALUES (leasehold_event_stamp(), NEW.created_at, NEW.entity_id, NEW.id);
  RETURN NULL;
END
$$;
CREATE TRIGGER leasehold_events_of_transitions AFTER INSERT ON status_transitions
FOR EACH ROW WHEN (NEW.entity_type = 'schedule_run') EXECUTE FUNCTION leasehold_add_event_of_transition();

CREATE FUNCTION leasehold_keep_transition_of_event() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO leasehold_event_transitions
  VALUES (OLD.id, OLD.previous_status, OLD.status, OLD.reason_code, OLD.source, OLD.actor, OLD.created_at)
  ON CONFLICT DO NOTHING;
  RETURN NULL;
END
$$;
CREATE TRIGGER leasehold_events_keep_transitions AFTER DELETE ON status_transitions
FOR EACH ROW WHEN (OLD.entity_type = 'schedule_run') EXECUTE FUNCTION leasehold_keep_transition_of_event();

CREATE FUNCTION leasehold_remove_variables() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  UPDATE leasehold_tasks SET variables = NULL WHERE task_id = NEW.id AND variables IS NOT NULL;
  RETURN NULL;
END
$$;
CREATE TRIGGER leasehold_variables_go AFTER UPDATE OF status ON schedule_runs
FOR EACH ROW WHEN (NEW.status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled'))
EXECUTE FUNCTION leasehold_remove_variables();
