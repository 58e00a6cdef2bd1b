-- What has become of a task's result, as far as git cannot tell.
CREATE TABLE leasehold_results (
  task_id      TEXT COLLATE "C" NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  -- The merge, revert or repair that follows the task. Its own id if it gets no merge because it needs attention.
  next_id      TEXT,
  -- The limit of the merged branch, if the task is one of those itself.
  merge_limit  TEXT,
  -- The last commit of the merged branch that held its work.
  merged_tip   TEXT,
  discarded_at DOUBLE PRECISION
);
