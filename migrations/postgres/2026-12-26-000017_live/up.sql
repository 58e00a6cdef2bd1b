-- The recent output of running attempts, for readers on other hosts. Workers remove it soon after an attempt has ended.
-- No foreign key: its check would lock the task's row, and so could delay an outcome or a renewal.
CREATE TABLE leasehold_output_chunks (
  task_id    TEXT COLLATE "C" NOT NULL,
  attempt    INTEGER NOT NULL,
  -- The sum of stdout_end and stderr_end, which orders the chunks.
  written    BIGINT NOT NULL,
  -- The offsets in both streams at which the chunk ends.
  stdout_end BIGINT NOT NULL,
  stderr_end BIGINT NOT NULL,
  stored_at  DOUBLE PRECISION NOT NULL,
  host       TEXT NOT NULL,
  -- The format of an agent's output.
  format     TEXT,
  last_line  BYTEA NOT NULL,
  pieces     BYTEA NOT NULL,
  PRIMARY KEY (task_id, attempt, written)
);

-- The offsets at which the tails end, so that a cursor can resume in them. NULL if unknown.
ALTER TABLE leasehold_outputs ADD COLUMN stdout_end BIGINT;
ALTER TABLE leasehold_outputs ADD COLUMN stderr_end BIGINT;
