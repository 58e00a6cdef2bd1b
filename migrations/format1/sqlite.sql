-- Follows common.sql.

CREATE TABLE leasehold_workers (
  worker_id TEXT NOT NULL PRIMARY KEY,
  kinds     JSON,
  commands  JSON,
  lease_ttl REAL,
  machine   TEXT,
  trouble   TEXT,
  left_at   REAL
);
-- The conversion begins only after these workers have stopped.
INSERT INTO leasehold_workers (worker_id, kinds, left_at)
SELECT worker_id, kinds, last_heartbeat_at FROM leasehold_adapters LEFT JOIN workers USING (worker_id);
DROP TABLE leasehold_adapters;

UPDATE dispatch_outbox SET payload = json_insert(payload, '$.data.task_id', payload ->> '$.data.run_id')
WHERE kind = 'leasehold.task_ended' AND json_valid(payload);

DROP INDEX leasehold_ready;
CREATE INDEX leasehold_ready ON schedule_runs (
  schedule_id,
  substr(action_kind || CASE WHEN action_kind = 'command' THEN ' ' || CASE WHEN json_valid(action_args)
      THEN replace(coalesce(json_extract(action_args, '$.action_command'), ''), char(31), '') ELSE '' END ELSE '' END
    || char(31) || coalesce(execution_target, '') || char(31) || coalesce(required_capabilities, '')
    || char(31) || coalesce(concurrency_key, ''), 1, 600),
  queued_at, id
) WHERE status = 'queued' AND schedule_id IS NULL;

DROP INDEX leasehold_notices_due;
DROP INDEX leasehold_notices;
DROP INDEX leasehold_notice_runs;
CREATE INDEX leasehold_notifications_due ON dispatch_outbox (kind, next_attempt_at, id)
  WHERE kind = 'leasehold.task_ended' AND status IN ('pending', 'delivering');
CREATE INDEX leasehold_notifications ON dispatch_outbox (created_at, id)
  WHERE kind = 'leasehold.task_ended';
CREATE INDEX leasehold_notifications_of_tasks ON dispatch_outbox (schedule_run_id)
  WHERE schedule_run_id IS NOT NULL;

CREATE TABLE leasehold_event_transitions (
  transition_id   TEXT NOT NULL PRIMARY KEY,
  previous_status TEXT,
  status          TEXT NOT NULL,
  reason_code     TEXT NOT NULL,
  source          TEXT NOT NULL,
  actor           TEXT,
  created_at      REAL NOT NULL
);

CREATE INDEX leasehold_event_transitions_by_age ON leasehold_event_transitions (created_at);

DROP TRIGGER leasehold_events_of_runs;
DROP TRIGGER leasehold_events_of_changes;

CREATE TRIGGER leasehold_events_of_tasks AFTER INSERT ON schedule_runs
BEGIN
  INSERT INTO leasehold_events (created_at, task_id, status) VALUES (NEW.created_at, NEW.id, NEW.status);
END;

CREATE TRIGGER leasehold_events_of_transitions AFTER INSERT ON status_transitions
WHEN NEW.entity_type = 'schedule_run'
BEGIN
  INSERT INTO leasehold_events (created_at, task_id, transition_id) VALUES (NEW.created_at, NEW.entity_id, NEW.id);
END;

CREATE TRIGGER leasehold_events_keep_transitions AFTER DELETE ON status_transitions
WHEN OLD.entity_type = 'schedule_run'
BEGIN
  INSERT OR IGNORE INTO leasehold_event_transitions
  VALUES (OLD.id, OLD.previous_status, OLD.status, OLD.reason_code, OLD.source, OLD.actor, OLD.created_at);
END;

CREATE TRIGGER leasehold_variables_go AFTER UPDATE OF status ON schedule_runs
WHEN NEW.status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled')
BEGIN
  UPDATE leasehold_tasks SET variables = NULL WHERE task_id = NEW.id AND variables IS NOT NULL;
END;
