-- Tasks that were submitted together from one template.
CREATE TABLE leasehold_batches (
  id           TEXT COLLATE "C" NOT NULL PRIMARY KEY,
  name         TEXT COLLATE "C" NOT NULL,
  description  TEXT NOT NULL,
  -- The names of its parameters.
  column_names JSON NOT NULL,
  created_at   DOUBLE PRECISION NOT NULL,
  -- The limit that its tasks use. It exists while the batch is open, and has max_parallel slots.
  limit_name   TEXT,
  max_parallel INTEGER,
  halt_after   INTEGER,
  -- The failures that were left by the latest retry. They do not count towards halt_after.
  old_failures INTEGER NOT NULL,
  is_halted    INTEGER NOT NULL,
  notify       JSON,
  -- How often a retry has reopened it.
  reopened     INTEGER NOT NULL,
  ended_at     DOUBLE PRECISION,
  ended_as     TEXT
);
CREATE INDEX leasehold_batch_names ON leasehold_batches (name, created_at);
CREATE INDEX leasehold_batch_ends ON leasehold_batches (ended_at);

-- The latest task for each row of parameters. No foreign key to the task: it still counts after its removal.
CREATE TABLE leasehold_batch_tasks (
  batch_id   TEXT COLLATE "C" NOT NULL,
  number     INTEGER NOT NULL,
  task_id    TEXT COLLATE "C" NOT NULL,
  status     TEXT COLLATE "C" NOT NULL,
  parameters JSON NOT NULL,
  PRIMARY KEY (batch_id, number)
);
CREATE INDEX leasehold_batch_members ON leasehold_batch_tasks (task_id);
CREATE INDEX leasehold_batch_statuses ON leasehold_batch_tasks (batch_id, status, number);

-- A trigger, since earlier releases and lionagi change statuses too. There is no counter, for which all workers would compete.
CREATE FUNCTION leasehold_copy_batch_status() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  UPDATE leasehold_batch_tasks SET status = NEW.status WHERE task_id = NEW.id COLLATE "C";
  RETURN NULL;
END
$$;
CREATE TRIGGER leasehold_batch_status AFTER UPDATE OF status ON schedule_runs
FOR EACH ROW WHEN (strpos(NEW.required_capabilities::text, '"leasehold:batches"') > 0)
EXECUTE FUNCTION leasehold_copy_batch_status();
