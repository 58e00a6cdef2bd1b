-- What a coding agent has reported in an attempt. Its cost is in leasehold_attempts.
CREATE TABLE leasehold_agent_runs (
  task_id      TEXT COLLATE "C" NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  attempt      INTEGER NOT NULL,
  ended_at     DOUBLE PRECISION NOT NULL,
  format       TEXT,
  session      TEXT,
  answer       TEXT,
  denied       JSON NOT NULL,
  check_output TEXT,
  -- Whether it was killed before it could report its cost.
  is_cut_short INTEGER NOT NULL,
  PRIMARY KEY (task_id, attempt)
);

-- The session that a task shares with its replies. No foreign key: the first task may be removed before them.
CREATE TABLE leasehold_conversations (
  id            TEXT COLLATE "C" NOT NULL PRIMARY KEY,
  session       TEXT NOT NULL,
  host          TEXT,
  directory     TEXT NOT NULL,
  -- Agents report running totals of a session. So much of them is counted in attempts.
  input_tokens  BIGINT NOT NULL,
  output_tokens BIGINT NOT NULL,
  cost_usd      DOUBLE PRECISION NOT NULL
);

CREATE TABLE leasehold_replies (
  task_id      TEXT COLLATE "C" NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT COLLATE "C" NOT NULL
);
CREATE INDEX leasehold_replies_of ON leasehold_replies (conversation);

-- Completed tasks that need attention.
CREATE INDEX leasehold_attention ON schedule_runs (status, updated_at)
  WHERE status = 'completed' AND substr(status_reason_summary, 1, 17) = 'exit code 0, but ';
