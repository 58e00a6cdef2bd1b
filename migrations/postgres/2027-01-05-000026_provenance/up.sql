-- The commit, program and GPUs that each attempt of a batch's task ran with.
CREATE TABLE leasehold_provenance (
  task_id TEXT COLLATE "C" NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  attempt INTEGER NOT NULL,
  facts   JSON NOT NULL,
  PRIMARY KEY (task_id, attempt)
);

-- Each state of the code that a batch has run: a commit, and the tracked files that differed from it.
CREATE TABLE leasehold_code (
  batch_id TEXT COLLATE "C" NOT NULL,
  id       TEXT COLLATE "C" NOT NULL,
  seen_at  DOUBLE PRECISION NOT NULL,
  facts    JSON NOT NULL,
  PRIMARY KEY (batch_id, id)
);

-- The results and the provenance of pruned tasks. They stay as long as their batch has their row.
CREATE TABLE leasehold_kept_runs (
  batch_id TEXT COLLATE "C" NOT NULL,
  number   INTEGER NOT NULL,
  task_id  TEXT COLLATE "C" NOT NULL,
  facts    JSON NOT NULL,
  PRIMARY KEY (batch_id, number, task_id)
);

-- How a batch compares its rows, and the settings of the last row that it got.
ALTER TABLE leasehold_batches ADD COLUMN rules JSON;
ALTER TABLE leasehold_batches ADD COLUMN last_settings JSON;
